/*
 * A write crosses to another data centre once: the coordinator gives it to one replica there, which
 * hands it on to the others and passes on what they say.
 *
 *     coordinator --WRITE, relay: b, c--> a --WRITE--> b, c
 *                 <-------WRITTEN-------- a
 *                 <--RELAYED, from: b---- a <--WRITTEN-- b
 *
 * Nobody relies on it: the coordinator does so where its level is met without them
 * (coordinator/write.c), and keeps a hint for each that is not heard of in time.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_RELAY_H
#define COLUMBA_NODE_CORE_REPLICA_RELAY_H

#include "node/core/machine/op.h"

/* `node` has asked to have the write handed on: it is, as far as there is room. */
void replica_relay(struct core *core, const struct message_write *write, uint16_t node,
                   const struct answer_to *to);
/* What one of them said, by `node`: it counts if `node` was asked to hand the write on to that
 * one. */
void replica_relayed(struct core *core, const struct message_relayed *relayed, uint16_t node);

#endif
