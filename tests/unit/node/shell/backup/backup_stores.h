/* Real stores whose calls may fail (call_faults.h): "store" is the opening; "batch", "commit",
 * "flush" and "is_full" are of one that is filled, "scan" of one that is read. */
#ifndef COLUMBA_TESTS_UNIT_BACKUP_STORES_H
#define COLUMBA_TESTS_UNIT_BACKUP_STORES_H

#include "node/shell/storage/storage.h"

extern struct engine_rocksdb_options opened; /* last */
extern uint64_t room_asked;

#endif
