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

static struct client_request put_request(const char *key)
{
    struct client_request request = world_send_request(&conversation);
    request.may_restamp = true;
    request.message = (struct message){.type = MESSAGE_WIDE_WRITE,
                                       .wide_write = {.key = slice_of_text(key),
                                                      .stamp = client_write_stamp(world.client),
                                                      .reports_loss = true}};
    return request;
}

/* To a timestamp so far from the present. */
static struct message_status loss_to(int64_t off_ms)
{
    const uint64_t now_ms = client_unix_ms(world.client);
    const uint64_t newer_ms = (uint64_t)((int64_t)now_ms + off_ms);
    return (struct message_status){.error = ERR_TOO_LATE,
                                   .outcome_unknown = true,
                                   .newer_stamp = hlc_of_unix_ms(newer_ms),
                                   .moved_to_ms = (off_ms > 0 ? newer_ms : now_ms) + 1};
}

static void a_put_that_loses_is_stamped_again_and_stays_below_the_next_one(void **state)
{
    (void)state;
    const char *const keys[] = {"a", "b", "a"};
    struct client_request puts[3];
    rejection = loss_to(3000);
    const uint64_t fast = rejection.newer_stamp;
    for (unsigned i = 0; i < 3; i++) {
        puts[i] = put_request(keys[i]);
        client_submit(world.client, &puts[i]);
    }
    world_run_until(&world, 3);
    assert_int_equal(heard_count, 4);
    assert_int_equal(puts[0].error.code | puts[1].error.code | puts[2].error.code, COLUMBA_OK);
    assert_true(puts[0].message.wide_write.stamp > fast);
    assert_false(puts[0].message.wide_write.reports_loss);
    assert_true(puts[1].message.wide_write.stamp < fast); /* another row: it had not waited */
    assert_true(heard[3].wide_write.stamp > puts[0].message.wide_write.stamp);
    assert_true(heard[3].wide_write.reports_loss);
    assert_true(client_write_stamp(world.client) > heard[3].wide_write.stamp);
}

static void a_put_whose_timestamp_the_caller_chose_fails(void **state)
{
    (void)state;
    struct client_request put = put_request("a");
    put.may_restamp = false;
    rejection = loss_to(3000);
    assert_int_equal(world_do(&world, &put), ERR_TOO_LATE);
    assert_true(put.error.outcome_unknown);
}

static void a_retried_put_overwrites_a_fast_clock_but_no_later_write(void **state)
{
    (void)state;
    for (int64_t off_ms = -100; off_ms <= 100; off_ms += 200) {
        struct client_request put = put_request("a");
        const uint64_t stamp = put.message.wide_write.stamp;
        rejection = (struct message_status){.error = ERR_OUTCOME_UNKNOWN};
        client_submit(world.client, &put);
        world_run(&world, 500);
        rejection = loss_to(off_ms < 0 ? off_ms : 3000);
        world_run_until(&world, world.completed + 1);
        assert_int_equal(put.error.code, COLUMBA_OK);
        assert_int_equal(put.message.wide_write.stamp == stamp, off_ms < 0);
    }
}

static void a_conditional_write_is_repeated_under_its_id(void **state)
{
    (void)state;
    struct client_request change = world_send_request(&conversation);
    change.message = (struct message){.type = MESSAGE_WIDE_CHANGE};
    rejection.error = ERR_OUTCOME_UNKNOWN;
    assert_int_equal(world_do(&world, &change), ERR_OUTCOME_UNKNOWN);
    assert_true(heard_count > 1 && heard[0].wide_change.operation != 0);
    for (unsigned i = 0; i < heard_count; i++) {
        assert_int_equal(heard[i].wide_change.operation, heard[0].wide_change.operation);
        assert_int_equal(heard[i].wide_change.is_repeat, i > 0);
    }
}

static void a_conditional_write_is_not_repeated_before_the_upgrade_is_finalized(void **state)
{
    (void)state;
    world_end(&world);
    world_start(&world, 1, 1);
    world.nodes[0].answer = answer_note;
    world.nodes[0].greeting = world_welcome(&world, 0);
    world.nodes[0].greeting.welcome.protocol = PROTOCOL_OF_FORMAT(CHANGE_ID_SINCE - 1);
    struct client_request change = world_send_request(&conversation);
    change.message = (struct message){.type = MESSAGE_WIDE_CHANGE};
    rejection.error = ERR_OUTCOME_UNKNOWN;
    assert_int_equal(world_do(&world, &change), ERR_OUTCOME_UNKNOWN);
    assert_int_equal(heard_count, 1);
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
        ORDER_TEST(a_put_that_loses_is_stamped_again_and_stays_below_the_next_one),
        ORDER_TEST(a_put_whose_timestamp_the_caller_chose_fails),
        ORDER_TEST(a_retried_put_overwrites_a_fast_clock_but_no_later_write),
        ORDER_TEST(a_conditional_write_is_repeated_under_its_id),
        ORDER_TEST(a_conditional_write_is_not_repeated_before_the_upgrade_is_finalized),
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
