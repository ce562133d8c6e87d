/*
 * WIDE_WRITE: columns of an application's row are set or removed, or the row is. One fragment, as
 * everything that is written; who repeats it gives the same stamp, and changes nothing. A batch of
 * rows is one fragment too.
 */
#include "node/core/coordinator/rows/partition_naming.h"
#include "node/core/coordinator/rows/row_batch.h"
#include "node/core/request/tables/row_write.h"
#include "node/core/coordinator/rows/wide_purge.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/coordinator/rows/wide_store.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/request/begin.h"
#include "node/core/request/shared.h"
#include "node/core/request/table.h"
#include "node/core/request/wide.h"
#include "node/core/state.h"
#include "proto/file_rows.h"
#include "proto/tables/table_name.h"

/* False: no memory. */
static bool fragment_make(struct core *core, struct op *op,
                          const struct message_wide_write *request)
{
    struct row_write *writing = op->request;
    struct slice *packed = &writing->write.packed;
    uint64_t stamp = request->stamp != 0 ? request->stamp : hlc_next(&core->hlc, core->unix_ms);
    if (request->rows.size > 0) {
        *packed = row_batch_pack(request->rows, stamp, core->format, &op->arena);
    } else if (!request->only_names) {
        struct slice row = wide_row_make(request, stamp, core->format, &op->arena);
        *packed = row.size == 0 ? row : wide_row_pack(request->key, row, &op->arena);
    }
    const struct partition_naming naming = {.partition = request->partition,
                                            .name = request->name,
                                            .stamp = stamp,
                                            .is_forced = request->only_names};
    writing->stamp = stamp;
    return (packed->size > 0 || request->only_names) &&
           partition_naming_add(core, op, &naming, packed, &writing->naming_mark);
}

static const char *request_problem(const struct message_wide_write *request)
{
    if (!request->only_names) {
        return request->rows.size > 0 ? row_batch_problem(request) : wide_write_problem(request);
    }
    if (request->key.size + request->columns.size + request->rows.size + request->removal > 0) {
        return "a write that only names a partition cannot have a row";
    }
    return partition_name_is_of(request->name, &request->partition)
               ? NULL
               : "the name is not this partition's, or its table belongs to Columba itself";
}

static bool only_removes(const struct message_wide_write *request)
{
    struct reader reader = reader_of(request->columns);
    struct wide_column column;
    while (wide_column_next(&reader, &column)) {
        if (!column.is_removed && !file_column_begins_removal(request->key, &column)) {
            return false;
        }
    }
    return !request->only_names && row_batch_only_removes(request->rows);
}

/* It takes effect wholly or not at all, whatever the row has. */
static bool is_one_cell(const struct message_wide_write *request)
{
    struct reader reader = reader_of(request->columns);
    struct wide_column column;
    return request->removal == WIDE_REMOVES_NOTHING && wide_column_next(&reader, &column) &&
           reader_left(&reader) == 0;
}

static void wide_written(struct core *core, struct op *op)
{
    const struct row_write *writing = op->request;
    if (op->status.error == COLUMBA_OK && writing->write.reports_loss &&
        writing->newer_stamp != 0) {
        op->status = wide_loss_status(core, writing->newer_stamp);
        op->status.outcome_unknown = !writing->is_one_cell;
    }
    if (op->status.error == ERR_TOO_LARGE) {
        op->status.text = slice_of_text(WIDE_ROW_IS_FULL);
    } else if (op->status.error == ERR_NOT_FOUND) {
        op->status.text = slice_of_text(WIDE_ROW_IS_GONE);
        op->status.needed = op->status.received = 0; /* no replica was missing */
    }
    op_finish(core, op);
}

static void writer_admitted(struct core *core, struct op *op)
{
    (op->status.error == COLUMBA_OK ? row_write_start : op_finish)(core, op);
}

bool wide_stamp_refuse(struct core *core, const struct event *event, uint64_t stamp)
{
    if (hlc_unix_ms(stamp) > core->unix_ms + CLOCK_AHEAD_MAX_MS) {
        request_reject(
            core, event, ERR_CLOCK_AHEAD,
            "a row's timestamp is in the future: it could not be overwritten until then");
        return true;
    }
    if (wide_stamp_is_outlived(core, stamp)) {
        request_reject(
            core, event, ERR_INVALID,
            "a row's timestamp is older than 30 days: the write could resurrect deleted data");
        return true;
    }
    return false;
}

void request_wide_write(struct core *core, const struct event *event)
{
    const struct message_wide_write *request = &event->request.message->wide_write;
    if ((request->rows.size > 0 || request->only_names) && !id_is_zero(&event->request.user)) {
        request_reject(core, event, ERR_FORBIDDEN,
                       "batches and names of partitions need a service identity");
        return;
    }
    const char *problem = request_problem(request);
    if (problem != NULL || request->stamp == 1) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    if (request->stamp != 0 && wide_stamp_refuse(core, event, request->stamp)) {
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct row_write));
    if (op == NULL) {
        return;
    }
    struct row_write *writing = op->request;
    writing->write.user = event->request.user;
    writing->write.partition = request->partition;
    writing->write.reports_loss = request->reports_loss;
    writing->is_one_cell = is_one_cell(request);
    writing->done = wide_written;
    if (!fragment_make(core, op, request)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    op->reserve = (uint8_t)(only_removes(request) ? wide_removal_reserve(event) : RESERVE_NONE);
    const struct sharing_place place = {
        .kind = ID_WIDE, .id = request->partition, .name = request->name, .row = request->key};
    shared_write_admit(core, op, event, &place, writer_admitted);
}
