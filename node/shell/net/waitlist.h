/*
 * A connection's requests that wait in the node's fair queue (fair_queue.h), as copies of their
 * frames. A client's socket rests while its waitlist is full. That of a gateway does not, because
 * other users' requests are behind those of the user who has to wait.
 */
#ifndef COLUMBA_NODE_SHELL_WAITLIST_H
#define COLUMBA_NODE_SHELL_WAITLIST_H

#include "node/core/machine/fair_queue.h"
#include "proto/delegation.h"

struct connection;

struct waitlist {
    struct list entries;
    uint32_t count;
    bool is_shared; /* the connection has carried a delegated request */
};

struct waitlist_entry {
    struct fair_waiter waiter;
    struct list link;
    struct connection *connection;
    struct delegation as;
    struct frame frame;
    uint8_t payload[];
};

/* FAIR_START gives a ticket. After FAIR_WAIT, waitlist_next returns the request later. */
enum fair_verdict waitlist_admit(struct connection *connection, const struct frame *frame,
                                 struct slice payload, const struct delegation *as,
                                 struct fair_ticket *out_ticket);
/* As fair_queue_next. The caller frees the entry. */
struct waitlist_entry *waitlist_next(struct fair_queue *queue, uint64_t now_ms,
                                     enum fair_verdict *out_verdict);
bool waitlist_is_full(const struct connection *connection);
void waitlist_clear(struct connection *connection);

#endif
