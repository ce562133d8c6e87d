/*
 * What a response of S3 means, and when to repeat its request.
 *
 * Of an error only the status, the code and the region are reported, because its other fields may
 * quote the credentials.
 */
#ifndef COLUMBA_BASE_S3_RESPONSE_H
#define COLUMBA_BASE_S3_RESPONSE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

#define S3_TEXT_BYTES 256U
/* An error's code and region come first. */
#define S3_BODY_START_BYTES 1024U
#define S3_VERSIONS_WARNING                                                                        \
    "the bucket keeps old versions of deleted objects: make sure that a lifecycle rule expires "   \
    "noncurrent versions"

enum s3_outcome {
    S3_DONE,
    S3_MISSING,  /* no such object or upload */
    S3_ARCHIVED, /* the object exists, and cannot be read in its storage class */
    S3_RETRY,
    S3_FAILED,
};

/* Zero it before each attempt. */
struct s3_response {
    long status;
    bool is_archived;      /* so a GET would fail */
    bool is_expiring;      /* a lifecycle rule will delete the object */
    bool is_delete_marker; /* so a DELETE has kept the object as an old version */
    char etag[S3_TEXT_BYTES];
    char modified[32]; /* an HTTP date */
    char region[32];
    char body_start[S3_BODY_START_BYTES];
};

void s3_response_add_header(struct s3_response *response, struct slice line);
/* For each part of a body that is not an object's content. */
void s3_response_add_body(struct s3_response *response, struct slice bytes);
/* `out_problem` is untouched for S3_DONE. It names neither the bucket nor its address. */
enum s3_outcome s3_response_judge(const struct s3_response *response,
                                  char out_problem[S3_TEXT_BYTES]);
/* The pause after so many failures in a row: 50 to 100 ms after the first, and then doubling. */
uint32_t s3_retry_pause_ms(unsigned failures);

#endif
