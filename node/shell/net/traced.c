#include "node/shell/net/traced.h"

#include "base/assert.h"
#include "node/shell/node.h"

bool traced_shows_steps(const struct request *request)
{
    COLUMBA_ASSERT(request->is_traced && request->connection != NULL);
    return passport_holder(&request->connection->stream) == NULL;
}

static bool timed_send(const struct request *request, const struct message_trace *step)
{
    struct message message = {.type = MESSAGE_TRACE, .trace = *step};
    message.trace.elapsed_us = (uv_hrtime() - request->started_ns) / 1000;
    return stream_send(&request->connection->stream, &message, request->asked_id) == COLUMBA_OK;
}

void traced_step_send(struct request *request, const struct message_trace *step)
{
    COLUMBA_ASSERT(request->is_traced);
    if (request->connection == NULL || request->trace_steps > TRACE_STEPS_MAX) {
        return;
    }
    request->trace_steps++;
    if (request->trace_steps <= TRACE_STEPS_MAX && !timed_send(request, step)) {
        request->trace_steps = TRACE_STEPS_MAX + 1;
    }
}

void traced_end_send(struct request *request)
{
    if (request->connection == NULL) {
        return;
    }
    const struct node *node = request->connection->node;
    const struct message_trace step = {.event = TRACE_DONE,
                                       .node = node->topology->nodes[node->self].name,
                                       .is_cut = request->trace_steps > TRACE_STEPS_MAX,
                                       .is_restricted = !traced_shows_steps(request)};
    timed_send(request, &step);
}
