#include "node/core/coordinator/members/act_rows.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cluster_format.h"
#include "node/core/coordinator/members/act_rules.h"
#include "node/core/coordinator/members/direct_blocks.h"
#include "node/core/coordinator/members/reading.h"
#include "node/core/state.h"
#include "node/store/row/erased.h"
#include "proto/change.h"
#include "proto/pair.h"

#define ROW_BYTES (256u + NAME_MAX_BYTES + READING_BYTES)

static void row_put(struct writer *packed, enum table table, struct slice clustering,
                    const struct row_writer *row)
{
    COLUMBA_ASSERT(row->cells > 0 && !row->writer.failed);
    packed_row_write(packed, &(struct packed_row){.table = (uint8_t)table,
                                                  .clustering = clustering,
                                                  .row = row_writer_done(row)});
}

static void cell_put(struct row_writer *row, uint8_t column, uint64_t stamp, const void *value,
                     size_t size)
{
    row_writer_cell(
        row, &(struct cell){.column = column, .timestamp = stamp, .value = slice_of(value, size)});
}

static uint64_t act_unix_ms(const struct core *core, const struct act *act)
{
    return act->created_at_ms == 0 ? core->unix_ms : act->created_at_ms;
}

static void retention_cell(const struct act *act, struct row_writer *row)
{
    uint32_t retention_s = act->settings.retention_s;
    COLUMBA_ASSERT(retention_s != 0); /* it would stay as it is */
    uint8_t value[4];
    bytes_put_u32_be(value, retention_s == RETENTION_FOREVER ? 0 : retention_s);
    cell_put(row, COLUMN_CONVERSATION_RETENTION, act->version, value, sizeof(value));
}

static void settings_cells(const struct act *act, struct row_writer *row)
{
    const struct act_settings *settings = &act->settings;
    COLUMBA_ASSERT(settings->history <= HISTORY_FROM_JOINING && settings->may_send <= ADMINS_MAY &&
                   settings->may_add <= ADMINS_MAY);
    if (settings->has_title) {
        cell_put(row, COLUMN_CONVERSATION_TITLE, act->version, settings->title.data,
                 settings->title.size);
    }
    if (settings->history != 0) {
        cell_put(row, COLUMN_CONVERSATION_HISTORY, act->version, &settings->history, 1);
    }
    if (settings->may_send != 0) {
        cell_put(row, COLUMN_CONVERSATION_MAY_SEND, act->version, &settings->may_send, 1);
    }
    if (settings->may_add != 0) {
        cell_put(row, COLUMN_CONVERSATION_MAY_ADD, act->version, &settings->may_add, 1);
    }
    if (settings->has_avatar) {
        cell_put(row, COLUMN_CONVERSATION_AVATAR, act->version, settings->avatar.data,
                 settings->avatar.size);
    }
    if (settings->has_fields) {
        cell_put(row, COLUMN_CONVERSATION_FIELDS, act->version, settings->fields.data,
                 settings->fields.size);
    }
    if (settings->encryption != ENCRYPTION_UNSET) {
        cell_put(row, COLUMN_CONVERSATION_ENCRYPTION, 0, &settings->encryption, 1);
    }
}

/* The row of the conversation, as far as the act changes it. */
static void conversation_row(const struct core *core, const struct act *act,
                             const struct act_outcome *outcome, struct writer *packed)
{
    uint8_t buffer[ROW_BYTES + NAME_MAX_BYTES + AVATAR_MAX_BYTES + FIELDS_ENCODED_MAX_BYTES];
    uint8_t created_at[8];
    uint8_t version[8];
    struct row_writer row;
    COLUMBA_ASSERT(outcome->kind <= KIND_BROADCAST);
    bytes_put_u64_be(created_at, act_unix_ms(core, act));
    bytes_put_u64_be(version, act->version);
    row_writer_init(&row, buffer, sizeof(buffer));
    if (outcome->kind != 0) {
        cell_put(&row, COLUMN_CONVERSATION_KIND, act->version, &outcome->kind, 1);
    }
    if (outcome->is_new) {
        cell_put(&row, COLUMN_CONVERSATION_NAME, act->version, act->name.data, act->name.size);
        cell_put(&row, COLUMN_CONVERSATION_CREATED_AT, act->version, created_at, 8);
    }
    cell_put(&row, COLUMN_CONVERSATION_MEMBERSHIP_VERSION, 0, version, 8);
    if (act->settings.retention_s != 0) {
        retention_cell(act, &row);
    }
    if (outcome->becomes_channel) {
        cell_put(&row, COLUMN_CONVERSATION_CHANNEL_SINCE, act->version, version, 8);
    }
    if (outcome->is_new || !act->creates) { /* else any member could set them */
        settings_cells(act, &row);
    }
    if (act->kind == ACT_SET && act->settings.encryption > act->encryption) {
        cell_put(&row, COLUMN_CONVERSATION_ENCRYPTION_CHANGED, 0, version, 8);
    }
    if (outcome->is_new && core->format >= CREATION_ID_SINCE && !pair_is_named(act->name)) {
        cell_put(&row, COLUMN_CONVERSATION_CREATION, act->version, act->creation.id,
                 sizeof(act->creation.id));
    }
    COLUMBA_ASSERT(act->version != 0 && !row.writer.failed);
    row_put(packed, TABLE_CONVERSATION, slice_of(NULL, 0), &row);
}

uint64_t act_replaced(const struct op *op)
{
    const struct act *act = op->act;
    uint64_t replaced = 0;
    if (act->kind == ACT_SET) {
        uint8_t buffer[ROW_BYTES + AVATAR_MAX_BYTES + FIELDS_ENCODED_MAX_BYTES];
        struct row_writer row;
        row_writer_init(&row, buffer, sizeof(buffer));
        if (act->settings.retention_s != 0) {
            retention_cell(act, &row);
        }
        settings_cells(act, &row);
        COLUMBA_ASSERT(!row.writer.failed);
        return call_order_replaced(TABLE_CONVERSATION, op->load->row, row_writer_done(&row));
    }
    for (uint32_t i = 0; !act_is_of_the_past(act) && i < act->subject_count; i++) {
        const struct act_subject *subject = &act->subjects[i];
        const bool is_changed = act_changes(act, subject) || act_changes_ban(act, subject);
        if (is_changed && subject->was.newest > replaced) {
            replaced = subject->was.newest;
        }
    }
    return replaced;
}

/* A conversation that has members has its owner: whoever is added to it becomes none. */
static uint8_t role_of_new(const struct act *act, bool is_new, const struct act_subject *subject)
{
    bool is_owner = is_new && !id_is_zero(&act->owner) && id_equal(&act->owner, &subject->user);
    return is_owner ? MEMBER_OWNER : act->role;
}

/* Somebody who was never in it has no cells of an earlier time. */
static void joined_cells(const struct core *core, const struct act *act, bool is_new,
                         const struct act_subject *subject, struct row_writer *row)
{
    COLUMBA_ASSERT(!subject->was.is_in); /* act_changes */
    static const uint8_t not_left[8];
    uint8_t joined_at[8];
    uint8_t reads[READING_BYTES];
    uint8_t role = role_of_new(act, is_new || act->is_empty, subject);
    bytes_put_u64_be(joined_at, act_unix_ms(core, act));
    cell_put(row, COLUMN_MEMBER_NAME, act->version, subject->name.data, subject->name.size);
    cell_put(row, COLUMN_MEMBER_ROLE, act->version, &role, 1);
    cell_put(row, COLUMN_MEMBER_JOINED_AT, act->version, joined_at, 8);
    if (!is_new) {
        size_t size = reading_open(subject->was.reads, act->reads_from, reads);
        cell_put(row, COLUMN_MEMBER_LEFT_AT, act->version, not_left, 8);
        cell_put(row, COLUMN_MEMBER_READS, act->version, reads, size);
    }
    if (subject->blocked_stamp != 0) {
        static const uint8_t is_blocked = 1;
        cell_put(row, COLUMN_MEMBER_BLOCKED, subject->blocked_stamp, &is_blocked, 1);
    }
}

static void left_cells(const struct core *core, const struct act *act,
                       const struct act_subject *subject, struct row_writer *row)
{
    COLUMBA_ASSERT(subject->was.is_in);
    uint8_t left_at[8];
    uint8_t reads[READING_BYTES];
    size_t size = reading_close(subject->was.reads, act->version, reads);
    bytes_put_u64_be(left_at, core->unix_ms);
    cell_put(row, COLUMN_MEMBER_LEFT_AT, act->version, left_at, 8);
    cell_put(row, COLUMN_MEMBER_READS, act->version, reads, size);
}

/* Every act writes all cells that belong together, so that of two that race one wins whole. */
static void member_row_put(const struct core *core, const struct act *act,
                           const struct act_outcome *outcome, const struct act_subject *subject,
                           struct writer *packed)
{
    uint8_t buffer[ROW_BYTES];
    struct row_writer row;
    COLUMBA_ASSERT(!outcome->is_new || act->kind == ACT_ADD); /* only that makes one */
    COLUMBA_ASSERT(act->role >= MEMBER_PLAIN && act->role <= MEMBER_OWNER);
    row_writer_init(&row, buffer, sizeof(buffer));
    switch ((enum act_kind)act->kind) {
    case ACT_ADD:
        joined_cells(core, act, outcome->is_new, subject, &row);
        break;
    case ACT_REMOVE:
        left_cells(core, act, subject, &row);
        break;
    case ACT_ROLE:
        cell_put(&row, COLUMN_MEMBER_ROLE, act->version, &act->role, 1);
        break;
    case ACT_SET:
        return;
    }
    row_put(packed, TABLE_MEMBER, slice_of(subject->user.bytes, ID_BYTES), &row);
}

/* It also says that the user is out, which overrides an addition that only one replica has. */
static void ban_row(const struct core *core, const struct act *act,
                    const struct act_subject *subject, struct writer *packed)
{
    uint8_t bytes[ROW_BYTES];
    struct row_writer cells;
    struct act_subject out = *subject;
    out.was.is_in = true;
    out.was.reads = subject->was.is_known ? subject->was.reads : reading_nothing();
    row_writer_init(&cells, bytes, sizeof(bytes));
    left_cells(core, act, &out, &cells);
    cell_put(&cells, COLUMN_MEMBER_BANNED, act->version, subject->name.data,
             act->ban == BAN_SET ? subject->name.size : 0);
    row_put(packed, TABLE_MEMBER, slice_of(out.user.bytes, ID_BYTES), &cells);
}

/* The subject as the act has found it. The time of joining stays, because fan-outs find an act's
 * members by its timestamp. */
static void trace_row(const struct core *core, const struct act *act,
                      const struct act_subject *subject, struct writer *packed)
{
    const struct member_row *was = &subject->was;
    const uint8_t role = was->is_in ? was->role : MEMBER_PLAIN;
    uint8_t left_at[8];
    uint8_t open[READING_BYTES];
    struct slice reads = was->is_known ? was->reads : reading_nothing();
    if (reads.size == 0) {
        const size_t size =
            was->is_in ? reading_open(reads, 0, open) : reading_close(reads, act->version, open);
        reads = slice_of(open, size);
    }
    bytes_put_u64_be(left_at, was->is_in || was->left_at_ms != 0 ? was->left_at_ms : core->unix_ms);
    uint8_t buffer[ROW_BYTES];
    struct row_writer row;
    row_writer_init(&row, buffer, sizeof(buffer));
    cell_put(&row, COLUMN_MEMBER_ROLE, act->version, &role, 1);
    cell_put(&row, COLUMN_MEMBER_LEFT_AT, act->version, left_at, sizeof(left_at));
    cell_put(&row, COLUMN_MEMBER_READS, act->version, reads.data, reads.size);
    if (act->ban != BAN_UNCHANGED) {
        cell_put(&row, COLUMN_MEMBER_BANNED, act->version, was->banned_name.data,
                 was->banned_name.size);
    }
    row_put(packed, TABLE_MEMBER, slice_of(subject->user.bytes, ID_BYTES), &row);
}

/* Whoever the last owner hands the conversation on to. */
static void heir_row(const struct act *act, struct writer *packed)
{
    COLUMBA_ASSERT(act_subject_find(act, &act->heir.user) == NULL); /* its row is written once */
    static const uint8_t owner = MEMBER_OWNER;
    uint8_t buffer[ROW_BYTES];
    struct row_writer row;
    row_writer_init(&row, buffer, sizeof(buffer));
    cell_put(&row, COLUMN_MEMBER_ROLE, act->version, &owner, 1);
    row_put(packed, TABLE_MEMBER, slice_of(act->heir.user.bytes, ID_BYTES), &row);
}

static void block_row(const struct id *user, bool is_blocked, uint64_t stamp, struct writer *packed)
{
    const uint8_t flag = is_blocked;
    uint8_t buffer[ROW_BYTES];
    struct row_writer row;
    COLUMBA_ASSERT(stamp != 0 && !id_is_zero(user));
    row_writer_init(&row, buffer, sizeof(buffer));
    cell_put(&row, COLUMN_MEMBER_BLOCKED, stamp, &flag, 1);
    row_put(packed, TABLE_MEMBER, slice_of(user->bytes, ID_BYTES), &row);
}

static size_t pack_bytes(const struct act *act)
{
    size_t size = 1280 + act->name.size + 2 * act->by.size + act->settings.title.size;
    size += act->settings.avatar.size + act->settings.fields.size;
    size += act->blocked_member_stamp != 0 ? 64 : 0;
    for (uint32_t i = 0; i < act->subject_count; i++) {
        size += 160 + ID_BYTES + act->subjects[i].name.size + act->subjects[i].was.reads.size;
    }
    return size;
}

static uint8_t flags_of(const struct act *act)
{
    const struct act_settings *settings = &act->settings;
    uint8_t flags = act->is_erasure ? ACT_ERASES : 0;
    if (act->kind == ACT_SET && settings->has_title && act->has_other_title) {
        flags |= ACT_RENAMES;
    }
    if (act->kind == ACT_SET && settings->encryption == ENCRYPTION_END_TO_END &&
        act->encryption != ENCRYPTION_END_TO_END) {
        flags |= ACT_ENCRYPTS;
    }
    return flags;
}

bool act_record_make(struct op *op, const struct act *act, struct act_record *out_record)
{
    uint8_t role = act->kind == ACT_REMOVE && act->takes_owner ? MEMBER_OWNER : act->role;
    struct act_record record = {
        .kind = act->kind, .role = role, .flags = flags_of(act), .by = act->by};
    uint8_t *users = op_allocate(op, act->subject_count * (size_t)ID_BYTES + 1);
    for (uint32_t i = 0; users != NULL && i < act->subject_count; i++) {
        if (act->is_erasure || act_changes(act, &act->subjects[i])) {
            memcpy(users + record.user_count++ * (size_t)ID_BYTES, act->subjects[i].user.bytes,
                   ID_BYTES);
        }
    }
    record.users = users;
    *out_record = record;
    return users != NULL;
}

/* False: no memory. */
static bool bans_note(struct op *op, struct act_note *note)
{
    const struct act *act = op->act;
    struct id *banned = op_allocate(op, (act->subject_count + 1) * sizeof(*banned));
    note->ban = act->ban;
    note->record.users = (const uint8_t *)banned;
    note->record.user_count = 0;
    for (uint32_t i = 0; banned != NULL && i < act->subject_count; i++) {
        if (act_changes_ban(act, &act->subjects[i])) {
            banned[note->record.user_count] = act->subjects[i].user;
            note->record.user_count++;
        }
    }
    return banned != NULL;
}

bool act_note(struct core *core, struct op *op, struct message_status status)
{
    if (!core->config.notes_acts || op->act->kind == ACT_SET) {
        return true;
    }
    const struct act *act = op->act;
    struct act_note note = {.request_id = op->request_id,
                            .conversation = act->conversation,
                            .version = act->version,
                            .is_new = !op->load->found,
                            .owner = op->load->found ? act->heir.user : act->owner,
                            .status = status};
    if (act->is_empty) {
        note.owner = act->owner;
    }
    if (act->by.size > 0) {
        note.actor = act->actor;
    }
    if (!act_record_make(op, act, &note.record)) {
        return false;
    }
    if (act->kind == ACT_REMOVE && act->ban != BAN_UNCHANGED && !bans_note(op, &note)) {
        return false;
    }
    return (note.record.user_count == 0 && !note.is_new) || effects_note(&core->effects, &note);
}

/* For devices; an administrator of the cluster has no name. */
static bool told_cell(struct op *op, const struct act_record *act, uint64_t version,
                      struct row_writer *row)
{
    struct change_record record = {.kind = ACT_CHANGE_KIND, .actor = act->by};
    if (act->by.size == 0) {
        return true;
    }
    if (act->user_count > 0) {
        memcpy(record.message.bytes, act->users, ID_BYTES);
        id_keyspace_set(&record.message, 0); /* devices are told it as it is */
    }
    size_t size = change_record_size(&record);
    uint8_t *value = op_allocate(op, size);
    if (value != NULL) {
        change_record_encode(&record, value);
        cell_put(row, COLUMN_CHANGE_RECORD, version, value, size);
    }
    return value != NULL;
}

/* Who came into a channel is told by whom; whoever takes that over finds them among the members. */
static bool has_record(const struct act *act)
{
    return act->is_told || (act->kind == ACT_ADD && act->subject_count > 0 && act->by.size > 0);
}

/* The act's own row: who did what, to whom. */
static bool record_row(struct op *op, struct writer *packed)
{
    const struct act *act = op->act;
    struct act_record record;
    if (!act_record_make(op, act, &record)) {
        return false;
    }
    size_t size = act_record_size(&record);
    size_t room = size + NAME_MAX_BYTES + 192;
    uint8_t *value = op_allocate(op, size);
    uint8_t *buffer = op_allocate(op, room);
    if (value == NULL || buffer == NULL) {
        return false;
    }
    act_record_encode(&record, value);
    struct row_writer row;
    row_writer_init(&row, buffer, room);
    if (!told_cell(op, &record, act->version, &row)) {
        return false;
    }
    if (act->is_told) {
        cell_put(&row, COLUMN_CHANGE_ACT, act->version, value, size);
    }
    struct id id = act_id_of_version(act->version);
    row_put(packed, TABLE_CHANGE, slice_of(id.bytes, ID_BYTES), &row);
    return true;
}

struct slice act_pack(struct core *core, struct op *op, const struct act_outcome *outcome)
{
    const struct act *act = op->act;
    COLUMBA_ASSERT(act->subject_count <= ACT_SUBJECTS_MAX); /* their rows fit one write */
    size_t size = pack_bytes(act);
    uint8_t *buffer = effects_allocate(&core->effects, size);
    if (buffer == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer packed = writer_of(buffer, size);
    conversation_row(core, act, outcome, &packed);
    for (uint32_t i = 0; i < act->subject_count; i++) {
        if (act_changes_ban(act, &act->subjects[i])) {
            ban_row(core, act, &act->subjects[i], &packed);
        } else if (act_changes(act, &act->subjects[i])) {
            member_row_put(core, act, outcome, &act->subjects[i], &packed);
        } else if (act_leaves_trace(act, &act->subjects[i])) {
            trace_row(core, act, &act->subjects[i], &packed);
        }
    }
    if (!id_is_zero(&act->heir.user)) {
        heir_row(act, &packed);
    }
    if (act->blocked_member_stamp != 0 && act->kind == ACT_ADD) {
        block_row(&act->blocked_member, true, act->blocked_member_stamp, &packed);
    }
    if (outcome->is_new && !id_is_zero(&act->erased_peer)) {
        const struct slice peer = slice_of(act->erased_peer.bytes, ID_BYTES);
        packed_row_write(&packed, &(struct packed_row){TABLE_MEMBER, peer, row_erased()});
    }
    if (has_record(act) && !record_row(op, &packed)) {
        return slice_of(NULL, 0);
    }
    COLUMBA_ASSERT(!packed.failed);
    return writer_done(&packed);
}

struct slice act_blocks_pack(const struct act *act, struct op *holder)
{
    constexpr size_t BLOCKS_BYTES = 128;
    uint8_t *buffer = op_allocate(holder, BLOCKS_BYTES);
    if (buffer == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer packed = writer_of(buffer, BLOCKS_BYTES);
    for (size_t i = 0; i < 2; i++) {
        const struct direct_user *user = &act->direct->users[i];
        if (user->needs_copy) {
            block_row(&user->id, user->is_blocked, user->stamp, &packed);
        }
    }
    COLUMBA_ASSERT(!packed.failed);
    return writer_done(&packed);
}
