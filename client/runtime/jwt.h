/* A device's JSON Web Token (RFC 7519). Only the gateway verifies it. */
#ifndef COLUMBA_CLIENT_RUNTIME_JWT_H
#define COLUMBA_CLIENT_RUNTIME_JWT_H

#include "client/runtime/library.h"

struct jwt {
    char text[COLUMBA_JWT_MAX_BYTES + 1];
    char user[COLUMBA_NAME_MAX_BYTES + 1]; /* these two are "" without their claim */
    char device[COLUMBA_NAME_MAX_BYTES + 1];
};

/* Both ignore white space at the end, and return NULL or the problem. */
const char *jwt_parse(struct slice text, struct jwt *out_jwt);
const char *jwt_load(const char *path, struct jwt *out_jwt);
/* Whether a token that claims `claimed` (its `user` or `device`) can be for `name`. A gateway may
 * be set to take the name from any other claim. An absent name fits. */
bool jwt_may_name(const struct jwt *jwt, const char *claimed, const char *name);

#endif
