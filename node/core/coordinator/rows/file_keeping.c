#include "node/core/coordinator/rows/file_keeping.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/rows/file_hold.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/purge.h"
#include "proto/report.h"

/* More than a file on the nodes has. Its declared size is only the sender's word. */
#define CHUNKS_MAX 264U
/* Each has an operation of its own, so a report takes about 2 MiB of memory. */
#define CHUNKS_AT_ONCE 8U
/* Beyond the report's end, so that a file that many report is rewritten only once a day. */
#define SLACK_MS (UINT64_C(24) * 3600 * 1000)

struct kept_chunk {
    struct part part;
    struct file_row place;
};

static void place_read(struct core *core, struct op *op, uint16_t keyspace,
                       const struct file_row *place, op_next *next)
{
    uint8_t end[sizeof(place->key) + 1] = {0};
    memcpy(end, place->key, place->key_bytes);
    const struct message_read query = {.table = TABLE_WIDE,
                                       .begin = slice_of(end, place->key_bytes),
                                       .end = slice_of(end, place->key_bytes + 1),
                                       .limit_rows = 1,
                                       .limit_bytes = WIDE_PAGE_MAX_BYTES};
    const struct partition partition = file_row_partition(core, keyspace, place);
    read_start(core, op, &partition, &query, level_reads(core, &partition.id), next);
}

/* An empty `row` stands for a lack of memory. */
static void place_write(struct core *core, struct op *op, uint16_t keyspace,
                        const struct file_row *place, struct slice row, op_next *next)
{
    const struct slice key = slice_of(place->key, place->key_bytes);
    const struct message_write write = {
        .packed = row.size == 0 ? row : wide_row_pack(key, row, &op->arena)};
    if (write.packed.size == 0) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        next(core, op);
        return;
    }
    const struct partition partition = file_row_partition(core, keyspace, place);
    write_start(core, op, &partition, &write, level_for_writing(core, op, &partition.id), next);
}

/* ---- one chunk ---- */

static void chunk_end(struct core *core, struct op *part)
{
    const struct op *op = part_whole(core, part);
    if (op != NULL && part->status.error != COLUMBA_OK) {
        struct file_keeping *keeping = op->request;
        keeping->error = part->status.error;
    }
    part_end(core, part);
}

/* A timestamp moves by only one, so that a concurrent removal of the file still wins. */
static void cells_extend(struct row_writer *out, struct slice row, uint64_t now_ms)
{
    struct row_reader reader;
    struct cell cell;
    (void)row_reader_init(&reader, row);
    while (row_reader_next(&reader, &cell)) {
        if (cell.expires_at_ms > now_ms && cell.expires_at_ms < now_ms + REPORT_TTL_MS) {
            cell.expires_at_ms = now_ms + REPORT_TTL_MS + SLACK_MS;
            cell.timestamp =
                cell.column == COLUMN_WIDE_FIRST ? cell.timestamp - 1 : cell.timestamp + 1;
            row_writer_cell(out, &cell);
        }
    }
    COLUMBA_ASSERT(!out->writer.failed);
}

static void on_chunk_read(struct core *core, struct op *part)
{
    const struct kept_chunk *chunk = part->request;
    const struct op *op = part_whole(core, part);
    if (op == NULL || part->status.error != COLUMBA_OK) {
        chunk_end(core, part);
        return;
    }
    struct file_keeping *keeping = op->request;
    const struct slice row = read_first_row(part);
    if (!row_has_live_column(row, clock_message_ms(core))) {
        keeping->is_at_end = true;
        chunk_end(core, part);
        return;
    }
    uint8_t *bytes = op_allocate(part, row.size);
    if (bytes == NULL) {
        part->status.error = ERR_NO_MEMORY;
        chunk_end(core, part);
        return;
    }
    struct row_writer extended;
    row_writer_init(&extended, bytes, row.size);
    cells_extend(&extended, row, clock_message_ms(core));
    if (extended.cells == 0) {
        chunk_end(core, part);
    } else {
        place_write(core, part, keeping->keyspace, &chunk->place, row_writer_done(&extended),
                    chunk_end);
    }
}

/* False: there is no free operation. */
static bool chunk_begin(struct core *core, struct op *op)
{
    struct file_keeping *keeping = op->request;
    struct op *part = part_begin(core, op, &keeping->parts, 0, sizeof(struct kept_chunk));
    if (part == NULL) {
        return false;
    }
    struct kept_chunk *chunk = part->request;
    part->consistency = op->consistency;
    chunk->place =
        file_chunk_row(keeping->file->owner, &keeping->file->key.file, keeping->next_chunk);
    keeping->next_chunk++;
    place_read(core, part, keeping->keyspace, &chunk->place, on_chunk_read);
    return true;
}

/* ---- the file ---- */

/* Its value is empty until it is complete. */
static void hold_write(struct core *core, struct op *op, const char *value, op_next *next)
{
    const struct file_keeping *keeping = op->request;
    const struct file_row place = file_hold_row(&keeping->file->key, &keeping->report);
    const struct wide_column column = {.kind = WIDE_LAST,
                                       .expires_ms = REPORT_TTL_MS,
                                       .name = slice_of_text("stored"),
                                       .value = slice_of_text(value)};
    const uint64_t stamp = hlc_next(&core->hlc, core->unix_ms);
    place_write(core, op, keeping->keyspace, &place, wide_row_of_column(&column, stamp, &op->arena),
                next);
}

static bool hold_is_complete(struct slice row)
{
    struct cell cell;
    return row_find(row, COLUMN_WIDE_LAST, &cell) && cell.value.size > 1; /* its wide_mark */
}

static void chunks_continue(struct core *core, struct op *op)
{
    struct file_keeping *keeping = op->request;
    if (keeping->error != COLUMBA_OK) {
        op->status = (struct message_status){.error = keeping->error};
    }
    if (op->status.error != COLUMBA_OK) {
        keeping->done(core, op);
        return;
    }
    if (keeping->is_at_end || keeping->next_chunk >= CHUNKS_MAX) {
        hold_write(core, op, "complete", keeping->done);
        return;
    }
    parts_begin(&keeping->parts, chunks_continue);
    uint32_t begun = 0;
    while (begun < CHUNKS_AT_ONCE && chunk_begin(core, op)) {
        begun++;
    }
    if (begun == 0) {
        keeping->error = ERR_OVERLOADED;
    }
    parts_wait(core, op, &keeping->parts);
}

static void on_hold_read(struct core *core, struct op *op)
{
    const struct file_keeping *keeping = op->request;
    if (op->status.error != COLUMBA_OK || hold_is_complete(read_first_row(op))) {
        keeping->done(core, op);
    } else if (keeping->file->is_on_nodes) {
        hold_write(core, op, "", chunks_continue);
    } else {
        hold_write(core, op, "complete", keeping->done); /* objects have no TTL */
    }
}

void file_keeping_begin(struct core *core, struct op *op)
{
    const struct file_keeping *keeping = op->request;
    COLUMBA_ASSERT(!id_is_zero(&keeping->report) && keeping->next_chunk == 0);
    const struct file_row place = file_hold_row(&keeping->file->key, &keeping->report);
    place_read(core, op, keeping->keyspace, &place, on_hold_read);
}
