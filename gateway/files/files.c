#include "gateway/files/files.h"

#include "base/assert.h"
#include "base/wall_clock.h"
#include "gateway/files/exchange.h"
#include "gateway/respond.h"

/* However many files there are, a gateway sweeps for at most a quarter of its time. */
#define REST_FACTOR 3U
/* Only a full sweep finds a file whose scheduled check was lost. */
#define FULL_SWEEP_EACH_MS (UINT64_C(24) * 3600 * 1000)

static void sweep_schedule(struct gateway *gateway, uint64_t rest_ms)
{
    const uint64_t pause_ms = gateway->config->storage.sweep_s * 1000;
    gateway->files.sweep_ms = uv_now(&gateway->loop) + (pause_ms > rest_ms ? pause_ms : rest_ms);
}

void files_init(struct gateway *gateway)
{
    list_init(&gateway->files.exchanges);
    sweep_schedule(gateway, 0);
}

void files_clear(struct files *files)
{
    COLUMBA_ASSERT(files->count == 0);
    columba_future_destroy(files->sweep);
    sodium_memzero(files->link_key, sizeof(files->link_key));
}

bool files_is_upload(const struct http_request *request)
{
    return strcmp(request->path, FILES_PATH) == 0 && strcmp(request->method, "POST") == 0;
}

void files_route(struct gateway *gateway, struct http_request *request)
{
    struct status status;
    if (gateway->is_draining) {
        status_fail(&status, STATUS_UNAVAILABLE, "the gateway is shutting down; try again");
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

static void on_swept(struct columba_future *future, void *context)
{
    struct gateway *gateway = context;
    if (columba_future_code(future) != COLUMBA_ERROR_OK) {
        gateway->files.failed_sweeps++;
        log_warning(&gateway->log, "sweep_failed", "some files stay until a later sweep: %s",
                    columba_future_error(future)->text);
    } else {
        gateway->files.since_ms = gateway->files.began_ms;
    }
    gateway->files.sweeps++;
    sweep_schedule(gateway, REST_FACTOR * (uv_now(&gateway->loop) - gateway->files.sweep_ms));
    gateway->files.sweep = NULL;
    columba_future_destroy(future);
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
    const struct files_config *config = &gateway->config->storage;
    struct files *files = &gateway->files;
    const uint64_t now_ms = uv_now(&gateway->loop);
    const bool is_due = config->sweep_s > 0 && now_ms >= files->sweep_ms;
    if (gateway->is_draining && now_ms > gateway->drain_deadline_ms) {
        exchanges_abort(files);
    }
    if (gateway->is_ready && files->sweep == NULL && (is_due || files->is_sweep_wanted)) {
        if (files->is_sweep_wanted || now_ms >= files->full_due_ms) {
            files->since_ms = 0;
            files->full_due_ms = now_ms + FULL_SWEEP_EACH_MS;
        }
        const struct columba_sweep all = {
            .size = sizeof(all), .bucket = files_bucket(config), .since_ms = files->since_ms};
        files->began_ms = wall_clock_ms();
        files->is_sweep_wanted = false;
        files->sweep_ms = now_ms;
        files->sweep = columba_files_sweep(gateway->config->client, &all, NULL);
        columba_future_set_callback(files->sweep, on_swept, gateway);
    }
}
