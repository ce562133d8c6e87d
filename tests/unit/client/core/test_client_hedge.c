/* Hedged requests and routing when one node is slow, and the errors that the caller gets. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/core/internal.h" /* for its limits */
#include "client_world.h"

static struct world world;
static const struct id conversation = {{7}};
static unsigned first; /* the node that serves the conversation while all is well */

static unsigned last_asked(void)
{
    return world.asked[world.asked_count - 1].node;
}

static unsigned read_from(void)
{
    struct client_request request = world_read_request(&conversation);
    assert_int_equal(world_do(&world, &request), COLUMBA_OK);
    return last_asked();
}

static int start(void **state)
{
    (void)state;
    const struct client_contact contact = {world_text(world_address(0)), CLIENT_PORT_DEFAULT};
    struct client_config config = world_config(&contact, 1);
    config.hedges = true;
    world_init(&world, 3);
    world_create(&world, &config);
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    for (unsigned i = 0; i < world.node_count; i++) {
        assert_int_equal(world_reach(&world, world_address(i)), COLUMBA_OK);
    }
    first = read_from();
    world.asked_count = 0;
    world.completed = 0;
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static bool answers_only_pings(struct world *at, unsigned node, const struct message *request,
                               struct message *out_answer)
{
    return request->type == MESSAGE_PING && world_answers_well(at, node, request, out_answer);
}

static void all_answer_only_pings(void)
{
    for (unsigned i = 0; i < world.node_count; i++) {
        world.nodes[i].answer = answers_only_pings;
    }
}

struct attempt {
    uint32_t connection;
    uint64_t request_id;
    unsigned node;
};

static struct attempt attempt_of(const struct client_request *request)
{
    return (struct attempt){request->connection, (uint64_t)request->attempt << 32 | request->slot,
                            (unsigned)world.node_of_connection[request->connection]};
}

static void answer(struct attempt attempt, struct message message)
{
    client_received(world.client, attempt.connection, attempt.request_id,
                    world_clock(&world, attempt.node), &message);
    world_drain(&world);
}

static void answer_status(struct attempt attempt, enum columba_error error)
{
    answer(attempt, (struct message){.type = MESSAGE_STATUS, .status = {.error = error}});
}

/* Both attempts of a send stay unanswered. */
static void send_hedge(struct client_request *request, struct attempt out_attempts[2])
{
    all_answer_only_pings();
    world.nodes[first].is_mute = true;
    *request = world_send_request(&conversation);
    client_submit(world.client, request);
    world_drain(&world);
    out_attempts[0] = attempt_of(request);
    world_run(&world, 80);
    assert_int_equal(world.asked_count, 2);
    world_run(&world, 220);
    out_attempts[1] = attempt_of(request);
    assert_int_equal(world.asked_count, 2);
    assert_int_not_equal(out_attempts[1].node, first);
}

static void a_frozen_node_delays_one_read_and_gets_no_more(void **state)
{
    (void)state;
    const uint64_t frozen_ms = world.now_ms;
    world.nodes[first].is_mute = true;
    for (unsigned i = 0; i < 10; i++) {
        assert_int_not_equal(read_from(), first);
    }
    assert_int_equal(world.now_ms - frozen_ms, LATE_MIN_MS);
    assert_int_equal(world.asked_count, 11);
}

static void a_node_that_stays_frozen_is_disconnected(void **state)
{
    (void)state;
    world.nodes[first].is_mute = true;
    read_from();
    world_run(&world, 2 * SILENT_CLOSE_MS);
    assert_non_null(strstr(world.news, "not responding"));
}

static void a_node_that_paused_is_avoided_and_later_trusted_again(void **state)
{
    (void)state;
    struct client_request request;
    struct attempt attempts[2];
    send_hedge(&request, attempts);
    answer_status(attempts[0], COLUMBA_OK);
    assert_int_equal(world.completed, 1);
    for (unsigned i = 0; i < world.node_count; i++) {
        world.nodes[i] = (struct world_node){.answer = world_answers_well};
    }
    world_run(&world, UINT64_C(2) * LATENCY_HALF_LIFE_MS);
    assert_int_not_equal(read_from(), first);
    world_run(&world, UINT64_C(2) * LATENCY_HALF_LIFE_MS);
    assert_int_equal(read_from(), first);
}

static void a_send_is_not_repeated_while_its_node_responds(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    all_answer_only_pings();
    client_submit(world.client, &request);
    world_run(&world, 2000);
    assert_int_equal(world.asked_count, 1);
    client_cancel(world.client, &request);
}

static void an_edit_is_never_hedged(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    request.message = (struct message){.type = MESSAGE_CHANGE};
    world.nodes[first].is_mute = true;
    client_submit(world.client, &request);
    world_run(&world, 2000);
    assert_int_equal(world.asked_count, 1);
    client_cancel(world.client, &request);
}

static void an_error_of_either_attempt_waits_for_the_other(void **state)
{
    for (unsigned failing = 0; failing < 2; failing++) {
        struct client_request request;
        struct attempt attempts[2];
        send_hedge(&request, attempts);
        answer_status(attempts[failing], ERR_NOT_ALLOWED);
        assert_int_equal(world.completed, 0);
        answer_status(attempts[1 - failing], COLUMBA_OK);
        assert_int_equal(world.completed, 1);
        assert_int_equal(request.error.code, COLUMBA_OK);
        end(state);
        start(state);
    }
}

static void two_rejections_are_a_definite_failure(void **state)
{
    (void)state;
    struct client_request request;
    struct attempt attempts[2];
    send_hedge(&request, attempts);
    answer_status(attempts[1], ERR_NOT_ALLOWED);
    answer_status(attempts[0], ERR_NOT_ALLOWED);
    assert_int_equal(request.error.code, ERR_NOT_ALLOWED);
    assert_false(request.error.outcome_unknown);
}

static void a_lost_first_attempt_leaves_the_outcome_unknown(void **state)
{
    (void)state;
    struct client_request request;
    struct attempt attempts[2];
    send_hedge(&request, attempts);
    world_cut(&world, first);
    answer_status(attempts[1], ERR_NOT_ALLOWED);
    assert_int_equal(world.completed, 1);
    assert_true(request.error.outcome_unknown);
}

static void hedges_stay_within_their_budget(void **state)
{
    (void)state;
    static struct client_request requests[100];
    for (unsigned i = 0; i < 4 * HEDGE_COST_REQUESTS; i++) {
        read_from();
    }
    world.asked_count = 0;
    all_answer_only_pings();
    for (unsigned i = 0; i < 100; i++) {
        requests[i] = world_read_request(&conversation);
        client_submit(world.client, &requests[i]);
    }
    world_run(&world, 2000);
    assert_int_equal(world.asked_count, 100 + HEDGES_FIRST + 4);
}

static void the_delay_follows_the_median_and_ignores_one_slow_node(void **state)
{
    (void)state;
    struct latency latency;
    struct node_latency nodes[3] = {{0}};
    latency_init(&latency);
    assert_int_equal(latency_late_ms(&latency), 0);
    latency_record(&latency, &nodes[0], 0, 1);
    assert_int_equal(latency_late_ms(&latency), LATE_MIN_MS);
    for (unsigned i = 0; i < 600; i++) {
        latency_record(&latency, &nodes[i % 3], i, i % 3 == 0 ? 900 : 50);
    }
    assert_in_range(latency_late_ms(&latency), 170, 240);
    assert_true(latency_is_slow(&latency, &nodes[0], 600));
    assert_false(latency_is_slow(&latency, &nodes[1], 600));
}

#define HEDGE_TEST(test) cmocka_unit_test_setup_teardown(test, start, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        HEDGE_TEST(a_frozen_node_delays_one_read_and_gets_no_more),
        HEDGE_TEST(a_node_that_stays_frozen_is_disconnected),
        HEDGE_TEST(a_node_that_paused_is_avoided_and_later_trusted_again),
        HEDGE_TEST(a_send_is_not_repeated_while_its_node_responds),
        HEDGE_TEST(an_edit_is_never_hedged),
        HEDGE_TEST(an_error_of_either_attempt_waits_for_the_other),
        HEDGE_TEST(two_rejections_are_a_definite_failure),
        HEDGE_TEST(a_lost_first_attempt_leaves_the_outcome_unknown),
        HEDGE_TEST(hedges_stay_within_their_budget),
        cmocka_unit_test(the_delay_follows_the_median_and_ignores_one_slow_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
