#include "gateway/respond.h"

#include <inttypes.h>
#include <strings.h>

#include "gateway/methods/call_time.h"

/* The value for Access-Control-Allow-Origin, or NULL. */
static const char *allowed_origin(const struct gateway *gateway, const struct http_request *request)
{
    const char *origin = http_header(request, "Origin");
    for (char *const *at = gateway->config->cors_origins;
         origin != NULL && at != NULL && *at != NULL; at++) {
        if (strcmp(*at, "*") == 0) {
            return "*";
        }
        if (strcasecmp(*at, origin) == 0) {
            return origin;
        }
    }
    return NULL;
}

void respond(const struct gateway *gateway, struct http_request *request,
             struct http_response *response)
{
    const char *origin = allowed_origin(gateway, request);
    if (origin != NULL) {
        http_header_add(response, "Access-Control-Allow-Origin", origin);
        http_header_add(response, "Access-Control-Expose-Headers",
                        "Columba-Error, Retry-After, Content-Range, Content-Disposition, "
                        "ETag, " CALL_TIME_NEXT_HEADER);
        http_header_add(response, "Vary", "Origin");
    }
    if (gateway->is_stopping) {
        http_header_add(response, "Connection", "close");
    }
    http_header_add(response, "X-Content-Type-Options", "nosniff");
    http_respond(request, response);
}

void respond_error(const struct gateway *gateway, struct http_request *request,
                   const struct status *status)
{
    json_t *json =
        json_pack("{ss ss}", "code", status_code_name(status->code), "message", status->text);
    struct http_response response = {.status = status->http,
                                     .body = json_dumps(json, JSON_COMPACT)};
    json_decref(json);
    if (response.body != NULL) {
        response.body_bytes = strlen(response.body) + 1;
        response.body[response.body_bytes - 1] = '\n';
    }
    http_header_add(&response, "Content-Type", "application/json");
    if (status->cause != COLUMBA_ERROR_OK) {
        http_header_add(&response, "Columba-Error", columba_error_name(status->cause));
    }
    char next_time[24];
    if (status->next_call_time_ms != 0) {
        snprintf(next_time, sizeof(next_time), "%" PRIu64, status->next_call_time_ms);
        http_header_add(&response, CALL_TIME_NEXT_HEADER, next_time);
    }
    char seconds[16];
    if (status->cause == COLUMBA_ERROR_RATE_LIMITED) {
        snprintf(seconds, sizeof(seconds), "%u", status->retry_after_ms / 1000 + 1);
        http_header_add(&response, "Retry-After", seconds);
    } else if (status->code == STATUS_UNAUTHENTICATED) {
        http_header_add(&response, "WWW-Authenticate", "Bearer");
    } else if (status->http == 405) {
        http_header_add(&response, "Allow",
                        strcmp(request->path, FILES_PATH) == 0 ? "GET, HEAD, POST, OPTIONS"
                                                               : "POST, OPTIONS");
    }
    respond(gateway, request, &response);
}

void respond_preflight(const struct gateway *gateway, struct http_request *request)
{
    if (allowed_origin(gateway, request) == NULL) {
        struct status status;
        status_fail(&status, STATUS_PERMISSION_DENIED,
                    "this origin is not allowed; add it with --cors-origin");
        respond_error(gateway, request, &status);
        return;
    }
    struct http_response response = {.status = 204};
    http_header_add(&response, "Access-Control-Allow-Methods", "GET, POST");
    /* The wildcard, for tracing headers and the like, does not cover Authorization. */
    http_header_add(&response, "Access-Control-Allow-Headers",
                    "Authorization, Content-Type, Connect-Protocol-Version, "
                    "Connect-Timeout-Ms, " ADMISSION_NAME_HEADER ", " ADMISSION_SECRET_HEADER
                    ", " CALL_TIME_HEADER ", *");
    http_header_add(&response, "Access-Control-Max-Age", "7200");
    respond(gateway, request, &response);
}
