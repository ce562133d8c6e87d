#include "node/shell/topology/ring_watch.h"

#include <inttypes.h>

#include "node/shell/node.h"
#include "node/shell/report/report.h"
#include "node/shell/storage/ring_history.h"
#include "node/shell/topology/departure.h"
#include "node/shell/topology/ring_absence.h"
#include "ring/document.h"
#include "ring/placement.h"
#include "ring/predecessor.h"
#include "ring/ring_difference.h"
#include "ring/token.h"

/* ---- what is known of the others ---- */

void ring_views(const struct node *node, struct member_view *out_views)
{
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        struct member_view *view = &out_views[i];
        *view = (struct member_view){.is_there = peer_is_ready(node, i) && node->peers[i].is_alive};
        (void)gossiper_number(node, i, GOSSIP_TOPOLOGY_VERSION, &view->version);
        (void)gossiper_number(node, i, GOSSIP_TOPOLOGY_REFUSES, &view->refuses);
        (void)gossiper_number(node, i, GOSSIP_TOPOLOGY_SETTLED, &view->settled);
    }
    out_views[node->self] = keeper_view(&node->ring.keeper);
}

/* What to do about a node that does not come back. */
static const char *away_advice(const struct node *node, const struct member_view *views,
                               const struct topology_node *away)
{
    if (away->state == MEMBER_JOINING) {
        return "start it again. Its join is aborted after ten minutes, or by `columbactl topology "
               "abort` with its name";
    }
    if (member_is_going(away->state)) {
        return node->topology->is_changing
                   ? "start it again: only one leaving node may be down. If they are permanently "
                     "lost: `columbactl topology abort`, then `removenode`"
                   : "start it again so that it can finish. After a minute the other nodes "
                     "continue without it";
    }
    if (ring_quorum_needs_rebuild(node, views)) {
        return "start it again: the ring cannot change until other nodes are rebuilt. If it is "
               "lost and a rebuild waits for it (`columbactl tasks list`), start it on an empty "
               "directory with `columbad --accept-data-loss`";
    }
    return node->topology->is_changing ? "start it again. If it is permanently lost: `columbactl "
                                         "topology abort`, then replace it with a new node"
                                       : RING_DOWN_ADVICE;
}

/* One that is away holds up no step, but the keeper gives it a minute before the last one. */
static uint16_t parting_away(const struct topology *topology, const struct member_view *views)
{
    for (uint16_t i = 0; i < topology->node_count; i++) {
        const struct topology_node *one = &topology->nodes[i];
        if (one->state == MEMBER_PARTING && !one->is_gone && !one->goes_on && !views[i].is_there &&
            views[i].settled < topology->version) {
            return i;
        }
    }
    return TOPOLOGY_NODE_NONE;
}

bool ring_awaits(const struct node *node, const struct member_view *views, char *out_text,
                 size_t size)
{
    enum member_step step;
    uint64_t version = node->topology->version;
    uint64_t newer = node->ring.keeper.newer;
    uint16_t index = steps_awaited(node->topology, views, &step);
    if (newer != 0) {
        snprintf(out_text, size, "%s is waiting for its turn to reload with version %" PRIu64,
                 (const char *)node->topology->nodes[node->self].name.data, newer);
        return true;
    }
    index = index != TOPOLOGY_NODE_NONE ? index : parting_away(node->topology, views);
    if (index == TOPOLOGY_NODE_NONE) {
        return false;
    }
    const struct topology_node *awaited = &node->topology->nodes[index];
    const char *name = (const char *)awaited->name.data;
    if (!views[index].is_there && !ring_member_is_down(node, views, index)) {
        snprintf(out_text, size, "%s cannot be reached at the moment: it may be reloading", name);
    } else if (!views[index].is_there && ring_quorum_is_down(node, views)) {
        snprintf(out_text, size,
                 "%s cannot be reached, nor can a quorum of the topology's replicas: start them "
                 "again. If they are permanently lost, start one on an empty directory with "
                 "`columbad --accept-data-loss`",
                 name);
    } else if (!views[index].is_there) {
        snprintf(out_text, size, "%s cannot be reached: %s", name,
                 away_advice(node, views, awaited));
    } else if (step == STEP_NONE) {
        snprintf(out_text, size, "%s has not applied version %" PRIu64 " yet", name, version);
    } else if (step == STEP_REFUSE) {
        snprintf(out_text, size, "%s still accepts requests for older versions", name);
    } else if (node->topology->is_changing && gossiper_disk_is_full(node, index)) {
        snprintf(out_text, size, "%s has a full disk and cannot receive data: free space there",
                 name);
    } else if (gossiper_is_rebuilding(node, index)) {
        snprintf(out_text, size, "%s is rebuilding its data from other replicas", name);
    } else if (index == node->self && hints_are_held_back(node)) {
        snprintf(out_text, size, "%s has paused its hints: run `columbactl hints resume`", name);
    } else if (node->topology->is_changing) {
        snprintf(out_text, size,
                 "%s has not finished streaming or delivering its hints, or other nodes still need "
                 "data from it",
                 name);
    } else if (awaited->state == MEMBER_PARTING && !awaited->goes_on) {
        snprintf(out_text, size, "%s has handed over its data and is finishing its requests", name);
    } else {
        snprintf(out_text, size, "%s is cleaning up ranges that it no longer owns%s", name,
                 gossiper_disk_is_full(node, index) ? "; its data disk is full" : "");
    }
    return true;
}

/* ---- a newer version ---- */

static void timer_fired(uv_timer_t *timer);

void ring_heard(struct node *node, uint64_t version)
{
    keeper_heard(&node->ring.keeper, version);
}

/* False: it is not newer than what is known, or cannot be kept. */
static bool newer_keep(struct node *node, struct slice document, const struct keeper_news *news)
{
    struct ring_watch *ring = &node->ring;
    struct ring_record record;
    struct member_view views[NODES_MAX];
    const uint64_t version = news->topology->version;
    if (!slice_equal(news->topology->cluster_name, node->topology->cluster_name) ||
        version <= node->topology->version || version <= ring->keeper.newer ||
        predecessor_matches(news->topology, &node->topology->nodes[node->self].host_id,
                            node->topology->version) ||
        ring_record_make(document, &record) != COLUMBA_OK) {
        return false;
    }
    ring_record_clear(&ring->newer);
    ring->newer = record;
    ring_difference(node->topology, news->topology, &ring->news);
    ring_views(node, views);
    keeper_learn(&ring->keeper, news, views, node_now_ms(node));
    if (node->mode == NODE_NORMAL) {
        uv_timer_start(&ring->timer, timer_fired, 0, 0);
    }
    log_info(node->log, "ring", "the ring has a newer version, %" PRIu64 ": %s", version,
             ring->news.text);
    return true;
}

bool ring_learn(struct node *node, struct slice document, bool is_first)
{
    struct topology *topology;
    char text[CONFIG_PROBLEM_BYTES];
    if (document.size == 0) {
        return false;
    }
    if (cluster_topology(document, &topology, text) != COLUMBA_OK) {
        log_error(node->log, "ring", "%s", text);
        return false;
    }
    const struct keeper_news news = {.topology = topology, .is_first = is_first};
    const bool is_newer = newer_keep(node, document, &news);
    topology_destroy(topology);
    return is_newer;
}

bool ring_welcomed(struct node *node, const struct message_welcome *welcome)
{
    if (welcome->topology_version > node->topology->version) {
        ring_learn(node, welcome->document, false);
    }
    const struct keeper *keeper = &node->ring.keeper;
    return !keeper->is_out || welcome->topology_version < keeper->newer;
}

/* A node refuses older versions only when all others have had their turn. The time limit keeps a
 * change that is stuck from hiding a real lack of replicas. */
bool ring_is_reloading(const struct node *node)
{
    const struct keeper *keeper = &node->ring.keeper;
    if (keeper->newer != 0) {
        return node_now_ms(node) < keeper->learned_ms + KEEPER_GONE_MS;
    }
    if (node_now_ms(node) >= node->started_ns / 1000000u + KEEPER_GONE_MS) {
        return false;
    }
    /* A new node refuses older versions from its start, so the others are looked at too. */
    bool is = keeper->refuses < node->topology->version;
    for (uint16_t i = 0; i < node->topology->node_count && !is; i++) {
        uint64_t refuses;
        is = gossiper_view_of(node, i) != VIEW_DOWN &&
             gossiper_number(node, i, GOSSIP_TOPOLOGY_REFUSES, &refuses) &&
             refuses < node->topology->version;
    }
    return is;
}

static void take_up(struct node *node)
{
    struct ring_watch *ring = &node->ring;
    char text[CONFIG_PROBLEM_BYTES] = "out of memory";
    ring->newer.refuses = ring->keeper.refuses;
    ring->newer.settled = ring->keeper.settled;
    if (!departure_note(node) ||
        directory_ring_set(&node->directory, &ring->newer, text) != COLUMBA_OK) {
        log_error(node->log, "ring", "%s; the newer version of the ring is not applied yet", text);
        return;
    }
    if (!ring_history_add(node->directory.path, ring->keeper.newer, node->turn.unix_ms,
                          ring->news.text)) {
        log_warning(node->log, "ring", "%s/" RING_HISTORY_FILE " cannot be written",
                    node->directory.path);
    }
    ring->is_due = !ring->keeper.is_out;
    log_info(node->log, "ring",
             ring->is_due ? "the node reloads with version %" PRIu64 " of the ring"
                          : "this node has left the cluster (version %" PRIu64
                            ") and is shutting down",
             ring->keeper.newer);
    drain_stop(node);
}

/* ---- this node's part ---- */

/* Durable, then told. */
static void progress_keep(struct node *node)
{
    struct ring_watch *ring = &node->ring;
    char text[CONFIG_PROBLEM_BYTES];
    ring->record.refuses = ring->keeper.refuses;
    ring->record.settled = ring->keeper.settled;
    if (ring->record.document.size > 0 &&
        directory_ring_set(&node->directory, &ring->record, text) != COLUMBA_OK) {
        if (!ring->is_unkept) {
            log_error(node->log, "ring", "%s; the other nodes are waiting for this write", text);
        }
        ring->is_unkept = true;
        return;
    }
    ring->is_unkept = false;
    gossiper_ring_set(node);
}

static void timer_fired(uv_timer_t *timer)
{
    struct node *node = timer->data;
    turn_begin(node);
    ring_look(node);
}

/* Somebody who is there has not told yet that it has done its part. */
static bool is_news_due(const struct topology *topology, const struct member_view *views)
{
    bool is = false;
    for (uint16_t i = 0; i < topology->node_count && !is; i++) {
        is = views[i].is_there && views[i].settled < topology->version;
    }
    return is;
}

void ring_look(struct node *node)
{
    struct member_view views[NODES_MAX];
    struct ring_watch *ring = &node->ring;
    if (node->mode != NODE_NORMAL) {
        return;
    }
    ring_views(node, views);
    const bool is_busy = !keeper_is_quiet(&ring->keeper) || is_news_due(node->topology, views);
    const enum keeper_act act = keeper_look(&ring->keeper, views, node_now_ms(node));
    struct ring_change change;
    switch (act) {
    case KEEPER_REST:
        if (ring->is_unkept) {
            progress_keep(node);
        }
        break;
    case KEEPER_KEEP:
        progress_keep(node);
        break;
    case KEEPER_TAKE_UP:
        if (drain_prepare(node)) {
            take_up(node);
        }
        break;
    case KEEPER_PROPOSE:
    case KEEPER_TAKE_BACK:
        change = keeper_change(&ring->keeper, act);
        ring->propose(node, &change);
        break;
    }
    if (is_busy && node->mode == NODE_NORMAL) {
        gossiper_hurry(node); /* each step waits for what the others say of themselves */
        uv_timer_start(&ring->timer, timer_fired, KEEPER_LOOK_MS, 0);
    }
}

/* ---- starting and stopping ---- */

void ring_watch_open(struct node *node, const struct keeper_absences *absences)
{
    struct ring_watch *ring = &node->ring;
    uint64_t version = node->topology->version;
    uv_timer_init(&node->loop, &ring->timer);
    ring->timer.data = node;
    if (ring->record.document.size == 0) {
        ring->record.refuses = ring->record.settled = version;
    }
    keeper_init(&ring->keeper, node->core, node->topology, node->self, ring->record.refuses,
                ring->record.settled);
    if (absences != NULL) {
        keeper_absences_set(&ring->keeper, absences, uv_hrtime() / 1000000u); /* no turn yet */
    }
    if (!keeper_is_quiet(&ring->keeper)) {
        uv_timer_start(&ring->timer, timer_fired, KEEPER_LOOK_MS, 0);
    }
}

void ring_watch_close(struct node *node)
{
    uv_close((uv_handle_t *)&node->ring.timer, NULL);
}

void ring_watch_clear(struct node *node)
{
    ring_record_clear(&node->ring.record);
    ring_record_clear(&node->ring.newer);
}

/* ---- what an administrator sees ---- */

/* One that goes on in the next version does so already, to who looks. */
static const char *state_name(const struct topology_node *member)
{
    if (topology_node_joins(member)) {
        return "joining";
    }
    if (member->is_moving || (member->goes_on && member->other_count > 0)) {
        return "moving";
    }
    return member->goes_on || member_is_going(member->state) ? "leaving" : "normal";
}

static json_t *member_report(const struct node *node, uint16_t index,
                             const struct member_view *view)
{
    const struct topology_node *member = &node->topology->nodes[index];
    char address[ADDRESS_TEXT_BYTES];
    address_format(node_address(node, index), address);
    return json_pack("{s:o, s:s, s:s, s:I, s:b, s:b, s:I, s:I, s:I}", "name",
                     report_text(member->name), "address", address, "state", state_name(member),
                     "since", (json_int_t)member->since, "there", (int)view->is_there, "rebuilding",
                     (int)gossiper_is_rebuilding(node, index), "version", (json_int_t)view->version,
                     "refuses", (json_int_t)view->refuses, "settled", (json_int_t)view->settled);
}

/* How many replicas each data centre keeps, or will keep. */
static json_t *factors_report(const struct topology *topology, bool will)
{
    json_t *factors = json_object();
    for (uint8_t i = 0; i < topology->datacenter_count; i++) {
        const struct topology_datacenter *datacenter = &topology->datacenters[i];
        json_object_set_new(factors, (const char *)datacenter->name.data,
                            json_integer(will ? datacenter->other_factor : datacenter->factor));
    }
    return factors;
}

json_t *ring_report(const struct node *node)
{
    struct member_view views[NODES_MAX];
    char text[NODE_FILE_TEXT_BYTES];
    const struct topology *topology = node->topology;
    const struct slice self = topology->nodes[node->self].name;
    json_t *nodes = json_array();
    json_t *left = json_array();
    ring_views(node, views);
    for (uint16_t i = 0; i < topology->node_count; i++) {
        json_array_append_new(nodes, member_report(node, i, &views[i]));
    }
    for (uint16_t i = 0; i < topology->left_count; i++) {
        if (!predecessor_is_entry(&topology->left[i])) {
            json_array_append_new(left, report_text(topology->left[i].name));
        }
    }
    bool awaits = ring_awaits(node, views, text, sizeof text);
    if (!awaits && ring_is_proposing(&node->proposal)) {
        snprintf(text, sizeof text, "%s is about to propose a change", (const char *)self.data);
        awaits = true;
    }
    const uint64_t newer = node->ring.keeper.newer;
    return json_pack(
        "{s:o, s:o, s:I, s:I, s:b, s:b, s:o, s:o, s:o, s:o, s:o}", "node", report_text(self),
        "cluster", report_text(topology->cluster_name), "version", (json_int_t)topology->version,
        "newest", (json_int_t)(newer != 0 ? newer : topology->version), "confirmed", 0, "changing",
        (int)(topology->is_changing || topology->is_parting || newer != 0), "nodes", nodes, "left",
        left, "replication", factors_report(topology, false), "becomes",
        topology->are_factors_changing ? factors_report(topology, true) : json_null(), "waits_for",
        awaits ? json_string(text) : json_null());
}
