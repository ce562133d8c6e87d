#include "node/core/coordinator/read/read_covers.h"

#include "base/assert.h"
#include "node/store/row/cover.h"
#include "node/store/row/key.h"

struct covering {
    struct slice covers;
    struct arena *arena;
    struct writer out;
    uint32_t row_count;
    enum columba_error error;
    bool is_as_swept;
};

static void row_cover(struct covering *covering, struct slice key, struct slice stored)
{
    struct packed_row row = {.table = TABLE_WIDE, .clustering = key, .row = stored};
    if (covering->error == COLUMBA_OK) {
        covering->error = covers_apply(covering->covers, key, covering->arena, &row.row);
    }
    if (covering->is_as_swept && !covers_have_changed(stored, row.row)) {
        row.row = stored;
    }
    if (row.row.size > 0) {
        packed_row_write(&covering->out, &row);
        covering->row_count++;
    }
}

/* The keys before this one, or all, that have no stored row. */
static void absent_cover(struct covering *covering, struct reader *keys, struct slice stored_key)
{
    while (reader_left(keys) > 0) {
        const struct slice key = reader_sized(keys);
        if (slice_equal(key, stored_key)) {
            return;
        }
        row_cover(covering, key, slice_of(nullptr, 0));
    }
}

bool range_is_of_one_key(struct slice from, struct slice to)
{
    return from.size > 0 && to.size == from.size + 1 && to.data[from.size] == 0 &&
           memcmp(from.data, to.data, from.size) == 0;
}

enum columba_error read_covers_apply(struct coordinated_read *read, struct arena *arena)
{
    const struct message_read *query = &read->query;
    COLUMBA_ASSERT(query->table == TABLE_WIDE && read->covers.size > 0);
    const size_t rows = read->row_count + clusterings_count(TABLE_WIDE, query->keys) + 1;
    const size_t size = read->packed.size + query->keys.size + query->begin.size +
                        (rows * (TRUNCATION_ROW_BYTES + sizeof(uint64_t)));
    uint8_t *buffer = arena_allocate(arena, size);
    if (buffer == nullptr) {
        return ERR_NO_MEMORY;
    }
    struct covering covering = {.covers = read->covers,
                                .arena = arena,
                                .out = writer_of(buffer, size),
                                .is_as_swept = read->is_as_swept};
    struct reader keys = reader_of(query->keys);
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, read->packed);
    while (packed_reader_next(&reader, &row)) {
        absent_cover(&covering, &keys, row.clustering);
        row_cover(&covering, row.clustering, row.row);
    }
    if (!read->more) {
        absent_cover(&covering, &keys, slice_of(nullptr, 0));
    }
    if (read->row_count == 0 && range_is_of_one_key(query->begin, query->end)) {
        row_cover(&covering, query->begin, slice_of(nullptr, 0));
    }
    COLUMBA_ASSERT(!covering.out.failed);
    read->packed = writer_done(&covering.out);
    read->row_count = covering.row_count;
    return covering.error;
}
