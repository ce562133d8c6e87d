/*
 * Fair queueing of clients' requests: the part of the intake that decides who waits.
 *
 * A flow is one user's requests, or those that a connection makes for no user. A request costs its
 * bytes and a fixed amount, until its response. Long polls cost nothing and never wait.
 *
 *   1. A flow's requests start in the order of their arrival.
 *   2. Each flow may have its allowance in flight, whatever the others do.
 *   3. Further requests need space in a window that all flows share (fair_window.h). They get it by
 *      deficit round robin, so waiting flows start equal numbers of bytes.
 *   4. A flow that has the node to itself does not wait.
 *   5. Waiting is bounded in time and memory. Memory runs out first for the longest queue.
 *
 * Pure. The shell keeps the waiting frames, and calls fair_queue_next in each iteration of its
 * loop. Only flows with a request take memory.
 */
#ifndef COLUMBA_NODE_CORE_MACHINE_FAIR_QUEUE_H
#define COLUMBA_NODE_CORE_MACHINE_FAIR_QUEUE_H

#include "base/id.h"
#include "base/list.h"
#include "base/memory.h"
#include "node/core/machine/fair_window.h"
#include "proto/message.h"

/* Added to each request's bytes, so that a flood of tiny requests counts too. */
#define FAIR_REQUEST_BYTES 128U
/* About sixty ordinary requests. */
#define FAIR_ALLOWANCE_BYTES 16384U
/* A client gives up an attempt after 2.5 s, so a later start would be wasted work. */
#define FAIR_WAIT_MAX_MS 2000U
/* One waiting request starts this often even if those in the window are stuck. */
#define FAIR_PROGRESS_MS 100U
/* Four flows a bucket if each of the default limits.operations has its own. */
#define FAIR_BUCKETS 4096U

struct fair_limits {
    uint32_t allowance_bytes;
    uint32_t window_min_bytes;
    uint32_t delegated_requests; /* that one user may have in flight on shared connections */
    uint64_t waiting_bytes;
};

struct fair_request {
    const struct id *user; /* NULL: the flow is the connection's */
    uint64_t connection;
    enum message_type type;
    uint32_t bytes;
    bool is_delegated;
};

struct fair_ticket {
    struct fair_flow *flow; /* NULL: the request is not counted */
    uint64_t since_ms;      /* of its waiting, then of its flight */
    uint32_t cost;
    bool is_write;
    bool is_delegated;
    bool has_started;
    bool is_in_window;
};

/* Embedded in the shell's copy of a waiting request. */
struct fair_waiter {
    struct list of_flow;
    struct list of_queue;
    struct fair_ticket ticket;
};

struct fair_queue {
    const struct fair_limits *limits;
    struct memory *memory;
    struct fair_window window;
    struct list waiters; /* the oldest first */
    struct list ready;   /* flows whose first waiter fits their allowance */
    struct list round;   /* flows whose first waiter needs the window */
    uint64_t waiting_bytes;
    uint64_t progress_due_ms;
    struct id last_key; /* of the last arrival */
    uint64_t last_until_ms;
    uint64_t shared_until_ms;
    struct id heavy_key; /* of the last flow to enter the window */
    uint64_t heavy_bytes;
    struct fair_flow *buckets[FAIR_BUCKETS];
};

enum fair_verdict {
    FAIR_START,  /* call fair_queue_finish after the response */
    FAIR_WAIT,   /* call fair_queue_wait or fair_queue_finish at once */
    FAIR_REJECT, /* respond with OVERLOADED and FAIR_REJECTION; there is no ticket */
};

#define FAIR_REJECTION "this client sends more than its share of a busy node; send less at once"

/* The limits stay the caller's, and may change. */
void fair_queue_init(struct fair_queue *queue, const struct fair_limits *limits,
                     struct memory *memory);
/* Voids all tickets. Accepts a queue of zeros. */
void fair_queue_clear(struct fair_queue *queue);

enum fair_verdict fair_queue_arrive(struct fair_queue *queue, const struct fair_request *request,
                                    uint64_t now_ms, struct fair_ticket *out_ticket);
void fair_queue_wait(struct fair_queue *queue, struct fair_waiter *waiter,
                     const struct fair_ticket *ticket);
/* Whether the waiter's flow nears its bound, so that its socket should not be read. */
bool fair_queue_is_long(const struct fair_queue *queue, const struct fair_waiter *waiter);
/* Removes a waiter that is to start or to be rejected. NULL: there is none now. */
struct fair_waiter *fair_queue_next(struct fair_queue *queue, uint64_t now_ms,
                                    enum fair_verdict *out_verdict);
void fair_queue_cancel(struct fair_queue *queue, struct fair_waiter *waiter);
/* Empties the ticket, and accepts an empty one. `response` is NULL if the request did not run. */
void fair_queue_finish(struct fair_queue *queue, struct fair_ticket *ticket,
                       const struct message *response, uint64_t now_ms);

#endif
