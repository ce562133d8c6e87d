/*
 * Keeps a receipt from a single recipient whom its sender has blocked. The node that holds the
 * recipient's session reads the rule, so a receipt for an offline user costs no read.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_RECEIPT_SCREEN_H
#define COLUMBA_NODE_CORE_COORDINATOR_RECEIPT_SCREEN_H

#include "node/core/machine/op.h"

/* Passes a receipt with `needs_block_check` to replica_tell. One that cannot be checked is dropped.
 */
void receipt_screen(struct core *core, const struct message_tell *tell);

#endif
