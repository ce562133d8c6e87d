#include "node/shell/topology/ring_absence.h"

#include "base/assert.h"
#include "node/shell/node.h"
#include "ring/document.h"
#include "ring/placement.h"
#include "ring/token.h"

const struct replica_set *ring_document_replicas(const struct topology *topology)
{
    static const struct id document = DOCUMENT_REGISTER;
    return placement_replicas(topology, token_of_partition(PARTITION_REGISTER, &document));
}

bool ring_member_is_down(const struct node *node, const struct member_view *views, uint16_t index)
{
    COLUMBA_ASSERT(index < node->topology->node_count);
    const uint64_t since_ms = node->ring.keeper.away_ms[index];
    return !views[index].is_there && since_ms != 0 &&
           node_now_ms(node) >= since_ms + KEEPER_GONE_MS;
}

static bool lacks_quorum(const struct node *node, const struct member_view *views,
                         bool counts_rebuilding)
{
    const struct replica_set *replicas = ring_document_replicas(node->topology);
    unsigned usable = 0;
    for (unsigned i = 0; i < replicas->settled; i++) {
        const uint16_t index = replicas->node[i];
        const bool counts = counts_rebuilding || !gossiper_is_rebuilding(node, index);
        usable += counts && !ring_member_is_down(node, views, index) ? 1 : 0;
    }
    return usable <= replicas->settled / 2u;
}

bool ring_quorum_is_down(const struct node *node, const struct member_view *views)
{
    return lacks_quorum(node, views, true);
}

bool ring_quorum_needs_rebuild(const struct node *node, const struct member_view *views)
{
    return lacks_quorum(node, views, false);
}
