/*
 * Byte cursors: a reader over a slice and a writer into a caller's buffer. Both fail once and stay
 * failed: after the first step out of bounds every further one does nothing, and `failed` is asked
 * once at the end. Integers are big-endian; varints are LEB128 in their shortest form.
 */
#ifndef COLUMBA_BASE_CURSOR_H
#define COLUMBA_BASE_CURSOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/id.h"
#include "base/slice.h"

struct reader {
    const uint8_t *at;
    const uint8_t *end;
    bool failed;
};

static inline struct reader reader_of(struct slice bytes)
{
    /* An empty slice may have no pointer, to which not even 0 may be added. */
    static const uint8_t nothing[1];
    if (bytes.data == NULL) {
        return (struct reader){.at = nothing, .end = nothing, .failed = bytes.size > 0};
    }
    return (struct reader){.at = bytes.data, .end = bytes.data + bytes.size};
}

static inline size_t reader_left(const struct reader *reader)
{
    return reader->failed ? 0 : (size_t)(reader->end - reader->at);
}

/* All read, nothing failed. */
static inline bool reader_is_done(const struct reader *reader)
{
    return !reader->failed && reader->at == reader->end;
}

/* The steps of a known size stand here: a call costs more than they do. NULL once failed. */
static inline const uint8_t *reader_take(struct reader *reader, size_t size)
{
    if (reader->failed || (size_t)(reader->end - reader->at) < size) {
        reader->failed = true;
        return NULL;
    }
    const uint8_t *taken = reader->at;
    reader->at += size;
    return taken;
}

/* A view of the next bytes; empty once failed. */
static inline struct slice reader_bytes(struct reader *reader, size_t size)
{
    const uint8_t *taken = reader_take(reader, size);
    return slice_of(taken, taken == NULL ? 0 : size);
}

static inline uint8_t reader_u8(struct reader *reader)
{
    const uint8_t *taken = reader_take(reader, 1);
    return taken == NULL ? 0 : *taken;
}

static inline uint16_t reader_u16(struct reader *reader)
{
    const uint8_t *taken = reader_take(reader, 2);
    return taken == NULL ? 0 : bytes_get_u16_be(taken);
}

static inline uint32_t reader_u32(struct reader *reader)
{
    const uint8_t *taken = reader_take(reader, 4);
    return taken == NULL ? 0 : bytes_get_u32_be(taken);
}

static inline uint64_t reader_u64(struct reader *reader)
{
    const uint8_t *taken = reader_take(reader, 8);
    return taken == NULL ? 0 : bytes_get_u64_be(taken);
}

/* Fails on more than 64 bits and on forms longer than needed. */
uint64_t reader_varint(struct reader *reader);

static inline struct id reader_id(struct reader *reader)
{
    struct id id = {{0}};
    const uint8_t *taken = reader_take(reader, ID_BYTES);
    if (taken != NULL) {
        memcpy(id.bytes, taken, ID_BYTES);
    }
    return id;
}

/* A varint length, then that many bytes. */
struct slice reader_sized(struct reader *reader);

struct writer {
    uint8_t *begin;
    uint8_t *at;
    uint8_t *end;
    bool failed;
};

static inline struct writer writer_of(uint8_t *buffer, size_t size)
{
    return (struct writer){
        .begin = buffer, .at = buffer, .end = size == 0 ? buffer : buffer + size};
}

/* What was written so far; empty once failed. */
static inline struct slice writer_done(const struct writer *writer)
{
    return slice_of(writer->begin, writer->failed ? 0 : (size_t)(writer->at - writer->begin));
}

static inline void writer_bytes(struct writer *writer, struct slice bytes)
{
    if (writer->failed || (size_t)(writer->end - writer->at) < bytes.size) {
        writer->failed = true;
    } else if (bytes.size > 0) {
        uint8_t *at = writer->at;
        writer->at += bytes.size;
        memcpy(at, bytes.data, bytes.size);
    }
}

static inline void writer_u8(struct writer *writer, uint8_t value)
{
    writer_bytes(writer, slice_of(&value, sizeof value));
}

static inline void writer_u16(struct writer *writer, uint16_t value)
{
    uint8_t bytes[sizeof value];
    bytes_put_u16_be(bytes, value);
    writer_bytes(writer, slice_of(bytes, sizeof bytes));
}

static inline void writer_u32(struct writer *writer, uint32_t value)
{
    uint8_t bytes[sizeof value];
    bytes_put_u32_be(bytes, value);
    writer_bytes(writer, slice_of(bytes, sizeof bytes));
}

static inline void writer_u64(struct writer *writer, uint64_t value)
{
    uint8_t bytes[sizeof value];
    bytes_put_u64_be(bytes, value);
    writer_bytes(writer, slice_of(bytes, sizeof bytes));
}

void writer_varint(struct writer *writer, uint64_t value);

static inline void writer_id(struct writer *writer, const struct id *id)
{
    writer_bytes(writer, slice_of(id->bytes, ID_BYTES));
}

void writer_sized(struct writer *writer, struct slice bytes);

size_t varint_size(uint64_t value);

#endif
