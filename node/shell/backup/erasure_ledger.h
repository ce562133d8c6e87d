/*
 * Erasures in the ledger (ledger.h), so that restoring an older backup repeats them.
 *
 *   ledger/SUBJECT-SCOPE-UNIX_MS         empty: a node's erase task has swept
 *         /day-N/SUBJECT-SCOPE-UNIX_MS   empty: a submitted subject is hidden
 *         /day-N/batch-UNIX_MS           a JSON array of such names: all swept
 *         /adopting, /adopted            likewise: all that the hidden ledger has
 *
 * A backup from between a submission and its sweep holds what hiding has missed, which is why both
 * are recorded.
 *
 * Up to cluster format 23, nodes write the same entries to the hidden ledger, `.erasures`. A
 * restore reads that too, but copies of the backups often lack it.
 */
#ifndef COLUMBA_NODE_SHELL_ERASURE_LEDGER_H
#define COLUMBA_NODE_SHELL_ERASURE_LEDGER_H

#include "base/arena.h"
#include "base/error.h"
#include "node/core/task/cleanup/erasure.h"
#include "node/shell/backup/ledger.h"

/* Zero is an empty one. */
struct erasure_ledger {
    struct erasure *all;
    size_t count;
    size_t capacity;
    uint64_t newest_ms; /* of the entries that were loaded */
};

struct ledger_entry {
    enum { LEDGER_TASK, LEDGER_SUBMITTED, LEDGER_BATCH } kind;
    struct erasures erasures;
    uint64_t unix_ms;
};

/* Durably, if the node has a backup_directory. ERR_IO: out_text (TASK_TEXT_BYTES) says why. */
enum columba_error erasure_ledger_record(const struct config *config, struct ledger_check *check,
                                         const struct ledger_entry *entry, char *out_text);
/* Adds those that finished at `since_ms` or later. A missing ledger is empty. False: errno. */
bool erasure_ledger_load(struct erasure_ledger *ledger, struct s3 *s3, const char *backups,
                         uint64_t since_ms);
/* Copies the hidden ledger into the ledger. `is_final`: no node writes to it any more. */
void erasure_ledger_adopt(struct s3 *s3, const char *backups, bool is_final);
/* Replaces the row by what is left of it, which lives in the arena. */
enum columba_error erasure_ledger_apply(const struct erasure_ledger *ledger, struct slice key,
                                        struct slice *row, struct arena *arena);
void erasure_ledger_clear(struct erasure_ledger *ledger);

#endif
