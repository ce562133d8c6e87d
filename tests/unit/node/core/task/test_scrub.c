/*
 * The scrub: what it reads, what it finds, and what it may claim.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "node/core/machine/doubts.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub.h"
#include "node/core/task/repair/scrub_pace.h"
#include "node/core/task/repair/scrub_report.h"
#include "node/core/task/repair/scrub_row.h"
#include "node/core/task/repair/write_ring.h"
#include "node/core/write_observers.h"
#include "proto/happening.h"
#include "ring/token.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/node/core/support/congestion.h"

#define DELAY_MS 1000U
#define STEP_MS 20U
#define INTERVAL_MS 600000U
#define ROWS 3000U
#define STORED ((uint64_t)RACE_NODES * ROWS)
#define CHUNK_ROWS 200U

static struct race_world *world;
static const struct id user = {{7, 7, 7}}; /* has all the rows, so progress must be a key */
static uint64_t token;
static uint16_t first, second, third; /* its replicas */
static uint16_t deaf;                 /* gets no requests of this type: */
static enum message_type lost_type;

static struct core *core_of(uint16_t node)
{
    return race_core(world, node);
}

static struct key_bytes key_of(uint32_t number)
{
    struct row_key key = {
        .token = token, .partition = user, .table = TABLE_CONTACT, .clustering_size = ID_BYTES};
    bytes_put_u32_be(key.clustering, number);
    return row_key_encode(&key);
}

/* Every fourth number from `from` on, behind the core's back. */
static void rows_store(uint16_t node, uint32_t from, uint32_t count)
{
    uint8_t buffer[64];
    struct row_writer row;
    row_writer_init(&row, buffer, sizeof buffer);
    row_writer_cell(&row,
                    &(struct cell){.column = COLUMN_CONTACT_NAME, .value = slice_of_text("x")});
    struct engine *engine = race_engine(world, node);
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint32_t i = 0; i < count; i++) {
        const struct key_bytes key = key_of(from + 4 * i);
        engine->table->batch_merge(batch, key_slice(&key), row_writer_done(&row));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static bool has(uint16_t node, struct key_bytes key)
{
    struct engine *engine = race_engine(world, node);
    struct arena arena;
    struct slice row;
    arena_init(&arena, memory_system(), ARENA_CHUNK_BYTES);
    const enum columba_error error =
        engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_slice(&key), &arena, &row);
    arena_clear(&arena);
    return error == COLUMBA_OK;
}

static void run(uint32_t ms)
{
    for (uint32_t passed_ms = 0; passed_ms < ms; passed_ms += STEP_MS) {
        race_wait(world, STEP_MS);
        race_settle(world);
    }
}

static void load(uint16_t node, struct scrub_start start)
{
    struct core *core = core_of(node);
    core->config.repair_pause_ms = DELAY_MS;
    core->config.scrub_interval_ms = INTERVAL_MS;
    core->config.compare_rows_max = CHUNK_ROWS;
    core->config.garbage_round_ms = 0;
    assert_int_equal(scrub_load(core, race_engine(world, node), start), COLUMBA_OK);
}

static void reachable_set(uint16_t node, bool is_reachable)
{
    for (uint16_t other = 0; other < RACE_NODES; other++) {
        if (other != node) {
            race_gossip(world, other, node, is_reachable);
            race_gossip(world, node, other, is_reachable);
        }
    }
}

static void crash(uint16_t node, struct scrub_start start)
{
    reachable_set(node, false);
    race_restart(world, node, true, 0);
    load(node, start);
    reachable_set(node, true);
}

static void restart(uint16_t node, struct scrub_start start)
{
    assert_true(scrub_close(core_of(node)));
    race_step(world, node, &(struct event){.type = EVENT_TICK});
    race_settle(world);
    crash(node, start);
}

static uint64_t through_ms(uint16_t node)
{
    return repair_through_ms(core_of(node), token, token);
}

static void answered(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    (void)call;
    assert_int_equal(message->status.error, COLUMBA_OK);
}

static bool intercepts(struct race_world *unused, uint16_t to, const struct event *request)
{
    (void)unused;
    return to == deaf && request->request.message->type == lost_type;
}

/* Returns the key of its row. */
static struct key_bytes conversation_create(uint16_t node)
{
    const struct id id = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct message_member member = {slice_of_text("ann")};
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
    create.conversation_create.name = slice_of_text("garden");
    create.conversation_create.members = &member;
    create.conversation_create.member_count = 1;
    race_ask(world, node, 1, &create);
    race_settle(world);
    return row_key_encode(
        &(struct row_key){.token = token_of_partition(PARTITION_CONVERSATION, &id),
                          .partition = id,
                          .table = TABLE_CONVERSATION});
}

static int unscrubbed(void **state)
{
    (void)state;
    const struct race_options options = {.fanout_members_max = 100,
                                         .recent_messages = 32,
                                         .handles = {0, 1, 2},
                                         .answered = answered,
                                         .intercepts = intercepts};
    deaf = NODE_NONE;
    world = race_world_create(&options);
    token = token_of_partition(PARTITION_USER, &user);
    const struct replica_set *replicas = placement_replicas(core_of(0)->cluster.topology, token);
    first = replicas->node[0];
    second = replicas->node[1];
    third = replicas->node[2];
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        load(node, (struct scrub_start){0});
        rows_store(node, 4, ROWS);
    }
    return 0;
}

static int scrubbed(void **state)
{
    unscrubbed(state);
    run(10 * DELAY_MS);
    return through_ms(first) > 0 ? 0 : -1;
}

static int destroy(void **state)
{
    (void)state;
    race_world_destroy(world);
    return 0;
}

static void run_until_read(uint64_t rows)
{
    for (unsigned i = 0; race_looked(world) < rows; i++) {
        assert_in_range(i, 0, 1000);
        run(STEP_MS);
    }
}

static void a_scrub_reads_each_replica_once_in_each_interval(void **state)
{
    (void)state;
    const uint64_t before_ms = through_ms(first);
    assert_int_equal(through_ms(third), before_ms);
    run(INTERVAL_MS - 20 * DELAY_MS);
    assert_int_equal(race_looked(world), STORED);
    run(20 * DELAY_MS);
    assert_int_equal(race_looked(world), 2 * STORED);
    assert_true(through_ms(third) >= before_ms + INTERVAL_MS);
}

static void one_scrub_gives_every_replica_the_rows_of_every_other(void **state)
{
    (void)state;
    enum { EXTRA = 700, FROM = 4 * (ROWS - EXTRA / 2) };
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        rows_store(node, FROM + 1U + node, EXTRA);
    }
    run(10 * DELAY_MS);
    for (uint32_t number = FROM; number < FROM + 4 * EXTRA; number++) {
        for (uint16_t node = 0; node < RACE_NODES; node++) {
            assert_true(number % 4 == 0 || has(node, key_of(number)));
        }
    }
    assert_int_equal(core_of(first)->counters.comparison_differences, RACE_NODES * EXTRA);
}

static void writes_and_graceful_restarts_cause_no_comparison(void **state)
{
    (void)state;
    const uint64_t before_ms = through_ms(first);
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        restart(node, (struct scrub_start){0});
    }
    assert_int_equal(through_ms(first), 0); /* until the peers have confirmed their epochs */
    conversation_create(first);
    run(20 * DELAY_MS);
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        assert_int_equal(core_of(node)->counters.comparisons, 0);
        assert_int_equal(through_ms(node), before_ms);
    }
}

static void a_scrub_resumes_inside_a_partition_and_keeps_its_start_time(void **state)
{
    (void)state;
    run_until_read(STORED / 2);
    const uint64_t stopped_ms = race_unix_ms(world);
    restart(first, (struct scrub_start){0});
    run(10 * DELAY_MS);
    assert_in_range(through_ms(first), 1, stopped_ms);
    assert_in_range(race_looked(world), STORED, STORED + (uint64_t)RACE_NODES * CHUNK_ROWS);
}

static void timeouts_repeat_only_a_chunk(void **state)
{
    (void)state;
    run_until_read(STORED / 2);
    deaf = third;
    lost_type = MESSAGE_COMPARE;
    run(30 * DELAY_MS);
    assert_int_equal(through_ms(first), 0);
    const uint64_t before = race_looked(world);
    deaf = NODE_NONE;
    run(10 * DELAY_MS);
    assert_true(through_ms(first) > 0);
    assert_in_range(race_looked(world) - before, 1, STORED * 6 / 10);
}

static void an_operators_repair_resumes_and_counts_as_a_scrub(void **state)
{
    (void)state;
    const uint64_t ordered_ms = race_unix_ms(world);
    repair_order(core_of(third), 0, 0, 0);
    run_until_read(STORED * 3 / 2);
    restart(third, (struct scrub_start){0});
    const struct task *task = task_running(&core_of(third)->tasks, TASK_REPAIR);
    run(10 * DELAY_MS);
    assert_int_equal(task->state, TASK_DONE);
    assert_in_range(race_looked(world), 2 * STORED, STORED * 21 / 10);
    assert_true(through_ms(first) >= ordered_ms);
}

static void a_partial_repair_advances_no_time(void **state)
{
    (void)state;
    const uint64_t before_ms = through_ms(first);
    repair_order(core_of(first), 0, 0, table_bit(TABLE_CONTACT));
    run(5 * DELAY_MS);
    repair_order(core_of(first), token - 1, token, 0);
    run(5 * DELAY_MS);
    reachable_set(third, false);
    repair_order(core_of(first), 0, 0, 0);
    const struct task *task = task_running(&core_of(first)->tasks, TASK_REPAIR);
    run(15 * DELAY_MS);
    assert_int_equal(task->error, ERR_UNAVAILABLE);
    assert_int_equal(scrub_through_ms(core_of(first), token, token), before_ms);
}

static void a_row_that_cannot_be_repaired_holds_back_the_time_but_no_other_row(void **state)
{
    (void)state;
    rows_store(first, 5, 1);
    rows_store(third, 4 * ROWS + 1, 1);
    deaf = third;
    lost_type = MESSAGE_WRITE;
    run(60 * DELAY_MS);
    assert_true(has(second, key_of(4 * ROWS + 1)));
    assert_int_equal(through_ms(first), 0);
    deaf = NODE_NONE;
    run(20 * DELAY_MS);
    assert_true(has(third, key_of(5)));
    assert_true(through_ms(first) > 0);
}

static void disk_full_set(uint16_t node, bool is_full)
{
    race_step(world, node, &(struct event){.type = EVENT_DISK, .disk.is_full = is_full});
}

static void an_operators_repair_rests_while_a_replicas_disk_is_full(void **state)
{
    (void)state;
    rows_store(first, 5, 1);
    disk_full_set(third, true);
    core_of(first)->config.repair_bytes_per_s = 10000; /* a pass takes about a second */
    repair_order(core_of(first), 0, 0, 0);
    const struct task *task = task_running(&core_of(first)->tasks, TASK_REPAIR);
    run(30 * DELAY_MS);
    assert_in_range(race_looked(world) - STORED, STORED, 5 * STORED);
    disk_full_set(third, false);
    run(20 * DELAY_MS);
    assert_int_equal(task->state, TASK_DONE);
    assert_true(has(third, key_of(5)));
}

/* A doubt in every step, so that there is always a backlog. */
static bool keeps_up_with_doubts(uint32_t ms)
{
    bool keeps_up = false;
    for (uint32_t passed_ms = 0; passed_ms < ms; passed_ms += STEP_MS) {
        doubts_add(core_of(first), first, token, token);
        keeps_up |= scrub_keeps_up(core_of(first));
        run(STEP_MS);
    }
    return keeps_up;
}

static void repair_is_not_behind_while_doubts_only_wait_for_their_pause(void **state)
{
    (void)state;
    keeps_up_with_doubts(3 * DELAY_MS);
    assert_true(keeps_up_with_doubts(5 * DELAY_MS));
    rows_store(first, 5, 1);
    disk_full_set(third, true);
    keeps_up_with_doubts(5 * DELAY_MS);
    assert_false(keeps_up_with_doubts(10 * DELAY_MS));
    disk_full_set(third, false);
    assert_true(keeps_up_with_doubts(10 * DELAY_MS));
    reachable_set(third, false);
    keeps_up_with_doubts(5 * DELAY_MS);
    assert_false(keeps_up_with_doubts(10 * DELAY_MS));
}

static void assert_scrubbed_again(void)
{
    const uint64_t now_ms = race_unix_ms(world);
    for (unsigned i = 0; through_ms(first) == 0; i++) {
        assert_in_range(i, 0, 1000);
        run(STEP_MS);
    }
    assert_true(through_ms(first) >= now_ms);
    run(5 * DELAY_MS);
}

static void a_replica_that_may_have_lost_rows_voids_the_time(void **state)
{
    (void)state;
    restart(third, (struct scrub_start){.may_be_old_copy = true});
    crash(third, (struct scrub_start){0});
    assert_scrubbed_again();
    restart(third, (struct scrub_start){.syncs_periodically = true});
    run(5 * DELAY_MS);
    crash(third, (struct scrub_start){0});
    assert_scrubbed_again();
}

static void a_rebuilding_node_discards_its_saved_times(void **state)
{
    (void)state;
    race_restart(world, first, true, 0);
    core_of(first)->is_rebuilding = true;
    load(first, (struct scrub_start){0});
    assert_int_equal(scrub_through_ms(core_of(first), token, token), 0);
}

static void a_wrong_clock_voids_the_saved_time(void **state)
{
    (void)state;
    core_of(first)->clock_is_wrong = true;
    run(2 * DELAY_MS);
    crash(first, (struct scrub_start){0});
    assert_int_equal(scrub_through_ms(core_of(first), token, token), 0);
}

static void a_crash_is_a_doubt_but_keeps_the_time(void **state)
{
    (void)state;
    const uint64_t before_ms = through_ms(first);
    restart(first, (struct scrub_start){0}); /* its mark must not outlive the next start */
    rows_store(first, 5, 1);
    crash(first, (struct scrub_start){0});
    run(10 * DELAY_MS);
    assert_true(has(third, key_of(5)));
    assert_int_equal(through_ms(first), before_ms);
}

static void a_crash_of_all_replicas_costs_a_comparison_of_their_last_writes(void **state)
{
    (void)state;
    deaf = third;
    lost_type = MESSAGE_WRITE;
    const struct key_bytes key = conversation_create(first);
    deaf = NODE_NONE;
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        crash(node, (struct scrub_start){0});
    }
    assert_false(has(third, key));
    run(10 * DELAY_MS);
    assert_true(has(third, key));
    assert_in_range(race_looked(world) - STORED, 1, 200);
}

/* Releases before 0.6.0 wrote this row, and kept no ring. */
static void a_crash_with_a_row_that_names_no_write_ring_doubts_everything(void **state)
{
    (void)state;
    enum { FLAGS_AT = 17, HAS_WRITE_RING = 8 };
    const struct key_bytes key = local_meta_key("repair");
    struct engine *engine = race_engine(world, first);
    struct arena arena;
    struct slice row;
    arena_init(&arena, memory_system(), MIB);
    assert_int_equal(
        engine->table->get(engine, SPACE_LOCAL, TIER_ALL, key_slice(&key), &arena, &row),
        COLUMBA_OK);
    assert_int_equal(row.data[FLAGS_AT], HAS_WRITE_RING);
    uint8_t *changed = arena_allocate(&arena, row.size);
    memcpy(changed, row.data, row.size);
    changed[FLAGS_AT] = 0;
    row.data = changed;
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, key_slice(&key), row);
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    arena_clear(&arena);
    rows_store(first, 5, 1);
    crash(first, (struct scrub_start){0});
    run(10 * DELAY_MS);
    assert_true(has(third, key_of(5)));
}

static bool is_doubted(uint16_t node, uint64_t doubted)
{
    const struct token_spans *spans = &core_of(node)->repair.doubts->spans;
    const uint32_t index = token_spans_find(spans, core_of(node)->cluster.self, doubted);
    return index < spans->count && spans->all[index].first <= doubted;
}

static struct id recipient_of(uint32_t number)
{
    return id_of_name(ID_USER, slice_of(&number, sizeof number));
}

static bool recipient_is_doubted(uint16_t node, uint32_t number)
{
    const struct id recipient = recipient_of(number);
    return is_doubted(node, token_of_partition(PARTITION_USER, &recipient));
}

/* The replica commits a fan-out to each of these recipients. No time passes. */
static void fanouts_arrive(uint16_t replica, uint16_t coordinator, uint32_t from, uint32_t count)
{
    for (uint32_t number = from; number < from + count; number++) {
        const struct id recipient = recipient_of(number);
        const struct message fanout = {.type = MESSAGE_FANOUT,
                                       .fanout = {.users = &recipient, .user_count = 1}};
        write_observe_request(core_of(replica), coordinator, &fanout);
    }
    core_of(replica)->batch.has_writes = true;
    race_settle(world);
}

static void coordinator_vanishes(void)
{
    reachable_set(first, false);
    for (unsigned i = 0; token_spans_count(&core_of(second)->repair.doubts->spans, second) == 0;
         i++) {
        assert_in_range(i, 0, 1000);
        run(STEP_MS);
    }
}

static void the_ring_keeps_the_newest_tokens(void **state)
{
    (void)state;
    const uint32_t batches[] = {1, WRITE_RING_ROW_TOKENS, 2 * WRITE_RING_TOKENS + 5, 100};
    uint32_t count = 0;
    assert_non_null(op_begin(core_of(first))); /* an idle node would empty the ring */
    for (size_t i = 0; i < sizeof(batches) / sizeof(*batches); i++) {
        fanouts_arrive(first, first, count, batches[i]);
        count += batches[i];
        run(8 * DELAY_MS);
    }
    crash(first, (struct scrub_start){0});
    for (uint32_t age = 1; age <= WRITE_RING_TOKENS - WRITE_RING_ROW_TOKENS; age++) {
        assert_true(recipient_is_doubted(first, count - age));
    }
    assert_false(recipient_is_doubted(first, count - DOUBTS_RECENT_MAX - 1));
}

static void messages_to_one_group_displace_no_other_write(void **state)
{
    (void)state;
    enum { GROUP = 1000, OTHER = GROUP, NOBODY = OTHER + 1 };
    fanouts_arrive(second, first, OTHER, 1);
    for (unsigned message = 0; message < 100; message++) {
        fanouts_arrive(second, first, 0, GROUP);
    }
    coordinator_vanishes();
    assert_true(recipient_is_doubted(second, OTHER));
    assert_false(recipient_is_doubted(second, NOBODY));
    fanouts_arrive(third, third, OTHER, 1);
    for (unsigned message = 0; message < 100; message++) {
        fanouts_arrive(third, third, 0, GROUP);
    }
    crash(third, (struct scrub_start){0});
    assert_true(recipient_is_doubted(third, OTHER));
    assert_false(recipient_is_doubted(third, NOBODY));
}

static void a_settled_write_gives_way_to_messages_to_one_group(void **state)
{
    (void)state;
    enum { GROUP = 1000, OTHER = GROUP };
    fanouts_arrive(first, first, OTHER, 1);
    for (unsigned message = 0; message < 20; message++) {
        run(DELAY_MS);
        fanouts_arrive(first, first, 0, GROUP);
    }
    crash(first, (struct scrub_start){0});
    assert_false(recipient_is_doubted(first, OTHER));
}

static void the_ring_is_incomplete_once_it_displaces_the_writes_of_a_lost_coordinator(void **state)
{
    (void)state;
    core_of(second)->config.repair_pause_ms = 60 * DELAY_MS;
    fanouts_arrive(second, first, 0, 1);
    reachable_set(first, false);
    for (uint32_t round = 0; round < 6; round++) {
        run(6 * DELAY_MS);
        fanouts_arrive(second, second, 1 + round * 2000, 2000);
    }
    crash(second, (struct scrub_start){0});
    assert_true(recipient_is_doubted(second, 0));
}

static void a_crash_while_the_ring_has_overflowed_doubts_everything(void **state)
{
    (void)state;
    fanouts_arrive(first, first, 0, 1);
    run(DELAY_MS);
    fanouts_arrive(first, first, 1, WRITE_RING_TOKENS);
    crash(first, (struct scrub_start){0});
    assert_true(recipient_is_doubted(first, 0));
}

static void a_coordinator_lost_after_too_many_writes_makes_a_replica_doubt_everything(void **state)
{
    (void)state;
    fanouts_arrive(second, first, 0, WRITE_RING_TOKENS + 1);
    coordinator_vanishes();
    assert_true(recipient_is_doubted(second, 0));
}

static void a_coordinator_that_outlives_too_many_writes_costs_no_comparison(void **state)
{
    (void)state;
    const uint64_t comparisons_before = core_of(second)->counters.comparisons;
    fanouts_arrive(second, first, 0, WRITE_RING_TOKENS + 1);
    run(8 * DELAY_MS);
    reachable_set(first, false);
    run(5 * DELAY_MS);
    assert_int_equal(core_of(second)->counters.comparisons, comparisons_before);
}

static void the_writes_of_a_new_process_do_not_settle_those_of_the_last(void **state)
{
    (void)state;
    fanouts_arrive(second, first, 0, 1);
    deaf = second;
    lost_type = MESSAGE_REPAIR_NOTE;
    race_gossip(world, second, first, false);
    race_gossip(world, second, first, true);
    core_of(second)->repair.scrub->peers[first].is_note_in_flight = true; /* and stays so */
    for (uint32_t round = 0; round < 4; round++) {
        run(5 * DELAY_MS);
        fanouts_arrive(second, first, 1 + round * DOUBTS_RECENT_MAX / 2, DOUBTS_RECENT_MAX / 2);
    }
    run(2 * DELAY_MS);
    coordinator_vanishes();
    assert_true(recipient_is_doubted(second, 0));
}

enum { MANY = 2000 };

/* Only what a coordinator reports can settle its writes now, and not their age. */
static void write_timeouts_lengthen(void)
{
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        core_of(node)->config.write_timeout_ms = 60 * DELAY_MS;
        core_of(node)->ops.durations_ms[DEADLINE_WRITE] = 60 * DELAY_MS;
    }
}

static void a_crash_of_an_idle_node_costs_no_comparison(void **state)
{
    (void)state;
    write_timeouts_lengthen();
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        fanouts_arrive(node, first, 0, WRITE_RING_TOKENS + 1);
    }
    run(4 * DELAY_MS);
    const uint64_t before = core_of(second)->counters.comparisons;
    crash(first, (struct scrub_start){0});
    run(5 * DELAY_MS);
    assert_int_equal(core_of(first)->counters.comparisons, 0);
    assert_int_equal(core_of(second)->counters.comparisons, before);
}

static void an_emptied_ring_keeps_the_next_write(void **state)
{
    (void)state;
    fanouts_arrive(second, first, 0, MANY);
    run(4 * DELAY_MS);
    fanouts_arrive(second, first, 0, 1);
    crash(second, (struct scrub_start){0});
    assert_true(recipient_is_doubted(second, 0));
    assert_false(recipient_is_doubted(second, MANY - 1));
}

static void a_write_that_awaits_a_replica_stays_in_the_ring_of_an_idle_node(void **state)
{
    (void)state;
    write_timeouts_lengthen();
    deaf = third;
    lost_type = MESSAGE_WRITE;
    const struct key_bytes key = conversation_create(first);
    deaf = NODE_NONE;
    fanouts_arrive(first, first, 0, MANY);
    fanouts_arrive(second, first, 0, MANY);
    run(4 * DELAY_MS);
    assert_false(has(third, key));
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        crash(node, (struct scrub_start){0});
    }
    assert_true(is_doubted(first, bytes_get_u64_be(key.bytes)));
    assert_true(is_doubted(second, bytes_get_u64_be(key.bytes)));
}

static void the_writes_of_a_lost_coordinator_stay_in_the_ring_of_an_idle_node(void **state)
{
    (void)state;
    core_of(second)->config.repair_pause_ms = 60 * DELAY_MS;
    fanouts_arrive(second, first, 0, MANY);
    reachable_set(first, false);
    run(10 * DELAY_MS);
    crash(second, (struct scrub_start){0});
    assert_true(recipient_is_doubted(second, 0));
}

static void a_rejected_hint_of_a_fanout_is_a_doubt_of_its_recipients(void **state)
{
    (void)state;
    const struct id users[] = {user, recipient_of(0), recipient_of(1)};
    const struct message invalid = {
        .type = MESSAGE_FANOUT,
        .fanout = {.kind = ARRIVAL_HAS_LIFETIME, .users = users, .user_count = 3}};
    rows_store(second, 5, 1);
    hints_keep(core_of(first), third, &invalid);
    run(10 * DELAY_MS);
    assert_int_equal(core_of(first)->counters.hints_refused, 1);
    assert_true(has(third, key_of(5)));
}

static void a_doubt_that_was_handed_over_survives_a_crash(void **state)
{
    (void)state;
    rows_store(second, 5, 1);
    doubts_add(core_of(first), third, token, token);
    for (unsigned i = 0; !is_doubted(third, token); i++) {
        assert_in_range(i, 0, 1000);
        run(STEP_MS);
    }
    assert_int_equal(core_of(first)->repair.doubts->spans.count, 0);
    crash(third, (struct scrub_start){0});
    run(10 * DELAY_MS);
    assert_true(has(third, key_of(5)));
}

static void a_doubt_in_a_note_that_was_lost_survives_a_crash(void **state)
{
    (void)state;
    rows_store(second, 5, 1);
    deaf = third;
    lost_type = MESSAGE_REPAIR_NOTE;
    doubts_add(core_of(first), third, token, token);
    for (unsigned i = 0; core_of(first)->repair.doubts->spans.count > 0; i++) {
        assert_in_range(i, 0, 1000);
        run(STEP_MS);
    }
    core_of(first)->repair.scrub->must_save = true;
    run(STEP_MS);
    assert_false(core_of(first)->repair.scrub->must_save);
    assert_true(core_of(first)->repair.scrub->peers[third].is_note_in_flight);
    deaf = NODE_NONE;
    crash(first, (struct scrub_start){0});
    run(10 * DELAY_MS);
    assert_true(has(third, key_of(5)));
}

static void a_crash_with_a_full_disk_doubts_everything(void **state)
{
    (void)state;
    race_step(world, third, &(struct event){.type = EVENT_DISK, .disk.is_full = true});
    run(3 * DELAY_MS);
    rows_store(second, 5, 1);
    doubts_add(core_of(third), third, token, token);
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        crash(node, (struct scrub_start){0});
    }
    run(10 * DELAY_MS);
    assert_true(has(third, key_of(5)));
}

static void a_graceful_restart_keeps_the_last_writes_of_a_lost_coordinator(void **state)
{
    (void)state;
    deaf = third;
    lost_type = MESSAGE_WRITE;
    const struct key_bytes key = conversation_create(first);
    deaf = NODE_NONE;
    reachable_set(first, false);
    restart(second, (struct scrub_start){0});
    reachable_set(first, false);
    run(6 * DELAY_MS);
    assert_true(has(third, key));
}

static void a_dropped_hint_costs_a_comparison_of_its_partition(void **state)
{
    (void)state;
    core_of(first)->config.hint_bytes_max = 1;
    reachable_set(third, false);
    const struct key_bytes key = conversation_create(first);
    assert_false(has(third, key));
    restart(first, (struct scrub_start){0});
    reachable_set(third, true);
    run(10 * DELAY_MS);
    assert_true(has(third, key));
    assert_in_range(race_looked(world) - STORED, 1, 100);
}

static void the_last_writes_of_a_lost_coordinator_are_compared(void **state)
{
    (void)state;
    deaf = third;
    lost_type = MESSAGE_WRITE;
    const struct key_bytes key = conversation_create(first);
    deaf = NODE_NONE;
    reachable_set(first, false);
    assert_false(has(third, key));
    run(6 * DELAY_MS);
    assert_true(has(third, key));
    assert_in_range(race_looked(world) - STORED, 1, 100);
}

static void hints_on_a_lost_node_are_replaced_by_a_comparison(void **state)
{
    (void)state;
    rows_store(second, 5, 1);
    restart(third, (struct scrub_start){0});
    reachable_set(first, false);
    run(20 * DELAY_MS);
    assert_true(has(third, key_of(5)));
}

static void a_replica_that_was_cut_off_doubts_the_hints_of_a_node_that_stays_away(void **state)
{
    (void)state;
    reachable_set(third, false);
    rows_store(second, 5, 1);
    race_gossip(world, second, third, true);
    race_gossip(world, third, second, true);
    run(20 * DELAY_MS);
    assert_true(has(third, key_of(5)));
}

static void a_replica_that_was_frozen_doubts_the_hints_of_a_node_that_has_gone(void **state)
{
    (void)state;
    rows_store(second, 5, 1);
    race_gossip(world, second, first, false);
    race_gossip(world, first, second, false);
    race_gossip(world, first, third, false);
    deaf = first;
    lost_type = MESSAGE_REPAIR_NOTE;
    race_wait(world, 5 * DELAY_MS);
    race_gossip(world, third, first, false);
    run(20 * DELAY_MS);
    assert_true(has(third, key_of(5)));
}

static void a_replica_doubts_the_hints_of_a_live_node_that_it_cannot_reach(void **state)
{
    (void)state;
    race_step(world, third,
              &(struct event){.type = EVENT_PEER, .peer = {.node = first, .alive = true}});
    race_gossip(world, first, third, false);
    rows_store(second, 5, 1);
    run(20 * DELAY_MS);
    assert_true(has(third, key_of(5)));
}

static void a_freeze_that_every_peer_has_outlived_costs_no_comparison(void **state)
{
    (void)state;
    race_wait(world, 5 * DELAY_MS);
    run(3 * DELAY_MS);
    reachable_set(first, false);
    run(20 * DELAY_MS);
    assert_int_equal(race_looked(world), STORED);
}

/* Returns the key of the inbox row that the event makes. */
static struct key_bytes event_append(uint16_t node, uint8_t conversation)
{
    const struct log_event event = {
        .conversation = {{conversation}}, .message = {{1}}, .kind = HAPPENED_MESSAGE};
    assert_non_null(user_log_append(core_of(node), &user, &event, true));
    struct row_key key = {
        .token = token, .partition = user, .table = TABLE_INBOX, .clustering_size = ID_BYTES};
    memcpy(key.clustering, event.conversation.bytes, ID_BYTES);
    return row_key_encode(&key);
}

static void each_repair_brings_the_inbox_rows_of_pending_events(void **state)
{
    (void)state;
    for (uint8_t round = 1; round <= 2; round++) {
        const struct key_bytes others = event_append(first, round);
        const struct key_bytes own = event_append(third, (uint8_t)(round + 10));
        repair_order(core_of(third), 0, 0, 0);
        run(5 * DELAY_MS);
        assert_true(has(third, others));
        assert_true(has(second, own));
    }
}

static void doubts_and_scrubs_bring_the_inbox_rows_of_pending_events(void **state)
{
    (void)state;
    for (uint8_t round = 1; round <= 2; round++) {
        const struct key_bytes key = event_append(second, round);
        doubts_add(core_of(first), third, token, token);
        run(8 * DELAY_MS);
        assert_true(has(third, key));
    }
    const struct key_bytes key = event_append(second, 3);
    run(INTERVAL_MS);
    assert_true(has(third, key));
}

static void the_next_replica_stands_in_without_advancing_the_time(void **state)
{
    (void)state;
    const uint64_t before_ms = through_ms(second);
    rows_store(third, 5, 1);
    reachable_set(first, false);
    run(2 * INTERVAL_MS);
    assert_true(has(second, key_of(5)));
    assert_in_range(race_looked(world) - STORED, 1, STORED);
    assert_int_equal(scrub_through_ms(core_of(second), token, token), before_ms);
    crash(second, (struct scrub_start){0});
    assert_true(scrub_age_ms(core_of(second)) > UINT64_C(2) * INTERVAL_MS);
}

static void the_rate_yields_to_clients_only_as_far_as_the_stores_size_allows(void **state)
{
    (void)state;
    struct core *core = core_of(first);
    const uint64_t rate = core->config.repair_bytes_per_s;
    assert_int_equal(scrub_rate(core, LANE_ROUTINE), rate);
    assert_int_equal(scrub_rate(core, LANE_ORDER), 64 * rate);
    congestion_set(core, BACKGROUND_HALVINGS_MAX);
    assert_int_equal(scrub_rate(core, LANE_ROUTINE), rate / 64);
    assert_int_equal(scrub_rate(core, LANE_ORDER), rate);
    scrub_disk_bytes_set(core, 5 * rate * INTERVAL_MS / 1000);
    assert_int_equal(scrub_rate(core, LANE_ROUTINE) / rate, 10);
}

static void a_scrub_keeps_to_its_rate(void **state)
{
    (void)state;
    core_of(first)->config.repair_bytes_per_s = 10000;
    run(20 * DELAY_MS);
    assert_in_range(core_of(first)->counters.scrub_bytes, 150000, 250000);
}

static void a_full_set_of_doubts_loses_none(void **state)
{
    (void)state;
    static struct token_spans spans;
    const uint64_t stride = UINT64_C(0x9e3779b97f4a7c15);
    for (unsigned round = 0; round < 2; round++) {
        for (uint32_t i = 0; i < 2 * TOKEN_SPANS_MAX; i++) {
            const struct token_span span = {i * stride, i * stride, (uint16_t)(i % 3)};
            assert_true(!token_spans_add(&spans, span) || round == 0);
        }
    }
    assert_int_equal(token_spans_count(&spans, 3), 0);
}

#define TEST(name, setup) cmocka_unit_test_setup_teardown(name, setup, destroy)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_scrub_reads_each_replica_once_in_each_interval, scrubbed),
        TEST(one_scrub_gives_every_replica_the_rows_of_every_other, unscrubbed),
        TEST(writes_and_graceful_restarts_cause_no_comparison, scrubbed),
        TEST(a_scrub_resumes_inside_a_partition_and_keeps_its_start_time, unscrubbed),
        TEST(timeouts_repeat_only_a_chunk, unscrubbed),
        TEST(an_operators_repair_resumes_and_counts_as_a_scrub, scrubbed),
        TEST(a_partial_repair_advances_no_time, scrubbed),
        TEST(a_row_that_cannot_be_repaired_holds_back_the_time_but_no_other_row, unscrubbed),
        TEST(an_operators_repair_rests_while_a_replicas_disk_is_full, scrubbed),
        TEST(repair_is_not_behind_while_doubts_only_wait_for_their_pause, scrubbed),
        TEST(a_replica_that_may_have_lost_rows_voids_the_time, scrubbed),
        TEST(a_rebuilding_node_discards_its_saved_times, scrubbed),
        TEST(a_wrong_clock_voids_the_saved_time, scrubbed),
        TEST(a_crash_is_a_doubt_but_keeps_the_time, scrubbed),
        TEST(a_crash_of_all_replicas_costs_a_comparison_of_their_last_writes, scrubbed),
        TEST(a_crash_with_a_row_that_names_no_write_ring_doubts_everything, scrubbed),
        TEST(the_ring_keeps_the_newest_tokens, scrubbed),
        TEST(messages_to_one_group_displace_no_other_write, scrubbed),
        TEST(a_settled_write_gives_way_to_messages_to_one_group, scrubbed),
        TEST(the_ring_is_incomplete_once_it_displaces_the_writes_of_a_lost_coordinator, scrubbed),
        TEST(a_crash_while_the_ring_has_overflowed_doubts_everything, scrubbed),
        TEST(a_coordinator_lost_after_too_many_writes_makes_a_replica_doubt_everything, scrubbed),
        TEST(a_coordinator_that_outlives_too_many_writes_costs_no_comparison, scrubbed),
        TEST(the_writes_of_a_new_process_do_not_settle_those_of_the_last, scrubbed),
        TEST(a_crash_of_an_idle_node_costs_no_comparison, scrubbed),
        TEST(an_emptied_ring_keeps_the_next_write, scrubbed),
        TEST(a_write_that_awaits_a_replica_stays_in_the_ring_of_an_idle_node, scrubbed),
        TEST(the_writes_of_a_lost_coordinator_stay_in_the_ring_of_an_idle_node, scrubbed),
        TEST(a_rejected_hint_of_a_fanout_is_a_doubt_of_its_recipients, scrubbed),
        TEST(a_doubt_that_was_handed_over_survives_a_crash, scrubbed),
        TEST(a_doubt_in_a_note_that_was_lost_survives_a_crash, scrubbed),
        TEST(a_crash_with_a_full_disk_doubts_everything, scrubbed),
        TEST(a_graceful_restart_keeps_the_last_writes_of_a_lost_coordinator, scrubbed),
        TEST(a_dropped_hint_costs_a_comparison_of_its_partition, scrubbed),
        TEST(the_last_writes_of_a_lost_coordinator_are_compared, scrubbed),
        TEST(hints_on_a_lost_node_are_replaced_by_a_comparison, scrubbed),
        TEST(a_replica_that_was_cut_off_doubts_the_hints_of_a_node_that_stays_away, scrubbed),
        TEST(a_replica_that_was_frozen_doubts_the_hints_of_a_node_that_has_gone, scrubbed),
        TEST(a_replica_doubts_the_hints_of_a_live_node_that_it_cannot_reach, scrubbed),
        TEST(a_freeze_that_every_peer_has_outlived_costs_no_comparison, scrubbed),
        TEST(each_repair_brings_the_inbox_rows_of_pending_events, scrubbed),
        TEST(doubts_and_scrubs_bring_the_inbox_rows_of_pending_events, scrubbed),
        TEST(the_next_replica_stands_in_without_advancing_the_time, scrubbed),
        TEST(the_rate_yields_to_clients_only_as_far_as_the_stores_size_allows, unscrubbed),
        TEST(a_scrub_keeps_to_its_rate, unscrubbed),
        cmocka_unit_test(a_full_set_of_doubts_loses_none),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
