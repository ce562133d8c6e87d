/* A JSON Web Key Set (RFC 7517), read into keys. */
#ifndef COLUMBA_GATEWAY_PROVIDER_JWKS_H
#define COLUMBA_GATEWAY_PROVIDER_JWKS_H

#include "gateway/login/jws.h"

/* Skips keys that are not for a supported signature, as section 5 asks, so the set may be empty.
 * Returns the problem, or NULL. */
const char *jwks_parse(struct slice document, struct jws_set *out_set);

#endif
