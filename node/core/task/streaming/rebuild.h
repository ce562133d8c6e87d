/*
 * A replica without the data that it had acknowledged is rebuilt from the others. Until that is
 * done it counts for nothing: it does not say what it has (ERR_UNAVAILABLE to reads of rows and of
 * users' logs), and acknowledges no write, for it cannot judge one: what came first under an id, or
 * who the members are, is not known to it. What is written meanwhile comes as a hint, like to a
 * node that is down.
 *
 *   REBUILDING --streamed (streaming.h), then caught up with enough others (catch_up.h)--> counted
 *
 * Enough: what a quorum had acknowledged, this replica among it, is on one of them at least. A
 * quorum of three has two, so both others; of five three others. One that had lost its data as well
 * is none of them; where there are not so many that have theirs, it is all of those.
 *
 * A node that ends before goes on from where its streaming was (checkpoint.h). The shell
 * knows durably that it is being rebuilt (core_config.is_rebuilding), and forgets that when
 * core_is_rebuilding says no more.
 */
#ifndef COLUMBA_NODE_CORE_TASK_REBUILD_H
#define COLUMBA_NODE_CORE_TASK_REBUILD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

struct core;
struct task;

/* Of the ring. */
struct rebuild_pieces {
    uint64_t total;
    uint64_t streamed;
    uint64_t compared; /* with enough others */
    /* The name of a node that cannot be reached, where the others are not enough; empty: none. */
    struct slice awaited;
};

/* Since the start. */
struct rebuild_rows {
    uint64_t found;
    uint64_t mended;
};

struct rebuild {
    uint64_t looked_ms;
    struct rebuild_rows before;
};

/* Now and then: is it done? */
void rebuild_look(struct core *core);
/* How far it is with the ranges that this node holds, or with those that it gains (gain.h). */
struct rebuild_pieces rebuild_measure(const struct core *core, bool is_of_gain);
struct rebuild_rows rebuild_rows(const struct core *core);
/* Says that in the task, which began when the rows were `before`. */
void rebuild_show(const struct core *core, struct task *task, const struct rebuild_pieces *pieces,
                  const struct rebuild_rows *before);

#endif
