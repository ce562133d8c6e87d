/*
 * Several nodes join, leave and move in one change: whoever knows one version still meets whoever
 * knows the next, however it ends; who cannot go along; and who is waited for.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/random.h"
#include "ring/document.h"
#include "ring/ring_change.h"
#include "ring/ring_difference.h"
#include "cpu_time.h"
#include "tests/unit/support/ring_cluster.h"

enum { TOKENS = 2, NODES = 12, NEWCOMERS = RING_WISHES_MAX, TOPOLOGIES = 32 };

static const char *const centres[] = {"dc1", "dc2"};
static const char *const racks[] = {"r1", "r2", "r3"};
static const struct ring_change finish = {.kind = RING_FINISH};
static const struct ring_change take_back = {.kind = RING_ABORT};

static struct arena arena;
static struct topology *made[TOPOLOGIES];
static unsigned made_count;
static struct ring_wish wishes[RING_WISHES_MAX];
static uint32_t wish_count;

static int begin(void **state)
{
    (void)state;
    arena_init(&arena, memory_system(), 64u << 20);
    return 0;
}

static int clear(void **state)
{
    (void)state;
    while (made_count > 0) {
        topology_destroy(made[--made_count]);
    }
    wish_count = 0;
    arena_clear(&arena);
    return begin(state);
}

static const struct topology *kept(struct topology *topology)
{
    assert_true(made_count < TOPOLOGIES);
    return made[made_count++] = topology;
}

struct shape {
    unsigned nodes; /* in each data centre, as the factor */
    unsigned factor;
    unsigned racks;
    unsigned centres;
};

static const struct topology *cluster_of(struct shape shape)
{
    static uint64_t tokens[NODES][TOKENS];
    const unsigned count = shape.nodes * shape.centres;
    struct random random;
    random_init(&random, count * 100 + shape.racks);
    struct ring_cluster *cluster = ring_cluster_create(count);
    for (unsigned i = 0; i < count; i++) {
        for (unsigned t = 0; t < TOKENS; t++) {
            tokens[i][t] = random_next(&random);
        }
        ring_cluster_tokens(cluster, i, tokens[i], TOKENS);
        ring_cluster_put(cluster, i, centres[i % shape.centres], racks[i % shape.racks]);
    }
    for (unsigned i = 0; i < shape.centres; i++) {
        ring_cluster_factor(cluster, centres[i], shape.factor);
    }
    const struct topology *topology = kept(ring_cluster_topology(cluster));
    ring_cluster_destroy(cluster);
    return topology;
}

static const struct topology *five(void)
{
    return cluster_of((struct shape){.nodes = 5, .factor = 3, .racks = 1, .centres = 1});
}

static void wish(struct ring_change change)
{
    change.seed = wish_count;
    wishes[wish_count++] = (struct ring_wish){.change = change};
}

/* "new0", … */
static void joins(unsigned number, const char *centre, const char *rack)
{
    static struct topology_node_spec nodes[NEWCOMERS];
    static char names[NEWCOMERS][16];
    snprintf(names[number], sizeof names[number], "new%u", number);
    nodes[number] = (struct topology_node_spec){.host_id = {{0xee, (uint8_t)number}},
                                                .name = slice_of_text(names[number]),
                                                .address = slice_of_text("127.9.9.9"),
                                                .port = 9000 + number,
                                                .datacenter = slice_of_text(centre),
                                                .rack = slice_of_text(rack),
                                                .token_count = TOKENS};
    wish((struct ring_change){.kind = RING_JOIN, .node = &nodes[number]});
}

static void leaves(struct slice name)
{
    wish((struct ring_change){.kind = RING_LEAVE, .name = name});
}

static void moves(struct slice name)
{
    wish((struct ring_change){.kind = RING_MOVE, .name = name, .token_count = 2 * TOKENS});
}

/* As the others get it: by the document. */
static const struct topology *read_back(const struct topology_spec *spec)
{
    static uint8_t bytes[DOCUMENT_MAX_BYTES];
    struct writer writer = writer_of(bytes, sizeof bytes);
    struct topology_spec read;
    struct topology *topology;
    assert_true(document_encode(spec, &writer));
    assert_int_equal(document_decode(writer_done(&writer), &arena, &read), COLUMBA_OK);
    assert_int_equal(topology_create(memory_system(), &read, &topology, NULL), COLUMBA_OK);
    return kept(topology);
}

static const struct topology *gathered(const struct topology *now)
{
    struct topology_spec spec;
    assert_true(ring_change_gather(now, wishes, wish_count, memory_system(), &arena, &spec));
    assert_int_equal(spec.version, now->version + 1);
    return read_back(&spec);
}

static const struct topology *next(const struct topology *now, const struct ring_change *change)
{
    struct topology_spec spec;
    struct topology_problem problem;
    assert_int_equal(ring_change_make(now, change, memory_system(), &arena, &spec, &problem),
                     COLUMBA_OK);
    return read_back(&spec);
}

static const struct topology *without(const struct topology *now, struct slice name)
{
    return next(now, &(struct ring_change){.kind = RING_ABORT, .name = name});
}

/* ---- quorums meet ---- */

struct view {
    const struct replica_set *replicas;
    struct consistency_plan plan;
    uint32_t hosts[REPLICAS_MAX]; /* a bit for each, the same in all versions */
};

static uint32_t host_bit(const struct topology_node *node)
{
    const char *name = (const char *)node->name.data;
    unsigned number;
    if (sscanf(name, "new%u", &number) == 1) {
        return 1u << (NODES + number);
    }
    assert_int_equal(sscanf(name, "n%u", &number), 1);
    return 1u << number;
}

static struct view view_of(const struct topology *topology, uint64_t token, enum consistency level)
{
    struct view view = {.replicas = placement_replicas(topology, token)};
    consistency_plan_init(&view.plan, topology, view.replicas, level, 0);
    for (unsigned i = 0; i < view.replicas->count; i++) {
        view.hosts[i] = host_bit(&topology->nodes[view.replicas->node[i]]);
    }
    return view;
}

static uint32_t hosts_of(const struct view *view, unsigned positions)
{
    uint32_t hosts = 0;
    for (unsigned i = 0; i < view->replicas->count; i++) {
        hosts |= (positions >> i & 1u) != 0 ? view->hosts[i] : 0;
    }
    return hosts;
}

static bool can_do_without(const struct view *view, uint32_t hosts)
{
    unsigned positions = 0;
    for (unsigned i = 0; i < view->replicas->count; i++) {
        positions |= (view->hosts[i] & hosts) == 0 ? 1u << i : 0u;
    }
    return consistency_is_met(&view->plan, (uint16_t)positions);
}

/* Whichever acknowledge, the reader hears one of them, or of those that were `given` it. */
static void meet_at(const struct view *writer, const struct view *reader, uint32_t given)
{
    bool is_missed = false;
    for (unsigned acked = 0; acked < 1u << writer->replicas->count && !is_missed; acked++) {
        is_missed = consistency_is_met(&writer->plan, (uint16_t)acked) &&
                    can_do_without(reader, hosts_of(writer, acked) | given);
    }
    assert_false(is_missed);
}

static const enum consistency pairs[][2] = {
    {CONSISTENCY_QUORUM, CONSISTENCY_QUORUM},
    {CONSISTENCY_SERIAL, CONSISTENCY_SERIAL},
    {CONSISTENCY_LOCAL_QUORUM, CONSISTENCY_LOCAL_QUORUM},
    {CONSISTENCY_EACH_QUORUM, CONSISTENCY_LOCAL_QUORUM},
};

/* What is written by one version is read by the other. `meanwhile`: the ranges of that change were
 * gained in between; NULL: none were. All tokens that any of them has are those of `all`. */
static void is_read(const struct topology *all, const struct topology *written,
                    const struct topology *meanwhile, const struct topology *read)
{
    const unsigned pair_count = all->datacenter_count > 1 ? 4 : 2;
    for (uint32_t i = 0; i < placement_range_count(all) * pair_count; i++) {
        const uint64_t token = placement_range(all, i / pair_count).up_to;
        const struct view writer = view_of(written, token, pairs[i % pair_count][0]);
        const struct view reader = view_of(read, token, pairs[i % pair_count][1]);
        uint32_t given = 0;
        if (meanwhile != NULL) {
            const struct view moving = view_of(meanwhile, token, CONSISTENCY_QUORUM);
            given = hosts_of(&moving, ~0u << moving.replicas->settled);
        }
        meet_at(&writer, &reader, given);
    }
}

static void meet(const struct topology *all, const struct topology *a, const struct topology *b)
{
    is_read(all, a, NULL, b);
    is_read(all, b, NULL, a);
}

/* So many may be down as before, whichever they are; and a write below a quorum is on one that has
 * the range, whether the change ends or is taken back. */
static void is_as_patient(const struct topology *before, const struct topology *changing)
{
    for (uint32_t i = 0; i < placement_range_count(changing); i++) {
        const uint64_t token = placement_range(changing, i).up_to;
        const struct view was = view_of(before, token, CONSISTENCY_QUORUM);
        const struct view is = view_of(changing, token, CONSISTENCY_QUORUM);
        struct view weak = view_of(changing, token, CONSISTENCY_ONE);
        assert_int_equal(is.replicas->count - is.plan.needed,
                         was.replicas->count - was.plan.needed);
        consistency_plan_outlast(&weak.plan, weak.replicas);
        assert_false(can_do_without(&weak, hosts_of(&weak, weak.replicas->after)));
        assert_false(can_do_without(&weak, hosts_of(&was, ~0u)));
    }
}

static void end_check(const struct topology *all, const struct topology *before,
                      const struct topology *changing)
{
    const struct topology *after = next(changing, &finish);
    is_as_patient(before, changing);
    is_read(all, changing, NULL, changing);
    meet(all, before, changing);
    meet(all, changing, after);
    is_read(all, before, changing, after);
    if (after->is_parting) {
        meet(all, changing, next(after, &finish));
    }
}

/* Nobody waits for one that is away between the three: the first and the last have to meet, too. */
static void regret_check(const struct topology *before, const struct topology *changing,
                         struct slice name)
{
    const unsigned count = made_count;
    const struct topology *back = without(changing, name);
    assert_false(back->is_changing);
    meet(changing, before, back);
    meet(changing, changing, back);
    const struct topology *again = back->is_parting ? next(back, &finish) : back;
    meet(changing, changing, again);
    if (again->is_changing) {
        end_check(changing, back, again);
    }
    while (made_count > count) {
        topology_destroy(made[--made_count]);
    }
}

static void several_check(struct shape shape, unsigned joining, unsigned leaving, bool one_moves)
{
    const struct topology *before = cluster_of(shape);
    for (unsigned i = 0; i < joining; i++) {
        joins(i, centres[i % shape.centres], racks[i % shape.racks]);
    }
    for (unsigned i = 0; i < leaving; i++) {
        leaves(before->nodes[i].name);
    }
    if (one_moves) {
        moves(before->nodes[before->node_count - 1].name);
    }
    const struct topology *changing = gathered(before);
    end_check(changing, before, changing);
    regret_check(before, changing, slice_of(NULL, 0));
    for (uint32_t i = 0; i < wish_count; i++) {
        const struct ring_change *change = &wishes[i].change;
        assert_int_equal(wishes[i].error, COLUMBA_OK);
        regret_check(before, changing, change->node != NULL ? change->node->name : change->name);
    }
    clear(NULL);
}

/* Up to three that join, with up to three that leave, with one that moves. */
static void all_check(struct shape shape)
{
    for (unsigned i = 1; i < 32; i++) {
        const unsigned joining = i % 4, leaving = i / 4 % 4;
        if (leaving <= (shape.nodes - shape.factor) * shape.centres) {
            several_check(shape, joining, leaving, i >= 16);
        }
    }
}

static void however_it_ends_every_quorum_meets_those_of_the_next_version(void **state)
{
    (void)state;
    for (unsigned factor = 1; factor <= 5; factor++) {
        for (unsigned rack_count = 1; rack_count <= 3; rack_count++) {
            all_check((struct shape){factor, factor, rack_count, 1});
            all_check((struct shape){factor + 3, factor, rack_count, 1});
        }
    }
}

static void so_it_is_in_two_data_centres_at_every_level(void **state)
{
    (void)state;
    for (unsigned factor = 1; factor <= 3; factor++) {
        all_check((struct shape){factor + 2, factor, 1, 2});
    }
}

/* ---- who goes along ---- */

static const struct topology_node *node_of(const struct topology *topology, const char *name)
{
    const uint16_t index = topology_node_by_name(topology, slice_of_text(name));
    return index == TOPOLOGY_NODE_NONE ? NULL : &topology->nodes[index];
}

static void waits(uint32_t index, const char *text)
{
    assert_int_equal(wishes[index].error, ERR_UNAVAILABLE);
    assert_string_equal(wishes[index].problem.text, text);
}

static void who_cannot_go_along_is_told_for_whom_it_waits(void **state)
{
    (void)state;
    leaves(slice_of_text("who"));
    leaves(slice_of_text("n1"));
    leaves(slice_of_text("n2"));
    joins(0, "dc1", "r1");
    leaves(slice_of_text("n3")); /* that new0 joins may be taken back */
    moves(slice_of_text("n2"));
    leaves(slice_of_text("new0"));
    const struct topology *changing = gathered(five());
    assert_int_equal(wishes[0].error, ERR_INVALID);
    waits(4, "node \"n1\" is leaving: one change at a time");
    waits(5, "node \"n2\" is leaving: one change at a time");
    waits(6, "node \"new0\" is joining: one change at a time");
    assert_int_equal(node_of(changing, "n2")->state, MEMBER_LEAVING);
    assert_int_equal(node_of(changing, "n3")->state, MEMBER_NORMAL);
    assert_int_equal(node_of(changing, "new0")->state, MEMBER_JOINING);
}

static void no_range_gets_more_replicas_than_there_may_be(void **state)
{
    (void)state;
    unsigned waiting = 0;
    for (unsigned i = 0; i < NEWCOMERS; i++) {
        joins(i, "dc1", "r1");
    }
    gathered(cluster_of((struct shape){.nodes = 12, .factor = 12, .racks = 1, .centres = 1}));
    for (unsigned i = 0; i < NEWCOMERS; i++) {
        assert_true(wishes[i].error == COLUMBA_OK || wishes[i].error == ERR_UNAVAILABLE);
        waiting += wishes[i].error == COLUMBA_OK ? 0 : 1;
    }
    assert_in_range(waiting, 1, NEWCOMERS - 4);
}

static void those_that_join_together_get_equal_shares(void **state)
{
    (void)state;
    static struct topology_node_spec large[3];
    const struct topology *now =
        cluster_of((struct shape){.nodes = 3, .factor = 3, .racks = 1, .centres = 1});
    for (uint16_t i = 0; i < 3; i++) {
        wish(
            (struct ring_change){.kind = RING_MOVE, .name = now->nodes[i].name, .token_count = 16});
    }
    now = next(gathered(now), &finish);
    wish_count = 0;
    for (unsigned i = 0; i < 3; i++) {
        joins(i, "dc1", "r1");
        large[i] = *wishes[i].change.node;
        large[i].token_count = 16;
        wishes[i].change.node = &large[i];
    }
    now = next(gathered(now), &finish);
    for (uint16_t i = 0; i < 6; i++) {
        assert_in_range((unsigned)(100 * placement_ownership_effective(now, i)), 45, 55);
    }
}

/* Of names as long as those of machines, in three data centres. */
static const char *const places[] = {"eu-central-1", "us-east-1", "ap-southeast-2"};

static const struct topology *large_ring(unsigned count, unsigned each)
{
    static uint64_t tokens[NODES_MAX][64];
    static char names[NODES_MAX][40];
    struct random random;
    struct ring_cluster *cluster = ring_cluster_create(count);
    random_init(&random, 1);
    for (unsigned i = 0; i < count; i++) {
        for (unsigned t = 0; t < each; t++) {
            tokens[i][t] = random_next(&random);
        }
        snprintf(names[i], sizeof names[i], "columba-%04u.%s.internal", i, places[i % 3]);
        cluster->nodes[i].name = slice_of_text(names[i]);
        ring_cluster_tokens(cluster, i, tokens[i], each);
        ring_cluster_put(cluster, i, places[i % 3], racks[i / 3 % 3]);
    }
    for (unsigned i = 0; i < 3; i++) {
        ring_cluster_factor(cluster, places[i], 3);
    }
    const struct topology *ring = kept(ring_cluster_topology(cluster));
    ring_cluster_destroy(cluster);
    return ring;
}

static void the_largest_ring_can_be_changed(void **state)
{
    (void)state;
    const struct topology *before = large_ring(NODES_MAX - 2, 32);
    joins(0, places[0], "r1");
    joins(1, places[1], "r1");
    assert_int_equal(next(gathered(before), &finish)->node_count, NODES_MAX);
}

/* Each node does this for each version, and answers nobody meanwhile. */
static void a_version_of_a_thousand_nodes_is_taken_up_in_a_moment(void **state)
{
    (void)state;
    struct topology_spec spec;
    const struct topology *before = large_ring(1000, 16);
    joins(0, places[0], "r1");
    const long began_ms = cpu_ms();
    assert_true(ring_change_gather(before, wishes, 1, memory_system(), &arena, &spec));
    const long made_ms = cpu_ms();
    read_back(&spec);
    const long taken_ms = cpu_ms() - made_ms;
    print_message("proposed in %ld ms, taken up in %ld ms\n", made_ms - began_ms, taken_ms);
    assert_in_range(taken_ms, 0, 500); /* with sanitizers too; it is 15 without */
}

static void who_would_make_the_document_too_large_is_refused_alone(void **state)
{
    (void)state;
    const struct topology *before = large_ring(648, 64); /* 1 KiB is left */
    wish((struct ring_change){
        .kind = RING_MOVE, .name = before->nodes[0].name, .token_count = TOKENS_PER_NODE_MAX});
    joins(0, places[0], "r1");
    assert_int_equal(gathered(before)->node_count, before->node_count + 1);
    assert_int_equal(wishes[0].error, ERR_INVALID);
    assert_non_null(strstr(wishes[0].problem.text, "too many tokens"));
}

/* ---- taking back ---- */

static void differs(const struct topology *before, const struct topology *after, const char *text)
{
    struct topology_problem said;
    ring_difference(before, after, &said);
    assert_string_equal(said.text, text);
}

static void one_part_is_taken_back_and_the_others_go_on(void **state)
{
    (void)state;
    const struct ring_change of_nobody = {.kind = RING_ABORT, .name = slice_of_text("n0")};
    leaves(slice_of_text("n1"));
    moves(slice_of_text("n2"));
    joins(0, "dc1", "r1");
    joins(1, "dc1", "r1");
    const struct topology *changing = gathered(five());
    const struct topology *back = without(changing, slice_of_text("new0"));
    const struct topology *again = next(back, &finish);
    const struct topology *end = next(next(again, &finish), &finish);
    ring_cluster_refused(changing, &of_nobody, &arena,
                         "node \"n0\" is not joining, leaving or moving");
    const struct slice names[] = {slice_of_text("new0"), of_nobody.name, slice_of_text("n1")};
    const struct ring_change of_three = {
        .kind = RING_ABORT, .name = names[0], .others = names + 1, .other_count = 2};
    ring_cluster_refused(changing, &of_three, &arena,
                         "node \"n0\" is not joining, leaving or moving");
    ring_cluster_refused(
        back, &take_back, &arena,
        "node \"n1\" is continuing after another node's change was aborted: one change at a time");
    differs(changing, back,
            "\"n1\" continues in the next version; \"n2\" continues in the next version; \"new0\" "
            "does not join (join aborted); \"new1\" continues in the next version");
    differs(back, again,
            "\"n1\" leaves; \"n2\" will have 4 tokens; \"new1\" joins; \"new0\" has left");
    assert_false(end->is_changing || end->is_parting);
    assert_null(node_of(end, "n1"));
    assert_null(node_of(end, "new0"));
    assert_int_equal(node_of(end, "n2")->token_count, 2 * TOKENS);
    assert_int_equal(node_of(end, "new1")->state, MEMBER_NORMAL);
}

static void who_joins_beside_one_that_moves_gets_the_tokens_that_it_would_get_afterwards(
    void **state)
{
    (void)state;
    const struct topology *before = five();
    for (uint16_t i = 0; i < before->node_count; i++) {
        wish_count = 0;
        wish((struct ring_change){
            .kind = RING_MOVE, .name = before->nodes[i].name, .token_count = 1});
        joins(0, "dc1", "r1");
        const struct topology *moved = next(next(before, &wishes[0].change), &finish);
        assert_memory_equal(node_of(gathered(before), "new0")->tokens,
                            node_of(next(moved, &wishes[1].change), "new0")->tokens,
                            TOKENS * sizeof(uint64_t));
    }
}

static void where_the_first_of_a_data_centre_begins_is_drawn(void **state)
{
    (void)state;
    joins(0, "dc2", "r1");
    joins(0, "dc2", "r1"); /* by another seed */
    assert_int_not_equal(node_of(next(five(), &wishes[0].change), "new0")->tokens[0],
                         node_of(next(five(), &wishes[1].change), "new0")->tokens[0]);
}

/* ---- who is waited for ---- */

/* All others have done their part. */
static enum member_step step_without(const struct topology *topology, unsigned away)
{
    struct member_view views[NODES];
    const uint64_t version = topology->version;
    for (unsigned i = 0; i < topology->node_count; i++) {
        views[i] = (away >> i & 1u) != 0 ? (struct member_view){.is_there = false}
                                         : (struct member_view){true, version, version, version};
    }
    return steps_next(topology, 0, views);
}

/* Two of three could acknowledge among themselves what nobody else ever gets. */
static void of_those_that_leave_only_one_may_be_away(void **state)
{
    (void)state;
    const struct slice other = slice_of_text("n2");
    const struct ring_change removal = {.kind = RING_LEAVE,
                                        .name = slice_of_text("n1"),
                                        .others = &other,
                                        .other_count = 1,
                                        .are_gone = true,
                                        .accepts_loss = true};
    leaves(slice_of_text("n1"));
    leaves(slice_of_text("n2"));
    const struct topology *changing = gathered(five());
    assert_int_equal(step_without(changing, 1u << 1), STEP_FINISH);
    assert_int_equal(step_without(changing, 1u << 2), STEP_FINISH);
    assert_int_equal(step_without(changing, 3u << 1), STEP_NONE);
    assert_int_equal(step_without(next(five(), &removal), 3u << 1), STEP_FINISH);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_teardown(name, clear)
    const struct CMUnitTest tests[] = {
        TEST(however_it_ends_every_quorum_meets_those_of_the_next_version),
        TEST(so_it_is_in_two_data_centres_at_every_level),
        TEST(who_cannot_go_along_is_told_for_whom_it_waits),
        TEST(no_range_gets_more_replicas_than_there_may_be),
        TEST(those_that_join_together_get_equal_shares),
        TEST(the_largest_ring_can_be_changed),
        TEST(a_version_of_a_thousand_nodes_is_taken_up_in_a_moment),
        TEST(who_would_make_the_document_too_large_is_refused_alone),
        TEST(one_part_is_taken_back_and_the_others_go_on),
        TEST(who_joins_beside_one_that_moves_gets_the_tokens_that_it_would_get_afterwards),
        TEST(where_the_first_of_a_data_centre_begins_is_drawn),
        TEST(of_those_that_leave_only_one_may_be_away),
    };
    return cmocka_run_group_tests(tests, begin, NULL);
}
