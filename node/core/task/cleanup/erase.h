/*
 * The erase task. It sweeps this node's rows of a keyspace and writes their mutations (erasure.h)
 * to all replicas, until a whole pass finds nothing. A user is first removed from each
 * conversation in the ordinary way, which notifies the members and appoints a new owner.
 *
 * The erasure's marks (erasure_mark.h) are written first, so that imports add nothing behind it.
 *
 * Its progress is stored, so it resumes after a restart. Once it is ERASE_SWEPT, the shell
 * compacts the store and ends the task.
 */
#ifndef COLUMBA_NODE_CORE_TASK_ERASE_H
#define COLUMBA_NODE_CORE_TASK_ERASE_H

#include "node/core/task/cleanup/erasure.h"

struct core;
struct task;

#define ERASE_ROW_FORMAT 1u
#define ERASE_PROGRESS_TOTAL 1000u

/* X(NAME, name in reports). Their order is on disk. */
#define ERASE_COUNTS(X)                                                                            \
    X(CONVERSATIONS, "conversations")                                                              \
    X(MEMBERSHIPS, "memberships")                                                                  \
    X(MESSAGES, "messages")                                                                        \
    X(REACTIONS, "reactions")                                                                      \
    X(INBOX_ENTRIES, "inbox_entries") X(DEVICES, "devices") X(OTHER, "other_rows")

enum erase_count {
#define X(name, text) ERASED_##name,
    ERASE_COUNTS(X)
#undef X
        ERASE_COUNT_KINDS
};

enum erase_state {
    ERASE_IDLE,
    ERASE_READY, /* the next step is due at due_ms */
    ERASE_BUSY,
    ERASE_SWEPT,
    ERASE_COMPACTING, /* set by the shell */
};

struct erase {
    enum erase_state state;
    uint64_t task; /* whose order and counts these are */
    struct erasure order;
    uint64_t counts[ERASE_COUNT_KINDS];
    struct key_bytes next; /* empty: a pass is to begin */
    bool has_found;        /* in this pass */
    bool is_marked;
    bool is_materialising;
    uint32_t events_end;
    uint64_t version; /* of the conversation row that was passed last */
    struct id left;   /* the conversation from which the user was removed last */
    uint64_t due_ms;
    uint64_t save_due_ms;
};

/* Returns the running task if it has the same order. NULL: another erasure is running, or too many
 * tasks. */
struct task *erase_start(struct core *core, const struct erasure *order);
struct erase *erase_of(struct core *core);
void erase_tick(struct core *core);
/* UINT64_MAX: never. */
uint64_t erase_next_due_ms(const struct core *core);

#endif
