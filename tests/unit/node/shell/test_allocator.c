/* Which freed memory the node's allocator returns to the system. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/limits.h"

static bool stays_resident(size_t bytes)
{
    void *block = NULL;
    assert_int_equal(posix_memalign(&block, (size_t)getpagesize(), bytes), 0);
    memset(block, 1, bytes);
    const uintptr_t address = (uintptr_t)block;
    free(block);
    unsigned char page = 0;
    assert_int_equal(syscall(SYS_mincore, address, 1, &page), 0);
    return (page & 1U) != 0;
}

static void an_array_that_was_outgrown_is_returned(void **state)
{
    (void)state;
    assert_false(stays_resident((size_t)32 * MIB));
}

static void a_smaller_block_keeps_its_huge_page(void **state)
{
    (void)state;
    assert_true(stays_resident((size_t)4 * MIB));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_array_that_was_outgrown_is_returned),
        cmocka_unit_test(a_smaller_block_keeps_its_huge_page),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
