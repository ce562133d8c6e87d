#include "node/shell/net/ready_watch.h"

#include "node/shell/node.h"
#include "node/shell/os/readiness.h"

void ready_watch_open(struct node *node, int *socket)
{
    node->ready = (struct ready_watch){socket, node_now_ms(node) + READY_WAIT_MS};
}

/* It cannot be reached, or it counts this node as a replica again and its clock was heard. */
static bool has_met(const struct node *node, uint16_t index)
{
    if (!peer_is_ready(node, index)) {
        return node->peers[index].is_asked;
    }
    const struct id *host = &node->topology->nodes[index].host_id;
    int64_t offset_ms;
    return connections_of_node(node, index) > 0 && gossiper_view_of(node, index) == VIEW_UP &&
           (node->clock_watch.is_confirmed ||
            gossip_clock_of(node->gossiper.gossip, host, &offset_ms));
}

bool ready_has_met_peers(const struct node *node)
{
    const bool is_late = node_now_ms(node) >= node->ready.latest_ms;
    for (uint16_t i = 0; i < node->topology->node_count && !is_late; i++) {
        if (i != node->self && !has_met(node, i)) {
            return false;
        }
    }
    return true;
}

void ready_look(struct node *node)
{
    int *socket = node->ready.socket;
    if (socket != NULL && *socket >= 0 && node->mode == NODE_NORMAL && ready_has_met_peers(node)) {
        readiness_report(socket);
    }
}
