/* The border of a keyspace: no request of a client reaches beyond it, whatever ids it names. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "tests/unit/support/message_samples.h"
#include "proto/codec.h"
#include "proto/keyspace.h"
#include "proto/request.h"
#include "proto/shape.h"
#include "proto/sharing.h"

static struct arena arena;

/* As it comes off the wire; the bytes live as long as the test. */
static struct message carried(const struct message *message, uint16_t keyspace)
{
    struct codec_encoding encoding;
    struct message out;
    assert_int_equal(codec_prepare(message, &encoding), COLUMBA_OK);
    uint8_t *bytes = arena_allocate(&arena, FRAME_HEADER_BYTES + encoding.payload_bytes);
    assert_non_null(bytes);
    codec_encode(&encoding, 1, 1, bytes);
    struct slice payload = slice_of(bytes + FRAME_HEADER_BYTES, encoding.payload_bytes);
    assert_int_equal(codec_decode((uint8_t)message->type, payload, &arena, &out), COLUMBA_OK);
    keyspace_enter(&out, keyspace);
    return out;
}

static void all_are_in(const struct shape *shape, const uint8_t *of, uint16_t keyspace,
                       unsigned *count)
{
    for (unsigned i = 0; i < shape->field_count; i++) {
        const struct shape_field *field = &shape->fields[i];
        if (field->kind == SHAPE_NAMED) {
            struct id id;
            memcpy(&id, of + field->offset, sizeof id);
            assert_int_equal(id_keyspace(&id), id_is_zero(&id) ? 0 : keyspace);
            (*count)++;
        } else if (field->kind == SHAPE_ROWS) {
            const uint8_t *rows;
            uint32_t row_count;
            memcpy(&rows, of + field->offset, sizeof rows);
            memcpy(&row_count, of + field->count_offset, sizeof row_count);
            for (uint32_t row = 0; row < row_count; row++) {
                all_are_in(field->row(), rows + row * field->element_bytes, keyspace, count);
            }
        }
    }
}

/* The samples name ids of all kinds of keyspaces. */
static void every_request_stays_in_its_keyspace(void **state)
{
    (void)state;
    unsigned requests = 0, ids = 0;
    for (size_t i = 0; i < SAMPLE_COUNT; i++) {
        if (request_kind_of(sample_messages[i].type) == NULL) {
            continue;
        }
        for (uint16_t keyspace = 0; keyspace <= 300; keyspace = (uint16_t)(keyspace + 100)) {
            const struct message message = carried(&sample_messages[i], keyspace);
            all_are_in(shape_of_message((uint8_t)message.type),
                       (const uint8_t *)&message + offsetof(struct message, hello), keyspace, &ids);
        }
        requests++;
    }
    assert_true(requests > 20 && ids > 100);
}

static void an_answer_is_in_none(void **state)
{
    (void)state;
    struct message_inbox_row row = {.conversation = id_of_name(ID_CONVERSATION, slice_of_text("a")),
                                    .last = {.bytes = {1, 2, 3, 4, 5, 6}}};
    const struct id plain = row.conversation;
    id_keyspace_set(&row.conversation, 7);
    const struct message message = carried(
        &(struct message){.type = MESSAGE_INBOX, .inbox = {.rows = &row, .row_count = 1}}, 0);
    assert_memory_equal(&message.inbox.rows[0].conversation, &plain, sizeof plain);
    assert_memory_equal(&message.inbox.rows[0].last, &row.last, sizeof row.last);
}

static void a_name_is_another_id_in_each(void **state)
{
    (void)state;
    const struct slice name = slice_of_text("garden");
    struct id here = id_of_name(ID_CONVERSATION, name);
    struct id there = here;
    assert_int_equal(id_keyspace(&here), 0);
    id_keyspace_set(&there, 0x1234);
    const struct id beside = id_of_name_beside(&there, ID_CONVERSATION, name);
    assert_true(id_equal(&beside, &there));
    assert_false(id_equal(&here, &there));
    char text[ID_TEXT_BYTES];
    id_to_text(&there, text);
    assert_memory_equal(text + 9, "1234-", 5); /* its second group */
}

/* Who makes an id does not know the number of the keyspace. */
static void a_message_is_of_its_sender_in_each(void **state)
{
    (void)state;
    struct id sender = id_of_name(ID_USER, slice_of_text("alice"));
    const struct id message = message_id_make(1700000000000, 5, &sender);
    id_keyspace_set(&sender, 3);
    assert_true(message_id_is_of_sender(&message, &sender));
}

/* A certificate is for a name, and what it owns is in one keyspace at a time. */
static void what_a_user_owns_is_owned_in_one(void **state)
{
    (void)state;
    static const char name[] = "mls devices\0alice";
    struct id user = id_of_name(ID_USER, slice_of_text("alice"));
    struct id owned = sharing_id(ID_WIDE, slice_of(name, sizeof name - 1));
    assert_int_equal(id_keyspace(&owned), 0);
    assert_true(sharing_may_write(&owned, &user));
    id_keyspace_set(&owned, 2);
    assert_false(sharing_may_write(&owned, &user));
    id_keyspace_set(&user, 2);
    assert_true(sharing_may_write(&owned, &user));
}

static void an_id_stays_what_it_was_but_for_its_keyspace(void **state)
{
    (void)state;
    struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    struct message get = {.type = MESSAGE_CONVERSATION_GET,
                          .conversation_get.conversation = garden};
    keyspace_enter(&get, 7);
    id_keyspace_set(&garden, 7);
    assert_true(id_equal(&get.conversation_get.conversation, &garden));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_request_stays_in_its_keyspace),
        cmocka_unit_test(an_answer_is_in_none),
        cmocka_unit_test(a_name_is_another_id_in_each),
        cmocka_unit_test(a_message_is_of_its_sender_in_each),
        cmocka_unit_test(what_a_user_owns_is_owned_in_one),
        cmocka_unit_test(an_id_stays_what_it_was_but_for_its_keyspace),
    };
    arena_init(&arena, memory_system(), 64u * MIB);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    arena_clear(&arena);
    return failed;
}
