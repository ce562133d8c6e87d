/*
 * The names in a membership event. They are read from the members' rows when the event is
 * delivered, so no record holds a name that an erasure would have to find.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_SYNC_NAMES_H
#define COLUMBA_NODE_CORE_COORDINATOR_SYNC_NAMES_H

#include "node/core/coordinator/sync/sync.h"

/* Gives the items that await this CHANGE row its act, if it has one. False: no memory. */
bool sync_act_take(struct op *op, const struct id *conversation, const struct packed_row *row);
bool sync_names_are_due(const struct sync_item *item);
/* Reads the rows of the item's users; `done` is called with op->status. */
void sync_names_read(struct core *core, struct op *op, const struct sync_item *item, op_next *done);
/* Takes the names from that read. False: no memory. */
bool sync_names_take(struct op *op, struct sync_item *item);

#endif
