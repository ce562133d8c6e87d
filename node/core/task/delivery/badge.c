#include "node/core/task/delivery/badge.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/read/read_activity.h"
#include "node/core/machine/clock.h"
#include "node/core/state.h"
#include "node/store/row/row.h"

/* The most recent ones that may be unread, so that a notification costs one page. */
#define BADGE_CONVERSATIONS_MAX 100u

void badge_read(struct core *core, struct op *op, const struct id *user, op_next *done)
{
    const struct activity_query query = {.partition = partition_user(&core->cluster, user),
                                         .list = ACTIVITY_UNREAD,
                                         .limit_rows = BADGE_CONVERSATIONS_MAX,
                                         .level = level_reads(core, user)};
    activity_read_start(core, op, &query, done);
}

static struct slice value_of(struct slice row, uint8_t column)
{
    struct cell cell;
    return row_find(row, column, &cell) ? cell.value : slice_of(NULL, 0);
}

static uint32_t row_count(struct slice row, uint64_t now_ms)
{
    const struct slice until = value_of(row, COLUMN_INBOX_MUTED_UNTIL);
    const bool is_muted = until.size == sizeof(uint64_t) && bytes_get_u64_be(until.data) > now_ms;
    const struct inbox_sets sets = {.unread = value_of(row, COLUMN_INBOX_UNREAD),
                                    .deleted = value_of(row, COLUMN_INBOX_DELETED),
                                    .lives = value_of(row, COLUMN_INBOX_LIVES),
                                    .now_ms = now_ms};
    return inbox_unread_count(is_muted ? value_of(row, COLUMN_INBOX_MENTIONED) : sets.unread,
                              &sets);
}

uint32_t badge_count(const struct core *core, const struct op *op)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    struct packed_reader reader;
    struct packed_row row;
    uint32_t count = 0;
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        count += row_count(row.row, clock_message_ms(core));
    }
    return count;
}
