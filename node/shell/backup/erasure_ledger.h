/*
 * Erasures, recorded beside the backups so that restoring an older backup repeats them.
 *
 *   BACKUP_DIRECTORY/.erasures/SUBJECT-SCOPE-UNIX_MS         empty: a node's erase task has swept
 *                             /day-N/SUBJECT-SCOPE-UNIX_MS   empty: a submitted subject is hidden
 *                             /day-N/batch-UNIX_MS           a JSON array of such names: all swept
 *
 * N counts days from 1970, so that a restore lists only those since its backup. A backup from
 * between a submission and its sweep holds what hiding has missed, which is why both are recorded.
 *
 * A name appears atomically, so nodes can share the directory without locks.
 */
#ifndef COLUMBA_NODE_SHELL_ERASURE_LEDGER_H
#define COLUMBA_NODE_SHELL_ERASURE_LEDGER_H

#include "base/arena.h"
#include "base/error.h"
#include "node/core/task/cleanup/erasure.h"
#include "node/shell/backup/destination.h"

/* Zero is an empty one. */
struct erasure_ledger {
    struct erasure *all;
    size_t count;
    size_t capacity;
};

struct ledger_entry {
    enum { LEDGER_TASK, LEDGER_SUBMITTED, LEDGER_BATCH } kind;
    struct erasures erasures;
    uint64_t unix_ms;
};

/* When the backups were last found to be this cluster's. Zero: never. One thread's at a time. */
struct ledger_check {
    uint64_t listing; /* a hash of the names that it saw */
    uint64_t hour;
};

/* Durably, if the node has a backup_directory. ERR_IO: out_text (TASK_TEXT_BYTES) says why. */
enum columba_error erasure_ledger_record(const struct config *config, struct ledger_check *check,
                                         const struct ledger_entry *entry, char *out_text);
/* Adds those that finished at `since_ms` or later. A missing ledger is empty. False: errno. */
bool erasure_ledger_load(struct erasure_ledger *ledger, struct s3 *s3, const char *backups,
                         uint64_t since_ms);
/* Replaces the row by what is left of it, which lives until the arena is next passed in. */
enum columba_error erasure_ledger_apply(const struct erasure_ledger *ledger, struct slice key,
                                        struct slice *row, struct arena *arena);
void erasure_ledger_clear(struct erasure_ledger *ledger);

#endif
