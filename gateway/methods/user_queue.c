#include "gateway/methods/user_queue.h"

#include <stdlib.h>

#include "base/assert.h"
#include "base/id_buckets.h"

struct user_calls {
    struct list of_bucket;
    struct list of_ready;
    struct list waiting;
    struct id id;
    size_t waiting_bytes;
    size_t started_bytes;
    uint32_t started;
};

void user_queue_init(struct user_queue *queue)
{
    *queue = (struct user_queue){0};
    id_buckets_init(queue->buckets, USER_QUEUE_BUCKETS);
    list_init(&queue->waiting);
    list_init(&queue->ready);
}

static struct user_calls *user_open(struct user_queue *queue, const struct id *id)
{
    struct list *bucket = id_bucket(queue->buckets, USER_QUEUE_BUCKETS, id);
    list_for_each(at, bucket)
    {
        struct user_calls *user = container_of(at, struct user_calls, of_bucket);
        if (id_equal(&user->id, id)) {
            return user;
        }
    }
    struct user_calls *user = malloc(sizeof *user);
    if (user != NULL) {
        *user = (struct user_calls){.id = *id};
        list_init(&user->of_ready);
        list_init(&user->waiting);
        list_append(bucket, &user->of_bucket);
    }
    return user;
}

static bool has_capacity(const struct user_calls *user)
{
    return user->started < USER_QUEUE_CALLS && user->started_bytes < USER_QUEUE_BYTES;
}

static void ready_update(struct user_queue *queue, struct user_calls *user)
{
    if (list_is_empty(&user->waiting) || !has_capacity(user)) {
        list_remove(&user->of_ready);
    } else if (list_is_empty(&user->of_ready)) {
        list_append(&queue->ready, &user->of_ready);
    }
}

static void ticket_start(const struct user_ticket *ticket)
{
    ticket->user->started++;
    ticket->user->started_bytes += ticket->bytes;
}

static void wait_end(struct user_queue *queue, struct user_ticket *ticket)
{
    COLUMBA_ASSERT(ticket->is_waiting);
    ticket->is_waiting = false;
    list_remove(&ticket->of_user);
    list_remove(&ticket->of_queue);
    ticket->user->waiting_bytes -= ticket->bytes;
    queue->waiting_bytes -= ticket->bytes;
}

bool user_queue_enter(struct user_queue *queue, struct user_ticket *ticket, const struct id *user,
                      size_t bytes)
{
    COLUMBA_ASSERT(ticket->user == NULL);
    struct user_calls *calls = user_open(queue, user);
    if (calls == NULL) {
        return false;
    }
    if (list_is_empty(&calls->waiting) && has_capacity(calls) &&
        calls->started_bytes < USER_QUEUE_BURST_BYTES) {
        *ticket = (struct user_ticket){.user = calls, .bytes = bytes};
        ticket_start(ticket);
        return true;
    }
    if (calls->waiting_bytes + queue->waiting_bytes + bytes > USER_QUEUE_WAITING_BYTES) {
        return false;
    }
    *ticket = (struct user_ticket){.user = calls, .bytes = bytes, .is_waiting = true};
    list_append(&calls->waiting, &ticket->of_user);
    list_append(&queue->waiting, &ticket->of_queue);
    calls->waiting_bytes += bytes;
    queue->waiting_bytes += bytes;
    queue->delayed++;
    ready_update(queue, calls);
    return true;
}

void user_queue_leave(struct user_queue *queue, struct user_ticket *ticket)
{
    struct user_calls *user = ticket->user;
    if (user == NULL) {
        return;
    }
    if (ticket->is_waiting) {
        wait_end(queue, ticket);
    } else {
        COLUMBA_ASSERT(user->started > 0);
        user->started--;
        user->started_bytes -= ticket->bytes;
    }
    ticket->user = NULL;
    ready_update(queue, user);
    if (user->started == 0 && list_is_empty(&user->waiting)) {
        list_remove(&user->of_bucket);
        free(user);
    }
}

struct user_ticket *user_queue_next(struct user_queue *queue)
{
    if (list_is_empty(&queue->ready)) {
        return NULL;
    }
    struct user_calls *user = container_of(queue->ready.next, struct user_calls, of_ready);
    struct user_ticket *ticket = container_of(user->waiting.next, struct user_ticket, of_user);
    wait_end(queue, ticket);
    ticket_start(ticket);
    list_remove(&user->of_ready);
    ready_update(queue, user);
    return ticket;
}
