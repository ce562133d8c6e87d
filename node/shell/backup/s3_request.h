/*
 * Signed HTTP requests to an S3 store, with retries. They block, so they belong on a job's thread.
 *
 * The endpoint and the credentials come from the configuration alone. No proxy is used and no
 * redirect followed. Of an error response only the status and the code are reported, because its
 * other fields may quote the credentials.
 */
#ifndef COLUMBA_NODE_SHELL_S3_REQUEST_H
#define COLUMBA_NODE_SHELL_S3_REQUEST_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/s3_address.h"
#include "base/slice.h"

#define S3_TEXT_BYTES 256u

struct config;

/* One task's connection, opened by its first request. Set `config`, and end with s3_clear. */
struct s3 {
    const struct config *config;
    /* Told of uploaded bytes, and of 0 while waiting. It may sleep; false cancels. May be NULL. */
    bool (*pace)(void *context, uint64_t bytes);
    void *context;
    void *curl;
    /* Later requests then fail at once, so an outage never passes for a few missing objects. */
    bool has_failed;
    bool is_cancelled;
    char problem[S3_TEXT_BYTES]; /* of the request that failed last */
};

struct s3_request {
    const char *method;
    const char *path;  /* s3://BUCKET/KEY */
    const char *query; /* escaped and sorted, as libcurl before 8.3 signs it unchanged; or NULL */
    struct slice body;
    /* Gets each byte of the object once, even across retries. False: errno. May be NULL. */
    bool (*sink)(void *context, struct slice bytes);
    void *context;

    char *response; /* without a sink: the body, terminated, or NULL; the caller frees it */
    size_t response_bytes;
    uint64_t content_bytes;
    char etag[S3_TEXT_BYTES];
};

/* Percent-encodes all but the unreserved characters and those in `kept`. False: too long. */
bool s3_escape(const char *text, const char *kept, char out_text[PATH_MAX]);

/* False: errno is ENOENT (no such object or upload), ECANCELED, ECOMM or the sink's. */
bool s3_request_run(struct s3 *s3, struct s3_request *request);
/* Ends the session with this problem. Returns false, with errno set as above. */
__attribute__((format(printf, 2, 3))) bool s3_fail(struct s3 *s3, const char *format, ...);
void s3_clear(struct s3 *s3);

#endif
