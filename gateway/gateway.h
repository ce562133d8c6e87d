/* The gateway process: one thread, and no state that a device would miss after a crash. */
#ifndef COLUMBA_GATEWAY_GATEWAY_H
#define COLUMBA_GATEWAY_GATEWAY_H

#include "base/arena.h"
#include "base/log.h"
#include "columba/v1/backend.pb-c.h"
#include "gateway/backend/user_listings.h"
#include "gateway/files/files.h"
#include "gateway/http/http.h"
#include "gateway/login/admission.h"
#include "gateway/login/keyring.h"
#include "gateway/metrics.h"
#include "gateway/provider/provider.h"
#include "gateway/methods/sessions.h"
#include "gateway/methods/user_queue.h"
#include "gateway/tunnel/tunnels.h"
#include "gateway/webhooks/webhooks.h"

#define CHAT_SERVICE columba__v1__chat_service__descriptor
#define BACKEND_SERVICE columba__v1__backend_service__descriptor
#define GATEWAY_METHODS (CHAT_SERVICE.n_methods + BACKEND_SERVICE.n_methods)
#define GATEWAY_SIGNALS 3U

struct gateway_config {
    struct http_config http;
    struct tunnel_config tunnel;
    struct files_config storage;
    struct webhook_config webhook;
    const char *url;
    struct columba_options *options;
    struct columba_client *client;
    uint32_t timeout_ms; /* of a call other than Sync */
    uint64_t shutdown_delay_s;
    const struct key_files *files;
    struct keyring *keyring; /* a reload replaces its content */
    struct login_rules rules;
    struct provider_config provider;
    char *const *cors_origins; /* ends with NULL, or is NULL */
    enum log_format log_format;
};

struct gateway {
    const struct gateway_config *config;
    uv_loop_t loop;
    uv_timer_t tick;
    uv_signal_t signals[GATEWAY_SIGNALS];
    struct log log;
    struct http_server http;
    struct columba_uv adapter;
    struct login login;
    struct admissions admissions;
    struct provider provider;
    struct sessions sessions;
    struct user_queue user_queue;
    uv_idle_t resume; /* active while that queue has calls to start */
    struct tunnels tunnels;
    struct user_listings user_listings;
    struct files files;
    struct webhooks *webhooks; /* NULL: there are none */
    struct {
        struct columba_id user;
        uint64_t until_ms;
    } unsuspended;              /* the last user whom suspension.c has let in */
    struct arena request_arena; /* one decoded request at a time */
    struct arena response_arena;
    struct columba_future *probe;
    bool was_probed;
    bool is_ready;
    bool is_stopping; /* /readyz fails, but calls are served until the gateway drains */
    bool is_draining;
    uint64_t drain_at_ms;
    uint64_t drain_deadline_ms;
    uint64_t failed_reloads;
    size_t call_count;
    struct method_metrics metrics[]; /* ChatService's methods, then BackendService's */
};

/* Serves until SIGTERM or SIGINT, then finishes the calls in flight. False: it could not start. */
bool gateway_run(const struct gateway_config *config);
/* Writes to standard error. */
struct log gateway_log_of(enum log_format format);

#endif
