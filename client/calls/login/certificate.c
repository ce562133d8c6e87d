/* Certifies a device's key, and pins the key to the device. */
#include "client/calls/login/acceptance.h"
#include "ring/topology.h"
#include "trust/certify.h"
#include "trust/key_request.h"

_Static_assert(DEVICE_KEYS_PIN_TTL_MS == (COLUMBA_LOGIN_TTL_MAX_S + UINT64_C(3600)) * 1000,
               "an hour beyond any certificate");
_Static_assert(DEVICE_KEYS_PIN_BYTES == NOISE_KEY_BYTES + 1, "a key and a zero");

const char *acceptance_request_read(struct acceptance *state, const struct columba_login *login)
{
    if (login->ttl_s == 0 || login->ttl_s > COLUMBA_LOGIN_TTL_MAX_S) {
        return "ttl_s must be from 1 to 86,400";
    }
    if (login->jwt == NULL || login->issuer == NULL ||
        strlen(login->issuer) >= sizeof(state->text)) {
        return "a certificate request needs its JWT and an issuer's identity";
    }
    if (!key_request_check(login->request, login->jwt, state->pin)) {
        return "the certificate request is not signed by its key for this JWT";
    }
    memcpy(state->text, login->issuer, strlen(login->issuer) + 1);
    state->ttl_s = login->ttl_s;
    return NULL;
}

void acceptance_done(struct part *part, const struct message *answer)
{
    (void)answer;
    if (call_part_ok(part)) {
        part->future->result_kind = RESULT_IDENTITY;
        future_done(part->future);
    }
}

/* The pin holds in one keyspace, so the certificate is limited to it. */
static bool certificate_make(struct columba_future *future, struct slice keyspace)
{
    struct acceptance *state = future->state;
    const uint64_t now_ms = client_unix_ms(future->client->core);
    const struct certify_wish wish = {.kind = CERTIFICATE_USER,
                                      .name = state->user,
                                      .issued_ms = now_ms,
                                      .expires_ms = now_ms + state->ttl_s * UINT64_C(1000),
                                      .key = state->pin,
                                      .scope = certificate_scope(keyspace)};
    char problem[IDENTITY_PROBLEM_BYTES];
    struct identity issuer;
    struct identity made;
    const bool is_made =
        identity_parse(slice_of_text(state->text), &issuer, problem) == COLUMBA_OK &&
        slice_equal(slice_of(issuer.cluster.name, SIGNING_PUBLIC_BYTES),
                    library_cluster_key(future->client)) &&
        certify(&issuer, &wish, NULL, &made);
    identity_wipe(&issuer);
    memset(state->text, 0, sizeof(state->text));
    if (is_made) {
        identity_format(&made, "Certified at a login.", state->text);
    } else {
        future_refuse(future, ERR_CONFIGURATION,
                      "the issuer is not one of this cluster and keyspace: create one with "
                      "`columbactl keys issuer`");
    }
    return is_made;
}

void acceptance_certify(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct acceptance *state = future->state;
    if (!call_part_ok(part)) {
        return;
    }
    future->step = acceptance_done;
    if (state->ttl_s == 0) {
        acceptance_done(part, answer);
    } else if (certificate_make(future, client_keyspace(future->client->core)->name)) {
        const struct wide_column pin = {.kind = WIDE_LAST,
                                        .expires_ms = DEVICE_KEYS_PIN_TTL_MS,
                                        .name = slice_of_text(DEVICE_KEYS_COLUMN),
                                        .value = slice_of(state->device.bytes, ID_BYTES)};
        acceptance_submit(
            future, acceptance_row_write(future, slice_of(state->pin, sizeof(state->pin)), &pin),
            acceptance_done);
    }
}
