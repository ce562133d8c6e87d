#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/shell/storage/store_shape.h"

#define MEBI (UINT64_C(1) << 20)

static void the_shape_follows_the_free_space_and_keeps_an_explicit_size(void **state)
{
    (void)state;
    static const struct {
        bool is_auto;
        uint32_t given_mib, free_gib, memtable_mib, tables;
    } cases[] = {
        {true, 256, 8000, 256, 16}, {true, 256, 32, 128, 16}, {true, 256, 8, 64, 8},
        {true, 256, 0, 64, 4},      {true, 16, 8000, 16, 16}, {false, 256, 32, 256, 8},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct config config = {.memtable_bytes = cases[i].given_mib * MEBI};
        config.is_auto[CONFIG_memtable_bytes] = cases[i].is_auto;
        const struct store_shape shape =
            store_shape_of(&config, cases[i].free_gib * CONFIG_GIB, 8000 * CONFIG_GIB);
        assert_int_equal(shape.memtable_bytes, cases[i].memtable_mib * MEBI);
        assert_int_equal(shape.level0_tables, cases[i].tables);
    }
}

static void a_small_disk_gets_small_batches(void **state)
{
    (void)state;
    struct config config = {.memtable_bytes = 256 * MEBI};
    config.is_auto[CONFIG_memtable_bytes] = true;
    const struct store_shape shape = store_shape_of(&config, 2 * CONFIG_GIB, 2 * CONFIG_GIB);
    assert_int_equal(shape.memtable_bytes, 8 * MEBI);
    assert_int_equal(shape.level0_tables, 8);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_shape_follows_the_free_space_and_keeps_an_explicit_size),
        cmocka_unit_test(a_small_disk_gets_small_batches),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
