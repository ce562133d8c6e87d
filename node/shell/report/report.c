/* Reports about the cluster as this node sees it. What a node tells of itself is report_info.c's.
 */
#include "node/shell/report/report.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/utf8.h"
#include "node/shell/node.h"
#include "ring/placement.h"

json_t *report_text(struct slice text)
{
    if (text.size == 0) {
        return json_string("");
    }
    if (utf8_is_valid(text) && memchr(text.data, '\0', text.size) == NULL) {
        return json_stringn_nocheck((const char *)text.data, text.size);
    }
    char *shown = strndup((const char *)text.data, text.size);
    if (shown == NULL) {
        return NULL;
    }
    utf8_hide(shown);
    json_t *made = json_string(shown);
    free(shown);
    return made;
}

static json_t *token_text(uint64_t token)
{
    char text[24];
    snprintf(text, sizeof text, "%" PRIu64, token);
    return json_string(text);
}

/* null where gossip has not brought it yet. */
static json_t *load_of(const struct node *node, uint16_t index)
{
    uint64_t bytes;
    return gossiper_load(node, index, &bytes) ? json_integer((json_int_t)bytes) : json_null();
}

/* Likewise. */
static json_t *version_of(const struct node *node, uint16_t index)
{
    const struct slice heard = gossiper_version(node, index);
    return heard.size == 0 ? json_null() : report_text(heard);
}

/* Signed: ahead of the others. null where gossip has not brought it yet. */
static json_t *clock_of(const struct node *node, uint16_t index)
{
    int64_t offset_ms;
    return gossiper_clock(node, index, &offset_ms) ? json_integer((json_int_t)offset_ms)
                                                   : json_null();
}

/* Gossip follows a node to a new address, and uses UDP. Requests need TCP to the ring's address. */
static enum gossiper_view view_of(const struct node *node, uint16_t index)
{
    const enum gossiper_view view = gossiper_view_of(node, index);
    return view == VIEW_UP && peer_is_unreachable(node, index) ? VIEW_DOWN : view;
}

json_t *report_node(const struct node *node, uint16_t index)
{
    const struct topology *topology = node->topology;
    const struct topology_node *what = &topology->nodes[index];
    char address[ADDRESS_TEXT_BYTES];
    char host_id[ID_TEXT_BYTES];
    struct hinted hinted;
    core_hinted_get(node->core, index, &hinted);
    address_format(node_address(node, index), address);
    id_to_text(&what->host_id, host_id);
    return json_pack(
        "{s:o, s:s, s:s, s:o, s:o, s:s, s:b, s:b, s:i, s:o, s:f, s:o, s:o, s:b, s:b, s:b, s:b, "
        "s:b, s:I}",
        "name", report_text(what->name), "address", address, "host_id", host_id, "datacenter",
        report_text(topology->datacenters[what->datacenter].name), "rack",
        report_text(topology->racks[what->rack].name), "state",
        gossiper_view_name(view_of(node, index)), "is_self", index == node->self, "connected",
        index == node->self || peer_is_ready(node, index), "tokens", (int)what->token_count,
        "load_bytes", load_of(node, index), "owns", placement_ownership_effective(topology, index),
        "version", version_of(node, index), "clock_offset_ms", clock_of(node, index), "clock_wrong",
        gossiper_stands_aside(node, index), "disk_full", gossiper_disk_is_full(node, index),
        "rebuilding", gossiper_is_rebuilding(node, index), "joining", topology_node_joins(what),
        "leaving", member_is_going(what->state) && !what->goes_on, "hints",
        (json_int_t)hinted.messages);
}

/* Operators look for names, not for the order of host ids. */
static int place_compare(const void *a, const void *b, void *context)
{
    const struct topology *topology = context;
    const struct topology_node *left = &topology->nodes[*(const uint16_t *)a];
    const struct topology_node *right = &topology->nodes[*(const uint16_t *)b];
    if (left->datacenter != right->datacenter) {
        return left->datacenter < right->datacenter ? -1 : 1;
    }
    return slice_compare(left->name, right->name);
}

static json_t *nodes_report(const struct node *node)
{
    uint16_t order[NODES_MAX];
    uint16_t count = node->topology->node_count;
    json_t *nodes = json_array();
    for (uint16_t i = 0; i < count; i++) {
        order[i] = i;
    }
    qsort_r(order, count, sizeof *order, place_compare, node->topology);
    for (uint16_t i = 0; i < count; i++) {
        json_array_append_new(nodes, report_node(node, order[i]));
    }
    return nodes;
}

json_t *report_status(const struct node *node)
{
    const struct topology *topology = node->topology;
    return json_pack("{s:o, s:o, s:o, s:I, s:o}", "cluster", report_text(topology->cluster_name),
                     "keyspace", report_text(topology->keyspaces[0].name), "node",
                     report_text(topology->nodes[node->self].name), "topology_version",
                     (json_int_t)topology->version, "nodes", nodes_report(node));
}

static json_t *replica_names(const struct topology *topology, const struct replica_set *replicas)
{
    json_t *names = json_array();
    for (unsigned i = 0; i < replicas->count; i++) {
        json_array_append_new(names, report_text(topology->nodes[replicas->node[i]].name));
    }
    return names;
}

json_t *report_ring(const struct node *node, const struct topology_keyspace *keyspace)
{
    const struct topology *topology = topology_of_keyspace(node->topology, keyspace->number);
    json_t *ranges = json_array();
    for (uint32_t i = 0; i < placement_range_count(topology); i++) {
        struct ring_range range = placement_range(topology, i);
        json_array_append_new(ranges,
                              json_pack("{s:o, s:o, s:o}", "token", token_text(range.up_to), "node",
                                        report_text(topology->nodes[range.owner].name), "replicas",
                                        replica_names(topology, range.replicas)));
    }
    return json_pack("{s:o, s:o, s:o, s:o}", "cluster", report_text(topology->cluster_name),
                     "keyspace", report_text(keyspace->name), "nodes", nodes_report(node), "ranges",
                     ranges);
}

static json_t *rack_names(const struct topology *topology, uint8_t datacenter)
{
    json_t *names = json_array();
    for (uint16_t i = 0; i < topology->rack_count; i++) {
        if (topology->racks[i].datacenter == datacenter) {
            json_array_append_new(names, report_text(topology->racks[i].name));
        }
    }
    return names;
}

static json_t *datacenters_report(const struct topology *topology)
{
    json_t *datacenters = json_array();
    for (uint8_t i = 0; i < topology->datacenter_count; i++) {
        const struct topology_datacenter *datacenter = &topology->datacenters[i];
        json_array_append_new(
            datacenters, json_pack("{s:o, s:i, s:i, s:o}", "name", report_text(datacenter->name),
                                   "factor", (int)datacenter->factor, "nodes",
                                   (int)datacenter->node_count, "racks", rack_names(topology, i)));
    }
    return datacenters;
}

json_t *report_keyspace(const struct topology *topology, const struct topology_keyspace *keyspace)
{
    json_t *replication = json_object();
    topology = topology_of_keyspace(topology, keyspace->number);
    for (uint8_t i = 0; i < topology->datacenter_count; i++) {
        json_object_set_new(replication, (const char *)topology->datacenters[i].name.data,
                            json_integer(topology->datacenters[i].factor));
    }
    return json_pack("{s:o, s:i, s:b, s:o, s:b, s:s, s:s, s:I}", "name",
                     report_text(keyspace->name), "number", (int)keyspace->number, "default",
                     (int)(keyspace->number == 0), "replication", replication, "own_replication",
                     (int)(keyspace->factor_count > 0), "read_consistency",
                     consistency_name(keyspace->read_consistency), "write_consistency",
                     consistency_name(keyspace->write_consistency), "retention_s",
                     (json_int_t)keyspace->retention_s);
}

json_t *report_keyspaces(const struct topology *topology)
{
    json_t *keyspaces = json_array();
    for (uint16_t i = 0; i < topology->keyspace_count; i++) {
        json_array_append_new(keyspaces, report_keyspace(topology, &topology->keyspaces[i]));
    }
    return keyspaces;
}

static json_t *versions_report(const struct node *node)
{
    json_t *versions = json_object();
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        json_t *heard = version_of(node, i);
        const char *version = json_string_value(heard);
        if (version == NULL) {
            continue;
        }
        if (json_object_get(versions, version) == NULL) {
            json_object_set_new(versions, version, json_array());
        }
        json_array_append_new(json_object_get(versions, version),
                              report_text(node->topology->nodes[i].name));
        json_decref(heard);
    }
    return versions;
}

bool report_is_up(const struct node *node, uint16_t index)
{
    const enum gossiper_view view = view_of(node, index);
    return view == VIEW_UP || view == VIEW_SUSPECT;
}

static int live_count(const struct node *node)
{
    int live = 0;
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        live += report_is_up(node, i);
    }
    return live;
}

json_t *report_live(const struct node *node)
{
    int live = live_count(node);
    int rebuilding = 0;
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        rebuilding += gossiper_is_rebuilding(node, i);
    }
    return json_pack("{s:i, s:i, s:i}", "live", live, "down", node->topology->node_count - live,
                     "rebuilding", rebuilding);
}

json_t *report_describecluster(const struct node *node)
{
    const struct topology *topology = node->topology;
    int live = live_count(node);
    return json_pack(
        "{s:o, s:I, s:o, s:o, s:o, s:i, s:i, s:o}", "cluster", report_text(topology->cluster_name),
        "topology_version", (json_int_t)topology->version, "keyspace",
        report_keyspace(topology, topology->keyspaces), "keyspaces", report_keyspaces(topology),
        "datacenters", datacenters_report(topology), "live", live, "down",
        topology->node_count - live, "versions", versions_report(node));
}

json_t *report_endpoints(const struct node *node, enum partition_kind kind, const char *name,
                         const struct id *id)
{
    const struct topology *topology = node->topology;
    uint64_t token = token_of_partition(kind, id);
    const struct replica_set *replicas = placement_replicas(topology, token);
    char id_text[ID_TEXT_BYTES];
    json_t *nodes = json_array();
    id_to_text(id, id_text);
    for (unsigned i = 0; i < replicas->count; i++) {
        json_array_append_new(nodes, report_node(node, replicas->node[i]));
    }
    return json_pack("{s:s, s:s, s:s, s:o, s:o}", "kind",
                     kind == PARTITION_USER ? "user" : "conversation", "name", name, "id", id_text,
                     "token", token_text(token), "replicas", nodes);
}
