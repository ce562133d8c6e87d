/* A caller that repeats calls by itself gives them their time. */
#include "base/hlc.h"
#include "tests/unit/client/support/library_canned.h"

static struct columba_call_as made_at(uint64_t unix_ms)
{
    struct columba_call_as options = COLUMBA_CALL_AS(NULL, NULL);
    options.call.made_at_ms = unix_ms;
    return options;
}

static struct columba_future *block(const struct columba_call_as *options)
{
    return columba_contact_set(client, "alice", "bob", COLUMBA_CONTACT_BLOCKED, &options->call);
}

static void a_late_call_keeps_its_time_and_reports_the_one_to_use(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    const struct columba_call_as options = made_at(LARGE(1));
    answer_with(MESSAGE_CONTACT_SET,
                (struct message){.type = MESSAGE_STATUS,
                                 .status = {.error = ERR_TOO_LATE, .moved_to_ms = LARGE(9)}});
    struct columba_future *future = block(&options);
    assert_int_equal(columba_future_wait(future), COLUMBA_ERROR_TOO_LATE);
    assert_int_equal(columba_future_error(future)->moved_to_ms, LARGE(9));
    assert_int_equal(last_asked(MESSAGE_CONTACT_SET).contact_set.called, hlc_of_unix_ms(LARGE(1)));
    columba_future_destroy(future);
    const struct columba_call_as in_nanoseconds = made_at(LARGE(1) * 1000000);
    ends(block(&in_nanoseconds), COLUMBA_ERROR_INVALID, "made_at_ms");
    end();
}

static void the_clusters_time_is_unknown_until_a_node_is_reached(void **state)
{
    (void)state;
    assert_int_equal(columba_client_time_ms(NULL), 0);
    begin_unconnected(FAKE_WELL, NULL);
    assert_int_equal(columba_client_time_ms(client), 0);
    assert_int_equal(finish(columba_connect(client, NULL)), COLUMBA_ERROR_OK);
    const uint64_t first_ms = columba_client_time_ms(client);
    assert_in_range(first_ms, LARGE(0), fake_unix_ms() + FAKE_ROUNDING_MS);
    fake_wait_past_ms(fake_unix_ms() + 1);
    assert_true(columba_client_time_ms(client) > first_ms);
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_late_call_keeps_its_time_and_reports_the_one_to_use),
        cmocka_unit_test(the_clusters_time_is_unknown_until_a_node_is_reached),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
