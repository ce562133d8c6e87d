/*
 * conversation title NAME TITLE, conversation set NAME [--history start|joining]
 *     [--may-send all|admins] [--may-add all|admins] [--retention TIME|forever]:
 *     {"conversation", "done": "set"}
 */
#include <string.h>

#include "tools/columba/columba_commands.h"
#include "tools/common/envelope.h"

static const char *const history_names[] = {
    [COLUMBA_HISTORY_FROM_START] = "start", [COLUMBA_HISTORY_FROM_JOINING] = "joining"};
static const char *const who_names[] = {[COLUMBA_WHO_ALL] = "all", [COLUMBA_WHO_ADMINS] = "admins"};

const char *command_history_name(enum columba_history_from history)
{
    bool is_known =
        history >= COLUMBA_HISTORY_FROM_START && history <= COLUMBA_HISTORY_FROM_JOINING;
    return is_known ? history_names[history] : "other";
}

const char *command_who_name(enum columba_who who)
{
    return who >= COLUMBA_WHO_ALL && who <= COLUMBA_WHO_ADMINS ? who_names[who] : "other";
}

/* One of two words as its number, 0 for none. False: said. */
static bool word_number(struct tool *tool, const char *option, const char *given,
                        const char *const names[3], int *out_number)
{
    *out_number = 0;
    for (int i = 1; given && i < 3; i++) {
        *out_number = strcmp(given, names[i]) == 0 ? i : *out_number;
    }
    if (given && *out_number == 0) {
        tool_wrong(tool, "%s %s: must be %s or %s", option, given, names[1], names[2]);
        return false;
    }
    return true;
}

static const char *const encryption_names[] = {"unset", "plain", "encrypted"};

const char *command_encryption_name(enum columba_encryption setting)
{
    return setting <= COLUMBA_ENCRYPTION_ENCRYPTED ? encryption_names[setting] : "other";
}

bool command_encryption_parse(struct tool *tool, const char *given, int *out_setting)
{
    return word_number(tool, "--encryption", given, encryption_names, out_setting);
}

/* False: said. */
static bool retention_number(struct tool *tool, const char *given, uint32_t *out_s)
{
    *out_s = 0;
    if (given && strcmp(given, "forever") == 0) {
        *out_s = COLUMBA_RETENTION_FOREVER;
    } else if (given && !envelope_lifetime(given, out_s)) {
        tool_wrong(
            tool,
            "--retention %s: must be forever, or a duration from 1 s to ten years (90s, 24h, 7d)",
            given);
        return false;
    }
    return true;
}

enum tool_exit command_set(struct tool *tool, const char *conversation,
                           const struct command_settings *settings)
{
    int history, may_send, may_add, encryption;
    uint32_t retention_s;
    enum tool_exit result;
    if (!word_number(tool, "--history", settings->history, history_names, &history) ||
        !word_number(tool, "--may-send", settings->may_send, who_names, &may_send) ||
        !word_number(tool, "--may-add", settings->may_add, who_names, &may_add) ||
        !command_encryption_parse(tool, settings->encryption, &encryption) ||
        !retention_number(tool, settings->retention, &retention_s)) {
        return TOOL_USAGE;
    }
    if (!settings->title && !settings->avatar && !settings->fields &&
        history + may_send + may_add + encryption == 0 && retention_s == 0) {
        return tool_wrong(tool,
                          "nothing to set: pass --history, --may-send, --may-add, --retention, "
                          "--encryption, --title, --avatar or --field");
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    const struct columba_conversation_change change = {
        .size = sizeof(change),
        .avatar = settings->avatar,
        .fields = settings->fields,
        .by = settings->by,
        .conversation = conversation,
        .title = settings->title,
        .history = (enum columba_history_from)history,
        .may_send = (enum columba_who)may_send,
        .may_add = (enum columba_who)may_add,
        .encryption = (enum columba_encryption)encryption,
        .retention_s = retention_s};
    struct columba_future *set = columba_conversation_set(tool->client, &change, NULL);
    bool is_done = tool_wait(tool, set, "changing the settings of %s", conversation);
    if (is_done && tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:s}", "conversation", conversation, "done", "set"));
    }
    columba_future_destroy(set);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}
