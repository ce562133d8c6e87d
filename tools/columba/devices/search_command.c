/*
 * search USER TEXT [--store FILE] [--in CONVERSATION] [--limit N]
 *
 *   {"user", "text", "more", "messages": [{"conversation", "id", "sender", "ts_ms", "text",
 *   "encrypted"}, …]}, newest first
 *
 * The search is the device's: nodes cannot read what is sealed. FILE is the store of a program that
 * keeps one, which may have it open; that of columba chat if none is said.
 */
#include <stdio.h>
#include <stdlib.h>

#include <columba_store.h>

#include "cli/printable.h"
#include "tools/columba/columba_commands.h"
#include "tools/columba/devices/store_secret.h"

struct search_options {
    char *store;
    char *conversation;
    char *limit_text;
    uint64_t limit;
};

static json_t *message_json(const struct columba_list *found, size_t row)
{
    const struct columba_message *message = &columba_list_message(found, row)->message;
    json_t *object = json_object();
    json_object_set_new(object, "conversation",
                        json_string(columba_list_conversation(found, row)->name));
    json_object_set_new(object, "id", command_id_json(&message->id));
    json_object_set_new(object, "sender", json_string(message->from));
    json_object_set_new(object, "ts_ms", command_time_json(message->created_at_ms));
    command_add_body(object, message);
    json_object_set_new(object, "encrypted", json_boolean(message->is_encrypted));
    return object;
}

static void print_json(struct tool *tool, const struct columba_list *found)
{
    json_t *messages = json_array();
    for (size_t row = 0; row < columba_list_count(found); row++) {
        json_array_append_new(messages, message_json(found, row));
    }
    tool_print_json(tool, json_pack("{s:s, s:s, s:b, s:o}", "user", tool->arguments[0], "text",
                                    tool->arguments[1], "more", columba_list_has_more(found),
                                    "messages", messages));
}

static void print_text(const struct columba_list *found)
{
    for (size_t row = 0; row < columba_list_count(found); row++) {
        const struct columba_message *message = &columba_list_message(found, row)->message;
        char time[COMMAND_TIME_BYTES];
        command_time_text(message->created_at_ms, time);
        printf("%s  ", time);
        printable_put(stdout, columba_list_conversation(found, row)->name);
        bool is_exposed =
            columba_list_conversation(found, row)->is_encrypted && !message->is_encrypted;
        printf(is_exposed ? "  [not encrypted] " : "  ");
        printable_put(stdout, message->from);
        printf(": ");
        printable_write(stdout, message->body, message->body_bytes, "    ");
        putchar('\n');
    }
}

static bool search_run(struct tool *tool, struct columba_store *store,
                       const struct search_options *options)
{
    struct columba_list *found = columba_store_search(
        store, tool->arguments[1], options->conversation, (uint32_t)options->limit);
    if (found == NULL) {
        tool_say(tool, "%s", columba_store_error(store));
        return false;
    }
    columba_list_update(found, NULL);
    struct columba_store_status status;
    columba_store_status_get(store, &status);
    const char *problem = columba_store_error(store); /* a list that was not read is empty */
    if (status.state == COLUMBA_STORE_STOPPED) {
        tool_say_error(tool, "searching", &status.error);
    } else if (problem[0]) {
        tool_say(tool, "searching: %s", problem);
    } else if (tool->is_json) {
        print_json(tool, found);
    } else {
        print_text(found);
    }
    columba_list_destroy(found);
    return status.state != COLUMBA_STORE_STOPPED && !problem[0];
}

/* What is wrong with the options is said. */
static enum tool_exit options_check(struct tool *tool, struct search_options *options)
{
    if (options->store == NULL) {
        char *device = command_device(tool);
        options->store =
            device ? command_store_path(tool, tool->arguments[0], device, false) : NULL;
        free(device);
    }
    if (options->store == NULL) {
        return tool_wrong(tool, "cannot locate the device store: pass --store FILE");
    }
    bool is_good =
        options->limit_text == NULL || tool_number(tool, "--limit", options->limit_text, 1,
                                                   COLUMBA_LIST_MAX_ROWS, &options->limit);
    return is_good ? TOOL_DONE : TOOL_USAGE;
}

static enum tool_exit search(struct tool *tool, struct search_options *options)
{
    struct columba_error_info error;
    enum tool_exit result = TOOL_DONE;
    if (tool_connect(tool, &result)) {
        result = options_check(tool, options);
    }
    if (result != TOOL_DONE) {
        return result;
    }
    if (!store_secret_read(tool)) {
        return TOOL_FAILED;
    }
    const struct columba_store_new open = {
        .path = options->store, .user = tool->arguments[0], .is_read_only = true};
    struct columba_store *store = store_secret_open(tool, &open, &error);
    if (store == NULL && error.code == COLUMBA_ERROR_NOT_FOUND) {
        tool_say(tool, "this device has no store for %s (%s): 'columba chat %s' creates one",
                 tool->arguments[0], options->store, tool->arguments[0]);
        return TOOL_FAILED;
    }
    if (store == NULL) {
        tool_say_error(tool, "opening the store", &error);
        return TOOL_FAILED;
    }
    bool is_done = search_run(tool, store, options);
    columba_store_close(store);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit search_command(struct tool *tool, int argc, const char **argv)
{
    struct search_options options = {.limit = 50};
    const struct poptOption table[] = {{"store", 0, POPT_ARG_STRING, &options.store, 0,
                                        "device store (default: in your data folder)", "FILE"},
                                       {"in", 0, POPT_ARG_STRING, &options.conversation, 0,
                                        "search only this conversation", "NAME"},
                                       {"limit", 0, POPT_ARG_STRING, &options.limit_text, 0,
                                        "maximum number of messages (default 50)", "N"},
                                       STORE_KEY_OPTION(tool),
                                       PASSPHRASE_OPTION(tool),
                                       POPT_TABLEEND};
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 2, 2, &result)) {
        result = search(tool, &options);
    }
    free(options.store);
    free(options.conversation);
    free(options.limit_text);
    return result;
}
