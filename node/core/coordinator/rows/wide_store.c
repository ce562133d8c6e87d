#include "node/core/coordinator/rows/wide_store.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/rows/wide_purge.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/latch.h"
#include "node/core/state.h"
#include "node/store/row/purge.h"

/* Other writes may take the room that a purge has made. Each attempt keeps rows in the arena. */
#define ATTEMPTS_MAX 4U

struct storing {
    struct id partition;
    struct slice packed;
    struct packed_reader unpurged;
    struct packed_row row; /* that is being purged */
    struct latch_claim latch;
    uint32_t attempts;
    bool reports_loss;
    bool may_be_stored; /* by an earlier attempt */
    /* The caller's. */
    void *request;
    op_next *done;
};

static void attempt_begin(struct core *core, struct op *op);
static void next_row_purge(struct core *core, struct op *op);

static void storing_end(struct core *core, struct op *op)
{
    const struct storing *storing = op->request;
    if (op->status.error == ERR_TOO_LATE) {
        /* The fence may have the time of a faster clock than the client follows. */
        op->status.moved_to_ms = hlc_unix_ms(clock_stamp_fastest(core)) + 1;
        op->status.text = slice_of_text("the row has purged deletions that are later than this "
                                        "write: repeat it with a new timestamp if it still holds");
    }
    if (op->status.error != COLUMBA_OK && storing->may_be_stored) {
        op->status.outcome_unknown = true;
    }
    op->request = storing->request;
    storing->done(core, op);
}

static void overload_report(struct core *core, struct op *op)
{
    core->counters.overloaded++;
    op->status = (struct message_status){
        .error = ERR_OVERLOADED, .text = slice_of_text("too many requests are filling this row")};
    storing_end(core, op);
}

static void row_purged(struct core *core, struct op *op)
{
    struct storing *storing = op->request;
    latch_release(core, &storing->latch);
    if (op->status.error == COLUMBA_OK) {
        next_row_purge(core, op);
    } else {
        storing_end(core, op);
    }
}

static void latch_taken(struct core *core, struct op *op)
{
    const struct storing *storing = op->request;
    wide_purge(core, op, &storing->partition, storing->row.clustering, storing->row.row,
               row_purged);
}

static void next_row_purge(struct core *core, struct op *op)
{
    struct storing *storing = op->request;
    while (packed_reader_next(&storing->unpurged, &storing->row)) {
        if (row_growth_bytes(storing->row.row) > 0) {
            const struct id latch = wide_row_latch(&storing->partition, storing->row.clustering);
            if (!latch_take(core, &storing->latch, op, &latch, latch_taken)) {
                overload_report(core, op);
            }
            return;
        }
    }
    attempt_begin(core, op);
}

static void replicas_write(struct core *core, struct op *op, bool is_repair, op_next *done)
{
    const struct storing *storing = op->request;
    const struct partition partition =
        partition_of(&core->cluster, PARTITION_WIDE, &storing->partition);
    const struct message_write write = {
        .packed = storing->packed, .is_repair = is_repair, .reports_loss = storing->reports_loss};
    write_start(core, op, &partition, &write, level_for_writing(core, op, &storing->partition),
                done);
}

/* What one replica has accepted before its fence survives the purge, so the others must take it. */
static bool has_passed_a_fence(const struct op *op)
{
    return op->status.error == ERR_OUTCOME_UNKNOWN && op->write->verdict == ERR_TOO_LATE &&
           op->write->acked != 0;
}

static void attempt_done(struct core *core, struct op *op)
{
    struct storing *storing = op->request;
    storing->may_be_stored = storing->may_be_stored || op->status.outcome_unknown;
    if (has_passed_a_fence(op)) {
        replicas_write(core, op, true, storing_end);
    } else if (op->status.error != ERR_TOO_LARGE) {
        storing_end(core, op);
    } else if (storing->attempts == ATTEMPTS_MAX) {
        overload_report(core, op);
    } else {
        packed_reader_init(&storing->unpurged, storing->packed);
        next_row_purge(core, op);
    }
}

static void attempt_begin(struct core *core, struct op *op)
{
    struct storing *storing = op->request;
    COLUMBA_ASSERT(storing->attempts < ATTEMPTS_MAX);
    storing->attempts++;
    replicas_write(core, op, false, attempt_done);
}

struct message_status wide_loss_status(struct core *core, uint64_t newer_stamp)
{
    COLUMBA_ASSERT(newer_stamp != 0);
    if (hlc_unix_ms(newer_stamp) >= core->unix_ms + CLOCK_AHEAD_MAX_MS) {
        return (struct message_status){
            .error = ERR_CLOCK_AHEAD,
            .text = slice_of_text(
                "the row has a timestamp in the future: it cannot be overwritten until then")};
    }
    core->counters.calls_overtaken++;
    return (struct message_status){
        .error = ERR_TOO_LATE,
        .text =
            slice_of_text("the row has a later timestamp than this write, so it keeps what that "
                          "covers: repeat the write with a new timestamp if it still holds"),
        .moved_to_ms = hlc_unix_ms(clock_stamp_above(core, newer_stamp)) + 1,
        .newer_stamp = newer_stamp};
}

void wide_store(struct core *core, struct op *op, const struct id *partition, struct slice packed,
                bool reports_loss, op_next *done)
{
    COLUMBA_ASSERT(packed.size > 0 && done != NULL);
    struct storing *storing = op_allocate(op, sizeof(*storing));
    if (storing == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        done(core, op);
        return;
    }
    *storing = (struct storing){.partition = *partition,
                                .packed = packed,
                                .reports_loss = reports_loss,
                                .request = op->request,
                                .done = done};
    op->request = storing;
    attempt_begin(core, op);
}
