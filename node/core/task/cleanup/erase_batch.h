/*
 * A node's part in erasing a batch of the queue (erasure_queue.h). Every node polls the stage, does
 * it, and reports. A node that then finds the reports of all nodes advances the stage.
 *
 *   IDLE      the batch is open, until its oldest erasure has waited for the delay
 *   DRAIN     the set is frozen; older hints and fan-outs are delivered (erase_drain.h)
 *   SWEEP     what the node holds is erased; if any node finds something, DRAIN follows again
 *   COMPACT   the shell records the batch for restores, and compacts what held the data
 *
 * A round of DRAIN and SWEEP counts only within one stable ring, because a row could otherwise move
 * from a node that has not swept it to one that has. A node that has lost its progress in a round
 * reports a finding for the same reason.
 *
 * A node scans its store once for a batch (erase_pass.h), before its first DRAIN. In SWEEP it then
 * follows its notes of later writes (erase_notes.h).
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASE_BATCH_H
#define COLUMBA_NODE_CORE_TASK_ERASE_BATCH_H

#include "node/core/task/cleanup/erase_drain.h"
#include "node/core/task/cleanup/erase_notes.h"
#include "node/core/task/cleanup/erase_pass.h"
#include "node/core/task/cleanup/erasure_queue.h"

/* This node's work on the current stage. erase_batch.c has the moves. */
enum batch_state {
    BATCH_LOADED,    /* takes notes, but no steps until it is configured */
    BATCH_WAITING,   /* for a stage to do */
    BATCH_PREPARING, /* reads the subjects, if the stage needs them */
    BATCH_DRAINING,
    BATCH_SWEEPING,
    BATCH_RECHECKING, /* sweeps what the notes name */
    /* In these two the shell uses the head and the pass, so neither changes. */
    BATCH_COMPACTION_DUE,
    BATCH_COMPACTING,
    BATCH_REPORTING,
    BATCH_REPORTED, /* waits for the other nodes */
};

struct erase_batch {
    uint8_t state; /* enum batch_state */
    uint64_t delay_ms;
    struct erase_head head;
    uint64_t poll_due_ms;
    uint64_t poll_interval_ms;
    uint64_t paused_until_ms; /* after its task has failed or was aborted */
    struct erase_drain drain;

    struct erasure *subjects; /* pass.sweep.set */
    size_t capacity;
    struct id last_entry;
    bool has_subjects; /* all of them */

    /* Saved (erase_progress.h). */
    struct erase_stage round; /* in PHASE_IDLE */
    struct erase_pass pass;
    struct erase_notes notes;
    bool is_compacted;
    uint32_t compacted_count; /* of pass.held; set by the shell */

    bool is_finding_saved;
    uint64_t save_due_ms;
};

struct engine;

/* Before the first step of every core that may write to the store. */
enum columba_error erase_batch_load(struct core *core, struct engine *engine);
/* A loaded core takes part from the first call on. */
struct erase_batch *erase_batch_configure(struct core *core, uint64_t delay_ms,
                                          uint64_t bytes_per_s);
/* The shell has started the job that BATCH_COMPACTION_DUE asks for. */
void erase_batch_compacting(struct core *core);
/* The shell has ended the task. After an error it is due again later. */
void erase_batch_compacted(struct core *core, enum columba_error error);
/* Polls the stage now, and ends a pause. */
void erase_batch_wake(struct core *core);

/* What its running task needs next, to follow "waits for". NULL: only this node's own work. */
const char *erase_batch_awaited(const struct core *core);

void erase_batch_tick(struct core *core);
uint64_t erase_batch_due_ms(const struct core *core);
void erase_batch_destroy(struct core *core);

#endif
