/*
 * Replication factors that change while the cluster is used, in one data centre and in several:
 * whatever was acknowledged at a level is seen at that level, by whoever knows the version before,
 * this one or the next.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "base/random.h"
#include "ring/document.h"
#include "ring/ring_difference.h"
#include "tests/unit/support/ring_cluster.h"

enum { TOKENS = 4, CENTRES = 2 };

static struct arena arena;
static uint64_t tokens_of[16][TOKENS];
static const char *const centres[CENTRES] = {"d1", "d2"};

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

/* How many nodes, or replicas, there are in each data centre. */
struct counts {
    unsigned of[CENTRES];
};

static struct topology *cluster_of(struct counts nodes, struct counts factors)
{
    static const char *const racks[] = {"r1", "r2", "r3"};
    struct random random;
    random_init(&random, nodes.of[0] * 100 + nodes.of[1]);
    struct ring_cluster *cluster = ring_cluster_create(nodes.of[0] + nodes.of[1]);
    for (unsigned i = 0; i < nodes.of[0] + nodes.of[1]; i++) {
        for (unsigned t = 0; t < TOKENS; t++) {
            tokens_of[i][t] = random_next(&random);
        }
        ring_cluster_tokens(cluster, i, tokens_of[i], TOKENS);
        ring_cluster_put(cluster, i, centres[i < nodes.of[0] ? 0 : 1], racks[i % 3]);
    }
    for (unsigned i = 0; i < CENTRES; i++) {
        if (nodes.of[i] > 0) {
            ring_cluster_factor(cluster, centres[i], factors.of[i]);
        }
    }
    struct topology *topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    return topology;
}

static const struct ring_change finish = {.kind = RING_FINISH};
static const struct ring_change take_back = {.kind = RING_ABORT};

/* Of one data centre or of both. */
static struct ring_change alter_to(struct counts factors, unsigned count)
{
    static struct topology_factor_spec wanted[CENTRES];
    for (unsigned i = 0; i < CENTRES; i++) {
        wanted[i] = (struct topology_factor_spec){.datacenter = slice_of_text(centres[i]),
                                                  .factor = factors.of[i]};
    }
    return (struct ring_change){.kind = RING_ALTER, .factors = wanted, .factor_count = count};
}

/* ---- what is written at a level is read at a level ---- */

struct view {
    const struct topology *topology;
    const struct replica_set *replicas;
    struct consistency_plan plan;
};

static struct view view_of(const struct topology *topology, uint64_t token, enum consistency level,
                           uint8_t centre)
{
    struct view view = {.topology = topology, .replicas = placement_replicas(topology, token)};
    consistency_plan_init(&view.plan, topology, view.replicas, level, centre);
    return view;
}

/* The view's positions of these nodes; nodes have the same index in all versions here. */
static uint16_t positions_of(const struct view *view, unsigned nodes)
{
    unsigned positions = 0;
    for (unsigned i = 0; i < view->replicas->count; i++) {
        positions |= (nodes >> view->replicas->node[i] & 1u) << i;
    }
    return (uint16_t)positions;
}

static unsigned nodes_of(const struct view *view, unsigned positions)
{
    unsigned nodes = 0;
    for (unsigned i = 0; i < view->replicas->count; i++) {
        nodes |= (positions >> i & 1u) << view->replicas->node[i];
    }
    return nodes;
}

static bool can_miss(const struct view *reader, unsigned holders)
{
    return consistency_is_possible(&reader->plan, positions_of(reader, ~holders), NULL, NULL);
}

/* Whoever writes there and whoever reads here have a node in common, whichever answer. */
static void meet(const struct view *writer, const struct view *reader)
{
    for (unsigned acked = 0; acked < 1u << writer->replicas->count; acked++) {
        if (consistency_is_met(&writer->plan, (uint16_t)acked)) {
            assert_false(can_miss(reader, nodes_of(writer, acked)));
        }
    }
}

/* What was written before the change is read after it, when those that gain a range have got it. */
static void is_handed_on(const struct view *writer, const struct replica_set *meanwhile,
                         const struct view *reader)
{
    unsigned gained = 0;
    for (unsigned i = 0; i < meanwhile->count; i++) {
        bool gains = i >= meanwhile->settled || meanwhile->is_thinned;
        gained |= gains && (meanwhile->after >> i & 1u) != 0 ? 1u << meanwhile->node[i] : 0u;
    }
    for (unsigned acked = 0; acked < 1u << writer->replicas->count; acked++) {
        if (consistency_is_met(&writer->plan, (uint16_t)acked)) {
            assert_false(can_miss(reader, nodes_of(writer, acked) | gained));
        }
    }
}

static const struct {
    enum consistency written;
    enum consistency read;
    bool is_anywhere; /* whoever reads may be in another data centre */
} pairs[] = {
    {CONSISTENCY_QUORUM, CONSISTENCY_QUORUM, true},
    {CONSISTENCY_SERIAL, CONSISTENCY_SERIAL, true},
    {CONSISTENCY_EACH_QUORUM, CONSISTENCY_LOCAL_QUORUM, true},
    {CONSISTENCY_LOCAL_QUORUM, CONSISTENCY_EACH_QUORUM, true},
    {CONSISTENCY_LOCAL_QUORUM, CONSISTENCY_LOCAL_QUORUM, false},
    {CONSISTENCY_ALL, CONSISTENCY_ONE, true},
};
#define PAIRS (sizeof(pairs) / sizeof(pairs[0]))

/* Of three versions, one after the other. */
struct versions {
    const struct topology *before;
    const struct topology *meanwhile;
    const struct topology *after;
};

static void check_at(const struct versions *versions, uint64_t token, unsigned pair, uint8_t writes,
                     uint8_t reads)
{
    const struct topology *all[] = {versions->before, versions->meanwhile, versions->after};
    struct view writers[3], readers[3];
    for (unsigned i = 0; i < 3; i++) {
        writers[i] = view_of(all[i], token, pairs[pair].written, writes);
        readers[i] = view_of(all[i], token, pairs[pair].read, reads);
    }
    /* ONE is read from whoever has it. */
    for (unsigned i = 0; i < 3 && pairs[pair].read != CONSISTENCY_ONE; i++) {
        meet(&writers[i], &readers[i]);
        if (i > 0) {
            meet(&writers[i - 1], &readers[i]);
            meet(&writers[i], &readers[i - 1]);
        }
    }
    is_handed_on(&writers[0], writers[1].replicas, &readers[2]);
}

static void check(const struct versions *versions)
{
    for (uint32_t i = 0; i < placement_range_count(versions->before); i++) {
        uint64_t token = placement_range(versions->before, i).up_to;
        for (unsigned pair = 0; pair < PAIRS; pair++) {
            for (uint8_t writes = 0; writes < versions->before->datacenter_count; writes++) {
                for (uint8_t reads = 0; reads < versions->before->datacenter_count; reads++) {
                    if (writes == reads || pairs[pair].is_anywhere) {
                        check_at(versions, token, pair, writes, reads);
                    }
                }
            }
        }
    }
}

static void change_and_check(struct counts nodes, struct counts from, struct counts to)
{
    const struct ring_change change = alter_to(to, nodes.of[1] > 0 ? 2 : 1);
    struct topology *before = cluster_of(nodes, from);
    struct topology *meanwhile = ring_cluster_next(before, &change, &arena);
    struct topology *after = ring_cluster_next(meanwhile, &finish, &arena);
    struct topology *back = ring_cluster_next(meanwhile, &take_back, &arena);
    assert_true(meanwhile->is_changing && !after->is_changing && !back->is_changing);
    assert_int_equal(after->factor_total, to.of[0] + to.of[1]);
    assert_int_equal(back->factor_total, from.of[0] + from.of[1]);
    check(&(struct versions){before, meanwhile, after});
    check(&(struct versions){before, meanwhile, back});
    topology_destroy(before);
    topology_destroy(meanwhile);
    topology_destroy(after);
    topology_destroy(back);
    arena_reset(&arena);
}

static void factors_change_and_every_level_keeps_its_word(void **state)
{
    (void)state;
    for (unsigned from = 1; from <= 5; from++) {
        for (unsigned to = 1; to <= 5; to++) {
            for (unsigned nodes = 5; from != to && nodes <= 6; nodes++) {
                change_and_check((struct counts){{nodes, 0}}, (struct counts){{from, 0}},
                                 (struct counts){{to, 0}});
            }
        }
    }
}

static void a_data_centre_gets_replicas_and_gives_them_back(void **state)
{
    (void)state;
    static const struct counts steps[][2] = {
        {{{3, 0}}, {{3, 3}}}, {{{3, 3}}, {{3, 0}}}, {{{3, 3}}, {{0, 3}}}, {{{2, 2}}, {{3, 3}}},
        {{{3, 3}}, {{2, 2}}}, {{{3, 0}}, {{3, 1}}}, {{{3, 1}}, {{1, 3}}}};
    for (unsigned i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        change_and_check((struct counts){{3, 3}}, steps[i][0], steps[i][1]);
        change_and_check((struct counts){{4, 3}}, steps[i][0], steps[i][1]);
    }
}

/* ---- how many may be down ---- */

static unsigned spare(const struct topology *topology)
{
    const struct replica_set *replicas = placement_replicas(topology, 1);
    return replicas->count - consistency_quorum(topology, replicas);
}

static void so_many_may_be_down_as_before_or_afterwards(void **state)
{
    (void)state;
    static const unsigned steps[][3] = {{1, 3, 0}, {3, 5, 1}, {5, 3, 1}, {3, 4, 1}, {4, 5, 1}};
    for (unsigned i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        const struct ring_change change = alter_to((struct counts){{steps[i][1], 0}}, 1);
        struct topology *before =
            cluster_of((struct counts){{5, 0}}, (struct counts){{steps[i][0], 0}});
        struct topology *meanwhile = ring_cluster_next(before, &change, &arena);
        assert_int_equal(spare(meanwhile), steps[i][2]);
        topology_destroy(before);
        topology_destroy(meanwhile);
    }
}

/* Else the change could neither end nor be taken back: who is in the ring is a register's value. */
static void one_that_is_only_to_get_something_does_not_stop_registers(void **state)
{
    (void)state;
    static const unsigned steps[][2] = {{1, 3}, {2, 3}, {3, 4}, {3, 5}};
    for (unsigned i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        const struct ring_change change = alter_to((struct counts){{steps[i][1], 0}}, 1);
        struct topology *before =
            cluster_of((struct counts){{5, 0}}, (struct counts){{steps[i][0], 0}});
        struct topology *meanwhile = ring_cluster_next(before, &change, &arena);
        const struct view view = view_of(meanwhile, 1, CONSISTENCY_SERIAL, 0);
        for (unsigned dead = view.replicas->settled; dead < view.replicas->count; dead++) {
            uint16_t alive = (uint16_t)(((1u << view.replicas->count) - 1) & ~(1u << dead));
            assert_true(consistency_is_possible(&view.plan, alive, NULL, NULL));
        }
        topology_destroy(before);
        topology_destroy(meanwhile);
    }
}

/* ---- what is refused ---- */

/* Else a single disk that is lost afterwards takes with it what a quorum had acknowledged, and what
 * was acknowledged at ONE goes with the clean-up. */
static void those_that_stay_get_what_those_have_that_go(void **state)
{
    (void)state;
    for (unsigned from = 2; from <= 5; from++) {
        for (unsigned to = 1; to < from; to++) {
            const struct ring_change change = alter_to((struct counts){{to, 0}}, 1);
            struct topology *before =
                cluster_of((struct counts){{5, 0}}, (struct counts){{from, 0}});
            struct topology *meanwhile = ring_cluster_next(before, &change, &arena);
            assert_true(placement_replicas(meanwhile, 1)->is_thinned);
            topology_destroy(before);
            topology_destroy(meanwhile);
        }
    }
}

static void what_cannot_be_is_refused(void **state)
{
    (void)state;
    const struct counts nodes = {{3, 1}}, factors = {{3, 0}};
    static const struct topology_factor_spec nowhere = {
        .datacenter = {.data = (const uint8_t *)"moon", .size = 4}, .factor = 1};
    const struct ring_change to_nowhere = {
        .kind = RING_ALTER, .factors = &nowhere, .factor_count = 1};
    const struct ring_change none = alter_to((struct counts){{0, 0}}, 2);
    struct topology *topology = cluster_of(nodes, factors);
    ring_cluster_refused(topology, &none, &arena,
                         "keyspace \"chat\" needs a replication factor of at least 1 in one data "
                         "centre");
    ring_cluster_refused(topology, &to_nowhere, &arena,
                         "data centre \"moon\" has no node: add a node there first");
    const struct ring_change many = alter_to((struct counts){{4, 0}}, 2);
    ring_cluster_refused(topology, &many, &arena,
                         "data centre \"d1\" has fewer nodes than that: add nodes first");
    const struct ring_change same = alter_to((struct counts){{3, 0}}, 2);
    ring_cluster_refused(topology, &same, &arena, "keyspace \"chat\" already has these settings");
    const struct ring_change fine = alter_to((struct counts){{3, 1}}, 2);
    struct topology *changing = ring_cluster_next(topology, &fine, &arena);
    ring_cluster_refused(
        changing, &same, &arena,
        "keyspace \"chat\" is changing its replication factors: one change at a time");
    topology_destroy(topology);
    topology_destroy(changing);
}

static void a_factor_that_lacks_nodes_may_stay_or_fall_but_not_rise(void **state)
{
    (void)state;
    struct topology *topology = cluster_of((struct counts){{3, 1}}, (struct counts){{3, 3}});
    for (unsigned factor = 1; factor <= 3; factor++) {
        const struct ring_change change = alter_to((struct counts){{2, factor}}, 2);
        topology_destroy(ring_cluster_next(topology, &change, &arena));
    }
    const struct ring_change more = alter_to((struct counts){{2, 4}}, 2);
    ring_cluster_refused(topology, &more, &arena,
                         "data centre \"d2\" has fewer nodes than that: add nodes first");
    topology_destroy(topology);
}

/* ---- levels ---- */

static void other_levels_move_nothing(void **state)
{
    (void)state;
    const struct ring_change change = {.kind = RING_ALTER, .read = CONSISTENCY_LOCAL_QUORUM};
    struct topology *before = cluster_of((struct counts){{3, 3}}, (struct counts){{3, 3}});
    struct topology *after = ring_cluster_next(before, &change, &arena);
    assert_int_equal(after->keyspaces[0].read_consistency, CONSISTENCY_LOCAL_QUORUM);
    assert_int_equal(after->keyspaces[0].write_consistency, CONSISTENCY_QUORUM);
    assert_false(after->is_moving);
    ring_cluster_refused(after, &change, &arena, "keyspace \"chat\" already has these settings");
    topology_destroy(before);
    topology_destroy(after);
}

/* ---- the document ---- */

static void a_document_knows_the_factors_on_both_sides(void **state)
{
    (void)state;
    static uint8_t bytes[DOCUMENT_MAX_BYTES];
    const struct ring_change change = alter_to((struct counts){{1, 2}}, 2);
    struct topology *before = cluster_of((struct counts){{3, 3}}, (struct counts){{3, 0}});
    struct topology *meanwhile = ring_cluster_next(before, &change, &arena);
    struct topology *after = ring_cluster_next(meanwhile, &finish, &arena);
    const struct topology *all[] = {before, meanwhile, after};
    for (unsigned i = 0; i < 3; i++) {
        struct topology_spec spec, read;
        struct topology *again = NULL;
        struct writer writer = writer_of(bytes, sizeof bytes);
        assert_int_equal(document_of(all[i], &arena, &spec), COLUMBA_OK);
        assert_true(document_encode(&spec, &writer));
        assert_int_equal(document_decode(writer_done(&writer), &arena, &read), COLUMBA_OK);
        assert_int_equal(topology_create(memory_system(), &read, &again, NULL), COLUMBA_OK);
        assert_int_equal(again->is_changing, i == 1);
        assert_int_equal(again->is_moving, i > 0);
        for (uint32_t r = 0; r < placement_range_count(again); r++) {
            assert_memory_equal(placement_range(again, r).replicas,
                                placement_range(all[i], r).replicas, sizeof(struct replica_set));
        }
        topology_destroy(again);
    }
    topology_destroy(before);
    topology_destroy(meanwhile);
    topology_destroy(after);
}

/* As written before factors could change. */
static void tells(const struct topology *before, const struct topology *after, const char *text)
{
    struct topology_problem said;
    ring_difference(before, after, &said);
    assert_string_equal(said.text, text);
}

static void each_version_says_what_became_of_the_factors(void **state)
{
    (void)state;
    const struct ring_change change = alter_to((struct counts){{3, 1}}, 2);
    struct topology *before = cluster_of((struct counts){{5, 3}}, (struct counts){{1, 1}});
    struct topology *meanwhile = ring_cluster_next(before, &change, &arena);
    struct topology *after = ring_cluster_next(meanwhile, &finish, &arena);
    struct topology *back = ring_cluster_next(meanwhile, &take_back, &arena);
    tells(before, meanwhile, "\"d1\" will keep 3 replicas");
    tells(meanwhile, after, "\"d1\" keeps 3 replicas");
    tells(meanwhile, back, "\"d1\" still keeps 1 replica");
    tells(before, after, "\"d1\" keeps 3 replicas");
    topology_destroy(before);
    topology_destroy(meanwhile);
    topology_destroy(after);
    topology_destroy(back);
}

/* One change right behind another takes nothing of it back. */
static void what_was_just_changed_stays(void **state)
{
    (void)state;
    const struct ring_change levels = {.kind = RING_ALTER, .read = CONSISTENCY_LOCAL_QUORUM};
    const struct ring_change first = alter_to((struct counts){{3}}, 1);
    const struct topology_factor_spec d2 = {.datacenter = slice_of_text("d2"), .factor = 3};
    const struct ring_change second = {.kind = RING_ALTER, .factors = &d2, .factor_count = 1};
    struct topology *versions[6] = {
        cluster_of((struct counts){{3, 3}}, (struct counts){{1, 1}}),
    };
    const struct ring_change *const changes[] = {&first, &finish, &levels};
    for (unsigned i = 0; i < 3; i++) {
        versions[i + 1] = ring_cluster_next(versions[i], changes[i], &arena);
    }
    assert_false(versions[3]->is_changing);
    versions[4] = ring_cluster_next(versions[2], &second, &arena);
    versions[5] = ring_cluster_next(versions[4], &finish, &arena);
    assert_int_equal(versions[5]->datacenters[0].factor, 3);
    assert_int_equal(versions[5]->datacenters[1].factor, 3);
    for (unsigned i = 0; i < 6; i++) {
        topology_destroy(versions[i]);
    }
}

/* Whoever cannot read it still sees that there is a newer one. */
static void a_document_of_another_format_tells_its_version(void **state)
{
    (void)state;
    static uint8_t bytes[DOCUMENT_MAX_BYTES];
    struct topology *topology = cluster_of((struct counts){{3, 0}}, (struct counts){{3, 0}});
    struct topology_spec spec, read;
    struct writer writer = writer_of(bytes, sizeof bytes);
    assert_int_equal(document_of(topology, &arena, &spec), COLUMBA_OK);
    spec.version = 7;
    assert_true(document_encode(&spec, &writer));
    bytes[0] = DOCUMENT_FORMAT + 1;
    assert_int_equal(document_decode(writer_done(&writer), &arena, &read), ERR_NEWER_FORMAT);
    assert_int_equal(document_version(writer_done(&writer)), 7);
    bytes[0] = DOCUMENT_FORMAT_MIN - 1;
    assert_int_equal(document_decode(writer_done(&writer), &arena, &read), ERR_OLDER_FORMAT);
    assert_int_equal(document_version(writer_done(&writer)), 7);
    assert_int_equal(document_version(slice_of(bytes, 8)), 0);
    topology_destroy(topology);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(factors_change_and_every_level_keeps_its_word),
        cmocka_unit_test(a_data_centre_gets_replicas_and_gives_them_back),
        cmocka_unit_test(so_many_may_be_down_as_before_or_afterwards),
        cmocka_unit_test(one_that_is_only_to_get_something_does_not_stop_registers),
        cmocka_unit_test(those_that_stay_get_what_those_have_that_go),
        cmocka_unit_test(what_cannot_be_is_refused),
        cmocka_unit_test(a_factor_that_lacks_nodes_may_stay_or_fall_but_not_rise),
        cmocka_unit_test(other_levels_move_nothing),
        cmocka_unit_test(a_document_knows_the_factors_on_both_sides),
        cmocka_unit_test(each_version_says_what_became_of_the_factors),
        cmocka_unit_test(what_was_just_changed_stays),
        cmocka_unit_test(a_document_of_another_format_tells_its_version),
    };
    return cmocka_run_group_tests(tests, make_arena, clear_arena);
}
