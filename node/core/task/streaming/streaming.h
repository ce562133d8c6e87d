/*
 * Streaming: a node that has lost its data (rebuild.h) or gains ranges (gain.h) is given them in
 * chunks of whole rows (transfer.h), range by range, before it compares anything. Finding each row
 * by a comparison and reading it from all replicas costs twice as much, and under load never
 * ends chasing what is being written.
 *
 * A piece of the ring of which all has come counts as compared with those who vouched for it. The
 * rest is left to the comparisons that follow (repair.h). So it can give up where it keeps failing,
 * remembers nothing over a crash, and leaps over what turns out to be here already, as after a
 * crash or out of a backup.
 *
 * Several chunks are under way at once. Their bytes count against the rate of repairs.
 */
#ifndef COLUMBA_NODE_CORE_TASK_STREAMING_H
#define COLUMBA_NODE_CORE_TASK_STREAMING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/limits.h"
#include "node/core/machine/changes.h"
#include "node/store/row/key.h"

struct core;

struct streaming {
    bool is_under_way;
    bool is_held;    /* the node is about to end */
    bool is_through; /* nothing more is asked for */
    bool is_asking;  /* a source has not answered yet, and with it where the next chunk begins */
    bool is_busy;    /* somebody was, at the last chunk */
    struct key_bytes next;
    uint32_t chunks;   /* under way */
    uint32_t failures; /* in a row */
    uint32_t leap;     /* pieces of the ring that were passed over last; 0: the rows were lacking */
    uint32_t turn;     /* which of a range's givers is the source */
    uint64_t due_us;
    struct changes left;           /* pieces of which not all has come */
    uint8_t absent[NODES_MAX / 8]; /* by handle: givers that have not vouched for everything */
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
