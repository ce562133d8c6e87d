/* How far a row may grow by cells with sub-keys (row.h). */
#include "base/limits.h"
#include "node/store/row/cover.h"
#include "node/store/row/purge.h"
#include "node/store/row/row.h"

size_t row_growth_bytes(struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    size_t bytes = 0;
    if (!row_reader_init(&reader, row)) {
        return 0;
    }
    while (row_reader_next(&reader, &cell)) {
        /* KEPT comes with a message, and a row is given few of them. */
        bool grows = cell.subkey.size > 0 && cell.column != COLUMN_MESSAGE_KEPT;
        bytes += grows ? cell_size(&cell) : 0;
    }
    return bytes;
}

size_t row_growth_max(uint8_t table, unsigned replicas)
{
    /* What is put on a condition is judged by its coordinator: as by one more replica. */
    const size_t share = (ROW_MAX_BYTES - 1u * KIB) / (replicas + 1);
    return table == TABLE_COVER         ? COVERS_MAX_BYTES
           : table != TABLE_WIDE        ? ROW_GROWTH_MAX_BYTES
           : share < WIDE_ROW_MAX_BYTES ? share
                                        : WIDE_ROW_MAX_BYTES;
}

/* An empty value is the smallest that a cell can have, on whichever replica. */
static bool only_empties(struct slice fragment)
{
    struct row_reader reader;
    struct cell cell;
    bool empties = row_reader_init(&reader, fragment);
    while (empties && row_reader_next(&reader, &cell)) {
        empties = cell.subkey.size == 0 || cell.value.size == 0;
    }
    return empties;
}

enum columba_error row_growth_judge(uint8_t table, struct slice row, struct slice fragment,
                                    size_t most_bytes, struct arena *arena)
{
    struct slice merged = fragment;
    if (row_growth_bytes(fragment) == 0) {
        return COLUMBA_OK;
    }
    if (table == TABLE_WIDE && !purge_fence_allows(row, fragment)) {
        return ERR_TOO_LATE;
    }
    if (row.size > 0) {
        const struct slice versions[] = {row, fragment};
        enum columba_error error = row_merge(table, versions, 2, arena, &merged);
        if (error != COLUMBA_OK) {
            return error;
        }
    }
    if (table == TABLE_MESSAGE && only_empties(fragment) &&
        row_growth_bytes(merged) <= row_growth_bytes(row)) {
        return COLUMBA_OK;
    }
    return row_growth_bytes(merged) <= most_bytes ? COLUMBA_OK : ERR_TOO_LARGE;
}
