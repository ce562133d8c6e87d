#include "gateway/routes.h"

#include <stdlib.h>
#include <strings.h>

#include "base/wall_clock.h"
#include "gateway/backend/methods.h"
#include "gateway/codec/codec.h"
#include "gateway/codec/empty_fields.h"
#include "gateway/http/gzip.h"
#include "gateway/methods/call_time.h"
#include "gateway/methods/methods.h"
#include "gateway/respond.h"
#include "gateway/methods/suspension.h"
#include "proto/tunnel.h"

#define SERVICE_PATH "/columba.v1.ChatService/"
#define BACKEND_PATH "/columba.v1.BackendService/"
/* Of Connect-Timeout-Ms, by the protocol. */
#define TIMEOUT_DIGITS_MAX 10u

static const struct method *const chat_tables[] = {
    message_methods,      sync_methods, inbox_methods,
    conversation_methods, user_methods, profile_methods,
    link_methods,         file_methods, NULL};
static const struct method *const backend_tables[] = {
    row_methods, table_methods, record_methods, account_methods, report_methods, NULL};

static bool is_under(const struct http_request *request, const char *prefix)
{
    return strncmp(request->path, prefix, strlen(prefix)) == 0;
}

static const struct method *method_find(const struct http_request *request, const char *prefix,
                                        const struct method *const *tables)
{
    for (; is_under(request, prefix) && *tables != NULL; tables++) {
        for (const struct method *method = *tables; method->name != NULL; method++) {
            if (strcmp(method->name, request->path + strlen(prefix)) == 0) {
                return method;
            }
        }
    }
    return NULL;
}

static bool is_media_type(const char *header, const char *type)
{
    return header != NULL && strcspn(header, "; \t") == strlen(type) &&
           strncasecmp(header, type, strlen(type)) == 0;
}

static bool is_gzip(const char *encoding)
{
    return encoding != NULL && strcasecmp(encoding, "gzip") == 0;
}

static bool protocol_check(struct call *call)
{
    const char *type = http_header(call->request, "Content-Type");
    const char *encoding = http_header(call->request, "Content-Encoding");
    const char *version = http_header(call->request, "Connect-Protocol-Version");
    struct status *status = &call->status;
    call->is_json = is_media_type(type, "application/json");
    if (strcmp(call->request->method, "POST") != 0) {
        status_fail(status, STATUS_UNIMPLEMENTED, "use POST");
        status->http = 405;
    } else if (!call->is_json && !is_media_type(type, "application/proto")) {
        status_fail(status, STATUS_INVALID_ARGUMENT,
                    "Content-Type must be application/json or application/proto");
        status->http = 415;
    } else if (encoding != NULL && strcasecmp(encoding, "identity") != 0 && !is_gzip(encoding)) {
        status_fail(status, STATUS_UNIMPLEMENTED, "Content-Encoding must be gzip or identity");
    } else if (version != NULL && strcmp(version, "1") != 0) {
        status_fail(status, STATUS_INVALID_ARGUMENT, "Connect-Protocol-Version must be 1");
    }
    return status->code == STATUS_OK;
}

/* A client can only shorten the gateway's own timeout. */
static bool timeout_read(struct call *call)
{
    const char *text = http_header(call->request, "Connect-Timeout-Ms");
    call->options.call.timeout_ms =
        call->method->timeout_ms > 0 ? call->method->timeout_ms : call->gateway->config->timeout_ms;
    if (text == NULL) {
        return true;
    }
    const size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > TIMEOUT_DIGITS_MAX || text[digits] != '\0') {
        return status_fail(&call->status, STATUS_INVALID_ARGUMENT,
                           "Connect-Timeout-Ms must be a number of at most ten digits");
    }
    const unsigned long long timeout_ms = strtoull(text, NULL, 10);
    if (timeout_ms < call->options.call.timeout_ms) {
        call->options.call.timeout_ms = (uint32_t)timeout_ms;
    }
    return timeout_ms > 0 ||
           status_fail(&call->status, STATUS_DEADLINE_EXCEEDED, "Connect-Timeout-Ms is 0");
}

static bool backend_check(struct gateway *gateway, const struct http_request *request,
                          struct status *status)
{
    return login_check_backend(&gateway->login, http_header(request, "Authorization"),
                               wall_clock_ms(), status);
}

/* The nodes decide what the user may do. */
static bool authenticate(struct call *call)
{
    if (call->is_backend) {
        return backend_check(call->gateway, call->request, &call->status);
    }
    if (!admission_claims(call->gateway, &call->claims, &call->status)) {
        return false;
    }
    if (!call->claims.is_admin) {
        call->options.call.as_user = call->claims.user;
        call->options.call.as_device = call->claims.device;
    }
    return true;
}

static bool admit(struct call *call)
{
    if (call->request->body_state == HTTP_BODY_TOO_LARGE) {
        return status_fail(&call->status, STATUS_RESOURCE_EXHAUSTED,
                           "the request body is larger than %u bytes", HTTP_BODY_MAX_BYTES);
    }
    if (call->request->body_state == HTTP_BODY_DROPPED) {
        return status_no_memory(&call->status);
    }
    return !call->gateway->is_draining || status_fail(&call->status, STATUS_UNAVAILABLE,
                                                      "the gateway is shutting down; try again");
}

/* Protobuf's enums are open, but the library must get only values that the schema names. */
static bool enums_check(const ProtobufCMessage *message, struct status *status)
{
    for (unsigned i = 0; i < message->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *field = &message->descriptor->fields[i];
        const int *value = (const int *)((const char *)message + field->offset);
        if (field->type == PROTOBUF_C_TYPE_ENUM &&
            protobuf_c_enum_descriptor_get_value(field->descriptor, *value) == NULL) {
            return status_fail(status, STATUS_INVALID_ARGUMENT, "%s: unknown value %d", field->name,
                               *value);
        }
    }
    return true;
}

static const ProtobufCMessage *body_decode(struct call *call, struct slice body,
                                           struct arena *arena)
{
    if (is_gzip(http_header(call->request, "Content-Encoding")) &&
        !gzip_inflate(body, HTTP_BODY_MAX_BYTES, arena, &body, &call->status)) {
        return NULL;
    }
    return (call->is_json ? codec_decode_json : codec_decode_binary)(call->descriptor->input, body,
                                                                     arena, &call->status);
}

static void method_start(struct call *call, struct slice body)
{
    struct arena *arena = &call->gateway->request_arena;
    const ProtobufCMessage *input = body_decode(call, body, arena);
    const bool is_valid = input != NULL && enums_check(input, &call->status) &&
                          empty_fields_check(input, &call->status);
    if (is_valid && call->method->start != NULL && call_time_start(call, input)) {
        call_await(call, call->method->start(call, input));
    } else {
        call_finish(call);
    }
    arena_reset(arena);
}

static void on_suspension_read(struct call *call)
{
    void *body = call->state;
    call->state = NULL;
    if (suspension_check(call) && admit(call)) {
        method_start(call, slice_of(body, call->state_bytes));
    } else {
        call_finish(call);
    }
    free(body);
}

static void on_dequeued(struct call *call)
{
    void *body = call->state;
    call->state = NULL;
    method_start(call, slice_of(body, call->state_bytes));
    free(body);
}

static void user_call_start(struct call *call, struct slice body)
{
    const struct id user = id_of_name(ID_USER, slice_of_text(call->options.call.as_user));
    if (!user_queue_enter(&call->gateway->user_queue, &call->ticket, &user, body.size)) {
        status_fail(&call->status, STATUS_UNAVAILABLE,
                    "this user's waiting calls use too much memory; send fewer at once");
        call_finish(call);
    } else if (!call->ticket.is_waiting) {
        method_start(call, body);
    } else if (call_keep(call, body.data, body.size) != NULL) {
        call->next = on_dequeued;
        calls_resume(call->gateway);
    } else {
        call_finish(call);
    }
}

static void call_start(struct call *call)
{
    const struct slice body = call->request->body;
    if (!protocol_check(call) || !timeout_read(call) || !call_time_read(call) ||
        !authenticate(call) || !admit(call)) {
        call_finish(call);
    } else if (suspension_must_be_read(call)) {
        const bool is_kept = call_keep(call, body.data, body.size) != NULL;
        call_then(call, is_kept ? suspension_read(call) : NULL, on_suspension_read);
    } else if (call->options.call.as_user != NULL && !call->method->is_long_poll) {
        user_call_start(call, body);
    } else {
        method_start(call, body);
    }
}

static void rpc_route(struct gateway *gateway, struct http_request *request)
{
    const bool is_backend = is_under(request, BACKEND_PATH);
    const ProtobufCServiceDescriptor *service = is_backend ? &BACKEND_SERVICE : &CHAT_SERVICE;
    const struct method *method = is_backend ? method_find(request, BACKEND_PATH, backend_tables)
                                             : method_find(request, SERVICE_PATH, chat_tables);
    struct call *call = method == NULL ? NULL : call_create(gateway, request, service, method);
    if (call != NULL) {
        call_start(call);
        return;
    }
    struct status status;
    if (method == NULL) {
        status_fail(&status, STATUS_UNIMPLEMENTED,
                    "no such method; paths look like " SERVICE_PATH "Send");
        status.http = 404;
    } else {
        status_no_memory(&status);
    }
    respond_error(gateway, request, &status);
}

static void health_respond(struct gateway *gateway, struct http_request *request, bool is_healthy,
                           const char *text)
{
    struct http_response response = {.status = is_healthy ? 200 : 503, .body = strdup(text)};
    response.body_bytes = response.body == NULL ? 0 : strlen(response.body);
    http_header_add(&response, "Content-Type", "text/plain");
    respond(gateway, request, &response);
}

/* A failing provider alone takes no gateway out of service: it would take out all of them. */
static void ready_route(struct gateway *gateway, struct http_request *request)
{
    const struct provider *provider = &gateway->provider;
    const char *problem = NULL;
    if (gateway->is_stopping) {
        problem = "shutting down";
    } else if (!provider_is_ready(provider)) {
        problem = provider->last_success == 0 ? "the identity provider's keys have not been fetched"
                                              : "the identity provider has no usable key";
    } else if (!gateway->is_ready) {
        problem = "the cluster is not reachable";
    }
    char text[2 * DOWNLOAD_PROBLEM_BYTES];
    const bool warns = provider->problem[0] != '\0';
    snprintf(text, sizeof(text), "%s\n%s%s%s%s", problem != NULL ? problem : "ok",
             warns ? provider_option(provider->config) : "", warns ? ": " : "", provider->problem,
             warns ? "\n" : "");
    health_respond(gateway, request, problem == NULL, text);
}

/* Without CORS headers: no web page needs to read the metrics. */
static void metrics_route(struct gateway *gateway, struct http_request *request)
{
    struct http_response response = {.status = 503};
    FILE *out = open_memstream(&response.body, &response.body_bytes);
    if (out != NULL) {
        metrics_print(gateway, out);
        response.status = fclose(out) == 0 ? 200 : 503;
    }
    http_header_add(&response, "Content-Type", "text/plain; version=0.0.4");
    http_respond(request, &response);
}

void routes_handle(struct http_server *server, struct http_request *request)
{
    struct gateway *gateway = container_of(server, struct gateway, http);
    /* HAProxy's health checks use OPTIONS too, but only a browser sends an origin. */
    const bool is_probe =
        (strcmp(request->path, "/livez") == 0 || strcmp(request->path, "/readyz") == 0) &&
        http_header(request, "Origin") == NULL;
    if (strcmp(request->method, "OPTIONS") == 0 && !is_probe) {
        respond_preflight(gateway, request);
    } else if (strcmp(request->path, "/livez") == 0) {
        health_respond(gateway, request, true, "ok\n");
    } else if (strcmp(request->path, "/readyz") == 0) {
        ready_route(gateway, request);
    } else if (strcmp(request->path, "/metrics") == 0) {
        metrics_route(gateway, request);
    } else if (strcmp(request->path, TUNNEL_PATH) == 0) {
        tunnels_route(gateway, request);
    } else if (strcmp(request->path, FILES_PATH) == 0) {
        admission_begin(gateway, request, files_route);
    } else if (is_under(request, SERVICE_PATH)) {
        admission_begin(gateway, request, rpc_route);
    } else {
        rpc_route(gateway, request);
    }
}

bool routes_may_upload(struct http_server *server, const struct http_request *request)
{
    struct status ignored;
    struct gateway *gateway = container_of(server, struct gateway, http);
    if (is_under(request, BACKEND_PATH)) {
        return backend_check(gateway, request, &ignored);
    }
    return login_check(&gateway->login, http_header(request, "Authorization"), wall_clock_ms(),
                       &ignored) != NULL;
}
