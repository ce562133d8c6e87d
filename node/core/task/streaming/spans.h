/*
 * The keys that a node has yet to stream, as disjoint spans. At first there is one.
 *
 *   PENDING --> REQUESTED --> RECEIVED --> FREE        a failure makes it PENDING again
 *
 * Only a source's response says where its chunk ends, so a span has one request at a time. For
 * several requests, spans of a few chunks each are cut from the front. Rows then arrive nearly in
 * key order, which keeps compaction cheap and lets one key stand for the progress.
 */
#ifndef COLUMBA_NODE_CORE_TASK_SPANS_H
#define COLUMBA_NODE_CORE_TASK_SPANS_H

#include "base/bytes.h"
#include "node/core/task/streaming/stream_pace.h"
#include "node/store/row/key.h"

/* Pending or requested: twice as many as can be requested. */
#define SPANS_OPEN_MAX STREAM_WINDOW_MAX
#define SPANS_MAX (SPANS_OPEN_MAX + STREAM_WINDOW_MAX)

enum span_state { SPAN_FREE, SPAN_PENDING, SPAN_REQUESTED, SPAN_RECEIVED, SPAN_STATES };

struct span {
    enum span_state state;
    bool is_retry;
    bool is_in_long_partition; /* the chunk before it began with the same token */
    uint32_t turn;             /* chooses the source among the range's replicas */
    uint32_t incident;         /* streaming.incidents when it was requested */
    uint32_t estimate_bytes;   /* stream_pace_request */
    struct key_bytes begin;
    struct key_bytes end;
};

struct spans {
    uint32_t counts[SPAN_STATES];
    uint64_t chunk_tokens;  /* about how many a full chunk covers; 0: not known */
    struct key_bytes front; /* no span has a key before it */
    struct span all[SPANS_MAX];
};

static inline uint64_t span_first(const struct span *span)
{
    return bytes_get_u64_be(span->begin.bytes);
}

static inline uint64_t span_last(const struct span *span)
{
    return token_before_key(key_slice(&span->end));
}

/* All keys from `front` on are pending. */
void spans_init(struct spans *spans, const struct key_bytes *front);
/* The pending span with the lowest keys. NULL: there is none. */
struct span *spans_next(struct spans *spans);
/* Whether one more may be pending. */
bool spans_have_room(const struct spans *spans);
void span_move(struct spans *spans, struct span *span, enum span_state state);

/* Shortens a pending span to a few chunks of the ring's range that ends with `range_last`, if there
 * is room for the rest. */
void span_shorten(struct spans *spans, struct span *span, uint64_t range_last);
/* A pending span loses its keys up to this token. */
void span_skip(struct spans *spans, struct span *span, uint64_t last);
/* The keys before `end` have arrived, and the rest is pending. `is_full`: a limit ended them. */
void span_receive(struct spans *spans, struct span *span, struct slice end, bool is_full);

#endif
