#include "gateway/webhooks/webhooks.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hlc.h"
#include "base/limits.h"
#include "base/list.h"
#include "base/sm.h"
#include "base/wall_clock.h"
#include "gateway/webhooks/events.h"
#include "gateway/webhooks/progress.h"

/* Every poll contacts all nodes. */
#define POLL_MS 200U
#define RETRY_FIRST_MS 1000U
#define RETRY_MAX_MS 30000U
/* About 16 MiB of records, which bounds a round's memory and what a crash repeats. */
#define ROUND_PAGES_MAX 64U
/* Ample time for a write that only one replica has to reach a quorum, once all nodes are up. */
#define FLOOR_LAG_MS 600000U

enum round_state {
    ROUND_IDLE,          /* nothing is in flight, and the batch is empty */
    ROUND_READING,       /* a page is requested, which will move the round's position */
    ROUND_READING_AHEAD, /* one more is, only for events that are no newer than the batch's */
    ROUND_DELIVERING,    /* the batch is being posted */
};

static const uint16_t round_moves[] = {
    [ROUND_IDLE] = SM_TO(ROUND_READING),
    [ROUND_READING] = SM_TO(ROUND_READING) | SM_TO(ROUND_READING_AHEAD) | SM_TO(ROUND_DELIVERING) |
                      SM_TO(ROUND_IDLE),
    [ROUND_READING_AHEAD] = SM_TO(ROUND_DELIVERING) | SM_TO(ROUND_IDLE),
    [ROUND_DELIVERING] = SM_TO(ROUND_IDLE),
};

static const uint16_t progress_moves[] = {
    [PROGRESS_NEW] = SM_TO(PROGRESS_FOLLOWING) | SM_TO(PROGRESS_GAP_OPEN),
    [PROGRESS_FOLLOWING] = SM_TO(PROGRESS_FOLLOWING) | SM_TO(PROGRESS_GAP_OPEN),
    [PROGRESS_GAP_OPEN] = SM_TO(PROGRESS_GAP_CLOSED) | SM_TO(PROGRESS_GAP_OPEN),
    [PROGRESS_GAP_CLOSED] = SM_TO(PROGRESS_FOLLOWING) | SM_TO(PROGRESS_GAP_OPEN),
};

struct round {
    uint8_t state;     /* enum round_state */
    uint64_t term;     /* of the lease */
    uint64_t began_ms; /* Unix time */
    uint64_t reached_ms;
    unsigned pages;
    bool is_at_end;
    char *position;
};

struct webhooks {
    const struct webhook_config *config;
    uv_timer_t timer;
    struct columba_future *reading;
    struct round round;
    uint64_t due_ms;
    uint64_t retry_ms; /* the pause after the next failure */
    bool is_complete;  /* every log has been readable since complete_since_ms */
    uint64_t complete_since_ms;
    uint64_t failures;
    uint64_t gaps;
    struct lease lease;
    struct progress progress;
    struct batch batch;
};

static bool progress_has_position(const struct progress *progress)
{
    return progress->state == PROGRESS_FOLLOWING || progress->state == PROGRESS_GAP_CLOSED;
}

/* After the fields are set, because the next holder of the lease gets the state from them. */
static void progress_move(struct progress *progress, enum progress_state state)
{
    COLUMBA_ASSERT(progress_stored_state(progress) == state);
    sm_move(&progress->state, progress_moves, state);
}

static void round_move(struct webhooks *webhooks, enum round_state state)
{
    COLUMBA_ASSERT(webhooks->reading == NULL);
    COLUMBA_ASSERT(webhooks->batch.calls == 0);
    sm_move(&webhooks->round.state, round_moves, state);
}

static void round_clear(struct webhooks *webhooks)
{
    round_move(webhooks, ROUND_IDLE);
    free(webhooks->round.position);
    webhooks->round.position = NULL;
    batch_reset(&webhooks->batch);
}

static void round_fail(struct webhooks *webhooks, const char *problem)
{
    webhooks->due_ms = uv_now(webhooks->timer.loop) + webhooks->retry_ms;
    webhooks->failures++;
    log_warning(webhooks->lease.log, "webhook_failed", "%s; trying again in %u s", problem,
                (unsigned)(webhooks->retry_ms / 1000));
    webhooks->retry_ms = MIN(2 * webhooks->retry_ms, RETRY_MAX_MS);
    round_clear(webhooks);
}

static void floor_advance(struct webhooks *webhooks)
{
    const struct round *round = &webhooks->round;
    if (!webhooks->is_complete) {
        webhooks->is_complete = true;
        webhooks->complete_since_ms = wall_clock_ms();
    } else if (round->is_at_end && round->began_ms > webhooks->complete_since_ms + FLOOR_LAG_MS) {
        webhooks->progress.floor_ms = round->began_ms - FLOOR_LAG_MS;
    }
}

static void progress_advance(struct webhooks *webhooks)
{
    const struct round *round = &webhooks->round;
    struct progress *progress = &webhooks->progress;
    COLUMBA_ASSERT(round->term == webhooks->lease.term && round->position != NULL);
    if (!progress_has_position(progress)) {
        progress->floor_ms = round->began_ms - FLOOR_LAG_MS;
        progress->gap_until_ms = wall_clock_ms() + CLOCK_AHEAD_MAX_MS;
        webhooks->lease.due_ms = 0;
    }
    (void)snprintf(progress->position, sizeof(progress->position), "%s", round->position);
    if (progress->state == PROGRESS_GAP_OPEN) {
        progress_move(progress, PROGRESS_GAP_CLOSED);
    } else {
        progress->gap_from_ms = 0;
        progress->caught_up_ms = round->is_at_end ? round->began_ms : round->reached_ms;
        progress_move(progress, PROGRESS_FOLLOWING);
    }
    floor_advance(webhooks);
}

static void on_delivered(struct batch *batch)
{
    struct webhooks *webhooks = container_of(batch, struct webhooks, batch);
    COLUMBA_ASSERT(webhooks->round.state == ROUND_DELIVERING);
    if (batch->problem[0] != '\0' && !batch->is_stopped) {
        round_fail(webhooks, batch->problem);
        return;
    }
    if (batch->problem[0] == '\0' && webhooks->round.term == webhooks->lease.term) {
        webhooks->retry_ms = RETRY_FIRST_MS;
        progress_advance(webhooks);
    }
    round_clear(webhooks);
}

/* The next round takes the current position, and the one after it reports the gap. */
static void gap_open(struct webhooks *webhooks, const char *reason)
{
    struct progress *progress = &webhooks->progress;
    webhooks->gaps++;
    log_error(webhooks->lease.log, "webhook_gap",
              "events are lost, and the backend gets stream.gap: %s", reason);
    progress->gap_from_ms =
        MAX(progress->caught_up_ms, CLOCK_AHEAD_MAX_MS + 1) - CLOCK_AHEAD_MAX_MS; /* never 0 */
    progress->position[0] = '\0';
    progress_move(progress, PROGRESS_GAP_OPEN);
    round_clear(webhooks);
}

static bool round_is_read(const struct round *round)
{
    return round->is_at_end || round->pages == ROUND_PAGES_MAX;
}

/* A message enters the stream when it is created. Its later changes may be seen early. */
static void reach_note(struct round *round, const struct columba_record *record)
{
    if (record->message != NULL) {
        struct id id;
        memcpy(id.bytes, record->message->id.bytes, ID_BYTES);
        const uint64_t created_ms = message_id_unix_ms(&id);
        round->reached_ms = created_ms > round->reached_ms ? created_ms : round->reached_ms;
    }
}

static void page_request(struct webhooks *webhooks);

static void page_add(struct webhooks *webhooks, const struct columba_record_page *page)
{
    struct round *round = &webhooks->round;
    const bool is_ahead = round->state == ROUND_READING_AHEAD;
    const struct event_filter filter = {.types = webhooks->config->types,
                                        .first_stamp = hlc_of_unix_ms(webhooks->progress.floor_ms),
                                        .last_stamp =
                                            is_ahead ? webhooks->batch.last_stamp : UINT64_MAX};
    for (size_t i = 0; i < page->count; i++) {
        events_add_record(&webhooks->batch, &filter, &page->records[i]);
        if (!is_ahead) {
            reach_note(round, &page->records[i]);
        }
    }
    if (!is_ahead) {
        free(round->position);
        round->position = strdup(page->position);
        round->pages++;
        round->is_at_end = !page->more;
    }
    if (round->position == NULL) {
        round_fail(webhooks, "out of memory");
    } else if (is_ahead || (round_is_read(round) && webhooks->batch.count == 0)) {
        round_move(webhooks, ROUND_DELIVERING);
        batch_deliver(&webhooks->batch);
    } else {
        page_request(webhooks);
    }
}

static void on_page(struct columba_future *future, void *context)
{
    struct webhooks *webhooks = context;
    const enum columba_error_code code = columba_future_code(future);
    COLUMBA_ASSERT(future == webhooks->reading);
    webhooks->reading = NULL;
    if (code != COLUMBA_ERROR_OK || columba_future_records(future)->nodes_unread > 0) {
        webhooks->is_complete = false;
    }
    if (webhooks->round.term != webhooks->lease.term || webhooks->batch.is_stopped) {
        round_clear(webhooks);
    } else if (code == COLUMBA_ERROR_OK) {
        page_add(webhooks, columba_future_records(future));
    } else if (code == COLUMBA_ERROR_POSITION_EXPIRED || code == COLUMBA_ERROR_INVALID) {
        /* INVALID: the position was restored into another keyspace. */
        gap_open(webhooks, columba_future_error(future)->text);
    } else {
        round_fail(webhooks, columba_future_error(future)->text);
    }
    columba_future_destroy(future);
}

static void page_request(struct webhooks *webhooks)
{
    const struct round *round = &webhooks->round;
    const struct progress *progress = &webhooks->progress;
    const char *saved = progress_has_position(progress) ? progress->position : NULL;
    const struct columba_records_read read = {
        .position = round->pages > 0 ? round->position : saved,
        .types = events_record_types(webhooks->config->types)};
    round_move(webhooks, round_is_read(round) ? ROUND_READING_AHEAD : ROUND_READING);
    webhooks->reading = columba_changes(webhooks->lease.client, &read, NULL);
    if (webhooks->reading == NULL) {
        round_fail(webhooks, "out of memory");
    } else {
        columba_future_set_callback(webhooks->reading, on_page, webhooks);
    }
}

static void round_begin(struct webhooks *webhooks)
{
    const struct progress *progress = &webhooks->progress;
    COLUMBA_ASSERT(webhooks->batch.count == 0 && webhooks->round.position == NULL);
    webhooks->round = (struct round){.state = ROUND_IDLE,
                                     .term = webhooks->lease.term,
                                     .began_ms = wall_clock_ms(),
                                     .reached_ms = progress->caught_up_ms};
    if (progress->state == PROGRESS_GAP_CLOSED) {
        events_add_gap(&webhooks->batch, progress->gap_from_ms, progress->gap_until_ms);
    }
    page_request(webhooks);
}

static void on_tick(uv_timer_t *timer)
{
    struct webhooks *webhooks = timer->data;
    lease_tick(&webhooks->lease);
    if (webhooks->round.term != webhooks->lease.term) {
        webhooks->is_complete = false;
    }
    if (webhooks->round.state != ROUND_IDLE) {
        webhooks->batch.is_stopped = webhooks->round.term != webhooks->lease.term;
    } else if (webhooks->lease.is_held && uv_now(timer->loop) >= webhooks->due_ms) {
        round_begin(webhooks);
    }
}

struct webhooks *webhooks_create(const struct webhook_config *config, struct columba_client *client,
                                 uv_loop_t *loop, struct log *log)
{
    const struct poster_config endpoint = {
        .url = config->url, .secret = config->secret, .timeout_ms = config->timeout_ms};
    struct webhooks *webhooks = calloc(1, sizeof(*webhooks));
    if (webhooks == NULL || !batch_init(&webhooks->batch, loop, endpoint, on_delivered)) {
        free(webhooks);
        return NULL;
    }
    webhooks->config = config;
    webhooks->retry_ms = RETRY_FIRST_MS;
    progress_lease_init(&webhooks->lease, &webhooks->progress, client, loop, log);
    uv_timer_init(loop, &webhooks->timer);
    webhooks->timer.data = webhooks;
    uv_timer_start(&webhooks->timer, on_tick, 0, POLL_MS);
    return webhooks;
}

bool webhooks_drain(struct webhooks *webhooks)
{
    if (webhooks == NULL) {
        return true;
    }
    uv_timer_stop(&webhooks->timer);
    webhooks->batch.is_stopped = true;
    return lease_release(&webhooks->lease);
}

static void on_closed(uv_handle_t *timer)
{
    free(timer->data);
}

void webhooks_destroy(struct webhooks *webhooks)
{
    if (webhooks != NULL) {
        columba_future_destroy(webhooks->reading);
        free(webhooks->round.position);
        lease_clear(&webhooks->lease);
        batch_clear(&webhooks->batch);
        uv_close((uv_handle_t *)&webhooks->timer, on_closed);
    }
}

struct webhook_metrics webhooks_metrics(const struct webhooks *webhooks)
{
    if (webhooks == NULL) {
        return (struct webhook_metrics){.is_sender = false};
    }
    const struct progress *progress = &webhooks->progress;
    const uint64_t now_ms = wall_clock_ms();
    return (struct webhook_metrics){
        .is_sender = webhooks->lease.is_held && progress_has_position(progress),
        .backlog_s = now_ms > progress->caught_up_ms ? (now_ms - progress->caught_up_ms) / 1000 : 0,
        .delivered = webhooks->batch.delivered_total,
        .failures = webhooks->failures,
        .gaps = webhooks->gaps};
}
