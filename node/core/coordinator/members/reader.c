#include "node/core/coordinator/members/reader.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/hlc.h"
#include "node/core/coordinator/crowd/crowd.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/members/reading.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "proto/change.h"

struct audience reader_audience(const struct packed_row *row)
{
    COLUMBA_ASSERT(row->table == TABLE_MESSAGE);
    struct id id = clustering_to_id(TABLE_MESSAGE, row->clustering.data);
    uint64_t by_id = hlc_of_unix_ms(message_id_unix_ms(&id));
    struct cell cell;
    bool is_told =
        row_find(row->row, COLUMN_MESSAGE_CONTENT, &cell) && cell.timestamp != CONTENT_SETTLED;
    return (struct audience){.stamp = is_told ? cell.timestamp : by_id, .is_estimate = !is_told};
}

uint64_t reader_message_stamp(const struct packed_row *row)
{
    return reader_audience(row).stamp;
}

bool reader_may_predate(const struct id *message, uint64_t version)
{
    return message_id_unix_ms(message) <= hlc_unix_ms(version) + CLOCK_AHEAD_MAX_MS;
}

/* What was added to it after the reader had left, or before it came. A pin belongs to the
 * conversation's present state, so a member who returns sees those made in the meantime. */
static bool cell_is_shown(struct slice windows, const struct cell *cell)
{
    uint64_t from, until;
    if (cell->column == COLUMN_MESSAGE_PINNED) {
        return !reading_span(windows, &from, &until) || cell->timestamp < until;
    }
    if (cell->column == COLUMN_MESSAGE_TOTALS) {
        return !reading_span(windows, &from, &until) || crowd_totals_until(cell) <= until;
    }
    bool is_added = cell->column == COLUMN_MESSAGE_EDITED ||
                    cell->column == COLUMN_MESSAGE_REACTION ||
                    cell->column == COLUMN_MESSAGE_APPLICATION;
    return !is_added || reading_includes(windows, cell->timestamp);
}

static bool row_is_whole(struct slice windows, struct slice row)
{
    struct row_reader reader;
    struct cell cell;
    bool is_whole = row_reader_init(&reader, row);
    while (is_whole && row_reader_next(&reader, &cell)) {
        is_whole = cell_is_shown(windows, &cell);
    }
    return is_whole;
}

/* Of an edit that the reader may not see: turns the cell into the last one that the reader could
 * read. False: there is none, or it was not kept. */
static bool edit_rewind(struct slice windows, struct cell *cell)
{
    struct reader earlier = reader_of(edit_history_decode(cell->value).earlier);
    uint64_t timestamp;
    struct slice edit;
    bool is_found = false;
    while (edit_history_next(&earlier, &timestamp, &edit)) {
        if (reading_includes(windows, timestamp)) {
            cell->timestamp = timestamp;
            cell->value = edit;
            is_found = true;
        }
    }
    return is_found;
}

/* The first text is no substitute: it may have been replaced before the reader left, or even came.
 */
static bool text_is_lost(struct slice windows, struct slice row)
{
    struct cell cell;
    return row_find(row, COLUMN_MESSAGE_EDITED, &cell) && !cell_is_shown(windows, &cell) &&
           edit_history_decode(cell.value).lacks_some && !edit_rewind(windows, &cell);
}

enum columba_error reader_sees(struct op *op, struct slice windows, struct packed_row *row)
{
    if (windows.size == 0) {
        return COLUMBA_OK; /* in since ever */
    }
    if (!reading_includes(windows, reader_message_stamp(row))) {
        return ERR_UNKNOWN_MESSAGE;
    }
    if (row_is_whole(windows, row->row)) {
        return COLUMBA_OK;
    }
    const bool is_lost = text_is_lost(windows, row->row);
    uint8_t *buffer = op_allocate(op, row->row.size);
    struct row_reader reader;
    struct row_writer shown;
    struct cell cell;
    if (buffer == NULL) {
        return ERR_NO_MEMORY;
    }
    if (!row_reader_init(&reader, row->row)) {
        return ERR_UNKNOWN_MESSAGE;
    }
    row_writer_init(&shown, buffer, row->row.size);
    while (row_reader_next(&reader, &cell)) {
        if (is_lost && cell.column == COLUMN_MESSAGE_CONTENT) {
            cell.value.size = 0; /* it is shown as undecided */
        }
        if (cell_is_shown(windows, &cell) ||
            (cell.column == COLUMN_MESSAGE_EDITED && edit_rewind(windows, &cell))) {
            row_writer_cell(&shown, &cell);
        }
    }
    row->row = row_writer_done(&shown);
    return COLUMBA_OK;
}

enum columba_error reader_may_see(struct op *op, const struct reader_times *times,
                                  struct packed_row *row)
{
    return times->is_known ? reader_sees(op, times->windows, row) : ERR_UNKNOWN_MESSAGE;
}

static struct id id_at(uint64_t unix_ms)
{
    struct id id = {{0}};
    bytes_put_u64_be(id.bytes, unix_ms << 16);
    return id;
}

void reader_bounds(struct slice windows, struct id *out_after, struct id *out_before)
{
    uint64_t from, until;
    *out_after = *out_before = (struct id){{0}};
    if (!reading_span(windows, &from, &until)) {
        return;
    }
    uint64_t from_ms = hlc_unix_ms(from);
    if (from_ms > READER_LATE_MAX_MS) {
        *out_after = id_at(from_ms - READER_LATE_MAX_MS);
    }
    if (until != UINT64_MAX) {
        *out_before = id_at(hlc_unix_ms(until) + 2 * CLOCK_AHEAD_MAX_MS);
    }
}

void reader_times_load(struct core *core, struct op *op, const struct id *conversation,
                       const struct id *user, op_next *next)
{
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    memcpy(key + 1, user->bytes, ID_BYTES);
    struct message_read query = {.table = TABLE_MEMBER,
                                 .flags = READ_IGNORES_WATERMARKS,
                                 .keys = slice_of(key, sizeof(key)),
                                 .limit_rows = 1,
                                 .limit_bytes = ROW_MAX_BYTES};
    struct partition partition = partition_conversation(&core->cluster, conversation);
    read_start(core, op, &partition, &query, cluster_device_level(&core->cluster, conversation),
               next);
}

bool reader_times_take(struct op *op, const struct id *conversation, struct reader_times *out_times)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    struct packed_reader reader;
    struct packed_row row;
    packed_reader_init(&reader, op->read->packed);
    bool is_there = packed_reader_next(&reader, &row);
    struct member_row member = member_row_read(is_there ? row.row : slice_of(NULL, 0));
    *out_times = (struct reader_times){
        .conversation = *conversation, .is_known = member.is_known, .is_in = member.is_in};
    out_times->role = member.role;
    out_times->is_blocked = member.is_blocked;
    out_times->cleared = member.cleared;
    return op_keep(op, member.reads, &out_times->windows);
}

bool reader_rows_are_as_sent(struct slice packed)
{
    struct packed_reader rows;
    struct packed_row row;
    packed_reader_init(&rows, packed);
    while (packed_reader_next(&rows, &row)) {
        struct row_reader reader;
        struct cell cell;
        bool is_read = row_reader_init(&reader, row.row);
        while (is_read && row_reader_next(&reader, &cell)) {
            if (cell.column != COLUMN_MESSAGE_CONTENT && cell.column != COLUMN_MESSAGE_KEPT) {
                return false;
            }
        }
    }
    return true;
}
