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
#include "client/calls/login/acceptance.h"
#include "ring/topology.h"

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
                      "the user has unlinked a device, and the token shows no later sign-in: "
                      "sign in again to add a device, and send a token that has auth_time");
    } else if (state->secret_count > 0) {
        acceptance_secret_check(future);
    } else {
        acceptance_certify(part, answer);
    }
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
    const char *problem = login->request == NULL ? NULL : acceptance_request_read(state, login);
    problem = problem != NULL ? problem : acceptance_secrets_read(state, login);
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
    if (columba_future_identity(future) == NULL || future->step != acceptance_done) {
        return NULL;
    }
    return ((const struct acceptance *)future->state)->node;
}
