/*
 * What an operator relies on: a small file is enough, everything has its documented default and its
 * unit, and every mistake is told with its line and with what would be right.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <unistd.h>

#include <cmocka.h>

#include "node/core/core.h"
#include "node/shell/config/config.h"
#include "node/shell/config/option.h"
#include "node/shell/config/units.h"

#define SMALLEST "node_name: node1\ndata_directory: /tmp/d\n"

static struct config_problem problem;

static struct config parsed(const char *yaml)
{
    struct config config;
    enum columba_error error = config_parse(&config, "c.yaml", slice_of_text(yaml), &problem);
    if (error != COLUMBA_OK) {
        fail_msg("%s", problem.text);
    }
    return config;
}

static void refused(const char *yaml, const char *first, const char *second)
{
    struct config config;
    problem.text[0] = '\0';
    assert_int_equal(config_parse(&config, "c.yaml", slice_of_text(yaml), &problem),
                     ERR_CONFIGURATION);
    if (strstr(problem.text, first) != problem.text || strstr(problem.text, second) == NULL) {
        fail_msg("expected \"%s … %s\", got \"%s\"", first, second, problem.text);
    }
}

static void null_is_an_empty_value_unless_it_is_quoted(void **state)
{
    (void)state;
    struct config config = parsed(SMALLEST "backup_directory: ~\npush_command: null\n"
                                           "audit_log: NULL\npush_url: Null\nuser: 'null'\n");
    assert_string_equal(config.backup_directory, "");
    assert_string_equal(config.push_command, "");
    assert_string_equal(config.audit_log, "");
    assert_string_equal(config.push_url, "");
    assert_string_equal(config.user, "null");
    config_clear(&config);
    refused("node_name: node1\ndata_directory: ~\n", "c.yaml:2: data_directory", "not allowed");
}

/* Else what is tried on bare cores and in the simulator is not what an operator gets. */
static void a_bare_core_has_the_times_and_paces_of_a_node(void **state)
{
    (void)state;
    const uint64_t day_ms = UINT64_C(24) * 3600 * 1000;
    struct config config = parsed(SMALLEST);
    struct core_config core;
    core_config_defaults(&core);
#define SAME(name) assert_int_equal(core.name, config.name)
    SAME(write_timeout_ms);
    SAME(read_timeout_ms);
    SAME(speculative_read_ms);
    SAME(fanout_members_max);
    SAME(takeover_delay_ms);
    SAME(hint_window_ms);
    SAME(hint_bytes_max);
    SAME(hints_bytes_max);
    SAME(hint_bytes_per_s);
    SAME(log_retention_ms);
    SAME(repair_bytes_per_s);
    SAME(repair_pause_ms);
#undef SAME
    /* A hint or a backup of a month ago brings nothing back. */
    assert_true(core.hint_life_ms == 30 * day_ms && core.remains_kept_ms == 30 * day_ms);
    assert_true(core.records_kept_ms == 60 * day_ms && core.garbage_round_ms == 7 * day_ms);
    config_clear(&config);
}

static void two_lines_are_a_node_with_the_documented_defaults(void **state)
{
    (void)state;
    struct config config = parsed(SMALLEST);
    assert_string_equal(config.cluster_name, "columba");
    assert_string_equal(config.listen_address.host, "127.0.0.1");
    assert_int_equal(config.listen_address.port, 7411);
    assert_int_equal(config.num_tokens, 16);
    assert_int_equal(config.write_timeout_ms, 2000);
    assert_int_equal(config.read_timeout_ms, 5000);
    assert_int_equal(config.fanout_members_max, 1024);
    assert_int_equal(config.commit_sync, COMMIT_SYNC_BATCH);
    assert_int_equal(config.node_count, 1);
    assert_string_equal(config.nodes[0].name, "node1");
    assert_int_equal(config.factor_count, 1);
    assert_string_equal(config.factors[0].datacenter, "dc1");
    assert_int_equal(config.factors[0].factor, 1);
    config_clear(&config);
    config = parsed(SMALLEST "nodes:\n  - {name: node1, address: 127.0.0.1}\n"
                             "  - {name: node2, address: 127.0.0.2}\n");
    assert_int_equal(config.factors[0].factor, 3);
    config_clear(&config);
}

static void quantities_have_units(void **state)
{
    (void)state;
    struct config config = parsed(SMALLEST "memtable_size: 128MiB\nprobe_interval: 200ms\n"
                                           "drain_timeout: 0\nlimits: {peer_output_max: 3 MB}\n"
                                           "takeover_delay: 1m\n");
    assert_int_equal(config.memtable_bytes, 128 * MIB);
    assert_int_equal(config.probe_interval_ms, 200);
    assert_int_equal(config.drain_timeout_ms, 0);
    assert_int_equal(config.peer_output_max_bytes, 3000000);
    assert_int_equal(config.takeover_delay_ms, 60000);
    config_clear(&config);
}

static void units_are_told_in_the_largest_that_loses_nothing(void **state)
{
    (void)state;
    char text[UNITS_TEXT_BYTES];
    units_format_bytes(64 * MIB, text);
    assert_string_equal(text, "64MiB");
    units_format_bytes(1000, text);
    assert_string_equal(text, "1000B");
    units_format_bytes(0, text);
    assert_string_equal(text, "0B");
    units_format_duration(30 * CONFIG_DAY_MS, text);
    assert_string_equal(text, "30d");
    units_format_duration(1500, text);
    assert_string_equal(text, "1500ms");
    uint64_t value;
    assert_false(units_parse_bytes("18446744073709551616B", &value));
    assert_false(units_parse_bytes("16777216TiB", &value));
    assert_false(units_parse_number("18446744073709551616", &value));
    assert_false(units_parse_bytes("B", &value));
    assert_true(units_parse_bytes("18446744073709551615B", &value));
    assert_true(value == UINT64_MAX);
    assert_true(units_parse_duration("2h", &value));
    assert_int_equal(value, 7200000);
    assert_true(units_parse_duration("2d", &value));
    assert_int_equal(value, 172800000);
    assert_true(units_parse_bytes("16777215TiB", &value));
    units_format_bytes(3000000, text); /* not in thousands */
    assert_string_equal(text, "3000000B");
    for (const char *const *wrong = (const char *const[]){"", "/", ":", "1/", "1:", "1 ", NULL};
         *wrong != NULL; wrong++) {
        assert_false(units_parse_number(*wrong, &value));
    }
}

static void the_node_takes_its_place_from_the_list(void **state)
{
    (void)state;
    struct config config =
        parsed("node_name: b\ndata_directory: d\nnodes:\n"
               "  - {name: bb, address: 127.0.0.1:7411, datacenter: east, rack: r1}\n"
               "  - {name: b, address: '[::1]:7500', datacenter: west, rack: r2}\n"
               "keyspace:\n  replication: {east: 1, west: 1}\n");
    assert_int_equal(config.self, 1);
    assert_string_equal(config.datacenter, "west");
    assert_string_equal(config.rack, "r2");
    assert_string_equal(config.listen_address.host, "::1");
    assert_int_equal(config.listen_address.port, 7500);
    assert_int_equal(config.factor_count, 2);
    config_clear(&config);
}

static void units_of_a_thousand_and_of_1024_are_not_the_same(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        uint64_t bytes;
    } sizes[] = {{"1KB", 1000},
                 {"1KiB", 1024},
                 {"3MB", 3000000},
                 {"3MiB", 3145728},
                 {"1GB", 1000000000},
                 {"1GiB", 1073741824},
                 {"2TB", UINT64_C(2000000000000)},
                 {"2TiB", UINT64_C(2199023255552)},
                 {"77B", 77}};
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
        uint64_t bytes = 0;
        assert_true(units_parse_bytes(sizes[i].text, &bytes));
        assert_int_equal(bytes, sizes[i].bytes);
    }
}

#define FIRST_NODE "nodes:\n  - {name: node1, address: 127.0.0.1}\n"
#define EAST                                                                                       \
    "  - {name: b, address: 127.0.0.2, datacenter: east}\n"                                        \
    "  - {name: c, address: 127.0.0.3, datacenter: east}\n"

static const struct mistake {
    const char *yaml;
    const char *place;
    const char *text;
} mistakes[] = {
    {"data_directory: d\n", "c.yaml: node_name", "must be given"},
    {SMALLEST FIRST_NODE "keyspace:\n  replication: {dc1: 1}\n  replication_factor: 1\n",
     "c.yaml:7: keyspace.replication_factor: conflicts with replication in line 6; give only one",
     ""},
    {"", "c.yaml: node_name", "must be given"},
    {SMALLEST "listne: 127.0.0.1\n", "c.yaml:3: listne: unknown key", "listen, "},
    {SMALLEST "limits:\n  conections_max: 3\n", "c.yaml:4: conections_max: unknown key in limits",
     "connections_max"},
    {SMALLEST "keyspace: {durable: true}\n", "c.yaml:3: durable: unknown key in keyspace",
     "replication_factor"},
    {SMALLEST "rack: a\n\nrack: b\n", "c.yaml:5: rack: given twice", "line 3"},
    {SMALLEST "num_tokens: many\n", "c.yaml:3: num_tokens: \"many\"", "from 1 to 256"},
    {SMALLEST "num_tokens: 0\n", "c.yaml:3: num_tokens", "from 1 to 256"},
    {SMALLEST "num_tokens: 257\n", "c.yaml:3: num_tokens", "from 1 to 256"},
    {SMALLEST "num_tokens: -1\n", "c.yaml:3: num_tokens", "from 1 to 256"},
    {SMALLEST "num_tokens: 1x\n", "c.yaml:3: num_tokens", "from 1 to 256"},
    {SMALLEST "num_tokens: [1]\n", "c.yaml:3: num_tokens", "not a list"},
    {SMALLEST "memtable_size: 64\n", "c.yaml:3: memtable_size", "with its unit"},
    {SMALLEST "memtable_size: 90x2\n", "c.yaml:3: memtable_size", "MiB"},
    {SMALLEST "memtable_size: 1KiB\n", "c.yaml:3: memtable_size", "from 1MiB to 16GiB"},
    {SMALLEST "write_timeout: 2 sec\n", "c.yaml:3: write_timeout", "ms, s, m, h or d"},
    {SMALLEST "commit_sync: never\n", "c.yaml:3: commit_sync", "one of batch, periodic"},
    {SMALLEST "keyspace: chat\n", "c.yaml:3: keyspace", "must be a map, not a single value"},
    {SMALLEST "nodes: 3\n", "c.yaml:3: nodes", "must be a list of nodes, not a single value"},
    {SMALLEST "rack: \"a\\0b\"\n", "c.yaml:3: rack", "not text containing a NUL byte"},
    {SMALLEST "keyspace: {read_consistency: SERIAL}\n", "c.yaml:3: keyspace.read_consistency",
     "QUORUM"},
    {SMALLEST "rack: \"a\\0b\"\n", "c.yaml:3: rack", "NUL"},
    {SMALLEST "rack: \"a\\x07b\"\n", "c.yaml:3: rack", "without control characters"},
    {SMALLEST "advertise: 0.0.0.0\n", "c.yaml:3: advertise", "that others can reach"},
    {SMALLEST "advertise: db1\n", "c.yaml:3: advertise", "needs `identity`"},
    {SMALLEST "listen: 127.example\n", "c.yaml:3: listen", "not a loopback address"},
    {SMALLEST "listen: local/host:7411\n", "c.yaml:3: listen", "not an IP address"},
    {SMALLEST "listen: 127.0.0.1:70000\n", "c.yaml:3: listen", "not an IP address"},
    {SMALLEST "listen: 0.0.0.0:7411\n", "c.yaml:3: listen", "identity"},
    {SMALLEST "listen: 0.0.0.0:7411\ninsecure_listen: true\n", "c.yaml:3: listen",
     "not a loopback"},
    {SMALLEST "identity: id\ninsecure_listen: true\n", "c.yaml:4: insecure_listen",
     "only one of them"},
    {SMALLEST "audit_members: true\n", "c.yaml:3: audit_members", "needs audit_log"},
    {SMALLEST "nodes: []\n", "c.yaml:3: nodes", "1 to 1024"},
    {SMALLEST "nodes: {}\n", "c.yaml:3: nodes", "must be a list of nodes, not a map"},
    {SMALLEST "nodes: [a]\n", "c.yaml:3: a node must be a map", "not a single value"},
    {SMALLEST "nodes:\n  - {name: node2, address: 127.0.0.1}\n", "c.yaml:1: node_name: node1",
     "line 3"},
    {SMALLEST "nodes:\n  - {name: node1}\n", "c.yaml:4: a node needs", "address"},
    {SMALLEST "nodes:\n  - {name: node1, address: 0.0.0.0}\n", "c.yaml:4: address", "can reach"},
    {SMALLEST "nodes:\n  - {name: node1, address: 127.0.0.1, port: 1}\n",
     "c.yaml:4: port: unknown key", "name, address, datacenter, rack"},
    {SMALLEST "nodes:\n  - {name: node1, address: 127.0.0.1}\n"
              "  - {name: node1, address: 127.0.0.2}\n",
     "c.yaml:5: two nodes", "node1"},
    {SMALLEST "nodes:\n  - {name: node1, address: 127.0.0.1}\n"
              "  - {name: node2, address: 127.0.0.1:7411}\n",
     "c.yaml:5: the nodes node1 and node2", "same address"},
    {SMALLEST "rack: r9\nnodes:\n  - {name: node1, address: 127.0.0.1, rack: r1}\n",
     "c.yaml:3: rack: \"r9\"", "r1"},
    {SMALLEST "keyspace: {replication: {mars: 3}}\n", "c.yaml:3: replication", "mars"},
    {SMALLEST "keyspace: {replication: {dc1: 17}}\n", "c.yaml:3: dc1", "0 to 16"},
    {SMALLEST "keyspace: {replication: {dc1: 0}}\n", "c.yaml:3: replication: 0 replicas",
     "1 to 16"},
    {SMALLEST "keyspace: {replication_factor: 3}\n", "c.yaml:3: replication",
     "a quorum of 3 replicas is 2, but the nodes can hold only 1"},
    {SMALLEST "keyspace: {replication_factor: 2}\n", "c.yaml:3: replication",
     "a quorum of 2 replicas is 2, but the nodes can hold only 1"},
    {SMALLEST "nodes:\n  - {name: node1, address: 127.0.0.1}\n", "c.yaml", "UNAVAILABLE"},
    {SMALLEST "keyspace: {replication: {dc1: 1}, replication_factor: 1}\n",
     "c.yaml:3: keyspace.replication_factor", "only one of them"},
    {SMALLEST "a: [b\n", "c.yaml:4: not valid YAML", "flow sequence"},
    {SMALLEST "\track: a\n", "c.yaml:3: not valid YAML", "tab"},
    {"- a\n", "c.yaml:1: a configuration is a map of options", "not a list"},
    {"? [a]\n: b\n", "c.yaml:1: a key must be a word", "not a list"},
    {SMALLEST "rack: *nowhere\n", "c.yaml:3: not valid YAML", "undefined alias"},
    {SMALLEST "listen: he?re\n", "c.yaml:3: listen: \"he?re\" is not", "as in 127.0.0.1:7411"},
    {SMALLEST "nodes: [{name: node1, address: 10.0.0.1}, {name: b, address: 10.0.0.2}]\n",
     "c.yaml:3: listen: 10.0.0.1 is not a loopback address", "identity"},
    {SMALLEST "datacenter: east\nnodes: [{name: node1, address: 127.0.0.1}]\n",
     "c.yaml:3: datacenter: \"east\"", "says dc1 for this node"},
    {SMALLEST "limits:\n  connection_output: 4097KiB\n  connection_output_max: 4MiB\n",
     "c.yaml:4: limits.connection_output: must not be above", "connection_output_max"},
    {SMALLEST "join: 127.0.0.2\nreplace: node1\n", "c.yaml:4: replace: node1 is", "own name"},
    {SMALLEST "rack: \"a\\x7fb\"\n", "c.yaml:3: rack", "without control characters"},
    {SMALLEST "rack: \"a\\x1fb\"\n", "c.yaml:3: rack", "without control characters"},
    {SMALLEST "cluster_name: ''\n", "c.yaml:3: cluster_name", "text of 1 to 64 bytes"},
    {SMALLEST "commit_sync: batcH\n", "c.yaml:3: commit_sync", "one of"},
    {SMALLEST "commit_sync: bat\n", "c.yaml:3: commit_sync", "one of"},
    {SMALLEST "commit_sync: batches\n", "c.yaml:3: commit_sync", "one of"},
    {SMALLEST "limits: {user_sends_per_s: ''}\n", "c.yaml:3: limits.user_sends_per_s", "whole"},
    {SMALLEST "disk_reserve: MiB\n", "c.yaml:3: disk_reserve", "a size from 0B"},
    {SMALLEST "hints.most: 1GiB\n", "c.yaml:3: hints.most: unknown key; allowed keys: clu", ""},
    {SMALLEST "hints.max: 1GiB\nhints: {max: 2GiB}\n", "c.yaml:4: hints.max: given twice", ""},
    {SMALLEST "hints: {hints.max: 2GiB}\n", "c.yaml:3: hints.max: unknown key in hints", ""},
    {SMALLEST "memory_limit: 2G\n", "c.yaml:3: memory_limit", "GiB"},
    {SMALLEST "num_tokens: 1.000\n", "c.yaml:3: num_tokens", "whole number"},
    {SMALLEST "num_tokens: 1.55e+01\n", "c.yaml:3: num_tokens", "whole number"},
    {SMALLEST "num_tokens: 1e+999\n", "c.yaml:3: num_tokens", "whole number"},
    {SMALLEST "http_listen: true\n", "c.yaml:3: http_listen", "`off` or an address"},
    {SMALLEST "commit_sync: true\n", "c.yaml:3: commit_sync", "one of"},
    {SMALLEST "join: [[a]]\n", "c.yaml:3: join", "not a list"},
    {SMALLEST "push_recheck_url: http://relay/recheck\n", "c.yaml:3: push_recheck_url",
     "push_secret"},
    {SMALLEST "push_command: |\n  a\n  b\n", "c.yaml:3: push_command", "control characters"},
    {SMALLEST "replication: {dc1: 1}\n", "c.yaml:3: replication: unknown key;", ""},
    {SMALLEST "limits: {name: a}\n", "c.yaml:3: name: unknown key in limits", "keys: connections_"},
    {SMALLEST "nodes: [{name: node1, address: 127.0.0.1}]\nnodes: []\n",
     "c.yaml:4: nodes: given twice", "first in line 3"},
    {SMALLEST "nodes: [{rack: a, rack: a}]\n", "c.yaml:3: rack: given twice", ""},
    {SMALLEST "nodes: [{address: 127.0.0.1, address: 127.0.0.1}]\n", "c.yaml:3: address", "twice"},
    {SMALLEST "nodes: [{name: [a]}]\n", "c.yaml:3: name: must be text", "1 to 64 bytes"},
    {SMALLEST "nodes: [{name: \"a\\x1fb\"}]\n", "c.yaml:3: name", "control characters"},
    {SMALLEST "nodes: [{name: \"\\ta\"}]\n", "c.yaml:3: name", "control characters"},
    {SMALLEST "nodes: [{name: \"a\\t\"}]\n", "c.yaml:3: name", "control characters"},
    {SMALLEST "rack: \"\\ta\"\n", "c.yaml:3: rack", "control characters"},
    {SMALLEST "rack: \"a\\t\"\n", "c.yaml:3: rack", "control characters"},
    {SMALLEST "write_timeout: 9ms\n", "c.yaml:3: write_timeout: \"9ms\"", "from 10ms to 10m,"},
    {SMALLEST "keyspace: {replication: {dc: 1}}\n", "c.yaml:3: replication: no node", "centre dc"},
    {SMALLEST "keyspace: {replication: {dc10: 1}}\n", "c.yaml:3: replication: no node", "dc10"},
    {SMALLEST "keyspace: {replication: {dc1: 1x}}\n", "c.yaml:3: dc1: the replicas", ""},
    {SMALLEST "limits: {replication: {dc1: 1}}\n", "c.yaml:3: replication: unknown key in", ""},
    {SMALLEST "keyspace: {replications: {dc1: 1}}\n", "c.yaml:3: replications: unknown key", ""},
    {SMALLEST "keyspaces: {}\n", "c.yaml:3: keyspaces: unknown key;", ""},
    {SMALLEST "limitss: {}\n", "c.yaml:3: limitss: unknown key;", ""},
    {SMALLEST "nodess: []\n", "c.yaml:3: nodess: unknown key;", ""},
    {SMALLEST "nodes: [{names: a}]\n", "c.yaml:3: names: unknown key", ""},
    {SMALLEST "nodes: [{addresses: a}]\n", "c.yaml:3: addresses: unknown key", ""},
    {SMALLEST "nodes: [{datacenters: a}]\n", "c.yaml:3: datacenters: unknown key", ""},
    {SMALLEST "nodes: [{racks: a}]\n", "c.yaml:3: racks: unknown key", ""},
    {SMALLEST "rack: rack10\n" FIRST_NODE, "c.yaml:3: rack: \"rack10\"", "says rack1 "},
    {SMALLEST "---\na\n---\nbb\n", "c.yaml:4: a configuration is one YAML document", ""},
    {SMALLEST "nodes: [{address: [a]}]\n", "c.yaml:3: address: must be an IP address", ""},
    {SMALLEST "nodes: [{address: not here}]\n", "c.yaml:3: address: must be an IP address",
     "127.0.0.1:7411"},
    {SMALLEST FIRST_NODE "  - {address: 127.0.0.2}\n", "c.yaml:5: a node needs a name", ""},
    {SMALLEST FIRST_NODE "  - {name: b}\n", "c.yaml:5: a node needs a name", ""},
    {SMALLEST FIRST_NODE "  - {name: b, address: 127.0.0.2}\n  - {name: b, address: 127.0.0.3}\n",
     "c.yaml:6: two nodes have the name b", ""},
    {SMALLEST "keyspace: {replication: 3}\n", "c.yaml:3: replication: must be a map from",
     "single"},
    {SMALLEST "keyspace: {replication: {dc1: 1, dc1: 1}}\n", "c.yaml:3: dc1: given twice", ""},
    {SMALLEST "keyspace: {replication: {dc1: [1]}}\n", "c.yaml:3: dc1: the replicas", "0 to 16"},
    {SMALLEST "keyspace: {replication: {dc1: one}}\n", "c.yaml:3: dc1: the replicas", "0 to 16"},
    {SMALLEST "keyspace:\n  replication: {dc1: 1}\n  replication: {dc1: 1}\n",
     "c.yaml:5: replication: given twice", "first in line 4"},
    {SMALLEST FIRST_NODE EAST "keyspace: {replication: {dc1: 9, east: 8}}\n",
     "c.yaml:7: replication: 17 replicas over all data centres", "1 to 16"},
    {SMALLEST FIRST_NODE EAST "keyspace: {replication: {dc1: 3, east: 1}}\n",
     "c.yaml:7: replication: a quorum of 4 replicas is 3, but the nodes can hold only 2",
     "factor to 2,"},
    {SMALLEST "rack: \xff\n", "c.yaml: not valid YAML: invalid leading UTF-8 octet", ""},
    {SMALLEST "a: [b\n", "c.yaml:4: not valid YAML: did not find", "']', while parsing"},
    {SMALLEST "---\ndata_key_file: keys\n", "c.yaml:4: a configuration is one YAML document",
     "---"},
    {SMALLEST "---\n---\nmore\n", "c.yaml:5: a configuration is one YAML document", "---"},
    {SMALLEST "...\ndata_key_file: keys\n", "c.yaml:4: not valid YAML", "document start"},
};

static void every_mistake_is_told_with_its_line_and_with_what_is_allowed(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof mistakes / sizeof *mistakes; i++) {
        refused(mistakes[i].yaml, mistakes[i].place, mistakes[i].text);
    }
}

static void deep_nesting_is_refused(void **state)
{
    (void)state;
    char yaml[20001];
    memset(yaml, '[', sizeof yaml - 1);
    yaml[sizeof yaml - 1] = '\0';
    refused(yaml, "c.yaml", "not valid YAML");
}

static void a_missing_file_is_named(void **state)
{
    (void)state;
    struct config config;
    assert_int_equal(config_load(&config, "/nonexistent/c.yaml", &problem), ERR_IO);
    assert_non_null(strstr(problem.text, "/nonexistent/c.yaml: cannot be read: No such file"));
    assert_int_equal(config_load(&config, "/", &problem), ERR_IO);
    assert_string_equal(problem.text, "/: cannot be read: Is a directory");
}

/* Not inline: gcc would take what the stream has allocated for the pointer to it. */
__attribute__((noinline)) static char *printed(const struct config *config)
{
    char *text = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&text, &size);
    config_print(config, out);
    fclose(out);
    return text;
}

static void what_is_printed_loads_as_the_same(void **state)
{
    (void)state;
    struct config config =
        parsed("node_name: \"b: \\\"2\\\"\"\ndata_directory: d\nmemtable_size: 65MiB\nnodes:\n"
               "  - {name: a, address: 127.0.0.1:7411, datacenter: east, rack: r1}\n"
               "  - {name: 'b: \"2\"', address: '[::1]:7500', datacenter: west, rack: r2}\n"
               "keyspace:\n  replication: {east: 1, west: 2}\n  write_consistency: ALL\n");
    char *first = printed(&config);
    struct config again = parsed(first);
    char *second = printed(&again);
    assert_string_equal(first, second);
    assert_int_equal(again.memtable_bytes, 65 * MIB);
    assert_int_equal(again.factors[1].factor, 2);
    assert_string_equal(again.nodes[1].name, "b: \"2\"");
    free(first);
    free(second);
    config_clear(&config);
    config_clear(&again);
}

static void the_longest_text_is_printed_whole(void **state)
{
    (void)state;
    static char yaml[8192] = SMALLEST "push_command: '";
    memset(yaml + strlen(yaml), '"', 4096);
    struct config config = parsed(strcat(yaml, "'\n"));
    char *text = printed(&config);
    struct config again = parsed(text);
    assert_int_equal(strlen(again.push_command), 4096);
    free(text);
    config_clear(&config);
    config_clear(&again);
}

/* The example that is installed is the defaults, printed: node2's differs by its name only. */
static void the_example_with_its_nodes_keeps_three_replicas(void **state)
{
    (void)state;
    struct config config = parsed("node_name: node1\ndata_directory: d\n");
    char *example = printed(&config);
    char *nodes = strstr(example, "\n# nodes:\n");
    assert_non_null(nodes);
    for (; nodes != NULL; nodes = strstr(nodes + 1, "\n# ")) {
        memmove(nodes + 1, nodes + 3, strlen(nodes + 3) + 1);
    }
    char *identity = strstr(example, "identity: \"\"");
    assert_non_null(identity);
    memcpy(identity, "identity: id", 12);
    *strstr(strstr(example, "\nnode_name: "), "1") = '2';
    struct config cluster = parsed(example);
    assert_int_equal(cluster.node_count, 3);
    assert_int_equal(cluster.factors[0].factor, 3);
    assert_string_equal(cluster.rack, "rack2");
    free(example);
    config_clear(&config);
    config_clear(&cluster);
}

/* A restore goes up to such a moment: one that is misread brings back what was to be undone. */
static void a_moment_is_read_with_its_zone_or_not_at_all(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        uint64_t unix_ms; /* 0: it is none */
    } moments[] = {
        {"2001-09-09T01:46:40Z", 1000000000000},
        {"2001-09-09 01:46:40Z", 1000000000000},
        {"2001-09-09T03:16:40+01:30", 1000000000000},
        {"2001-09-08T20:46:40.5-05:00", 1000000000500},
        {"2001-09-09T01:46:40.012Z", 1000000000012},
        {"2001-09-09T01:46:40.123999Z", 1000000000123},
        {"1970-01-01T00:00:01Z", 1000},
        {"2128-06-11T08:53:20Z", 5000000000000},
        {"1970-01-01T00:00:00.5Z", 0},
        {"2001-09-09T01:46:40", 0},
        {"2001-09-09T01:46:40.Z", 0},
        {"2001-09-09T01:46:40Z ago", 0},
        {"2001-09-09_01:46:40Z", 0},
        {"2001-09-09-01:46:40Z", 0},
        {"2001-09-09T01:46:40:5Z", 0},
        {"2001-02-29T01:46:40Z", 0},
        {"2001-09-09", 0},
        {"", 0},
    };
    setenv("TZ", "FAR-5:30", 1); /* the machine's own does not count */
    for (size_t i = 0; i < sizeof moments / sizeof moments[0]; i++) {
        uint64_t unix_ms = 0;
        assert_int_equal(units_parse_time(moments[i].text, &unix_ms), moments[i].unix_ms != 0);
        assert_int_equal(unix_ms, moments[i].unix_ms);
    }
}

/* `line` stands so many times between the two others, with its number for each #. */
static const char *repeated(const char *before, const char *line, unsigned count, const char *after)
{
    static char yaml[128 * KIB];
    int used = sprintf(yaml, SMALLEST "%s", before);
    for (unsigned i = 1; i <= count; i++) {
        for (const char *at = line; *at != '\0'; at++) {
            used += *at == '#' ? sprintf(yaml + used, "%u", i) : sprintf(yaml + used, "%c", *at);
        }
    }
    strcpy(yaml + used, after);
    return yaml;
}

static void taken(const char *yaml)
{
    struct config config = parsed(yaml);
    config_clear(&config);
}

static void each_limit_may_be_reached_and_not_passed(void **state)
{
    (void)state;
    static const struct {
        const char *before, *line, *after, *refusal;
        unsigned most;
    } limits[] = {
        {"nodes:\n", "  - {name: node#, address: '127.0.0.1:#'}\n", "", "must name 1 to",
         NODES_MAX},
        {"keyspace: {replication_factor: 1}\nnodes:\n",
         "  - {name: node#, address: 127.0.0.#, datacenter: dc#}\n", "",
         ":4: nodes: more than 8 data centres", DATACENTERS_MAX},
        {"rack: ", "r", "\n", "must be text of 0 to 64 bytes", NODE_NAME_MAX_BYTES},
        {"nodes:\n  - {name: node1, address: 127.0.0.1, rack: ", "r",
         "}\nkeyspace: {replication_factor: 1}\n", "must be text of 1 to", NODE_NAME_MAX_BYTES},
    };
    for (size_t i = 0; i < sizeof limits / sizeof *limits; i++) {
        taken(repeated(limits[i].before, limits[i].line, limits[i].most, limits[i].after));
        refused(repeated(limits[i].before, limits[i].line, limits[i].most + 1, limits[i].after),
                "c.yaml", limits[i].refusal);
    }

    taken(
        repeated("keyspace: {replication: {dc1: 2, dc2: 2, dc3: 2, dc4: 2, dc5: 2, dc6: 2, dc7: 2,"
                 " dc8: 2}, read_consistency: ONE, write_consistency: ONE}\nnodes:\n",
                 "  - {name: node#, address: 127.0.0.#, datacenter: dc#}\n"
                 "  - {name: other#, address: 127.0.1.#, datacenter: dc#}\n",
                 DATACENTERS_MAX, ""));
    refused(repeated("keyspace:\n  replication:\n", "    dc#: 1\n", DATACENTERS_MAX + 1, ""),
            "c.yaml", "must name 1 to 8 data centres");
    refused(SMALLEST "keyspace: {replication: {}}\n", "c.yaml", "must name 1 to 8 data centres");
    const char *node = "  - {name: node#, address: 127.0.0.#}\n";
    taken(repeated("keyspace: {replication: {dc1: 16}}\nnodes:\n", node, REPLICAS_MAX, ""));
    refused(repeated("", "k", 127, ": 1\n"), "c.yaml", "unknown key");
    refused(repeated("", "k", 128, ": 1\n"), "c.yaml", "a key must be a word");
    taken(SMALLEST "limits: {connection_output: 4MiB, connection_output_max: 4MiB}\n");
}

static void options_that_need_or_exclude_each_other_say_so(void **state)
{
    (void)state;
    taken("---\n" SMALLEST "---\n# nothing\n...\n");
    taken(SMALLEST "data_key_file: keys\n");
    taken(SMALLEST "data_key_command: cat keys\n");
    taken(SMALLEST "audit_log: audit\naudit_members: true\n");
    taken(SMALLEST "identity: id\nlisten: 0.0.0.0\nrack: a ~ ä\nnum_tokens: 256\n");
    refused(SMALLEST "data_key_file: keys\ndata_key_command: cat keys\n", "c.yaml:4",
            "only one of them");
    refused(SMALLEST "replace: node2\n", "c.yaml:3", "needs `join`");
    taken(SMALLEST "replace: node2\njoin: 127.0.0.2\nlisten: 127.0.0.1\n");
    refused(SMALLEST "nodes: [{name: ''}]\n", "c.yaml:3", "must be text of 1 to");
    refused(SMALLEST "nodes: [{name: \"a\\tb\"}]\n", "c.yaml:3", "control characters");
    refused(SMALLEST "nodes: [{name: \"a\\x7fb\"}]\n", "c.yaml:3", "control characters");
    refused(SMALLEST "drain_timeout: s\n", "c.yaml:3", "drain_timeout");
    refused(SMALLEST "drain_timeout: 0 apples\n", "c.yaml:3", "drain_timeout");
    refused(SMALLEST "drain_timeout: 5\n", "c.yaml:3", "drain_timeout");
}

static void an_unknown_key_is_told_those_of_its_own_section(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {SMALLEST "x: 1\n", "log_level, log_format, keyspace, limits, hints, nodes"},
        {SMALLEST "limits: {x: 1}\n", "conversations_cached, engine_open_files"},
        {SMALLEST "hints: {x: 1}\n", "allowed keys: window, node_max, max, rate"},
        {SMALLEST "keyspace: {x: 1}\n", "allowed keys: name, replication_factor, read_consistency, "
                                        "write_consistency, replication"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        refused(cases[i][0], "c.yaml:3", cases[i][1]);
        assert_string_equal(strstr(problem.text, cases[i][1]), cases[i][1]);
    }
}

static void a_name_that_fills_the_text_is_all_of_it(void **state)
{
    (void)state;
    static struct config_problem problems[2];
    char name[CONFIG_PROBLEM_BYTES + 100] = "";
    memset(name, 'n', sizeof name - 1);
    assert_int_equal(config_parse(&(struct config){0}, name, slice_of_text("x: 1"), problems),
                     ERR_CONFIGURATION);
    assert_int_equal(strlen(problems[0].text), CONFIG_PROBLEM_BYTES - 1);
    assert_memory_equal(&problems[1], &(struct config_problem){{0}}, sizeof problems[1]);
}

static void a_file_is_read_up_to_its_limit(void **state)
{
    (void)state;
    char path[] = "/tmp/columba-config-XXXXXX";
    struct config config;
    FILE *file = fdopen(mkstemp(path), "w");
    fprintf(file, SMALLEST "#%*s", (int)(CONFIG_FILE_MAX_BYTES - sizeof SMALLEST), "");
    fflush(file);
    const enum columba_error at_limit = config_load(&config, path, &problem);
    fputc(' ', file);
    fclose(file);
    const enum columba_error beyond = config_load(&(struct config){0}, path, &problem);
    unlink(path);
    assert_int_equal(at_limit, COLUMBA_OK);
    assert_string_equal(config.node_name, "node1");
    config_clear(&config);
    assert_int_equal(beyond, ERR_CONFIGURATION);
    assert_string_equal(problem.text + strlen(path), ": larger than 1048576 bytes");
}

#define IN_THE_EAST                                                                                \
    SMALLEST "nodes:\n  - {name: node1, address: 127.0.0.1, datacenter: east, rack: top}\n" EAST

static void what_is_printed_has_defaults_places_and_replicas(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {SMALLEST, "; default 16\nnum_tokens: 16\n"},
        {SMALLEST, "or 1 without a list of nodes.\n  # replication: {dc1: 3}\n\n  # "},
        {SMALLEST "keyspace: {replication: {dc1: 1}}\n", "  replication:\n    \"dc1\": 1\n\n  # "},
        {SMALLEST "keyspace: {replication_factor: 1}\n", "  replication:\n    \"dc1\": 1\n"},
        {SMALLEST, "\ndatacenter: \"\"\n"},
        {SMALLEST, "control characters\nrack: \"\"\n"},
        {SMALLEST "datacenter: east\n", "\ndatacenter: east\n"},
        {SMALLEST "rack: top\n", "\nrack: top\n"},
        {SMALLEST "rack: rack10\n", "\nrack: \"rack10\"\n"},
        {SMALLEST "datacenter: dc10\n", "\ndatacenter: \"dc10\"\n"},
        {SMALLEST "rack: a b!\n", "\nrack: \"a b!\"\n"},
        {SMALLEST, "\n# The initial nodes of a new cluster"},
        {SMALLEST "rack: 'a\\b'\n", "\nrack: \"a\\\\b\"\n"},
        {SMALLEST "keyspace: {replication_factor: 2}\nnodes:\n" EAST
                  "  - {name: node1, address: 127.0.0.1}\n",
         "  replication:\n    east: 2\n    \"dc1\": 2\n\n"},
        {SMALLEST FIRST_NODE EAST "keyspace: {replication_factor: 1}\n",
         "\n  - {address: \"127.0.0.3:7411\", name: c, datacenter: east, rack: \"rack1\"}\n"},
        {IN_THE_EAST, "\ndatacenter: \"\"\n"}, /* the other nodes take the same file */
        {IN_THE_EAST, "\nrack: \"\"\n"},
        {IN_THE_EAST, "\n  replication:\n    east: 3\n"},
        {SMALLEST "keyspace: {write_consistency: ALL}\n", "write_consistency: ALL\n"},
        {SMALLEST "nodes: [{name: node1, address: 127.0.0.1, rack: top}, {name: b, address: "
                  "127.0.0.2}]\n",
         "rack: top}\n"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct config config = parsed(cases[i][0]);
        char *text = printed(&config);
        if (strstr(text, cases[i][1]) == NULL) {
            fail_msg("\"%s\" is not printed", cases[i][1]);
        }
        free(text);
        config_clear(&config);
    }
    struct config config = parsed(SMALLEST "listen: 127.0.0.9:99\n");
    assert_string_equal(config.nodes[0].address.host, "127.0.0.9");
    assert_int_equal(config.nodes[0].address.port, 99);
    config_clear(&config);
}

static void every_option_is_printed_with_what_it_is_for_and_every_section_once(void **state)
{
    (void)state;
    struct config config = parsed(SMALLEST);
    char *text = printed(&config);
    const char *rest = text;
    for (unsigned i = 0; i < CONFIG_OPTION_COUNT; i++) {
        rest = i == CONFIG_replication_factor ? rest : strstr(rest, options[i].text);
        assert_non_null(rest);
    }
    assert_null(strstr(strstr(text, "\nlimits:\n") + 1, "\nlimits:\n"));
    assert_non_null(strstr(
        rest, "- {name: node3, address: \"10.0.0.3:7411\", datacenter: dc1, rack: rack3}\n"));
    free(text);
    config_clear(&config);
    refused("node_name: a\n",
            "c.yaml: data_directory: must be given: ", options[CONFIG_data_directory].text);
    refused("a: *b\n", "", "");
    assert_string_equal(problem.text, "c.yaml:1: not valid YAML: found undefined alias");
}

static void mistakes_far_down_and_the_last_of_many_nodes_are_found(void **state)
{
    (void)state;
    refused(repeated("", "\n", 70000, "rack: a\nrack: b\n"), "c.yaml:70004: rack: given twice",
            "first in line 70003");
    struct config config = parsed(repeated("nodes:\n", "  - {name: n#, address: '127.0.0.1:#'}\n",
                                           300, "  - {name: node1, address: '127.0.0.2:65535'}\n"));
    assert_true(config.self == 300 && config.node_count == 301 &&
                config.listen_address.port == 65535);
    config_clear(&config);
}

#define ALIKE                                                                                      \
    SMALLEST "nodes:\n  - {name: node10, address: 127.0.0.2, datacenter: dc10}\n"                  \
             "  - {name: node1, address: 127.0.0.1}\n"                                             \
             "  - {name: node100, address: 127.0.0.3, datacenter: dc100}\n"

static void names_that_begin_alike_are_not_the_same(void **state)
{
    (void)state;
    struct config config = parsed(ALIKE "keyspace: {replication_factor: 1}\n");
    assert_true(config.self == 1 && config.factor_count == 3);
    config_clear(&config);
    refused(ALIKE "keyspace: {replication: {dc10: 2, dc1: 2, dc100: 2}}\n", "c.yaml:7",
            "the nodes can hold only 3:");
    taken(SMALLEST "join: 127.0.0.2\nreplace: node10\n");
    taken(SMALLEST "join: 127.0.0.2\nreplace: node\n");
}

static void only_its_own_word_lifts_a_rate_limit(void **state)
{
    (void)state;
    for (const struct option *option = options; option < options + CONFIG_OPTION_COUNT; option++) {
        char text[OPTION_TEXT_BYTES];
        const bool is_rate_limit = strstr(option->key, "_per_") != NULL;
        assert_int_equal(option_may_be_unlimited(option), is_rate_limit);
        if (!is_rate_limit) {
            continue;
        }
        struct config config = parsed(SMALLEST);
        if (strncmp(option->key, "limits.identity_", strlen("limits.identity_")) == 0 ||
            strstr(option->key, "_per_h") != NULL) {
            assert_int_not_equal(option_number(option, &config), 0);
        }
        assert_int_equal(option_set(option, &config, "0"), ERR_CONFIGURATION);
        assert_int_equal(option_set(option, &config, "unlimited"), COLUMBA_OK);
        assert_int_equal(option_number(option, &config), 0);
        option_format(option, &config, text);
        assert_string_equal(text, "unlimited");
        config_clear(&config);
    }
}

static void values_are_read_as_tools_write_them(void **state)
{
    (void)state;
    struct config config =
        parsed("node_name: auto\ndata_directory: d\ninsecure_listen: True\n"
               "audit_members: FALSE\nsandbox: false\nhttp_listen: false\nrack: no\n"
               "memory_limit: 2Gi\nblock_cache_size: 1.5GiB\nwrite_timeout: 2.5s\n"
               "drain_timeout: 1m30s\nhints.window: 1h0m0s\nlimits.sessions: 1.5e+06\n"
               "keyspace.replication: {dc1: 1}\nhints:\nlimits: {requests: 200.0}\n"
               "join: [db1, 'db2:7412']\npush_command: >\n  relay\n  --quiet\n");
    assert_string_equal(config.node_name, "auto");
    assert_true(config.insecure_listen && !config.audit_members);
    assert_int_equal(config.sandbox, SANDBOX_OFF);
    assert_string_equal(config.http_listen, "off");
    assert_string_equal(config.rack, "no");
    assert_int_equal(config.memory_limit_bytes, 2 * CONFIG_GIB);
    assert_int_equal(config.block_cache_bytes, 1536 * MIB);
    assert_int_equal(config.write_timeout_ms, 2500);
    assert_int_equal(config.drain_timeout_ms, 90000);
    assert_int_equal(config.hint_window_ms, 3600000);
    assert_int_equal(config.sessions_max, 1500000);
    assert_int_equal(config.requests_max, 200);
    assert_true(config.has_replication);
    assert_string_equal(config.join, "db1,db2:7412");
    assert_string_equal(config.push_command, "relay --quiet");
    config_clear(&config);
}

static void a_doubtful_quantity_is_rejected(void **state)
{
    (void)state;
    static const char *const sizes[] = {"1.GiB", ".5GiB",      "1,5GiB", "0.5B",
                                        "512m",  "1GiB512MiB", "1.5",    "1.1234567GiB"};
    static const char *const durations[] = {"1m30", "30s1m", "1s1s",  "0.5ms",
                                            "1s ",  "",      "1m-1s", "213503982334d23h"};
    uint64_t value = 7;
    for (size_t i = 0; i < sizeof sizes / sizeof *sizes; i++) {
        assert_false(units_parse_bytes(sizes[i], &value));
    }
    for (size_t i = 0; i < sizeof durations / sizeof *durations; i++) {
        assert_false(units_parse_duration(durations[i], &value));
    }
    assert_int_equal(value, 7);
}

static void text_that_yaml_reads_as_another_type_is_printed_in_quotes(void **state)
{
    (void)state;
    static const char *const words[] = {"no", "Off", "y", "TRUE", "null", ".inf", "1e3"};
    char text[OPTION_TEXT_BYTES];
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        option_text_format(words[i], text);
        assert_int_equal(*text, '"');
    }
    option_text_format("north", text);
    assert_string_equal(text, "north");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(null_is_an_empty_value_unless_it_is_quoted),
        cmocka_unit_test(a_bare_core_has_the_times_and_paces_of_a_node),
        cmocka_unit_test(two_lines_are_a_node_with_the_documented_defaults),
        cmocka_unit_test(quantities_have_units),
        cmocka_unit_test(units_are_told_in_the_largest_that_loses_nothing),
        cmocka_unit_test(the_node_takes_its_place_from_the_list),
        cmocka_unit_test(every_mistake_is_told_with_its_line_and_with_what_is_allowed),
        cmocka_unit_test(each_limit_may_be_reached_and_not_passed),
        cmocka_unit_test(options_that_need_or_exclude_each_other_say_so),
        cmocka_unit_test(an_unknown_key_is_told_those_of_its_own_section),
        cmocka_unit_test(a_name_that_fills_the_text_is_all_of_it),
        cmocka_unit_test(a_file_is_read_up_to_its_limit),
        cmocka_unit_test(what_is_printed_has_defaults_places_and_replicas),
        cmocka_unit_test(deep_nesting_is_refused),
        cmocka_unit_test(a_missing_file_is_named),
        cmocka_unit_test(what_is_printed_loads_as_the_same),
        cmocka_unit_test(the_longest_text_is_printed_whole),
        cmocka_unit_test(the_example_with_its_nodes_keeps_three_replicas),
        cmocka_unit_test(units_of_a_thousand_and_of_1024_are_not_the_same),
        cmocka_unit_test(a_moment_is_read_with_its_zone_or_not_at_all),
        cmocka_unit_test(every_option_is_printed_with_what_it_is_for_and_every_section_once),
        cmocka_unit_test(mistakes_far_down_and_the_last_of_many_nodes_are_found),
        cmocka_unit_test(names_that_begin_alike_are_not_the_same),
        cmocka_unit_test(only_its_own_word_lifts_a_rate_limit),
        cmocka_unit_test(values_are_read_as_tools_write_them),
        cmocka_unit_test(a_doubtful_quantity_is_rejected),
        cmocka_unit_test(text_that_yaml_reads_as_another_type_is_printed_in_quotes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
