/*
 * libcolumba_erase: permanently erase a user or a conversation from the client's keyspace.
 *
 * columba_erase_submit hides the data and returns, and the nodes later complete all such erasures
 * together.
 *
 * With columba_erase the nodes take turns, which can take hours. Each call advances the erasure as
 * far as it can without waiting. Repeat it with the cursor of its result, about five times a
 * second, until is_done. Any client of the keyspace can continue from a cursor.
 */
#ifndef COLUMBA_ERASE_H
#define COLUMBA_ERASE_H

#include "columba.h"

#ifdef __cplusplus
extern "C" {
#endif

/* --- erase: users and conversations ----------------------------------------------------------- */

struct columba_erase_order {
    size_t size;      /* 0, or sizeof */
    const char *user; /* set this or `conversation` */
    const char *conversation;
    const void *cursor; /* of the previous call; 0 bytes: start */
    size_t cursor_bytes;
    bool with_messages; /* also those that the user sent */
    /* Skip nodes that are down, and do not wait for hints. Repeat such an erasure in full later. */
    bool is_partial;
    /* columba_erase_submit: fail with NOT_FOUND if lookups find nothing under the name. */
    bool requires_data;
};

struct columba_erase_progress {
    bool is_done;
    const void *cursor;
    size_t cursor_bytes;
    const char *node;   /* whose turn it was; "" when done */
    const char *task;   /* the id of the task that is running there; "": none */
    const char *counts; /* a JSON object: what that node has erased, if it has just finished */
};

/* FORBIDDEN: it needs an operator identity. UNAVAILABLE: a node is down, or cannot deliver its
 * hints. IN_USE: another erasure is running. After these, repeat the call. CANCELLED: a node's task
 * has failed, so start without the cursor. ALREADY_EXISTS: a direct conversation is erased, but has
 * a successor, which the text names. INVALID. */
COLUMBA_API struct columba_future *columba_erase(struct columba_client *client,
                                                 const struct columba_erase_order *order,
                                                 const struct columba_call *call);
/* Its result, for as long as the future lives; otherwise NULL. */
COLUMBA_API const struct columba_erase_progress *columba_future_erase(
    const struct columba_future *future);

enum columba_erase_state {
    COLUMBA_ERASE_NONE = 0,    /* no submission has succeeded */
    COLUMBA_ERASE_PENDING = 1, /* hidden, but not yet swept and compacted on every node */
    COLUMBA_ERASE_COMPLETE = 2,
};

/* Hides the data and queues the erasure. The order has neither a cursor nor is_partial. FORBIDDEN,
 * INVALID, NOT_FOUND, ALREADY_EXISTS. After any other error, repeat the call. */
COLUMBA_API struct columba_future *columba_erase_submit(struct columba_client *client,
                                                        const struct columba_erase_order *order,
                                                        const struct columba_call *call);
/* Reads the state of the latest submission of this order. Errors as above. */
COLUMBA_API struct columba_future *columba_erase_status(struct columba_client *client,
                                                        const struct columba_erase_order *order,
                                                        const struct columba_call *call);
/* The result of these two; otherwise COLUMBA_ERASE_NONE. */
COLUMBA_API enum columba_erase_state columba_future_erase_state(
    const struct columba_future *future);

#ifdef __cplusplus
}
#endif

#endif
