#include "node/core/coordinator/members/maker.h"

#include "base/assert.h"
#include "node/core/coordinator/members/act.h"
#include "node/core/coordinator/rows/registers.h"
#include "proto/sharing.h"

struct claim {
    struct register_wish wish; /* first: op->request is the wish's */
    op_next *next;
    bool may_be_applied; /* of the act: the register is no part of it */
};

/* By the value: of a change's id a register keeps too little to tell users apart who choose their
 * names. */
static void claim_decided(struct core *core, struct op *op)
{
    const struct claim *claim = op->request;
    op->may_be_applied = claim->may_be_applied;
    if (op->status.error == COLUMBA_OK &&
        !slice_equal(claim->wish.told.value, claim->wish.change.value)) {
        op->status = (struct message_status){
            .error = ERR_STALE_MEMBERS,
            .text =
                slice_of_text("another user is already creating a conversation with this name")};
    }
    claim->next(core, op);
}

void maker_claim(struct core *core, struct op *op, op_next *next)
{
    const struct act *act = op->act;
    COLUMBA_ASSERT(act->creates && !id_is_zero(&act->actor));
    struct claim *claim = op->request = op_allocate(op, sizeof(*claim));
    if (claim == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        next(core, op);
        return;
    }
    *claim = (struct claim){.wish = {.change = {.id = sharing_maker_id(&act->conversation),
                                                .operation = act->actor,
                                                .value = slice_of(act->actor.bytes, ID_BYTES)},
                                     .done = claim_decided},
                            .next = next,
                            .may_be_applied = op->may_be_applied};
    register_ask(core, op, &claim->wish.change.id);
}
