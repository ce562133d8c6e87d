/*
 * Webhooks: the gateways post the change stream's events, and divide its parts among themselves.
 *
 *   part (a lease) -> feed (reads pages) -> backlog (sorts) -> dispatcher (a queue a conversation)
 *
 * The root value says where the parts began. Its first holder finds that position.
 * docs/internals/design/records.md gives the reasons.
 */
#ifndef COLUMBA_GATEWAY_WEBHOOKS_WEBHOOKS_H
#define COLUMBA_GATEWAY_WEBHOOKS_WEBHOOKS_H

#include <columba.h>
#include <uv.h>

#include "base/log.h"

struct webhooks;

struct webhook_config {
    const char *url;  /* NULL: no webhooks */
    char secret[512]; /* up to WEBHOOK_SECRETS_MAX */
    uint32_t types;   /* events.h */
    uint64_t timeout_ms;
    uint64_t calls_max;
    bool shares_parts; /* otherwise only the root's holder sends, so that calls_max holds in all */
};

struct webhook_metrics {
    bool is_sender;
    unsigned parts;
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
