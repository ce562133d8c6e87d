/*
 * A hash table over an array that somebody else keeps: a slot has the place of an entry, counted
 * from 1, or 0 while it is free. Open addressing; nothing is taken out again. The slots are their
 * owner's, and zero to begin with.
 */
#ifndef COLUMBA_BASE_SLOTS_H
#define COLUMBA_BASE_SLOTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/assert.h"

#define SLOTS_ENTRIES_MAX (UINT32_MAX / 4)

struct slots {
    uint32_t *all;
    uint32_t count; /* from slots_needed */
};

/* A power of two, of which they take half at most: a free slot ends each search, and soon. */
static inline uint32_t slots_needed(size_t entries)
{
    COLUMBA_ASSERT(entries <= SLOTS_ENTRIES_MAX);
    uint32_t count = 2;
    while (count < 2 * entries) {
        count *= 2;
    }
    return count;
}

/* The slot of the entry that has this key, or the free one where it belongs. The low bits of the
 * hash are used. */
static inline uint32_t *slots_find(const struct slots *slots, const void *entries,
                                   size_t entry_bytes,
                                   bool (*has_key)(const void *entry, const void *key),
                                   const void *key, uint32_t hash)
{
    for (;; hash++) {
        uint32_t *slot = &slots->all[hash & (slots->count - 1)];
        if (*slot == 0 || has_key((const uint8_t *)entries + (*slot - 1) * entry_bytes, key)) {
            return slot;
        }
    }
}

#endif
