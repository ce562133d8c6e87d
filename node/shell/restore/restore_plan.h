/*
 * Which ranges a node restores, and from which parts of the backup.
 *
 * A range comes from the nodes that are its replicas on any version of the ring that the backup
 * has. Other nodes may have stale rows of it that await cleanup. If one of those rings cannot be
 * reconstructed, every part is searched.
 */
#ifndef COLUMBA_NODE_SHELL_RESTORE_PLAN_H
#define COLUMBA_NODE_SHELL_RESTORE_PLAN_H

#include "node/shell/backup/backup_set.h"
#include "ring/topology.h"

/* Both ends are included. The same parts hold all of its tokens. */
struct restore_range {
    uint64_t first;
    uint64_t last;
};

struct restore_plan {
    struct topology **old_rings;
    size_t ring_count;
    bool lacks_ring;
    bool spans_rings;
    struct restore_range *ranges; /* ascending */
    size_t count;
};

/* `newest` is the newest ring document that was seen anywhere in the backup, or empty.
 * False: no memory; it must be cleared all the same. */
bool restore_plan_init(struct restore_plan *plan, const struct backup_set *set, struct slice newest,
                       const struct topology *new_ring, uint16_t self);
bool restore_plan_holds(const struct restore_plan *plan, const json_t *member, uint64_t token);
/* Whether the member holds any of the ranges. */
bool restore_plan_needs(const struct restore_plan *plan, const json_t *member);
void restore_plan_clear(struct restore_plan *plan);

#endif
