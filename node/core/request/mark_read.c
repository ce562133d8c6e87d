/*
 * MARK_READ: the user's marker in the inbox, and the member's watermark in the conversation.
 * Neither may lie ahead of the conversation's newest message (coordinator/watermark.h).
 */
#include "base/assert.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/messages/receipt.h"
#include "node/core/coordinator/messages/watermark.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/parts.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/store/row/row.h"

struct mark {
    struct id user;
    struct id conversation;
    struct id up_to;
    struct slice name; /* the user's */
    struct parts writes;
    struct message_status failure; /* the first */
};

static void row_written(struct core *core, struct op *part)
{
    struct op *op = part_whole(core, part);
    if (op != NULL) {
        struct mark *mark = op->request;
        const struct message_status *status = &part->status;
        op->may_be_applied |= status->error == COLUMBA_OK || status->outcome_unknown;
        if (mark->failure.error == COLUMBA_OK) {
            mark->failure = *status; /* a write's texts are constants */
        }
    }
    part_end(core, part);
}

/* In the user's partition it is an event as well, for the user's other devices. */
static void row_write(struct core *core, struct op *op, const struct partition *partition,
                      enum table table, uint8_t column, const struct id *clustering)
{
    struct mark *mark = op->request;
    COLUMBA_ASSERT(message_id_is_valid(&mark->up_to));
    COLUMBA_ASSERT((table == TABLE_INBOX) == (partition->kind == PARTITION_USER));
    struct cell cell = {.column = column, .value = slice_of(mark->up_to.bytes, ID_BYTES)};
    struct message_write write = {.packed = fragment_small(core, table, clustering, &cell, 1),
                                  .outbox_message = mark->up_to};
    write.outbox_kind = table == TABLE_INBOX ? HAPPENED_MARKER : 0;
    if (write.packed.size == 0) {
        mark->failure.error = ERR_NO_MEMORY;
        return;
    }
    struct op *part = part_begin(core, op, &mark->writes, 0, sizeof(struct part));
    if (part == NULL) {
        core->counters.overloaded++;
        mark->failure.error = ERR_OVERLOADED;
        return;
    }
    write_start(core, part, partition, &write, level_for_writing(core, op, &partition->id),
                row_written);
}

static void mark_written(struct core *core, struct op *op)
{
    const struct mark *mark = op->request;
    op->status = mark->failure;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    op_reply_status(core, op);
    receipt_tell(core, op,
                 &(struct receipt){.kind = HAPPENED_READ,
                                   .conversation = mark->conversation,
                                   .up_to = mark->up_to,
                                   .user = mark->user,
                                   .name = mark->name});
}

/* Both rows at once, so that the request waits for one commit. */
static void mark_checked(struct core *core, struct op *op)
{
    struct mark *mark = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    const struct partition user = partition_user(&core->cluster, &mark->user);
    const struct partition members = partition_conversation(&core->cluster, &mark->conversation);
    op_stage_enter(core, op, STAGE_WRITE);
    parts_begin(&mark->writes, mark_written);
    row_write(core, op, &user, TABLE_INBOX, COLUMN_INBOX_MARKER, &mark->conversation);
    if (mark->failure.error == COLUMBA_OK) {
        row_write(core, op, &members, TABLE_MEMBER, COLUMN_MEMBER_READ_UP_TO, &mark->user);
    }
    parts_wait(core, op, &mark->writes);
}

static void mark_admitted(struct core *core, struct op *op)
{
    const struct mark *mark = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else {
        watermark_check(core, op, &mark->conversation, &mark->up_to, mark_checked);
    }
}

void request_mark_read(struct core *core, const struct event *event)
{
    const struct message_mark_read *request = &event->request.message->mark_read;
    if (!message_id_is_valid(&request->up_to)) {
        request_reject(core, event, ERR_INVALID, "the position is not a message id");
        return;
    }
    if (request_id_is_ahead(core, &request->up_to)) {
        request_reject(core, event, ERR_CLOCK_AHEAD, NULL);
        return;
    }
    if (!request_is_named(ID_USER, &request->user, request->name)) {
        request_reject(core, event, ERR_INVALID, "the user's name does not match the id");
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct mark));
    if (op == NULL) {
        return;
    }
    struct mark *mark = op->request;
    *mark = (struct mark){
        .user = request->user, .conversation = request->conversation, .up_to = request->up_to};
    if (!op_keep(op, request->name, &mark->name)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    admission_begin(core, op, &mark->conversation, &mark->user, ADMIT_MARKING, mark_admitted);
}
