/*
 * shell: reads commands from a terminal or a script, and has a worker run them (worker.h).
 *
 * A script's exit code is the highest of its commands'. At a terminal the user has seen each
 * failure, and the exit code is 0.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/utf8.h"
#include "tools/columba/columba_commands.h"
#include "tools/columba/shell/editor.h"
#include "tools/columba/shell/words.h"
#include "tools/columba/shell/worker.h"

struct shell {
    struct tool *tool;
    struct worker worker;
    bool has_ended;
    struct words words;
    char line[SHELL_LINE_MAX_BYTES + 2]; /* of a script; one byte more shows that it is too long */
};

static enum tool_exit command_run(struct shell *shell, const char *line, size_t size)
{
    const enum tool_exit result = worker_run(&shell->worker, line, size);
    const int number = shell->worker.signal;
    if (number == SIGPIPE) {
        shell->has_ended = true; /* nobody reads the output any more */
    } else if (number == SIGINT) {
        fputc('\n', stderr);
        tool_warn(shell->tool, "interrupted; what the command had sent may have been applied");
    } else if (number != 0) {
        tool_warn(shell->tool, "the command was ended by a signal: %s", strsignal(number));
    }
    return result;
}

static enum tool_exit help_run(struct shell *shell)
{
    const struct tool_command *command = NULL;
    char line[2 * TOOL_NAME_BYTES];
    if (shell->words.count > 2) {
        struct tool asker = {.program = shell->tool->program, .commands = shell->tool->commands};
        command = tool_find_command(&asker, shell->words.at[2]);
        tool_clear(&asker);
        if (command == NULL) {
            return TOOL_USAGE;
        }
    }
    snprintf(line, sizeof line, "%s --help", command != NULL ? command->name : "");
    return command_run(shell, line, strlen(line));
}

static enum tool_exit line_run(struct shell *shell, const char *line, size_t size)
{
    const char *problem = words_split(&shell->words, line, size);
    if (problem != NULL) {
        tool_warn(shell->tool, "%s", problem);
        return TOOL_USAGE;
    }
    const char *first = shell->words.at[1];
    if (first == NULL) {
        return TOOL_DONE;
    }
    if (strcmp(first, "exit") != 0 && strcmp(first, "quit") != 0) {
        return strcmp(first, "help") == 0 ? help_run(shell) : command_run(shell, line, size);
    }
    shell->has_ended = true;
    if (shell->words.count > 2) {
        tool_warn(shell->tool, "%s takes no argument: the commands decide the exit code", first);
        return TOOL_USAGE;
    }
    return TOOL_DONE;
}

static enum tool_exit terminal_run(struct shell *shell)
{
    struct editor *editor = editor_create(shell->tool);
    if (editor == NULL) {
        tool_say(shell->tool, "out of memory");
        return TOOL_FAILED;
    }
    shell->worker.has_input = true;
    signal(SIGINT, SIG_IGN);
    fputs("Type help for the commands, and exit or Ctrl-D to leave.\n", stderr);
    while (!shell->has_ended) {
        const char *line = editor_read(editor);
        if (line == NULL) {
            break;
        }
        line_run(shell, line, strlen(line));
    }
    editor_destroy(editor);
    return TOOL_DONE;
}

/* False: the input has ended, or has failed in the middle of a line. Unlike getline, scanf has a
 * bound, and unlike fgets it counts past a NUL. */
static bool script_line_read(struct shell *shell, size_t *out_size)
{
    _Static_assert(sizeof shell->line == 131073 + 1, "the width in the format");
    int count = 0;
    if (scanf("%131073[^\n]%n%*[^\n]", shell->line, &count) == EOF ||
        (getchar() == EOF && ferror(stdin))) {
        return false;
    }
    const size_t size = (size_t)count;
    const bool has_return =
        size > 0 && size <= SHELL_LINE_MAX_BYTES && shell->line[size - 1] == '\r';
    *out_size = has_return ? size - 1 : size;
    return true;
}

static enum tool_exit script_run(struct shell *shell)
{
    enum tool_exit worst = TOOL_DONE;
    size_t size = 0;
    for (size_t number = 1; !shell->has_ended && script_line_read(shell, &size); number++) {
        const bool may_have_mark = number == 1 && size <= SHELL_LINE_MAX_BYTES;
        const size_t skipped = may_have_mark ? utf8_byte_order_mark_size(shell->line, size) : 0;
        const enum tool_exit result = line_run(shell, shell->line + skipped, size - skipped);
        if (result != TOOL_DONE) {
            tool_warn(shell->tool, "line %zu failed", number);
        }
        worst = result > worst ? result : worst;
    }
    if (ferror(stdin)) {
        tool_warn(shell->tool, "cannot read standard input: %s", strerror(errno));
        return TOOL_FAILED;
    }
    return worst;
}

enum tool_exit shell_command(struct tool *tool, int argc, const char **argv)
{
    static struct shell shell;
    enum tool_exit result = TOOL_DONE;
    if (!tool_parse(tool, argc, argv, NULL, 0, 0, &result)) {
        return result;
    }
    if (tool->shell != NULL) {
        return tool_wrong(tool, "this is the shell already");
    }
    struct columba_options *options = tool_options(tool, &result);
    if (options == NULL) {
        return result;
    }
    shell.tool = tool;
    shell.worker = (struct worker){.shell = tool, .options = options};
    shell.has_ended = false;
    result = isatty(STDIN_FILENO) ? terminal_run(&shell) : script_run(&shell);
    worker_stop(&shell.worker);
    columba_options_destroy(options);
    tool->has_printed = true; /* each command has printed its own result */
    return result;
}
