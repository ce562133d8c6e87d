/*
 * What a node answers without having been asked, or once more, or when nobody waits for it any
 * more: it stops nobody, and counts for nothing. A node that means harm can guess the numbers.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/cursor.h"
#include "node/core/core.h"
#include "node/core/event.h"
#include "node/core/replica/log/user_log.h"
#include "node/core/state.h"
#include "proto/content.h"
#include "proto/message.h"
#include "tests/unit/node/core/support/race_world.h"
#include "ring/token.h"

#define INDICES 4u
#define GENERATIONS 12u
#define PHASES 10u

static void answered(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    (void)call;
    (void)message;
}

/* The first node's questions of one type never arrive; the first of them is remembered. */
static struct held {
    enum message_type type;
    uint16_t node; /* who was asked */
    uint64_t request_id;
    struct message_logs_read logs_read;
} held;

static bool holds_back(struct race_world *world, uint16_t to, const struct event *event)
{
    (void)world;
    const struct message *question = event->request.message;
    if (event->request.node != 0 || question->type != held.type) {
        return false;
    }
    if (held.request_id == 0) {
        held.node = to;
        held.request_id = event->request.request_id;
        held.logs_read = question->logs_read;
    }
    return true;
}

static struct race_world *world_of(bool is_rebuilt)
{
    struct race_options options = {.fanout_members_max = 100,
                                   .recent_messages = 1024,
                                   .are_rebuilding = {is_rebuilt},
                                   .answered = answered,
                                   .intercepts = holds_back};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    held = (struct held){.request_id = 0};
    return race_world_create(&options);
}

static struct race_world *world_make(void)
{
    return world_of(false);
}

/* To everything that may be under way on the first node. */
static void forge(struct race_world *world, uint16_t node, const struct message *answer)
{
    for (uint64_t name = 0; name < INDICES * GENERATIONS * PHASES; name++) {
        uint64_t index = name / (GENERATIONS * PHASES);
        uint64_t generation = name / PHASES % GENERATIONS + 1;
        uint64_t phase = PHASES - 1 - name % PHASES; /* the later ones first */
        const struct event event = {.type = EVENT_ANSWER,
                                    .answer = {.node = node,
                                               .request_id = index << 40 | generation << 16 | phase,
                                               .message = answer}};
        core_step(race_core(world, 0), &event);
    }
    race_gossip(world, 0, 1, true); /* carries out what came of it */
}

static void ask_create(struct race_world *world)
{
    const struct message_member members[] = {{.name = slice_of_text("alice")},
                                             {.name = slice_of_text("bob")}};
    const struct message create = {.type = MESSAGE_CONVERSATION_CREATE,
                                   .conversation_create = {.name = slice_of_text("lunch"),
                                                           .members = members,
                                                           .member_count = 2}};
    race_ask(world, 0, 1, &create);
    race_settle(world);
}

static void ask_send(struct race_world *world)
{
    uint8_t buffer[100];
    const struct id sender = id_of_name(ID_USER, slice_of_text("alice"));
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = RACE_START_UNIX_MS,
                                    .sender = slice_of_text("alice"),
                                    .body = slice_of_text("soup?")};
    content_encode(&content, buffer);
    const struct message send = {
        .type = MESSAGE_SEND,
        .send = {.conversation = id_of_name(ID_CONVERSATION, slice_of_text("lunch")),
                 .message = message_id_make(race_unix_ms(world), 1, &sender),
                 .content = slice_of(buffer, content_size(&content))}};
    race_ask(world, 0, 2, &send);
}

/* `at`: after so many steps; `turn`: in which order what is under way comes. */
static void play(const struct message *answer, uint32_t at, uint32_t turn)
{
    struct race_world *world = world_make();
    ask_create(world);
    ask_send(world);
    for (uint32_t step = 0; step < 80 && race_parcels(world) > 0; step++) {
        if (step == at) {
            forge(world, 1 + at % 2, answer);
        }
        race_deliver(world, step * turn % race_parcels(world));
        race_commit(world, 0);
        race_commit(world, 1);
    }
    forge(world, 2, answer); /* all is answered but what the third node is to commit */
    race_settle(world);
    race_world_destroy(world);
}

static void an_answer_that_nobody_waits_for_stops_nobody(void **state)
{
    (void)state;
    const struct message answers[] = {
        {.type = MESSAGE_WRITTEN},
        {.type = MESSAGE_WRITTEN, .written = {.error = ERR_OVERLOADED}},
        {.type = MESSAGE_ROWS},
        {.type = MESSAGE_STATUS, .status = {.error = ERR_OVERLOADED}},
    };
    for (unsigned i = 0; i < sizeof(answers) / sizeof(answers[0]); i++) {
        for (uint32_t at = 0; at < 90; at++) {
            play(&answers[i], at / 3, at % 3);
        }
    }
}

/* ---- who was asked ---- */

static void hold(struct race_world *world, enum message_type type)
{
    held = (struct held){.type = type};
    race_settle(world);
    for (unsigned i = 0; i < 3000 && held.request_id == 0; i++) {
        race_wait(world, 10);
        race_settle(world);
    }
    assert_int_not_equal(held.request_id, 0);
}

static uint16_t other_peer(void)
{
    return (uint16_t)(RACE_NODES - held.node);
}

static void say(struct race_world *world, uint16_t node, const struct message *answer)
{
    race_step(world, 0,
              &(struct event){
                  .type = EVENT_ANSWER,
                  .answer = {.node = node, .request_id = held.request_id, .message = answer}});
}

static bool still_waits(const struct race_world *world)
{
    return op_find(race_core(world, 0), held.request_id) != NULL;
}

/* It ends the waiting when it comes from who was asked, and only then. */
static void only_who_was_asked_says(struct race_world *world, const struct message *answer)
{
    say(world, other_peer(), answer);
    assert_true(still_waits(world));
    say(world, held.node, answer);
    assert_false(still_waits(world));
    race_world_destroy(world);
}

static void nobody_acknowledges_a_write_for_another(void **state)
{
    (void)state;
    struct race_world *world = world_make();
    ask_create(world);
    ask_send(world);
    hold(world, MESSAGE_WRITE);
    const struct id *host = cluster_host_id(&race_core(world, 0)->cluster, held.node);
    const struct message relayed = {.type = MESSAGE_RELAYED,
                                    .relayed = {.operation = held.request_id, .host = *host}};
    race_step(
        world, 0,
        &(struct event){.type = EVENT_REQUEST,
                        .request = {.connection = 1, .node = other_peer(), .message = &relayed}});
    assert_true(still_waits(world));
    race_world_destroy(world);
}

static void nobody_takes_a_hint_for_another(void **state)
{
    (void)state;
    struct race_world *world = world_make();
    race_gossip(world, 0, 2, false);
    ask_create(world);
    race_gossip(world, 0, 2, true);
    hold(world, MESSAGE_WRITE);
    only_who_was_asked_says(world, &(struct message){.type = MESSAGE_WRITTEN});
}

static void nobody_says_that_another_has_no_logs(void **state)
{
    (void)state;
    struct race_world *world = world_of(true);
    hold(world, MESSAGE_LOGS_READ);
    only_who_was_asked_says(world, &(struct message){.type = MESSAGE_LOGS});
}

static void nobody_is_compared_for_another(void **state)
{
    (void)state;
    struct race_world *world = world_make();
    race_gossip(world, 0, 2, false); /* so that only one peer is asked */
    repair_order(race_core(world, 0), 0, 0, 0);
    hold(world, MESSAGE_COMPARE);
    only_who_was_asked_says(world, &(struct message){.type = MESSAGE_COMPARED});
}

static void nobody_tells_a_device_where_anothers_log_ends(void **state)
{
    (void)state;
    struct race_world *world = world_make();
    const struct slice phone = slice_of_text("phone");
    race_ask(world, 0, 3,
             &(struct message){.type = MESSAGE_SYNC,
                               .sync = {.user = id_of_name(ID_USER, slice_of_text("bob")),
                                        .device = id_of_name(ID_DEVICE, phone),
                                        .session = 1,
                                        .name = phone}});
    hold(world, MESSAGE_LOG_READ);
    only_who_was_asked_says(world,
                            &(struct message){.type = MESSAGE_LOG, .log = {.incarnation = 1}});
}

/* Both peers are asked whether bob listens, before his phone is woken. */
static struct race_world *world_that_pushes(void)
{
    struct race_world *world = world_make();
    race_core(world, 0)->config.wakes_devices = true;
    race_ask(world, 0, 3,
             &(struct message){.type = MESSAGE_DEVICE_SET,
                               .device_set = {.user = slice_of_text("bob"),
                                              .device = slice_of_text("phone"),
                                              .push_token = slice_of_text("token")}});
    ask_create(world);
    ask_send(world);
    hold(world, MESSAGE_LISTENING);
    return world;
}

static void who_answers_twice_is_one(void **state)
{
    (void)state;
    struct race_world *world = world_that_pushes();
    const struct message nobody = {.type = MESSAGE_LISTENING};
    say(world, held.node, &nobody);
    say(world, held.node, &nobody);
    assert_true(still_waits(world));
    say(world, other_peer(), &nobody);
    assert_false(still_waits(world));
    race_world_destroy(world);
}

/* ---- what was asked ---- */

static void that_somebody_else_listens_keeps_no_device_asleep(void **state)
{
    (void)state;
    struct race_world *world = world_that_pushes();
    const struct message alice = {.type = MESSAGE_LISTENING,
                                  .listening = {.user = id_of_name(ID_USER, slice_of_text("alice")),
                                                .listens = true,
                                                .confirmed = slice_of_text("any device's id.")}};
    say(world, held.node, &alice);
    say(world, other_peer(), &alice);
    race_settle(world);
    assert_int_equal(race_core(world, 0)->counters.pushes, 1);
    race_world_destroy(world);
}

enum flaw {
    FLAW_NONE,
    FLAW_TORN,
    FLAW_NO_KEY,
    FLAW_NO_ROW,
    FLAW_HALF_AN_EVENT,
    FLAW_OTHER_RANGE,
    FLAW_OTHER_TOKEN,
    FLAW_TWICE,
    FLAW_EMPTY_WITH_MORE,
    FLAWS
};

static struct id user_find(bool is_in_range)
{
    for (uint32_t i = 0;; i++) {
        const struct id user = {{(uint8_t)(i >> 8), (uint8_t)i, 1}};
        const uint64_t token = token_of_partition(PARTITION_USER, &user);
        assert_true(i < UINT16_MAX);
        if ((token >= held.logs_read.first && token <= held.logs_read.last) == is_in_range) {
            return user;
        }
    }
}

/* One row of one event. */
static struct message_logs page_make(enum flaw flaw, struct writer page)
{
    uint8_t row[5 + LOG_EVENT_BYTES] = {USER_LOG_ROW_FORMAT, 0, 0, 0, 1, HAPPENED_MESSAGE};
    const struct id user = user_find(flaw != FLAW_OTHER_RANGE);
    const uint64_t token = token_of_partition(PARTITION_USER, &user);
    struct key_bytes key = local_log_key(flaw == FLAW_OTHER_TOKEN ? UINT64_MAX : token, &user, 1);
    key.bytes[0] = flaw == FLAW_NO_KEY ? LOCAL_HINT : key.bytes[0];
    row[0] = flaw == FLAW_NO_ROW ? 0xff : row[0];
    for (unsigned i = 0; i < (flaw == FLAW_TWICE ? 2u : 1u); i++) {
        writer_sized(&page, key_slice(&key));
        writer_sized(&page, slice_of(row, sizeof row - (flaw == FLAW_HALF_AN_EVENT ? 9 : 0)));
    }
    struct message_logs logs = {.packed = writer_done(&page), .more = flaw == FLAW_EMPTY_WITH_MORE};
    logs.packed.size = logs.more ? 0 : logs.packed.size - (flaw == FLAW_TORN ? 1 : 0);
    return logs;
}

static void who_gives_a_bad_page_of_logs_has_not_given_them(void **state)
{
    (void)state;
    for (enum flaw flaw = FLAW_NONE; flaw < FLAWS; flaw++) {
        uint8_t bytes[256];
        struct race_world *world = world_of(true);
        const struct logs_take *take = &race_core(world, 0)->logs_take;
        hold(world, MESSAGE_LOGS_READ);
        say(world, held.node,
            &(struct message){.type = MESSAGE_LOGS,
                              .logs = page_make(flaw, writer_of(bytes, sizeof bytes))});
        assert_int_equal(take->given != 0 ? FLAW_NONE : flaw, flaw);
        assert_int_equal(take->failed != 0, flaw != FLAW_NONE);
        assert_int_equal(take->events, flaw == FLAW_NONE || flaw == FLAW_TWICE ? 1 : 0);
        race_world_destroy(world);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answer_that_nobody_waits_for_stops_nobody),
        cmocka_unit_test(nobody_acknowledges_a_write_for_another),
        cmocka_unit_test(nobody_takes_a_hint_for_another),
        cmocka_unit_test(nobody_says_that_another_has_no_logs),
        cmocka_unit_test(nobody_is_compared_for_another),
        cmocka_unit_test(nobody_tells_a_device_where_anothers_log_ends),
        cmocka_unit_test(who_answers_twice_is_one),
        cmocka_unit_test(that_somebody_else_listens_keeps_no_device_asleep),
        cmocka_unit_test(who_gives_a_bad_page_of_logs_has_not_given_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
