/*
 * A replica that lacks its ranges is given them in chunks: all that the others agree on, once, and
 * nothing by the word of one of them alone.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "base/random.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_state.h"
#include "node/store/scan/chunk.h"
#include "node/store/scan/salvage.h"
#include "node/store/engine/engine.h"
#include "node/store/row/row.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/node/core/support/races.h"
#include "tests/unit/support/ring_cluster.h"
#include "tests/unit/node/core/support/congestion.h"

#define LOST 0u
/* One conversation of several chunks, and many of three messages. */
#define LONG_MESSAGES 1500u
#define SHORT_CONVERSATIONS 500u
#define ROWS (LONG_MESSAGES + 3 * SHORT_CONVERSATIONS)

static struct race_world *world;
static uint64_t table_bytes; /* 0: rows are not ingested */

static void world_make(FILE *trace)
{
    world = race_world_create(&(struct race_options){.fanout_members_max = 100,
                                                     .recent_messages = 4096,
                                                     .ingest_table_bytes = table_bytes,
                                                     .handles = {0, 1, 2},
                                                     .are_rebuilding = {[LOST] = true},
                                                     .trace = trace});
}

static int world_begin(void **state)
{
    (void)state;
    world_make(NULL);
    return 0;
}

static int world_end(void **state)
{
    (void)state;
    race_world_destroy(world);
    return 0;
}

static struct key_bytes key_of(uint32_t row)
{
    struct id conversation = {{1}}, message = {{0}};
    bytes_put_u32_be(conversation.bytes + 4, row < LONG_MESSAGES ? 0 : row / 3);
    bytes_put_u64_be(message.bytes, (RACE_START_UNIX_MS - 100000 + row) << 16 | 0x7000);
    struct row_key key = {.token = token_of_partition(PARTITION_CONVERSATION, &conversation),
                          .partition = conversation,
                          .table = TABLE_MESSAGE,
                          .clustering_size = ID_BYTES};
    clustering_of_id(TABLE_MESSAGE, &message, key.clustering);
    return row_key_encode(&key);
}

static void messages_put(uint16_t node, uint32_t first, uint32_t end, const char *text,
                         uint64_t stamp)
{
    uint8_t buffer[64];
    struct row_writer row;
    struct engine *engine = race_engine(world, node);
    struct engine_batch *batch = engine->table->batch_create(engine);
    row_writer_init(&row, buffer, sizeof buffer);
    row_writer_cell(&row, &(struct cell){.column = COLUMN_MESSAGE_CONTENT,
                                         .timestamp = stamp,
                                         .value = slice_of_text(text)});
    for (uint32_t i = first; i < end; i++) {
        const struct key_bytes key = key_of(i);
        engine->table->batch_merge(batch, key_slice(&key), row_writer_done(&row));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void others_have(uint32_t first, uint32_t end)
{
    messages_put(1, first, end, "hello", 5);
    messages_put(2, first, end, "hello", 5);
}

static bool has(uint16_t node, uint32_t first, uint32_t end, const char *text)
{
    struct engine *engine = race_engine(world, node);
    struct arena arena;
    bool has_all = true;
    arena_init(&arena, memory_system(), MIB);
    for (uint32_t i = first; i < end && has_all; i++) {
        const struct key_bytes key = key_of(i);
        struct slice row;
        struct cell cell;
        has_all = engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_slice(&key), &arena, &row) ==
                      COLUMBA_OK &&
                  row_find(row, COLUMN_MESSAGE_CONTENT, &cell) &&
                  slice_equal(cell.value, slice_of_text(text));
    }
    arena_clear(&arena);
    return has_all;
}

static struct core_counters counted(void)
{
    struct core_counters counters;
    race_counters(world, LOST, &counters);
    return counters;
}

static const struct span *requested(const struct core *core)
{
    for (unsigned i = 0; i < SPANS_MAX; i++) {
        if (core->streaming.spans.all[i].state == SPAN_REQUESTED) {
            return &core->streaming.spans.all[i];
        }
    }
    return NULL;
}

static uint32_t chunks_in_flight(const struct core *core)
{
    const uint32_t *counts = core->streaming.spans.counts;
    return counts[SPAN_REQUESTED] + counts[SPAN_RECEIVED];
}

static void step(uint32_t ms)
{
    race_wait(world, ms);
    race_settle(world);
}

static bool rebuild_wait(void)
{
    for (unsigned i = 0; i < 3000 && core_is_rebuilding(race_core(world, LOST)); i++) {
        step(10);
    }
    return !core_is_rebuilding(race_core(world, LOST));
}

/* Milliseconds from its first chunk to its last. */
static uint32_t streaming_wait(void)
{
    uint32_t ms = 0;
    for (unsigned i = 0; i < 3000 && race_core(world, LOST)->streaming.is_under_way; i++) {
        step(10);
        ms += counted().bytes_streamed > 0 ? 10 : 0;
    }
    assert_false(race_core(world, LOST)->streaming.is_under_way);
    return ms;
}

static void what_the_others_agree_on_needs_no_read(void **state)
{
    (void)state;
    others_have(0, ROWS);
    assert_true(rebuild_wait());
    assert_true(has(LOST, 0, ROWS, "hello"));
    assert_int_equal(counted().rows_streamed, ROWS);
    assert_int_equal(counted().comparison_differences, 0);
    assert_int_equal(counted().reads, 0);
    assert_int_equal(counted().comparisons, 0);
}

static void what_one_of_them_lacks_is_read_from_all(void **state)
{
    (void)state;
    others_have(0, 700);
    messages_put(1, 700, 701, "hello", 5);
    messages_put(2, 701, 702, "hello", 5);
    others_have(702, ROWS);
    assert_true(rebuild_wait());
    assert_true(has(LOST, 0, ROWS, "hello"));
    assert_in_range(counted().comparison_differences, 2, 16); /* with their nearest neighbours */
    assert_int_equal(counted().comparisons, 0);
}

static void what_one_of_them_has_alone_comes_too(void **state)
{
    (void)state;
    for (uint16_t giver = 1; giver < RACE_NODES; giver++) {
        for (uint32_t count = 1; count <= ROWS; count *= 50) {
            world_make(NULL);
            messages_put(giver, 0, count, "hello", 5);
            assert_true(rebuild_wait());
            assert_true(has(LOST, 0, count, "hello"));
            race_world_destroy(world);
        }
    }
}

/* Its own store refuses the whole fragment for that one. */
static void another_body_here_keeps_no_message_out(void **state)
{
    (void)state;
    others_have(0, 100);
    messages_put(LOST, 0, 1, "another", 6);
    race_core(world, LOST)->recent.horizon_ms = RACE_START_UNIX_MS; /* as its store would say */
    assert_true(rebuild_wait());
    assert_true(has(LOST, 0, 100, "hello"));
}

static void another_body_is_found_anywhere_among_streamed_messages(void **state)
{
    (void)state;
    for (uint32_t row = 0; row <= 10; row += 5) {
        world_make(NULL);
        others_have(0, 11);
        messages_put(LOST, row, row + 1, "another", 6);
        race_core(world, LOST)->recent.horizon_ms = RACE_START_UNIX_MS;
        streaming_wait();
        assert_int_equal(counted().id_conflicts, 1);
        race_world_destroy(world);
    }
}

/* It may have acknowledged something with the disk that is gone. */
static void who_was_away_is_waited_for(void **state)
{
    (void)state;
    others_have(1, 100);
    messages_put(2, 0, 1, "hello", 5);
    race_gossip(world, LOST, 2, false);
    streaming_wait();
    assert_true(has(LOST, 1, 100, "hello"));
    assert_false(rebuild_wait());
    race_gossip(world, LOST, 2, true);
    assert_true(rebuild_wait());
    assert_true(has(LOST, 0, 100, "hello"));
}

/* One that takes another's place: until all refuse older versions, writes may pass it by. */
static void what_came_before_the_ring_was_settled_is_compared(void **state)
{
    (void)state;
    struct core *core = race_core(world, LOST);
    others_have(1, ROWS);
    core->config.is_unsettled = true;
    core->config.repair_bytes_per_s = 10000;
    while (!has(LOST, 1, LONG_MESSAGES, "hello")) {
        step(10);
    }
    assert_true(core->streaming.is_under_way);
    others_have(0, 1);
    core_settle(core);
    core->config.repair_bytes_per_s = MIB;
    assert_true(rebuild_wait());
    assert_true(has(LOST, 0, ROWS, "hello"));
}

static void a_node_that_is_to_end_asks_for_no_more(void **state)
{
    (void)state;
    others_have(0, ROWS);
    while (counted().bytes_streamed == 0) {
        step(1);
    }
    core_streaming_hold(race_core(world, LOST));
    step(1);
    const uint64_t bytes = counted().bytes_streamed;
    assert_false(rebuild_wait());
    assert_int_equal(counted().bytes_streamed, bytes);
    assert_int_equal(core_in_flight(race_core(world, LOST)), 0);
}

/* The inbox's row is made of it, and is what the node had acknowledged. */
static void what_stands_only_in_users_logs_is_folded_first(void **state)
{
    (void)state;
    const struct id user = {{1}};
    const struct log_event event = {
        .kind = HAPPENED_MESSAGE, .conversation = {{2}}, .message = {{3}}};
    race_settle(world);
    race_core(world, LOST)->logs_take.is_done = true; /* which would have them fold as well */
    for (uint16_t node = 1; node < RACE_NODES; node++) {
        assert_non_null(user_log_append(race_core(world, node), &user, &event, false));
    }
    assert_true(rebuild_wait());
    assert_true(counted().rows_streamed > 0);
}

/* Nothing may be collected as garbage by it. */
static void it_says_nothing_of_what_the_others_have(void **state)
{
    (void)state;
    messages_put(LOST, 0, 1, "hello", 5);
    assert_true(rebuild_wait());
    assert_int_equal(repair_through_ms(race_core(world, LOST), 0, UINT64_MAX), 0);
    race_core(world, 1)->config.repair_bytes_per_s = 0;
    race_core(world, 2)->config.repair_bytes_per_s = 0;
    for (unsigned i = 0; i < 800; i++) {
        step(100);
    }
    assert_true(has(1, 0, 1, "hello") && has(2, 0, 1, "hello"));
}

/* The first was acknowledged by one of the others and the disk that is gone. Taken from the third
 * replica, the second would have a quorum. */
static void of_two_bodies_it_takes_none_by_one_word(void **state)
{
    (void)state;
    for (uint16_t with_first = 1; with_first < RACE_NODES; with_first++) {
        world_make(NULL);
        others_have(1, 50);
        messages_put(with_first, 0, 1, "the first", 5);
        messages_put((uint16_t)(RACE_NODES - with_first), 0, 1, "another", 6);
        assert_true(rebuild_wait());
        for (uint16_t node = 0; node < RACE_NODES; node++) {
            assert_true(has(node, 0, 1, "the first"));
        }
        race_world_destroy(world);
    }
}

/* As out of a backup. */
static void what_is_here_is_leapt_over(void **state)
{
    (void)state;
    others_have(0, LONG_MESSAGES);
    messages_put(LOST, 10, LONG_MESSAGES, "hello", 5);
    race_core(world, 1)->config.compare_rows_max = race_core(world, 2)->config.compare_rows_max =
        200;
    assert_true(rebuild_wait());
    assert_true(has(LOST, 0, LONG_MESSAGES, "hello"));
    assert_int_equal(counted().rows_streamed, 0);
    assert_in_range(counted().bytes_streamed, 1, LONG_MESSAGES / 4 * KEY_PREFIX_BYTES * 2);
}

/* As after clients have written to the new replica for a while. */
static void old_rows_are_streamed_among_many_new_ones(void **state)
{
    (void)state;
    others_have(0, LONG_MESSAGES);
    for (uint32_t first = 0; first < LONG_MESSAGES; first += 50) {
        messages_put(LOST, first + 10, first + 50, "hello", 5);
    }
    race_core(world, 1)->config.compare_rows_max = 200;
    race_core(world, 2)->config.compare_rows_max = 200;
    assert_true(rebuild_wait());
    assert_true(has(LOST, 0, LONG_MESSAGES, "hello"));
    assert_int_equal(counted().comparison_repairs, 0);
}

static void it_keeps_to_the_rate_of_repairs(void **state)
{
    (void)state;
    const uint32_t bytes_per_s = 10000;
    others_have(0, ROWS);
    race_core(world, LOST)->config.repair_bytes_per_s = bytes_per_s;
    uint32_t ms = streaming_wait();
    uint64_t allowed_ms = counted().bytes_streamed * 1000 / (16 * bytes_per_s);
    assert_in_range(ms, allowed_ms * 3 / 4, allowed_ms * 5 / 4);
}

static void its_task_shows_how_far_it_is(void **state)
{
    (void)state;
    struct core *core = race_core(world, LOST);
    unsigned advances = 0;
    uint64_t done = 0, mended = 0;
    others_have(0, ROWS);
    core->config.repair_bytes_per_s = 2000;
    while (core->streaming.is_under_way) {
        step(100);
        const struct task *task = task_running(&core->tasks, TASK_REBUILD);
        if (task == NULL) {
            break;
        }
        mended = task->mended;
        assert_in_range(task->done, done, task->total - 1);
        advances += task->done > done ? 1 : 0;
        done = task->done;
    }
    assert_true(advances >= 3);
    assert_true(mended > ROWS / 2);
}

/* Comparisons go on waiting for the others, and need it not. */
static void it_gives_up_where_nobody_answers(void **state)
{
    (void)state;
    others_have(0, 100);
    race_gossip(world, LOST, 1, false);
    race_gossip(world, LOST, 2, false);
    streaming_wait();
    race_gossip(world, LOST, 1, true);
    race_gossip(world, LOST, 2, true);
    assert_true(rebuild_wait());
    assert_true(has(LOST, 0, 100, "hello"));
    assert_int_equal(counted().rows_streamed, 0);
}

/* Step by step, until it is rebuilt. */
static void each_step(void (*look)(struct core *core))
{
    for (unsigned i = 0; i < 100000 && core_is_rebuilding(race_core(world, LOST)); i++) {
        if (race_parcels(world) > 0) {
            race_deliver(world, 0);
        } else if (!race_commit(world, 0) && !race_commit(world, 1) && !race_commit(world, 2)) {
            race_wait(world, 10);
        }
        look(race_core(world, LOST));
    }
    assert_false(core_is_rebuilding(race_core(world, LOST)));
}

static void nothing_of_it_is_waited_for(struct core *core)
{
    uint64_t writes = core->batch.waiters.count + (core_has_writes(core) ? 1 : 0);
    if (chunks_in_flight(core) > 0 && race_parcels(world) == 0) {
        assert_int_equal(core_in_flight(core), writes);
    }
    assert_in_range(core_in_flight(core), writes, writes + core->ops.running);
}

/* A node that is told to stop asks that first, and then until it is nothing. */
static void it_can_be_stopped_at_any_time(void **state)
{
    (void)state;
    others_have(0, ROWS - 1);
    messages_put(1, ROWS - 1, ROWS, "hello", 5);
    each_step(nothing_of_it_is_waited_for);
    assert_int_equal(race_core(world, LOST)->repair.mending, 0);
}

static void answer_forge(struct core *core, const struct op *op, uint16_t node,
                         const struct message *message)
{
    core_step(core,
              &(struct event){
                  .type = EVENT_ANSWER,
                  .answer = {.node = node, .request_id = op_reference(op), .message = message}});
}

/* To whatever waits for its own store, by a guessed number. */
static void another_node_says_written(struct core *core)
{
    static const struct message written = {.type = MESSAGE_WRITTEN};
    for (uint32_t i = 0; i < core->ops.never_used; i++) {
        const struct op *op = &core->ops.ops[i];
        if (op->state == OP_RUNNING && core->batch.waiters.count > 0 && race_parcels(world) == 0) {
            answer_forge(core, op, 1, &written);
        }
    }
}

static void nobody_answers_for_its_store(void **state)
{
    (void)state;
    others_have(0, 100);
    each_step(another_node_says_written);
    assert_true(has(LOST, 0, 100, "hello"));
}

/* The one that was not asked says that there is nothing, and then vouches for that itself. */
static void nobody_answers_for_the_source(void **state)
{
    (void)state;
    static const struct message nothing = {.type = MESSAGE_COMPARED};
    struct core *core = race_core(world, LOST);
    while (requested(core) == NULL) {
        race_settle(world);
        race_wait(world, 10);
    }
    uint16_t believed = 0;
    for (uint16_t node = RACE_NODES; node-- > 0 && requested(core) != NULL;) {
        for (uint32_t i = 0; i < core->ops.never_used; i++) {
            const struct op *op = &core->ops.ops[i];
            if (op->state == OP_RUNNING) {
                answer_forge(core, op, node, &nothing);
            }
        }
        believed = node;
    }
    assert_int_equal(believed, 1); /* the first giver is the first source */
}

/* Until the chunk with the long conversation is asked for. */
static void first_row_wait(void)
{
    const struct core *core = race_core(world, LOST);
    const struct key_bytes key = key_of(0);
    while (requested(core) == NULL ||
           placement_range_at(core->cluster.topology, span_first(requested(core))).up_to <
               bytes_get_u64_be(key.bytes)) {
        race_settle(world);
        race_wait(world, 10);
    }
}

static void parcels_deliver(uint32_t count)
{
    for (uint32_t i = 0; i < count && race_parcels(world) > 0; i++) {
        race_deliver(world, 0);
    }
}

/* The source has looked before, and its answer comes afterwards. */
static void nor_does_a_chunk_count_that_was_under_way_then(void **state)
{
    (void)state;
    for (uint16_t giver = 1; giver < RACE_NODES; giver++) {
        for (uint32_t delivered = 0; delivered < 8; delivered++) {
            world_make(NULL);
            struct core *core = race_core(world, LOST);
            core->config.is_unsettled = true;
            first_row_wait();
            parcels_deliver(delivered);
            messages_put(giver, 0, 1, "hello", 5);
            core_settle(core);
            assert_true(rebuild_wait());
            assert_true(has(LOST, 0, 1, "hello"));
            race_world_destroy(world);
        }
    }
}

static void ring_set(unsigned factor)
{
    static const uint64_t tokens[RACE_NODES] = {UINT64_C(1) << 62, UINT64_C(2) << 62,
                                                UINT64_C(3) << 62};
    struct ring_cluster *cluster = ring_cluster_create(RACE_NODES);
    for (unsigned i = 0; i < RACE_NODES; i++) {
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
    }
    ring_cluster_factor(cluster, "dc1", factor);
    race_ring_set(world, ring_cluster_topology(cluster));
    ring_cluster_destroy(cluster);
}

/* As in a keyspace of one copy, too. */
static void a_range_without_a_giver_does_not_end_it(void **state)
{
    (void)state;
    ring_set(2);
    others_have(0, ROWS);
    race_gossip(world, LOST, 1, false); /* the other replica of the ring's first range */
    streaming_wait();
    assert_true(counted().rows_streamed > 0);
    assert_false(rebuild_wait());
    race_gossip(world, LOST, 1, true);
    assert_true(rebuild_wait());
}

/* Node 1 answers each question for a chunk with one row that it has made up, and has more. */
static void a_source_cannot_go_on_for_ever(void **state)
{
    (void)state;
    struct core *core = race_core(world, LOST);
    others_have(0, 100);
    for (uint64_t token = 1; token < 1000 && core->streaming.is_under_way; token += 2) {
        uint8_t buffer[4 * KEY_MAX_BYTES];
        struct writer chunk = writer_of(buffer, sizeof buffer);
        for (uint64_t i = 0; i < 2; i++) {
            const struct key_bytes key = row_key_encode(&(struct row_key){
                .token = token + i, .table = TABLE_MESSAGE, .clustering_size = ID_BYTES});
            writer_sized(&chunk, key_slice(&key));
            writer_sized(&chunk, slice_of_text(i == 0 ? "row" : ""));
        }
        const struct message lie = {.type = MESSAGE_COMPARED,
                                    .compared.summary = writer_done(&chunk)};
        race_wait(world, 100);
        for (uint32_t i = 0; requested(core) != NULL && i < core->ops.never_used; i++) {
            const struct op *op = &core->ops.ops[i];
            if (op->state == OP_RUNNING) {
                answer_forge(core, op, 1, &lie);
            }
        }
        race_gossip(world, LOST, 1, true); /* what it has sent meanwhile leaves */
        race_settle(world);
    }
    assert_false(core->streaming.is_under_way);
    assert_true(rebuild_wait());
    assert_true(has(LOST, 0, 100, "hello"));
}

static void connection_break(uint16_t node)
{
    cluster_peer_set(&race_core(world, LOST)->cluster, node, true, false);
}

static void it_gives_up_where_nobody_can_be_reached(void **state)
{
    (void)state;
    others_have(0, 100);
    connection_break(1);
    connection_break(2);
    streaming_wait();
    race_gossip(world, LOST, 1, true);
    race_gossip(world, LOST, 2, true);
    assert_true(rebuild_wait());
    assert_true(has(LOST, 0, 100, "hello"));
}

static void who_is_not_connected_yet_has_its_say(void **state)
{
    (void)state;
    messages_put(1, 0, 1, "the first", 5);
    messages_put(2, 0, 1, "another", 6);
    connection_break(1);
    for (unsigned i = 0; i < 300; i++) {
        step(10);
    }
    race_gossip(world, LOST, 1, true);
    assert_true(rebuild_wait());
    assert_true(has(LOST, 0, 1, "the first"));
}

static void nothing_is_asked_for_by_a_wrong_clock(void **state)
{
    (void)state;
    others_have(0, 100);
    race_core(world, LOST)->clock_is_wrong = true;
    for (unsigned i = 0; i < 300; i++) {
        step(10);
    }
    assert_int_equal(counted().bytes_streamed, 0);
}

/* The sources would send the messages that have expired by that clock without their bodies. */
static void nothing_is_streamed_until_the_clock_is_confirmed(void **state)
{
    (void)state;
    others_have(0, 100);
    race_core(world, LOST)->clock_lacks_majority = true;
    for (unsigned i = 0; i < 300; i++) {
        step(10);
    }
    assert_int_equal(counted().bytes_streamed, 0);
    race_core(world, LOST)->clock_lacks_majority = false;
    for (unsigned i = 0; i < 300; i++) {
        step(10);
    }
    assert_true(counted().bytes_streamed > 0);
}

/* In front of the source's first row, and behind where a limit ends the giver's sums or its list.
 */
static void what_one_has_alone_comes_wherever_it_lies(void **state)
{
    (void)state;
    static const struct {
        uint32_t first, end, rows_max;
    } alone[] = {{99, 100, 1000}, {10, 11, 8}, {0, 100, 8}};
    for (uint16_t giver = 1; giver < RACE_NODES; giver++) {
        for (size_t i = 0; i < sizeof alone / sizeof alone[0]; i++) {
            world_make(NULL);
            others_have(0, alone[i].first);
            messages_put(giver, alone[i].first, alone[i].end, "hello", 5);
            others_have(alone[i].end, 100);
            race_core(world, giver)->config.compare_rows_max = alone[i].rows_max;
            assert_true(rebuild_wait());
            assert_true(has(LOST, 0, 100, "hello"));
            race_world_destroy(world);
        }
    }
}

static void giver_is_dead_a_moment(uint16_t giver)
{
    race_gossip(world, LOST, giver, false);
    race_settle(world);
    race_gossip(world, LOST, giver, true);
}

static void no_room_for_a_step(uint16_t giver)
{
    (void)giver;
    struct core *core = race_core(world, LOST);
    const uint32_t taken = core->ops.capacity - core->ops.capacity / 4;
    core->ops.running += taken;
    parcels_deliver(1);
    core->ops.running -= taken;
}

static void a_dispute_that_fails_settles_nothing(void **state)
{
    (void)state;
    void (*const mishaps[])(uint16_t) = {giver_is_dead_a_moment, no_room_for_a_step};
    for (uint32_t i = 0; i < 2 * 2 * 16; i++) {
        const uint16_t giver = (uint16_t)(1 + i % 2);
        world_make(NULL);
        messages_put(giver, 0, 1, "hello", 5);
        first_row_wait();
        parcels_deliver(i / 4);
        mishaps[i / 2 % 2](giver);
        assert_true(rebuild_wait());
        assert_true(has(LOST, 0, 1, "hello"));
        race_world_destroy(world);
    }
}

/* As the source, or as the one who vouches; it has lost its data since it was asked last. */
static void who_is_rebuilt_meanwhile_gives_nothing(void **state)
{
    (void)state;
    for (uint16_t giver = 1; giver < RACE_NODES; giver++) {
        world_make(NULL);
        struct core *core = race_core(world, LOST);
        messages_put((uint16_t)(RACE_NODES - giver), 0, 100, "hello", 5);
        first_row_wait();
        race_core(world, giver)->is_rebuilding = true;
        race_core(world, giver)->config.repair_bytes_per_s = 0;
        race_settle(world);
        assert_true(core->repair.scrub->peers[giver].was_rebuilding);
        streaming_wait();
        assert_int_equal(counted().rows_streamed, 100);
        race_world_destroy(world);
    }
}

/* In any order, with messages lost and nodes that fall. */
static const char *race(uint64_t seed, FILE *trace, uint64_t *tried)
{
    struct random random;
    random_init(&random, seed);
    const uint16_t with_first = (uint16_t)(1 + seed % 2);
    world_make(trace);
    others_have(LONG_MESSAGES - 40, LONG_MESSAGES + 90);
    messages_put(with_first, 0, 1, "the first", 5);
    messages_put((uint16_t)(RACE_NODES - with_first), 0, 1, "another", 6);
    race_wait(world, 2000);
    for (unsigned i = 0; i < 600; i++) {
        uint64_t what = random_below(&random, 400);
        uint16_t node = (uint16_t)random_below(&random, RACE_NODES);
        race_core(world, node)->config.compare_rows_max = 24;
        if (what == 0) {
            race_restart(world, node, true, 0);
        } else if (what < 4) {
            race_lose_any(world, &random);
        } else if (what < 40) {
            race_wait(world, race_parcels(world) == 0 ? 300 : 1);
        } else if (what < 100) {
            race_commit(world, node);
        } else {
            race_deliver_any(world, &random);
        }
    }
    const char *problem = !rebuild_wait()                 ? "it is not rebuilt"
                          : !has(LOST, 0, 1, "the first") ? "the other body has won"
                          : !has(LOST, LONG_MESSAGES - 40, LONG_MESSAGES + 90, "hello")
                              ? "a message is missing"
                              : NULL;
    *tried += counted().rows_streamed;
    race_world_destroy(world);
    return problem;
}

static void whatever_happens_meanwhile_all_comes(void **state)
{
    (void)state;
    races_play(race, 30);
}

/* ---- what a source may say ---- */

#define STOP 0x80000000u

/* Rows by their number, ascending with it; STOP: without its row. */
static bool is_chunk(const uint32_t *rows, size_t count, size_t cut, struct chunk *out_chunk)
{
    static uint8_t buffer[64 * KIB];
    struct writer writer = writer_of(buffer, sizeof buffer);
    for (size_t i = 0; i < count; i++) {
        const struct key_bytes key = key_of(1000 - (rows[i] & ~STOP)); /* the newest is first */
        writer_sized(&writer, key_slice(&key));
        writer_sized(&writer, slice_of_text((rows[i] & STOP) != 0 ? "" : "row"));
    }
    const struct key_bytes begin = key_of(1000 - 10), end = key_of(1000 - 900);
    return chunk_read(slice_of(buffer, writer_done(&writer).size - cut), key_slice(&begin),
                      key_slice(&end), out_chunk);
}
#define IS_CHUNK(...)                                                                              \
    is_chunk((uint32_t[]){__VA_ARGS__}, sizeof((uint32_t[]){__VA_ARGS__}) / 4, 0, &chunk)

static void a_chunk_is_held_against_its_question(void **state)
{
    (void)state;
    struct chunk chunk;
    uint32_t many[CHUNK_ROWS_MAX + 1];
    for (uint32_t i = 0; i <= CHUNK_ROWS_MAX; i++) {
        many[i] = 10 + i;
    }
    assert_true(is_chunk(many, 0, 0, &chunk) && chunk.count == 0 && chunk.stop.size == 0);
    assert_true(IS_CHUNK(10, 899) && chunk.count == 2 && chunk.stop.size == 0);
    assert_true(IS_CHUNK(10, 11, 12 | STOP) && chunk.count == 2 && chunk.stop.size > 0);
    assert_false(IS_CHUNK(9, 11));
    assert_false(IS_CHUNK(10, 900));
    assert_false(IS_CHUNK(12, 11));
    assert_false(IS_CHUNK(11, 11));
    assert_false(IS_CHUNK(11, 11 | STOP));
    assert_false(IS_CHUNK(11 | STOP)); /* it would be asked for ever */
    assert_false(IS_CHUNK(10, 11 | STOP, 12));
    assert_false(is_chunk(many, 2, 1, &chunk));
    assert_true(is_chunk(many, CHUNK_ROWS_MAX, 0, &chunk));
    assert_false(is_chunk(many, CHUNK_ROWS_MAX + 1, 0, &chunk));
}

static void rows_in_dispute_come_whichever_message_is_lost(void **state)
{
    (void)state;
    for (uint32_t lost = 0, steps = 0; lost <= steps; lost++) {
        steps = 0;
        world_make(NULL);
        others_have(2, 20);
        messages_put(1, 0, 1, "hello", 5);
        messages_put(2, 1, 2, "hello", 5);
        for (unsigned i = 0; i < 600 && core_is_rebuilding(race_core(world, LOST)); i++) {
            race_wait(world, 250);
            race_settle_losing(world, &steps, lost);
        }
        assert_true(!core_is_rebuilding(race_core(world, LOST)) && has(LOST, 0, 20, "hello"));
        assert_true(lost < steps || counted().comparison_repairs >= 2);
        race_world_destroy(world);
    }
}

/* ---- a large store ---- */

#define MANY_ROWS 24000u
#define MANY_END (LONG_MESSAGES + MANY_ROWS)
#define SMALL_CHUNK_ROWS 8u
#define MANY_CHUNKS (MANY_ROWS / SMALL_CHUNK_ROWS)

static void chunks_shrink(void)
{
    race_core(world, 1)->config.compare_rows_max = 2 * SMALL_CHUNK_ROWS;
    race_core(world, 2)->config.compare_rows_max = 2 * SMALL_CHUNK_ROWS;
}

static void others_have_many(void)
{
    others_have(LONG_MESSAGES, MANY_END);
    chunks_shrink();
}

struct streamed {
    uint32_t ms;
    uint32_t chunks_max;
};

static uint32_t delayed_windows;

/* Until this start has streamed so many rows. */
static struct streamed rows_await(uint64_t rows, uint32_t latency_ms)
{
    const struct core *core = race_core(world, LOST);
    struct streamed streamed = {0};
    for (unsigned i = 0; core->counters.rows_streamed < rows; i++) {
        congestion_set(race_core(world, LOST), delayed_windows);
        assert_true(i < 200000 && core->streaming.is_under_way);
        race_wait(world, 2);
        if (chunks_in_flight(core) > streamed.chunks_max) {
            streamed.chunks_max = chunks_in_flight(core);
        }
        race_settle_distant(world, latency_ms);
        streamed.ms += core->counters.bytes_streamed > 0 ? 2 : 0;
    }
    return streamed;
}

static void all_came_without_comparisons(void)
{
    assert_true(rebuild_wait());
    assert_true(has(LOST, LONG_MESSAGES, MANY_END, "hello"));
    assert_int_equal(counted().comparisons, 0);
}

static void a_round_trip_to_distant_sources_brings_many_chunks(void **state)
{
    (void)state;
    const uint32_t round_trip_ms = 100;
    others_have_many();
    const struct streamed streamed = rows_await(MANY_ROWS, round_trip_ms / 2);
    print_message("%u chunks took %u round trips\n", MANY_CHUNKS, streamed.ms / round_trip_ms);
    assert_in_range(streamed.ms / round_trip_ms, 1, MANY_CHUNKS / 20);
    assert_in_range(streamed.chunks_max, STREAM_WINDOW_MAX / 2, STREAM_WINDOW_MAX);
    all_came_without_comparisons();
    assert_int_equal(counted().rows_streamed, MANY_ROWS);
}

static void a_node_with_little_memory_has_few_chunks_in_flight(void **state)
{
    (void)state;
    others_have_many();
    race_core(world, LOST)->config.operations_bytes_max = 32 * MIB;
    assert_in_range(rows_await(MANY_ROWS / 4, 10).chunks_max, 12, 21);
}

static uint64_t bytes_per_s(uint32_t latency_ms)
{
    rows_await(counted().rows_streamed + MANY_ROWS / 10, latency_ms);
    const uint64_t before = counted().bytes_streamed;
    const uint32_t ms = rows_await(counted().rows_streamed + MANY_ROWS / 10, latency_ms).ms;
    return (counted().bytes_streamed - before) * 1000 / ms;
}

static void it_reaches_its_rate_and_yields_while_clients_are_delayed(void **state)
{
    (void)state;
    const uint64_t rate = 160000;
    struct core *core = race_core(world, LOST);
    others_have_many();
    core->config.repair_bytes_per_s = rate / 16;
    assert_in_range(bytes_per_s(2), rate * 95 / 100, rate * 105 / 100);
    delayed_windows = 2;
    assert_in_range(bytes_per_s(2), rate / 4 * 95 / 100, rate / 4 * 105 / 100);
    delayed_windows = 0;
    core->config.stream_bytes_per_s = 2 * rate;
    assert_in_range(bytes_per_s(2), 2 * rate * 95 / 100, 2 * rate * 105 / 100);
}

#define DAY_S UINT64_C(86400)

static void a_large_stream_keeps_the_rate_that_ends_it_in_a_day(void **state)
{
    (void)state;
    const uint64_t rate = 160000;
    struct core *core = race_core(world, LOST);
    struct stream_pace *pace = &core->streaming.pace;
    others_have_many();
    core->config.stream_bytes_per_s = rate;
    delayed_windows = BACKGROUND_HALVINGS_MAX;
    rows_await(100, 2);
    assert_int_equal(pace->received_bytes, counted().bytes_streamed);
    assert_int_equal(stream_pace_bytes_per_s(core), rate / 16);
    /* Half the rate for a day, if the whole ring is like this. */
    stream_pace_advance(pace, 0, rate / 2 * DAY_S);
    stream_pace_advance(pace, UINT64_MAX, 0);
    assert_in_range(bytes_per_s(2), rate / 2 * 95 / 100, rate / 2 * 105 / 100);
    delayed_windows = 0;
}

static void the_floor_is_projected_from_the_share_of_the_ring_that_has_arrived(void **state)
{
    (void)state;
    const uint64_t quarter = UINT64_C(1) << 62;
    const uint64_t day_bytes = DAY_S * MIB; /* at 1 MiB/s */
    struct core *core = race_core(world, LOST);
    struct stream_pace *pace = &core->streaming.pace;
    core->config.stream_bytes_per_s = UINT64_C(256) * MIB;
    congestion_set(core, BACKGROUND_HALVINGS_MAX);
    stream_pace_init(pace, core->now_ms);
    /* It resumes in the middle, with one large partition. That counts as a 64th of the ring. */
    stream_pace_advance(pace, 2 * quarter, day_bytes);
    assert_int_equal(stream_pace_bytes_per_s(core), 64 * MIB);
    stream_pace_advance(pace, 3 * quarter - 1, 0);
    assert_int_equal(stream_pace_bytes_per_s(core), 16 * MIB);
    /* Chunks arrive in any order. */
    stream_pace_advance(pace, 2 * quarter + quarter / 2, 9 * day_bytes);
    assert_int_equal(stream_pace_bytes_per_s(core), 40 * MIB);
    core->config.stream_bytes_per_s = UINT64_C(30) * MIB;
    assert_int_equal(stream_pace_bytes_per_s(core), 30 * MIB);
}

static void a_longer_route_counts_as_a_queue_only_for_a_minute(void **state)
{
    (void)state;
    others_have_many();
    rows_await(100, 2);
    assert_in_range(rows_await(MANY_ROWS / 4, 100).ms, 60000, 70000);
}

static void half_is_streamed(void)
{
    others_have_many();
    rows_await(MANY_ROWS / 2, 50);
}

static void a_restart_repeats_only_what_was_in_flight(void **state)
{
    (void)state;
    half_is_streamed();
    const uint64_t half_bytes = counted().bytes_streamed;
    race_restart(world, LOST, true, 0);
    all_came_without_comparisons();
    assert_in_range(counted().bytes_streamed, half_bytes / 2, half_bytes * 3 / 2);
}

/* It stays unsettled until its rebuild is over, so every start settles again. */
static void a_replacement_resumes_too(void **state)
{
    (void)state;
    half_is_streamed();
    race_restart(world, LOST, true, 0);
    race_core(world, LOST)->config.is_unsettled = true;
    for (unsigned i = 0; i < 600; i++) {
        step(10);
    }
    core_settle(race_core(world, LOST));
    all_came_without_comparisons();
}

static void a_restart_remembers_what_was_left_and_who_was_absent(void **state)
{
    (void)state;
    for (unsigned is_away = 0; is_away <= 1; is_away++) {
        world_make(NULL);
        messages_put(2, 0, 100, "hello", 5);
        race_gossip(world, LOST, 2, !is_away);
        streaming_wait();
        assert_false(has(LOST, 0, 100, "hello"));
        race_restart(world, LOST, true, 0);
        assert_true(rebuild_wait());
        assert_true(race_core(world, LOST)->streaming.checkpoint.has_resumed);
        assert_true(has(LOST, 0, 100, "hello"));
        race_world_destroy(world);
    }
}

static void a_checkpoint_holds_only_for_what_it_was_written_for(void **state)
{
    (void)state;
    enum { SAME, UNSETTLED, DIRECTORY, VERSION, TASK, CASES };
    for (unsigned which = SAME; which < CASES; which++) {
        world_make(NULL);
        others_have(LONG_MESSAGES, ROWS);
        chunks_shrink();
        race_core(world, LOST)->config.is_unsettled = which == UNSETTLED;
        rows_await(500, 10);
        race_restart(world, LOST, true, 0);
        struct core *core = race_core(world, LOST);
        core->config.log_incarnation += which == DIRECTORY;
        ((struct topology *)(uintptr_t)core->cluster.topology)->version += which == VERSION;
        task_running(&core->tasks, TASK_REBUILD)->id += which == TASK;
        step(10);
        assert_int_equal(core->streaming.checkpoint.state, CHECKPOINT_READY);
        assert_int_equal(core->streaming.checkpoint.has_resumed, which == SAME);
        race_world_destroy(world);
    }
}

static struct slice checkpoint_of(struct engine *engine, struct arena *arena)
{
    const struct key_bytes key = local_meta_key("streaming");
    struct slice row = {0};
    (void)engine->table->get(engine, SPACE_LOCAL, TIER_ALL, key_slice(&key), arena, &row);
    return row;
}

static void a_checkpoint_has_these_bytes_and_does_not_survive_salvage(void **state)
{
    (void)state;
    static const char head[] = "\1"
                               "\0\0\0\0\0\0\3\xe8"
                               "\0\0\0\0\0\0\0\1"
                               "\0\0\1\0\0\0\0\1"
                               "\0\0\0\0\0\0\0\x64"
                               "\xe2\1\xff";
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    others_have(0, 100);
    race_gossip(world, LOST, 2, false);
    streaming_wait();
    const struct salvage salvage = {.damaged = race_engine(world, LOST),
                                    .fresh = engine_memory_open(memory_system())};
    const struct slice row = checkpoint_of(salvage.damaged, &arena);
    assert_int_equal(row.size, 33 + 2 + 226 + 512 + 4);
    assert_memory_equal(row.data, head, sizeof head - 1);
    assert_memory_equal(row.data + row.size - 4, "\0\0\0\2", 4);
    assert_int_equal(salvage_run(&salvage, &(struct salvaged){0}), COLUMBA_OK);
    assert_int_equal(checkpoint_of(salvage.fresh, &arena).size, 0);
    salvage.fresh->table->close(salvage.fresh);
    arena_clear(&arena);
}

static void a_source_that_restarts_leaves_nothing_to_comparisons(void **state)
{
    (void)state;
    half_is_streamed();
    race_core(world, LOST)->streaming.credit_rows += 10000000;
    race_wait(world, 50);
    while (race_core(world, LOST)->streaming.spans.counts[SPAN_REQUESTED] > 0) {
        race_deliver(world, 0); /* so that it dies with requests for hashes */
    }
    race_restart(world, 1, true, 0);
    race_gossip(world, LOST, 1, false);
    for (unsigned i = 0; i < 200; i++) {
        step(100);
    }
    race_gossip(world, LOST, 1, true);
    chunks_shrink();
    all_came_without_comparisons();
}

/* Many spans are open, and finish in any order. */
static const char *wide_race(uint64_t seed, FILE *trace, uint64_t *tried)
{
    struct random random;
    random_init(&random, seed);
    world_make(trace);
    others_have(LONG_MESSAGES - 100, LONG_MESSAGES + 700);
    chunks_shrink();
    step(2000);
    rows_await(300, 10);
    for (uint64_t steps = random_below(&random, 600); steps > 0; steps--) {
        const uint64_t what = random_below(&random, 200);
        if (what == 0) {
            race_lose_any(world, &random);
        } else if (what < 20) {
            race_wait(world, 5);
        } else if (what < 60) {
            race_commit(world, LOST);
        } else {
            race_deliver_any(world, &random);
        }
    }
    race_restart(world, LOST, true, 0);
    const bool has_all =
        rebuild_wait() && has(LOST, LONG_MESSAGES - 100, LONG_MESSAGES + 700, "hello");
    *tried += race_core(world, LOST)->streaming.checkpoint.has_resumed;
    race_world_destroy(world);
    return has_all ? NULL : "a message is missing";
}

static void a_crash_at_any_moment_skips_no_row(void **state)
{
    (void)state;
    races_play(wide_race, 0);
}

/* ---- ingestion ---- */

#define TABLE_BYTES 65536U

static int tables_begin(void **state)
{
    (void)state;
    table_bytes = TABLE_BYTES;
    return 0;
}

static void write_arrives(uint32_t row, bool is_hint)
{
    uint8_t cell_bytes[64], row_bytes[128];
    struct row_writer cells;
    struct row_key key;
    const struct key_bytes bytes = key_of(row);
    struct writer rows = writer_of(row_bytes, sizeof row_bytes);
    assert_true(row_key_decode(key_slice(&bytes), &key));
    row_writer_init(&cells, cell_bytes, sizeof cell_bytes);
    row_writer_cell(&cells, &(struct cell){.column = COLUMN_MESSAGE_CONTENT,
                                           .timestamp = 5,
                                           .value = slice_of_text("hello")});
    packed_row_write(&rows, &(struct packed_row){.table = TABLE_MESSAGE,
                                                 .clustering = slice_of(key.clustering, ID_BYTES),
                                                 .row = row_writer_done(&cells)});
    const struct message message = {.type = MESSAGE_WRITE,
                                    .write = {.topology_version = 1,
                                              .partition_kind = PARTITION_CONVERSATION,
                                              .partition = key.partition,
                                              .packed = writer_done(&rows),
                                              .is_repair = true,
                                              .is_hint = is_hint}};
    race_step(world, LOST,
              &(struct event){.type = EVENT_REQUEST,
                              .request = {.connection = 1, .node = 1, .message = &message}});
}

/* A row from `first` on whose key lies between the two. */
static uint32_t row_between(uint32_t first, const struct key_bytes *begin,
                            const struct key_bytes *end)
{
    for (uint32_t row = first; row < first + MANY_ROWS; row++) {
        const struct key_bytes key = key_of(row);
        if (slice_compare(key_slice(begin), key_slice(&key)) < 0 &&
            slice_compare(key_slice(&key), key_slice(end)) < 0) {
            return row;
        }
    }
    fail_msg("no row lies there");
    return 0;
}

/* No source has these rows, so only the hint can bring each. */
static void nothing_is_written_ahead_of_the_last_table(void **state)
{
    (void)state;
    const struct ingest *ingest = &race_core(world, LOST)->ingest;
    half_is_streamed();
    while (ingest->table_bytes < TABLE_BYTES / 4 || ingest->table_bytes > TABLE_BYTES / 2) {
        rows_await(counted().rows_streamed + 1, 50);
    }
    const struct key_bytes first = tokens_begin_key(0), last = tokens_end_key(UINT64_MAX - 1);
    const struct key_bytes requested = tokens_end_key(ingest->requested);
    const uint32_t behind = row_between(MANY_END, &first, &ingest->stored);
    const uint32_t counts = row_between(behind + 1, &first, &ingest->stored);
    const uint32_t in_table = row_between(MANY_END, &ingest->stored, &ingest->appended);
    const uint32_t in_flight = row_between(MANY_END, &ingest->appended, &requested);
    const uint32_t ahead = row_between(MANY_END, &requested, &last);
    const uint32_t streamed = row_between(LONG_MESSAGES, &ingest->stored, &ingest->appended);
    const uint32_t hinted[] = {behind, in_table, in_flight, ahead};
    for (unsigned i = 0; i < 4; i++) {
        write_arrives(hinted[i], true);
    }
    write_arrives(counts, false);
    race_settle_distant(world, 50);
    assert_true(has(LOST, behind, behind + 1, "hello"));
    assert_false(has(LOST, in_table, in_table + 1, "hello"));
    assert_false(has(LOST, in_flight, in_flight + 1, "hello"));
    assert_false(has(LOST, streamed, streamed + 1, "hello"));

    streaming_wait();
    assert_true(has(LOST, LONG_MESSAGES, MANY_END, "hello"));
    assert_true(has(LOST, in_table, in_table + 1, "hello"));
    assert_true(has(LOST, in_flight, in_flight + 1, "hello"));
    assert_false(has(LOST, ahead, ahead + 1, "hello"));
    assert_false(has(LOST, counts, counts + 1, "hello"));
}

static void a_crash_between_small_tables_skips_no_row(void **state)
{
    (void)state;
    table_bytes = 2048;
    races_play(wide_race, 0);
    table_bytes = TABLE_BYTES;
}

int main(int argc, char **argv)
{
    races_choose(argc, argv, 100);
#define TEST(name) cmocka_unit_test_setup_teardown(name, world_begin, world_end)
    const struct CMUnitTest tests[] = {
        TEST(what_the_others_agree_on_needs_no_read),
        TEST(what_one_of_them_lacks_is_read_from_all),
        cmocka_unit_test(of_two_bodies_it_takes_none_by_one_word),
        cmocka_unit_test(what_one_of_them_has_alone_comes_too),
        TEST(another_body_here_keeps_no_message_out),
        cmocka_unit_test(another_body_is_found_anywhere_among_streamed_messages),
        TEST(who_was_away_is_waited_for),
        TEST(what_came_before_the_ring_was_settled_is_compared),
        TEST(a_node_that_is_to_end_asks_for_no_more),
        TEST(what_stands_only_in_users_logs_is_folded_first),
        TEST(it_says_nothing_of_what_the_others_have),
        TEST(what_is_here_is_leapt_over),
        TEST(old_rows_are_streamed_among_many_new_ones),
        TEST(it_keeps_to_the_rate_of_repairs),
        TEST(its_task_shows_how_far_it_is),
        TEST(it_gives_up_where_nobody_answers),
        TEST(it_can_be_stopped_at_any_time),
        TEST(nobody_answers_for_its_store),
        TEST(nobody_answers_for_the_source),
        cmocka_unit_test(nor_does_a_chunk_count_that_was_under_way_then),
        TEST(a_range_without_a_giver_does_not_end_it),
        TEST(a_source_cannot_go_on_for_ever),
        TEST(it_gives_up_where_nobody_can_be_reached),
        TEST(who_is_not_connected_yet_has_its_say),
        TEST(nothing_is_asked_for_by_a_wrong_clock),
        TEST(nothing_is_streamed_until_the_clock_is_confirmed),
        cmocka_unit_test(what_one_has_alone_comes_wherever_it_lies),
        cmocka_unit_test(a_dispute_that_fails_settles_nothing),
        cmocka_unit_test(who_is_rebuilt_meanwhile_gives_nothing),
        cmocka_unit_test(whatever_happens_meanwhile_all_comes),
        cmocka_unit_test(a_chunk_is_held_against_its_question),
        cmocka_unit_test(rows_in_dispute_come_whichever_message_is_lost),
        TEST(a_round_trip_to_distant_sources_brings_many_chunks),
        TEST(a_node_with_little_memory_has_few_chunks_in_flight),
        TEST(it_reaches_its_rate_and_yields_while_clients_are_delayed),
        TEST(a_large_stream_keeps_the_rate_that_ends_it_in_a_day),
        TEST(the_floor_is_projected_from_the_share_of_the_ring_that_has_arrived),
        TEST(a_longer_route_counts_as_a_queue_only_for_a_minute),
        TEST(a_restart_repeats_only_what_was_in_flight),
        TEST(a_replacement_resumes_too),
        TEST(a_checkpoint_has_these_bytes_and_does_not_survive_salvage),
        TEST(a_source_that_restarts_leaves_nothing_to_comparisons),
        cmocka_unit_test(a_restart_remembers_what_was_left_and_who_was_absent),
        cmocka_unit_test(a_checkpoint_holds_only_for_what_it_was_written_for),
        cmocka_unit_test(a_crash_at_any_moment_skips_no_row),
    };
    const struct CMUnitTest ingesting[] = {
        TEST(nothing_is_written_ahead_of_the_last_table),
        cmocka_unit_test(a_crash_between_small_tables_skips_no_row),
        TEST(what_the_others_agree_on_needs_no_read),
        TEST(what_one_of_them_lacks_is_read_from_all),
        cmocka_unit_test(of_two_bodies_it_takes_none_by_one_word),
        cmocka_unit_test(what_one_of_them_has_alone_comes_too),
        TEST(another_body_here_keeps_no_message_out),
        TEST(who_was_away_is_waited_for),
        TEST(a_node_that_is_to_end_asks_for_no_more),
        TEST(what_is_here_is_leapt_over),
        TEST(it_can_be_stopped_at_any_time),
        TEST(it_gives_up_where_nobody_answers),
        cmocka_unit_test(whatever_happens_meanwhile_all_comes),
        cmocka_unit_test(rows_in_dispute_come_whichever_message_is_lost),
        TEST(a_restart_repeats_only_what_was_in_flight),
        TEST(a_replacement_resumes_too),
    };
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + cmocka_run_group_tests(ingesting, tables_begin, NULL) == 0 ? 0 : 1;
}
