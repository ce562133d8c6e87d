/*
 * The write budget of user identities (the keys limits.identity_…).
 * It counts every write request as it arrives, whatever it stores: messages, rows, attachments, key
 * packages. Backends, and so imports and benchmarks, have no user and are not counted.
 */
#ifndef COLUMBA_NODE_SHELL_BUDGET_H
#define COLUMBA_NODE_SHELL_BUDGET_H

#include "node/core/core.h"

struct node;

struct budget {
    struct quota quota;
    uint64_t seed; /* users must not be able to choose whose entry they share */
};

enum columba_error budget_open(struct node *node);
/* Applies a reloaded configuration. False: no memory, and nothing has changed. */
bool budget_retune(struct node *node);
void budget_clear(struct node *node);
/* Of an EVENT_REQUEST. False: it is over the budget, and was answered. */
bool budget_allows(struct node *node, const struct event *event);

#endif
