/*
 * What a device is told with an event: the message that it is about, and of a change its record,
 * which names the message. Rows are read by their keys, the next ones of one conversation and one
 * table together; a message that several events are about is read and sent once.
 */
#include "base/assert.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "node/core/coordinator/crowd/join.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/members/reading.h"
#include "node/core/coordinator/read/shared_read.h"
#include "node/core/coordinator/sync/sync.h"
#include "node/core/coordinator/sync/sync_names.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "proto/change.h"

/* What one answer carries of messages; a single one may be as large as a page. */
#define SYNC_CONTENT_BYTES PAGE_MAX_BYTES
/* Beside them, for each event: ids, numbers, and a change's record. */
#define SYNC_EVENT_BYTES (CHANGE_RECORD_MAX_BYTES + 128u)
/* When so much was read for one answer, it ends with the next event. */
#define SYNC_READ_BYTES (2u * SYNC_CONTENT_BYTES)
#define KEY_BYTES (1u + ID_BYTES)

_Static_assert(SYNC_CONTENT_BYTES + SYNC_EVENTS_MAX * SYNC_EVENT_BYTES + 64u * KIB <=
                   FRAME_PAYLOAD_MAX_BYTES,
               "an answer fits a frame");

/* Items that are read together: of one conversation, from one table. */
struct group {
    struct id conversation;
    uint8_t table;
};

static void group_load(struct core *core, struct op *op);

static bool is_of_group(const struct sync_item *item, const struct group *group)
{
    return item->awaits == group->table &&
           id_equal(&item->event.conversation, &group->conversation);
}

/* ---- rows that were read ---- */

static bool row_keep(struct op *op, struct message_history_row *row)
{
    return op_keep(op, row->content, &row->content) && op_keep(op, row->edited, &row->edited) &&
           op_keep(op, row->marks, &row->marks) && op_keep(op, row->totals, &row->totals) &&
           op_keep(op, row->deleted_sender, &row->deleted_sender);
}

static size_t row_bytes(const struct message_history_row *row)
{
    return row->content.size + row->edited.size + row->marks.size + row->totals.size +
           row->deleted_sender.size;
}

static bool times_are_known(const struct sync *sync, const struct group *group)
{
    return id_equal(&sync->times.conversation, &group->conversation);
}

/* Did it happen in a channel when the user was not there? In a group nobody would have told it. */
static bool is_outside(const struct sync *sync, uint64_t stamp)
{
    return sync->is_channel && stamp != CONTENT_SETTLED &&
           (stamp < sync->from || stamp >= sync->until);
}

/* When a message was sent, or deleted. */
static uint64_t sent_stamp(const struct packed_row *row)
{
    struct cell cell;
    bool is_there = row_find(row->row, COLUMN_MESSAGE_CONTENT, &cell) ||
                    row_find(row->row, COLUMN_MESSAGE_DELETED, &cell);
    return is_there ? cell.timestamp : CONTENT_SETTLED;
}

/* A change to a message that the user may not read is not told, nor anything of a channel's. */
static void items_hide(struct sync *sync, const struct packed_row *row, const struct group *group,
                       bool is_seen)
{
    struct id message = clustering_to_id(TABLE_MESSAGE, row->clustering.data);
    bool was_out = is_outside(sync, sent_stamp(row));
    for (uint32_t i = sync->wanted; i < sync->item_count; i++) {
        struct sync_item *item = &sync->items[i];
        if (is_of_group(item, group) && id_equal(&item->subject, &message)) {
            bool is_of_sending = happening_about(item->event.kind) == ABOUT_MESSAGE;
            const bool is_kept_from = !is_seen && (sync->is_channel || !is_of_sending);
            item->is_hidden = item->is_hidden || is_kept_from || (is_of_sending && was_out);
        }
    }
}

/* False: no memory. */
static bool message_take(const struct core *core, struct op *op, const struct packed_row *packed,
                         const struct group *group)
{
    struct sync *sync = op->request;
    COLUMBA_ASSERT(group->table == TABLE_MESSAGE);
    struct packed_row seen = *packed;
    struct message_history_row row;
    bool is_told = false;
    const struct message_view view = {.user = sync->user, .now_ms = clock_message_ms(core)};
    const enum columba_error sight =
        times_are_known(sync, group) ? reader_may_see(op, &sync->times, &seen) : COLUMBA_OK;
    if (sight == ERR_NO_MEMORY) {
        return false;
    }
    bool is_seen = sight == COLUMBA_OK;
    if (sync->is_channel || !is_seen) {
        items_hide(sync, packed, group, is_seen);
    }
    if (!is_seen || !message_row_show(&seen, &view, &row)) {
        return true;
    }
    /* A deletion has no text, and a device may have kept what it had decrypted. */
    const bool is_cleared = times_are_known(sync, group) && !row.is_deleted &&
                            id_compare(&row.message, &sync->times.cleared) <= 0;
    for (uint32_t i = sync->wanted; i < sync->item_count; i++) {
        struct sync_item *item = &sync->items[i];
        if (!is_of_group(item, group) || !id_equal(&item->subject, &row.message)) {
            continue;
        }
        if (is_cleared && happening_about(item->event.kind) == ABOUT_CHANGE) {
            item->is_hidden = true;
        } else if (sync->with_messages) {
            item->row = sync->row_count + 1;
            item->row_bytes = is_told ? 0 : row_bytes(&row);
            is_told = true;
        }
    }
    if (is_told) {
        COLUMBA_ASSERT(sync->row_count < sync->item_count);
        sync->rows[sync->row_count++] = row;
    }
    return !is_told || row_keep(op, &sync->rows[sync->row_count - 1]);
}

/* The session may not have heard of the leaving yet, and keeps no earlier stays; the member's row
 * has both. */
static bool change_is_outside(const struct sync *sync, const struct group *group, uint64_t stamp)
{
    const struct reader_times *times = &sync->times;
    if (sync->is_channel && times_are_known(sync, group) && (!times->is_in || stamp < sync->came)) {
        return !times->is_known || !reading_includes(times->windows, stamp) ||
               is_outside(sync, stamp);
    }
    return is_outside(sync, stamp);
}

/* The record says which message is read next. */
static bool record_take(struct op *op, const struct packed_row *packed, const struct group *group)
{
    struct sync *sync = op->request;
    COLUMBA_ASSERT(group->table == TABLE_CHANGE); /* the other one that has rows of interest */
    struct change_record record;
    struct slice kept;
    struct cell cell;
    struct id change;
    if (!sync_act_take(op, &group->conversation, packed)) {
        return false;
    }
    if (!id_from_slice(packed->clustering, &change) ||
        !row_find(packed->row, COLUMN_CHANGE_RECORD, &cell) ||
        change_record_decode(cell.value, &record) != COLUMBA_OK) {
        return true;
    }
    if (!op_keep(op, cell.value, &kept)) {
        return false;
    }
    for (uint32_t i = 0; i < sync->item_count; i++) {
        struct sync_item *item = &sync->items[i];
        if (is_of_group(item, group) && id_equal(&item->subject, &change)) {
            bool is_of_message = happening_about(item->event.kind) == ABOUT_CHANGE;
            item->record = kept;
            item->is_hidden = change_is_outside(sync, group, cell.timestamp);
            item->subject = record.message;
            item->awaits = is_of_message ? TABLE_MESSAGE : 0; /* which decides who may hear of it */
        }
    }
    return true;
}

/* The row has come, whether it is shown or not: nobody reads it again. */
static void row_came(struct sync *sync, const struct packed_row *packed, const struct group *group)
{
    if (packed->clustering.size != ID_BYTES) {
        return;
    }
    struct id subject = clustering_to_id((enum table)group->table, packed->clustering.data);
    for (uint32_t i = sync->wanted; i < sync->item_count; i++) {
        struct sync_item *item = &sync->items[i];
        if (is_of_group(item, group) && id_equal(&item->subject, &subject)) {
            item->awaits = 0;
        }
    }
}

/* Records first, so that a message which was sent and changed is read once. */
static bool group_next(const struct sync *sync, struct group *out_group)
{
    const struct sync_item *next = NULL;
    for (uint32_t i = sync->wanted; i < sync->reach; i++) {
        const struct sync_item *item = &sync->items[i];
        if (item->awaits == TABLE_CHANGE || (item->awaits != 0 && next == NULL)) {
            next = item;
        }
        if (item->awaits == TABLE_CHANGE) {
            break;
        }
    }
    if (next != NULL) {
        *out_group =
            (struct group){.conversation = next->event.conversation, .table = next->awaits};
    }
    return next != NULL;
}

/* Nothing is read beyond the next `count` items of the group. */
static void reach_limit(struct sync *sync, const struct group *group, uint32_t count)
{
    for (uint32_t i = sync->wanted; i < sync->reach; i++) {
        if (is_of_group(&sync->items[i], group) && count-- == 0) {
            sync->reach = i;
        }
    }
}

/* Messages are read newest first and told oldest first: where they are large, a page is full of
 * those for which the answer has no room. The next one asks for no more than fitted. */
static void messages_count(struct sync *sync, const struct group *group, size_t bytes,
                           uint32_t row_count)
{
    sync->read_bytes += bytes;
    if (sync->read_bytes > SYNC_READ_BYTES) {
        uint32_t next = sync->wanted;
        while (next < sync->reach && sync->items[next++].awaits == 0) {
        }
        sync->reach = next;
    } else if (bytes > SYNC_CONTENT_BYTES / 2) {
        reach_limit(sync, group, row_count);
    }
}

static void rows_take(struct core *core, struct op *op, const struct group *group,
                      struct slice packed, bool more)
{
    struct sync *sync = op->request;
    struct packed_reader reader;
    struct packed_row row;
    uint32_t row_count = 0;
    packed_reader_init(&reader, packed);
    for (; packed_reader_next(&reader, &row); row_count++) {
        bool is_taken = group->table == TABLE_MESSAGE ? message_take(core, op, &row, group)
                                                      : record_take(op, &row, group);
        if (!is_taken) {
            op->status.error = ERR_NO_MEMORY;
            sync->content_done(core, op);
            return;
        }
        row_came(sync, &row, group);
    }
    for (uint32_t i = 0; !more && i < sync->item_count; i++) {
        if (is_of_group(&sync->items[i], group)) {
            sync->items[i].awaits = 0; /* it is not there; whoever shows it has to ask */
        }
    }
    if (group->table == TABLE_MESSAGE) {
        messages_count(sync, group, packed.size, row_count);
    }
    if (sync->is_channel && (group->table == TABLE_CHANGE || more)) {
        /* A message is judged by times that were read after it: the user may leave in between. */
        sync->times = (struct reader_times){.is_known = false};
    }
    group_load(core, op);
}

/* A new message is for whoever is told of it, but for a channel's, which is told to whoever reads
 * the log. One that was changed may be from before the user came to the conversation, or have been
 * changed since it left; and in a channel so may the change itself. */
static bool needs_times(const struct sync *sync, const struct group *group, struct slice packed)
{
    if ((group->table != TABLE_MESSAGE && !sync->is_channel) || times_are_known(sync, group)) {
        return false;
    }
    bool needs = sync->is_channel || !reader_rows_are_as_sent(packed);
    for (uint32_t i = sync->wanted; !needs && i < sync->item_count; i++) {
        const struct sync_item *item = &sync->items[i];
        needs = is_of_group(item, group) && item->event.kind != HAPPENED_MESSAGE;
    }
    return needs;
}

/* The session's place in the channel; NULL: of the user's log, or the session is gone. */
static struct follow *follow_of(struct core *core, const struct op *op)
{
    const struct sync *sync = op->request;
    bool is_there = sync->is_channel && sync_session(core, op) != NULL;
    return is_there ? container_of(sync->log, struct follow, log) : NULL;
}

static void times_read(struct core *core, struct op *op)
{
    struct sync *sync = op->request;
    struct group group;
    bool is_due = group_next(sync, &group);
    COLUMBA_ASSERT(is_due);
    if (op->status.error == COLUMBA_OK &&
        !reader_times_take(op, &group.conversation, &sync->times)) {
        op->status.error = ERR_NO_MEMORY;
    }
    struct follow *follow = follow_of(core, op);
    if (follow != NULL && op->status.error == COLUMBA_OK) {
        follow->seen_version = sync->times.is_in ? sync->members_version : 0;
    }
    if (op->status.error != COLUMBA_OK) {
        sync->content_done(core, op);
        return;
    }
    rows_take(core, op, &group, sync->packed, sync->packed_more);
}

/* Nothing was added to these messages, and all were sent since the user came. */
static bool are_since(const struct sync *sync, struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    bool are = reader_rows_are_as_sent(packed);
    packed_reader_init(&reader, packed);
    while (are && packed_reader_next(&reader, &row)) {
        are = sent_stamp(&row) >= sync->came;
    }
    return are;
}

/* Of these changes. Only the member's row says when it was there before. */
static bool may_be_of_earlier_stay(const struct sync *sync, struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        if (row_find(row.row, COLUMN_CHANGE_RECORD, &cell) && cell.timestamp >= sync->from &&
            cell.timestamp < sync->came) {
            return true;
        }
    }
    return false;
}

/* While a channel's members are the same as when the user was seen among them, nobody has to look
 * for each of those who are told of a message. */
static void members_version_read(struct core *core, struct op *op)
{
    struct sync *sync = op->request;
    const struct follow *follow = follow_of(core, op);
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    struct group group;
    bool is_due = group_next(sync, &group);
    COLUMBA_ASSERT(is_due);
    sync->members_version = 0;
    if (op->status.error == COLUMBA_OK) {
        packed_reader_init(&reader, op->read->packed);
        if (packed_reader_next(&reader, &row) &&
            row_find(row.row, COLUMN_CONVERSATION_MEMBERSHIP_VERSION, &cell)) {
            sync->members_version = bytes_get_u64_be(cell.value.data);
        }
    }
    bool is_in = follow != NULL && sync->members_version != 0 &&
                 follow->seen_version == sync->members_version;
    if (is_in && group.table == TABLE_CHANGE && !may_be_of_earlier_stay(sync, sync->packed)) {
        rows_take(core, op, &group, sync->packed, sync->packed_more);
        return;
    }
    if (is_in && group.table == TABLE_MESSAGE && are_since(sync, sync->packed)) {
        sync->times = (struct reader_times){
            .conversation = group.conversation, .is_known = true, .is_in = true};
        rows_take(core, op, &group, sync->packed, sync->packed_more);
        return;
    }
    reader_times_load(core, op, &group.conversation, &sync->user, times_read);
}

static void group_joined(struct core *core, struct op *op)
{
    struct sync *sync = op->request;
    if (op->status.error != COLUMBA_OK) {
        sync->content_done(core, op);
        return;
    }
    struct group group;
    bool is_due = group_next(sync, &group);
    COLUMBA_ASSERT(is_due);
    if (!needs_times(sync, &group, op->read->packed)) {
        rows_take(core, op, &group, op->read->packed, op->read->more);
        return;
    }
    sync->packed_more = op->read->more;
    if (!op_keep(op, op->read->packed, &sync->packed)) {
        op->status.error = ERR_NO_MEMORY;
        sync->content_done(core, op);
        return;
    }
    if (sync->is_channel) {
        const struct message_read query = {
            .table = TABLE_CONVERSATION, .limit_rows = 1, .limit_bytes = ROW_MAX_BYTES};
        struct partition partition = partition_conversation(&core->cluster, &group.conversation);
        shared_read_start(core, op, &partition, &query,
                          cluster_device_level(&core->cluster, &group.conversation),
                          members_version_read);
        return;
    }
    reader_times_load(core, op, &group.conversation, &sync->user, times_read);
}

/* An event about a reaction comes with that reaction, also where the message is crowded. */
static void group_read(struct core *core, struct op *op)
{
    const struct sync *sync = op->request;
    struct crowd_key actors[SYNC_EVENTS_MAX];
    struct group group;
    if (!crowd_join_is_needed(op) || !group_next(sync, &group)) {
        group_joined(core, op);
        return;
    }
    struct crowd_join join = {.conversation = group.conversation,
                              .reader = sync->user,
                              .others = actors,
                              .level = cluster_device_level(&core->cluster, &group.conversation)};
    for (uint32_t i = sync->wanted; i < sync->item_count; i++) {
        struct change_record record;
        if (is_of_group(&sync->items[i], &group) &&
            change_record_decode(sync->items[i].record, &record) == COLUMBA_OK &&
            record.kind == CHANGE_REACTION) {
            const struct id actor = id_of_name(ID_USER, record.actor);
            actors[join.other_count] = crowd_key_of(&record.message, &actor);
            join.other_count++;
        }
    }
    crowd_join(core, op, &join, group_joined);
}

/* ---- what is read next ---- */

static int clustering_compare(const void *a, const void *b)
{
    return memcmp(a, b, KEY_BYTES);
}

/* Ascending, each once. */
static struct slice group_keys(struct core *core, const struct sync *sync,
                               const struct group *group, uint32_t *out_count)
{
    uint8_t *keys = effects_allocate(&core->effects, sync->item_count * (size_t)KEY_BYTES);
    uint32_t count = 0;
    for (uint32_t i = 0; keys != NULL && i < sync->reach; i++) {
        if (is_of_group(&sync->items[i], group)) {
            uint8_t *key = keys + (size_t)count++ * KEY_BYTES;
            key[0] = ID_BYTES;
            clustering_of_id((enum table)group->table, &sync->items[i].subject, key + 1);
        }
    }
    if (keys == NULL) {
        return slice_of(NULL, 0);
    }
    COLUMBA_ASSERT(count > 0); /* group_next has found one */
    sort_heap(keys, count, KEY_BYTES, clustering_compare);
    uint32_t unique = count > 0 ? 1 : 0;
    for (uint32_t i = 1; i < count; i++) {
        const uint8_t *key = keys + (size_t)i * KEY_BYTES;
        if (memcmp(key, keys + (size_t)(unique - 1) * KEY_BYTES, KEY_BYTES) != 0) {
            memmove(keys + (size_t)unique++ * KEY_BYTES, key, KEY_BYTES);
        }
    }
    *out_count = unique;
    return slice_of(keys, unique * (size_t)KEY_BYTES);
}

/* Counts the first items that have what they need. True: no more of them fit an answer, or the
 * next one needs its names. */
static bool wanted_count(struct sync *sync)
{
    COLUMBA_ASSERT(sync->wanted <= sync->reach && sync->reach <= sync->item_count);
    while (sync->wanted < sync->reach && sync->items[sync->wanted].awaits == 0) {
        if (sync_names_are_due(&sync->items[sync->wanted])) {
            return true;
        }
        size_t bytes = sync->content_bytes + sync->items[sync->wanted].row_bytes;
        if (bytes > SYNC_CONTENT_BYTES && sync->wanted > 0) {
            return true;
        }
        sync->content_bytes = bytes;
        sync->wanted++;
    }
    return false;
}

static void names_read(struct core *core, struct op *op)
{
    struct sync *sync = op->request;
    if (op->status.error == COLUMBA_OK && !sync_names_take(op, &sync->items[sync->wanted])) {
        op->status = (struct message_status){.error = ERR_NO_MEMORY};
    }
    (op->status.error == COLUMBA_OK ? group_load : sync->content_done)(core, op);
}

static void group_load(struct core *core, struct op *op)
{
    struct sync *sync = op->request;
    struct group group;
    if (wanted_count(sync) || !group_next(sync, &group)) {
        if (sync->wanted < sync->reach && sync_names_are_due(&sync->items[sync->wanted])) {
            sync_names_read(core, op, &sync->items[sync->wanted], names_read);
            return;
        }
        op->status.error = COLUMBA_OK;
        sync->content_done(core, op);
        return;
    }
    uint32_t count = 0;
    struct message_read query = {.table = group.table,
                                 .keys = group_keys(core, sync, &group, &count),
                                 .flags = group.table == TABLE_MESSAGE ? READ_SHOWS_UNDECIDED : 0,
                                 .limit_rows = count,
                                 .limit_bytes = PAGE_MAX_BYTES};
    if (query.keys.size == 0) {
        op->status.error = ERR_NO_MEMORY;
        sync->content_done(core, op);
        return;
    }
    struct partition partition = partition_conversation(&core->cluster, &group.conversation);
    shared_read_start(core, op, &partition, &query,
                      cluster_device_level(&core->cluster, &group.conversation), group_read);
}

static uint8_t first_table(const struct sync *sync, uint8_t kind)
{
    switch (happening_about(kind)) {
    case ABOUT_MESSAGE:
        return sync->with_messages ? TABLE_MESSAGE : 0;
    case ABOUT_CHANGE:
    case ABOUT_RECORD:
        return TABLE_CHANGE;
    case ABOUT_NOTHING:
    case ABOUT_SIGNAL: /* in no log */
        break;
    }
    return 0;
}

void sync_content_load(struct core *core, struct op *op, bool with_messages, op_next *done)
{
    struct sync *sync = op->request;
    COLUMBA_ASSERT(sync->item_count <= SYNC_EVENTS_MAX);
    sync->content_done = done;
    sync->with_messages = with_messages;
    sync->wanted = 0;
    sync->reach = sync->item_count;
    sync->content_bytes = sync->read_bytes = 0;
    sync->row_count = 0;
    sync->times = (struct reader_times){.is_known = false};
    sync->rows = op_allocate(op, (sync->item_count + 1) * sizeof(*sync->rows));
    if (sync->rows == NULL) {
        op->status.error = ERR_NO_MEMORY;
        done(core, op);
        return;
    }
    for (uint32_t i = 0; i < sync->item_count; i++) {
        struct sync_item *item = &sync->items[i];
        item->subject = item->event.message;
        item->awaits = first_table(sync, item->event.kind);
    }
    group_load(core, op);
}

struct message_sync_event *sync_content_show(struct core *core, const struct sync *sync,
                                             uint32_t count, uint32_t room,
                                             struct message_sync_events *out_events)
{
    COLUMBA_ASSERT(count <= sync->item_count);
    struct message_sync_event *events =
        effects_allocate(&core->effects, (count + room + 1) * sizeof(*events));
    struct message_history_row *rows =
        effects_allocate(&core->effects, (sync->row_count + 1) * sizeof(*rows));
    uint32_t *places = effects_allocate(&core->effects, (sync->row_count + 1) * sizeof(*places));
    if (events == NULL || rows == NULL || places == NULL) {
        return NULL;
    }
    memset(places, 0, (sync->row_count + 1) * sizeof(*places));
    out_events->row_count = 0;
    out_events->event_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        const struct sync_item *item = &sync->items[i];
        COLUMBA_ASSERT(item->row <= sync->row_count);
        if (item->is_hidden) {
            continue;
        }
        if (item->row != 0 && places[item->row] == 0) {
            rows[out_events->row_count++] = sync->rows[item->row - 1];
            places[item->row] = out_events->row_count;
        }
        events[out_events->event_count++] = (struct message_sync_event){
            .kind = item->event.kind,
            .is_own = item->event.is_own,
            .conversation = item->event.conversation,
            .message = item->event.message,
            .row = places[item->row],
            .act_kind = item->act.kind,
            .act_flags = item->act.flags,
            .erased = item->erased != NULL ? *item->erased : (struct id){{0}},
            .user_total = item->act.user_count,
            .user_names = item->names,
            .record = item->record};
    }
    out_events->events = events;
    out_events->rows = rows;
    return events;
}
