/* A client that reaches its nodes only through a round-robin load balancer. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client_world.h"

static struct world world;
static const struct id conversation = {{7}};
static enum columba_error refusal;

static void begin(bool is_single_address)
{
    const struct client_contact contact = {world_text("balancer.example"), 443};
    struct client_config config = world_config(&contact, 1);
    config.is_single_address = is_single_address;
    world_init(&world, 5);
    world.has_balancer = true;
    world_create(&world, &config);
}

static bool refuses(struct world *at, unsigned node, const struct message *request,
                    struct message *out_answer)
{
    (void)at;
    (void)node;
    (void)request;
    *out_answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = refusal}};
    return true;
}

static void first_nodes_refuse(unsigned count, enum columba_error error)
{
    refusal = error;
    for (unsigned i = 0; i < count; i++) {
        world.nodes[i].answer = refuses;
    }
}

static bool answers_only_pings(struct world *at, unsigned node, const struct message *request,
                               struct message *out_answer)
{
    return request->type == MESSAGE_PING && world_answers_well(at, node, request, out_answer);
}

static enum columba_error send_one(void)
{
    struct client_request request = world_send_request(&conversation);
    return world_do(&world, &request);
}

/* Returns the id for answer_late. */
static uint64_t submit_unanswered(struct client_request *request)
{
    world.nodes[0].answer = answers_only_pings;
    request->timeout_ms = 600000;
    client_submit(world.client, request);
    world_drain(&world);
    return world.last_request_id;
}

static void answer_late(uint64_t id)
{
    static const struct message done = {.type = MESSAGE_STATUS};
    client_received(world.client, 0, id, world_clock(&world, 0), &done);
    world_drain(&world);
}

static void a_node_that_is_cut_off_is_left(void **state)
{
    (void)state;
    for (int is_single = 0; is_single < 2; is_single++) {
        begin(is_single);
        assert_int_equal(send_one(), COLUMBA_OK);
        first_nodes_refuse(1, ERR_UNAVAILABLE);
        assert_int_equal(send_one(), COLUMBA_OK);
        assert_int_equal(world.balanced, 2);
        assert_int_equal(world.connect_count == world.balanced, is_single);
        world_end(&world);
    }
}

static void an_outage_does_not_cost_a_connection_per_request(void **state)
{
    (void)state;
    begin(true);
    first_nodes_refuse(5, ERR_UNAVAILABLE);
    for (unsigned i = 0; i < 50; i++) {
        assert_int_equal(send_one(), ERR_UNAVAILABLE);
    }
    assert_int_equal(world.balanced, 2);
    world_end(&world);
}

static void it_dials_until_it_meets_a_replica(void **state)
{
    (void)state;
    begin(true);
    first_nodes_refuse(4, ERR_NOT_A_REPLICA);
    assert_int_equal(send_one(), COLUMBA_OK);
    assert_string_equal(world.news, "up balancer.example:443\n");
    world_end(&world);
}

static void a_slow_handshake_gets_more_time(void **state)
{
    (void)state;
    for (int is_single = 0; is_single < 2; is_single++) {
        begin(is_single);
        world.nodes[0].is_mute_greeting = true;
        world.nodes[1].is_mute_greeting = true;
        struct client_request request = world_send_request(&conversation);
        submit_unanswered(&request);
        while (world.balanced < 2) {
            world_run(&world, 1);
        }
        world_run(&world, is_single ? 15000 : 3400);
        assert_int_equal(world.balanced, 2);
        world.nodes[1].is_mute_greeting = false;
        world_greet(&world, 0, 1);
        world_run_until(&world, 1);
        assert_int_equal(request.error.code, COLUMBA_OK);
        world_end(&world);
    }
}

static void a_response_may_trickle_in_but_silence_ends_the_connection(void **state)
{
    (void)state;
    begin(true);
    struct client_request request = world_send_request(&conversation);
    const uint64_t id = submit_unanswered(&request);
    world.nodes[0].is_mute = true;
    for (unsigned i = 0; i < 15; i++) {
        world_run(&world, 4000);
        client_heard(world.client, 0);
    }
    answer_late(id);
    assert_int_equal(world.completed, 1);
    assert_int_equal(world.asked_count, 1);
    assert_int_equal(world_do(&world, &request), COLUMBA_OK);
    assert_int_equal(world.balanced, 2);
    world_end(&world);
}

static void a_renewal_waits_for_requests_in_flight(void **state)
{
    (void)state;
    begin(true);
    struct client_request request = world_send_request(&conversation);
    request.not_idempotent = true;
    const uint64_t id = submit_unanswered(&request);
    client_renew(world.client);
    world_run(&world, 1000);
    answer_late(id);
    assert_int_equal(request.error.code, COLUMBA_OK);
    assert_int_equal(send_one(), COLUMBA_OK);
    assert_int_equal(world.nodes[1].asked, 1);
    world_end(&world);
}

static void a_long_poll_needs_no_pings(void **state)
{
    (void)state;
    begin(true);
    struct client_request request = world_send_request(&conversation);
    request.waits = true;
    request.attempt_timeout_ms = 20000;
    const uint64_t id = submit_unanswered(&request);
    world_run(&world, 16000);
    assert_int_equal(world.last_request_id, id);
    world_end(&world);
}

static void an_offline_client_dials_rarely_unless_a_call_waits(void **state)
{
    (void)state;
    begin(true);
    world.dead_host = "balancer.example";
    assert_int_equal(send_one(), ERR_NO_NODE);
    world_run(&world, 600000);
    const unsigned dials = world.connect_count;
    assert_in_range(dials, 20, 50);
    while (world.connect_count == dials) {
        world_run(&world, 1);
    }
    world.dead_host = NULL;
    assert_int_equal(send_one(), COLUMBA_OK);
    world_end(&world);
}

static void a_suspended_client_has_no_connection_and_no_timer(void **state)
{
    (void)state;
    for (int is_single = 0; is_single < 2; is_single++) {
        begin(is_single);
        struct client_request request = world_send_request(&conversation);
        submit_unanswered(&request);
        const unsigned dials = world.connect_count;
        client_suspend(world.client);
        world_run(&world, 60000);
        assert_int_equal(request.error.code, ERR_NO_NODE);
        assert_true(request.error.outcome_unknown);
        assert_int_equal(send_one(), ERR_NO_NODE);
        assert_int_equal(world.connect_count, dials);
        assert_int_equal(world.node_of_connection[0], -1);
        assert_int_equal(client_next_deadline_ms(world.client), UINT64_MAX);
        client_resume(world.client);
        assert_int_equal(send_one(), COLUMBA_OK);
        world_end(&world);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_that_is_cut_off_is_left),
        cmocka_unit_test(an_outage_does_not_cost_a_connection_per_request),
        cmocka_unit_test(it_dials_until_it_meets_a_replica),
        cmocka_unit_test(a_slow_handshake_gets_more_time),
        cmocka_unit_test(a_response_may_trickle_in_but_silence_ends_the_connection),
        cmocka_unit_test(a_renewal_waits_for_requests_in_flight),
        cmocka_unit_test(a_long_poll_needs_no_pings),
        cmocka_unit_test(an_offline_client_dials_rarely_unless_a_call_waits),
        cmocka_unit_test(a_suspended_client_has_no_connection_and_no_timer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
