/*
 * The tail of a stage: nodes that were asked, and that nobody waits for any more, since others have
 * answered. Which of them has done its part is known only once it is heard, or has been silent for
 * too long; so an operation that is over stays for a moment, until then.
 *
 *   stage ends, some are awaited -> tail_add -> other stages … -> op_end -> parting -> gone
 *                                     |--- answers of earlier phases: heard ---|  |-> over, once
 *
 * Whoever was silent is taken to have missed it: at once where too many operations wait like this
 * one, or memory is short. A node that hangs must not take the places of clients' requests.
 *
 * Every answer comes in here, and a reference is easy to guess. So an operation knows whom it has
 * asked, and each question lets one answer through, from that node: no stage has to look at that.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_TAIL_H
#define COLUMBA_NODE_CORE_MACHINE_TAIL_H

#include "node/core/machine/op.h"

/* Operations that may wait for their tails, and what they may hold: one in so many. A healthy node
 * that answers a tenth of a second after the others is still waited for. */
#define TAILS_PART 4u

/* Embedded in the stage's struct, in the operation's arena. */
struct tail {
    struct tail *next;
    uint16_t phase; /* of the stage */
    uint16_t awaited;
    /* One of them has answered; it lowers `awaited`. */
    void (*heard)(struct core *core, struct tail *tail, uint16_t node,
                  const struct message *message);
    /* The operation ends: whoever has not done its part by now has missed it. */
    void (*over)(struct core *core, struct op *op, struct tail *tail);
};

/* Before the operation goes on to its next phase. */
void tail_add(struct op *op, struct tail *tail);

/* The operation asks a peer, whose answer `by` is to bring. False: no memory; it would not be
 * heard. */
bool answer_expect(struct op *op, uint16_t node, uint16_t by);
/* A peer has answered: to whoever waits for it, if that was expected. */
void answer_deliver(struct core *core, uint16_t node, op_ref reference,
                    const struct message *message);
/* The same where `by` says that it has. */
void answer_deliver_by(struct core *core, uint16_t node, uint16_t by, op_ref reference,
                       const struct message *message);
/* This node's own replica has, by a letter. */
void answer_deliver_own(struct core *core, op_ref reference, const struct message *message);

#endif
