#include "node/core/machine/token_spans.h"

#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/limits.h"

_Static_assert(NODES_MAX <= TOKEN_SPANS_MAX / 4, "joining can always halve a full set");

uint32_t token_spans_find(const struct token_spans *spans, uint16_t node, uint64_t token)
{
    uint32_t low = 0;
    uint32_t high = spans->count;
    while (low < high) {
        const uint32_t middle = low + (high - low) / 2;
        const struct token_span *span = &spans->all[middle];
        if (span->node == node ? span->last < token : span->node < node) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

uint32_t token_spans_count(const struct token_spans *spans, uint16_t node)
{
    COLUMBA_ASSERT(node < NODES_MAX);
    return token_spans_find(spans, (uint16_t)(node + 1), 0) - token_spans_find(spans, node, 0);
}

void token_spans_remove(struct token_spans *spans, uint32_t index, uint32_t count)
{
    COLUMBA_ASSERT(index + count <= spans->count);
    spans->count -= count;
    memmove(&spans->all[index], &spans->all[index + count],
            (spans->count - index) * sizeof(*spans->all));
}

static void gaps_close(struct token_spans *spans, uint64_t gap_max)
{
    uint32_t kept = 1;
    for (uint32_t i = 1; i < spans->count; i++) {
        struct token_span *before = &spans->all[kept - 1];
        const struct token_span span = spans->all[i];
        if (span.node == before->node && span.first - before->last <= gap_max) {
            before->last = span.last;
        } else {
            spans->all[kept] = span;
            kept++;
        }
    }
    spans->count = kept;
}

static void coarsen(struct token_spans *spans)
{
    for (unsigned bits = 32; spans->count > TOKEN_SPANS_MAX / 2; bits++) {
        COLUMBA_ASSERT(bits < 64);
        gaps_close(spans, UINT64_C(1) << bits);
    }
}

bool token_spans_add(struct token_spans *spans, struct token_span span)
{
    COLUMBA_ASSERT(span.first <= span.last);
    COLUMBA_ASSERT(spans->count < TOKEN_SPANS_MAX);
    const uint32_t begin = token_spans_find(spans, span.node, span.first);
    uint32_t end = begin;
    for (; end < spans->count; end++) {
        const struct token_span *other = &spans->all[end];
        if (other->node != span.node || other->first > span.last) {
            break;
        }
        if (other->first <= span.first && span.last <= other->last) {
            return false;
        }
        span.first = MIN(span.first, other->first);
        span.last = MAX(span.last, other->last);
    }
    memmove(&spans->all[begin + 1], &spans->all[end], (spans->count - end) * sizeof(span));
    spans->all[begin] = span;
    spans->count = spans->count + 1 - (end - begin);
    if (spans->count == TOKEN_SPANS_MAX) {
        coarsen(spans);
    }
    return true;
}

void token_spans_cut(struct token_spans *spans, struct token_span part)
{
    const uint32_t index = token_spans_find(spans, part.node, part.first);
    COLUMBA_ASSERT(index < spans->count);
    const struct token_span whole = spans->all[index];
    COLUMBA_ASSERT(whole.node == part.node);
    COLUMBA_ASSERT(whole.first <= part.first && part.last <= whole.last);
    token_spans_remove(spans, index, 1);
    if (whole.first < part.first) {
        token_spans_add(spans, (struct token_span){whole.first, part.first - 1, part.node});
    }
    if (part.last < whole.last) {
        token_spans_add(spans, (struct token_span){part.last + 1, whole.last, part.node});
    }
}
