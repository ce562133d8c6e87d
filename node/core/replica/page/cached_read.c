#include "node/core/replica/page/cached_read.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/core/state.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"

/* A reader who scrolls back extends the cached page to this length, as far as its bytes allow. */
#define LOAD_OLDER_ROWS 192u
/* All that a quiet conversation has, so that a page after its preview is a hit. */
#define LOAD_MIN_MESSAGES 4u

/* Stands in for the operation's request while the store is read. */
struct page_load {
    struct read_query query;
    struct page_span span;
    uint32_t rows;
    uint64_t durable;
    void *request;
    void (*read_done)(struct core *core, struct op *op, const struct event *event);
    uint8_t keys[];
};

static bool is_of_messages(const struct page_span *span)
{
    return span->begin[KEY_PREFIX_BYTES - 1] == TABLE_MESSAGE;
}

static bool begins_at_newest(const struct read_query *query)
{
    static const struct id lowest;
    const struct slice clustering =
        slice_of(query->begin.data + KEY_PREFIX_BYTES, query->begin.size - KEY_PREFIX_BYTES);
    return slice_compare(clustering, slice_of(lowest.bytes, ID_BYTES)) <= 0;
}

/* How many rows a miss loads. 0: the query bypasses the cache. */
static uint32_t rows_needed(const struct read_query *query, const struct page_span *span)
{
    if (!is_of_messages(span)) {
        return CACHED_READ_MAX_ROWS;
    }
    /* A single message is mostly an inbox's preview, and so the newest. */
    if (query->keys.size > 0) {
        return query->limit_rows == 1 ? LOAD_MIN_MESSAGES : 0;
    }
    /* One more row tells whether the page is the last. Skipped tombstones need some to spare. */
    const uint32_t spare = query->passes == PASSES_NOTHING ? 0 : query->limit_rows / 4;
    const uint32_t rows = MAX(query->limit_rows + 1 + spare, LOAD_MIN_MESSAGES);
    if (rows > CACHED_READ_MAX_ROWS) {
        return 0;
    }
    if (begins_at_newest(query)) {
        return rows;
    }
    return query->limit_rows > 1 ? LOAD_OLDER_ROWS : 0;
}

/* False: the rows do not answer the query, or there is no memory. */
static bool rows_serve(struct core *core, struct op *op, struct newest_rows rows,
                       const struct read_query *query)
{
    COLUMBA_ASSERT(query->limit_bytes <= PAGE_MAX_BYTES);
    const struct scan_result scan = page_scan_run(rows, query, core->history_cache.scratch);
    struct event event = {
        .type = EVENT_READ_DONE,
        .read_done = {.read_id = op_reference(op), .row_count = scan.row_count, .more = scan.more}};
    if (scan.error != COLUMBA_OK || !op_keep(op, scan.packed, &event.read_done.packed)) {
        return false;
    }
    op->read_done(core, op, &event);
    return true;
}

static void load_done(struct core *core, struct op *op, const struct event *event)
{
    const struct page_load *load = op->request;
    const struct read_query *query = &load->query;
    const struct newest_rows rows = {event->read_done.packed, !event->read_done.more};
    const bool is_read = event->read_done.error == COLUMBA_OK;
    op->request = load->request;
    op->read_done = load->read_done;
    /* The store's filters tell that a span is empty, as most of contacts and erasure marks are. */
    const bool is_useless = rows.packed.size == 0 && !is_of_messages(&load->span);
    if (is_read && !is_useless &&
        history_cache_may_load(&core->last_writes, &load->span, load->durable)) {
        history_cache_load(&core->history_cache, load->span.begin, rows, load->rows, load->durable);
    }
    if (is_read && rows_serve(core, op, rows, query)) {
        return;
    }
    /* Also after an error, because a corrupt row may lie outside the query. */
    if (!effects_read(&core->effects, op_reference(op), query)) {
        op->read_done(core, op,
                      &(struct event){.type = EVENT_READ_DONE, .read_done.error = ERR_NO_MEMORY});
    }
}

/* Reads the rows as stored: what has expired depends on the clock of each later reader. */
static bool load_start(struct core *core, struct op *op, const struct read_query *query,
                       const struct page_span *span, uint32_t rows)
{
    COLUMBA_ASSERT(rows > 0 && rows <= LOAD_OLDER_ROWS);
    /* Except after a page of messages or of an inbox, the request goes on in the same block. */
    const bool is_last_read = span->begin[KEY_PREFIX_BYTES - 1] == TABLE_INBOX ||
                              (is_of_messages(span) && query->limit_rows > 1);
    const struct read_query newest = {.space = SPACE_ROWS,
                                      .begin = slice_of(span->begin, sizeof span->begin),
                                      .end = slice_of(span->end, sizeof span->end),
                                      .limit_rows = rows,
                                      .limit_bytes = CACHED_PAGE_MAX_BYTES,
                                      .is_cached_by_caller = is_last_read};
    struct page_load *load = op_allocate(op, sizeof *load + read_query_bytes(query));
    if (load == NULL || !effects_read(&core->effects, op_reference(op), &newest)) {
        return false;
    }
    *load = (struct page_load){.query = *query,
                               .span = *span,
                               .rows = rows,
                               .durable = core->batch.durable,
                               .request = op->request,
                               .read_done = op->read_done};
    read_query_move(&load->query, load->keys);
    op->request = load;
    op->read_done = load_done;
    return true;
}

static bool is_of_conversation_row(const struct read_query *query)
{
    return query->keys.size == 0 && query->begin.size == KEY_PREFIX_BYTES &&
           row_key_table(query->begin) == TABLE_CONVERSATION &&
           query->end.size == KEY_PREFIX_BYTES && row_key_table(query->end) == TABLE_MEMBER;
}

/* Inboxes ask for the names of quiet groups, whose members nobody needs. One key is cheapest. */
static bool conversation_row_read(struct core *core, struct op *op, struct read_query query)
{
    uint8_t end[KEY_PREFIX_BYTES + 1] = {0};
    COLUMBA_ASSERT(is_of_conversation_row(&query));
    memcpy(end, query.begin.data, KEY_PREFIX_BYTES);
    query.end = slice_of(end, sizeof end);
    return effects_read(&core->effects, op_reference(op), &query);
}

/* After a miss. `page` may be NULL. */
static bool is_worth_loading(const struct cached_page *page, const struct read_query *query,
                             uint32_t rows)
{
    _Static_assert(LOAD_OLDER_ROWS > CACHED_READ_MAX_ROWS, "no other load is as long");
    if (rows == 0 || query->loads_no_page || (page != NULL && page->row_limit >= rows)) {
        return false;
    }
    if (rows < LOAD_OLDER_ROWS) {
        return true;
    }
    /* Only if the newest page was read, and another one fits behind it. */
    return page != NULL && page->row_limit > query->limit_rows &&
           page->rows.packed.size <= CACHED_PAGE_MAX_BYTES / 2;
}

__attribute__((noinline)) static bool page_read(struct core *core, struct op *op,
                                                const struct read_query *query)
{
    struct history_cache *cache = &core->history_cache;
    struct page_span span;
    const bool is_in_span = page_scan_accepts(query, &span);
    const uint32_t rows = is_in_span ? rows_needed(query, &span) : 0;
    /* A device that catches up names several new messages, which lie in every recent table. */
    if (!is_in_span || (rows == 0 && query->keys.size == 0)) {
        return effects_read(&core->effects, op_reference(op), query);
    }
    const unsigned is_history = is_of_messages(&span) && query->keys.size == 0;
    const struct cached_page *page = history_cache_get(cache, span.begin, core->batch.durable);
    if (page != NULL && rows > LOAD_MIN_MESSAGES) {
        history_cache_prefetch_rows(page);
    }
    if (page != NULL && rows_serve(core, op, page->rows, query)) {
        core->counters.history_cache_hits += is_history;
        return true;
    }
    core->counters.history_cache_misses += is_history;
    if (is_of_conversation_row(query)) {
        return conversation_row_read(core, op, *query);
    }
    if (is_worth_loading(page, query, rows) &&
        history_cache_may_load(&core->last_writes, &span, core->batch.durable)) {
        return load_start(core, op, query, &span, rows);
    }
    return effects_read(&core->effects, op_reference(op), query);
}

bool cached_read(struct core *core, struct op *op, const struct read_query *query)
{
    if (core->history_cache.buckets == NULL) {
        return effects_read(&core->effects, op_reference(op), query);
    }
    return page_read(core, op, query);
}

bool cached_message_find(struct core *core, const struct row_key *key, uint64_t unix_ms,
                         struct slice *out_packed)
{
    COLUMBA_ASSERT(key->table == TABLE_MESSAGE && key->clustering_size == ID_BYTES);
    if (core->history_cache.buckets == NULL) {
        return false;
    }
    const struct key_bytes encoded = row_key_encode(key);
    const struct cached_page *page =
        history_cache_get(&core->history_cache, encoded.bytes, core->batch.durable);
    if (page == NULL) {
        return false;
    }
    struct packed_reader reader;
    struct packed_row row;
    const uint8_t *begin;
    packed_reader_init(&reader, page->rows.packed);
    do {
        begin = reader.reader.at;
        if (!packed_reader_next(&reader, &row)) {
            return false;
        }
    } while (!slice_equal(row.clustering, slice_of(key->clustering, ID_BYTES)));
    if (unix_ms != 0 && packed_row_is_over(&row, unix_ms)) {
        return false;
    }
    *out_packed = slice_of(begin, (size_t)(reader.reader.at - begin));
    return true;
}
