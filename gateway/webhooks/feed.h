/*
 * Reads the change stream for some conversations, and fills a backlog with their events. A feed
 * covers the whole stream, one part of it, or one conversation.
 *
 * It reads on while earlier events wait, until the backlog is full. If a read fails it is repeated,
 * and if the position has expired the feed continues from the present and reports a gap.
 */
#ifndef COLUMBA_GATEWAY_WEBHOOKS_FEED_H
#define COLUMBA_GATEWAY_WEBHOOKS_FEED_H

#include "gateway/webhooks/backlog.h"

/* What a gateway's feeds share. */
struct feed_context {
    struct columba_client *client;
    uv_loop_t *loop;
    struct log *log;
    struct dispatcher *dispatcher;
    uint32_t types; /* events.h */
    uint64_t read_failures;
    uint64_t gaps;
    uint64_t warn_after_ms;
};

struct feed_scope {
    uint64_t part;
    uint64_t parts;         /* 0: the whole stream */
    struct id conversation; /* if it is not zero, the scope is only this one */
};

struct feed {
    struct feed_context *context;
    struct feed_scope scope;
    struct list parked; /* feeds of single conversations, which this one skips and owns */
    struct list link;   /* in another's `parked` */
    struct backlog backlog;
    struct progress read; /* after the last page */
    struct event_sink sink;
    struct columba_future *reading;
    uint64_t began_ms; /* of that read, in Unix time */
    uint64_t due_ms;
    uint64_t retry_ms;          /* the pause after the next failure */
    uint64_t complete_since_ms; /* since when every log has been readable; 0: one is not */
    bool is_looking_ahead;
    bool is_at_end;    /* the last read has reached the end of the stream */
    bool was_outrun;   /* its owner has seen an event for it since the read began */
    bool is_stopping;  /* it reads no further page */
    bool lacks_memory; /* for an event of the current page */
};

/* NULL: no memory. */
struct feed *feed_create(struct feed_context *context, const struct feed_scope *scope,
                         const struct progress *from);
/* With its parked feeds. Accepts NULL. */
void feed_destroy(struct feed *feed);
/* Polls the stream. Call it five times a second. */
void feed_tick(struct feed *feed);

#endif
