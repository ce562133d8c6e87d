#include "node/store/scan/page_scan.h"

#include "base/assert.h"
#include "base/list.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"

/* Posing as an engine leaves limits, expiry and tombstones to scan_run. */
struct page_engine {
    struct engine engine;
    struct newest_rows rows;
};

/* What sends, pages, inboxes and read markers read. */
static const struct {
    uint8_t first;
    uint8_t last;
} spans[] = {{TABLE_MESSAGE, TABLE_MESSAGE},
             {TABLE_CONVERSATION, TABLE_MEMBER},
             {TABLE_INBOX, TABLE_INBOX},
             {TABLE_NEWEST, TABLE_FOLLOWED},
             {TABLE_CONTACT, TABLE_CONTACT}};

bool page_span_of(struct slice key, struct page_span *out_span)
{
    const uint8_t table = row_key_table(key);
    for (size_t i = 0; i < sizeof spans / sizeof *spans; i++) {
        if (table >= spans[i].first && table <= spans[i].last) {
            COLUMBA_ASSERT(key.size >= KEY_PREFIX_BYTES);
            memcpy(out_span->begin, key.data, KEY_PREFIX_BYTES);
            memcpy(out_span->end, key.data, KEY_PREFIX_BYTES);
            out_span->begin[KEY_PREFIX_BYTES - 1] = spans[i].first;
            out_span->end[KEY_PREFIX_BYTES - 1] = (uint8_t)(spans[i].last + 1);
            return true;
        }
    }
    return false;
}

bool page_scan_accepts(const struct read_query *query, struct page_span *out_span)
{
    if (query->space != SPACE_ROWS || query->backwards || read_query_is_long(query)) {
        return false;
    }
    if (query->keys.size > 0) {
        struct reader keys = reader_of(query->keys);
        return page_span_of(reader_sized(&keys), out_span);
    }
    if (!page_span_of(query->begin, out_span)) {
        return false;
    }
    return slice_compare(query->end, slice_of(out_span->end, KEY_PREFIX_BYTES)) <= 0;
}

static enum columba_error rows_scan(struct engine *engine, const struct engine_scan *scan)
{
    const struct newest_rows rows = container_of(engine, struct page_engine, engine)->rows;
    struct page_span span;
    const bool has_span = page_span_of(scan->begin, &span);
    COLUMBA_ASSERT(has_span);
    const bool has_end = !slice_equal(scan->end, slice_of(span.end, sizeof span.end));
    uint8_t bytes[KEY_MAX_BYTES];
    bool has_begun = false;
    struct packed_reader reader;
    struct packed_row row;
    memcpy(bytes, span.begin, KEY_PREFIX_BYTES);
    packed_reader_init(&reader, rows.packed);
    while (packed_reader_next(&reader, &row)) {
        const struct slice key = slice_of(bytes, KEY_PREFIX_BYTES + row.clustering.size);
        COLUMBA_ASSERT(key.size <= sizeof bytes);
        bytes[KEY_PREFIX_BYTES - 1] = row.table;
        memcpy(bytes + KEY_PREFIX_BYTES, row.clustering.data, row.clustering.size);
        has_begun = has_begun || slice_compare(key, scan->begin) >= 0;
        if ((has_end && slice_compare(key, scan->end) >= 0) ||
            (has_begun && !scan->visit(scan->context, key, row.row))) {
            return COLUMBA_OK;
        }
    }
    COLUMBA_ASSERT(!packed_reader_failed(&reader));
    return rows.is_complete ? COLUMBA_OK : ERR_OVERLOADED;
}

/* The key is of the row's partition. */
static bool row_is_before(const struct packed_row *row, struct slice key)
{
    COLUMBA_ASSERT(key.size >= KEY_PREFIX_BYTES);
    const uint8_t table = key.data[KEY_PREFIX_BYTES - 1];
    if (row->table != table) {
        return row->table < table;
    }
    return slice_compare(row->clustering,
                         slice_of(key.data + KEY_PREFIX_BYTES, key.size - KEY_PREFIX_BYTES)) < 0;
}

/* Most results are adjacent rows as they are stored, and need no packing. False: this one is not.
 */
static bool rows_cut(struct newest_rows rows, const struct read_query *query,
                     struct scan_result *out_result)
{
    if (query->keys.size > 0 || query->passes != PASSES_NOTHING ||
        slice_compare(query->begin, query->end) >= 0) {
        return false;
    }
    struct scan_result result = {.packed.data = rows.packed.data};
    bool has_ended = rows.is_complete;
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, rows.packed);
    while (packed_reader_next(&reader, &row)) {
        if (result.row_count == 0 && row_is_before(&row, query->begin)) {
            result.packed.data = reader.reader.at;
            continue;
        }
        if (query->unix_ms != 0 && packed_row_is_over(&row, query->unix_ms)) {
            return false;
        }
        const size_t bytes = KEY_PREFIX_BYTES + row.clustering.size + row.row.size;
        const bool is_in_range = row_is_before(&row, query->end);
        if (!is_in_range ||
            !read_query_has_room(query, result.row_count, result.packed.size + bytes)) {
            result.more = is_in_range;
            has_ended = true;
            break;
        }
        result.packed.size = (size_t)(reader.reader.at - result.packed.data);
        result.row_count++;
    }
    COLUMBA_ASSERT(!packed_reader_failed(&reader));
    result.looked = result.row_count;
    *out_result = has_ended ? result : (struct scan_result){.error = ERR_OVERLOADED};
    return true;
}

struct scan_result page_scan_run(struct newest_rows rows, const struct read_query *query,
                                 uint8_t *buffer)
{
    static const struct engine_table table = {.scan = rows_scan};
    struct page_engine page = {.engine = {.table = &table}, .rows = rows};
    struct scan_result result;
    return rows_cut(rows, query, &result) ? result
                                          : scan_run(&page.engine, query, TIER_MEMORY, buffer);
}
