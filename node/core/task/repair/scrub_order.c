#include "node/core/task/repair/scrub_order.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/core/machine/doubts.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_state.h"

/* A range has one ordered pass, so a second order widens it and begins it again. */
static void pass_widen(struct scrub_pass *pass, uint64_t first, uint64_t last, uint64_t tables)
{
    if (pass->cursor.size > 0) {
        first = MIN(first, pass->first);
        last = MAX(last, pass->last);
        tables = tables == 0 || pass->tables == 0 ? 0 : tables | pass->tables;
    }
    *pass = scrub_pass_of(first, last, tables);
}

static void tokens_order(struct core *core, uint64_t first, uint64_t last, uint64_t tables)
{
    COLUMBA_ASSERT(first <= last);
    struct scrub *scrub = core->repair.scrub;
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        struct scrub_range *range = &scrub->ranges[i];
        const bool overlaps = range->first <= last && first <= range->last;
        if (overlaps && range->replicas->count > 1) {
            /* A range that was never compared is due with all its tables anyway. */
            pass_widen(&range->order, MAX(first, range->first), MIN(last, range->last),
                       range->through_ms == 0 ? 0 : tables);
        }
    }
}

void scrub_order_add(struct core *core, uint64_t after, uint64_t up_to, uint64_t tables)
{
    const uint64_t first = after + 1;
    if (first <= up_to) {
        tokens_order(core, first, up_to, tables);
    } else {
        tokens_order(core, first, UINT64_MAX, tables);
        tokens_order(core, 0, up_to, tables);
    }
    if (after == up_to && tables == 0) {
        struct token_spans *doubts = &core->repair.doubts->spans;
        const uint32_t count = token_spans_count(doubts, core->cluster.self);
        token_spans_remove(doubts, token_spans_find(doubts, core->cluster.self, 0), count);
        core->repair.scrub->order_has_doubts |= count > 0;
    }
    core->repair.scrub->fold_name = 0;
    core->repair.scrub->must_save = true;
    core->repair.scrub->poll_ms = core->now_ms;
}

void scrub_order_drop(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        struct scrub_pass *pass = &scrub->ranges[i].order;
        if (scrub->order_has_doubts && pass->cursor.size > 0) {
            doubts_add(core, core->cluster.self, scrub_pass_token(pass), pass->last);
        }
        *pass = (struct scrub_pass){0};
    }
    scrub->order_has_doubts = false;
}
