#include "node/shell/net/greeting.h"

#include <stdlib.h>

#include "node/shell/node.h"
#include "node/upgrade/raise.h"

struct message greeting_hello(const struct node *node)
{
    const struct protocol_range spoken = upgrade_node_protocols(&node->directory.formats);
    return (struct message){
        .type = MESSAGE_HELLO,
        .hello = {.protocol_min = node->directory.is_admitted ? spoken.min : RAISE_PROBE_PROTOCOL,
                  .protocol_max = spoken.max,
                  .role = ROLE_NODE,
                  .cluster_name = node->topology->cluster_name,
                  .host_id = node->topology->nodes[node->self].host_id,
                  .software = slice_of_text(NODE_SOFTWARE),
                  .features = node->ring.keeper.newer != 0 ? HELLO_HAS_NEXT_RING : 0,
                  .directory_id = node->directory.identity.id,
                  .accepts_loss = node->directory.identity.accepts_loss,
                  .topology_version = node->topology->version},
    };
}

struct message greeting_welcome(const struct node *node, const struct topology_keyspace *keyspace,
                                uint32_t protocol, bool is_to_node)
{
    const struct topology *topology = node->topology;
    return (struct message){
        .type = MESSAGE_WELCOME,
        .welcome =
            {.protocol = protocol,
             .protocol_max = PROTOCOL_VERSION_MAX,
             .host_id = topology->nodes[node->self].host_id,
             .cluster_name = topology->cluster_name,
             .software = slice_of_text(NODE_SOFTWARE),
             .features = node->clock_watch.knows_time ? 0 : WELCOME_LACKS_TIME,
             .unix_ms = clock_watch_unix_ms(node),
             .topology_version = topology->version,
             .nodes = node->greeting.nodes,
             .node_count = topology->node_count,
             .keyspace = keyspace->name,
             .factors =
                 node->greeting.factors[topology_of_keyspace(topology, keyspace->number)->variant],
             .factor_count = topology->datacenter_count,
             .read_consistency = keyspace->read_consistency,
             .write_consistency = keyspace->write_consistency,
             .fanout_members_max = (uint32_t)node->config->fanout_members_max,
             .directory_id = node->directory.identity.id,
             .accepts_loss = node->directory.identity.accepts_loss,
             .document = is_to_node ? node->ring.record.document : slice_of(NULL, 0),
             .keyspace_number = keyspace->number,
             .revoked_nodes = is_to_node ? slice_of(NULL, 0)
                                         : revoked_nodes_bytes(&node->passport.revoked_nodes)},
    };
}

void greeting_shorten(const struct node *node, const struct message_hello *hello,
                      struct message_welcome *welcome)
{
    const uint64_t ahead = (hello->features & HELLO_HAS_NEXT_RING) != 0 ? 1 : 0;
    welcome->nodes = &node->greeting.nodes[node->self];
    welcome->node_count = 1;
    if (hello->topology_version + ahead >= node->topology->version) {
        welcome->document = slice_of(NULL, 0);
    }
}

void greeting_addresses_set(struct node *node)
{
    /* Every node needs an address of its own. Connecting to this one fails without a packet. */
    static const char unknown[] = "255.255.255.255";
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        const struct address *address = address_book_get(node, i);
        node->greeting.nodes[i].address = slice_of_text(address != NULL ? address->host : unknown);
        node->greeting.nodes[i].port = address != NULL ? address->port : i + 1u;
    }
}

enum columba_error greeting_prepare(struct node *node)
{
    const struct topology *topology = node->topology;
    node->greeting.nodes = calloc(topology->node_count, sizeof *node->greeting.nodes);
    if (node->greeting.nodes == NULL) {
        return ERR_NO_MEMORY;
    }
    for (uint16_t i = 0; i < topology->node_count; i++) {
        const struct topology_node *from = &topology->nodes[i];
        /* Clients ask who has it now: where it moves from and to is the nodes' affair. */
        const uint64_t since = from->other_count > 0 ? 0 : from->since;
        node->greeting.nodes[i] = (struct message_node){
            .host_id = from->host_id,
            .name = from->name,
            .address = from->address,
            .port = from->port,
            .datacenter = topology->datacenters[from->datacenter].name,
            .rack = topology->racks[from->rack].name,
            .tokens = from->tokens,
            .token_count = from->token_count,
            .state = from->state,
            .since = since,
        };
    }
    for (uint8_t variant = 0; variant < topology->variants->count; variant++) {
        const struct topology_datacenter *datacenters =
            topology->variants->of[variant]->datacenters;
        for (uint8_t i = 0; i < topology->datacenter_count; i++) {
            node->greeting.factors[variant][i] = (struct message_factor){
                .datacenter = datacenters[i].name, .factor = datacenters[i].factor};
        }
    }
    return COLUMBA_OK;
}

void greeting_clear(struct node *node)
{
    free(node->greeting.nodes);
}
