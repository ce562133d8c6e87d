#include "node/shell/monitor/symptoms.h"

#include <string.h>

#include "node/shell/monitor/overview.h"
#include "node/shell/node.h"
#include "node/shell/report/report.h"
#include "proto/health.h"

#define LOG_INTERVAL_MS 300000U

static const char *const logged[SYMPTOMS_LOGGED] = {
    "slow_disk",  "disk_low",           "hot_conversation", "push_backlog",
    "memory_low", "compaction_backlog", "busy_core"};

static json_t *findings_of(const struct node *node, const json_t *info)
{
    const struct health health = {.findings = json_array(), .node = node->config->node_name};
    health_info_examine(&health, info, (double)node->turn.unix_ms / 1000);
    return health.findings;
}

static const char *text_at(const json_t *finding, const char *key)
{
    return json_string_value(json_object_get(finding, key));
}

void symptoms_log(struct symptoms *symptoms, const struct node *node, const json_t *vitals)
{
    json_t *findings = findings_of(node, vitals);
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *finding = json_array_get(findings, i);
        for (unsigned k = 0; k < SYMPTOMS_LOGGED; k++) {
            if (strcmp(text_at(finding, "kind"), logged[k]) == 0 &&
                node_now_ms(node) >= symptoms->log_due_ms[k]) {
                log_warning(node->log, logged[k], "%s %s. %s", node->config->node_name,
                            text_at(finding, "text"), text_at(finding, "action"));
                symptoms->log_due_ms[k] = node_now_ms(node) + LOG_INTERVAL_MS;
            }
        }
    }
    json_decref(findings);
}

json_t *symptoms_report(struct node *node)
{
    json_t *info = report_info(node);
    json_object_del(json_object_get(info, "engine"), "directory");    /* problems need no token */
    json_object_del(json_object_get(info, "risk"), "backup_failure"); /* it may have a path too */
    json_object_del(json_object_get(info, "risk"), "backup_warning");
    json_object_del(json_object_get(info, "risk"), "erasure_failure");
    json_t *findings = findings_of(node, info);
    overview_problems_word(findings);
    json_t *report =
        json_pack("{s:o, s:O*}", "problems", findings, "backup_verified_age_ms",
                  json_object_get(json_object_get(info, "risk"), "backup_verified_age_ms"));
    if (json_is_number(json_object_get(json_object_get(info, "risk"), "backup_age_ms"))) {
        json_object_set_new(report, "has_backup", json_true());
    }
    json_decref(info);
    return report;
}
