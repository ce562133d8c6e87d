#include "gateway/methods/call.h"

#include <stdlib.h>

#include "base/assert.h"
#include "gateway/codec/codec.h"
#include "gateway/methods/call_time.h"
#include "gateway/respond.h"

struct call *call_create(struct gateway *gateway, struct http_request *request,
                         const ProtobufCServiceDescriptor *service, const struct method *method)
{
    struct call *call = malloc(sizeof(*call));
    if (call == NULL) {
        return NULL;
    }
    *call = (struct call){
        .gateway = gateway,
        .request = request,
        .method = method,
        .descriptor = protobuf_c_service_descriptor_get_method_by_name(service, method->name),
        .is_backend = service == &BACKEND_SERVICE,
        .started_ns = uv_hrtime(),
        .client = gateway->config->client,
        .options = COLUMBA_CALL_AS(NULL, NULL),
    };
    COLUMBA_ASSERT(call->descriptor != NULL);
    COLUMBA_ASSERT(method->repeat != REPEAT_UNSTATED);
    gateway->call_count++;
    return call;
}

static void result_encode(struct call *call, struct http_response *response)
{
    struct arena *arena = &call->gateway->response_arena;
    ProtobufCMessage *output = codec_message_create(call->descriptor->output, arena);
    if (output != NULL && call->method->fill != NULL) {
        call->method->fill(call, output);
    }
    if (output != NULL && call->status.code == STATUS_OK) {
        response->body = (call->is_json ? codec_encode_json
                                        : codec_encode_binary)(output, &response->body_bytes);
    }
    if (response->body == NULL) {
        status_no_memory(&call->status);
    }
    arena_reset(arena);
}

static uint64_t waited_ms(const struct call *call)
{
    return (uv_hrtime() - call->started_ns) / 1000000;
}

static void call_expire(struct call *call)
{
    status_fail(&call->status, STATUS_DEADLINE_EXCEEDED,
                "the call timed out behind this user's earlier calls; send fewer at once");
    call_finish(call);
}

void calls_expire(struct gateway *gateway)
{
    list_for_each_safe(at, &gateway->user_queue.waiting)
    {
        struct call *call = container_of(at, struct call, ticket.of_queue);
        if (waited_ms(call) >= call->options.call.timeout_ms) {
            call_expire(call);
        }
    }
}

static void on_resume(uv_idle_t *idle)
{
    struct gateway *gateway = container_of(idle, struct gateway, resume);
    for (size_t bytes = 0; bytes < USER_QUEUE_BURST_BYTES;) {
        struct user_ticket *ticket = user_queue_next(&gateway->user_queue);
        if (ticket == NULL) {
            uv_idle_stop(idle);
            return;
        }
        bytes += ticket->bytes;
        struct call *call = container_of(ticket, struct call, ticket);
        const uint64_t spent_ms = waited_ms(call);
        if (spent_ms >= call->options.call.timeout_ms) {
            call_expire(call);
        } else {
            call->options.call.timeout_ms -= (uint32_t)spent_ms;
            call->next(call);
        }
    }
}

void calls_resume(struct gateway *gateway)
{
    if (!list_is_empty(&gateway->user_queue.ready)) {
        uv_idle_start(&gateway->resume, on_resume);
    }
}

void call_finish(struct call *call)
{
    struct gateway *gateway = call->gateway;
    struct http_response response = {.status = 200};
    if (call->status.code == STATUS_OK) {
        result_encode(call, &response);
    }
    if (call->status.code == STATUS_OK) {
        http_header_add(&response, "Content-Type",
                        call->is_json ? "application/json" : "application/proto");
        respond(gateway, call->request, &response);
    } else {
        respond_error(gateway, call->request, &call->status);
    }
    const ptrdiff_t index =
        call->is_backend ? CHAT_SERVICE.n_methods + (call->descriptor - BACKEND_SERVICE.methods)
                         : call->descriptor - CHAT_SERVICE.methods;
    metrics_record(&gateway->metrics[index], call->status.code,
                   (double)(uv_hrtime() - call->started_ns) / 1e9);
    gateway->call_count--;
    user_queue_leave(&gateway->user_queue, &call->ticket);
    calls_resume(gateway);
    columba_future_destroy(call->future);
    free(call->state);
    free(call->restart.input);
    free(call);
}

static void call_restart(struct call *call)
{
    struct arena *arena = &call->gateway->request_arena;
    char *bytes = call->restart.input;
    call->restart.input = NULL;
    const ProtobufCMessage *input = codec_decode_binary(
        call->descriptor->input, slice_of(bytes, call->restart.input_bytes), arena, &call->status);
    call_await(call, input == NULL ? NULL : call->method->start(call, input));
    arena_reset(arena);
    free(bytes);
}

static void on_done(struct columba_future *future, void *context)
{
    struct call *call = context;
    if (call_time_restarts(call, columba_future_error(future))) {
        call_restart(call);
        return;
    }
    if (columba_future_code(future) != COLUMBA_ERROR_OK) {
        status_from_library(&call->status, columba_future_error(future));
        call_time_explain(call, columba_future_error(future));
    }
    call->next(call);
}

void *call_keep(struct call *call, const void *data, size_t bytes)
{
    free(call->state);
    call->state = malloc(bytes + 1);
    call->state_bytes = bytes;
    if (call->state == NULL) {
        status_no_memory(&call->status);
    } else if (bytes > 0) {
        memcpy(call->state, data, bytes);
    }
    return call->state;
}

void call_await(struct call *call, struct columba_future *future)
{
    call_then(call, future, call->method->done != NULL ? call->method->done : call_finish);
}

void call_then(struct call *call, struct columba_future *future, void (*next)(struct call *call))
{
    call->next = next;
    columba_future_destroy(call->future);
    call->future = future;
    if (future != NULL) {
        columba_future_set_callback(future, on_done, call);
        return;
    }
    if (call->status.code == STATUS_OK) {
        status_no_memory(&call->status);
    }
    call_finish(call);
}
