#include "node/core/task/cleanup/erase_request.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/sm.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erasure_mark.h"

/* Each member costs a read and a write, so the caller waits only for small groups. */
#define MEMBERS_AWAITED_MAX HIDE_LIST_IDS
#define MEMBERS_MAX 4096U
#define FAILURES_MAX 4U
/* A caller who has timed out and repeats the request within this time is not kept waiting again. */
#define RECEIPT_FRESH_MS 60000U

/* A failure leads to ERASE_ANSWERED at once. */
static const uint16_t step_moves[] = {
    [ERASE_READING] = SM_TO(ERASE_QUEUEING) | SM_TO(ERASE_RECEIPTING) | SM_TO(ERASE_ENDING) |
                      SM_TO(ERASE_ANSWERED),
    [ERASE_QUEUEING] =
        SM_TO(ERASE_MARKING) | SM_TO(ERASE_READING) | SM_TO(ERASE_ENDING) | SM_TO(ERASE_ANSWERED),
    [ERASE_MARKING] = SM_TO(ERASE_HIDING) | SM_TO(ERASE_ANSWERED),
    [ERASE_HIDING] = SM_TO(ERASE_READING) | SM_TO(ERASE_ANSWERED),
    [ERASE_RECEIPTING] = SM_TO(ERASE_ENDING) | SM_TO(ERASE_ANSWERED),
    [ERASE_ENDING] = SM_TO(ERASE_ANSWERED),
    [ERASE_ANSWERED] = SM_TO(ERASE_RELEASED),
    [ERASE_RELEASED] = 0,
};

static void step_end(struct core *core, struct op *op, enum erase_request_step next)
{
    struct erase_request *request = op->request;
    if (op->status.error == COLUMBA_OK) {
        sm_move(&request->step, step_moves, next);
    }
    erase_op_end(core, op, &request->hide.sweep, op->status.error);
}

static bool receipt_is_fresh(const struct core *core, const struct erase_head *head)
{
    if (!head->has_receipt || head->receipt_batch != head->open.batch) {
        return false;
    }
    return core->unix_ms < head->receipt_ms + RECEIPT_FRESH_MS;
}

static enum erase_request_step step_after_head(const struct core *core,
                                               const struct erase_request *request)
{
    const struct erase_backlog *open = &request->head.open;
    if (request->kind != ERASE_SUBMIT) {
        const bool is_hurried = open->count > 0 && open->batch < request->before_batch;
        return is_hurried ? ERASE_QUEUEING : ERASE_ENDING;
    }
    if (request->hide.is_done) {
        return open->batch == request->queued_batch ? ERASE_RECEIPTING : ERASE_QUEUEING;
    }
    return receipt_is_fresh(core, &request->head) ? ERASE_ENDING : ERASE_QUEUEING;
}

static void head_received(struct core *core, struct op *op)
{
    struct erase_request *request = op->request;
    op->status.error = erasure_head_decode(op, &request->head);
    step_end(core, op, step_after_head(core, request));
}

static void finished(struct core *core, struct op *op)
{
    step_end(core, op, ERASE_ENDING);
}

static void marked(struct core *core, struct op *op)
{
    step_end(core, op, ERASE_HIDING);
}

static void queued(struct core *core, struct op *op)
{
    struct erase_request *request = op->request;
    request->queued_batch = request->head.open.batch;
    step_end(core, op, request->hide.is_done ? ERASE_READING : ERASE_MARKING);
}

static void backlog_update(struct core *core, struct op *op, struct erase_request *request)
{
    struct erase_backlog open = request->head.open;
    if (request->kind == ERASE_HURRY) {
        open.is_urgent = true;
        erasure_backlog_write(core, op, &open, NULL, finished);
    } else if (open.count >= ERASE_BATCH_SUBJECTS_MAX) {
        request->error = ERR_TOO_LARGE;
        finished(core, op);
    } else {
        open.since_ms = open.count == 0 ? core->unix_ms : open.since_ms;
        open.count++;
        erasure_backlog_write(core, op, &open, &request->order, queued);
    }
}

static void step_begin(struct core *core, struct op *op, struct erase_request *request)
{
    const struct erasure *order = &request->order;
    op->request = request;
    if (!clock_may_stamp(core)) {
        erase_op_end(core, op, &request->hide.sweep, ERR_CLOCK_WRONG);
    } else if (request->step == ERASE_READING) {
        erasure_head_read(core, op, erasure_is_valid(order) ? order : NULL, head_received);
    } else if (request->step == ERASE_QUEUEING) {
        backlog_update(core, op, request);
    } else if (request->step == ERASE_MARKING) {
        erasure_marks_write(core, op, order, marked);
    } else if (request->step == ERASE_RECEIPTING) {
        erasure_receipt_write(core, op, order, request->queued_batch, finished);
    } else if (request->hide.is_done) {
        COLUMBA_ASSERT(request->step == ERASE_HIDING);
        if (request->requires_data && !request->hide.sweep.has_traces) {
            request->error = ERR_NOT_FOUND;
        }
        step_end(core, op, ERASE_READING);
    } else {
        erase_hide_step(core, op, &request->hide);
    }
}

/* A repeated submission waits for the first, and then finds its receipt. */
static bool is_repetition(const struct erase *erase, const struct erase_request *request)
{
    for (uint32_t i = 0; request->kind == ERASE_SUBMIT && erase->requests[i] != request; i++) {
        const struct erase_request *older = erase->requests[i];
        const bool is_submitting = older->kind == ERASE_SUBMIT && older->step < ERASE_ENDING;
        if (is_submitting && erasure_compare(&older->order, &request->order) == 0) {
            return true;
        }
    }
    return false;
}

static uint64_t request_due_ms(const struct erase_request *request)
{
    return request->step == ERASE_ANSWERED ? UINT64_MAX : erase_sweep_due_ms(&request->hide.sweep);
}

/* False: it is to be freed. */
static bool request_advance(struct core *core, struct erase_request *request)
{
    struct erase_sweep *sweep = &request->hide.sweep;
    request->failures = sweep->error == COLUMBA_OK ? 0 : request->failures + 1;
    if (request->failures >= FAILURES_MAX) {
        request->error = sweep->error;
    }
    const bool has_failed = request->error != COLUMBA_OK;
    if (request->step == ERASE_RELEASED && (has_failed || request->hide.is_done)) {
        return false;
    }
    if (has_failed || request->step == ERASE_ENDING) {
        sm_move(&request->step, step_moves, ERASE_ANSWERED);
    } else if (is_repetition(&core->erase, request)) {
        sweep->due_ms = core->now_ms + ERASE_PAUSE_MS;
    } else {
        struct op *op = erase_op_begin(core, sweep);
        if (op != NULL) {
            step_begin(core, op, request);
        }
    }
    return true;
}

static void request_free(struct core *core, uint32_t index)
{
    struct erase *erase = &core->erase;
    COLUMBA_ASSERT(index < erase->request_count);
    memory_release(core->memory, erase->requests[index]);
    erase->request_count--;
    for (uint32_t i = index; i < erase->request_count; i++) {
        erase->requests[i] = erase->requests[i + 1];
    }
}

void erase_requests_tick(struct core *core)
{
    for (uint32_t i = 0; i < core->erase.request_count;) {
        struct erase_request *request = core->erase.requests[i];
        if (core->now_ms < request_due_ms(request) || request_advance(core, request)) {
            i++;
        } else {
            request_free(core, i);
        }
    }
}

uint64_t erase_requests_due_ms(const struct core *core)
{
    uint64_t due_ms = UINT64_MAX;
    for (uint32_t i = 0; i < core->erase.request_count; i++) {
        due_ms = MIN(due_ms, request_due_ms(core->erase.requests[i]));
    }
    return due_ms;
}

void erase_requests_clear(struct core *core)
{
    while (core->erase.request_count > 0) {
        request_free(core, 0);
    }
}

struct erase_request *erase_request_start(struct core *core, enum erase_request_kind kind,
                                          const struct erasure *order)
{
    struct erase *erase = &core->erase;
    COLUMBA_ASSERT(order == NULL ? kind >= ERASE_HURRY : erasure_is_valid(order));
    if (erase->request_count == ERASE_REQUESTS_MAX) {
        return NULL;
    }
    struct erase_request *request = memory_allocate_zero(core->memory, sizeof(*request));
    if (request == NULL) {
        return NULL;
    }
    request->kind = kind;
    if (order != NULL) {
        request->order = *order;
    }
    erase_hide_init(&request->hide, &request->order, MEMBERS_AWAITED_MAX);
    erase->requests[erase->request_count] = request;
    erase->request_count++;
    return request;
}

void erase_request_release(struct erase_request *request)
{
    const bool has_more = request->hide.has_skipped_members;
    sm_move(&request->step, step_moves, ERASE_RELEASED);
    erase_hide_init(&request->hide, &request->order, MEMBERS_MAX);
    request->hide.is_done = !has_more;
}
