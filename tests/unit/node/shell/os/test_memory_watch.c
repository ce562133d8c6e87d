#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/prctl.h>

#include <cmocka.h>

#include "node/shell/node.h"
#include "node/shell/os/log_stderr.h"
#include "node/shell/os/memory_watch.h"

static size_t resident_mib;

/* Takes the place of libuv's. */
int uv_resident_set_memory(size_t *rss)
{
    *rss = resident_mib << 20;
    return 0;
}

static uint64_t admitted_mib_at(struct node *node, size_t mib)
{
    resident_mib = mib;
    memory_watch_poll(node);
    return node->intake.limits.sides[INTAKE_CLIENTS].request_bytes >> 20;
}

static bool has_huge_pages_at(struct node *node, size_t mib)
{
    admitted_mib_at(node, mib);
    return prctl(PR_GET_THP_DISABLE, 0UL, 0UL, 0UL, 0UL) == 0;
}

static void huge_pages_check(struct node *node)
{
    assert_int_equal(prctl(PR_SET_THP_DISABLE, 0UL, 0UL, 0UL, 0UL), 0);
    assert_true(has_huge_pages_at(node, 380));
    assert_false(has_huge_pages_at(node, 390));
    assert_false(has_huge_pages_at(node, 390));
    *node = (struct node){.config = node->config, .log = node->log}; /* as a ring change does */
    assert_true(has_huge_pages_at(node, 380));
    assert_int_equal(prctl(PR_SET_THP_DISABLE, 1UL, 0UL, 0UL, 0UL), 0); /* as its parent may */
    assert_false(has_huge_pages_at(node, 390));
    assert_false(has_huge_pages_at(node, 380));
}

static void admission_narrows_near_the_limit_and_recovers_below_it(void **state)
{
    (void)state;
    static const char yaml[] = "node_name: a\ndata_directory: d\nmemory_limit: 512MiB\n";
    static struct node node;
    static struct config config;
    static struct log log;
    struct config_problem problem;
    assert_int_equal(config_parse(&config, "c", slice_of_text(yaml), &problem), COLUMBA_OK);
    log = log_stderr(&config);
    node.config = &config;
    node.log = &log;
    node.intake.limits.sides[INTAKE_CLIENTS].request_bytes = config.request_bytes_max;
    huge_pages_check(&node);
    assert_int_equal(admitted_mib_at(&node, 450), 32);
    assert_int_equal(admitted_mib_at(&node, 470), 2);
    assert_int_equal(node.intake.limits.fair.waiting_bytes, 512 * KIB);
    assert_int_equal(admitted_mib_at(&node, 450), 2);
    assert_int_equal(admitted_mib_at(&node, 400), 32);
    assert_int_equal(node.intake.limits.fair.waiting_bytes, 8 * MIB);
    config.block_cache_bytes = 4 * CONFIG_GIB; /* an explicit size must not throttle it for ever */
    assert_int_equal(admitted_mib_at(&node, 4096 + 300), 32);
    config_clear(&config);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(admission_narrows_near_the_limit_and_recovers_below_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
