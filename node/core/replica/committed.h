/*
 * The end of a commit: whoever has waited for its batch hears of it. After one that failed nobody
 * knows what the disk holds, so the replica takes nothing more.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_COMMITTED_H
#define COLUMBA_NODE_CORE_REPLICA_COMMITTED_H

#include "node/core/event.h"

struct core;

void replica_committed(struct core *core, const struct event *event);

#endif
