/* Which nodes a client finds, whom it believes, and how it comes back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "client/core/internal.h"
#include "client_world.h"

static struct world world;
static struct id conversation = {{7}};

/* --- connecting ------------------------------------------------------------------------------ */

static void the_first_contact_is_enough(void **state)
{
    (void)state;
    world_start(&world, 3, 1);
    assert_false(client_is_ready(world.client));
    struct client_request request = world_send_request(&conversation);
    client_submit(world.client, &request);
    world_run_until(&world, 1);
    assert_int_equal(request.error.code, COLUMBA_OK);
    assert_int_equal(world.last_answer, MESSAGE_STATUS);
    assert_true(client_is_ready(world.client));
    assert_int_equal(client_fanout_members_max(world.client), 1024);
    assert_non_null(strstr(world.news, "up 10.0.0.1:7411\n"));
    world_end(&world);
}

static void a_refusing_contact_is_passed_over_at_once(void **state)
{
    (void)state;
    world_start(&world, 3, 3);
    world.nodes[0].refuses = true;
    world.nodes[1].refuses = true;
    struct client_request request = world_send_request(&conversation);
    client_submit(world.client, &request);
    world_run(&world, 1);
    assert_int_equal(world.completed, 1);
    assert_int_equal(request.error.code, COLUMBA_OK);
    world_end(&world);
}

static void a_contact_that_hangs_is_not_waited_for(void **state)
{
    (void)state;
    world_start(&world, 3, 2);
    world.nodes[0].is_mute = true;
    struct client_request request = world_send_request(&conversation);
    client_submit(world.client, &request);
    world_run(&world, 400);
    assert_int_equal(request.error.code, COLUMBA_OK);
    assert_int_equal(world.completed, 1);
    world_end(&world);
}

static void a_rejected_identity_is_untrusted_until_it_is_renewed(void **state)
{
    (void)state;
    world_warm(&world, 3);
    for (unsigned i = 0; i < 3; i++) {
        world.nodes[i].greeting =
            (struct message){.type = MESSAGE_STATUS, .status.error = ERR_UNTRUSTED};
        world_cut(&world, i);
    }
    struct client_request request = world_send_request(&conversation);
    assert_int_equal(world_do(&world, &request), ERR_UNTRUSTED);
    world_run(&world, 10000);
    for (unsigned i = 0; i < 3; i++) {
        world.nodes[i].greeting.type = 0;
    }
    const uint64_t renewed_ms = world.now_ms;
    client_reconnect(world.client, "renewed");
    assert_int_equal(world_do(&world, &request), COLUMBA_OK);
    assert_in_range(world.now_ms, renewed_ms, renewed_ms + RECONNECT_MIN_MS);
    client_reconnect(world.client, "renewed");
    assert_false(client_is_connected(world.client));
    assert_int_equal(world_do(&world, &request), COLUMBA_OK);
    world_end(&world);
}

/* Replicas of the conversation below are the last three of five nodes. */
static bool answers_as_a_replica(struct world *at, unsigned node, const struct message *request,
                                 struct message *out_answer)
{
    *out_answer = (struct message){.type = MESSAGE_STATUS,
                                   .status.error = node < 2 ? ERR_NOT_A_REPLICA : COLUMBA_OK};
    return node >= 2 ? world_answers_well(at, node, request, out_answer) : true;
}

static struct id conversation_of_the_last_three(void)
{
    struct id some = {{0}};
    uint64_t token;
    do {
        some.bytes[0]++;
        token = token_of_partition(PARTITION_CONVERSATION, &some);
    } while (token <= UINT64_MAX / 5 || token > UINT64_MAX / 5 * 2);
    return some;
}

/* Whoever is connected is no replica, and the first that is one is gone. */
static void a_dead_replica_is_passed_over_for_the_next(void **state)
{
    (void)state;
    const struct id some = conversation_of_the_last_three();
    world_start(&world, 5, 1);
    for (unsigned i = 0; i < 5; i++) {
        world.nodes[i].answer = answers_as_a_replica;
    }
    world.nodes[2].refuses = true;
    struct client_request request = world_send_request(&some);
    client_submit(world.client, &request);
    world_run(&world, 2000);
    assert_int_equal(world.completed, 1);
    assert_int_equal(request.error.code, COLUMBA_OK);
    assert_int_equal(world.nodes[3].asked, 1);
    world_end(&world);
}

/* That of whoever was reached first. */
static void a_client_stays_in_its_data_centre_as_long_as_it_can(void **state)
{
    (void)state;
    world_start(&world, 4, 1);
    world.has_centres = true;
    for (unsigned i = 0; i < 20; i++) {
        struct id some = {{(uint8_t)i, 9}};
        struct client_request request = world_send_request(&some);
        client_submit(world.client, &request);
        world_run_until(&world, i + 1);
    }
    assert_int_equal(world.nodes[0].asked + world.nodes[1].asked, 20);
    assert_true(world.nodes[1].asked > 0);
    for (unsigned i = 0; i < 2; i++) {
        world.nodes[i].refuses = true;
        world_cut(&world, i);
    }
    struct client_request request = world_send_request(&conversation);
    client_submit(world.client, &request);
    world_run(&world, 2000);
    assert_int_equal(world.completed, 21);
    assert_int_equal(request.error.code, COLUMBA_OK);
    assert_int_equal(world.nodes[2].asked + world.nodes[3].asked, 1);
    world_end(&world);
}

static void with_no_node_a_request_ends_soon_and_names_them_all(void **state)
{
    (void)state;
    world_start(&world, 3, 3);
    for (unsigned i = 0; i < 3; i++) {
        world.nodes[i].refuses = true;
    }
    struct client_request request = world_send_request(&conversation);
    client_submit(world.client, &request);
    world_run_until(&world, 1);
    assert_true(world.now_ms < 1000);
    assert_int_equal(request.error.code, ERR_NO_NODE);
    assert_string_equal(request.error.text, "10.0.0.1:7411: connection refused; "
                                            "10.0.0.2:7411: connection refused; "
                                            "10.0.0.3:7411: connection refused");
    assert_false(request.error.outcome_unknown);
    world_end(&world);
}

static void a_cluster_that_comes_later_is_found(void **state)
{
    (void)state;
    world_start(&world, 3, 3);
    for (unsigned i = 0; i < 3; i++) {
        world.nodes[i].refuses = true;
    }
    struct client_request request = world_send_request(&conversation);
    client_submit(world.client, &request);
    world_run_until(&world, 1);
    for (unsigned i = 0; i < 3; i++) {
        world.nodes[i].refuses = false;
    }
    struct client_request again = world_send_request(&conversation);
    client_submit(world.client, &again);
    world_run(&world, 3000);
    assert_int_equal(world.completed, 2);
    assert_int_equal(again.error.code, COLUMBA_OK);
    world_end(&world);
}

static void reconnects_back_off_with_jitter(void **state)
{
    (void)state;
    world_start(&world, 1, 1);
    world.nodes[0].refuses = true;
    struct client_request request = world_send_request(&conversation);
    client_submit(world.client, &request);
    world_run(&world, 30000);
    assert_in_range(world.connect_count, 12, 30);
    world_run(&world, 100000); /* more failures than a number has bits */
    uint64_t late_ms =
        world.connect_at_ms[world.connect_count - 1] - world.connect_at_ms[world.connect_count - 2];
    uint64_t early_ms = world.connect_at_ms[1] - world.connect_at_ms[0];
    assert_in_range(early_ms, 20, 60);
    assert_in_range(late_ms, 900, 2100);
    world_end(&world);
}

static void an_address_and_a_name_of_one_node_are_one_node(void **state)
{
    (void)state;
    const struct client_contact contacts[] = {{world_text("first.example"), CLIENT_PORT_DEFAULT}};
    world_init(&world, 3);
    struct client_config config = world_config(contacts, 1);
    world.client = client_create(memory_system(), &config);
    world_tell_time(&world);
    for (unsigned i = 0; i < 50; i++) {
        struct id some = {{(uint8_t)i, 1}};
        struct client_request request = world_send_request(&some);
        client_submit(world.client, &request);
        world_run_until(&world, i + 1);
    }
    assert_int_equal(world.nodes[0].connects, 1);
    assert_int_equal(world.nodes[1].connects, 1);
    uint32_t node;
    assert_true(client_node_find(world.client, world_text("node1"), &node));
    assert_true(client_node_is_connected(world.client, node));
    assert_true(client_node_find(world.client, world_text("10.0.0.2"), &node));
    assert_true(client_node_find(world.client, world_text("10.0.0.2:7411"), &node));
    assert_false(client_node_find(world.client, world_text("node9"), &node));
    world_end(&world);
}

/* --- who may be talked to -------------------------------------------------------------------- */

static void a_node_of_another_protocol_version_is_named(void **state)
{
    (void)state;
    world_start(&world, 1, 1);
    world.nodes[0].greeting =
        (struct message){.type = MESSAGE_STATUS,
                         .status = {.error = ERR_PROTOCOL_VERSION,
                                    .text = world_text("this node speaks versions 2 to 3")}};
    struct client_request request = world_send_request(&conversation);
    client_submit(world.client, &request);
    world_run_until(&world, 1);
    assert_int_equal(request.error.code, ERR_PROTOCOL_VERSION);
    assert_non_null(strstr(request.error.text, "this node speaks versions 2 to 3"));
    assert_non_null(strstr(request.error.text, "10.0.0.1:7411"));
    world_end(&world);
}

static void a_version_that_was_not_offered_is_refused(void **state)
{
    (void)state;
    world_start(&world, 1, 1);
    world.nodes[0].greeting = world_welcome(&world, 0);
    world.nodes[0].greeting.welcome.protocol = PROTOCOL_VERSION_MAX + 1;
    struct client_request request = world_send_request(&conversation);
    client_submit(world.client, &request);
    world_run_until(&world, 1);
    assert_int_equal(request.error.code, ERR_PROTOCOL_VERSION);
    world_end(&world);
}

static void another_cluster_is_refused(void **state)
{
    (void)state;
    const struct client_contact contacts[] = {{world_text("10.0.0.1"), CLIENT_PORT_DEFAULT}};
    const char *const names[] = {"production", "tes", "tests"};
    for (size_t i = 0; i < 3; i++) {
        world_init(&world, 1);
        struct client_config config = world_config(contacts, 1);
        config.cluster_name = world_text(names[i]);
        world.client = client_create(memory_system(), &config);
        world_tell_time(&world);
        struct client_request request = world_send_request(&conversation);
        client_submit(world.client, &request);
        world_run_until(&world, 1);
        assert_int_equal(request.error.code, ERR_WRONG_CLUSTER);
        assert_true(i > 0 || strstr(request.error.text, "\"test\", not to \"production\"") != NULL);
        world_end(&world);
    }
}

static void a_senseless_cluster_is_refused(void **state)
{
    (void)state;
    world_start(&world, 2, 1);
    world.nodes[0].greeting = world_welcome(&world, 0);
    world.nodes[0].greeting.welcome.node_count = 0;
    struct client_request request = world_send_request(&conversation);
    client_submit(world.client, &request);
    world_run_until(&world, 1);
    assert_int_equal(request.error.code, ERR_NO_NODE);
    assert_string_equal(request.error.text, "10.0.0.1:7411: cluster \"test\" has no nodes");
    world_end(&world);
}

/* Else it asks a node that has to ask another one. */
static void the_replica_at_home_is_found_behind_those_elsewhere(void **state)
{
    (void)state;
    world_start(&world, 4, 1);
    world.has_centres = true;
    for (unsigned i = 0; i < 60; i++) {
        struct id some = {{(uint8_t)i, 9}};
        struct client_request request = world_send_request(&some);
        client_submit(world.client, &request);
        world_run_until(&world, i + 1);
        /* The ring has the nodes in their order, a quarter each; the first two are at home. */
        const uint64_t token = token_of_partition(PARTITION_CONVERSATION, &some);
        const unsigned first = token > 0 && token <= UINT64_MAX / 4 ? 1 : 0;
        assert_true(i < 20 || world.asked[i].node == first); /* once both are connected */
    }
    world_end(&world);
}

static void an_answer_that_does_not_belong_closes_the_connection(void **state)
{
    (void)state;
    world_start(&world, 1, 1);
    struct client_request first = world_send_request(&conversation);
    client_submit(world.client, &first);
    world_run_until(&world, 1);
    world.nodes[0].is_mute = true;
    struct client_request request = world_read_request(&conversation);
    client_submit(world.client, &request);
    world_run(&world, 1);
    world.nodes[0].is_mute = false;
    struct message wrong = {.type = MESSAGE_MEMBERS};
    client_received(world.client, world.last_connection, world.last_request_id,
                    world_clock(&world, 0), &wrong);
    world_run_until(&world, 2);
    assert_int_equal(request.error.code, COLUMBA_OK);
    assert_int_equal(world.nodes[0].connects, 2);
    world_end(&world);
}

static void is_refused_for(const char *reason)
{
    char expected[256];
    assert_int_not_equal(world_reach(&world, NULL), COLUMBA_OK);
    snprintf(expected, sizeof(expected), "down 10.0.0.1:7411: %s\n", reason);
    assert_string_equal(world.news, expected); /* once, however often it is tried */
    world_end(&world);
}

static struct message *greeting_anew(void)
{
    world_start(&world, 1, 1);
    world.nodes[0].greeting = world_welcome(&world, 0);
    return &world.nodes[0].greeting;
}

static void what_is_wrong_with_a_greeting_is_told(void **state)
{
    (void)state;
    char reason[200];
    greeting_anew()->welcome.protocol = 99;
    is_refused_for("it chose protocol version 99, which was not offered");
    greeting_anew()->welcome.protocol = 0;
    is_refused_for("it chose protocol version 0, which was not offered");
    greeting_anew()->welcome.read_consistency = 99;
    is_refused_for("it has unknown default consistency levels");
    greeting_anew()->welcome.unix_ms = 0;
    is_refused_for("it reported an invalid time");
    greeting_anew()->welcome.write_consistency = 99;
    is_refused_for("it has unknown default consistency levels");
    *greeting_anew() = (struct message){.type = MESSAGE_PING};
    is_refused_for("it did not answer the handshake");
    struct message refusal = {.type = MESSAGE_STATUS, .status = {.error = ERR_FORBIDDEN}};
    *greeting_anew() = refusal;
    is_refused_for(error_text(ERR_FORBIDDEN));
    refusal.status.text = world_text("go away");
    *greeting_anew() = refusal;
    snprintf(reason, sizeof(reason), "%s: go away", error_text(ERR_FORBIDDEN));
    is_refused_for(reason);
}

static void is_told_at(uint64_t at_ms, const char *news)
{
    world_run(&world, at_ms - 1 - world.now_ms);
    assert_null(strstr(world.news, news));
    world_run(&world, 1);
    assert_non_null(strstr(world.news, news));
}

static void contacts_that_hang_are_asked_one_by_one_and_given_up_in_time(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    world_start(&world, 3, 3);
    assert_int_equal(client_next_deadline_ms(world.client), UINT64_MAX);
    world.nodes[0].hangs = world.nodes[1].hangs = world.nodes[2].hangs = true;
    world.nodes[2].is_mute = true;
    client_submit(world.client, &request);
    world_run(&world, 1000);
    assert_int_equal(world.connect_at_ms[1], BOOTSTRAP_STEP_MS);
    assert_int_equal(world.connect_at_ms[2], 2 * BOOTSTRAP_STEP_MS);
    client_connected(world.client, 2);
    is_told_at(CONNECT_TIMEOUT_MS, "10.0.0.1:7411: connection timed out");
    is_told_at(BOOTSTRAP_STEP_MS + CONNECT_TIMEOUT_MS, "10.0.0.2:7411: connection timed out");
    is_told_at(1000 + CONNECT_TIMEOUT_MS, "10.0.0.3:7411: the handshake timed out");
    world_end(&world);
}

static void silence_is_counted_from_when_it_was_noticed(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    world_warm(&world, 1);
    world.now_ms = UINT64_C(2) * SILENT_CLOSE_MS; /* too soon for a NAT to be suspected */
    world_tell_time(&world);
    world.nodes[0].is_mute = true;
    request.attempt_timeout_ms = 100;
    client_submit(world.client, &request);
    world_run(&world, SILENT_CLOSE_MS);
    assert_true(client_is_connected(world.client));
    world_run(&world, 100 + SILENT_PING_MS);
    assert_non_null(strstr(world.news, "down 10.0.0.1:7411: connected, but not responding"));
    world_end(&world);
}

static void a_connection_is_greeted_with_the_names_given_unless_it_has_closed(void **state)
{
    (void)state;
    const struct client_contact contact = {world_text("10.0.0.1"), CLIENT_PORT_DEFAULT};
    char cluster[] = "test", keyspace[] = "other";
    struct client_config config = world_config(&contact, 1);
    config.cluster_name = world_text(cluster);
    config.keyspace = world_text(keyspace);
    for (unsigned round = 0; round < 3; round++) {
        const bool has_closed = round == 2;
        config.is_administrator = round == 1;
        cluster[0] = 't';
        keyspace[0] = 'o';
        struct client_request request = world_send_request(&conversation);
        struct client_effect effect = {0};
        world_init(&world, 1);
        world_create(&world, &config);
        cluster[0] = keyspace[0] = '?'; /* they were copied */
        client_submit(world.client, &request);
        assert_true(client_effect_next(world.client, &effect));
        client_connected(world.client, effect.connection);
        if (has_closed) {
            world_close(&world, effect.connection, "reset");
        }
        assert_true(client_effect_next(world.client, &effect));
        assert_int_equal(effect.type, has_closed ? CLIENT_EFFECT_NODE_DOWN : CLIENT_EFFECT_SEND);
        if (!has_closed) {
            const struct message_hello *hello = &effect.send.message->hello;
            assert_true(hello->protocol_min == PROTOCOL_VERSION_MIN &&
                        hello->protocol_max == PROTOCOL_VERSION_MAX && hello->software.size > 0);
            assert_int_equal(hello->role,
                             config.is_administrator ? ROLE_ADMINISTRATOR : ROLE_CLIENT);
            assert_int_equal(effect.send.request_id, CONTROL_REQUEST_ID);
            assert_true(slice_equal(effect.send.message->hello.cluster_name, world_text("test")));
            assert_true(slice_equal(effect.send.message->hello.keyspace, world_text("other")));
        }
        world_end(&world);
    }
}

static void a_node_that_is_reached_gets_all_its_connections(void **state)
{
    (void)state;
    const struct client_contact contact = {world_text("10.0.0.1"), CLIENT_PORT_DEFAULT};
    struct client_config config = world_config(&contact, 1);
    config.connections_per_node = 3;
    world_init(&world, 1);
    world_create(&world, &config);
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    assert_int_equal(world.nodes[0].connects, 3);
    assert_false(client_node_is_connected(world.client, CLIENT_NODE_ANY));

    /* Requests are spread over them; one that breaks is passed over, and the node is not down. */
    struct client_request requests[6];
    unsigned used = 0;
    world.nodes[0].is_mute = true;
    for (unsigned i = 0; i < 6; i++) {
        if (i == 3) {
            world_close(&world, 1, "reset");
        }
        requests[i] = world_send_request(&conversation);
        client_submit(world.client, &requests[i]);
        world_drain(&world);
        used |= 1u << (world.last_connection + i / 3 * 4);
    }
    assert_int_equal(used, 0x57);
    assert_int_equal(world.asked_count, 7);
    assert_string_equal(world.news, "up 10.0.0.1:7411\n");
    world_end(&world);
}

static void contacts_are_many_long_or_of_version_six(void **state)
{
    (void)state;
    static char longest[CLIENT_HOST_MAX_BYTES + 1];
    struct client_contact contacts[CLIENT_CONTACTS_MAX] = {0};
    const struct client_config config = world_config(contacts, CLIENT_CONTACTS_MAX);
    uint32_t found;
    for (uint16_t i = 0; i < CLIENT_CONTACTS_MAX; i++) {
        contacts[i] = (struct client_contact){world_text("::1"), i};
    }
    memset(longest, 'h', sizeof(longest));
    contacts[0].host = slice_of(longest, sizeof(longest));
    assert_null(client_create(memory_system(), &config));
    contacts[0].host.size--;
    world_init(&world, 1);
    world_create(&world, &config);
    for (unsigned i = 1; i < CLIENT_CONTACTS_MAX; i++) {
        char name[16];
        snprintf(name, sizeof(name), "[::1]:%u", i);
        assert_true(client_node_find(world.client, world_text(name), &found) && found == i);
    }
    world_end(&world);
}

static unsigned connects_within(unsigned node, uint64_t ms)
{
    const unsigned before = world.nodes[node].connects;
    world_run(&world, ms);
    return world.nodes[node].connects - before;
}

static void whom_the_cluster_does_not_list_is_tried_only_while_nobody_else_is_there(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    world_start(&world, 3, 1);
    world.nodes[1].greeting = world_welcome(&world, 1);
    world.nodes[1].greeting.welcome.topology_version++;
    world.nodes[1].greeting.welcome.node_count--;
    world.nodes[2].refuses = true;
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    assert_int_equal(world_reach(&world, "node3"), ERR_NO_NODE);
    assert_true(connects_within(2, RECONNECT_MAX_MS) > 0);
    assert_int_equal(world_reach(&world, "node2"),
                     COLUMBA_OK); /* who knows that the third has left */
    assert_int_equal(connects_within(2, RECONNECT_MAX_MS), 0);
    assert_int_equal(connects_within(2, 2 * UNUSED_CHECK_MS), 0);
    assert_int_equal(client_next_deadline_ms(world.client), UINT64_MAX);
    world_cut(&world, 0);
    world_cut(&world, 1);
    client_submit(world.client, &request);
    assert_int_equal(connects_within(2, 1), 1);
    world_end(&world);
}

static void a_second_name_of_a_node_is_connected_only_when_it_is_asked_for(void **state)
{
    (void)state;
    const struct client_contact contacts[] = {{world_text("10.0.0.1"), CLIENT_PORT_DEFAULT},
                                              {world_text("first.example"), CLIENT_PORT_DEFAULT}};
    const struct client_config config = world_config(contacts, 2);
    world_init(&world, 1);
    world_create(&world, &config);
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    assert_int_equal(world_reach(&world, "first.example"), COLUMBA_OK);
    world_close(&world, 1, "reset");
    world_cut(&world, 0);
    assert_int_equal(connects_within(0, 2 * RECONNECT_MIN_MS), 1);
    assert_int_equal(world_reach(&world, "first.example"), COLUMBA_OK);
    world_end(&world);
}

static void the_cluster_that_was_reached_first_is_the_only_one(void **state)
{
    (void)state;
    world_start(&world, 2, 1);
    world.nodes[1].greeting = world_welcome(&world, 1);
    world.nodes[1].greeting.welcome.cluster_name = world_text("other");
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    assert_int_equal(world_reach(&world, "node2"), ERR_WRONG_CLUSTER);
    world_end(&world);
}

static void a_cluster_that_has_gone_is_not_waited_for(void **state)
{
    (void)state;
    world_start(&world, 2, 2);
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    world.nodes[0].refuses = world.nodes[1].refuses = true;
    world_cut(&world, 0);
    assert_false(client_is_connected(world.client));
    assert_int_equal(world_reach(&world, NULL), ERR_NO_NODE);
    assert_true(world.now_ms < 1000);
    world_end(&world);
}

static void a_wrong_answer_is_named(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    world_warm(&world, 1);
    request.message.type = MESSAGE_MEMBERS_READ;
    request.not_idempotent = true;
    assert_int_equal(world_do(&world, &request), ERR_DISCONNECTED);
    assert_non_null(strstr(request.error.text, ": it answered with a message that does not"));
    world_end(&world);
}

static void a_pause_is_between_half_of_its_time_and_all_of_it(void **state)
{
    (void)state;
    unsigned seen = 0;
    world_start(&world, 1, 1);
    for (unsigned i = 0; i < 100; i++) {
        seen |= 1u << client_jitter(world.client, 4);
    }
    assert_int_equal(seen, 1u << 2 | 1u << 3 | 1u << 4);
    world_end(&world);
}

static void a_keyspace_that_is_not_there_is_the_error_and_only_who_was_tried_is_named(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    uint32_t found;
    *greeting_anew() =
        (struct message){.type = MESSAGE_STATUS, .status.error = ERR_UNKNOWN_KEYSPACE};
    assert_int_equal(world_reach(&world, NULL), ERR_UNKNOWN_KEYSPACE);
    assert_false(client_node_find(world.client, world_text("node1"), &found));
    assert_int_equal(client_cluster_name(world.client).size, 0);
    world.nodes[0].greeting.type = 0;
    world_run(&world, RECONNECT_MAX_MS);
    assert_true(slice_equal(client_cluster_name(world.client), world_text("test")));
    world_end(&world);

    world_start(&world, 2, 2);
    world.nodes[0].hangs = true;
    request.timeout_ms = BOOTSTRAP_STEP_MS - 1;
    assert_int_equal(world_do(&world, &request), ERR_NO_NODE);
    assert_string_equal(request.error.text, "10.0.0.1:7411: not connected yet");
    world_end(&world);
}

static void what_is_told_of_a_connection_out_of_its_turn_changes_nothing(void **state)
{
    (void)state;
    world_warm(&world, 1);
    client_connected(world.client, 0);
    world_cut(&world, 0);
    world_drain(&world);
    const uint64_t due_ms = connection_of(world.client, 0)->due_ms,
                   ahead = world_clock(&world, 0) + (500u << 16);
    const struct message welcome = world_welcome(&world, 0);
    client_closed(world.client, 0, ERR_DISCONNECTED, "once more");
    client_connected(world.client, 0);
    client_received(world.client, 0, CONTROL_REQUEST_ID, ahead, &welcome);
    assert_false(client_effect_next(world.client, &(struct client_effect){0}));
    assert_true(connection_of(world.client, 0)->due_ms == due_ms &&
                client_clock(world.client) < ahead);
    world_end(&world);
}

static void a_node_that_is_back_begins_with_a_clean_record(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    world_warm(&world, 2);
    world_do(&world, &request);
    const unsigned first = world.asked[0].node;
    world.nodes[first].is_mute = true;
    world_do(&world, &request);
    world_run(&world, 2 * SILENT_CLOSE_MS);
    world.nodes[first].is_mute = false;
    world_run(&world, CONNECT_TIMEOUT_MS + RECONNECT_MAX_MS);
    world_do(&world, &request);
    assert_int_equal(world.asked[world.asked_count - 1].node, first);
    world.news[0] = '\0';
    world_cut(&world, first);
    assert_int_equal(connects_within(first, RECONNECT_MIN_MS), 1);
    assert_non_null(strstr(world.news, "by peer\nup "));
    world_end(&world);
}

static void a_node_that_says_anything_is_not_silent_and_is_asked_for_no_sign_of_life(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    request.not_idempotent = true;
    request.attempt_timeout_ms = 100;
    for (uint64_t heard_ms = 50; heard_ms < 1000; heard_ms += 500) {
        world_warm(&world, 1);
        world.nodes[0].is_mute = true;
        client_submit(world.client, &request);
        world_run(&world, heard_ms);
        assert_int_equal(world.last_request_id == CONTROL_REQUEST_ID, heard_ms > 100);
        world.last_request_id = 0;
        client_received(world.client, 0, CONTROL_REQUEST_ID, world_clock(&world, 0),
                        &(struct message){.type = MESSAGE_PING});
        world_run(&world, 2 * SILENT_CLOSE_MS);
        assert_true(world.last_request_id == 0 && world.nodes[0].connects == 1);
        world_end(&world);
    }
}

static bool answers_only_pings(struct world *at, unsigned node, const struct message *request,
                               struct message *out_answer)
{
    return request->type == MESSAGE_PING && world_answers_well(at, node, request, out_answer);
}

static void a_longer_heartbeat_leaves_a_frozen_node_later(void **state)
{
    (void)state;
    const struct client_contact contact = {world_text(world_address(0)), CLIENT_PORT_DEFAULT};
    struct client_config config = world_config(&contact, 1);
    struct client_request poll = world_read_request(&conversation);
    poll.waits = true;
    poll.timeout_ms = poll.attempt_timeout_ms = 20000;
    config.heartbeat_ms = 4000;
    world_init(&world, 3);
    world_create(&world, &config);
    for (unsigned i = 0; i < 3; i++) {
        world.nodes[i].answer = answers_only_pings;
    }
    client_submit(world.client, &poll);
    world_run(&world, 100);
    world.nodes[world.asked[0].node].is_mute = true;
    world_run(&world, 7800);
    assert_int_equal(world.asked_count, 1);
    world_run(&world, 700);
    assert_int_equal(world.asked_count, 2);
    client_cancel(world.client, &poll);
    world_end(&world);
}

static void a_long_poll_stays_with_a_quiet_node_and_leaves_a_frozen_one(void **state)
{
    (void)state;
    for (uint64_t quiet_ms = 10; quiet_ms < 9000; quiet_ms += 430) {
        struct client_request poll = world_read_request(&conversation);
        poll.waits = true;
        poll.timeout_ms = poll.attempt_timeout_ms = 20000;
        world_start(&world, 3, 1);
        for (unsigned i = 0; i < 3; i++) {
            world.nodes[i].answer = answers_only_pings;
        }
        client_submit(world.client, &poll);
        world_run(&world, quiet_ms);
        assert_int_equal(world.asked_count, 1);
        world.nodes[world.asked[0].node].is_mute = true;
        world_run(&world, 3010);
        assert_int_equal(world.asked_count, 2);
        assert_int_not_equal(world.asked[1].node, world.asked[0].node);
        client_cancel(world.client, &poll);
        world_end(&world);
    }
}

static void a_second_name_of_a_node_gets_no_request_no_vote_and_no_blame(void **state)
{
    (void)state;
    const struct client_contact contacts[] = {{world_text("10.0.0.1"), CLIENT_PORT_DEFAULT},
                                              {world_text("first.example"), CLIENT_PORT_DEFAULT}};
    const struct client_config config = world_config(contacts, 2);
    struct client_request ping = {.node = CLIENT_NODE_ANY, .message.type = MESSAGE_PING};
    world_init(&world, 2);
    world_create(&world, &config);
    world.nodes[0].clock_ms = 3600000;
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    assert_int_equal(world_reach(&world, "first.example"), COLUMBA_OK);
    assert_int_equal(world_reach(&world, "node2"), COLUMBA_OK);
    assert_int_equal(client_unix_ms(world.client), world_unix_ms(&world, 1));
    for (unsigned i = 0; i < 3; i++) {
        world_do(&world, &ping);
        assert_int_not_equal(world.last_connection, 1);
    }
    world.nodes[0].refuses = world.nodes[1].refuses = true;
    world_close(&world, 1, "reset");
    world_close(&world, 0, "reset");
    world_cut(&world, 1);
    assert_int_equal(world_do(&world, &ping), ERR_NO_NODE);
    assert_true(world.now_ms < 1000 && strstr(ping.error.text, "example") == NULL);
    world_end(&world);
}

static void a_second_name_that_is_connected_takes_over_from_a_first_that_is_dead(void **state)
{
    (void)state;
    const struct client_contact contacts[] = {{world_text("10.0.0.1"), CLIENT_PORT_DEFAULT},
                                              {world_text("first.example"), CLIENT_PORT_DEFAULT}};
    const struct client_config config = world_config(contacts, 2);
    for (unsigned dies_before = 0; dies_before <= 1; dies_before++) {
        struct client_request request = world_send_request(&conversation);
        world_init(&world, 1);
        world_create(&world, &config);
        assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
        if (dies_before) {
            world_close(&world, 0, "reset");
        }
        assert_int_equal(world_reach(&world, "first.example"), COLUMBA_OK);
        world.nodes[0].refuses = true;
        world_close(&world, 0, "reset");
        assert_int_equal(world_do(&world, &request), COLUMBA_OK);
        assert_int_equal(world_reach(&world, "node1"), COLUMBA_OK);
        world_end(&world);
    }
}

static void of_two_names_of_a_node_the_one_that_is_connected_stays(void **state)
{
    (void)state;
    const struct client_contact contacts[] = {{world_text("10.0.0.1"), CLIENT_PORT_DEFAULT},
                                              {world_text("first.example"), 99}};
    const struct client_config config = world_config(contacts, 2);
    uint32_t found;
    world_init(&world, 1);
    world_create(&world, &config);
    assert_int_equal(world_reach(&world, "first.example"),
                     ERR_NOT_FOUND); /* that is another port */
    assert_int_equal(world_reach(&world, "first.example:99"), COLUMBA_OK);
    assert_int_equal(world_reach(&world, "10.0.0.1"), COLUMBA_OK);
    assert_true(client_node_find(world.client, world_text("node1"), &found) && found == 1);
    world_end(&world);
}

static void a_sentence_that_does_not_fit_is_cut_between_characters(void **state)
{
    (void)state;
    char bytes[22];
    struct text text = text_into(bytes, sizeof(bytes));
    text_add_number(&text, UINT64_MAX);
    text_add_foreign(&text, world_text("üx"));
    assert_string_equal(bytes, "18446744073709551615");
    text_add(&text, "ab");
    assert_string_equal(bytes + 20, "a");
    text = text_into(bytes, 6);
    text_add_foreign(&text, world_text("\x7f\x1f üx"));
    assert_string_equal(bytes, "?? ü");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_contact_is_enough),
        cmocka_unit_test(a_refusing_contact_is_passed_over_at_once),
        cmocka_unit_test(a_contact_that_hangs_is_not_waited_for),
        cmocka_unit_test(a_rejected_identity_is_untrusted_until_it_is_renewed),
        cmocka_unit_test(a_dead_replica_is_passed_over_for_the_next),
        cmocka_unit_test(a_client_stays_in_its_data_centre_as_long_as_it_can),
        cmocka_unit_test(with_no_node_a_request_ends_soon_and_names_them_all),
        cmocka_unit_test(a_cluster_that_comes_later_is_found),
        cmocka_unit_test(reconnects_back_off_with_jitter),
        cmocka_unit_test(an_address_and_a_name_of_one_node_are_one_node),
        cmocka_unit_test(a_node_of_another_protocol_version_is_named),
        cmocka_unit_test(a_version_that_was_not_offered_is_refused),
        cmocka_unit_test(another_cluster_is_refused),
        cmocka_unit_test(a_senseless_cluster_is_refused),
        cmocka_unit_test(the_replica_at_home_is_found_behind_those_elsewhere),
        cmocka_unit_test(an_answer_that_does_not_belong_closes_the_connection),
        cmocka_unit_test(what_is_wrong_with_a_greeting_is_told),
        cmocka_unit_test(contacts_that_hang_are_asked_one_by_one_and_given_up_in_time),
        cmocka_unit_test(silence_is_counted_from_when_it_was_noticed),
        cmocka_unit_test(a_connection_is_greeted_with_the_names_given_unless_it_has_closed),
        cmocka_unit_test(a_node_that_is_reached_gets_all_its_connections),
        cmocka_unit_test(contacts_are_many_long_or_of_version_six),
        cmocka_unit_test(whom_the_cluster_does_not_list_is_tried_only_while_nobody_else_is_there),
        cmocka_unit_test(a_second_name_of_a_node_is_connected_only_when_it_is_asked_for),
        cmocka_unit_test(the_cluster_that_was_reached_first_is_the_only_one),
        cmocka_unit_test(a_cluster_that_has_gone_is_not_waited_for),
        cmocka_unit_test(a_wrong_answer_is_named),
        cmocka_unit_test(a_pause_is_between_half_of_its_time_and_all_of_it),
        cmocka_unit_test(a_keyspace_that_is_not_there_is_the_error_and_only_who_was_tried_is_named),
        cmocka_unit_test(what_is_told_of_a_connection_out_of_its_turn_changes_nothing),
        cmocka_unit_test(a_node_that_is_back_begins_with_a_clean_record),
        cmocka_unit_test(a_node_that_says_anything_is_not_silent_and_is_asked_for_no_sign_of_life),
        cmocka_unit_test(a_longer_heartbeat_leaves_a_frozen_node_later),
        cmocka_unit_test(a_long_poll_stays_with_a_quiet_node_and_leaves_a_frozen_one),
        cmocka_unit_test(a_second_name_of_a_node_gets_no_request_no_vote_and_no_blame),
        cmocka_unit_test(a_second_name_that_is_connected_takes_over_from_a_first_that_is_dead),
        cmocka_unit_test(of_two_names_of_a_node_the_one_that_is_connected_stays),
        cmocka_unit_test(a_sentence_that_does_not_fit_is_cut_between_characters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
