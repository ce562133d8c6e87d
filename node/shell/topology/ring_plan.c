#include "node/shell/topology/ring_plan.h"

#include "node/shell/report/admin_call.h"
#include "node/shell/node.h"
#include "node/shell/report/report.h"
#include "ring/placement.h"

#define ARENA_BYTES (32u * MIB)
/* Of messages of 300 bytes, for one node, on two cores that had other things to do as well
 * (docs/internals/design/repair.md). */
#define GAIN_PACE_BYTES_PER_S (20.0 * MIB)
/* Every node starts again for each version of a change, one after the other. */
#define START_S 0.7

/* What one copy of everything takes, as far as the nodes' loads are known; 0: none is. */
static double copy_bytes(const struct node *node)
{
    double loads = 0, shares = 0;
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        uint64_t bytes;
        if (gossiper_load(node, i, &bytes)) {
            loads += (double)bytes;
            shares += placement_ownership_effective(node->topology, i);
        }
    }
    return shares == 0 ? 0 : loads / shares;
}

/* The share of all data, or of the keyspace that is altered, that the node is to be given. */
static double share_gained(const struct topology *next, uint16_t index,
                           const struct ring_change *change)
{
    double share = 0;
    if (change->kind == RING_REPLACE) {
        bool is_new = id_equal(&next->nodes[index].host_id, &change->node->host_id);
        return is_new ? placement_ownership_effective(next, index) : 0;
    }
    if (change->kind == RING_KEYSPACE_ALTER) {
        next = topology_of_keyspace(next, topology_keyspace_by_name(next, change->name)->number);
    }
    for (uint32_t i = 0; i < placement_range_count(next); i++) {
        struct ring_range range = placement_range(next, i);
        if (replica_set_position(range.replicas, index) >= range.replicas->settled) {
            share += token_range_fraction(range.after, range.up_to);
        }
    }
    return share;
}

static json_t *plan_report(const struct node *node, const struct topology *next,
                           const struct ring_change *change, unsigned versions)
{
    json_t *moves = json_array();
    double all = copy_bytes(node), total = 0, most = 0;
    for (uint16_t i = 0; i < next->node_count; i++) {
        double share = share_gained(next, i, change);
        if (share == 0) {
            continue;
        }
        json_array_append_new(moves,
                              json_pack("{s:o, s:f, s:I}", "node", report_text(next->nodes[i].name),
                                        "share", share, "bytes", (json_int_t)(share * all)));
        total += share * all;
        most = share * all > most ? share * all : most;
    }
    double starts_s = versions * START_S * next->node_count;
    starts_s += ring_change_goes_along(change) ? RING_GATHER_MS / 1000.0 : 0;
    return json_pack("{s:o, s:I, s:I}", "moves", moves, "bytes", (json_int_t)total, "seconds",
                     (json_int_t)(starts_s + most / GAIN_PACE_BYTES_PER_S + 0.5));
}

static enum columba_error next_make(const struct topology *now, const struct ring_change *change,
                                    struct arena *arena, struct topology **out_next,
                                    struct topology_problem *out_problem)
{
    struct topology_spec spec;
    enum columba_error error =
        ring_change_make(now, change, memory_system(), arena, &spec, out_problem);
    return error == COLUMBA_OK ? topology_create(memory_system(), &spec, out_next, out_problem)
                               : error;
}

void ring_plan(struct node *node, const struct ring_change *change, struct request *request)
{
    const struct ring_change finish = {.kind = RING_FINISH};
    struct arena arena;
    struct topology *next = NULL, *between = NULL;
    struct topology_problem problem = {""};
    arena_init(&arena, memory_system(), ARENA_BYTES);
    enum columba_error error = next_make(node->topology, change, &arena, &next, &problem);
    /* Where only some are taken back, the others begin anew in the version after. */
    if (error == COLUMBA_OK && next->is_parting) {
        between = next;
        next = NULL;
        error = next_make(between, &finish, &arena, &next, &problem);
    }
    if (error == COLUMBA_OK) {
        unsigned versions = (between != NULL ? 1u : 0u) + (next->is_changing ? 2u : 1u);
        answer_json(node, request, plan_report(node, next, change, versions));
    } else {
        request_refuse(node, request, error, problem.text);
    }
    topology_destroy(next);
    topology_destroy(between);
    arena_clear(&arena);
}
