/*
 * TYPING: a member is writing. Answered when it is known to be a member; the signal to the others
 * is on its way then, and may be lost.
 *
 * No replica sees the signal, so none can reject one that was admitted by outdated members. The
 * conversation's version is therefore read first, at the keyspace's level.
 */
#include "base/assert.h"
#include "base/name.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/coordinator/members/fanout.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

struct typing {
    struct id conversation;
    struct id user;
    struct slice name;
    struct id addressee; /* zero: all members */
};

static struct fanout_order order_of(const struct op *op)
{
    const struct typing *typing = op->request;
    struct id addressee = typing->addressee;
    id_keyspace_set(&addressee, 0); /* as clients know it */
    return (struct fanout_order){.kind = HAPPENED_TYPING,
                                 .conversation = typing->conversation,
                                 .message = addressee,
                                 .sender = typing->user,
                                 .from = typing->name,
                                 .membership_version = op->admission->membership_version};
}

static void addressee_loaded(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK || op->load->count == 0) {
        op_end(core, op);
        return;
    }
    struct fanout_order order = order_of(op);
    order.users = op->load->users;
    order.user_count = op->load->count;
    fanout_begin(core, op, &order, NULL);
}

static void typing_admitted(struct core *core, struct op *op)
{
    const struct typing *typing = op->request;
    COLUMBA_ASSERT(typing->name.size > 0 && typing->name.size <= NAME_MAX_BYTES);
    enum columba_error error = op->status.error;
    op_reply_status(core, op);
    if (error == COLUMBA_OK && !id_is_zero(&typing->addressee)) {
        const struct members_choice choice = {.among = slice_of(typing->addressee.bytes, ID_BYTES)};
        members_choose(core, op, &typing->conversation, &choice, addressee_loaded);
        return;
    }
    if (error != COLUMBA_OK || op->admission->is_channel || op->admission->has_blocked) {
        op_end(core, op);
        return;
    }
    const struct fanout_order order = order_of(op);
    fanout_begin(core, op, &order, NULL);
}

static void members_known(struct core *core, struct op *op)
{
    const struct typing *typing = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    admission_begin(core, op, &typing->conversation, &typing->user, ADMIT_SPEAKING,
                    typing_admitted);
}

static void members_reload(struct core *core, struct op *op)
{
    const struct typing *typing = op->request;
    members_cache_drop(&core->members, &typing->conversation);
    members_load(core, op, &typing->conversation, level_reads(core, &typing->conversation),
                 members_known);
}

static void version_read(struct core *core, struct op *op)
{
    const struct typing *typing = op->request;
    const struct members *cached = members_cache_get(&core->members, &typing->conversation);
    if (op->status.error != COLUMBA_OK ||
        (cached != NULL && cached->version >= op->load->version && !op->load->is_erased)) {
        members_known(core, op);
    } else {
        members_reload(core, op);
    }
}

void request_typing(struct core *core, const struct event *event)
{
    const struct message_typing *request = &event->request.message->typing;
    const char *problem = request->from.size > NAME_MAX_BYTES ? "the user's name is too long"
                                                              : name_problem(request->from);
    if (problem != NULL) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    struct op *op = request_begin(core, event, 0, sizeof(struct typing));
    if (op == NULL) {
        return;
    }
    struct typing *typing = op->request;
    typing->conversation = request->conversation;
    typing->user = id_of_name_beside(&typing->conversation, ID_USER, request->from);
    typing->addressee = request->to.size == 0
                            ? (struct id){{0}}
                            : id_of_name_beside(&typing->conversation, ID_USER, request->to);
    if (!op_keep(op, request->from, &typing->name)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    if (members_cache_get(&core->members, &typing->conversation) == NULL) {
        members_reload(core, op);
    } else {
        members_load_none(core, op, &typing->conversation, level_reads(core, &typing->conversation),
                          version_read);
    }
}
