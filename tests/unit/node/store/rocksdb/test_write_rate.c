/* Flushes and compactions keep to their rate, and none of them is left waiting. */
#include <signal.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
#include <errno.h>

#include "engine_disk.h"
#include "node/store/engine/write_pressure.h"
#include "node/store/rocksdb/compaction/compaction_pace.h"
#include "node/store/rocksdb/compaction/write_rate.h"
#include "tests/unit/support/wrap.h"

#define NS_PER_MS UINT64_C(1000000)
#define BEGIN_NS (1000 * NS_PER_MS)
#define PIECE_BYTES 1000u /* a millisecond */

static void a_pause_is_not_made_up_for_by_a_burst(void **state)
{
    (void)state;
    struct write_rate rate;
    unsigned at_once = 0;
    write_rate_init(&rate, 1000 * PIECE_BYTES);
    while (write_rate_due_ns(&rate, BEGIN_NS, PIECE_BYTES, false) <= BEGIN_NS) {
        at_once += PIECE_BYTES;
    }
    assert_int_equal(at_once, write_rate_piece_bytes(&rate));
    write_rate_clear(&rate);
}

static void a_flush_has_the_whole_rate_and_a_compaction_makes_up_for_it(void **state)
{
    (void)state;
    struct write_rate rate;
    uint64_t due_ns[2] = {BEGIN_NS, BEGIN_NS};
    unsigned pieces[2] = {0};
    write_rate_init(&rate, 1000 * PIECE_BYTES);
    while (due_ns[0] < BEGIN_NS + 2000 * NS_PER_MS) {
        const bool is_flush = pieces[1] < 1000 && due_ns[1] <= due_ns[0];
        const uint64_t now_ns = due_ns[is_flush];
        const uint64_t next_ns = write_rate_due_ns(&rate, now_ns, PIECE_BYTES, is_flush);
        due_ns[is_flush] = next_ns > now_ns ? next_ns : now_ns;
        pieces[is_flush]++;
    }
    assert_in_range(due_ns[1] - BEGIN_NS, 990 * NS_PER_MS, 1000 * NS_PER_MS);
    assert_in_range(pieces[0] + pieces[1], 2000, 2010);
    write_rate_clear(&rate);
}

static void compaction_yields_until_it_falls_behind_and_a_flush_never_does(void **state)
{
    (void)state;
    static const struct {
        struct compaction_backlog backlog;
        uint64_t piece_ms;
    } cases[] = {{{-16, 0}, 4}, {{2, 1}, 4}, {{3, 1}, 3}, {{9, 1}, 1}, {{40, 1}, 1}, {{-9, 2}, 1}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct write_rate rate;
        write_rate_init(&rate, 1000 * PIECE_BYTES);
        write_rate_slow_down(&rate, compaction_slowdown(cases[i].backlog));
        assert_int_equal(write_rate_due_ns(&rate, 0, PIECE_BYTES, false),
                         cases[i].piece_ms * NS_PER_MS);
        assert_int_equal(write_rate_due_ns(&rate, 0, PIECE_BYTES, true), NS_PER_MS);
        write_rate_clear(&rate);
    }
}

static void flushes_yield_to_reads_until_there_is_write_pressure(void **state)
{
    (void)state;
    struct write_rate rate;
    write_rate_init(&rate, 1000);
    write_rate_divide(&rate, 3);
    assert_int_equal(write_rate_due_ns(&rate, 0, 100, true), 300000000);
    write_rate_speed_up(&rate, 2);
    assert_int_equal(write_rate_due_ns(&rate, 0, 100, true), 350000000);
    write_rate_clear(&rate);
}

static void write_pressure_raises_the_rate(void **state)
{
    (void)state;
    static const uint32_t speedups[][2] = {{0, 1}, {1, 2}, {300, 4}, {WRITE_PRESSURE_MAX, 8}};
    for (size_t i = 0; i < sizeof speedups / sizeof *speedups; i++) {
        struct write_rate rate;
        write_rate_init(&rate, 1000 * PIECE_BYTES);
        write_rate_speed_up(&rate, write_pressure_speedup(speedups[i][0]));
        assert_int_equal(write_rate_due_ns(&rate, 0, PIECE_BYTES, false),
                         NS_PER_MS / speedups[i][1]);
        write_rate_clear(&rate);
    }
}

static uint64_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (uint64_t)now.tv_sec * 1000 + (uint64_t)now.tv_nsec / NS_PER_MS;
}

static void table_write(struct engine *engine, size_t bytes)
{
    static uint8_t value[256 * KIB];
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, slice_of_text("key"), noise_bytes(value, bytes, 0));
    assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
    assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
    engine->table->batch_destroy(batch);
}

static void a_store_writes_its_tables_at_that_rate(void **state)
{
    (void)state;
    engine_bytes_per_s = 1 * MIB;
    struct engine *engine = opened();
    const uint64_t began_ms = now_ms();
    table_write(engine, 256 * KIB);
    assert_in_range(now_ms() - began_ms, 240, UINT32_MAX);
    engine->table->close(engine);
}

/* Every fourth flush begins a compaction, which ends at about the time at which the next does. */
static void flushes_and_compactions_that_wait_side_by_side_all_end(void **state)
{
    (void)state;
    engine_bytes_per_s = 1 * MIB;
    alarm(60);
    struct engine *engine = opened();
    for (unsigned i = 0; i < 200; i++) {
        table_write(engine, (4 + i % 7) * KIB);
    }
    engine->table->close(engine);
    alarm(0);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

static void signal_pass(int number)
{
    (void)number;
}

static void a_signal_does_not_cut_a_wait_short(void **state)
{
    (void)state;
    struct write_rate rate;
    write_rate_init(&rate, 1000 * PIECE_BYTES);
    sigaction(SIGALRM, &(struct sigaction){.sa_handler = signal_pass}, NULL);
    const uint64_t began_ms = now_ms();
    setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_usec = 10000}, NULL);
    write_rate_wait(&rate, 60 * PIECE_BYTES, false);
    assert_true(now_ms() - began_ms >= 50);
    setitimer(ITIMER_REAL, &(struct itimerval){0}, NULL);
    signal(SIGALRM, SIG_DFL);
    write_rate_clear(&rate);
}

static void a_flush_does_not_wait_for_what_compactions_owe(void **state)
{
    (void)state;
    struct write_rate rate;
    const uint64_t began_ms = now_ms();
    write_rate_init(&rate, 1000 * PIECE_BYTES);
    write_rate_due_ns(&rate, began_ms * NS_PER_MS, 30000 * PIECE_BYTES, false);
    write_rate_wait(&rate, PIECE_BYTES, true);
    assert_true(now_ms() - began_ms < 29000);
    write_rate_clear(&rate);
}

static _Thread_local struct timespec *slept; /* NULL: it sleeps indeed */

/* A signal ends it with seven nanoseconds left. */
WRAP(int, nanosleep, (const struct timespec *time, struct timespec *left))
{
    if (slept == NULL) {
        return __real_nanosleep(time, left);
    }
    *slept++ = *time;
    errno = EINTR;
    *left = (struct timespec){.tv_nsec = 7};
    return slept[-1].tv_sec > 0 ? -1 : 0;
}

static void a_wait_of_minutes_lasts_until_its_time_and_goes_on_with_what_is_left(void **state)
{
    (void)state;
    struct timespec sleeps[3];
    struct write_rate rate;
    write_rate_init(&rate, 1000 * PIECE_BYTES);
    assert_int_equal(write_rate_piece_bytes(&rate), 4 * PIECE_BYTES);
    const uint64_t began_ms = now_ms();
    slept = sleeps;
    write_rate_wait(&rate, 4 * PIECE_BYTES, true); /* one step is not waited for */
    assert_in_range(rate.all_ns / NS_PER_MS, began_ms, now_ms());
    rate.all_ns = 0;
    write_rate_wait(&rate, 300754 * PIECE_BYTES, false);
    assert_true(slept == sleeps + 2 && sleeps[1].tv_nsec == 7);
    slept = NULL;
    assert_true(sleeps[0].tv_sec == 300 && sleeps[0].tv_nsec == 750000000);
    write_rate_clear(&rate);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(flushes_yield_to_reads_until_there_is_write_pressure),
        cmocka_unit_test(write_pressure_raises_the_rate),
        cmocka_unit_test(compaction_yields_until_it_falls_behind_and_a_flush_never_does),
        cmocka_unit_test(a_pause_is_not_made_up_for_by_a_burst),
        cmocka_unit_test(a_flush_has_the_whole_rate_and_a_compaction_makes_up_for_it),
        TEST(a_store_writes_its_tables_at_that_rate),
        TEST(flushes_and_compactions_that_wait_side_by_side_all_end),
        cmocka_unit_test(a_signal_does_not_cut_a_wait_short),
        cmocka_unit_test(a_flush_does_not_wait_for_what_compactions_owe),
        cmocka_unit_test(a_wait_of_minutes_lasts_until_its_time_and_goes_on_with_what_is_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
