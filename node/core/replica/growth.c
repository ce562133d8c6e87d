#include "node/core/replica/growth.h"

#include <xxhash.h>

#include "base/assert.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/latch.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/loss.h"
#include "node/store/row/purge.h"
#include "node/store/row/row.h"
#include "node/store/row/truncation.h"

/* A fragment that waits for its row: the state of its operation. */
struct growth {
    struct message_write write; /* its rows lie in the operation's arena */
    struct answer_to to;
    struct latch_claim claim;
    growth_gather *gather;
    unsigned replicas; /* of the partition */
    uint64_t newer_stamp;
};

bool growth_row(const struct message_write *write, struct slice packed, struct packed_row *out_row)
{
    struct packed_reader reader;
    struct cell deletion;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, out_row)) {
        if (row_growth_bytes(out_row->row) > 0) {
            return true;
        }
        /* A write that was judged without the fence must be durable before the fence is. */
        if (out_row->table == TABLE_WIDE && purge_marks_of(out_row->row).fence != 0) {
            return true;
        }
        if (write->reports_loss && out_row->table == TABLE_WIDE &&
            row_find(out_row->row, COLUMN_WIDE_DELETED, &deletion)) {
            return true;
        }
    }
    return false;
}

uint64_t growth_loss(const struct core *core, const struct message_write *write,
                     const struct packed_row *row, struct slice stored)
{
    const bool is_asked = write->reports_loss && row->table == TABLE_WIDE;
    return is_asked ? row_loss_stamp(stored, row->row, core->unix_ms) : 0;
}

static void growth_end(struct core *core, struct op *op)
{
    struct growth *growth = op->request;
    latch_release(core, &growth->claim);
    op_end(core, op);
}

static void growth_refuse(struct core *core, struct op *op, enum columba_error error)
{
    COLUMBA_ASSERT(error != COLUMBA_OK);
    const struct growth *growth = op->request;
    answer_written(core, &growth->to, &(struct message_written){.error = error});
    growth_end(core, op);
}

static enum columba_error growth_judge(const struct core *core, struct growth *growth,
                                       struct slice packed, struct arena *arena)
{
    struct packed_reader reader;
    struct packed_row stored = {.table = 0};
    struct packed_row row;
    bool grows = growth_row(&growth->write, growth->write.packed, &row);
    COLUMBA_ASSERT(grows);
    packed_reader_init(&reader, packed);
    if (!packed_reader_next(&reader, &stored)) {
        stored.row = slice_of(NULL, 0);
    }
    if (row.table == TABLE_WIDE && truncation_outdates(stored.row, row.row)) {
        return ERR_STALE_MEMBERS; /* request/tables/row_write.h */
    }
    growth->newer_stamp = growth_loss(core, &growth->write, &row, stored.row);
    return row_growth_judge(row.table, stored.row, row.row,
                            row_growth_max(row.table, growth->replicas), arena);
}

/* Others look when what was gathered can be read: until it is durable the latch is held. */
static void row_read(struct core *core, struct op *op, const struct event *event)
{
    struct growth *growth = op->request;
    enum columba_error error = event->read_done.error;
    if (error == COLUMBA_OK) {
        error = growth_judge(core, growth, event->read_done.packed, &op->arena);
    }
    if (error == COLUMBA_OK) {
        error = growth->gather(core, &growth->write, &growth->to, growth->newer_stamp);
    }
    if (error != COLUMBA_OK) {
        growth_refuse(core, op, error);
    } else if (batch_has_room(&core->batch)) {
        batch_wait_op(&core->batch, op, growth_end);
    } else {
        growth_end(core, op);
    }
}

static void row_ask(struct core *core, struct op *op)
{
    struct growth *growth = op->request;
    struct packed_row row;
    bool grows = growth_row(&growth->write, growth->write.packed, &row);
    COLUMBA_ASSERT(grows);
    struct partition partition =
        partition_of(&core->cluster, growth->write.partition_kind, &growth->write.partition);
    struct row_key key = {.token = partition.token,
                          .partition = growth->write.partition,
                          .table = row.table,
                          .clustering_size = (uint8_t)row.clustering.size};
    COLUMBA_ASSERT(row.clustering.size <= sizeof(key.clustering));
    memcpy(key.clustering, row.clustering.data, row.clustering.size);
    growth->replicas = partition.replicas->count;
    op->read_done = row_read;
    if (!effects_read_row(&core->effects, op_reference(op), &key)) {
        growth_refuse(core, op, ERR_NO_MEMORY);
    }
}

/* Changes of a conversation come one after the other. An application's rows have nothing to do with
 * each other, and a partition may have many. */
struct id growth_latch(const struct message_write *write)
{
    struct id latch = write->partition;
    struct packed_row row;
    if (write->partition_kind == PARTITION_WIDE && growth_row(write, write->packed, &row)) {
        XXH128_canonical_t canonical;
        XXH128_canonicalFromHash(&canonical,
                                 XXH3_128bits(row.clustering.data, row.clustering.size));
        for (unsigned i = 0; i < ID_BYTES; i++) {
            latch.bytes[i] ^= canonical.digest[i];
        }
    }
    return latch;
}

bool growth_begin(struct core *core, const struct message_write *write, const struct answer_to *to,
                  growth_gather *gather)
{
    COLUMBA_ASSERT(gather != NULL);
    struct op *op = op_begin(core);
    struct growth *growth = op == NULL ? NULL : op_allocate(op, sizeof(*growth));
    if (growth == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        return false;
    }
    op->request = growth;
    growth->write = *write;
    growth->to = *to;
    growth->gather = gather;
    struct id latch = growth_latch(write);
    if (!op_keep(op, write->packed, &growth->write.packed) ||
        !latch_take(core, &growth->claim, op, &latch, row_ask)) {
        op_end(core, op);
        return false;
    }
    return true;
}
