#include "node/core/coordinator/sync/disconnect.h"

#include "base/assert.h"
#include "node/core/coordinator/sync/sync.h"
#include "node/core/state.h"

/* When a gateway fails, the writes for its devices must leave room for other requests. */
#define WRITES_PER_ROUND 32U
#define ROUND_MS 10U

/* A request that closes the session writes the row itself, and a lapsed session has done so. */
static bool is_ended_otherwise(struct core *core, const struct session *session)
{
    const struct op *op = op_find_running(core, session->asking);
    if (op != NULL) {
        const struct sync *sync = op->request;
        return sync->is_last;
    }
    return session->connection == 0 && core->now_ms - session->at_ms >= SESSION_LAPSE_MS;
}

static void session_disconnect(struct core *core, struct session *session)
{
    sync_abandon(session);
    session->asked_on = 0;
    session_unpark(core, session, ERR_DISCONNECTED);
    session_rest(core, session, &core->sessions.disconnected);
}

void disconnect_note(struct core *core, uint64_t connection, const struct id *user)
{
    COLUMBA_ASSERT(connection != 0);
    struct session *session = NULL;
    while ((session = session_of_user(&core->sessions, user, session)) != NULL) {
        if (session->asked_on == connection && !is_ended_otherwise(core, session)) {
            session_disconnect(core, session);
        }
    }
}

static struct session *oldest_of(const struct sessions *sessions)
{
    const struct list *order = &sessions->disconnected;
    return list_is_empty(order) ? NULL : container_of(order->next, struct session, in_order);
}

uint64_t disconnect_next_due_ms(const struct core *core)
{
    const struct session *oldest = oldest_of(&core->sessions);
    if (oldest == NULL) {
        return UINT64_MAX;
    }
    const uint64_t due_ms = oldest->at_ms + DISCONNECT_GRACE_MS;
    return due_ms > core->sessions.next_round_ms ? due_ms : core->sessions.next_round_ms;
}

void disconnect_tick(struct core *core)
{
    for (unsigned count = 0; disconnect_next_due_ms(core) <= core->now_ms; count++) {
        if (count == WRITES_PER_ROUND) {
            core->sessions.next_round_ms = core->now_ms + ROUND_MS;
            return;
        }
        struct session *session = oldest_of(&core->sessions);
        list_remove(&session->in_order);
        list_append(&core->sessions.lapsed, &session->in_order);
        sync_lapse_store(core, session, DEVICE_HAS_GONE);
    }
}
