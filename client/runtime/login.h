/*
 * Logging in at a gateway (proto/tunnel.h), the same on every platform.
 *
 * Every connection logs in and gets a new certificate for the client's key, so renewing means
 * replacing the connection. That happens late in the tunnel's lifetime. If the JWT ends with the
 * tunnel, the client first asks the application for another one.
 *
 * The login also names the device, with a secret that proves the name, in case the JWT names only
 * the user. Both come from the options, or else from the device's files.
 *
 * Until the first reply, the client's identity has only a key. Its cluster key is zero, so it
 * trusts nobody. The first reply names the cluster, which open files must agree with.
 */
#ifndef COLUMBA_CLIENT_RUNTIME_LOGIN_H
#define COLUMBA_CLIENT_RUNTIME_LOGIN_H

#include "client/runtime/jwt.h"

#define LOGIN_URL_BYTES 1024U
#define LOGIN_PATH_BYTES 4096U

enum login_file { LOGIN_KEY_FILE, LOGIN_STORE };

/* Of the opened files; each text is "" before its file. */
struct login_owner {
    char user[COLUMBA_NAME_MAX_BYTES + 1];
    char device[COLUMBA_NAME_MAX_BYTES + 1];
    char keys_secret[COLUMBA_DEVICE_SECRET_MAX_BYTES + 1];
    char store_secret[COLUMBA_DEVICE_SECRET_MAX_BYTES + 1];
};

/* Empty texts are options that were not set. */
struct login_options {
    char url[LOGIN_URL_BYTES]; /* of the tunnel, with http:// or https:// */
    char host[CLIENT_HOST_MAX_BYTES + 1];
    uint16_t port;
    char ca_file[LOGIN_PATH_BYTES];
    char jwt_file[LOGIN_PATH_BYTES];
    struct jwt jwt;
    char device[COLUMBA_NAME_MAX_BYTES + 1];
    char secret[COLUMBA_DEVICE_SECRET_MAX_BYTES + 1];
};

struct client_login {
    struct columba_client *client;
    struct login_options options;
    struct login_owner owner;
    columba_jwt_callback callback;
    void *callback_user;
    struct alarm alarm; /* to renew, or to ask for a JWT */
    uint32_t ask_delay_ms;
    bool certifies;     /* false: the application supplied an identity */
    bool has_sent_jwt;  /* this one */
    bool ends_with_jwt; /* the tunnel that was opened last */
    bool needs_jwt;
    bool has_dialled;
    bool has_sent_login;
    bool was_rejected; /* since the last successful login */
};

void login_options_destroy(struct login_options *options);

/* Sets client->login and client->identity. `out_problem` has IDENTITY_PROBLEM_BYTES. */
enum columba_error login_create(struct columba_client *client,
                                const struct columba_options *options, char *out_problem);
void login_destroy(struct client_login *login);
/* If a JWT is needed, asks for it now and forgets the backoff. Accepts NULL. */
void login_hasten(struct client_login *login);

/* Under another device's certificate, the nodes would reject a store's whole queue. So check the
 * JWT before opening a file, and then set the owner for later JWTs. Both accept a NULL login. */
bool login_check_owner(const struct client_login *login, const char *user, const char *device,
                       struct columba_error_info *out_error);
/* `seed` is 32 random bytes that the file keeps for ever. The device's secret derives from them. */
void login_set_owner(struct client_login *login, const char *user, const char *device,
                     enum login_file file, struct slice seed);

/* Before each connection: how long to wait for the application's first JWT instead; 0: dial. */
uint32_t login_wait_ms(struct client_login *login);
/* Writes the login record, at most TUNNEL_RECORD_MAX_BYTES, and returns its size. */
size_t login_record(struct client_login *login, uint8_t *out);
/* False: the login has failed. An error that is not retryable is for client_rejected, with
 * retry_after_ms as its wait. */
bool login_replied(struct client_login *login, struct slice record,
                   struct columba_error_info *out_error);

#endif
