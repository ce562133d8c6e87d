/*
 * What the gateway and a backend that signs its JWTs (RFC 7519) agree on: the values of the claims,
 * which bytes of a key file are the secret, and the signed form, HS256 (RFC 7515 and 7518).
 */
#ifndef COLUMBA_PROTO_JWT_BACKEND_JWT_H
#define COLUMBA_PROTO_JWT_BACKEND_JWT_H

#include "base/slice.h"

#define AUDIENCE_DEFAULT "columba"
#define LOGIN_ADMIN_SCOPE "columba:admin"
#define LOGIN_BACKEND_SCOPE "columba:backend"

#define BACKEND_JWT_MAX_BYTES 12288U
/* Fits in base64, beside the header and the signature. */
#define BACKEND_JWT_PAYLOAD_MAX_BYTES 8192U

#define BACKEND_JWT_PUBLIC_KEY                                                                     \
    "this is a public key or certificate, not an HS256 secret; use a PEM public key with "         \
    "--jwt-algorithm"

/* Finds the secret in the content of a key file. Returns the problem, or NULL. */
const char *backend_jwt_secret_read(struct slice file, struct slice *out_secret);
/* The secret is one that backend_jwt_secret_read has found, and the payload is JSON. */
void backend_jwt_sign(struct slice secret, struct slice payload,
                      char out_jwt[BACKEND_JWT_MAX_BYTES]);

#endif
