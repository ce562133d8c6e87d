/*
 * Which backups are this cluster's. Names and keys cannot tell, because an emptied cluster has the
 * same. The ids of data directories can: node.json, and so every manifest, has the node's own and
 * those of its peers. Two records that share an id are of one cluster.
 *
 * A restored cluster has new directories. It inherits the backups that its source, and other
 * clusters restored from that, took before the restore. If the source still runs, as after a trial
 * restore, its next backup therefore locks the copy out.
 *
 * `parts` are as from backup_parts_list (backup_set.h).
 */
#ifndef COLUMBA_NODE_SHELL_LINEAGE_H
#define COLUMBA_NODE_SHELL_LINEAGE_H

#include <jansson.h>
#include <stdbool.h>

/* The parts of the cluster whose node has this node.json. NULL: no memory. `out_rival` is another
 * cluster's manifest that is newer than all of them, or NULL. */
json_t *lineage_select(const json_t *record, const json_t *parts, const json_t **out_rival);
/* The set of ids that a cluster restored from these parts descends from. NULL: no memory. */
json_t *lineage_ancestors(const json_t *parts);

#endif
