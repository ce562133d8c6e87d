/*
 * The headers of a request to S3, with AWS Signature Version 4.
 *
 * libcurl can sign too, but its releases disagree: 8.14 to 8.18 sign "%2B" in a query as a space,
 * which fails the second page of most listings.
 */
#ifndef COLUMBA_BASE_S3_SIGNATURE_H
#define COLUMBA_BASE_S3_SIGNATURE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/s3/credentials.h"
#include "base/slice.h"

#define S3_HEADERS_MAX 6U
/* For the host, the region and what is fixed. */
#define S3_HEADERS_EXTRA_BYTES 4096U

struct s3_signer {
    const struct s3_credentials *credentials;
    const char *region;
    uint64_t now_ms; /* since 1970 */
    /* False saves a pass of SHA-256 over a body that is authenticated by other means. */
    bool signs_body;
};

/* It holds the session token, so the caller wipes it. */
struct s3_headers {
    char *lines[S3_HEADERS_MAX]; /* "name: value", in `text` */
    size_t count;
    size_t text_bytes;
    char text[S3_CREDENTIALS_MAX_BYTES + S3_HEADERS_EXTRA_BYTES];
};

/* Percent-encodes all but the unreserved characters and those in `kept`. False: too long. */
bool s3_escape(const char *text, const char *kept, char *out_text, size_t size);
/* `url` has a scheme and a path. Its path and query are escaped, and the query is sorted and has a
 * "=" after each name. False: the host or the region is too long. */
bool s3_sign(const struct s3_signer *signer, const char *method, const char *url, struct slice body,
             struct s3_headers *out_headers);

#endif
