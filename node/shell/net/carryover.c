#include "node/shell/net/carryover.h"

#include <stdlib.h>

#include "base/assert.h"
#include "node/shell/node.h"

#define ROUND_MS 5U
/* Attaching one takes a few system calls. */
#define ATTACHED_PER_ROUND 512U
/* A peer that is frozen must not keep the clients waiting. */
#define PEERS_WAIT_MS 200U
/* A WELCOME counts as one more frame for so many nodes that it lists. */
#define NODES_PER_FRAME 32U

enum detached_kind { DETACHED_CLIENT, DETACHED_FROM_PEER, DETACHED_TO_PEER };

struct detached_connection {
    struct list link;
    enum detached_kind kind;
    struct detached_stream stream;
    struct id host;        /* DETACHED_TO_PEER: the peer */
    struct address target; /* DETACHED_TO_PEER: the address that was called */
    struct access access;  /* this and the rest: DETACHED_CLIENT */
    struct carried_polls polls;
    uint16_t keyspace;
    uint8_t audited;
    uint8_t protocol;
    uint8_t protocol_max;
};

static void detached_destroy(struct detached_connection *detached)
{
    list_remove(&detached->link);
    detached_stream_clear(&detached->stream);
    access_clear(&detached->access);
    free(detached->polls.ids);
    free(detached);
}

/* ---- the node that ends ---- */

/* False: no memory, or another request is in flight, whose outcome only a disconnect leaves open.
 */
static bool polls_collect(struct connection *connection)
{
    struct carried_polls *polls = &connection->carried;
    size_t count = polls->count;
    list_for_each(at, &connection->requests)
    {
        if (container_of(at, struct request, of_connection)->type != MESSAGE_SYNC) {
            return false;
        }
        count++;
    }
    uint64_t *ids = realloc(polls->ids, (count + 1) * sizeof *ids);
    if (ids == NULL) {
        return false;
    }
    polls->ids = ids;
    list_for_each(at, &connection->requests)
    {
        ids[polls->count++] = container_of(at, struct request, of_connection)->asked_id;
    }
    return true;
}

static void connection_detach(struct connection *connection)
{
    struct node *node = connection->node;
    const bool holds_requests = !list_is_empty(&connection->held) ||
                                !list_is_empty(&connection->answered) ||
                                !list_is_empty(&connection->waitlist.entries);
    if (holds_requests || !polls_collect(connection)) {
        return;
    }
    struct detached_connection *detached = malloc(sizeof *detached);
    if (detached == NULL) {
        return;
    }
    *detached = (struct detached_connection){.access = connection->access,
                                             .polls = connection->carried,
                                             .keyspace = connection->keyspace,
                                             .audited = connection->audited,
                                             .protocol = connection->protocol,
                                             .protocol_max = connection->protocol_max};
    if (!stream_detach(&connection->stream, &detached->stream)) {
        free(detached);
        return;
    }
    connection->access = (struct access){0};
    connection->carried = (struct carried_polls){0};
    list_append(node->carryover.detached, &detached->link);
}

static void incoming_detach(struct connection *connection)
{
    const struct message reloads = {.type = MESSAGE_STATUS, .status = {.error = ERR_SHUTTING_DOWN}};
    struct detached_connection *detached = malloc(sizeof *detached);
    if (detached == NULL) {
        return;
    }
    *detached = (struct detached_connection){.kind = DETACHED_FROM_PEER};
    if (stream_send(&connection->stream, &reloads, 0) != COLUMBA_OK ||
        !stream_detach(&connection->stream, &detached->stream)) {
        free(detached);
        return;
    }
    list_append(connection->node->carryover.detached, &detached->link);
}

static void outgoing_detach(struct node *node, uint16_t index)
{
    struct detached_connection *detached = malloc(sizeof *detached);
    if (detached == NULL) {
        return;
    }
    *detached = (struct detached_connection){.kind = DETACHED_TO_PEER,
                                             .host = node->topology->nodes[index].host_id,
                                             .target = node->peers[index].locator.target};
    if (!peer_detach(node, index, &detached->stream)) {
        free(detached);
        return;
    }
    list_append(node->carryover.detached, &detached->link);
}

void carryover_detach(struct node *node)
{
    COLUMBA_ASSERT(node->mode == NODE_DRAINED);
    if (!node->ring.is_due || node->is_stopped || node->carryover.detached == NULL) {
        return;
    }
    stream_threads_stop(&node->streams);
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        outgoing_detach(node, i);
    }
    list_for_each(at, &node->connections.all)
    {
        struct connection *connection = container_of(at, struct connection, link);
        if (!connection_outlives_node(connection)) {
            continue;
        }
        if (connection->state == CONNECTION_NODE) {
            incoming_detach(connection);
        } else {
            connection_detach(connection);
        }
    }
}

/* ---- the node that follows ---- */

static void incoming_attach(struct node *node, struct detached_connection *detached)
{
    struct connection *connection = connection_create(node);
    if (connection == NULL) {
        return;
    }
    if (!stream_attach(&connection->stream, &detached->stream)) {
        stream_close(&connection->stream);
        return;
    }
    connection->is_resumed = true;
    stream_handshake_deadline(&connection->stream,
                              node_now_ms(node) + node->config->handshake_timeout_ms);
    list_append(&node->connections.resumable, &connection->resumable);
}

static void outgoing_attach(struct node *node, struct detached_connection *detached)
{
    const uint16_t index = topology_node_by_host(node->topology, &detached->host);
    if (index != TOPOLOGY_NODE_NONE) {
        peer_attach(node, index, &detached->target, &detached->stream);
    }
}

static void peers_attach(struct node *node, enum detached_kind kind,
                         void (*attach)(struct node *node, struct detached_connection *detached))
{
    if (node->carryover.detached == NULL) {
        return;
    }
    list_for_each_safe(at, node->carryover.detached)
    {
        struct detached_connection *detached = container_of(at, struct detached_connection, link);
        if (detached->kind == kind) {
            attach(node, detached);
            detached_destroy(detached);
        }
    }
}

void carryover_attach_outgoing(struct node *node)
{
    peers_attach(node, DETACHED_TO_PEER, outgoing_attach);
}

/* A client that is turned away here learns why when it connects again. */
static void connection_attach(struct node *node, struct detached_connection *detached)
{
    COLUMBA_ASSERT(detached->kind == DETACHED_CLIENT);
    const struct topology_keyspace *keyspace =
        topology_keyspace_by_number(node->topology, detached->keyspace);
    if (keyspace == NULL) {
        return;
    }
    struct connection *connection = connection_create(node);
    if (connection == NULL) {
        return;
    }
    connection->keyspace = detached->keyspace;
    bool is_accepted = stream_attach(&connection->stream, &detached->stream);
    if (is_accepted) {
        is_accepted = passport_flaw(node, &connection->stream, ROLE_CLIENT) == NULL &&
                      passport_keyspace_flaw(node, &connection->stream, keyspace->name) == NULL;
    }
    if (!is_accepted || !connection_settle(connection, CONNECTION_CLIENT, NODE_NONE)) {
        stream_close(&connection->stream);
        return;
    }
    connection->audited = detached->audited;
    connection->protocol = detached->protocol;
    connection->protocol_max = detached->protocol_max;
    connection->access = detached->access;
    connection->carried = detached->polls;
    detached->access = (struct access){0};
    detached->polls = (struct carried_polls){0};
    list_append(&node->carryover.attached, &connection->paced);
    list_append(&node->connections.resumable, &connection->resumable);
    node->counters.connections_carried++;
}

static void round_attach(struct node *node)
{
    uint32_t count = 0;
    list_for_each_safe(at, node->carryover.detached)
    {
        if (count++ == ATTACHED_PER_ROUND) {
            return;
        }
        struct detached_connection *detached = container_of(at, struct detached_connection, link);
        connection_attach(node, detached);
        detached_destroy(detached);
    }
}

static void round_notify(struct node *node)
{
    const struct message stale = {.type = MESSAGE_STATUS,
                                  .status = {.error = ERR_STALE_TOPOLOGY, .retry_after_ms = 1}};
    struct list *attached = &node->carryover.attached;
    uint32_t frames = 0;
    while (frames < CARRYOVER_FRAMES_PER_ROUND && !list_is_empty(attached)) {
        struct connection *connection = container_of(attached->next, struct connection, paced);
        struct carried_polls *polls = &connection->carried;
        if (!connection->is_welcomed) {
            connection->is_welcomed = true;
            handshake_welcome_push(connection);
            frames += 1 + node->topology->node_count / NODES_PER_FRAME;
        } else if (polls->count > 0) {
            polls->count--;
            connection_answer(connection, polls->ids[polls->count], &stale);
            frames++;
        } else {
            list_remove(&connection->paced);
        }
    }
}

static void timer_fired(uv_timer_t *timer)
{
    struct node *node = timer->data;
    const struct carryover *carryover = &node->carryover;
    turn_begin(node);
    if (node->drain.is_stop ||
        (list_is_empty(carryover->detached) && list_is_empty(&carryover->attached))) {
        uv_timer_stop(timer);
    } else if (node_now_ms(node) >= carryover->attach_by_ms || ready_has_met_peers(node)) {
        round_attach(node);
        round_notify(node);
    }
}

void carryover_open(struct node *node, struct list *detached)
{
    struct carryover *carryover = &node->carryover;
    uv_timer_init(&node->loop, &carryover->timer);
    carryover->timer.data = node;
    carryover->detached = detached;
    list_init(&carryover->attached);
}

void carryover_start(struct node *node)
{
    struct carryover *carryover = &node->carryover;
    peers_attach(node, DETACHED_FROM_PEER, incoming_attach);
    if (carryover->detached != NULL) {
        carryover->attach_by_ms = node_now_ms(node) + PEERS_WAIT_MS;
        uv_timer_start(&carryover->timer, timer_fired, 0, ROUND_MS);
    }
}

void carryover_close(struct node *node)
{
    uv_close((uv_handle_t *)&node->carryover.timer, NULL);
}

void carryover_discard(struct list *detached)
{
    list_for_each_safe(at, detached)
    {
        detached_destroy(container_of(at, struct detached_connection, link));
    }
}
