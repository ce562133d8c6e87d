/*
 * Purging a wide row: its removed and expired cells go long before the garbage task would take
 * them, because they fill the row. Two cells make that safe (coordinator/rows/wide_purge.h):
 *
 *   FENCE    the replica accepts no new LAST or ELEMENT cell up to this timestamp
 *   HORIZON  this version has all LAST and ELEMENT cells up to this timestamp that are alive
 *
 * A merge takes such cells only from the versions with the highest horizon. So a stale version
 * brings nothing back, although the tombstones are gone. The merge is still a join: a cell that
 * loses to another has the lower timestamp, so every horizon that hides the winner hides it too.
 */
#ifndef COLUMBA_NODE_STORE_ROW_PURGE_H
#define COLUMBA_NODE_STORE_ROW_PURGE_H

#include "base/cluster_format.h"
#include "node/store/row/row.h"

/* A FENCE or HORIZON cell. */
#define PURGE_CELL_BYTES 11U

/* 0: the row has none. */
struct purge_marks {
    uint64_t fence; /* never below the horizon */
    uint64_t horizon;
};

/* Of a wide row, which may be empty. */
struct purge_marks purge_marks_of(struct slice row);

static inline bool cell_can_be_purged(const struct cell *cell)
{
    return cell->column == COLUMN_WIDE_LAST || cell->column == COLUMN_WIDE_ELEMENT;
}

/* Whether it is such a cell, and was removed or has expired by then. */
bool cell_is_dead_by(const struct cell *cell, uint64_t unix_ms);
/* Whether a wide row has a column of any rule that was not removed, and has not expired by then. */
bool row_has_live_column(struct slice row, uint64_t unix_ms);

/* Whether the fragment adds nothing behind the row's fence. A retry whose cells are there passes.
 */
bool purge_fence_allows(struct slice row, struct slice fragment);

struct purge_need {
    struct slice fragment; /* that is to fit the row */
    size_t most_bytes;     /* row_growth_max */
    uint64_t unix_ms;      /* by which cells have expired */
};

/* A horizon that makes room for the fragment; 0 if it fits already. The newest half of the spare
 * tombstones stays, so that writes under way are rarely behind the fence. ERR_TOO_LARGE: the live
 * cells leave no room. Other errors are those of row_merge. */
enum columba_error purge_horizon_choose(struct slice row, const struct purge_need *need,
                                        struct arena *arena, uint64_t *out_horizon);

/* An imported row may be unrelated to the stored one, so its horizon must not remove what it knows
 * nothing of. Adds to it the stored cells behind its horizon, except the elements of its own sets.
 * Errors are those of row_merge. */
enum columba_error purge_import(struct slice stored, struct slice *imported, struct arena *arena);

struct slice purge_fence_make(uint64_t fence, uint8_t buffer[1 + PURGE_CELL_BYTES]);
/* False if another purge, or a deletion of the row, has gone at least that far. */
bool purge_is_due(struct slice row, uint64_t horizon);
/* The row without its dead cells up to a horizon that is due. Empty: no memory. */
struct slice purge_apply(struct slice row, uint64_t horizon, uint64_t unix_ms, struct arena *arena);

#endif
