/* Where a client takes a request, which connections it makes for that, and what it tells of a
 * request that came to nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/core/internal.h" /* for its limits */
#include "client_world.h"

static struct world world;
static struct id conversation = {{7}};

/* A conversation whose first replica is this one of so many, evenly spread. */
static struct id owned_by(unsigned node, unsigned count)
{
    for (unsigned i = 1;; i++) {
        const struct id some = {{(uint8_t)i, (uint8_t)(i >> 8)}};
        struct id placed = some;
        id_keyspace_set(&placed, world.keyspace);
        const uint64_t token = token_on_ring(token_of_partition(PARTITION_CONVERSATION, &placed));
        if ((token / (UINT64_MAX / count) + 1) % count == node) {
            return some;
        }
    }
}

/* Who was asked last for a send. */
static unsigned send_to(struct id some)
{
    struct client_request request = world_send_request(&some);
    assert_int_equal(world_do(&world, &request), COLUMBA_OK);
    return world.asked[world.asked_count - 1].node;
}

static void reach_all(void)
{
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    for (unsigned i = 0; i < world.node_count; i++) {
        assert_int_equal(world_reach(&world, world_address(i)), COLUMBA_OK);
    }
}

static struct message_status refusal;
static unsigned refusals_left;

/* Afterwards it says nothing. */
static bool refuses(struct world *at, unsigned node, const struct message *request,
                    struct message *out_answer)
{
    (void)at;
    (void)node;
    (void)request;
    *out_answer = (struct message){.type = MESSAGE_STATUS, .status = refusal};
    return refusals_left > 0 && refusals_left-- > 0;
}

static void all_refuse(enum columba_error error, unsigned times)
{
    refusal = (struct message_status){.error = error};
    refusals_left = times;
    for (unsigned i = 0; i < world.node_count; i++) {
        world.nodes[i].answer = refuses;
    }
}

/* --- where to -------------------------------------------------------------------------------- */

static void a_keyspace_has_its_own_replicas(void **state)
{
    (void)state;
    world_start(&world, 5, 1);
    world.keyspace = 0x707;
    assert_int_equal(client_keyspace_name(world.client).size, 0);
    reach_all();
    assert_true(slice_equal(client_keyspace_name(world.client), world_text("chat")));
    for (unsigned i = 0; i < 5; i++) {
        assert_int_equal(send_to(owned_by(i, 5)), i);
    }
    world_end(&world);
}

static void one_replica_is_connected_for_a_request_and_no_other_node(void **state)
{
    (void)state;
    world_start(&world, 5, 1);
    send_to(owned_by(2, 5));
    world_run(&world, 100);
    for (unsigned i = 0; i < 5; i++) {
        assert_int_equal(world.nodes[i].connects, i == 0 || i == 2);
    }
    assert_int_equal(client_keyspace_name(world.client).size, 0);
    world_end(&world);
}

static void what_has_no_partition_goes_to_each_node_in_turn(void **state)
{
    (void)state;
    unsigned asked[2] = {0};
    world_warm(&world, 2);
    for (unsigned i = 0; i < 6; i++) {
        struct client_request request = world_send_request(&conversation);
        request.has_partition = false;
        assert_int_equal(world_do(&world, &request), COLUMBA_OK);
        asked[world.asked[world.asked_count - 1].node]++;
        send_to(conversation);
    }
    assert_int_equal(asked[0], 3);
    world_end(&world);
}

static void a_busy_replica_is_left_for_another_at_home_only(void **state)
{
    (void)state;
    struct client_request requests[40];
    world_start(&world, 4, 1);
    const struct id some = owned_by(1, 4);
    world.has_centres = true;
    reach_all();
    all_refuse(COLUMBA_OK, 0);
    for (unsigned i = 0; i < 40; i++) {
        requests[i] = world_send_request(&some);
        client_submit(world.client, &requests[i]);
        world_drain(&world);
        assert_true(i > NODE_BUSY_REQUESTS + 1 || world.asked[i].node == (i <= NODE_BUSY_REQUESTS));
    }
    assert_int_equal(world.nodes[0].asked + world.nodes[1].asked, 40);
    world_end(&world);
}

static void where_all_drain_the_first_replica_is_asked(void **state)
{
    (void)state;
    world_warm(&world, 3);
    all_refuse(ERR_SHUTTING_DOWN, 3);
    for (unsigned round = 0; round < 2; round++) {
        for (unsigned i = 0; i < 3; i++) {
            const struct id some = owned_by(i, 3);
            struct client_request request = world_send_request(&some);
            request.not_idempotent = true;
            world_do(&world, &request);
            assert_int_equal(world.asked[3 * round + i].node, i);
            world.nodes[i].answer = world_answers_well;
        }
    }
    world_end(&world);
}

static void home_is_where_the_first_contact_is_whoever_tells_of_a_newer_ring(void **state)
{
    (void)state;
    const struct client_contact contact = {world_text("10.0.0.3"), CLIENT_PORT_DEFAULT};
    const struct client_config config = world_config(&contact, 1);
    world_init(&world, 4);
    world.has_centres = true;
    world.nodes[0].greeting = world_welcome(&world, 0);
    world.nodes[0].greeting.welcome.topology_version++;
    world_create(&world, &config);
    reach_all();
    for (unsigned i = 0; i < 4; i++) {
        for (unsigned again = 0; again < 2; again++) { /* the first replica there, each time */
            assert_int_equal(send_to(owned_by(i, 4)), i == 3 ? 3 : 2);
        }
    }
    world_end(&world);
}

static void an_older_ring_takes_no_newer_ones_place(void **state)
{
    (void)state;
    world_start(&world, 3, 1);
    world.nodes[1].greeting = world_welcome(&world, 1);
    world.nodes[1].greeting.welcome.topology_version++;
    world.nodes[1].greeting.welcome.fanout_members_max = 7;
    reach_all();
    assert_int_equal(client_fanout_members_max(world.client), 7);
    world_end(&world);
}

static void nodes_at_one_address_are_told_apart_by_their_ports(void **state)
{
    (void)state;
    uint32_t index;
    world_start(&world, 2, 1);
    world.nodes[0].greeting = world_welcome(&world, 0);
    struct message_node listed[2];
    world.nodes[0].greeting.welcome.nodes =
        memcpy(listed, world.nodes[0].greeting.welcome.nodes, sizeof(listed));
    listed[1].address = listed[0].address;
    listed[1].port += 256;
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    assert_true(client_node_find(world.client, world_text("10.0.0.1:7667"), &index));
    world_end(&world);
}

static void of_a_large_cluster_that_is_gone_some_are_tried_at_a_time(void **state)
{
    (void)state;
    enum { COUNT = WANTED_AT_ONCE_MAX + 8 };
    struct message_node listed[COUNT];
    uint64_t tokens[COUNT];
    char names[COUNT][16];
    world_start(&world, 1, 1);
    struct message *greeting = &world.nodes[0].greeting;
    *greeting = world_welcome(&world, 0);
    for (unsigned i = 0; i < COUNT; i++) {
        snprintf(names[i], sizeof(names[i]), "10.0.0.%u", i + 1);
        tokens[i] = UINT64_MAX / COUNT * i;
        listed[i] = greeting->welcome.nodes[0];
        listed[i].host_id = world_host_id(i);
        listed[i].name = listed[i].address = world_text(names[i]);
        listed[i].tokens = &tokens[i];
    }
    greeting->welcome.nodes = listed;
    greeting->welcome.node_count = COUNT;
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    world_cut(&world, 0);
    const struct id some = owned_by(COUNT - 4, COUNT);
    struct client_request requests[] = {world_send_request(&some), world_send_request(&some)};
    for (unsigned i = 0; i < 2; i++) {
        client_submit(world.client, &requests[i]);
        world_drain(&world);
        assert_int_equal(world.connect_count, i == 0 ? 1 + WANTED_AT_ONCE_MAX : COUNT);
    }
    world_end(&world);
}

static void a_node_that_is_named_is_the_only_one_asked_and_blamed(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    world_start(&world, 3, 1);
    world.nodes[2].refuses = true;
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    assert_true(client_node_find(world.client, world_text("node3"), &request.node));
    assert_int_equal(world_do(&world, &request), ERR_NO_NODE);
    assert_string_equal(request.error.text, "10.0.0.3:7411: connection refused");
    assert_false(client_node_is_connected(world.client, request.node));
    assert_int_equal(world.asked_count, 0);
    world_end(&world);
}

static void what_had_not_left_yet_goes_elsewhere_even_if_it_may_be_sent_once_only(void **state)
{
    (void)state;
    world_warm(&world, 3);
    const struct id some = owned_by(1, 3);
    struct client_request request = world_send_request(&some);
    request.not_idempotent = true;
    client_submit(world.client, &request);
    world_cut(&world, 1);
    world_drain(&world);
    assert_int_equal(world.completed, 1);
    assert_int_equal(request.error.code, COLUMBA_OK);
    world_end(&world);
}

static void each_request_of_a_lost_connection_has_its_own_fate(void **state)
{
    (void)state;
    struct client_request requests[6];
    world_warm(&world, 3);
    const struct id some = owned_by(1, 3);
    world.nodes[1].is_mute = true;
    for (unsigned i = 0; i < 6; i++) {
        requests[i] = world_send_request(&some);
        requests[i].not_idempotent = i % 2 == 1;
        client_submit(world.client, &requests[i]);
    }
    world_drain(&world);
    world_cut(&world, 1);
    world_drain(&world);
    assert_int_equal(world.completed, 6);
    for (unsigned i = 0; i < 6; i++) {
        assert_int_equal(requests[i].error.code == COLUMBA_OK, i % 2 == 0);
    }
    world_end(&world);
}

/* --- how often, and what is told ------------------------------------------------------------- */

/* Whatever was in the request before. */
static void a_refusal_is_taken_to_those_connected_at_once(void **state)
{
    (void)state;
    static const struct {
        enum columba_error error;
        unsigned nodes, connected, attempts;
    } cases[] = {{ERR_UNAVAILABLE, 1, 1, 1},
                 {ERR_UNAVAILABLE, 3, 2, 2},
                 {ERR_CLOCK_AHEAD, 2, 2, 3},
                 {ERR_CLOCK_AHEAD, 2, 1, 1},
                 {ERR_STARTING, 2, 2, 4}};
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        world_start(&world, cases[i].nodes, 1);
        assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
        assert_int_equal(world_reach(&world, world_address(cases[i].connected - 1)), COLUMBA_OK);
        all_refuse(cases[i].error, 9);
        const struct id some = owned_by(0, cases[i].nodes);
        struct client_request request = world_send_request(&some);
        memset(&request.link, 1, sizeof(request) - offsetof(struct client_request, link));
        request.attempts = request.unavailable_attempts = 9;
        client_submit(world.client, &request);
        world_drain(&world);
        assert_int_equal(world.asked_count, cases[i].attempts);
        assert_int_equal(client_in_flight(world.client), cases[i].error == ERR_STARTING);
        assert_string_equal(request.error.text, error_text(cases[i].error));
        assert_false(request.error.outcome_unknown);
        world_end(&world);
    }
}

static void success_leaves_nothing_of_an_error_before(void **state)
{
    (void)state;
    world_warm(&world, 1);
    all_refuse(ERR_RATE_LIMITED, 1);
    refusal.needed = refusal.received = refusal.retry_after_ms = 2;
    struct client_request request = world_send_request(&conversation);
    client_submit(world.client, &request);
    world_drain(&world);
    world.nodes[0].answer = world_answers_well;
    world_run_until(&world, 1);
    assert_int_equal(request.error.code + request.error.needed + request.error.received +
                         request.error.retry_after_ms,
                     0);
    world_end(&world);
}

static void a_write_without_an_answer_tells_what_became_of_it(void **state)
{
    (void)state;
    static const struct {
        uint32_t timeout_ms;
        unsigned refusals;
        bool is_cut;
        const char *text;
    } cases[] = {
        {100, 0, false, "10.0.0.1:7411 did not answer in time"},
        {0, 0, false, "10.0.0.1:7411 did not answer within 2500 ms"},
        {0, 0, true,
         "the connection to 10.0.0.1:7411 was lost before the response: connection reset by "
         "peer"},
        {500, 1, false, "slow down"},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        world_warm(&world, 1);
        all_refuse(ERR_RATE_LIMITED, cases[i].refusals);
        refusal.text = world_text("slow down");
        struct client_request request = world_send_request(&conversation);
        request.not_idempotent = true;
        request.timeout_ms = cases[i].timeout_ms;
        client_submit(world.client, &request);
        world_drain(&world);
        if (cases[i].is_cut) {
            world_cut(&world, 0);
        }
        world_run_until(&world, 1);
        assert_string_equal(request.error.text, cases[i].text);
        assert_true(request.error.outcome_unknown);
        world_end(&world);
    }
}

static void a_request_too_many_is_told_so_unless_it_is_cancelled(void **state)
{
    (void)state;
    const struct client_contact contact = {world_text("10.0.0.1"), CLIENT_PORT_DEFAULT};
    struct client_config config = world_config(&contact, 1);
    struct client_request first = world_send_request(&conversation), second = first;
    config.requests_max = 1;
    world_init(&world, 1);
    world_create(&world, &config);
    client_submit(world.client, &first);
    client_submit(world.client, &second);
    assert_string_equal(second.error.text,
                        "1 requests of this client are in flight; wait for some to finish");
    client_cancel(world.client, &second);
    world_drain(&world);
    assert_int_equal(world.completed, 1);
    world_end(&world);
}

static void an_answer_counts_only_from_where_the_request_went_and_once_it_has_left(void **state)
{
    (void)state;
    const struct message ok = {.type = MESSAGE_STATUS};
    struct client_request request = world_send_request(&conversation);
    world_warm(&world, 2);
    all_refuse(COLUMBA_OK, 0);
    client_submit(world.client, &request);
    world_drain(&world);
    const uint64_t id = world.last_request_id, clock = world_clock(&world, 0);
    const uint32_t first = world.last_connection;
    client_received(world.client, 1 - first, id, clock, &ok);
    client_received(world.client, first, world.client->slot_count, clock, &ok);
    client_received(world.client, first, id, clock,
                    &(struct message){.type = MESSAGE_STATUS, .status.error = ERR_OUTCOME_UNKNOWN});
    client_received(world.client, first, id, clock, &ok);
    world_drain(&world);
    assert_int_equal(world.completed, 0);
    all_refuse(ERR_INVALID, 1);
    world_run_until(&world, 1);
    assert_true(request.error.code == ERR_INVALID && request.error.outcome_unknown);
    world_end(&world);
}

static void when_its_only_connected_replica_has_failed_another_node_is_asked(void **state)
{
    (void)state;
    world_start(&world, 5, 1);
    const struct id some = owned_by(1, 5);
    world.nodes[2].refuses = world.nodes[3].refuses = true;
    assert_int_equal(world_reach(&world, NULL) | world_reach(&world, "node2"), COLUMBA_OK);
    all_refuse(ERR_STARTING, 1);
    world.nodes[0].answer = world_answers_well;
    assert_int_equal(send_to(some), 0);
    assert_int_equal(world.asked_count, 2);
    world_end(&world);
}

static void when_the_only_node_at_home_has_failed_one_elsewhere_is_asked(void **state)
{
    (void)state;
    world_start(&world, 3, 1);
    world.has_centres = true;
    reach_all();
    world.nodes[1].refuses = true;
    world_cut(&world, 1);
    all_refuse(ERR_STARTING, 9);
    world.nodes[2].answer = world_answers_well;
    assert_int_equal(send_to(conversation), 2);
    assert_int_equal(world.asked_count, 2);
    world_end(&world);
}

static void a_request_for_one_node_ends_with_it_while_others_wait_on(void **state)
{
    (void)state;
    struct client_request one = world_send_request(&conversation), any = one;
    world_start(&world, 2, 2);
    world.nodes[0].refuses = world.nodes[1].hangs = true;
    one.node = 0;
    client_submit(world.client, &any);
    assert_int_equal(world_do(&world, &one), ERR_NO_NODE);
    assert_true(world.now_ms < 1000 && client_in_flight(world.client) == 1);
    world_end(&world);
}

static void each_refusal_that_passes_is_repeated_at_once_three_times_or_after_a_pause(void **state)
{
    (void)state;
    static const struct {
        enum columba_error error;
        unsigned at_once;
    } cases[] = {{ERR_SHUTTING_DOWN, 3}, {ERR_STARTING, 3},        {ERR_CLOCK_WRONG, 3},
                 {ERR_BAD_ANSWER, 3},    {ERR_DISCONNECTED, 3},    {ERR_STALE_TOPOLOGY, 3},
                 {ERR_NOT_A_REPLICA, 0}, {ERR_OVERLOADED, 0},      {ERR_DISK_FULL, 0},
                 {ERR_TIMEOUT, 0},       {ERR_OUTCOME_UNKNOWN, 0}, {ERR_RATE_LIMITED, 0}};
    struct client_request request = world_send_request(&conversation);
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        world_warm(&world, 2);
        all_refuse(cases[i].error, 100);
        client_submit(world.client, &request);
        world_drain(&world);
        assert_int_equal(world.asked_count, 1 + cases[i].at_once);
        /* While it pauses it makes no node look busy. */
        assert_int_equal(world.client->nodes[0]->requests + world.client->nodes[1]->requests, 0);
        world_run_until(&world, 1);
        const struct world_asked *last = &world.asked[world.asked_count - 1];
        assert_in_range(last->at_ms - last[-1].at_ms, RETRY_MAX_MS / 2, RETRY_MAX_MS);
        assert_int_equal(request.error.outcome_unknown, cases[i].error == ERR_OUTCOME_UNKNOWN);
        assert_string_equal(request.error.text, error_text(cases[i].error));
        world_end(&world);
    }
}

static void a_read_or_a_ping_that_is_lost_has_no_outcome_to_be_unknown(void **state)
{
    (void)state;
    for (unsigned i = 0; i < 4; i++) {
        struct client_request request = world_read_request(&conversation);
        request.message.type = i % 2 ? MESSAGE_PING : MESSAGE_HISTORY_READ;
        request.timeout_ms = 10;
        world_warm(&world, 1);
        world.nodes[0].is_mute = true;
        client_submit(world.client, &request);
        world_drain(&world);
        if (i >= 2) {
            world_cut(&world, 0);
        }
        world_run_until(&world, 1);
        assert_int_equal(request.error.code, i >= 2 ? ERR_DISCONNECTED : ERR_TIMEOUT);
        assert_false(request.error.outcome_unknown);
        world_end(&world);
    }
}

static void a_write_that_was_refused_and_has_not_left_again_was_not_done(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    request.timeout_ms = 1000;
    world_warm(&world, 1);
    all_refuse(ERR_OVERLOADED, 1);
    client_submit(world.client, &request);
    world_drain(&world);
    world.nodes[0].hangs = true;
    world_cut(&world, 0);
    world_run_until(&world, 1);
    assert_true(request.error.code == ERR_OVERLOADED && !request.error.outcome_unknown);
    world_end(&world);
}

static void a_draining_node_is_avoided_for_a_while_even_by_who_flees_a_busy_one(void **state)
{
    (void)state;
    struct client_request requests[NODE_BUSY_REQUESTS + 4];
    world_warm(&world, 2);
    const struct id first = owned_by(0, 2);
    all_refuse(ERR_SHUTTING_DOWN, 1);
    world.nodes[0].answer = world_answers_well;
    send_to(owned_by(1, 2));
    world.nodes[0].is_mute = true;
    world_run(&world, DRAINING_AVOID_MS - 1);
    for (unsigned i = 0; i < NODE_BUSY_REQUESTS + 4; i++) {
        requests[i] = world_send_request(&first);
        requests[i].waits = i == NODE_BUSY_REQUESTS + 2; /* that one flees from nobody */
        world_run(&world, requests[i].waits);
        client_submit(world.client, &requests[i]);
        world_drain(&world);
        assert_int_equal(world.asked[world.asked_count - 1].node, i == NODE_BUSY_REQUESTS + 3);
    }
    world_end(&world);
}

static void a_contact_that_the_ring_does_not_list_serves_and_chooses_no_home(void **state)
{
    (void)state;
    world_start(&world, 4, 1);
    world.has_centres = true;
    struct message *greeting = &world.nodes[0].greeting;
    *greeting = world_welcome(&world, 0);
    greeting->welcome.nodes++;
    greeting->welcome.node_count--;
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    assert_int_equal(world.client->home, TOPOLOGY_DATACENTER_NONE);
    assert_int_equal(send_to(conversation), 0);
    world_end(&world);
}

static void the_ring_is_taken_with_its_racks_tokens_states_and_factors(void **state)
{
    (void)state;
    static const uint64_t tokens[] = {UINT64_C(1) << 50, UINT64_C(1) << 51};
    struct message_node listed[5];
    world_start(&world, 5, 1);
    world.has_centres = true;
    struct message *greeting = &world.nodes[0].greeting;
    *greeting = world_welcome(&world, 0);
    greeting->welcome.nodes = memcpy(listed, greeting->welcome.nodes, sizeof(listed));
    greeting->welcome.factors =
        (struct message_factor[]){{world_text("dc1"), 1}, {world_text("dc2"), 2}};
    greeting->welcome.fanout_members_max = 77;
    listed[3].rack = listed[2].rack;
    listed[2].tokens = tokens;
    listed[2].token_count = 2;
    listed[1].state = MEMBER_JOINING;
    listed[1].since = 1;
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    const struct topology *ring = world.client->topology;
    const struct replica_set *replicas = placement_replicas(ring, tokens[1]);
    unsigned chosen = 0;
    for (unsigned i = 0; i < replicas->settled; i++) {
        chosen |= 1u << replicas->node[i];
    }
    assert_int_equal(chosen, 1u << 0 | 1u << 2 | 1u << 4);
    assert_true(ring->nodes[1].since == 1 && client_fanout_members_max(world.client) == 77);
    world_end(&world);
}

static void a_request_goes_by_the_kind_of_its_partition(void **state)
{
    (void)state;
    world_warm(&world, 5);
    reach_all();
    for (uint8_t i = 1; i < 10; i++) {
        struct client_request request = world_send_request(&(struct id){{i}});
        request.partition_kind = PARTITION_USER;
        const uint64_t token =
            token_on_ring(token_of_partition(PARTITION_USER, &request.partition));
        world_do(&world, &request);
        assert_int_equal(world.asked[i - 1].node, (token / (UINT64_MAX / 5) + 1) % 5);
    }
    world_end(&world);
}

static void of_many_nodes_some_are_connected_for_a_second_opinion_and_some_tell_the_time(
    void **state)
{
    (void)state;
    struct client_contact contacts[CLIENT_CONTACTS_MAX];
    for (uint16_t i = 0; i < CLIENT_CONTACTS_MAX; i++) {
        contacts[i] =
            (struct client_contact){world_text("10.0.0.1"), (uint16_t)(CLIENT_PORT_DEFAULT + i)};
    }
    struct client_config config = world_config(contacts, CLIENT_CONTACTS_MAX);
    struct client_request request = world_send_request(&conversation);
    world_init(&world, 1);
    world_create(&world, &config);
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    world.nodes[0].greeting = world_welcome(&world, 1); /* no second name of the first */
    all_refuse(ERR_UNAVAILABLE, 2);
    assert_int_equal(world_do(&world, &request), ERR_UNAVAILABLE);
    assert_int_equal(world.connect_count, 1 + WANTED_AT_ONCE_MAX);
    assert_int_equal(client_unix_ms(world.client), world_unix_ms(&world, 0));
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_keyspace_has_its_own_replicas),
        cmocka_unit_test(one_replica_is_connected_for_a_request_and_no_other_node),
        cmocka_unit_test(what_has_no_partition_goes_to_each_node_in_turn),
        cmocka_unit_test(a_busy_replica_is_left_for_another_at_home_only),
        cmocka_unit_test(where_all_drain_the_first_replica_is_asked),
        cmocka_unit_test(home_is_where_the_first_contact_is_whoever_tells_of_a_newer_ring),
        cmocka_unit_test(an_older_ring_takes_no_newer_ones_place),
        cmocka_unit_test(nodes_at_one_address_are_told_apart_by_their_ports),
        cmocka_unit_test(of_a_large_cluster_that_is_gone_some_are_tried_at_a_time),
        cmocka_unit_test(a_node_that_is_named_is_the_only_one_asked_and_blamed),
        cmocka_unit_test(what_had_not_left_yet_goes_elsewhere_even_if_it_may_be_sent_once_only),
        cmocka_unit_test(each_request_of_a_lost_connection_has_its_own_fate),
        cmocka_unit_test(a_refusal_is_taken_to_those_connected_at_once),
        cmocka_unit_test(success_leaves_nothing_of_an_error_before),
        cmocka_unit_test(a_write_without_an_answer_tells_what_became_of_it),
        cmocka_unit_test(a_request_too_many_is_told_so_unless_it_is_cancelled),

        cmocka_unit_test(an_answer_counts_only_from_where_the_request_went_and_once_it_has_left),
        cmocka_unit_test(when_its_only_connected_replica_has_failed_another_node_is_asked),
        cmocka_unit_test(when_the_only_node_at_home_has_failed_one_elsewhere_is_asked),
        cmocka_unit_test(a_request_for_one_node_ends_with_it_while_others_wait_on),
        cmocka_unit_test(each_refusal_that_passes_is_repeated_at_once_three_times_or_after_a_pause),
        cmocka_unit_test(a_read_or_a_ping_that_is_lost_has_no_outcome_to_be_unknown),
        cmocka_unit_test(a_write_that_was_refused_and_has_not_left_again_was_not_done),
        cmocka_unit_test(a_draining_node_is_avoided_for_a_while_even_by_who_flees_a_busy_one),
        cmocka_unit_test(a_contact_that_the_ring_does_not_list_serves_and_chooses_no_home),
        cmocka_unit_test(the_ring_is_taken_with_its_racks_tokens_states_and_factors),
        cmocka_unit_test(a_request_goes_by_the_kind_of_its_partition),
        cmocka_unit_test(
            of_many_nodes_some_are_connected_for_a_second_opinion_and_some_tell_the_time),
    };
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + test_client_nodes();
}
