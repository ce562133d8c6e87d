/*
 * GET /files, with ranges and validators as in RFC 9110. The first chunk is read before the
 * response begins, so that a missing file gets a status. A later failure closes the connection.
 */
#include <columba_report.h>
#include <inttypes.h>
#include <stdlib.h>
#include <strings.h>

#include "base/assert.h"
#include "base/wall_clock.h"
#include "gateway/files/exchange.h"
#include "gateway/files/link.h"
#include "gateway/files/message_file.h"

#define TAG_BYTES (2U * COLUMBA_MEDIA_HASH_BYTES + sizeof("\"\""))
#define DISPOSITION_BYTES (32U + 3U * COLUMBA_ATTACHMENT_NAME_MAX_BYTES)
#define CONTENT_RANGE_BYTES 72U
#define VERSION_TEXT_BYTES 8U
#define POLICY "sandbox; default-src 'none'"
/* A browser's player loads the file again under its policy. Scripts stay forbidden. */
#define INLINE_POLICY "sandbox allow-same-origin; default-src 'none'; media-src 'self'"
#define DIGITS "0123456789"
#define UNRESERVED "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS "-._"

/* ---- headers ---- */

/* NULL unless the type can carry no script. The sender's text never gets into the header. */
static const char *inline_type(const char *type)
{
    static const char *const types[] = {"image/avif",      "image/gif", "image/jpeg", "image/png",
                                        "image/webp",      "audio/aac", "audio/mp4",  "audio/mpeg",
                                        "audio/ogg",       "audio/wav", "audio/webm", "video/mp4",
                                        "video/quicktime", "video/webm"};
    const size_t bytes = strcspn(type, "; ");
    for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
        if (strlen(types[i]) == bytes && strncasecmp(type, types[i], bytes) == 0) {
            return types[i];
        }
    }
    return NULL;
}

/* RFC 6266. */
static void disposition_print(const char *kind, const char *name, char out[DISPOSITION_BYTES])
{
    size_t at = (size_t)snprintf(out, DISPOSITION_BYTES, "%s; filename*=UTF-8''", kind);
    for (; *name != '\0'; name++) {
        COLUMBA_ASSERT(at + sizeof("%00") <= DISPOSITION_BYTES);
        at += (size_t)snprintf(out + at, sizeof("%00"),
                               strchr(UNRESERVED, *name) != NULL ? "%c" : "%%%02X",
                               (unsigned char)*name);
    }
}

static void tag_print(const struct columba_attachment *about, char out[TAG_BYTES])
{
    char digits[2 * sizeof(about->hash) + 1];
    sodium_bin2hex(digits, sizeof(digits), about->hash, sizeof(about->hash));
    snprintf(out, TAG_BYTES, "\"%s\"", digits);
}

/* Anything but one well-formed range of bytes gets the whole file. */
static void range_read(struct exchange *exchange)
{
    const char *range = http_header(exchange->request, "Range");
    const char *condition = http_header(exchange->request, "If-Range");
    const uint64_t size = exchange->about.bytes;
    char tag[TAG_BYTES];
    tag_print(&exchange->about, tag);
    exchange->end = size;
    if (range == NULL || size == 0 || strncasecmp(range, "bytes=", strlen("bytes=")) != 0 ||
        (condition != NULL && strcmp(condition, tag) != 0)) {
        return;
    }
    const char *text = range + strlen("bytes=");
    const char *dash = text + strspn(text, DIGITS);
    if (*dash != '-' || dash[1 + strspn(dash + 1, DIGITS)] != '\0' || strlen(text) == 1) {
        return;
    }
    const uint64_t last = dash[1] == '\0' ? UINT64_MAX : strtoull(dash + 1, NULL, 10);
    if (dash == text) {
        exchange->offset = last < size ? size - last : 0;
    } else {
        exchange->offset = strtoull(text, NULL, 10);
        exchange->end = last < size ? last + 1 : size;
    }
    exchange->is_partial = true;
}

static void range_reject(struct exchange *exchange)
{
    char range[CONTENT_RANGE_BYTES];
    struct http_response response = {.status = 416};
    snprintf(range, sizeof(range), "bytes */%" PRIu64, exchange->about.bytes);
    http_header_add(&response, "Content-Range", range);
    exchange_respond(exchange, &response);
}

static bool is_cached(const struct exchange *exchange)
{
    const char *cached = http_header(exchange->request, "If-None-Match");
    char tag[TAG_BYTES];
    tag_print(&exchange->about, tag);
    return cached != NULL && strstr(cached, tag) != NULL;
}

static void head_respond(struct exchange *exchange)
{
    const struct columba_attachment *about = &exchange->about;
    const char *type = inline_type(about->type);
    char disposition[DISPOSITION_BYTES];
    char range[CONTENT_RANGE_BYTES];
    char tag[TAG_BYTES];
    struct http_response response = {
        .status = 200, .is_streamed = true, .body_bytes = exchange->end - exchange->offset};
    tag_print(about, tag);
    disposition_print(type != NULL ? "inline" : "attachment", about->name, disposition);
    if (is_cached(exchange)) {
        response.status = 304;
        response.body_bytes = about->bytes;
    } else if (exchange->is_partial) {
        response.status = 206;
        snprintf(range, sizeof(range), "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64, exchange->offset,
                 exchange->end - 1, about->bytes);
        http_header_add(&response, "Content-Range", range);
    }
    http_header_add(&response, "Content-Type", type != NULL ? type : "application/octet-stream");
    http_header_add(&response, "Content-Disposition", disposition);
    http_header_add(&response, "Content-Security-Policy", type != NULL ? INLINE_POLICY : POLICY);
    http_header_add(&response, "Cache-Control", "private, no-cache");
    http_header_add(&response, "Accept-Ranges", "bytes");
    http_header_add(&response, "ETag", tag);
    exchange_respond(exchange, &response);
}

/* ---- steps ---- */

static void on_chunk(struct exchange *exchange)
{
    if (exchange->status.code != STATUS_OK) {
        exchange_fail(exchange);
        return;
    }
    if (!exchange->has_responded) {
        head_respond(exchange);
    }
    size_t bytes = 0;
    const void *data = columba_download_data(exchange->transfer, &bytes);
    if (bytes > exchange->end - exchange->offset) {
        bytes = (size_t)(exchange->end - exchange->offset);
    }
    exchange->offset += bytes;
    exchange->gateway->files.sent_bytes += bytes;
    if (bytes > 0) {
        http_stream_continue(exchange->request, (void *)data, bytes);
    }
}

static void chunk_read(struct exchange *exchange)
{
    exchange_await(exchange, columba_download_read(exchange->transfer, exchange->offset), on_chunk);
}

static void on_moved(struct http_stream *stream)
{
    struct exchange *exchange = container_of(stream, struct exchange, stream);
    if (exchange->offset < exchange->end) {
        chunk_read(exchange);
    }
}

static bool transfer_open(struct exchange *exchange, const char *url)
{
    const struct gateway_config *config = exchange->gateway->config;
    struct columba_error_info error;
    exchange->transfer = columba_download_open(config->client, url, files_bucket(&config->storage),
                                               &exchange->options.call, &error);
    if (exchange->transfer == NULL) {
        status_from_library(&exchange->status, &error);
    }
    return exchange->transfer != NULL;
}

static void response_begin(struct exchange *exchange)
{
    range_read(exchange);
    if (is_cached(exchange)) {
        head_respond(exchange);
    } else if (exchange->is_partial && exchange->offset >= exchange->end) {
        range_reject(exchange);
    } else {
        chunk_read(exchange);
    }
}

static void on_reference(struct exchange *exchange)
{
    if (exchange->status.code == STATUS_OK &&
        columba_future_rows(exchange->future)->row_count == 0) {
        status_fail(&exchange->status, STATUS_NOT_FOUND,
                    "the file was removed, or its sender was not allowed to use it");
    }
    (exchange->status.code == STATUS_OK ? response_begin : exchange_fail)(exchange);
}

static void reference_read(struct exchange *exchange, const struct file_row *row)
{
    const struct columba_row_read read = {.table = row->table,
                                          .partition = row->partition,
                                          .partition_bytes = row->partition_bytes,
                                          .row = row->key,
                                          .row_bytes = row->key_bytes};
    const struct columba_call service = {.timeout_ms = exchange->options.call.timeout_ms};
    exchange_await(exchange, columba_row_get(exchange->gateway->config->client, &read, &service),
                   on_reference);
}

static void on_message(struct exchange *exchange)
{
    const char *url = exchange->status.code == STATUS_OK
                          ? message_file_find(exchange->future, &exchange->about, &exchange->status)
                          : NULL;
    struct file_row row;
    if (url == NULL || !transfer_open(exchange, url)) {
        exchange_fail(exchange);
    } else if (message_file_needs_reference(exchange->future, &exchange->holder, url, &row)) {
        reference_read(exchange, &row);
    } else {
        response_begin(exchange);
    }
}

static void message_read(struct exchange *exchange, const struct file_holder *holder)
{
    exchange->holder = *holder;
    struct columba_call_as options = exchange->options;
    if (exchange->claims.is_admin) {
        options.call.as_user = NULL;
    }
    exchange_await(exchange, message_file_read(exchange->gateway->config->client, holder, &options),
                   on_message);
}

static void link_start(struct exchange *exchange)
{
    char text[LINK_TEXT_BYTES];
    struct file_link link;
    if (exchange_query(exchange, "link", text, sizeof(text)) &&
        link_open(exchange->gateway, text, &link, &exchange->status) &&
        exchange_admit(exchange, &link.claims)) {
        message_read(exchange, &link.holder);
    } else {
        exchange_fail(exchange);
    }
}

static void on_link_key(struct exchange *exchange)
{
    struct columba_future *next = link_key_continue(exchange->gateway, &exchange->key_step,
                                                    exchange->future, &exchange->status);
    if (next != NULL) {
        exchange_await(exchange, next, on_link_key);
    } else if (exchange->status.code == STATUS_OK) {
        link_start(exchange);
    } else {
        exchange_fail(exchange);
    }
}

/* Without messageId, the avatar of the conversation or of the user is meant. */
static bool holder_read(struct exchange *exchange, struct file_holder *holder)
{
    char text[COLUMBA_ID_TEXT_BYTES];
    if (!exchange_query(exchange, "user", holder->name, sizeof(holder->name))) {
        return false;
    }
    holder->is_user = holder->name[0] != '\0';
    if (holder->is_user) {
        return true;
    }
    if (!http_query(exchange->request, "messageId", text, sizeof(text)) ||
        (*text != '\0' && !columba_id_from_text(text, &holder->message))) {
        return status_fail(&exchange->status, STATUS_INVALID_ARGUMENT,
                           "messageId: expected a UUID");
    }
    return exchange_query(exchange, "conversation", holder->name, sizeof(holder->name));
}

static void token_start(struct exchange *exchange)
{
    struct file_holder holder = {0};
    if (exchange_login(exchange) && holder_read(exchange, &holder)) {
        message_read(exchange, &holder);
    } else {
        exchange_fail(exchange);
    }
}

static void on_report(struct exchange *exchange)
{
    const struct columba_report_page *page = columba_future_reports(exchange->future);
    const bool has_version =
        page != NULL && page->count > 0 && exchange->version < page->reports->version_count;
    const char *url =
        has_version ? page->reports->versions[exchange->version].message.media_url : NULL;
    if (exchange->status.code == STATUS_OK &&
        columba_attachment_of(url, &exchange->about) != COLUMBA_ERROR_OK) {
        status_fail(&exchange->status, STATUS_NOT_FOUND,
                    "there is no such open report, or this version of its message has no file");
    }
    if (exchange->status.code == STATUS_OK && transfer_open(exchange, url)) {
        response_begin(exchange);
    } else {
        exchange_fail(exchange);
    }
}

/* A backend's token need not name a user. */
static bool moderator_login(struct exchange *exchange)
{
    struct status ignored;
    const char *authorization = http_header(exchange->request, "Authorization");
    if (login_check_backend(&exchange->gateway->login, authorization, wall_clock_ms(), &ignored)) {
        const bool is_admitted = exchange_admit(exchange, &(struct claims){.is_admin = true});
        exchange->options.call.as_user = NULL;
        return is_admitted;
    }
    if (!exchange_login(exchange)) {
        return false;
    }
    return exchange->claims.is_admin ||
           status_fail(&exchange->status, STATUS_PERMISSION_DENIED,
                       "a report's file needs a token with the scope " LOGIN_ADMIN_SCOPE
                       " or " LOGIN_BACKEND_SCOPE);
}

static bool report_query_read(struct exchange *exchange, struct columba_id *out_id)
{
    char id[COLUMBA_ID_TEXT_BYTES];
    char version[VERSION_TEXT_BYTES];
    if (!http_query(exchange->request, "reportId", id, sizeof(id)) ||
        !columba_id_from_text(id, out_id)) {
        return status_fail(&exchange->status, STATUS_INVALID_ARGUMENT, "reportId: expected a UUID");
    }
    if (!http_query(exchange->request, "version", version, sizeof(version)) ||
        version[strspn(version, DIGITS)] != '\0') {
        return status_fail(&exchange->status, STATUS_INVALID_ARGUMENT,
                           "version: expected an index into the report's versions");
    }
    exchange->version = strtoul(version, NULL, 10);
    return true;
}

static void report_start(struct exchange *exchange)
{
    struct columba_id id;
    if (!moderator_login(exchange) || !report_query_read(exchange, &id)) {
        exchange_fail(exchange);
        return;
    }
    const struct columba_reports_read read = {.id = &id};
    const struct columba_call service = {.timeout_ms = exchange->options.call.timeout_ms};
    exchange_await(exchange, columba_reports(exchange->gateway->config->client, &read, &service),
                   on_report);
}

static bool has_parameter(const struct http_request *request, const char *name)
{
    char empty[1];
    return !http_query(request, name, empty, sizeof(empty));
}

static void on_closed(struct http_stream *stream)
{
    struct exchange *exchange = container_of(stream, struct exchange, stream);
    exchange->request = NULL;
    exchange_destroy(exchange);
}

void file_download_route(struct gateway *gateway, struct http_request *request)
{
    const struct http_stream stream = {.on_moved = on_moved, .on_closed = on_closed};
    struct exchange *exchange = exchange_create(gateway, request, stream);
    if (exchange == NULL) {
        return;
    }
    if (has_parameter(request, "reportId")) {
        report_start(exchange);
    } else if (!has_parameter(request, "link")) {
        token_start(exchange);
    } else if (link_key_is_fresh(gateway)) {
        link_start(exchange);
    } else {
        exchange_await(exchange, link_key_request(gateway), on_link_key);
    }
}
