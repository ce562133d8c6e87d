/* A node that can mend its store does so, whenever in its start it learns that it has to. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "node/shell/storage/storage.h"
#include "tests/unit/support/shell_cluster.h"

static enum columba_error commit_refuse(struct engine *engine, struct engine_batch *batch,
                                        bool sync)
{
    (void)engine;
    (void)batch;
    (void)sync;
    return ERR_CORRUPT;
}

static void failure_tell(struct engine *engine, char *out_text)
{
    (void)engine;
    snprintf(out_text, ENGINE_TEXT_MAX_BYTES, "block checksum mismatch");
}

/* RocksDB begins to compact as it opens, and takes no write once that has met damage. */
static void rot_that_a_compaction_meets_before_the_first_write_is_mended(void **state)
{
    (void)state;
    static struct shell_cluster cluster;
    static struct engine_table stopped;
    char text[CONFIG_PROBLEM_BYTES];
    char store[PATH_MAX];
    struct shell_node *rotten = &cluster.nodes[0];
    struct node *node;
    shell_cluster_start_first(&cluster, 2, 0, "");
    rotten->config.engine = ENGINE_ROCKSDB;
    shell_node_start(rotten);
    shell_node_stop(rotten);

    struct node_options options = {.config = &rotten->config, .log = &rotten->log};
    snprintf(store, sizeof store, "%s/store", rotten->config.data_directory);
    assert_int_equal(storage_open(&rotten->config, store, &options.engine, text), COLUMBA_OK);
    stopped = *options.engine->table;
    stopped.commit = commit_refuse;
    stopped.failure = failure_tell;
    options.engine->table = &stopped;
    if (node_create(&options, &node, text) != COLUMBA_OK) {
        fail_msg("%s", text);
    }
    assert_true(node->directory.is_rebuilding);
    node_destroy(node);
    shell_cluster_stop(&cluster);
}

static void a_store_that_cannot_be_opened_is_named(void **state)
{
    (void)state;
    static struct shell_cluster cluster;
    char text[CONFIG_PROBLEM_BYTES] = "";
    struct engine *engine;
    shell_cluster_start_first(&cluster, 1, 0, "");
    cluster.nodes[0].config.engine = ENGINE_ROCKSDB;
    assert_int_not_equal(storage_open(&cluster.nodes[0].config, "/dev/null/store", &engine, text),
                         COLUMBA_OK);
    assert_non_null(strstr(text, "the store in /dev/null/store cannot be opened: "));
    shell_cluster_stop(&cluster);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rot_that_a_compaction_meets_before_the_first_write_is_mended),
        cmocka_unit_test(a_store_that_cannot_be_opened_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
