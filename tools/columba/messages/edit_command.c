/*
 * edit --from USER --to CONVERSATION --message ID [--change ID] TEXT:
 * {"change", "conversation", "from", "message"}
 *
 * delete --from USER --to CONVERSATION --message ID [--change ID] [--for-me] [--unsigned]: the
 *     same
 * pin --from USER --to CONVERSATION --message ID [--change ID] [--remove]: the same
 * column set|remove --from USER --to CONVERSATION --message ID [--change ID] NAME [VALUE]: the same
 * react --from USER --to CONVERSATION --message ID [--change ID] REACTION: the same
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/columba/columba_commands.h"

struct edit_options {
    char *from;
    char *to;
    char *message;
    char *change;
    struct columba_id message_id;
    struct columba_id change_id;
    int for_me;
    int is_unsigned;
    int is_moderator;
    int remove;
};

static void print_done(struct tool *tool, const struct edit_options *options,
                       const struct columba_id *change)
{
    char text[COLUMBA_ID_TEXT_BYTES];
    columba_id_to_text(change, text);
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:s, s:s, s:o}", "change", text, "conversation",
                                        options->to, "from", options->from, "message",
                                        command_id_json(&options->message_id)));
    } else {
        printf("%s\n", text);
    }
}

static enum tool_exit change_end(struct tool *tool, const struct edit_options *options,
                                 struct columba_future *future)
{
    bool is_done = tool_wait(tool, future, "changing a message in %s", options->to);
    struct columba_id change = columba_future_change(future);
    if (is_done) {
        print_done(tool, options, &change);
    } else if (future && columba_future_error(future)->outcome_unknown) {
        char text[COLUMBA_ID_TEXT_BYTES];
        columba_id_to_text(&change, text);
        tool_say(tool,
                 "the change may have been applied; repeat the command with --change %s to apply "
                 "it exactly once",
                 text);
    }
    columba_future_destroy(future);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

static const char *missing(const struct edit_options *options)
{
    if (!options->from) {
        return "--from";
    }
    if (!options->to) {
        return "--to";
    }
    return options->message ? NULL : "--message";
}

typedef struct columba_future *ask_change(struct tool *tool, const struct edit_options *options,
                                          const struct columba_id *change);

static struct columba_future *ask_edit(struct tool *tool, const struct edit_options *options,
                                       const struct columba_id *change)
{
    const struct columba_message_edit edit = {.from = options->from,
                                              .conversation = options->to,
                                              .message = options->message_id,
                                              .body = tool->arguments[0],
                                              .body_bytes = strlen(tool->arguments[0]),
                                              .change = change};
    return columba_edit(tool->client, &edit, NULL);
}

static struct columba_future *ask_delete(struct tool *tool, const struct edit_options *options,
                                         const struct columba_id *change)
{
    const uint64_t flags = (options->is_unsigned ? COLUMBA_DELETE_UNSIGNED : 0) |
                           (options->is_moderator ? COLUMBA_DELETE_AS_MODERATOR : 0);
    const struct columba_message_delete delete = {.size = sizeof(delete),
                                                  .flags = flags,
                                                  .from = options->from,
                                                  .conversation = options->to,
                                                  .message = options->message_id,
                                                  .change = change,
                                                  .only_for_me = options->for_me != 0};
    return columba_delete(tool->client, &delete, NULL);
}

static struct columba_future *ask_pin(struct tool *tool, const struct edit_options *options,
                                      const struct columba_id *change)
{
    const struct columba_message_pin pin = {.from = options->from,
                                            .conversation = options->to,
                                            .message = options->message_id,
                                            .is_taken_down = options->remove != 0,
                                            .change = change};
    return columba_pin(tool->client, &pin, NULL);
}

static struct columba_future *ask_column(struct tool *tool, const struct edit_options *options,
                                         const struct columba_id *change)
{
    const char *value = tool->argument_count > 2 ? tool->arguments[2] : "";
    const struct columba_message_column column = {.from = options->from,
                                                  .conversation = options->to,
                                                  .message = options->message_id,
                                                  .name = tool->arguments[1],
                                                  .value = value,
                                                  .value_bytes = strlen(value),
                                                  .change = change};
    return columba_set_column(tool->client, &column, NULL);
}

static struct columba_future *ask_react(struct tool *tool, const struct edit_options *options,
                                        const struct columba_id *change)
{
    const struct columba_message_react react = {.from = options->from,
                                                .conversation = options->to,
                                                .message = options->message_id,
                                                .reaction = tool->arguments[0],
                                                .change = change};
    return columba_react(tool->client, &react, NULL);
}

/* Where the nodes do not say, the deletion will tell why. */
static bool is_for_devices(struct tool *tool, const struct edit_options *options)
{
    const struct columba_history_read read = {.conversation = options->to,
                                              .reader =
                                                  options->is_moderator ? NULL : options->from,
                                              .around = &options->message_id,
                                              .limit = 2};
    struct columba_future *future = columba_history(tool->client, &read, NULL);
    columba_future_wait(future);
    const struct columba_history_page *page = columba_future_history(future);
    bool is = false;
    for (size_t i = 0; page != NULL && i < page->count; i++) {
        const struct columba_message *message = &page->messages[i];
        is = is || (message->type == COLUMBA_TYPE_SECURE &&
                    memcmp(&message->id, &options->message_id, sizeof(message->id)) == 0);
    }
    columba_future_destroy(future);
    return is;
}

static enum tool_exit change(struct tool *tool, struct edit_options *options, ask_change *ask)
{
    enum tool_exit result;
    if (missing(options)) {
        return tool_wrong(tool, "%s is missing", missing(options));
    }
    if (!command_message_id(tool, "--message", options->message, &options->message_id) ||
        (options->change &&
         !command_message_id(tool, "--change", options->change, &options->change_id))) {
        return TOOL_USAGE;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    /* Before it is done: the nodes tell of a deletion once, so signing it later reaches nobody. */
    if (ask == ask_delete && !options->is_unsigned && is_for_devices(tool, options)) {
        tool_say(tool,
                 "the message is end-to-end encrypted, and devices keep it unless the deletion is "
                 "signed: use columba secure delete USER CONVERSATION ID%s. With --unsigned only "
                 "the nodes delete it, and devices count that as a forgery",
                 options->for_me ? " --for-me" : "");
        return TOOL_FAILED;
    }
    return change_end(tool, options,
                      ask(tool, options, options->change ? &options->change_id : NULL));
}

/* `set NAME VALUE` or `remove NAME`; NULL: it is. */
static const char *column_problem(const struct tool *tool)
{
    if (strcmp(tool->arguments[0], "set") == 0) {
        return tool->argument_count == 3 && tool->arguments[2][0]
                   ? NULL
                   : "set needs a name and a non-empty value";
    }
    if (strcmp(tool->arguments[0], "remove") == 0) {
        return tool->argument_count == 2 ? NULL : "remove needs a name and no value";
    }
    return "expected the sub-command set or remove";
}

/* The options that only this change has. */
static struct poptOption option_of(ask_change *ask, struct edit_options *options, unsigned number)
{
    if (ask == ask_delete && number == 2) {
        return (struct poptOption){
            "moderator",
            0,
            POPT_ARG_NONE,
            &options->is_moderator,
            0,
            "delete anybody's message, as a service or operator; USER need not be a member",
            NULL};
    }
    if (ask == ask_delete && number == 1) {
        return (struct poptOption){"unsigned",
                                   0,
                                   POPT_ARG_NONE,
                                   &options->is_unsigned,
                                   0,
                                   "delete an encrypted message on the nodes only; devices keep it",
                                   NULL};
    }
    if (ask == ask_delete) {
        return (struct poptOption){
            "for-me", 0, POPT_ARG_NONE, &options->for_me, 0, "delete it only for USER", NULL};
    }
    if (ask == ask_pin && number == 0) {
        return (struct poptOption){
            "remove", 0, POPT_ARG_NONE, &options->remove, 0, "unpin the message", NULL};
    }
    return (struct poptOption)POPT_TABLEEND;
}

/* Takes between so many arguments. */
static enum tool_exit parse_and_change(struct tool *tool, int argc, const char **argv, size_t least,
                                       size_t most, ask_change *ask)
{
    struct edit_options options = {0};
    const struct poptOption table[] = {
        {"from", 0, POPT_ARG_STRING, &options.from, 0, "act as this user", "USER"},
        {"to", 0, POPT_ARG_STRING, &options.to, 0, "the conversation", "CONVERSATION"},
        {"message", 0, POPT_ARG_STRING, &options.message, 0, "the message id", "ID"},
        {"change", 0, POPT_ARG_STRING, &options.change, 0,
         "retry the earlier attempt that had this change id", "ID"},
        option_of(ask, &options, 0),
        option_of(ask, &options, 1),
        option_of(ask, &options, 2),
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, least, most, &result)) {
        const char *problem = ask == ask_column ? column_problem(tool) : NULL;
        result = problem ? tool_wrong(tool, "%s", problem) : change(tool, &options, ask);
    }
    free(options.from);
    free(options.to);
    free(options.message);
    free(options.change);
    return result;
}

enum tool_exit edit_command(struct tool *tool, int argc, const char **argv)
{
    return parse_and_change(tool, argc, argv, 1, 1, ask_edit);
}

enum tool_exit delete_command(struct tool *tool, int argc, const char **argv)
{
    return parse_and_change(tool, argc, argv, 0, 0, ask_delete);
}

enum tool_exit react_command(struct tool *tool, int argc, const char **argv)
{
    return parse_and_change(tool, argc, argv, 1, 1, ask_react);
}

enum tool_exit pin_command(struct tool *tool, int argc, const char **argv)
{
    return parse_and_change(tool, argc, argv, 0, 0, ask_pin);
}

enum tool_exit column_command(struct tool *tool, int argc, const char **argv)
{
    return parse_and_change(tool, argc, argv, 2, 3, ask_column);
}
