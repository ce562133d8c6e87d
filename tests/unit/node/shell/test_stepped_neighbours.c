/* What a node finds out about the others, and they about it: clocks, addresses, certificates. */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/stat.h>

#include "base/wall_clock.h"
#include "tests/unit/node/shell/stepped_cluster.h"
#include "tests/unit/support/trust_cast.h"

/* ---- clocks ---- */

/* Of node/core/machine/clock.h, which has a struct clock_watch of its own. */
uint64_t clock_known_ms(const struct core *core);

static void offset_is_seen(int offset_ms)
{
    stepped_pass(15 * STEPPED_PROBE_MS);
    expect(0, "status", text_of("{'nodes': [{}, {}, {'clock_offset_ms': %d}]}", offset_ms));
}

static void a_clock_that_stays_away_is_told_to_all(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    for (unsigned i = 0; i < 6; i++) { /* not one that is set back soon */
        stepped.nodes[2].ahead_ms = i % 2 == 0 ? 2000 : 0;
        stepped_pass(3 * STEPPED_PROBE_MS);
    }
    assert_int_equal(logged(2, "clock_"), 0);
    stepped.nodes[2].ahead_ms = 2300;
    for (unsigned ms = 0; logged(2, "clock_away") == 0 && ms < 5000; ms += 10) {
        stepped_pass(10);
    }
    stepped.nodes[2].ahead_ms = 0; /* nor is it near by a moment */
    stepped_pass(STEPPED_PROBE_MS);
    stepped.nodes[2].ahead_ms = 2300;
    offset_is_seen(2300);
    assert_int_equal(logged(2, "clock is 2.3 s ahead of most of the other nodes' (2 compared)"), 1);
    stepped.nodes[2].ahead_ms = 3000;
    offset_is_seen(2300);
    stepped.nodes[2].ahead_ms = -400; /* not near enough */
    offset_is_seen(-400);
    expect(0, "gossipinfo", "{'nodes': ['among', {'values': {'clock_offset_ms': '-400'}}]}");
    stepped.nodes[2].ahead_ms = 200;
    offset_is_seen(0);
    assert_int_equal(logged(2, "clock_away"), 1);
    assert_int_equal(logged(2, "clock_near"), 1);
    assert_int_equal(logged(0, "clock_"), 0);
}

static void of_two_clocks_that_differ_neither_is_wrong_and_neither_is_relied_on(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    stepped_pass(3000);
    const struct core *core = stepped.nodes[0].node->core;
    assert_true(clock_known_ms(core) > 0);
    stepped.has_errors = true;
    stepped.nodes[0].ahead_ms = 1800000;
    stepped.nodes[1].ahead_ms = -1800000;
    stepped_pass(10 * STEPPED_PROBE_MS);
    assert_int_equal(
        logged(1, "3600.0 s behind that of the other node; with two nodes, either may be wrong"),
        1);
    expect(0, "info", "{'clock': {'offset_ms': 3600000, 'wrong': false}}");
    assert_int_equal(clock_known_ms(core), 0);
}

static void of_two_clocks_the_one_that_was_set_stands_aside(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    stepped_pass(3000);
    stepped.has_errors = true;
    stepped.nodes[0].ahead_ms = 3600000;
    stepped_pass(3 * STEPPED_PROBE_MS);
    expect(0, "info", "{'clock': {'wrong': true}}");
    expect(1, "info", "{'clock': {'wrong': false}}");
}

static void a_node_whose_clock_is_wrong_stands_aside_at_once(void **state)
{
    (void)state;
    struct shell_client client;
    const struct message read = {.type = MESSAGE_HISTORY_READ, .history_read.conversation = {{1}}};
    stepped_cluster(3, 3, "");
    stepped.has_errors = true;
    shell_client_connect(&client, stepped.nodes[2].port);
    stepped_pass(0);
    stepped.nodes[2].ahead_ms = -600000;
    struct message answer = shell_client_ask(&client, &read);
    assert_true(answer_fits(&answer, "~this node's clock is 600.0 s behind those of the other"));
    stepped_pass(3 * STEPPED_PROBE_MS);
    expect(0, "status", "{'nodes': [{}, {}, {'clock_wrong': true, 'clock_offset_ms': -600000}]}");
    stepped_pass(10 * STEPPED_PROBE_MS);
    stepped.nodes[2].ahead_ms = 0;
    answer = shell_client_ask(&client, &read);
    assert_false(answer_fits(&answer, "~clock"));
    await(0, "status", "{'nodes': [{}, {}, {'clock_wrong': false}]}");
    expect(2, "info", "{'latencies': {'read': {'count': 2}, 'write': {'count': 0}}}");
    assert_int_equal(logged(2, "clock_wrong"), 1);
    assert_int_equal(logged(2, "clock_right"), 1);
    shell_client_close(&client);
}

/* ---- who is there ---- */

static void who_comes_and_goes_is_in_the_log(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    assert_int_equal(logged(0, "node1 is up"), 1);
    assert_int_equal(logged(0, "connected to node1"), 1);
    assert_int_equal(logged(0, "node1 cannot be reached yet: connection refused"), 1);
    stepped_pass(6000); /* longer than a greeting may take */
    expect(0, "info", "{'shell': {'peer_connects': 2, 'peer_disconnects': 0}}");
    stepped_kill(1);
    assert_int_equal(logged(0, "lost the connection to node1"), 1);
    assert_int_equal(logged(1, "peer_lost"), 0); /* who ends does not miss the others */
    expect(0, "status", "{'nodes': [{}, {'connected': false}, {'connected': true}]}");
    await(0, "status", "{'nodes': [{}, {'state': 'down'}, {}]}");
    assert_int_equal(logged(0, "node1 is not responding yet"), 1);
    assert_int_equal(logged(0, "WARN  member: node1 is down: it does not respond"), 1);
    assert_int_equal(logged(0, "node1 cannot be reached yet"), 2);
    stepped_pass(5000);
    assert_int_equal(stepped_start(1), COLUMBA_OK); /* it is called back without a pause */
    expect(0, "info", "{'shell': {'peer_connects': 3, 'peer_disconnects': 1}}");
    assert_int_equal(logged(0, "were not logged") + logged(0, "member: node0"), 0);
}

static void a_lost_connection_has_its_node_probed_at_once(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    const int64_t before = number_in(0, "gossipinfo", "counters.probes");
    stepped_kill(1);
    assert_int_equal(number_in(0, "gossipinfo", "counters.probes"), before + 1);
}

static int option_of(int socket, int level, int name)
{
    int value = 0;
    assert_int_equal(getsockopt(socket, level, name, &value, &(socklen_t){sizeof value}), 0);
    return value;
}

static void nodes_call_from_their_own_addresses_and_notice_a_dead_line(void **state)
{
    (void)state;
    int socket;
    stepped.nodes[1].host = "127.0.0.2";
    stepped_cluster(2, 2, "");
    expect(0, "info", "{'connections': {'nodes': 1}, 'nodes': {'live': 2}}");
    struct node *node = stepped.nodes[0].node;
    assert_int_equal(uv_fileno((uv_handle_t *)&node->peers[!node->self].stream.tcp, &socket), 0);
    assert_int_equal(option_of(socket, IPPROTO_TCP, TCP_USER_TIMEOUT), PEER_UNACKNOWLEDGED_MS);
    assert_int_equal(option_of(socket, IPPROTO_TCP, TCP_KEEPIDLE), NODE_KEEPALIVE_SECONDS);
    assert_true(option_of(socket, IPPROTO_TCP, TCP_NODELAY));
}

static void skip_without_ipv6(void)
{
    const struct sockaddr_in6 address = {.sin6_family = AF_INET6,
                                         .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    const int probe = socket(AF_INET6, SOCK_DGRAM, 0);
    const bool has = bind(probe, (const struct sockaddr *)&address, sizeof address) == 0;
    close(probe);
    if (!has) {
        skip();
    }
}

static void nodes_find_each_other_by_ipv6(void **state)
{
    (void)state;
    skip_without_ipv6();
    stepped.nodes[0].host = stepped.nodes[1].host = "[::1]";
    stepped_cluster(1, 1, "");
    stepped_configure_joining(1, 0, "");
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    STEPPED_UNTIL(stepped.nodes[0].node->topology->version == 3)
    stepped_pass(2000);
    json_t *said = gossiper_report(stepped.nodes[0].node);
    json_t *expected = json_of(text_of(
        "{'nodes': ['among', {'address': '[::1]:%u', 'state': 'up'}]}", stepped.nodes[1].port));
    const bool fit = fits(said, expected);
    json_decref(json_pack("[o, o]", said, expected));
    assert_true(fit);
}

static void a_node_that_listens_by_ipv6_knows_one_that_calls_by_ipv4(void **state)
{
    (void)state;
    struct shell_client client;
    const struct message hello = shell_hello(ROLE_NODE, 1);
    skip_without_ipv6();
    stepped.listed = 2;
    stepped_configure(0, "");
    assert_true(address_parse(text_of("[::ffff:127.0.0.1]:%u", stepped.nodes[0].port),
                              &stepped.nodes[0].config.listen_address));
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    shell_client_open(&client, stepped.nodes[0].port);
    assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
    shell_client_close(&client);
}

static void a_node_that_the_system_cannot_send_to_is_told_and_counted(void **state)
{
    (void)state;
    stepped.nodes[1].host = "[::1]";
    stepped.listed = 2;
    stepped_configure(0, "");
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    await(0, "info", "{'shell': {'gossip_unsent': '+', 'gossip_sent': 0}}");
    assert_int_equal(logged(0, "node1 cannot be reached yet"), 1);
}

static void other_tokens_from_the_same_list_are_told_once(void **state)
{
    (void)state;
    stepped.listed = 2;
    stepped.has_errors = true;
    for (unsigned i = 0; i < 2; i++) {
        stepped_configure(i, text_of("num_tokens: %u", 4 + i));
        assert_int_equal(stepped_start(i), COLUMBA_OK);
    }
    stepped_pass(2000);
    stepped_stop(1);
    assert_int_equal(logged(0, "node1 computes different tokens than this node"), 1);
}

static void gossip_of_another_cluster_is_not_heard(void **state)
{
    (void)state;
    stepped.listed = 2;
    for (unsigned i = 0; i < 2; i++) {
        stepped_configure(i, "");
        stepped.nodes[i].config.cluster_name = i == 0 ? "test" : "best";
        assert_int_equal(stepped_start(i), COLUMBA_OK);
    }
    await(0, "gossipinfo", "{'nodes': [{}], 'counters': {'packets_other_cluster': '+'}}");
    assert_int_equal(logged(1, "it rejected the handshake: the contacted node belongs to"), 1);
}

static void a_node_is_called_as_soon_as_it_greets_or_gossips(void **state)
{
    (void)state;
    struct shell_client client;
    const struct message hello = shell_hello(ROLE_NODE, 1);
    stepped.listed = 2;
    stepped_configure(0, "");
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    stepped_pass(3 * PEER_BACKOFF_MAX_MS);
    const int listening = shell_socket_bound(INADDR_LOOPBACK, stepped.nodes[1].port);
    assert_int_equal(listen(listening, 1), 0);
    shell_client_open(&client, stepped.nodes[0].port);
    assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
    assert_int_equal(poll(&(struct pollfd){listening, POLLIN, 0}, 1, 10000), 1);
    shell_client_close(&client);
    close(listening);
    expect(0, "forgetdirectory node1", "{}");

    stepped_pass(3 * PEER_BACKOFF_MAX_MS);
    stepped.nodes[0].host = "127.0.0.9"; /* where node1 looks for it in vain */
    stepped_configure(1, "");
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    STEPPED_UNTIL(logged(0, "node1 is up") > 0)
    stepped_pass(0);
    assert_true(logged(1, "greeting_refused") > 0);
}

static void an_empty_packet_is_counted(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons(stepped.nodes[0].port),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int udp = socket(AF_INET, SOCK_DGRAM, 0);
    assert_int_equal(sendto(udp, "", 0, 0, (const struct sockaddr *)&to, sizeof to), 0);
    close(udp);
    await(0, "info", "{'shell': {'gossip_received': 1}}");
}

/* ---- somebody else at a node's address ---- */

static void impostor_says(int listening, const void *bytes, size_t size, const char *told)
{
    struct shell_client impostor;
    struct message message;
    STEPPED_UNTIL(poll(&(struct pollfd){listening, POLLIN, 0}, 1, 0) == 1)
    shell_client_adopt(&impostor, accept(listening, NULL, NULL));
    assert_true(shell_client_receive(&impostor, &message, NULL));
    message = (struct message){.type = MESSAGE_WELCOME,
                               .welcome = {.protocol = PROTOCOL_VERSION_MIN,
                                           .protocol_max = PROTOCOL_VERSION_MAX,
                                           .host_id = shell_hello(ROLE_NODE, 1).hello.host_id,
                                           .topology_version = 1,
                                           .document = slice_of_text("not looked at"),
                                           .directory_id = shell_directory_id("node1", 0)}};
    shell_client_send(&impostor, &message, 0);
    shell_client_write(&impostor, bytes, size);
    stepped_pass(0);
    assert_int_equal(logged(0, text_of("lost the connection to node1: %s", told)), 1);
    shell_client_close(&impostor);
}

static void a_node_that_says_what_is_no_frame_is_left(void **state)
{
    (void)state;
    uint8_t frame[FRAME_HEADER_BYTES + 2];
    stepped.listed = 2;
    stepped_configure(0, "");
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    const int listening = shell_socket_bound(INADDR_LOOPBACK, stepped.nodes[1].port);
    assert_int_equal(listen(listening, 1), 0);
    shell_frame_header(frame, MESSAGE_PING, slice_of("\xff\xff", 2));
    impostor_says(listening, frame, sizeof frame, "it sent a frame that is not valid");
    expect(0, "info", "{'shell': {'frames_malformed': 1}}");
    stepped.nodes[0].lines[stepped.nodes[0].lines_bytes = 0] = '\0';
    memset(frame, 0xff, sizeof frame);
    impostor_says(listening, frame, sizeof frame, "");
    close(listening);
}

static void hello_is_refused(const struct message *hello, const char *expected)
{
    struct shell_client client;
    shell_client_open(&client, stepped.nodes[0].port);
    shell_client_send(&client, hello, 1);
    stepped_answer_is(&client, expected);
}

static void a_stranger_is_named_unless_it_knows_a_newer_ring(void **state)
{
    (void)state;
    char host[ID_TEXT_BYTES];
    struct message hello = shell_hello(ROLE_NODE, 7);
    id_to_text(&hello.hello.host_id, host);
    stepped_cluster(1, 1, "");
    hello.hello.topology_version = 2;
    hello_is_refused(&hello, "STALE_TOPOLOGY: this node does not know yet");
    hello.hello.topology_version = 1;
    hello_is_refused(&hello, "WRONG_CLUSTER: this node is not in the receiver's list");
    assert_int_equal(logged(0, "greeting_refused: rejected a handshake from 127.0.0.1:"), 1);
    assert_int_equal(logged(0, text_of("as the node with host id %s:", host)), 1);
    hello.hello.cluster_name.size = 0; /* only others than nodes may take any */
    hello_is_refused(&hello, "WRONG_CLUSTER: the contacted node belongs to");
    hello.hello.protocol_min = hello.hello.protocol_max = PROTOCOL_VERSION_MAX + 1;
    hello_is_refused(&hello, "PROTOCOL_VERSION: ");
    expect(0, "info", "{'shell': {'frames_wrong_version': 1, 'frames_wrong_cluster': 2}}");
}

/* Neither could ask the other when it started. */
static void a_node_that_has_lost_its_data_is_not_counted_and_ends(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    stepped.has_errors = true;
    stepped_kill(0);
    stepped_kill(1);
    stepped_wipe(1);
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    STEPPED_UNTIL(stepped.nodes[1].node == NULL)
    assert_int_equal(logged(1, "node0 rejects this node"), 1);
    assert_int_equal(logged(0, "node1 cannot be reached yet: its data directory is not the one"),
                     1);
    assert_int_equal(logged(0, "connected to node1"), 1);
}

/* ---- certificates ---- */

static void identity_write(unsigned index, const struct identity *signer, uint64_t expires_ms)
{
    char text[IDENTITY_FILE_MAX_BYTES];
    const struct identity node =
        trust_somebody(signer, CERTIFICATE_NODE, text_of("node%u", index), expires_ms);
    identity_format(&node, "", text);
    stepped_file_write(stepped.nodes[index].config.identity, text);
}

static void start_fails(const char *words)
{
    assert_int_equal(stepped_start(0), ERR_CONFIGURATION);
    if (strstr(stepped.nodes[0].problem, words) == NULL) {
        fail_msg("expected \"%s\", got \"%s\"", words, stepped.nodes[0].problem);
    }
}

static void a_node_does_not_start_without_knowing_who_is_revoked(void **state)
{
    (void)state;
    const char *path = strdupa(text_of("%s/revoked", stepped.directory));
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped.listed = 1;
    stepped_configure(0, text_of("keyspace: {replication_factor: 1}\nrevoked: %s", path));
    start_fails(text_of("revoked %s: No such file", path));
    assert_int_equal(mkdir(path, 0700), 0);
    start_fails("it cannot be read, or is over 1 MiB");
    assert_int_equal(rmdir(path), 0);
    static char comment[PASSPORT_REVOKED_BYTES + 2];
    memset(comment, '#', PASSPORT_REVOKED_BYTES + 1);
    stepped_file_write(path, comment);
    start_fails("it cannot be read, or is over 1 MiB");
    stepped_file_write(path, comment + 1);
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    stepped_kill(0);
    assert_int_equal(unlink(stepped.nodes[0].config.identity), 0);
    assert_int_equal(unlink(path), 0); /* the first thing that is wrong is told */
    start_fails(text_of("identity %s: No such file", stepped.nodes[0].config.identity));
}

static void a_node_that_is_revoked_is_left_at_once(void **state)
{
    (void)state;
    const char *path = strdupa(text_of("%s/revoked", stepped.directory));
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped.has_errors = true;
    stepped_file_write(path, "");
    stepped_cluster(2, 2, text_of("revoked: %s", path));
    stepped.nodes[1].is_frozen = true;
    assert_int_equal(unlink(path), 0); /* it is being replaced */
    stepped_pass(1000);
    assert_int_equal(logged(0, " revoked: "), 0);
    stepped_file_write(path, "node node1 1001\n");
    stepped_pass(1000);
    assert_int_equal(logged(0, "to node1: its certificate was revoked"), 1);

    stepped_file_write(stepped.nodes[0].config.identity, "nonsense");
    stepped_pass(3000);
    assert_int_equal(logged(0, "the node keeps its current identity"), 1);
    expect(0, "version", "{}");
}

static uint64_t refused_packets(unsigned index)
{
    return stepped.nodes[index].node->counters.gossip_refused;
}

static void the_clusters_key_is_changed_without_a_lost_packet(void **state)
{
    (void)state;
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped.listed = 4; /* the nodes use the shared key until all have met */
    for (unsigned i = 0; i < 3; i++) {
        stepped_configure(i, "");
        assert_int_equal(stepped_start(i), COLUMBA_OK);
    }
    stepped_pass(2500);
    const struct identity first = trust_cluster(1);
    const struct identity next = trust_next(&first, wall_clock_ms() + 5000);
    identity_write(0, &next, 0);
    identity_write(1, &next, 0);
    stepped.nodes[1].ahead_ms = -400;
    stepped_kill(1); /* one that starts meanwhile speaks as the others do */
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    stepped_pass(4000);
    assert_int_equal(logged(0, "reloaded"), 1);
    assert_int_equal(logged(0, "no longer trusted"), 0);
    assert_int_equal(refused_packets(0) + refused_packets(1) + refused_packets(2), 0);
    stepped_pass(5000);
    assert_int_equal(logged(0, "key is no longer trusted"), 1);
    assert_int_equal(refused_packets(0) + refused_packets(1), 0);
    assert_true(refused_packets(2) > 0); /* it was not told of the new one */

    stepped.nodes[0].ahead_ms = PASSPORT_GOSSIPED_MS;
    stepped.has_errors = true;
    stepped_kill(1);
    stepped_kill(0);
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    STEPPED_UNTIL(refused_packets(0) > 0)
}

static bool knows_key_of(unsigned index, unsigned sender)
{
    const struct node *from = stepped.nodes[sender].node;
    return memcmp(stepped.nodes[index].node->gossip_keys.senders[from->self].keys,
                  gossip_keys_own(from).data, gossip_keys_own(from).size) == 0;
}

static void a_node_changes_its_own_key_without_a_lost_packet(void **state)
{
    (void)state;
    uint8_t before[NOISE_KEY_BYTES];
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped_cluster(3, 3, "");
    STEPPED_UNTIL(stepped.nodes[0].node->directory.formats.active >= GOSSIP_KEYS_SINCE)
    stepped_pass(3000);
    memcpy(before, gossip_keys_own(stepped.nodes[0].node).data, sizeof before);
    const struct identity signer = trust_cluster(1);
    identity_write(0, &signer, 0);
    stepped_pass(5000);
    assert_int_equal(logged(0, "reloaded"), 1);
    assert_memory_not_equal(gossip_keys_own(stepped.nodes[0].node).data, before, sizeof before);
    assert_true(knows_key_of(1, 0) && knows_key_of(2, 0));
    assert_int_equal(refused_packets(0) + refused_packets(1) + refused_packets(2), 0);

    stepped_kill(1); /* its first packets wait for its new key, so no probe is needed */
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    stepped_pass(10);
    assert_int_equal(gossiper_view_of(stepped.nodes[1].node, stepped.nodes[0].node->self), VIEW_UP);
}

static void nodes_stay_together_when_their_certificates_end(void **state)
{
    (void)state;
    const struct identity signer = trust_cluster(1);
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped.listed = 2;
    for (unsigned i = 0; i < 2; i++) {
        stepped_configure(i, "");
        identity_write(i, &signer, wall_clock_ms() + 2000);
        assert_int_equal(stepped_start(i), COLUMBA_OK);
    }
    stepped_pass(5000);
    assert_int_equal(logged(0, "connected to node1"), 1);
    assert_int_equal(logged(0, "peer_lost") + logged(1, "peer_lost"), 0);
}

static void no_key_is_left_in_the_memory_of_a_node(void **state)
{
    (void)state;
    static struct node node;
    const struct identity signer = trust_cluster(1);
    const struct identity own = trust_somebody(&signer, CERTIFICATE_NODE, "node0", 0);
    node.passport.identities[0] = node.passport.identities[1] = own;
    passport_clear(&node);
    assert_null(memmem(&node.passport, sizeof node.passport, own.gossip, sizeof own.gossip));
}

/* ---- wherever a node stands in the list ---- */

static void any_two_of_three_find_each_other_and_tell_of_each_other(void **state)
{
    (void)state;
    stepped.listed = 3;
    for (unsigned away = 0; away < 3; away++) {
        const unsigned pair[] = {(away + 1) % 3, (away + 2) % 3};
        for (unsigned i = 0; i < 2; i++) {
            stepped_configure(pair[i], "num_tokens: 1");
            assert_int_equal(stepped_start(pair[i]), COLUMBA_OK);
        }
        for (unsigned i = 0; i < 2; i++) {
            await(pair[i], "describecluster",
                  "{'live': 2, 'down': 1, 'versions': {'" COLUMBA_VERSION "': ['+', '+']}}");
            expect(pair[i], "directories",
                   text_of("{'directories': ['among', {'name': 'node%u'}]}", pair[!i]));
            expect(pair[i], "netstats",
                   text_of("{'peers': ['among', {'name': 'node%u', 'connected': true},"
                           " {'name': 'node%u', 'connected': false, 'unsent_bytes': 0}]}",
                           pair[!i], away));
            expect(pair[i], "info", text_of("{'node': {'name': 'node%u'}}", pair[i]));
            expect(pair[i], "netstats", text_of("{'node': 'node%u'}", pair[i]));
        }
        stepped_kill(pair[0]);
        stepped_kill(pair[1]);
    }
}

static void a_new_directory_is_refused_by_whichever_node_knew_the_old_one(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    for (unsigned i = 0; i < 3; i++) {
        stepped_kill(i);
    }
    stepped_wipe(0);
    for (unsigned i = 1; i < 3; i++) {
        assert_int_equal(stepped_start(i), COLUMBA_OK);
        assert_int_equal(stepped_start(0), ERR_WIPED);
        assert_non_null(strstr(stepped.nodes[0].problem, text_of("node%u rejects", i)));
        stepped_kill(i);
    }
}

static void all_nodes_that_are_revoked_are_left_and_no_others(void **state)
{
    (void)state;
    const char *path = strdupa(text_of("%s/revoked", stepped.directory));
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped_file_write(path, "");
    const char *options = strdupa(text_of("revoked: %s", path));
    stepped_cluster(4, 3, options);
    stepped_file_write(path, "node node2 1001\nnode node3 1001\n");
    stepped_pass(NODE_SWEEP_MAX_MS);
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(logged(i, ": its certificate was revoked"), 2);
        assert_int_equal(logged(i, "peer_lost"), 2);
    }
}

static void a_damaged_node_waits_for_each_other_one(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "memtable_size: 1MiB\ndisk_reserve: 1MiB");
    for (unsigned i = 1; i < 3; i++) {
        stepped_stop(i);
        struct node *node = stepped.nodes[0].node;
        node->counters.damage = node->mending.found_ms = 1; /* its turn has come */
        mending_look(node);
        assert_false(node_needs_mending(node));
        node->counters.damage = 0;
        assert_int_equal(stepped_start(i), COLUMBA_OK);
        await(0, "info", "{'nodes': {'live': 3}}");
    }
}

static void comings_and_goings_that_were_not_logged_are_counted_there(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    struct log_limit *limit = &stepped.nodes[0].node->gossiper.member_lines;
    limit->lines = LOG_LIMIT_LINES;
    limit->window_began_ms = stepped_now_ms();
    stepped_stop(1);
    assert_int_equal(logged(0, "has shut down gracefully"), 0);
    limit->window_began_ms -= LOG_LIMIT_WINDOW_MS;
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    STEPPED_UNTIL(logged(0, "node1 is up") == 2)
    assert_int_equal(logged(0, "WARN  member: 1 similar changes were not logged"), 1);
}

static void whichever_node_is_damaged_it_waits_for_the_other(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "memtable_size: 1MiB\ndisk_reserve: 1MiB");
    for (unsigned i = 0; i < 2; i++) {
        struct node *node = stepped.nodes[i].node;
        stepped_stop(!i);
        node->counters.damage = node->mending.found_ms = 1;
        mending_look(node);
        assert_false(node_needs_mending(node));
        node->counters.damage = 0;
        stepped_pass(PEER_BACKOFF_MAX_MS);
        assert_int_equal(logged(i, "DEBUG peer_lost"), 1); /* that it would stop, it had said */
        assert_int_equal(logged(i, "DEBUG peer_unreachable"), 1);
        assert_int_equal(stepped_start(!i), COLUMBA_OK);
        stepped_pass(5 * STEPPED_PROBE_MS);
    }
}

int test_stepped_neighbours(void)
{
    const struct CMUnitTest tests[] = {
        STEPPED_TEST(a_clock_that_stays_away_is_told_to_all),
        STEPPED_TEST(of_two_clocks_the_one_that_was_set_stands_aside),
        STEPPED_TEST(of_two_clocks_that_differ_neither_is_wrong_and_neither_is_relied_on),
        STEPPED_TEST(a_node_whose_clock_is_wrong_stands_aside_at_once),
        STEPPED_TEST(who_comes_and_goes_is_in_the_log),
        STEPPED_TEST(a_lost_connection_has_its_node_probed_at_once),
        STEPPED_TEST(nodes_call_from_their_own_addresses_and_notice_a_dead_line),
        STEPPED_TEST(nodes_find_each_other_by_ipv6),
        STEPPED_TEST(a_node_that_listens_by_ipv6_knows_one_that_calls_by_ipv4),
        STEPPED_TEST(a_node_that_the_system_cannot_send_to_is_told_and_counted),
        STEPPED_TEST(other_tokens_from_the_same_list_are_told_once),
        STEPPED_TEST(gossip_of_another_cluster_is_not_heard),
        STEPPED_TEST(a_node_is_called_as_soon_as_it_greets_or_gossips),
        STEPPED_TEST(an_empty_packet_is_counted),
        STEPPED_TEST(a_node_that_says_what_is_no_frame_is_left),
        STEPPED_TEST(a_stranger_is_named_unless_it_knows_a_newer_ring),
        STEPPED_TEST(a_node_that_has_lost_its_data_is_not_counted_and_ends),
        STEPPED_TEST(a_node_does_not_start_without_knowing_who_is_revoked),
        STEPPED_TEST(a_node_that_is_revoked_is_left_at_once),
        STEPPED_TEST(the_clusters_key_is_changed_without_a_lost_packet),
        STEPPED_TEST(a_node_changes_its_own_key_without_a_lost_packet),
        STEPPED_TEST(nodes_stay_together_when_their_certificates_end),
        STEPPED_TEST(no_key_is_left_in_the_memory_of_a_node),
        STEPPED_TEST(any_two_of_three_find_each_other_and_tell_of_each_other),
        STEPPED_TEST(a_new_directory_is_refused_by_whichever_node_knew_the_old_one),
        STEPPED_TEST(all_nodes_that_are_revoked_are_left_and_no_others),
        STEPPED_TEST(a_damaged_node_waits_for_each_other_one),
        STEPPED_TEST(comings_and_goings_that_were_not_logged_are_counted_there),
        STEPPED_TEST(whichever_node_is_damaged_it_waits_for_the_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
