#include "gateway/files/body.h"

#include <inttypes.h>
#include <microhttpd.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/assert.h"
#include "gateway/http/form.h"

#define FORM_TYPE "multipart/form-data"
/* For a form's boundaries, headers and other fields. */
#define FORM_EXTRA_MAX_BYTES 65536U
/* A chunk, and the part that completes it. */
#define BUFFER_MIN_BYTES ((size_t)128 * 1024)
/* Any more could overflow, and fewer exceed every limit. */
#define SIZE_DIGITS_MAX 18U

static bool too_large_fail(struct upload_body *body)
{
    status_fail(body->status, STATUS_RESOURCE_EXHAUSTED,
                "a form or a chunked body holds at most %u bytes, unless the query parameter "
                "'bytes' states the file's size",
                (unsigned)BODY_UNSIZED_MAX_BYTES);
    body->status->cause = COLUMBA_ERROR_TOO_LARGE;
    return false;
}

static bool size_fail(struct upload_body *body)
{
    return status_fail(body->status, STATUS_INVALID_ARGUMENT,
                       "bytes: the file in the body does not have %" PRIu64 " bytes", body->bytes);
}

static bool form_fail(struct upload_body *body, const char *problem)
{
    return status_fail(body->status, STATUS_INVALID_ARGUMENT, FORM_TYPE ": %s", problem);
}

/* ---- the buffer ---- */

static bool space_make(struct upload_body *body, size_t bytes)
{
    if (body->start > 0) {
        memmove(body->buffer, body->buffer + body->start, body->end - body->start);
        body->end -= body->start;
        body->start = 0;
    }
    size_t capacity = body->capacity > 0 ? body->capacity : BUFFER_MIN_BYTES;
    while (capacity < body->end + bytes) {
        capacity *= 2;
    }
    uint8_t *buffer = capacity > body->capacity ? realloc(body->buffer, capacity) : body->buffer;
    if (buffer == NULL) {
        return status_no_memory(body->status);
    }
    body->buffer = buffer;
    body->capacity = capacity;
    return true;
}

static bool content_add(struct upload_body *body, struct slice content)
{
    body->received_bytes += content.size;
    if (body->is_sized && body->received_bytes > body->bytes) {
        return size_fail(body);
    }
    if (!body->is_sized && body->received_bytes > BODY_UNSIZED_MAX_BYTES) {
        return too_large_fail(body);
    }
    if (!space_make(body, content.size)) {
        return false;
    }
    memcpy(body->buffer + body->end, content.data, content.size);
    body->end += content.size;
    return true;
}

const uint8_t *upload_body_take(struct upload_body *body, size_t bytes)
{
    const size_t held = body->end - body->start;
    const bool is_last = body->received_bytes - held + bytes == body->bytes;
    COLUMBA_ASSERT(body->is_sized);
    if (held < bytes || (is_last && !body->has_ended)) {
        return NULL;
    }
    if (bytes == 0) {
        return (const uint8_t *)"";
    }
    body->start += bytes;
    return body->buffer + body->start - bytes;
}

/* ---- forms ---- */

static bool type_set(struct upload_body *body, const char *type)
{
    body->is_described = true;
    body->type = type != NULL ? strdup(type) : NULL;
    return type == NULL || body->type != NULL || status_no_memory(body->status);
}

/* Some clients send the file's whole path. */
static bool description_read(struct upload_body *body, const struct form_part *part)
{
    const char *name = part->filename != NULL ? part->filename : "";
    const char *encoding = part->encoding;
    while (strpbrk(name, "/\\") != NULL) {
        name = strpbrk(name, "/\\") + 1;
    }
    if (body->is_described) {
        return form_fail(body, "the form has several files; upload each with a request of its own");
    }
    if (encoding != NULL && strcasecmp(encoding, "binary") != 0 &&
        strcasecmp(encoding, "8bit") != 0 && strcasecmp(encoding, "7bit") != 0) {
        return form_fail(body, "send the file as it is, without a Content-Transfer-Encoding");
    }
    if (*body->name == '\0' &&
        snprintf(body->name, sizeof(body->name), "%s", name) >= (int)sizeof(body->name)) {
        return form_fail(body, "the file's name is too long");
    }
    return type_set(body, part->type);
}

/* A browser sends an empty file name for an input without a file. */
static bool is_file(const struct form_part *part)
{
    if (part->filename != NULL) {
        return *part->filename != '\0';
    }
    return part->field != NULL && strcmp(part->field, "file") == 0;
}

/* False: see the body's status. */
static bool form_step(struct upload_body *body, struct slice *input)
{
    struct slice content;
    switch (form_next(body->form, input, &content)) {
    case FORM_PART:
        body->is_in_file = is_file(&body->form->part);
        return !body->is_in_file || description_read(body, &body->form->part);
    case FORM_CONTENT:
        return !body->is_in_file || content_add(body, content);
    case FORM_MALFORMED:
        return form_fail(body, "the form is malformed");
    default:
        return true;
    }
}

static void form_add(struct upload_body *body, struct slice input)
{
    body->form_bytes += input.size;
    while (input.size > 0) {
        if (!form_step(body, &input)) {
            return;
        }
    }
    if (body->form_bytes - body->received_bytes > FORM_EXTRA_MAX_BYTES) {
        form_fail(body, "the form has more than 64 KiB outside its file, or another boundary");
    }
}

static bool form_end(struct upload_body *body)
{
    if (body->form->stage != FORM_ENDED) {
        return form_fail(body, "the form ends before its last boundary");
    }
    return body->is_described || form_fail(body, "the form has no part with a filename");
}

/* ---- the body ---- */

static void body_end(struct upload_body *body)
{
    if (body->form != NULL && !form_end(body)) {
        return;
    }
    if (body->is_sized && body->received_bytes != body->bytes) {
        size_fail(body);
        return;
    }
    body->bytes = body->received_bytes;
    body->is_sized = true;
    body->has_ended = true;
}

void upload_body_add(struct upload_body *body, struct slice part)
{
    COLUMBA_ASSERT(!body->has_ended && body->status->code == STATUS_OK);
    if (part.size == 0) {
        body_end(body);
    } else if (body->form != NULL) {
        form_add(body, part);
    } else {
        (void)content_add(body, part);
    }
}

static bool size_read(struct upload_body *body, const struct http_request *request,
                      const char *stated, bool is_form)
{
    const char *length = http_header(request, "Content-Length");
    const uint64_t length_bytes = length != NULL ? strtoull(length, NULL, 10) : 0;
    if (*stated != '\0') {
        body->is_sized = true;
        body->bytes = strtoull(stated, NULL, 10);
        return (strspn(stated, "0123456789") == strlen(stated) &&
                strlen(stated) <= SIZE_DIGITS_MAX) ||
               status_fail(body->status, STATUS_INVALID_ARGUMENT, "bytes: expected a number");
    }
    if (length == NULL && http_header(request, "Transfer-Encoding") == NULL) {
        status_fail(body->status, STATUS_INVALID_ARGUMENT,
                    "an upload needs a Content-Length or a chunked body");
        body->status->http = MHD_HTTP_LENGTH_REQUIRED;
        return false;
    }
    body->is_sized = length != NULL && !is_form;
    body->bytes = length_bytes;
    return body->is_sized || length_bytes <= BODY_UNSIZED_MAX_BYTES + FORM_EXTRA_MAX_BYTES ||
           too_large_fail(body);
}

bool upload_body_init(struct upload_body *body, struct http_request *request, const char *name,
                      const char *bytes, struct status *status)
{
    const char *type = http_header(request, "Content-Type");
    const bool is_form = type != NULL && strncasecmp(type, FORM_TYPE, strlen(FORM_TYPE)) == 0;
    *body = (struct upload_body){.status = status};
    snprintf(body->name, sizeof(body->name), "%s", name);
    if (!size_read(body, request, bytes, is_form)) {
        return false;
    }
    if (http_header(request, "Content-Encoding") != NULL) {
        return status_fail(status, STATUS_UNIMPLEMENTED,
                           "upload the file as it is, without a Content-Encoding");
    }
    if (!is_form) {
        return type_set(body, type);
    }
    body->form = malloc(sizeof(*body->form));
    if (body->form == NULL) {
        return status_no_memory(status);
    }
    return form_init(body->form, type) ||
           form_fail(body, "Content-Type has no boundary; let the HTTP library set this header");
}

void upload_body_clear(struct upload_body *body)
{
    free(body->form);
    free(body->type);
    free(body->buffer);
    *body = (struct upload_body){0};
}
