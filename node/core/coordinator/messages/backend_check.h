/*
 * The backend's check of a user's message or edit, between admission and the write.
 *
 *   conversation's name read -> EFFECT_CHECK -> EVENT_CHECKED -> next
 *
 * The shell answers every EFFECT_CHECK within send_check_timeout, so the wait has no deadline here.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_BACKEND_CHECK_H
#define COLUMBA_NODE_CORE_COORDINATOR_BACKEND_CHECK_H

#include "node/core/machine/op.h"

bool backend_check_applies(const struct core *core, const struct event *request);
/* Fills in the subject's `check_id` and `conversation_name`. Its content is in the operation's
 * arena. `next` gets the verdict in op->status, whose text is in that arena too. If the name cannot
 * be read, the operation fails instead. */
void backend_check_begin(struct core *core, struct op *op, const struct check_subject *subject,
                         op_next *next);
void backend_check_finish(struct core *core, const struct event *event);

#endif
