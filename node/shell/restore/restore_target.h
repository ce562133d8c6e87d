/*
 * The store that a restore fills. It takes the merged rows of each range without what was erased
 * or barred since the backup, and stops before the disk is full.
 *
 * The first error of a write stays in `error`, and nothing is written after it.
 */
#ifndef COLUMBA_NODE_SHELL_RESTORE_TARGET_H
#define COLUMBA_NODE_SHELL_RESTORE_TARGET_H

#include "node/shell/backup/bar_ledger.h"
#include "node/shell/backup/erasure_ledger.h"
#include "node/shell/restore/restore.h"
#include "node/shell/restore/restore_plan.h"
#include "node/shell/restore/restore_ring.h"
#include "node/store/row/key.h"

/* Set the first six fields. */
struct restore_target {
    const struct restore_options *options;
    const struct erasure_ledger *erasures;
    const struct bar_ledger *bars;
    const struct restore_ring *ring;
    uint16_t self;
    struct engine *engine;
    struct engine_batch *batch;
    struct arena changed_row;
    uint64_t table_bytes; /* of the rows in the open table */
    uint64_t rows;
    uint64_t bytes;
    enum columba_error error;
};

/* Once for each group of parts that are open together. ERR_NO_MEMORY. */
enum columba_error restore_target_begin(struct restore_target *target);
/* Makes all durable, unless `error` says that the group has failed. */
enum columba_error restore_target_end(struct restore_target *target, enum columba_error error);

/* Merges the range from these stores. */
enum columba_error restore_target_merge(struct restore_target *target,
                                        const struct restore_range *range,
                                        struct engine *const *engines, size_t count);
/* So that a later import cannot bring back what was written between the backup and an erasure. */
void restore_target_mark_erasures(struct restore_target *target);
/* Into the store itself, so that the node never serves without them. */
void restore_target_repeat_bars(struct restore_target *target);
/* Writes only if this node is one of the row's replicas. */
void restore_target_write(struct restore_target *target, struct slice key, struct slice row);
/* A row of the local space. */
void restore_target_put(struct restore_target *target, struct slice key, struct slice value);

#endif
