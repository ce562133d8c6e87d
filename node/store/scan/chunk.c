#include "node/store/scan/chunk.h"

#include "node/store/row/key.h"

bool chunk_read(struct slice bytes, struct slice begin, struct slice end, struct chunk *out_chunk)
{
    struct reader reader = reader_of(bytes);
    struct chunk chunk = {.rows = slice_of(bytes.data, 0)};
    struct slice before = begin;
    while (reader_left(&reader) > 0 && chunk.stop.size == 0) {
        struct row_key decoded;
        struct slice key = reader_sized(&reader);
        struct slice row = reader_sized(&reader);
        int order = slice_compare(before, key);
        if (reader.failed || !row_key_decode(key, &decoded) || order > 0 ||
            (order == 0 && chunk.count > 0) || slice_compare(key, end) >= 0) {
            return false;
        }
        if (row.size == 0) {
            chunk.stop = key;
        } else {
            chunk.count++;
            chunk.rows.size = bytes.size - reader_left(&reader);
        }
        before = key;
    }
    if (!reader_is_done(&reader) || chunk.count > CHUNK_ROWS_MAX ||
        (chunk.stop.size > 0 && chunk.count == 0)) {
        return false;
    }
    *out_chunk = chunk;
    return true;
}
