/*
 * WIDE_CHANGE: an application's row is written if it meets a condition; and a read of one at
 * SERIAL, which is the same without a write.
 *
 * Each row has a register (coordinator/registers.h). It holds the change that was decided last,
 * from then until a quorum of the row's replicas has it as an ordinary fragment. So while the
 * register is empty a read at QUORUM sees all that was decided, and whoever fills it at the
 * revision at which he found it empty has judged by the row as it is.
 *
 *   the register --empty--> the row is read --met--> register: the fragment -> written -> answer
 *     |   ^                       '--not met--> register: a fence ----------> answer      |
 *     |   '------------------- somebody was quicker, at either <-'                    emptied
 *     '--holds one: it is written, and the register emptied
 *
 * The register also remembers the ids of its newest changes. A client's id among them shows that
 * its call was applied. A fence is a change that leaves the register empty, and whose id holds the
 * time of a call that wrote nothing. No conditional write from before that time is applied any
 * more.
 *
 * A coordinator takes the changes of one row one after the other. Clients go to the partition's
 * first replica, so mostly nobody is quicker.
 */
#include <xxhash.h>

#include "base/assert.h"
#include "node/core/coordinator/call_order.h"
#include "node/core/coordinator/read/read_covers.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/rows/partition_naming.h"
#include "node/core/coordinator/rows/registers.h"
#include "node/core/coordinator/rows/wide_purge.h"
#include "node/core/coordinator/rows/wide_row.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/latch.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/request/wide.h"
#include "node/core/state.h"
#include "node/store/row/purge.h"
#include "node/store/row/row.h"
#include "node/store/row/truncation.h"
#include "proto/sharing.h"
#include "proto/wide.h"

/* Each keeps a row in the arena. Who is outdone so often is told TIMEOUT, and asks again. */
#define LOOKS_MAX 8u
/* Nothing is proposed later than so many times what a write may take: its client has gone, and may
 * have looked whether it was done. */
#define PATIENCE_WRITES 4u

/* A fence's id is a hybrid time with this in place of its highest byte, which changes once in 34
 * years. A random id that looks like one names a time that is far away. */
constexpr uint64_t FENCE_TAG = UINT64_C(0xfe) << 56;
constexpr uint64_t FENCE_TAG_MASK = UINT64_C(0xff) << 56;
/* The most by which a call that met a fence is told to lead the clock. */
constexpr uint64_t FENCE_LEAD_MAX_MS = 1000;

_Static_assert(2 * WIDE_ROW_MAX_BYTES <= DOCUMENT_MAX_BYTES, "a fragment fits a register");

struct change {
    struct register_wish wish;        /* first: op->request is the wish's */
    struct message_wide_change asked; /* its slices lie in the arena, as all here */
    struct slice names;               /* of the columns that are shown */
    struct id register_id;
    struct latch_claim latch;
    struct call_time call;
    uint64_t began_ms;
    uint64_t judged_ms; /* Unix time by which columns of `row` are over, or not */
    uint32_t looks;
    uint64_t revision;     /* of the register, when it was last heard of */
    struct slice row;      /* as it was read; when the change is proposed, with it */
    struct slice fragment; /* that is proposed */
    bool is_decided;       /* … and the register has taken it */
    uint64_t stamp;        /* of that fragment */
    uint64_t naming_mark;  /* coordinator/rows/partition_naming.h */
    uint64_t fence;        /* to be stored if nothing is written */
    bool was_applied;      /* by another attempt of the call */
    struct register_history history;
};

static void change_end(struct core *core, struct op *op)
{
    struct change *change = op->request;
    latch_release(core, &change->latch);
    op_end(core, op);
}

/* With op->status. That a step of somebody else's change is in doubt says nothing of this one. */
static void change_fail(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(op->status.error != COLUMBA_OK);
    const struct change *change = op->request;
    op->status.outcome_unknown = false;
    op->may_be_applied = op->may_be_applied || change->was_applied;
    if (!op->may_be_applied && op->status.error == ERR_OUTCOME_UNKNOWN) {
        op->status.error = ERR_TIMEOUT;
    }
    op_reply_status(core, op);
    change_end(core, op);
}

static void change_refuse(struct core *core, struct op *op, enum columba_error error,
                          const char *text)
{
    op->status = (struct message_status){.error = error, .text = slice_of_text(text)};
    change_fail(core, op);
}

/* True: its client has gone, and it has ended. */
static bool change_gives_up(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    if (core->now_ms - change->began_ms >
        PATIENCE_WRITES * (uint64_t)core->config.write_timeout_ms) {
        change_refuse(core, op, ERR_TIMEOUT,
                      "the conditional write took too long: nothing was changed");
        return true;
    }
    return false;
}

static void change_answer(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    struct message *message = effects_message(&core->effects, MESSAGE_WIDE_PAGE);
    struct message_wide_row *row = effects_allocate(&core->effects, sizeof(*row));
    uint8_t *buffer = effects_allocate(&core->effects, change->row.size + 1);
    if (message == NULL || row == NULL || buffer == NULL) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
        op_reply_status(core, op);
        return;
    }
    struct writer columns = writer_of(buffer, change->row.size + 1);
    if (change->asked.shows_named) {
        wide_row_show_named(change->row, change->judged_ms, &change->asked, &columns);
    } else {
        wide_row_show(change->row, change->judged_ms, change->names, &columns);
    }
    *row = (struct message_wide_row){.key = change->asked.key, .columns = writer_done(&columns)};
    message->wide_page = (struct message_wide_page){
        .rows = row, .row_count = row->columns.size > 0, .was_changed = change->is_decided};
    op_reply(core, op, message);
}

/* ---- the row and its register ---- */

static void row_read(struct core *core, struct op *op, enum consistency level, op_next *done)
{
    const struct change *change = op->request;
    COLUMBA_ASSERT(!op->may_be_applied);
    struct partition partition =
        partition_of(&core->cluster, PARTITION_WIDE, &change->asked.partition);
    read_wide_row(core, op, &partition, change->asked.key, level, done);
}

static void register_read(struct core *core, struct op *op, op_next *done)
{
    struct change *change = op->request;
    change->wish =
        (struct register_wish){.is_read = true, .history = &change->history, .done = done};
    register_ask(core, op, &change->register_id);
}

/* From the revision that was heard of last. An empty fragment empties it. */
static void register_change(struct core *core, struct op *op, uint64_t operation,
                            struct slice fragment, op_next *done)
{
    struct change *change = op->request;
    change->wish = (struct register_wish){.change = {.id = change->register_id,
                                                     .revision = change->revision,
                                                     .value = fragment,
                                                     .is_removal = fragment.size == 0},
                                          .history = &change->history,
                                          .done = done};
    bytes_put_u64_be(change->wish.change.operation.bytes, operation);
    register_ask(core, op, &change->register_id);
}

static bool history_has(const struct register_history *history, uint64_t operation)
{
    for (uint32_t i = 0; i < history->count; i++) {
        if (history->operations[i] == operation) {
            return true;
        }
    }
    return false;
}

/* The time of the highest fence; 0: there is none. */
static uint64_t history_fence(const struct core *core, const struct register_history *history)
{
    const uint64_t latest = hlc_of_unix_ms(core->unix_ms + REPLICA_CLOCK_AHEAD_MAX_MS);
    uint64_t highest = 0;
    for (uint32_t i = 0; i < history->count; i++) {
        const uint64_t id = history->operations[i];
        const uint64_t stamp = (latest & FENCE_TAG_MASK) | (id & ~FENCE_TAG_MASK);
        if ((id & FENCE_TAG_MASK) == FENCE_TAG && stamp <= latest && stamp > highest) {
            highest = stamp;
        }
    }
    return highest;
}

/* ---- what was decided is written ---- */

static void register_heard(struct core *core, struct op *op);

static void emptied(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    if (change->is_decided) {
        change_end(core, op); /* where that failed, the next one who comes does it */
        return;
    }
    op->may_be_applied = false;
    register_heard(core, op);
}

/* To empty one revision is one change of the register, whoever does it. */
static void register_empty(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    register_change(core, op, change->revision, slice_of(NULL, 0), emptied);
}

static void fragment_written(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    if (op->status.error != COLUMBA_OK) {
        change_fail(core, op);
        return;
    }
    if (change->is_decided) {
        partition_naming_confirm(core, op, change->naming_mark);
        change_answer(core, op);
    }
    if (change->is_decided && change->was_applied) {
        change_end(core, op); /* the register is empty already */
        return;
    }
    register_empty(core, op);
}

/* As what others hold already: it was judged before it was decided, and now nobody may refuse it.
 */
static void fragment_write(struct core *core, struct op *op, struct slice fragment)
{
    struct change *change = op->request;
    const struct partition_naming naming = {
        .partition = change->asked.partition, .name = change->asked.name, .stamp = change->stamp};
    struct message_write write = {.packed = wide_row_pack(change->asked.key, fragment, &op->arena),
                                  .is_repair = true};
    if (write.packed.size == 0 ||
        (change->is_decided &&
         !partition_naming_add(core, op, &naming, &write.packed, &change->naming_mark))) {
        change_refuse(core, op, ERR_NO_MEMORY, "");
        return;
    }
    enum consistency level = CONSISTENCY_QUORUM;
    struct partition partition =
        partition_of(&core->cluster, PARTITION_WIDE, &change->asked.partition);
    write_start(core, op, &partition, &write, level, fragment_written);
}

static void outlived_settled(struct core *core, struct op *op)
{
    (op->status.error == COLUMBA_OK ? register_empty : change_fail)(core, op);
}

/* Its coordinator is at it, or has died. One that has waited for so long that a removal of the row
 * may be forgotten is not written: after a read of all replicas all of them have it, or none. */
static void other_finish(struct core *core, struct op *op, struct slice fragment)
{
    const bool is_fragment = row_check(TABLE_WIDE, fragment) == COLUMBA_OK;
    const uint64_t stamp = is_fragment ? wide_row_newest(fragment) : 0;
    /* Columns by GREATEST may have no stamp, so their age is unknown. */
    const bool is_outlived = stamp != 0 && wide_stamp_is_outlived(core, stamp);
    if (is_outlived && !clock_has_settled(core)) {
        change_refuse(core, op, ERR_UNAVAILABLE,
                      "an old change of this row is unfinished, and this node is not sure of the "
                      "time yet");
    } else if (is_outlived) {
        row_read(core, op, CONSISTENCY_ALL, outlived_settled);
    } else if (!is_fragment) {
        register_empty(core, op);
    } else {
        fragment_write(core, op, fragment);
    }
}

/* ---- deciding ---- */

/* The register knows the client's id, but perhaps from another attempt with another timestamp. */
static bool may_be_other_attempt(const struct change *change)
{
    const struct message_register_state *told = &change->wish.told;
    return change->asked.operation != 0 &&
           (told->revision != change->revision + 1 || !slice_equal(told->value, change->fragment));
}

static void proposed(struct core *core, struct op *op)
{
    struct change *change = op->request;
    if (op->status.error != COLUMBA_OK) {
        change_fail(core, op);
    } else if (change->wish.told.was_changed && may_be_other_attempt(change)) {
        op->may_be_applied = false; /* was_applied takes its place */
        register_heard(core, op);
    } else if (change->wish.told.was_changed) {
        change->is_decided = true;
        change->revision++;
        fragment_write(core, op, change->fragment);
    } else {
        op->may_be_applied = false; /* that revision is another's for good */
        register_heard(core, op);
    }
}

/* By which the register knows it again, if a ballot has to be repeated. */
static uint64_t operation_make(struct core *core)
{
    const struct id *host = cluster_host_id(&core->cluster, core->cluster.self);
    return XXH3_64bits_withSeed(host->bytes, ID_BYTES,
                                hlc_next(&core->hlc, core->unix_ms) ^ core->config.seed);
}

static enum columba_error fragment_make(struct core *core, struct op *op, uint64_t stamp)
{
    struct change *change = op->request;
    const struct message_wide_write write = wide_change_write(&change->asked);
    const struct partition partition =
        partition_of(&core->cluster, PARTITION_WIDE, &change->asked.partition);
    change->stamp = stamp;
    change->fragment = truncation_rebase(
        change->row, wide_row_make(&write, stamp, core->format, &op->arena), stamp, &op->arena);
    if (change->fragment.size == 0) {
        return ERR_NO_MEMORY;
    }
    const struct slice versions[] = {change->fragment, change->row};
    enum columba_error error =
        row_growth_judge(TABLE_WIDE, change->row, change->fragment,
                         row_growth_max(TABLE_WIDE, partition.replicas->count), &op->arena);
    return error != COLUMBA_OK ? error
                               : row_merge(TABLE_WIDE, versions, change->row.size > 0 ? 2 : 1,
                                           &op->arena, &change->row);
}

/* Since when the row has been there: its removal, or else its oldest cell. */
static uint64_t presence_stamp(struct slice stored)
{
    struct row_reader reader;
    struct cell cell;
    uint64_t removed = 0;
    uint64_t oldest = 0;
    const bool is_read = row_reader_init(&reader, stored);
    while (is_read && row_reader_next(&reader, &cell)) {
        if (cell.column == COLUMN_WIDE_DELETED) {
            removed = cell.timestamp;
        } else if (cell.timestamp != 0 && (oldest == 0 || cell.timestamp < oldest)) {
            oldest = cell.timestamp;
        }
    }
    return oldest > removed ? oldest : removed;
}

/* A call whose condition failed has left no trace, so its copy must not act on a row that has come
 * to meet the condition since. Writes to different columns of an existing row do not conflict. */
static uint64_t replaced_stamp(const struct change *change, struct slice stored)
{
    const struct message_wide_change *asked = &change->asked;
    if (asked->removal != 0 || asked->has.size > 0 || asked->lacks.size > 0 ||
        asked->presence == WIDE_IS_ABSENT) {
        return wide_row_newest(stored);
    }
    const uint64_t present = presence_stamp(stored);
    const uint64_t replaced = call_order_replaced(TABLE_WIDE, stored, change->fragment);
    const uint64_t kept = present > replaced ? present : replaced;
    const uint64_t purged = purge_marks_of(stored).horizon; /* a tombstone may have been there */
    return kept > purged ? kept : purged;
}

static bool has_ttl(struct slice columns)
{
    struct reader reader = reader_of(columns);
    struct wide_column column;
    while (wide_column_next(&reader, &column)) {
        if (column.expires_ms != 0) {
            return true;
        }
    }
    return false;
}

/* With the call's own time, a write does not overtake the later calls that wait behind it. But a
 * TTL counts from the timestamp, and must not be shortened. */
static uint64_t stamp_choose(struct core *core, const struct change *change, uint64_t newest)
{
    const uint64_t called = change->call.stamp;
    const uint64_t now = clock_stamp_above(core, called > newest ? called : newest);
    const bool keeps_time =
        called > newest && !call_is_held_up(core, &change->call) && !has_ttl(change->asked.columns);
    return keeps_time ? called : now;
}

static void room_made(struct core *core, struct op *op)
{
    if (op->status.error == COLUMBA_OK) {
        register_read(core, op, register_heard);
    } else {
        change_fail(core, op);
    }
}

/* False: a later call was answered without a write, and op->status says so. The time to use leads
 * by twice the call's delay, or a distant client could never get past one that polls the row. */
static bool fence_check(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    if (call_order_check(core, op, &change->call, history_fence(core, &change->history))) {
        return true;
    }
    const uint64_t called_ms = hlc_unix_ms(change->call.stamp);
    const uint64_t lead_ms = called_ms < core->unix_ms ? 2 * (core->unix_ms - called_ms) : 0;
    const uint64_t least_ms =
        core->unix_ms + (lead_ms < FENCE_LEAD_MAX_MS ? lead_ms : FENCE_LEAD_MAX_MS);
    if (op->status.moved_to_ms < least_ms) {
        op->status.moved_to_ms = least_ms;
    }
    return false;
}

static void change_propose(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    uint64_t newest = truncation_latest(change->row);
    if (change_gives_up(core, op)) {
        return;
    }
    if (hlc_unix_ms(newest) > core->unix_ms + CLOCK_AHEAD_MAX_MS) {
        change_refuse(core, op, ERR_CLOCK_AHEAD,
                      "the row has a timestamp in the future: it cannot be overwritten until then");
        return;
    }
    const struct slice stored = change->row;
    enum columba_error error = fragment_make(core, op, stamp_choose(core, change, newest));
    if (error == ERR_TOO_LARGE) {
        wide_purge(core, op, &change->asked.partition, change->asked.key, change->fragment,
                   room_made);
        return;
    }
    if (error != COLUMBA_OK) {
        change_refuse(core, op, error, error == ERR_TOO_LARGE ? WIDE_ROW_IS_FULL : "");
        return;
    }
    if (!call_order_check(core, op, &change->call, replaced_stamp(change, stored)) ||
        !fence_check(core, op)) {
        change_fail(core, op);
        return;
    }
    const uint64_t operation =
        change->asked.operation != 0 ? change->asked.operation : operation_make(core);
    register_change(core, op, operation, change->fragment, proposed);
}

/* Replicas answer at different moments: with changes in between, a row may be read with the later
 * one of two and without the earlier one. */
static void row_confirmed(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    if (op->status.error == COLUMBA_OK && change->wish.told.revision == change->revision) {
        change_answer(core, op);
        change_end(core, op);
    } else {
        register_heard(core, op);
    }
}

static void fence_stored(struct core *core, struct op *op)
{
    struct change *change = op->request;
    op->may_be_applied = false; /* the row is as it was */
    change->revision += op->status.error == COLUMBA_OK && change->wish.told.was_changed;
    row_confirmed(core, op);
}

/* The new revision also stops a coordinator that has checked an earlier call and then stalled. */
static void fence_store(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    if (history_fence(core, &change->history) >= change->fence) {
        register_read(core, op, row_confirmed);
        return;
    }
    /* The present time also serves the reads that have begun on other nodes meanwhile. */
    const uint64_t fence = change->call.stamp != 0 ? change->fence : clock_stamp_fastest(core);
    register_change(core, op, FENCE_TAG | (fence & ~FENCE_TAG_MASK), slice_of(NULL, 0),
                    fence_stored);
}

/* The attempt that was applied may have ended before it named the partition. */
static void repeat_finish(struct core *core, struct op *op)
{
    struct change *change = op->request;
    change->is_decided = true;
    change->stamp = change->call.stamp != 0 ? change->call.stamp : change->fence;
    if (change->row.size > 0) {
        fragment_write(core, op, change->row);
    } else {
        change_answer(core, op);
        change_end(core, op);
    }
}

static bool has_timestamp(const struct message_wide_change *asked)
{
    struct reader reader = reader_of(asked->columns);
    struct wide_column column;
    while (wide_column_next(&reader, &column)) {
        if (column.kind == WIDE_LAST || column.kind == WIDE_ELEMENT) {
            return true;
        }
    }
    return asked->removal == WIDE_REMOVES_ROW && asked->columns.size == 0;
}

/* The register may have forgotten the id. But an applied call leaves the row at least as new. */
static bool repeat_is_in_doubt(const struct change *change)
{
    return change->asked.is_repeat && change->history.count == REGISTER_OPERATIONS_MAX &&
           (wide_row_newest(change->row) >= change->call.stamp || !has_timestamp(&change->asked));
}

static void row_heard(struct core *core, struct op *op)
{
    struct change *change = op->request;
    struct cell gone;
    if (op->status.error != COLUMBA_OK) {
        change_fail(core, op);
        return;
    }
    change->judged_ms = clock_message_ms(core);
    const bool writes = change->asked.columns.size > 0 || change->asked.removal != 0;
    if (!op_keep(op, read_first_row(op), &change->row)) {
        change_refuse(core, op, ERR_NO_MEMORY, "");
    } else if (change->was_applied) {
        repeat_finish(core, op);
    } else if (repeat_is_in_doubt(change)) {
        op->may_be_applied = true;
        change_refuse(core, op, ERR_OUTCOME_UNKNOWN,
                      "the row has changed too often to tell whether this write was applied");
    } else if (!writes || !wide_row_meets(change->row, change->judged_ms, &change->asked)) {
        fence_store(core, op);
    } else if (change->asked.columns.size > 0 && row_find(change->row, COLUMN_WIDE_GONE, &gone)) {
        /* Else each who asks for a row that is not there would be told that it is his. */
        change_refuse(core, op, ERR_NOT_FOUND, WIDE_ROW_IS_GONE);
    } else {
        change_propose(core, op);
    }
}

/* Whatever it was asked, the register tells how it stands. */
static void register_heard(struct core *core, struct op *op)
{
    struct change *change = op->request;
    if (op->status.error != COLUMBA_OK) {
        change_fail(core, op);
        return;
    }
    if (change->asked.operation != 0 && history_has(&change->history, change->asked.operation)) {
        change->was_applied = true;
    }
    if (++change->looks > LOOKS_MAX) {
        change_refuse(core, op, ERR_TIMEOUT, "too much contention on the row: nothing was changed");
        return;
    }
    if (change_gives_up(core, op)) { /* others wait for the row behind it */
        return;
    }
    change->revision = change->wish.told.revision;
    bool is_unfinished = change->wish.told.is_set;
    if (is_unfinished) {
        other_finish(core, op, change->wish.told.value);
    } else {
        row_read(core, op, CONSISTENCY_QUORUM, row_heard);
    }
}

/* ---- beginning ---- */

static void turn_has_come(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    if (core->now_ms >= change->began_ms + core->config.write_timeout_ms) {
        change_refuse(core, op, ERR_TIMEOUT,
                      "many requests are waiting for this row: nothing was changed");
    } else {
        register_read(core, op, register_heard);
    }
}

static void change_begin(struct core *core, const struct event *event,
                         const struct message_wide_change *asked, struct slice names)
{
    struct op *op = request_begin(core, event, 0, sizeof(struct change));
    if (op == NULL) {
        return;
    }
    struct change *change = op->request;
    *change = (struct change){.asked = *asked,
                              .register_id = sharing_row_id(&asked->partition, asked->key),
                              .began_ms = core->now_ms};
    if (event->request.message->type == MESSAGE_WIDE_CHANGE) {
        change->call = call_time_of(core, event);
    }
    change->fence = change->call.stamp != 0 ? change->call.stamp : clock_stamp_fastest(core);
    const struct id latch = wide_row_latch(&asked->partition, asked->key);
    if (!op_keep(op, asked->key, &change->asked.key) ||
        !op_keep(op, asked->columns, &change->asked.columns) ||
        !op_keep(op, asked->name, &change->asked.name) ||
        !op_keep(op, asked->has, &change->asked.has) ||
        !op_keep(op, asked->lacks, &change->asked.lacks) || !op_keep(op, names, &change->names)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    } else if (!latch_take(core, &change->latch, op, &latch, turn_has_come)) {
        core->counters.overloaded++;
        op_refuse(core, op, ERR_OVERLOADED, "too many requests are waiting for this row");
    }
}

void request_wide_change(struct core *core, const struct event *event)
{
    const struct message_wide_change *request = &event->request.message->wide_change;
    const char *problem = wide_change_problem(request);
    if (problem != NULL) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    /* The register has to hold all of them, also those that will lose against the row's. */
    if (request->columns.size > WIDE_ROW_MAX_BYTES) {
        request_reject(core, event, ERR_TOO_LARGE, WIDE_ROW_IS_FULL);
        return;
    }
    change_begin(core, event, request, slice_of(NULL, 0));
}

void wide_read_serial(struct core *core, const struct event *event)
{
    const struct message_wide_read *request = &event->request.message->wide_read;
    if (!id_is_zero(&event->request.user)) {
        request_reject(core, event, ERR_FORBIDDEN,
                       "SERIAL reads need a service identity, not a user identity");
    } else if (!clock_may_stamp(core)) {
        request_reject(core, event, ERR_UNAVAILABLE,
                       "too few nodes are up to confirm this node's clock");
    } else if (!range_is_of_one_key(request->from, request->to)) {
        request_reject(core, event, ERR_INVALID, "a SERIAL read covers one row, not a range");
    } else {
        const struct message_wide_change nothing = {.partition = request->partition,
                                                    .key = request->from};
        change_begin(core, event, &nothing, request->names);
    }
}
