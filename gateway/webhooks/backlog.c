#include "gateway/webhooks/backlog.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"

/* Each has a position. Further pages share the last one. */
#define CHECKPOINTS_MAX 64U
/* A conversation straggles if the backend has accepted other events this long after its own. */
#define STRAGGLER_MS 5000U
/* The shares of bytes_max that the held events, and one conversation's queue, may take. */
#define HELD_DIVISOR 2U
#define QUEUE_DIVISOR 4U

struct checkpoint {
    struct list link;
    struct progress after;
    size_t event_count;
};

struct pending {
    struct dispatch dispatch;
    struct backlog *backlog;
    struct checkpoint *checkpoint;
    struct list link;       /* in `held` or `queued` */
    struct heap_node order; /* in no heap once it is queued */
    uint64_t queued_ms;
};

static struct checkpoint *checkpoint_last(const struct backlog *backlog)
{
    COLUMBA_ASSERT(backlog->checkpoint_count > 0);
    return container_of(backlog->checkpoints.previous, struct checkpoint, link);
}

static void checkpoint_destroy(struct backlog *backlog, struct checkpoint *checkpoint)
{
    COLUMBA_ASSERT(checkpoint->event_count == 0);
    list_remove(&checkpoint->link);
    backlog->checkpoint_count--;
    progress_clear(&checkpoint->after);
    free(checkpoint);
}

static void saved_advance(struct backlog *backlog)
{
    list_for_each_safe(link, &backlog->checkpoints)
    {
        struct checkpoint *checkpoint = container_of(link, struct checkpoint, link);
        if (checkpoint->event_count > 0) {
            return;
        }
        progress_copy(&backlog->saved, &checkpoint->after);
        checkpoint_destroy(backlog, checkpoint);
    }
}

static void pending_destroy(struct pending *pending)
{
    pending->backlog->bytes -= pending->dispatch.bytes;
    pending->checkpoint->event_count--;
    list_remove(&pending->link);
    free(pending->dispatch.body);
    free(pending);
}

static void pending_unhold(struct backlog *backlog, struct pending *pending)
{
    heap_remove(&backlog->held_by_stamp, &pending->order);
    backlog->held_bytes -= pending->dispatch.bytes;
    if (backlog->held_bytes == 0) {
        backlog->held_stamp_max = 0;
    }
}

/* NULL stands for every conversation. */
static void events_drop(struct backlog *backlog, struct list *events, const struct id *conversation)
{
    list_for_each_safe(link, events)
    {
        struct pending *pending = container_of(link, struct pending, link);
        if (conversation != NULL && !id_equal(conversation, &pending->dispatch.conversation)) {
            continue;
        }
        if (events == &backlog->held) {
            pending_unhold(backlog, pending);
        } else {
            dispatcher_remove(backlog->dispatcher, &pending->dispatch);
        }
        pending_destroy(pending);
    }
}

static void on_accepted(struct dispatch *dispatch)
{
    struct pending *pending = container_of(dispatch, struct pending, dispatch);
    struct backlog *backlog = pending->backlog;
    backlog->moved_ms = uv_now(backlog->loop);
    pending_destroy(pending);
    saved_advance(backlog);
}

bool backlog_page_begin(struct backlog *backlog, const struct progress *after)
{
    const bool shares =
        backlog->checkpoint_count == CHECKPOINTS_MAX ||
        (backlog->checkpoint_count > 0 && checkpoint_last(backlog)->event_count == 0);
    if (!shares) {
        struct checkpoint *checkpoint = calloc(1, sizeof(*checkpoint));
        if (checkpoint == NULL) {
            return false;
        }
        list_append(&backlog->checkpoints, &checkpoint->link);
        backlog->checkpoint_count++;
    }
    progress_copy(&checkpoint_last(backlog)->after, after);
    return true;
}

bool backlog_add(struct backlog *backlog, const struct webhook_event *event)
{
    struct heap *heap = &backlog->held_by_stamp;
    if (dispatcher_has_delivered(backlog->dispatcher, &event->id)) {
        free(event->body);
        return true;
    }
    const bool has_room = heap->count < heap->capacity || heap_reserve(heap, 2 * heap->count + 1);
    struct pending *pending = has_room && event->body != NULL ? malloc(sizeof(*pending)) : NULL;
    if (pending == NULL) {
        free(event->body);
        return false;
    }
    *pending = (struct pending){.dispatch = {.id = event->id,
                                             .conversation = event->conversation,
                                             .body = event->body,
                                             .bytes = sizeof(*pending) + strlen(event->body),
                                             .on_accepted = on_accepted},
                                .backlog = backlog,
                                .checkpoint = checkpoint_last(backlog)};
    pending->checkpoint->event_count++;
    list_append(&backlog->held, &pending->link);
    heap_node_init(&pending->order);
    heap_insert(heap, &pending->order, event->stamp);
    backlog->bytes += pending->dispatch.bytes;
    backlog->held_bytes += pending->dispatch.bytes;
    backlog->held_stamp_max = MAX(backlog->held_stamp_max, event->stamp);
    return true;
}

static bool pending_queue(struct backlog *backlog, struct pending *pending)
{
    const size_t queue_bytes = dispatcher_add(backlog->dispatcher, &pending->dispatch);
    if (queue_bytes == 0) {
        return false;
    }
    if (queue_bytes > backlog->bytes_max / QUEUE_DIVISOR) {
        backlog->oversized = pending->dispatch.conversation;
    }
    pending->queued_ms = uv_now(backlog->loop);
    if (list_is_empty(&backlog->queued)) {
        backlog->moved_ms = pending->queued_ms;
    }
    pending_unhold(backlog, pending);
    list_remove(&pending->link);
    list_append(&backlog->queued, &pending->link);
    return true;
}

bool backlog_page_end(struct backlog *backlog, uint64_t last_stamp)
{
    while (backlog->held_bytes > 0) {
        struct heap_node *first = heap_first(&backlog->held_by_stamp);
        if (first->at > last_stamp && backlog->held_bytes <= backlog->bytes_max / HELD_DIVISOR) {
            break;
        }
        if (!pending_queue(backlog, container_of(first, struct pending, order))) {
            return false;
        }
    }
    saved_advance(backlog);
    return true;
}

static bool ids_contain(const struct id *ids, size_t count, const struct id *id)
{
    for (size_t i = 0; i < count; i++) {
        if (id_equal(&ids[i], id)) {
            return true;
        }
    }
    return false;
}

size_t backlog_stragglers(const struct backlog *backlog, struct id *out_conversations,
                          size_t count_max)
{
    COLUMBA_ASSERT(count_max > 0);
    if (!id_is_zero(&backlog->oversized)) {
        out_conversations[0] = backlog->oversized;
        return 1;
    }
    /* Other events cannot overtake those of a full backlog. */
    const uint64_t overtaken_ms = backlog->bytes >= backlog->bytes_max
                                      ? uv_now(backlog->loop)
                                      : dispatcher_counts(backlog->dispatcher).accepted_at_ms;
    size_t count = 0;
    list_for_each(link, &backlog->queued)
    {
        const struct pending *pending = container_of(link, struct pending, link);
        const struct id *conversation = &pending->dispatch.conversation;
        if (pending->queued_ms + STRAGGLER_MS > overtaken_ms) {
            break;
        }
        if (id_is_zero(conversation) || ids_contain(out_conversations, count, conversation)) {
            continue;
        }
        if (count == count_max) {
            return 0;
        }
        out_conversations[count] = *conversation;
        count++;
    }
    return count;
}

void backlog_drop(struct backlog *backlog, const struct id *conversation)
{
    events_drop(backlog, &backlog->held, conversation);
    events_drop(backlog, &backlog->queued, conversation);
    backlog->oversized = (struct id){{0}};
    saved_advance(backlog);
}

void backlog_reset(struct backlog *backlog)
{
    events_drop(backlog, &backlog->held, NULL);
    events_drop(backlog, &backlog->queued, NULL);
    list_for_each_safe(link, &backlog->checkpoints)
    {
        checkpoint_destroy(backlog, container_of(link, struct checkpoint, link));
    }
    backlog->oversized = (struct id){{0}};
    COLUMBA_ASSERT(backlog->bytes == 0 && backlog->held_bytes == 0);
}

void backlog_init(struct backlog *backlog, struct dispatcher *dispatcher, uv_loop_t *loop,
                  size_t bytes_max)
{
    *backlog = (struct backlog){.dispatcher = dispatcher, .loop = loop, .bytes_max = bytes_max};
    list_init(&backlog->checkpoints);
    list_init(&backlog->held);
    list_init(&backlog->queued);
    heap_init(&backlog->held_by_stamp, memory_system());
}

void backlog_clear(struct backlog *backlog)
{
    backlog_reset(backlog);
    heap_clear(&backlog->held_by_stamp);
    progress_clear(&backlog->saved);
}
