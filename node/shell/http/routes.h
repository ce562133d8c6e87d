/* What each HTTP path returns (docs/reference/http.md). HTTP thread only. */
#ifndef COLUMBA_NODE_SHELL_ROUTES_H
#define COLUMBA_NODE_SHELL_ROUTES_H

#include "node/shell/http/bridge.h"

struct cached_report {
    json_t *report;
    uint64_t expires_ns;
};

struct routes {
    struct bridge bridge;
    struct cached_report readiness, info, ring, cluster;
};

struct http_response {
    unsigned status;
    const char *content_type;
    char *body; /* the caller frees it; NULL: out of memory */
};

void routes_init(struct routes *routes);
void routes_clear(struct routes *routes);
struct http_response routes_get(struct routes *routes, const char *path, bool has_token);
/* A response of one line of plain text. */
struct http_response routes_text(unsigned status, const char *line);

#endif
