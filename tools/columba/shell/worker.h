/*
 * The process that runs the commands of `columba shell`, and holds their one client.
 *
 * Commands are written to be ended by a signal at any point. In a process of their own, Ctrl-C does
 * to them what it does outside the shell. If it ends the worker, the next command starts another.
 */
#ifndef COLUMBA_TOOLS_COLUMBA_SHELL_WORKER_H
#define COLUMBA_TOOLS_COLUMBA_SHELL_WORKER_H

#include <sys/types.h>

#include "cli/tool.h"

struct worker {
    struct tool *shell;
    const struct columba_options *options; /* of the client */
    bool has_input;                        /* commands may read standard input */
    pid_t process;                         /* 0: none runs */
    int socket;
    int signal; /* that ended the last command; 0: none */
};

/* Runs a line that words_split accepts and that has a word. */
enum tool_exit worker_run(struct worker *worker, const char *line, size_t size);
/* Waits for the process to end, if there is one. */
void worker_stop(struct worker *worker);

#endif
