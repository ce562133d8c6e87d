/*
 * What a node answers to administrators: the shapes that node/shell/admin/admin.h promises, and
 * that what they say is so. Only what a test can know is written here; members may be added.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "tests/unit/node/shell/support/admin_answers.h"
#include "tests/unit/support/directory.h"
#include "tests/unit/support/shell_cluster.h"

#define TRIES_MAX 4000u /* of 5 ms */

struct expected {
    const char *command;
    const char *answer; /* admin_answers.h */
};

static struct shell_cluster cluster;
static struct shell_client administrator;

/* Nodes hear of each other, and jobs end, a little later: then it is asked again. */
static void assert_answers(const struct expected *all, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        struct message answer = shell_client_command(&administrator, all[i].command);
        for (unsigned tries = 0; !answer_fits(&answer, all[i].answer); tries++) {
            if (tries == TRIES_MAX) {
                struct slice said = answer.type == MESSAGE_ADMIN_REPLY ? answer.admin_reply.json
                                                                       : answer.status.text;
                fail_msg("%s: %.*s", all[i].command, (int)said.size, (const char *)said.data);
            }
            usleep(5000);
            answer = shell_client_command(&administrator, all[i].command);
        }
    }
}

#define ASSERT_ANSWERS(expected) assert_answers(expected, sizeof(expected) / sizeof((expected)[0]))

static void messages_send(unsigned count)
{
    struct shell_client client;
    uint8_t buffer[256];
    shell_client_connect(&client, cluster.nodes[0].port);
    for (unsigned i = 0; i < count; i++) {
        struct message send = shell_send_make("chat", "alice", "hello", buffer);
        assert_int_equal(shell_client_ask(&client, &send).status.error, COLUMBA_OK);
    }
    shell_client_close(&client);
}

static int begin(void **state)
{
    (void)state;
    struct shell_client client;
    shell_cluster_start(&cluster, 3, "");
    shell_client_connect(&client, cluster.nodes[0].port);
    shell_conversation_create(&client, "chat", "alice", "bob");
    shell_client_close(&client);
    shell_client_connect_as(&administrator, cluster.nodes[0].port, ROLE_ADMINISTRATOR);
    return 0;
}

static int end(void **state)
{
    (void)state;
    shell_client_close(&administrator);
    shell_cluster_stop(&cluster);
    return 0;
}

static void of_a_cluster_that_is_well(void **state)
{
    (void)state;
    static const struct expected expected[] = {
        {"status", "{'cluster': 'test', 'node': 'node0', 'nodes': ["
                   "{'name': 'node0', 'state': 'up', 'is_self': true, 'rack': 'r0', 'tokens': 16,"
                   " 'owns': 1.0, 'hints': 0, 'disk_full': false, 'rebuilding': false},"
                   "{'name': 'node1', 'state': 'up', 'is_self': false, 'connected': true},"
                   "{'name': 'node2', 'version': '+', 'clock_wrong': false}]}"},
        {"describecluster", "{'live': 3, 'down': 0, 'datacenters': [{'name': 'dc1', 'factor': 3,"
                            " 'nodes': 3, 'racks': ['r0', 'r1', 'r2']}]}"},
        {"getendpoints user alice", "{'kind': 'user', 'name': 'alice', 'id': '+', 'token': '+',"
                                    " 'replicas': [{'name': '+'}, {'name': '+'}, {'name': '+'}]}"},
        {"getendpoints group chat", "INVALID: usage: getendpoints"},
        {"netstats", "{'node': 'node0', 'tasks': [], 'received_bytes': '+', 'sent_bytes': '+',"
                     " 'peers': [{'connected': true, 'unsent_bytes': 0, 'hints': 0}, {}]}"},
        {"info", "{'node': {'name': 'node0'}, 'mode': 'normal', 'start_count': 1,"
                 " 'connections': {'administrators': 1, 'handshakes': 0},"
                 " 'latencies': {'write': {'count': 1, 'p50_us': '+', 'max_us': '+'},"
                 "               'commit': {'count': '+'}, 'read': {'count': 0}},"
                 " 'engine': {'name': 'memory', 'commits': '+', 'rows_written': '+'},"
                 " 'clock': {'compared': 2, 'wrong': false}, 'open_files_max': '+',"
                 " 'rss_bytes': '+', 'uptime_ms': '+', 'threads_cpu_us': {'core': '+'}}"},
        {"topology", "{'version': 1, 'changing': false, 'left': [], 'replication': {'dc1': 3},"
                     " 'becomes': null, 'waits_for': null,"
                     " 'nodes': [{'state': 'normal', 'there': true, 'settled': 1}, {}, {}]}"},
        {"gossipinfo", "{'health': 0, 'nodes': [{'name': '+', 'state': 'up', 'address': '+',"
                       " 'values': {'status': 'NORMAL', 'rack': '+', 'release_version': '+'}},"
                       " {}, {}]}"},
        {"topology history", "{'history': []}"},
        {"topology abort 1", "INVALID: cluster \"test\" has no topology change in progress"},
        {"topology join node3 127.0.0.1 9 dc1 r3 16 --dry-run",
         "{'moves': [{'node': 'node3', 'share': '+'}], 'seconds': '+'}"},
        {"alter replication dc1=2 --dry-run", "{'moves': [], 'bytes': 0, 'seconds': '+'}"},
        {"alter replication dc1=x --dry-run", "INVALID: "},
        {"decommission --dry-run", "INVALID: data centre"},
        /* Whoever is alive is neither taken out nor replaced. */
        {"removenode node1", "INVALID: the node is alive"},
        {"removenode node9 node0 --accept-data-loss", "INVALID: the node is alive"},
        {"removenode --accept-data-loss", "INVALID: usage: removenode"},
        {"topology join node3 127.0.0.1 9 dc1 r3 16 node1", "INVALID: the node to be replaced is"},
        {"topology join node1 127.0.0.1 9 dc1 r1 16 node1",
         "UNAVAILABLE: a node with this name is"},
        {"alter replication dc1=2,dc1=1", "INVALID: usage: alter"},
        {"topology join node3", "INVALID: usage: topology"},
        {"topology agreed", "{'version': 1}"},
        {"decommission node9", "INVALID: node \"node9\" is not part of the cluster"},
        {"topology abort 1 node2", "INVALID: cluster"},
        {"move node1 9 --dry-run", "{'moves': [], 'seconds': '+'}"},
        {"move node1 9x --dry-run", "INVALID: usage: move"},
        {"move node1 1000 --dry-run", "INVALID: node \"node1\" can have 1 to 256"},
        {"move node1", "INVALID: usage: move"},
        {"keyspace list", "{'keyspaces': [{'name': 'chat', 'number': 0, 'default': true}]}"},
        {"keyspace describe chat", "{'replication': {'dc1': 3}, 'read_consistency': 'QUORUM',"
                                   " 'retention_s': 0}"},
        {"keyspace describe other", "UNKNOWN_KEYSPACE: "},
        {"getendpoints user alice other", "UNKNOWN_KEYSPACE: "},
        {"keyspace create other retention 1500ms", "INVALID: retention must be"},
        {"keyspace create other retention 4000d", "INVALID: retention must be"},
        {"keyspace create other retention 1d consistency read=SERIAL", "INVALID: consistency must"},
        {"keyspace create other replication dc1=3 colour red", "INVALID: unknown setting"},
        {"keyspace create other retention", "INVALID: usage: keyspace"},
        {"keyspace alter chat", "INVALID: usage: keyspace"},
        {"keyspace drop chat", "INVALID: "},
        {"version", "{'version': '+'}"},
        {"repair progress", "{'left': '+', 'held_up': 0, 'task': null}"},
        {"repair status", "{'ranges': [{'token': '+', 'replicas': ['+', '+', '+'],"
                          " 'through_ms': null}, '...']}"},
        {"ring", "{'nodes': [{}, {}, {}], 'ranges': [{'token': '+', 'node': '+',"
                 " 'replicas': ['+', '+', '+']}, '...']}"},
        {"repair", "{'left': '+', 'task': '1.1'}"},
        {"repair 5:10x", "INVALID: usage: repair"},
        {"tasks abort 1.1",
         "{'id': '1.1', 'kind': 'repair', 'state': 'aborted', 'unit': 'pieces'}"},
        {"tasks show 1.99", "NOT_FOUND: this node has no such task"},
        {"flush", "{'done': true}"},
        {"tasks list", "{'tasks': [{'id': '1.2', 'kind': 'flush', 'state': 'done', 'left_s': null,"
                       " 'ended_ms': '+', 'error': null}, {'id': '1.1'}]}"},
        {"verify result", "NOT_FOUND: "},
        {"backup result", "NOT_FOUND: "},
        {"snapshot list", "{'snapshots': []}"},
        {"version x", "INVALID: usage: version"},
        {"versions", "INVALID: unknown command; the commands are: status ring"},
    };
    ASSERT_ANSWERS(expected);
    char command[NAME_MAX_BYTES + 32], answer[NAME_MAX_BYTES + 32];
    snprintf(command, sizeof command, "getendpoints user n%0*d", NAME_MAX_BYTES - 1, 1);
    snprintf(answer, sizeof answer, "{'name': 'n%0*d'}", NAME_MAX_BYTES - 1, 1);
    assert_answers(&(struct expected){command, answer}, 1);
}

/* Monitors ask every few seconds. The nodes' own connections come and go meanwhile. */
static void asking_leaves_no_files_open(void **state)
{
    (void)state;
    const size_t before = files_open();
    for (unsigned i = 0; i < 60; i++) {
        json_decref(shell_client_admin(&administrator, "info"));
    }
    assert_true(files_open() < before + 30);
}

/* Fan-out goes on after a send is acknowledged, and may store a hint after any truncation. */
static void late_hints_truncate(void)
{
    for (unsigned tries = 0; tries < TRIES_MAX; tries++) {
        const struct message info = shell_client_command(&administrator, "info");
        if (answer_fits(&info, "{'counters': {'hints': 0}}")) {
            return;
        }
        json_decref(shell_client_admin(&administrator, "hints truncate"));
    }
    fail_msg("hints truncate does not reset the counter of hints");
}

static void of_one_that_a_node_has_left_for_a_while(void **state)
{
    (void)state;
    static const struct expected gone[] = {
        {"topology", "{'waits_for': '+', 'nodes': [{'name': 'node2', 'there': false}, {}, {}]}"},
        {"netstats", "{'peers': [{'name': 'node2', 'connected': false}, {'name': 'node1'}]}"},
        {"describecluster", "{'live': 2, 'down': 1}"},
        {"topology join node3 127.0.0.1 9 dc1 r2 16 node2 --dry-run", "{'seconds': '+'}"},
        {"topology join node2 127.0.0.1 9 dc1 r2 16 node2",
         "INVALID: the ring lists node node2 at 127.0.0.1"},
        {"removenode node2 --dry-run", "INVALID: data centre"},
        {"alter consistency read=ONE", "UNAVAILABLE: the ring cannot be changed now: node2"},
    };
    static const struct expected missed[] = {
        {"hints list", "{'paused': false, 'nodes': [{'name': 'node2', 'messages': '+',"
                       " 'bytes': '+', 'since_ms': '+'}]}"},
        {"netstats", "{'peers': [{'hints': '+', 'hint_bytes': '+'}, {'hints': 0}]}"},
        {"hints pause", "{'paused': true}"},
        {"hints resume", "{'paused': false}"},
        {"hints truncate", "{'paused': false, 'nodes': []}"},
        {"hints", "INVALID: usage: hints"},
    };
    static const struct expected truncated[] = {
        {"info", "{'counters': {'sends': 3, 'hints_dropped': '+'},"
                 " 'latencies': {'send': {'count': 3, 'mean_us': '+'}}}"},
        {"repair progress", "{'held_up': '+'}"},
        {"directories", "{'directories': [{'name': 'node2', 'directory_id': '+', 'made_ms': '+'},"
                        " {'name': 'node1'}]}"},
        {"forgetdirectory node2", "{'done': true}"},
        {"forgetdirectory node2", "NOT_FOUND: "},
        {"forgetdirectory node3", "INVALID: usage"},
        {"drain", "{'done': true, 'requests_left': 0}"},
        {"info", "{'mode': 'drained'}"},
    };
    shell_node_stop(&cluster.nodes[2]);
    ASSERT_ANSWERS(gone);
    messages_send(3);
    ASSERT_ANSWERS(missed);
    late_hints_truncate();
    ASSERT_ANSWERS(truncated);
}

#ifdef COLUMBA_HAS_ROCKSDB
static char backups[64];

static int begin_on_disk(void **state)
{
    (void)state;
    char options[128];
    snprintf(backups, sizeof backups, "/tmp/columba-backups-XXXXXX");
    if (mkdtemp(backups) == NULL) {
        return -1;
    }
    snprintf(options, sizeof options, "backup_directory: %s", backups);
    shell_cluster_start_first(&cluster, 1, 0, options);
    cluster.nodes[0].config.engine = ENGINE_ROCKSDB;
    shell_node_start(&cluster.nodes[0]);
    shell_client_connect_as(&administrator, cluster.nodes[0].port, ROLE_ADMINISTRATOR);
    return 0;
}

static int end_on_disk(void **state)
{
    char command[128];
    snprintf(command, sizeof command, "rm -r '%s'", backups);
    return end(state) != 0 || system(command) != 0 ? -1 : 0;
}

static void of_what_is_on_the_disk(void **state)
{
    (void)state;
    char make[128], verify[128], of_snapshot[128], second[128], third[128];
    struct shell_client client;
    shell_client_connect(&client, cluster.nodes[0].port);
    shell_conversation_create(&client, "chat", "alice", "bob");
    shell_client_close(&client);
    snprintf(make, sizeof make, "backup make %s first 0", backups);
    snprintf(of_snapshot, sizeof of_snapshot, "backup snapshot %s before", backups);
    snprintf(second, sizeof second, "backup make %s second 2", backups);
    snprintf(third, sizeof third, "backup make %s third 2", backups);
    snprintf(verify, sizeof verify, "backup verify %s", backups);
    const struct expected expected[] = {
        {"flush", "{'done': true}"},
        {"info", "{'engine': {'name': 'rocksdb', 'bytes_on_disk': '+', 'commits': '+'}}"},
        {"topology join node1 127.0.0.1 9 dc1 r1 16 --dry-run",
         "{'moves': [{'node': 'node1', 'bytes': '+'}], 'bytes': '+'}"},
        {"verify", "{'task': '+'}"},
        {"verify result", "{'rows': '+', 'bytes': '+', 'damaged': 0, 'places': [],"
                          " 'ended_ms': '+'}"},
        {"snapshot create ../x", "INVALID: a name has up to 64"},
        {"snapshot create before", "{'task': '+'}"},
        {"snapshot list", "{'snapshots': [{'name': 'before', 'bytes': '+', 'made_ms': '+'}]}"},
        {"snapshot delete before", "{'task': '+'}"},
        {"snapshot list", "{'snapshots': []}"},
        {"backup make /tmp x 0", "INVALID: "},
        {make, "{'task': '+'}"},
        {"tasks show 1.5", "{'kind': 'backup', 'state': 'done', 'text': '+', 'error': null}"},
        {verify, "{'task': '+'}"},
        {"backup result", "{'files': '+', 'bytes': '+', 'problems': [], 'backups': ["
                          "{'label': 'first', 'cluster': 'test', 'nodes': ['node0'], 'lacks': [],"
                          " 'damaged': 0, 'taken_ms': '+'}]}"},
        {of_snapshot, "{'task': '+'}"}, /* it was deleted */
        {"tasks show 1.7", "{'kind': 'backup', 'state': 'failed'}"},
        {second, "{'task': '+'}"},
        {third, "{'task': '+'}"},
        {"tasks show 1.9", "{'state': 'done'}"},
        {verify, "{'task': '+'}"},
        /* Labelled backups are never pruned. */
        {"backup result",
         "{'backups': [{'label': 'first'}, {'label': 'second'}, {'label': 'third'}]}"},
    };
    ASSERT_ANSWERS(expected);
}
#endif

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(of_a_cluster_that_is_well, begin, end),
        cmocka_unit_test_setup_teardown(asking_leaves_no_files_open, begin, end),
        cmocka_unit_test_setup_teardown(of_one_that_a_node_has_left_for_a_while, begin, end),
#ifdef COLUMBA_HAS_ROCKSDB
        cmocka_unit_test_setup_teardown(of_what_is_on_the_disk, begin_on_disk, end_on_disk),
#endif
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
