/*
 * The runner: a process that starts the operator's program for a node, which may start none itself
 * (sandbox.h). It is forked before the node has anything worth taking, and there is a socket
 * between them:
 *
 *     node -> runner   begin, with the program's standard input; or end
 *     runner -> node   how it ended, as waitpid has it
 *
 * One program at a time. The runner ends with the node, and so does its program.
 */
#ifndef COLUMBA_NODE_SHELL_RUNNER_H
#define COLUMBA_NODE_SHELL_RUNNER_H

#include <stdbool.h>
#include <stdint.h>

struct runner {
    int socket;
    uint32_t number; /* of the program that was begun last */
};

/* Runs `command` by /bin/sh whenever it is told to. False: errno says why. */
bool runner_start(struct runner *runner, const char *command);
void runner_stop(struct runner *runner);

/* False: the runner has gone. The input stays the caller's, who closes it. */
bool runner_begin(struct runner *runner, int input);
void runner_end(struct runner *runner);

enum runner_state { RUNNER_BUSY, RUNNER_ENDED, RUNNER_GONE };
/* What became of the program that was begun last. Does not wait. */
enum runner_state runner_look(struct runner *runner, int *out_status);

#endif
