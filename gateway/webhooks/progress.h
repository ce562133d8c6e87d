/*
 * A place in the change stream before which every event is delivered, or reported as lost.
 *
 *   position  gap_from_ms
 *   NULL      0            new: the next read takes the stream's current position
 *   set       0            following the stream
 *   NULL      set          the position was lost: the next read takes the current one
 *   set       set          there is a position again, and the gap is still to be reported
 */
#ifndef COLUMBA_GATEWAY_WEBHOOKS_PROGRESS_H
#define COLUMBA_GATEWAY_WEBHOOKS_PROGRESS_H

#include <jansson.h>
#include <stdint.h>

/* Of the compare-and-set values. A root of format 1 reads as one without an epoch. */
#define PROGRESS_FORMAT 2

/* Times are Unix milliseconds. */
struct progress {
    json_t *position;      /* a string, which copies share */
    uint64_t caught_up_ms; /* about the time of that position */
    uint64_t floor_ms;     /* older writes are no longer events */
    uint64_t gap_from_ms;
    uint64_t gap_until_ms;
};

/* The target of these three is valid or zeroed. */
void progress_copy(struct progress *progress, const struct progress *from);
/* NULL: the stream begins now. */
void progress_decode(struct progress *progress, const json_t *json);
void progress_clear(struct progress *progress);
/* NULL: no memory. */
json_t *progress_encode(const struct progress *progress);

#endif
