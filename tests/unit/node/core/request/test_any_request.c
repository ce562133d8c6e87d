/*
 * Whatever clients ask and peers say, in whatever order: no node stops, no store is given a row
 * that it cannot merge, every request of a client is answered once, and every answer fits a frame
 * (the stage sees to it). Messages are made by their shapes, of values that requests are made of,
 * and of others.
 *
 *     test_any_request [SEED [MESSAGES]]      both with and without peers that lie
 */
#include "tests/unit/support/rows.h"

#include <stdlib.h>
#include <string.h>

#include "base/hlc.h"
#include "base/limits.h"
#include "base/memory.h"
#include "node/core/core.h"
#include "node/store/row/key.h"
#include "proto/act.h"
#include "proto/content.h"
#include "proto/request.h"
#include "proto/wide.h"
#include "ring/token.h"
#include "tests/golden/stage.h"
#include "tests/unit/support/any_message.h"

#define SENT_MAX 32u

static struct stage *stage;
static struct id sent[SENT_MAX];
static unsigned sent_count;

/* ---- values ---- */

static const char *const names[] = {"ann",   "ben",    "cid",  "club",          "talk",
                                    "phone", "tablet", "news", "direct:ann,ben"};

static struct slice a_name(void)
{
    return slice_of_text(names[below(below(4) == 0 ? COUNT_OF(names) : 5)]);
}

/* One that there is. */
static struct id a_known_id(void)
{
    uint32_t which = below(7);
    enum id_kind kind = which < 3 ? ID_USER : which < 5 ? ID_CONVERSATION : ID_DEVICE;
    return id_of_name(kind, slice_of_text(names[which]));
}

static struct id an_id(void)
{
    struct id id = {{0}};
    struct id user = id_of_name(ID_USER, a_name());
    uint64_t now_ms = stage_unix_ms(stage);
    switch (below(12)) {
    case 0:
        return id;
    case 1:
        memset(id.bytes, 0xff, ID_BYTES);
        return id;
    case 2:
        return id_of_number(below(3));
    case 3:
        return act_id_of_version(hlc_of_unix_ms(now_ms));
    case 4:
        return message_id_make(now_ms + below(20000), below(5), &user);
    case 5:
    case 6:
        return sent_count > 0 ? sent[below(sent_count < SENT_MAX ? sent_count : SENT_MAX)] : user;
    default:
        return a_known_id();
    }
}

static struct slice a_content(void)
{
    static const uint32_t sizes[] = {0, 1, 300, BODY_MAX_BYTES};
    struct id mentions[2] = {id_of_name(ID_USER, slice_of_text("ann")),
                             id_of_name(ID_USER, slice_of_text("ben"))};
    if (id_compare(&mentions[0], &mentions[1]) > 0) {
        struct id first = mentions[1];
        mentions[1] = mentions[0];
        mentions[0] = first;
    }
    const struct content content = {
        .type = CONTENT_TYPE_TEXT,
        .created_at_ms = stage_unix_ms(stage),
        .sender = slice_of_text(names[below(3)]),
        .lifetime_s = below(3) == 0 ? 1 + below(100) : 0,
        .mentions = slice_of(mentions[0].bytes, below(3) * (size_t)ID_BYTES),
        .mentions_everybody = below(5) == 0,
        .body = slice_of(arena_allocate_zero(&arena, BODY_MAX_BYTES), sizes[below(4)])};
    uint8_t *bytes = arena_allocate(&arena, content_size(&content));
    content_encode(&content, bytes);
    return slice_of(bytes, content_size(&content));
}

static uint64_t a_number(void)
{
    static const uint64_t numbers[] = {
        0,         1,   2,    3,    4,          5,          8,
        14,        20,  24,   25,   26,         50,         64,
        256,       257, 1000, 1001, 768 * 1024, UINT32_MAX, UINT64_MAX - 1,
        UINT64_MAX};
    uint64_t now_ms = stage_unix_ms(stage);
    switch (below(16)) {
    case 0:
        return now_ms + below(100);
    case 1:
        return now_ms << 16 | below(3);
    case 2:
        return hlc_of_unix_ms(now_ms);
    case 3:
    case 4:
    case 5:
    case 6:
    case 7:
    case 8:
        return 0;
    default:
        return numbers[below(below(3) == 0 ? COUNT_OF(numbers) : 14)];
    }
}

/* Of a size that the column takes, or not. A set is one of messages of now, many where they fit. */
static struct slice a_value(const struct column_spec *spec)
{
    static const uint32_t sizes[] = {0, 1, 4, 8, 12, 16, 17, 32, 48, 700};
    uint32_t size = spec != NULL && below(20) != 0 ? spec->value_min_bytes + below(2) * below(2)
                                                   : sizes[below(COUNT_OF(sizes))];
    bool is_set = spec != NULL && spec->rule == RULE_SET;
    if (is_set) {
        size = ID_BYTES * (1 + (below(4) == 0 ? below(1100) : below(5)));
    }
    uint8_t *value = arena_allocate(&arena, size + 1);
    for (uint32_t at = 0; at < size; at++) {
        value[at] = (uint8_t)(below(4) == 0 ? 0xff : below(256));
    }
    for (uint32_t at = 0; is_set && at < size; at += ID_BYTES) {
        struct id user = id_of_name(ID_USER, slice_of_text("ben"));
        struct id id = message_id_make(stage_unix_ms(stage) - 5000 + at / ID_BYTES, 0, &user);
        memcpy(value + at, id.bytes, ID_BYTES);
    }
    if (size == ID_BYTES && !is_set) {
        struct id id = an_id();
        memcpy(value, id.bytes, ID_BYTES);
    }
    return slice_of(value, size);
}

static struct slice a_subkey(const struct column_spec *spec)
{
    static const uint8_t element[] = {1, 'a', 'b'};
    bool has_none = spec == NULL || spec->subkey == SUBKEY_NONE || below(20) == 0;
    return has_none                         ? slice_of(NULL, 0)
           : spec->subkey == SUBKEY_ELEMENT ? slice_of(element, 2 + below(2))
                                            : a_name();
}

/* Of any table and columns. */
static struct slice some_rows(void)
{
    size_t room = 800u * KIB;
    struct writer packed = writer_of(arena_allocate(&arena, room), room);
    for (uint32_t rows = 1 + below(3); rows > 0; rows--) {
        uint8_t table;
        do {
            table = (uint8_t)below(29);
        } while (!schema_table_is_known(table));
        struct id ids[2] = {an_id(), an_id()};
        struct cell cells[6];
        unsigned count = 0;
        for (uint8_t column = 1; column < 17 && count < COUNT_OF(cells); column++) {
            const struct column_spec *spec = schema_column(table, column);
            enum merge_rule rule = schema_rule(table, column);
            if (below(3) == 0 && (spec != NULL || below(50) == 0)) {
                bool has_stamp = rule == RULE_LWW || rule == RULE_FIRST || rule == RULE_DEAD;
                cells[count++] = (struct cell){.column = column,
                                               .subkey = a_subkey(spec),
                                               .timestamp = has_stamp ? a_number() : 0,
                                               .value = a_value(spec)};
            }
        }
        size_t clustering =
            table == TABLE_WIDE ? 1 + below(2 * ID_BYTES) : (size_t)table_clustering_bytes(table);
        packed_row_write(
            &packed,
            &(struct packed_row){.table = table,
                                 .clustering = slice_of(ids[0].bytes, clustering),
                                 .row = count > 0 ? row_build(&arena, cells, count) : a_name()});
    }
    return writer_done(&packed);
}

static struct slice some_bytes(void)
{
    static const uint32_t sizes[] = {1, 2, 17, 34, 100, 513, 4200, 70000, 300000};
    uint32_t size = sizes[below(below(4) == 0 ? COUNT_OF(sizes) : 5)];
    switch (below(8)) {
    case 0:
        return slice_of(NULL, 0);
    case 1:
    case 2:
        return a_content();
    case 3:
        return some_rows();
    case 4: {
        uint8_t *bytes = arena_allocate_zero(&arena, size);
        memset(bytes, (int)below(256), below(2) * size);
        return slice_of(bytes, size);
    }
    default:
        return a_name();
    }
}

/* ---- messages ---- */

/* A message that the conversation has, so that the others have something to be about. */
static void message_send(void)
{
    struct message send = {.type = MESSAGE_SEND};
    struct slice content = a_content();
    struct content decoded;
    assert_int_equal(content_decode(content, &decoded), COLUMBA_OK);
    struct id sender = id_of_name(ID_USER, decoded.sender);
    send.send.conversation = id_of_name(ID_CONVERSATION, slice_of_text(names[3 + below(2)]));
    send.send.message = stage_message_id(stage, &sender);
    send.send.content = content;
    sent[sent_count++ % SENT_MAX] = send.send.message;
    stage_ask(stage, (uint16_t)below(STAGE_NODES), &send);
}

static void conversations_make(void)
{
    const struct message_member members[] = {{.name = slice_of_text("ann")},
                                             {.name = slice_of_text("ben")},
                                             {.name = slice_of_text("cid")}};
    for (unsigned i = 3; i < 5; i++) {
        struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
        create.conversation_create.name = slice_of_text(names[i]);
        create.conversation_create.members = members;
        create.conversation_create.member_count = i == 3 ? 3 : 2; /* the first is a channel */
        stage_ask(stage, 0, &create);
    }
}

/* Of an application's row; now and then out of order. */
static struct slice some_columns(void)
{
    static const uint32_t sizes[] = {0, 1, 300, 40000, WIDE_VALUE_MAX_BYTES};
    size_t room = 300u * KIB;
    struct writer writer = writer_of(arena_allocate_zero(&arena, 2 * room), room);
    for (uint32_t at = below(4); at < 12; at += 1 + below(6)) {
        struct wide_column column = {
            .kind = (uint8_t)(1 + (below(30) == 0 ? below(5) : at / 3)),
            .name = slice_of_text(names[at % 3]),
            .value = slice_of(writer.begin + room, sizes[below(at > 8 ? 2 : COUNT_OF(sizes))])};
        column.is_removed = column.kind == WIDE_LAST && column.value.size == 0;
        column.expires_ms = column.kind == WIDE_LAST && !column.is_removed ? below(3) * 500 : 0;
        wide_column_write(&writer, &column);
    }
    return writer_done(&writer);
}

static struct slice a_key(uint64_t token, uint32_t size)
{
    uint8_t *key = arena_allocate_zero(&arena, 8 + 255);
    bytes_put_u64_be(key, token);
    return slice_of(key, 8 + size);
}

/* Of one partition's rows, with some bounds, most of them in order. */
static void compare_mend(struct message_compare *compare)
{
    struct id id = a_known_id();
    uint64_t token = token_of_partition((enum partition_kind)(1 + below(2)), &id);
    struct writer bounds = writer_of(arena_allocate(&arena, 2000), 2000);
    for (uint32_t size = 1; size < 30 && below(4) != 0; size += 1 + below(3)) {
        writer_sized(&bounds, a_key(token, below(20) == 0 ? 90 : size));
    }
    compare->begin = a_key(token, 0);
    compare->end = below(2) == 0 ? a_key(token + 1, 0) : a_key(token, KEY_MAX_BYTES - 8);
    compare->is_bounded = below(2) != 0;
    compare->bounds = compare->is_bounded ? writer_done(&bounds) : slice_of(NULL, 0);
    compare->hash_key = 1 + below(9);
}

/* What chance would hardly make: a change of a message that there is, by its sender's clock; and a
 * session of now. */
static void message_mend(struct message *message)
{
    if (message->type == MESSAGE_CHANGE && sent_count > 0) {
        message->change.actor = slice_of_text(names[below(3)]);
        struct id actor = id_of_name(ID_USER, message->change.actor);
        message->change.change = stage_message_id(stage, &actor);
        message->change.message = sent[below(sent_count < SENT_MAX ? sent_count : SENT_MAX)];
        message->change.conversation =
            id_of_name(ID_CONVERSATION, slice_of_text(names[3 + below(2)]));
        message->change.kind = 1 + below(7);
    } else if (message->type == MESSAGE_WRITE) {
        message->write.partition_kind = 1 + below(4);
        message->write.partition = a_known_id();
        message->write.packed = some_rows();
        message->write.outbox_kind = below(4) == 0 ? below(20) : 0;
        message->write.membership_version = 0;
    } else if (message->type == MESSAGE_WIDE_WRITE) {
        message->wide_write.partition = a_known_id();
        message->wide_write.key = a_name();
        message->wide_write.columns = some_columns();
        message->wide_write.removal = below(4);
    } else if (message->type == MESSAGE_WIDE_CHANGE) {
        message->wide_change = (struct message_wide_change){.partition = a_known_id()};
        message->wide_change.key = a_name();
        message->wide_change.columns = some_columns();
        message->wide_change.removal = below(4);
        message->wide_change.presence = below(4);
        message->wide_change.lacks = below(2) == 0 ? some_columns() : slice_of(NULL, 0);
    } else if (message->type == MESSAGE_WIDE_CLEAR) {
        message->wide_clear.partition = a_known_id();
        message->wide_clear.to = slice_of(NULL, 0);
        message->wide_clear.stamp = stage_unix_ms(stage) << 16;
    } else if (message->type == MESSAGE_WIDE_READ) {
        message->wide_read.partition = a_known_id();
        message->wide_read.names = slice_of(NULL, 0);
    } else if (message->type == MESSAGE_COMPARE) {
        compare_mend(&message->compare);
    } else if (message->type == MESSAGE_BALLOT) {
        message->ballot.partition = a_known_id();
        message->ballot.step = 1 + below(3);
        message->ballot.number = message->ballot.step == BALLOT_READ ? 0 : 1 + below(9);
        message->ballot.state.size *= message->ballot.step == BALLOT_ACCEPT ? 1 : 0;
    } else if (message->type == MESSAGE_SYNC) {
        message->sync.session = stage_unix_ms(stage) << 16 | below(3);
        message->sync.user = id_of_name(ID_USER, slice_of_text(names[below(3)]));
        message->sync.name = slice_of(NULL, 0);
        message->sync.limit = below(5);
    }
}

static void anything_say(bool is_peers)
{
    struct message message = {.type = MESSAGE_PING};
    const struct shape *shape;
    do {
        memset(&message, 0, sizeof message);
        message.type = (enum message_type)(is_peers ? 64 + below(20) : 16 + below(48));
        shape = shape_of_message((uint8_t)message.type);
    } while (shape == NULL || (!is_peers && !request_kind_of(message.type) && below(50) != 0));
    fill(shape, (uint8_t *)&message + BODY_OFFSET);
    if (below(5) != 0) {
        message_mend(&message);
    }
    uint16_t node = (uint16_t)below(STAGE_NODES);
    if (is_peers) {
        const uint64_t topology_version = 1;
        if (shape->fields[0].kind == SHAPE_U64 && below(20) != 0) {
            memcpy((uint8_t *)&message + BODY_OFFSET, &topology_version, sizeof topology_version);
        }
        stage_peer_asks(stage, (uint16_t)((node + 1) % STAGE_NODES), node, &message);
    } else {
        stage_ask(stage, node, &message);
    }
}

static uint64_t seed = 1;
static uint32_t messages = 2000;

static void nodes_go_on(bool has_liars)
{
    const char *trace = getenv("TRACE"); /* a file for what was said */
    FILE *out = fopen(trace != NULL ? trace : "/dev/null", "w");
    assert_non_null(out);
    chance = (struct random){.state = seed};
    sent_count = 0;
    stage = stage_create(
        out, &(struct stage_limits){.group_max = 2, .wakes_devices = true, .compares = true});
    arena_init(&arena, memory_system(), 64u * MIB);
    conversations_make();
    for (uint32_t i = 0; i < messages; i++) {
        arena_reset(&arena);
        if (below(4) == 0) {
            message_send();
        } else {
            anything_say(has_liars && below(3) == 0);
        }
        if (below(50) == 0) {
            stage_wait(stage, below(8000));
        }
    }
    stage_wait(stage, 120000); /* for those that wait for news */
    assert_true(stage_has_answered_all(stage));
    arena_clear(&arena);
    stage_destroy(stage);
    fclose(out);
}

static void no_client_stops_a_node(void **state)
{
    (void)state;
    nodes_go_on(false);
}

static void nor_does_a_peer(void **state)
{
    (void)state;
    nodes_go_on(true);
}

int main(int argc, char **argv)
{
    seed = argc > 1 ? strtoull(argv[1], NULL, 10) : seed;
    messages = argc > 2 ? (uint32_t)strtoul(argv[2], NULL, 10) : messages;
    const struct CMUnitTest tests[] = {cmocka_unit_test(no_client_stops_a_node),
                                       cmocka_unit_test(nor_does_a_peer)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
