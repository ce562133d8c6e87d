#include "gateway/login/jws.h"

#include <gnutls/crypto.h>

#include "base/assert.h"
#include "proto/jwt/backend_jwt.h"

#define BASE64URL sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define PEM_BEGIN "-----BEGIN"
/* Holds a certificate with the largest RSA key. */
#define DER_MAX_BYTES 8192U

struct jws_algorithm {
    const char *name;
    gnutls_pk_algorithm_t key_type; /* UNKNOWN: a shared secret */
    gnutls_sign_algorithm_t signature;
    unsigned bits_min;
    unsigned bits_max;
    const char *key_rule;
};

/* The least key sizes are those of RFC 7518, section 3. */
static const struct jws_algorithm algorithms[] = {
    {"HS256", GNUTLS_PK_UNKNOWN, GNUTLS_SIGN_UNKNOWN, 0, 0, NULL}, /* see backend_jwt_secret_read */
    {"RS256", GNUTLS_PK_RSA, GNUTLS_SIGN_RSA_SHA256, 2048, 8192,
     "RS256 needs an RSA public key of 2048 to 8192 bits in PEM (BEGIN PUBLIC KEY)"},
    {"ES256", GNUTLS_PK_ECDSA, GNUTLS_SIGN_ECDSA_SHA256, 256, 256,
     "ES256 needs a P-256 public key in PEM (BEGIN PUBLIC KEY)"},
    {"ES384", GNUTLS_PK_ECDSA, GNUTLS_SIGN_ECDSA_SHA384, 384, 384,
     "ES384 needs a P-384 public key in PEM (BEGIN PUBLIC KEY)"},
    {"EdDSA", GNUTLS_PK_EDDSA_ED25519, GNUTLS_SIGN_EDDSA_ED25519, 256, 256,
     "EdDSA needs an Ed25519 public key in PEM (BEGIN PUBLIC KEY)"},
};

static gnutls_datum_t datum_of(const uint8_t *data, size_t size)
{
    return (gnutls_datum_t){(uint8_t *)data, (unsigned)size};
}

static const struct jws_algorithm *algorithm_find(const char *name)
{
    for (size_t i = 0; name != NULL && i < sizeof(algorithms) / sizeof(algorithms[0]); i++) {
        if (strcmp(algorithms[i].name, name) == 0) {
            return &algorithms[i];
        }
    }
    return NULL;
}

bool jws_keys_init(struct jws_keys *keys, const char *algorithm)
{
    *keys = (struct jws_keys){.algorithm = algorithm_find(algorithm)};
    return keys->algorithm != NULL;
}

static const uint8_t *text_find(struct slice bytes, const char *text)
{
    return memmem(bytes.data, bytes.size, text, strlen(text));
}

/* Identity providers show keys and certificates as PEM without its first and last line. */
static bool is_bare_key(struct slice file)
{
    uint8_t der[DER_MAX_BYTES];
    size_t size = 0;
    gnutls_pubkey_t key = NULL;
    const bool is_sequence =
        sodium_base642bin(der, sizeof(der), (const char *)file.data, file.size, " \t\r\n=", &size,
                          NULL, sodium_base64_VARIANT_ORIGINAL_NO_PADDING) == 0 &&
        size > 4 && der[0] == 0x30;
    /* Certificates and RSA keys of any form have a two-byte length, which no secret matches by
     * chance. */
    bool is_key = is_sequence && der[1] == 0x82 && der[2] * 256U + der[3] == size - 4;
    if (is_sequence && !is_key && gnutls_pubkey_init(&key) == 0) {
        const gnutls_datum_t datum = datum_of(der, size);
        is_key = gnutls_pubkey_import(key, &datum, GNUTLS_X509_FMT_DER) == 0;
        gnutls_pubkey_deinit(key);
    }
    sodium_memzero(der, sizeof(der));
    return is_key;
}

static const char *secret_load(struct jws_key *key, struct jws_keys *keys, struct slice file)
{
    struct slice secret;
    const char *problem = backend_jwt_secret_read(file, &secret);
    if (problem != NULL) {
        return problem;
    }
    if (is_bare_key(secret)) {
        return BACKEND_JWT_PUBLIC_KEY;
    }
    /* No error, because base64 tools wrap a long secret. */
    if (text_find(secret, "\n") != NULL) {
        keys->warning = "its lines count as one secret; give each secret its own --jwt-key";
    }
    crypto_auth_hmacsha256_init(&key->hmac, secret.data, secret.size);
    return NULL;
}

static bool key_suits(gnutls_pubkey_t key, const struct jws_algorithm *algorithm)
{
    unsigned bits = 0;
    return gnutls_pubkey_get_pk_algorithm(key, &bits) == (int)algorithm->key_type &&
           bits >= algorithm->bits_min && bits <= algorithm->bits_max;
}

static const char *public_key_load(struct jws_key *key, const struct jws_algorithm *algorithm,
                                   struct slice file)
{
    const gnutls_datum_t pem = datum_of(file.data, file.size);
    const bool is_valid = gnutls_pubkey_init(&key->public_key) == 0 &&
                          gnutls_pubkey_import(key->public_key, &pem, GNUTLS_X509_FMT_PEM) == 0;
    return is_valid && key_suits(key->public_key, algorithm) ? NULL : algorithm->key_rule;
}

static const char *key_add(struct jws_keys *keys, struct slice file)
{
    if (keys->count == JWS_KEYS_MAX) {
        return "at most four keys can be in use at once";
    }
    struct jws_key key = {0};
    const char *problem = keys->algorithm->key_type == GNUTLS_PK_UNKNOWN
                              ? secret_load(&key, keys, file)
                              : public_key_load(&key, keys->algorithm, file);
    if (problem == NULL) {
        keys->keys[keys->count++] = key;
    } else {
        gnutls_pubkey_deinit(key.public_key);
    }
    return problem;
}

/* GnuTLS reads only the first key of a text, so each block is passed by itself. */
static const char *pem_blocks_add(struct jws_keys *keys, struct slice file)
{
    const unsigned count_before = keys->count;
    const uint8_t *end = file.data + file.size;
    const char *problem = NULL;
    for (const uint8_t *at = text_find(file, PEM_BEGIN); at != NULL && problem == NULL;) {
        const uint8_t *next = text_find(slice_of(at + 1, (size_t)(end - at - 1)), PEM_BEGIN);
        const struct slice block = slice_of(at, (size_t)((next != NULL ? next : end) - at));
        if (text_find(block, "PUBLIC KEY-----") != NULL) {
            problem = key_add(keys, block);
        } else {
            keys->warning = "PEM blocks other than PUBLIC KEY are not used";
        }
        at = next;
    }
    return problem == NULL && keys->count == count_before ? keys->algorithm->key_rule : problem;
}

const char *jws_keys_add(struct jws_keys *keys, struct slice file)
{
    keys->warning = NULL;
    return keys->algorithm->key_type == GNUTLS_PK_UNKNOWN ? key_add(keys, file)
                                                          : pem_blocks_add(keys, file);
}

void jws_keys_clear(struct jws_keys *keys)
{
    for (unsigned i = 0; i < keys->count; i++) {
        gnutls_pubkey_deinit(keys->keys[i].public_key);
    }
    sodium_memzero(keys, sizeof(*keys));
}

static struct id name_of(const char *kid)
{
    return kid == NULL ? (struct id){{0}} : id_of_bytes(slice_of_text(kid));
}

bool jws_set_add(struct jws_set *set, const char *kid, const char *algorithm, gnutls_pubkey_t key)
{
    const struct jws_named_key named = {name_of(kid), algorithm_find(algorithm), key};
    COLUMBA_ASSERT(set->count < JWS_SET_MAX);
    COLUMBA_ASSERT(named.algorithm != NULL && named.algorithm->key_type != GNUTLS_PK_UNKNOWN);
    if (!key_suits(key, named.algorithm)) {
        return false;
    }
    set->keys[set->count] = named;
    set->count++;
    return true;
}

void jws_set_clear(struct jws_set *set)
{
    for (unsigned i = 0; i < set->count; i++) {
        gnutls_pubkey_deinit(set->keys[i].public_key);
    }
    set->count = 0;
}

static void mac_compute(const struct jws_key *key, struct slice input, uint8_t *out_mac)
{
    crypto_auth_hmacsha256_state state = key->hmac;
    crypto_auth_hmacsha256_update(&state, input.data, input.size);
    crypto_auth_hmacsha256_final(&state, out_mac);
}

/* JWS concatenates R and S, where GnuTLS expects DER. */
static bool ecdsa_verify(const struct jws_key *key, const struct jws_algorithm *algorithm,
                         const gnutls_datum_t *input, struct slice signature)
{
    const size_t number_bytes = algorithm->bits_max / 8;
    if (signature.size != 2 * number_bytes) {
        return false;
    }
    const gnutls_datum_t r = datum_of(signature.data, number_bytes);
    const gnutls_datum_t s = datum_of(signature.data + number_bytes, number_bytes);
    gnutls_datum_t der = {0};
    const bool is_valid =
        gnutls_encode_rs_value(&der, &r, &s) == 0 &&
        gnutls_pubkey_verify_data2(key->public_key, algorithm->signature, 0, input, &der) >= 0;
    gnutls_free(der.data);
    return is_valid;
}

static bool key_verify(const struct jws_key *key, const struct jws_algorithm *algorithm,
                       struct slice input, struct slice signature)
{
    if (algorithm->key_type == GNUTLS_PK_UNKNOWN) {
        uint8_t mac[crypto_auth_hmacsha256_BYTES];
        mac_compute(key, input, mac);
        return signature.size == sizeof(mac) && crypto_verify_32(mac, signature.data) == 0;
    }
    const gnutls_datum_t data = datum_of(input.data, input.size);
    const gnutls_datum_t raw = datum_of(signature.data, signature.size);
    return algorithm->key_type == GNUTLS_PK_ECDSA
               ? ecdsa_verify(key, algorithm, &data, signature)
               : gnutls_pubkey_verify_data2(key->public_key, algorithm->signature, 0, &data,
                                            &raw) >= 0;
}

static const struct jws_algorithm *algorithm_of(const json_t *header)
{
    return algorithm_find(json_string_value(json_object_get(header, "alg")));
}

static enum status_code set_verify(const struct jws_set *set, const json_t *header,
                                   struct slice input, struct slice signature)
{
    const struct jws_algorithm *algorithm = algorithm_of(header);
    const char *kid = json_string_value(json_object_get(header, "kid"));
    const struct id name = name_of(kid);
    unsigned tried = 0;
    COLUMBA_ASSERT(algorithm != NULL && set->count <= JWS_SET_MAX);
    for (unsigned i = 0; i < set->count && tried < JWS_KEYS_MAX; i++) {
        const struct jws_named_key *named = &set->keys[i];
        if (named->algorithm != algorithm || (kid != NULL && !id_equal(&named->name, &name))) {
            continue;
        }
        const struct jws_key key = {.public_key = named->public_key};
        if (key_verify(&key, named->algorithm, input, signature)) {
            return STATUS_OK;
        }
        tried++;
    }
    return STATUS_NOT_FOUND; /* even with a known kid, which a provider may give to a new key */
}

static bool is_public(const struct jws_algorithm *algorithm)
{
    return algorithm != NULL && algorithm->key_type != GNUTLS_PK_UNKNOWN;
}

static bool signature_check(const struct jws_keys *keys, const struct jws_set *set,
                            const json_t *header, struct slice input, const char *encoded,
                            bool *out_is_own, struct status *status)
{
    const struct jws_algorithm *algorithm = algorithm_of(header);
    uint8_t signature[JWS_MAX_BYTES];
    size_t size = 0;
    COLUMBA_ASSERT(algorithm != NULL);
    const bool is_base64 = sodium_base642bin(signature, sizeof(signature), encoded, strlen(encoded),
                                             NULL, &size, NULL, BASE64URL) == 0;
    for (unsigned i = 0; is_base64 && algorithm == keys->algorithm && i < keys->count; i++) {
        if (key_verify(&keys->keys[i], keys->algorithm, input, slice_of(signature, size))) {
            *out_is_own = true;
            return true;
        }
    }
    *out_is_own = false;
    const enum status_code code = is_base64 && set != NULL && is_public(algorithm)
                                      ? set_verify(set, header, input, slice_of(signature, size))
                                      : STATUS_UNAUTHENTICATED;
    return code == STATUS_OK ||
           status_fail(status, code, "the token's signature matches none of the gateway's keys");
}

static json_t *part_parse(const char *begin, const char *end, struct status *status)
{
    uint8_t text[JWS_MAX_BYTES];
    size_t size = 0;
    json_t *json = NULL;
    if (sodium_base642bin(text, sizeof(text), begin, (size_t)(end - begin), NULL, &size, NULL,
                          BASE64URL) == 0) {
        json = json_loadb((const char *)text, size,
                          JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, NULL);
    }
    if (json == NULL) {
        status_fail(status, STATUS_UNAUTHENTICATED,
                    "the token is not a JWT: expected JSON in unpadded base64url");
    }
    return json;
}

static bool header_check(const struct jws_keys *keys, const struct jws_set *set,
                         const json_t *header, struct status *status)
{
    const struct jws_algorithm *algorithm = algorithm_of(header);
    const bool is_of_files = keys->count > 0 && algorithm == keys->algorithm;
    if (!is_of_files && (set == NULL || !is_public(algorithm))) {
        return status_fail(status, STATUS_UNAUTHENTICATED, "the token's algorithm must be %s",
                           set == NULL ? keys->algorithm->name : "RS256, ES256, ES384 or EdDSA");
    }
    return json_object_get(header, "crit") == NULL ||
           status_fail(status, STATUS_UNAUTHENTICATED, "the token's crit header is not supported");
}

json_t *jws_verify(const struct jws_keys *keys, const struct jws_set *set, const char *token,
                   bool *out_is_own, struct status *status)
{
    const char *first_dot = strchr(token, '.');
    const char *last_dot = strrchr(token, '.');
    if (first_dot == last_dot || strlen(token) > JWS_MAX_BYTES) {
        status_fail(status, STATUS_UNAUTHENTICATED,
                    "the token is not a JWT of three parts and at most %u bytes", JWS_MAX_BYTES);
        return NULL;
    }
    json_t *header = part_parse(token, first_dot, status);
    const bool is_signed =
        header != NULL && header_check(keys, set, header, status) &&
        signature_check(keys, set, header, slice_of(token, (size_t)(last_dot - token)),
                        last_dot + 1, out_is_own, status);
    json_decref(header);
    return is_signed ? part_parse(first_dot + 1, last_dot, status) : NULL;
}
