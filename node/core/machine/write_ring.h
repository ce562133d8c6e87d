/*
 * The tokens of this replica's last writes, committed together with them. Only those writes can be
 * uneven without anybody knowing, so a node that has crashed doubts them instead of all its ranges
 * (machine/doubts.h).
 *
 *   key    LOCAL_META "written" [slot u8]
 *   row    [format u8]([token u64])*
 *
 * Each start fills the slots from the first. Rows of earlier starts only add needless doubts. The
 * scrub's row says whether the last start kept the ring (task/repair/scrub_row.h).
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_WRITE_RING_H
#define COLUMBA_NODE_CORE_MACHINE_WRITE_RING_H

#include "base/cluster_format.h"
#include "node/core/core.h"

#define WRITE_RING_ROW_FORMAT 1U
#define WRITE_RING_SLOTS 256U
/* Each commit rewrites the newest row, so rows are short. */
#define WRITE_RING_ROW_TOKENS 32U
#define WRITE_RING_TOKENS ((uint64_t)WRITE_RING_SLOTS * WRITE_RING_ROW_TOKENS)

struct write_ring {
    uint64_t count; /* tokens added since the start */
    uint64_t saved; /* those of them that are in a batch */
    uint8_t rows[WRITE_RING_SLOTS][1 + WRITE_RING_ROW_TOKENS * sizeof(uint64_t)];
};

/* With each write that is gathered, unless it is a repair: that makes nothing uneven. */
void write_ring_add(struct core *core, uint64_t token);
void write_ring_batch_close(struct core *core);
/* Raises a doubt for each stored token. ERR_CORRUPT: some may be missing. */
enum columba_error write_ring_doubt(struct core *core, struct engine *engine);

#endif
