/* What an endpoint may be, and what its statuses mean, on every host. */
#include "client/runtime/http.h"

const char *http_endpoint_problem(const struct columba_endpoint *server)
{
    const char *url = server->url;
    const char *authorization = server->authorization;
    size_t host_at = url == NULL                        ? 0
                     : strncmp(url, "https://", 8) == 0 ? 8
                     : strncmp(url, "http://", 7) == 0  ? 7
                                                        : 0;
    if (host_at == 0 || url[host_at] == '\0' || url[host_at] == '/') {
        return "an endpoint URL must begin with https:// or http:// and a host";
    }
    if (strlen(url) > HTTP_URL_MAX_BYTES || strpbrk(url, "@?# \t\r\n") != NULL) {
        return "an endpoint URL must be a host and a path of at most 2,048 bytes, with no "
               "password, query or spaces";
    }
    if (authorization != NULL && (strlen(authorization) > HTTP_AUTHORIZATION_MAX_BYTES ||
                                  strpbrk(authorization, "\r\n") != NULL)) {
        return "an endpoint's authorization must be one line of at most 8,192 bytes";
    }
    return NULL;
}

void http_status_judge(enum http_method method, long status, const char *url,
                       struct columba_error_info *out_error)
{
    enum columba_error code = ERR_BAD_ANSWER;
    const char *text = "the endpoint must answer PUT, HEAD and GET without redirects";
    const bool is_write = method == HTTP_PUT || method == HTTP_DELETE;
    if (status == 200 || (is_write && (status == 201 || status == 204))) {
        code = COLUMBA_OK;
    } else if (status == 404 || status == 410) {
        code = ERR_NOT_FOUND;
        text = "the file is not at this endpoint";
    } else if (status == 401 || status == 403) {
        code = ERR_FORBIDDEN;
        text = "the endpoint rejected the authorization";
    } else if (status == 413) {
        code = ERR_TOO_LARGE;
        text = "the server must accept bodies of 1 MiB";
    } else if (status == 408 || status == 429 || status >= 500) {
        code = ERR_UNAVAILABLE;
        text = "try again later";
    }
    error_fill(out_error, code, "HTTP %ld for %.160s: %s", status, url, text);
}
