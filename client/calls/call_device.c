/* columba_typing, _presence, _devices, _device_unlink: who is there, and with what. */
#include "client/calls/call_device.h"
#include "client/calls/mail_signal.h"
#include "client/runtime/library.h"

/* True: the future's only request, for a user's replicas, may be filled in. */
static struct message *user_ask(struct columba_future *future, const char *user,
                                struct id *out_user)
{
    struct slice name;
    if (!call_name(future, "user", user, &name)) {
        return NULL;
    }
    *out_user = id_of_name(ID_USER, name);
    future->first.request = (struct client_request){.node = CLIENT_NODE_ANY};
    return &future->first.request.message;
}

static void user_submit(struct columba_future *future, const struct id *user)
{
    call_route(&future->first, PARTITION_USER, user);
    call_submit(future, &future->first);
}

/* ---- typing ---- */

static void typing_submit(struct columba_future *future, const char *from, const char *conversation,
                          struct slice to)
{
    struct slice user;
    struct id id;
    if (!call_conversation(future, conversation, &id) || !call_name(future, "user", from, &user)) {
        return;
    }
    struct part *part = &future->first;
    part->request = (struct client_request){.node = CLIENT_NODE_ANY};
    part->request.message =
        (struct message){.type = MESSAGE_TYPING,
                         .typing = {.conversation = id,
                                    .from = slice_of(call_copy(future, user), user.size),
                                    .to = slice_of(call_copy(future, to), to.size)}};
    if (!future->is_done) {
        call_route(part, PARTITION_CONVERSATION, &part->request.message.typing.conversation);
        call_submit(future, part);
    }
}

struct columba_future *columba_typing(struct columba_client *client, const char *from,
                                      const char *conversation, const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    if (call_is_begun(future)) {
        typing_submit(future, from, conversation, slice_of("", 0));
    }
    return call_end(future);
}

struct columba_future *call_mail_signal(struct columba_client *client, const char *from,
                                        const char *conversation, const char *to,
                                        const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    if (call_is_begun(future)) {
        typing_submit(future, from, conversation, slice_of_text(to));
    }
    return call_end(future);
}

/* ---- presence ---- */

static void presence_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (call_part_ok(part)) {
        future->result_kind = RESULT_PRESENCE;
        future->result.presence = (struct columba_presence){
            .is_online = answer->presence.is_online, .last_seen_ms = answer->presence.seen_ms};
        future_done(future);
    }
}

struct columba_future *columba_presence_get(struct columba_client *client, const char *user,
                                            const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, presence_done);
    struct id id;
    struct message *message = call_is_begun(future) ? user_ask(future, user, &id) : NULL;
    if (message != NULL) {
        *message = (struct message){.type = MESSAGE_PRESENCE_READ, .presence_read = {.user = id}};
        user_submit(future, &id);
    }
    return call_end(future);
}

/* ---- devices ---- */

static void devices_done(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_devices *page = &answer->devices;
    struct columba_device *devices = call_allocate(future, page->row_count + 1, sizeof(devices[0]));
    for (uint32_t i = 0; devices != NULL && i < page->row_count; i++) {
        devices[i] = (struct columba_device){.name = call_copy(future, page->rows[i].name),
                                             .is_online = page->rows[i].is_online,
                                             .last_seen_ms = page->rows[i].seen_ms};
        if (devices[i].name == NULL) {
            return;
        }
    }
    if (devices != NULL) {
        future->result_kind = RESULT_DEVICES;
        future->result.devices =
            (struct columba_device_list){.devices = devices, .count = page->row_count};
        future_done(future);
    }
}

static struct columba_future *devices_ask(struct columba_client *client, const char *user,
                                          struct id caller, const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, devices_done);
    struct id id;
    struct message *message = call_is_begun(future) ? user_ask(future, user, &id) : NULL;
    if (message != NULL) {
        *message = (struct message){.type = MESSAGE_DEVICES_READ,
                                    .devices_read = {.user = id, .caller = caller}};
        user_submit(future, &id);
    }
    return call_end(future);
}

struct columba_future *columba_devices(struct columba_client *client, const char *user,
                                       const struct columba_call *call)
{
    return devices_ask(client, user, (struct id){{0}}, call);
}

struct columba_future *call_device_check(struct columba_client *client, const char *user,
                                         const char *device)
{
    return devices_ask(client, user, id_of_name(ID_DEVICE, slice_of_text(device)), NULL);
}

struct columba_future *columba_device_unlink(struct columba_client *client, const char *user,
                                             const char *device, const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, call_done_plain);
    struct id id;
    struct slice name;
    struct message *message = call_is_begun(future) && call_name(future, "device", device, &name)
                                  ? user_ask(future, user, &id)
                                  : NULL;
    if (message != NULL) {
        *message =
            (struct message){.type = MESSAGE_DEVICE_UNLINK,
                             .device_unlink = {.user = id, .device = id_of_name(ID_DEVICE, name)}};
        user_submit(future, &id);
    }
    return call_end(future);
}
