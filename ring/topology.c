/*
 * Building a topology: check, order, compare neighbours for doubles, copy, place. Everything kept
 * lies in one arena that dies with the topology; what is only needed meanwhile in another.
 */
#include "ring/topology.h"

#include "base/arena.h"
#include "base/list.h"
#include "base/sort.h"
#include "ring/moving.h"
#include "ring/problem.h"
#include "ring/ring.h"
#include "ring/token.h"
#include "ring/topology_check.h"

/* The largest topology: 262,144 tokens, each in its node's list, the ring and the list that is
 * sorted, with its replicas; and 1,024 nodes with names of 64 bytes. Each variant has
 * the replicas once more. */
#define TOPOLOGY_MEMORY_MAX_BYTES (TOPOLOGY_VARIANTS_MAX * 32u * MIB)

_Static_assert((uint64_t)NODES_MAX *TOKENS_PER_NODE_MAX *(16 + sizeof(uint16_t) +
                                                          sizeof(struct replica_set)) +
                       (uint64_t)NODES_MAX * (sizeof(struct topology_node) + 512) + MIB <
                   TOPOLOGY_MEMORY_MAX_BYTES / TOPOLOGY_VARIANTS_MAX,
               "the largest topology fits");

struct topology_block {
    struct memory *memory;
    struct arena arena;
    struct topology topology;
};

/* A node on its way from the spec into the topology. */
struct build_node {
    const struct topology_node_spec *spec;
    uint16_t node; /* its index, once they are in order */
    uint16_t rack;
    uint8_t datacenter;
};

struct owned_token {
    uint64_t token;
    uint16_t node;
};

struct build {
    const struct topology_spec *spec;
    struct topology_problem *problem;
    struct arena *kept;
    struct arena scratch;
    struct topology *topology;
    struct build_node *entries;
    struct topology_node *nodes;
    struct topology_rack *racks;
    struct topology_datacenter *datacenters;
    struct topology_keyspace *keyspaces;
    struct topology_variants *variants;
    uint32_t member_count; /* of the entries; behind them are those that have left */
};

static int by_host(const void *a, const void *b)
{
    const struct build_node *left = a, *right = b;
    return id_compare(&left->spec->host_id, &right->spec->host_id);
}

static int by_name(const void *a, const void *b)
{
    const struct build_node *left = a, *right = b;
    return slice_compare(left->spec->name, right->spec->name);
}

static bool has_left(const struct build_node *entry)
{
    return entry->spec->state == MEMBER_LEFT;
}

static int by_membership(const void *a, const void *b)
{
    int order = (int)has_left(a) - (int)has_left(b);
    return order != 0 ? order : by_host(a, b);
}

static int by_address(const void *a, const void *b)
{
    const struct build_node *left = a, *right = b;
    int order = slice_compare(left->spec->address, right->spec->address);
    return order != 0
               ? order
               : (left->spec->port > right->spec->port) - (left->spec->port < right->spec->port);
}

static int by_place(const void *a, const void *b)
{
    const struct build_node *left = a, *right = b;
    int order = slice_compare(left->spec->datacenter, right->spec->datacenter);
    return order != 0 ? order : slice_compare(left->spec->rack, right->spec->rack);
}

static int by_token(const void *a, const void *b)
{
    const struct owned_token *left = a, *right = b;
    if (left->token != right->token) {
        return left->token < right->token ? -1 : 1;
    }
    return (left->node > right->node) - (left->node < right->node);
}

static int by_number(const void *a, const void *b)
{
    uint64_t left = *(const uint64_t *)a, right = *(const uint64_t *)b;
    return (left > right) - (left < right);
}

static enum columba_error keep_text(struct build *build, struct slice text, struct slice *out_copy)
{
    uint8_t *copy = arena_allocate(build->kept, text.size + 1);
    if (copy == NULL) {
        return ERR_NO_MEMORY;
    }
    memcpy(copy, text.data, text.size);
    copy[text.size] = '\0';
    *out_copy = slice_of(copy, text.size);
    return COLUMBA_OK;
}

static enum columba_error find_doubles(struct build *build, uint32_t count, sort_compare *compare,
                                       const char *what)
{
    sort_heap(build->entries, count, sizeof(*build->entries), compare);
    for (uint32_t i = 1; i < count; i++) {
        if (compare(&build->entries[i - 1], &build->entries[i]) == 0) {
            const struct topology_node_spec *one = build->entries[i - 1].spec;
            const struct topology_node_spec *other = build->entries[i].spec;
            bool in_order = one < other;
            return problem_about_both(build->problem, "nodes", in_order ? one->name : other->name,
                                      in_order ? other->name : one->name, what);
        }
    }
    return COLUMBA_OK;
}

static enum columba_error entries_make(struct build *build)
{
    const uint32_t count = build->spec->node_count;
    build->entries = arena_allocate_zero(&build->scratch, count * sizeof(*build->entries));
    if (build->entries == NULL) {
        return ERR_NO_MEMORY;
    }
    for (uint32_t i = 0; i < count; i++) {
        build->entries[i].spec = &build->spec->nodes[i];
        build->member_count += build->spec->nodes[i].state == MEMBER_LEFT ? 0 : 1;
    }
    enum columba_error error = find_doubles(build, count, by_name, "have the same name");
    if (error == COLUMBA_OK) {
        error = find_doubles(build, count, by_host, "have the same host id");
    }
    sort_heap(build->entries, count, sizeof(*build->entries), by_membership);
    if (error == COLUMBA_OK) {
        error =
            find_doubles(build, build->member_count, by_address, "have the same address and port");
    }
    sort_heap(build->entries, build->member_count, sizeof(*build->entries), by_host);
    for (uint32_t i = 0; i < count; i++) {
        build->entries[i].node = (uint16_t)i;
    }
    return error;
}

/* They change, or have done so with this version. */
static bool factors_move(const struct topology_spec *spec)
{
    const struct topology_keyspace_spec *keyspace = &spec->keyspace;
    return keyspace->is_changing || (keyspace->since != 0 && keyspace->since == spec->version);
}

static enum columba_error datacenter_add(struct build *build, struct slice name)
{
    struct topology *topology = build->topology;
    if (topology->datacenter_count == DATACENTERS_MAX) {
        return problem_about(build->problem, "cluster", build->spec->cluster_name,
                             "has more than 8 data centres");
    }
    return keep_text(build, name, &build->datacenters[topology->datacenter_count++].name);
}

static enum columba_error rack_add(struct build *build, struct slice name)
{
    struct topology *topology = build->topology;
    if (topology->rack_count == RACKS_MAX) {
        return problem_about(build->problem, "cluster", build->spec->cluster_name,
                             "has more than 256 racks");
    }
    uint8_t datacenter = (uint8_t)(topology->datacenter_count - 1);
    struct topology_rack *rack = &build->racks[topology->rack_count++];
    rack->datacenter = datacenter;
    build->datacenters[datacenter].rack_count++;
    return keep_text(build, name, &rack->name);
}

/* Data centres and racks, with every entry's place among them. */
static enum columba_error places_make(struct build *build)
{
    struct topology *topology = build->topology;
    build->racks = arena_allocate_zero(build->kept, RACKS_MAX * sizeof(*build->racks));
    build->datacenters =
        arena_allocate_zero(build->kept, DATACENTERS_MAX * sizeof(*build->datacenters));
    if (build->racks == NULL || build->datacenters == NULL) {
        return ERR_NO_MEMORY;
    }
    sort_heap(build->entries, build->member_count, sizeof(*build->entries), by_place);
    for (uint32_t i = 0; i < build->member_count; i++) {
        struct build_node *entry = &build->entries[i];
        enum columba_error error = COLUMBA_OK;
        bool is_new_datacenter =
            i == 0 || !slice_equal(entry->spec->datacenter, entry[-1].spec->datacenter);
        if (is_new_datacenter) {
            error = datacenter_add(build, entry->spec->datacenter);
        }
        if (error == COLUMBA_OK && (is_new_datacenter || by_place(entry - 1, entry) != 0)) {
            error = rack_add(build, entry->spec->rack);
        }
        if (error != COLUMBA_OK) {
            return error;
        }
        entry->datacenter = (uint8_t)(topology->datacenter_count - 1);
        entry->rack = (uint16_t)(topology->rack_count - 1);
        build->datacenters[entry->datacenter].node_count++;
        build->racks[entry->rack].node_count++;
    }
    topology->racks = build->racks;
    topology->datacenters = build->datacenters;
    return COLUMBA_OK;
}

/* Into `datacenters`, which are the topology's. */
static enum columba_error factors_set(struct build *build, struct topology *topology,
                                      struct topology_datacenter *datacenters,
                                      const struct topology_factor_spec *factors, uint32_t count)
{
    topology->factor_total = topology->other_factor_total = 0;
    for (uint8_t i = 0; i < topology->datacenter_count; i++) {
        datacenters[i].factor = datacenters[i].other_factor = 0;
    }
    for (uint32_t i = 0; i < count; i++) {
        const uint8_t factor = (uint8_t)factors[i].factor;
        const uint8_t other = factors_move(build->spec) ? (uint8_t)factors[i].other : factor;
        const uint8_t index = topology_datacenter_by_name(topology, factors[i].datacenter);
        if (index != TOPOLOGY_DATACENTER_NONE) {
            datacenters[index].factor = factor;
            datacenters[index].other_factor = other;
        } else if (factor > 0 || other > 0) {
            return problem_about(build->problem, "data centre", factors[i].datacenter,
                                 "has a replication factor, but no node is in it");
        }
        topology->factor_total = (uint8_t)(topology->factor_total + factor);
        topology->other_factor_total = (uint8_t)(topology->other_factor_total + other);
    }
    return COLUMBA_OK;
}

static enum columba_error factors_make(struct build *build)
{
    const struct topology_keyspace_spec *keyspace = &build->spec->keyspace;
    return factors_set(build, build->topology, build->datacenters, keyspace->factors,
                       keyspace->factor_count);
}

/* In order. NULL: no memory. */
static const uint64_t *tokens_keep(struct build *build, const uint64_t *tokens, uint32_t count)
{
    uint64_t *copy = arena_allocate_array(build->kept, count + 1u, sizeof(*copy));
    if (copy != NULL && count > 0) {
        memcpy(copy, tokens, count * sizeof(*copy));
        sort_heap(copy, count, sizeof(*copy), by_number);
    }
    return copy;
}

static enum columba_error node_fill(struct build *build, const struct build_node *entry)
{
    const struct topology_node_spec *spec = entry->spec;
    struct topology_node *node = &build->nodes[entry->node];
    node->tokens = tokens_keep(build, spec->tokens, spec->token_count);
    node->others = tokens_keep(build, spec->others, spec->other_count);
    if (node->tokens == NULL || node->others == NULL ||
        keep_text(build, spec->name, &node->name) != COLUMBA_OK ||
        keep_text(build, spec->address, &node->address) != COLUMBA_OK) {
        return ERR_NO_MEMORY;
    }
    node->host_id = spec->host_id;
    node->token_count = spec->token_count;
    node->other_count = spec->other_count;
    node->is_moving = spec->is_moving;
    node->is_gone = spec->is_gone;
    node->goes_on = spec->goes_on;
    node->port = (uint16_t)spec->port;
    node->rack = entry->rack;
    node->datacenter = entry->datacenter;
    node->state = (uint8_t)spec->state;
    node->since = spec->since;
    return COLUMBA_OK;
}

/* A version either changes the ring or ends a change of it. */
static enum columba_error moving_note(struct build *build, const struct topology_node *node)
{
    struct topology *topology = build->topology;
    bool is_changing =
        node->state == MEMBER_JOINING || node->state == MEMBER_LEAVING || node->is_moving;
    if (node->other_count > 0 && node->since != topology->version) {
        return problem_about(build->problem, "node", node->name,
                             "has tokens left over from an earlier topology version");
    }
    topology->is_parting = topology->is_parting || node->state == MEMBER_PARTING || node->goes_on;
    if (!is_changing && (node->since == 0 || node->since != topology->version)) {
        return COLUMBA_OK;
    }
    if (topology->is_moving && topology->is_changing != is_changing) {
        return problem_about(build->problem, "node", node->name,
                             "is joining, leaving or moving while another change is finishing");
    }
    topology->is_moving = true;
    topology->is_changing = is_changing;
    return COLUMBA_OK;
}

static enum columba_error nodes_make(struct build *build)
{
    const uint32_t count = build->member_count;
    build->nodes = arena_allocate_zero(build->kept, count * sizeof(*build->nodes));
    if (build->nodes == NULL) {
        return ERR_NO_MEMORY;
    }
    for (uint32_t i = 0; i < count; i++) {
        enum columba_error error = node_fill(build, &build->entries[i]);
        if (error == COLUMBA_OK) {
            error = moving_note(build, &build->nodes[build->entries[i].node]);
        }
        if (error != COLUMBA_OK) {
            return error;
        }
    }
    build->topology->nodes = build->nodes;
    build->topology->node_count = (uint16_t)count;
    return COLUMBA_OK;
}

static enum columba_error left_make(struct build *build)
{
    const uint32_t count = build->spec->node_count - build->member_count;
    struct topology_left *left = arena_allocate_zero(build->kept, (count + 1) * sizeof(*left));
    if (left == NULL) {
        return ERR_NO_MEMORY;
    }
    for (uint32_t i = 0; i < count; i++) {
        const struct topology_node_spec *spec = build->entries[build->member_count + i].spec;
        left[i].host_id = spec->host_id;
        left[i].since = spec->since;
        if (keep_text(build, spec->name, &left[i].name) != COLUMBA_OK) {
            return ERR_NO_MEMORY;
        }
    }
    build->topology->left = left;
    build->topology->left_count = (uint16_t)count;
    return COLUMBA_OK;
}

static uint32_t tokens_collect(const struct topology *topology, struct owned_token *out_tokens)
{
    uint32_t count = 0;
    for (uint16_t i = 0; i < topology->node_count; i++) {
        const struct topology_node *node = &topology->nodes[i];
        for (uint32_t t = 0; t < node->token_count; t++) {
            out_tokens[count++] = (struct owned_token){node->tokens[t], i};
        }
        for (uint32_t t = 0; t < node->other_count; t++) {
            if (!tokens_have(node->tokens, node->token_count, node->others[t])) {
                out_tokens[count++] = (struct owned_token){node->others[t], i};
            }
        }
    }
    return count;
}

static enum columba_error ring_fill(struct build *build, const struct owned_token *tokens,
                                    struct topology_ring *ring)
{
    for (uint32_t i = 0; i < ring->count; i++) {
        if (i > 0 && tokens[i].token == tokens[i - 1].token) {
            problem_about_both(build->problem, "nodes", build->nodes[tokens[i - 1].node].name,
                               build->nodes[tokens[i].node].name, "have the same token ");
            problem_add_number(build->problem, tokens[i].token);
            return ERR_INVALID;
        }
        ring->tokens[i] = tokens[i].token;
        ring->owners[i] = tokens[i].node;
    }
    return COLUMBA_OK;
}

/* By the topology's factors, in a ring that has its tokens. */
static enum columba_error replicas_place(struct build *build, struct topology *topology,
                                         struct topology_ring *ring)
{
    uint8_t factors[DATACENTERS_MAX];
    topology->ring = ring;
    if (topology->is_moving) {
        return moving_place(topology, ring, build->kept, &build->scratch, build->problem);
    }
    for (uint8_t i = 0; i < topology->datacenter_count; i++) {
        factors[i] = topology->datacenters[i].factor;
    }
    return ring_place(topology, factors, ring, build->kept, &build->scratch) ? COLUMBA_OK
                                                                             : ERR_NO_MEMORY;
}

static enum columba_error ring_make(struct build *build)
{
    uint32_t count = 0;
    for (uint16_t i = 0; i < build->topology->node_count; i++) {
        count += build->topology->nodes[i].token_count + build->topology->nodes[i].other_count;
    }
    struct owned_token *tokens = arena_allocate_array(&build->scratch, count, sizeof(*tokens));
    struct topology_ring *ring = arena_allocate_zero(build->kept, sizeof(*ring));
    if (tokens == NULL || ring == NULL) {
        return ERR_NO_MEMORY;
    }
    ring->count = count = tokens_collect(build->topology, tokens);
    sort_heap(tokens, count, sizeof(*tokens), by_token);
    ring->tokens = arena_allocate_array(build->kept, count, sizeof(*ring->tokens));
    ring->owners = arena_allocate_array(build->kept, count, sizeof(*ring->owners));
    if (ring->tokens == NULL || ring->owners == NULL) {
        return ERR_NO_MEMORY;
    }
    enum columba_error error = ring_fill(build, tokens, ring);
    if (error != COLUMBA_OK) {
        return error;
    }
    return replicas_place(build, build->topology, ring);
}

/* ---- keyspaces ---- */

static bool are_factors_alike(const struct topology *a, const struct topology *b)
{
    bool are = true;
    for (uint8_t i = 0; i < a->datacenter_count && are; i++) {
        are = a->datacenters[i].factor == b->datacenters[i].factor &&
              a->datacenters[i].other_factor == b->datacenters[i].other_factor;
    }
    return are;
}

/* What the keyspace's own factors make of the cluster's topology. */
struct variant {
    struct topology topology;
    struct topology_datacenter datacenters[DATACENTERS_MAX];
    struct topology_ring ring;
    struct topology_factor_spec factors[DATACENTERS_MAX];
};

/* Keyspaces with the same factors share one. */
static enum columba_error variant_make(struct build *build, struct topology_keyspace *keyspace)
{
    struct topology_variants *variants = build->variants;
    struct variant *made = arena_allocate(build->kept, sizeof(*made));
    if (made == NULL) {
        return ERR_NO_MEMORY;
    }
    *made = (struct variant){.topology = *build->topology, .ring = *build->topology->ring};
    memcpy(made->datacenters, build->datacenters, sizeof(made->datacenters));
    made->topology.datacenters = made->datacenters;
    enum columba_error error = factors_set(build, &made->topology, made->datacenters,
                                           keyspace->factors, keyspace->factor_count);
    if (error != COLUMBA_OK) {
        return error;
    }
    topology_factors(&made->topology, made->factors);
    keyspace->factors = made->factors;
    keyspace->factor_count = made->topology.datacenter_count;
    uint8_t index = 0;
    while (index < variants->count && !are_factors_alike(variants->of[index], &made->topology)) {
        index++;
    }
    variants->by_stretch[token_stretch(keyspace->number)] = index;
    if (index < variants->count) {
        return COLUMBA_OK;
    }
    if (index == TOPOLOGY_VARIANTS_MAX) {
        return problem_about(build->problem, "keyspace", keyspace->name,
                             "would need a ninth distinct set of replication factors: use those of "
                             "another keyspace");
    }
    made->topology.variant = index;
    variants->of[variants->count++] = &made->topology;
    return replicas_place(build, &made->topology, &made->ring);
}
_Static_assert(TOPOLOGY_VARIANTS_MAX == 8, "the sentence above names it");

/* Last: each is a copy of all the rest. */
static enum columba_error variants_make(struct build *build)
{
    enum columba_error error = COLUMBA_OK;
    build->variants = arena_allocate_zero(build->kept, sizeof(*build->variants));
    if (build->variants == NULL) {
        return ERR_NO_MEMORY;
    }
    build->variants->of[build->variants->count++] = build->topology;
    build->topology->variants = build->variants;
    for (uint16_t i = 1; i < build->topology->keyspace_count && error == COLUMBA_OK; i++) {
        if (build->keyspaces[i].factor_count > 0) {
            error = variant_make(build, &build->keyspaces[i]);
        }
    }
    return error;
}

static enum columba_error keyspaces_make(struct build *build)
{
    const struct topology_spec *spec = build->spec;
    const uint32_t count = spec->other_count + 1;
    struct topology_keyspace *keyspaces =
        arena_allocate_array(build->kept, count, sizeof(*keyspaces));
    if (keyspaces == NULL) {
        return ERR_NO_MEMORY;
    }
    keyspaces[0] = (struct topology_keyspace){.name = spec->keyspace.name,
                                              .read_consistency = spec->keyspace.read_consistency,
                                              .write_consistency = spec->keyspace.write_consistency,
                                              .retention_s = spec->keyspace.retention_s};
    if (spec->other_count > 0) {
        memcpy(keyspaces + 1, spec->others, spec->other_count * sizeof(*keyspaces));
    }
    for (uint32_t i = 0; i < count; i++) {
        if (keep_text(build, keyspaces[i].name, &keyspaces[i].name) != COLUMBA_OK) {
            return ERR_NO_MEMORY;
        }
    }
    build->topology->keyspaces = build->keyspaces = keyspaces;
    build->topology->keyspace_count = (uint16_t)count;
    build->topology->keyspace_last = spec->keyspace_last;
    return COLUMBA_OK;
}

static enum columba_error names_keep(struct build *build)
{
    struct topology *topology = build->topology;
    const struct topology_spec *spec = build->spec;
    topology->version = spec->version;
    topology->factors_since = spec->keyspace.since;
    topology->are_factors_changing = spec->keyspace.is_changing;
    topology->is_changing = spec->keyspace.is_changing;
    topology->is_moving = factors_move(spec);
    enum columba_error error = keep_text(build, spec->cluster_name, &topology->cluster_name);
    return error != COLUMBA_OK ? error : keyspaces_make(build);
}

static enum columba_error build_run(struct build *build)
{
    static enum columba_error (*const steps[])(struct build *) = {
        names_keep, entries_make, places_make, factors_make,
        nodes_make, left_make,    ring_make,   variants_make,
    };
    enum columba_error error = topology_check(build->spec, build->problem);
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]) && error == COLUMBA_OK; i++) {
        error = steps[i](build);
    }
    return error;
}

enum columba_error topology_create(struct memory *memory, const struct topology_spec *spec,
                                   struct topology **out_topology,
                                   struct topology_problem *out_problem)
{
    struct topology_problem unread;
    struct topology_block *block = memory_allocate_zero(memory, sizeof(*block));
    if (block == NULL) {
        return ERR_NO_MEMORY;
    }
    block->memory = memory;
    arena_init(&block->arena, memory, TOPOLOGY_MEMORY_MAX_BYTES);
    struct build build = {
        .spec = spec,
        .problem = out_problem != NULL ? out_problem : &unread,
        .kept = &block->arena,
        .topology = &block->topology,
    };
    arena_init(&build.scratch, memory, TOPOLOGY_MEMORY_MAX_BYTES);
    enum columba_error error = build_run(&build);
    arena_clear(&build.scratch);
    if (error != COLUMBA_OK) {
        topology_destroy(&block->topology);
        return error;
    }
    *out_topology = &block->topology;
    return COLUMBA_OK;
}

void topology_destroy(struct topology *topology)
{
    if (topology == NULL) {
        return;
    }
    struct topology_block *block = container_of(topology, struct topology_block, topology);
    arena_clear(&block->arena);
    memory_release(block->memory, block);
}

uint16_t topology_node_by_host(const struct topology *topology, const struct id *host_id)
{
    uint16_t low = 0, high = topology->node_count;
    while (low < high) {
        uint16_t middle = (uint16_t)((low + high) / 2);
        if (id_compare(&topology->nodes[middle].host_id, host_id) < 0) {
            low = (uint16_t)(middle + 1);
        } else {
            high = middle;
        }
    }
    bool found = low < topology->node_count && id_equal(&topology->nodes[low].host_id, host_id);
    return found ? low : TOPOLOGY_NODE_NONE;
}

bool topology_has_left(const struct topology *topology, const struct id *host_id)
{
    for (uint16_t i = 0; i < topology->left_count; i++) {
        if (id_equal(&topology->left[i].host_id, host_id)) {
            return true;
        }
    }
    return false;
}

uint16_t topology_node_by_name(const struct topology *topology, struct slice name)
{
    for (uint16_t i = 0; i < topology->node_count; i++) {
        if (slice_equal(topology->nodes[i].name, name)) {
            return i;
        }
    }
    return TOPOLOGY_NODE_NONE;
}

const struct topology_keyspace *topology_keyspace_by_number(const struct topology *topology,
                                                            uint16_t number)
{
    for (uint16_t i = 0; i < topology->keyspace_count; i++) {
        if (topology->keyspaces[i].number == number) {
            return &topology->keyspaces[i];
        }
    }
    return NULL;
}

const struct topology_keyspace *topology_keyspace_by_name(const struct topology *topology,
                                                          struct slice name)
{
    for (uint16_t i = 0; i < topology->keyspace_count; i++) {
        if (slice_equal(topology->keyspaces[i].name, name)) {
            return &topology->keyspaces[i];
        }
    }
    return NULL;
}

const struct topology *topology_of_keyspace(const struct topology *topology, uint16_t number)
{
    const struct topology_variants *variants = topology->variants;
    return variants->of[number == 0 ? 0 : variants->by_stretch[token_stretch(number)]];
}

void topology_factors(const struct topology *topology, struct topology_factor_spec *out_factors)
{
    for (uint8_t i = 0; i < topology->datacenter_count; i++) {
        const struct topology_datacenter *datacenter = &topology->datacenters[i];
        out_factors[i] = (struct topology_factor_spec){.datacenter = datacenter->name,
                                                       .factor = datacenter->factor,
                                                       .other = datacenter->other_factor};
    }
}

uint8_t topology_datacenter_by_name(const struct topology *topology, struct slice name)
{
    for (uint8_t i = 0; i < topology->datacenter_count; i++) {
        if (slice_equal(topology->datacenters[i].name, name)) {
            return i;
        }
    }
    return TOPOLOGY_DATACENTER_NONE;
}
