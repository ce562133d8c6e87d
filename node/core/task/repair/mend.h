/*
 * Rows in which replicas differ are made alike: they are read from all replicas that are alive
 * (coordinator/read.h), which merges what these hold and writes to those that are behind. Rows of
 * one partition and table are one read, page by page, and all reads go on at the same time.
 *
 *     mend_begin(core, keys, count, asker, done) False: no room for it now
 *     done(core, &mended)                        when all of them have ended
 */
#ifndef COLUMBA_NODE_CORE_TASK_MEND_H
#define COLUMBA_NODE_CORE_TASK_MEND_H

#include <stdbool.h>
#include <stdint.h>

#include "node/core/machine/op.h"
#include "node/store/row/key.h"

struct core;

struct mended {
    op_ref asker;       /* as it was given */
    uint32_t in_vain;   /* reads that found no difference, and folded none away */
    uint32_t repaired;  /* rows that were written to a replica */
    uint32_t refused;   /* keys that are none: somebody makes them up */
    uint32_t failed;    /* reads that did not get all replicas' answers */
    bool leaves_behind; /* another replica's disk is full: it has given, but not taken */
    uint64_t bytes;     /* that all replicas have read */
};
typedef void mend_done(struct core *core, const struct mended *mended);

/* The keys in their order; they need not outlive this. */
bool mend_begin(struct core *core, const struct key_bytes *keys, uint32_t count, op_ref asker,
                mend_done *done);

#endif
