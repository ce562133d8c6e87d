/* What a node says at its start to whoever has configured the cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/shell/ring/cluster.h"
#include "node/shell/ring/ownership.h"
#include "ring/document.h"

#define SELF "node_name: a\ndata_directory: d\n"
#define TWO SELF "nodes:\n  - {name: a, address: 127.0.0.1}\n  - {name: b, address: 127.0.0.2}\n"

static char text[CONFIG_PROBLEM_BYTES];

static struct config configured(const char *yaml, struct cluster *out_cluster)
{
    struct config config;
    struct config_problem problem;
    if (config_parse(&config, "c.yaml", slice_of_text(yaml), &problem) != COLUMBA_OK) {
        fail_msg("%s", problem.text);
    }
    assert_int_equal(cluster_init(out_cluster, &config, slice_of(NULL, 0), text), COLUMBA_OK);
    return config;
}

static bool keeps_one_copy(const char *yaml)
{
    struct cluster cluster;
    struct config config = configured(yaml, &cluster);
    bool is_so = cluster_keeps_one_copy(&cluster, text);
    cluster_clear(&cluster);
    config_clear(&config);
    return is_so;
}

static void several_nodes_and_one_copy_are_told(void **state)
{
    (void)state;
    assert_false(keeps_one_copy(SELF)); /* there is nobody else */
    assert_false(keeps_one_copy(TWO "keyspace: {replication: {dc1: 2}}\n"));
    assert_true(keeps_one_copy(TWO "keyspace: {replication: {dc1: 1}}\n"));
    assert_non_null(strstr(text, "alter replication dc1=2"));
    assert_true(keeps_one_copy(TWO "  - {name: c, address: 127.0.0.3}\n"
                                   "  - {name: d, address: 127.0.0.4}\n"
                                   "keyspace: {replication: {dc1: 1}}\n"));
    assert_string_equal(text, "each message is stored on only one of the 4 nodes: it is unreadable "
                              "while that node is down, and lost with its disk. Add replicas with "
                              "`columbactl alter replication dc1=3`");
}

static void the_first_ring_has_the_keyspace_that_is_configured(void **state)
{
    (void)state;
    struct cluster cluster;
    struct config config = configured(TWO "keyspace: {name: talk, replication: {dc1: 2},"
                                          " read_consistency: ONE, write_consistency: ALL}\n",
                                      &cluster);
    const struct topology_keyspace *keyspace = cluster.topology->keyspaces;
    assert_true(slice_equal(keyspace->name, slice_of_text("talk")));
    assert_int_equal(cluster.topology->factor_total, 2);
    assert_int_equal(keyspace->read_consistency, CONSISTENCY_ONE);
    assert_int_equal(keyspace->write_consistency, CONSISTENCY_ALL);
    cluster_clear(&cluster);
    config_clear(&config);
}

static void a_number_of_replicas_that_counts_no_more_is_told(void **state)
{
    (void)state;
    struct cluster cluster;
    struct cluster other;
    struct config config = configured(TWO "keyspace: {replication: {dc1: 2}}\n", &cluster);
    struct config silent = configured(SELF, &other);
    assert_false(cluster_overrules(&cluster, &config, text));
    assert_false(cluster_overrules(&cluster, &silent, text));
    config.has_replication = false; /* what nobody has said is not overruled */
    assert_false(cluster_overrules(&other, &config, text));
    config.has_replication = true;
    assert_true(cluster_overrules(&other, &config, text));
    assert_non_null(
        strstr(text, "dc1 keeps 1 replicas in the agreed topology; the configured 2 is ignored"));
    silent.has_replication = true; /* fewer than they keep */
    assert_true(cluster_overrules(&cluster, &silent, text));
    struct config more = config;
    more.factors = (struct config_factor[]){{"dc1", 2}, {"gone", 1}};
    more.factor_count = 2;
    assert_true(cluster_overrules(&cluster, &more, text));
    assert_non_null(strstr(text, "gone keeps 0 replicas"));
    cluster_clear(&cluster);
    cluster_clear(&other);
    config_clear(&config);
    config_clear(&silent);
}

static void fewer_nodes_than_replicas_are_told(void **state)
{
    (void)state;
    for (unsigned factor = 2; factor <= 3; factor++) {
        struct cluster cluster;
        struct config config =
            configured(factor == 2 ? TWO "keyspace: {replication: {dc1: 2}}\n" : TWO, &cluster);
        assert_int_equal(cluster_lacks_nodes(&cluster, 0, text), factor == 3);
        cluster_clear(&cluster);
        config_clear(&config);
    }
    assert_non_null(
        strstr(text, "dc1 keeps 3 replicas but has 2 nodes: quorums are counted from 3"));
}

static void a_list_that_makes_no_ring_is_refused_for_its_reason(void **state)
{
    (void)state;
    struct cluster cluster;
    struct config config = configured(TWO, &cluster);
    cluster_clear(&cluster);
    config.keyspace_name = "\t";
    assert_int_equal(cluster_init(&cluster, &config, slice_of(NULL, 0), text), ERR_CONFIGURATION);
    assert_non_null(strstr(text, "keyspace"));
    config_clear(&config);
}

/* A node refuses the directory that it filled under other tokens. */
static void a_list_gives_the_tokens_that_it_always_gave(void **state)
{
    (void)state;
    struct cluster cluster;
    struct config config =
        configured(SELF "nodes:\n"
                        "  - {name: a, address: 127.0.0.1}\n  - {name: b, address: 127.0.0.2}\n"
                        "  - {name: c, address: 127.0.0.3}\n  - {name: d, address: 127.0.0.4}\n"
                        "  - {name: e, address: 127.0.0.5, datacenter: far}\n"
                        "  - {name: f, address: 127.0.0.6, datacenter: far}\n"
                        "  - {name: g, address: 127.0.0.7, datacenter: far}\n"
                        "keyspace: {replication: {dc1: 3, far: 1}}\n",
                   &cluster);
    id_to_text(&cluster.tokens_id, text);
    cluster_clear(&cluster);
    config_clear(&config);
    assert_string_equal(text, "a7696a85-d168-ac76-b226-3dbd828b3a8d");
}

#define RACKED                                                                                     \
    SELF "num_tokens: 3\nnodes:\n"                                                                 \
         "  - {name: a, address: 127.0.0.1, rack: x}\n"                                            \
         "  - {name: b, address: 127.0.0.2, rack: x}\n"                                            \
         "  - {name: c, address: \"[::3]:9\", rack: y}\n"                                          \
         "  - {name: d, address: 127.0.0.4, rack: y, datacenter: far}\n"                           \
         "  - {name: e, address: 127.0.0.5, rack: y, datacenter: far}\n"                           \
         "  - {name: f, address: 127.0.0.6, rack: z, datacenter: far}\n"                           \
         "  - {name: g, address: 127.0.0.7, rack: x, datacenter: none}\n"                          \
         "keyspace: {replication: {dc1: 2, far: 2}}\n"

static void racks_give_the_tokens_that_they_always_gave_and_are_written_down_as_ever(void **state)
{
    (void)state;
    struct cluster cluster;
    struct config config = configured(RACKED, &cluster);
    json_t *ownership = ownership_describe(&config, &cluster);
    const size_t size = json_dumpb(ownership, text, sizeof text - 1, JSON_COMPACT);
    json_decref(ownership);
    cluster_clear(&cluster);
    config_clear(&config);
    text[size] = '\0';
    for (char *quote; (quote = strchr(text, '"')) != NULL;) {
        *quote = '\'';
    }
    assert_string_equal(
        text,
        "{'cluster':'columba','node':'a','host_id':'489f4114-edaa-0733-3f6c-859ddda68bb4',"
        "'keyspace':'chat','replication':{'dc1':2,'far':2,'none':0},'num_tokens':3,'nodes':["
        "{'name':'c','datacenter':'dc1','rack':'y'},{'name':'d','datacenter':'far','rack':'y'},"
        "{'name':'e','datacenter':'far','rack':'y'},{'name':'b','datacenter':'dc1','rack':'x'},"
        "{'name':'a','datacenter':'dc1','rack':'x'},{'name':'f','datacenter':'far','rack':'z'},"
        "{'name':'g','datacenter':'none','rack':'x'}],"
        "'tokens':'0eb167ba-9d9b-9dbb-7a77-0e15b50ab0b1'}");
}

static enum columba_error agreed_on(const struct topology_spec *spec, const struct config *config,
                                    struct cluster *out_cluster)
{
    uint8_t bytes[2048];
    struct writer writer = writer_of(bytes, sizeof bytes);
    assert_true(document_encode(spec, &writer));
    return cluster_init(out_cluster, config, writer_done(&writer), text);
}

static void an_agreed_ring_is_the_cluster_or_is_refused_for_its_reason(void **state)
{
    (void)state;
    struct cluster listed, agreed;
    struct config config = configured(RACKED, &listed);
    struct topology_node_spec nodes[7];
    struct topology_spec spec;
    struct arena arena;
    char address[ADDRESS_TEXT_BYTES], expected[ADDRESS_TEXT_BYTES];
    arena_init(&arena, memory_system(), MIB);
    assert_int_equal(document_of(listed.topology, &arena, &spec), COLUMBA_OK);
    assert_int_equal(agreed_on(&spec, &config, &agreed), COLUMBA_OK);
    assert_int_equal(agreed.self, listed.self);
    for (unsigned i = 0; i < 7; i++) {
        address_format(&listed.addresses[i], expected);
        address_format(&agreed.addresses[i], address);
        assert_string_equal(address, expected);
        nodes[i] = spec.nodes[i];
    }
    id_to_text(&agreed.tokens_id, text); /* nodes of other versions compare it with theirs */
    cluster_clear(&agreed);
    assert_string_equal(text, "f60787bf-4fb2-78dc-6ac3-6c8c9acdbd2a");

    spec.nodes = nodes;
    config.node_name = "h";
    assert_int_equal(agreed_on(&spec, &config, &agreed), ERR_CONFIGURATION);
    assert_string_equal(text, "node h is not part of the cluster");
    config.node_name = "a";
    nodes[listed.self].address = slice_of_text("1.2.3");
    assert_int_equal(agreed_on(&spec, &config, &agreed), ERR_CONFIGURATION);
    assert_non_null(strstr(text, "node a has no usable address: 1.2.3:"));
    nodes[listed.self].port = 0;
    assert_int_not_equal(agreed_on(&spec, &config, &agreed), COLUMBA_OK);
    assert_non_null(strstr(text, "agreed topology cannot be used: node \"a\""));
    assert_int_equal(cluster_init(&agreed, &config, slice_of("\5", 1), text), ERR_MALFORMED);
    assert_non_null(strstr(text, error_text(ERR_MALFORMED)));
    arena_clear(&arena);
    cluster_clear(&listed);
    config_clear(&config);
}

static void tokens_depend_on_who_shares_a_place_and_not_on_what_that_is_called(void **state)
{
    (void)state;
    static const char *const names[][4] = {
        {"p", "q", "x", "y"}, {"d10", "d1", "r10", "r1"}, {"d1", "d10", "r1", "r10"}};
    struct id first = {{0}};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char yaml[1024];
        struct cluster cluster;
        int used =
            sprintf(yaml, SELF "num_tokens: 3\nkeyspace: {replication: {%s: 2, %s: 1}}\nnodes:\n",
                    names[i][0], names[i][1]);
        for (int k = 0; k < 8; k++) {
            used += sprintf(yaml + used,
                            "- {name: %c, address: 127.0.0.%d, datacenter: %s, rack: %s}\n",
                            'a' + k, k + 1, names[i][k / 5], names[i][2 + k % 2]);
        }
        struct config config = configured(yaml, &cluster);
        first = i == 0 ? cluster.tokens_id : first;
        assert_true(id_equal(&cluster.tokens_id, &first));
        cluster_clear(&cluster);
        config_clear(&config);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(several_nodes_and_one_copy_are_told),
        cmocka_unit_test(the_first_ring_has_the_keyspace_that_is_configured),
        cmocka_unit_test(fewer_nodes_than_replicas_are_told),
        cmocka_unit_test(a_list_that_makes_no_ring_is_refused_for_its_reason),
        cmocka_unit_test(a_list_gives_the_tokens_that_it_always_gave),
        cmocka_unit_test(racks_give_the_tokens_that_they_always_gave_and_are_written_down_as_ever),
        cmocka_unit_test(an_agreed_ring_is_the_cluster_or_is_refused_for_its_reason),
        cmocka_unit_test(a_number_of_replicas_that_counts_no_more_is_told),
        cmocka_unit_test(tokens_depend_on_who_shares_a_place_and_not_on_what_that_is_called),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
