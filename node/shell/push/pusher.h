/*
 * The pusher hands what wakes devices (core.h, EFFECT_PUSH) to the operator's own push service,
 * many at once, a line of JSON each:
 *
 *     {"user": "bob", "device": "phone", "token": "…", "priority": "high" | "normal",
 *      "conversation": ID, "message": ID, "conversation_name": "…", "sender": "ann", "badge": 3,
 *      "registered_ms": 1767225600000, "badge_ms": 1767225900000}
 *
 * push_command: a program of the operator's gets them on its standard input; it has them all when
 * it ends with 0. push_url: they are the body of an HTTP POST (application/x-ndjson), which a
 * status of 2xx ends. Anything else, or no end within PUSHER_TIMEOUT_MS: all of them again, after a
 * second, two, four, … a minute. So each line comes at least once, unless it has waited and is no
 * longer due, or a newer one stands for it (backlog.h). Bodies of messages are never in them.
 *
 * With `push_format: json` the body is {"notifications": [LINE, …]} instead. In either format, a
 * 2xx response {"unregistered": [0, 3]} names the positions of lines whose tokens are to be
 * cleared.
 *
 * One bad line must not hold up the others. A batch that is rejected is halved until that line is
 * alone, and the line is dropped. A batch that keeps failing for an unknown reason is halved too,
 * but the line is held back and tried alone once a minute.
 *
 *   empty --a line--> gathering --50 ms--> handing over --taken--> the next ones
 *                                              ^  |--not taken--> waiting
 *                                              |---------------------|
 */
#ifndef COLUMBA_NODE_SHELL_PUSHER_H
#define COLUMBA_NODE_SHELL_PUSHER_H

#include <stdbool.h>
#include <uv.h>

#include "base/error.h"
#include "base/list.h"
#include "node/core/effect.h"
#include "node/core/task/cleanup/erasure.h"
#include "node/shell/push/backlog.h"
#include "node/shell/push/relay_link.h"

/* Lines that wait. Beyond it a message is tried again later by the core, which has it on disk. */
#define PUSHER_LINES_MAX 16384u
/* Of one call: a second of work for a service that takes a millisecond for each. */
#define PUSHER_BATCH_LINES 1000u
/* The core works on fewer messages at once (OUTBOX_TAKEOVERS_MAX), and lines of several mix. */
#define PUSHER_CUT_MAX 256u
#define PUSHER_GATHER_MS 50u
#define PUSHER_TIMEOUT_MS 30000u
#define PUSHER_WAIT_MAX_MS 60000u
/* A mistaken Retry-After must not stop notifications for days. */
#define PUSHER_RETRY_AFTER_MAX_S 600
/* After so many failures in a row, an unknown reason is looked for among the lines. */
#define PUSHER_FAILURES_BEFORE_HALVING 2u
/* Each held line costs a call a minute, for an hour while the service accepts others. */
#define PUSHER_HELD_MAX 64u
#define PUSHER_HELD_TRIES 60u

enum push_blame { PUSH_BLAME_SERVICE, PUSH_BLAME_LINE, PUSH_BLAME_UNKNOWN };

struct node;

/* One call of the service. `done` is called once, on the core thread; NULL: it was taken. */
typedef void push_done(struct node *node, const char *problem);

struct push_call {
    struct node *node;
    char *body; /* lines; the call's while it is under way */
    size_t body_bytes;
    push_done *done;
    char problem[256];
    enum push_blame blame; /* for the problem */
    uint64_t retry_after_ms;
    uint32_t line_count;                      /* in the body */
    bool is_json;                             /* the body is one JSON object */
    bool is_unregistered[PUSHER_BATCH_LINES]; /* by position, as the response said */
};

/* Each is tested against every waiting line, on the core's thread. */
#define PUSHER_ERASURES_MAX 64u

struct pusher {
    uv_timer_t timer;                             /* gathering, or waiting */
    struct erasure erasures[PUSHER_ERASURES_MAX]; /* whose lines are still to be dropped */
    size_t erasure_count;
    bool is_open;
    bool is_closing;
    struct list lines;
    uint32_t count;                /* of them, those that wake somebody */
    uint32_t handing;              /* of all, under way */
    uint32_t failures;             /* one after the other */
    struct id cut[PUSHER_CUT_MAX]; /* messages of which a line found no room; a ring */
    uint32_t cut_next;
    uint32_t suspects;   /* a bad line is among so many at the front */
    uint64_t accepted;   /* calls */
    struct list held;    /* lines that failed alone, and the ends of their messages */
    uint32_t held_count; /* such lines, also while they are tried again; they are in `count` too */
    uv_timer_t held_timer;
    uint64_t warn_after_ms; /* of the next dropped line */
    struct push_call call;
    struct backlog backlog;
    struct relay_link relay_link;
    uint64_t recheck_last; /* the highest id of a recheck so far */
    /* push_command */
    uv_poll_t ended; /* the runner speaks when the program has */
    uv_pipe_t input;
    uv_write_t write;
    uv_timer_t patience;
    /* push_url */
    struct poster *poster; /* keeps the connection between calls; or NULL */
    uint64_t connection_expires_ms;
    uv_timer_t connection_timer; /* runs only between calls */
};

void pusher_open(struct node *node);
void pusher_close(struct node *node);
/* After the loop has let go of the handles. */
void pusher_clear(struct node *node);
void pusher_add(struct node *node, const struct push_target *target);
/* Drops the waiting lines that are to, from or in these subjects, a few subjects at a time and not
 * during a call. Repeat it until it returns true; `given` begins at 0. */
bool pusher_erase(struct node *node, const struct erasures *erasures, size_t *given);

/* The two kinds of service. */
void push_command_run(struct node *node);
void push_command_stop(struct node *node);
void push_url_post(struct node *node);
/* A call in flight may finish. */
void push_url_stop(struct node *node);

#endif
