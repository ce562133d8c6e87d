/*
 * Rows that requests write, packed for a replica.
 */
#ifndef COLUMBA_NODE_CORE_REQUEST_FRAGMENT_H
#define COLUMBA_NODE_CORE_REQUEST_FRAGMENT_H

#include "node/core/machine/op.h"
#include "node/store/row/row.h"

struct admission;

/* A message's row: its content, stamped above the members by whom its sender was judged, and how
 * long it is kept if not for ever. `stamp`: of an earlier attempt that a replica took, where it
 * stays; or 0, and the new one is put there. Empty: no memory. */
struct slice fragment_message(struct core *core, const struct id *message, struct slice content,
                              const struct admission *admission, uint64_t *stamp);
/* A row keyed by one id, with a few cells. Empty: no memory. */
struct slice fragment_small(struct core *core, enum table table, const struct id *clustering,
                            const struct cell *cells, unsigned count);
/* Writes one row with a few cells, or fails the request if there is no memory. */
struct partition;
struct small_write {
    enum table table;
    struct slice clustering; /* at most an id */
    const struct cell *cells;
    unsigned count;
    uint8_t event_kind; /* for the devices of the partition's user; 0: none */
    struct id event_message;
};
void fragment_write(struct core *core, struct op *op, const struct partition *partition,
                    const struct small_write *small, op_next *done);

/* A message's row with one cell, and the row of the change that made it; of a pin also the row
 * that it is found by. `mentions` may be empty. Empty: no memory. */
struct slice fragment_change(struct core *core, const struct id *message, const struct cell *cell,
                             const struct id *change, const struct cell *record,
                             struct slice mentions);

#endif
