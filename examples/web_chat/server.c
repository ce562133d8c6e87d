/*
 * A chat in the browser: a libuv server between a page and the cluster.
 *
 *     web_chat 8080 page.html        then http://127.0.0.1:8080/
 *
 * One loop and one thread serve HTTP and WebSockets (libwebsockets) and speak to the nodes
 * (libcolumba). Nobody proves who they are, so it listens on this machine only.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <columba.h>
#include <columba_uv.h>

#include "browser.h"
#include "chat.h"

#define TICK_MS 500

struct server {
    uv_loop_t loop;
    uv_signal_t signals[2];
    uv_timer_t tick;
    struct columba_uv adapter;
    struct lws_context *web;
    struct chat chat;
};

static void on_signal(uv_signal_t *handle, int signal)
{
    (void)signal;
    uv_stop(handle->loop);
}

static void on_tick(uv_timer_t *timer)
{
    chat_tick(timer->data);
}

static struct columba_client *client_create(void)
{
    const char *contact = getenv("COLUMBA_CONTACT");
    struct columba_error_info error = {0};
    struct columba_client *client = NULL;
    struct columba_options *options = columba_options_create();
    if (contact && columba_options_set_contacts(options, contact) != COLUMBA_ERROR_OK) {
        fprintf(stderr, "%s\n", columba_options_error(options));
    } else if (!(client = columba_client_create(options, &error))) {
        fprintf(stderr, "%s\n", error.text);
    }
    columba_options_destroy(options);
    return client;
}

static struct lws_context *web_create(struct server *server, int port)
{
    /* A browser that has gone without a word is known to be gone after a minute. */
    static const lws_retry_bo_t idle = {.secs_since_valid_ping = 30, .secs_since_valid_hangup = 60};
    void *loops[] = {&server->loop};
    const struct lws_context_creation_info info = {.port = port,
                                                   .iface = "127.0.0.1",
                                                   .protocols = browser_protocols,
                                                   .options = LWS_SERVER_OPTION_LIBUV,
                                                   .foreign_loops = loops,
                                                   .retry_and_idle_policy = &idle,
                                                   .user = &server->chat};
    lws_set_log_level(LLL_ERR, NULL);
    return lws_create_context(&info);
}

static bool server_start(struct server *server, int port)
{
    uv_loop_init(&server->loop);
    const int numbers[] = {SIGINT, SIGTERM};
    for (size_t i = 0; i < 2; i++) {
        uv_signal_init(&server->loop, &server->signals[i]);
        uv_signal_start(&server->signals[i], on_signal, numbers[i]);
    }
    uv_timer_init(&server->loop, &server->tick);
    server->tick.data = &server->chat;
    uv_timer_start(&server->tick, on_tick, TICK_MS, TICK_MS);
    columba_uv_start(&server->adapter, &server->loop, server->chat.client);
    server->web = web_create(server, port);
    return server->web != NULL;
}

/* Browsers first, whose sessions are the client's; then the loop ends what it still has. */
static void server_stop(struct server *server)
{
    lws_context_destroy(server->web);
    uv_close((uv_handle_t *)&server->signals[0], NULL);
    uv_close((uv_handle_t *)&server->signals[1], NULL);
    uv_close((uv_handle_t *)&server->tick, NULL);
    columba_uv_stop(&server->adapter, NULL);
    uv_run(&server->loop, UV_RUN_DEFAULT);
    uv_loop_close(&server->loop);
    columba_client_destroy(server->chat.client);
}

int main(int argc, char **argv)
{
    int port = argc == 3 ? atoi(argv[1]) : 0;
    if (port < 1 || port > 65535 || access(argv[2], R_OK) != 0) {
        fprintf(stderr,
                "usage: web_chat PORT PAGE (the port to listen on and the path of page.html)\n");
        return 1;
    }
    static struct server server;
    server.chat.page_file = argv[2];
    server.chat.client = client_create();
    if (!server.chat.client) {
        return 2;
    }
    char host[64] = "";
    gethostname(host, sizeof(host) - 1);
    snprintf(server.chat.device, sizeof(server.chat.device), "web chat %s:%d", host, port);
    bool is_started = server_start(&server, port);
    if (is_started) {
        printf("http://127.0.0.1:%d/\n", port);
        fflush(stdout);
        uv_run(&server.loop, UV_RUN_DEFAULT);
    } else {
        fprintf(stderr, "cannot listen on port %d\n", port);
    }
    server_stop(&server);
    return is_started ? 0 : 2;
}
