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
 * record: where the change can be seen, its record is found, for as long as there are records. A
 * change without a record is ordered by call_order.h.
 */
#include "base/assert.h"
#include "base/hlc.h"
#include "node/core/coordinator/crowd/recount.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/attempts.h"
#include "node/core/coordinator/members/blocks.h"
#include "node/core/coordinator/members/deletion.h"
#include "node/core/coordinator/members/member_row.h"
#include "node/core/coordinator/members/fanout.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/messages/pins.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/members/throttle.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/coordinator/members/backend_check.h"
#include "node/core/request/begin.h"
#include "node/core/request/change/change.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "proto/act.h"
#include "proto/change.h"
#include "proto/content.h"

/* Rows of pins that were taken down stay, and may lie in front of those that count: so many pages
 * are looked through. */
#define PIN_PAGES_MAX 64u

/* ---- written, and told ---- */

static void change_admitted(struct core *core, struct op *op);

static void change_admit(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    /* An edit is a new text: it takes the right to send one. */
    enum admission_wants wants = change->kind == CHANGE_EDIT ? ADMIT_SENDING : ADMIT_SPEAKING;
    if (change_takes_away(change)) {
        wants = change->kind == CHANGE_HIDING ? ADMIT_MARKING : ADMIT_MEMBER;
    }
    admission_begin(core, op, &change->conversation,
                    change_is_backends(change) ? NULL : &change->actor, wants, change_admitted);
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
    struct change_record record = change_record_of(change);
    fanout_order_of_change(&order, &record, &change->id);
    if (change->kind == CHANGE_DELETION) {
        deletion_tell(core, op, &order, change->sent_stamp, NULL);
    } else {
        fanout_begin(core, op, &order, NULL);
    }
}

static bool may_be_crowded(const struct change *change)
{
    return change->kind == CHANGE_REACTION || change->kind == CHANGE_HIDING;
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
    uint64_t floor = members > change->stored_stamp ? members : change->stored_stamp;
    if (change_takes_away(change)) {
        return clock_stamp_above(core, floor); /* nothing undoes it */
    }
    floor = change->sent_stamp > floor ? change->sent_stamp : floor;
    return call_order_stamp_above(core, &change->call, floor);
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

static enum check_kind check_kind_of(const struct change *change)
{
    if (change->kind == CHANGE_EDIT) {
        return CHECK_EDIT;
    }
    return change->kind == CHANGE_REACTION ? CHECK_REACTION : CHECK_COLUMN;
}

static void backend_ask(struct core *core, struct op *op)
{
    struct change *change = op->request;
    COLUMBA_ASSERT(change->content.size > 0 && op->status.error == COLUMBA_OK);
    const struct check_subject subject = {.kind = check_kind_of(change),
                                          .partition = change->conversation,
                                          .user = change->actor_name,
                                          .message = change->message,
                                          .content = change->content,
                                          .column = change->key};
    change->needs_verdict = false;
    backend_check_require(core, op, &subject, change_write);
}

/* The retry of a stored edit is not checked, and the text that it brings is never written. The
 * retry of a reaction or a column does write its text. */
static void verdict_request(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    if (change->kind != CHANGE_EDIT) {
        (slice_equal(change->content, change->stored) ? change_write : backend_ask)(core, op);
    } else if (change->stamp == 0 || change->stamp > change->stored_stamp) {
        backend_ask(core, op);
    } else if (change->stamp == change->stored_stamp) {
        change_write(core, op);
    } else {
        op_finish(core, op); /* a later edit has replaced it */
    }
}

static void outlived_answer(struct core *core, struct op *op)
{
    if (change_holds(op->request)) {
        op_finish(core, op);
    } else {
        op_refuse(core, op, ERR_INVALID,
                  "the change's id is too old to repeat, and the message has changed since: make "
                  "the change with a new id if you still want it");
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
        if (!change_has_record(change, cell.value)) {
            op_refuse(core, op, ERR_ID_CONFLICT, "this id is already used for another change");
            return;
        }
        change->stamp = cell.timestamp;
    } else if (change_is_outlived(core, change)) {
        outlived_answer(core, op);
        return;
    } else if (!call_order_check(core, op, &change->call, change_replaced(change))) {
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
    if (change_column(change) == COLUMN_MESSAGE_PINNED && id_from_slice(change->stored, &pinner)) {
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
    if (row_of(op, &row) && row_find(row.row, change_column(change), &cell) &&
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

static void message_judge(struct core *core, struct op *op, struct slice row)
{
    struct change *change = op->request;
    bool is_deleted = false;
    const bool is_left = message_is_left(row);
    bool is_over = is_left || message_is_over(&change->message, message_lifetime_of(row),
                                              clock_message_ms(core));
    enum columba_error error = COLUMBA_OK;
    if (is_left) {
        change_remnant_load(change);
    } else {
        error = change_row_load(op, row, &is_deleted);
    }
    if (error == COLUMBA_OK) {
        error = change_rules_check(change, is_deleted, is_over);
    }
    if (error == COLUMBA_OK && !is_deleted) {
        change->new_stamp = stamp_make(core, op, change);
        if (change->kind == CHANGE_DELETION || change->kind == CHANGE_EDIT) {
            change_file_release(core, change, row);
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
    } else if (change->is_end_to_end && change_is_plaintext(change)) {
        op_refuse(core, op, ERR_NOT_ALLOWED,
                  "the message is end-to-end encrypted and this change is not: use columba secure, "
                  "or the calls in columba_secure.h");
    } else if ((change->flags & CHANGE_INCOMPLETE) != 0) {
        op_refuse(core, op, ERR_UNKNOWN_MESSAGE,
                  "the editor could not read the message, so the edit cannot keep its type, media "
                  "and mentions: repeat the edit, or give all three");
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

static void message_was_read(struct core *core, struct op *op)
{
    struct change *change = op->request;
    struct packed_row *row = &change->row;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (!row_of(op, row)) {
        op_refuse(core, op, ERR_UNKNOWN_MESSAGE, NULL);
    } else if (!change_needs_times(op, row)) {
        message_judge(core, op, row->row);
    } else if (op_keep(op, row->clustering, &row->clustering) && op_keep(op, row->row, &row->row)) {
        reader_times_load(core, op, &change->conversation, &change->actor, times_were_read);
    } else {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
    }
}

static enum encryption encryption_of_change(const struct change *change)
{
    if (change->kind == CHANGE_EDIT) {
        return encryption_of_content(change->content);
    }
    return change->kind == CHANGE_REACTION ? encryption_of_mark(change->content) : ENCRYPTION_UNSET;
}

static void change_admitted(struct core *core, struct op *op)
{
    const struct change *change = op->request;
    if (op->status.error == COLUMBA_OK &&
        !admission_check_encryption(core, op, encryption_of_change(change))) {
        return;
    }
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (change->attempts.again > 0 || change_takes_away(change) || throttle_lets_send(core, op)) {
        row_read(core, op, TABLE_MESSAGE, &change->message, message_was_read);
    }
}

/* ---- the request ---- */

/* Whose reaction it is, readers are told as they know their users: in no keyspace. */
static bool key_keep(struct op *op, const struct message_change *request, struct change *change)
{
    COLUMBA_ASSERT(!id_is_zero(&change->id)); /* change_validate */
    struct id user = change->actor;
    bool is_users = request->kind == CHANGE_REACTION || request->kind == CHANGE_HIDING;
    if (request->kind == CHANGE_REACTION) {
        id_keyspace_set(&user, 0);
    }
    return op_keep(op, is_users ? slice_of(user.bytes, ID_BYTES) : request->key, &change->key);
}

void request_change(struct core *core, const struct event *event)
{
    const struct message_change *request = &event->request.message->change;
    enum columba_error error = change_validate(core, request);
    if (error != COLUMBA_OK) {
        request_reject(core, event, error, NULL);
        return;
    }
    const char *problem = id_is_zero(&event->request.user) ? NULL : change_user_problem(request);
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
                        .call = call_time_of(core, event),
                        .asked_ms = event->clock == 0 ? core->unix_ms : hlc_unix_ms(event->clock)};
    change->is_moderator = change_is_backends(change);
    change->needs_verdict =
        request->content.size > 0 && backend_check_applies(core, event, check_kind_of(change));
    if (!op_keep(op, request->actor, &change->actor_name) || !key_keep(op, request, change) ||
        !op_keep(op, request->content, &change->content)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    change_admit(core, op);
}
