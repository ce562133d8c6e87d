#include "client/calls/tables/table_cursor.h"

#include <sodium.h>
#include <xxhash.h>

#include "base/assert.h"
#include "proto/tables/table_name.h"

#define CURSOR_BASE64 sodium_base64_VARIANT_URLSAFE_NO_PADDING
/* The numbers, the id, the lengths and the checksum. */
#define CURSOR_HEAD_BYTES 88U
#define CURSOR_TEXT_MAX_BYTES (2 * TABLE_NAMES_MAX_BYTES)

static uint32_t checksum_of(const struct table_cursor *cursor, struct slice bytes)
{
    const uint64_t seed =
        XXH3_64bits_withSeed(cursor->table.data, cursor->table.size, cursor->call);
    return (uint32_t)XXH3_64bits_withSeed(bytes.data, bytes.size, seed);
}

const char *table_cursor_encode(struct columba_future *future, const struct table_cursor *cursor)
{
    const size_t size =
        CURSOR_HEAD_BYTES + cursor->position.size + cursor->after.size + cursor->listed.size;
    const size_t text_size = sodium_base64_encoded_len(size, CURSOR_BASE64);
    uint8_t *bytes = call_allocate(future, size + text_size, 1);
    if (bytes == NULL) {
        return NULL;
    }
    struct writer writer = writer_of(bytes, size);
    writer_u8(&writer, cursor->totals.exists);
    writer_sized(&writer, cursor->position);
    writer_sized(&writer, cursor->after);
    writer_sized(&writer, cursor->listed);
    writer_varint(&writer, cursor->stamp);
    writer_u8(&writer, cursor->has_later_rows);
    writer_id(&writer, &cursor->counted);
    writer_varint(&writer, cursor->totals.partitions);
    writer_varint(&writer, cursor->totals.rows);
    writer_varint(&writer, cursor->totals.bytes);
    writer_u32(&writer, checksum_of(cursor, writer_done(&writer)));
    COLUMBA_ASSERT(!writer.failed);
    return sodium_bin2base64((char *)bytes + size, text_size, bytes, writer_done(&writer).size,
                             CURSOR_BASE64);
}

static bool fields_read(struct slice bytes, struct table_cursor *cursor)
{
    struct reader reader = reader_of(bytes);
    cursor->totals.exists = reader_u8(&reader) != 0;
    cursor->position = reader_sized(&reader);
    cursor->after = reader_sized(&reader);
    cursor->listed = reader_sized(&reader);
    cursor->stamp = reader_varint(&reader);
    cursor->has_later_rows = reader_u8(&reader) != 0;
    cursor->counted = reader_id(&reader);
    cursor->totals.partitions = reader_varint(&reader);
    cursor->totals.rows = reader_varint(&reader);
    cursor->totals.bytes = reader_varint(&reader);
    const struct slice checked = slice_of(bytes.data, bytes.size - reader_left(&reader));
    const uint32_t checksum = reader_u32(&reader);
    return !reader.failed && reader_left(&reader) == 0 &&
           checksum == checksum_of(cursor, checked) && cursor->listed.size <= TABLE_NAMES_MAX_BYTES;
}

bool table_cursor_decode(struct columba_future *future, const char *text,
                         struct table_cursor *cursor)
{
    if (text == NULL) {
        return true;
    }
    const size_t length = strnlen(text, CURSOR_TEXT_MAX_BYTES);
    uint8_t *bytes = call_allocate(future, length + 1, 1);
    size_t size = 0;
    if (bytes == NULL) {
        return false;
    }
    if (sodium_base642bin(bytes, length, text, length, NULL, &size, NULL, CURSOR_BASE64) != 0 ||
        !fields_read(slice_of(bytes, size), cursor)) {
        future_refuse(future, ERR_INVALID,
                      "the cursor is corrupt, or belongs to another call or table: start again "
                      "without one");
        return false;
    }
    return true;
}
