#include "trust/certify.h"

#include <sodium.h>

#include "base/assert.h"

#define GOSSIP_CONTEXT "columba gossip 1"

_Static_assert(CERTIFY_SEED_BYTES == crypto_sign_SEEDBYTES && CERTIFY_SEED_BYTES == NOISE_KEY_BYTES,
               "a seed for either kind of key");

static void cluster_set(struct identity *identity, const struct authority *cluster)
{
    *identity = (struct identity){.cluster = *cluster};
}

void certify_public(const struct identity *identity, struct identity *out_identity)
{
    const struct authority cluster = identity->cluster;
    cluster_set(out_identity, &cluster);
}

void certify_cluster(const uint8_t *seed, struct identity *out_identity)
{
    *out_identity = (struct identity){.has_signing = true};
    crypto_sign_seed_keypair(out_identity->cluster.name, out_identity->signing, seed);
    memcpy(out_identity->cluster.key, out_identity->cluster.name, SIGNING_PUBLIC_BYTES);
}

/* All nodes have the same, and it need not be carried from one to the next. */
static void gossip_key_make(const struct identity *cluster, uint8_t *out_key)
{
    crypto_generichash(out_key, NOISE_KEY_BYTES, (const uint8_t *)GOSSIP_CONTEXT,
                       sizeof GOSSIP_CONTEXT - 1, cluster->signing, CERTIFY_SEED_BYTES);
}

/* ---- the cluster's next key ---- */

void certify_next(const struct identity *cluster, const uint8_t *seed, uint64_t now_ms,
                  uint64_t until_ms, struct identity *out_identity)
{
    struct identity next = {.has_signing = true};
    memcpy(next.cluster.name, cluster->cluster.name, SIGNING_PUBLIC_BYTES);
    crypto_sign_seed_keypair(next.cluster.key, next.signing, seed);
    struct certificate own = {
        .kind = CERTIFICATE_AUTHORITY, .issued_ms = now_ms, .expires_ms = until_ms};
    memcpy(own.key, next.cluster.key, sizeof own.key);
    certificate_sign(&own, cluster->cluster.name, cluster->signing, next.credentials);
    next.credentials_bytes = CERTIFICATE_BYTES;
    if (until_ms != 0) {
        memcpy(next.cluster.before, cluster->cluster.key, SIGNING_PUBLIC_BYTES);
        next.cluster.before_until_ms = until_ms;
        gossip_key_make(cluster, next.gossiped);
    }
    *out_identity = next;
    identity_wipe(&next);
}

static bool is_cluster(const struct identity *signer)
{
    struct certificate own;
    return signer->credentials_bytes == 0 ||
           (certificate_view(signer->credentials, &own) && own.kind == CERTIFICATE_AUTHORITY);
}

/* Behind so many certificates come those of who has signed the last. */
static void signer_append(struct identity *identity, size_t certificates,
                          const struct identity *signer)
{
    size_t used = certificates * CERTIFICATE_BYTES;
    COLUMBA_ASSERT(used + signer->credentials_bytes <= sizeof identity->credentials);
    memcpy(identity->credentials + used, signer->credentials, signer->credentials_bytes);
    identity->credentials_bytes = used + signer->credentials_bytes;
}

static void gossip_set(struct identity *identity, const struct identity *cluster)
{
    gossip_key_make(cluster, identity->gossip);
    memcpy(identity->gossiped, cluster->gossiped, sizeof identity->gossiped);
    identity->has_gossip = true;
}

bool certify_again(const struct identity *cluster, const struct authority *before,
                   struct identity *identity)
{
    const struct credentials_judge judge = {.cluster = before};
    struct certificate shown, last;
    COLUMBA_ASSERT(is_cluster(cluster));
    if (credentials_check(identity_credentials(identity), &judge, &shown) != CERTIFICATE_FLAWLESS) {
        return false;
    }
    /* Of whom an issuer has signed for, it is the issuer's that is made anew. */
    size_t at = shown.is_issued ? 1 : 0;
    uint8_t *bytes = identity->credentials + at * CERTIFICATE_BYTES;
    bool is_whole = certificate_view(bytes, &last);
    COLUMBA_ASSERT(is_whole);
    certificate_sign(&last, cluster->cluster.name, cluster->signing, bytes);
    signer_append(identity, at + 1, cluster);
    identity->cluster = cluster->cluster;
    if (identity->has_gossip) {
        gossip_set(identity, cluster);
    }
    return true;
}

/* ---- somebody new ---- */

/* The key to be certified: one that signs, or one that shakes hands. */
static void key_make(const struct certify_wish *wish, const uint8_t *seed,
                     struct identity *identity, uint8_t *out_public)
{
    if (wish->key != NULL) {
        memcpy(out_public, wish->key, NOISE_KEY_BYTES);
        return;
    }
    if (wish->kind == CERTIFICATE_ISSUER) {
        crypto_sign_seed_keypair(out_public, identity->signing, seed);
        identity->has_signing = true;
        return;
    }
    noise_pair_init(&identity->pair, seed);
    memcpy(out_public, identity->pair.public, NOISE_KEY_BYTES);
    identity->has_key = true;
}

/* Only nodes know the default keyspace's name, so they decide whether its issuer may sign for one.
 */
static bool covers(const struct identity *signer, uint64_t scope)
{
    struct certificate own;
    return scope == 0 || is_cluster(signer) ||
           (certificate_view(signer->credentials, &own) &&
            (own.scope == CERTIFICATE_SCOPE_ALL || own.scope == scope ||
             (own.scope == 0 && scope != CERTIFICATE_SCOPE_ALL)));
}

bool certify(const struct identity *signer, const struct certify_wish *wish, const uint8_t *seed,
             struct identity *out_identity)
{
    bool is_users = wish->kind == CERTIFICATE_USER || wish->kind == CERTIFICATE_TOKEN;
    if (!signer->has_signing || (!is_cluster(signer) && !is_users) ||
        !covers(signer, wish->scope)) {
        return false;
    }
    struct certificate certificate = {
        .kind = wish->kind,
        .subject = certificate_subject(wish->kind, wish->name),
        .issued_ms = wish->issued_ms,
        .expires_ms = wish->expires_ms,
        .scope = wish->scope,
    };
    cluster_set(out_identity, &signer->cluster);
    key_make(wish, seed, out_identity, certificate.key);
    certificate_sign(&certificate, signer->cluster.name, signer->signing,
                     out_identity->credentials);
    signer_append(out_identity, 1, signer);
    if (wish->kind == CERTIFICATE_NODE) {
        gossip_set(out_identity, signer);
    }
    return true;
}
