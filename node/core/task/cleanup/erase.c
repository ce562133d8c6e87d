/*
 * LOCAL_META "erase"  [format u8][task u64][subject 16][scope u8][token u64][count u64]*
 */
#include "node/core/task/cleanup/erase.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/sm.h"
#include "node/core/machine/keyspace_tokens.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erase_batch.h"
#include "node/core/task/cleanup/erase_request.h"
#include "node/core/task/cleanup/erasure_mark.h"

#define ERASE_ROW_BYTES (34u + 8u * ERASE_COUNT_KINDS)
#define SAVE_INTERVAL_MS 1000u

/* The shell ends a swept task, so the state stays until the next one starts. */
static const uint16_t erase_moves[] = {
    [ERASE_IDLE] = SM_TO(ERASE_SWEEPING) | SM_TO(ERASE_IDLE),
    [ERASE_SWEEPING] = SM_TO(ERASE_SWEPT) | SM_TO(ERASE_SWEEPING) | SM_TO(ERASE_IDLE),
    [ERASE_SWEPT] = SM_TO(ERASE_COMPACTING) | SM_TO(ERASE_SWEEPING),
    [ERASE_COMPACTING] = SM_TO(ERASE_SWEEPING),
};

static void pass_restart(struct erase *erase)
{
    erase_pass_restart(&erase->pass, token_keyspace_first(id_keyspace(&erase->order.subject)));
    erase->pass.sweep.has_found = false;
}

static void order_set(struct erase *erase, uint64_t task, const struct erasure *order)
{
    COLUMBA_ASSERT(!erase->pass.sweep.is_busy);
    sm_move(&erase->state, erase_moves, ERASE_SWEEPING);
    erase->task = task;
    erase->order = *order;
    erase->is_marked = false;
    erase->save_due_ms = 0;
    erase->pass = (struct erase_pass){.sweep = {.mode = SWEEP_DIRECT, .set = {&erase->order, 1}}};
    pass_restart(erase);
}

static void progress_save(struct core *core)
{
    struct erase *erase = &core->erase;
    const struct key_bytes key = local_meta_key("erase");
    uint8_t *buffer = effects_allocate(&core->effects, ERASE_ROW_BYTES);
    if (buffer == NULL) {
        return;
    }
    struct writer row = writer_of(buffer, ERASE_ROW_BYTES);
    writer_u8(&row, ERASE_ROW_FORMAT);
    writer_u64(&row, erase->task);
    writer_id(&row, &erase->order.subject);
    writer_u8(&row, erase->order.scope);
    writer_u64(&row, erase->pass.token);
    for (unsigned i = 0; i < ERASE_COUNT_KINDS; i++) {
        writer_u64(&row, erase->pass.sweep.counts[i]);
    }
    COLUMBA_ASSERT(!row.failed && writer_done(&row).size == ERASE_ROW_BYTES);
    if (batch_write(core, EFFECT_PUT, key_slice(&key), writer_done(&row))) {
        erase->save_due_ms = core->now_ms + SAVE_INTERVAL_MS;
    }
}

static void task_stop(struct core *core, enum columba_error error, const char *text)
{
    COLUMBA_ASSERT(error != COLUMBA_OK && core->erase.state < ERASE_SWEPT); /* else the shell's */
    task_end(&core->tasks, task_running(&core->tasks, TASK_ERASE), core->unix_ms, error, text);
    sm_move(&core->erase.state, erase_moves, ERASE_IDLE);
}

/* A resumed pass never counts as the clean one, so a whole pass finds what to compact. */
static void progress_loaded(struct core *core, struct op *op, const struct event *event)
{
    struct erase *erase = &core->erase;
    erase_op_end(core, op, &erase->pass.sweep, event->read_done.error);
    if (event->read_done.error != COLUMBA_OK) {
        return;
    }
    struct reader row = erase_saved_reader(event);
    const uint8_t format = reader_u8(&row);
    const uint64_t task = reader_u64(&row);
    struct erasure order = {.subject = reader_id(&row)};
    order.scope = reader_u8(&row);
    order_set(erase, task, &order);
    erase->pass.sweep.has_found = true;
    erase->pass.token = reader_u64(&row);
    for (unsigned i = 0; i < ERASE_COUNT_KINDS; i++) {
        erase->pass.sweep.counts[i] = reader_u64(&row);
    }
    if (!reader_is_done(&row) || format != ERASE_ROW_FORMAT || !erasure_is_valid(&order) ||
        task != task_running(&core->tasks, TASK_ERASE)->id) {
        task_stop(core, ERR_CANCELLED, "the node stopped before the task was stored: run it again");
    }
}

static void marked(struct core *core, struct op *op)
{
    core->erase.is_marked = op->status.error == COLUMBA_OK;
    erase_op_end(core, op, &core->erase.pass.sweep, op->status.error);
}

static void step_begin(struct core *core, struct op *op, struct task *task)
{
    struct erase *erase = &core->erase;
    struct erase_sweep *sweep = &erase->pass.sweep;
    COLUMBA_ASSERT(erase->state == ERASE_IDLE || erase->task == task->id);
    if (erase->state == ERASE_IDLE) {
        op->read_done = progress_loaded;
        if (!effects_read_meta(&core->effects, op_reference(op), "erase")) {
            erase_op_end(core, op, sweep, ERR_NO_MEMORY);
        }
    } else if (!erase->is_marked) {
        erasure_marks_write(core, op, &erase->order, marked);
    } else if (erase->pass.state != PASS_DONE) {
        task_advance(task, erase_pass_progress(&erase->pass), ERASE_PROGRESS_TOTAL);
        erase_pass_step(core, op, &erase->pass);
    } else if (core->clean.is_begun && !core->clean.is_done) {
        /* Cleanup may drop a table of tombstones, and compaction would then keep the text. */
        erase_op_end(core, op, sweep, ERR_OVERLOADED);
    } else {
        sm_move(&erase->state, erase_moves, sweep->has_found ? ERASE_SWEEPING : ERASE_SWEPT);
        pass_restart(erase);
        progress_save(core);
        erase_op_end(core, op, sweep, COLUMBA_OK);
        sweep->due_ms += ERASE_PAUSE_MS;
    }
}

static void task_tick(struct core *core)
{
    struct erase *erase = &core->erase;
    struct erase_sweep *sweep = &erase->pass.sweep;
    struct task *task = task_running(&core->tasks, TASK_ERASE);
    if (task == NULL || erase->state > ERASE_SWEEPING || core->now_ms < erase_sweep_due_ms(sweep)) {
        return;
    }
    sweep->due_ms = core->now_ms + ERASE_PAUSE_MS;
    if (task->is_aborted || !cluster_has_keyspace(&core->cluster, &erase->order.subject)) {
        task_stop(core, ERR_CANCELLED,
                  task->is_aborted ? "what was erased so far stays erased"
                                   : "the keyspace was dropped");
        return;
    }
    if (erase->state == ERASE_SWEEPING && core->mode == NODE_SERVING &&
        core->now_ms >= erase->save_due_ms) {
        progress_save(core);
    }
    struct op *op =
        erase->state == ERASE_IDLE || erase_pass_may_run(core) ? erase_op_begin(core, sweep) : NULL;
    if (op != NULL) {
        step_begin(core, op, task);
    }
}

void erase_tick(struct core *core)
{
    task_tick(core);
    erase_requests_tick(core);
    erase_batch_tick(core);
}

uint64_t erase_next_due_ms(const struct core *core)
{
    const uint64_t requests_ms = erase_requests_due_ms(core);
    const uint64_t batch_ms = erase_batch_due_ms(core);
    const uint64_t task_ms = erase_sweep_due_ms(&core->erase.pass.sweep);
    const uint64_t due_ms = MIN(requests_ms, batch_ms);
    return core->erase.state == ERASE_SWEEPING ? MIN(due_ms, task_ms) : due_ms;
}

void erase_clear(struct core *core)
{
    erase_requests_clear(core);
    erase_batch_destroy(core);
}

struct task *erase_start(struct core *core, const struct erasure *order)
{
    COLUMBA_ASSERT(order->scope >= ERASE_CONVERSATION && order->scope <= ERASE_USER_AND_MESSAGES);
    struct task *task = task_running(&core->tasks, TASK_ERASE);
    if (task != NULL) {
        return erasure_compare(order, &core->erase.order) == 0 ? task : NULL;
    }
    task = task_begin(&core->tasks, TASK_ERASE, core->unix_ms);
    if (task != NULL) {
        order_set(&core->erase, task->id, order);
    }
    return task;
}

void erase_compacting(struct core *core)
{
    sm_move(&core->erase.state, erase_moves, ERASE_COMPACTING);
}

struct erase *erase_of(struct core *core)
{
    return &core->erase;
}
