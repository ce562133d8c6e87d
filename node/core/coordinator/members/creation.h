/*
 * Decides who gets a conversation's name.
 *
 * A name that exists: the conversation's row has the id of its creation, which follows from the
 * creator, the call's time and the members. A retry has the same id, and succeeds without a write.
 * Any other creation fails, unless it asks to join.
 *
 * A name that seems free: each of two creations finds it free as long as the other has not written.
 * They agree in a register that follows from the conversation's id, holds the first one's owner,
 * and is never changed again. If that creation fails, a minority may still have stored it. The name
 * therefore stays reserved for the same owner, with the same members or with the wish to join.
 *
 * A `direct:` name is the same whichever of its two users creates it, so it needs neither.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_CREATION_H
#define COLUMBA_NODE_CORE_COORDINATOR_CREATION_H

#include "node/core/machine/op.h"

/* On disk: the creator's id, which is zero for a backend, and a hash of the call. */
constexpr size_t CREATION_ID_BYTES = ID_BYTES + sizeof(uint64_t);

struct creation {
    enum if_exists if_exists;
    uint64_t called;   /* 0: the call has no time, so nothing is its retry */
    uint64_t founders; /* a hash of the owner and the members */
    uint8_t id[CREATION_ID_BYTES];
    bool claims_name;
    struct id predecessor; /* of a pair's later generation (proto/pair.h); zero: none */
};

enum creation_match : uint8_t { CREATION_IS_RETRY, CREATION_JOINS, CREATION_CONFLICTS };

struct act;
/* Fills in the hashes, once the act has its actor, owner and subjects. */
void creation_identify(struct act *act);
/* For an op->act whose conversation exists, and whose subjects' rows have been read. */
enum creation_match creation_match(const struct core *core, const struct op *op);
/* Answers that the name is taken, and ends the operation. */
void creation_refuse(struct core *core, struct op *op);

/* Calls `next` if the predecessor, if any, is erased. Otherwise the operation is answered. */
void creation_check_predecessor(struct core *core, struct op *op, op_next *next);
/* `next` is called with op->status. OK: op->act may write the conversation. ALREADY_EXISTS: the
 * name is another creation's. STALE_MEMBERS: the same for an act that may join, which should look
 * again. */
void creation_claim(struct core *core, struct op *op, op_next *next);

#endif
