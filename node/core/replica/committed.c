#include "node/core/replica/committed.h"

#include "base/assert.h"
#include "base/sm.h"
#include "node/core/replica/write.h"
#include "node/core/state.h"

static const uint16_t mode_moves[] = {
    [NODE_SERVING] = SM_TO(NODE_FAILED), [NODE_FAILED] = SM_TO(NODE_FAILED)};

void replica_committed(struct core *core, const struct event *event)
{
    struct waiter waiter;
    enum columba_error error = event->committed.error;
    COLUMBA_ASSERT(event->committed.batch < core->batch.open);
    if (error == COLUMBA_OK) {
        COLUMBA_ASSERT(event->committed.batch > core->batch.durable);
        core->batch.durable = event->committed.batch;
        recent_committed(&core->recent, event->committed.batch);
        sessions_batch_durable(core, event->committed.batch);
    } else {
        sm_move(&core->mode, mode_moves, NODE_FAILED);
    }
    while (batch_waiter_take(&core->batch, event->committed.batch, &waiter)) {
        if (waiter.kind == WAITER_WRITE) {
            replica_write_committed(core, &waiter, error);
            continue;
        }
        struct op *op = op_find(core, waiter.to.op);
        COLUMBA_ASSERT(op == NULL || op->committed != NULL);
        if (op != NULL) {
            op->status = (struct message_status){.error = error};
            op->committed(core, op);
        }
    }
}
