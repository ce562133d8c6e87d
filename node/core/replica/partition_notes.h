/*
 * What a replica derives from the PARTITION and COVER rows that it stores, in the same batch: an
 * entry of the table index (node/store/scan/table_index.h), and a sweep
 * (task/cleanup/cover_sweep.h). So puts, imports, hints, repairs and streams all have them.
 * task/watch_load.h adds those of the rows that were stored in another way.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_PARTITION_NOTES_H
#define COLUMBA_NODE_CORE_REPLICA_PARTITION_NOTES_H

#include "node/store/row/key.h"

struct core;

/* For a row of any table. False: no memory. */
[[nodiscard]] bool partition_notes_add(struct core *core, struct slice key, struct slice row);
/* The stored row is dropped in the open batch. False: no memory. */
[[nodiscard]] bool partition_notes_remove(struct core *core, struct slice key, struct slice row);

#endif
