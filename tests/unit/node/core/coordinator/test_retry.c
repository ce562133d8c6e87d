/*
 * A message is sent again with its id: through another node after its coordinator died before it
 * answered, and a day later, when every node has started anew and remembers nothing. It is one
 * message, and one that is unread.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/arena.h"
#include "base/id.h"
#include "node/store/engine/engine.h"
#include "node/store/row/key.h"
#include "proto/act.h"
#include "proto/content.h"
#include "tests/unit/node/core/support/race_world.h"
#include "ring/token.h"

#define DAY_MS (24u * 3600u * 1000u)

enum call { CALL_CREATE = 1, CALL_SEND, CALL_HISTORY, CALL_INBOX };

struct scene {
    struct race_world *world;
    struct id conversation;
    struct id message;
    uint32_t acknowledged;
    uint32_t rows;
    uint32_t unread;
};

static void answered(void *context, uint64_t call, const struct message *message)
{
    struct scene *scene = context;
    if (call == CALL_SEND) {
        assert_int_equal(message->type, MESSAGE_STATUS);
        scene->acknowledged += message->status.error == COLUMBA_OK;
    } else if (call == CALL_HISTORY) {
        assert_int_equal(message->type, MESSAGE_HISTORY);
        scene->rows = message->history.row_count;
        assert_true(id_equal(&message->history.rows[0].message, &scene->message));
    } else if (call == CALL_INBOX) {
        assert_int_equal(message->type, MESSAGE_INBOX);
        assert_int_equal(message->inbox.row_count, 1);
        scene->unread = message->inbox.rows[0].unread;
    }
}

static void begin(struct scene *scene)
{
    const struct message_member members[] = {{slice_of_text("alice")}, {slice_of_text("bob")}};
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    *scene = (struct scene){.conversation = id_of_name(ID_CONVERSATION, slice_of_text("garden"))};
    struct race_options options = {
        .fanout_members_max = 100, .recent_messages = 1024, .answered = answered, .context = scene};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    scene->world = race_world_create(&options);
    struct message message = {.type = MESSAGE_CONVERSATION_CREATE};
    message.conversation_create.name = slice_of_text("garden");
    message.conversation_create.members = members;
    message.conversation_create.member_count = 2;
    race_ask(scene->world, 0, CALL_CREATE, &message);
    race_settle(scene->world);
    scene->message = message_id_make(race_unix_ms(scene->world), 1, &alice);
}

static void message_send(struct scene *scene, uint16_t node)
{
    uint8_t buffer[128];
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = RACE_START_UNIX_MS,
                                    .sender = slice_of_text("alice"),
                                    .body = slice_of_text("hello")};
    content_encode(&content, buffer);
    const struct message message = {.type = MESSAGE_SEND,
                                    .send = {.conversation = scene->conversation,
                                             .message = scene->message,
                                             .content = slice_of(buffer, content_size(&content))}};
    race_ask(scene->world, node, CALL_SEND, &message);
}

static void is_one_message(struct scene *scene, uint16_t node)
{
    const struct message history = {
        .type = MESSAGE_HISTORY_READ,
        .history_read = {.conversation = scene->conversation, .limit = 10}};
    const struct message inbox = {
        .type = MESSAGE_INBOX_READ,
        .inbox_read = {.user = id_of_name(ID_USER, slice_of_text("bob")), .limit = 10}};
    race_ask(scene->world, node, CALL_HISTORY, &history);
    race_settle(scene->world);
    race_ask(scene->world, node, CALL_INBOX, &inbox);
    race_settle(scene->world);
    assert_int_equal(scene->rows, 1);
    assert_int_equal(scene->unread, 1);
}

/* The nodes hear from each other as they do all the time, and see to what was left undone. */
static void time_passes(struct scene *scene)
{
    for (uint32_t i = 0; i < 8; i++) {
        for (uint16_t node = 0; node < RACE_NODES; node++) {
            race_gossip(scene->world, node, (uint16_t)((node + 1) % RACE_NODES), true);
            race_gossip(scene->world, node, (uint16_t)((node + 2) % RACE_NODES), true);
        }
        race_settle(scene->world);
        race_wait(scene->world, 5100);
    }
    race_settle(scene->world);
}

static void a_message_that_is_sent_again_is_one(void **state)
{
    (void)state;
    /* After each number of steps that its coordinator may have got to. */
    for (uint32_t steps = 0; steps < 16; steps++) {
        struct scene scene;
        begin(&scene);
        message_send(&scene, 0);
        for (uint32_t i = 0; i < steps && scene.acknowledged == 0; i++) {
            if (race_parcels(scene.world) > 0) {
                race_deliver(scene.world, 0);
            } else {
                race_commit(scene.world, (uint16_t)(1 + i % 2));
            }
        }
        race_restart(scene.world, 0, true, 0);
        uint32_t before = scene.acknowledged;
        message_send(&scene, 1);
        race_settle(scene.world);
        assert_int_equal(scene.acknowledged, before + 1);
        time_passes(&scene);
        is_one_message(&scene, 2);

        race_wait(scene.world, DAY_MS);
        for (uint16_t node = 0; node < RACE_NODES; node++) {
            race_restart(scene.world, node, true, 0);
        }
        time_passes(&scene);
        message_send(&scene, 2);
        race_settle(scene.world);
        assert_int_equal(scene.acknowledged, before + 2);
        time_passes(&scene);
        is_one_message(&scene, 0);
        race_world_destroy(scene.world);
    }
}

/* The message's row as a replica has it, into the arena. */
static struct slice stored(const struct scene *scene, uint16_t node, struct arena *arena)
{
    struct engine *engine = race_engine(scene->world, node);
    struct row_key key = {.token = token_of_partition(PARTITION_CONVERSATION, &scene->conversation),
                          .partition = scene->conversation,
                          .table = TABLE_MESSAGE,
                          .clustering_size = ID_BYTES};
    clustering_of_id(TABLE_MESSAGE, &scene->message, key.clustering);
    struct key_bytes bytes = row_key_encode(&key);
    struct slice row;
    assert_int_equal(
        engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_slice(&bytes), arena, &row),
        COLUMBA_OK);
    return row;
}

/* Its coordinator has not heard of a new member, and takes the message; the others know better. It
 * is judged anew, and has one time: whoever came in between has it or not, whichever replicas tell.
 */
static void a_message_that_is_judged_anew_is_the_same_everywhere(void **state)
{
    (void)state;
    struct scene scene;
    struct arena arena;
    begin(&scene);
    message_send(&scene, 0); /* it knows the members from here on */
    race_settle(scene.world);
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    scene.message = message_id_make(race_unix_ms(scene.world), 2, &alice);

    const struct message_member carol = {slice_of_text("carol")};
    const struct message add = {.type = MESSAGE_MEMBERS_CHANGE,
                                .members_change = {.conversation = scene.conversation,
                                                   .kind = ACT_ADD,
                                                   .members = &carol,
                                                   .member_count = 1}};
    race_gossip(scene.world, 1, 0, false);
    race_ask(scene.world, 1, CALL_CREATE, &add);
    race_settle(scene.world);
    message_send(&scene, 0);
    race_settle(scene.world);
    assert_int_equal(scene.acknowledged, 2);

    arena_init(&arena, memory_system(), MIB);
    const struct slice first = stored(&scene, 0, &arena);
    for (uint16_t node = 1; node < RACE_NODES; node++) {
        assert_true(slice_equal(first, stored(&scene, node, &arena)));
    }
    arena_clear(&arena);
    race_world_destroy(scene.world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_message_that_is_sent_again_is_one),
        cmocka_unit_test(a_message_that_is_judged_anew_is_the_same_everywhere),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
