#include "node/shell/storage/ring_record.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ring/document.h"

enum columba_error ring_record_make(struct slice document, struct ring_record *out_record)
{
    uint8_t *copy = malloc(document.size + 1);
    if (copy == NULL) {
        return ERR_NO_MEMORY;
    }
    memcpy(copy, document.data, document.size);
    *out_record = (struct ring_record){.document = slice_of(copy, document.size)};
    return COLUMBA_OK;
}

void ring_record_clear(struct ring_record *record)
{
    json_decref(record->restored);
    free((void *)(uintptr_t)record->document.data);
    *record = (struct ring_record){0};
}

/* NULL: no memory. */
static json_t *document_text(struct slice document)
{
    size_t room = 2 * document.size + 1;
    char *hex = malloc(room);
    json_t *text = NULL;
    if (hex != NULL) {
        sodium_bin2hex(hex, room, document.data, document.size);
        text = json_string(hex);
    }
    free(hex);
    return text;
}

json_t *ring_record_describe(const struct ring_record *record)
{
    return json_pack("{s:o, s:I, s:I}", "document", document_text(record->document), "refuses",
                     (json_int_t)record->refuses, "settled", (json_int_t)record->settled);
}

json_t *ring_record_tell(uint64_t version, struct slice document)
{
    return json_pack("{s:I, s:o}", "version", (json_int_t)version, "document",
                     document_text(document));
}

enum columba_error ring_record_of_text(const char *hex, struct ring_record *out_record)
{
    const size_t digits = hex == NULL ? 0 : strlen(hex);
    if (digits == 0 || digits > 2 * DOCUMENT_MAX_BYTES) {
        return ERR_CORRUPT;
    }
    uint8_t *bytes = malloc(digits / 2 + 1);
    size_t size;
    if (bytes == NULL) {
        return ERR_NO_MEMORY;
    }
    if (sodium_hex2bin(bytes, digits / 2, hex, digits, NULL, &size, NULL) != 0) {
        free(bytes);
        return ERR_CORRUPT;
    }
    *out_record = (struct ring_record){.document = slice_of(bytes, size)};
    return COLUMBA_OK;
}

enum columba_error ring_record_take(const json_t *file, struct ring_record *out_record)
{
    const json_t *ring = json_object_get(file, "ring");
    const char *text = json_string_value(json_object_get(ring, "document"));
    json_int_t refuses = json_integer_value(json_object_get(ring, "refuses"));
    json_int_t settled = json_integer_value(json_object_get(ring, "settled"));
    if (ring == NULL) {
        *out_record = (struct ring_record){0};
        return COLUMBA_OK;
    }
    enum columba_error error =
        refuses < 0 || settled < 0 ? ERR_CORRUPT : ring_record_of_text(text, out_record);
    if (error == COLUMBA_OK) {
        out_record->refuses = (uint64_t)refuses;
        out_record->settled = (uint64_t)settled;
    }
    return error;
}

enum columba_error ring_record_read(const char *directory, struct ring_record *out_record,
                                    char out_text[NODE_FILE_TEXT_BYTES])
{
    json_t *file = NULL;
    *out_record = (struct ring_record){0};
    enum columba_error error = node_file_read(directory, &file, out_text);
    if (error != COLUMBA_OK) {
        return error;
    }
    error = ring_record_take(file, out_record);
    if (error != COLUMBA_OK) {
        snprintf(out_text, NODE_FILE_TEXT_BYTES, "%s",
                 error == ERR_NO_MEMORY ? "out of memory"
                                        : "node.json is corrupt (ring); restore a copy of it");
    }
    json_decref(file);
    return error;
}
