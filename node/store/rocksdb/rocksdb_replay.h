/*
 * Do the logs of a store yield all that was synced (durable_mark.h)?
 *
 * RocksDB tells of a record that fails its checksum. But one whose size or type has rotted it may
 * take for a torn end: it leaves the rest of that log out, says nothing, and goes on with the next.
 * So where records do not lie end to end, the logs are replayed up to that place alone, without a
 * write to the disk; how far that comes shows whether it is a torn end.
 *
 * Failure: ERR_CORRUPT; out_text (ENGINE_TEXT_MAX_BYTES) says what to do.
 */
#ifndef COLUMBA_NODE_STORE_ROCKSDB_REPLAY_H
#define COLUMBA_NODE_STORE_ROCKSDB_REPLAY_H

#include "node/store/rocksdb/rocksdb_options.h"

/* Before it is opened for writing, which lets go of its logs. */
enum columba_error rocksdb_replay_try(const struct rocksdb_setup *setup, const char *directory,
                                      uint64_t synced, char *out_text);
/* Of one that is open. */
enum columba_error rocksdb_replay_check(rocksdb_t *database, const char *directory, uint64_t synced,
                                        char *out_text);

#endif
