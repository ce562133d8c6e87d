/*
 * The last batch that wrote to a table of a partition. A read of the store that began after the
 * batch `durable` has missed no write if this is at most `durable`, and only then may its result be
 * cached.
 *
 * Partitions share stripes, and a write that its step takes back still counts. The answer may
 * therefore be too high, which costs a cache miss, but it is never too low.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_LAST_WRITES_H
#define COLUMBA_NODE_CORE_MACHINE_LAST_WRITES_H

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "node/store/row/key.h"

struct last_writes {
    uint64_t *batches; /* by stripe */
    uint64_t floor;    /* any row may have been written in this batch */
    uint32_t mask;
};

/* Sized for a node that keeps about so many conversations in use. Returns -1 without memory. */
int last_writes_init(struct last_writes *writes, struct memory *memory, uint32_t conversations);
void last_writes_clear(struct last_writes *writes, struct memory *memory);

/* Stands for a table: the writes that change a conversation's fingerprint. */
#define LAST_WRITES_FINGERPRINT 0u

/* Ids are hashes already. A partition's tables never share a stripe. Fingerprints have half of the
 * stripes, because an answer that is too high costs their read a second round. */
static inline uint32_t last_writes_stripe(const struct last_writes *writes,
                                          const uint8_t *partition, uint8_t table)
{
    return (2 * (bytes_get_u32_be(partition) + table) + (table == LAST_WRITES_FINGERPRINT)) &
           writes->mask;
}

static inline void last_writes_note_table(struct last_writes *writes, const uint8_t *partition,
                                          uint8_t table, uint64_t batch)
{
    const uint32_t stripe = last_writes_stripe(writes, partition, table);
    COLUMBA_ASSERT(batch >= writes->batches[stripe]);
    writes->batches[stripe] = batch;
}

/* The row with this key is merged or dropped in `batch`. */
static inline void last_writes_note(struct last_writes *writes, const uint8_t *key, uint64_t batch)
{
    last_writes_note_table(writes, key + sizeof(uint64_t), key[KEY_PREFIX_BYTES - 1], batch);
}

/* Of the tables from `first` to `last`. 0: none was written. */
uint64_t last_writes_get(const struct last_writes *writes, const struct id *partition,
                         uint8_t first, uint8_t last);

#endif
