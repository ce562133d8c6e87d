/*
 * The erase task, which a client runs on one node after the other. It repeats passes (erase_pass.h)
 * for one subject until one finds nothing. Unlike a batch (erase_batch.h), it works in cluster
 * formats before 22, and while other nodes are down.
 *
 * The erasure's marks (erasure_mark.h) are written first, so that imports add nothing behind it.
 *
 * Its progress is stored, so it resumes after a restart. Once it is ERASE_SWEPT, the shell
 * compacts what held the data and ends the task.
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASE_H
#define COLUMBA_NODE_CORE_TASK_ERASE_H

#include "node/core/task/cleanup/erase_pass.h"

struct core;
struct task;

#define ERASE_ROW_FORMAT 1u
/* Each has one operation in flight, so they leave room for the clients'. */
#define ERASE_REQUESTS_MAX 64u

enum erase_state {
    ERASE_IDLE,
    ERASE_SWEEPING,
    ERASE_SWEPT,
    ERASE_COMPACTING,
};

struct erase {
    uint8_t state; /* enum erase_state */
    uint64_t task; /* whose order and counts these are */
    struct erasure order;
    struct erase_pass pass;
    bool is_marked;
    uint64_t save_due_ms;

    struct erase_batch *batch;                          /* NULL until it is loaded */
    struct erase_request *requests[ERASE_REQUESTS_MAX]; /* oldest first */
    uint32_t request_count;
};

/* Returns the running task if it has the same order. NULL: another erasure is running, or too many
 * tasks. */
struct task *erase_start(struct core *core, const struct erasure *order);
/* The shell has started the job that ERASE_SWEPT asks for. */
void erase_compacting(struct core *core);
struct erase *erase_of(struct core *core);

/* These also serve the batch and the requests. */
void erase_tick(struct core *core);
/* UINT64_MAX: never. */
uint64_t erase_next_due_ms(const struct core *core);
void erase_clear(struct core *core);

#endif
