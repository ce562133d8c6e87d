/* The form of a backend's URL. libcurl parses the rest when it calls it. */
#ifndef COLUMBA_PROTO_WEBHOOK_URL_H
#define COLUMBA_PROTO_WEBHOOK_URL_H

#include <stdbool.h>
#include <string.h>

static inline bool webhook_url_is_valid(const char *url)
{
    const bool is_http = strstr(url, "http://") == url || strstr(url, "https://") == url;
    return is_http && strcspn(strchr(url, '/') + 2, "/:") > 0 && strpbrk(url, " \t\r\n") == NULL;
}

#endif
