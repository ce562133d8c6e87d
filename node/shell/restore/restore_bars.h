/*
 * What a ban in the ledger (bar_ledger.h) adds to the rows of a backup: the user's name, and the
 * user's leaving in their inbox. A user who had not joined by then gets no inbox row.
 */
#ifndef COLUMBA_NODE_SHELL_RESTORE_BARS_H
#define COLUMBA_NODE_SHELL_RESTORE_BARS_H

#include "base/arena.h"
#include "node/shell/backup/bar_ledger.h"

/* Replaces a row of the backup by one that follows the bans, and lives in the arena. */
enum columba_error restore_bars_apply(const struct bar_ledger *bars, struct slice key,
                                      struct slice *row, struct arena *arena);

constexpr size_t RESTORE_BARS_LEAVING_BYTES = 32;
/* What a ban adds to an INBOX or FOLLOWED row. Empty: the ledger has no such ban. */
struct slice restore_bars_leaving(const struct bar_ledger *bars, const struct row_key *key,
                                  uint8_t buffer[RESTORE_BARS_LEAVING_BYTES]);

#endif
