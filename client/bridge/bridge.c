/* The entry points: calls go to their methods, and responses and events to the binding. */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "client/bridge/internal.h"
#include "client/store/names.h"

struct columba_bridge *columba_bridge_open(const char *json, const uint8_t *key, uint32_t key_bytes)
{
    struct columba_bridge *bridge = calloc(1, sizeof(*bridge));
    if (bridge == NULL) {
        return NULL;
    }
    list_init(&bridge->calls);
    const bool has_parser = sqlite3_open(":memory:", &bridge->parser) == SQLITE_OK;
    struct bridge_call *call = has_parser ? bridge_call_create(bridge, 0) : NULL;
    if (call == NULL) {
        columba_bridge_close(bridge);
        return NULL;
    }
    if (input_parse(&call->input, bridge->parser, json, &call->error)) {
        bridge_device_open(call, slice_of(key, key_bytes));
    }
    return bridge;
}

static void output_release(struct columba_bridge *bridge)
{
    output_free(bridge->output);
    bridge->output = NULL;
    bridge_call_destroy(bridge->answered);
    bridge->answered = NULL;
}

void columba_bridge_close(struct columba_bridge *bridge)
{
    if (bridge == NULL) {
        return;
    }
    output_release(bridge);
    list_for_each_safe(link, &bridge->calls)
    {
        bridge_call_destroy(container_of(link, struct bridge_call, link));
    }
    bridge_device_close(bridge);
    sqlite3_close(bridge->parser);
    free(bridge);
}

static const struct bridge_method *method_find(const char *name)
{
    static const struct bridge_method *const tables[] = {bridge_messages,
                                                         bridge_lists,
                                                         bridge_conversations,
                                                         bridge_attachments,
                                                         bridge_devices,
                                                         bridge_recovery,
                                                         bridge_lifecycle,
                                                         bridge_profiles,
                                                         bridge_preview,
                                                         bridge_notification,
                                                         NULL};
    for (size_t i = 0; tables[i] != NULL; i++) {
        for (const struct bridge_method *method = tables[i]; method->name != NULL; method++) {
            if (strcmp(method->name, name) == 0) {
                return method;
            }
        }
    }
    return NULL;
}

static bool reader_accepts(const char *method)
{
    static const char *const methods[] = {"notification",   "profiles", "setToken", "setIdentity",
                                          "networkChanged", "abort",    NULL};
    for (size_t i = 0; methods[i] != NULL; i++) {
        if (strcmp(methods[i], method) == 0) {
            return true;
        }
    }
    return false;
}

/* Replaces a conversation's id by its name. */
static void name_resolve(struct bridge_call *call, const char *method, struct input_field *field)
{
    struct columba_store *store = call->bridge->store;
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    struct slice copy;
    if (store == NULL || !field->is_set || !store_name_of_id(store, field->text, name)) {
        return;
    }
    if (strcmp(method, "createConversation") == 0 ||
        strcmp(method, "createOrJoinConversation") == 0) {
        /* Or a message for the new conversation would go to the other one. */
        store_name_reserve(store, field->text);
    } else if (arena_copy(&call->input.arena, slice_of(name, strlen(name) + 1), &copy) == 0) {
        field->text = (const char *)copy.data;
    } else {
        bridge_fail(call, ERR_NO_MEMORY, NULL);
    }
}

static void method_begin(struct bridge_call *call, const char *name, const char *json)
{
    const struct columba_bridge *bridge = call->bridge;
    const struct bridge_method *method = method_find(name);
    const bool is_reader = bridge->reader.store != NULL;
    if (method == NULL) {
        error_fill(&call->error, ERR_INVALID, "there is no method \"%s\"", name);
    } else if (bridge->store == NULL && !is_reader) {
        bridge_fail(call, ERR_INVALID, "the device could not be opened");
    } else if (is_reader && !reader_accepts(name)) {
        error_fill(&call->error, ERR_INVALID, "\"%s\" needs a device that is not read-only", name);
    } else if (input_parse(&call->input, bridge->parser, json, &call->error) &&
               input_require(&call->input, method->required, &call->error)) {
        name_resolve(call, name, &call->input.conversation);
        name_resolve(call, name, &call->input.to);
        bridge_call_run(call, method->begin);
    }
}

int columba_bridge_call(struct columba_bridge *bridge, uint32_t id, const char *method,
                        const char *json, const uint8_t *bytes, uint32_t byte_count)
{
    /* These are how the other calls come to an end, so they have room of their own. */
    const bool makes_room = strcmp(method, "abort") == 0 || strcmp(method, "setToken") == 0;
    if (bridge->call_count >= (makes_room ? 2 * BRIDGE_CALLS_MAX : BRIDGE_CALLS_MAX)) {
        return COLUMBA_ERROR_OVERLOADED;
    }
    struct bridge_call *call = bridge_call_create(bridge, id);
    if (call == NULL) {
        return COLUMBA_ERROR_NO_MEMORY;
    }
    if (byte_count > 0 && bridge_call_reserve(call, byte_count)) {
        memcpy(call->file, bytes, byte_count);
    }
    method_begin(call, method, json);
    return COLUMBA_ERROR_OK;
}

void columba_bridge_dispatch(struct columba_bridge *bridge, int timeout_ms)
{
    columba_dispatch(bridge->client, timeout_ms);
    bridge->may_have_notice = bridge->secure != NULL;
}

void columba_bridge_wake(struct columba_bridge *bridge)
{
    columba_wake(bridge->client);
}

static void change_spread(struct columba_bridge *bridge)
{
    bridge->has_changed = false;
    bridge->status.is_due = true;
    list_for_each(link, &bridge->calls)
    {
        struct bridge_call *call = container_of(link, struct bridge_call, link);
        call->report.is_due = true;
        if (call->state == BRIDGE_WAITING) {
            bridge_call_run(call, call->next);
        }
    }
}

static char *response_render(struct bridge_call *call)
{
    struct output *output = &call->result;
    if (call->error.code != COLUMBA_ERROR_OK) {
        output_free(output_finish(output));
        output_init(output);
        output_number(output, "id", call->id);
        render_error(output, "error", call->error.code, call->error.text);
        return output_finish(output);
    }
    output_close(output, '}');
    if (call->returns_file) {
        output_number(output, "bytes", call->file_bytes);
    }
    return output_finish(output);
}

static const char *response_take(struct columba_bridge *bridge, struct bridge_call *call)
{
    bridge->output = response_render(call);
    if (call->is_watch && bridge->output != NULL) {
        call->state = BRIDGE_WATCHING;
        call->report.is_due = true;
    } else {
        list_remove(&call->link);
        bridge->answered = call;
    }
    if (bridge->output != NULL) {
        return bridge->output;
    }
    snprintf(bridge->no_memory, sizeof(bridge->no_memory),
             "{\"id\":%" PRIu32 ",\"error\":{\"code\":\"NO_MEMORY\","
             "\"message\":\"no memory for the result\",\"retryable\":false}}",
             call->id);
    return bridge->no_memory;
}

static struct output event_begin(const char *name)
{
    struct output event;
    output_init(&event);
    output_text(&event, "event", name);
    return event;
}

/* NULL: the event is the same as the last one. */
static char *report_finish(struct bridge_report *report, struct output *event)
{
    uint8_t hash[sizeof(report->last_hash)];
    char *text = output_finish(event);
    if (text == NULL) {
        return NULL;
    }
    report->is_due = false;
    crypto_generichash(hash, sizeof(hash), (const uint8_t *)text, strlen(text), NULL, 0);
    if (memcmp(hash, report->last_hash, sizeof(hash)) == 0) {
        output_free(text);
        return NULL;
    }
    memcpy(report->last_hash, hash, sizeof(hash));
    return text;
}

static char *token_event(struct columba_bridge *bridge)
{
    if (!bridge->needs_token) {
        return NULL;
    }
    struct output event = event_begin("token");
    char *text = output_finish(&event);
    bridge->needs_token = text == NULL;
    return text;
}

static char *status_event(struct columba_bridge *bridge)
{
    if (!bridge->status.is_due) {
        return NULL;
    }
    struct output event = event_begin("status");
    output_open(&event, "status", '{');
    render_status(&event, bridge);
    output_close(&event, '}');
    return report_finish(&bridge->status, &event);
}

static char *notice_event(struct columba_bridge *bridge)
{
    if (!bridge->may_have_notice || bridge->is_suspended) {
        return NULL;
    }
    const struct columba_secure_notice *notice = columba_secure_next_notice(bridge->secure);
    if (notice == NULL) {
        bridge->may_have_notice = false;
        bridge->notice = (struct bridge_report){.is_due = false};
        return NULL;
    }
    struct output event = event_begin("notice");
    output_text(&event, "user", notice->user);
    output_text(&event, "text", notice->text);
    output_bool(&event, "problem", notice->is_problem);
    /* A full disk cannot record that a notice was taken, and the same one comes without end. */
    return report_finish(&bridge->notice, &event);
}

static char *members_event(struct columba_bridge *bridge)
{
    const struct columba_session_event *change = columba_store_next_membership(bridge->store);
    if (change == NULL) {
        return NULL;
    }
    struct output event = event_begin("members");
    render_membership(&event, change);
    return output_finish(&event);
}

/* NULL: none is due, or there is no memory, and then it is skipped. */
static char *progress_event(struct bridge_call *call)
{
    if (!bridge_progress_is_due(call)) {
        return NULL;
    }
    call->progress.is_due = false;
    struct output event = event_begin("progress");
    output_number(&event, "call", call->id);
    output_number(&event, "bytes", call->progress.bytes);
    output_number(&event, "totalBytes", call->progress.total_bytes);
    return output_finish(&event);
}

static char *list_event(struct columba_bridge *bridge)
{
    char *text = NULL;
    list_for_each(link, &bridge->calls)
    {
        struct bridge_call *call = container_of(link, struct bridge_call, link);
        if (text == NULL && !bridge->is_suspended && call->state == BRIDGE_WATCHING &&
            call->report.is_due) {
            struct output event = event_begin("list");
            bridge_watch_render(call, &event);
            text = report_finish(&call->report, &event);
        }
    }
    return text;
}

const char *columba_bridge_next(struct columba_bridge *bridge)
{
    static char *(*const sources[])(struct columba_bridge *) = {
        token_event, status_event, notice_event, members_event, list_event, NULL};
    output_release(bridge);
    if (bridge->has_changed) {
        change_spread(bridge);
    }
    list_for_each(link, &bridge->calls)
    {
        struct bridge_call *call = container_of(link, struct bridge_call, link);
        bridge->output = progress_event(call);
        if (bridge->output != NULL) {
            return bridge->output;
        }
        if (call->state == BRIDGE_DONE) {
            return response_take(bridge, call);
        }
    }
    for (size_t i = 0; sources[i] != NULL && bridge->output == NULL; i++) {
        bridge->output = sources[i](bridge);
    }
    return bridge->output;
}

const uint8_t *columba_bridge_bytes(const struct columba_bridge *bridge)
{
    const struct bridge_call *call = bridge->answered;
    return call != NULL && call->returns_file ? call->file : NULL;
}
