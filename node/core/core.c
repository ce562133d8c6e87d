#include "node/core/core.h"

#include "base/assert.h"
#include "node/core/coordinator/done.h"
#include "node/core/coordinator/read/read.h"
#include "node/core/coordinator/sync/cut_off.h"
#include "node/core/coordinator/sync/disconnect.h"
#include "node/core/coordinator/sync/receipt_screen.h"
#include "node/core/coordinator/sync/sync.h"
#include "node/core/coordinator/sync/typing_screen.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/clock.h"
#include "node/core/machine/tail.h"
#include "node/core/replica/acceptor.h"
#include "node/core/replica/collect.h"
#include "node/core/replica/committed.h"
#include "node/core/replica/compare.h"
#include "node/core/replica/page/dead_runs_kept.h"
#include "node/core/replica/log/fanout.h"
#include "node/core/replica/log/fold.h"
#include "node/core/replica/ids_bound.h"
#include "node/core/replica/keys.h"
#include "node/core/replica/log/log_read.h"
#include "node/core/replica/log/logs_read.h"
#include "node/core/replica/log/log_recovery.h"
#include "node/core/replica/session/news.h"
#include "node/core/replica/read.h"
#include "node/core/replica/read_batch.h"
#include "node/core/replica/relay.h"
#include "node/core/replica/session/signal.h"
#include "node/core/replica/write.h"
#include "node/core/coordinator/members/backend_check.h"
#include "node/core/request/device_set.h"
#include "node/core/request/table.h"
#include "node/core/state.h"
#include "node/core/task/repair/hint_replay.h"
#include "node/core/task/repair/scrub.h"
#include "node/core/task/repair/scrub_notes.h"
#include "node/core/task/repair/scrub_row.h"
#include "node/core/task/peer_change.h"
#include "node/core/task/delivery/push.h"
#include "node/core/task/delivery/takeover.h"
#include "node/core/task/cleanup/change_trim.h"
#include "node/core/task/cleanup/erase_batch.h"
#include "node/core/task/cleanup/trim.h"
#include "node/core/write_observers.h"

/* With nothing due, the core still wants to look this often. */
#define IDLE_TICK_MS 1000u
/* In one step of a node that stops: their rows must find room in a batch. */
#define FOLD_USERS 256u

void core_now(struct core *core, uint64_t monotonic_ms, uint64_t unix_ms)
{
    COLUMBA_ASSERT(monotonic_ms >= core->now_ms);
    core->now_ms = monotonic_ms;
    clock_set(core, unix_ms);
    clock_prove(core);
}

/* Events. */

static void request_from_node(struct core *core, const struct message *message, uint16_t node,
                              const struct answer_to *to)
{
    write_observe_request(core, node, message);
    switch (message->type) {
    case MESSAGE_WRITE:
        if (message->write.relay_count > 0) {
            replica_relay(core, &message->write, node, to);
        }
        replica_write(core, &message->write, to);
        break;
    case MESSAGE_READ:
        replica_read(core, &message->read, to);
        break;
    case MESSAGE_READ_BATCH:
        replica_read_batch(core, &message->read_batch, to);
        break;
    case MESSAGE_FANOUT:
        replica_fanout(core, &message->fanout, to);
        break;
    case MESSAGE_OUTBOX_DONE:
        outbox_done_all(core, &message->outbox_done);
        break;
    case MESSAGE_TELL:
        if (message->tell.needs_block_check) {
            receipt_screen(core, &message->tell);
        } else {
            typing_screen(core, &message->tell);
        }
        sync_signals_go_on(core);
        break;
    case MESSAGE_RELAYED:
        replica_relayed(core, &message->relayed, node);
        break;
    case MESSAGE_NEWS:
        replica_news(core, &message->news);
        sync_signals_go_on(core);
        break;
    case MESSAGE_LOG_READ:
        replica_log_read(core, &message->log_read, to);
        break;
    case MESSAGE_LISTENING:
        replica_listening(core, &message->listening, to);
        break;
    case MESSAGE_ACTIVITY:
        replica_activity(core, &message->activity, node, to);
        break;
    case MESSAGE_LAST_SEEN:
        replica_last_seen(core, &message->last_seen, to);
        break;
    case MESSAGE_COMPARE:
        replica_compare(core, &message->compare, node, to);
        break;
    case MESSAGE_REPAIR_NOTE:
        scrub_note_receive(core, &message->repair_note, node, to);
        break;
    case MESSAGE_COLLECT:
        replica_collect(core, &message->collect, to);
        break;
    case MESSAGE_DEAD_RUN:
        replica_dead_run(core, &message->dead_run);
        break;
    case MESSAGE_LOGS_READ:
        replica_logs_read(core, &message->logs_read, node, to);
        break;
    case MESSAGE_KEYS_READ:
        replica_keys_read(core, &message->keys_read, to);
        break;
    case MESSAGE_BALLOT:
        replica_ballot(core, &message->ballot, to);
        break;
    default:
        core_refuse(core, to->connection, to->request_id, ERR_NOT_SUPPORTED, NULL);
        break;
    }
}

static void event_request(struct core *core, const struct event *event)
{
    COLUMBA_ASSERT(event->request.connection != 0);
    COLUMBA_ASSERT(event->request.message != NULL);
    if (event->request.node == NODE_NONE) {
        request_from_client(core, event);
        return;
    }
    struct answer_to to = {.connection = event->request.connection,
                           .request_id = event->request.request_id};
    if (event->request.message->type == MESSAGE_LOG_READ) {
        news_reader_note(core, event->request.node, &event->request.message->log_read.user);
    }
    activity_hear(core, event->request.node);
    request_from_node(core, event->request.message, event->request.node, &to);
}

static void event_read_done(struct core *core, const struct event *event)
{
    struct op *op = op_find(core, event->read_done.read_id);
    if (op == NULL || op->read_done == NULL) {
        core->counters.late_answers++;
        return;
    }
    op->read_done(core, op, event);
}

/* Arenas are emptied when no effect points into them any more. */
static void step_begin(struct core *core)
{
    COLUMBA_ASSERT(core->mail.first == NULL);
    core->steps++;
    effects_recycle(&core->effects);
    if (core->effects.first == NULL) {
        op_table_recycle(&core->ops);
    }
}

/* Every step ends with the letters it made, and those that they made. */
static void step_end(struct core *core)
{
    struct letter letter;
    if (!list_is_empty(&core->user_log.waiting)) {
        log_recover(core);
    }
    while (mail_take(&core->mail, &letter)) {
        if (letter.is_answer) {
            answer_deliver_own(core, letter.op, letter.message);
        } else {
            request_from_node(core, letter.message, core->config.self,
                              &(struct answer_to){.op = letter.op});
        }
    }
}

static void time_run(struct core *core)
{
    op_deadlines_run(core);
    read_speculate(core);
    outbox_tick(core);
    takeover_tick(core);
    log_recover(core);
    log_recovered_fold(core);
    dead_runs_tick(core);
    tombstone_probe_tick(core);
    sync_tick(core);
    activity_tick(core);
    cut_off_tick(core);
    disconnect_tick(core);
    trim_tick(core);
    hint_replay_tick(core);
    repair_order_tick(core);
    scrub_tick(core);
    streaming_tick(core);
    rebuild_look(core);
    gain_look(core);
    if (core->logs_take.is_begun) {
        logs_take_tick(core);
    }
    clean_tick(core);
    garbage_tick(core);
    change_trim_tick(core);
    erase_tick(core);
    thread_backfill_tick(core);
    watch_load_tick(core);
    name_survey_tick(core);
    cover_sweep_tick(core);
    recounts_tick(core);
    fingerprints_tick(core);
}

void core_step(struct core *core, const struct event *event)
{
    step_begin(core);
    clock_follow(core, event);
    switch (event->type) {
    case EVENT_REQUEST:
        event_request(core, event);
        break;
    case EVENT_ANSWER:
        activity_hear(core, event->answer.node);
        answer_deliver(core, event->answer.node, event->answer.request_id, event->answer.message);
        break;
    case EVENT_COMMITTED:
        replica_committed(core, event);
        sync_go_on(core);
        break;
    case EVENT_READ_DONE:
        event_read_done(core, event);
        break;
    case EVENT_PEER:
        peer_changed(core, event);
        break;
    case EVENT_DISCONNECTED:
        disconnect_note(core, event->disconnected.connection, &event->disconnected.user);
        break;
    case EVENT_STARTED:
        core->started_ms = core->now_ms;
        outbox_recover(core);
        log_recover(core);
        hints_recover(core);
        rebuild_look(core);
        break;
    case EVENT_CLOCK:
        clock_judged(core, event);
        break;
    case EVENT_PUSHED:
        outbox_push_done(core, &event->pushed.conversation, &event->pushed.message,
                         event->pushed.is_done);
        break;
    case EVENT_PUSH_RECHECK:
        push_recheck_begin(core, &event->recheck);
        break;
    case EVENT_UNREGISTERED:
        device_token_clear(core, event);
        break;
    case EVENT_CHECKED:
        backend_check_finish(core, event);
        break;
    case EVENT_DISK:
        core->disk_is_full = event->disk.is_full;
        core->disk_reserve = (uint8_t)event->disk.reserve;
        break;
    case EVENT_HINTS:
        hints_order(core, event);
        break;
    case EVENT_REPAIR:
        repair_order(core, event->repair.after, event->repair.up_to, event->repair.tables);
        break;
    case EVENT_FOLD:
        fold_oldest(core, FOLD_USERS);
        break;
    case EVENT_TICK:
        time_run(core);
        break;
    }
    step_end(core);
}

void core_turn_end(struct core *core)
{
    step_begin(core);
    done_flush(core);
    if (core->sessions.has_news) {
        sync_go_on(core);
    }
    step_end(core);
}

static bool takes_erase_notes(const struct core *core)
{
    return core->erase.batch != NULL && core->erase.batch->notes.is_on;
}

bool core_effect_next(struct core *core, struct effect *out_effect)
{
    if (takes_erase_notes(core) && erase_notes_effect(&core->erase.batch->notes, out_effect)) {
        return true;
    }
    const bool has_effect = ingest_is_open(&core->ingest)
                                ? ingest_effect_next(core, out_effect)
                                : effects_next(&core->effects, out_effect);
    if (!has_effect) {
        return false;
    }
    if (out_effect->type == EFFECT_MERGE || out_effect->type == EFFECT_DROP ||
        out_effect->type == EFFECT_INGEST) {
        write_observe_effect(core, out_effect);
    }
    return true;
}

uint64_t core_batch_close(struct core *core)
{
    step_begin(core);
    COLUMBA_ASSERT(core->effects.first == NULL); /* what follows must find memory */
    COLUMBA_ASSERT(core->batch.open > core->batch.durable);
    outbox_batch_close(core);
    user_log_batch_close(core);
    hints_batch_close(core);
    tasks_batch_close(core);
    ids_bound_close(core);
    scrub_batch_close(core);
    sessions_batch_closed(core);
    core->batch.has_writes = false;
    COLUMBA_ASSERT(core->outbox.open_row == NULL && !core->user_log.tail.is_open);
    return core->batch.open++;
}

static uint64_t earlier(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

uint64_t core_next_deadline_ms(const struct core *core)
{
    uint64_t due_ms = earlier(core->now_ms + IDLE_TICK_MS, takeover_next_due_ms(core));
    due_ms = earlier(due_ms, op_table_next_due_ms(&core->ops));
    due_ms = earlier(due_ms, sync_next_due_ms(core));
    due_ms = earlier(due_ms, disconnect_next_due_ms(core));
    due_ms = earlier(due_ms, activity_next_due_ms(core));
    due_ms = core->activity.has_lost_peer ? core->now_ms : due_ms;
    due_ms = earlier(due_ms, log_recovered_due_ms(core));
    due_ms = earlier(due_ms, tombstone_probe_due_ms(core));
    due_ms = earlier(due_ms, clean_next_due_ms(core));
    due_ms = earlier(due_ms, trim_next_due_ms(core));
    due_ms = earlier(due_ms, garbage_next_due_ms(core));
    due_ms = earlier(due_ms, thread_backfill_due_ms(core));
    due_ms = earlier(due_ms, watch_load_due_ms(core));
    due_ms = earlier(due_ms, name_survey_due_ms(core));
    due_ms = earlier(due_ms, cover_sweep_due_ms(core));
    due_ms = earlier(due_ms, fingerprints_due_ms(core));
    due_ms = earlier(due_ms, erase_next_due_ms(core));
    due_ms = earlier(due_ms, hint_replay_next_due_ms(core));
    due_ms = core->logs_take.is_begun ? earlier(due_ms, logs_take_next_due_ms(core)) : due_ms;
    due_ms = earlier(due_ms, scrub_next_due_ms(core));
    due_ms = earlier(due_ms, streaming_next_due_ms(core));
    return earlier(due_ms, read_next_due_ms(core));
}
