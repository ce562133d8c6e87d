/* http.h over fetch. */
#include "client/runtime/http.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "client/platform/wasm/imports.h"

#define PART_NAME_MAX_BYTES 64u
/* fetch reports no progress of an upload, so a request gets the time it would take at this rate. */
#define SLOWEST_BYTES_PER_MS 4u

struct http {
    struct columba_client *client;
    void *user;
    char authorization[HTTP_AUTHORIZATION_MAX_BYTES + 1];
    char url[HTTP_URL_MAX_BYTES + PART_NAME_MAX_BYTES];
    size_t name_at;

    /* The request in flight: */
    enum http_method method;
    http_done done;
    struct alarm end; /* at its deadline, or at once when it has finished */
    struct columba_error_info outcome;
    size_t bytes;
};

static void end_ring(struct alarm *alarm)
{
    struct http *http = container_of(alarm, struct http, end);
    const struct columba_error_info outcome = http->outcome; /* `done` may free it */
    js_fetch_end(http);
    http->done(http->user, &outcome, http->bytes);
}

void http_finished(struct http *http, int status, size_t bytes)
{
    if (status == FETCH_FAILED) {
        error_fill(&http->outcome, ERR_UNAVAILABLE,
                   "%.160s: the request failed; check the network and the endpoint's CORS headers",
                   http->url);
    } else if (status == FETCH_TOO_LONG) {
        error_fill(&http->outcome, ERR_BAD_ANSWER, "%.160s: the response is too long", http->url);
    } else {
        http_status_judge(http->method, status, http->url, &http->outcome);
    }
    http->bytes = bytes;
    alarm_set(http->client, &http->end, 0);
}

void http_ask(struct http *http, enum http_method method, const char *name, uint8_t *body,
              size_t body_bytes, http_done done)
{
    static const char *const methods[] = {
        [HTTP_HEAD] = "HEAD", [HTTP_GET] = "GET", [HTTP_PUT] = "PUT"};
    COLUMBA_ASSERT(list_is_empty(&http->end.link));
    snprintf(http->url + http->name_at, PART_NAME_MAX_BYTES, "/%s", name);
    http->method = method;
    http->done = done;
    http->bytes = 0;
    error_fill(&http->outcome, ERR_TIMEOUT, "%.160s: no response in time", http->url);
    alarm_set(http->client, &http->end,
              (uint64_t)http->client->timeout_ms + body_bytes / SLOWEST_BYTES_PER_MS);
    js_fetch_start(http, methods[method], http->url, http->authorization, body, body_bytes);
}

struct http *http_create(struct columba_client *client, const struct columba_endpoint *server,
                         void *user, struct columba_error_info *out_error)
{
    const char *problem = http_endpoint_problem(server);
    if (problem != NULL) {
        error_fill(out_error, ERR_INVALID, "%s", problem);
        return NULL;
    }
    struct http *http = calloc(1, sizeof(*http));
    if (http == NULL) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    http->client = client;
    http->user = user;
    snprintf(http->authorization, sizeof(http->authorization), "%s",
             server->authorization != NULL ? server->authorization : "");
    snprintf(http->url, sizeof(http->url), "%s", server->url);
    const size_t url_bytes = strlen(http->url);
    http->name_at = http->url[url_bytes - 1] == '/' ? url_bytes - 1 : url_bytes;
    alarm_init(&http->end, end_ring);
    return http;
}

/* The browser keeps the connections. */
void http_pool_close(struct columba_client *client)
{
    (void)client;
}

void http_destroy(struct http *http)
{
    if (http == NULL) {
        return;
    }
    alarm_clear(&http->end);
    js_fetch_end(http);
    sodium_memzero(http, sizeof(*http));
    free(http);
}
