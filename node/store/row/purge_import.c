/* How the horizon of an imported row applies to the stored one (purge.h). */
#include "base/assert.h"
#include "node/store/row/purge.h"

/* With its length, which is the sub-key's first byte. */
static struct slice set_name_of(const struct cell *element)
{
    COLUMBA_ASSERT(element->column == COLUMN_WIDE_ELEMENT && element->subkey.size > 0);
    return slice_of(element->subkey.data, 1U + element->subkey.data[0]);
}

/* Sets must be asked for in order. The reader stays in front of the one that it finds. */
static bool has_set(struct row_reader *row, struct slice name)
{
    struct row_reader ahead = *row;
    struct cell cell;
    while (row_reader_next(&ahead, &cell)) {
        const int order =
            cell.column == COLUMN_WIDE_ELEMENT ? slice_compare(set_name_of(&cell), name) : -1;
        if (order >= 0) {
            return order == 0;
        }
        *row = ahead;
    }
    return false;
}

enum columba_error purge_import(struct slice stored, struct slice *imported, struct arena *arena)
{
    const uint64_t horizon = purge_marks_of(*imported).horizon;
    struct row_reader ours;
    struct row_reader theirs;
    if (horizon <= purge_marks_of(stored).horizon || !row_reader_init(&ours, stored) ||
        !row_reader_init(&theirs, *imported)) {
        return COLUMBA_OK;
    }
    uint8_t *buffer = arena_allocate(arena, stored.size + PURGE_CELL_BYTES);
    if (buffer == NULL) {
        return ERR_NO_MEMORY;
    }
    struct row_writer kept;
    struct cell cell;
    row_writer_init(&kept, buffer, stored.size + PURGE_CELL_BYTES);
    while (row_reader_next(&ours, &cell)) {
        const bool stays = cell.column == COLUMN_WIDE_ELEMENT
                               ? !has_set(&theirs, set_name_of(&cell))
                               : cell.column == COLUMN_WIDE_LAST;
        if (stays && cell.timestamp <= horizon) {
            row_writer_cell(&kept, &cell);
        }
    }
    row_writer_cell(&kept, &(struct cell){.column = COLUMN_WIDE_HORIZON, .timestamp = horizon});
    COLUMBA_ASSERT(!kept.writer.failed);
    const struct slice versions[] = {*imported, row_writer_done(&kept)};
    return row_merge(TABLE_WIDE, versions, 2, arena, imported);
}
