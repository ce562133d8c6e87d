#include "node/core/task/delivery/takeover.h"

#include "base/assert.h"
#include "node/core/coordinator/members/act_tell.h"
#include "node/core/coordinator/members/deletion.h"
#include "node/core/coordinator/members/fanout.h"
#include "node/core/coordinator/members/heir.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/garbage.h"
#include "node/core/task/delivery/act_overridden.h"
#include "node/core/task/delivery/push.h"
#include "node/store/row/erased.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "node/store/row/row.h"
#include "proto/change.h"
#include "proto/content.h"

/* Each needs another operation for its read here: they must not take all. */
static uint32_t takeovers_max(const struct core *core)
{
    uint32_t part = core->ops.capacity / 8 + 1;
    return part < OUTBOX_TAKEOVERS_MAX ? part : OUTBOX_TAKEOVERS_MAX;
}

/* What a dead coordinator left comes due everywhere at once, and replicas at their limits refuse
 * one after the other: so fewer are tried until they go through. */
static uint32_t takeovers_at_once(const struct core *core)
{
    COLUMBA_ASSERT(core->takeovers.withheld < takeovers_max(core));
    return takeovers_max(core) - core->takeovers.withheld;
}

static void takeover_end(struct core *core)
{
    COLUMBA_ASSERT(core->takeovers.under_way > 0);
    core->takeovers.under_way--;
}

/* When as many as are tried at once went through, one more is. */
static void takeover_succeeded(struct core *core)
{
    struct takeovers *takeovers = &core->takeovers;
    if (takeovers->withheld > 0 && ++takeovers->went_through >= takeovers_at_once(core)) {
        takeovers->went_through = 0;
        takeovers->withheld--;
    }
    takeover_end(core);
}

/* After a refusal half as many are tried. Those that were under way together are refused together,
 * and count once. */
static void takeover_refused(struct core *core)
{
    if (outbox_rest(core)) {
        core->takeovers.went_through = 0;
        core->takeovers.withheld += takeovers_at_once(core) / 2;
    }
    takeover_end(core);
}

static void takeover_failed(struct core *core, const struct op *op)
{
    (op->status.error == ERR_OVERLOADED ? takeover_refused : takeover_end)(core);
}

/* Else pushes that have refused each other come back together, each time twice as late. */
static void takeover_pushed(struct core *core, bool was_crowded)
{
    (was_crowded ? takeover_refused : takeover_succeeded)(core);
}

static void takeover_fanned_out(struct core *core, struct op *op, bool reached_all)
{
    if (reached_all) {
        takeover_succeeded(core);
    } else {
        takeover_failed(core, op);
    }
}

/* Its ranges have moved, and neither a quorum of those that have them now knows of it, nor this
 * node any more (clean.h): so it was never acknowledged. Once nobody reads here by the older
 * version it comes to the others only as a hint, which brings an entry of its own unless their
 * outbox is half full. Whoever leaves waits for its last entry. */
static bool is_gone_with_range(const struct core *core, const struct op *op)
{
    const struct fanout_order *order = op->request;
    const struct partition partition = partition_conversation(&core->cluster, &order->conversation);
    return op->status.error == COLUMBA_OK && op->read->row_count == 0 &&
           !others_may_be_late(core) && !partition_is_here(&core->cluster, &partition);
}

/* An erased record will never say what to deliver. */
static bool record_is_erased(const struct op *op)
{
    struct packed_reader reader;
    struct packed_row row;
    if (op->status.error != COLUMBA_OK) {
        return false;
    }
    packed_reader_init(&reader, op->read->packed);
    return packed_reader_next(&reader, &row) && row.table == TABLE_CHANGE && row_is_erased(row.row);
}

static void takeover_give_up(struct core *core, struct op *op)
{
    if (is_gone_with_range(core, op) || record_is_erased(op)) {
        const struct fanout_order *order = op->request;
        outbox_done(core, &order->conversation, &order->message);
    }
    takeover_failed(core, op);
    op_end(core, op);
}

/* False: no memory. What was deleted meanwhile says nothing any more. */
static bool order_complete(struct op *op)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK); /* else nothing was read */
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    struct content content;
    struct fanout_order *order = op->request;
    packed_reader_init(&reader, op->read->packed);
    if (order->kind != HAPPENED_MESSAGE) {
        return true;
    }
    bool is_there = packed_reader_next(&reader, &row);
    /* Who came after a deletion was told is not told of it, and would have it unread for ever. */
    if (!is_there || message_is_left(row.row) || row_find(row.row, COLUMN_MESSAGE_DELETED, &cell)) {
        order->lifetime_s = 1; /* any that is over */
    }
    if (!is_there) {
        return true;
    }
    order->audience = reader_audience(&row);
    if (!row_find(row.row, COLUMN_MESSAGE_CONTENT, &cell) ||
        content_decode(cell.value, &content) != COLUMBA_OK) {
        return true;
    }
    order->stamp = cell.timestamp == CONTENT_SETTLED ? 0 : cell.timestamp;
    return fanout_order_of_message(order, op, &content, message_lifetime_of(row.row));
}

/* The row came with the entry, perhaps to this replica alone: that the others have none says
 * nothing, where they answered in its place. */
static bool is_missing_here(const struct core *core, const struct op *op)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    int own = partition_position(&core->cluster, &op->read->partition, core->cluster.self);
    return op->read->row_count == 0 && (own < 0 || (op->read->answered & 1u << own) != 0);
}

/* If it is not there any more it was over, and went for good (task/garbage.h). */
static bool is_there_or_gone(const struct core *core, const struct op *op)
{
    const struct fanout_order *order = op->request;
    return op->read->row_count > 0 ||
           (is_missing_here(core, op) &&
            message_id_unix_ms(&order->message) < core->clock_watch.proved_ms);
}

static void takeover_message_read(struct core *core, struct op *op)
{
    const struct fanout_order *order = op->request;
    if (op->status.error != COLUMBA_OK || !is_there_or_gone(core, op) || !order_complete(op)) {
        takeover_give_up(core, op);
    } else if (order->kind == HAPPENED_DELETION) {
        deletion_tell(core, op, order, 0, takeover_fanned_out);
    } else {
        fanout_begin(core, op, order, takeover_fanned_out);
    }
}

/* The row is on a quorum when it has been read: what one replica had is repaired. */
static void row_read(struct core *core, struct op *op, enum table table, const struct id *id,
                     op_next *next)
{
    const struct fanout_order *order = op->request;
    COLUMBA_ASSERT(table == TABLE_MESSAGE || table == TABLE_CHANGE); /* whose keys are ids */
    uint8_t begin[ID_BYTES];
    uint8_t end[ID_BYTES + 1] = {0};
    clustering_of_id(table, id, begin);
    memcpy(end, begin, ID_BYTES);
    struct message_read query = {.table = table,
                                 .begin = slice_of(begin, ID_BYTES),
                                 .end = slice_of(end, sizeof(end)),
                                 .limit_rows = 1,
                                 .limit_bytes = ROW_MAX_BYTES};
    struct partition partition = partition_conversation(&core->cluster, &order->conversation);
    read_start(core, op, &partition, &query, level_reads(core, &order->conversation), next);
}

/* The record came with the entry, too. So late nobody is told what it was; who asks, finds it. */
static bool record_is_gone(const struct core *core, const struct op *op)
{
    const struct fanout_order *order = op->request;
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK && order->kind == HAPPENED_CHANGE);
    return is_missing_here(core, op) &&
           message_id_unix_ms(&order->message) <= garbage_recorded_ms(core);
}

/* Its record says which message was changed; that one is read too, so that nobody is told of a
 * change before a quorum has it. */
static void takeover_change_read(struct core *core, struct op *op)
{
    struct fanout_order *order = op->request;
    COLUMBA_ASSERT(order->kind == HAPPENED_CHANGE);
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    struct change_record record;
    if (op->status.error != COLUMBA_OK) {
        takeover_give_up(core, op);
        return;
    }
    if (record_is_gone(core, op)) {
        fanout_begin(core, op, order, takeover_fanned_out);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    if (!packed_reader_next(&reader, &row) || !row_find(row.row, COLUMN_CHANGE_RECORD, &cell) ||
        change_record_decode(cell.value, &record) != COLUMBA_OK) {
        takeover_give_up(core, op);
        return;
    }
    order->stamp = cell.timestamp;
    if (row_find(row.row, COLUMN_CHANGE_MENTIONS, &cell) &&
        !fanout_mentions_keep(op, cell.value, &order->conversation, &order->mentions)) {
        takeover_give_up(core, op);
        return;
    }
    fanout_order_of_change(order, &record, &order->message);
    row_read(core, op, TABLE_MESSAGE, &record.message, takeover_message_read);
}

static void takeover_act_read(struct core *core, struct op *op);

static void takeover_owner_sought(struct core *core, struct op *op)
{
    const struct fanout_order *order = op->request;
    if (op->status.error == COLUMBA_OK) {
        row_read(core, op, TABLE_CHANGE, &order->message, takeover_act_read);
    } else {
        takeover_failed(core, op);
        op_end(core, op);
    }
}

/* Replaces op->request while the members' rows are read. */
struct act_takeover {
    struct fanout_order order; /* first: others take op->request for it */
    struct act_record record;
};

static void takeover_members_read(struct core *core, struct op *op)
{
    struct act_takeover *act = op->request;
    const uint64_t version = act_version_of_id(&act->order.message);
    if (op->status.error != COLUMBA_OK || !act_overridden_remove(op, version, &act->record)) {
        takeover_failed(core, op);
        op_end(core, op);
    } else if (act->record.user_count == 0) {
        outbox_done(core, &act->order.conversation, &act->order.message);
        takeover_succeeded(core);
        op_end(core, op);
    } else {
        act_tell(core, op, &act->order.conversation, version, &act->record, takeover_fanned_out);
    }
}

static void takeover_members_ask(struct core *core, struct op *op, struct slice encoded)
{
    struct act_takeover *act = op_allocate(op, sizeof(*act));
    struct slice kept;
    if (act == NULL || !op_keep(op, encoded, &kept) ||
        act_record_decode(kept, &act->record) != COLUMBA_OK) {
        takeover_failed(core, op);
        op_end(core, op);
        return;
    }
    act->order = *(const struct fanout_order *)op->request;
    op->request = act;
    act_overridden_read(core, op, &act->order.conversation, &act->record, takeover_members_read);
}

/* Its row says whom it concerns. Its coordinator may not have come to look for an owner either. */
static void takeover_act_read(struct core *core, struct op *op)
{
    const struct fanout_order *order = op->request;
    COLUMBA_ASSERT(order->kind == HAPPENED_ACT);
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    struct act_record record;
    if (op->status.error != COLUMBA_OK) {
        takeover_give_up(core, op);
        return;
    }
    packed_reader_init(&reader, op->read->packed);
    if (!packed_reader_next(&reader, &row) || !row_find(row.row, COLUMN_CHANGE_ACT, &cell) ||
        act_record_decode(cell.value, &record) != COLUMBA_OK) {
        takeover_give_up(core, op);
        return;
    }
    if (op->act == NULL && heir_may_be_needed(&record)) {
        act_owner_seek(core, op, &order->conversation, takeover_owner_sought);
        return;
    }
    if (act_can_be_overridden(&record)) {
        takeover_members_ask(core, op, cell.value);
        return;
    }
    act_tell(core, op, &order->conversation, act_version_of_id(&order->message), &record,
             takeover_fanned_out);
}

/* False: no room among the operations. */
static bool takeover_begin(struct core *core, const struct outbox_entry *entry)
{
    COLUMBA_ASSERT(core->takeovers.under_way < OUTBOX_TAKEOVERS_MAX);
    if (entry->kind == HAPPENED_PUSH) {
        core->takeovers.under_way++; /* it may end at once */
        bool begun = push_begin(core, entry, takeover_pushed);
        core->takeovers.under_way -= begun ? 0 : 1;
        return begun;
    }
    struct op *op = op_begin(core);
    struct fanout_order *order = op == NULL ? NULL : op_allocate(op, sizeof(*order));
    if (order == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        return false;
    }
    /* Any version it finds may be stale: the members are read anew. */
    *order = (struct fanout_order){.kind = entry->kind,
                                   .conversation = entry->conversation,
                                   .message = entry->message,
                                   .sender = entry->sender,
                                   .membership_version = MEMBERSHIP_VERSION_UNREAD};
    op->request = order;
    op->hands_on = true;
    core->counters.takeovers++;
    core->takeovers.under_way++;
    switch (entry->kind) {
    case HAPPENED_MESSAGE:
        row_read(core, op, TABLE_MESSAGE, &entry->message, takeover_message_read);
        break;
    case HAPPENED_CHANGE:
        row_read(core, op, TABLE_CHANGE, &entry->message, takeover_change_read);
        break;
    case HAPPENED_ACT:
        row_read(core, op, TABLE_CHANGE, &entry->message, takeover_act_read);
        break;
    default:
        fanout_begin(core, op, order, takeover_fanned_out);
        break;
    }
    return true;
}

/* A takeover decides by this node's clock whether the message has expired, and the members' inboxes
 * keep that decision. Until the clock is confirmed, the other replicas take over. */
static bool takeover_may_begin(const struct core *core)
{
    return clock_may_stamp(core) && core->takeovers.under_way < takeovers_at_once(core);
}

void takeover_tick(struct core *core)
{
    struct outbox_entry *entry;
    while (takeover_may_begin(core) && (entry = outbox_try_next(core)) != NULL) {
        if (!takeover_begin(core, entry)) {
            outbox_pause(core, entry);
        }
    }
}

uint64_t takeover_next_due_ms(const struct core *core)
{
    return takeover_may_begin(core) ? outbox_next_due_ms(&core->outbox) : UINT64_MAX;
}
