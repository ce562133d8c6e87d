#include "node/core/coordinator/records/record_row.h"

#include "base/assert.h"
#include "base/details.h"
#include "base/hlc.h"
#include "base/name.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/record_type.h"
#include "node/core/coordinator/records/user_bars.h"
#include "node/store/row/erased.h"
#include "node/store/row/message_end.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/sharing.h"

enum { TABLE_UNLINK = TABLE_DEVICE, COLUMN_UNLINK_UNLINKED = COLUMN_POSITION_UNLINKED };

#define X(table, number, name, owner, key, form) _Static_assert(TABLE_##table == (number), name);
RECORD_TYPES(X)
#undef X
#define X(table, column, number, name, key, value)                                                 \
    _Static_assert(COLUMN_##table##_##column == (number), name);
RECORD_COLUMNS(X)
#undef X
_Static_assert(RECORD_ERASED == COLUMN_ERASED, "is_erased");

/* Holds a field's key and value where the two forms differ. */
struct field_buffers {
    struct id key;
    struct id value;
};

enum partition_kind record_partition_kind(uint8_t table)
{
    if (table == TABLE_WIDE || table == TABLE_PARTITION || table == TABLE_COVER) {
        return PARTITION_WIDE;
    }
    return table < TABLE_USER ? PARTITION_CONVERSATION : PARTITION_USER;
}

static uint8_t table_of(uint8_t type)
{
    return type == RECORD_UNLINK ? TABLE_POSITION : type;
}

uint64_t record_tables_of(uint64_t types)
{
    const uint64_t unlinks = table_bit(RECORD_UNLINK);
    return (types & unlinks) == 0 ? types : types | table_bit(TABLE_POSITION);
}

/* A stored key ends with so many zeros, the id of no device, that a record's key lacks. */
static size_t padding_bytes(uint8_t type)
{
    return type == RECORD_FOLLOWED || type == RECORD_POSITION ? ID_BYTES : 0;
}

bool record_key_is_wanted(struct slice key, uint16_t keyspace, uint64_t types)
{
    static const uint8_t no_device[ID_BYTES];
    struct row_key decoded;
    /* The names of partitions are no records, but the walk of a table scans them. */
    const uint8_t type =
        row_key_table(key) == TABLE_PARTITION ? TABLE_PARTITION : record_type_of_key(key);
    if (!row_key_decode(key, &decoded) || (types & table_bit(type)) == 0 ||
        id_keyspace(&decoded.partition) != keyspace) {
        return false;
    }
    if (decoded.table == TABLE_FOLLOWED) {
        return memcmp(decoded.clustering + ID_BYTES, no_device, ID_BYTES) == 0;
    }
    return decoded.table != TABLE_WIDE || !sharing_may_read(&decoded.partition);
}

static struct slice id_rescope(enum record_form form, struct slice bytes, uint16_t keyspace,
                               struct id *buffer)
{
    if (form != FORM_SCOPED_ID || !id_from_slice(bytes, buffer)) {
        return bytes;
    }
    id_keyspace_set(buffer, keyspace);
    return slice_of(buffer->bytes, ID_BYTES);
}

/* This and key_convert work in both directions; a record's keyspace is 0. */
static void field_convert(const struct record_column *column, uint16_t keyspace,
                          struct record_field *field, struct field_buffers *buffers)
{
    field->key = id_rescope(column->key, field->key, keyspace, &buffers->key);
    field->value = id_rescope(column->value, field->value, keyspace, &buffers->value);
    if (column->type == TABLE_MESSAGE && column->number == COLUMN_MESSAGE_KEPT &&
        field->value.size == sizeof(uint32_t)) {
        bytes_put_u32_be(buffers->value.bytes, ~bytes_get_u32_be(field->value.data));
        field->value.data = buffers->value.bytes;
    }
}

static void key_convert(struct row_key *key, uint16_t keyspace)
{
    const enum record_form form = record_type_find(key->table)->key;
    id_keyspace_set(&key->partition, keyspace);
    if (form == FORM_ID || form == FORM_SCOPED_ID) {
        struct id id = clustering_to_id(key->table, key->clustering);
        if (form == FORM_SCOPED_ID) {
            id_keyspace_set(&id, keyspace);
        }
        memcpy(key->clustering, id.bytes, ID_BYTES);
    }
}

/* False: the field is left out. A `last` column stays as a removal, because it still overrides
 * older values. An element's value is its key. */
static bool field_expire(struct record_field *field, uint64_t unix_ms)
{
    static const uint8_t is_removed = WIDE_IS_REMOVED;
    if (field->expires_at_ms == 0 || field->expires_at_ms > unix_ms) {
        return true;
    }
    field->value = slice_of(&is_removed, 1);
    return field->column == COLUMN_WIDE_LAST;
}

static void fields_write(struct writer *writer, uint8_t type, struct slice row, uint64_t unix_ms)
{
    struct row_reader reader;
    struct cell cell;
    (void)row_reader_init(&reader, row);
    while (row_reader_next(&reader, &cell)) {
        const struct record_column *column = record_column_find(type, cell.column);
        struct record_field field = {cell.column, cell.timestamp, cell.expires_at_ms, cell.subkey,
                                     cell.value};
        struct field_buffers buffers;
        if (type == RECORD_WIDE && cell.column == COLUMN_WIDE_GREATEST) {
            field.stamp = 0; /* only covers ask for it, and they are no records */
        }
        if (column != NULL && column->value == FORM_EDIT) {
            field.value = edit_history_decode(field.value).latest;
        }
        if (column != NULL && (type != RECORD_WIDE || field_expire(&field, unix_ms))) {
            field_convert(column, 0, &field, &buffers);
            record_field_encode(writer, &field);
        }
    }
}

bool record_from_row(struct slice key, struct slice row, uint64_t unix_ms, struct arena *arena,
                     struct record *out_record)
{
    uint8_t remnant[LEFT_BYTES];
    struct row_key decoded;
    /* A field is at most two bytes longer than its cell, which has at least eleven. */
    const size_t fields_bytes = row.size + row.size / 4;
    uint8_t *buffer = arena_allocate(arena, key.size + fields_bytes);
    if (buffer == NULL || !row_key_decode(key, &decoded)) {
        return false;
    }
    const uint8_t type = record_type_of_key(key);
    key_convert(&decoded, 0);
    memcpy(buffer, decoded.clustering, decoded.clustering_size);
    struct writer fields = writer_of(buffer + key.size, fields_bytes);
    fields_write(&fields, type,
                 stored_row_is_over(key, row, unix_ms) ? message_left(row, remnant) : row, unix_ms);
    COLUMBA_ASSERT(!fields.failed);
    *out_record =
        (struct record){.type = type,
                        .owner = decoded.partition,
                        .key = slice_of(buffer, decoded.clustering_size - padding_bytes(type)),
                        .fields = writer_done(&fields)};
    return true;
}

/* ---- records from clients ---- */

static bool is_past_id(struct slice bytes, uint64_t unix_ms)
{
    struct id id;
    return id_from_slice(bytes, &id) &&
           message_id_unix_ms(&id) <= unix_ms + REPLICA_CLOCK_AHEAD_MAX_MS;
}

static bool is_past_stamp(struct slice bytes, uint64_t unix_ms)
{
    return bytes.size == sizeof(uint64_t) &&
           hlc_unix_ms(bytes_get_u64_be(bytes.data)) <= unix_ms + REPLICA_CLOCK_AHEAD_MAX_MS;
}

static bool is_past_ms(struct slice bytes, uint64_t unix_ms)
{
    return bytes.size == sizeof(uint64_t) &&
           bytes_get_u64_be(bytes.data) <= unix_ms + VERSION_AHEAD_MAX_MS;
}

static bool is_name_of(enum id_kind kind, struct slice name, struct slice id)
{
    const struct id named = id_of_name(kind, name);
    return name_problem(name) == NULL && slice_equal(slice_of(named.bytes, ID_BYTES), id);
}

static bool is_content_of(struct slice bytes, struct slice message)
{
    struct content content;
    struct id id;
    if (content_decode(bytes, &content) != COLUMBA_OK || !id_from_slice(message, &id)) {
        return false;
    }
    const struct id sender = id_of_name(ID_USER, content.sender);
    return message_id_is_of_sender(&id, &sender);
}

static bool is_choice(const struct record_column *column, struct slice value)
{
    const char *const *choices = record_column_choices(column);
    for (size_t i = 0; choices != NULL && value.size == 1 && choices[i] != NULL; i++) {
        if (value.data[0] == i) {
            return choices[i][0] != '\0';
        }
    }
    return choices == NULL;
}

static bool profile_text_is_valid(const struct record *record, const struct record_field *field)
{
    switch (field->column) {
    case COLUMN_USER_NAME:
        return is_name_of(ID_USER, field->value, slice_of(record->owner.bytes, ID_BYTES));
    case COLUMN_USER_PROFILE:
        return fields_problem(field->value) == NULL;
    default:
        return line_problem(field->value) == NULL;
    }
}

static bool text_is_valid(const struct record *record, const struct record_field *field)
{
    if (record->type == TABLE_CONVERSATION && field->column == COLUMN_CONVERSATION_NAME) {
        /* Only an erased name has timestamp 0, so that erasing wins. */
        return field->stamp == 0 ? field->value.size == 0
                                 : is_name_of(ID_CONVERSATION, field->value,
                                              slice_of(record->owner.bytes, ID_BYTES));
    }
    if (record->type == TABLE_CONVERSATION && field->column == COLUMN_CONVERSATION_TITLE) {
        return title_problem(field->value) == NULL;
    }
    if (record->type == TABLE_CONVERSATION) {
        return (field->column == COLUMN_CONVERSATION_AVATAR ? avatar_problem
                                                            : fields_problem)(field->value) == NULL;
    }
    if (record->type == TABLE_USER) {
        return profile_text_is_valid(record, field);
    }
    if (field->value.size == 0 || record->type == TABLE_WIDE) {
        return true;
    }
    if (record->type == TABLE_MEMBER && field->column == COLUMN_MEMBER_BANNED &&
        ban_is_unnamed(field->value)) {
        return true;
    }
    return record->type == TABLE_MEMBER || record->type == TABLE_CONTACT
               ? is_name_of(ID_USER, field->value, record->key)
               : name_problem(field->value) == NULL;
}

/* What readers rely on beyond the sizes, which row_check covers. */
static const char *value_problem(const struct record *record, const struct record_column *column,
                                 const struct record_field *field, uint64_t unix_ms)
{
    const struct slice value = field->value;
    struct edit edit = {.content = value};
    switch (column->value) {
    case FORM_EDIT:
    case FORM_CONTENT:
        return (column->value == FORM_CONTENT || edit_decode(value, &edit) == COLUMBA_OK) &&
                       is_content_of(edit.content, record->key)
                   ? NULL
                   : "a message is malformed, or its id was made for another sender";
    case FORM_BYTES:
        return text_is_valid(record, field) ? NULL : "a name is invalid or does not match its id";
    case FORM_U8:
        return is_choice(column, value) ? NULL : "a role or setting has an unknown value";
    case FORM_U64:
        if (column->type == RECORD_UNLINK) {
            return is_past_ms(value, unix_ms) ? NULL : "a device was unlinked in the future";
        }
        return column->type != TABLE_WIDE || is_past_stamp(value, unix_ms)
                   ? NULL
                   : "a row was truncated in the future";
    case FORM_ID:
        return is_past_id(value, unix_ms) ? NULL : "a field names a message from the future";
    case FORM_BINARY:
    case FORM_SCOPED_ID:
        return value.size % ID_BYTES == 0 ||
                       (column->type != TABLE_INBOX && column->number == COLUMN_MESSAGE_TOTALS)
                   ? NULL
                   : "a field is not a multiple of 16 bytes";
    case FORM_MARK:
        return value.size == 0 || (value.size > 1 && value.data[0] <= MARK_SEALED)
                   ? NULL
                   : "a reaction, column or draft is malformed";
    case FORM_REMOVABLE:
        return value.size > 0 && value.data[0] <= WIDE_IS_REMOVED ? NULL
                                                                  : "a row's column is malformed";
    default:
        return NULL;
    }
}

static const char *field_append(struct row_writer *row, const struct record *record,
                                struct record_field field, uint16_t keyspace, uint64_t unix_ms)
{
    const struct record_column *column = record_column_find(record->type, field.column);
    const struct record_field last = {.column = row->last_column, .key = row->last_subkey};
    struct field_buffers buffers;
    if (column == NULL || (field.expires_at_ms != 0 && record->type != TABLE_WIDE)) {
        return "a field is unknown or cannot expire";
    }
    if (record->type == TABLE_WIDE && field.column == COLUMN_WIDE_GREATEST && field.stamp != 0) {
        return "a greatest column cannot have a write timestamp";
    }
    if (hlc_unix_ms(field.stamp) > unix_ms + VERSION_AHEAD_MAX_MS) {
        return "a write timestamp is far in the future";
    }
    const char *problem = value_problem(record, column, &field, unix_ms);
    field_convert(column, keyspace, &field, &buffers);
    if (record_field_compare(&last, &field) >= 0) {
        return "a field is repeated or out of order";
    }
    row_writer_cell(row, &(struct cell){field.column, field.key, field.stamp, field.expires_at_ms,
                                        field.value});
    return problem;
}

static const char *key_make(const struct record *record, uint16_t keyspace, uint64_t unix_ms,
                            struct key_bytes *out_key)
{
    const struct record_type *type = record_type_find(record->type);
    const size_t size = record->key.size + padding_bytes(record->type);
    if (type == NULL || !table_clustering_fits(table_of(record->type), size)) {
        return "a record has an unknown type or a key of the wrong size";
    }
    if (type->key == FORM_ID && !is_past_id(record->key, unix_ms)) {
        return "a message id is from the future";
    }
    struct row_key key = {.partition = record->owner,
                          .table = table_of(record->type),
                          .clustering_size = (uint8_t)size};
    if (record->type == RECORD_UNLINK && partition_has_erasure_marks(record->owner)) {
        key.table = TABLE_DEVICE;
    }
    if (record->key.size > 0) {
        memcpy(key.clustering, record->key.data, record->key.size);
    }
    key_convert(&key, keyspace);
    key.token = token_of_partition(record_partition_kind(key.table), &key.partition);
    *out_key = row_key_encode(&key);
    if (record_type_of_key(key_slice(out_key)) != record->type) {
        return "an unlink names no device";
    }
    return record_key_is_wanted(key_slice(out_key), keyspace, table_bit(record->type))
               ? NULL
               : "a row belongs to a table that the library reserves";
}

size_t record_row_bytes(const struct record *record)
{
    return 1 + 2 * record->fields.size;
}

const char *record_to_row(const struct record *record, uint16_t keyspace, uint64_t unix_ms,
                          uint8_t *buffer, struct key_bytes *out_key, struct slice *out_row)
{
    const char *problem = key_make(record, keyspace, unix_ms, out_key);
    struct reader fields = reader_of(record->fields);
    struct record_field field;
    struct row_writer writer;
    row_writer_init(&writer, buffer, record_row_bytes(record));
    while (problem == NULL && record_field_next(&fields, &field)) {
        problem = field_append(&writer, record, field, keyspace, unix_ms);
    }
    if (problem != NULL) {
        return problem;
    }
    struct slice row = row_writer_done(&writer);
    if (fields.failed || writer.cells == 0 ||
        row_check(row_key_table(key_slice(out_key)), row) != COLUMBA_OK) {
        return "a record has no fields, a field of the wrong size, or fields that contradict each "
               "other";
    }
    if (stored_row_is_over(key_slice(out_key), row, unix_ms)) {
        uint8_t remnant[LEFT_BYTES];
        row = message_left(row, remnant);
        memmove(buffer, row.data, row.size);
    }
    *out_row = slice_of(buffer, row.size);
    return NULL;
}
