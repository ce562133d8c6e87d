/*
 * A send whose id is old and lies behind a newer message. Members may have read past that place, so
 * the message would count as read. It is moved to the end: the client is told TOO_LATE and a new
 * time, and sends it again, because the id is part of what it encrypts.
 *
 *   newest message read -> the id's row read -> fence written -> new time agreed -> TOO_LATE
 *          `-- none is newer, or the id has a body: the send goes on as usual
 *
 * All attempts together store one message:
 *
 * 1. The fence is an empty, expired body under the old id. Replicas vote on it as on any body, so
 *    either it or an attempt in flight is acknowledged, never both. Readers skip it as expired.
 * 2. A register holds the new time, so every attempt is told the same one. The fence cannot hold
 *    it, since compaction leaves only the hash of an expired body.
 *
 * A younger send is moved too, once it is old enough for an expired fence, if its id is:
 *
 *   - up to one that a member has cleared, who would never see it;
 *   - before the message that it replies to, or that its client has just sent;
 *   - well before a message from a fast clock, which this node has stored.
 *
 * A late ciphertext is moved even if no message is newer, when the members have changed since. Each
 * change ends an epoch of its group, and readers keep the keys of only a few.
 *
 * The fence and the register need a quorum of all replicas, so sends at weaker levels are not
 * moved.
 */
#ifndef COLUMBA_NODE_CORE_REQUEST_SEND_LATE_H
#define COLUMBA_NODE_CORE_REQUEST_SEND_LATE_H

#include "node/core/machine/op.h"

/* Decides without a read whether send_late_check is needed before the write. */
bool send_is_late(const struct core *core, const struct op *op, const struct message_send *send);

/* For an admitted send, before its write or after an ID_CONFLICT. Either answers the client and
 * ends the operation, or calls `stays` with op->request and op->status as they were. */
void send_late_check(struct core *core, struct op *op, const struct message_send *send,
                     op_next *stays);

#endif
