#include "node/core/coordinator/channel/followed.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/coordinator/read/read_page.h"
#include "node/core/state.h"

bool followed_row_show(const struct packed_row *packed, struct followed_row *out_row)
{
    struct reader clustering = reader_of(packed->clustering);
    struct followed_row row = {.channel = reader_id(&clustering)};
    struct cell cell;
    row.device = reader_id(&clustering);
    if (row_find(packed->row, COLUMN_FOLLOWED_MEMBERSHIP, &cell)) {
        row.version = cell.timestamp;
        uint8_t membership = cell.value.size == 1 ? cell.value.data[0] : 0;
        row.is_in = membership == INBOX_IS_IN || membership == INBOX_WAS_IN;
        row.reads_from = membership == INBOX_WAS_IN ? 0 : row.version;
    }
    if (row_find(packed->row, COLUMN_FOLLOWED_CONFIRMED, &cell)) {
        row.confirmed = cell.value;
    }
    *out_row = row;
    /* No act has the last version (act.c). */
    return packed->table == TABLE_FOLLOWED && !clustering.failed && row.version != UINT64_MAX;
}

/* The next clustering of the same size. */
static struct slice clustering_behind(struct slice clustering, uint8_t *buffer)
{
    memcpy(buffer, clustering.data, clustering.size);
    for (size_t i = clustering.size; i > 0 && ++buffer[i - 1] == 0; i--) {
    }
    return slice_of(buffer, clustering.size);
}

void followed_read(struct core *core, struct op *op, const struct id *user, struct slice behind,
                   enum consistency level, op_next *next)
{
    COLUMBA_ASSERT(behind.size == 0 || behind.size == 2 * ID_BYTES);
    uint8_t begin[2 * ID_BYTES];
    struct message_read query = {.table = TABLE_FOLLOWED,
                                 .limit_rows = PAGE_MAX_ROWS,
                                 .limit_bytes = PAGE_MAX_BYTES,
                                 .flags = READ_FOLD};
    if (behind.size == sizeof(begin)) {
        query.begin = clustering_behind(behind, begin);
    }
    struct partition partition = partition_user(&core->cluster, user);
    read_page_start(core, op, &partition, &query, level, next);
}

void followed_read_one(struct core *core, struct op *op, const struct id *user,
                       const struct id *channel, enum consistency level, op_next *next)
{
    uint8_t key[1 + 2 * ID_BYTES] = {2 * ID_BYTES};
    memcpy(key + 1, channel->bytes, ID_BYTES);
    const struct message_read query = {.table = TABLE_FOLLOWED,
                                       .keys = slice_of(key, sizeof(key)),
                                       .limit_rows = 1,
                                       .limit_bytes = ROW_MAX_BYTES,
                                       .flags = READ_FOLD};
    struct partition partition = partition_user(&core->cluster, user);
    read_start(core, op, &partition, &query, level, next);
}
