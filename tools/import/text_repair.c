#include "tools/import/text_repair.h"

#include <ctype.h>
#include <errno.h>
#include <iconv.h>
#include <stdlib.h>

#include "base/utf8.h"

/* As in "…”. Words of other scripts are longer. */
#define HIGH_BYTES_RUN_MAX 3
#define UNICODE_ESCAPE_BYTES 6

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

bool text_is_windows_1252(struct slice text)
{
    size_t run = 0;
    for (size_t at = 0; at < text.size; at++) {
        uint8_t byte = text.data[at];
        run = byte < 0x80 ? 0 : run + 1;
        size_t length = run > 0 ? utf8_length(slice_of(text.data + at, text.size - at)) : 0;
        /* Other two-byte sequences occur by chance, as in „Gruß“. */
        bool is_utf8 = length > 2 || (length == 2 && byte <= 0xc3);
        bool is_unused = run > 0 && strchr("\x81\x8d\x8f\x90\x9d\xff", byte);
        if (run > HIGH_BYTES_RUN_MAX || is_utf8 || is_unused) {
            return false;
        }
    }
    return true;
}

bool text_from_windows_1252(struct slice text, struct text_buffer *buffer)
{
    iconv_t converter = iconv_open("UTF-8", "WINDOWS-1252");
    char *input = (char *)text.data;
    if ((intptr_t)converter == -1) {
        return false;
    }
    buffer->size = 0;
    while (text.size > 0) {
        char chunk[1024];
        char *output = chunk;
        size_t free_bytes = sizeof(chunk);
        bool is_undefined =
            iconv(converter, &input, &text.size, &output, &free_bytes) == (size_t)-1 &&
            errno != E2BIG;
        text_buffer_append(buffer, slice_of(chunk, sizeof(chunk) - free_bytes));
        if (is_undefined) { /* Windows maps these bytes as Latin-1 does */
            text_buffer_append(buffer, slice_of((char[]){'\xc2', *input++}, 2));
            text.size--;
        }
    }
    iconv_close(converter);
    return !buffer->is_out_of_memory;
}

/* `second_digits` selects high or low surrogates. */
static bool is_surrogate(struct slice text, size_t at, const char *second_digits)
{
    return at + UNICODE_ESCAPE_BYTES <= text.size && memcmp(text.data + at, "\\u", 2) == 0 &&
           tolower(text.data[at + 2]) == 'd' && isxdigit(text.data[at + 3]) &&
           strchr(second_digits, tolower(text.data[at + 3]));
}

/* Both return how many bytes they consumed. */
static size_t escape_repair(struct slice text, struct text_buffer *repaired)
{
    size_t size = 2;
    if (is_surrogate(text, 0, "89ab") && is_surrogate(text, UNICODE_ESCAPE_BYTES, "cdef")) {
        size = 2 * UNICODE_ESCAPE_BYTES;
    } else if (is_surrogate(text, 0, "89abcdef")) {
        text_buffer_append(repaired, slice_of_text("\\ufffd"));
        return UNICODE_ESCAPE_BYTES;
    }
    text_buffer_append(repaired,
                       text.data[1] == 'x' ? slice_of_text("\\u00") : slice_of(text.data, size));
    return size;
}

static size_t number_repair(struct slice text, struct text_buffer *repaired)
{
    size_t size = 1;
    json_error_t error;
    while (size < text.size && text.data[size] && strchr("0123456789.eE+-", text.data[size])) {
        size++;
    }
    json_t *number = json_loadb((const char *)text.data, size, JSON_DECODE_ANY, &error);
    bool is_too_big = !number && json_error_code(&error) == json_error_numeric_overflow;
    json_decref(number);
    text_buffer_append(repaired, slice_of("\"", is_too_big));
    text_buffer_append(repaired, slice_of(text.data, size));
    text_buffer_append(repaired, slice_of("\"", is_too_big));
    return size;
}

json_t *json_parse_repaired(struct slice text, size_t flags, json_error_t *out_error)
{
    json_t *value = json_loadb((const char *)text.data, text.size, flags, out_error);
    struct text_buffer repaired = {0};
    bool is_in_string = false;
    for (size_t at = 0; !value && at < text.size;) {
        const struct slice rest = slice_of(text.data + at, text.size - at);
        if (is_in_string && rest.data[0] == '\\' && rest.size > 1) {
            at += escape_repair(rest, &repaired);
        } else if (!is_in_string && (isdigit(rest.data[0]) || rest.data[0] == '-')) {
            at += number_repair(rest, &repaired);
        } else {
            is_in_string ^= text.data[at++] == '"';
            text_buffer_append(&repaired, slice_of(rest.data, 1));
        }
    }
    if (repaired.bytes && !repaired.is_out_of_memory) {
        value = json_loadb(repaired.bytes, repaired.size, flags, NULL);
    }
    free(repaired.bytes);
    return value;
}

json_t *json_child(json_t *parent, const char *key)
{
    if (!json_object_get(parent, key)) {
        json_object_set_new_nocheck(parent, key, json_object());
    }
    return json_object_get(parent, key);
}
