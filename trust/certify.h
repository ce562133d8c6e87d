/*
 * Certifying: identities are made here, from randomness and time that the caller brings
 * (`columbactl keys` is one).
 */
#ifndef COLUMBA_TRUST_CERTIFY_H
#define COLUMBA_TRUST_CERTIFY_H

#include "trust/identity.h"

#define CERTIFY_SEED_BYTES 32u

struct certify_wish {
    enum certificate_kind kind;
    struct slice name;
    uint64_t issued_ms;
    uint64_t expires_ms; /* 0: without end */
    /* The public half of a key whose owner keeps the secret; NULL: one is made. Not an issuer's. */
    const uint8_t *key;
    uint64_t scope; /* as in the certificate; 0: the issuer's one keyspace, or the default one */
};

/* A new cluster's own identity, which signs all others'. The seed is random, and its secret. */
void certify_cluster(const uint8_t *seed, struct identity *out_identity);
/* The next one of the same cluster, with a new key. What the old key has signed counts until then;
 * 0: no more, for all who have heard of the new one. Those who have not take it on the old one's
 * word (trust/certificate.h). */
void certify_next(const struct identity *cluster, const uint8_t *seed, uint64_t now_ms,
                  uint64_t until_ms, struct identity *out_identity);
/* Somebody whom `before` has made one of the cluster's, by its next key: with the same key of his
 * own, name and times. False: he is none of this cluster's. */
bool certify_again(const struct identity *cluster, const struct authority *before,
                   struct identity *identity);
/* One with a key of its own, made of another random seed (NULL where the wish has a key). False:
 * the signer may not sign it: an issuer signs users, the cluster's identity all, others nobody. */
bool certify(const struct identity *signer, const struct certify_wish *wish, const uint8_t *seed,
             struct identity *out_identity);
/* Whom to trust, and no secret. */
void certify_public(const struct identity *identity, struct identity *out_identity);

#endif
