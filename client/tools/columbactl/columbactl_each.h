/*
 * Commands of `columbactl` that go to every node of the cluster, or to the one that was named: what
 * a node holds is checked, snapshotted or backed up where it lies.
 */
#ifndef COLUMBA_CLIENT_TOOLS_COLUMBACTL_EACH_H
#define COLUMBA_CLIENT_TOOLS_COLUMBACTL_EACH_H

#include <jansson.h>

#include "client/tools/common/tool.h"

/* X(name, arguments, text): as in a program's table of commands; run by each_NAME. */
#define EACH_COMMANDS(X)                                                                           \
    X(verify, "",                                                                                  \
      "read everything that the nodes hold, compare checksums, and name what is damaged")          \
    X(snapshot, "create [NAME] | snapshot list | snapshot delete NAME ",                           \
      "keep what the nodes hold now, on their own disks")                                          \
    X(backup,                                                                                      \
      "[--to DIR] [--label LABEL] [--keep N] | backup --snapshot NAME | backup verify [DIR] ",     \
      "have the nodes copy what they hold to DIR, as they see it; or check all backups there")

/* A command of columbactl's table, asked of every node that is up, one after the other. */
struct each_question {
    const char *command;
    bool waits; /* for the task that it begins, then it is asked for its "progress" */
    void (*show)(const json_t *answer);
};
enum tool_exit each_ask(struct tool *tool, const struct each_question *question);

#define X(name, arguments, text)                                                                   \
    enum tool_exit each_##name(struct tool *tool, int argc, const char **argv);
EACH_COMMANDS(X)
#undef X

#endif
