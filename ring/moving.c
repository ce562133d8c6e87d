#include "ring/moving.h"

#include "ring/problem.h"
#include "ring/token.h"

enum side { SIDE_BEFORE, SIDE_AFTER };

static bool is_on(const struct topology *topology, uint16_t index, uint64_t token, enum side side)
{
    const struct topology_node *node = &topology->nodes[index];
    if (node->other_count > 0) {
        return (side == SIDE_BEFORE) == topology->is_changing
                   ? tokens_have(node->tokens, node->token_count, token)
                   : tokens_have(node->others, node->other_count, token);
    }
    switch ((enum member_state)node->state) {
    case MEMBER_JOINING:
        return side == SIDE_AFTER;
    case MEMBER_LEAVING:
    case MEMBER_PARTING:
        return side == SIDE_BEFORE;
    case MEMBER_NORMAL:
        return side == SIDE_AFTER || topology->is_changing || node->since != topology->version;
    case MEMBER_LEFT:
        break;
    }
    return false;
}

/* While it changes the factors are those from before, else those from afterwards. */
static void side_factors(const struct topology *topology, enum side side,
                         uint8_t out_factors[DATACENTERS_MAX])
{
    bool is_in_force = (side == SIDE_BEFORE) == topology->is_changing;
    for (uint8_t i = 0; i < topology->datacenter_count; i++) {
        const struct topology_datacenter *datacenter = &topology->datacenters[i];
        out_factors[i] = is_in_force ? datacenter->factor : datacenter->other_factor;
    }
}

/* The ring of those nodes alone. */
static enum columba_error side_place(const struct topology *topology,
                                     const struct topology_ring *all, enum side side,
                                     struct arena *scratch, struct topology_ring *out_ring)
{
    uint8_t factors[DATACENTERS_MAX];
    out_ring->tokens = arena_allocate_array(scratch, all->count, sizeof(*out_ring->tokens));
    out_ring->owners = arena_allocate_array(scratch, all->count, sizeof(*out_ring->owners));
    if (out_ring->tokens == NULL || out_ring->owners == NULL) {
        return ERR_NO_MEMORY;
    }
    for (uint32_t i = 0; i < all->count; i++) {
        if (is_on(topology, all->owners[i], all->tokens[i], side)) {
            out_ring->tokens[out_ring->count] = all->tokens[i];
            out_ring->owners[out_ring->count++] = all->owners[i];
        }
    }
    if (out_ring->count == 0) {
        return ERR_INVALID;
    }
    side_factors(topology, side, factors);
    return ring_place(topology, factors, out_ring, scratch, scratch) ? COLUMBA_OK : ERR_NO_MEMORY;
}

/* Those of `first`, and behind them whoever only `second` has. False: too many. */
static bool sets_unite(const struct replica_set *first, const struct replica_set *second,
                       struct replica_set *out_set)
{
    *out_set = *first;
    for (unsigned i = 0; i < second->count; i++) {
        if (replica_set_position(first, second->node[i]) >= 0) {
            continue;
        }
        if (out_set->count == REPLICAS_MAX) {
            return false;
        }
        out_set->node[out_set->count++] = second->node[i];
    }
    return true;
}

/* Does a data centre keep fewer replicas afterwards? Then some go for whom nobody comes. */
static bool is_thinned(const struct topology *topology)
{
    unsigned spare = 0;
    for (uint8_t i = 0; i < topology->datacenter_count; i++) {
        if (topology->datacenters[i].factor > topology->datacenters[i].other_factor + spare) {
            return true;
        }
    }
    return false;
}

static uint16_t holders_of(const struct replica_set *set, const struct replica_set *after)
{
    unsigned holders = 0;
    for (unsigned i = 0; i < set->count; i++) {
        holders |= replica_set_position(after, set->node[i]) >= 0 ? 1u << i : 0u;
    }
    return (uint16_t)holders;
}

static bool set_make(const struct topology *topology, bool thins, const struct replica_set *before,
                     const struct replica_set *after, struct replica_set *out_set)
{
    const struct replica_set *first = topology->is_changing ? before : after;
    const struct replica_set *second = topology->is_changing ? after : before;
    if (!sets_unite(first, second, out_set)) {
        return false;
    }
    out_set->settled = first->count;
    if (topology->is_changing) {
        out_set->after = holders_of(out_set, after);
        out_set->is_thinned = thins;
    } else {
        out_set->former = (uint8_t)(out_set->count - after->count);
        out_set->count = after->count;
    }
    return true;
}

/* The place in the side's ring of the range that holds the token; it only moves on. */
static uint32_t place_find(const struct topology_ring *ring, uint32_t from, uint64_t token)
{
    while (from < ring->count && ring->tokens[from] < token) {
        from++;
    }
    return from;
}

enum columba_error moving_place(const struct topology *topology, struct topology_ring *ring,
                                struct arena *kept, struct arena *scratch,
                                struct topology_problem *problem)
{
    struct topology_ring before = {.count = 0}, after = {.count = 0};
    const size_t share_bytes = topology->node_count * sizeof(double);
    ring->replicas = arena_allocate_zero(kept, ring->count * sizeof(*ring->replicas));
    ring->ownership = arena_allocate_zero(kept, share_bytes);
    ring->ownership_effective = arena_allocate_zero(kept, share_bytes);
    if (ring->replicas == NULL || ring->ownership == NULL || ring->ownership_effective == NULL) {
        return ERR_NO_MEMORY;
    }
    enum columba_error error = side_place(topology, ring, SIDE_BEFORE, scratch, &before);
    if (error == COLUMBA_OK) {
        error = side_place(topology, ring, SIDE_AFTER, scratch, &after);
    }
    if (error == ERR_INVALID) {
        return problem_about(problem, "cluster", topology->cluster_name,
                             "would have no node before or after the change");
    }
    const bool thins = is_thinned(topology);
    uint32_t old = 0, new = 0;
    for (uint32_t i = 0; i < ring->count && error == COLUMBA_OK; i++) {
        old = place_find(&before, old, ring->tokens[i]);
        new = place_find(&after, new, ring->tokens[i]);
        if (!set_make(topology, thins, &before.replicas[old % before.count],
                      &after.replicas[new % after.count], &ring->replicas[i])) {
            error = problem_about(problem, "keyspace", topology->keyspaces[0].name,
                                  "has too many replicas to move data: old and new replicas "
                                  "together may be at most 16");
        }
    }
    if (error == COLUMBA_OK) {
        ring_measure(ring);
    }
    return error;
}
