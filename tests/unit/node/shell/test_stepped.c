/* Nodes by a clock of the test's (stepped_cluster.h). Here: what administrators ask and are told.
 */
#include <inttypes.h>
#include <sodium.h>
#include <sys/stat.h>

#include "base/bytes.h"
#include "base/wall_clock.h"
#include "node/shell/admin/admin.h"
#include "ring/token.h"
#include "tests/unit/support/directory.h"
#include "tests/unit/node/shell/stepped_cluster.h"

static const char *const nonsense[] = {"ring chat chat",
                                       "getendpoints",
                                       "move",
                                       "keyspace",
                                       "backup",
                                       "getendpoints user",
                                       "getendpoints user a chat x",
                                       "getendpoints x a",
                                       "hints list x",
                                       "tasks",
                                       "tasks x",
                                       "tasks list x",
                                       "tasks show",
                                       "tasks x 1.1",
                                       "tasks show 1.1 x",
                                       "repair x",
                                       "repair 5",
                                       "repair 5:",
                                       "repair 5:6x",
                                       "repair status x",
                                       "repair progress x",
                                       "repair keyspace",
                                       "repair x chat",
                                       "repair --table",
                                       "repair 1:18446744073709551616",
                                       "verify x",
                                       "verify result x",
                                       "snapshot x",
                                       "snapshot",
                                       "snapshot list x",
                                       "snapshot x y",
                                       "snapshot create",
                                       "snapshot create a b",
                                       "backup x",
                                       "backup result x",
                                       "backup x y",
                                       "backup x y z",
                                       "backup verify",
                                       "backup snapshot a",
                                       "keyspace x",
                                       "keyspace list x",
                                       "keyspace x chat",
                                       "keyspace describe",
                                       "keyspace create",
                                       "keyspace drop",
                                       "keyspace drop a b",
                                       "keyspace alter chat",
                                       "topology x",
                                       "topology show x",
                                       "topology agreed x",
                                       "topology history x",
                                       "move node0 1 2",
                                       "move node0 x1",
                                       "move node0 1x",
                                       "alter replication dc1=1,",
                                       "alter replication =1",
                                       "alter replication dc1",
                                       "alter replication dc1,dc2=1",
                                       "alter replication dc1=",
                                       "alter replication dc1=/",
                                       "alter replication dc1=:",
                                       "alter replication dc1=100",
                                       "alter replication a=1,b=1,c=1,d=1,e=1,f=1,g=1,h=1,i=1",
                                       "alter consistency read=ONE,",
                                       "alter consistency read",
                                       "alter consistency read=SOME",
                                       "alter consistency other=ONE",
                                       "getendpoints user \t",
                                       "forgetdirectory",
                                       "forgetdirectory node0 node0",
                                       "hints x",
                                       "repair 5:6 7:8",
                                       "repair -5:6",
                                       "repair 18446744073709551616:1",
                                       "repair keyspace chat x",
                                       "backup x a b 0",
                                       "backup make a b",
                                       "backup make a b 0 x",
                                       "backup make a b 1x",
                                       "backup make a b -1",
                                       "backup make a b 4294967297",
                                       "backup snapshot a b c",
                                       "backup verify a b",
                                       "keyspace x chat retention 0",
                                       "keyspace alter chat retention 0 x",
                                       "keyspace describe chat x",
                                       "keyspace list --dry-run",
                                       "keyspace create --dry-run",
                                       "topology join a 127.0.0.1 9 dc1 r1",
                                       "topology join a 127.0.0.1 9x dc1 r1 4",
                                       "topology join a 127.0.0.1 4294967305 dc1 r1 4",
                                       "topology join a 127.0.0.1 9 dc1 r1 1x",
                                       "topology join a 127.0.0.1 9 dc1 r1 4294967297",
                                       "topology join a 127.0.0.1 9 dc1 r1 4 b x",
                                       "topology join a ::1 9 d r 4 b --accept-data-loss x",
                                       "removenode",
                                       "removenode --dry-run",
                                       "move node0 ",
                                       "move node0 /",
                                       "move node0 :",
                                       "move node0 4294967301",
                                       "move node0 1/",
                                       "repair ",
                                       "move node0 18446744073709551621",
                                       "move node0",
                                       "alter replication a=1,b=1,b=2",
                                       "alter replication a=1,b=1,a=2",
                                       "removenode --accept-data-loss",
                                       "hints",
                                       "forgetdirectory node9",
                                       "alter",
                                       "alter replication",
                                       "alter replication dc1=1 x",
                                       "alter replication dc1=1 --dry-run x",
                                       "alter x dc1=1",
                                       "alter x read=ONE",
                                       "alter consistency write=SERIAL",
                                       "flush x"};

static const char *usage_of(const char *command)
{
    const struct slice word = slice_of(command, strcspn(command, " "));
#define X(name, usage, asks) slice_equal(word, slice_of_text(#name)) ? (usage):
    return ADMIN_COMMANDS(X) NULL;
#undef X
}

static void words_that_mean_nothing_are_answered_with_the_usage(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    for (size_t i = 0; i < sizeof nonsense / sizeof *nonsense; i++) {
        expect(0, nonsense[i], text_of("INVALID: usage: %s", usage_of(nonsense[i])));
    }
}

static void what_cannot_be_done_is_refused_for_its_reason(void **state)
{
    (void)state;
    static const char *const refusals[][2] = {
        {"ring other", "UNKNOWN_KEYSPACE: there is no keyspace ~chat"},
        {"repair keyspace other", "UNKNOWN_KEYSPACE: "},
        {"getendpoints user a other", "UNKNOWN_KEYSPACE: "},
        {"keyspace describe other", "UNKNOWN_KEYSPACE: "},
        {"keyspace create a consistency read=SOME", "INVALID: consistency must be"},
        {"keyspace create a retention 1s colour red",
         "INVALID: unknown setting; a keyspace has consistency"},
        {"repair --table nothing", "INVALID: unknown table; the tables are ~ MESSAGE"},
        {"repair --table MESSAGE,", "INVALID: unknown table"},
        {"repair --table ,MESSAGE", "INVALID: unknown table"},
        {"repair 1:18446744073709551616", "INVALID: usage"},
        {"repair 1:18446744073709551615", "NOT_SUPPORTED: repair is disabled"},
        {"verify result", "NOT_FOUND: "},
        {"backup result", "NOT_FOUND: "},
        {"forgetdirectory node0",
         "NOT_FOUND: this node has no record of that node's data directory"},
        {"keyspace create \t", "INVALID: a keyspace name must be"},
        {"keyspace drop \t", "INVALID: ~does not exist"},
        {"keyspace create a retention 3661d", "INVALID: retention must be"},
        {"keyspace create a retention 000000000000000000000000000001ms",
         "INVALID: retention must be"},
        {"keyspace create a retention 00000000000000000000000000000000",
         "INVALID: retention must be"},
        {"alter replication dc1=90 --dry-run", "INVALID: "},
        {"tasks show 1.1x", "NOT_FOUND: "},
        {"backup verify /", "INVALID: ~backup_directory"},
        {"backup make / a 0", "INVALID: ~backup_directory"},
        {"backup snapshot / a", "INVALID: ~backup_directory"},
        {"backup snapshot / .a", "INVALID: a name has"},
        {"snapshot create .a", "INVALID: a name has"},
        {"snapshot delete ..",
         "INVALID: a name has up to 64 letters, digits and - _ . and must not begin"},
        {"keyspace create a retention soon", "INVALID: retention must be whole seconds"},
        {"keyspace create a retention 316224001s", "INVALID: retention must be"},
        {"keyspace create a retention 1100ms", "INVALID: retention must be"},
        {"keyspace create a replication 3", "INVALID: replication must give the number"},
        {"move node0 65541", "INVALID: node \"node0\" can have 1 to 256 tokens"},
        {"topology join a 127.0.0.1 65545 dc1 r1 4", "INVALID: ~port"},
        {"versio", "INVALID: unknown command; the commands are: status ring ~ version"},
        {"move node0 999999999", "INVALID: node \"node0\" can have 1 to 256 tokens"},
        {"decommission node8 node9", "INVALID: node \"node8\" is not part of the cluster"},
        {"repair progress",
         "NOT_SUPPORTED: repair is disabled: repair_rate is 0 in this node's configuration"},
        {"alter replication a=1,b=1,c=1,d=1,e=1,f=1,g=1,h=1", "INVALID: ~data centre"},
    };
    stepped_cluster(1, 1, "repair_rate: 0");
    for (size_t i = 0; i < sizeof refusals / sizeof *refusals; i++) {
        expect(0, refusals[i][0], refusals[i][1]);
        assert_int_equal(number_in(0, "info", "shell.requests"), 1); /* answered once, and over */
    }
    expect(0, "tasks list", "{'tasks': []}");
    expect(0, "keyspace create a retention 3660d --dry-run", "{}");
    expect(0, "alter replication dc1=09 --dry-run", "INVALID: data centre");
}

static void nodes_are_told_with_their_addresses_and_ids(void **state)
{
    (void)state;
    char host[ID_TEXT_BYTES], user[ID_TEXT_BYTES];
    const struct id host_id = id_of_name(ID_HOST, slice_of_text("node1"));
    struct id user_id = id_of_name(ID_USER, slice_of_text("alice"));
    id_keyspace_set(&user_id, 0);
    id_to_text(&host_id, host);
    id_to_text(&user_id, user);
    stepped.nodes[0].datacenter = "dc2";
    stepped_cluster(3, 1, "");
    stepped_pass(GOSSIPER_LOAD_MS);
    const unsigned port = stepped.nodes[1].port;
    expect(0, "status",
           text_of("{'nodes': [{'name': 'node1', 'address': '127.0.0.1:%u', 'host_id': '%s',"
                   " 'load_bytes': '+', 'clock_offset_ms': null}, {'name': 'node2'},"
                   " {'name': 'node0', 'datacenter': 'dc2'}]}",
                   port, host));
    expect(0, "describecluster",
           "{'datacenters': [{'racks': ['r1', 'r2']}, {'racks': ['r0']}], 'keyspaces': [{}],"
           " 'versions': {'" COLUMBA_VERSION "': ['+', '+', '+']}}");
    expect(0, "netstats",
           text_of("{'repairs': 0, 'peers': ['among',"
                   " {'address': '127.0.0.1:%u', 'hints': 0}]}",
                   port));
    expect(0, "gossipinfo",
           text_of("{'nodes': ['among', {'name': 'node1', 'address': '127.0.0.1:%u', 'values':"
                   " {'name': 'node1', 'datacenter': 'dc1', 'rack': 'r1', 'status': 'NORMAL',"
                   " 'address': '127.0.0.1:%u', 'topology_version': '1', 'topology_refuses': '1',"
                   " 'topology_settled': '1', 'tokens_hash': '%016" PRIx64 "'}}]}",
                   port, port, bytes_get_u64_be(stepped.nodes[0].node->cluster.tokens_id.bytes)));
    assert_in_range(number_in(0, "gossipinfo", "nodes.0.incarnation"), wall_clock_ms() - 60000,
                    wall_clock_ms());
    expect(0, "getendpoints user alice",
           text_of("{'kind': 'user', 'id': '%s', 'token': '%" PRIu64 "'}", user,
                   token_of_partition(PARTITION_USER, &user_id)));
    expect(0, text_of("getendpoints user %s", user), text_of("{'id': '%s'}", user));
    expect(0, "info",
           "{'connections': {'nodes': 2, 'administrators': 1}, 'engine': {'name':"
           " 'rocksdb'}, 'cpu_us': '+', 'latencies': {'send': {'up_to_us':"
           " {'1000': 0, '5000000': 0}}}, 'shell': {'peer_connects': 2,"
           " 'gossip_sent': '+', 'gossip_received': '+', 'gossip_unsent': 0}}");
    expect(0, "forgetdirectory node1", "{'done': true}");
    char path[STEPPED_PATH_BYTES];
    json_t *file = json_load_file(stepped_path(1, "node.json", path), 0, NULL);

    assert_string_equal(json_string_value(json_object_get(file, "host_id")), host);
    json_decref(file);
    struct timespec used;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    const int64_t used_us = used.tv_sec * 1000000 + used.tv_nsec / 1000;
    assert_in_range(number_in(0, "info", "threads_cpu_us.core"), used_us, used_us + 10000000);
    assert_in_range(number_in(0, "info", "cpu_us"), used_us / 2, used_us + 600000000);
}

static void sends(unsigned count)
{
    struct shell_client client;
    uint8_t buffer[256];
    shell_client_connect(&client, stepped.nodes[0].port);
    for (unsigned i = 0; i < count; i++) {
        const struct message send = shell_send_make("chat", "alice", "hello", buffer);
        assert_int_equal(shell_client_ask(&client, &send).status.error, COLUMBA_OK);
    }
    shell_client_close(&client);
}

static void chat_create(void)
{
    struct shell_client client;
    shell_client_connect(&client, stepped.nodes[0].port);
    shell_conversation_create(&client, "chat", "alice", "bob");
    shell_client_close(&client);
}

static void hints_that_are_given_up_are_told_once_a_minute(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    chat_create();
    stepped_pass(1000);
    stepped_stop(2);
    for (unsigned round = 0; round < 2; round++) {
        sends(1);
        await(0, "status", "{'nodes': [{'hints': 0}, {'hints': 0}, {'hints': '+'}]}");
        expect(0, "hints pause", "{'nodes': [{'name': 'node2'}]}");
        expect(0, "hints truncate", "{'paused': true}");
        stepped_pass(3000);
        assert_int_equal(logged(0, "hints were dropped"), 1);
    }
    stepped_pass(HINTS_TOLD_MS);
    assert_int_equal(logged(0, "hints were dropped"), 2);
    assert_int_equal(logged(0, "hints_spoilt"), 0);
}

static void a_drain_keeps_the_hints_for_the_next_process(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    chat_create();
    stepped_pass(1000);
    stepped_stop(2);
    sends(1);
    await(0, "status", "{'nodes': [{'hints': 0}, {'hints': 0}, {'hints': '+'}]}");
    expect(0, "drain", "{'done': true}");
    stepped_pass(3000);
    expect(0, "status", "{'nodes': [{'hints': 0}, {'hints': 0}, {'hints': '+'}]}");
    assert_int_equal(logged(0, "hints were dropped"), 0);
}

static int64_t repair_finds(const char *command)
{
    const int64_t before = number_in(0, "repair progress", "differences");
    expect(0, command, "{'task': '+'}");
    await(0, "repair progress", "{'task': null}");
    return number_in(0, "repair progress", "differences") - before;
}

static void a_repair_compares_what_it_is_told_to(void **state)
{
    (void)state;

    stepped_cluster(3, 3, "repair_pause: 24h");
    expect(0, "keyspace create other", "{'version': 2}");
    await(0, "topology", "{'version': 2, 'waits_for': null}");
    assert_int_equal(repair_finds("repair"), 0);
    stepped.nodes[2].loses_commits = true;
    chat_create();
    sends(3);
    stepped_pass(1000);
    stepped.nodes[2].loses_commits = false;
    assert_int_equal(repair_finds("repair keyspace other"), 0);
    assert_int_equal(repair_finds("repair 5:18446744"), 0);
    assert_int_equal(repair_finds("repair --table PIN"), 0);
    assert_int_equal(repair_finds("repair keyspace chat --table PIN,MESSAGE,CHANGE"), 3);
    assert_true(repair_finds("repair") > 0);
    expect(0, "netstats", "{'tasks': []}");

    stepped_stop(2);
    expect(0, "repair", "{'task': '+'}");
    await(0, "netstats", "{'tasks': [{'kind': 'repair', 'waits_for': 'node2', 'left_s': null}]}");
}

/* The node's ranges in that keyspace's ring, and no others, are told by their tokens there. */
static void ranges_are_told(const json_t *told, const struct topology_keyspace *keyspace)
{
    char name[16];
    snprintf(name, sizeof name, "%.*s", (int)keyspace->name.size,
             (const char *)keyspace->name.data);
    json_t *ring = report_of(0, text_of("ring %s", name)), *range;
    json_t *own = json_of("{'replicas': ['among', 'node0']}");
    size_t i;
    json_array_foreach(json_object_get(ring, "ranges"), i, range)
    {
        uint64_t token = strtoull(json_string_value(json_object_get(range, "token")), NULL, 10);
        if (keyspace->number != 0) {
            token = token_stretch_first(token_stretch(keyspace->number)) +
                    (token >> (64 - TOKEN_STRETCH_BITS));
        } else if (token >= TOKEN_STRETCHES_BEGIN) {
            continue;
        }
        json_t *among = json_pack("[s, {s:s, s:s, s:O, s:s}]", "among", "keyspace", name, "token",
                                  text_of("%llu", (unsigned long long)token), "replicas",
                                  json_object_get(range, "replicas"), "through_ms", "+");
        assert_int_equal(fits(told, among), fits(range, own));
        json_decref(among);
    }
    json_decref(json_pack("[o, o]", ring, own));
}

static void the_ranges_of_a_node_are_told_with_when_they_were_repaired(void **state)
{
    (void)state;
    stepped_cluster(3, 2, "");
    expect(0, "keyspace create other replication dc1=3", "{'version': 2}");
    await(0, "topology", "{'version': 2, 'waits_for': null}");
    (void)repair_finds("repair");
    json_t *status = report_of(0, "repair status");
    for (unsigned i = 2; i-- > 0;) {
        ranges_are_told(json_object_get(status, "ranges"),
                        &stepped.nodes[0].node->topology->keyspaces[i]);
    }
    json_decref(status);
}

static void comparisons_that_are_refused_are_told_every_ten_minutes(void **state)
{
    (void)state;
    struct shell_client client;
    const struct message hello = shell_hello(ROLE_NODE, 1);
    const struct message compare = {.type = MESSAGE_COMPARE, .compare = {.topology_version = 1}};
    stepped.listed = 2;
    stepped.probe_ms = 60000;
    stepped_configure(0, "");
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    shell_client_open(&client, stepped.nodes[0].port);
    assert_int_equal(shell_client_ask(&client, &hello).type, MESSAGE_WELCOME);
    stepped_pass(2000);
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(logged(0, "comparison_refused"), i > 0);
        shell_client_ask(&client, &compare);
        stepped_pass(2000);
    }
    shell_client_close(&client);
    stepped_pass(590000);
    assert_int_equal(logged(0, "comparison_refused"), 1);
    stepped_pass(10000);
    assert_int_equal(logged(0, "comparison_refused: 1 repair exchanges"), 1);
    assert_int_equal(logged(0, "comparison_refused: 2 repair exchanges"), 1);
}

static void gibibyte_stats(struct engine *engine, struct engine_stats *out_stats)
{
    (void)engine;
    *out_stats = (struct engine_stats){.bytes_on_disk = 1000 * MIB, .bytes_in_memory = 24 * MIB};
}

static void a_plan_tells_how_much_would_move_and_for_how_long(void **state)
{
    (void)state;
    stepped.engines.stats = gibibyte_stats;
    stepped_cluster(3, 2, "");
    /* Of two copies, 3 GiB, each node lacks a third. A GiB takes 51.2 s, and a start 0.7 s. */
    assert_in_range(number_in(0, "alter replication dc1=3 --dry-run", "bytes") >> 20, 1535, 1536);
    int64_t most = 0;
    for (unsigned i = 0; i < 3; i++) {
        const int64_t bytes =
            number_in(0, "alter replication dc1=3 --dry-run", text_of("moves.%u.bytes", i));
        most = bytes > most ? bytes : most;
    }
    const int64_t moving_s = most / (20 * MIB);
    assert_in_range(number_in(0, "alter replication dc1=3 --dry-run", "seconds"), moving_s + 4,
                    moving_s + 5);
    expect(0, "alter replication dc1=1 --dry-run", "{'moves': [], 'bytes': 0, 'seconds': 4}");
}

static void what_changes_something_is_written_down_and_questions_are_not(void **state)
{
    (void)state;
    static const char questions[] =
        "status|ring chat|info|netstats|describecluster|getendpoints user a|gossipinfo|"
        "directories|hints list|repair progress|repair status|tasks list|tasks show 9.9|"
        "verify result|datakeys|snapshot list|backup result|topology|topology show|"
        "topology agreed|topology history|decommission --dry-run|keyspace list|"
        "keyspace describe chat|version|";
    static const char orders[] =
        "forgetdirectory a|hints pause|hints resume|hints truncate|hints lis|hints lists|repair|"
        "repair keyspace a|tasks abort 9.9|verify x|snapshot create .|snapshot delete .|"
        "backup make / a 0|backup snapshot / a|backup verify /|topology join|topology abort|"
        "decommission|decommission a|removenode a|move a 1|alter consistency|keyspace create|"
        "keyspace alter|keyspace drop a|flush|compact x|drain|";
    struct shell_client client;
    json_t *line;
    char written[2048] = "";
    const char *path = strdupa(text_of("%s/audit", stepped.directory));
    stepped_cluster(1, 1, text_of("audit_log: %s", path));
    shell_client_connect_as(&client, stepped.nodes[0].port, ROLE_ADMINISTRATOR);
    for (char *rest = strdupa(text_of("%s%s", questions, orders)); *rest != '\0';) {
        (void)shell_client_command(&client, strsep(&rest, "|"));
    }
    shell_client_close(&client);
    stepped_stop(0);
    FILE *file = fopen(path, "r");
    unsigned refusals = 0;
    while ((line = json_loadf(file, JSON_DISABLE_EOF_CHECK, NULL)) != NULL) {
        const char *said = json_string_value(json_object_get(line, "act"));
        const json_t *arguments = json_object_get(line, "arguments");
        for (size_t i = 0; i < json_array_size(arguments); i++) {
            said = text_of("%s %s", said, json_string_value(json_array_get(arguments, i)));
        }
        if (arguments != NULL) {
            strcat(written, text_of("%s|", said));
        } else if (json_object_get(line, "error") != NULL && refusals++ == 0) {
            assert_string_equal(said, "tasks"); /* a refusal is, whatever was asked */
        }
        json_decref(line);
    }
    fclose(file);
    assert_string_equal(written, orders);
    assert_true(refusals > 0);
}

static void data_keys_are_told_if_the_files_can_be_read(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    const char *store = stepped.nodes[0].node->directory.store_path;
    expect(0, "datakeys", "{'keys': {'plain': {'writes': true}}}");
    (void)mkdir(store, 0700);
    assert_int_equal(symlink("nowhere", text_of("%s/000001.sst", store)), 0);
    assert_int_equal(mkdir(text_of("%s/000002.sst", store), 0700), 0);
    expect(0, "datakeys", "IO: some files of the store");
    char path[STEPPED_PATH_BYTES];
    expect(0, "snapshot list", "{'snapshots': []}");
    stepped_file_write(stepped_path(0, "snapshots", path), "");
    expect(0, "snapshot list", "IO: cannot read the snapshot directory");
}

/* Each allocation fails in turn. */
static void without_memory_a_command_is_refused_and_not_forgotten(void **state)
{
    (void)state;
    static const char *const commands[] = {
        "version",      "topology",       "flush", "datakeys", "keyspace drop other",
        "move node9 1", "describecluster"};
    stepped_cluster(1, 1, "");
    stepped.has_errors = true;
    json_set_alloc_funcs(malloc, free); /* this program's */
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        for (unsigned k = 1; k == 1 || stepped.failing_allocation == 0; k++) {
            struct shell_client client;
            stepped.failing_allocation = 0;
            stepped_pass(0);
            if (stepped.nodes[0].node == NULL) { /* a commit has failed */
                stepped_wipe(0);
                assert_int_equal(stepped_start(0), COLUMBA_OK);
            }
            shell_client_connect_as(&client, stepped.nodes[0].port, ROLE_ADMINISTRATOR);
            stepped_pass(0);
            stepped.failing_allocation = k;
            stepped_command_send(&client, commands[i]);
            struct message answer = {0};
            shell_client_receive(&client, &answer, NULL);
            assert_int_equal(
                answer_fits(&answer, "~cannot build the report"),
                answer_fits(&answer, "NO_MEMORY: cannot build the report")); /* or it is closed */
            shell_client_close(&client);
        }
    }
    stepped.failing_allocation = 0;
}

static void without_memory_a_node_starts_or_says_why_not(void **state)
{
    (void)state;
    const char *path = strdupa(text_of("%s/revoked", stepped.directory));
    unsigned of_gossip = 0, of_revoked = 0;
    setenv("COLUMBA_TEST_SEALED", "1", 1);
    stepped_file_write(path, "service gone 1001\n");
    stepped_cluster(1, 1, text_of("revoked: %s", path));
    stepped.has_errors = true;
    for (unsigned k = 1; stepped.failing_allocation == 0; k++) {
        stepped_kill(0);
        stepped_wipe(0);
        const size_t open_before = files_open();
        stepped.failing_allocation = k;
        const enum columba_error error = stepped_start(0);
        if (error != COLUMBA_OK) {
            assert_int_equal(files_open(), open_before);
            const char *problem = stepped.nodes[0].problem;
            assert_non_null(strstr(problem, error_text(ERR_NO_MEMORY)));
            assert_int_equal(error, strstr(problem, "revoked ") == problem ? ERR_CONFIGURATION
                                                                           : ERR_NO_MEMORY);
            of_gossip += strstr(problem, "gossip cannot start: ") == problem;
            of_revoked +=
                strcmp(problem, text_of("revoked %s: %s", path, error_text(ERR_NO_MEMORY))) == 0;
        } else if (stepped.nodes[0].node != NULL) { /* then it lacks nothing */
            const struct node *node = stepped.nodes[0].node;
            assert_true(node->gossiper.datagrams != NULL && node->turn.scratch != NULL);
            assert_true(node->requests.places != NULL && node->streams.read_buffer != NULL);
        }
    }
    stepped.failing_allocation = 0;
    assert_true(of_gossip > 0 && of_revoked > 0);
}

static void the_load_is_told_every_five_seconds(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    stepped.engines.stats = gibibyte_stats;
    stepped_pass(GOSSIPER_LOAD_MS / 4);
    assert_true(number_in(0, "status", "nodes.0.load_bytes") < 1024 * MIB);
    stepped_pass(GOSSIPER_LOAD_MS);
    assert_int_equal(number_in(0, "status", "nodes.0.load_bytes"), 1024 * MIB);
}

static enum columba_error commit_held(struct engine *engine, struct engine_batch *batch, bool sync)
{
    stepped_stand();
    return stepped.plain.commit(engine, batch, sync);
}

static enum columba_error scan_held(struct engine *engine, const struct engine_scan *scan)
{
    if (scan->tier == TIER_MEMORY) {
        return ERR_OVERLOADED;
    }
    stepped_stand();
    return stepped.plain.scan(engine, scan);
}

static struct message history_of(const char *name)
{
    return (struct message){.type = MESSAGE_HISTORY_READ,
                            .history_read.conversation =
                                id_of_name(ID_CONVERSATION, slice_of_text(name))};
}

static void what_waits_for_the_disk_is_shown(void **state)
{
    (void)state;
    struct shell_client client;
    uint8_t buffer[256];
    char room[SHELL_ROOM_BYTES];
    stepped_cluster(1, 1, "");
    shell_client_connect(&client, stepped.nodes[0].port);
    shell_rooms_create(&client, 2);
    stepped_pass(1000);
    stepped.engines.commit = commit_held;
    for (unsigned i = 0; i < 2; i++) {
        const struct message send = shell_send_make(shell_room(i, room), "alice", "hello", buffer);
        shell_client_send(&client, &send, 1 + i);
        stepped_pass(20);
    }
    expect(0, "info",
           "{'counters': {'sends': 2}, 'shell': {'batch_bytes': '+'}, 'rss_bytes': '+'}");
    stepped.engines.commit = stepped.plain.commit;
    stepped_release();
    stepped.engines.scan = scan_held;
    const struct message read = history_of("another");
    shell_client_send(&client, &read, 3);
    expect(0, "info", "{'shell': {'reads_queued': 1}}");
    shell_client_close(&client);
}

/* Until the system takes no more. */
static void what_others_do_not_take_is_shown(void **state)
{
    (void)state;
    static char text[30000];
    static uint8_t buffer[sizeof text + 256];
    struct shell_client client;
    stepped_cluster(3, 3, "");
    chat_create();
    stepped.nodes[2].is_frozen = true;
    memset(text, 'a', sizeof text - 1);
    shell_client_connect(&client, stepped.nodes[0].port);
    for (unsigned i = 0; i % 16 != 0 || number_in(0, "info", "shell.peers_output_bytes") == 0;
         i++) {
        const struct message send = shell_send_make("chat", "alice", text, buffer);
        assert_true(i < 1000);
        assert_int_equal(shell_client_ask(&client, &send).status.error, COLUMBA_OK);
    }
    expect(0, "netstats", "{'peers': ['among', {'name': 'node2', 'unsent_bytes': '+'}]}");
    const struct message read = history_of("chat");
    for (unsigned i = 0; number_in(0, "info", "shell.output_bytes") == 0; i++) {
        assert_true(i < 100);
        shell_client_send(&client, &read, 1 + i);
        stepped_pass(100);
    }
    shell_client_close(&client);
}

/* Each allocation fails in turn. */
static void without_memory_a_ring_is_changed_as_it_was_asked_for_or_not_at_all(void **state)
{
    (void)state;
    stepped.probe_ms = 60000;
    stepped.has_errors = true;
    for (unsigned k = 1, left = 0; left == 0; k++) {
        struct shell_client client;
        struct message answer = {0};
        stepped_cluster(1, 1, "");
        stepped_order(&client, 0, "keyspace create a replication dc1=1");
        stepped.failing_allocation = k;
        shell_client_receive(&client, &answer, NULL);
        left = stepped.failing_allocation;
        stepped.failing_allocation = 0;
        if (answer.type == MESSAGE_ADMIN_REPLY) {
            await(0, "keyspace describe a", "{'own_replication': true}");
        } else if (answer_fits(&answer, "NO_MEMORY: ")) {
            await(0, "topology agreed", "{}");
        }
        shell_client_close(&client);
        stepped_kill(0);
        stepped_wipe(0);
    }
}

static void without_memory_a_node_starts_by_the_agreed_ring_or_not_at_all(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    expect(0, "keyspace create other", "{'version': 2}");
    await_rest(0, 2);
    stepped_kill(0);
    /* Up to the store, which takes nothing more once a commit has failed. */
    for (unsigned k = 1; strstr(stepped.nodes[0].problem, "cannot read its store") == NULL; k++) {
        stepped.failing_allocation = k;
        assert_int_equal(stepped_start(0), ERR_NO_MEMORY);
        assert_int_equal(stepped.failing_allocation, 0);
    }
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    expect(0, "topology", "{'version': 2, 'nodes': [{'settled': 2}]}");
}

static void each_data_centre_that_lacks_nodes_is_told(void **state)
{
    (void)state;
    stepped.nodes[2].datacenter = stepped.nodes[3].datacenter = "far";
    stepped.listed = 4;
    stepped_configure(0, "");
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    assert_int_equal(logged(0, "WARN  replication: data centre dc1 keeps 3 replicas but has 2"), 1);
    assert_int_equal(logged(0, "WARN  replication: data centre far keeps 3 replicas but has 2"), 1);
}

static void a_plan_goes_by_the_loads_that_are_known(void **state)
{
    (void)state;
    stepped.engines.stats = gibibyte_stats;
    stepped.listed = 3;
    for (unsigned i = 0; i < 2; i++) {
        stepped_configure(i, "num_tokens: 4");
        assert_int_equal(stepped_start(i), COLUMBA_OK);
    }
    stepped_pass(KEEPER_GONE_MS);
    expect(0, "topology join node3 127.0.0.1 9 dc1 r2 4 node2 --dry-run",
           "{'moves': [{'node': 'node3', 'bytes': 1073741824}], 'seconds': 53}");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        STEPPED_TEST(words_that_mean_nothing_are_answered_with_the_usage),
        STEPPED_TEST(what_cannot_be_done_is_refused_for_its_reason),
        STEPPED_TEST(nodes_are_told_with_their_addresses_and_ids),
        STEPPED_TEST(hints_that_are_given_up_are_told_once_a_minute),
        STEPPED_TEST(a_drain_keeps_the_hints_for_the_next_process),
        STEPPED_TEST(a_repair_compares_what_it_is_told_to),
        STEPPED_TEST(the_ranges_of_a_node_are_told_with_when_they_were_repaired),
        STEPPED_TEST(comparisons_that_are_refused_are_told_every_ten_minutes),
        STEPPED_TEST(a_plan_tells_how_much_would_move_and_for_how_long),
        STEPPED_TEST(what_changes_something_is_written_down_and_questions_are_not),
        STEPPED_TEST(data_keys_are_told_if_the_files_can_be_read),
        STEPPED_TEST(without_memory_a_ring_is_changed_as_it_was_asked_for_or_not_at_all),
        STEPPED_TEST(without_memory_a_node_starts_by_the_agreed_ring_or_not_at_all),
        /* From here on JSON may lack memory, too. */
        STEPPED_TEST(without_memory_a_command_is_refused_and_not_forgotten),
        STEPPED_TEST(without_memory_a_node_starts_or_says_why_not),
        STEPPED_TEST(the_load_is_told_every_five_seconds),
        STEPPED_TEST(what_waits_for_the_disk_is_shown),
        STEPPED_TEST(what_others_do_not_take_is_shown),
        STEPPED_TEST(each_data_centre_that_lacks_nodes_is_told),
        STEPPED_TEST(a_plan_goes_by_the_loads_that_are_known),
    };
    if (sodium_init() < 0) {
        return 1;
    }
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    return failed + test_stepped_changes() + test_stepped_joins() + test_stepped_neighbours() +
           test_stepped_jobs() + test_stepped_proposals() + test_stepped_reports() +
           test_stepped_greetings() + test_stepped_clients() + test_stepped_copies() +
           test_stepped_disks() + test_stepped_peers();
}
