/* The growing texts and JSON objects in which the importer collects what it reads. */
#ifndef COLUMBA_TOOLS_IMPORT_TEXT_BUFFER_H
#define COLUMBA_TOOLS_IMPORT_TEXT_BUFFER_H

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

/* The object under `key`, which is added if it is missing. NULL: no memory. */
json_t *json_child(json_t *parent, const char *key);

#endif
