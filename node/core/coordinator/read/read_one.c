#include "node/core/coordinator/read/read_one.h"

#include "base/assert.h"
#include "node/core/state.h"

void read_user_row(struct core *core, struct op *op, const struct id *user, enum table table,
                   const struct id *key, enum consistency level, op_next *done)
{
    uint8_t sized[1 + ID_BYTES] = {ID_BYTES};
    struct message_read query = {.table = table, .limit_rows = 1, .limit_bytes = ROW_MAX_BYTES};
    if (key != NULL) {
        memcpy(sized + 1, key->bytes, ID_BYTES);
        query.keys = slice_of(sized, sizeof(sized));
    }
    const struct partition partition = partition_user(&core->cluster, user);
    read_start(core, op, &partition, &query, level, done);
}

void read_wide_row(struct core *core, struct op *op, const struct partition *partition,
                   struct slice key, enum consistency level, op_next *done)
{
    uint8_t behind[WIDE_KEY_MAX_BYTES + 1] = {0};
    COLUMBA_ASSERT(key.size > 0 && key.size < sizeof(behind));
    memcpy(behind, key.data, key.size);
    const struct message_read query = {.table = TABLE_WIDE,
                                       .begin = key,
                                       .end = slice_of(behind, key.size + 1),
                                       .limit_rows = 1,
                                       .limit_bytes = WIDE_PAGE_MAX_BYTES};
    read_start(core, op, partition, &query, level, done);
}

struct slice read_first_row(const struct op *op)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    return packed_first_row(op->read->packed);
}
