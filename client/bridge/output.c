#include "client/bridge/output.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/utf8.h"

#define EXACT_NUMBER_MAX ((UINT64_C(1) << 53) - 1)

void output_init(struct output *output)
{
    *output = (struct output){.text = sqlite3_str_new(NULL)};
    output_open(output, NULL, '{');
}

char *output_finish(struct output *output)
{
    if (output->text == NULL) {
        return NULL;
    }
    output_close(output, '}');
    char *text = sqlite3_str_finish(output->text);
    output->text = NULL;
    return text;
}

void output_free(char *text)
{
    if (text != NULL) {
        sodium_memzero(text, strlen(text));
        sqlite3_free(text);
    }
}

static void string_write(struct output *output, struct slice value)
{
    sqlite3_str_appendchar(output->text, 1, '"');
    for (size_t at = 0; at < value.size;) {
        const uint8_t *next = value.data + at;
        const size_t length = utf8_length(slice_of(next, value.size - at));
        if (length == 0 || *next == '\0') {
            sqlite3_str_appendall(output->text, "\\ufffd");
        } else if (*next < ' ' || *next == '"' || *next == '\\') {
            sqlite3_str_appendf(output->text, "\\u%04x", *next);
        } else {
            sqlite3_str_append(output->text, (const char *)next, (int)length);
        }
        at += length > 0 ? length : 1;
    }
    sqlite3_str_appendchar(output->text, 1, '"');
}

static void value_begin(struct output *output, const char *key)
{
    COLUMBA_ASSERT(output->text != NULL);
    if (output->needs_comma) {
        sqlite3_str_appendchar(output->text, 1, ',');
    }
    if (key != NULL) {
        string_write(output, slice_of_text(key)); /* users name their own fields */
        sqlite3_str_appendchar(output->text, 1, ':');
    }
    output->needs_comma = true;
}

void output_open(struct output *output, const char *key, char bracket)
{
    value_begin(output, key);
    sqlite3_str_appendchar(output->text, 1, bracket);
    output->needs_comma = false;
}

void output_close(struct output *output, char bracket)
{
    sqlite3_str_appendchar(output->text, 1, bracket);
    output->needs_comma = true;
}

void output_bool(struct output *output, const char *key, bool value)
{
    value_begin(output, key);
    sqlite3_str_appendall(output->text, value ? "true" : "false");
}

void output_number(struct output *output, const char *key, uint64_t value)
{
    const sqlite3_uint64 capped = value < EXACT_NUMBER_MAX ? value : EXACT_NUMBER_MAX;
    value_begin(output, key);
    sqlite3_str_appendf(output->text, "%llu", capped);
}

void output_slice(struct output *output, const char *key, struct slice value)
{
    value_begin(output, key);
    string_write(output, value);
}

void output_text(struct output *output, const char *key, const char *value)
{
    output_slice(output, key, slice_of_text(value));
}
