/*
 * Which backup a node restores: the one that the options name, if it is this cluster's and recent
 * enough, with the removals that have happened since.
 */
#ifndef COLUMBA_NODE_SHELL_RESTORE_CHOICE_H
#define COLUMBA_NODE_SHELL_RESTORE_CHOICE_H

#include <limits.h>

#include "node/shell/backup/backup_set.h"
#include "node/shell/backup/bar_ledger.h"
#include "node/shell/backup/erasure_ledger.h"
#include "node/shell/restore/restore.h"

/* Set the first three fields. */
struct restore_choice {
    const struct restore_options *options;
    struct s3 *s3;
    char *text;          /* CONFIG_PROBLEM_BYTES: why it failed */
    char root[PATH_MAX]; /* the backups' folder, as an absolute path */
    struct backup_set set;
    struct erasure_ledger erasures;
    struct bar_ledger bars;
    uint64_t moment_ms; /* the same on all nodes that restore the same thing */
    json_int_t format;  /* of all parts, because nodes may skip different ones */
};

/* After a failure it must be cleared all the same. */
enum columba_error restore_choice_make(struct restore_choice *choice);
/* Drops a member, whose fault is in `text`. Returns `error` if the member is indispensable. */
enum columba_error restore_choice_skip(struct restore_choice *choice, size_t index,
                                       enum columba_error error);
void restore_choice_clear(struct restore_choice *choice);

#endif
