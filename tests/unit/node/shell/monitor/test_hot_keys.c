/* `columbactl top` finds a busy id among far more ids than it has room for, and invents none. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/shell/monitor/hot_keys.h"

#define BUSY 1U

static struct id id_of(uint32_t number)
{
    struct id id = {{0}};
    memcpy(id.bytes, &number, sizeof number);
    return id;
}

static void add(struct hot_keys *keys, uint32_t number)
{
    const struct id id = id_of(number);
    hot_keys_add(keys, &id, 1, 10);
}

static void a_busy_id_that_starts_late_is_found_and_no_other_is_inflated(void **state)
{
    (void)state;
    struct hot_keys keys = {0};
    for (uint32_t i = 0; i < 20000; i++) {
        add(&keys, i >= 10000 && i % 20 == 0 ? BUSY : 100 + i);
    }
    hot_keys_sort(&keys);
    assert_memory_equal(keys.slots[0].id.bytes, id_of(BUSY).bytes, ID_BYTES);
    assert_in_range((unsigned)keys.slots[0].count, 490, 500);
    assert_in_range((unsigned)keys.slots[0].bytes, 4900, 5000);
    assert_int_equal((unsigned)keys.slots[1].count, 1);
}

static void an_id_that_falls_silent_is_forgotten(void **state)
{
    (void)state;
    struct hot_keys keys = {0};
    for (unsigned i = 0; i < 1000; i++) {
        add(&keys, BUSY);
    }
    for (unsigned i = 0; i < 20; i++) {
        hot_keys_decay(&keys, 0.5);
        add(&keys, 2);
    }
    hot_keys_sort(&keys);
    assert_memory_equal(keys.slots[0].id.bytes, id_of(2).bytes, ID_BYTES);
    assert_true(id_is_zero(&keys.slots[1].id));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_busy_id_that_starts_late_is_found_and_no_other_is_inflated),
        cmocka_unit_test(an_id_that_falls_silent_is_forgotten),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
