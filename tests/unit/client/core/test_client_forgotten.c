/* Calls on connections that a NAT has forgotten without a word. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "client/core/internal.h" /* for its limits */
#include "client_world.h"

enum setup { ONE_NODE, THREE_NODES, THREE_NODES_HEDGED, ONE_ADDRESS, SETUPS };
enum call { SEND, READ, CONDITIONAL_WRITE, COMMAND, CALLS };

static struct world world;
static unsigned pings;

static bool answers_all_but_polls(struct world *at, unsigned node, const struct message *request,
                                  struct message *out_answer)
{
    pings += request->type == MESSAGE_PING;
    world_answers_well(at, node, request, out_answer);
    if (request->type == MESSAGE_WIDE_CHANGE) {
        out_answer->status.error = ERR_INVALID; /* any verdict of the node will do */
    }
    return request->type != MESSAGE_SYNC;
}

static struct client_request request_of(enum call call)
{
    const struct id conversation = {{7}};
    struct client_request request =
        call == READ ? world_read_request(&conversation) : world_send_request(&conversation);
    if (call == CONDITIONAL_WRITE) {
        request.message = (struct message){.type = MESSAGE_WIDE_CHANGE};
    } else if (call == COMMAND) {
        request.message = (struct message){.type = MESSAGE_ADMIN};
        request.not_idempotent = true;
    }
    return request;
}

static void assert_is_served_once(enum call call)
{
    struct client_request request = request_of(call);
    world.asked_count = 0;
    assert_int_equal(world_do(&world, &request),
                     call == CONDITIONAL_WRITE ? ERR_INVALID : COLUMBA_OK);
    assert_false(request.error.outcome_unknown);
    assert_int_equal(world.asked_count, 1);
}

static void begin(enum setup setup)
{
    const struct client_contact contact = {world_text(world_address(0)), CLIENT_PORT_DEFAULT};
    struct client_config config = world_config(&contact, 1);
    config.is_single_address = setup == ONE_ADDRESS;
    config.hedges = setup != THREE_NODES;
    world_init(&world, setup == ONE_NODE ? 1 : 3);
    world_create(&world, &config);
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    for (unsigned i = 0; i < world.node_count; i++) {
        world.nodes[i].answer = answers_all_but_polls;
        if (setup != ONE_ADDRESS) {
            assert_int_equal(world_reach(&world, world_address(i)), COLUMBA_OK);
        }
    }
    assert_is_served_once(READ);
    pings = 0;
}

static void nat_forgets(void)
{
    memset(world.is_forgotten, true, sizeof(world.is_forgotten));
}

static void no_call_fails_after_a_pause_in_which_all_connections_were_forgotten(void **state)
{
    (void)state;
    for (unsigned i = 0; i < (unsigned)SETUPS * CALLS; i++) {
        begin((enum setup)(i / CALLS));
        world_run(&world, IDLE_HEARTBEAT_MS + 1);
        nat_forgets();
        assert_is_served_once((enum call)(i % CALLS));
        world_end(&world);
    }
}

static void a_device_that_has_slept_with_a_poll_can_send_and_polls_again(void **state)
{
    (void)state;
    for (unsigned setup = 0; setup < SETUPS; setup++) {
        struct client_request poll = request_of(SEND);
        struct client_request send = request_of(SEND);
        poll.message = (struct message){.type = MESSAGE_SYNC};
        poll.waits = true;
        poll.no_attempt_timeout = true;
        poll.timeout_ms = 3600000;
        begin((enum setup)setup);
        client_submit(world.client, &poll);
        world_drain(&world);
        nat_forgets();
        world.now_ms += 600000;
        world_tell_time(&world);
        assert_int_equal(world_do(&world, &send), COLUMBA_OK);
        world_run(&world, 5000);
        assert_int_equal(poll.state, REQUEST_SENT);
        assert_false(world.is_forgotten[poll.connection]);
        world_end(&world);
    }
}

static void a_pause_costs_a_good_connection_one_ping_and_no_time(void **state)
{
    (void)state;
    for (unsigned i = 0; i < (unsigned)SETUPS * CALLS; i++) {
        begin((enum setup)(i / CALLS));
        const unsigned connect_count = world.connect_count;
        world_run(&world, IDLE_HEARTBEAT_MS);
        assert_is_served_once((enum call)(i % CALLS));
        world_run(&world, IDLE_HEARTBEAT_MS + 1);
        assert_int_equal(pings, 0);
        const uint64_t called_ms = world.now_ms;
        assert_is_served_once((enum call)(i % CALLS));
        assert_int_equal(world.now_ms, called_ms);
        world_run(&world, 5000);
        assert_int_equal(pings, 1);
        assert_int_equal(world.connect_count, connect_count);
        world_end(&world);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(no_call_fails_after_a_pause_in_which_all_connections_were_forgotten),
        cmocka_unit_test(a_device_that_has_slept_with_a_poll_can_send_and_polls_again),
        cmocka_unit_test(a_pause_costs_a_good_connection_one_ping_and_no_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
