/* Who makes a call: the claims of its JSON Web Token (RFC 7519). */
#ifndef COLUMBA_GATEWAY_LOGIN_H
#define COLUMBA_GATEWAY_LOGIN_H

#include "base/log.h"
#include "gateway/login/jws.h"
#include "proto/jwt/backend_jwt.h"

struct claims {
    uint64_t expires_ms;
    /* When the user last authenticated, at least 1. It is 0 if the token's signer chose the device,
     * and so decides itself which devices a user may have. */
    uint64_t signed_in_ms;
    char user[COLUMBA_NAME_MAX_BYTES + 1];
    char device[COLUMBA_NAME_MAX_BYTES + 1]; /* "": none yet */
    bool is_named_by_client;
    bool is_admin;
};

/* A token must name one entry of each list. Lists end with NULL. */
struct login_rules {
    char **audiences;      /* NULL: the default */
    char **issuers;        /* NULL: not checked */
    char *user_claim;      /* NULL: sub */
    char *device_claim;    /* NULL: did */
    char *audience_claim;  /* NULL: aud */
    char *scope_claim;     /* NULL: scope and columba_scope, but not of a provider's token */
    char *auth_time_claim; /* NULL: auth_time or fva */
};

struct login_provider {
    struct jws_set set;
    /* Reports a token, by its hash, whose key the set lacks. True: a fetch may still bring it. */
    bool (*key_request)(struct login_provider *provider, uint64_t token);
};

struct login {
    const struct jws_keys *keys;
    struct login_rules rules;
    struct verified_token *cache;
    struct login_provider *provider; /* NULL: none */
    bool has_missed_sign_in;         /* a token had no time of its sign-in */
    bool has_warned;
};

/* Keys and lists must outlive the login. False: out of memory. */
bool login_init(struct login *login, const struct jws_keys *keys, struct login_rules rules);
/* After a change of the keys: every token is verified again. */
void login_forget(struct login *login);
void login_clear(struct login *login);
/* Checks an Authorization header, which may be NULL. The claims are valid until the next check.
 * NULL: see `status`; after UNAVAILABLE the same token may yet be accepted. */
const struct claims *login_check(struct login *login, const char *authorization, uint64_t unix_ms,
                                 struct status *status);
/* Logs, once, that a token has been accepted which cannot add a device after an unlink. */
void login_warn(struct login *login, struct log *log);
/* Gives a copy of a token's claims its device: the one that the client names, or with "" the
 * token's. The cluster has yet to check the secret, which may be "" too. False: see `status`. */
bool login_choose_device(const struct login *login, struct claims *claims, const char *name,
                         const char *secret, struct status *status);
/* Checks that the header has a backend's token, which need not name a user or device. */
bool login_check_backend(struct login *login, const char *authorization, uint64_t unix_ms,
                         struct status *status);

#endif
