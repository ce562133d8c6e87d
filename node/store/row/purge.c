#include "node/store/row/purge.h"

#include "base/assert.h"
#include "base/sort.h"
#include "node/store/row/cell.h"

_Static_assert(PURGE_CELL_BYTES == CELL_HEAD_BYTES + 1, "a mark has only its empty value's length");

struct dead_cell {
    uint64_t timestamp;
    size_t bytes;
};

/* The marks are a row's last cells, so its end rules them out for nearly all rows. */
static bool may_have_marks(struct slice row)
{
    if (row.size <= PURGE_CELL_BYTES) {
        return false;
    }
    const uint8_t *last = row.data + row.size - PURGE_CELL_BYTES;
    return (last[0] == COLUMN_WIDE_FENCE || last[0] == COLUMN_WIDE_HORIZON) && last[1] == 0 &&
           last[CELL_HEAD_BYTES] == 0;
}

struct purge_marks purge_marks_of(struct slice row)
{
    struct purge_marks marks = {0};
    struct row_reader reader;
    struct cell cell;
    if (!may_have_marks(row) || !row_reader_init(&reader, row)) {
        return marks;
    }
    while (row_reader_next(&reader, &cell)) {
        if (cell.column == COLUMN_WIDE_FENCE) {
            marks.fence = cell.timestamp;
        } else if (cell.column == COLUMN_WIDE_HORIZON) {
            marks.horizon = cell.timestamp;
        }
    }
    marks.fence = marks.fence > marks.horizon ? marks.fence : marks.horizon;
    return marks;
}

static uint64_t deleted_up_to(struct slice row)
{
    struct cell cell;
    return row_find(row, COLUMN_WIDE_DELETED, &cell) ? cell.timestamp : 0;
}

/* Whether the row has this cell, or one that wins over it. Cells must be asked for in order. */
static bool is_covered(struct row_reader *row, const struct cell *cell)
{
    struct cell stored;
    while (row_reader_next(row, &stored)) {
        const int order = cell_key_compare(&stored, cell);
        if (order >= 0) {
            return order == 0 && !cell_wins(RULE_LWW, cell, &stored);
        }
    }
    return false;
}

bool purge_fence_allows(struct slice row, struct slice fragment)
{
    const uint64_t fence = purge_marks_of(row).fence;
    struct row_reader stored;
    struct row_reader written;
    struct cell cell;
    if (fence == 0 || !row_reader_init(&stored, row) || !row_reader_init(&written, fragment)) {
        return true;
    }
    const uint64_t deleted = deleted_up_to(row);
    while (row_reader_next(&written, &cell)) {
        const bool is_fenced =
            cell_can_be_purged(&cell) && cell.timestamp <= fence && cell.timestamp > deleted;
        if (is_fenced && !is_covered(&stored, &cell)) {
            return false;
        }
    }
    return true;
}

static bool is_dead(const struct cell *cell, uint64_t unix_ms)
{
    if (!cell_can_be_purged(cell)) {
        return false;
    }
    COLUMBA_ASSERT(cell->value.size > 0); /* row_check */
    return cell->value.data[0] == WIDE_IS_REMOVED ||
           (cell->expires_at_ms != 0 && cell->expires_at_ms <= unix_ms);
}

static int dead_cell_compare(const void *a, const void *b)
{
    const struct dead_cell *first = a;
    const struct dead_cell *second = b;
    return (first->timestamp > second->timestamp) - (first->timestamp < second->timestamp);
}

static uint64_t fragment_timestamp(struct slice fragment)
{
    struct row_reader reader;
    struct cell cell;
    const bool is_row = row_reader_init(&reader, fragment);
    while (is_row && row_reader_next(&reader, &cell)) {
        if (cell_can_be_purged(&cell)) {
            return cell.timestamp;
        }
    }
    return 0;
}

/* Those that a new horizon would free, oldest first. The fragment's own are not stored yet. */
static size_t dead_cells_find(struct slice merged, const struct purge_need *need,
                              struct dead_cell *out_cells)
{
    const uint64_t own = fragment_timestamp(need->fragment);
    struct row_reader reader;
    struct cell cell;
    size_t count = 0;
    const bool is_row = row_reader_init(&reader, merged);
    COLUMBA_ASSERT(is_row);
    while (row_reader_next(&reader, &cell)) {
        if (is_dead(&cell, need->unix_ms) && cell.timestamp != own) {
            out_cells[count] = (struct dead_cell){cell.timestamp, cell_size(&cell)};
            count++;
        }
    }
    sort_heap(out_cells, count, sizeof(*out_cells), dead_cell_compare);
    return count;
}

enum columba_error purge_horizon_choose(struct slice row, const struct purge_need *need,
                                        struct arena *arena, uint64_t *out_horizon)
{
    const struct slice versions[] = {need->fragment, row};
    struct slice merged;
    *out_horizon = 0;
    const enum columba_error error =
        row_merge(TABLE_WIDE, versions, row.size > 0 ? 2 : 1, arena, &merged);
    if (error != COLUMBA_OK || row_growth_bytes(merged) <= need->most_bytes) {
        return error;
    }
    const size_t excess = row_growth_bytes(merged) - need->most_bytes;
    struct dead_cell *cells =
        arena_allocate_array(arena, merged.size / CELL_HEAD_BYTES, sizeof(*cells));
    if (cells == NULL) {
        return ERR_NO_MEMORY;
    }
    const size_t count = dead_cells_find(merged, need, cells);
    size_t dead_bytes = 0;
    for (size_t i = 0; i < count; i++) {
        dead_bytes += cells[i].bytes;
    }
    if (dead_bytes < excess) {
        return ERR_TOO_LARGE;
    }
    const size_t wanted = excess + (dead_bytes - excess) / 2;
    /* A cell that expired after the last purge may lie behind that one's horizon. */
    *out_horizon = purge_marks_of(row).horizon + 1;
    for (size_t i = 0, freed = 0; freed < wanted; i++) {
        COLUMBA_ASSERT(i < count);
        freed += cells[i].bytes;
        *out_horizon = cells[i].timestamp > *out_horizon ? cells[i].timestamp : *out_horizon;
    }
    return COLUMBA_OK;
}

struct slice purge_fence_make(uint64_t fence, uint8_t buffer[1 + PURGE_CELL_BYTES])
{
    COLUMBA_ASSERT(fence > 0);
    struct row_writer row;
    row_writer_init(&row, buffer, 1 + PURGE_CELL_BYTES);
    row_writer_cell(&row, &(struct cell){.column = COLUMN_WIDE_FENCE, .timestamp = fence});
    COLUMBA_ASSERT(!row.writer.failed);
    return row_writer_done(&row);
}

bool purge_is_due(struct slice row, uint64_t horizon)
{
    const struct purge_marks marks = purge_marks_of(row);
    return marks.fence >= horizon && marks.horizon < horizon && deleted_up_to(row) < horizon;
}

struct slice purge_apply(struct slice row, uint64_t horizon, uint64_t unix_ms, struct arena *arena)
{
    COLUMBA_ASSERT(purge_is_due(row, horizon));
    uint8_t *buffer = arena_allocate(arena, row.size + PURGE_CELL_BYTES);
    struct row_reader reader;
    struct row_writer purged;
    struct cell cell;
    if (buffer == NULL) {
        return slice_of(NULL, 0);
    }
    const bool is_row = row_reader_init(&reader, row);
    COLUMBA_ASSERT(is_row);
    row_writer_init(&purged, buffer, row.size + PURGE_CELL_BYTES);
    while (row_reader_next(&reader, &cell)) {
        const bool goes = cell.timestamp <= horizon && is_dead(&cell, unix_ms);
        if (!goes && cell.column != COLUMN_WIDE_HORIZON) {
            row_writer_cell(&purged, &cell);
        }
    }
    row_writer_cell(&purged, &(struct cell){.column = COLUMN_WIDE_HORIZON, .timestamp = horizon});
    COLUMBA_ASSERT(!purged.writer.failed);
    return row_writer_done(&purged);
}
