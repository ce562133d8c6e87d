/*
 * What users ask of the registers and rows of encrypted groups (proto/sharing.h): these are for the
 * conversation's members alone.
 */
#ifndef COLUMBA_NODE_CORE_REQUEST_SHARED_H
#define COLUMBA_NODE_CORE_REQUEST_SHARED_H

#include "node/core/machine/op.h"
#include "proto/sharing.h"

/* `next` is called with op->status as by admission_begin, perhaps in a later step; or the request
 * is refused here (FORBIDDEN, RATE_LIMITED), and the operation is over. */
void shared_write_admit(struct core *core, struct op *op, const struct event *event,
                        const struct sharing_place *place, op_next *next);
/* The same. Who has left still reads: what was sent before may need commits of before. */
void shared_read_admit(struct core *core, struct op *op, const struct event *event,
                       const struct sharing_place *place, op_next *next);

#endif
