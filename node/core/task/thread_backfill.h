/*
 * Stores and backups can hold replies without an entry in the thread index
 * (replica/thread_index.h), so each node scans its rows once for them. The position is stored, so a
 * restart resumes the scan.
 */
#ifndef COLUMBA_NODE_CORE_TASK_THREAD_BACKFILL_H
#define COLUMBA_NODE_CORE_TASK_THREAD_BACKFILL_H

#include "node/store/row/key.h"

struct core;

enum backfill_state { BACKFILL_UNWANTED, BACKFILL_LOADING, BACKFILL_SCANNING, BACKFILL_DONE };

struct thread_backfill {
    enum backfill_state state;
    bool is_running;
    uint64_t due_ms;
    struct key_bytes next;
};

/* Once, for a core whose store may hold such replies. */
void thread_backfill_start(struct core *core);
void thread_backfill_tick(struct core *core);
uint64_t thread_backfill_due_ms(const struct core *core);

#endif
