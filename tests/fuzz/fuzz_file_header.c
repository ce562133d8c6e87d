/*
 * Any bytes as the beginning of a file. A header that is accepted is the one that would be written,
 * and no file with content is taken for an empty one. They are tried as a list of keys, too.
 */
#include <string.h>

#include "base/assert.h"
#include "node/store/files/file_header.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

/* What is behind them is not looked at. */
#define FIELDS_BYTES 49u

static void header_check(struct slice begin)
{
    uint8_t written[FILE_HEADER_BYTES];
    const struct file_header header = file_header_decode(begin);
    COLUMBA_ASSERT(header.kind != FILE_EMPTY || begin.size <= FILE_HEADER_BYTES);
    if (header.kind == FILE_ENCRYPTED) {
        file_header_encode(&header, written);
        COLUMBA_ASSERT(begin.size > FILE_HEADER_BYTES);
        COLUMBA_ASSERT(memcmp(written, begin.data, FIELDS_BYTES) == 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct data_keys keys;
    char problem[DATA_KEYS_PROBLEM_BYTES];
    header_check(slice_of(data, size));
    if (data_keys_parse(&keys, slice_of(data, size), problem)) {
        COLUMBA_ASSERT(data_keys_find(&keys, data_keys_newest(&keys)->id) != NULL);
    }
    return 0;
}
