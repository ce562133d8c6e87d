#include "tools/columba/shell/completion.h"

#include <string.h>

#include "base/assert.h"

/* tool_options_visit passes no context to its visitor. */
static struct completions found;

static void offer(const char *prefix, const char *name)
{
    COLUMBA_ASSERT(found.count < COMPLETIONS_MAX);
    char *word = found.at[found.count];
    snprintf(word, sizeof found.at[0], "%s%s", prefix, name);
    if (strncmp(word, found.typed, strlen(found.typed)) != 0) {
        return;
    }
    for (size_t i = 0; i < found.count; i++) {
        if (strcmp(found.at[i], word) == 0) {
            return;
        }
    }
    if (found.count == 0) {
        found.common_bytes = strlen(word);
    }
    while (strncmp(word, found.at[0], found.common_bytes) != 0) {
        found.common_bytes--;
    }
    found.count++;
}

static void options_offer(const struct poptOption *options)
{
    for (; options != NULL && options->longName != NULL; options++) {
        if ((options->argInfo & POPT_ARGFLAG_DOC_HIDDEN) == 0) {
            offer("--", options->longName);
        }
    }
}

static void commands_offer(const struct tool *shell)
{
    for (const struct tool_command *command = shell->commands; command->name != NULL; command++) {
        if (command != shell->chosen) {
            offer("", command->name);
        }
    }
    offer("", "help");
    offer("", "exit");
}

static void subcommands_offer(const struct tool_command *command)
{
    char name[TOOL_NAME_BYTES];
    for (const char *at = NULL; tool_subcommand_next(command->usage, &at, name);) {
        offer("", name);
    }
}

const struct completions *completions_find(struct tool *shell, const struct words *before,
                                           const char *typed)
{
    const int position = words_command_position(before, shell);
    const struct tool_command *command = words_command(before, shell);
    const bool follows_command = position == before->count - 1;
    found.typed = typed;
    found.count = 0;
    if (typed[0] == '-') {
        struct poptOption globals[TOOL_GLOBAL_OPTIONS];
        tool_global_options(shell, globals);
        if (command != NULL) {
            tool_options_visit(shell, command, options_offer);
        }
        options_offer(globals);
    } else if (position == before->count ||
               (follows_command && strcmp(before->at[position], "help") == 0)) {
        commands_offer(shell);
    } else if (follows_command && command != NULL) {
        subcommands_offer(command);
    }
    return &found;
}
