/*
 * Stores a partition's name (node/store/row/partition_row.h) in the mutation of a write to it, so
 * that the name costs no frame and no read, and is wherever the row is.
 *
 * A coordinator remembers the partitions that it has named today, and leaves their names out. The
 * name is purged only after far more than a day without a write, so that memory is never wrong.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_PARTITION_NAMING_H
#define COLUMBA_NODE_CORE_COORDINATOR_PARTITION_NAMING_H

#include "node/core/machine/op.h"

/* A partition that has no slot costs one small row with each write. */
#define NAMED_PARTITIONS_SLOTS 8192U

struct named_partitions {
    uint64_t marks[NAMED_PARTITIONS_SLOTS]; /* a hash of a partition and a day; 0: free */
};

/* The PARTITION row for a write with this timestamp. Empty: no memory. */
struct slice partition_naming_row(const struct core *core, struct slice name, uint64_t stamp,
                                  struct arena *arena);

struct partition_naming {
    struct id partition;
    struct slice name; /* as the client gave it: one that is not the partition's is ignored */
    uint64_t stamp;
    bool is_forced; /* also if the coordinator has stored it today */
};

/* Appends the PARTITION row to the packed rows, if it is needed. `out_mark` is for
 * partition_naming_confirm. False: no memory. */
bool partition_naming_add(struct core *core, struct op *op, const struct partition_naming *naming,
                          struct slice *packed, uint64_t *out_mark);
/* After the operation's write has succeeded. */
void partition_naming_confirm(struct core *core, const struct op *op, uint64_t mark);

#endif
