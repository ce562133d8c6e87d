#include "gateway/webhooks/part.h"

#include <stdio.h>
#include <sys/param.h>

#include "base/assert.h"
#include "proto/health.h"

/* Each parked conversation reads the logs by itself. */
#define PARKED_MAX 16U
/* A saved feed, without its position. */
#define FEED_TEXT_BYTES 256U
/* What is not accepted by then is sent again by the next holder. */
#define HANDOVER_MS 1000U

/* ---- saved progress: the main feed's, then that of each parked one ---- */

static bool feed_encode(json_t *feeds, const struct feed *feed)
{
    json_t *json = progress_encode(&feed->backlog.saved);
    if (json_array_append_new(feeds, json) != 0) {
        return false;
    }
    if (id_is_zero(&feed->scope.conversation)) {
        return true;
    }
    char conversation[ID_TEXT_BYTES];
    id_to_text(&feed->scope.conversation, conversation);
    return json_object_set_new(json, "conversation_id", json_string(conversation)) == 0;
}

/* Without memory the older progress stays, which only repeats events. */
static void stored_update(struct part *part)
{
    json_t *feeds = json_array();
    bool is_whole = feed_encode(feeds, part->main);
    list_for_each(link, &part->main->parked)
    {
        is_whole &= feed_encode(feeds, container_of(link, struct feed, link));
    }
    json_decref(is_whole ? part->stored : feeds);
    part->stored = is_whole ? feeds : part->stored;
}

/* NULL: no memory. */
static struct feed *feed_decode(struct part *part, const json_t *json)
{
    struct feed_scope scope = {.part = part->index, .parts = WEBHOOK_PARTS};
    const char *conversation = json_string_value(json_object_get(json, "conversation_id"));
    if (conversation != NULL) {
        (void)id_from_text(conversation, &scope.conversation);
    }
    struct progress progress = {0};
    progress_decode(&progress, json);
    struct feed *feed = feed_create(part->context, &scope, &progress);
    progress_clear(&progress);
    return feed;
}

static void feeds_start(struct part *part)
{
    COLUMBA_ASSERT(part->main == NULL);
    struct feed *main = feed_decode(part, json_array_get(part->stored, 0));
    for (size_t i = 1; main != NULL && i < json_array_size(part->stored); i++) {
        struct feed *parked = feed_decode(part, json_array_get(part->stored, i));
        if (parked == NULL) {
            feed_destroy(main);
            return;
        }
        list_append(&main->parked, &parked->link);
    }
    part->main = main;
}

static void feeds_stop(struct part *part)
{
    if (part->main != NULL) {
        stored_update(part);
        feed_destroy(part->main);
        part->main = NULL;
    }
    part->handover_by_ms = 0;
}

static void stored_replace(struct part *part, uint64_t epoch, json_t *feeds)
{
    feeds_stop(part);
    json_decref(part->stored);
    part->stored = feeds;
    part->epoch = feeds == NULL ? 0 : epoch;
}

void part_load(struct lease *lease, const json_t *json)
{
    stored_replace(container_of(lease, struct part, lease), lease_number(json, "epoch"),
                   json_incref(json_object_get(json, "feeds")));
}

json_t *part_save(struct lease *lease)
{
    struct part *part = container_of(lease, struct part, lease);
    if (part->main != NULL) {
        stored_update(part);
    }
    return json_pack("{s:I, s:O*}", "epoch", (json_int_t)part->epoch, "feeds", part->stored);
}

uint64_t part_caught_up_ms(const struct part *part)
{
    uint64_t caught_up_ms = UINT64_MAX;
    for (size_t i = 0; i < json_array_size(part->stored); i++) {
        const uint64_t of_feed = lease_number(json_array_get(part->stored, i), "caught_up_ms");
        caught_up_ms = MIN(caught_up_ms, of_feed);
    }
    return caught_up_ms;
}

/* ---- parking ---- */

/* A position grows with the number of nodes, so half of the value is left for that. */
static size_t parking_capacity(const struct feed *main)
{
    const size_t feed_bytes = FEED_TEXT_BYTES + json_string_length(main->backlog.saved.position);
    const size_t feeds_max = MIN(COLUMBA_CAS_VALUE_MAX_BYTES / 2 / feed_bytes, 1 + PARKED_MAX);
    size_t feeds = 1;
    list_for_each(link, &main->parked)
    {
        feeds++;
    }
    return feeds_max > feeds ? feeds_max - feeds : 0;
}

static void stragglers_park(struct feed *main)
{
    struct id stragglers[PARKED_MAX];
    const size_t capacity = parking_capacity(main);
    const size_t count =
        capacity == 0 ? 0 : backlog_stragglers(&main->backlog, stragglers, capacity);
    for (size_t i = 0; i < count; i++) {
        const struct feed_scope scope = {.conversation = stragglers[i]};
        struct feed *parked = feed_create(main->context, &scope, &main->backlog.saved);
        if (parked != NULL) {
            list_append(&main->parked, &parked->link);
            backlog_drop(&main->backlog, &stragglers[i]);
        }
    }
}

/* It has then delivered all that the main feed has skipped. In a log that cannot be read, it may
 * be behind the main feed even at the end of the stream. */
static bool has_caught_up(const struct feed *parked, const struct feed *main)
{
    const bool covers_every_log =
        parked->complete_since_ms != 0 || json_equal(parked->read.position, main->read.position);
    return parked->is_at_end && covers_every_log && !parked->was_outrun &&
           parked->backlog.bytes == 0 && parked->read.gap_from_ms == 0;
}

static void feeds_tick(struct feed *main)
{
    stragglers_park(main);
    list_for_each_safe(link, &main->parked)
    {
        struct feed *parked = container_of(link, struct feed, link);
        /* A main feed that is behind would repeat the conversation's events. */
        if (main->is_at_end && has_caught_up(parked, main)) {
            feed_destroy(parked);
        } else {
            feed_tick(parked);
        }
    }
    feed_tick(main);
}

/* ---- the lease ---- */

/* True: the feeds have stopped. */
static bool feeds_drain(struct part *part)
{
    if (part->main == NULL) {
        return true;
    }
    const uint64_t now_ms = uv_now(part->context->loop);
    if (part->handover_by_ms == 0) {
        part->handover_by_ms = now_ms + HANDOVER_MS;
    }
    part->main->is_stopping = true;
    bool is_idle = list_is_empty(&part->main->backlog.queued);
    list_for_each(link, &part->main->parked)
    {
        struct feed *parked = container_of(link, struct feed, link);
        parked->is_stopping = true;
        is_idle &= list_is_empty(&parked->backlog.queued);
    }
    if (is_idle || now_ms >= part->handover_by_ms) {
        feeds_stop(part);
    }
    return part->main == NULL;
}

bool part_drain(struct part *part)
{
    return feeds_drain(part) && lease_release(&part->lease);
}

void part_tick(struct part *part, uint64_t epoch, const struct progress *origin)
{
    struct lease *lease = &part->lease;
    if (epoch == 0) {
        feeds_stop(part);
        return;
    }
    if (part->epoch < epoch) {
        stored_replace(part, epoch, json_pack("[o]", progress_encode(origin)));
    }
    if (lease->is_standby) {
        feeds_stop(part);
    }
    if (lease->is_held && (lease->successor != 0 || lease->is_standby)) {
        (void)part_drain(part);
        return;
    }
    lease_tick(lease);
    if (!lease_is_current(lease) || part->handover_by_ms != 0) {
        feeds_stop(part);
    } else if (part->main == NULL && part->stored != NULL) {
        feeds_start(part);
    }
    if (part->main != NULL) {
        feeds_tick(part->main);
    }
}

void part_init(struct part *part, unsigned index, struct feed_context *context,
               const struct lease_kind *kind, void *owner)
{
    part->index = index;
    part->context = context;
    part->lease = (struct lease){.kind = kind,
                                 .context = owner,
                                 .client = context->client,
                                 .loop = context->loop,
                                 .log = context->log};
    (void)snprintf(part->lease.name, sizeof(part->lease.name), HEALTH_WEBHOOK_VALUE ".%u", index);
    lease_init(&part->lease);
}

void part_clear(struct part *part)
{
    feed_destroy(part->main);
    json_decref(part->stored);
    lease_clear(&part->lease);
}
