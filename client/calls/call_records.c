/* columba_scan, columba_changes and columba_merge. */
#include <sodium.h>

#include "base/sort.h"
#include "client/calls/call_row.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/record.h"
#include "proto/tables/table_name.h"

_Static_assert(COLUMBA_RECORDS_MAX == RECORDS_MAX, "as documented");

/* A position's text is base64 of the node's bytes and a checksum. The checksum keeps a truncated
 * position, or one of the other call, from silently skipping records. */
#define POSITION_BASE64 sodium_base64_VARIANT_URLSAFE_NO_PADDING
#define POSITION_CHECK_BYTES 4u
/* Above that of the largest cluster. */
#define POSITION_TEXT_MAX_BYTES ((size_t)64 * KIB)

static uint32_t position_check(struct slice position, bool is_stream)
{
    const struct id hash = id_of_bytes(position);
    return bytes_get_u32_be(hash.bytes) ^ is_stream;
}

static const char *position_encode(struct columba_future *future, struct slice position,
                                   bool is_stream)
{
    const size_t size = position.size + POSITION_CHECK_BYTES;
    const size_t text_size = sodium_base64_encoded_len(size, POSITION_BASE64);
    uint8_t *bytes = call_allocate(future, size + text_size, 1);
    if (bytes == NULL) {
        return NULL;
    }
    struct writer writer = writer_of(bytes, size);
    writer_bytes(&writer, position);
    writer_u32(&writer, position_check(position, is_stream));
    return sodium_bin2base64((char *)bytes + size, text_size, bytes, size, POSITION_BASE64);
}

static bool position_decode(struct columba_future *future, const char *text,
                            struct message_records_read *request)
{
    const size_t length = strnlen(text, POSITION_TEXT_MAX_BYTES);
    uint8_t *bytes = call_allocate(future, length + 1, 1);
    size_t size;
    if (bytes == NULL) {
        return false;
    }
    if (sodium_base642bin(bytes, length, text, length, NULL, &size, NULL, POSITION_BASE64) == 0 &&
        size > POSITION_CHECK_BYTES) {
        request->position = slice_of(bytes, size - POSITION_CHECK_BYTES);
        if (bytes_get_u32_be(bytes + request->position.size) ==
            position_check(request->position, request->is_stream)) {
            return true;
        }
    }
    future_refuse(future, ERR_INVALID, "the position is corrupt, or is not one of %s",
                  request->is_stream ? "the change stream" : "a scan");
    return false;
}

/* ---- pages ---- */

/* A TTL applies to the body whose hash begins with its key. */
static void ttl_apply(const struct record_field *field, struct message_history_row *row)
{
    const struct id hash = id_of_bytes(row->content);
    struct reader value = reader_of(field->value);
    const uint32_t ttl_s = reader_u32(&value);
    if (field->key.size <= ID_BYTES &&
        slice_equal(field->key, slice_of(hash.bytes, field->key.size))) {
        row->lifetime_s = ttl_s;
    }
}

static void message_field_apply(const struct record_field *field, struct message_history_row *row,
                                struct writer *marks)
{
    const struct slice value = field->value;
    struct edit edit;
    if (field->column == RECORD_MESSAGE_CONTENT) {
        row->content = value;
    } else if (field->column == RECORD_MESSAGE_EDITED && edit_decode(value, &edit) == COLUMBA_OK) {
        row->edited = edit.content;
        row->edit_number = edit.number;
    } else if (field->column == RECORD_MESSAGE_DELETED) {
        row->is_deleted = true;
        row->deleted_sender = value;
    } else if (field->column == RECORD_MESSAGE_PINNED) {
        (void)id_from_slice(value, &row->pinned_by);
    } else if (field->column == RECORD_MESSAGE_KEPT) {
        ttl_apply(field, row);
    } else if ((field->column == MARK_REACTION || field->column == MARK_COLUMN) && value.size > 1) {
        mark_write(&(struct mark){.kind = field->column,
                                  .is_sealed = value.data[0] == MARK_SEALED,
                                  .key = field->key,
                                  .value = slice_of(value.data + 1, value.size - 1)},
                   marks);
    }
}

static const struct columba_message *message_of(struct columba_future *future,
                                                const struct record *record)
{
    struct message_history_row row = {0};
    struct columba_message *message =
        call_allocate(future, 1, sizeof(*message) + record->fields.size);
    if (message == NULL || !id_from_slice(record->key, &row.message)) {
        return NULL;
    }
    struct writer marks = writer_of((uint8_t *)(message + 1), record->fields.size);
    struct reader fields = reader_of(record->fields);
    struct record_field field;
    while (record_field_next(&fields, &field)) {
        message_field_apply(&field, &row, &marks);
    }
    row.marks = writer_done(&marks);
    return (row.content.size > 0 || row.is_deleted) &&
                   call_message_fill(future, &record->owner, &row, message)
               ? message
               : NULL;
}

/* So that columba_merge accepts a record as it was read. */
static const void *value_out(struct slice value)
{
    return value.size > 0 ? (const void *)value.data : "";
}

static void record_fill(struct columba_future *future, const struct record *record,
                        struct columba_record *out)
{
    struct record_field field;
    size_t count = 0;
    for (struct reader reader = reader_of(record->fields); record_field_next(&reader, &field);) {
        count++;
    }
    struct columba_field *fields = call_allocate(future, count + 1, sizeof(*fields));
    *out = (struct columba_record){.type = (enum columba_record_type)record->type,
                                   .owner = id_out(&record->owner),
                                   .key = value_out(record->key),
                                   .key_bytes = record->key.size,
                                   .fields = fields};
    for (struct reader reader = reader_of(record->fields);
         fields != NULL && record_field_next(&reader, &field);) {
        const struct record_column *column = record_column_find(record->type, field.column);
        if (column != NULL) {
            fields[out->field_count++] = (struct columba_field){
                column->name,     value_out(field.key), field.key.size,     value_out(field.value),
                field.value.size, field.stamp,          field.expires_at_ms};
        }
    }
    if (fields != NULL && record->type == RECORD_MESSAGE) {
        out->message = message_of(future, record);
    }
}

/* The conversations of a page. Each precedes the records that it owns. */
struct conversation_names {
    struct {
        struct id id;
        const char *name;
    } all[RECORDS_MAX];
    size_t count;
};

static const char *conversation_name(struct columba_future *future,
                                     struct conversation_names *names, const struct record *record)
{
    const struct slice name = record_name(record);
    if (record->type == RECORD_CONVERSATION && name.size > 0 && names->count < RECORDS_MAX) {
        names->all[names->count].id = record->owner;
        names->all[names->count++].name = call_copy(future, name);
    }
    for (size_t i = record->type <= RECORD_TALLY ? names->count : 0; i-- > 0;) {
        if (id_equal(&names->all[i].id, &record->owner)) {
            return names->all[i].name;
        }
    }
    return NULL;
}

/* NULL: the page has no name for it, or the future has failed. */
static const struct columba_partition *partition_of_row(struct columba_future *future,
                                                        struct slice names, const struct id *owner)
{
    for (struct reader reader = reader_of(names); reader_left(&reader) > 0;) {
        const struct id id = reader_id(&reader);
        const struct slice name = reader_sized(&reader);
        if (id_equal(&id, owner)) {
            struct columba_partition *partition = call_allocate(future, 1, sizeof(*partition));
            return partition != NULL && row_partition_fill(future, owner, name, partition)
                       ? partition
                       : NULL;
        }
    }
    return NULL;
}

static void records_fill(struct columba_future *future, struct slice packed,
                         const struct message_records *response, struct columba_record_page *page)
{
    struct columba_record *records = call_allocate(future, RECORDS_MAX, sizeof(*records));
    struct conversation_names names = {.count = 0};
    struct reader reader = reader_of(packed);
    const struct slice imports = response->imports;
    struct reader import_times = reader_of(imports);
    struct record record;
    page->records = records;
    while (!future->is_done && record_next(&reader, &record)) {
        const char *name = conversation_name(future, &names, &record);
        const uint64_t imported_at_ms = imports.size == 0 ? 0 : reader_varint(&import_times);
        if (!future->is_done && !record.is_context) {
            record_fill(future, &record, &records[page->count]);
            records[page->count].imported_at_ms = imported_at_ms;
            if (record.type == RECORD_WIDE && !future->is_done) {
                records[page->count].partition =
                    partition_of_row(future, response->names, &record.owner);
            }
            records[page->count++].conversation = name;
        }
    }
}

static void page_received(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_records *response = &answer->records;
    struct columba_record_page page = {
        .reached_ms = response->reached_ms,
        .more = response->more,
        .nodes_unread = response->nodes_unread,
        .position = position_encode(future, response->position,
                                    part->request.message.records_read.is_stream)};
    const void *packed = page.position == NULL ? NULL : call_copy(future, response->packed);
    if (packed != NULL) {
        records_fill(future, slice_of(packed, response->packed.size), response, &page);
    }
    if (!future->is_done) {
        future->result_kind = RESULT_RECORDS;
        future->result.records = page;
        future_done(future);
    }
}

static struct columba_future *page_request(struct columba_client *client,
                                           const struct columba_records_read *given,
                                           const struct columba_call *call, bool is_stream)
{
    struct columba_future *future = call_begin(client, call, page_received);
    struct columba_records_read read;
    if (call_is_begun(future) && call_arguments(future, given, &read, sizeof(read))) {
        /* A node of 0.6.0 rejects the bit of unlinks. */
        const uint64_t types = read.types == record_types_all() ? 0 : read.types;
        struct message message = {.type = MESSAGE_RECORDS_READ,
                                  .records_read = {.types = types,
                                                   .limit = read.limit,
                                                   .consistency = future->consistency,
                                                   .is_stream = is_stream,
                                                   .part = read.part,
                                                   .parts = read.parts,
                                                   .with_names = true,
                                                   .with_unlinks = true}};
        if (read.position == NULL ||
            position_decode(future, read.position, &message.records_read)) {
            future->first.request =
                (struct client_request){.message = message, .node = CLIENT_NODE_ANY};
            call_submit(future, &future->first);
        }
    }
    return call_end(future);
}

struct columba_future *columba_scan(struct columba_client *client,
                                    const struct columba_records_read *read,
                                    const struct columba_call *call)
{
    return page_request(client, read, call, false);
}

struct columba_future *columba_changes(struct columba_client *client,
                                       const struct columba_records_read *read,
                                       const struct columba_call *call)
{
    return page_request(client, read, call, true);
}

/* ---- merging ---- */

/* False: the future has failed. */
static bool fields_encode(struct columba_future *future, const struct columba_record *record,
                          struct slice *out_bytes)
{
    struct record_field *fields = call_allocate(future, record->field_count, sizeof(*fields));
    size_t size = 0;
    for (size_t i = 0; fields != NULL && i < record->field_count; i++) {
        const struct columba_field *given = &record->fields[i];
        const struct record_column *column =
            record_column_named((uint8_t)record->type, given->name);
        if (column == NULL || given->key_bytes > WRITE_MAX_BYTES ||
            given->value_bytes > WRITE_MAX_BYTES) {
            future_refuse(future, ERR_INVALID,
                          "a field has an unknown name, or a key or value that is too large");
            return false;
        }
        fields[i] = (struct record_field){column->number, given->stamp, given->expires_at_ms,
                                          slice_of(given->key, given->key_bytes),
                                          slice_of(given->value, given->value_bytes)};
        size += RECORD_FIELD_HEAD_BYTES + given->key_bytes + given->value_bytes;
    }
    uint8_t *buffer = fields == NULL ? NULL : call_allocate(future, size, 1);
    if (buffer == NULL) {
        return false;
    }
    struct writer writer = writer_of(buffer, size);
    sort_heap(fields, record->field_count, sizeof(*fields), record_field_compare);
    for (size_t i = 0; i < record->field_count; i++) {
        record_field_encode(&writer, &fields[i]);
    }
    *out_bytes = writer_done(&writer);
    return true;
}

static bool record_append(struct columba_future *future, const struct columba_record *given,
                          struct writer *packed)
{
    struct record record = {.type = (uint8_t)given->type,
                            .owner = id_in(&given->owner),
                            .key = slice_of(given->key, given->key_bytes)};
    if (record_type_find(given->type) == NULL || given->field_count == 0 ||
        given->key_bytes > WRITE_MAX_BYTES) {
        future_refuse(future, ERR_INVALID,
                      "a record has an unknown type, no fields or an invalid key");
        return false;
    }
    if (!fields_encode(future, given, &record.fields)) {
        return false;
    }
    record_encode(packed, &record);
    if (packed->failed) {
        future_refuse(future, ERR_TOO_LARGE, "the records exceed 768 KiB: merge fewer at a time");
    }
    return !packed->failed;
}

/* Whether the record brings a name that the one before it has not brought. */
static bool has_new_name(const struct columba_record *records, size_t i)
{
    if (records[i].type != COLUMBA_RECORD_ROW || records[i].partition == NULL ||
        records[i].partition->table == NULL) {
        return false;
    }
    return i == 0 || records[i - 1].type != COLUMBA_RECORD_ROW ||
           records[i - 1].partition == NULL ||
           memcmp(&records[i - 1].owner, &records[i].owner, sizeof(records[i].owner)) != 0;
}

static bool name_append(struct columba_future *future, const struct columba_record *record,
                        struct writer *names)
{
    const struct columba_partition *partition = record->partition;
    const struct id owner = id_in(&record->owner);
    uint8_t buffer[PARTITION_NAME_MAX_BYTES];
    struct writer name = writer_of(buffer, sizeof(buffer));
    writer_bytes(&name, slice_of(partition->table, strlen(partition->table) + 1));
    writer_bytes(&name, slice_of(partition->key, partition->key_bytes));
    if (name.failed || !partition_name_is_of(writer_done(&name), &owner)) {
        future_refuse(future, ERR_INVALID,
                      "a row's table and partition key do not match its partition's id");
        return false;
    }
    writer_sized(names, writer_done(&name));
    if (names->failed) {
        future_refuse(future, ERR_TOO_LARGE, "the records exceed 768 KiB: merge fewer at a time");
    }
    return !names->failed;
}

static void merge_done(struct part *part, const struct message *answer)
{
    if (call_part_ok(part)) {
        part->future->result_kind = RESULT_DIFFERING;
        part->future->result.differing = answer->status.differing;
        future_done(part->future);
    }
}

static void merge_submit(struct columba_future *future, const struct columba_record *records,
                         size_t count)
{
    if (count == 0 || count > RECORDS_MAX) {
        future_refuse(future, count > RECORDS_MAX ? ERR_TOO_LARGE : ERR_INVALID,
                      "a merge takes 1 to %u records", RECORDS_MAX);
        return;
    }
    uint8_t *buffer = call_allocate(future, WRITE_MAX_BYTES, 1);
    if (buffer == NULL) {
        return;
    }
    struct writer packed = writer_of(buffer, WRITE_MAX_BYTES);
    for (size_t i = 0; i < count; i++) {
        if (!record_append(future, &records[i], &packed)) {
            return;
        }
    }
    struct writer names = writer_of(packed.at, (size_t)(packed.end - packed.at));
    for (size_t i = 0; i < count; i++) {
        if (has_new_name(records, i) && !name_append(future, &records[i], &names)) {
            return;
        }
    }
    future->first.request = (struct client_request){
        .node = CLIENT_NODE_ANY,
        .message = {
            .type = MESSAGE_RECORDS_MERGE,
            .records_merge = {writer_done(&packed), future->consistency, writer_done(&names)}}};
    call_submit(future, &future->first);
}

struct columba_future *columba_merge(struct columba_client *client,
                                     const struct columba_record *records, size_t count,
                                     const struct columba_call *call)
{
    struct columba_future *future = call_begin(client, call, merge_done);
    if (call_is_begun(future) && call_accept(future, list_problem(records, count, RECORDS_MAX))) {
        merge_submit(future, records, count);
    }
    return call_end(future);
}
