#include "node/core/keeper.h"

#include <string.h>

#include "base/assert.h"
#include "node/core/machine/background.h"
#include "ring/absence.h"

void keeper_init(struct keeper *keeper, struct core *core, const struct topology *topology,
                 uint16_t self, uint64_t refuses, uint64_t settled)
{
    COLUMBA_ASSERT(self < topology->node_count && refuses <= topology->version);
    *keeper = (struct keeper){.core = core,
                              .topology = topology,
                              .self = self,
                              .refuses = refuses,
                              .settled = settled,
                              .newest = topology->version,
                              .is_refusing = refuses == topology->version};
    core_versions_set(core, refuses, topology->version);
}

struct member_view keeper_view(const struct keeper *keeper)
{
    return (struct member_view){.is_there = true,
                                .version = keeper->topology->version,
                                .refuses = keeper->refuses,
                                .settled = keeper->settled};
}

void keeper_heard(struct keeper *keeper, uint64_t version)
{
    if (version > keeper->newest) {
        uint64_t oldest = keeper->is_refusing ? keeper->topology->version : keeper->refuses;
        keeper->newest = version;
        keeper->batch = core_versions_set(keeper->core, oldest, version);
    }
}

static bool is_part_of(const struct keeper *keeper, uint16_t index, const struct topology *newer)
{
    return topology_node_by_host(newer, &keeper->topology->nodes[index].host_id) !=
           TOPOLOGY_NODE_NONE;
}

/* A node that shares no range with this one, in either version, may reload at the same time. */
static void turns_share(struct keeper *keeper, const struct topology *newer)
{
    const struct topology *topology = keeper->topology;
    if (keeper->is_out) {
        return;
    }
    const uint16_t self = topology_node_by_host(newer, &topology->nodes[keeper->self].host_id);
    const struct node_set before = node_set_neighbours(topology, keeper->self);
    const struct node_set after = node_set_neighbours(newer, self);
    for (uint16_t i = 0; i < topology->node_count; i++) {
        const uint16_t at = topology_node_by_host(newer, &topology->nodes[i].host_id);
        if (at != TOPOLOGY_NODE_NONE && !node_set_has(&before, i) && !node_set_has(&after, at)) {
            node_set_add(&keeper->has_no_turn, i);
        }
    }
}

void keeper_learn(struct keeper *keeper, const struct keeper_news *news,
                  const struct member_view *views, uint64_t now_ms)
{
    const uint64_t version = news->topology->version;
    COLUMBA_ASSERT(version > keeper->topology->version && version > keeper->newer);
    keeper->newer = version;
    keeper->is_first = news->is_first;
    keeper->is_out = !is_part_of(keeper, keeper->self, news->topology);
    keeper->learned_ms = now_ms;
    /* Who is away now was so before anybody took it up, and who is not part of it waits for all the
     * others: nobody has to wait for them. */
    keeper->has_no_turn = (struct node_set){{0}};
    keeper->are_out = (struct node_set){{0}};
    for (uint16_t i = 0; i < keeper->topology->node_count; i++) {
        bool is_in = is_part_of(keeper, i, news->topology);
        if (!is_in || !views[i].is_there) {
            node_set_add(&keeper->has_no_turn, i);
        }
        if (!is_in) {
            node_set_add(&keeper->are_out, i);
        }
    }
    turns_share(keeper, news->topology);
    keeper_heard(keeper, version);
}

/* ---- who is away ---- */

static void away_note(struct keeper *keeper, const struct member_view *views, uint64_t now_ms)
{
    for (uint16_t i = 0; i < keeper->topology->node_count; i++) {
        uint64_t since_ms = keeper->away_ms[i];
        keeper->away_ms[i] = views[i].is_there ? 0 : since_ms == 0 ? now_ms : since_ms;
    }
}

void keeper_absences_get(const struct keeper *keeper, uint64_t now_ms,
                         struct keeper_absences *out_absences)
{
    out_absences->count = 0;
    for (uint16_t i = 0; i < keeper->topology->node_count; i++) {
        if (keeper->away_ms[i] != 0) {
            out_absences->hosts[out_absences->count] = keeper->topology->nodes[i].host_id;
            out_absences->for_ms[out_absences->count++] = now_ms - keeper->away_ms[i];
        }
    }
}

void keeper_absences_set(struct keeper *keeper, const struct keeper_absences *absences,
                         uint64_t now_ms)
{
    for (uint16_t i = 0; i < absences->count; i++) {
        uint16_t index = topology_node_by_host(keeper->topology, &absences->hosts[i]);
        if (index != TOPOLOGY_NODE_NONE) {
            keeper->away_ms[index] =
                now_ms > absences->for_ms[i] ? now_ms - absences->for_ms[i] : 1;
        }
    }
}

static bool is_away_for(const struct keeper *keeper, uint16_t index, uint64_t now_ms, uint64_t ms)
{
    return keeper->away_ms[index] != 0 && now_ms >= keeper->away_ms[index] + ms;
}

/* ---- a newer version ---- */

/* Whoever works without this node has left it; the others count it among the replicas. Those
 * that are out as well would wait for each other. */
static bool is_needed(const struct keeper *keeper, const struct member_view *views)
{
    for (uint16_t i = 0; i < keeper->topology->node_count; i++) {
        if (!node_set_has(&keeper->are_out, i) && views[i].is_there) {
            return true;
        }
    }
    return false;
}

static bool is_turn(const struct keeper *keeper, struct member_view *views, uint64_t now_ms)
{
    if (keeper->is_out) {
        return !is_needed(keeper, views);
    }
    for (uint16_t i = 0; i < keeper->topology->node_count; i++) {
        if (node_set_has(&keeper->has_no_turn, i) ||
            is_away_for(keeper, i, now_ms, KEEPER_GONE_MS)) {
            views[i] = (struct member_view){.is_there = true, .version = keeper->newer};
        } else if (keeper->is_first) {
            views[i].version = keeper->newer;
        }
    }
    return steps_is_turn(keeper->topology, keeper->self, views, keeper->newer);
}

static enum keeper_act newer_look(struct keeper *keeper, struct member_view *views, uint64_t now_ms)
{
    bool is_late = now_ms > keeper->learned_ms + (keeper->self + UINT64_C(1)) * KEEPER_TURN_MS;
    if (background_is_congested(keeper->core)) {
        keeper->busy_until_ms = now_ms + KEEPER_BUSY_MS;
    }
    if (!is_turn(keeper, views, now_ms)) {
        keeper->turn_ms = 0;
        return is_late ? KEEPER_TAKE_UP : KEEPER_REST;
    }
    keeper->turn_ms = keeper->turn_ms == 0 ? now_ms : keeper->turn_ms;
    if (now_ms < keeper->turn_ms + KEEPER_BUSY_MS && now_ms < keeper->busy_until_ms) {
        return KEEPER_REST;
    }
    return now_ms >= keeper->turn_ms + KEEPER_QUIET_MS ? KEEPER_TAKE_UP : KEEPER_REST;
}

/* ---- this node's part in its own ---- */

static enum keeper_act refuse_older(struct keeper *keeper)
{
    uint64_t version = keeper->topology->version;
    if (!keeper->is_refusing) {
        keeper->is_refusing = true;
        keeper->batch = core_versions_set(keeper->core, version, keeper->newest);
    }
    if (!core_is_durable(keeper->core, keeper->batch)) {
        return KEEPER_REST;
    }
    keeper->refuses = version;
    return KEEPER_KEEP;
}

static enum keeper_act settle(struct keeper *keeper)
{
    if (!keeper->is_settling) {
        keeper->is_settling = true;
        core_settle(keeper->core);
    }
    if (!core_has_settled(keeper->core)) {
        return KEEPER_REST;
    }
    keeper->settled = keeper->topology->version;
    return KEEPER_KEEP;
}

/* One that need not be waited for is away, but may be back soon. */
static bool may_come_back(const struct keeper *keeper, uint64_t now_ms)
{
    for (uint16_t i = 0; i < keeper->topology->node_count; i++) {
        bool may_lack =
            member_is_going(keeper->topology->nodes[i].state) || !keeper->topology->is_changing;
        if (may_lack && keeper->away_ms[i] != 0 &&
            !is_away_for(keeper, i, now_ms, KEEPER_GONE_MS)) {
            return true;
        }
    }
    return false;
}

/* The steps pass over a node that the change does not affect. One that has only just gone, or has
 * not been met since a reload, may still have clients that use the older version. */
static bool bystander_may_come_back(const struct keeper *keeper, uint64_t now_ms)
{
    const struct node_set affected = node_set_affected(keeper->topology);
    for (uint16_t i = 0; i < keeper->topology->node_count; i++) {
        if (!node_set_has(&affected, i) && keeper->away_ms[i] != 0 &&
            !is_away_for(keeper, i, now_ms, KEEPER_GONE_MS)) {
            return true;
        }
    }
    return false;
}

/* One that goes next is away before it has ended what it had begun, and is not given up yet. */
static bool is_parting_awaited(const struct keeper *keeper, const struct member_view *views,
                               uint64_t now_ms)
{
    for (uint16_t i = 0; i < keeper->topology->node_count; i++) {
        const struct topology_node *node = &keeper->topology->nodes[i];
        if (node->state == MEMBER_PARTING && !node->is_gone && !node->goes_on &&
            views[i].settled < keeper->topology->version &&
            !is_away_for(keeper, i, now_ms, KEEPER_PARTING_MS)) {
            return true;
        }
    }
    return false;
}

/* Writes fail because of the change, and because of those that have been away for so long. */
static bool holds_up(const struct keeper *keeper, uint64_t now_ms)
{
    uint8_t away[NODES_MAX / 8] = {0};
    bool is_any = false;
    for (uint16_t i = 0; i < keeper->topology->node_count; i++) {
        bool is_away = is_away_for(keeper, i, now_ms, KEEPER_HELD_UP_MS);
        away[i / 8] |= (uint8_t)((is_away ? 1u : 0u) << (i % 8));
        is_any = is_any || is_away;
    }
    return is_any && absence_holds_up(keeper->topology, away);
}

/* Whoever stays has what others need: where one of those is away the change waits, unless nobody
 * can write meanwhile. */
static bool is_in_vain(struct keeper *keeper, const struct member_view *views, uint64_t now_ms)
{
    if (!keeper->topology->is_changing || !steps_is_driver(keeper->topology, keeper->self, views)) {
        return false;
    }
    for (uint16_t i = 0; i < keeper->topology->node_count; i++) {
        if (keeper->topology->nodes[i].state == MEMBER_JOINING &&
            is_away_for(keeper, i, now_ms, KEEPER_JOINER_MS)) {
            keeper->given_up = i;
            return true;
        }
    }
    keeper->given_up = TOPOLOGY_NODE_NONE;
    return holds_up(keeper, now_ms);
}

struct ring_change keeper_change(const struct keeper *keeper, enum keeper_act act)
{
    COLUMBA_ASSERT(act == KEEPER_PROPOSE || act == KEEPER_TAKE_BACK);
    struct ring_change change = {.kind = act == KEEPER_PROPOSE ? RING_FINISH : RING_ABORT};
    if (act == KEEPER_TAKE_BACK && keeper->given_up != TOPOLOGY_NODE_NONE) {
        change.name = keeper->topology->nodes[keeper->given_up].name;
    }
    return change;
}

bool keeper_is_quiet(const struct keeper *keeper)
{
    return keeper->newer == 0 && !keeper->topology->is_changing && !keeper->topology->is_parting &&
           keeper->settled >= keeper->topology->version;
}

enum keeper_act keeper_look(struct keeper *keeper, struct member_view *views, uint64_t now_ms)
{
    away_note(keeper, views, now_ms);
    if (keeper_is_quiet(keeper)) {
        return KEEPER_REST;
    }
    if (keeper->newer != 0) {
        return newer_look(keeper, views, now_ms);
    }
    if (is_in_vain(keeper, views, now_ms)) {
        return KEEPER_TAKE_BACK;
    }
    bool must_wait = may_come_back(keeper, now_ms);
    switch (steps_next(keeper->topology, keeper->self, views)) {
    case STEP_NONE:
        break;
    case STEP_REFUSE: /* it would find nobody who takes what its clients ask */
        return bystander_may_come_back(keeper, now_ms) ? KEEPER_REST : refuse_older(keeper);
    case STEP_SETTLE:
        return settle(keeper);
    case STEP_FINISH:
        return must_wait || is_parting_awaited(keeper, views, now_ms) ? KEEPER_REST
                                                                      : KEEPER_PROPOSE;
    }
    return KEEPER_REST;
}
