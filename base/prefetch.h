/*
 * A hint that memory is about to be used. A node's tables are larger than the processor's caches
 * and are entered at random: whoever knows a place early has it fetched while other work is done.
 */
#ifndef COLUMBA_BASE_PREFETCH_H
#define COLUMBA_BASE_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

#define CACHE_LINE_BYTES 64U

/* Any address will do: nothing is read. */
static inline void prefetch(const void *address)
{
    __builtin_prefetch(address);
    /* Otherwise GCC deletes the call of a function that only prefetches, as having no effect. */
    __asm__ volatile("");
}

static inline void prefetch_bytes(const void *address, size_t size)
{
    for (size_t at = 0; at < size; at += CACHE_LINE_BYTES) {
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): it may lie outside any object */
        prefetch((const void *)((uintptr_t)address + at));
    }
}

/* A prefetch waits for its page walk, which is slow in a virtual machine. Walks overlap only if
 * their instructions are close together, so the first pass does nothing else. */
static inline void prefetch_each(const void *const *addresses, size_t count, size_t size)
{
    for (size_t i = 0; i < count; i++) {
        prefetch(addresses[i]);
    }
    for (size_t i = 0; i < count; i++) {
        prefetch_bytes(addresses[i], size);
    }
}

#endif
