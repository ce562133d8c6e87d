/* The order in which a coordinated read asks replicas. */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_READ_PREFERENCE_H
#define COLUMBA_NODE_CORE_COORDINATOR_READ_PREFERENCE_H

#include "node/core/coordinator/read/read.h"

/* Usually this node first, then reachable ones, of this data centre before others, fast ones before
 * slow ones, and last those that still receive the range. Writes their positions, and returns how
 * many there are. */
unsigned read_preference(const struct core *core, const struct op *op, uint8_t *out_preference);

#endif
