/* What a node says of itself to who greets it and in its gossip, and whom it does not believe. */
#include <arpa/inet.h>
#include <poll.h>

#include "base/wall_clock.h"
#include "tests/unit/support/shell_sealed.h"
#include "tests/unit/node/shell/stepped_cluster.h"

static struct shell_client caller; /* its last answer is valid until the test ends */

static int end(void **state)
{
    if (caller.bytes != NULL) {
        shell_client_close(&caller);
    }
    caller.bytes = NULL;
    return stepped_close(state);
}

static struct message answer_to(unsigned index, struct message hello)
{
    if (caller.bytes != NULL) {
        shell_client_close(&caller);
    }
    shell_client_open(&caller, stepped.nodes[index].port);
    uint64_t id;
    shell_client_send(&caller, &hello, UINT64_MAX - 1);
    assert_true(shell_client_receive(&caller, &hello, &id));
    assert_int_equal(id, UINT64_MAX - 1);
    return hello;
}

/* ---- greetings ---- */

#define TEXT_OF(slice) (int)(slice).size, (const char *)(slice).data

static struct message_welcome welcome_into(const char *keyspace)
{
    struct message hello = shell_hello(ROLE_CLIENT, 0);
    hello.hello.keyspace = slice_of_text(keyspace);
    const struct message answer = answer_to(0, hello);
    assert_int_equal(answer.type, MESSAGE_WELCOME);
    assert_int_equal(answer.welcome.document.size, 0);
    return answer.welcome;
}

static const char *keyspace_told(const char *name)
{
    const struct message_welcome said = welcome_into(name);
    assert_int_equal(said.factor_count, 2);
    return text_of("%.*s %u, %.*s=%u %.*s=%u, reads %u writes %u", TEXT_OF(said.keyspace),
                   said.keyspace_number, TEXT_OF(said.factors[0].datacenter),
                   said.factors[0].factor, TEXT_OF(said.factors[1].datacenter),
                   said.factors[1].factor, said.read_consistency, said.write_consistency);
}

/* Its address, host id and tokens are as they are. */
static const char *node_told(unsigned index)
{
    const struct topology *topology = stepped.nodes[0].node->topology;
    const struct slice name = slice_of_text(text_of("node%u", index));
    const uint16_t place = topology_node_by_name(topology, name);
    const struct message_welcome welcome = welcome_into("");
    const struct message_node *said = &welcome.nodes[place];
    const struct id host = id_of_name(ID_HOST, name);
    assert_int_equal(welcome.node_count, topology->node_count);
    assert_true(slice_equal(said->name, name) && id_equal(&said->host_id, &host));
    assert_true(slice_equal(said->address, slice_of_text("127.0.0.1")));
    assert_int_equal(said->port, stepped.nodes[index].port);
    assert_memory_equal(said->tokens, topology->nodes[place].tokens, said->token_count * 8);
    return text_of("%.*s %.*s, %u tokens, state %u since %u", TEXT_OF(said->datacenter),
                   TEXT_OF(said->rack), said->token_count, said->state, (unsigned)said->since);
}

static void a_welcome_tells_the_node_the_ring_and_the_keyspace_that_was_asked_for(void **state)
{
    (void)state;
    stepped.nodes[2].datacenter = "dc2";
    stepped.nodes[0].ahead_ms = 123;
    stepped_cluster(3, 1, "fanout_members_max: 77");
    expect(0, "keyspace create other consistency read=ONE,write=ALL replication dc1=2,dc2=1", "{}");
    await(0, "topology", "{'version': 2, 'waits_for': null}");
    const struct message_welcome said = welcome_into("");
    const struct message_hello own = shell_hello(ROLE_NODE, 0).hello;
    assert_int_equal(said.protocol, PROTOCOL_VERSION_MAX);
    assert_true(id_equal(&said.host_id, &own.host_id));
    assert_true(slice_equal(said.cluster_name, own.cluster_name));
    assert_true(slice_equal(said.software, slice_of_text(NODE_SOFTWARE)));
    assert_int_equal(said.unix_ms, wall_clock_ms() + 123);
    assert_true(said.topology_version == 2 && said.fanout_members_max == 77 && !said.accepts_loss);
    assert_true(id_equal(&said.directory_id, &stepped.nodes[0].node->directory.identity.id));
    assert_string_equal(keyspace_told(""), text_of("chat 0, dc1=1 dc2=1, reads %u writes %u",
                                                   CONSISTENCY_QUORUM, CONSISTENCY_QUORUM));
    assert_string_equal(keyspace_told("other"), text_of("other 1, dc1=2 dc2=1, reads %u writes %u",
                                                        CONSISTENCY_ONE, CONSISTENCY_ALL));
    assert_string_equal(node_told(1), "dc1 r1, 4 tokens, state 0 since 0");
    assert_string_equal(node_told(2), "dc2 r2, 4 tokens, state 0 since 0");
    expect(0, text_of("topology join node3 127.0.0.1 %u dc2 r3 5", stepped.nodes[3].port), "{}");
    STEPPED_UNTIL(stepped.nodes[0].node->topology->version == 3)
    assert_string_equal(node_told(3), "dc2 r3, 5 tokens, state 1 since 3");
    assert_true(core_config_of(stepped.nodes[0].node->core)->is_unsettled);
}

static void a_greeting_is_taken_if_it_offers_this_protocol_and_names_what_is_here(void **state)
{
    (void)state;
    const uint32_t low = PROTOCOL_VERSION_MIN, high = PROTOCOL_VERSION_MAX;
    const struct {
        struct message_hello hello;
        const char *refusal; /* NULL: none */
    } cases[] = {
        {{.protocol_min = 1, .protocol_max = low}, NULL},
        {{.protocol_min = high, .protocol_max = UINT32_MAX, .role = ROLE_ADMINISTRATOR}, NULL},
        {{.protocol_min = 1, .protocol_max = low - 1}, "PROTOCOL_VERSION: ~offers 1 to "},
        {{.protocol_min = high + 1, .protocol_max = low}, "PROTOCOL_VERSION: "},
        {{low, high, ROLE_CLIENT, .cluster_name = slice_of_text("tes")}, "WRONG_CLUSTER: "},
        {{low, high, ROLE_ADMINISTRATOR, .cluster_name = slice_of_text("tests")},
         "WRONG_CLUSTER: "},
        {{low, high, ROLE_NEWCOMER, .host_id = {{0}}}, "UNTRUSTED: a joining node must present"},
        {{low, high, ROLE_CLIENT, .keyspace = slice_of_text("cha")}, "UNKNOWN_KEYSPACE: ~\"cha\""}};
    stepped_cluster(1, 1, "");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct message said =
            answer_to(0, (struct message){MESSAGE_HELLO, .hello = cases[i].hello});
        if (cases[i].refusal == NULL) {
            assert_int_equal(said.type, MESSAGE_WELCOME);
        } else {
            assert_true(answer_fits(&said, cases[i].refusal));
            assert_false(shell_client_receive(&caller, &said, NULL));
        }
    }
    expect(
        0, "info",
        "{'shell': {'frames_wrong_version': 2, 'frames_wrong_cluster': 2, 'channels_refused': 1}}");
}

static void strangers_of_one_kind_fill_neither_the_log_nor_the_lines_of_another(void **state)
{
    (void)state;
    stepped.nodes[1].host = "127.0.0.11"; /* begins like the caller's */
    stepped.listed = 2;
    stepped_configure(0, "");
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    for (unsigned i = 0; i < LOG_LIMIT_LINES + 2; i++) {
        answer_to(0, shell_hello(ROLE_NODE, 7));
    }
    assert_int_equal(logged(0, ": this node is not in the receiver's list"), LOG_LIMIT_LINES);
    const struct message said = answer_to(0, shell_hello(ROLE_NODE, 1));
    assert_true(answer_fits(&said, "WRONG_CLUSTER: the node connected from an address other"));
    assert_int_equal(logged(0, ": the node connected from an address other"), 1);
    expect(0, "info", "{'connections': {'nodes': 0}}");
    expect(0, "directories", "{'directories': []}");
    stepped_pass(LOG_LIMIT_WINDOW_MS);
    answer_to(0, shell_hello(ROLE_NODE, 7));
    assert_int_equal(logged(0, "(2 more like it were not logged)"), 1);
}

/* ---- a first start ---- */

static uint64_t start_takes_ms(unsigned index, enum columba_error error)
{
    const uint64_t begun_ms = stepped_now_ms();
    assert_int_equal(stepped_start(index), error);
    return stepped_now_ms() - begun_ms;
}

static void only_a_new_directory_waits_for_a_silent_node_and_not_when_it_is_refused(void **state)
{
    (void)state;
    stepped.listed = 3;
    for (unsigned i = 0; i < 3; i++) {
        stepped_configure(i, "handshake_timeout: 60s");
    }
    assert_int_equal(start_takes_ms(0, COLUMBA_OK) + start_takes_ms(1, COLUMBA_OK), 0);
    stepped.nodes[1].is_frozen = true;
    assert_in_range(start_takes_ms(2, COLUMBA_OK), ADMISSION_WAIT_MS, ADMISSION_WAIT_MS + 999);
    stepped_kill(2);
    assert_int_equal(start_takes_ms(2, COLUMBA_OK), 0);
    stepped_kill(2);
    stepped_wipe(2);
    stepped.nodes[2].accepts_loss = true;
    stepped.nodes[2].ahead_ms = -60000;
    assert_int_equal(start_takes_ms(2, ERR_WIPED), 0);
    assert_ptr_equal(strstr(stepped.nodes[2].problem, "node0 rejects"), stepped.nodes[2].problem);
    assert_non_null(
        strstr(stepped.nodes[2].problem, "check this machine's clock, then empty the directory"));
}

/* ---- gossip ---- */

static void of_several_troubles_a_node_tells_the_gravest(void **state)
{
    (void)state;
    stepped.listed = 2;
    stepped_configure(0, "");
    stepped.nodes[0].rebuilds = true;
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    struct node *node = stepped.nodes[0].node;
    for (unsigned troubles = 4; troubles-- > 0;) {
        node->disk.is_full = troubles % 2 == 1;
        node->clock_watch.is_wrong = troubles >= 2;
        gossiper_status_set(node);
        assert_int_equal(gossiper_stands_aside(node, node->self), troubles >= 2);
        assert_int_equal(gossiper_disk_is_full(node, node->self), troubles == 1);
        assert_int_equal(gossiper_is_rebuilding(node, node->self), troubles == 0);
    }
    node->ring.keeper.refuses = 7;
    node->ring.keeper.settled = 5;
    gossiper_ring_set(node);
    expect(0, "gossipinfo",
           "{'health': 0, 'nodes': [{'values': {'status': 'REBUILDING', 'topology_version': '1',"
           " 'topology_refuses': '7', 'topology_settled': '5'}}]}");
}

static void values_that_are_not_what_they_should_be_are_shown_and_not_believed(void **state)
{
    (void)state;
    static const enum gossip_key keys[] = {GOSSIP_TOPOLOGY_VERSION, GOSSIP_TOKENS_HASH,
                                           GOSSIP_CLOCK_OFFSET};
    uint64_t number = 5;
    int64_t offset_ms = 5;
    stepped_cluster(2, 2, "");
    const struct node *node = stepped.nodes[0].node;
    struct gossip *other = stepped.nodes[1].node->gossiper.gossip;
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        assert_int_equal(gossip_state_set(other, keys[i], slice_of_text("1234567")), COLUMBA_OK);
    }
    assert_int_equal(gossip_state_set(other, GOSSIP_RACK, slice_of_text("\xff")), COLUMBA_OK);
    await(0, "gossipinfo",
          "{'nodes': ['among', {'values': {'topology_version': '1234567', 'tokens_hash': '1234567',"
          " 'clock_offset_ms': '1234567', 'rack': '(not text)'}}]}");
    assert_false(gossiper_number(node, !node->self, GOSSIP_TOPOLOGY_VERSION, &number));
    assert_false(gossiper_clock(node, !node->self, &offset_ms));
    assert_true(number == 5 && offset_ms == 5);
    /* Of another ring other tokens are no error. */
    gossip_state_set(other, GOSSIP_TOPOLOGY_VERSION, slice_of("\0\0\0\1\0\0\0\1", 8));
    await(0, "gossipinfo", "{'nodes': ['among', {'values': {'topology_version': '4294967297'}}]}");
}

static void a_node_that_is_suspected_still_counts_and_refutes_it(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    const struct node *node = stepped.nodes[0].node;
    const char *path = strdupa(text_of("nodes.%u.incarnation", !node->self));
    const int64_t incarnation = number_in(0, "gossipinfo", path);
    const int64_t probes = number_in(0, "gossipinfo", "counters.probes");
    stepped_pass(10 * STEPPED_PROBE_MS);
    assert_in_range(number_in(0, "gossipinfo", "counters.probes") - probes, 9, 11);
    stepped.nodes[1].is_frozen = true;
    STEPPED_UNTIL(gossiper_view_of(node, !node->self) == VIEW_SUSPECT)
    expect(0, "gossipinfo", "{'nodes': ['among', {'name': 'node1', 'state': 'suspect'}]}");
    assert_true(node->peers[!node->self].is_alive);
    stepped.nodes[1].is_frozen = false;
    STEPPED_UNTIL(gossiper_view_of(node, !node->self) == VIEW_UP)
    assert_true(number_in(0, "gossipinfo", path) > incarnation);
}

static void all_that_gossip_has_found_out_is_acted_on_at_once(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    struct node *node = stepped.nodes[0].node;
    const uint16_t one = stepped.nodes[1].node->self, other = stepped.nodes[2].node->self;
    stepped.nodes[0].is_frozen = stepped.nodes[1].is_frozen = stepped.nodes[2].is_frozen = true;
    STEPPED_UNTIL(
        (node->turn.now_ns = uv_hrtime(), gossip_tick(node->gossiper.gossip, node_now_ms(node)),
         gossiper_view_of(node, one) == VIEW_DOWN && gossiper_view_of(node, other) == VIEW_DOWN))
    stepped.nodes[0].is_frozen = stepped.nodes[1].is_frozen = stepped.nodes[2].is_frozen = false;
    assert_true(node->peers[one].is_alive && node->peers[other].is_alive);
    gossiper_unreachable(node, one);
    assert_false(node->peers[one].is_alive || node->peers[other].is_alive);
}

static void a_sealed_packet_shows_nothing_and_counts_once_and_only_whole(void **state)
{
    (void)state;
    uint8_t packet[2 * GOSSIP_PACKET_MAX_BYTES] = {0};
    const struct id host = shell_hello(ROLE_NODE, 0).hello.host_id;
    struct sockaddr_in address = {.sin_family = AF_INET,
                                  .sin_port = htons(stepped.nodes[1].port),
                                  .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int udp = socket(AF_INET, SOCK_DGRAM, 0);
    assert_int_equal(bind(udp, (const struct sockaddr *)&address, sizeof address), 0);
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped.listed = 2;
    stepped_configure(0, "");
    const uint64_t begun_ms = wall_clock_ms();
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    STEPPED_UNTIL(poll(&(struct pollfd){udp, POLLIN, 0}, 1, 0) == 1)
    const size_t size = (size_t)read(udp, packet, sizeof packet);
    assert_null(memmem(packet, size, host.bytes, ID_BYTES));
    assert_memory_equal(packet, host.bytes, 4);
    assert_in_range(bytes_get_u64_be(packet + 4) >> 16, begun_ms, wall_clock_ms());
    assert_int_not_equal(bytes_get_u64_be(packet + 8) << 16, 0); /* the random part */
    address.sin_port = htons(stepped.nodes[0].port);
    const size_t sizes[] = {sizeof packet, size - 1, size, size};
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        assert_int_equal(
            sendto(udp, packet, sizes[i], 0, (const struct sockaddr *)&address, sizeof address),
            sizes[i]);
    }
    close(udp);
    await(0, "info", "{'shell': {'gossip_received': 3, 'gossip_refused': 2}}");
    expect(0, "gossipinfo", "{'counters': {'packets_received': 1, 'packets_misdirected': 1}}");
    const struct node *node = stepped.nodes[0].node;
    assert_in_range(node_now_ms(node) - node->gossiper.datagrams->windows[0].heard_ms, 0, 1000);
}

/* ---- clocks ---- */

static void a_clock_is_away_beyond_half_a_second_and_near_again_at_a_quarter(void **state)
{
    (void)state;
    static const int steps_ms[][2] = {{500, 0},     {501, 501},   {251, 501}, {1500, 501},
                                      {1501, 1501}, {-251, -251}, {-250, 0}};
    stepped_cluster(3, 3, "");
    stepped.nodes[2].ahead_ms = 100; /* such a step is seen without a packet */
    expect(2, "info", "{'clock': {'offset_ms': 100, 'compared': 2, 'wrong': false}}");
    for (size_t i = 0; i < sizeof steps_ms / sizeof *steps_ms; i++) {
        int64_t told_ms = 0;
        const struct node *node = stepped.nodes[2].node;
        stepped.nodes[2].ahead_ms = steps_ms[i][0];
        stepped_pass(5 * STEPPED_PROBE_MS - 1);
        assert_int_equal(logged(2, "clock_"), i > 1);
        stepped_pass(3 * STEPPED_PROBE_MS);
        (void)gossiper_clock(node, node->self, &told_ms);
        assert_int_equal(told_ms, steps_ms[i][1]);
    }
    assert_int_equal(logged(2, "WARN  clock_away: this node's clock is 0.5 s ahead of most of the "
                               "other nodes' (2 compared): at 5 s it will reject requests"),
                     1);
    assert_int_equal(logged(2, "INFO  clock_near"), 1);
    stepped.nodes[2].ahead_ms = -600; /* what was told last is 0, whatever it was then */
    await(0, "status", "{'nodes': [{}, {}, {'clock_offset_ms': -600}]}");
}

static void a_node_whose_clock_is_wrong_tells_clients_the_others_time(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    stepped.has_errors = true;
    stepped.nodes[0].ahead_ms = 12345;
    assert_int_equal(welcome_into("").unix_ms, wall_clock_ms());
    expect(0, "info", "{'clock': {'offset_ms': 12345, 'wrong': true}}");
    stepped_pass(10 * STEPPED_PROBE_MS);
    assert_int_equal(logged(0, "ERROR clock_wrong: this node's clock is 12.3 s ahead of those of "
                               "the other nodes (2 compared)"),
                     1);
    assert_int_equal(logged(0, "clock_"), 1);
}

static void two_nodes_that_start_with_different_clocks_wait_for_a_third(void **state)
{
    (void)state;
    const struct message write = {.type = MESSAGE_WIDE_WRITE};
    stepped_cluster(3, 3, "");
    stepped.has_errors = true;
    for (unsigned i = 0; i < 3; i++) {
        stepped_stop(i);
    }
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    assert_int_equal(welcome_into("").features, WELCOME_LACKS_TIME);
    stepped.nodes[1].ahead_ms = 86400000;
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    stepped_pass(10 * STEPPED_PROBE_MS);
    assert_int_equal(welcome_into("").features, WELCOME_LACKS_TIME);
    for (unsigned i = 0; i < 2; i++) {
        struct shell_client client;
        shell_client_connect(&client, stepped.nodes[i].port);
        assert_int_equal(shell_client_ask(&client, &write).status.error, ERR_CLOCK_WRONG);
        shell_client_close(&client);
        assert_int_equal(logged(i, "WARN  clock_disputed"), 1);
    }
    struct shell_client waiting;
    struct message pushed;
    shell_client_connect(&waiting, stepped.nodes[0].port);
    assert_int_equal(stepped_start(2), COLUMBA_OK);
    await(0, "info", "{'clock': {'confirmed': true}}");
    assert_true(shell_client_receive(&waiting, &pushed, NULL));
    assert_true(pushed.type == MESSAGE_WELCOME && pushed.welcome.features == 0);
    shell_client_close(&waiting);
    await(1, "info", "{'clock': {'confirmed': false, 'wrong': true}}");
    assert_int_equal(welcome_into("").features, 0);
}

static void clients_are_not_told_that_a_node_moves(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    expect(0, "move node0 5", "{'version': 2}");
    await_version(0, 2);
    assert_string_equal(node_told(0), "dc1 r0, 4 tokens, state 0 since 0");
}

static void a_node_whose_clock_is_behind_judges_a_new_directory_by_the_others_time(void **state)
{
    (void)state;
    const char *why;
    stepped_cluster(4, 3, "");
    stepped.has_errors = true;
    stepped_stop(3);
    stepped.nodes[0].ahead_ms = -3600000;
    expect(0, "info", "{'clock': {'offset_ms': -3600000, 'wrong': true}}");
    struct node *node = stepped.nodes[0].node;
    const struct id host = shell_hello(ROLE_NODE, 3).hello.host_id;
    const struct data_identity told = {message_id_make(wall_clock_ms(), 7, &host), true};
    assert_int_equal(
        admission_check(node, topology_node_by_host(node->topology, &host), &told, 1, &why),
        COLUMBA_OK);
}

static unsigned judgements;

static bool judgement_count(const struct event *event)
{
    judgements += event->type == EVENT_CLOCK;
    return false;
}

static void a_quiet_node_probes_in_time_and_tells_its_core_nothing_of_clocks(void **state)
{
    (void)state;
    stepped.probe_ms = 30; /* sooner than anything else wakes it */
    stepped_cluster(2, 2, "");
    const int64_t probes = number_in(0, "gossipinfo", "counters.probes");
    judgements = 0;
    stepped.takes = judgement_count;
    stepped_pass(600);
    assert_in_range(number_in(0, "gossipinfo", "counters.probes") - probes, 19, 21);
    assert_int_equal(judgements, 0);
}

static void a_greeting_that_is_refused_is_told_what_it_had_said(void **state)
{
    (void)state;
    struct message hello = shell_hello(ROLE_NODE, 0);
    stepped_cluster(1, 1, "");
    struct message said = answer_to(0, hello);
    assert_true(answer_fits(&said, "WRONG_CLUSTER: the receiver has this node's own name"));
    expect(0, "info", "{'connections': {'nodes': 0}}");
    expect(0, "directories", "{'directories': []}");
    hello.hello.topology_version = UINT64_C(1) << 32;
    hello.hello.host_id.bytes[ID_BYTES - 1] ^= 1;
    assert_int_equal(answer_to(0, hello).status.error, ERR_STALE_TOPOLOGY);
    hello.hello.protocol_min = 70000;
    hello.hello.protocol_max = 80000;
    said = answer_to(0, hello);
    assert_true(
        answer_fits(&said, text_of("~versions %u to %u, the handshake offers 70000 to 80000",
                                   PROTOCOL_VERSION_MAX, PROTOCOL_VERSION_MAX)));
}

static void while_the_factors_change_those_from_before_are_the_ones_that_count(void **state)
{
    (void)state;
    stepped_cluster(2, 1, "");
    expect(0, "alter replication dc1=2", "{'version': 2}");
    await_version(0, 2);
    const struct message_welcome said = welcome_into("");
    assert_true(said.factor_count == 1 && said.factors[0].factor == 1);
    const json_t *noted = json_object_get(stepped.nodes[0].node->directory.record, "replication");
    assert_int_equal(json_integer_value(json_object_get(noted, "dc1")), 1);
    assert_int_equal(logged(0, "each message is stored on only one of the 2 nodes:"), 2);
    assert_int_equal(logged(0, "is ignored"), 0);
}

static void a_node_with_its_certificate_may_call_from_any_address(void **state)
{
    (void)state;
    const struct identity other = sealed_node("node1");
    const struct message hello = shell_hello(ROLE_NODE, 1);
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped.nodes[1].host = "127.0.0.11";
    stepped.listed = 2;
    stepped_configure(0, "");
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    shell_client_open_plainly(&caller, stepped.nodes[0].port);
    caller.sealed = sealed_begin(caller.socket, &other);
    assert_int_equal(shell_client_ask(&caller, &hello).type, MESSAGE_WELCOME);
}

#define GREETING_TEST(test) cmocka_unit_test_setup_teardown(test, stepped_open, end)

int test_stepped_greetings(void)
{
    const struct CMUnitTest tests[] = {
        GREETING_TEST(a_welcome_tells_the_node_the_ring_and_the_keyspace_that_was_asked_for),
        GREETING_TEST(a_greeting_is_taken_if_it_offers_this_protocol_and_names_what_is_here),
        GREETING_TEST(strangers_of_one_kind_fill_neither_the_log_nor_the_lines_of_another),
        GREETING_TEST(only_a_new_directory_waits_for_a_silent_node_and_not_when_it_is_refused),
        GREETING_TEST(of_several_troubles_a_node_tells_the_gravest),
        GREETING_TEST(values_that_are_not_what_they_should_be_are_shown_and_not_believed),
        GREETING_TEST(a_node_that_is_suspected_still_counts_and_refutes_it),
        GREETING_TEST(all_that_gossip_has_found_out_is_acted_on_at_once),
        GREETING_TEST(a_sealed_packet_shows_nothing_and_counts_once_and_only_whole),
        GREETING_TEST(a_clock_is_away_beyond_half_a_second_and_near_again_at_a_quarter),
        GREETING_TEST(two_nodes_that_start_with_different_clocks_wait_for_a_third),
        GREETING_TEST(a_node_whose_clock_is_wrong_tells_clients_the_others_time),
        GREETING_TEST(clients_are_not_told_that_a_node_moves),
        GREETING_TEST(a_node_whose_clock_is_behind_judges_a_new_directory_by_the_others_time),
        GREETING_TEST(a_quiet_node_probes_in_time_and_tells_its_core_nothing_of_clocks),
        GREETING_TEST(a_greeting_that_is_refused_is_told_what_it_had_said),
        GREETING_TEST(while_the_factors_change_those_from_before_are_the_ones_that_count),
        GREETING_TEST(a_node_with_its_certificate_may_call_from_any_address),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
