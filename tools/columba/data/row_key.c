#include "tools/columba/data/row_key.h"

#include <string.h>

#include "base/assert.h"
#include "base/slice.h"
#include "tools/common/printed_key.h"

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
        if (!tool_wait(tool, future, "looking up a key in %s", range.table)) {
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
        first = printed_key_is_text(key.data, key.size) ? FIRST_TEXT : FIRST_BINARY;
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
    const size_t size = given->is_hex ? 0 : printed_key_decode(text, bytes, sizeof(bytes));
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

static enum first_row partition_first_row(struct tool *tool, const char *table, struct slice key)
{
    const struct columba_row_range range = {
        .table = table, .partition = key.data, .partition_bytes = key.size};
    return first_row_read(tool, range, slice_of(NULL, 0));
}

bool row_partition_take(const struct row_given *given, const char *table, const char *text,
                        struct row_bytes *out_key)
{
    uint8_t bytes[COLUMBA_ROW_PARTITION_MAX_BYTES];
    const size_t size = given->is_hex ? 0 : printed_key_decode(text, bytes, sizeof(bytes));
    enum first_row as_text = FIRST_NONE;
    enum first_row as_bytes = FIRST_NONE;
    if (size > 0 && strlen(text) <= COLUMBA_ROW_PARTITION_MAX_BYTES) {
        as_text = partition_first_row(given->tool, table, slice_of_text(text));
    }
    if (size > 0 && as_text == FIRST_NONE) {
        as_bytes = partition_first_row(given->tool, table, slice_of(bytes, size));
    }
    if (as_text == FIRST_UNREAD || as_bytes == FIRST_UNREAD ||
        !row_bytes_take(given, text, out_key)) {
        return false;
    }
    if (as_bytes != FIRST_NONE) {
        COLUMBA_ASSERT(size <= out_key->size);
        memcpy(out_key->data, bytes, size);
        out_key->size = size;
    }
    return true;
}
