/* How far a purge goes (purge.h). */
#include "base/assert.h"
#include "base/sort.h"
#include "node/store/row/cell.h"
#include "node/store/row/purge.h"

struct dead_cell {
    uint64_t timestamp;
    size_t bytes;
};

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
        if (cell_is_dead_by(&cell, need->unix_ms) && cell.timestamp != own) {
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
