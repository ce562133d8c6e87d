/*
 * What can go wrong for a core of the stage, at every place where it can: the linker leads the
 * cores' allocations and events through here (CMakeLists.txt), and each time somebody is asked.
 */
#ifndef COLUMBA_GOLDEN_MISHAP_H
#define COLUMBA_GOLDEN_MISHAP_H

#include <stdbool.h>
#include <stdint.h>

#include "node/core/core.h"

/* Whether it goes wrong here. `place` is the same whenever a core is at this place again: for
 * memory by who calls, for a read or a frame by its kind. */
typedef bool mishap_choice(const char *what, uint64_t place);

/* NULL: nothing goes wrong. */
void mishaps_choose(mishap_choice *choice);
/* The one that was made last for this node. */
const struct core *mishap_core(uint16_t node);
/* Of the cores' memory: not given back yet. */
uint64_t mishap_blocks_out(void);

#endif
