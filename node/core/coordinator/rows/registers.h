/*
 * Registers: values that change by compare-and-set, whichever nodes ask and whoever fails
 * meanwhile.
 *
 * All that is wanted of one register at one time is carried out in one round: one after the other
 * on the state that a quorum of its replicas (replica/acceptor.h) has, and then accepted by a
 * quorum at once. What comes meanwhile waits for the next round, so as many rounds are needed as
 * there are changes that succeed, however many want one.
 *
 *   changes  PREPARE -> quorum -> apply -> ACCEPT -> quorum -> answer
 *               ^- READ <- pause <- another coordinator was later -'
 *                   |-> it is still at work -> pause
 *                   '-> the revision has passed -> answer
 *   reads    READ -> a quorum has the same state, and has promised nothing above it -> answer
 *               '-> PREPARE: one may be half done, and is done first
 *
 * With exactly half of the replicas alive, as when one of two data centres is lost, READ is still
 * answered if they all agree. Every PREPARE quorum includes one of them, so no higher ballot has
 * been prepared, and each later one builds on this state.
 *
 * While its range moves, a register needs a quorum of before and one of afterwards. That it does
 * not move after all has to be possible without the second one, for it may be gone for good: see
 * `is_taken_back`.
 *
 * A change whose outcome is not known is looked for in the state by its id, here in the next
 * attempt and for a client that asks again (register_state.h).
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_REGISTERS_H
#define COLUMBA_NODE_CORE_COORDINATOR_REGISTERS_H

#include "node/core/coordinator/register_state.h"
#include "node/core/machine/op.h"

/* More want the same register than could be told in time. */
#define REGISTER_WAITING_MAX 1024u

#define REGISTER_BUCKETS 256u
_Static_assert((REGISTER_BUCKETS & (REGISTER_BUCKETS - 1)) == 0, "a mask finds the bucket");

struct registers {
    struct list buckets[REGISTER_BUCKETS]; /* rounds under way, one for a register */
};

/* The ids of a register's newest changes, as in its state. */
struct register_history {
    uint32_t count;
    uint64_t operations[REGISTER_OPERATIONS_MAX];
};

/* What an operation wants of a register: in op->request. */
struct register_wish {
    struct list link;
    struct op *op;
    bool is_read;
    /* The change ends with it, and the range has the replicas from before again: their quorum is
     * enough to say so. Not to finish what was found half done, though, for that may be the
     * opposite, by which those from afterwards work alone: then there is no answer. */
    bool is_taken_back;
    bool is_lost; /* it was proposed, and nobody can tell any more what became of it */
    struct message_register_change change;
    struct message_register_state told;
    struct register_history *history; /* filled along with `told`, unless NULL */
    /* In place of the answer: it is called with op->status, on OK with `told`, whose value goes
     * with the step, and the operation goes on. */
    op_next *done;
};

void registers_init(struct registers *registers);
/* Answers the operation's client, with REGISTER_STATE or a status, and ends it; unless the wish
 * has `done`. What the change points to must lie in the operation's arena. */
void register_ask(struct core *core, struct op *op, const struct id *id);

#endif
