#include "gateway/files/exchange.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/utf8.h"
#include "gateway/respond.h"

/* At 0.3 MiB each, or 1.3 MiB with S3. */
#define EXCHANGES_MAX 512U
/* Enough for a page of photos. */
#define USER_EXCHANGES_MAX 64U

struct exchange *exchange_create(struct gateway *gateway, struct http_request *request,
                                 struct http_stream stream)
{
    struct exchange *exchange = malloc(sizeof(*exchange));
    if (exchange == NULL) {
        struct status status;
        status_no_memory(&status);
        respond_error(gateway, request, &status);
        return NULL;
    }
    *exchange = (struct exchange){.stream = stream, .gateway = gateway, .request = request};
    list_init(&exchange->link);
    request->stream = &exchange->stream;
    return exchange;
}

void exchange_destroy(struct exchange *exchange)
{
    COLUMBA_ASSERT(exchange->request == NULL);
    exchange->gateway->files.count -= !list_is_empty(&exchange->link);
    exchange->gateway->call_count -= exchange->is_waiting;
    list_remove(&exchange->link);
    columba_future_destroy(exchange->future);
    columba_transfer_close(exchange->transfer);
    free(exchange);
}

bool exchange_admit(struct exchange *exchange, const struct claims *claims)
{
    struct files *files = &exchange->gateway->files;
    unsigned user_count = 0;
    list_for_each(link, &files->exchanges)
    {
        const struct exchange *other = container_of(link, struct exchange, link);
        user_count += strcmp(other->claims.user, claims->user) == 0;
    }
    if (files->count >= EXCHANGES_MAX || user_count >= USER_EXCHANGES_MAX) {
        return status_fail(&exchange->status, STATUS_UNAVAILABLE,
                           "the %s has too many uploads and downloads in flight; try again",
                           user_count >= USER_EXCHANGES_MAX ? "user" : "gateway");
    }
    list_append(&files->exchanges, &exchange->link);
    files->count++;
    exchange->claims = *claims;
    exchange->options = (struct columba_call_as)COLUMBA_CALL_AS(
        exchange->claims.user, claims->is_admin ? NULL : exchange->claims.device);
    exchange->options.call.timeout_ms = exchange->gateway->config->timeout_ms;
    return true;
}

bool exchange_login(struct exchange *exchange)
{
    struct claims claims;
    return admission_claims(exchange->gateway, &claims, &exchange->status) &&
           exchange_admit(exchange, &claims);
}

bool exchange_query(struct exchange *exchange, const char *name, char *out, size_t size)
{
    return (http_query(exchange->request, name, out, size) && utf8_is_valid(slice_of_text(out))) ||
           status_fail(&exchange->status, STATUS_INVALID_ARGUMENT,
                       "%s: expected percent-encoded UTF-8 of at most %zu bytes", name, size - 1);
}

static void on_done(struct columba_future *future, void *context)
{
    struct exchange *exchange = context;
    exchange->is_waiting = false;
    exchange->gateway->call_count--;
    if (columba_future_code(future) != COLUMBA_ERROR_OK && exchange->status.code == STATUS_OK) {
        status_from_library(&exchange->status, columba_future_error(future));
    }
    exchange->next(exchange);
}

void exchange_await(struct exchange *exchange, struct columba_future *future,
                    void (*next)(struct exchange *exchange))
{
    COLUMBA_ASSERT(!exchange->is_waiting);
    columba_future_destroy(exchange->future);
    exchange->future = future;
    exchange->next = next;
    if (future == NULL) {
        status_no_memory(&exchange->status);
        next(exchange);
        return;
    }
    exchange->is_waiting = true;
    exchange->gateway->call_count++;
    columba_future_set_callback(future, on_done, exchange);
}

void exchange_respond(struct exchange *exchange, struct http_response *response)
{
    COLUMBA_ASSERT(!exchange->has_responded);
    exchange->has_responded = true;
    respond(exchange->gateway, exchange->request, response);
}

void exchange_fail(struct exchange *exchange)
{
    COLUMBA_ASSERT(exchange->status.code != STATUS_OK);
    if (exchange->has_responded) {
        http_stream_abort(exchange->request);
        return;
    }
    if (exchange->status.cause == COLUMBA_ERROR_TOO_LARGE) {
        exchange->status.code = STATUS_RESOURCE_EXHAUSTED;
        exchange->status.http = 413;
    }
    exchange->has_responded = true;
    respond_error(exchange->gateway, exchange->request, &exchange->status);
}
