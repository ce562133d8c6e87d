#include "node/core/coordinator/messages/receipt.h"

#include "base/assert.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/members/fanout.h"
#include "node/core/state.h"

void receipt_tell(struct core *core, struct op *op, const struct receipt *receipt)
{
    COLUMBA_ASSERT(op->connection == 0 && op->admission != NULL);
    COLUMBA_ASSERT(receipt->kind == HAPPENED_DELIVERED || receipt->kind == HAPPENED_READ);
    const struct members *members = members_cache_get(&core->members, &receipt->conversation);
    bool is_small =
        members != NULL && !members->is_channel && members->count <= RECEIPT_MEMBERS_MAX;
    if (receipt->name.size == 0 || !is_small || members->has_blocked) {
        op_end(core, op);
        return;
    }
    struct fanout_order order = {.kind = receipt->kind,
                                 .conversation = receipt->conversation,
                                 .message = receipt->up_to,
                                 .sender = receipt->user,
                                 .from = receipt->name,
                                 .membership_version = op->admission->membership_version};
    fanout_begin(core, op, &order, NULL);
}
