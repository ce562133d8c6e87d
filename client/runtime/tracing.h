/*
 * Collects the steps of each request while a client traces (columba_trace.h), and reports them when
 * the request ends. Callers check tracing_is_on first. Without memory a trace is cut or left out,
 * and its request goes on.
 */
#ifndef COLUMBA_CLIENT_RUNTIME_TRACING_H
#define COLUMBA_CLIENT_RUNTIME_TRACING_H

#include "client/runtime/library.h"

static inline bool tracing_is_on(const struct columba_client *client)
{
    return client->trace != NULL;
}

/* For a CLIENT_EFFECT_SEND of a caller's request. */
void tracing_sent(struct columba_client *client, const struct client_effect *effect);
void tracing_received(struct columba_client *client, uint64_t request_id,
                      const struct message_trace *step);
void tracing_report(struct columba_client *client, const struct part *part);
/* Forgets the traces of this future's requests; NULL: of all. */
void tracing_forget(struct columba_client *client, const struct columba_future *future);

#endif
