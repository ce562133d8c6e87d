/*
 * Push: waking the devices of members who have not confirmed a message that came for them.
 * What wakes them is the shell's (EFFECT_PUSH): a program or an HTTP service of the operator.
 * In a channel only those are woken whom the message mentions by name.
 * Nobody is woken by a message request, nor by whom they have blocked, nor by a message that was
 * read or deleted while its push waited.
 *
 * The coordinator that has fanned a message out notes that devices are to be woken
 * (replica/outbox.h) before the message's replicas are told that it is done. From then on it
 * happens at least once, even if this node dies in between:
 *
 *   noted -> for each member: tokens -> confirmations -> blocks and muting -> badge -> EFFECT_PUSH
 *     ^--- later again, for members whose reads failed or whose devices may still confirm
 *
 * An open session proves nothing, since a locked phone leaves one behind. It only delays the push
 * once, by OUTBOX_CONFIRM_MS. The entry is forgotten with EVENT_PUSHED, when no member is left.
 *
 * A notification may then wait for the push service, in the shell or in the relay. A recheck takes
 * the same steps again for one device, after reading the message and the user's membership. It
 * writes nothing, so any node can run it, also when the entry is gone.
 */
#ifndef COLUMBA_NODE_CORE_TASK_PUSH_H
#define COLUMBA_NODE_CORE_TASK_PUSH_H

#include <stdbool.h>

#include "node/core/event.h"
#include "node/core/replica/outbox.h"

/* `was_crowded`: it, or a part of it, found no room here or at a replica. */
typedef void push_ended(struct core *core, bool was_crowded);

/* False: no room among the operations. */
bool push_begin(struct core *core, const struct outbox_entry *entry, push_ended *ended);
/* Answers with one EFFECT_PUSH, unless there is no memory for it. */
void push_recheck_begin(struct core *core, const struct push_recheck *recheck);

#endif
