/* The ring at its edges: each limit, at it and one beyond, and each allocation that fails. */
#include <ctype.h>

#include "ring_bounds.h"
#include "tests/unit/support/scarce_memory.h"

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

/* ---- specs ---- */

static void a_node_may_reach_each_limit_and_pass_none(void **state)
{
    (void)state;
    static char longest[254];
    memset(longest, 'x', sizeof longest);
    struct topology_node_spec *node = &cluster->nodes[0];
    node->port = 65535;
    node->address = slice_of(longest, 253);
    ring_cluster_tokens(cluster, 0, tokens + 256, 256);
    node->others = tokens + 512;
    node->other_count = 256;
    node->is_moving = true;
    node->since = cluster->spec.version;
    spec_judged(NULL);
    node->other_count++;
    spec_judged("must move to 1 to 256 tokens");
    node->address.size = 254;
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
    spec_judged("has an invalid or duplicate number");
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

static uint8_t document[32 * 1024];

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
    assert_string_equal(step(both), "\"n0\" stays (leave aborted); \"n3\" stays (leave aborted)");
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
    assert_ptr_equal(strstr(wish.problem.text, "the nodes to be removed"), wish.problem.text);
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
                         "cluster \"test\" would have too many tokens for the 384 KiB token map: "
                         "give new nodes fewer (num_tokens)");

    /* What brings no token more is possible still. */
    struct ring_change replace = change_of(RING_REPLACE, "n1");
    replace.accepts_loss = true;
    step(replace);
    const enum ring_change_kind kinds[] = {RING_LEAVE, RING_ABORT, RING_LEAVE, RING_FINISH};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        step(change_of(kinds[i], "n0"));
    }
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
    assert_string_equal(step(alter), "\"a\" has a new consistency or retention");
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
                         "add a node, or use `columbactl keyspace alter`");
    leave.others = &also;
    leave.other_count = 1;
    ring_cluster_refused(now, &leave, &arena,
                         "data centre \"dc1\" would have fewer nodes than replicas: add a node "
                         "first, or replace a permanently lost node (`replace`)");
}

static void whichever_allocation_fails_a_change_says_so(void **state)
{
    (void)state;
    step(keyspace_with(RING_KEYSPACE_CREATE, "b", 3));
    const struct ring_change changes[] = {change_of(RING_JOIN, ""), change_of(RING_LEAVE, "n3"),
                                          keyspace_with(RING_KEYSPACE_ALTER, "b", 1),
                                          change_of(RING_KEYSPACE_DROP, "b"),
                                          change_of(RING_KEYSPACE_CREATE, "c")};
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

static void a_node_is_in_one_state_and_says_so_of_this_version(void **state)
{
    (void)state;
    static const char moves[] = "node \"n0\" must move to 1 to 256 tokens, and cannot join";
    static const char goes_on[] =
        "node \"n0\" is marked to resume a change that is still in progress";
    static const struct {
        struct topology_node_spec is;
        const char *problem;
    } cases[] = {
        {{.state = MEMBER_LEFT + 1}, "node \"n0\" is in an unknown state"},
        {{.is_moving = true}, moves},
        {{.is_moving = true, .other_count = 1, .state = MEMBER_LEAVING}, moves},
        {{.goes_on = true, .is_moving = true, .other_count = 1}, goes_on},
        {{.goes_on = true, .state = MEMBER_JOINING}, goes_on},
        {{.goes_on = true, .state = MEMBER_LEAVING}, goes_on},
        {{.goes_on = true, .is_gone = true, .since = 2}, NULL},
        {{.other_count = 1, .since = 1},
         "node \"n0\" has tokens left over from an earlier topology version"},
        {{.state = MEMBER_JOINING},
         "node \"n1\" is joining, leaving or moving while another change is finishing"},
    };
    const struct topology_node_spec was = cluster->nodes[0];
    cluster->spec.version = cluster->nodes[1].since = 2;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct topology_node_spec *node = &cluster->nodes[0];
        *node = was;
        node->others = tokens + 512;
        node->other_count = cases[i].is.other_count;
        node->state = cases[i].is.state;
        node->since = cases[i].is.since;
        node->is_moving = cases[i].is.is_moving;
        node->is_gone = cases[i].is.is_gone;
        node->goes_on = cases[i].is.goes_on;
        spec_judged(cases[i].problem);
    }
    cluster->nodes[0] = was;
    cluster->nodes[0].since = 2; /* the other way round */
    cluster->nodes[1].since = 0;
    cluster->nodes[1].state = MEMBER_JOINING;
    spec_judged("node \"n1\" is joining, leaving or moving while another change is finishing");
}

static void each_byte_may_stand_in_an_address_or_a_name_or_not(void **state)
{
    (void)state;
    struct topology_node_spec *node = &cluster->nodes[3];
    for (unsigned number = 1; number < 256; number++) {
        const uint8_t byte = (uint8_t)number;
        node->address = slice_of(&byte, 1);
        spec_judged(isalnum(byte) || strchr(".:-_", byte) ? NULL : "needs an IPv4 or IPv6");
        node->address = slice_of_text("::1");
        node->datacenter = slice_of(&byte, 1);
        spec_judged(byte >= ' ' && byte < 0x7f ? NULL : "needs a data centre and a rack");
        node->datacenter = slice_of_text("dc2");
    }
}

static void each_keyspace_has_its_own_number_levels_and_factors_judged(void **state)
{
    (void)state;
    static const char number[] = "keyspace \"c\" has an invalid or duplicate number";
    static const char level[] = "keyspace \"c\" has a default consistency level that is not valid";
    static const struct {
        uint16_t number;
        enum consistency read, write;
        uint32_t other_factor;
        const char *problem;
    } cases[] = {
        {4, CONSISTENCY_ONE, CONSISTENCY_ALL, 1, NULL},
        {1, CONSISTENCY_ONE, CONSISTENCY_ALL, 1, number},
        {2 + TOKEN_STRETCHES, CONSISTENCY_ONE, CONSISTENCY_ALL, 1, number},
        {101, CONSISTENCY_ONE, CONSISTENCY_ALL, 1, number},
        {4, CONSISTENCY_SERIAL, CONSISTENCY_ALL, 1, level},
        {4, CONSISTENCY_ONE, CONSISTENCY_SERIAL, 1, level},
        {4, CONSISTENCY_ONE, CONSISTENCY_ALL, 0, "keyspace \"c\" needs a replication factor"},
        {4, CONSISTENCY_ONE, CONSISTENCY_ALL, 17, "\"dc1\" has a replication factor above 16"},
    };
    struct topology_keyspace others[4];
    for (uint16_t i = 0; i < 4; i++) {
        others[i] = now->keyspaces[0];
        others[i].name = slice_of(&"abcd"[i], 1);
        others[i].number = (uint16_t)(i == 3 ? 100 : 2 + i);
        others[i].factor_count = 0;
    }
    cluster->spec.others = others;
    cluster->spec.other_count = 4;
    cluster->spec.keyspace_last = 100;
    cluster->spec.keyspace.is_changing = true;
    cluster->spec.keyspace.since = cluster->spec.version;
    cluster->factors[0].other = 2;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const struct topology_factor_spec own = {slice_of_text("dc1"), 2, cases[i].other_factor};
        others[2] = (struct topology_keyspace){
            others[2].name, cases[i].number, cases[i].read, cases[i].write, 0, &own, 1, 0, 0, 0};
        spec_judged(cases[i].problem);
    }
}

/* It is on the disks of running clusters. */
static void a_document_has_these_bytes_and_every_field_comes_back(void **state)
{
    (void)state;
    /* clang-format off */
    static const char bytes[] =
        "\5" "\0\0\0\0\0\0\0\7" "\4test" "\4chat" "\1\4" "\1\6" "\1\3dc1\2\3" "\0\2"
        "\0\1\0\0\0\0\0\0\0\0\0\0\0\0\0\0" "\2n0\2\5" "\011127.0.0.1" "\x23\x52" "\3dc1\2r1"
        "\0\1\0\0\0\0\0\0\0\x08" "\2" "\0\1\0\0\0\0\0\0\0\x09"
        "\0\2\0\0\0\0\0\0\0\0\0\0\0\0\0\0" "\2n1\4\3"
        "\x3c" "\0\x0b" "\0\1" "\1k\0\x0a" "\4\1" "\x1e" "\1\3dc2\1\0";
    /* clang-format on */
    static const uint64_t token = 8, other = 9;
    const struct topology_factor_spec own = {slice_of_text("dc2"), 1, 0};
    const struct topology_keyspace keyspace = {slice_of_text("k"), 10, 4, 1, 30, &own, 1, 0, 0, 0};
    struct topology_spec *spec = &cluster->spec;
    spec->version = 7;
    spec->node_count = 2;
    spec->keyspace = (struct topology_keyspace_spec){
        spec->keyspace.name, cluster->factors, 1, 6, true, 1, 4, 60};
    spec->others = &keyspace;
    spec->other_count = 1;
    spec->keyspace_last = 11;
    cluster->factors[0].other = 3;
    ring_cluster_tokens(cluster, 0, &token, 1);
    cluster->nodes[0].others = &other;
    cluster->nodes[0].other_count = 1;
    cluster->nodes[0].is_gone = true;
    cluster->nodes[0].state = MEMBER_LEAVING;
    cluster->nodes[0].since = 5;
    cluster->nodes[1].state = MEMBER_LEFT;
    cluster->nodes[1].since = 3;
    const struct slice expected = slice_of(bytes, sizeof bytes - 1);
    assert_int_equal(encoded().size, expected.size);
    assert_memory_equal(document, bytes, expected.size);

    enum columba_error error = ERR_NO_MEMORY;
    for (int good = 0; error != COLUMBA_OK; good++) {
        allocations_left = good;
        error = document_decode(expected, &arena, spec);
        assert_int_equal(error, allocations_left < 0 ? ERR_NO_MEMORY : COLUMBA_OK);
        allocations_left = -1;
    }
    assert_true(slice_equal(encoded(), expected));
    assert_int_equal(document_version(expected), 7);
    assert_int_equal(document_version(slice_of(bytes, 8)), 0);
    document[0] = DOCUMENT_FORMAT_MIN - 1;
    assert_int_equal(decoded(slice_of(document, expected.size)), ERR_OLDER_FORMAT);
    document[0] = 0;
    assert_int_equal(decoded(slice_of(document, expected.size)), ERR_MALFORMED);
}

static void a_new_keyspace_has_the_levels_it_is_given_or_the_default_ones(void **state)
{
    (void)state;
    cluster->spec.keyspace.read_consistency = CONSISTENCY_ONE;
    spec_take();
    struct ring_change change = change_of(RING_KEYSPACE_CREATE, "a");
    step(change);
    change.name = slice_of_text("b");
    change.write = CONSISTENCY_ALL;
    step(change);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(now->keyspaces[i].read_consistency, CONSISTENCY_ONE);
        assert_int_equal(now->keyspaces[i].write_consistency,
                         i < 2 ? CONSISTENCY_QUORUM : CONSISTENCY_ALL);
    }
    change.kind = RING_KEYSPACE_ALTER;
    change.write = CONSISTENCY_ONE;
    assert_string_equal(step(change), "\"b\" has a new consistency or retention");
    change.sets_retention = true;
    change.retention_s = 60;
    assert_string_equal(step(change), "\"b\" has a new consistency or retention");
    change.name = slice_of_text("c");
    ring_cluster_refused(now, &change, &arena,
                         "keyspace \"c\" does not exist: see `columbactl keyspace list`");
}

static void who_comes_has_its_own_host_id_tokens_and_the_place_that_it_takes(void **state)
{
    (void)state;
    struct ring_change change = change_of(RING_JOIN, "n1");
    struct topology_node_spec coming = *change.node;
    change.node = &coming;
    for (uint32_t count = 0; count <= TOKENS_PER_NODE_MAX + 1; count += TOKENS_PER_NODE_MAX + 1) {
        coming.token_count = count;
        ring_cluster_refused(now, &change, &arena,
                             "node \"new\" cannot join: the cluster would have too many data "
                             "centres, nodes or tokens");
    }
    change.kind = RING_REPLACE;
    coming.datacenter = slice_of_text("dc2");
    ring_cluster_refused(now, &change, &arena,
                         "node \"new\" must be in the same location as the node it replaces: "
                         "datacenter \"dc1\", rack \"r1\"");
    coming.host_id = cluster->nodes[2].host_id;
    ring_cluster_refused(now, &change, &arena,
                         "node \"n2\" is part of the cluster already: give another node_name");
}

static void in_a_full_list_the_oldest_that_left_makes_room_and_no_member_does(void **state)
{
    (void)state;
    crowd_take(NODES_MAX - 3, 3);
    step(change_of(RING_REPLACE, "n1"));
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(topology_has_left(now, &cluster->nodes[NODES_MAX - 3 + i].host_id),
                         i != 1);
    }
    crowd_take(NODES_MAX, 0);
    struct ring_change change = change_of(RING_REPLACE, "n1");
    ring_cluster_refused(
        now, &change, &arena,
        "node \"new\" would exceed the maximum number of nodes, counting those that have left");
    change.kind = RING_JOIN;
    ring_cluster_refused(
        now, &change, &arena,
        "node \"new\" cannot join: the cluster would have too many data centres, nodes or tokens");
}

static void who_is_gone_for_good_stays_so_until_its_own_part_is_taken_back(void **state)
{
    (void)state;
    const struct slice also = slice_of_text("n3");
    struct ring_change leave = change_of(RING_LEAVE, "n0");
    assert_true(ring_change_goes_along(&leave));
    leave.are_gone = true;
    assert_false(ring_change_goes_along(&leave));
    leave.others = &also;
    leave.other_count = 1;
    step(leave);
    assert_string_equal(step(change_of(RING_ABORT, "n3")),
                        "\"n0\" continues in the next version; \"n3\" stays (leave aborted)");
    assert_true(now->is_parting && node_named("n0")->is_gone && !node_named("n3")->is_gone);
    assert_string_equal(step(change_of(RING_FINISH, "")), "\"n0\" leaves");
    const struct ring_change stranger = change_of(RING_ABORT, "nobody");
    ring_cluster_refused(now, &stranger, &arena,
                         "node \"nobody\" is not joining, leaving or moving");
    assert_string_equal(step(change_of(RING_FINISH, "")), "\"n0\" has handed over its data");
    assert_true(node_named("n0")->is_gone);
}

/* n0 to n2 in dc1 and n3 in dc2 have everything, and writes name this level. */
static void all_have_all(enum consistency write)
{
    cluster->spec.keyspace.factor_count = 0;
    ring_cluster_factor(cluster, "dc1", 3);
    ring_cluster_factor(cluster, "dc2", 1);
    cluster->spec.keyspace.write_consistency = write;
    spec_take();
}

static void who_could_acknowledge_alone_at_the_level_of_writes_takes_the_newest_along(void **state)
{
    (void)state;
    static const struct {
        enum consistency write;
        uint8_t away;
        bool all, newest;
    } cases[] = {
        {CONSISTENCY_QUORUM, 0x3, false, false},       {CONSISTENCY_QUORUM, 0x7, false, true},
        {CONSISTENCY_QUORUM, 0xf, true, false},        {CONSISTENCY_ONE, 0x8, false, false},
        {CONSISTENCY_LOCAL_QUORUM, 0x1, false, false}, {CONSISTENCY_LOCAL_QUORUM, 0x3, false, true},
        {CONSISTENCY_LOCAL_QUORUM, 0x8, false, true},  {CONSISTENCY_LOCAL_ONE, 0x1, false, false},
        {CONSISTENCY_LOCAL_ONE, 0x3, false, true},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const uint8_t away[NODES_MAX / 8] = {cases[i].away};
        all_have_all(cases[i].write);
        struct ring_change create = change_of(RING_KEYSPACE_CREATE, "a");
        create.write = CONSISTENCY_QUORUM;
        step(create);
        const struct absence_losses losses = absence_losses(now, away);
        assert_int_equal((int)(losses.all * 100 + 0.5), 100 * cases[i].all);
        assert_int_equal((int)(losses.newest * 100 + 0.5), 100 * cases[i].newest);
    }
}

/* Arenas and the heap. */
static void *counted_allocate(struct memory *memory, size_t size)
{
    return allocations_left >= 0 && allocations_left-- == 0 ? NULL
                                                            : scarce_memory_allocate(memory, size);
}

static void whichever_block_is_lacking_no_step_of_a_change_is_made_and_none_is_kept(void **state)
{
    (void)state;
    const struct ring_change finish = change_of(RING_FINISH, ""), back = change_of(RING_ABORT, "");
    const struct ring_change alter = keyspace_with(RING_ALTER, "", 3);
    const struct ring_change changes[] = {change_of(RING_JOIN, ""),
                                          back,
                                          finish,
                                          alter,
                                          back,
                                          alter,
                                          finish,
                                          {RING_MOVE, slice_of_text("n1"), .token_count = 1}};
    for (size_t i = 0; i < sizeof changes / sizeof changes[0]; i++) {
        enum columba_error error = ERR_NO_MEMORY;
        for (int good = 0; error != COLUMBA_OK; good++) {
            struct scarce_memory heap = scarce_memory(UINT32_MAX);
            struct topology_spec spec = {.version = 0};
            struct topology_problem problem = {""};
            heap.memory.allocate = counted_allocate;
            allocations_left = good;
            error = ring_change_make(now, &changes[i], &heap.memory, &arena, &spec, &problem);
            assert_int_equal(error, allocations_left < 0 ? ERR_NO_MEMORY : COLUMBA_OK);
            assert_true(heap.out == 0 && (spec.version != 0) == (error == COLUMBA_OK));
            allocations_left = -1;
        }
        step(changes[i]);
    }
}

static void whichever_allocation_fails_a_new_cluster_gets_no_tokens(void **state)
{
    (void)state;
    const struct allocation_node nodes[] = {{.rack = 0}, {.rack = 1}, {.datacenter = 1}};
    const struct allocation_request request = {
        .nodes = nodes, .node_count = 3, .tokens_per_node = 2, .factors = {2, 1}};
    enum columba_error error = ERR_NO_MEMORY;
    for (int good = 0; error != COLUMBA_OK; good++) {
        allocations_left = good;
        error = allocation_cluster(memory_system(), &request, tokens);
        assert_int_equal(error, allocations_left < 0 ? ERR_NO_MEMORY : COLUMBA_OK);
        allocations_left = -1;
    }
}

static void a_document_has_so_many_nodes(void **state)
{
    (void)state;
    static struct topology_node_spec nodes[NODES_MAX + 1];
    for (size_t i = 0; i <= NODES_MAX; i++) {
        nodes[i] = (struct topology_node_spec){.name = slice_of_text("n"), .state = MEMBER_LEFT};
    }
    cluster->spec.nodes = nodes;
    for (uint32_t over = 0; over <= 1; over++) {
        cluster->spec.node_count = NODES_MAX + over;
        assert_int_equal(decoded(encoded()), over ? ERR_MALFORMED : COLUMBA_OK);
    }
}

static void any_node_moves_beside_another_goes_on_without_it_and_keeps_its_address(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        struct topology_spec spec;
        struct topology_problem problem;
        struct ring_wish wishes[] = {
            {.change = {RING_MOVE, cluster->nodes[i].name, .token_count = 9}},
            {.change = {RING_MOVE, cluster->nodes[i ^ 1].name, .token_count = 1}}};
        struct topology_node_spec coming = *change_of(RING_JOIN, "").node;
        const struct ring_change back = {.kind = RING_ABORT}, join = {RING_JOIN, .node = &coming};
        struct topology *first = ring_cluster_topology(cluster);
        assert_true(ring_change_gather(first, wishes, 2, memory_system(), &arena, &spec));
        topology_destroy(now);
        assert_int_equal(topology_create(memory_system(), &spec, &now, NULL), COLUMBA_OK);
        topology_destroy(first);
        assert_int_equal(placement_range_count(now), 9 + 3 * 2);
        step(change_of(RING_ABORT, cluster->texts[i ^ 1][0]));
        assert_int_equal(ring_change_make(now, &back, memory_system(), &arena, &spec, &problem),
                         ERR_UNAVAILABLE);
        assert_int_equal(ring_change_make(now, &join, memory_system(), &arena, &spec, &problem),
                         ERR_UNAVAILABLE);
        step(change_of(RING_FINISH, ""));
        step(change_of(RING_FINISH, ""));
        assert_int_equal(now->nodes[i].token_count, 9);
        coming.address = cluster->nodes[i].address;
        coming.port = cluster->nodes[i].port;
        assert_int_equal(ring_change_make(now, &join, memory_system(), &arena, &spec, &problem),
                         ERR_INVALID);
        assert_non_null(strstr(problem.text, "has this address and port already"));
    }
}

static void the_first_and_the_last_node_are_waited_for_when_both_leave_and_are_away(void **state)
{
    (void)state;
    const struct member_view there = {true, 9, 9, 9};
    struct member_view views[4] = {[1] = there, [2] = there};
    enum member_step lacking;
    step((struct ring_change){RING_LEAVE, cluster->nodes[0].name, &cluster->nodes[3].name,
                              .other_count = 1});
    assert_int_equal(steps_awaited(now, views, &lacking), 0);
    views[0] = there;
    assert_false(steps_is_turn(now, 0, views, 9));
}

static void a_keyspace_keeps_nothing_in_a_data_centre_that_it_does_not_name(void **state)
{
    (void)state;
    all_have_all(CONSISTENCY_QUORUM);
    step(keyspace_with(RING_KEYSPACE_CREATE, "a", 2));
    assert_int_equal(placement_replicas(now, token_stretch_first(1))->count, 2);
}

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
        TEST(a_node_is_in_one_state_and_says_so_of_this_version),
        TEST(each_byte_may_stand_in_an_address_or_a_name_or_not),
        TEST(each_keyspace_has_its_own_number_levels_and_factors_judged),
        TEST(a_document_has_these_bytes_and_every_field_comes_back),
        TEST(a_new_keyspace_has_the_levels_it_is_given_or_the_default_ones),
        TEST(who_comes_has_its_own_host_id_tokens_and_the_place_that_it_takes),
        TEST(in_a_full_list_the_oldest_that_left_makes_room_and_no_member_does),
        TEST(who_is_gone_for_good_stays_so_until_its_own_part_is_taken_back),
        TEST(who_could_acknowledge_alone_at_the_level_of_writes_takes_the_newest_along),
        TEST(whichever_block_is_lacking_no_step_of_a_change_is_made_and_none_is_kept),
        TEST(whichever_allocation_fails_a_new_cluster_gets_no_tokens),
        TEST(a_document_has_so_many_nodes),
        TEST(any_node_moves_beside_another_goes_on_without_it_and_keeps_its_address),
        TEST(the_first_and_the_last_node_are_waited_for_when_both_leave_and_are_away),
        TEST(a_keyspace_keeps_nothing_in_a_data_centre_that_it_does_not_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + test_ring_bounds_changes();
}
