/* What the shell keeps for the core's erasures (admin_erase.h). */
#ifndef COLUMBA_NODE_SHELL_ERASE_WATCH_H
#define COLUMBA_NODE_SHELL_ERASE_WATCH_H

#include "node/core/machine/tasks.h"
#include "node/shell/backup/erasure_ledger.h"

/* Of the erase task, or of a batch. */
struct erase_finish {
    size_t pushed_count; /* subjects that the pusher has got */
    _Atomic uint32_t compacted_count;
    struct ledger_check check;
};

struct erase_watch {
    struct erase_finish task;
    struct erase_finish batch;
    char batch_problem[TASK_TEXT_BYTES]; /* why its last job failed */
    bool is_recording;                   /* a job writes submissions to the ledger */
    struct ledger_check recording_check;
};

#endif
