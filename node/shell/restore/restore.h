/*
 * columbad --restore DIRECTORY: makes this node's data out of the cluster's backup, before the node
 * starts. It reads the ranges that the configuration gives this node, and merges each row from the
 * parts of its old replicas (restore_plan.h). So the cluster that is restored may have other nodes,
 * more or fewer, than the one that was backed up, and every replica comes out the same.
 *
 *   rows               merged (node/store/scan/union.h)
 *   users' logs, and   those of each old node, as if they were of an earlier start of this one; a
 *   what is under way  device is told anew what it had, and knows that
 *   hints              left out: what they were for is in the rows of the others
 *
 * Tables are checked block by block as they are read (part_tables.h), and other files against their
 * hashes. A part in which this node meets damage is skipped if the others are a quorum. While data
 * are being made, the folder `restoring` in the data directory says so, and no node starts with it.
 */
#ifndef COLUMBA_NODE_SHELL_RESTORE_H
#define COLUMBA_NODE_SHELL_RESTORE_H

#include "node/shell/config/config.h"

/* What the operator says of a restored cluster that has left unclaimed entries (bar_ledger.h). */
enum earlier_restore : uint8_t {
    EARLIER_RESTORE_UNKNOWN,
    EARLIER_RESTORE_REAL,
    EARLIER_RESTORE_TRIAL,
};

struct restore_options {
    const struct config *config;
    const char *backup;   /* the folder that `columbactl backup` was given */
    const char *label;    /* NULL: the newest that is whole enough */
    uint64_t until_ms;    /* Unix time, in place of a label (journal.h); 0: none */
    bool rebuilds;        /* one node of a cluster that goes on: what came later is the others' */
    bool accepts_new_key; /* the cluster key may differ from the backup's */
    bool lacks_ledger;    /* go on if the ledger that the backup names is missing */
    bool accepts_old_ledger; /* go on if only a copy of it is left */
    enum earlier_restore earlier_restore;
    struct log *log; /* how far it is */
};

/* ERR_WRONG_CLUSTER, ERR_NEWER_FORMAT, ERR_CORRUPT, ERR_NOT_FOUND, ERR_DISK_FULL, …: out_text
 * (CONFIG_PROBLEM_BYTES) says what is wrong, and the data directory is as it was. */
enum columba_error restore_run(const struct restore_options *options, char *out_text);

#endif
