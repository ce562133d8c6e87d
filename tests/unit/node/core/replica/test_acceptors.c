/*
 * What a register's replicas have promised and accepted is never with fewer of them than its
 * quorums count on: not when its range moves, nor when one of them has lost its disk.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "tests/unit/node/core/support/race_world.h"
#include "ring/token.h"
#include "tests/unit/support/ring_cluster.h"

#define NOT_TOLD UINT64_MAX

static uint64_t revision; /* that was told last */

static void answered(void *context, uint64_t call, const struct message *message)
{
    (void)context;
    (void)call;
    if (message->type == MESSAGE_REGISTER_STATE) {
        revision = message->register_state.revision;
    }
}

static struct race_world *world_make(bool is_last_rebuilt)
{
    const struct race_options options = {.fanout_members_max = 100,
                                         .recent_messages = 32,
                                         .handles = {0, 1, 2},
                                         .are_rebuilding = {false, false, is_last_rebuilt},
                                         .answered = answered};
    return race_world_create(&options);
}

static struct id leader_id(void)
{
    return id_of_name(ID_REGISTER, slice_of_text("leader"));
}

static uint64_t revision_told(struct race_world *world, uint16_t node, struct message message)
{
    revision = NOT_TOLD;
    race_ask(world, node, 1, &message);
    race_settle(world);
    return revision;
}

static uint64_t first_set(struct race_world *world, uint16_t node)
{
    const struct message_register_change change = {
        .id = leader_id(), .operation = {{1}}, .value = slice_of_text("ann")};
    return revision_told(
        world, node, (struct message){.type = MESSAGE_REGISTER_CHANGE, .register_change = change});
}

static struct topology *ring_of_one_copy(void)
{
    static const uint64_t tokens[RACE_NODES] = {UINT64_C(1) << 62, UINT64_C(2) << 62,
                                                UINT64_C(3) << 62};
    struct ring_cluster *cluster = ring_cluster_create(RACE_NODES);
    for (unsigned i = 0; i < RACE_NODES; i++) {
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
    }
    ring_cluster_factor(cluster, "dc1", 1);
    struct topology *topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    return topology;
}

static void all_settle(struct race_world *world)
{
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        core_settle(race_core(world, node));
    }
    for (uint16_t node = 0, waits = 0; node < RACE_NODES; waits++) {
        assert_in_range(waits, 0, 1000);
        race_wait(world, 50);
        race_settle(world);
        node = (uint16_t)(node + core_has_settled(race_core(world, node)));
    }
}

/* One copy becomes three: the two new ones are a quorum, and nobody has read it meanwhile. */
static void a_register_goes_with_its_range(void **state)
{
    (void)state;
    struct arena arena;
    arena_init(&arena, memory_system(), 16u * MIB);
    const struct id id = leader_id();
    const struct topology_factor_spec three = {.datacenter = slice_of_text("dc1"), .factor = 3};
    const struct ring_change alter = {.kind = RING_ALTER, .factors = &three, .factor_count = 1};
    struct race_world *world = world_make(false);
    struct topology *before = ring_of_one_copy();
    struct topology *meanwhile = ring_cluster_next(before, &alter, &arena);
    struct topology *after =
        ring_cluster_next(meanwhile, &(struct ring_change){.kind = RING_FINISH}, &arena);
    const uint16_t had =
        placement_replicas(before, token_of_partition(PARTITION_REGISTER, &id))->node[0];
    const uint16_t other = (uint16_t)((had + 1) % RACE_NODES);
    race_ring_set(world, before);
    assert_int_equal(first_set(world, had), 1);
    race_ring_set(world, meanwhile);
    all_settle(world);
    race_ring_set(world, after);
    race_gossip(world, other, had, false);
    const struct message read = {.type = MESSAGE_REGISTER_READ, .register_read = {.id = id}};
    assert_int_equal(revision_told(world, other, read), 1);
    race_world_destroy(world);
    arena_clear(&arena);
}

/* It may have promised or accepted something else, together with the one that is away. */
static void who_has_lost_its_disk_does_not_vote(void **state)
{
    (void)state;
    struct race_world *world = world_make(true);
    race_gossip(world, 0, 1, false);
    assert_int_equal(first_set(world, 0), NOT_TOLD);
    assert_true(core_is_rebuilding(race_core(world, 2)));
    race_world_destroy(world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_register_goes_with_its_range),
        cmocka_unit_test(who_has_lost_its_disk_does_not_vote),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
