/* Clients' connections across a new ring version, and when many arrive at once. */
#include <arpa/inet.h>
#include <poll.h>
#include <unistd.h>

#include "proto/codec.h"
#include "tests/unit/support/shell_sealed.h"
#include "tests/unit/node/shell/stepped_cluster.h"

enum { DEVICES = 100, CROWD = 200, CROWD_HOST = 0x7f000901, OTHER_HOST = 0x7f000902 };

static const struct message ping = {.type = MESSAGE_PING};

static void node_start_sealed(void)
{
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped.listed = 1;
    stepped_configure(0, "keyspace: {replication_factor: 1}");
    stepped.nodes[0].config.sessions_max = DEVICES;
    stepped.nodes[0].config.connections_max = 2ULL * CROWD;
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    stepped_pass(2500);
}

static const struct shell_counters *counters(void)
{
    return &stepped.nodes[0].node->counters;
}

static void ring_change(const char *command, unsigned version)
{
    expect(0, command, "{}");
    await_rest(0, version);
}

static void connect_with(struct shell_client *client, const char *keyspace, uint32_t protocol_max)
{
    struct message hello = shell_hello(ROLE_CLIENT, 0);
    hello.hello.keyspace = slice_of_text(keyspace);
    hello.hello.protocol_max = protocol_max;
    shell_client_open(client, stepped.nodes[0].port);
    assert_int_equal(shell_client_ask(client, &hello).type, MESSAGE_WELCOME);
}

static struct message receive(struct shell_client *client, enum message_type type, uint64_t *out_id)
{
    struct message message;
    assert_true(shell_client_receive(client, &message, out_id));
    assert_int_equal(message.type, type);
    return message;
}

static void assert_is_closed(struct shell_client *client)
{
    struct message message;
    assert_false(shell_client_receive(client, &message, NULL));
    shell_client_close(client);
}

/* Leaves a poll with the request id `number` waiting. */
static void device_park(struct shell_client *client, unsigned number)
{
    const struct slice name = slice_of_text("phone");
    struct message sync = {
        .type = MESSAGE_SYNC,
        .sync = {.user = id_of_name(ID_USER, slice_of_text(text_of("%u", number))),
                 .device = id_of_name(ID_DEVICE, name),
                 .name = name,
                 .session = 1}};
    const struct message first = shell_client_ask(client, &sync);
    assert_int_equal(first.type, MESSAGE_SYNC_EVENTS);
    sync.sync.has_cursor = true;
    assert_int_equal(first.sync_events.position_count, 1);
    const struct message_position position =
        first.sync_events.positions[0]; /* a send frees the response */
    sync.sync.positions = &position;
    sync.sync.position_count = first.sync_events.position_count;
    shell_client_send(client, &sync, number);
}

static void a_drain_sends_waiting_devices_away_at_once(void **state)
{
    (void)state;
    struct shell_client client;
    uint64_t id;
    node_start_sealed();
    connect_with(&client, "", PROTOCOL_VERSION_MAX);
    device_park(&client, 7);
    stepped_pass(100);
    expect(0, "drain", "{}");
    assert_int_equal(receive(&client, MESSAGE_STATUS, &id).status.error, ERR_SHUTTING_DOWN);
    assert_int_equal(id, 7);
    shell_client_close(&client);
}

static bool is_online(struct shell_client *client, unsigned number)
{
    const struct id user = id_of_name(ID_USER, slice_of_text(text_of("%u", number)));
    const struct message answer = shell_client_ask(
        client, &(struct message){.type = MESSAGE_PRESENCE_READ, .presence_read = {.user = user}});
    assert_int_equal(answer.type, MESSAGE_PRESENCE);
    return answer.presence.is_online;
}

static void the_devices_of_a_connection_that_closes_are_offline(void **state)
{
    (void)state;
    struct shell_client gateway;
    struct shell_client other;
    node_start_sealed();
    connect_with(&gateway, "", PROTOCOL_VERSION_MAX);
    connect_with(&other, "", PROTOCOL_VERSION_MAX);
    for (unsigned i = 1; i < DEVICES; i++) {
        device_park(&gateway, i);
    }
    device_park(&other, DEVICES);
    stepped_pass(100);
    assert_true(is_online(&other, 1));
    shell_client_close(&gateway);
    stepped_pass(3000);
    for (unsigned i = 1; i <= DEVICES; i++) {
        assert_int_equal(is_online(&other, i), i == DEVICES);
    }
    shell_client_close(&other);
}

static void a_new_ring_keeps_a_connection_with_its_polls_and_half_a_frame(void **state)
{
    (void)state;
    struct shell_client client;
    struct codec_encoding encoding;
    uint8_t frame[64];
    bool is_answered[DEVICES + 1] = {false};
    uint64_t id;
    node_start_sealed();
    connect_with(&client, "", PROTOCOL_VERSION_MAX);
    for (unsigned i = 1; i <= DEVICES; i++) {
        device_park(&client, i);
    }
    assert_int_equal(codec_prepare(&ping, &encoding), COLUMBA_OK);
    codec_encode(&encoding, 7, 0, frame);
    shell_client_write(&client, frame, 10);
    expect(0, "keyspace create other", "{}");

    assert_int_equal(receive(&client, MESSAGE_WELCOME, &id).welcome.topology_version, 2);
    assert_in_range(counters()->frames_sent, 1, CARRYOVER_FRAMES_PER_ROUND);
    for (unsigned i = 0; i < DEVICES; i++) {
        assert_int_equal(receive(&client, MESSAGE_STATUS, &id).status.error, ERR_STALE_TOPOLOGY);
        assert_in_range(id, 1, DEVICES);
        assert_false(is_answered[id]);
        is_answered[id] = true;
    }
    shell_client_write(&client, frame + 10, FRAME_HEADER_BYTES + encoding.payload_bytes - 10);
    receive(&client, MESSAGE_PING, &id);
    assert_int_equal(counters()->connections_carried, 1);
    assert_int_equal(counters()->input_bytes, 0);
    stepped_stop(0);
    assert_is_closed(&client);
}

static void a_new_ring_disconnects_only_the_clients_of_a_dropped_keyspace(void **state)
{
    (void)state;
    struct shell_client other;
    stepped_cluster(1, 1, "");
    ring_change("keyspace create other", 2);
    connect_with(&other, "other", PROTOCOL_VERSION_MAX);
    ring_change("keyspace create third", 3);
    assert_int_equal(receive(&other, MESSAGE_WELCOME, NULL).welcome.keyspace_number, 1);
    ring_change("keyspace drop other", 4);
    assert_is_closed(&other);
}

static int dial_from(uint32_t host)
{
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons(stepped.nodes[0].port),
                                   .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const int socket = shell_socket_bound(host, 0);
    assert_int_equal(connect(socket, (const struct sockaddr *)&to, sizeof to), 0);
    return socket;
}

/* `hosts`: from so many addresses. */
static void crowd_dial(int *out_sockets, unsigned count, unsigned hosts)
{
    for (unsigned i = 0; i < count; i++) {
        out_sockets[i] = dial_from(CROWD_HOST + i % hosts);
    }
}

static void crowd_close(const int *sockets, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        close(sockets[i]);
    }
}

static void a_crowd_is_admitted_in_rounds_while_the_connected_are_served(void **state)
{
    (void)state;
    struct shell_client client;
    int crowd[CROWD];
    node_start_sealed();
    connect_with(&client, "", PROTOCOL_VERSION_MAX);
    stepped_pass(100);
    const uint64_t before = counters()->connections_accepted;
    crowd_dial(crowd, CROWD, 1);
    assert_int_equal(shell_client_ask(&client, &ping).type, MESSAGE_PING);
    assert_int_equal(counters()->connections_accepted - before, HANDSHAKES_PER_ROUND);

    stepped.nodes[0].node->streams.handshakes_ns = 20000000; /* the test's clock stands meanwhile */
    stepped_pass(39);
    assert_int_equal(counters()->connections_accepted - before, HANDSHAKES_PER_ROUND);

    crowd_close(crowd + CROWD / 2, CROWD / 2); /* no work is spent on those that gave up */
    stepped_pass(1000);
    assert_int_equal(counters()->connections_accepted - before, CROWD / 2);
    crowd_close(crowd, CROWD / 2);
    shell_client_close(&client);
}

static void a_handshake_that_has_begun_waits_when_others_have_used_the_time(void **state)
{
    (void)state;
    const struct identity tester = sealed_tester();
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    struct shell_client client;
    node_start_sealed();
    shell_client_adopt(&client, dial_from(OTHER_HOST));
    stepped_pass(100);
    stepped.nodes[0].node->streams.handshakes_ns = STREAM_HANDSHAKES_MAX_NS;
    client.sealed = sealed_begin(client.socket, &tester);
    assert_int_equal(counters()->handshakes_delayed, 1);
    assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
    shell_client_close(&client);
}

static void assert_overtakes(uint32_t host, unsigned crowd_hosts)
{
    const struct identity tester = sealed_tester();
    const struct message hello = shell_hello(ROLE_ADMINISTRATOR, 0);
    const uint64_t before = counters()->connections_accepted;
    struct shell_client client;
    int crowd[CROWD];
    crowd_dial(crowd, CROWD / 2, crowd_hosts);
    shell_client_adopt(&client, dial_from(host));
    crowd_dial(crowd + CROWD / 2, CROWD / 2, crowd_hosts);
    client.sealed = sealed_begin(client.socket, &tester);
    assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
    assert_in_range(counters()->connections_accepted - before, 1, 2 * HANDSHAKES_PER_ROUND);
    crowd_close(crowd, CROWD);
    shell_client_close(&client);
    stepped_pass(100);
}

static void a_nodes_address_overtakes_any_crowd_and_another_address_a_gateways(void **state)
{
    (void)state;
    node_start_sealed();
    assert_overtakes(INADDR_LOOPBACK, CROWD);
    assert_overtakes(OTHER_HOST, 1);
}

int test_stepped_clients(void)
{
    const struct CMUnitTest tests[] = {
        STEPPED_TEST(a_drain_sends_waiting_devices_away_at_once),
        STEPPED_TEST(the_devices_of_a_connection_that_closes_are_offline),
        STEPPED_TEST(a_new_ring_keeps_a_connection_with_its_polls_and_half_a_frame),
        STEPPED_TEST(a_new_ring_disconnects_only_the_clients_of_a_dropped_keyspace),
        STEPPED_TEST(a_crowd_is_admitted_in_rounds_while_the_connected_are_served),
        STEPPED_TEST(a_handshake_that_has_begun_waits_when_others_have_used_the_time),
        STEPPED_TEST(a_nodes_address_overtakes_any_crowd_and_another_address_a_gateways),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
