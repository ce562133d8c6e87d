#include "gateway/webhooks/dispatcher.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "base/heap.h"
#include "base/id_buckets.h"
#include "base/sm.h"

/* Concurrent calls that a small backend can take. */
#define WINDOW_MIN 16U
/* A response after this share of the timeout shows that the backend queues its requests. */
#define SLOW_DIVISOR 4U
/* If no call ends for so long, those in flight hang, and must not keep others from starting. */
#define SILENCE_MS 1000U
#define RETRY_FIRST_MS 1000U
#define RETRY_MAX_MS 30000U
/* A mistaken Retry-After must not outlast the change stream's retention. */
#define RETRY_AFTER_MAX_S 3600U
/* An outage must not cause a call for each conversation. Every accepted event allows more retries,
 * so they resume quickly after it. */
#define OUTAGE_FAILURES 16U
#define OUTAGE_CALLS_PER_TICK 4U
#define RETRIES_PER_STEP 2U
#define WARNING_PAUSE_MS 1000U
/* The feeds' budgets allow a few times as many queues. */
#define BUCKETS 32768U
/* 8 MiB: twenty minutes of 400 events a second. */
#define RECENT_SETS 65536U
#define RECENT_WAYS 8U

/* In each state, removals may have left the queue empty. */
enum queue_state {
    QUEUE_READY,   /* in the list of those that wait for a call */
    QUEUE_POSTING, /* a call is in flight */
    QUEUE_PAUSED,  /* in the heap of retries */
};

static const uint16_t queue_moves[] = {
    [QUEUE_READY] = SM_TO(QUEUE_POSTING) | SM_TO(QUEUE_PAUSED),
    [QUEUE_POSTING] = SM_TO(QUEUE_READY) | SM_TO(QUEUE_PAUSED),
    [QUEUE_PAUSED] = SM_TO(QUEUE_READY),
};

struct queue {
    struct id conversation;
    uint8_t state; /* enum queue_state */
    struct list in_bucket;
    struct list in_ready;
    struct heap_node retry;
    struct list events;
    size_t bytes;
    uint64_t backoff_ms; /* 0: the last call has not failed */
    struct id posted;
    uint64_t posted_ms;
};

struct dispatcher {
    uv_loop_t *loop;
    struct log *log;
    struct poster_config endpoint;
    struct poster *poster;
    struct list ready;
    struct heap paused; /* has capacity for every queue */
    uint32_t queue_count;
    uint64_t call_count;
    uint64_t window;    /* the limit of call_count */
    uint64_t active_ms; /* when a call last began or ended */
    uint64_t failures_in_a_row;
    unsigned outage_calls_left;
    uint64_t warn_after_ms;
    struct dispatcher_counts counts;
    struct list buckets[BUCKETS];
    struct id recent[RECENT_SETS][RECENT_WAYS]; /* newest first */
    struct queue *calls[];                      /* by tag; NULL: free */
};

/* ---- accepted ids ---- */

static struct id *recent_set(struct dispatcher *dispatcher, const struct id *event)
{
    return dispatcher->recent[id_bucket_number(RECENT_SETS, event)];
}

static void recent_add(struct dispatcher *dispatcher, const struct id *event)
{
    struct id *set = recent_set(dispatcher, event);
    memmove(set + 1, set, (RECENT_WAYS - 1) * sizeof(*set));
    set[0] = *event;
}

bool dispatcher_has_delivered(struct dispatcher *dispatcher, const struct id *event)
{
    const struct id *set = recent_set(dispatcher, event);
    for (unsigned i = 0; i < RECENT_WAYS; i++) {
        if (id_equal(&set[i], event)) {
            return true;
        }
    }
    return false;
}

/* ---- queues ---- */

static struct queue *queue_find(struct dispatcher *dispatcher, const struct id *conversation)
{
    struct list *bucket = id_bucket(dispatcher->buckets, BUCKETS, conversation);
    list_for_each(link, bucket)
    {
        struct queue *queue = container_of(link, struct queue, in_bucket);
        if (id_equal(&queue->conversation, conversation)) {
            return queue;
        }
    }
    return NULL;
}

static struct queue *queue_create(struct dispatcher *dispatcher, const struct id *conversation)
{
    const bool is_full = dispatcher->queue_count == dispatcher->paused.capacity;
    if (is_full && !heap_reserve(&dispatcher->paused, 2 * dispatcher->queue_count + 1)) {
        return NULL;
    }
    struct queue *queue = malloc(sizeof(*queue));
    if (queue == NULL) {
        return NULL;
    }
    *queue = (struct queue){.conversation = *conversation, .state = QUEUE_READY};
    heap_node_init(&queue->retry);
    list_init(&queue->events);
    list_append(id_bucket(dispatcher->buckets, BUCKETS, conversation), &queue->in_bucket);
    list_append(&dispatcher->ready, &queue->in_ready);
    dispatcher->queue_count++;
    return queue;
}

static void queue_destroy(struct dispatcher *dispatcher, struct queue *queue)
{
    COLUMBA_ASSERT(list_is_empty(&queue->events) && queue->bytes == 0);
    list_remove(&queue->in_bucket);
    list_remove(&queue->in_ready);
    heap_remove(&dispatcher->paused, &queue->retry);
    dispatcher->queue_count--;
    free(queue);
}

/* Reports the events at the front that the backend has, and returns the next. NULL: none is left.
 */
static struct dispatch *queue_advance(struct dispatcher *dispatcher, struct queue *queue)
{
    list_for_each_safe(link, &queue->events)
    {
        struct dispatch *dispatch = container_of(link, struct dispatch, link);
        if (!dispatcher_has_delivered(dispatcher, &dispatch->id)) {
            return dispatch;
        }
        list_remove(link);
        queue->bytes -= dispatch->bytes;
        dispatch->on_accepted(dispatch);
    }
    return NULL;
}

static void queue_resume(struct dispatcher *dispatcher, struct queue *queue)
{
    sm_move(&queue->state, queue_moves, QUEUE_READY);
    if (queue_advance(dispatcher, queue) == NULL) {
        queue_destroy(dispatcher, queue);
    } else {
        list_append(&dispatcher->ready, &queue->in_ready);
    }
}

static void queue_pause(struct dispatcher *dispatcher, struct queue *queue, const char *problem,
                        uint64_t retry_after_s)
{
    const uint64_t now_ms = uv_now(dispatcher->loop);
    queue->backoff_ms = MIN(MAX(2 * queue->backoff_ms, RETRY_FIRST_MS), RETRY_MAX_MS);
    const uint64_t pause_ms = MAX(queue->backoff_ms, MIN(retry_after_s, RETRY_AFTER_MAX_S) * 1000);
    sm_move(&queue->state, queue_moves, QUEUE_PAUSED);
    heap_insert(&dispatcher->paused, &queue->retry, now_ms + pause_ms);
    dispatcher->counts.failures++;
    dispatcher->failures_in_a_row++;
    if (now_ms >= dispatcher->warn_after_ms) {
        char id[ID_TEXT_BYTES];
        id_to_text(&queue->posted, id);
        dispatcher->warn_after_ms = now_ms + WARNING_PAUSE_MS;
        log_warning(dispatcher->log, "webhook_failed",
                    "event %s was not accepted: %s; trying again in %u s", id, problem,
                    (unsigned)(pause_ms / 1000));
    }
}

static void retries_resume(struct dispatcher *dispatcher)
{
    for (unsigned resumed = 0; resumed < RETRIES_PER_STEP;) {
        struct heap_node *first = heap_first(&dispatcher->paused);
        if (first == NULL || first->at > uv_now(dispatcher->loop)) {
            return;
        }
        struct queue *queue = container_of(first, struct queue, retry);
        heap_remove(&dispatcher->paused, first);
        resumed += !list_is_empty(&queue->events);
        queue_resume(dispatcher, queue);
    }
}

size_t dispatcher_add(struct dispatcher *dispatcher, struct dispatch *dispatch)
{
    COLUMBA_ASSERT(dispatch->bytes > 0);
    struct queue *queue = queue_find(dispatcher, &dispatch->conversation);
    if (queue == NULL) {
        queue = queue_create(dispatcher, &dispatch->conversation);
    }
    if (queue == NULL) {
        return 0;
    }
    list_append(&queue->events, &dispatch->link);
    queue->bytes += dispatch->bytes;
    return queue->bytes;
}

void dispatcher_remove(struct dispatcher *dispatcher, struct dispatch *dispatch)
{
    struct queue *queue = queue_find(dispatcher, &dispatch->conversation);
    COLUMBA_ASSERT(queue != NULL && queue->bytes >= dispatch->bytes);
    list_remove(&dispatch->link);
    queue->bytes -= dispatch->bytes;
}

bool dispatcher_is_failing(struct dispatcher *dispatcher, const struct id *conversation)
{
    const struct queue *queue = queue_find(dispatcher, conversation);
    return queue != NULL && queue->backoff_ms != 0;
}

/* ---- calls ---- */

static void call_begin(struct dispatcher *dispatcher, struct queue *queue,
                       const struct dispatch *dispatch)
{
    uint64_t tag = 0;
    while (dispatcher->calls[tag] != NULL) {
        tag++;
    }
    COLUMBA_ASSERT(tag < dispatcher->endpoint.calls_max);
    queue->posted = dispatch->id;
    queue->posted_ms = uv_now(dispatcher->loop);
    dispatcher->outage_calls_left -= dispatcher->outage_calls_left > 0;
    if (!poster_post(dispatcher->poster, &dispatch->id, dispatch->body, tag)) {
        queue_pause(dispatcher, queue, "out of memory", 0);
        return;
    }
    sm_move(&queue->state, queue_moves, QUEUE_POSTING);
    dispatcher->calls[tag] = queue;
    dispatcher->call_count++;
    dispatcher->active_ms = queue->posted_ms;
}

static bool call_is_allowed(const struct dispatcher *dispatcher)
{
    return dispatcher->call_count < dispatcher->window &&
           (dispatcher->failures_in_a_row < OUTAGE_FAILURES || dispatcher->outage_calls_left > 0);
}

void dispatcher_run(struct dispatcher *dispatcher)
{
    list_for_each_safe(link, &dispatcher->ready)
    {
        if (!call_is_allowed(dispatcher)) {
            return;
        }
        struct queue *queue = container_of(link, struct queue, in_ready);
        const struct dispatch *dispatch = queue_advance(dispatcher, queue);
        list_remove(link);
        if (dispatch == NULL) {
            queue_destroy(dispatcher, queue);
        } else {
            call_begin(dispatcher, queue, dispatch);
        }
    }
}

/* The window doubles with each round of prompt responses, as in TCP's slow start. */
static void window_adapt(struct dispatcher *dispatcher, bool is_prompt)
{
    if (!is_prompt && dispatcher->window > WINDOW_MIN) {
        dispatcher->window--;
    } else if (is_prompt && !list_is_empty(&dispatcher->ready)) {
        dispatcher->window = MIN(dispatcher->window + 1, dispatcher->endpoint.calls_max);
    }
}

static void on_response(void *context, uint64_t tag, const char *problem, struct slice response)
{
    struct dispatcher *dispatcher = context;
    (void)response;
    COLUMBA_ASSERT(tag < dispatcher->endpoint.calls_max && dispatcher->calls[tag] != NULL);
    struct queue *queue = dispatcher->calls[tag];
    dispatcher->calls[tag] = NULL;
    dispatcher->call_count--;
    dispatcher->active_ms = uv_now(dispatcher->loop);
    const uint64_t took_ms = dispatcher->active_ms - queue->posted_ms;
    const bool is_slow = took_ms > dispatcher->endpoint.timeout_ms / SLOW_DIVISOR;
    window_adapt(dispatcher, problem == NULL && !is_slow);
    if (problem != NULL) {
        queue_pause(dispatcher, queue, problem, poster_outcome(dispatcher->poster).retry_after_s);
    } else {
        recent_add(dispatcher, &queue->posted);
        dispatcher->counts.accepted++;
        dispatcher->counts.accepted_at_ms = dispatcher->active_ms;
        dispatcher->failures_in_a_row = 0;
        queue->backoff_ms = 0;
        queue_resume(dispatcher, queue);
        retries_resume(dispatcher);
    }
    dispatcher_run(dispatcher);
}

void dispatcher_tick(struct dispatcher *dispatcher)
{
    const bool is_silent = uv_now(dispatcher->loop) >= dispatcher->active_ms + SILENCE_MS;
    if (is_silent && dispatcher->call_count >= dispatcher->window) {
        dispatcher->window =
            MIN(dispatcher->call_count + WINDOW_MIN, dispatcher->endpoint.calls_max);
    }
    dispatcher->outage_calls_left = OUTAGE_CALLS_PER_TICK;
    retries_resume(dispatcher);
    dispatcher_run(dispatcher);
}

struct dispatcher_counts dispatcher_counts(const struct dispatcher *dispatcher)
{
    return dispatcher->counts;
}

struct dispatcher *dispatcher_create(uv_loop_t *loop, struct poster_config endpoint,
                                     struct log *log)
{
    COLUMBA_ASSERT(endpoint.calls_max > 0);
    struct dispatcher *dispatcher =
        calloc(1, sizeof(*dispatcher) + endpoint.calls_max * sizeof(struct queue *));
    if (dispatcher == NULL) {
        return NULL;
    }
    endpoint.done = on_response;
    endpoint.context = dispatcher;
    dispatcher->poster = poster_create(loop, &endpoint);
    if (dispatcher->poster == NULL) {
        free(dispatcher);
        return NULL;
    }
    dispatcher->loop = loop;
    dispatcher->log = log;
    dispatcher->endpoint = endpoint;
    dispatcher->window = MIN(WINDOW_MIN, endpoint.calls_max);
    list_init(&dispatcher->ready);
    heap_init(&dispatcher->paused, memory_system());
    id_buckets_init(dispatcher->buckets, BUCKETS);
    return dispatcher;
}

void dispatcher_destroy(struct dispatcher *dispatcher)
{
    poster_destroy(dispatcher->poster);
    for (unsigned i = 0; i < BUCKETS; i++) {
        list_for_each_safe(link, &dispatcher->buckets[i])
        {
            queue_destroy(dispatcher, container_of(link, struct queue, in_bucket));
        }
    }
    heap_clear(&dispatcher->paused);
    free(dispatcher);
}
