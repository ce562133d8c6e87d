#include "node/core/coordinator/sync/session_logs.h"

#include "base/assert.h"
#include "node/core/coordinator/read/slow_replicas.h"
#include "node/core/coordinator/sync/position.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/log/fold.h"
#include "node/core/state.h"

uint16_t session_log_own_bit(const struct core *core, const struct session_log *log)
{
    struct partition owner = partition_user(&core->cluster, &log->owner);
    int own = partition_position(&core->cluster, &owner, core->config.self);
    return own < 0 ? 0 : (uint16_t)(1u << own);
}

bool session_log_is_channels(const struct session *session, const struct session_log *log)
{
    return log != &session->log;
}

static struct follow *follow_at(struct list *at)
{
    return container_of(at, struct follow, in_session);
}

bool session_log_is_covered(const struct core *core, const struct session_log *log)
{
    COLUMBA_ASSERT(log->covered >> log->position_count == 0);
    return position_are_quorum(&core->cluster, log, log->covered);
}

static void log_show(const struct core *core, const struct session_log *log,
                     const struct id *channel, struct message_position *out_positions)
{
    for (unsigned i = 0; i < log->position_count; i++) {
        const struct session_position *position = &log->positions[i];
        out_positions[i] = (struct message_position){.host = *position_host(&core->cluster, log, i),
                                                     .incarnation = position->incarnation,
                                                     .sequence = position->sequence,
                                                     .skip = position->skip,
                                                     .channel = *channel};
    }
}

const struct message_position *session_logs_show(struct core *core, const struct session *session,
                                                 uint32_t *out_count)
{
    const struct id none = {{0}};
    const struct session_log *told = session->told == NULL ? NULL : &session->told->log;
    uint32_t own = session->log.position_count;
    *out_count = own + (told == NULL ? 0 : told->position_count);
    struct message_position *positions =
        effects_allocate(&core->effects, *out_count * sizeof(*positions));
    if (positions != NULL) {
        log_show(core, &session->log, &none, positions);
    }
    if (positions != NULL && told != NULL) {
        log_show(core, told, &told->owner, positions + own);
    }
    return positions;
}

uint16_t session_log_due(const struct session *session, const struct session_log *log)
{
    return session->must_store ? log->unread & (uint16_t)~log->covered : log->unread;
}

static uint16_t replicas_left(const struct core *core, const struct session *session,
                              const struct session_log *log)
{
    struct partition owner = partition_user(&core->cluster, &log->owner);
    return session_log_due(session, log) & partition_alive(&core->cluster, &owner) &
           (uint16_t)~log->failed;
}

/* This node's silent log is passed over only on the way to an answer. A device that waits is told
 * from the queue, and that takes the log to be read. */
static bool own_is_next(const struct core *core, const struct session *session,
                        const struct session_log *log, uint16_t own)
{
    if ((log->silent & own) == 0) {
        return true;
    }
    list_for_each(at, &session->follows)
    {
        const struct follow *follow = follow_at(at);
        if (follow->is_in && !session_log_is_covered(core, &follow->log) &&
            replicas_left(core, session, &follow->log) == 0) {
            return true;
        }
    }
    return false;
}

/* Other reads have found these slow. Each poll would wait for them again, and live events too. */
static uint16_t peers_avoided(const struct core *core, const struct session_log *log,
                              uint16_t among)
{
    uint16_t avoided = 0;
    for (unsigned i = 0; among >> i != 0; i++) {
        const struct partition owner = partition_user(&core->cluster, &log->owner);
        const uint16_t node = partition_node(&core->cluster, &owner, i);
        if (node != core->config.self && slow_replica_is_avoided(core, node)) {
            avoided |= (uint16_t)(1U << i);
        }
    }
    return avoided;
}

/* Whose log is to be read; this node's first. -1: nobody's who is alive. */
static int replica_choose(const struct core *core, const struct session *session,
                          const struct session_log *log)
{
    COLUMBA_ASSERT(log->unread >> log->position_count == 0);
    uint16_t choice = replicas_left(core, session, log);
    uint16_t own = session_log_own_bit(core, log);
    if ((choice & own) != 0 && own_is_next(core, session, log, own)) {
        return __builtin_ctz(own);
    }
    const uint16_t prompt = choice & (uint16_t) ~(log->silent | peers_avoided(core, log, choice));
    if (prompt != 0) {
        return __builtin_ctz(prompt);
    }
    return choice == 0 || session_log_is_covered(core, log) ? -1 : __builtin_ctz(choice);
}

struct session_log *session_logs_choose(const struct core *core, struct session *session,
                                        int *out_position)
{
    *out_position = replica_choose(core, session, &session->log);
    if (*out_position >= 0) {
        return &session->log;
    }
    list_for_each(at, &session->follows)
    {
        struct follow *follow = follow_at(at);
        *out_position = follow->log.unread != 0 ? replica_choose(core, session, &follow->log) : -1;
        if (*out_position >= 0) {
            return &follow->log;
        }
    }
    return NULL;
}

bool session_channels_are_covered(const struct core *core, const struct session *session)
{
    bool are_covered = true;
    list_for_each(at, &session->follows)
    {
        const struct follow *follow = follow_at(at);
        are_covered = are_covered && (!follow->is_in || session_log_is_covered(core, &follow->log));
    }
    return are_covered;
}

bool session_channels_have_moved(const struct session *session)
{
    list_for_each(at, &session->follows)
    {
        if (follow_at(at)->has_moved) {
            return true;
        }
    }
    return false;
}

/* Of a channel that the user has left a quorum's word is enough, once. */
void session_log_read_to_end(const struct core *core, const struct session *session,
                             struct session_log *log)
{
    COLUMBA_ASSERT(log->unread >> log->position_count == 0);
    struct follow *follow =
        session_log_is_channels(session, log) ? container_of(log, struct follow, log) : NULL;
    if (follow != NULL && !follow->is_in && session_log_is_covered(core, log)) {
        follow->is_done = follow->has_moved = true;
        log->unread = 0;
    }
}

static void end_settle(const struct core *core, struct session_log *log)
{
    for (unsigned i = 0; i < log->position_count; i++) {
        if (log->positions[i].incarnation == 0) {
            log->positions[i].sequence = core->unix_ms;
        }
    }
}

void session_logs_settle(const struct core *core, struct session *session)
{
    COLUMBA_ASSERT(session->must_store); /* of a device that is known the logs' ends are, too */
    end_settle(core, &session->log);
    list_for_each(at, &session->follows)
    {
        end_settle(core, &container_of(at, struct follow, in_session)->log);
    }
}

static void log_rewind(struct session_log *log, uint64_t since_ms)
{
    for (unsigned i = 0; i < log->position_count; i++) {
        log->positions[i] = (struct session_position){.sequence = since_ms};
    }
}

void session_logs_rewind(struct session *session, uint64_t since_ms)
{
    COLUMBA_ASSERT(session->must_store && since_ms != UINT64_MAX);
    log_rewind(&session->log, since_ms);
    list_for_each(at, &session->follows)
    {
        log_rewind(&follow_at(at)->log, since_ms);
    }
}

/* Has the device what the last answer told it of a channel? If not, it is where it was before. */
static bool channel_confirm(struct core *core, struct session *session,
                            const struct message_sync *request)
{
    struct follow *told = session->told;
    COLUMBA_ASSERT(told == NULL || told->session == session);
    bool is_stored = true;
    session->told = NULL;
    for (unsigned i = 0; told != NULL && i < told->log.position_count; i++) {
        struct session_position its =
            position_told(request, &told->log.owner, position_host(&core->cluster, &told->log, i));
        is_stored = is_stored && position_is(&its, &told->log.positions[i]);
    }
    if (!is_stored) {
        told->is_done = false;
        memcpy(told->log.positions, told->before,
               told->log.position_count * sizeof(told->before[0]));
    } else if (told != NULL) {
        told->has_moved = true;
    }
    return is_stored;
}

/* Other nodes may have told the device of channels since it was here. It names those first that it
 * was told of last, so one that has stayed costs a look at one. True: it has got further. */
static bool channels_advance(const struct core *core, struct session *session,
                             const struct message_sync *request)
{
    const struct id *advanced = NULL;
    for (uint32_t i = 0; i < request->position_count; i++) {
        const struct id *channel = &request->positions[i].channel;
        if (id_is_zero(channel) || (advanced != NULL && id_equal(channel, advanced))) {
            continue;
        }
        struct follow *named = follow_find(&session->follows, channel);
        if (named == NULL || named->is_done ||
            !position_advance(&core->cluster, &named->log, request)) {
            break;
        }
        named->has_moved = true;
        advanced = channel;
    }
    return advanced != NULL;
}

static bool is_beyond(const struct session_position *told, const struct session_position *read)
{
    return told->incarnation != 0 &&
           (told->incarnation != read->incarnation || position_is_beyond(told, read));
}

bool session_logs_are_passed(const struct core *core, const struct session *session,
                             const struct message_sync *request)
{
    const struct id none = {{0}};
    bool are = false;
    for (unsigned i = 0; i < session->log.position_count && !are; i++) {
        struct session_position told =
            position_told(request, &none, position_host(&core->cluster, &session->log, i));
        are = is_beyond(&told, &session->positions[i]);
    }
    return are;
}

bool session_logs_confirm(struct core *core, struct session *session,
                          const struct message_sync *request)
{
    const struct id none = {{0}};
    bool is_known = channel_confirm(core, session, request);
    is_known = !channels_advance(core, session, request) && is_known;
    for (unsigned i = 0; i < session->log.position_count; i++) {
        struct session_position told =
            position_told(request, &none, position_host(&core->cluster, &session->log, i));
        is_known = is_known && position_is(&told, &session->positions[i]);
        session->positions[i] = told;
    }
    return is_known;
}

static bool has_queued(struct session *session, const struct session_log *log)
{
    for (uint8_t i = 0; i < session->queue_count; i++) {
        if (session_log_of(session, &session->queue[i]) == log) {
            return true;
        }
    }
    return false;
}

/*
 * What was handed out from the queue gets its row in this node's log only with a fold, behind the
 * position that went with it. So the log is folded, and the position goes behind that row. Nothing
 * else is passed: since the log was read to its end each event has come by the queue, or made it
 * unread. False: not now.
 */
static bool own_log_pass(struct core *core, struct session *session, struct session_log *log,
                         uint16_t own)
{
    if ((log->unread & own) != 0 || fold_user(core, &log->owner) == FOLD_FAILED ||
        has_queued(session, log)) {
        return false;
    }
    log->positions[__builtin_ctz(own)] = (struct session_position){
        .incarnation = core->config.log_incarnation, .sequence = core->user_log.sequence};
    return true;
}

/* A channel's replicas send NEWS only to nodes that keep reading its log (interest.h). One follower
 * does that for the whole node. */
static bool renews_interest(const struct core *core, const struct session_log *log)
{
    const struct follow *first = NULL;
    do {
        first = follow_of_channel(&core->sessions.follows, &log->owner, first);
    } while (first != NULL && !first->is_in);
    return first != NULL && &first->log == log;
}

/* Marks the other replicas' logs as unread, unless they are known not to have grown. */
static void peer_logs_check(struct core *core, struct session_log *log, uint16_t own)
{
    const struct partition owner = partition_user(&core->cluster, &log->owner);
    const bool reads_all = log->was_told || (own == 0 && renews_interest(core, log));
    for (unsigned i = 0; i < log->position_count; i++) {
        const uint16_t node = partition_node(&core->cluster, &owner, i);
        if (node == core->config.self) {
            continue;
        }
        activity_subscribe(core, node);
        if (reads_all || !activity_is_quiet(core, node, &log->owner, log->checked_s)) {
            log->unread |= (uint16_t)(1u << i);
        }
    }
    log->checked_s = activity_now_s(core);
}

void session_log_moved(struct session *session, struct session_log *log)
{
    if (session_log_is_channels(session, log)) {
        container_of(log, struct follow, log)->has_moved = true;
    } else {
        session_store_soon(session);
    }
}

static void log_compare(struct core *core, struct session *session, struct session_log *log)
{
    uint16_t own = session_log_own_bit(core, log);
    peer_logs_check(core, log, own);
    if (log->was_told) {
        session_log_moved(session, log);
    }
    log->was_told = log->was_told && own != 0 && !own_log_pass(core, session, log, own);
}

void session_logs_compare(struct core *core, struct session *session)
{
    if (core->now_ms - session->compared_ms < SESSION_WAIT_MS) {
        return;
    }
    session->compared_ms = core->now_ms;
    log_compare(core, session, &session->log);
    for (unsigned i = 0; i < FOLLOWS_COMPARED && !list_is_empty(&session->follows); i++) {
        struct list *at = session->follows.next;
        if (follow_at(at)->is_in) {
            log_compare(core, session, &follow_at(at)->log);
        }
        list_remove(at);
        list_append(&session->follows, at);
    }
}

void session_logs_ask_all(struct session *session)
{
    session->log.failed = session->log.silent = 0;
    list_for_each(at, &session->follows)
    {
        follow_at(at)->log.failed = follow_at(at)->log.silent = 0;
    }
}

void session_logs_restart(struct session *session)
{
    session_log_restart(&session->log);
    list_for_each(at, &session->follows)
    {
        if (!follow_at(at)->is_done) {
            session_log_restart(&follow_at(at)->log);
        }
    }
}

void session_follow_reopen(struct follow *follow)
{
    if (follow->is_done) {
        follow->is_done = false;
        session_log_restart(&follow->log);
    }
}

void session_queue_forget(struct session *session, const struct session_log *log)
{
    uint8_t left = 0;
    for (uint8_t i = 0; i < session->queue_count; i++) {
        const struct session_event *event = &session->queue[i];
        if (session_log_of(session, event) != log) {
            session->queue[left++] = *event;
        }
    }
    session->queue_count = left;
}
