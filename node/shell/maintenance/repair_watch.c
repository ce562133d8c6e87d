#include "node/shell/maintenance/repair_watch.h"

#include <inttypes.h>

#include "node/core/task/repair/scrub.h"
#include "node/core/task/repair/scrub_report.h"
#include "node/shell/node.h"
#include "node/shell/report/report.h"
#include "ring/placement.h"
#include "ring/token.h"

#define REFUSALS_TOLD_MS 600000u

static void size_report(struct node *node)
{
    struct engine_stats stats = {0};
    if (node_now_ms(node) >= node->repair_watch.size_due_ms) {
        node->repair_watch.size_due_ms = node_now_ms(node) + node->config->repair_pause_ms;
        node->engine->table->stats(node->engine, &stats);
        scrub_disk_bytes_set(node->core, stats.bytes_on_disk);
    }
}

void repair_look(struct node *node)
{
    struct repair_watch *watch = &node->repair_watch;
    struct core_counters counters;
    size_report(node);
    core_counters_get(node->core, &counters);
    uint64_t refused = counters.comparisons_refused - watch->told;
    if (refused == 0 || node_now_ms(node) < watch->due_ms) {
        return;
    }
    log_warning(node->log, "comparison_refused",
                "%llu repair exchanges were rejected: the key range is not owned by both nodes, or "
                "a response did not match its request. Check that all nodes have the same list of "
                "nodes and the same version",
                (unsigned long long)refused);
    watch->told = counters.comparisons_refused;
    watch->due_ms = node_now_ms(node) + REFUSALS_TOLD_MS;
}

void repair_risk_add(const struct node *node, json_t *risk)
{
    json_object_set_new(risk, "scrub_age_ms", json_integer((json_int_t)scrub_age_ms(node->core)));
    json_object_set_new(risk, "scrub_interval_ms",
                        json_integer((json_int_t)node->config->scrub_interval_ms));
}

static json_t *replicas_report(const struct topology *topology, const struct replica_set *replicas)
{
    json_t *names = json_array();
    for (unsigned i = 0; i < replicas->count; i++) {
        json_array_append_new(names, report_text(topology->nodes[replicas->node[i]].name));
    }
    return names;
}

/* NULL: the token lies in none. */
static const struct topology_keyspace *keyspace_at(const struct topology *topology, uint64_t token)
{
    for (uint16_t i = 0; i < topology->keyspace_count; i++) {
        const uint16_t number = topology->keyspaces[i].number;
        if (token_stretch_of(token) == (number == 0 ? TOKEN_STRETCHES : token_stretch(number))) {
            return &topology->keyspaces[i];
        }
    }
    return NULL;
}

static json_t *range_report(const struct node *node, const struct topology_keyspace *keyspace,
                            const struct ring_range *range)
{
    char token[24];
    snprintf(token, sizeof token, "%" PRIu64, range->up_to);
    uint64_t through_ms = core_repaired_through_ms(node->core, range->after + 1, range->up_to);
    return json_pack("{s:o, s:s, s:o, s:o}", "keyspace", report_text(keyspace->name), "token",
                     token, "replicas", replicas_report(node->topology, range->replicas),
                     "through_ms",
                     through_ms == 0 ? json_null() : json_integer((json_int_t)through_ms));
}

json_t *repair_ranges_report(const struct node *node)
{
    json_t *ranges = json_array();
    uint64_t last = UINT64_MAX;
    do {
        const struct ring_range range = placement_range_at(node->topology, last + 1);
        const struct topology_keyspace *keyspace = keyspace_at(node->topology, range.up_to);
        if (keyspace != NULL && replica_set_position(range.replicas, node->self) >= 0) {
            json_array_append_new(ranges, range_report(node, keyspace, &range));
        }
        last = range.up_to;
    } while (last != UINT64_MAX);
    return json_pack("{s:o}", "ranges", ranges);
}
