#include "node/core/task/streaming/spans.h"

#include <sys/param.h>

#include "base/assert.h"

/* A span's last chunk is half empty, and a restart repeats the spans that were open. */
#define CHUNKS_PER_SPAN 8U

static bool is_before(const struct key_bytes *key, const struct key_bytes *other)
{
    return slice_compare(key_slice(key), key_slice(other)) < 0;
}

static void front_update(struct spans *spans)
{
    spans->front = tokens_end_key(UINT64_MAX);
    for (const struct span *span = spans->all; span < spans->all + SPANS_MAX; span++) {
        if (span->state != SPAN_FREE && is_before(&span->begin, &spans->front)) {
            spans->front = span->begin;
        }
    }
}

void span_move(struct spans *spans, struct span *span, enum span_state state)
{
    COLUMBA_ASSERT(span->state != state);
    COLUMBA_ASSERT(spans->counts[span->state] > 0);
    spans->counts[span->state]--;
    spans->counts[state]++;
    span->state = state;
    if (state == SPAN_FREE) {
        front_update(spans);
    }
}

void spans_init(struct spans *spans, const struct key_bytes *front)
{
    memset(spans, 0, sizeof *spans);
    spans->counts[SPAN_FREE] = SPANS_MAX;
    spans->front = *front;
    spans->all[0] = (struct span){.begin = *front, .end = tokens_end_key(UINT64_MAX)};
    if (is_before(front, &spans->all[0].end)) {
        span_move(spans, &spans->all[0], SPAN_PENDING);
    }
}

struct span *spans_next(struct spans *spans)
{
    struct span *next = NULL;
    for (struct span *span = spans->all; span < spans->all + SPANS_MAX; span++) {
        if (span->state == SPAN_PENDING &&
            (next == NULL || is_before(&span->begin, &next->begin))) {
            next = span;
        }
    }
    return next;
}

bool spans_have_room(const struct spans *spans)
{
    return spans->counts[SPAN_PENDING] + spans->counts[SPAN_REQUESTED] < SPANS_OPEN_MAX;
}

/* The rest has the next source, because one source alone could make up rows for ever. */
static void span_split(struct spans *spans, struct span *span, const struct key_bytes *at)
{
    COLUMBA_ASSERT(is_before(&span->begin, at));
    if (!is_before(at, &span->end)) {
        return;
    }
    COLUMBA_ASSERT(spans->counts[SPAN_FREE] > 0);
    struct span *rest = spans->all;
    while (rest->state != SPAN_FREE) {
        rest++;
    }
    *rest = (struct span){.is_retry = span->is_retry,
                          .is_in_long_partition = bytes_get_u64_be(at->bytes) == span_first(span),
                          .turn = span->turn + 1,
                          .begin = *at,
                          .end = span->end};
    span->end = *at;
    span_move(spans, rest, SPAN_PENDING);
}

void span_shorten(struct spans *spans, struct span *span, uint64_t range_last)
{
    COLUMBA_ASSERT(span->state == SPAN_PENDING);
    const uint64_t first = span_first(span);
    uint64_t last = MIN(span_last(span), range_last);
    COLUMBA_ASSERT(first <= last);
    if (span->is_in_long_partition) {
        last = first;
    } else if (spans->chunk_tokens > 0 &&
               (last - first) / 2 / CHUNKS_PER_SPAN > spans->chunk_tokens) {
        last = first + CHUNKS_PER_SPAN * spans->chunk_tokens;
    }
    if (spans_have_room(spans)) {
        const struct key_bytes end = tokens_end_key(last);
        span_split(spans, span, &end);
    }
}

void span_skip(struct spans *spans, struct span *span, uint64_t last)
{
    COLUMBA_ASSERT(span->state == SPAN_PENDING);
    COLUMBA_ASSERT(last >= span_first(span));
    if (last >= span_last(span)) {
        span_move(spans, span, SPAN_FREE);
        return;
    }
    span->begin = tokens_begin_key(last + 1);
    span->is_in_long_partition = false;
    front_update(spans);
}

/* A chunk that is not full only shows that a full one covers at least as much. A chunk within one
 * partition shows nothing. */
static void density_note(struct spans *spans, uint64_t tokens, bool is_full)
{
    if (!is_full || spans->chunk_tokens == 0) {
        spans->chunk_tokens = MAX(spans->chunk_tokens, tokens);
    } else if (tokens > 0) {
        spans->chunk_tokens = spans->chunk_tokens - spans->chunk_tokens / 4 + tokens / 4;
    }
}

void span_receive(struct spans *spans, struct span *span, struct slice end, bool is_full)
{
    COLUMBA_ASSERT(span->state == SPAN_REQUESTED);
    COLUMBA_ASSERT(end.size <= KEY_MAX_BYTES);
    struct key_bytes at = {.size = (uint8_t)end.size};
    memcpy(at.bytes, end.data, end.size);
    span_move(spans, span, SPAN_RECEIVED);
    span_split(spans, span, &at);
    density_note(spans, span_last(span) - span_first(span), is_full);
}
