#include "node/core/coordinator/rows/wide_purge.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/rows/registers.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/purge.h"
#include "proto/sharing.h"

struct purge {
    struct register_wish wish; /* first: op->request is the wish's */
    struct id partition;
    struct id register_id;
    struct slice key;
    struct slice fragment;
    uint64_t horizon;
    /* The caller's. */
    void *request;
    bool may_be_applied;
    op_next *done;
};

bool wide_stamp_is_outlived(const struct core *core, uint64_t stamp)
{
    return core->unix_ms > hlc_unix_ms(stamp) + (core->config.records_kept_ms / 2);
}

struct id wide_row_latch(const struct id *partition, struct slice key)
{
    /* The latch of the register's own id is its acceptor's. */
    struct id latch = sharing_row_id(partition, key);
    latch.bytes[0] ^= 1U;
    return latch;
}

/* Whatever became of the purge's own writes, the caller's was not made. */
static void purge_end(struct core *core, struct op *op)
{
    const struct purge *purge = op->request;
    op->request = purge->request;
    op->may_be_applied = purge->may_be_applied;
    op->status.outcome_unknown = false;
    if (op->status.error == ERR_OUTCOME_UNKNOWN) {
        op->status.error = ERR_TIMEOUT;
    }
    if (op->status.error == ERR_TOO_LARGE) {
        op->status.text = slice_of_text(WIDE_ROW_IS_FULL);
    } else if (purge->horizon != 0 &&
               (op->status.error == ERR_UNAVAILABLE || op->status.error == ERR_TIMEOUT)) {
        op->status.text = slice_of_text("the row is full of deleted columns, and purging them "
                                        "needs all of its replicas: try again when they are up");
    }
    purge->done(core, op);
}

static void purge_end_with(struct core *core, struct op *op, enum columba_error error)
{
    op->status = (struct message_status){.error = error};
    purge_end(core, op);
}

static struct partition partition_of_row(const struct core *core, const struct purge *purge)
{
    return partition_of(&core->cluster, PARTITION_WIDE, &purge->partition);
}

static void row_read(struct core *core, struct op *op, enum consistency level, op_next *next)
{
    const struct purge *purge = op->request;
    const struct partition partition = partition_of_row(core, purge);
    read_wide_row(core, op, &partition, purge->key, level, next);
}

static void row_write(struct core *core, struct op *op, struct slice row, bool is_repair,
                      op_next *next)
{
    const struct purge *purge = op->request;
    const struct partition partition = partition_of_row(core, purge);
    const struct message_write write = {
        .packed = wide_row_pack(purge->key, row, &core->effects.arena), .is_repair = is_repair};
    if (row.size == 0 || write.packed.size == 0) {
        purge_end_with(core, op, ERR_NO_MEMORY);
        return;
    }
    write_start(core, op, &partition, &write, CONSISTENCY_ALL, next);
}

static void all_read(struct core *core, struct op *op)
{
    const struct purge *purge = op->request;
    if (op->status.error != COLUMBA_OK) {
        purge_end(core, op);
        return;
    }
    const struct slice row = read_first_row(op);
    if (!purge_is_due(row, purge->horizon)) {
        purge_end(core, op);
        return;
    }
    core->counters.row_purges++;
    row_write(core, op,
              purge_apply(row, purge->horizon, clock_known_ms(core), &core->effects.arena), true,
              purge_end);
}

static void register_settled(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        purge_end(core, op);
        return;
    }
    row_read(core, op, CONSISTENCY_ALL, all_read);
}

/* No write that read the row before the fence can be decided any more. */
static void register_passed(struct core *core, struct op *op)
{
    const struct purge *purge = op->request;
    const struct slice decided = purge->wish.told.value;
    const bool is_unfinished = op->status.error == COLUMBA_OK && purge->wish.told.is_set &&
                               row_check(TABLE_WIDE, decided) == COLUMBA_OK &&
                               !wide_stamp_is_outlived(core, wide_row_newest(decided));
    if (is_unfinished) {
        row_write(core, op, decided, true, register_settled);
    } else {
        register_settled(core, op);
    }
}

static void register_read(struct core *core, struct op *op)
{
    struct purge *purge = op->request;
    if (op->status.error != COLUMBA_OK || purge->wish.told.is_set) {
        register_passed(core, op);
        return;
    }
    const uint64_t revision = purge->wish.told.revision;
    purge->wish = (struct register_wish){
        .change = {.id = purge->register_id, .revision = revision, .is_removal = true},
        .done = register_passed};
    bytes_put_u64_be(purge->wish.change.operation.bytes, revision);
    register_ask(core, op, &purge->register_id);
}

static void fence_written(struct core *core, struct op *op)
{
    struct purge *purge = op->request;
    if (op->status.error != COLUMBA_OK) {
        purge_end(core, op);
        return;
    }
    purge->wish = (struct register_wish){.is_read = true, .done = register_read};
    register_ask(core, op, &purge->register_id);
}

static void quorum_read(struct core *core, struct op *op)
{
    struct purge *purge = op->request;
    if (op->status.error != COLUMBA_OK) {
        purge_end(core, op);
        return;
    }
    const struct purge_need need = {
        .fragment = purge->fragment,
        .most_bytes = row_growth_max(TABLE_WIDE, partition_of_row(core, purge).replicas->count),
        .unix_ms = clock_known_ms(core)};
    const enum columba_error error =
        purge_horizon_choose(read_first_row(op), &need, &core->effects.arena, &purge->horizon);
    if (error != COLUMBA_OK || purge->horizon == 0) {
        purge_end_with(core, op, error);
        return;
    }
    /* Not as a repair: it must wait for the writes that a replica is judging (growth.h). */
    uint8_t buffer[1 + PURGE_CELL_BYTES];
    row_write(core, op, purge_fence_make(purge->horizon, buffer), false, fence_written);
}

void wide_purge(struct core *core, struct op *op, const struct id *partition, struct slice key,
                struct slice fragment, op_next *done)
{
    COLUMBA_ASSERT(key.size > 0 && fragment.size > 0);
    struct purge *purge = op_allocate(op, sizeof(*purge));
    if (purge == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        done(core, op);
        return;
    }
    *purge = (struct purge){.partition = *partition,
                            .register_id = sharing_row_id(partition, key),
                            .key = key,
                            .fragment = fragment,
                            .request = op->request,
                            .may_be_applied = op->may_be_applied,
                            .done = done};
    op->request = purge;
    row_read(core, op, CONSISTENCY_QUORUM, quorum_read);
}
