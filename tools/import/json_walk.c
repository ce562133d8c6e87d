#include "tools/import/json_walk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Longer than any number or literal. */
#define SCALAR_BYTES 64

static bool fail(struct json_walk *walk, const char *what)
{
    if (!walk->has_failed) {
        walk->is_invalid = !walk->value.is_out_of_memory;
        snprintf(walk->source.problem, sizeof(walk->source.problem), "%s", what);
    }
    walk->has_failed = true;
    return false;
}

bool json_walk_open(struct json_walk *walk, const struct input_file *file)
{
    *walk = (struct json_walk){.line = 1};
    walk->has_failed = !byte_source_open_file(&walk->source, file);
    return !walk->has_failed;
}

void json_walk_close(struct json_walk *walk)
{
    byte_source_close(&walk->source);
    free(walk->value.bytes);
}

/* The next byte, which stays; -1: the end, or failed. */
static int look(struct json_walk *walk)
{
    if (walk->begin == walk->end && !walk->has_failed) {
        ssize_t got = byte_source_read(&walk->source, walk->buffer, sizeof(walk->buffer));
        walk->has_failed = got < 0;
        walk->begin = 0;
        walk->end = got > 0 ? (size_t)got : 0;
    }
    return walk->begin < walk->end && !walk->has_failed ? walk->buffer[walk->begin] : -1;
}

int json_walk_peek(struct json_walk *walk)
{
    int byte = look(walk);
    while (byte == ' ' || byte == '\t' || byte == '\r' || byte == '\n') {
        walk->line += byte == '\n';
        walk->begin++;
        byte = look(walk);
    }
    return byte;
}

bool json_walk_take(struct json_walk *walk, char byte)
{
    if (json_walk_peek(walk) != byte) {
        return fail(walk, "the JSON document is invalid or truncated");
    }
    walk->begin++;
    return true;
}

/* An object, an array or a string. Its text is collected first, which bounds its size. */
static json_t *compound(struct json_walk *walk, json_error_t *out_error)
{
    size_t depth = 0;
    bool is_in_string = false;
    bool is_escaped = false;
    bool is_complete = false;
    walk->value.size = 0;
    while (!is_complete && look(walk) >= 0) {
        size_t first = walk->begin;
        bool is_hex_escape = false;
        while (!is_complete && !is_hex_escape && walk->begin < walk->end) {
            uint8_t byte = walk->buffer[walk->begin++];
            is_hex_escape = is_escaped && byte == 'x';
            is_in_string ^= byte == '"' && !is_escaped;
            is_escaped = byte == '\\' && !is_escaped;
            depth += !is_in_string && (byte == '{' || byte == '[');
            depth -= !is_in_string && (byte == '}' || byte == ']');
            walk->line += byte == '\n';
            is_complete = depth == 0 && !is_in_string;
        }
        /* Telegram writes control characters as \xNN, which is \u00NN in JSON. */
        text_buffer_append(&walk->value,
                           slice_of(walk->buffer + first, walk->begin - first - is_hex_escape));
        if (!text_buffer_append(&walk->value, slice_of_text(is_hex_escape ? "u00" : ""))) {
            fail(walk, "out of memory");
        } else if (walk->value.size > JSON_WALK_VALUE_MAX_BYTES) {
            fail(walk, "an item of the JSON document is larger than 8 MiB");
        }
    }
    return walk->has_failed ? NULL
                            : json_loadb(walk->value.bytes, walk->value.size,
                                         JSON_DECODE_ANY | JSON_ALLOW_NUL, out_error);
}

/* A number or literal ends where something else begins, which must stay. */
static json_t *scalar(struct json_walk *walk, json_error_t *out_error)
{
    char text[SCALAR_BYTES];
    size_t size = 0;
    for (int byte = look(walk); byte > ' ' && byte != ',' && byte != ']' && byte != '}';
         byte = look(walk)) {
        if (size == sizeof(text)) {
            break;
        }
        text[size++] = (char)byte;
        walk->begin++;
    }
    return json_loadb(text, size, JSON_DECODE_ANY, out_error);
}

json_t *json_walk_value(struct json_walk *walk)
{
    json_error_t error = {.text = "no such value"};
    int byte = json_walk_peek(walk);
    bool is_scalar = byte != '{' && byte != '[' && byte != '"';
    json_t *value = is_scalar ? scalar(walk, &error) : compound(walk, &error);
    if (!value) {
        char what[BYTE_SOURCE_PROBLEM_BYTES];
        snprintf(what, sizeof(what), "the JSON document is invalid: %.100s", error.text);
        fail(walk, what);
    }
    return value;
}

bool json_walk_item(struct json_walk *walk, bool *is_first)
{
    if (json_walk_peek(walk) == ']') {
        walk->begin++;
        return false;
    }
    bool is_good = *is_first || json_walk_take(walk, ',');
    *is_first = false;
    return is_good && (json_walk_peek(walk) >= 0 || json_walk_take(walk, ']'));
}

json_t *json_walk_key(struct json_walk *walk, bool *is_first)
{
    if (json_walk_peek(walk) == '}') {
        walk->begin++;
        return NULL;
    }
    if (!*is_first && !json_walk_take(walk, ',')) {
        return NULL;
    }
    *is_first = false;
    json_t *key = json_walk_value(walk);
    if (!json_is_string(key) || !json_walk_take(walk, ':')) {
        fail(walk, "the JSON document is invalid or truncated");
        json_decref(key);
        return NULL;
    }
    return key;
}
