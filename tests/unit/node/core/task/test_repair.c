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
#include "node/core/task/repair/before_22/rounds.h"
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
    const struct repair *repair = &race_core(world, SELF)->repair;
    return changes_has(&repair->map.peers[OTHER].compared, piece_of(bytes_get_u64_be(key.bytes)));
}

/* It names the row that differs, and is down when that is to be read from it. */
static void who_is_down_when_its_rows_are_read_was_not_compared(void **state)
{
    (void)state;
    struct core *core = race_core(world, SELF);
    bool was_down = false;
    repair_order(core, 0, 0, 0);
    for (unsigned i = 0; i < ROUNDS_MAX && !is_compared(); i++) {
        if (core->repair.state == COMPARISON_FOUND && core->repair.node == OTHER && !was_down) {
            race_gossip(world, SELF, OTHER, false);
            was_down = true;
        }
        race_wait(world, was_down ? 100 : 1); /* it is tried again later */
        race_settle(world);
        if (was_down && !repair_is_comparing(&core->repair) && !is_compared() &&
            !cluster_is_alive(&core->cluster, OTHER)) {
            race_gossip(world, SELF, OTHER, true);
        }
    }
    assert_true(was_down);
    assert_true(is_compared());
    assert_true(has_row());
}

/* As race_settle; a silent node's words are lost while it mends. */
static void settle_unless_silent(bool is_silent)
{
    const struct core *core = race_core(world, SELF);
    bool has_work = true;
    while (has_work) {
        has_work = race_parcels(world) > 0;
        if (has_work && !(is_silent && core->repair.mends > 0 && race_lose(world, 0))) {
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
    struct core *core = race_core(world, SELF);
    bool was_silent = false, is_over = false;
    repair_order(core, 0, 0, 0);
    for (unsigned i = 0; i < ROUNDS_MAX && !is_compared(); i++) {
        was_silent = was_silent || core->repair.mends > 0;
        is_over = was_silent && core->repair.mends == 0;
        race_wait(world, was_silent ? 100 : 1); /* it is tried again later */
        settle_unless_silent(!is_over);
    }
    assert_true(is_over);
    assert_true(is_compared());
    assert_true(has_row());
}

static void a_question_that_is_lost_is_asked_again(void **state)
{
    (void)state;
    struct core *core = race_core(world, SELF);
    bool was_lost = false;
    repair_order(core, 0, 0, 0);
    for (unsigned i = 0; i < ROUNDS_MAX && !is_compared(); i++) {
        race_wait(world, was_lost ? 100 : 1);
        if (!was_lost && core->repair.node == OTHER && race_parcels(world) > 0) {
            was_lost = core->repair.state == COMPARISON_ASKING &&
                       race_lose(world, race_parcels(world) - 1);
        }
        race_settle(world);
    }
    assert_true(was_lost);
    assert_true(is_compared());
    assert_true(has_row());
}

static void until_all_is_compared(void)
{
    for (uint32_t i = 0; i < ROUNDS_MAX && repair_left(race_core(world, SELF)) > 0; i++) {
        race_wait(world, 100);
        race_settle(world);
    }
    assert_int_equal(repair_left(race_core(world, SELF)), 0);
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

/* A seventh of the ring in a day, however often the node looks for what has changed. */
static void everything_is_compared_once_a_week(void **state)
{
    (void)state;
    struct core *core = race_core(world, SELF);
    const uint64_t day_ms = 24 * 3600 * 1000;
    repair_order(core, 0, 0, 0);
    until_all_is_compared();
    const uint64_t begin_ms = race_unix_ms(world);
    while (race_unix_ms(world) < begin_ms + day_ms) {
        race_wait(world, 20000);
        race_settle(world);
    }
    uint32_t compared = 0;
    for (uint32_t piece = 0; piece < CHANGES_PIECES; piece++) {
        compared += repair_map_through_ms(&core->repair.map, piece, 0) > begin_ms ? 1 : 0;
    }
    assert_in_range(compared, CHANGES_PIECES / 7 - 3, CHANGES_PIECES / 7 + 3);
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
        was_silent = was_silent || core->repair.mends > 0;
        is_over = was_silent && core->repair.mends == 0;
        race_wait(world, was_silent ? 100 : 1);
        settle_unless_silent(!is_over);
    }
    assert_int_equal(task->state, TASK_DONE);
    assert_true(has_row());
}

static void what_was_written_is_to_be_compared(void **state)
{
    (void)state;
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const uint32_t piece = piece_of(token_of_partition(PARTITION_CONVERSATION, &garden));
    const struct message_member member = {slice_of_text("ann")};
    struct message create = {.type = MESSAGE_CONVERSATION_CREATE};
    create.conversation_create.name = slice_of_text("garden");
    create.conversation_create.members = &member;
    create.conversation_create.member_count = 1;
    assert_false(changes_has(&race_core(world, SELF)->changes, piece));
    race_ask(world, SELF, 1, &create);
    race_settle(world);
    assert_true(changes_has(&race_core(world, SELF)->changes, piece));
}

/* All is compared, or time is over. */
static void compare_falsely(uint32_t seconds)
{
    struct core *core = race_core(world, SELF);
    repair_order(core, 0, 0, 0);
    for (uint32_t i = 0; i < 10 * seconds && repair_left(core) > 0; i++) {
        race_wait(world, 100);
        while (race_parcels(world) > 0) {
            core->repair.hash_key++; /* each sums up with another one: whatever both have differs */
            race_deliver(world, 0);
            for (uint16_t node = 0; node < RACE_NODES; node++) {
                race_commit(world, node);
            }
        }
    }
}

static void rows_store_alike(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        const struct id user = {{4, (uint8_t)(i >> 8), (uint8_t)i}};
        for (uint16_t node = 0; node < RACE_NODES; node++) {
            row_store(node, &user);
        }
    }
}

/* They were being written when the replicas were asked. */
static void few_differences_that_are_none_hold_up_no_comparison(void **state)
{
    (void)state;
    rows_store_alike(100);
    compare_falsely(60);
    assert_int_equal(repair_left(race_core(world, SELF)), 0);
}

/* Else whoever makes them up would have all rows read from all replicas, again and again. */
static void after_many_the_range_is_left_for_later(void **state)
{
    (void)state;
    struct core_counters counters;
    rows_store_alike(2000);
    compare_falsely(60);
    race_counters(world, SELF, &counters);
    assert_true(repair_left(race_core(world, SELF)) > 0);
    assert_true(counters.comparisons < 60);
    until_all_is_compared();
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
        cmocka_unit_test_setup_teardown(an_administrator_has_a_range_compared, world_make,
                                        world_destroy),
        cmocka_unit_test_setup_teardown(everything_is_compared_once_a_week, world_make,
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
        cmocka_unit_test_setup_teardown(what_was_written_is_to_be_compared, world_make,
                                        world_destroy),
        cmocka_unit_test_setup_teardown(few_differences_that_are_none_hold_up_no_comparison,
                                        world_make, world_destroy),
        cmocka_unit_test_setup_teardown(after_many_the_range_is_left_for_later, world_make,
                                        world_destroy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
