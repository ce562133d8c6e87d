/*
 * CONVERSATION_CLEAR: hides the messages up to an id from one user.
 *
 * The id goes into the member's row, which a page reads anyway, and then into the inbox's row. The
 * user's devices are notified by the second write, so a page that they then read is cleared.
 *
 * A message in flight may have a lower id. A new membership version makes coordinators load the
 * member's row, and they then move such a message to the end (send_late.h).
 */
#include "base/assert.h"
#include "node/core/coordinator/members/act.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/messages/watermark.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/partition.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "proto/happening.h"

/* A send with an older id is moved for its age alone. */
#define IN_FLIGHT_MAX_MS 60000U

/* The members of a channel are not loaded, so a new version would tell coordinators nothing. */
static void inbox_written(struct core *core, struct op *op)
{
    const struct message_conversation_clear *clear = op->request;
    if (op->status.error != COLUMBA_OK || op->admission->is_channel ||
        message_id_unix_ms(&clear->up_to) + IN_FLIGHT_MAX_MS < core->unix_ms) {
        op_finish(core, op);
        return;
    }
    op->act = op_allocate(op, sizeof(*op->act));
    if (op->act == NULL) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    *op->act =
        (struct act){.conversation = clear->conversation, .kind = ACT_SET, .only_confirms = true};
    act_begin(core, op);
}

static void member_written(struct core *core, struct op *op)
{
    const struct message_conversation_clear *clear = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    COLUMBA_ASSERT(!id_is_zero(&clear->up_to));
    const struct slice up_to = slice_of(clear->up_to.bytes, ID_BYTES);
    const struct cell cells[] = {{.column = COLUMN_INBOX_MARKER, .value = up_to},
                                 {.column = COLUMN_INBOX_CLEARED, .value = up_to}};
    const struct small_write write = {.table = TABLE_INBOX,
                                      .clustering = slice_of(clear->conversation.bytes, ID_BYTES),
                                      .cells = cells,
                                      .count = 2,
                                      .event_kind = HAPPENED_CLEARING,
                                      .event_message = clear->up_to};
    const struct partition partition = partition_user(&core->cluster, &clear->user);
    op->may_be_applied = true;
    fragment_write(core, op, &partition, &write, inbox_written);
}

static void member_write(struct core *core, struct op *op)
{
    const struct message_conversation_clear *clear = op->request;
    if (op->status.error != COLUMBA_OK || id_is_zero(&clear->up_to)) {
        op_finish(core, op);
        return;
    }
    const struct cell cell = {.column = COLUMN_MEMBER_CLEARED,
                              .value = slice_of(clear->up_to.bytes, ID_BYTES)};
    const struct small_write write = {.table = TABLE_MEMBER,
                                      .clustering = slice_of(clear->user.bytes, ID_BYTES),
                                      .cells = &cell,
                                      .count = 1};
    const struct partition partition = partition_conversation(&core->cluster, &clear->conversation);
    fragment_write(core, op, &partition, &write, member_written);
}

static void user_admitted(struct core *core, struct op *op)
{
    struct message_conversation_clear *clear = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (id_compare(&clear->up_to, &op->admission->cleared) > 0) {
        watermark_check(core, op, &clear->conversation, &clear->up_to, member_write);
    } else {
        clear->up_to = op->admission->cleared; /* that attempt may have stopped half way */
        member_write(core, op);
    }
}

void request_conversation_clear(struct core *core, const struct event *event)
{
    const struct message_conversation_clear *request = &event->request.message->conversation_clear;
    if (id_is_zero(&request->user) ||
        !(id_is_zero(&request->up_to) || message_id_is_valid(&request->up_to))) {
        request_reject(core, event, ERR_INVALID, "clearing needs a user and a message id");
        return;
    }
    if (request_id_is_ahead(core, &request->up_to)) {
        request_reject(core, event, ERR_CLOCK_AHEAD, NULL);
        return;
    }
    if (!request_within_quota(core, event, &request->user, 0)) {
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(*request));
    if (op != NULL) {
        *(struct message_conversation_clear *)op->request = *request;
        admission_begin(core, op, &request->conversation, &request->user, ADMIT_READING,
                        user_admitted);
    }
}
