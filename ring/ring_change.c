#include "ring/ring_change.h"

#include "base/assert.h"
#include "ring/absence.h"
#include "ring/allocation.h"
#include "ring/document.h"
#include "ring/factors.h"
#include "ring/keyspaces.h"
#include "ring/predecessor.h"
#include "ring/problem.h"

struct making {
    const struct topology *now;
    bool is_along; /* `now` is the next version as far as it is made: nobody works by it */
    const struct ring_change *change;
    struct memory *memory;
    struct arena *arena;
    struct topology_spec spec;
    struct topology_node_spec *nodes; /* the spec's, with room for one more */
    struct topology_problem *problem;
};

static enum columba_error refuse(struct making *making, const char *what, struct slice name,
                                 const char *rest)
{
    return problem_about(making->problem, what, name, rest);
}

/* The oldest of those that have left make room: for the document, and for one that comes. */
static void left_forget(struct making *making)
{
    uint32_t left = making->now->left_count;
    while (left > NODES_LEFT_MAX || (left > 0 && making->spec.node_count == NODES_MAX)) {
        uint32_t oldest = making->now->node_count; /* they stand behind the others */
        for (uint32_t i = oldest + 1; i < making->spec.node_count; i++) {
            oldest = making->nodes[i].since < making->nodes[oldest].since ? i : oldest;
        }
        making->nodes[oldest] = making->nodes[--making->spec.node_count];
        left--;
    }
}

static enum columba_error nodes_copy(struct making *making)
{
    uint32_t count = making->spec.node_count;
    making->nodes = arena_allocate_zero(making->arena, (count + 1u) * sizeof(*making->nodes));
    if (making->nodes == NULL) {
        return ERR_NO_MEMORY;
    }
    memcpy(making->nodes, making->spec.nodes, count * sizeof(*making->nodes));
    making->spec.nodes = making->nodes;
    return COLUMBA_OK;
}

static enum columba_error copy_make(struct making *making)
{
    enum columba_error error = document_of(making->now, making->arena, &making->spec);
    if (error == COLUMBA_OK) {
        error = nodes_copy(making);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    left_forget(making);
    for (uint32_t i = 0; i < making->spec.node_count; i++) {
        struct topology_node_spec *node = &making->nodes[i];
        node->other_count =
            node->is_moving || node->goes_on ? node->other_count : 0; /* it has moved */
    }
    making->spec.version++;
    return COLUMBA_OK;
}

/* It joins, leaves or moves. */
static bool has_part(const struct topology_node *node)
{
    return node->state != MEMBER_NORMAL || node->is_moving || node->goes_on;
}

/* The first that does; NULL: nobody. */
static const struct topology_node *moving_find(const struct topology *topology)
{
    for (uint16_t i = 0; i < topology->node_count; i++) {
        if (has_part(&topology->nodes[i])) {
            return &topology->nodes[i];
        }
    }
    return NULL;
}

static enum columba_error busy_tell(const struct topology_node *moving,
                                    struct topology_problem *problem)
{
    problem_about(problem, "node", moving->name,
                  topology_node_joins(moving) ? "is joining: one change at a time"
                  : moving->other_count > 0   ? "is changing its tokens: one change at a time"
                                              : "is leaving: one change at a time");
    return ERR_UNAVAILABLE;
}

/* It has its turn when that is over. */
static enum columba_error begin_check(struct making *making)
{
    const struct topology_node *moving = moving_find(making->now);
    if (moving != NULL && !making->is_along) {
        return busy_tell(moving, making->problem);
    }
    if (making->now->are_factors_changing) {
        refuse(making, "keyspace", factors_changing(making->now)->name,
               "is changing its replication factors: one change at a time");
        return ERR_UNAVAILABLE;
    }
    return COLUMBA_OK;
}

/* ---- joining ---- */

static uint8_t datacenter_number(const struct topology *topology, struct slice name)
{
    uint8_t number = topology_datacenter_by_name(topology, name);
    return number == TOPOLOGY_DATACENTER_NONE ? topology->datacenter_count : number;
}

/* The topology's number, or one behind them all. */
static uint16_t rack_number(const struct topology *topology, const struct topology_node_spec *node)
{
    uint8_t datacenter = datacenter_number(topology, node->datacenter);
    for (uint16_t i = 0; i < topology->rack_count; i++) {
        if (topology->racks[i].datacenter == datacenter &&
            slice_equal(topology->racks[i].name, node->rack)) {
            return i;
        }
    }
    return topology->rack_count;
}

/* So many for one that joins, or that has others. */
static enum columba_error tokens_choose(struct making *making,
                                        const struct topology_node_spec *chooser, uint32_t count,
                                        const uint64_t **out_tokens)
{
    const struct topology *now = making->now;
    struct allocation_node *places =
        arena_allocate_zero(making->arena, now->node_count * sizeof(*places));
    uint64_t *tokens = arena_allocate_array(making->arena, count + 1u, sizeof(*tokens));
    if (places == NULL || tokens == NULL) {
        return ERR_NO_MEMORY;
    }
    for (uint16_t i = 0; i < now->node_count; i++) {
        const struct topology_node *node = &now->nodes[i];
        bool is_chooser = id_equal(&node->host_id, &chooser->host_id);
        const uint32_t will_have = node->is_moving ? node->other_count : node->token_count;
        places[i] =
            (struct allocation_node){.datacenter = node->datacenter,
                                     .rack = node->rack,
                                     .tokens = node->is_moving ? node->others : node->tokens,
                                     .token_count = is_chooser ? 0 : will_have};
    }
    struct allocation_request request = {.nodes = places,
                                         .node_count = now->node_count,
                                         .tokens_per_node = count,
                                         .seed = making->change->seed};
    for (uint8_t i = 0; i < now->datacenter_count; i++) {
        request.factors[i] = now->datacenters[i].factor;
    }
    const struct allocation_node place = {.datacenter = datacenter_number(now, chooser->datacenter),
                                          .rack = rack_number(now, chooser),
                                          .tokens = chooser->tokens,
                                          .token_count =
                                              chooser->tokens == NULL ? 0 : chooser->token_count};
    *out_tokens = tokens;
    return allocation_join(making->memory, &request, &place, tokens);
}

/* Makes a node that has left the predecessor of its name, in place of any earlier one. Its version
 * becomes the successor's first, so that it is also the last to be forgotten. */
static enum columba_error name_release(struct making *making, struct topology_node_spec *left)
{
    COLUMBA_ASSERT(left->state == MEMBER_LEFT);
    char *name = arena_allocate(making->arena, ID_TEXT_BYTES);
    if (name == NULL) {
        return ERR_NO_MEMORY;
    }
    left->host_id = predecessor_id(&left->host_id);
    id_to_text(&left->host_id, name);
    left->name = slice_of_text(name);
    left->since = making->spec.version;
    for (uint32_t i = 0; i < making->spec.node_count; i++) {
        if (&making->nodes[i] != left && id_equal(&making->nodes[i].host_id, &left->host_id)) {
            making->nodes[i] = making->nodes[--making->spec.node_count];
            break;
        }
    }
    return COLUMBA_OK;
}

static enum columba_error name_claim(struct making *making,
                                     const struct topology_node_spec *joining)
{
    for (uint32_t i = 0; i < making->spec.node_count; i++) {
        struct topology_node_spec *node = &making->nodes[i];
        if (id_equal(&node->host_id, &joining->host_id) || slice_equal(node->name, joining->name)) {
            return node->state == MEMBER_LEFT
                       ? name_release(making, node)
                       : refuse(making, "node", node->name,
                                "is part of the cluster already: give another node_name");
        }
    }
    return COLUMBA_OK;
}

static enum columba_error address_check(struct making *making,
                                        const struct topology_node_spec *joining)
{
    for (uint32_t i = 0; i < making->spec.node_count; i++) {
        const struct topology_node_spec *node = &making->nodes[i];
        if (node->state != MEMBER_LEFT && slice_equal(node->address, joining->address) &&
            node->port == joining->port) {
            return refuse(making, "node", node->name, "has this address and port already");
        }
    }
    return COLUMBA_OK;
}

static enum columba_error join(struct making *making)
{
    const struct topology_node_spec *joining = making->change->node;
    enum columba_error error = name_claim(making, joining); /* in vain, whenever its turn comes */
    if (error == COLUMBA_OK) {
        error = begin_check(making);
    }
    if (error == COLUMBA_OK) {
        error = address_check(making, joining);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    if (datacenter_number(making->now, joining->datacenter) == DATACENTERS_MAX ||
        making->spec.node_count == NODES_MAX || joining->token_count == 0 ||
        joining->token_count > TOKENS_PER_NODE_MAX) {
        return refuse(making, "node", joining->name,
                      "cannot join: the cluster would have too many data centres, nodes or tokens");
    }
    struct topology_node_spec *added = &making->nodes[making->spec.node_count++];
    *added = *joining;
    added->state = MEMBER_JOINING;
    added->since = making->spec.version;
    added->tokens = NULL;
    return tokens_choose(making, added, added->token_count, &added->tokens);
}

/* ---- leaving ---- */

/* NULL: nobody of that name is part of it. */
static struct topology_node_spec *member_find(struct making *making, struct slice name)
{
    for (uint32_t i = 0; i < making->spec.node_count; i++) {
        if (making->nodes[i].state != MEMBER_LEFT && slice_equal(making->nodes[i].name, name)) {
            return &making->nodes[i];
        }
    }
    return NULL;
}

/* It is part of it, and does nothing else in this change. */
static enum columba_error member_check(struct making *making, struct slice name)
{
    const uint16_t index = topology_node_by_name(making->now, name);
    if (index == TOPOLOGY_NODE_NONE) {
        return refuse(making, "node", name, "is not part of the cluster");
    }
    const struct topology_node *node = &making->now->nodes[index];
    return has_part(node) ? busy_tell(node, making->problem) : COLUMBA_OK;
}

static enum columba_error one_leaves(struct making *making, struct slice name)
{
    enum columba_error error = member_check(making, name);
    if (error != COLUMBA_OK) {
        return error;
    }
    struct topology_node_spec *node = member_find(making, name);
    node->state = MEMBER_LEAVING;
    node->is_gone = making->change->are_gone;
    node->since = making->spec.version;
    return COLUMBA_OK;
}

/* `topology show` tells the cluster's factors alone: where they would let it go, who does not. */
static enum columba_error too_few_tell(struct making *making, uint8_t datacenter, uint32_t staying)
{
    const struct topology *now = making->now;
    const struct topology_datacenter *own = &now->datacenters[datacenter];
    for (uint16_t i = 1; i < now->keyspace_count && staying >= own->factor; i++) {
        if (topology_of_keyspace(now, now->keyspaces[i].number)->datacenters[datacenter].factor >
            staying) {
            refuse(making, "keyspace", now->keyspaces[i].name, "keeps more replicas in ");
            problem_add_quoted(making->problem, own->name);
            problem_add(
                making->problem,
                " than there would be nodes: add a node, or use `columbactl keyspace alter`");
            return ERR_INVALID;
        }
    }
    return refuse(making, "data centre", own->name,
                  "would have fewer nodes than replicas: add a node first, or replace a "
                  "permanently lost node (`replace`)");
}

/* Every copy has its node afterwards. */
static enum columba_error rest_check(struct making *making)
{
    uint32_t staying[DATACENTERS_MAX] = {0}, total = 0;
    for (uint32_t i = 0; i < making->spec.node_count; i++) {
        if (making->nodes[i].state == MEMBER_NORMAL) { /* those that have left stand nowhere */
            staying[datacenter_number(making->now, making->nodes[i].datacenter)]++;
            total++;
        }
    }
    for (uint8_t i = 0; i < making->now->datacenter_count; i++) {
        const struct topology_datacenter *datacenter = &making->now->datacenters[i];
        bool loses_some = staying[i] < datacenter->node_count;
        if (loses_some && (staying[i] < factors_most(making->now, i) || total == 0)) {
            return too_few_tell(making, i, staying[i]);
        }
    }
    return COLUMBA_OK;
}

/* "12.3% of all data", never 0. */
static void share_add(struct topology_problem *problem, double share)
{
    uint64_t permille = (uint64_t)(share * 1000 + 0.5);
    permille = permille == 0 ? 1 : permille;
    problem_add_number(problem, permille / 10);
    problem_add(problem, ".");
    problem_add_number(problem, permille % 10);
    problem_add(problem, "% of all data");
}

/* Of those that are gone for good: somebody has to have what they held, and nothing that was
 * acknowledged is given up unless somebody says so. */
static enum columba_error losses_check(struct making *making)
{
    const struct topology *now = making->now;
    struct topology_problem *problem = making->problem;
    uint8_t gone[NODES_MAX / 8] = {0};
    for (uint16_t i = 0; i < now->node_count; i++) {
        bool is_gone = member_find(making, now->nodes[i].name)->state != MEMBER_NORMAL;
        gone[i / 8] |= (uint8_t)((is_gone ? 1u : 0u) << (i % 8));
    }
    const struct absence_losses losses = absence_losses(now, gone);
    if (losses.all == 0 && (losses.newest == 0 || making->change->accepts_loss)) {
        return COLUMBA_OK;
    }
    problem->text[0] = '\0';
    problem_add(problem, "the nodes to be removed hold ");
    if (losses.all > 0) {
        problem_add(problem, "all copies of ");
        share_add(problem, losses.all);
        problem_add(problem, ": bring one back, or start it with its old name on an empty data "
                             "directory, with `columbad --accept-data-loss`");
    } else {
        problem_add(problem, "most copies of ");
        share_add(problem, losses.newest);
        problem_add(problem, ", so writes that only they acknowledged would be lost: bring one "
                             "back, or add --accept-data-loss");
    }
    return ERR_INVALID;
}

static enum columba_error leave(struct making *making)
{
    const struct ring_change *change = making->change;
    enum columba_error error = begin_check(making);
    if (error == COLUMBA_OK) {
        error = one_leaves(making, change->name);
    }
    for (uint32_t i = 0; i < change->other_count && error == COLUMBA_OK; i++) {
        error = one_leaves(making, change->others[i]);
    }
    if (error == COLUMBA_OK) {
        error = rest_check(making);
    }
    return error == COLUMBA_OK && change->are_gone ? losses_check(making) : error;
}

/* ---- one in the place of another ---- */

/* Else other nodes would hold other ranges than before, and would have to be given them. */
static enum columba_error place_check(struct making *making, const struct topology_node_spec *gone,
                                      const struct topology_node_spec *coming)
{
    if (slice_equal(gone->datacenter, coming->datacenter) &&
        slice_equal(gone->rack, coming->rack)) {
        return COLUMBA_OK;
    }
    refuse(making, "node", coming->name, "must be in the same location as the node it replaces: ");
    problem_add(making->problem, "datacenter ");
    problem_add_quoted(making->problem, gone->datacenter);
    problem_add(making->problem, ", rack ");
    problem_add_quoted(making->problem, gone->rack);
    return ERR_INVALID;
}

static bool has_left(const struct making *making, struct slice name)
{
    bool has = false;
    for (uint16_t i = 0; i < making->now->left_count && !has; i++) {
        has = slice_equal(making->now->left[i].name, name);
    }
    return has;
}

/* The old one is refused for good afterwards, even if its disk turns up. Others that are just away
 * are waited for by the new one. */
static enum columba_error place_losses_check(struct making *making)
{
    const uint16_t index = topology_node_by_name(making->now, making->change->name);
    uint8_t lost[NODES_MAX / 8];
    memcpy(lost, making->change->lacking, sizeof lost);
    lost[index / 8] |= (uint8_t)(1u << index % 8);
    const struct absence_losses losses = absence_losses(making->now, lost);
    if (making->change->accepts_loss || (losses.all == 0 && losses.newest == 0)) {
        return COLUMBA_OK;
    }
    refuse(making, "node", making->change->name,
           losses.all > 0 ? "has the last copy of " : "may hold the only current copy of ");
    share_add(making->problem, losses.all > 0 ? losses.all : losses.newest);
    problem_add(
        making->problem,
        " of a keyspace: bring it back, or start the new node with `columbad --accept-data-loss`");
    return ERR_INVALID;
}

static enum columba_error replace_check(struct making *making,
                                        const struct topology_node_spec *gone)
{
    const struct topology_node_spec *coming = making->change->node;
    enum columba_error error = begin_check(making);
    if (error == COLUMBA_OK && gone == NULL) {
        return refuse(making, "node", making->change->name,
                      has_left(making, making->change->name)
                          ? "has left the cluster: it may have been replaced already"
                          : "is not part of the cluster");
    }
    if (error == COLUMBA_OK) {
        error = name_claim(making, coming);
    }
    if (error == COLUMBA_OK && making->spec.node_count == NODES_MAX) {
        return refuse(making, "node", coming->name,
                      "would exceed the maximum number of nodes, counting those that have left");
    }
    if (error == COLUMBA_OK) {
        error = place_check(making, gone, coming);
    }
    return error == COLUMBA_OK ? place_losses_check(making) : error;
}

static enum columba_error replace(struct making *making)
{
    const struct topology_node_spec *coming = making->change->node;
    struct topology_node_spec *gone = member_find(making, making->change->name);
    enum columba_error error = replace_check(making, gone);
    if (error != COLUMBA_OK) {
        return error;
    }
    struct topology_node_spec added = *gone; /* tokens, and since when they are: no range moves */
    added.host_id = coming->host_id;
    added.name = coming->name;
    added.address = coming->address;
    added.port = coming->port;
    gone->state = MEMBER_LEFT;
    gone->since = making->spec.version;
    error = address_check(making, &added); /* its address is free */
    making->nodes[making->spec.node_count++] = added;
    return error;
}

/* ---- other tokens ---- */

static enum columba_error move(struct making *making)
{
    const uint32_t count = making->change->token_count;
    struct topology_node_spec *node = member_find(making, making->change->name);
    enum columba_error error = begin_check(making);
    if (error == COLUMBA_OK) {
        error = member_check(making, making->change->name);
    }
    if (error != COLUMBA_OK) {
        return error;
    }
    if (count == 0 || count > TOKENS_PER_NODE_MAX) {
        return refuse(making, "node", node->name, "can have 1 to 256 tokens");
    }
    if (count == node->token_count) {
        return refuse(making, "node", node->name, "already has that many tokens");
    }
    node->is_moving = true;
    node->since = making->spec.version;
    node->other_count = count;
    return tokens_choose(making, node, count, &node->others);
}

static void move_end(struct making *making, struct topology_node_spec *node, bool is_done)
{
    const struct topology_node_spec was = *node;
    if (is_done) {
        node->tokens = was.others;
        node->token_count = was.other_count;
        node->others = was.tokens;
        node->other_count = was.token_count;
    }
    node->is_moving = false;
    node->since = making->spec.version;
}

/* ---- the end of any ---- */

/* Of one that joins, leaves or moves. Whoever is out afterwards parts first: it has coordinated,
 * and may be alone in knowing that devices are to be woken. */
static void part_end(struct making *making, struct topology_node_spec *node, bool is_done)
{
    if (node->is_moving) {
        move_end(making, node, is_done);
        return;
    }
    const bool joins = node->state == MEMBER_JOINING;
    node->state = joins == is_done ? MEMBER_NORMAL : MEMBER_PARTING;
    node->is_gone = node->is_gone && (is_done || node->goes_on);
    node->since = making->spec.version;
}

/* Of one that parts, or goes on. */
static void part_follow(struct making *making, struct topology_node_spec *node)
{
    if (!node->goes_on) {
        node->state = MEMBER_LEFT;
    } else if (node->state == MEMBER_PARTING) {
        node->state = MEMBER_JOINING;
    } else if (node->other_count > 0) {
        node->is_moving = true;
    } else {
        node->state = MEMBER_LEAVING;
    }
    node->goes_on = false;
    node->since = making->spec.version;
}

static enum columba_error end_check(struct making *making)
{
    return making->now->is_changing || making->now->is_parting
               ? COLUMBA_OK
               : refuse(making, "cluster", making->now->cluster_name,
                        "has no topology change in progress");
}

/* Members stand in the spec where they do in the topology. */
static enum columba_error finish(struct making *making)
{
    const struct topology *now = making->now;
    if (now->are_factors_changing) {
        return factors_end(now, true, making->arena, &making->spec);
    }
    for (uint16_t i = 0; i < now->node_count; i++) {
        if (has_part(&now->nodes[i]) && now->is_changing) {
            part_end(making, &making->nodes[i], true);
        } else if (has_part(&now->nodes[i])) {
            part_follow(making, &making->nodes[i]);
        }
    }
    return end_check(making);
}

/* The part of that node is taken back for good. */
static enum columba_error named_drop(struct making *making, struct slice name)
{
    const uint16_t index = topology_node_by_name(making->now, name);
    if (index == TOPOLOGY_NODE_NONE || !has_part(&making->now->nodes[index])) {
        return refuse(making, "node", name, "is not joining, leaving or moving");
    }
    making->nodes[index].goes_on = false;
    return COLUMBA_OK;
}

static enum columba_error parting_refuse(struct making *making)
{
    const struct topology *now = making->now;
    for (uint16_t i = 0; i < now->node_count; i++) {
        if (now->nodes[i].goes_on) {
            refuse(making, "node", now->nodes[i].name,
                   "is continuing after another node's change was aborted: one change at a time");
            return ERR_UNAVAILABLE;
        }
    }
    return refuse(making, "node", moving_find(now)->name,
                  "has already handed over its data: its departure cannot be aborted");
}

static enum columba_error take_back(struct making *making)
{
    const struct topology *now = making->now;
    const struct ring_change *change = making->change;
    const bool is_of_some = change->name.size > 0;
    if (!now->is_changing) {
        return now->is_parting ? parting_refuse(making) : end_check(making);
    }
    for (uint16_t i = 0; i < now->node_count; i++) {
        making->nodes[i].goes_on = is_of_some && has_part(&now->nodes[i]);
    }
    enum columba_error error = is_of_some ? named_drop(making, change->name) : COLUMBA_OK;
    for (uint32_t i = 0; i < change->other_count && error == COLUMBA_OK; i++) {
        error = named_drop(making, change->others[i]);
    }
    if (error == COLUMBA_OK && now->are_factors_changing) {
        return factors_end(now, false, making->arena, &making->spec);
    }
    for (uint16_t i = 0; i < now->node_count && error == COLUMBA_OK; i++) {
        if (has_part(&now->nodes[i])) {
            part_end(making, &making->nodes[i], false);
        }
    }
    return error;
}

static enum columba_error kind_make(struct making *making)
{
    enum columba_error error;
    switch (making->change->kind) {
    case RING_JOIN:
        return join(making);
    case RING_LEAVE:
        return leave(making);
    case RING_REPLACE:
        return replace(making);
    case RING_MOVE:
        return move(making);
    case RING_FINISH:
        return finish(making);
    case RING_ABORT:
        return take_back(making);
    case RING_ALTER:
    case RING_KEYSPACE_CREATE:
    case RING_KEYSPACE_ALTER:
    case RING_KEYSPACE_DROP:
        error = begin_check(making);
        return error != COLUMBA_OK ? error
                                   : keyspaces_change(making->now, making->change, making->arena,
                                                      &making->spec, making->problem);
    }
    return ERR_INVALID;
}

/* What begins has to leave room for its end, and for being taken back: those add some marks. */
static enum columba_error size_check(struct making *making)
{
    const size_t most = DOCUMENT_MAX_BYTES - 4u * KIB;
    const enum ring_change_kind kind = making->change->kind;
    if (kind == RING_FINISH || kind == RING_ABORT || kind == RING_LEAVE || kind == RING_REPLACE ||
        kind == RING_KEYSPACE_DROP) {
        return COLUMBA_OK; /* no token more */
    }
    uint8_t *bytes = memory_allocate(making->memory, most);
    if (bytes == NULL) {
        return ERR_NO_MEMORY;
    }
    struct writer writer = writer_of(bytes, most);
    const bool fits = document_encode(&making->spec, &writer);
    memory_release(making->memory, bytes);
    return fits ? COLUMBA_OK
                : refuse(making, "cluster", making->spec.cluster_name,
                         "would have too many tokens for the 384 KiB token map: give new nodes "
                         "fewer (num_tokens)");
}

/* The caller destroys the topology of what was made. */
static enum columba_error next_make(struct making *making, struct topology **out_next)
{
    enum columba_error error = making->is_along ? nodes_copy(making) : copy_make(making);
    if (error == COLUMBA_OK) {
        error = kind_make(making);
    }
    if (error == COLUMBA_OK) {
        error = size_check(making);
    }
    return error != COLUMBA_OK
               ? error
               : topology_create(making->memory, &making->spec, out_next, making->problem);
}

/* Its ranges would need every other replica for a quorum, and the change would wait for it. */
static enum columba_error down_check(const struct topology *now, const struct making *making,
                                     const struct topology *next)
{
    const struct node_set affected = node_set_affected(next);
    for (uint16_t i = 0; i < now->node_count; i++) {
        if (!node_set_has(&making->change->down, i)) {
            continue;
        }
        const uint16_t at = topology_node_by_host(next, &now->nodes[i].host_id);
        if (at != TOPOLOGY_NODE_NONE && node_set_has(&affected, at)) {
            making->problem->text[0] = '\0';
            problem_add(making->problem, "the ring cannot be changed now: ");
            problem_add(making->problem, (const char *)now->nodes[i].name.data);
            problem_add(making->problem, " cannot be reached: " RING_DOWN_ADVICE);
            return ERR_UNAVAILABLE;
        }
    }
    return COLUMBA_OK;
}

/* The only way on from a version in which somebody parts is a FINISH: it has to be possible. */
static enum columba_error sequel_check(const struct making *making, const struct topology *next)
{
    static const struct ring_change sequel = {.kind = RING_FINISH};
    struct making trial = {.now = next,
                           .change = &sequel,
                           .memory = making->memory,
                           .arena = making->arena,
                           .problem = making->problem};
    struct topology *after = NULL;
    enum columba_error error = next_make(&trial, &after);
    topology_destroy(after);
    return error;
}

enum columba_error ring_change_make(const struct topology *now, const struct ring_change *change,
                                    struct memory *memory, struct arena *arena,
                                    struct topology_spec *out_spec,
                                    struct topology_problem *out_problem)
{
    struct making making = {
        .now = now, .change = change, .memory = memory, .arena = arena, .problem = out_problem};
    struct topology *next = NULL;
    enum columba_error error = next_make(&making, &next);
    if (error == COLUMBA_OK) {
        error = down_check(now, &making, next);
    }
    if (error == COLUMBA_OK && change->kind == RING_ABORT && next->is_parting) {
        error = sequel_check(&making, next);
    }
    topology_destroy(next);
    if (error == COLUMBA_OK) {
        *out_spec = making.spec;
    }
    return error;
}

/* ---- several at once ---- */

bool ring_change_goes_along(const struct ring_change *change)
{
    return change->kind == RING_JOIN || change->kind == RING_MOVE ||
           (change->kind == RING_LEAVE && !change->are_gone);
}

/* The next version as far as it is made. */
struct gathering {
    struct topology *begun; /* NULL: nothing yet */
    struct topology_spec spec;
};

/* What is refused beside others may be had after them: it is judged when that is over. */
static void wish_add(struct making *making, struct ring_wish *wish, struct gathering *gathering)
{
    const struct topology *now = making->now;
    struct topology *next;
    if (gathering->begun != NULL) {
        making->now = gathering->begun;
        making->is_along = true;
        making->spec = gathering->spec;
    }
    wish->error = next_make(making, &next);
    if (wish->error == COLUMBA_OK && down_check(now, making, next) != COLUMBA_OK) {
        wish->error = ERR_UNAVAILABLE;
        topology_destroy(next);
    } else if (wish->error == COLUMBA_OK) {
        topology_destroy(gathering->begun);
        *gathering = (struct gathering){.begun = next, .spec = making->spec};
    } else if (wish->error == ERR_INVALID && making->is_along) {
        wish->error = busy_tell(moving_find(gathering->begun), &wish->problem);
    }
}

bool ring_change_gather(const struct topology *now, struct ring_wish *wishes, uint32_t count,
                        struct memory *memory, struct arena *arena, struct topology_spec *out_spec)
{
    struct gathering gathering = {.begun = NULL};
    COLUMBA_ASSERT(count > 0 && count <= RING_WISHES_MAX);
    for (uint32_t i = 0; i < count; i++) {
        wishes[i].problem.text[0] = '\0';
    }
    if (count == 1) {
        wishes->error =
            ring_change_make(now, &wishes->change, memory, arena, out_spec, &wishes->problem);
        return wishes->error == COLUMBA_OK;
    }
    for (uint32_t i = 0; i < count; i++) {
        struct making making = {.now = now,
                                .change = &wishes[i].change,
                                .memory = memory,
                                .arena = arena,
                                .problem = &wishes[i].problem};
        COLUMBA_ASSERT(ring_change_goes_along(making.change));
        wish_add(&making, &wishes[i], &gathering);
    }
    const bool has_begun = gathering.begun != NULL;
    topology_destroy(gathering.begun);
    if (has_begun) {
        *out_spec = gathering.spec;
    }
    return has_begun;
}
