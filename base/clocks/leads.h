/*
 * Ids and timestamps that lead the clock, by a key: what must still be exceeded although the time
 * has not got there. A value needs no entry once the clock has passed it and cannot step back.
 *
 * It is set-associative. A full set drops the value that the clock will pass first.
 */
#ifndef COLUMBA_BASE_CLOCKS_LEADS_H
#define COLUMBA_BASE_CLOCKS_LEADS_H

#include "base/id.h"

#define LEADS_SETS 64U
#define LEADS_WAYS 4U

struct lead {
    uint64_t key;
    struct id value; /* begins with 48 bits of Unix milliseconds */
};

/* All zero: empty. */
struct leads {
    struct lead sets[LEADS_SETS][LEADS_WAYS];
};

/* Keys are hashes already. This is a conversation's. */
static inline uint64_t leads_key(const struct id *conversation)
{
    return bytes_get_u64_be(conversation->bytes + 8);
}

/* The highest value noted for the key; zero: none. */
struct id leads_find(const struct leads *leads, uint64_t key);
/* Ignores a value whose time is before `from_ms` or after `until_ms`, and forgets those after
 * `until_ms`, which were noted by a wrong clock. */
void leads_note(struct leads *leads, uint64_t key, const struct id *value, uint64_t from_ms,
                uint64_t until_ms);

#endif
