/*
 * May a member's watermark, of what was delivered or read, be set to an id? It must not lie ahead
 * of the conversation's newest message: what came later with a lower id would count as delivered or
 * read before anybody got it.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_WATERMARK_H
#define COLUMBA_NODE_CORE_COORDINATOR_WATERMARK_H

#include "node/core/machine/op.h"

/* Reads the newest message unless it is cached, once for all who ask at the same time. `next` is
 * called with op->status: OK, UNKNOWN_MESSAGE, or why it could not be found out. */
void watermark_check(struct core *core, struct op *op, const struct id *conversation,
                     const struct id *up_to, op_next *next);

#endif
