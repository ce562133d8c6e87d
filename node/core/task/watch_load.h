/*
 * Completes machine/rows/row_watch.h with what was stored before the start. Until then every put
 * reads, every read looks for covers, and tables are listed without their index.
 *
 *   BITS      reads the stored bits, after each start
 *   POSITION  reads how far the scan has come
 *   SCAN      notes the rows that were stored without a watch: by an older release, a restore or a
 *             salvage. It also adds their replica/partition_notes.h. Its position is stored, so a
 *             store is scanned once.
 */
#ifndef COLUMBA_NODE_CORE_TASK_WATCH_LOAD_H
#define COLUMBA_NODE_CORE_TASK_WATCH_LOAD_H

#include "node/store/row/key.h"

struct core;

/* A node that gets almost no requests for rows has no use for the scan. */
constexpr uint64_t WATCH_LOAD_AFTER_MISSES = 64;

enum watch_load_state : uint8_t { WATCH_LOAD_BITS, WATCH_LOAD_POSITION, WATCH_LOAD_SCAN };

struct watch_load {
    enum watch_load_state state;
    bool is_running;
    uint64_t due_ms;
    uint32_t next_bit;
    struct key_bytes next_key;
};

void watch_load_tick(struct core *core);
uint64_t watch_load_due_ms(const struct core *core);

#endif
