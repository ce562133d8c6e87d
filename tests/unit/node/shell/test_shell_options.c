/* What an operator writes into the configuration is what the node goes by. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/resource.h>

#include <cmocka.h>

#include "base/limits.h"
#include "node/shell/os/open_files.h"
#include "tests/unit/support/shell_cluster.h"

static void what_is_configured_is_what_the_core_goes_by(void **state)
{
    (void)state;
    struct shell_cluster cluster;
    shell_cluster_start(&cluster, 1,
                        "write_timeout: 1001ms\nread_timeout: 1002ms\nspeculative_read: 1003ms\n"
                        "takeover_delay: 1004ms\nlog_retention: 1005s\nrepair_pause: 1006ms\n"
                        "repair_rate: 1007KiB\nfanout_members_max: 108\n"
                        "hints: {window: 1009ms, node_max: 2010KiB, max: 2011KiB, rate: 1012KiB}\n"
                        "limits: {operations: 1013, operations_bytes: 33MiB, sessions: 1014,\n"
                        "  outbox_entries: 1015, conversations_cached: 1016,\n"
                        "  conversation_sends_per_s: 1019, member_sends_per_min: 1020,\n"
                        "  user_conversations_per_h: 1021, user_invitations_per_h: 1022,\n"
                        "  user_claims_per_h: 1023,\n"
                        "  user_sends_per_s: 1017, user_bytes_per_s: 1018KiB}\n");
    const struct core_config *config = core_config_of(cluster.nodes[0].node->core);
    assert_int_equal(config->write_timeout_ms, 1001);
    assert_int_equal(config->read_timeout_ms, 1002);
    assert_int_equal(config->speculative_read_ms, 1003);
    assert_int_equal(config->takeover_delay_ms, 1004);
    assert_int_equal(config->log_retention_ms, 1005000);
    assert_true(config->trim_round_ms <= config->log_retention_ms / 10);
    assert_int_equal(config->repair_pause_ms, 1006);
    assert_int_equal(config->repair_bytes_per_s, 1007 * KIB);
    assert_int_equal(config->fanout_members_max, 108);
    assert_int_equal(config->hint_window_ms, 1009);
    assert_int_equal(config->hint_bytes_max, 2010 * KIB);
    assert_int_equal(config->hints_bytes_max, 2011 * KIB);
    assert_int_equal(config->hint_bytes_per_s, 1012 * KIB);
    assert_int_equal(config->operations_max, 1013);
    assert_int_equal(config->operations_bytes_max, 33 * MIB);
    assert_int_equal(config->sessions_max, 1014);
    assert_int_equal(config->outbox_entries_max, 1015);
    assert_int_equal(config->conversations_cached_max, 1016);
    assert_int_equal(config->quotas.rate[QUOTA_USER][0], 1017);
    assert_int_equal(config->quotas.rate[QUOTA_USER][1], 1018 * KIB);
    assert_int_equal(config->quotas.rate[QUOTA_CONVERSATION][0], 1019);
    assert_int_equal(config->quotas.rate[QUOTA_MEMBER][0], 1020);
    assert_int_equal(config->quotas.rate[QUOTA_CREATED][0], 1021);
    assert_int_equal(config->quotas.rate[QUOTA_INVITED][0], 1022);
    assert_int_equal(config->quotas.rate[QUOTA_CLAIMED][0], 1023);
    assert_false(config->wakes_devices);
    shell_cluster_stop(&cluster);
}

static void as_many_files_may_be_open_as_the_system_allows(void **state)
{
    (void)state;
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    const struct rlimit lower = {.rlim_cur = limit.rlim_max / 2, .rlim_max = limit.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &lower), 0);
    assert_int_equal(open_files_raise(), limit.rlim_max);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(limit.rlim_cur, limit.rlim_max);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_is_configured_is_what_the_core_goes_by),
        cmocka_unit_test(as_many_files_may_be_open_as_the_system_allows),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
