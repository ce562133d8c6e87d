#include "trust/certificate.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/cursor.h"

#define FORM 1u
#define SCOPED_FORM 2u
#define SCOPE_BYTES 6u
#define BODY_BYTES (CERTIFICATE_BYTES - crypto_sign_BYTES)
#define CONTEXT_BYTES (sizeof CERTIFICATE_CONTEXT - 1)
#define SIGNED_BYTES (CONTEXT_BYTES + SIGNING_PUBLIC_BYTES + BODY_BYTES)

_Static_assert(BODY_BYTES == 66, "the form as described");
_Static_assert(SIGNING_PUBLIC_BYTES == crypto_sign_PUBLICKEYBYTES &&
                   SIGNING_SECRET_BYTES == crypto_sign_SECRETKEYBYTES,
               "the keys that libsodium takes");

static const uint8_t scope_offsets[SCOPE_BYTES] = {
    2 + ID_KEYSPACE_OFFSET, 3 + ID_KEYSPACE_OFFSET, 50, 51, 58, 59};

static void signed_make(const uint8_t *cluster_name, const uint8_t *body, uint8_t *out)
{
    struct writer writer = writer_of(out, SIGNED_BYTES);
    writer_bytes(&writer, slice_of(CERTIFICATE_CONTEXT, CONTEXT_BYTES));
    writer_bytes(&writer, slice_of(cluster_name, SIGNING_PUBLIC_BYTES));
    writer_bytes(&writer, slice_of(body, BODY_BYTES));
    COLUMBA_ASSERT(!writer.failed && writer.at == writer.end);
}

void certificate_sign(const struct certificate *certificate, const uint8_t *cluster_name,
                      const uint8_t *signing_secret, uint8_t *out)
{
    uint8_t signed_bytes[SIGNED_BYTES];
    struct writer writer = writer_of(out, BODY_BYTES);
    writer_u8(&writer, certificate->scope == 0 ? FORM : SCOPED_FORM);
    writer_u8(&writer, (uint8_t)certificate->kind);
    writer_id(&writer, &certificate->subject);
    writer_bytes(&writer, slice_of(certificate->key, sizeof certificate->key));
    writer_u64(&writer, certificate->issued_ms);
    writer_u64(&writer, certificate->expires_ms);
    COLUMBA_ASSERT(!writer.failed && writer.at == writer.end);
    for (unsigned i = 0; i < SCOPE_BYTES && certificate->scope != 0; i++) {
        COLUMBA_ASSERT(out[scope_offsets[i]] == 0);
        out[scope_offsets[i]] = (uint8_t)(certificate->scope >> (8 * i));
    }
    signed_make(cluster_name, out, signed_bytes);
    crypto_sign_detached(out + BODY_BYTES, NULL, signed_bytes, sizeof signed_bytes, signing_secret);
}

static bool kind_is_known(uint8_t kind)
{
    return kind >= CERTIFICATE_NODE && kind <= CERTIFICATE_BACKUP;
}

bool certificate_view(const uint8_t *bytes, struct certificate *out_certificate)
{
    uint8_t body[BODY_BYTES];
    uint64_t scope = 0;
    memcpy(body, bytes, sizeof body);
    for (unsigned i = 0; i < SCOPE_BYTES && body[0] == SCOPED_FORM; i++) {
        scope |= (uint64_t)body[scope_offsets[i]] << (8 * i);
        body[scope_offsets[i]] = 0;
    }
    struct reader reader = reader_of(slice_of(body, sizeof body));
    uint8_t form = reader_u8(&reader);
    uint8_t kind = reader_u8(&reader);
    if (form != (scope == 0 ? FORM : SCOPED_FORM) || !kind_is_known(kind)) {
        return false;
    }
    *out_certificate = (struct certificate){.kind = (enum certificate_kind)kind, .scope = scope};
    out_certificate->subject = reader_id(&reader);
    memcpy(out_certificate->key, reader_bytes(&reader, sizeof out_certificate->key).data,
           sizeof out_certificate->key);
    out_certificate->issued_ms = reader_u64(&reader);
    out_certificate->expires_ms = reader_u64(&reader);
    return true;
}

bool certificate_has_ended(const struct certificate *certificate, uint64_t now_ms)
{
    return certificate->expires_ms != 0 && certificate->expires_ms <= now_ms;
}

/* ---- one certificate ---- */

static bool signature_is_right(const uint8_t *bytes, const uint8_t *signer_public,
                               const struct credentials_judge *judge)
{
    const struct slice all[] = {slice_of(bytes, CERTIFICATE_BYTES),
                                slice_of(judge->cluster->name, SIGNING_PUBLIC_BYTES),
                                slice_of(signer_public, SIGNING_PUBLIC_BYTES)};
    const struct memo_name name = memo_name_of(MEMO_SIGNATURE, all, 3);
    uint8_t signed_bytes[SIGNED_BYTES];
    if (memo_find(judge->memo, &name) != NULL) {
        return true;
    }
    signed_make(judge->cluster->name, bytes, signed_bytes);
    if (crypto_sign_verify_detached(bytes + BODY_BYTES, signed_bytes, sizeof signed_bytes,
                                    signer_public) != 0) {
        return false;
    }
    memo_keep(judge->memo, &name, signer_public);
    return true;
}

static enum certificate_flaw certificate_read(const uint8_t *bytes, uint64_t now_ms,
                                              struct certificate *out)
{
    if (!certificate_view(bytes, out)) {
        return CERTIFICATE_MALFORMED;
    }
    /* One from the future is none the worse: some clock is wrong, and others judge that. */
    return certificate_has_ended(out, now_ms) ? CERTIFICATE_EXPIRED : CERTIFICATE_FLAWLESS;
}

/* A forged one is foreign, whatever it says of its time. */
static enum certificate_flaw certificate_check(const uint8_t *bytes, const uint8_t *signer_public,
                                               const struct credentials_judge *judge,
                                               struct certificate *out)
{
    enum certificate_flaw flaw = certificate_read(bytes, judge->now_ms, out);
    return flaw == CERTIFICATE_MALFORMED || signature_is_right(bytes, signer_public, judge)
               ? flaw
               : CERTIFICATE_FOREIGN;
}

/* ---- one that the cluster's key has signed ---- */

static void authority_note(struct certificate *certificate, const uint8_t *key)
{
    memcpy(certificate->authority, key, sizeof certificate->authority);
}

static enum certificate_flaw known_check(const uint8_t *bytes,
                                         const struct credentials_judge *judge,
                                         struct certificate *out)
{
    const struct authority *cluster = judge->cluster;
    enum certificate_flaw flaw = certificate_check(bytes, cluster->key, judge, out);
    authority_note(out, cluster->key);
    if (flaw != CERTIFICATE_FOREIGN || cluster->before_until_ms == 0) {
        return flaw;
    }
    flaw = certificate_check(bytes, cluster->before, judge, out);
    authority_note(out, cluster->before);
    return flaw == CERTIFICATE_FOREIGN || authority_counts(cluster, cluster->before, judge->now_ms)
               ? flaw
               : CERTIFICATE_OUTLIVED;
}

/* `next`: the certificate of a newer key of the cluster's, which may not be known here yet. */
static enum certificate_flaw own_check(const uint8_t *bytes, const uint8_t *next,
                                       const struct credentials_judge *judge,
                                       struct certificate *out)
{
    struct certificate authority;
    if (next == NULL ||
        (certificate_view(next, &authority) && authority_knows(judge->cluster, authority.key))) {
        return known_check(bytes, judge, out);
    }
    enum certificate_flaw flaw = known_check(next, judge, &authority);
    if (flaw == CERTIFICATE_FLAWLESS) {
        flaw = certificate_check(bytes, authority.key, judge, out);
        authority_note(out, authority.authority);
    }
    return flaw;
}

/* ---- credentials ---- */

struct chain {
    const uint8_t *shown;
    const uint8_t *issuer; /* NULL: the cluster's key has signed it */
    const uint8_t *next;
};

static bool chain_find(struct slice credentials, struct chain *out)
{
    size_t count = credentials.size / CERTIFICATE_BYTES;
    struct certificate last;
    if (credentials.size % CERTIFICATE_BYTES != 0 || count == 0 ||
        credentials.size > CREDENTIALS_MAX_BYTES) {
        return false;
    }
    *out = (struct chain){.shown = credentials.data};
    const uint8_t *at = credentials.data + (count - 1) * CERTIFICATE_BYTES;
    if (count > 1 && certificate_view(at, &last) && last.kind == CERTIFICATE_AUTHORITY) {
        out->next = at;
        count--;
    }
    out->issuer = count > 1 ? credentials.data + CERTIFICATE_BYTES : NULL;
    return count <= 2;
}

/* To a node the id of nobody, in whichever keyspace, is one who speaks for all users. */
static bool is_for_one_user(const struct certificate *certificate)
{
    struct id user = certificate->subject;
    id_keyspace_set(&user, 0);
    return (certificate->kind == CERTIFICATE_USER || certificate->kind == CERTIFICATE_TOKEN) &&
           !id_is_zero(&user);
}

static bool scope_is_named(uint64_t scope)
{
    return scope != 0 && scope != CERTIFICATE_SCOPE_ALL;
}

static enum certificate_flaw issued_check(const struct chain *chain,
                                          const struct credentials_judge *judge,
                                          struct certificate *out)
{
    struct certificate issuer;
    enum certificate_flaw flaw = own_check(chain->issuer, chain->next, judge, &issuer);
    if (flaw != CERTIFICATE_FLAWLESS) {
        return flaw;
    }
    if (issuer.kind != CERTIFICATE_ISSUER) {
        return CERTIFICATE_EXCEEDED;
    }
    flaw = certificate_check(chain->shown, issuer.key, judge, out);
    if (flaw != CERTIFICATE_FLAWLESS) {
        return flaw;
    }
    if (scope_is_named(issuer.scope)) {
        if (out->scope != 0 && out->scope != issuer.scope) {
            return CERTIFICATE_EXCEEDED;
        }
        out->scope = issuer.scope;
    }
    out->issuer_scope = issuer.scope;
    out->is_issued = true;
    out->issuer = issuer.subject;
    out->issuer_issued_ms = issuer.issued_ms;
    if (out->expires_ms == 0 || certificate_has_ended(&issuer, out->expires_ms)) {
        out->expires_ms = issuer.expires_ms;
    }
    authority_note(out, issuer.authority);
    return is_for_one_user(out) ? CERTIFICATE_FLAWLESS : CERTIFICATE_EXCEEDED;
}

enum certificate_flaw credentials_check(struct slice credentials,
                                        const struct credentials_judge *judge,
                                        struct certificate *out_certificate)
{
    struct certificate found;
    struct chain chain;
    if (!chain_find(credentials, &chain)) {
        return CERTIFICATE_MALFORMED;
    }
    enum certificate_flaw flaw = chain.issuer == NULL
                                     ? own_check(chain.shown, chain.next, judge, &found)
                                     : issued_check(&chain, judge, &found);
    if (flaw == CERTIFICATE_FLAWLESS && found.kind == CERTIFICATE_AUTHORITY) {
        flaw = CERTIFICATE_EXCEEDED;
    }
    if (flaw == CERTIFICATE_FLAWLESS) {
        *out_certificate = found;
    }
    return flaw;
}

const char *certificate_flaw_text(enum certificate_flaw flaw)
{
    switch (flaw) {
    case CERTIFICATE_FLAWLESS:
        return "";
    case CERTIFICATE_MALFORMED:
        return "the certificate has an unknown format: is it from a newer version?";
    case CERTIFICATE_FOREIGN:
        return "the certificate was not signed for this cluster, or was altered";
    case CERTIFICATE_EXPIRED:
        return "the certificate has expired: have a new one issued";
    case CERTIFICATE_OUTLIVED:
        return "the certificate was signed by a retired cluster key: have a new one issued";
    case CERTIFICATE_EXCEEDED:
        return "the certificate's issuer may not sign this kind of certificate";
    }
    return "";
}

const char *certificate_kind_name(enum certificate_kind kind)
{
    switch (kind) {
    case CERTIFICATE_NONE:
        return "nobody";
#define X(name, number, text, may)                                                                 \
    case CERTIFICATE_##name:                                                                       \
        return text;
        CERTIFICATE_KINDS(X)
#undef X
    case CERTIFICATE_AUTHORITY:
        return "authority";
    case CERTIFICATE_TOKEN:
        return "token";
    }
    return "";
}

enum certificate_kind certificate_kind_find(struct slice name)
{
#define X(kind, number, text, may)                                                                 \
    if (slice_equal(name, slice_of_text(text))) {                                                  \
        return CERTIFICATE_##kind;                                                                 \
    }
    CERTIFICATE_KINDS(X)
#undef X
    return CERTIFICATE_NONE;
}

uint64_t certificate_scope(struct slice keyspace)
{
    static const char context[] = "columba certificate scope 1";
    uint8_t hash[crypto_generichash_BYTES_MIN];
    crypto_generichash(hash, sizeof hash, keyspace.data, keyspace.size, (const uint8_t *)context,
                       sizeof context - 1);
    const uint64_t scope = bytes_get_u64_be(hash) >> (64 - 8 * SCOPE_BYTES);
    return scope_is_named(scope) ? scope : 1;
}

static bool scope_opens(uint64_t scope, struct slice keyspace, bool is_default)
{
    return scope_is_named(scope) ? scope == certificate_scope(keyspace)
                                 : scope == CERTIFICATE_SCOPE_ALL || is_default;
}

bool certificate_opens(const struct certificate *certificate, struct slice keyspace,
                       bool is_default)
{
    return certificate->kind == CERTIFICATE_OPERATOR ||
           (scope_opens(certificate->scope, keyspace, is_default) &&
            (!certificate->is_issued ||
             scope_opens(certificate->issuer_scope, keyspace, is_default)));
}

bool certificate_is_from(const struct certificate *certificate, uint64_t from_ms, uint64_t until_ms)
{
    return (scope_is_named(certificate->scope) && certificate->issued_ms >= from_ms &&
            certificate->issued_ms < until_ms) ||
           (scope_is_named(certificate->issuer_scope) && certificate->issuer_issued_ms >= from_ms &&
            certificate->issuer_issued_ms < until_ms);
}

struct id certificate_subject(enum certificate_kind kind, struct slice name)
{
    return id_of_name(kind == CERTIFICATE_NODE ? ID_HOST : ID_USER, name);
}
