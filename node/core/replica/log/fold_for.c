#include "node/core/replica/log/fold_for.h"

#include "base/assert.h"
#include "node/core/replica/log/fold.h"
#include "node/core/state.h"

/* Users whose logs are folded in one step. */
#define FOLD_USERS 256u

static struct peer *peer_of(struct core *core, const struct fold_for *fold)
{
    COLUMBA_ASSERT(fold->node < core->cluster.peer_count);
    return &core->cluster.peers[fold->node];
}

bool fold_for_is_done(const struct core *core, const struct fold_for *fold)
{
    const struct peer *peer = &core->cluster.peers[fold->node];
    return fold->lost == 0 || (peer->lost == fold->lost && peer->is_lost_folded);
}

static void fold_end(struct core *core, struct op *op, enum columba_error error)
{
    const struct fold_for *fold = op->request;
    op->status.error = error;
    fold->done(core, op);
}

static void folded(struct core *core, struct op *op)
{
    const struct fold_for *fold = op->request;
    struct peer *peer = peer_of(core, fold);
    if (op->status.error == COLUMBA_OK) {
        peer->is_lost_folded |= peer->lost == fold->lost;
    }
    fold->done(core, op);
}

static void fold_step(struct core *core, struct op *op)
{
    const struct fold_for *fold = op->request;
    bool is_all;
    if (op->status.error != COLUMBA_OK) {
        fold_end(core, op, op->status.error);
        return;
    }
    if (core->mode == NODE_FAILED || !batch_has_room(&core->batch) ||
        !fold_before(core, fold->log_end, FOLD_USERS, &is_all)) {
        fold_end(core, op, ERR_OVERLOADED);
        return;
    }
    batch_wait_op(&core->batch, op, is_all ? folded : fold_step);
}

void fold_for_begin(struct core *core, struct op *op)
{
    struct fold_for *fold = op->request;
    struct peer *peer = peer_of(core, fold);
    if (op->status.error != COLUMBA_OK) {
        fold_end(core, op, op->status.error);
        return;
    }
    if (!user_log_is_whole(&core->user_log)) {
        user_log_wait(&core->user_log, op, fold_for_begin);
        return;
    }
    if (peer->lost != fold->lost) {
        peer->lost = fold->lost;
        peer->lost_log_end = core->user_log.tail.events_end;
        peer->is_lost_folded = false;
    }
    fold->log_end = peer->lost_log_end;
    fold_step(core, op);
}
