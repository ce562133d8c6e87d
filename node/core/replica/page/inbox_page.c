#include "node/core/replica/page/inbox_page.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/page/cached_read.h"
#include "node/core/replica/page/long_inbox.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/newest.h"
#include "node/store/row/row.h"

/* Scanning this many neighbouring rows costs less than reading a page of them by their keys. */
#define SHORT_INBOX_ROWS (CACHED_READ_MAX_ROWS - 1)
/* Leaves a cached page room for the row that shows an inbox to be longer. */
#define SHORT_INBOX_BYTES (CACHED_PAGE_MAX_BYTES / 2)

struct inbox_page {
    struct message_read query;
    struct activity_place after; /* query.begin, which goes with its frame */
    uint64_t token;
    op_next *done;
    struct activity_page page;
    bool has_channels;
};

bool inbox_page_is_askable(const struct message_read *query)
{
    return query->partition_kind == PARTITION_USER && query->table == TABLE_INBOX &&
           query->table_last == 0 && query->end.size == 0 && query->keys.size == 0 &&
           (query->begin.size == 0 || query->begin.size == ACTIVITY_PLACE_BYTES) &&
           query->list < ACTIVITY_LISTS && (query->flags & READ_BACKWARDS) == 0;
}

struct message_rows inbox_page_rows(const struct op *op)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    const struct activity_page *page = &op->inbox_page->page;
    return (struct message_rows){.packed = page->packed,
                                 .row_count = page->row_count,
                                 .more = page->more,
                                 .has_channels = op->inbox_page->has_channels};
}

static void page_done(struct core *core, struct op *op, enum columba_error error)
{
    op->status = (struct message_status){.error = error};
    op->inbox_page->done(core, op);
}

static void page_clear(struct op *op)
{
    COLUMBA_ASSERT(op->inbox_page->query.limit_rows > 0); /* read_check */
    struct inbox_page *read = op->inbox_page;
    const struct message_read *query = &read->query;
    const bool has_after = query->begin.size > 0;
    activity_page_init(&read->page, &op->arena, (enum activity_list)query->list,
                       has_after ? &read->after : NULL, query->limit_rows, query->limit_bytes);
}

static struct row_key key_in(const struct inbox_page *read, enum table table)
{
    return (struct row_key){
        .token = read->token, .partition = read->query.partition, .table = (uint8_t)table};
}

/* ---- all rows: any of them may be the newest ---- */

static struct read_query tables_query(const struct inbox_page *read, enum table first,
                                      enum table last, uint32_t rows, struct page_span *bounds);

/* An inbox with more rows is long enough for an index. */
static uint32_t short_rows(const struct core *core)
{
    COLUMBA_ASSERT(core->inbox_indexes->min_rows > 1);
    return MIN(SHORT_INBOX_ROWS, core->inbox_indexes->min_rows - 1);
}

static void long_read(struct core *core, struct op *op)
{
    struct inbox_page *read = op->inbox_page;
    struct long_inbox *inbox = op_allocate(op, sizeof(*inbox));
    if (inbox == NULL) {
        page_done(core, op, ERR_NO_MEMORY);
        return;
    }
    *inbox = (struct long_inbox){
        .inbox = key_in(read, TABLE_INBOX), .page = &read->page, .done = read->done};
    long_inbox_read(core, op, inbox);
}

static void all_probed(struct core *core, struct op *op, const struct event *event)
{
    if (event->read_done.error != COLUMBA_OK) {
        page_done(core, op, event->read_done.error);
    } else if (event->read_done.more) {
        long_read(core, op);
    } else {
        page_done(core, op, activity_page_add(&op->inbox_page->page, event->read_done.packed));
    }
}

/* Without the cache, nothing has told yet whether the inbox is short. */
static void all_read(struct core *core, struct op *op)
{
    const struct inbox_page *read = op->inbox_page;
    if (core->history_cache.buckets != NULL ||
        inbox_indexes_include(core->inbox_indexes, &read->query.partition)) {
        long_read(core, op);
        return;
    }
    struct page_span bounds;
    const struct read_query scan =
        tables_query(read, TABLE_INBOX, TABLE_INBOX, short_rows(core), &bounds);
    op->read_done = all_probed;
    if (!effects_read(&core->effects, op_reference(op), &scan)) {
        page_done(core, op, ERR_NO_MEMORY);
    }
}

/* --- the newest ones ---------------------------------------------------------------------------
 */

static void rows_read(struct core *core, struct op *op, const struct event *event)
{
    struct inbox_page *read = op->inbox_page;
    enum columba_error error = event->read_done.error;
    if (error == COLUMBA_OK && !event->read_done.more) {
        error = activity_page_add(&read->page, event->read_done.packed);
        if (error == COLUMBA_OK && read->page.more) {
            page_done(core, op, COLUMBA_OK);
            return;
        }
    }
    if (error != COLUMBA_OK) {
        page_done(core, op, error);
        return;
    }
    page_clear(op);
    all_read(core, op);
}

/* The keys of the rows that the page may list, and one more: it tells that there are others. Empty:
 * they are too few to fill it. */
static struct slice keys_of(struct core *core, const struct inbox_page *read, struct slice places,
                            uint32_t *out_count)
{
    const struct activity_page *page = &read->page;
    const size_t wanted =
        read->query.list == ACTIVITY_ALL ? read->query.limit_rows + 1u : NEWEST_PLACES_MAX;
    size_t room = places.size / ACTIVITY_PLACE_BYTES * (1 + KEY_MAX_BYTES);
    uint8_t *buffer = effects_allocate(&core->effects, room);
    struct writer keys = writer_of(buffer, buffer == NULL ? 0 : room);
    struct row_key key = key_in(read, TABLE_INBOX);
    uint32_t count = 0;
    key.clustering_size = ID_BYTES;
    for (size_t at = 0; at < places.size && count < wanted; at += ACTIVITY_PLACE_BYTES) {
        struct activity_place place;
        memcpy(place.bytes, places.data + at, sizeof(place.bytes));
        if (page->has_after && !activity_is_behind(&place, &page->after)) {
            continue;
        }
        memcpy(key.clustering, place.bytes + ID_BYTES, ID_BYTES);
        struct key_bytes bytes = row_key_encode(&key);
        writer_sized(&keys, key_slice(&bytes));
        count++;
    }
    COLUMBA_ASSERT(buffer == NULL || !keys.failed);
    *out_count = count;
    return count > read->query.limit_rows ? writer_done(&keys) : slice_of(NULL, 0);
}

static void newest_read(struct core *core, struct op *op, const struct event *event)
{
    struct inbox_page *read = op->inbox_page;
    struct packed_reader reader;
    struct packed_row row;
    struct slice places = slice_of(NULL, 0);
    uint32_t count;
    read->has_channels = event->read_done.error != COLUMBA_OK; /* it may: whoever asked looks */
    packed_reader_init(&reader, event->read_done.packed);
    while (event->read_done.error == COLUMBA_OK && packed_reader_next(&reader, &row)) {
        places = row.table == TABLE_NEWEST ? newest_places(row.row) : places;
        read->has_channels = read->has_channels || row.table == TABLE_FOLLOWED;
    }
    /* For any other list, all of the newest rows would be read. */
    if (read->query.list != ACTIVITY_ALL &&
        inbox_indexes_include(core->inbox_indexes, &read->query.partition)) {
        long_read(core, op);
        return;
    }
    struct read_query scan = {.space = SPACE_ROWS,
                              .keys = keys_of(core, read, places, &count),
                              .limit_bytes = PAGE_MAX_BYTES};
    if (scan.keys.size == 0) {
        all_read(core, op);
        return;
    }
    scan.limit_rows = count;
    op->read_done = rows_read;
    if (!effects_read(&core->effects, op_reference(op), &scan)) {
        page_done(core, op, ERR_NO_MEMORY);
    }
}

/* The query points into `bounds`. */
static struct read_query tables_query(const struct inbox_page *read, enum table first,
                                      enum table last, uint32_t rows, struct page_span *bounds)
{
    COLUMBA_ASSERT(first <= last);
    const struct row_key key = key_in(read, first);
    const struct key_bytes begin = row_key_encode(&key);
    memcpy(bounds->begin, begin.bytes, KEY_PREFIX_BYTES);
    memcpy(bounds->end, begin.bytes, KEY_PREFIX_BYTES);
    bounds->end[KEY_PREFIX_BYTES - 1] = (uint8_t)(last + 1);
    return (struct read_query){.space = SPACE_ROWS,
                               .begin = slice_of(bounds->begin, KEY_PREFIX_BYTES),
                               .end = slice_of(bounds->end, KEY_PREFIX_BYTES),
                               .limit_rows = rows,
                               .limit_bytes = PAGE_MAX_BYTES};
}

/* The row of places, and behind it the first channel that the user follows. */
static void newest_scan(struct core *core, struct op *op)
{
    struct page_span bounds;
    const struct read_query scan =
        tables_query(op->inbox_page, TABLE_NEWEST, TABLE_FOLLOWED, 2, &bounds);
    op->read_done = newest_read;
    if (!cached_read(core, op, &scan)) {
        page_done(core, op, ERR_NO_MEMORY);
    }
}

/* ---- a short inbox ---- */

static void followed_read(struct core *core, struct op *op, const struct event *event)
{
    /* After an error there may be some, and the coordinator looks for them. */
    op->inbox_page->has_channels =
        event->read_done.error != COLUMBA_OK || event->read_done.row_count > 0;
    page_done(core, op, COLUMBA_OK);
}

static void short_scanned(struct core *core, struct op *op, const struct event *event)
{
    /* Also after an error, because a corrupt row may lie outside the page. */
    if (event->read_done.error != COLUMBA_OK || event->read_done.more) {
        newest_scan(core, op);
        return;
    }
    const enum columba_error error =
        activity_page_add(&op->inbox_page->page, event->read_done.packed);
    if (error != COLUMBA_OK) {
        page_done(core, op, error);
        return;
    }
    /* The cache would load the row of places too. For a user without channels, the filters answer.
     */
    struct page_span bounds;
    const struct read_query scan =
        tables_query(op->inbox_page, TABLE_FOLLOWED, TABLE_FOLLOWED, 1, &bounds);
    op->read_done = followed_read;
    if (!effects_read(&core->effects, op_reference(op), &scan)) {
        page_done(core, op, ERR_NO_MEMORY);
    }
}

static void short_scan(struct core *core, struct op *op)
{
    struct page_span bounds;
    struct read_query scan =
        tables_query(op->inbox_page, TABLE_INBOX, TABLE_INBOX, short_rows(core), &bounds);
    scan.limit_bytes = SHORT_INBOX_BYTES;
    op->read_done = short_scanned;
    if (!cached_read(core, op, &scan)) {
        page_done(core, op, ERR_NO_MEMORY);
    }
}

/* Without the cache, nothing would remember that an inbox is long. */
static bool may_be_short(struct core *core, const struct inbox_page *read)
{
    if (core->history_cache.buckets == NULL ||
        inbox_indexes_include(core->inbox_indexes, &read->query.partition)) {
        return false;
    }
    const struct row_key first = key_in(read, TABLE_INBOX);
    const struct key_bytes prefix = row_key_encode(&first);
    COLUMBA_ASSERT(prefix.size == KEY_PREFIX_BYTES);
    const struct cached_page *page =
        history_cache_get(&core->history_cache, prefix.bytes, UINT64_MAX);
    return page == NULL || (page->rows.is_complete && page->rows.packed.size <= SHORT_INBOX_BYTES);
}

void inbox_page_begin(struct core *core, struct op *op, uint64_t token,
                      const struct message_read *query, op_next *done)
{
    struct inbox_page *read = op_allocate(op, sizeof(*read));
    COLUMBA_ASSERT(inbox_page_is_askable(query));
    COLUMBA_ASSERT(done != NULL);
    if (read == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        done(core, op);
        return;
    }
    *read = (struct inbox_page){.query = *query, .token = token, .done = done};
    if (query->begin.size > 0) {
        memcpy(read->after.bytes, query->begin.data, sizeof(read->after.bytes));
    }
    op->inbox_page = read;
    page_clear(op);
    if (may_be_short(core, read)) {
        short_scan(core, op);
    } else {
        newest_scan(core, op);
    }
}
