#include "node/core/task/cleanup/token_ranges.h"

#include <string.h>

#include "base/assert.h"

static void smallest_gap_close(struct token_ranges *ranges)
{
    struct token_interval *all = ranges->all;
    uint32_t at = 1;
    for (uint32_t i = 2; i < ranges->count; i++) {
        if (all[i].first - all[i - 1].last < all[at].first - all[at - 1].last) {
            at = i;
        }
    }
    all[at - 1].last = all[at].last;
    ranges->count--;
    memmove(all + at, all + at + 1, (ranges->count - at) * sizeof(*all));
}

void token_ranges_add(struct token_ranges *ranges, uint64_t token)
{
    struct token_interval *all = ranges->all;
    uint32_t at = ranges->count;
    COLUMBA_ASSERT(at <= TOKEN_RANGES_MAX);
    while (at > 0 && all[at - 1].first > token) {
        at--;
    }
    if (at > 0 && all[at - 1].last >= token) {
        return;
    }
    memmove(all + at + 1, all + at, (ranges->count - at) * sizeof(*all));
    all[at] = (struct token_interval){token, token};
    ranges->count++;
    if (ranges->count > TOKEN_RANGES_MAX) {
        smallest_gap_close(ranges);
    }
}
