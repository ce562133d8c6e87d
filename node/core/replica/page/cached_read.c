#include "node/core/replica/page/cached_read.h"

#include "base/assert.h"
#include "node/core/state.h"

/* Longer pages are exports and searches, which would evict what people are reading. */
#define LOAD_MAX_ROWS 128u

/* Stands in for the operation's request while the store is read. */
struct page_load {
    struct read_query query;
    uint64_t durable;
    void *request;
    void (*read_done)(struct core *core, struct op *op, const struct event *event);
    uint8_t keys[];
};

/* One more row tells whether the page is the last. Skipped tombstones need some to spare. */
static uint32_t rows_needed(const struct read_query *query)
{
    return query->limit_rows + 1 + (query->passes == PASSES_NOTHING ? 0 : query->limit_rows / 4);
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
    if (is_read && history_cache_may_load(&core->history_cache, query->begin.data, load->durable)) {
        history_cache_load(&core->history_cache, query->begin.data, rows, rows_needed(query));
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
static bool load_start(struct core *core, struct op *op, const struct read_query *query)
{
    uint8_t end[KEY_PREFIX_BYTES];
    memcpy(end, query->begin.data, sizeof end);
    end[sizeof end - 1] = TABLE_MESSAGE + 1;
    /* A read marker asks for one message, and then for the members in the same block. */
    const struct read_query newest = {.space = SPACE_ROWS,
                                      .begin = slice_of(query->begin.data, KEY_PREFIX_BYTES),
                                      .end = slice_of(end, sizeof end),
                                      .limit_rows = rows_needed(query),
                                      .limit_bytes = CACHED_PAGE_MAX_BYTES,
                                      .is_cached_by_caller = query->limit_rows > 1};
    struct page_load *load = op_allocate(op, sizeof *load + read_query_bytes(query));
    if (load == NULL || !effects_read(&core->effects, op_reference(op), &newest)) {
        return false;
    }
    *load = (struct page_load){.query = *query,
                               .durable = core->batch.durable,
                               .request = op->request,
                               .read_done = op->read_done};
    read_query_move(&load->query, load->keys);
    op->request = load;
    op->read_done = load_done;
    return true;
}

static bool begins_at_newest(const struct read_query *query)
{
    static const struct id lowest;
    const struct slice clustering =
        slice_of(query->begin.data + KEY_PREFIX_BYTES, query->begin.size - KEY_PREFIX_BYTES);
    return slice_compare(clustering, slice_of(lowest.bytes, ID_BYTES)) <= 0;
}

bool cached_read(struct core *core, struct op *op, const struct read_query *query)
{
    struct history_cache *cache = &core->history_cache;
    if (cache->buckets == NULL || !page_scan_accepts(query) || !begins_at_newest(query) ||
        rows_needed(query) > LOAD_MAX_ROWS) {
        return effects_read(&core->effects, op_reference(op), query);
    }
    const struct cached_page *page =
        history_cache_get(cache, query->begin.data, core->batch.durable);
    if (page != NULL && rows_serve(core, op, page->rows, query)) {
        core->counters.history_cache_hits++;
        return true;
    }
    core->counters.history_cache_misses++;
    if ((page == NULL || page->row_limit < rows_needed(query)) &&
        history_cache_may_load(cache, query->begin.data, core->batch.durable)) {
        return load_start(core, op, query);
    }
    return effects_read(&core->effects, op_reference(op), query);
}
