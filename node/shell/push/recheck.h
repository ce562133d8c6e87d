/* What the two users of the core's recheck share: backlog.h and relay_link.h. */
#ifndef COLUMBA_NODE_SHELL_PUSH_RECHECK_H
#define COLUMBA_NODE_SHELL_PUSH_RECHECK_H

#include "node/shell/node.h"

/* Longer than a recheck whose reads time out. It ends the wait for an answer that found no memory.
 */
#define RECHECK_TIMEOUT_MS 10000U
/* Between two bursts of rechecks, so that the loop serves clients. */
#define RECHECK_PAUSE_MS 1U

/* Each takes up to three operations, and a small table must keep most of them for clients. */
static inline uint32_t rechecks_at_once(const struct node *node)
{
    const uint64_t share = node->config->operations_max / 32 + 1;
    return share < RELAY_LINK_RECHECKS_MAX ? (uint32_t)share : RELAY_LINK_RECHECKS_MAX;
}

/* Returns the first of `count` new ids. */
static inline uint64_t recheck_ids_take(struct node *node, uint32_t count)
{
    const uint64_t first = node->pusher.recheck_last + 1;
    node->pusher.recheck_last += count;
    return first;
}

/* The service behind push_url has said that it takes polls. Without push_recheck_url, the node then
 * polls push_url itself, until a response shows that something else answers there. */
void relay_link_offered(struct node *node);

#endif
