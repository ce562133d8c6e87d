#include "node/store/row/cover.h"

#include <sys/param.h>

#include "base/assert.h"

struct slice cover_encode(const struct cover *cover, uint8_t buffer[COVER_ROW_BYTES])
{
    COLUMBA_ASSERT(cover->stamp != 0 && cover->from.size <= UINT8_MAX);
    uint8_t bytes[SUBKEY_RANGE_MAX_BYTES];
    struct writer range = writer_of(bytes, sizeof(bytes));
    writer_u8(&range, (uint8_t)cover->from.size);
    writer_bytes(&range, cover->from);
    writer_bytes(&range, cover->to);
    const struct cell cell = {.column = cover->begins_generation ? COLUMN_COVER_ALL
                                                                 : COLUMN_COVER_STAMPED,
                              .subkey = writer_done(&range),
                              .timestamp = cover->stamp};
    struct row_writer row;
    row_writer_init(&row, buffer, COVER_ROW_BYTES);
    row_writer_cell(&row, &cell);
    COLUMBA_ASSERT(!range.failed && !row.writer.failed);
    return row_writer_done(&row);
}

static struct cover cover_of(const struct cell *cell)
{
    const struct slice range = cell->subkey;
    COLUMBA_ASSERT(range.size > 0 && range.data[0] < range.size); /* row_check */
    const size_t to_at = 1 + (size_t)range.data[0];
    return (struct cover){.from = slice_of(range.data + 1, range.data[0]),
                          .to = slice_of(range.data + to_at, range.size - to_at),
                          .stamp = cell->timestamp,
                          .begins_generation = cell->column == COLUMN_COVER_ALL};
}

static bool ends_before(const struct cover *a, const struct cover *b)
{
    return a->to.size > 0 && (b->to.size == 0 || slice_compare(a->to, b->to) < 0);
}

static bool cover_includes(const struct cover *outer, const struct cover *inner)
{
    return outer->stamp >= inner->stamp &&
           (outer->begins_generation || !inner->begins_generation) &&
           slice_compare(outer->from, inner->from) <= 0 && !ends_before(outer, inner);
}

static uint32_t includers_count(struct slice covers, const struct cover *cover)
{
    struct row_reader reader;
    struct cell cell;
    uint32_t count = 0;
    const bool is_row = row_reader_init(&reader, covers);
    while (is_row && row_reader_next(&reader, &cell)) {
        const struct cover other = cover_of(&cell);
        count += cover_includes(&other, cover);
    }
    return count;
}

bool covers_include(struct slice covers, const struct cover *cover)
{
    return includers_count(covers, cover) > 0;
}

struct cover covers_span(struct slice covers)
{
    struct row_reader reader;
    struct cell cell;
    const bool has_cover = row_reader_init(&reader, covers) && row_reader_next(&reader, &cell);
    COLUMBA_ASSERT(has_cover);
    struct cover span = cover_of(&cell);
    while (row_reader_next(&reader, &cell)) {
        const struct cover cover = cover_of(&cell);
        span.from = slice_compare(cover.from, span.from) < 0 ? cover.from : span.from;
        span.to = ends_before(&span, &cover) ? cover.to : span.to;
    }
    return span;
}

/* Adds the row's cells that were put after the deletion, but before anyone had heard of it. */
static void later_cells_add(struct row_writer *out, struct slice row, uint64_t generation)
{
    struct row_reader reader;
    struct cell cell;
    const bool is_outdated =
        truncation_generation(row) < generation && row_reader_init(&reader, row);
    while (is_outdated && row_reader_next(&reader, &cell)) {
        if (cell_needs_generation(&cell) && cell.timestamp > generation) {
            row_writer_cell(out, &cell);
        }
    }
}

static struct slice deletion_make(struct slice row, uint64_t stamp, uint64_t generation,
                                  struct arena *arena)
{
    const size_t size = TRUNCATION_ROW_BYTES + (truncation_needs_generation(row) ? row.size : 0);
    uint8_t *buffer = arena_allocate(arena, size);
    if (buffer == nullptr) {
        return slice_of(nullptr, 0);
    }
    struct row_writer out;
    row_writer_init(&out, buffer, size);
    row_writer_cell(&out, &(struct cell){.column = COLUMN_WIDE_DELETED, .timestamp = stamp});
    if (generation != 0) {
        later_cells_add(&out, row, generation);
        truncation_generation_write(&out, generation);
    }
    COLUMBA_ASSERT(!out.writer.failed);
    return row_writer_done(&out);
}

enum columba_error covers_deletion(struct slice covers, const struct packed_row *row,
                                   struct arena *arena, struct slice *out_deletion)
{
    const struct slice key = row->clustering;
    struct row_reader reader;
    struct cell cell;
    uint64_t stamp = 0;
    uint64_t generation = 0;
    const bool is_row = row_reader_init(&reader, covers);
    while (is_row && row_reader_next(&reader, &cell)) {
        const struct cover cover = cover_of(&cell);
        if (slice_compare(cover.from, key) <= 0 &&
            (cover.to.size == 0 || slice_compare(key, cover.to) < 0)) {
            stamp = MAX(stamp, cover.stamp);
            generation = cover.begins_generation ? MAX(generation, cover.stamp) : generation;
        }
    }
    *out_deletion =
        stamp == 0 ? slice_of(nullptr, 0) : deletion_make(row->row, stamp, generation, arena);
    return stamp != 0 && out_deletion->size == 0 ? ERR_NO_MEMORY : COLUMBA_OK;
}

/* Two covers that include each other are the same cell, so each counts only itself. */
enum columba_error covers_reduce(struct arena *arena, struct slice *covers)
{
    struct row_reader reader;
    struct row_writer kept;
    struct cell cell;
    const bool is_row = row_reader_init(&reader, *covers);
    COLUMBA_ASSERT(is_row);
    uint8_t *buffer = arena_allocate(arena, covers->size);
    if (buffer == nullptr) {
        return ERR_NO_MEMORY;
    }
    row_writer_init(&kept, buffer, covers->size);
    while (row_reader_next(&reader, &cell)) {
        const struct cover cover = cover_of(&cell);
        if (includers_count(*covers, &cover) == 1) {
            row_writer_cell(&kept, &cell);
        }
    }
    COLUMBA_ASSERT(!kept.writer.failed);
    *covers = writer_done(&kept.writer);
    return COLUMBA_OK;
}
