#include "base/assert.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"

void packed_reader_init(struct packed_reader *reader, struct slice packed)
{
    reader->reader = reader_of(packed);
}

/* Nearly every clustering is an id. */
static struct slice clustering_read(struct reader *bytes)
{
    const uint8_t *at = bytes->at;
    if (reader_left(bytes) <= ID_BYTES || *at != ID_BYTES) {
        return reader_sized(bytes);
    }
    bytes->at = at + 1 + ID_BYTES;
    return slice_of(at + 1, ID_BYTES);
}

bool packed_reader_next(struct packed_reader *reader, struct packed_row *out_row)
{
    struct reader *bytes = &reader->reader;
    if (bytes->failed || bytes->at == bytes->end) {
        return false;
    }
    const uint8_t table = reader_u8(bytes);
    const struct slice clustering = clustering_read(bytes);
    const struct slice row = reader_sized(bytes);
    if (bytes->failed || !table_clustering_fits(table, clustering.size)) {
        bytes->failed = true;
        return false;
    }
    /* Copying a struct that was just written field by field would stall store forwarding. */
    out_row->table = table;
    out_row->clustering = clustering;
    out_row->row = row;
    return true;
}

bool packed_reader_failed(const struct packed_reader *reader)
{
    return reader->reader.failed;
}

struct slice packed_first_row(struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, packed);
    return packed_reader_next(&reader, &row) ? row.row : slice_of(NULL, 0);
}

struct slice packed_last_key(struct slice packed)
{
    struct packed_reader reader;
    struct packed_row row;
    struct slice last = slice_of(NULL, 0);
    packed_reader_init(&reader, packed);
    while (packed_reader_next(&reader, &row)) {
        last = row.clustering;
    }
    return last;
}

size_t packed_row_size(const struct packed_row *row)
{
    return 1 + varint_size(row->clustering.size) + row->clustering.size +
           varint_size(row->row.size) + row->row.size;
}

void packed_row_write(struct writer *writer, const struct packed_row *row)
{
    COLUMBA_ASSERT(row->clustering.size <= KEY_CLUSTERING_MAX_BYTES);
    writer_u8(writer, row->table);
    writer_sized(writer, row->clustering);
    writer_sized(writer, row->row);
}
