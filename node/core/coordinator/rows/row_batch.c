#include "node/core/coordinator/rows/row_batch.h"

#include "base/assert.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/store/row/row.h"
#include "proto/tables/wide_batch.h"

static struct message_wide_write write_of(const struct wide_batch_row *row)
{
    return (struct message_wide_write){
        .key = row->key, .columns = row->columns, .removal = row->removal};
}

const char *row_batch_problem(const struct message_wide_write *write)
{
    if (write->key.size > 0 || write->columns.size > 0 || write->removal != 0) {
        return "a write has either one row or a batch of rows";
    }
    struct reader reader = reader_of(write->rows);
    struct wide_batch_row row;
    struct slice previous = slice_of(NULL, 0);
    size_t bytes = 0;
    for (uint32_t count = 1; wide_batch_next(&reader, &row); count++) {
        const struct message_wide_write one = write_of(&row);
        const char *problem = wide_write_problem(&one);
        bytes += row.key.size + row.columns.size;
        if (problem != NULL) {
            return problem;
        }
        if (count > WIDE_BATCH_ROWS_MAX || bytes > WIDE_BATCH_MAX_BYTES) {
            return "a batch has at most 100 rows and 256 KiB";
        }
        if (slice_compare(previous, row.key) >= 0) {
            return "the rows of a batch must be sorted and unique";
        }
        previous = row.key;
    }
    return reader.failed ? "the batch of rows is malformed" : NULL;
}

struct slice row_batch_pack(struct slice rows, uint64_t stamp, uint32_t format, struct arena *arena)
{
    struct packed_row packed[WIDE_BATCH_ROWS_MAX];
    struct reader reader = reader_of(rows);
    struct wide_batch_row row;
    size_t count = 0;
    size_t size = 0;
    while (wide_batch_next(&reader, &row)) {
        COLUMBA_ASSERT(count < WIDE_BATCH_ROWS_MAX);
        const struct message_wide_write one = write_of(&row);
        packed[count] =
            (struct packed_row){TABLE_WIDE, row.key, wide_row_make(&one, stamp, format, arena)};
        if (packed[count].row.size == 0) {
            return slice_of(NULL, 0);
        }
        size += packed_row_size(&packed[count]);
        count++;
    }
    uint8_t *buffer = arena_allocate(arena, size);
    if (buffer == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer writer = writer_of(buffer, size);
    for (size_t i = 0; i < count; i++) {
        packed_row_write(&writer, &packed[i]);
    }
    COLUMBA_ASSERT(!writer.failed && size <= WRITE_MAX_BYTES);
    return writer_done(&writer);
}

bool row_batch_only_removes(struct slice rows)
{
    struct reader reader = reader_of(rows);
    struct wide_batch_row row;
    struct wide_column column;
    while (wide_batch_next(&reader, &row)) {
        for (struct reader columns = reader_of(row.columns); wide_column_next(&columns, &column);) {
            if (!column.is_removed) {
                return false;
            }
        }
    }
    return true;
}
