#include "gateway/tunnel/tunnels.h"

#include <columba_gateway.h>
#include <gnutls/crypto.h>
#include <strings.h>

#include "base/assert.h"
#include "base/id_buckets.h"
#include "base/wall_clock.h"
#include "gateway/respond.h"
#include "proto/tunnel.h"

/* RFC 6455, section 4.2.2. */
#define ACCEPT_GUID "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
#define KEY_CHARACTERS 24U
#define SHA1_BYTES 20U
/* A client that is silent for so many ping intervals is gone. */
#define SILENT_INTERVALS_MAX 3U

struct tunnel {
    struct relay relay;
    struct gateway *gateway;
    struct http_request *request;
    struct list link;
    struct list user_link;
    struct id user;
    struct columba_future *checking;
    uint64_t deadline_ms; /* for the login, then of the tunnel */
    uint64_t pinged_ms;
    bool has_slot;
    bool ends_with_jwt;
};

/* ---- login ---- */

static void reply_send(struct tunnel *tunnel, const struct tunnel_reply *reply)
{
    uint8_t record[TUNNEL_RECORD_MAX_BYTES];
    const size_t size = tunnel_reply_encode(reply, record);
    relay_send(&tunnel->relay, slice_of(record, size));
}

static void login_reject(struct tunnel *tunnel, enum columba_error error, const char *reason)
{
    COLUMBA_ASSERT(error != COLUMBA_OK);
    tunnel->gateway->tunnels.rejected++;
    reply_send(tunnel, &(struct tunnel_reply){.error = error, .keyspace = "", .text = reason});
    relay_close(&tunnel->relay, WSLAY_CODE_POLICY_VIOLATION);
}

/* The oldest gives way: it may be dead, and a stolen device must not lock its user out. */
static void user_add(struct tunnel *tunnel)
{
    struct tunnels *tunnels = &tunnel->gateway->tunnels;
    struct list *bucket = id_bucket(tunnels->buckets, TUNNEL_BUCKETS, &tunnel->user);
    struct tunnel *oldest = NULL;
    uint64_t count = 0;
    list_for_each(link, bucket)
    {
        struct tunnel *other = container_of(link, struct tunnel, user_link);
        if (id_equal(&other->user, &tunnel->user) && other->relay.phase != RELAY_CLOSING) {
            oldest = oldest != NULL ? oldest : other;
            count++;
        }
    }
    if (oldest != NULL && count >= tunnel->gateway->config->tunnel.user_count_max) {
        tunnels->displaced++;
        relay_close(&oldest->relay, WSLAY_CODE_POLICY_VIOLATION);
    }
    list_append(bucket, &tunnel->user_link);
}

static void login_accept(struct tunnel *tunnel, const struct columba_future *future)
{
    struct gateway *gateway = tunnel->gateway;
    const uint64_t now_ms = uv_now(&gateway->loop);
    const struct tunnel_reply reply = {
        .lifetime_ms = tunnel->deadline_ms > now_ms ? (uint32_t)(tunnel->deadline_ms - now_ms) : 0,
        .ends_with_jwt = tunnel->ends_with_jwt,
        .keyspace = gateway->config->tunnel.keyspace,
        .text = columba_future_identity(future),
        .file_quota_bytes = gateway->config->storage.quota_bytes,
        .file_unsent_s = (uint32_t)gateway->config->storage.unsent_s};
    gateway->tunnels.opened++;
    user_add(tunnel);
    reply_send(tunnel, &reply);
    relay_accept(&tunnel->relay, columba_future_login_node(future));
}

static void on_checked(struct columba_future *future, void *context)
{
    struct tunnel *tunnel = context;
    const struct columba_error_info *error = columba_future_error(future);
    switch (columba_future_code(future)) {
    case COLUMBA_ERROR_OK:
        login_accept(tunnel, future);
        break;
    case COLUMBA_ERROR_NOT_ALLOWED: /* a JWT of a newer sign-in will do */
        login_reject(tunnel, ERR_UNTRUSTED, error->text);
        break;
    case COLUMBA_ERROR_UNLINKED:
    case COLUMBA_ERROR_SUSPENDED:
    case COLUMBA_ERROR_INVALID:
    case COLUMBA_ERROR_CONFIGURATION:
        login_reject(tunnel, (enum columba_error)error->code, error->text);
        break;
    default: /* UNTRUSTED, for one, is about the gateway's identity and not the device's JWT */
        login_reject(tunnel, ERR_UNAVAILABLE, error->text);
        break;
    }
    tunnel->checking = NULL;
    columba_future_destroy(future);
}

static const char *text_or_null(const char *text)
{
    return *text != '\0' ? text : NULL;
}

static void device_check(struct tunnel *tunnel, const struct tunnel_login *login,
                         const struct claims *claims, uint64_t unix_ms)
{
    struct gateway *gateway = tunnel->gateway;
    const uint64_t ttl_ms = gateway->config->tunnel.ttl_s * 1000;
    const uint64_t jwt_ms = claims->expires_ms > unix_ms ? claims->expires_ms - unix_ms : 1;
    const uint64_t lifetime_ms = jwt_ms < ttl_ms ? jwt_ms : ttl_ms;
    const struct columba_login wish = {.user = claims->user,
                                       .device = text_or_null(claims->device),
                                       .jwt = login->jwt,
                                       .request = text_or_null(login->request),
                                       .secret = text_or_null(login->secret),
                                       .former_secret = text_or_null(login->former_secret),
                                       .signed_in_ms = claims->signed_in_ms,
                                       .is_named_by_client = claims->is_named_by_client,
                                       .issuer = gateway->config->keyring->issuer,
                                       .ttl_s = (uint32_t)((lifetime_ms + 999) / 1000)};
    gateway->tunnels.count++;
    tunnel->has_slot = true;
    tunnel->user = id_of_name(ID_USER, slice_of_text(claims->user));
    tunnel->ends_with_jwt = jwt_ms <= ttl_ms;
    tunnel->deadline_ms = uv_now(&gateway->loop) + lifetime_ms;
    tunnel->checking = columba_login_accept(gateway->config->client, &wish, NULL);
    if (tunnel->checking == NULL) {
        login_reject(tunnel, ERR_OVERLOADED, "the gateway is out of memory; try again");
    } else {
        columba_future_set_callback(tunnel->checking, on_checked, tunnel);
    }
}

/* A client with an identity of its own needs no name here, because the nodes bar its key. */
static bool claims_read(struct gateway *gateway, const struct tunnel_login *login, uint64_t unix_ms,
                        struct claims *claims, struct status *status)
{
    char authorization[sizeof("Bearer ") + TUNNEL_RECORD_MAX_BYTES];
    snprintf(authorization, sizeof(authorization), "Bearer %s", login->jwt);
    const struct claims *verified = login_check(&gateway->login, authorization, unix_ms, status);
    if (verified == NULL) {
        return false;
    }
    *claims = *verified;
    if (*login->request == '\0' && *login->device == '\0' && *login->secret == '\0') {
        claims->signed_in_ms = 0;
        return true;
    }
    login_warn(&gateway->login, &gateway->log);
    return login_choose_device(&gateway->login, claims, login->device, login->secret, status);
}

static void on_login(struct relay *relay, struct slice record)
{
    struct tunnel *tunnel = container_of(relay, struct tunnel, relay);
    struct gateway *gateway = tunnel->gateway;
    struct tunnel_login login;
    if (!tunnel_login_decode(record, &login)) {
        login_reject(tunnel, ERR_PROTOCOL_VERSION,
                     "the first bytes are not a login that this gateway knows");
        return;
    }
    const uint64_t unix_ms = wall_clock_ms();
    struct status status;
    struct claims claims;
    if (!claims_read(gateway, &login, unix_ms, &claims, &status)) {
        login_reject(tunnel, status.code == STATUS_UNAVAILABLE ? ERR_UNAVAILABLE : ERR_UNTRUSTED,
                     *login.jwt != '\0' ? status.text : "the client has no JWT: give it one");
    } else if (*login.request != '\0' && gateway->config->keyring->issuer == NULL) {
        login_reject(tunnel, ERR_CONFIGURATION,
                     "this gateway certifies no keys: give the client an identity, or start the "
                     "gateway with --issuer");
    } else if (gateway->tunnels.count >= gateway->config->tunnel.count_max) {
        login_reject(tunnel, ERR_OVERLOADED,
                     "the gateway has no capacity for another tunnel; try again");
    } else {
        device_check(tunnel, &login, &claims, unix_ms);
    }
}

/* ---- begin and end ---- */

void tunnels_init(struct tunnels *tunnels)
{
    list_init(&tunnels->all);
    id_buckets_init(tunnels->buckets, TUNNEL_BUCKETS);
}

static bool has_header(const struct http_request *request, const char *name, const char *wanted)
{
    const char *value = http_header(request, name);
    return value != NULL && strcasecmp(value, wanted) == 0;
}

static void upgrade_accept(struct http_request *request, const char *key)
{
    char text[KEY_CHARACTERS + sizeof(ACCEPT_GUID)];
    uint8_t hash[SHA1_BYTES] = {0};
    char accept[sodium_base64_ENCODED_LEN(SHA1_BYTES, sodium_base64_VARIANT_ORIGINAL)];
    snprintf(text, sizeof(text), "%s" ACCEPT_GUID, key);
    gnutls_hash_fast(GNUTLS_DIG_SHA1, text, strlen(text), hash);
    sodium_bin2base64(accept, sizeof(accept), hash, sizeof(hash), sodium_base64_VARIANT_ORIGINAL);
    struct http_response response = {.status = HTTP_SWITCHING_PROTOCOLS};
    http_header_add(&response, "Upgrade", "websocket");
    http_header_add(&response, "Sec-WebSocket-Accept", accept);
    http_respond(request, &response);
}

/* Any origin may connect: a page has to present the JWT itself, and cookies count for nothing. */
void tunnels_route(struct gateway *gateway, struct http_request *request)
{
    const char *key = http_header(request, "Sec-WebSocket-Key");
    struct status status;
    if (!gateway->config->tunnel.is_enabled) {
        status_fail(&status, STATUS_NOT_FOUND,
                    "this gateway has no tunnels: start it with --issuer or --tunnel");
    } else if (gateway->is_draining) {
        status_fail(&status, STATUS_UNAVAILABLE, "the gateway is shutting down; try again");
    } else if (strcmp(request->method, "GET") != 0 || key == NULL ||
               strlen(key) != KEY_CHARACTERS || !has_header(request, "Upgrade", "websocket") ||
               !has_header(request, "Sec-WebSocket-Version", "13")) {
        status_fail(&status, STATUS_INVALID_ARGUMENT,
                    "expected a WebSocket of version 13; a proxy must forward the Upgrade header");
    } else {
        upgrade_accept(request, key);
        return;
    }
    respond_error(gateway, request, &status);
}

static void on_closed(struct relay *relay)
{
    struct tunnel *tunnel = container_of(relay, struct tunnel, relay);
    COLUMBA_ASSERT(tunnel->gateway->tunnels.count >= tunnel->has_slot);
    tunnel->gateway->tunnels.count -= tunnel->has_slot;
    columba_future_destroy(tunnel->checking);
    list_remove(&tunnel->link);
    list_remove(&tunnel->user_link);
    http_upgrade_end(tunnel->request);
    free(tunnel);
}

void tunnels_adopt(struct http_server *server, struct http_request *request, int fd)
{
    struct gateway *gateway = container_of(server, struct gateway, http);
    struct tunnel *tunnel = gateway->is_draining ? NULL : malloc(sizeof(*tunnel));
    if (tunnel != NULL) {
        *tunnel =
            (struct tunnel){.relay = {.on_login = on_login,
                                      .on_closed = on_closed,
                                      .totals = &gateway->tunnels.totals},
                            .gateway = gateway,
                            .request = request,
                            .deadline_ms = uv_now(&gateway->loop) + server->config.read_timeout_ms};
    }
    if (tunnel == NULL || !relay_start(&tunnel->relay, &gateway->loop, fd)) {
        free(tunnel);
        http_upgrade_end(request);
        return;
    }
    list_init(&tunnel->user_link);
    list_append(&gateway->tunnels.all, &tunnel->link);
}

static void tunnel_tick(struct tunnel *tunnel, uint64_t now_ms)
{
    struct gateway *gateway = tunnel->gateway;
    const uint64_t ping_ms = gateway->config->tunnel.ping_ms;
    const uint64_t silent_ms = now_ms - tunnel->relay.heard_ms;
    const bool is_over = now_ms >= tunnel->deadline_ms;
    if (silent_ms >= SILENT_INTERVALS_MAX * ping_ms || (is_over && !tunnel->has_slot)) {
        gateway->tunnels.timeouts++;
        relay_close(&tunnel->relay, WSLAY_CODE_POLICY_VIOLATION);
    } else if (is_over || gateway->is_draining) {
        relay_close(&tunnel->relay, WSLAY_CODE_GOING_AWAY);
    } else if (silent_ms >= ping_ms && now_ms - tunnel->pinged_ms >= ping_ms) {
        tunnel->pinged_ms = now_ms;
        relay_ping(&tunnel->relay);
    }
}

void tunnels_tick(struct gateway *gateway)
{
    list_for_each(link, &gateway->tunnels.all)
    {
        struct tunnel *tunnel = container_of(link, struct tunnel, link);
        if (tunnel->relay.phase != RELAY_CLOSING) {
            tunnel_tick(tunnel, uv_now(&gateway->loop));
        }
    }
}
