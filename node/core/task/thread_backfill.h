/*
 * The migration to cluster format 21: each node scans its rows once, and indexes the replies among
 * them (replica/thread_index.h). The position is stored, so a restart resumes the scan.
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

/* The active cluster format. A core that is never told has the newest, and no older rows. */
void core_format_set(struct core *core, uint16_t format);
void thread_backfill_tick(struct core *core);
uint64_t thread_backfill_due_ms(const struct core *core);

#endif
