#include "gateway/login/admission.h"

#include <columba_gateway.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/wall_clock.h"
#include "gateway/gateway.h"

/* As long as the nodes take to enforce an unlink. */
#define LEASE_MS 5000U
/* A device that syncs is linked. The nodes enforce its unlink, and no other unlink concerns it. */
#define LINKED_LEASE_MS 600000U

struct admission {
    struct claims claims;
    const char *secret; /* in the request; "": none */
    struct status status;
};

struct waiting_request {
    struct gateway *gateway;
    struct http_request *request;
    admission_route route;
    struct admission admission;
    struct admission_lease lease;
    uint8_t body[];
};

static const char *header_or_empty(const struct http_request *request, const char *name)
{
    const char *value = http_header(request, name);
    return value != NULL ? value : "";
}

static bool admission_read(struct gateway *gateway, const struct http_request *request,
                           struct admission *admission)
{
    struct status *status = &admission->status;
    const struct claims *claims = login_check(
        &gateway->login, http_header(request, "Authorization"), wall_clock_ms(), status);
    if (claims == NULL) {
        return false;
    }
    login_warn(&gateway->login, &gateway->log);
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    if (!http_unescape(slice_of_text(header_or_empty(request, ADMISSION_NAME_HEADER)), name,
                       sizeof(name))) {
        return status_fail(status, STATUS_INVALID_ARGUMENT,
                           ADMISSION_NAME_HEADER
                           ": expected percent-encoded UTF-8 of at most %zu bytes",
                           sizeof(name) - 1);
    }
    admission->claims = *claims;
    admission->secret = header_or_empty(request, ADMISSION_SECRET_HEADER);
    return login_choose_device(&gateway->login, &admission->claims, name, admission->secret,
                               status);
}

static struct id key_of(const struct admission *admission)
{
    const struct claims *claims = &admission->claims;
    const char *texts[] = {claims->user, claims->device, admission->secret};
    const uint64_t numbers[] = {claims->signed_in_ms, claims->is_named_by_client};
    crypto_generichash_state hash;
    struct id key;
    crypto_generichash_init(&hash, NULL, 0, ID_BYTES);
    crypto_generichash_update(&hash, (const uint8_t *)numbers, sizeof(numbers));
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        crypto_generichash_update(&hash, (const uint8_t *)texts[i], strlen(texts[i]) + 1);
    }
    crypto_generichash_final(&hash, key.bytes, ID_BYTES);
    return key;
}

static struct admission_lease *slot_of(struct gateway *gateway, const struct id *key)
{
    return &gateway->admissions.leases[bytes_get_u32_be(key->bytes) % ADMISSION_SLOTS];
}

static bool needs_check(struct gateway *gateway, const struct admission *admission)
{
    const struct claims *claims = &admission->claims;
    if (claims->signed_in_ms == 0 && *admission->secret == '\0') {
        return false;
    }
    const struct id key = key_of(admission);
    const struct admission_lease *lease = slot_of(gateway, &key);
    const struct session *session = sessions_find(&gateway->sessions, claims);
    /* An administrator's calls name no device to the nodes. */
    const bool is_linked = session != NULL && session->page_tag != 0 && !claims->is_admin;
    return !id_equal(&lease->key, &key) ||
           uv_now(&gateway->loop) - lease->checked_ms >= (is_linked ? LINKED_LEASE_MS : LEASE_MS);
}

static void route_with(struct gateway *gateway, struct http_request *request, admission_route route,
                       const struct admission *admission)
{
    COLUMBA_ASSERT(gateway->admissions.current == NULL);
    gateway->admissions.current = admission;
    route(gateway, request);
    gateway->admissions.current = NULL;
}

static void on_checked(struct columba_future *future, void *context)
{
    struct waiting_request *waiting = context;
    struct gateway *gateway = waiting->gateway;
    struct status *status = &waiting->admission.status;
    if (columba_future_code(future) == COLUMBA_ERROR_OK) {
        *slot_of(gateway, &waiting->lease.key) = waiting->lease;
    } else if (columba_future_code(future) == COLUMBA_ERROR_NOT_ALLOWED) {
        status_fail(status, STATUS_UNAUTHENTICATED, "%s", columba_future_error(future)->text);
        status->cause = COLUMBA_ERROR_UNTRUSTED;
    } else {
        status_from_library(status, columba_future_error(future));
    }
    columba_future_destroy(future);
    waiting->request->body.data = waiting->body;
    route_with(gateway, waiting->request, waiting->route, &waiting->admission);
    gateway->call_count--;
    free(waiting);
}

static struct columba_future *check_start(const struct gateway *gateway,
                                          const struct admission *admission)
{
    const struct columba_login login = {.user = admission->claims.user,
                                        .device = admission->claims.device,
                                        .secret =
                                            *admission->secret != '\0' ? admission->secret : NULL,
                                        .signed_in_ms = admission->claims.signed_in_ms,
                                        .is_named_by_client = admission->claims.is_named_by_client};
    const struct columba_call options = {.timeout_ms = gateway->config->timeout_ms};
    return columba_login_accept(gateway->config->client, &login, &options);
}

/* False: out of memory. */
static bool request_hold(struct gateway *gateway, struct http_request *request,
                         admission_route route, const struct admission *admission)
{
    struct waiting_request *waiting = malloc(sizeof(*waiting) + request->body.size);
    struct columba_future *future = waiting == NULL ? NULL : check_start(gateway, admission);
    if (future == NULL) {
        free(waiting);
        return false;
    }
    *waiting = (struct waiting_request){.gateway = gateway,
                                        .request = request,
                                        .route = route,
                                        .admission = *admission,
                                        .lease = {key_of(admission), uv_now(&gateway->loop)}};
    if (request->body.size > 0) {
        memcpy(waiting->body, request->body.data, request->body.size);
    }
    gateway->call_count++;
    columba_future_set_callback(future, on_checked, waiting);
    return true;
}

void admission_begin(struct gateway *gateway, struct http_request *request, admission_route route)
{
    struct admission admission = {.status = {.code = STATUS_OK}};
    if (admission_read(gateway, request, &admission) && needs_check(gateway, &admission)) {
        if (gateway->is_draining) {
            status_fail(&admission.status, STATUS_UNAVAILABLE,
                        "the gateway is shutting down; try again");
        } else if (request_hold(gateway, request, route, &admission)) {
            return;
        } else {
            status_no_memory(&admission.status);
        }
    }
    route_with(gateway, request, route, &admission);
}

bool admission_claims(const struct gateway *gateway, struct claims *out_claims,
                      struct status *status)
{
    const struct admission *admission = gateway->admissions.current;
    COLUMBA_ASSERT(admission != NULL);
    if (admission->status.code != STATUS_OK) {
        *status = admission->status;
        return false;
    }
    *out_claims = admission->claims;
    return true;
}
