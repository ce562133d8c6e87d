/*
 * columba_jwt_issue: checks a backend's claims, writes them as JSON and signs them. A claim that is
 * left out grants nothing, and one that the gateway would ignore is an error.
 */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "base/name.h"
#include "client/runtime/library.h"
#include "proto/jwt/backend_jwt.h"

/* In 1973. A smaller time is in seconds by mistake. */
#define SIGNED_IN_MIN_MS UINT64_C(100000000000)
/* Another server may have signed the user in, by a clock that is ahead. A later time would outlast
 * the unlinks that are still to come. */
#define SIGNED_IN_LEEWAY_MS 30000U

static_assert(BACKEND_JWT_MAX_BYTES == COLUMBA_JWT_MAX_BYTES, "the gateway accepts what is signed");

static bool text_check(const char *what, const char *text, const char *(*problem_of)(struct slice),
                       struct columba_error_info *out_error)
{
    const char *problem = "is missing (NULL)";
    if (text != NULL) {
        problem = text[0] == '\0' ? "is empty" : problem_of(slice_of_text(text));
    }
    if (problem != NULL) {
        error_fill(out_error, ERR_INVALID, "%s %s", what, problem);
    }
    return problem == NULL;
}

static bool texts_check(const struct columba_jwt_claims *claims,
                        struct columba_error_info *out_error)
{
    for (size_t i = 0; i < claims->audience_count; i++) {
        if (!text_check("an audience", claims->audiences[i], line_problem, out_error)) {
            return false;
        }
    }
    return text_check("the name of the user", claims->user, name_problem, out_error) &&
           (claims->device == NULL ||
            text_check("the name of the device", claims->device, name_problem, out_error)) &&
           (claims->issuer == NULL ||
            text_check("the issuer", claims->issuer, line_problem, out_error));
}

static const char *times_problem(const struct columba_jwt_claims *claims, uint64_t now_ms)
{
    if (claims->ttl_s > COLUMBA_JWT_TTL_MAX_S) {
        return "`ttl_s` is more than 366 days: give the seconds from now, not a Unix time";
    }
    if (claims->signed_in_ms == 0) {
        return NULL;
    }
    if (claims->device != NULL) {
        return "give either `device` or `signed_in_ms`: the gateway does not check the sign-in of "
               "a token that names its device";
    }
    if (claims->signed_in_ms < SIGNED_IN_MIN_MS) {
        return "`signed_in_ms` is too small: give the Unix time in milliseconds, not in seconds";
    }
    if (claims->signed_in_ms > now_ms + SIGNED_IN_LEEWAY_MS) {
        return "`signed_in_ms` is in the future: give the Unix time in milliseconds, and check the "
               "clock";
    }
    return NULL;
}

static void json_put(struct writer *json, const char *source)
{
    writer_bytes(json, slice_of_text(source));
}

/* The text has no control characters, so only two characters need an escape (RFC 8259). */
static void string_put(struct writer *json, const char *before, const char *text)
{
    json_put(json, before);
    writer_u8(json, '"');
    for (const uint8_t *at = (const uint8_t *)text; *at != '\0'; at++) {
        COLUMBA_ASSERT(*at >= ' ');
        if (*at == '"' || *at == '\\') {
            writer_u8(json, '\\');
        }
        writer_u8(json, *at);
    }
    writer_u8(json, '"');
}

static void number_put(struct writer *json, const char *before, uint64_t number, int digits_min)
{
    char digits[sizeof("18446744073709551615")];
    snprintf(digits, sizeof(digits), "%0*" PRIu64, digits_min, number);
    json_put(json, before);
    json_put(json, digits);
}

static void audiences_put(struct writer *json, const struct columba_jwt_claims *claims)
{
    const size_t count = claims->audience_count;
    if (count <= 1) {
        string_put(json, ",\"aud\":", count == 0 ? AUDIENCE_DEFAULT : claims->audiences[0]);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        string_put(json, i == 0 ? ",\"aud\":[" : ",", claims->audiences[i]);
    }
    json_put(json, "]");
}

static const char *scope_of(const struct columba_jwt_claims *claims)
{
    if (claims->is_backend) {
        return claims->is_admin ? LOGIN_ADMIN_SCOPE " " LOGIN_BACKEND_SCOPE : LOGIN_BACKEND_SCOPE;
    }
    return claims->is_admin ? LOGIN_ADMIN_SCOPE : NULL;
}

static void payload_put(struct writer *json, const struct columba_jwt_claims *claims,
                        uint64_t now_ms)
{
    const uint32_t ttl_s = claims->ttl_s != 0 ? claims->ttl_s : COLUMBA_JWT_TTL_DEFAULT_S;
    COLUMBA_ASSERT(ttl_s <= COLUMBA_JWT_TTL_MAX_S);
    string_put(json, "{\"sub\":", claims->user);
    if (claims->device != NULL) {
        string_put(json, ",\"did\":", claims->device);
    }
    audiences_put(json, claims);
    if (claims->issuer != NULL) {
        string_put(json, ",\"iss\":", claims->issuer);
    }
    number_put(json, ",\"exp\":", (now_ms / 1000) + ttl_s, 1);
    if (scope_of(claims) != NULL) {
        string_put(json, ",\"scope\":", scope_of(claims));
    }
    /* For a gateway that has --jwt-auth-time-claim iat. */
    if (claims->device == NULL) {
        number_put(json, ",\"iat\":", now_ms / 1000, 1);
    }
    /* In whole seconds, it could be before an unlink that has just been made. */
    if (claims->signed_in_ms != 0) {
        number_put(json, ",\"auth_time\":", claims->signed_in_ms / 1000, 1);
        number_put(json, ".", claims->signed_in_ms % 1000, 3);
    }
    json_put(json, "}");
}

static const char *claims_sign(const char *key_text, const struct columba_jwt_claims *claims,
                               char *out_jwt)
{
    const uint64_t now_ms = library_wall_ms();
    struct slice secret;
    const char *problem = backend_jwt_secret_read(slice_of_text(key_text), &secret);
    problem = problem != NULL ? problem : times_problem(claims, now_ms);
    if (problem != NULL) {
        return problem;
    }
    uint8_t payload[BACKEND_JWT_PAYLOAD_MAX_BYTES];
    struct writer json = writer_of(payload, sizeof(payload));
    payload_put(&json, claims, now_ms);
    if (json.failed) {
        return "the claims are longer than 8 KiB: shorten the audiences or the issuer";
    }
    backend_jwt_sign(secret, writer_done(&json), out_jwt);
    return NULL;
}

enum columba_error_code columba_jwt_issue(const char *secret,
                                          const struct columba_jwt_claims *claims,
                                          char out_jwt[COLUMBA_JWT_TEXT_BYTES],
                                          struct columba_error_info *out_error)
{
    struct columba_error_info ignored;
    struct columba_error_info *error = out_error != NULL ? out_error : &ignored;
    struct columba_jwt_claims own;
    const char *problem = arguments_take(claims, &own, sizeof(own));
    if (problem != NULL) {
        error_fill(error, ERR_INVALID, "%s", problem);
    } else if (secret == NULL || out_jwt == NULL) {
        error_fill(error, ERR_INVALID, "`%s` is missing (NULL)",
                   secret == NULL ? "secret" : "out_jwt");
    } else if (sodium_init() < 0) {
        error_fill(error, ERR_INTERNAL, "libsodium cannot start");
    } else if (texts_check(&own, error)) {
        problem = claims_sign(secret, &own, out_jwt);
        error_fill(error, problem != NULL ? ERR_INVALID : COLUMBA_OK, "%s",
                   problem != NULL ? problem : "");
    }
    return error->code;
}
