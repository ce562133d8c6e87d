/* Who has to do what before the next version may begin (ring_change.h). */
#include "ring/ring_change.h"

static uint64_t progress_of(const struct member_view *view, enum member_step step)
{
    switch (step) {
    case STEP_NONE:
        return view->version;
    case STEP_REFUSE:
        return view->refuses;
    case STEP_SETTLE:
    case STEP_FINISH:
        break;
    }
    return view->settled;
}

/* Who is waited for, though it is not there. */
enum absentees { ABSENT_NONE, ABSENT_STAYING, ABSENT_NEEDED };

/* One that leaves can be done without, like any replica. Several may be a quorum: they could go on
 * acknowledging by an older version what those that gain their ranges never get. */
static enum absentees absentees_of(const struct topology *topology, const struct member_view *views)
{
    unsigned away = 0;
    for (uint16_t i = 0; i < topology->node_count; i++) {
        const struct topology_node *node = &topology->nodes[i];
        away += !views[i].is_there && member_is_going(node->state) && !node->is_gone ? 1 : 0;
    }
    return away > 1 ? ABSENT_NEEDED : ABSENT_STAYING;
}

static bool is_awaited(const struct topology *topology, uint16_t index,
                       const struct member_view *views, enum member_step step,
                       enum absentees absent)
{
    const struct topology_node *node = &topology->nodes[index];
    const struct member_view *view = &views[index];
    if (!view->is_there) {
        return member_is_going(node->state) ? absent == ABSENT_NEEDED && !node->is_gone
                                            : absent != ABSENT_NONE;
    }
    return progress_of(view, step) < topology->version;
}

/* Those that are away, and hold no range that moves. Whatever version they come back with, their
 * own ranges have the same replicas in it, and the replicas of the others refuse it. */
static struct node_set bystanders_of(const struct topology *topology,
                                     const struct member_view *views)
{
    struct node_set bystanders = {{0}};
    const struct node_set affected = node_set_affected(topology);
    for (uint16_t i = 0; topology->is_changing && i < topology->node_count; i++) {
        if (!views[i].is_there && !node_set_has(&affected, i)) {
            node_set_add(&bystanders, i);
        }
    }
    return bystanders;
}

static uint16_t awaited_find(const struct topology *topology, const struct member_view *views,
                             enum absentees absent, enum member_step *out_step)
{
    static const enum member_step order[] = {STEP_NONE, STEP_REFUSE, STEP_SETTLE};
    const struct node_set bystanders = bystanders_of(topology, views);
    for (unsigned i = 0; i < sizeof(order) / sizeof(order[0]); i++) {
        uint16_t node = 0;
        while (node < topology->node_count &&
               (node_set_has(&bystanders, node) ||
                !is_awaited(topology, node, views, order[i], absent))) {
            node++;
        }
        node = node == topology->node_count ? TOPOLOGY_NODE_NONE : node;
        if (node != TOPOLOGY_NODE_NONE) {
            *out_step = order[i];
            return node;
        }
    }
    *out_step = STEP_FINISH;
    return TOPOLOGY_NODE_NONE;
}

uint16_t steps_awaited(const struct topology *topology, const struct member_view *views,
                       enum member_step *out_step)
{
    return awaited_find(topology, views, absentees_of(topology, views), out_step);
}

bool steps_is_driver(const struct topology *topology, uint16_t self,
                     const struct member_view *views)
{
    for (uint16_t i = 0; i < self; i++) {
        if (views[i].is_there && topology->nodes[i].state == MEMBER_NORMAL) {
            return false;
        }
    }
    return topology->nodes[self].state == MEMBER_NORMAL;
}

enum member_step steps_next(const struct topology *topology, uint16_t self,
                            const struct member_view *views)
{
    enum member_step step;
    /* Only while ranges move everybody has to get what it gains. Else one that is gone for good
     * would keep the others from ever being done, and so from taking it out. */
    const enum absentees absent =
        topology->is_changing ? absentees_of(topology, views) : ABSENT_NONE;
    uint16_t awaited = awaited_find(topology, views, absent, &step);
    if (awaited == TOPOLOGY_NODE_NONE) {
        bool proposes = (topology->is_changing || topology->is_parting) &&
                        steps_is_driver(topology, self, views);
        return proposes ? STEP_FINISH : STEP_NONE;
    }
    /* What everybody is waited for is this node's to do, too. */
    return step != STEP_NONE && is_awaited(topology, self, views, step, absent) ? step : STEP_NONE;
}

bool steps_is_turn(const struct topology *topology, uint16_t self, const struct member_view *views,
                   uint64_t version)
{
    for (uint16_t i = 0; i < topology->node_count; i++) {
        bool is_before = i < self && views[i].version < version;
        if (i != self && (is_before || !views[i].is_there)) {
            return false;
        }
    }
    return true;
}
