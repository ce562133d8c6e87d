/*
 * Brings every bar that this replica stores into the ledger (backup/bar_ledger.h).
 *
 *   LOCAL_META "bar " [sequence u64]    [row key sized][row]
 *
 * A bar is queued in the commit that stores it, whether it comes from a client, a hint, a repair or
 * an import. A job then writes the queue to the ledger, and the entries are removed. So a crash can
 * only repeat an entry, and a destination that is down delays no ban. A node that stops in order
 * waits for the job, unless the job fails.
 *
 * The first job of a start also records the ring's keyspaces that may reuse a dropped one's name.
 */
#ifndef COLUMBA_NODE_SHELL_BAR_RECORDER_H
#define COLUMBA_NODE_SHELL_BAR_RECORDER_H

#include "node/core/machine/tasks.h"
#include "node/shell/backup/ledger.h"

struct node;
struct engine_batch;

/* Zero is a new one. */
struct bar_recorder {
    uint64_t queued;   /* in this start */
    uint64_t recorded; /* of those */
    uint64_t from;     /* the sequence at which the queue goes on */
    uint64_t due_ms;   /* of the next job */
    bool has_begun;    /* what earlier starts have left is recorded */
    bool is_running;
    char problem[TASK_TEXT_BYTES]; /* why the last job failed */
    const char *refusal; /* why a restored cluster's entries are unclaimed; NULL: they are not */
    uint64_t recheck_ms; /* when to find out whether they still are; 0: never */
    struct ledger_check check;
};

/* With every row that is merged into the batch. */
void bar_recorder_note(struct node *node, struct engine_batch *batch, struct slice key,
                       struct slice row);
/* After every commit, and now and then. */
void bar_recorder_poll(struct node *node);
/* Forgets a failure, whose cause may be gone. */
void bar_recorder_retry(struct node *node);
/* What an operator must correct about the destination; "": nothing. */
const char *bar_recorder_problem(const struct node *node);
/* For a node that drains. False: it should wait, and ask again. */
bool bar_recorder_finish(struct node *node);

#endif
