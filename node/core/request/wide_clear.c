/*
 * WIDE_CLEAR: the rows of a range are removed, with one write where that is possible
 * (coordinator/rows/range_cover.h).
 *
 * Otherwise as many are removed as one page has, and the answer says where to go on. They are read
 * at the level for reading, so each that was acknowledged before is found, and removed by one write
 * with the stamp of the request: what is put meanwhile is stamped later, and stays. Columba's own
 * rows always go this way, because holds on files and erasure judge them one by one.
 */
#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/rows/file_hold.h"
#include "node/core/coordinator/rows/partition_visit.h"
#include "node/core/coordinator/rows/range_cover.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/coordinator/rows/wide_store.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/request/begin.h"
#include "node/core/request/shared.h"
#include "node/core/request/table.h"
#include "node/core/request/wide.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/loss.h"
#include "node/store/row/purge.h"
#include "node/store/row/row.h"
#include "node/store/row/truncation.h"
#include "proto/wide.h"

/* A removal: its row, key, table and lengths. */
#define REMOVAL_BYTES (KEY_CLUSTERING_MAX_BYTES + TRUNCATION_ROW_BYTES + 8u)

struct clearing {
    struct guarded_write write; /* first, for guarded_write_start */
    struct partition partition;
    struct slice from;
    struct slice to;
    uint64_t stamp;
    bool reports_loss;
    uint64_t newer_stamp;          /* the highest that outlives the removals */
    struct message_wide_page page; /* how far it has got */
    struct range_cover range;
};

static void clearing_answer(struct core *core, struct op *op)
{
    const struct clearing *clearing = op->request;
    struct message *message = effects_message(&core->effects, MESSAGE_WIDE_PAGE);
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (message == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    message->wide_page = clearing->page;
    op_reply(core, op, message);
    op_end(core, op);
}

/* The FIRST and GREATEST cells of a row that was written after the request may be newer, and stay.
 */
static struct slice removal_make(const struct core *core, struct clearing *clearing,
                                 struct slice stored, uint8_t buffer[TRUNCATION_ROW_BYTES])
{
    const struct slice removal = truncation_mutation(clearing->stamp, true, buffer);
    const uint64_t later = truncation_overreach(stored, removal);
    const uint64_t newer =
        later != 0 ? later : row_loss_stamp(stored, removal, clock_message_ms(core));
    clearing->newer_stamp = newer > clearing->newer_stamp ? newer : clearing->newer_stamp;
    return later != 0 ? truncation_mutation(clearing->stamp, false, buffer) : removal;
}

/* Removals of all rows that were read. False: no memory. */
static bool removals_make(struct core *core, struct op *op, struct slice *out_packed)
{
    struct clearing *clearing = op->request;
    COLUMBA_ASSERT(clearing->stamp >= 2); /* request_wide_clear */
    const struct coordinated_read *read = op->read;
    size_t room = read->row_count * (size_t)REMOVAL_BYTES + 1;
    uint8_t *bytes = op_allocate(op, room);
    uint8_t buffer[TRUNCATION_ROW_BYTES];
    struct packed_reader reader;
    struct packed_row packed;
    if (bytes == NULL) {
        return false;
    }
    struct writer writer = writer_of(bytes, room);
    packed_reader_init(&reader, read->packed);
    while (packed_reader_next(&reader, &packed)) {
        if (row_has_live_column(packed.row, clock_message_ms(core))) {
            packed.row = removal_make(core, clearing, packed.row, buffer);
            packed_row_write(&writer, &packed);
        }
    }
    COLUMBA_ASSERT(!writer.failed);
    *out_packed = writer_done(&writer);
    return true;
}

/* The key of the last row that was read, for who goes on. */
static bool place_keep(struct op *op, struct clearing *clearing)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    const struct slice last = packed_last_key(op->read->packed);
    clearing->page.more = op->read->more;
    COLUMBA_ASSERT(!op->read->more || last.size > 0);
    return !op->read->more || op_keep(op, last, &clearing->page.next);
}

static void removals_written(struct core *core, struct op *op)
{
    op->may_be_applied |= op->status.error == COLUMBA_OK; /* its answer may find no memory */
    clearing_answer(core, op);
}

static void rows_read(struct core *core, struct op *op)
{
    struct clearing *clearing = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (!place_keep(op, clearing) || !removals_make(core, op, &clearing->write.packed)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    if (clearing->reports_loss && clearing->newer_stamp != 0) {
        op->status = wide_loss_status(core, clearing->newer_stamp);
        op_finish(core, op);
        return;
    }
    if (clearing->write.packed.size == 0) {
        clearing_answer(core, op);
        return;
    }
    guarded_write_start(core, op);
}

static void page_request(struct core *core, struct op *op)
{
    const struct clearing *clearing = op->request;
    const struct message_read query = {.table = TABLE_WIDE,
                                       .begin = clearing->from,
                                       .end = clearing->to,
                                       .limit_rows = WRITE_MAX_ROWS,
                                       .limit_bytes = WIDE_PAGE_MAX_BYTES};
    read_start(core, op, &clearing->partition, &query,
               level_for_reading(core, op, &clearing->partition.id), rows_read);
}

static void range_covered(struct core *core, struct op *op)
{
    struct clearing *clearing = op->request;
    if (op->status.error == COLUMBA_OK && clearing->range.outcome == COVER_INSUFFICIENT) {
        page_request(core, op);
        return;
    }
    if (clearing->range.outcome == COVER_PARTIAL) {
        clearing->page = (struct message_wide_page){.more = true, .next = clearing->range.last};
    }
    clearing_answer(core, op);
}

static void writer_admitted(struct core *core, struct op *op)
{
    struct clearing *clearing = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (core->format < COVERS_SINCE || !id_is_zero(&clearing->write.user) ||
               partition_is_reserved(&clearing->partition.id)) {
        page_request(core, op);
    } else {
        clearing->range = (struct range_cover){
            .partition = clearing->partition.id,
            .cover = {.from = clearing->from, .to = clearing->to, .stamp = clearing->stamp},
            .reports_loss = clearing->reports_loss,
            .done = range_covered};
        range_cover_start(core, op, &clearing->range);
    }
}

void request_wide_clear(struct core *core, const struct event *event)
{
    const struct message_wide_clear *request = &event->request.message->wide_clear;
    const char *problem = wide_range_problem(request->from, request->to);
    if (problem != NULL || request->stamp < 2) {
        request_reject(core, event, ERR_INVALID,
                       problem != NULL ? problem : "a removal needs a timestamp");
        return;
    }
    if (wide_stamp_refuse(core, event, request->stamp)) {
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct clearing));
    if (op == NULL) {
        return;
    }
    struct clearing *clearing = op->request;
    clearing->partition = partition_of(&core->cluster, PARTITION_WIDE, &request->partition);
    clearing->write = (struct guarded_write){
        .user = event->request.user, .partition = request->partition, .done = removals_written};
    clearing->stamp = request->stamp;
    clearing->reports_loss = request->reports_loss;
    op->reserve = (uint8_t)wide_removal_reserve(event);
    if (!op_keep(op, request->from, &clearing->from) || !op_keep(op, request->to, &clearing->to)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    const struct sharing_place place = {
        .kind = ID_WIDE, .id = request->partition, .name = request->name};
    shared_write_admit(core, op, event, &place, writer_admitted);
}
