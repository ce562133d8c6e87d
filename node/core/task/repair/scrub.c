#include "node/core/task/repair/scrub.h"

#include <sys/param.h>

#include "base/assert.h"
#include "node/core/machine/doubts.h"
#include "node/core/machine/partition.h"
#include "node/core/state.h"
#include "node/core/task/repair/catch_up.h"
#include "node/core/task/repair/scrub_notes.h"
#include "node/core/task/repair/scrub_report.h"
#include "node/core/task/repair/scrub_row.h"
#include "node/core/task/repair/scrub_worker.h"
#include "node/core/task/repair/write_ring.h"

#define POLL_MS 1000U
/* A crash loses the doubts of at most this time. Progress is saved once in each repair_pause. */
#define DOUBTS_SAVE_MS 5000U
/* Doubts that need no comparison are dropped so many at a time, to keep a step short. */
#define DOUBTS_SKIPPED_MAX 256U

/* ---- choosing a pass ---- */

static bool pass_is_free(const struct core *core, const struct scrub_pass *pass)
{
    return pass->worker == NULL && core->now_ms >= pass->retry_ms;
}

static bool order_is_ready(const struct core *core, const struct scrub_range *range)
{
    if (range->order.cursor.size == 0 || !pass_is_free(core, &range->order)) {
        return false;
    }
    const uint16_t up = scrub_range_up(core, range);
    if (scrub_range_confirmed(core, range) != up) {
        return false;
    }
    return range->order.needs_all ? up == scrub_range_all(range) : __builtin_popcount(up) > 1;
}

static struct scrub_worker *order_next(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        struct scrub_range *range = &scrub->ranges[i];
        if (order_is_ready(core, range)) {
            return scrub_worker_create(core, LANE_ORDER, range, &range->order,
                                       scrub_range_up(core, range));
        }
    }
    return NULL;
}

static bool routine_is_ready(const struct core *core, const struct scrub_range *range)
{
    if (!scrub_range_is_due(core, range) || !pass_is_free(core, &range->routine)) {
        return false;
    }
    const uint16_t ready = scrub_range_confirmed(core, range) & scrub_range_intact(core, range);
    return ready == scrub_range_all(range) && range->order.cursor.size == 0;
}

static struct scrub_worker *routine_next(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    struct scrub_range *oldest = NULL;
    if (core->now_ms < core->started_ms + core->config.repair_pause_ms) {
        return NULL;
    }
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        struct scrub_range *range = &scrub->ranges[i];
        const bool is_older = oldest == NULL || range->through_ms < oldest->through_ms;
        if (is_older && routine_is_ready(core, range)) {
            oldest = range;
        }
    }
    if (oldest == NULL) {
        return NULL;
    }
    if (oldest->routine.cursor.size == 0) {
        oldest->routine = scrub_pass_of(oldest->first, oldest->last, 0);
        oldest->pass_bytes = 0;
    }
    return scrub_worker_create(core, LANE_ROUTINE, oldest, &oldest->routine,
                               scrub_range_all(oldest));
}

/* Takes the sweep's next doubt, up to the end of its range. False: the sweep has ended. */
static bool doubt_take(struct core *core, struct token_span *out_span)
{
    struct scrub *scrub = core->repair.scrub;
    struct token_spans *spans = &core->repair.doubts->spans;
    const uint32_t index = token_spans_find(spans, core->cluster.self, scrub->doubt_token);
    const bool is_found = index < spans->count && spans->all[index].node == core->cluster.self;
    if (scrub->doubt_token == 0) {
        scrub->has_doubt_failed = false;
    }
    if (is_found) {
        struct token_span span = spans->all[index];
        span.first = MAX(span.first, scrub->doubt_token);
        const struct scrub_range *range = scrub_range_from(scrub, span.first);
        if (range != NULL) {
            span.last = MIN(span.last, range->first > span.first ? range->first - 1 : range->last);
        }
        token_spans_cut(spans, span);
        *out_span = span;
    }
    scrub->doubt_token = is_found ? out_span->last + 1 : 0;
    if (scrub->doubt_token == 0) {
        scrub->doubts_due_ms = 0;
    }
    return is_found;
}

/* Each absent replica is to repeat the comparison when it returns. NULL: nothing runs now. */
static struct scrub_worker *doubt_begin(struct core *core, struct token_span span)
{
    struct scrub_range *range = scrub_range_from(core->repair.scrub, span.first);
    if (range == NULL || range->first > span.first) {
        return NULL;
    }
    const uint16_t present = scrub_range_intact(core, range) |
                             replicas_bit(&core->cluster, range->replicas, core->cluster.self);
    const bool is_alone = __builtin_popcount(present) == 1;
    for (unsigned i = 0; i < range->replicas->settled; i++) {
        if ((present >> i & 1U) == 0) {
            doubts_add(core, core->cluster.handles[range->replicas->node[i]], span.first,
                       span.last);
        }
    }
    if (is_alone) {
        return NULL;
    }
    struct scrub_pass pass = scrub_pass_of(span.first, span.last, 0);
    struct scrub_worker *worker = scrub_worker_create(core, LANE_DOUBT, range, &pass, present);
    if (worker == NULL) {
        doubts_add(core, span.node, span.first, span.last);
    }
    return worker;
}

static struct scrub_worker *doubt_next(struct core *core)
{
    const struct scrub *scrub = core->repair.scrub;
    struct scrub_worker *worker = NULL;
    for (unsigned i = 0; worker == NULL && i < DOUBTS_SKIPPED_MAX; i++) {
        struct token_span span;
        if (scrub->doubts_due_ms == 0 || core->now_ms < scrub->doubts_due_ms) {
            break;
        }
        if (doubt_take(core, &span)) {
            worker = doubt_begin(core, span);
        }
    }
    return worker;
}

/* In turn, so that ranges which keep failing hold up no others. */
static struct scrub_worker *catch_up_next(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        struct scrub_range *range = &scrub->ranges[scrub->catch_up_range];
        struct scrub_pass *pass = &range->catch_up.pass;
        scrub->catch_up_range = (scrub->catch_up_range + 1) % scrub->range_count;
        const uint16_t others = pass_is_free(core, pass) ? catch_up_plan(core, range) : 0;
        if (others != 0) {
            const uint16_t self = replicas_bit(&core->cluster, range->replicas, core->cluster.self);
            return scrub_worker_create(core, LANE_CATCH_UP, range, pass, others | self);
        }
    }
    return NULL;
}

/* ---- lanes ---- */

static bool is_enabled(const struct core *core)
{
    return core->mode == NODE_SERVING && core->config.repair_bytes_per_s > 0 &&
           core->cluster.topology->node_count > 1;
}

/* Rows that are being streamed would be found to differ, and come a second time. A gain catches up
 * even where repair is disabled. */
static bool lane_may_run(const struct core *core, enum scrub_lane_kind kind)
{
    if (kind == LANE_CATCH_UP) {
        return repair_is_awaited(core) && !core->streaming.is_under_way &&
               core->now_ms >= core->repair.from_ms;
    }
    return is_enabled(core) &&
           (kind == LANE_ORDER ? !core->streaming.is_under_way : !repair_is_awaited(core));
}

static uint64_t slot_due_ms(const struct core *core, enum scrub_lane_kind kind, unsigned slot)
{
    const struct scrub_lane *lane = &core->repair.scrub->lanes[kind];
    const struct scrub_worker *worker = lane->workers[slot];
    if (worker == NULL) {
        return lane->may_have_work ? pacer_due_ms(&lane->pacer) : UINT64_MAX;
    }
    if (worker->is_running) {
        return UINT64_MAX;
    }
    /* Writes during a pause between the two halves of a comparison would look like differences. */
    if (worker->is_finished || worker->survey.has_own) {
        return worker->due_ms;
    }
    return MAX(worker->due_ms, pacer_due_ms(&lane->pacer));
}

static void slot_run(struct core *core, enum scrub_lane_kind kind, unsigned slot)
{
    static struct scrub_worker *(*const next[SCRUB_LANES])(struct core *) = {
        [LANE_CATCH_UP] = catch_up_next,
        [LANE_ORDER] = order_next,
        [LANE_DOUBT] = doubt_next,
        [LANE_ROUTINE] = routine_next};
    struct scrub_lane *lane = &core->repair.scrub->lanes[kind];
    struct scrub_worker **worker = &lane->workers[slot];
    if (*worker == NULL) {
        *worker = next[kind](core);
        lane->may_have_work = *worker != NULL;
    }
    if (*worker == NULL) {
        return;
    }
    if ((*worker)->is_finished) {
        COLUMBA_ASSERT((*worker)->pass->worker != *worker);
        memory_release(core->memory, *worker);
        *worker = NULL;
        lane->may_have_work = true;
    } else {
        scrub_worker_step(core, *worker);
    }
}

static void lane_run(struct core *core, enum scrub_lane_kind kind)
{
    struct scrub_lane *lane = &core->repair.scrub->lanes[kind];
    bool has_worker = false;
    for (unsigned slot = 0; slot < SCRUB_WORKERS; slot++) {
        if (core->now_ms >= slot_due_ms(core, kind, slot)) {
            slot_run(core, kind, slot);
        }
        has_worker |= lane->workers[slot] != NULL;
    }
    if (!has_worker && !lane->may_have_work) {
        lane->idle_ms = core->now_ms;
    }
}

/* ---- polling ---- */

static bool has_absent_replica(const struct core *core, const struct scrub_range *range)
{
    for (unsigned i = 0; i < range->replicas->count; i++) {
        const uint16_t node = core->cluster.handles[range->replicas->node[i]];
        const uint64_t since_ms = MAX(core->repair.scrub->peers[node].seen_ms, core->started_ms);
        if (core->cluster.peers[node].state != PEER_UP &&
            core->now_ms >= since_ms + core->config.repair_pause_ms) {
            return true;
        }
    }
    return false;
}

/* While a down replica blocks the scrub, the others must still converge. */
static void range_stand_in(struct core *core, struct scrub_range *range)
{
    const uint64_t compared_ms = MAX(range->through_ms, range->partial_ms);
    if (core->unix_ms < compared_ms + core->config.scrub_interval_ms * 3 / 2 ||
        !has_absent_replica(core, range)) {
        return;
    }
    const uint16_t intact = scrub_range_intact(core, range);
    if (__builtin_popcount(intact) > 1 && scrub_range_is_led(core, range, intact)) {
        range->partial_ms = core->unix_ms;
        doubts_add(core, core->cluster.self, range->first, range->last);
    }
}

static void range_poll(struct core *core, struct scrub_range *range)
{
    const uint64_t times_ms[] = {range->through_ms, range->unknown_since_ms, range->partial_ms,
                                 range->routine.begun_ms, range->order.begun_ms};
    for (size_t i = 0; i < sizeof(times_ms) / sizeof(*times_ms); i++) {
        if (times_ms[i] > core->unix_ms + CLOCK_WRONG_MS) {
            scrub_range_forget(core, range);
            range->unknown_since_ms = 0;
        }
    }
    if (range->through_ms == 0 && range->unknown_since_ms == 0) {
        range->unknown_since_ms = core->unix_ms;
    }
    range_stand_in(core, range);
}

static void state_poll(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    /* A poll this late means that the process stood still while writes to it timed out. */
    if (scrub->poll_ms != 0 && core->now_ms >= scrub->poll_ms + core->config.write_timeout_ms / 2) {
        scrub_notes_missed(core, scrub->poll_ms);
    }
    scrub->scrubbed_bytes = 0;
    for (uint32_t i = 0; i < scrub->range_count; i++) {
        if (scrub->ranges[i].replicas->count > 1) {
            range_poll(core, &scrub->ranges[i]);
        }
        scrub->scrubbed_bytes += scrub->ranges[i].bytes;
    }
    scrub_notes_poll(core);
    /* The pause lets writes in flight arrive, and other coordinators report the same tokens. */
    if (scrub->doubts_due_ms == 0 &&
        token_spans_count(&core->repair.doubts->spans, core->cluster.self) > 0) {
        scrub->doubts_due_ms = core->now_ms + core->config.repair_pause_ms;
    }
}

static void poll_all(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    if (is_enabled(core)) {
        state_poll(core);
    }
    scrub->poll_ms = core->now_ms + MIN(core->config.repair_pause_ms, POLL_MS);
    for (unsigned kind = 0; kind < SCRUB_LANES; kind++) {
        scrub->lanes[kind].may_have_work = true;
    }
}

/* A clock that is found wrong may have been so when it dated a pass. */
static void clock_poll(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    if (core->clock_is_wrong && !scrub->clock_was_wrong) {
        for (uint32_t i = 0; i < scrub->range_count; i++) {
            scrub_range_forget(core, &scrub->ranges[i]);
            scrub->ranges[i].unknown_since_ms = 0;
        }
        scrub->must_save = true;
    }
    scrub->clock_was_wrong = core->clock_is_wrong;
}

static void save_poll(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    const struct doubts *doubts = core->repair.doubts;
    const uint64_t age_ms = core->now_ms - MAX(scrub->saved_ms, core->started_ms);
    const uint64_t pause_ms = scrub->is_closed ? 0 : core->config.repair_pause_ms;
    bool is_due = scrub->must_save;
    is_due |= scrub->saved_ms != 0 && core->now_ms >= scrub->poll_ms &&
              scrub->trusts_ring != write_ring_is_complete(core);
    is_due |= scrub->has_unsaved && age_ms >= pause_ms;
    is_due |= doubts->has_unsaved && age_ms >= MIN(pause_ms, DOUBTS_SAVE_MS);
    if (is_due && !core->disk_is_full) {
        (void)scrub_save(core); /* without memory, it stays due */
    }
}

static bool is_paused(const struct core *core)
{
    return !repair_is_allowed(core) || core->cluster.topology->node_count == 1 ||
           core->repair.scrub->is_closed;
}

void scrub_tick(struct core *core)
{
    if (is_enabled(core)) {
        clock_poll(core);
        save_poll(core);
    }
    if (is_paused(core)) {
        return;
    }
    if (core->now_ms >= core->repair.scrub->poll_ms) {
        poll_all(core);
    }
    for (unsigned kind = 0; kind < SCRUB_LANES; kind++) {
        if (lane_may_run(core, kind)) {
            lane_run(core, kind);
        }
    }
}

uint64_t scrub_next_due_ms(const struct core *core)
{
    if (is_paused(core)) {
        return UINT64_MAX;
    }
    uint64_t due_ms = core->repair.scrub->poll_ms;
    for (unsigned kind = 0; kind < SCRUB_LANES; kind++) {
        if (!lane_may_run(core, kind)) {
            continue;
        }
        for (unsigned slot = 0; slot < SCRUB_WORKERS; slot++) {
            const uint64_t its_ms = slot_due_ms(core, kind, slot);
            due_ms = MIN(due_ms, its_ms);
        }
    }
    return MAX(due_ms, core->now_ms);
}

void scrub_peer_changed(struct core *core, const struct event *event, bool was_up)
{
    struct scrub *scrub = core->repair.scrub;
    struct scrub_peer *peer = &scrub->peers[event->peer.node];
    peer->has_stopped = event->peer.has_stopped;
    scrub->lanes[LANE_CATCH_UP].may_have_work = true;
    if (!was_up || core->cluster.peers[event->peer.node].state == PEER_UP) {
        return;
    }
    peer->is_confirmed = false;
    peer->seen_ms = core->now_ms;
    scrub_notes_peer_lost(core, event->peer.node);
    for (unsigned kind = 0; kind < SCRUB_LANES; kind++) {
        for (unsigned slot = 0; slot < SCRUB_WORKERS; slot++) {
            if (scrub->lanes[kind].workers[slot] != NULL) {
                scrub_worker_peer_lost(core, scrub->lanes[kind].workers[slot]);
            }
        }
    }
}

void scrub_disk_bytes_set(struct core *core, uint64_t bytes)
{
    core->repair.scrub->disk_bytes = bytes;
}

bool scrub_close(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    if (!is_enabled(core) || scrub->is_closed) {
        return false;
    }
    /* Nobody else may know of the last writes of a coordinator that has just crashed. */
    for (uint16_t node = 0; node < core->cluster.peer_count; node++) {
        if (core->cluster.peers[node].state != PEER_UP && !scrub->peers[node].has_stopped) {
            doubts_add_recent(core, node);
        }
    }
    scrub->is_closed = true;
    scrub->must_save = true;
    return true;
}

static bool doubts_only_pause(const struct core *core)
{
    const struct scrub *scrub = core->repair.scrub;
    for (unsigned i = 0; i < SCRUB_WORKERS; i++) {
        if (scrub->lanes[LANE_DOUBT].workers[i] != NULL) {
            return false;
        }
    }
    for (uint16_t node = 0; node < core->cluster.peer_count; node++) {
        if (core->cluster.peers[node].state != PEER_UP &&
            token_spans_count(&core->repair.doubts->spans, node) > 0) {
            return false;
        }
    }
    const bool is_pausing = scrub->doubts_due_ms == 0 || core->now_ms < scrub->doubts_due_ms;
    return is_pausing && !scrub->has_doubt_failed;
}

bool scrub_keeps_up(const struct core *core)
{
    if (repair_is_awaited(core)) {
        return false;
    }
    return doubts_only_pause(core) && scrub_through_ms(core, 0, UINT64_MAX) != 0;
}
