/*
 * The events that a feed has read and the backend has not accepted, and the progress that is safe
 * to save meanwhile.
 *
 *   added -> held, to be sorted by write timestamp -> queued in the dispatcher -> accepted
 *
 * Events are accepted in any order across conversations. Each belongs to a checkpoint, which has
 * the progress after its page. `saved` passes a checkpoint once that and all earlier ones are
 * empty.
 */
#ifndef COLUMBA_GATEWAY_WEBHOOKS_BACKLOG_H
#define COLUMBA_GATEWAY_WEBHOOKS_BACKLOG_H

#include "base/heap.h"
#include "gateway/webhooks/dispatcher.h"
#include "gateway/webhooks/events.h"
#include "gateway/webhooks/progress.h"

struct backlog {
    struct dispatcher *dispatcher;
    uv_loop_t *loop;
    size_t bytes_max; /* a page may exceed it */
    struct progress saved;
    struct list checkpoints;
    unsigned checkpoint_count;
    struct list held;
    struct heap held_by_stamp;
    struct list queued; /* oldest first */
    size_t bytes;
    size_t held_bytes;
    uint64_t held_stamp_max;
    uint64_t moved_ms;   /* when an event was last accepted, or was queued while no other was */
    struct id oversized; /* a conversation that takes too much of bytes_max; zero: none */
};

void backlog_init(struct backlog *backlog, struct dispatcher *dispatcher, uv_loop_t *loop,
                  size_t bytes_max);
/* Drops all events, and keeps `saved`. */
void backlog_reset(struct backlog *backlog);
void backlog_clear(struct backlog *backlog);

/* A page is begun, gets its events and is ended. After false, which means no memory, it must be
 * reset. backlog_add takes over the event's body. */
bool backlog_page_begin(struct backlog *backlog, const struct progress *after);
bool backlog_add(struct backlog *backlog, const struct webhook_event *event);
/* Queues the held events up to that write timestamp, and further ones if too many are held. */
bool backlog_page_end(struct backlog *backlog, uint64_t last_stamp);

/* Lists the conversations that hold up `saved` or fill the backlog, unless there are more than
 * `count_max`. Then the backend is slow for all. Returns their number. */
size_t backlog_stragglers(const struct backlog *backlog, struct id *out_conversations,
                          size_t count_max);
/* Drops a conversation's events as if they were accepted. */
void backlog_drop(struct backlog *backlog, const struct id *conversation);

#endif
