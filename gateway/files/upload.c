/*
 * POST /files. Once the file's size and name are known, the upload claims its space, and then
 * alternates between receiving and writing. An upload that fails is discarded before the response,
 * so a retry finds its space.
 */
#include <stdlib.h>

#include "base/assert.h"
#include "gateway/methods/fields.h"
#include "gateway/files/exchange.h"

/* For the files that are held whole, because their size is not known yet. */
#define HELD_MAX_BYTES ((size_t)256 * 1024 * 1024)
#define USER_HELD_MAX_BYTES ((size_t)64 * 1024 * 1024)
/* Silent for so long, an upload gives way to its own retry. */
#define STALLED_MS 1000U
#define PARAMETER_BYTES 24U

static void upload_continue(struct exchange *exchange);

/* ---- ending ---- */

static void upload_end(struct exchange *exchange)
{
    exchange->upload.has_claim = false;
    upload_body_clear(&exchange->upload.body);
}

static void json_respond(struct exchange *exchange, const char *url)
{
    struct http_response response = {.status = 200};
    /* The URL is percent-encoded, so JSON has nothing to escape. */
    if (asprintf(&response.body, "{\"mediaUrl\":\"%s\"}\n", url) < 0) {
        status_no_memory(&exchange->status);
        exchange_fail(exchange);
        return;
    }
    response.body_bytes = strlen(response.body);
    http_header_add(&response, "Content-Type", "application/json");
    exchange_respond(exchange, &response);
}

static void on_discarded(struct exchange *exchange)
{
    upload_end(exchange);
    if (exchange->request == NULL) {
        exchange_destroy(exchange);
    } else if (exchange->status.code != STATUS_OK) {
        exchange_fail(exchange);
    } else {
        COLUMBA_ASSERT(exchange->upload.is_dry_run);
        json_respond(exchange, "");
    }
}

static void upload_discard(struct exchange *exchange)
{
    if (exchange->transfer == NULL) {
        on_discarded(exchange);
    } else {
        exchange_await(exchange, columba_upload_discard(exchange->transfer), on_discarded);
    }
}

/* ---- claiming space ---- */

/* The user's unfinished uploads count toward the quota, and one of them may be the attempt that
 * this one repeats, on a connection that was cut without a trace. So the rejection is not final. */
static void rivals_handle(struct exchange *exchange)
{
    const uint64_t now_ms = uv_now(&exchange->gateway->loop);
    list_for_each(link, &exchange->gateway->files.exchanges)
    {
        const struct exchange *rival = container_of(link, struct exchange, link);
        if (!rival->upload.has_claim || strcmp(rival->claims.user, exchange->claims.user) != 0) {
            continue;
        }
        if (rival->request != NULL && !rival->is_waiting && rival->end == exchange->end &&
            now_ms - rival->upload.asked_ms >= STALLED_MS) {
            http_stream_abort(rival->request);
        }
        status_fail(&exchange->status, STATUS_UNAVAILABLE,
                    "an unfinished upload holds the rest of the user's quota; try again");
    }
}

static void on_begun(struct exchange *exchange)
{
    const bool could_fit = exchange->end <= exchange->gateway->config->storage.quota_bytes;
    if (exchange->status.cause == COLUMBA_ERROR_TOO_LARGE && could_fit) {
        rivals_handle(exchange);
    }
    exchange->upload.has_claim = exchange->status.code == STATUS_OK;
    (exchange->upload.is_dry_run ? upload_discard : upload_continue)(exchange);
}

static void transfer_begin(struct exchange *exchange)
{
    const struct gateway_config *config = exchange->gateway->config;
    const struct upload_body *body = &exchange->upload.body;
    const struct columba_upload_new upload = {
        .from = exchange->claims.user,
        .to = input_optional(exchange->upload.conversation),
        .to_user = input_optional(exchange->upload.to_user),
        .name = *body->name != '\0' ? body->name : "file",
        .type = body->type,
        .bytes = body->bytes,
        .bucket = files_bucket(&config->storage),
        .quota_bytes = config->storage.quota_bytes,
        .unsent_s = (uint32_t)config->storage.unsent_s,
    };
    struct columba_error_info error;
    exchange->end = body->bytes;
    exchange->transfer =
        columba_upload_open(config->client, &upload, &exchange->options.call, &error);
    if (exchange->transfer == NULL) {
        status_from_library(&exchange->status, &error);
        upload_discard(exchange);
    } else {
        exchange_await(exchange, columba_upload_begin(exchange->transfer), on_begun);
    }
}

/* ---- receiving and writing ---- */

static void part_ask(struct exchange *exchange)
{
    exchange->upload.asked_ms = uv_now(&exchange->gateway->loop);
    http_stream_receive(exchange->request);
}

static void chunk_write(struct exchange *exchange)
{
    COLUMBA_ASSERT(exchange->offset <= exchange->end);
    const uint64_t rest = exchange->end - exchange->offset;
    const size_t bytes = rest < COLUMBA_FILE_CHUNK_BYTES ? (size_t)rest : COLUMBA_FILE_CHUNK_BYTES;
    const uint8_t *chunk = upload_body_take(&exchange->upload.body, bytes);
    if (chunk == NULL) {
        part_ask(exchange);
        return;
    }
    exchange->offset += bytes;
    exchange->gateway->files.received_bytes += bytes;
    exchange_await(exchange, columba_upload_write(exchange->transfer, chunk, bytes),
                   upload_continue);
}

static void upload_continue(struct exchange *exchange)
{
    const struct upload_body *body = &exchange->upload.body;
    const char *url = columba_upload_url(exchange->transfer);
    if (exchange->status.code != STATUS_OK || exchange->request == NULL) {
        upload_discard(exchange);
    } else if (url != NULL) {
        upload_end(exchange);
        json_respond(exchange, url);
    } else if (exchange->transfer != NULL) {
        chunk_write(exchange);
    } else if (body->is_sized && body->is_described) {
        transfer_begin(exchange);
    } else {
        part_ask(exchange);
    }
}

static void held_check(struct exchange *exchange)
{
    size_t all_bytes = 0;
    size_t user_bytes = 0;
    list_for_each(link, &exchange->gateway->files.exchanges)
    {
        const struct exchange *other = container_of(link, struct exchange, link);
        const bool is_users = strcmp(other->claims.user, exchange->claims.user) == 0;
        all_bytes += other->upload.body.capacity;
        user_bytes += is_users ? other->upload.body.capacity : 0;
    }
    if (all_bytes > HELD_MAX_BYTES || user_bytes > USER_HELD_MAX_BYTES) {
        status_fail(&exchange->status, STATUS_UNAVAILABLE,
                    "too many uploads of unknown size are in flight; try again");
    }
}

static void on_received(struct http_stream *stream, struct slice part)
{
    struct exchange *exchange = container_of(stream, struct exchange, stream);
    struct upload_body *body = &exchange->upload.body;
    const size_t capacity = body->capacity;
    upload_body_add(body, part);
    if (exchange->status.code == STATUS_OK && !body->is_sized && body->capacity > capacity) {
        held_check(exchange);
    }
    upload_continue(exchange);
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

/* ---- the request ---- */

static bool query_read(struct exchange *exchange)
{
    struct upload *upload = &exchange->upload;
    char name[BODY_NAME_MAX_BYTES + 1];
    char bytes[PARAMETER_BYTES];
    char dry_run[PARAMETER_BYTES];
    if (!exchange_query(exchange, "conversation", upload->conversation,
                        sizeof(upload->conversation)) ||
        !exchange_query(exchange, "toUser", upload->to_user, sizeof(upload->to_user)) ||
        !exchange_query(exchange, "name", name, sizeof(name)) ||
        !exchange_query(exchange, "bytes", bytes, sizeof(bytes)) ||
        !exchange_query(exchange, "dryRun", dry_run, sizeof(dry_run))) {
        return false;
    }
    upload->is_dry_run = *dry_run != '\0';
    if (upload->is_dry_run && (strcmp(dry_run, "true") != 0 || *bytes == '\0')) {
        return status_fail(&exchange->status, STATUS_INVALID_ARGUMENT,
                           "dryRun: expected true, and the file's size in the parameter 'bytes'");
    }
    return upload_body_init(&upload->body, exchange->request, name, bytes, &exchange->status);
}

void file_upload_route(struct gateway *gateway, struct http_request *request)
{
    const struct http_stream stream = {.on_received = on_received, .on_closed = on_closed};
    struct exchange *exchange = exchange_create(gateway, request, stream);
    if (exchange == NULL) {
        return;
    }
    if (!exchange_login(exchange) || !query_read(exchange)) {
        upload_discard(exchange);
    } else if (exchange->upload.is_dry_run) {
        transfer_begin(exchange);
    } else {
        upload_continue(exchange);
    }
}
