/*
 * Tasks: what takes long has an id and says how far it is; what a crash interrupts goes on under
 * the same id, or says that it did not get done.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/core/machine/tasks.h"
#include "node/core/core.h"
#include "node/store/engine/engine.h"
#include "node/store/row/key.h"
#include "tests/unit/node/core/support/race_world.h"

#define NODE 0u

static struct race_world *world_create(bool compares)
{
    struct race_options options = {
        .fanout_members_max = 100, .recent_messages = 1024, .compares_nothing = !compares};
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.handles[i] = i;
    }
    return race_world_create(&options);
}

static struct race_world *world_make(void)
{
    return world_create(true);
}

static struct tasks *tasks_of(struct race_world *world)
{
    return core_tasks(race_core(world, NODE));
}

static void progress_never_goes_back(void **state)
{
    (void)state;
    struct tasks tasks;
    tasks_init(&tasks, 1);
    struct task *task = task_begin(&tasks, TASK_REPAIR, 1000);
    task_advance(task, 3, 10);
    task_advance(task, 1, 10); /* two more are to be done again */
    assert_int_equal(task->done, 3);
    assert_int_equal(task->total, 12);
    task_advance(task, 4, 0); /* how many there are is not known any more */
    assert_int_equal(task->total, 0);
    assert_int_equal(task->resumed_ms, 1000);
    assert_null(task_find(&tasks, 0));
    task->is_aborted = true; /* too late */
    task_end(&tasks, task, 2000, COLUMBA_OK, NULL);
    assert_int_equal(task->state, TASK_DONE);
    assert_null(task_running(&tasks, TASK_REPAIR));
}

static void what_is_over_makes_room_the_oldest_first(void **state)
{
    (void)state;
    struct tasks tasks;
    tasks_init(&tasks, 1);
    uint64_t first = task_begin(&tasks, TASK_REPAIR, 1000)->id;
    uint64_t second = task_begin(&tasks, TASK_FLUSH, 1000)->id;
    task_end(&tasks, task_find(&tasks, second), 1000, ERR_IO, "the disk is gone");
    for (unsigned i = 2; i < TASKS_MAX; i++) {
        task_begin(&tasks, TASK_COMPACT, 1000);
    }
    assert_string_equal(task_find(&tasks, second)->text, "the disk is gone");
    assert_non_null(task_begin(&tasks, TASK_COMPACT, 1000));
    assert_null(task_find(&tasks, second));
    assert_non_null(task_find(&tasks, first));
    assert_null(task_begin(&tasks, TASK_COMPACT, 1000)); /* all are under way */
}

static void a_crash_ends_what_cannot_go_on(void **state)
{
    (void)state;
    struct race_world *world = world_make();
    uint64_t repair = task_begin(tasks_of(world), TASK_REPAIR, 1000)->id;
    uint64_t snapshot = task_begin(tasks_of(world), TASK_SNAPSHOT, 1000)->id;
    struct task *flush = task_begin(tasks_of(world), TASK_FLUSH, 1000);
    uint64_t flushed = flush->id;
    task_end(tasks_of(world), flush, 1234, COLUMBA_OK, "all of it");
    race_settle(world);
    race_restart(world, NODE, true, 0);
    race_settle(world);
    assert_int_equal(task_find(tasks_of(world), repair)->state, TASK_RUNNING);
    assert_int_equal(task_find(tasks_of(world), snapshot)->state, TASK_FAILED);
    assert_int_equal(task_find(tasks_of(world), snapshot)->error, ERR_CANCELLED);
    assert_int_equal(task_find(tasks_of(world), flushed)->ended_ms, 1234);
    assert_string_equal(task_find(tasks_of(world), flushed)->text, "all of it");
    assert_true(task_begin(tasks_of(world), TASK_FLUSH, 1000)->id > flushed);
    race_world_destroy(world);
}

/* That it is rebuilt the node notes elsewhere, and that may be durable before the task's end is. */
static void a_rebuilding_that_is_over_does_not_go_on_for_ever(void **state)
{
    (void)state;
    struct race_world *world = world_make();
    uint64_t rebuild = task_begin(tasks_of(world), TASK_REBUILD, 1000)->id;
    race_settle(world);
    race_restart(world, NODE, true, 0);
    race_settle(world);
    assert_int_equal(task_find(tasks_of(world), rebuild)->state, TASK_DONE);
    race_world_destroy(world);
}

/* It was ordered before the node was started with a repair_rate of 0. */
static void a_repair_that_nobody_carries_out_ends(void **state)
{
    (void)state;
    struct race_world *world = world_create(false);
    uint64_t repair = task_begin(tasks_of(world), TASK_REPAIR, 1000)->id;
    race_settle(world);
    race_restart(world, NODE, true, 0);
    race_wait(world, 1);
    assert_int_equal(task_find(tasks_of(world), repair)->state, TASK_FAILED);
    assert_int_equal(task_find(tasks_of(world), repair)->error, ERR_CONFIGURATION);
    race_world_destroy(world);
}

static void what_has_ended_awaits_nobody_and_says_as_much_as_there_is_room_for(void **state)
{
    (void)state;
    char text[TASK_TEXT_BYTES + 1] = {0};
    struct tasks tasks;
    tasks_init(&tasks, 1);
    struct task *task = task_begin(&tasks, TASK_REPAIR, 1000);
    task->awaited = slice_of_text("n2");
    task_end(&tasks, task, 2000, ERR_IO, memset(text, 'x', TASK_TEXT_BYTES));
    assert_string_equal(task->text, text + 1);
    assert_int_equal(task->awaited.size, 0);
    assert_true(task_kind_resumes(TASK_REPAIR));
    assert_false(task_kind_resumes(TASK_FLUSH));
    assert_false(task_kind_resumes(TASK_NONE));
}

static void what_goes_on_after_a_start_counts_anew_and_what_is_over_keeps_its_count(void **state)
{
    (void)state;
    struct race_world *world = world_make();
    const uint64_t large = UINT64_C(1) << 40;
    task_begin(tasks_of(world), TASK_SNAPSHOT, 1000);
    struct task *running = task_begin(tasks_of(world), TASK_VERIFY, 1000);
    struct task *over = task_begin(tasks_of(world), TASK_VERIFY, 1000);
    struct tasks loaded;
    task_advance(running, 3, 10);
    task_advance(over, large + 10, large + 11);
    over->found = large + 7;
    over->mended = large + 6;
    over->is_aborted = true;
    task_end(tasks_of(world), over, 2000, ERR_CANCELLED, NULL);
    race_settle(world);
    tasks_init(&loaded, 9);
    assert_int_equal(tasks_load(&loaded, race_engine(world, NODE), 5000), COLUMBA_OK);
    assert_true(loaded.is_changed); /* that the snapshot has ended is to be written */
    assert_int_equal(task_find(&loaded, running->id)->done, 0);
    assert_int_equal(task_find(&loaded, running->id)->resumed_ms, 5000);
    assert_ptr_equal(task_running(&loaded, TASK_VERIFY), task_find(&loaded, running->id));
    over = task_find(&loaded, over->id);
    const uint64_t told[] = {over->state, over->begun_ms, over->ended_ms, over->done,
                             over->total, over->found,    over->mended};
    const uint64_t expected[] = {TASK_ABORTED, 1000,      2000,     large + 10,
                                 large + 11,   large + 7, large + 6};
    assert_memory_equal(told, expected, sizeof told);
    race_world_destroy(world);
}

static bool row_count(void *context, struct slice key, struct slice row)
{
    (void)key;
    (void)row;
    ++*(unsigned *)context;
    return true;
}

static void a_task_that_makes_room_takes_its_row_along(void **state)
{
    (void)state;
    struct race_world *world = world_make();
    const uint8_t begin = LOCAL_TASK, end = LOCAL_TASK + 1;
    unsigned rows = 0;
    for (unsigned i = 0; i < 3 * TASKS_MAX; i++) {
        task_end(tasks_of(world), task_begin(tasks_of(world), TASK_FLUSH, 1), 2, COLUMBA_OK, NULL);
        race_settle(world);
        if (i == 2 * TASKS_MAX) {
            race_restart(world, NODE, true, 0);
        }
    }
    struct engine *engine = race_engine(world, NODE);
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(&begin, 1),
                                     .end = slice_of(&end, 1),
                                     .visit = row_count,
                                     .context = &rows};
    assert_int_equal(engine->table->scan(engine, &scan), COLUMBA_OK);
    assert_int_equal(rows, TASKS_MAX);
    race_world_destroy(world);
}

/* Of a newer version, say. */
static void a_row_that_is_no_task_is_passed_over(void **state)
{
    (void)state;
    static const struct {
        uint8_t format, kind, state;
        size_t bytes;
    } rows[] = {{1, TASK_FLUSH, TASK_DONE, TASK_ROW_MAX_BYTES},
                {1, 200, TASK_DONE, 55},
                {2, TASK_FLUSH, TASK_DONE, 55},
                {1, TASK_FLUSH, 0, 55},
                {1, TASK_FLUSH, TASK_ABORTED + 1, 55},
                {1, TASK_FLUSH, TASK_DONE, 54},
                {1, TASK_FLUSH, TASK_DONE, TASK_ROW_MAX_BYTES - 1}};
    const unsigned count = sizeof rows / sizeof rows[0];
    struct engine *engine = engine_memory_open(memory_system());
    struct engine_batch *batch = engine->table->batch_create(engine);
    struct tasks tasks;
    for (unsigned i = 0; i < count; i++) {
        const uint8_t row[TASK_ROW_MAX_BYTES] = {rows[i].format, rows[i].kind, rows[i].state};
        const struct key_bytes key = local_sequence_key(LOCAL_TASK, 1 + i);
        engine->table->batch_put(batch, key_slice(&key), slice_of(row, rows[i].bytes));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    tasks_init(&tasks, 1);
    assert_int_equal(tasks_load(&tasks, engine, 1000), COLUMBA_OK);
    for (unsigned i = 0; i < count; i++) {
        assert_int_equal(task_find(&tasks, 1 + i) != NULL, i == count - 1);
    }
    engine->table->batch_destroy(batch);
    engine->table->close(engine);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(progress_never_goes_back),
        cmocka_unit_test(what_is_over_makes_room_the_oldest_first),
        cmocka_unit_test(a_crash_ends_what_cannot_go_on),
        cmocka_unit_test(a_rebuilding_that_is_over_does_not_go_on_for_ever),
        cmocka_unit_test(a_repair_that_nobody_carries_out_ends),
        cmocka_unit_test(what_has_ended_awaits_nobody_and_says_as_much_as_there_is_room_for),
        cmocka_unit_test(what_goes_on_after_a_start_counts_anew_and_what_is_over_keeps_its_count),
        cmocka_unit_test(a_task_that_makes_room_takes_its_row_along),
        cmocka_unit_test(a_row_that_is_no_task_is_passed_over),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
