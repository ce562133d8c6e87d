/*
 * One node of a ring that has more nodes than a byte counts, with the longest names, in all the
 * data centres that there may be. The others do not run.
 */
#include "node/shell/storage/admission.h"
#include "node/shell/os/open_files.h"
#include "ring/document.h"
#include "ring/placement.h"
#include "ring/token.h"
#include "tests/unit/node/shell/held_world.h"

#define CROWD 264u

static const char *name_of(char what, unsigned number)
{
    return printed("%c%063u", what, number);
}

static unsigned number_of(struct slice name)
{
    return (unsigned)atoi(printed("%.63s", name.data + 1));
}

static const char *host_of(unsigned number)
{
    return printed("127.0.%u.%u", 1 + number / 200, 1 + number % 200);
}

static const char *address_of(unsigned number)
{
    return printed("%s:%u", host_of(number), cluster.nodes[0].port);
}

static unsigned centre_of(unsigned number)
{
    return number / (CROWD / DATACENTERS_MAX);
}

/* The one that is the last in the ring's order. */
static struct node *crowd_start(void)
{
    static char yaml[96 * KIB];
    struct config_problem problem;
    struct id last = {{0}};
    unsigned own = 0;
    configure(1, ENGINE_MEMORY, "");
    int used = sprintf(yaml, "nodes:\n");
    for (unsigned i = 0; i < CROWD; i++) {
        const struct id host = id_of_name(ID_HOST, slice_of_text(name_of('n', i)));
        own = id_compare(&host, &last) > 0 ? i : own;
        last = own == i ? host : last;
        used += sprintf(yaml + used, "- {name: %s, address: '%s', datacenter: %s, rack: %s}\n",
                        name_of('n', i), address_of(i), name_of('d', centre_of(i)),
                        name_of('r', i % 32));
    }
    sprintf(yaml + used,
            "cluster_name: %064d\nnode_name: %s\ndata_directory: %s\nlisten: 127.0.0.1:%u\n"
            "engine: memory\nnum_tokens: 1\nkeyspace: {replication_factor: 2}\n",
            1, name_of('n', own), at("node0"), cluster.nodes[0].port);
    config_clear(config_of(0));
    assert_int_equal(config_parse(config_of(0), "crowd", slice_of_text(yaml), &problem),
                     COLUMBA_OK);
    if (open_files_raise() < 4096) {
        skip();
    }
    held.is_still = true;
    return start(0);
}

/* From the address of the node with that index. */
static struct message greet(struct shell_client *caller, enum peer_role role, uint16_t index)
{
    const struct node *node = held.nodes[0];
    struct message hello = shell_hello(role, 1);
    union address_socket from, to;
    hello.hello.cluster_name = node->topology->cluster_name;
    hello.hello.host_id = node->topology->nodes[index].host_id;
    address_to_socket(node_address(node, index), &from);
    address_to_socket(&node->config->listen_address, &to);
    shell_client_adopt(caller, shell_socket_bound(ntohl(from.ipv4.sin_addr.s_addr), 0));
    assert_int_equal(connect(caller->socket, &to.any, sizeof to.ipv4), 0);
    return shell_client_ask(caller, &hello);
}

/* In the ring's order. */
static void assert_all_are_told(const char *words, const char *list, unsigned count)
{
    const json_t *told = member_at(command(words), list);
    assert_int_equal(json_array_size(told), count);
    for (unsigned i = 0; i < count; i++) {
        const unsigned number = number_of(held.nodes[0]->topology->nodes[i].name);
        assert_like(shown_at(json_array_get(told, i), ""),
                    printed("{address:%s,*name:%s,*", address_of(number), name_of('n', number)));
    }
}

static void every_node_of_a_crowd_is_told_with_what_is_its_own(void **state)
{
    (void)state;
    const struct node *node = crowd_start();
    const struct topology *topology = node->topology;
    const unsigned own = number_of(slice_of_text(node->config->node_name));
    const struct message_welcome welcome = greet(&client, ROLE_CLIENT, 0).welcome;
    assert_true(node->self == CROWD - 1 && welcome.node_count == CROWD &&
                welcome.factor_count == DATACENTERS_MAX);
    for (unsigned i = 0; i < CROWD; i++) {
        const struct message_node *one = &welcome.nodes[i];
        const unsigned number = number_of(topology->nodes[i].name);
        assert_true(slice_equal(one->address, slice_of_text(host_of(number))));
        assert_true(number_of(one->datacenter) == centre_of(number) &&
                    number_of(one->rack) == number % 32);
    }
    command("status");
    for (unsigned i = 0; i < CROWD; i++) {
        assert_like(shown_at(report, printed("nodes/%u", i)),
                    printed("{address:%s,*datacenter:%s,*is_self:%s,*name:%s,*rack:%s,*state:%s,*",
                            address_of(i), name_of('d', centre_of(i)), i == own ? "true" : "false",
                            name_of('n', i), name_of('r', i % 32), i == own ? "up" : "unknown"));
    }
    assert_all_are_told("netstats", "peers", CROWD - 1);
    assert_all_are_told("topology", "nodes", CROWD);
    assert_int_equal(json_object_size(member_at(report, "replication")), DATACENTERS_MAX);
    assert_like(shown_at(report, "waits_for"), "n* cannot be reached*");
    assert_int_equal(json_array_size(member_at(command("ring"), "ranges/263/replicas")),
                     REPLICAS_MAX);
    assert_int_equal(
        json_array_size(member_at(command(printed("getendpoints user %0512d", 1)), "replicas")),
        REPLICAS_MAX);
    assert_int_equal(strlen(shown_at(report, "name")), NAME_MAX_BYTES);
    assert_like(shown_at(command("describecluster"), "datacenters/7"),
                "{factor:2,name:d*7,nodes:33,racks:(*31)}");
    assert_int_equal(json_object_size(member_at(report, "keyspace/replication")), DATACENTERS_MAX);
    assert_int_equal(number_at(report, "down"), CROWD - 1);
    assert_like(shown_at(command("gossipinfo"), "nodes/0/values"),
                printed("{address:%s,datacenter:%s,*name:%s,rack:%s,*", address_of(own),
                        name_of('d', centre_of(own)), name_of('n', own), name_of('r', own % 32)));
    assert_int_equal(json_array_size(member_at(node->directory.record, "nodes")), CROWD);
    const struct id document = DOCUMENT_REGISTER;
    assert_ptr_equal(
        ring_document_replicas(topology),
        placement_replicas(topology, token_of_partition(PARTITION_REGISTER, &document)));
}

static uint16_t named;

static void node_hear(const struct event *event)
{
    if (event->type == EVENT_PEER) {
        named = event->peer.node;
    } else if (event->type == EVENT_REQUEST && event->request.connection != CONNECTION_OWN) {
        named = event->request.node;
    }
}

static void a_node_far_back_in_a_crowd_is_taken_for_no_other(void **state)
{
    (void)state;
    struct shell_client callers[INTAKE_CONNECTIONS_OF_NODE + 1];
    struct node *node = crowd_start();
    const uint16_t far = CROWD - 2;
    const char *name = (const char *)node->topology->nodes[far].name.data;
    held.stepped = node_hear;
    greet(&client, ROLE_NODE, far % 256);
    for (unsigned i = 0; i < LENGTH_OF(callers); i++) {
        assert_int_equal(greet(&callers[i], ROLE_NODE, far).type, MESSAGE_WELCOME);
        assert_int_equal(connections_of_node(node, far),
                         i < INTAKE_CONNECTIONS_OF_NODE ? i + 1 : i);
    }
    assert_false(shell_client_receive(&callers[0], &(struct message){0}, NULL));
    assert_int_equal(connections_of_node(node, far % 256), 1);
    shell_client_ask(&callers[1],
                     &(struct message){MESSAGE_COMPARE, .compare.topology_version = 1});
    assert_int_equal(named, far);
    peer_alive_set(node, far - 1, true);
    assert_int_equal(named, far - 1);
    for (unsigned i = 0; i < LENGTH_OF(callers); i++) {
        shell_client_close(&callers[i]);
    }
    client_leave();
    greet(&client, ROLE_ADMINISTRATOR, 0);
    assert_string_equal(shown_at(command("directories"), "directories/1/name"), name);
    command(printed("forgetdirectory %s", name));
    assert_int_equal(logged(printed("the data directory of %s: *", name)), 1);
    assert_string_not_equal(shown_at(command("directories"), "directories/0/name"), name);
    client_leave();
    const struct message stranger = shell_hello(ROLE_CLIENT, 0);
    shell_client_open(&client, cluster.nodes[0].port);
    const struct slice why = shell_client_ask(&client, &stranger).status.text;
    assert_non_null(memmem(why.data, why.size, node->config->cluster_name, 64));
    admission_refused(node, far);
    assert_int_equal(
        logged(printed("wiped: %s rejects this node: *on each node that rejects it", name)), 1);
}

int test_shell_node_crowd(void);
int test_shell_node_crowd(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_node_of_a_crowd_is_told_with_what_is_its_own),
        TEST(a_node_far_back_in_a_crowd_is_taken_for_no_other),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
