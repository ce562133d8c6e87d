/*
 * CONVERSATION_GET: what a conversation is. A client that speaks for one user is told so only of
 * those that the user is in, or was; and no title that was set since it left.
 */
#include "base/assert.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/coordinator/members/reader.h"
#include "node/core/coordinator/members/reading.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

struct asked {
    struct id conversation;
    struct id user; /* zero: an administrator */
    bool only_row;
};

static void conversation_reply(struct core *core, struct op *op)
{
    const struct members_load *load = op->load;
    COLUMBA_ASSERT(load != NULL);
    struct message *message = effects_message(&core->effects, MESSAGE_CONVERSATION);
    if (message != NULL) {
        message->conversation =
            (struct message_conversation){.conversation = load->conversation,
                                          .name = load->name,
                                          .kind = load->kind,
                                          .created_at_ms = load->created_at_ms,
                                          .membership_version = load->version,
                                          .is_channel = load->is_channel,
                                          .title = load->title,
                                          .history = load->history,
                                          .may_send = load->may_send,
                                          .may_add = load->may_add,
                                          .retention_s = members_retention(core, load)};
    }
    op_reply(core, op, message);
    op_end(core, op);
}

static void times_loaded(struct core *core, struct op *op)
{
    struct reader_times times;
    uint64_t from, until;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (!reader_times_take(op, &op->load->conversation, &times)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    if (reading_span(times.windows, &from, &until) && op->load->title_version >= until) {
        op->load->title = slice_of(NULL, 0); /* the one that it knew is not kept */
    }
    conversation_reply(core, op);
}

/* The user's times are read after the title: an act that came before that one is found. */
static void conversation_loaded(struct core *core, struct op *op)
{
    const struct asked *asked = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else if (!op->load->found || op->load->is_erased) {
        op_refuse(core, op, ERR_UNKNOWN_CONVERSATION, NULL);
    } else if (op->load->title.size > 0 && !id_is_zero(&asked->user)) {
        reader_times_load(core, op, &asked->conversation, &asked->user, times_loaded);
    } else {
        conversation_reply(core, op);
    }
}

static void conversation_load(struct core *core, struct op *op)
{
    const struct asked *asked = op->request;
    (asked->only_row ? members_load_none : members_load)(
        core, op, &asked->conversation, level_for_reading(core, op, &asked->conversation),
        conversation_loaded);
}

static void conversation_admitted(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
    } else {
        conversation_load(core, op);
    }
}

void request_conversation_get(struct core *core, const struct event *event)
{
    const struct message_conversation_get *request = &event->request.message->conversation_get;
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct asked));
    if (op == NULL) {
        return;
    }
    *(struct asked *)op->request = (struct asked){.conversation = request->conversation,
                                                  .user = event->request.user,
                                                  .only_row = request->only_row};
    if (id_is_zero(&event->request.user)) {
        conversation_load(core, op);
    } else {
        admission_begin(core, op, &request->conversation, &event->request.user, ADMIT_MARKING,
                        conversation_admitted);
    }
}
