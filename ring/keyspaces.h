/*
 * Which keyspaces there are, and how they change (ring_change.h): each gets a number that none had
 * before. So what is left anywhere of one that was dropped, on a disk, in a hint or in a backup, is
 * nobody's, whatever a later one is called.
 */
#ifndef COLUMBA_RING_KEYSPACES_H
#define COLUMBA_RING_KEYSPACES_H

#include "ring/ring_change.h"

/* Of a change of the kind ALTER or KEYSPACE_…; `spec` is the next version of `now`. ERR_INVALID:
 * out_problem says why not. */
enum columba_error keyspaces_change(const struct topology *now, const struct ring_change *change,
                                    struct arena *arena, struct topology_spec *spec,
                                    struct topology_problem *out_problem);

/* "there is no keyspace …", with the names of those that there are. */
void keyspaces_name_all(const struct topology *topology, struct slice unknown,
                        struct topology_problem *out_text);

static inline bool keyspace_awaits_reclaim(const struct topology_keyspace *keyspace)
{
    return keyspace->reused_ms != 0 && keyspace->reclaimed_ms == 0;
}

#endif
