/* When a store tries again: ever more rarely, until some node is reached. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "client/store/internal.h"

static struct columba_store store;
static struct list alarms; /* that are set */
static uint64_t waits_ms;  /* of the last of them */

/* In the places of the library's. */
void alarm_init(struct alarm *alarm, void (*ring)(struct alarm *alarm))
{
    *alarm = (struct alarm){.ring = ring};
    list_init(&alarm->link);
}

void alarm_set(struct columba_client *client, struct alarm *alarm, uint64_t after_ms)
{
    (void)client;
    list_remove(&alarm->link);
    list_append(&alarms, &alarm->link);
    alarm->due_ms = waits_ms = after_ms;
}

void trim_look(struct columba_store *its)
{
    (void)its;
}

void error_fill(struct columba_error_info *error, enum columba_error code, const char *format, ...)
{
    (void)format;
    error->code = (enum columba_error_code)code;
}

static int begin(void **state)
{
    (void)state;
    list_init(&alarms);
    list_init(&store.retries);
    return 0;
}

static void again(struct retry *retry)
{
    (void)retry;
}

static void assert_waits(struct retry *retry, uint64_t most_ms)
{
    retry_later(retry);
    assert_in_range(waits_ms, most_ms / 2, most_ms);
}

static void the_longer_nobody_is_reached_the_rarer_it_is_tried(void **state)
{
    (void)state;
    struct retry sender;
    retry_init(&sender, &store, again);
    for (uint64_t most_ms = 200; most_ms < 30000; most_ms *= 2) {
        assert_waits(&sender, most_ms);
    }
    unsigned late = 0;
    for (unsigned i = 0; i < 100; i++) {
        assert_waits(&sender, 30000);
        late += waits_ms > 26000;
    }
    assert_in_range(late, 1, 99); /* devices do not come back together */
}

static void what_waits_is_tried_at_once_when_a_node_was_reached(void **state)
{
    (void)state;
    struct retry sender, inbox;
    retry_init(&sender, &store, again);
    retry_init(&inbox, &store, again);
    for (unsigned i = 0; i < 9; i++) {
        retry_later(&sender);
    }
    retry_reached(&inbox);
    assert_int_equal(sender.alarm.due_ms, 0);
    assert_true(list_is_empty(&inbox.alarm.link)); /* it has nothing to try */
    assert_waits(&sender, 200);
    retry_later(&inbox);
    list_remove(&inbox.alarm.link); /* it has rung */
    retry_reached(&inbox);
    assert_waits(&inbox, 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(the_longer_nobody_is_reached_the_rarer_it_is_tried, begin),
        cmocka_unit_test_setup(what_waits_is_tried_at_once_when_a_node_was_reached, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
