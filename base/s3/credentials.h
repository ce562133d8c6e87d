/*
 * The keys for an S3 store. A credentials file has the format of AWS's tools, with one profile. It
 * is read for each attempt of a request, because temporary keys are replaced while a program runs.
 */
#ifndef COLUMBA_BASE_S3_CREDENTIALS_H
#define COLUMBA_BASE_S3_CREDENTIALS_H

/* Session tokens take up to about 4 KiB. */
#define S3_CREDENTIALS_MAX_BYTES 8192U
/* A file that is rewritten in place is incomplete for a moment. */
#define S3_CREDENTIALS_ATTEMPTS_MAX 3U

/* The fields point into `text`. The caller wipes it, also after a failure. */
struct s3_credentials {
    const char *id;
    const char *secret;
    const char *token; /* may be NULL */
    char text[S3_CREDENTIALS_MAX_BYTES];
};

/* Both return NULL, or the problem, which never quotes a key. */
const char *s3_credentials_read(struct s3_credentials *credentials, const char *path);
/* `token` may be NULL or empty. */
const char *s3_credentials_copy(struct s3_credentials *credentials, const char *id,
                                const char *secret, const char *token);

#endif
