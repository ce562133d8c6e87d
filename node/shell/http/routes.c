#include "node/shell/http/routes.h"

#include <microhttpd.h>
#include <stdlib.h>

#include "node/shell/http/assets.h"
#include "node/shell/monitor/monitor.h"
#include "node/shell/monitor/overview.h"
#include "node/shell/node.h"
#include "node/shell/report/report.h"
#include "proto/metrics.h"

/* However many clients ask, the core builds each report at most four times a second. */
#define CACHE_NS UINT64_C(250000000)

void routes_init(struct routes *routes)
{
    *routes = (struct routes){0};
    bridge_init(&routes->bridge);
}

void routes_clear(struct routes *routes)
{
    json_decref(routes->readiness.report);
    json_decref(routes->info.report);
    json_decref(routes->ring.report);
    json_decref(routes->cluster.report);
    bridge_clear(&routes->bridge);
}

/* The cache keeps the report. */
static const json_t *report_get(struct routes *routes, struct cached_report *cache,
                                bridge_builder *builder)
{
    if (uv_hrtime() >= cache->expires_ns) {
        json_decref(cache->report);
        cache->report = bridge_fetch(&routes->bridge, builder);
        cache->expires_ns = uv_hrtime() + CACHE_NS;
    }
    return cache->report;
}

struct http_response routes_text(unsigned status, const char *line)
{
    char *body = NULL;
    const bool is_made = asprintf(&body, "%s\n", line) >= 0;
    return (struct http_response){status, "text/plain; charset=utf-8", is_made ? body : NULL};
}

static struct http_response unavailable(void)
{
    return routes_text(MHD_HTTP_SERVICE_UNAVAILABLE, "the node is starting, stopping or busy");
}

static struct http_response json_response(const json_t *report)
{
    if (report == NULL) {
        return unavailable();
    }
    return (struct http_response){MHD_HTTP_OK, "application/json",
                                  json_dumps(report, JSON_COMPACT | JSON_REAL_PRECISION(6))};
}

static json_t *readiness_build(struct node *node)
{
    return json_pack("s?", monitor_unready_reason(node));
}

static struct http_response readiness_get(struct routes *routes)
{
    const json_t *reason = report_get(routes, &routes->readiness, readiness_build);
    if (reason == NULL) {
        return unavailable();
    }
    return json_is_null(reason)
               ? routes_text(MHD_HTTP_OK, "ok")
               : routes_text(MHD_HTTP_SERVICE_UNAVAILABLE, json_string_value(reason));
}

static struct http_response metrics_get(struct routes *routes)
{
    struct http_response response = {MHD_HTTP_OK, "text/plain; version=0.0.4; charset=utf-8", NULL};
    size_t size = 0;
    const json_t *info = report_get(routes, &routes->info, report_info);
    FILE *out = info == NULL ? NULL : open_memstream(&response.body, &size);
    if (out == NULL) {
        return unavailable();
    }
    metrics_write(out, info);
    const bool has_failed = ferror(out) != 0;
    if (fclose(out) != 0 || has_failed) {
        free(response.body);
        return unavailable();
    }
    return response;
}

static json_t *ring_build(struct node *node)
{
    return report_ring(node, node->topology->keyspaces);
}

static struct http_response cluster_get(struct routes *routes, bool has_token)
{
    json_t *cluster = json_deep_copy(report_get(routes, &routes->cluster, monitor_cluster_report));
    overview_merge(cluster);
    json_object_set_new(cluster, "authorized", json_boolean(has_token));
    if (!has_token) {
        overview_redact(cluster);
    }
    const struct http_response response = json_response(cluster);
    json_decref(cluster);
    return response;
}

static struct http_response asset_get(const char *path)
{
    for (const struct asset *asset = console_assets; asset->path != NULL; asset++) {
        if (strcmp(asset->path, path) == 0) {
            return (struct http_response){MHD_HTTP_OK, asset->content_type, strdup(asset->text)};
        }
    }
    return routes_text(MHD_HTTP_NOT_FOUND, "not found: try /, /metrics, /livez or /readyz");
}

struct http_response routes_get(struct routes *routes, const char *path, bool has_token)
{
    if (strcmp(path, "/livez") == 0) {
        return bridge_is_stalled(&routes->bridge)
                   ? routes_text(MHD_HTTP_SERVICE_UNAVAILABLE, "stalled")
                   : routes_text(MHD_HTTP_OK, "ok");
    }
    if (strcmp(path, "/readyz") == 0) {
        return readiness_get(routes);
    }
    if (strcmp(path, "/metrics") == 0) {
        return metrics_get(routes);
    }
    if (strcmp(path, "/api/ring") == 0) {
        return json_response(report_get(routes, &routes->ring, ring_build));
    }
    if (strcmp(path, "/api/cluster") == 0) {
        return cluster_get(routes, has_token);
    }
    return asset_get(strcmp(path, "/") == 0 ? "/index.html" : path);
}
