/*
 * SEND: the message row and the outbox entry in one batch on each replica of the conversation,
 * acknowledged at the level asked for; then the fan-out to the members' logs.
 *
 *   checked -> sender admitted -> written -> answered -> fanned out -> done told
 *                  ^--------------- | the members have changed since they were loaded
 *
 * A retry is a send like any other: replicas that have the message take it again without a change,
 * and refuse another body under its id (replica/look.h). If one says that it had the message, and
 * the members may have changed since, the stored row decides who is told.
 */
#include "base/assert.h"
#include "base/hlc.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/attempts.h"
#include "node/core/coordinator/members/fanout.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/read/read_one.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/members/throttle.h"
#include "node/core/coordinator/rows/file_check.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/coordinator/members/backend_check.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/send_late.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "proto/content.h"

struct send {
    struct fanout_order order;
    struct slice content;
    uint64_t stamp;          /* of the message; 0: none yet */
    uint32_t own_lifetime_s; /* what the content says, whatever the retention is */
    uint32_t move_after_ms;
    struct id after; /* it replies to this message, or its client has sent it before */
    struct attempts attempts;
    bool needs_verdict;
    struct message_status verdict; /* while the message is looked for */
};

static void send_admitted(struct core *core, struct op *op);

/* With its stamp the older retention is forgotten. */
static void send_again(struct core *core, struct op *op)
{
    struct send *send = op->request;
    bool is_kept = send->attempts.keeps_stamp;
    send->stamp = is_kept ? send->stamp : 0;
    send->order.lifetime_s = is_kept ? send->order.lifetime_s : send->own_lifetime_s;
    admission_begin(core, op, &send->order.conversation, &send->order.sender, ADMIT_SENDING,
                    send_admitted);
}

/* The newest act of a channel that decides who is told, by lying before the message or behind it:
 * those who follow pass over what was sent to the group, and a mention is not for who came later.
 */
static uint64_t deciding_act(const struct fanout_order *order, const struct admission *admission)
{
    return order->mentions.size > 0 ? admission->membership_version : admission->channel_since;
}

static void stamp_was_read(struct core *core, struct op *op)
{
    struct send *send = op->request;
    COLUMBA_ASSERT(op->connection == 0);
    struct packed_reader reader;
    struct packed_row row;
    struct cell cell;
    packed_reader_init(&reader,
                       op->status.error == COLUMBA_OK ? op->read->packed : slice_of(NULL, 0));
    bool is_read =
        packed_reader_next(&reader, &row) && row_find(row.row, COLUMN_MESSAGE_CONTENT, &cell);
    if (!is_read) {
        op_end(core, op); /* the replicas' outboxes see to it */
        return;
    }
    send->order.audience = reader_audience(&row);
    if (send->order.is_channel) {
        send->order.stamp = cell.timestamp;
        send->order.is_channel = cell.timestamp > op->admission->channel_since;
    } else if (!send->order.audience.is_estimate) {
        send->order.stamp = cell.timestamp; /* it may be a channel when its members are read */
    }
    fanout_begin(core, op, &send->order, NULL);
}

static void stored_read(struct core *core, struct op *op, op_next *done)
{
    const struct fanout_order *order = &((const struct send *)op->request)->order;
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    clustering_of_id(TABLE_MESSAGE, &order->message, key + 1);
    const struct message_read query = {.table = TABLE_MESSAGE,
                                       .keys = slice_of(key, sizeof(key)),
                                       .limit_rows = 1,
                                       .limit_bytes = ROW_MAX_BYTES};
    struct partition partition = partition_conversation(&core->cluster, &order->conversation);
    read_start(core, op, &partition, &query, level_reads(core, &order->conversation), done);
}

static void stamp_read(struct core *core, struct op *op)
{
    COLUMBA_ASSERT(op->connection == 0); /* it may take a while */
    stored_read(core, op, stamp_was_read);
}

static void channel_tell(struct core *core, struct op *op)
{
    struct send *send = op->request;
    if (reader_may_predate(&send->order.message, deciding_act(&send->order, op->admission))) {
        stamp_read(core, op);
        return;
    }
    /* Somebody may come before those who are mentioned are looked up. */
    send->order.stamp = send->stamp;
    fanout_begin(core, op, &send->order, NULL);
}

static struct message_send request_of(const struct send *send)
{
    return (struct message_send){.conversation = send->order.conversation,
                                 .message = send->order.message,
                                 .content = send->content,
                                 .move_after_ms = send->move_after_ms,
                                 .after = send->after};
}

static void send_written(struct core *core, struct op *op)
{
    struct send *send = op->request;
    enum columba_error error = op->status.error;
    if (attempts_go_on(core, op, &send->attempts)) {
        send_again(core, op);
        return;
    }
    if (error == ERR_ID_CONFLICT && send->move_after_ms != 0) {
        const struct message_send request = request_of(send);
        send_late_check(core, op, &request, op_finish);
        return;
    }
    op_reply_status(core, op);
    if (error != COLUMBA_OK) {
        /* What some replicas may have stored is in their outboxes: they see to it. */
        op_end(core, op);
        return;
    }
    COLUMBA_ASSERT(op->connection == 0); /* answered, once */
    core->counters.sends_acknowledged++;
    send->order.is_channel = op->admission->channel_since != 0;
    send->order.newest_act = op->admission->membership_version;
    send->order.membership_version = write_membership_version(core, op);
    if (send->order.is_channel) {
        channel_tell(core, op);
        return;
    }
    send->order.latest = send->stamp; /* it may be a channel when its members are read */
    send->order.audience.stamp = send->stamp;
    if (op->write->was_stored && reader_may_predate(&send->order.message, send->order.newest_act)) {
        stamp_read(core, op);
    } else {
        fanout_begin(core, op, &send->order, NULL);
    }
}

static void send_write(struct core *core, struct op *op)
{
    struct send *send = op->request;
    const struct fanout_order *order = &send->order;
    file_check_at_expiry(core, &order->conversation, &order->message, order->lifetime_s,
                         send->content);
    struct message_write write = {.packed = fragment_message(core, &order->message, send->content,
                                                             op->admission, &send->stamp),
                                  .has_outbox = true,
                                  .outbox_kind = order->kind,
                                  .outbox_message = order->message,
                                  .outbox_sender = order->sender,
                                  .membership_version = op->admission->membership_version};
    if (write.packed.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct partition partition = partition_conversation(&core->cluster, &order->conversation);
    write_start(core, op, &partition, &write, level_for_writing(core, op, &order->conversation),
                send_written);
}

/* A retry of a stored message ends as it would without the check, but no other text is written. */
static void rejected_was_read(struct core *core, struct op *op)
{
    const struct send *send = op->request;
    COLUMBA_ASSERT(send->verdict.error != COLUMBA_OK);
    struct cell cell;
    if (op->status.error != COLUMBA_OK ||
        row_find(read_first_row(op), COLUMN_MESSAGE_DELETED, &cell)) {
        op_finish(core, op);
    } else if (read_first_row(op).size == 0) {
        op->status = send->verdict;
        op_finish(core, op);
    } else if (row_find(read_first_row(op), COLUMN_MESSAGE_CONTENT, &cell) &&
               slice_equal(cell.value, send->content)) {
        send_write(core, op);
    } else {
        op->status = (struct message_status){.error = ERR_ID_CONFLICT};
        send_written(core, op);
    }
}

static void verdict_apply(struct core *core, struct op *op)
{
    struct send *send = op->request;
    send->needs_verdict = false;
    send->verdict = op->status;
    if (op->status.error == COLUMBA_OK) {
        send_write(core, op);
    } else {
        stored_read(core, op, rejected_was_read);
    }
}

static void verdict_request(struct core *core, struct op *op)
{
    const struct send *send = op->request;
    const struct check_subject subject = {.kind = CHECK_SEND,
                                          .partition = send->order.conversation,
                                          .message = send->order.message,
                                          .content = send->content};
    backend_check_begin(core, op, &subject, verdict_apply);
}

static void send_throttle(struct core *core, struct op *op)
{
    const struct send *send = op->request;
    if (!quota_has_limits(&core->quota) || send->attempts.again > 0 ||
        throttle_lets_send(core, op)) {
        (send->needs_verdict ? verdict_request : send_write)(core, op);
    }
}

/* False: the send goes on elsewhere, or is over. */
static bool encryption_check(struct core *core, struct op *op)
{
    struct send *send = op->request;
    if (op->status.error != COLUMBA_OK || op->admission->encryption == ENCRYPTION_UNSET) {
        return true;
    }
    if (!admission_check_encryption(core, op, encryption_of_content(send->content))) {
        return false;
    }
    /* What a stale replica has just taken is no message that was stored before the change. */
    if (op->status.error == COLUMBA_OK || send->attempts.again > 0) {
        return true;
    }
    verdict_apply(core, op);
    return false;
}

static void erased_was_read(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (read_first_row(op).size > 0) {
        op_refuse(core, op, ERR_MESSAGE_DELETED, "this message was erased with its conversation");
    } else {
        op_refuse(core, op, ERR_NOT_A_MEMBER, NULL);
    }
}

/* After NOT_A_MEMBER a client sends the message to the successor of an erased direct conversation
 * (proto/pair.h), which must not bring an erased one back. The erasure has raised the version. */
static bool may_be_erased(const struct op *op, const struct id *message)
{
    const struct members_load *load = op->load;
    return op->status.error == ERR_NOT_A_MEMBER && load != NULL && load->is_erased &&
           load->kind == KIND_DIRECT &&
           message_id_unix_ms(message) <= hlc_unix_ms(load->version) + CLOCK_AHEAD_MAX_MS;
}

static void send_admitted(struct core *core, struct op *op)
{
    struct send *send = op->request;
    struct fanout_order *order = &send->order;
    if (may_be_erased(op, &order->message)) {
        stored_read(core, op, erased_was_read);
        return;
    }
    if (op->status.error == COLUMBA_OK) {
        order->lifetime_s = lifetime_shorter(order->lifetime_s, op->admission->retention_s);
        bool is_over = message_is_over(&order->message, order->lifetime_s, clock_message_ms(core));
        op->status.error = is_over ? ERR_MESSAGE_EXPIRED : COLUMBA_OK;
    }
    if (!encryption_check(core, op)) {
        return;
    }
    const struct message_send request = request_of(send);
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (send_is_late(core, op, &request)) {
        send_late_check(core, op, &request, send_throttle);
    } else {
        send_throttle(core, op);
    }
}

static enum columba_error send_check(const struct core *core, const struct message_send *request,
                                     struct content *out_content, struct id *out_sender)
{
    enum columba_error error = content_decode_new(request->content, out_content);
    if (error != COLUMBA_OK) {
        return error;
    }
    *out_sender = id_of_name_beside(&request->conversation, ID_USER, out_content->sender);
    if (!message_id_is_valid(&request->message)) {
        return ERR_INVALID;
    }
    if (!message_id_is_of_sender(&request->message, out_sender)) {
        return ERR_WRONG_SENDER;
    }
    if (message_is_over(&request->message, out_content->lifetime_s, clock_message_ms(core))) {
        return ERR_MESSAGE_EXPIRED;
    }
    return request_id_is_ahead(core, &request->message) ? ERR_CLOCK_AHEAD : COLUMBA_OK;
}

void request_send(struct core *core, const struct event *event)
{
    const struct message_send *request = &event->request.message->send;
    struct content content;
    struct id sender;
    members_cache_expect(&core->members, &request->conversation);
    enum columba_error error = send_check(core, request, &content, &sender);
    if (error != COLUMBA_OK) {
        request_reject(core, event, error, NULL);
        return;
    }
    if (content.type == CONTENT_TYPE_SYSTEM && !id_is_zero(&event->request.user)) {
        request_reject(core, event, ERR_NOT_ALLOWED, CONTENT_SYSTEM_REFUSAL);
        return;
    }
    if (!request_within_quota(core, event, &sender, request->content.size)) {
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct send));
    if (op == NULL) {
        return;
    }
    core->counters.sends++;
    struct send *send = op->request;
    *send = (struct send){.order = {.kind = HAPPENED_MESSAGE,
                                    .conversation = request->conversation,
                                    .message = request->message,
                                    .sender = sender},
                          .content = request->content,
                          .move_after_ms = request->move_after_ms,
                          .own_lifetime_s = content.lifetime_s};
    const bool follows_reply = id_compare(&content.reply_to, &request->after) > 0;
    send->after = follows_reply ? content.reply_to : request->after;
    send->needs_verdict = backend_check_applies(core, event, CHECK_SEND);
    /* It may have to wait, for the members or for another attempt. */
    if (!fanout_order_of_message(&send->order, op, &content, content.lifetime_s) ||
        !op_keep(op, request->content, &send->content)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    admission_begin(core, op, &send->order.conversation, &send->order.sender, ADMIT_SENDING,
                    send_admitted);
}
