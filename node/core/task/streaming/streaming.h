/*
 * Streaming: a node that has lost its data (rebuild.h) or gains ranges (gain.h) is given them in
 * chunks of whole rows (transfer.h), in key order, before it compares anything. Finding each row
 * by a comparison and reading it from all replicas costs twice as much, and under load never
 * ends chasing what is being written.
 *
 * A piece of the ring of which all has come counts as compared with those who vouched for it. The
 * rest is left to the comparisons that follow (catch_up.h). So it can give up where it keeps
 * failing, and leaps over what turns out to be here already, as out of a backup.
 *
 * Several spans of keys are requested at once (spans.h), as many and as fast as stream_pace.h
 * allows. After a restart it resumes from its checkpoint (checkpoint.h).
 */
#ifndef COLUMBA_NODE_CORE_TASK_STREAMING_H
#define COLUMBA_NODE_CORE_TASK_STREAMING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "node/core/task/repair/segments.h"
#include "node/core/task/streaming/checkpoint.h"
#include "node/core/task/streaming/spans.h"
#include "node/core/task/streaming/transfer.h"

struct core;

struct streaming {
    bool is_under_way;
    bool is_held;       /* the node is about to end */
    bool is_through;    /* it has given up: nothing more is asked for */
    uint32_t failures;  /* in a row */
    uint32_t incidents; /* all so far; chunks that were in flight together fail as one */
    uint32_t leap; /* pieces of the ring that were passed over last; 0: the rows were lacking */
    uint64_t retry_ms;
    uint64_t received_token; /* the highest so far */
    /* Rows that were lacking, less those that were here. The more there are, the more repair would
     * have to fetch: so it does not leap, and waits longer for a source. */
    uint64_t credit_rows;
    struct segments left;      /* pieces of which not all has come */
    bool is_absent[NODES_MAX]; /* by position: givers that have not vouched for everything */
    struct checkpoint checkpoint;
    struct transfers transfers;
    struct stream_pace pace;
    struct spans spans;
};

/* Unless it is under way. */
void streaming_begin(struct core *core);
/* What was asked for until now does not count as compared. */
void streaming_doubt(struct core *core);
void streaming_tick(struct core *core);
uint64_t streaming_next_due_ms(const struct core *core);
/* Whether it has been through this piece of the ring, or never will be. */
bool streaming_has_passed(const struct streaming *streaming, uint32_t piece);

#endif
