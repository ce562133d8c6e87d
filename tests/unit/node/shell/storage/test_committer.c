/*
 * What durability stands on: with `batch` every commit is synced before it is told; with `periodic`
 * a sync comes within the interval, in quiet and under load, and at the end; a failed sync is told.
 */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include <cmocka.h>

#include "base/list.h"
#include "base/memory.h"
#include "node/shell/storage/committer.h"

/* ---- an engine that counts ---- */

struct counting {
    struct engine engine;
    struct engine *inner;
    atomic_uint commits;
    atomic_uint synced_commits;
    atomic_uint syncs;
    atomic_int sync_error;
    atomic_int commit_error;
    atomic_bool commit_stands, sync_stands;
};

static void pause_ms(long ms)
{
    nanosleep(&(struct timespec){.tv_nsec = ms * 1000000}, NULL);
}

static struct counting *counting_of(struct engine *engine)
{
    return container_of(engine, struct counting, engine);
}

static struct engine_batch *counting_batch(struct engine *engine)
{
    struct engine *inner = counting_of(engine)->inner;
    return inner->table->batch_create(inner);
}

static enum columba_error counting_commit(struct engine *engine, struct engine_batch *batch,
                                          bool sync)
{
    struct counting *counting = counting_of(engine);
    counting->commits++;
    counting->synced_commits += sync;
    while (counting->commit_stands) {
        pause_ms(1);
    }
    const enum columba_error error = (enum columba_error)counting->commit_error;
    return error != COLUMBA_OK ? error
                               : counting->inner->table->commit(counting->inner, batch, sync);
}

static enum columba_error counting_sync(struct engine *engine)
{
    struct counting *counting = counting_of(engine);
    counting->syncs++;
    while (counting->sync_stands) {
        pause_ms(1);
    }
    return (enum columba_error)counting->sync_error;
}

/* ---- the wait for the next sync: while it is held, it ends when the test says so ---- */

static struct {
    atomic_bool is_held, is_over;
    _Atomic uint64_t due_ns;
} waiting;

#define AWAIT(condition)                                                                           \
    for (unsigned tries = 0; !(condition); tries++) {                                              \
        assert_true(tries < 20000);                                                                \
        pause_ms(1);                                                                               \
    }

__typeof__(pthread_cond_timedwait) __real_pthread_cond_timedwait, __wrap_pthread_cond_timedwait;
int __wrap_pthread_cond_timedwait(pthread_cond_t *changed, pthread_mutex_t *mutex,
                                  const struct timespec *due)
{
    if (!waiting.is_held) {
        return __real_pthread_cond_timedwait(changed, mutex, due);
    }
    waiting.due_ns = (uint64_t)due->tv_sec * 1000000000u + (uint64_t)due->tv_nsec;
    pthread_mutex_unlock(mutex);
    pause_ms(1);
    pthread_mutex_lock(mutex);
    return due->tv_nsec >= 1000000000 ? EINVAL : waiting.is_over ? ETIMEDOUT : 0;
}

/* ---- one committer and its loop ---- */

static struct engine_table table;
static struct counting counting;
static struct committer committer;
static uv_loop_t loop;
static struct wakeup done;
static uint64_t told_number;
static enum columba_error told_error;
static unsigned told_count;

static void told(void *context)
{
    (void)context;
    told_count += committer_take_done(&committer, &told_number, &told_error);
}

static void start(bool sync_each, uint64_t interval_ms)
{
    counting = (struct counting){.inner = engine_memory_open(memory_system())};
    table = *counting.inner->table;
    table.batch_create = counting_batch;
    table.commit = counting_commit;
    table.sync = counting_sync;
    counting.engine.table = &table;
    told_count = 0;
    uv_loop_init(&loop);
    assert_true(wakeup_open(&done));
    wakeup_start(&done, &loop, told, NULL);
    struct committer_options options = {
        .engine = &counting.engine,
        .sync_each = sync_each,
        .sync_interval_ms = interval_ms,
        .done = &done,
    };
    assert_int_equal(committer_start(&committer, &options), COLUMBA_OK);
    assert_false(committer_take_done(&committer, &told_number, &told_error)); /* nothing is */
}

static void stop(void)
{
    committer_stop(&committer);
    waiting.is_held = waiting.is_over = false;
    uv_close((uv_handle_t *)&done.poll, NULL);
    uv_run(&loop, UV_RUN_DEFAULT);
    wakeup_close(&done);
    uv_loop_close(&loop);
    counting.inner->table->close(counting.inner);
}

static void commit_with(uint64_t number, bool must_sync)
{
    unsigned before = told_count;
    struct engine_batch *batch = committer_filling(&committer);
    table.batch_put(batch, slice_of("key", 3), slice_of("value", 5));
    const size_t bytes = table.batch_bytes(batch);
    const uint64_t before_ns = uv_hrtime();
    committer_hand(&committer, number, must_sync);
    assert_int_equal(committer.handed_rows, 1); /* what was committed before is gone */
    assert_int_equal(committer.handed_bytes, bytes);
    assert_in_range(committer.handed_ns, before_ns, uv_hrtime());
    assert_int_equal(table.batch_count(committer_filling(&committer)), 0);
    while (told_count == before) {
        uv_run(&loop, UV_RUN_ONCE);
    }
    assert_int_equal(told_number, number);
    assert_int_equal(told_error, counting.commit_error);
    assert_int_equal(committer.has_failed, told_error != COLUMBA_OK);
    assert_false(committer.is_busy);
}

static void commit(uint64_t number)
{
    commit_with(number, false);
}

static void a_commit_that_must_be_synced_is_so_in_spite_of_the_interval(void **state)
{
    (void)state;
    start(false, 3600000);
    commit(1);
    assert_int_equal(counting.synced_commits, 0);
    commit_with(2, true);
    assert_int_equal(counting.synced_commits, 1);
    stop();
    assert_int_equal(counting.syncs, 0); /* that one was the first one's too */
}

/* The second one's deadline nearly always lies in another second than its beginning. */
static void no_sync_comes_before_the_interval_is_over(void **state)
{
    (void)state;
    static const uint64_t intervals_ms[] = {3600000, 3600999};
    for (size_t i = 0; i < 2; i++) {
        start(false, intervals_ms[i]);
        commit(1);
        assert_false(committer_take_done(&committer, &told_number, &told_error)); /* once only */
        pause_ms(20);
        assert_int_equal(counting.syncs, 0);
        stop();
        assert_int_equal(counting.syncs, 1);
    }
}

static uint64_t sync_due_ns(void)
{
    waiting.due_ns = 0;
    AWAIT(waiting.due_ns != 0)
    return waiting.due_ns;
}

static void a_later_commit_does_not_put_off_the_sync_of_an_earlier_one(void **state)
{
    (void)state;
    const uint64_t interval_ms = 3600999, before_ns = uv_hrtime();
    waiting.is_held = true;
    start(false, interval_ms);
    commit(1);
    const uint64_t due_ns = sync_due_ns();
    assert_in_range(due_ns - interval_ms * 1000000, before_ns, uv_hrtime());
    commit(2);
    assert_int_equal(sync_due_ns(), due_ns);
    assert_int_equal(counting.syncs, 0);
    waiting.is_over = true;
    AWAIT(counting.syncs == 1)
    waiting.is_over = false;
    commit(3);
    assert_true(sync_due_ns() > due_ns);
    stop();
}

static void every_commit_is_synced_before_it_is_told(void **state)
{
    (void)state;
    start(true, 5);
    for (uint64_t i = 1; i <= 10; i++) {
        commit(i);
        assert_int_equal(counting.synced_commits, i);
    }
    pause_ms(50);
    assert_int_equal(counting.commits, 10);
    assert_int_equal(counting.syncs, 0);
    stop();
}

static void in_quiet_a_sync_comes_after_the_interval_and_only_one(void **state)
{
    (void)state;
    start(false, 20);
    commit(1);
    assert_int_equal(counting.synced_commits, 0);
    for (unsigned tries = 0; counting.syncs == 0; tries++) {
        assert_true(tries < 1000);
        pause_ms(2);
    }
    pause_ms(100);
    assert_int_equal(counting.syncs, 1);
    stop();
    assert_int_equal(counting.syncs, 1);
}

/* Commits that come without a pause leave no moment of quiet for it. */
static void under_load_a_sync_comes_with_every_interval(void **state)
{
    (void)state;
    start(false, 20);
    const uint64_t begun_ns = uv_hrtime();
    unsigned commits = 0;
    while (counting.syncs < 5) {
        commit(++commits);
        assert_true(commits < 2000);
        pause_ms(2);
    }
    /* The committer's first interval began a moment earlier, so four are certain. */
    assert_true(uv_hrtime() - begun_ns >= UINT64_C(4) * 20 * 1000000);
    assert_int_equal(counting.synced_commits, 0);
    stop();
}

static void a_commit_behind_the_interval_brings_its_sync_with_it(void **state)
{
    (void)state;
    waiting.is_held = true;
    start(false, 10);
    commit(1); /* its thread runs */
    const unsigned syncs = counting.syncs;
    pause_ms(12);
    commit(2);
    assert_int_equal(counting.syncs, syncs + 1);
    stop();
}

static void the_end_leaves_nothing_unsynced(void **state)
{
    (void)state;
    start(false, 60000);
    commit(1);
    assert_int_equal(counting.syncs, 0);
    stop();
    assert_int_equal(counting.syncs, 1);
}

static void a_sync_that_fails_is_not_made_good_by_the_batch_that_was_handed_meanwhile(void **state)
{
    (void)state;
    waiting.is_held = true;
    start(false, 3600000);
    commit(1);
    counting.sync_error = ERR_IO;
    counting.sync_stands = counting.commit_stands = true;
    waiting.is_over = true;
    AWAIT(counting.syncs == 1)
    committer_hand(&committer, 2, true);
    counting.sync_stands = false;
    AWAIT(committer_take_done(&committer, &told_number, &told_error))
    counting.commit_stands = false;
    assert_int_equal(told_number, 0);
    assert_true(committer.is_busy);
    AWAIT(committer_take_done(&committer, &told_number, &told_error))
    assert_int_equal(told_number, 2);
    assert_int_equal(told_error, ERR_IO);
    stop();
}

static void a_commit_that_fails_is_told_and_no_sync_follows_it(void **state)
{
    (void)state;
    for (uint64_t interval_ms = 0; interval_ms <= 3600000; interval_ms += 3600000) {
        start(false, interval_ms);
        counting.commit_error = ERR_DISK_FULL;
        commit(1);
        stop();
        assert_int_equal(counting.syncs, 0);
    }
}

static void a_sync_that_is_due_comes_once_and_the_threads_time_is_counted(void **state)
{
    (void)state;
    struct timespec used;
    clockid_t clock;
    start(false, 0);
    commit(1);
    assert_int_equal(counting.syncs, 1);
    commit_with(2, true);
    commit(3);
    assert_int_equal(pthread_getcpuclockid(committer.thread, &clock), 0);
    assert_int_equal(clock_gettime(clock, &used), 0);
    assert_in_range(committer_cpu_us(&committer), 1, used.tv_sec * 1000000 + used.tv_nsec / 1000);
    stop();
    assert_int_equal(counting.syncs, 2);
}

static void a_sync_that_fails_is_told(void **state)
{
    (void)state;
    waiting.is_held = true;
    start(false, 3600000);
    commit(1);
    counting.sync_error = ERR_IO;
    waiting.is_over = true;
    AWAIT((uv_run(&loop, UV_RUN_NOWAIT), told_count == 2))
    assert_int_equal(told_number, 0);
    assert_int_equal(told_error, ERR_IO);
    assert_true(committer.has_failed);
    stop();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_commit_that_must_be_synced_is_so_in_spite_of_the_interval),
        cmocka_unit_test(no_sync_comes_before_the_interval_is_over),
        cmocka_unit_test(a_later_commit_does_not_put_off_the_sync_of_an_earlier_one),
        cmocka_unit_test(every_commit_is_synced_before_it_is_told),
        cmocka_unit_test(in_quiet_a_sync_comes_after_the_interval_and_only_one),
        cmocka_unit_test(under_load_a_sync_comes_with_every_interval),
        cmocka_unit_test(a_commit_behind_the_interval_brings_its_sync_with_it),
        cmocka_unit_test(the_end_leaves_nothing_unsynced),
        cmocka_unit_test(a_sync_that_fails_is_not_made_good_by_the_batch_that_was_handed_meanwhile),
        cmocka_unit_test(a_commit_that_fails_is_told_and_no_sync_follows_it),
        cmocka_unit_test(a_sync_that_is_due_comes_once_and_the_threads_time_is_counted),
        cmocka_unit_test(a_sync_that_fails_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
