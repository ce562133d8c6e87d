/* A credentials file in the format of AWS's tools, with one profile. */
#ifndef COLUMBA_NODE_SHELL_S3_CREDENTIALS_H
#define COLUMBA_NODE_SHELL_S3_CREDENTIALS_H

/* Session tokens take up to about 4 KiB. */
#define S3_CREDENTIALS_MAX_BYTES 8192u

/* The caller wipes it, also after a failure. */
struct s3_credentials {
    const char *id;
    const char *secret;
    const char *token; /* may be NULL */
    char text[S3_CREDENTIALS_MAX_BYTES];
};

/* NULL, or the problem, which never quotes the file. */
const char *s3_credentials_read(struct s3_credentials *credentials, const char *path);

#endif
