/* The ring at its edges: each limit, at it and one beyond, and each allocation that fails. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "ring/document.h"
#include "ring/problem.h"
#include "ring/ring_difference.h"
#include "ring_cluster.h"

static struct arena arena;
static struct ring_cluster *cluster;
static struct topology *now;
static uint64_t tokens[8 * TOKENS_PER_NODE_MAX];

/* So many allocations from arenas go well; the next one fails, and only that. */
static int allocations_left = -1;

#define FAILING(name, parameters, arguments)                                                       \
    void *__real_##name parameters;                                                                \
    void *__wrap_##name parameters;                                                                \
    void *__wrap_##name parameters                                                                 \
    {                                                                                              \
        return allocations_left >= 0 && allocations_left-- == 0 ? NULL : __real_##name arguments;  \
    }
FAILING(arena_allocate, (struct arena * from, size_t size), (from, size))
FAILING(arena_allocate_zero, (struct arena * from, size_t size), (from, size))
FAILING(arena_allocate_array, (struct arena * from, size_t count, size_t size), (from, count, size))

/* n0 to n2 in dc1, which keeps two replicas, and n3 in dc2, which keeps none. */
static int make(void **state)
{
    (void)state;
    arena_init(&arena, memory_system(), 64u << 20);
    for (size_t i = 0; i < sizeof tokens / sizeof tokens[0]; i++) {
        tokens[i] = (i + 1) * UINT64_C(0x9e3779b97f4a7c15);
    }
    cluster = ring_cluster_create(4);
    for (unsigned i = 0; i < 4; i++) {
        ring_cluster_tokens(cluster, i, tokens + 2 * i, 2);
    }
    ring_cluster_put(cluster, 3, "dc2", "r1");
    ring_cluster_factor(cluster, "dc1", 2);
    now = ring_cluster_topology(cluster);
    return 0;
}

static int destroy(void **state)
{
    (void)state;
    topology_destroy(now);
    ring_cluster_destroy(cluster);
    arena_clear(&arena);
    return 0;
}

static void spec_take(void)
{
    topology_destroy(now);
    now = ring_cluster_topology(cluster);
}

/* Returns what the version changed, in words. */
static const char *step(struct ring_change change)
{
    static struct topology_problem told;
    struct topology *next = ring_cluster_next(now, &change, &arena);
    ring_difference(now, next, &told);
    topology_destroy(now);
    now = next;
    return told.text;
}

static struct ring_change change_of(enum ring_change_kind kind, const char *name)
{
    static struct topology_node_spec coming;
    coming = cluster->nodes[0];
    coming.host_id.bytes[0] = 0xee;
    coming.name = slice_of_text("new");
    coming.port = 9043;
    return (struct ring_change){.kind = kind, .name = slice_of_text(name), .node = &coming};
}

static struct ring_change keyspace_with(enum ring_change_kind kind, const char *name,
                                        unsigned factor)
{
    static struct topology_factor_spec own;
    own = (struct topology_factor_spec){.datacenter = slice_of_text("dc1"), .factor = factor};
    return (struct ring_change){
        .kind = kind, .name = slice_of_text(name), .factors = &own, .factor_count = 1};
}

static const struct topology_node *node_named(const char *name)
{
    return &now->nodes[topology_node_by_name(now, slice_of_text(name))];
}

/* ---- specs ---- */

/* `part` of the sentence that refuses the cluster; NULL: it is taken. */
static void spec_judged(const char *part)
{
    struct topology *made = NULL;
    struct topology_problem problem = {""};
    assert_int_equal(topology_create(memory_system(), &cluster->spec, &made, &problem),
                     part == NULL ? COLUMBA_OK : ERR_INVALID);
    assert_true(part == NULL || strstr(problem.text, part) != NULL);
    topology_destroy(made);
}

static void a_node_may_reach_each_limit_and_pass_none(void **state)
{
    (void)state;
    static const char longest[] = "ffff:ffff:ffff:ffff:ffff:ffff:255.255.255.2550";
    struct topology_node_spec *node = &cluster->nodes[0];
    node->port = 65535;
    node->address = slice_of(longest, 45);
    ring_cluster_tokens(cluster, 0, tokens + 256, 256);
    node->others = tokens + 512;
    node->other_count = 256;
    node->is_moving = true;
    node->since = cluster->spec.version;
    spec_judged(NULL);
    node->other_count++;
    spec_judged("or to more than 256");
    node->address.size = 46;
    spec_judged("needs an IPv4 or IPv6 address");
    node->address.size = 0;
    spec_judged("needs an IPv4 or IPv6 address");
}

static void no_keyspace_but_the_default_one_has_its_number(void **state)
{
    (void)state;
    const struct topology_keyspace other = {.name = slice_of_text("other"),
                                            .read_consistency = CONSISTENCY_ONE,
                                            .write_consistency = CONSISTENCY_ONE};
    cluster->spec.others = &other;
    cluster->spec.other_count = 1;
    spec_judged("has a number that is not its own");
}

static void no_factor_is_to_be_where_no_node_is(void **state)
{
    (void)state;
    cluster->spec.keyspace.is_changing = true;
    cluster->factors[0].other = 2;
    ring_cluster_factor(cluster, "dc9", 0);
    cluster->factors[1].other = 1;
    spec_judged("has a replication factor, but no node is in it");
}

static void addresses_have_no_say_in_the_order_and_racks_know_their_centre(void **state)
{
    (void)state;
    cluster->nodes[0].address = slice_of_text("127.9.9.9");
    spec_take();
    assert_true(slice_equal(now->nodes[0].name, slice_of_text("n0")));
    assert_int_equal(now->racks[node_named("n3")->rack].datacenter, 1);
}

static void a_sentence_is_printable_and_cut_at_its_end(void **state)
{
    (void)state;
    struct topology_problem problem = {""};
    problem_add_quoted(&problem, slice_of_text("\x1f ~\x7f"));
    assert_string_equal(problem.text, "\"? ~?\"");

    char name[NODE_NAME_MAX_BYTES + 1];
    memset(name, 'n', sizeof name);
    problem_about(&problem, "node", slice_of(name, sizeof name - 1), "");
    assert_null(strstr(problem.text, "..."));
    problem_about(&problem, "node", slice_of(name, sizeof name), "");
    assert_non_null(strstr(problem.text, "n...\""));

    for (unsigned i = 0; i < TOPOLOGY_PROBLEM_BYTES; i++) {
        problem_add(&problem, "x");
    }
    assert_int_equal(problem.text[TOPOLOGY_PROBLEM_BYTES - 2], 'x');
    assert_int_equal(problem.text[TOPOLOGY_PROBLEM_BYTES - 1], '\0');
}

/* ---- documents ---- */

static uint8_t document[16 * 1024];

static struct slice encoded(void)
{
    struct writer writer = writer_of(document, sizeof document);
    assert_true(document_encode(&cluster->spec, &writer));
    return writer_done(&writer);
}

static enum columba_error decoded(struct slice bytes)
{
    struct topology_spec spec;
    return document_decode(bytes, &arena, &spec);
}

static void a_document_may_reach_each_limit_and_pass_none(void **state)
{
    (void)state;
    static struct topology_keyspace others[KEYSPACES_MAX];
    static struct topology_factor_spec factors[DATACENTERS_MAX + 1];
    for (unsigned i = 0; i < KEYSPACES_MAX; i++) {
        others[i] = now->keyspaces[0];
    }
    for (unsigned i = 0; i <= DATACENTERS_MAX; i++) {
        factors[i] = cluster->factors[0];
    }
    cluster->spec.others = others;
    cluster->spec.keyspace.factors = factors;
    const struct {
        uint32_t *count;
        uint32_t most;
    } limits[] = {{&cluster->nodes[0].token_count, TOKENS_PER_NODE_MAX},
                  {&cluster->spec.keyspace.factor_count, DATACENTERS_MAX},
                  {&cluster->spec.other_count, KEYSPACES_MAX - 1}};
    for (size_t i = 0; i < sizeof limits / sizeof limits[0]; i++) {
        *limits[i].count = limits[i].most + 1;
        assert_int_equal(decoded(encoded()), ERR_MALFORMED);
        *limits[i].count = limits[i].most;
        assert_int_equal(decoded(encoded()), COLUMBA_OK);
    }
}

static void a_document_with_a_value_that_means_nothing_is_malformed(void **state)
{
    (void)state;
    cluster->spec.keyspace.retention_s = UINT32_MAX;
    const size_t read_at = 1 + 8 + sizeof "test" + sizeof "chat", end = encoded().size;
    const struct {
        size_t at;
        uint8_t good, bad;
    } bytes[] = {
        {read_at, CONSISTENCY_ONE, 200},
        {read_at + 2, 1, 2},     /* is changing */
        {end - 4 - 1, 15, 16},   /* the highest bits of the retention */
        {end - 4 - 5 - 3, 7, 8}, /* the last node's flags */
    };
    for (size_t i = 0; i < sizeof bytes / sizeof bytes[0]; i++) {
        document[bytes[i].at] = bytes[i].bad;
        assert_int_equal(decoded(slice_of(document, end)), ERR_MALFORMED);
        document[bytes[i].at] = bytes[i].good;
        assert_int_equal(decoded(slice_of(document, end)), COLUMBA_OK);
    }
    document[0] = 0;
    assert_int_equal(document_version(slice_of(document, end)), 0);
}

/* ---- changes ---- */

static void who_comes_and_who_goes_is_so_since_that_version(void **state)
{
    (void)state;
    struct ring_change replace = change_of(RING_REPLACE, "n1");
    replace.accepts_loss = true;
    step(replace);
    assert_int_equal(node_named("new")->port, 9043);
    assert_int_equal(now->left[0].since, 2);
    spec_take();
    step(change_of(RING_JOIN, ""));
    assert_int_equal(node_named("new")->since, 2);
}

static void a_node_gets_the_most_tokens_and_gives_them_back(void **state)
{
    (void)state;
    struct ring_change move = change_of(RING_MOVE, "n3");
    move.token_count = TOKENS_PER_NODE_MAX;
    step(move);
    step(change_of(RING_FINISH, ""));
    assert_int_equal(node_named("n3")->token_count, TOKENS_PER_NODE_MAX);
    move.token_count--;
    step(move);
    step(change_of(RING_FINISH, ""));
    assert_int_equal(node_named("n3")->token_count, TOKENS_PER_NODE_MAX - 1);

    const struct allocation_node full = {.tokens = tokens, .token_count = TOKENS_PER_NODE_MAX};
    const struct allocation_request beside = {
        .nodes = &full, .node_count = 1, .tokens_per_node = 1};
    uint64_t token;
    assert_int_equal(
        allocation_join(memory_system(), &beside, &(struct allocation_node){0}, &token),
        COLUMBA_OK);
}

static void the_parts_of_all_that_are_named_are_taken_back(void **state)
{
    (void)state;
    const struct slice also = slice_of_text("n3");
    struct ring_change both = change_of(RING_LEAVE, "n0");
    both.others = &also;
    both.other_count = 1;
    step(both);
    both.kind = RING_ABORT;
    assert_string_equal(step(both), "\"n0\" stays after all; \"n3\" stays after all");
}

static void a_wish_alone_is_told_what_came_of_it_and_nothing_older(void **state)
{
    (void)state;
    struct topology_spec spec;
    struct ring_wish wish = {.change = change_of(RING_LEAVE, "n0"), .problem = {"older"}};
    assert_true(ring_change_gather(now, &wish, 1, memory_system(), &arena, &spec));
    assert_string_equal(wish.problem.text, "");
    wish.change.name = slice_of_text("nobody");
    assert_false(ring_change_gather(now, &wish, 1, memory_system(), &arena, &spec));

    struct ring_change lossy = change_of(RING_LEAVE, "n0");
    lossy.are_gone = true;
    cluster->factors[0].factor = 1;
    spec_take();
    assert_int_equal(ring_change_make(now, &lossy, memory_system(), &arena, &spec, &wish.problem),
                     ERR_INVALID);
    assert_ptr_equal(strstr(wish.problem.text, "what is to be taken out"), wish.problem.text);
}

static void nothing_begins_that_would_fill_the_document(void **state)
{
    (void)state;
    enum { NODES = DOCUMENT_MAX_BYTES / (8 * TOKENS_PER_NODE_MAX) };
    static uint64_t many[NODES][TOKENS_PER_NODE_MAX];
    ring_cluster_destroy(cluster);
    cluster = ring_cluster_create(NODES);
    for (unsigned i = 0; i < NODES; i++) {
        for (unsigned t = 0; t < TOKENS_PER_NODE_MAX; t++) {
            many[i][t] = i * TOKENS_PER_NODE_MAX + t;
        }
        ring_cluster_tokens(cluster, i, many[i], TOKENS_PER_NODE_MAX);
    }
    ring_cluster_factor(cluster, "dc1", 1);
    spec_take();
    const struct ring_change create = change_of(RING_KEYSPACE_CREATE, "a");
    ring_cluster_refused(now, &create, &arena,
                         "cluster \"test\" would have too many tokens for the 384 KiB that say who "
                         "has which: give new nodes fewer (num_tokens)");
}

static void a_centre_without_replicas_neither_holds_up_nor_serves_while_one_joins(void **state)
{
    (void)state;
    step(change_of(RING_JOIN, ""));
    assert_true(consistency_serves_alone(now, 0));
    const struct replica_set *moving = placement_replicas(now, node_named("new")->tokens[0]);
    assert_int_not_equal(moving->after, 0);
    struct consistency_plan plan;
    consistency_plan_init(&plan, now, moving, CONSISTENCY_EACH_QUORUM, 0);
    assert_true(consistency_is_possible(&plan, UINT16_MAX, NULL, NULL));
    consistency_plan_init(&plan, now, moving, CONSISTENCY_LOCAL_QUORUM, 1);
    assert_false(consistency_is_possible(&plan, UINT16_MAX, NULL, NULL));
}

static void keyspaces_come_change_and_go_each_by_itself(void **state)
{
    (void)state;
    cluster->spec.keyspace_last = UINT16_MAX - 2;
    spec_take();
    assert_string_equal(step(change_of(RING_KEYSPACE_CREATE, "a")), "\"a\" is a new keyspace");
    step(keyspace_with(RING_KEYSPACE_CREATE, "b", 3));
    assert_int_equal(now->keyspaces[2].number, UINT16_MAX);
    assert_int_equal(now->keyspaces[2].factor_count, 2);
    assert_true(slice_equal(now->keyspaces[2].factors[1].datacenter, slice_of_text("dc2")));

    struct ring_change alter = change_of(RING_KEYSPACE_ALTER, "a");
    alter.read = CONSISTENCY_ONE;
    assert_string_equal(step(alter), "\"a\" has another consistency or retention");
    assert_int_equal(now->keyspaces[1].factor_count, 0); /* it still has the cluster's */
    assert_string_equal(step(change_of(RING_KEYSPACE_DROP, "a")), "\"a\" is dropped");
    assert_true(slice_equal(now->keyspaces[1].name, slice_of_text("b")));
}

static void who_may_not_leave_is_told_whose_factor_keeps_it(void **state)
{
    (void)state;
    const struct slice also = slice_of_text("n1");
    struct ring_change leave = change_of(RING_LEAVE, "n0");
    step(keyspace_with(RING_KEYSPACE_CREATE, "b", 3));
    ring_cluster_refused(now, &leave, &arena,
                         "keyspace \"b\" keeps more replicas in \"dc1\" than there would be nodes: "
                         "add one, or `columbactl keyspace alter` it");
    leave.others = &also;
    leave.other_count = 1;
    ring_cluster_refused(now, &leave, &arena,
                         "data centre \"dc1\" would have fewer nodes than it keeps replicas: add "
                         "one first. The place of one that is gone for good another one can take "
                         "(`replace`)");
}

static void whichever_allocation_fails_a_change_says_so(void **state)
{
    (void)state;
    step(keyspace_with(RING_KEYSPACE_CREATE, "b", 3));
    const struct ring_change changes[] = {change_of(RING_JOIN, ""), change_of(RING_LEAVE, "n3"),
                                          keyspace_with(RING_KEYSPACE_ALTER, "b", 1),
                                          change_of(RING_KEYSPACE_DROP, "b")};
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        bool has_failed = true;
        for (int good = 0; has_failed; good++) {
            struct topology_spec spec;
            struct topology_problem problem = {""};
            allocations_left = good;
            enum columba_error error =
                ring_change_make(now, &changes[i], memory_system(), &arena, &spec, &problem);
            has_failed = allocations_left < 0;
            allocations_left = -1;
            assert_int_equal(error, has_failed ? ERR_NO_MEMORY : COLUMBA_OK);
        }
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make, destroy)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_node_may_reach_each_limit_and_pass_none),
        TEST(no_keyspace_but_the_default_one_has_its_number),
        TEST(no_factor_is_to_be_where_no_node_is),
        TEST(addresses_have_no_say_in_the_order_and_racks_know_their_centre),
        TEST(a_sentence_is_printable_and_cut_at_its_end),
        TEST(a_document_may_reach_each_limit_and_pass_none),
        TEST(a_document_with_a_value_that_means_nothing_is_malformed),
        TEST(who_comes_and_who_goes_is_so_since_that_version),
        TEST(a_node_gets_the_most_tokens_and_gives_them_back),
        TEST(the_parts_of_all_that_are_named_are_taken_back),
        TEST(a_wish_alone_is_told_what_came_of_it_and_nothing_older),
        TEST(nothing_begins_that_would_fill_the_document),
        TEST(a_centre_without_replicas_neither_holds_up_nor_serves_while_one_joins),
        TEST(keyspaces_come_change_and_go_each_by_itself),
        TEST(who_may_not_leave_is_told_whose_factor_keeps_it),
        TEST(whichever_allocation_fails_a_change_says_so),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
