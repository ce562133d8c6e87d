/*
 * share allow|forbid USER CONVERSATION, share history USER CONVERSATION OTHER --limit N
 *     [--device DEVICE] [--store FILE]
 *
 *   {"allowed"}, or of history {"shared"}
 *
 * On the store of `chat`, which is brought up to date first.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tools/columba/encryption/chat_device.h"

#define SEND_WAIT_S 30

/* The members learn of the choice only from its message. */
static bool choice_send(struct tool *tool, const struct chat_device *device, bool is_allowed)
{
    struct columba_store_status before;
    struct columba_store_status status;
    columba_store_status_get(device->store, &before);
    if (columba_store_allow_sharing(device->store, tool->arguments[2], is_allowed, nullptr) !=
        COLUMBA_ERROR_OK) {
        tool_say(tool, "%s", columba_store_error(device->store));
        return false;
    }
    const time_t due_s = time(nullptr) + SEND_WAIT_S;
    for (columba_store_status_get(device->store, &status);
         status.queued > status.waiting && time(nullptr) < due_s;
         columba_store_status_get(device->store, &status)) {
        columba_dispatch(tool->client, 100);
    }
    if (status.waiting > before.waiting) {
        tool_say(tool, "no other member has a device yet: 'columba chat' tells the group later");
        return false;
    }
    if (status.queued > status.waiting || status.failed > before.failed) {
        tool_say(tool, "the group was not told: 'columba chat' shows the message and the reason");
        return false;
    }
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{s:b}", "allowed", is_allowed));
    } else {
        puts(is_allowed ? "new messages can be shared" : "messages cannot be shared");
    }
    return true;
}

static bool history_share(struct tool *tool, const struct chat_device *device, uint32_t limit)
{
    const struct columba_history_share share = {
        .conversation = tool->arguments[2], .user = tool->arguments[3], .limit = limit};
    struct columba_future *future = columba_store_share_history(device->store, &share);
    const bool is_done = tool_wait(tool, future, "sharing the history with %s", share.user);
    const uint32_t count = columba_future_shared(future);
    columba_future_destroy(future);
    if (is_done && tool->is_json) {
        tool_print_json(tool, json_pack("{s:I}", "shared", (json_int_t)count));
    } else if (is_done) {
        printf("messages shared: %u\n", count);
    }
    return is_done;
}

static enum tool_exit share(struct tool *tool, struct chat_device *device, const char *limit_text)
{
    const char *action = tool->arguments[0];
    const bool is_history = strcmp(action, "history") == 0;
    const bool is_allowed = strcmp(action, "allow") == 0;
    enum tool_exit result;
    if (!(is_history || is_allowed || strcmp(action, "forbid") == 0) ||
        tool->argument_count != (is_history ? 4 : 3)) {
        return tool_wrong(tool, "'%s': unknown sub-command or wrong number of arguments", action);
    }
    if (is_history != (limit_text != nullptr)) {
        return tool_wrong(tool, "'history' needs --limit N, and the others take none");
    }
    uint64_t limit = 0;
    if (is_history &&
        !tool_number(tool, "--limit", limit_text, 1, COLUMBA_SHARE_MAX_MESSAGES, &limit)) {
        return TOOL_USAGE;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    const bool is_done = chat_device_open(tool, device, tool->arguments[1]) &&
                         chat_device_catch_up(tool, device) &&
                         command_is_linked(tool, device->secure, device->name, ADVISE_LINKING) &&
                         (is_history ? history_share(tool, device, (uint32_t)limit)
                                     : choice_send(tool, device, is_allowed));
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit share_command(struct tool *tool, int argc, const char **argv)
{
    struct chat_device device = {};
    char *limit = nullptr;
    const struct poptOption table[] = {
        {"limit", 'n', POPT_ARG_STRING, &limit, 0, "share the newest N messages", "N"},
        CHAT_DEVICE_OPTIONS(&device),
        STORE_KEY_OPTION(tool),
        PASSPHRASE_OPTION(tool),
        PLAIN_FILES_OPTION(tool),
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 3, 4, &result)) {
        result = share(tool, &device, limit);
    }
    chat_device_close(&device);
    free(limit);
    return result;
}
