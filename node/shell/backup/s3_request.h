/*
 * Signed HTTP requests to an S3 store, with retries. They block, so they belong on a job's thread.
 *
 * The endpoint comes from the configuration, and so do the credentials unless they are a role's. No
 * proxy is used and no redirect followed. base/s3 has the rules, which files share.
 */
#ifndef COLUMBA_NODE_SHELL_S3_REQUEST_H
#define COLUMBA_NODE_SHELL_S3_REQUEST_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/s3/response.h"
#include "base/s3_address.h"
#include "base/slice.h"

struct config;
struct s3_role;

/* One task's connection, opened by its first request. Set `config`, and end with s3_clear. */
struct s3 {
    const struct config *config;
    /* Told of uploaded bytes, and of 0 while waiting. It may sleep; false cancels. May be NULL. */
    bool (*pace)(void *context, uint64_t bytes);
    void *context;
    void *curl;
    struct s3_role *role; /* NULL: the configuration names a credentials file */
    /* Later requests then fail at once, so an outage never passes for a few missing objects. */
    bool has_failed;
    bool is_cancelled;
    char problem[S3_TEXT_BYTES]; /* of the request that failed last */
    /* What the responses have shown of the bucket's rules. */
    bool has_archived;
    bool has_expiring;
    bool has_versions;
};

struct s3_request {
    const char *method;
    const char *path;  /* s3://BUCKET/KEY */
    const char *query; /* as s3_sign needs it, or NULL */
    struct slice body;
    /* Gets each byte of the object once, even across retries. False: errno. May be NULL. */
    bool (*sink)(void *context, struct slice bytes);
    void *context;
    /* The sink needs only the bytes from `begin` to before `end`, but may get later ones too. Both
     * 0: all. */
    uint64_t begin;
    uint64_t end;

    char *response; /* without a sink: the body, terminated, or NULL; the caller frees it */
    size_t response_bytes;
    uint64_t content_bytes;
    struct s3_response head;
};

/* False: errno is ENOENT (no such object or upload), ENOMEDIUM (the object is archived), ECANCELED,
 * ECOMM or the sink's. */
bool s3_request_run(struct s3 *s3, struct s3_request *request);
/* Ends the session with this problem. Returns false, with errno set as above. */
__attribute__((format(printf, 2, 3))) bool s3_fail(struct s3 *s3, const char *format, ...);
void s3_clear(struct s3 *s3);

#endif
