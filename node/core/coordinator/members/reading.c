#include "node/core/coordinator/members/reading.h"

#include <string.h>

#include "base/assert.h"
#include "base/bytes.h"

#define WINDOW_BYTES 16u

static uint64_t from_of(const uint8_t *window)
{
    return bytes_get_u64_be(window);
}

static uint64_t until_of(const uint8_t *window)
{
    return bytes_get_u64_be(window + 8);
}

static void window_put(uint8_t *window, uint64_t from, uint64_t until)
{
    bytes_put_u64_be(window, from);
    bytes_put_u64_be(window + 8, until);
}

size_t reading_open(struct slice windows, uint64_t from, uint8_t out_bytes[READING_BYTES])
{
    COLUMBA_ASSERT(windows.size <= READING_BYTES);
    size_t size = 0;
    for (size_t at = 0; at + WINDOW_BYTES <= windows.size; at += WINDOW_BYTES) {
        const uint8_t *window = windows.data + at;
        /* One that is still open, or reaches over the new one's beginning, is a part of it. */
        if (until_of(window) >= from) {
            from = from_of(window) < from ? from_of(window) : from;
            break;
        }
        memcpy(out_bytes + size, window, WINDOW_BYTES);
        size += WINDOW_BYTES;
    }
    if (size == READING_BYTES) {
        memmove(out_bytes, out_bytes + WINDOW_BYTES, size - WINDOW_BYTES);
        size -= WINDOW_BYTES;
    }
    COLUMBA_ASSERT(size + WINDOW_BYTES <= READING_BYTES);
    window_put(out_bytes + size, from, UINT64_MAX);
    return size + WINDOW_BYTES;
}

size_t reading_close(struct slice windows, uint64_t until, uint8_t out_bytes[READING_BYTES])
{
    COLUMBA_ASSERT(windows.size <= READING_BYTES);
    if (windows.size < WINDOW_BYTES) {
        window_put(out_bytes, 0, until);
        return WINDOW_BYTES;
    }
    memcpy(out_bytes, windows.data, windows.size);
    uint8_t *last = out_bytes + windows.size - WINDOW_BYTES;
    if (until_of(last) > until) {
        window_put(last, from_of(last), until);
    }
    return windows.size;
}

bool reading_is_whole(struct slice windows)
{
    return windows.size <= WINDOW_BYTES && reading_includes(windows, 0);
}

bool reading_includes(struct slice windows, uint64_t stamp)
{
    for (size_t at = 0; at + WINDOW_BYTES <= windows.size; at += WINDOW_BYTES) {
        const uint8_t *window = windows.data + at;
        if (from_of(window) <= stamp && stamp < until_of(window)) {
            return true;
        }
    }
    return windows.size < WINDOW_BYTES;
}

bool reading_span(struct slice windows, uint64_t *out_from, uint64_t *out_until)
{
    if (windows.size < WINDOW_BYTES) {
        return false;
    }
    *out_from = from_of(windows.data);
    *out_until = until_of(windows.data + windows.size - WINDOW_BYTES);
    return true;
}
