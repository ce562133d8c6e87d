#include "client/runtime/login.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "client/core/text.h"
#include "client/runtime/held_files.h"
#include "proto/tunnel.h"
#include "trust/key_request.h"

#define ASK_MIN_MS 1000U
#define ASK_MAX_MS 60000U
/* How long calls wait for the application to replace a rejected JWT. */
#define JWT_WAIT_MS 5000U
/* Keeps JWTs that expire at once from making the client spin. */
#define RENEW_MIN_MS 500U

_Static_assert(COLUMBA_JWT_MAX_BYTES + KEY_REQUEST_TEXT_BYTES + sizeof(struct login_owner) + 8 <
                   TUNNEL_RECORD_MAX_BYTES,
               "any login fits");
_Static_assert(COLUMBA_DEVICE_SECRET_MIN_BYTES == TUNNEL_SECRET_MIN_BYTES &&
                   COLUMBA_DEVICE_SECRET_MAX_BYTES == TUNNEL_SECRET_MAX_BYTES,
               "the public limits are those of the login");

/* ---- the JWT ---- */

static bool jwt_fits(const struct client_login *login, const struct jwt *jwt, const char *user,
                     const char *device)
{
    return !login->certifies ||
           (jwt_may_name(jwt, jwt->user, user) && jwt_may_name(jwt, jwt->device, device));
}

bool login_check_owner(const struct client_login *login, const char *user, const char *device,
                       struct columba_error_info *out_error)
{
    const char *named = login != NULL ? login->options.device : "";
    if (*named != '\0' && device != NULL && strcmp(named, device) != 0) {
        error_fill(out_error, ERR_INVALID, "the client's options name the device '%s', not '%s'",
                   named, device);
        return false;
    }
    if (login == NULL || jwt_fits(login, &login->options.jwt, user, device)) {
        return true;
    }
    error_fill(out_error, ERR_INVALID,
               "the JWT is for the user '%s' and the device '%s': use these names, or another JWT",
               login->options.jwt.user, login->options.jwt.device);
    return false;
}

/* One-way, because the gateway sees the secret, and a key file's seed also signs. */
static void secret_derive(struct slice seed, char out_secret[COLUMBA_DEVICE_SECRET_MAX_BYTES + 1])
{
    static const char purpose[] = "columba device secret 1";
    uint8_t secret[crypto_generichash_BYTES];
    COLUMBA_ASSERT(seed.size == crypto_generichash_KEYBYTES);
    crypto_generichash(secret, sizeof(secret), (const uint8_t *)purpose, strlen(purpose), seed.data,
                       seed.size);
    sodium_bin2hex(out_secret, COLUMBA_DEVICE_SECRET_MAX_BYTES + 1, secret, sizeof(secret));
    sodium_memzero(secret, sizeof(secret));
}

void login_set_owner(struct client_login *login, const char *user, const char *device,
                     enum login_file file, struct slice seed)
{
    COLUMBA_ASSERT(user != NULL && device != NULL);
    if (login == NULL) {
        return;
    }
    struct login_owner *owner = &login->owner;
    const bool is_new = strcmp(owner->device, device) != 0;
    if (is_new) {
        *owner = (struct login_owner){0};
    }
    snprintf(owner->user, sizeof(owner->user), "%s", user);
    snprintf(owner->device, sizeof(owner->device), "%s", device);
    secret_derive(seed, file == LOGIN_KEY_FILE ? owner->keys_secret : owner->store_secret);
    /* An earlier login was rejected for naming no device, or was for the JWT's session. */
    if (is_new && login->has_sent_login && login->certifies &&
        login->options.jwt.device[0] == '\0' && login->options.device[0] == '\0') {
        columba_client_network_changed(login->client);
    }
}

/* Open stores and key files belong to one user and device. */
static const char *jwt_replace(struct client_login *login, const struct jwt *fresh)
{
    struct jwt *jwt = &login->options.jwt;
    if (jwt->text[0] != '\0' &&
        (strcmp(jwt->user, fresh->user) != 0 || strcmp(jwt->device, fresh->device) != 0)) {
        return "the JWT is for another user or device: create a new client";
    }
    if (!jwt_fits(login, fresh, login->owner.user, login->owner.device)) {
        return "the JWT is for another user or device than the client's files";
    }
    if (strcmp(jwt->text, fresh->text) != 0) {
        *jwt = *fresh;
        login->has_sent_jwt = false;
    }
    return NULL;
}

/* A file that is being rewritten leaves the previous JWT in use. */
static void jwt_reload(struct client_login *login)
{
    const char *path = login->options.jwt_file;
    if (*path == '\0') {
        return;
    }
    struct jwt fresh;
    const char *problem = jwt_load(path, &fresh);
    problem = problem != NULL ? problem : jwt_replace(login, &fresh);
    sodium_memzero(&fresh, sizeof(fresh));
    if (problem != NULL) {
        char line[COLUMBA_ERROR_TEXT_BYTES];
        snprintf(line, sizeof(line), "%.300s: %s", path, problem);
        library_log(login->client, COLUMBA_LOG_WARNING, line);
    }
}

static bool jwt_is_fresh(const struct client_login *login)
{
    return !login->has_sent_jwt && login->options.jwt.text[0] != '\0';
}

static void login_again(struct client_login *login)
{
    struct columba_client *client = login->client;
    login->needs_jwt = false;
    alarm_clear(&login->alarm);
    library_now(client);
    if (client_is_connected(client->core)) {
        client_renew(client->core);
    } else {
        client_hasten(client->core);
    }
    library_wake(client);
}

static void alarm_rung(struct alarm *alarm)
{
    struct client_login *login = container_of(alarm, struct client_login, alarm);
    if (login->client->is_suspended) {
        return; /* the login after the resume sets it again */
    }
    jwt_reload(login);
    if (jwt_is_fresh(login) || !(login->needs_jwt || login->ends_with_jwt)) {
        login_again(login);
        return;
    }
    const uint32_t delay_ms = login->ask_delay_ms;
    login->needs_jwt = true;
    login->ask_delay_ms = delay_ms < ASK_MAX_MS / 2 ? 2 * delay_ms : ASK_MAX_MS;
    alarm_set(login->client, alarm, delay_ms);
    if (login->callback != NULL) {
        login->callback(login->client, login->callback_user);
    }
}

void login_hasten(struct client_login *login)
{
    if (login != NULL && login->needs_jwt) {
        login->ask_delay_ms = ASK_MIN_MS;
        alarm_set(login->client, &login->alarm, 0);
    }
}

/* Only the first rejection in a row asks at once, so wrong JWTs do not make the client spin. */
static void jwt_rejected(struct client_login *login, struct columba_error_info *error)
{
    const bool is_first = !login->was_rejected;
    login->was_rejected = true;
    login->needs_jwt = true;
    if (is_first || list_is_empty(&login->alarm.link)) {
        alarm_set(login->client, &login->alarm, is_first ? 0 : login->ask_delay_ms);
    }
    if (is_first && (login->callback != NULL || jwt_is_fresh(login))) {
        error->retry_after_ms = JWT_WAIT_MS;
    }
}

/* ---- the exchange ---- */

uint32_t login_wait_ms(struct client_login *login)
{
    const bool waits = !login->has_dialled && login->needs_jwt && login->callback != NULL;
    login->has_dialled = true;
    return waits ? JWT_WAIT_MS : 0;
}

/* A store may have logged in with its own secret before it got a key file. */
static void device_offer(const struct client_login *login, struct tunnel_login *record)
{
    const struct login_options *options = &login->options;
    const struct login_owner *owner = &login->owner;
    const bool has_keys = owner->keys_secret[0] != '\0';
    if (options->device[0] != '\0') {
        record->device = options->device;
        record->secret = options->secret;
        record->former_secret = "";
    } else if (owner->device[0] != '\0') {
        record->device = owner->device;
        record->secret = has_keys ? owner->keys_secret : owner->store_secret;
        record->former_secret = has_keys ? owner->store_secret : "";
    }
}

size_t login_record(struct client_login *login, uint8_t *out)
{
    char request[KEY_REQUEST_TEXT_BYTES] = "";
    const char *jwt = login->options.jwt.text;
    jwt_reload(login);
    if (login->certifies) {
        uint8_t random[XEDDSA_RANDOM_BYTES];
        randombytes_buf(random, sizeof(random));
        key_request_make(&login->client->identity->pair, jwt, random, request);
    }
    login->has_sent_jwt = true;
    login->has_sent_login = true;
    struct tunnel_login record = {.jwt = jwt, .request = request};
    if (login->certifies) {
        device_offer(login, &record);
    }
    return tunnel_login_encode(&record, out);
}

static bool identity_complete(const struct identity *own, const char *certified,
                              struct identity *out_identity, struct columba_error_info *out_error)
{
    char secret[2 * NOISE_KEY_BYTES + 1];
    char text[IDENTITY_FILE_MAX_BYTES];
    char problem[IDENTITY_PROBLEM_BYTES];
    sodium_bin2hex(secret, sizeof(secret), own->pair.secret, NOISE_KEY_BYTES);
    snprintf(text, sizeof(text), "key %s\n%s", secret, certified);
    const enum columba_error error = identity_parse(slice_of_text(text), out_identity, problem);
    sodium_memzero(secret, sizeof(secret));
    sodium_memzero(text, sizeof(text));
    if (error != COLUMBA_OK) {
        error_fill(out_error, ERR_NO_NODE, "the gateway sent an unusable certificate: %s", problem);
    }
    return error == COLUMBA_OK;
}

static bool cluster_accept(struct columba_client *client, struct slice cluster,
                           struct columba_error_info *out_error)
{
    const struct slice known = library_cluster_key(client);
    if (known.size == 0) {
        return held_files_bind(client, cluster, out_error);
    }
    if (!slice_equal(known, cluster)) {
        error_fill(out_error, ERR_WRONG_CLUSTER, "the gateway leads to another cluster");
        return false;
    }
    return true;
}

/* Only the certificate shows which claim the gateway takes for the user. */
static bool owner_accept(const struct client_login *login, const struct identity *identity,
                         struct columba_error_info *out_error)
{
    struct certificate own;
    if (login->owner.user[0] == '\0' || !certificate_view(identity->credentials, &own)) {
        return true;
    }
    const struct id owner = certificate_subject(own.kind, slice_of_text(login->owner.user));
    if (!id_equal(&owner, &own.subject)) {
        error_fill(out_error, ERR_NO_NODE,
                   "the gateway does not log this JWT in as '%s': give the user that its "
                   "--jwt-user-claim names",
                   login->owner.user);
        return false;
    }
    return true;
}

static bool certificate_take(struct columba_client *client, const char *certified,
                             struct columba_error_info *out_error)
{
    struct identity renewed;
    const bool is_taken =
        identity_complete(client->identity, certified, &renewed, out_error) &&
        owner_accept(client->login, &renewed, out_error) &&
        cluster_accept(client, slice_of(renewed.cluster.name, SIGNING_PUBLIC_BYTES), out_error);
    if (is_taken) {
        *client->identity = renewed; /* in place: encrypting devices point to it */
    }
    identity_wipe(&renewed);
    return is_taken;
}

/* At a random point, so that the clients of a restarted gateway do not all renew together. */
static void renewal_plan(struct client_login *login, const struct tunnel_reply *reply)
{
    const uint32_t tenth_ms = reply->lifetime_ms / 10;
    const uint32_t after_ms = 7 * tenth_ms + randombytes_uniform(2 * tenth_ms + 1);
    login->ends_with_jwt = reply->ends_with_jwt;
    login->needs_jwt = false;
    login->was_rejected = false;
    login->ask_delay_ms = ASK_MIN_MS;
    alarm_set(login->client, &login->alarm, after_ms > RENEW_MIN_MS ? after_ms : RENEW_MIN_MS);
}

bool login_replied(struct client_login *login, struct slice record,
                   struct columba_error_info *out_error)
{
    struct tunnel_reply reply;
    if (!tunnel_reply_decode(record, &reply) ||
        strlen(reply.keyspace) > COLUMBA_KEYSPACE_MAX_BYTES) {
        error_fill(out_error, ERR_NO_NODE, "the server is not a Columba gateway: check the URL");
        return false;
    }
    if (reply.error != COLUMBA_OK) {
        error_fill(out_error, reply.error, "%s", "");
        struct text text = text_into(out_error->text, sizeof(out_error->text));
        text_add_foreign(&text, slice_of_text(reply.text));
        if (reply.error == ERR_UNTRUSTED) {
            jwt_rejected(login, out_error);
        }
        return false;
    }
    if (login->certifies && !certificate_take(login->client, reply.text, out_error)) {
        return false;
    }
    client_default_keyspace(login->client->core, slice_of_text(reply.keyspace));
    login->client->file_quota_bytes = reply.file_quota_bytes;
    login->client->file_unsent_s = reply.file_unsent_s;
    renewal_plan(login, &reply);
    return true;
}

/* ---- create and destroy ---- */

enum columba_error login_create(struct columba_client *client,
                                const struct columba_options *options, char *out_problem)
{
    static const struct identity nobody = {.has_key = false};
    COLUMBA_ASSERT(options->login != NULL && client->identity == NULL);
    if (options->login->url[0] == '\0') {
        snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "a JWT or a CA file needs a gateway's URL");
        return ERR_INVALID;
    }
    client->identity = identity_copy(options->identity != NULL ? options->identity : &nobody);
    struct client_login *login = client->identity == NULL ? NULL : calloc(1, sizeof(*login));
    if (login == NULL) {
        snprintf(out_problem, IDENTITY_PROBLEM_BYTES, "%s", error_text(ERR_NO_MEMORY));
        return ERR_NO_MEMORY;
    }
    client->login = login;
    login->client = client;
    login->options = *options->login;
    login->ask_delay_ms = ASK_MIN_MS;
    login->needs_jwt = !jwt_is_fresh(login);
    login->certifies = !client->identity->has_key;
    alarm_init(&login->alarm, alarm_rung);
    if (login->certifies) {
        uint8_t secret[NOISE_KEY_BYTES];
        randombytes_buf(secret, sizeof(secret));
        noise_pair_init(&client->identity->pair, secret);
        sodium_memzero(secret, sizeof(secret));
    }
    return COLUMBA_OK;
}

void login_destroy(struct client_login *login)
{
    if (login != NULL) {
        alarm_clear(&login->alarm);
        sodium_memzero(login, sizeof(*login));
    }
    free(login);
}

/* ---- columba_gateway.h ---- */

static const char *jwt_set(struct client_login *login, const char *text)
{
    if (login == NULL) {
        return "the client has no gateway, so it takes no JWT";
    }
    struct jwt fresh;
    const char *problem = jwt_parse(slice_of_text(text), &fresh);
    problem = problem != NULL ? problem : jwt_replace(login, &fresh);
    sodium_memzero(&fresh, sizeof(fresh));
    if (problem != NULL) {
        return problem;
    }
    login->options.jwt_file[0] = '\0';
    if (jwt_is_fresh(login) && (login->needs_jwt || !client_is_connected(login->client->core))) {
        login_again(login);
    }
    return NULL;
}

enum columba_error_code columba_client_set_jwt(struct columba_client *client, const char *jwt,
                                               struct columba_error_info *out_error)
{
    struct columba_error_info ignored;
    struct columba_error_info *error = out_error != NULL ? out_error : &ignored;
    const char *problem = jwt == NULL ? "no JWT was given (NULL)" : library_refusal(client);
    problem = problem != NULL ? problem : jwt_set(client->login, jwt);
    error_fill(error, problem != NULL ? ERR_INVALID : COLUMBA_OK, "%s",
               problem != NULL ? problem : "");
    return error->code;
}

void columba_client_set_jwt_callback(struct columba_client *client, columba_jwt_callback callback,
                                     void *user)
{
    if (!library_is_own(client) || client->login == NULL) {
        return;
    }
    client->login->callback = callback;
    client->login->callback_user = user;
    login_hasten(client->login);
}

const char *columba_client_user(const struct columba_client *client)
{
    return client != NULL && client->login != NULL ? client->login->options.jwt.user : "";
}

const char *columba_client_device(const struct columba_client *client)
{
    if (client == NULL || client->login == NULL) {
        return "";
    }
    const struct login_options *options = &client->login->options;
    return options->device[0] != '\0' ? options->device : options->jwt.device;
}
