#include "gateway/webhooks/feed.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/hlc.h"
#include "base/limits.h"
#include "base/wall_clock.h"
#include "proto/record.h"

/* Some 10,000 events, which keep all calls busy, and bound what a crash repeats. */
#define BACKLOG_BYTES ((size_t)8 * MIB)
#define CONVERSATION_BACKLOG_BYTES ((size_t)512 * KIB)
/* A backlog that stands still for so long is read again, so that it keeps no deleted text. */
#define STALE_MS 60000U
#define RETRY_FIRST_MS 1000U
#define RETRY_MAX_MS 30000U
/* The feeds mostly fail together. */
#define WARNING_PAUSE_MS 1000U
/* Between the times at which replicas log one write. A reader that is behind delays events by it.
 */
#define LOG_SKEW_MS 1000U
/* Ample time for a write that only one replica has to reach a quorum, once all nodes are up. */
#define FLOOR_LAG_MS 600000U

static bool is_of_one_conversation(const struct feed *feed)
{
    return !id_is_zero(&feed->scope.conversation);
}

static void feed_rewind(struct feed *feed)
{
    columba_future_destroy(feed->reading);
    feed->reading = NULL;
    feed->is_at_end = false;
    backlog_reset(&feed->backlog);
    progress_copy(&feed->read, &feed->backlog.saved);
}

static void read_fail(struct feed *feed, const char *problem)
{
    struct feed_context *context = feed->context;
    const uint64_t now_ms = uv_now(context->loop);
    context->read_failures++;
    if (now_ms >= context->warn_after_ms) {
        context->warn_after_ms = now_ms + WARNING_PAUSE_MS;
        log_warning(context->log, "webhook_failed", "%s; trying again in %u s", problem,
                    (unsigned)(feed->retry_ms / 1000));
    }
    feed->due_ms = now_ms + feed->retry_ms;
    feed->retry_ms = MIN(2 * feed->retry_ms, RETRY_MAX_MS);
}

static void gap_open(struct feed *feed, const char *reason)
{
    struct progress *saved = &feed->backlog.saved;
    feed->context->gaps++;
    log_error(feed->context->log, "webhook_gap",
              "events are lost, and the backend gets stream.gap: %s", reason);
    saved->gap_from_ms =
        MAX(saved->caught_up_ms, CLOCK_AHEAD_MAX_MS + 1) - CLOCK_AHEAD_MAX_MS; /* never 0 */
    progress_clear(saved);
    feed_rewind(feed);
}

/* ---- events ---- */

static bool conversation_is_wanted(struct event_sink *sink, const struct id *conversation)
{
    struct feed *feed = container_of(sink, struct feed, sink);
    if (is_of_one_conversation(feed)) {
        return id_equal(conversation, &feed->scope.conversation);
    }
    list_for_each(link, &feed->parked)
    {
        struct feed *parked = container_of(link, struct feed, link);
        if (id_equal(conversation, &parked->scope.conversation)) {
            parked->was_outrun = true;
            return false;
        }
    }
    return record_part_of(conversation, feed->scope.parts) == feed->scope.part;
}

static void event_add(struct event_sink *sink, const struct webhook_event *event)
{
    struct feed *feed = container_of(sink, struct feed, sink);
    if (!backlog_add(&feed->backlog, event)) {
        feed->lacks_memory = true;
    }
}

static void events_add(struct feed *feed, const struct columba_record_page *page)
{
    const struct progress *before = &feed->read;
    feed->sink.first_stamp = hlc_of_unix_ms(before->floor_ms);
    feed->sink.now_stamp = MAX(hlc_of_unix_ms(wall_clock_ms()), feed->backlog.held_stamp_max);
    if (before->position != NULL && before->gap_from_ms != 0) {
        events_add_gap(&feed->sink, &feed->scope.conversation, before->gap_from_ms,
                       before->gap_until_ms);
    }
    for (size_t i = 0; i < page->count; i++) {
        events_add_record(&feed->sink, &page->records[i]);
    }
}

/* The write timestamp up to which all events are known once this page is added. The logs are not
 * read at one instant, so only a further page confirms the events of the last. Within the stream,
 * a record also shows changes from further on, which have to wait for the events between. */
static uint64_t horizon_of(const struct feed *feed, const struct columba_record_page *page)
{
    const uint64_t confirmed = feed->backlog.held_stamp_max;
    const uint64_t reached_ms = MAX(page->reached_ms, LOG_SKEW_MS) - LOG_SKEW_MS;
    return page->more ? MIN(confirmed, hlc_of_unix_ms(reached_ms)) : confirmed;
}

/* ---- pages ---- */

/* Its position is still to be set. */
static struct progress progress_after(const struct feed *feed,
                                      const struct columba_record_page *page)
{
    struct progress after = feed->read;
    if (feed->read.position == NULL) {
        after.floor_ms = feed->began_ms - FLOOR_LAG_MS;
        after.gap_until_ms = wall_clock_ms() + CLOCK_AHEAD_MAX_MS;
        after.caught_up_ms = after.gap_from_ms == 0 ? feed->began_ms : after.caught_up_ms;
        return after;
    }
    after.gap_from_ms = 0;
    after.caught_up_ms = page->more ? MAX(page->reached_ms, after.caught_up_ms) : feed->began_ms;
    if (!page->more && feed->complete_since_ms != 0 &&
        feed->began_ms > feed->complete_since_ms + FLOOR_LAG_MS) {
        after.floor_ms = feed->began_ms - FLOOR_LAG_MS;
    }
    return after;
}

/* False: no memory. */
static bool page_add(struct feed *feed, const struct columba_record_page *page)
{
    const uint64_t horizon = horizon_of(feed, page);
    struct progress after = progress_after(feed, page);
    after.position = json_string(page->position);
    feed->lacks_memory = after.position == NULL || !backlog_page_begin(&feed->backlog, &after);
    if (!feed->lacks_memory) {
        events_add(feed, page);
        progress_copy(&feed->read, &after);
    }
    progress_clear(&after);
    return !feed->lacks_memory && backlog_page_end(&feed->backlog, horizon);
}

static void page_request(struct feed *feed);

static void page_take(struct feed *feed, const struct columba_record_page *page)
{
    if (!page_add(feed, page)) {
        feed_rewind(feed);
        read_fail(feed, "out of memory");
        return;
    }
    feed->retry_ms = RETRY_FIRST_MS;
    feed->is_at_end = !page->more;
    feed->is_looking_ahead = !page->more && !feed->is_looking_ahead && feed->backlog.held_bytes > 0;
    dispatcher_run(feed->context->dispatcher);
    if (page->more || feed->is_looking_ahead) {
        page_request(feed);
    }
}

static void on_page(struct columba_future *future, void *context)
{
    struct feed *feed = context;
    const enum columba_error_code code = columba_future_code(future);
    COLUMBA_ASSERT(future == feed->reading);
    feed->reading = NULL;
    if (code != COLUMBA_ERROR_OK || columba_future_records(future)->nodes_unread > 0) {
        feed->complete_since_ms = 0;
    } else if (feed->complete_since_ms == 0) {
        feed->complete_since_ms = wall_clock_ms();
    }
    if (code == COLUMBA_ERROR_OK) {
        page_take(feed, columba_future_records(future));
    } else if (code == COLUMBA_ERROR_POSITION_EXPIRED || code == COLUMBA_ERROR_INVALID) {
        /* INVALID: the position was restored into another keyspace. */
        gap_open(feed, columba_future_error(future)->text);
    } else {
        read_fail(feed, columba_future_error(future)->text);
    }
    columba_future_destroy(future);
}

static bool feed_may_read(struct feed *feed)
{
    const struct backlog *backlog = &feed->backlog;
    /* Searching the logs for one conversation is costly, and no use while its calls fail. */
    const bool is_blocked = is_of_one_conversation(feed) && !list_is_empty(&backlog->queued) &&
                            dispatcher_is_failing(backlog->dispatcher, &feed->scope.conversation);
    return feed->reading == NULL && !feed->is_stopping && !is_blocked &&
           backlog->bytes < backlog->bytes_max && uv_now(backlog->loop) >= feed->due_ms;
}

static void page_request(struct feed *feed)
{
    if (!feed_may_read(feed)) {
        return;
    }
    const struct columba_records_read read = {.position = json_string_value(feed->read.position),
                                              .types = events_record_types(feed->context->types),
                                              .parts = feed->scope.parts,
                                              .part = feed->scope.part};
    feed->began_ms = wall_clock_ms();
    feed->is_at_end = false;
    feed->was_outrun = false;
    feed->reading = columba_changes(feed->context->client, &read, NULL);
    if (feed->reading == NULL) {
        read_fail(feed, "out of memory");
    } else {
        columba_future_set_callback(feed->reading, on_page, feed);
    }
}

void feed_tick(struct feed *feed)
{
    const struct backlog *backlog = &feed->backlog;
    if (!list_is_empty(&backlog->queued) && uv_now(backlog->loop) >= backlog->moved_ms + STALE_MS) {
        feed_rewind(feed);
    }
    page_request(feed);
}

struct feed *feed_create(struct feed_context *context, const struct feed_scope *scope,
                         const struct progress *from)
{
    struct feed *feed = malloc(sizeof(*feed));
    if (feed == NULL) {
        return NULL;
    }
    *feed = (struct feed){
        .context = context,
        .scope = *scope,
        .sink = {.types = context->types, .wants = conversation_is_wanted, .add = event_add},
        .retry_ms = RETRY_FIRST_MS};
    if (is_of_one_conversation(feed)) {
        feed->scope.parts = RECORD_PARTS_MAX;
        feed->scope.part = record_part_of(&scope->conversation, RECORD_PARTS_MAX);
    }
    list_init(&feed->parked);
    list_init(&feed->link);
    backlog_init(&feed->backlog, context->dispatcher, context->loop,
                 is_of_one_conversation(feed) ? CONVERSATION_BACKLOG_BYTES : BACKLOG_BYTES);
    progress_copy(&feed->backlog.saved, from);
    progress_copy(&feed->read, from);
    return feed;
}

static void feed_free(struct feed *feed)
{
    list_remove(&feed->link);
    columba_future_destroy(feed->reading);
    backlog_clear(&feed->backlog);
    progress_clear(&feed->read);
    free(feed);
}

void feed_destroy(struct feed *feed)
{
    if (feed == NULL) {
        return;
    }
    list_for_each_safe(link, &feed->parked)
    {
        feed_free(container_of(link, struct feed, link));
    }
    feed_free(feed);
}
