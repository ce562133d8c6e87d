#include "node/shell/storage/local_formats.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/state.h"
#include "node/shell/storage/store_mark.h"
#include "node/store/row/key.h"

static const struct local_format {
    const char *name;
    uint8_t table;
    uint8_t format;
} local_formats[] = {
    {"outbox", LOCAL_OUTBOX, OUTBOX_ROW_FORMAT},
    {"pending user log events", LOCAL_ARRIVAL, USER_LOG_FORMAT},
    {"hint totals", LOCAL_HINTED, HINTED_ROW_FORMAT},
    {"tasks", LOCAL_TASK, TASK_ROW_FORMAT},
};
#define TABLE_COUNT (sizeof local_formats / sizeof *local_formats)
#define MARKER_NAME "checked"
#define MARKER_BYTES (sizeof(uint64_t) + 2 * TABLE_COUNT)

struct search {
    uint8_t known;
    uint8_t found;
};

static bool row_visit(void *context, struct slice key, struct slice row)
{
    struct search *search = context;
    (void)key;
    search->found = row.size > 0 ? row.data[0] : 0;
    return search->found == search->known;
}

static enum columba_error tables_scan(struct engine *engine, bool *out_is_complete, char *out_text,
                                      size_t size)
{
    *out_is_complete = true;
    for (size_t i = 0; i < TABLE_COUNT; i++) {
        const struct local_format *local = &local_formats[i];
        const uint8_t end = local->table + 1u;
        struct search search = {.known = local->format, .found = local->format};
        const struct engine_scan scan = {.space = SPACE_LOCAL,
                                         .tier = TIER_ALL,
                                         .begin = slice_of(&local->table, 1),
                                         .end = slice_of(&end, 1),
                                         .visit = row_visit,
                                         .context = &search,
                                         .is_read_once = true};
        if (engine->table->scan(engine, &scan) != COLUMBA_OK) {
            *out_is_complete = false;
        }
        if (search.found != search.known) {
            snprintf(out_text, size,
                     "the store's table of %s has a row in format %u, but columba " COLUMBA_VERSION
                     " reads format %u: start the release that wrote it",
                     local->name, search.found, search.known);
            return ERR_NEWER_FORMAT;
        }
    }
    return COLUMBA_OK;
}

static struct slice marker_encode(uint64_t start_count, uint8_t bytes[MARKER_BYTES])
{
    struct writer writer = writer_of(bytes, MARKER_BYTES);
    writer_u64(&writer, start_count);
    for (size_t i = 0; i < TABLE_COUNT; i++) {
        writer_u8(&writer, local_formats[i].table);
        writer_u8(&writer, local_formats[i].format);
    }
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

static bool marker_matches(struct engine *engine, uint64_t start_count)
{
    const struct key_bytes key = local_meta_key(MARKER_NAME);
    uint8_t bytes[MARKER_BYTES];
    const struct slice expected = marker_encode(start_count, bytes);
    struct arena arena;
    struct slice stored;
    arena_init(&arena, memory_system(), ARENA_CHUNK_BYTES);
    const enum columba_error error =
        engine->table->get(engine, SPACE_LOCAL, TIER_ALL, key_slice(&key), &arena, &stored);
    const bool matches = error == COLUMBA_OK && slice_equal(stored, expected);
    arena_clear(&arena);
    return matches;
}

enum columba_error local_formats_check(struct engine *engine, uint64_t start_count, char *out_text,
                                       size_t size)
{
    COLUMBA_ASSERT(start_count > 0);
    enum columba_error error = COLUMBA_OK;
    bool is_complete = marker_matches(engine, start_count - 1);
    if (!is_complete) {
        error = tables_scan(engine, &is_complete, out_text, size);
    }
    if (error != COLUMBA_OK || !is_complete) {
        return error;
    }
    uint8_t bytes[MARKER_BYTES];
    error = store_meta_put(engine, MARKER_NAME, marker_encode(start_count, bytes));
    if (error != COLUMBA_OK) {
        snprintf(out_text, size, "cannot write to the store: %s", error_text(error));
    }
    return error;
}
