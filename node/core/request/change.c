/*
 * CHANGE: a member edits a message, deletes it for everyone or for themselves, reacts to it or sets
 * a column of the application's. The message is read first, for the
 * rules (does it exist, whose is it, is it deleted) and for the stamp: a change is stamped above
 * what its coordinator has seen, so that it wins over it.
 *
 *   checked -> actor admitted -> message read, judged -> (no deletion) own record read -> written,
 *   with the change's record and an outbox entry in one batch -> answered -> fanned out -> done
 * told
 *
 * A change has an id of its own. The record under it keeps the stamp: a retry finds it and writes
 * the same again, so that it never wins over what came in between. The message is read before the
 * record: where the change can be seen, its record is found, for as long as there are records.
 */
#include "base/assert.h"
#include "base/hlc.h"
#include "base/name.h"
#include "node/core/coordinator/crowd/recount.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/attempts.h"
#include "node/core/coordinator/members/blocks.h"
#include "node/core/coordinator/members/member_row.h"
#include "node/core/coordinator/members/fanout.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/messages/pins.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/members/throttle.h"
#include "node/core/coordinator/rows/file_check.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/coordinator/messages/backend_check.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"
#include "proto/file_rows.h"

/* Rows of pins that were taken down stay, and may lie in front of those that count: so many pages
 * are looked through. */
#define PIN_PAGES_MAX 64u
/* The content type of what is encrypted for devices: COLUMBA_TYPE_SECURE. */
#define CONTENT_TYPE_END_TO_END 7u

struct change {
    struct id conversation;
    struct id message;
    struct id id;
    struct id actor;
    struct slice actor_name;
    struct slice content;  /* an edit's, or a mark */
    struct slice key;      /* the sub-key of what it changes */
    uint8_t kind;          /* enum change_kind */
    uint32_t flags;        /* enum change_flag */
    struct packed_row row; /* the message's, while the actor's times are read */
    /* What is stored now of what it changes. */
    struct slice sender;
    struct slice mentions; /* of a message that is deleted: who counts it */
    struct slice stored;   /* the cell's value; empty: none */
    uint64_t stored_stamp;
    bool is_end_to_end; /* the message is encrypted for devices */
    bool is_moderator;  /* the actor is an admin or an owner; looked up only where it matters */
    bool has_old_format;
    bool needs_verdict;
    bool is_crowded;       /* it goes into a row of its own (crowd.h) */
    struct id affected[2]; /* whose message or pin it changes */
    struct blocks blocks;
    struct attempts attempts;
    uint8_t pin_pages;  /* looked through … */
    uint32_t pin_count; /* … and found there */
    /* Of an earlier attempt; 0: there was none, or it is not looked for. */
    uint64_t stamp;
    /* For a change that has no record yet. It is taken before the record is looked for: an attempt
     * that is held up after that must not win over what followed its retry. */
    uint64_t new_stamp;
    uint64_t asked_ms; /* by the clock of who asks, which made the id as well */
};

static struct change_record record_of(const struct change *change)
{
    return (struct change_record){
        .kind = change->kind, .message = change->message, .actor = change->actor_name};
}

/* ---- written, and told ---- */

static void change_admitted(struct core *core, struct op *op);

/* Neither a block nor a flood keeps anybody from that. */
static bool takes_away(const struct change *change)
{
    return change->kind == CHANGE_DELETION || change->kind == CHANGE_HIDING;
}

static bool is_backends(const struct change *change)
{
    return change->kind == CHANGE_DELETION && (change->flags & CHANGE_AS_MODERATOR) != 0;
}

static void change_admit(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    /* An edit is a new text: it takes the right to send one. */
    enum admission_wants wants = change->kind == CHANGE_EDIT ? ADMIT_SENDING : ADMIT_SPEAKING;
    if (takes_away(change)) {
        wants = change->kind == CHANGE_HIDING ? ADMIT_MARKING : ADMIT_MEMBER;
    }
    admission_begin(core, op, &change->conversation, is_backends(change) ? NULL : &change->actor,
                    wants, change_admitted);
}

static void change_answer(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    enum columba_error error = op->status.error;
    if (error == ERR_TOO_LARGE) {
        op->status = (struct message_status){
            .error = error,
            .outcome_unknown = op->status.outcome_unknown,
            .text = slice_of_text(change->kind == CHANGE_COLUMN
                                      ? "the message has reached its limit of reactions and "
                                        "columns: shorten or remove a column"
                                      : "the message has reached its limit of reactions, which "
                                        "finalizing the cluster's upgrade lifts")};
    }
    op_reply_status(core, op);
    if (error != COLUMBA_OK) {
        /* What some replicas may have stored is in their outboxes: they see to it. */
        op_end(core, op);
        return;
    }
    COLUMBA_ASSERT(change->stamp != 0 && op->connection == 0);
    /* An earlier attempt may have made it when the channel was a group yet. */
    uint64_t channel_since = op->admission->channel_since;
    bool is_of_channel = channel_since != 0 && change->stamp > channel_since;
    struct fanout_order order = {.conversation = change->conversation,
                                 .sender = change->actor,
                                 .mentions = change->mentions,
                                 .stamp = change->stamp,
                                 .is_channel = is_of_channel,
                                 .newest_act = op->admission->membership_version,
                                 .membership_version = write_membership_version(core, op)};
    struct change_record record = record_of(change);
    fanout_order_of_change(&order, &record, &change->id);
    fanout_begin(core, op, &order, NULL);
}

static bool may_be_crowded(const struct change *change)
{
    return (change->kind == CHANGE_REACTION || change->kind == CHANGE_HIDING) &&
           !change->has_old_format;
}

static void change_written(struct core *core, struct op *op)
{
    struct change *change = op->request;
    if (attempts_go_on(core, op, &change->attempts)) {
        /* What an earlier request has stored is found again by its record. */
        change->stamp = change->attempts.keeps_stamp ? change->stamp : 0;
        change_admit(core, op);
    } else if (op->status.error == ERR_TOO_LARGE && may_be_crowded(change)) {
        /* Others have filled the row since it was read. A retry finds that out. */
        op->status.error = ERR_OVERLOADED;
        change_answer(core, op);
    } else if (op->status.error == COLUMBA_OK && change->is_crowded &&
               change->kind == CHANGE_REACTION) {
        const struct crowd_key key = crowd_key_of(&change->message, &change->actor);
        op->may_be_applied = true;
        crowd_recount(core, op, &change->conversation, &key, change->row.row, change_answer);
    } else {
        change_answer(core, op);
    }
}

/* Above what is stored, and above the members by whom the actor was judged. */
static uint64_t stamp_make(struct core *core, const struct op *op, const struct change *change)
{
    COLUMBA_ASSERT(op->admission != NULL);
    uint64_t members = op->admission->membership_version;
    return clock_stamp_above(core, members > change->stored_stamp ? members : change->stored_stamp);
}

/* The edit that takes the stored one's place; what an earlier attempt stored stays. */
static struct slice edit_make(struct op *op, const struct change *change)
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
    size_t size = edit_size(&edit);
    uint8_t *bytes = op_allocate(op, size);
    if (bytes != NULL) {
        edit_encode(&edit, bytes);
    }
    return slice_of(bytes, bytes == NULL ? 0 : size);
}

static uint8_t column_of(const struct change *change)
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

static bool cell_make(struct op *op, const struct change *change, struct cell *out_cell)
{
    struct cell cell = {.column = column_of(change), .subkey = change->key};
    switch ((enum change_kind)change->kind) {
    case CHANGE_EDIT:
        cell.value = edit_make(op, change);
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

static struct slice change_pack(struct core *core, struct op *op, struct change *change)
{
    struct change_record record = record_of(change);
    size_t size = change_record_size(&record);
    uint8_t *bytes = op_allocate(op, size);
    struct cell cell;
    if (bytes == NULL || !cell_make(op, change, &cell)) {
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
    return fragment_change(core, &change->message, &cell, &change->id, &record_cell);
}

static void change_write(struct core *core, struct op *op)
{
    struct change *change = op->request;
    COLUMBA_ASSERT(op->connection != 0); /* it is answered when it is written */
    COLUMBA_ASSERT(change->stamp != 0 || change->new_stamp != 0);
    struct message_write write = {.packed = change_pack(core, op, change),
                                  .has_outbox = true,
                                  .outbox_kind = HAPPENED_CHANGE,
                                  .outbox_message = change->id,
                                  .outbox_sender = change->actor,
                                  .membership_version = op->admission->membership_version};
    if (write.packed.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct partition partition = partition_conversation(&core->cluster, &change->conversation);
    write_start(core, op, &partition, &write, level_for_writing(core, op, &change->conversation),
                change_written);
}

/* ---- what is there ---- */

static void key_read(struct core *core, struct op *op, enum table table, struct slice clustering,
                     op_next *next)
{
    const struct change *change = op->request;
    uint8_t key[sizeof(struct crowd_key) + 1];
    struct writer keys = writer_of(key, sizeof(key));
    writer_sized(&keys, clustering);
    struct message_read query = {
        .table = table, .keys = writer_done(&keys), .limit_rows = 1, .limit_bytes = ROW_MAX_BYTES};
    struct partition partition = partition_conversation(&core->cluster, &change->conversation);
    read_start(core, op, &partition, &query, level_reads(core, &change->conversation), next);
}

static void row_read(struct core *core, struct op *op, enum table table, const struct id *id,
                     op_next *next)
{
    COLUMBA_ASSERT(table == TABLE_MESSAGE || table == TABLE_CHANGE); /* whose keys are ids */
    uint8_t clustering[ID_BYTES];
    clustering_of_id(table, id, clustering);
    key_read(core, op, table, slice_of(clustering, ID_BYTES), next);
}

/* The row that was read; false: there is none. */
static bool row_of(const struct op *op, struct packed_row *out_row)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    struct packed_reader reader;
    packed_reader_init(&reader, op->read->packed);
    return packed_reader_next(&reader, out_row);
}

static bool record_is_ours(const struct change *change, struct slice value)
{
    struct change_record record;
    return change_record_decode(value, &record) == COLUMBA_OK && record.kind == change->kind &&
           id_equal(&record.message, &change->message) &&
           slice_equal(record.actor, change->actor_name);
}

static void pins_were_read(struct core *core, struct op *op);

/* The next page of them, newest first. */
static void pins_ask(struct core *core, struct op *op)
{
    struct change *change = op->request;
    COLUMBA_ASSERT(change->kind == CHANGE_PIN && change->pin_pages < PIN_PAGES_MAX);
    uint8_t begin[ID_BYTES + 1];
    struct message_read query = {.table = TABLE_PIN};
    if (change->pin_pages++ > 0) {
        clustering_of_id(TABLE_PIN, &op->pins->next, begin);
        begin[ID_BYTES] = 0; /* the first key behind it */
        query.begin = slice_of(begin, sizeof(begin));
    }
    pins_load(core, op, &change->conversation, &query, level_reads(core, &change->conversation),
              pins_were_read);
}

/* One more? Those that are over or deleted do not count, as far as a page of messages shows it. */
static void pins_were_read(struct core *core, struct op *op)
{
    struct change *change = op->request;
    const struct message_view view = {.now_ms = clock_message_ms(core)};
    struct message_history_row shown;
    struct packed_reader reader;
    struct packed_row row;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    COLUMBA_ASSERT(op->read->row_count <= op->pins->count);
    uint32_t count =
        change->pin_count + (op->read->more ? op->pins->count - op->read->row_count : 0);
    packed_reader_init(&reader, op->read->packed);
    while (packed_reader_next(&reader, &row)) {
        count += message_row_show(&row, &view, &shown) && !shown.is_deleted ? 1 : 0;
    }
    if (count >= PINS_MAX) {
        op_refuse(core, op, ERR_TOO_MANY_PINS, NULL);
        return;
    }
    change->pin_count = count;
    if (op->pins->more && change->pin_pages < PIN_PAGES_MAX) {
        pins_ask(core, op);
        return;
    }
    change_write(core, op);
}

/* Records go after a time (task/garbage.h), so nobody knows whether this was done before: then what
 * came in between would lose its place to a retry. Whatever was changed since this was made stays.
 * Between two clocks something new may look old, and would be answered without being done: it has
 * to be old by the asker's clock, too. */
static bool is_outlived(const struct core *core, const struct change *change)
{
    uint64_t made_ms = message_id_unix_ms(&change->id);
    uint64_t known_until_ms = made_ms + core->config.records_kept_ms / 2;
    return core->unix_ms > known_until_ms && change->asked_ms > known_until_ms &&
           hlc_unix_ms(change->stored_stamp) >= made_ms;
}

static void verdict_apply(struct core *core, struct op *op)
{
    struct change *change = op->request;
    change->needs_verdict = false;
    (op->status.error == COLUMBA_OK ? change_write : op_finish)(core, op);
}

/* The retry of a stored edit is not checked, and the text that it brings is never written. */
static void verdict_request(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    COLUMBA_ASSERT(change->kind == CHANGE_EDIT && op->status.error == COLUMBA_OK);
    const struct check_subject subject = {.conversation = change->conversation,
                                          .message = change->message,
                                          .content = change->content,
                                          .is_edit = true};
    if (change->stamp == 0 || change->stamp > change->stored_stamp) {
        backend_check_begin(core, op, &subject, verdict_apply);
    } else if (change->stamp == change->stored_stamp) {
        change_write(core, op);
    } else {
        op_finish(core, op); /* a later edit has replaced it */
    }
}

static void record_was_read(struct core *core, struct op *op)
{
    struct change *change = op->request;
    COLUMBA_ASSERT(change->kind != CHANGE_DELETION); /* which needs no record of its own */
    struct packed_row row;
    struct cell cell;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (row_of(op, &row) && row_find(row.row, COLUMN_CHANGE_RECORD, &cell)) {
        if (!record_is_ours(change, cell.value)) {
            op_refuse(core, op, ERR_ID_CONFLICT, "this id is already used for another change");
            return;
        }
        change->stamp = cell.timestamp;
    } else if (is_outlived(core, change)) {
        op_finish(core, op);
        return;
    }
    if (change->kind == CHANGE_PIN && change->stamp == 0 && change->stored.size == 0) {
        change->pin_pages = 0;
        change->pin_count = 0;
        pins_ask(core, op);
        return;
    }
    (change->needs_verdict ? verdict_request : change_write)(core, op);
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

static enum columba_error change_judge(const struct change *change, bool is_deleted, bool is_over)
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
static enum columba_error row_take(struct op *op, struct slice row, bool *out_is_deleted)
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
        change->is_end_to_end = content.type == CONTENT_TYPE_END_TO_END;
    }
    bool kept = op_keep(op, sender, &change->sender);
    if (change->kind == CHANGE_DELETION && !*out_is_deleted) {
        kept = kept &&
               fanout_mentions_keep(op, content.mentions, &change->conversation, &change->mentions);
    }
    if (cell_find(row, column_of(change), change->key, &cell)) {
        change->stored_stamp = cell.timestamp;
        kept = kept && op_keep(op, cell.value, &change->stored);
    }
    return kept ? COLUMBA_OK : ERR_NO_MEMORY;
}

/* What is left of a message has no sender's name: its id tells whether it was the actor's. It is
 * deleted all the same, for a replica may have the text yet, and a clock that is behind show it. */
static void left_take(struct change *change)
{
    if (message_id_is_of_sender(&change->message, &change->actor)) {
        change->sender = change->actor_name;
    }
}

/* Columns are exempt: they are documented as readable by the nodes. */
static bool is_plaintext(const struct change *change)
{
    struct content edit;
    if (change->kind == CHANGE_EDIT) {
        return content_decode(change->content, &edit) != COLUMBA_OK ||
               edit.type != CONTENT_TYPE_END_TO_END;
    }
    return change->kind == CHANGE_REACTION && change->content.size > 0 &&
           (change->content.data[0] & MARK_SEALED) == 0;
}

static void record_ask(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    row_read(core, op, TABLE_CHANGE, &change->id, record_was_read);
}

static void blocked_refuse(struct core *core, struct op *op)
{
    op_refuse(core, op, ERR_NOT_ALLOWED,
              "the user who sent or pinned the message does not accept changes from this user");
}

/* Otherwise a member could keep a pin up by blocking the admins. */
static void unpinner_was_read(struct core *core, struct op *op)
{
    struct packed_row row;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (row_of(op, &row) && member_row_read(row.row).role != MEMBER_PLAIN) {
        record_ask(core, op);
    } else {
        blocked_refuse(core, op);
    }
}

static void blocks_judge(struct core *core, struct op *op)
{
    struct change *change = op->request;
    struct blocks *blocks = &change->blocks;
    if (!blocks_find(core, op, blocks, blocks_judge)) {
        return;
    }
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (!blocks->found[0] && !blocks->found[blocks->count - 1]) {
        record_ask(core, op);
    } else if (change->kind == CHANGE_UNPIN) {
        reader_times_load(core, op, &change->conversation, &change->actor, unpinner_was_read);
    } else {
        blocked_refuse(core, op);
    }
}

static void affected_add(struct change *change, struct id user)
{
    if (!id_equal(&user, &change->actor)) {
        change->affected[change->blocks.count] = user;
        change->blocks.count++;
    }
}

/* In a group, a block protects the blocker's messages and pins. The blocked user can still take
 * back a reaction or a pin of their own. */
static void contact_ask(struct core *core, struct op *op)
{
    struct change *change = op->request;
    struct id pinner = {{0}};
    change->blocks = (struct blocks){
        .direction = BLOCKS_BY_OTHERS, .user = change->actor, .others = change->affected};
    if (column_of(change) == COLUMN_MESSAGE_PINNED && id_from_slice(change->stored, &pinner)) {
        affected_add(change, pinner);
    }
    const bool is_others_pin = change->blocks.count > 0;
    if (is_others_pin || change->kind == CHANGE_PIN || change->kind == CHANGE_COLUMN ||
        (change->kind == CHANGE_REACTION && change->content.size > 0)) {
        affected_add(change, id_of_name_beside(&change->conversation, ID_USER, change->sender));
    }
    (change->blocks.count == 0 || op->admission->is_pair ? record_ask : blocks_judge)(core, op);
}

static void mark_was_read(struct core *core, struct op *op)
{
    struct change *change = op->request;
    struct packed_row row;
    struct cell cell;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (row_of(op, &row) && row_find(row.row, column_of(change), &cell) &&
        cell.timestamp > change->stored_stamp) {
        change->stored_stamp = cell.timestamp;
        change->new_stamp = stamp_make(core, op, change);
    }
    contact_ask(core, op);
}

/* In a crowded message, what the change replaces may be in the actor's own row. */
static void mark_ask(struct core *core, struct op *op, struct slice row)
{
    struct change *change = op->request;
    const struct cell cell = {.subkey = change->key, .value = change->content};
    /* Another node may have learned of the upgrade first. */
    change->has_old_format = change->has_old_format && !crowd_owns(TABLE_MESSAGE, row);
    change->is_crowded = may_be_crowded(change) && crowd_takes(row, &cell);
    if (!change->is_crowded) {
        contact_ask(core, op);
    } else if (op_keep(op, row, &change->row.row)) {
        const struct crowd_key key = crowd_key_of(&change->message, &change->actor);
        key_read(core, op, TABLE_MARK, slice_of(&key, sizeof(key)), mark_was_read);
    } else {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    }
}

/* An edit without a URL may be an older device's, which keeps a file without declaring it. */
static void file_release(struct core *core, const struct change *change, struct slice row)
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
}

static void message_judge(struct core *core, struct op *op, struct slice row)
{
    struct change *change = op->request;
    bool is_deleted = false;
    const bool is_left = message_is_left(row);
    bool is_over = is_left || message_is_over(&change->message, message_lifetime_of(row),
                                              clock_message_ms(core));
    enum columba_error error = COLUMBA_OK;
    if (is_left) {
        left_take(change);
    } else {
        error = row_take(op, row, &is_deleted);
    }
    if (error == COLUMBA_OK) {
        error = change_judge(change, is_deleted, is_over);
    }
    if (error == COLUMBA_OK && !is_deleted) {
        change->new_stamp = stamp_make(core, op, change);
        if (change->kind == CHANGE_DELETION || change->kind == CHANGE_EDIT) {
            file_release(core, change, row);
        }
    }
    const bool is_moderators = error == ERR_NOT_THE_SENDER && change->is_moderator;
    const bool is_unsigned = change->is_end_to_end && (change->flags & CHANGE_ONLY_PLAIN) != 0;
    if (is_moderators || (error == COLUMBA_OK && is_unsigned)) {
        op_refuse(core, op, is_unsigned ? ERR_NOT_ALLOWED : error,
                  "the message is end-to-end encrypted, and devices keep it unless the deletion is "
                  "signed: use columba secure delete, or columba_secure_delete");
    } else if (error != COLUMBA_OK) {
        op_refuse(core, op, error, NULL);
    } else if (is_deleted) {
        op_finish(core, op); /* by an earlier attempt, say: whoever deleted it tells everybody */
    } else if (change->kind == CHANGE_DELETION) {
        change_write(core, op);
    } else if (change->is_end_to_end && is_plaintext(change)) {
        op_refuse(core, op, ERR_NOT_ALLOWED,
                  "the message is end-to-end encrypted and this change is not: use columba secure, "
                  "or the calls in columba_secure.h");
    } else {
        mark_ask(core, op, row);
    }
}

/* What the actor may not read is not there for it. */
static void times_were_read(struct core *core, struct op *op)
{
    struct change *change = op->request;
    struct packed_row seen = change->row;
    struct reader_times times;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    const enum columba_error error = reader_times_take(op, &change->conversation, &times)
                                         ? reader_may_see(op, &times, &seen)
                                         : ERR_NO_MEMORY;
    if (error != COLUMBA_OK) {
        op_refuse(core, op, error, NULL);
    } else {
        change->is_moderator = change->kind == CHANGE_DELETION && times.role != MEMBER_PLAIN &&
                               !(times.is_blocked && op->admission->has_blocked);
        message_judge(core, op, change->row.row);
    }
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
static bool needs_times(const struct op *op, const struct packed_row *row)
{
    const struct change *change = op->request;
    if (change->kind == CHANGE_DELETION) {
        return !is_backends(change) && !is_actors(change, row->row);
    }
    return change->kind != CHANGE_EDIT && !takes_away(change) &&
           reader_message_stamp(row) < op->admission->membership_version;
}

static void message_was_read(struct core *core, struct op *op)
{
    struct change *change = op->request;
    struct packed_row *row = &change->row;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (!row_of(op, row)) {
        op_refuse(core, op, ERR_UNKNOWN_MESSAGE, NULL);
    } else if (!needs_times(op, row)) {
        message_judge(core, op, row->row);
    } else if (op_keep(op, row->clustering, &row->clustering) && op_keep(op, row->row, &row->row)) {
        reader_times_load(core, op, &change->conversation, &change->actor, times_were_read);
    } else {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    }
}

static void change_admitted(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (change->attempts.again > 0 || takes_away(change) || throttle_lets_send(core, op)) {
        row_read(core, op, TABLE_MESSAGE, &change->message, message_was_read);
    }
}

/* ---- the request ---- */

static enum columba_error edit_check(const struct message_change *request)
{
    struct content content;
    enum columba_error error = content_decode_new(request->content, &content);
    if (error != COLUMBA_OK) {
        return error;
    }
    return slice_equal(content.sender, request->actor) ? COLUMBA_OK : ERR_WRONG_SENDER;
}

static enum columba_error mark_check(const struct message_change *request, size_t bytes_max)
{
    if (request->content.size > bytes_max || request->key.size > COLUMN_NAME_MAX_BYTES) {
        return ERR_TOO_LARGE;
    }
    bool is_valid =
        request->content.size != 1 &&
        (request->content.size == 0 || (request->content.data[0] & ~MARK_SEALED) == 0) &&
        (request->kind != CHANGE_COLUMN || name_problem(request->key) == NULL);
    return is_valid ? COLUMBA_OK : ERR_INVALID;
}

static enum columba_error content_check(const struct message_change *request)
{
    if (request->key.size > 0 && request->kind != CHANGE_COLUMN) {
        return ERR_INVALID;
    }
    switch ((enum change_kind)request->kind) {
    case CHANGE_EDIT:
        return edit_check(request);
    case CHANGE_DELETION:
    case CHANGE_HIDING:
    case CHANGE_PIN:
    case CHANGE_UNPIN:
        return request->content.size == 0 ? COLUMBA_OK : ERR_INVALID;
    case CHANGE_REACTION:
        return mark_check(request, REACTION_MARK_MAX_BYTES);
    case CHANGE_COLUMN:
        return mark_check(request, COLUMN_MARK_MAX_BYTES);
    }
    return ERR_NOT_SUPPORTED;
}

static enum columba_error change_check(const struct core *core,
                                       const struct message_change *request)
{
    if (request->actor.size > NAME_MAX_BYTES) {
        return ERR_TOO_LARGE;
    }
    if (name_problem(request->actor) != NULL || !message_id_is_valid(&request->message) ||
        !message_id_is_valid(&request->change)) {
        return ERR_INVALID;
    }
    struct id actor = id_of_name(ID_USER, request->actor); /* in whatever keyspace */
    if (!message_id_is_of_sender(&request->change, &actor)) {
        return ERR_WRONG_SENDER;
    }
    if (request_id_is_ahead(core, &request->change)) {
        return ERR_CLOCK_AHEAD;
    }
    return content_check(request);
}

/* Whose reaction it is, readers are told as they know their users: in no keyspace. */
static bool key_keep(struct op *op, const struct message_change *request, struct change *change)
{
    COLUMBA_ASSERT(!id_is_zero(&change->id)); /* change_check */
    struct id user = change->actor;
    bool is_users = request->kind == CHANGE_REACTION || request->kind == CHANGE_HIDING;
    if (request->kind == CHANGE_REACTION) {
        id_keyspace_set(&user, 0);
    }
    return op_keep(op, is_users ? slice_of(user.bytes, ID_BYTES) : request->key, &change->key);
}

/* Why a user cannot make this request; NULL: they can. */
static const char *user_problem(const struct message_change *request)
{
    struct content edit;
    if ((request->flags & CHANGE_AS_MODERATOR) != 0) {
        return "deleting as a moderator needs a service or operator identity";
    }
    const bool is_system = request->kind == CHANGE_EDIT &&
                           content_decode(request->content, &edit) == COLUMBA_OK &&
                           edit.type == CONTENT_TYPE_SYSTEM;
    return is_system ? CONTENT_SYSTEM_REFUSAL : NULL;
}

void request_change(struct core *core, const struct event *event)
{
    const struct message_change *request = &event->request.message->change;
    enum columba_error error = change_check(core, request);
    if (error != COLUMBA_OK) {
        request_reject(core, event, error, NULL);
        return;
    }
    const char *problem = id_is_zero(&event->request.user) ? NULL : user_problem(request);
    if (problem != NULL) {
        request_reject(core, event, ERR_NOT_ALLOWED, problem);
        return;
    }
    struct id actor = id_of_name_beside(&request->conversation, ID_USER, request->actor);
    if (!request_within_quota(core, event, &actor, request->content.size)) {
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct change));
    if (op == NULL) {
        return;
    }
    core->counters.changes++;
    struct change *change = op->request;
    *change =
        (struct change){.conversation = request->conversation,
                        .message = request->message,
                        .id = request->change,
                        .actor = actor,
                        .kind = (uint8_t)request->kind,
                        .flags = request->flags,
                        .has_old_format = event->request.has_old_format,
                        .asked_ms = event->clock == 0 ? core->unix_ms : hlc_unix_ms(event->clock)};
    change->is_moderator = is_backends(change);
    change->needs_verdict = change->kind == CHANGE_EDIT && backend_check_applies(core, event);
    if (!op_keep(op, request->actor, &change->actor_name) || !key_keep(op, request, change) ||
        !op_keep(op, request->content, &change->content)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    change_admit(core, op);
}
