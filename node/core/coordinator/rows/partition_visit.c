#include "node/core/coordinator/rows/partition_visit.h"

#include "base/assert.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/partition_row.h"
#include "node/store/row/purge.h"
#include "node/store/row/truncation.h"
#include "proto/device_keys.h"
#include "proto/report.h"

/* Each stays in the visit's arena. */
#define PAGES_MAX 4U
/* The first row is usually a live one. */
#define FIRST_FIND_ROWS 8U
/* A write also has the PARTITION row. */
#define PAGE_ROWS (WRITE_MAX_ROWS - 1U)
/* A packed deletion with its key, table and lengths. */
#define DELETION_BYTES (KEY_CLUSTERING_MAX_BYTES + TRUNCATION_ROW_BYTES + 8U)

struct visit {
    struct part part;
    /* These two lie in the walk's arena, and are used only while the walk is there. */
    const struct visit_order *order;
    struct visit_result *result;
    uint32_t pages;
    /* The current page. */
    struct slice packed;
    struct slice last;
    uint32_t row_count;
    bool more;
    uint64_t rows; /* these two: of its live rows */
    uint64_t bytes;
    uint64_t later_rows; /* of those, how many the deletions leave */
};

static void page_request(struct core *core, struct op *op);

static bool order_clears(const struct visit_order *order)
{
    return order->purpose == VISIT_TRUNCATES || order->purpose == VISIT_DROPS;
}

static struct partition visited_partition(const struct core *core, const struct visit *visit)
{
    return partition_of(&core->cluster, PARTITION_WIDE, &visit->result->entry.id);
}

static void visit_fail(struct core *core, struct op *op, enum columba_error error)
{
    const struct visit *visit = op->request;
    visit->result->status = (struct message_status){.error = error};
    part_end(core, op);
}

static void visit_complete(struct core *core, struct op *op)
{
    const struct visit *visit = op->request;
    visit->result->entry.is_complete = true;
    part_end(core, op);
}

/* Returns the walk. NULL: the walk is gone or the last stage has failed, and the visit has ended.
 */
static struct op *visit_resume(struct core *core, struct op *op)
{
    const struct visit *visit = op->request;
    struct op *walk = part_whole(core, op);
    if (walk != NULL && op->status.error == COLUMBA_OK) {
        return walk;
    }
    if (walk != NULL) {
        visit->result->status = op->status;
        visit->result->status.text = slice_of(NULL, 0);
    }
    part_end(core, op);
    return NULL;
}

static void page_done(struct core *core, struct op *op)
{
    const struct visit *visit = op->request;
    struct op *walk = visit_resume(core, op);
    if (walk == NULL) {
        return;
    }
    struct visit_result *result = visit->result;
    result->entry.rows += visit->rows - visit->later_rows;
    result->entry.bytes += visit->bytes;
    result->is_shown = result->is_shown || visit->rows > 0;
    if (!visit->more || (visit->order->purpose == VISIT_FINDS && visit->rows > 0)) {
        visit_complete(core, op);
    } else if (!op_keep(walk, visit->last, &result->after)) {
        visit_fail(core, op, ERR_NO_MEMORY);
    } else if (visit->pages == PAGES_MAX || core->now_ms > visit->order->due_ms) {
        part_end(core, op);
    } else {
        page_request(core, op);
    }
}

/* ---- deleting ---- */

/* Without memory to tell, the row counts as staying. */
static bool row_outlasts(struct core *core, struct slice row, struct slice deletion)
{
    const struct slice versions[] = {row, deletion};
    struct slice merged;
    return row_merge(TABLE_WIDE, versions, 2, &core->effects.arena, &merged) != COLUMBA_OK ||
           row_has_live_column(merged, clock_message_ms(core));
}

/* A partition that was first written after the truncation has no older cells, and its GREATEST
 * cells have no timestamp that would show that.
 *
 * A row that has a generation gets a new one, even if it is empty. The old one may have dropped the
 * cells of a put that ran beside its truncation, and would accept a late copy of that put. */
static void deletions_write(struct core *core, struct visit *visit,
                            const struct partition_row *stored, struct writer *out)
{
    const uint64_t stamp = visit->order->stamp;
    struct packed_reader reader;
    struct packed_row row;
    uint8_t buffer[TRUNCATION_ROW_BYTES];
    packed_reader_init(&reader, visit->packed);
    while (packed_reader_next(&reader, &row)) {
        const bool may_have_older = stored->since <= stamp;
        const uint64_t generation = truncation_generation(row.row);
        const bool renews = may_have_older && generation != 0 && generation < stamp;
        if (row_has_live_column(row.row, clock_message_ms(core))) {
            const bool begins_generation =
                renews || (may_have_older && truncation_needs_generation(row.row));
            const struct slice deletion = truncation_mutation(stamp, begins_generation, buffer);
            if (row_outlasts(core, row.row, deletion)) {
                visit->result->entry.has_later_rows = true;
                visit->later_rows++;
            }
            row.row = deletion;
            packed_row_write(out, &row);
        } else if (renews) {
            row.row = truncation_renewal(row.row, stamp, buffer);
            packed_row_write(out, &row);
        }
    }
}

static void completion_write(const struct visit *visit, struct writer *out)
{
    const struct visit_result *result = visit->result;
    const bool had_rows = result->is_shown || visit->rows > 0 || result->after.size > 0;
    const struct partition_row cleared = {.cleared = visit->order->stamp,
                                          .is_kept =
                                              visit->order->purpose == VISIT_TRUNCATES && had_rows};
    uint8_t buffer[PARTITION_ROW_HEAD_BYTES];
    packed_row_write(out, &(struct packed_row){.table = TABLE_PARTITION,
                                               .row = partition_row_encode(&cleared, buffer)});
}

static void page_clear(struct core *core, struct op *op, const struct partition_row *stored)
{
    struct visit *visit = op->request;
    if (stored->cleared >= visit->order->stamp) {
        visit_complete(core, op);
        return;
    }
    const size_t size = ((size_t)visit->row_count + 1) * DELETION_BYTES;
    uint8_t *buffer = effects_allocate(&core->effects, size);
    if (buffer == NULL) {
        visit_fail(core, op, ERR_NO_MEMORY);
        return;
    }
    struct writer packed = writer_of(buffer, size);
    deletions_write(core, visit, stored, &packed);
    if (!visit->more) {
        completion_write(visit, &packed);
    }
    COLUMBA_ASSERT(!packed.failed);
    const struct message_write write = {.packed = writer_done(&packed)};
    const struct partition partition = visited_partition(core, visit);
    if (write.packed.size == 0) {
        page_done(core, op);
    } else {
        write_start(core, op, &partition, &write, visit->order->level, page_done);
    }
}

/* ---- reading ---- */

struct slice partition_first_column(struct slice row)
{
    struct row_reader cells;
    struct cell cell;
    const bool is_row = row_reader_init(&cells, row);
    while (is_row && row_reader_next(&cells, &cell)) {
        if (cell.subkey.size > 0) {
            return cell.column == COLUMN_WIDE_ELEMENT
                       ? slice_of(cell.subkey.data + 1, cell.subkey.data[0])
                       : cell.subkey;
        }
    }
    return slice_of(NULL, 0);
}

static bool page_is_of_device_keys(struct slice packed)
{
    struct packed_reader rows;
    struct packed_row row;
    packed_reader_init(&rows, packed);
    while (packed_reader_next(&rows, &row)) {
        const struct slice name = partition_first_column(row.row);
        if (name.size > 0) {
            return device_keys_resembles(row.clustering, name);
        }
    }
    return false;
}

static bool visit_is_wanted(const struct visit *visit, struct slice row)
{
    const struct visit_order *order = visit->order;
    const bool has_name = partition_row_decode(row).name.size > 0;
    if (order->selection == PARTITIONS_UNNAMED) {
        return !has_name && !page_is_of_device_keys(visit->packed);
    }
    return has_name &&
           partition_row_is_of(row, order->tables) == (order->selection == PARTITIONS_OF_TABLE);
}

static void name_received(struct core *core, struct op *op)
{
    const struct visit *visit = op->request;
    struct op *walk = visit_resume(core, op);
    if (walk == NULL) {
        return;
    }
    const struct slice row = read_first_row(op);
    const struct partition_row stored = partition_row_decode(row);
    struct visit_result *result = visit->result;
    if (!visit_is_wanted(visit, row)) {
        visit_complete(core, op);
        return;
    }
    if (!op_keep(walk, stored.name, &result->entry.name)) {
        visit_fail(core, op, ERR_NO_MEMORY);
        return;
    }
    result->is_shown = result->is_shown || stored.is_kept;
    if (order_clears(visit->order)) {
        page_clear(core, op, &stored);
    } else {
        page_done(core, op);
    }
}

static void page_measure(const struct core *core, struct visit *visit)
{
    struct packed_reader reader;
    struct packed_row row;
    visit->rows = 0;
    visit->bytes = 0;
    visit->later_rows = 0;
    packed_reader_init(&reader, visit->packed);
    while (packed_reader_next(&reader, &row)) {
        visit->last = row.clustering;
        if (row_has_live_column(row.row, clock_message_ms(core))) {
            visit->rows++;
            visit->bytes += row.clustering.size + row.row.size;
        }
    }
}

static void page_received(struct core *core, struct op *op)
{
    struct visit *visit = op->request;
    if (visit_resume(core, op) == NULL) {
        return;
    }
    if (!op_keep(op, op->read->packed, &visit->packed)) {
        visit_fail(core, op, ERR_NO_MEMORY);
        return;
    }
    visit->row_count = op->read->row_count;
    visit->more = op->read->more;
    COLUMBA_ASSERT(!visit->more || visit->row_count > 0); /* a page ends behind a row */
    page_measure(core, visit);
    const struct message_read query = {
        .table = TABLE_PARTITION, .limit_rows = 1, .limit_bytes = WIDE_PAGE_MAX_BYTES};
    const struct partition partition = visited_partition(core, visit);
    read_start(core, op, &partition, &query, visit->order->level, name_received);
}

static void page_request(struct core *core, struct op *op)
{
    struct visit *visit = op->request;
    const struct slice after = visit->result->after;
    uint8_t begin[KEY_CLUSTERING_MAX_BYTES] = {0};
    COLUMBA_ASSERT(after.size < sizeof(begin));
    if (after.size > 0) {
        memcpy(begin, after.data, after.size);
    }
    const bool is_glance = visit->order->purpose == VISIT_FINDS && after.size == 0;
    const struct message_read query = {.table = TABLE_WIDE,
                                       .begin = slice_of(begin, after.size + (after.size > 0)),
                                       .limit_rows = is_glance ? FIRST_FIND_ROWS : PAGE_ROWS,
                                       .limit_bytes = WIDE_PAGE_MAX_BYTES};
    const struct partition partition = visited_partition(core, visit);
    visit->pages++;
    read_start(core, op, &partition, &query, visit->order->level, page_received);
}

bool partition_is_reserved(const struct id *partition)
{
    const struct id reports = report_partition(id_keyspace(partition));
    const struct id index = report_index_partition(id_keyspace(partition));
    return sharing_may_read(partition) || id_equal(partition, &reports) ||
           id_equal(partition, &index);
}

void partition_visit_begin(struct core *core, struct op *walk, struct parts *parts,
                           const struct visit_order *order, struct visit_result *result)
{
    if (partition_is_reserved(&result->entry.id)) {
        result->entry.is_complete = true;
        return;
    }
    struct op *op = part_begin(core, walk, parts, 0, sizeof(struct visit));
    if (op == NULL) {
        result->status.error = ERR_OVERLOADED;
        return;
    }
    struct visit *visit = op->request;
    visit->order = order;
    visit->result = result;
    page_request(core, op);
}
