/*
 * Finds the removals that have happened since a backup (backup/ledger.h). It reads the ledgers
 * beside the backup and in the node's backup_directory, and the original if those are copies.
 *
 * It needs the operator's word wherever it cannot know them all: the ledger is missing, only copies
 * of it are left, or it has entries of a restored cluster that may have been a trial.
 */
#ifndef COLUMBA_NODE_SHELL_RESTORE_LEDGER_H
#define COLUMBA_NODE_SHELL_RESTORE_LEDGER_H

#include "node/shell/restore/restore_choice.h"

/* Fills `erasures` and `bars` of a choice that has its set. After a failure, `text` says why. */
enum columba_error restore_ledger_load(struct restore_choice *choice);

#endif
