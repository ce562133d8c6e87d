/*
 * The health rules: from a node's `info` report to findings. `columbactl doctor`, the console and
 * the node's log all use them, and test_health_rules checks packaging/monitoring/alerts.yml against
 * them.
 *
 * Findings are a JSON array of {"severity", "kind", "node", "text", "action"}, the most severe
 * first. A text continues the node's name: "has a slow disk".
 */
#ifndef COLUMBA_PROTO_HEALTH_H
#define COLUMBA_PROTO_HEALTH_H

#include <jansson.h>
#include <stdbool.h>

#define HEALTH_DISK_LOW_SHARE 0.1
/* Ten times a spinning disk's fsync, as the median of enough commits to rule out a hiccup. */
#define HEALTH_SLOW_COMMIT_S 0.1
#define HEALTH_SLOW_COMMITS_MIN 3
/* The default write_timeout. */
#define HEALTH_STALLED_COMMIT_S 2
#define HEALTH_WRITE_PRESSURE 0.4
/* From here on the store itself may hold a commit, whose time then says nothing about the disk. */
#define HEALTH_WRITE_STOP 0.95
#define HEALTH_CORE_LOAD 0.9
/* A starved thread still sleeps for the commit thread, and so stays below that load. */
#define HEALTH_CORE_WAIT 0.7
#define HEALTH_CLOCK_SKEW_S 1
#define HEALTH_CERTIFICATE_DAYS 14
#define HEALTH_HINTS_MAX 1000
/* Longer than a thousandth of a large task takes at its lowest rate. */
#define HEALTH_TASK_STALLED_S 900
#define HEALTH_REPAIR_HOURS 24
/* A range is due after one interval, and a scrub takes at most half of another. */
#define HEALTH_SCRUB_INTERVALS 2
#define HEALTH_BACKUP_HOURS 26
/* So that a daily check sees corruption that was repaired at once. */
#define HEALTH_CORRUPTION_HOURS 26
#define HEALTH_HOT_PER_S 50
#define HEALTH_HOT_SHARE 0.5
#define HEALTH_PUSH_BACKLOG_S 15
/* Longer than a gateway's failover, or its longest pause between attempts. */
#define HEALTH_WEBHOOK_BACKLOG_S 60
/* The compare-and-set value in which gateways keep "caught_up_ms" (gateway/webhooks/progress.h). */
#define HEALTH_WEBHOOK_VALUE "columba.webhooks"

/* X(kind, severity, action). Scripts match on the kinds. Advice is about how the cluster is set
 * up, and leaves it healthy. */
/* clang-format off */
#define HEALTH_KINDS(X) \
    X(unavailable, CRITICAL, "Follow the advice for the nodes named below. If there are none, add nodes or lower the replication.") \
    X(node_down, CRITICAL, "Read its log and start it. If it is lost, replace it or run 'columbactl removenode'.") \
    X(link_down, CRITICAL, "Check TCP and UDP between the two, and look for greeting_refused in their logs.") \
    X(disk_full, CRITICAL, "Delete snapshots, enlarge the disk, add a node or remove data. Writes then resume.") \
    X(clock_wrong, CRITICAL, "Correct its clock and check NTP. The node then resumes.") \
    X(corruption, CRITICAL, "Run 'columbactl verify' and check its disk.") \
    X(certificate_expired, CRITICAL, "Run 'columbactl keys rotate node NAME' and install the new file before you restart any node.") \
    X(no_response, WARNING, "Run this command again. If it persists, check the node's load and the route to it.") \
    X(slow_node, WARNING, "Check its CPU limit, swapping, disk and network. Reads avoid it meanwhile, so stop no other node.") \
    X(drained, WARNING, "Restart it.") \
    X(rebuilding, WARNING, "Stop no other node until it is finished; see 'columbactl tasks list'.") \
    X(disk_low, WARNING, "Delete old snapshots, enlarge the disk or add nodes.") \
    X(slow_disk, WARNING, "Check the disk and what else uses it, such as a backup in 'columbactl tasks list'.") \
    X(compaction_backlog, WARNING, "Raise background_write_rate and background_threads. If disk or CPU are saturated, add nodes.") \
    X(busy_core, WARNING, "If it waits, give it more cores. Otherwise add nodes, or look for a hot conversation with 'columbactl top'.") \
    X(clock_skew, WARNING, "Check NTP. At 5 s the node rejects client requests.") \
    X(certificate_expiry, WARNING, "Run 'columbactl keys rotate node NAME' and install the new file.") \
    X(hint_backlog, WARNING, "See for which nodes, and whether delivery is paused: 'columbactl hints list'.") \
    X(push_backlog, WARNING, "Check the service behind push_url or push_command, and look for 'push' in the node's log.") \
    X(webhook_backlog, WARNING, "Check that a gateway runs with --webhook-url, and look for 'webhook_failed' in its log.") \
    X(memory_low, WARNING, "Give the container more memory, or lower memory_limit and explicit sizes.") \
    X(hot_conversation, WARNING, "Its replicas carry this load alone. 'columbactl top' names it.") \
    X(repair_overdue, WARNING, "Run 'columbactl repair', and check repair_rate.") \
    X(scrub_late, WARNING, "Bring all nodes up, and run 'columbactl repair'.") \
    X(backup_failed, WARNING, "Correct the cause, then run 'columbactl backup'.") \
    X(backup_old, WARNING, "Run 'columbactl backup', and check the job that should.") \
    X(backup_unverified, WARNING, "Run 'columbactl backup verify', and check the job that should.") \
    X(backup_retention, WARNING, "Check the permissions and lifecycle rules of backup_directory, then run 'columbactl backup'.") \
    X(erasure_failed, WARNING, "Correct the cause, then run 'columbactl erase sweep'.") \
    X(hints_paused, WARNING, "Run 'columbactl hints resume' on it. Erasures and ring changes wait for these hints.") \
    X(task_stalled, WARNING, "Correct what it waits for, or abort it; see 'columbactl tasks list'.") \
    X(ring_changing, WARNING, "Follow it with 'columbactl topology wait'.") \
    X(upgrade_pending, WARNING, "'columbactl upgrade status' names the next step.") \
    X(few_replicas, ADVICE, "With three nodes or more, raise the replication with 'columbactl alter' or 'keyspace alter'.") \
    X(no_backup, ADVICE, "Set backup_directory, and run 'columbactl backup' regularly.") \
    X(strict_consistency, ADVICE, "Keep three replicas or more in each data centre, and use a quorum as the default consistency level.") \
    X(few_racks, ADVICE, "Add nodes until each data centre has three racks. Run 'columbactl ok-to-stop' before you stop a rack.")
/* clang-format on */

enum health_kind {
#define X(kind, severity, action) HEALTH_##kind,
    HEALTH_KINDS(X)
#undef X
};

struct health {
    json_t *findings;
    const char *node; /* that is being examined; NULL: the cluster */
};

__attribute__((format(printf, 3, 4))) void health_report(const struct health *health,
                                                         enum health_kind kind, const char *format,
                                                         ...);
/* Reports node_down, with the action that suits the member. `address` may be NULL. */
void health_down_report(const struct health *health, const json_t *member, const char *address);
/* Adds a reference to a finding that was made elsewhere. */
void health_insert(json_t *findings, json_t *finding);
bool health_is_good(const json_t *findings);

/* What gossip tells every node. `member` is an entry of `status`, or the "node" of `info`. `info`
 * adds detail, and may be NULL. */
void health_member_examine(const struct health *health, const json_t *member, const json_t *info);
/* What only the node itself knows. A rule whose fields are missing finds nothing. */
void health_info_examine(const struct health *health, const json_t *info, double unix_s);
/* Any node may verify the backups of all. `ages_ms`: an array, from the nodes that have done so.
 * If it is empty, `uptime_ms` counts instead: the longest of any node that has a backup. */
void health_verifications_examine(json_t *findings, const json_t *ages_ms, double uptime_ms);

#endif
