#include "node/core/coordinator/members/deletion.h"

#include "base/assert.h"
#include "base/hlc.h"
#include "base/sort.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/members/reading.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"
#include "node/store/row/erased.h"

constexpr uint32_t PAGE_USERS = 256;
static_assert(PAGE_USERS * (2 * NAME_MAX_BYTES + READING_BYTES + KIB) <= PAGE_MAX_BYTES,
              "a read by keys returns all of its members' rows");

/* A send that arrives later than this after the time in its id is normally moved. */
constexpr uint64_t LATE_SEND_MS = 2000;

enum walk_state : uint8_t { WALK_NEW, WALK_MEMBERS, WALK_REMOVALS, WALK_DONE };

/* It is copied from one operation to the next, so it points into none. */
struct walk {
    struct fanout_order order;
    fanout_done *at_end;
    /* The message's write timestamp lies between these. */
    uint64_t sent_min;
    uint64_t sent_max;
    enum walk_state state;
    /* Where the next page begins: a key, or with its last byte the first one after that key. */
    uint8_t begin[ID_BYTES + 1];
    uint8_t begin_bytes;
    uint32_t skip; /* users of the removal at `begin` who are done */
};

static void walk_step(struct core *core, struct op *op);

/* The outbox entry stays, so a replica repeats the whole fan-out. */
static void walk_fail(struct core *core, struct op *op, fanout_done *at_end)
{
    core->counters.fanouts_failed++;
    if (at_end != nullptr) {
        at_end(core, op, false);
    }
    op_end(core, op);
}

static void page_told(struct core *core, struct op *op, bool reached_all)
{
    const struct walk *walk = op->request;
    struct op *next =
        reached_all && walk->state != WALK_DONE ? op_begin_coordinated(core) : nullptr;
    if (next == nullptr) {
        if (walk->at_end != nullptr) {
            walk->at_end(core, op, reached_all && walk->state == WALK_DONE);
        }
        return;
    }
    struct walk *copy = op_allocate(next, sizeof(*copy));
    if (copy == nullptr) {
        walk_fail(core, next, walk->at_end);
        return;
    }
    *copy = *walk;
    next->request = copy;
    walk_step(core, next);
}

static void page_tell(struct core *core, struct op *op, const struct id *users, uint32_t count)
{
    const struct walk *walk = op->request;
    COLUMBA_ASSERT(users != nullptr && count <= PAGE_USERS);
    struct fanout_order order = walk->order;
    order.users = users;
    order.user_count = count;
    order.has_more_parts = walk->state != WALK_DONE;
    fanout_begin(core, op, &order, page_told);
}

static void nobody_tell(struct core *core, struct op *op)
{
    page_tell(core, op, &(struct id){}, 0);
}

static void begin_set(struct walk *walk, const uint8_t key[ID_BYTES], bool is_after)
{
    memcpy(walk->begin, key, ID_BYTES);
    walk->begin_bytes = is_after ? ID_BYTES + 1 : ID_BYTES;
    walk->skip = 0;
}

static bool was_passed_over(const struct walk *walk, struct slice row)
{
    const struct member_row member = member_row_read(row);
    const bool has_returned =
        member.act != member.first_act &&
        hlc_unix_ms(member.act) + CLOCK_AHEAD_MAX_MS >= hlc_unix_ms(walk->order.stamp);
    const bool could_read = walk->order.kind == HAPPENED_ACT ||
                            reading_includes(member.reads, walk->sent_min) ||
                            reading_includes(member.reads, walk->sent_max);
    return member.is_known && (!member.is_in || has_returned) && could_read;
}

static void members_read(struct core *core, struct op *op)
{
    struct walk *walk = op->request;
    struct id *users = op_allocate(op, PAGE_USERS * sizeof(*users));
    if (op->status.error != COLUMBA_OK || users == nullptr) {
        walk_fail(core, op, walk->at_end);
        return;
    }
    const bool is_scan = op->read->query.keys.size == 0;
    struct packed_reader reader;
    struct packed_row row;
    uint32_t count = 0;
    packed_reader_init(&reader, op->read->packed);
    while (count < PAGE_USERS && packed_reader_next(&reader, &row)) {
        if (was_passed_over(walk, row.row) && id_from_slice(row.clustering, &users[count])) {
            count++;
        }
        if (is_scan) {
            begin_set(walk, row.clustering.data, true);
        }
    }
    if (is_scan && !op->read->more) {
        walk->state = WALK_DONE;
    }
    page_tell(core, op, users, count);
}

/* From walk->begin on, unless there are `keys`. */
static void page_read(struct core *core, struct op *op, enum table table, struct slice keys,
                      op_next *next)
{
    const struct walk *walk = op->request;
    const struct id *conversation = &walk->order.conversation;
    const struct message_read query = {
        .table = table,
        .flags = table == TABLE_MEMBER ? READ_IGNORES_WATERMARKS : 0,
        .keys = keys,
        .begin = slice_of(walk->begin, keys.size > 0 ? 0 : walk->begin_bytes),
        .limit_rows = PAGE_USERS,
        .limit_bytes = PAGE_MAX_BYTES};
    const struct partition partition = partition_conversation(&core->cluster, conversation);
    read_start(core, op, &partition, &query, level_reads(core, conversation), next);
}

static int id_order(const void *a, const void *b)
{
    return id_compare(a, b);
}

static void candidates_read(struct core *core, struct op *op, struct id *users, uint32_t count)
{
    uint8_t buffer[PAGE_USERS * (1 + ID_BYTES)];
    struct writer keys = writer_of(buffer, sizeof(buffer));
    sort_heap(users, count, sizeof(*users), id_order);
    for (uint32_t i = 0; i < count; i++) {
        if (i == 0 || !id_equal(&users[i], &users[i - 1])) {
            writer_sized(&keys, slice_of(users[i].bytes, ID_BYTES));
        }
    }
    COLUMBA_ASSERT(count > 0 && !keys.failed);
    page_read(core, op, TABLE_MEMBER, writer_done(&keys), members_read);
}

/* Erasing the user who made a change of members also erases whom that change concerned. */
static bool is_erased_act(const struct packed_row *row)
{
    const uint8_t *key = row->clustering.data;
    return row_is_erased(row->row) && memcmp(key, key + ID_BYTES / 2, ID_BYTES / 2) == 0;
}

/* False: the page is full, and the next one continues with this row. */
static bool removal_take(struct walk *walk, const struct packed_row *row, struct id *users,
                         uint32_t *count)
{
    struct cell cell;
    struct act_record record;
    if (row_find(row->row, COLUMN_CHANGE_ACT, &cell) &&
        act_record_decode(cell.value, &record) == COLUMBA_OK && record.kind == ACT_REMOVE) {
        const bool continues = memcmp(walk->begin, row->clustering.data, ID_BYTES) == 0;
        for (uint32_t i = continues ? walk->skip : 0; i < record.user_count; i++) {
            if (*count == PAGE_USERS) {
                begin_set(walk, row->clustering.data, false);
                walk->skip = i;
                return false;
            }
            memcpy(users[*count].bytes, record.users + ((size_t)i * ID_BYTES), ID_BYTES);
            (*count)++;
        }
    }
    begin_set(walk, row->clustering.data, true);
    return true;
}

static void removals_read(struct core *core, struct op *op)
{
    struct walk *walk = op->request;
    if (op->status.error != COLUMBA_OK) {
        walk_fail(core, op, walk->at_end);
        return;
    }
    struct id users[PAGE_USERS];
    uint32_t count = 0;
    bool is_whole = true;
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, op->read->packed);
    while (is_whole && packed_reader_next(&reader, &row)) {
        if (is_erased_act(&row)) {
            walk->state = WALK_MEMBERS;
            walk->begin_bytes = 0;
            nobody_tell(core, op);
            return;
        }
        is_whole = removal_take(walk, &row, users, &count);
    }
    if (is_whole && !op->read->more) {
        walk->state = WALK_DONE;
    }
    if (count == 0) {
        nobody_tell(core, op);
    } else {
        candidates_read(core, op, users, count);
    }
}

static void conversation_read(struct core *core, struct op *op)
{
    struct walk *walk = op->request;
    const struct members_load *load = op->load;
    if (op->status.error != COLUMBA_OK) {
        walk_fail(core, op, walk->at_end);
        return;
    }
    if (load->is_erased || load->version == load->first_version ||
        load->version <= walk->sent_min) {
        walk->state = WALK_DONE;
        nobody_tell(core, op);
        return;
    }
    walk->state = load->is_channel ? WALK_REMOVALS : WALK_MEMBERS;
    if (load->is_channel) {
        begin_set(walk, act_id_of_version(walk->sent_min).bytes, false);
    }
    walk_step(core, op);
}

static void walk_step(struct core *core, struct op *op)
{
    const struct walk *walk = op->request;
    const struct id *conversation = &walk->order.conversation;
    COLUMBA_ASSERT(walk->state != WALK_DONE);
    if (walk->state == WALK_NEW) {
        members_load_none(core, op, conversation, level_reads(core, conversation),
                          conversation_read);
    } else if (walk->state == WALK_MEMBERS) {
        page_read(core, op, TABLE_MEMBER, slice_of(nullptr, 0), members_read);
    } else {
        page_read(core, op, TABLE_CHANGE, slice_of(nullptr, 0), removals_read);
    }
}

/* Whether the fan-out will use the very members to whom the message was sent. */
static bool members_are_unchanged(struct core *core, const struct fanout_order *order,
                                  uint64_t sent)
{
    if (order->is_channel) {
        return order->membership_version <= sent;
    }
    const struct members *members = members_cache_get(&core->members, &order->conversation);
    return members != nullptr && order->membership_version <= members->version &&
           members->version <= sent;
}

/* Tells the members, as `order` says. */
static void walk_begin(struct core *core, struct op *op, const struct fanout_order *order,
                       struct walk values)
{
    struct walk *walk = op_allocate(op, sizeof(*walk));
    if (walk == nullptr) {
        walk_fail(core, op, values.at_end);
        return;
    }
    *walk = values;
    walk->order.kind = order->kind;
    walk->order.conversation = order->conversation;
    walk->order.message = order->message;
    walk->order.outbox_message = order->outbox_message;
    walk->order.sender = order->sender;
    struct fanout_order first = *order;
    first.has_more_parts = true;
    op->request = walk;
    fanout_begin(core, op, &first, page_told);
}

void deletion_tell_erasure(struct core *core, struct op *op, const struct fanout_order *order,
                           fanout_done *at_end)
{
    COLUMBA_ASSERT(order->kind == HAPPENED_ACT && order->users != nullptr);
    walk_begin(core, op, order,
               (struct walk){.order.stamp = act_version_of_id(&order->message), .at_end = at_end});
}

void deletion_tell(struct core *core, struct op *op, const struct fanout_order *order,
                   uint64_t sent, fanout_done *at_end)
{
    COLUMBA_ASSERT(order->kind == HAPPENED_DELETION && order->users == nullptr);
    if (members_are_unchanged(core, order, sent)) {
        fanout_begin(core, op, order, at_end);
        return;
    }
    const uint64_t id_ms = message_id_unix_ms(&order->message);
    walk_begin(core, op, order,
               (struct walk){.order.stamp = order->stamp,
                             .at_end = at_end,
                             .sent_min = sent != 0 ? sent : hlc_of_unix_ms(id_ms),
                             .sent_max = sent != 0 ? sent : hlc_of_unix_ms(id_ms + LATE_SEND_MS)});
}
