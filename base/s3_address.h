/* How a configuration names an S3 store and a folder in it. */
#ifndef COLUMBA_BASE_S3_ADDRESS_H
#define COLUMBA_BASE_S3_ADDRESS_H

#include <stdbool.h>
#include <string.h>

#define S3_SCHEME "s3://"
#define S3_ENDPOINT_FORM "a URL of the form https://HOST[:PORT] or http://HOST[:PORT]"

static inline bool path_is_s3(const char *path)
{
    return strncmp(path, S3_SCHEME, strlen(S3_SCHEME)) == 0;
}

static inline bool s3_endpoint_is_valid(const char *url)
{
    if (strncmp(url, "https://", strlen("https://")) != 0 &&
        strncmp(url, "http://", strlen("http://")) != 0) {
        return false;
    }
    const char *host = url + strcspn(url, "/") + 2;
    const size_t size =
        strspn(host, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:[]");
    return size > 0 && (host[size] == '\0' || strcmp(host + size, "/") == 0);
}

#endif
