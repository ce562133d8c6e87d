/*
 * CONVERSATION_SET: a conversation's title, and what is set for all of its members, as one act
 * (coordinator/act.h).
 */
#include "base/assert.h"
#include "base/details.h"
#include "base/name.h"
#include "node/core/coordinator/members/act.h"
#include "node/core/coordinator/members/backend_check.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "proto/content.h"

static const char *set_problem(const struct message_conversation_set *request)
{
    if (request->by.size > 0 && name_problem(request->by) != NULL) {
        return "the acting user's name " NAME_RULE;
    }
    if (request->encryption > ENCRYPTION_END_TO_END) {
        return "encryption must be 1 (plain) or 2 (encrypted)";
    }
    if (title_problem(request->title) != NULL) {
        return "a title " TITLE_RULE;
    }
    if (request->history > HISTORY_FROM_JOINING) {
        return "history must be 1 (from the start) or 2 (from joining)";
    }
    if (request->may_send > ADMINS_MAY || request->may_add > ADMINS_MAY) {
        return "may_send and may_add must be 1 (all members) or 2 (admins)";
    }
    if (request->retention_s > CONTENT_LIFETIME_MAX_S &&
        request->retention_s != RETENTION_FOREVER) {
        return "retention must be at most ten years, or unlimited";
    }
    if (request->sets_avatar || request->sets_fields) {
        return details_problem(request->avatar, request->fields);
    }
    if (!request->sets_title && request->history == 0 && request->may_send == 0 &&
        request->may_add == 0 && request->retention_s == 0 && request->encryption == 0) {
        return "no setting was given";
    }
    return NULL;
}

/* Waits for reads, so its texts move into the operation's arena. */
static bool set_keep(struct op *op, const struct message_conversation_set *request)
{
    COLUMBA_ASSERT(request->history <= HISTORY_FROM_JOINING && request->may_send <= ADMINS_MAY &&
                   request->may_add <= ADMINS_MAY); /* set_problem: they fit a byte */
    struct act *act = op->act = op_allocate(op, sizeof(*act));
    if (act == NULL) {
        return false;
    }
    *act = (struct act){.conversation = request->conversation,
                        .kind = ACT_SET,
                        .settings = {.has_title = request->sets_title,
                                     .has_avatar = request->sets_avatar,
                                     .has_fields = request->sets_fields,
                                     .history = (uint8_t)request->history,
                                     .may_send = (uint8_t)request->may_send,
                                     .may_add = (uint8_t)request->may_add,
                                     .encryption = (uint8_t)request->encryption,
                                     .retention_s = request->retention_s}};
    return act_actor_keep(op, act, request->by) &&
           op_keep(op, request->avatar, &act->settings.avatar) &&
           op_keep(op, request->fields, &act->settings.fields) &&
           op_keep(op, request->title, &act->settings.title) && act_subjects_keep(op, act, NULL, 0);
}

void request_conversation_set(struct core *core, const struct event *event)
{
    const struct message_conversation_set *request = &event->request.message->conversation_set;
    const char *problem = set_problem(request);
    if (problem != NULL) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, 0);
    if (op == NULL) {
        return;
    }
    if (!set_keep(op, request)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    act_call_keep(core, op->act, event);
    op->act->needs_verdict = backend_check_applies(core, event, CHECK_CONVERSATION);
    act_begin(core, op);
}
