/*
 * Tasks: what takes long has an id and says how far it is; what a crash interrupts goes on under
 * the same id, or says that it did not get done.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/core/machine/tasks.h"
#include "node/core/core.h"
#include "race_world.h"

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(progress_never_goes_back),
        cmocka_unit_test(what_is_over_makes_room_the_oldest_first),
        cmocka_unit_test(a_crash_ends_what_cannot_go_on),
        cmocka_unit_test(a_rebuilding_that_is_over_does_not_go_on_for_ever),
        cmocka_unit_test(a_repair_that_nobody_carries_out_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
