/*
 * Push: waking the devices of members for whom nobody listens, when a message has come for them.
 * What wakes them is the shell's (EFFECT_PUSH): a program or an HTTP service of the operator.
 * In a channel only those are woken whom the message mentions by name.
 * Nobody is woken by a message request, nor by whom they have blocked.
 *
 * The coordinator that has fanned a message out notes that devices are to be woken
 * (replica/outbox.h) before the message's replicas are told that it is done. From then on it
 * happens at least once, even if this node dies in between:
 *
 *   noted --members known--> for each: its devices read --some have a token--> does anybody listen?
 *     ^                                                                             | no:
 * EFFECT_PUSH
 *     |--a member's devices could not be read: again, later, for them alone         v
 *                                             EVENT_PUSHED: forgotten <-- the last was handed over
 */
#ifndef COLUMBA_NODE_CORE_TASK_PUSH_H
#define COLUMBA_NODE_CORE_TASK_PUSH_H

#include <stdbool.h>

#include "node/core/replica/outbox.h"

/* `was_crowded`: it, or a part of it, found no room here or at a replica. */
typedef void push_ended(struct core *core, bool was_crowded);

/* False: no room among the operations. */
bool push_begin(struct core *core, const struct outbox_entry *entry, push_ended *ended);

#endif
