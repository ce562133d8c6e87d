#include "proto/act.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/cursor.h"
#include "base/name.h"

#define ACT_FORMAT 1u
#define ROLE_MASK 0x0fu

size_t act_record_size(const struct act_record *record)
{
    return 3 + varint_size(record->by.size) + record->by.size + varint_size(record->user_count) +
           record->user_count * (size_t)ID_BYTES;
}

void act_record_encode(const struct act_record *record, uint8_t *out_bytes)
{
    size_t size = act_record_size(record);
    struct writer writer = writer_of(out_bytes, size);
    writer_u8(&writer, ACT_FORMAT);
    writer_u8(&writer, record->kind);
    writer_u8(&writer, record->role | record->flags);
    writer_sized(&writer, record->by);
    writer_varint(&writer, record->user_count);
    writer_bytes(&writer, slice_of(record->users, record->user_count * (size_t)ID_BYTES));
    COLUMBA_ASSERT(writer_done(&writer).size == size);
}

enum columba_error act_record_decode(struct slice bytes, struct act_record *out_record)
{
    struct reader reader = reader_of(bytes);
    uint8_t format = reader_u8(&reader);
    struct act_record record = {.kind = reader_u8(&reader)};
    const uint8_t role_and_flags = reader_u8(&reader);
    record.role = role_and_flags & ROLE_MASK;
    record.flags = (uint8_t)(role_and_flags & ~ROLE_MASK);
    record.by = reader_sized(&reader);
    uint64_t count = reader_varint(&reader);
    if (reader.failed || format != ACT_FORMAT || record.kind == 0 || count > WRITE_MAX_ROWS ||
        reader_left(&reader) != count * ID_BYTES ||
        (record.by.size > 0 && name_problem(record.by) != NULL)) {
        return ERR_MALFORMED;
    }
    record.users = reader.at;
    record.user_count = (uint32_t)count;
    *out_record = record;
    return COLUMBA_OK;
}

struct id act_id_of_version(uint64_t version)
{
    struct id id = {{0}};
    bytes_put_u64_be(id.bytes, version);
    bytes_put_u64_be(id.bytes + 8, version); /* what tables are hashed by */
    return id;
}

uint64_t act_version_of_id(const struct id *act)
{
    return bytes_get_u64_be(act->bytes);
}
