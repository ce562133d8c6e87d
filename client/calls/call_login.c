/*
 * columba_login_accept: check the device, sign the certificate, and pin the key to the device
 * before the certificate is handed out. An unlink between these steps does no harm, because the
 * nodes check the device of a pinned key themselves.
 *
 * A JWT may name only the user. Three rules then stand in for its device claim:
 *
 * - A name belongs to the secret that first logged in with it. A linked device without a secret
 *   was named by a JWT, and only such a JWT can give it one.
 * - A device that is not linked yet needs a sign-in after the user's latest unlink. Otherwise an
 *   unlinked device could return under a new name, with the sign-in that it still has.
 * - A user gets a limited number of new names a day. Each stays in the cluster, and the node's rate
 *   limits do not see the gateway's writes.
 */
#include <sodium.h>

#include "base/assert.h"
#include "client/runtime/library.h"
#include "proto/device_keys.h"
#include "proto/tunnel.h"
#include "proto/wide.h"
#include "ring/topology.h"
#include "trust/certify.h"
#include "trust/key_request.h"

/* Each login replaces the pin, so it must outlast the certificates of every gateway. */
#define PIN_TTL_MS ((COLUMBA_LOGIN_TTL_MAX_S + UINT64_C(3600)) * 1000)
#define SECRET_HASH_BYTES 32U
/* Far more than a person installs. A limit for life would let a thief lock the user out. */
#define RECENT_NAMES_MAX 100U
#define RECENT_NAMES_TTL_MS (UINT64_C(24) * 3600 * 1000)

_Static_assert(DEVICE_KEYS_PIN_BYTES == NOISE_KEY_BYTES + 1, "a key and a zero");

struct acceptance {
    struct slice user;
    struct id device;
    uint32_t ttl_s; /* 0: nothing is certified */
    uint8_t pin[DEVICE_KEYS_PIN_BYTES];
    uint64_t signed_in_ms;
    bool is_named_by_client;
    bool is_linked;
    bool has_unlisted; /* the user has more devices than the list holds */
    bool is_name_counted;
    unsigned secret_count;
    uint8_t secrets[2][SECRET_HASH_BYTES]; /* the secret's hash, then the former one's */
    uint8_t row_end[ID_BYTES + 1];
    uint8_t columns[96];
    const char *node;
    char text[IDENTITY_FILE_MAX_BYTES]; /* future->secret: the issuer, then the certificate */
};

static void login_done(struct part *part, const struct message *answer)
{
    (void)answer;
    if (call_part_ok(part)) {
        part->future->result_kind = RESULT_IDENTITY;
        future_done(part->future);
    }
}

/* The pin holds in one keyspace, so the certificate is limited to it. */
static bool certificate_make(struct columba_future *future, struct slice keyspace)
{
    struct acceptance *state = future->state;
    const uint64_t now_ms = client_unix_ms(future->client->core);
    const struct certify_wish wish = {.kind = CERTIFICATE_USER,
                                      .name = state->user,
                                      .issued_ms = now_ms,
                                      .expires_ms = now_ms + state->ttl_s * UINT64_C(1000),
                                      .key = state->pin,
                                      .scope = certificate_scope(keyspace)};
    char problem[IDENTITY_PROBLEM_BYTES];
    struct identity issuer;
    struct identity made;
    const bool is_made =
        identity_parse(slice_of_text(state->text), &issuer, problem) == COLUMBA_OK &&
        slice_equal(slice_of(issuer.cluster.name, SIGNING_PUBLIC_BYTES),
                    library_cluster_key(future->client)) &&
        certify(&issuer, &wish, NULL, &made);
    identity_wipe(&issuer);
    memset(state->text, 0, sizeof(state->text));
    if (is_made) {
        identity_format(&made, "Certified at a login.", state->text);
    } else {
        future_refuse(future, ERR_CONFIGURATION,
                      "the issuer is not one of this cluster and keyspace: create one with "
                      "`columbactl keys issuer`");
    }
    return is_made;
}

static struct id keys_partition(const struct columba_future *future)
{
    const struct acceptance *state = future->state;
    struct id user = id_of_name(ID_USER, state->user);
    id_keyspace_set(&user, client_keyspace_number(future->client->core));
    struct id partition = device_keys_partition(&user);
    id_keyspace_set(&partition, 0); /* the node adds the connection's */
    return partition;
}

static enum consistency keys_level(const struct columba_future *future)
{
    const enum consistency level = client_keyspace(future->client->core)->read_consistency;
    const bool is_local = level == CONSISTENCY_LOCAL_QUORUM || level == CONSISTENCY_LOCAL_ONE;
    return is_local ? CONSISTENCY_LOCAL_QUORUM : CONSISTENCY_QUORUM;
}

static void keys_request(struct columba_future *future, struct message message, part_done next)
{
    const struct id partition = keys_partition(future);
    struct part *part = &future->first;
    future->step = next;
    part->request = (struct client_request){
        .node = CLIENT_NODE_ANY, .no_attempt_timeout = message.type == MESSAGE_WIDE_CHANGE};
    part->request.message = message;
    call_route(part, PARTITION_WIDE, &partition);
    call_submit(future, part);
}

static struct message row_write(struct columba_future *future, struct slice key,
                                const struct wide_column *column)
{
    struct acceptance *state = future->state;
    struct writer columns = writer_of(state->columns, sizeof(state->columns));
    wide_column_write(&columns, column);
    COLUMBA_ASSERT(!columns.failed);
    return (struct message){.type = MESSAGE_WIDE_WRITE,
                            .wide_write = {.partition = keys_partition(future),
                                           .key = key,
                                           .columns = writer_done(&columns),
                                           .consistency = keys_level(future)}};
}

static struct message row_read(struct columba_future *future, struct slice key)
{
    struct acceptance *state = future->state;
    COLUMBA_ASSERT(key.size < sizeof(state->row_end));
    memcpy(state->row_end, key.data, key.size);
    state->row_end[key.size] = 0;
    return (struct message){.type = MESSAGE_WIDE_READ,
                            .wide_read = {.partition = keys_partition(future),
                                          .from = key,
                                          .to = slice_of(state->row_end, key.size + 1),
                                          .limit = 1,
                                          .consistency = keys_level(future)}};
}

static void name_proved(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct acceptance *state = future->state;
    if (!call_part_ok(part)) {
        return;
    }
    future->step = login_done;
    if (state->ttl_s == 0) {
        login_done(part, answer);
    } else if (certificate_make(future, client_keyspace(future->client->core)->name)) {
        const struct wide_column pin = {.kind = WIDE_LAST,
                                        .expires_ms = PIN_TTL_MS,
                                        .name = slice_of_text(DEVICE_KEYS_COLUMN),
                                        .value = slice_of(state->device.bytes, ID_BYTES)};
        keys_request(future, row_write(future, slice_of(state->pin, sizeof(state->pin)), &pin),
                     login_done);
    }
}

/* ---- the device's secret ---- */

static void name_refuse(struct columba_future *future)
{
    future_refuse(future, ERR_UNLINKED,
                  "this device name belongs to another installation, or to files that were lost: "
                  "start again under a new name");
}

static struct reader columns_of(const struct message_wide_page *page)
{
    return reader_of(page->row_count > 0 ? page->rows[0].columns : slice_of("", 0));
}

/* The hash that a page's row has; empty: none. */
static struct slice secret_stored(const struct message_wide_page *page)
{
    struct reader columns = columns_of(page);
    struct wide_column column;
    return wide_column_next(&columns, &column) ? column.value : slice_of("", 0);
}

static bool secret_matches(const struct acceptance *state, unsigned index, struct slice stored)
{
    return index < state->secret_count && stored.size == SECRET_HASH_BYTES &&
           crypto_verify_32(stored.data, state->secrets[index]) == 0;
}

static struct message secret_write(struct columba_future *future)
{
    const struct acceptance *state = future->state;
    const struct wide_column column = {.kind = WIDE_LAST,
                                       .name = slice_of_text(DEVICE_KEYS_SECRET_COLUMN),
                                       .value = slice_of(state->secrets[0], SECRET_HASH_BYTES)};
    return row_write(future, slice_of(state->device.bytes, ID_BYTES), &column);
}

/* The first calls of one device race each other, so losing to the same secret is a success. */
static void name_claimed(struct part *part, const struct message *answer)
{
    if (part->request.error.code == ERR_OUTCOME_UNKNOWN) {
        future_refuse(part->future, ERR_UNAVAILABLE, "cannot register the device yet; try again");
    } else if (!call_part_ok(part)) {
        return;
    } else if (answer->wide_page.was_changed ||
               secret_matches(part->future->state, 0, secret_stored(&answer->wide_page))) {
        name_proved(part, answer);
    } else {
        name_refuse(part->future);
    }
}

/* Conditional, so that two installations cannot both get one name. */
static void name_claim(struct columba_future *future)
{
    const struct message_wide_write write = secret_write(future).wide_write;
    const struct message change = {.type = MESSAGE_WIDE_CHANGE,
                                   .wide_change = {.partition = write.partition,
                                                   .key = write.key,
                                                   .columns = write.columns,
                                                   .presence = WIDE_IS_ABSENT}};
    keys_request(future, change, name_claimed);
}

static void recent_names_checked(struct part *part, const struct message *answer);

static void name_counted(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    (void)answer;
    if (call_part_ok(part)) {
        keys_request(future, row_read(future, device_keys_recent_names()), recent_names_checked);
    }
}

static unsigned other_names_count(const struct message_wide_page *page, struct slice own)
{
    struct reader columns = columns_of(page);
    struct wide_column column;
    unsigned count = 0;
    while (wide_column_next(&columns, &column)) {
        count += !slice_equal(column.value, own);
    }
    return count;
}

/* Runs before the name is added to the set, so that a refusal stores nothing, and again after it,
 * so that concurrent logins cannot exceed the limit. */
static void recent_names_checked(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct acceptance *state = future->state;
    const struct wide_column own = {.kind = WIDE_ELEMENT,
                                    .expires_ms = RECENT_NAMES_TTL_MS,
                                    .name = slice_of_text(DEVICE_KEYS_COLUMN),
                                    .value = slice_of(state->device.bytes, ID_BYTES)};
    if (!call_part_ok(part)) {
        return;
    }
    if (other_names_count(&answer->wide_page, own.value) >= RECENT_NAMES_MAX) {
        future_refuse(future, ERR_RATE_LIMITED,
                      "the user has named %u new devices within 24 hours: keep a device's name and "
                      "secret across logins, or try again tomorrow",
                      RECENT_NAMES_MAX);
    } else if (state->is_name_counted) {
        name_claim(future);
    } else {
        state->is_name_counted = true;
        keys_request(future, row_write(future, device_keys_recent_names(), &own), name_counted);
    }
}

static void secret_checked(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    const struct acceptance *state = future->state;
    if (!call_part_ok(part)) {
        return;
    }
    const struct slice stored = secret_stored(&answer->wide_page);
    if (secret_matches(state, 0, stored)) {
        name_proved(part, answer);
    } else if (!state->is_named_by_client || secret_matches(state, 1, stored)) {
        keys_request(future, secret_write(future), name_proved);
    } else if (stored.size > 0 || state->is_linked) {
        name_refuse(future);
    } else if (state->has_unlisted) {
        future_refuse(future, ERR_INVALID, "the user has too many devices: unlink some");
    } else {
        keys_request(future, row_read(future, device_keys_recent_names()), recent_names_checked);
    }
}

static void secret_check(struct columba_future *future)
{
    struct acceptance *state = future->state;
    COLUMBA_ASSERT(state->secret_count > 0);
    keys_request(future, row_read(future, slice_of(state->device.bytes, ID_BYTES)), secret_checked);
}

/* Keyed by the device, so that the rows do not show which devices share a secret. */
static const char *secrets_take(struct acceptance *state, const struct columba_login *login)
{
    const char *secrets[] = {login->secret, login->former_secret};
    for (unsigned i = 0; i < 2 && secrets[i] != NULL; i++) {
        if (!tunnel_secret_is_valid(secrets[i])) {
            return "the device's secret " TUNNEL_SECRET_RULE;
        }
        crypto_generichash(state->secrets[i], SECRET_HASH_BYTES, (const uint8_t *)secrets[i],
                           strlen(secrets[i]), state->device.bytes, ID_BYTES);
        state->secret_count++;
    }
    return login->is_named_by_client && state->secret_count == 0
               ? "a device that names itself needs a secret"
               : NULL;
}

/* ---- the device's row ---- */

static void device_checked(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct acceptance *state = future->state;
    if (!call_part_ok(part)) {
        return;
    }
    const struct client *core = future->client->core;
    state->node = call_copy(future, slice_of_text(client_replica_address(core, &part->request)));
    if (state->node == NULL) {
        return;
    }
    const struct message_devices *devices = &answer->devices;
    for (uint32_t i = 0; i < devices->row_count; i++) {
        state->is_linked |= id_equal(&devices->rows[i].device, &state->device);
    }
    state->has_unlisted = devices->more;
    if (!state->is_linked && state->signed_in_ms > 0 &&
        state->signed_in_ms < devices->unlinked_ms) {
        future_refuse(future, ERR_NOT_ALLOWED,
                      "the user has unlinked a device since this sign-in (auth_time, or else iat): "
                      "sign in again to add a device");
    } else if (state->secret_count > 0) {
        secret_check(future);
    } else {
        name_proved(part, answer);
    }
}

static const char *request_take(struct acceptance *state, const struct columba_login *login)
{
    if (login->ttl_s == 0 || login->ttl_s > COLUMBA_LOGIN_TTL_MAX_S) {
        return "ttl_s must be from 1 to 86,400";
    }
    if (login->jwt == NULL || login->issuer == NULL ||
        strlen(login->issuer) >= sizeof(state->text)) {
        return "a certificate request needs its JWT and an issuer's identity";
    }
    if (!key_request_check(login->request, login->jwt, state->pin)) {
        return "the certificate request is not signed by its key for this JWT";
    }
    memcpy(state->text, login->issuer, strlen(login->issuer) + 1);
    state->ttl_s = login->ttl_s;
    return NULL;
}

static void device_check(struct columba_future *future, const struct columba_login *login)
{
    struct acceptance *state = call_allocate(future, 1, sizeof(*state));
    struct slice user;
    struct slice device;
    const bool has_device =
        login->device != NULL || login->request != NULL || login->secret != NULL;
    if (state == NULL || !call_name(future, "user", login->user, &user) ||
        (has_device && !call_name(future, "device", login->device, &device))) {
        return;
    }
    /* No device has the user's id, so with that the nodes check only for a suspension. */
    const struct id id = id_of_name(ID_USER, user);
    *state = (struct acceptance){.device = has_device ? id_of_name(ID_DEVICE, device) : id,
                                 .signed_in_ms = login->signed_in_ms,
                                 .is_named_by_client = login->is_named_by_client};
    future->state = state;
    future->secret = state->text;
    const char *problem = login->request == NULL ? NULL : request_take(state, login);
    problem = problem != NULL ? problem : secrets_take(state, login);
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "%s", problem);
        return;
    }
    state->user = slice_of(call_copy(future, user), user.size);
    struct part *part = &future->first;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_DEVICES_READ,
                                             .devices_read = {.user = id, .caller = state->device}};
    call_route(part, PARTITION_USER, &id);
    call_submit(future, part);
}

struct columba_future *columba_login_accept(struct columba_client *client,
                                            const struct columba_login *login,
                                            const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, device_checked);
    struct columba_login own;
    if (call_is_begun(future) && call_arguments(future, login, &own, sizeof(own))) {
        device_check(future, &own);
    }
    return call_end(future);
}

const char *columba_future_login_node(const struct columba_future *future)
{
    if (columba_future_identity(future) == NULL || future->step != login_done) {
        return NULL;
    }
    return ((const struct acceptance *)future->state)->node;
}
