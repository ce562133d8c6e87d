/*
 * Which backups are this cluster's. Names and keys cannot tell, because an emptied cluster has the
 * same. The ids of data directories can: node.json, and so every manifest, has the node's own and
 * those of its peers. Two records that share an id are of one cluster.
 *
 * A restored cluster has new directories. It inherits the backups that its source, and other
 * clusters restored from that, took before the restore. Nothing tells a trial restore from a real
 * one, so the destination becomes its own only with a first backup, which an operator must ask for.
 * If the source still runs, its next backup locks the copy out.
 *
 * `parts` are as from backup_parts_list (backup_set.h).
 */
#ifndef COLUMBA_NODE_SHELL_LINEAGE_H
#define COLUMBA_NODE_SHELL_LINEAGE_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

enum lineage_claim : uint8_t {
    LINEAGE_OWN,       /* also if there are no parts */
    LINEAGE_INHERITED, /* the cluster has only inherited parts */
    LINEAGE_FOREIGN,   /* another cluster's part is newer than all of its own */
};

#define LINEAGE_TAKE_OVER_ADVICE                                                                   \
    "a restored cluster needs 'columbactl backup --take-over' once, or, for a trial, its own "     \
    "backup_directory"

/* The parts of the cluster whose node has this node.json, inherited ones too. NULL: no memory. */
json_t *lineage_select(const json_t *record, const json_t *parts, enum lineage_claim *out_claim);
/* The set of ids that a cluster restored from these parts descends from. NULL: no memory. */
json_t *lineage_ancestors(const json_t *parts);
/* When the cluster of this node.json took its newest backup among the parts. 0: it took none. */
uint64_t lineage_last_backup_ms(const json_t *record, const json_t *parts);

#endif
