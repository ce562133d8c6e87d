/*
 * Sets up jemalloc, which replaces the C library's allocator in columbad. Caches that evict all the
 * time fragment glibc's heap, whose searches then take a twelfth of a node's CPU.
 */
#include <jemalloc/jemalloc.h>
#include <malloc.h>
#include <pthread.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/* jemalloc's default. With any positive time, it returns an oversize block at once. */
#define OVERSIZE_DECAY_MS 10000

/* Caches are entered at random, so huge pages save page walks. One arena wastes few of them, and
 * lets any thread reuse what another has freed. Returning free pages would split most of the
 * huge ones, so only memory_watch.c does that. MALLOC_CONF overrides these. */
const char *malloc_conf = "thp:always,narenas:1,dirty_decay_ms:-1";

/* Blocks of 8 MiB and more get an arena of their own, which is created on first use. They are
 * arrays that double, so nothing would reuse a freed one. This gives every arena but the first a
 * decay time, whatever MALLOC_CONF says. If it fails, the blocks stay until memory_watch.c trims.
 */
__attribute__((constructor)) static void oversize_decay_enable(void)
{
    ssize_t decay_ms = OVERSIZE_DECAY_MS;
    (void)mallctl("arenas.dirty_decay_ms", NULL, NULL, &decay_ms, sizeof decay_ms);
}

/* Takes the place of glibc's, for memory_watch.c. */
int malloc_trim(size_t pad)
{
    (void)pad;
    _Static_assert(MALLCTL_ARENAS_ALL == 4096, "the name below holds it");
    return mallctl("arena.4096.purge", NULL, NULL, NULL, 0) == 0;
}

/* jemalloc makes the two calls below while it holds a lock. libfaketime, which sets a node's clock
 * in columba-cluster, would allocate memory in them and hang the node. So they bypass it. */
int clock_read_real(clockid_t clock, struct timespec *out_now) __asm__("__real_clock_gettime");
int clock_read(clockid_t clock, struct timespec *out_now) __asm__("__wrap_clock_gettime");
int condition_init_real(pthread_cond_t *condition,
                        const pthread_condattr_t *attributes) __asm__("__real_pthread_cond_init");
int condition_init(pthread_cond_t *condition,
                   const pthread_condattr_t *attributes) __asm__("__wrap_pthread_cond_init");

int clock_read(clockid_t clock, struct timespec *out_now)
{
    if (clock == CLOCK_MONOTONIC_COARSE) {
        return (int)syscall(SYS_clock_gettime, clock, out_now);
    }
    return clock_read_real(clock, out_now);
}

int condition_init(pthread_cond_t *condition, const pthread_condattr_t *attributes)
{
    if (attributes == NULL) {
        /* NOLINTNEXTLINE(cert-fio38-c): glibc initialises a default one with the same zeros */
        *condition = (pthread_cond_t)PTHREAD_COND_INITIALIZER;
        return 0;
    }
    return condition_init_real(condition, attributes);
}
