#include "node/core/coordinator/crowd/recount.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"
#include "node/store/row/erased.h"
#include "node/store/row/key.h"
#include "proto/tally.h"

/* Longer than any clustering of the two tables. */
#define BOUND_BYTES (sizeof(struct crowd_key) + 1u)

struct recount {
    struct coordinated_write *write;
    op_next *next;
    struct id conversation;
    struct crowd_key key;
    struct row_reader inline_cells; /* of the message's row, in step with the MARK rows */
    struct row_writer removals;     /* of those that a MARK row has replaced */
    uint8_t table;                  /* that is being summed */
    struct {
        uint64_t version_high;
        uint64_t version_low;
        struct tally tally;
    } sum;
};

static void recount_end(struct core *core, struct op *op)
{
    const struct recount *recount = op->recount;
    op->write = recount->write;
    recount->next(core, op);
}

static void version_add(struct recount *recount, uint64_t high, uint64_t low)
{
    recount->sum.version_low += low;
    recount->sum.version_high += high + (recount->sum.version_low < low ? 1 : 0);
}

static void mark_add(struct recount *recount, struct slice user, const struct cell *mark)
{
    struct cell cell;
    const bool is_inline = crowd_inline_find(&recount->inline_cells, user, &cell);
    version_add(recount, 0, mark->timestamp);
    if (is_inline && crowd_inline_wins(&cell, mark)) {
        version_add(recount, 0, 1); /* to replace a count that did not know */
        return;
    }
    tally_add_mark(&recount->sum.tally, mark->value);
    /* The write of the caller's own row has removed that user's cell. */
    const bool is_own = slice_equal(user, slice_of(recount->key.user.bytes, ID_BYTES));
    if (is_inline && cell.value.size > 0 && !is_own) {
        cell.value = slice_of(NULL, 0);
        cell.timestamp = mark->timestamp;
        row_writer_cell(&recount->removals, &cell);
    }
}

static void row_add(struct recount *recount, const struct packed_row *row)
{
    struct cell cell;
    COLUMBA_ASSERT(row->table == recount->table);
    if (row_is_erased(row->row)) {
        version_add(recount, 1, 0); /* more than the timestamp that it had */
    } else if (row_find(row->row, COLUMN_TALLY_TOTALS, &cell)) {
        tally_add_encoded(&recount->sum.tally, crowd_tally_of(&cell));
        version_add(recount, bytes_get_u64_be(cell.value.data),
                    bytes_get_u64_be(cell.value.data + sizeof(uint64_t)));
    } else if (row_find(row->row, COLUMN_MARK_REACTION, &cell)) {
        mark_add(recount, slice_of(row->clustering.data + ID_BYTES, ID_BYTES), &cell);
    }
}

/* What the clusterings of the rows to be summed begin with. */
static struct slice prefix_of(const struct recount *recount)
{
    return slice_of(&recount->key, recount->table == TABLE_MARK ? ID_BYTES + 1 : ID_BYTES);
}

static void page_ask(struct core *core, struct op *op, struct slice after);

static void sum_written(struct core *core, struct op *op)
{
    struct recount *recount = op->recount;
    if (op->status.error != COLUMBA_OK || recount->table == TABLE_TALLY) {
        recount_end(core, op);
        return;
    }
    recount->table = TABLE_TALLY;
    memset(&recount->sum, 0, sizeof(recount->sum));
    page_ask(core, op, prefix_of(recount));
}

static void sum_write(struct core *core, struct op *op)
{
    struct recount *recount = op->recount;
    uint8_t value_bytes[TOTALS_MAX_BYTES];
    uint8_t message[ID_BYTES];
    uint8_t *bytes = op_allocate(op, CROWD_ROW_BYTES);
    if (bytes == NULL) {
        op->status.error = ERR_NO_MEMORY;
        recount_end(core, op);
        return;
    }
    struct writer value = writer_of(value_bytes, sizeof(value_bytes));
    writer_u64(&value, recount->sum.version_high);
    writer_u64(&value, recount->sum.version_low);
    tally_encode(&recount->sum.tally, &value);
    COLUMBA_ASSERT(!value.failed);
    const struct cell cell = {.column = COLUMN_TALLY_TOTALS, .value = writer_done(&value)};
    struct writer packed = writer_of(bytes, CROWD_ROW_BYTES);
    if (recount->table == TABLE_MARK) {
        crowd_row_pack(&packed, TABLE_TALLY, prefix_of(recount), &cell, 1);
    } else {
        clustering_of_id(TABLE_MESSAGE, &recount->key.message, message);
        crowd_row_pack(&packed, TABLE_MESSAGE, slice_of(message, ID_BYTES), &cell, 1);
    }
    const struct partition partition =
        partition_conversation(&core->cluster, &recount->conversation);
    write_start(core, op, &partition, &(struct message_write){.packed = writer_done(&packed)},
                level_writes(core, &partition.id), sum_written);
}

static void removals_written(struct core *core, struct op *op)
{
    (op->status.error == COLUMBA_OK ? sum_write : recount_end)(core, op);
}

/* As a repair, so that a replica whose row is full accepts it too. */
static void removals_write(struct core *core, struct op *op)
{
    struct recount *recount = op->recount;
    uint8_t message[ID_BYTES];
    COLUMBA_ASSERT(!recount->removals.writer.failed);
    clustering_of_id(TABLE_MESSAGE, &recount->key.message, message);
    const struct packed_row row = {TABLE_MESSAGE, slice_of(message, ID_BYTES),
                                   row_writer_done(&recount->removals)};
    uint8_t *bytes = op_allocate(op, packed_row_size(&row));
    if (bytes == NULL) {
        op->status.error = ERR_NO_MEMORY;
        recount_end(core, op);
        return;
    }
    struct writer packed = writer_of(bytes, packed_row_size(&row));
    packed_row_write(&packed, &row);
    const struct message_write write = {.packed = writer_done(&packed), .is_repair = true};
    const struct partition partition =
        partition_conversation(&core->cluster, &recount->conversation);
    write_start(core, op, &partition, &write, level_writes(core, &partition.id), removals_written);
}

static void page_read(struct core *core, struct op *op)
{
    struct packed_reader reader;
    struct packed_row row;
    struct slice last = slice_of(NULL, 0);
    if (op->status.error != COLUMBA_OK) {
        recount_end(core, op);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        row_add(op->recount, &row);
        last = row.clustering;
    }
    if (op->read->more) {
        page_ask(core, op, last);
    } else if (op->recount->table == TABLE_MARK && op->recount->removals.cells > 0) {
        removals_write(core, op);
    } else {
        sum_write(core, op);
    }
}

static void page_ask(struct core *core, struct op *op, struct slice after)
{
    const struct recount *recount = op->recount;
    uint8_t begin[BOUND_BYTES] = {0};
    uint8_t end[BOUND_BYTES];
    COLUMBA_ASSERT(after.size > 0 && after.size < BOUND_BYTES); /* each page gets further */
    memcpy(begin, after.data, after.size);
    memset(end, UINT8_MAX, sizeof(end));
    memcpy(end, prefix_of(recount).data, prefix_of(recount).size);
    const struct message_read query = {.table = recount->table,
                                       .begin = slice_of(begin, after.size + 1),
                                       .end = slice_of(end, sizeof(end)),
                                       .limit_rows = PAGE_MAX_ROWS,
                                       .limit_bytes = PAGE_MAX_BYTES};
    const struct partition partition =
        partition_conversation(&core->cluster, &recount->conversation);
    read_start(core, op, &partition, &query, level_reads(core, &partition.id), page_read);
}

void crowd_recount(struct core *core, struct op *op, const struct id *conversation,
                   const struct crowd_key *key, struct slice message_row, op_next *next)
{
    struct recount *recount = op_allocate(op, sizeof(*recount));
    uint8_t *removals = op_allocate(op, message_row.size + 1);
    if (recount == NULL || removals == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        next(core, op);
        return;
    }
    recount->write = op->write;
    recount->next = next;
    recount->conversation = *conversation;
    recount->key = *key;
    recount->table = TABLE_MARK;
    (void)row_reader_init(&recount->inline_cells, message_row);
    row_writer_init(&recount->removals, removals, message_row.size + 1);
    op->recount = recount;
    page_ask(core, op, prefix_of(recount));
}
