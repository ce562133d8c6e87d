/*
 * Ranges that this node gains because a node joins or leaves: it is a replica of them already, but
 * not a settled one (replica_set.settled), and what was acknowledged before that is on the others.
 * It gets it as a replica does that lost its data (rebuild.h), by comparing each range with so many
 * of those that have it that whatever a quorum of them had acknowledged is on one of these.
 *
 *   NONE --gain_begin--> UNDER_WAY --every such range compared with enough--> DONE
 *
 * Beginning it is up to the shell, which knows when nobody writes any more who does not know of the
 * new replicas. What was compared before that does not count.
 */
#ifndef COLUMBA_NODE_CORE_TASK_GAIN_H
#define COLUMBA_NODE_CORE_TASK_GAIN_H

#include <stdbool.h>
#include <stdint.h>

#include "node/core/task/streaming/rebuild.h"

struct core;

enum gain_state { GAIN_NONE, GAIN_UNDER_WAY, GAIN_DONE };

struct gain {
    uint8_t state; /* enum gain_state */
    uint64_t looked_ms;
    struct rebuild_rows before;
};

void gain_begin(struct core *core);
/* Now and then: is it done? */
void gain_look(struct core *core);

#endif
