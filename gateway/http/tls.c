#include "gateway/http/tls.h"

#include <gnutls/x509.h>
#include <sodium.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/assert.h"

#define KEY_ID_BYTES 32U

static bool ids_equal(gnutls_x509_crt_t certificate, gnutls_x509_privkey_t key)
{
    uint8_t certified[KEY_ID_BYTES];
    uint8_t held[KEY_ID_BYTES];
    size_t size = KEY_ID_BYTES;
    return gnutls_x509_crt_get_key_id(certificate, GNUTLS_KEYID_USE_SHA256, certified, &size) ==
               0 &&
           gnutls_x509_privkey_get_key_id(key, GNUTLS_KEYID_USE_SHA256, held, &size) == 0 &&
           memcmp(certified, held, size) == 0;
}

/* GnuTLS checks that an RSA or ECDSA key belongs to its certificate, but accepts any EdDSA key. */
static int pair_check(gnutls_certificate_credentials_t credentials)
{
    gnutls_x509_privkey_t key = NULL;
    gnutls_x509_crt_t leaf = NULL;
    gnutls_datum_t der;
    int error = GNUTLS_E_MEMORY_ERROR;
    if (gnutls_certificate_get_x509_key(credentials, 0, &key) == 0 &&
        gnutls_certificate_get_crt_raw(credentials, 0, 0, &der) == 0 &&
        gnutls_x509_crt_init(&leaf) == 0 &&
        gnutls_x509_crt_import(leaf, &der, GNUTLS_X509_FMT_DER) == 0) {
        const int type = gnutls_x509_privkey_get_pk_algorithm(key);
        const bool is_eddsa = type == GNUTLS_PK_EDDSA_ED25519 || type == GNUTLS_PK_EDDSA_ED448;
        error = is_eddsa && !ids_equal(leaf, key) ? GNUTLS_E_CERTIFICATE_KEY_MISMATCH : 0;
    }
    gnutls_x509_crt_deinit(leaf);
    gnutls_x509_privkey_deinit(key);
    return error;
}

static int credentials_parse(struct tls *tls)
{
    if (tls->chain == NULL || tls->key == NULL ||
        gnutls_certificate_allocate_credentials(&tls->credentials) < 0) {
        tls->credentials = NULL;
        return GNUTLS_E_MEMORY_ERROR;
    }
    const gnutls_datum_t chain = {(uint8_t *)tls->chain, (unsigned)strlen(tls->chain)};
    const gnutls_datum_t key = {(uint8_t *)tls->key, (unsigned)strlen(tls->key)};
    const int error =
        gnutls_certificate_set_x509_key_mem(tls->credentials, &chain, &key, GNUTLS_X509_FMT_PEM);
    return error < 0 ? error : pair_check(tls->credentials);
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
