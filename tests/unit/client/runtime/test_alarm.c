/* What a client has to do at a time: it sleeps until the first of it, and does what is due. */
#include <unistd.h>
#include <sys/epoll.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#include "client/runtime/library.h"

static struct columba_client client;
static uint64_t now_ms;
static unsigned rung, woken;

/* In the places of the library's. */
uint64_t library_now(struct columba_client *whose)
{
    (void)whose;
    return now_ms;
}

void library_wake(struct columba_client *whose)
{
    (void)whose;
    woken++;
}

static struct alarm first, second, third;

static void ring(struct alarm *alarm)
{
    (void)alarm;
    rung++;
}

/* Clears one that is due as well, and is set again. */
static void ring_first(struct alarm *alarm)
{
    rung++;
    alarm_clear(&second);
    alarm_set(&client, alarm, 0);
}

static int begin(void **state)
{
    (void)state;
    now_ms = 1000;
    rung = 0;
    list_init(&client.alarms);
    alarm_init(&first, ring_first);
    alarm_init(&second, ring);
    alarm_init(&third, ring);
    return 0;
}

static void a_client_sleeps_until_the_first_of_them(void **state)
{
    (void)state;
    assert_true(alarms_due_ms(&client) == UINT64_MAX);
    alarm_set(&client, &first, 30);
    alarm_set(&client, &second, 10);
    alarm_set(&client, &third, 20);
    assert_int_equal(alarms_due_ms(&client), 1010);
    alarm_clear(&second);
    assert_int_equal(alarms_due_ms(&client), 1020);
}

static void one_that_rings_may_clear_others_and_be_set_again(void **state)
{
    (void)state;
    alarm_set(&client, &first, 10);
    alarm_set(&client, &second, 10);
    alarm_set(&client, &third, 11);
    alarms_ring(&client, 1009);
    assert_int_equal(rung, 0);
    now_ms = 1010;
    alarms_ring(&client, now_ms);
    assert_int_equal(rung, 1);
    assert_int_equal(alarms_due_ms(&client), 1010);
    alarm_clear(&first);
    assert_int_equal(alarms_due_ms(&client), 1011);
}

static void only_who_watches_a_descriptor_is_hastened(void **state)
{
    (void)state;
    const int watched = epoll_create1(0);
    client.poller.fd = epoll_create1(0);
    second.is_watching = true;
    alarm_init(&second, ring);
    assert_true(alarm_watch(&client, &third, &(struct poller){.fd = watched}));
    woken = 0;
    alarm_set(&client, &second, 10);
    alarm_set(&client, &third, 20);
    assert_int_equal(woken, 2);
    alarms_hasten(&client);
    alarms_ring(&client, now_ms);
    assert_int_equal(rung, 1);
    assert_int_equal(alarms_due_ms(&client), 1010);
    close(watched);
    close(client.poller.fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_client_sleeps_until_the_first_of_them, begin),
        cmocka_unit_test_setup(one_that_rings_may_clear_others_and_be_set_again, begin),
        cmocka_unit_test_setup(only_who_watches_a_descriptor_is_hastened, begin),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
