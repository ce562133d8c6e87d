/* The cell that a change writes, packed with its record. */
#include <sys/param.h>

#include "base/assert.h"
#include "base/cluster_format.h"
#include "node/core/coordinator/crowd/crowd.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/request/change/change.h"
#include "node/core/request/fragment.h"

struct change_record change_record_of(const struct change *change)
{
    return (struct change_record){
        .kind = change->kind, .message = change->message, .actor = change->actor_name};
}

/* The replaced edit is kept only if the members have changed since, so that it may be the last one
 * that somebody could read. */
static struct slice edit_append(struct op *op, const struct change *change, const struct edit *edit)
{
    const struct edit_history stored = edit_history_decode(change->stored);
    const bool is_needed = op->admission->membership_version > change->stored_stamp;
    const size_t all = change->stored.size + edit_size(edit) + EDIT_HISTORY_OVERHEAD_BYTES;
    const size_t size = MAX(MIN(all, ROW_CONTENT_MAX_BYTES), edit_size(edit));
    uint8_t *bytes = op_allocate(op, size);
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer writer = writer_of(bytes, size);
    edit_history_write(&writer, &stored, is_needed ? change->stored_stamp : 0, edit);
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

/* The edit that takes the stored one's place; what an earlier attempt stored stays. */
static struct slice edit_make(const struct core *core, struct op *op, const struct change *change)
{
    COLUMBA_ASSERT(change->kind == CHANGE_EDIT);
    struct edit stored = {.number = 0};
    if (change->stored.size > 0 && change->stored_stamp == change->stamp) {
        return change->stored;
    }
    if (change->stored.size > 0) {
        (void)edit_decode(change->stored, &stored);
    }
    struct edit edit = {.number = stored.number + 1, .content = change->content};
    if (change->stored.size > 0 && core->format >= EARLIER_EDITS_SINCE) {
        return edit_append(op, change, &edit);
    }
    size_t size = edit_size(&edit);
    uint8_t *bytes = op_allocate(op, size);
    if (bytes != NULL) {
        edit_encode(&edit, bytes);
    }
    return slice_of(bytes, bytes == NULL ? 0 : size);
}

uint8_t change_column(const struct change *change)
{
    switch ((enum change_kind)change->kind) {
    case CHANGE_EDIT:
        return COLUMN_MESSAGE_EDITED;
    case CHANGE_DELETION:
        return COLUMN_MESSAGE_DELETED;
    case CHANGE_REACTION:
        return COLUMN_MESSAGE_REACTION;
    case CHANGE_COLUMN:
        return COLUMN_MESSAGE_APPLICATION;
    case CHANGE_HIDING:
        return COLUMN_MESSAGE_HIDDEN;
    case CHANGE_PIN:
    case CHANGE_UNPIN:
        return COLUMN_MESSAGE_PINNED;
    }
    COLUMBA_ASSERT(false); /* content_check knows them all */
    return 0;
}

static bool cell_make(const struct core *core, struct op *op, const struct change *change,
                      struct cell *out_cell)
{
    struct cell cell = {.column = change_column(change), .subkey = change->key};
    switch ((enum change_kind)change->kind) {
    case CHANGE_EDIT:
        cell.value = edit_make(core, op, change);
        break;
    case CHANGE_DELETION:
        cell.value = change->sender;
        break;
    case CHANGE_REACTION:
    case CHANGE_COLUMN:
        cell.value = change->content;
        break;
    case CHANGE_PIN:
        cell.value = slice_of(change->actor.bytes, ID_BYTES);
        break;
    case CHANGE_HIDING:
    case CHANGE_UNPIN:
        break;
    }
    *out_cell = cell;
    return change->kind != CHANGE_EDIT || cell.value.size > 0;
}

static struct slice crowded_pack(struct op *op, const struct cell *cell, const struct cell *record)
{
    const struct change *change = op->request;
    const struct crowd_key key = crowd_key_of(&change->message, &change->actor);
    const size_t size = 3 * (size_t)CROWD_ROW_BYTES;
    uint8_t *bytes = op_allocate(op, size);
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    struct writer packed = writer_of(bytes, size);
    crowd_mark_pack(&packed, &key, cell, change->stored.size > 0 ? change->stored_stamp : 0);
    crowd_row_pack(&packed, TABLE_CHANGE, slice_of(change->id.bytes, ID_BYTES), record, 1);
    return writer_done(&packed);
}

struct slice change_pack(struct core *core, struct op *op, struct change *change)
{
    struct change_record record = change_record_of(change);
    size_t size = change_record_size(&record);
    uint8_t *bytes = op_allocate(op, size);
    struct cell cell;
    if (bytes == NULL || !cell_make(core, op, change, &cell)) {
        return slice_of(NULL, 0);
    }
    change_record_encode(&record, bytes);
    if (change->stamp == 0) {
        change->stamp = change->new_stamp;
    }
    COLUMBA_ASSERT(change->stamp != CONTENT_SETTLED);
    cell.timestamp = change->stamp;
    struct cell record_cell = {
        .column = COLUMN_CHANGE_RECORD, .timestamp = change->stamp, .value = slice_of(bytes, size)};
    if (change->is_crowded) {
        return crowded_pack(op, &cell, &record_cell);
    }
    /* The tombstone replaces the mentions, which a replica needs if it finishes the fan-out. */
    const bool keeps_mentions =
        op->admission->channel_since != 0 && core->format >= DELETED_MENTIONS_SINCE;
    return fragment_change(core, &change->message, &cell, &change->id, &record_cell,
                           keeps_mentions ? change->mentions : slice_of(NULL, 0));
}
