/* One user's calls wait for that user's earlier ones, and nobody else's do. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "gateway/methods/user_queue.h"

#define TICKETS (USER_QUEUE_CALLS + 4)

static const struct id ann = {{[ID_BYTES - 1] = 1}};
static const struct id ben = {{[ID_BYTES - 1] = 2}}; /* in the same bucket */
static struct user_queue queue;
static struct user_ticket tickets[TICKETS];

static int end(void **state)
{
    (void)state;
    for (unsigned i = 0; i < TICKETS; i++) {
        user_queue_leave(&queue, &tickets[i]);
    }
    assert_int_equal(queue.waiting_bytes, 0);
    assert_true(list_is_empty(&queue.buckets[0]));
    assert_null(user_queue_next(&queue));
    return 0;
}

static void assert_waits_after(unsigned count, size_t bytes)
{
    for (unsigned i = 0; i < count + 3; i++) {
        assert_true(user_queue_enter(&queue, &tickets[i], &ann, bytes));
        const bool is_paced = i < count && i * bytes >= USER_QUEUE_BURST_BYTES;
        assert_ptr_equal(user_queue_next(&queue), is_paced ? &tickets[i] : NULL);
        assert_int_equal(tickets[i].is_waiting, i >= count);
    }
    assert_true(user_queue_enter(&queue, &tickets[count + 3], &ben, bytes));
    assert_false(tickets[count + 3].is_waiting);
    user_queue_leave(&queue, &tickets[count]);
    assert_null(user_queue_next(&queue));
    user_queue_leave(&queue, &tickets[0]);
    assert_ptr_equal(user_queue_next(&queue), &tickets[count + 1]);
    assert_null(user_queue_next(&queue));
}

static void many_calls_wait_in_order(void **state)
{
    (void)state;
    assert_waits_after(USER_QUEUE_CALLS, 10);
}

static void large_calls_wait_in_order(void **state)
{
    (void)state;
    assert_waits_after(8, USER_QUEUE_BYTES / 8);
}

static void one_user_gets_half_of_the_memory(void **state)
{
    (void)state;
    unsigned count = 0;
    while (count < USER_QUEUE_CALLS &&
           user_queue_enter(&queue, &tickets[count], &ann, USER_QUEUE_BYTES)) {
        count++;
    }
    assert_int_equal(queue.waiting_bytes, USER_QUEUE_WAITING_BYTES / 2);
    assert_true(user_queue_enter(&queue, &tickets[count], &ben, USER_QUEUE_BYTES));
    assert_true(user_queue_enter(&queue, &tickets[count + 1], &ben, USER_QUEUE_BYTES));
}

#define TEST(name) cmocka_unit_test_teardown(name, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(many_calls_wait_in_order),
        TEST(large_calls_wait_in_order),
        TEST(one_user_gets_half_of_the_memory),
    };
    user_queue_init(&queue);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
