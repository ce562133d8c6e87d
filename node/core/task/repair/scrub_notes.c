#include "node/core/task/repair/scrub_notes.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "node/core/machine/answer.h"
#include "node/core/machine/doubts.h"
#include "node/core/state.h"
#include "node/core/task/repair/scrub_row.h"
#include "node/core/task/repair/scrub_state.h"
#include "node/core/task/repair/write_ring.h"

#define DOUBT_BYTES (2 * sizeof(uint64_t))
#define TIME_BYTES (4 * sizeof(uint64_t))
/* Of doubts, and of times: together a fifth of a frame. */
#define ENTRIES_MAX 4096U
/* A peer that is still up has run until at least this long ago. */
#define STALL_MAX_MS 60000U
/* Of the last writes. More are worth a note, whose response shows them settled. */
#define UNSETTLED_MAX 1024U
/* Without a write for so long, or for repair_pause, a node is idle. */
constexpr uint32_t IDLE_MS = 1000;
/* Hints on a node that is down are given up after so many times repair_pause: enough for a reboot.
 */
#define HINTS_AWAITED_PAUSES 10U
/* Until gossip has noticed, a node that crashed also looks alive and unreachable. */
#define FAILURE_DETECTION_MS 8000U

struct sent_note {
    uint16_t node;
    uint64_t sent_ms;
};

struct received_note {
    uint16_t node;
    struct answer_to to;
};

/* ---- settling the writes of an idle node ---- */

/* A write's operation lasts until each replica has the write, or a hint or a doubt stands for it.
 */
static bool own_writes_are_settled(const struct core *core)
{
    uint32_t notes = 0;
    for (uint16_t node = 0; node < core->cluster.peer_count; node++) {
        notes += core->repair.scrub->peers[node].is_note_in_flight ? 1 : 0;
    }
    const bool is_durable = !core->batch.has_writes && core->batch.durable + 1 == core->batch.open;
    return core->ops.running == notes && is_durable && !core->disk_is_full &&
           !core->repair.doubts->has_unsaved;
}

static bool ring_is_worth_emptying(const struct core *core)
{
    const struct recent_tokens *ring = &core->repair.doubts->recent[core->cluster.self];
    return ring->count > UNSETTLED_MAX &&
           core->now_ms >= recent_tokens_used_ms(ring) + MIN(core->config.repair_pause_ms, IDLE_MS);
}

static bool has_unsettled_writes(const struct core *core, uint16_t node)
{
    const struct recent_tokens *recent = &core->repair.doubts->recent[node];
    return recent_tokens_first(recent) < recent->count;
}

static void ring_poll(struct core *core)
{
    if (!ring_is_worth_emptying(core) || !own_writes_are_settled(core)) {
        return;
    }
    for (uint16_t node = 0; node < core->cluster.peer_count; node++) {
        if (node != core->cluster.self && has_unsettled_writes(core, node)) {
            return;
        }
    }
    write_ring_empty(core);
}

/* ---- reading a note ---- */

static bool note_is_valid(const struct message_repair_note *note)
{
    struct reader doubts = reader_of(note->doubts);
    if (note->doubts.size % DOUBT_BYTES != 0 || note->doubts.size > ENTRIES_MAX * DOUBT_BYTES) {
        return false;
    }
    while (reader_left(&doubts) > 0) {
        const uint64_t first = reader_u64(&doubts);
        if (reader_u64(&doubts) < first) {
            return false;
        }
    }
    return note->epoch != 0 && note->times.size % TIME_BYTES == 0;
}

static void doubts_read(struct core *core, uint16_t node, struct slice doubts)
{
    for (struct reader reader = reader_of(doubts); reader_left(&reader) > 0;) {
        const uint64_t first = reader_u64(&reader);
        const uint64_t last = reader_u64(&reader);
        doubts_add(core, node, first, last);
    }
}

static void times_read(struct core *core, struct slice times)
{
    for (struct reader reader = reader_of(times); reader_left(&reader) > 0;) {
        const uint64_t first = reader_u64(&reader);
        const uint64_t last = reader_u64(&reader);
        const uint64_t binding = reader_u64(&reader);
        const uint64_t through_ms = reader_u64(&reader);
        struct scrub_range *range = scrub_range_from(core->repair.scrub, first);
        if (range == NULL || range->first != first || range->last != last) {
            continue;
        }
        if (binding == scrub_range_binding(core, range) &&
            through_ms <= core->unix_ms + CLOCK_WRONG_MS) {
            scrub_range_advance(core->repair.scrub, range, through_ms);
        }
    }
}

static void hints_lose(struct core *core, struct scrub_peer *peer)
{
    if (peer->holds_hints) {
        peer->holds_hints = false;
        peer->isolated_ms = 0;
        doubts_add(core, core->cluster.self, 0, UINT64_MAX);
    }
}

static void hints_suspect(const struct core *core, struct scrub_peer *peer)
{
    peer->holds_hints = true;
    peer->isolated_ms = core->now_ms;
}

void scrub_notes_missed(struct core *core, uint64_t since_ms)
{
    COLUMBA_ASSERT(since_ms <= core->now_ms);
    for (uint16_t node = 0; node < core->cluster.peer_count; node++) {
        struct scrub_peer *peer = &core->repair.scrub->peers[node];
        const bool was_up = core->cluster.peers[node].state == PEER_UP ||
                            (peer->seen_ms != 0 && peer->seen_ms >= since_ms);
        if (was_up && node != core->cluster.self) {
            hints_suspect(core, peer);
        }
    }
}

void scrub_notes_peer_lost(struct core *core, uint16_t lost)
{
    const struct scrub_peer *peers = core->repair.scrub->peers;
    const uint64_t since_ms = core->now_ms - MIN(core->now_ms, core->config.repair_pause_ms);
    COLUMBA_ASSERT(core->cluster.peers[lost].state != PEER_UP);
    for (uint16_t node = 0; node < core->cluster.peer_count; node++) {
        if (node != lost && peers[node].seen_ms > since_ms) {
            scrub_notes_missed(core, since_ms);
            return;
        }
    }
}

static void epoch_change(struct core *core, uint16_t node)
{
    struct scrub *scrub = core->repair.scrub;
    if (scrub->peers[node].epoch != 0) {
        doubts_add_recent(core, node);
        hints_lose(core, &scrub->peers[node]);
    }
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        if (cluster_replicates(&core->cluster, scrub->ranges[i].replicas, node)) {
            scrub_range_forget(core, &scrub->ranges[i]);
        }
    }
}

static void note_apply(struct core *core, uint16_t node, const struct message_repair_note *note)
{
    struct scrub *scrub = core->repair.scrub;
    struct scrub_peer *peer = &scrub->peers[node];
    COLUMBA_ASSERT(node != core->cluster.self);
    if (note->epoch != peer->epoch) {
        epoch_change(core, node);
    }
    if (note->crashed_start != peer->crashed_start) {
        doubts_add_recent(core, node);
    }
    /* It had rejected writes, and its doubts about them have gone with it. */
    if (note->crashed_start != peer->crashed_start && peer->is_full) {
        doubts_add(core, node, 0, UINT64_MAX);
    }
    scrub->must_save |= peer->is_full != note->is_full;
    peer->is_full = note->is_full;
    peer->epoch = note->epoch;
    peer->crashed_start = note->crashed_start;
    peer->is_rebuilding = note->is_rebuilding;
    peer->is_disabled = note->is_disabled;
    peer->holds_hints = note->holds_hints || peer->isolated_ms != 0;
    peer->is_confirmed = core->cluster.peers[node].state == PEER_UP;
    if (!core->clock_is_wrong) {
        times_read(core, note->times);
    }
    scrub->lanes[LANE_ORDER].may_have_work = true;
    scrub->lanes[LANE_ROUTINE].may_have_work = true;
}

/* ---- writing one ---- */

static bool holds_hints(const struct core *core, uint16_t node)
{
    return !core->hints.are_known || core->hints.targets[node].kept.messages > 0;
}

/* If not all fit, those around the newest are the ones that the peer lacks. */
static void times_write(const struct core *core, uint16_t node, struct writer *writer)
{
    const struct scrub *scrub = core->repair.scrub;
    const uint32_t count = MIN(scrub->range_count, ENTRIES_MAX);
    const uint32_t begin = scrub->newest_range + scrub->range_count - count / 2;
    for (uint32_t i = 0; i < count; i++) {
        const struct scrub_range *range = &scrub->ranges[(begin + i) % scrub->range_count];
        if (range->through_ms != 0 && cluster_replicates(&core->cluster, range->replicas, node)) {
            writer_u64(writer, range->first);
            writer_u64(writer, range->last);
            writer_u64(writer, scrub_range_binding(core, range));
            writer_u64(writer, range->through_ms);
        }
    }
    COLUMBA_ASSERT(!writer->failed);
}

/* NULL: no memory. */
static struct message *note_make(struct core *core, uint16_t node)
{
    struct scrub *scrub = core->repair.scrub;
    const struct scrub_peer *self = &scrub->peers[core->cluster.self];
    const size_t size = (MIN(scrub->range_count, ENTRIES_MAX) + 1) * TIME_BYTES;
    struct message *message = effects_message(&core->effects, MESSAGE_REPAIR_NOTE);
    uint8_t *buffer = effects_allocate(&core->effects, size);
    if (message == NULL || buffer == NULL) {
        return NULL;
    }
    struct writer times = writer_of(buffer, size);
    times_write(core, node, &times);
    message->repair_note =
        (struct message_repair_note){.epoch = self->epoch,
                                     .crashed_start = self->crashed_start,
                                     .is_rebuilding = core->is_rebuilding,
                                     .is_disabled = core->config.repair_bytes_per_s == 0,
                                     .holds_hints = holds_hints(core, node),
                                     .is_full = core->disk_is_full,
                                     .times = writer_done(&times)};
    return message;
}

static void note_answer(struct core *core, uint16_t node, const struct answer_to *to)
{
    struct scrub_peer *peer = &core->repair.scrub->peers[node];
    struct message *message = note_make(core, node);
    if (message != nullptr) {
        message->repair_note.is_settled = own_writes_are_settled(core);
    }
    mail_answer(core, to, message);
    peer->told_hints |= holds_hints(core, node);
    peer->told_full |= core->disk_is_full;
}

static void doubts_committed(struct core *core, struct op *op)
{
    const struct received_note *received = op->request;
    if (op->status.error == COLUMBA_OK) {
        note_answer(core, received->node, &received->to);
    } else {
        core_refuse(core, received->to.connection, received->to.request_id, ERR_UNAVAILABLE, NULL);
    }
    op_end(core, op);
}

/* The response makes the sender forget the doubts. False: there is no room. */
static bool doubts_commit(struct core *core, uint16_t node, const struct answer_to *to)
{
    COLUMBA_ASSERT(!core->disk_is_full);
    const bool has_room = core->mode == NODE_SERVING && batch_has_room(&core->batch);
    struct op *op = has_room ? op_begin(core) : NULL;
    if (op == NULL) {
        return false;
    }
    struct received_note *received = op_allocate(op, sizeof(*received));
    if (received == NULL || (core->repair.doubts->has_unsaved && !scrub_save(core))) {
        op_end(core, op);
        return false;
    }
    *received = (struct received_note){.node = node, .to = *to};
    op->request = received;
    batch_wait_op(&core->batch, op, doubts_committed);
    return true;
}

void scrub_note_receive(struct core *core, const struct message_repair_note *note, uint16_t node,
                        const struct answer_to *to)
{
    if (!note_is_valid(note) || node == core->cluster.self) {
        core->counters.comparisons_refused++;
        core_refuse(core, to->connection, to->request_id, ERR_INVALID, NULL);
    } else if (core->repair.scrub->is_closed) {
        core_refuse(core, to->connection, to->request_id, ERR_UNAVAILABLE, NULL);
    } else {
        note_apply(core, node, note);
        doubts_read(core, core->cluster.self, note->doubts);
        if (note->doubts.size == 0 || core->disk_is_full) {
            note_answer(core, node, to);
        } else if (!doubts_commit(core, node, to)) {
            core_refuse(core, to->connection, to->request_id, ERR_OVERLOADED, NULL);
        }
    }
}

/* ---- sending one ---- */

static void note_end(struct core *core, struct op *op)
{
    const struct sent_note *sent = op->request;
    struct scrub *scrub = core->repair.scrub;
    struct scrub_peer *peer = &scrub->peers[sent->node];
    COLUMBA_ASSERT(peer->is_note_in_flight);
    peer->is_note_in_flight = false;
    if (peer->sent_doubts.size == 0) {
        core->repair.mending--;
    } else {
        scrub->has_unsaved = true;
    }
    peer->sent_doubts = slice_of(nullptr, 0);
    op_deadline_clear(op);
    op_end(core, op);
}

static void note_fail(struct core *core, struct op *op)
{
    const struct sent_note *sent = op->request;
    struct scrub_peer *peer = &core->repair.scrub->peers[sent->node];
    peer->is_note_due = true;
    doubts_read(core, sent->node, peer->sent_doubts);
    note_end(core, op);
}

static void note_answered(struct core *core, struct op *op, uint16_t node,
                          const struct message *message)
{
    if (message->type != MESSAGE_REPAIR_NOTE || !note_is_valid(&message->repair_note)) {
        note_fail(core, op);
        return;
    }
    /* Any other note may have waited in a buffer since before the writes that were missed. */
    const struct sent_note *sent = op->request;
    struct scrub_peer *peer = &core->repair.scrub->peers[node];
    if (sent->sent_ms > peer->isolated_ms) {
        peer->isolated_ms = 0;
    }
    note_apply(core, node, &message->repair_note);
    doubts_settle(core, node, sent->sent_ms);
    if (message->repair_note.is_settled && ring_is_worth_emptying(core)) {
        recent_tokens_settle(&core->repair.doubts->recent[node], sent->sent_ms);
    }
    note_end(core, op);
    ring_poll(core);
}

/* Doubts gather for a pause, so that a partition that keeps missing writes is sent once. */
static uint32_t doubts_due(const struct core *core, uint16_t node)
{
    const bool is_due = core->now_ms >= core->repair.scrub->peers[node].doubts_due_ms;
    return is_due ? MIN(token_spans_count(&core->repair.doubts->spans, node), ENTRIES_MAX) : 0;
}

static struct slice doubts_take(struct core *core, struct op *op, uint16_t node)
{
    struct token_spans *spans = &core->repair.doubts->spans;
    const uint32_t count = doubts_due(core, node);
    uint8_t *buffer = count == 0 ? NULL : op_allocate(op, count * DOUBT_BYTES);
    if (buffer == NULL) {
        return slice_of(NULL, 0);
    }
    const uint32_t begin = token_spans_find(spans, node, 0);
    struct writer writer = writer_of(buffer, count * DOUBT_BYTES);
    for (uint32_t i = begin; i < begin + count; i++) {
        writer_u64(&writer, spans->all[i].first);
        writer_u64(&writer, spans->all[i].last);
    }
    token_spans_remove(spans, begin, count);
    core->repair.scrub->peers[node].doubts_due_ms = core->now_ms + core->config.repair_pause_ms;
    return writer_done(&writer);
}

static void note_send(struct core *core, uint16_t node)
{
    struct scrub_peer *peer = &core->repair.scrub->peers[node];
    struct message *message = note_make(core, node);
    struct op *op = message == NULL ? NULL : op_begin_coordinated(core);
    if (op == NULL) {
        return;
    }
    struct sent_note *sent = op_allocate(op, sizeof(*sent));
    if (sent == NULL) {
        op_end(core, op);
        return;
    }
    sent->node = node;
    sent->sent_ms = core->now_ms;
    peer->sent_doubts = doubts_take(core, op, node);
    if (peer->sent_doubts.size == 0) {
        core->repair.mending++; /* a drain waits only for doubts, which would be compared twice */
    }
    message->repair_note.doubts = peer->sent_doubts;
    peer->is_note_due = false;
    peer->is_note_in_flight = true;
    peer->told_hints = message->repair_note.holds_hints;
    peer->told_full = message->repair_note.is_full;
    op->request = sent;
    op->answered = note_answered;
    op_deadline_set(core, op, DEADLINE_WRITE, note_fail);
    mail_ask(core, node, op_reference(op), message);
}

static bool has_writes_to_settle(const struct core *core, uint16_t node)
{
    const struct recent_tokens *recent = &core->repair.doubts->recent[node];
    if (ring_is_worth_emptying(core) && has_unsettled_writes(core, node)) {
        return true;
    }
    return recent->count - recent_tokens_first(recent) > UNSETTLED_MAX &&
           core->now_ms >= recent_tokens_used_ms(recent) + doubts_settling_ms(core);
}

/* A new process's requests say nothing of the hints that the last one owed. */
static void writes_settle(struct core *core, uint16_t node)
{
    const struct scrub_peer *peer = &core->repair.scrub->peers[node];
    if (peer->is_confirmed || peer->seen_ms == 0) {
        const uint64_t used_ms = recent_tokens_used_ms(&core->repair.doubts->recent[node]);
        const uint64_t up_ms = core->now_ms - MIN(core->now_ms, STALL_MAX_MS);
        doubts_settle(core, node, MAX(MIN(used_ms, core->now_ms), up_ms));
    }
}

static bool note_is_due(const struct core *core, uint16_t node)
{
    const struct scrub *scrub = core->repair.scrub;
    const struct scrub_peer *peer = &scrub->peers[node];
    if (peer->is_note_in_flight) {
        return false;
    }
    if (peer->told_full != core->disk_is_full) {
        return true;
    }
    /* Peers should hear of a crash before new writes overflow the last ones that they recall. */
    const bool has_crashed =
        scrub->peers[core->cluster.self].crashed_start == core->config.start_count;
    const bool is_urgent = has_crashed || core->repair.order.task != 0;
    if (!is_urgent && core->now_ms < core->started_ms + core->config.repair_pause_ms) {
        return false;
    }
    if (peer->isolated_ms != 0 || has_writes_to_settle(core, node)) {
        return true;
    }
    /* The end of a rebuild is polled for: a response may have overtaken a note that reported it. */
    return peer->is_note_due || !peer->is_confirmed || peer->is_rebuilding ||
           peer->told_hints != holds_hints(core, node) || doubts_due(core, node) > 0;
}

static void absence_poll(struct core *core, uint16_t node)
{
    struct scrub_peer *peer = &core->repair.scrub->peers[node];
    const uint64_t absent_ms = core->now_ms - MAX(peer->seen_ms, core->started_ms);
    const uint64_t pause_ms = core->config.repair_pause_ms;
    if (absent_ms >= pause_ms && !peer->has_stopped) {
        doubts_add_recent(core, node);
    }
    /* Other nodes still reach it, so it coordinates writes that it cannot send here. */
    if (absent_ms >= MAX(pause_ms, FAILURE_DETECTION_MS) &&
        cluster_is_alive(&core->cluster, node) && !peer->holds_hints) {
        hints_suspect(core, peer);
    }
    if (MIN(absent_ms, core->now_ms - peer->isolated_ms) >= HINTS_AWAITED_PAUSES * pause_ms) {
        hints_lose(core, peer);
    }
}

void scrub_notes_poll(struct core *core)
{
    for (uint16_t node = 0; node < core->cluster.peer_count; node++) {
        if (node == core->cluster.self) {
            doubts_settle(core, node, core->now_ms);
            continue;
        }
        if (core->cluster.peers[node].state != PEER_UP) {
            absence_poll(core, node);
            continue;
        }
        writes_settle(core, node);
        if (note_is_due(core, node)) {
            note_send(core, node);
        }
    }
    ring_poll(core);
}
