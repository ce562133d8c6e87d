#include "node/core/request/tables/row_write.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/records/row_fetch.h"
#include "node/core/coordinator/rows/partition_naming.h"
#include "node/core/coordinator/write.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/truncation.h"

/* Each further attempt has met another deletion, and truncations may follow each other closely. */
#define ATTEMPTS_MAX 6U

/* It is op->request while the rows are read. */
struct rebase {
    struct row_fetch fetch;
    struct row_write *writing;
    struct packed_reader original;
    struct writer rebased;
};

static void rebase_fail(struct core *core, struct op *op, struct row_write *writing,
                        enum columba_error error)
{
    op->request = writing;
    op->status = (struct message_status){.error = error};
    writing->done(core, op);
}

static void loss_note(struct row_write *writing, uint64_t newer_stamp)
{
    writing->newer_stamp = newer_stamp > writing->newer_stamp ? newer_stamp : writing->newer_stamp;
}

/* The result may lie in the buffer. Empty: no memory. */
static struct slice mutation_rebase(struct core *core, struct row_write *writing,
                                    struct slice stored, struct slice mutation,
                                    uint8_t buffer[TRUNCATION_ROW_BYTES])
{
    const uint64_t later = writing->write.reports_loss ? truncation_overreach(stored, mutation) : 0;
    if (later != 0) {
        loss_note(writing, later);
        return truncation_mutation(writing->stamp, false, buffer);
    }
    const uint64_t generation = truncation_generation(stored);
    if (truncation_outdates(stored, mutation) && generation >= writing->stamp) {
        loss_note(writing, generation);
    }
    return truncation_rebase(stored, mutation, writing->stamp, &core->effects.arena);
}

static bool row_rebase(struct core *core, struct op *op, struct slice stored)
{
    struct rebase *rebase = op->request;
    struct packed_row row;
    uint8_t buffer[TRUNCATION_ROW_BYTES];
    const bool has_row = packed_reader_next(&rebase->original, &row);
    COLUMBA_ASSERT(has_row);
    if (row.table == TABLE_WIDE) {
        row.row = mutation_rebase(core, rebase->writing, stored, row.row, buffer);
    }
    if (row.row.size == 0) {
        op->status.error = ERR_NO_MEMORY;
        return false;
    }
    packed_row_write(&rebase->rebased, &row);
    return true;
}

static void rows_rebased(struct core *core, struct op *op)
{
    const struct rebase *rebase = op->request;
    if (op->status.error != COLUMBA_OK) {
        rebase_fail(core, op, rebase->writing, op->status.error);
        return;
    }
    COLUMBA_ASSERT(!rebase->rebased.failed && rebase->fetch.visited == rebase->fetch.count);
    rebase->writing->write.packed = writer_done(&rebase->rebased);
    op->request = rebase->writing;
    guarded_write_start(core, op);
}

static uint32_t rows_count(struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    uint32_t count = 0;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        count++;
    }
    return count;
}

/* False: no memory. */
static bool keys_list(struct op *op, const struct row_write *writing)
{
    struct packed_reader reader;
    struct packed_row row;
    struct row_key key = {.token = token_of_partition(PARTITION_WIDE, &writing->write.partition),
                          .partition = writing->write.partition};
    packed_reader_init(&reader, writing->original);
    while (packed_reader_next(&reader, &row)) {
        key.table = row.table;
        key.clustering_size = (uint8_t)row.clustering.size;
        if (row.clustering.size > 0) {
            memcpy(key.clustering, row.clustering.data, row.clustering.size);
        }
        const struct key_bytes bytes = row_key_encode(&key);
        if (row_fetch_add(op, key_slice(&bytes)) == NULL) {
            return false;
        }
    }
    return true;
}

/* The read has the write's level, so it includes a replica that made the write fail. */
static void rebase_begin(struct core *core, struct op *op, struct row_write *writing)
{
    const uint32_t count = rows_count(writing->original);
    const size_t size = writing->original.size + (size_t)count * TRUNCATION_ROW_BYTES;
    struct rebase *rebase = op_allocate(op, sizeof(*rebase));
    uint8_t *buffer = op_allocate(op, size);
    op->request = rebase;
    if (rebase == NULL || buffer == NULL || !row_fetch_init(op, count) || !keys_list(op, writing)) {
        rebase_fail(core, op, writing, ERR_NO_MEMORY);
        return;
    }
    rebase->writing = writing;
    rebase->rebased = writer_of(buffer, size);
    packed_reader_init(&rebase->original, writing->original);
    rebase->fetch.level = level_for_writing(core, op, &writing->write.partition);
    rebase->fetch.visit = row_rebase;
    rebase->fetch.done = rows_rebased;
    row_fetch_run(core, op);
}

static bool rows_need_generation(struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        if (row.table == TABLE_WIDE &&
            (truncation_needs_generation(row.row) || truncation_generation(row.row) != 0)) {
            return true;
        }
    }
    return false;
}

static void attempt_done(struct core *core, struct op *op)
{
    struct row_write *writing = op->request;
    if (op->status.error == COLUMBA_OK) {
        partition_naming_confirm(core, op, writing->naming_mark);
        loss_note(writing, op->write->newer_stamp);
    }
    if (op->status.error != ERR_STALE_MEMBERS || !rows_need_generation(writing->original)) {
        writing->done(core, op);
        return;
    }
    op->may_be_applied = op->may_be_applied || op->status.outcome_unknown;
    writing->attempts++;
    if (writing->attempts == ATTEMPTS_MAX) {
        rebase_fail(core, op, writing, ERR_OVERLOADED);
    } else {
        rebase_begin(core, op, writing);
    }
}

void row_write_start(struct core *core, struct op *op)
{
    struct row_write *writing = op->request;
    COLUMBA_ASSERT(writing->done != NULL && writing->attempts == 0);
    writing->original = writing->write.packed;
    writing->write.done = attempt_done;
    guarded_write_start(core, op);
}
