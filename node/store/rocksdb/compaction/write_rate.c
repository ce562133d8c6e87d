#include "node/store/rocksdb/compaction/write_rate.h"

#include <errno.h>
#include <time.h>

#include "base/assert.h"

#define NS_PER_S UINT64_C(1000000000)
/* Short steps: what one step allows is written at once, and must not be a burst itself. */
#define STEPS_PER_S 250u

void write_rate_init(struct write_rate *rate, uint64_t bytes_per_s)
{
    COLUMBA_ASSERT(bytes_per_s >= STEPS_PER_S);
    *rate = (struct write_rate){.mutex = PTHREAD_MUTEX_INITIALIZER,
                                .bytes_per_s = bytes_per_s,
                                .slowdown = 1,
                                .divisor = 1,
                                .speedup = 1};
}

void write_rate_clear(struct write_rate *rate)
{
    pthread_mutex_destroy(&rate->mutex);
}

/* Builtins, because C++ reads the struct too and has no _Atomic keyword. */
void write_rate_set(struct write_rate *rate, uint64_t bytes_per_s)
{
    COLUMBA_ASSERT(bytes_per_s >= STEPS_PER_S);
    __atomic_store_n(&rate->bytes_per_s, bytes_per_s, __ATOMIC_RELAXED);
}

void write_rate_slow_down(struct write_rate *rate, uint64_t slowdown)
{
    COLUMBA_ASSERT(slowdown >= 1);
    __atomic_store_n(&rate->slowdown, slowdown, __ATOMIC_RELAXED);
}

void write_rate_divide(struct write_rate *rate, uint64_t divisor)
{
    COLUMBA_ASSERT(divisor >= 1);
    __atomic_store_n(&rate->divisor, divisor, __ATOMIC_RELAXED);
}

void write_rate_speed_up(struct write_rate *rate, uint64_t speedup)
{
    COLUMBA_ASSERT(speedup >= 1);
    __atomic_store_n(&rate->speedup, speedup, __ATOMIC_RELAXED);
}

uint64_t write_rate_get(const struct write_rate *rate)
{
    return __atomic_load_n(&rate->bytes_per_s, __ATOMIC_RELAXED);
}

uint64_t write_rate_piece_bytes(const struct write_rate *rate)
{
    return write_rate_get(rate) / STEPS_PER_S;
}

/* Of the time in which nothing was written one step can be made up for. */
static uint64_t used_after(uint64_t used_ns, uint64_t now_ns, uint64_t piece_ns)
{
    const uint64_t step_ns = NS_PER_S / STEPS_PER_S;
    return (used_ns + step_ns < now_ns ? now_ns - step_ns : used_ns) + piece_ns;
}

uint64_t write_rate_due_ns(struct write_rate *rate, uint64_t now_ns, uint64_t bytes, bool is_urgent)
{
    bytes *= is_urgent ? 1 : __atomic_load_n(&rate->slowdown, __ATOMIC_RELAXED);
    const uint64_t speedup = __atomic_load_n(&rate->speedup, __ATOMIC_RELAXED);
    bytes *= speedup > 1 ? 1 : __atomic_load_n(&rate->divisor, __ATOMIC_RELAXED);
    const uint64_t piece_ns = bytes * NS_PER_S / write_rate_get(rate) / speedup;
    pthread_mutex_lock(&rate->mutex);
    rate->all_ns = used_after(rate->all_ns, now_ns, piece_ns);
    if (is_urgent) {
        rate->urgent_ns = used_after(rate->urgent_ns, now_ns, piece_ns);
    }
    const uint64_t due_ns = is_urgent ? rate->urgent_ns : rate->all_ns;
    pthread_mutex_unlock(&rate->mutex);
    return due_ns;
}

void write_rate_wait(struct write_rate *rate, uint64_t bytes, bool is_urgent)
{
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    const uint64_t now_ns = (uint64_t)time.tv_sec * NS_PER_S + (uint64_t)time.tv_nsec;
    const uint64_t due_ns = write_rate_due_ns(rate, now_ns, bytes, is_urgent);
    if (due_ns <= now_ns) {
        return;
    }
    time = (struct timespec){.tv_sec = (time_t)((due_ns - now_ns) / NS_PER_S),
                             .tv_nsec = (long)((due_ns - now_ns) % NS_PER_S)};
    while (nanosleep(&time, &time) != 0 && errno == EINTR) {
    }
}
