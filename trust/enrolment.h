/*
 * Enrolment by a token: an identity that can do one thing, once and soon, namely take a lasting one
 * that lies ready for its user. A line of text, to be sent, typed in or scanned:
 *
 *     columba-token-BASE64URL
 *
 *      0  u8   form, 1
 *      1  u8   how many certificates; 128 more: the cluster's key was changed, and 32 bytes more
 * follow the first 2  32   the cluster's first public key [, 32 the one that signs now] 34  32
 * secret key of the token's own 66       its credentials (trust/certificate.h), of the kind TOKEN
 *
 * What lies ready is sealed under a key that follows from the token's: the nodes, who keep it and
 * hand it out once, cannot open it.
 */
#ifndef COLUMBA_TRUST_ENROLMENT_H
#define COLUMBA_TRUST_ENROLMENT_H

#include "trust/identity.h"

#define ENROLMENT_BEGIN "columba-token-"
#define ENROLMENT_BYTES_MAX (2u + 3u * 32u + CREDENTIALS_MAX_BYTES)
/* With the NUL. */
#define ENROLMENT_TEXT_BYTES (sizeof ENROLMENT_BEGIN + (ENROLMENT_BYTES_MAX * 4u + 2u) / 3u)
#define ENROLMENT_SEAL_BYTES NOISE_TAG_BYTES
/* Of the register while something lies ready in it: written once, and not taken yet. */
#define ENROLMENT_REVISION 1u

/* out_text: ENROLMENT_TEXT_BYTES, terminated. */
void enrolment_format(const struct identity *token, char *out_text);
/* White space around it, and within it, is passed over. ERR_INVALID: out_problem
 * (IDENTITY_PROBLEM_BYTES) says what is wrong. */
enum columba_error enrolment_parse(struct slice text, struct identity *out_token,
                                   char *out_problem);
/* The text is a token, maybe a damaged one. */
bool enrolment_is_meant(struct slice text);
/* The identity is one that only a token gives. */
bool identity_is_token(const struct identity *identity);

/* What lies ready for it: ENROLMENT_SEAL_BYTES longer, and sealed once. */
void enrolment_seal(const struct identity *token, struct slice text, uint8_t *out);
/* False: it is none of the token's, or was altered. */
bool enrolment_open(const struct identity *token, struct slice sealed, uint8_t *out);

#endif
