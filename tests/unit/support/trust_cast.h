/* Clusters and those that they have certified, for tests: the same ones every time. */
#ifndef COLUMBA_TESTS_UNIT_TRUST_CAST_H
#define COLUMBA_TESTS_UNIT_TRUST_CAST_H

#include <sodium.h>

#include "base/assert.h"
#include "trust/certify.h"

#define TRUST_ISSUED_MS 1000u

/* A cluster's own identity. */
static inline struct identity trust_cluster(uint8_t number)
{
    const uint8_t seed[CERTIFY_SEED_BYTES] = {8, number};
    struct identity made;
    certify_cluster(seed, &made);
    return made;
}

/* The same cluster with its next key; the one before counts until then (0: no more). */
static inline struct identity trust_next(const struct identity *cluster, uint64_t until_ms)
{
    const uint8_t seed[CERTIFY_SEED_BYTES] = {8, 3, cluster->cluster.key[0]};
    struct identity made;
    certify_next(cluster, seed, TRUST_ISSUED_MS, until_ms, &made);
    return made;
}

/* Nobody in particular, who trusts the cluster. */
static inline struct identity trust_anybody(const struct identity *cluster)
{
    const uint8_t seed[CERTIFY_SEED_BYTES] = {8, 1, 1};
    struct identity made;
    certify_public(cluster, &made);
    noise_pair_init(&made.pair, seed);
    return made;
}

/* One whom `signer` has certified until then (0: for ever), with the key of this number. */
static inline struct identity trust_keyed(const struct identity *signer, enum certificate_kind kind,
                                          const char *name, uint64_t expires_ms, uint8_t key)
{
    const uint8_t seed[CERTIFY_SEED_BYTES] = {8, (uint8_t)kind, 2, (uint8_t)name[0], key};
    const struct certify_wish wish = {.kind = kind,
                                      .name = slice_of_text(name),
                                      .issued_ms = TRUST_ISSUED_MS,
                                      .expires_ms = expires_ms};
    struct identity made;
    bool is_made = certify(signer, &wish, seed, &made);
    COLUMBA_ASSERT(is_made);
    return made;
}

/* A user of this keyspace; empty: of the default one. */
static inline struct identity trust_user_in(const struct identity *signer, const char *name,
                                            const char *keyspace, uint64_t expires_ms)
{
    const uint8_t seed[CERTIFY_SEED_BYTES] = {8, CERTIFICATE_USER, 2, (uint8_t)name[0]};
    const struct certify_wish wish = {
        .kind = CERTIFICATE_USER,
        .name = slice_of_text(name),
        .issued_ms = TRUST_ISSUED_MS,
        .expires_ms = expires_ms,
        .scope = *keyspace == '\0' ? 0 : certificate_scope(slice_of_text(keyspace))};
    struct identity made;
    bool is_made = certify(signer, &wish, seed, &made);
    COLUMBA_ASSERT(is_made);
    return made;
}

/* One whom `signer` has certified, with its usual key. */
static inline struct identity trust_somebody(const struct identity *signer,
                                             enum certificate_kind kind, const char *name,
                                             uint64_t expires_ms)
{
    return trust_keyed(signer, kind, name, expires_ms, 0);
}

#endif
