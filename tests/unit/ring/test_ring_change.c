/*
 * A ring that changes: which nodes hold a range meanwhile, that whoever knows one version meets
 * whoever knows the next, who has to do what before the one after that, and what is refused.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "ring/predecessor.h"
#include "ring/ring_change.h"
#include "ring/ring_difference.h"
#include "ring/document.h"
#include "tests/unit/support/ring_cluster.h"

enum { TOKENS = 8 };

static struct arena arena;
static uint64_t tokens_of[17][TOKENS];

static int make_arena(void **state)
{
    (void)state;
    arena_init(&arena, memory_system(), 64u << 20);
    return 0;
}

static int clear_arena(void **state)
{
    (void)state;
    arena_clear(&arena);
    return 0;
}

static struct topology *cluster_of(unsigned nodes, unsigned racks, unsigned factor, uint64_t seed)
{
    static const char *const names[] = {"r1", "r2", "r3", "r4"};
    struct random random;
    random_init(&random, seed);
    struct ring_cluster *cluster = ring_cluster_create(nodes);
    for (unsigned i = 0; i < nodes; i++) {
        for (unsigned t = 0; t < TOKENS; t++) {
            tokens_of[i][t] = random_next(&random);
        }
        ring_cluster_tokens(cluster, i, tokens_of[i], TOKENS);
        ring_cluster_put(cluster, i, "dc1", names[i % racks]);
    }
    ring_cluster_factor(cluster, "dc1", factor);
    struct topology *topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    return topology;
}

static struct topology_node_spec newcomer(void)
{
    return (struct topology_node_spec){.host_id = {{0xee}},
                                       .name = slice_of_text("new"),
                                       .address = slice_of_text("127.9.9.9"),
                                       .port = 9042,
                                       .datacenter = slice_of_text("dc1"),
                                       .rack = slice_of_text("r1"),
                                       .token_count = TOKENS};
}

static struct topology *next(const struct topology *now, const struct ring_change *change)
{
    return ring_cluster_next(now, change, &arena);
}

static void refused(const struct topology *now, const struct ring_change *change, const char *text)
{
    ring_cluster_refused(now, change, &arena, text);
}

static const struct ring_change finish = {.kind = RING_FINISH};
static const struct ring_change take_back = {.kind = RING_ABORT};

static struct ring_change join_of(const struct topology_node_spec *node)
{
    return (struct ring_change){.kind = RING_JOIN, .node = node, .seed = 5};
}

static struct ring_change leave_of(const char *name)
{
    return (struct ring_change){.kind = RING_LEAVE, .name = slice_of_text(name)};
}

static struct ring_change move_of(const char *name, uint32_t token_count)
{
    return (struct ring_change){
        .kind = RING_MOVE, .name = slice_of_text(name), .token_count = token_count, .seed = 5};
}

/* ---- quorums meet ---- */

/* Of the hosts that hold the token: bit i is the i-th of `order`. */
static unsigned holders(const struct topology *topology, uint64_t token, struct id *order,
                        unsigned *count)
{
    const struct replica_set *replicas = placement_replicas(topology, token);
    unsigned bits = 0;
    for (unsigned i = 0; i < replicas->count; i++) {
        const struct id *host = &topology->nodes[replicas->node[i]].host_id;
        unsigned at = 0;
        while (at < *count && !id_equal(&order[at], host)) {
            at++;
        }
        order[at] = *host;
        *count = at == *count ? at + 1 : *count;
        bits |= 1u << at;
    }
    return bits;
}

/* No quorum of the one misses every one of the other. */
static void meet_at(const struct topology *a, const struct topology *b, uint64_t token)
{
    struct id order[2 * REPLICAS_MAX];
    unsigned count = 0;
    unsigned of_a = holders(a, token, order, &count);
    unsigned of_b = holders(b, token, order, &count);
    unsigned quorum_a = consistency_quorum(a, placement_replicas(a, token));
    unsigned quorum_b = consistency_quorum(b, placement_replicas(b, token));
    assert_true(quorum_a <= (unsigned)__builtin_popcount(of_a));
    for (unsigned some = 0; some < 1u << count; some++) {
        bool is_quorum = (some & ~of_a) == 0 && (unsigned)__builtin_popcount(some) == quorum_a;
        assert_true(!is_quorum || (unsigned)__builtin_popcount(of_b & ~some) < quorum_b);
    }
}

static void meet(const struct topology *a, const struct topology *b)
{
    for (uint32_t i = 0; i < placement_range_count(a); i++) {
        meet_at(a, b, placement_range(a, i).up_to);
    }
    for (uint32_t i = 0; i < placement_range_count(b); i++) {
        meet_at(a, b, placement_range(b, i).up_to);
    }
}

static void change_and_meet(const struct topology *before, const struct ring_change *change)
{
    struct topology *changing = next(before, change);
    struct topology *after = next(changing, &finish);
    struct topology *back = next(changing, &take_back);
    assert_true(changing->is_changing && !after->is_changing && !back->is_changing);
    meet(changing, changing);
    meet(before, changing);
    meet(changing, after);
    meet(changing, back);
    if (after->is_parting) {
        struct topology *gone = next(after, &finish);
        meet(after, gone);
        assert_int_equal(gone->node_count, before->node_count - 1);
        topology_destroy(gone);
    }
    topology_destroy(changing);
    topology_destroy(after);
    topology_destroy(back);
}

static void whoever_knows_one_version_meets_whoever_knows_the_next(void **state)
{
    (void)state;
    const struct topology_node_spec node = newcomer();
    const struct ring_change joins = join_of(&node);
    const struct ring_change leaves = leave_of("n1");
    const struct ring_change grows = move_of("n0", 2 * TOKENS), shrinks = move_of("n0", 3);
    for (unsigned factor = 1; factor <= 5; factor++) {
        for (unsigned racks = 1; racks <= 4; racks++) {
            for (unsigned nodes = factor; nodes <= 7; nodes++) {
                struct topology *before = cluster_of(nodes, racks, factor, nodes * 100 + racks);
                change_and_meet(before, &joins);
                change_and_meet(before, &grows);
                change_and_meet(before, &shrinks);
                if (nodes > factor) {
                    change_and_meet(before, &leaves);
                }
                topology_destroy(before);
                arena_reset(&arena);
            }
        }
    }
}

/* ---- who holds a range ---- */

static void a_range_that_moves_has_one_replica_more_for_a_while(void **state)
{
    (void)state;
    const struct topology_node_spec node = newcomer();
    const struct ring_change joins = join_of(&node);
    struct topology *before = cluster_of(3, 1, 3, 1);
    struct topology *changing = next(before, &joins);
    struct topology *after = next(changing, &finish);
    uint16_t new = topology_node_by_name(changing, slice_of_text("new"));
    unsigned moved = 0;
    for (uint32_t i = 0; i < placement_range_count(changing); i++) {
        uint64_t token = placement_range(changing, i).up_to;
        const struct replica_set *meanwhile = placement_replicas(changing, token);
        const struct replica_set *then = placement_replicas(after, token);
        bool moves = meanwhile->count == 4;
        moved += moves;
        assert_int_equal(meanwhile->settled, 3);
        assert_int_equal(consistency_quorum(changing, meanwhile), moves ? 3 : 2);
        assert_int_equal(replica_set_position(meanwhile, new), moves ? 3 : -1);
        assert_int_equal(then->count, 3);
        assert_int_equal(then->settled, 3);
        assert_int_equal(then->former, moves ? 1 : 0);
        assert_int_equal(consistency_quorum(after, then), 2);
    }
    assert_true(moved > 0 && moved < placement_range_count(changing));
    topology_destroy(before);
    topology_destroy(changing);
    topology_destroy(after);
}

static void after_the_next_change_nothing_is_left_of_the_one_before(void **state)
{
    (void)state;
    const struct topology_node_spec node = newcomer();
    const struct ring_change joins = join_of(&node);
    const struct ring_change leaves = leave_of("new");
    struct topology *before = cluster_of(4, 2, 3, 1);
    struct topology *one = next(before, &joins);
    struct topology *two = next(one, &finish);
    struct topology *three = next(two, &leaves);
    struct topology *parting = next(three, &finish);
    struct topology *four = next(parting, &finish);
    refused(parting, &take_back,
            "node \"new\" has already handed over its data: its departure cannot be aborted");
    topology_destroy(parting);
    for (uint32_t i = 0; i < placement_range_count(before); i++) {
        uint64_t token = placement_range(before, i).up_to;
        const struct replica_set *first = placement_replicas(before, token);
        const struct replica_set *last = placement_replicas(four, token);
        assert_memory_equal(first->node, last->node, first->count * sizeof(first->node[0]));
        assert_int_equal(first->count, last->count);
        assert_int_equal(last->former, 0);
    }
    assert_int_equal(four->left_count, 1);
    assert_true(topology_has_left(four, &node.host_id));
    /* However often the name is used again, one entry bars all its earlier nodes. */
    for (unsigned use = 0; use < 3; use++) {
        struct topology *again = next(four, &joins);
        assert_int_equal(again->left_count, 1);
        assert_true(predecessor_is_entry(again->left));
        assert_false(topology_has_left(again, &node.host_id));
        assert_true(predecessor_matches(again, &node.host_id, one->version));
        assert_true(predecessor_matches(again, &node.host_id, four->version));
        assert_false(predecessor_matches(again, &node.host_id, again->version));
        assert_false(predecessor_matches(again, &before->nodes[0].host_id, one->version));
        struct topology *aborted = next(again, &take_back);
        topology_destroy(four);
        four = next(aborted, &finish);
        topology_destroy(aborted);
        topology_destroy(again);
    }
    topology_destroy(before);
    topology_destroy(one);
    topology_destroy(two);
    topology_destroy(three);
    topology_destroy(four);
}

/* ---- more of all data, or less ---- */

/* Everybody else's sets are what they were, but for one of them that goes or comes. */
static void only_one_gains(const struct topology *before, const struct topology *after,
                           uint16_t index)
{
    for (uint32_t i = 0; i < placement_range_count(after); i++) {
        uint64_t token = placement_range(after, i).up_to;
        const struct replica_set *was = placement_replicas(before, token);
        const struct replica_set *is = placement_replicas(after, token);
        assert_int_equal(is->count, was->count);
        for (unsigned r = 0; r < is->count; r++) {
            assert_true(is->node[r] == index || replica_set_position(was, is->node[r]) >= 0);
        }
    }
}

static void who_gets_more_tokens_gets_more_data(void **state)
{
    (void)state;
    const struct ring_change grows = move_of("n2", 2 * TOKENS), shrinks = move_of("n2", TOKENS);
    struct topology *before = cluster_of(9, 1, 3, 1);
    struct topology *moving = next(before, &grows), *more = next(moving, &finish);
    struct topology *moving_back = next(more, &shrinks), *less = next(moving_back, &finish);
    uint16_t index = topology_node_by_name(before, slice_of_text("n2"));
    assert_int_equal(more->nodes[index].token_count, 2 * TOKENS);
    assert_int_equal(less->nodes[index].token_count, TOKENS);
    only_one_gains(before, more, index);
    only_one_gains(less, more, index);
    double share = placement_ownership_effective(more, index);
    assert_true(share > 0.5 && share < 0.7); /* two of ten parts, three times */
    share = placement_ownership_effective(less, index);
    assert_true(share > 0.28 && share < 0.39);
    refused(before, &shrinks, "node \"n2\" already has that many tokens");
    refused(moving, &shrinks, "node \"n2\" is changing its tokens: one change at a time");
    const struct ring_change too_many = move_of("n2", TOKENS_PER_NODE_MAX + 1);
    refused(before, &too_many, "node \"n2\" can have 1 to 256 tokens");
    struct topology *const all[] = {before, moving, more, moving_back, less};
    for (unsigned i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        topology_destroy(all[i]);
    }
}

/* ---- one in the place of another ---- */

static struct ring_change replace_of(const char *name, const struct topology_node_spec *node)
{
    return (struct ring_change){.kind = RING_REPLACE, .name = slice_of_text(name), .node = node};
}

static void no_place_is_taken_with_a_loss_unless_somebody_says_so(void **state)
{
    (void)state;
    const struct topology_node_spec node = newcomer();
    struct topology *single = cluster_of(3, 1, 1, 1), *triple = cluster_of(3, 1, 3, 1);
    struct ring_change replaces = replace_of("n2", &node);
    struct topology_spec spec;
    struct topology_problem said;
    assert_int_equal(ring_change_make(single, &replaces, memory_system(), &arena, &spec, &said),
                     ERR_INVALID);
    assert_non_null(strstr(said.text, "node \"n2\" has the last copy of "));
    topology_destroy(next(triple, &replaces));
    replaces.lacking[0] = (uint8_t)(1u << topology_node_by_name(triple, slice_of_text("n1")));
    refused(triple, &replaces,
            "node \"n2\" may hold the only current copy of 100.0% of all data of a keyspace: bring "
            "it back, or start the new node with `columbad --accept-data-loss`");
    replaces.accepts_loss = true;
    topology_destroy(next(triple, &replaces));
    topology_destroy(next(single, &replaces));
    topology_destroy(single);
    topology_destroy(triple);
}

static void would_lose(const struct topology *now, const struct ring_change *change, double share)
{
    struct topology_spec spec;
    struct topology_problem said;
    char expected[32];
    snprintf(expected, sizeof expected, " of %.1f%% of all data", 100 * share);
    assert_int_equal(ring_change_make(now, change, memory_system(), &arena, &spec, &said),
                     ERR_INVALID);
    assert_non_null(strstr(said.text, expected));
}

static void what_would_be_lost_is_that_of_those_who_are_gone_whichever_they_are(void **state)
{
    (void)state;
    const struct topology_node_spec node = newcomer();
    struct topology *single = cluster_of(17, 1, 1, 1);
    for (uint16_t i = 1; i < 17; i++) {
        struct ring_change replaces = replace_of("n0", &node);
        const struct ring_change removes = {
            .kind = RING_LEAVE, .name = single->nodes[i].name, .are_gone = true};
        const double share = placement_ownership(single, i);
        would_lose(single, &removes, share);
        replaces.lacking[i / 8] = (uint8_t)(1u << i % 8);
        would_lose(single, &replaces, share + placement_ownership(single, 0));
    }
    topology_destroy(single);
}

static void who_takes_a_place_has_the_same_ranges(void **state)
{
    (void)state;
    const struct topology_node_spec node = newcomer();
    const struct ring_change replaces = replace_of("n2", &node);
    for (unsigned racks = 1; racks <= 4; racks++) {
        struct topology *before = cluster_of(5, racks, 3, racks);
        struct topology *after;
        struct topology_node_spec beside = newcomer();
        const struct ring_change wrong = replace_of("n1", &beside);
        const uint16_t gone = topology_node_by_name(before, slice_of_text("n2"));
        beside.rack = before->racks[before->nodes[gone].rack].name;
        after = next(before, &(struct ring_change){
                                 .kind = RING_REPLACE, .name = replaces.name, .node = &beside});
        const uint16_t new = topology_node_by_name(after, slice_of_text("new"));
        assert_false(after->is_changing || after->is_parting);
        assert_true(topology_has_left(after, &before->nodes[gone].host_id));
        assert_int_equal(after->node_count, before->node_count);
        assert_int_equal(placement_range_count(after), placement_range_count(before));
        for (uint32_t i = 0; i < placement_range_count(before); i++) {
            const struct replica_set *was = placement_range(before, i).replicas;
            const struct replica_set *is = placement_range(after, i).replicas;
            assert_int_equal(is->count, was->count);
            assert_int_equal(is->settled, was->settled);
            assert_int_equal(is->former, 0);
            for (unsigned r = 0; r < is->count; r++) {
                const struct id *its = &before->nodes[was->node[r]].host_id;
                assert_true(was->node[r] == gone
                                ? is->node[r] == new
                                : id_equal(its, &after->nodes[is->node[r]].host_id));
            }
        }
        if (racks == 4) {
            refused(before, &wrong,
                    "node \"new\" must be in the same location as the node it replaces: datacenter "
                    "\"dc1\", rack \"r2\"");
        }
        topology_destroy(before);
        topology_destroy(after);
    }
}

/* The only way where there are no more nodes than replicas. */
static void a_place_is_taken_of_a_member_only(void **state)
{
    (void)state;
    struct topology_node_spec node = newcomer();
    struct ring_change replaces = replace_of("n1", &node), strange = replace_of("who", &node);
    struct topology *before = cluster_of(3, 1, 3, 1);
    node.address = before->nodes[1].address; /* which is free then */
    node.port = before->nodes[1].port;
    struct topology *after = next(before, &replaces);
    refused(before, &strange, "node \"who\" is not part of the cluster");
    refused(after, &replaces,
            "node \"n1\" has left the cluster: it may have been replaced already");
    node.address = before->nodes[0].address;
    node.port = before->nodes[0].port;
    refused(before, &replaces, "node \"n0\" has this address and port already");
    const struct ring_change again = replace_of("n0", &node);
    refused(after, &again, "node \"new\" is part of the cluster already: give another node_name");
    topology_destroy(before);
    topology_destroy(after);
}

static void differs(const struct topology *before, const struct topology *after, const char *text)
{
    struct topology_problem said;
    ring_difference(before, after, &said);
    assert_string_equal(said.text, text);
}

static void what_a_version_changed_is_told_in_words(void **state)
{
    (void)state;
    const struct topology_node_spec node = newcomer();
    const struct ring_change joins = join_of(&node), leaves = leave_of("n1");
    const struct ring_change replaces = replace_of("n2", &node);
    struct topology *before = cluster_of(5, 1, 3, 1);
    struct topology *joining = next(before, &joins), *joined = next(joining, &finish);
    struct topology *leaving = next(before, &leaves), *parting = next(leaving, &finish);
    struct topology *left = next(parting, &finish), *replaced = next(before, &replaces);
    struct topology *back = next(joining, &take_back), *stays = next(leaving, &take_back);
    differs(before, joining, "\"new\" joins");
    differs(joining, joined, "\"new\" has joined");
    differs(before, joined, "\"new\" has joined");
    differs(joining, back, "\"new\" does not join (join aborted)");
    differs(before, leaving, "\"n1\" leaves");
    differs(leaving, parting, "\"n1\" has handed over its data");
    differs(parting, left, "\"n1\" has left");
    differs(leaving, stays, "\"n1\" stays (leave aborted)");
    differs(before, replaced, "\"new\" replaces \"n2\"");
    const struct ring_change grows = move_of("n1", 2 * TOKENS);
    struct topology *moving = next(before, &grows);
    struct topology *moved = next(moving, &finish), *not_moved = next(moving, &take_back);
    differs(before, moving, "\"n1\" will have 16 tokens");
    differs(moving, moved, "\"n1\" has 16 tokens");
    differs(moving, not_moved, "\"n1\" still has 8 tokens");
    topology_destroy(moving);
    topology_destroy(moved);
    topology_destroy(not_moved);
    differs(before, before, "the same nodes");
    struct topology *const all[] = {before, joining,  joined, leaving, parting,
                                    left,   replaced, back,   stays};
    for (unsigned i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
        topology_destroy(all[i]);
    }
}

/* Else their names would fill the ring some day, whoever is in it. */
static void the_oldest_names_that_left_are_forgotten(void **state)
{
    (void)state;
    const struct ring_change second = leave_of("n1");
    struct ring_cluster *cluster = ring_cluster_create(NODES_MAX);
    for (unsigned i = 0; i < 3; i++) {
        tokens_of[i][0] = i;
        ring_cluster_tokens(cluster, i, tokens_of[i], 1);
    }
    for (unsigned i = 3; i < NODES_MAX; i++) { /* the last one first */
        cluster->nodes[i].state = MEMBER_LEFT;
        cluster->nodes[i].since = 2 * NODES_MAX - i;
    }
    ring_cluster_factor(cluster, "dc1", 1);
    cluster->spec.version = 2 * NODES_MAX;
    struct topology *before = ring_cluster_topology(cluster);
    struct topology *after = next(before, &second);
    assert_int_equal(after->node_count, 3);
    assert_int_equal(after->left_count, NODES_LEFT_MAX);
    assert_true(topology_has_left(after, &cluster->nodes[3].host_id));
    assert_false(topology_has_left(after, &cluster->nodes[NODES_MAX - 1].host_id));
    ring_cluster_destroy(cluster);
    topology_destroy(before);
    topology_destroy(after);
}

/* ---- several are gone for good ---- */

static void several_leave_at_once(void **state)
{
    (void)state;
    const struct slice others[] = {slice_of_text("n3"), slice_of_text("n4")};
    struct ring_change leaves = leave_of("n1");
    leaves.others = others;
    leaves.other_count = 1;
    leaves.are_gone = leaves.accepts_loss = true;
    struct topology *before = cluster_of(6, 1, 3, 1);
    struct topology *changing = next(before, &leaves), *parting = next(changing, &finish);
    struct topology *after = next(parting, &finish), *back = next(changing, &take_back);
    assert_true(changing->is_changing && parting->is_parting && !after->is_parting);
    assert_int_equal(after->node_count, 4);
    assert_int_equal(back->node_count, 6);
    meet(before, changing);
    meet(changing, parting);
    meet(parting, after);
    leaves.other_count = 2;
    refused(
        before, &leaves,
        "the nodes to be removed hold all copies of 13.5% of all data: bring one back, or start it "
        "with its old name on an empty data directory, with `columbad --accept-data-loss`");
    leaves.other_count = 1;
    leaves.accepts_loss = false;
    refused(before, &leaves,
            "the nodes to be removed hold most copies of 27.4% of all data, so writes that only "
            "they acknowledged would be lost: bring one back, or add --accept-data-loss");
    leaves.other_count = 0; /* two of three are left, and know everything */
    topology_destroy(next(before, &leaves));
    topology_destroy(before);
    topology_destroy(changing);
    topology_destroy(parting);
    topology_destroy(after);
    topology_destroy(back);
}

/* Those that have left stand in none, and there are no more than eight. */
static void one_of_eight_data_centres_gets_smaller_twice(void **state)
{
    (void)state;
    static const char *const names[] = {"a", "b", "c", "d", "e", "f", "g", "h"};
    const struct ring_change first = leave_of("n0"), second = leave_of("n8");
    struct ring_cluster *cluster = ring_cluster_create(2 * DATACENTERS_MAX + 1);
    for (unsigned i = 0; i <= 2 * DATACENTERS_MAX; i++) {
        tokens_of[i][0] = i;
        ring_cluster_tokens(cluster, i, tokens_of[i], 1);
        ring_cluster_put(cluster, i, names[i % DATACENTERS_MAX], "r1");
    }
    ring_cluster_factor(cluster, "a", 1);
    ring_cluster_factor(cluster, "b", 1);
    struct topology *before = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    struct topology *leaving = next(before, &first), *parting = next(leaving, &finish);
    struct topology *left = next(parting, &finish), *again = next(left, &second);
    assert_int_equal(left->left_count, 1);
    assert_int_equal(again->datacenter_count, DATACENTERS_MAX);
    topology_destroy(before);
    topology_destroy(leaving);
    topology_destroy(parting);
    topology_destroy(left);
    topology_destroy(again);
}

/* ---- what is refused ---- */

static void what_is_not_safe_is_refused(void **state)
{
    (void)state;
    struct topology_node_spec node = newcomer();
    const struct ring_change joins = join_of(&node);
    const struct ring_change leaves = leave_of("n1");
    const struct ring_change stranger = leave_of("who");
    struct topology *topology = cluster_of(3, 1, 3, 1);
    refused(topology, &leaves,
            "data centre \"dc1\" would have fewer nodes than replicas: add a node first, or "
            "replace a permanently lost node (`replace`)");
    refused(topology, &stranger, "node \"who\" is not part of the cluster");
    refused(topology, &finish, "cluster \"test\" has no topology change in progress");
    node.address = topology->nodes[1].address;
    refused(topology, &joins, "node \"n1\" has this address and port already");
    node.name = topology->nodes[2].name;
    refused(topology, &joins, "node \"n2\" is part of the cluster already: give another node_name");
    node = newcomer();
    struct topology *changing = next(topology, &joins);
    refused(changing, &leaves, "node \"new\" is joining: one change at a time");
    topology_destroy(topology);
    topology_destroy(changing);
}

/* ---- one step after the other ---- */

/* Until it has the version after the change, others count it among the replicas. */
static void one_that_leaves_has_its_turn_like_all(void **state)
{
    (void)state;
    struct topology *before = cluster_of(4, 1, 3, 1);
    const struct ring_change leaves = {.kind = RING_LEAVE, .name = before->nodes[0].name};
    struct topology *topology = next(before, &leaves);
    struct member_view views[4];
    for (unsigned i = 0; i < 4; i++) {
        views[i] = (struct member_view){.is_there = true, .version = 2};
    }
    assert_true(steps_is_turn(topology, 0, views, 3));
    assert_false(steps_is_turn(topology, 1, views, 3));
    views[0] = (struct member_view){.is_there = false, .version = 3};
    assert_false(steps_is_turn(topology, 1, views, 3));
    views[0].is_there = true;
    assert_true(steps_is_turn(topology, 1, views, 3));
    topology_destroy(before);
    topology_destroy(topology);
}

static void the_next_version_begins_when_everybody_has_done_its_part(void **state)
{
    (void)state;
    const struct topology_node_spec node = newcomer();
    const struct ring_change joins = join_of(&node);
    struct topology *before = cluster_of(3, 1, 3, 1);
    struct topology *topology = next(before, &joins);
    struct member_view views[4];
    enum member_step step;
    for (unsigned i = 0; i < 4; i++) {
        views[i] = (struct member_view){.is_there = true, .version = 1, .refuses = 1, .settled = 1};
    }
    assert_true(steps_is_turn(before, 0, views, 2));
    assert_false(steps_is_turn(before, 1, views, 2));
    views[0].version = 2;
    assert_true(steps_is_turn(before, 1, views, 2));
    assert_int_equal(steps_next(topology, 0, views), STEP_NONE);
    assert_int_equal(steps_awaited(topology, views, &step), 1);
    views[1].version = views[2].version = views[3].version = 2;
    assert_int_equal(steps_next(topology, 2, views), STEP_REFUSE);
    views[0].refuses = views[1].refuses = views[2].refuses = 2;
    assert_int_equal(steps_next(topology, 2, views), STEP_NONE);
    views[3].refuses = 2;
    assert_int_equal(steps_next(topology, 3, views), STEP_SETTLE);
    for (unsigned i = 0; i < 4; i++) {
        views[i].settled = 2;
    }
    assert_int_equal(steps_next(topology, 0, views), STEP_FINISH);
    assert_int_equal(steps_next(topology, 1, views), STEP_NONE);
    views[2].is_there = false;
    assert_int_equal(steps_next(topology, 0, views), STEP_NONE);
    assert_int_equal(steps_awaited(topology, views, &step), 2);
    topology_destroy(before);
    topology_destroy(topology);
}

static void who_leaves_and_is_gone_is_not_waited_for(void **state)
{
    (void)state;
    const struct ring_change leaves = leave_of("n0");
    struct topology *before = cluster_of(4, 1, 3, 1);
    struct topology *topology = next(before, &leaves);
    struct member_view views[4] = {{.is_there = false}};
    for (unsigned i = 1; i < 4; i++) {
        views[i] = (struct member_view){.is_there = true, .version = 2, .refuses = 2, .settled = 2};
    }
    assert_int_equal(steps_next(topology, 1, views), STEP_FINISH);
    views[0] = (struct member_view){.is_there = true, .version = 2, .refuses = 2, .settled = 1};
    assert_int_equal(steps_next(topology, 1, views), STEP_NONE);
    assert_int_equal(steps_next(topology, 0, views), STEP_SETTLE);
    topology_destroy(before);
    topology_destroy(topology);
}

static bool holds(const struct topology *topology, uint64_t token, const struct id *host)
{
    const uint16_t node = topology_node_by_host(topology, host);
    const uint32_t count = placement_range_count(topology);
    uint32_t range = 0;
    while (range < count && placement_range(topology, range).up_to < token) {
        range++;
    }
    return replica_set_position(placement_range(topology, range % count).replicas, node) >= 0;
}

/* By the two stable versions alone: it holds a range, in either of them, that the newcomer gets. */
static bool shares_with_newcomer(const struct topology *before, const struct topology *after,
                                 const struct id *host)
{
    const struct id joining = newcomer().host_id;
    for (uint32_t i = 0; i < placement_range_count(after); i++) {
        const uint64_t token = placement_range(after, i).up_to;
        if (holds(after, token, &joining) &&
            (holds(before, token, host) || holds(after, token, host))) {
            return true;
        }
    }
    return false;
}

static void a_node_that_is_down_holds_up_only_a_change_of_its_ranges(void **state)
{
    (void)state;
    enum { NODES = 16 };
    struct topology_node_spec node = newcomer();
    node.token_count = 2;
    struct topology *before = cluster_of(NODES, 1, 3, 1);
    const struct ring_change joins = join_of(&node);
    struct topology *changing = next(before, &joins);
    struct topology *after = next(changing, &finish);
    const uint16_t self = topology_node_by_host(changing, &node.host_id);
    unsigned needed = 0;
    for (uint16_t down = 0; down < NODES; down++) {
        const struct id *host = &before->nodes[down].host_id;
        const bool is_needed = shares_with_newcomer(before, after, host);
        needed += is_needed;
        struct member_view views[NODES + 1];
        for (unsigned i = 0; i <= NODES; i++) {
            views[i] = (struct member_view){.is_there = true, .version = 2, .refuses = 2};
        }
        views[topology_node_by_host(changing, host)] = (struct member_view){.version = 1};
        assert_int_equal(steps_next(changing, self, views), is_needed ? STEP_NONE : STEP_SETTLE);

        struct ring_change without = joins;
        struct topology_spec made;
        struct topology_problem problem;
        node_set_add(&without.down, down);
        assert_int_equal(
            ring_change_make(before, &without, memory_system(), &arena, &made, &problem),
            is_needed ? ERR_UNAVAILABLE : COLUMBA_OK);
    }
    assert_in_range(needed, 3, NODES - 3);
    topology_destroy(before);
    topology_destroy(changing);
    topology_destroy(after);
}

/* One dies for good while another joins. The change is taken back, and then it has to be possible
 * to take out the dead one: the others come to rest without it. */
static void who_is_gone_for_good_does_not_keep_the_others_from_it(void **state)
{
    (void)state;
    const struct topology_node_spec node = newcomer();
    const struct ring_change joins = join_of(&node), leaves = leave_of("n0");
    struct topology *before = cluster_of(4, 1, 3, 1);
    struct topology *changing = next(before, &joins);
    struct topology *stable = next(changing, &take_back);
    struct topology *left = next(before, &leaves), *parting = next(left, &finish);
    struct member_view views[5] = {{.is_there = false}};
    for (unsigned i = 0; i < 4; i++) {
        views[i] = (struct member_view){.is_there = i != 2, .version = 3, .refuses = 1};
    }
    assert_int_equal(steps_next(stable, 1, views), STEP_REFUSE);
    views[0].refuses = views[1].refuses = views[3].refuses = 3;
    assert_int_equal(steps_next(stable, 1, views), STEP_SETTLE);
    views[0].settled = views[1].settled = views[3].settled = 3;
    assert_int_equal(steps_next(stable, 0, views), STEP_FINISH); /* who was to join goes */
    /* … nor one that leaves from its end, which cannot be taken back. */
    assert_int_equal(steps_next(parting, 1, views), STEP_FINISH);
    /* Nobody joins before it is there, or out. */
    enum member_step step;
    assert_int_equal(steps_awaited(stable, views, &step), 2);
    topology_destroy(before);
    topology_destroy(changing);
    topology_destroy(stable);
    topology_destroy(left);
    topology_destroy(parting);
}

/* ---- the document ---- */

static void a_document_is_read_as_it_was_written(void **state)
{
    (void)state;
    static uint8_t bytes[DOCUMENT_MAX_BYTES], again[DOCUMENT_MAX_BYTES];
    const struct topology_node_spec node = newcomer();
    const struct ring_change joins = join_of(&node);
    struct topology *before = cluster_of(5, 3, 3, 1);
    struct topology *changing = next(before, &joins);
    struct topology *back = next(changing, &take_back);
    const struct ring_change moves = move_of("n1", 2 * TOKENS);
    struct topology *rest = next(back, &finish), *topology = next(rest, &moves);
    topology_destroy(rest);
    struct topology_spec spec, read;
    struct writer writer = writer_of(bytes, sizeof bytes);
    assert_int_equal(document_of(topology, &arena, &spec), COLUMBA_OK);
    assert_true(document_encode(&spec, &writer));
    struct slice written = writer_done(&writer);
    assert_int_equal(document_decode(written, &arena, &read), COLUMBA_OK);
    writer = writer_of(again, sizeof again);
    assert_true(document_encode(&read, &writer));
    assert_true(slice_equal(written, writer_done(&writer)));
    for (size_t size = 0; size < written.size; size++) {
        assert_int_equal(document_decode(slice_of(bytes, size), &arena, &read), ERR_MALFORMED);
    }
    bytes[0] = DOCUMENT_FORMAT + 1;
    assert_int_equal(document_decode(written, &arena, &read), ERR_NEWER_FORMAT);
    struct topology_node_spec late = spec.nodes[0];
    spec.version = spec.keyspace.since = late.since = UINT64_MAX;
    spec.nodes = &late;
    spec.node_count = 1;
    writer = writer_of(bytes, sizeof bytes);
    assert_true(document_encode(&spec, &writer));
    assert_int_equal(document_decode(writer_done(&writer), &arena, &read), COLUMBA_OK);
    assert_true((read.version & read.keyspace.since & read.nodes[0].since) == UINT64_MAX);
    topology_destroy(before);
    topology_destroy(changing);
    topology_destroy(back);
    topology_destroy(topology);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(whoever_knows_one_version_meets_whoever_knows_the_next),
        cmocka_unit_test(a_range_that_moves_has_one_replica_more_for_a_while),
        cmocka_unit_test(after_the_next_change_nothing_is_left_of_the_one_before),
        cmocka_unit_test(who_takes_a_place_has_the_same_ranges),
        cmocka_unit_test(no_place_is_taken_with_a_loss_unless_somebody_says_so),
        cmocka_unit_test(what_would_be_lost_is_that_of_those_who_are_gone_whichever_they_are),
        cmocka_unit_test(a_place_is_taken_of_a_member_only),
        cmocka_unit_test(what_a_version_changed_is_told_in_words),
        cmocka_unit_test(who_gets_more_tokens_gets_more_data),
        cmocka_unit_test(the_oldest_names_that_left_are_forgotten),
        cmocka_unit_test(several_leave_at_once),
        cmocka_unit_test(one_of_eight_data_centres_gets_smaller_twice),
        cmocka_unit_test(what_is_not_safe_is_refused),
        cmocka_unit_test(one_that_leaves_has_its_turn_like_all),
        cmocka_unit_test(the_next_version_begins_when_everybody_has_done_its_part),
        cmocka_unit_test(who_leaves_and_is_gone_is_not_waited_for),
        cmocka_unit_test(a_node_that_is_down_holds_up_only_a_change_of_its_ranges),
        cmocka_unit_test(who_is_gone_for_good_does_not_keep_the_others_from_it),
        cmocka_unit_test(a_document_is_read_as_it_was_written),
    };
    return cmocka_run_group_tests(tests, make_arena, clear_arena);
}
