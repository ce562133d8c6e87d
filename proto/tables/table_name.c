#include "proto/tables/table_name.h"

#include "base/name.h"
#include "proto/report.h"
#include "proto/sharing.h"

_Static_assert(PARTITIONS_MAX *(PARTITION_ENTRY_HEAD_BYTES + PARTITION_NAME_MAX_BYTES) <=
                   PAGE_MAX_BYTES,
               "a response fits a frame");

enum entry_flag { ENTRY_IS_COMPLETE = 1, ENTRY_HAS_LATER_ROWS = 2 };

bool table_is_reserved(struct slice table)
{
    return sharing_covers(table) || slice_equal(table, slice_of_text(REPORT_TABLE));
}

bool partition_name_split(struct slice name, struct partition_name *out_name)
{
    const uint8_t *zero = name.size == 0 ? NULL : memchr(name.data, 0, name.size);
    if (zero == NULL) {
        return false;
    }
    const struct slice table = slice_of(name.data, (size_t)(zero - name.data));
    const struct slice key = slice_of(zero + 1, name.size - table.size - 1);
    if (key.size == 0 || key.size > WIDE_PARTITION_MAX_BYTES || name_problem(table) != NULL ||
        table_is_reserved(table)) {
        return false;
    }
    *out_name = (struct partition_name){table, key};
    return true;
}

bool partition_name_is_of(struct slice name, const struct id *partition)
{
    struct partition_name split;
    if (!partition_name_split(name, &split)) {
        return false;
    }
    struct id named = sharing_id(ID_WIDE, name);
    id_keyspace_set(&named, id_keyspace(partition));
    return id_equal(&named, partition);
}

void partition_entry_write(struct writer *writer, const struct partition_entry *entry)
{
    writer_id(writer, &entry->id);
    writer_sized(writer, entry->name);
    writer_varint(writer, entry->rows);
    writer_varint(writer, entry->bytes);
    writer_u8(writer, (uint8_t)((entry->is_complete ? ENTRY_IS_COMPLETE : 0) |
                                (entry->has_later_rows ? ENTRY_HAS_LATER_ROWS : 0)));
}

bool partition_entry_next(struct reader *reader, struct partition_entry *out_entry)
{
    if (reader_left(reader) == 0) {
        return false;
    }
    struct partition_name split;
    struct partition_entry entry = {.id = reader_id(reader)};
    entry.name = reader_sized(reader);
    entry.rows = reader_varint(reader);
    entry.bytes = reader_varint(reader);
    const uint8_t flags = reader_u8(reader);
    entry.is_complete = (flags & ENTRY_IS_COMPLETE) != 0;
    entry.has_later_rows = (flags & ENTRY_HAS_LATER_ROWS) != 0;
    if (reader->failed || (entry.name.size > 0 && !partition_name_split(entry.name, &split))) {
        reader->failed = true;
        return false;
    }
    *out_entry = entry;
    return true;
}
