#include "node/shell/totals.h"

#include <string.h>

#include "node/shell/node.h"

static uint64_t unless_gauge(uint64_t count, const char *text)
{
    return strstr(text, " (now)") == NULL ? count : 0;
}

struct totals totals_get(const struct node *node)
{
    const struct totals *earlier = &node->earlier;
    struct totals totals = {.shell = node->counters,
                            .uptime_ns = earlier->uptime_ns + uv_hrtime() - node->started_ns};
    core_counters_get(node->core, &totals.core);
#define X(name, text) totals.core.name += unless_gauge(earlier->core.name, text);
    CORE_COUNTERS(X)
#undef X
#define X(name, text) totals.shell.name += unless_gauge(earlier->shell.name, text);
    SHELL_COUNTERS(X)
#undef X
    return totals;
}

void totals_hand_over(const struct node *node, struct handover *out_handover)
{
    out_handover->totals = totals_get(node);
    out_handover->totals.shell.damage = node->earlier.shell.damage; /* the store keeps its count */
    out_handover->latencies = node->latencies;
    out_handover->are_hints_paused = node->are_hints_paused;
    out_handover->is_clock_confirmed = node->clock_watch.is_confirmed;
    out_handover->clock_base_ms = node->clock_watch.base_ms;
}
