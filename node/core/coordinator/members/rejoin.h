/*
 * A member who returns. Only current members are notified of a deletion, so the inbox of a user who
 * was out still counts what was deleted meanwhile. The coordinator of the addition looks these
 * messages up and records them as deleted in the inbox.
 *
 *   for each returning user: inbox row read -> its unread messages read -> deleted ones written
 *                                                ^-------------------------------'
 *
 * It runs after the addition is stored: an earlier deletion is found here, and a later one is
 * fanned out to the user. It is best effort. After a failure the count stays too high until the
 * user reads the conversation.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_REJOIN_H
#define COLUMBA_NODE_CORE_COORDINATOR_REJOIN_H

#include "node/core/machine/op.h"

/* For op->act, which is written and answered. Takes op->request. `next` is always called. */
void rejoin_catch_up(struct core *core, struct op *op, op_next *next);

#endif
