/*
 * What a replica knows of its WIDE rows without reading them, so that most puts need no read
 * (docs/internals/design/storage.md). Every merge is noted here, however it arrives. Once
 * task/watch_load.h has added what was stored before the start, this holds for each row that is not
 * *watched*:
 *
 *   1. It was not deleted permanently.
 *   2. Its timestamps and its generation are at most its stripe's, or at most the floor.
 *   3. It was below WATCH_LARGE_BYTES when a put last read it, and in each merge since.
 *
 * Of a partition it knows whether it may have covers (store/row/cover.h), and bounds of the
 * timestamps in its covers and in its rows.
 *
 * Rows and partitions share bits and stripes, and a merge that its step takes back still counts.
 * That costs reads, but never hides anything.
 *
 * A bit is stored in the commit of the merge that sets it, and is never cleared:
 * LOCAL_META "watched" [bit u32] -> [1]. The stripes are not stored. Instead the store's bound of
 * ids (store/engine/id_bound.h) stays within WATCH_LEAD_MS of them, and gives the next floor.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_ROWS_ROW_WATCH_H
#define COLUMBA_NODE_CORE_MACHINE_ROWS_ROW_WATCH_H

#include "base/limits.h"
#include "base/memory.h"
#include "node/store/row/key.h"

struct core;

/* 1 MiB. With a million watched rows, one more put in nine is read. */
constexpr uint32_t WATCH_BITS = 1U << 23;
/* Two rows of a stripe cost a read only if their puts arrive out of order. */
constexpr uint32_t WATCH_STRIPES = 1U << 14;
constexpr size_t WATCH_LARGE_BYTES = WIDE_ROW_MAX_BYTES / 8;
/* A row with a timestamp that is further ahead is watched, so it does not hold up its stripe. */
constexpr uint64_t WATCH_LEAD_MS = REPLICA_CLOCK_AHEAD_MAX_MS;

struct partition_stripe {
    uint64_t rows;
    uint64_t covers;
};

struct row_watch {
    uint8_t *bits;
    uint64_t *stripes;
    struct partition_stripe *partitions;
    uint64_t floor_ms;
    uint64_t bound_ms; /* what the store's bound of ids must reach with the open batch */
    uint64_t draws;
    uint64_t misses; /* how often it was consulted before it was complete */
    bool is_complete;
};

/* Returns -1 without memory. */
int row_watch_init(struct row_watch *watch, struct memory *memory, uint64_t ids_bound_ms);
void row_watch_clear(struct row_watch *watch, struct memory *memory);

/* Whether it is complete. Asking often enough has it completed. */
bool row_watch_consult(struct core *core);
bool row_watch_may_have_covers(struct core *core, const struct id *partition);
/* No WIDE row of the partition has a later timestamp or generation. UINT64_MAX: unknown. */
uint64_t row_watch_latest(const struct row_watch *watch, const struct id *partition);

/* A version of a row of any table is stored, or joins the open batch. False: no memory. */
[[nodiscard]] bool row_watch_note(struct core *core, struct slice key, struct slice row);
/* The row has at most so many bytes. False: no memory. */
[[nodiscard]] bool row_watch_note_size(struct core *core, struct slice key, size_t bytes);
/* Whether a read of the row would find no reason to reject the mutation, and no loss to report. It
 * says no at random too, to notice a row that grows towards `most_bytes`. */
bool row_watch_spares_read(struct core *core, struct slice key, struct slice mutation,
                           size_t most_bytes);

/* The local key of a bit. That of WATCH_BITS is behind all others. */
struct key_bytes row_watch_key(uint32_t bit);
/* Sets the bit of a stored key, and returns it. WATCH_BITS: the key is malformed. */
uint32_t row_watch_restore(struct row_watch *watch, struct slice key);

#endif
