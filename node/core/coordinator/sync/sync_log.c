/* A page of one replica's log: what is asked for, and which of its events are news. */
#include "base/assert.h"
#include "node/core/coordinator/sync/session_logs.h"
#include "node/core/coordinator/sync/sync.h"
#include "node/core/replica/log/log_rows.h"
#include "node/core/state.h"

/* Rows that may hold something of later than when the user came into the channel, and than when the
 * device was linked, where that is all that is known of the log; whatever the nodes' clocks say. */
static uint64_t rows_since_ms(const struct sync *sync, const struct session_position *from)
{
    uint64_t since_ms = sync->is_channel ? hlc_unix_ms(sync->from) : 0;
    if (from->incarnation == 0 && from->sequence != UINT64_MAX && from->sequence > since_ms) {
        since_ms = from->sequence;
    }
    return since_ms > 2 * CLOCK_WRONG_MS ? since_ms - 2 * CLOCK_WRONG_MS : 0;
}

struct message_log_read sync_log_query(const struct core *core, const struct sync *sync,
                                       const struct session *session)
{
    const struct session_position *from = &sync->log->positions[sync->reading];
    return (struct message_log_read){.topology_version = core->cluster.topology->version,
                                     .user = sync->log->owner,
                                     .device = session->device,
                                     .session = session->number,
                                     .incarnation = from->incarnation,
                                     .after = from->sequence,
                                     .only_end =
                                         from->incarnation == 0 && from->sequence == UINT64_MAX,
                                     .since_ms = rows_since_ms(sync, from)};
}

uint32_t sync_log_count(const struct message_log *log)
{
    struct log_rows_reader reader;
    struct log_rows_event event;
    uint32_t count = 0;
    log_rows_begin(&reader, log->packed);
    while (count < SYNC_EVENTS_MAX && log_rows_next(&reader, &event)) {
        count++;
    }
    return count;
}

static struct session_position position_before(const struct message_log *log,
                                               const struct log_rows_event *event)
{
    COLUMBA_ASSERT(event->sequence > 0); /* log_rows_are_valid */
    return (struct session_position){
        .incarnation = log->incarnation, .sequence = event->sequence - 1, .skip = event->place};
}

void sync_log_take(struct core *core, struct sync *sync, struct session *session,
                   const struct message_log *log)
{
    COLUMBA_ASSERT(sync->reading < sync->log->position_count);
    struct session_position was = sync->log->positions[sync->reading];
    bool is_same = was.incarnation == log->incarnation && !sync->query.only_end;
    COLUMBA_ASSERT(session->limit > 0 && session->limit <= SYNC_EVENTS_MAX);
    struct log_rows_reader reader;
    struct log_rows_event event;
    bool is_cut = false;
    sync->after =
        (struct session_position){.incarnation = log->incarnation, .sequence = log->up_to};
    log_rows_begin(&reader, log->packed);
    while (log_rows_next(&reader, &event)) {
        bool is_had = is_same && event.sequence == was.sequence + 1 && event.place < was.skip;
        struct session_event shown = {.conversation = event.conversation,
                                      .message = event.message,
                                      .kind = event.kind,
                                      .is_own = (event.flags & EVENT_IS_OWN) != 0,
                                      .begins_following =
                                          event_begins_following(event.kind, event.flags),
                                      .is_of_channel = sync->is_channel};
        if (is_had || session_has_told(core, session, &shown)) {
            continue;
        }
        if (sync->item_count == session->limit) {
            sync->after = position_before(log, &event);
            is_cut = true;
            break;
        }
        sync->items[sync->item_count++] =
            (struct sync_item){.event = shown, .before = position_before(log, &event)};
    }
    uint16_t replica = (uint16_t)(1u << sync->reading);
    if (is_cut || log->more) {
        sync->log->unread |= replica;
        session->is_behind = true;
    } else {
        sync->log->covered |= replica;
        session_log_read_to_end(core, session, sync->log);
    }
}
