/* A user's identity, devices, presence and contacts. */
#include "base/wall_clock.h"
#include "gateway/methods/methods.h"

static void identity_fill(struct call *call, void *output)
{
    Columba__V1__GetIdentityResponse *response = output;
    response->user = call->claims.user;
    response->user_id = output_id(call, columba_user_id(call->claims.user));
    response->device = call->claims.device;
    /* A gateway that has never reached a node has only its own clock, and is not ready. */
    const uint64_t cluster_ms = columba_client_time_ms(call->client);
    response->server_time_ms = (int64_t)(cluster_ms != 0 ? cluster_ms : wall_clock_ms());
}

static struct columba_future *devices_start(struct call *call, const void *input)
{
    (void)input;
    return columba_devices(call->client, call->claims.user, &call->options.call);
}

static void devices_fill(struct call *call, void *output)
{
    Columba__V1__ListDevicesResponse *response = output;
    const struct columba_device_list *list = columba_future_devices(call->future);
    response->devices =
        output_list(call, &columba__v1__device__descriptor, list->count, &response->n_devices);
    for (size_t i = 0; i < response->n_devices; i++) {
        response->devices[i]->name = output_text(call, list->devices[i].name);
        response->devices[i]->online = list->devices[i].is_online;
        response->devices[i]->last_seen_ms = (int64_t)list->devices[i].last_seen_ms;
    }
}

static struct columba_future *unlink_start(struct call *call, const void *input)
{
    const Columba__V1__UnlinkDeviceRequest *request = input;
    return columba_device_unlink(call->client, call->claims.user, request->device,
                                 &call->options.call);
}

static struct columba_future *push_start(struct call *call, const void *input)
{
    const Columba__V1__SetPushTokenRequest *request = input;
    return columba_device_set_push(call->client, call->claims.user, call->claims.device,
                                   request->push_token, &call->options.call);
}

static struct columba_future *presence_start(struct call *call, const void *input)
{
    const Columba__V1__GetPresenceRequest *request = input;
    return columba_presence_get(call->client, request->user, &call->options.call);
}

static void presence_fill(struct call *call, void *output)
{
    Columba__V1__GetPresenceResponse *response = output;
    const struct columba_presence *presence = columba_future_presence(call->future);
    response->online = presence->is_online;
    response->last_seen_ms = (int64_t)presence->last_seen_ms;
}

static struct columba_future *contact_start(struct call *call, const void *input)
{
    const Columba__V1__SetContactRequest *request = input;
    const enum columba_contact_rule rule =
        request->rule == COLUMBA__V1__CONTACT_RULE__CONTACT_RULE_NONE
            ? COLUMBA_CONTACT_UNSET
            : (enum columba_contact_rule)request->rule;
    input_require(call, request->rule != COLUMBA__V1__CONTACT_RULE__CONTACT_RULE_UNSPECIFIED,
                  "give a `rule`, or CONTACT_RULE_NONE to remove it");
    if (!input_is_valid(call)) {
        return NULL;
    }
    if (request->target_case == COLUMBA__V1__SET_CONTACT_REQUEST__TARGET_USER) {
        return columba_contact_set(call->client, call->claims.user, request->user, rule,
                                   &call->options.call);
    }
    input_require(call, request->target_case != 0 && request->everyone_else,
                  "set user or everyone_else");
    return input_is_valid(call)
               ? columba_strangers_set(call->client, call->claims.user, rule, &call->options.call)
               : NULL;
}

static struct columba_future *contacts_start(struct call *call, const void *input)
{
    const Columba__V1__ListContactsRequest *request = input;
    struct columba_contacts_read read = {.user = call->claims.user};
    if (*request->after != '\0') {
        read.after = input_id(call, "after", request->after);
    }
    return input_is_valid(call) ? columba_contacts(call->client, &read, &call->options.call) : NULL;
}

static void contacts_fill(struct call *call, void *output)
{
    Columba__V1__ListContactsResponse *response = output;
    const struct columba_contact_page *page = columba_future_contacts(call->future);
    response->contacts =
        output_list(call, &columba__v1__contact__descriptor, page->count, &response->n_contacts);
    for (size_t i = 0; i < response->n_contacts; i++) {
        response->contacts[i]->user = output_text(call, page->contacts[i].name);
        response->contacts[i]->rule = (Columba__V1__ContactRule)page->contacts[i].rule;
    }
    if (page->more) {
        response->next = output_id(call, page->next);
    }
}

const struct method user_methods[] = {
    {.name = "GetIdentity", .repeat = REPEAT_READ, .fill = identity_fill},
    {.name = "ListDevices", .repeat = REPEAT_READ, .start = devices_start, .fill = devices_fill},
    {.name = "UnlinkDevice", .repeat = REPEAT_PERMANENT, .start = unlink_start},
    {.name = "SetPushToken", .repeat = REPEAT_CALL_TIME, .start = push_start},
    {.name = "GetPresence", .repeat = REPEAT_READ, .start = presence_start, .fill = presence_fill},
    {.name = "SetContact", .repeat = REPEAT_CALL_TIME, .start = contact_start},
    {.name = "ListContacts", .repeat = REPEAT_READ, .start = contacts_start, .fill = contacts_fill},
    {.name = NULL},
};
