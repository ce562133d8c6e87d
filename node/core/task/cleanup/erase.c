/*
 * LOCAL_META "erase"  [format u8][task u64][subject 16][scope u8][token u64][count u64]*
 */
#include "node/core/task/cleanup/erase.h"

#include "base/assert.h"
#include "node/core/machine/keyspace_tokens.h"
#include "node/core/replica/log/fold.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erase_sweep.h"
#include "node/core/task/cleanup/erasure_mark.h"

#define ERASE_ROW_BYTES (34u + 8u * ERASE_COUNT_KINDS)
#define SAVE_INTERVAL_MS 1000u
/* Their rows must fit into one batch. */
#define USERS_PER_COMMIT 256u

static uint16_t keyspace_of(const struct erase *erase)
{
    return id_keyspace(&erase->order.subject);
}

static uint64_t token_reached(const struct erase *erase)
{
    return erase->next.size == 0 ? token_keyspace_first(keyspace_of(erase))
                                 : bytes_get_u64_be(erase->next.bytes);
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
    writer_u64(&row, token_reached(erase));
    for (unsigned i = 0; i < ERASE_COUNT_KINDS; i++) {
        writer_u64(&row, erase->counts[i]);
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
    core->erase.state = ERASE_IDLE;
}

/* A resumed pass never counts as the clean one. */
static void progress_loaded(struct core *core, struct op *op, const struct event *event)
{
    struct erase loaded = {.state = ERASE_READY, .has_found = true};
    COLUMBA_ASSERT(core->erase.state == ERASE_BUSY);
    op_end(core, op);
    if (event->read_done.error != COLUMBA_OK) {
        core->erase.state = ERASE_IDLE;
        return;
    }
    struct reader pair = reader_of(event->read_done.packed);
    (void)reader_sized(&pair);
    struct reader row = reader_of(reader_sized(&pair));
    const uint8_t format = reader_u8(&row);
    loaded.task = reader_u64(&row);
    loaded.order.subject = reader_id(&row);
    loaded.order.scope = reader_u8(&row);
    loaded.next = tokens_begin_key(reader_u64(&row));
    for (unsigned i = 0; i < ERASE_COUNT_KINDS; i++) {
        loaded.counts[i] = reader_u64(&row);
    }
    if (reader_is_done(&row) && format == ERASE_ROW_FORMAT &&
        loaded.order.scope >= ERASE_CONVERSATION && loaded.order.scope <= ERASE_USER_AND_MESSAGES &&
        loaded.task == task_running(&core->tasks, TASK_ERASE)->id) {
        core->erase = loaded;
    } else {
        task_stop(core, ERR_CANCELLED, "the node stopped before the task was stored: run it again");
    }
}

static void progress_load(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(core->erase.state == ERASE_IDLE);
    const struct key_bytes begin = local_meta_key("erase");
    struct key_bytes end = begin;
    end.bytes[end.size++] = 0;
    const struct read_query query = {.space = SPACE_LOCAL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .limit_rows = 1,
                                     .limit_bytes = ERASE_ROW_BYTES};
    op->read_done = progress_loaded;
    if (effects_read(&core->effects, op_reference(op), &query)) {
        core->erase.state = ERASE_BUSY;
    } else {
        op_end(core, op);
    }
}

static void marked(struct core *core, struct op *op)
{
    struct erase *erase = &core->erase;
    COLUMBA_ASSERT(erase->state == ERASE_BUSY && !erase->is_marked);
    erase->is_marked = op->status.error == COLUMBA_OK;
    erase->state = ERASE_READY;
    erase->due_ms = core->now_ms + (erase->is_marked ? 0 : ERASE_PAUSE_MS);
    op_end(core, op);
}

static void materialised(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(core->erase.state == ERASE_BUSY);
    core->erase.state = ERASE_READY;
    core->erase.due_ms = core->now_ms;
    op_end(core, op);
}

/* Pending user events would otherwise become inbox rows behind the sweep. */
static void pass_begin(struct core *core, struct op *op)
{
    struct erase *erase = &core->erase;
    bool is_all;
    COLUMBA_ASSERT(erase->is_marked && erase->next.size == 0);
    if (!erase->is_materialising) {
        erase->events_end = core->user_log.tail.events_end;
    }
    if (!batch_has_room(&core->batch) ||
        !fold_before(core, erase->events_end, USERS_PER_COMMIT, &is_all)) {
        op_end(core, op);
        return;
    }
    erase->is_materialising = !is_all;
    if (is_all) {
        erase->next = tokens_begin_key(token_keyspace_first(keyspace_of(erase)));
        erase->has_found = false;
        erase->left = (struct id){{0}};
    }
    erase->state = ERASE_BUSY;
    batch_wait_op(&core->batch, op, materialised);
}

static void step_begin(struct core *core, struct op *op, struct task *task)
{
    struct erase *erase = &core->erase;
    const uint64_t first = token_keyspace_first(keyspace_of(erase));
    const uint64_t last = token_keyspace_last(keyspace_of(erase));
    const struct key_bytes end = tokens_end_key(last);
    COLUMBA_ASSERT(erase->state == ERASE_READY && erase->task == task->id);
    COLUMBA_ASSERT(!erase->is_materialising || erase->next.size == 0);
    if (!erase->is_marked) {
        erase->state = ERASE_BUSY;
        erasure_marks_write(core, op, &erase->order, marked);
    } else if (erase->next.size == 0) {
        pass_begin(core, op);
    } else if (slice_compare(key_slice(&erase->next), key_slice(&end)) < 0) {
        task_advance(task, (token_reached(erase) - first) / ((last - first) / ERASE_PROGRESS_TOTAL),
                     ERASE_PROGRESS_TOTAL);
        erase->state = ERASE_BUSY;
        erase_sweep_step(core, op, &end);
    } else {
        erase->state = erase->has_found ? ERASE_READY : ERASE_SWEPT;
        erase->next.size = 0;
        progress_save(core);
        op_end(core, op);
    }
}

static bool node_is_ready(const struct core *core)
{
    return core->mode == NODE_SERVING && !core->is_rebuilding && !core->clock_is_wrong &&
           !core->clock_is_unconfirmed && core_disk_allows(core, RESERVE_FOR_REMOVAL) &&
           user_log_is_whole(&core->user_log);
}

void erase_tick(struct core *core)
{
    struct erase *erase = &core->erase;
    struct task *task = core->tasks.running == 0 ? NULL : task_running(&core->tasks, TASK_ERASE);
    if (task == NULL || erase->state > ERASE_READY || core->now_ms < erase->due_ms) {
        return;
    }
    erase->due_ms = core->now_ms + ERASE_PAUSE_MS;
    if (task->is_aborted || !cluster_has_keyspace(&core->cluster, &erase->order.subject)) {
        task_stop(core, ERR_CANCELLED,
                  task->is_aborted ? "what was erased so far stays erased"
                                   : "the keyspace was dropped");
        return;
    }
    if (erase->state == ERASE_READY && core->mode == NODE_SERVING &&
        core->now_ms >= erase->save_due_ms) {
        progress_save(core);
    }
    struct op *op =
        erase->state == ERASE_IDLE || node_is_ready(core) ? op_begin_coordinated(core) : NULL;
    if (op != NULL && erase->state == ERASE_IDLE) {
        progress_load(core, op);
    } else if (op != NULL) {
        op->reserve = RESERVE_FOR_REMOVAL;
        step_begin(core, op, task);
    }
}

uint64_t erase_next_due_ms(const struct core *core)
{
    return core->erase.state == ERASE_READY ? core->erase.due_ms : UINT64_MAX;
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
        core->erase = (struct erase){
            .state = ERASE_READY, .task = task->id, .order = *order, .due_ms = core->now_ms};
    }
    return task;
}

struct erase *erase_of(struct core *core)
{
    return &core->erase;
}
