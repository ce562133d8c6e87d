#include "node/shell/net/handshake.h"

#include <string.h>

#include "base/assert.h"
#include "node/shell/storage/admission.h"
#include "node/shell/net/negotiation.h"
#include "node/shell/node.h"
#include "ring/keyspaces.h"

static void hello_refuse(struct connection *connection, uint64_t asked_id, enum columba_error error,
                         const char *text)
{
    struct shell_counters *counters = &connection->node->counters;
    if (error == ERR_PROTOCOL_VERSION) {
        counters->frames_wrong_version++;
    } else {
        counters->frames_wrong_cluster++;
    }
    connection_refuse(connection, asked_id, error, text);
}

/* ---- nodes ---- */

static const char *stranger_text(enum handshake_stranger stranger)
{
    switch (stranger) {
    case STRANGER_UNLISTED:
        return "this node is not in the receiver's list of nodes: give all nodes the same list";
    case STRANGER_NAMESAKE:
        return "the receiver has this node's own name: two nodes share a node_name, or one "
               "listens on another's address";
    case STRANGER_ELSEWHERE:
        return "the node connected from an address other than the one in the list of nodes";
    case STRANGER_UNPROVEN:
        return "the node did not present its own certificate: run `columbactl keys node` with its "
               "name from the list of nodes";
    case STRANGER_KINDS:
        break;
    }
    COLUMBA_ASSERT(false);
    return "";
}

/* Whoever can reach the port can greet as a node, as often as he likes. */
static void stranger_tell(struct connection *connection, enum handshake_stranger stranger,
                          const struct id *host)
{
    struct node *node = connection->node;
    struct address from;
    char address[ADDRESS_TEXT_BYTES] = "?";
    char name[ID_TEXT_BYTES];
    uint64_t left_out;
    if (!log_limit_allows(&node->strangers[stranger], node_now_ms(node), &left_out)) {
        return;
    }
    if (stream_address(&connection->stream, &from)) {
        address_format(&from, address);
    }
    id_to_text(host, name);
    log_warning(node->log, "greeting_refused",
                "rejected a handshake from %s as the node with host id %s: %s (%llu more like it "
                "were not logged)",
                address, name, stranger_text(stranger), (unsigned long long)left_out);
}

static void stranger_refuse(struct connection *connection, uint64_t asked_id,
                            enum handshake_stranger stranger, const struct message_hello *hello)
{
    stranger_tell(connection, stranger, &hello->host_id);
    hello_refuse(connection, asked_id, ERR_WRONG_CLUSTER, stranger_text(stranger));
}

static bool comes_from(const struct connection *connection, uint16_t index)
{
    static const char mapped[] = "::ffff:"; /* IPv4, come in on an IPv6 socket */
    struct address from;
    if (!stream_address(&connection->stream, &from)) {
        return false;
    }
    size_t skipped = strncmp(from.host, mapped, sizeof mapped - 1) == 0 ? sizeof mapped - 1 : 0;
    return strcmp(from.host + skipped, connection->node->addresses.entries[index].ip.host) == 0;
}

/* The index of a node that greets us; TOPOLOGY_NODE_NONE: the connection was refused. */
static uint16_t hello_node(struct connection *connection, uint64_t asked_id,
                           const struct message_hello *hello)
{
    const struct node *node = connection->node;
    uint16_t index = topology_node_by_host(node->topology, &hello->host_id);
    if (index == TOPOLOGY_NODE_NONE && hello->topology_version > node->topology->version) {
        connection_refuse(connection, asked_id, ERR_STALE_TOPOLOGY,
                          "this node does not know yet that the other node is joining");
    } else if (index == TOPOLOGY_NODE_NONE) {
        stranger_refuse(connection, asked_id, STRANGER_UNLISTED, hello);
    } else if (index == node->self) {
        stranger_refuse(connection, asked_id, STRANGER_NAMESAKE, hello);
        index = TOPOLOGY_NODE_NONE;
    } else if (connection->stream.channel == NULL && !comes_from(connection, index)) {
        stranger_refuse(connection, asked_id, STRANGER_ELSEWHERE, hello);
        index = TOPOLOGY_NODE_NONE;
    }
    return index;
}

/* ERR_WIPED or ERR_OLDER_COPY is how the other node finds out; it stops. */
static bool hello_directory_check(struct connection *connection, uint64_t asked_id,
                                  const struct message_hello *hello, uint16_t index)
{
    struct node *node = connection->node;
    const struct data_identity told = {.id = hello->directory_id,
                                       .accepts_loss = hello->accepts_loss};
    const char *why;
    enum columba_error error = admission_check(node, index, &told, hello->topology_version, &why);
    if (error == COLUMBA_OK) {
        error = admission_check_progress(node, index, hello->progress,
                                         node->progress.peers[index].heard, &why);
    }
    if (error != COLUMBA_OK) {
        connection_refuse(connection, asked_id, error, why);
    }
    return error == COLUMBA_OK;
}

/* ---- everybody ---- */

static bool hello_cluster_is_right(const struct node *node, const struct message_hello *hello)
{
    bool takes_any = hello->role != ROLE_NODE && hello->cluster_name.size == 0;
    return takes_any || slice_equal(hello->cluster_name, node->topology->cluster_name);
}

/* For `upgrade status`: such a node gets no gossip keys, so its gossip cannot name its release. */
static void old_member_note(const struct connection *connection, const struct message_hello *hello)
{
    struct node *node = connection->node;
    const uint16_t index = topology_node_by_host(node->topology, &hello->host_id);
    if (hello->role == ROLE_NODE && index != TOPOLOGY_NODE_NONE &&
        passport_shows(node, &connection->stream, &hello->host_id)) {
        node->peers[index].is_too_old =
            !upgrade_admits(&node->directory.formats, hello->protocol_max);
    }
}

/* False: refused. */
static bool hello_check(struct connection *connection, uint64_t asked_id,
                        const struct message_hello *hello)
{
    char text[NAME_MAX_BYTES + 128u];
    connection->protocol = (uint8_t)negotiation_answer(connection->node, hello);
    if (connection->protocol == 0) {
        negotiation_explain(connection->node, hello, text, sizeof text);
        negotiation_failure_log(connection->node, hello, text);
        old_member_note(connection, hello);
        hello_refuse(connection, asked_id, ERR_PROTOCOL_VERSION, text);
        return false;
    }
    /* Who is nobody is not even told the cluster's name. */
    const char *flaw =
        passport_flaw(connection->node, &connection->stream, (enum peer_role)hello->role);
    if (flaw != NULL) {
        connection->node->counters.channels_refused++;
        connection_refuse(connection, asked_id, ERR_UNTRUSTED, flaw);
        return false;
    }
    if (!hello_cluster_is_right(connection->node, hello)) {
        snprintf(text, sizeof text, "the contacted node belongs to the cluster %s",
                 (const char *)connection->node->topology->cluster_name.data);
        hello_refuse(connection, asked_id, ERR_WRONG_CLUSTER, text);
        return false;
    }
    return true;
}

static const struct topology_keyspace *keyspace_of(const struct connection *connection)
{
    return topology_keyspace_by_number(connection->node->topology, connection->keyspace);
}

static void addresses_prepare(struct connection *connection)
{
    greeting_addresses_set(connection->node);
    connection->addresses_version = connection->node->addresses.version;
    connection->lacks_time = !connection->node->clock_watch.knows_time;
    connection->node->greeting.owes_time |= connection->lacks_time;
}

static void settle(struct connection *connection, uint64_t asked_id,
                   const struct message_hello *hello, enum connection_state state, uint16_t peer)
{
    struct node *node = connection->node;
    if (!connection_settle(connection, state, peer)) {
        node->counters.connections_refused++;
        connection_refuse(connection, asked_id, ERR_OVERLOADED,
                          "the node has reached its connection limit (limits.connections_max)");
        return;
    }
    if (!connection->is_welcomed) {
        addresses_prepare(connection);
        struct message welcome = greeting_welcome(node, keyspace_of(connection),
                                                  connection->protocol, state == CONNECTION_NODE);
        welcome.welcome.progress = state == CONNECTION_NODE ? node->progress.peers[peer].own : 0;
        if (state == CONNECTION_NODE) {
            welcome.welcome.gossip_keys = gossip_keys_own(node);
        }
        if (state == CONNECTION_NODE && connection->is_resumed) {
            greeting_shorten(node, hello, &welcome.welcome);
        }
        connection_answer(connection, asked_id, &welcome);
    } else if (state == CONNECTION_CLIENT && connection->lacks_time &&
               node->clock_watch.knows_time) {
        handshake_welcome_push(connection); /* the clock was confirmed since the early WELCOME */
    }
}

/* It finds out from what the others have agreed on, and ends. */
static void leaver_tell(struct connection *connection, uint64_t asked_id)
{
    addresses_prepare(connection);
    struct message welcome =
        greeting_welcome(connection->node, keyspace_of(connection), connection->protocol, true);
    connection_answer(connection, asked_id, &welcome);
    stream_finish(&connection->stream);
}

static void settle_node(struct connection *connection, uint64_t asked_id,
                        const struct message_hello *hello)
{
    struct node *node = connection->node;
    if (!passport_shows(node, &connection->stream, &hello->host_id)) {
        stranger_refuse(connection, asked_id, STRANGER_UNPROVEN, hello);
        return;
    }
    if (topology_has_left(node->topology, &hello->host_id)) {
        leaver_tell(connection, asked_id);
        return;
    }
    uint16_t index = hello_node(connection, asked_id, hello);
    if (index == TOPOLOGY_NODE_NONE || !hello_directory_check(connection, asked_id, hello, index)) {
        return;
    }
    const char *flaw = negotiation_accept(node, connection->protocol, connection->protocol_max);
    if (flaw != NULL) {
        connection_refuse(connection, asked_id, ERR_IO, flaw);
        return;
    }
    /* A node that comes anew has lost the old ones, noticed or not. */
    if (connections_of_node(node, index) >= INTAKE_CONNECTIONS_OF_NODE) {
        connections_of_node_trim(node, index);
    }
    ring_heard(node, hello->topology_version);
    settle(connection, asked_id, hello, CONNECTION_NODE, index);
    peer_came_from(node, index, &connection->stream);
    peer_greeted(node, index);
}

static void settle_newcomer(struct connection *connection, uint64_t asked_id,
                            const struct message_hello *hello)
{
    if (id_is_zero(&hello->host_id) ||
        !passport_shows(connection->node, &connection->stream, &hello->host_id)) {
        connection->node->counters.channels_refused++;
        connection_refuse(connection, asked_id, ERR_UNTRUSTED,
                          "a joining node must present an identity in its own name: create one "
                          "with `columbactl keys node`");
        return;
    }
    connection->newcomer = hello->host_id;
    settle(connection, asked_id, hello, CONNECTION_ADMINISTRATOR, NODE_NONE);
}

/* NULL: there is none of that name. */
static const struct topology_keyspace *keyspace_asked(const struct topology *topology,
                                                      const struct message_hello *hello)
{
    return hello->keyspace.size == 0 ? topology->keyspaces
                                     : topology_keyspace_by_name(topology, hello->keyspace);
}

static const char *keyspace_flaw(const struct connection *connection,
                                 const struct message_hello *hello)
{
    const struct slice name =
        hello->keyspace.size > 0 ? hello->keyspace : connection->node->topology->keyspaces->name;
    return passport_keyspace_flaw(connection->node, &connection->stream, name);
}

static void settle_client(struct connection *connection, uint64_t asked_id,
                          const struct message_hello *hello)
{
    const struct topology *topology = connection->node->topology;
    const struct topology_keyspace *keyspace = keyspace_asked(topology, hello);
    const char *flaw = keyspace_flaw(connection, hello);
    if (flaw != NULL) {
        connection->node->counters.channels_refused++;
        connection_refuse(connection, asked_id, ERR_UNTRUSTED, flaw);
        return;
    }
    if (keyspace == NULL) {
        struct topology_problem text;
        keyspaces_name_all(topology, hello->keyspace, &text);
        connection_refuse(connection, asked_id, ERR_UNKNOWN_KEYSPACE, text.text);
        return;
    }
    connection->keyspace = keyspace->number;
    settle(connection, asked_id, hello, CONNECTION_CLIENT, NODE_NONE);
}

void handshake_hello(struct connection *connection, uint64_t asked_id,
                     const struct message_hello *hello)
{
    if (!hello_check(connection, asked_id, hello)) {
        return;
    }
    connection->protocol_max =
        (uint8_t)(hello->protocol_max < PROTOCOL_VERSION_MAX ? hello->protocol_max
                                                             : PROTOCOL_VERSION_MAX);
    if (hello->role == ROLE_NODE) {
        settle_node(connection, asked_id, hello);
    } else if (hello->role == ROLE_NEWCOMER) {
        settle_newcomer(connection, asked_id, hello);
    } else if (hello->role == ROLE_ADMINISTRATOR) {
        settle(connection, asked_id, hello, CONNECTION_ADMINISTRATOR, NODE_NONE);
    } else {
        settle_client(connection, asked_id, hello);
    }
}

void handshake_foretold(struct connection *connection, uint64_t asked_id,
                        const struct message_hello *hello)
{
    struct node *node = connection->node;
    const struct topology_keyspace *keyspace = keyspace_asked(node->topology, hello);
    const uint32_t protocol = negotiation_answer(node, hello);
    if (hello->role == ROLE_CLIENT && protocol != 0 && hello_cluster_is_right(node, hello) &&
        keyspace != NULL && passport_flaw(node, &connection->stream, ROLE_CLIENT) == NULL &&
        keyspace_flaw(connection, hello) == NULL &&
        intake_has_place(&node->intake, INTAKE_CLIENTS)) {
        addresses_prepare(connection);
        struct message welcome = greeting_welcome(node, keyspace, protocol, false);
        connection->is_welcomed =
            stream_send(&connection->stream, &welcome, asked_id) == COLUMBA_OK;
        node->counters.welcomes_early += connection->is_welcomed;
    }
}

void handshake_welcome_push(struct connection *connection)
{
    addresses_prepare(connection);
    const struct message welcome =
        greeting_welcome(connection->node, keyspace_of(connection), connection->protocol, false);
    connection_answer(connection, 0, &welcome);
}

void handshake_time_push(struct node *node)
{
    if (!node->clock_watch.knows_time || !node->greeting.owes_time) {
        return;
    }
    node->greeting.owes_time = false;
    list_for_each_safe(at, &node->connections.all)
    {
        struct connection *connection = container_of(at, struct connection, link);
        if (connection->lacks_time && connection->state == CONNECTION_CLIENT &&
            connection->stream.state == STREAM_OPEN) {
            handshake_welcome_push(connection);
        }
    }
}

/* Of all WELCOMEs that one sweep pushes: about 4 MiB, at 16 tokens a node. */
#define PUSHED_NODES_MAX 20000u

void handshake_addresses_push(struct node *node)
{
    const uint32_t version = node->addresses.version;
    uint32_t pushed = 0;
    bool is_done = true;
    if (node->greeting.pushed_version == version) {
        return;
    }
    list_for_each_safe(at, &node->connections.all)
    {
        struct connection *connection = container_of(at, struct connection, link);
        if (connection->addresses_version == version || connection->stream.state != STREAM_OPEN ||
            connection->state == CONNECTION_NODE || !id_is_zero(&connection->newcomer)) {
            continue;
        }
        if (connection->state == CONNECTION_HANDSHAKE || pushed >= PUSHED_NODES_MAX) {
            is_done = false;
        } else {
            handshake_welcome_push(connection);
            pushed += node->topology->node_count;
        }
    }
    if (is_done) {
        node->greeting.pushed_version = version;
    }
}
