/* Each rule begins at its threshold, and the packaged alert has the same one. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/health.h"

#define NOW_S 1800000000.0
#define QUOTED(value) #value
#define TEXT(threshold) QUOTED(threshold)

static const struct rule {
    const char *kind;
    const char *object;
    const char *member;
    double good;
    double bad;
    const char *alert;
} rules[] = {
    {"disk_low", "engine", "disk_writable_bytes", 101, 99,
     "disk_writable_bytes < " TEXT(HEALTH_DISK_LOW_SHARE) " * columba_disk_size_bytes"},
    {"slow_disk", "engine", "commit_median_us", 99999, 100000,
     "commit_median_seconds >= " TEXT(HEALTH_SLOW_COMMIT_S) " unless columba_commit_samples "
                                                            "< " TEXT(HEALTH_SLOW_COMMITS_MIN) ")"},
    {"slow_disk", "engine", "commit_age_ms", 1999, 2000,
     "commit_age_seconds >= " TEXT(HEALTH_STALLED_COMMIT_S) "\n"},
    {"compaction_backlog", "risk", "write_pressure", 0.39, 0.4,
     "write_pressure_ratio >= " TEXT(HEALTH_WRITE_PRESSURE) "\n"},
    {"busy_core", "risk", "core_load", 0.89, 0.9,
     "core_load_ratio >= " TEXT(HEALTH_CORE_LOAD) "\n"},
    {"busy_core", "risk", "core_wait", 0.69, 0.7,
     "core_wait_ratio >= " TEXT(HEALTH_CORE_WAIT) " or"},
    {"clock_skew", "node", "clock_offset_ms", -1000, -1001,
     "clock_offset_seconds) > " TEXT(HEALTH_CLOCK_SKEW_S) "\n"},
    {"corruption", "shell", "corruption_time", NOW_S - 26 * 3600, NOW_S - 26 * 3600 + 1,
     "corruption_time > 0) < " TEXT(HEALTH_CORRUPTION_HOURS) " * 3600"},
    {"certificate_expiry", "shell", "certificate_expiry", NOW_S + 14 * 86400,
     NOW_S + 14 * 86400 - 1,
     "certificate_expiry > 0) - time() < " TEXT(HEALTH_CERTIFICATE_DAYS) " * 86400"},
    {"hint_backlog", "counters", "hints", 1000, 1001, "hints > " TEXT(HEALTH_HINTS_MAX) "\n"},
    {"push_backlog", "risk", "push_backlog_ms", 15000, 15001,
     "push_backlog_seconds > " TEXT(HEALTH_PUSH_BACKLOG_S) "\n"},
    {"repair_overdue", "risk", "repair_age_ms", 86400000, 86400001,
     "repair_age_seconds > " TEXT(HEALTH_REPAIR_HOURS) " * 3600"},
    {"scrub_late", "risk", "scrub_age_ms", 2000, 2001,
     "scrub_age_seconds > " TEXT(HEALTH_SCRUB_INTERVALS) " * columba_scrub_interval_seconds"},
    {"backup_old", "risk", "backup_age_ms", 93600000, 93600001,
     "backup_age_seconds or columba_uptime_seconds) > " TEXT(HEALTH_BACKUP_HOURS) " * 3600"},
    {"backup_failed", "risk", "backup_failed", 0, 1, "backup_failed > 0\n"},
    {"backup_retention", "risk", "backup_warnings", 0, 1, "backup_warnings > 0\n"},
    {"erasure_failed", "risk", "erasure_failed", 0, 1, "erasure_failed > 0\n"},
    {"hints_paused", "risk", "hints_held_back", 0, 1, "hints_held_back > 0\n"},
    {"task_stalled", "risk", "task_stalled_ms", 900000, 900001,
     "task_stalled_seconds > " TEXT(HEALTH_TASK_STALLED_S) "\n"},
    {"memory_low", "risk", "memory_missing_bytes", 0, 1, "memory_missing_bytes > 0\n"},
    {"hot_conversation", "traffic", "top_conversation_per_s", 49, 50,
     "conversation_rate >= " TEXT(HEALTH_HOT_PER_S) " and columba_top_conversation_ratio >= " TEXT(
         HEALTH_HOT_SHARE) "\n"},
};
#define RULES_END (rules + sizeof rules / sizeof *rules)

static json_t *findings_at(const struct rule *rule, double value)
{
    const struct health health = {.findings = json_array(), .node = "a"};
    json_t *info = json_pack("{s:{s:i, s:i}, s:{s:f}, s:{s:i}}", "engine", "disk_total_bytes", 1000,
                             "disk_writable_bytes", 500, "traffic", "top_conversation_share", 0.5,
                             "risk", "scrub_interval_ms", 1000);
    json_t *change = json_pack("{s:{s:f}}", rule->object, rule->member, value);
    assert_int_equal(json_object_update_recursive(info, change), 0);
    health_member_examine(&health, json_object_get(info, "node"), info);
    health_info_examine(&health, info, NOW_S);
    json_decref(change);
    json_decref(info);
    return health.findings;
}

static void each_rule_begins_at_its_threshold(void **state)
{
    (void)state;
    for (const struct rule *rule = rules; rule < RULES_END; rule++) {
        json_t *good = findings_at(rule, rule->good);
        json_t *bad = findings_at(rule, rule->bad);
        assert_true(health_is_good(good));
        assert_false(health_is_good(bad));
        assert_int_equal(json_array_size(bad), 1);
        assert_string_equal(json_string_value(json_object_get(json_array_get(bad, 0), "kind")),
                            rule->kind);
        json_decref(good);
        json_decref(bad);
    }
}

static void assert_cause(const char *expected, json_t *engine, json_t *risk)
{
    const struct health health = {.findings = json_array(), .node = "a"};
    json_t *info = json_pack("{s:o, s:o}", "engine", engine, "risk", risk);
    health_info_examine(&health, info, NOW_S);
    assert_int_equal(json_array_size(health.findings), 1);
    const json_t *kind = json_object_get(json_array_get(health.findings, 0), "kind");
    assert_string_equal(json_string_value(kind), expected);
    json_decref(info);
    json_decref(health.findings);
}

static void slow_commits_are_blamed_on_their_cause(void **state)
{
    (void)state;
    assert_cause("compaction_backlog", json_pack("{s:i}", "commit_age_ms", 9000),
                 json_pack("{s:f}", "write_pressure", 1.0));
    assert_cause("busy_core", json_pack("{s:i}", "commit_median_us", 120000),
                 json_pack("{s:f}", "core_wait", 0.7));
    assert_cause("busy_core", json_object(),
                 json_pack("{s:f, s:f}", "core_load", 0.5, "core_wait", 0.45));
    assert_cause("slow_disk", json_pack("{s:i}", "commit_median_us", 120000),
                 json_pack("{s:f}", "core_wait", 0.69));
    assert_cause("slow_disk", json_pack("{s:i}", "commit_median_us", 2000000),
                 json_pack("{s:f}", "core_wait", 0.45));
}

static void the_alerts_have_the_same_thresholds(void **state)
{
    (void)state;
    static char alerts[1 << 16];
    FILE *file = fopen(ALERTS_FILE, "re");
    assert_non_null(file);
    assert_in_range(fread(alerts, 1, sizeof alerts - 1, file), 1, sizeof alerts - 2);
    assert_int_equal(fclose(file), 0);
    assert_non_null(
        strstr(alerts, "unless columba_write_pressure_ratio >= " TEXT(HEALTH_WRITE_STOP) "\n"));
    assert_non_null(
        strstr(alerts, "webhook_backlog_seconds > " TEXT(HEALTH_WEBHOOK_BACKLOG_S) "\n"));
    assert_non_null(strstr(
        alerts, "max by (job) (columba_uptime_seconds)) > " TEXT(HEALTH_BACKUP_HOURS) " * 3600"));
    for (const struct rule *rule = rules; rule < RULES_END; rule++) {
        if (strstr(alerts, rule->alert) == NULL) {
            fail_msg("no alert has: %s", rule->alert);
        }
    }
}

static void a_dead_joining_node_is_aborted_and_not_removed(void **state)
{
    (void)state;
    for (int is_joining = 0; is_joining <= 1; is_joining++) {
        const struct health health = {.findings = json_array(), .node = "a"};
        json_t *member = json_pack("{s:b}", "joining", is_joining);
        health_down_report(&health, member, NULL);
        const char *action =
            json_string_value(json_object_get(json_array_get(health.findings, 0), "action"));
        assert_int_equal(strstr(action, "topology abort") != NULL, is_joining);
        assert_int_equal(strstr(action, "removenode") != NULL, !is_joining);
        json_decref(member);
        json_decref(health.findings);
    }
}

static void the_newest_verification_of_any_node_counts(void **state)
{
    (void)state;
    json_t *findings = json_array();
    json_t *ages_ms = json_pack("[i, i]", 93600001, 93600000);
    health_verifications_examine(findings, ages_ms, 93600001);
    assert_true(health_is_good(findings));
    json_array_remove(ages_ms, 1);
    health_verifications_examine(findings, ages_ms, 0);
    assert_false(health_is_good(findings));
    json_decref(ages_ms);
    json_decref(findings);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_rule_begins_at_its_threshold),
        cmocka_unit_test(slow_commits_are_blamed_on_their_cause),
        cmocka_unit_test(the_alerts_have_the_same_thresholds),
        cmocka_unit_test(a_dead_joining_node_is_aborted_and_not_removed),
        cmocka_unit_test(the_newest_verification_of_any_node_counts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
