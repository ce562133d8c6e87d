#include "node/core/replica/session/signal.h"

#include "base/assert.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"

static struct slice signal_from(const struct signal *signal)
{
    return slice_of(signal->from, signal->from_size);
}

/* ---- as they come ---- */

static struct signal *signal_find(const struct session *session, const struct message_tell *tell)
{
    list_for_each(at, &session->signals.all)
    {
        struct signal *signal = container_of(at, struct signal, link);
        if (signal->kind == tell->kind && id_equal(&signal->conversation, &tell->conversation) &&
            slice_equal(signal_from(signal), tell->from)) {
            return signal;
        }
    }
    return NULL;
}

static struct signal *signal_make(struct core *core, const struct message_tell *tell)
{
    struct signal *signal = core->sessions.signal_count >= SIGNALS_MAX
                                ? NULL
                                : memory_allocate(core->memory, sizeof(*signal) + tell->from.size);
    COLUMBA_ASSERT(tell->from.size <= NAME_MAX_BYTES);
    if (signal != NULL) {
        *signal = (struct signal){.conversation = tell->conversation,
                                  .kind = (uint8_t)tell->kind,
                                  .from_size = (uint16_t)tell->from.size};
        if (tell->from.size > 0) {
            memcpy(signal->from, tell->from.data, tell->from.size);
        }
        core->sessions.signal_count++;
    }
    return signal;
}

static void session_tell(struct core *core, struct session *session,
                         const struct message_tell *tell)
{
    struct session_signals *signals = &session->signals;
    if (!session->is_complete) {
        return; /* it is busy with what was */
    }
    struct signal *signal = signal_find(session, tell);
    if (signal == NULL) {
        COLUMBA_ASSERT(signals->count <= SESSION_SIGNALS_MAX);
        if (signals->count == SESSION_SIGNALS_MAX) {
            signal_end(core, session, container_of(signals->all.next, struct signal, link));
        }
        signal = signal_make(core, tell);
        if (signal == NULL) {
            return;
        }
        signals->count++;
        list_append(&signals->all, &signal->link);
    }
    signal->at_ms = core->now_ms;
    /* Watermarks overtake each other on the way: the greater one counts. */
    if (id_compare(&tell->message, &signal->message) > 0) {
        signal->message = tell->message;
    }
    signals_wait(core, session);
}

void replica_tell(struct core *core, const struct message_tell *tell)
{
    if (core->sessions.count == 0 || tell->topology_version != core->cluster.topology->version ||
        happening_about(tell->kind) != ABOUT_SIGNAL || tell->from.size > NAME_MAX_BYTES) {
        return;
    }
    for (uint32_t i = 0; i < tell->user_count; i++) {
        struct session *session = NULL;
        while ((session = session_of_user(&core->sessions, &tell->users[i], session)) != NULL) {
            session_tell(core, session, tell);
        }
    }
}

/* ---- as they are told ---- */

static void old_drop(struct core *core, struct session *session)
{
    list_for_each_safe(at, &session->signals.all)
    {
        struct signal *signal = container_of(at, struct signal, link);
        if (core->now_ms - signal->at_ms > SIGNAL_MAX_AGE_MS) {
            signal_end(core, session, signal);
        }
    }
}

bool signals_are_due(struct core *core, struct session *session)
{
    old_drop(core, session);
    COLUMBA_ASSERT((session->signals.count == 0) == list_is_empty(&session->signals.all));
    return session->signals.count > 0 && core->now_ms - session->signals.told_ms >= SIGNAL_PAUSE_MS;
}

void signals_wait(struct core *core, struct session *session)
{
    struct session_signals *signals = &session->signals;
    COLUMBA_ASSERT((signals->count == 0) == list_is_empty(&signals->all));
    if (signals->count == 0 || !list_is_empty(&signals->link)) {
        return;
    }
    if (core->now_ms - signals->told_ms >= SIGNAL_PAUSE_MS) {
        list_append(&core->sessions.signalled, &signals->link);
        return;
    }
    signals->quiet_ms = core->now_ms;
    list_append(&core->sessions.quiet, &signals->link);
}

uint32_t signals_take(struct core *core, struct session *session, uint32_t room,
                      struct message_sync_event *out_events)
{
    uint32_t count = 0;
    old_drop(core, session);
    list_for_each_safe(at, &session->signals.all)
    {
        struct signal *signal = container_of(at, struct signal, link);
        uint8_t *from =
            count < room ? effects_allocate(&core->effects, signal->from_size + 1u) : NULL;
        if (from == NULL) {
            break;
        }
        memcpy(from, signal->from, signal->from_size);
        out_events[count++] =
            (struct message_sync_event){.kind = signal->kind,
                                        .conversation = signal->conversation,
                                        .message = signal->message,
                                        .record = slice_of(from, signal->from_size)};
        signal_end(core, session, signal);
    }
    if (count > 0) {
        session->signals.told_ms = core->now_ms;
    }
    return count;
}

static struct session_signals *quiet_first(const struct core *core)
{
    const struct list *quiet = &core->sessions.quiet;
    return list_is_empty(quiet) ? NULL : container_of(quiet->next, struct session_signals, link);
}

void signals_tick(struct core *core)
{
    struct session_signals *signals;
    while ((signals = quiet_first(core)) != NULL &&
           signals->quiet_ms + SIGNAL_PAUSE_MS <= core->now_ms) {
        list_remove(&signals->link);
        list_append(&core->sessions.signalled, &signals->link);
    }
}

uint64_t signals_next_due_ms(const struct core *core)
{
    const struct session_signals *signals = quiet_first(core);
    return signals == NULL ? UINT64_MAX : signals->quiet_ms + SIGNAL_PAUSE_MS;
}
