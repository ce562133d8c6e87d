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

int test_client_nodes(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_second_name_is_tried_when_the_first_leads_nowhere_any_more),
        cmocka_unit_test(a_second_name_is_not_tried_because_another_node_fails),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
