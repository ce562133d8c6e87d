/*
 * The newest messages and members of recently read conversations, and the inboxes and contacts of
 * recent users. A page holds the first rows of a span (page_scan.h). A read loads it, writes keep
 * it current, and the page that was read least recently is evicted first.
 *
 * A page is served only while it equals the store:
 *   1. Every write that the core emits is applied to the page, or removes it.
 *   2. A page with an uncommitted write is not served, as the store may or may not show that write.
 *   3. A load is discarded unless every write to its span was committed before it began.
 *
 * Without memory a page is dropped. A `prefix` is where a span begins.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_HISTORY_CACHE_H
#define COLUMBA_NODE_CORE_REPLICA_HISTORY_CACHE_H

#include "base/list.h"
#include "node/core/machine/last_writes.h"
#include "node/store/row/key.h"
#include "node/store/scan/page_scan.h"

/* Bounds what an edit copies, and what one conversation can evict. */
#define CACHED_PAGE_MAX_BYTES (UINT64_C(64) * KIB)

struct cached_page {
    struct cached_page *next; /* in its bucket */
    uint8_t prefix[KEY_PREFIX_BYTES];
    struct id newest; /* the first message's clustering, or zero: saves a write a cache miss */
    uint32_t capacity;
    struct newest_rows rows; /* at the end of `bytes`, so that a new message fits in front */
    uint64_t written;        /* the last batch that changed it, plus earlier_batches */
    uint32_t row_limit;      /* older rows are dropped when `bytes` is full */
    struct list by_use;
    uint8_t bytes[];
};

struct history_cache {
    struct memory *memory;
    struct page_bucket *buckets; /* NULL: the cache is disabled */
    uint32_t bucket_count;       /* in use; one more for each new page */
    uint32_t buckets_max;
    uint64_t seed;
    uint64_t bytes; /* of pages and buckets */
    uint64_t max_bytes;
    uint64_t lent_bytes;
    /* Pages count the batches of earlier cores too, so that a restart need not visit millions of
     * them. */
    uint64_t earlier_batches;
    uint64_t last_batch; /* of this core that may have changed a page */
    struct list by_use;  /* least recently read first */
    uint8_t *scratch;    /* holds the result of any page's scan, until the next call */
};

/* `max_bytes` of 0 disables it. Returns -1 without memory. */
int history_cache_init(struct history_cache *cache, struct memory *memory, uint64_t max_bytes,
                       uint64_t seed);
void history_cache_clear(struct history_cache *cache);
/* From now on another cache uses this much of max_bytes. */
void history_cache_lend(struct history_cache *cache, uint64_t bytes);
/* Batch numbers start again, and those after `durable` may never be committed. */
void history_cache_restart(struct history_cache *cache, uint64_t durable);
/* The first page in one of the `bucket_count` buckets; NULL: it is empty. */
struct cached_page *history_cache_bucket(struct history_cache *cache, uint32_t bucket);
void history_cache_evict(struct history_cache *cache, struct cached_page *page);

/* A row of the span that begins with this table is about to be written. */
void history_cache_prefetch_bucket(const struct history_cache *cache, const struct id *partition,
                                   enum table table);
/* For a message, a little after its bucket. */
void history_cache_prefetch_page(const struct history_cache *cache, const struct id *conversation);
/* All of its rows are about to be read. */
void history_cache_prefetch_rows(const struct cached_page *page);
/* A row of any table is merged in this batch, or dropped if `row` is empty. */
void history_cache_write(struct history_cache *cache, struct slice key, struct slice row,
                         uint64_t batch);
/* Counts as a read. NULL: not cached, or changed after the batch `durable`. */
const struct cached_page *history_cache_get(struct history_cache *cache, const uint8_t *prefix,
                                            uint64_t durable);
/* Whether a read of the store that began after the batch `durable` has missed no write. */
bool history_cache_may_load(const struct last_writes *writes, const struct page_span *span,
                            uint64_t durable);
/* Copies the result of such a read, up to `row_limit` rows. It is the state after `batch`. */
void history_cache_load(struct history_cache *cache, const uint8_t *prefix, struct newest_rows rows,
                        uint32_t row_limit, uint64_t batch);

#endif
