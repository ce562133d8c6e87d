/* Methods for users' devices: presence, safety numbers, linking and unlinking. */
#include "client/bridge/internal.h"
#include "client/secure/device_lists/standing.h"

static void presence_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    const struct columba_presence *presence = columba_future_presence(call->future);
    output_bool(&call->result, "online", presence->is_online);
    output_number(&call->result, "lastSeenMs", presence->last_seen_ms);
}

static void presence_get(struct bridge_call *call, const struct input *input)
{
    bridge_await(call, columba_presence_get(call->bridge->client, input->user.text, NULL),
                 presence_render);
}

static void devices_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    const struct columba_device_list *list = columba_future_devices(call->future);
    output_open(&call->result, "devices", '[');
    for (size_t i = 0; i < list->count; i++) {
        output_open(&call->result, NULL, '{');
        output_text(&call->result, "name", list->devices[i].name);
        output_bool(&call->result, "online", list->devices[i].is_online);
        output_number(&call->result, "lastSeenMs", list->devices[i].last_seen_ms);
        output_close(&call->result, '}');
    }
    output_close(&call->result, ']');
}

static void devices_list(struct bridge_call *call, const struct input *input)
{
    (void)input;
    bridge_await(call, columba_devices(call->bridge->client, call->bridge->user, NULL),
                 devices_render);
}

static void push_token_store(struct bridge_call *call, const struct input *input)
{
    const struct columba_bridge *bridge = call->bridge;
    if (secure_standing(bridge->secure) == STANDING_NAME_TAKEN) {
        bridge_fail(call, ERR_NOT_ALLOWED, NAME_TAKEN_TEXT);
        return;
    }
    bridge_await(call,
                 columba_device_set_push(bridge->client, bridge->user, bridge->device,
                                         input->token.text, NULL),
                 NULL);
}

/* The nodes keep one token for each name, so the device first finds out whose its name is. */
static void push_token_set(struct bridge_call *call, const struct input *input)
{
    struct columba_secure *secure = call->bridge->secure;
    if (secure != NULL && secure_standing(secure) == STANDING_UNKNOWN) {
        bridge_await(call, columba_secure_person(secure, NULL, NULL), push_token_store);
    } else {
        push_token_store(call, input);
    }
}

static void person_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    const struct columba_secure_user *person = columba_future_secure_person(call->future);
    output_text(&call->result, "user", person->user);
    output_text(&call->result, "digits", person->digits);
    output_bool(&call->result, "verified", person->is_verified);
    output_bool(&call->result, "linked", person->is_linked);
    if (person->problem[0] != '\0') {
        output_text(&call->result, "problem", person->problem);
    }
    output_open(&call->result, "devices", '[');
    for (size_t i = 0; i < person->device_count; i++) {
        output_open(&call->result, NULL, '{');
        output_text(&call->result, "name", person->devices[i].name);
        output_number(&call->result, "sinceMs", person->devices[i].since_ms);
        output_close(&call->result, '}');
    }
    output_close(&call->result, ']');
}

static void person_get(struct bridge_call *call, const struct input *input)
{
    bridge_await(call, columba_secure_person(call->bridge->secure, input->user.text, NULL),
                 person_render);
}

static void person_verify(struct bridge_call *call, const struct input *input)
{
    bridge_await(
        call,
        columba_secure_verify(call->bridge->secure, input->user.text, input->digits.text, NULL),
        NULL);
}

static void group_render(struct bridge_call *call, const struct input *input)
{
    (void)input;
    const struct columba_secure_group *group = columba_future_secure_group(call->future);
    output_number(&call->result, "epoch", group->epoch);
    output_number(&call->result, "deviceCount", group->device_count);
    output_text(&call->result, "digits", group->digits);
    output_open(&call->result, "waiting", '[');
    for (size_t i = 0; i < group->waiting_count; i++) {
        output_text(&call->result, NULL, group->waiting[i]);
    }
    output_close(&call->result, ']');
}

static void group_compare(struct bridge_call *call, const struct input *input)
{
    bridge_await(call, columba_secure_compare(call->bridge->secure, input->conversation.text, NULL),
                 group_render);
}

static void device_link(struct bridge_call *call, const struct input *input)
{
    struct columba_secure *secure = call->bridge->secure;
    const char *device = input->device.text;
    bridge_await(call,
                 input->without_archive.flag
                     ? columba_secure_link_without_archive(secure, device, input->digits.text, NULL)
                     : columba_secure_link(secure, device, input->digits.text, NULL),
                 NULL);
}

static void device_unlink(struct bridge_call *call, const struct input *input)
{
    bridge_await(call, columba_app_remove(call->bridge->app, input->device.text), NULL);
}

static void devices_reset(struct bridge_call *call, const struct input *input)
{
    (void)input;
    bridge_await(call, columba_secure_reset(call->bridge->secure, NULL), NULL);
}

const struct bridge_method bridge_devices[] = {
    {"presence", "user", presence_get},     {"devices", "", devices_list},
    {"setPushToken", "", push_token_set},   {"person", "", person_get},
    {"verify", "user", person_verify},      {"compare", "conversation", group_compare},
    {"link", "device digits", device_link}, {"unlink", "device", device_unlink},
    {"resetDevices", "", devices_reset},    {.name = NULL},
};
