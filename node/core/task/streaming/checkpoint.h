/*
 * Streaming's progress on disk.
 *
 *   LOCAL_META "streaming"  [format u8][log incarnation u64][ring version u64][task u64]
 *                           [credit u64][front sized][left u64 * 64][absent position u16]*
 *
 * The row says that the store has what the sources had before `front`, except in the segments that
 * are left to repair and from the sources that were absent. It holds for one data directory, ring
 * version and task; any other ignores it. It is written after the rows that it covers, and only
 * once no write can bypass this node. Salvage loses rows, and therefore drops it.
 */
#ifndef COLUMBA_NODE_CORE_TASK_CHECKPOINT_H
#define COLUMBA_NODE_CORE_TASK_CHECKPOINT_H

#include <stdbool.h>
#include <stdint.h>

#define CHECKPOINT_FORMAT 1U

struct core;

/* Nothing is streamed until it is READY. */
enum checkpoint_state { CHECKPOINT_READY, CHECKPOINT_UNREAD, CHECKPOINT_READING };

struct checkpoint {
    enum checkpoint_state state;
    bool has_resumed;
    bool is_frozen; /* sources could not be reached, and the next start should try them again */
    uint64_t saved_ms;
};

void checkpoint_init(struct core *core);
/* Begins to read an UNREAD one into core->streaming. It stays UNREAD if there is no room. */
void checkpoint_load(struct core *core);
/* Into the open batch, if that is possible now. */
void checkpoint_save(struct core *core);

#endif
