#include "node/store/row/partition_row.h"

#include "base/assert.h"

struct partition_row partition_row_decode(struct slice row)
{
    struct partition_row partition = {.since = 0};
    struct cell cell;
    if (row_find(row, COLUMN_PARTITION_NAME, &cell)) {
        partition.name = cell.value;
        partition.name_stamp = cell.timestamp;
    }
    if (row_find(row, COLUMN_PARTITION_SINCE, &cell)) {
        partition.since = cell.timestamp;
    }
    if (row_find(row, COLUMN_PARTITION_CLEARED, &cell) && cell.value.size == 1) {
        partition.cleared = cell.timestamp;
        partition.is_kept = cell.value.data[0] != 0;
    }
    return partition;
}

struct slice partition_row_encode(const struct partition_row *partition, uint8_t *buffer)
{
    const uint8_t is_kept = partition->is_kept;
    const struct cell cells[] = {
        {.column = COLUMN_PARTITION_NAME,
         .timestamp = partition->name_stamp,
         .value = partition->name},
        {.column = COLUMN_PARTITION_SINCE, .timestamp = partition->since},
        {.column = COLUMN_PARTITION_CLEARED,
         .timestamp = partition->cleared,
         .value = slice_of(&is_kept, 1)},
    };
    struct row_writer row;
    row_writer_init(&row, buffer, PARTITION_ROW_HEAD_BYTES + partition->name.size);
    for (size_t i = 0; i < sizeof(cells) / sizeof(cells[0]); i++) {
        if (cells[i].timestamp != 0) {
            row_writer_cell(&row, &cells[i]);
        }
    }
    COLUMBA_ASSERT(!row.writer.failed && row.cells > 0);
    return row_writer_done(&row);
}

bool partition_row_is_of(struct slice row, struct slice tables)
{
    const struct slice name = partition_row_decode(row).name;
    for (struct reader reader = reader_of(tables); reader_left(&reader) > 0;) {
        const struct slice table = reader_sized(&reader);
        if (table.size > 0 && table.size < name.size && name.data[table.size] == 0 &&
            memcmp(table.data, name.data, table.size) == 0) {
            return true;
        }
    }
    return false;
}
