#include "gateway/provider/jwks.h"

/* The largest RSA modulus, and a leading zero that some providers add. */
#define NUMBER_MAX_BYTES 1025U

struct number {
    uint8_t bytes[NUMBER_MAX_BYTES];
    gnutls_datum_t datum;
};

static bool member_is(const json_t *jwk, const char *name, const char *value)
{
    const char *text = json_string_value(json_object_get(jwk, name));
    return text != NULL && strcmp(text, value) == 0;
}

static bool member_allows(const json_t *jwk, const char *name, const char *value)
{
    return json_object_get(jwk, name) == NULL || member_is(jwk, name, value);
}

static bool may_verify(const json_t *jwk)
{
    const json_t *operations = json_object_get(jwk, "key_ops");
    bool is_listed = operations == NULL;
    for (size_t i = 0; i < json_array_size(operations); i++) {
        const char *operation = json_string_value(json_array_get(operations, i));
        is_listed |= operation != NULL && strcmp(operation, "verify") == 0;
    }
    /* `d` is the private key: once it is published, anyone can sign. */
    return is_listed && member_allows(jwk, "use", "sig") && json_object_get(jwk, "d") == NULL;
}

static bool number_read(const json_t *jwk, const char *name, struct number *number)
{
    const char *text = json_string_value(json_object_get(jwk, name));
    size_t size = 0;
    if (text == NULL ||
        sodium_base642bin(number->bytes, sizeof(number->bytes), text, strlen(text), "=", &size,
                          NULL, sodium_base64_VARIANT_URLSAFE_NO_PADDING) != 0) {
        return false;
    }
    number->datum = (gnutls_datum_t){number->bytes, (unsigned)size};
    return size > 0;
}

/* The algorithm that the key's type implies (RFC 7518, section 6; RFC 8037). NULL: unusable. */
static const char *key_import(const json_t *jwk, gnutls_pubkey_t key)
{
    struct number a;
    struct number b;
    if (member_is(jwk, "kty", "RSA") && number_read(jwk, "n", &a) && number_read(jwk, "e", &b) &&
        gnutls_pubkey_import_rsa_raw(key, &a.datum, &b.datum) == 0) {
        return "RS256";
    }
    const bool is_p384 = member_is(jwk, "crv", "P-384");
    const gnutls_ecc_curve_t curve =
        is_p384 ? GNUTLS_ECC_CURVE_SECP384R1 : GNUTLS_ECC_CURVE_SECP256R1;
    if (member_is(jwk, "kty", "EC") && (is_p384 || member_is(jwk, "crv", "P-256")) &&
        number_read(jwk, "x", &a) && number_read(jwk, "y", &b) &&
        gnutls_pubkey_import_ecc_raw(key, curve, &a.datum, &b.datum) == 0) {
        return is_p384 ? "ES384" : "ES256";
    }
    if (member_is(jwk, "kty", "OKP") && member_is(jwk, "crv", "Ed25519") &&
        number_read(jwk, "x", &a) &&
        gnutls_pubkey_import_ecc_raw(key, GNUTLS_ECC_CURVE_ED25519, &a.datum, NULL) == 0) {
        return "EdDSA";
    }
    return NULL;
}

static void key_add(struct jws_set *set, const json_t *jwk)
{
    gnutls_pubkey_t key = NULL;
    if (!may_verify(jwk) || gnutls_pubkey_init(&key) != 0) {
        return;
    }
    const char *algorithm = key_import(jwk, key);
    if (algorithm == NULL || !member_allows(jwk, "alg", algorithm) ||
        !jws_set_add(set, json_string_value(json_object_get(jwk, "kid")), algorithm, key)) {
        gnutls_pubkey_deinit(key);
    }
}

const char *jwks_parse(struct slice document, struct jws_set *out_set)
{
    _Static_assert(JWS_SET_MAX == 100, "as the problem says");
    json_t *json =
        json_loadb((const char *)document.data, document.size, JSON_DECODE_INT_AS_REAL, NULL);
    const json_t *keys = json_object_get(json, "keys");
    const char *problem = NULL;
    if (!json_is_array(keys)) {
        problem = "the response is not a key set; use the jwks_uri from the provider's "
                  "/.well-known/openid-configuration";
    } else if (json_array_size(keys) > JWS_SET_MAX) {
        problem = "the set has more than 100 keys";
    } else {
        out_set->count = 0;
        for (size_t i = 0; i < json_array_size(keys); i++) {
            key_add(out_set, json_array_get(keys, i));
        }
    }
    json_decref(json);
    return problem;
}
