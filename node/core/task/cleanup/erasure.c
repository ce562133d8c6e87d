#include "node/core/task/cleanup/erasure.h"

#include "base/assert.h"
#include "node/core/coordinator/message_row.h"
#include "node/store/row/column_setter.h"
#include "node/store/row/erased.h"
#include "node/store/row/message_end.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/file_rows.h"
#include "proto/pair.h"
#include "proto/report.h"
#include "proto/sharing.h"

/* The cells that a mutation has beyond those of its row. */
#define ADDED_BYTES 96u
/* Testing more for each tombstone of a chunk would hold the core up for milliseconds. */
#define SENDERS_TESTED_MAX 256u

static const struct slice nothing = {0};

int erasure_compare(const void *a, const void *b)
{
    const struct erasure *left = a;
    const struct erasure *right = b;
    const int order = id_compare(&left->subject, &right->subject);
    return order != 0 ? order : left->scope - right->scope;
}

uint8_t erasure_scope_of(const struct erasures *erasures, const struct id *subject)
{
    size_t low = 0;
    for (size_t high = erasures->count; low < high;) {
        const size_t middle = low + (high - low) / 2;
        if (id_compare(&erasures->all[middle].subject, subject) <= 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low > 0 && id_equal(&erasures->all[low - 1].subject, subject)
               ? erasures->all[low - 1].scope
               : 0;
}

static struct id id_at(const uint8_t *bytes)
{
    struct id id;
    memcpy(id.bytes, bytes, ID_BYTES);
    return id;
}

static uint8_t scope_of(const struct erasures *erasures, const struct row_key *key,
                        const uint8_t *id)
{
    struct id subject = id_at(id);
    id_keyspace_set(&subject, id_keyspace(&key->partition));
    return erasure_scope_of(erasures, &subject);
}

static uint8_t scope_of_user(const struct erasures *erasures, const struct row_key *key,
                             struct slice name)
{
    const struct id user = id_of_name(ID_USER, name);
    return scope_of(erasures, key, user.bytes);
}

static uint64_t stamp_above(uint64_t stored, uint64_t stamp)
{
    return stored < stamp ? stamp : stored + 1;
}

static bool has_value(struct slice row, uint8_t column)
{
    struct cell found;
    return row_find(row, column, &found) && found.value.size > 0;
}

/* Only a cell that exists, because an older format lacks the column. */
static void cell_blank(struct row_writer *out, struct slice row, uint8_t column, uint64_t stamp)
{
    struct cell found;
    if (row_find(row, column, &found)) {
        row_writer_cell(out, &(struct cell){.column = column,
                                            .timestamp = stamp_above(found.timestamp, stamp)});
    }
}

static void conversation_erase(struct row_writer *out, struct slice row, uint64_t stamp)
{
    struct cell name;
    struct cell title = {0};
    struct cell version;
    uint8_t raised[sizeof(uint64_t)];
    (void)row_find(row, COLUMN_CONVERSATION_TITLE, &title);
    if (row_find(row, COLUMN_CONVERSATION_NAME, &name) && name.value.size == 0 &&
        title.value.size == 0 && !has_value(row, COLUMN_CONVERSATION_AVATAR) &&
        !has_value(row, COLUMN_CONVERSATION_FIELDS)) {
        return;
    }
    if (row_find(row, COLUMN_CONVERSATION_MEMBERSHIP_VERSION, &version)) {
        stamp = stamp_above(bytes_get_u64_be(version.value.data), stamp);
    }
    bytes_put_u64_be(raised, stamp);
    row_writer_cell(out, &(struct cell){.column = COLUMN_CONVERSATION_NAME});
    row_writer_cell(out, &(struct cell){.column = COLUMN_CONVERSATION_MEMBERSHIP_VERSION,
                                        .value = slice_of(raised, sizeof(raised))});
    row_writer_cell(out, &(struct cell){.column = COLUMN_CONVERSATION_TITLE,
                                        .timestamp = stamp_above(title.timestamp, stamp)});
    cell_blank(out, row, COLUMN_CONVERSATION_AVATAR, stamp);
    cell_blank(out, row, COLUMN_CONVERSATION_FIELDS, stamp);
}

/* False: the row has no name that tells two users. */
static bool pair_find(struct slice row, struct cell *out_name, struct slice out_users[2])
{
    return row_find(row, COLUMN_CONVERSATION_NAME, out_name) &&
           pair_users(out_name->value, &out_users[0], &out_users[1]);
}

/* The lowest timestamp wins. It falls by only one, because it is also the creation's version, and
 * 0 is that of an erased conversation. */
static void pair_rename(struct row_writer *out, const struct erasures *erasures,
                        const struct row_key *key, struct slice row)
{
    struct cell name;
    struct slice users[2];
    char literal[ID_LITERAL_BYTES + 1];
    if (pair_find(row, &name, users) && name.timestamp > 1 &&
        (scope_of_user(erasures, key, users[0]) != 0 ||
         scope_of_user(erasures, key, users[1]) != 0)) {
        name.value = id_literal_name(key->partition, literal);
        name.timestamp--;
        row_writer_cell(out, &name);
    }
}

bool erasure_only_renames(const struct erasures *erasures, const struct row_key *key)
{
    return key->table == TABLE_CONVERSATION && scope_of(erasures, key, key->partition.bytes) == 0;
}

/* A replica may have an edit without its message. Empty: the row does not say. */
static struct slice sender_of(struct slice row)
{
    struct cell cell;
    struct edit edit = {0};
    struct content content;
    if (row_find(row, COLUMN_MESSAGE_DELETED, &cell)) {
        return cell.value;
    }
    if (row_find(row, COLUMN_MESSAGE_CONTENT, &cell)) {
        edit.content = cell.value;
    } else if (!row_find(row, COLUMN_MESSAGE_EDITED, &cell) ||
               edit_decode(cell.value, &edit) != COLUMBA_OK) {
        return nothing;
    }
    return content_decode(edit.content, &content) == COLUMBA_OK ? content.sender : nothing;
}

static bool is_subjects_setter(const struct erasures *erasures, const struct row_key *key,
                               const struct cell *cell)
{
    return cell->column == COLUMN_MESSAGE_SETTER && scope_of(erasures, key, cell->value.data) != 0;
}

/* The timestamp rises by only one, so that a later value on another replica still wins. */
static void columns_erase(struct row_writer *out, const struct erasures *erasures,
                          const struct row_key *key, struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    (void)row_reader_init(&reader, row);
    while (row_reader_next(&reader, &cell)) {
        const bool is_set = cell.column == COLUMN_MESSAGE_APPLICATION && cell.value.size > 0;
        const uint8_t *setter = is_set ? column_setter_find(row, &cell) : NULL;
        if (setter != NULL && scope_of(erasures, key, setter) != 0) {
            cell.value = nothing;
            cell.timestamp++;
            row_writer_cell(out, &cell);
        }
    }
}

static void message_erase(struct row_writer *out, const struct erasures *erasures,
                          const struct row_key *key, struct slice row, uint64_t stamp)
{
    struct row_reader reader;
    struct cell cell;
    if (row_find(row, COLUMN_MESSAGE_DELETED, &cell) && tombstone_is_of_erasure(&cell)) {
        return;
    }
    if (scope_of(erasures, key, key->partition.bytes) != 0 ||
        scope_of_user(erasures, key, sender_of(row)) == ERASE_USER_AND_MESSAGES) {
        /* The lowest timestamp wins, so this also replaces a tombstone that has the name. */
        row_writer_cell(out, &(struct cell){.column = COLUMN_MESSAGE_DELETED,
                                            .timestamp = message_lifetime_of(row),
                                            .value = slice_of_text(ERASED_SENDER)});
        return;
    }
    bool has_columns = false;
    (void)row_reader_init(&reader, row);
    while (row_reader_next(&reader, &cell)) {
        has_columns |= is_subjects_setter(erasures, key, &cell);
        if (cell.column == COLUMN_MESSAGE_REACTION && cell.value.size > 0 &&
            scope_of(erasures, key, cell.subkey.data) != 0) {
            cell.value = nothing;
            cell.timestamp = stamp_above(cell.timestamp, stamp);
            row_writer_cell(out, &cell);
        }
    }
    if (has_columns) {
        columns_erase(out, erasures, key, row);
    }
}

static bool row_is_covered(const struct erasures *erasures, const struct row_key *key,
                           struct slice row)
{
    struct cell cell;
    struct change_record record;
    if (key->table == TABLE_MARK && scope_of(erasures, key, key->clustering + ID_BYTES) != 0) {
        return true;
    }
    if (key->table == TABLE_POSITION && row_find(row, COLUMN_POSITION_SUSPENDED, &cell)) {
        return false; /* erasing a user must not let them in again */
    }
    /* Without a name it is only a block, possibly in a conversation that does not exist. */
    if (key->table == TABLE_MEMBER && !row_find(row, COLUMN_MEMBER_NAME, &cell) &&
        !row_find(row, COLUMN_MEMBER_BANNED, &cell)) {
        return false;
    }
    if (scope_of(erasures, key, key->partition.bytes) != 0) {
        return true;
    }
    if (key->table == TABLE_MEMBER || key->table == TABLE_INBOX || key->table == TABLE_FOLLOWED) {
        return scope_of(erasures, key, key->clustering) != 0;
    }
    return key->table == TABLE_CHANGE && row_find(row, COLUMN_CHANGE_RECORD, &cell) &&
           change_record_decode(cell.value, &record) == COLUMBA_OK &&
           scope_of_user(erasures, key, record.actor) != 0;
}

/* Also a resolved one, whose chunk an older replica or an import could bring back. */
static bool is_report(const struct row_key *key, struct slice row, struct report_key *out_report)
{
    struct cell gone;
    const struct slice clustering = slice_of(key->clustering, key->clustering_size);
    return key->table == TABLE_WIDE && !row_find(row, COLUMN_WIDE_GONE, &gone) &&
           (report_key_decode(&key->partition, clustering, out_report) ||
            report_index_key_decode(&key->partition, clustering, out_report));
}

static bool report_is_covered(const struct erasures *erasures, const struct row_key *key,
                              struct slice row)
{
    struct report_key report;
    return is_report(key, row, &report) &&
           (scope_of(erasures, key, report.reporter.bytes) != 0 ||
            scope_of(erasures, key, report.user.bytes) != 0 ||
            scope_of(erasures, key, report.conversation.bytes) != 0);
}

static bool is_ledger_entry(const struct row_key *key)
{
    if (key->table != TABLE_WIDE || key->clustering_size < sizeof(struct file_id)) {
        return false;
    }
    uint8_t name[FILE_PARTITION_NAME_BYTES];
    const struct file_id file = {.owner = id_at(key->clustering)};
    const struct file_row entry = file_ledger_row(&file, false);
    struct id ledger = sharing_id(ID_WIDE, file_partition_name(&entry, name));
    id_keyspace_set(&ledger, id_keyspace(&key->partition));
    return id_equal(&ledger, &key->partition);
}

/* Leaves the file no time for its first use, so that a sweep removes it unless something refers to
 * it. The timestamp rises by only one, so that the entry's removal on another replica still wins.
 */
static void upload_expire(struct row_writer *out, struct cell cell)
{
    uint8_t value[1 + FILE_UPLOAD_OWNER_AT + NAME_MAX_BYTES]; /* after its wide_mark */
    uint8_t *unsent_s = value + 1 + FILE_UPLOAD_UNSENT_AT;
    if (cell.value.size <= 1 + FILE_UPLOAD_OWNER_AT || cell.value.size > sizeof(value)) {
        return;
    }
    memcpy(value, cell.value.data, cell.value.size);
    if (bytes_get_u32_be(unsent_s) != 0) {
        bytes_put_u32_be(unsent_s, 0);
        cell.value.data = value;
        cell.timestamp++;
        row_writer_cell(out, &cell);
    }
}

static void ledger_entry_erase(struct row_writer *out, struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    (void)row_reader_init(&reader, row);
    while (row_reader_next(&reader, &cell)) {
        if (cell.column == COLUMN_WIDE_LAST &&
            slice_equal(cell.subkey, slice_of_text(FILE_UPLOAD_COLUMN))) {
            upload_expire(out, cell);
        }
    }
}

static void message_candidates(struct slice row, erasure_visit *visit, void *context)
{
    struct row_reader reader;
    struct cell cell;
    visit(context, id_of_name(ID_USER, sender_of(row)), ERASE_USER_AND_MESSAGES);
    (void)row_reader_init(&reader, row);
    while (row_reader_next(&reader, &cell)) {
        if (cell.column == COLUMN_MESSAGE_REACTION) {
            visit(context, id_at(cell.subkey.data), ERASE_USER);
        } else if (cell.column == COLUMN_MESSAGE_SETTER) {
            visit(context, id_at(cell.value.data), ERASE_USER);
        }
    }
}

void erasure_candidates(const struct row_key *key, struct slice row, erasure_visit *visit,
                        void *context)
{
    struct cell cell;
    struct change_record record;
    struct report_key report;
    if (is_report(key, row, &report)) {
        visit(context, report.reporter, ERASE_USER);
        visit(context, report.user, ERASE_USER);
        visit(context, report.conversation, ERASE_CONVERSATION);
        return;
    }
    if (is_ledger_entry(key)) {
        visit(context, id_at(key->clustering), ERASE_USER);
        return;
    }
    const bool is_of_user = key->table >= TABLE_USER && key->table != TABLE_RECENT;
    visit(context, key->partition, is_of_user ? ERASE_USER : ERASE_CONVERSATION);
    struct slice users[2];
    if (key->table == TABLE_MESSAGE) {
        message_candidates(row, visit, context);
    } else if (key->table == TABLE_CONVERSATION && pair_find(row, &cell, users)) {
        visit(context, id_of_name(ID_USER, users[0]), ERASE_USER);
        visit(context, id_of_name(ID_USER, users[1]), ERASE_USER);
    } else if (key->table == TABLE_MARK) {
        visit(context, id_at(key->clustering + ID_BYTES), ERASE_USER);
    } else if (key->table == TABLE_MEMBER) {
        visit(context, id_at(key->clustering), ERASE_USER);
    } else if (key->table == TABLE_INBOX || key->table == TABLE_FOLLOWED) {
        visit(context, id_at(key->clustering), ERASE_CONVERSATION);
    } else if (key->table == TABLE_CHANGE && row_find(row, COLUMN_CHANGE_RECORD, &cell) &&
               change_record_decode(cell.value, &record) == COLUMBA_OK) {
        visit(context, id_of_name(ID_USER, record.actor), ERASE_USER);
    }
}

size_t erasure_mutation_bytes(struct slice row)
{
    return 2 * row.size + ADDED_BYTES;
}

static void cells_erase(struct row_writer *out, const struct erasures *erasures,
                        const struct row_key *key, struct slice row, uint64_t stamp)
{
    if (key->table == TABLE_MESSAGE) {
        message_erase(out, erasures, key, row, stamp);
    } else if (erasure_only_renames(erasures, key)) {
        pair_rename(out, erasures, key, row);
    } else if (key->table == TABLE_CONVERSATION) {
        conversation_erase(out, row, stamp);
    } else if (report_is_covered(erasures, key, row)) {
        row_writer_cell(out, &(struct cell){.column = COLUMN_WIDE_GONE, .timestamp = stamp});
    } else if (is_ledger_entry(key) && scope_of(erasures, key, key->clustering) != 0) {
        ledger_entry_erase(out, row);
    }
}

struct slice erasure_mutation(const struct erasures *erasures, const struct row_key *key,
                              struct slice row, uint64_t stamp, uint8_t *buffer)
{
    if (table_is_erasable(key->table)) {
        return !row_is_erased(row) && row_is_covered(erasures, key, row) ? row_erased() : nothing;
    }
    struct row_writer out;
    row_writer_init(&out, buffer, erasure_mutation_bytes(row));
    cells_erase(&out, erasures, key, row, stamp);
    COLUMBA_ASSERT(!out.writer.failed);
    return out.cells > 0 ? row_writer_done(&out) : nothing;
}

bool erasure_changes_row(const struct erasures *erasures, const struct row_key *key,
                         struct slice row)
{
    if (table_is_erasable(key->table)) {
        return !row_is_erased(row) && row_is_covered(erasures, key, row);
    }
    uint8_t format;
    struct row_writer out; /* it counts the cells that do not fit */
    row_writer_init(&out, &format, sizeof(format));
    cells_erase(&out, erasures, key, row, 0);
    return out.cells > 0;
}

/* A tombstone has no name, but the id in its key is bound to the sender. */
static bool may_be_of_subject(const struct erasures *erasures, const struct row_key *key)
{
    const struct id id = clustering_to_id(key->table, key->clustering);
    bool is_possible = erasures->count > SENDERS_TESTED_MAX;
    for (size_t i = 0; !is_possible && i < erasures->count; i++) {
        is_possible = message_id_is_of_sender(&id, &erasures->all[i].subject);
    }
    return is_possible;
}

static bool message_has_trace(const struct erasures *erasures, const struct row_key *key,
                              struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    (void)row_reader_init(&reader, row);
    while (row_reader_next(&reader, &cell)) {
        if (cell.column == COLUMN_MESSAGE_DELETED && tombstone_is_of_erasure(&cell)) {
            return may_be_of_subject(erasures, key);
        }
        if (is_subjects_setter(erasures, key, &cell) ||
            (cell.column == COLUMN_MESSAGE_REACTION &&
             scope_of(erasures, key, cell.subkey.data) != 0)) {
            return true;
        }
    }
    return message_is_left(row) && may_be_of_subject(erasures, key);
}

bool erasure_has_trace(const struct erasures *erasures, const struct row_key *key, struct slice row)
{
    if (scope_of(erasures, key, key->partition.bytes) != 0) {
        return true;
    }
    switch (key->table) {
    case TABLE_MEMBER:
    case TABLE_INBOX:
    case TABLE_FOLLOWED:
        return scope_of(erasures, key, key->clustering) != 0;
    case TABLE_MARK:
        return scope_of(erasures, key, key->clustering + ID_BYTES) != 0;
    case TABLE_MESSAGE:
        return message_has_trace(erasures, key, row);
    case TABLE_CHANGE:
        return row_is_erased(row) && may_be_of_subject(erasures, key);
    default:
        return report_is_covered(erasures, key, nothing); /* by its key alone */
    }
}

struct slice erasure_unread_mutation(const struct id *sender, struct slice row, uint8_t *buffer)
{
    struct cell unread = {0};
    struct cell deleted = {0};
    struct writer ids = writer_of(buffer, row.size);
    struct row_writer out;
    size_t at = 0;
    (void)row_find(row, COLUMN_INBOX_UNREAD, &unread);
    (void)row_find(row, COLUMN_INBOX_DELETED, &deleted);
    for (struct reader reader = reader_of(unread.value); reader_left(&reader) > 0;) {
        const struct id id = reader_id(&reader);
        while (at < deleted.value.size && id_bytes_compare(deleted.value.data + at, id.bytes) < 0) {
            at += ID_BYTES;
        }
        const bool is_deleted =
            at < deleted.value.size && id_bytes_compare(deleted.value.data + at, id.bytes) == 0;
        if (!is_deleted && message_id_is_of_sender(&id, sender)) {
            writer_id(&ids, &id);
        }
    }
    if (writer_done(&ids).size == 0) {
        return nothing;
    }
    row_writer_init(&out, buffer + row.size, row.size + ADDED_BYTES);
    row_writer_cell(&out,
                    &(struct cell){.column = COLUMN_INBOX_DELETED, .value = writer_done(&ids)});
    return row_writer_done(&out);
}
