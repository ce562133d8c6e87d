/* A log that a node has written is read by any build of RocksDB, and the other way round. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/limits.h"
#include "base/random.h"
#include "node/store/rocksdb/hooks/rocksdb_crc.h"

uint32_t rocksdbs_own(uint32_t crc, const char *bytes,
                      size_t size) __asm__("__real_" ROCKSDB_CRC_SYMBOL);

static void it_is_the_checksum_of_rfc_3720(void **state)
{
    (void)state;
    char bytes[32] = {0};
    assert_int_equal(rocksdb_crc_extend(0, bytes, sizeof bytes), 0x8a9136aa);
    for (unsigned i = 0; i < sizeof bytes; i++) {
        bytes[i] = (char)i;
    }
    assert_int_equal(rocksdb_crc_extend(0, bytes, sizeof bytes), 0x46dd794e);
}

static void it_is_rocksdbs_at_any_size_and_place(void **state)
{
    (void)state;
    static char bytes[3 * MIB];
    uint64_t random = 1;
    for (size_t i = 0; i < sizeof bytes; i++) {
        bytes[i] = (char)random_split(&random);
    }
    for (size_t size = 0; size + 64 < sizeof bytes; size += size < 4096 ? 1 : size / 4) {
        const char *begin = bytes + random_split(&random) % 64;
        uint32_t crc = (uint32_t)random_split(&random);
        assert_int_equal(rocksdb_crc_extend(crc, begin, size), rocksdbs_own(crc, begin, size));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_the_checksum_of_rfc_3720),
        cmocka_unit_test(it_is_rocksdbs_at_any_size_and_place),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
