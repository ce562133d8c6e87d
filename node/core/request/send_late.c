#include "node/core/request/send_late.h"

#include "base/assert.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/rows/registers.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/request/fragment.h"
#include "node/core/state.h"
#include "node/store/row/key.h"
#include "node/store/row/message_end.h"
#include "proto/content.h"

#define FENCE_LIFETIME_S 1u
/* By then the fence has expired, also on a node whose clock is a second behind. */
#define LATE_MIN_MS 2000u

struct late {
    struct register_wish wish; /* first, for register_ask */
    struct id conversation;
    struct id message;
    struct slice content;
    struct slice fence;
    bool is_outdated; /* a ciphertext, and the members have changed since its id was made */
    bool may_fence;
    bool has_written; /* the fence */
    uint64_t newest_ms;
    uint8_t proposal[sizeof(uint64_t)];
    /* Of the send. */
    void *request;
    struct message_status status;
    op_next *stays;
};

/* Messages that race may sort either way, so a small lead is left alone. */
static bool is_behind_lead(const struct core *core, const struct message_send *send)
{
    const struct id lead = leads_find(&core->leads, leads_key(&send->conversation));
    return message_id_unix_ms(&send->message) + CLOCK_WARN_MS < message_id_unix_ms(&lead);
}

bool send_is_late(const struct core *core, const struct op *op, const struct message_send *send)
{
    if (send->move_after_ms == 0 || send->move_after_ms == SEND_FOLLOWS_MOVES) {
        return false;
    }
    const uint32_t after_ms = send->move_after_ms > LATE_MIN_MS ? send->move_after_ms : LATE_MIN_MS;
    const bool is_old = message_id_unix_ms(&send->message) + after_ms < core->unix_ms;
    const bool is_cleared = id_compare(&send->message, &op->admission->cleared_by_any) <= 0;
    const bool is_before_cause = id_compare(&send->message, &send->after) < 0;
    return (is_old || is_cleared || is_before_cause || is_behind_lead(core, send)) &&
           !level_is_weak(level_for_writing(core, op, &send->conversation));
}

static void late_stay(struct core *core, struct op *op)
{
    const struct late *late = op->request;
    op->request = late->request;
    op->status = late->status;
    late->stays(core, op);
}

static void time_agreed(struct core *core, struct op *op)
{
    const struct late *late = op->request;
    if (op->status.error == COLUMBA_OK) {
        struct reader value = reader_of(late->wish.told.value);
        op->status =
            (struct message_status){.error = ERR_TOO_LATE, .moved_to_ms = reader_u64(&value)};
        op->may_be_applied = false;
    }
    op_finish(core, op);
}

static void time_propose(struct core *core, struct op *op)
{
    struct late *late = op->request;
    const struct id name[] = {late->conversation, late->message};
    const struct id id =
        id_of_name_beside(&late->conversation, ID_LATE_SEND, slice_of(name, sizeof(name)));
    /* The newest message may be from a faster clock, but the new id must be acceptable. */
    const bool is_just_ahead =
        late->newest_ms >= core->unix_ms && late->newest_ms < core->unix_ms + CLOCK_AHEAD_MAX_MS;
    bytes_put_u64_be(late->proposal, is_just_ahead ? late->newest_ms + 1 : core->unix_ms);
    late->wish.change = (struct message_register_change){
        .id = id, .operation = id, .value = slice_of(late->proposal, sizeof(late->proposal))};
    late->wish.done = time_agreed;
    register_ask(core, op, &id);
}

static void row_ask(struct core *core, struct op *op);

static void fence_written(struct core *core, struct op *op)
{
    if (op->status.error == COLUMBA_OK) {
        time_propose(core, op);
    } else if (op->status.error == ERR_ID_CONFLICT) {
        row_ask(core, op);
    } else {
        op_finish(core, op);
    }
}

static void fence_write(struct core *core, struct op *op)
{
    struct late *late = op->request;
    uint64_t stamp = 0;
    const struct message_write write = {
        .packed = fragment_message(core, &late->message, late->fence, op->admission, &stamp)};
    if (write.packed.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    late->has_written = true;
    const struct partition partition = partition_conversation(&core->cluster, &late->conversation);
    write_start(core, op, &partition, &write, CONSISTENCY_QUORUM, fence_written);
}

static bool first_row(const struct op *op, struct packed_row *out_row)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK);
    struct packed_reader reader;
    packed_reader_init(&reader, op->read->packed);
    return packed_reader_next(&reader, out_row);
}

static bool has_body(struct slice row, struct slice body)
{
    struct cell content;
    if (row_find(row, COLUMN_MESSAGE_CONTENT, &content)) {
        return slice_equal(content.value, body);
    }
    return message_is_left(row) && message_left_had(row, body);
}

/* A fence that has not expired would be read as a message. The client waits, and sends again. */
static void retry_demand(struct core *core, struct op *op, uint64_t after_unix_ms)
{
    COLUMBA_ASSERT(after_unix_ms >= core->unix_ms);
    op->status = (struct message_status){
        .error = ERR_RATE_LIMITED,
        .retry_after_ms = (uint32_t)(after_unix_ms - core->unix_ms + 1),
        .text = slice_of_text("this message must be moved behind a newer one: send it again in "
                              "two seconds")};
    op_finish(core, op);
}

static void row_read(struct core *core, struct op *op)
{
    const struct late *late = op->request;
    const uint64_t late_from_ms = message_id_unix_ms(&late->message) + LATE_MIN_MS;
    struct packed_row row;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    const bool is_taken = first_row(op, &row);
    const bool needs_fence = is_taken ? has_body(row.row, late->fence) : late->may_fence;
    /* The fence that it met has lost the vote, or is not readable yet. */
    const bool is_false_conflict =
        late->status.error == ERR_ID_CONFLICT && (!is_taken || has_body(row.row, late->content));
    if (!needs_fence && !is_false_conflict) {
        late_stay(core, op);
    } else if (!needs_fence || late->has_written) {
        op_refuse(core, op, ERR_OUTCOME_UNKNOWN, NULL);
    } else if (!is_taken && late_from_ms >= core->unix_ms) {
        retry_demand(core, op, late_from_ms);
    } else {
        /* Also if it was found: a read spreads the remnant of a minority's fence without a vote. */
        fence_write(core, op);
    }
}

static void messages_ask(struct core *core, struct op *op, struct message_read query, op_next *done)
{
    const struct late *late = op->request;
    const struct partition partition = partition_conversation(&core->cluster, &late->conversation);
    query.table = TABLE_MESSAGE;
    query.limit_rows = 1;
    query.limit_bytes = PAGE_MAX_BYTES;
    read_start(core, op, &partition, &query, CONSISTENCY_QUORUM, done);
}

static void row_ask(struct core *core, struct op *op)
{
    const struct late *late = op->request;
    uint8_t key[1 + ID_BYTES] = {ID_BYTES};
    clustering_of_id(TABLE_MESSAGE, &late->message, key + 1);
    messages_ask(core, op, (struct message_read){.keys = slice_of(key, sizeof(key))}, row_read);
}

/* No read position passes the newest message (coordinator/messages/watermark.h). */
static void newest_read(struct core *core, struct op *op)
{
    struct late *late = op->request;
    struct packed_row row;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    const struct id newest =
        first_row(op, &row) ? clustering_to_id(TABLE_MESSAGE, row.clustering.data) : late->message;
    if (id_compare(&newest, &late->message) <= 0 && !late->is_outdated) {
        late_stay(core, op);
        return;
    }
    late->newest_ms = message_id_unix_ms(&newest);
    late->may_fence = true;
    row_ask(core, op);
}

/* Stored fences are recognised by these bytes, so they must not change. Empty: no memory. */
static struct slice fence_make(struct op *op, struct slice sent)
{
    struct content content;
    const enum columba_error error = content_decode(sent, &content);
    COLUMBA_ASSERT(error == COLUMBA_OK);
    const struct content fence = {
        .type = CONTENT_TYPE_TEXT, .sender = content.sender, .lifetime_s = FENCE_LIFETIME_S};
    uint8_t *bytes = op_allocate(op, content_size(&fence));
    if (bytes == NULL) {
        return slice_of(NULL, 0);
    }
    content_encode(&fence, bytes);
    return slice_of(bytes, content_size(&fence));
}

static bool is_outdated(const struct core *core, const struct op *op,
                        const struct message_send *send)
{
    const uint64_t made_ms = message_id_unix_ms(&send->message);
    const uint64_t changed_ms = hlc_unix_ms(op->admission->membership_version);
    return encryption_of_content(send->content) == ENCRYPTION_END_TO_END && made_ms < changed_ms &&
           changed_ms <= core->unix_ms;
}

void send_late_check(struct core *core, struct op *op, const struct message_send *send,
                     op_next *stays)
{
    COLUMBA_ASSERT(op->status.error == COLUMBA_OK || op->status.error == ERR_ID_CONFLICT);
    COLUMBA_ASSERT(op->admission != NULL);
    struct late *late = op_allocate(op, sizeof(*late));
    const struct slice fence = fence_make(op, send->content);
    op->may_be_applied = op->may_be_applied || op->status.outcome_unknown;
    if (late == NULL || fence.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    *late = (struct late){.conversation = send->conversation,
                          .message = send->message,
                          .content = send->content,
                          .fence = fence,
                          .is_outdated = is_outdated(core, op, send),
                          .request = op->request,
                          .status = op->status,
                          .stays = stays};
    op->request = late;
    if (op->status.error == ERR_ID_CONFLICT) {
        row_ask(core, op);
    } else {
        messages_ask(core, op, (struct message_read){.flags = READ_SHOWS_UNDECIDED}, newest_read);
    }
}
