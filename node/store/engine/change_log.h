/*
 * The change log on disk: the keys of the rows that this replica wrote, in order. It holds no
 * values, so deleted text does not live on in it.
 *
 *   entry  LOCAL_CHANGES, sequence -> [CHANGE_IS_IMPORT | Unix ms u64][row key]
 *   floor  LOCAL_META "changes"    -> [format u8][sequence u64]
 *
 * The log is complete from its floor on. A floor of 0 means since the store was empty. A start
 * with the log switched off removes the floor, so no reader can cross that gap unnoticed.
 */
#ifndef COLUMBA_NODE_STORE_CHANGE_LOG_H
#define COLUMBA_NODE_STORE_CHANGE_LOG_H

#include "base/cursor.h"
#include "node/store/engine/engine.h"
#include "node/store/row/key.h"

#define CHANGE_LOG_FORMAT 1u
#define CHANGE_FLOOR_BYTES 9u
#define CHANGE_IS_IMPORT (UINT64_C(1) << 63)

struct change_log_start {
    uint64_t floor;
    bool has_entries;
};

struct change_entry {
    uint64_t sequence;
    uint64_t unix_ms;
    bool is_import;
    struct slice key;
};

/* Every start has sequences of its own, so a crash never reuses one. */
uint64_t change_log_first_sequence(uint64_t start_count);
/* Call before the core writes anything. */
enum columba_error change_log_open(struct engine *engine, bool is_on, uint64_t start_count,
                                   struct change_log_start *out_start);

struct key_bytes change_floor_key(void);
struct slice change_floor_encode(uint64_t floor, uint8_t buffer[CHANGE_FLOOR_BYTES]);
/* Reads a scan's result. False at the end, and with reader->failed for malformed bytes. */
bool change_entry_next(struct reader *reader, struct change_entry *out_entry);

#endif
