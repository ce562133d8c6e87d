/*
 * columba_login_accept: check the device, sign the certificate, and pin the key to the device
 * before the certificate is handed out. An unlink between these steps does no harm, because the
 * nodes check the device of a pinned key themselves.
 */
#include "base/assert.h"
#include "client/runtime/library.h"
#include "proto/device_keys.h"
#include "proto/wide.h"
#include "ring/topology.h"
#include "trust/certify.h"
#include "trust/key_request.h"

/* Each login replaces the pin, so it must outlast the certificates of every gateway. */
#define PIN_TTL_MS ((COLUMBA_LOGIN_TTL_MAX_S + UINT64_C(3600)) * 1000)

_Static_assert(DEVICE_KEYS_PIN_BYTES == NOISE_KEY_BYTES + 1, "a key and a zero");

struct acceptance {
    struct slice user;
    struct id device;
    uint32_t ttl_s; /* 0: nothing is certified */
    uint8_t pin[DEVICE_KEYS_PIN_BYTES];
    uint8_t columns[64];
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

static void pin_write(struct columba_future *future, enum consistency read_level)
{
    struct acceptance *state = future->state;
    const struct wide_column column = {.kind = WIDE_LAST,
                                       .expires_ms = PIN_TTL_MS,
                                       .name = slice_of_text(DEVICE_KEYS_COLUMN),
                                       .value = slice_of(state->device.bytes, ID_BYTES)};
    struct writer columns = writer_of(state->columns, sizeof(state->columns));
    wide_column_write(&columns, &column);
    COLUMBA_ASSERT(!columns.failed);

    struct id user = id_of_name(ID_USER, state->user);
    id_keyspace_set(&user, client_keyspace_number(future->client->core));
    struct id partition = device_keys_partition(&user);
    id_keyspace_set(&partition, 0); /* the node adds the connection's */
    const bool is_local =
        read_level == CONSISTENCY_LOCAL_QUORUM || read_level == CONSISTENCY_LOCAL_ONE;
    struct part *part = &future->first;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){
        .type = MESSAGE_WIDE_WRITE,
        .wide_write = {.partition = partition,
                       .key = slice_of(state->pin, sizeof(state->pin)),
                       .columns = writer_done(&columns),
                       .consistency = is_local ? CONSISTENCY_LOCAL_QUORUM : CONSISTENCY_QUORUM}};
    call_route(part, PARTITION_WIDE, &partition);
    call_submit(future, part);
}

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
    future->step = login_done;
    if (state->ttl_s == 0) {
        login_done(part, answer);
    } else if (certificate_make(future, client_keyspace(core)->name)) {
        pin_write(future, client_keyspace(core)->read_consistency);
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
    if (state == NULL || !call_name(future, "user", login->user, &user) ||
        !call_name(future, "device", login->device, &device)) {
        return;
    }
    *state = (struct acceptance){.device = id_of_name(ID_DEVICE, device)};
    future->state = state;
    future->secret = state->text;
    const char *problem = login->request == NULL ? NULL : request_take(state, login);
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "%s", problem);
        return;
    }
    state->user = slice_of(call_copy(future, user), user.size);
    const struct id id = id_of_name(ID_USER, user);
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
