#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "ring/absence.h"
#include "ring/document.h"
#include "ring/keyspaces.h"
#include "ring/ring_difference.h"
#include "tests/unit/support/ring_cluster.h"

static struct arena arena;

static int make_arena(void **state)
{
    (void)state;
    arena_init(&arena, memory_system(), 256u * MIB);
    return 0;
}

static int clear_arena(void **state)
{
    (void)state;
    arena_clear(&arena);
    return 0;
}

static struct topology *three_nodes(void)
{
    static const uint64_t tokens[] = {100, 200, 300};
    struct ring_cluster *cluster = ring_cluster_create(3);
    for (unsigned i = 0; i < 3; i++) {
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
    }
    ring_cluster_factor(cluster, "dc1", 3);
    struct topology *topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    return topology;
}

static struct ring_change change_of(enum ring_change_kind kind, const char *name)
{
    return (struct ring_change){.kind = kind, .name = slice_of_text(name)};
}

/* The version after it; the one before goes. */
static struct topology *changed(struct topology *now, const struct ring_change *change)
{
    struct topology *next = ring_cluster_next(now, change, &arena);
    topology_destroy(now);
    return next;
}

static uint16_t number_of(const struct topology *topology, const char *name)
{
    const struct topology_keyspace *keyspace =
        topology_keyspace_by_name(topology, slice_of_text(name));
    assert_non_null(keyspace);
    return keyspace->number;
}

static void each_has_a_number_that_none_had(void **state)
{
    (void)state;
    const struct ring_change one = change_of(RING_KEYSPACE_CREATE, "one");
    const struct ring_change two = change_of(RING_KEYSPACE_CREATE, "two");
    const struct ring_change no_two = change_of(RING_KEYSPACE_DROP, "two");
    struct topology *topology = changed(changed(three_nodes(), &one), &two);
    assert_int_equal(topology->keyspace_count, 3);
    assert_int_equal(number_of(topology, "chat"), 0);
    assert_int_equal(number_of(topology, "one"), 1);
    assert_int_equal(number_of(topology, "two"), 2);
    assert_false(topology->is_moving);
    topology = changed(topology, &no_two);
    assert_null(topology_keyspace_by_name(topology, slice_of_text("two")));
    assert_null(topology_keyspace_by_number(topology, 2));
    topology = changed(topology, &two);
    assert_int_equal(number_of(topology, "two"), 3);
    topology_destroy(topology);
}

static void what_is_so_there_is_the_default_ones_or_its_own(void **state)
{
    (void)state;
    struct ring_change create = change_of(RING_KEYSPACE_CREATE, "one");
    create.read = CONSISTENCY_ONE;
    create.retention_s = 60;
    struct ring_change alter = change_of(RING_KEYSPACE_ALTER, "one");
    alter.write = CONSISTENCY_ALL;
    struct topology *topology = changed(three_nodes(), &create);
    const struct topology_keyspace *one = topology_keyspace_by_number(topology, 1);
    assert_int_equal(one->read_consistency, CONSISTENCY_ONE);
    assert_int_equal(one->write_consistency, CONSISTENCY_QUORUM);
    assert_int_equal(one->retention_s, 60);
    topology = changed(topology, &alter);
    one = topology_keyspace_by_number(topology, 1);
    assert_int_equal(one->read_consistency, CONSISTENCY_ONE);
    assert_int_equal(one->write_consistency, CONSISTENCY_ALL);
    assert_int_equal(one->retention_s, 60);
    alter = change_of(RING_KEYSPACE_ALTER, "chat");
    alter.sets_retention = true;
    alter.retention_s = 5;
    topology = changed(topology, &alter);
    assert_int_equal(topology->keyspaces[0].retention_s, 5);
    assert_int_equal(topology_keyspace_by_number(topology, 1)->retention_s, 60);
    ring_cluster_refused(topology, &alter, &arena, "keyspace \"chat\" already has these settings");
    topology_destroy(topology);
}

static void what_cannot_be_is_refused(void **state)
{
    (void)state;
    const struct ring_change create = change_of(RING_KEYSPACE_CREATE, "one");
    const struct ring_change chat = change_of(RING_KEYSPACE_CREATE, "chat");
    const struct ring_change nameless = change_of(RING_KEYSPACE_CREATE, "");
    const struct ring_change no_chat = change_of(RING_KEYSPACE_DROP, "chat");
    const struct ring_change no_two = change_of(RING_KEYSPACE_DROP, "two");
    struct topology *topology = changed(three_nodes(), &create);
    ring_cluster_refused(topology, &create, &arena, "keyspace \"one\" already exists");
    ring_cluster_refused(topology, &chat, &arena, "keyspace \"chat\" already exists");
    ring_cluster_refused(topology, &nameless, &arena,
                         "keyspace \"\" needs a name of 1 to 64 bytes without control characters");
    ring_cluster_refused(topology, &no_chat, &arena,
                         "keyspace \"chat\" is the default keyspace and cannot be dropped");
    ring_cluster_refused(topology, &no_two, &arena,
                         "keyspace \"two\" does not exist: see `columbactl keyspace list`");
    struct topology_problem text;
    keyspaces_name_all(topology, slice_of_text("two"), &text);
    assert_string_equal(text.text,
                        "there is no keyspace \"two\": the keyspaces are \"chat\", \"one\"");
    topology_destroy(topology);
}

static void there_are_64_at_most(void **state)
{
    (void)state;
    char name[16];
    struct topology *topology = three_nodes();
    for (unsigned i = 1; i < KEYSPACES_MAX; i++) {
        snprintf(name, sizeof name, "k%u", i);
        const struct ring_change create = change_of(RING_KEYSPACE_CREATE, name);
        topology = changed(topology, &create);
    }
    const struct ring_change one_more = change_of(RING_KEYSPACE_CREATE, "one more");
    ring_cluster_refused(topology, &one_more, &arena,
                         "cluster \"test\" has more than 64 keyspaces");
    topology_destroy(topology);
}

static void a_document_has_them_all(void **state)
{
    (void)state;
    static uint8_t bytes[DOCUMENT_MAX_BYTES], again[DOCUMENT_MAX_BYTES];
    const struct topology_factor_spec own = {.datacenter = slice_of_text("dc1"), .factor = 2};
    struct ring_change create = change_of(RING_KEYSPACE_CREATE, "one");
    create.factors = &own;
    create.factor_count = 1;
    const struct ring_change two = change_of(RING_KEYSPACE_CREATE, "two");
    const struct ring_change no_two = change_of(RING_KEYSPACE_DROP, "two");
    create.retention_s = 77;
    struct topology *topology = changed(changed(changed(three_nodes(), &create), &two), &no_two);
    struct topology_spec spec, read;
    struct writer writer = writer_of(bytes, sizeof bytes);
    assert_int_equal(document_of(topology, &arena, &spec), COLUMBA_OK);
    assert_true(document_encode(&spec, &writer));
    const struct slice written = writer_done(&writer);
    for (size_t size = 0; size < written.size; size++) {
        assert_int_equal(document_decode(slice_of(written.data, size), &arena, &read),
                         ERR_MALFORMED);
    }
    assert_int_equal(document_decode(written, &arena, &read), COLUMBA_OK);
    assert_int_equal(read.other_count, 1);
    assert_int_equal(read.others[0].retention_s, 77);
    assert_int_equal(read.others[0].factors[0].factor, 2);
    assert_int_equal(read.keyspace_last, 2);
    writer = writer_of(again, sizeof again);
    assert_true(document_encode(&read, &writer));
    assert_true(slice_equal(written, writer_done(&writer)));
    topology_destroy(topology);
}

static struct slice document_into(const struct topology *topology, uint8_t *bytes)
{
    struct topology_spec spec;
    struct writer writer = writer_of(bytes, DOCUMENT_MAX_BYTES);
    assert_int_equal(document_of(topology, &arena, &spec), COLUMBA_OK);
    assert_true(document_encode(&spec, &writer));
    return writer_done(&writer);
}

static void only_one_that_follows_a_drop_is_dated(void **state)
{
    (void)state;
    static uint8_t bytes[DOCUMENT_MAX_BYTES];
    struct ring_change create = change_of(RING_KEYSPACE_CREATE, "one");
    const struct ring_change drop = change_of(RING_KEYSPACE_DROP, "one");
    create.created_ms = 300;
    struct topology *topology = changed(three_nodes(), &create);
    assert_int_equal(topology->keyspaces[1].created_ms, 0);
    assert_int_equal(document_into(topology, bytes).data[0], 5);
    topology = changed(changed(topology, &drop), &create);
    const struct slice written = document_into(topology, bytes);
    assert_int_equal(written.data[0], 6);
    assert_memory_equal(written.data + written.size - 4, "\xac\x02\0\0", 4);
    struct topology_spec read;
    assert_int_equal(document_decode(written, &arena, &read), COLUMBA_OK);
    assert_int_equal(read.others[0].created_ms, 300);
    topology_destroy(topology);
    create.is_restored = true;
    topology = changed(three_nodes(), &create);
    assert_int_equal(topology->keyspaces[1].created_ms, 300);
    topology_destroy(topology);
}

/* ---- replicas of its own ---- */

static const struct ring_change finish = {.kind = RING_FINISH};
static const struct ring_change take_back = {.kind = RING_ABORT};

/* Three in dc1, which keeps three replicas, and three in dc2, which keeps none. */
static struct topology *two_centres(void)
{
    static uint64_t tokens[6];
    struct ring_cluster *cluster = ring_cluster_create(6);
    for (unsigned i = 0; i < 6; i++) {
        tokens[i] = (i + 1) * (UINT64_MAX / 7);
        ring_cluster_put(cluster, i, i % 2 == 0 ? "dc1" : "dc2", "r1");
        ring_cluster_tokens(cluster, i, &tokens[i], 1);
    }
    ring_cluster_factor(cluster, "dc1", 3);
    struct topology *topology = ring_cluster_topology(cluster);
    ring_cluster_destroy(cluster);
    return topology;
}

/* A factor below zero is not named. */
static struct ring_change with_factors(enum ring_change_kind kind, const char *name, int dc1,
                                       int dc2)
{
    struct topology_factor_spec *factors = arena_allocate_zero(&arena, 2 * sizeof(*factors));
    struct ring_change change = change_of(kind, name);
    change.factors = factors;
    for (int i = 0; i < 2; i++) {
        if ((i == 0 ? dc1 : dc2) >= 0) {
            factors[change.factor_count++] =
                (struct topology_factor_spec){.datacenter = slice_of_text(i == 0 ? "dc1" : "dc2"),
                                              .factor = (uint32_t)(i == 0 ? dc1 : dc2)};
        }
    }
    return change;
}

static struct topology *with(struct topology *now, enum ring_change_kind kind, const char *name,
                             int dc1, int dc2)
{
    const struct ring_change change = with_factors(kind, name, dc1, dc2);
    return changed(now, &change);
}

/* Of each of some partitions of the keyspace, as a node finds them; and as one does that goes
 * through all that it holds. */
static void keeps(const struct topology *topology, const char *name, unsigned dc1, unsigned dc2,
                  unsigned quorum)
{
    for (uint8_t i = 0; i < 50; i++) {
        struct id id = {{i}};
        struct consistency_plan plan;
        unsigned in[2] = {0};
        id_keyspace_set(&id, number_of(topology, name));
        const uint64_t token = token_of_partition(PARTITION_CONVERSATION, &id);
        const struct replica_set *replicas = placement_replicas(topology, token);
        for (unsigned at = 0; at < replicas->count; at++) {
            in[topology->nodes[replicas->node[at]].datacenter]++;
        }
        assert_int_equal(in[0], dc1);
        assert_int_equal(in[1], dc2);
        assert_ptr_equal(placement_range_at(topology, token).replicas, replicas);
        assert_int_equal(consistency_quorum(topology, replicas), quorum);
        consistency_plan_init(&plan, topology, replicas, CONSISTENCY_QUORUM, 0);
        assert_int_equal(plan.needed, quorum);
        if (!topology->is_changing) {
            assert_int_equal(consistency_quorum_settled(topology, replicas), quorum);
            consistency_plan_init(&plan, topology, replicas, CONSISTENCY_ALL, 0);
            assert_int_equal(plan.needed, dc1 + dc2);
            assert_true(dc2 == 0 || consistency_quorum_in(topology, replicas, 1) == dc2 / 2 + 1);
        }
    }
}

static struct topology *three_kinds(void)
{
    struct topology *topology = with(two_centres(), RING_KEYSPACE_CREATE, "there", -1, 1);
    topology = with(topology, RING_KEYSPACE_CREATE, "both", 2, 3);
    return with(topology, RING_KEYSPACE_CREATE, "follows", -1, -1);
}

static void each_has_the_replicas_and_quorums_that_it_asks_for(void **state)
{
    (void)state;
    struct topology *topology = three_kinds();
    assert_false(topology->is_moving);
    keeps(topology, "chat", 3, 0, 2);
    keeps(topology, "there", 0, 1, 1);
    keeps(topology, "both", 2, 3, 3);
    keeps(topology, "follows", 3, 0, 2);
    topology_destroy(topology);
}

static void the_clusters_factors_are_of_those_that_have_none(void **state)
{
    (void)state;
    struct topology *topology = changed(with(three_kinds(), RING_ALTER, "", 1, -1), &finish);
    keeps(topology, "chat", 1, 0, 1);
    keeps(topology, "follows", 1, 0, 1);
    keeps(topology, "there", 0, 1, 1);
    keeps(topology, "both", 2, 3, 3);
    topology_destroy(topology);
}

static void its_own_change_as_the_clusters_do(void **state)
{
    (void)state;
    const struct ring_change again = with_factors(RING_KEYSPACE_ALTER, "there", -1, 3);
    struct topology_problem said;
    struct topology *before = three_kinds();
    struct topology *topology = ring_cluster_next(before, &again, &arena);
    ring_difference(before, topology, &said);
    topology_destroy(before);
    assert_string_equal(said.text, "\"dc2\" will keep 3 replicas of \"there\"");
    keeps(topology, "there", 0, 3, 3); /* a quorum of before, and one of afterwards */
    keeps(topology, "both", 2, 3, 3);
    keeps(topology, "chat", 3, 0, 2);
    ring_cluster_refused(
        topology, &again, &arena,
        "keyspace \"there\" is changing its replication factors: one change at a time");
    topology = changed(topology, &take_back);
    keeps(topology, "there", 0, 1, 1);
    topology = changed(changed(topology, &again), &finish);
    keeps(topology, "there", 0, 3, 2);
    ring_cluster_refused(topology, &again, &arena, "keyspace \"there\" already has these settings");
    topology = changed(with(topology, RING_KEYSPACE_ALTER, "follows", -1, 2), &finish);
    keeps(topology, "follows", 3, 2, 3);
    keeps(topology, "there", 0, 3, 2); /* what it had before its change is forgotten */
    topology = changed(with(topology, RING_ALTER, "", 2, -1), &finish);
    keeps(topology, "follows", 3, 2, 3);
    topology_destroy(topology);
}

static void no_node_goes_that_one_of_them_needs(void **state)
{
    (void)state;
    struct ring_change leave = change_of(RING_LEAVE, "n1");
    struct topology *topology = three_kinds();
    ring_cluster_refused(topology, &leave, &arena,
                         "keyspace \"both\" keeps more replicas in \"dc2\" than there would be "
                         "nodes: add a node, or use `columbactl keyspace alter`");
    topology = changed(with(topology, RING_KEYSPACE_ALTER, "both", -1, 2), &finish);
    const uint8_t away[NODES_MAX / 8] = {1u << 1};
    assert_true(absence_losses(topology, away).all > 0); /* of the one with a single replica */
    topology = changed(topology, &leave);
    assert_true(absence_holds_up(topology, (uint8_t[NODES_MAX / 8]){1u << 3}));
    topology = changed(topology, &finish);
    keeps(topology, "there", 0, 1, 1);
    keeps(topology, "both", 2, 2, 3);
    topology_destroy(topology);
}

static void each_loses_by_its_own_level_of_writes_and_the_worst_counts(void **state)
{
    (void)state;
    const struct ring_change local = {.kind = RING_ALTER, .write = CONSISTENCY_LOCAL_QUORUM};
    struct topology *topology =
        changed(with(two_centres(), RING_KEYSPACE_CREATE, "both", 3, 3), &local);
    const uint8_t two_of_dc1[NODES_MAX / 8] = {0x05}, two_of_dc2[NODES_MAX / 8] = {0x0a};
    assert_true(absence_losses(topology, two_of_dc1).newest > 0.99); /* of the default one */
    assert_true(absence_losses(topology, two_of_dc2).newest == 0);
    topology_destroy(topology);
}

static void factors_that_cannot_be_are_refused(void **state)
{
    (void)state;
    struct topology *topology = two_centres();
    struct ring_change create = with_factors(RING_KEYSPACE_CREATE, "one", 4, 1);
    ring_cluster_refused(topology, &create, &arena,
                         "data centre \"dc1\" has fewer nodes than that: add nodes first");
    create = with_factors(RING_KEYSPACE_CREATE, "one", 0, 0);
    ring_cluster_refused(
        topology, &create, &arena,
        "keyspace \"one\" needs a replication factor of at least 1 in one data centre");
    static const char *const names[] = {"a", "b", "c", "d", "e", "f", "g"};
    for (int i = 0; i < 7; i++) {
        topology = with(topology, RING_KEYSPACE_CREATE, names[i], i % 4, 1 + i / 4);
    }
    create = with_factors(RING_KEYSPACE_CREATE, "one", 3, 3);
    ring_cluster_refused(topology, &create, &arena,
                         "keyspace \"one\" would need a ninth distinct set of replication factors: "
                         "use those of another keyspace");
    topology = with(topology, RING_KEYSPACE_CREATE, "one", 1, 1);
    keeps(topology, "one", 1, 1, 2);
    topology_destroy(topology);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_has_a_number_that_none_had),
        cmocka_unit_test(what_is_so_there_is_the_default_ones_or_its_own),
        cmocka_unit_test(what_cannot_be_is_refused),
        cmocka_unit_test(there_are_64_at_most),
        cmocka_unit_test(a_document_has_them_all),
        cmocka_unit_test(only_one_that_follows_a_drop_is_dated),
        cmocka_unit_test(each_has_the_replicas_and_quorums_that_it_asks_for),
        cmocka_unit_test(the_clusters_factors_are_of_those_that_have_none),
        cmocka_unit_test(its_own_change_as_the_clusters_do),
        cmocka_unit_test(no_node_goes_that_one_of_them_needs),
        cmocka_unit_test(each_loses_by_its_own_level_of_writes_and_the_worst_counts),
        cmocka_unit_test(factors_that_cannot_be_are_refused),
    };
    return cmocka_run_group_tests(tests, make_arena, clear_arena);
}
