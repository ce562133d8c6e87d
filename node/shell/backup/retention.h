/*
 * Removes a node's expired backups, and then the files that no manifest names. It does the same for
 * its share of the nodes that have left the ring. Whatever the order says, these stay:
 *
 *   - another cluster's backups (lineage.h);
 *   - labelled ones, which are all that are not named by their time;
 *   - the newest two, the newest restorable one, and the last verified one.
 *
 * What cannot be read or removed is left for the next backup.
 */
#ifndef COLUMBA_NODE_SHELL_RETENTION_H
#define COLUMBA_NODE_SHELL_RETENTION_H

#include "node/shell/backup/backup.h"

/* `record`: the node's node.json. `out_problem`: the first reason why something was left, or "". */
void retention_apply(const struct backup_order *order, const json_t *record,
                     char out_problem[S3_TEXT_BYTES]);

#endif
