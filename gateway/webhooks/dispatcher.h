/*
 * Posts events to the backend. Each conversation has a queue, with one call in flight at most and
 * a retry pause of its own. Queues take turns, so none waits for another's backlog.
 *
 * The number of concurrent calls adapts to the backend. Recently accepted ids are skipped, and
 * forgetting one costs only a repeat.
 */
#ifndef COLUMBA_GATEWAY_WEBHOOKS_DISPATCHER_H
#define COLUMBA_GATEWAY_WEBHOOKS_DISPATCHER_H

#include "base/list.h"
#include "base/log.h"
#include "outbound/poster.h"

struct dispatcher;

/* Belongs to the caller, and stays in place while it is queued. */
struct dispatch {
    struct id id;
    struct id conversation;
    char *body;
    size_t bytes;
    /* The backend has the event, which is no longer queued. Must not call the dispatcher. */
    void (*on_accepted)(struct dispatch *dispatch);
    struct list link;
};

struct dispatcher_counts {
    uint64_t accepted;
    uint64_t failures;
    uint64_t accepted_at_ms; /* of the latest event, by the loop's clock */
};

/* `endpoint` has the URL, the secrets, the timeout and `calls_max`. NULL: no memory. */
struct dispatcher *dispatcher_create(uv_loop_t *loop, struct poster_config endpoint,
                                     struct log *log);
/* No event may be queued. */
void dispatcher_destroy(struct dispatcher *dispatcher);

/* Appends to the conversation's queue, and returns that queue's bytes. 0: no memory. */
size_t dispatcher_add(struct dispatcher *dispatcher, struct dispatch *dispatch);
/* A call that has begun goes on, and still holds up its conversation. */
void dispatcher_remove(struct dispatcher *dispatcher, struct dispatch *dispatch);
/* Starts calls. It may report accepted events. */
void dispatcher_run(struct dispatcher *dispatcher);
/* As dispatcher_run, with the retries that are due. Call it five times a second. */
void dispatcher_tick(struct dispatcher *dispatcher);

bool dispatcher_has_delivered(struct dispatcher *dispatcher, const struct id *event);
/* Whether the conversation's last call has failed. */
bool dispatcher_is_failing(struct dispatcher *dispatcher, const struct id *conversation);
struct dispatcher_counts dispatcher_counts(const struct dispatcher *dispatcher);

#endif
