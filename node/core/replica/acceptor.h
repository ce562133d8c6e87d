/*
 * A replica of a register: an acceptor of single-value Paxos whose value may change (D. Rystsov,
 * "CASPaxos: Replicated State Machines without logs", 2018). What it has promised and accepted is
 * an ordinary row: REGISTER, with the highest promise and, stamped with its ballot, the newest
 * state.
 *
 *   READ      tells both
 *   PREPARE   promises to accept nothing below the ballot, and tells its state; only if the ballot
 *             is higher than all it has promised and accepted: a ballot is given to one alone,
 *             whoever else chose the same number
 *   ACCEPT    takes the state, unless it has promised itself to a higher ballot
 *
 * Promises and states are durable before they are told. One ballot after the other: what a
 * question reads is what the one before has written. A READ waits in that line too. Otherwise it
 * could tell a state that a repair has just brought, without the promise that was decided before.
 *
 * The row may be merged with other replicas' like every row (read repair, anti-entropy, hints). A
 * state that comes that way was proposed under its ballot, so it was made from every state that was
 * accepted by a quorum under a lower one; telling it instead of an older one takes nothing back. A
 * promise that comes that way only refuses more. What counts as accepted is what is answered here,
 * never what a row holds.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_ACCEPTOR_H
#define COLUMBA_NODE_CORE_REPLICA_ACCEPTOR_H

#include "node/core/machine/op.h"

void replica_ballot(struct core *core, const struct message_ballot *ballot,
                    const struct answer_to *to);

#endif
