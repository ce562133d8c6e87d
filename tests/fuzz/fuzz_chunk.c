/*
 * Bytes as the chunk that another replica sends. One that is accepted can be walked to its end,
 * holds keys of the range only, and leads on.
 */
#include <stdlib.h>

#include "node/store/scan/chunk.h"
#include "node/store/row/key.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct key_bytes begin = tokens_begin_key(1), end = tokens_end_key(UINT64_MAX / 2);
    struct chunk chunk;
    struct row_key decoded;
    if (!chunk_read(slice_of(data, size), key_slice(&begin), key_slice(&end), &chunk)) {
        return 0;
    }
    struct reader reader = reader_of(chunk.rows);
    for (uint32_t i = 0; i < chunk.count; i++) {
        struct slice key = reader_sized(&reader);
        if (reader_sized(&reader).size == 0 || !row_key_decode(key, &decoded) ||
            decoded.token < 1 || decoded.token > UINT64_MAX / 2 ||
            (chunk.stop.size > 0 && slice_compare(key, chunk.stop) >= 0)) {
            abort();
        }
    }
    if (!reader_is_done(&reader)) {
        abort();
    }
    return 0;
}
