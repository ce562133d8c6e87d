#include "node/store/scan/union.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

/* A scan fills a page and ends; the next one goes on behind its last key. The pages of all stores
 * fit into the CPU's cache. */
#define PAGE_FILLED_BYTES (256u * KIB)
#define ITEM_MAX_BYTES (KEY_MAX_BYTES + ROW_MAX_BYTES + 16u)
#define PAGE_BYTES (PAGE_FILLED_BYTES + ITEM_MAX_BYTES)

struct source {
    struct engine *engine;
    struct writer page; /* [key sized][row sized]* */
    struct reader items;
    bool is_read; /* nothing is behind this page */
    bool is_done;
    struct slice key; /* the row at hand */
    struct slice row;
    uint8_t from[KEY_MAX_BYTES + 1u];
    size_t from_size;
    uint8_t *bytes;
};

struct merging {
    struct source *sources;
    size_t count;
    struct slice *versions; /* of one row: room for one of each source */
    struct arena arena;
};

/* ---- one store ---- */

static bool page_visit(void *context, struct slice key, struct slice value)
{
    struct source *source = context;
    writer_sized(&source->page, key);
    writer_sized(&source->page, value);
    if (source->page.failed || key.size > KEY_MAX_BYTES) {
        source->page.failed = true;
        return false;
    }
    memcpy(source->from, key.data, key.size);
    source->from[key.size] = 0;
    source->from_size = key.size + 1;
    source->is_read = writer_done(&source->page).size < PAGE_FILLED_BYTES;
    return source->is_read;
}

static enum columba_error page_fill(struct source *source, struct slice end)
{
    source->page = writer_of(source->bytes, PAGE_BYTES);
    source->is_read = true;
    const struct engine_scan scan = {.space = SPACE_ROWS,
                                     .tier = TIER_ALL,
                                     .begin = slice_of(source->from, source->from_size),
                                     .end = end,
                                     .visit = page_visit,
                                     .context = source};
    enum columba_error error = source->engine->table->scan(source->engine, &scan);
    source->items = reader_of(writer_done(&source->page));
    return error == COLUMBA_OK && source->page.failed ? ERR_CORRUPT : error;
}

static enum columba_error source_next(struct source *source, struct slice end)
{
    enum columba_error error = COLUMBA_OK;
    if (reader_left(&source->items) == 0 && !source->is_read) {
        error = page_fill(source, end);
    }
    source->is_done = reader_left(&source->items) == 0;
    if (!source->is_done) {
        source->key = reader_sized(&source->items);
        source->row = reader_sized(&source->items);
        COLUMBA_ASSERT(!source->items.failed);
    }
    return error;
}

/* ---- all of them ---- */

/* NULL: there is none left. */
static const struct source *least_source(const struct merging *merging)
{
    const struct source *least = NULL;
    for (size_t i = 0; i < merging->count; i++) {
        const struct source *source = &merging->sources[i];
        if (!source->is_done && (least == NULL || slice_compare(source->key, least->key) < 0)) {
            least = source;
        }
    }
    return least;
}

static enum columba_error row_make(struct merging *merging, struct slice key, struct slice *out_row)
{
    size_t count = 0;
    for (size_t i = 0; i < merging->count; i++) {
        const struct source *source = &merging->sources[i];
        bool has_it = !source->is_done && slice_equal(source->key, key);
        /* Nearly always all replicas have the same. */
        if (has_it && (count == 0 || !slice_equal(source->row, merging->versions[0]))) {
            merging->versions[count++] = source->row;
        }
    }
    *out_row = merging->versions[0];
    if (count == 1) {
        return COLUMBA_OK;
    }
    arena_reset(&merging->arena);
    return row_merge(row_key_table(key), merging->versions, count, &merging->arena, out_row);
}

static enum columba_error sources_pass(struct merging *merging, struct slice passed,
                                       struct slice end)
{
    uint8_t bytes[KEY_MAX_BYTES] = {0};
    struct slice key = slice_of(bytes, passed.size);
    enum columba_error error = COLUMBA_OK;
    memcpy(bytes, passed.data, passed.size); /* its page may be filled anew */
    for (size_t i = 0; i < merging->count && error == COLUMBA_OK; i++) {
        struct source *source = &merging->sources[i];
        if (!source->is_done && slice_equal(source->key, key)) {
            error = source_next(source, end);
        }
    }
    return error;
}

static enum columba_error rows_run(struct merging *merging, const struct union_scan *scan)
{
    const struct source *least;
    enum columba_error error = COLUMBA_OK;
    for (size_t i = 0; i < merging->count && error == COLUMBA_OK; i++) {
        error = source_next(&merging->sources[i], scan->end);
    }
    while (error == COLUMBA_OK && (least = least_source(merging)) != NULL) {
        struct slice row;
        struct slice key = least->key;
        error = row_make(merging, key, &row);
        if (error == COLUMBA_OK && !scan->visit(scan->context, key, row)) {
            return COLUMBA_OK;
        }
        error = error == COLUMBA_OK ? sources_pass(merging, key, scan->end) : error;
    }
    return error;
}

static bool sources_open(struct merging *merging, struct memory *memory,
                         const struct union_scan *scan)
{
    COLUMBA_ASSERT(scan->begin.size <= KEY_MAX_BYTES);
    for (size_t i = 0; i < scan->count; i++) {
        struct source *source = &merging->sources[i];
        source->engine = scan->engines[i];
        source->items = reader_of(slice_of(NULL, 0));
        source->from_size = scan->begin.size;
        memcpy(source->from, scan->begin.data, scan->begin.size);
        source->bytes = memory_allocate(memory, PAGE_BYTES);
        if (source->bytes == NULL) {
            return false;
        }
    }
    return true;
}

enum columba_error union_run(struct memory *memory, const struct union_scan *scan)
{
    struct merging merging = {.count = scan->count};
    arena_init(&merging.arena, memory, 64u * MIB);
    merging.sources = memory_allocate_zero(memory, (scan->count + 1) * sizeof(*merging.sources));
    merging.versions = memory_allocate_zero(memory, (scan->count + 1) * sizeof(*merging.versions));
    bool is_open =
        merging.sources != NULL && merging.versions != NULL && sources_open(&merging, memory, scan);
    enum columba_error error = is_open ? rows_run(&merging, scan) : ERR_NO_MEMORY;
    for (size_t i = 0; merging.sources != NULL && i < scan->count; i++) {
        memory_release(memory, merging.sources[i].bytes);
    }
    memory_release(memory, merging.sources);
    memory_release(memory, merging.versions);
    arena_clear(&merging.arena);
    return error;
}
