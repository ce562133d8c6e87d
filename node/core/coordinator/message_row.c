#include "node/core/coordinator/message_row.h"

#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "proto/change.h"
#include "proto/content.h"

uint32_t lifetime_shorter(uint32_t a_s, uint32_t b_s)
{
    bool is_a = b_s == 0 || (a_s != 0 && a_s < b_s);
    return is_a ? a_s : b_s;
}

uint32_t message_lifetime_of(struct slice row)
{
    struct cell cell;
    uint32_t sent_s =
        row_find(row, COLUMN_MESSAGE_CONTENT, &cell) ? content_lifetime(cell.value) : 0;
    return lifetime_shorter(sent_s, kept_of(row));
}

bool message_is_over(const struct id *message, uint32_t lifetime_s, uint64_t now_ms)
{
    return lifetime_s > 0 && message_id_unix_ms(message) + lifetime_s * UINT64_C(1000) <= now_ms;
}

bool tombstone_is_of_erasure(const struct cell *deleted)
{
    return deleted->timestamp == 0 || (deleted->timestamp <= UINT32_MAX &&
                                       slice_equal(deleted->value, slice_of_text(ERASED_SENDER)));
}

static bool stamp_is_moderated(uint64_t stamp)
{
    return (stamp & UINT16_MAX) == UINT16_MAX;
}

uint64_t tombstone_stamp(uint64_t stamp, bool is_moderated)
{
    if (is_moderated) {
        return stamp | UINT16_MAX;
    }
    return stamp_is_moderated(stamp) ? stamp - 1 : stamp;
}

static bool is_expired_tombstone(const struct cell *cell, const struct id *message, uint64_t now_ms)
{
    return cell->column == COLUMN_MESSAGE_DELETED && tombstone_is_of_erasure(cell) &&
           message_is_over(message, (uint32_t)cell->timestamp, now_ms);
}

static void cell_show(const struct cell *cell, struct message_history_row *row)
{
    struct edit edit;
    switch (cell->column) {
    case COLUMN_MESSAGE_CONTENT:
        row->content = cell->value;
        row->lifetime_s = content_lifetime(cell->value);
        row->is_undecided = cell->value.size == 0;
        break;
    case COLUMN_MESSAGE_EDITED:
        if (edit_decode(cell->value, &edit) == COLUMBA_OK) {
            row->edited = edit.content;
            row->edit_number = edit.number;
        }
        break;
    case COLUMN_MESSAGE_DELETED:
        row->is_deleted = true;
        row->is_moderated = stamp_is_moderated(cell->timestamp) && !tombstone_is_of_erasure(cell);
        row->deleted_sender = cell->value;
        break;
    case COLUMN_MESSAGE_KEPT:
        row->lifetime_s = lifetime_shorter(row->lifetime_s, kept_decode(row->content, cell));
        break;
    case COLUMN_MESSAGE_TOTALS:
        row->totals = slice_of(cell->value.data + TOTALS_VERSION_BYTES,
                               cell->value.size - TOTALS_VERSION_BYTES);
        break;
    case COLUMN_MESSAGE_PINNED:
        (void)id_from_slice(cell->value, &row->pinned_by);
        break;
    default:
        break;
    }
}

static bool is_hidden_from(const struct cell *cell, const struct id *user)
{
    return cell->column == COLUMN_MESSAGE_HIDDEN &&
           slice_equal(cell->subkey, slice_of(user->bytes, ID_BYTES));
}

bool message_row_show(const struct packed_row *packed, const struct message_view *view,
                      struct message_history_row *out_row)
{
    struct message_history_row row = {.edit_number = 0};
    struct row_reader reader;
    struct cell cell;
    if (packed->clustering.size != ID_BYTES || !row_reader_init(&reader, packed->row)) {
        return false;
    }
    row.message = clustering_to_id(TABLE_MESSAGE, packed->clustering.data);
    bool is_hidden = false;
    const uint8_t *at = reader.reader.at;
    while (row_reader_next(&reader, &cell)) {
        cell_show(&cell, &row);
        bool is_mark =
            cell.column == COLUMN_MESSAGE_REACTION || cell.column == COLUMN_MESSAGE_APPLICATION;
        if (is_mark) { /* they stand side by side */
            row.marks.data = row.marks.size == 0 ? at : row.marks.data;
            row.marks.size = (size_t)(reader.reader.at - row.marks.data);
        }
        at = reader.reader.at;
        is_hidden = is_hidden || is_hidden_from(&cell, &view->user) ||
                    is_expired_tombstone(&cell, &row.message, view->now_ms);
    }
    *out_row = row;
    /* A change of a message that has not come yet is no message. */
    bool is_there = row.content.size > 0 || row.is_undecided || row.is_deleted;
    return is_there && !is_hidden && !message_is_over(&row.message, row.lifetime_s, view->now_ms);
}
