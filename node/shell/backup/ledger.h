/*
 * The ledger: the removals that a restore repeats, recorded beside the backups.
 *
 *   BACKUP_DIRECTORY/ledger/ids/ID    empty: every manifest names one, so that a restore can tell
 *                                     this ledger from a missing or a later one
 *                          /day-N/…   entries (erasure_ledger.h, bar_ledger.h)
 *
 * N counts days from 1970, so that a restore lists only those since its backup. A name appears
 * atomically, so nodes can share the folder without locks. Nothing in it is ever removed, because
 * any copy of an old backup may need it, and so it holds ids and no names.
 */
#ifndef COLUMBA_NODE_SHELL_LEDGER_H
#define COLUMBA_NODE_SHELL_LEDGER_H

#include <limits.h>

#include "base/id.h"
#include "node/shell/backup/destination.h"

#define LEDGER_NAME "ledger"
#define LEDGER_DAY_PREFIX "day-"
#define LEDGER_HOUR_MS UINT64_C(3600000)
#define LEDGER_DAY_MS (24 * LEDGER_HOUR_MS)

/* When the backups were last found to be this cluster's. Zero: never. One thread's at a time. */
struct ledger_check {
    uint64_t listing; /* a hash of the names that it saw */
    uint64_t hour;
    /* The last refusal, if this cluster was restored from those backups. Else NULL. */
    const char *successor_refusal;
};

/* Why this cluster must not write to the ledger in its backup_directory, or NULL. It opens
 * sessions of its own, with the settings of `like`. */
const char *ledger_refusal(const struct s3 *like, struct ledger_check *check);

/* Below, `backups` is the folder that has the ledger, and false sets errno. */

/* Creates the ledger if there is none. */
[[nodiscard]] bool ledger_open(struct s3 *s3, const char *backups, char out_id[ID_TEXT_BYTES]);
[[nodiscard]] bool ledger_has_id(struct s3 *s3, const char *backups, const char *id);
/* For a manifest: {"path", "file_system", "file", "born"}, where the ledger is and what tells it
 * from a copy of itself (destination_file_identity). The caller releases it. NULL: errno. */
json_t *ledger_home_describe(struct s3 *s3, const char *backups, const char *id);
/* Whether the folder has the very ledger that `home` describes, under whatever path. */
bool ledger_is_original(struct s3 *s3, const char *backups, const char *id, const json_t *home);
/* Whether the folder that `home` describes is there, on the same file system, without a ledger. */
bool ledger_was_deleted(const json_t *home);

void ledger_day_print(char out_folder[PATH_MAX], const char *backups, uint64_t unix_ms);
/* Whether the name is the prefix and a number of at least `least`, up to its end or a dash. */
bool ledger_name_is_from(const char *name, const char *prefix, uint64_t least);

/* To write into a folder of the ledger: make it, create the files, and sync it. */
[[nodiscard]] bool ledger_folder_make(const char *folder);
[[nodiscard]] bool ledger_mark_create(struct s3 *s3, const char *folder, const char *name);
[[nodiscard]] bool ledger_file_create(struct s3 *s3, const char *folder, const char *name,
                                      const json_t *content);
[[nodiscard]] bool ledger_folder_sync(const char *backups, const char *folder);

#endif
