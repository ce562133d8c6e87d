/*
 * Splits a multipart/form-data body (RFC 7578) into its parts as it arrives, in constant memory.
 *
 * libmicrohttpd's parser does not serve here. It leaks the boundary of each nested part, and
 * misreads parameters without quotes (.NET), escaped quotes (Go) and a charset after the boundary.
 */
#ifndef COLUMBA_GATEWAY_HTTP_FORM_H
#define COLUMBA_GATEWAY_HTTP_FORM_H

#include <stdbool.h>

#include "base/slice.h"

/* RFC 2046 allows 70. */
#define FORM_BOUNDARY_MAX_BYTES 200U
#define FORM_HEAD_MAX_BYTES 8192U

enum form_stage { FORM_IN_CONTENT, FORM_IN_HEAD, FORM_ENDED };

enum form_event {
    FORM_NOTHING,
    FORM_PART,    /* `part` describes the content that follows */
    FORM_CONTENT, /* of the latest part, or of the preamble before the first */
    FORM_MALFORMED,
};

/* NULL: the part's headers do not say. */
struct form_part {
    const char *field;
    const char *filename;
    const char *type;
    const char *encoding;
};

struct form {
    enum form_stage stage;
    struct form_part part; /* in `head`, until the next call */
    char delimiter[sizeof("\r\n--") + FORM_BOUNDARY_MAX_BYTES];
    size_t matched_bytes; /* of the delimiter, at the end of the input so far */
    char head[FORM_HEAD_MAX_BYTES + 1];
    size_t head_bytes;
};

/* False: this Content-Type has no usable boundary. */
bool form_init(struct form *form, const char *content_type);
/* Consumes the start of `input`, which is not empty. `out_content` is in the input or the form. */
enum form_event form_next(struct form *form, struct slice *input, struct slice *out_content);

#endif
