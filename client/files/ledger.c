#include "client/files/ledger.h"

#include "base/assert.h"
#include "base/bytes.h"

/* Stored for FILE_UNSENT_UNSET_S, which a sweep of 0.4.0 would take for a deadline. */
#define UNSENT_NEVER_S UINT32_MAX

/* ---- rows ---- */

struct row_cursor row_cursor_of(struct file_row row, size_t prefix_bytes)
{
    COLUMBA_ASSERT(prefix_bytes <= row.key_bytes);
    row.key_bytes = prefix_bytes;
    return (struct row_cursor){.first = row, .last = row};
}

struct columba_future *row_cursor_read(const struct file_job *job, const struct row_cursor *cursor,
                                       uint32_t limit, const struct columba_call *call)
{
    COLUMBA_ASSERT(!cursor->is_done);
    uint8_t end[sizeof(cursor->last.key) + 1];
    memset(end, UINT8_MAX, sizeof(end));
    memcpy(end, cursor->last.key, cursor->last.key_bytes);
    const struct columba_row_range rows = {.table = cursor->first.table,
                                           .partition = cursor->first.partition,
                                           .partition_bytes = cursor->first.partition_bytes,
                                           .from = cursor->first.key_bytes > 0 ? cursor->first.key
                                                                               : NULL,
                                           .from_bytes = cursor->first.key_bytes,
                                           .to = end,
                                           .to_bytes = sizeof(end),
                                           .cursor = cursor->next_bytes > 0 ? cursor->next : NULL,
                                           .cursor_bytes = cursor->next_bytes,
                                           .limit = limit};
    return columba_row_scan(job->client, &rows, call);
}

const struct columba_row_page *row_cursor_advance(const struct file_job *job,
                                                  struct row_cursor *cursor)
{
    const struct columba_row_page *page = columba_future_rows(job->response);
    cursor->is_done = page->next_bytes == 0 || page->next_bytes > sizeof(cursor->next);
    if (!cursor->is_done) {
        cursor->next_bytes = page->next_bytes;
        memcpy(cursor->next, page->next, page->next_bytes);
    }
    return page;
}

struct columba_row_write row_write_of(const struct file_row *row,
                                      const struct columba_row_column *columns, size_t count)
{
    return (struct columba_row_write){.table = row->table,
                                      .partition = row->partition,
                                      .partition_bytes = row->partition_bytes,
                                      .row = row->key,
                                      .row_bytes = row->key_bytes,
                                      .columns = columns,
                                      .column_count = count};
}

const struct columba_row_column *row_column(const struct columba_row *row, const char *name)
{
    for (size_t i = 0; row != NULL && i < row->column_count; i++) {
        if (strcmp(row->columns[i].name, name) == 0) {
            return &row->columns[i];
        }
    }
    return NULL;
}

struct slice row_value(const struct columba_row *row, const char *name)
{
    const struct columba_row_column *column = row_column(row, name);
    return column == NULL ? slice_of("", 0) : slice_of(column->value, column->value_bytes);
}

struct columba_future *row_delete(const struct file_job *job, struct file_row row)
{
    const struct columba_row_write write = row_write_of(&row, NULL, 0);
    return columba_row_delete(job->client, &write, &job->service);
}

/* ---- entries ---- */

struct file_id file_id_of(const struct attachment *file)
{
    return (struct file_id){id_of_name(ID_USER, slice_of_text(file->owner)), file->id};
}

/* The minimum bounds the number of a user's rows, and so the cost of summing them. */
uint64_t ledger_charge(uint64_t bytes)
{
    return bytes > CHUNK_BYTES ? bytes : CHUNK_BYTES;
}

static uint64_t row_number(const struct columba_row *row, const char *name)
{
    const struct slice value = row_value(row, name);
    return value.size == sizeof(uint64_t) ? bytes_get_u64_be(value.data) : 0;
}

bool ledger_row_read(const struct columba_row *row, struct ledger_entry *out_entry)
{
    const bool is_from_device = row->row_bytes == sizeof(struct file_id) + 1;
    const bool is_old = !is_from_device && row_column(row, "conversation") != NULL;
    const struct slice upload = row_value(row, FILE_UPLOAD_COLUMN);
    const struct slice conversation = row_value(row, is_old ? "conversation" : "to");
    if ((row->row_bytes != sizeof(struct file_id) && !is_from_device) ||
        upload.size <= FILE_UPLOAD_OWNER_AT ||
        upload.size > FILE_UPLOAD_OWNER_AT + COLUMBA_NAME_MAX_BYTES ||
        conversation.size > COLUMBA_NAME_MAX_BYTES) {
        return false;
    }
    struct ledger_entry entry = {
        .file.about = {.bytes = row_number(row, "bytes"),
                       .place = (enum columba_attachment_place)upload.data[0]},
        .began_ms = bytes_get_u64_be(upload.data + FILE_UPLOAD_BEGAN_AT),
        .unsent_s = bytes_get_u32_be(upload.data + FILE_UPLOAD_UNSENT_AT),
        .expires_ms = row_number(row, "expires"),
        .is_from_device = is_from_device,
        .predates_references = is_old};
    memcpy(entry.file.id.bytes, (const uint8_t *)row->row + ID_BYTES, ID_BYTES);
    memcpy(entry.file.owner, upload.data + FILE_UPLOAD_OWNER_AT,
           upload.size - FILE_UPLOAD_OWNER_AT);
    memcpy(entry.conversation, conversation.data, conversation.size);
    if (is_from_device && entry.unsent_s == UNSENT_NEVER_S) {
        entry.unsent_s = FILE_UNSENT_UNSET_S;
    }
    if (is_old) {
        (void)id_from_slice(row_value(row, "message"), &entry.message);
    }
    const struct file_row place = ledger_row_of(&entry);
    const bool is_on_nodes = entry.file.about.place == COLUMBA_ATTACHMENT_NODES;
    if (memcmp(place.key, row->row, row->row_bytes) != 0 ||
        (is_from_device &&
         (!is_on_nodes || entry.file.about.bytes > COLUMBA_ATTACHMENT_MAX_BYTES))) {
        return false;
    }
    *out_entry = entry;
    return true;
}

void ledger_entry_address(struct ledger_entry *entry, const struct file_address *file)
{
    entry->file.id = file->key.file;
    entry->file.about.bytes = file->bytes;
    entry->file.about.place =
        file->is_on_nodes ? COLUMBA_ATTACHMENT_NODES : COLUMBA_ATTACHMENT_ENDPOINT;
    memcpy(entry->file.owner, file->owner, sizeof(entry->file.owner));
}

struct file_row ledger_row_of(const struct ledger_entry *entry)
{
    const struct file_id key = file_id_of(&entry->file);
    return file_ledger_row(&key, entry->is_from_device);
}

uint64_t ledger_overdue_ms(const struct ledger_entry *entry)
{
    return entry->began_ms + entry->unsent_s * UINT64_C(1000);
}

bool ledger_keeps_unused(const struct ledger_entry *entry)
{
    return entry->is_from_device && entry->unsent_s == FILE_UNSENT_UNSET_S;
}

struct columba_future *ledger_put(const struct file_job *job, const struct ledger_entry *entry)
{
    const struct slice owner = slice_of_text(entry->file.owner);
    uint8_t bytes[sizeof(uint64_t)];
    uint8_t expires[sizeof(uint64_t)];
    uint8_t upload[FILE_UPLOAD_OWNER_AT + COLUMBA_NAME_MAX_BYTES] = {
        (uint8_t)entry->file.about.place};
    bytes_put_u64_be(bytes, entry->file.about.bytes);
    bytes_put_u64_be(expires, entry->expires_ms);
    bytes_put_u64_be(upload + FILE_UPLOAD_BEGAN_AT, entry->began_ms);
    bytes_put_u32_be(upload + FILE_UPLOAD_UNSENT_AT,
                     ledger_keeps_unused(entry) ? UNSENT_NEVER_S : entry->unsent_s);
    memcpy(upload + FILE_UPLOAD_OWNER_AT, owner.data, owner.size);
    const struct columba_row_column columns[] = {
        {.name = "bytes", .value = bytes, .value_bytes = sizeof(bytes)},
        {.name = FILE_UPLOAD_COLUMN,
         .value = upload,
         .value_bytes = FILE_UPLOAD_OWNER_AT + owner.size},
        {.name = "to", .value = entry->conversation, .value_bytes = strlen(entry->conversation)},
        {.name = "expires", .value = expires, .value_bytes = sizeof(expires)},
    };
    const struct file_row row = ledger_row_of(entry);
    const struct columba_row_write write = row_write_of(&row, columns, entry->expires_ms ? 4 : 3);
    return columba_row_put(job->client, &write, &job->service);
}

struct columba_future *references_clear(const struct file_job *job, const struct file_id *file)
{
    const struct file_row row = file_reference_row(file, &(struct file_reference){0});
    const struct columba_row_range all = {
        .table = row.table, .partition = row.partition, .partition_bytes = row.partition_bytes};
    return columba_row_delete_range(job->client, &all, &job->service);
}

struct columba_future *ledger_schedule(const struct file_job *job, const struct attachment *file,
                                       uint64_t due_ms, bool deletes)
{
    const uint64_t now_ms = client_unix_ms(job->client->core);
    const uint64_t ttl_s = (due_ms > now_ms ? due_ms - now_ms : 0) / 1000 + FILE_ROW_TTL_S;
    const uint8_t value = deletes;
    const struct columba_row_column column = {
        .name = "deletes",
        .value = &value,
        .value_bytes = 1,
        .lifetime_s = ttl_s < COLUMBA_LIFETIME_MAX_S ? (uint32_t)ttl_s : COLUMBA_LIFETIME_MAX_S};
    const struct file_id key = file_id_of(file);
    const struct file_row row = file_check_row(&key, due_ms, &key.owner);
    const struct columba_row_write write = row_write_of(&row, &column, 1);
    return columba_row_put(job->client, &write, &job->service);
}
