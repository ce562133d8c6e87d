/* What a node makes of all that the ring's register may answer
 * (node/shell/topology/ring_proposal.h), and of the versions that it hears of (ring_watch.h). The
 * test answers in the place of the core. */
#include "base/bytes.h"
#include "base/wall_clock.h"
#include "ring/document.h"
#include "tests/unit/node/shell/stepped_cluster.h"
#include "tests/unit/support/wrap.h"

#define NO_QUORUM "the agreed topology cannot be read now: a quorum of its"
#define UNKNOWN "OUTCOME_UNKNOWN: it is not known yet whether the ring was changed"

static struct {
    bool lets_read; /* the core answers those */
    bool is_open;
    enum message_type type;
    uint64_t at_ms;
    struct message_register_change change; /* without its value */
    bool is_taken_back;
} asked;

static bool question_take(const struct event *event)
{
    if (event->type != EVENT_REQUEST || event->request.request_id != RING_REQUEST_ID ||
        (asked.lets_read && event->request.message->type == MESSAGE_REGISTER_READ)) {
        return false;
    }
    assert_false(asked.is_open); /* one at a time */
    asked.is_open = true;
    asked.type = event->request.message->type;
    asked.at_ms = stepped_now_ms();
    asked.change = event->request.message->register_change;
    asked.is_taken_back = event->request.is_taken_back;
    return true;
}

static void questions_take(void)
{
    memset(&asked, 0, sizeof asked);
    stepped.takes = question_take;
}

static struct message failure(enum columba_error error)
{
    return (struct message){.type = MESSAGE_STATUS, .status.error = error};
}

static struct message holding(struct message_register_state state)
{
    return (struct message){.type = MESSAGE_REGISTER_STATE, .register_state = state};
}

static const struct message nothing = {.type = MESSAGE_REGISTER_STATE};
static const struct message made = {.type = MESSAGE_REGISTER_STATE,
                                    .register_state = {.was_changed = true, .is_set = true}};

/* Returns how long it took node0 to ask. */
static uint64_t answer(enum message_type type, struct message message)
{
    const uint64_t begun_ms = stepped_now_ms();
    stepped_pass(0);
    STEPPED_UNTIL(asked.is_open)
    const uint64_t waited_ms = asked.at_ms > begun_ms ? asked.at_ms - begun_ms : 0;
    assert_int_equal(asked.type, type);
    asked.is_open = false;
    turn_begin(stepped.nodes[0].node);
    ring_answered(stepped.nodes[0].node, &message);
    ring_answered(stepped.nodes[0].node, &made); /* only the first one counts */
    stepped_pass(0);
    return waited_ms;
}

static void nothing_is_asked(void)
{
    stepped_pass(2000);
    assert_false(asked.is_open);
}

/* The ring of node0 as another version, of that cluster; without node`out`, if there is one. */
static struct slice document(uint64_t version, const char *cluster, unsigned out)
{
    static uint8_t bytes[2048];
    struct topology_node_spec nodes[STEPPED_NODES_MAX];
    struct topology_spec spec;
    struct arena arena;
    struct writer writer = writer_of(bytes, sizeof bytes);
    arena_init(&arena, memory_system(), MIB);
    assert_int_equal(document_of(stepped.nodes[0].node->topology, &arena, &spec), COLUMBA_OK);
    for (uint32_t i = 0; i < spec.node_count; i++) {
        nodes[i] = spec.nodes[i];
        nodes[i].state = nodes[i].name.data[4] == '0' + out ? MEMBER_LEFT : nodes[i].state;
    }
    spec.nodes = nodes;
    spec.version = version;
    spec.cluster_name = slice_of_text(cluster);
    assert_true(document_encode(&spec, &writer));
    arena_clear(&arena);
    return writer_done(&writer);
}

static struct slice version_of(uint64_t version)
{
    return document(version, "test", STEPPED_NODES_MAX);
}

/* ---- proposing ---- */

static void a_change_of_unknown_outcome_is_said_to_be_so_and_looked_after(void **state)
{
    (void)state;
    const struct message outcomes[] = {failure(ERR_TIMEOUT),
                                       failure(ERR_UNAVAILABLE),
                                       {.type = MESSAGE_PING},
                                       holding((struct message_register_state){.is_unsure = true})};
    struct shell_client client;
    struct id operation;
    stepped_cluster(1, 1, "");
    questions_take();
    for (size_t i = 0; i < sizeof outcomes / sizeof *outcomes; i++) {
        stepped_order(&client, 0, "keyspace create a");
        answer(MESSAGE_REGISTER_READ, holding((struct message_register_state){.revision = 40 + i}));
        assert_int_equal(asked.change.revision, 40 + i);
        assert_false(asked.is_taken_back);
        operation = i == 0 ? asked.change.operation : operation;
        assert_true(id_equal(&operation, &asked.change.operation)); /* made twice, it is one */
        answer(MESSAGE_REGISTER_CHANGE, outcomes[i]);
        stepped_answer_is(&client, UNKNOWN);
        assert_in_range(answer(MESSAGE_REGISTER_READ, nothing), 0, 1000);
        nothing_is_asked();
    }
    stepped_order(&client, 0, "keyspace create b");
    answer(MESSAGE_REGISTER_READ, nothing);
    assert_memory_not_equal(operation.bytes + 8, asked.change.operation.bytes + 8, 8);
    answer(MESSAGE_REGISTER_CHANGE,
           holding((struct message_register_state){.value = version_of(2), .is_set = true}));
    stepped_answer_is(&client, "UNAVAILABLE: another topology change came first");
    assert_false(stepped.nodes[0].node->ring.keeper.is_first);
    await(0, "topology history", "{'history': [{'version': 2, 'text': 'the same nodes'}]}");
}

static void nothing_is_proposed_over_what_is_not_read_or_not_understood(void **state)
{
    (void)state;
    static const char unusable[] = "UNAVAILABLE: this node cannot use the newer agreed topology";
    struct shell_client client;
    uint8_t future[9] = {DOCUMENT_FORMAT + 1};
    bytes_put_u64_be(future + 1, 2);
    stepped_cluster(1, 1, "");
    stepped.has_errors = true;
    questions_take();
    const struct {
        struct message found;
        const char *refusal;
    } reads[] = {
        {failure(ERR_TIMEOUT),
         "TIMEOUT: " NO_QUORUM " replicas is needed. Try again in a few seconds"},
        {{.type = MESSAGE_PING}, "BAD_ANSWER: " NO_QUORUM},
        {holding((struct message_register_state){.value = slice_of(future, sizeof future)}),
         unusable},
        {holding((struct message_register_state){.value = document(2, "best", 9)}), unusable},
    };
    for (size_t i = 0; i < 2 * sizeof reads / sizeof *reads; i++) {
        stepped_order(&client, 0, i % 2 == 0 ? "keyspace create a" : "topology abort 1");
        answer(MESSAGE_REGISTER_READ, reads[i / 2].found);
        stepped_answer_is(&client, reads[i / 2].refusal);
        nothing_is_asked();
    }
    assert_int_equal(logged(0, text_of("ERROR ring: the agreed topology cannot be used: %s",
                                       error_text(ERR_NEWER_FORMAT))),
                     2);
    expect(0, "topology", "{'version': 1, 'waits_for': null}");
}

static void only_what_goes_along_joins_a_proposal_and_only_until_that_is_written(void **state)
{
    (void)state;
    static const char busy[] = "UNAVAILABLE: a topology change is being proposed";
    struct shell_client reads, alters, moves, joins;
    stepped_cluster(1, 1, "");
    questions_take();
    stepped_order(&reads, 0, "topology agreed");
    expect(0, "topology", "{'waits_for': null}");
    stepped_order(&alters, 0, "keyspace create nowhere replication dc9=1");
    stepped_answer_is(&reads, "UNAVAILABLE: a topology change has just been requested");
    expect(0, "move node0 5", busy);
    expect(0, "getendpoints user whose-name-takes-the-place-of-what-was-said-before", "{}");
    answer(MESSAGE_REGISTER_READ, nothing);
    stepped_answer_is(&alters, "INVALID: ~\"dc9\"");

    stepped_order(&joins, 0, "topology join node1 127.0.0.7 9 far r7 3");
    stepped_pass(0);
    stepped_order(&moves, 0, "move node0 5");
    expect(0, "getendpoints user whose-name-takes-the-place-of-what-was-said-before", "{}");
    answer(MESSAGE_REGISTER_READ, holding((struct message_register_state){.revision = 7}));
    stepped_pass(RING_GATHER_MS - 10);
    assert_false(asked.is_open);
    stepped_pass(10);
    assert_true(asked.is_open && asked.change.revision == 7);
    expect(0, "topology join node2 127.0.0.8 9 dc1 r8 3", busy);
    ring_heard(stepped.nodes[0].node, 9); /* of which nothing more is known */
    answer(MESSAGE_REGISTER_CHANGE, made);
    assert_true(stepped.nodes[0].node->ring.keeper.is_first);
    stepped_answer_is(&joins, "{'version': 2}");
    stepped_answer_is(&moves, "{'version': 2}");
    expect(0, "topology",
           "{'waits_for': 'node0 is waiting for its turn to reload with version 2'}");
    await_version(0, 2);
    expect(0, "status",
           "{'nodes': [{'name': 'node0', 'tokens': 4}, {'name': 'node1', 'address': '127.0.0.7:9',"
           " 'datacenter': 'far', 'rack': 'r7', 'tokens': 3, 'load_bytes': null}]}");
    const uint64_t now_ms = wall_clock_ms();
    expect(0, "topology history", "{'history': [{'version': 2, 'text': '~will have 5 tokens'}]}");
    assert_in_range(number_in(0, "topology history", "history.0.unix_ms"), now_ms - 100, now_ms);
}

static void who_has_changed_the_ring_is_told_the_version_that_came_of_it(void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(1, 1, "");
    questions_take();
    stepped_order(&client, 0, "keyspace create a");
    answer(MESSAGE_REGISTER_READ, nothing);
    turn_begin(stepped.nodes[0].node);
    assert_true(ring_learn(stepped.nodes[0].node, version_of(3), false));
    answer(MESSAGE_REGISTER_CHANGE, made);
    stepped_answer_is(&client, "{'version': 2}");
}

static void only_taking_a_change_back_does_without_reading(void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(1, 1, "");
    expect(0, "topology join node1 127.0.0.1 9 dc1 r1 4", "{'version': 2}");
    questions_take();
    await_version(0, 2);
    const struct {
        const char *command;
        enum columba_error written; /* 0: it is not */
        const char *refusal;
    } cases[] = {{"topology agreed", COLUMBA_OK, "UNAVAILABLE: " NO_QUORUM},
                 {"keyspace create a", COLUMBA_OK, "UNAVAILABLE: " NO_QUORUM},
                 {"topology abort 2", ERR_UNAVAILABLE, "UNAVAILABLE: " NO_QUORUM},
                 {"topology abort 2", ERR_TIMEOUT, UNKNOWN}};
    const struct message second = holding((struct message_register_state){.value = version_of(2)});
    answer(MESSAGE_REGISTER_READ, second); /* as after every start */
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        stepped_order(&client, 0, cases[i].command);
        answer(MESSAGE_REGISTER_READ, failure(ERR_UNAVAILABLE));
        assert_int_equal(asked.is_open, cases[i].written != COLUMBA_OK);
        if (asked.is_open) {
            assert_true(asked.is_taken_back && asked.change.revision == 1);
            answer(MESSAGE_REGISTER_CHANGE, failure(cases[i].written));
            assert_in_range(answer(MESSAGE_REGISTER_READ, second), 0, 1000);
            assert_false(asked.is_taken_back);
        }
        stepped_answer_is(&client, cases[i].refusal);
    }
    /* Nor of a version that is known to be over. */
    stepped_order(&client, 0, "topology abort 2");
    stepped_pass(0);
    turn_begin(stepped.nodes[0].node);
    assert_true(ring_learn(stepped.nodes[0].node, version_of(3), false));
    answer(MESSAGE_REGISTER_READ, failure(ERR_UNAVAILABLE));
    stepped_answer_is(&client, "UNAVAILABLE: " NO_QUORUM);
    assert_false(asked.is_open);
}

static void the_register_is_read_until_that_succeeds_and_then_once_a_minute(void **state)
{
    (void)state;
    uint64_t all_ms = 0;
    stepped.probe_ms = 60000;
    questions_take();
    stepped_cluster(1, 1, "");
    for (unsigned i = 0; i < 5; i++) { /* nobody was asked, so nobody is disturbed */
        assert_in_range(answer(MESSAGE_REGISTER_READ, failure(ERR_UNAVAILABLE)), 0, 1000);
    }
    for (unsigned i = 0; i < 20; i++) { /* readers that go on and on make each other fail */
        const uint64_t ms = answer(MESSAGE_REGISTER_READ, failure(ERR_TIMEOUT));
        assert_in_range(ms, 0, KEEPER_READ_AGAIN_MS + 1000);
        all_ms += ms;
    }
    assert_true(all_ms > 30000);
    answer(MESSAGE_REGISTER_READ, nothing);
    assert_in_range(answer(MESSAGE_REGISTER_READ, nothing), 60000, 61000);
    expect(0, "drain", "{'done': true}");
    stepped_pass(RING_READ_MS);
    nothing_is_asked();
}

/* The others hear of it from there, so that one does not wait for its turn. */
static void who_finds_a_version_that_may_be_its_own_takes_it_up_first(void **state)
{
    (void)state;
    questions_take();
    stepped_cluster(1, 1, "");
    const struct keeper *keeper = &stepped.nodes[0].node->ring.keeper;
    for (uint64_t version = 2; version <= 3; version++) { /* the first read after its start alone */
        turn_begin(stepped.nodes[0].node);
        ring_confirm(stepped.nodes[0].node, NULL);
        answer(MESSAGE_REGISTER_READ,
               holding((struct message_register_state){.value = version_of(version)}));
        assert_int_equal(keeper->is_first, version == 2);
    }
}

static void the_end_of_a_change_is_proposed_once_a_second_until_it_is_made(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    expect(0, "move node0 5", "{'version': 2}");
    questions_take();
    asked.lets_read = true;
    answer(MESSAGE_REGISTER_CHANGE, nothing);
    for (unsigned i = 0; i < 3; i++) {
        stepped_pass(400);
        expect(0, "topology agreed", "{'version': 2}"); /* which shortens no pause */
        assert_in_range(answer(MESSAGE_REGISTER_CHANGE, nothing), 600, 600 + KEEPER_LOOK_MS);
    }
    stepped.takes = NULL;
    await_rest(0, 3);
}

/* ---- hearing of versions ---- */

static bool learns(unsigned index, struct slice bytes)
{
    turn_begin(stepped.nodes[index].node);
    return ring_learn(stepped.nodes[index].node, bytes, false);
}

static void only_a_newer_version_of_its_own_cluster_is_news_to_a_node(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    ring_heard(stepped.nodes[0].node, 9);
    assert_false(learns(0, version_of(1)));
    assert_false(learns(0, document(2, "best", 9)));
    assert_true(learns(0, version_of(3)));
    assert_false(learns(0, version_of(3)));
    assert_false(learns(0, version_of(2)));
    assert_true(learns(0, version_of(4)));
    expect(0, "topology agreed", "{'version': 1}");
    await_rest(0, 4);
    assert_int_equal(logged(0, "the ring has a newer version"), 2);
    assert_int_equal(logged(0, "the ring has a newer version, 4: the same nodes"), 1);
    assert_int_equal(logged(0, "the node reloads with version 4 of the ring"), 1);
}

static void a_node_that_is_out_stays_with_those_who_do_not_know_it_yet(void **state)
{
    (void)state;
    stepped_cluster(2, 1, "");
    struct node *node = stepped.nodes[0].node;
    const struct message_welcome old = {.topology_version = 1};
    const struct message_welcome out = {.topology_version = 2, .document = document(2, "test", 0)};
    turn_begin(node);
    ring_heard(node, 9);
    assert_false(ring_welcomed(node, &out));
    assert_true(ring_welcomed(node, &old));
    turn_begin(stepped.nodes[1].node);
    assert_true(ring_welcomed(stepped.nodes[1].node, &out));
    assert_true(stepped.nodes[1].node->ring.keeper.newer == 2 &&
                !stepped.nodes[1].node->ring.keeper.is_first);
}

static void a_change_waits_until_all_who_are_there_work_by_the_version_before(void **state)
{
    (void)state;
    static const uint8_t three[8] = {[7] = 3}, zero[8];
    stepped_cluster(3, 3, "");
    stepped_stop(2);
    struct gossip *gossip = stepped.nodes[1].node->gossiper.gossip;
    (void)gossip_state_set(gossip, GOSSIP_TOPOLOGY_REFUSES, slice_of(zero, 8));
    (void)gossip_state_set(gossip, GOSSIP_TOPOLOGY_SETTLED, slice_of(three, 8));
    await(0, "topology show",
          "{'nodes': ['among', {'name': 'node1', 'version': 1, 'refuses': 0, 'settled': 3}]}");
    static const char waits[] = "UNAVAILABLE: the ring cannot be changed now: node1 still accepts";
    expect(0, "keyspace create a", waits);
    expect(0, "topology join node3 127.0.0.1 9 dc1 r2 4 node2", waits);
    expect(0, "topology join node3 127.0.0.1 9 dc1 r2 4",
           "UNAVAILABLE: the ring cannot be changed");
    expect(0, "topology join node1 127.0.0.1 9 dc1 r1 4",
           "UNAVAILABLE: the ring cannot be changed");
    gossiper_ring_set(stepped.nodes[1].node);
    await(0, "topology join node2 127.0.0.1 9 dc1 r2 4",
          "INVALID: ~is part of the cluster already");
}

static void a_node_that_is_there_is_waited_for_though_the_change_names_it(void **state)
{
    (void)state;
    static const uint8_t zero[8];
    stepped_cluster(2, 2, "");
    (void)gossip_state_set(stepped.nodes[1].node->gossiper.gossip, GOSSIP_TOPOLOGY_REFUSES,
                           slice_of(zero, 8));
    await(0, "topology show", "{'nodes': ['among', {'name': 'node1', 'refuses': 0}]}");
    expect(0, "topology join node1 127.0.0.1 9 dc1 r1 4",
           "UNAVAILABLE: the ring cannot be changed now: node1 still accepts");
}

static void a_change_of_unknown_outcome_that_was_made_is_taken_up_first_by_who_proposed_it(
    void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(1, 1, "");
    questions_take();
    stepped_order(&client, 0, "keyspace create a");
    answer(MESSAGE_REGISTER_READ, nothing);
    answer(MESSAGE_REGISTER_CHANGE, failure(ERR_TIMEOUT));
    stepped_answer_is(&client, UNKNOWN);
    answer(MESSAGE_REGISTER_READ, holding((struct message_register_state){.value = version_of(2)}));
    assert_true(stepped.nodes[0].node->ring.keeper.is_first);
}

static void what_the_core_has_said_outlasts_its_message(void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(1, 1, "");
    struct node *node = stepped.nodes[0].node;
    questions_take();
    stepped_order(&client, 0, "topology agreed");
    STEPPED_UNTIL(asked.is_open)
    const struct message found = holding((struct message_register_state){.value = version_of(2)});
    ring_answered(node, &found);
    (void)version_of(3); /* in the same place */
    stepped_answer_is(&client, "{'waits_for': '~its turn to reload with version 2'}");
}

static void a_node_may_end_while_it_proposes(void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(1, 1, "");
    stepped_order(&client, 0, "move node0 5");
    stepped_pass(RING_GATHER_MS / 2);
    stepped_kill(0);
    stepped_answer_is(&client, "DISCONNECTED: ");
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    await(0, "topology agreed", "{'version': 1, 'waits_for': null}");
}

static void what_is_refused_anyway_waits_for_no_other_wish(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    const uint64_t begun_ms = stepped_now_ms();
    expect(0, "move node9 5", "INVALID: ");
    assert_in_range(stepped_now_ms() - begun_ms, 0, RING_GATHER_MS / 2);
    expect(0, "topology agreed", "{'version': 1}"); /* nor is the next one refused for it */
}

static void all_names_and_factors_of_a_wish_outlast_its_message(void **state)
{
    (void)state;
    struct shell_client client;
    static const char *const wishes[][2] = {
        {"decommission node1 node2 node9", "INVALID: node \"node9\" is not part"},
        {"alter replication dc1=1,dc9=1", "INVALID: ~\"dc9\""}};
    stepped_cluster(3, 1, "");
    questions_take();
    for (size_t i = 0; i < sizeof wishes / sizeof *wishes; i++) {
        stepped_order(&client, 0, wishes[i][0]);
        stepped_pass(0);
        expect(0, "getendpoints user whose-name-takes-the-place-of-what-was-said-before", "{}");
        answer(MESSAGE_REGISTER_READ, nothing);
        stepped_answer_is(&client, wishes[i][1]);
    }
}

static void assert_has_come_to(uint64_t refuses, uint64_t settled)
{
    struct stepped_node *one = &stepped.nodes[0];
    struct ring_record record;
    assert_int_equal(ring_record_read(one->config.data_directory, &record, one->problem),
                     COLUMBA_OK);
    assert_true(record.refuses == refuses && record.settled == settled);
    assert_true(one->node->ring.keeper.refuses == refuses &&
                one->node->ring.keeper.settled == settled);
    ring_record_clear(&record);
}

static void a_node_that_is_half_through_a_version_is_so_after_a_start_and_in_the_next(void **state)
{
    (void)state;
    stepped_cluster(2, 1, "");
    expect(0, "decommission node1", "{'version': 2}");
    await_version(0, 2);
    STEPPED_UNTIL(stepped.nodes[0].node->ring.keeper.refuses == 2)
    stepped_kill(1);
    assert_has_come_to(2, 1);
    stepped_kill(0);
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    assert_has_come_to(2, 1);
    assert_true(core_config_of(stepped.nodes[0].node->core)->is_unsettled);
    assert_true(ring_learn(stepped.nodes[0].node, version_of(3), true));
    await_version(0, 3);
    assert_has_come_to(2, 1);
}

static bool is_streaming_held;

WRAP(void, core_streaming_hold, (struct core * core))
{
    is_streaming_held = true;
    __real_core_streaming_hold(core);
}

static void a_node_that_is_drained_does_not_start_again_for_a_newer_version(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    is_streaming_held = false;
    expect(0, "drain", "{'done': true}");
    assert_true(is_streaming_held);
    assert_true(learns(0, version_of(2)));
    stepped_pass(5000);
    expect(0, "info", "{'mode': 'drained', 'start_count': 1}");
}

static void a_version_beyond_32_bits_is_taken_up_kept_and_told(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    assert_true(learns(0, version_of(UINT64_C(1) << 32)));
    expect(0, "topology",
           "{'waits_for': 'node0 is waiting for its turn to reload with version 4294967296'}");
    await(0, "topology",
          "{'version': 4294967296, 'waits_for': null,"
          " 'nodes': [{'version': 4294967296, 'refuses': 4294967296, 'settled': 4294967296}]}");
    assert_has_come_to(UINT64_C(1) << 32, UINT64_C(1) << 32);
    expect(0, "topology history", "{'history': [{'version': 4294967296}]}");
    expect(0, "status", "{'topology_version': 4294967296}");
    expect(0, "describecluster", "{'topology_version': 4294967296}");
    expect(0, "gossipinfo", "{'nodes': [{'values': {'topology_version': '4294967296'}}]}");
    struct shell_client client;
    questions_take();
    stepped_order(&client, 0, "keyspace create a");
    answer(MESSAGE_REGISTER_READ,
           holding((struct message_register_state){.revision = 5000000000,
                                                   .value = version_of(UINT64_C(1) << 32)}));
    assert_int_equal(asked.change.revision, 5000000000);
    answer(MESSAGE_REGISTER_CHANGE, made);
    stepped_answer_is(&client, "{'version': 4294967297}");
}

static void a_wish_that_cannot_be_kept_is_refused_and_the_one_before_goes_on(void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(1, 1, "");
    struct ring_proposal *proposal = &stepped.nodes[0].node->proposal;
    questions_take();
    stepped_order(&client, 0, "topology agreed");
    stepped_pass(0);
    proposal->arena.cap_bytes = 0;
    expect(0, "topology join node1 127.0.0.1 9 dc1 r1 4", "NO_MEMORY: ");
    assert_true(proposal->is_read_only && proposal->wish_count == 1);
    answer(MESSAGE_REGISTER_READ, holding((struct message_register_state){.value = version_of(2)}));
    stepped_answer_is(&client, "NO_MEMORY: ");
}

int test_stepped_proposals(void)
{
    const struct CMUnitTest tests[] = {
        STEPPED_TEST(a_change_of_unknown_outcome_is_said_to_be_so_and_looked_after),
        STEPPED_TEST(nothing_is_proposed_over_what_is_not_read_or_not_understood),
        STEPPED_TEST(only_what_goes_along_joins_a_proposal_and_only_until_that_is_written),
        STEPPED_TEST(who_has_changed_the_ring_is_told_the_version_that_came_of_it),
        STEPPED_TEST(only_taking_a_change_back_does_without_reading),
        STEPPED_TEST(the_register_is_read_until_that_succeeds_and_then_once_a_minute),
        STEPPED_TEST(who_finds_a_version_that_may_be_its_own_takes_it_up_first),
        STEPPED_TEST(the_end_of_a_change_is_proposed_once_a_second_until_it_is_made),
        STEPPED_TEST(only_a_newer_version_of_its_own_cluster_is_news_to_a_node),
        STEPPED_TEST(a_node_that_is_out_stays_with_those_who_do_not_know_it_yet),
        STEPPED_TEST(a_change_waits_until_all_who_are_there_work_by_the_version_before),
        STEPPED_TEST(a_node_that_is_there_is_waited_for_though_the_change_names_it),
        STEPPED_TEST(
            a_change_of_unknown_outcome_that_was_made_is_taken_up_first_by_who_proposed_it),
        STEPPED_TEST(what_the_core_has_said_outlasts_its_message),
        STEPPED_TEST(a_node_may_end_while_it_proposes),
        STEPPED_TEST(what_is_refused_anyway_waits_for_no_other_wish),
        STEPPED_TEST(all_names_and_factors_of_a_wish_outlast_its_message),
        STEPPED_TEST(a_node_that_is_half_through_a_version_is_so_after_a_start_and_in_the_next),
        STEPPED_TEST(a_node_that_is_drained_does_not_start_again_for_a_newer_version),
        STEPPED_TEST(a_version_beyond_32_bits_is_taken_up_kept_and_told),
        STEPPED_TEST(a_wish_that_cannot_be_kept_is_refused_and_the_one_before_goes_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
