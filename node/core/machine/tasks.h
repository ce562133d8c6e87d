/*
 * Tasks: whatever takes long on a node, so that an operator can see how far it is, wait for it and
 * stop it. One table, for the core's own work and for the shell's (node/shell/maintenance/job.h).
 *
 *     struct task *task = task_begin(tasks, TASK_REPAIR, unix_ms);   NULL: too many are under way
 *     task_advance(task, done, total);           as often as one likes: it costs nothing
 *     if (task->is_aborted) …                    somebody wants it to end
 *     task_end(tasks, task, unix_ms, error, "what went wrong, or what came of it");
 *
 *   RUNNING --> DONE | FAILED | ABORTED          then it is kept until newer ones need its place
 *
 * A task is found by its id, which is never used again: the start of the data directory and a
 * number, written "12.1". A pointer to it is good until it ends.
 *
 * Its row is written when it begins and when it ends, with the next commit:
 *
 *   LOCAL_TASK   id   [format u8 = 1][kind u8][state u8][begun ms u64][ended ms u64][done u64]
 *                     [total u64][found u64][mended u64][error u32][text]
 *
 * What a crash interrupts and knows how to go on (`resumes`) is RUNNING again after it, and whoever
 * does it finds it with task_running; anything else has failed then, and says so.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_TASKS_H
#define COLUMBA_NODE_CORE_MACHINE_TASKS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "base/slice.h"
#include "node/core/machine/recovery.h"

struct core;
struct engine;

/* Under way, and the newest that have ended. */
#define TASKS_MAX 32u
#define TASK_TEXT_BYTES 160u
#define TASK_ROW_FORMAT 1u
#define TASK_ROW_MAX_BYTES (55u + TASK_TEXT_BYTES)

/* X(NAME, number on disk, name, what is counted, resumes) */
#define TASK_KINDS(X)                                                                              \
    X(REPAIR, 1, "repair", "pieces", true)                                                         \
    X(FLUSH, 2, "flush", "files", false)                                                           \
    X(COMPACT, 3, "compact", "bytes", true)                                                        \
    X(VERIFY, 4, "verify", "thousandths", true)                                                    \
    X(SNAPSHOT, 5, "snapshot", "files", false)                                                     \
    X(BACKUP, 6, "backup", "bytes", true)                                                          \
    X(BACKUP_CHECK, 7, "backup-verify", "bytes", true)                                             \
    X(REBUILD, 8, "rebuild", "pieces", true)                                                       \
    X(GAIN, 9, "gain", "pieces", true)                                                             \
    X(CLEAN, 10, "clean", "rows", false)                                                           \
    X(ERASE, 11, "erase", "thousandths", true)                                                     \
    X(ERASE_BATCH, 12, "erase-batch", "thousandths", true)

enum task_kind {
    TASK_NONE = 0,
#define X(NAME, number, name, unit, resumes) TASK_##NAME = (number),
    TASK_KINDS(X)
#undef X
};

enum task_state { TASK_RUNNING = 1, TASK_DONE, TASK_FAILED, TASK_ABORTED };

struct task {
    uint64_t id;         /* 0: there is none */
    uint64_t stored;     /* the id of the row that is on the disk for this place; 0: none */
    bool is_changed;     /* its row is to be written */
    bool is_aborted;     /* it is to end soon */
    uint8_t kind;        /* enum task_kind */
    uint8_t state;       /* enum task_state */
    uint32_t error;      /* enum columba_error */
    uint64_t begun_ms;   /* Unix time */
    uint64_t resumed_ms; /* … and when it last began to do something: its pace is since then */
    uint64_t ended_ms;
    uint64_t done;
    uint64_t passed; /* of that, what took no time since then: it had been done before */
    uint64_t total;  /* 0: not known */
    uint64_t found;  /* so many rows or files were not as they should be … */
    uint64_t mended; /* … and so many were put right */
    /* The name of a node without which it cannot end, in the core's topology; empty: none. */
    struct slice awaited;
    char text[TASK_TEXT_BYTES];
};

struct tasks {
    struct task tasks[TASKS_MAX];
    uint32_t running;
    bool is_changed; /* a row is to be written */
    uint64_t sequence;
};

void tasks_init(struct tasks *tasks, uint64_t start_count);

struct task *task_begin(struct tasks *tasks, enum task_kind kind, uint64_t unix_ms);
/* It never goes back: where there is more to do than there was, the total grows. */
void task_advance(struct task *task, uint64_t done, uint64_t total);
/* Aborted, if somebody wanted that and it was not done before; else failed, unless COLUMBA_OK.
 * `text` may be NULL. */
void task_end(struct tasks *tasks, struct task *task, uint64_t unix_ms, enum columba_error error,
              const char *text);
/* NULL: it is not known (any more). */
struct task *task_find(struct tasks *tasks, uint64_t id);
/* One of the kind that is under way; NULL: there is none. */
struct task *task_running(struct tasks *tasks, enum task_kind kind);

bool task_kind_resumes(enum task_kind kind);
const char *task_kind_name(const struct task *task);
const char *task_kind_unit(const struct task *task);

/* Before the core starts: what earlier starts left. An engine that cannot be read says so; a row
 * that cannot is passed over. */
enum columba_error tasks_load(struct tasks *tasks, struct engine *engine, uint64_t unix_ms);
/* Puts what has changed into the batch that is about to be closed. */
void tasks_batch_close(struct core *core);

#endif
