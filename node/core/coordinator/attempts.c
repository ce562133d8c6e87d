#include "node/core/coordinator/attempts.h"

#include "base/assert.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"

bool attempts_go_on(struct core *core, struct op *op, struct attempts *attempts)
{
    if (op->status.error != ERR_STALE_MEMBERS || attempts->again == ATTEMPTS_AGAIN_MAX) {
        return false;
    }
    COLUMBA_ASSERT(op->write != NULL); /* replicas have said so */
    attempts->again++;
    attempts->keeps_stamp = attempts->keeps_stamp || op->write->acked != 0;
    op->may_be_applied = op->may_be_applied || op->status.outcome_unknown;
    members_cache_drop(&core->members, &op->write->partition.id);
    return true;
}
