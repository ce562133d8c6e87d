#include "node/core/task/cleanup/erase_pass.h"

#include "base/assert.h"
#include "base/sm.h"
#include "node/core/machine/keyspace_tokens.h"
#include "node/core/replica/log/fold.h"
#include "node/core/state.h"

/* Their rows must fit into one batch. */
#define USERS_PER_COMMIT 256U

static const uint16_t pass_moves[] = {
    [PASS_NEW] = SM_TO(PASS_MATERIALISING) | SM_TO(PASS_NEW),
    [PASS_MATERIALISING] = SM_TO(PASS_SWEEPING) | SM_TO(PASS_DONE) | SM_TO(PASS_NEW),
    [PASS_SWEEPING] = SM_TO(PASS_SWEEPING) | SM_TO(PASS_DONE) | SM_TO(PASS_NEW),
    [PASS_DONE] = SM_TO(PASS_NEW),
};

void erase_pass_resume(struct erase_pass *pass)
{
    sm_move(&pass->state, pass_moves, PASS_NEW);
}

void erase_pass_restart(struct erase_pass *pass, uint64_t token)
{
    erase_pass_resume(pass);
    pass->token = token;
    pass->is_scanned = false;
}

static void pass_end(struct erase_pass *pass)
{
    sm_move(&pass->state, pass_moves, PASS_DONE);
    pass->is_scanned = true;
}

bool erase_pass_may_run(const struct core *core)
{
    if (core->mode != NODE_SERVING || core->is_rebuilding) {
        return false;
    }
    if (!clock_may_stamp(core) || core->clock_is_unconfirmed) {
        return false;
    }
    return core_disk_allows(core, RESERVE_FOR_REMOVAL) && user_log_is_whole(&core->user_log);
}

/* Moves to the first token from `from` on whose keyspace has a subject. */
static void pass_seek(const struct core *core, struct erase_pass *pass, uint64_t from)
{
    struct erase_sweep *sweep = &pass->sweep;
    bool is_found = false;
    for (size_t i = 0; i < sweep->set.count; i++) {
        const struct id *subject = &sweep->set.all[i].subject;
        const uint64_t first = token_keyspace_first(id_keyspace(subject));
        const uint64_t last = token_keyspace_last(id_keyspace(subject));
        const uint64_t token = first > from ? first : from;
        if (last < from || !cluster_has_keyspace(&core->cluster, subject)) {
            continue;
        }
        if (!is_found || token < pass->token) {
            is_found = true;
            pass->token = token;
            erase_sweep_seek(sweep, tokens_begin_key(token), tokens_end_key(last));
        }
    }
    if (is_found) {
        sm_move(&pass->state, pass_moves, PASS_SWEEPING);
    } else {
        pass_end(pass);
    }
}

static void materialised(struct core *core, struct op *op)
{
    erase_op_end(core, op, op->request, op->status.error);
}

/* Pending user events would otherwise become inbox rows behind the sweep. */
static void events_materialise(struct core *core, struct op *op, struct erase_pass *pass)
{
    bool is_all;
    if (pass->state == PASS_NEW) {
        sm_move(&pass->state, pass_moves, PASS_MATERIALISING);
        pass->events_end = core->user_log.tail.events_end;
        pass->sweep.held = &pass->held;
        pass->sweep.left = (struct id){{0}};
    }
    if (!batch_has_room(&core->batch) ||
        !fold_before(core, pass->events_end, USERS_PER_COMMIT, &is_all)) {
        erase_op_end(core, op, &pass->sweep, ERR_OVERLOADED);
        return;
    }
    if (is_all && pass->is_scanned) {
        pass_end(pass);
    } else if (is_all) {
        pass_seek(core, pass, pass->token);
    }
    op->request = &pass->sweep;
    batch_wait_op(&core->batch, op, materialised);
}

void erase_pass_step(struct core *core, struct op *op, struct erase_pass *pass)
{
    struct erase_sweep *sweep = &pass->sweep;
    COLUMBA_ASSERT(pass->state != PASS_DONE && sweep->mode != SWEEP_HIDING);
    if (pass->state != PASS_SWEEPING) {
        events_materialise(core, op, pass);
    } else if (!erase_sweep_is_done(sweep)) {
        pass->token = bytes_get_u64_be(sweep->next.bytes);
        erase_sweep_step(core, op, sweep);
    } else {
        const uint64_t last = token_before_key(key_slice(&sweep->end));
        if (last < UINT64_MAX) {
            pass_seek(core, pass, last + 1);
        } else {
            pass_end(pass);
        }
        erase_op_end(core, op, sweep, COLUMBA_OK);
    }
}

uint64_t erase_pass_progress(const struct erase_pass *pass)
{
    const uint64_t tokens =
        pass->token < TOKEN_STRETCHES_BEGIN ? TOKEN_STRETCHES_BEGIN : UINT64_MAX;
    return token_on_ring(pass->token) / (tokens / ERASE_PROGRESS_TOTAL);
}

struct reader erase_saved_reader(const struct event *event)
{
    struct reader pair = reader_of(event->read_done.packed);
    (void)reader_sized(&pair);
    return reader_of(reader_sized(&pair));
}
