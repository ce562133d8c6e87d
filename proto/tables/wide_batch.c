#include "proto/tables/wide_batch.h"

void wide_batch_write(struct writer *writer, const struct wide_batch_row *row)
{
    writer_sized(writer, row->key);
    writer_u8(writer, row->removal);
    writer_sized(writer, row->columns);
}

bool wide_batch_next(struct reader *reader, struct wide_batch_row *out_row)
{
    if (reader_left(reader) == 0) {
        return false;
    }
    struct wide_batch_row row = {.key = reader_sized(reader)};
    row.removal = reader_u8(reader);
    row.columns = reader_sized(reader);
    if (reader->failed) {
        return false;
    }
    *out_row = row;
    return true;
}
