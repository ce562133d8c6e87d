/*
 * JSON Web Signatures in compact form (RFC 7515), with HS256, RS256, ES256, ES384 (RFC 7518) and
 * EdDSA (RFC 8037). The configuration chooses algorithm and keys; a token's header only selects
 * among them.
 *
 * The primitives are libsodium's and GnuTLS's. Debian 12's libjwt is not used, because it compares
 * MACs with strcmp and parses the payload before it checks the signature.
 */
#ifndef COLUMBA_GATEWAY_JWS_H
#define COLUMBA_GATEWAY_JWS_H

#include <gnutls/abstract.h>
#include <jansson.h>
#include <sodium.h>

#include "base/id.h"
#include "base/slice.h"
#include "gateway/codec/status.h"

/* Enough to rotate keys. A forged token costs one verification for each. */
#define JWS_KEYS_MAX 4u
/* Of an identity provider. A token is tried with at most JWS_KEYS_MAX of them. */
#define JWS_SET_MAX 100U
/* Holds Entra's 200 groups, and leaves room for the other headers in a connection's buffer. */
#define JWS_MAX_BYTES 12288u

struct jws_keys {
    const struct jws_algorithm *algorithm;
    struct jws_key {
        crypto_auth_hmacsha256_state hmac;
        gnutls_pubkey_t public_key; /* NULL with HS256 */
    } keys[JWS_KEYS_MAX];
    unsigned count;
    const char *warning; /* about the file that was added last, or NULL */
};

/* An identity provider's public keys, each with its own algorithm. */
struct jws_set {
    struct jws_named_key {
        struct id name; /* the hash of its `kid`; zero: it has none */
        const struct jws_algorithm *algorithm;
        gnutls_pubkey_t public_key;
    } keys[JWS_SET_MAX];
    unsigned count;
};

/* False: there is no such algorithm. */
bool jws_keys_init(struct jws_keys *keys, const char *algorithm);
/* Adds the content of a key file: a secret, or public keys in PEM. Returns the problem, or NULL. */
const char *jws_keys_add(struct jws_keys *keys, struct slice file);
void jws_keys_clear(struct jws_keys *keys);

/* Takes the key, unless it does not suit the algorithm. `kid` may be NULL. */
bool jws_set_add(struct jws_set *set, const char *kid, const char *algorithm, gnutls_pubkey_t key);
void jws_set_clear(struct jws_set *set);

/* The payload of a correctly signed token, which the caller owns. `set` may be NULL. NULL: see
 * `status`, which is NOT_FOUND if a newer set could have the token's key. `out_is_own`: it was
 * signed with one of `keys`, and not by the provider. */
json_t *jws_verify(const struct jws_keys *keys, const struct jws_set *set, const char *token,
                   bool *out_is_own, struct status *status);

#endif
