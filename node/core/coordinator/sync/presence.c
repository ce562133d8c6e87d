#include "node/core/coordinator/sync/presence.h"

#include "base/assert.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"

static bool is_recent(const struct core *core, uint64_t seen_ms)
{
    return core->unix_ms < seen_ms + DEVICE_AWAY_MS;
}

static bool row_is_stale(const struct core *core, const struct device_row *row)
{
    return row->is_there && !row->has_lapsed && core->unix_ms >= row->seen_ms + SESSION_SEEN_MS &&
           is_recent(core, row->seen_ms + SESSION_REFRESH_MS);
}

struct message_device *presence_add(const struct core *core, struct presence *presence,
                                    const struct device_row *row)
{
    COLUMBA_ASSERT(presence->count < PAGE_MAX_ROWS);
    if (row_is_stale(core, row)) {
        presence->is_stale[presence->count] = true;
        presence->stale_count++;
    }
    struct message_device *device = &presence->devices[presence->count++];
    *device = (struct message_device){.device = row->device,
                                      .seen_ms = row->seen_ms,
                                      .is_online = row->is_there && is_recent(core, row->seen_ms)};
    return device;
}

static void refresh_end(struct core *core, struct op *op)
{
    struct presence *presence = op->request;
    op_deadline_clear(op);
    op_phase_next(op);
    for (uint32_t i = 0; i < presence->count; i++) {
        if (presence->is_stale[i] && (presence->is_uncertain || presence->awaited > 0)) {
            presence->devices[i].is_online = true;
        }
    }
    presence->done(core, op);
}

static void session_merge(const struct core *core, struct presence *presence,
                          const struct message_device *session)
{
    for (uint32_t i = 0; i < presence->count; i++) {
        struct message_device *device = &presence->devices[i];
        if (!presence->is_stale[i] || !id_equal(&device->device, &session->device)) {
            continue;
        }
        device->seen_ms = session->seen_ms > device->seen_ms ? session->seen_ms : device->seen_ms;
        device->is_online = is_recent(core, device->seen_ms);
        presence->is_stale[i] = false;
        presence->stale_count--;
    }
}

static void replica_answered(struct core *core, struct op *op, uint16_t node,
                             const struct message *message)
{
    (void)node;
    struct presence *presence = op->request;
    const bool is_valid = message->type == MESSAGE_LAST_SEEN;
    COLUMBA_ASSERT(presence->awaited > 0);
    presence->awaited--;
    if (!is_valid || message->last_seen.uptime_ms < DEVICE_AWAY_MS) {
        presence->is_uncertain = true;
    }
    for (uint32_t i = 0; is_valid && i < message->last_seen.row_count; i++) {
        session_merge(core, presence, &message->last_seen.rows[i]);
    }
    if (presence->awaited == 0 || presence->stale_count == 0) {
        refresh_end(core, op);
    }
}

void presence_refresh(struct core *core, struct op *op, const struct id *user, op_next *done)
{
    struct presence *presence = op->request;
    if (presence->stale_count == 0) {
        done(core, op);
        return;
    }
    const struct partition partition = partition_user(&core->cluster, user);
    struct message *message = effects_message(&core->effects, MESSAGE_LAST_SEEN);
    if (message != NULL) {
        message->last_seen.user = *user;
    }
    presence->done = done;
    op_phase_next(op);
    op->answered = replica_answered;
    op_deadline_set(core, op, DEADLINE_SILENCE, refresh_end);
    for (unsigned i = 0; i < partition.replicas->count; i++) {
        const uint16_t node = partition_node(&core->cluster, &partition, i);
        if (cluster_is_alive(&core->cluster, node)) {
            presence->awaited++;
            mail_ask(core, node, op_reference(op), message);
        } else if (core->now_ms - core->cluster.peers[node].down_ms < DEVICE_AWAY_MS) {
            presence->is_uncertain = true;
        }
    }
}
