/* Lookups in what ring_place has worked out. */
#include "ring/placement.h"

#include "base/assert.h"
#include "ring/ring.h"
#include "ring/token.h"

/* The first entry that does not lie before it; behind the last one comes the first again. Tokens
 * are random, so a branch on one would be guessed wrongly every other time. */
static uint32_t entry_find(const struct topology_ring *ring, uint64_t token)
{
    uint32_t low = 0;
    for (uint32_t left = ring->count; left > 0; left /= 2) {
        low += (ring->tokens[low + left / 2] < token) * (left - left / 2);
    }
    return low;
}

static const struct topology_ring *ring_of(const struct topology *topology, uint64_t token)
{
    const struct topology_variants *variants = topology->variants;
    return variants->of[variants->by_stretch[token_stretch_of(token)]]->ring;
}

const struct replica_set *placement_replicas(const struct topology *topology, uint64_t token)
{
    const struct topology_ring *ring = ring_of(topology, token);
    uint32_t entry = entry_find(ring, token_on_ring(token));
    return &ring->replicas[entry == ring->count ? 0 : entry];
}

/* The first stretch from this one on that a keyspace has; TOKEN_STRETCHES: none has. */
static unsigned stretch_next(const struct topology *topology, unsigned from)
{
    unsigned next = TOKEN_STRETCHES;
    for (uint16_t i = 1; i < topology->keyspace_count; i++) {
        unsigned its = token_stretch(topology->keyspaces[i].number);
        next = its >= from && its < next ? its : next;
    }
    return next;
}

bool placement_is_used(const struct topology *topology, uint64_t token)
{
    unsigned stretch = token_stretch_of(token);
    return stretch == TOKEN_STRETCHES || stretch_next(topology, stretch) == stretch;
}

/* `first` to `last` are the ring once more: a token of it is `shift` bits shorter there. */
static struct ring_range range_between(const struct topology_ring *ring, uint64_t token,
                                       uint64_t first, uint64_t last, unsigned shift)
{
    const uint32_t entry = entry_find(ring, token_on_ring(token));
    const uint32_t place = entry == ring->count ? 0 : entry;
    uint64_t up_to = entry == ring->count ? last : first + (ring->tokens[entry] >> shift);
    return (struct ring_range){.after = entry == 0 ? first - 1
                                                   : first + (ring->tokens[entry - 1] >> shift),
                               .up_to = up_to < last ? up_to : last,
                               .owner = ring->owners[place],
                               .replicas = &ring->replicas[place]};
}

struct ring_range placement_range_at(const struct topology *topology, uint64_t token)
{
    const struct topology_ring *ring = ring_of(topology, token);
    const unsigned stretch = token_stretch_of(token);
    if (stretch == TOKEN_STRETCHES) {
        return range_between(ring, token, 0, TOKEN_STRETCHES_BEGIN - 1, 0);
    }
    if (placement_is_used(topology, token)) {
        return range_between(ring, token, token_stretch_first(stretch),
                             token_stretch_first(stretch + 1) - 1, 64u - TOKEN_STRETCH_BITS);
    }
    return (struct ring_range){.after = token - 1,
                               .up_to = token_stretch_first(stretch_next(topology, stretch)) - 1,
                               .owner = ring->owners[0],
                               .replicas = &ring->replicas[0]};
}

uint32_t placement_range_count(const struct topology *topology)
{
    return topology->ring->count;
}

struct ring_range placement_range(const struct topology *topology, uint32_t index)
{
    const struct topology_ring *ring = topology->ring;
    COLUMBA_ASSERT(index < ring->count);
    return (struct ring_range){
        .after = ring->tokens[index == 0 ? ring->count - 1 : index - 1],
        .up_to = ring->tokens[index],
        .owner = ring->owners[index],
        .replicas = &ring->replicas[index],
    };
}

double placement_ownership(const struct topology *topology, uint16_t node)
{
    COLUMBA_ASSERT(node < topology->node_count);
    return topology->ring->ownership[node];
}

double placement_ownership_effective(const struct topology *topology, uint16_t node)
{
    COLUMBA_ASSERT(node < topology->node_count);
    return topology->ring->ownership_effective[node];
}
