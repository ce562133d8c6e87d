/* How a node becomes part of a cluster that runs, and what it says where it cannot. */
#include <arpa/inet.h>
#include <poll.h>

#include "node/shell/topology/ring_join.h"
#include "proto/codec.h"
#include "ring/placement.h"
#include "tests/unit/support/shell_sealed.h"
#include "tests/unit/node/shell/stepped_cluster.h"
#include "tests/unit/support/trust_cast.h"

static void assert_has(const char *text, const char *words)
{
    if (strstr(text, words) == NULL) {
        fail_msg("expected \"%s\", got \"%s\"", words, text);
    }
}

static void start_fails(unsigned index, enum columba_error error, const char *words)
{
    const enum columba_error result = stepped_start(index);
    assert_has(stepped.nodes[index].problem, words);
    assert_int_equal(result, error);
}

static void plan_is(unsigned index, enum columba_error error, const char *words)
{
    char text[CONFIG_PROBLEM_BYTES] = "";
    const enum columba_error result = ring_join_plan(&stepped.nodes[index].config, false, text);
    assert_has(text, words);
    assert_int_equal(result, error);
}

static void await_down(unsigned gone)
{
    await(0, "status", text_of("{'nodes': ['among', {'name': 'node%u', 'state': 'down'}]}", gone));
}

static void joins(void)
{
    stepped_cluster(2, 2, "");
    stepped_configure(2, text_of("join: \"127.0.0.1:%u, 127.0.0.1:%u\"\nnum_tokens: 3",
                                 stepped.nodes[4].port, stepped.nodes[0].port));
    plan_is(2, COLUMBA_OK, "nothing was changed. node2 would receive ");
    expect(0, "topology", "{'version': 1, 'waits_for': null}");
    stepped.piece_bytes = 7;
    assert_int_equal(stepped_start(2), COLUMBA_OK);
    expect(2, "topology",
           "{'version': 2, 'nodes': ['among', {'name': 'node2', 'state': 'joining',"
           " 'since': 2, 'refuses': 2}]}");
    expect(2, "topology abort 2", "INVALID: this node is still joining");
    await(0, "topology", "{'version': 3, 'changing': false, 'waits_for': null}");
    expect(0, "status",
           text_of("{'nodes': [{}, {}, {'name': 'node2', 'address': '127.0.0.1:%u', 'rack': 'r2',"
                   " 'tokens': 3, 'joining': false, 'connected': true}]}",
                   stepped.nodes[2].port));
    assert_int_equal(logged(0, "greeting_refused") + logged(1, "greeting_refused"), 0);
    stepped_stop(0);
    stepped_stop(2);
    assert_int_equal(stepped_start(2), COLUMBA_OK); /* it asks nobody any more */
}

static void a_node_joins_through_whoever_can_be_reached(void **state)
{
    (void)state;
    joins();
}

static void a_node_with_an_identity_joins_likewise(void **state)
{
    (void)state;
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    joins();
}

static void a_node_waits_for_its_turn_however_long_that_takes(void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(1, 1, "");
    stepped_order(&client, 0,
                  text_of("topology join node1 127.0.0.1 %u dc1 r1 4", stepped.nodes[1].port));
    stepped_answer_is(&client, "{'version': 2}");
    await(0, "topology", "{'version': 2, 'waits_for': '~node1 cannot be reached'}");
    /* Who was taken in, and has not heard of it, is told again. */
    expect(0, text_of("topology join node1 127.0.0.1 %u dc1 r1 4", stepped.nodes[1].port),
           "{'version': 2, 'document': '+'}");
    expect(0, "topology join node1 127.0.0.1 9 dc1 r1 4",
           "INVALID: ~is part of the cluster already");
    expect(0, text_of("topology join node1 127.0.0.2 %u dc1 r1 4", stepped.nodes[1].port),
           "INVALID: ~is part of the cluster already");
    stepped_configure_joining(1, 0, "");
    plan_is(1, ERR_BAD_ANSWER, "it is part of the cluster already");

    stepped_configure(2, text_of("join: \"127.0.0.1:%u,127.0.0.1:%u\"\nnum_tokens: 4",
                                 stepped.nodes[0].port, stepped.nodes[4].port));

    const uint64_t begun_ms = stepped_now_ms();
    assert_int_equal(stepped_start(2), COLUMBA_OK);
    assert_true(stepped_now_ms() - begun_ms > RING_JOIN_WAIT_MS);
    assert_int_equal(
        logged(2, "is joining: one change at a time; trying again until the cluster accepts it"),
        1);
}

static void a_join_is_taken_back_without_the_node_that_was_to_join(void **state)
{
    (void)state;
    stepped_cluster(2, 3, "");
    expect(0, "topology join node2 127.0.0.1 9 dc1 r2 4", "{'version': 2}");
    await(1, "topology", "{'version': 2}");
    await(0, "topology", "{'waits_for': '~Its join is aborted after ten minutes'}");
    stepped_stop(1);
    await(0, "topology abort 2", "UNAVAILABLE: the agreed topology~Missing: node");
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    await(0, "topology abort 2", "{'version': 3}");
}

static void the_only_node_takes_a_join_back_alone(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    expect(0, "topology join node1 127.0.0.1 9 dc1 r1 256", "{'version': 2}");
    await(0, "topology", "{'version': 2}");
    struct shell_client client;
    const struct message hello = shell_hello(ROLE_CLIENT, 0);
    shell_client_open(&client, stepped.nodes[0].port);
    const struct message_node *nodes = shell_client_ask(&client, &hello).welcome.nodes;
    assert_int_equal(nodes[0].since + nodes[1].since, 2); /* clients are told since when */
    shell_client_close(&client);
    await(0, "topology abort 2", "{'version': 3}");
    await(0, "topology", "{'changing': false, 'nodes': [{'name': 'node0'}]}");
}

static void a_node_takes_the_place_of_one_that_is_gone(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    stepped.nodes[3].rack = 2;
    stepped_configure_joining(3, 0, "replace: node2");
    start_fails(3, ERR_CONFIGURATION, "the node to be replaced is alive");
    expect(0, "topology join node3 127.0.0.1 9 dc1 r2 4 node9", "INVALID: ~is not part of the");
    expect(0, "topology join node0 127.0.0.1 9 dc1 r0 4 node0",
           "UNAVAILABLE: a node with this name");
    expect(0, "topology join node1 127.0.0.1 9 dc1 r1 4 node1",
           "UNAVAILABLE: a node with this name");
    stepped_kill(2);
    await_down(2);
    expect(0, text_of("topology join node2 127.0.0.1 %u dc1 r2 4 node2", stepped.nodes[2].port),
           "INVALID: the ring still comes from the configuration");
    expect(0, "topology join node2 127.0.0.1 9 dc1 r2 4 node2",
           text_of("INVALID: the ring lists node node2 at 127.0.0.1, port %u: it must listen",
                   stepped.nodes[2].port));
    expect(0, "topology join node3 127.0.0.1 9 dc1 r2 4 node2 --dry-run",
           "{'moves': [{'node': 'node3', 'share': 1.0}]}");
    assert_int_equal(stepped_start(3), COLUMBA_OK);
    expect(3, "status", "{'nodes': [{}, {}, {'name': 'node3', 'rebuilding': true}]}");
    await(0, "topology", "{'version': 2, 'left': ['node2'], 'waits_for': null}");
    await(0, "status", "{'nodes': [{}, {}, {'name': 'node3', 'rebuilding': false}]}");

    /* … or its own, when it has lost its data. */
    stepped_kill(3);
    stepped_wipe(3);
    stepped.nodes[3].rebuilds = true;
    assert_int_equal(stepped_start(3), COLUMBA_OK);
    stepped.nodes[1].is_frozen = true;
    expect(3, "topology", "{'version': 2}");
    expect(3, "netstats", "{'tasks': [{'kind': 'rebuild'}]}");
    await(0, "status", "{'nodes': [{}, {}, {'name': 'node3', 'rebuilding': true}]}");
    stepped.nodes[1].is_frozen = false;
    await(0, "status", "{'nodes': [{}, {}, {'name': 'node3', 'rebuilding': false}]}");
}

static void the_last_copy_is_given_up_only_on_purpose(void **state)
{
    (void)state;
    stepped_cluster(3, 1, "");
    const struct topology *topology = stepped.nodes[0].node->topology;
    const struct slice keeper = topology->nodes[ring_document_replicas(topology)->node[0]].name;
    const unsigned gone = keeper.data[4] == '2' ? 1 : 2;
    stepped_kill(gone);
    await_down(gone);
    stepped.nodes[3].rack = gone;
    stepped_configure_joining(3, 0, text_of("replace: node%u", gone));
    start_fails(3, ERR_CONFIGURATION, "has the last copy of");
    char text[CONFIG_PROBLEM_BYTES];
    plan_is(3, ERR_INVALID, "has the last copy of");
    assert_int_equal(ring_join_plan(&stepped.nodes[3].config, true, text), COLUMBA_OK);
    stepped.nodes[3].accepts_loss = true;
    assert_int_equal(stepped_start(3), COLUMBA_OK);
}

static void where_nobody_answers_a_node_tries_for_a_minute(void **state)
{
    (void)state;
    const uint64_t begun_ms = stepped_now_ms();
    stepped_configure_joining(0, 1, "");
    start_fails(0, ERR_NO_NODE,
                text_of("cannot join the cluster of 127.0.0.1:%u: Connection refused",
                        stepped.nodes[1].port));
    assert_in_range(stepped_now_ms() - begun_ms, RING_JOIN_WAIT_MS, RING_JOIN_WAIT_MS + 1000);
    assert_int_equal(logged(0, "trying again for a minute"), 1);
    stepped_configure(0, "join: somewhere:x");
    start_fails(0, ERR_CONFIGURATION, "is not an address and port");
}

static void who_only_joins_may_not_administer(void **state)
{
    (void)state;
    struct shell_client client;
    const struct message hello = shell_hello(ROLE_NEWCOMER, 1);
    stepped_cluster(1, 1, "");
    shell_client_open(&client, stepped.nodes[0].port);
    assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
    assert_int_equal(shell_client_command(&client, "drain").type, MESSAGE_STATUS);
    shell_client_close(&client);
    expect(0, "info", "{'mode': 'normal'}");
}

/* ---- somebody else at the address ---- */

static struct {
    int listening;
    int connected;
    uint8_t says[2 * FRAME_PAYLOAD_MAX_BYTES];
    size_t size;
    size_t said;
    bool is_mute;
    uint8_t heard[32]; /* the first of what the node says */
    /* Not NULL: it shakes hands as this one, and says the rest in records. */
    const struct identity *identity;
    struct channel channel;
    enum { HARM_NONE, HARM_GREETING_CUT, HARM_RECORD_CUT, HARM_RECORD_ALTERED } harm;
} other;

/* Whenever the node waits, all that it has said has come. */
static void other_answers_sealed(void)
{
    static const uint8_t fresh[NOISE_KEY_BYTES] = {7};
    uint8_t record[CHANNEL_RECORD_MAX_BYTES], answer[CHANNEL_RECORD_MAX_BYTES];
    if (other.connected < 0) {
        other.connected = accept(other.listening, NULL, NULL);
        (void)channel_begin(
            &other.channel,
            &(struct channel_setup){.identity = other.identity, .fresh_secret = fresh}, answer);
    }
    if (other.channel.is_open || poll(&(struct pollfd){other.connected, POLLIN, 0}, 1, 0) == 0) {
        return;
    }
    assert_int_equal(read(other.connected, record, CHANNEL_HEADER_BYTES), CHANNEL_HEADER_BYTES);
    size_t size = channel_record_bytes(slice_of(record, CHANNEL_HEADER_BYTES));
    assert_true(read(other.connected, record + CHANNEL_HEADER_BYTES, size - CHANNEL_HEADER_BYTES) >
                0);
    assert_int_equal(channel_greet(&other.channel, slice_of(record, size), answer, &size, NULL),
                     CHANNEL_FINE);
    if (other.channel.is_open) {
        size = channel_sealed_bytes(other.size);
        channel_seal(&other.channel, slice_of(other.says, other.size), answer);
        answer[size - 1] ^= other.harm == HARM_RECORD_ALTERED ? 1 : 0;
    }
    const bool is_cut = other.harm == (other.channel.is_open ? HARM_RECORD_CUT : HARM_GREETING_CUT);
    assert_true(write(other.connected, answer, size - (is_cut ? 1 : 0)) > 0);
    if (is_cut) {
        shutdown(other.connected, SHUT_WR);
    }
}

static void other_answers(void)
{
    if (other.connected < 0) {
        other.connected = accept(other.listening, NULL, NULL);
        assert_true(read(other.connected, other.heard, sizeof other.heard) > 0);
    }
    const ssize_t sent = send(other.connected, other.says + other.said, other.size - other.said,
                              MSG_DONTWAIT | MSG_NOSIGNAL);
    other.said += sent > 0 ? (size_t)sent : 0;
    if (other.said == other.size && !other.is_mute) {
        shutdown(other.connected, SHUT_WR);
    }
}

static void other_says(struct message message)
{
    struct codec_encoding encoding;
    assert_int_equal(codec_prepare(&message, &encoding), COLUMBA_OK);
    codec_encode(&encoding, 1, 0, other.says + other.size);
    other.size += FRAME_HEADER_BYTES + encoding.payload_bytes;
}

static void other_makes(enum columba_error error, const char *words)
{
    other.listening = shell_socket_bound(INADDR_LOOPBACK, stepped.nodes[1].port);
    other.connected = -1;
    assert_int_equal(listen(other.listening, 1), 0);
    stepped.meanwhile = other.identity != NULL ? other_answers_sealed : other_answers;
    plan_is(0, error, words);
    close(other.connected);
    close(other.listening);
    other.size = other.said = 0;
    other.is_mute = false;
    other.identity = NULL;
    other.harm = HARM_NONE;
}

#define PLAN "{\"moves\": [{\"share\": 0.125, \"bytes\": 3145728}], \"seconds\": 7}"
static const struct message welcome = {.type = MESSAGE_WELCOME,
                                       .welcome.protocol = PROTOCOL_VERSION_MAX};
static const struct message plan = {.type = MESSAGE_ADMIN_REPLY,
                                    .admin_reply.json = {(const uint8_t *)PLAN, sizeof PLAN - 1}};

static void what_is_no_node_is_not_joined(void **state)
{
    (void)state;
    stepped_configure_joining(0, 1, "");
    other_makes(ERR_DISCONNECTED, "it did not answer");
    other.is_mute = true;
    other_makes(ERR_DISCONNECTED, "it did not answer");
    other.size =
        (size_t)sprintf((char *)other.says, "HTTP/1.1 400 Bad Request\r\nServer: some\r\n");
    other_makes(ERR_MALFORMED, "the peer is not a Columba node");
    other_says((struct message){.type = MESSAGE_PING, .ping = {.token = 1}});
    other.says[other.size - 1] ^= 1;
    other_makes(ERR_MALFORMED, "the peer is not a Columba node");
    other_says((struct message){.type = MESSAGE_STATUS});
    other_makes(ERR_MALFORMED, "its handshake is not that of a node");
    other_says((struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_OVERLOADED}});
    other_makes(ERR_OVERLOADED, error_text(ERR_OVERLOADED));
    other_says(welcome);
    other_says(welcome);
    other_makes(ERR_BAD_ANSWER, "nothing would move");
    other_says(welcome);
    other_says(plan);
    other_makes(
        COLUMBA_OK,
        "nothing was changed. node0 would receive 12.5% of all data, 3.0 MiB, in about 7 s");
    other_says(welcome);
    other_says(plan);
    other.size--;
    other_makes(ERR_MALFORMED, "the peer is not a Columba node");

    /* The longest frame there may be is read, and found to mean nothing. */
    static const uint8_t zeros[FRAME_PAYLOAD_MAX_BYTES];
    shell_frame_header(other.says, MESSAGE_WELCOME, slice_of(zeros, sizeof zeros));
    other.size = FRAME_HEADER_BYTES + sizeof zeros;
    other_makes(ERR_MALFORMED, "its response is malformed");
}

static void a_node_with_an_identity_joins_nobody_without(void **state)
{
    (void)state;
    uint8_t first[sizeof other.heard];
    stepped_cluster(1, 1, "");
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped_configure_joining(2, 0, "");
    start_fails(2, ERR_CONFIGURATION, "it does not use encrypted connections");

    stepped.listed = 0;
    stepped_kill(0);
    stepped_configure_joining(0, 1, "");
    other_makes(ERR_DISCONNECTED, "the connection closed during the handshake");
    memcpy(first, other.heard, sizeof first);
    other.size = CHANNEL_HEADER_BYTES;
    memset(other.says, 0, other.size);
    other_makes(ERR_UNTRUSTED, "it does not use encrypted connections");
    assert_memory_not_equal(first, other.heard, sizeof first);        /* no key is used twice */
    other.size = 4 * CHANNEL_RECORD_MAX_BYTES + CHANNEL_HEADER_BYTES; /* a record that long */
    memset(other.says, 0xff, other.size);
    other_makes(ERR_UNTRUSTED, "it does not use encrypted connections");
}

static void a_node_believes_only_a_node_of_its_cluster_and_only_what_that_has_said(void **state)
{
    (void)state;
    const struct identity cluster = trust_cluster(1), another = trust_cluster(2);
    const struct identity node =
        trust_somebody(&cluster, CERTIFICATE_NODE, "node1", (uint64_t)time(NULL) * 1000 + 3600000);
    const struct {
        struct identity identity;
        unsigned harm;
        enum columba_error error;
        const char *words;
    } cases[] = {
        {node, HARM_NONE, COLUMBA_OK, "would receive 12.5%"},
        {trust_somebody(&cluster, CERTIFICATE_USER, "node1", 0), HARM_NONE, ERR_UNTRUSTED,
         "the peer is not a node: it has no node certificate"},
        {sealed_tester(), HARM_NONE, ERR_UNTRUSTED, "it has no node certificate"},
        {trust_anybody(&cluster), HARM_NONE, ERR_UNTRUSTED, "it has no node certificate"},
        {trust_somebody(&cluster, CERTIFICATE_NODE, "node1", UINT64_C(1600000000000)), HARM_NONE,
         ERR_UNTRUSTED, certificate_flaw_text(CERTIFICATE_EXPIRED)},
        {trust_somebody(&another, CERTIFICATE_NODE, "node1", 0), HARM_NONE, ERR_UNTRUSTED,
         "authentication failed"},
        {node, HARM_GREETING_CUT, ERR_UNTRUSTED, "it does not use encrypted connections"},
        {node, HARM_RECORD_CUT, ERR_DISCONNECTED, "it did not answer"},
        {node, HARM_RECORD_ALTERED, ERR_DISCONNECTED, "it did not answer"},
    };
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped_configure_joining(0, 1, "");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        other.identity = &cases[i].identity;
        other.harm = cases[i].harm;
        other_says(welcome);
        other_says(plan);
        other_makes(cases[i].error, cases[i].words);
    }
    plan_is(0, ERR_NO_NODE, "Connection refused");
    assert_int_equal(unlink(stepped.nodes[0].config.identity), 0);
    plan_is(0, ERR_CONFIGURATION, "node0.identity");
    start_fails(0, ERR_CONFIGURATION, "node0.identity");
}

/* Once: afterwards nobody is there. */
static void other_answers_and_goes(void)
{
    other_answers();
    stepped.meanwhile = NULL;
    close(other.listening);
}

static void a_node_does_not_start_by_an_answer_without_a_ring(void **state)
{
    (void)state;
    stepped_configure_joining(0, 1, "");
    other.listening = shell_socket_bound(INADDR_LOOPBACK, stepped.nodes[1].port);
    other.connected = -1;
    assert_int_equal(listen(other.listening, 1), 0);
    setsockopt(other.listening, SOL_SOCKET, SO_SNDTIMEO, &(struct timeval){1, 0},
               sizeof(struct timeval));
    other_says(welcome);
    other_says(plan);
    stepped.meanwhile = other_answers_and_goes;
    start_fails(0, ERR_NO_NODE, "Connection refused");
    close(other.connected);
    other.size = other.said = 0;
    assert_int_equal(logged(0, "its response contains no topology; trying again for a minute"), 1);
    assert_int_equal(logged(0, "Connection refused; trying again"), 1);
}

static void a_refusal_for_good_is_not_taken_to_the_next_contact(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    const unsigned there = stepped.nodes[0].port, nobody = stepped.nodes[4].port;
    stepped_configure(1, text_of("join: \"127.0.0.1:%u 127.0.0.1:%u\"", there, nobody));
    stepped.nodes[1].config.cluster_name = "best";
    const uint64_t begun_ms = stepped_now_ms();
    start_fails(
        1, ERR_CONFIGURATION,
        text_of("cannot join the cluster of 127.0.0.1:%u: the contacted node belongs", there));
    assert_int_equal(stepped_now_ms(), begun_ms);
    stepped.nodes[1].config.join = ", ";
    plan_is(1, ERR_CONFIGURATION, "join names no address");
    stepped.nodes[1].config.join = "127.0.0.1:x";
    plan_is(1, ERR_CONFIGURATION, "join: \"127.0.0.1:x\" is not an address and port");

    /* Only of who takes a place can data be given up. */
    stepped_configure_joining(1, 0, "datacenter: far");
    stepped.nodes[1].accepts_loss = true;
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    expect(1, "status",
           "{'nodes': [{'joining': false}, {'name': 'node1', 'datacenter': 'far', 'rack': 'r1',"
           " 'tokens': 4, 'joining': true, 'rebuilding': false}]}");
    await_rest(0, 3);
    expect(0, text_of("topology join node1 127.0.0.1 %u far r1 4", stepped.nodes[1].port),
           "INVALID: node \"node1\" is part of the cluster already");
}

static void contact_dies(void)
{
    if (logged(2, "until the cluster accepts it") > 0) {
        stepped.meanwhile = NULL;
        stepped_kill(0);
    }
}

static void a_node_does_not_wait_for_its_turn_at_one_that_has_died(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    expect(0, "topology join node1 127.0.0.1 9 dc1 r1 4", "{'version': 2}");
    await(0, "topology", "{'version': 2}");
    stepped_configure_joining(2, 0, "");
    stepped.meanwhile = contact_dies;
    start_fails(2, ERR_NO_NODE, "Connection refused");
}

static void a_ring_that_is_longer_than_a_record_is_received(void **state)
{
    (void)state;
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped.tokens = TOKENS_PER_NODE_MAX;
    stepped_cluster(4, 1, "");
    stepped_configure_joining(4, 0, "");
    assert_int_equal(stepped_start(4), COLUMBA_OK);
    assert_true(2 * stepped.nodes[4].node->ring.record.document.size > CHANNEL_RECORD_MAX_BYTES);
}

static void a_node_without_standard_input_asks_all_the_same(void **state)
{
    (void)state;
    char text[CONFIG_PROBLEM_BYTES];
    stepped_configure_joining(0, 1, "");
    const int input = dup(STDIN_FILENO);
    close(STDIN_FILENO);
    const enum columba_error error = ring_join_plan(&stepped.nodes[0].config, false, text);
    dup2(input, STDIN_FILENO);
    close(input);
    assert_int_equal(error, ERR_NO_NODE);
}

static void without_memory_a_node_asks_nobody_and_says_so(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    stepped_configure_joining(1, 0, "");
    for (unsigned k = 1; k <= 2; k++) { /* the node itself, and the room for answers */
        stepped.failing_allocation = k;
        start_fails(1, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    expect(0, "topology", "{'version': 1, 'waits_for': null}");
}

static void a_refusal_for_good_is_told_though_an_earlier_contact_said_to_wait(void **state)
{
    (void)state;
    setenv("COLUMBA_TEST_SEALED", "1", 1); /* each contact has a channel of its own */
    stepped_cluster(1, 1, "");
    expect(0, "topology join node3 127.0.0.1 9 dc1 r1 4", "{'version': 2}");
    await_version(0, 2);
    stepped_configure(1, "");
    stepped.nodes[1].config.cluster_name = "best";
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    stepped_configure(2, text_of("join: \"127.0.0.1:%u,127.0.0.1:%u\"", stepped.nodes[0].port,
                                 stepped.nodes[1].port));
    plan_is(2, ERR_WRONG_CLUSTER,
            text_of(":%u: the contacted node belongs to the cluster best", stepped.nodes[1].port));
}

static void no_place_is_taken_of_a_node_that_is_only_suspected(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    stepped.nodes[2].is_frozen = true;
    await(0, "status", "{'nodes': [{}, {}, {'state': 'suspect'}]}");
    for (unsigned i = 2; i <= 3; i++) { /* neither by itself */
        expect(
            0,
            text_of("topology join node%u 127.0.0.1 %u dc1 r2 4 node2", i, stepped.nodes[i].port),
            "UNAVAILABLE: it is not known yet whether the node is down");
    }
    await_down(2); /* its connection is still there */
    expect(0, "topology", "{'nodes': ['among', {'name': 'node2', 'there': false}]}");
}

static void a_node_that_has_joined_and_lost_its_data_asks_for_its_own_place(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    stepped_configure_joining(2, 0, "");
    assert_int_equal(stepped_start(2), COLUMBA_OK);
    await_rest(0, 3);
    stepped_stop(2);
    stepped_wipe(2);
    stepped.nodes[2].rebuilds = true;
    assert_int_equal(stepped_start(2), COLUMBA_OK);
    expect(2, "topology", "{'version': 3}");
}

static void the_last_contact_of_the_longest_list_is_asked_for_the_most_tokens(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    stepped_configure(1, text_of("num_tokens: 256\njoin: \"%1024s\"",
                                 text_of("127.0.0.1:%u", stepped.nodes[0].port)));
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    expect(1, "status", "{'nodes': [{}, {'tokens': 256}]}");
}

static void a_long_refusal_is_told_whole_and_a_great_plan_too(void **state)
{
    (void)state;
    static const char great[] =
        "{\"moves\": [{\"share\": 1, \"bytes\": 6442450944}], \"seconds\": 70000}";
    const char *why = strdupa(text_of("%0400d", 1));
    stepped_configure_joining(0, 1, "");
    other_says((struct message){MESSAGE_STATUS,
                                .status = {.error = ERR_INVALID, .text = slice_of_text(why)}});
    other_makes(ERR_INVALID, why);
    other_says(welcome);
    other_says((struct message){MESSAGE_ADMIN_REPLY, .admin_reply.json = slice_of_text(great)});
    other_makes(COLUMBA_OK, "100.0% of all data, 6144.0 MiB, in about 70000 s");
}

static void no_node_is_taken_in_at_an_address_at_which_nobody_can_call_it(void **state)
{
    (void)state;
    static const char *const hosts[] = {"0.0.0.0",     "::",    "node1..example",
                                        "127.0.0.1:9", "[::1]", "1.2.3"};
    stepped_cluster(1, 1, "");
    for (size_t i = 0; i < sizeof hosts / sizeof *hosts; i++) {
        expect(0, text_of("topology join node1 %s 9 dc1 r1 4", hosts[i]),
               "INVALID: a joining node needs an IP address that other nodes can reach");
    }
    expect(0, "topology", "{'version': 1, 'waits_for': null}");
}

int test_stepped_joins(void)
{
    const struct CMUnitTest tests[] = {
        STEPPED_TEST(a_node_joins_through_whoever_can_be_reached),
        STEPPED_TEST(a_node_with_an_identity_joins_likewise),
        STEPPED_TEST(a_node_waits_for_its_turn_however_long_that_takes),
        STEPPED_TEST(a_join_is_taken_back_without_the_node_that_was_to_join),
        STEPPED_TEST(the_only_node_takes_a_join_back_alone),
        STEPPED_TEST(a_node_takes_the_place_of_one_that_is_gone),
        STEPPED_TEST(the_last_copy_is_given_up_only_on_purpose),
        STEPPED_TEST(where_nobody_answers_a_node_tries_for_a_minute),
        STEPPED_TEST(who_only_joins_may_not_administer),
        STEPPED_TEST(what_is_no_node_is_not_joined),
        STEPPED_TEST(a_node_with_an_identity_joins_nobody_without),
        STEPPED_TEST(a_node_believes_only_a_node_of_its_cluster_and_only_what_that_has_said),
        STEPPED_TEST(a_node_does_not_start_by_an_answer_without_a_ring),
        STEPPED_TEST(a_refusal_for_good_is_not_taken_to_the_next_contact),
        STEPPED_TEST(a_node_does_not_wait_for_its_turn_at_one_that_has_died),
        STEPPED_TEST(a_ring_that_is_longer_than_a_record_is_received),
        STEPPED_TEST(a_node_without_standard_input_asks_all_the_same),
        STEPPED_TEST(without_memory_a_node_asks_nobody_and_says_so),
        STEPPED_TEST(a_refusal_for_good_is_told_though_an_earlier_contact_said_to_wait),
        STEPPED_TEST(no_place_is_taken_of_a_node_that_is_only_suspected),
        STEPPED_TEST(a_node_that_has_joined_and_lost_its_data_asks_for_its_own_place),
        STEPPED_TEST(the_last_contact_of_the_longest_list_is_asked_for_the_most_tokens),
        STEPPED_TEST(a_long_refusal_is_told_whole_and_a_great_plan_too),
        STEPPED_TEST(no_node_is_taken_in_at_an_address_at_which_nobody_can_call_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
