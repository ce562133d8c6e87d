/* Methods that read the device store: once, as a watch, or message by message. */
#include "base/assert.h"
#include "client/bridge/internal.h"

static bool kind_is(const struct bridge_call *call, const char *kind)
{
    return strcmp(call->input.kind.text, kind) == 0;
}

static enum columba_error_code list_move(struct columba_list *list, const struct input *input)
{
    return input->around_id.is_set ? columba_list_move_to_id(list, &input->around_id.id)
                                   : columba_list_move_to(list, input->around.u64);
}

/* False: the call has failed. */
static bool list_open(struct bridge_call *call)
{
    struct columba_store *store = call->bridge->store;
    const char *conversation = call->input.conversation.text;
    const uint32_t limit = call->input.limit.u32;
    COLUMBA_ASSERT(call->list == NULL);
    if (kind_is(call, "inbox")) {
        call->list = columba_store_conversations(store, limit);
    } else if (kind_is(call, "requests")) {
        call->list = columba_store_requests(store, limit);
    } else if (kind_is(call, "messages")) {
        call->list = call->input.with_story.flag
                         ? columba_store_story(store, conversation, limit)
                         : columba_store_messages(store, conversation, limit);
    } else if (kind_is(call, "pinned")) {
        call->list = columba_store_pinned(store, conversation);
    } else if (kind_is(call, "thread")) {
        call->list = columba_store_thread(store, call->input.number.u64, limit);
    } else if (kind_is(call, "search")) {
        call->list = columba_store_search(store, call->input.text.text, conversation, limit);
    } else {
        bridge_fail(call, ERR_INVALID,
                    "\"kind\" must be inbox, requests, messages, pinned, thread or search");
        return false;
    }
    if (call->list != NULL && (call->input.around.is_set || call->input.around_id.is_set)) {
        return bridge_check(call, list_move(call->list, &call->input));
    }
    return bridge_check(call, call->list != NULL ? COLUMBA_ERROR_OK : COLUMBA_ERROR_INVALID);
}

static bool list_refresh(struct bridge_call *call)
{
    columba_list_update(call->list, NULL);
    const bool has_failed = columba_store_error(call->bridge->store)[0] != '\0';
    const enum columba_error_code cause =
        call->bridge->is_suspended ? COLUMBA_ERROR_IN_USE : COLUMBA_ERROR_IO;
    return bridge_check(call, has_failed ? cause : COLUMBA_ERROR_OK);
}

static void row_render(const struct bridge_call *call, size_t row, struct output *output)
{
    const struct columba_stored_message *message = columba_list_message(call->list, row);
    const struct columba_stored_conversation *conversation =
        columba_list_conversation(call->list, row);
    COLUMBA_ASSERT(conversation != NULL);
    if (message != NULL) {
        render_message(output, call->bridge, message, conversation->name, &conversation->id);
    } else {
        render_conversation(output, call->bridge, conversation);
    }
}

static void page_render(const struct bridge_call *call, struct output *output)
{
    output_open(output, "items", '[');
    for (size_t row = 0; row < columba_list_count(call->list); row++) {
        output_open(output, NULL, '{');
        row_render(call, row, output);
        output_close(output, '}');
    }
    output_close(output, ']');
    output_bool(output, "hasMore", columba_list_has_more(call->list));
    output_bool(output, "hasNewer", columba_list_has_newer(call->list));
    output_bool(output, "loading", call->is_watch && columba_list_is_loading(call->list));
    if (kind_is(call, "messages") || kind_is(call, "pinned") || kind_is(call, "thread")) {
        output_open(output, "conversation", '{');
        render_conversation(output, call->bridge, columba_list_conversation(call->list, 0));
        output_close(output, '}');
    }
}

static void list_read(struct bridge_call *call, const struct input *input)
{
    (void)input;
    if ((call->list == NULL && !list_open(call)) || !list_refresh(call)) {
        return;
    }
    /* The file does not know all of a conversation's pins. */
    if (kind_is(call, "pinned") && columba_list_is_loading(call->list)) {
        bridge_wait(call, list_read);
    } else {
        page_render(call, &call->result);
    }
}

static void watch_begin(struct bridge_call *call, const struct input *input)
{
    (void)input;
    call->is_watch = list_open(call);
}

void bridge_watch_render(struct bridge_call *watch, struct output *output)
{
    output_number(output, "watch", watch->id);
    if (list_refresh(watch)) {
        output_open(output, "page", '{');
        page_render(watch, output);
        output_close(output, '}');
    } else {
        render_error(output, "error", watch->error.code, watch->error.text);
    }
}

/* Its next event is due. NULL: the call has failed. */
static struct columba_list *watched_list(struct bridge_call *call)
{
    struct bridge_call *watch = bridge_call_find(call->bridge, call->input.watch.u32);
    if (watch == NULL || !watch->is_watch) {
        bridge_fail(call, ERR_NOT_FOUND, "the list is not being watched");
        return NULL;
    }
    watch->report.is_due = true;
    return watch->list;
}

static void watch_set_limit(struct bridge_call *call, const struct input *input)
{
    columba_list_set_limit(watched_list(call), input->limit.u32);
}

static void watch_move(struct bridge_call *call, const struct input *input)
{
    if (call->bridge->is_suspended) {
        bridge_wait(call, watch_move);
        return;
    }
    struct columba_list *list = watched_list(call);
    if (list != NULL && bridge_check(call, list_move(list, input))) {
        columba_list_set_limit(list, input->limit.u32);
    }
}

/* A node could have forged a message that is not encrypted. */
static bool is_acceptable(const struct columba_message *message, const struct input *input)
{
    return message->problem == COLUMBA_ERROR_OK &&
           (message->is_encrypted || input->allow_plain.flag);
}

static void message_receive(struct bridge_call *call, const struct input *input)
{
    struct columba_store *store = call->bridge->store;
    if (call->bridge->is_suspended) {
        bridge_wait(call, message_receive);
        return;
    }
    if (call->list == NULL) {
        call->list = columba_store_incoming_all(store, 1);
    }
    if (call->list == NULL) {
        bridge_fail(call, ERR_NO_MEMORY, NULL);
        return;
    }
    if (!list_refresh(call)) {
        return;
    }
    const struct columba_stored_message *oldest = columba_list_message(call->list, 0);
    if (oldest != NULL && is_acceptable(&oldest->message, input)) {
        row_render(call, 0, &call->result);
        return;
    }
    /* Skipping a message changes the store, so the next dispatch comes back for the one after. */
    if (oldest == NULL || bridge_check(call, columba_store_acknowledge(store, oldest->number))) {
        bridge_wait(call, message_receive);
    }
}

const struct bridge_method bridge_lists[] = {
    {"list", "kind", list_read},
    {"watch", "kind", watch_begin},
    {"setLimit", "watch limit", watch_set_limit},
    {"moveTo", "watch", watch_move},
    {"receive", "", message_receive},
    {.name = NULL},
};
