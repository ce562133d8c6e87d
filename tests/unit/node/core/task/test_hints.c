/*
 * Hints: what a node misses while it is away is on the coordinator's disk, and goes from there only
 * when the node has it on its own. A row that is torn costs what it held, and nothing else.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/id.h"
#include "base/random.h"
#include "node/core/coordinator/hints.h"
#include "node/core/state.h"
#include "node/core/task/repair/hint_replay.h"
#include "node/store/engine/engine.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "proto/codec.h"
#include "proto/content.h"
#include "tests/unit/node/core/support/race_world.h"
#include "ring/token.h"
#include "tests/unit/support/ring_cluster.h"

#define MESSAGES 4u
/* The message, and the event for its members. */
#define HINTS (2u * MESSAGES)
#define COORDINATOR 0u
#define OTHER 1u
#define AWAY 2u

struct scene {
    struct race_world *world;
    struct id conversation;
    enum columba_error expected;
    uint32_t acknowledged;
    uint32_t ahead_ms; /* the clocks of those who are not away */
    struct id newest;
    struct slice mentioned; /* in what is sent */
    uint32_t mentions;      /* in the inbox that was read last */
};

static void answered(void *context, uint64_t call, const struct message *message)
{
    struct scene *scene = context;
    (void)call;
    if (message->type == MESSAGE_INBOX) {
        scene->mentions = message->inbox.rows[0].mentions;
        return;
    }
    assert_int_equal(message->type, MESSAGE_STATUS);
    assert_int_equal(message->status.error, scene->expected);
    scene->acknowledged++;
}

static void message_ask(struct scene *scene, uint32_t number)
{
    uint8_t buffer[128];
    const struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = RACE_START_UNIX_MS,
                                    .sender = slice_of_text("alice"),
                                    .mentions = scene->mentioned,
                                    .body = slice_of_text("hello")};
    content_encode(&content, buffer);
    scene->newest = message_id_make(race_unix_ms(scene->world) + scene->ahead_ms, number, &alice);
    const struct message message = {.type = MESSAGE_SEND,
                                    .send = {.conversation = scene->conversation,
                                             .message = scene->newest,
                                             .content = slice_of(buffer, content_size(&content))}};
    race_ask(scene->world, COORDINATOR, number, &message);
}

static void message_send(struct scene *scene, uint32_t number)
{
    message_ask(scene, number);
    race_settle(scene->world);
}

static void away_is(const struct scene *scene, bool is_alive)
{
    race_gossip(scene->world, COORDINATOR, AWAY, is_alive);
    race_gossip(scene->world, OTHER, AWAY, is_alive);
}

static struct core_counters counters_of(const struct scene *scene)
{
    struct core_counters counters;
    race_counters(scene->world, COORDINATOR, &counters);
    return counters;
}

/* A node is away, and has missed some messages; the others' clocks are ahead of its own. */
static void begin_ahead(struct scene *scene, uint32_t ahead_ms)
{
    const struct message_member members[] = {{slice_of_text("alice")}, {slice_of_text("bob")}};
    *scene = (struct scene){.conversation = id_of_name(ID_CONVERSATION, slice_of_text("garden")),
                            .ahead_ms = ahead_ms};
    struct race_options options = {
        .fanout_members_max = 100, .recent_messages = 1024, .answered = answered, .context = scene};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
        options.ahead_ms[i] = i == AWAY ? 0 : (int32_t)ahead_ms;
    }
    scene->world = race_world_create(&options);
    struct message message = {.type = MESSAGE_CONVERSATION_CREATE};
    message.conversation_create.name = slice_of_text("garden");
    message.conversation_create.members = members;
    message.conversation_create.member_count = 2;
    race_ask(scene->world, COORDINATOR, MESSAGES + 1, &message);
    race_settle(scene->world);
    away_is(scene, false);
    for (uint32_t i = 1; i <= MESSAGES; i++) {
        message_send(scene, i);
    }
    assert_int_equal(scene->acknowledged, MESSAGES + 1);
    assert_int_equal(counters_of(scene).hints, HINTS);
}

static void begin(struct scene *scene)
{
    begin_ahead(scene, 0);
}

static void time_passes(const struct scene *scene)
{
    for (uint32_t i = 0; i < 200; i++) {
        race_wait(scene->world, 50);
        race_settle(scene->world);
    }
}

/* What a scan meets. */
struct rows {
    struct key_bytes keys[MESSAGES + 2];
    uint32_t count;
    bool only_messages;
};

static bool row_visit(void *context, struct slice key, struct slice value)
{
    struct rows *rows = context;
    (void)value;
    if (rows->only_messages && row_key_table(key) != TABLE_MESSAGE) {
        return true;
    }
    assert_true(rows->count < sizeof rows->keys / sizeof rows->keys[0]);
    rows->keys[rows->count].size = (uint8_t)key.size;
    memcpy(rows->keys[rows->count++].bytes, key.data, key.size);
    return true;
}

static struct rows rows_of(const struct scene *scene, uint16_t node, enum engine_space space,
                           uint8_t first, uint8_t last)
{
    struct engine *engine = race_engine(scene->world, node);
    struct rows rows = {.only_messages = space == SPACE_ROWS};
    uint8_t end[KEY_MAX_BYTES + 1];
    memset(end, 0xff, sizeof end);
    const struct engine_scan scan = {.space = space,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(&first, 1),
                                     .end =
                                         last == 0 ? slice_of(end, sizeof end) : slice_of(&last, 1),
                                     .visit = row_visit,
                                     .context = &rows};
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    return rows;
}

static uint32_t messages_at(const struct scene *scene, uint16_t node)
{
    return rows_of(scene, node, SPACE_ROWS, 0, 0).count;
}

static struct rows hint_rows(const struct scene *scene)
{
    return rows_of(scene, COORDINATOR, SPACE_LOCAL, LOCAL_HINT, LOCAL_HINTED);
}

static void a_node_that_is_back_is_given_what_it_missed(void **state)
{
    (void)state;
    struct scene scene;
    begin(&scene);
    assert_int_equal(hint_rows(&scene).count, MESSAGES); /* one for each commit */
    assert_int_equal(messages_at(&scene, AWAY), 0);
    away_is(&scene, true);
    time_passes(&scene);
    assert_int_equal(messages_at(&scene, AWAY), MESSAGES);
    struct core_counters counters = counters_of(&scene);
    assert_int_equal(counters.hints_delivered, HINTS);
    assert_int_equal(counters.hints + counters.hint_bytes, 0);
    assert_int_equal(hint_rows(&scene).count, 0);
    race_world_destroy(scene.world);
}

/* After each number of steps that the replay may have got to, the node dies again. */
static void a_hint_goes_only_when_the_node_has_it_on_its_disk(void **state)
{
    (void)state;
    for (uint32_t steps = 0; steps < 40; steps++) {
        struct scene scene;
        begin(&scene);
        away_is(&scene, true);
        race_wait(scene.world, 1);
        for (uint32_t i = 0; i < steps; i++) {
            if (race_parcels(scene.world) > 0) {
                race_deliver(scene.world, 0);
            } else {
                race_commit(scene.world, COORDINATOR);
            }
        }
        race_restart(scene.world, AWAY, steps % 2 == 0, 0);
        away_is(&scene, true);
        time_passes(&scene);
        assert_int_equal(messages_at(&scene, AWAY), MESSAGES);
        assert_int_equal(counters_of(&scene).hints, 0);
        race_world_destroy(scene.world);
    }
}

/* A bit flips, and no more than so many bytes stay. */
static void hint_spoil(const struct scene *scene, const struct key_bytes *key, size_t flipped,
                       size_t most)
{
    struct engine *engine = race_engine(scene->world, COORDINATOR);
    struct arena arena;
    struct slice value;
    uint8_t spoilt[4096];
    arena_init(&arena, memory_system(), MIB);
    assert_int_equal(
        engine->table->get(engine, SPACE_LOCAL, TIER_ALL, key_slice(key), &arena, &value),
        COLUMBA_OK);
    assert_true(value.size > 100 && value.size <= sizeof spoilt);
    memcpy(spoilt, value.data, value.size);
    spoilt[flipped] ^= 1;
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, key_slice(key),
                             slice_of(spoilt, value.size < most ? value.size : most));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    arena_clear(&arena);
}

static void a_torn_row_costs_what_it_held(void **state)
{
    (void)state;
    struct scene scene;
    begin(&scene);
    struct rows rows = hint_rows(&scene);
    hint_spoil(&scene, &rows.keys[0], 0, 50);
    hint_spoil(&scene, &rows.keys[2], 60, SIZE_MAX);
    away_is(&scene, true);
    time_passes(&scene);
    struct core_counters counters = counters_of(&scene);
    assert_int_equal(messages_at(&scene, AWAY), MESSAGES - 2);
    assert_int_equal(counters.hints_unreadable, 2);
    assert_int_equal(counters.hints, 0);
    assert_int_equal(hint_rows(&scene).count, 0);
    race_world_destroy(scene.world);
}

/* While any are counted for a node it is not compared with. */
static void nothing_stays_counted_of_a_last_row_without_a_time(void **state)
{
    (void)state;
    struct scene scene;
    begin(&scene);
    struct rows rows = hint_rows(&scene);
    hint_spoil(&scene, &rows.keys[MESSAGES - 1], 1, HINT_ROW_HEADER_BYTES - 1);
    away_is(&scene, true);
    time_passes(&scene);
    assert_int_equal(counters_of(&scene).hints_unreadable, 1);
    assert_int_equal(counters_of(&scene).hints, 0);
    race_world_destroy(scene.world);
}

/* In place of what the row held. */
static void hint_enlarge(const struct scene *scene, const struct key_bytes *key)
{
    static uint8_t content[ROW_CONTENT_MAX_BYTES + 1], row[2 * sizeof content];
    static uint8_t packed[sizeof row], hint[sizeof row];
    struct row_writer cells;
    struct writer rows = writer_of(packed, sizeof packed);
    row_writer_init(&cells, row, sizeof row);
    row_writer_cell(&cells, &(struct cell){.column = COLUMN_MESSAGE_CONTENT,
                                           .value = slice_of(content, sizeof content)});
    packed_row_write(&rows,
                     &(struct packed_row){.table = TABLE_MESSAGE,
                                          .clustering = slice_of(scene->newest.bytes, ID_BYTES),
                                          .row = row_writer_done(&cells)});
    const struct message message = {.type = MESSAGE_WRITE,
                                    .write = {.topology_version = 1,
                                              .partition_kind = PARTITION_CONVERSATION,
                                              .partition = scene->conversation,
                                              .packed = writer_done(&rows),
                                              .is_repair = true}};
    struct codec_encoding encoding;
    assert_int_equal(codec_prepare(&message, &encoding), COLUMBA_OK);
    hint[0] = HINT_ROW_FORMAT;
    bytes_put_u64_be(hint + 1, race_unix_ms(scene->world));
    codec_encode(&encoding, 0, 0, hint + 9);
    struct engine *engine = race_engine(scene->world, COORDINATOR);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, key_slice(key),
                             slice_of(hint, 9 + FRAME_HEADER_BYTES + encoding.payload_bytes));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void a_row_that_is_too_large_is_refused_and_holds_up_no_other(void **state)
{
    (void)state;
    struct scene scene;
    begin(&scene);
    struct rows rows = hint_rows(&scene);
    hint_enlarge(&scene, &rows.keys[0]);
    away_is(&scene, true);
    time_passes(&scene);
    assert_int_equal(messages_at(&scene, AWAY), MESSAGES - 1);
    assert_int_equal(counters_of(&scene).hints_refused, 1);
    assert_int_equal(hint_rows(&scene).count, 0);
    race_world_destroy(scene.world);
}

/* The row that counts them is gone: they are found all the same. */
static void hints_that_nobody_counts_are_found(void **state)
{
    (void)state;
    struct scene scene;
    begin(&scene);
    struct rows rows = rows_of(&scene, COORDINATOR, SPACE_LOCAL, LOCAL_HINTED, LOCAL_HINTED + 1);
    assert_int_equal(rows.count, 1);
    struct engine *engine = race_engine(scene.world, COORDINATOR);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_remove(batch, key_slice(&rows.keys[0]));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    race_restart(scene.world, COORDINATOR, true, 0);
    race_settle(scene.world);
    assert_int_equal(counters_of(&scene).hints, 0);
    away_is(&scene, true);
    time_passes(&scene);
    assert_int_equal(messages_at(&scene, AWAY), MESSAGES);
    race_world_destroy(scene.world);
}

/* Else it would refuse until that time has come, and get nothing of what it missed since. */
static void what_others_hold_is_taken_before_its_time(void **state)
{
    (void)state;
    struct scene scene;
    begin_ahead(&scene, 10 * 60000);
    const struct message mark = {.type = MESSAGE_MARK_READ,
                                 .mark_read = {.user = id_of_name(ID_USER, slice_of_text("bob")),
                                               .conversation = scene.conversation,
                                               .up_to = scene.newest}};
    race_ask(scene.world, COORDINATOR, MESSAGES + 2, &mark);
    race_settle(scene.world);
    message_send(&scene, MESSAGES + 3);
    away_is(&scene, true);
    time_passes(&scene);
    assert_int_equal(counters_of(&scene).hints, 0);
    assert_int_equal(counters_of(&scene).hints_refused, 0);
    assert_int_equal(messages_at(&scene, AWAY), MESSAGES + 1);
    race_world_destroy(scene.world);
}

static bool is_away_replica(const struct topology *topology, enum partition_kind kind,
                            enum id_kind name_kind, const char *name)
{
    const struct id id = id_of_name(name_kind, slice_of_text(name));
    uint64_t token = token_of_partition(kind, &id);
    return replica_set_position(placement_replicas(topology, token), AWAY) >= 0;
}

/* The coordinator has joined with its second version. Of what the node that is away held only bob's
 * log is still its own. */
static struct topology *ring_without_garden(uint64_t version)
{
    struct ring_cluster *cluster = ring_cluster_create(RACE_NODES);
    struct random random;
    random_init(&random, 1);
    ring_cluster_factor(cluster, "dc1", 2);
    cluster->spec.version = version;
    cluster->nodes[COORDINATOR].since = 2;
    for (;;) {
        uint64_t tokens[RACE_NODES];
        for (unsigned i = 0; i < RACE_NODES; i++) {
            tokens[i] = random_next(&random);
            ring_cluster_tokens(cluster, i, &tokens[i], 1);
        }
        struct topology *topology = ring_cluster_topology(cluster);
        if (!is_away_replica(topology, PARTITION_CONVERSATION, ID_CONVERSATION, "garden") &&
            !is_away_replica(topology, PARTITION_USER, ID_USER, "alice") &&
            is_away_replica(topology, PARTITION_USER, ID_USER, "bob")) {
            ring_cluster_destroy(cluster);
            return topology;
        }
        topology_destroy(topology);
    }
}

/* What it has cleared away must not come again: should it hold that range once more, it would bring
 * back what was deleted since. And whose log is still its own misses nothing for those that moved.
 */
static void a_node_is_given_only_what_is_still_its_own(void **state)
{
    (void)state;
    for (uint64_t version = 2; version <= 3; version++) {
        struct scene scene;
        struct core_counters counters;
        begin(&scene);
        race_ring_set(scene.world, ring_without_garden(version));
        time_passes(&scene);
        race_counters(scene.world, AWAY, &counters);
        assert_int_equal(messages_at(&scene, AWAY), 0);
        assert_int_equal(counters.log_unfolded, MESSAGES);
        assert_int_equal(counters_of(&scene).hints, 0);
        race_world_destroy(scene.world);
    }
}

/* Whoever had the row gives its entry up when its range has moved and the replicas know nothing of
 * it. */
static void after_a_move_what_was_never_acknowledged_comes_with_its_outbox_entry(void **state)
{
    (void)state;
    for (uint64_t version = 1; version <= 2; version++) {
        struct scene scene;
        struct core_counters counters;
        begin(&scene);
        scene.expected = ERR_TIMEOUT;
        message_ask(&scene, MESSAGES + 2);
        for (uint32_t i = race_parcels(scene.world); i-- > 0;) {
            race_lose(scene.world, i);
        }
        time_passes(&scene);
        time_passes(&scene);
        static const uint64_t tokens[RACE_NODES] = {UINT64_C(1) << 62, UINT64_C(2) << 62,
                                                    UINT64_C(3) << 62};
        struct ring_cluster *cluster = ring_cluster_create(RACE_NODES);
        for (unsigned i = 0; i < RACE_NODES; i++) {
            ring_cluster_tokens(cluster, i, &tokens[i], 1);
        }
        ring_cluster_factor(cluster, "dc1", RACE_NODES);
        cluster->spec.version = version;
        race_ring_set(scene.world, ring_cluster_topology(cluster));
        ring_cluster_destroy(cluster);
        for (unsigned i = 0; i < 3; i++) {
            time_passes(&scene);
        }
        race_counters(scene.world, AWAY, &counters);
        assert_int_equal(messages_at(&scene, AWAY), MESSAGES + 1);
        assert_int_equal(counters.takeovers, version - 1);
        race_world_destroy(scene.world);
    }
}

static void no_bit_of_a_row_flips_unnoticed(void **state)
{
    (void)state;
    for (size_t at = HINT_ROW_HEADER_BYTES + FRAME_HEADER_BYTES; at < 160; at += 9) {
        struct scene scene;
        begin(&scene);
        const struct rows rows = hint_rows(&scene);
        hint_spoil(&scene, &rows.keys[0], at, SIZE_MAX);
        away_is(&scene, true);
        race_wait(scene.world, 1);
        race_settle(scene.world);
        assert_int_equal(counters_of(&scene).hints_unreadable, 1);
        assert_int_equal(counters_of(&scene).hints_delivered, HINTS - 2);
        race_world_destroy(scene.world);
    }
}

static void hints_come_at_the_rate_that_is_set_and_count_until_they_have_come(void **state)
{
    (void)state;
    struct scene scene;
    uint32_t passed_ms = 0;
    begin(&scene);
    race_core(scene.world, COORDINATOR)->config.hint_bytes_per_s =
        counters_of(&scene).hint_bytes / 4;
    away_is(&scene, true);
    for (; counters_of(&scene).hints > 0 && passed_ms < 10000; passed_ms += 10) {
        race_wait(scene.world, 10);
        race_settle(scene.world);
    }
    assert_in_range(passed_ms, 3000, 4100);
    assert_int_equal(counters_of(&scene).hints_delivered, HINTS);
    race_world_destroy(scene.world);
}

/* Time passes in which nothing arrives anywhere. Returns the hints that are under way then. */
static uint32_t lossy_wait(const struct scene *scene, uint32_t ms)
{
    race_wait(scene->world, ms);
    while (race_parcels(scene->world) > 0) {
        if (!race_lose(scene->world, 0)) {
            race_deliver(scene->world, 0);
        }
    }
    return race_core(scene->world, COORDINATOR)->hints.sent;
}

static void who_stays_silent_is_tried_less_often_with_less_until_it_is_heard_of_anew(void **state)
{
    (void)state;
    struct scene scene;
    begin(&scene);
    const uint32_t timeout_ms = race_core(scene.world, COORDINATOR)->config.write_timeout_ms;
    away_is(&scene, true);
    assert_int_equal(lossy_wait(&scene, 1), HINTS);
    uint32_t pause_ms = HINT_PAUSE_MS;
    for (unsigned failures = 1; failures < 300; failures++) {
        assert_int_equal(lossy_wait(&scene, timeout_ms), 0);
        assert_int_equal(lossy_wait(&scene, pause_ms - 1), 0);
        assert_int_equal(lossy_wait(&scene, 1), failures < 6 ? HINTS : HINT_WINDOW / 64);
        pause_ms = 2 * pause_ms < HINT_PAUSE_MAX_MS ? 2 * pause_ms : HINT_PAUSE_MAX_MS;
    }
    assert_int_equal(lossy_wait(&scene, timeout_ms), 0);
    away_is(&scene, false);
    away_is(&scene, true);
    assert_int_equal(lossy_wait(&scene, 1), HINTS);
    race_world_destroy(scene.world);
}

static void what_is_given_up_goes_unsent_and_what_comes_afterwards_is_sent(void **state)
{
    (void)state;
    struct scene scene;
    begin(&scene);
    for (uint32_t number = 10; number < 12; number++) {
        hints_order(race_core(scene.world, COORDINATOR),
                    &(struct event){.type = EVENT_HINTS, .hints.gives_up = true});
        message_send(&scene, number);
        time_passes(&scene);
        assert_int_equal(hint_rows(&scene).count, 1);
    }
    away_is(&scene, true);
    time_passes(&scene);
    assert_int_equal(counters_of(&scene).hints_delivered, 2);
    race_world_destroy(scene.world);
}

/* Also where the ring has changed, and of those that a hint names only bob is still the node's. */
static void who_was_mentioned_is_so_where_the_hint_has_come(void **state)
{
    (void)state;
    const struct id bob = id_of_name(ID_USER, slice_of_text("bob"));
    const struct id users[] = {id_of_name(ID_USER, slice_of_text("alice")), bob};
    const struct message inbox = {.type = MESSAGE_INBOX_READ,
                                  .inbox_read = {.user = bob, .consistency = CONSISTENCY_ONE}};
    for (unsigned is_bob = 0; is_bob <= 1; is_bob++) {
        struct scene scene;
        begin(&scene);
        scene.mentioned = slice_of(users[is_bob].bytes, ID_BYTES);
        message_send(&scene, MESSAGES + 2);
        race_ring_set(scene.world, ring_without_garden(3));
        time_passes(&scene);
        race_gossip(scene.world, AWAY, COORDINATOR, false);
        race_gossip(scene.world, AWAY, OTHER, false);
        race_ask(scene.world, AWAY, MESSAGES + 3, &inbox);
        race_settle(scene.world);
        assert_int_equal(scene.mentions, is_bob);
        assert_int_equal(counters_of(&scene).hints_refused, 0);
        race_world_destroy(scene.world);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_that_is_back_is_given_what_it_missed),
        cmocka_unit_test(a_hint_goes_only_when_the_node_has_it_on_its_disk),
        cmocka_unit_test(a_torn_row_costs_what_it_held),
        cmocka_unit_test(nothing_stays_counted_of_a_last_row_without_a_time),
        cmocka_unit_test(a_row_that_is_too_large_is_refused_and_holds_up_no_other),
        cmocka_unit_test(hints_that_nobody_counts_are_found),
        cmocka_unit_test(what_others_hold_is_taken_before_its_time),
        cmocka_unit_test(after_a_move_what_was_never_acknowledged_comes_with_its_outbox_entry),
        cmocka_unit_test(a_node_is_given_only_what_is_still_its_own),
        cmocka_unit_test(no_bit_of_a_row_flips_unnoticed),
        cmocka_unit_test(hints_come_at_the_rate_that_is_set_and_count_until_they_have_come),
        cmocka_unit_test(who_stays_silent_is_tried_less_often_with_less_until_it_is_heard_of_anew),
        cmocka_unit_test(what_is_given_up_goes_unsent_and_what_comes_afterwards_is_sent),
        cmocka_unit_test(who_was_mentioned_is_so_where_the_hint_has_come),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
