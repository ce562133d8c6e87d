#include "gateway/login/login.h"

#include <stdlib.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/name.h"
#include "proto/tunnel.h"

/* A public-key signature costs more than the rest of a call, and a device repeats its token. The
 * cache is direct-mapped and takes at most 18 MB. */
#define CACHE_SLOTS 16384u
/* The signer's clock may be ahead, and a new token must work at once. */
#define NOT_BEFORE_LEEWAY_S 30
/* The year 5138. A larger `exp` is in milliseconds by mistake, and would never expire. */
#define EXPIRY_MAX_S 1e11

struct verified_token {
    uint8_t hash[crypto_generichash_BYTES];
    double not_before_s;
    double expires_s;
    bool is_backend;
    bool has_names; /* they are read only for a user's call */
    struct claims claims;
};

bool login_init(struct login *login, const struct jws_keys *keys, struct login_rules rules)
{
    *login = (struct login){
        .keys = keys, .rules = rules, .cache = calloc(CACHE_SLOTS, sizeof(login->cache[0]))};
    return login->cache != NULL;
}

void login_forget(struct login *login)
{
    memset(login->cache, 0, CACHE_SLOTS * sizeof(login->cache[0]));
}

void login_clear(struct login *login)
{
    free(login->cache);
}

static bool string_equals(const json_t *json, const char *text)
{
    return json_is_string(json) && strcmp(json_string_value(json), text) == 0;
}

/* The claim is a string, or a list of strings. */
static bool claim_has(const json_t *claim, const char *text)
{
    bool is_listed = string_equals(claim, text);
    for (size_t i = 0; i < json_array_size(claim); i++) {
        is_listed |= string_equals(json_array_get(claim, i), text);
    }
    return is_listed;
}

/* A dot leads into an object, as in Keycloak's realm_access.roles, unless a claim has that name. */
static const json_t *claim_find(const json_t *object, const char *path)
{
    const char *dot = strchr(path, '.');
    while (dot != NULL && json_object_get(object, path) == NULL) {
        object = json_object_getn(object, path, (size_t)(dot - path));
        path = dot + 1;
        dot = strchr(path, '.');
    }
    return json_object_get(object, path);
}

static bool claim_check(const json_t *payload, const char *claim, const char *meaning,
                        char *const *allowed, struct status *status)
{
    for (char *const *at = allowed; *at != NULL; at++) {
        if (claim_has(json_object_get(payload, claim), *at)) {
            return true;
        }
    }
    return status_fail(status, STATUS_UNAUTHENTICATED, "the token's %s (%s) must be \"%s\"%s",
                       meaning, claim, allowed[0],
                       allowed[1] != NULL ? " or another configured one" : "");
}

static bool rules_check(const json_t *payload, struct login_rules rules, struct status *status)
{
    static char *const usual[] = {AUDIENCE_DEFAULT, NULL};
    /* Clerk signs such tokens for users who have not finished signing in. */
    if (string_equals(json_object_get(payload, "sts"), "pending")) {
        return status_fail(status, STATUS_UNAUTHENTICATED, "the token's session (sts) is pending");
    }
    const char *audience = rules.audience_claim != NULL ? rules.audience_claim : "aud";
    return claim_check(payload, audience, "audience",
                       rules.audiences != NULL ? rules.audiences : usual, status) &&
           (rules.issuers == NULL || claim_check(payload, "iss", "issuer", rules.issuers, status));
}

static bool name_read(const json_t *payload, const char *claim, const char *meaning, char *out_name,
                      struct status *status)
{
    const char *name = json_string_value(json_object_get(payload, claim));
    const char *problem = name == NULL ? "is missing or not a string"
                          : strlen(name) > COLUMBA_NAME_MAX_BYTES
                              ? "is too long"
                              : name_problem(slice_of_text(name));
    if (problem != NULL) {
        return status_fail(status, STATUS_UNAUTHENTICATED, "the token's %s (%s) %s", meaning, claim,
                           problem);
    }
    memcpy(out_name, name, strlen(name) + 1);
    return true;
}

/* Many providers let users enter any address, and say here whether it is theirs. */
static bool email_check(const json_t *payload, struct status *status)
{
    const json_t *verified = json_object_get(payload, "email_verified");
    return verified == NULL || json_is_true(verified) || string_equals(verified, "true") ||
           status_fail(status, STATUS_UNAUTHENTICATED, "the token's email is not verified");
}

static const char *device_claim_of(struct login_rules rules)
{
    return rules.device_claim != NULL ? rules.device_claim : "did";
}

/* These change at every sign-in, so they name a device only if the client does not. */
static bool is_session_claim(const char *claim)
{
    return strcmp(claim, "sid") == 0 || strcmp(claim, "session_id") == 0 ||
           strcmp(claim, "origin_jti") == 0;
}

/* A refresh renews `iat`, so a token without a time of its sign-in counts as ancient. Clerk's `fva`
 * begins with the whole minutes since the user gave the first factor, which are rounded up here. */
static uint64_t signed_in_read(struct login *login, const json_t *payload)
{
    const char *claim = login->rules.auth_time_claim;
    const json_t *authenticated = claim_find(payload, claim != NULL ? claim : "auth_time");
    const json_t *age_min = json_array_get(json_object_get(payload, "fva"), 0);
    double time_s = json_number_value(authenticated);
    if (authenticated == NULL && claim == NULL && json_is_number(age_min) &&
        json_number_value(age_min) >= 0) {
        time_s = json_number_value(json_object_get(payload, "iat")) -
                 60 * (json_number_value(age_min) + 1);
    }
    const bool is_known = time_s >= 1 && time_s <= EXPIRY_MAX_S;
    login->has_missed_sign_in |= !is_known;
    return is_known ? (uint64_t)(time_s * 1000) : 1;
}

static bool names_read(struct login *login, const json_t *payload, struct claims *claims,
                       struct status *status)
{
    const struct login_rules rules = login->rules;
    const char *user = rules.user_claim != NULL ? rules.user_claim : "sub";
    const char *device = device_claim_of(rules);
    const bool has_device = json_object_get(payload, device) != NULL;
    claims->signed_in_ms =
        has_device && !is_session_claim(device) ? 0 : signed_in_read(login, payload);
    return name_read(payload, user, "user", claims->user, status) &&
           (!has_device || name_read(payload, device, "device", claims->device, status)) &&
           (strcmp(user, "email") != 0 || email_check(payload, status));
}

/* Scopes are separated by spaces (RFC 8693, section 4.2), but some providers send a list. */
static bool has_scope(const json_t *scopes, const char *wanted)
{
    const char *at = json_string_value(scopes);
    while (at != NULL && *at != '\0') {
        const size_t size = strcspn(at, " ");
        if (slice_equal(slice_of(at, size), slice_of_text(wanted))) {
            return true;
        }
        at += size + strspn(at + size, " ");
    }
    return claim_has(scopes, wanted);
}

/* Some providers copy what a client asks for into a claim, so only the operator can tell which of
 * a provider's claims to trust. */
static bool has_right(struct login_rules rules, const json_t *payload, bool is_own,
                      const char *scope)
{
    if (rules.scope_claim != NULL) {
        return has_scope(claim_find(payload, rules.scope_claim), scope);
    }
    return is_own && (has_scope(json_object_get(payload, "scope"), scope) ||
                      has_scope(json_object_get(payload, "columba_scope"), scope));
}

static bool times_read(const json_t *payload, struct verified_token *token, struct status *status)
{
    const json_t *expires = json_object_get(payload, "exp");
    const json_t *not_before = json_object_get(payload, "nbf");
    token->expires_s = json_number_value(expires);
    token->not_before_s = json_number_value(not_before);
    if (!json_is_number(expires) || token->expires_s > EXPIRY_MAX_S) {
        return status_fail(status, STATUS_UNAUTHENTICATED,
                           "the token needs an expiry (exp) in Unix seconds");
    }
    token->claims.expires_ms = token->expires_s > 0 ? (uint64_t)(token->expires_s * 1000) : 0;
    return not_before == NULL || json_is_number(not_before) ||
           status_fail(status, STATUS_UNAUTHENTICATED, "the token's nbf must be in Unix seconds");
}

static json_t *payload_verify(const struct login *login, const char *text, const uint8_t *hash,
                              bool *out_is_own, struct status *status)
{
    struct login_provider *provider = login->provider;
    json_t *payload =
        jws_verify(login->keys, provider == NULL ? NULL : &provider->set, text, out_is_own, status);
    if (payload != NULL || provider == NULL || status->code != STATUS_NOT_FOUND) {
        return payload;
    }
    if (provider->key_request(provider, bytes_get_u64_be(hash))) {
        status_fail(status, STATUS_UNAVAILABLE,
                    "the token's key has not been fetched from the identity provider; try again");
    } else {
        status_fail(status, STATUS_UNAUTHENTICATED,
                    "the token's signature matches none of the identity provider's keys");
    }
    return NULL;
}

static bool token_verify(struct login *login, const char *text, struct verified_token *token,
                         struct status *status)
{
    bool is_own = false;
    json_t *payload = payload_verify(login, text, token->hash, &is_own, status);
    const bool is_valid = payload != NULL && rules_check(payload, login->rules, status) &&
                          times_read(payload, token, status) &&
                          (!token->has_names || names_read(login, payload, &token->claims, status));
    token->is_backend = has_right(login->rules, payload, is_own, LOGIN_BACKEND_SCOPE);
    token->claims.is_admin = has_right(login->rules, payload, is_own, LOGIN_ADMIN_SCOPE);
    json_decref(payload);
    return is_valid;
}

static bool time_check(const struct verified_token *token, double now_s, struct status *status)
{
    if (now_s >= token->expires_s) {
        return status_fail(status, STATUS_UNAUTHENTICATED,
                           "the token expired %.0f s ago; get a new one", now_s - token->expires_s);
    }
    return now_s + NOT_BEFORE_LEEWAY_S >= token->not_before_s ||
           status_fail(status, STATUS_UNAUTHENTICATED,
                       "the token is not valid yet (nbf); check the signer's clock");
}

static const struct verified_token *token_check(struct login *login, const char *authorization,
                                                uint64_t unix_ms, bool needs_names,
                                                struct status *status)
{
    static const char scheme[] = "Bearer ";
    if (authorization == NULL || strncasecmp(authorization, scheme, strlen(scheme)) != 0) {
        status_fail(status, STATUS_UNAUTHENTICATED,
                    "send a token in the header \"Authorization: Bearer JWT\"");
        return NULL;
    }
    const char *text = authorization + strlen(scheme);
    text += strspn(text, " ");
    struct verified_token token = {.has_names = needs_names};
    crypto_generichash(token.hash, sizeof(token.hash), (const uint8_t *)text, strlen(text), NULL,
                       0);
    struct verified_token *cached = &login->cache[bytes_get_u32_be(token.hash) % CACHE_SLOTS];
    if (crypto_verify_32(cached->hash, token.hash) != 0 || (needs_names && !cached->has_names)) {
        if (!token_verify(login, text, &token, status)) {
            return NULL;
        }
        *cached = token;
    }
    return time_check(cached, (double)unix_ms / 1000, status) ? cached : NULL;
}

const struct claims *login_check(struct login *login, const char *authorization, uint64_t unix_ms,
                                 struct status *status)
{
    const struct verified_token *token = token_check(login, authorization, unix_ms, true, status);
    return token == NULL ? NULL : &token->claims;
}

void login_warn(struct login *login, struct log *log)
{
    if (login->has_missed_sign_in && !login->has_warned) {
        login->has_warned = true;
        log_warning(log, "auth_time_missing",
                    "a token names no device and has no auth_time, so it cannot add a device "
                    "after an unlink: add that claim, or set --jwt-auth-time-claim");
    }
}

bool login_choose_device(const struct login *login, struct claims *claims, const char *name,
                         const char *secret, struct status *status)
{
    const char *claim = device_claim_of(login->rules);
    if (*name == '\0' && *secret == '\0') {
        return claims->device[0] != '\0' ||
               status_fail(status, STATUS_UNAUTHENTICATED,
                           "the token names no device (%s), so the client must send a device's "
                           "name and secret",
                           claim);
    }
    const char *problem = name_problem(slice_of_text(name));
    if (problem != NULL) {
        return status_fail(status, STATUS_INVALID_ARGUMENT, "the device's name %s", problem);
    }
    if (!tunnel_secret_is_valid(secret)) {
        return status_fail(status, STATUS_INVALID_ARGUMENT,
                           "the device's secret " TUNNEL_SECRET_RULE);
    }
    claims->is_named_by_client = strcmp(name, claims->device) != 0;
    if (claims->is_named_by_client && claims->signed_in_ms == 0) {
        return status_fail(status, STATUS_UNAUTHENTICATED,
                           "the token is for the device '%.100s' (%s), not '%.100s'",
                           claims->device, claim, name);
    }
    memcpy(claims->device, name, strlen(name) + 1);
    return true;
}

bool login_check_backend(struct login *login, const char *authorization, uint64_t unix_ms,
                         struct status *status)
{
    const struct verified_token *token = token_check(login, authorization, unix_ms, false, status);
    if (token == NULL) {
        return false;
    }
    const bool ignores_provider = login->provider != NULL && login->rules.scope_claim == NULL;
    return token->is_backend ||
           status_fail(status, STATUS_PERMISSION_DENIED,
                       "this method needs a token with the scope " LOGIN_BACKEND_SCOPE "%s",
                       ignores_provider ? "; a provider's token has no rights unless the gateway's "
                                          "--jwt-scope-claim names their claim"
                                        : "");
}
