#include "node/store/row/purge.h"

#include "base/assert.h"
#include "node/store/row/cell.h"

_Static_assert(PURGE_CELL_BYTES == CELL_HEAD_BYTES + 1, "a mark has only its empty value's length");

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

bool cell_is_dead_by(const struct cell *cell, uint64_t unix_ms)
{
    if (!cell_can_be_purged(cell)) {
        return false;
    }
    COLUMBA_ASSERT(cell->value.size > 0); /* row_check */
    return cell->value.data[0] == WIDE_IS_REMOVED ||
           (cell->expires_at_ms != 0 && cell->expires_at_ms <= unix_ms);
}

bool row_has_live_column(struct slice row, uint64_t unix_ms)
{
    struct row_reader reader;
    struct cell cell;
    const bool is_row = row_reader_init(&reader, row);
    while (is_row && row_reader_next(&reader, &cell)) {
        const bool has_expired = cell.expires_at_ms != 0 && cell.expires_at_ms <= unix_ms;
        COLUMBA_ASSERT(!cell_can_be_purged(&cell) || cell.value.size > 0); /* row_check */
        const bool is_removed = cell_can_be_purged(&cell) && cell.value.data[0] != WIDE_IS_SET;
        if (cell.subkey.size > 0 && !has_expired && !is_removed) {
            return true;
        }
    }
    return false;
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
        const bool goes = cell.timestamp <= horizon && cell_is_dead_by(&cell, unix_ms);
        if (!goes && cell.column != COLUMN_WIDE_HORIZON) {
            row_writer_cell(&purged, &cell);
        }
    }
    row_writer_cell(&purged, &(struct cell){.column = COLUMN_WIDE_HORIZON, .timestamp = horizon});
    COLUMBA_ASSERT(!purged.writer.failed);
    return row_writer_done(&purged);
}
