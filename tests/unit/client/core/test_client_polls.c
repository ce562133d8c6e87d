/* What long polls cost in connections and pings, and what a new ring version does to them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/core/internal.h" /* for its limits */
#include "client_world.h"

enum { NODES = 5, DEVICES = 5000, MINUTE_MS = 60000, LEAVES_WITHIN_MS = 3200 };

static struct world world;
static struct client_request polls[DEVICES];
static unsigned pings;
static unsigned polls_on[WORLD_CONNECTIONS_MAX];
static struct {
    unsigned count;
    unsigned node;
    uint32_t connection;
    uint64_t id;
} polled; /* and the last of them */

static bool parks_polls(struct world *at, unsigned node, const struct message *request,
                        struct message *out_answer)
{
    pings += request->type == MESSAGE_PING;
    if (request->type != MESSAGE_SYNC) {
        return world_answers_well(at, node, request, out_answer);
    }
    polls_on[at->last_connection]++;
    polled.count++;
    polled.node = node;
    polled.connection = at->last_connection;
    polled.id = at->last_request_id;
    return false;
}

static int start(void **state)
{
    (void)state;
    world_warm(&world, NODES);
    for (unsigned i = 0; i < NODES; i++) {
        world.nodes[i].answer = parks_polls;
    }
    pings = 0;
    polled.count = 0;
    memset(polls_on, 0, sizeof polls_on);
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static void devices_poll(unsigned first, unsigned count)
{
    for (unsigned i = first; i < first + count; i++) {
        polls[i] = (struct client_request){.message = {.type = MESSAGE_SYNC},
                                           .has_partition = true,
                                           .partition_kind = PARTITION_USER,
                                           .partition = {{(uint8_t)i, (uint8_t)(i >> 8), 3}},
                                           .node = CLIENT_NODE_ANY,
                                           .waits = true,
                                           .no_attempt_timeout = true,
                                           .timeout_ms = 60 * MINUTE_MS};
        client_submit(world.client, &polls[i]);
    }
    world_drain(&world);
}

static unsigned open_count(void)
{
    unsigned count = 0;
    for (unsigned i = 0; i < WORLD_CONNECTIONS_MAX; i++) {
        count += world.node_of_connection[i] >= 0;
    }
    return count;
}

/* Faster than world_run, for minutes in which little happens. */
static void time_pass(uint64_t ms)
{
    for (uint64_t passed_ms = 0; passed_ms < ms; passed_ms += 50) {
        world.now_ms += 49;
        world_run(&world, 1);
    }
}

static unsigned pings_in_a_minute(void)
{
    pings = 0;
    time_pass(MINUTE_MS);
    return pings;
}

static void receive(uint64_t id, const struct message *message)
{
    client_received(world.client, polled.connection, id, world_clock(&world, 0), message);
    world_drain(&world);
}

static void poll_refuse(enum columba_error error, uint32_t retry_after_ms)
{
    receive(polled.id,
            &(struct message){.type = MESSAGE_STATUS,
                              .status = {.error = error, .retry_after_ms = retry_after_ms}});
}

static void assert_all_wait_elsewhere(unsigned count, unsigned node)
{
    for (unsigned i = 0; i < count; i++) {
        assert_int_equal(polls[i].state, REQUEST_SENT);
        assert_int_not_equal(world.node_of_connection[polls[i].connection], node);
    }
}

static void assert_frozen_node_is_left(unsigned count, uint64_t within_ms)
{
    const unsigned node = (unsigned)world.node_of_connection[polls[0].connection];
    world.nodes[node].is_mute = true;
    time_pass(within_ms);
    assert_all_wait_elsewhere(count, node);
}

static void connections_grow_with_devices_plus_nodes_and_close_when_unused(void **state)
{
    (void)state;
    devices_poll(0, DEVICES);
    time_pass(2ULL * UNUSED_CHECK_MS);
    assert_int_equal(polled.count, DEVICES);
    assert_in_range(open_count(), 1, DEVICES / POLLS_PER_CONNECTION + NODES);
    for (unsigned i = 0; i < WORLD_CONNECTIONS_MAX; i++) {
        assert_in_range(polls_on[i], 0, POLLS_PER_CONNECTION);
    }
    for (unsigned i = 0; i < DEVICES; i++) {
        client_cancel(world.client, &polls[i]);
    }
    time_pass(2 * UNUSED_CHECK_MS + 1000);
    assert_int_equal(open_count(), 1);
    assert_null(strstr(world.news, "down"));
    assert_int_equal(client_next_deadline_ms(world.client), UINT64_MAX);
    devices_poll(0, DEVICES);
    assert_int_equal(polled.count, 2 * DEVICES);
}

static void many_idle_devices_leave_a_frozen_node_quickly(void **state)
{
    (void)state;
    devices_poll(0, DEVICES);
    time_pass(MINUTE_MS);
    assert_frozen_node_is_left(DEVICES, LEAVES_WITHIN_MS);
}

static void polls_avoid_a_node_that_accepts_no_more_connections_or_is_lost(void **state)
{
    (void)state;
    world.nodes[0].refuses = true;
    devices_poll(0, DEVICES);
    assert_int_equal(polled.count, DEVICES);
    world.nodes[0].refuses = false;
    world.nodes[1].refuses = true;
    world_cut(&world, 1);
    time_pass(1000);
    assert_all_wait_elsewhere(DEVICES, 1);
    client_suspend(world.client);
    time_pass(1000);
    assert_int_equal(world.completed, DEVICES);
    assert_int_equal(open_count(), 0);
}

static void an_idle_device_pings_rarely_and_still_leaves_a_frozen_node(void **state)
{
    (void)state;
    devices_poll(0, 1);
    assert_in_range(pings_in_a_minute(), 1, 11);
    assert_in_range(pings_in_a_minute(), 1, 2);
    assert_frozen_node_is_left(1, IDLE_HEARTBEAT_MS + LEAVES_WITHIN_MS);
}

static void a_device_that_sends_leaves_a_frozen_node_quickly(void **state)
{
    (void)state;
    struct client_request send = world_send_request(&(struct id){{7}});
    devices_poll(0, 1);
    time_pass(MINUTE_MS);
    assert_int_equal(world_do(&world, &send), COLUMBA_OK);
    assert_frozen_node_is_left(1, LEAVES_WITHIN_MS);
}

static void a_second_session_ends_the_idleness_of_the_first(void **state)
{
    (void)state;
    unsigned elsewhere = 0;
    devices_poll(0, 1);
    do {
        devices_poll(++elsewhere, 1);
        client_cancel(world.client, &polls[elsewhere]);
    } while (polled.connection == polls[0].connection);
    time_pass(MINUTE_MS);
    devices_poll(elsewhere, 1);
    assert_frozen_node_is_left(1, LEAVES_WITHIN_MS);
}

static void a_heartbeat_that_was_set_holds_when_idle(void **state)
{
    (void)state;
    world.client->config.heartbeat_ms = 2000;
    devices_poll(0, 1);
    time_pass(MINUTE_MS);
    assert_in_range(pings_in_a_minute(), 29, 31);
}

static void a_device_that_lost_its_node_calls_other_nodes_only_if_no_replica_answers(void **state)
{
    (void)state;
    devices_poll(0, 1);
    time_pass(2 * UNUSED_CHECK_MS + 1000);
    assert_int_equal(open_count(), 1);
    world_cut(&world, polled.node);
    time_pass(1000);
    assert_int_equal(open_count(), 3);
    for (unsigned i = 0; i < WORLD_CONNECTIONS_MAX; i++) {
        if (world.node_of_connection[i] >= 0) {
            world.nodes[world.node_of_connection[i]].refuses = true;
            world_close(&world, i, "reset");
        }
    }
    time_pass(1000);
    assert_int_equal(open_count(), NODES - 3);
}

static void a_poll_stays_with_a_node_that_reloads_while_requests_avoid_it(void **state)
{
    (void)state;
    devices_poll(0, 1);
    const unsigned node = polled.node;
    struct client_request read = world_read_request(&polls[0].partition);
    read.partition_kind = PARTITION_USER;
    poll_refuse(ERR_SHUTTING_DOWN, 500);
    assert_int_equal(world_do(&world, &read), COLUMBA_OK);
    assert_int_not_equal(world.asked[world.asked_count - 1].node, node);
    for (unsigned i = 0; i < 8; i++) {
        time_pass(100);
        assert_int_equal(polled.count, 2 + i);
        assert_int_equal(polled.node, node);
        poll_refuse(ERR_STALE_TOPOLOGY, 1);
    }
}

static void a_poll_follows_a_ring_that_comes_on_its_connection(void **state)
{
    (void)state;
    for (unsigned i = 0; i == 0 || polled.node != NODES - 1; i++) {
        devices_poll(i, 1);
    }
    world.node_count--;
    struct message welcome = world_welcome(&world, 0);
    welcome.welcome.topology_version++;
    receive(0, &welcome);
    poll_refuse(ERR_STALE_TOPOLOGY, 1);
    time_pass(100);
    assert_int_not_equal(polled.node, NODES - 1);
}

static unsigned cut_off_nodes; /* a bit for each */

static bool parks_polls_unless_cut_off(struct world *at, unsigned node,
                                       const struct message *request, struct message *out_answer)
{
    if (request->type != MESSAGE_SYNC || (cut_off_nodes >> node & 1U) == 0) {
        return parks_polls(at, node, request, out_answer);
    }
    *out_answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_UNAVAILABLE}};
    return true;
}

static void a_poll_that_a_cut_off_node_rejects_waits_for_a_distant_replica(void **state)
{
    (void)state;
    devices_poll(0, 1);
    time_pass(2 * UNUSED_CHECK_MS + 1000);
    const unsigned node = polled.node;
    cut_off_nodes = 1U << node;
    for (unsigned i = 0; i < NODES; i++) {
        world.nodes[i].answer = parks_polls_unless_cut_off;
        world.nodes[i].hangs = true;
    }
    poll_refuse(ERR_UNAVAILABLE, 0);
    time_pass(1000);
    for (unsigned i = 0; i < WORLD_CONNECTIONS_MAX; i++) {
        world.opened[i] = world.node_of_connection[i] >= 0;
    }
    time_pass(RETRY_MAX_MS);
    assert_int_equal(world.completed, 0);
    assert_all_wait_elsewhere(1, node);
    cut_off_nodes = (1U << NODES) - 1;
    poll_refuse(ERR_UNAVAILABLE, 0);
    time_pass(RETRY_MAX_MS);
    assert_int_equal(world.completed, 1);
    assert_int_equal(polls[0].error.code, ERR_UNAVAILABLE);
}

static void a_poll_leaves_a_cut_off_node_also_if_its_other_connections_are_dead(void **state)
{
    (void)state;
    devices_poll(0, 1);
    const unsigned node = polled.node;
    cut_off_nodes = 1U << node;
    for (unsigned i = 0; i < NODES; i++) {
        world.nodes[i].answer = parks_polls_unless_cut_off;
    }
    for (unsigned i = 0; i < WORLD_CONNECTIONS_MAX; i++) {
        const int at = world.node_of_connection[i];
        world.is_forgotten[i] = at != (int)node;
    }
    time_pass(1000);
    poll_refuse(ERR_UNAVAILABLE, 0);
    time_pass(6000);
    assert_all_wait_elsewhere(1, node);
    assert_false(world.is_forgotten[polls[0].connection]);
    assert_int_equal(polled.count, 2);
}

/* ---- nodes that are slow ---- */

static unsigned poll_node(void)
{
    assert_int_equal(polls[0].state, REQUEST_SENT);
    return (unsigned)world.node_of_connection[polls[0].connection];
}

static struct client_request read_beside_poll(void)
{
    struct client_request read = world_read_request(&polls[0].partition);
    read.partition_kind = PARTITION_USER;
    return read;
}

/* Returns the node of the device's poll. */
static unsigned hedging_device_polls(void)
{
    world.client->config.hedges = true;
    devices_poll(0, 1);
    struct client_request read = read_beside_poll();
    assert_int_equal(world_do(&world, &read), COLUMBA_OK);
    return poll_node();
}

static void next_page_ask(void)
{
    client_cancel(world.client, &polls[0]);
    devices_poll(0, 1);
}

/* The node ignores a read and its PING for so long, and then responds again. */
static void node_pause(unsigned node, uint64_t pause_ms)
{
    struct client_request read = read_beside_poll();
    world.nodes[node].is_mute = true;
    client_submit(world.client, &read);
    world_run(&world, pause_ms);
    client_cancel(world.client, &read);
    world.nodes[node].is_mute = false;
    for (uint32_t i = 0; i < WORLD_CONNECTIONS_MAX; i++) {
        if (world.node_of_connection[i] == (int)node) {
            client_received(world.client, i, CONTROL_REQUEST_ID, world_clock(&world, node),
                            &(struct message){.type = MESSAGE_PING, .ping = {.answer = true}});
        }
    }
    world_drain(&world);
}

static void all_polls_leave_a_node_as_soon_as_a_request_finds_it_frozen(void **state)
{
    (void)state;
    const unsigned node = hedging_device_polls();
    devices_poll(1, DEVICES - 1);
    unsigned count = 0;
    for (unsigned i = 0; i < DEVICES; i++) {
        count += world.node_of_connection[polls[i].connection] == (int)node;
    }
    node_pause(node, LATE_MIN_MS + STUCK_MIN_MS);
    assert_all_wait_elsewhere(DEVICES, node);
    assert_int_equal(polled.count, DEVICES + count);
}

static void a_device_connects_to_another_replica_to_leave_a_frozen_node(void **state)
{
    (void)state;
    const unsigned node = hedging_device_polls();
    time_pass(2 * UNUSED_CHECK_MS + 1000);
    assert_int_equal(open_count(), 1);
    struct client_request edit = read_beside_poll();
    edit.message = (struct message){.type = MESSAGE_CHANGE}; /* no hedge connects for it */
    world.nodes[node].is_mute = true;
    client_submit(world.client, &edit);
    world_run(&world, LATE_MIN_MS + STUCK_MIN_MS);
    assert_int_not_equal(poll_node(), node);
    client_cancel(world.client, &edit);
}

static void a_short_pause_moves_no_poll(void **state)
{
    (void)state;
    const unsigned node = hedging_device_polls();
    node_pause(node, LATE_MIN_MS + STUCK_MIN_MS - 1);
    next_page_ask();
    time_pass(1000);
    assert_int_equal(poll_node(), node);
    assert_int_equal(polled.count, 2);
}

static void a_session_leaves_a_stuttering_node_once_and_returns_when_it_is_well(void **state)
{
    (void)state;
    const unsigned node = hedging_device_polls();
    node_pause(node, 200);
    const unsigned refuge = poll_node();
    assert_int_not_equal(refuge, node);
    for (unsigned i = 0; i < 200; i++) {
        time_pass(800);
        next_page_ask();
        assert_int_equal(poll_node(), refuge);
        node_pause(node, 200);
    }
    assert_int_equal(polled.count, 2 + 200);
    time_pass(POLLS_AVOID_MS);
    next_page_ask();
    assert_int_equal(poll_node(), node);
}

static bool answers_only_pings(struct world *at, unsigned node, const struct message *request,
                               struct message *out_answer)
{
    return request->type == MESSAGE_PING && world_answers_well(at, node, request, out_answer);
}

static void a_poll_leaves_a_node_that_answers_pings_but_serves_slowly(void **state)
{
    (void)state;
    const unsigned node = hedging_device_polls();
    struct client_request edit = read_beside_poll();
    edit.message = (struct message){.type = MESSAGE_CHANGE};
    world.nodes[node].answer = answers_only_pings;
    client_submit(world.client, &edit);
    world_drain(&world);
    const uint64_t id = world.last_request_id;
    world_run(&world, 300);
    assert_int_equal(poll_node(), node);
    receive(id, &(struct message){.type = MESSAGE_STATUS});
    world_run(&world, 1);
    assert_int_not_equal(poll_node(), node);
}

static void a_poll_leaves_a_frozen_node_also_when_all_have_been_stuck_lately(void **state)
{
    (void)state;
    const unsigned node = hedging_device_polls();
    for (unsigned i = 0; i < NODES; i++) {
        node_repel_polls(world.client, world.client->nodes[i]);
    }
    time_pass(2000);
    assert_int_equal(polled.count, 1);
    node_pause(node, LATE_MIN_MS + STUCK_MIN_MS);
    assert_int_not_equal(poll_node(), node);
}

static void pages_come(unsigned count, uint64_t gap_ms)
{
    const struct message_sync_event event = {0};
    const struct message_position position = {0};
    const struct message page = {
        .type = MESSAGE_SYNC_EVENTS,
        .sync_events = {
            .events = &event, .event_count = 1, .positions = &position, .position_count = 1}};
    next_page_ask();
    for (unsigned i = 0; i < count; i++) {
        world_run(&world, gap_ms);
        receive(polled.id, &page);
        assert_int_equal(polls[0].error.code, COLUMBA_OK);
        next_page_ask();
    }
}

static void polls_leave_a_node_whose_steady_pages_stop_because_it_is_frozen(void **state)
{
    (void)state;
    const unsigned node = hedging_device_polls();
    devices_poll(1, 100);
    pages_come(30, 20);
    pings = 0;
    pages_come(100, 20);
    assert_in_range(pings, 0, 2 * (NODES - 1)); /* the heartbeats of the other nodes */
    world.nodes[node].is_mute = true;
    world_run(&world, 80 + STUCK_MIN_MS);
    assert_all_wait_elsewhere(101, node);
}

static void the_end_of_steady_pages_costs_few_pings_and_moves_no_poll(void **state)
{
    (void)state;
    const unsigned node = hedging_device_polls();
    devices_poll(1, 100);
    const unsigned usual = pings_in_a_minute();
    pages_come(30, 20);
    assert_in_range(pings_in_a_minute(), usual, usual + 10);
    assert_int_equal(poll_node(), node);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, start, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(connections_grow_with_devices_plus_nodes_and_close_when_unused),
        TEST(many_idle_devices_leave_a_frozen_node_quickly),
        TEST(polls_avoid_a_node_that_accepts_no_more_connections_or_is_lost),
        TEST(an_idle_device_pings_rarely_and_still_leaves_a_frozen_node),
        TEST(a_device_that_sends_leaves_a_frozen_node_quickly),
        TEST(a_second_session_ends_the_idleness_of_the_first),
        TEST(a_heartbeat_that_was_set_holds_when_idle),
        TEST(a_device_that_lost_its_node_calls_other_nodes_only_if_no_replica_answers),
        TEST(a_poll_stays_with_a_node_that_reloads_while_requests_avoid_it),
        TEST(a_poll_follows_a_ring_that_comes_on_its_connection),
        TEST(a_poll_that_a_cut_off_node_rejects_waits_for_a_distant_replica),
        TEST(a_poll_leaves_a_cut_off_node_also_if_its_other_connections_are_dead),
        TEST(all_polls_leave_a_node_as_soon_as_a_request_finds_it_frozen),
        TEST(a_device_connects_to_another_replica_to_leave_a_frozen_node),
        TEST(a_short_pause_moves_no_poll),
        TEST(polls_leave_a_node_whose_steady_pages_stop_because_it_is_frozen),
        TEST(the_end_of_steady_pages_costs_few_pings_and_moves_no_poll),
        TEST(a_session_leaves_a_stuttering_node_once_and_returns_when_it_is_well),
        TEST(a_poll_leaves_a_node_that_answers_pings_but_serves_slowly),
        TEST(a_poll_leaves_a_frozen_node_also_when_all_have_been_stuck_lately),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
