/* Output buffers keep their bytes when they grow and shrink, and know how much room they have. */
#include <malloc.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/shell/io/buffer.h"

static struct buffer_pool pool;

static void fill(struct buffer *buffer, size_t size, size_t first)
{
    uint8_t *room = buffer_reserve(buffer, &pool, size);
    assert_ptr_equal(room, buffer->bytes + buffer->size);
    assert_in_range(buffer->capacity, buffer->size + size, malloc_usable_size(buffer->bytes));
    for (size_t i = 0; i < size; i++) {
        room[i] = (uint8_t)((first + i) % 251);
    }
    buffer->size += size;
}

static void what_is_sent_is_given_back_and_the_rest_stays(void **state)
{
    (void)state;
    struct buffer buffer = {0};
    const size_t size = 5 * BUFFER_BYTES;
    fill(&buffer, 100, 0);
    fill(&buffer, size - 100, 100);
    assert_int_equal(buffer_trim(&buffer, 10), 10); /* not worth a copy */
    assert_int_equal(buffer_trim(&buffer, size - 50), 0);
    assert_int_equal(buffer.size, 50);
    fill(&buffer, BUFFER_BYTES, size);
    for (size_t i = 0; i < buffer.size; i++) {
        assert_int_equal(buffer.bytes[i], (size - 50 + i) % 251);
    }
    buffer_release(&buffer, &pool);
    buffer_pool_clear(&pool);
}

static void a_few_small_ones_are_kept_and_come_back_empty(void **state)
{
    (void)state;
    struct buffer buffers[BUFFERS_KEPT_MAX + 1] = {{0}}, large = {0};
    fill(&large, BUFFER_KEPT_BYTES + 1, 0);
    buffer_release(&large, &pool);
    assert_null(large.bytes);
    fill(&large, 20, 0);
    buffer_trim(&large, 10); /* too small for the next one */
    buffer_release(&large, &pool);
    assert_int_equal(pool.count, 0);
    for (unsigned i = 0; i <= BUFFERS_KEPT_MAX; i++) {
        fill(&buffers[i], 10, 0);
    }
    for (unsigned i = 0; i <= BUFFERS_KEPT_MAX; i++) {
        buffer_release(&buffers[i], &pool);
    }
    assert_int_equal(pool.count, BUFFERS_KEPT_MAX);
    fill(&large, 1, 0);
    assert_int_equal(large.size, 1);
    assert_int_equal(pool.count, BUFFERS_KEPT_MAX - 1);
    buffer_release(&large, &pool);
    buffer_pool_clear(&pool);
    assert_int_equal(pool.count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_sent_is_given_back_and_the_rest_stays),
        cmocka_unit_test(a_few_small_ones_are_kept_and_come_back_empty),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
