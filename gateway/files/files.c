#include "gateway/files/files.h"

#include "base/assert.h"
#include "gateway/files/exchange.h"
#include "gateway/respond.h"

void files_init(struct gateway *gateway)
{
    list_init(&gateway->files.exchanges);
    const struct files_config *storage = &gateway->config->storage;
    const struct sweeper_config config = {.client = gateway->config->client,
                                          .loop = &gateway->loop,
                                          .log = &gateway->log,
                                          .bucket = files_bucket(storage),
                                          .pause_ms = storage->sweep_s * 1000};
    sweeper_init(&gateway->files.sweeper, &config);
}

void files_clear(struct files *files)
{
    COLUMBA_ASSERT(files->count == 0);
    sweeper_clear(&files->sweeper);
    sodium_memzero(files->link_key, sizeof(files->link_key));
}

bool files_is_upload(const struct http_request *request)
{
    return strcmp(request->path, FILES_PATH) == 0 && strcmp(request->method, "POST") == 0;
}

void files_route(struct gateway *gateway, struct http_request *request)
{
    struct status status;
    /* A browser's File may have no name. */
    const char *empty = http_query_find_empty(request, "name");
    if (gateway->is_draining) {
        status_fail(&status, STATUS_UNAVAILABLE, "the gateway is shutting down; try again");
    } else if (empty != NULL) {
        status_fail(&status, STATUS_INVALID_ARGUMENT,
                    "%.32s: is empty; give it a value, or omit it", empty);
    } else if (files_is_upload(request)) {
        file_upload_route(gateway, request);
        return;
    } else if (strcmp(request->method, "GET") == 0 || strcmp(request->method, "HEAD") == 0) {
        file_download_route(gateway, request);
        return;
    } else {
        status_fail(&status, STATUS_UNIMPLEMENTED, "use POST to upload, and GET to download");
        status.http = 405;
    }
    respond_error(gateway, request, &status);
}

static void exchanges_abort(struct files *files)
{
    list_for_each(link, &files->exchanges)
    {
        const struct exchange *exchange = container_of(link, struct exchange, link);
        if (exchange->request != NULL) {
            http_stream_abort(exchange->request);
        }
    }
}

void files_tick(struct gateway *gateway)
{
    struct files *files = &gateway->files;
    const uint64_t now_ms = uv_now(&gateway->loop);
    if (gateway->is_draining && now_ms > gateway->drain_deadline_ms) {
        exchanges_abort(files);
    }
    if (files->is_sweep_wanted) {
        files->is_sweep_wanted = false;
        sweeper_request_full(&files->sweeper);
    }
    if (gateway->is_ready) {
        sweeper_tick(&files->sweeper);
    }
}
