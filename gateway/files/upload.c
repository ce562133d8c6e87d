/* POST /files. An upload that fails is discarded before the response, so a retry finds its space.
 */
#include <stdlib.h>

#include "base/assert.h"
#include "gateway/methods/fields.h"
#include "gateway/files/exchange.h"

static void upload_continue(struct exchange *exchange);

static size_t chunk_bytes(const struct exchange *exchange)
{
    COLUMBA_ASSERT(exchange->offset <= exchange->end);
    const uint64_t rest = exchange->end - exchange->offset;
    return rest < COLUMBA_FILE_CHUNK_BYTES ? (size_t)rest : COLUMBA_FILE_CHUNK_BYTES;
}

static void chunk_write(struct http_stream *stream)
{
    struct exchange *exchange = container_of(stream, struct exchange, stream);
    const size_t bytes = chunk_bytes(exchange);
    exchange->offset += bytes;
    exchange->gateway->files.received_bytes += bytes;
    exchange_await(exchange, columba_upload_write(exchange->transfer, exchange->chunk, bytes),
                   upload_continue);
}

static void on_discarded(struct exchange *exchange)
{
    (exchange->request == NULL ? exchange_destroy : exchange_fail)(exchange);
}

/* The URL is percent-encoded, so JSON has nothing to escape. */
static void url_respond(struct exchange *exchange, const char *url)
{
    struct http_response response = {.status = 200};
    if (asprintf(&response.body, "{\"mediaUrl\":\"%s\"}\n", url) < 0) {
        status_no_memory(&exchange->status);
        exchange_fail(exchange);
        return;
    }
    response.body_bytes = strlen(response.body);
    http_header_add(&response, "Content-Type", "application/json");
    exchange_respond(exchange, &response);
}

static void upload_continue(struct exchange *exchange)
{
    const char *url = columba_upload_url(exchange->transfer);
    if (exchange->status.code != STATUS_OK || exchange->request == NULL) {
        exchange_await(exchange, columba_upload_discard(exchange->transfer), on_discarded);
    } else if (url != NULL) {
        url_respond(exchange, url);
    } else if (exchange->end == 0) {
        chunk_write(&exchange->stream);
    } else {
        http_stream_continue(exchange->request, exchange->chunk, chunk_bytes(exchange));
    }
}

static void on_closed(struct http_stream *stream)
{
    struct exchange *exchange = container_of(stream, struct exchange, stream);
    exchange->request = NULL;
    if (exchange->has_responded) {
        exchange_destroy(exchange);
    } else if (!exchange->is_waiting) {
        upload_continue(exchange);
    }
}

static bool length_read(struct exchange *exchange)
{
    const char *length = http_header(exchange->request, "Content-Length");
    if (length == NULL) {
        status_fail(&exchange->status, STATUS_INVALID_ARGUMENT, "an upload needs a Content-Length");
        exchange->status.http = 411;
        return false;
    }
    exchange->end = strtoull(length, NULL, 10);
    return http_header(exchange->request, "Content-Encoding") == NULL ||
           status_fail(&exchange->status, STATUS_UNIMPLEMENTED,
                       "upload the file as it is, without a Content-Encoding");
}

static bool transfer_open(struct exchange *exchange)
{
    const struct gateway_config *config = exchange->gateway->config;
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    char user[COLUMBA_NAME_MAX_BYTES + 1];
    char name[COLUMBA_ATTACHMENT_NAME_MAX_BYTES + 1];
    if (!exchange_query(exchange, "conversation", conversation, sizeof(conversation)) ||
        !exchange_query(exchange, "toUser", user, sizeof(user)) ||
        !exchange_query(exchange, "name", name, sizeof(name))) {
        return false;
    }
    const struct columba_upload_new upload = {
        .from = exchange->claims.user,
        .to = input_optional(conversation),
        .to_user = input_optional(user),
        .name = *name != '\0' ? name : "file",
        .type = http_header(exchange->request, "Content-Type"),
        .bytes = exchange->end,
        .bucket = files_bucket(&config->storage),
        .quota_bytes = config->storage.quota_bytes,
        .unsent_s = (uint32_t)config->storage.unsent_s,
    };
    struct columba_error_info error;
    exchange->transfer =
        columba_upload_open(config->client, &upload, &exchange->options.call, &error);
    if (exchange->transfer == NULL) {
        status_from_library(&exchange->status, &error);
        return false;
    }
    exchange->chunk = malloc(COLUMBA_FILE_CHUNK_BYTES);
    return exchange->chunk != NULL || status_no_memory(&exchange->status);
}

void file_upload_route(struct gateway *gateway, struct http_request *request)
{
    const struct http_stream stream = {.on_moved = chunk_write, .on_closed = on_closed};
    struct exchange *exchange = exchange_create(gateway, request, stream);
    if (exchange == NULL) {
        return;
    }
    if (exchange_login(exchange) && length_read(exchange) && transfer_open(exchange)) {
        exchange_await(exchange, columba_upload_begin(exchange->transfer), upload_continue);
    } else {
        exchange_fail(exchange);
    }
}
