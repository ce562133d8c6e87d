#include "node/core/replica/growth_batch.h"

#include "base/assert.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/latch.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/truncation.h"
#include "proto/tables/wide_batch.h"

struct growth_batch {
    struct message_write write; /* its rows lie in the operation's arena */
    struct answer_to to;
    growth_gather *gather;
    struct slice unchecked; /* the packed rows from the one that is being checked */
    uint64_t newer_stamp;
    uint32_t held;
    struct latch_claim claims[];
};

static void row_lock(struct core *core, struct op *op);

/* The packed rows that follow one of them. */
static struct slice rows_after(struct slice packed, const struct packed_row *row)
{
    const uint8_t *end = row->row.data + row->row.size;
    COLUMBA_ASSERT(end > packed.data && end <= packed.data + packed.size);
    return slice_of(end, packed.size - (size_t)(end - packed.data));
}

bool growth_is_of_batch(const struct message_write *write)
{
    struct packed_row row;
    return write->partition_kind == PARTITION_WIDE && !write->is_repair &&
           growth_row(write, write->packed, &row) &&
           growth_row(write, rows_after(write->packed, &row), &row);
}

static void batch_end(struct core *core, struct op *op)
{
    struct growth_batch *batch = op->request;
    for (uint32_t i = 0; i < batch->held; i++) {
        latch_release(core, &batch->claims[i]);
    }
    op_end(core, op);
}

static void batch_reject(struct core *core, struct op *op, enum columba_error error)
{
    COLUMBA_ASSERT(error != COLUMBA_OK);
    const struct growth_batch *batch = op->request;
    answer_written(core, &batch->to, &(struct message_written){.error = error});
    batch_end(core, op);
}

/* The latches are held until others can read what was gathered. */
static void batch_gather(struct core *core, struct op *op)
{
    const struct growth_batch *batch = op->request;
    const enum columba_error error =
        batch->gather(core, &batch->write, &batch->to, batch->newer_stamp);
    if (error != COLUMBA_OK) {
        batch_reject(core, op, error);
    } else if (batch_has_room(&core->batch)) {
        batch_wait_op(&core->batch, op, batch_end);
    } else {
        batch_end(core, op);
    }
}

static struct packed_row row_unchecked(const struct growth_batch *batch)
{
    struct packed_row row;
    const bool grows = growth_row(&batch->write, batch->unchecked, &row);
    COLUMBA_ASSERT(grows);
    return row;
}

static enum columba_error row_judge(struct core *core, struct op *op, struct slice packed)
{
    struct growth_batch *batch = op->request;
    const struct packed_row row = row_unchecked(batch);
    const struct partition partition =
        partition_of(&core->cluster, PARTITION_WIDE, &batch->write.partition);
    struct packed_reader reader;
    struct packed_row stored;
    packed_reader_init(&reader, packed);
    if (!packed_reader_next(&reader, &stored)) {
        stored.row = slice_of(NULL, 0);
    }
    if (truncation_outdates(stored.row, row.row)) {
        return ERR_STALE_MEMBERS; /* request/tables/row_write.h */
    }
    const uint64_t newer_stamp = growth_loss(core, &batch->write, &row, stored.row);
    batch->newer_stamp = newer_stamp > batch->newer_stamp ? newer_stamp : batch->newer_stamp;
    return row_growth_judge(TABLE_WIDE, stored.row, row.row,
                            row_growth_max(TABLE_WIDE, partition.replicas->count),
                            &core->effects.arena);
}

static void row_received(struct core *core, struct op *op, const struct event *event)
{
    struct growth_batch *batch = op->request;
    enum columba_error error = event->read_done.error;
    if (error == COLUMBA_OK) {
        error = row_judge(core, op, event->read_done.packed);
    }
    if (error != COLUMBA_OK) {
        batch_reject(core, op, error);
        return;
    }
    struct packed_row row = row_unchecked(batch);
    batch->unchecked = rows_after(batch->unchecked, &row);
    if (growth_row(&batch->write, batch->unchecked, &row)) {
        row_lock(core, op);
    } else {
        batch_gather(core, op);
    }
}

static void row_locked(struct core *core, struct op *op)
{
    struct growth_batch *batch = op->request;
    const struct packed_row row = row_unchecked(batch);
    struct row_key key = {.token = token_of_partition(PARTITION_WIDE, &batch->write.partition),
                          .partition = batch->write.partition,
                          .table = TABLE_WIDE,
                          .clustering_size = (uint8_t)row.clustering.size};
    COLUMBA_ASSERT(row.clustering.size <= sizeof(key.clustering));
    memcpy(key.clustering, row.clustering.data, row.clustering.size);
    batch->held++;
    op->read_done = row_received;
    if (!effects_read_row(&core->effects, op_reference(op), &key)) {
        batch_reject(core, op, ERR_NO_MEMORY);
    }
}

static void row_lock(struct core *core, struct op *op)
{
    struct growth_batch *batch = op->request;
    struct message_write rest = batch->write;
    rest.packed = batch->unchecked;
    const struct id latch = growth_latch(&rest);
    if (!latch_take(core, &batch->claims[batch->held], op, &latch, row_locked)) {
        batch_reject(core, op, ERR_OVERLOADED);
    }
}

/* 0: they are not WIDE rows in ascending order. */
static uint32_t growing_rows_count(const struct message_write *write)
{
    struct slice packed = write->packed;
    struct packed_row row;
    struct slice previous = slice_of(NULL, 0);
    uint32_t count = 0;
    while (growth_row(write, packed, &row)) {
        if (row.table != TABLE_WIDE || slice_compare(previous, row.clustering) >= 0) {
            return 0;
        }
        previous = row.clustering;
        packed = rows_after(packed, &row);
        count++;
    }
    return count;
}

enum columba_error growth_batch_begin(struct core *core, const struct message_write *write,
                                      const struct answer_to *to, growth_gather *gather)
{
    const uint32_t count = growing_rows_count(write);
    if (count == 0 || count > WIDE_BATCH_ROWS_MAX) {
        return ERR_MALFORMED;
    }
    struct op *op = op_begin(core);
    if (op == NULL) {
        return ERR_OVERLOADED;
    }
    struct slice packed;
    struct growth_batch *batch = op_allocate(op, sizeof(*batch) + count * sizeof(batch->claims[0]));
    if (batch == NULL || !op_keep(op, write->packed, &packed)) {
        op_end(core, op);
        return ERR_OVERLOADED;
    }
    batch->write = *write;
    batch->write.packed = packed;
    batch->to = *to;
    batch->gather = gather;
    batch->unchecked = packed;
    op->request = batch;
    row_lock(core, op);
    return COLUMBA_OK;
}
