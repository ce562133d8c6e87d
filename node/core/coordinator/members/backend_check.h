/*
 * The backend's check of a text that a user wants to write, between admission and the write.
 *
 *   (conversation's name read) -> EFFECT_CHECK -> EVENT_CHECKED -> next
 *
 * The shell answers every EFFECT_CHECK within send_check_timeout, so the wait has no deadline here.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_BACKEND_CHECK_H
#define COLUMBA_NODE_CORE_COORDINATOR_BACKEND_CHECK_H

#include "node/core/machine/op.h"

bool backend_check_applies(const struct core *core, const struct event *request,
                           enum check_kind kind);
/* Neither a removal nor a repeat needs a check, so both work during an outage. */
bool backend_check_is_new(const struct check_detail *detail, struct slice stored);
/* Fills in the subject's `check_id`, and the name of a message's conversation. Its slices are in
 * the operation's arena. `next` gets the verdict in op->status, whose text is in that arena too. If
 * the name cannot be read, the operation fails instead. */
void backend_check_begin(struct core *core, struct op *op, const struct check_subject *subject,
                         op_next *next);
/* The same, but `next` is called only if the text is allowed. Otherwise the operation fails. */
void backend_check_require(struct core *core, struct op *op, const struct check_subject *subject,
                           op_next *next);
void backend_check_finish(struct core *core, const struct event *event);

#endif
