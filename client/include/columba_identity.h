/*
 * libcolumba_identity: identities for the users of an application.
 *
 * columba.h brings this part of it along.
 */
#ifndef COLUMBA_H
#include "columba.h" /* and, at its end, this one */
#elif !defined(COLUMBA_IDENTITY_H)
#define COLUMBA_IDENTITY_H

#ifdef __cplusplus
extern "C" {
#endif

/* --- identity: who the application's users are ------------------------------------------------ */

/* A device makes a key, and the application's server, which knows by its own login whose device it
 * is, certifies it. The secret never leaves the device:
 *
 *     device   columba_identity_key(secret, public)
 *              … sends `public` with its login …
 *     server   columba_identity_certify(&(struct columba_identity_wish){.issuer = issuer,
 *                  .user = "ada", .public_key = public, .days = 30}, certified)
 *     device   certified and secret, one behind the other, are its identity's text:
 *              columba_options_set_identity
 *
 * `issuer` is the text of a file that `columbactl keys issuer` has made (docs/how-to/keys.md). */
#define COLUMBA_IDENTITY_TEXT_BYTES 4096
#define COLUMBA_IDENTITY_SECRET_BYTES 80
#define COLUMBA_IDENTITY_PUBLIC_BYTES 65

struct columba_identity_wish {
    size_t size;            /* 0, or sizeof */
    const char *issuer;     /* who certifies, and its secret */
    const char *user;       /* whose the key is */
    const char *public_key; /* what columba_identity_key has made of it */
    uint32_t days;          /* how long; 0: without end */
};

/* Both end with a NUL. INTERNAL: there is no randomness. */
COLUMBA_API enum columba_error_code columba_identity_key(
    char out_secret[COLUMBA_IDENTITY_SECRET_BYTES], char out_public[COLUMBA_IDENTITY_PUBLIC_BYTES]);
/* INVALID: the issuer is none, or the public key or the name; out_text says so. */
COLUMBA_API enum columba_error_code columba_identity_certify(
    const struct columba_identity_wish *wish, char out_text[COLUMBA_IDENTITY_TEXT_BYTES]);

/* Gives a client a renewed identity: the text of one for the same name and cluster. The client
 * reconnects; its sessions, stores and queued messages go on. Call it before the old one expires,
 * or when a call fails with UNTRUSTED. INVALID, and `out_error` (may be NULL) says why. */
COLUMBA_API enum columba_error_code columba_client_set_identity(
    struct columba_client *client, const char *text, struct columba_error_info *out_error);

/* For somebody who cannot send a key there is a token: a line of text that is good for one
 * identity, once and soon, whichever node is asked:
 *
 *     server   columba_token(client, &(struct columba_token_wish){.issuer = issuer,
 *                  .user = "ada"}, NULL)
 *              with a service's client; the token is the future's identity
 *              … sends it to ada, or shows it as a QR code …
 *     device   columba_options_set_identity(options, token), and with a client made of these
 *              columba_token_use(client, "ada", NULL)   the future's identity is to be kept */
struct columba_token_wish {
    size_t size;        /* 0, or sizeof */
    const char *issuer; /* as above */
    const char *user;
    uint32_t minutes; /* how long the token can be used; 0: 15 */
    uint32_t days;    /* how long the identity is valid; 0: without end */
};

/* Besides the errors of columba_cas: INVALID: the issuer is none, or the name. */
COLUMBA_API struct columba_future *columba_token(struct columba_client *client,
                                                 const struct columba_token_wish *wish,
                                                 const struct columba_call *call);
/* `user`: whose it has to be; NULL: anybody's. NOT_FOUND: it was used before. INVALID: the client
 * has no token, or it is for another user. UNTRUSTED: its time is over. NO_NODE, whose text says
 * why: also where it is of another cluster. */
COLUMBA_API struct columba_future *columba_token_use(struct columba_client *client,
                                                     const char *user,
                                                     const struct columba_call *call);
/* Of one of these two that is done; NULL otherwise. A secret: it is wiped with the future. */
COLUMBA_API const char *columba_future_identity(const struct columba_future *future);
/* Of a columba_token that is done; NULL otherwise: the public key of the identity that lies ready,
 * which the future owns. Keep it: by it this one device can be revoked. */
COLUMBA_API const char *columba_future_public_key(const struct columba_future *future);

#ifdef __cplusplus
}
#endif

#endif
