#include "node/store/row/garbage_row.h"

#include "base/assert.h"
#include "base/hlc.h"
#include "node/store/row/erased.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "node/store/row/purge.h"
#include "node/store/row/partition_row.h"
#include "node/store/row/row.h"

/* Acts have rows in the same table, and stay: they are few, and an outbox needs them. */
static bool is_recorded(struct slice row, uint64_t unix_ms)
{
    struct cell cell;
    return !row_find(row, COLUMN_CHANGE_ACT, &cell) && row_find(row, COLUMN_CHANGE_RECORD, &cell) &&
           hlc_unix_ms(cell.timestamp) <= unix_ms;
}

static bool is_over(struct slice key, struct slice row, uint64_t unix_ms)
{
    return stored_row_is_over(key, row, unix_ms);
}

static bool cell_is_gone(uint8_t table, const struct cell *cell, uint64_t unix_ms)
{
    if (table == TABLE_COVER) {
        return hlc_unix_ms(cell->timestamp) <= unix_ms;
    }
    switch (cell->column) {
    case COLUMN_WIDE_DELETED:
    case COLUMN_WIDE_FENCE:
    case COLUMN_WIDE_HORIZON:
        return hlc_unix_ms(cell->timestamp) <= unix_ms;
    case COLUMN_WIDE_LAST:
    case COLUMN_WIDE_ELEMENT:
        return cell->expires_at_ms != 0 ? cell->expires_at_ms <= unix_ms
                                        : cell->value.data[0] == WIDE_IS_REMOVED &&
                                              hlc_unix_ms(cell->timestamp) <= unix_ms;
    case COLUMN_WIDE_TRUNCATED:
        return true; /* it goes with the tombstone, however often it was renewed */
    default:
        return false; /* by its rule it stays */
    }
}

/* The cell can go while its row stays. */
static bool cell_is_garbage(uint8_t table, const struct cell *cell, uint64_t unix_ms)
{
    return (table == TABLE_COVER || cell_can_be_purged(cell)) && cell_is_gone(table, cell, unix_ms);
}

static bool is_gone(uint8_t table, struct slice row, uint64_t unix_ms)
{
    struct row_reader reader;
    struct cell cell;
    bool is_read = row_reader_init(&reader, row);
    while (is_read && row_reader_next(&reader, &cell)) {
        if (!cell_is_gone(table, &cell, unix_ms)) {
            return false;
        }
    }
    return is_read && !row_reader_failed(&reader);
}

static bool reply_has_expired(struct slice row, uint64_t unix_ms)
{
    struct cell cell;
    return row_find(row, COLUMN_THREAD_EXPIRES, &cell) &&
           bytes_get_u64_be(cell.value.data) <= unix_ms;
}

bool row_is_garbage(struct slice key, struct slice row, const struct garbage_times *times)
{
    switch (row_key_table(key)) {
    case TABLE_MESSAGE:
        return times->over_ms != 0 && is_over(key, row, times->over_ms);
    case TABLE_CHANGE:
        return times->recorded_ms != 0 && is_recorded(row, times->recorded_ms);
    case TABLE_THREAD:
        return times->recorded_ms != 0 &&
               (row_is_erased(row) || reply_has_expired(row, times->recorded_ms));
    case TABLE_MARK:
    case TABLE_TALLY:
        return times->recorded_ms != 0;
    case TABLE_PARTITION: /* the scan has seen that no row precedes it */
        return times->recorded_ms != 0 &&
               hlc_unix_ms(partition_row_decode(row).name_stamp) <= times->recorded_ms;
    case TABLE_WIDE:
    case TABLE_COVER:
        return times->recorded_ms != 0 && is_gone(row_key_table(key), row, times->recorded_ms);
    default:
        return false;
    }
}

bool row_has_garbage(struct slice key, struct slice row, const struct garbage_times *times)
{
    struct row_reader reader;
    struct cell cell;
    const uint8_t table = row_key_table(key);
    if ((table != TABLE_WIDE && table != TABLE_COVER) || times->recorded_ms == 0 ||
        !row_reader_init(&reader, row)) {
        return false;
    }
    while (row_reader_next(&reader, &cell)) {
        if (cell_is_garbage(table, &cell, times->recorded_ms)) {
            return true;
        }
    }
    return false;
}

struct slice row_without_garbage(struct slice key, struct slice row,
                                 const struct garbage_times *times, uint8_t *buffer)
{
    struct row_reader reader;
    struct row_writer rest;
    struct cell cell;
    const bool is_row = row_reader_init(&reader, row);
    COLUMBA_ASSERT(is_row);
    row_writer_init(&rest, buffer, row.size);
    while (row_reader_next(&reader, &cell)) {
        if (!cell_is_garbage(row_key_table(key), &cell, times->recorded_ms)) {
            row_writer_cell(&rest, &cell);
        }
    }
    COLUMBA_ASSERT(rest.cells > 0 && !rest.writer.failed);
    return row_writer_done(&rest);
}
