/*
 * One part of the change stream: its lease, and the feeds of the gateway that holds it.
 *
 * The main feed serves all of the part's conversations. One that falls behind is *parked*: it gets
 * a feed and a saved position of its own, so that the main position moves on. It returns once it
 * has caught up. A holder sends in order from the saved positions, so a handover only repeats
 * events.
 */
#ifndef COLUMBA_GATEWAY_WEBHOOKS_PART_H
#define COLUMBA_GATEWAY_WEBHOOKS_PART_H

#include "gateway/lease.h"
#include "gateway/webhooks/feed.h"

/* So many gateways can share the work. Each part polls all nodes, and renews a lease. */
#define WEBHOOK_PARTS 8U

struct part {
    struct lease lease;
    struct feed_context *context;
    unsigned index;
    uint64_t epoch;          /* of the division that `stored` comes from */
    json_t *stored;          /* the progress of each feed, as last read or written */
    struct feed *main;       /* NULL: this gateway does not send the part */
    uint64_t handover_by_ms; /* 0: no handover has begun */
};

/* The part is zeroed. `kind` has the two functions below. */
void part_init(struct part *part, unsigned index, struct feed_context *context,
               const struct lease_kind *kind, void *owner);
void part_clear(struct part *part);
void part_load(struct lease *lease, const json_t *json);
json_t *part_save(struct lease *lease);

/* Call it five times a second. `epoch` numbers the divisions of the stream, and `origin` is where
 * that one began. While the epoch is 0, the part rests. */
void part_tick(struct part *part, uint64_t epoch, const struct progress *origin);
/* Lets queued events finish for a moment, and hands over. Call it until it returns true. */
bool part_drain(struct part *part);
/* Of the feed that is furthest behind, as of the last save. UINT64_MAX: unknown. */
uint64_t part_caught_up_ms(const struct part *part);

#endif
