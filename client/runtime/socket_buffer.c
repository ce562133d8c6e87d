#include "client/runtime/socket_buffer.h"

#include <stdlib.h>
#include <string.h>

bool socket_buffer_reserve(struct socket_buffer *buffer, size_t more)
{
    if (buffer->capacity - buffer->end >= more) {
        return true;
    }
    size_t used = buffer->end - buffer->begin;
    if (buffer->begin > 0) {
        memmove(buffer->data, buffer->data + buffer->begin, used);
        buffer->begin = 0;
        buffer->end = used;
    }
    if (buffer->capacity - used >= more) {
        return true;
    }
    size_t capacity = buffer->capacity == 0 ? SOCKET_CHUNK_BYTES : buffer->capacity;
    while (capacity - used < more) {
        capacity *= 2;
    }
    uint8_t *data = realloc(buffer->data, capacity);
    if (data == NULL) {
        return false;
    }
    buffer->data = data;
    buffer->capacity = capacity;
    return true;
}

void socket_buffer_take(struct socket_buffer *buffer, size_t size)
{
    buffer->begin += size;
    if (buffer->begin == buffer->end) {
        buffer->begin = 0;
        buffer->end = 0;
    }
}
