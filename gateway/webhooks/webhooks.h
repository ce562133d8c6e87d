/*
 * Webhooks: the gateway that holds the lease posts the change stream's events, in rounds.
 *
 *   read pages to the stream's end -> read one page ahead -> deliver -> advance the position
 *
 * A round that fails leaves the position alone and is read again, so nothing is queued here.
 * docs/internals/design/records.md gives the reasons for the order and the floor.
 */
#ifndef COLUMBA_GATEWAY_WEBHOOKS_WEBHOOKS_H
#define COLUMBA_GATEWAY_WEBHOOKS_WEBHOOKS_H

#include <columba.h>
#include <uv.h>

#include "base/log.h"

struct webhooks;

struct webhook_config {
    const char *url; /* NULL: no webhooks */
    char secret[128];
    uint32_t types; /* events.h */
    uint64_t timeout_ms;
};

struct webhook_metrics {
    bool is_sender;
    uint64_t backlog_s;
    uint64_t delivered;
    uint64_t failures;
    uint64_t gaps;
};

/* NULL: no memory. The other functions accept NULL. */
struct webhooks *webhooks_create(const struct webhook_config *config, struct columba_client *client,
                                 uv_loop_t *loop, struct log *log);
/* Stops sending and hands over. Call it until it returns true. */
bool webhooks_drain(struct webhooks *webhooks);
void webhooks_destroy(struct webhooks *webhooks);
struct webhook_metrics webhooks_metrics(const struct webhooks *webhooks);

#endif
