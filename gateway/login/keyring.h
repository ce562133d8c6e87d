/* Every key and certificate that the gateway reads from files, at its start and at a reload. */
#ifndef COLUMBA_GATEWAY_KEYRING_H
#define COLUMBA_GATEWAY_KEYRING_H

#include "cli/tool.h"
#include "gateway/http/tls.h"
#include "gateway/login/jws.h"

#define KEYRING_TEXT_BYTES 1024U

/* NULL: the option was not given. */
struct key_files {
    char *algorithm;
    char **jwt;          /* ends with NULL */
    bool has_provider;   /* then `jwt` is optional, and has no default */
    bool is_for_signing; /* the keyring keeps the text of the first of `jwt` */
    char *tls_certificate;
    char *tls_key;
    char *issuer;
    const char *identity;
};

struct keyring {
    struct jws_keys jwt;
    char *jwt_secret; /* NULL unless it is for signing */
    struct tls *tls;  /* NULL: plain HTTP */
    char *identity;   /* NULL: none */
    char *issuer;     /* NULL: no keys are certified */
    enum tool_exit exit;
    char problem[KEYRING_TEXT_BYTES];
    char warning[KEYRING_TEXT_BYTES]; /* empty: none */
};

/* False: see `problem` and `exit`. The caller clears the keyring in any case. */
bool keyring_load(struct keyring *keyring, const struct key_files *files);
void keyring_clear(struct keyring *keyring);

#endif
