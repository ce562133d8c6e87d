/* Who may make which change to a message. */
#include "base/hlc.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/request/change/change.h"
#include "proto/content.h"

/* Neither a block nor a flood keeps anybody from that. */
bool change_takes_away(const struct change *change)
{
    return change->kind == CHANGE_DELETION || change->kind == CHANGE_HIDING;
}

bool change_is_backends(const struct change *change)
{
    return change->kind == CHANGE_DELETION && (change->flags & CHANGE_AS_MODERATOR) != 0;
}

/* Columns are exempt: they are documented as readable by the nodes. */
bool change_is_plaintext(const struct change *change)
{
    struct content edit;
    if (change->kind == CHANGE_EDIT) {
        return content_decode(change->content, &edit) != COLUMBA_OK ||
               edit.type != CONTENT_TYPE_END_TO_END;
    }
    return change->kind == CHANGE_REACTION && change->content.size > 0 &&
           (change->content.data[0] & MARK_SEALED) == 0;
}

static bool is_actors(const struct change *change, struct slice row)
{
    struct content content;
    struct cell cell;
    if (row_find(row, COLUMN_MESSAGE_DELETED, &cell)) {
        return slice_equal(cell.value, change->actor_name);
    }
    if (row_find(row, COLUMN_MESSAGE_CONTENT, &cell) &&
        content_decode(cell.value, &content) == COLUMBA_OK) {
        return slice_equal(content.sender, change->actor_name);
    }
    return message_id_is_of_sender(&change->message, &change->actor);
}

/* Whoever is among the members of a version reads all that was sent since. Edits are the sender's,
 * and hiding shows nothing to anybody. Deleting another's message takes the role in the same row.
 */
bool change_needs_times(const struct op *op, const struct packed_row *row)
{
    const struct change *change = op->request;
    if (change->kind == CHANGE_DELETION) {
        return !change_is_backends(change) && !is_actors(change, row->row);
    }
    return change->kind != CHANGE_EDIT && !change_takes_away(change) &&
           reader_message_stamp(row) < op->admission->membership_version;
}

/* Devices keep an encrypted message unless its deletion is signed. */
static bool moderates(const struct change *change)
{
    return change->is_moderator &&
           (!change->is_end_to_end || (change->flags & CHANGE_ENCRYPTED_TOO) != 0);
}

/* The sender may edit and delete, a moderator may delete, and any member may do the rest. */
static bool change_is_allowed(const struct change *change)
{
    if (change->kind == CHANGE_DELETION && moderates(change)) {
        return true;
    }
    bool is_for_sender = change->kind == CHANGE_EDIT || change->kind == CHANGE_DELETION;
    return !is_for_sender || slice_equal(change->sender, change->actor_name);
}

enum columba_error change_rules_check(const struct change *change, bool is_deleted, bool is_over)
{
    if (is_over && change->kind != CHANGE_DELETION) {
        return ERR_MESSAGE_EXPIRED;
    }
    if (moderates(change) && change->sender.size == 0) {
        return ERR_MESSAGE_EXPIRED; /* a tombstone needs the sender's name, which is gone */
    }
    if (!change_is_allowed(change)) {
        return ERR_NOT_THE_SENDER;
    }
    return is_deleted && change->kind != CHANGE_DELETION ? ERR_MESSAGE_DELETED : COLUMBA_OK;
}

/* An edit has its own time in its content, and a crowded row's value is not kept. */
uint64_t change_replaced(const struct change *change)
{
    const struct slice value =
        change->kind == CHANGE_PIN ? slice_of(change->actor.bytes, ID_BYTES) : change->content;
    const bool is_same =
        change->kind != CHANGE_EDIT && !change->is_crowded && slice_equal(value, change->stored);
    return is_same || change_takes_away(change) ? 0 : change->stored_stamp;
}

bool change_holds(const struct change *change)
{
    struct edit stored;
    if (change->kind != CHANGE_EDIT) {
        return change_replaced(change) == 0;
    }
    return edit_decode(change->stored, &stored) == COLUMBA_OK &&
           slice_equal(stored.content, change->content);
}

/* Records go after a time (task/garbage.h), so nobody knows whether this was done before: then what
 * came in between would lose its place to a retry. Whatever was changed since this was made stays.
 * Between two clocks something new may look old, and would be rejected: it has
 * to be old by the asker's clock, too. */
bool change_is_outlived(const struct core *core, const struct change *change)
{
    uint64_t made_ms = message_id_unix_ms(&change->id);
    uint64_t known_until_ms = made_ms + core->config.records_kept_ms / 2;
    return core->unix_ms > known_until_ms && change->asked_ms > known_until_ms &&
           hlc_unix_ms(change->stored_stamp) >= made_ms;
}
