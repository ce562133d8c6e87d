#include "node/core/task/cleanup/erase_batch.h"

#include <sys/param.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/sm.h"
#include "base/sort.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erase_progress.h"

/* Polls slow down as a stage lasts, so that waiting adds at most a quarter to it. */
#define POLL_MIN_MS 100U
#define POLL_MAX_MS 60000U
#define SAVE_INTERVAL_MS 2000U
#define FAILED_PAUSE_MS (10U * 60000U)
/* The first round erases the data, and the second what the first one's removals have caused. What
 * outlasts the third is new data under an erased name, which must not hold up the other subjects.
 */
#define DIRTY_ROUNDS_MAX 3U

static const uint16_t phase_moves[] = {
    [PHASE_IDLE] = SM_TO(PHASE_DRAIN),
    [PHASE_DRAIN] = SM_TO(PHASE_SWEEP) | SM_TO(PHASE_DRAIN),
    [PHASE_SWEEP] = SM_TO(PHASE_COMPACT) | SM_TO(PHASE_DRAIN),
    [PHASE_COMPACT] = SM_TO(PHASE_IDLE),
};

/* A new stage leads back to BATCH_WAITING, except while the shell has the pass. */
static const uint16_t batch_moves[] = {
    [BATCH_LOADED] = SM_TO(BATCH_WAITING),
    [BATCH_WAITING] = SM_TO(BATCH_PREPARING) | SM_TO(BATCH_WAITING),
    [BATCH_PREPARING] = SM_TO(BATCH_DRAINING) | SM_TO(BATCH_SWEEPING) | SM_TO(BATCH_WAITING),
    [BATCH_DRAINING] = SM_TO(BATCH_REPORTING) | SM_TO(BATCH_WAITING),
    [BATCH_SWEEPING] = SM_TO(BATCH_DRAINING) | SM_TO(BATCH_RECHECKING) |
                       SM_TO(BATCH_COMPACTION_DUE) | SM_TO(BATCH_REPORTING) | SM_TO(BATCH_WAITING),
    [BATCH_RECHECKING] = SM_TO(BATCH_REPORTING) | SM_TO(BATCH_WAITING),
    [BATCH_COMPACTION_DUE] = SM_TO(BATCH_COMPACTING),
    [BATCH_COMPACTING] = SM_TO(BATCH_REPORTING) | SM_TO(BATCH_PREPARING),
    [BATCH_REPORTING] = SM_TO(BATCH_REPORTED) | SM_TO(BATCH_WAITING),
    [BATCH_REPORTED] = SM_TO(BATCH_WAITING),
};

struct tally {
    struct id after;
    uint32_t count;
    bool has_found;
};

static void batch_move(struct erase_batch *batch, enum batch_state state)
{
    sm_move(&batch->state, batch_moves, state);
}

static void step_end(struct core *core, struct op *op, enum columba_error error)
{
    erase_op_end(core, op, &core->erase.batch->pass.sweep, error);
}

/* Versions that move nothing, such as a new keyspace, have the same. */
static uint64_t ring_hash(const struct topology *topology)
{
    uint64_t hash = topology->factors_since;
    for (uint16_t i = 0; i < topology->node_count; i++) {
        const struct topology_node *node = &topology->nodes[i];
        hash += node->since;
        for (uint32_t token = 0; token < node->token_count; token++) {
            hash = XXH3_64bits_withSeed(node->host_id.bytes, ID_BYTES, hash + node->tokens[token]);
        }
    }
    return hash;
}

static bool ring_is_stable(const struct core *core)
{
    const struct topology *topology = core->cluster.topology;
    if (topology->is_changing || topology->is_parting || others_may_be_late(core)) {
        return false;
    }
    return !core->clean.is_begun || core->clean.is_done;
}

static struct erase_stage round_next(const struct core *core, struct erase_stage stage)
{
    stage.round++;
    stage.ring = ring_hash(core->cluster.topology);
    sm_move(&stage.phase, phase_moves, PHASE_DRAIN);
    return stage;
}

static struct erase_stage stage_next(const struct core *core, struct erase_stage stage,
                                     bool has_found)
{
    COLUMBA_ASSERT(stage.phase != PHASE_IDLE);
    const bool is_dirty = stage.phase == PHASE_SWEEP && has_found;
    if (stage.phase == PHASE_COMPACT) {
        sm_move(&stage.phase, phase_moves, PHASE_IDLE);
        return (struct erase_stage){.batch = stage.batch + 1, .phase = stage.phase};
    }
    if (is_dirty && stage.dirty_count + 1U < DIRTY_ROUNDS_MAX) {
        stage.dirty_count++;
        return round_next(core, stage);
    }
    sm_move(&stage.phase, phase_moves, stage.phase + 1U);
    return stage;
}

static void stage_written(struct core *core, struct op *op)
{
    core->erase.batch->poll_due_ms = 0;
    batch_move(core->erase.batch, BATCH_WAITING);
    step_end(core, op, op->status.error);
}

static void subjects_clear(struct core *core, struct erase_batch *batch)
{
    erase_sweep_clear(core, &batch->pass.sweep);
    memory_release(core->memory, batch->subjects);
    batch->subjects = NULL;
    batch->capacity = 0;
    batch->last_entry = (struct id){{0}};
    batch->has_subjects = false;
    batch->pass.sweep.set = (struct erasures){0};
}

/* False: no memory. Notes must go on for as long as the saved progress relies on them. */
static bool batch_forget(struct core *core, struct erase_batch *batch)
{
    if (batch->notes.is_on && !erase_progress_remove(core)) {
        return false;
    }
    subjects_clear(core, batch);
    batch->notes = (struct erase_notes){0};
    batch->round = (struct erase_stage){0};
    batch->pass.held.count = 0;
    batch->pass.sweep.unread = (struct erase_unread){0};
    memset(batch->pass.sweep.counts, 0, sizeof(batch->pass.sweep.counts));
    return true;
}

static enum columba_error head_adopt(struct core *core, struct erase_batch *batch,
                                     const struct erase_head *head)
{
    const bool is_over = head->stage.batch != batch->round.batch || head->stage.phase == PHASE_IDLE;
    if (is_over && !batch_forget(core, batch)) {
        return ERR_NO_MEMORY;
    }
    if (!erase_stage_equal(&head->stage, &batch->head.stage)) {
        batch_move(batch, BATCH_WAITING);
        batch->drain = (struct erase_drain){0};
        batch->poll_interval_ms = POLL_MIN_MS;
    }
    batch->head = *head;
    batch->poll_due_ms = core->now_ms + batch->poll_interval_ms;
    batch->poll_interval_ms = MIN(batch->poll_interval_ms * 5 / 4, POLL_MAX_MS);
    return COLUMBA_OK;
}

static bool round_is_due(const struct core *core, const struct erase_batch *batch)
{
    const struct erase_stage *stage = &batch->head.stage;
    const struct erase_backlog *open = &batch->head.open;
    if (stage->phase != PHASE_IDLE) {
        return stage->phase != PHASE_COMPACT && stage->ring != ring_hash(core->cluster.topology);
    }
    const bool has_waited = core->unix_ms >= open->since_ms + batch->delay_ms;
    /* A node whose clock was ahead has accepted it, so its real age is unknown. */
    const bool is_from_future = open->since_ms > core->unix_ms + CLOCK_AHEAD_MAX_MS;
    return open->count > 0 && (open->is_urgent || has_waited || is_from_future);
}

static void head_received(struct core *core, struct op *op)
{
    struct erase_batch *batch = core->erase.batch;
    struct erase_head head;
    enum columba_error error = erasure_head_decode(op, &head);
    if (error == COLUMBA_OK) {
        error = head_adopt(core, batch, &head);
    }
    if (error != COLUMBA_OK) {
        batch->poll_due_ms = core->now_ms + batch->poll_interval_ms;
        step_end(core, op, error);
        return;
    }
    if (round_is_due(core, batch)) {
        const struct erase_stage next = round_next(core, head.stage);
        erasure_stage_write(core, op, &next, stage_written);
        return;
    }
    if (batch->state == BATCH_WAITING && head.stage.phase != PHASE_IDLE) {
        batch_move(batch, BATCH_PREPARING);
    }
    struct task *task = task_running(&core->tasks, TASK_ERASE_BATCH);
    if (task != NULL && batch->state == BATCH_WAITING) {
        task_end(&core->tasks, task, core->unix_ms, COLUMBA_OK, NULL);
    }
    step_end(core, op, COLUMBA_OK);
}

static bool subject_add(struct core *core, struct erase_batch *batch, struct erasure subject)
{
    struct erasures *set = &batch->pass.sweep.set;
    if (set->count == batch->capacity) {
        const size_t capacity = 2 * batch->capacity + 1;
        struct erasure *grown = memory_allocate(core->memory, capacity * sizeof(*grown));
        if (grown == NULL) {
            return false;
        }
        if (set->count > 0) {
            memcpy(grown, batch->subjects, set->count * sizeof(*grown));
        }
        memory_release(core->memory, batch->subjects);
        batch->subjects = grown;
        batch->capacity = capacity;
    }
    batch->subjects[set->count] = subject;
    *set = (struct erasures){batch->subjects, set->count + 1};
    return true;
}

static enum columba_error entries_take(struct core *core, const struct coordinated_read *page)
{
    struct erase_batch *batch = core->erase.batch;
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, page->packed);
    while (packed_reader_next(&reader, &row)) {
        const struct erasure subject = erasure_entry_decode(row.row);
        if (!erasure_is_valid(&subject)) {
            return ERR_CORRUPT;
        }
        if (!subject_add(core, batch, subject)) {
            return ERR_NO_MEMORY;
        }
        (void)id_from_slice(row.clustering, &batch->last_entry);
    }
    if (!page->more) {
        sort_heap(batch->subjects, batch->pass.sweep.set.count, sizeof(struct erasure),
                  erasure_compare);
        batch->has_subjects = true;
    }
    return COLUMBA_OK;
}

static void entries_received(struct core *core, struct op *op)
{
    const enum columba_error error = op->status.error;
    step_end(core, op, error != COLUMBA_OK ? error : entries_take(core, op->read));
}

static void reports_count(const struct core *core, struct tally *tally, struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        const struct erase_report report = erasure_report_decode(row.row);
        const bool is_member =
            topology_node_by_host(core->cluster.topology, &report.host) != TOPOLOGY_NODE_NONE;
        if (is_member && erase_stage_equal(&report.stage, &core->erase.batch->head.stage)) {
            tally->count++;
            tally->has_found |= report.has_found;
        }
        (void)id_from_slice(row.clustering, &tally->after);
    }
}

/* Every node reads the reports after it has written its own, so the last one finds them all. */
static void reports_received(struct core *core, struct op *op)
{
    struct erase_batch *batch = core->erase.batch;
    struct tally *tally = op->request;
    if (op->status.error != COLUMBA_OK) {
        step_end(core, op, op->status.error);
        return;
    }
    reports_count(core, tally, op->read->packed);
    if (op->read->more) {
        erasure_reports_read(core, op, &tally->after, reports_received);
    } else if (tally->count == core->cluster.topology->node_count) {
        const struct erase_stage next = stage_next(core, batch->head.stage, tally->has_found);
        erasure_stage_write(core, op, &next, stage_written);
    } else {
        batch_move(batch, BATCH_REPORTED);
        step_end(core, op, COLUMBA_OK);
    }
}

static void report_written(struct core *core, struct op *op)
{
    struct tally *tally = op_allocate(op, sizeof(*tally));
    if (tally == NULL || op->status.error != COLUMBA_OK) {
        step_end(core, op, tally == NULL ? ERR_NO_MEMORY : op->status.error);
        return;
    }
    op->request = tally;
    erasure_reports_read(core, op, &tally->after, reports_received);
}

static void report_write(struct core *core, struct op *op, const struct erase_batch *batch)
{
    const struct erase_report report = {batch->head.stage, batch->pass.sweep.has_found,
                                        *cluster_host_id(&core->cluster, core->config.self)};
    erasure_report_write(core, op, &report, report_written);
}

static void round_follow(struct erase_batch *batch)
{
    struct erase_stage round = batch->head.stage;
    round.phase = PHASE_IDLE;
    if (erase_stage_equal(&round, &batch->round)) {
        return;
    }
    batch->round = round;
    /* PHASE_COMPACT reads no notes, so a node that has missed the round's sweep must scan. */
    if (!batch->notes.is_on || batch->head.stage.phase == PHASE_COMPACT) {
        erase_pass_restart(&batch->pass, 0);
    }
    batch->pass.sweep.has_found = batch->head.stage.phase != PHASE_DRAIN;
    batch->is_compacted = false;
    batch->compacted_count = 0;
    batch->save_due_ms = 0;
}

static void task_update(struct core *core, const struct erase_batch *batch)
{
    struct task *task = task_running(&core->tasks, TASK_ERASE_BATCH);
    if (task == NULL && !batch->is_compacted) {
        task = task_begin(&core->tasks, TASK_ERASE_BATCH, core->unix_ms);
    }
    if (task != NULL) {
        task_advance(task, erase_pass_progress(&batch->pass), ERASE_PROGRESS_TOTAL);
    }
}

/* A scan that began without notes has missed writes, so notes wait for the next round's. */
static bool notes_are_due(const struct erase_batch *batch)
{
    if (batch->notes.is_on || !batch->has_subjects) {
        return false;
    }
    const struct erase_pass *pass = &batch->pass;
    return pass->state == PASS_NEW && pass->token == 0 && pass->sweep.set.count > 0;
}

static void notes_begin(struct core *core, struct op *op, struct erase_batch *batch)
{
    COLUMBA_ASSERT(!core->is_rebuilding && !batch->pass.is_scanned);
    batch->notes.is_on = erase_progress_save_subjects(core);
    batch->save_due_ms = 0;
    step_end(core, op, batch->notes.is_on ? COLUMBA_OK : ERR_NO_MEMORY);
}

static void prepare_step(struct core *core, struct op *op, struct erase_batch *batch)
{
    const struct erase_stage *stage = &batch->head.stage;
    if (!batch->has_subjects) {
        erasure_entries_read(core, op, stage->batch, &batch->last_entry, entries_received);
        return;
    }
    if (notes_are_due(batch)) {
        notes_begin(core, op, batch);
        return;
    }
    /* The notes catch what other nodes drain later, so the scan need not wait for any of them. */
    const bool scans_now = batch->notes.is_on && !batch->pass.is_scanned;
    const bool drains = stage->phase == PHASE_DRAIN && !scans_now;
    if (batch->notes.is_on && !drains && stage->phase != PHASE_COMPACT) {
        erase_pass_resume(&batch->pass);
    }
    batch_move(batch, drains ? BATCH_DRAINING : BATCH_SWEEPING);
    step_end(core, op, COLUMBA_OK);
}

static void drain_step(struct core *core, struct op *op, struct erase_batch *batch)
{
    const bool is_drained = erase_drain_poll(core, &batch->drain);
    step_end(core, op, COLUMBA_OK);
    if (is_drained) {
        batch_move(batch, BATCH_REPORTING);
    } else {
        batch->pass.sweep.due_ms += POLL_MIN_MS;
    }
}

static enum batch_state state_after_pass(const struct erase_batch *batch)
{
    if (batch->head.stage.phase == PHASE_COMPACT) {
        return batch->is_compacted ? BATCH_REPORTING : BATCH_COMPACTION_DUE;
    }
    if (batch->head.stage.phase == PHASE_DRAIN) {
        return BATCH_DRAINING;
    }
    return batch->notes.is_on ? BATCH_RECHECKING : BATCH_REPORTING;
}

static void pass_step(struct core *core, struct op *op, struct erase_batch *batch)
{
    if (batch->pass.state == PASS_DONE) {
        batch_move(batch, state_after_pass(batch));
        erase_notes_rewind(&batch->notes, &batch->pass.sweep);
        step_end(core, op, COLUMBA_OK);
        return;
    }
    erase_pass_step(core, op, &batch->pass);
    const uint64_t due_ms = batch->pass.state == PASS_DONE ? 0 : core->now_ms + SAVE_INTERVAL_MS;
    batch->save_due_ms = MIN(batch->save_due_ms, due_ms);
}

static void note_received(struct core *core, struct op *op, const struct event *event)
{
    struct erase_batch *batch = core->erase.batch;
    if (event->read_done.error != COLUMBA_OK) {
        step_end(core, op, event->read_done.error);
        return;
    }
    if (!erase_notes_take(&batch->notes, &batch->pass, event)) {
        batch_move(batch, BATCH_REPORTING);
        batch->save_due_ms = 0;
        step_end(core, op, COLUMBA_OK);
        return;
    }
    if (erase_progress_save(core, op)) {
        erase_notes_remove_taken(core, &batch->notes);
    }
}

static void recheck_step(struct core *core, struct op *op, struct erase_batch *batch)
{
    COLUMBA_ASSERT(batch->notes.is_on && batch->pass.is_scanned);
    if (!erase_sweep_is_done(&batch->pass.sweep)) {
        erase_sweep_step(core, op, &batch->pass.sweep);
        return;
    }
    op->read_done = note_received;
    if (!erase_notes_request(core, op, &batch->notes)) {
        step_end(core, op, ERR_NO_MEMORY);
    }
}

static void stage_step(struct core *core, struct op *op, struct erase_batch *batch)
{
    COLUMBA_ASSERT(batch->head.stage.phase != PHASE_IDLE);
    round_follow(batch);
    task_update(core, batch);
    if (core->now_ms >= batch->save_due_ms ||
        batch->pass.sweep.has_found != batch->is_finding_saved) {
        (void)erase_progress_save(core, op);
    } else if (batch->state == BATCH_PREPARING) {
        prepare_step(core, op, batch);
    } else if (batch->state == BATCH_DRAINING) {
        drain_step(core, op, batch);
    } else if (batch->state == BATCH_SWEEPING) {
        pass_step(core, op, batch);
    } else if (batch->state == BATCH_RECHECKING) {
        recheck_step(core, op, batch);
    } else {
        COLUMBA_ASSERT(batch->state == BATCH_REPORTING);
        report_write(core, op, batch);
    }
}

static bool is_with_shell(const struct erase_batch *batch)
{
    return batch->state == BATCH_COMPACTION_DUE || batch->state == BATCH_COMPACTING;
}

static bool has_work(const struct erase_batch *batch)
{
    return batch->state != BATCH_WAITING && batch->state != BATCH_REPORTED;
}

static bool takes_part(const struct erase_batch *batch)
{
    return batch != NULL && batch->state != BATCH_LOADED;
}

uint64_t erase_batch_due_ms(const struct core *core)
{
    const struct erase_batch *batch = core->erase.batch;
    if (!takes_part(batch)) {
        return UINT64_MAX;
    }
    const uint64_t free_ms = MAX(erase_sweep_due_ms(&batch->pass.sweep), batch->paused_until_ms);
    if (is_with_shell(batch)) {
        return MAX(free_ms, batch->save_due_ms);
    }
    return has_work(batch) ? free_ms : MAX(free_ms, batch->poll_due_ms);
}

/* Names a node that is down, and heeds an abort. */
static void task_watch(struct core *core, struct erase_batch *batch)
{
    const struct topology *topology = core->cluster.topology;
    struct task *task = task_running(&core->tasks, TASK_ERASE_BATCH);
    if (task == NULL || is_with_shell(batch)) {
        return;
    }
    task->awaited = slice_of(NULL, 0);
    for (uint16_t i = 0; i < topology->node_count; i++) {
        if (!cluster_is_alive(&core->cluster, core->cluster.handles[i])) {
            task->awaited = topology->nodes[i].name;
        }
    }
    if (task->is_aborted) {
        task_end(&core->tasks, task, core->unix_ms, ERR_CANCELLED, "it resumes in ten minutes");
        batch->paused_until_ms = core->now_ms + FAILED_PAUSE_MS;
    }
}

static void step_begin(struct core *core, struct op *op, struct erase_batch *batch)
{
    if (is_with_shell(batch)) {
        (void)erase_progress_save(core, op);
    } else if (core->now_ms >= batch->poll_due_ms) {
        erasure_head_read(core, op, NULL, head_received);
    } else {
        stage_step(core, op, batch);
    }
}

void erase_batch_tick(struct core *core)
{
    struct erase_batch *batch = core->erase.batch;
    if (!takes_part(batch)) {
        return;
    }
    task_watch(core, batch);
    if (core->now_ms < erase_batch_due_ms(core)) {
        return;
    }
    if (!erase_pass_may_run(core) || !ring_is_stable(core) || !erasure_queue_has_quorum(core)) {
        batch->pass.sweep.due_ms = core->now_ms + ERASE_PAUSE_MS;
        return;
    }
    struct op *op = erase_op_begin(core, &batch->pass.sweep);
    if (op != NULL) {
        step_begin(core, op, batch);
    }
}

const char *erase_batch_awaited(const struct core *core)
{
    const struct erase_batch *batch = core->erase.batch;
    if (!takes_part(batch) || is_with_shell(batch)) {
        return NULL;
    }
    if (!ring_is_stable(core)) {
        return "the end of a ring change";
    }
    if (!erasure_queue_has_quorum(core)) {
        return "a quorum of the erasure queue's replicas";
    }
    if (batch->state == BATCH_REPORTED) {
        return "the other nodes to finish this stage";
    }
    if (batch->state != BATCH_DRAINING) {
        return NULL;
    }
    if (batch->drain.state != AWAIT_HINTS) {
        return "the fan-out of older messages";
    }
    return core->hints.are_paused ? "its hints, whose delivery is paused"
                                  : "the delivery of its hints";
}

enum columba_error erase_batch_load(struct core *core, struct engine *engine)
{
    COLUMBA_ASSERT(core->erase.batch == NULL && core->steps == 0);
    core->erase.batch = memory_allocate_zero(core->memory, sizeof(*core->erase.batch));
    return core->erase.batch == NULL ? ERR_NO_MEMORY : erase_progress_load(core, engine);
}

struct erase_batch *erase_batch_configure(struct core *core, uint64_t delay_ms,
                                          uint64_t bytes_per_s)
{
    struct erase_batch *batch = core->erase.batch;
    COLUMBA_ASSERT(batch != NULL);
    if (batch->state == BATCH_LOADED) {
        const bool resumes = task_running(&core->tasks, TASK_ERASE_BATCH) != NULL;
        batch->pass.sweep.mode = SWEEP_BATCH;
        batch->poll_interval_ms = resumes ? POLL_MIN_MS : POLL_MAX_MS;
        batch->poll_due_ms = core->now_ms + batch->poll_interval_ms;
        batch_move(batch, BATCH_WAITING);
    }
    batch->delay_ms = delay_ms;
    batch->pass.sweep.bytes_per_s = bytes_per_s;
    /* A short delay is of no use unless the nodes look as often. */
    batch->poll_due_ms = MIN(batch->poll_due_ms, core->now_ms + MAX(delay_ms, 1000U));
    return batch;
}

void erase_batch_compacting(struct core *core)
{
    batch_move(core->erase.batch, BATCH_COMPACTING);
}

void erase_batch_compacted(struct core *core, enum columba_error error)
{
    struct erase_batch *batch = core->erase.batch;
    COLUMBA_ASSERT(batch->state == BATCH_COMPACTING);
    batch->is_compacted = error == COLUMBA_OK;
    batch_move(batch, batch->is_compacted ? BATCH_REPORTING : BATCH_PREPARING);
    batch->paused_until_ms = error == COLUMBA_OK ? 0 : core->now_ms + FAILED_PAUSE_MS;
    batch->save_due_ms = 0;
}

void erase_batch_wake(struct core *core)
{
    struct erase_batch *batch = core->erase.batch;
    batch->paused_until_ms = 0;
    batch->poll_due_ms = 0;
    batch->poll_interval_ms = POLL_MIN_MS;
}

void erase_batch_destroy(struct core *core)
{
    if (core->erase.batch != NULL) {
        subjects_clear(core, core->erase.batch);
        memory_release(core->memory, core->erase.batch);
    }
}
