/*
 * Bars in the ledger (ledger.h). A bar is a ban, a suspension or the unlinking of a device. The
 * lifting of one is recorded in the same way.
 *
 *   ledger/day-N/bars-UNIX_MS-RANDOM  {"format": 1, "rows": [[row key, row], …]}, in hexadecimal
 *               /unclaimed-UNIX_MS-DIRECTORY_ID-RANDOM   the same
 *
 * Each row holds only the cells of the bar, with their write timestamps. A restore merges them as a
 * repair would, so the newest decision wins, and an entry may be repeated or come in any order.
 *
 * A keyspace that may have the name of a dropped one (topology.h) has a file without rows, and with
 * "keyspace": [scope, created_ms]. The same two numbers are the time and the end of its name.
 *
 * A restored cluster that has not taken the destination over writes unclaimed files, because it may
 * be a trial or the real successor. A restore decides which (bar_selection).
 */
#ifndef COLUMBA_NODE_SHELL_BAR_LEDGER_H
#define COLUMBA_NODE_SHELL_BAR_LEDGER_H

#include "node/shell/backup/ledger.h"
#include "node/store/row/key.h"

/* A ban has the largest row, because of the times in which the user may read. */
#define BAR_ROW_MAX_BYTES (128U + READING_WINDOWS_MAX * 16U)

struct bar {
    struct key_bytes key;
    uint16_t row_bytes;
    uint8_t row[BAR_ROW_MAX_BYTES];
};

static inline struct slice bar_row(const struct bar *bar)
{
    return slice_of(bar->row, bar->row_bytes);
}

/* False: the valid row, or mutation, sets and lifts no bar. A ban loses the user's name. */
bool bar_of_row(struct slice key, struct slice row, struct bar *out_bar);

/* By the hash that certificates have of its name. */
struct dated_keyspace {
    uint64_t scope;
    uint64_t created_ms;
};

/* Zero is an empty one. */
struct bar_ledger {
    struct bar *all; /* ascending by key, each key once */
    size_t count;
    size_t capacity;
    json_t *keyspaces;    /* [[scope, created_ms], …]; NULL: none */
    uint64_t newest_ms;   /* of the files that were loaded */
    uint64_t left_out_ms; /* of the newest unclaimed file that no rule has decided; 0: none */
};

/* What one node has to record. */
struct bar_entry {
    struct id directory; /* the node's */
    const struct bar *bars;
    size_t count;
    const struct dated_keyspace *keyspaces; /* oldest first */
    size_t keyspace_count;
};

/* How many of the keyspaces, from the oldest on, the ledger in backup_directory has. */
size_t bar_ledger_keyspaces_known(struct s3 *s3, const struct dated_keyspace *keyspaces,
                                  size_t count);
/* Durably. ERR_IO: out_text (TASK_TEXT_BYTES) says why. An empty entry only checks that it may.
 * The file is unclaimed if this leaves check->successor_refusal set. */
enum columba_error bar_ledger_record(struct s3 *s3, struct ledger_check *check,
                                     const struct bar_entry *entry, char *out_text);

struct bar_selection {
    uint64_t since_ms; /* the backup has everything from before */
    /* The backup's cluster still ran at this time, so earlier unclaimed files are of a trial. */
    uint64_t source_ran_ms;
    const json_t *owners; /* the set of directories whose clusters have had the destination */
    bool takes_all;       /* later unclaimed files of other directories too */
};

/* Adds those that the backup may lack. A missing ledger is empty. False: errno. */
[[nodiscard]] bool bar_ledger_load(struct bar_ledger *ledger, struct s3 *s3, const char *backups,
                                   const struct bar_selection *selection);
/* NULL: the row has none. */
const struct bar *bar_ledger_find(const struct bar_ledger *ledger, struct slice key);
/* When a keyspace with that scope was first created after `after_ms`. 0: none was. */
uint64_t bar_ledger_reuse_ms(const struct bar_ledger *ledger, uint64_t scope, uint64_t after_ms);
void bar_ledger_clear(struct bar_ledger *ledger);

#endif
