#include "node/shell/hints.h"

#include "node/shell/node.h"
#include "node/shell/report/full_disks.h"
#include "node/shell/report/report.h"

static json_t *hinted_report(const struct topology *topology, uint16_t index,
                             const struct hinted *hinted)
{
    return json_pack("{s:o, s:I, s:I, s:I}", "name", report_text(topology->nodes[index].name),
                     "messages", (json_int_t)hinted->messages, "bytes", (json_int_t)hinted->bytes,
                     "since_ms", (json_int_t)hinted->since_ms);
}

json_t *hints_report(const struct node *node)
{
    const struct topology *topology = node->topology;
    json_t *nodes = json_array();
    for (uint16_t i = 0; i < topology->node_count; i++) {
        struct hinted hinted;
        core_hinted_get(node->core, i, &hinted);
        if (hinted.since_ms != 0) {
            json_array_append_new(nodes, hinted_report(topology, i, &hinted));
        }
    }
    char full[FULL_DISKS_BYTES];
    return json_pack("{s:b, s:o, s:s*}", "paused", core_hints_are_paused(node->core), "nodes",
                     nodes, "full_disks", full_disks_name(node, full) ? full : NULL);
}

bool hints_are_held_back(const struct node *node)
{
    struct core_counters counters;
    core_counters_get(node->core, &counters);
    return counters.hints > 0 && node->are_hints_paused;
}

void hints_command(struct node *node, bool are_paused, bool gives_up)
{
    turn_event(node, &(struct event){.type = EVENT_HINTS,
                                     .hints = {.are_paused = are_paused, .gives_up = gives_up}});
}

static void dropped_tell(struct node *node, uint64_t count)
{
    log_warning(node->log, "hints_dropped",
                "%llu hints were dropped: the target was down too long (hints.window), a size "
                "limit was reached (hints.node_max, hints.max), they were undeliverable for 30 "
                "days, or an operator truncated them. Repair will bring the replicas up to date",
                (unsigned long long)count);
}

static void spoilt_tell(struct node *node, uint64_t count)
{
    log_warning(node->log, "hints_spoilt",
                "%llu hints were unreadable or permanently rejected by their target "
                "(hints_unreadable, hints_refused). Repair will bring the replicas up to date",
                (unsigned long long)count);
}

void hints_look(struct node *node)
{
    struct core_counters counters;
    struct hints_told *told = &node->hints_told;
    core_counters_get(node->core, &counters);
    const uint64_t spoilt = counters.hints_unreadable + counters.hints_refused;
    bool has_news = counters.hints_dropped != told->dropped || spoilt != told->spoilt;
    if (!has_news || node_now_ms(node) < told->due_ms) {
        return;
    }
    if (counters.hints_dropped != told->dropped) {
        dropped_tell(node, counters.hints_dropped - told->dropped);
    }
    if (spoilt != told->spoilt) {
        spoilt_tell(node, spoilt - told->spoilt);
    }
    *told = (struct hints_told){.dropped = counters.hints_dropped,
                                .spoilt = spoilt,
                                .due_ms = node_now_ms(node) + HINTS_TOLD_MS};
}
