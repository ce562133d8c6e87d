/*
 * Rechecks the notifications that have waited in the relay. The relay has no credentials for the
 * cluster, so the node polls push_recheck_url. Each request carries the results for the previous
 * response, and the relay holds it open until it has something to recheck:
 *
 *     request   {"limit": 64, "results": [{"id": 7, "notification": LINE | null}, {"id": 8}]}
 *     response  {"rechecks": [{"id": 9, "keyspace": "chat", "user": "ida", "device": "phone",
 *                              "conversation": ID, "message": ID}]}
 *
 * LINE is the notification as it would be made now (pusher.h), and null says that it is obsolete.
 * A result without either says that the recheck failed. The node keeps nothing: if a result is
 * lost, the relay asks again.
 */
#ifndef COLUMBA_NODE_SHELL_PUSH_RELAY_LINK_H
#define COLUMBA_NODE_SHELL_PUSH_RELAY_LINK_H

#include <uv.h>

#include "node/core/effect.h"

/* At once: as many as the core has pushes in progress. */
#define RELAY_LINK_RECHECKS_MAX 64U

struct node;

struct relay_link {
    struct poster *poster;  /* NULL before the first poll */
    struct json_t *results; /* for the next request; NULL: there are none */
    uint64_t first_id;      /* of the recheck of the first result */
    uint64_t awaited;       /* a bit for each result */
    uint64_t warn_after_ms;
    uv_timer_t timer;
};

/* Begins to poll, if push_recheck_url is set. */
void relay_link_open(struct node *node);
void relay_link_close(struct node *node);
/* Ignores an answer that is not for the last response. */
void relay_link_rechecked(struct node *node, const struct push_target *answer);

#endif
