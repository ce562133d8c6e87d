#include "node/shell/backup/coverage.h"

#include <stdlib.h>
#include <string.h>

#include "base/assert.h"
#include "node/shell/ring/cluster.h"
#include "node/shell/storage/ring_record.h"
#include "ring/placement.h"

static const char *text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? "" : text;
}

bool coverage_rings_match(const json_t *record, const json_t *other)
{
    return strcmp(text_of(record, "tokens"), text_of(other, "tokens")) == 0 &&
           strcmp(text_of(json_object_get(record, "ring"), "document"),
                  text_of(json_object_get(other, "ring"), "document")) == 0;
}

/* Addresses do not affect the placement, but must differ. */
static void founders_read(const json_t *record, struct config *config)
{
    for (uint32_t i = 0; i < config->node_count; i++) {
        const json_t *node = json_array_get(json_object_get(record, "nodes"), i);
        config->nodes[i] =
            (struct config_node){.name = text_of(node, "name"),
                                 .address = {.host = "founder", .port = (uint16_t)(i + 1)},
                                 .datacenter = text_of(node, "datacenter"),
                                 .rack = text_of(node, "rack")};
    }
    config->node_name = config->nodes[0].name;
    const char *datacenter;
    json_t *factor;
    json_object_foreach(json_object_get(record, "replication"), datacenter, factor)
    {
        COLUMBA_ASSERT(config->factor_count < DATACENTERS_MAX);
        config->factors[config->factor_count] =
            (struct config_factor){datacenter, (uint32_t)json_integer_value(factor)};
        config->factor_count++;
    }
}

/* A ring that has never changed has no document. Its tokens follow from the list of its nodes, and
 * the record has their hash. */
static enum columba_error founding_ring_create(const json_t *record, struct topology **out_ring)
{
    const size_t count = json_array_size(json_object_get(record, "nodes"));
    const json_int_t tokens = json_integer_value(json_object_get(record, "num_tokens"));
    if (count == 0 || count > NODES_MAX || tokens < 1 || tokens > TOKENS_PER_NODE_MAX ||
        json_object_size(json_object_get(record, "replication")) > DATACENTERS_MAX) {
        return ERR_CORRUPT;
    }
    struct config_factor factors[DATACENTERS_MAX];
    struct config config = {.cluster_name = text_of(record, "cluster"),
                            .keyspace_name = text_of(record, "keyspace"),
                            .num_tokens = (uint64_t)tokens,
                            .nodes = calloc(count, sizeof(struct config_node)),
                            .node_count = (uint32_t)count,
                            .factors = factors};
    if (config.nodes == NULL) {
        return ERR_NO_MEMORY;
    }
    founders_read(record, &config);
    struct cluster cluster;
    char text[CONFIG_PROBLEM_BYTES];
    const enum columba_error error = cluster_init(&cluster, &config, slice_of(NULL, 0), text);
    free(config.nodes);
    if (error != COLUMBA_OK) {
        return error;
    }
    id_to_text(&cluster.tokens_id, text);
    const bool is_same = strcmp(text, text_of(record, "tokens")) == 0;
    if (is_same) {
        *out_ring = cluster.topology;
        cluster.topology = NULL;
    }
    cluster_clear(&cluster);
    return is_same ? COLUMBA_OK : ERR_CORRUPT;
}

enum columba_error coverage_ring_create(const json_t *record, struct topology **out_ring)
{
    struct ring_record stored = {0};
    struct topology *ring = NULL;
    char text[CONFIG_PROBLEM_BYTES];
    enum columba_error error = ring_record_take(record, &stored);
    if (error == COLUMBA_OK) {
        error = stored.document.size == 0 ? founding_ring_create(record, &ring)
                                          : cluster_topology(stored.document, &ring, text);
    }
    ring_record_clear(&stored);
    if (error != COLUMBA_OK) {
        return error;
    }
    *out_ring = ring;
    return COLUMBA_OK;
}

static bool range_has_quorums(const struct topology *ring, const struct replica_set *replicas,
                              const bool *is_missing)
{
    unsigned missing[DATACENTERS_MAX] = {0};
    COLUMBA_ASSERT(replicas->settled == replicas->count);
    for (unsigned i = 0; i < replicas->count; i++) {
        const uint8_t datacenter = ring->nodes[replicas->node[i]].datacenter;
        missing[datacenter] += is_missing[replicas->node[i]];
        if (2 * missing[datacenter] >= ring->datacenters[datacenter].factor) {
            return false;
        }
    }
    return true;
}

bool coverage_has_quorums(const struct topology *ring, uint16_t keyspace, const json_t *missing)
{
    COLUMBA_ASSERT(!ring->is_changing);
    bool is_missing[NODES_MAX] = {false};
    for (size_t i = 0; i < json_array_size(missing); i++) {
        const json_t *name = json_array_get(missing, i);
        const uint16_t node = topology_node_by_name(
            ring, slice_of(json_string_value(name), json_string_length(name)));
        if (node == TOPOLOGY_NODE_NONE) {
            return false;
        }
        is_missing[node] = true;
    }
    const struct topology *variant = topology_of_keyspace(ring, keyspace);
    for (uint32_t i = 0; i < placement_range_count(variant); i++) {
        if (!range_has_quorums(variant, placement_range(variant, i).replicas, is_missing)) {
            return false;
        }
    }
    return true;
}
