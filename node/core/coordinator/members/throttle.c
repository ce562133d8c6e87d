#include "node/core/coordinator/members/throttle.h"

#include <xxhash.h>

#include "node/core/coordinator/members/act.h"
#include "node/core/coordinator/members/admission.h"
#include "node/core/machine/answer.h"
#include "node/core/state.h"
#include "proto/sharing.h"

static const char *const refusals[QUOTA_KINDS] = {
    [QUOTA_CONVERSATION] =
        "too many messages to this conversation (limits.conversation_sends_per_s)",
    [QUOTA_MEMBER] =
        "too many messages from this user to one conversation (limits.member_sends_per_min)",
    [QUOTA_CREATED] =
        "this user has created too many conversations in an hour (limits.user_conversations_per_h)",
    [QUOTA_INVITED] =
        "this user has added too many members in an hour (limits.user_invitations_per_h)",
    [QUOTA_CLAIMED] =
        "this user has claimed too many key packages in an hour (limits.user_claims_per_h)",
    [QUOTA_CLAIMED_FROM] =
        "this user has claimed too many of one device's key packages (" SHARING_PAIR_LIMIT ")",
    [QUOTA_REPORTED] =
        "this user has filed too many reports in an hour (limits.user_reports_per_h)",
};

static bool costs_take(struct core *core, struct op *op, const struct quota_cost *costs,
                       unsigned count)
{
    enum quota_of lacking = costs[0].of;
    uint32_t wait_ms = quota_take_all(&core->quota, costs, count, core->now_ms, &lacking);
    if (wait_ms == QUOTA_NEVER) {
        op_refuse(core, op, ERR_TOO_LARGE, refusals[lacking]);
    } else if (wait_ms > 0) {
        core->counters.rate_limited++;
        op->status = (struct message_status){.error = ERR_RATE_LIMITED,
                                             .text = slice_of_text(refusals[lacking]),
                                             .retry_after_ms = wait_ms};
        op_finish(core, op);
    }
    return wait_ms == 0;
}

/* Users choose the names of conversations: they must not be able to choose whose entry they meet.
 */
static uint64_t key_of(const struct id *id, uint64_t seed)
{
    return XXH3_64bits_withSeed(id->bytes, ID_BYTES, seed);
}

bool throttle_lets_send(struct core *core, struct op *op)
{
    uint64_t conversation = key_of(&op->admission->conversation, core->config.seed);
    const struct quota_cost costs[] = {
        {QUOTA_CONVERSATION, conversation, 1},
        {QUOTA_MEMBER, key_of(&op->admission->user, conversation), 1}};
    return costs_take(core, op, costs, 2);
}

static bool act_is_counted(const struct core *core, const struct act *act, enum quota_of of)
{
    return act->is_users_own || (core->config.quotas_sparing_backends & (1U << of)) == 0;
}

bool throttle_lets_invite(struct core *core, struct op *op, const struct id *user, uint32_t created,
                          uint32_t invited)
{
    uint64_t who = key_of(user, core->config.seed);
    const struct quota_cost costs[] = {
        {QUOTA_CREATED, who, act_is_counted(core, op->act, QUOTA_CREATED) ? created : 0},
        {QUOTA_INVITED, who, act_is_counted(core, op->act, QUOTA_INVITED) ? invited : 0}};
    return costs_take(core, op, costs, 2);
}

/* A claimant learns the revision from an attempt at revision 0, which can succeed only once for a
 * device. Counting it would halve what honest users get. */
bool throttle_lets_claim(struct core *core, struct op *op, const struct id *user,
                         const struct message_register_change *claim)
{
    const uint64_t who = key_of(user, core->config.seed);
    const struct quota_cost costs[] = {
        {QUOTA_CLAIMED, who, 1},
        {QUOTA_CLAIMED_FROM, key_of(&claim->id, who), claim->revision != 0 ? 1 : 0}};
    return costs_take(core, op, costs, 2);
}

bool throttle_lets_report(struct core *core, struct op *op, const struct id *user)
{
    const struct quota_cost cost = {QUOTA_REPORTED, key_of(user, core->config.seed), 1};
    return costs_take(core, op, &cost, 1);
}
