/* Part of test_client_routing: nodes with several names or connections, and rings that change. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/core/internal.h" /* for its limits */
#include "client_world.h"

static struct world world;
static struct id conversation = {{7}};

/* The first of so many nodes was reached by both of its names; the second one is cut since. */
static void two_names_start(unsigned node_count)
{
    const struct client_contact contacts[] = {{world_text("10.0.0.1"), CLIENT_PORT_DEFAULT},
                                              {world_text("first.example"), CLIENT_PORT_DEFAULT}};
    const struct client_config config = world_config(contacts, 2);
    world_init(&world, node_count);
    world_create(&world, &config);
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    assert_int_equal(world_reach(&world, "first.example"), COLUMBA_OK);
    world_close(&world, 1, "reset");
}

static void a_second_name_is_tried_when_the_first_leads_nowhere_any_more(void **state)
{
    (void)state;
    for (uint64_t later_ms = 0; later_ms <= 100; later_ms += 100) {
        struct client_request request = world_send_request(&conversation);
        two_names_start(1);
        world_run(&world, later_ms);
        world.dead_host = "10.0.0.1";
        world.nodes[0].hangs = true; /* it is waited for, however often the first one fails */
        world_cut(&world, 0);
        client_submit(world.client, &request);
        world_run(&world, 1000);
        client_connected(world.client, 1);
        world_drain(&world);
        assert_true(client_in_flight(world.client) == 0 && request.error.code == COLUMBA_OK);
        const unsigned connects = world.connect_count;
        world_run(&world, 2 * RECONNECT_MAX_MS);
        assert_int_equal(world.connect_count, connects);
        world_end(&world);
    }
}

static void a_second_name_is_not_tried_because_another_node_fails(void **state)
{
    (void)state;
    two_names_start(2);
    world.nodes[1].refuses = true;
    assert_int_equal(world_reach(&world, "node2"), ERR_NO_NODE);
    assert_int_equal(world.nodes[0].connects, 2);
    world_end(&world);
}

static void start_with_connections(unsigned node_count, uint32_t per_node)
{
    const struct client_contact contact = {world_text("10.0.0.1"), CLIENT_PORT_DEFAULT};
    struct client_config config = world_config(&contact, 1);
    config.connections_per_node = per_node;
    world_init(&world, node_count);
    world_create(&world, &config);
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
}

static void any_one_connection_keeps_a_node_in_use_and_all_come_back(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    request.node = 1;
    for (uint32_t kept = 3; kept < 6; kept++) {
        start_with_connections(2, 3);
        assert_int_equal(world_reach(&world, "node2"), COLUMBA_OK);
        world.nodes[1].refuses = true;
        for (uint32_t i = 1; i < 3; i++) {
            world_close(&world, 3 + (kept + i) % 3, "reset");
        }
        world_run(&world, 1000);
        assert_true(world_do(&world, &request) == COLUMBA_OK && world.last_connection == kept);
        assert_string_equal(world.news, "up 10.0.0.1:7411\nup 10.0.0.2:7411\n");
        world_close(&world, kept, "reset");
        assert_false(nodes_are_unreachable(world.client, 1));
        world.nodes[1] = (struct world_node){.answer = world_answers_well};
        world_run(&world, RECONNECT_MAX_MS);
        assert_true(world.nodes[1].connects == 3 && world.client->ready_count == 6);
        world_end(&world);
    }
}

static void all_connections_of_a_node_that_is_wanted_are_begun_at_once(void **state)
{
    (void)state;
    struct client_request request = {.node = 2, .wait_for_connection = true, .timeout_ms = 5};
    start_with_connections(3, CLIENT_CONNECTIONS_PER_NODE_MAX);
    world.nodes[2].hangs = true;
    assert_int_equal(world_do(&world, &request), ERR_NO_NODE);
    assert_string_equal(request.error.text, "10.0.0.3:7411: not connected yet");
    assert_true(world.nodes[2].connects == CLIENT_CONNECTIONS_PER_NODE_MAX && world.now_ms == 5);
    world_end(&world);
}

static struct message_status refusal;

static bool refuses(struct world *at, unsigned node, const struct message *request,
                    struct message *out_answer)
{
    (void)at;
    (void)node;
    (void)request;
    *out_answer = (struct message){.type = MESSAGE_STATUS, .status = refusal};
    return true;
}

static void all_refuse(enum columba_error error, uint32_t retry_after_ms)
{
    refusal = (struct message_status){.error = error, .retry_after_ms = retry_after_ms};
    for (unsigned i = 0; i < world.node_count; i++) {
        world.nodes[i].answer = refuses;
    }
}

/* Some are shorter, so that a crowd does not come back all at once. */
static void pauses_double(const uint64_t *at_ms, unsigned count, uint64_t least_ms,
                          uint64_t most_ms)
{
    unsigned short_ones = 0;
    uint64_t full_ms = 50;
    for (unsigned i = 1; i < count; i++) {
        const uint64_t pause_ms = at_ms[i] - at_ms[i - 1] - least_ms;
        assert_in_range(pause_ms, full_ms / 2, full_ms);
        short_ones += pause_ms < full_ms * 4 / 5;
        full_ms = 2 * full_ms < most_ms ? 2 * full_ms : most_ms;
    }
    assert_in_range(short_ones, count / 3, count * 3 / 4);
}

static void deadline_skip_to(void)
{
    const uint64_t due_ms = client_next_deadline_ms(world.client);
    assert_true(due_ms < UINT64_MAX);
    world.now_ms = due_ms > world.now_ms ? due_ms - 1 : world.now_ms;
    world_run(&world, 1);
}

static void pauses_double_up_to_their_limit_however_long_it_goes_on(void **state)
{
    (void)state;
    uint64_t at_ms[300];
    world_start(&world, 1, 1);
    world.nodes[0].refuses = true;
    assert_true(world_reach(&world, NULL) == ERR_NO_NODE && world.connect_count == 3);
    while (world.connect_count < 300) {
        deadline_skip_to();
    }
    pauses_double(world.connect_at_ms, 300, 0, 2000);
    world_end(&world);
    for (uint32_t told_ms = 0; told_ms <= 70000; told_ms += 70000) {
        struct client_request request = world_send_request(&conversation);
        request.timeout_ms = UINT32_MAX;
        start_with_connections(1, 1);
        all_refuse(told_ms > 0 ? ERR_RATE_LIMITED : ERR_OVERLOADED, told_ms);
        client_submit(world.client, &request);
        world_drain(&world);
        for (unsigned i = 0; i < 300; i++) {
            while (world.asked_count <= i) {
                deadline_skip_to();
            }
            at_ms[i] = world.asked[i].at_ms;
        }
        pauses_double(at_ms, 300, told_ms, 1000);
        world_end(&world);
    }
}

static void a_silent_node_is_asked_twice_a_second_for_ten_seconds(void **state)
{
    (void)state;
    struct client_request request = world_read_request(&conversation);
    request.not_idempotent = true;
    request.attempt_timeout_ms = 70;
    start_with_connections(1, 1);
    world_run(&world, 3);
    world.nodes[0].is_mute = true;
    assert_true(world_do(&world, &request) == ERR_TIMEOUT && world.now_ms == 73);
    assert_string_equal(request.error.text, "10.0.0.1:7411 did not answer within 70 ms");
    for (uint64_t ms = 0; ms <= 10000; ms += 250) {
        world.now_ms = 73 + ms;
        world.last_request_id = 0;
        world_tell_time(&world);
        client_tick(world.client);
        world_drain(&world);
        assert_int_equal(world.last_request_id == CONTROL_REQUEST_ID, ms % 500 == 0 && ms < 10000);
        assert_int_equal(world.node_of_connection[0], ms < 10000 ? 0 : -1);
    }
    world_end(&world);
}

static struct client_effect effect_of(enum client_effect_type type)
{
    struct client_effect effect;
    assert_true(client_effect_next(world.client, &effect));
    assert_int_equal(effect.type, type);
    return effect;
}

/* Some had left when the connection broke, some not yet, and some came after that. */
static void requests_leave_in_their_order_and_each_gets_its_own_answer(void **state)
{
    (void)state;
    enum { COUNT = 600 };
    static struct client_request requests[COUNT];
    static struct message answers[COUNT];
    uint64_t ids[COUNT];
    start_with_connections(1, 1);
    world.nodes[0].is_mute = true;
    for (unsigned i = 0; i < COUNT; i++) {
        requests[i] = world_send_request(&conversation);
        client_submit(world.client, &requests[i]);
        if (i == COUNT / 3) {
            world_drain(&world);
        } else if (i == COUNT / 2) {
            world_cut(&world, 0);
        }
    }
    assert_int_equal(world.client->nodes[0]->requests, 0);
    world_run(&world, RECONNECT_MIN_MS);
    const struct message welcome = world_welcome(&world, 0);
    client_received(world.client, 0, CONTROL_REQUEST_ID, world_clock(&world, 0), &welcome);
    for (unsigned i = 0; i < COUNT; i++) {
        const struct client_effect sent = effect_of(CLIENT_EFFECT_SEND);
        assert_ptr_equal(sent.send.message, &requests[i].message);
        ids[i] = sent.send.request_id;
    }
    for (unsigned i = COUNT; i-- > 0;) {
        answers[i].type = MESSAGE_STATUS;
        client_received(world.client, 0, ids[i], world_clock(&world, 0), &answers[i]);
    }
    effect_of(CLIENT_EFFECT_NODE_UP);
    for (unsigned i = COUNT; i-- > 0;) {
        const struct client_effect done = effect_of(CLIENT_EFFECT_COMPLETE);
        assert_true(done.complete.request == &requests[i] && done.complete.answer == &answers[i]);
        assert_true(!requests[i].error.outcome_unknown && requests[i].error.text[0] == '\0');
    }
    /* All their places are free again, and none has the answer of before. */
    const uint32_t slot_count = world.client->slot_count;
    for (unsigned i = 0; i < COUNT; i++) {
        requests[i].timeout_ms = 1;
        client_submit(world.client, &requests[i]);
    }
    world_run(&world, 1);
    assert_true(world.client->slot_count == slot_count && client_in_flight(world.client) == 0);
    assert_true(world.client->nodes[0]->requests == 0 && world.last_answer == 0);
    world_end(&world);
}

static void news_of_nodes_come_in_their_order_each_with_its_latest_reason(void **state)
{
    (void)state;
    start_with_connections(3, 1);
    assert_int_equal(world_reach(&world, "node2") | world_reach(&world, "node3"), COLUMBA_OK);
    world.news[0] = '\0';
    world_close(&world, 1, "first");
    world.now_ms += RECONNECT_MIN_MS;
    world_tell_time(&world);
    client_tick(world.client);
    world_close(&world, 2, "second");
    world_close(&world, 1, "third");
    world_drain(&world);
    assert_string_equal(world.news, "down 10.0.0.3:7411: second\ndown 10.0.0.2:7411: third\n");
    world_end(&world);
}

static void a_wrong_cluster_is_the_error_wherever_it_stands_and_when_time_is_over(void **state)
{
    (void)state;
    for (unsigned wrong = 0; wrong < 2; wrong++) {
        struct client_request request = world_send_request(&conversation);
        request.timeout_ms = 5;
        world_start(&world, 2, 2);
        world.nodes[wrong].greeting =
            (struct message){.type = MESSAGE_STATUS, .status.error = ERR_WRONG_CLUSTER};
        world.nodes[!wrong].refuses = true;
        assert_int_equal(world_do(&world, &request), ERR_WRONG_CLUSTER);
        assert_false(request.error.outcome_unknown);
        world_end(&world);
    }
}

static void no_greeting_steers_a_terminal(void **state)
{
    (void)state;
    start_with_connections(3, 1);
    world.nodes[1].greeting = world_welcome(&world, 1);
    world.nodes[1].greeting.welcome.cluster_name = world_text("\033[2J");
    assert_int_equal(world_reach(&world, "node2"), ERR_WRONG_CLUSTER);
    assert_non_null(strstr(world.news, ": it belongs to cluster \"?[2J\", not to \"test\"\n"));
    world.nodes[2].greeting = (struct message){
        .type = MESSAGE_STATUS, .status = {.error = ERR_FORBIDDEN, .text = world_text("\033")}};
    assert_true(world_reach(&world, "node3") == ERR_NO_NODE && strstr(world.news, ": ?\n") != NULL);
    world_end(&world);
    world_start(&world, 1, 1);
    world.nodes[0].greeting = world_welcome(&world, 0);
    world.nodes[0].greeting.welcome.cluster_name = world_text("\033[2J");
    world.nodes[0].greeting.welcome.node_count = 0;
    assert_true(world_reach(&world, NULL) == ERR_NO_NODE && strchr(world.news, '\033') == NULL);
    world_end(&world);
}

static void further_contacts_are_left_alone_once_one_has_answered(void **state)
{
    (void)state;
    struct client_request requests[] = {world_send_request(&conversation),
                                        world_send_request(&conversation)};
    world_start(&world, 3, 3);
    world_run(&world, 5000);
    world.nodes[0].hangs = true;
    for (unsigned i = 0; i < 2; i++) {
        requests[i].has_partition = false;
        client_submit(world.client, &requests[i]);
        world_run(&world, 149);
    }
    assert_int_equal(world.connect_count, 1);
    world_run(&world, 2);
    assert_int_equal(world.completed, 2);
    world_run(&world, 2 * CONNECT_TIMEOUT_MS);
    assert_int_equal(world.nodes[2].connects, 0);
    world_end(&world);
}

static void a_second_opinion_is_waited_for_only_where_there_can_be_one(void **state)
{
    (void)state;
    static const struct {
        bool is_once_only, has_failed;
        unsigned attempts;
    } cases[] = {{true, false, 1}, {false, true, 1}, {false, false, 4}};
    struct client_request request = {.message.type = MESSAGE_SEND, .node = CLIENT_NODE_ANY};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        request.not_idempotent = cases[i].is_once_only;
        start_with_connections(2, 1);
        world.nodes[1].hangs = true;
        world.nodes[1].refuses = cases[i].has_failed;
        assert_true(!cases[i].has_failed || world_reach(&world, "node2") == ERR_NO_NODE);
        all_refuse(ERR_UNAVAILABLE, 0);
        assert_int_equal(world_do(&world, &request), ERR_UNAVAILABLE);
        assert_int_equal(world.asked_count, cases[i].attempts);
        assert_int_equal(world.nodes[1].connects == 0, cases[i].is_once_only);
        world_end(&world);
    }
}

static void each_kind_of_refusal_has_its_own_number_of_attempts(void **state)
{
    (void)state;
    static const enum columba_error errors[] = {ERR_STARTING, ERR_CLOCK_AHEAD, ERR_UNAVAILABLE,
                                                ERR_CLOCK_AHEAD, ERR_UNAVAILABLE};
    struct client_request request = world_send_request(&conversation);
    world_warm(&world, 2);
    world.nodes[0].is_mute = world.nodes[1].is_mute = true;
    client_submit(world.client, &request);
    for (unsigned i = 0; i < 5; i++) {
        world_run(&world, RETRY_MAX_MS);
        assert_true(world.asked_count == i + 1 && client_in_flight(world.client) == 1);
        client_received(world.client, world.last_connection, world.last_request_id,
                        world_clock(&world, 0),
                        &(struct message){.type = MESSAGE_STATUS, .status.error = errors[i]});
    }
    assert_true(client_in_flight(world.client) == 0 && request.error.code == ERR_UNAVAILABLE);
    world_end(&world);
}

static void a_change_on_a_condition_is_repeated_only_with_its_id(void **state)
{
    (void)state;
    for (unsigned is_cut = 0; is_cut < 2; is_cut++) {
        struct client_request request = {.message.type = MESSAGE_WIDE_CHANGE,
                                         .node = CLIENT_NODE_ANY};
        start_with_connections(1, 2);
        world.nodes[0].is_mute = true;
        client_submit(world.client, &request);
        world_drain(&world);
        const uint64_t operation = request.message.wide_change.operation;
        if (is_cut) {
            world_close(&world, world.last_connection, "reset");
        }
        world_run_until(&world, 2);
        assert_true(world.asked_count > 1 && request.message.wide_change.is_repeat);
        assert_true(operation != 0 && request.message.wide_change.operation == operation);
        world_end(&world);
    }
}

static void a_node_that_talks_but_leaves_a_request_unanswered_is_not_asked_it_again(void **state)
{
    (void)state;
    struct client_request request = world_read_request(&conversation);
    request.attempt_timeout_ms = 10;
    request.timeout_ms = 15;
    world_warm(&world, 2);
    world.nodes[0].is_mute = world.nodes[1].is_mute = true;
    client_submit(world.client, &request);
    world_run(&world, 1);
    client_received(world.client, world.last_connection, CONTROL_REQUEST_ID, world_clock(&world, 0),
                    &(struct message){.type = MESSAGE_PING});
    world_run(&world, 14);
    assert_true(world.completed == 1 && !request.error.outcome_unknown);
    assert_true(world.asked_count == 2 && world.asked[0].node != world.asked[1].node);
    world_end(&world);
}

static void a_replica_is_busy_with_twice_the_requests_of_another_and_eight_more(void **state)
{
    (void)state;
    static struct client_request requests[90];
    unsigned counts[3] = {0};
    world_warm(&world, 3);
    world.nodes[0].is_mute = world.nodes[1].is_mute = world.nodes[2].is_mute = true;
    for (unsigned i = 0; i < 90; i++) {
        requests[i] = world_send_request(&conversation);
        client_submit(world.client, &requests[i]);
        world_drain(&world);
        unsigned chosen = 0; /* in the order of the ring */
        for (unsigned other = 1; other < 3; other++) {
            chosen = counts[chosen] > 2 * counts[other] + 8 ? other : chosen;
        }
        counts[chosen]++;
        assert_int_equal(world.asked[i].node, (world.asked[0].node + chosen) % 3);
    }
    world_end(&world);
}

static void a_node_that_has_refused_once_goes_before_one_that_drains(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    world_warm(&world, 2);
    world_run(&world, 2 * DRAINING_AVOID_MS);
    all_refuse(ERR_SHUTTING_DOWN, 0);
    request.not_idempotent = true;
    world_do(&world, &request);
    all_refuse(ERR_STARTING, 0);
    request.not_idempotent = false;
    client_submit(world.client, &request);
    world_drain(&world);
    assert_int_equal(world.asked_count, 5);
    for (unsigned i = 1; i < 5; i++) {
        assert_int_not_equal(world.asked[i].node, world.asked[0].node);
    }
    world_end(&world);
}

static void what_has_no_partition_stays_at_home_too(void **state)
{
    (void)state;
    struct client_request request = {.message.type = MESSAGE_SEND, .node = CLIENT_NODE_ANY};
    world_start(&world, 4, 1);
    world.has_centres = true;
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(world_reach(&world, world_address(i)), COLUMBA_OK);
    }
    for (unsigned i = 0; i < 8; i++) {
        world_do(&world, &request);
    }
    assert_true(world.nodes[0].asked == 4 && world.nodes[1].asked == 4);
    world_end(&world);
}

/* The contacts are not in the order of the ring, which then gets a node more. */
static void names_and_partitions_lead_to_their_nodes_also_in_a_newer_ring(void **state)
{
    (void)state;
    const struct client_contact contacts[] = {{world_text("10.0.0.3"), CLIENT_PORT_DEFAULT},
                                              {world_text("10.0.0.1"), CLIENT_PORT_DEFAULT}};
    const struct client_config config = world_config(contacts, 2);
    world_init(&world, 5);
    world_create(&world, &config);
    for (unsigned count = 4; count <= 5; count++) {
        world.node_count = count;
        world.nodes[2].greeting = world_welcome(&world, 2);
        world.nodes[2].greeting.welcome.topology_version = (uint64_t)count << 32;
        world_cut(&world, 2);
        assert_int_equal(world_reach(&world, "10.0.0.3"), COLUMBA_OK);
        for (uint8_t i = 0; i < 20; i++) {
            struct client_request request = world_send_request(&(struct id){{i}});
            const uint64_t token =
                token_on_ring(token_of_partition(PARTITION_CONVERSATION, &request.partition));
            const char name[] = {'n', 'o', 'd', 'e', (char)('1' + i), '\0'};
            const bool is_named = client_node_find(world.client, world_text(name), &request.node);
            assert_true(world_do(&world, &request) == COLUMBA_OK && is_named == (i < count));
            assert_int_equal(world.asked[world.asked_count - 1].node,
                             is_named ? i : (token / (UINT64_MAX / count) + 1) % count);
        }
        assert_int_equal(world.client->node_count, count);
    }
    world_end(&world);
}

static void a_ring_that_is_no_newer_or_makes_no_sense_leaves_the_known_one(void **state)
{
    (void)state;
    start_with_connections(3, 1);
    for (unsigned i = 1; i < 3; i++) {
        world.nodes[i].greeting = world_welcome(&world, i);
        world.nodes[i].greeting.welcome.topology_version = i;
        world.nodes[i].greeting.welcome.node_count = 0;
        world.nodes[i].greeting.welcome.fanout_members_max = 7;
        assert_int_equal(world_reach(&world, world_address(i)), i == 1 ? COLUMBA_OK : ERR_NO_NODE);
        assert_int_equal(client_fanout_members_max(world.client), 1024);
    }
    world_end(&world);
}

static void a_contact_that_the_ring_does_not_list_counts_as_at_home(void **state)
{
    (void)state;
    struct client_request request = {.message.type = MESSAGE_SEND, .node = CLIENT_NODE_ANY};
    world_start(&world, 5, 5);
    world.has_centres = true;
    world.nodes[0].greeting = world_welcome(&world, 0);
    world.nodes[0].greeting.welcome.node_count--;
    for (unsigned i = 0; i < 5; i += 2) {
        assert_int_equal(world_reach(&world, world_address(i)), COLUMBA_OK);
    }
    for (unsigned i = 0; i < 4; i++) {
        world_do(&world, &request);
    }
    assert_true(world.nodes[0].asked == 2 && world.nodes[4].asked == 2);
    world_end(&world);
}

static void a_node_that_has_taken_the_address_of_another_gets_its_requests_there(void **state)
{
    (void)state;
    struct message_node listed[2];
    uint32_t found;
    start_with_connections(2, 1);
    struct message_welcome *welcome = &world.nodes[0].greeting.welcome;
    world.nodes[0].greeting = world_welcome(&world, 0);
    welcome->nodes = memcpy(listed, welcome->nodes, sizeof(listed));
    welcome->topology_version++;
    listed[1].host_id = world_host_id(7);
    listed[1].name = world_text("new");
    world_cut(&world, 0);
    assert_int_equal(world_reach(&world, "node1"), COLUMBA_OK);
    assert_false(client_node_find(world.client, world_text("node2"), &found));
    assert_true(client_node_find(world.client, world_text("new"), &found) && found == 1);
    /* It is one of the cluster, and so is tried until it is there. */
    world.nodes[1].refuses = true;
    assert_true(world_reach(&world, "new") == ERR_NO_NODE && world.nodes[1].connects == 3);
    world_end(&world);
}

static void a_node_that_comes_back_at_another_address_is_looked_for_there(void **state)
{
    (void)state;
    enum { OTHER_HOST, OTHER_PORT, SEEN_TO_LEAVE, WAYS };
    for (unsigned way = 0; way < WAYS; way++) {
        struct message_node listed[2];
        uint32_t found;
        start_with_connections(2, 1);
        struct message_welcome *welcome = &world.nodes[0].greeting.welcome;
        world.nodes[0].greeting = world_welcome(&world, 0);
        welcome->nodes = memcpy(listed, welcome->nodes, sizeof(listed));
        listed[1].address = world_text(way == OTHER_PORT ? "10.0.0.2" : "10.0.0.9");
        listed[1].port = way == OTHER_PORT ? 99 : CLIENT_PORT_DEFAULT;
        for (uint32_t count = way == SEEN_TO_LEAVE ? 1 : 2; count <= 2; count++) {
            welcome->node_count = count;
            welcome->topology_version += way == SEEN_TO_LEAVE;
            world_cut(&world, 0);
            assert_int_equal(world_reach(&world, "node1"), COLUMBA_OK);
        }
        assert_true(client_node_find(world.client, world_text("node2"), &found));
        assert_string_equal(world.client->nodes[found]->text,
                            way == OTHER_PORT ? "10.0.0.2:99" : "10.0.0.9:7411");
        assert_int_equal(world.client->nodes[1]->is_alias, way != SEEN_TO_LEAVE);
        world_end(&world);
    }
}

static void a_node_that_has_not_moved_keeps_the_name_that_it_was_reached_by(void **state)
{
    (void)state;
    const struct client_contact contact = {world_text("first.example"), CLIENT_PORT_DEFAULT};
    const struct client_config config = world_config(&contact, 1);
    for (unsigned unlisted = 0; unlisted <= 1; unlisted++) {
        world_init(&world, 2);
        world_create(&world, &config);
        world.nodes[0].greeting = world_welcome(&world, 0);
        world.nodes[0].greeting.welcome.nodes += unlisted;
        world.nodes[0].greeting.welcome.node_count -= unlisted;
        world.nodes[1].greeting = world_welcome(&world, 1);
        world.nodes[1].greeting.welcome.topology_version++;
        assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
        assert_int_equal(world_reach(&world, "node2"), COLUMBA_OK);
        assert_int_equal(world.client->node_count, 2);
        world_end(&world);
    }
}

static void another_address_is_not_taken_from_an_older_ring_nor_for_a_node_that_answers(
    void **state)
{
    (void)state;
    for (unsigned is_older = 0; is_older <= 1; is_older++) {
        struct message_node listed[2];
        start_with_connections(2, 1);
        assert_true(is_older || world_reach(&world, "node2") == COLUMBA_OK);
        struct message_welcome *welcome = &world.nodes[0].greeting.welcome;
        world.nodes[0].greeting = world_welcome(&world, 0);
        welcome->nodes = memcpy(listed, welcome->nodes, sizeof(listed));
        welcome->topology_version -= is_older;
        listed[1].port = 99;
        world_cut(&world, 0);
        assert_int_equal(world_reach(&world, "node1"), COLUMBA_OK);
        assert_int_equal(world.client->node_count, 2);
        world_end(&world);
    }
}

static void a_node_that_has_not_heard_of_a_move_does_not_hide_who_has_moved(void **state)
{
    (void)state;
    for (unsigned is_connected = 0; is_connected <= 1; is_connected++) {
        struct message_node listed[3];
        uint32_t found;
        start_with_connections(3, 1);
        assert_true(!is_connected || world_reach(&world, "node2") == COLUMBA_OK);
        struct message_welcome *stale = &world.nodes[0].greeting.welcome;
        world.nodes[0].greeting = world_welcome(&world, 0);
        stale->nodes = memcpy(listed, stale->nodes, sizeof(listed));
        world.dead_host = "10.0.0.9";
        listed[1].address = world_text(world.dead_host);
        listed[2].port = 99;
        world_cut(&world, 0);
        assert_int_equal(world_reach(&world, "node1"), COLUMBA_OK);
        if (!is_connected) {
            (void)world_reach(&world, "node2");
            world_run(&world, 1000);
        }
        assert_true(client_node_find(world.client, world_text("node2"), &found));
        assert_true(client_node_is_connected(world.client, found));
        world_end(&world);
    }
}

static void no_ring_makes_a_client_remember_ever_more_nodes(void **state)
{
    (void)state;
    start_with_connections(1, 1);
    assert_null(node_add(world.client, world_text(""), 1));
    while (node_add(world.client, world_text("host"), 1) != NULL) {
        assert_true(world.client->node_count < 2 * NODES_ENTRIES_MAX);
    }
    assert_true(world.client->node_count >= CLIENT_CONTACTS_MAX + NODES_MAX);
    world_end(&world);
}

static void a_client_stays_where_it_was_when_a_second_data_centre_comes(void **state)
{
    (void)state;
    start_with_connections(4, 1);
    world.has_centres = true;
    world.nodes[3].greeting = world_welcome(&world, 3);
    world.nodes[3].greeting.welcome.topology_version++;
    assert_int_equal(world_reach(&world, "node4"), COLUMBA_OK);
    for (uint8_t i = 0; i < 20; i++) {
        struct client_request request = world_send_request(&(struct id){{i}});
        world_do(&world, &request);
    }
    assert_true(world.nodes[0].asked + world.nodes[1].asked == 20 && world.nodes[2].connects == 0);
    world_end(&world);
}

static void behind_a_replica_that_drains_the_next_one_is_connected(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    start_with_connections(3, 1);
    while (token_on_ring(token_of_partition(PARTITION_CONVERSATION, &request.partition)) <=
           UINT64_MAX / 3 * 2) {
        request.partition.bytes[0]++;
    }
    all_refuse(ERR_SHUTTING_DOWN, 0);
    world.nodes[1].answer = world_answers_well;
    assert_true(world_do(&world, &request) == COLUMBA_OK && world.nodes[2].connects == 0);
    world_end(&world);
}

static void all_that_wait_end_together_when_the_last_node_is_given_up(void **state)
{
    (void)state;
    struct client_request requests[3];
    start_with_connections(1, 1);
    all_refuse(ERR_STARTING, 0);
    refusal.needed = 2;
    world.nodes[0].refuses = true;
    for (unsigned i = 0; i < 3; i++) {
        requests[i] = world_send_request(&conversation);
        refusal.outcome_unknown = i == 1;
        client_submit(world.client, &requests[i]);
        world_drain(&world);
    }
    world_cut(&world, 0);
    world_run(&world, 4000);
    for (unsigned i = 0; i < 3; i++) {
        assert_true(requests[i].error.code == ERR_NO_NODE && requests[i].error.needed == 0 &&
                    requests[i].error.outcome_unknown == (i == 1));
        assert_string_equal(requests[i].error.text, "10.0.0.1:7411: connection refused");
        client_submit(world.client, &requests[i]);
    }
    world_run_until(&world, world.completed + 1);
    assert_int_equal(client_in_flight(world.client), 0);
    world_end(&world);
}

int test_client_nodes(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_second_name_is_tried_when_the_first_leads_nowhere_any_more),
        cmocka_unit_test(a_second_name_is_not_tried_because_another_node_fails),
        cmocka_unit_test(any_one_connection_keeps_a_node_in_use_and_all_come_back),
        cmocka_unit_test(all_connections_of_a_node_that_is_wanted_are_begun_at_once),
        cmocka_unit_test(pauses_double_up_to_their_limit_however_long_it_goes_on),
        cmocka_unit_test(a_silent_node_is_asked_twice_a_second_for_ten_seconds),
        cmocka_unit_test(requests_leave_in_their_order_and_each_gets_its_own_answer),
        cmocka_unit_test(news_of_nodes_come_in_their_order_each_with_its_latest_reason),
        cmocka_unit_test(a_wrong_cluster_is_the_error_wherever_it_stands_and_when_time_is_over),
        cmocka_unit_test(no_greeting_steers_a_terminal),
        cmocka_unit_test(further_contacts_are_left_alone_once_one_has_answered),
        cmocka_unit_test(a_second_opinion_is_waited_for_only_where_there_can_be_one),
        cmocka_unit_test(each_kind_of_refusal_has_its_own_number_of_attempts),
        cmocka_unit_test(a_change_on_a_condition_is_repeated_only_with_its_id),
        cmocka_unit_test(a_node_that_talks_but_leaves_a_request_unanswered_is_not_asked_it_again),
        cmocka_unit_test(a_replica_is_busy_with_twice_the_requests_of_another_and_eight_more),
        cmocka_unit_test(a_node_that_has_refused_once_goes_before_one_that_drains),
        cmocka_unit_test(what_has_no_partition_stays_at_home_too),
        cmocka_unit_test(names_and_partitions_lead_to_their_nodes_also_in_a_newer_ring),
        cmocka_unit_test(a_ring_that_is_no_newer_or_makes_no_sense_leaves_the_known_one),
        cmocka_unit_test(a_contact_that_the_ring_does_not_list_counts_as_at_home),
        cmocka_unit_test(a_node_that_has_taken_the_address_of_another_gets_its_requests_there),
        cmocka_unit_test(a_node_that_comes_back_at_another_address_is_looked_for_there),
        cmocka_unit_test(a_node_that_has_not_moved_keeps_the_name_that_it_was_reached_by),
        cmocka_unit_test(
            another_address_is_not_taken_from_an_older_ring_nor_for_a_node_that_answers),
        cmocka_unit_test(a_node_that_has_not_heard_of_a_move_does_not_hide_who_has_moved),
        cmocka_unit_test(no_ring_makes_a_client_remember_ever_more_nodes),
        cmocka_unit_test(a_client_stays_where_it_was_when_a_second_data_centre_comes),
        cmocka_unit_test(behind_a_replica_that_drains_the_next_one_is_connected),
        cmocka_unit_test(all_that_wait_end_together_when_the_last_node_is_given_up),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
