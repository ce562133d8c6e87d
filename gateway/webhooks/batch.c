#include "gateway/webhooks/batch.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "base/bytes.h"

static struct id *recent_set(struct batch *batch, const struct id *id)
{
    return batch->recent[bytes_get_u64_be(id->bytes) % BATCH_RECENT_SETS];
}

static bool was_delivered(struct batch *batch, const struct id *id)
{
    const struct id *set = recent_set(batch, id);
    for (unsigned i = 0; i < BATCH_RECENT_WAYS; i++) {
        if (id_equal(&set[i], id)) {
            return true;
        }
    }
    return false;
}

static void problem_note(struct batch *batch, const struct batch_event *event, const char *problem)
{
    char id[ID_TEXT_BYTES];
    id_to_text(&event->id, id);
    (void)snprintf(batch->problem, sizeof(batch->problem), "event %s was not accepted: %s", id,
                   problem);
}

static void lane_continue(struct batch *batch, unsigned lane, size_t index)
{
    for (; index < batch->count; index++) {
        const struct batch_event *event = &batch->events[index];
        if (event->lane != lane || was_delivered(batch, &event->id)) {
            continue;
        }
        if (batch->is_stopped) {
            problem_note(batch, event, "this gateway has stopped sending");
        } else if (poster_post(batch->poster, &event->id, event->body, index)) {
            batch->calls++;
        } else {
            problem_note(batch, event, "out of memory");
        }
        return;
    }
}

static void on_response(void *context, uint64_t index, const char *problem, struct slice response)
{
    struct batch *batch = context;
    (void)response;
    COLUMBA_ASSERT(index < batch->count && batch->calls > 0);
    const struct batch_event *event = &batch->events[index];
    batch->calls--;
    if (problem == NULL) {
        struct id *set = recent_set(batch, &event->id);
        memmove(set + 1, set, (BATCH_RECENT_WAYS - 1) * sizeof(*set));
        set[0] = event->id;
        batch->delivered_total++;
        lane_continue(batch, event->lane, index + 1);
    } else {
        problem_note(batch, event, problem);
    }
    if (batch->calls == 0) {
        batch->done(batch);
    }
}

static int event_compare(const void *a, const void *b)
{
    const struct batch_event *first = a;
    const struct batch_event *second = b;
    if (first->stamp != second->stamp) {
        return first->stamp < second->stamp ? -1 : 1;
    }
    return id_compare(&first->id, &second->id);
}

void batch_deliver(struct batch *batch)
{
    COLUMBA_ASSERT(batch->calls == 0);
    /* With an event missing, the others would overtake it. */
    if (batch->count > 0 && batch->problem[0] == '\0') {
        qsort(batch->events, batch->count, sizeof(*batch->events), event_compare);
        for (unsigned lane = 0; lane < BATCH_LANES; lane++) {
            lane_continue(batch, lane, 0);
        }
    }
    if (batch->calls == 0) {
        batch->done(batch);
    }
}

static bool capacity_ensure(struct batch *batch)
{
    if (batch->count < batch->capacity) {
        return true;
    }
    const size_t capacity = 2 * batch->capacity + 64;
    struct batch_event *events = realloc(batch->events, capacity * sizeof(*events));
    if (events != NULL) {
        batch->events = events;
        batch->capacity = capacity;
    }
    return events != NULL;
}

void batch_add(struct batch *batch, const struct batch_event *event)
{
    COLUMBA_ASSERT(batch->calls == 0 && event->lane < BATCH_LANES);
    if (event->body == NULL || !capacity_ensure(batch)) {
        problem_note(batch, event, "out of memory");
        free(event->body);
        return;
    }
    batch->events[batch->count] = *event;
    batch->count++;
    if (event->stamp > batch->last_stamp) {
        batch->last_stamp = event->stamp;
    }
}

void batch_reset(struct batch *batch)
{
    COLUMBA_ASSERT(batch->calls == 0);
    for (size_t i = 0; i < batch->count; i++) {
        free(batch->events[i].body);
    }
    batch->count = 0;
    batch->last_stamp = 0;
    batch->is_stopped = false;
    batch->problem[0] = '\0';
}

bool batch_init(struct batch *batch, uv_loop_t *loop, struct poster_config endpoint,
                void (*done)(struct batch *batch))
{
    endpoint.calls_max = BATCH_LANES;
    endpoint.done = on_response;
    endpoint.context = batch;
    batch->done = done;
    batch->poster = poster_create(loop, &endpoint);
    return batch->poster != NULL;
}

void batch_clear(struct batch *batch)
{
    poster_destroy(batch->poster);
    batch->calls = 0;
    batch_reset(batch);
    free(batch->events);
}
