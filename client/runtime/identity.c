#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "base/name.h"
#include "client/runtime/library.h"
#include "trust/certify.h"

#define DAY_MS (UINT64_C(24) * 60 * 60 * 1000)

_Static_assert(COLUMBA_IDENTITY_TEXT_BYTES == IDENTITY_FILE_MAX_BYTES, "any identity fits");
_Static_assert(COLUMBA_IDENTITY_PUBLIC_BYTES == 2 * NOISE_KEY_BYTES + 1, "digits of a key");
_Static_assert(COLUMBA_IDENTITY_SECRET_BYTES > sizeof "key \n" + 2 * NOISE_KEY_BYTES, "its line");

enum columba_error_code columba_identity_key(char out_secret[COLUMBA_IDENTITY_SECRET_BYTES],
                                             char out_public[COLUMBA_IDENTITY_PUBLIC_BYTES])
{
    uint8_t secret[NOISE_KEY_BYTES];
    char digits[2 * NOISE_KEY_BYTES + 1];
    struct noise_pair pair;
    if (out_secret == NULL || out_public == NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    if (sodium_init() < 0) {
        return COLUMBA_ERROR_INTERNAL;
    }
    randombytes_buf(secret, sizeof(secret));
    noise_pair_init(&pair, secret);
    snprintf(out_secret, COLUMBA_IDENTITY_SECRET_BYTES, "key %s\n",
             sodium_bin2hex(digits, sizeof(digits), secret, sizeof(secret)));
    sodium_bin2hex(out_public, COLUMBA_IDENTITY_PUBLIC_BYTES, pair.public, sizeof(pair.public));
    sodium_memzero(secret, sizeof(secret));
    sodium_memzero(digits, sizeof(digits));
    sodium_memzero(&pair, sizeof(pair));
    return COLUMBA_ERROR_OK;
}

static enum columba_error_code refuse(char *out_text, const char *problem)
{
    snprintf(out_text, COLUMBA_IDENTITY_TEXT_BYTES, "%s", problem);
    return COLUMBA_ERROR_INVALID;
}

static bool key_read(const char *digits, uint8_t *out_key)
{
    size_t got = 0;
    return digits != NULL &&
           sodium_hex2bin(out_key, NOISE_KEY_BYTES, digits, strlen(digits), NULL, &got, NULL) ==
               0 &&
           got == NOISE_KEY_BYTES;
}

enum columba_error_code columba_identity_certify(const struct columba_identity_wish *given,
                                                 char out_text[COLUMBA_IDENTITY_TEXT_BYTES])
{
    char problem[IDENTITY_PROBLEM_BYTES];
    uint8_t key[NOISE_KEY_BYTES];
    struct identity issuer, made;
    struct columba_identity_wish wish;
    if (out_text == NULL) {
        return COLUMBA_ERROR_INVALID;
    }
    const char *refusal = arguments_take(given, &wish, sizeof(wish));
    if (refusal != NULL) {
        return refuse(out_text, refusal);
    }
    if (wish.issuer == NULL || wish.user == NULL) {
        return refuse(out_text, "an issuer, a user and a public key are needed");
    }
    if (name_problem(slice_of_text(wish.user)) != NULL) {
        return refuse(out_text, "the user's name " NAME_RULE);
    }
    if (sodium_init() < 0 || !key_read(wish.public_key, key)) {
        return refuse(out_text, "the public key is not from columba_identity_key");
    }
    if (identity_parse(slice_of_text(wish.issuer), &issuer, problem) != COLUMBA_OK) {
        return refuse(out_text, problem);
    }
    const struct certify_wish certified = {
        .kind = CERTIFICATE_USER,
        .name = slice_of_text(wish.user),
        .issued_ms = library_wall_ms(),
        .expires_ms = wish.days == 0 ? 0 : library_wall_ms() + wish.days * DAY_MS,
        .key = key,
    };
    bool is_made = certify(&issuer, &certified, NULL, &made);
    identity_wipe(&issuer);
    if (!is_made) {
        return refuse(out_text, "not an issuer identity: create one with `columbactl keys issuer`");
    }
    snprintf(problem, sizeof(problem),
             "Identity of user %.400s. Add the device's `key` line to complete it.", wish.user);
    identity_format(&made, problem, out_text);
    return COLUMBA_ERROR_OK;
}

/* Stores and encrypted conversations that are open belong to the client's user and cluster. */
static const char *renewal_problem(const struct identity *old, const struct identity *renewed)
{
    const struct credentials_judge judge = {.cluster = &renewed->cluster};
    struct certificate before, now;
    if (old == NULL || !certificate_view(old->credentials, &before)) {
        return "the client has no certificate to renew: create a new client";
    }
    if (memcmp(old->cluster.name, renewed->cluster.name, SIGNING_PUBLIC_BYTES) != 0) {
        return "the identity belongs to another cluster";
    }
    const enum certificate_flaw flaw =
        credentials_check(identity_credentials(renewed), &judge, &now);
    if (flaw != CERTIFICATE_FLAWLESS) {
        return certificate_flaw_text(flaw);
    }
    return now.kind == before.kind && id_equal(&now.subject, &before.subject)
               ? NULL
               : "the identity is for another name or kind: create a new client";
}

enum columba_error_code columba_client_set_identity(struct columba_client *client, const char *text,
                                                    struct columba_error_info *out_error)
{
    char said[IDENTITY_PROBLEM_BYTES];
    struct columba_error_info ignored;
    struct columba_error_info *error = out_error != NULL ? out_error : &ignored;
    struct identity renewed;
    const char *problem = text == NULL ? "no identity was given (NULL)" : library_refusal(client);
    if (problem == NULL) {
        problem = identity_parse(slice_of_text(text), &renewed, said) != COLUMBA_OK
                      ? said
                      : renewal_problem(client->identity, &renewed);
    }
    if (problem != NULL) {
        identity_wipe(&renewed);
        error_fill(error, ERR_INVALID, "%s", problem);
        return error->code;
    }
    *client->identity = renewed; /* in place: encrypting devices point to it */
    identity_wipe(&renewed);
    memo_wipe(&client->memo);
    library_now(client);
    client_reconnect(client->core, "the identity was renewed");
    library_effects(client);
    library_wake(client);
    error_fill(error, COLUMBA_OK, "%s", "");
    return error->code;
}
