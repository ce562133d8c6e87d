/*
 * The bound above the ids that this replica has taken (recent.h) goes to the disk with the batch
 * that moves it (node/store/engine/id_bound.h).
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_IDS_BOUND_H
#define COLUMBA_NODE_CORE_REPLICA_IDS_BOUND_H

struct core;

void ids_bound_close(struct core *core);

#endif
