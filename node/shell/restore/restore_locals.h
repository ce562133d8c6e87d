/*
 * The local rows of a restored node. Each old node's user logs, outbox and pending events are
 * renumbered as those of an earlier start of this node.
 */
#ifndef COLUMBA_NODE_SHELL_RESTORE_LOCALS_H
#define COLUMBA_NODE_SHELL_RESTORE_LOCALS_H

#include "node/shell/restore/restore_source.h"
#include "node/shell/restore/restore_target.h"

/* Set the first two fields. */
struct restore_locals {
    struct restore_target *target;
    const struct restore_plan *plan;
    uint64_t sequence;     /* of the row that was copied last */
    uint64_t ids_bound_ms; /* the highest of all parts so far */
};

/* Copies those of one part. `start_count` must be that part's alone. */
enum columba_error restore_locals_copy(struct restore_locals *locals,
                                       const struct restore_source *part, uint64_t start_count);
/* Writes the rows that describe the store as a whole. */
void restore_locals_finish(struct restore_locals *locals);

#endif
