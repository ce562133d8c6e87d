/* Changes of the ring that an administrator orders, from the order to their end or refusal. */
#include <sys/stat.h>

#include "node/shell/storage/ring_history.h"
#include "ring/placement.h"
#include "tests/unit/node/shell/stepped_cluster.h"

#define NO_QUORUM "the agreed topology cannot be read now"
#define AS_DONE                                                                                    \
    {                                                                                              \
        .is_there = true, .version = 9, .refuses = 9, .settled = 9                                 \
    }

static void await_down(unsigned index, unsigned gone)
{
    await(index, "status",
          text_of("{'nodes': ['among', {'name': 'node%u', 'state': 'down'}]}", gone));
}

/* As ring_awaits, had the nodes that are not there been away for so long. */
static bool awaits_after(unsigned index, uint64_t away_ms, const struct member_view *views,
                         char out_text[NODE_FILE_TEXT_BYTES])
{
    struct node *node = stepped.nodes[index].node;
    const struct keeper before = node->ring.keeper;
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        node->ring.keeper.away_ms[i] = views[i].is_there ? 0 : node_now_ms(node) - away_ms;
    }
    const bool awaits = ring_awaits(node, views, out_text, NODE_FILE_TEXT_BYTES);
    node->ring.keeper = before;
    return awaits;
}

/* What node0 says that the ring waits for, were one node like that and all others done. */
static void waits_for(const char *name, struct member_view view, const char *expected)
{
    const struct node *node = stepped.nodes[0].node;
    struct member_view views[NODES_MAX];
    char text[NODE_FILE_TEXT_BYTES] = "";
    for (uint16_t i = 0; i < node->topology->node_count; i++) {
        views[i] = (struct member_view)AS_DONE;
    }
    views[topology_node_by_name(node->topology, slice_of_text(name))] = view;
    assert_true(awaits_after(0, KEEPER_GONE_MS, views, text));
    if (strncmp(text, name, strlen(name)) != 0 || strstr(text, expected) == NULL) {
        fail_msg("expected \"%s\", got \"%s\"", expected, text);
    }
}

static const struct member_view away = {.is_there = false};
static const struct member_view unsettled = {.is_there = true, .version = 9, .refuses = 9};

static void a_node_leaves_step_by_step_and_for_good(void **state)
{
    (void)state;
    struct shell_client client;
    struct message answer;
    stepped_cluster(4, 3, "");
    waits_for("node1", away,
              "cannot be reached: start it again. If it is permanently lost, replace");
    stepped_order(&client, 3, "decommission");
    await(3, "topology", "{'version': 1, 'waits_for': 'node3 is about to propose a change'}");
    stepped_answer_is(&client, "{'version': 2, 'document': '+'}");
    expect(3, "topology",
           "{'waits_for': 'node3 is waiting for its turn to reload with version 2'}");
    const uint64_t begun_ms = stepped_now_ms();

    await_version(0, 2);
    waits_for("node1", (struct member_view){.is_there = true}, "has not applied version 2 yet");
    waits_for("node1", (struct member_view){.is_there = true, .version = 2},
              "still accepts requests for older");
    waits_for("node1", unsettled, "has not finished streaming");
    waits_for("node1", away, "`columbactl topology abort`, then replace it with a new node");
    expect(0, "topology",
           "{'changing': true, 'becomes': null,"
           " 'nodes': ['among', {'name': 'node3', 'state': 'leaving'},"
           " {'name': 'node0', 'state': 'normal', 'there': true, 'version': 2}]}");
    expect(0, "status", "{'nodes': [{'leaving': false}, {}, {}, {'leaving': true}]}");
    expect(0, "move node1 5", "UNAVAILABLE: ~is leaving: one change at a time");

    await_version(0, 3);
    waits_for("node1", unsettled, "is cleaning up ranges that it no longer owns");
    waits_for("node3", unsettled, "has handed over its data and is finishing its requests");
    waits_for("node3", away, "After a minute the other nodes continue without it");
    expect(0, "topology", "{'changing': true, 'becomes': null}");
    expect(0, "move node1 5", "UNAVAILABLE: ~one change at a time");

    await_rest(0, 4);
    assert_in_range(stepped_now_ms() - begun_ms, 0, KEEPER_GONE_MS); /* nobody was waited for */
    expect(0, "topology", "{'left': ['node3'], 'nodes': [{}, {}, {}]}");
    expect(0, "topology history",
           "{'history': [{'version': 2, 'unix_ms': '+', 'text': '~leaves'},"
           " {'version': 3, 'text': '~has handed over'}, {'version': 4, 'text': '~has left'}]}");
    STEPPED_UNTIL(stepped.nodes[3].node == NULL)
    assert_int_equal(logged(3, "this node has left the cluster (version 4) and is shutting down"),
                     1);
    assert_int_equal(stepped_start(3), ERR_CONFIGURATION);
    assert_non_null(strstr(stepped.nodes[3].problem, "node node3 has left the cluster"));
    assert_int_equal(logged(0, "cannot be written"), 0);

    const struct message hello = shell_hello(ROLE_NODE, 3);
    const unsigned refused = logged(0, "greeting_refused");
    shell_client_open(&client, stepped.nodes[0].port);
    answer = shell_client_ask(&client, &hello);
    assert_true(answer.type == MESSAGE_WELCOME && answer.welcome.document.size > 0);
    const uint64_t told_ms = stepped_now_ms();
    assert_false(shell_client_receive(&client, &answer, NULL));
    assert_int_equal(stepped_now_ms(), told_ms);
    assert_int_equal(logged(0, "greeting_refused"), refused); /* it is no stranger */
    shell_client_close(&client);
}

static void a_node_that_was_taken_out_hears_of_it_and_ends(void **state)
{
    (void)state;
    stepped_cluster(4, 3, "");
    expect(0, "removenode node0", "INVALID: the node is alive");
    expect(0, "removenode node9", "INVALID: node \"node9\" is not part");
    stepped_kill(3);
    expect(0, "removenode node3", "UNAVAILABLE: it is not known yet whether the node is down");
    await_down(0, 3);
    expect(0, "decommission node3", "UNAVAILABLE: the ring cannot be changed now: node3 cannot be");
    expect(0, "removenode node3 --accept-data-loss --dry-run", "{'moves': [{}, '...']}");
    stepped_pass(KEEPER_GONE_MS);
    const uint64_t begun_ms = stepped_now_ms();
    expect(0, "removenode node3", "{'version': 2}");
    await_version(0, 3);
    const struct node *node = stepped.nodes[0].node;
    struct member_view views[] = {AS_DONE, AS_DONE, AS_DONE, AS_DONE};
    views[topology_node_by_name(node->topology, slice_of_text("node3"))] = away;
    assert_false(ring_awaits(node, views, stepped.nodes[0].problem, CONFIG_PROBLEM_BYTES));
    await(0, "topology", "{'left': ['node3'], 'changing': false, 'waits_for': null}");
    assert_in_range(stepped_now_ms() - begun_ms, 0, KEEPER_GONE_MS); /* it is not waited for anew */

    assert_int_equal(stepped_start(3), COLUMBA_OK);
    STEPPED_UNTIL(stepped.nodes[3].node == NULL)
    assert_true(logged(3, "this node is no longer in its ring") > 0);
    assert_int_equal(logged(3, "this node has left the cluster"), 1);
}

static void a_node_that_has_just_started_takes_nobody_for_gone(void **state)
{
    (void)state;
    stepped_cluster(3, 2, "");
    stepped_kill(0);
    stepped_kill(1);
    stepped_kill(2);
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    expect(0, "removenode node2 --dry-run",
           "UNAVAILABLE: it is not known yet whether the node is down");
    expect(0, "describecluster", "{'live': 1, 'versions': {'" COLUMBA_VERSION "': ['node0']}}");
    expect(0, "status", "{'nodes': [{}, {'state': 'unknown', 'version': null}, {}]}");
    stepped_pass(KEEPER_GONE_MS);
    expect(0, "removenode node2 --dry-run", "UNAVAILABLE: the ring cannot be changed now: node1");
}

static void factors_and_levels_are_altered(void **state)
{
    (void)state;
    stepped_cluster(3, 2, "");
    expect(0, "alter replication dc1=03", "{'version': 2}");
    await_version(0, 2);
    expect(0, "topology", "{'replication': {'dc1': 2}, 'becomes': {'dc1': 3}}");
    expect(0, "describecluster", "{'datacenters': [{'factor': 2}]}");
    expect(0, "keyspace create other", "UNAVAILABLE: ~one change at a time");
    for (unsigned i = 0; i < 3; i++) { /* a refusal does not keep its end from being proposed */
        await_version(i, 2);
        await(i, "topology abort 2 node9", "INVALID: ");
    }
    await(0, "topology", "{'version': 3, 'waits_for': '~is cleaning up'}");
    expect(0, "keyspace create other --dry-run", "{}"); /* no range would move */
    await_rest(0, 3);
    expect(0, "topology", "{'replication': {'dc1': 3}, 'becomes': null}");
    expect(1, "alter consistency read=ONE,write=ALL", "{'version': 4}");
    await(2, "keyspace describe chat", "{'read_consistency': 'ONE', 'write_consistency': 'ALL'}");
    await_rest(0, 4);
    await(0, "topology agreed", "{'version': 4}");
}

static struct message welcome_in(struct shell_client *client, const char *keyspace)
{
    struct message hello = shell_hello(ROLE_CLIENT, 0);
    hello.hello.keyspace = slice_of_text(keyspace);
    shell_client_open(client, stepped.nodes[0].port);
    return shell_client_ask(client, &hello);
}

static void a_keyspace_comes_changes_and_goes(void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(3, 3, "");
    expect(0, "keyspace create other retention 90d consistency write=ALL replication dc1=2",
           "{'version': 2}");
    await_rest(0, 2);
    expect(0, "keyspace list",
           "{'keyspaces': [{'name': 'chat', 'replication': {'dc1': 3}}, {'name': 'other',"
           " 'number': 1, 'default': false, 'retention_s': 7776000, 'write_consistency': 'ALL',"
           " 'replication': {'dc1': 2}}]}");
    expect(0, "ring other", "{'keyspace': 'other', 'ranges': [{'replicas': ['+', '+']}, '...']}");
    expect(0, "ring", "{'keyspace': 'chat'}");
    expect(0, "getendpoints conversation x other",
           "{'kind': 'conversation', 'replicas': [{}, {}]}");
    struct message answer = welcome_in(&client, "other");
    assert_int_equal(answer.welcome.keyspace_number, 1);
    assert_int_equal(answer.welcome.factors[0].factor, 2);
    shell_client_close(&client);

    /* What moves no range does not wait for a node that is away. */
    stepped_stop(2);
    expect(0, "keyspace alter other replication dc1=3", "UNAVAILABLE: the ring cannot be changed");
    expect(0, "keyspace create third replication dc1=2 --dry-run", "{'moves': []}");
    expect(0, "keyspace alter other retention 3650d --dry-run", "{'moves': []}");
    expect(0, "keyspace alter other retention 0", "{'version': 3}");
    await(0, "keyspace describe other", "{'retention_s': 0, 'write_consistency': 'ALL'}");
    await(0, "keyspace drop other", "{'version': 4}");
    await(0, "keyspace list", "{'keyspaces': [{'name': 'chat'}]}");
    answer = welcome_in(&client, "other");
    assert_true(answer_fits(&answer, "UNKNOWN_KEYSPACE: there is no keyspace ~chat"));
    shell_client_close(&client);
}

static void what_is_asked_for_within_a_second_begins_together(void **state)
{
    (void)state;
    struct shell_client moves, leaves, cannot, reads;
    stepped_cluster(4, 2, "");
    stepped_order(&moves, 0, "move node1 6");
    stepped_pass(RING_GATHER_MS / 2);
    stepped_order(&leaves, 0, "decommission node2");
    stepped_order(&cannot, 0, "move node2 5");
    stepped_order(&reads, 0, "topology agreed");
    expect(0, "alter consistency read=ONE", "UNAVAILABLE: ~is being proposed");
    stepped_answer_is(&reads, "UNAVAILABLE: ~is being read");
    stepped_answer_is(&cannot, "UNAVAILABLE: ~one change at a time");
    stepped_answer_is(&moves, "{'version': 2}");
    stepped_answer_is(&leaves, "{'version': 2}");
    expect(0, "topology abort 2", "UNAVAILABLE: ~this node does not work by that yet");
    expect(0, "keyspace create other", "UNAVAILABLE: ");

    /* One's part is taken back, and the other one goes on. */
    await_version(0, 2);
    stepped.nodes[2].is_frozen = true;
    expect(0, "topology",
           "{'nodes': ['among', {'name': 'node1', 'state': 'moving'},"
           " {'name': 'node2', 'state': 'leaving'}]}");
    expect(0, "topology abort 2 ", "INVALID: usage: topology");
    expect(0, "topology abort 2 node2 node3 --dry-run", "INVALID: ~\"node3\" is not joining");
    expect(0, "topology abort 2 node2 --dry-run",
           "{'moves': [{'node': 'node1'}, '...'], 'seconds': 8}");
    expect(0, "topology abort 2 --dry-run", "{'moves': [], 'seconds': 3}");
    expect(0, "topology abort 2 node2", "{'version': 3}");
    stepped.nodes[2].is_frozen = false;
    await_version(0, 3);
    expect(0, "topology",
           "{'nodes': ['among', {'name': 'node1', 'state': 'moving'},"
           " {'name': 'node2', 'state': 'normal'}]}");
    await_rest(0, 5);
    expect(0, "status", "{'nodes': [{'tokens': 4}, {'tokens': 6}, {'tokens': 4}, {}]}");

    /* A late copy does not abort the next change, and a version cannot be left out. */
    expect(0, "topology", "{'confirmed': false, 'changing': false, 'newest': 5}");
    await(0, "topology agreed", "{'confirmed': true}");
    await(0, "move node1 4", "{'version': 6}");
    expect(0, "topology", "{'changing': true, 'newest': 6}");
    await_version(0, 6);
    stepped.nodes[2].is_frozen = true;
    expect(0, "topology abort 2", "INVALID: the ring has changed again");
    expect(0, "topology abort", "INVALID: usage: topology");
    expect(0, "topology abort 6", "{'version': 7}");
    stepped.nodes[2].is_frozen = false;
}

static void one_that_goes_on_leaving_is_shown_so(void **state)
{
    (void)state;
    stepped_cluster(4, 2, "");
    struct shell_client client;
    stepped_order(&client, 0, "decommission node2 node3");
    expect(0, "getendpoints user somebody-else-meanwhile", "{}");
    stepped_answer_is(&client, "{'version': 2}");
    await_version(0, 2);
    waits_for("node2", unsettled, "has not finished streaming");
    stepped.nodes[2].is_frozen = true;
    expect(0, "topology abort 2 node2", "{'version': 3}");
    stepped.nodes[2].is_frozen = false;
    await_version(0, 3);
    expect(0, "topology",
           "{'nodes': ['among', {'name': 'node3', 'state': 'leaving'},"
           " {'name': 'node2', 'state': 'normal'}]}");
    waits_for("node3", unsettled, "is cleaning up ranges");
}

static void one_that_goes_on_joining_is_shown_so_and_not_waited_for_as_one_that_parts(void **state)
{
    (void)state;
    struct shell_client client;
    struct member_view views[] = {AS_DONE, AS_DONE, AS_DONE};
    char text[NODE_FILE_TEXT_BYTES];
    stepped_cluster(1, 1, "");
    stepped_order(&client, 0, "topology join node1 127.0.0.1 8 dc1 r1 4");
    expect(0, "topology join node2 127.0.0.1 9 dc1 r2 4", "{'version': 2}");
    stepped_answer_is(&client, "{'version': 2}");
    await_version(0, 2);
    await(0, "topology abort 2 node1", "{'version': 3}");
    await_version(0, 3);
    expect(0, "status",
           "{'nodes': [{}, {'joining': false, 'leaving': true}, {'joining': true, 'leaving': "
           "false}]}");
    expect(0, "topology", "{'nodes': ['among', {'name': 'node2', 'state': 'joining'}]}");
    waits_for("node2", unsettled, "is cleaning up ranges");
    const struct node *node = stepped.nodes[0].node;
    const uint16_t joins = topology_node_by_name(node->topology, slice_of_text("node2"));
    views[joins] = away;
    assert_false(ring_awaits(node, views, text, sizeof text));
    views[joins] = (struct member_view)AS_DONE;
    views[topology_node_by_name(node->topology, slice_of_text("node1"))].is_there = false;
    assert_false(ring_awaits(node, views, text, sizeof text)); /* node1 had done its part */
}

static void of_those_that_leave_no_two_may_be_away(void **state)
{
    (void)state;
    struct member_view views[] = {AS_DONE, AS_DONE, AS_DONE};
    char text[NODE_FILE_TEXT_BYTES];
    stepped_cluster(3, 1, "");
    const struct topology *topology = stepped.nodes[0].node->topology;
    const uint16_t keeper = ring_document_replicas(topology)->node[0];
    const unsigned stays = topology->nodes[keeper].name.data[4] - (unsigned)'0';
    expect(stays, text_of("decommission node%u node%u", (stays + 1) % 3, (stays + 2) % 3), "{}");
    await_version(stays, 2);
    views[(keeper + 1) % 3] = views[(keeper + 2) % 3] = away;
    assert_true(awaits_after(stays, KEEPER_GONE_MS, views, text));
    assert_non_null(
        strstr(text, "only one leaving node may be down. If they are permanently lost"));
}

static void no_more_are_gathered_than_there_is_room_for(void **state)
{
    (void)state;
    struct shell_client clients[RING_WISHES_MAX];
    stepped_cluster(1, 1, "");
    stepped_order(&clients[0], 0, "move node0 5");
    for (unsigned i = 1; i < RING_WISHES_MAX; i++) {
        stepped_pass(0);
        ring_propose(stepped.nodes[0].node,
                     &(struct ring_change){.kind = RING_LEAVE, .name = slice_of_text("node9")},
                     NULL);
    }
    expect(0, "move node0 6", "UNAVAILABLE: ~is being proposed");
    stepped_answer_is(&clients[0], "{'version': 2}");
}

static void of_two_changes_at_once_one_is_made(void **state)
{
    (void)state;
    struct shell_client first, second, third;
    stepped_cluster(3, 3, "");
    stepped_order(&first, 0, "move node0 5");
    stepped_pass(50);
    stepped_order(&second, 1, "move node1 5");
    stepped_pass(50);
    stepped_order(&third, 2, "move node2 5");
    stepped_pass(0);
    stepped_answer_is(&first, "{'version': 2}");
    stepped_answer_is(&second, "UNAVAILABLE: another topology change came first");
    expect(1, "topology",
           "{'waits_for': '~node1 is waiting for its turn to reload with version 2'}");
    assert_true(
        ring_learn(stepped.nodes[2].node, stepped.nodes[0].node->ring.newer.document, false));
    stepped_answer_is(&third, "UNAVAILABLE: the ring has just been changed: wait until");
}

static void a_change_that_nobody_was_told_of_is_found(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    expect(0, "keyspace create other", "{'version': 2}");
    stepped_kill(0);
    expect(1, "keyspace create third", "UNAVAILABLE: the ring has just been changed: wait until");
    await(1, "keyspace list", "{'keyspaces': [{}, {'name': 'other'}]}");
    await(1, "topology", "{'nodes': ['among', {'name': 'node2', 'version': 2, 'refuses': 2}]}");
}

static void what_the_nodes_have_agreed_on_is_read_once_a_minute(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    expect(0, "keyspace create other", "{'version': 2}");
    stepped_kill(0);
    stepped_pass(RING_READ_MS / 2);
    expect(2, "topology", "{'version': 1}");
    stepped_pass(RING_READ_MS);
    expect(2, "topology", "{'version': 2}");
}

static void without_a_quorum_nothing_is_changed_and_the_missing_are_named(void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(3, 3, "");
    stepped_order(&client, 0, "move node0 5");
    stepped_pass(RING_GATHER_MS / 2);
    stepped.nodes[1].is_frozen = stepped.nodes[2].is_frozen = true;
    stepped_answer_is(&client, "OUTCOME_UNKNOWN: it is not known yet whether the ring was changed");
    await_down(0, 1);
    await_down(0, 2);
    await(0, "topology agreed", "UNAVAILABLE: " NO_QUORUM "~needed. Missing: node");
    expect(0, "topology abort 1", "UNAVAILABLE: " NO_QUORUM "~, node");
    await(0, "topology", "{'waits_for': '~cannot be reached, nor can a quorum of the topology'}");
    stepped.nodes[1].is_frozen = stepped.nodes[2].is_frozen = false;
    await(0, "topology agreed", "{}");
}

static void half_of_the_replicas_are_no_quorum(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    stepped_stop(1);
    expect(0, "topology",
           "{'waits_for': 'node1 cannot be reached at the moment: it may be reloading'}");
    expect(0, "topology agreed", "UNAVAILABLE: " NO_QUORUM "~Missing: node1. Try again");
    await(0, "topology", "{'waits_for': '~node1 cannot be reached, nor can a quorum'}");
    expect(0, "topology agreed", "UNAVAILABLE: " NO_QUORUM "~needed. Missing: node1. If");
}

static void only_those_who_are_away_are_named_as_missing(void **state)
{
    (void)state;
    stepped_cluster(4, 4, "");
    stepped_stop(2);
    stepped_stop(3);
    await(0, "topology agreed", "UNAVAILABLE: " NO_QUORUM "~Missing: node3, node2. If");
}

static void a_node_that_reloads_beside_a_lost_one_is_no_reason_to_accept_data_loss(void **state)
{
    (void)state;
    struct member_view views[] = {AS_DONE, AS_DONE, AS_DONE};
    char text[NODE_FILE_TEXT_BYTES];
    stepped_cluster(3, 3, "");
    stepped_stop(1);
    await(0, "topology", "{'waits_for': '~If it is permanently lost, replace'}");
    const struct node *node = stepped.nodes[0].node;
    views[(node->self + 1) % 3] = views[(node->self + 2) % 3] = away;
    assert_true(ring_awaits(node, views, text, sizeof text));
    assert_null(strstr(text, "--accept-data-loss"));
    assert_true(awaits_after(0, KEEPER_GONE_MS - 1, views, text));
    assert_non_null(strstr(text, "it may be reloading"));
    assert_true(awaits_after(0, KEEPER_GONE_MS, views, text));
    assert_non_null(strstr(text, "--accept-data-loss"));
}

static void a_node_that_is_drained_proposes_nothing_more(void **state)
{
    (void)state;
    struct shell_client client;
    stepped_cluster(1, 1, "");
    expect(0, "move node0 5 --dry-run", "{'seconds': 2}"); /* two starts, and the gathering */
    stepped_order(&client, 0, "move node0 5");
    expect(0, "drain", "{'done': true}");
    stepped_answer_is(&client, "SHUTTING_DOWN: ");
}

/* A directory in the place of the file that is written first. */
static void a_version_that_cannot_be_written_down_waits(void **state)
{
    (void)state;
    char path[STEPPED_PATH_BYTES], aside[STEPPED_PATH_BYTES];
    stepped_cluster(1, 1, "");
    stepped.has_errors = true;
    assert_int_equal(rename(stepped_path(0, "node.json", path), stepped_path(0, "aside", aside)),
                     0);
    assert_int_equal(mkdir(path, 0700), 0);
    expect(0, "keyspace create other", "{'version': 2}");
    STEPPED_UNTIL(logged(0, "the newer version of the ring is not applied yet") > 0)
    expect(0, "topology", "{'version': 1}");
    assert_true(rmdir(path) == 0 && rename(aside, path) == 0);
    assert_int_equal(mkdir(stepped_path(0, RING_HISTORY_FILE, path), 0700), 0);
    await_rest(0, 2);
    assert_int_equal(logged(0, RING_HISTORY_FILE " cannot be written"), 1);
}

static void a_step_that_cannot_be_written_down_is_told_when_it_can(void **state)
{
    (void)state;
    char path[STEPPED_PATH_BYTES], aside[STEPPED_PATH_BYTES];
    stepped_cluster(2, 2, "");
    stepped.has_errors = true;
    expect(0, "keyspace create other", "{'version': 2}");
    await_version(0, 2);
    assert_int_equal(rename(stepped_path(0, "node.json", path), stepped_path(0, "aside", aside)),
                     0);
    assert_int_equal(mkdir(path, 0700), 0);
    stepped_pass(5000);
    expect(1, "topology",
           "{'nodes': ['among', {'name': 'node0', 'version': 2, 'refuses': 1, 'settled': 1}]}");
    expect(0, "forgetdirectory node1", "IO: node.json could not be written");
    assert_true(rmdir(path) == 0 && rename(aside, path) == 0);
    await_rest(1, 2);
    expect(0, "forgetdirectory node1", "{'done': true}");
    assert_int_equal(logged(0, "cleared the record of the data directory of node1"), 1);
    assert_int_equal(logged(0, "ERROR ring: "), 1);
    assert_int_equal(unlink(path), 0);
    stepped_pass(2000);
    assert_int_equal(access(path, F_OK), -1); /* it is not written again and again */
}

static void record_is(unsigned index, uint64_t refuses, uint64_t settled)
{
    struct ring_record record;
    char why[NODE_FILE_TEXT_BYTES];
    assert_int_equal(ring_record_read(stepped.nodes[index].config.data_directory, &record, why),
                     COLUMBA_OK);
    const struct ring_record read = record;
    ring_record_clear(&record);
    assert_int_equal(read.refuses, refuses);
    assert_int_equal(read.settled, settled);
}

static void how_far_a_node_is_outlives_it(void **state)
{
    (void)state;
    char path[STEPPED_PATH_BYTES];
    stepped_cluster(2, 2, "");
    expect(0, "keyspace create other", "{'version': 2}");
    await_version(0, 2);
    record_is(0, 1, 1);
    await_rest(0, 2);
    record_is(0, 2, 2);
    assert_false(id_is_zero(&stepped.nodes[0].node->cluster.tokens_id));
    stepped_kill(1);
    stepped_kill(0);
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    expect(0, "topology",
           text_of("{'version': 2, 'nodes': ['among', {'name': 'node0', 'refuses': 2, 'settled': 2,"
                   " 'address': '127.0.0.1:%u'}]}",
                   stepped.nodes[0].port));
    stepped_kill(0);

    stepped.nodes[0].config.cluster_name = "best";
    assert_int_equal(stepped_start(0), ERR_CONFIGURATION);
    assert_string_equal(stepped.nodes[0].problem, "the node belongs to cluster test, not to best");
    json_t *file = json_load_file(stepped_path(1, "node.json", path), 0, NULL);
    json_object_set_new(json_object_get(file, "ring"), "document", json_string("0g"));
    assert_int_equal(json_dump_file(file, path, 0), 0);
    json_decref(file);
    assert_int_equal(stepped_start(1), ERR_CORRUPT);
    assert_non_null(strstr(stepped.nodes[1].problem, "node.json is corrupt (ring)"));
}

static void a_document_is_as_long_as_it_may_be_and_not_empty(void **state)
{
    (void)state;
    struct ring_record record;
    char *hex = calloc(2 * DOCUMENT_MAX_BYTES + 3, 1);
    assert_int_equal(ring_record_of_text(NULL, &record), ERR_CORRUPT);
    assert_int_equal(ring_record_of_text(hex, &record), ERR_CORRUPT);
    memset(hex, 'a', 2 * DOCUMENT_MAX_BYTES + 2);
    assert_int_equal(ring_record_of_text(hex, &record), ERR_CORRUPT);
    assert_int_equal(ring_record_of_text(hex + 2, &record), COLUMBA_OK);
    assert_int_equal(record.document.size, DOCUMENT_MAX_BYTES);
    ring_record_clear(&record);
    free(hex);
}

static void the_history_has_the_newest_versions(void **state)
{
    (void)state;
    stepped_file_write(text_of("%s/" RING_HISTORY_FILE, stepped.directory), "{\"cut off");
    assert_true(ring_history_add(stepped.directory, 0, 7, "behind a line without an end"));
    json_t *first = ring_history_tell(stepped.directory);
    assert_int_equal(json_array_size(json_object_get(first, "history")), 1);
    json_decref(first);
    for (unsigned i = 0; i <= RING_HISTORY_MAX; i++) {
        assert_true(ring_history_add(stepped.directory, i, 7, "something"));
    }
    json_t *told = ring_history_tell(stepped.directory);
    const json_t *history = json_object_get(told, "history");
    assert_int_equal(json_array_size(history), RING_HISTORY_MAX);
    assert_int_equal(json_integer_value(json_object_get(json_array_get(history, 0), "version")), 1);
    json_decref(told);
}

static void a_change_does_not_wait_for_the_pace_of_gossip(void **state)
{
    (void)state;
    stepped.probe_ms = 10000;
    stepped_cluster(3, 3, "");
    stepped_pass(30000);
    const uint64_t begun_ms = stepped_now_ms();
    expect(0, "alter replication dc1=2", "{'version': 2}");
    for (unsigned i = 0; i < 3; i++) {
        await_rest(i, 3);
    }
    assert_in_range(stepped_now_ms() - begun_ms, 0, 6000);
    stepped_pass(1000);
    const int64_t sent = number_in(0, "info", "shell.gossip_sent");
    stepped_pass(10000); /* … and then it is quiet again */
    assert_in_range(number_in(0, "info", "shell.gossip_sent") - sent, 0, 30);
}

static void a_node_that_is_rebuilt_is_what_the_ring_waits_for(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    stepped_kill(2);
    stepped_wipe(2);
    stepped.nodes[2].rebuilds = true;
    stepped.nodes[1].is_frozen = true;
    assert_int_equal(stepped_start(2), COLUMBA_OK);
    await(0, "status", "{'nodes': [{}, {}, {'rebuilding': true}]}");
    waits_for("node2", unsettled, "is rebuilding its data from other replicas");
    expect(0, "topology",
           "{'nodes': ['among', {'name': 'node2', 'rebuilding': true},"
           " {'name': 'node1', 'rebuilding': false}]}");

    /* It has no copy that could stand in for another node's. */
    await_down(0, 1);
    expect(0, "topology join node3 127.0.0.1 9 dc1 r1 4 node1 --dry-run",
           "INVALID: node \"node1\" may hold the only current copy of 100.0% of all data");
    expect(0, "topology join node3 127.0.0.1 9 dc1 r1 4 node1 --accept-data-loss --dry-run",
           "{'moves': [{'node': 'node3', 'share': 1.0}]}");
}

static void nothing_is_built_on_an_agreement_that_is_lost(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    stepped.nodes[0].loses_commits = true;
    expect(0, "keyspace create other", "{'version': 2}");
    stepped.nodes[0].loses_commits = false;
    await_rest(0, 2);
    await(0, "keyspace drop other", "CORRUPT: the agreed topology is lost");
}

static void a_store_in_memory_lasts_as_long_as_the_process(void **state)
{
    (void)state;
    stepped.is_volatile = true;
    stepped_cluster(2, 2, "");
    for (unsigned version = 2; version <= 3; version++) {
        await(0, text_of("keyspace create k%u", version), text_of("{'version': %u}", version));
        await_rest(0, version);
    }
    assert_int_equal(logged(0, "accept_data_loss"), 0);
    assert_int_equal(logged(0, "peer_replaced"), 0); /* nobody has lost anything */
    stepped_stop(1);
    assert_int_equal(stepped_start(1), COLUMBA_OK);
    STEPPED_UNTIL(logged(0, "peer_replaced") == 1)
}

static void a_newer_version_is_taken_up_without_a_pause(void **state)
{
    (void)state;
    stepped.probe_ms = 10000;
    stepped_cluster(3, 3, "");
    stepped_pass(20500); /* the nodes have just looked, as they do once a second */
    expect(0, "keyspace create other", "{'version': 2}");
    stepped.nodes[0].is_frozen = true;
    turn_begin(stepped.nodes[1].node);
    assert_true(
        ring_learn(stepped.nodes[1].node, stepped.nodes[0].node->ring.newer.document, true));
    stepped_pass(KEEPER_QUIET_MS + 2 * KEEPER_LOOK_MS);
    expect(1, "topology", "{'version': 2}");
}

static void several_that_are_gone_are_taken_out_at_once_and_data_given_up_on_purpose(void **state)
{
    (void)state;
    stepped_cluster(5, 3, "");
    stepped.nodes[3].is_frozen = stepped.nodes[4].is_frozen = true;
    await(0, "status", "{'nodes': ['among', {'name': 'node4', 'state': 'suspect'}]}");
    expect(0, "removenode node4", "UNAVAILABLE: it is not known yet whether the node is down");
    await_down(0, 3);
    await_down(0, 4);
    expect(0, "removenode node3 node4 node1",
           "INVALID: the node is alive: use `columbactl decommis");
    expect(0, "removenode node3", "UNAVAILABLE: the ring cannot be changed now: node4 cannot be");
    expect(0, "removenode node3 node4", "INVALID: the nodes to be removed hold most copies of");
    expect(0, "removenode node3 node4 --accept-data-loss --dry-run", "{'seconds': 7}");
    expect(0, "topology", "{'version': 1}");
    expect(0, "removenode node3 node4 --accept-data-loss", "{'version': 2}");
    await(0, "topology", "{'left': ['among', 'node3', 'node4'], 'waits_for': null}");
}

static double owned_by(unsigned index, const char *name)
{
    json_t *status = report_of(index, "status"), *node;
    double owns = 0;
    size_t i;
    json_array_foreach(json_object_get(status, "nodes"), i, node)
    {
        if (strcmp(json_string_value(json_object_get(node, "name")), name) == 0) {
            owns = json_real_value(json_object_get(node, "owns"));
        }
    }
    json_decref(status);
    return owns;
}

static void nodes_are_given_what_the_plan_has_said(void **state)
{
    (void)state;
    double owns[2];
    stepped_cluster(3, 1, "");
    json_t *plan = report_of(1, "decommission node2 --dry-run"), *move;
    for (unsigned i = 0; i < 2; i++) {
        owns[i] = owned_by(0, text_of("node%u", i));
    }
    size_t at;
    json_array_foreach(json_object_get(plan, "moves"), at, move)
    {
        const int i = json_string_value(json_object_get(move, "node"))[4] - '0';
        assert_in_range(i, 0, 1);
        owns[i] += json_real_value(json_object_get(move, "share"));
    }
    json_decref(plan);
    expect(1, "decommission node2", "{'version': 2}");
    await_version(0, 3);
    for (unsigned i = 0; i < 2; i++) {
        assert_float_equal(owned_by(0, text_of("node%u", i)), owns[i], 1e-6);
    }
}

static void a_keyspace_is_given_other_factors(void **state)
{
    (void)state;
    stepped_cluster(2, 1, "");
    expect(0, "keyspace create other consistency read=ONE retention 1s", "{'version': 2}");
    await_rest(0, 2);
    expect(0, "keyspace describe other",
           "{'name': 'other', 'replication': {'dc1': 1}, 'own_replication': false,"
           " 'read_consistency': 'ONE', 'write_consistency': 'QUORUM', 'retention_s': 1}");
    expect(0, "keyspace alter other replication dc1=2 --dry-run",
           "{'moves': [{'share': '+'}, {'share': '+'}]}");
    await(0, "keyspace alter other replication dc1=2", "{'version': 3}");
    await_version(0, 3);
    expect(0, "keyspace describe other", "{'replication': {'dc1': 1}}");
    await_rest(0, 4);
    expect(
        0, "describecluster",
        "{'topology_version': 4, 'keyspace': {'name': 'chat'}, 'keyspaces': [{'replication':"
        " {'dc1': 1}}, {'replication': {'dc1': 2}, 'own_replication': true, 'retention_s': 1}]}");
    expect(0, "status", "{'topology_version': 4, 'keyspace': 'chat'}");
}

static void whichever_node_parts_it_is_given_its_minute(void **state)
{
    (void)state;
    char text[NODE_FILE_TEXT_BYTES];
    for (unsigned stays = 0; stays < 2; stays++) {
        struct member_view views[] = {away, away};
        stepped_cluster(2, 1, "");
        expect(stays, text_of("decommission node%u", !stays), "{'version': 2}");
        await_version(stays, 3);
        views[stepped.nodes[stays].node->self] = (struct member_view)AS_DONE;
        assert_true(awaits_after(stays, KEEPER_GONE_MS, views, text));
        assert_ptr_equal(
            strstr(text, text_of("node%u cannot be reached: start it again so", !stays)), text);
        for (unsigned i = 0; i < 2; i++) {
            stepped_kill(i);
            stepped_wipe(i);
        }
    }
}

int test_stepped_changes(void)
{
    const struct CMUnitTest tests[] = {
        STEPPED_TEST(a_node_leaves_step_by_step_and_for_good),
        STEPPED_TEST(a_node_that_was_taken_out_hears_of_it_and_ends),
        STEPPED_TEST(a_node_that_has_just_started_takes_nobody_for_gone),
        STEPPED_TEST(factors_and_levels_are_altered),
        STEPPED_TEST(a_keyspace_comes_changes_and_goes),
        STEPPED_TEST(what_is_asked_for_within_a_second_begins_together),
        STEPPED_TEST(one_that_goes_on_leaving_is_shown_so),
        STEPPED_TEST(one_that_goes_on_joining_is_shown_so_and_not_waited_for_as_one_that_parts),
        STEPPED_TEST(of_those_that_leave_no_two_may_be_away),
        STEPPED_TEST(no_more_are_gathered_than_there_is_room_for),
        STEPPED_TEST(of_two_changes_at_once_one_is_made),
        STEPPED_TEST(a_change_that_nobody_was_told_of_is_found),
        STEPPED_TEST(what_the_nodes_have_agreed_on_is_read_once_a_minute),
        STEPPED_TEST(without_a_quorum_nothing_is_changed_and_the_missing_are_named),
        STEPPED_TEST(a_node_that_reloads_beside_a_lost_one_is_no_reason_to_accept_data_loss),
        STEPPED_TEST(half_of_the_replicas_are_no_quorum),
        STEPPED_TEST(only_those_who_are_away_are_named_as_missing),
        STEPPED_TEST(a_node_that_is_drained_proposes_nothing_more),
        STEPPED_TEST(a_version_that_cannot_be_written_down_waits),
        STEPPED_TEST(a_step_that_cannot_be_written_down_is_told_when_it_can),
        STEPPED_TEST(how_far_a_node_is_outlives_it),
        STEPPED_TEST(a_document_is_as_long_as_it_may_be_and_not_empty),
        STEPPED_TEST(the_history_has_the_newest_versions),
        STEPPED_TEST(a_change_does_not_wait_for_the_pace_of_gossip),
        STEPPED_TEST(a_node_that_is_rebuilt_is_what_the_ring_waits_for),
        STEPPED_TEST(nothing_is_built_on_an_agreement_that_is_lost),
        STEPPED_TEST(a_store_in_memory_lasts_as_long_as_the_process),
        STEPPED_TEST(a_newer_version_is_taken_up_without_a_pause),
        STEPPED_TEST(several_that_are_gone_are_taken_out_at_once_and_data_given_up_on_purpose),
        STEPPED_TEST(nodes_are_given_what_the_plan_has_said),
        STEPPED_TEST(a_keyspace_is_given_other_factors),
        STEPPED_TEST(whichever_node_parts_it_is_given_its_minute),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
