#include "node/core/coordinator/rows/range_cover.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read_rows.h"
#include "node/core/coordinator/rows/wide_store.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/loss.h"

static void range_end(struct core *core, struct op *op)
{
    const struct range_cover *range = op->request;
    op->request = range->request;
    range->done(core, op);
}

static void range_fail(struct core *core, struct op *op, struct message_status status)
{
    op->status = status;
    range_end(core, op);
}

static struct partition partition_find(const struct core *core, const struct range_cover *range)
{
    return partition_of(&core->cluster, PARTITION_WIDE, &range->partition);
}

/* Where the rows that were not read begin. */
static struct slice unread_begin(const struct range_cover *range)
{
    return range->last.size == 0 ? range->cover.from : slice_of(range->place, range->last.size + 1);
}

/* ---- writing ---- */

static void cover_written(struct core *core, struct op *op)
{
    struct range_cover *range = op->request;
    op->may_be_applied |= op->status.error == COLUMBA_OK || op->status.outcome_unknown;
    if (op->status.error == ERR_TOO_LARGE ||
        (op->status.error == ERR_OUTCOME_UNKNOWN && op->write->verdict == ERR_TOO_LARGE)) {
        range->outcome = COVER_INSUFFICIENT;
        op->status = (struct message_status){};
    }
    range_end(core, op);
}

static void cover_write(struct core *core, struct op *op)
{
    struct range_cover *range = op->request;
    struct cover cover = range->cover;
    cover.begins_generation = range->outcome != COVER_INSUFFICIENT;
    cover.to = range->outcome == COVER_PARTIAL ? unread_begin(range) : cover.to;
    uint8_t row[COVER_ROW_BYTES];
    const struct packed_row packed = {.table = TABLE_COVER, .row = cover_encode(&cover, row)};
    uint8_t *buffer = op_allocate(op, packed_row_size(&packed));
    if (buffer == nullptr) {
        range_fail(core, op, (struct message_status){.error = ERR_NO_MEMORY});
        return;
    }
    struct writer writer = writer_of(buffer, packed_row_size(&packed));
    packed_row_write(&writer, &packed);
    const struct partition partition = partition_find(core, range);
    write_start(core, op, &partition, &(struct message_write){.packed = writer_done(&writer)},
                level_for_writing(core, op, &range->partition), cover_written);
}

/* ---- reading ---- */

/* Spares each further page of a deletion row by row the reading of all that follow. */
static bool cover_is_needless(struct core *core, const struct range_cover *range,
                              struct slice covers)
{
    uint8_t row[COVER_ROW_BYTES];
    struct cover cover = range->cover;
    cover.begins_generation = true;
    if (covers_include(covers, &cover)) {
        return false;
    }
    struct cover later = range->cover;
    later.stamp++;
    const bool has_own = covers_include(covers, &range->cover) && !covers_include(covers, &later);
    return has_own || row_growth_judge(TABLE_COVER, covers, cover_encode(&cover, row),
                                       COVERS_MAX_BYTES, &core->effects.arena) == ERR_TOO_LARGE;
}

static void rows_judge(const struct core *core, struct range_cover *range, struct slice packed)
{
    uint8_t buffer[TRUNCATION_ROW_BYTES];
    const struct slice deletion = truncation_mutation(range->cover.stamp, true, buffer);
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        const uint64_t later = truncation_overreach(row.row, deletion);
        const uint64_t newer = row_loss_stamp(row.row, deletion, clock_message_ms(core));
        range->newer_stamp = MAX(range->newer_stamp, MAX(later, newer));
        range->outcome = later != 0 ? COVER_INSUFFICIENT : range->outcome;
    }
}

static void page_take(struct core *core, struct range_cover *range,
                      const struct coordinated_read *read)
{
    range->is_needless = cover_is_needless(core, range, read->covers);
    rows_judge(core, range, read->packed);
    read_rows_tell_dead(core, read, core->config.dead_run_min);
    range->has_more = read->more && !read_rows_are_earlier(read, range->cover.stamp);
    if (range->has_more) {
        const struct slice last = read_rows_next(read);
        memcpy(range->place, last.data, last.size);
        range->place[last.size] = 0;
        range->last = slice_of(range->place, last.size);
        range->has_more =
            range->cover.to.size == 0 || slice_compare(unread_begin(range), range->cover.to) < 0;
    }
}

static void page_received(struct core *core, struct op *part)
{
    struct op *op = part_whole(core, part);
    if (op != nullptr) {
        struct range_cover *range = op->request;
        range->status = part->status;
        range->status.text = slice_of(nullptr, 0);
        if (part->status.error == COLUMBA_OK) {
            page_take(core, range, part->read);
        }
    }
    part_end(core, part);
}

static void page_judged(struct core *core, struct op *op);

/* Each page has an operation of its own, whose memory goes with it. */
static void page_request(struct core *core, struct op *op, uint32_t rows)
{
    struct range_cover *range = op->request;
    const struct partition partition = partition_find(core, range);
    const struct message_read query = {.table = TABLE_WIDE,
                                       .begin = unread_begin(range),
                                       .end = range->cover.to,
                                       .limit_rows = rows,
                                       .limit_bytes = WIDE_PAGE_MAX_BYTES};
    range->status = (struct message_status){.error = ERR_OVERLOADED};
    parts_begin(&range->parts, page_judged);
    struct op *part = part_begin(core, op, &range->parts, 0, sizeof(struct part));
    core->counters.overloaded += part == nullptr;
    if (part != nullptr) {
        read_rows_start(core, part, &partition, query,
                        level_for_reading(core, op, &range->partition), page_received);
    }
    parts_wait(core, op, &range->parts);
}

static void page_judged(struct core *core, struct op *op)
{
    struct range_cover *range = op->request;
    op->status = range->status;
    if (op->status.error != COLUMBA_OK || range->is_needless) {
        range->outcome = COVER_INSUFFICIENT;
        range_end(core, op);
    } else if (range->has_more && core->now_ms < range->due_ms) {
        page_request(core, op, PAGE_MAX_ROWS);
    } else if (range->reports_loss && range->newer_stamp != 0) {
        range_fail(core, op, wide_loss_status(core, range->newer_stamp));
    } else {
        const bool is_partial = range->has_more && range->outcome == COVER_WHOLE;
        range->outcome = is_partial ? COVER_PARTIAL : range->outcome;
        cover_write(core, op);
    }
}

void range_cover_start(struct core *core, struct op *op, struct range_cover *range)
{
    COLUMBA_ASSERT(range->done != nullptr && !range->cover.begins_generation);
    range->request = op->request;
    range->due_ms = core->now_ms + core->config.write_timeout_ms;
    op->request = range;
    page_request(core, op, 1);
}
