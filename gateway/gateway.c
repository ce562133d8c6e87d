#include "gateway/gateway.h"

#include <stdlib.h>

#include "base/wall_clock.h"
#include "gateway/methods/methods.h"
#include "gateway/reload.h"
#include "gateway/routes.h"

#define TICK_MS 1000u
#define DRAIN_TICK_MS 20u
/* For clients to read their last responses. */
#define DRAIN_MS 10000u
#define PROBE_TIMEOUT_MS 3000u
/* protobuf-c expands a body of tiny fields seventyfold; real requests need a fraction of this. */
#define REQUEST_ARENA_BYTES (32u * HTTP_BODY_MAX_BYTES)
/* Far above any page that the library returns. */
#define RESPONSE_ARENA_BYTES (64u * 1024u * 1024u)

static void line_write(struct log *log, const char *line, size_t size)
{
    (void)log;
    fwrite(line, 1, size, stderr);
}

static uint64_t log_now_ms(struct log *log)
{
    (void)log;
    return wall_clock_ms();
}

struct log gateway_log_of(enum log_format format)
{
    return (struct log){
        .level = LOG_INFO, .format = format, .write = line_write, .now_unix_ms = log_now_ms};
}

static void on_probed(struct columba_future *future, void *context)
{
    struct gateway *gateway = context;
    const bool is_ready = columba_future_code(future) == COLUMBA_ERROR_OK;
    if (is_ready && !gateway->is_ready) {
        log_info(&gateway->log, "ready", "the cluster is reachable");
    } else if (!is_ready && (gateway->is_ready || !gateway->was_probed)) {
        log_warning(&gateway->log, "not_ready", "%s", columba_future_error(future)->text);
    }
    gateway->is_ready = is_ready;
    gateway->was_probed = true;
    gateway->probe = NULL;
    columba_future_destroy(future);
}

static void on_tick(uv_timer_t *timer);

static void drain_begin(struct gateway *gateway)
{
    log_info(&gateway->log, "draining", "finishing the calls in flight");
    gateway->is_stopping = true;
    gateway->is_draining = true;
    gateway->drain_deadline_ms = uv_now(&gateway->loop) + DRAIN_MS;
    sync_drain(gateway);
    uv_timer_start(&gateway->tick, on_tick, 0, DRAIN_TICK_MS);
}

static void on_tick(uv_timer_t *timer)
{
    struct gateway *gateway = container_of(timer, struct gateway, tick);
    if (gateway->is_stopping && !gateway->is_draining &&
        uv_now(&gateway->loop) >= gateway->drain_at_ms) {
        drain_begin(gateway);
    }
    http_tick(&gateway->http);
    tunnels_tick(gateway);
    calls_expire(gateway);
    files_tick(gateway);
    sessions_tick(&gateway->sessions);
    user_listings_tick(&gateway->user_listings, uv_now(&gateway->loop));
    if (gateway->is_draining) {
        const bool is_late = uv_now(&gateway->loop) > gateway->drain_deadline_ms;
        bool has_handed_over = webhooks_drain(gateway->webhooks);
        has_handed_over &= sweeper_drain(&gateway->files.sweeper);
        if (has_handed_over && gateway->call_count == 0 && list_is_empty(&gateway->tunnels.all) &&
            gateway->files.count == 0 && (gateway->http.request_count == 0 || is_late)) {
            uv_stop(&gateway->loop);
        }
    } else if (gateway->probe == NULL) {
        const struct columba_call options = {.timeout_ms = PROBE_TIMEOUT_MS};
        gateway->probe = columba_ping(gateway->config->client, NULL, &options);
        columba_future_set_callback(gateway->probe, on_probed, gateway);
    }
}

static void on_signal(uv_signal_t *handle, int number)
{
    struct gateway *gateway = handle->data;
    if (gateway->is_draining) {
        return;
    }
    const uint64_t delay_s = gateway->config->shutdown_delay_s;
    if (number == SIGHUP) {
        gateway_reload(gateway);
    } else if (number == SIGTERM && delay_s > 0 && !gateway->is_stopping) {
        log_info(&gateway->log, "stopping", "failing /readyz, and serving for %u s more",
                 (unsigned)delay_s);
        gateway->is_stopping = true;
        gateway->drain_at_ms = uv_now(&gateway->loop) + delay_s * 1000;
    } else {
        drain_begin(gateway);
    }
}

static void serve(struct gateway *gateway)
{
    const int numbers[GATEWAY_SIGNALS] = {SIGTERM, SIGINT, SIGHUP};
    signal(SIGPIPE, SIG_IGN);
    for (unsigned i = 0; i < GATEWAY_SIGNALS; i++) {
        uv_signal_init(&gateway->loop, &gateway->signals[i]);
        gateway->signals[i].data = gateway;
        uv_signal_start(&gateway->signals[i], on_signal, numbers[i]);
    }
    uv_idle_init(&gateway->loop, &gateway->resume);
    uv_timer_init(&gateway->loop, &gateway->tick);
    uv_timer_start(&gateway->tick, on_tick, 0, TICK_MS);
    printf(gateway->log.format == LOG_JSON ? "{\"url\":\"%s\"}\n" : "listening on %s\n",
           gateway->config->url);
    fflush(stdout);

    uv_run(&gateway->loop, UV_RUN_DEFAULT);

    columba_future_destroy(gateway->probe);
    files_clear(&gateway->files);
    uv_close((uv_handle_t *)&gateway->tick, NULL);
    uv_close((uv_handle_t *)&gateway->resume, NULL);
    for (unsigned i = 0; i < GATEWAY_SIGNALS; i++) {
        uv_close((uv_handle_t *)&gateway->signals[i], NULL);
    }
}

static bool start_and_serve(struct gateway *gateway)
{
    const struct gateway_config *config = gateway->config;
    if (!login_init(&gateway->login, &config->keyring->jwt, config->rules) ||
        columba_uv_start(&gateway->adapter, &gateway->loop, config->client) != 0) {
        return false;
    }
    if (config->webhook.url != NULL) {
        gateway->webhooks =
            webhooks_create(&config->webhook, config->client, &gateway->loop, &gateway->log);
    }
    const bool lacks_webhooks = config->webhook.url != NULL && gateway->webhooks == NULL;
    const bool has_started = !lacks_webhooks && http_start(&gateway->http, &gateway->loop);
    if (has_started) {
        provider_start(&gateway->provider, &config->provider, &gateway->loop, &gateway->login,
                       &gateway->log);
        serve(gateway);
        provider_stop(&gateway->provider);
        http_stop(&gateway->http);
    }
    webhooks_destroy(gateway->webhooks);
    columba_uv_stop(&gateway->adapter, NULL);
    return has_started;
}

bool gateway_run(const struct gateway_config *config)
{
    struct gateway *gateway =
        calloc(1, sizeof(*gateway) + GATEWAY_METHODS * sizeof(gateway->metrics[0]));
    if (gateway == NULL || uv_loop_init(&gateway->loop) != 0) {
        free(gateway);
        return false;
    }
    gateway->config = config;
    gateway->log = gateway_log_of(config->log_format);
    gateway->http = (struct http_server){.handle = routes_handle,
                                         .may_upload = routes_may_upload,
                                         .streams_body = files_is_upload,
                                         .upgraded = tunnels_adopt,
                                         .config = config->http};
    user_queue_init(&gateway->user_queue);
    tunnels_init(&gateway->tunnels);
    files_init(gateway);
    arena_init(&gateway->request_arena, memory_system(), REQUEST_ARENA_BYTES);
    arena_init(&gateway->response_arena, memory_system(), RESPONSE_ARENA_BYTES);
    sessions_init(&gateway->sessions, &gateway->loop, config->options,
                  config->http.connections_max);

    const bool has_served = start_and_serve(gateway);

    sessions_clear(&gateway->sessions);
    uv_run(&gateway->loop, UV_RUN_DEFAULT);
    uv_loop_close(&gateway->loop);
    login_clear(&gateway->login);
    user_listings_clear(&gateway->user_listings);
    arena_clear(&gateway->request_arena);
    arena_clear(&gateway->response_arena);
    free(gateway);
    return has_served;
}
