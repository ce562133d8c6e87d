#include "client/core/internal.h"

/* How good a connection is for a request; higher is better, 0 is none. */
enum fitness { FIT_NONE, FIT_SILENT, FIT_AGAIN, FIT_WELL };

static struct connection *ready_connection(const struct client *client, struct client_node *node,
                                           uint32_t turn)
{
    for (uint32_t i = 0; i < client->config.connections_per_node; i++) {
        uint32_t place = (turn + i) % client->config.connections_per_node;
        if (node->connections[place].state == CONNECTION_READY &&
            node->connections[place].retire_by_ms == 0) {
            return &node->connections[place];
        }
    }
    return NULL;
}

static void node_want(struct client *client, struct client_node *node)
{
    if (node->is_alias) {
        return;
    }
    for (uint32_t i = 0; i < client->config.connections_per_node; i++) {
        connection_want(client, &node->connections[i]);
    }
}

static enum fitness node_fitness(const struct client *client, const struct client_request *request,
                                 struct client_node *node, struct connection **out_connection)
{
    struct connection *connection = ready_connection(client, node, request->slot);
    if (connection == NULL || node->is_alias) {
        return FIT_NONE;
    }
    *out_connection = connection;
    const bool reloads = !request->waits && node->reloads_until_ms > client->now_ms;
    if (connection->silent || reloads || node->avoid_until_ms > client->now_ms) {
        return FIT_SILENT;
    }
    return request->last_node == node->index ? FIT_AGAIN : FIT_WELL;
}

struct choice {
    struct connection *connection;
    enum fitness fitness;
};

/* True: it cannot get better. */
static bool choice_offer(struct choice *choice, struct client *client,
                         const struct client_request *request, struct client_node *node)
{
    struct connection *connection = NULL;
    enum fitness fitness = node_fitness(client, request, node, &connection);
    if (fitness > choice->fitness) {
        *choice = (struct choice){connection, fitness};
    }
    return choice->fitness == FIT_WELL;
}

static bool is_busy(const struct client_node *node, const struct client_node *other)
{
    return node->requests > NODE_BUSY_FACTOR * other->requests + NODE_BUSY_REQUESTS;
}

/* Of the client's own data centre, or of the others. */
static bool is_there(const struct client *client, const struct client_node *node, bool at_home)
{
    const struct topology *topology = client->topology;
    if (topology == NULL || client->home == TOPOLOGY_DATACENTER_NONE ||
        node->topology_index == TOPOLOGY_NODE_NONE) {
        return at_home;
    }
    return (topology->nodes[node->topology_index].datacenter == client->home) == at_home;
}

static bool is_slow(const struct client *client, const struct connection *connection)
{
    return connection->is_stalled ||
           latency_is_slow(&client->latency, &connection->node->latency, client->now_ms);
}

/* NULL: it has no entry, or is in the other kind of data centre. */
static struct client_node *replica_at(const struct client *client,
                                      const struct replica_set *replicas, unsigned position,
                                      bool at_home)
{
    const uint32_t index = client->node_of_topology[replicas->node[position]];
    if (index >= client->node_count || !is_there(client, client->nodes[index], at_home)) {
        return NULL;
    }
    return client->nodes[index];
}

/* Starts from `best`, which may be NULL, and prefers each fit replica that is much less busy. */
static struct connection *least_busy(const struct client *client,
                                     const struct client_request *request,
                                     const struct replica_set *replicas, bool at_home,
                                     struct connection *best, const struct client_node *except)
{
    for (unsigned i = 0; i < replicas->settled; i++) {
        struct client_node *node = replica_at(client, replicas, i, at_home);
        struct connection *connection = NULL;
        if (node != NULL && node != except && (best == NULL || is_busy(best->node, node)) &&
            node_fitness(client, request, node, &connection) == FIT_WELL &&
            !is_slow(client, connection)) {
            best = connection;
        }
    }
    return best;
}

static const struct replica_set *replicas_of(const struct client *client,
                                             const struct client_request *request)
{
    struct id partition = request->partition;
    id_keyspace_set(&partition, client->keyspace);
    uint64_t token = token_of_partition(request->partition_kind, &partition);
    return placement_replicas(client->topology, token);
}

struct connection *routing_pick_other(struct client *client, const struct client_request *request,
                                      const struct client_node *slow)
{
    const struct replica_set *replicas = replicas_of(client, request);
    struct connection *best = least_busy(client, request, replicas, true, NULL, slow);
    for (unsigned i = 0; best == NULL && i < replicas->settled; i++) {
        struct client_node *node = replica_at(client, replicas, i, true);
        if (node != NULL && !node_is_ready(client, node) && node->connections[0].failures == 0) {
            node_want(client, node);
            break;
        }
    }
    return best;
}

static void choose_faster(struct choice *choice, struct client *client,
                          const struct client_request *request)
{
    if (!is_slow(client, choice->connection)) {
        return;
    }
    struct connection *other = routing_pick_other(client, request, choice->connection->node);
    if (other != NULL) {
        choice->connection = other;
    }
}

/* A long poll takes the first replica that does not repel it, so that it stays there from page to
 * page. If all do, it avoids one that is slow now, as other requests would. */
static void choose_steadier(struct choice *choice, struct client *client,
                            const struct client_request *request,
                            const struct replica_set *replicas)
{
    for (unsigned i = 0;
         i < replicas->settled && node_repels_polls(client, choice->connection->node); i++) {
        struct client_node *node = replica_at(client, replicas, i, true);
        struct connection *other = NULL;
        if (node == NULL) {
            continue;
        }
        node_want(client, node);
        if (node_fitness(client, request, node, &other) == FIT_WELL &&
            (!node_repels_polls(client, node) ||
             (is_slow(client, choice->connection) && !is_slow(client, other)))) {
            choice->connection = other;
        }
    }
}

/* Replicas in ring order. The first one that is not connected is wanted: it would be better. */
static void choose_replica(struct choice *choice, struct client *client,
                           const struct client_request *request, bool at_home)
{
    const struct replica_set *replicas = replicas_of(client, request);
    bool wanted = false;
    for (unsigned i = 0; i < replicas->count; i++) {
        struct client_node *node = replica_at(client, replicas, i, at_home);
        if (node == NULL) {
            continue;
        }
        if (choice_offer(choice, client, request, node)) {
            if (request->waits) {
                choose_steadier(choice, client, request, replicas);
            } else {
                choice->connection =
                    least_busy(client, request, replicas, at_home, choice->connection, NULL);
                choose_faster(choice, client, request);
            }
            return;
        }
        if (!wanted && !node_is_ready(client, node)) {
            node_want(client, node);
            wanted = node->connections[0].failures == 0; /* else the next one, too */
        }
    }
}

static void choose_any(struct choice *choice, struct client *client,
                       const struct client_request *request, bool at_home)
{
    for (uint32_t i = 0; i < client->node_count; i++) {
        uint32_t index = (client->next_other + i) % client->node_count;
        if (is_there(client, client->nodes[index], at_home) &&
            choice_offer(choice, client, request, client->nodes[index])) {
            client->next_other = index + 1;
            return;
        }
    }
}

/* Nothing is connected: whoever answers first. Before any node was reached the contacts are asked
 * in their order instead (connections_bootstrap). */
static void want_any(struct client *client)
{
    if (client->topology == NULL) {
        connections_bootstrap(client);
        return;
    }
    for (uint32_t i = 0; i < client->node_count && i < WANTED_AT_ONCE_MAX; i++) {
        node_want(client, client->nodes[(client->next_other + i) % client->node_count]);
    }
    client->next_other = (client->next_other + WANTED_AT_ONCE_MAX) % client->node_count;
}

/* Only a replica can serve a long poll, and the devices of a lost node must not all call every
 * other node. False: each replica has failed. */
static bool want_poll_replicas(struct client *client, const struct client_request *request)
{
    if (!request->waits || !request->has_partition || client->topology == NULL) {
        return false;
    }
    const struct replica_set *replicas = replicas_of(client, request);
    bool is_any_left = false;
    for (unsigned i = 0; i < replicas->count; i++) {
        const uint32_t index = client->node_of_topology[replicas->node[i]];
        if (index < client->node_count) {
            node_want(client, client->nodes[index]);
            is_any_left = is_any_left || client->nodes[index]->connections[0].failures == 0;
        }
    }
    return is_any_left;
}

bool routing_awaits_replica(struct client *client, const struct client_request *request)
{
    if (!want_poll_replicas(client, request)) {
        return false;
    }
    const struct replica_set *replicas = replicas_of(client, request);
    bool is_awaited = false;
    for (unsigned i = 0; i < replicas->count; i++) {
        const uint32_t index = client->node_of_topology[replicas->node[i]];
        if (index < client->node_count) {
            struct connection *connection = &client->nodes[index]->connections[0];
            connection_doubt(client, connection, PARTITION_QUIET_MS);
            /* The end of an open connection counts as its first failure. */
            is_awaited |= connection->state != CONNECTION_READY && connection->failures < 2;
        }
    }
    return is_awaited;
}

static void choose(struct choice *choice, struct client *client,
                   const struct client_request *request, bool at_home)
{
    if (request->has_partition && client->topology != NULL) {
        choose_replica(choice, client, request, at_home);
    }
    if (choice->fitness < FIT_AGAIN || (choice->fitness < FIT_WELL && client->ready_count > 1)) {
        choose_any(choice, client, request, at_home);
    }
}

struct connection *routing_pick(struct client *client, const struct client_request *request)
{
    if (request->node < client->node_count) {
        struct client_node *node = client->nodes[request->node];
        struct connection *connection = ready_connection(client, node, request->slot);
        if (connection == NULL) {
            node->is_alias = false;
            node_want(client, node);
        }
        return connection;
    }
    struct choice choice = {0};
    if (client->ready_count > 0) {
        choose(&choice, client, request, true);
        if (choice.fitness < FIT_WELL && client->home != TOPOLOGY_DATACENTER_NONE) {
            choose(&choice, client, request, false);
        }
    }
    if (choice.connection == NULL && !want_poll_replicas(client, request)) {
        want_any(client);
    }
    return choice.connection;
}

bool routing_has_other(const struct client *client, const struct client_node *node)
{
    for (uint32_t i = 0; i < client->node_count; i++) {
        struct client_node *other = client->nodes[i];
        const struct connection *connection = ready_connection(client, other, 0);
        if (other != node && !other->is_alias && is_there(client, other, true) &&
            connection != NULL && !connection->silent) {
            return true;
        }
    }
    return false;
}

bool routing_want_more(struct client *client)
{
    uint32_t wanted = 0;
    for (uint32_t i = 0; i < client->node_count && wanted < WANTED_AT_ONCE_MAX; i++) {
        struct client_node *node = client->nodes[(client->next_other + i) % client->node_count];
        if (!node->is_alias && !node_is_ready(client, node) && node->connections[0].failures == 0) {
            node_want(client, node);
            wanted++;
        }
    }
    return wanted > 0;
}

const char *client_replica_address(const struct client *client,
                                   const struct client_request *request)
{
    const struct client_node *served = connection_of(client, request->connection)->node;
    const struct client_node *chosen = served;
    const struct replica_set *replicas = replicas_of(client, request);
    for (unsigned i = 0; i < replicas->count; i++) {
        const uint32_t index = client->node_of_topology[replicas->node[i]];
        if (index == served->index) {
            return served->text;
        }
        if (index >= client->node_count || index == request->last_node) {
            continue;
        }
        const struct client_node *node = client->nodes[index];
        if (node->connections[0].failures == 0 &&
            (chosen == served || !is_there(client, chosen, true))) {
            chosen = node;
        }
    }
    return chosen->text;
}
