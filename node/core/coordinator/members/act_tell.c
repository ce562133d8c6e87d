#include "node/core/coordinator/members/act_tell.h"

#include "base/assert.h"
#include "node/core/coordinator/members/channel_leave.h"
#include "node/core/coordinator/members/deletion.h"
#include "node/core/coordinator/levels.h"
#include "node/core/coordinator/members/members.h"
#include "node/core/state.h"

struct telling {
    struct fanout_order order;
    fanout_done *at_end;
    bool is_erasure;
    struct channel_leave leave;
};

static void telling_fail(struct core *core, struct op *op, fanout_done *at_end)
{
    core->counters.fanouts_failed++;
    if (at_end != NULL) {
        at_end(core, op, false);
    }
    op_end(core, op); /* it stays in the outboxes */
}

/* Two ascending lists as one, each user once. */
static uint32_t users_unite(const struct id *a, uint32_t a_count, const struct id *b,
                            uint32_t b_count, struct id *out)
{
    COLUMBA_ASSERT(a_count < 2 || id_compare(&a[0], &a[a_count - 1]) < 0); /* members_load */
    uint32_t i = 0, j = 0, count = 0;
    while (i < a_count || j < b_count) {
        int order = i == a_count ? 1 : j == b_count ? -1 : id_compare(&a[i], &b[j]);
        out[count++] = order <= 0 ? a[i] : b[j];
        i += order <= 0 ? 1 : 0;
        j += order >= 0 ? 1 : 0;
    }
    return count;
}

static void telling_fan_out(struct core *core, struct op *op)
{
    struct telling *telling = op->request;
    const struct members_load *load = op->load;
    struct fanout_order *order = &telling->order;
    COLUMBA_ASSERT(order->users == NULL && op->connection == 0);
    if (op->status.error != COLUMBA_OK) {
        telling_fail(core, op, telling->at_end);
        return;
    }
    const struct id *members = load->users;
    uint32_t member_count = load->count;
    if (load->is_channel) {
        members = &order->conversation; /* its log */
        member_count = order->subject_count == 0 || telling->is_erasure ? 1 : 0;
    }
    order->is_channel = load->is_channel;
    order->newest_act = load->version;
    struct id *users =
        arena_allocate_array(&op->arena, member_count + order->subject_count + 1, sizeof(*users));
    if (users == NULL) {
        telling_fail(core, op, telling->at_end);
        return;
    }
    order->users = users;
    order->user_count =
        users_unite(members, member_count, order->subjects, order->subject_count, users);
    COLUMBA_ASSERT(order->kind == HAPPENED_ACT && order->membership_version == 0);
    (telling->is_erasure ? deletion_tell_erasure : fanout_begin)(core, op, order, telling->at_end);
}

static void telling_members_loaded(struct core *core, struct op *op)
{
    struct telling *telling = op->request;
    const struct members_load *load = op->load;
    const struct fanout_order *order = &telling->order;
    if (op->status.error != COLUMBA_OK || !load->found) {
        telling_fail(core, op, telling->at_end);
    } else if (load->is_channel && order->subject_kind == HAPPENED_LEFT) {
        telling->leave = (struct channel_leave){.channel = order->conversation,
                                                .version = act_version_of_id(&order->message),
                                                .users = order->subjects,
                                                .user_count = order->subject_count};
        channel_leave(core, op, &telling->leave, telling_fan_out);
    } else {
        telling_fan_out(core, op);
    }
}

static uint8_t subject_kind_of(const struct act_record *record)
{
    switch ((enum act_kind)record->kind) {
    case ACT_ADD:
        return HAPPENED_JOINED;
    case ACT_REMOVE:
        return HAPPENED_LEFT;
    case ACT_ROLE:
    case ACT_SET:
        break;
    }
    return HAPPENED_ACT;
}

void act_tell(struct core *core, struct op *op, const struct id *conversation, uint64_t version,
              const struct act_record *record, fanout_done *at_end)
{
    struct telling *telling = op_allocate(op, sizeof(*telling));
    struct slice subjects;
    if (telling == NULL ||
        !op_keep(op, slice_of(record->users, record->user_count * sizeof(struct id)), &subjects)) {
        telling_fail(core, op, at_end);
        return;
    }
    telling->at_end = at_end;
    telling->is_erasure = (record->flags & ACT_ERASES) != 0;
    telling->order = (struct fanout_order){
        .kind = HAPPENED_ACT,
        .conversation = *conversation,
        .message = act_id_of_version(version),
        .sender = record->by.size > 0 ? id_of_name_beside(conversation, ID_USER, record->by)
                                      : (struct id){{0}},
        .subjects = (const struct id *)(const void *)subjects.data,
        .subject_count = record->kind == ACT_SET ? 0 : record->user_count,
        .subject_kind = subject_kind_of(record)};
    op->request = telling;
    /* Read at the keyspace's level: whoever is told finds a quorum that has the act. */
    members_load(core, op, conversation, level_reads(core, conversation), telling_members_loaded);
}
