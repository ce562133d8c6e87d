/*
 * Lists changed keys for a record page, from the change logs of all nodes.
 *
 *   position  [format u8][keyspace u16] ([host 16][log incarnation u64][next sequence u64])*
 *
 * A node that is down keeps its entry. A log that the position does not know, of a new or rebuilt
 * node, is read from its very beginning. docs/internals/design/records.md shows why no change is
 * missed.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_CHANGE_STREAM_H
#define COLUMBA_NODE_CORE_COORDINATOR_CHANGE_STREAM_H

#include "node/core/coordinator/records/record_page.h"

void change_stream_begin(struct core *core, struct op *op, struct slice position);

#endif
