/* What a replica remembers of membership versions: never less than it was told, and the
 * conversations that are written to the most. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#include "node/core/replica/version_cache.h"

static struct version_cache cache;
static uint64_t batches[256];
static struct last_writes writes = {.batches = batches, .mask = 255};

static int setup(void **state)
{
    (void)state;
    return version_cache_init(&cache, memory_system(), 64);
}

static int teardown(void **state)
{
    (void)state;
    memset(batches, 0, sizeof batches);
    version_cache_clear(&cache, memory_system());
    return 0;
}

/* All of them fall into one set. */
static struct id id_of_one_set(uint8_t number)
{
    return (struct id){{0, 0, 0, 0, number}};
}

static void a_version_only_grows(void **state)
{
    (void)state;
    struct id id = id_of_one_set(1);
    assert_int_equal(version_cache_get(&cache, &id), 0);
    /* What is being written says nothing about what is stored. */
    version_cache_raise(&cache, &id, 7, 0);
    assert_int_equal(version_cache_get(&cache, &id), 0);
    version_cache_put(&cache, &writes, &id, 5, 0);
    version_cache_raise(&cache, &id, 3, 0);
    assert_int_equal(version_cache_get(&cache, &id), 5);
    version_cache_raise(&cache, &id, 9, 0);
    version_cache_put(&cache, &writes, &id, 6, 0);
    assert_int_equal(version_cache_get(&cache, &id), 9);
}

static void what_was_read_before_a_change_was_durable_is_not_remembered(void **state)
{
    (void)state;
    struct id id = id_of_one_set(1);
    struct id other = {{0, 0, 0, 1}};
    const struct key_bytes key =
        row_key_encode(&(struct row_key){.partition = id, .table = TABLE_CONVERSATION});
    last_writes_note(&writes, key.bytes, 3);
    version_cache_raise(&cache, &id, 7, 3);
    version_cache_put(&cache, &writes, &id, 5, 2);
    version_cache_put(&cache, &writes, &other, 4, 2);
    assert_int_equal(version_cache_get(&cache, &id), 0);
    assert_int_equal(version_cache_get(&cache, &other), 4);
    version_cache_put(&cache, &writes, &id, 7, 3);
    assert_int_equal(version_cache_get(&cache, &id), 7);
}

/* 0 ends a set: as an entry it would hide those behind it. */
static void not_known_is_not_remembered(void **state)
{
    (void)state;
    struct id known = id_of_one_set(1);
    struct id unknown = id_of_one_set(2);
    version_cache_put(&cache, &writes, &known, 5, 0);
    version_cache_put(&cache, &writes, &unknown, 0, 0);
    assert_int_equal(version_cache_get(&cache, &known), 5);
    assert_int_equal(version_cache_get(&cache, &unknown), 0);
}

static void a_full_set_forgets_the_one_not_asked_for(void **state)
{
    (void)state;
    for (uint8_t i = 1; i <= VERSION_CACHE_WAYS; i++) {
        struct id id = id_of_one_set(i);
        version_cache_put(&cache, &writes, &id, i, 0);
    }
    struct id oldest = id_of_one_set(1);
    assert_int_equal(version_cache_get(&cache, &oldest), 1);
    struct id more = id_of_one_set(VERSION_CACHE_WAYS + 1);
    version_cache_put(&cache, &writes, &more, 99, 0);
    for (uint8_t i = 1; i <= VERSION_CACHE_WAYS; i++) {
        struct id id = id_of_one_set(i);
        assert_int_equal(version_cache_get(&cache, &id), i == 2 ? 0 : i);
    }
    assert_int_equal(version_cache_get(&cache, &more), 99);
}

static void growth_loses_no_version_and_ends_at_the_capacity(void **state)
{
    (void)state;
    enum { COUNT = 1000 };
    assert_int_equal(version_cache_init(&cache, memory_system(), 3 * COUNT), 0);
    for (uint32_t i = 0; i < 2 * COUNT; i++) {
        const uint32_t hash = i % COUNT * 37;
        const struct id id = {{0, 0, (uint8_t)(hash >> 8), (uint8_t)hash}};
        if (i < COUNT) {
            version_cache_put(&cache, &writes, &id, hash + 1, 0);
        }
        assert_int_equal(version_cache_get(&cache, &id), hash + 1);
    }
    assert_int_equal(cache.sets, 3 * COUNT / VERSION_CACHE_WAYS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_version_only_grows, setup, teardown),
        cmocka_unit_test_setup_teardown(what_was_read_before_a_change_was_durable_is_not_remembered,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(not_known_is_not_remembered, setup, teardown),
        cmocka_unit_test_setup_teardown(a_full_set_forgets_the_one_not_asked_for, setup, teardown),
        cmocka_unit_test_teardown(growth_loses_no_version_and_ends_at_the_capacity, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
