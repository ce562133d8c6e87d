/*
 * What a comparison of replicas may say: a piece was compared with a node only if this one has
 * what that one had.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/bytes.h"
#include "node/core/state.h"
#include "tests/unit/node/core/support/given.h"
#include "node/store/engine/engine.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "node/store/scan/summary.h"
#include "tests/unit/node/core/support/race_world.h"
#include "ring/token.h"

#define SELF 0u
#define OTHER 2u
#define ROUNDS_MAX 20000u

static struct race_world *world;
static struct key_bytes key;

static struct key_bytes row_key_of(const struct id *user)
{
    return row_key_encode(&(struct row_key){.token = token_of_partition(PARTITION_USER, user),
                                            .partition = *user,
                                            .table = TABLE_USER});
}

static void row_store(uint16_t node, const struct id *user)
{
    uint8_t buffer[64];
    struct row_writer row;
    row_writer_init(&row, buffer, sizeof buffer);
    row_writer_cell(&row, &(struct cell){.column = COLUMN_USER_NAME, .value = slice_of_text("x")});
    const struct key_bytes its_key = row_key_of(user);
    struct engine *engine = race_engine(world, node);
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_merge(batch, key_slice(&its_key), row_writer_done(&row));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void answered(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    (void)call;
    assert_int_equal(message->status.error, COLUMBA_OK);
}

/* A row that only the other node has. */
static int world_make(void **state)
{
    (void)state;
    const struct id user = {{1, 2, 3}};
    struct race_options options = {
        .fanout_members_max = 100, .recent_messages = 32, .answered = answered};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    world = race_world_create(&options);
    race_settle(world);
    key = row_key_of(&user);
    row_store(OTHER, &user);
    return 0;
}

static int world_destroy(void **state)
{
    (void)state;
    race_world_destroy(world);
    return 0;
}

static bool has_row(void)
{
    struct engine *engine = race_engine(world, SELF);
    struct arena arena;
    struct slice row;
    arena_init(&arena, memory_system(), 64u * KIB);
    enum columba_error error =
        engine->table->get(engine, SPACE_ROWS, TIER_ALL, key_slice(&key), &arena, &row);
    arena_clear(&arena);
    return error == COLUMBA_OK;
}

static bool is_compared(void)
{
    return replica_has_given(race_core(world, SELF), OTHER, bytes_get_u64_be(key.bytes));
}

/* As a rebuild whose streaming has given up. */
static struct core *catch_up_begin(void)
{
    struct core *core = race_core(world, SELF);
    core->is_rebuilding = true;
    rebuild_look(core);
    core->streaming.is_under_way = false;
    return core;
}

/* The worker that has found rows which differ, if any. */
static struct scrub_worker *finder(void)
{
    for (unsigned lane = 0; lane < SCRUB_LANES; lane++) {
        for (unsigned i = 0; i < SCRUB_WORKERS; i++) {
            struct scrub_worker *worker =
                race_core(world, SELF)->repair.scrub->lanes[lane].workers[i];
            if (worker != NULL && !worker->is_finished && worker->survey.found_count > 0) {
                return worker;
            }
        }
    }
    return NULL;
}

static bool is_mending(void)
{
    return finder() != NULL && finder()->is_running;
}

static uint64_t comparisons_left(void)
{
    struct core_counters counters;
    race_counters(world, SELF, &counters);
    return counters.comparisons_left;
}

/* It names the row that differs, and is down when that is to be read from it. */
static void who_is_down_when_its_rows_are_read_was_not_compared(void **state)
{
    (void)state;
    catch_up_begin();
    for (unsigned i = 0; finder() == NULL; i++) {
        assert_in_range(i, 0, ROUNDS_MAX);
        race_wait(world, 1);
        race_settle(world);
    }
    race_gossip(world, SELF, OTHER, false);
    for (unsigned i = 0; i < 100; i++) {
        race_wait(world, 100);
        race_settle(world);
    }
    assert_false(is_compared() || has_row());
    race_gossip(world, SELF, OTHER, true);
    for (unsigned i = 0; i < ROUNDS_MAX && !is_compared(); i++) {
        race_wait(world, 10);
        race_settle(world);
    }
    assert_true(is_compared());
    assert_true(has_row());
}

/* As race_settle; a silent node's words are lost while it mends. */
static void settle_unless_silent(bool is_silent)
{
    bool has_work = true;
    while (has_work) {
        has_work = race_parcels(world) > 0;
        if (has_work && !(is_silent && is_mending() && race_lose(world, 0))) {
            race_deliver(world, 0);
        }
        for (uint16_t node = 0; node < RACE_NODES; node++) {
            has_work = race_commit(world, node) || has_work;
        }
    }
}

static void a_row_that_could_not_be_mended_is_looked_for_again(void **state)
{
    (void)state;
    bool was_silent = false, is_over = false;
    catch_up_begin();
    for (unsigned i = 0; i < ROUNDS_MAX && !is_compared(); i++) {
        was_silent = was_silent || is_mending();
        is_over = was_silent && !is_mending();
        race_wait(world, was_silent ? 100 : 1); /* it is tried again later */
        settle_unless_silent(!is_over);
    }
    assert_true(is_over);
    assert_true(is_compared());
    assert_true(has_row());
}

static void a_question_that_is_lost_is_asked_again(void **state)
{
    for (uint32_t lost = 0; lost < 80; lost++) {
        catch_up_begin();
        uint32_t steps = 0;
        for (unsigned i = 0; core_is_rebuilding(race_core(world, SELF)); i++) {
            assert_in_range(i, 0, ROUNDS_MAX);
            race_wait(world, 100);
            race_settle_losing(world, &steps, lost);
        }
        assert_true(has_row());
        world_destroy(state);
        world_make(state);
    }
}

static void a_replica_with_a_full_disk_can_still_give(void **state)
{
    (void)state;
    race_step(world, 1, &(struct event){.type = EVENT_DISK, .disk.is_full = true});
    const struct core *core = catch_up_begin();
    for (unsigned i = 0; core_is_rebuilding(core); i++) {
        assert_in_range(i, 0, 200);
        race_wait(world, 100);
        race_settle(world);
    }
    assert_true(has_row());
    assert_int_equal(core_repaired_through_ms(core, 0, UINT64_MAX), 0);
}

static void a_catch_up_reads_only_the_segments_that_streaming_has_left(void **state)
{
    (void)state;
    const struct id verified = {{9, 9, 9}};
    const struct key_bytes left = key;
    row_store(OTHER, &verified);
    struct core *core = catch_up_begin();
    segments_add(&core->streaming.left, segment_of(bytes_get_u64_be(left.bytes)));
    catch_up_take_stream(core);
    for (unsigned i = 0; core_is_rebuilding(core); i++) {
        assert_in_range(i, 0, 200);
        race_wait(world, 100);
        race_settle(world);
    }
    assert_true(has_row());
    key = row_key_of(&verified);
    assert_false(has_row());
}

static void until_all_is_compared(void)
{
    for (uint32_t i = 0; i < ROUNDS_MAX && comparisons_left() > 0; i++) {
        race_wait(world, 100);
        race_settle(world);
    }
    assert_int_equal(comparisons_left(), 0);
}

/* From one token on and up to another one, however near they are. */
static void an_administrator_has_a_range_compared(void **state)
{
    (void)state;
    const struct id user = {{7, 7, 7}};
    repair_order(race_core(world, SELF), 0, 0, 0);
    until_all_is_compared();
    row_store(OTHER, &user); /* behind everybody's back */
    key = row_key_of(&user);
    uint64_t token = bytes_get_u64_be(key.bytes);
    repair_order(race_core(world, SELF), token - 1, token, 0);
    until_all_is_compared();
    assert_true(has_row());
}

/* So many rows of a table whose keys have an id, in the partition of a user. `key` is the last. */
static void table_store(uint16_t node, const struct id *user, enum table table, uint32_t count)
{
    uint8_t buffer[64];
    struct row_writer row;
    struct row_key its = {.token = token_of_partition(PARTITION_USER, user),
                          .partition = *user,
                          .table = (uint8_t)table,
                          .clustering_size = ID_BYTES};
    _Static_assert(COLUMN_DEVICE_PROFILE == COLUMN_CONTACT_NAME, "one row does for both");
    row_writer_init(&row, buffer, sizeof buffer);
    row_writer_cell(&row,
                    &(struct cell){.column = COLUMN_CONTACT_NAME, .value = slice_of_text("x")});
    struct engine *engine = race_engine(world, node);
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint32_t i = 1; i <= count; i++) {
        bytes_put_u32_be(its.clustering, i);
        key = row_key_encode(&its);
        engine->table->batch_merge(batch, key_slice(&key), row_writer_done(&row));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static const struct task *order_carry_out(uint64_t tables)
{
    struct core *core = race_core(world, SELF);
    repair_order(core, 0, 0, tables);
    const struct task *task = task_running(&core->tasks, TASK_REPAIR);
    for (uint32_t i = 0; i < ROUNDS_MAX && task->state == TASK_RUNNING; i++) {
        race_wait(world, 2);
        race_settle(world);
    }
    assert_int_equal(task->state, TASK_DONE);
    return task;
}

static void only_the_tables_that_were_ordered_are_compared(void **state)
{
    (void)state;
    const struct id user = {{7, 7, 7}};
    order_carry_out(0);
    table_store(OTHER, &user, TABLE_DEVICE, 100); /* in front of the contacts */
    const struct key_bytes device = key;
    table_store(OTHER, &user, TABLE_CONTACT, 3);
    assert_int_equal(order_carry_out(table_bit(TABLE_CONTACT))->found, 3);
    assert_true(has_row());
    key = device;
    assert_false(has_row());
    order_carry_out(0);
    assert_true(has_row());
}

/* Deletions would be collected that a replica has never had. */
static void nothing_counts_as_repaired_because_some_tables_are_alike(void **state)
{
    (void)state;
    const struct core *core = race_core(world, SELF);
    order_carry_out(0);
    const uint64_t through_ms = repair_through_ms(core, 0, 0);
    assert_true(through_ms > 0);
    race_wait(world, 2000);
    order_carry_out(table_bit(TABLE_CONTACT));
    assert_int_equal(repair_through_ms(core, 0, 0), through_ms);
    order_carry_out(0);
    assert_true(repair_through_ms(core, 0, 0) > through_ms);
}

static struct scan_result contacts_sum_up(uint32_t limit_rows)
{
    static uint8_t buffer[SUMMARY_MAX_BYTES];
    const struct key_bytes begin = tokens_begin_key(0), end = tokens_end_key(UINT64_MAX);
    const struct read_query query = {.begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .summary_key = 1,
                                     .tables = table_bit(TABLE_CONTACT),
                                     .limit_rows = limit_rows,
                                     .limit_bytes = MIB};
    return scan_run(race_engine(world, SELF), &query, TIER_ALL, buffer);
}

static void many_rows_of_another_table_are_jumped_over_and_few_count_as_looked_at(void **state)
{
    (void)state;
    const struct id user = {{7, 7, 7}};
    table_store(SELF, &user, TABLE_DEVICE, 1000);
    table_store(SELF, &user, TABLE_CONTACT, 3);
    struct scan_result result = contacts_sum_up(2000);
    assert_true(result.row_count == 3 && result.looked < 30 && !result.more);
    result = contacts_sum_up(10);
    assert_true(result.row_count == 0 && result.looked == 10 && result.more);
}

static void a_table_is_found_among_more_other_rows_than_a_question_looks_at(void **state)
{
    (void)state;
    const struct id user = {{7, 7, 7}};
    struct core_counters counters;
    order_carry_out(0);
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        race_core(world, node)->config.compare_rows_max = 4;
        table_store(node, &user, TABLE_DEVICE, node == OTHER ? 15 : 9);
    }
    table_store(OTHER, &user, TABLE_CONTACT, 3);
    assert_int_equal(order_carry_out(table_bit(TABLE_CONTACT))->found, 3);
    assert_true(has_row());
    race_counters(world, SELF, &counters);
    assert_int_equal(counters.comparisons_refused, 0);
}

/* The last thing that was ordered fails: who waits for the task must not be told that it is done.
 */
static void an_order_is_not_done_with_what_could_not_be_compared(void **state)
{
    (void)state;
    const struct id user = {{7, 7, 7}};
    struct core *core = race_core(world, SELF);
    order_carry_out(0);
    table_store(OTHER, &user, TABLE_CONTACT, 1);
    const uint64_t token = bytes_get_u64_be(key.bytes);
    repair_order(core, token - 1, token, 0);
    const struct task *task = task_running(&core->tasks, TASK_REPAIR);
    bool was_silent = false, is_over = false;
    for (unsigned i = 0; i < ROUNDS_MAX && task->state == TASK_RUNNING; i++) {
        was_silent = was_silent || is_mending();
        is_over = was_silent && !is_mending();
        race_wait(world, was_silent ? 100 : 1);
        settle_unless_silent(!is_over);
    }
    assert_int_equal(task->state, TASK_DONE);
    assert_true(has_row());
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(who_is_down_when_its_rows_are_read_was_not_compared,
                                        world_make, world_destroy),
        cmocka_unit_test_setup_teardown(a_row_that_could_not_be_mended_is_looked_for_again,
                                        world_make, world_destroy),
        cmocka_unit_test_setup_teardown(a_question_that_is_lost_is_asked_again, world_make,
                                        world_destroy),
        cmocka_unit_test_setup_teardown(a_replica_with_a_full_disk_can_still_give, world_make,
                                        world_destroy),
        cmocka_unit_test_setup_teardown(a_catch_up_reads_only_the_segments_that_streaming_has_left,
                                        world_make, world_destroy),
        cmocka_unit_test_setup_teardown(an_administrator_has_a_range_compared, world_make,
                                        world_destroy),
        cmocka_unit_test_setup_teardown(only_the_tables_that_were_ordered_are_compared, world_make,
                                        world_destroy),
        cmocka_unit_test_setup_teardown(nothing_counts_as_repaired_because_some_tables_are_alike,
                                        world_make, world_destroy),
        cmocka_unit_test_setup_teardown(
            many_rows_of_another_table_are_jumped_over_and_few_count_as_looked_at, world_make,
            world_destroy),
        cmocka_unit_test_setup_teardown(
            a_table_is_found_among_more_other_rows_than_a_question_looks_at, world_make,
            world_destroy),
        cmocka_unit_test_setup_teardown(an_order_is_not_done_with_what_could_not_be_compared,
                                        world_make, world_destroy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
