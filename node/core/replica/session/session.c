#include "node/core/replica/session/session.h"

#include <xxhash.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "base/id_buckets.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/partition.h"
#include "node/core/machine/suspension.h"
#include "node/core/state.h"
#include "node/store/row/erased.h"

void sessions_init(struct sessions *sessions, uint32_t sessions_max)
{
    *sessions = (struct sessions){.follows = {.max = sessions_max * FOLLOWS_PER_SESSION}};
    sessions->bucket_count = SESSION_BUCKETS;
    while (sessions->bucket_count < sessions_max / 2) {
        sessions->bucket_count *= 2;
    }
    list_init(&sessions->parked);
    list_init(&sessions->idle);
    list_init(&sessions->disconnected);
    list_init(&sessions->lapsed);
    list_init(&sessions->waiting);
    list_init(&sessions->signalled);
    list_init(&sessions->quiet);
}

static void signals_release(struct session *session, struct memory *memory)
{
    list_for_each_safe(at, &session->signals.all)
    {
        list_remove(at);
        memory_release(memory, container_of(at, struct signal, link));
    }
}

static void follows_release(struct sessions *sessions, struct session *session,
                            struct memory *memory)
{
    list_for_each_safe(at, &session->follows)
    {
        follow_remove(&sessions->follows, memory, container_of(at, struct follow, in_session));
    }
}

void sessions_clear(struct sessions *sessions, struct memory *memory)
{
    for (uint32_t i = 0; sessions->buckets != NULL && i < sessions->bucket_count; i++) {
        while (sessions->buckets[i] != NULL) {
            struct session *session = sessions->buckets[i];
            sessions->buckets[i] = session->next;
            signals_release(session, memory);
            follows_release(sessions, session, memory);
            memory_release(memory, session);
        }
    }
    follows_clear(&sessions->follows, memory);
    memory_release(memory, sessions->buckets);
    sessions->buckets = NULL;
    memory_release(memory, sessions->loaded);
    sessions->loaded = NULL;
}

static struct session **bucket_of(const struct sessions *sessions, const struct id *user)
{
    return &sessions->buckets[id_bucket_number(sessions->bucket_count, user)];
}

struct session *session_find(const struct sessions *sessions, const struct id *user,
                             const struct id *device)
{
    struct session *session = sessions->buckets == NULL ? NULL : *bucket_of(sessions, user);
    while (session != NULL &&
           (!id_equal(&session->user, user) || !id_equal(&session->device, device))) {
        session = session->next;
    }
    return session;
}

struct session *session_of_user(const struct sessions *sessions, const struct id *user,
                                const struct session *after)
{
    COLUMBA_ASSERT(after == NULL || id_equal(&after->user, user));
    struct session *session = after != NULL               ? after->next
                              : sessions->buckets == NULL ? NULL
                                                          : *bucket_of(sessions, user);
    while (session != NULL && !id_equal(&session->user, user)) {
        session = session->next;
    }
    return session;
}

static bool buckets_make(struct core *core)
{
    struct sessions *sessions = &core->sessions;
    if (sessions->buckets == NULL) {
        sessions->buckets =
            memory_allocate_zero(core->memory, sessions->bucket_count * sizeof(struct session *));
    }
    return sessions->buckets != NULL;
}

static uint32_t user_session_count(const struct sessions *sessions, const struct id *user)
{
    uint32_t count = 0;
    for (const struct session *session = session_of_user(sessions, user, NULL); session != NULL;
         session = session_of_user(sessions, user, session)) {
        count++;
    }
    return count;
}

/* A new client polls its contact node before it reaches the preferred replica. The sessions that
 * it leaves behind must not fill that node. */
static void abandoned_evict(struct core *core, struct list *order)
{
    if (core->sessions.count < core->config.sessions_max || list_is_empty(order)) {
        return;
    }
    struct session *oldest = container_of(order->next, struct session, in_order);
    if (oldest->is_abandoned) {
        session_remove(core, oldest, ERR_DISPLACED);
    }
}

struct session *session_create(struct core *core, const struct id *user, const struct id *device,
                               uint8_t position_count)
{
    struct sessions *sessions = &core->sessions;
    COLUMBA_ASSERT(position_count > 0 && position_count <= REPLICAS_MAX);
    COLUMBA_ASSERT(session_find(sessions, user, device) == NULL);
    abandoned_evict(core, &sessions->lapsed);
    abandoned_evict(core, &sessions->idle);
    if (sessions->count >= core->config.sessions_max ||
        user_session_count(sessions, user) >= SESSIONS_OF_USER_MAX || !buckets_make(core)) {
        return NULL;
    }
    struct session *session = memory_allocate_zero(
        core->memory, sizeof(*session) + position_count * sizeof(session->positions[0]));
    if (session == NULL) {
        return NULL;
    }
    session->user = *user;
    session->device = *device;
    session->log = (struct session_log){
        .owner = *user, .position_count = position_count, .positions = session->positions};
    session->log.checked_s = activity_now_s(core);
    list_init(&session->in_order);
    list_init(&session->follows);
    list_init(&session->waiting);
    list_init(&session->signals.all);
    list_init(&session->signals.link);
    struct session **bucket = bucket_of(sessions, user);
    session->next = *bucket;
    *bucket = session;
    sessions->count++;
    return session;
}

void session_store_soon(struct session *session)
{
    if (session->stores_due == 0) {
        session->stores_due = 1;
    }
}

void signal_end(struct core *core, struct session *session, struct signal *signal)
{
    COLUMBA_ASSERT(session->signals.count > 0 && core->sessions.signal_count > 0);
    session->signals.count--;
    core->sessions.signal_count--;
    list_remove(&signal->link);
    memory_release(core->memory, signal);
}

void session_rest(struct core *core, struct session *session, struct list *order)
{
    COLUMBA_ASSERT(session->asking == 0);
    COLUMBA_ASSERT((order == &core->sessions.parked) == (session->connection != 0));
    session->at_ms = core->now_ms;
    list_remove(&session->in_order);
    list_append(order, &session->in_order);
}

void session_unpark(struct core *core, struct session *session, enum columba_error error)
{
    if (session->connection == 0) {
        return;
    }
    COLUMBA_ASSERT(session->asking == 0); /* it is parked */
    COLUMBA_ASSERT(!list_is_empty(&session->in_order));
    core_reply_status(core, session->connection, session->request_id,
                      &(struct message_status){.error = error});
    session->connection = 0;
    list_remove(&session->in_order);
}

void session_interrupt(struct core *core, struct session *session)
{
    struct op *poll = op_find_running(core, session->asking);
    if (poll != NULL && poll->connection != 0) {
        core_refuse(core, poll->connection, poll->request_id, ERR_OVERLOADED, NULL);
        poll->connection = 0;
    }
    session_unpark(core, session, ERR_OVERLOADED);
}

void session_remove(struct core *core, struct session *session, enum columba_error error)
{
    struct sessions *sessions = &core->sessions;
    struct session **link = bucket_of(sessions, &session->user);
    while (*link != session) {
        COLUMBA_ASSERT(*link != NULL);
        link = &(*link)->next;
    }
    *link = session->next;
    session_unpark(core, session, error);
    list_remove(&session->in_order);
    list_remove(&session->waiting);
    list_remove(&session->signals.link);
    follows_release(sessions, session, core->memory);
    list_for_each_safe(at, &session->signals.all)
    {
        signal_end(core, session, container_of(at, struct signal, link));
    }
    COLUMBA_ASSERT(sessions->count > 0);
    COLUMBA_ASSERT(session->signals.count == 0);
    sessions->count--;
    memory_release(core->memory, session);
}

bool session_meets(struct core *core, const struct id *user, const struct id *device,
                   uint64_t number)
{
    struct session *session = session_find(&core->sessions, user, device);
    if (session == NULL || session->number == number) {
        return true;
    }
    if (session->number > number) {
        return false;
    }
    session_remove(core, session, ERR_DISPLACED);
    return true;
}

/* The row may be a late copy of a suspension that was lifted. So the devices get an error that they
 * retry, and their new sessions read the current state. */
static void sessions_reopen(struct core *core, const struct id *user)
{
    struct sessions *all = &core->sessions;
    all->unlink_batch = core->batch.open;
    for (struct session *open = session_of_user(all, user, NULL); open != NULL;
         open = session_of_user(all, user, NULL)) {
        session_interrupt(core, open);
        session_remove(core, open, ERR_OVERLOADED);
    }
}

/* Its poll ends at the next tick. If the device is still there, its next one writes the row. */
static void session_store_next(struct core *core, struct session *session)
{
    session->stored_ms = 0;
    if (session->connection != 0) {
        session->at_ms = 0;
        list_remove(&session->in_order);
        list_prepend(&core->sessions.parked, &session->in_order);
    }
}

/* Another node's session of the device may have written that the device has gone. */
static void session_meet_seen(struct core *core, const struct id *user,
                              const struct packed_row *row)
{
    struct id device;
    struct cell seen;
    if (!id_from_slice(row->clustering, &device) ||
        !row_find(row->row, COLUMN_POSITION_SEEN, &seen) || seen.value.size < sizeof(uint64_t)) {
        return;
    }
    struct session *session = session_find(&core->sessions, user, &device);
    const uint64_t seen_ms = bytes_get_u64_be(seen.value.data);
    if (session != NULL && seen_ms > session->stored_unix_ms) {
        session->is_abandoned = session->is_abandoned || seen_ms > session->heard_unix_ms;
        session->stores_due = SESSION_STORES_TO_WIN;
        if (seen.value.size == DEVICE_SEEN_BYTES &&
            seen.value.data[DEVICE_SEEN_BYTES - 1] == DEVICE_HAS_GONE) {
            session_store_next(core, session);
        }
    }
}

void sessions_meet_row(struct core *core, const struct id *user, const struct packed_row *row)
{
    struct id device;
    struct cell cell;
    session_meet_seen(core, user, row);
    if (suspension_is_set(row->row)) {
        sessions_reopen(core, user);
    }
    if (!id_from_slice(row->clustering, &device) ||
        !(row_find(row->row, COLUMN_POSITION_UNLINKED, &cell) || row_is_erased(row->row))) {
        return;
    }
    core->sessions.unlink_batch = core->batch.open;
    struct session *session = session_find(&core->sessions, user, &device);
    if (session == NULL) {
        return;
    }
    /* A question under way finds its session gone, and would take that for a displacement. */
    struct op *asking = op_find_running(core, session->asking);
    if (asking != NULL) {
        core_reply_status(core, asking->connection, asking->request_id,
                          &(struct message_status){.error = ERR_UNLINKED});
        asking->connection = 0;
    }
    session_remove(core, session, ERR_UNLINKED);
}

struct session_log *session_log_of(struct session *session, const struct session_event *event)
{
    struct follow *follow =
        event->is_of_channel ? follow_find(&session->follows, &event->conversation) : NULL;
    return !event->is_of_channel             ? &session->log
           : follow != NULL && follow->is_in ? &follow->log
                                             : NULL;
}

void session_follows_forget(struct core *core, struct session *session)
{
    follows_release(&core->sessions, session, core->memory);
    session->told = NULL;
    session->follow_count = 0;
    session->has_unfollowed = false;
}

void session_unfollow(struct core *core, struct session *session, struct follow *follow)
{
    COLUMBA_ASSERT(follow->session == session);
    COLUMBA_ASSERT(session->follow_count > 0 && session->told != follow);
    session->follow_count--;
    follow_remove(&core->sessions.follows, core->memory, follow);
}

/* A channel of which nothing is left to tell gives up its place. */
static bool follow_room_make(struct core *core, struct session *session)
{
    if (session->follow_count < core->config.followed_max) {
        return true;
    }
    list_for_each(at, &session->follows)
    {
        struct follow *follow = container_of(at, struct follow, in_session);
        if (follow->is_done) {
            session_unfollow(core, session, follow);
            return true;
        }
    }
    return false;
}

/* Once half of the node's are taken, a user gets no greater share of follows than of sessions. */
static bool user_may_follow(const struct sessions *sessions, const struct id *user)
{
    if (sessions->follows.count < sessions->follows.max / 2) {
        return true;
    }
    uint32_t count = 0;
    for (const struct session *session = session_of_user(sessions, user, NULL); session != NULL;
         session = session_of_user(sessions, user, session)) {
        count += session->follow_count;
    }
    return count < SESSIONS_OF_USER_MAX * FOLLOWS_PER_SESSION;
}

bool session_follow(struct core *core, struct session *session, const struct id *channel,
                    uint64_t version, uint64_t from, bool is_in)
{
    COLUMBA_ASSERT(from == version || from == 0);
    struct follow *follow = follow_find(&session->follows, channel);
    if (follow == NULL && !follow_room_make(core, session)) {
        session->has_unfollowed = session->has_unfollowed || is_in;
        return true;
    }
    if (follow == NULL) {
        if (!user_may_follow(&core->sessions, &session->user)) {
            return false;
        }
        struct partition log = partition_user(&core->cluster, channel);
        follow = follow_create(&core->sessions.follows, core->memory, session, &session->follows,
                               channel, log.replicas->count);
        if (follow == NULL) {
            return false;
        }
        follow->from = from;
        session->follow_count++;
        COLUMBA_ASSERT(session->follow_count <= FOLLOWED_MAX);
        COLUMBA_ASSERT(session->follow_count <= core->sessions.follows.count);
    }
    if (is_in && (follow->is_done ? version > follow->version : from < follow->from)) {
        follow->from = from;
        follow->has_moved = true;
    }
    if (version > follow->version) {
        follow->version = version;
        follow->is_in = is_in;
        follow->is_done = false;
        session_log_restart(&follow->log);
    }
    return true;
}

/* Its log has it, and all behind it. */
static void queue_drop_last(struct core *core, struct session *session)
{
    COLUMBA_ASSERT(session->queue_count > 0);
    struct session_log *log = session_log_of(session, &session->queue[--session->queue_count]);
    if (log != NULL) {
        struct partition owner = partition_user(&core->cluster, &log->owner);
        int own = partition_position(&core->cluster, &owner, core->config.self);
        COLUMBA_ASSERT(own >= 0);
        log->unread |= (uint16_t)(1u << own);
    }
}

static void session_queue(struct core *core, struct session *session,
                          const struct session_event *event)
{
    if (session->queue_count == SESSION_QUEUE_MAX) {
        queue_drop_last(core, session);
    }
    COLUMBA_ASSERT(session->queue_count < SESSION_QUEUE_MAX);
    COLUMBA_ASSERT(session->queue_count == 0 ||
                   session->queue[session->queue_count - 1].batch <= core->batch.open);
    session->queue[session->queue_count] = *event;
    session->queue[session->queue_count++].batch = core->batch.open;
    if (list_is_empty(&session->waiting)) {
        list_append(&core->sessions.waiting, &session->waiting);
    }
    core->sessions.has_news = core->sessions.has_news || event->is_on_quorum;
}

static bool session_listens(const struct core *core, const struct session *session)
{
    return session->asking != 0 || session->connection != 0 ||
           core->now_ms - session->at_ms < SESSION_SILENT_MS;
}

void sessions_note_event(struct core *core, const struct id *owner,
                         const struct session_event *event)
{
    if (core->cluster.topology->is_moving) {
        const struct partition log = partition_user(&core->cluster, owner);
        if (!partition_is_here(&core->cluster, &log)) {
            return; /* it was a replica until now: sessions read the logs of those that are */
        }
    }
    COLUMBA_ASSERT(core->sessions.count > 0 && !event->is_of_channel);
    struct session *session = NULL;
    struct follow *follow = NULL;
    struct session_event of_channel = *event;
    while ((session = session_of_user(&core->sessions, owner, session)) != NULL) {
        session_queue(core, session, event);
    }
    of_channel.is_of_channel = true;
    while ((follow = follow_of_channel(&core->sessions.follows, owner, follow)) != NULL) {
        if (follow->is_in) {
            session_queue(core, follow->session, &of_channel);
        }
    }
}

void sessions_reread(struct core *core, const struct id *owner)
{
    const struct partition log = partition_user(&core->cluster, owner);
    int own = partition_position(&core->cluster, &log, core->config.self);
    struct session *session = NULL;
    struct follow *follow = NULL;
    if (own < 0 || core->sessions.count == 0) {
        return;
    }
    while ((session = session_of_user(&core->sessions, owner, session)) != NULL) {
        session->log.unread |= (uint16_t)(1u << own);
    }
    while ((follow = follow_of_channel(&core->sessions.follows, owner, follow)) != NULL) {
        follow->log.unread |= (uint16_t)(follow->is_in ? 1u << own : 0u);
    }
}

void sessions_batch_closed(struct core *core)
{
    if (core->sessions.count == 0) {
        return;
    }
    COLUMBA_ASSERT(core->batch.open > core->sessions.closed_batch);
    /* A sequence of the batch's own: whoever is handed its events is further than before, whatever
     * was read of the log while it was open. */
    core->user_log.sequence++;
    core->sessions.closed_sequence = core->user_log.sequence;
    core->sessions.closed_batch = core->batch.open;
}

void sessions_batch_durable(struct core *core, uint64_t batch)
{
    struct sessions *sessions = &core->sessions;
    if (batch == sessions->closed_batch) {
        COLUMBA_ASSERT(sessions->closed_sequence >= sessions->durable_sequence);
        sessions->durable_sequence = sessions->closed_sequence;
    }
}

uint8_t session_ready_events(const struct core *core, const struct session *session)
{
    COLUMBA_ASSERT(session->queue_count <= SESSION_QUEUE_MAX);
    const struct session_event *queue = session->queue;
    uint8_t durable = 0;
    while (durable < session->queue_count && queue[durable].batch <= core->batch.durable) {
        durable++;
    }
    uint8_t ready = durable;
    while (ready < session->queue_count && queue[ready].is_on_quorum &&
           queue[ready].batch <= core->batch.durable + 1) {
        ready++;
    }
    return ready == session->queue_count ? ready : durable;
}

/* ---- what was handed out ---- */

static uint64_t event_hash(const struct core *core, const struct session_event *event)
{
    uint8_t bytes[2 * ID_BYTES + 1];
    memcpy(bytes, event->conversation.bytes, ID_BYTES);
    memcpy(bytes + ID_BYTES, event->message.bytes, ID_BYTES);
    bytes[2 * ID_BYTES] = event->kind;
    return XXH3_64bits_withSeed(bytes, sizeof(bytes), core->config.seed);
}

bool session_has_told(const struct core *core, const struct session *session,
                      const struct session_event *event)
{
    uint64_t hash = event_hash(core, event);
    for (unsigned i = 0; i < SESSION_RECENT_MAX; i++) {
        if (session->recent[i] == hash) {
            return true;
        }
    }
    return false;
}

void session_tells(const struct core *core, struct session *session,
                   const struct session_event *event)
{
    COLUMBA_ASSERT(session->recent_next < SESSION_RECENT_MAX);
    session->recent[session->recent_next] = event_hash(core, event);
    session->recent_next = (uint8_t)((session->recent_next + 1u) % SESSION_RECENT_MAX);
    if (session->unconfirmed < SESSION_RECENT_MAX) {
        session->unconfirmed++;
    }
}

/* A confirmation that is forgotten costs a needless push notification, never a missing one. */
static bool session_has_confirmed(const struct session *session, uint64_t hash)
{
    for (unsigned i = 0; i + session->unconfirmed < SESSION_RECENT_MAX; i++) {
        if (session->recent[(session->recent_next + i) % SESSION_RECENT_MAX] == hash) {
            return true;
        }
    }
    return false;
}

void replica_listening(struct core *core, const struct message_listening *question,
                       const struct answer_to *to)
{
    struct message *message = effects_message(&core->effects, MESSAGE_LISTENING);
    if (message == NULL) {
        return; /* nobody, to who waits */
    }
    const uint64_t hash =
        event_hash(core, &(struct session_event){.conversation = question->conversation,
                                                 .message = question->message,
                                                 .kind = HAPPENED_MESSAGE});
    struct id devices[SESSIONS_OF_USER_MAX];
    size_t count = 0;
    const struct session *session = NULL;
    message->listening.user = question->user;
    while ((session = session_of_user(&core->sessions, &question->user, session)) != NULL) {
        if (session_has_confirmed(session, hash)) {
            COLUMBA_ASSERT(count < SESSIONS_OF_USER_MAX);
            devices[count++] = session->device;
        } else if (session_listens(core, session)) {
            message->listening.listens = true;
        }
    }
    void *kept = count == 0 ? NULL : effects_allocate(&core->effects, count * ID_BYTES);
    if (kept != NULL) {
        memcpy(kept, devices, count * ID_BYTES);
        message->listening.confirmed = slice_of(kept, count * ID_BYTES);
    }
    mail_answer(core, to, message);
}

void replica_last_seen(struct core *core, const struct message_last_seen *request,
                       const struct answer_to *to)
{
    _Static_assert(SESSIONS_OF_USER_MAX <= PAGE_MAX_ROWS, "a user's sessions fit a response");
    const uint32_t count = user_session_count(&core->sessions, &request->user);
    struct message *message = effects_message(&core->effects, MESSAGE_LAST_SEEN);
    struct message_device *rows = effects_allocate(&core->effects, (count + 1) * sizeof(*rows));
    if (message == NULL || rows == NULL) {
        return; /* the coordinator allows for a silent replica */
    }
    const struct session *session = NULL;
    for (uint32_t i = 0; i < count; i++) {
        session = session_of_user(&core->sessions, &request->user, session);
        rows[i] =
            (struct message_device){.device = session->device, .seen_ms = session->heard_unix_ms};
    }
    message->last_seen = (struct message_last_seen){.user = request->user,
                                                    .rows = rows,
                                                    .row_count = count,
                                                    .uptime_ms = core->now_ms - core->started_ms};
    mail_answer(core, to, message);
}
