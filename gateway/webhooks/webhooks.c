#include "gateway/webhooks/webhooks.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/wall_clock.h"
#include "gateway/webhooks/part.h"
#include "proto/health.h"

/* Every poll contacts all nodes. */
#define POLL_MS 200U

struct webhooks {
    uv_timer_t timer;
    struct feed_context context;
    bool shares_parts;
    bool is_draining;
    bool has_announced; /* that this gateway sends */
    struct lease root;
    uint64_t epoch;         /* 0: the stream is undivided. Otherwise the root's revision then. */
    struct progress origin; /* the root's position; once divided, where the parts began */
    struct feed *starter;   /* of the root's holder, until the origin is ready */
    bool is_dividing;       /* while the root is written for that */
    struct part parts[WEBHOOK_PARTS];
};

/* ---- the root value ---- */

static void starter_stop(struct webhooks *webhooks)
{
    if (webhooks->starter != NULL) {
        progress_copy(&webhooks->origin, &webhooks->starter->backlog.saved);
        feed_destroy(webhooks->starter);
        webhooks->starter = NULL;
    }
}

static const struct progress *origin_of(const struct webhooks *webhooks)
{
    return webhooks->starter != NULL ? &webhooks->starter->backlog.saved : &webhooks->origin;
}

static void root_load(struct lease *lease, const json_t *json)
{
    struct webhooks *webhooks = lease->context;
    starter_stop(webhooks);
    webhooks->epoch = lease_number(json, "epoch");
    progress_decode(&webhooks->origin, json);
}

static uint64_t caught_up_ms_of(const struct webhooks *webhooks)
{
    uint64_t caught_up_ms = UINT64_MAX;
    for (unsigned i = 0; i < WEBHOOK_PARTS; i++) {
        const struct part *part = &webhooks->parts[i];
        const bool has_begun = webhooks->epoch != 0 && part->epoch >= webhooks->epoch;
        const uint64_t of_part =
            has_begun ? part_caught_up_ms(part) : origin_of(webhooks)->caught_up_ms;
        caught_up_ms = MIN(caught_up_ms, of_part);
    }
    return caught_up_ms;
}

/* `columbactl doctor` reads only this value, so it has the time of the part that is last. */
static json_t *root_save(struct lease *lease)
{
    const struct webhooks *webhooks = lease->context;
    struct progress progress = *origin_of(webhooks);
    progress.caught_up_ms = caught_up_ms_of(webhooks);
    const uint64_t epoch = webhooks->is_dividing ? lease->revision + 1 : webhooks->epoch;
    json_t *json = json_pack("{s:I}", "epoch", (json_int_t)epoch);
    if (json_object_update_new(json, progress_encode(&progress)) != 0) {
        json_decref(json);
        return NULL;
    }
    return json;
}

/* A stored gap is reported first, because every part would report it again. */
static bool origin_is_ready(const struct webhooks *webhooks)
{
    const struct progress *origin = origin_of(webhooks);
    return origin->position != NULL && origin->gap_from_ms == 0;
}

/* Releasing the lease loads the value, so this gateway too learns the epoch only if it is stored.
 */
static void stream_divide(struct webhooks *webhooks)
{
    COLUMBA_ASSERT(webhooks->root.is_held && webhooks->root.future == NULL);
    starter_stop(webhooks);
    webhooks->is_dividing = true;
    (void)lease_release(&webhooks->root);
    webhooks->is_dividing = false;
}

static void root_tick(struct webhooks *webhooks)
{
    struct lease *root = &webhooks->root;
    if (webhooks->epoch == 0 && lease_is_current(root) && root->future == NULL &&
        origin_is_ready(webhooks)) {
        stream_divide(webhooks);
        return;
    }
    lease_tick(root);
    if (webhooks->epoch != 0 || !lease_is_current(root) || origin_is_ready(webhooks)) {
        starter_stop(webhooks);
        return;
    }
    if (webhooks->starter == NULL) {
        webhooks->starter =
            feed_create(&webhooks->context, &(struct feed_scope){0}, &webhooks->origin);
    }
    if (webhooks->starter != NULL) {
        feed_tick(webhooks->starter);
    }
}

static void on_root_response(struct lease *lease)
{
    const struct webhooks *webhooks = lease->context;
    if (lease->is_free && !webhooks->is_draining) {
        lease_tick(lease);
    }
}

/* ---- sharing the parts ---- */

/* With those that it has requested, and without those that it will hand over. */
static unsigned parts_count_of(const struct webhooks *webhooks, uint64_t gateway)
{
    unsigned count = 0;
    for (unsigned i = 0; i < WEBHOOK_PARTS; i++) {
        const struct lease *lease = &webhooks->parts[i].lease;
        count += (lease->successor != 0 ? lease->successor : lease->holder) == gateway;
    }
    return count;
}

/* A part moves only to a gateway with at least two fewer, so the moves come to an end. */
static bool is_overdue(const struct webhooks *webhooks, const struct lease *lease)
{
    return lease->is_known && lease->holder != 0 && lease->successor == 0 &&
           parts_count_of(webhooks, lease->holder) >= parts_count_of(webhooks, lease->self) + 2;
}

static void on_part_response(struct lease *lease)
{
    const struct webhooks *webhooks = lease->context;
    if (webhooks->is_draining || webhooks->epoch == 0 || lease->has_failed || lease->is_standby) {
        return;
    }
    if (lease->is_free) {
        lease_tick(lease);
    } else if (is_overdue(webhooks, lease)) {
        lease_request(lease);
    }
}

static unsigned parts_sent_count(const struct webhooks *webhooks)
{
    unsigned count = 0;
    for (unsigned i = 0; i < WEBHOOK_PARTS; i++) {
        count += webhooks->parts[i].main != NULL;
    }
    return count;
}

static void on_tick(uv_timer_t *timer)
{
    struct webhooks *webhooks = timer->data;
    root_tick(webhooks);
    const bool is_standby = !webhooks->shares_parts && !lease_is_current(&webhooks->root);
    for (unsigned i = 0; i < WEBHOOK_PARTS; i++) {
        webhooks->parts[i].lease.is_standby = is_standby;
        part_tick(&webhooks->parts[i], webhooks->epoch, &webhooks->origin);
    }
    dispatcher_tick(webhooks->context.dispatcher);
    const bool is_sender = parts_sent_count(webhooks) > 0;
    if (is_sender && !webhooks->has_announced) {
        log_info(webhooks->context.log, "webhook_sender", "this gateway now sends webhooks");
    }
    webhooks->has_announced = is_sender;
}

static void leases_init(struct webhooks *webhooks)
{
    static const struct lease_kind root_kind = {.format = PROGRESS_FORMAT,
                                                .failure_event = "webhook_failed",
                                                .load = root_load,
                                                .save = root_save,
                                                .on_response = on_root_response};
    static const struct lease_kind part_kind = {.format = PROGRESS_FORMAT,
                                                .failure_event = "webhook_failed",
                                                .load = part_load,
                                                .save = part_save,
                                                .on_response = on_part_response};
    webhooks->root = (struct lease){.kind = &root_kind,
                                    .name = HEALTH_WEBHOOK_VALUE,
                                    .context = webhooks,
                                    .client = webhooks->context.client,
                                    .loop = webhooks->context.loop,
                                    .log = webhooks->context.log};
    lease_init(&webhooks->root);
    for (unsigned i = 0; i < WEBHOOK_PARTS; i++) {
        part_init(&webhooks->parts[i], i, &webhooks->context, &part_kind, webhooks);
        webhooks->parts[i].lease.self = webhooks->root.self; /* so that parts can be counted */
    }
}

struct webhooks *webhooks_create(const struct webhook_config *config, struct columba_client *client,
                                 uv_loop_t *loop, struct log *log)
{
    const struct poster_config endpoint = {.url = config->url,
                                           .secret = config->secret,
                                           .timeout_ms = config->timeout_ms,
                                           .calls_max = config->calls_max};
    struct webhooks *webhooks = calloc(1, sizeof(*webhooks));
    struct dispatcher *dispatcher =
        webhooks == NULL ? NULL : dispatcher_create(loop, endpoint, log);
    if (dispatcher == NULL) {
        free(webhooks);
        return NULL;
    }
    webhooks->context = (struct feed_context){.client = client,
                                              .loop = loop,
                                              .log = log,
                                              .dispatcher = dispatcher,
                                              .types = config->types};
    webhooks->shares_parts = config->shares_parts;
    leases_init(webhooks);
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
    webhooks->is_draining = true;
    starter_stop(webhooks);
    bool has_handed_over = true;
    for (unsigned i = 0; i < WEBHOOK_PARTS; i++) {
        has_handed_over &= part_drain(&webhooks->parts[i]);
    }
    /* The root's next holder may begin to send at once. */
    if (parts_sent_count(webhooks) == 0) {
        has_handed_over &= lease_release(&webhooks->root);
    }
    return has_handed_over;
}

static void on_closed(uv_handle_t *timer)
{
    free(timer->data);
}

void webhooks_destroy(struct webhooks *webhooks)
{
    if (webhooks == NULL) {
        return;
    }
    for (unsigned i = 0; i < WEBHOOK_PARTS; i++) {
        part_clear(&webhooks->parts[i]);
    }
    starter_stop(webhooks);
    progress_clear(&webhooks->origin);
    lease_clear(&webhooks->root);
    dispatcher_destroy(webhooks->context.dispatcher);
    uv_close((uv_handle_t *)&webhooks->timer, on_closed);
}

struct webhook_metrics webhooks_metrics(const struct webhooks *webhooks)
{
    if (webhooks == NULL) {
        return (struct webhook_metrics){.is_sender = false};
    }
    const struct dispatcher_counts calls = dispatcher_counts(webhooks->context.dispatcher);
    const uint64_t now_ms = wall_clock_ms();
    const uint64_t caught_up_ms = caught_up_ms_of(webhooks);
    const unsigned parts = parts_sent_count(webhooks);
    return (struct webhook_metrics){.is_sender = parts > 0,
                                    .parts = parts,
                                    .backlog_s =
                                        now_ms > caught_up_ms ? (now_ms - caught_up_ms) / 1000 : 0,
                                    .delivered = calls.accepted,
                                    .failures = calls.failures + webhooks->context.read_failures,
                                    .gaps = webhooks->context.gaps};
}
