/* Changes of a ring that are rare: what is refused, who is waited for, and what is said of them. */
#include "ring_bounds.h"
#include "tests/unit/support/scarce_memory.h"
#include "ring/join.h"
#include "ring/keyspaces.h"

static void refused(struct ring_change change, enum columba_error error, const char *part)
{
    struct topology_spec spec;
    struct topology_problem problem = {""};
    assert_int_equal(ring_change_make(now, &change, memory_system(), &arena, &spec, &problem),
                     error);
    assert_string_equal(strstr(problem.text, part) != NULL ? part : problem.text, part);
}

static struct ring_change move_of(const char *name, uint32_t token_count)
{
    return (struct ring_change){RING_MOVE, slice_of_text(name), .token_count = token_count};
}

static void a_keyspace_gets_the_next_number_whose_tokens_are_free_while_there_is_one(void **state)
{
    (void)state;
    const char *const names[] = {"a", "b", "c", "d"};
    for (unsigned i = 0; i < 4; i++) {
        now->keyspace_last = i == 3 ? TOKEN_STRETCHES : now->keyspace_last;
        step(change_of(RING_KEYSPACE_CREATE, names[i]));
    }
    assert_true(now->keyspaces[4].number == TOKEN_STRETCHES + 4 &&
                now->keyspace_last == TOKEN_STRETCHES + 4);
    now->keyspace_last = UINT16_MAX;
    refused(change_of(RING_KEYSPACE_CREATE, "e"), ERR_INVALID,
            "\"e\" cannot be created: all 65,535");
}

static void nothing_begins_while_anything_else_is_under_way(void **state)
{
    (void)state;
    step(change_of(RING_KEYSPACE_CREATE, "a"));
    const struct ring_change changes[] = {move_of("n1", 3),
                                          change_of(RING_LEAVE, "n3"),
                                          keyspace_with(RING_KEYSPACE_ALTER, "a", 3),
                                          change_of(RING_JOIN, ""),
                                          change_of(RING_REPLACE, "n2"),
                                          change_of(RING_REPLACE, "nobody"),
                                          change_of(RING_KEYSPACE_DROP, "a"),
                                          change_of(RING_KEYSPACE_CREATE, "b")};
    const char *const why[] = {"\"n1\" is changing its tokens", "\"n3\" is leaving",
                               "\"a\" is changing its replication factors"};
    for (size_t i = 0; i < sizeof why / sizeof why[0]; i++) {
        step(changes[i]);
        for (size_t k = 0; k < sizeof changes / sizeof changes[0]; k++) {
            refused(changes[k], ERR_UNAVAILABLE, why[i]);
        }
        refused(change_of(RING_ABORT, "n0"), ERR_INVALID,
                "\"n0\" is not joining, leaving or moving");
        step(change_of(RING_ABORT, ""));
    }
}

static void a_wrong_name_or_factor_among_several_is_refused_wherever_it_stands(void **state)
{
    (void)state;
    for (unsigned wrong = 0; wrong < 3; wrong++) {
        struct slice names[] = {slice_of_text("n0"), slice_of_text("n0"), slice_of_text("n0")};
        struct topology_factor_spec factors[] = {{slice_of_text("dc1"), 1, 0},
                                                 {slice_of_text("dc2"), 1, 0}};
        names[wrong] = slice_of_text("nobody");
        factors[wrong % 2].factor = 4;
        refused((struct ring_change){RING_ALTER, .factors = factors, .factor_count = 2},
                ERR_INVALID, "has fewer nodes");
        refused((struct ring_change){RING_KEYSPACE_CREATE, names[0], .factors = factors,
                                     .factor_count = 2},
                ERR_INVALID, "has fewer nodes");
        refused((struct ring_change){RING_LEAVE, names[0], names + 1, .other_count = 2},
                ERR_INVALID, "\"nobody\"");
        step(change_of(RING_LEAVE, "n0"));
        refused((struct ring_change){RING_ABORT, names[0], names + 1, .other_count = 2},
                ERR_INVALID, "\"nobody\"");
        step(change_of(RING_ABORT, ""));
    }
    refused(move_of("n0", 0), ERR_INVALID, "can have 1 to 256 tokens");
    refused((struct ring_change){.kind = RING_KEYSPACE_DROP + 1}, ERR_INVALID, "");
}

static void nobody_joins_in_a_ninth_data_centre_or_takes_the_place_of_any_that_has_left(
    void **state)
{
    (void)state;
    crowd_take(DATACENTERS_MAX, 3);
    for (unsigned i = 1; i < DATACENTERS_MAX; i++) {
        cluster->nodes[i].datacenter = cluster->nodes[i].name;
    }
    spec_take();
    for (unsigned i = DATACENTERS_MAX; i < DATACENTERS_MAX + 3; i++) {
        refused(change_of(RING_REPLACE, cluster->texts[i][0]), ERR_INVALID, "has left the cluster");
    }
    cluster->nodes[0].datacenter = slice_of_text("ninth");
    refused(change_of(RING_JOIN, ""), ERR_INVALID,
            "cannot join: the cluster would have too many data centres");
    step(change_of(RING_LEAVE, "n7")); /* though another data centre lacks nodes */
}

static void the_smallest_loss_is_not_told_as_none_and_the_last_node_cannot_go(void **state)
{
    (void)state;
    crowd_take(10, 0);
    tokens[9] = tokens[8] + 1;
    cluster->factors[0].factor = 1;
    spec_take();
    refused(change_of(RING_REPLACE, "n9"), ERR_INVALID, "the last copy of 0.1% of all data");
    refused((struct ring_change){RING_LEAVE, slice_of_text("n9"), .are_gone = true,
                                 .accepts_loss = true},
            ERR_INVALID, "all copies of 0.1% of all data");

    cluster->spec.node_count = 1;
    for (enum member_state its = MEMBER_JOINING; its <= MEMBER_LEAVING; its++) {
        cluster->nodes[0].state = its;
        cluster->nodes[0].since = cluster->spec.version;
        spec_judged("cluster \"test\" would have no node before or after the change");
    }
}

static void wishes_of_which_none_begins_make_no_version_and_none_leaves_memory_behind(void **state)
{
    (void)state;
    struct scarce_memory heap = scarce_memory(UINT32_MAX);
    struct topology_spec spec = {.version = 77};
    struct ring_wish wishes[] = {{.change = move_of("n0", 0)},
                                 {.change = move_of("nobody", 1)},
                                 {.change = move_of("n1", 1)},
                                 {move_of("n2", 1), .problem = {"older"}}};
    assert_false(ring_change_gather(now, wishes, 2, &heap.memory, &arena, &spec));
    assert_true(spec.version == 77 && wishes[0].error == ERR_INVALID &&
                wishes[1].error == ERR_INVALID);
    assert_true(ring_change_gather(now, wishes, 4, &heap.memory, &arena, &spec));
    assert_true(heap.out == 0 && wishes[3].problem.text[0] == '\0');
}

/* What two changes made, to who has missed the version between. */
static void assert_skipped(struct ring_change first, enum ring_change_kind second, const char *text)
{
    struct topology_problem told;
    struct topology *between = ring_cluster_next(now, &first, &arena);
    struct topology *after =
        ring_cluster_next(between, &(struct ring_change){.kind = second}, &arena);
    ring_difference(now, after, &told);
    topology_destroy(after);
    topology_destroy(between);
    assert_string_equal(told.text, text);
}

static void who_has_missed_a_version_is_told_what_came_of_both(void **state)
{
    (void)state;
    assert_skipped(change_of(RING_JOIN, ""), RING_ABORT, "\"new\" is being removed");
    assert_skipped(change_of(RING_JOIN, ""), RING_FINISH, "\"new\" has joined");
    assert_skipped(move_of("n1", 3), RING_FINISH, "\"n1\" has 3 tokens");
    assert_skipped(move_of("n1", 3), RING_ABORT, "the same nodes");
    step(change_of(RING_JOIN, ""));
    assert_skipped(change_of(RING_ABORT, ""), RING_FINISH, "\"new\" does not join (join aborted)");
}

static void the_first_that_stays_ends_a_parting_and_nobody_waits_for_who_is_gone_for_good(
    void **state)
{
    (void)state;
    const struct slice others[] = {slice_of_text("n1"), slice_of_text("n2")};
    struct member_view views[6] = {{0}};
    enum member_step lacking;
    crowd_take(6, 0);
    step((struct ring_change){RING_LEAVE, slice_of_text("n0"), others, .other_count = 2});
    for (unsigned i = 3; i < 6; i++) {
        views[i] = (struct member_view){true, UINT64_MAX, UINT64_MAX, UINT64_MAX};
    }
    const uint16_t awaited[] = {0, 1, TOPOLOGY_NODE_NONE};
    for (unsigned gone = 0; gone < 3; gone++) {
        assert_int_equal(steps_awaited(now, views, &lacking), awaited[gone]);
        ((struct topology_node *)(uintptr_t)&now->nodes[gone])->is_gone = true;
    }
    step(change_of(RING_FINISH, ""));
    views[0] = views[3];
    assert_int_equal(steps_next(now, 0, views), STEP_NONE);
    assert_int_equal(steps_next(now, 3, views), STEP_FINISH);
    assert_int_equal(steps_next(now, 4, views), STEP_NONE);
}

static void a_change_holds_writes_up_only_where_they_were_possible_before_in_any_keyspace(
    void **state)
{
    (void)state;
    const struct {
        enum consistency write;
        uint8_t away;
        bool holds_up;
    } cases[] = {{CONSISTENCY_ALL, 0x8, true},    {CONSISTENCY_ALL, 0x9, false},
                 {CONSISTENCY_ALL, 0, false},     {CONSISTENCY_QUORUM, 0x8, false},
                 {CONSISTENCY_QUORUM, 0x9, true}, {CONSISTENCY_LOCAL_QUORUM, 0x9, false}};
    const struct topology_factor_spec more = {slice_of_text("dc2"), 1, 0};
    cluster->spec.keyspace.write_consistency = CONSISTENCY_ALL; /* where nothing moves */
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        const uint8_t away[NODES_MAX / 8] = {cases[i].away};
        struct ring_change create = keyspace_with(RING_KEYSPACE_CREATE, "a", 3);
        create.write = cases[i].write;
        spec_take();
        step(create);
        step(keyspace_with(RING_KEYSPACE_CREATE, "b", 1));
        assert_false(absence_holds_up(now, away));
        step((struct ring_change){RING_KEYSPACE_ALTER, create.name, .factors = &more,
                                  .factor_count = 1});
        assert_int_equal(absence_holds_up(now, away), cases[i].holds_up);
    }
}

static void tokens_are_ones_own_however_many_in_a_row_are_taken_and_whatever_one_had(void **state)
{
    (void)state;
    uint64_t taken[3] = {0}, chosen[2];
    struct allocation_node nodes[] = {{.tokens = tokens, .token_count = 1},
                                      {.datacenter = 1, .tokens = taken, .token_count = 3}};
    struct allocation_request request = {nodes, 2, {2, 1}, .tokens_per_node = 1};
    assert_int_equal(
        allocation_join(memory_system(), &request, &(struct allocation_node){0}, chosen),
        COLUMBA_OK);
    for (unsigned i = 0; i < 3; i++) {
        taken[i] = chosen[0] + i;
    }
    request.tokens_per_node = 2;
    const struct allocation_node twice = {.tokens = (uint64_t[]){taken[0], taken[1]},
                                          .token_count = 2};
    assert_int_equal(allocation_join(memory_system(), &request, &twice, chosen), COLUMBA_OK);
    assert_true(chosen[0] == taken[2] + 1 && chosen[1] == taken[2] + 2);
}

static void a_keyspace_has_no_factor_of_its_own_where_no_node_is(void **state)
{
    (void)state;
    const struct topology_factor_spec own = {slice_of_text("dc9"), 1, 1};
    const struct topology_keyspace others[] = {
        {slice_of_text("other"), 1, CONSISTENCY_ONE, CONSISTENCY_ONE, 0, &own, 1, 0, 0, 0},
        {slice_of_text("good"), 2, CONSISTENCY_ONE, CONSISTENCY_ONE, 0, cluster->factors, 1, 0, 0,
         0}};
    cluster->spec.others = others;
    cluster->spec.other_count = cluster->spec.keyspace_last = 2;
    spec_judged("\"dc9\" has a replication factor, but no node is in it");
}

static void who_is_chosen_for_one_quorum_counts_for_the_other(void **state)
{
    (void)state;
    const uint8_t preference[] = {0, 1, 2, 3, 4};
    for (uint8_t needed = 1; needed <= 3; needed++) {
        const struct consistency_plan plan = {.groups = {{0x07, 2}, {0x1b, needed}},
                                              .group_count = 2};
        assert_int_equal(consistency_choose(&plan, 0x1f, preference, 5), needed < 3 ? 0x03 : 0x0b);
    }
}

static struct slice document_made(const struct topology *topology, uint8_t bytes[4096])
{
    struct topology_spec spec;
    struct writer writer = writer_of(bytes, 4096);
    assert_int_equal(document_of(topology, &arena, &spec), COLUMBA_OK);
    assert_true(document_encode(&spec, &writer));
    return writer_done(&writer);
}

static void a_topology_needs_nothing_of_the_document_that_it_was_made_of(void **state)
{
    (void)state;
    uint8_t bytes[2][4096];
    struct topology_spec spec;
    struct topology *made;
    crowd_take(4, 2);
    step(keyspace_with(RING_KEYSPACE_CREATE, "a", 2));
    step(keyspace_with(RING_KEYSPACE_CREATE, "b", 2));
    step(move_of("n1", 2));
    assert_int_equal(document_decode(document_made(now, bytes[0]), &arena, &spec), COLUMBA_OK);
    assert_int_equal(topology_create(memory_system(), &spec, &made, NULL), COLUMBA_OK);
    memset(bytes, 0, sizeof bytes);
    const struct slice kept = document_made(made, bytes[1]);
    topology_destroy(made);
    assert_true(slice_equal(kept, document_made(now, bytes[0])));
}

static void who_has_left_keeps_its_name_and_host_id_but_not_its_address(void **state)
{
    (void)state;
    crowd_take(3, 2);
    cluster->nodes[4].address = cluster->nodes[0].address;
    spec_judged(NULL);
    cluster->nodes[4].host_id = cluster->nodes[2].host_id;
    spec_judged("have the same host id");
    cluster->nodes[4].name = cluster->nodes[2].name;
    spec_judged("have the same name");
}

static void keyspaces_whose_factors_differ_in_any_data_centre_have_their_own_ranges_in_any_order(
    void **state)
{
    (void)state;
    const char *const names[] = {"a", "b", "c"};
    const uint32_t factors[][2] = {{2, 1}, {1, 0}, {0, 1}};
    now->keyspace_last = TOKEN_STRETCHES - 2; /* the stretches begin again */
    for (unsigned i = 0; i < 3; i++) {
        const struct topology_factor_spec own[] = {{slice_of_text("dc2"), factors[i][1], 0},
                                                   {slice_of_text("dc1"), factors[i][0], 0}};
        step((struct ring_change){RING_KEYSPACE_CREATE, slice_of_text(names[i]), .factors = own,
                                  .factor_count = i < 2 ? 2 : 1});
    }
    unsigned met = 0;
    uint64_t last = UINT64_MAX;
    do {
        const struct ring_range range = placement_range_at(now, last + 1);
        assert_int_equal(range.after, last);
        for (unsigned i = 0; i < 3; i++) {
            if (token_stretch_of(last + 1) == token_stretch(now->keyspaces[1 + i].number)) {
                assert_int_equal(range.replicas->count, factors[i][0] + factors[i][1]);
                met += placement_is_used(now, last + 1);
            }
        }
        last = range.up_to;
    } while (last != UINT64_MAX);
    assert_int_equal(met, 3 * (placement_range_count(now) + 1));
}

static void who_joins_gets_tokens_by_its_own_rack_and_the_factor_of_its_data_centre(void **state)
{
    (void)state;
    const char *const racks[] = {"r1", "r2", "r3"};
    struct allocation_node places[8];
    crowd_take(8, 0);
    for (unsigned i = 0; i < 8; i++) {
        ring_cluster_put(cluster, i, i < 3 ? "dc1" : "dc2", racks[i % 2]);
        places[i] = (struct allocation_node){i >= 3, i % 2, tokens + i, 1};
    }
    ring_cluster_factor(cluster, "dc2", 2);
    for (uint16_t rack = 0; rack < 3; rack++) {
        struct topology_node_spec coming = *change_of(RING_JOIN, "").node;
        const struct allocation_request request = {places, 8, {3, 2}, 1, 0};
        uint64_t token;
        coming.datacenter = slice_of_text("dc2");
        coming.rack = slice_of_text(racks[rack]);
        spec_take();
        step((struct ring_change){RING_JOIN, .node = &coming});
        assert_int_equal(allocation_join(memory_system(), &request,
                                         &(struct allocation_node){1, rack, NULL, 0}, &token),
                         COLUMBA_OK);
        assert_int_equal(node_named("new")->tokens[0], token);
    }
}

static void each_keyspace_has_its_say_in_how_many_nodes_there_have_to_be(void **state)
{
    (void)state;
    step(keyspace_with(RING_KEYSPACE_CREATE, "a", 3));
    step(keyspace_with(RING_KEYSPACE_CREATE, "b", 1));
    refused(change_of(RING_LEAVE, "n0"), ERR_INVALID, "\"a\" keeps more replicas");

    const struct topology_factor_spec own[] = {{slice_of_text("dc9"), 0, 0},
                                               {slice_of_text("dc1"), 1, 0}};
    cluster->factors[0].factor = 5; /* that the cluster lacks nodes excuses no keyspace */
    spec_take();
    step((struct ring_change){RING_KEYSPACE_CREATE, slice_of_text("a"), .factors = own,
                              .factor_count = 2});
    refused(keyspace_with(RING_KEYSPACE_ALTER, "a", 4), ERR_INVALID, "has fewer nodes");
}

static void any_data_centre_serves_once_it_has_replicas_can_be_held_up_and_is_known_by_its_name(
    void **state)
{
    (void)state;
    struct topology_factor_spec second = {slice_of_text("dc2"), 1, 0};
    const struct ring_change alter = {RING_ALTER, .factors = &second, .factor_count = 1,
                                      .write = CONSISTENCY_LOCAL_QUORUM};
    ring_cluster_put(cluster, 2, "dc2", "r1");
    spec_take();
    step(alter);
    assert_false(consistency_serves_alone(now, 1));
    step(change_of(RING_FINISH, ""));
    assert_true(consistency_serves_alone(now, 1));
    second.factor = 2;
    step(alter);
    assert_true(absence_holds_up(now, (uint8_t[NODES_MAX / 8]){0x4}));
    step(change_of(RING_ABORT, ""));
    cluster->nodes[0].datacenter = slice_of_text("dc0");
    assert_string_equal(step(change_of(RING_JOIN, "")), "\"new\" joins");
}

static void replicas_move_while_those_of_both_sides_are_not_too_many(void **state)
{
    (void)state;
    crowd_take(REPLICAS_MAX, 0);
    step(keyspace_with(RING_ALTER, "", REPLICAS_MAX));
    assert_int_equal(now->factors_since, now->version);
    step(change_of(RING_FINISH, ""));
    refused(change_of(RING_JOIN, ""), ERR_INVALID,
            "keyspace \"chat\" has too many replicas to move data: old and new replicas together "
            "may be at most 16");
}

static void a_sentence_takes_the_place_of_the_one_before(void **state)
{
    (void)state;
    struct topology_problem problem = {"older"};
    keyspaces_name_all(now, slice_of_text("x"), &problem);
    assert_string_equal(problem.text, "there is no keyspace \"x\": the only keyspace is \"chat\"");
    problem_about_both(&problem, "nodes", slice_of_text("a"), slice_of_text("b"), "differ");
    assert_string_equal(problem.text, "nodes \"a\" and \"b\" differ");
}

static void the_first_of_a_data_centre_gets_up_to_the_most_tokens_by_the_seed(void **state)
{
    (void)state;
    uint64_t firsts[2];
    struct topology_node_spec coming = *change_of(RING_JOIN, "").node;
    coming.datacenter = slice_of_text("dc3");
    coming.token_count = TOKENS_PER_NODE_MAX;
    for (unsigned seed = 0; seed < 2; seed++) {
        spec_take();
        step((struct ring_change){RING_JOIN, .node = &coming, .seed = seed});
        firsts[seed] = node_named("new")->tokens[0];
    }
    assert_int_not_equal(firsts[0], firsts[1]);
}

static void who_joins_beside_one_that_moves_gets_the_tokens_that_it_would_get_afterwards(
    void **state)
{
    (void)state;
    struct topology_spec spec;
    struct ring_wish wishes[] = {{.change = move_of("n1", 9)},
                                 {.change = change_of(RING_JOIN, "")}};
    assert_true(ring_change_gather(now, wishes, 2, memory_system(), &arena, &spec));
    step(wishes[0].change);
    step(change_of(RING_FINISH, ""));
    step(wishes[1].change);
    assert_memory_equal(spec.nodes[4].tokens, node_named("new")->tokens, 2 * sizeof(uint64_t));
}

static void one_leaver_that_is_away_is_not_waited_for_whoever_else_is(void **state)
{
    (void)state;
    const struct member_view there = {true, UINT64_MAX, UINT64_MAX, UINT64_MAX};
    const struct member_view views[4] = {[1] = there, [3] = there};
    enum member_step lacking;
    step(change_of(RING_LEAVE, "n0"));
    assert_int_equal(steps_awaited(now, views, &lacking), 2);
}

static void the_last_data_centre_gets_tokens_too_and_one_without_replicas_as_for_one(void **state)
{
    (void)state;
    uint64_t chosen[2][3 * 4];
    const struct allocation_node nodes[] = {{DATACENTERS_MAX - 1, .rack = 0},
                                            {DATACENTERS_MAX - 1, .rack = 0},
                                            {DATACENTERS_MAX - 1, .rack = 1}};
    for (uint8_t factor = 0; factor <= 1; factor++) {
        const struct allocation_request request = {
            nodes, 3, {[DATACENTERS_MAX - 1] = factor}, 4, 0};
        assert_int_equal(allocation_cluster(memory_system(), &request, chosen[factor]), COLUMBA_OK);
    }
    assert_memory_equal(chosen[0], chosen[1], sizeof chosen[0]);
    crowd_take(3, 0);
    for (unsigned i = 0; i < 3; i++) {
        ring_cluster_tokens(cluster, i, chosen[0] + 4 * i, 4);
    }
    spec_take();
    for (uint16_t i = 0; i < 3; i++) {
        assert_int_equal((int)(placement_ownership(now, i) * 1000), 333);
    }
}

/* How far the first so many nodes are from their shares: squared, and more so above them. */
static double unevenness(const struct join *join, uint16_t nodes)
{
    double sum = 0;
    for (uint16_t i = 0; i < nodes; i++) {
        const double over = join->load[i] - join->target * join->weight[i];
        sum += over * over * (over > 0 ? 1 + 16 * over / join->part : 1);
    }
    return sum;
}

#define assert_near(a, b) assert_true((a) - (b) < 1e-9 && (b) - (a) < 1e-9)

static void a_token_is_rated_by_what_it_does_to_the_loads_when_it_is_taken_or_given_back(
    void **state)
{
    (void)state;
    struct allocation_node places[6];
    for (uint8_t round = 0; round < 12; round++) {
        struct join join, anew;
        struct cut cut;
        uint64_t own[] = {tokens[100], tokens[101], 0};
        for (unsigned i = 0; i < 6; i++) {
            places[i] = (struct allocation_node){0, (uint16_t)(i % (1u + round % 4)),
                                                 tokens + 7 * i, 2 + i % 3};
        }
        const struct allocation_request request = {places, 6, {(uint8_t)(1 + round / 4)}, 3, 0};
        assert_true(join_init(&join, &request, &(struct allocation_node){0, 0, own, 2}, &arena));
        for (uint32_t gap = 0; gap < join.ring_count; gap++) {
            const double width = token_range_fraction(join.ring[join_before(&join, gap)].token,
                                                      join.ring[gap].token);
            const double others = unevenness(&join, join.joining),
                         all = unevenness(&join, join.node_count),
                         wanted = join.load[join.joining] + 0.05;
            assert_true(join_rate(&join, gap, 0.05, &cut) && cut.part > 0.099 && cut.part < 0.901);
            own[2] = join_insert(&join, &cut);
            assert_true(
                join_init(&anew, &request, &(struct allocation_node){0, 0, own, 3}, &arena));
            const double off = anew.load[anew.joining] - wanted,
                         narrower = 2 * cut.part * (1 - cut.part) * width * width;
            assert_near(cut.cost, off * off + unevenness(&anew, anew.joining) - others - narrower);
            assert_near(join_rate_removal(&join, own[2]), all - unevenness(&anew, anew.node_count));
            join_remove(&join, own[2]);
        }
    }
}

static void a_gap_is_cut_as_long_as_a_token_fits_into_it(void **state)
{
    (void)state;
    struct join join;
    struct cut cut;
    const struct allocation_node place = {0, 0, (const uint64_t[]){10, 11, 13}, 3};
    assert_true(join_init(&join, &(struct allocation_request){&place, 1, {1}, 1, 0},
                          &(struct allocation_node){0}, &arena));
    assert_true(!join_rate(&join, 1, 0, &cut) && join_rate(&join, 2, 0, &cut));
    cut.part = 0.1;
    assert_int_equal(join_insert(&join, &cut), 12);
}

static void a_data_centre_that_gets_its_first_replicas_needs_a_quorum_of_them_and_no_more(
    void **state)
{
    (void)state;
    struct consistency_plan plan;
    const struct topology_factor_spec factors[] = {{slice_of_text("dc1"), 0, 0},
                                                   {slice_of_text("dc2"), 1, 0}};
    for (unsigned is_taken_back = 0; is_taken_back <= 1; is_taken_back++) {
        step((struct ring_change){is_taken_back ? RING_ABORT : RING_ALTER, .factors = factors,
                                  .factor_count = 2});
        consistency_plan_init(&plan, now, placement_replicas(now, 0), CONSISTENCY_EACH_QUORUM, 0);
        assert_true(plan.group_count == 2 - is_taken_back && plan.needed == 3 - is_taken_back);
    }
}

static void who_has_many_more_tokens_than_the_others_is_to_hold_everything_and_no_more(void **state)
{
    (void)state;
    struct join join;
    const struct allocation_node places[] = {{0, 0, tokens, 1}, {0, 0, tokens + 1, 1}};
    assert_true(join_init(&join, &(struct allocation_request){places, 2, {2}, 8, 0},
                          &(struct allocation_node){0}, &arena));
    assert_near(join.target, 1);
}

static void a_document_that_has_just_room_for_the_end_of_a_change_only_gets_smaller(void **state)
{
    (void)state;
    enum { NODES = (DOCUMENT_MAX_BYTES - KIB) / (8 * TOKENS_PER_NODE_MAX + 50) };
    static uint64_t many[NODES * TOKENS_PER_NODE_MAX];
    const struct topology_keyspace other = {slice_of_text("a"), 1, CONSISTENCY_ONE, CONSISTENCY_ONE,
                                            .factor_count = 0};
    crowd_take(NODES, 0);
    for (unsigned i = 0; i < NODES * TOKENS_PER_NODE_MAX; i++) {
        many[i] = i;
        ring_cluster_tokens(cluster, i % NODES, many + i % NODES * TOKENS_PER_NODE_MAX,
                            TOKENS_PER_NODE_MAX);
    }
    cluster->spec.others = &other;
    cluster->spec.other_count = cluster->spec.keyspace_last = 1;
    spec_take();
    refused(change_of(RING_KEYSPACE_CREATE, "b"), ERR_INVALID, "would have too many tokens");
    assert_string_equal(step(change_of(RING_KEYSPACE_DROP, "a")), "\"a\" is dropped");
}

static void assert_told(struct ring_change change, const char *before, const char *name,
                        const char *behind)
{
    struct topology_problem text = {""};
    problem_add(&text, before);
    problem_add_quoted(&text, slice_of_text(name));
    problem_add(&text, behind);
    assert_string_equal(step(change), text.text);
}

static void any_node_keeps_its_name_leaves_and_is_replaced_alike(void **state)
{
    (void)state;
    crowd_take(5, 0);
    for (unsigned i = 0; i < 5; i++) {
        const char *name = cluster->texts[i][0];
        spec_take();
        refused((struct ring_change){RING_JOIN, .node = &cluster->nodes[i]}, ERR_INVALID,
                "is part of the cluster already");
        assert_told(change_of(RING_LEAVE, name), "", name, " leaves");
        assert_int_equal(node_named(name)->since, now->version);
        step(change_of(RING_FINISH, ""));
        assert_told(change_of(RING_FINISH, ""), "", name, " has left");
        spec_take();
        assert_told(change_of(RING_REPLACE, name), "\"new\" replaces ", name, "");
    }
    assert_told((struct ring_change){RING_ALTER, .read = CONSISTENCY_ONE}, "", "chat",
                " has a new consistency or retention");
}

static void any_node_is_missed_by_the_last_keyspace_for_just_the_range_that_it_owns(void **state)
{
    (void)state;
    crowd_take(300, 0);
    step(keyspace_with(RING_KEYSPACE_CREATE, "a", 2));
    step(keyspace_with(RING_KEYSPACE_CREATE, "b", 1));
    for (uint16_t node = 0; node < 300; node += 23) {
        uint8_t away[NODES_MAX / 8] = {0};
        away[node / 8] = (uint8_t)(1u << node % 8);
        assert_near(absence_losses(now, away).all, placement_ownership(now, node));
        assert_true(tokens[node] >= TOKEN_STRETCHES_BEGIN ||
                    placement_range_at(now, tokens[node]).owner == node);
    }
}

static void the_level_of_any_keyspace_says_who_may_be_alone_and_any_range_may_hold_writes_up(
    void **state)
{
    (void)state;
    struct ring_change local = change_of(RING_KEYSPACE_CREATE, "a");
    local.write = CONSISTENCY_LOCAL_QUORUM;
    ring_cluster_factor(cluster, "dc2", 1);
    spec_take();
    step(local);
    assert_near(absence_losses(now, (const uint8_t[NODES_MAX / 8]){0x8}).newest, 1);
    crowd_take(4, 0);
    cluster->factors[0].factor = 1;
    for (unsigned i = 0; i < 4; i++) {
        cluster->nodes[i].state = MEMBER_JOINING;
        spec_take();
        assert_true(absence_holds_up(now, (const uint8_t[NODES_MAX / 8]){(uint8_t)(1u << i)}));
        cluster->nodes[i].state = MEMBER_NORMAL;
    }
}

static void large_numbers_come_back_from_a_document_and_so_do_all_keyspaces_behind_one_that_went(
    void **state)
{
    (void)state;
    const char *const names[] = {"a", "b", "c", "d"};
    uint8_t bytes[4096];
    struct topology_spec spec;
    now->keyspace_last = 60000;
    for (unsigned i = 0; i < 4; i++) {
        step(change_of(RING_KEYSPACE_CREATE, names[i]));
    }
    step(change_of(RING_KEYSPACE_DROP, "a"));
    step(move_of("n3", TOKENS_PER_NODE_MAX));
    assert_int_equal(document_decode(document_made(now, bytes), &arena, &spec), COLUMBA_OK);
    assert_true(spec.keyspace_last == 60004 && spec.others[2].number == 60004 &&
                spec.nodes[3].other_count == TOKENS_PER_NODE_MAX);
}

static void a_local_level_counts_the_most_replicas_and_none_that_is_only_being_given_the_rows(
    void **state)
{
    (void)state;
    struct consistency_plan plan;
    const struct topology_factor_spec second = {slice_of_text("dc2"), 1, 0};
    step((struct ring_change){RING_ALTER, .factors = &second, .factor_count = 1});
    consistency_plan_init(&plan, now, placement_replicas(now, 0), CONSISTENCY_LOCAL_ONE, 1);
    assert_int_equal(plan.groups[0].members, 0);
    crowd_take(REPLICAS_MAX, 0);
    cluster->factors[0].factor = REPLICAS_MAX;
    spec_take();
    consistency_plan_init(&plan, now, placement_replicas(now, 0), CONSISTENCY_LOCAL_ONE, 0);
    assert_int_equal(plan.groups[0].members, UINT16_MAX);
}

static void who_is_further_than_the_version_is_not_waited_for(void **state)
{
    (void)state;
    const struct member_view there = {true, 9, 9, 9};
    const struct member_view views[] = {there, there, there, there};
    enum member_step lacking = STEP_NONE;
    assert_true(steps_is_turn(now, 3, views, 8));
    assert_true(steps_awaited(now, views, &lacking) == TOPOLOGY_NODE_NONE &&
                lacking == STEP_FINISH);
}

static void one_token_goes_into_the_best_of_all_gaps(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 20; round++) {
        struct allocation_node places[5];
        struct join join;
        struct cut cut, best = {.cost = 1e9};
        uint64_t chosen;
        for (unsigned i = 0; i < 5; i++) {
            places[i] = (struct allocation_node){0, i == 4, tokens + 7 * round + i * i, 1};
        }
        const struct allocation_request request = {places, 5, {(uint8_t)(1 + round % 3)}, 1, 0};
        assert_true(join_init(&join, &request, &(struct allocation_node){0}, &arena) &&
                    join.target < 1);
        for (uint32_t gap = 0; gap < join.ring_count; gap++) {
            best = join_rate(&join, gap, join.target, &cut) && cut.cost < best.cost ? cut : best;
        }
        assert_int_equal(
            allocation_join(memory_system(), &request, &(struct allocation_node){0}, &chosen),
            COLUMBA_OK);
        assert_int_equal(chosen, join_insert(&join, &best));
    }
}

static void who_joins_the_first_rack_reckons_with_every_node_and_the_widest_gap_may_be_any(
    void **state)
{
    (void)state;
    struct allocation_node places[4];
    uint64_t token;
    crowd_take(4, 0);
    for (unsigned i = 0; i < 4; i++) {
        ring_cluster_put(cluster, i, "dc1", i < 2 ? "r1" : "r2");
        places[i] = (struct allocation_node){0, i >= 2, tokens + i, 1};
    }
    cluster->factors[0].factor = 2;
    spec_take();
    step(change_of(RING_JOIN, ""));
    struct allocation_request request = {places, 4, {2}, 1, 0};
    const struct allocation_node coming = {0};
    assert_int_equal(allocation_join(memory_system(), &request, &coming, &token), COLUMBA_OK);
    assert_int_equal(node_named("new")->tokens[0], token);
    request.factors[0] = 5;
    for (uint64_t widest = 0; widest < 4; widest++) {
        for (uint64_t i = 0; i < 4; i++) {
            tokens[i] = (i << 62) + (i == widest ? 2 : 0);
        }
        assert_int_equal(allocation_join(memory_system(), &request, &coming, &token), COLUMBA_OK);
        assert_int_equal(token, tokens[widest] - (UINT64_C(1) << 61) - 1);
        places[widest].token_count = TOKENS_PER_NODE_MAX + 1;
        assert_int_equal(allocation_join(memory_system(), &request, &coming, &token), ERR_INVALID);
        places[widest].token_count = 1;
    }
}

int test_ring_bounds_changes(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_keyspace_gets_the_next_number_whose_tokens_are_free_while_there_is_one),
        TEST(nothing_begins_while_anything_else_is_under_way),
        TEST(a_wrong_name_or_factor_among_several_is_refused_wherever_it_stands),
        TEST(nobody_joins_in_a_ninth_data_centre_or_takes_the_place_of_any_that_has_left),
        TEST(the_smallest_loss_is_not_told_as_none_and_the_last_node_cannot_go),
        TEST(wishes_of_which_none_begins_make_no_version_and_none_leaves_memory_behind),
        TEST(who_has_missed_a_version_is_told_what_came_of_both),
        TEST(the_first_that_stays_ends_a_parting_and_nobody_waits_for_who_is_gone_for_good),
        TEST(a_change_holds_writes_up_only_where_they_were_possible_before_in_any_keyspace),
        TEST(tokens_are_ones_own_however_many_in_a_row_are_taken_and_whatever_one_had),
        TEST(a_keyspace_has_no_factor_of_its_own_where_no_node_is),
        TEST(who_is_chosen_for_one_quorum_counts_for_the_other),
        TEST(a_topology_needs_nothing_of_the_document_that_it_was_made_of),
        TEST(who_has_left_keeps_its_name_and_host_id_but_not_its_address),
        TEST(keyspaces_whose_factors_differ_in_any_data_centre_have_their_own_ranges_in_any_order),
        TEST(who_joins_gets_tokens_by_its_own_rack_and_the_factor_of_its_data_centre),
        TEST(each_keyspace_has_its_say_in_how_many_nodes_there_have_to_be),
        TEST(any_data_centre_serves_once_it_has_replicas_can_be_held_up_and_is_known_by_its_name),
        TEST(replicas_move_while_those_of_both_sides_are_not_too_many),
        TEST(a_sentence_takes_the_place_of_the_one_before),
        TEST(the_first_of_a_data_centre_gets_up_to_the_most_tokens_by_the_seed),
        TEST(who_joins_beside_one_that_moves_gets_the_tokens_that_it_would_get_afterwards),
        TEST(one_leaver_that_is_away_is_not_waited_for_whoever_else_is),
        TEST(the_last_data_centre_gets_tokens_too_and_one_without_replicas_as_for_one),
        TEST(a_token_is_rated_by_what_it_does_to_the_loads_when_it_is_taken_or_given_back),
        TEST(a_gap_is_cut_as_long_as_a_token_fits_into_it),
        TEST(a_data_centre_that_gets_its_first_replicas_needs_a_quorum_of_them_and_no_more),
        TEST(who_has_many_more_tokens_than_the_others_is_to_hold_everything_and_no_more),
        TEST(a_document_that_has_just_room_for_the_end_of_a_change_only_gets_smaller),
        TEST(any_node_keeps_its_name_leaves_and_is_replaced_alike),
        TEST(any_node_is_missed_by_the_last_keyspace_for_just_the_range_that_it_owns),
        TEST(the_level_of_any_keyspace_says_who_may_be_alone_and_any_range_may_hold_writes_up),
        TEST(large_numbers_come_back_from_a_document_and_so_do_all_keyspaces_behind_one_that_went),
        TEST(a_local_level_counts_the_most_replicas_and_none_that_is_only_being_given_the_rows),
        TEST(who_is_further_than_the_version_is_not_waited_for),
        TEST(one_token_goes_into_the_best_of_all_gaps),
        TEST(who_joins_the_first_rack_reckons_with_every_node_and_the_widest_gap_may_be_any),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
