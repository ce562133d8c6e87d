/* Certificates: what the cluster's key has signed counts, and nothing else. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

#include "tests/unit/support/trust_cast.h"

#define NOW_MS 5000u

static struct identity cluster, other, issuer;

static int setup(void **state)
{
    (void)state;
    if (sodium_init() < 0) {
        return -1;
    }
    cluster = trust_cluster(1);
    other = trust_cluster(2);
    issuer = trust_somebody(&cluster, CERTIFICATE_ISSUER, "backend", 0);
    return 0;
}

static enum certificate_flaw check(const struct identity *identity, uint64_t now_ms,
                                   struct certificate *out)
{
    const struct credentials_judge judge = {.cluster = &cluster.cluster, .now_ms = now_ms};
    return credentials_check(identity_credentials(identity), &judge, out);
}

static void a_certificate_says_who_has_the_key(void **state)
{
    (void)state;
    struct identity node = trust_somebody(&cluster, CERTIFICATE_NODE, "node1", 0);
    struct id host = id_of_name(ID_HOST, slice_of_text("node1"));
    struct certificate shown;
    assert_int_equal(check(&node, NOW_MS, &shown), CERTIFICATE_FLAWLESS);
    assert_int_equal(shown.kind, CERTIFICATE_NODE);
    assert_true(id_equal(&shown.subject, &host));
    assert_memory_equal(shown.key, node.pair.public, sizeof shown.key);
}

/* The form is kept by files on many machines. */
static void the_form_does_not_change(void **state)
{
    (void)state;
    struct identity node = trust_somebody(&cluster, CERTIFICATE_NODE, "node1", 9000);
    char hex[2 * CERTIFICATE_BYTES + 1];
    sodium_bin2hex(hex, sizeof hex, node.credentials, CERTIFICATE_BYTES);
    assert_string_equal(hex, "0101f4aa194ff787b92498a6c9d1e9dce751"
                             "318d30ef741a5334f55f0948b6d4f6028f4491e6a80fd8bd292ecac0799a9202"
                             "00000000000003e80000000000002328"
                             "8998eed3ad3174de91ac9df2a03fa4036c8209e3e3154250cc52f14149d075f9"
                             "14139ec0a912775b6336eee62a4b5ba87d8fdebdb6dfca0c3998e750d47bab0d");
}

static void whatever_is_altered_is_noticed(void **state)
{
    (void)state;
    struct identity node = trust_somebody(&cluster, CERTIFICATE_NODE, "node1", 9000);
    struct certificate shown = {0};
    for (size_t i = 0; i < 8 * CERTIFICATE_BYTES; i++) {
        node.credentials[i / 8] ^= (uint8_t)(1u << i % 8);
        assert_int_not_equal(check(&node, NOW_MS, &shown), CERTIFICATE_FLAWLESS);
        node.credentials[i / 8] ^= (uint8_t)(1u << i % 8);
    }
    for (size_t size = 0; size < CERTIFICATE_BYTES; size++) {
        node.credentials_bytes = size;
        assert_int_equal(check(&node, NOW_MS, &shown), CERTIFICATE_MALFORMED);
    }
    assert_int_equal(shown.kind, CERTIFICATE_NONE);
}

static void another_clusters_do_not_count(void **state)
{
    (void)state;
    struct identity theirs = trust_somebody(&other, CERTIFICATE_NODE, "node1", 0);
    struct certificate shown;
    assert_int_equal(check(&theirs, NOW_MS, &shown), CERTIFICATE_FOREIGN);
    /* Not even where both clusters have one issuer. */
    struct identity both = issuer;
    both.cluster = other.cluster;
    theirs = trust_somebody(&both, CERTIFICATE_USER, "ada", 0);
    assert_int_equal(check(&theirs, NOW_MS, &shown), CERTIFICATE_FOREIGN);
}

static void a_certificate_ends(void **state)
{
    (void)state;
    struct identity node = trust_somebody(&cluster, CERTIFICATE_NODE, "node1", NOW_MS);
    struct certificate shown;
    assert_int_equal(check(&node, NOW_MS - 1, &shown), CERTIFICATE_FLAWLESS);
    assert_int_equal(check(&node, NOW_MS, &shown), CERTIFICATE_EXPIRED);
    /* Who does not know the time cannot say so. */
    assert_int_equal(check(&node, 0, &shown), CERTIFICATE_FLAWLESS);
}

/* Signed by the issuer's key, whatever `certify` would say. */
static struct identity issued(enum certificate_kind kind, enum certificate_kind issuers_kind)
{
    struct identity signer = cluster;
    memcpy(signer.signing, issuer.signing, sizeof signer.signing);
    struct identity made = trust_somebody(&signer, kind, "ada", 0);
    struct certificate certificate = {.kind = issuers_kind, .issued_ms = TRUST_ISSUED_MS};
    crypto_sign_ed25519_sk_to_pk(certificate.key, issuer.signing);
    certificate_sign(&certificate, cluster.cluster.name, cluster.signing,
                     made.credentials + CERTIFICATE_BYTES);
    made.credentials_bytes = 2 * CERTIFICATE_BYTES;
    return made;
}

static void an_issuer_speaks_for_users_only(void **state)
{
    (void)state;
    struct identity ada = trust_somebody(&issuer, CERTIFICATE_USER, "ada", 0);
    struct identity made;
    struct certificate shown;
    assert_int_equal(check(&ada, NOW_MS, &shown), CERTIFICATE_FLAWLESS);
    assert_int_equal(shown.kind, CERTIFICATE_USER);
    made = issued(CERTIFICATE_NODE, CERTIFICATE_ISSUER);
    assert_int_equal(check(&made, NOW_MS, &shown), CERTIFICATE_EXCEEDED);
    /* Whom the cluster's key has made a service signs nothing. */
    made = issued(CERTIFICATE_USER, CERTIFICATE_SERVICE);
    assert_int_equal(check(&made, NOW_MS, &shown), CERTIFICATE_EXCEEDED);
    for (enum certificate_kind kind = CERTIFICATE_OPERATOR; kind <= CERTIFICATE_TOKEN; kind++) {
        const bool is_users = kind == CERTIFICATE_USER || kind == CERTIFICATE_TOKEN;
        made = issued(kind, CERTIFICATE_ISSUER);
        assert_int_equal(check(&made, NOW_MS, &shown),
                         is_users ? CERTIFICATE_FLAWLESS : CERTIFICATE_EXCEEDED);
    }
    /* Without the issuer's own certificate it is nobody's. */
    ada.credentials_bytes = CERTIFICATE_BYTES;
    assert_int_equal(check(&ada, NOW_MS, &shown), CERTIFICATE_FOREIGN);
}

/* Who speaks for no user speaks for all, as a service does. */
static void an_issuer_does_not_sign_for_nobody(void **state)
{
    (void)state;
    struct identity made = trust_somebody(&issuer, CERTIFICATE_USER, "ada", 0);
    struct certificate nobody = {.kind = CERTIFICATE_USER}, shown;
    for (uint16_t keyspace = 0; keyspace < 2; keyspace++) {
        id_keyspace_set(&nobody.subject, keyspace);
        certificate_sign(&nobody, cluster.cluster.name, issuer.signing, made.credentials);
        assert_int_equal(check(&made, NOW_MS, &shown), CERTIFICATE_EXCEEDED);
    }
}

/* A signature is verified once; all else is judged always. */
static void only_signatures_are_remembered(void **state)
{
    (void)state;
    struct memo_row rows[MEMO_WAYS] = {0};
    struct memo memo = {.rows = rows, .count = MEMO_WAYS};
    struct identity short_lived = trust_somebody(&cluster, CERTIFICATE_ISSUER, "short", NOW_MS + 2);
    struct identity ada = trust_somebody(&short_lived, CERTIFICATE_USER, "ada", 0);
    const struct slice credentials = identity_credentials(&ada);
    struct authority authority = cluster.cluster;
    struct credentials_judge judge = {.cluster = &authority, .now_ms = NOW_MS, .memo = &memo};
    struct certificate shown;
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(credentials_check(credentials, &judge, &shown), CERTIFICATE_FLAWLESS);
        assert_false(sodium_is_zero(rows[1].name.bytes, sizeof rows[1].name));
        assert_true(sodium_is_zero(rows[2].name.bytes, sizeof rows[2].name));
    }
    judge.now_ms += 2;
    assert_int_equal(credentials_check(credentials, &judge, &shown), CERTIFICATE_EXPIRED);
    judge.now_ms = NOW_MS;
    /* One that is only like it, another signer, another cluster; twice, as a failure is not kept.
     */
    uint8_t *const changed[] = {&ada.credentials[20], &ada.credentials[CERTIFICATE_BYTES - 1],
                                authority.key, authority.name};
    for (unsigned i = 0; i < 2 * 4; i++) {
        *changed[i / 2] ^= 1;
        assert_int_equal(credentials_check(credentials, &judge, &shown), CERTIFICATE_FOREIGN);
        *changed[i / 2] ^= 1;
    }
}

/* ---- when the cluster's key is changed ---- */

static enum certificate_flaw check_by(const struct identity *judging,
                                      const struct identity *identity, uint64_t now_ms)
{
    const struct credentials_judge judge = {.cluster = &judging->cluster, .now_ms = now_ms};
    struct certificate shown;
    return credentials_check(identity_credentials(identity), &judge, &shown);
}

#define UNTIL_MS (NOW_MS + 10u)

static void who_knows_one_of_the_keys_takes_the_other(void **state)
{
    (void)state;
    struct identity next = trust_next(&cluster, UNTIL_MS);
    struct identity next_issuer = trust_somebody(&next, CERTIFICATE_ISSUER, "backend", 0);
    const struct identity old[] = {trust_somebody(&cluster, CERTIFICATE_NODE, "node1", 0),
                                   trust_somebody(&issuer, CERTIFICATE_USER, "ada", 0)};
    const struct identity new[] = {trust_somebody(&next, CERTIFICATE_NODE, "node1", 0),
                                   trust_somebody(&next_issuer, CERTIFICATE_USER, "ada", 0)};
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(check_by(&cluster, &new[i], NOW_MS), CERTIFICATE_FLAWLESS);
        assert_int_equal(check_by(&next, &new[i], NOW_MS), CERTIFICATE_FLAWLESS);
        assert_int_equal(check_by(&next, &old[i], UNTIL_MS - 1), CERTIFICATE_FLAWLESS);
        assert_int_equal(check_by(&next, &old[i], UNTIL_MS), CERTIFICATE_OUTLIVED);
        assert_int_equal(check_by(&next, &new[i], UNTIL_MS), CERTIFICATE_FLAWLESS);
    }
}

static void however_often_it_is_changed_a_key_takes_those_beside_it_and_no_other(void **state)
{
    (void)state;
    struct identity keys[4] = {cluster};
    for (unsigned i = 1; i < 4; i++) {
        keys[i] = trust_next(&keys[i - 1], UNTIL_MS);
    }
    for (unsigned signer = 0; signer < 4; signer++) {
        const struct identity node = trust_somebody(&keys[signer], CERTIFICATE_NODE, "node1", 0);
        for (unsigned judge = 0; judge < 4; judge++) {
            const bool is_beside = signer <= judge + 1 && judge <= signer + 1;
            assert_int_equal(check_by(&keys[judge], &node, NOW_MS),
                             is_beside ? CERTIFICATE_FLAWLESS : CERTIFICATE_FOREIGN);
        }
    }
}

static void a_stolen_key_counts_at_once_no_more(void **state)
{
    (void)state;
    struct identity next = trust_next(&cluster, 0);
    struct identity old = trust_somebody(&cluster, CERTIFICATE_OPERATOR, "ops", 0);
    struct identity new = trust_somebody(&next, CERTIFICATE_OPERATOR, "ops", 0);
    assert_int_equal(check_by(&next, &old, NOW_MS), CERTIFICATE_FOREIGN);
    assert_int_equal(check_by(&next, &new, NOW_MS), CERTIFICATE_FLAWLESS);
    /* The thief makes a next key of his own. */
    const uint8_t seed[CERTIFY_SEED_BYTES] = {9};
    struct identity forged;
    certify_next(&cluster, seed, NOW_MS, UNTIL_MS, &forged);
    new = trust_somebody(&forged, CERTIFICATE_OPERATOR, "ops", 0);
    assert_int_equal(check_by(&next, &new, NOW_MS), CERTIFICATE_FOREIGN);
}

static void another_clusters_next_key_is_foreign(void **state)
{
    (void)state;
    struct identity next = trust_next(&other, UNTIL_MS);
    struct identity theirs = trust_somebody(&next, CERTIFICATE_NODE, "node1", 0);
    assert_int_equal(check_by(&cluster, &theirs, NOW_MS), CERTIFICATE_FOREIGN);
    /* Nor is a key somebody. */
    next = trust_next(&cluster, UNTIL_MS);
    assert_int_equal(check_by(&cluster, &next, NOW_MS), CERTIFICATE_EXCEEDED);
}

/* Who was revoked does not come back with it. */
static void certified_again_one_stays_who_he_was(void **state)
{
    (void)state;
    struct identity next = trust_next(&cluster, 0);
    struct identity all[] = {trust_somebody(&cluster, CERTIFICATE_NODE, "node1", 9000),
                             trust_somebody(&issuer, CERTIFICATE_USER, "ada", 9000)};
    for (unsigned i = 0; i < 2; i++) {
        struct certificate before, after;
        const struct credentials_judge judge = {.cluster = &next.cluster};
        assert_int_equal(check(&all[i], NOW_MS, &before), CERTIFICATE_FLAWLESS);
        assert_true(certify_again(&next, &cluster.cluster, &all[i]));
        assert_int_equal(credentials_check(identity_credentials(&all[i]), &judge, &after),
                         CERTIFICATE_FLAWLESS);
        assert_memory_equal(after.authority, next.cluster.key, sizeof after.authority);
        memcpy(after.authority, before.authority, sizeof after.authority);
        assert_memory_equal(&before, &after, sizeof before);
        assert_true(all[i].has_gossip == (i == 0));
    }
    struct identity theirs = trust_somebody(&other, CERTIFICATE_NODE, "node1", 0);
    assert_false(certify_again(&next, &cluster.cluster, &theirs));
}

static void who_may_not_sign_is_told(void **state)
{
    (void)state;
    const uint8_t seed[CERTIFY_SEED_BYTES] = {1};
    const struct certify_wish node = {.kind = CERTIFICATE_NODE, .name = slice_of_text("node1")};
    const struct certify_wish user = {.kind = CERTIFICATE_USER, .name = slice_of_text("ada")};
    struct identity service = trust_somebody(&cluster, CERTIFICATE_SERVICE, "bot", 0), made;
    assert_false(certify(&issuer, &node, seed, &made));
    assert_false(certify(&service, &user, seed, &made));
}

static void what_has_another_form_kind_or_length_is_malformed(void **state)
{
    (void)state;
    const struct identity node = trust_somebody(&cluster, CERTIFICATE_NODE, "node1", 0);
    static const uint8_t changes[][2] = {
        {0, 3}, {1, CERTIFICATE_NONE}, {1, CERTIFICATE_BACKUP + 1}};
    struct identity changed;
    struct certificate shown;
    for (unsigned i = 0; i < 3; i++) {
        changed = node;
        changed.credentials[changes[i][0]] = changes[i][1];
        assert_int_equal(check(&changed, NOW_MS, &shown), CERTIFICATE_MALFORMED);
    }
    changed = node;
    changed.credentials_bytes++;
    assert_int_equal(check(&changed, NOW_MS, &shown), CERTIFICATE_MALFORMED);
    changed = trust_somebody(&issuer, CERTIFICATE_USER, "ada", 0); /* a third is a next key's */
    memcpy(changed.credentials + 2 * CERTIFICATE_BYTES, issuer.credentials, CERTIFICATE_BYTES);
    changed.credentials_bytes = 3 * CERTIFICATE_BYTES;
    assert_int_equal(check(&changed, NOW_MS, &shown), CERTIFICATE_MALFORMED);
}

static void an_issuer_cannot_sign_beyond_its_keyspace(void **state)
{
    (void)state;
    const uint8_t seed[CERTIFY_SEED_BYTES] = {7};
    const struct certify_wish wish = {.kind = CERTIFICATE_ISSUER,
                                      .name = slice_of_text("login"),
                                      .issued_ms = 1000,
                                      .expires_ms = 9000,
                                      .scope = certificate_scope(slice_of_text("shop"))};
    struct identity limited;
    struct certificate shown;
    assert_int_equal(wish.scope,
                     UINT64_C(0x6c9fba77aee7)); /* as Python's hashlib.blake2b computes it */
    assert_true(certify(&cluster, &wish, seed, &limited));
    struct identity user = trust_somebody(&limited, CERTIFICATE_USER, "ada", 0);
    assert_int_equal(check(&user, NOW_MS, &shown), CERTIFICATE_FLAWLESS);
    assert_int_equal(shown.scope, wish.scope);
    assert_int_equal(shown.issuer_issued_ms, 1000);
    assert_int_equal(shown.expires_ms, 9000);
    shown.scope = certificate_scope(slice_of_text("chat"));
    certificate_sign(&shown, cluster.cluster.name, limited.signing, user.credentials);
    assert_int_equal(check(&user, NOW_MS, &shown), CERTIFICATE_EXCEEDED);
}

static void a_certificate_ends_with_its_issuers_at_the_latest(void **state)
{
    (void)state;
    static const struct {
        uint64_t own_ms, issuers_ms, ends_ms;
    } cases[] = {
        {0, 0, 0}, {0, 8000, 8000}, {7000, 0, 7000}, {7000, 8000, 7000}, {9000, 8000, 8000}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const struct identity by =
            trust_somebody(&cluster, CERTIFICATE_ISSUER, "by", cases[i].issuers_ms);
        const uint8_t seed[CERTIFY_SEED_BYTES] = {1};
        const struct certify_wish later = {.kind = CERTIFICATE_USER,
                                           .name = slice_of_text("ada"),
                                           .issued_ms = TRUST_ISSUED_MS + 500,
                                           .expires_ms = cases[i].own_ms};
        struct identity ada;
        struct certificate shown;
        assert_true(certify(&by, &later, seed, &ada));
        assert_int_equal(check(&ada, NOW_MS, &shown), CERTIFICATE_FLAWLESS);
        assert_int_equal(shown.expires_ms, cases[i].ends_ms);
        /* Each is revoked by its own time. */
        assert_int_equal(shown.issued_ms, later.issued_ms);
        assert_int_equal(shown.issuer_issued_ms, TRUST_ISSUED_MS);
    }
}

/* Connections that follow from the old key are closed when it counts no more. */
static void a_certificate_tells_from_which_known_key_it_follows(void **state)
{
    (void)state;
    const struct identity next = trust_next(&cluster, UNTIL_MS);
    const struct identity old = trust_somebody(&cluster, CERTIFICATE_NODE, "node1", 0);
    const struct identity new = trust_somebody(&next, CERTIFICATE_NODE, "node1", 0);
    const struct credentials_judge judge = {.cluster = &next.cluster};
    struct certificate shown;
    assert_int_equal(credentials_check(identity_credentials(&old), &judge, &shown),
                     CERTIFICATE_FLAWLESS);
    assert_memory_equal(shown.authority, cluster.cluster.key, sizeof shown.authority);
    assert_int_equal(check(&new, NOW_MS, &shown), CERTIFICATE_FLAWLESS);
    assert_memory_equal(shown.authority, cluster.cluster.key, sizeof shown.authority);
    const struct identity ada = trust_somebody(&issuer, CERTIFICATE_USER, "ada", 0);
    assert_int_equal(credentials_check(identity_credentials(&ada), &judge, &shown),
                     CERTIFICATE_FLAWLESS);
    assert_memory_equal(shown.authority, cluster.cluster.key, sizeof shown.authority);
    assert_true(authority_knows(&next.cluster, cluster.cluster.key));
    assert_false(authority_knows(&next.cluster, other.cluster.key));
}

static void a_node_that_is_certified_again_is_as_a_new_one_and_hears_the_old(void **state)
{
    (void)state;
    const struct identity next = trust_next(&cluster, UNTIL_MS);
    const struct identity old = trust_somebody(&cluster, CERTIFICATE_NODE, "node1", 0);
    const struct identity new = trust_somebody(&next, CERTIFICATE_NODE, "node1", 0);
    struct identity again = old;
    assert_true(certify_again(&next, &cluster.cluster, &again));
    assert_memory_equal(&again, &new, sizeof new);
    assert_memory_equal(new.gossiped, old.gossip, sizeof old.gossip);
    assert_memory_not_equal(new.gossip, old.gossip, sizeof old.gossip);
}

static void a_key_of_the_cluster_counts_whole_and_the_one_before_for_its_time(void **state)
{
    (void)state;
    struct authority next = trust_next(&cluster, UNTIL_MS).cluster;
    assert_true(authority_counts(&next, next.key, UNTIL_MS));
    assert_true(authority_counts(&next, next.before, UNTIL_MS - 1));
    assert_false(authority_counts(&next, next.before, UNTIL_MS));
    struct authority alike = next;
    alike.key[SIGNING_PUBLIC_BYTES - 1] ^= 1;
    assert_false(authority_knows(&next, alike.key) || authority_counts(&next, alike.key, 1));
    alike.before_until_ms = 0;
    assert_false(authority_knows(&alike, next.before));
}

static void the_old_key_vouches_for_the_next_until_it_ends_itself(void **state)
{
    (void)state;
    const struct identity next = trust_next(&cluster, UNTIL_MS);
    const struct identity new = trust_somebody(&next, CERTIFICATE_NODE, "node1", 0);
    const struct identity theirs = trust_somebody(&other, CERTIFICATE_NODE, "node1", 0);
    struct certificate own;
    assert_true(certificate_view(next.credentials, &own) && own.issued_ms == TRUST_ISSUED_MS);
    assert_int_equal(check_by(&cluster, &new, UNTIL_MS - 1), CERTIFICATE_FLAWLESS);
    assert_int_equal(check_by(&cluster, &new, UNTIL_MS), CERTIFICATE_EXPIRED);
    assert_int_equal(check_by(&next, &theirs, UNTIL_MS), CERTIFICATE_FOREIGN);
}

/* Nodes that were certified by different versions have to hear each other. */
static void the_key_of_gossip_follows_from_the_clusters_for_ever(void **state)
{
    (void)state;
    uint8_t key[NOISE_KEY_BYTES];
    crypto_generichash(key, sizeof key, (const uint8_t *)"columba gossip 1", 16, cluster.signing,
                       32);
    const struct identity node = trust_somebody(&cluster, CERTIFICATE_NODE, "node1", 0);
    assert_memory_equal(node.gossip, key, sizeof key);
}

static void each_flaw_and_kind_has_its_words(void **state)
{
    (void)state;
    static const char *const flaws[] = {[CERTIFICATE_MALFORMED] = "newer version",
                                        [CERTIFICATE_FOREIGN] = "not signed for this",
                                        [CERTIFICATE_EXPIRED] = "has expired",
                                        [CERTIFICATE_OUTLIVED] = "retired",
                                        [CERTIFICATE_EXCEEDED] = "may not sign"};
    static const char *const kinds[] = {
        [CERTIFICATE_NONE] = "nobody",         [CERTIFICATE_NODE] = "node",
        [CERTIFICATE_OPERATOR] = "operator",   [CERTIFICATE_SERVICE] = "service",
        [CERTIFICATE_USER] = "user",           [CERTIFICATE_ISSUER] = "issuer",
        [CERTIFICATE_AUTHORITY] = "authority", [CERTIFICATE_TOKEN] = "token"};
    for (unsigned i = 1; i < sizeof flaws / sizeof *flaws; i++) {
        assert_non_null(strstr(certificate_flaw_text(i), flaws[i]));
    }
    for (unsigned i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        assert_string_equal(certificate_kind_name(i), kinds[i]);
        assert_int_equal(certificate_kind_find(slice_of_text(kinds[i])),
                         i < CERTIFICATE_AUTHORITY ? i : 0);
    }
}

static void a_signature_that_is_remembered_is_not_verified_again(void **state)
{
    (void)state;
    const struct identity theirs = trust_somebody(&other, CERTIFICATE_NODE, "node1", 0);
    const struct slice key = slice_of(cluster.cluster.key, SIGNING_PUBLIC_BYTES);
    const struct slice parts[] = {identity_credentials(&theirs), key, key};
    struct memo memo = {.rows = (struct memo_row[MEMO_WAYS]){{.value = {0}}}, .count = MEMO_WAYS};
    const struct credentials_judge judge = {.cluster = &cluster.cluster, .memo = &memo};
    struct certificate shown;
    for (enum memo_purpose purpose = MEMO_SECRET; purpose <= MEMO_SIGNATURE; purpose++) {
        const struct memo_name name = memo_name_of(purpose, parts, 3);
        memo_keep(&memo, &name, key.data);
        assert_int_equal(credentials_check(parts[0], &judge, &shown) == CERTIFICATE_FLAWLESS,
                         purpose == MEMO_SIGNATURE);
    }
}

static void each_kind_gets_its_secrets_and_no_others(void **state)
{
    (void)state;
    const uint8_t seed[CERTIFY_SEED_BYTES] = {1};
    for (enum certificate_kind kind = CERTIFICATE_NODE; kind <= CERTIFICATE_TOKEN; kind++) {
        const struct certify_wish wish = {.kind = kind,
                                          .name = slice_of_text("ada"),
                                          .issued_ms = 1790123456789,
                                          .expires_ms = 1890123456789};
        const struct id subject =
            id_of_name(kind == CERTIFICATE_NODE ? ID_HOST : ID_USER, wish.name);
        struct identity made = cluster;
        struct certificate shown = {.is_issued = true};
        assert_int_equal(certify(&issuer, &wish, seed, &made),
                         kind == CERTIFICATE_USER || kind == CERTIFICATE_TOKEN);
        assert_true(certify(&cluster, &wish, seed, &made) &&
                    certificate_view(made.credentials, &shown));
        assert_true(shown.kind == kind && id_equal(&shown.subject, &subject) && !shown.is_issued);
        assert_true(shown.issued_ms == wish.issued_ms && shown.expires_ms == wish.expires_ms);
        assert_int_equal(made.has_key, kind != CERTIFICATE_ISSUER);
        assert_int_equal(made.has_signing, kind == CERTIFICATE_ISSUER);
        assert_int_equal(made.has_gossip, kind == CERTIFICATE_NODE);
        assert_int_equal(sodium_is_zero(made.signing, sizeof made.signing), !made.has_signing);
        assert_memory_equal(made.has_key ? made.pair.secret : made.signing, seed, sizeof seed);
        certify_public(&made, &made);
        assert_memory_equal(&made.cluster, &cluster.cluster, sizeof made.cluster);
        assert_false(made.has_key || made.has_signing || made.has_gossip ||
                     made.credentials_bytes > 0);
    }
}

static void of_a_stolen_key_nothing_is_carried_on(void **state)
{
    (void)state;
    const struct identity next = trust_next(&cluster, UNTIL_MS), sudden = trust_next(&next, 0);
    const struct identity by = trust_somebody(&next, CERTIFICATE_ISSUER, "backend", 0);
    struct identity all[] = {trust_somebody(&next, CERTIFICATE_NODE, "node1", 1),
                             trust_somebody(&by, CERTIFICATE_USER, "ada", 1)};
    for (unsigned i = 0; i < 2; i++) {
        assert_true(certify_again(&sudden, &next.cluster, &all[i]));
        assert_int_equal(all[i].credentials_bytes, (2 + i) * CERTIFICATE_BYTES);
        assert_int_equal(check_by(&sudden, &all[i], 0), CERTIFICATE_FLAWLESS);
        assert_int_equal(check_by(&next, &all[i], 0), CERTIFICATE_FLAWLESS);
        assert_true(sodium_is_zero(all[i].gossiped, NOISE_KEY_BYTES));
        assert_true(sodium_is_zero(all[i].cluster.before, SIGNING_PUBLIC_BYTES));
    }
}

static void each_of_three_is_judged_and_a_forged_one_is_foreign_however_old(void **state)
{
    (void)state;
    const struct identity next = trust_next(&cluster, UNTIL_MS);
    const struct identity by = trust_somebody(&next, CERTIFICATE_ISSUER, "backend", 0);
    const struct identity ada = trust_somebody(&by, CERTIFICATE_USER, "ada", NOW_MS);
    struct certificate shown = {0};
    assert_int_equal(check(&ada, NOW_MS, &shown), CERTIFICATE_EXPIRED);
    for (size_t at = 0; at < CREDENTIALS_MAX_BYTES; at += CERTIFICATE_BYTES) {
        struct identity changed = ada;
        changed.credentials[at + CERTIFICATE_BYTES - 1] ^= 1;
        assert_int_equal(check(&changed, NOW_MS, &shown), CERTIFICATE_FOREIGN);
        changed.credentials[at]++;
        assert_int_equal(check(&changed, NOW_MS, &shown), CERTIFICATE_MALFORMED);
    }
    assert_int_equal(shown.kind, CERTIFICATE_NONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_certificate_says_who_has_the_key),
        cmocka_unit_test(the_form_does_not_change),
        cmocka_unit_test(whatever_is_altered_is_noticed),
        cmocka_unit_test(another_clusters_do_not_count),
        cmocka_unit_test(a_certificate_ends),
        cmocka_unit_test(an_issuer_speaks_for_users_only),
        cmocka_unit_test(an_issuer_does_not_sign_for_nobody),
        cmocka_unit_test(only_signatures_are_remembered),
        cmocka_unit_test(who_may_not_sign_is_told),
        cmocka_unit_test(who_knows_one_of_the_keys_takes_the_other),
        cmocka_unit_test(however_often_it_is_changed_a_key_takes_those_beside_it_and_no_other),
        cmocka_unit_test(a_stolen_key_counts_at_once_no_more),
        cmocka_unit_test(another_clusters_next_key_is_foreign),
        cmocka_unit_test(certified_again_one_stays_who_he_was),
        cmocka_unit_test(what_has_another_form_kind_or_length_is_malformed),
        cmocka_unit_test(an_issuer_cannot_sign_beyond_its_keyspace),
        cmocka_unit_test(a_certificate_ends_with_its_issuers_at_the_latest),
        cmocka_unit_test(a_certificate_tells_from_which_known_key_it_follows),
        cmocka_unit_test(a_node_that_is_certified_again_is_as_a_new_one_and_hears_the_old),
        cmocka_unit_test(a_key_of_the_cluster_counts_whole_and_the_one_before_for_its_time),
        cmocka_unit_test(the_old_key_vouches_for_the_next_until_it_ends_itself),
        cmocka_unit_test(the_key_of_gossip_follows_from_the_clusters_for_ever),
        cmocka_unit_test(each_flaw_and_kind_has_its_words),
        cmocka_unit_test(a_signature_that_is_remembered_is_not_verified_again),
        cmocka_unit_test(each_kind_gets_its_secrets_and_no_others),
        cmocka_unit_test(of_a_stolen_key_nothing_is_carried_on),
        cmocka_unit_test(each_of_three_is_judged_and_a_forged_one_is_foreign_however_old),
    };
    return cmocka_run_group_tests(tests, setup, NULL);
}
