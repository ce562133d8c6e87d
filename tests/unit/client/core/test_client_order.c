/* The order of a client's calls to one target, and of the ids that it makes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clocks/leads.h"
#include "base/hlc.h"
#include "client_world.h"
#include "proto/request.h"

#define HEARD_MAX 4096U

static struct world world;
static const struct id conversation = {{7}};
static const struct id sender = {{8}};
static struct message heard[HEARD_MAX];
static unsigned heard_count;
static unsigned overtakings;            /* TOO_LATE is repeated so often */
static struct message_status rejection; /* of each write while its error is set */

static bool answer_note(struct world *at, unsigned node, const struct message *request,
                        struct message *out_answer)
{
    const bool is_answered = world_answers_well(at, node, request, out_answer);
    if (request->type != MESSAGE_PING) {
        assert_true(heard_count < HEARD_MAX);
        heard[heard_count++] = *request;
        out_answer->status = rejection;
        if (overtakings > 0) {
            overtakings--;
        } else if (rejection.error == ERR_TOO_LATE) {
            rejection = (struct message_status){0};
        }
    }
    return is_answered;
}

static int start(void **state)
{
    (void)state;
    world_warm(&world, 3);
    for (unsigned i = 0; i < world.node_count; i++) {
        world.nodes[i].answer = answer_note;
    }
    heard_count = 0;
    rejection = (struct message_status){0};
    return 0;
}

static int end(void **state)
{
    (void)state;
    world_end(&world);
    return 0;
}

static struct client_request retention_request(uint32_t retention_s)
{
    struct client_request request = world_send_request(&conversation);
    request.message = (struct message){
        .type = MESSAGE_CONVERSATION_SET,
        .conversation_set = {.conversation = conversation, .retention_s = retention_s}};
    return request;
}

static void calls_to_one_target_keep_their_order_and_their_times_through_an_outage(void **state)
{
    (void)state;
    struct client_request calls[] = {retention_request(1), retention_request(2),
                                     retention_request(3)};
    rejection.error = ERR_OVERLOADED;
    for (unsigned i = 0; i < 3; i++) {
        client_submit(world.client, &calls[i]);
    }
    world_run(&world, 20);
    rejection.error = COLUMBA_OK;
    world_run_until(&world, 3);
    assert_true(heard_count > 3);
    assert_int_equal(heard[heard_count - 1].conversation_set.retention_s, 3);
    for (unsigned i = 1; i < heard_count; i++) {
        const struct message_conversation_set *before = &heard[i - 1].conversation_set;
        const struct message_conversation_set *after = &heard[i].conversation_set;
        assert_in_range(after->retention_s - before->retention_s, 0, 1);
        assert_true(after->retention_s == before->retention_s ? after->called == before->called
                                                              : after->called > before->called);
    }
}

static void an_overtaken_call_is_made_again_and_the_next_one_follows_it(void **state)
{
    (void)state;
    const uint64_t ahead_ms = world_unix_ms(&world, 0) + 5000;
    rejection = (struct message_status){.error = ERR_TOO_LATE, .moved_to_ms = ahead_ms};
    for (uint32_t i = 1; i <= 2; i++) {
        struct client_request call = retention_request(i);
        assert_int_equal(world_do(&world, &call), COLUMBA_OK);
    }
    assert_int_equal(heard_count, 3);
    assert_true(request_called(&heard[0]) < hlc_of_unix_ms(ahead_ms));
    assert_true(request_called(&heard[1]) >= hlc_of_unix_ms(ahead_ms));
    assert_true(request_called(&heard[2]) > request_called(&heard[1]));
}

static void an_overtaken_call_neither_pauses_nor_changes_its_node(void **state)
{
    (void)state;
    struct client_request call = retention_request(1);
    const uint64_t began_ms = world.now_ms;
    overtakings = 20;
    rejection = (struct message_status){.error = ERR_TOO_LATE, .moved_to_ms = WORLD_UNIX_MS};
    assert_int_equal(world_do(&world, &call), COLUMBA_OK);
    assert_int_equal(world.now_ms, began_ms);
    assert_int_equal(world.asked_count, 22);
    for (unsigned i = 1; i < world.asked_count; i++) {
        assert_int_equal(world.asked[i].node, world.asked[0].node);
    }
}

static void a_call_whose_time_the_caller_gave_is_not_made_again(void **state)
{
    (void)state;
    struct client_request call = retention_request(1);
    call.made_at_ms = WORLD_UNIX_MS;
    rejection = (struct message_status){.error = ERR_TOO_LATE, .moved_to_ms = WORLD_UNIX_MS + 9};
    assert_int_equal(world_do(&world, &call), ERR_TOO_LATE);
    assert_int_equal(heard_count, 1);
    assert_int_equal(request_called(&heard[0]), hlc_of_unix_ms(WORLD_UNIX_MS));
}

static void an_id_follows_what_it_replies_to_and_so_do_the_later_ones_there(void **state)
{
    (void)state;
    const struct id none = {{0}};
    const struct id elsewhere = {{7, [15] = 1}};
    const struct id question = message_id_make(world_unix_ms(&world, 0) + 8000, 5, &none);
    const struct id reply = client_message_id_in(world.client, &sender, &conversation, &question);
    const struct id next = client_message_id_in(world.client, &sender, &conversation, &none);
    const struct id other = client_message_id_in(world.client, &sender, &elsewhere, &none);
    assert_true(id_compare(&question, &reply) < 0);
    assert_true(id_compare(&reply, &next) < 0);
    assert_true(id_compare(&other, &question) < 0);
}

static void an_id_follows_a_seen_one_after_the_nodes_clocks_have_stepped_back(void **state)
{
    (void)state;
    const struct id none = {{0}};
    struct client_request send = world_send_request(&conversation);
    const struct id seen = message_id_make(world_unix_ms(&world, 0) - 2000, 5, &none);
    send.message.send.message = seen;
    assert_int_equal(world_do(&world, &send), COLUMBA_OK);
    for (unsigned i = 0; i < world.node_count; i++) {
        world.nodes[i].clock_ms = -8000;
        world_cut(&world, i);
        assert_int_equal(world_reach(&world, world_address(i)), COLUMBA_OK);
    }
    world_run(&world, 1500);
    const struct id fresh = client_message_id(world.client, &sender);
    const struct id next = client_message_id_in(world.client, &sender, &conversation, &none);
    assert_true(id_compare(&fresh, &seen) < 0);
    assert_true(id_compare(&seen, &next) < 0);
}

static void a_full_set_of_leads_drops_the_one_that_the_clock_passes_first(void **state)
{
    (void)state;
    static struct leads leads;
    for (uint64_t i = 1; i <= LEADS_WAYS + 1; i++) {
        const struct id value = message_id_make(100 + i, 0, &sender);
        leads_note(&leads, i * LEADS_SETS, &value, 100, 200);
    }
    for (uint64_t i = 1; i <= LEADS_WAYS + 1; i++) {
        const struct id found = leads_find(&leads, i * LEADS_SETS);
        assert_int_equal(message_id_unix_ms(&found), i == 1 ? 0 : 100 + i);
    }
}

#define ORDER_TEST(test) cmocka_unit_test_setup_teardown(test, start, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        ORDER_TEST(calls_to_one_target_keep_their_order_and_their_times_through_an_outage),
        ORDER_TEST(an_overtaken_call_is_made_again_and_the_next_one_follows_it),
        ORDER_TEST(an_overtaken_call_neither_pauses_nor_changes_its_node),
        ORDER_TEST(a_call_whose_time_the_caller_gave_is_not_made_again),
        ORDER_TEST(an_id_follows_what_it_replies_to_and_so_do_the_later_ones_there),
        ORDER_TEST(an_id_follows_a_seen_one_after_the_nodes_clocks_have_stepped_back),
        cmocka_unit_test(a_full_set_of_leads_drops_the_one_that_the_clock_passes_first),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
