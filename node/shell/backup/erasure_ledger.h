/*
 * Erasures, recorded beside the backups so that restoring an older backup repeats them.
 *
 *   BACKUP_DIRECTORY/.erasures/SUBJECT-SCOPE-UNIX_MS     an empty file for each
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
};

/* Durably, if the node has a backup_directory. False: out_text (TASK_TEXT_BYTES) says why. */
bool erasure_ledger_record(const struct config *config, const struct erasure *erasure,
                           uint64_t unix_ms, char *out_text);
/* Adds those that finished at `since_ms` or later. A missing ledger is empty. False: errno. */
bool erasure_ledger_load(struct erasure_ledger *ledger, struct s3 *s3, const char *backups,
                         uint64_t since_ms);
/* Replaces the row by what is left of it, which lives until the arena is next passed in. */
enum columba_error erasure_ledger_apply(const struct erasure_ledger *ledger, struct slice key,
                                        struct slice *row, struct arena *arena);
void erasure_ledger_clear(struct erasure_ledger *ledger);

#endif
