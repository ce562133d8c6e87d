#include "node/core/replica/thread_index.h"

#include "base/assert.h"
#include "node/core/state.h"
#include "node/store/row/message_end.h"
#include "proto/content.h"

/* A row of one cell of eight bytes. */
#define ENTRY_BYTES 32U

struct id thread_parent_of(struct slice row)
{
    struct cell cell;
    return row_find(row, COLUMN_MESSAGE_CONTENT, &cell) ? content_parent(cell.value)
                                                        : (struct id){{0}};
}

static uint64_t expiry_ms(const uint8_t *clustering, struct slice row)
{
    const struct id reply = clustering_to_id(TABLE_MESSAGE, clustering);
    const uint64_t ttl_s = kept_of(row);
    return ttl_s == 0 ? UINT64_MAX : message_id_unix_ms(&reply) + ttl_s * 1000;
}

bool thread_index_add(struct core *core, struct slice key, struct slice row)
{
    if (row_key_table(key) != TABLE_MESSAGE) {
        return true;
    }
    const struct id parent = thread_parent_of(row);
    struct row_key entry;
    if (id_is_zero(&parent) || !row_key_decode(key, &entry)) {
        return true;
    }
    uint8_t *buffer = effects_allocate(&core->effects, ENTRY_BYTES);
    if (buffer == NULL) {
        return false;
    }
    uint8_t expires[sizeof(uint64_t)];
    struct row_writer cells;
    bytes_put_u64_be(expires, expiry_ms(entry.clustering, row));
    row_writer_init(&cells, buffer, ENTRY_BYTES);
    row_writer_cell(&cells, &(struct cell){.column = COLUMN_THREAD_EXPIRES,
                                           .value = slice_of(expires, sizeof(expires))});
    COLUMBA_ASSERT(!cells.writer.failed);
    entry.table = TABLE_THREAD;
    entry.clustering_size = 2 * ID_BYTES;
    memcpy(entry.clustering + ID_BYTES, entry.clustering, ID_BYTES);
    clustering_of_id(TABLE_MESSAGE, &parent, entry.clustering);
    const struct key_bytes bytes = row_key_encode(&entry);
    return batch_write(core, EFFECT_MERGE, key_slice(&bytes), row_writer_done(&cells));
}
