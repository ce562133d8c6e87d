/*
 * Identities: whom to trust, and who one is. They lie in small text files, a word and hexadecimal
 * digits a line, lines with # are for people:
 *
 *     cluster      the cluster's first public key: nodes show certificates that follow from it
 *     signer       the one that signs now, if it is another (trust/authority.h) …
 *     before       … the one that did before, and until when that counts
 *     certificate  who this is; without one, nobody in particular
 *     issuer       the certificate of whom it was signed by, if that is not known everywhere
 *     authority    the same of whom that one was signed by
 *     key          the secret key to it
 *     gossip       nodes only: what packets between them are sealed with
 *     gossiped     the same before the cluster's key was changed
 *     signing      the cluster's own secret key, or an issuer's: it makes certificates
 *
 * A file with nothing but `cluster` holds no secret. All others are to be kept like passwords.
 */
#ifndef COLUMBA_TRUST_IDENTITY_H
#define COLUMBA_TRUST_IDENTITY_H

#include "base/error.h"
#include "trust/noise/handshake.h"
#include "trust/certificate.h"

/* Every line there is, and comments. */
#define IDENTITY_FILE_MAX_BYTES 4096u
#define IDENTITY_PROBLEM_BYTES 512u

struct identity {
    struct authority cluster;
    struct noise_pair pair; /* of `key`; where there is none, zero */
    uint8_t credentials[CREDENTIALS_MAX_BYTES];
    size_t credentials_bytes;
    uint8_t gossip[NOISE_KEY_BYTES];
    uint8_t gossiped[NOISE_KEY_BYTES]; /* while the key before counts */
    uint8_t signing[SIGNING_SECRET_BYTES];
    bool has_key;
    bool has_gossip;
    bool has_signing;
};

/* ERR_INVALID: out_problem (IDENTITY_PROBLEM_BYTES) says what is wrong. */
enum columba_error identity_parse(struct slice text, struct identity *out_identity,
                                  char *out_problem);
/* The same from a file; ERR_IO too. */
enum columba_error identity_load(const char *path, struct identity *out_identity,
                                 char *out_problem);
/* The same, also of a certificate whose key is on a device: for who certifies. */
enum columba_error identity_load_certified(const char *path, struct identity *out_identity,
                                           char *out_problem);
/* For a file; `comment` is its first line. out_text: IDENTITY_FILE_MAX_BYTES, terminated. */
void identity_format(const struct identity *identity, const char *comment, char *out_text);
void identity_wipe(struct identity *identity);

static inline struct slice identity_credentials(const struct identity *identity)
{
    return slice_of(identity->credentials, identity->credentials_bytes);
}

#endif
