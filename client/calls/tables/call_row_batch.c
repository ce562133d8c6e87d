/* columba_row_batch: several rows of one partition in one WIDE_WRITE. */
#include <stdlib.h>

#include "base/assert.h"
#include "client/calls/call_row.h"
#include "proto/wide.h"
#include "proto/tables/wide_batch.h"

_Static_assert(COLUMBA_ROW_BATCH_MAX_ROWS == WIDE_BATCH_ROWS_MAX, "as documented");
_Static_assert(COLUMBA_ROW_BATCH_MAX_BYTES == WIDE_BATCH_MAX_BYTES, "as documented");

static const struct action {
    bool has_columns;
    enum wide_removal removal;
} actions[] = {
    [COLUMBA_ROW_ACTION_PUT] = {true, WIDE_REMOVES_NOTHING},
    [COLUMBA_ROW_ACTION_REPLACE] = {true, WIDE_REMOVES_ROW},
    [COLUMBA_ROW_ACTION_DELETE_COLUMNS] = {true, WIDE_REMOVES_NOTHING},
    [COLUMBA_ROW_ACTION_DELETE] = {false, WIDE_REMOVES_ROW},
    [COLUMBA_ROW_ACTION_DELETE_FOR_GOOD] = {false, WIDE_REMOVES_FOR_GOOD},
};

static const char *change_problem(const struct columba_row_change *change)
{
    if ((size_t)change->action >= sizeof(actions) / sizeof(actions[0])) {
        return "has an unknown action";
    }
    if (actions[change->action].has_columns) {
        return change->column_count == 0 ? "needs at least one column" : NULL;
    }
    return change->column_count > 0 ? "deletes the whole row: give no columns" : NULL;
}

/* The key is a view of the caller's. False: the future has failed. */
static bool change_take(struct columba_future *future, const struct columba_row_change *change,
                        size_t index, struct wide_batch_row *out_row)
{
    const char *problem = change_problem(change);
    if (problem != NULL) {
        future_refuse(future, ERR_INVALID, "change %zu of the batch %s", index + 1, problem);
        return false;
    }
    out_row->key = slice_of(change->row, change->row_bytes);
    out_row->removal = (uint8_t)actions[change->action].removal;
    return row_key_check(future, out_row->key) &&
           row_columns_encode(future, change->columns, change->column_count,
                              change->action == COLUMBA_ROW_ACTION_DELETE_COLUMNS,
                              &out_row->columns);
}

static int row_compare(const void *a, const void *b)
{
    const struct wide_batch_row *left = a;
    const struct wide_batch_row *right = b;
    return slice_compare(left->key, right->key);
}

static bool rows_encode(struct columba_future *future, struct wide_batch_row *rows, size_t count,
                        size_t bytes, struct slice *out_rows)
{
    const size_t size = bytes + count * WIDE_BATCH_HEAD_BYTES;
    uint8_t *buffer = call_allocate(future, size, 1);
    if (buffer == NULL) {
        return false;
    }
    struct writer writer = writer_of(buffer, size);
    qsort(rows, count, sizeof(rows[0]), row_compare);
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && slice_equal(rows[i - 1].key, rows[i].key)) {
            future_refuse(future, ERR_INVALID,
                          "the batch has a row twice: give each row's columns in one change");
            return false;
        }
        wide_batch_write(&writer, &rows[i]);
    }
    COLUMBA_ASSERT(!writer.failed);
    *out_rows = writer_done(&writer);
    return true;
}

static bool changes_encode(struct columba_future *future, const struct columba_row_changes *batch,
                           struct slice *out_rows)
{
    if (batch->change_count == 0) {
        future_refuse(future, ERR_INVALID, "the batch is empty: it needs at least one change");
        return false;
    }
    if (batch->change_count > WIDE_BATCH_ROWS_MAX) {
        future_refuse(future, ERR_TOO_LARGE, "the batch has %zu rows, and the limit is %u",
                      batch->change_count, WIDE_BATCH_ROWS_MAX);
        return false;
    }
    struct wide_batch_row rows[WIDE_BATCH_ROWS_MAX];
    size_t bytes = 0;
    for (size_t i = 0; i < batch->change_count; i++) {
        if (!change_take(future, &batch->changes[i], i, &rows[i])) {
            return false;
        }
        bytes += rows[i].key.size + rows[i].columns.size;
        if (bytes > WIDE_BATCH_MAX_BYTES) {
            future_refuse(future, ERR_TOO_LARGE,
                          "the batch exceeds its limit of 256 KiB with change %zu", i + 1);
            return false;
        }
    }
    return rows_encode(future, rows, batch->change_count, bytes, out_rows);
}

struct columba_future *columba_row_batch(struct columba_client *client,
                                         const struct columba_row_changes *batch,
                                         const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, row_write_done);
    struct columba_row_changes own;
    if (!call_is_begun(future) || !call_arguments(future, batch, &own, sizeof(own))) {
        return call_end(future);
    }
    struct message_wide_write *request =
        row_write_begin(future, own.table, slice_of(own.partition, own.partition_bytes));
    if (request != NULL && changes_encode(future, &own, &request->rows)) {
        request->stamp = own.stamp;
        call_when_timed(future, row_write_timed);
    }
    return call_end(future);
}
