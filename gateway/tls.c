#include "gateway/tls.h"

#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

static int credentials_parse(struct tls *tls)
{
    if (tls->chain == NULL || tls->key == NULL ||
        gnutls_certificate_allocate_credentials(&tls->credentials) < 0) {
        tls->credentials = NULL;
        return GNUTLS_E_MEMORY_ERROR;
    }
    const gnutls_datum_t chain = {(uint8_t *)tls->chain, (unsigned)strlen(tls->chain)};
    const gnutls_datum_t key = {(uint8_t *)tls->key, (unsigned)strlen(tls->key)};
    return gnutls_certificate_set_x509_key_mem(tls->credentials, &chain, &key, GNUTLS_X509_FMT_PEM);
}

const char *tls_create(const char *chain, const char *key, struct tls **out_tls)
{
    struct tls *tls = malloc(sizeof(*tls));
    if (tls == NULL) {
        return gnutls_strerror(GNUTLS_E_MEMORY_ERROR);
    }
    *tls = (struct tls){.chain = strdup(chain), .key = strdup(key), .references = 1};
    const int error = credentials_parse(tls);
    if (error < 0) {
        tls_release(tls);
        return gnutls_strerror(error);
    }
    *out_tls = tls;
    return NULL;
}

struct tls *tls_attach(struct tls *tls, gnutls_session_t session)
{
    COLUMBA_ASSERT(tls->references > 0);
    if (gnutls_credentials_set(session, GNUTLS_CRD_CERTIFICATE, tls->credentials) < 0) {
        return NULL;
    }
    tls->references++;
    return tls;
}

void tls_release(struct tls *tls)
{
    if (tls == NULL) {
        return;
    }
    COLUMBA_ASSERT(tls->references > 0);
    tls->references--;
    if (tls->references > 0) {
        return;
    }
    if (tls->credentials != NULL) {
        gnutls_certificate_free_credentials(tls->credentials);
    }
    if (tls->key != NULL) {
        sodium_memzero(tls->key, strlen(tls->key));
    }
    free(tls->chain);
    free(tls->key);
    free(tls);
}
