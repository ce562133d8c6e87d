/*
 * A member who returns. Deletions reach former members (members/deletion.h), but an inbox from an
 * import or an older data directory may still count what was deleted while its user was out. The
 * coordinator of the addition looks these messages up and records them as deleted in the inbox.
 *
 *   for each returning user: inbox row read -> its unread messages read -> deleted ones written
 *                                                ^-------------------------------'
 *
 * It runs after the addition is stored, and is best effort.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_REJOIN_H
#define COLUMBA_NODE_CORE_COORDINATOR_REJOIN_H

#include "node/core/machine/op.h"

/* For op->act, which is written and answered. Takes op->request. `next` is always called. */
void rejoin_catch_up(struct core *core, struct op *op, op_next *next);

#endif
