/*
 * Backups of a node: what a snapshot of its store holds is copied into a folder that is best on
 * other disks (manifest.h has the layout). Tables never change, so those that the folder has from
 * an earlier backup are not copied again, nor read, unless they were written to since or a
 * verification has found them corrupt. What a bucket's lifecycle rule has archived, or will soon
 * delete, is copied again. A folder takes one cluster's backups only (lineage.h).
 *
 * A backup that a crash, a full disk or an abort ends leaves the earlier ones as they were: its
 * manifest comes last. Files that no manifest names go with the next backup.
 *
 * One that the node's end interrupts goes on from its draft, a manifest with the files so far, and
 * with the same snapshot: it is of the moment at which it was asked for, however late it is done.
 */
#ifndef COLUMBA_NODE_SHELL_BACKUP_H
#define COLUMBA_NODE_SHELL_BACKUP_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/error.h"
#include "node/shell/backup/destination.h"
#include "node/store/engine/engine.h"

struct backup_order {
    struct engine *engine;
    const struct data_keys *keys; /* the engine's, for the journal */
    const char *directory;        /* the node's data directory */
    const char *store;            /* the engine's, in it */
    const char *node;
    const char *root;        /* where backups lie; made if need be */
    const char *label;       /* as a snapshot's name */
    const char *subfolder;   /* the root's path below backup_directory; NULL: it is that */
    const char *backups;     /* backup_directory, which has the ledger; NULL: the root */
    struct s3 *s3;           /* for a root in S3 */
    const char *cluster_key; /* in hexadecimal; NULL: the node has no identity */
    uint32_t keep;           /* so many backups of the node stay (retention.h), … */
    uint64_t keep_ms;        /* … and all that are younger than this; both 0: all */
    bool takes_over;         /* a destination that a restored cluster has inherited */
    bool has_journal;        /* the engine keeps its log (journal.h) */
    /* Of the snapshot with the label's name (snapshots.h), not of the store as it is now. Its root
     * is best its own: among later backups it would come between a journal and what it leads to. */
    bool is_of_snapshot;
    json_t *draft; /* of an earlier start, as `drafted` was told; NULL: it is a new one */
};

struct backup_watch {
    void *context;
    /* False: stop here. `bytes` were read just now. */
    bool (*progress)(void *context, uint64_t done, uint64_t total, uint64_t bytes);
    /* From now on it could go on from this, which it keeps changing. A check needs none. */
    void (*drafted)(void *context, json_t *draft);
    /* backup_check: what is wrong, with the file. */
    void (*wrong)(void *context, const char *text);
};

struct backup_result {
    uint64_t files;
    uint64_t bytes;
    uint64_t copied_files; /* of them, not there before */
    uint64_t copied_bytes;
    bool has_gap; /* a journal was wanted, and the log does not reach back to the backup before */
    char retention_problem[S3_TEXT_BYTES]; /* why old backups have stayed; "": none has */
};

/* On any thread. ERR_CANCELLED, ERR_IN_USE, ERR_DISK_FULL, ERR_IO, …: out_text
 * (ENGINE_TEXT_MAX_BYTES) says why. The caller removes the snapshot (DIRECTORY_BACKUP) unless it is
 * to go on later. */
enum columba_error backup_make(const struct backup_order *order, const struct backup_watch *watch,
                               struct backup_result *out_result, char *out_text);

/*
 * Nodes can divide a check. Each verifies its share: its own folder, and some of those of nodes
 * that have left the ring. It leaves the findings (folder_check.h) there under the name of the run.
 * A check of everything with that name then adopts them, and reads only the remaining folders.
 */
struct check_order {
    struct s3 *s3;
    const char *root;
    const char *run;        /* NULL: the check is not divided */
    const json_t *share_of; /* the node's node.json; NULL: all folders */
    json_t *draft;          /* as backup_order */
};

/*
 * Reads every file of every backup below the root, of all nodes, and compares hashes. What is wrong
 * goes to the watch. The list: [{"label", "taken_ms", "cluster", "nodes": […], "lacks": […],
 * "damaged": n}], the newest last; `lacks`: nodes of the ring without a part of that backup.
 * ERR_CANCELLED, ERR_NO_MEMORY, ERR_IO: the root cannot be read.
 */
enum columba_error backup_check(const struct check_order *order, const struct backup_watch *watch,
                                struct backup_result *out_result, json_t **out_backups,
                                char *out_text);
/* What the last check found: {"backup": {"label", "taken_ms"} of the newest sound and complete one,
 * "damaged": {hash: true}}. Empty: there was none. NULL: it cannot be read. */
json_t *backup_verification_read(struct s3 *s3, const char *root);

#endif
