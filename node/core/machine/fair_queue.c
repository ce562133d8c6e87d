#include "node/core/machine/fair_queue.h"

#include <sys/param.h>

#include "base/assert.h"
#include "base/id_buckets.h"
#include "proto/request.h"

/* A flow's credit for one round. The largest frame needs some dozens of rounds. */
#define QUANTUM_BYTES 16384U
/* A flow is lighter than one that has this many times its bytes, waiting or in flight. */
#define LIGHTER_FACTOR 4U
/* A flow's peak fades over about this many of its requests. */
#define PEAK_ARRIVALS 256U

struct fair_flow {
    struct fair_flow *next; /* in its bucket */
    struct id key;
    struct list waiters;
    struct list link;
    struct list *place;  /* the list that `link` is in, or NULL */
    uint64_t bytes;      /* of all its tickets */
    uint64_t peak_bytes; /* recent; `bytes` dips whenever a commit ends many requests at once */
    uint64_t waiting_bytes;
    uint32_t allowance_used_bytes;
    uint32_t credit_bytes;
    uint32_t in_flight;
};

void fair_queue_init(struct fair_queue *queue, const struct fair_limits *limits,
                     struct memory *memory)
{
    *queue = (struct fair_queue){.limits = limits, .memory = memory};
    list_init(&queue->waiters);
    list_init(&queue->ready);
    list_init(&queue->round);
}

void fair_queue_clear(struct fair_queue *queue)
{
    for (uint32_t i = 0; i < FAIR_BUCKETS; i++) {
        while (queue->buckets[i] != NULL) {
            struct fair_flow *flow = queue->buckets[i];
            queue->buckets[i] = flow->next;
            memory_release(queue->memory, flow);
        }
    }
}

/* ---- flows ---- */

/* A user's id is a hash, and so is never a connection's key. */
static struct id key_of(const struct fair_request *request)
{
    if (request->user != NULL) {
        return *request->user;
    }
    struct id key = {{0}};
    bytes_put_u32_be(key.bytes, (uint32_t)request->connection);
    bytes_put_u32_be(key.bytes + sizeof(uint32_t), (uint32_t)(request->connection >> 32));
    return key;
}

static struct fair_flow **flow_slot(struct fair_queue *queue, const struct id *key)
{
    struct fair_flow **slot = &queue->buckets[id_bucket_number(FAIR_BUCKETS, key)];
    while (*slot != NULL && !id_equal(&(*slot)->key, key)) {
        slot = &(*slot)->next;
    }
    return slot;
}

/* NULL: out of memory. */
static struct fair_flow *flow_open(struct fair_queue *queue, const struct id *key)
{
    struct fair_flow **slot = flow_slot(queue, key);
    if (*slot != NULL) {
        return *slot;
    }
    struct fair_flow *flow = memory_allocate(queue->memory, sizeof *flow);
    if (flow != NULL) {
        *flow = (struct fair_flow){.key = *key};
        list_init(&flow->waiters);
        list_init(&flow->link);
        *slot = flow;
    }
    return flow;
}

static struct fair_waiter *flow_first(const struct fair_flow *flow)
{
    COLUMBA_ASSERT(!list_is_empty(&flow->waiters));
    return container_of(flow->waiters.next, struct fair_waiter, of_flow);
}

static bool fits_allowance(const struct fair_queue *queue, const struct fair_ticket *ticket)
{
    return ticket->flow->allowance_used_bytes + ticket->cost <= queue->limits->allowance_bytes;
}

/* A connection with all its slots in use is not read, which would stop its other users too. */
static bool lacks_slot(const struct fair_queue *queue, const struct fair_ticket *ticket)
{
    return ticket->is_delegated && ticket->flow->in_flight >= queue->limits->delegated_requests;
}

/* Follows every change of a flow: files it by what its first waiter needs, or frees it. */
static void flow_update(struct fair_queue *queue, struct fair_flow *flow)
{
    struct list *place = NULL;
    if (list_is_empty(&flow->waiters)) {
        flow->credit_bytes = 0;
    } else if (!lacks_slot(queue, &flow_first(flow)->ticket)) {
        place = fits_allowance(queue, &flow_first(flow)->ticket) ? &queue->ready : &queue->round;
    }
    if (place != flow->place) {
        flow->place = place;
        list_remove(&flow->link);
        if (place != NULL) {
            list_append(place, &flow->link);
        }
    }
    if (flow->bytes == 0) {
        COLUMBA_ASSERT(flow->in_flight == 0 && flow->waiting_bytes == 0);
        *flow_slot(queue, &flow->key) = flow->next;
        memory_release(queue->memory, flow);
    }
}

/* ---- tickets ---- */

static void ticket_start(struct fair_queue *queue, struct fair_ticket *ticket, uint64_t now_ms)
{
    struct fair_flow *flow = ticket->flow;
    COLUMBA_ASSERT(!ticket->has_started);
    ticket->has_started = true;
    ticket->since_ms = now_ms;
    ticket->is_in_window = !fits_allowance(queue, ticket);
    flow->in_flight++;
    if (!ticket->is_in_window) {
        flow->allowance_used_bytes += ticket->cost;
        return;
    }
    queue->window.used_bytes += ticket->cost;
    queue->progress_due_ms = now_ms + FAIR_PROGRESS_MS;
    queue->heavy_key = flow->key;
    queue->heavy_bytes = flow->bytes;
}

static void ticket_release(struct fair_queue *queue, struct fair_ticket *ticket)
{
    struct fair_flow *flow = ticket->flow;
    COLUMBA_ASSERT(flow->bytes >= ticket->cost);
    flow->bytes -= ticket->cost;
    flow->in_flight -= ticket->has_started;
    if (ticket->is_in_window) {
        queue->window.used_bytes -= ticket->cost;
    } else if (ticket->has_started) {
        flow->allowance_used_bytes -= ticket->cost;
    }
    *ticket = (struct fair_ticket){0};
    flow_update(queue, flow);
}

static bool is_lighter(const struct fair_queue *queue, const struct fair_flow *flow)
{
    return queue->window.used_bytes > 0 && flow->peak_bytes * LIGHTER_FACTOR < queue->heavy_bytes &&
           !id_equal(&flow->key, &queue->heavy_key);
}

void fair_queue_finish(struct fair_queue *queue, struct fair_ticket *ticket,
                       const struct message *response, uint64_t now_ms)
{
    if (ticket->flow == NULL) {
        return;
    }
    if (response != NULL) {
        const struct fair_sample sample = {
            .started_ms = ticket->since_ms,
            .window_bytes = ticket->is_in_window ? ticket->cost : 0,
            .is_write = ticket->is_write,
            .has_failed = response->type == MESSAGE_STATUS && response->status.error != COLUMBA_OK,
            .is_of_lighter_flow = is_lighter(queue, ticket->flow),
            .has_waiters = !list_is_empty(&queue->round),
        };
        fair_window_adapt(&queue->window, &sample, now_ms);
    }
    ticket_release(queue, ticket);
}

/* ---- arrival ---- */

static void presence_record(struct fair_queue *queue, const struct id *key, uint64_t now_ms)
{
    if (!id_equal(key, &queue->last_key)) {
        queue->shared_until_ms = queue->last_until_ms;
        queue->last_key = *key;
    }
    queue->last_until_ms = now_ms + FAIR_PRESENCE_MS;
}

static bool window_is_open(const struct fair_queue *queue, uint64_t now_ms)
{
    return now_ms >= queue->shared_until_ms || now_ms >= queue->progress_due_ms ||
           queue->window.used_bytes < queue->limits->window_min_bytes + queue->window.extra_bytes;
}

static bool may_start(const struct fair_queue *queue, const struct fair_ticket *ticket,
                      uint64_t now_ms)
{
    if (!list_is_empty(&ticket->flow->waiters)) {
        return false;
    }
    if (now_ms < queue->shared_until_ms && lacks_slot(queue, ticket)) {
        return false;
    }
    return fits_allowance(queue, ticket) ||
           (list_is_empty(&queue->round) && window_is_open(queue, now_ms));
}

/* A flow may queue as much as is still free, which leaves space for flows with shorter queues. */
static bool may_wait(const struct fair_queue *queue, const struct fair_flow *flow)
{
    return flow->waiting_bytes + queue->waiting_bytes < queue->limits->waiting_bytes;
}

bool fair_queue_is_long(const struct fair_queue *queue, const struct fair_waiter *waiter)
{
    const struct fair_flow *flow = waiter->ticket.flow;
    return 2 * flow->waiting_bytes + queue->waiting_bytes >= queue->limits->waiting_bytes;
}

enum fair_verdict fair_queue_arrive(struct fair_queue *queue, const struct fair_request *request,
                                    uint64_t now_ms, struct fair_ticket *out_ticket)
{
    const struct request_kind *kind = request_kind_of(request->type);
    if (kind == NULL || request->type == MESSAGE_SYNC) {
        *out_ticket = (struct fair_ticket){0};
        return FAIR_START;
    }
    const struct id key = key_of(request);
    struct fair_ticket ticket = {.flow = flow_open(queue, &key),
                                 .since_ms = now_ms,
                                 .cost = request->bytes + FAIR_REQUEST_BYTES,
                                 .is_write = kind->class != REQUEST_CLASS_READ,
                                 .is_delegated = request->is_delegated};
    if (ticket.flow == NULL) {
        return FAIR_REJECT;
    }
    ticket.flow->bytes += ticket.cost;
    ticket.flow->peak_bytes -= ticket.flow->peak_bytes / PEAK_ARRIVALS;
    ticket.flow->peak_bytes = MAX(ticket.flow->peak_bytes, ticket.flow->bytes);
    presence_record(queue, &key, now_ms);
    if (may_start(queue, &ticket, now_ms)) {
        ticket_start(queue, &ticket, now_ms);
    } else if (!may_wait(queue, ticket.flow)) {
        ticket_release(queue, &ticket);
        return FAIR_REJECT;
    }
    *out_ticket = ticket;
    return ticket.has_started ? FAIR_START : FAIR_WAIT;
}

/* ---- waiting ---- */

void fair_queue_wait(struct fair_queue *queue, struct fair_waiter *waiter,
                     const struct fair_ticket *ticket)
{
    struct fair_flow *flow = ticket->flow;
    COLUMBA_ASSERT(flow != NULL && !ticket->has_started);
    waiter->ticket = *ticket;
    list_append(&flow->waiters, &waiter->of_flow);
    list_append(&queue->waiters, &waiter->of_queue);
    flow->waiting_bytes += ticket->cost;
    queue->waiting_bytes += ticket->cost;
    flow_update(queue, flow);
}

static void waiter_remove(struct fair_queue *queue, struct fair_waiter *waiter)
{
    COLUMBA_ASSERT(!list_is_empty(&waiter->of_queue));
    list_remove(&waiter->of_flow);
    list_remove(&waiter->of_queue);
    waiter->ticket.flow->waiting_bytes -= waiter->ticket.cost;
    queue->waiting_bytes -= waiter->ticket.cost;
}

void fair_queue_cancel(struct fair_queue *queue, struct fair_waiter *waiter)
{
    waiter_remove(queue, waiter);
    ticket_release(queue, &waiter->ticket);
}

static struct fair_waiter *round_choose(struct fair_queue *queue)
{
    for (;;) {
        struct fair_flow *flow = container_of(queue->round.next, struct fair_flow, link);
        struct fair_waiter *waiter = flow_first(flow);
        if (flow->credit_bytes >= waiter->ticket.cost) {
            flow->credit_bytes -= waiter->ticket.cost;
            return waiter;
        }
        flow->credit_bytes += QUANTUM_BYTES;
        list_remove(&flow->link);
        list_append(&queue->round, &flow->link);
    }
}

struct fair_waiter *fair_queue_next(struct fair_queue *queue, uint64_t now_ms,
                                    enum fair_verdict *out_verdict)
{
    if (queue->waiting_bytes == 0) {
        return NULL;
    }
    struct fair_waiter *waiter = container_of(queue->waiters.next, struct fair_waiter, of_queue);
    if (now_ms >= waiter->ticket.since_ms + FAIR_WAIT_MAX_MS) {
        fair_queue_cancel(queue, waiter);
        *out_verdict = FAIR_REJECT;
        return waiter;
    }
    if (!list_is_empty(&queue->ready)) {
        waiter = flow_first(container_of(queue->ready.next, struct fair_flow, link));
    } else if (!list_is_empty(&queue->round) && window_is_open(queue, now_ms)) {
        waiter = round_choose(queue);
    } else {
        return NULL;
    }
    waiter_remove(queue, waiter);
    ticket_start(queue, &waiter->ticket, now_ms);
    flow_update(queue, waiter->ticket.flow);
    *out_verdict = FAIR_START;
    return waiter;
}
