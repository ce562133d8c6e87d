/* Opening and closing the device, and the methods for its connection. */
#include <sodium.h>
#include <stdio.h>

#include "client/bridge/internal.h"
#include "client/runtime/jwt.h"
#include "client/secure/copy.h"
#include "client/store/follower.h"
#include "client/store/peek.h"

static enum columba_error_code options_fill(struct columba_options *options,
                                            const struct input *input)
{
    const struct {
        enum columba_error_code (*set)(struct columba_options *options, const char *value);
        const char *value;
    } settings[] = {
        {columba_options_set_gateway, input->url.text},
        {columba_options_set_jwt, input->token.text},
        {columba_options_set_ca_file, input->ca_file.text},
        {columba_options_set_contacts, input->contacts.text},
        {columba_options_set_identity, input->identity.text},
        {columba_options_set_keyspace, input->keyspace.text},
    };
    enum columba_error_code code = COLUMBA_ERROR_OK;
    if (input->timeout_ms.is_set) {
        code = columba_options_set_timeout_ms(options, input->timeout_ms.u32);
    }
    for (size_t i = 0; i < sizeof(settings) / sizeof(settings[0]); i++) {
        if (code == COLUMBA_ERROR_OK && settings[i].value != NULL) {
            code = settings[i].set(options, settings[i].value);
        }
    }
    return code;
}

static bool client_open(struct bridge_call *call)
{
    struct columba_options *options = columba_options_create();
    if (options == NULL) {
        bridge_fail(call, ERR_NO_MEMORY, NULL);
        return false;
    }
    const enum columba_error_code code = options_fill(options, &call->input);
    if (code != COLUMBA_ERROR_OK) {
        bridge_fail(call, (enum columba_error)code, columba_options_error(options));
    } else {
        call->bridge->client = columba_client_create(options, &call->error);
    }
    columba_options_destroy(options);
    return call->bridge->client != NULL;
}

static bool claim_check(struct bridge_call *call, const char *key, const char *name,
                        const char *claimed)
{
    const char *token = call->input.token.text;
    struct jwt jwt;
    const bool fits = token == NULL || jwt_parse(slice_of_text(token), &jwt) != NULL ||
                      jwt_may_name(&jwt, claimed, name);
    sodium_memzero(&jwt, sizeof(jwt));
    if (!fits) {
        error_fill(&call->error, ERR_INVALID, "the token is for the %s '%s', not '%s'", key,
                   claimed, name);
        return false;
    }
    return true;
}

/* `given` is NULL and `claimed` is "" where they are absent. */
static bool name_choose(struct bridge_call *call, const char *key, const char *given,
                        const char *claimed, char out_name[COLUMBA_NAME_MAX_BYTES + 1])
{
    const char *name = given != NULL ? given : claimed;
    if (name[0] == '\0' && call->input.read_only.flag) {
        return true; /* The key file has it, so a reader need not wait for a token. */
    }
    if (name[0] == '\0') {
        error_fill(&call->error, ERR_INVALID, "give \"%s\", or a token that names the %s", key,
                   key);
    } else if (strlen(name) > COLUMBA_NAME_MAX_BYTES) {
        error_fill(&call->error, ERR_INVALID, "the name of the %s is too long", key);
    } else if (claim_check(call, key, name, claimed)) {
        memcpy(out_name, name, strlen(name) + 1);
    }
    return call->error.code == COLUMBA_ERROR_OK;
}

static bool reader_open(struct bridge_call *call, const struct columba_app_new *open)
{
    struct columba_bridge *bridge = call->bridge;
    struct app_files files;
    client_forbid_writes(bridge->client->core);
    if (app_files_describe(open, &files, &call->error)) {
        bridge->reader.keys = key_source_open(bridge->client, &files.keys, &call->error);
    }
    if (bridge->reader.keys != NULL) {
        key_source_owner(bridge->reader.keys, bridge->user, bridge->device);
        bridge->reader.store = store_peek_open(bridge->client, &files.store, &call->error);
    }
    return bridge->reader.store != NULL;
}

static bool files_open(struct bridge_call *call, const uint8_t *key)
{
    struct columba_bridge *bridge = call->bridge;
    const struct input *input = &call->input;
    const struct columba_app_new open = {
        .folder = input->folder.text,
        .client = bridge->client,
        .user = bridge->user,
        .device = bridge->device,
        .store_key = key,
        .passphrase = input->passphrase.text,
        .flags = (input->plain_files.flag ? COLUMBA_APP_PLAIN_FILES : 0U) |
                 (input->allow_moderation.flag ? COLUMBA_APP_ALLOWS_MODERATION : 0U) |
                 (input->trust_plain.flag ? COLUMBA_APP_TRUSTS_PLAIN : 0U)};
    if (input->read_only.flag) {
        return reader_open(call, &open);
    }
    bridge->app = columba_app_open(&open, &call->error);
    if (bridge->app != NULL) {
        bridge->secure = bridge->app->parts.keys;
        bridge->store = bridge->app->parts.store;
    }
    return bridge->app != NULL;
}

static void change_note(struct columba_store *store, void *user)
{
    struct columba_bridge *bridge = user;
    (void)store;
    bridge->has_changed = true;
}

static void token_request(struct columba_client *client, void *user)
{
    struct columba_bridge *bridge = user;
    (void)client;
    bridge->needs_token = true;
}

static bool settings_check(struct bridge_call *call, struct slice key)
{
    const struct input *input = &call->input;
    if (!input->folder.is_set || input->folder.text[0] == '\0') {
        bridge_fail(call, ERR_INVALID, "\"folder\" is required");
    } else if (!input->url.is_set && !input->contacts.is_set) {
        bridge_fail(call, ERR_INVALID, "\"url\" or \"contacts\" is required");
    } else if (key.size != 0 && key.size != COLUMBA_KEY_BYTES) {
        error_fill(&call->error, ERR_INVALID, "the store key must have %d bytes, not %zu",
                   COLUMBA_KEY_BYTES, key.size);
    }
    return call->error.code == COLUMBA_ERROR_OK;
}

void bridge_device_open(struct bridge_call *call, struct slice key)
{
    struct columba_bridge *bridge = call->bridge;
    const struct input *input = &call->input;
    if (!settings_check(call, key) || !client_open(call) ||
        !name_choose(call, "user", input->user.text, columba_client_user(bridge->client),
                     bridge->user) ||
        !name_choose(call, "device", input->device.text, columba_client_device(bridge->client),
                     bridge->device) ||
        !files_open(call, key.size > 0 ? key.data : NULL)) {
        return;
    }
    bridge->user_id = columba_user_id(bridge->user);
    bridge->has_changed = bridge->store != NULL;
    columba_store_set_callback(bridge->store, change_note, bridge);
    columba_client_set_jwt_callback(bridge->client, token_request, bridge);
    output_text(&call->result, "user", bridge->user);
    output_text(&call->result, "device", bridge->device);
}

void bridge_device_close(struct columba_bridge *bridge)
{
    columba_app_close(bridge->app);
    store_peek_close(bridge->reader.store);
    key_source_close(bridge->reader.keys);
    columba_client_destroy(bridge->client);
}

/* A client keeps the user of its first token, so that one must be of the files' owner too. */
static void token_set(struct bridge_call *call, const struct input *input)
{
    const struct columba_bridge *bridge = call->bridge;
    struct jwt jwt;
    const char *problem = jwt_parse(slice_of_text(input->token.text), &jwt);
    if (problem != NULL) {
        bridge_fail(call, ERR_INVALID, problem);
    } else if (claim_check(call, "user", bridge->user, jwt.user) &&
               claim_check(call, "device", bridge->device, jwt.device)) {
        columba_client_set_jwt(bridge->client, input->token.text, &call->error);
    }
    sodium_memzero(&jwt, sizeof(jwt));
}

static void identity_set(struct bridge_call *call, const struct input *input)
{
    columba_client_set_identity(call->bridge->client, input->identity.text, &call->error);
}

static void device_suspend(struct bridge_call *call, const struct input *input)
{
    (void)input;
    struct columba_bridge *bridge = call->bridge;
    if (bridge->is_suspended) {
        return;
    }
    columba_store_status_get(bridge->store, &bridge->suspended_status);
    columba_archive_status_get(bridge->store, &bridge->suspended_archive);
    columba_client_suspend(bridge->client);
    bridge->is_suspended = true;
    bridge->has_changed = true;
}

static void device_resume(struct bridge_call *call, const struct input *input)
{
    (void)input;
    if (columba_client_resume(call->bridge->client, &call->error) == COLUMBA_ERROR_OK) {
        call->bridge->is_suspended = false;
        call->bridge->has_changed = true;
    }
}

static void network_change(struct bridge_call *call, const struct input *input)
{
    (void)input;
    columba_client_network_changed(call->bridge->client);
    if (call->bridge->store != NULL) {
        follower_catch_up(call->bridge->store);
    }
}

static void status_get(struct bridge_call *call, const struct input *input)
{
    (void)input;
    render_status(&call->result, call->bridge);
}

static void live_wait(struct bridge_call *call, const struct input *input)
{
    struct columba_store_status status;
    columba_store_status_get(call->bridge->store, &status);
    if (status.state == COLUMBA_STORE_LIVE || status.state == COLUMBA_STORE_NEEDS_LINK) {
        status_get(call, input);
    } else {
        bridge_wait(call, live_wait);
    }
}

static void queue_wait(struct bridge_call *call, const struct input *input)
{
    struct columba_store_status status = call->bridge->suspended_status;
    if (!call->bridge->is_suspended) {
        columba_store_status_get(call->bridge->store, &status);
    }
    if (status.queued == 0 && status.state != COLUMBA_STORE_STOPPED) {
        status_get(call, input);
    } else {
        bridge_wait(call, queue_wait);
    }
}

/* It is no error that the call has ended meanwhile. */
static void call_abort(struct bridge_call *call, const struct input *input)
{
    struct bridge_call *target = bridge_call_find(call->bridge, input->call.u32);
    if (target == NULL) {
        return;
    }
    if (target->state == BRIDGE_WATCHING) {
        bridge_call_destroy(target);
    } else if (target->state != BRIDGE_DONE || target->is_watch) {
        bridge_call_cancel(target, "the call was aborted");
    }
}

const struct bridge_method bridge_lifecycle[] = {
    {"setToken", "token", token_set},
    {"setIdentity", "identity", identity_set},
    {"suspend", "", device_suspend},
    {"resume", "", device_resume},
    {"networkChanged", "", network_change},
    {"status", "", status_get},
    {"connect", "", live_wait},
    {"flush", "", queue_wait},
    {"abort", "call", call_abort},
    {.name = NULL},
};
