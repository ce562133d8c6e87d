#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/node_cores.h"
#include "node/shell/config/machine_cores.h"
#include "node/shell/config/machine_memory.h"
#include "node/shell/config/memory_plan.h"

#define MEBI (UINT64_C(1) << 20)

static struct config parsed(const char *lines)
{
    char yaml[512];
    struct config config;
    struct config_problem problem;
    (void)snprintf(yaml, sizeof yaml, "node_name: a\ndata_directory: d\n%s", lines);
    assert_int_equal(config_parse(&config, "c", slice_of_text(yaml), &problem), COLUMBA_OK);
    return config;
}

static void automatic_sizes_fit_every_limit(void **state)
{
    (void)state;
    struct config config = parsed("");
    for (uint64_t mib = 256; mib < 4000000; mib += 1 + mib / 100) {
        memory_plan_apply(&config, mib * MEBI);
        assert_int_equal(memory_plan_ceiling_bytes(&config), mib * MEBI);
        assert_true(4 * config.peer_output_max_bytes <= config.peers_output_max_bytes);
    }
    memory_plan_apply(&config, 10 * MEBI);
    assert_int_equal(config.memory_limit_bytes, 256 * MEBI);
    config_clear(&config);
}

static void the_caches_get_what_the_queues_do_not_need(void **state)
{
    (void)state;
    const uint64_t cases[][4] = {{512, 36, 64, 2}, {1536, 443, 93, 8}, {2048, 550, 108, 11}};
    struct config config = parsed("");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        memory_plan_apply(&config, cases[i][0] * MEBI);
        assert_int_equal(config.history_cache_bytes / MEBI, cases[i][1]);
        assert_int_equal(config.operations_bytes_max / MEBI, cases[i][2]);
        assert_int_equal(config.conversations_cached_max / 100000, cases[i][3]);
        assert_int_equal(memory_plan_conversations_borrowed(&config) * 272 / MEBI,
                         (cases[i][1] - 1) / 4);
    }
    config_clear(&config);
}

static void explicit_sizes_are_kept_and_raise_the_ceiling(void **state)
{
    (void)state;
    struct config config = parsed("memory_limit: 512MiB\nblock_cache_size: 1GiB\n"
                                  "memtable_size: auto\nlimits: {conversations_cached: 20}\n");
    assert_int_equal(config.conversations_cached_max, 20);
    assert_int_equal(config.block_cache_bytes, 1024 * MEBI);
    assert_int_equal(config.memtable_bytes, 16 * MEBI);
    assert_in_range(memory_plan_ceiling_bytes(&config), 1536 * MEBI, 2048 * MEBI);
    config_clear(&config);
}

static void waiting_requests_count_towards_the_ceiling(void **state)
{
    (void)state;
    struct config config = parsed("memory_limit: 512MiB\nlimits: {request_bytes: 4GiB}\n");
    assert_in_range(memory_plan_ceiling_bytes(&config), 1400 * MEBI, 1536 * MEBI);
    config_clear(&config);
}

/* Without a text it is a directory. */
static const char *const tree[][2] = {
    {"slice", NULL},
    {"slice/memory.max", "3000\n"},
    {"slice/a", NULL},
    {"slice/a/memory.max", "max\n"},
    {"slice/a/cpu.max", "max 100000\n"},
    {"slice/cpu.max", "350000 100000\n"},
    {"slice/b", NULL},
    {"slice/b/cpu.max", "100000 50000\n"},
    {"slice/b/memory.high", "2000\n"},
    {"memory", NULL},
    {"memory/memory.limit_in_bytes", "1000\n"},
    {"cpu,memory", NULL},
    {"cpu,memory/memory.limit_in_bytes", "500\n"},
    {"cpu,memory/cpu.cfs_quota_us", "500000\n"},
    {"cpu,memory/cpu.cfs_period_us", "100000\n"},
    {"cpu", NULL},
    {"cpu/cpu.cfs_quota_us", "-1\n"},
    {"cpu/cpu.cfs_period_us", "100000\n"},
    {"v1_shared", "4:cpu,memory:/\n"},
    {"v1_linked", "4:memory,pids:/\n"},
    {"v1_named", "4:name=memory:/a:memory:\n"},
    {"by_parent", "0::/slice/a\n"},
    {"by_high", "0::/slice/b\n"},
    {"v1_container", "5:cpu:/slice\n4:memory:/docker/1f\n0::/\n"},
    {"unlimited", "nonsense\n\n0::/slice2"},
};

static void the_lowest_cgroup_limit_counts(void **state)
{
    (void)state;
    const size_t count = sizeof tree / sizeof *tree;
    char root[] = "/tmp/columba-cgroup-XXXXXX";
    assert_non_null(mkdtemp(root));
    assert_int_equal(chdir(root), 0);
    for (size_t i = 0; i < count; i++) {
        if (tree[i][1] == NULL) {
            assert_int_equal(mkdir(tree[i][0], 0700), 0);
            continue;
        }
        FILE *file = fopen(tree[i][0], "we");
        assert_true(file != NULL && fputs(tree[i][1], file) >= 0 && fclose(file) == 0);
    }
    assert_int_equal(cgroup_memory_bytes("by_parent", root), 3000);
    assert_int_equal(cgroup_memory_bytes("by_high", root), 2000);
    assert_int_equal(cgroup_memory_bytes("v1_container", root), 1000);
    assert_int_equal(cgroup_memory_bytes("v1_shared", root), 500);
    assert_int_equal(cgroup_memory_bytes("v1_linked", root), 1000);
    assert_int_equal(cgroup_memory_bytes("v1_named", root), UINT64_MAX);
    assert_int_equal(cgroup_memory_bytes("unlimited", root), UINT64_MAX);
    assert_int_equal(cgroup_memory_bytes("missing", root), UINT64_MAX);
    assert_int_equal(cgroup_cores("by_parent", root), 3);
    assert_int_equal(cgroup_cores("by_high", root), 2);
    assert_int_equal(cgroup_cores("v1_shared", root), 5);
    assert_int_equal(cgroup_cores("v1_container", root), UINT64_MAX);
    for (size_t i = count; i-- > 0;) {
        assert_int_equal(remove(tree[i][0]), 0);
    }
    assert_int_equal(remove(root), 0);
}

static void the_history_cache_shrinks_for_a_large_explicit_size(void **state)
{
    (void)state;
    struct config config = parsed("memory_limit: 8GiB\nblock_cache_size: 4GiB\n");
    assert_int_equal(config.history_cache_bytes, 787 * MEBI);
    assert_int_equal(memory_plan_ceiling_bytes(&config), 8192 * MEBI);
    config_clear(&config);
}

static void open_tables_grow_with_memory_and_leave_room_for_clients(void **state)
{
    (void)state;
    const uint64_t cases[][3] = {
        {256, 1048576, 512},   {2048, 1048576, 512}, {32768, 1048576, 61952},
        {32768, 65536, 13384}, {32768, 1024, 512},   {4000000, UINT64_MAX, 1000000},
    };
    struct config config = parsed("");
    assert_int_equal(config.engine_open_files_max, 512);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        memory_plan_apply(&config, cases[i][0] * MEBI);
        assert_int_equal(memory_plan_open_files(&config, cases[i][1]), cases[i][2]);
    }
    config_clear(&config);
}

static void io_threads_follow_the_cores_up_to_four(void **state)
{
    (void)state;
    static const uint64_t threads[] = {0, 0, 0, 1, 2, 2};
    for (uint64_t cores = 0; cores < sizeof threads / sizeof *threads; cores++) {
        assert_int_equal(io_threads_for_cores(cores), threads[cores]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_history_cache_shrinks_for_a_large_explicit_size),
        cmocka_unit_test(automatic_sizes_fit_every_limit),
        cmocka_unit_test(the_caches_get_what_the_queues_do_not_need),
        cmocka_unit_test(explicit_sizes_are_kept_and_raise_the_ceiling),
        cmocka_unit_test(waiting_requests_count_towards_the_ceiling),
        cmocka_unit_test(open_tables_grow_with_memory_and_leave_room_for_clients),
        cmocka_unit_test(io_threads_follow_the_cores_up_to_four),
        cmocka_unit_test(the_lowest_cgroup_limit_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
