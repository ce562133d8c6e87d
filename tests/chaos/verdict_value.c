/* What was read of values, and done to them by compare-and-set, has one order. */
#include "tests/chaos/verdict.h"

#include <inttypes.h>

void verdict_value(struct verdict *verdict, const struct record *record)
{
    const struct record_value *value = &record->value;
    struct linearity *steps = &verdict->values[value->place % CROWD_VALUES];
    const bool is_answered = record->outcome == RECORD_DONE;
    if (is_answered) {
        linearity_add_seen(steps, record->begin_ms, record->end_ms, value->revision, value->found);
    }
    if (value->given == 0) {
        return;
    }
    if (value->was_changed || record->outcome == RECORD_UNKNOWN) {
        linearity_add_change(steps, record->begin_ms,
                             is_answered ? record->end_ms : LINEARITY_NEVER, value->expected,
                             value->given);
        verdict->changes += value->was_changed;
    } else if (is_answered && value->revision == value->expected) {
        verdict_blame(verdict, VERDICT_VALUE, record,
                      "value %" PRIu32 " had the revision that was asked for, and was not changed",
                      value->place);
    }
}

void verdict_all_values(struct verdict *verdict, const struct record *record)
{
    for (size_t i = 0; i < CROWD_VALUES; i++) {
        const struct linearity_step *step = linearity_find_break(&verdict->values[i]);
        if (step) {
            verdict_blame(verdict, VERDICT_VALUE, record,
                          "no order of value %zu has room for the call with end_ms %" PRIu64, i,
                          step->end);
        }
    }
}
