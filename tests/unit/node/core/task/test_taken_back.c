/*
 * More replicas are wanted, and then they are not: whatever happens meanwhile, a register is told
 * one of both, and whoever works by the next version of the ring reads that one. Those who had
 * everything before are enough to take the change back: the others may be gone for good.
 *
 *     test_taken_back [SEED [RACES]]       one race prints what happens in it
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "tests/unit/node/core/support/race_world.h"
#include "tests/unit/support/rounds.h"
#include "ring/token.h"
#include "tests/unit/support/ring_cluster.h"

#define STEPS 250u
#define ARENA_BYTES (16u * MIB)

/* What is asked of the register; the first two at the same time, and again and again. */
enum call { CALL_FINISH, CALL_TAKE_BACK, CALL_BEGIN, CALL_GO_ON, CALL_READ };
#define ENDS 2u

static const char *const values[] = {"finished", "taken back", "begun", "goes on"};
static const struct ring_change ends[ENDS] = {{.kind = RING_FINISH}, {.kind = RING_ABORT}};
static uint64_t seed_first = 1;
static uint64_t races = ROUNDS_OF(1500);

struct race {
    struct random random;
    struct race_world *world;
    struct topology *after[ENDS];
    struct arena arena;
    bool was_done[CALL_READ]; /* as somebody was told */
    char value[16];           /* that was read last */
};

static uint32_t choose(struct race *race, uint32_t bound)
{
    return (uint32_t)random_below(&race->random, bound);
}

static void answered(void *context, uint64_t call, const struct message *message)
{
    struct race *race = context;
    if (message->type != MESSAGE_REGISTER_STATE) {
        return;
    }
    if (call != CALL_READ) {
        race->was_done[call] |= message->register_state.was_changed;
        return;
    }
    struct slice value = message->register_state.value;
    assert_true(value.size < sizeof race->value);
    memcpy(race->value, value.data, value.size);
    race->value[value.size] = '\0';
}

static const struct id *ring_id(void)
{
    static struct id id;
    id = id_of_name(ID_REGISTER, slice_of_text("ring"));
    return &id;
}

static void ask(struct race *race, uint16_t node, enum call call, uint64_t revision)
{
    struct message message = {.type = MESSAGE_REGISTER_READ, .register_read = {.id = *ring_id()}};
    if (call != CALL_READ) {
        message = (struct message){.type = MESSAGE_REGISTER_CHANGE,
                                   .register_change = {.id = *ring_id(),
                                                       .operation = {{1, (uint8_t)call}},
                                                       .revision = revision,
                                                       .value = slice_of_text(values[call])}};
    }
    (call == CALL_TAKE_BACK ? race_take_back : race_ask)(race->world, node, call, &message);
}

/* ---- a ring in which everything gets three replicas ---- */

static struct topology *ring_changing(unsigned factor)
{
    static const uint64_t tokens[RACE_NODES] = {UINT64_C(1) << 62, UINT64_C(2) << 62,
                                                UINT64_C(3) << 62};
    struct ring_cluster *cluster = ring_cluster_create(RACE_NODES);
    for (unsigned i = 0; i < RACE_NODES; i++) {
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
    }
    ring_cluster_factor(cluster, "dc1", factor);
    cluster->factors[0].other = RACE_NODES;
    cluster->spec.keyspace.is_changing = true;
    cluster->spec.keyspace.since = cluster->spec.version = 2;
    struct topology *topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    return topology;
}

/* `factor`: of before. Returns who had the register then, or one of both. */
static uint16_t race_begin(struct race *race, struct race_options *options, unsigned factor)
{
    options->fanout_members_max = 100;
    options->recent_messages = 32;
    options->answered = answered;
    options->context = race;
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options->handles[i] = i;
    }
    race->world = race_world_create(options);
    arena_init(&race->arena, memory_system(), ARENA_BYTES);
    struct topology *changing = ring_changing(factor);
    for (unsigned i = 0; i < ENDS; i++) {
        race->after[i] = ring_cluster_next(changing, &ends[i], &race->arena);
    }
    uint16_t had =
        placement_replicas(changing, token_of_partition(PARTITION_REGISTER, ring_id()))->node[0];
    race_ring_set(race->world, changing);
    ask(race, 0, CALL_BEGIN, 0);
    race_settle(race->world);
    assert_true(race->was_done[CALL_BEGIN]);
    return had;
}

static void race_end(struct race *race)
{
    race_world_destroy(race->world);
    topology_destroy(race->after[CALL_FINISH]);
    topology_destroy(race->after[CALL_TAKE_BACK]);
    arena_clear(&race->arena);
}

/* Whoever meets a later ballot tries again after a while. */
static void settle(struct race *race)
{
    race_settle(race->world);
    for (unsigned waits = 0; waits < 40; waits++) {
        race_wait(race->world, 50);
        race_settle(race->world);
    }
}

static void everybody_reads(struct race *race, enum call call)
{
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        race->value[0] = '\0';
        ask(race, node, CALL_READ, 0);
        settle(race);
        assert_string_equal(race->value, values[call]);
    }
}

/* All work by the version that was agreed on. */
static void ring_goes_on(struct race *race, enum call end)
{
    race_ring_set(race->world, race->after[end]);
    race->after[end] = NULL;
    race_settle(race->world);
    if (choose(race, 2) == 0) { /* else nobody has heard of the others' clocks yet */
        everybody_reads(race, end);
    }
    ask(race, (uint16_t)choose(race, RACE_NODES), CALL_GO_ON, 2);
    settle(race);
    everybody_reads(race, CALL_GO_ON);
}

/* ---- anything may happen ---- */

static void step(struct race *race)
{
    uint32_t pick = choose(race, 100), parcels = race_parcels(race->world);
    uint16_t node = (uint16_t)choose(race, RACE_NODES);
    if (pick < 6) {
        ask(race, node, (enum call)choose(race, ENDS), 1);
    } else if (pick < 70 && parcels > 0) {
        race_deliver(race->world, choose(race, parcels));
    } else if (pick < 90) {
        race_commit(race->world, node);
    } else if (pick < 94 && parcels > 0) {
        race_lose(race->world, choose(race, parcels));
    } else if (pick < 99) {
        race_wait(race->world, 1 + choose(race, 12));
    } else {
        race_restart(race->world, node, choose(race, 2) == 0, 0);
    }
}

/* Returns what became of it; CALL_READ: nobody was told. */
static enum call race_run(uint64_t seed, FILE *trace)
{
    struct race race = {.was_done = {false}};
    struct race_options options = {.trace = trace};
    random_init(&race.random, seed);
    for (uint16_t i = 0; i < RACE_NODES; i++) {
        options.ahead_ms[i] = (int32_t)choose(&race, 4000);
    }
    race_begin(&race, &options, 1 + choose(&race, 2));
    for (uint32_t i = 0; i < STEPS; i++) {
        step(&race);
    }
    bool is_finished = race.was_done[CALL_FINISH], is_taken_back = race.was_done[CALL_TAKE_BACK];
    if (is_finished && is_taken_back) {
        fail_msg("seed %llu: it was finished, and taken back", (unsigned long long)seed);
    }
    enum call end = is_finished ? CALL_FINISH : is_taken_back ? CALL_TAKE_BACK : CALL_READ;
    if (end != CALL_READ) {
        ring_goes_on(&race, end);
    }
    race_end(&race);
    return end;
}

static void it_ends_in_one_way_only(void **state)
{
    (void)state;
    uint64_t ended[CALL_READ + 1] = {0};
    for (uint64_t i = 0; i < races; i++) {
        ended[race_run(seed_first + i, races == 1 ? stdout : NULL)]++;
    }
    for (unsigned i = 0; i < ENDS && races > 1; i++) {
        assert_true(ended[i] > races / 20); /* else nothing was tried */
    }
}

static void those_who_were_to_get_everything_may_be_gone(void **state)
{
    (void)state;
    struct race race = {.was_done = {false}};
    struct race_options options = {.trace = NULL};
    uint16_t had = race_begin(&race, &options, 1);
    for (uint16_t node = 0; node < RACE_NODES; node++) {
        if (node != had) {
            race_gossip(race.world, had, node, false);
        }
    }
    ask(&race, had, CALL_FINISH, 1);
    race_settle(race.world);
    assert_false(race.was_done[CALL_FINISH]);
    ask(&race, had, CALL_TAKE_BACK, 1);
    race_settle(race.world);
    assert_true(race.was_done[CALL_TAKE_BACK]);
    ring_goes_on(&race, CALL_TAKE_BACK);
    race_end(&race);
}

int main(int argc, char **argv)
{
    seed_first = argc > 1 ? strtoull(argv[1], NULL, 10) : seed_first;
    races = argc > 2 ? strtoull(argv[2], NULL, 10) : argc > 1 ? 1 : races;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_ends_in_one_way_only),
        cmocka_unit_test(those_who_were_to_get_everything_may_be_gone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
