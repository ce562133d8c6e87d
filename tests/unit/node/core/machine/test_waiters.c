/* Who waits for a batch is answered in the order of coming, and not before the batch is durable:
 * also when more wait than ever before, and when there is no room for more. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/core/machine/batch.h"
#include "tests/unit/support/scarce_memory.h"

static struct scarce_memory memory;
static struct batch batch;
static uint64_t come, gone;

static int make(void **state)
{
    (void)state;
    memory = scarce_memory(100);
    come = gone = 0;
    return batch_init(&batch, &memory.memory);
}

static int destroy(void **state)
{
    (void)state;
    batch_clear(&batch);
    assert_int_equal(memory.out, 0);
    return 0;
}

static void more_wait(uint32_t count)
{
    for (uint32_t i = 0; i < count; i++) {
        assert_true(batch_has_room(&batch));
        batch_wait(&batch, &(struct waiter){.kind = WAITER_WRITE, .to = {.request_id = come++}});
    }
}

/* How many are answered when this batch is durable. */
static uint64_t answered_by(uint64_t number)
{
    const uint64_t before = gone;
    for (struct waiter waiter; batch_waiter_take(&batch, number, &waiter); gone++) {
        assert_int_equal(waiter.to.request_id, gone);
    }
    return gone - before;
}

static void the_order_stays_when_the_queue_grows_around_its_end(void **state)
{
    (void)state;
    more_wait(700);
    batch.open++;
    more_wait(100);
    assert_int_equal(answered_by(1), 700);
    more_wait(2000);
    batch.open++;
    more_wait(3000);
    assert_int_equal(answered_by(1), 0);
    assert_int_equal(answered_by(2), 2100);
    assert_int_equal(answered_by(3), 3000);
}

static void without_memory_for_more_nobody_is_lost(void **state)
{
    (void)state;
    const uint32_t first = batch.waiters.capacity;
    memory.left = 0;
    more_wait(first);
    assert_false(batch_has_room(&batch));
    memory.left = 1;
    more_wait(1);
    assert_int_equal(answered_by(1), first + 1);
}

static void the_queue_has_a_bound(void **state)
{
    (void)state;
    more_wait(WAITERS_MAX);
    assert_false(batch_has_room(&batch));
    assert_int_equal(answered_by(1), WAITERS_MAX);
    assert_true(batch_has_room(&batch));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_order_stays_when_the_queue_grows_around_its_end, make,
                                        destroy),
        cmocka_unit_test_setup_teardown(without_memory_for_more_nobody_is_lost, make, destroy),
        cmocka_unit_test_setup_teardown(the_queue_has_a_bound, make, destroy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
