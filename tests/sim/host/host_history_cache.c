/* A page that the cache would serve must equal the store, which quorums would otherwise mask. */
#include "tests/sim/host/host.h"

#include "node/core/state.h"
#include "node/store/row/message_end.h"

/* Pages that a commit did not change are checked after one commit in this many. */
#define FULL_CHECK_COMMITS 32u

struct comparison {
    struct packed_reader cached;
    bool differs;
    bool store_has_more;
};

static bool row_compare(void *context, struct slice key, struct slice stored)
{
    struct comparison *comparison = context;
    struct packed_row row;
    if (!packed_reader_next(&comparison->cached, &row)) {
        comparison->store_has_more = true;
        return false;
    }
    /* Compaction removes the bodies of expired messages from the store alone. */
    const bool has_expired =
        stored_row_is_over(key, stored, 0) && stored_row_is_mortal(key, row.row);
    const struct slice clustering =
        slice_of(key.data + KEY_PREFIX_BYTES, key.size - KEY_PREFIX_BYTES);
    comparison->differs = row_key_table(key) != row.table ||
                          !slice_equal(clustering, row.clustering) ||
                          !(slice_equal(stored, row.row) || has_expired);
    return !comparison->differs;
}

static void page_check(const struct host *host, const struct cached_page *page)
{
    struct comparison comparison = {.differs = false};
    struct page_span span;
    page_span_of(slice_of(page->prefix, KEY_PREFIX_BYTES), &span);
    packed_reader_init(&comparison.cached, page->rows.packed);
    const struct engine_scan scan = {.space = SPACE_ROWS,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(page->prefix, KEY_PREFIX_BYTES),
                                     .end = slice_of(span.end, sizeof span.end),
                                     .visit = row_compare,
                                     .context = &comparison};
    if (host->engine->table->scan(host->engine, &scan) == COLUMBA_OK &&
        (comparison.differs || reader_left(&comparison.cached.reader) > 0 ||
         (page->rows.is_complete && comparison.store_has_more))) {
        findings_add(&host->world->findings, "host %u: a cached page differs from the store",
                     host->index);
    }
}

void host_history_cache_check(const struct host *host)
{
    const uint64_t durable = host->core->history_cache.earlier_batches + host->core->batch.durable;
    const struct list *pages = &host->core->history_cache.by_use;
    for (const struct list *at = pages->next; at != pages; at = at->next) {
        const struct cached_page *page = container_of(at, struct cached_page, by_use);
        if (page->written == durable ||
            (page->written < durable && durable % FULL_CHECK_COMMITS == 0)) {
            page_check(host, page);
        }
    }
}
