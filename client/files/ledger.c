#include "client/files/ledger.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "client/secure/device.h"

#define TABLE "mls ledger"
#define BEGAN_AT 1U
#define UNSENT_AT 9U
#define OWNER_AT 13U

struct ledger_range ledger_range_of(const char *owner, const struct id *file)
{
    const struct id user = id_of_name(ID_USER, slice_of_text(owner));
    struct ledger_range range = {.shard = user.bytes[0] % LEDGER_SHARDS, .prefix_bytes = ID_BYTES};
    memcpy(range.prefix, user.bytes, ID_BYTES);
    if (file != NULL) {
        memcpy(range.prefix + ID_BYTES, file->bytes, ID_BYTES);
        range.prefix_bytes = LEDGER_KEY_BYTES;
    }
    return range;
}

struct columba_future *ledger_scan(const struct file_job *job, const struct ledger_range *range,
                                   uint32_t limit)
{
    COLUMBA_ASSERT(range->shard < LEDGER_SHARDS && range->prefix_bytes <= LEDGER_KEY_BYTES);
    uint8_t end[LEDGER_KEY_BYTES + 1];
    memset(end, UINT8_MAX, sizeof(end));
    memcpy(end, range->prefix, range->prefix_bytes);
    const struct columba_row_range rows = {.table = TABLE,
                                           .partition = &range->shard,
                                           .partition_bytes = 1,
                                           .from = range->prefix,
                                           .from_bytes = range->prefix_bytes,
                                           .to = end,
                                           .to_bytes = sizeof(end),
                                           .cursor = range->cursor_bytes > 0 ? range->cursor : NULL,
                                           .cursor_bytes = range->cursor_bytes,
                                           .limit = limit,
                                           .columns = (const char *[]){"bytes"},
                                           .column_count = limit == 0 ? 1 : 0};
    return columba_row_scan(job->client, &rows, &job->service);
}

bool ledger_range_advance(struct ledger_range *range, const struct columba_row_page *page)
{
    range->cursor_bytes = page->next_bytes <= sizeof(range->cursor) ? page->next_bytes : 0;
    if (range->cursor_bytes > 0) {
        memcpy(range->cursor, page->next, range->cursor_bytes);
    }
    return range->cursor_bytes > 0;
}

uint64_t ledger_row_bytes(const struct columba_row *row)
{
    const struct slice bytes = column_of(row, "bytes");
    return bytes.size == sizeof(uint64_t) ? bytes_get_u64_be(bytes.data) : 0;
}

bool ledger_row_read(const struct columba_row *row, struct ledger_entry *out_entry)
{
    const struct slice upload = column_of(row, "upload");
    const struct slice conversation = column_of(row, "conversation");
    const struct slice message = column_of(row, "message");
    if (row->row_bytes != LEDGER_KEY_BYTES || upload.size <= OWNER_AT ||
        upload.size > OWNER_AT + COLUMBA_NAME_MAX_BYTES || conversation.size == 0 ||
        conversation.size > COLUMBA_NAME_MAX_BYTES) {
        return false;
    }
    *out_entry = (struct ledger_entry){
        .file.about = {.bytes = ledger_row_bytes(row),
                       .place = (enum columba_attachment_place)upload.data[0]},
        .began_ms = bytes_get_u64_be(upload.data + BEGAN_AT),
        .unsent_s = bytes_get_u32_be(upload.data + UNSENT_AT)};
    memcpy(out_entry->file.id.bytes, (const uint8_t *)row->row + ID_BYTES, ID_BYTES);
    memcpy(out_entry->file.owner, upload.data + OWNER_AT, upload.size - OWNER_AT);
    memcpy(out_entry->conversation, conversation.data, conversation.size);
    if (message.size == ID_BYTES) {
        memcpy(out_entry->message.bytes, message.data, ID_BYTES);
    }
    return true;
}

static struct columba_row_write write_of(const struct ledger_range *key)
{
    COLUMBA_ASSERT(key->prefix_bytes == LEDGER_KEY_BYTES);
    return (struct columba_row_write){.table = TABLE,
                                      .partition = &key->shard,
                                      .partition_bytes = 1,
                                      .row = key->prefix,
                                      .row_bytes = key->prefix_bytes};
}

struct columba_future *ledger_put(const struct file_job *job, const struct ledger_entry *entry)
{
    const struct slice owner = slice_of_text(entry->file.owner);
    uint8_t bytes[sizeof(uint64_t)];
    uint8_t upload[OWNER_AT + COLUMBA_NAME_MAX_BYTES] = {(uint8_t)entry->file.about.place};
    bytes_put_u64_be(bytes, entry->file.about.bytes);
    bytes_put_u64_be(upload + BEGAN_AT, entry->began_ms);
    bytes_put_u32_be(upload + UNSENT_AT, entry->unsent_s);
    memcpy(upload + OWNER_AT, owner.data, owner.size);
    const struct columba_row_column columns[] = {
        {.name = "bytes", .value = bytes, .value_bytes = sizeof(bytes)},
        {.name = "upload", .value = upload, .value_bytes = OWNER_AT + owner.size},
        {.name = "conversation",
         .value = entry->conversation,
         .value_bytes = strlen(entry->conversation)},
        {.name = "message", .value = entry->message.bytes, .value_bytes = ID_BYTES},
    };
    const struct ledger_range key = ledger_range_of(entry->file.owner, &entry->file.id);
    struct columba_row_write write = write_of(&key);
    write.columns = columns;
    write.column_count = id_is_zero(&entry->message) ? 3 : 4;
    return columba_row_put(job->client, &write, &job->service);
}

struct columba_future *ledger_delete(const struct file_job *job, const struct attachment *file)
{
    const struct ledger_range key = ledger_range_of(file->owner, &file->id);
    const struct columba_row_write write = write_of(&key);
    return columba_row_delete(job->client, &write, &job->service);
}
