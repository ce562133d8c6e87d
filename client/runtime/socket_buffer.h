/* Bytes on their way: added at the end, taken at the front. */
#ifndef COLUMBA_CLIENT_SOCKET_BUFFER_H
#define COLUMBA_CLIENT_SOCKET_BUFFER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/limits.h"

/* A read takes up to this; buffers begin with it. */
#define SOCKET_CHUNK_BYTES (64u * KIB)

struct socket_buffer {
    uint8_t *data;
    size_t begin;
    size_t end;
    size_t capacity;
};

/* Room for so many more at data + end. False: no memory. */
bool socket_buffer_reserve(struct socket_buffer *buffer, size_t more);
void socket_buffer_take(struct socket_buffer *buffer, size_t size);

static inline size_t socket_buffer_size(const struct socket_buffer *buffer)
{
    return buffer->end - buffer->begin;
}

#endif
