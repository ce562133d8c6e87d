#include "node/core/trace_steps.h"

#include "base/assert.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"

static void step_send(struct core *core, const struct op *op, const struct message_trace *step)
{
    COLUMBA_ASSERT(op_is_traced(op) && op->tracer <= core->ops.never_used);
    const struct op *tracer = &core->ops.ops[op->tracer - 1];
    if (tracer->tracer != op->tracer || tracer->tracer_generation != op->tracer_generation ||
        tracer->connection == 0) {
        return;
    }
    struct message *message = effects_message(&core->effects, MESSAGE_TRACE);
    if (message != NULL) {
        message->trace = *step;
    }
    effects_reply(&core->effects, tracer->connection, tracer->request_id, message);
}

static struct slice name_of(const struct cluster *cluster, uint16_t node)
{
    COLUMBA_ASSERT(node < cluster->peer_count);
    const uint16_t position = cluster->peers[node].position;
    return position == POSITION_NONE ? slice_of(NULL, 0) : cluster->topology->nodes[position].name;
}

void trace_plan(struct core *core, const struct op *op, enum trace_event event,
                const struct replica_set *replicas, enum consistency level, unsigned needed)
{
    COLUMBA_ASSERT(event == TRACE_READ || event == TRACE_WRITE || event == TRACE_CONSENSUS);
    const struct cluster *cluster = &core->cluster;
    step_send(core, op,
              &(struct message_trace){.event = event, .consistency = level, .needed = needed});
    for (unsigned i = 0; i < replicas->count; i++) {
        const uint16_t node = cluster->handles[replicas->node[i]];
        const struct message_trace step = {
            .event = TRACE_REPLICA,
            .node = name_of(cluster, node),
            .error = cluster_is_alive(cluster, node) ? COLUMBA_OK : ERR_UNAVAILABLE};
        step_send(core, op, &step);
    }
}

/* Not by the write's `is_repair`, which a conditional change has too. */
static bool is_repairing(const struct coordinated_read *read)
{
    return read != NULL && (read->repaired & read->awaited) != 0;
}

void trace_request(struct core *core, const struct op *op, uint16_t node,
                   const struct message *request)
{
    struct message_trace step = {
        .event = TRACE_REQUEST, .node = name_of(&core->cluster, node), .type = request->type};
    if (request->type == MESSAGE_READ && (request->read.flags & READ_DIGEST) != 0) {
        step.event = TRACE_DIGEST;
    } else if (request->type == MESSAGE_WRITE && is_repairing(op->read)) {
        step.event = TRACE_REPAIR;
    }
    step_send(core, op, &step);
}

static enum columba_error error_of(const struct message *response)
{
    switch (response->type) {
    case MESSAGE_STATUS:
        return response->status.error;
    case MESSAGE_WRITTEN:
        return response->written.error;
    case MESSAGE_ROWS:
        return response->rows.error;
    case MESSAGE_VOTE:
        return response->vote.error;
    case MESSAGE_LOG:
        return response->log.error;
    case MESSAGE_KEYS:
        return response->keys.error;
    default:
        return COLUMBA_OK;
    }
}

void trace_response(struct core *core, const struct op *op, uint16_t node,
                    const struct message *response)
{
    const struct message_trace step = {.event = TRACE_RESPONSE,
                                       .node = name_of(&core->cluster, node),
                                       .type = response->type,
                                       .error = error_of(response)};
    step_send(core, op, &step);
}

void trace_speculation(struct core *core, const struct op *op)
{
    step_send(core, op, &(struct message_trace){.event = TRACE_SPECULATION});
}

void trace_shared(struct core *core, const struct op *op, enum consistency level)
{
    step_send(core, op, &(struct message_trace){.event = TRACE_SHARED, .consistency = level});
}
