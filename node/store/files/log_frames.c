#include "node/store/files/log_frames.h"

enum { SIZE_AT = 4, TYPE_AT = 6 };
/* A whole commit, or the first, a middle or the last piece of one. */
enum { TYPE_LEAST = 1, TYPE_MOST = 4, TYPE_UNKNOWN = 0x7f };

size_t log_record_bytes(const uint8_t head[LOG_HEAD_BYTES])
{
    return LOG_HEAD_BYTES + head[SIZE_AT] + 256u * head[SIZE_AT + 1];
}

/* Of the first record whose type is not written here; else where they end. */
static size_t stranger_at(struct slice block)
{
    size_t at = 0;
    while (at + LOG_HEAD_BYTES <= block.size && block.data[at + TYPE_AT] >= TYPE_LEAST &&
           block.data[at + TYPE_AT] <= TYPE_MOST) {
        at += log_record_bytes(block.data + at);
    }
    return at;
}

bool log_block_is_framed(struct slice block)
{
    const size_t at = stranger_at(block);
    const size_t zeros_max = block.size == LOG_BLOCK_BYTES ? LOG_HEAD_BYTES - 1 : 0;
    return at <= block.size && block.size - at <= zeros_max;
}

void log_block_disarm(uint8_t *block, size_t size)
{
    const size_t at = stranger_at(slice_of(block, size));
    if (at + LOG_HEAD_BYTES <= size && block[at + TYPE_AT] > TYPE_MOST) {
        block[at + TYPE_AT] = TYPE_UNKNOWN;
    }
}
