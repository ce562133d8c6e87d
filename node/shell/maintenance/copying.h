/*
 * Snapshots and backups as tasks of a running node (snapshots.h, backup.h): what administrators ask
 * for is checked on the core's thread, and done on another one.
 */
#ifndef COLUMBA_NODE_SHELL_COPYING_H
#define COLUMBA_NODE_SHELL_COPYING_H

#include <jansson.h>
#include <limits.h>
#include <stdint.h>

#include "base/slice.h"
#include "node/shell/config/config.h"
#include "node/shell/backup/snapshots.h"
#include "trust/authority.h"

struct node;
struct task;

struct copying {
    char root[PATH_MAX];                     /* of backups */
    char name[SNAPSHOT_NAME_MAX_BYTES + 1u]; /* a snapshot's, a backup's label or a check's run */
    uint32_t keep;
    uint32_t keep_days;
    char cluster_key[2 * SIGNING_PUBLIC_BYTES + 1]; /* set by copying_backup */
    bool is_of_snapshot;                            /* a backup: as backup_order */
    bool takes_over;                                /* likewise */
    bool is_share;                                  /* a check: as check_order */
};

/* The text of a task that has checked a share, which says nothing about whole backups. */
#define COPYING_SHARE_TEXT "this node's share was read"

/* Where backups may lie: the configured folder, or one below it (`asked`: absolute, or from there).
 * False: out_text (CONFIG_PROBLEM_BYTES) says why not. */
bool copying_root(const struct config *config, struct slice asked, char out_root[PATH_MAX],
                  char *out_text);

/* The task; NULL: no memory, or too many tasks. Of backups, and of checks of them, none may be
 * under way. */
const struct task *copying_snapshot(struct node *node, const struct copying *copying);
const struct task *copying_snapshot_delete(struct node *node, const struct copying *copying);
const struct task *copying_backup(struct node *node, const struct copying *copying);
/* What it found is in node->backups_checked, unless it is a share. */
const struct task *copying_backup_check(struct node *node, const struct copying *copying);

/* What an earlier start has noted (resuming.h). */
bool copying_backup_resume(struct node *node, json_t *state);
bool copying_backup_check_resume(struct node *node, json_t *state);

#endif
