#include "node/shell/topology/upgrade_watch.h"

#include "node/shell/net/negotiation.h"
#include "node/shell/node.h"

static struct upgrade_view view_of(const struct node *node, uint16_t index)
{
    struct formats formats;
    if (index == node->self) {
        return (struct upgrade_view){true, true, node->directory.formats};
    }
    if (!gossiper_formats(node, index, &formats)) {
        return (struct upgrade_view){.is_heard = false};
    }
    const struct peer *peer = &node->peers[index];
    return upgrade_view_of(formats, peer->is_alive,
                           peer_is_ready(node, index) ? peer->protocol_max : 0);
}

void upgrade_views(const struct node *node, struct upgrade_view *out_views)
{
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        out_views[i] = view_of(node, i);
    }
}

void upgrade_look(struct node *node)
{
    struct upgrade_view views[NODES_MAX];
    const struct formats own = node->directory.formats;
    if (node->mode != NODE_NORMAL || own.active == own.supported) {
        return;
    }
    const uint32_t others = node->topology->node_count - 1u;
    upgrade_views(node, views);
    views[node->self] = views[others];
    (void)negotiation_formats_set(node, upgrade_next(own, views, others));
}
