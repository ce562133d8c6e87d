/* Ids and stamps follow the time of the nodes, whatever the device's clock does. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "client/core/nodes_clock.h"
#include "base/hlc.h"
#include "base/random.h"
#include "client_world.h"
#include "proto/request.h"

static struct world world;
static struct id conversation = {{7}};

/* --- clocks and ids -------------------------------------------------------------------------- */

static void message_ids_rise_whatever_the_clock_does(void **state)
{
    (void)state;
    world_warm(&world, 1);
    struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    struct id bob = id_of_name(ID_USER, slice_of_text("bob"));
    struct id before = {{0}};
    for (unsigned i = 0; i < 10000; i++) {
        world.now_ms += i % 3 == 0;
        world.device_clock_ms = i > 5000 ? -3600000 : 0;
        world_tell_time(&world);
        const struct id *sender = i % 2 ? &alice : &bob;
        struct id id = client_message_id(world.client, sender);
        assert_true(id_compare(&id, &before) > 0);
        assert_true(message_id_is_of_sender(&id, sender));
        before = id;
    }
    world_end(&world);
}

static void a_device_with_a_wrong_clock_makes_sane_ids(void **state)
{
    (void)state;
    const int64_t wrong[] = {-86400000ll * 365, 86400000ll * 365, -90000, 90000};
    struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        world_start(&world, 3, 1);
        world.device_clock_ms = wrong[i];
        world_tell_time(&world);
        assert_false(client_time_is_known(world.client));
        struct client_request request = {.node = CLIENT_NODE_ANY, .wait_for_connection = true};
        client_submit(world.client, &request);
        world_run_until(&world, 1);
        assert_true(client_time_is_known(world.client));
        struct id id = client_message_id(world.client, &alice);
        uint64_t now_ms = WORLD_UNIX_MS + world.now_ms;
        assert_in_range(message_id_unix_ms(&id), now_ms - 1000, now_ms + 1000);
        world_end(&world);
    }
}

/* The time in the next id, as an error against the world's. */
static int64_t id_error_ms(void)
{
    struct id alice = id_of_name(ID_USER, slice_of_text("alice"));
    struct id id = client_message_id(world.client, &alice);
    return (int64_t)message_id_unix_ms(&id) - (int64_t)(WORLD_UNIX_MS + world.now_ms);
}

static void assert_ids_are_right(void)
{
    int64_t error_ms = id_error_ms();
    assert_true(error_ms >= -200 && error_ms <= 200);
}

static void send_some(unsigned count)
{
    unsigned completed = world.completed;
    for (unsigned i = 0; i < count; i++) {
        struct id some = {{(uint8_t)i, 9}};
        struct client_request request = world_send_request(&some);
        client_submit(world.client, &request);
        world_run_until(&world, completed + i + 1);
        world_run(&world, 10);
    }
}

static void one_node_with_a_wrong_clock_moves_no_id(void **state)
{
    (void)state;
    const int64_t wrong[] = {-3600000, 3600000, 70000};
    for (size_t i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
        for (unsigned node = 0; node < 3; node++) {
            world_start(&world, 3, 3);
            world.nodes[node].clock_ms = wrong[i];
            send_some(40);
            assert_ids_are_right();
            world_cut(&world, node); /* and it says WELCOME last */
            world_run(&world, 3000);
            assert_ids_are_right();
            world_end(&world);
        }
    }
}

/* What was believed of the first node is put right as soon as others are heard. */
static void an_id_ahead_of_its_time_is_the_last_of_its_kind(void **state)
{
    (void)state;
    world_start(&world, 3, 1);
    world.nodes[0].clock_ms = 3600000;
    world.nodes[1].refuses = world.nodes[2].refuses = true;
    send_some(1);
    assert_true(id_error_ms() > 3500000);
    world.nodes[1].refuses = world.nodes[2].refuses = false;
    world_run(&world, 5000);
    send_some(40);
    assert_ids_are_right();
    world_end(&world);
}

static void steps_of_the_wall_clock_change_nothing(void **state)
{
    (void)state;
    const int64_t steps[] = {3600000, -3600000, 86400000ll * 365, -86400000ll * 365};
    for (size_t i = 0; i < sizeof(steps) / sizeof(steps[0]); i++) {
        world_start(&world, 3, 3);
        world.device_clock_ms = -90000;
        world_tell_time(&world);
        send_some(40);
        world.device_clock_ms = steps[i];
        world_run(&world, 1);
        assert_ids_are_right();
        send_some(40);
        assert_ids_are_right();
        for (unsigned node = 0; node < 3; node++) {
            world_cut(&world, node);
        }
        world_run(&world, 5000);
        assert_ids_are_right();
        world_end(&world);
    }
}

static void the_greeting_tells_the_time(void **state)
{
    (void)state;
    world_start(&world, 1, 1);
    world.device_clock_ms = -86400000;
    world_tell_time(&world);
    struct client_request request = {.node = CLIENT_NODE_ANY, .wait_for_connection = true};
    client_submit(world.client, &request);
    world_run_until(&world, 1);
    assert_ids_are_right();
    world_end(&world);
}

static void the_time_is_refreshed_by_replies(void **state)
{
    (void)state;
    world_warm(&world, 3);
    for (unsigned node = 0; node < 3; node++) {
        world.nodes[node].clock_ms = 2000; /* as the nodes' clocks do when theirs are set right */
    }
    send_some(40);
    int64_t error_ms = id_error_ms();
    assert_true(error_ms >= 1800 && error_ms <= 2200);
    for (unsigned node = 0; node < 3; node++) {
        world.nodes[node].clock_ms = 0;
    }
    world_run(&world, 2000);
    send_some(40);
    assert_ids_are_right();
    world_end(&world);
}

static void an_answer_that_has_waited_does_not_turn_the_time_back(void **state)
{
    (void)state;
    for (unsigned is_given_up = 0; is_given_up < 2; is_given_up++) {
        struct client_request request = world_send_request(&conversation);
        world_warm(&world, 1);
        world.nodes[0].is_mute = true;
        client_submit(world.client, &request);
        world_run(&world, 1);
        uint64_t told = world_clock(&world, 0);
        world.now_ms += 40000; /* the program is stopped, or the machine sleeps */
        world_tell_time(&world);
        client_received(world.client, world.last_connection,
                        world.last_request_id + ((uint64_t)is_given_up << 32), told,
                        &(struct message){.type = MESSAGE_STATUS, .status.error = ERR_INVALID});
        assert_int_equal(client_unix_ms(world.client), WORLD_UNIX_MS + world.now_ms);
        world_end(&world);
    }
}

static void what_is_no_time_is_not_believed(void **state)
{
    (void)state;
    const uint64_t told[] = {0, UINT64_MAX, INT64_MAX, (uint64_t)INT64_MAX + 1, UINT64_C(1) << 48};
    for (size_t i = 0; i < sizeof(told) / sizeof(told[0]); i++) {
        world_start(&world, 2, 2);
        world.nodes[0].greeting = world_welcome(&world, 0);
        world.nodes[0].greeting.welcome.unix_ms = told[i];
        send_some(3);
        assert_ids_are_right();
        assert_int_equal(world.nodes[0].asked, 0);
        world_end(&world);
    }
}

static bool answer_clock_ahead(struct world *at, unsigned node, const struct message *request,
                               struct message *out_answer)
{
    (void)at;
    (void)node;
    (void)request;
    *out_answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_CLOCK_AHEAD}};
    return true;
}

/* The node itself may be behind. */
static void an_id_found_too_far_ahead_is_taken_to_other_nodes(void **state)
{
    (void)state;
    world_warm(&world, 3);
    struct client_request request = world_send_request(&conversation);
    world.nodes[0].answer = world.nodes[1].answer = world.nodes[2].answer = answer_clock_ahead;
    client_submit(world.client, &request);
    world_run_until(&world, 1);
    assert_int_equal(request.error.code, ERR_CLOCK_AHEAD);
    assert_int_equal(world.asked_count, 3);
    unsigned first = world.asked[0].node;
    assert_int_not_equal(world.asked[1].node, first);
    world.nodes[world.asked[1].node].answer = world_answers_well;
    client_submit(world.client, &request);
    world_run_until(&world, 2);
    assert_int_equal(request.error.code, COLUMBA_OK);
    world_end(&world);
}

/* It tells the others' time when it greets; its frames go by its own clock. */
static bool answer_clock_wrong(struct world *at, unsigned node, const struct message *request,
                               struct message *out_answer)
{
    (void)node;
    (void)request;
    at->nodes[0].clock_ms = -600000;
    *out_answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_CLOCK_WRONG}};
    return true;
}

static void a_node_that_knows_its_clock_to_be_wrong_moves_no_id(void **state)
{
    (void)state;
    world_start(&world, 2, 1);
    world.nodes[0].answer = answer_clock_wrong;
    world.nodes[1].refuses = true;
    struct client_request request = world_send_request(&conversation);
    client_submit(world.client, &request);
    world_run(&world, 1000);
    assert_true(world.asked_count > 0);
    assert_ids_are_right();
    client_cancel(world.client, &request);
    world_end(&world);
}

static void stamps_follow_what_is_heard(void **state)
{
    (void)state;
    world_warm(&world, 3);
    struct message ok = {.type = MESSAGE_STATUS};
    uint64_t heard = hlc_of_unix_ms(WORLD_UNIX_MS + world.now_ms + 900);
    client_received(world.client, world.last_connection, 0, heard, &ok);
    assert_true(client_clock(world.client) > heard);
    heard += hlc_of_unix_ms(50);
    client_received(world.client, world.last_connection, 0, heard | HLC_IS_LED, &ok);
    assert_true(client_clock(world.client) > heard);
    uint64_t absurd = hlc_of_unix_ms(WORLD_UNIX_MS + world.now_ms + 500000);
    client_received(world.client, world.last_connection, 0, absurd, &ok);
    assert_true(client_clock(world.client) < absurd);
    world_end(&world);
}

static void clients_with_other_seeds_make_other_ids(void **state)
{
    (void)state;
    const struct client_contact contact = {world_text("10.0.0.1"), CLIENT_PORT_DEFAULT};
    struct client_config config = world_config(&contact, 1);
    struct id ids[2];
    for (config.seed = 0; config.seed < 2; config.seed++) {
        world_init(&world, 1);
        world_create(&world, &config);
        assert_int_equal(client_unix_ms(world.client), WORLD_UNIX_MS); /* the device's so far */
        assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
        ids[config.seed] = client_message_id(world.client, &conversation);
        world_end(&world);
    }
    assert_false(id_equal(&ids[0], &ids[1]));
}

static void the_median_counts_and_the_device_breaks_a_tie(void **state)
{
    (void)state;
    struct nodes_clock clock;
    struct clock_vote vote = {.is_cast = true};
    nodes_clock_init(&clock);
    nodes_clock_device(&clock, 0, 2000);
    nodes_clock_device(&clock, 0, 0); /* is no time */
    nodes_clock_count(&clock, 0, (const int64_t[]){3000, 1000}, 2);
    assert_int_equal(nodes_clock_unix_ms(&clock, 0), 2000);
    nodes_clock_count(&clock, 0, (const int64_t[]){5000, 4000, 3000}, 3);
    nodes_clock_device(&clock, 0, 9000);
    assert_int_equal(nodes_clock_unix_ms(&clock, 0), 4000);
    /* Not at every reply anew. */
    nodes_clock_vote(&clock, &vote, 1, 1, 4001);
    assert_false(nodes_clock_is_due(&clock));
    nodes_clock_vote(&clock, &vote, 1000, 1000, 5000);
    assert_true(nodes_clock_is_due(&clock));
}

static void greeting_lacks_time(struct world *at, unsigned node)
{
    at->nodes[node].clock_ms = 86400000;
    at->nodes[node].greeting = world_welcome(at, node);
    at->nodes[node].greeting.welcome.features = WELCOME_LACKS_TIME;
}

static void a_time_that_is_not_confirmed_is_taken_from_another_node(void **state)
{
    (void)state;
    static struct world own;
    world_start(&own, 3, 1);
    greeting_lacks_time(&own, 0);
    assert_int_equal(world_reach(&own, NULL), COLUMBA_OK);
    assert_int_equal(client_unix_ms(own.client), world_unix_ms(&own, 1));
    world_end(&own);
}

static void without_a_confirmed_time_no_write_leaves(void **state)
{
    (void)state;
    static struct world own;
    world_start(&own, 1, 1);
    greeting_lacks_time(&own, 0);
    for (uint32_t type = 0; type <= UINT8_MAX; type++) {
        const struct request_kind *kind = request_kind_of(type);
        struct client_request request = {.message.type = type, .node = CLIENT_NODE_ANY};
        if (kind != NULL && kind->repeat != REQUEST_REPEAT_READS) {
            assert_int_equal(world_do(&own, &request), ERR_UNAVAILABLE);
        }
    }
    assert_int_equal(world_reach(&own, NULL), ERR_UNAVAILABLE);
    assert_int_equal(own.asked_count, 0);
    const struct message confirmed = world_welcome(&own, 0);
    client_received(own.client, 0, 0, 0, &confirmed);
    assert_int_equal(world_reach(&own, NULL), COLUMBA_OK);
    world_end(&own);
}

static void the_stamp_of_a_node_that_says_its_clock_is_wrong_is_no_vote(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    world_warm(&world, 1);
    world_run(&world, 1000);
    world.nodes[0].answer = answer_clock_wrong;
    request.not_idempotent = true;
    assert_int_equal(world_do(&world, &request), ERR_CLOCK_WRONG);
    assert_int_equal(client_unix_ms(world.client), WORLD_UNIX_MS + world.now_ms);
    world_end(&world);
}

static void a_node_has_its_vote_again_when_it_serves_again(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    struct client_request ping = {.node = CLIENT_NODE_ANY, .message = {.type = MESSAGE_PING}};
    world_warm(&world, 1);
    world.nodes[0].answer = answer_clock_wrong;
    request.not_idempotent = true;
    assert_int_equal(world_do(&world, &request), ERR_CLOCK_WRONG);
    world.nodes[0].answer = world_answers_well;
    for (unsigned i = 0; i < 2; i++) { /* those it answers whatever its clock says */
        world_run(&world, 1000);
        assert_int_equal(world_do(&world, &ping), COLUMBA_OK);
    }
    assert_ids_are_right();
    world.nodes[0].clock_ms = 2000;
    send_some(40);
    assert_in_range(id_error_ms(), 1800, 2200);
    world_end(&world);
}

static void a_stamp_that_is_no_time_is_no_vote(void **state)
{
    (void)state;
    struct nodes_clock clock;
    struct clock_vote vote = {.is_cast = false};
    nodes_clock_init(&clock);
    nodes_clock_vote(&clock, &vote, 1, 2, 0);
    nodes_clock_vote(&clock, &vote, 1, 2, UINT64_C(1) << 47);
    assert_false(vote.is_cast);
    nodes_clock_count(&clock, 0, (const int64_t[]){-5}, 1);
    assert_int_equal(nodes_clock_unix_ms(&clock, 4), 0);
}

static void a_node_has_its_vote_from_its_greeting_until_it_has_gone(void **state)
{
    (void)state;
    struct client_request request = world_send_request(&conversation);
    request.not_idempotent = true;
    world_warm(&world, 1);
    world.nodes[0].answer = answer_clock_wrong;
    assert_int_equal(world_do(&world, &request), ERR_CLOCK_WRONG);
    world.nodes[0].clock_ms = -7;
    world_cut(&world, 0);
    assert_int_equal(world_reach(&world, NULL), COLUMBA_OK);
    assert_int_equal(client_unix_ms(world.client), world_unix_ms(&world, 0));
    world_end(&world);

    world_warm(&world, 2);
    world.nodes[0].refuses = true;
    world.nodes[1].clock_ms = 2000;
    world_cut(&world, 0);
    send_some(20);
    assert_int_equal(client_unix_ms(world.client), world_unix_ms(&world, 1));
    world_end(&world);
}

static void what_a_node_had_begun_before_its_clock_went_wrong_gives_it_no_vote(void **state)
{
    (void)state;
    struct client_request begun = world_send_request(&conversation), later = begun;
    const struct message done = {.type = MESSAGE_STATUS};
    later.not_idempotent = true;
    world_warm(&world, 1);
    world_run(&world, 10);
    world.nodes[0].is_mute = true;
    client_submit(world.client, &begun);
    world_drain(&world);
    const uint64_t id = world.last_request_id;
    world.nodes[0] = (struct world_node){.answer = answer_clock_wrong};
    assert_int_equal(world_do(&world, &later), ERR_CLOCK_WRONG);
    for (unsigned i = 0; i < 2; i++) {
        client_received(world.client, 0, id, world_clock(&world, 0), &done);
        world_run(&world, 200);
    }
    assert_int_equal(client_unix_ms(world.client), WORLD_UNIX_MS + world.now_ms);
    world_end(&world);
}

static void a_vote_moves_only_if_the_answer_cannot_have_been_given_at_its_time(void **state)
{
    (void)state;
    /* Asked at 100, answered at 110; it was 5000 ahead. */
    static const int64_t cases[][2] = {{5099, 4999}, {5100, 5000}, {5110, 5000}, {5111, 5001}};
    struct nodes_clock clock;
    nodes_clock_init(&clock);
    for (size_t i = 0; i < 8; i++) {
        struct clock_vote vote = {.is_cast = i < 4, .offset_ms = 5000};
        nodes_clock_vote(&clock, &vote, 100, 110, (uint64_t)cases[i % 4][0]);
        assert_true(vote.is_cast &&
                    vote.offset_ms == (i < 4 ? cases[i][1] : cases[i % 4][0] - 110));
    }
    assert_true(nodes_clock_is_time(1) && nodes_clock_is_time((UINT64_C(1) << 47) - 1));
}

static void a_reply_that_waited_for_a_frozen_program_does_not_set_its_clock_back(void **state)
{
    (void)state;
    const uint64_t woke_ms = 3600100;
    struct nodes_clock clock;
    struct clock_vote vote = {.is_cast = true, .offset_ms = 5000};
    nodes_clock_init(&clock);
    /* The node answered at once, and its clock is 1 ms behind the vote. */
    nodes_clock_vote(&clock, &vote, 100, woke_ms, 5099);
    nodes_clock_count(&clock, woke_ms, &vote.offset_ms, 1);
    assert_int_equal(nodes_clock_unix_ms(&clock, woke_ms), woke_ms + 4999);
}

static void votes_are_counted_ten_times_a_second_and_for_each_new_one(void **state)
{
    (void)state;
    struct nodes_clock clock;
    struct clock_vote old = {.is_cast = true}, fresh = {.is_cast = false};
    nodes_clock_init(&clock);
    for (uint64_t now_ms = 1099; now_ms <= 1100; now_ms++) {
        nodes_clock_count(&clock, 1000, NULL, 0);
        nodes_clock_vote(&clock, &old, 1, now_ms, 5000);
        assert_true(nodes_clock_is_due(&clock) == (now_ms == 1100) && !clock.follows_nodes);
    }
    nodes_clock_count(&clock, 2000, NULL, 0);
    nodes_clock_vote(&clock, &fresh, 2000, 2000, 5000);
    nodes_clock_vote(&clock, &old, 2000, 2000, 5000);
    assert_true(nodes_clock_is_due(&clock));
}

static void as_many_clocks_are_ahead_of_the_time_as_behind_it(void **state)
{
    (void)state;
    uint64_t chance = 1;
    for (unsigned round = 0; round < 20 * CLOCK_VOTES_MAX; round++) {
        const unsigned count = 1 + round % CLOCK_VOTES_MAX;
        int64_t offsets_ms[CLOCK_VOTES_MAX + 1]; /* the last one is the device's */
        struct nodes_clock clock;
        for (unsigned i = 0; i <= count; i++) {
            offsets_ms[i] = (int64_t)(random_split(&chance) % WORLD_UNIX_MS);
        }
        nodes_clock_init(&clock);
        nodes_clock_device(&clock, 700, 700 + (uint64_t)offsets_ms[count]);
        nodes_clock_count(&clock, 800, offsets_ms, count);
        const int64_t offset_ms = (int64_t)nodes_clock_unix_ms(&clock, 900) - 900;
        int balance = 0;
        for (unsigned i = 0; i < (count | 1); i++) {
            balance += (offsets_ms[i] > offset_ms) - (offsets_ms[i] < offset_ms);
        }
        assert_true(balance == 0);
    }
}

static void ids_and_stamps_go_back_with_the_nodes_time_only_if_that_was_far_off(void **state)
{
    (void)state;
    for (int64_t over = -1; over <= 1; over += 2) {
        world_warm(&world, 1);
        world_run(&world, 7000);
        assert_true(id_error_ms() == 0);
        const uint64_t stamp = client_clock(world.client);
        world.nodes[0].clock_ms = -(int64_t)CLOCK_CLIENT_DRAG_MAX_MS - over;
        struct client_request request = world_send_request(&conversation);
        world_do(&world, &request);
        assert_true(id_error_ms() == (over > 0 ? world.nodes[0].clock_ms : 0));
        assert_int_equal(client_clock(world.client) < stamp, over > 0);
        world_end(&world);
    }
}

static void write_timestamps_go_back_only_if_the_nodes_would_reject_them(void **state)
{
    (void)state;
    for (int64_t over = -1; over <= 1; over += 2) {
        world_warm(&world, 1);
        world_run(&world, 7000);
        const uint64_t stamp = client_write_stamp(world.client);
        world.nodes[0].clock_ms = -(int64_t)CLOCK_AHEAD_MAX_MS - over;
        struct client_request request = world_send_request(&conversation);
        world_do(&world, &request);
        assert_true(client_clock(world.client) < stamp);
        assert_int_equal(client_write_stamp(world.client) > stamp, over < 0);
        world_end(&world);
    }
}

static void an_id_is_later_than_what_was_heard_and_has_its_own_millisecond(void **state)
{
    (void)state;
    world_warm(&world, 3);
    for (unsigned i = 0; i < 3; i++) {
        world_run(&world, 1);
        assert_true(id_error_ms() == 0);
    }
    client_received(world.client, 0, 0, world_clock(&world, 0) + hlc_of_unix_ms(900),
                    &(struct message){.type = MESSAGE_PING});
    assert_true(id_error_ms() == 900);
    world_end(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(message_ids_rise_whatever_the_clock_does),
        cmocka_unit_test(a_device_with_a_wrong_clock_makes_sane_ids),
        cmocka_unit_test(one_node_with_a_wrong_clock_moves_no_id),
        cmocka_unit_test(an_id_ahead_of_its_time_is_the_last_of_its_kind),
        cmocka_unit_test(steps_of_the_wall_clock_change_nothing),
        cmocka_unit_test(the_greeting_tells_the_time),
        cmocka_unit_test(the_time_is_refreshed_by_replies),
        cmocka_unit_test(an_answer_that_has_waited_does_not_turn_the_time_back),
        cmocka_unit_test(what_is_no_time_is_not_believed),
        cmocka_unit_test(an_id_found_too_far_ahead_is_taken_to_other_nodes),
        cmocka_unit_test(a_node_that_knows_its_clock_to_be_wrong_moves_no_id),
        cmocka_unit_test(stamps_follow_what_is_heard),
        cmocka_unit_test(clients_with_other_seeds_make_other_ids),
        cmocka_unit_test(the_median_counts_and_the_device_breaks_a_tie),
        cmocka_unit_test(a_time_that_is_not_confirmed_is_taken_from_another_node),
        cmocka_unit_test(without_a_confirmed_time_no_write_leaves),
        cmocka_unit_test(the_stamp_of_a_node_that_says_its_clock_is_wrong_is_no_vote),
        cmocka_unit_test(a_node_has_its_vote_again_when_it_serves_again),
        cmocka_unit_test(a_stamp_that_is_no_time_is_no_vote),
        cmocka_unit_test(a_node_has_its_vote_from_its_greeting_until_it_has_gone),
        cmocka_unit_test(what_a_node_had_begun_before_its_clock_went_wrong_gives_it_no_vote),
        cmocka_unit_test(a_vote_moves_only_if_the_answer_cannot_have_been_given_at_its_time),
        cmocka_unit_test(a_reply_that_waited_for_a_frozen_program_does_not_set_its_clock_back),
        cmocka_unit_test(votes_are_counted_ten_times_a_second_and_for_each_new_one),
        cmocka_unit_test(as_many_clocks_are_ahead_of_the_time_as_behind_it),
        cmocka_unit_test(ids_and_stamps_go_back_with_the_nodes_time_only_if_that_was_far_off),
        cmocka_unit_test(write_timestamps_go_back_only_if_the_nodes_would_reject_them),
        cmocka_unit_test(an_id_is_later_than_what_was_heard_and_has_its_own_millisecond),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
