#include "node/core/coordinator/call_order.h"

#include "base/assert.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/cell.h"
#include "proto/request.h"

/* A little less than a client waits before it asks another node. */
#define HELD_UP_MS 2000U
/* Above a floor, the counter has a step for each millisecond by which a call may be behind it, and
 * then one for each call that is close to it. */
#define FAR_STEPS (UINT64_C(2) * CLOCK_AHEAD_MAX_MS)
#define NEAR_STEPS UINT64_C(4096)

struct call_time call_time_of(const struct core *core, const struct event *event)
{
    COLUMBA_ASSERT(request_kind_of(event->request.message->type)->repeat == REQUEST_REPEAT_ORDERED);
    const uint64_t called = request_called(event->request.message);
    const bool is_ahead = hlc_unix_ms(called) > core->unix_ms + CLOCK_AHEAD_MAX_MS;
    return (struct call_time){.stamp = is_ahead ? 0 : called};
}

bool call_is_held_up(const struct core *core, const struct call_time *call)
{
    return hlc_unix_ms(call->stamp) + HELD_UP_MS < core->unix_ms;
}

bool call_order_check(struct core *core, struct op *op, const struct call_time *call,
                      uint64_t replaced)
{
    if (call->stamp == 0 || replaced < call->stamp) {
        return true;
    }
    const bool can_be_passed = hlc_unix_ms(replaced) < core->unix_ms + CLOCK_AHEAD_MAX_MS;
    if (!can_be_passed && !call_is_held_up(core, call)) {
        return true;
    }
    core->counters.calls_overtaken++;
    core->counters.refused++;
    op->status = (struct message_status){.error = ERR_TOO_LATE,
                                         .text = slice_of_text(CALL_OVERTAKEN_TEXT),
                                         .moved_to_ms = can_be_passed ? hlc_unix_ms(replaced) + 1
                                                                      : core->unix_ms};
    return false;
}

/* Both rows have their cells in order, so each is walked once. */
uint64_t call_order_replaced(enum table table, struct slice stored, struct slice written)
{
    struct row_reader olds;
    struct row_reader news;
    struct cell old;
    struct cell new;
    uint64_t replaced = 0;
    if (!row_reader_init(&olds, stored) || !row_reader_init(&news, written)) {
        return 0;
    }
    bool has_old = row_reader_next(&olds, &old);
    while (has_old && row_reader_next(&news, &new)) {
        while (has_old && cell_key_compare(&old, &new) < 0) {
            has_old = row_reader_next(&olds, &old);
        }
        const bool is_replaced = has_old && cell_key_compare(&old, &new) == 0 &&
                                 schema_rule((uint8_t)table, new.column) == RULE_LWW &&
                                 !slice_equal(old.value, new.value);
        if (is_replaced && old.timestamp > replaced) {
            replaced = old.timestamp;
        }
    }
    return replaced;
}

bool call_order_stamp_cells(struct core *core, struct op *op, const struct call_time *call,
                            struct slice stored, struct cell *cells, unsigned count)
{
    COLUMBA_ASSERT(count > 0);
    const uint64_t least = call->stamp != 0 ? call->stamp : clock_stamp_fastest(core);
    uint64_t replaced = 0;
    for (unsigned i = 0; i < count; i++) {
        COLUMBA_ASSERT(cells[i].subkey.size == 0);
        struct cell old = {.timestamp = 0};
        uint64_t needed = 0;
        if (row_find(stored, cells[i].column, &old)) {
            needed = old.timestamp;
        }
        if (needed != 0 && !slice_equal(old.value, cells[i].value)) {
            replaced = needed > replaced ? needed : replaced;
            needed += needed < UINT64_MAX ? 1 : 0;
        }
        cells[i].timestamp = needed > least ? needed : least;
    }
    return call_order_check(core, op, call, replaced);
}

uint64_t call_order_stamp_above(struct core *core, const struct call_time *call, uint64_t floor)
{
    if (call->stamp == 0 || floor > UINT64_MAX - (2 * hlc_of_unix_ms(2))) {
        return clock_stamp_above(core, floor);
    }
    if (hlc_unix_ms(call->stamp) > hlc_unix_ms(floor) + 1) {
        return call->stamp;
    }
    /* While a fast clock holds the hybrid time still, calls differ only in their counters. */
    if (call->stamp + NEAR_STEPS > floor) {
        return call->stamp + NEAR_STEPS + FAR_STEPS + 1;
    }
    const uint64_t behind_ms = hlc_unix_ms(floor - call->stamp);
    return floor + 1 + (behind_ms < FAR_STEPS ? FAR_STEPS - behind_ms : 0);
}
