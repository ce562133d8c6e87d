/*
 * What a shell does about a ring that changes: whose turn it is to take a version up although
 * somebody died, and when the others take back that a node joins.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/core/keeper.h"
#include "tests/unit/support/ring_cluster.h"
#include "node/core/state.h"
#include "tests/unit/node/core/support/congestion.h"

#define NODES 4u
#define SECOND UINT64_C(1000)

static struct keeper keeper;
static struct topology *topology;
static struct core *core;

/* `joining`: a node's index; NODES: nobody joins. `factor`: how many replicas there are, and
 * `other` how many there will be. */
static struct topology *topology_of(uint64_t version, unsigned joining, unsigned factor,
                                    unsigned other)
{
    struct ring_cluster *cluster = ring_cluster_create(NODES);
    uint64_t tokens[NODES];
    for (unsigned i = 0; i < NODES; i++) {
        tokens[i] = (i + 1) * (UINT64_MAX / (NODES + 1));
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
    }
    ring_cluster_factor(cluster, "dc1", factor);
    cluster->spec.version = version;
    if (factor != other) {
        cluster->factors[0].other = other;
        cluster->spec.keyspace.is_changing = true;
        cluster->spec.keyspace.since = 2;
    }
    if (joining < NODES) {
        cluster->nodes[joining].state = MEMBER_JOINING;
        cluster->nodes[joining].since = 2;
    }
    struct topology *made = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    return made;
}

static void keeper_of(uint16_t self, unsigned joining, unsigned factor, unsigned other)
{
    topology = topology_of(2, joining, factor, other);
    struct core_config config;
    core_config_defaults(&config);
    config.self = self;
    config.log_incarnation = 1;
    core = core_create(memory_system(), &config, topology);
    assert_non_null(core);
    keeper_init(&keeper, core, topology, self, 2, 2);
}

static void keeper_make(uint16_t self, unsigned joining)
{
    keeper_of(self, joining, 3, 3);
}

static int keeper_clear(void **state)
{
    (void)state;
    core_destroy(core);
    topology_destroy(topology);
    return 0;
}

/* All are there but one, and have done what there is to do; those before `taken` work by the next
 * version. */
static enum keeper_act look(unsigned away, unsigned taken, uint64_t now_ms)
{
    struct member_view views[NODES];
    for (unsigned i = 0; i < NODES; i++) {
        views[i] = (struct member_view){
            .is_there = i != away, .version = i < taken ? 3 : 2, .refuses = 2, .settled = 2};
    }
    return keeper_look(&keeper, views, now_ms);
}

/* All are there. `out`: a node that is not part of the newer version; NODES: none. */
static void learn_of(unsigned out, bool is_first, uint64_t now_ms)
{
    struct member_view views[NODES];
    struct ring_cluster *cluster = ring_cluster_create(NODES);
    uint64_t tokens[NODES];
    for (unsigned i = 0; i < NODES; i++) {
        views[i] = (struct member_view){.is_there = true, .version = 2};
        tokens[i] = i;
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
        cluster->nodes[i].state = i == out ? MEMBER_LEFT : MEMBER_NORMAL;
    }
    ring_cluster_factor(cluster, "dc1", 3);
    cluster->spec.version = keeper.newer == 0 ? 3 : keeper.newer + 1;
    struct topology *newer = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    keeper_learn(&keeper, &(struct keeper_news){newer, is_first}, views, now_ms);
    topology_destroy(newer);
}

static void learn(uint64_t now_ms)
{
    learn_of(NODES, false, now_ms);
}

static void a_busy_node_delays_its_turn_but_takes_it(void **state)
{
    (void)state;
    keeper_make(0, NODES);
    congestion_set(core, 1);
    learn(SECOND);
    assert_int_equal(look(NODES, 0, SECOND), KEEPER_REST);
    assert_int_equal(look(NODES, 0, SECOND + KEEPER_BUSY_MS - 1), KEEPER_REST);
    assert_int_equal(look(NODES, 0, SECOND + KEEPER_BUSY_MS), KEEPER_TAKE_UP);
}

static void a_node_is_still_busy_just_after_a_commit(void **state)
{
    (void)state;
    keeper_make(0, NODES);
    learn(SECOND);
    congestion_set(core, 1);
    assert_int_equal(look(NODES, 0, SECOND), KEEPER_REST);
    congestion_set(core, 0);
    assert_int_equal(look(NODES, 0, SECOND + KEEPER_BUSY_MS - 1), KEEPER_REST);
    assert_int_equal(look(NODES, 0, SECOND + KEEPER_BUSY_MS), KEEPER_TAKE_UP);
}

/* Four tokens in a circle, and two replicas: the last node shares nothing with the second. */
static void only_nodes_that_share_a_range_take_turns(void **state)
{
    (void)state;
    for (unsigned late = 0; late < NODES - 1; late++) {
        struct member_view views[NODES];
        for (unsigned i = 0; i < NODES; i++) {
            const bool has_applied = i != late && i != NODES - 1;
            views[i] = (struct member_view){
                .is_there = true, .version = has_applied ? 3 : 2, .refuses = 2, .settled = 2};
        }
        keeper_of(NODES - 1, NODES, 2, 2);
        struct topology *newer = topology_of(3, NODES, 2, 2);
        keeper_learn(&keeper, &(struct keeper_news){newer, false}, views, SECOND);
        topology_destroy(newer);
        (void)keeper_look(&keeper, views, 2 * SECOND);
        assert_int_equal(keeper_look(&keeper, views, 3 * SECOND),
                         late == 1 ? KEEPER_TAKE_UP : KEEPER_REST);
        keeper_clear(NULL);
    }
}

/* That it joins is taken back: it waits until all others work without it. */
static void who_is_out_has_no_turn(void **state)
{
    (void)state;
    keeper_make(1, 0);
    learn_of(0, false, SECOND);
    assert_int_equal(look(NODES, 0, 2 * SECOND), KEEPER_REST);
    assert_int_equal(look(NODES, 0, 3 * SECOND), KEEPER_TAKE_UP);
}

/* The last node waits for the second, which has ended to start again, and does not come back. */
static void who_dies_in_its_turn_holds_up_the_next_for_ten_seconds(void **state)
{
    (void)state;
    keeper_make(3, NODES);
    learn(100 * SECOND);
    assert_int_equal(look(NODES, 1, 101 * SECOND), KEEPER_REST);
    assert_int_equal(look(1, 3, 102 * SECOND), KEEPER_REST);
    assert_int_equal(look(1, 3, 111 * SECOND), KEEPER_REST);
    assert_int_equal(look(1, 3, 112 * SECOND), KEEPER_REST); /* for a moment it is its turn */
    assert_int_equal(look(1, 3, 113 * SECOND), KEEPER_TAKE_UP);
}

static void who_comes_back_has_its_turn(void **state)
{
    (void)state;
    keeper_make(3, NODES);
    learn(100 * SECOND);
    assert_int_equal(look(1, 1, 102 * SECOND), KEEPER_REST);
    assert_int_equal(look(NODES, 1, 111 * SECOND), KEEPER_REST);
    assert_int_equal(look(1, 3, 112 * SECOND), KEEPER_REST);
    assert_int_equal(look(1, 3, 121 * SECOND), KEEPER_REST); /* it is away for nine seconds */
}

static void a_joining_node_that_stays_away_is_given_up(void **state)
{
    (void)state;
    keeper_make(0, 2);
    assert_int_equal(look(2, 0, 100 * SECOND), KEEPER_REST);
    assert_int_equal(look(2, 0, 699 * SECOND), KEEPER_REST);
    assert_int_equal(look(2, 0, 700 * SECOND), KEEPER_TAKE_BACK);
    /* Others that join with it go on. */
    assert_true(slice_equal(keeper_change(&keeper, KEEPER_TAKE_BACK).name, slice_of_text("n2")));
}

static void one_node_alone_proposes_it(void **state)
{
    (void)state;
    keeper_make(1, 2);
    assert_int_equal(look(2, 0, 100 * SECOND), KEEPER_REST);
    assert_int_equal(look(2, 0, 700 * SECOND), KEEPER_REST);
}

static void the_next_one_proposes_it_when_the_first_is_dead(void **state)
{
    (void)state;
    struct member_view views[NODES] = {[1] = {.is_there = true}, [3] = {.is_there = true}};
    keeper_make(1, 2);
    assert_int_equal(keeper_look(&keeper, views, 100 * SECOND), KEEPER_REST);
    assert_int_equal(keeper_look(&keeper, views, 700 * SECOND), KEEPER_TAKE_BACK);
}

/* Whoever stays has what others need: an administrator decides. */
static void another_one_that_is_away_takes_nothing_back(void **state)
{
    (void)state;
    keeper_make(0, 2);
    assert_int_equal(look(3, 0, 100 * SECOND), KEEPER_REST);
    assert_int_equal(look(3, 0, 7000 * SECOND), KEEPER_REST);
}

/* Of two replicas that are to be three all have to answer. */
static void writes_that_fail_for_a_change_end_it_after_a_minute(void **state)
{
    (void)state;
    keeper_of(0, NODES, 2, 3);
    assert_int_equal(look(2, 0, 100 * SECOND), KEEPER_REST);
    assert_int_equal(look(2, 0, 159 * SECOND), KEEPER_REST);
    assert_int_equal(look(2, 0, 160 * SECOND), KEEPER_TAKE_BACK);
    assert_int_equal(keeper_change(&keeper, KEEPER_TAKE_BACK).name.size, 0);
    assert_int_equal(keeper_change(&keeper, KEEPER_TAKE_BACK).kind, RING_ABORT);
}

/* Three of four have to answer, and as many are there. */
static void a_change_that_holds_nothing_up_waits(void **state)
{
    (void)state;
    keeper_of(0, NODES, 3, 4);
    assert_int_equal(look(3, 0, 100 * SECOND), KEEPER_REST);
    assert_int_equal(look(3, 0, 7000 * SECOND), KEEPER_REST);
}

/* The others have come so far, and this node as far as it says. */
static enum keeper_act look_among(uint64_t refuses, uint64_t settled, unsigned away,
                                  uint64_t now_ms)
{
    struct member_view views[NODES];
    for (unsigned i = 0; i < NODES; i++) {
        views[i] = (struct member_view){
            .is_there = i != away, .version = 2, .refuses = refuses, .settled = settled};
    }
    views[keeper.self] = keeper_view(&keeper);
    return keeper_look(&keeper, views, now_ms);
}

/* Whoever hears it reads from this node what it took of the older version. */
static void that_it_refuses_is_told_when_all_it_has_taken_is_durable(void **state)
{
    (void)state;
    keeper_make(0, 2);
    keeper_init(&keeper, core, topology, 0, 1, 1);
    core->batch.has_writes = true;
    assert_int_equal(core->cluster.oldest, 1);
    assert_int_equal(look_among(1, 1, NODES, SECOND), KEEPER_REST);
    assert_int_equal(core->cluster.oldest, 2);
    core->batch.open++; /* it is being committed */
    core->batch.has_writes = false;
    assert_int_equal(look_among(1, 1, NODES, SECOND), KEEPER_REST);
    assert_int_equal(keeper_view(&keeper).refuses, 1);
    core->batch.durable++;
    core->batch.has_writes = true; /* of the new version: not waited for */
    assert_int_equal(look_among(1, 1, NODES, SECOND), KEEPER_KEEP);
    assert_int_equal(keeper_view(&keeper).refuses, 2);
}

static void an_empty_batch_waits_for_the_one_before_it_alone(void **state)
{
    (void)state;
    keeper_make(0, 2);
    keeper_init(&keeper, core, topology, 0, 1, 1);
    core->batch.open++;
    assert_int_equal(look_among(1, 1, NODES, SECOND), KEEPER_REST);
    core->batch.durable++;
    assert_int_equal(look_among(1, 1, NODES, SECOND), KEEPER_KEEP);
}

/* Whoever is starting again still works by the older version. */
static void older_versions_are_taken_while_somebody_may_come_back(void **state)
{
    (void)state;
    keeper_make(0, NODES);
    keeper_init(&keeper, core, topology, 0, 1, 1);
    assert_int_equal(look_among(1, 1, 3, 100 * SECOND), KEEPER_REST);
    assert_int_equal(look_among(1, 1, 3, 109 * SECOND), KEEPER_REST);
    assert_int_equal(core->cluster.oldest, 1);
    assert_int_equal(look_among(1, 1, 3, 110 * SECOND), KEEPER_KEEP);
}

/* It was noted while nothing changed, and is known to the keeper of the next version. */
static void who_has_long_been_away_is_not_waited_for_again(void **state)
{
    static struct keeper_absences absences;
    (void)state;
    keeper_make(0, NODES);
    assert_true(keeper_is_quiet(&keeper));
    assert_int_equal(look(3, 0, 100 * SECOND), KEEPER_REST);
    keeper_absences_get(&keeper, 104 * SECOND, &absences);
    keeper_absences_get(&keeper, 108 * SECOND, &absences);
    assert_int_equal(absences.count, 1);
    keeper_init(&keeper, core, topology, 0, 1, 1);
    keeper_absences_set(&keeper, &absences, 108 * SECOND);
    assert_int_equal(look_among(1, 1, 3, 109 * SECOND), KEEPER_REST);
    assert_int_equal(look_among(1, 1, 3, 110 * SECOND), KEEPER_KEEP);
}

static void it_has_settled_when_its_core_has(void **state)
{
    (void)state;
    keeper_make(0, NODES);
    keeper_init(&keeper, core, topology, 0, 2, 1);
    assert_int_equal(look_among(1, 1, NODES, SECOND), KEEPER_REST);
    assert_false(core->clean.is_begun); /* not before all refuse */
    assert_int_equal(look_among(2, 1, NODES, SECOND), KEEPER_REST);
    assert_true(core->clean.is_begun);
    assert_false(keeper_is_quiet(&keeper));
    core->clean.is_done = true;
    assert_int_equal(look_among(2, 1, NODES, SECOND), KEEPER_KEEP);
    assert_int_equal(keeper_view(&keeper).settled, 2);
    assert_true(keeper_is_quiet(&keeper));
}

static void the_end_is_proposed_when_all_have_settled(void **state)
{
    (void)state;
    keeper_make(0, 2);
    assert_int_equal(look_among(2, 1, NODES, SECOND), KEEPER_REST);
    assert_int_equal(look_among(2, 2, NODES, SECOND), KEEPER_PROPOSE);
    assert_int_equal(keeper_change(&keeper, KEEPER_PROPOSE).kind, RING_FINISH);
    assert_int_equal(keeper_change(&keeper, KEEPER_PROPOSE).name.size, 0);
}

static void who_is_out_stays_until_nobody_counts_on_it(void **state)
{
    (void)state;
    struct member_view views[NODES] = {[0] = {.is_there = true}, [3] = {.is_there = true}};
    keeper_make(0, NODES);
    learn_of(0, false, SECOND);
    assert_int_equal(keeper_look(&keeper, views, 2 * SECOND), KEEPER_REST);
    assert_int_equal(keeper_look(&keeper, views, 4 * SECOND), KEEPER_REST);
    views[3].is_there = false;
    assert_int_equal(keeper_look(&keeper, views, 5 * SECOND), KEEPER_REST);
    assert_int_equal(keeper_look(&keeper, views, 6 * SECOND), KEEPER_TAKE_UP);
}

/* The last two have handed everything over. */
static struct topology *two_part(uint16_t self)
{
    static const struct ring_change finish = {.kind = RING_FINISH};
    const struct slice other = slice_of_text("n3");
    const struct ring_change leave = {
        .kind = RING_LEAVE, .name = slice_of_text("n2"), .others = &other, .other_count = 1};
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    keeper_of(self, NODES, 2, 2);
    struct topology *leaving = ring_cluster_next(topology, &leave, &arena);
    struct topology *parting = ring_cluster_next(leaving, &finish, &arena);
    struct topology *left = ring_cluster_next(parting, &finish, &arena);
    struct core_config config = core->config;
    keeper_clear(NULL);
    topology = parting;
    core = core_create(memory_system(), &config, topology);
    keeper_init(&keeper, core, topology, self, topology->version, topology->version);
    topology_destroy(leaving);
    arena_clear(&arena);
    return left;
}

static void those_that_are_out_together_do_not_wait_for_each_other(void **state)
{
    (void)state;
    struct member_view views[NODES] = {[2] = {.is_there = true}, [3] = {.is_there = true}};
    struct topology *left = two_part(3);
    keeper_learn(&keeper, &(struct keeper_news){left, false}, views, SECOND);
    topology_destroy(left);
    assert_int_equal(keeper_look(&keeper, views, 2 * SECOND), KEEPER_REST);
    assert_int_equal(keeper_look(&keeper, views, 3 * SECOND), KEEPER_TAKE_UP);
}

/* Only its outbox may know of a message. The other one that is away has said that it is done. */
static void who_parts_and_is_away_is_given_a_minute(void **state)
{
    (void)state;
    topology_destroy(two_part(0));
    const struct member_view done = keeper_view(&keeper);
    struct member_view views[NODES] = {done, done, done, {.is_there = false}};
    assert_int_equal(keeper_look(&keeper, views, 100 * SECOND), KEEPER_REST);
    views[2].is_there = false;
    assert_int_equal(keeper_look(&keeper, views, 140 * SECOND), KEEPER_REST);
    assert_int_equal(keeper_look(&keeper, views, 159 * SECOND), KEEPER_REST);
    assert_int_equal(keeper_look(&keeper, views, 160 * SECOND), KEEPER_PROPOSE);
}

/* The others hear of the version from it, so it cannot wait for them. */
static void who_has_proposed_it_goes_first(void **state)
{
    (void)state;
    keeper_make(3, NODES);
    learn_of(NODES, true, SECOND);
    assert_int_equal(look(NODES, 0, 2 * SECOND), KEEPER_REST);
    assert_int_equal(look(NODES, 0, 3 * SECOND), KEEPER_TAKE_UP);
}

static void requests_are_taken_up_to_the_newest_version_that_was_heard_of(void **state)
{
    (void)state;
    keeper_make(0, NODES);
    assert_false(cluster_takes(&core->cluster, 3));
    learn(SECOND);
    assert_true(cluster_takes(&core->cluster, 3));
    keeper_heard(&keeper, 5);
    keeper_heard(&keeper, 4);
    assert_true(cluster_takes(&core->cluster, 5));
    assert_false(cluster_takes(&core->cluster, 6));
}

/* Gossip tells it all the time, and there is always a batch under way. */
static void to_hear_of_a_version_again_puts_off_no_refusal(void **state)
{
    (void)state;
    keeper_make(0, 2);
    keeper_init(&keeper, core, topology, 0, 1, 1);
    core->batch.has_writes = true;
    assert_int_equal(look_among(1, 1, NODES, SECOND), KEEPER_REST);
    core->batch.durable = core->batch.open++;
    keeper_heard(&keeper, 2);
    assert_int_equal(look_among(1, 1, NODES, SECOND), KEEPER_KEEP);
}

static void who_does_not_take_its_turn_holds_up_the_next_for_a_while(void **state)
{
    (void)state;
    keeper_make(1, NODES);
    learn(1000 * SECOND);
    assert_int_equal(look(NODES, 0, 1000 * SECOND + KEEPER_TURN_MS), KEEPER_REST);
    assert_int_equal(look(NODES, 0, 1001 * SECOND + 2 * KEEPER_TURN_MS), KEEPER_TAKE_UP);
}

static void a_turn_that_was_interrupted_begins_anew(void **state)
{
    (void)state;
    keeper_make(1, NODES);
    learn(SECOND);
    assert_int_equal(look(NODES, 1, 2 * SECOND), KEEPER_REST);
    assert_int_equal(look(0, 1, 3 * SECOND), KEEPER_REST);
    assert_int_equal(look(NODES, 1, 4 * SECOND), KEEPER_REST);
    assert_int_equal(look(NODES, 1, 4 * SECOND + KEEPER_QUIET_MS), KEEPER_TAKE_UP);
}

static void who_is_part_of_a_still_newer_version_is_waited_for_again(void **state)
{
    (void)state;
    struct member_view views[NODES] = {[0] = {.is_there = true}, [1] = {.is_there = true}};
    keeper_make(1, NODES);
    learn_of(0, false, SECOND);
    learn(SECOND);
    assert_int_equal(look(NODES, 0, 2 * SECOND), KEEPER_REST);
    assert_int_equal(look(NODES, 0, 3 * SECOND), KEEPER_REST);
    learn_of(1, false, 4 * SECOND);
    assert_int_equal(keeper_look(&keeper, views, 5 * SECOND), KEEPER_REST);
    assert_int_equal(keeper_look(&keeper, views, 6 * SECOND), KEEPER_REST);
}

static void to_hear_of_a_newer_version_changes_nothing_about_older_ones(void **state)
{
    (void)state;
    keeper_make(0, 2);
    for (uint64_t refuses = 1; refuses <= 2; refuses++) {
        keeper_init(&keeper, core, topology, 0, refuses, 1);
        keeper_heard(&keeper, 3);
        assert_int_equal(cluster_takes(&core->cluster, 1), refuses == 1);
    }
    keeper_init(&keeper, core, topology, 0, 1, 1);
    core->batch.has_writes = true;
    assert_int_equal(look_among(1, 1, NODES, SECOND), KEEPER_REST);
    keeper_heard(&keeper, 3);
    assert_false(cluster_takes(&core->cluster, 1));
}

static void who_parts_is_not_waited_for_if_it_is_gone_or_goes_on(void **state)
{
    (void)state;
    for (unsigned is_gone = 0; is_gone <= 1; is_gone++) {
        topology_destroy(two_part(0));
        struct topology_node *away = (void *)(uintptr_t)&topology->nodes[3];
        *(is_gone ? &away->is_gone : &away->goes_on) = true;
        const struct member_view done = keeper_view(&keeper);
        struct member_view views[NODES] = {done, done, done, {.is_there = false}};
        assert_int_equal(keeper_look(&keeper, views, SECOND), KEEPER_REST);
        assert_int_equal(keeper_look(&keeper, views, SECOND + KEEPER_GONE_MS), KEEPER_PROPOSE);
        keeper_clear(NULL);
    }
}

static void each_absence_goes_to_the_next_keeper_as_far_as_its_clock_reaches_back(void **state)
{
    (void)state;
    static struct keeper_absences absences = {.count = 3, .for_ms = {1, 5 * SECOND, 20 * SECOND}};
    keeper_make(0, NODES);
    memset(&absences.hosts[0], 0xee, sizeof absences.hosts[0]); /* it has left */
    absences.hosts[1] = topology->nodes[3].host_id;
    absences.hosts[2] = topology->nodes[1].host_id;
    keeper_absences_set(&keeper, &absences, 10 * SECOND);
    keeper_absences_get(&keeper, 11 * SECOND, &absences);
    assert_int_equal(absences.count, 2);
    assert_true(id_equal(&absences.hosts[0], &topology->nodes[1].host_id));
    assert_true(id_equal(&absences.hosts[1], &topology->nodes[3].host_id));
    assert_int_equal(absences.for_ms[0], 11 * SECOND - 1);
    assert_int_equal(absences.for_ms[1], 6 * SECOND);
    keeper_clear(NULL);
}

#define MANY 20u

/* `out`: a bit for each that has left. */
static struct topology *ring_of_many(uint64_t version, uint32_t out)
{
    struct ring_cluster *cluster = ring_cluster_create(MANY);
    uint64_t tokens[MANY];
    for (unsigned i = 0; i < MANY; i++) {
        tokens[i] = i;
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
        cluster->nodes[i].state = (out >> i & 1) != 0 ? MEMBER_LEFT : MEMBER_NORMAL;
    }
    ring_cluster_factor(cluster, "dc1", 3);
    cluster->spec.version = version;
    struct topology *ring = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    return ring;
}

/* One has not taken the version up; who is out itself sees only that one. */
static void among_many_nodes_just_those_that_are_out_are_not_waited_for(void **state)
{
    (void)state;
    const uint32_t out = 1u << 2 | 1u << 9 | 1u << 15 | 1u << 16;
    struct topology *ring = ring_of_many(2, 0), *newer = ring_of_many(3, out);
    keeper_make(0, NODES);
    for (unsigned round = 0; round < 2 * (MANY - 1); round++) {
        const unsigned late = round / 2, is_out = round % 2;
        struct member_view views[MANY];
        for (unsigned i = 0; i < MANY; i++) {
            views[i] = (struct member_view){.is_there = !is_out || i == late,
                                            .version = i == late ? 2 : 3};
        }
        keeper_init(&keeper, core, ring, is_out ? 9 : MANY - 1, 2, 2);
        keeper_learn(&keeper, &(struct keeper_news){newer, false}, views, SECOND);
        assert_int_equal(keeper_look(&keeper, views, SECOND), KEEPER_REST);
        const bool shares_range = late < 2 || late >= MANY - 3; /* with the last node */
        const bool is_awaited = (out >> late & 1) == 0 && (is_out || shares_range);
        assert_int_equal(keeper_look(&keeper, views, 2 * SECOND),
                         is_awaited ? KEEPER_REST : KEEPER_TAKE_UP);
    }
    topology_destroy(ring);
    topology_destroy(newer);
    keeper_clear(NULL);
}

static void the_first_and_the_last_node_are_missed_like_any_other(void **state)
{
    (void)state;
    static struct keeper_absences absences;
    for (unsigned away = 0; away < NODES; away += NODES - 1) {
        const uint16_t driver = away == 0 ? 1 : 0;
        keeper_make(driver, away); /* it joins */
        assert_int_equal(look(away, 0, 100 * SECOND), KEEPER_REST);
        assert_int_equal(look(away, 0, 700 * SECOND), KEEPER_TAKE_BACK);
        assert_true(
            slice_equal(keeper_change(&keeper, KEEPER_TAKE_BACK).name, topology->nodes[away].name));
        keeper_absences_get(&keeper, 700 * SECOND, &absences);
        assert_true(absences.count == 1 && absences.for_ms[0] == 600 * SECOND);
        keeper_clear(NULL);

        keeper_of(driver, NODES, 2, 3); /* writes fail without it */
        assert_int_equal(look(away, 0, 100 * SECOND), KEEPER_REST);
        assert_int_equal(look(away, 0, 160 * SECOND), KEEPER_TAKE_BACK);
        keeper_clear(NULL);

        keeper_make(driver, NODES); /* it may come back */
        keeper_init(&keeper, core, topology, driver, 1, 1);
        assert_int_equal(look_among(1, 1, away, 100 * SECOND), KEEPER_REST);
        assert_int_equal(look_among(1, 1, away, 110 * SECOND), KEEPER_KEEP);
        learn_of(away, false, 111 * SECOND); /* it is out, and has no turn */
        assert_int_equal(look(NODES, 0, 111 * SECOND), KEEPER_REST);
        assert_int_equal(look(away, 0, 112 * SECOND), KEEPER_TAKE_UP);
        keeper_clear(NULL);
    }
}

static void who_was_away_when_the_version_came_has_no_turn(void **state)
{
    (void)state;
    struct member_view views[NODES] = {
        [1].is_there = true, [2].is_there = true, [3].is_there = true};
    keeper_make(1, NODES);
    struct topology newer = *topology;
    newer.version++;
    keeper_learn(&keeper, &(struct keeper_news){&newer, false}, views, SECOND);
    assert_int_equal(look(0, 0, SECOND), KEEPER_REST);
    assert_int_equal(look(0, 0, 2 * SECOND), KEEPER_TAKE_UP);
    keeper_clear(NULL);
}

/* Older versions are refused without it at once; the end waits a moment. */
static void who_leaves_and_is_away_may_come_back_before_the_change_ends(void **state)
{
    (void)state;
    const struct ring_change leave = {.kind = RING_LEAVE, .name = slice_of_text("n3")};
    struct arena arena;
    arena_init(&arena, memory_system(), MIB);
    keeper_make(0, NODES);
    struct topology *leaving = ring_cluster_next(topology, &leave, &arena);
    const struct core_config config = core->config;
    keeper_clear(NULL);
    topology = leaving;
    core = core_create(memory_system(), &config, topology);
    for (uint64_t done = 2; done <= 3; done++) {
        keeper_init(&keeper, core, topology, 0, done, done);
        const struct member_view view = keeper_view(&keeper);
        struct member_view views[NODES] = {view, view, view, {.is_there = false}};
        assert_int_equal(keeper_look(&keeper, views, 100 * SECOND),
                         done == 2 ? KEEPER_KEEP : KEEPER_REST);
        assert_true(done == 2 || keeper_look(&keeper, views, 110 * SECOND) == KEEPER_PROPOSE);
    }
    keeper.given_up = 0;
    assert_int_equal(keeper_change(&keeper, KEEPER_PROPOSE).name.size, 0);
    keeper_clear(NULL);
    arena_clear(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_busy_node_delays_its_turn_but_takes_it, keeper_clear),
        cmocka_unit_test_teardown(a_node_is_still_busy_just_after_a_commit, keeper_clear),
        cmocka_unit_test_teardown(who_dies_in_its_turn_holds_up_the_next_for_ten_seconds,
                                  keeper_clear),
        cmocka_unit_test_teardown(who_is_out_has_no_turn, keeper_clear),
        cmocka_unit_test_teardown(who_comes_back_has_its_turn, keeper_clear),
        cmocka_unit_test_teardown(a_joining_node_that_stays_away_is_given_up, keeper_clear),
        cmocka_unit_test_teardown(one_node_alone_proposes_it, keeper_clear),
        cmocka_unit_test_teardown(the_next_one_proposes_it_when_the_first_is_dead, keeper_clear),
        cmocka_unit_test_teardown(another_one_that_is_away_takes_nothing_back, keeper_clear),
        cmocka_unit_test_teardown(writes_that_fail_for_a_change_end_it_after_a_minute,
                                  keeper_clear),
        cmocka_unit_test_teardown(a_change_that_holds_nothing_up_waits, keeper_clear),
        cmocka_unit_test_teardown(that_it_refuses_is_told_when_all_it_has_taken_is_durable,
                                  keeper_clear),
        cmocka_unit_test_teardown(an_empty_batch_waits_for_the_one_before_it_alone, keeper_clear),
        cmocka_unit_test_teardown(older_versions_are_taken_while_somebody_may_come_back,
                                  keeper_clear),
        cmocka_unit_test_teardown(who_has_long_been_away_is_not_waited_for_again, keeper_clear),
        cmocka_unit_test_teardown(it_has_settled_when_its_core_has, keeper_clear),
        cmocka_unit_test_teardown(the_end_is_proposed_when_all_have_settled, keeper_clear),
        cmocka_unit_test_teardown(who_is_out_stays_until_nobody_counts_on_it, keeper_clear),
        cmocka_unit_test_teardown(who_has_proposed_it_goes_first, keeper_clear),
        cmocka_unit_test_teardown(those_that_are_out_together_do_not_wait_for_each_other,
                                  keeper_clear),
        cmocka_unit_test_teardown(who_parts_and_is_away_is_given_a_minute, keeper_clear),
        cmocka_unit_test_teardown(requests_are_taken_up_to_the_newest_version_that_was_heard_of,
                                  keeper_clear),
        cmocka_unit_test_teardown(to_hear_of_a_version_again_puts_off_no_refusal, keeper_clear),
        cmocka_unit_test_teardown(who_does_not_take_its_turn_holds_up_the_next_for_a_while,
                                  keeper_clear),
        cmocka_unit_test_teardown(a_turn_that_was_interrupted_begins_anew, keeper_clear),
        cmocka_unit_test_teardown(who_is_part_of_a_still_newer_version_is_waited_for_again,
                                  keeper_clear),
        cmocka_unit_test_teardown(to_hear_of_a_newer_version_changes_nothing_about_older_ones,
                                  keeper_clear),
        cmocka_unit_test(who_parts_is_not_waited_for_if_it_is_gone_or_goes_on),
        cmocka_unit_test(each_absence_goes_to_the_next_keeper_as_far_as_its_clock_reaches_back),
        cmocka_unit_test(the_first_and_the_last_node_are_missed_like_any_other),
        cmocka_unit_test(only_nodes_that_share_a_range_take_turns),
        cmocka_unit_test(who_was_away_when_the_version_came_has_no_turn),
        cmocka_unit_test(who_leaves_and_is_away_may_come_back_before_the_change_ends),
        cmocka_unit_test(among_many_nodes_just_those_that_are_out_are_not_waited_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
