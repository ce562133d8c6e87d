#include "node/core/coordinator/sync/sync.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/coordinator/peer_answer.h"
#include "node/core/coordinator/sync/cut_off.h"
#include "node/core/coordinator/sync/first_load.h"
#include "node/core/coordinator/sync/session_logs.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/peer_status.h"
#include "node/core/machine/mail.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/session/signal.h"
#include "node/core/state.h"
#include "node/core/trace_steps.h"

/* Trimming gives a device up when its row is a quarter of log_retention overdue. A device that
 * listens must stay far from that. */
#define REFRESHES_PER_RETENTION 32u

static void sync_next(struct core *core, struct op *op);

static uint16_t bit_of(unsigned position)
{
    return (uint16_t)(1u << position);
}

static void log_begin(struct sync *sync, struct session *session, struct session_log *log)
{
    sync->log = log;
    sync->is_channel = session_log_is_channels(session, log);
    if (sync->is_channel) {
        const struct follow *follow = container_of(log, struct follow, log);
        sync->from = follow->is_in ? follow->from : 0;
        sync->came = follow->is_in ? follow->version : 0;
        sync->until = follow->is_in ? UINT64_MAX : follow->version;
    }
}

static void session_restart(struct session *session)
{
    COLUMBA_ASSERT(session->told == NULL || session->told->session == session);
    session_logs_restart(session);
    session->queue_count = 0;
    session->is_complete = false;
    memset(session->recent, 0, sizeof(session->recent));
}

void sync_abandon(struct session *session)
{
    if (session->asking != 0) {
        session->asking = 0;
        session_restart(session);
    }
}

static void sync_refuse(struct core *core, struct op *op, struct session *session,
                        enum columba_error error)
{
    COLUMBA_ASSERT(error != COLUMBA_OK);
    if (session != NULL) {
        session->asking = 0;
        session_rest(core, session, &core->sessions.idle);
    }
    op->status.error = error;
    op_finish(core, op);
}

/* ---- answers ---- */

/* What the user hears of coming and going says which channels are followed from here on. Without
 * room for another all are looked up again, with the device's next question. */
static void acts_note(struct core *core, struct session *session, const struct sync *sync,
                      uint32_t count)
{
    COLUMBA_ASSERT(count <= sync->item_count);
    for (uint32_t i = 0; i < count; i++) {
        const struct session_event *event = &sync->items[i].event;
        const uint64_t version = bytes_get_u64_be(event->message.bytes);
        const uint64_t from = event->kind == HAPPENED_CHANNEL ? 0 : version;
        bool is_in = event->begins_following;
        /* Of the others that it leaves, it follows none. */
        bool is_left = event->kind == HAPPENED_LEFT &&
                       follow_find(&session->follows, &event->conversation) != NULL;
        if ((is_in || is_left) && !event->is_of_channel &&
            !session_follow(core, session, &event->conversation, version, from, is_in)) {
            session->is_known = false;
        }
    }
}

static void sync_answer(struct core *core, struct op *op, struct session *session, uint32_t count)
{
    COLUMBA_ASSERT(session->asking != 0 && session->connection == 0);
    const struct sync *sync = op->request;
    struct message *message = effects_message(&core->effects, MESSAGE_SYNC_EVENTS);
    uint32_t position_count;
    const struct message_position *positions = session_logs_show(core, session, &position_count);
    struct message_sync_events answer = {.positions = positions,
                                         .position_count = position_count,
                                         .is_complete = session->is_complete,
                                         .has_gap = session->has_gap,
                                         .gap_since_ms = session->gap_since_ms,
                                         .has_unfollowed = session->has_unfollowed};
    uint32_t room = session->limit > count ? session->limit - count : 0;
    room = room < SESSION_SIGNALS_MAX ? room : SESSION_SIGNALS_MAX;
    struct message_sync_event *events = sync_content_show(core, sync, count, room, &answer);
    if (message == NULL || answer.positions == NULL || events == NULL) {
        sync_refuse(core, op, session, ERR_NO_MEMORY);
        return;
    }
    COLUMBA_ASSERT(answer.event_count <= count); /* some are shown to nobody */
    answer.event_count += signals_take(core, session, room, events + answer.event_count);
    for (uint32_t i = 0; i < count; i++) {
        /* What a channel's log passes over may be in the user's, from when it was a group. */
        bool is_told = !sync->items[i].is_hidden;
        if (is_told) {
            session_tells(core, session, &sync->items[i].event);
        }
    }
    message->sync_events = answer;
    acts_note(core, session, sync, count);
    session->has_moved = session->has_moved || (count > 0 && !sync->is_channel);
    core->counters.events_handed_out += count;
    session->asking = 0;
    session_rest(core, session, &core->sessions.idle);
    op_reply(core, op, message);
    op_end(core, op);
}

/* ---- events with their bodies ---- */

/* The device has not got all that was taken for it: the log has the rest. */
static void log_leave_unread(const struct sync *sync)
{
    sync->log->unread |= bit_of(sync->reading);
    sync->log->covered &= (uint16_t)~bit_of(sync->reading);
}

static void items_loaded(struct core *core, struct op *op)
{
    struct sync *sync = op->request;
    struct session *session = sync_session(core, op);
    op_deadline_clear(op);
    op_phase_next(op);
    if (session == NULL) {
        sync_refuse(core, op, NULL, ERR_DISPLACED);
        return;
    }
    struct session_log *log = sync->log;
    COLUMBA_ASSERT(sync->reading < log->position_count);
    struct session_position *position = &log->positions[sync->reading];
    COLUMBA_ASSERT(sync->wanted <= sync->item_count);
    if (sync->is_channel && sync->wanted < sync->item_count) {
        session_follow_reopen(container_of(log, struct follow, log));
    }
    if (op->status.error != COLUMBA_OK) {
        log_leave_unread(sync);
        sync_refuse(core, op, session, op->status.error);
        return;
    }
    log->was_told = true;
    if (sync->is_channel) {
        session->told = container_of(log, struct follow, log);
        memcpy(session->told->before, log->positions,
               log->position_count * sizeof(log->positions[0]));
    }
    if (sync->wanted < sync->item_count) {
        *position = sync->items[sync->wanted].before;
        log_leave_unread(sync);
        session->is_behind = true;
    } else if (sync->after.sequence >= position->sequence ||
               sync->after.incarnation != position->incarnation) {
        *position = sync->after;
    }
    sync_answer(core, op, session, sync->wanted);
}

static bool items_make(struct op *op, uint32_t count)
{
    struct sync *sync = op->request;
    sync->items = op_allocate(op, (count + 1) * sizeof(*sync->items));
    sync->item_count = 0;
    return sync->items != NULL;
}

/* Whose events can be handed out from the queue; NULL: nobody's, or the log is read first,
 * which has them all. */
static struct session_log *queue_log(const struct core *core, struct session *session)
{
    uint8_t ready = session_ready_events(core, session);
    for (uint8_t i = 0; i < ready; i++) {
        struct session_log *log = session_log_of(session, &session->queue[i]);
        if (log != NULL && (log->unread & session_log_own_bit(core, log)) == 0) {
            return log;
        }
    }
    return NULL;
}

/*
 * Where the device is with the events that leave the queue. Of those that are not durable here yet
 * a sequence is taken for it, behind all rows that there are of the log: whatever those hold the
 * device has then, for nothing of its stays in the queue. If this node fails before they are
 * durable they are missing in its log, and the device has them.
 */
static struct session_position queue_position(struct core *core, bool is_ahead)
{
    uint64_t sequence = is_ahead ? ++core->user_log.sequence : core->sessions.durable_sequence;
    return (struct session_position){.incarnation = core->config.log_incarnation,
                                     .sequence = sequence};
}

/* They are told all or not at all. No position lies between two of them, and only by its position
 * does a device show whether an answer has reached it. In the log each has its own. */
static void queue_loaded(struct core *core, struct op *op)
{
    const struct sync *sync = op->request;
    const struct session *session = sync_session(core, op);
    if (session == NULL || op->status.error != COLUMBA_OK ||
        (sync->wanted == sync->item_count && sync->item_count <= session->limit)) {
        items_loaded(core, op);
        return;
    }
    op_deadline_clear(op);
    op_phase_next(op);
    log_leave_unread(sync);
    sync_next(core, op);
}

/* All of the log's events that are ready leave the queue: its position is behind them. */
static void queue_take(struct core *core, struct op *op, struct session *session,
                       struct session_log *log)
{
    struct sync *sync = op->request;
    uint8_t ready = session_ready_events(core, session);
    uint8_t left = 0;
    COLUMBA_ASSERT(ready > 0 && !session->must_store);
    if (!items_make(op, ready)) {
        sync_refuse(core, op, session, ERR_NO_MEMORY);
        return;
    }
    /* What is queued came to this node's own replica. */
    COLUMBA_ASSERT(session_log_own_bit(core, log) != 0);
    log_begin(sync, session, log);
    sync->reading = (uint8_t)__builtin_ctz(session_log_own_bit(core, log));
    sync->after = queue_position(core, session->queue[ready - 1].batch > core->batch.durable);
    for (uint8_t i = 0; i < session->queue_count; i++) {
        const struct session_event *event = &session->queue[i];
        const struct session_log *its = session_log_of(session, event);
        if (its != NULL && (i >= ready || its != log)) {
            session->queue[left++] = *event;
        } else if (its != NULL && !session_has_told(core, session, event)) {
            sync->items[sync->item_count++] = (struct sync_item){.event = *event};
        }
    }
    COLUMBA_ASSERT(sync->item_count <= ready);
    session->queue_count = left;
    sync_content_load(core, op, true, queue_loaded);
}

/* ---- a replica's log ---- */

static void log_failed(struct core *core, struct op *op, enum columba_error error)
{
    struct sync *sync = op->request;
    struct session *session = sync_session(core, op);
    if (session == NULL || error == ERR_DISPLACED) {
        sync_refuse(core, op, session, ERR_DISPLACED);
        return;
    }
    COLUMBA_ASSERT(error != COLUMBA_OK);
    sync->log->unread |= bit_of(sync->reading);
    sync->log->failed |= bit_of(sync->reading);
    sync_next(core, op);
}

static void log_answered(struct core *core, struct op *op, uint16_t node,
                         const struct message *message)
{
    (void)node;
    struct sync *sync = op->request;
    op_deadline_clear(op);
    op_phase_next(op);
    enum columba_error error = peer_log_check(message, &sync->query);
    struct session *session = sync_session(core, op);
    if (error != COLUMBA_OK || session == NULL) {
        log_failed(core, op, error);
        return;
    }
    if (!items_make(op, sync_log_count(&message->log))) {
        sync->log->unread |= bit_of(sync->reading);
        sync_refuse(core, op, session, ERR_NO_MEMORY);
        return;
    }
    bool is_own = bit_of(sync->reading) == session_log_own_bit(core, sync->log);
    sync_log_take(core, sync, session, &message->log);
    if (sync->item_count > 0) {
        /* The device has nearly all of another replica's from this one, which is read first. */
        sync_content_load(core, op, is_own || sync->is_channel, items_loaded);
        return;
    }
    if (message->log.packed.size > 0) {
        session_log_moved(session, sync->log);
    }
    sync->log->positions[sync->reading] = sync->after;
    sync_next(core, op);
}

static void log_timed_out(struct core *core, struct op *op)
{
    op_phase_next(op);
    log_failed(core, op, ERR_TIMEOUT);
}

static void log_is_silent(struct core *core, struct op *op)
{
    struct sync *sync = op->request;
    struct session *session = sync_session(core, op);
    op_phase_next(op);
    if (session != NULL) {
        sync->log->silent |= bit_of(sync->reading);
        sync->log->unread |= bit_of(sync->reading);
    }
    sync_next(core, op);
}

static void log_ask(struct core *core, struct op *op, struct session *session,
                    struct session_log *log, unsigned position)
{
    struct sync *sync = op->request;
    struct partition owner = partition_user(&core->cluster, &log->owner);
    uint16_t node = partition_node(&core->cluster, &owner, position);
    COLUMBA_ASSERT(position < log->position_count && (log->unread & bit_of(position)) != 0);
    log_begin(sync, session, log);
    sync->reading = (uint8_t)position;
    sync->query = sync_log_query(core, sync, session);
    log->unread &= (uint16_t)~bit_of(position);
    if (node == core->config.self) {
        session_queue_forget(session, log);
    }
    struct message *message = effects_message(&core->effects, MESSAGE_LOG_READ);
    if (message != NULL) {
        message->log_read = sync->query;
    }
    op->answered = log_answered;
    bool is_asked_again = (log->silent & bit_of(position)) != 0;
    bool is_needed =
        node == core->config.self &&
        (session->is_complete || !position_are_quorum(&core->cluster, log,
                                                      partition_alive(&core->cluster, &owner) &
                                                          (uint16_t)~bit_of(position)));
    if (is_needed || is_asked_again) {
        op_deadline_set(core, op, DEADLINE_READ, log_timed_out);
    } else {
        op_deadline_set(core, op, DEADLINE_SILENCE, log_is_silent);
    }
    mail_ask(core, node, op_reference(op), message);
}

/* ---- what is next ---- */

static void sync_park(struct core *core, struct op *op, struct session *session)
{
    COLUMBA_ASSERT(op->connection != 0 && session->connection == 0);
    session->asking = 0;
    session->connection = op->connection;
    session->request_id = op->request_id;
    session->is_traced = op_is_traced(op);
    session_rest(core, session, &core->sessions.parked);
    op->connection = 0;
    op_end(core, op);
    signals_wait(core, session);
    cut_off_watch(core, session);
}

static void first_stored(struct core *core, struct op *op)
{
    const struct sync *sync = op->request;
    struct session *session = sync_session(core, op);
    op_phase_next(op);
    if (session == NULL || op->status.error != COLUMBA_OK) {
        sync_refuse(core, op, session, session == NULL ? ERR_DISPLACED : op->status.error);
        return;
    }
    COLUMBA_ASSERT(session->must_store);
    session->must_store = false;
    if (sync->loaded_ms != 0 && !session->has_gap) {
        session_restart(session);
        sync_next(core, op);
        return;
    }
    session->is_complete = true;
    sync_answer(core, op, session, 0);
}

static void first_load_found(struct core *core, struct op *op)
{
    const struct sync *sync = op->request;
    struct session *session = sync_session(core, op);
    op_phase_next(op);
    if (session == NULL || op->status.error != COLUMBA_OK) {
        sync_refuse(core, op, session, session == NULL ? ERR_DISPLACED : op->status.error);
        return;
    }
    if (sync->loaded_ms != 0 && first_load_is_covered(core, sync->loaded_ms)) {
        session_logs_rewind(session, MIN(sync->loaded_ms, core->unix_ms));
    } else if (sync->loaded_ms != 0) {
        session->has_gap = true;
    }
    sync_device_store(core, op, session, true, first_stored);
}

static void sync_wait(struct core *core, struct op *op, struct session *session)
{
    const struct sync *sync = op->request;
    if (sync->must_answer || signals_are_due(core, session)) {
        sync_answer(core, op, session, 0);
    } else {
        sync_park(core, op, session);
    }
}

static void sync_complete(struct core *core, struct op *op, struct session *session)
{
    COLUMBA_ASSERT(!session->is_complete);
    COLUMBA_ASSERT(session->connection == 0);
    if (!session_log_is_covered(core, &session->log)) {
        op->status.needed = position_quorum(&core->cluster, &session->log);
        op->status.received = (unsigned)__builtin_popcount(session->log.covered);
        const struct replica_set *replicas =
            partition_user_replicas(&core->cluster, &session->user);
        if ((replicas_alive(&core->cluster, replicas) & ~session->log.covered) != 0) {
            status_explain_excluded(&op->status, session->log.covered);
        }
        sync_refuse(core, op, session, ERR_UNAVAILABLE);
        return;
    }
    bool are_covered = session_channels_are_covered(core, session);
    if (!are_covered && session->must_store) {
        sync_refuse(core, op, session, ERR_UNAVAILABLE); /* nobody knows where it begins */
        return;
    }
    /* A channel whose replicas are away must not keep back what comes from elsewhere. */
    if (!are_covered) {
        sync_wait(core, op, session);
        return;
    }
    if (session->must_store) {
        const struct sync *sync = op->request;
        session_logs_settle(core, session);
        if (sync->follows_loads) {
            sync_first_load_find(core, op, first_load_found);
        } else {
            sync_device_store(core, op, session, true, first_stored);
        }
        return;
    }
    session->is_complete = true;
    sync_answer(core, op, session, 0);
}

static void sync_next(struct core *core, struct op *op)
{
    struct session *session = sync_session(core, op);
    if (session == NULL) {
        sync_refuse(core, op, NULL, ERR_DISPLACED);
        return;
    }
    if (cut_off_check(core, session, &op->status)) {
        sync_refuse(core, op, session, op->status.error);
        return;
    }
    /* One that is not known yet gets nothing: whoever has a cursor has a row. */
    struct session_log *queued = session->must_store ? NULL : queue_log(core, session);
    int position;
    struct session_log *log = session_logs_choose(core, session, &position);
    session->is_behind = session->is_behind && log != NULL;
    if (queued != NULL) {
        queue_take(core, op, session, queued);
    } else if (log != NULL) {
        log_ask(core, op, session, log, (unsigned)position);
    } else if ((session_log_due(session, &session->log) &
                (session->log.failed | ~session->log.silent) &
                session_log_own_bit(core, &session->log)) != 0) {
        sync_refuse(core, op, session, ERR_OVERLOADED); /* its own log could not be read */
    } else if (!session->is_complete) {
        sync_complete(core, op, session);
    } else {
        sync_wait(core, op, session);
    }
}

/* ---- a question ---- */

static void stored_aside(struct core *core, struct op *op)
{
    const struct sync *sync = op->request;
    struct session *session = session_find(&core->sessions, &sync->user, &sync->device);
    if (session != NULL && op->status.error != COLUMBA_OK) {
        session_store_soon(session);
    }
    op_end(core, op);
}

/* All who are told of one message ask again at the same moment. What a session costs beside must
 * not come for all of them then, while others still wait for the message: it is spread over time.
 */
static uint64_t spread_ms(const struct session *session, uint64_t most_ms)
{
    return bytes_get_u32_be(session->user.bytes) % most_ms;
}

/* Does the row need no write? Readers judge its age by the wall clock, which may jump. */
static bool row_is_current(const struct core *core, const struct session *session)
{
    uint64_t refresh_ms = core->config.log_retention_ms / REFRESHES_PER_RETENTION;
    refresh_ms = refresh_ms < SESSION_REFRESH_MS ? refresh_ms : SESSION_REFRESH_MS;
    if (refresh_ms <= SESSION_SEEN_MS) {
        return false;
    }
    const uint64_t age_ms = core->unix_ms - session->stored_unix_ms;
    return age_ms < refresh_ms - spread_ms(session, refresh_ms / 4) && session->stored_ms != 0 &&
           session->stores_due == 0 && !session->has_moved && !session_channels_have_moved(session);
}

/* What is lost is handed out once more. Of a channel that may be more: with each of its messages
 * all who follow it have moved. But a device brings its place in one channel only: its way through
 * a backlog in the others must outlast this node, or one that often changes nodes never ends it. */
static bool store_is_due(const struct core *core, const struct session *session)
{
    uint64_t since_ms = core->now_ms - session->stored_ms;
    uint64_t pause_ms = session->has_moved
                            ? SESSION_STORE_MS + spread_ms(session, SESSION_STORE_MS)
                            : SESSION_SEEN_MS - spread_ms(session, SESSION_SEEN_MS / 4);
    if (session->is_complete && (session->stored_ms == 0 || since_ms >= pause_ms)) {
        return !row_is_current(core, session);
    }
    return session->is_behind && !session->must_store && since_ms >= SESSION_BACKLOG_STORE_MS &&
           session_channels_have_moved(session);
}

/* An operation that the session begins by itself. NULL: the node is overloaded. */
static struct op *session_op_begin(struct core *core, const struct session *session)
{
    struct op *op = op_begin_coordinated(core);
    struct sync *sync = op == NULL ? NULL : op_allocate(op, sizeof(*sync));
    if (sync == NULL) {
        if (op != NULL) {
            op_end(core, op);
        }
        return NULL;
    }
    *sync =
        (struct sync){.user = session->user, .device = session->device, .number = session->number};
    op->request = sync;
    return op;
}

/* Nobody waits for it. */
static void device_store_aside(struct core *core, struct session *session)
{
    struct op *op = store_is_due(core, session) ? session_op_begin(core, session) : NULL;
    if (op != NULL) {
        sync_device_store(core, op, session, true, stored_aside);
    }
}

static struct session *session_take(struct core *core, struct op *op,
                                    const struct message_sync *request)
{
    struct session *session = session_find(&core->sessions, &request->user, &request->device);
    if (session != NULL && session->number < request->session) {
        session_remove(core, session, ERR_DISPLACED);
        session = NULL;
    }
    if (session == NULL) {
        struct partition user = partition_user(&core->cluster, &request->user);
        session = session_create(core, &request->user, &request->device, user.replicas->count);
        if (session == NULL) {
            return NULL;
        }
        session->number = request->session;
        session->compared_ms = core->now_ms - spread_ms(session, SESSION_WAIT_MS);
        session_restart(session);
    }
    COLUMBA_ASSERT(session->number == request->session); /* request_sync */
    if (session->asking != 0) {
        session_restart(session); /* what that question has taken is lost with it */
    }
    /* The poll that arrives last may be the late copy. Only a client that still waits retries. */
    session_interrupt(core, session);
    list_remove(&session->in_order);
    session->asking = op_reference(op);
    session->asked_on = op->connection;
    session->limit = (uint16_t)request->limit;
    session->heard_unix_ms = core->unix_ms;
    if (session->is_abandoned) {
        session->stored_ms = 0; /* the other node must learn at once that the device has left it */
    }
    session->is_abandoned = false;
    session->waits_left = request->waits_long ? SYNC_WAIT_MAX_MS / SESSION_WAIT_MS - 1 : 0;
    session_logs_ask_all(session);
    return session;
}

static void last_stored(struct core *core, struct op *op)
{
    const struct sync *sync = op->request;
    struct session *session = sync_session(core, op);
    if (op->status.error != COLUMBA_OK || session == NULL) {
        sync_refuse(core, op, session, session == NULL ? ERR_DISPLACED : op->status.error);
        return;
    }
    COLUMBA_ASSERT(session->number == sync->number);
    struct message *message = effects_message(&core->effects, MESSAGE_SYNC_EVENTS);
    op_reply(core, op, message);
    op_end(core, op);
    session_remove(core, session, ERR_DISPLACED);
}

static void device_go_on(struct core *core, struct op *op, struct session *session)
{
    const struct sync *sync = op->request;
    COLUMBA_ASSERT(session->is_known && session->asking != 0);
    if (sync->is_last) {
        sync_device_store(core, op, session, false, last_stored);
        return;
    }
    if (session->is_complete) {
        session->has_gap = false; /* it has heard of it */
    }
    device_store_aside(core, session);
    sync_gap_find(core, session);
    session_logs_compare(core, session);
    sync_next(core, op);
}

static void channels_loaded(struct core *core, struct op *op)
{
    struct session *session = sync_session(core, op);
    op_phase_next(op);
    if (session == NULL || op->status.error != COLUMBA_OK) {
        sync_refuse(core, op, session, session == NULL ? ERR_DISPLACED : op->status.error);
        return;
    }
    session->is_known = true;
    session_restart(session);
    device_go_on(core, op, session);
}

static void device_loaded(struct core *core, struct op *op)
{
    struct session *session = sync_session(core, op);
    enum columba_error error = session == NULL ? ERR_DISPLACED : op->status.error;
    op_phase_next(op);
    if (error != COLUMBA_OK) {
        sync_refuse(core, op, session, error);
        if (error == ERR_UNLINKED || error == ERR_SUSPENDED) {
            session_remove(core, session, error);
        }
        return;
    }
    sync_channels_load(core, op, channels_loaded);
}

/* A device keeps its session from node to node. What another one did with it meanwhile is in its
 * rows: which channels it was told to follow, and where a new one begins in them. */
static bool was_elsewhere(const struct core *core, const struct session *session,
                          const struct message_sync *request)
{
    bool was_new = session->must_store && !session->had_cursor;
    return request->has_cursor && (was_new || session_logs_are_passed(core, session, request));
}

void sync_begin(struct core *core, struct op *op, const struct message_sync *request,
                uint64_t clock)
{
    COLUMBA_ASSERT(request->limit > 0 && request->limit <= SYNC_EVENTS_MAX);
    COLUMBA_ASSERT(op->connection != 0); /* who waits is answered there */
    struct sync *sync = op->request;
    *sync = (struct sync){.user = request->user,
                          .device = request->device,
                          .number = request->session,
                          .has_cursor = request->has_cursor,
                          .was_placed = request->was_placed,
                          .is_last = request->is_last,
                          .must_answer = request->has_waited};
    if (request->follows_loads && !request->has_cursor) {
        sync->follows_loads = true;
        sync->loaded_ms = request->loaded_ms;
    }
    struct session *session =
        op_keep(op, request->name, &sync->name) ? session_take(core, op, request) : NULL;
    if (session == NULL) {
        core->counters.overloaded++;
        sync_refuse(core, op, NULL, ERR_OVERLOADED);
        return;
    }
    session->asked_at = clock;
    if (cut_off_check(core, session, &op->status)) { /* before a read that could only time out */
        sync_refuse(core, op, session, op->status.error);
        return;
    }
    session->is_known = session->is_known && !was_elsewhere(core, session, request);
    bool is_there = request->has_cursor && session_logs_confirm(core, session, request);
    if (!session->is_known || !request->has_cursor) {
        const struct slice brought =
            slice_of((const uint8_t *)request->positions,
                     request->position_count * sizeof(*request->positions));
        if (op_keep(op, brought, &sync->brought)) {
            sync_device_load(core, op, device_loaded);
        } else {
            sync_refuse(core, op, session, ERR_NO_MEMORY);
        }
        return;
    }
    if (!is_there) {
        session_restart(session);
    }
    session->unconfirmed = 0; /* the device has the last answer, or that is forgotten */
    device_go_on(core, op, session);
}

/* ---- those who wait ---- */

static void session_resume(struct core *core, struct session *session, bool must_answer)
{
    COLUMBA_ASSERT(session->connection != 0 && session->asking == 0);
    struct op *op = session_op_begin(core, session);
    if (op == NULL) {
        session_unpark(core, session, ERR_OVERLOADED);
        session_rest(core, session, &core->sessions.idle);
        return;
    }
    struct sync *sync = op->request;
    sync->must_answer = must_answer;
    op->connection = session->connection;
    op->request_id = session->request_id;
    if (session->is_traced) {
        op_trace_begin(op);
    }
    session->connection = 0;
    session->waits_left = 0; /* it may be parked again, which starts a new period */
    list_remove(&session->in_order);
    session->asking = op_reference(op);
    session_logs_ask_all(session);
    sync_next(core, op);
}

void sync_go_on(struct core *core)
{
    core->sessions.has_news = false;
    list_for_each_safe(at, &core->sessions.waiting)
    {
        struct session *session = container_of(at, struct session, waiting);
        uint8_t ready = session_ready_events(core, session);
        if (ready == session->queue_count) {
            list_remove(&session->waiting);
        }
        if (ready > 0 && session->connection != 0) {
            session_resume(core, session, false);
        }
    }
}

void sync_signals_go_on(struct core *core)
{
    struct list *signalled = &core->sessions.signalled;
    while (!list_is_empty(signalled)) {
        struct session *session = container_of(signalled->next, struct session, signals.link);
        list_remove(&session->signals.link);
        if (session->connection != 0) {
            session_resume(core, session, false);
        }
    }
}

static struct session *first_in(struct list *order, uint64_t before_ms)
{
    struct session *session =
        list_is_empty(order) ? NULL : container_of(order->next, struct session, in_order);
    return session != NULL && session->at_ms <= before_ms ? session : NULL;
}

/* A long poll goes on only if there is nothing to read, and nothing that the device's next request
 * would have to confirm. */
static void wait_expire(struct core *core, struct session *session)
{
    int position;
    session_logs_compare(core, session);
    session_logs_ask_all(session);
    if (session->waits_left > 0 && session->is_complete && row_is_current(core, session) &&
        session_logs_choose(core, session, &position) == NULL) {
        session->waits_left--;
        session_rest(core, session, &core->sessions.parked);
    } else {
        session_resume(core, session, true);
    }
}

void sync_tick(struct core *core)
{
    struct session *session;
    signals_tick(core);
    sync_signals_go_on(core);
    while (core->now_ms >= SESSION_WAIT_MS &&
           (session = first_in(&core->sessions.parked, core->now_ms - SESSION_WAIT_MS)) != NULL) {
        wait_expire(core, session);
    }
    while (core->now_ms >= SESSION_LAPSE_MS &&
           (session = first_in(&core->sessions.idle, core->now_ms - SESSION_LAPSE_MS)) != NULL) {
        list_remove(&session->in_order);
        list_append(&core->sessions.lapsed, &session->in_order);
        sync_lapse_store(core, session, DEVICE_HAS_LAPSED);
    }
    while (core->now_ms >= SESSION_IDLE_MS &&
           (session = first_in(&core->sessions.lapsed, core->now_ms - SESSION_IDLE_MS)) != NULL) {
        session_remove(core, session, ERR_DISPLACED);
    }
}

static uint64_t first_due_ms(const struct list *order, uint64_t after_ms, uint64_t latest_ms)
{
    if (list_is_empty(order)) {
        return latest_ms;
    }
    const uint64_t due_ms = container_of(order->next, struct session, in_order)->at_ms + after_ms;
    return due_ms < latest_ms ? due_ms : latest_ms;
}

uint64_t sync_next_due_ms(const struct core *core)
{
    const uint64_t due_ms =
        first_due_ms(&core->sessions.parked, SESSION_WAIT_MS, signals_next_due_ms(core));
    return first_due_ms(&core->sessions.idle, SESSION_LAPSE_MS, due_ms);
}
