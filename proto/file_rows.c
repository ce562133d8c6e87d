#include "proto/file_rows.h"

#include <sodium.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "proto/content.h"

#define SIZE_DIGITS_MAX 18U
/* Beside enum file_referrer. */
#define HOLD_KIND 4U

/* ---- URLs ---- */

static bool text_take(struct slice *rest, const char *text)
{
    const size_t size = strlen(text);
    if (rest->size < size || memcmp(rest->data, text, size) != 0) {
        return false;
    }
    *rest = slice_of(rest->data + size, rest->size - size);
    return true;
}

/* The value of a parameter; empty if the query lacks it. */
static struct slice parameter_find(struct slice query, const char *name)
{
    while (query.size > 0) {
        const uint8_t *end = memchr(query.data, '&', query.size);
        const size_t size = end == NULL ? query.size : (size_t)(end - query.data);
        struct slice parameter = slice_of(query.data, size);
        if (text_take(&parameter, name)) {
            return parameter;
        }
        query = end == NULL ? slice_of(NULL, 0) : slice_of(end + 1, query.size - size - 1);
    }
    return query;
}

static uint8_t digit_read(struct reader *reader)
{
    const uint8_t digit = (uint8_t)(reader_u8(reader) - '0');
    reader->failed |= digit > 9;
    return digit;
}

static void hex_read(struct reader *reader, uint8_t *out_bytes, size_t size)
{
    const struct slice digits = reader_bytes(reader, 2 * size);
    reader->failed = reader->failed || sodium_hex2bin(out_bytes, size, (const char *)digits.data,
                                                      digits.size, NULL, NULL, NULL) != 0;
}

static bool owner_read(struct slice text, char out[NAME_MAX_BYTES + 1])
{
    struct reader reader = reader_of(text);
    size_t size = 0;
    while (reader_left(&reader) > 0 && !reader.failed && size < NAME_MAX_BYTES) {
        uint8_t sign = reader_u8(&reader);
        if (sign == '%') {
            hex_read(&reader, &sign, 1);
        }
        out[size] = (char)sign;
        size++;
    }
    out[size] = '\0';
    return reader_is_done(&reader) && size > 0 && strlen(out) == size;
}

bool file_address_read(struct slice url, struct file_address *out_address)
{
    const bool is_on_nodes = text_take(&url, FILE_SCHEME "nodes/");
    if (!is_on_nodes && !text_take(&url, FILE_SCHEME "endpoint/")) {
        return false;
    }
    struct file_address address = {.is_on_nodes = is_on_nodes};
    struct reader reader = reader_of(url);
    hex_read(&reader, address.key.file.bytes, ID_BYTES);
    if (reader_u8(&reader) != '?' || reader.failed) {
        return false;
    }
    const struct slice query = reader_bytes(&reader, reader_left(&reader));
    const struct slice size = parameter_find(query, "bytes=");
    reader = reader_of(size);
    for (size_t i = 0; i < size.size && i < SIZE_DIGITS_MAX; i++) {
        address.bytes = 10 * address.bytes + digit_read(&reader);
    }
    if (size.size == 0 || !reader_is_done(&reader) ||
        !owner_read(parameter_find(query, "owner="), address.owner)) {
        return false;
    }
    address.key.owner = id_of_name(ID_USER, slice_of_text(address.owner));
    *out_address = address;
    return true;
}

bool file_declaration_make(struct slice url, char *out)
{
    struct file_address address;
    if (!file_address_read(url, &address) || !address.is_on_nodes) {
        return false;
    }
    const size_t head = strlen(FILE_SCHEME "nodes/?") + (size_t)2 * ID_BYTES;
    const struct slice query = slice_of(url.data + head, url.size - head);
    struct writer writer = writer_of((uint8_t *)out, url.size + 1);
    writer_bytes(&writer, slice_of(url.data, head));
    writer_bytes(&writer, slice_of_text("bytes="));
    writer_bytes(&writer, parameter_find(query, "bytes="));
    writer_bytes(&writer, slice_of_text("&owner="));
    writer_bytes(&writer, parameter_find(query, "owner="));
    writer_u8(&writer, 0);
    COLUMBA_ASSERT(!writer.failed);
    return true;
}

bool file_is_declaration(struct slice url)
{
    return text_take(&url, FILE_SCHEME) && parameter_find(url, "hash=").size == 0;
}

struct slice file_url_of_content(struct slice content)
{
    struct content decoded;
    return content_decode(content, &decoded) == COLUMBA_OK ? decoded.media_url : slice_of(NULL, 0);
}

/* ---- rows ---- */

static void key_add(struct file_row *row, const void *bytes, size_t size)
{
    COLUMBA_ASSERT(row->key_bytes + size <= sizeof(row->key));
    memcpy(row->key + row->key_bytes, bytes, size);
    row->key_bytes += size;
}

struct file_row file_closing_row(const char *owner, const struct id *file)
{
    const size_t size = strlen(owner) + 1;
    struct file_row row = {.table = FILE_CHUNKS_TABLE, .partition_bytes = size + ID_BYTES};
    COLUMBA_ASSERT(row.partition_bytes <= sizeof(row.partition));
    memcpy(row.partition, owner, size);
    memcpy(row.partition + size, file->bytes, ID_BYTES);
    key_add(&row, file->bytes, ID_BYTES); /* two of a user's partitions may be one (sharing.c) */
    return row;
}

struct file_row file_chunk_row(const char *owner, const struct id *file, uint32_t chunk)
{
    struct file_row row = file_closing_row(owner, file);
    uint8_t number[sizeof(chunk)];
    bytes_put_u32_be(number, chunk);
    key_add(&row, number, sizeof(number));
    return row;
}

struct file_row file_ledger_row(const struct file_id *key, bool is_from_device)
{
    struct file_row row = {.table = FILE_LEDGER_TABLE,
                           .partition = {key->owner.bytes[0] % FILE_LEDGER_SHARDS},
                           .partition_bytes = 1};
    key_add(&row, key, sizeof(*key));
    key_add(&row, "\1", is_from_device ? 1 : 0);
    return row;
}

struct file_row file_reference_row(const struct file_id *key,
                                   const struct file_reference *reference)
{
    const struct id hash = id_of_bytes(slice_of(key, sizeof(*key)));
    struct file_row row = {.table = FILE_REFERENCES_TABLE, .partition_bytes = ID_BYTES - 1};
    memcpy(row.partition, hash.bytes, row.partition_bytes);
    key_add(&row, reference->author.bytes, ID_BYTES);
    key_add(&row, &reference->kind, 1);
    key_add(&row, reference->subject.bytes, ID_BYTES);
    key_add(&row, reference->message.bytes, ID_BYTES);
    return row;
}

struct file_row file_hold_row(const struct file_id *key, const struct id *report)
{
    return file_reference_row(key, &(struct file_reference){.kind = HOLD_KIND, .subject = *report});
}

struct id file_reference_author(const struct file_id *key, bool is_on_nodes, const struct id *user)
{
    return is_on_nodes ? *user : key->owner;
}

bool file_reference_counts(const struct file_id *key, bool is_on_nodes,
                           const struct file_reference *reference)
{
    const struct id author = file_reference_author(key, is_on_nodes, &reference->author);
    return id_equal(&author, &reference->author);
}

bool file_reference_decode(struct slice row, struct file_reference *out_reference)
{
    struct reader reader = reader_of(row);
    struct file_reference reference;
    reference.author = reader_id(&reader);
    reference.kind = reader_u8(&reader);
    reference.subject = reader_id(&reader);
    reference.message = reader_id(&reader);
    const bool is_avatar =
        reference.kind == REFERRER_PROFILE || reference.kind == REFERRER_CONVERSATION;
    const bool is_message =
        reference.kind == REFERRER_MESSAGE && message_id_is_valid(&reference.message);
    if (!reader_is_done(&reader) || id_is_zero(&reference.subject) || !(is_avatar || is_message)) {
        return false;
    }
    *out_reference = reference;
    return true;
}

struct file_row file_check_row(const struct file_id *key, uint64_t due_ms, const struct id *author)
{
    struct file_row row = {.table = FILE_CHECKS_TABLE,
                           .partition = {key->file.bytes[0] % FILE_CHECK_SHARDS},
                           .partition_bytes = 1};
    uint8_t due[sizeof(due_ms)];
    bytes_put_u64_be(due, due_ms);
    key_add(&row, due, sizeof(due));
    key_add(&row, key, sizeof(*key));
    key_add(&row, author->bytes, ID_BYTES);
    return row;
}

bool file_check_decode(struct slice row, struct file_id *out_key, struct id *out_author)
{
    if (row.size != sizeof(uint64_t) + sizeof(*out_key) + ID_BYTES) {
        return false;
    }
    memcpy(out_key, row.data + sizeof(uint64_t), sizeof(*out_key));
    memcpy(out_author->bytes, row.data + row.size - ID_BYTES, ID_BYTES);
    return true;
}

bool file_column_begins_removal(struct slice row, const struct wide_column *column)
{
    struct file_id key;
    struct id author;
    if (file_check_decode(row, &key, &author)) {
        return slice_equal(column->name, slice_of_text("deletes")) &&
               slice_equal(column->value, slice_of("\1", 1));
    }
    return row.size == ID_BYTES && column->value.size == ID_BYTES &&
           slice_equal(column->name, slice_of_text("closing"));
}

struct slice file_partition_name(const struct file_row *row, uint8_t out[FILE_PARTITION_NAME_BYTES])
{
    struct writer name = writer_of(out, FILE_PARTITION_NAME_BYTES);
    writer_bytes(&name, slice_of(row->table, strlen(row->table) + 1));
    writer_bytes(&name, slice_of(row->partition, row->partition_bytes));
    COLUMBA_ASSERT(!name.failed);
    return writer_done(&name);
}
