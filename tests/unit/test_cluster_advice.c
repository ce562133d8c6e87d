/* What a node says at its start to whoever has configured the cluster. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/shell/cluster.h"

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
    assert_true(cluster_overrules(&other, &config, text));
    assert_non_null(strstr(text, "dc1 keeps 1 replicas"));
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
    assert_non_null(strstr(text, "dc1 keeps 3 replicas but has 2 nodes"));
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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(several_nodes_and_one_copy_are_told),
        cmocka_unit_test(fewer_nodes_than_replicas_are_told),
        cmocka_unit_test(a_list_that_makes_no_ring_is_refused_for_its_reason),
        cmocka_unit_test(a_list_gives_the_tokens_that_it_always_gave),
        cmocka_unit_test(a_number_of_replicas_that_counts_no_more_is_told),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
