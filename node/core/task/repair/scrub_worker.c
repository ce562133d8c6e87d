#include "node/core/task/repair/scrub_worker.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "node/core/machine/doubts.h"
#include "node/core/machine/partition.h"
#include "node/core/replica/compare.h"
#include "node/core/state.h"
#include "node/core/task/repair/catch_up.h"
#include "node/core/task/repair/mend.h"
#include "node/core/task/repair/scrub_pace.h"

#define FAILURES_MAX 3U
#define RETRY_MS 1000U
/* A row that cannot be repaired must not keep its range scanning all the time. */
#define REST_FACTOR 9U
/* Writes in flight can make all rows of a chunk seem to differ. A peer that names more invents
 * them.
 */
#define IN_VAIN_MAX (2U * COMPARE_ROWS_MAX)
/* Even the smallest partition costs a block from the disk. */
#define SEEK_BYTES 4096U
/* Summing up a byte costs a small part of what fetching it does, and a catch-up is in a hurry. */
#define CATCH_UP_SUMS_FACTOR 4U

static uint16_t others_of(const struct core *core, const struct scrub_worker *worker)
{
    const uint16_t self = replicas_bit(&core->cluster, worker->range->replicas, core->cluster.self);
    return worker->present & (uint16_t)~self;
}

static bool is_cancelled(const struct scrub_worker *worker)
{
    return worker->pass->worker != worker;
}

static bool has_lost_replica(const struct core *core, const struct scrub_worker *worker)
{
    return (worker->present & ~scrub_range_up(core, worker->range)) != 0;
}

static uint64_t retry_ms(const struct core *core)
{
    return core->now_ms + MIN(core->config.repair_pause_ms, RETRY_MS);
}

static uint64_t rest_ms(const struct core *core, const struct scrub_worker *worker)
{
    const uint64_t rate = worker->lane == LANE_ORDER ? scrub_rate(core, LANE_ORDER)
                                                     : MAX(core->config.repair_bytes_per_s, 1);
    return MIN(worker->unsaved_bytes * REST_FACTOR * 1000 / rate,
               core->config.scrub_interval_ms / 4);
}

/* ---- the end of a pass ---- */

static void pass_complete(struct core *core, const struct scrub_worker *worker)
{
    struct scrub *scrub = core->repair.scrub;
    struct scrub_range *range = worker->range;
    const struct scrub_pass pass = *worker->pass;
    *worker->pass = (struct scrub_pass){0};
    if (worker->lane == LANE_ROUTINE) {
        range->bytes = range->pass_bytes;
        core->counters.scrub_ranges++;
    }
    const bool is_whole_range = pass.first == range->first && pass.last == range->last;
    if (is_whole_range && pass.tables == 0) {
        scrub_range_advance(scrub, range, pass.begun_ms);
        scrub->newest_range = (uint32_t)(range - scrub->ranges);
        scrub_range_announce(core, range);
    }
}

static void worker_finish(struct core *core, struct scrub_worker *worker)
{
    struct scrub_pass *pass = worker->pass;
    COLUMBA_ASSERT(!is_cancelled(worker));
    const bool is_repaired = survey_is_finished(&worker->survey) && !worker->has_skipped;
    worker->is_finished = true;
    pass->worker = NULL;
    core->repair.scrub->has_unsaved = true;
    if (worker->lane == LANE_CATCH_UP) {
        catch_up_advance(worker->range, others_of(core, worker), is_repaired);
        pass->retry_ms = is_repaired ? 0 : retry_ms(core);
    } else if (worker->lane == LANE_DOUBT) {
        if (!is_repaired) {
            /* A retry must not ask for more events than the attempt that ran out of time. */
            const bool has_new = core->repair.doubts->has_new;
            doubts_add(core, core->cluster.self, scrub_pass_token(pass), pass->last);
            core->repair.doubts->has_new = has_new;
            core->repair.scrub->has_doubt_failed = true;
        }
    } else if (!is_repaired) {
        pass->retry_ms = worker->lane == LANE_ORDER ? retry_ms(core)
                                                    : core->now_ms + core->config.repair_pause_ms;
        if (worker->has_skipped) {
            pass->retry_ms += rest_ms(core, worker);
        }
    } else if (worker->present == scrub_range_all(worker->range)) {
        pass_complete(core, worker);
    } else {
        pass->needs_all = true;
    }
}

/* ---- the end of a step ---- */

static void checkpoint_set(struct core *core, struct scrub_worker *worker)
{
    COLUMBA_ASSERT(worker->survey.found_count == 0);
    worker->checkpoint = worker->survey.cursor;
    worker->failures = 0;
    if (!worker->survey.is_listing) {
        worker->in_vain = 0;
    }
    /* An absent replica has a doubt, or a catch-up cursor, of its own. */
    const bool covers_all = worker->lane == LANE_DOUBT || worker->lane == LANE_CATCH_UP ||
                            worker->present == scrub_range_all(worker->range);
    if (covers_all && !worker->has_skipped) {
        worker->pass->cursor = worker->checkpoint;
        worker->unsaved_bytes = 0;
        core->repair.scrub->has_unsaved = true;
    }
}

static void step_retry(struct core *core, struct scrub_worker *worker)
{
    struct survey *survey = &worker->survey;
    survey_begin(survey, worker->checkpoint, survey->end, survey->tables);
    worker->has_failed = false;
    worker->failures++;
    worker->due_ms = retry_ms(core);
    if (worker->failures > FAILURES_MAX) {
        worker_finish(core, worker);
    }
}

static void step_end(struct core *core, struct op *op)
{
    struct scrub_worker *worker = op->request;
    const struct survey *survey = &worker->survey;
    COLUMBA_ASSERT(worker->is_running);
    COLUMBA_ASSERT(core->repair.mending > 0);
    worker->is_running = false;
    core->repair.mending--;
    op_deadline_clear(op);
    op_end(core, op);
    const bool has_moved = !slice_equal(key_slice(&survey->cursor), key_slice(&worker->checkpoint));
    if (is_cancelled(worker)) {
        worker->is_finished = true;
    } else if (worker->has_failed) {
        step_retry(core, worker);
    } else if (survey_is_finished(survey)) {
        worker_finish(core, worker);
    } else if (has_moved && survey->found_count == 0) {
        checkpoint_set(core, worker);
    }
}

static void step_fail(struct core *core, struct op *op)
{
    struct scrub_worker *worker = op->request;
    worker->has_failed = true;
    step_end(core, op);
}

static void bytes_charge(struct core *core, struct scrub_worker *worker, uint64_t bytes)
{
    struct scrub_lane *lane = &core->repair.scrub->lanes[worker->lane];
    const uint64_t cost = worker->lane == LANE_DOUBT ? MAX(bytes, SEEK_BYTES) : bytes;
    pacer_charge(&lane->pacer, core->now_ms, cost, scrub_rate(core, worker->lane));
    worker->unsaved_bytes += bytes;
    if (worker->lane == LANE_ROUTINE) {
        worker->range->pass_bytes += bytes;
        core->counters.scrub_bytes += bytes;
    }
}

/* ---- requests ---- */

static void summary_charge(struct core *core, struct scrub_worker *worker, struct slice summary)
{
    COLUMBA_ASSERT(summary.size >= sizeof(uint32_t));
    const uint64_t bytes = MIN(bytes_get_u32_be(summary.data), ROW_MAX_BYTES + COMPARE_BYTES_MAX);
    bytes_charge(core, worker, bytes / (worker->lane == LANE_CATCH_UP ? CATCH_UP_SUMS_FACTOR : 1));
}

static void own_read(struct core *core, struct op *op, const struct event *event)
{
    struct scrub_worker *worker = op->request;
    if (event->read_done.error != COLUMBA_OK ||
        !survey_take_own(&worker->survey, event->read_done.packed)) {
        step_fail(core, op);
        return;
    }
    summary_charge(core, worker, event->read_done.packed);
    step_end(core, op);
}

static void other_answered(struct core *core, struct op *op, uint16_t node,
                           const struct message *message)
{
    struct scrub_worker *worker = op->request;
    const struct message_compared *response = &message->compared;
    const bool is_compared = message->type == MESSAGE_COMPARED;
    if (is_compared ? response->error != COLUMBA_OK
                    : message->type == MESSAGE_STATUS && message->status.error != COLUMBA_OK) {
        step_fail(core, op);
        return;
    }
    if (!is_compared || !survey_take_other(&worker->survey, response->summary)) {
        core->counters.comparisons_refused++;
        step_fail(core, op);
        return;
    }
    if (worker->lane == LANE_CATCH_UP) {
        core->repair.scrub->peers[node].was_rebuilding |= response->is_rebuilding;
    }
    summary_charge(core, worker, response->summary);
    worker->awaited &= (uint16_t)~replicas_bit(&core->cluster, worker->range->replicas, node);
    if (worker->awaited == 0) {
        survey_advance(&worker->survey);
        step_end(core, op);
    }
}

static struct message_compare request_of(const struct core *core, struct scrub_worker *worker)
{
    struct message_compare request = survey_request(&worker->survey);
    request.topology_version = core->cluster.topology->version;
    request.hash_key = worker->hash_key;
    request.unix_ms = worker->unix_ms;
    request.lost = worker->fold.lost;
    return request;
}

static bool own_scan(struct core *core, struct op *op)
{
    struct scrub_worker *worker = op->request;
    worker->hash_key = repair_hash_key(core);
    worker->unix_ms = clock_over_for_all_ms(core);
    const struct message_compare request = request_of(core, worker);
    const struct read_query query = compare_query(core, &request);
    op->read_done = own_read;
    return effects_read(&core->effects, op_reference(op), &query);
}

static void own_folded(struct core *core, struct op *op)
{
    if (op->status.error != COLUMBA_OK || !own_scan(core, op)) {
        step_fail(core, op);
    }
}

/* A replica remembers one name for each peer, so all requests of this node share one. */
static uint64_t fold_name(struct core *core)
{
    struct scrub *scrub = core->repair.scrub;
    const uint64_t lost = repair_lost_name(core);
    if (lost != 0) {
        return lost;
    }
    if (scrub->fold_name == 0) {
        scrub->fold_name = repair_hash_key(core) << 2 | 2U;
        scrub->fold_named_ms = core->now_ms;
        COLUMBA_ASSERT(!fold_for_is_of_lost(scrub->fold_name));
    }
    return scrub->fold_name;
}

/* Pending user events are in no row yet, so a comparison would not see who lacks them. */
static bool own_ask(struct core *core, struct op *op)
{
    struct scrub_worker *worker = op->request;
    worker->fold =
        (struct fold_for){.node = core->cluster.self, .lost = fold_name(core), .done = own_folded};
    if (fold_for_is_done(core, &worker->fold)) {
        return own_scan(core, op);
    }
    fold_for_begin(core, op);
    return true;
}

static bool others_ask(struct core *core, struct op *op)
{
    struct scrub_worker *worker = op->request;
    struct message *message = effects_message(&core->effects, MESSAGE_COMPARE);
    if (message == NULL) {
        return false;
    }
    message->compare = request_of(core, worker);
    worker->awaited = others_of(core, worker);
    op->answered = other_answered;
    op_deadline_set(core, op, DEADLINE_READ, step_fail);
    mail_ask_all(core, worker->range->replicas, worker->awaited, op_reference(op), message);
    return true;
}

/* ---- repairs ---- */

static void rows_repaired(struct core *core, const struct mended *mended)
{
    struct op *op = op_find(core, mended->asker);
    COLUMBA_ASSERT(op != NULL);
    struct scrub_worker *worker = op->request;
    core->counters.comparison_repairs += mended->repaired;
    core->counters.comparisons_refused += mended->refused;
    bytes_charge(core, worker, mended->bytes);
    worker->survey.found_count = 0;
    worker->in_vain = mended->repaired > 0 ? 0 : worker->in_vain + mended->in_vain;
    worker->has_failed |= mended->refused > 0 || worker->in_vain > IN_VAIN_MAX;
    /* A replica with a full disk can still give. The scrub that follows sees to the rest. */
    worker->has_skipped |= mended->leaves_behind && worker->lane != LANE_CATCH_UP;
    if (mended->failed > 0) {
        worker->has_skipped |= worker->failures == FAILURES_MAX;
        worker->has_failed |= !worker->has_skipped;
    }
    step_end(core, op);
}

static bool step_begin(struct core *core, struct op *op)
{
    const struct survey *survey = &((const struct scrub_worker *)op->request)->survey;
    if (survey->has_own) {
        return others_ask(core, op);
    }
    if (!survey_needs_repair(survey)) {
        return own_ask(core, op);
    }
    core->counters.comparison_differences += survey->found_count;
    return mend_begin(core, survey->found, survey->found_count, op_reference(op), rows_repaired);
}

void scrub_worker_step(struct core *core, struct scrub_worker *worker)
{
    COLUMBA_ASSERT(!worker->is_running && !worker->is_finished);
    if (is_cancelled(worker)) {
        worker->is_finished = true;
        return;
    }
    struct op *op = op_begin_coordinated(core);
    if (op == NULL) {
        worker->due_ms = retry_ms(core);
        return;
    }
    op->request = worker;
    worker->is_running = true;
    core->repair.mending++;
    if (!step_begin(core, op)) {
        step_fail(core, op);
    }
}

void scrub_worker_peer_lost(struct core *core, struct scrub_worker *worker)
{
    if (!is_cancelled(worker) && has_lost_replica(core, worker)) {
        worker_finish(core, worker);
    }
}

/* The pass must see the events whose loss it is to repair. An order has seen to that itself. */
static void fold_name_expire(struct core *core, enum scrub_lane_kind lane)
{
    struct scrub *scrub = core->repair.scrub;
    const bool is_old = core->now_ms >= scrub->fold_named_ms + core->config.scrub_interval_ms / 2;
    if ((lane == LANE_DOUBT && core->repair.doubts->has_new) || (lane == LANE_ROUTINE && is_old)) {
        scrub->fold_name = 0;
        core->repair.doubts->has_new = false;
    }
}

struct scrub_worker *scrub_worker_create(struct core *core, enum scrub_lane_kind lane,
                                         struct scrub_range *range, struct scrub_pass *pass,
                                         uint16_t present)
{
    COLUMBA_ASSERT(pass->worker == NULL);
    struct scrub_worker *worker = memory_allocate(core->memory, sizeof(*worker));
    if (worker == NULL) {
        return NULL;
    }
    memset(worker, 0, offsetof(struct scrub_worker, survey));
    if (lane == LANE_DOUBT) {
        worker->doubt = *pass;
        pass = &worker->doubt;
    }
    fold_name_expire(core, lane);
    worker->lane = lane;
    worker->unsaved_bytes = 0;
    worker->range = range;
    worker->pass = pass;
    worker->present = present;
    worker->checkpoint = pass->cursor;
    COLUMBA_ASSERT(others_of(core, worker) != 0);
    survey_begin(&worker->survey, pass->cursor, tokens_end_key(pass->last), pass->tables);
    pass->worker = worker;
    if (pass->begun_ms == 0) {
        pass->begun_ms = core->unix_ms;
    }
    core->counters.comparisons += (unsigned)__builtin_popcount(others_of(core, worker));
    return worker;
}
