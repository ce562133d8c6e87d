/*
 * A node's predecessor: an earlier node of the same name, and therefore of the same host id.
 *
 * When a name is used again, the ring keeps the entry of the node that left under a derived id and
 * name. Earlier releases read that as any other node that has left. The entry's version tells the
 * two nodes apart: the new one has never had an older ring, and the predecessor never gets a newer.
 */
#ifndef COLUMBA_RING_PREDECESSOR_H
#define COLUMBA_RING_PREDECESSOR_H

#include "ring/topology.h"

/* The id of the predecessor's entry. Its name is this id as text. */
struct id predecessor_id(const struct id *host_id);
bool predecessor_is_entry(const struct topology_left *left);
/* Whether a node with this host id, whose ring has `version`, has left and has a successor. */
bool predecessor_matches(const struct topology *topology, const struct id *host_id,
                         uint64_t version);

#endif
