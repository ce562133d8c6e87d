/*
 * SYNC: what a device has not got yet, now or as soon as there is something. The device says what
 * it has; nothing moves its positions but that.
 */
#include "node/core/coordinator/sync/position.h"
#include "node/core/coordinator/sync/sync.h"
#include "node/core/machine/partition.h"
#include "node/core/request/begin.h"
#include "node/core/request/table.h"
#include "node/core/state.h"

/* Taken at its word, it would wait in silence for a place that the log may never reach. */
static bool is_ahead_of_log(const struct core *core, const struct message_sync *request)
{
    const struct id *self = cluster_host_id(&core->cluster, core->config.self);
    const struct session_position told = position_told(request, &(struct id){{0}}, self);
    return told.incarnation == core->config.log_incarnation &&
           told.sequence > core->user_log.sequence;
}

static const char *sync_problem(const struct core *core, const struct message_sync *request)
{
    struct partition user = partition_user(&core->cluster, &request->user);
    if (request->session == 0 || id_is_zero(&request->device)) {
        return "a session needs a device and a number";
    }
    /* It is stored, and shown to the user, who unlinks the device by it. */
    if (!request_is_named(ID_DEVICE, &request->device, request->name)) {
        return "the device's name does not match its id";
    }
    if (request->limit > SYNC_EVENTS_MAX) {
        return "too many events were requested at once";
    }
    if (request->is_last && !request->has_cursor) {
        return "closing a session needs the device's positions";
    }
    if (!partition_is_here(&core->cluster, &user)) {
        return "";
    }
    return is_ahead_of_log(core, request)
               ? "the cursor is ahead of all delivered events: open the session without a cursor"
               : NULL;
}

/* A client's clock can be set back, so a poll that only seems older gets an error that is retried,
 * and only while the other one is open. One connection keeps its order by itself. */
static bool is_late_copy(const struct session *session, const struct event *event)
{
    const bool has_poll = session->asking != 0 || session->connection != 0;
    return has_poll && session->number == event->request.message->sync.session &&
           session->asked_on != 0 && session->asked_on != event->request.connection &&
           event->clock != 0 && event->clock < session->asked_at;
}

void request_sync(struct core *core, const struct event *event)
{
    struct message_sync request = event->request.message->sync;
    const char *problem = sync_problem(core, &request);
    if (problem != NULL) {
        request_reject(core, event, *problem == '\0' ? ERR_NOT_A_REPLICA : ERR_INVALID,
                       *problem == '\0' ? NULL : problem);
        return;
    }
    /* One from the future could not be displaced. */
    if (request.session >> SESSION_MS_SHIFT > core->unix_ms + CLOCK_AHEAD_MAX_MS) {
        request_reject(core, event, ERR_CLOCK_AHEAD, NULL);
        return;
    }
    const struct session *now = session_find(&core->sessions, &request.user, &request.device);
    if (now != NULL && now->number > request.session) {
        request_reject(core, event, ERR_DISPLACED, NULL);
        return;
    }
    if (now != NULL && is_late_copy(now, event)) {
        request_reject(core, event, ERR_OVERLOADED, "a later poll of this session is open");
        return;
    }
    request.limit = request.limit == 0 ? SYNC_EVENTS_MAX : request.limit;
    struct op *op = request_begin(core, event, 0, sizeof(struct sync));
    if (op != NULL) {
        sync_begin(core, op, &request, event->clock);
    }
}
