/* A certificate and its key. After a reload, it lives until its last connection closes. */
#ifndef COLUMBA_GATEWAY_TLS_H
#define COLUMBA_GATEWAY_TLS_H

#include <gnutls/gnutls.h>

struct tls {
    char *chain; /* PEM */
    char *key;
    gnutls_certificate_credentials_t credentials;
    size_t references;
};

/* Copies both texts. Returns the problem, or NULL. */
const char *tls_create(const char *chain, const char *key, struct tls **out_tls);
/* Before the session's handshake. Returns a new reference, or NULL without memory. */
struct tls *tls_attach(struct tls *tls, gnutls_session_t session);
/* Accepts NULL. */
void tls_release(struct tls *tls);

#endif
