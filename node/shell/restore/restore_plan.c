#include "node/shell/restore/restore_plan.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/assert.h"
#include "node/shell/backup/coverage.h"
#include "node/shell/ring/cluster.h"
#include "ring/document.h"
#include "ring/placement.h"

static const json_t *record_of(const json_t *member)
{
    return json_object_get(json_object_get(member, "manifest"), "record");
}

static bool is_first_of_its_ring(const json_t *members, size_t index)
{
    const json_t *record = record_of(json_array_get(members, index));
    size_t first = 0;
    while (!coverage_rings_match(record, record_of(json_array_get(members, first)))) {
        first++;
    }
    return first == index;
}

/* Takes the result of creating the next ring. False: no memory. */
static bool ring_note(struct restore_plan *plan, enum columba_error error)
{
    plan->ring_count += error == COLUMBA_OK;
    plan->lacks_ring |= error != COLUMBA_OK;
    return error != ERR_NO_MEMORY;
}

static bool old_rings_create(struct restore_plan *plan, const json_t *members, struct slice newest)
{
    COLUMBA_ASSERT(json_array_size(members) > 0);
    plan->old_rings = calloc(json_array_size(members) + 1, sizeof(struct topology *));
    if (plan->old_rings == NULL) {
        return false;
    }
    bool is_done = true;
    for (size_t i = 0; i < json_array_size(members); i++) {
        if (is_first_of_its_ring(members, i)) {
            const json_t *record = record_of(json_array_get(members, i));
            const enum columba_error error =
                coverage_ring_create(record, &plan->old_rings[plan->ring_count]);
            is_done &= ring_note(plan, error);
        }
    }
    bool is_new = newest.size > 0;
    for (size_t i = 0; i < plan->ring_count; i++) {
        COLUMBA_ASSERT(plan->old_rings[i] != NULL);
        is_new &= plan->old_rings[i]->version < document_version(newest);
    }
    if (is_new) {
        char text[CONFIG_PROBLEM_BYTES];
        const enum columba_error error =
            cluster_topology(newest, &plan->old_rings[plan->ring_count], text);
        is_done &= ring_note(plan, error);
    }
    return is_done;
}

/* Whether one scan can cover the range and the one that begins at the token. */
static bool range_continues(const struct restore_plan *plan, const struct restore_range *range,
                            uint64_t token)
{
    bool continues = range->last + 1 == token;
    for (size_t ring = 0; ring < plan->ring_count; ring++) {
        const struct replica_set *before =
            placement_range_at(plan->old_rings[ring], range->last).replicas;
        const struct replica_set *after = placement_range_at(plan->old_rings[ring], token).replicas;
        continues &= before->count == after->count;
        for (unsigned i = 0; i < before->count; i++) {
            continues &= replica_set_position(after, before->node[i]) >= 0;
        }
    }
    return continues;
}

static bool range_add(struct restore_plan *plan, struct restore_range range)
{
    COLUMBA_ASSERT(range.first <= range.last);
    if (plan->count > 0 && range_continues(plan, &plan->ranges[plan->count - 1], range.first)) {
        plan->ranges[plan->count - 1].last = range.last;
        return true;
    }
    struct restore_range *ranges = reallocarray(plan->ranges, plan->count + 1, sizeof *ranges);
    if (ranges == NULL) {
        return false;
    }
    ranges[plan->count] = range;
    plan->ranges = ranges;
    plan->count++;
    return true;
}

bool restore_plan_init(struct restore_plan *plan, const struct backup_set *set, struct slice newest,
                       const struct topology *new_ring, uint16_t self)
{
    *plan = (struct restore_plan){0};
    bool is_done = old_rings_create(plan, set->members, newest);
    plan->spans_rings = set->spans_rings || plan->ring_count > 1;
    for (struct restore_range range = {0}; is_done && range.last != UINT64_MAX;
         range.first = range.last + 1) {
        const struct ring_range placed = placement_range_at(new_ring, range.first);
        range.last = placed.up_to;
        if (replica_set_position(placed.replicas, self) < 0) {
            continue;
        }
        for (size_t i = 0; i < plan->ring_count; i++) {
            const uint64_t old_last = placement_range_at(plan->old_rings[i], range.first).up_to;
            range.last = MIN(range.last, old_last);
        }
        is_done = range_add(plan, range);
    }
    return is_done;
}

bool restore_plan_holds(const struct restore_plan *plan, const json_t *member, uint64_t token)
{
    const char *name = json_string_value(json_object_get(record_of(member), "node"));
    COLUMBA_ASSERT(name != NULL);
    bool holds = plan->lacks_ring;
    for (size_t i = 0; i < plan->ring_count; i++) {
        const struct topology *ring = plan->old_rings[i];
        const struct replica_set *replicas = placement_range_at(ring, token).replicas;
        for (unsigned j = 0; j < replicas->count; j++) {
            holds |= slice_equal(ring->nodes[replicas->node[j]].name, slice_of_text(name));
        }
    }
    return holds;
}

bool restore_plan_needs(const struct restore_plan *plan, const json_t *member)
{
    for (size_t i = 0; i < plan->count; i++) {
        if (restore_plan_holds(plan, member, plan->ranges[i].first)) {
            return true;
        }
    }
    return false;
}

void restore_plan_clear(struct restore_plan *plan)
{
    for (size_t i = 0; i < plan->ring_count; i++) {
        topology_destroy(plan->old_rings[i]);
    }
    free(plan->old_rings);
    free(plan->ranges);
    *plan = (struct restore_plan){0};
}
