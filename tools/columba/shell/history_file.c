#include "tools/columba/shell/history_file.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/assert.h"

/* A longer line is pasted data rather than a command to repeat. */
#define SAVED_LINE_MAX_BYTES 1024

/* Their arguments are users' texts, values, tokens, or URLs that grant access. */
static const char *const private_commands[] = {"cas",    "column",    "download",   "edit",
                                               "enrol",  "inbox-set", "push-token", "react",
                                               "search", "secure",    "send"};

static bool may_be_saved(const char *line, const struct tool_command *command)
{
    /* A line without a command may be a pasted secret. Values and keys in URLs follow a "=". */
    if (command == NULL || line[0] == ' ' || strpbrk(line, "=\n") != NULL ||
        strstr(line, "://") != NULL || strlen(line) > SAVED_LINE_MAX_BYTES) {
        return false;
    }
    for (size_t i = 0; i < sizeof private_commands / sizeof private_commands[0]; i++) {
        if (strcmp(command->name, private_commands[i]) == 0) {
            return false;
        }
    }
    return true;
}

void history_file_add(FILE *file, const char *line, const struct tool_command *command)
{
    if (file != NULL && may_be_saved(line, command)) {
        fprintf(file, "%s\n", line);
        fflush(file);
    }
}

static bool path_make(char out_path[PATH_MAX])
{
    const char *state = getenv("XDG_STATE_HOME");
    const bool has_state = state != NULL && state[0] == '/';
    const char *base = has_state ? state : getenv("HOME");
    return base != NULL && base[0] == '/' &&
           snprintf(out_path, PATH_MAX, "%s%s/columba/history", base,
                    has_state ? "" : "/.local/state") < PATH_MAX;
}

/* A failure shows when the file is opened. */
static void folders_make(char *path)
{
    COLUMBA_ASSERT(path[0] == '/');
    for (char *end = strchr(path + 1, '/'); end != NULL; end = strchr(end + 1, '/')) {
        *end = '\0';
        mkdir(path, 0700);
        *end = '/';
    }
}

/* NULL, or why the file cannot be used. */
static const char *privacy_ensure(int descriptor)
{
    struct stat status;
    if (fstat(descriptor, &status) != 0) {
        return strerror(errno);
    }
    if (!S_ISREG(status.st_mode) || status.st_uid != geteuid()) {
        return "it is not a regular file of yours";
    }
    return fchmod(descriptor, 0600) == 0 ? NULL : strerror(errno);
}

static size_t lines_load(FILE *file, History *lines)
{
    char line[SAVED_LINE_MAX_BYTES + 2];
    HistEvent event;
    size_t count = 0;
    for (; fgets(line, sizeof line, file) != NULL; count++) {
        line[strcspn(line, "\n")] = '\0';
        history(lines, &event, H_ENTER, line);
    }
    return count;
}

static void file_shorten(FILE *file, History *lines)
{
    HistEvent event;
    if (ftruncate(fileno(file), 0) != 0) {
        return;
    }
    for (int end = history(lines, &event, H_LAST); end == 0; end = history(lines, &event, H_PREV)) {
        fprintf(file, "%s\n", event.str);
    }
    fflush(file);
}

FILE *history_file_open(struct tool *shell, History *lines)
{
    char path[PATH_MAX];
    if (!path_make(path)) {
        tool_warn(shell, "the history is not saved: set HOME or XDG_STATE_HOME");
        return NULL;
    }
    folders_make(path);
    const int descriptor = open(path, O_RDWR | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0600);
    const char *problem = descriptor < 0 ? strerror(errno) : privacy_ensure(descriptor);
    FILE *file = problem == NULL ? fdopen(descriptor, "a+") : NULL;
    if (file == NULL) {
        tool_warn(shell, "the history is not saved in %s: %s", path,
                  problem != NULL ? problem : strerror(errno));
        if (descriptor >= 0) {
            close(descriptor);
        }
        return NULL;
    }
    if (lines_load(file, lines) > 2 * (size_t)HISTORY_LINES_MAX) {
        file_shorten(file, lines);
    }
    return file;
}
