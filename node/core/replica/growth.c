#include "node/core/replica/growth.h"

#include <xxhash.h>

#include "base/assert.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/latch.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/store/row/cover.h"
#include "node/store/row/key.h"
#include "node/store/row/loss.h"
#include "node/store/row/purge.h"
#include "node/store/row/truncation.h"
#include "proto/tables/wide_batch.h"

struct growth {
    struct message_write write; /* its rows lie in the operation's arena */
    struct answer_to to;
    growth_gather *gather;
    struct packed_reader unchecked;
    struct packed_row row; /* that is being checked */
    struct slice covers;
    bool has_read_covers;
    uint64_t token;
    uint64_t newer_stamp;
    uint32_t replicas;
    uint32_t count; /* of the rows to check */
    uint32_t held;
    struct latch_claim claims[];
};

static bool row_needs_check(const struct message_write *write, const struct packed_row *row)
{
    struct cell deletion;
    if (row_growth_bytes(row->row) > 0) {
        return true;
    }
    /* A write that was judged without the fence must be durable before the fence is. */
    return row->table == TABLE_WIDE &&
           (purge_marks_of(row->row).fence != 0 ||
            (write->reports_loss && row_find(row->row, COLUMN_WIDE_DELETED, &deletion)));
}

static bool row_next(const struct message_write *write, struct packed_reader *rows,
                     struct packed_row *out_row)
{
    while (packed_reader_next(rows, out_row)) {
        if (row_needs_check(write, out_row)) {
            return true;
        }
    }
    return false;
}

bool growth_needs_check(const struct message_write *write)
{
    struct packed_reader rows;
    struct packed_row row;
    packed_reader_init(&rows, write->packed);
    return row_next(write, &rows, &row);
}

static void growth_end(struct core *core, struct op *op)
{
    struct growth *growth = op->request;
    for (uint32_t i = 0; i < growth->held; i++) {
        latch_release(core, &growth->claims[i]);
    }
    op_end(core, op);
}

static void growth_reject(struct core *core, struct op *op, enum columba_error error)
{
    COLUMBA_ASSERT(error != COLUMBA_OK);
    const struct growth *growth = op->request;
    answer_written(core, &growth->to, &(struct message_written){.error = error});
    growth_end(core, op);
}

/* The latches are held until others can read what was gathered. */
static void growth_accept(struct core *core, struct op *op)
{
    const struct growth *growth = op->request;
    const enum columba_error error =
        growth->gather(core, &growth->write, &growth->to, growth->newer_stamp);
    if (error != COLUMBA_OK) {
        growth_reject(core, op, error);
    } else if (batch_has_room(&core->batch)) {
        batch_wait_op(&core->batch, op, growth_end);
    } else {
        growth_end(core, op);
    }
}

/* STALE_MEMBERS makes the coordinator rewrite the mutation (request/tables/row_write.h). */
static enum columba_error wide_row_judge(const struct core *core, struct growth *growth,
                                         struct slice stored)
{
    const struct slice mutation = growth->row.row;
    if (truncation_outdates(stored, mutation)) {
        return ERR_STALE_MEMBERS;
    }
    if (!growth->write.reports_loss) {
        return COLUMBA_OK;
    }
    if (row_loss_is_permanent(stored, mutation)) {
        return ERR_NOT_FOUND;
    }
    if (truncation_overreach(stored, mutation) != 0) {
        return ERR_STALE_MEMBERS;
    }
    const uint64_t newer_stamp = row_loss_stamp(stored, mutation, core->unix_ms);
    growth->newer_stamp = newer_stamp > growth->newer_stamp ? newer_stamp : growth->newer_stamp;
    return COLUMBA_OK;
}

static struct row_key key_of(const struct growth *growth)
{
    struct row_key key = {.token = growth->token,
                          .partition = growth->write.partition,
                          .table = growth->row.table,
                          .clustering_size = (uint8_t)growth->row.clustering.size};
    COLUMBA_ASSERT(growth->row.clustering.size <= sizeof(key.clustering));
    memcpy(key.clustering, growth->row.clustering.data, growth->row.clustering.size);
    return key;
}

/* False: no memory. */
static bool size_note(struct core *core, const struct growth *growth, struct slice stored)
{
    if (growth->row.table != TABLE_WIDE || core->mode != NODE_SERVING) {
        return true;
    }
    const struct row_key key = key_of(growth);
    const struct key_bytes bytes = row_key_encode(&key);
    return row_watch_note_size(core, key_slice(&bytes), stored.size + growth->row.row.size);
}

/* The row is swept now, so that it has the room and the generation that it is judged to have, and a
 * late put leaves nothing on the disk. */
static enum columba_error row_cover(struct core *core, const struct growth *growth,
                                    struct slice *stored)
{
    if (growth->covers.size == 0) {
        return COLUMBA_OK;
    }
    const struct row_key key = key_of(growth);
    const struct key_bytes bytes = row_key_encode(&key);
    struct slice left = growth->row.row;
    const enum columba_error error =
        core->mode != NODE_SERVING
            ? ERR_SHUTTING_DOWN
            : covers_apply(growth->covers, growth->row.clustering, &core->effects.arena, &left);
    const bool is_late = row_growth_bytes(left) < row_growth_bytes(growth->row.row);
    return error != COLUMBA_OK
               ? error
               : cover_sweep_row(core, growth->covers, key_slice(&bytes), is_late, stored);
}

static enum columba_error row_judge(struct core *core, struct growth *growth, struct slice packed)
{
    struct slice stored = packed_first_row(packed);
    if (!size_note(core, growth, stored)) {
        return ERR_NO_MEMORY;
    }
    enum columba_error error = row_cover(core, growth, &stored);
    if (error == COLUMBA_OK && growth->row.table == TABLE_WIDE) {
        error = wide_row_judge(core, growth, stored);
    }
    return error != COLUMBA_OK
               ? error
               : row_growth_judge(growth->row.table, stored, growth->row.row,
                                  row_growth_max(growth->row.table, growth->replicas),
                                  &core->effects.arena);
}

static void growth_continue(struct core *core, struct op *op);

static void row_received(struct core *core, struct op *op, const struct event *event)
{
    enum columba_error error = event->read_done.error;
    if (error == COLUMBA_OK) {
        error = row_judge(core, op->request, event->read_done.packed);
    }
    if (error == COLUMBA_OK) {
        growth_continue(core, op);
    } else {
        growth_reject(core, op, error);
    }
}

static bool read_is_spared(struct core *core, const struct growth *growth,
                           const struct row_key *key)
{
    if (key->table != TABLE_WIDE) {
        return false;
    }
    const struct key_bytes bytes = row_key_encode(key);
    const bool is_spared = row_watch_spares_read(core, key_slice(&bytes), growth->row.row,
                                                 row_growth_max(TABLE_WIDE, growth->replicas));
    core->counters.row_writes_blind += is_spared;
    core->counters.row_writes_read += !is_spared;
    return is_spared;
}

static void row_request(struct core *core, struct op *op);

static void covers_received(struct core *core, struct op *op, const struct event *event)
{
    struct growth *growth = op->request;
    if (event->read_done.error != COLUMBA_OK) {
        growth_reject(core, op, event->read_done.error);
    } else if (!op_keep(op, packed_first_row(event->read_done.packed), &growth->covers)) {
        growth_reject(core, op, ERR_NO_MEMORY);
    } else {
        row_request(core, op);
    }
}

/* The partition's covers come before the first row. */
static void row_request(struct core *core, struct op *op)
{
    struct growth *growth = op->request;
    struct row_key key = key_of(growth);
    op->read_done = row_received;
    if (key.table == TABLE_WIDE && !growth->has_read_covers &&
        row_watch_may_have_covers(core, &key.partition)) {
        growth->has_read_covers = true;
        key.table = TABLE_COVER;
        key.clustering_size = 0;
        op->read_done = covers_received;
    }
    if (!effects_read_row(&core->effects, op_reference(op), &key)) {
        growth_reject(core, op, ERR_NO_MEMORY);
    }
}

static void row_locked(struct core *core, struct op *op)
{
    struct growth *growth = op->request;
    const struct row_key key = key_of(growth);
    growth->held++;
    if (read_is_spared(core, growth, &key)) {
        growth_continue(core, op); /* at most WIDE_BATCH_ROWS_MAX deep */
    } else {
        row_request(core, op);
    }
}

/* Changes of a conversation come one after the other. An application's rows have nothing to do with
 * each other, and a partition may have many. */
static struct id latch_of(const struct growth *growth)
{
    struct id latch = growth->write.partition;
    if (growth->write.partition_kind == PARTITION_WIDE) {
        const struct slice key = growth->row.clustering;
        XXH128_canonical_t canonical;
        XXH128_canonicalFromHash(&canonical, XXH3_128bits(key.data, key.size));
        for (unsigned i = 0; i < ID_BYTES; i++) {
            latch.bytes[i] ^= canonical.digest[i];
        }
    }
    return latch;
}

static void growth_continue(struct core *core, struct op *op)
{
    struct growth *growth = op->request;
    if (growth->held == growth->count) {
        growth_accept(core, op);
        return;
    }
    const bool has_row = row_next(&growth->write, &growth->unchecked, &growth->row);
    COLUMBA_ASSERT(has_row);
    const struct id latch = latch_of(growth);
    if (!latch_take(core, &growth->claims[growth->held], op, &latch, row_locked)) {
        growth_reject(core, op, ERR_OVERLOADED);
    }
}

/* A change of a message makes one row grow. 0: they are not WIDE rows in ascending order. */
static uint32_t rows_count(const struct message_write *write)
{
    if (write->partition_kind != PARTITION_WIDE) {
        return 1;
    }
    struct packed_reader rows;
    struct packed_row row;
    struct slice previous = slice_of(nullptr, 0);
    uint32_t count = 0;
    bool is_ordered = true;
    for (packed_reader_init(&rows, write->packed); row_next(write, &rows, &row); count++) {
        is_ordered =
            is_ordered && row.table == TABLE_WIDE && slice_compare(previous, row.clustering) < 0;
        previous = row.clustering;
    }
    return is_ordered || count == 1 ? count : 0;
}

enum columba_error growth_begin(struct core *core, const struct message_write *write,
                                const struct answer_to *to, growth_gather *gather)
{
    COLUMBA_ASSERT(gather != nullptr);
    const uint32_t count = rows_count(write);
    if (count == 0 || count > WIDE_BATCH_ROWS_MAX) {
        return ERR_MALFORMED;
    }
    struct op *op = op_begin(core);
    if (op == nullptr) {
        return ERR_OVERLOADED;
    }
    struct slice packed;
    struct growth *growth = op_allocate(op, sizeof(*growth) + (count * sizeof(growth->claims[0])));
    if (growth == nullptr || !op_keep(op, write->packed, &packed)) {
        op_end(core, op);
        return ERR_OVERLOADED;
    }
    const struct partition partition =
        partition_of(&core->cluster, write->partition_kind, &write->partition);
    *growth = (struct growth){.write = *write,
                              .to = *to,
                              .gather = gather,
                              .token = partition.token,
                              .replicas = partition.replicas->count,
                              .count = count};
    growth->write.packed = packed;
    packed_reader_init(&growth->unchecked, packed);
    op->request = growth;
    growth_continue(core, op);
    return COLUMBA_OK;
}
