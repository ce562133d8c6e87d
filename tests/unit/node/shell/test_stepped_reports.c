/* Every number and name of a node's reports (node/shell/admin/admin.h), and of its orders to the
 * core. */
#include <inttypes.h>
#include <sys/resource.h>

#include "base/wall_clock.h"
#include "node/core/machine/tasks.h"
#include "node/shell/hints.h"
#include "node/shell/report/report.h"
#include "node/store/row/key.h"
#include "ring/placement.h"
#include "tests/unit/node/shell/stepped_cluster.h"

/* Takes the report. */
static void assert_fits(json_t *report, const char *expected)
{
    json_t *json = json_of(expected);
    const bool fit = fits(report, json);
    if (!fit) {
        json_dumpf(report, stderr, JSON_ENCODE_ANY);
    }
    json_decref(json_pack("[o, o]", report, json));
    assert_true(fit);
}

static void says(unsigned index, enum gossip_key key, const char *text)
{
    assert_int_equal(
        gossip_state_set(stepped.nodes[index].node->gossiper.gossip, key, slice_of_text(text)),
        COLUMBA_OK);
}

/* ---- the cluster ---- */

static void the_cluster_is_told_by_data_centres_racks_and_versions(void **state)
{
    (void)state;
    stepped.nodes[0].datacenter = stepped.nodes[3].datacenter = "far";
    stepped.nodes[4].rack = 1;
    stepped_cluster(5, 2, "");
    says(3, GOSSIP_RELEASE_VERSION, "9.9");
    says(3, GOSSIP_STATUS, "DISK_FULL");
    await(1, "status",
          "{'cluster': 'test', 'keyspace': 'chat', 'node': 'node1', 'topology_version': 1,"
          " 'nodes': [{'name': 'node1', 'is_self': true, 'connected': true, 'rack': 'r1'},"
          " {'name': 'node2', 'is_self': false, 'owns': 1.0, 'datacenter': 'dc1', 'rack': 'r2'},"
          " {'name': 'node4', 'version': '" COLUMBA_VERSION "', 'disk_full': false},"
          " {'name': 'node0', 'datacenter': 'far', 'rack': 'r0'},"
          " {'name': 'node3', 'version': '9.9', 'disk_full': true, 'clock_wrong': false,"
          " 'rebuilding': false, 'joining': false, 'leaving': false}]}");
    expect(1, "describecluster",
           "{'cluster': 'test', 'topology_version': 1, 'live': 5, 'down': 0, 'datacenters':"
           " [{'name': 'dc1', 'factor': 2, 'nodes': 3, 'racks': ['r1', 'r2']},"
           " {'name': 'far', 'factor': 2, 'nodes': 2, 'racks': ['r0', 'r3']}],"
           " 'keyspace': {'name': 'chat', 'number': 0, 'default': true,"
           " 'replication': {'dc1': 2, 'far': 2}}, 'versions': {'9.9': ['node3'],"
           " '" COLUMBA_VERSION "': ['among', 'node0', 'node1', 'node2', 'node4']}}");
    expect(1, "topology",
           "{'node': 'node1', 'cluster': 'test', 'replication': {'dc1': 2, 'far': 2}}");
    expect(1, "alter replication far=1,dc1=3 --dry-run",
           "{'moves': [{'share': '+'}, {'share': '+'}], 'seconds': 7}");

    /* Who is only suspected still counts. */
    stepped.nodes[4].is_frozen = true;
    await(1, "status", "{'nodes': ['among', {'name': 'node4', 'state': 'suspect'}]}");
    expect(1, "info", "{'nodes': {'live': 5, 'down': 0}}");
    await(1, "info", "{'nodes': {'live': 4, 'down': 1}}");
    expect(1, "topology", "{'nodes': ['among', {'name': 'node4', 'there': false}]}");
}

static const char *names_of(const struct replica_set *replicas, const char *before,
                            const char *behind)
{
    const char *names = "";
    for (unsigned i = 0; i < replicas->count; i++) {
        const struct slice name = stepped.nodes[0].node->topology->nodes[replicas->node[i]].name;
        names = text_of("%s%s%s'%s'%s", names, i == 0 ? "" : ", ", before, (const char *)name.data,
                        behind);
    }
    return names;
}

static void a_version_that_is_no_text_hides_no_node(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    gossip_state_set(stepped.nodes[1].node->gossiper.gossip, GOSSIP_RACK, slice_of("a\0b", 3));
    says(1, GOSSIP_RELEASE_VERSION, "9\xff\x1b");
    await(0, "status", "{'nodes': [{'name': 'node0'}, {'version': '9?\?'}]}");
    expect(0, "describecluster", "{'versions': {'9?\?': ['node1']}}");
    expect(0, "gossipinfo", "{'nodes': ['among', {'values': {'rack': '(not text)'}}]}");
}

static void ranges_and_partitions_are_told_with_the_nodes_that_hold_them(void **state)
{
    (void)state;
    static const struct {
        const char *word;
        enum id_kind id;
        enum partition_kind partition;
    } kinds[] = {{"user", ID_USER, PARTITION_USER},
                 {"conversation", ID_CONVERSATION, PARTITION_CONVERSATION}};
    stepped_cluster(3, 1, "");
    expect(0, "keyspace create other replication dc1=2", "{'version': 2}");
    await_version(0, 2);
    const struct topology *topology = stepped.nodes[0].node->topology;
    for (uint16_t number = 0; number < 2; number++) {
        const char *keyspace = number == 0 ? "chat" : "other";
        const struct topology *own = topology_of_keyspace(topology, number);
        char ranges[1500] = "", text[ID_TEXT_BYTES];
        for (uint32_t i = 0; i < 3 * stepped.tokens; i++) {
            const struct ring_range range = placement_range(own, i);
            strcat(ranges, text_of("%s{'token': '%" PRIu64 "', 'node': '%s', 'replicas': [%s]}",
                                   i == 0 ? "" : ", ", range.up_to,
                                   (const char *)own->nodes[range.owner].name.data,
                                   names_of(range.replicas, "", "")));
        }
        expect(0, text_of("ring %s", keyspace), "{'nodes': [{'name': 'node0'}, {}, {}]}");
        expect(0, text_of("ring %s", keyspace),
               text_of("{'cluster': 'test', 'keyspace': '%s', 'ranges': [%s]}", keyspace, ranges));
        for (unsigned i = 0; i < 2; i++) {
            struct id id = id_of_name(kinds[i].id, slice_of_text("anna"));
            id_keyspace_set(&id, number);
            id_to_text(&id, text);
            const uint64_t token = token_of_partition(kinds[i].partition, &id);
            expect(0, text_of("getendpoints %s anna %s", kinds[i].word, keyspace),
                   text_of("{'kind': '%s', 'name': 'anna', 'id': '%s', 'token': '%" PRIu64
                           "', 'replicas': [%s]}",
                           kinds[i].word, text, token,
                           names_of(placement_replicas(topology, token), "{'name': ", "}")));
        }
    }
}

/* ---- the node ---- */

static void stats_told_apart(struct engine *engine, struct engine_stats *out_stats)
{
    (void)engine;
    *out_stats = (struct engine_stats){.bytes_on_disk = UINT64_C(5000000001),
                                       .bytes_in_memory = 5000000002,
                                       .keys_estimate = 5000000003,
                                       .commits = 5000000004,
                                       .rows_written = 5000000005,
                                       .rows_flattened = 6,
                                       .seeks = 5000000009,
                                       .blocks_read = 5000000010,
                                       .compaction_pending_bytes = 5000000007,
                                       .block_cache_bytes = 5000000008,
                                       .disk_free_bytes = UINT64_C(9000000000000)};
}

static void what_store_and_core_have_counted_is_told_under_its_name(void **state)
{
    (void)state;
    static struct core_counters counters;
    uint64_t count = UINT64_C(5000000000);
    stepped.engines.stats = stats_told_apart;
    stepped_cluster(1, 1, "");
#define X(name, text) counters.name = ++count;
    CORE_COUNTERS(X)
#undef X
    stepped.counters = &counters;
    json_t *info = report_of(0, "info");
    const json_t *texts = json_object_get(info, "texts");
#define TOLD(part, name) json_object_get(json_object_get(info, part), #name)
#define X(name, text)                                                                              \
    assert_int_equal(json_integer_value(TOLD("counters", name)), counters.name);                   \
    assert_string_equal(json_string_value(json_object_get(texts, #name)), text);
    CORE_COUNTERS(X)
#undef X
#define X(name, text) assert_true(json_is_integer(TOLD("shell", name)) && TOLD("texts", name));
    SHELL_COUNTERS(X)
#undef X
    assert_fits(info,
                "{'node': {'load_bytes': 10000000003}, 'engine': {'bytes_on_disk': 5000000001,"
                " 'bytes_in_memory': 5000000002, 'keys_estimate': 5000000003,"
                " 'commits': 5000000004, 'rows_written': 5000000005,"
                " 'compaction_pending_bytes': 5000000007, 'block_cache_bytes': 5000000008,"
                " 'seeks': 5000000009, 'blocks_read': 5000000010,"
                " 'disk_free_bytes': 9000000000000}}");
    expect(0, "repair progress",
           text_of("{'left': %" PRIu64 ", 'held_up': %" PRIu64 ", 'differences': %" PRIu64
                   ", 'repairs': %" PRIu64 "}",
                   counters.comparisons_left, counters.comparisons_held_up,
                   counters.comparison_differences, counters.comparison_repairs));
    struct node *node = stepped.nodes[0].node;
    node->counters.bytes_received += count;
    node->counters.bytes_sent += count;
    assert_fits(
        report_netstats(node),
        text_of("{'node': 'node0', 'peers': [], 'comparisons_left': %" PRIu64
                ", 'repairs': %" PRIu64 ", 'streamed_rows': %" PRIu64 ", 'streamed_bytes': %" PRIu64
                ", 'received_bytes': %" PRIu64 ", 'sent_bytes': %" PRIu64 "}",
                counters.comparisons_left, counters.comparison_repairs, counters.rows_streamed,
                counters.bytes_streamed, node->counters.bytes_received, node->counters.bytes_sent));

    const struct intake intake = node->intake;
    node->intake.sides[INTAKE_CLIENTS].unsent_bytes = 11;
    node->intake.sides[INTAKE_NODES].unsent_bytes = 12;
    node->intake.batch_bytes = 13;
    node->intake.reads = 14;
    info = report_info(node);
    node->intake = intake;
    assert_fits(info, "{'shell': {'output_bytes': 11, 'peers_output_bytes': 12, 'batch_bytes': 13,"
                      " 'reads_queued': 14, 'requests': 0}}");
}

static int64_t us_of(struct timeval time)
{
    return time.tv_sec * 1000000 + time.tv_usec;
}

static int64_t thread_us(void)
{
    struct timespec used;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
    return used.tv_sec * 1000000 + used.tv_nsec / 1000;
}

static void a_node_tells_of_its_process_and_its_connections(void **state)
{
    (void)state;
    struct shell_client clients[5];
    struct rusage before, after;
    struct rlimit files;
    const uint64_t begun_ms = stepped_now_ms();
    stepped_cluster(1, 1, "");
    for (unsigned i = 0; i < 5; i++) {
        (i < 2 ? shell_client_connect : shell_client_open)(&clients[i], stepped.nodes[0].port);
    }
    getrlimit(RLIMIT_NOFILE, &files);
    expect(0, "info",
           text_of("{'cluster': 'test', 'keyspace': 'chat', 'version': '" COLUMBA_VERSION "',"
                   " 'connections': {'clients': 2, 'nodes': 0, 'administrators': 1,"
                   " 'handshakes': 3}, 'uptime_ms': %" PRIu64 ", 'connections_max': 64,"
                   " 'open_files_max': %" PRIu64 "}",
                   stepped_now_ms() - begun_ms, (uint64_t)files.rlim_cur));
    for (unsigned i = 0; i < 5; i++) {
        shell_client_close(&clients[i]);
    }
    expect(0, "version",
           text_of("{'version': '" COLUMBA_VERSION "', 'protocol_min': %u, 'protocol_max': %u,"
                   " 'frame_format': %u, 'engine': 'rocksdb'}",
                   PROTOCOL_VERSION_MIN, PROTOCOL_VERSION_MAX, FRAME_FORMAT));

    json_int_t all, user, system, core, resident;
    const int64_t thread_before = thread_us();
    getrusage(RUSAGE_SELF, &before);
    json_t *info = report_of(0, "info");
    getrusage(RUSAGE_SELF, &after);
    assert_int_equal(json_unpack(info, "{s:I, s:I, s:I, s:{s:I}, s:I}", "cpu_us", &all,
                                 "cpu_user_us", &user, "cpu_system_us", &system, "threads_cpu_us",
                                 "core", &core, "rss_bytes", &resident),
                     0);
    json_decref(info);
    assert_in_range(user, us_of(before.ru_utime), us_of(after.ru_utime));
    assert_in_range(system, us_of(before.ru_stime), us_of(after.ru_stime));
    assert_int_equal(all, user + system);
    assert_in_range(core, thread_before, thread_us());
    long pages = 0;
    FILE *memory = fopen("/proc/self/statm", "r");
    assert_true(fscanf(memory, "%*d %ld", &pages) == 1 && fclose(memory) == 0);
    assert_in_range(resident / getpagesize(), pages / 2, 2 * pages);
    stepped.nodes[0].node->started_ns = 0; /* with its machine */
    assert_int_equal(number_in(0, "info", "uptime_ms"), stepped_now_ms());
}

static void latencies_are_told_by_their_kinds_and_in_microseconds(void **state)
{
    (void)state;
    static const enum message_type types[] = {
        MESSAGE_HISTORY_READ, MESSAGE_INBOX_READ,     MESSAGE_MARK_READ,
        MESSAGE_CHANGE,       MESSAGE_HISTORY_IMPORT, MESSAGE_COMPARE /* a node's */,
        MESSAGE_ADMIN};
    static const unsigned limits_us[] = {1000,   2500,   5000,   10000,   25000,   50000,
                                         100000, 250000, 500000, 1000000, 2500000, 5000000};
    stepped_cluster(1, 1, "");
    struct latencies *latencies = &stepped.nodes[0].node->latencies;
    memset(latencies, 0, sizeof *latencies);
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        latencies_add_request(latencies, types[i], 1000 * (i + 1));
    }
    latencies_add(latencies, LATENCY_COMMIT, UINT64_C(7000000000000));
    for (uint64_t ms = 1; ms <= 6000; ms++) {
        latencies_add_request(latencies, MESSAGE_SEND,
                              ms < 6000 ? ms * 1000000 - 400000 : 9000000000);
    }
    expect(0, "info",
           "{'latencies': {'read': {'count': 2, 'sum_us': 3}, 'write': {'count': 3, 'sum_us': 12},"
           " 'commit': {'count': 1, 'max_us': 7000000000}, 'send': {'count': 6000,"
           " 'sum_us': 18003600400, 'mean_us': 3000600, 'max_us': 9000000}}}");
    /* Up to a step of the histogram. */
    assert_in_range(number_in(0, "info", "latencies.send.p50_us"), 2999600, 3024000);
    assert_in_range(number_in(0, "info", "latencies.send.p99_us"), 5939600, 5988000);
    assert_in_range(number_in(0, "info", "latencies.send.p999_us"), 5993600, 6042000);
    for (size_t i = 0; i < sizeof limits_us / sizeof *limits_us; i++) {
        const unsigned count = limits_us[i] / 1000;
        assert_in_range(number_in(0, "info", text_of("latencies.send.up_to_us.%u", limits_us[i])),
                        count - count / HISTOGRAM_STEPS, count + count / HISTOGRAM_STEPS);
    }
}

static void tasks_that_move_data_are_shown_and_no_more_begun_than_there_is_room_for(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    struct node *node = stepped.nodes[0].node;
    struct tasks *tasks = core_tasks(node->core);
    struct task *begun[TASK_CLEAN + 1];
    for (unsigned kind = TASK_REPAIR; kind <= TASK_CLEAN; kind++) {
        begun[kind] = task_begin(tasks, (enum task_kind)kind, 1);
    }
    json_t *running = report_netstats(node);
    for (unsigned kind = TASK_REPAIR; kind <= TASK_CLEAN; kind++) {
        task_end(tasks, begun[kind], 2, COLUMBA_OK, NULL);
    }
    assert_fits(running, "{'tasks': [{'kind': 'repair'}, {'kind': 'rebuild'}, {'kind': 'gain'},"
                         " {'kind': 'clean'}]}");
    expect(0, "netstats", "{'tasks': []}");
    expect(0, "tasks abort 1.3", "{'kind': 'compact', 'state': 'done'}");

    while (task_begin(tasks, TASK_FLUSH, 3) != NULL) {
    }
    expect(0, "compact",
           "OVERLOADED: too many tasks are running on this node; see `columbactl tasks list`");
    expect(0, "snapshot create a", "OVERLOADED: too many tasks");
    expect(0, "verify", "OVERLOADED: too many tasks");
    expect(0, "datakeys", "{}"); /* it is none */
    expect(0, "tasks list", "{'tasks': [{'id': '1.42'}, {'id': '1.41'}, {'id': '1.40'}, '...']}");
}

/* ---- hints ---- */

static void hints_are_told_for_the_node_that_has_missed_them(void **state)
{
    (void)state;
    struct shell_client client;
    struct hinted hinted;
    uint8_t buffer[256];
    stepped_cluster(3, 3, "");
    shell_client_connect(&client, stepped.nodes[0].port);
    shell_conversation_create(&client, "chat", "alice", "bob");
    stepped_pass(1000);
    stepped_stop(1);
    const struct message send = shell_send_make("chat", "alice", "hello", buffer);
    assert_int_equal(shell_client_ask(&client, &send).status.error, COLUMBA_OK);
    shell_client_close(&client);
    stepped_pass(5000);
    const struct node *node = stepped.nodes[0].node;
    core_hinted_get(node->core, topology_node_by_name(node->topology, slice_of_text("node1")),
                    &hinted);
    const uint64_t messages = hinted.messages, bytes = hinted.bytes;
    const char *kept = strdupa(text_of("'nodes': [{'name': 'node1', 'messages': %" PRIu64
                                       ", 'bytes': %" PRIu64 ", 'since_ms': %" PRIu64 "}]",
                                       messages, bytes, hinted.since_ms));
    expect(0, "hints pause", text_of("{'paused': true, %s}", kept));
    expect(0, "hints list", text_of("{'paused': true, %s}", kept));
    expect(0, "hints resume", text_of("{'paused': false, %s}", kept));
    expect(0, "status", text_of("{'nodes': [{}, {'hints': %" PRIu64 "}, {}]}", messages));
    expect(0, "netstats",
           text_of("{'peers': ['among', {'name': 'node1', 'hints': %" PRIu64
                   ", 'hint_bytes': %" PRIu64 "}]}",
                   messages, bytes));
}

static void hints_that_are_lost_are_in_the_log_once_each(void **state)
{
    (void)state;
    static const struct {
        struct core_counters counters;
        unsigned dropped, spoilt; /* what is told then */
    } minutes[] = {{{.hints_unreadable = 2}, 0, 2},
                   {{.hints_unreadable = 2, .hints_dropped = 7}, 7, 0},
                   {{.hints_unreadable = 2, .hints_dropped = 7}, 0, 0},
                   {{.hints_unreadable = 3, .hints_refused = 4, .hints_dropped = 16}, 9, 5},
                   {{.hints_unreadable = 3, .hints_refused = 10, .hints_dropped = 16}, 0, 6}};
    unsigned lines = 0;
    stepped.probe_ms = 60000;
    stepped_cluster(1, 1, "");
    for (size_t i = 0; i < sizeof minutes / sizeof *minutes; i++) {
        stepped.counters = &minutes[i].counters;
        stepped_pass(HINTS_TOLD_MS);
        lines += logged(0, text_of("WARN  hints_dropped: %u hints", minutes[i].dropped));
        lines += logged(0, text_of("WARN  hints_spoilt: %u hints", minutes[i].spoilt));
    }
    assert_int_equal(lines, 5);
    assert_int_equal(logged(0, "WARN  hints_"), 5);
}

/* ---- repairs ---- */

static struct event order;

static bool order_take(const struct event *event)
{
    order = event->type == EVENT_REPAIR ? *event : order;
    return event->type == EVENT_REPAIR;
}

static void a_repair_is_ordered_for_exactly_what_was_named(void **state)
{
    (void)state;
    const uint64_t both = table_bit(TABLE_MESSAGE) | table_bit(TABLE_WIDE);
    const struct {
        const char *command;
        uint64_t after, up_to, tables;
    } orders[] = {
        {"repair", 0, 0, 0},
        {"repair 010:18446744073709551615", 10, UINT64_MAX, 0},
        {"repair 18446744073709551614:09 --table PIN", UINT64_MAX - 1, 9, table_bit(TABLE_PIN)},
        {"repair --table WIDE,MESSAGE,WIDE", 0, 0, both},
        {"repair keyspace chat", UINT64_MAX, UINT64_C(0xefffffffffffffff), 0},
        {"repair keyspace other --table MESSAGE,WIDE", UINT64_C(0xf03fffffffffffff),
         UINT64_C(0xf07fffffffffffff), both},
    };
    static const char *const no_orders[][2] = {{"repair progress", "{}"},
                                               {"repair status", "{}"},
                                               {"repair keyspace none", "UNKNOWN_KEYSPACE"},
                                               {"repair --table PIN,none", "INVALID"},
                                               {"repair 5", "INVALID"}};
    stepped_cluster(1, 1, "");
    expect(0, "keyspace create other", "{'version': 2}");
    await_version(0, 2);
    stepped.takes = order_take;
    for (size_t i = 0; i < sizeof orders / sizeof *orders; i++) {
        order = (struct event){.repair.tables = UINT64_MAX};
        expect(0, orders[i].command, "{}");
        assert_int_equal(order.repair.after, orders[i].after);
        assert_int_equal(order.repair.up_to, orders[i].up_to);
        assert_int_equal(order.repair.tables, orders[i].tables);
    }
    for (size_t i = 0; i < sizeof no_orders / sizeof *no_orders; i++) {
        expect(0, no_orders[i][0], no_orders[i][1]);
        assert_int_equal(order.repair.tables, both);
    }
}

/* Not NULL: all tokens are repaired through 9, but this one only through 5. */
static const uint64_t *behind;

uint64_t __real_core_repaired_through_ms(const struct core *core, uint64_t first, uint64_t last);
uint64_t __wrap_core_repaired_through_ms(const struct core *core, uint64_t first, uint64_t last);
uint64_t __wrap_core_repaired_through_ms(const struct core *core, uint64_t first, uint64_t last)
{
    return behind == NULL ? __real_core_repaired_through_ms(core, first, last)
           : first <= *behind && *behind <= last ? 5000000005
                                                 : 5000000009;
}

static void only_its_range_is_behind(uint64_t token)
{
    const struct node *node = stepped.nodes[0].node;
    const char *ranges = "";
    for (uint64_t first = 0; first < TOKEN_STRETCHES_BEGIN;) {
        const uint64_t last = placement_range_at(node->topology, first).up_to;
        ranges = text_of("%s%s{'through_ms': 500000000%d}", ranges, first == 0 ? "" : ", ",
                         first <= token && token <= last ? 5 : 9);
        first = last + 1;
    }
    behind = &token;
    json_t *report = repair_ranges_report(node);
    behind = NULL;
    assert_fits(report, text_of("{'ranges': [%s]}", ranges));
}

static void a_range_is_repaired_no_further_than_any_of_its_tokens(void **state)
{
    (void)state;
    for (stepped.tokens = 1; stepped.tokens <= 3; stepped.tokens += 2) {
        stepped_cluster(1, 1, "");
        only_its_range_is_behind(0);
        only_its_range_is_behind(TOKEN_STRETCHES_BEGIN - 1);
        for (uint32_t i = 0; i < 2 * stepped.tokens; i++) {
            only_its_range_is_behind(stepped.nodes[0].node->topology->nodes->tokens[i / 2] + i % 2);
        }
        stepped_stop(0);
        stepped_wipe(0);
    }
}

static void hints_are_told_for_each_node_and_given_up_without_a_pause(void **state)
{
    (void)state;
    struct shell_client client;
    uint8_t buffer[256];
    stepped_cluster(5, 5, "");
    shell_client_connect(&client, stepped.nodes[0].port);
    shell_conversation_create(&client, "chat", "alice", "bob");
    stepped_stop(3);
    stepped_stop(4);
    const struct message send = shell_send_make("chat", "alice", "hello", buffer);
    assert_int_equal(shell_client_ask(&client, &send).status.error, COLUMBA_OK);
    shell_client_close(&client);
    await(0, "hints list", "{'nodes': ['among', {'name': 'node3'}, {'name': 'node4'}]}");
    expect(0, "hints truncate", "{'paused': false}");
    expect(0, "repair status", "{'ranges': [{'through_ms': null}, '...']}");
}

static void as_many_tasks_as_a_node_can_have_are_all_told_with_their_pace(void **state)
{
    (void)state;
    stepped_cluster(1, 1, "");
    struct tasks *tasks = core_tasks(stepped.nodes[0].node->core);
    char all[1024] = "";
    for (unsigned i = 0; i < TASKS_MAX; i++) {
        task_advance(task_begin(tasks, TASK_CLEAN, wall_clock_ms() - 2000), 10, 0);
        strcat(all, i == 0 ? "{'per_s': 5.0}" : ", {'per_s': 5.0}");
    }
    expect(0, "tasks list", text_of("{'tasks': [%s]}", all));
    expect(0, "netstats", text_of("{'tasks': [%s]}", all));
}

/* 4, 8 and 16 GiB. */
static void stats_by_node(struct engine *engine, struct engine_stats *out_stats)
{
    unsigned i = 0;
    while (stepped.nodes[i].engine != engine) {
        i++;
    }
    *out_stats = (struct engine_stats){.bytes_on_disk = 4 * CONFIG_GIB << i};
}

static void a_plan_goes_by_the_loads_of_all_and_lasts_as_long_as_its_greatest_move(void **state)
{
    (void)state;
    unsigned first_is_greater = 0;
    stepped.engines.stats = stats_by_node;
    stepped_cluster(3, 2, "");
    const struct slice middle = stepped.nodes[0].node->topology->nodes[1].name;
    expect(0, text_of("move %s 5", (const char *)middle.data), "{}"); /* their shares differ */
    for (unsigned i = 0; i < 3; i++) {
        await_rest(i, 3);
        json_t *plan = report_of(i, "decommission --dry-run");
        json_int_t bytes[2], all, seconds;
        double share;
        assert_int_equal(json_unpack(plan, "{s:[{s:I, s:F}, {s:I}], s:I, s:I}", "moves", "bytes",
                                     &bytes[0], "share", &share, "bytes", &bytes[1], "bytes", &all,
                                     "seconds", &seconds),
                         0);
        json_decref(plan);
        assert_in_range((double)bytes[0] / share / MIB, 14 * 1024 - 1, 14 * 1024);
        assert_in_range(all - bytes[0] - bytes[1], 0, 1);
        assert_in_range(seconds - bytes[bytes[1] > bytes[0]] / (20 * MIB), 5, 6);
        first_is_greater += bytes[0] > bytes[1] + 50 * MIB;
    }
    assert_true(first_is_greater > 0);
}

static void whichever_node_is_rebuilt_it_is_no_copy_of_one_that_is_replaced(void **state)
{
    (void)state;
    stepped_cluster(3, 3, "");
    for (unsigned asked = 0; asked < 3; asked++) {
        const unsigned rebuilt = (asked + 1) % 3, gone = (asked + 2) % 3;
        const char *replace =
            strdupa(text_of("topology join a 127.0.0.1 9 dc1 r%u 4 node%u --dry-run", gone, gone));
        stepped_stop(gone);
        says(rebuilt, GOSSIP_STATUS, "REBUILDING");
        await(asked, replace, "INVALID: ~may hold the only current copy");
        says(rebuilt, GOSSIP_STATUS, "NORMAL");
        await(asked, replace, "{}");
        assert_int_equal(stepped_start(gone), COLUMBA_OK);
    }
}

static void other_tokens_are_told_also_of_a_node_that_was_up_before(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    stepped.has_errors = true;
    says(1, GOSSIP_TOPOLOGY_REFUSES, "whatever");
    says(1, GOSSIP_TOKENS_HASH, "12345678");
    STEPPED_UNTIL(logged(0, "ERROR other_tokens: node1 computes") == 1)
}

static void the_ring_is_watched_closely_only_while_some_node_has_not_done_its_part(void **state)
{
    (void)state;
    static const uint8_t zero[8];
    stepped_cluster(2, 2, "");
    for (unsigned i = 0; i < 2; i++) {
        struct node *other = stepped.nodes[!i].node;
        const uv_handle_t *timer = (uv_handle_t *)&stepped.nodes[i].node->ring.timer;
        assert_false(uv_is_active(timer));
        (void)gossip_state_set(other->gossiper.gossip, GOSSIP_TOPOLOGY_SETTLED, slice_of(zero, 8));
        STEPPED_UNTIL(uv_is_active(timer))
        gossiper_ring_set(other);
        STEPPED_UNTIL(!uv_is_active(timer))
    }
}

int test_stepped_reports(void)
{
    const struct CMUnitTest tests[] = {
        STEPPED_TEST(the_cluster_is_told_by_data_centres_racks_and_versions),
        STEPPED_TEST(a_version_that_is_no_text_hides_no_node),
        STEPPED_TEST(ranges_and_partitions_are_told_with_the_nodes_that_hold_them),
        STEPPED_TEST(what_store_and_core_have_counted_is_told_under_its_name),
        STEPPED_TEST(a_node_tells_of_its_process_and_its_connections),
        STEPPED_TEST(latencies_are_told_by_their_kinds_and_in_microseconds),
        STEPPED_TEST(tasks_that_move_data_are_shown_and_no_more_begun_than_there_is_room_for),
        STEPPED_TEST(hints_are_told_for_the_node_that_has_missed_them),
        STEPPED_TEST(hints_that_are_lost_are_in_the_log_once_each),
        STEPPED_TEST(a_repair_is_ordered_for_exactly_what_was_named),
        STEPPED_TEST(a_range_is_repaired_no_further_than_any_of_its_tokens),
        STEPPED_TEST(hints_are_told_for_each_node_and_given_up_without_a_pause),
        STEPPED_TEST(as_many_tasks_as_a_node_can_have_are_all_told_with_their_pace),
        STEPPED_TEST(a_plan_goes_by_the_loads_of_all_and_lasts_as_long_as_its_greatest_move),
        STEPPED_TEST(whichever_node_is_rebuilt_it_is_no_copy_of_one_that_is_replaced),
        STEPPED_TEST(other_tokens_are_told_also_of_a_node_that_was_up_before),
        STEPPED_TEST(the_ring_is_watched_closely_only_while_some_node_has_not_done_its_part),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
