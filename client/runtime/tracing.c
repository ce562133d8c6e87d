#include "client/runtime/tracing.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "proto/request.h"
#include "ring/consistency.h"

/* A node's steps for both attempts of a hedged request, and for some retries. */
#define STEPS_MAX (4U * TRACE_STEPS_MAX)
#define STEPS_FIRST 32U
/* Node names are short; the client's own steps have addresses. */
#define NAMES_MAX_BYTES (1U * MIB)

_Static_assert((int)COLUMBA_TRACE_READ == (int)TRACE_READ &&
                   (int)COLUMBA_TRACE_DONE == (int)TRACE_DONE,
               "events are passed on as they are");

struct attempt {
    uint64_t request_id;
    uint32_t connection;
    uint32_t number; /* 0: there was none */
    enum columba_trace_detail detail;
    const char *consistency; /* NULL: no stage is known */
};

struct trace {
    struct list link; /* in client->traces */
    const struct part *part;
    struct attempt attempts[2]; /* the newest, and the one before: no others can be in flight */
    struct arena names;
    struct columba_trace_step *steps;
    uint32_t step_count;
    uint32_t step_capacity;
    bool is_cut;
    bool was_repaired;
};

static void trace_destroy(struct trace *trace)
{
    list_remove(&trace->link);
    arena_clear(&trace->names);
    free(trace->steps);
    free(trace);
}

static struct trace *trace_find(const struct columba_client *client, const struct part *part)
{
    list_for_each(link, &client->traces)
    {
        struct trace *trace = container_of(link, struct trace, link);
        if (trace->part == part) {
            return trace;
        }
    }
    return NULL;
}

static struct trace *trace_obtain(struct columba_client *client, const struct part *part)
{
    struct trace *trace = trace_find(client, part);
    if (trace != NULL) {
        return trace;
    }
    trace = calloc(1, sizeof *trace);
    if (trace != NULL) {
        trace->part = part;
        arena_init(&trace->names, memory_system(), NAMES_MAX_BYTES);
        list_init(&trace->link);
        list_append(&client->traces, &trace->link);
    }
    return trace;
}

static bool steps_reserve(struct trace *trace)
{
    if (trace->step_count < trace->step_capacity) {
        return true;
    }
    const uint32_t capacity = trace->step_capacity == 0 ? STEPS_FIRST : 2 * trace->step_capacity;
    struct columba_trace_step *steps =
        capacity <= STEPS_MAX ? realloc(trace->steps, capacity * sizeof *steps) : NULL;
    if (steps == NULL) {
        return false;
    }
    trace->steps = steps;
    trace->step_capacity = capacity;
    return true;
}

static void step_add(struct trace *trace, struct columba_trace_step step, struct slice node)
{
    char *name = steps_reserve(trace) ? arena_allocate_zero(&trace->names, node.size + 1) : NULL;
    if (name == NULL) {
        trace->is_cut = true;
        return;
    }
    COLUMBA_ASSERT(trace->step_count < trace->step_capacity);
    if (node.size > 0) {
        memcpy(name, node.data, node.size);
    }
    step.node = name;
    trace->steps[trace->step_count] = step;
    trace->step_count++;
}

static uint64_t elapsed_ms(const struct columba_client *client,
                           const struct client_request *request)
{
    const uint32_t timeout_ms = request->timeout_ms > 0 ? request->timeout_ms : client->timeout_ms;
    return library_monotonic_ms() - (request->deadline_ms - timeout_ms);
}

static bool is_traceable(const struct client_request *request)
{
    return !request->wait_for_connection && request_kind_of(request->message.type) != NULL;
}

void tracing_sent(struct columba_client *client, const struct client_effect *effect)
{
    struct client_request *request = effect->send.request;
    struct trace *trace = is_traceable(request)
                              ? trace_obtain(client, container_of(request, struct part, request))
                              : NULL;
    if (trace == NULL) {
        return;
    }
    trace->attempts[1] = trace->attempts[0];
    trace->attempts[0] = (struct attempt){.request_id = effect->send.request_id,
                                          .connection = effect->connection,
                                          .number = trace->attempts[1].number + 1,
                                          .detail = COLUMBA_TRACE_CLIENT_ONLY};
    const struct columba_trace_step step = {.event = request->rival.is_open ? COLUMBA_TRACE_HEDGED
                                                                            : COLUMBA_TRACE_SENT,
                                            .attempt = trace->attempts[0].number,
                                            .elapsed_us = 1000 * elapsed_ms(client, request),
                                            .message = message_type_name(request->message.type),
                                            .consistency = ""};
    step_add(trace, step, slice_of_text(client_address(client->core, effect->connection)));
}

static enum columba_trace_detail detail_after(const struct message_trace *step)
{
    if (step->event != TRACE_DONE) {
        return COLUMBA_TRACE_UNFINISHED;
    }
    if (step->is_restricted) {
        return COLUMBA_TRACE_RESTRICTED;
    }
    return step->is_cut ? COLUMBA_TRACE_CUT : COLUMBA_TRACE_COMPLETE;
}

static void node_step_add(struct trace *trace, struct attempt *attempt,
                          const struct message_trace *given)
{
    enum consistency level = CONSISTENCY_ONE;
    const bool has_level = consistency_from_number(given->consistency, &level);
    const struct columba_trace_step step = {
        .event = (enum columba_trace_event)given->event,
        .attempt = attempt->number,
        .elapsed_us = given->elapsed_us,
        .message = given->type != 0 ? message_type_name(given->type) : "",
        .consistency = has_level ? consistency_name(level) : "",
        .needed = given->needed,
        .code = (enum columba_error_code)given->error};
    attempt->detail = detail_after(given);
    if (has_level) {
        attempt->consistency = step.consistency;
    }
    trace->was_repaired = trace->was_repaired || given->event == TRACE_REPAIR;
    step_add(trace, step, given->node);
}

void tracing_received(struct columba_client *client, uint64_t request_id,
                      const struct message_trace *step)
{
    if (step->event < TRACE_READ || step->event > TRACE_DONE) {
        return; /* of a later version */
    }
    list_for_each(link, &client->traces)
    {
        struct trace *trace = container_of(link, struct trace, link);
        for (size_t i = 0; i < 2; i++) {
            if (trace->attempts[i].number != 0 && trace->attempts[i].request_id == request_id) {
                node_step_add(trace, &trace->attempts[i], step);
                return;
            }
        }
    }
}

static void report_fill(const struct columba_client *client, const struct trace *trace,
                        struct columba_trace *report)
{
    const struct client_request *request = &trace->part->request;
    const struct attempt *final = &trace->attempts[0];
    COLUMBA_ASSERT(final->number > 0);
    /* The first attempt of a hedged request can still be the one that ends it. */
    if (request->was_hedged && final->connection != request->connection &&
        trace->attempts[1].number != 0 && trace->attempts[1].connection == request->connection) {
        final = &trace->attempts[1];
    }
    const bool is_cut = trace->is_cut && final->detail == COLUMBA_TRACE_COMPLETE;
    report->detail = is_cut ? COLUMBA_TRACE_CUT : final->detail;
    report->coordinator = client_address(client->core, final->connection);
    if (final->consistency != NULL) {
        report->consistency = final->consistency;
    }
    report->attempts = trace->attempts[0].number;
    report->was_repaired = trace->was_repaired;
    report->steps = trace->steps;
    report->step_count = trace->step_count;
}

void tracing_report(struct columba_client *client, const struct part *part)
{
    COLUMBA_ASSERT(tracing_is_on(client));
    const struct client_request *request = &part->request;
    if (!is_traceable(request)) {
        return;
    }
    struct columba_trace report = {.request = message_type_name(request->message.type),
                                   .code = (enum columba_error_code)request->error.code,
                                   .detail = COLUMBA_TRACE_CLIENT_ONLY,
                                   .coordinator = "",
                                   .consistency = columba_consistency_name(
                                       (enum columba_consistency)part->future->consistency),
                                   .elapsed_ms = elapsed_ms(client, request),
                                   .was_hedged = request->was_hedged};
    struct trace *trace = trace_find(client, part);
    if (trace != NULL) {
        report_fill(client, trace, &report);
        client->trace(&report, client->trace_user);
        trace_destroy(trace);
    } else if (request->attempts == 0 && request->error.code != COLUMBA_OK) {
        /* It was never sent. Others without a trace were sent before the tracing began. */
        client->trace(&report, client->trace_user);
    }
}

void tracing_forget(struct columba_client *client, const struct columba_future *future)
{
    list_for_each_safe(link, &client->traces)
    {
        struct trace *trace = container_of(link, struct trace, link);
        if (future == NULL || trace->part->future == future) {
            trace_destroy(trace);
        }
    }
}

enum columba_error_code columba_client_set_trace(struct columba_client *client,
                                                 columba_trace_callback callback, void *user)
{
    if (!library_is_own(client)) {
        return COLUMBA_ERROR_INVALID;
    }
    if (callback == NULL) {
        tracing_forget(client, NULL);
    }
    client->trace = callback;
    client->trace_user = user;
    return COLUMBA_ERROR_OK;
}
