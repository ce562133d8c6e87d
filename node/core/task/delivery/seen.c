#include "node/core/task/delivery/seen.h"

#include "base/assert.h"
#include "base/hlc.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/state.h"
#include "node/store/row/key.h"

void seen_read(struct core *core, struct op *op, const struct id *conversation,
               const struct id *message, const struct id *position, op_next *done)
{
    uint8_t keys[2][1 + ID_BYTES] = {{ID_BYTES}, {ID_BYTES}};
    clustering_of_id(TABLE_MESSAGE, position, keys[0] + 1);
    clustering_of_id(TABLE_MESSAGE, message, keys[1] + 1);
    COLUMBA_ASSERT(memcmp(keys[0], keys[1], sizeof(keys[0])) < 0); /* the newest sorts first */
    const struct message_read query = {.table = TABLE_MESSAGE,
                                       .keys = slice_of(keys, sizeof(keys)),
                                       .limit_rows = 2,
                                       .limit_bytes = PAGE_MAX_BYTES};
    const struct partition partition = partition_conversation(&core->cluster, conversation);
    read_start(core, op, &partition, &query, level_reads(core, conversation), done);
}

static bool row_of(const struct op *op, const struct id *message, struct packed_row *out_row)
{
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        const struct id found = clustering_to_id(TABLE_MESSAGE, row.clustering.data);
        if (id_equal(&found, message)) {
            *out_row = row;
            return true;
        }
    }
    return false;
}

/* False: the row does not tell. */
static bool stamp_find(const struct op *op, const struct id *message, uint64_t *out_stamp)
{
    struct packed_row row;
    struct cell cell;
    if (!row_of(op, message, &row) || !row_find(row.row, COLUMN_MESSAGE_CONTENT, &cell) ||
        cell.timestamp == CONTENT_SETTLED) {
        return false;
    }
    *out_stamp = cell.timestamp;
    return true;
}

static bool is_deleted(const struct op *op, const struct id *user, const struct id *message)
{
    const struct message_view view = {.user = *user};
    struct packed_row row;
    struct message_history_row shown = {0};
    if (!row_of(op, message, &row)) {
        return false;
    }
    const bool is_shown = message_row_show(&row, &view, &shown);
    /* A row without content proves nothing: a reaction can reach a replica before its message. */
    return shown.is_deleted || (!is_shown && shown.content.size > 0);
}

bool seen_confirms(const struct op *op, const struct id *user, const struct id *message,
                   const struct id *position, uint64_t arrived, uint64_t now_ms)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    if (arrived == 0 && !stamp_find(op, message, &arrived)) {
        arrived = UINT64_MAX; /* in doubt the user is notified */
    }
    uint64_t written = hlc_of_unix_ms(message_id_unix_ms(position));
    (void)stamp_find(op, position, &written);
    /* A timestamp from a clock that ran ahead would cover all messages until that time. */
    const bool is_past = hlc_unix_ms(written) <= now_ms;
    /* Where a message seems to have arrived before it was made, the clocks order nothing. */
    const bool clocks_agree = message_id_unix_ms(message) <= hlc_unix_ms(arrived) + CLOCK_WARN_MS;
    return (is_past && clocks_agree && arrived < written) || is_deleted(op, user, message);
}
