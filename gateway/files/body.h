/*
 * The file in an upload's body, which is either the file itself or a form (RFC 7578) with one file.
 *
 * The library must know a file's size before its first byte. If the request states it, the buffer
 * here holds about one chunk. Otherwise it holds the whole file until the body has ended.
 */
#ifndef COLUMBA_GATEWAY_FILES_BODY_H
#define COLUMBA_GATEWAY_FILES_BODY_H

#include <columba_secure.h>

#include "gateway/codec/status.h"
#include "gateway/http/http.h"

/* Whatever the nodes accept needs no stated size. */
#define BODY_UNSIZED_MAX_BYTES COLUMBA_ATTACHMENT_MAX_BYTES
/* 255 characters, as Windows and macOS allow. The library shortens the name. */
#define BODY_NAME_MAX_BYTES (255U * 4U)

struct upload_body {
    struct status *status;              /* gets the first error */
    struct form *form;                  /* NULL: the body is the file */
    bool is_in_file;                    /* the form's current part */
    char name[BODY_NAME_MAX_BYTES + 1]; /* "": none */
    char *type;
    bool is_described; /* name and type are final */
    bool is_sized;
    bool has_ended;
    uint64_t bytes; /* of the file, once is_sized */
    uint64_t received_bytes;
    uint64_t form_bytes; /* received, with all that is not the file */

    uint8_t *buffer;
    size_t capacity;
    size_t start; /* of what has not been taken */
    size_t end;
};

/* Reads the headers. `name` and `bytes` are from the query, and may be empty. Clear the body also
 * after a failure. */
bool upload_body_init(struct upload_body *body, struct http_request *request, const char *name,
                      const char *bytes, struct status *status);
/* An empty part ends the body. */
void upload_body_add(struct upload_body *body, struct slice part);
/* The file's next `bytes`, valid until the next add. NULL: they have not arrived, or they are the
 * last and the rest of the body could still turn out wrong. */
const uint8_t *upload_body_take(struct upload_body *body, size_t bytes);
void upload_body_clear(struct upload_body *body);

#endif
