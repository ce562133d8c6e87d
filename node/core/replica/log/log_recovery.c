#include "node/core/replica/log/log_recovery.h"

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/replica/page/dead_runs_kept.h"
#include "node/core/replica/log/fold.h"
#include "node/core/state.h"

/* A full tail of users with one event each is folded in twenty seconds, beside the node's work. */
#define RECOVERED_USERS 128u
#define RECOVERED_PAUSE_MS 5u

static void messages_recover(struct core *core, struct reader *reader)
{
    while (reader_left(reader) > 0) {
        uint8_t kind = reader_u8(reader);
        struct log_event event = {.kind = kind & (uint8_t)~ARRIVAL_HAS_LIFETIME};
        event.conversation = reader_id(reader);
        event.message = reader_id(reader);
        event.lifetime_s = (kind & ARRIVAL_HAS_LIFETIME) != 0 ? reader_u32(reader) : 0;
        for (uint16_t left = reader_u16(reader); left > 0; left--) {
            event.flags = reader_u8(reader);
            struct id user = reader_id(reader);
            if (reader->failed) {
                return;
            }
            log_tail_append(&core->user_log.tail, &user, &event);
        }
    }
}

/* False: no room; the row is left for a later try. */
static bool row_recover(struct core *core, uint64_t sequence, struct slice value)
{
    struct reader reader = reader_of(value);
    if (reader_u8(&reader) != USER_LOG_FORMAT) {
        return true;
    }
    uint32_t events_max = (uint32_t)(reader_left(&reader) / ARRIVAL_USER_BYTES);
    /* This start's open row makes way. */
    if (core->mode == NODE_FAILED || !user_log_row_end(core) || !fold_make_room(core, events_max)) {
        return false;
    }
    log_tail_row_open(&core->user_log.tail, sequence);
    messages_recover(core, &reader);
    log_tail_row_close(&core->user_log.tail);
    core->user_log.has_recovered = true;
    core->user_log.recovered_end = core->user_log.tail.events_end;
    return true;
}

static void waiting_go_on(struct core *core)
{
    bool is_whole = user_log_is_whole(&core->user_log);
    struct list going;
    list_init(&going);
    while (!list_is_empty(&core->user_log.waiting)) {
        struct list *first = core->user_log.waiting.next;
        list_remove(first);
        list_append(&going, first);
    }
    while (!list_is_empty(&going)) {
        struct op *op = container_of(going.next, struct op, link);
        COLUMBA_ASSERT(op->state == OP_RUNNING && op->committed != NULL);
        list_remove(&op->link);
        op->status.error = is_whole ? COLUMBA_OK : ERR_OVERLOADED;
        op->committed(core, op);
    }
}

void log_recover(struct core *core)
{
    static const struct recovery_kind kind = {.table = LOCAL_ARRIVAL,
                                              .row = row_recover,
                                              .ended = waiting_go_on,
                                              .next = dead_runs_recover};
    recovery_try(core, &core->user_log.recovery, &kind);
}

uint64_t log_recovered_due_ms(const struct core *core)
{
    const struct user_log *log = &core->user_log;
    bool may_fold = user_log_is_whole(log) && core->mode == NODE_SERVING && !core->disk_is_full;
    return log->has_recovered && may_fold ? log->recovered_due_ms : UINT64_MAX;
}

void log_recovered_fold(struct core *core)
{
    struct user_log *log = &core->user_log;
    bool is_all;
    if (core->now_ms < log_recovered_due_ms(core)) {
        return;
    }
    log->recovered_due_ms =
        core->now_ms + RECOVERED_PAUSE_MS * background_slowdown(core, BACKGROUND_BACKFILL);
    if (batch_has_room(&core->batch) &&
        fold_before(core, log->recovered_end, RECOVERED_USERS, &is_all)) {
        log->has_recovered = !is_all;
    }
}
