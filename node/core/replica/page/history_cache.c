#include "node/core/replica/page/history_cache.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/hash.h"
#include "base/prefetch.h"
#include "node/core/machine/linear_hash.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"

/* Most pages belong to quiet conversations and users, and have a few rows. */
#define BYTES_PER_BUCKET KIB
/* A shorter page is cheap to copy, and likely to be evicted before its next message. */
#define ROOM_MIN_MESSAGES 8u
/* More room for new messages would save copying, but the cache would hold fewer pages. */
#define ROOM_DIVISOR 8u

struct page_bucket {
    struct cached_page *first;
    /* Has the bit of each page, and maybe of removed ones. Most rows belong to no page, and each
     * step along the chain would wait for memory. */
    uint16_t filter;
};

static size_t scratch_bytes(void)
{
    return scan_buffer_bytes(&(struct read_query){.limit_bytes = PAGE_MAX_BYTES});
}

int history_cache_init(struct history_cache *cache, struct memory *memory, uint64_t max_bytes,
                       uint64_t seed)
{
    *cache = (struct history_cache){.memory = memory, .max_bytes = max_bytes, .seed = seed};
    list_init(&cache->by_use);
    if (max_bytes == 0) {
        return 0;
    }
    cache->buckets_max = (uint32_t)MIN(1 + max_bytes / BYTES_PER_BUCKET, INT32_MAX);
    cache->bytes = cache->buckets_max * sizeof *cache->buckets;
    cache->buckets = memory_allocate(memory, cache->bytes);
    cache->scratch = memory_allocate(memory, scratch_bytes());
    if (cache->buckets == NULL || cache->scratch == NULL) {
        return -1;
    }
    cache->buckets[0] = (struct page_bucket){0};
    cache->bucket_count = 1;
    return 0;
}

static struct page_bucket *bucket_of_id(const struct history_cache *cache, const uint8_t *id,
                                        uint8_t table)
{
    const uint64_t hash = XXH3_64bits_withSeed(id, ID_BYTES, cache->seed) + table;
    return &cache->buckets[linear_hash_reduce((uint32_t)hash, cache->bucket_count)];
}

static const uint8_t *prefix_id(const uint8_t *prefix)
{
    return prefix + sizeof(uint64_t);
}

static struct page_bucket *bucket_of(const struct history_cache *cache, const uint8_t *prefix)
{
    return bucket_of_id(cache, prefix_id(prefix), prefix[KEY_PREFIX_BYTES - 1]);
}

static uint16_t filter_bit(const uint8_t *id)
{
    return (uint16_t)(1u << (id[0] % 16u));
}

static void page_link(struct page_bucket *bucket, struct cached_page *page)
{
    page->next = bucket->first;
    bucket->first = page;
    bucket->filter |= filter_bit(prefix_id(page->prefix));
}

static void bucket_add(struct history_cache *cache)
{
    COLUMBA_ASSERT(cache->bucket_count < cache->buckets_max);
    struct page_bucket *parent = &cache->buckets[linear_hash_parent(cache->bucket_count)];
    struct cached_page *moving = parent->first;
    *parent = (struct page_bucket){0};
    cache->buckets[cache->bucket_count] = (struct page_bucket){0};
    cache->bucket_count++;
    while (moving != NULL) {
        struct cached_page *page = moving;
        moving = page->next;
        page_link(bucket_of(cache, page->prefix), page);
    }
}

void history_cache_prefetch_rows(const struct cached_page *page)
{
    prefetch_bytes(page->rows.packed.data, page->rows.packed.size);
}

void history_cache_prefetch_bucket(const struct history_cache *cache, const struct id *partition,
                                   enum table table)
{
    if (cache->buckets != NULL) {
        prefetch(bucket_of_id(cache, partition->bytes, (uint8_t)table));
    }
}

void history_cache_prefetch_page(const struct history_cache *cache, const struct id *conversation)
{
    if (cache->buckets == NULL) {
        return;
    }
    const struct page_bucket *bucket = bucket_of_id(cache, conversation->bytes, TABLE_MESSAGE);
    if (bucket->first != NULL && (bucket->filter & filter_bit(conversation->bytes)) != 0) {
        prefetch_bytes(bucket->first, sizeof *bucket->first);
    }
}

/* A search that passes the whole chain clears the bits of removed pages. */
static struct cached_page *page_find(struct page_bucket *bucket, const uint8_t *prefix)
{
    uint16_t filter = 0;
    if ((bucket->filter & filter_bit(prefix_id(prefix))) == 0) {
        return NULL;
    }
    for (struct cached_page *page = bucket->first; page != NULL; page = page->next) {
        if (memcmp(page->prefix, prefix, KEY_PREFIX_BYTES) == 0) {
            return page;
        }
        filter |= filter_bit(prefix_id(page->prefix));
    }
    COLUMBA_ASSERT((filter & ~bucket->filter) == 0);
    bucket->filter = filter;
    return NULL;
}

static void page_remove(struct history_cache *cache, struct cached_page *page)
{
    struct cached_page **link = &bucket_of(cache, page->prefix)->first;
    while (*link != page) {
        COLUMBA_ASSERT(*link != NULL);
        link = &(*link)->next;
    }
    *link = page->next;
    list_remove(&page->by_use);
    cache->bytes -= sizeof *page + page->capacity;
    memory_release(cache->memory, page);
}

struct cached_page *history_cache_bucket(struct history_cache *cache, uint32_t bucket)
{
    COLUMBA_ASSERT(bucket < cache->bucket_count);
    return cache->buckets[bucket].first;
}

void history_cache_evict(struct history_cache *cache, struct cached_page *page)
{
    page_remove(cache, page);
}

static void pages_evict(struct history_cache *cache, uint64_t max_bytes)
{
    while (cache->bytes > max_bytes && !list_is_empty(&cache->by_use)) {
        page_remove(cache, container_of(cache->by_use.next, struct cached_page, by_use));
    }
}

void history_cache_lend(struct history_cache *cache, uint64_t bytes)
{
    cache->lent_bytes = MIN(bytes, cache->max_bytes);
    pages_evict(cache, cache->max_bytes - cache->lent_bytes);
}

void history_cache_clear(struct history_cache *cache)
{
    pages_evict(cache, 0);
    memory_release(cache->memory, cache->buckets);
    memory_release(cache->memory, cache->scratch);
    cache->buckets = NULL;
    cache->scratch = NULL;
}

/* 0: this core has not changed it. */
static uint64_t page_batch(const struct history_cache *cache, const struct cached_page *page)
{
    return page->written > cache->earlier_batches ? page->written - cache->earlier_batches : 0;
}

static void uncommitted_remove(struct history_cache *cache, uint64_t durable)
{
    list_for_each_safe(link, &cache->by_use)
    {
        struct cached_page *page = container_of(link, struct cached_page, by_use);
        if (page_batch(cache, page) > durable) {
            page_remove(cache, page);
        }
    }
}

void history_cache_restart(struct history_cache *cache, uint64_t durable)
{
    if (cache->last_batch > durable) {
        uncommitted_remove(cache, durable);
    }
    cache->earlier_batches += durable;
    cache->last_batch = 0;
}

static struct newest_rows rows_trim(struct newest_rows rows, uint32_t row_limit)
{
    struct packed_reader reader;
    struct packed_row row;
    size_t size = 0;
    packed_reader_init(&reader, rows.packed);
    for (uint32_t i = 0; i < row_limit && packed_reader_next(&reader, &row); i++) {
        const size_t with_row = rows.packed.size - reader_left(&reader.reader);
        if (with_row > CACHED_PAGE_MAX_BYTES) {
            break;
        }
        size = with_row;
    }
    return (struct newest_rows){.packed = slice_of(rows.packed.data, size),
                                .is_complete = rows.is_complete && size == rows.packed.size};
}

/* NULL: nothing is worth keeping, or there is no memory. */
static struct cached_page *page_create(struct history_cache *cache, struct newest_rows rows,
                                       uint32_t row_limit)
{
    rows = rows_trim(rows, row_limit);
    const size_t size = rows.packed.size;
    if (size == 0 && !rows.is_complete) {
        return NULL;
    }
    struct packed_reader reader;
    struct packed_row first;
    packed_reader_init(&reader, rows.packed);
    const bool has_message = packed_reader_next(&reader, &first) && first.table == TABLE_MESSAGE;
    const bool gets_room = has_message && size >= ROOM_MIN_MESSAGES * packed_row_size(&first);
    const size_t room = gets_room ? size / ROOM_DIVISOR : 0;
    struct cached_page *page = memory_allocate(cache->memory, sizeof *page + room + size);
    if (page == NULL) {
        return NULL;
    }
    *page = (struct cached_page){
        .rows = rows, .row_limit = row_limit, .capacity = (uint32_t)(room + size)};
    page->rows.packed.data = page->bytes + room;
    if (size > 0) {
        memcpy(page->bytes + room, rows.packed.data, size);
    }
    if (has_message) {
        memcpy(page->newest.bytes, first.clustering.data, ID_BYTES);
    }
    return page;
}

void history_cache_load(struct history_cache *cache, const uint8_t *prefix, struct newest_rows rows,
                        uint32_t row_limit, uint64_t batch)
{
    struct page_bucket *bucket = bucket_of(cache, prefix);
    struct cached_page *old = page_find(bucket, prefix);
    struct cached_page *page = page_create(cache, rows, row_limit);
    if (page != NULL) {
        memcpy(page->prefix, prefix, KEY_PREFIX_BYTES);
        page->written = cache->earlier_batches + batch;
        /* A write must not save a page from eviction. */
        list_insert_after(old != NULL ? &old->by_use : cache->by_use.previous, &page->by_use);
    }
    /* `prefix` may lie in the old page, and is not valid after this. */
    if (old != NULL) {
        page_remove(cache, old);
    }
    if (page != NULL) {
        page_link(bucket, page);
        if (old == NULL && cache->bucket_count < cache->buckets_max) {
            bucket_add(cache);
        }
        cache->bytes += sizeof *page + page->capacity;
        pages_evict(cache, cache->max_bytes - cache->lent_bytes);
    }
}

/* A page, cut where a row belongs. */
struct split {
    struct slice newer;
    struct slice cached; /* the row's version in the page; empty: none */
    struct slice older;
};

static struct split page_split(const struct cached_page *page, const struct packed_row *written)
{
    struct split split = {.newer = slice_of(page->rows.packed.data, 0), .older = page->rows.packed};
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, page->rows.packed);
    while (packed_reader_next(&reader, &row)) {
        const int order = row.table != written->table
                              ? row.table - written->table
                              : slice_compare(row.clustering, written->clustering);
        if (order > 0) {
            break;
        }
        split.older = slice_of(reader.reader.at, reader_left(&reader.reader));
        if (order == 0) {
            split.cached = row.row;
            break;
        }
        split.newer.size = page->rows.packed.size - split.older.size;
    }
    return split;
}

/* Drops the rows beyond the limit, to make room in front. */
static void page_slide(struct cached_page *page)
{
    history_cache_prefetch_rows(page);
    page->rows = rows_trim(page->rows, page->row_limit);
    struct slice *packed = &page->rows.packed;
    packed->data = memmove(page->bytes + page->capacity - packed->size, packed->data, packed->size);
}

static bool page_prepend(struct cached_page *page, const struct packed_row *row)
{
    const size_t size = packed_row_size(row);
    if (row->table != TABLE_MESSAGE ||
        id_bytes_compare(row->clustering.data, page->newest.bytes) >= 0) {
        return false;
    }
    size_t room = page->capacity - page->rows.packed.size;
    if (size > room) {
        page_slide(page);
        room = page->capacity - page->rows.packed.size;
        /* With little room it would slide again at once. */
        if (size > room || room < page->capacity / (2 * ROOM_DIVISOR)) {
            return false;
        }
    }
    struct writer writer = writer_of(page->bytes + room - size, size);
    packed_row_write(&writer, row);
    page->rows.packed = slice_of(writer.begin, size + page->rows.packed.size);
    memcpy(page->newest.bytes, row->clustering.data, ID_BYTES);
    return true;
}

static void page_rebuild(struct history_cache *cache, struct cached_page *page,
                         const struct split *split, struct packed_row row, uint64_t batch)
{
    const struct slice versions[] = {row.row, split->cached};
    struct writer writer = writer_of(cache->scratch, scratch_bytes());
    struct arena arena;
    arena_init(&arena, cache->memory, scratch_bytes());
    const bool is_merged = split->cached.size == 0 ||
                           row_merge(row.table, versions, 2, &arena, &row.row) == COLUMBA_OK;
    writer_bytes(&writer, split->newer);
    packed_row_write(&writer, &row);
    writer_bytes(&writer, split->older);
    arena_clear(&arena);
    if (!is_merged || writer.failed) {
        page_remove(cache, page);
        return;
    }
    const struct newest_rows rows = {writer_done(&writer), page->rows.is_complete};
    history_cache_load(cache, page->prefix, rows, page->row_limit, batch);
}

void history_cache_write(struct history_cache *cache, struct slice key, struct slice row,
                         uint64_t batch)
{
    struct page_span span;
    if (cache->buckets == NULL || !page_span_of(key, &span)) {
        return;
    }
    struct page_bucket *bucket = bucket_of(cache, span.begin);
    struct cached_page *page = page_find(bucket, span.begin);
    if (page == NULL) {
        return;
    }
    cache->last_batch = batch;
    struct packed_row packed = {.table = row_key_table(key), .row = row};
    if (row.size == 0 || !row_key_clustering(key, &packed.clustering)) {
        page_remove(cache, page);
        return;
    }
    if (page_prepend(page, &packed)) {
        page->written = cache->earlier_batches + batch;
        return;
    }
    const struct split split = page_split(page, &packed);
    /* A compaction may have removed the expired first copy, and then the store keeps this one. */
    if (split.cached.size > 0 && stored_row_is_mortal(key, row)) {
        page_remove(cache, page);
        return;
    }
    /* A slide leaves a page empty if its first row is too large. */
    if (split.newer.size == 0 || split.newer.size < page->rows.packed.size ||
        page->rows.is_complete) {
        page_rebuild(cache, page, &split, packed, batch);
    }
}

const struct cached_page *history_cache_get(struct history_cache *cache, const uint8_t *prefix,
                                            uint64_t durable)
{
    struct cached_page *page = page_find(bucket_of(cache, prefix), prefix);
    if (page == NULL) {
        return NULL;
    }
    list_remove(&page->by_use);
    list_append(&cache->by_use, &page->by_use);
    return page_batch(cache, page) <= durable ? page : NULL;
}

bool history_cache_may_load(const struct last_writes *writes, const struct page_span *span,
                            uint64_t durable)
{
    const struct id partition = row_key_partition(slice_of(span->begin, sizeof span->begin));
    const uint8_t first = span->begin[KEY_PREFIX_BYTES - 1];
    const uint8_t last = span->end[KEY_PREFIX_BYTES - 1] - 1;
    return last_writes_get(writes, &partition, first, last) <= durable;
}
