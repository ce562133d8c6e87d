#include "node/core/trace.h"

#include "node/core/coordinator/members/admission.h"
#include "node/core/state.h"

/* A stage subtracts the time when it starts and adds it when it ends, so an operation needs no room
 * for a start time. STAGE_QUEUE has no counter. */
static void stage_time_add(struct op *op, uint64_t time_ms)
{
    if (op->stage != STAGE_QUEUE) {
        op->stage_ms[op->stage - 1] = (uint16_t)(op->stage_ms[op->stage - 1] + time_ms);
    }
}

void op_stage_enter(const struct core *core, struct op *op, enum request_stage stage)
{
    if (op->stage == STAGE_MEMBERSHIP && stage == STAGE_READ) {
        return;
    }
    stage_time_add(op, core->now_ms);
    op->stage = (uint8_t)stage;
    stage_time_add(op, 0 - core->now_ms);
}

static struct request_trace trace_of(const struct core *core, struct op op, uint32_t total_ms)
{
    struct request_trace trace = {0};
    uint32_t timed_ms = 0;
    op_stage_enter(core, &op, STAGE_QUEUE);
    for (unsigned stage = STAGE_QUEUE + 1; stage < REQUEST_STAGES; stage++) {
        trace.stage_ms[stage] = op.stage_ms[stage - 1];
        timed_ms += trace.stage_ms[stage];
    }
    trace.stage_ms[STAGE_QUEUE] = total_ms > timed_ms ? total_ms - timed_ms : 0;
    if (op.admission != NULL) {
        trace.conversation = op.admission->conversation;
        trace.user = op.admission->user;
    }
    return trace;
}

/* An operation that has ended keeps its memory until its effects are drained. */
struct request_trace core_request_trace(const struct core *core, uint64_t request_id,
                                        uint32_t total_ms)
{
    for (uint32_t i = 0; i < core->ops.never_used; i++) {
        const struct op *op = &core->ops.ops[i];
        if (op->state != OP_FREE && op->request_id == request_id) {
            return trace_of(core, *op, total_ms);
        }
    }
    return (struct request_trace){.stage_ms = {[STAGE_QUEUE] = total_ms}};
}
