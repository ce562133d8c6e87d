#include "tools/columba/data/row_key.h"

#include <sodium.h>
#include <string.h>

#include "base/assert.h"
#include "base/utf8.h"

bool row_key_is_text(const void *key, size_t size)
{
    struct slice rest = slice_of(key, size);
    if (size > 0 && (rest.data[0] == ' ' || rest.data[size - 1] == ' ')) {
        return false;
    }
    while (rest.size > 0) {
        uint32_t character = 0;
        const size_t length = utf8_character(rest, &character);
        if (length == 0 || !utf8_is_shown(character)) {
            return false;
        }
        rest = slice_of(rest.data + length, rest.size - length);
    }
    return true;
}

/* The size of the key that is printed as `text`; 0 if only the text itself is. */
static size_t printed_decode(const char *text, uint8_t out_key[COLUMBA_ROW_KEY_MAX_BYTES])
{
    size_t size = 0;
    if (strncmp(text, "0x", 2) != 0 || sodium_hex2bin(out_key, COLUMBA_ROW_KEY_MAX_BYTES, text + 2,
                                                      strlen(text + 2), NULL, &size, NULL) != 0) {
        return 0;
    }
    return row_key_is_text(out_key, size) ? 0 : size;
}

enum first_row { FIRST_UNREAD, FIRST_NONE, FIRST_SAME, FIRST_TEXT, FIRST_BINARY };

/* Describes the first row from this key on. FIRST_UNREAD: the failure has been reported. */
static enum first_row first_row_read(struct tool *tool, struct columba_row_range range,
                                     struct slice from)
{
    range.from = from.data;
    range.from_bytes = from.size;
    range.limit = 1;
    struct columba_future *future = NULL;
    const struct columba_row_page *page = NULL;
    do {
        struct columba_future *next = columba_row_scan(tool->client, &range, NULL);
        columba_future_destroy(future);
        future = next;
        if (!tool_wait(tool, future, "looking up a row key in %s", range.table)) {
            columba_future_destroy(future);
            return FIRST_UNREAD;
        }
        page = columba_future_rows(future);
        range.cursor = page->next;
        range.cursor_bytes = page->next_bytes;
    } while (page->row_count == 0 && page->more);
    enum first_row first = FIRST_NONE;
    if (page->row_count > 0) {
        const struct slice key = slice_of(page->rows[0].row, page->rows[0].row_bytes);
        first = row_key_is_text(key.data, key.size) ? FIRST_TEXT : FIRST_BINARY;
        first = slice_equal(key, from) ? FIRST_SAME : first;
    }
    columba_future_destroy(future);
    return first;
}

static bool bound_check(struct tool *tool, const struct columba_row_range *partition,
                        const char *text)
{
    const enum first_row first = first_row_read(tool, *partition, slice_of(NULL, 0));
    if (first == FIRST_BINARY) {
        tool_wrong(tool,
                   "there is no row %s, so it may be text or bytes: pass --hex, and give the "
                   "partition in hexadecimal too",
                   text);
    }
    return first != FIRST_BINARY && first != FIRST_UNREAD;
}

bool row_key_take(const struct row_given *given, const struct columba_row_range *partition,
                  const char *text, enum row_key_use use, struct row_bytes *out_key)
{
    uint8_t bytes[COLUMBA_ROW_KEY_MAX_BYTES];
    const size_t size = given->is_hex ? 0 : printed_decode(text, bytes);
    if (!row_bytes_take(given, text, out_key)) {
        return false;
    }
    if (size == 0) {
        return true;
    }
    const bool may_be_text = out_key->size <= COLUMBA_ROW_KEY_MAX_BYTES;
    if (may_be_text) {
        const enum first_row as_text = first_row_read(given->tool, *partition, slice_of_text(text));
        if (as_text == FIRST_UNREAD || as_text == FIRST_SAME) {
            return as_text == FIRST_SAME;
        }
    }
    const enum first_row as_bytes = first_row_read(given->tool, *partition, slice_of(bytes, size));
    if (as_bytes == FIRST_UNREAD) {
        return false;
    }
    if (as_bytes != FIRST_SAME) {
        return use == ROW_KEY_ROW || bound_check(given->tool, partition, text);
    }
    COLUMBA_ASSERT(size <= out_key->size);
    memcpy(out_key->data, bytes, size);
    out_key->size = size;
    return true;
}
