#include "base/cursor.h"

#define VARINT_MAX_BYTES 10

static uint64_t long_varint(struct reader *reader)
{
    uint64_t value = 0;
    for (unsigned i = 0; i < VARINT_MAX_BYTES; i++) {
        uint8_t byte = reader_u8(reader);
        if (i == VARINT_MAX_BYTES - 1 && byte > 1) {
            break;
        }
        value |= (uint64_t)(byte & 0x7f) << (7 * i);
        if ((byte & 0x80) == 0) {
            bool longer_than_needed = i > 0 && byte == 0;
            reader->failed = reader->failed || longer_than_needed;
            return reader->failed ? 0 : value;
        }
    }
    reader->failed = true;
    return 0;
}

uint64_t reader_varint(struct reader *reader)
{
    /* Most are lengths of one byte or two. */
    const uint8_t *at = reader->at;
    size_t left = reader_left(reader);
    if (left > 0 && at[0] < 0x80) {
        reader->at += 1;
        return at[0];
    }
    if (left > 1 && at[1] < 0x80 && at[1] != 0) {
        reader->at += 2;
        return (uint64_t)(at[0] & 0x7f) | (uint64_t)at[1] << 7;
    }
    return long_varint(reader);
}

__attribute__((flatten, noinline)) static struct slice long_sized(struct reader *reader)
{
    uint64_t size = reader_varint(reader);
    if (size > reader_left(reader)) {
        reader->failed = true;
        return slice_of(NULL, 0);
    }
    return reader_bytes(reader, (size_t)size);
}

/* Runs for every cell of every row. A length of one byte needs no call and no saved register. */
struct slice reader_sized(struct reader *reader)
{
    const uint8_t *at = reader->at;
    const size_t left = reader_left(reader);
    if (left == 0 || at[0] >= 0x80 || at[0] >= left) {
        return long_sized(reader);
    }
    const size_t size = at[0];
    reader->at = at + 1 + size;
    return slice_of(at + 1, size);
}

void writer_varint(struct writer *writer, uint64_t value)
{
    while (value >= 0x80) {
        writer_u8(writer, (uint8_t)(value | 0x80));
        value >>= 7;
    }
    writer_u8(writer, (uint8_t)value);
}

void writer_sized(struct writer *writer, struct slice bytes)
{
    writer_varint(writer, bytes.size);
    writer_bytes(writer, bytes);
}

size_t varint_size(uint64_t value)
{
    size_t size = 1;
    while (value >= 0x80) {
        value >>= 7;
        size++;
    }
    return size;
}
