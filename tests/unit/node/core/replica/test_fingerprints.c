/* Quorum reads that a replica confirms by its fingerprint: what they save, and never hide. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/random.h"
#include "node/core/coordinator/read/read_agreement.h"
#include "node/core/state.h"
#include "node/store/scan/fingerprint_scan.h"
#include "proto/content.h"
#include "ring/token.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/node/core/support/races.h"
#include "tests/unit/node/core/support/congestion.h"

#define MESSAGES_MAX 24u
#define RACE_STEPS 900u

/* A set of messages has a bit for each number. A send's call is 1 + its number. */
static struct {
    struct race_world *world;
    struct id conversation;
    uint16_t deaf; /* misses writes, but takes repairs */
    uint32_t sent;
    uint64_t promised; /* acknowledged or shown */
    uint64_t shown;
    const char *problem;
} scene;

static struct id message_at(uint32_t number)
{
    const struct id sender = id_of_name(ID_USER, slice_of_text("alice"));
    return message_id_make(RACE_START_UNIX_MS - MESSAGES_MAX + number, number, &sender);
}

static uint64_t bit_of(const struct id *message)
{
    return UINT64_C(1) << (message_id_unix_ms(message) + MESSAGES_MAX - RACE_START_UNIX_MS);
}

/* A page's call has, above its low byte, the messages that it must show. */
static void answered(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    if (message->type == MESSAGE_HISTORY) {
        scene.shown = 0;
        for (uint32_t i = 0; i < message->history.row_count; i++) {
            scene.shown |= bit_of(&message->history.rows[i].message);
        }
        scene.promised |= scene.shown;
        if ((call >> 8 & ~scene.shown) != 0) {
            scene.problem = "a page lacks a message that was acknowledged or shown before";
        }
    } else if (call <= MESSAGES_MAX &&
               (message->type != MESSAGE_STATUS || message->status.error == COLUMBA_OK)) {
        scene.promised |= UINT64_C(1) << (call - 1);
    }
}

static bool intercepts(struct race_world *world, uint16_t to, const struct event *request)
{
    (void)world;
    const struct message *message = request->request.message;
    return to == scene.deaf && message->type == MESSAGE_WRITE && !message->write.is_repair;
}

static struct core *core_of(uint16_t node)
{
    return race_core(scene.world, node);
}

static void send_ask(uint16_t node)
{
    uint8_t bytes[64];
    const struct content content = {
        .type = CONTENT_TYPE_TEXT, .sender = slice_of_text("alice"), .body = slice_of_text("hi")};
    content_encode(&content, bytes);
    const struct message message = {.type = MESSAGE_SEND,
                                    .send = {.conversation = scene.conversation,
                                             .message = message_at(scene.sent),
                                             .content = slice_of(bytes, content_size(&content))}};
    scene.sent++;
    race_ask(scene.world, node, scene.sent, &message);
}

static void page_ask(uint16_t node)
{
    const struct message message = {.type = MESSAGE_HISTORY_READ,
                                    .history_read = {.conversation = scene.conversation}};
    race_ask(scene.world, node, scene.promised << 8 | UINT8_MAX, &message);
}

/* From nodes 0 and 1. */
static uint64_t page_read(void)
{
    scene.shown = 0;
    race_gossip(scene.world, 0, 2, false);
    page_ask(0);
    race_settle(scene.world);
    return scene.shown;
}

static void time_pass(void)
{
    race_wait(scene.world, 100);
    race_settle(scene.world);
}

static uint64_t fingerprint_of(uint16_t node)
{
    return fingerprints_get(core_of(node), &scene.conversation, core_of(node)->batch.durable);
}

static void world_begin(void)
{
    const struct message_member members[] = {{slice_of_text("alice")}, {slice_of_text("bob")}};
    const struct message create = {.type = MESSAGE_CONVERSATION_CREATE,
                                   .conversation_create = {.name = slice_of_text("garden"),
                                                           .members = members,
                                                           .member_count = 2}};
    memset(&scene, 0, sizeof scene);
    scene.deaf = NODE_NONE;
    scene.conversation = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    scene.world = race_world_create(&(struct race_options){.fanout_members_max = 100,
                                                           .recent_messages = 1024,
                                                           .handles = {0, 1, 2},
                                                           .compares_nothing = true,
                                                           .answered = answered,
                                                           .intercepts = intercepts});
    race_ask(scene.world, 0, UINT8_MAX, &create);
    race_settle(scene.world);
    send_ask(0);
    race_settle(scene.world);
    core_of(0)->config.fingerprint_after_misses = 0;
}

static int swept_begin(void **state)
{
    (void)state;
    world_begin();
    page_read();
    time_pass();
    return fingerprint_of(0) == 0 || fingerprint_of(0) != fingerprint_of(1);
}

static int world_end(void **state)
{
    (void)state;
    race_world_destroy(scene.world);
    return scene.problem != NULL;
}

static void assert_one_replica_reads(uint64_t messages)
{
    const uint64_t looked = race_looked(scene.world);
    assert_int_equal(page_read(), messages);
    assert_int_equal(race_looked(scene.world) - looked, __builtin_popcountll(messages));
}

static void only_one_replica_reads_after_a_write_and_after_a_ring_change(void **state)
{
    (void)state;
    send_ask(1);
    race_settle(scene.world);
    assert_one_replica_reads(3);
    race_reload(scene.world, 1);
    race_settle(scene.world);
    assert_one_replica_reads(3);
    assert_int_equal(core_of(1)->counters.fingerprint_hits, 1);
}

static void a_missed_write_is_repaired_and_the_fingerprints_meet_again(void **state)
{
    (void)state;
    scene.deaf = 0;
    send_ask(1);
    race_settle(scene.world);
    assert_int_equal(page_read(), 3);
    assert_int_equal(core_of(0)->counters.fingerprint_retries, 1);
    assert_int_equal(fingerprint_of(0) | fingerprint_of(1), 0);
    time_pass();
    page_read();
    assert_one_replica_reads(3);
}

static void a_restarted_node_takes_the_older_key(void **state)
{
    (void)state;
    const struct id key = core_of(0)->fingerprints.key;
    race_restart(scene.world, 1, true, 0);
    core_of(1)->config.fingerprint_after_misses = 0;
    race_gossip(scene.world, 1, 2, false);
    page_ask(1);
    time_pass();
    assert_false(id_equal(&core_of(1)->fingerprints.key, &key));
    page_read();
    time_pass();
    assert_true(id_equal(&core_of(1)->fingerprints.key, &key));
    assert_one_replica_reads(1);
}

static void a_replica_without_fingerprints_soon_costs_no_second_round(void **state)
{
    (void)state;
    version_cache_find(&core_of(0)->versions, &scene.conversation)->fingerprint = 0;
    core_of(0)->fingerprints.pacer = pacer_at(UINT64_MAX / 1000);
    for (unsigned i = 0; i < 100; i++) {
        assert_int_equal(page_read(), 1);
    }
    assert_in_range(core_of(0)->counters.fingerprint_retries, 1, 12);
    core_of(0)->fingerprints.pacer = pacer_at(0);
    for (unsigned i = 0; i < 100; i++) {
        page_read();
    }
    assert_one_replica_reads(1);
}

static void a_conversation_that_is_too_long_is_compared_by_digest(void **state)
{
    (void)state;
    version_cache_find(&core_of(0)->versions, &scene.conversation)->fingerprint =
        FINGERPRINT_TOO_LONG;
    page_read();
    assert_int_equal(fingerprint_of(1), FINGERPRINT_UNKNOWN);
    for (uint16_t node = 0; node < 2; node++) {
        version_cache_find(&core_of(node)->versions, &scene.conversation)->fingerprint =
            FINGERPRINT_TOO_LONG;
    }
    scene.deaf = 0;
    send_ask(1);
    race_settle(scene.world);
    assert_int_equal(page_read(), 3);
}

static void a_sweep_does_not_delay_a_shutdown(void **state)
{
    (void)state;
    core_of(1)->fingerprints.sweep = tokens_begin_key(0);
    race_wait(scene.world, 100);
    assert_true(core_of(1)->fingerprints.is_scanning);
    assert_int_equal(core_in_flight(core_of(1)), 0);
}

/* Lets node 1 begin a step of a sweep that needs several. */
static struct fingerprints *long_sweep_begin(void)
{
    const struct message_member member = {slice_of_text("alice")};
    for (unsigned i = 0; i < 4 * FINGERPRINT_SCAN_CONVERSATIONS; i++) {
        char name[16];
        snprintf(name, sizeof name, "plot-%u", i);
        const struct message create = {.type = MESSAGE_CONVERSATION_CREATE,
                                       .conversation_create = {.name = slice_of_text(name),
                                                               .members = &member,
                                                               .member_count = 1}};
        race_ask(scene.world, 0, UINT8_MAX, &create);
        race_settle(scene.world);
    }
    struct fingerprints *sweeping = &core_of(1)->fingerprints;
    core_of(1)->config.versions_cached = UINT32_MAX; /* a full cache would end it */
    sweeping->sweep = tokens_begin_key(0);
    race_wait(scene.world, 100);
    assert_true(sweeping->is_scanning);
    return sweeping;
}

static void a_sweep_ends_at_its_limit(void **state)
{
    (void)state;
    struct fingerprints *sweeping = long_sweep_begin();
    race_settle(scene.world);
    assert_int_not_equal(fingerprints_due_ms(core_of(1)), UINT64_MAX);
    sweeping->swept_bytes = FINGERPRINT_SWEEP_MAX_BYTES - 1;
    time_pass();
    assert_int_equal(fingerprints_due_ms(core_of(1)), UINT64_MAX);
}

static void a_sweep_slows_down_while_clients_queue(void **state)
{
    (void)state;
    const struct fingerprints *sweeping = long_sweep_begin();
    struct core *core = core_of(1);
    const uint64_t before = sweeping->swept_bytes;
    congestion_set(core, BACKGROUND_HALVINGS_MAX);
    while (sweeping->is_scanning) {
        race_deliver(scene.world, 0);
    }
    assert_int_equal(fingerprints_due_ms(core) - core->now_ms,
                     2 * (sweeping->swept_bytes - before) * 1000 /
                         core->config.fingerprint_bytes_per_s);
}

static void a_rate_of_0_disables_them_but_misses_no_write(void **state)
{
    (void)state;
    core_of(1)->config.fingerprint_bytes_per_s = 0;
    send_ask(1);
    race_settle(scene.world);
    assert_int_equal(page_read(), 3);
    assert_int_equal(core_of(1)->counters.fingerprint_hits, 0);
    core_of(1)->config.fingerprint_bytes_per_s = MIB;
    assert_one_replica_reads(3);
}

static struct key_bytes table_key(uint8_t table)
{
    return row_key_encode(
        &(struct row_key){.token = token_of_partition(PARTITION_CONVERSATION, &scene.conversation),
                          .partition = scene.conversation,
                          .table = table});
}

static void a_dropped_row_removes_the_fingerprint(void **state)
{
    (void)state;
    const struct key_bytes key = table_key(TABLE_CONVERSATION);
    assert_true(batch_write(core_of(1), EFFECT_DROP, key_slice(&key), slice_of(NULL, 0)));
    time_pass();
    assert_int_equal(fingerprint_of(1), 0);
}

static void a_read_marker_does_not_void_the_fingerprint_of_a_read_under_way(void **state)
{
    (void)state;
    const uint64_t fingerprint = fingerprint_of(0);
    const uint64_t durable = core_of(0)->batch.durable;
    const struct message mark = {.type = MESSAGE_MARK_READ,
                                 .mark_read = {.user = id_of_name(ID_USER, slice_of_text("bob")),
                                               .conversation = scene.conversation,
                                               .up_to = message_at(0)}};
    race_ask(scene.world, 0, UINT8_MAX, &mark);
    race_settle(scene.world);
    assert_true(last_writes_get(&core_of(0)->last_writes, &scene.conversation, TABLE_MEMBER,
                                TABLE_MEMBER) > durable);
    assert_int_equal(fingerprints_get(core_of(0), &scene.conversation, durable), fingerprint);
}

static void watermarks_and_other_tables_need_a_digest(void **state)
{
    (void)state;
    static const struct {
        struct message_read query;
        bool is_covered;
    } cases[] = {
        {{.table = TABLE_CONVERSATION}, true},
        {{.table = TABLE_MESSAGE}, true},
        {{.table = TABLE_MEMBER, .flags = READ_IGNORES_WATERMARKS}, true},
        {{.table = TABLE_MEMBER}, false},
        {{.table = TABLE_CONVERSATION, .table_last = TABLE_MESSAGE}, false},
        {{.table = TABLE_MESSAGE, .table_last = TABLE_PIN}, false},
        {{.table = TABLE_MESSAGE, .passes = PASSES_DEAD}, false},
        {{.table = TABLE_MESSAGE, .flags = READ_FROM_ALL}, false},
        {{.table = TABLE_INBOX}, false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal(fingerprint_covers_query(&cases[i].query), cases[i].is_covered);
    }
}

static bool stored_note(void *context, struct slice key, struct slice row)
{
    (void)row;
    const struct id message = clustering_to_id(TABLE_MESSAGE, key.data + KEY_PREFIX_BYTES);
    *(uint64_t *)context |= bit_of(&message);
    return true;
}

/* What each fingerprint has stood for, on any node and at any time. */
struct meanings {
    uint64_t fingerprints[RACE_STEPS];
    uint64_t stored[RACE_STEPS];
    uint32_t count;
};

static void meaning_check(struct meanings *meanings, uint16_t node)
{
    const uint64_t fingerprint = fingerprint_of(node);
    const struct key_bytes begin = table_key(TABLE_MESSAGE);
    const struct key_bytes end = table_key(TABLE_MESSAGE + 1);
    struct engine *engine = race_engine(scene.world, node);
    uint64_t stored = 0;
    const struct engine_scan scan = {.space = SPACE_ROWS,
                                     .tier = TIER_ALL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .visit = stored_note,
                                     .context = &stored};
    if (fingerprint == 0) {
        return;
    }
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    uint32_t i = 0;
    while (i < meanings->count && meanings->fingerprints[i] != fingerprint) {
        i++;
    }
    if (i == meanings->count) {
        meanings->fingerprints[i] = fingerprint;
        meanings->stored[i] = stored;
        meanings->count++;
    } else if (meanings->stored[i] != stored) {
        scene.problem = "one fingerprint stands for different messages";
    }
}

static void all_settle(void)
{
    race_settle(scene.world);
}

static const char *race(uint64_t seed, FILE *trace, uint64_t *tried)
{
    (void)trace;
    struct meanings meanings = {0};
    struct random random;
    random_init(&random, seed);
    world_begin();
    for (unsigned step = 0; step < RACE_STEPS; step++) {
        const uint16_t node = (uint16_t)random_below(&random, RACE_NODES);
        const uint64_t choice = random_below(&random, 400);
        if (choice < 10 && scene.sent < MESSAGES_MAX) {
            send_ask(node);
        } else if (choice < 40) {
            page_ask(node);
        } else if (choice < 45) {
            race_lose_any(scene.world, &random);
        } else if (choice == 45) {
            race_reload(scene.world, node);
        } else if (choice == 46) {
            race_restart(scene.world, node, true, 0);
        } else if (choice < 70) {
            race_wait(scene.world, 20);
        } else if (choice < 130) {
            race_commit(scene.world, node);
        } else if (choice < 145 && race_parcels(scene.world) > 0) {
            race_deliver_late(scene.world, 0, all_settle);
        } else {
            race_deliver_any(scene.world, &random);
        }
        meaning_check(&meanings, node);
    }
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        *tried += core_of(node)->counters.fingerprint_hits;
    }
    race_world_destroy(scene.world);
    return scene.problem;
}

static void no_order_of_events_hides_a_write(void **state)
{
    (void)state;
    races_play(race, 2);
}

#define SWEPT_TEST(name) cmocka_unit_test_setup_teardown(name, swept_begin, world_end)

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        SWEPT_TEST(only_one_replica_reads_after_a_write_and_after_a_ring_change),
        SWEPT_TEST(a_missed_write_is_repaired_and_the_fingerprints_meet_again),
        SWEPT_TEST(a_restarted_node_takes_the_older_key),
        SWEPT_TEST(a_replica_without_fingerprints_soon_costs_no_second_round),
        SWEPT_TEST(a_conversation_that_is_too_long_is_compared_by_digest),
        SWEPT_TEST(a_sweep_does_not_delay_a_shutdown),
        SWEPT_TEST(a_sweep_ends_at_its_limit),
        SWEPT_TEST(a_sweep_slows_down_while_clients_queue),
        SWEPT_TEST(a_read_marker_does_not_void_the_fingerprint_of_a_read_under_way),
        SWEPT_TEST(a_rate_of_0_disables_them_but_misses_no_write),
        SWEPT_TEST(a_dropped_row_removes_the_fingerprint),
        cmocka_unit_test(watermarks_and_other_tables_need_a_digest),
        cmocka_unit_test(no_order_of_events_hides_a_write),
    };
    races_choose(argc, argv, 1000);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
