/* Connections between nodes across a new ring version. */
#include "tests/unit/node/shell/stepped_cluster.h"

enum { HELLO_ID = 5, READ_ID = 6, PING_ID = 7 };
/* As an operation's: generation 1. */
#define LATE_ID UINT64_C(0x10000)

static const struct message ping = {.type = MESSAGE_PING};
static const struct message marked_read = {
    .type = MESSAGE_READ, .read = {.topology_version = 1, .partition = {{0xab, 0xcd}}}};
static const struct message late = {.type = MESSAGE_STATUS,
                                    .status = {.error = ERR_TIMEOUT, .retry_after_ms = 4321}};

static unsigned seen;
static uint64_t held_id;

static bool marked_read_hold(const struct event *event)
{
    if (event->type != EVENT_REQUEST || event->request.message->type != MESSAGE_READ ||
        !id_equal(&event->request.message->read.partition, &marked_read.read.partition)) {
        return false;
    }
    seen++;
    held_id = event->request.request_id;
    return true;
}

static bool late_answer_count(const struct event *event)
{
    if (event->type == EVENT_ANSWER && event->answer.message->type == MESSAGE_STATUS) {
        seen += event->answer.message->status.retry_after_ms == late.status.retry_after_ms;
    }
    return false;
}

static void watch(bool (*takes)(const struct event *event))
{
    seen = 0;
    stepped.takes = takes;
}

/* The first `count` nodes have connected to each other once, and are connected now. */
static void assert_connected_once(unsigned count)
{
    for (unsigned from = 0; from < count; from++) {
        const struct node *node = stepped.nodes[from].node;
        for (unsigned to = 0; to < count; to++) {
            const char *name = text_of("node%u", to);
            const uint16_t index = topology_node_by_name(node->topology, slice_of_text(name));
            assert_int_equal(logged(from, text_of("connected to %s", name)), from != to);
            assert_int_equal(peer_is_ready(node, index), from != to);
        }
    }
}

static void all_rest(unsigned count, unsigned version)
{
    for (unsigned i = 0; i < count; i++) {
        await_rest(i, version);
    }
}

/* For a second connection in the name of node 1. */
static struct message hello_of_node1(void)
{
    struct message hello = greeting_hello(stepped.nodes[1].node);
    hello.hello.progress = UINT32_MAX;
    return hello;
}

static struct message receive(struct shell_client *client, enum message_type type, uint64_t id)
{
    struct message message;
    uint64_t answered_id;
    assert_true(shell_client_receive(client, &message, &answered_id));
    assert_int_equal(message.type, type);
    assert_int_equal(answered_id, id);
    return message;
}

static struct message_welcome greet(struct shell_client *client, struct message hello)
{
    shell_client_send(client, &hello, HELLO_ID);
    return receive(client, MESSAGE_WELCOME, HELLO_ID).welcome;
}

static void node1_calls(struct shell_client *client)
{
    shell_client_open(client, stepped.nodes[0].port);
    assert_int_equal(greet(client, hello_of_node1()).node_count, 2);
}

static void node0_reloads(struct shell_client *client)
{
    expect(0, "keyspace create other", "{}");
    assert_int_equal(receive(client, MESSAGE_STATUS, 0).status.error, ERR_SHUTTING_DOWN);
    await_version(0, 2);
}

static void keyspaces_joins_and_departures_cost_no_connection_between_other_nodes(void **state)
{
    (void)state;
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped_cluster(4, 3, "");
    expect(1, "keyspace create other", "{}");
    all_rest(4, 2);
    assert_connected_once(4);
    assert_true(stepped.nodes[0].node->counters.peer_resumes >= 3);

    stepped_configure_joining(4, 0, "");
    assert_int_equal(stepped_start(4), COLUMBA_OK);
    all_rest(5, 4);
    assert_connected_once(5);

    expect(0, "decommission node4", "{}");
    STEPPED_UNTIL(stepped.nodes[4].node == NULL)
    all_rest(4, 7);
    assert_connected_once(4);
}

static void a_node_answers_no_request_from_before_a_repeated_hello(void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(2, 2, "");
    node1_calls(&client);
    watch(marked_read_hold);
    shell_client_send(&client, &marked_read, READ_ID);
    greet(&client, hello_of_node1());
    assert_int_equal(seen, 1);

    connection_reply(stepped.nodes[0].node, held_id, &late);
    shell_client_send(&client, &ping, PING_ID);
    receive(&client, MESSAGE_PING, PING_ID);
    shell_client_close(&client);
}

static struct connection *connection_from_node0(struct node *node)
{
    const uint16_t index = topology_node_by_name(node->topology, slice_of_text("node0"));
    list_for_each(at, &node->connections.nodes)
    {
        struct connection *connection = container_of(at, struct connection, kin);
        if (connection->peer == index) {
            return connection;
        }
    }
    fail();
    return NULL;
}

static void a_new_core_gets_no_answer_that_was_meant_for_the_last(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    watch(late_answer_count);
    expect(0, "keyspace create other", "{}");
    stepped.nodes[2].is_frozen = true;
    await_version(0, 2);

    struct connection *connection = connection_from_node0(stepped.nodes[2].node);
    connection_answer(connection, LATE_ID, &late);
    stream_flush(&connection->stream);
    stepped_pass(0);
    stepped.nodes[2].is_frozen = false;
    all_rest(3, 2);
    assert_int_equal(seen, 0);
    assert_connected_once(3);
}

static void a_reloaded_node_serves_a_peer_only_after_its_hello(void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(2, 2, "");
    node1_calls(&client);
    watch(marked_read_hold);
    node0_reloads(&client);
    shell_client_send(&client, &marked_read, READ_ID);
    greet(&client, hello_of_node1());
    assert_int_equal(seen, 0);

    shell_client_send(&client, &marked_read, READ_ID);
    stepped_pass(0);
    assert_int_equal(seen, 1);
    connection_reply(stepped.nodes[0].node, held_id, &late);
    shell_client_close(&client);
}

static void a_repeated_hello_with_another_data_directory_is_rejected(void **state)
{
    (void)state;
    struct shell_client client;
    struct message message;
    stepped_cluster(2, 2, "");
    node1_calls(&client);
    node0_reloads(&client);
    struct message hello = hello_of_node1();
    hello.hello.directory_id = shell_directory_id("node1", 1);
    shell_client_send(&client, &hello, HELLO_ID);
    assert_int_equal(receive(&client, MESSAGE_STATUS, HELLO_ID).status.error, ERR_WIPED);
    assert_false(shell_client_receive(&client, &message, NULL));
    shell_client_close(&client);
}

static void a_peer_that_does_not_repeat_its_hello_is_disconnected(void **state)
{
    (void)state;
    struct shell_client client;
    struct message message;
    stepped_cluster(2, 2, "");
    node1_calls(&client);
    node0_reloads(&client);
    assert_int_equal(receive(&client, MESSAGE_STATUS, 0).status.error, ERR_TIMEOUT);
    assert_false(shell_client_receive(&client, &message, NULL));
    shell_client_close(&client);
}

static bool gets_document(struct shell_client *client, uint64_t version, uint64_t features)
{
    struct message hello = hello_of_node1();
    hello.hello.topology_version = version;
    hello.hello.features = features;
    const struct message_welcome welcome = greet(client, hello);
    assert_int_equal(welcome.node_count, 1);
    assert_true(id_equal(&welcome.nodes[0].host_id, &welcome.host_id));
    return welcome.document.size > 0;
}

static void a_repeated_hello_gets_the_ring_only_if_its_sender_lacks_it(void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(2, 2, "");
    expect(0, "keyspace create other", "{}");
    all_rest(2, 2);
    expect(0, "keyspace create third", "{}");
    all_rest(2, 3);
    node1_calls(&client);
    assert_false(gets_document(&client, 3, 0));
    assert_false(gets_document(&client, 2, HELLO_HAS_NEXT_RING));
    assert_true(gets_document(&client, 2, 0));
    assert_true(gets_document(&client, 1, HELLO_HAS_NEXT_RING));
    shell_client_close(&client);
}

int test_stepped_peers(void)
{
    const struct CMUnitTest tests[] = {
        STEPPED_TEST(keyspaces_joins_and_departures_cost_no_connection_between_other_nodes),
        STEPPED_TEST(a_node_answers_no_request_from_before_a_repeated_hello),
        STEPPED_TEST(a_new_core_gets_no_answer_that_was_meant_for_the_last),
        STEPPED_TEST(a_reloaded_node_serves_a_peer_only_after_its_hello),
        STEPPED_TEST(a_repeated_hello_with_another_data_directory_is_rejected),
        STEPPED_TEST(a_peer_that_does_not_repeat_its_hello_is_disconnected),
        STEPPED_TEST(a_repeated_hello_gets_the_ring_only_if_its_sender_lacks_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
