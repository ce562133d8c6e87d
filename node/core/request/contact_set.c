/*
 * CONTACT_SET: what a user takes from another one, or from strangers (coordinator/contact.h).
 *
 *   row read -> written, by call_order.h -> the other's row in their direct conversation written
 *   -> the same in named ones (named_direct.h) -> that conversation, if there is one, gets a new
 * version -> answered
 *
 * So a send meets a block among the members, which it needs anyway. The member's row is written
 * where there is no conversation, too: one may be in the making. What fails half way has an unknown
 * outcome, and is completed by repeating it.
 */
#include "base/assert.h"
#include "base/name.h"
#include "node/core/coordinator/call_order.h"
#include "node/core/coordinator/members/act.h"
#include "node/core/coordinator/members/contact.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/named_direct.h"
#include "node/core/coordinator/write.h"
#include "node/core/machine/answer.h"
#include "node/core/request/begin.h"
#include "node/core/request/fragment.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "proto/pair.h"

struct contact_set {
    struct id user;
    struct id other;         /* for strangers the user's */
    struct slice name;       /* the other's; empty: strangers */
    uint8_t rule;            /* enum contact_rule */
    uint64_t stamp;          /* of both rows: of two that race, the same one wins in each */
    struct slice member_row; /* packed */
    bool may_change_block;   /* also by an earlier attempt, which failed half way */
    struct call_time call;
    struct act act; /* on their direct conversation */
};

static void row_write(struct core *core, struct op *op, struct partition partition,
                      struct slice packed, op_next *done)
{
    struct message_write write = {.packed = packed};
    if (packed.size == 0) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    write_start(core, op, &partition, &write, level_for_writing(core, op, &partition.id), done);
}

static void member_written(struct core *core, struct op *op)
{
    struct contact_set *set = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    COLUMBA_ASSERT(set->name.size > 0 &&
                   set->act.only_confirms); /* strangers have no conversation */
    op->act = &set->act;
    act_begin(core, op);
}

static void pair_written(struct core *core, struct op *op)
{
    const struct contact_set *set = op->request;
    if (op->status.error != COLUMBA_OK || !set->may_change_block) {
        member_written(core, op);
        return;
    }
    const struct named_direct_block block = {.user = set->user,
                                             .other = set->other,
                                             .pair = set->act.conversation,
                                             .packed = set->member_row,
                                             .unblocks = set->rule != CONTACT_BLOCKED};
    named_direct_block(core, op, &block, member_written);
}

static void contact_written(struct core *core, struct op *op)
{
    struct contact_set *set = op->request;
    if (op->status.error != COLUMBA_OK || set->name.size == 0) {
        op_finish(core, op);
        return;
    }
    COLUMBA_ASSERT(set->stamp != 0); /* both rows have the same */
    op->may_be_applied = true;
    const uint8_t is_blocked = set->rule == CONTACT_BLOCKED;
    const struct cell cell = {.column = COLUMN_MEMBER_BLOCKED,
                              .timestamp = set->stamp,
                              .value = slice_of(&is_blocked, 1)};
    /* Without memory it stays empty, which row_write reports. */
    (void)op_keep(op, fragment_small(core, TABLE_MEMBER, &set->other, &cell, 1), &set->member_row);
    row_write(core, op, partition_conversation(&core->cluster, &set->act.conversation),
              set->member_row, pair_written);
}

static void contact_known(struct core *core, struct op *op)
{
    struct contact_set *set = op->request;
    if (op->status.error != COLUMBA_OK) {
        op_finish(core, op);
        return;
    }
    if (contact_found_erasure(op, &set->user) || contact_found(op, &set->other).is_erased) {
        op_refuse(core, op, ERR_NOT_ALLOWED, "this user was erased: use a new name");
        return;
    }
    set->may_change_block =
        set->rule == CONTACT_BLOCKED || contact_found(op, &set->other).stamp != 0;
    struct cell cells[] = {
        {.column = COLUMN_CONTACT_NAME, .value = set->name},
        {.column = COLUMN_CONTACT_RULE, .value = slice_of(&set->rule, 1)},
    };
    const struct slice stored = contact_found(op, &set->other).row;
    if (!call_order_stamp_cells(core, op, &set->call, stored, &cells[1], 1)) {
        op_finish(core, op);
        return;
    }
    set->stamp = cells[1].timestamp;
    cells[0].timestamp = set->stamp;
    row_write(core, op, partition_user(&core->cluster, &set->user),
              fragment_small(core, TABLE_CONTACT, &set->other, cells, 2), contact_written);
}

static const char *set_problem(const struct message_contact_set *request)
{
    if (name_problem(request->user) != NULL ||
        (request->other.size > 0 && name_problem(request->other) != NULL)) {
        return "a user's name " NAME_RULE;
    }
    if (slice_equal(request->user, request->other)) {
        return "a user cannot be their own contact: name another user";
    }
    return request->rule > CONTACT_BLOCKED
               ? "the rule must be 0 (unset), 1 (allowed), 2 (asks) or 3 (blocked)"
               : NULL;
}

/* False: no memory. */
static bool set_keep(struct op *op, const struct message_contact_set *request,
                     const struct id *user)
{
    struct contact_set *set = op->request;
    COLUMBA_ASSERT(request->rule <= CONTACT_BLOCKED); /* set_problem: it fits a byte */
    *set = (struct contact_set){.user = *user, .other = *user, .rule = (uint8_t)request->rule};
    if (request->other.size > 0) {
        COLUMBA_ASSERT(!slice_equal(request->user, request->other)); /* set_problem */
        uint8_t buffer[NAME_MAX_BYTES];
        struct slice pair = slice_of(buffer, pair_name(request->user, request->other, buffer));
        set->other = id_of_name_beside(user, ID_USER, request->other);
        set->act = (struct act){.conversation = id_of_name_beside(user, ID_CONVERSATION, pair),
                                .kind = ACT_SET,
                                .only_confirms = true};
    }
    return op_keep(op, request->other, &set->name);
}

void request_contact_set(struct core *core, const struct event *event)
{
    const struct message_contact_set *request = &event->request.message->contact_set;
    const char *problem = set_problem(request);
    if (problem != NULL) {
        request_reject(core, event, ERR_INVALID, problem);
        return;
    }
    struct id user = id_of_name(ID_USER, request->user);
    id_keyspace_set(&user, event->request.keyspace);
    if (!request_within_quota(core, event, &user, request->other.size)) {
        return;
    }
    struct op *op = request_begin(core, event, request->consistency, sizeof(struct contact_set));
    if (op == NULL) {
        return;
    }
    if (!set_keep(op, request, &user)) {
        op_refuse(core, op, ERR_NO_MEMORY, NULL);
        return;
    }
    struct contact_set *set = op->request;
    set->call = call_time_of(core, event);
    contact_read(core, op, &user, &set->other, level_for_loading(core, op, &user), contact_known);
}
