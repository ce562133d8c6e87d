#ifndef COLUMBA_TESTS_UNIT_CONGESTION_H
#define COLUMBA_TESTS_UNIT_CONGESTION_H

#include "node/core/state.h"

/* As if the core's clients had been delayed in so many windows, up to now. */
static inline void congestion_set(struct core *core, uint32_t windows)
{
    core->background = (struct background){.halvings = windows,
                                           .halved_ms = core->now_ms,
                                           .congested_until_ms = core->now_ms + windows};
}

#endif
