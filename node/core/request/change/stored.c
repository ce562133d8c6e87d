/* What a change needs from the message's row, and from the record of an earlier attempt. */
#include "node/core/coordinator/members/fanout.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/rows/file_check.h"
#include "node/core/request/change/change.h"
#include "proto/content.h"
#include "proto/file_rows.h"

static bool cell_find(struct slice row, uint8_t column, struct slice key, struct cell *out_cell)
{
    struct row_reader reader;
    if (!row_reader_init(&reader, row)) {
        return false;
    }
    while (row_reader_next(&reader, out_cell)) {
        if (out_cell->column == column && slice_equal(out_cell->subkey, key)) {
            return true;
        }
    }
    return false;
}

/* Takes from the message's row what the change needs; what is kept outlives the step. */
enum columba_error change_row_load(struct op *op, struct slice row, bool *out_is_deleted)
{
    struct change *change = op->request;
    struct content content;
    struct cell cell;
    *out_is_deleted = row_find(row, COLUMN_MESSAGE_DELETED, &cell);
    struct slice sender = cell.value;
    if (!*out_is_deleted) {
        if (!row_find(row, COLUMN_MESSAGE_CONTENT, &cell) ||
            content_decode(cell.value, &content) != COLUMBA_OK) {
            return ERR_UNKNOWN_MESSAGE;
        }
        sender = content.sender;
        change->sent_stamp = cell.timestamp;
        change->is_end_to_end = content.type == CONTENT_TYPE_END_TO_END;
    }
    bool kept = op_keep(op, sender, &change->sender);
    if (change->kind == CHANGE_DELETION && !*out_is_deleted) {
        kept = kept &&
               fanout_mentions_keep(op, content.mentions, &change->conversation, &change->mentions);
    }
    if (cell_find(row, change_column(change), change->key, &cell)) {
        change->stored_stamp = cell.timestamp;
        kept = kept && op_keep(op, cell.value, &change->stored);
    }
    return kept ? COLUMBA_OK : ERR_NO_MEMORY;
}

/* What is left of a message has no sender's name: its id tells whether it was the actor's. It is
 * deleted all the same, for a replica may have the text yet, and a clock that is behind show it. */
void change_remnant_load(struct change *change)
{
    if (message_id_is_of_sender(&change->message, &change->actor)) {
        change->sender = change->actor_name;
    }
}

bool change_has_record(const struct change *change, struct slice value)
{
    struct change_record record;
    return change_record_decode(value, &record) == COLUMBA_OK && record.kind == change->kind &&
           id_equal(&record.message, &change->message) &&
           slice_equal(record.actor, change->actor_name);
}

/* An edit without a URL may be an older device's, which keeps a file without declaring it. */
void change_file_release(struct core *core, const struct change *change, struct slice row)
{
    struct cell cell;
    struct edit edit;
    struct slice url = {0};
    if (row_find(row, COLUMN_MESSAGE_EDITED, &cell) &&
        edit_decode(cell.value, &edit) == COLUMBA_OK) {
        url = file_url_of_content(edit.content);
    }
    if (url.size == 0 && row_find(row, COLUMN_MESSAGE_CONTENT, &cell)) {
        url = file_url_of_content(cell.value);
    }
    file_check_schedule(core, &change->conversation, url, file_url_of_content(change->content));
    file_check_at_expiry(core, &change->conversation, &change->message, message_lifetime_of(row),
                         change->content);
}
