#include "client/secure/attachments/endpoint.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/runtime/http.h"

#define PIECE_CHUNKS 16u
#define PIECE_BYTES (PIECE_CHUNKS * CHUNK_SEALED_BYTES)
_Static_assert(PIECE_BYTES <= MIB, "what nginx takes unless it is told otherwise");

struct endpoint {
    struct http *http;
    const struct attachment *attachment;
    endpoint_done done;
    void *user;
    bool is_resuming;
    uint32_t chunk; /* the last that was put or asked for: the piece is its */
    size_t size;
    uint8_t piece[PIECE_BYTES];
};

struct endpoint *endpoint_create(struct columba_client *client,
                                 const struct columba_endpoint *server,
                                 const struct attachment *attachment, endpoint_done done,
                                 void *user, struct columba_error_info *out_error)
{
    struct endpoint *endpoint = calloc(1, sizeof(*endpoint));
    if (endpoint == NULL) {
        error_fill(out_error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    endpoint->attachment = attachment;
    endpoint->done = done;
    endpoint->user = user;
    endpoint->http = http_create(client, server, endpoint, out_error);
    if (endpoint->http == NULL) {
        free(endpoint);
        return NULL;
    }
    return endpoint;
}

void endpoint_destroy(struct endpoint *endpoint)
{
    if (endpoint != NULL) {
        http_destroy(endpoint->http);
        free(endpoint);
    }
}

/* Of all that a sender writes, only the id's 32 hexadecimal digits get into a request. */
static void piece_ask(struct endpoint *endpoint, enum http_method method, http_done done)
{
    char id[2 * ID_BYTES + 1], name[sizeof(id) + 16];
    sodium_bin2hex(id, sizeof(id), endpoint->attachment->id.bytes, ID_BYTES);
    snprintf(name, sizeof(name), "%s.%" PRIu32, id, endpoint->chunk / PIECE_CHUNKS);
    http_ask(endpoint->http, method, name, endpoint->piece,
             method == HTTP_GET ? PIECE_BYTES : endpoint->size, done);
}

static size_t chunk_offset(const struct endpoint *endpoint)
{
    return (size_t)(endpoint->chunk % PIECE_CHUNKS) * CHUNK_SEALED_BYTES;
}

/* ---- putting ---- */

static void piece_put(void *user, const struct columba_error_info *error, size_t bytes)
{
    struct endpoint *endpoint = user;
    (void)bytes;
    endpoint->done(endpoint->user, error->code == COLUMBA_ERROR_OK ? NULL : error,
                   slice_of(NULL, 0));
}

/* Some servers keep what they got of a request that was broken off: so the size. */
static void piece_looked(void *user, const struct columba_error_info *error, size_t bytes)
{
    struct endpoint *endpoint = user;
    endpoint->is_resuming = error->code == COLUMBA_ERROR_OK && bytes == endpoint->size;
    if (endpoint->is_resuming) {
        piece_put(endpoint, error, 0);
    } else {
        piece_ask(endpoint, HTTP_PUT, piece_put);
    }
}

void endpoint_resume(struct endpoint *endpoint)
{
    endpoint->is_resuming = true;
}

void endpoint_put(struct endpoint *endpoint, uint32_t number, struct slice chunk)
{
    endpoint->chunk = number;
    memcpy(endpoint->piece + chunk_offset(endpoint), chunk.data, chunk.size);
    endpoint->size = chunk_offset(endpoint) + chunk.size;
    if (endpoint->size < PIECE_BYTES &&
        number + 1 < attachment_chunks(endpoint->attachment->about.bytes)) {
        endpoint->done(endpoint->user, NULL, slice_of(NULL, 0));
    } else if (endpoint->is_resuming) {
        piece_ask(endpoint, HTTP_HEAD, piece_looked);
    } else {
        piece_ask(endpoint, HTTP_PUT, piece_put);
    }
}

/* ---- getting ---- */

static void chunk_give(struct endpoint *endpoint)
{
    size_t at = chunk_offset(endpoint), rest = endpoint->size > at ? endpoint->size - at : 0;
    endpoint->done(
        endpoint->user, NULL,
        slice_of(endpoint->piece + at, rest < CHUNK_SEALED_BYTES ? rest : CHUNK_SEALED_BYTES));
}

static void piece_got(void *user, const struct columba_error_info *error, size_t bytes)
{
    struct endpoint *endpoint = user;
    if (error->code == COLUMBA_ERROR_OK) {
        endpoint->size = bytes;
        chunk_give(endpoint);
    } else {
        endpoint->done(endpoint->user, error, slice_of(NULL, 0));
    }
}

void endpoint_get(struct endpoint *endpoint, uint32_t number)
{
    bool is_here = endpoint->size > 0 && number / PIECE_CHUNKS == endpoint->chunk / PIECE_CHUNKS;
    endpoint->chunk = number;
    if (is_here) {
        chunk_give(endpoint);
    } else {
        endpoint->size = 0;
        piece_ask(endpoint, HTTP_GET, piece_got);
    }
}
