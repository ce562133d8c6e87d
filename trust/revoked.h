/*
 * Who was shut out: a list of certificates that count no more, a line each.
 *
 *     KIND NAME TIME         operator ops 1766455200000
 *     KIND NAME TIME:KEY     user ada 1766455200000:8f2c…
 *
 * All certificates of this kind and name from before the time (Unix, ms) are revoked, and what an
 * issuer has signed goes with the issuer's own. One that is made later for the same name is good.
 * With a public key, in hexadecimal digits, it is only those for that key: one device's.
 */
#ifndef COLUMBA_TRUST_REVOKED_H
#define COLUMBA_TRUST_REVOKED_H

#include "base/error.h"
#include "trust/certificate.h"

/* A handshake looks at all of them. */
#define REVOKED_MAX 10000u
#define REVOKED_PROBLEM_BYTES 256u

struct revocation {
    enum certificate_kind kind;
    struct id subject;
    uint64_t before_ms;
    bool has_key;
    uint8_t key[NOISE_KEY_BYTES];
};

struct revoked {
    uint32_t count;
    struct revocation rows[REVOKED_MAX];
};

/* ERR_INVALID: out_problem (REVOKED_PROBLEM_BYTES) says which line; the list is as it was. */
enum columba_error revoked_parse(struct slice text, struct revoked *revoked, char *out_problem);
bool revoked_includes(const struct revoked *revoked, const struct certificate *certificate);

#endif
