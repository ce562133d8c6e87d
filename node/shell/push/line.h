/*
 * The pusher's queue: a line for each notification, and behind the lines of a message its end.
 * When the end leaves the queue, the core may forget the message. So a line may move towards the
 * front, but never back.
 */
#ifndef COLUMBA_NODE_SHELL_PUSH_LINE_H
#define COLUMBA_NODE_SHELL_PUSH_LINE_H

#include <jansson.h>

#include "node/shell/push/pusher.h"

/* For how long a line may leave without a recheck. Longer than a healthy service keeps it waiting,
 * and no longer than the first retry does. */
#define LINE_FRESH_MS 1000U
/* The line of an older message belongs to a backlog that waited in the outbox. It is stale at once,
 * so that it is collapsed too. Well above the wait for confirmations. */
#define LINE_OVERDUE_MS 10000U

struct push_line {
    struct list link;
    struct id user;
    struct id device;
    struct id conversation;
    struct id message;
    bool is_end;          /* of the message; else `text` wakes somebody */
    bool is_cut;          /* at the end: some lines were lost, and the core must repeat them */
    bool is_covered;      /* the line before it is newer, and stands for it */
    uint64_t stale_at_ms; /* by the loop's clock */
    uint64_t registered;  /* push_target.registered */
    uint32_t tries;       /* how often it was held */
    uint64_t accepted;    /* the pusher's, when it was first held */
    char text[];
};

static inline bool line_is_sent(const struct push_line *line)
{
    return !line->is_end && !line->is_covered;
}

static inline bool line_is_stale(const struct push_line *line, uint64_t now_ms)
{
    return !line->is_end && line->stale_at_ms <= now_ms;
}

/* What tells the relay that a line and a poll come from the same cluster. NULL: the node has no
 * identity or no push_secret, or there is no memory. */
json_t *line_cluster_json(const struct node *node);
/* NULL: no memory, or the keyspace was dropped. */
json_t *line_json(const struct node *node, const struct push_target *target);
/* Appends a line or an end. False: there is no room or no memory. */
bool line_add(struct node *node, const struct push_target *target);
/* Replaces the line with the result of its recheck. False: no memory. */
bool line_renew(struct node *node, struct push_line *line, const struct push_target *target);
/* Frees a line of that list. Returns the one that it covered, which takes its place, or NULL. */
struct push_line *line_drop(struct pusher *pusher, struct list *lines, struct push_line *line);
/* Frees a queued line and those that it covers. The core will repeat its message. */
void line_return(struct pusher *pusher, struct push_line *line);

#endif
