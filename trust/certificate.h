/*
 * Certificates: who has the key that a connection was made with, signed by the cluster's key, or by
 * an issuer whom the cluster's key has named.
 *
 *    0  u8   form, 1
 *    1  u8   kind
 *    2  16   subject: the id of the node's, user's, service's or operator's name
 *   18  32   its public key: X25519, an issuer's Ed25519
 *   50  u64  from when it is (Unix time, ms): those of a subject from before a time can be revoked
 *   58  u64  until when it is valid; 0: without end
 *   66  64   Ed25519 signature of CERTIFICATE_CONTEXT, the cluster's public key and the above
 *
 * Form 1 opens the default keyspace, and an operator's opens all. Form 2 has a scope: a 48-bit hash
 * of its one keyspace's name, or CERTIFICATE_SCOPE_ALL. The scope is stored
 * in bytes that form 1 leaves zero: 6 and 7 (the subject's keyspace number), 50 and 51, 58 and 59.
 *
 * Credentials are what is shown: one certificate, and behind it, where an issuer signed it, the
 * issuer's. While the cluster's key is being changed, last comes the new key's own, signed by the
 * old one: so who knows but the old one takes what the new one signs. There is no field that
 * chooses an algorithm.
 */
#ifndef COLUMBA_TRUST_CERTIFICATE_H
#define COLUMBA_TRUST_CERTIFICATE_H

#include "base/id.h"
#include "trust/noise/cipher.h"
#include "trust/noise/memo.h"
#include "trust/authority.h"

#define CERTIFICATE_BYTES 130u
#define CERTIFICATE_KEY_AT 18u
#define CERTIFICATE_CONTEXT "columba certificate 1"
#define CERTIFICATE_SCOPE_ALL ((UINT64_C(1) << 48) - 1)
#define CREDENTIALS_MAX_BYTES (3u * CERTIFICATE_BYTES)

/* X(NAME, number, name, what it may) */
#define CERTIFICATE_KINDS(X)                                                                       \
    X(NODE, 1, "node", "is a node of the cluster")                                                 \
    X(OPERATOR, 2, "operator", "administers the nodes, and may do all that a service may")         \
    X(SERVICE, 3, "service", "acts for every user, and imports")                                   \
    X(USER, 4, "user", "acts for one user")                                                        \
    X(ISSUER, 5, "issuer", "signs certificates of users")                                          \
    X(MONITOR, 8, "monitor", "runs the administrative commands that change nothing")               \
    X(BACKUP, 9, "backup", "may do what a monitor may, and makes snapshots and backups")

enum certificate_kind {
    CERTIFICATE_NONE = 0, /* nobody has said who it is */
#define X(name, number, text, may) CERTIFICATE_##name = number,
    CERTIFICATE_KINDS(X)
#undef X
    /* The cluster's next key, by the one before it (authority.h). Nobody is that by name. */
    CERTIFICATE_AUTHORITY = 6,
    CERTIFICATE_TOKEN = 7, /* takes what lies ready for the user (enrolment.h) */
};

struct certificate {
    enum certificate_kind kind;
    struct id subject;
    uint8_t key[NOISE_KEY_BYTES];
    uint64_t issued_ms;
    uint64_t expires_ms; /* once checked: or its issuer's, if that is earlier */
    uint64_t scope;      /* 0: the default keyspace. Once checked: or its issuer's one keyspace */
    /* Of whom an issuer has signed for. */
    bool is_issued;
    struct id issuer;
    uint64_t issuer_issued_ms;
    uint64_t issuer_scope;
    uint8_t authority[SIGNING_PUBLIC_BYTES]; /* the key of the cluster's that it follows from */
};

enum certificate_flaw {
    CERTIFICATE_FLAWLESS,
    CERTIFICATE_MALFORMED,
    CERTIFICATE_FOREIGN, /* another cluster's, or altered */
    CERTIFICATE_EXPIRED,
    CERTIFICATE_OUTLIVED, /* by a key that the cluster does not sign with any more */
    CERTIFICATE_EXCEEDED, /* its issuer may not sign such a one */
};

/* What it says, whoever has signed it. False: it has no form that is known here. */
bool certificate_view(const uint8_t *bytes, struct certificate *out_certificate);
/* `now_ms`: 0: the time is not known, and it has not. */
bool certificate_has_ended(const struct certificate *certificate, uint64_t now_ms);
/* Writes CERTIFICATE_BYTES. */
void certificate_sign(const struct certificate *certificate, const uint8_t *cluster_name,
                      const uint8_t *signing_secret, uint8_t *out);

struct credentials_judge {
    const struct authority *cluster;
    uint64_t now_ms; /* 0: the time is not known, and not judged */
    /* Of signatures that were right, or NULL. Nothing else is remembered: times, and whether the
     * signer still counts, are judged each time. */
    struct memo *memo;
};
enum certificate_flaw credentials_check(struct slice credentials,
                                        const struct credentials_judge *judge,
                                        struct certificate *out_certificate);
/* What it is, and what to do. */
const char *certificate_flaw_text(enum certificate_flaw flaw);
const char *certificate_kind_name(enum certificate_kind kind);
/* CERTIFICATE_NONE: there is no such kind. */
enum certificate_kind certificate_kind_find(struct slice name);
/* What limits a certificate to the keyspace of this name; never 0 or CERTIFICATE_SCOPE_ALL. */
uint64_t certificate_scope(struct slice keyspace);
/* Whether a checked certificate, and its issuer's, are valid in the keyspace of this name. */
bool certificate_opens(const struct certificate *certificate, struct slice keyspace,
                       bool is_default);
/* Whether it, or its issuer's, was issued for one named keyspace at or after `from_ms`, and before
 * `until_ms`. */
bool certificate_is_from(const struct certificate *certificate, uint64_t from_ms,
                         uint64_t until_ms);
/* The id that stands for a name. */
struct id certificate_subject(enum certificate_kind kind, struct slice name);

#endif
