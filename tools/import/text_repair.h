/*
 * Repairs text that other programs write: Windows-1252, and JSON that jansson rejects.
 */
#ifndef COLUMBA_CLIENT_TOOLS_TEXT_REPAIR_H
#define COLUMBA_CLIENT_TOOLS_TEXT_REPAIR_H

#include <jansson.h>

#include "base/slice.h"

/* A growing text that ends with a NUL. Starts as zero; free `bytes`. */
struct text_buffer {
    char *bytes;
    size_t size;
    size_t capacity;
    bool is_out_of_memory; /* stays set */
};

bool text_buffer_append(struct text_buffer *buffer, struct slice text);

/* Whether text that is not UTF-8 looks like a Western language in Windows-1252, rather than like
 * another script or damaged UTF-8. */
bool text_is_windows_1252(struct slice text);
/* Replaces the buffer's contents with the text in UTF-8. */
bool text_from_windows_1252(struct slice text, struct text_buffer *buffer);

/* json_loadb that also accepts unpaired surrogates (as U+FFFD), integers beyond 64 bits (as
 * strings, so that ids keep every digit) and the \xNN escapes that Telegram writes. */
json_t *json_parse_repaired(struct slice text, size_t flags, json_error_t *out_error);
/* The object under `key`, which is added if it is missing. NULL: no memory. */
json_t *json_child(json_t *parent, const char *key);

#endif
