/*
 * WIDE_WRITE: columns of an application's row are set or removed, or the row is. One fragment, as
 * everything that is written; who repeats it gives the same stamp, and changes nothing.
 */
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/rows/file_hold.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/request/begin.h"
#include "node/core/request/shared.h"
#include "node/core/request/table.h"
#include "node/core/request/wide.h"
#include "node/core/state.h"
#include "proto/file_rows.h"

struct writing {
    struct id partition;
    struct slice packed;
    struct file_id file; /* of which a user may be removing a row */
};

/* Empty: no memory. */
static struct slice fragment_make(struct core *core, struct op *op,
                                  const struct message_wide_write *request)
{
    uint64_t stamp = request->stamp != 0 ? request->stamp : hlc_next(&core->hlc, core->unix_ms);
    struct slice row = wide_row_make(request, stamp, &op->arena);
    return row.size == 0 ? row : wide_row_pack(request->key, row, &op->arena);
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
    return true;
}

static void wide_written(struct core *core, struct op *op)
{
    if (op->status.error == ERR_TOO_LARGE) {
        op->status.text = slice_of_text(WIDE_ROW_IS_FULL);
    }
    op_finish(core, op);
}

static void writer_admitted(struct core *core, struct op *op)
{
    const struct writing *writing = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    struct message_write write = {.packed = writing->packed};
    struct partition partition = partition_of(&core->cluster, PARTITION_WIDE, &writing->partition);
    write_start(core, op, &partition, &write, level_for_writing(core, op, &writing->partition),
                wide_written);
}

static void hold_was_read(struct core *core, struct op *op)
{
    if (op->status.error == COLUMBA_OK && file_hold_is_found(core, op)) {
        op_refuse(core, op, ERR_FORBIDDEN, "only a sweep can remove this file");
    } else {
        writer_admitted(core, op);
    }
}

static void remover_admitted(struct core *core, struct op *op)
{
    const struct writing *writing = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else {
        file_hold_read(core, op, id_keyspace(&writing->partition), &writing->file, hold_was_read);
    }
}

/* Removals go after a time (task/garbage.h). */
bool wide_stamp_is_outlived(const struct core *core, uint64_t stamp)
{
    return core->unix_ms > hlc_unix_ms(stamp) + core->config.records_kept_ms / 2;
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
    const char *problem = wide_write_problem(request);
    if (problem != NULL || request->stamp == 1) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    if (request->stamp != 0 && wide_stamp_refuse(core, event, request->stamp)) {
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct writing));
    if (op == NULL) {
        return;
    }
    struct writing *writing = op->request;
    *writing = (struct writing){.partition = request->partition,
                                .packed = fragment_make(core, op, request)};
    if (writing->packed.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    op->reserve = (uint8_t)(only_removes(request) ? wide_removal_reserve(event) : RESERVE_NONE);
    const struct sharing_place place = {
        .kind = ID_WIDE, .id = request->partition, .name = request->name, .row = request->key};
    const bool may_be_held = file_hold_concerns(request, &event->request.user, &writing->file);
    shared_write_admit(core, op, event, &place, may_be_held ? remover_admitted : writer_admitted);
}
