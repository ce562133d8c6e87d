/*
 * The checker posts each EFFECT_CHECK to send_check_url, and returns the verdict as EVENT_CHECKED.
 *
 * A call without a verdict (check_response.h) is an outage, which send_check_outage decides. So
 * is a check beyond send_check_calls while the last call has failed. While the backend works, such
 * a check fails with OVERLOADED instead: a flood must not get past it.
 */
#ifndef COLUMBA_NODE_SHELL_CHECKER_H
#define COLUMBA_NODE_SHELL_CHECKER_H

#include "node/core/effect.h"
#include "node/core/event.h"

struct config;
struct node;

struct checker {
    struct poster *poster; /* NULL before the first check */
    bool is_failing;
    uint64_t warn_after_ms;
};

/* False: no call was made, and the verdict is in `out_verdict`, with a constant text. */
bool checker_start(struct node *node, const struct check_subject *subject,
                   struct check_verdict *out_verdict);
void checker_close(struct node *node);

#endif
