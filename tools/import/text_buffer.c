#include "tools/import/text_buffer.h"

#include <stdlib.h>

bool text_buffer_append(struct text_buffer *buffer, struct slice text)
{
    if (buffer->size + text.size >= buffer->capacity) {
        size_t capacity = 2 * (buffer->size + text.size) + 64;
        char *grown = realloc(buffer->bytes, capacity);
        if (!grown) {
            buffer->is_out_of_memory = true;
            return false;
        }
        buffer->bytes = grown;
        buffer->capacity = capacity;
    }
    if (text.size > 0) {
        memcpy(buffer->bytes + buffer->size, text.data, text.size);
    }
    buffer->size += text.size;
    buffer->bytes[buffer->size] = '\0';
    return !buffer->is_out_of_memory;
}

json_t *json_child(json_t *parent, const char *key)
{
    if (!json_object_get(parent, key)) {
        json_object_set_new_nocheck(parent, key, json_object());
    }
    return json_object_get(parent, key);
}
