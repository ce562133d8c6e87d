/* `topology`: how the ring is, and changes of it (ring_watch.h, ring_proposal.h). */

#include "node/shell/report/admin_call.h"
#include "node/shell/node.h"
#include "node/shell/storage/ring_history.h"
#include "node/shell/topology/ring_absence.h"
#include "node/shell/topology/ring_plan.h"

/* ---- who is there ---- */

static bool is_there(const struct node *node, uint16_t index)
{
    return index == node->self ||
           (index != TOPOLOGY_NODE_NONE && gossiper_view_of(node, index) == VIEW_UP);
}

static bool may_lack_writes(const struct node *node, uint16_t index)
{
    const bool is_up = index == node->self || (is_there(node, index) && peer_is_ready(node, index));
    return !is_up || gossiper_is_rebuilding(node, index);
}

/* Sets the bit of each of the ring's nodes that matches. */
static void nodes_mark(const struct node *node, bool (*matches)(const struct node *, uint16_t),
                       uint8_t bits[NODES_MAX / 8])
{
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        if (matches(node, i)) {
            bits[i / 8] |= (uint8_t)(1u << i % 8);
        }
    }
}

/* What only a node that is gone for good may be done to. False: it was refused. */
static bool must_be_gone(const struct call *call, uint16_t index, const char *advice)
{
    struct node *node = call->node;
    enum gossiper_view view = gossiper_view_of(node, index);
    bool is_new = uv_hrtime() - node->started_ns < KEEPER_GONE_MS * UINT64_C(1000000);
    /* The connection to one that has just died is lost before gossip says anything. */
    if (index == node->self || (view == VIEW_UP && peer_is_ready(node, index))) {
        request_refuse(node, call->request, ERR_INVALID, advice);
        return false;
    }
    if (view == VIEW_UP || view == VIEW_SUSPECT || (view == VIEW_UNKNOWN && is_new)) {
        request_refuse(node, call->request, ERR_UNAVAILABLE,
                       "it is not known yet whether the node is down: try again in a few seconds");
        return false;
    }
    return true;
}

/* What has to be done before the ring may change, as far as `views` say. False: it was answered. */
static bool is_ready(const struct call *call, const struct member_view *views)
{
    struct node *node = call->node;
    char text[NODE_FILE_TEXT_BYTES];
    char said[2 * NODE_FILE_TEXT_BYTES];
    if (node->topology->is_changing || node->topology->is_parting ||
        !ring_awaits(node, views, text, sizeof text)) {
        return true; /* what changes says so itself */
    }
    snprintf(said, sizeof said, "the ring cannot be changed now: %s", text);
    request_refuse(node, call->request, ERR_UNAVAILABLE, said);
    return false;
}

static struct member_view all_done(const struct node *node)
{
    uint64_t version = node->topology->version;
    return (struct member_view){
        .is_there = true, .version = version, .refuses = version, .settled = version};
}

/* Whether the change affects them shows only when it is made. */
static void down_excuse(const struct node *node, struct member_view *views,
                        struct node_set *out_down)
{
    if (ring_quorum_needs_rebuild(node, views)) {
        return;
    }
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        if (ring_member_is_down(node, views, i)) {
            node_set_add(out_down, i);
            views[i] = all_done(node);
        }
    }
}

/* Who leaves without being there need not have done anything. */
static bool is_settled(const struct call *call, const struct slice *names, uint32_t count,
                       struct node_set *out_down)
{
    struct member_view views[NODES_MAX];
    ring_views(call->node, views);
    for (uint32_t i = 0; i < count; i++) {
        uint16_t index = topology_node_by_name(call->node->topology, names[i]);
        if (index != TOPOLOGY_NODE_NONE && !views[index].is_there) {
            views[index] = all_done(call->node);
        }
    }
    down_excuse(call->node, views, out_down);
    return is_ready(call, views);
}

/* No range moves when a node takes another one's place. So it is enough that nobody who is there
 * uses an older version: several that are gone are replaced one after the other. */
static bool is_known_to_all(const struct call *call)
{
    struct member_view views[NODES_MAX];
    ring_views(call->node, views);
    for (uint16_t i = 0; i < call->node->topology->node_count; i++) {
        views[i].settled = call->node->topology->version;
        if (!views[i].is_there) {
            views[i] = all_done(call->node);
        }
    }
    return is_ready(call, views);
}

/* Its last argument says that it is only to be told what would be. */
static bool is_dry(const struct call *call)
{
    return call_says(call, call->argument_count - 1, "--dry-run");
}

uint32_t call_given_count(const struct call *call)
{
    return call->argument_count - (is_dry(call) ? 1 : 0);
}

static void change_make(const struct call *call, const struct ring_change *change)
{
    const struct topology *topology = call->node->topology;
    /* While another change is under way the plan says so: nobody else need be asked, again and
     * again by those that wait for their turn. */
    if (is_dry(call) || topology->is_changing || topology->is_parting) {
        ring_plan(call->node, change, call->request);
    } else {
        ring_propose(call->node, change, call->request);
    }
}

void ring_change_run(const struct call *call, const struct ring_change *change)
{
    struct ring_change checked = *change;
    if (is_settled(call, NULL, 0, &checked.down)) {
        change_make(call, &checked);
    }
}

void ring_note_run(const struct call *call, const struct ring_change *change)
{
    if (!is_known_to_all(call)) {
        return;
    }
    if (is_dry(call)) {
        ring_plan(call->node, change, call->request);
    } else {
        ring_propose(call->node, change, call->request);
    }
}

/* ---- joining ---- */

static bool is_at(const struct topology_node *known, const struct topology_node_spec *joining)
{
    return known->port == joining->port && slice_equal(known->address, joining->address);
}

static void ring_tell(const struct call *call)
{
    const struct node *node = call->node;
    json_t *ring = ring_record_tell(node->topology->version, node->ring.record.document);
    json_object_set_new(ring, "was_member", json_true());
    answer_json(call->node, call->request, ring);
}

static void join(const struct call *call, const struct topology_node_spec *joining)
{
    struct ring_change change = {.kind = RING_JOIN, .node = joining};
    const struct topology *topology = call->node->topology;
    uint16_t index = topology_node_by_host(topology, &joining->host_id);
    const struct topology_node *known =
        index == TOPOLOGY_NODE_NONE ? NULL : &topology->nodes[index];
    if (!is_settled(call, &joining->name, 1, &change.down)) {
        return; /* whose name is in use is told so, though the others wait for that node */
    }
    if (known != NULL && topology_node_joins(known) && is_at(known, joining)) {
        ring_tell(call); /* it was taken in already, and has not heard of it, or lost that again */
    } else {
        change_make(call, &change);
    }
}

/* Without its data it knows only the ring's addresses, which all nodes may have left. */
static void returner_expect(struct node *node, const struct topology_node_spec *joining)
{
    const uint16_t index = topology_node_by_host(node->topology, &joining->host_id);
    struct address address;
    if (address_of_host(joining->address, joining->port, &address)) {
        const struct address ip = address.is_name ? node->addresses.entries[index].ip : address;
        address_book_set(node, index, &address, &ip);
    }
}

/* It has its place already, but not the data, nor who else is in the ring. */
static void come_back(const struct call *call, const struct topology_node *known,
                      const struct topology_node_spec *joining)
{
    struct node *node = call->node;
    if (!is_at(known, joining) && !address_book_allows_moves(node)) {
        char text[CONFIG_PROBLEM_BYTES];
        snprintf(text, sizeof text, "the ring lists node %s at %s, port %u: it must listen there",
                 (const char *)known->name.data, (const char *)known->address.data, known->port);
        request_refuse(node, call->request, ERR_INVALID, text);
    } else if (node->ring.record.document.size == 0) {
        request_refuse(node, call->request, ERR_INVALID,
                       "the ring still comes from the configuration: replace `join` with the list "
                       "of nodes that the other nodes have");
    } else {
        if (!is_dry(call)) {
            returner_expect(node, joining);
        }
        ring_tell(call);
    }
}

static void replace(const struct call *call, const struct topology_node_spec *joining,
                    struct slice gone, bool accepts_loss)
{
    static const char gone_is_alive[] = "the node to be replaced is alive: let the new node join, "
                                        "then `columbactl decommission` the old one";
    static const char is_alive[] = "a node with this name is alive, or has only just stopped; if "
                                   "it runs, choose another node_name";
    struct ring_change change = {
        .kind = RING_REPLACE, .name = gone, .node = joining, .accepts_loss = accepts_loss};
    const struct topology *topology = call->node->topology;
    nodes_mark(call->node, gossiper_is_rebuilding, change.lacking);
    uint16_t known = topology_node_by_host(topology, &joining->host_id);
    uint16_t index = topology_node_by_name(topology, gone);
    if (known != TOPOLOGY_NODE_NONE) {
        if (is_there(call->node, known)) {
            /* Most likely the process before this one, whose end is not noticed yet. */
            request_refuse(call->node, call->request, ERR_UNAVAILABLE, is_alive);
        } else if (must_be_gone(call, known, is_alive)) {
            come_back(call, &topology->nodes[known], joining);
        }
    } else if ((index == TOPOLOGY_NODE_NONE || must_be_gone(call, index, gone_is_alive)) &&
               is_known_to_all(call)) {
        change_make(call, &change);
    }
}

/* join NAME --standing: an empty member asks how it may start (ring/bootstrap.h). */
static void standing_report(const struct call *call)
{
    struct node *node = call->node;
    const uint16_t index = topology_node_by_name(node->topology, call->arguments[1]);
    enum bootstrap_standing standing = STANDING_OUTSIDER;
    if (index != TOPOLOGY_NODE_NONE) {
        struct bootstrap_witness witness =
            directory_witness(&node->directory, node->topology, index);
        witness.has_met |= index == node->self;
        nodes_mark(node, may_lack_writes, witness.lacking);
        standing = bootstrap_standing_of(&witness);
    }
    answer_json(node, call->request,
                json_pack("{s:i, s:O*}", "standing", (int)standing, "restored",
                          json_object_get(node->directory.record, "restored")));
}

/* join NAME HOST PORT DATACENTER RACK TOKENS [GONE [--accept-data-loss]]: in the place of one that
 * is gone for good, or in its own, if it has lost its data. */
static void join_run(const struct call *call)
{
    const uint32_t count = call_given_count(call);
    const bool accepts_loss = count == 9 && call_says(call, 8, "--accept-data-loss");
    uint32_t port, token_count;
    if (count == 3 && call_says(call, 2, "--standing")) {
        standing_report(call);
        return;
    }
    if ((count != 7 && count != 8 && !accepts_loss) || !call_number(call, 3, &port) ||
        !call_number(call, 6, &token_count)) {
        answer_usage(call);
        return;
    }
    const struct slice *given = call->arguments;
    const struct topology_node_spec joining = {.host_id = id_of_name(ID_HOST, given[1]),
                                               .name = given[1],
                                               .address = given[2],
                                               .port = port,
                                               .datacenter = given[4],
                                               .rack = given[5],
                                               .token_count = token_count};
    /* No node would start by a ring with an address that it cannot read. The ring checks the port.
     */
    struct address address;
    if (!address_of_host(joining.address, ADDRESS_PORT_DEFAULT, &address)) {
        request_refuse(call->node, call->request, ERR_INVALID,
                       "a joining node needs an IP address that other nodes can reach, or a host "
                       "name: set `advertise` or `listen`");
    } else if (count > 7) {
        replace(call, &joining, given[7], accepts_loss);
    } else {
        join(call, &joining);
    }
}

/* ---- leaving ---- */

/* decommission [NAME…]: without a name this node. They have to be there. */
void decommission_run(const struct call *call)
{
    const struct node *node = call->node;
    const bool is_named = call_given_count(call) > 0;
    const struct slice *names =
        is_named ? call->arguments : &node->topology->nodes[node->self].name;
    const uint32_t count = is_named ? call_given_count(call) : 1;
    const struct ring_change change = {
        .kind = RING_LEAVE, .name = names[0], .others = names + 1, .other_count = count - 1};
    ring_change_run(call, &change);
}

void removenode_run(const struct call *call)
{
    static const char is_alive[] = "the node is alive: use `columbactl decommission --node`, which "
                                   "streams its data to the other nodes first";
    const struct node *node = call->node;
    uint32_t count = call_given_count(call);
    const bool accepts_loss = count > 0 && call_says(call, count - 1, "--accept-data-loss");
    count -= accepts_loss ? 1 : 0;
    if (count == 0) {
        answer_usage(call);
        return;
    }
    for (uint32_t i = 0; i < count; i++) {
        uint16_t index = topology_node_by_name(node->topology, call->arguments[i]);
        if (index != TOPOLOGY_NODE_NONE && !must_be_gone(call, index, is_alive)) {
            return;
        }
    }
    struct ring_change change = {.kind = RING_LEAVE,
                                 .name = call->arguments[0],
                                 .others = call->arguments + 1,
                                 .other_count = count - 1,
                                 .are_gone = true,
                                 .accepts_loss = accepts_loss};
    if (is_settled(call, call->arguments, count, &change.down)) {
        change_make(call, &change);
    }
}

/* ---- moving ---- */

/* That there may not be so many tokens the ring says itself. */
void move_run(const struct call *call)
{
    uint32_t token_count;
    if (call_given_count(call) != 2 || !call_number(call, 1, &token_count)) {
        answer_usage(call);
        return;
    }
    const struct ring_change change = {
        .kind = RING_MOVE, .name = call->arguments[0], .token_count = token_count};
    ring_change_run(call, &change);
}

/* ---- how it is ---- */

/* abort VERSION [NAME…]: the version names the change, so a late copy cannot abort the next one. */
static void abort_run(const struct call *call)
{
    const struct topology *topology = call->node->topology;
    struct ring_change take_back = {.kind = RING_ABORT};
    const uint32_t count = call_given_count(call);
    uint32_t version;
    if (count > 2) {
        take_back.name = call->arguments[2];
        take_back.others = call->arguments + 3;
        take_back.other_count = count - 3;
    }
    if (count < 2 || !call_number(call, 1, &version) || (count > 2 && take_back.name.size == 0)) {
        answer_usage(call); /* an empty name would mean all */
    } else if (topology->nodes[call->node->self].state == MEMBER_JOINING) {
        /* The others hear of a version from who has proposed it, and may not know this one yet. */
        request_refuse(call->node, call->request, ERR_INVALID,
                       "this node is still joining: use another node (--node)");
    } else if (version > topology->version) {
        request_refuse(call->node, call->request, ERR_UNAVAILABLE, RING_ABORT_TOO_EARLY);
    } else if (version < topology->version) {
        request_refuse(
            call->node, call->request, ERR_INVALID,
            "the ring has changed again, perhaps by an earlier attempt to abort: see `columbactl "
            "topology show`");
    } else if (is_dry(call)) {
        ring_plan(call->node, &take_back, call->request);
    } else {
        ring_propose(call->node, &take_back, call->request);
    }
}

void topology_run(const struct call *call)
{
    if (call->argument_count == 0 || (call->argument_count == 1 && call_says(call, 0, "show"))) {
        answer_json(call->node, call->request, ring_report(call->node));
    } else if (call->argument_count == 1 && call_says(call, 0, "agreed")) {
        ring_confirm(call->node, call->request);
    } else if (call->argument_count == 1 && call_says(call, 0, "history")) {
        answer_json(call->node, call->request, ring_history_tell(call->node->directory.path));
    } else if (call_says(call, 0, "join")) {
        join_run(call);
    } else if (call_says(call, 0, "abort")) {
        abort_run(call);
    } else {
        answer_usage(call);
    }
}
