/*
 * libcolumba_gateway: reaching a cluster through one public address, on networks that come and go.
 *
 *     columba_options_set_gateway(options, "https://chat.example.com");
 *     columba_options_set_jwt(options, jwt);
 *
 * The client opens a WebSocket to the gateway, logs in with the JWT, has a key certified, and
 * speaks the encrypted protocol to a node that the gateway chooses. Key and certificate stay in
 * memory and are renewed automatically. Include this header in addition to columba.h.
 */
#ifndef COLUMBA_GATEWAY_H
#define COLUMBA_GATEWAY_H

#include "columba.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- gateway: logging in with a URL and a JWT ------------------------------------------------- */

#define COLUMBA_JWT_MAX_BYTES 12288
/* A device's secret is random text of visible ASCII characters, such as a version 4 UUID. */
#define COLUMBA_DEVICE_SECRET_MIN_BYTES 22
#define COLUMBA_DEVICE_SECRET_MAX_BYTES 128

/* The gateway's base URL: https://, http://, wss:// or ws://. The client then ignores its contacts
 * and $COLUMBA_IDENTITY. If the options have an identity with a key, no key is certified. */
COLUMBA_API enum columba_error_code columba_options_set_gateway(struct columba_options *options,
                                                                const char *url);
/* Stores and key files also open with an expired JWT, or with none. */
COLUMBA_API enum columba_error_code columba_options_set_jwt(struct columba_options *options,
                                                            const char *jwt);
/* The file is read now and before each login, so another program can keep it fresh. */
COLUMBA_API enum columba_error_code columba_options_set_jwt_file(struct columba_options *options,
                                                                 const char *path);
/* Names the device for a JWT that names only the user. The first login binds the name to the
 * secret. A client that opens a store or key file needs no such call: the file has both. */
COLUMBA_API enum columba_error_code columba_options_set_device(struct columba_options *options,
                                                               const char *name,
                                                               const char *secret);
/* PEM certificates to trust for the gateway, instead of the system's. */
COLUMBA_API enum columba_error_code columba_options_set_ca_file(struct columba_options *options,
                                                                const char *path);

/* Replaces the JWT with another one for the same user and device. A client that is offline connects
 * at once. INVALID, and `out_error` (may be NULL) says why. */
COLUMBA_API enum columba_error_code columba_client_set_jwt(struct columba_client *client,
                                                           const char *jwt,
                                                           struct columba_error_info *out_error);

/* Runs inside columba_dispatch when the JWT is missing, rejected or about to expire. Answer with
 * columba_client_set_jwt, at once or later. It repeats after 1 s, doubling up to a minute, until
 * you do. NULL removes it. */
typedef void (*columba_jwt_callback)(struct columba_client *client, void *user);
COLUMBA_API void columba_client_set_jwt_callback(struct columba_client *client,
                                                 columba_jwt_callback callback, void *user);

/* The claims `sub` and `did` of the client's JWT, read offline and not verified; "" if absent.
 * columba_options_set_device overrides `did`. Valid until the next dispatch or
 * columba_client_set_jwt. */
COLUMBA_API const char *columba_client_user(const struct columba_client *client);
COLUMBA_API const char *columba_client_device(const struct columba_client *client);

/* --- network: load balancers and phones ------------------------------------------------------- */

/* The contacts are TCP load balancers: the client dials only them, and uses timings for slow links
 * and batteries. A gateway implies this. */
COLUMBA_API enum columba_error_code columba_options_set_single_address(
    struct columba_options *options);

/* Closes all connections and opens none until columba_client_resume. Calls fail with NO_NODE.
 * Stores and key files release their locks, and their calls fail with IN_USE. */
COLUMBA_API void columba_client_suspend(struct columba_client *client);
/* IN_USE: another process has one of the files, and the client stays suspended. `out_error` may be
 * NULL. Both calls may be repeated. */
COLUMBA_API enum columba_error_code columba_client_resume(struct columba_client *client,
                                                          struct columba_error_info *out_error);
/* Reconnects at once, unless the client is suspended. Calls in flight are retried. */
COLUMBA_API void columba_client_network_changed(struct columba_client *client);

/* --- JWTs: the backend's side ----------------------------------------------------------------- */

#define COLUMBA_JWT_TEXT_BYTES (COLUMBA_JWT_MAX_BYTES + 1)
#define COLUMBA_JWT_TTL_DEFAULT_S 900
#define COLUMBA_JWT_TTL_MAX_S 31622400 /* 366 days */

/* Only `user` is required. An empty text is INVALID. */
struct columba_jwt_claims {
    size_t size; /* 0, or sizeof */
    const char *user;
    const char *device; /* NULL: the client names its device */
    /* Only without `device`: when the user last authenticated, in Unix time. With 0, the token
     * cannot add a device for a user who has ever unlinked one. */
    uint64_t signed_in_ms;
    const char *const *audiences; /* NULL: "columba" */
    size_t audience_count;
    const char *issuer; /* NULL: none */
    uint32_t ttl_s;     /* 0: COLUMBA_JWT_TTL_DEFAULT_S */
    bool is_admin;      /* the scope columba:admin */
    bool is_backend;    /* the scope columba:backend */
};

/* Signs a JWT (RFC 7519) with HS256. `secret` is the text of the gateway's --jwt-key file, with or
 * without its final line break. It needs no client, and any thread may call it. INVALID, and
 * `out_error` (may be NULL) says why. */
COLUMBA_API enum columba_error_code columba_jwt_issue(const char *secret,
                                                      const struct columba_jwt_claims *claims,
                                                      char out_jwt[COLUMBA_JWT_TEXT_BYTES],
                                                      struct columba_error_info *out_error);

/* --- login: the gateway's side ---------------------------------------------------------------- */

#define COLUMBA_LOGIN_TTL_MAX_S 86400

struct columba_login {
    size_t size; /* 0, or sizeof */
    const char *user;
    const char *device;        /* NULL, without a request: only the user is checked */
    const char *jwt;           /* already verified; the request is signed over it */
    const char *request;       /* the device's certificate request; NULL: certify nothing */
    const char *issuer;        /* the text of an issuer's identity */
    uint32_t ttl_s;            /* of the certificate */
    const char *secret;        /* the name is bound to it; NULL: the device sent none */
    const char *former_secret; /* also proves the name, and is then replaced; may be NULL */
    /* When the user signed in, in Unix time. A device that is not linked yet fails with NOT_ALLOWED
     * if the user has unlinked another one since. 0: not checked. */
    uint64_t signed_in_ms;
    /* The JWT does not name the device. The login fails with UNLINKED if the name is bound to
     * another secret, or is that of a linked device without one. */
    bool is_named_by_client;
};

/* For a service: checks that the device is not unlinked, and certifies its key for that device
 * only. columba_future_identity has the certificate, or "". UNLINKED, INVALID, UNAVAILABLE. */
COLUMBA_API struct columba_future *columba_login_accept(struct columba_client *client,
                                                        const struct columba_login *login,
                                                        const struct columba_call *call);
/* After a successful columba_login_accept, else NULL: HOST:PORT of the node that served it, which
 * is a replica of the user where possible. The future owns the text. */
COLUMBA_API const char *columba_future_login_node(const struct columba_future *future);

#ifdef __cplusplus
}
#endif

#endif
