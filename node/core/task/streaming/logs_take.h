/*
 * Users' logs are a replica's own, and are not compared. Whoever gains a range (gain.h), or has
 * lost its data (rebuild.h), is given the events that stand in them by so many of those that have
 * them that whatever a quorum had is on one of these. Else a device that was away meanwhile could
 * find a quorum of replicas of which none has ever heard what it lacks.
 *
 *   for each range: this node's own log --> another's --> … --enough--> the next range
 *
 * A range with more events than can be remembered is taken in parts.
 *
 * What it has already is not taken a second time, so a node that falls in the midst of it begins
 * again without harm. Events are taken as they stand in the logs: their inboxes have them already.
 * A device that has not heard of this replica's log reads all of it, and may so be told again of
 * what other devices of its user have not got yet.
 */
#ifndef COLUMBA_NODE_CORE_TASK_LOGS_TAKE_H
#define COLUMBA_NODE_CORE_TASK_LOGS_TAKE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/pacer.h"
#include "node/store/row/key.h"

/* Events that are remembered, to know them when they come again. A user who has more may be told of
 * some twice. */
#define LOGS_SEEN_MAX (1u << 16)

struct core;

struct logs_take {
    bool is_begun;
    bool is_done;
    bool is_running; /* a page is under way */
    uint32_t round;  /* so often it was begun */
    struct pacer pacer;
    uint64_t token;  /* the first of those whose logs are taken: a range, or a part of one … */
    uint64_t last;   /* … and the last */
    uint16_t given;  /* bitmaps over the positions of their replicas: these have given theirs … */
    uint16_t failed; /* … and these could not now */
    bool has_own;    /* this node's own was read */
    uint8_t position;       /* whose is read now */
    struct key_bytes after; /* its last row that was read; empty: none */
    uint64_t *seen;         /* hashes of events; 0: none */
    uint32_t seen_count;
    uint64_t events; /* taken so far */
};

/* All anew. */
void logs_take_begin(struct core *core);
void logs_take_clear(struct core *core);
/* Now and then, as long as something is lacking (givers_lacks). */
void logs_take_tick(struct core *core);
uint64_t logs_take_next_due_ms(const struct core *core);
/* All there is was taken, and is durable. */
static inline bool logs_take_is_done(const struct logs_take *take)
{
    return take->is_done;
}

#endif
