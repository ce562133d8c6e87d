/*
 * Before each call of the push service, a pass brings the stale lines of that call up to date.
 *
 * 1. It collapses the queue. The lines for one device and conversation move to the place of the
 *    first, newest first. The newest covers the others, which leave the queue with it, unsent.
 * 2. The core rechecks each stale line that is not covered. A line that is still due gets the
 *    current token and badge. An obsolete one is dropped, and the next of its conversation is
 *    rechecked in its place. One that cannot be rechecked goes back to the outbox, so that a user
 *    whose replicas are down holds up nobody.
 *
 * A pass covers only one call's lines, so a slow service costs about one recheck for each line that
 * it is sent, however long the queue is.
 */
#ifndef COLUMBA_NODE_SHELL_PUSH_BACKLOG_H
#define COLUMBA_NODE_SHELL_PUSH_BACKLOG_H

#include <uv.h>

#include "node/core/effect.h"

/* Of one pass: the lines of one call. */
#define BACKLOG_RECHECKS_MAX 1000U
/* A pass starts no recheck after this time, or its first results would be stale again. */
#define BACKLOG_PASS_MS 1000U

struct node;
struct push_line;

struct backlog {
    struct push_line *lines[BACKLOG_RECHECKS_MAX]; /* NULL: it was answered */
    uint32_t count;                                /* 0: no pass is running */
    uint32_t started;
    uint32_t in_flight;
    uint64_t first_id; /* of the recheck of lines[0] */
    uint64_t begun_ms; /* a line that was stale then, and still is, must not be sent */
    void (*done)(struct node *node);
    uv_timer_t timer;
};

void backlog_open(struct node *node);
void backlog_close(struct node *node);
/* Calls `done` once, and at once if no line is stale. */
void backlog_pass(struct node *node, void (*done)(struct node *node));
/* Ignores an answer that is not for this pass. */
void backlog_rechecked(struct node *node, const struct push_target *answer);

#endif
