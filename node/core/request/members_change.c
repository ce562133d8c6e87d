/*
 * MEMBERS_CHANGE: members come, go, or have another role, as one act (coordinator/act.h).
 */
#include "base/assert.h"
#include "base/name.h"
#include "node/core/coordinator/members/act.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

static bool is_ban(const struct message_members_change *request)
{
    return request->kind == BAN_SET || request->kind == BAN_LIFT;
}

static bool role_fits(const struct message_members_change *request)
{
    bool is_role = request->role >= MEMBER_PLAIN && request->role <= MEMBER_OWNER;
    return is_role || (request->role == 0 && request->kind != ACT_ROLE);
}

static const char *change_problem(const struct message_members_change *request)
{
    if ((request->kind < ACT_ADD || request->kind > ACT_ROLE) && !is_ban(request)) {
        return "the change must be 1 (add), 2 (remove), 3 (set role), 5 (ban) or 6 (unban)";
    }
    if (!role_fits(request)) {
        return "the role must be 1 (member), 2 (admin) or 3 (owner)";
    }
    if (request->member_count == 0 || request->member_count > ACT_SUBJECTS_MAX) {
        return "a request must have 1 to 997 members";
    }
    if (request->by.size > 0 && name_problem(request->by) != NULL) {
        return "the acting user's name " NAME_RULE;
    }
    if (!request_names_members(request->members, request->member_count)) {
        return "a member's name " NAME_RULE;
    }
    return NULL;
}

/* Waits for reads, so its names move into the operation's arena. */
static bool change_keep(struct op *op, const struct message_members_change *request)
{
    COLUMBA_ASSERT(request->member_count > 0 && request->member_count <= ACT_SUBJECTS_MAX);
    COLUMBA_ASSERT(request->kind >= ACT_ADD && request->kind <= BAN_LIFT && role_fits(request));
    struct act *act = op->act = op_allocate(op, sizeof(*act));
    if (act == NULL) {
        return false;
    }
    *act = (struct act){.conversation = request->conversation,
                        .kind = (uint8_t)request->kind,
                        .role = request->role == 0 ? MEMBER_PLAIN : (uint8_t)request->role};
    if (is_ban(request)) {
        act->kind = ACT_REMOVE;
        act->ban = (uint8_t)request->kind;
    }
    act->owner = id_of_name_beside(&act->conversation, ID_USER, request->members[0].name);
    return act_actor_keep(op, act, request->by) &&
           act_subjects_keep(op, act, request->members, request->member_count);
}

void request_members_change(struct core *core, const struct event *event)
{
    const struct message_members_change *request = &event->request.message->members_change;
    const char *problem = change_problem(request);
    if (problem != NULL) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, 0);
    if (op == NULL) {
        return;
    }
    if (!change_keep(op, request)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    act_call_keep(core, op->act, event);
    op->act->is_users_own = !id_is_zero(&event->request.user);
    act_begin(core, op);
}
