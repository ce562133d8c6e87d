/*
 * Commands of `columbactl` that go to every node of the cluster, or to the one that was named: what
 * a node holds is checked, snapshotted or backed up where it lies.
 */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBACTL_EACH_H
#define COLUMBA_CLIENT_TOOLS_COLUMBACTL_EACH_H

#include <jansson.h>

#include "cli/tool.h"

/* A command of columbactl's table, asked of every node that is up, one after the other. */
struct each_question {
    const char *command;
    bool waits; /* for the task that it begins, then it is asked for its "progress" */
    void (*show)(const json_t *answer);
};
enum tool_exit each_ask(struct tool *tool, const struct each_question *question);

enum tool_exit each_reload(struct tool *tool, int argc, const char **argv);
enum tool_exit each_verify(struct tool *tool, int argc, const char **argv);
enum tool_exit each_snapshot(struct tool *tool, int argc, const char **argv);
enum tool_exit each_backup(struct tool *tool, int argc, const char **argv);

#endif
