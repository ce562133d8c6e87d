#include "tests/sim/faults/ring_wishes.h"

#include "base/assert.h"
#include "ring/factors.h"

#define ARENA_BYTES (4u * MIB)
#define MOVE_PERMILLE 300u
#define REGRET_ALL_PERMILLE 300u

struct host_set ring_wishes_newcomers(const struct world *world, struct random *random)
{
    const struct topology *all = world->topology;
    const uint32_t first = (uint32_t)random_under(random, all->node_count);
    uint32_t wanted = (uint32_t)random_between(random, 2, 3);
    uint32_t taken[DATACENTERS_MAX] = {0};
    struct host_set hosts = {0};
    for (uint32_t i = 0; i < all->node_count && wanted > 0; i++) {
        const uint32_t host = (first + i) % all->node_count;
        const uint8_t at = all->nodes[host].datacenter;
        if (all->datacenters[at].node_count - taken[at] > factors_most(all, at)) {
            taken[at]++;
            host_set_add(&hosts, (uint16_t)host);
            wanted--;
        }
    }
    return hosts;
}

static struct ring_change *wish_add(struct ring_wishes *wishes, enum ring_change_kind kind,
                                    struct random *random)
{
    COLUMBA_ASSERT(wishes->count < RING_WISHES_MAX);
    struct ring_wish *wish = &wishes->of[wishes->count++];
    *wish = (struct ring_wish){.change = {.kind = kind, .seed = random_next(random)}};
    return &wish->change;
}

static void join_add(const struct topology *all, uint16_t host, struct random *random,
                     struct ring_wishes *wishes)
{
    const struct topology_node *node = &all->nodes[host];
    struct topology_node_spec *coming = &wishes->coming[wishes->count];
    *coming = (struct topology_node_spec){.host_id = node->host_id,
                                          .name = node->name,
                                          .address = node->address,
                                          .port = node->port,
                                          .datacenter = all->datacenters[node->datacenter].name,
                                          .rack = all->racks[node->rack].name,
                                          .token_count = node->token_count};
    wish_add(wishes, RING_JOIN, random)->node = coming;
}

static bool is_any_possible(const struct topology *now, struct ring_wishes *wishes)
{
    struct arena arena;
    struct topology_spec spec;
    arena_init(&arena, memory_system(), ARENA_BYTES);
    bool is = wishes->count > 0 &&
              ring_change_gather(now, wishes->of, wishes->count, memory_system(), &arena, &spec);
    arena_clear(&arena);
    return is;
}

/* Some of them cannot go along: too many leave, or one is to move as well. */
bool ring_wishes_draw(const struct world *world, const struct topology *now,
                      struct host_set joining, uint32_t leaving, struct random *random,
                      struct ring_wishes *out_wishes)
{
    const uint32_t first = (uint32_t)random_under(random, now->node_count);
    out_wishes->count = 0;
    for (uint16_t i = 0; i < world->topology->node_count; i++) {
        if (host_set_has(&joining, i)) {
            join_add(world->topology, i, random, out_wishes);
        }
    }
    for (uint32_t i = 0; i < leaving; i++) {
        wish_add(out_wishes, RING_LEAVE, random)->name =
            now->nodes[(first + i) % now->node_count].name;
    }
    if (random_chance(random, MOVE_PERMILLE)) {
        const struct topology_node *node = &now->nodes[random_under(random, now->node_count)];
        struct ring_change *move = wish_add(out_wishes, RING_MOVE, random);
        move->name = node->name;
        move->token_count =
            random_chance(random, 500) ? 2 * node->token_count : node->token_count / 2;
    }
    return is_any_possible(now, out_wishes);
}

static bool is_under_way(const struct topology_node *node)
{
    return node->state == MEMBER_JOINING || node->state == MEMBER_LEAVING || node->is_moving;
}

uint32_t ring_wishes_under_way(const struct topology *topology)
{
    uint32_t count = 0;
    for (uint16_t i = 0; i < topology->node_count; i++) {
        count += is_under_way(&topology->nodes[i]) ? 1 : 0;
    }
    return count;
}

struct ring_change ring_wishes_regret(const struct topology *now, struct random *random)
{
    struct ring_change change = {.kind = RING_ABORT};
    if (random_chance(random, REGRET_ALL_PERMILLE)) {
        return change;
    }
    uint64_t place = random_under(random, ring_wishes_under_way(now));
    for (uint16_t i = 0; i < now->node_count; i++) {
        if (is_under_way(&now->nodes[i]) && place-- == 0) {
            change.name = now->nodes[i].name;
        }
    }
    return change;
}
