#include "gateway/files/sweeper.h"

#include <inttypes.h>
#include <sodium.h>
#include <sys/param.h>

#include "base/bytes.h"
#include "base/id.h"
#include "base/sm.h"
#include "base/wall_clock.h"

/* However many files there are, a gateway sweeps for at most a quarter of its time. */
#define REST_FACTOR 3U
/* With its rest, a round then takes about two minutes, so a long pass delays no other part. */
#define VISIT_MS 2000U

enum sweeper_state {
    SWEEPER_IDLE,
    SWEEPER_READING,   /* the part's lease */
    SWEEPER_SWEEPING,  /* the lease is held, or being taken */
    SWEEPER_RELEASING, /* the visit ends with the request in flight, if there is one */
    SWEEPER_STOPPED,
};

static const uint16_t moves[] = {
    [SWEEPER_IDLE] = SM_TO(SWEEPER_READING) | SM_TO(SWEEPER_STOPPED),
    [SWEEPER_READING] = SM_TO(SWEEPER_SWEEPING) | SM_TO(SWEEPER_RELEASING) | SM_TO(SWEEPER_STOPPED),
    [SWEEPER_SWEEPING] = SM_TO(SWEEPER_RELEASING) | SM_TO(SWEEPER_STOPPED),
    [SWEEPER_RELEASING] = SM_TO(SWEEPER_READING) | SM_TO(SWEEPER_IDLE) | SM_TO(SWEEPER_STOPPED),
    [SWEEPER_STOPPED] = SM_TO(SWEEPER_STOPPED),
};

static void sweeper_continue(struct sweeper *sweeper);

static struct sweep_part *part_of(struct sweeper *sweeper)
{
    COLUMBA_ASSERT(sweeper->part < COLUMBA_SWEEP_PARTS);
    return &sweeper->parts[sweeper->part];
}

static uint64_t now_of(const struct sweeper *sweeper)
{
    return uv_now(sweeper->config.loop);
}

/* ---- rounds ---- */

static void round_schedule(struct sweeper *sweeper)
{
    const uint64_t pause_ms = sweeper->config.pause_ms;
    sweeper->due_ms = pause_ms == 0 ? UINT64_MAX : now_of(sweeper) + pause_ms;
}

static void visit_begin(struct sweeper *sweeper)
{
    COLUMBA_ASSERT(sweeper->parts_left > 0);
    sweeper->parts_left--;
    sweeper->part = (sweeper->part + 1) % COLUMBA_SWEEP_PARTS;
    sweeper->pass = NULL;
    sweeper->visit_until_ms = UINT64_MAX;
    sm_move(&sweeper->state, moves, SWEEPER_READING);
    lease_read(&part_of(sweeper)->lease);
}

/* Beginning at a random part keeps gateways apart, and lets rounds that fail reach every part. */
static void round_begin(struct sweeper *sweeper)
{
    sweeper->part = randombytes_uniform(COLUMBA_SWEEP_PARTS);
    sweeper->parts_left = COLUMBA_SWEEP_PARTS;
    sweeper->round_began_ms = now_of(sweeper);
    sweeper->has_work_left = false;
    sweeper->has_failed = false;
    visit_begin(sweeper);
}

static void round_end(struct sweeper *sweeper)
{
    const uint64_t now_ms = now_of(sweeper);
    sm_move(&sweeper->state, moves, SWEEPER_IDLE);
    sweeper->sweeps += sweeper->has_failed || !sweeper->has_work_left;
    sweeper->failed_sweeps += sweeper->has_failed;
    sweeper->rest_until_ms = now_ms + REST_FACTOR * (now_ms - sweeper->round_began_ms);
    round_schedule(sweeper);
}

/* The other parts would most likely each wait for the same timeout. */
static void round_abort(struct sweeper *sweeper)
{
    sweeper->has_failed = true;
    sweeper->parts_left = 0;
    sweeper->visit_until_ms = 0;
}

/* ---- one part ---- */

static void on_released(struct sweeper *sweeper)
{
    if (part_of(sweeper)->lease.has_failed) {
        round_abort(sweeper);
    }
    if (sweeper->parts_left > 0) {
        visit_begin(sweeper);
    } else {
        round_end(sweeper);
    }
}

/* Another holder finishes its own passes, but cannot know of this gateway's request. */
static bool has_work_left(struct sweeper *sweeper)
{
    const struct sweep_part *part = part_of(sweeper);
    if (part->lease.has_failed || sweeper->visit_until_ms == 0) {
        return false; /* a failure waits for the next regular round */
    }
    if (!part->lease.is_held) {
        return part->wanted_ms < sweeper->wanted_ms;
    }
    const bool is_wanted = part->full.swept_ms < part->wanted_ms && !sweeper->has_failed;
    return is_wanted || sweep_part_is_in_progress(part);
}

static void visit_end(struct sweeper *sweeper)
{
    sweeper->has_work_left |= has_work_left(sweeper);
    sm_move(&sweeper->state, moves, SWEEPER_RELEASING);
    if (lease_release(&part_of(sweeper)->lease)) {
        on_released(sweeper);
    }
}

static void on_step(struct columba_future *future, void *context)
{
    struct sweeper *sweeper = context;
    const char *position = columba_future_sweep_position(future);
    const enum columba_error_code code = columba_future_code(future);
    const bool has_failed = code != COLUMBA_ERROR_OK;
    COLUMBA_ASSERT(future == sweeper->step);
    sweeper->step = NULL;
    if (has_failed && !sweeper->has_failed) {
        log_warning(sweeper->config.log, "sweep_failed", "some files stay until a later sweep: %s",
                    columba_future_error(future)->text);
    }
    sweeper->has_failed |= has_failed;
    /* INVALID: the saved position is of no use, so the pass ends as a failed one. */
    if (position == NULL && code != COLUMBA_ERROR_INVALID) {
        round_abort(sweeper);
    } else if (part_of(sweeper)->lease.is_held) {
        sweep_pass_advance(sweeper->pass, position == NULL ? "" : position, has_failed);
    }
    columba_future_destroy(future);
    sweeper_continue(sweeper);
}

/* The two passes take turns, so neither starves the other. */
static struct sweep_pass *pass_choose(struct sweep_part *part, const struct sweep_pass *last)
{
    if (part->full.began_ms == 0) {
        return &part->regular;
    }
    return part->regular.began_ms == 0 || last == &part->regular ? &part->full : &part->regular;
}

static void step_begin(struct sweeper *sweeper)
{
    struct sweep_part *part = part_of(sweeper);
    /* The time counts from the second step, so that both passes advance on a slow cluster. */
    if (sweeper->pass != NULL && sweeper->visit_until_ms == UINT64_MAX) {
        sweeper->visit_until_ms = now_of(sweeper) + VISIT_MS;
    }
    sweeper->pass = pass_choose(part, sweeper->pass);
    const struct columba_sweep step = {
        .bucket = sweeper->config.bucket,
        .since_ms = sweeper->pass == &part->full ? 0 : MAX(part->regular.swept_ms, 1),
        .position = sweeper->pass->position,
        .part = sweeper->part};
    sweeper->step = columba_files_sweep(sweeper->config.client, &step, NULL);
    columba_future_set_callback(sweeper->step, on_step, sweeper);
}

static void visit_continue(struct sweeper *sweeper)
{
    const struct sweep_part *part = part_of(sweeper);
    const bool may_sweep = part->lease.is_held && now_of(sweeper) < sweeper->visit_until_ms;
    if (may_sweep && sweep_part_is_in_progress(part)) {
        step_begin(sweeper);
    } else {
        visit_end(sweeper);
    }
}

/* A lease that this gateway still holds is one whose release has failed. */
static void on_read(struct sweeper *sweeper)
{
    struct sweep_part *part = part_of(sweeper);
    const bool is_available = part->lease.is_free || part->lease.is_held;
    if (is_available) {
        sweep_part_plan(part, sweeper->config.pause_ms, sweeper->wanted_ms);
    }
    if (is_available && sweep_part_is_in_progress(part)) {
        sm_move(&sweeper->state, moves, SWEEPER_SWEEPING);
        lease_tick(&part->lease);
    } else {
        visit_end(sweeper);
    }
}

static void sweeper_continue(struct sweeper *sweeper)
{
    if (sweeper->step != NULL || part_of(sweeper)->lease.future != NULL) {
        return;
    }
    if (sweeper->state == SWEEPER_READING) {
        on_read(sweeper);
    } else if (sweeper->state == SWEEPER_SWEEPING) {
        visit_continue(sweeper);
    } else if (sweeper->state == SWEEPER_RELEASING) {
        on_released(sweeper);
    }
}

static void on_lease_response(struct lease *lease)
{
    sweeper_continue(lease->context);
}

/* ---- the sweeper ---- */

void sweeper_tick(struct sweeper *sweeper)
{
    struct lease *lease = &part_of(sweeper)->lease;
    if (sweeper->state == SWEEPER_IDLE) {
        const bool is_due = sweeper->has_work_left || now_of(sweeper) >= sweeper->due_ms;
        if (is_due && now_of(sweeper) >= sweeper->rest_until_ms) {
            round_begin(sweeper);
        }
    } else if (sweeper->step != NULL && lease->is_held) {
        lease_tick(lease);
    } else {
        sweeper_continue(sweeper); /* a request may have lacked memory */
    }
}

void sweeper_request_full(struct sweeper *sweeper)
{
    sweeper->wanted_ms = wall_clock_ms();
    sweeper->has_work_left = true;
}

bool sweeper_drain(struct sweeper *sweeper)
{
    sm_move(&sweeper->state, moves, SWEEPER_STOPPED);
    columba_future_destroy(sweeper->step);
    sweeper->step = NULL;
    return lease_release(&part_of(sweeper)->lease);
}

void sweeper_init(struct sweeper *sweeper, const struct sweeper_config *config)
{
    static const struct lease_kind kind = {.format = SWEEP_PART_FORMAT,
                                           .failure_event = "sweep_failed",
                                           .load = sweep_part_load,
                                           .save = sweep_part_save,
                                           .on_response = on_lease_response};
    /* A sweep without the bucket skips its files, so it must not count for a gateway with it. */
    const struct id bucket =
        config->bucket == NULL ? (struct id){{0}} : id_of_bytes(slice_of_text(config->bucket->url));
    sweeper->config = *config;
    for (unsigned i = 0; i < COLUMBA_SWEEP_PARTS; i++) {
        struct lease *lease = &sweeper->parts[i].lease;
        *lease = (struct lease){.kind = &kind,
                                .context = sweeper,
                                .client = config->client,
                                .loop = config->loop,
                                .log = config->log};
        (void)snprintf(lease->name, sizeof(lease->name), "columba.sweep.%" PRIx64 ".%u",
                       bytes_get_u64_be(bucket.bytes), i);
        lease_init(lease);
    }
    round_schedule(sweeper);
}

void sweeper_clear(struct sweeper *sweeper)
{
    columba_future_destroy(sweeper->step);
    for (unsigned i = 0; i < COLUMBA_SWEEP_PARTS; i++) {
        lease_clear(&sweeper->parts[i].lease);
    }
}
