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

#include "base/assert.h"
#include "base/error.h"
#include "trust/certificate.h"

/* A handshake looks at all of them. */
#define REVOKED_MAX 10000u
#define REVOKED_PROBLEM_BYTES 256u
/* The list's name beside an identity file. */
#define REVOKED_FILE "cluster.revoked"
/* Every WELCOME carries them. With more, the oldest revocations are left out. */
#define REVOKED_NODES_MAX 256u
#define REVOKED_NODE_BYTES (ID_BYTES + 8u)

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
/* Where the list of this identity file lies. `size`: at least the path's and REVOKED_FILE's. */
static inline void revoked_path_beside(const char *identity_path, char *out_path, size_t size)
{
    const char *slash = strrchr(identity_path, '/');
    const size_t folder = slash == NULL ? 0 : (size_t)(slash + 1 - identity_path);
    COLUMBA_ASSERT(folder + sizeof REVOKED_FILE <= size);
    memcpy(out_path, identity_path, folder);
    memcpy(out_path + folder, REVOKED_FILE, sizeof REVOKED_FILE);
}

/* The revoked nodes, as nodes tell them to clients: ([subject 16][revoked before, Unix ms, u64])*
 */
struct revoked_nodes {
    uint32_t count;
    uint8_t rows[REVOKED_NODES_MAX][REVOKED_NODE_BYTES];
};

static inline struct slice revoked_nodes_bytes(const struct revoked_nodes *nodes)
{
    return slice_of(nodes->rows, (size_t)nodes->count * REVOKED_NODE_BYTES);
}

void revoked_nodes_of(const struct revoked *revoked, struct revoked_nodes *out_nodes);
/* Adds such bytes. A revocation is never taken back, so a revoked node cannot deny its own. */
void revoked_nodes_merge(struct revoked_nodes *nodes, struct slice bytes);
/* Adds the nodes of a list's file, and skips its other lines. ERR_IO: see errno. */
enum columba_error revoked_nodes_load(struct revoked_nodes *nodes, const char *path);
bool revoked_nodes_include(const struct revoked_nodes *nodes,
                           const struct certificate *certificate);

#endif
