/*
 * inbox-set --user USER --conversation CONVERSATION [--muted TIME|ever|no] [--archived yes|no]
 *     [--pinned yes|no] [--marked-unread yes|no] [--draft TEXT] [--accept]: {"user",
 * "conversation"}
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "tools/columba/columba_commands.h"
#include "tools/common/envelope.h"

struct choice_options {
    char *user;
    char *conversation;
    char *muted;
    char *archived;
    char *pinned;
    char *marked_unread;
    char *draft;
    int accepts;
};

/* False: said. */
static bool yes_or_no(struct tool *tool, const char *option, const char *text, uint32_t bit,
                      struct columba_inbox_choice *choice, bool *out_flag)
{
    if (!text) {
        return true;
    }
    if (strcmp(text, "yes") != 0 && strcmp(text, "no") != 0) {
        tool_wrong(tool, "%s must be yes or no, not '%s'", option, text);
        return false;
    }
    *out_flag = strcmp(text, "yes") == 0;
    choice->set |= bit;
    return true;
}

static bool muted_parse(struct tool *tool, const char *text, struct columba_inbox_choice *choice)
{
    uint32_t seconds;
    if (!text) {
        return true;
    }
    choice->set |= COLUMBA_INBOX_SET_MUTED;
    if (strcmp(text, "no") == 0) {
        return true;
    }
    choice->muted_until_ms = COLUMBA_MUTED_FOR_EVER;
    if (strcmp(text, "ever") == 0) {
        return true;
    }
    /* A number alone could be hours as well as seconds. */
    if (text[strspn(text, "0123456789")] == '\0' || !envelope_lifetime(text, &seconds)) {
        tool_wrong(
            tool,
            "--muted: invalid value '%s'; use a duration of up to ten years (8h, 7d), ever or no",
            text);
        return false;
    }
    choice->muted_until_ms = (uint64_t)time(NULL) * 1000 + seconds * UINT64_C(1000);
    return true;
}

static bool choice_parse(struct tool *tool, const struct choice_options *options,
                         struct columba_inbox_choice *choice)
{
    if (!options->user || !options->conversation) {
        tool_wrong(tool, "%s is missing", options->user ? "--conversation" : "--user");
        return false;
    }
    choice->set |= options->draft ? COLUMBA_INBOX_SET_DRAFT : 0;
    choice->set |= options->accepts ? COLUMBA_INBOX_SET_ACCEPTED : 0;
    if (!muted_parse(tool, options->muted, choice) ||
        !yes_or_no(tool, "--archived", options->archived, COLUMBA_INBOX_SET_ARCHIVED, choice,
                   &choice->is_archived) ||
        !yes_or_no(tool, "--pinned", options->pinned, COLUMBA_INBOX_SET_PINNED, choice,
                   &choice->is_pinned) ||
        !yes_or_no(tool, "--marked-unread", options->marked_unread, COLUMBA_INBOX_SET_MARKED_UNREAD,
                   choice, &choice->is_marked_unread)) {
        return false;
    }
    if (choice->set == 0) {
        tool_wrong(tool, "nothing to set: pass at least one setting, such as --pinned yes");
        return false;
    }
    return true;
}

static enum tool_exit choose(struct tool *tool, const struct choice_options *options)
{
    enum tool_exit result;
    struct columba_inbox_choice choice = {
        .user = options->user, .conversation = options->conversation, .draft = options->draft};
    if (!choice_parse(tool, options, &choice)) {
        return TOOL_USAGE;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    struct columba_future *set = columba_inbox_set(tool->client, &choice, NULL);
    bool is_done =
        tool_wait(tool, set, "setting %s in the inbox of %s", options->conversation, options->user);
    columba_future_destroy(set);
    if (is_done && tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:s}", "user", options->user, "conversation",
                                        options->conversation));
    }
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit inbox_set_command(struct tool *tool, int argc, const char **argv)
{
    struct choice_options options = {0};
    const struct poptOption table[] = {
        {"user", 0, POPT_ARG_STRING, &options.user, 0, "the inbox's owner", "USER"},
        {"conversation", 0, POPT_ARG_STRING, &options.conversation, 0, "the conversation",
         "CONVERSATION"},
        {"muted", 0, POPT_ARG_STRING, &options.muted, 0,
         "mute for a duration (8h, 7d), ever (indefinitely), or no", "TIME"},
        {"archived", 0, POPT_ARG_STRING, &options.archived, 0,
         "archive the conversation: yes or no", "YES"},
        {"pinned", 0, POPT_ARG_STRING, &options.pinned, 0, "pin the conversation: yes or no",
         "YES"},
        {"marked-unread", 0, POPT_ARG_STRING, &options.marked_unread, 0,
         "mark as unread: yes or no; the read position does not move", "YES"},
        {"draft", 0, POPT_ARG_STRING, &options.draft, OPTION_MAY_BE_EMPTY,
         "save a draft; an empty text removes it", "TEXT"},
        {"accept", 0, POPT_ARG_NONE, &options.accepts, 0, "accept the message request", NULL},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 0, 0, &result)) {
        result = choose(tool, &options);
    }
    free(options.user);
    free(options.conversation);
    free(options.muted);
    free(options.archived);
    free(options.pinned);
    free(options.marked_unread);
    free(options.draft);
    return result;
}
