/* columba_device_set_push: how a device is woken. */
#include "client/runtime/library.h"

struct columba_future *columba_device_set_push(struct columba_client *client, const char *user,
                                               const char *device, const char *token,
                                               const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct slice user_name, device_name;
    if (!call_is_begun(future)) {
        return future;
    }
    if (!call_name(future, "user", user, &user_name) ||
        !call_name(future, "device", device, &device_name)) {
        return call_end(future);
    }
    struct slice kept = slice_of_text(token == NULL ? "" : token);
    if (kept.size > PUSH_TOKEN_MAX_BYTES) {
        future_refuse(future, ERR_TOO_LARGE, "the token has %zu bytes, and the limit is %u",
                      kept.size, PUSH_TOKEN_MAX_BYTES);
        return call_end(future);
    }
    const char *copy = call_copy(future, kept);
    const char *user_copy = copy == NULL ? NULL : call_copy(future, user_name);
    const char *device_copy = user_copy == NULL ? NULL : call_copy(future, device_name);
    if (device_copy == NULL) {
        return call_end(future);
    }
    struct part *part = &future->first;
    struct id id = id_of_name(ID_USER, user_name);
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message = (struct message){.type = MESSAGE_DEVICE_SET,
                                             .device_set = {.user = slice_of_text(user_copy),
                                                            .device = slice_of_text(device_copy),
                                                            .push_token = slice_of_text(copy),
                                                            .consistency = future->consistency}};
    call_route(part, PARTITION_USER, &id);
    call_submit(future, part);
    return call_end(future);
}
