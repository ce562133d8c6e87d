/*
 * Bounds what one user has in the gateway's client. The nodes share their capacity among users, but
 * cannot keep one user from filling that client's request slots and socket buffers. A user's
 * further calls wait here, in order and not yet decoded.
 */
#ifndef COLUMBA_GATEWAY_USER_QUEUE_H
#define COLUMBA_GATEWAY_USER_QUEUE_H

#include "base/id.h"
#include "base/list.h"

/* Enough to keep a cluster busy, and a small part of the client's 16,384 slots. */
#define USER_QUEUE_CALLS 256U
#define USER_QUEUE_BYTES ((size_t)4 * 1024 * 1024)
/* Decoding takes the gateway's only thread. The calls of a user with this much in flight pass
 * through the queue, from which this much starts in each iteration of the loop, user by user. */
#define USER_QUEUE_BURST_BYTES ((size_t)128 * 1024)
/* The bodies of all waiting calls. A user may add one while holding less than is still free. */
#define USER_QUEUE_WAITING_BYTES ((size_t)128 * 1024 * 1024)
#define USER_QUEUE_BUCKETS 4096U

/* Part of a call. Zeros: the call is not counted. */
struct user_ticket {
    struct user_calls *user;
    struct list of_user;
    struct list of_queue;
    size_t bytes;
    bool is_waiting;
};

struct user_queue {
    struct list buckets[USER_QUEUE_BUCKETS];
    struct list waiting; /* tickets, by of_queue */
    struct list ready;   /* users whose first waiting call may start */
    size_t waiting_bytes;
    uint64_t delayed;
};

void user_queue_init(struct user_queue *queue);
/* False: there is no memory for the call. Otherwise it starts at once, unless it `is_waiting`; then
 * `ready` may have grown. */
bool user_queue_enter(struct user_queue *queue, struct user_ticket *ticket, const struct id *user,
                      size_t bytes);
/* The call has ended, whether or not it has started. */
void user_queue_leave(struct user_queue *queue, struct user_ticket *ticket);
/* A waiting call that starts now, or NULL. */
struct user_ticket *user_queue_next(struct user_queue *queue);

#endif
