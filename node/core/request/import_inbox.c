/*
 * INBOX_IMPORT: inbox rows of imported conversations, of any users: one write for each partition,
 * each an operation of its own on behalf of the import's. A marker is written as MARK_READ does it:
 * into the inbox, then into the member's row, where the conversation's others see it. Rows of
 * erased users and conversations are left out.
 */
#include "base/assert.h"
#include "base/hlc.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erasure_mark.h"
#include "node/core/trace_steps.h"

struct import {
    struct erasure_lookup erasures;
    struct message_inbox_import_row *rows;
    uint32_t row_count;
    uint32_t parts_left;
};

struct import_part {
    op_ref import;
    struct message_inbox_import_row row;
};

/* A failure of one part is not one of the whole. */
static void part_ends(struct core *core, struct op *op)
{
    struct import *import = op->request;
    COLUMBA_ASSERT(import->parts_left > 0);
    if (--import->parts_left == 0) {
        op_finish(core, op);
    }
}

static void part_written(struct core *core, struct op *part)
{
    COLUMBA_ASSERT(part->connection == 0); /* the whole is answered, not its parts */
    struct op *op = op_find(core, ((struct import_part *)part->request)->import);
    struct message_status status = part->status;
    op_end(core, part);
    if (op == NULL) {
        return;
    }
    if (status.error != COLUMBA_OK) {
        op->status = status;
    }
    if (status.error == COLUMBA_OK || status.outcome_unknown) {
        op->may_be_applied = true;
    }
    part_ends(core, op);
}

static void inbox_written(struct core *core, struct op *part)
{
    const struct import_part *state = part->request;
    const struct message_inbox_import_row *row = &state->row;
    struct op *op = op_find(core, state->import);
    if (op == NULL || part->status.error != COLUMBA_OK || id_is_zero(&row->marker)) {
        part_written(core, part);
        return;
    }
    op->may_be_applied = true;
    const struct cell cell = {.column = COLUMN_MEMBER_READ_UP_TO,
                              .value = slice_of(row->marker.bytes, ID_BYTES)};
    struct message_write write = {.packed =
                                      fragment_small(core, TABLE_MEMBER, &row->user, &cell, 1)};
    if (write.packed.size == 0) {
        part->status = (struct message_status){.error = ERR_NO_MEMORY};
        part_written(core, part);
        return;
    }
    struct partition partition = partition_conversation(&core->cluster, &row->conversation);
    write_start(core, part, &partition, &write, level_for_writing(core, op, &row->conversation),
                part_written);
}

static struct slice import_row_packed(struct core *core, const struct message_inbox_import_row *row)
{
    COLUMBA_ASSERT(message_id_is_valid(&row->last)); /* import_problem */
    static const uint8_t channel = INBOX_FLAG_CHANNEL;
    struct cell cells[3];
    unsigned count = 0;
    cells[count++] =
        (struct cell){.column = COLUMN_INBOX_LAST, .value = slice_of(row->last.bytes, ID_BYTES)};
    if (!id_is_zero(&row->marker)) {
        cells[count++] = (struct cell){.column = COLUMN_INBOX_MARKER,
                                       .value = slice_of(row->marker.bytes, ID_BYTES)};
    }
    if (row->is_channel) {
        /* Stamped by the message, so that an import run again changes nothing. */
        cells[count++] = (struct cell){.column = COLUMN_INBOX_FLAGS,
                                       .timestamp = hlc_of_unix_ms(message_id_unix_ms(&row->last)),
                                       .value = slice_of(&channel, 1)};
    }
    return fragment_small(core, TABLE_INBOX, &row->conversation, cells, count);
}

static struct op *part_begin(struct core *core, struct op *op,
                             const struct message_inbox_import_row *row)
{
    struct op *part = op_begin_coordinated(core);
    struct import_part *state = part == NULL ? NULL : op_allocate(part, sizeof(*state));
    if (state == NULL) {
        if (part != NULL) {
            op_end(core, part);
        }
        return NULL;
    }
    *state = (struct import_part){.import = op_reference(op), .row = *row};
    part->request = state;
    op_trace_inherit(part, op);
    return part;
}

static void part_start(struct core *core, struct op *op, const struct message_inbox_import_row *row)
{
    struct import *import = op->request;
    COLUMBA_ASSERT(import->parts_left > 1);
    struct slice packed = import_row_packed(core, row);
    struct op *part = packed.size == 0 ? NULL : part_begin(core, op, row);
    if (part == NULL) {
        core->counters.overloaded += op->status.error != ERR_OVERLOADED; /* once for a request */
        op->status = (struct message_status){.error = ERR_OVERLOADED};
        import->parts_left--;
        return;
    }
    struct message_write write = {.packed = packed};
    struct partition partition = partition_user(&core->cluster, &row->user);
    write_start(core, part, &partition, &write, level_for_writing(core, op, &row->user),
                inbox_written);
}

static void erasures_find(struct core *core, struct op *op)
{
    struct import *import = op->request;
    if (!erasure_lookup_run(core, op, &import->erasures, erasures_find)) {
        return;
    }
    /* One more than the parts, so that none of them ends it before all have begun. */
    import->parts_left = 1;
    for (uint32_t i = 0; i < import->row_count; i++) {
        const struct message_inbox_import_row *row = &import->rows[i];
        if (!erasure_lookup_has(&import->erasures, row->user) &&
            !erasure_lookup_has(&import->erasures, row->conversation)) {
            import->parts_left++;
            part_start(core, op, row);
        }
    }
    part_ends(core, op);
}

/* False: no memory. */
static bool rows_keep(struct op *op, const struct message_inbox_import *request)
{
    struct import *import = op->request;
    import->row_count = request->row_count;
    import->rows = op_allocate(op, request->row_count * sizeof(*import->rows));
    if (import->rows == NULL ||
        !erasure_lookup_init(op, &import->erasures, id_keyspace(&request->rows[0].user),
                             2 * (size_t)request->row_count)) {
        return false;
    }
    for (uint32_t i = 0; i < request->row_count; i++) {
        import->rows[i] = request->rows[i];
        erasure_lookup_add(&import->erasures, request->rows[i].user, ERASE_USER);
        erasure_lookup_add(&import->erasures, request->rows[i].conversation, ERASE_CONVERSATION);
    }
    return true;
}

static const char *import_problem(const struct core *core,
                                  const struct message_inbox_import *request)
{
    if (request->row_count == 0 || request->row_count > WRITE_MAX_ROWS) {
        return "a request must have 1 to 1,000 inbox rows";
    }
    for (uint32_t i = 0; i < request->row_count; i++) {
        const struct message_inbox_import_row *row = &request->rows[i];
        if (!message_id_is_valid(&row->last) || request_id_is_ahead(core, &row->last) ||
            (!id_is_zero(&row->marker) &&
             (!message_id_is_valid(&row->marker) || request_id_is_ahead(core, &row->marker)))) {
            return "an inbox row's newest message or read position is not a message id from the "
                   "past";
        }
    }
    return NULL;
}

void request_inbox_import(struct core *core, const struct event *event)
{
    const struct message_inbox_import *request = &event->request.message->inbox_import;
    const char *problem = import_problem(core, request);
    if (problem != NULL) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct import));
    if (op == NULL) {
        return;
    }
    if (!rows_keep(op, request)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    erasures_find(core, op);
}
