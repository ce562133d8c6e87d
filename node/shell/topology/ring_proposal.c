#include "node/shell/topology/ring_proposal.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdlib.h>

#include "base/assert.h"
#include "node/shell/report/admin_call.h"
#include "node/shell/node.h"
#include "node/shell/topology/ring_absence.h"
#include "ring/document.h"
#include "ring/keyspaces.h"
#include "ring/placement.h"

#define ARENA_BYTES (32u * MIB)
/* Where no quorum is there the core says so at once: the node would do nothing but ask. */
#define PAUSE_MS 1000u
#define NAMES_BYTES 128u

static const struct id register_id = DOCUMENT_REGISTER;

/* ---- asking the core ---- */

static void core_ask(struct node *node, const struct message *message)
{
    struct ring_proposal *proposal = &node->proposal;
    struct event event = {.type = EVENT_REQUEST,
                          .request = {.connection = CONNECTION_OWN,
                                      .request_id = RING_REQUEST_ID,
                                      .node = NODE_NONE,
                                      .is_taken_back = proposal->is_taken_back,
                                      .message = message}};
    proposal->is_answered = false;
    turn_event(node, &event);
}

static void answer_due(uv_timer_t *timer);

void ring_answered(struct node *node, const struct message *message)
{
    struct ring_proposal *proposal = &node->proposal;
    if (proposal->state == PROPOSAL_IDLE || proposal->is_answered) {
        return;
    }
    proposal->is_answered = true;
    proposal->found = (struct message_register_state){0};
    proposal->status = (struct message_status){.error = ERR_BAD_ANSWER};
    if (message->type == MESSAGE_STATUS) {
        proposal->status.error = message->status.error;
    } else if (message->type == MESSAGE_REGISTER_STATE) {
        proposal->found = message->register_state;
        bool is_kept =
            arena_copy(&proposal->arena, proposal->found.value, &proposal->found.value) == 0;
        proposal->status.error = is_kept ? COLUMBA_OK : ERR_NO_MEMORY;
    }
    uv_timer_start(&proposal->timer, answer_due, 0, 0); /* the core is still at work */
}

/* ---- the end ---- */

static void refuse(struct node *node, struct request *request, enum columba_error error,
                   const char *text)
{
    if (request != NULL) {
        request_refuse(node, request, error, text);
    }
}

/* What was not part of the proposal is told why, whatever became of the rest. */
static void wish_answer(struct node *node, uint32_t index, enum columba_error error,
                        const char *text)
{
    const struct ring_proposal *proposal = &node->proposal;
    const struct ring_wish *wish = &proposal->wishes[index];
    struct request *request = proposal->requests[index];
    if (wish->error != COLUMBA_OK) {
        refuse(node, request, wish->error, wish->problem.text);
    } else if (error != COLUMBA_OK) {
        refuse(node, request, error, text);
    } else if (request != NULL && proposal->is_read_only) {
        json_t *report = ring_report(node);
        json_object_set_new(report, "confirmed", json_true());
        answer_json(node, request, report);
    } else if (request != NULL) {
        const struct slice document = proposal->document;
        answer_json(node, request, ring_record_tell(document_version(document), document));
    }
}

static void proposal_end(struct node *node, enum columba_error error, const char *text)
{
    struct ring_proposal *proposal = &node->proposal;
    proposal->state = PROPOSAL_IDLE;
    if (!proposal->is_read_only) {
        proposal->failed_ms = error == COLUMBA_OK ? 0 : node_now_ms(node);
    }
    for (uint32_t i = 0; i < proposal->wish_count; i++) {
        wish_answer(node, i, error, text);
    }
    proposal->wish_count = 0;
    arena_clear(&proposal->arena);
}

/* Nobody knows whether it was changed: that is found out, and then the nodes hear of it. */
static void outcome_unknown(struct node *node)
{
    node->proposal.must_read = node->proposal.may_be_first = true;
    proposal_end(
        node, ERR_OUTCOME_UNKNOWN,
        "it is not known yet whether the ring was changed: see `columbactl topology show`");
}

/* Of the register's replicas: ". Missing: node2, node3"; empty: all are there. */
static void missing_name(const struct node *node, char out_text[NAMES_BYTES])
{
    const struct replica_set *replicas = ring_document_replicas(node->topology);
    size_t used = 0;
    *out_text = '\0';
    for (unsigned i = 0; i < replicas->count && used < NAMES_BYTES; i++) {
        const uint16_t index = replicas->node[i];
        if (index != node->self && gossiper_view_of(node, index) != VIEW_UP) {
            used += (size_t)snprintf(out_text + used, NAMES_BYTES - used, "%s%s",
                                     used == 0 ? ". Missing: " : ", ",
                                     (const char *)node->topology->nodes[index].name.data);
        }
    }
}

static void quorum_missed(struct node *node)
{
    char missing[NAMES_BYTES];
    char text[CONFIG_PROBLEM_BYTES];
    struct member_view views[NODES_MAX];
    missing_name(node, missing);
    ring_views(node, views);
    snprintf(text, sizeof text,
             "the agreed topology cannot be read now: a quorum of its replicas is needed%s. %s",
             missing,
             ring_quorum_is_down(node, views)
                 ? "If they are permanently lost, start one with its old name and address on an "
                   "empty data directory, with --accept-data-loss"
                 : "Try again in a few seconds");
    proposal_end(node, node->proposal.status.error, text);
}

/* ---- what the register holds ---- */

/* False: there is none, and the proposal has ended. */
static bool document_make(struct node *node)
{
    struct ring_proposal *proposal = &node->proposal;
    struct topology_spec spec;
    uint8_t *bytes = arena_allocate(&proposal->arena, DOCUMENT_MAX_BYTES);
    if (bytes == NULL || !ring_change_gather(node->topology, proposal->wishes, proposal->wish_count,
                                             memory_system(), &proposal->arena, &spec)) {
        proposal_end(node, ERR_NO_MEMORY, ""); /* or what each wish says itself */
        return false;
    }
    struct writer writer = writer_of(bytes, DOCUMENT_MAX_BYTES);
    if (!document_encode(&spec, &writer)) {
        proposal_end(node, ERR_TOO_LARGE,
                     "the new topology exceeds the size limit of the token map");
        return false;
    }
    proposal->document = writer_done(&writer);
    return true;
}

static void change_ask(struct node *node, uint64_t revision)
{
    struct ring_proposal *proposal = &node->proposal;
    struct message message = {.type = MESSAGE_REGISTER_CHANGE};
    if (!document_make(node)) {
        return;
    }
    message.register_change = (struct message_register_change){
        .id = register_id, .revision = revision, .value = proposal->document};
    /* Whoever makes the same version once more finds that it was made. */
    crypto_generichash(message.register_change.operation.bytes, ID_BYTES, proposal->document.data,
                       proposal->document.size, NULL, 0);
    proposal->state = PROPOSAL_CHANGING;
    core_ask(node, &message);
}

/* Those that were to get everything may be gone, and with them what a quorum of afterwards would
 * say. Then it is not read before it is written: each version of the ring is one revision. */
static bool is_taken_back(struct node *node)
{
    struct ring_proposal *proposal = &node->proposal;
    proposal->is_taken_back = !proposal->is_read_only &&
                              proposal->wishes[0].change.kind == RING_ABORT &&
                              node->topology->is_changing && node->ring.keeper.newer == 0;
    if (proposal->is_taken_back) {
        change_ask(node, node->topology->version - CLUSTER_TOPOLOGY_VERSION);
    }
    return proposal->is_taken_back;
}

/* Who wants to take it back must not wait for its end. */
static void just_changed(struct node *node)
{
    proposal_end(node, ERR_UNAVAILABLE,
                 node->proposal.wishes[0].change.kind == RING_ABORT
                     ? RING_ABORT_TOO_EARLY
                     : "the ring has just been changed: wait until `columbactl topology show` "
                       "reports nothing pending");
}

/* What is refused anyway waits for nobody. */
static void gathering_begin(struct node *node)
{
    if (document_make(node)) {
        node->proposal.state = PROPOSAL_GATHERING;
        uv_timer_start(&node->proposal.timer, answer_due, RING_GATHER_MS, 0);
    }
}

static void gathering_end(struct node *node)
{
    if (node->ring.keeper.newer != 0) {
        just_changed(node);
    } else if (node->mode != NODE_NORMAL) {
        proposal_end(node, ERR_SHUTTING_DOWN, "");
    } else {
        change_ask(node, node->proposal.found.revision);
    }
}

static void register_read(struct node *node)
{
    struct ring_proposal *proposal = &node->proposal;
    if (proposal->status.error != COLUMBA_OK) {
        if (proposal->status.error != ERR_UNAVAILABLE) { /* else it has disturbed nobody */
            proposal->again_ms =
                node_now_ms(node) + random_below(&node->random, KEEPER_READ_AGAIN_MS);
        }
        if (!is_taken_back(node)) {
            quorum_missed(node);
        }
        return;
    }
    node->proposal.must_read = false;
    node->proposal.read_ms = node_now_ms(node);
    bool is_newer = ring_learn(node, proposal->found.value, proposal->may_be_first);
    proposal->may_be_first = false;
    if (proposal->is_read_only) {
        proposal_end(node, COLUMBA_OK, NULL);
    } else if (is_newer || node->ring.keeper.newer != 0) {
        just_changed(node);
    } else if (document_version(proposal->found.value) > node->topology->version) {
        /* What is made of the version here would undo that one. */
        proposal_end(
            node, ERR_UNAVAILABLE,
            "this node cannot use the newer agreed topology (its log says why): use another node");
    } else if (proposal->found.value.size == 0 &&
               node->topology->version != CLUSTER_TOPOLOGY_VERSION) {
        proposal_end(node, ERR_CORRUPT, "the agreed topology is lost");
    } else if (ring_change_goes_along(&proposal->wishes[0].change)) {
        gathering_begin(node);
    } else {
        change_ask(node, proposal->found.revision);
    }
}

static void register_changed(struct node *node)
{
    struct ring_proposal *proposal = &node->proposal;
    if (proposal->is_taken_back && proposal->status.error == ERR_UNAVAILABLE) {
        node->proposal.must_read = node->proposal.may_be_first = true;
        quorum_missed(node);
    } else if (proposal->status.error != COLUMBA_OK || proposal->found.is_unsure) {
        outcome_unknown(node);
    } else if (proposal->found.was_changed) {
        ring_learn(node, proposal->document, true);
        proposal_end(node, COLUMBA_OK, NULL);
    } else {
        ring_learn(node, proposal->found.value, false);
        proposal_end(node, ERR_UNAVAILABLE, "another topology change came first");
    }
}

static void answer_due(uv_timer_t *timer)
{
    struct node *node = timer->data;
    turn_begin(node);
    COLUMBA_ASSERT(node->proposal.is_answered);
    if (node->proposal.state == PROPOSAL_READING) {
        register_read(node);
    } else if (node->proposal.state == PROPOSAL_GATHERING) {
        gathering_end(node);
    } else if (node->proposal.state == PROPOSAL_CHANGING) {
        register_changed(node);
    }
    ring_look(node);
}

/* ---- the beginning ---- */

static bool factors_keep(struct arena *arena, struct ring_change *change)
{
    struct topology_factor_spec *factors =
        arena_allocate_array(arena, change->factor_count + 1u, sizeof(*factors));
    bool are_kept = factors != NULL;
    for (uint32_t i = 0; are_kept && i < change->factor_count; i++) {
        factors[i] = change->factors[i];
        are_kept = arena_copy(arena, change->factors[i].datacenter, &factors[i].datacenter) == 0;
    }
    change->factors = factors;
    return are_kept;
}

static bool others_keep(struct arena *arena, struct ring_change *change)
{
    struct slice *others = arena_allocate_array(arena, change->other_count + 1u, sizeof(*others));
    bool are_kept = others != NULL;
    for (uint32_t i = 0; are_kept && i < change->other_count; i++) {
        are_kept = arena_copy(arena, change->others[i], &others[i]) == 0;
    }
    change->others = others;
    return are_kept;
}

static bool node_keep(struct arena *arena, struct ring_change *change)
{
    const struct topology_node_spec *from = change->node;
    struct topology_node_spec *to = arena_allocate(arena, sizeof(*to));
    if (to == NULL) {
        return false;
    }
    *to = *from;
    change->node = to;
    return arena_copy(arena, from->name, &to->name) == 0 &&
           arena_copy(arena, from->address, &to->address) == 0 &&
           arena_copy(arena, from->datacenter, &to->datacenter) == 0 &&
           arena_copy(arena, from->rack, &to->rack) == 0;
}

/* False: no memory. */
static bool wish_keep(struct node *node, const struct ring_change *change, struct ring_wish *wish)
{
    struct arena *arena = &node->proposal.arena;
    *wish = (struct ring_wish){.change = *change};
    wish->change.seed = random_next(&node->random);
    return arena_copy(arena, change->name, &wish->change.name) == 0 &&
           others_keep(arena, &wish->change) && factors_keep(arena, &wish->change) &&
           (change->node == NULL || node_keep(arena, &wish->change));
}

static void proposal_begin(struct node *node)
{
    const struct message message = {.type = MESSAGE_REGISTER_READ,
                                    .register_read = {.id = register_id}};
    node->proposal.state = PROPOSAL_READING;
    node->proposal.is_taken_back = false;
    core_ask(node, &message);
}

/* With what is being proposed. */
static bool goes_along(const struct ring_proposal *proposal, const struct ring_change *change)
{
    return proposal->state != PROPOSAL_CHANGING && proposal->wish_count < RING_WISHES_MAX &&
           ring_change_goes_along(&proposal->wishes[0].change) && ring_change_goes_along(change);
}

/* Every change begins with reading. What this node reads by itself just now is as good. */
void ring_propose(struct node *node, const struct ring_change *change, struct request *request)
{
    struct ring_proposal *proposal = &node->proposal;
    struct ring_wish wish;
    const bool is_idle = proposal->state == PROPOSAL_IDLE;
    if (ring_is_proposing(proposal) && !goes_along(proposal, change)) {
        refuse(node, request, ERR_UNAVAILABLE, "a topology change is being proposed: try again");
        return;
    }
    if (is_idle) {
        arena_init(&proposal->arena, memory_system(), ARENA_BYTES);
    }
    if (!wish_keep(node, change, &wish)) {
        refuse(node, request, ERR_NO_MEMORY, "");
        if (is_idle) {
            arena_clear(&proposal->arena);
        }
        return;
    }
    if (!is_idle && proposal->is_read_only) {
        refuse(node, proposal->requests[0], ERR_UNAVAILABLE,
               "a topology change has just been requested: try again");
        proposal->wish_count = 0;
    }
    proposal->is_read_only = false;
    proposal->wishes[proposal->wish_count] = wish;
    proposal->requests[proposal->wish_count++] = request;
    if (is_idle) {
        proposal_begin(node);
    }
}

static void reading_begin(struct node *node, struct request *request)
{
    struct ring_proposal *proposal = &node->proposal;
    arena_init(&proposal->arena, memory_system(), ARENA_BYTES);
    proposal->is_read_only = true;
    proposal->wishes[0] = (struct ring_wish){.error = COLUMBA_OK};
    proposal->requests[0] = request;
    proposal->wish_count = 1;
    proposal_begin(node);
}

void ring_confirm(struct node *node, struct request *request)
{
    if (node->proposal.state == PROPOSAL_IDLE) {
        reading_begin(node, request);
    } else { /* what is being read may have been so before it was asked for */
        refuse(node, request, ERR_UNAVAILABLE, "the agreed topology is being read: try again");
    }
}

void ring_proposal_look(struct node *node)
{
    const struct ring_proposal *proposal = &node->proposal;
    bool is_due = proposal->must_read || node_now_ms(node) >= proposal->read_ms + RING_READ_MS;
    is_due = is_due && node_now_ms(node) >= proposal->again_ms;
    if (proposal->state == PROPOSAL_IDLE && is_due && node->mode == NODE_NORMAL) {
        reading_begin(node, NULL);
    }
}

static void own_propose(struct node *node, const struct ring_change *change)
{
    const uint64_t failed_ms = node->proposal.failed_ms;
    if (failed_ms == 0 || node_now_ms(node) >= failed_ms + PAUSE_MS) {
        ring_propose(node, change, NULL);
    }
}

/* Nodes restore at different times, so they have to agree afterwards on when the reuse ended. */
void ring_names_reclaim(struct node *node)
{
    if (node->mode != NODE_NORMAL || !node->clock_watch.is_confirmed) {
        return;
    }
    for (uint16_t i = 0; i < node->topology->keyspace_count; i++) {
        const struct topology_keyspace *keyspace = &node->topology->keyspaces[i];
        if (keyspace_awaits_reclaim(keyspace) && node->proposal.state == PROPOSAL_IDLE) {
            own_propose(node, &(struct ring_change){.kind = RING_KEYSPACE_ALTER,
                                                    .name = keyspace->name,
                                                    .reclaimed_ms = node->turn.unix_ms});
        }
    }
}

void ring_proposal_open(struct node *node)
{
    node->ring.propose = own_propose;
    node->proposal.must_read = node->proposal.may_be_first = true; /* in the process before */
    uv_timer_init(&node->loop, &node->proposal.timer);
    node->proposal.timer.data = node;
}

void ring_proposal_close(struct node *node)
{
    uv_close((uv_handle_t *)&node->proposal.timer, NULL);
}

void ring_proposal_clear(struct node *node)
{
    if (node->proposal.state != PROPOSAL_IDLE) {
        arena_clear(&node->proposal.arena);
    }
}
