#include "node/core/coordinator/sync/cut_off.h"

#include "base/assert.h"
#include "node/core/coordinator/sync/position.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"

/* The responses of one step must fit its effects. */
#define REJECTIONS_PER_TICK 4096U

static bool is_unheard(const struct core *core, uint16_t node)
{
    return !cluster_is_alive(&core->cluster, node) || activity_is_silent(core, node);
}

bool cut_off_check(const struct core *core, const struct session *session,
                   struct message_status *out_status)
{
    const struct partition user = partition_user(&core->cluster, &session->user);
    uint16_t unheard = 0;
    for (unsigned i = 0; i < user.replicas->count; i++) {
        if (is_unheard(core, partition_node(&core->cluster, &user, i))) {
            unheard |= (uint16_t)(1U << i);
        }
    }
    if (unheard == 0 || !position_are_quorum(&core->cluster, &session->log, unheard)) {
        return false;
    }
    *out_status = (struct message_status){
        .error = ERR_UNAVAILABLE,
        .needed = position_quorum(&core->cluster, &session->log),
        .received = (uint32_t)__builtin_popcount(partition_all(&user) & ~unheard)};
    return true;
}

void cut_off_watch(struct core *core, const struct session *session)
{
    const struct partition user = partition_user(&core->cluster, &session->user);
    for (unsigned i = 0; i < user.replicas->count; i++) {
        const uint16_t node = partition_node(&core->cluster, &user, i);
        if (node != core->config.self) {
            activity_subscribe(core, node);
        }
    }
}

/* A session is on a replica, and one other node is no quorum without that replica. The loss of a
 * single node therefore needs no pass over the sessions. */
static bool may_be_cut_off(const struct core *core)
{
    unsigned count = 0;
    for (uint16_t i = 0; i < core->cluster.topology->node_count; i++) {
        count += is_unheard(core, core->cluster.handles[i]) ? 1 : 0;
    }
    return count > 1;
}

static void poll_reject(struct core *core, struct session *session,
                        const struct message_status *status)
{
    COLUMBA_ASSERT(session->connection != 0 && session->asking == 0);
    core_reply_status(core, session->connection, session->request_id, status);
    session->connection = 0;
    session_rest(core, session, &core->sessions.idle);
}

void cut_off_tick(struct core *core)
{
    const bool is_due = core->activity.has_lost_peer && may_be_cut_off(core);
    core->activity.has_lost_peer = false;
    if (!is_due) {
        return;
    }
    unsigned rejections = 0;
    list_for_each_safe(at, &core->sessions.parked)
    {
        struct session *session = container_of(at, struct session, in_order);
        struct message_status status;
        if (rejections == REJECTIONS_PER_TICK) {
            core->activity.has_lost_peer = true;
            return;
        }
        if (cut_off_check(core, session, &status)) {
            poll_reject(core, session, &status);
            rejections++;
        }
    }
}
