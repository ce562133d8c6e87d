#include "node/core/request/import_members.h"

#include "base/assert.h"
#include "node/core/coordinator/members/act.h"
#include "node/core/machine/answer.h"
#include "node/core/state.h"
#include "node/core/task/cleanup/erasure_mark.h"
#include "proto/change.h"
#include "proto/pair.h"

static bool is_placeholder(struct slice conversation, struct slice user)
{
    return pair_is_named(conversation) && slice_equal(user, slice_of_text(ERASED_SENDER));
}

bool import_members_lack_peer(const struct message_conversation_create *request)
{
    const uint32_t count = request->member_count;
    if (request->created_at_ms == 0 || request->by.size > 0 || count == 0 || count > 2 ||
        !is_placeholder(request->name, request->members[count - 1].name)) {
        return false;
    }
    const bool is_hashed = memchr(request->name.data, ',', request->name.size) == NULL;
    return count == 1 || is_hashed || pair_other(request->name, request->members[0].name).size > 0;
}

static void erased_remove(struct act *act, const struct erasure_lookup *lookup)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < act->subject_count; i++) {
        const struct act_subject subject = act->subjects[i];
        if (!erasure_lookup_has(lookup, subject.user) && !is_placeholder(act->name, subject.name)) {
            act->subjects[kept] = subject;
            kept++;
        } else if (pair_is_named(act->name)) {
            act->erased_peer = subject.user;
        }
    }
    act->subject_count = kept;
    if (erasure_lookup_has(lookup, act->owner)) {
        act->owner = kept > 0 ? act->subjects[0].user : (struct id){{0}};
    }
}

static void erasures_find(struct core *core, struct op *op)
{
    struct erasure_lookup *lookup = op->request;
    if (!erasure_lookup_run(core, op, lookup, erasures_find)) {
        return;
    }
    if (erasure_lookup_has(lookup, op->act->conversation)) {
        op_refuse(core, op, ERR_UNKNOWN_CONVERSATION,
                  "the conversation was erased, and its name cannot be used again");
        return;
    }
    erased_remove(op->act, lookup);
    if (!id_is_zero(&op->act->erased_peer) && core->format >= LITERAL_NAMES_SINCE &&
        !pair_hides_users(op->act->name)) {
        char name[ID_LITERAL_BYTES + 1];
        if (!op_keep(op, id_literal_name(op->act->conversation, name), &op->act->name)) {
            op_refuse(core, op, ERR_NO_MEMORY, NULL);
            return;
        }
    }
    act_begin(core, op);
}

void import_members_begin(struct core *core, struct op *op)
{
    const struct act *act = op->act;
    COLUMBA_ASSERT(act->creates && act->by.size == 0);
    struct erasure_lookup *lookup = op_allocate(op, sizeof(*lookup));
    if (lookup == NULL || !erasure_lookup_init(op, lookup, id_keyspace(&act->conversation),
                                               (size_t)act->subject_count + 1)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    erasure_lookup_add(lookup, act->conversation, ERASE_CONVERSATION);
    for (uint32_t i = 0; i < act->subject_count; i++) {
        erasure_lookup_add(lookup, act->subjects[i].user, ERASE_USER);
    }
    op->request = lookup;
    erasures_find(core, op);
}
