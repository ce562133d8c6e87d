/*
 * Problems that only the node itself can see: a slow disk, a nearly full disk, a hot conversation.
 * Each is logged while it lasts, and shown in the console. The thresholds are also those of
 * packaging/monitoring/alerts.yml.
 */
#ifndef COLUMBA_NODE_SHELL_SYMPTOMS_H
#define COLUMBA_NODE_SHELL_SYMPTOMS_H

#include "node/shell/monitor/top.h"
#include "node/shell/monitor/traffic.h"

#define SYMPTOM_TEXT_BYTES 256U

enum symptom_kind { SYMPTOM_SLOW_DISK, SYMPTOM_DISK_LOW, SYMPTOM_HOT_CONVERSATION, SYMPTOM_KINDS };

struct symptom {
    char text[SYMPTOM_TEXT_BYTES]; /* empty: the node does not have it */
    uint64_t log_due_ms;
};

struct disk_usage {
    uint64_t total_bytes; /* 0: unknown */
    uint64_t free_bytes;
    uint64_t writable_bytes; /* free space above the reserve */
};

struct disk_usage symptoms_disk_usage(const struct node *node);
/* How long the current commit has been running; 0 if there is none. */
uint64_t symptoms_commit_age_ms(const struct node *node);
void symptoms_tick(struct symptom symptoms[SYMPTOM_KINDS], const struct node *node,
                   const struct traffic *traffic, const struct top *top);
/* [{"severity": text, "kind": text, "text": text}, …], also for an expiring certificate. */
json_t *symptoms_report(const struct symptom symptoms[SYMPTOM_KINDS], const struct node *node);

#endif
