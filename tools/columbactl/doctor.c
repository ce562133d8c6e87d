/* `columbactl doctor`: what is wrong with a cluster now, and what to do about it. */
#include <stdarg.h>
#include <string.h>
#include <time.h>

#include "tools/columbactl/availability.h"
#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/operations.h"

#define DAY_S 86400.0
/* The thresholds of the alerts in packaging/monitoring. */
#define DISK_FREE_MIN_SHARE 0.1
#define SLOW_COMMIT_MS 100
#define CLOCK_OFFSET_MAX_S 1.0
#define CERTIFICATE_MIN_DAYS 14
#define HINTS_MAX 1000
#define REPAIR_AGE_MAX_DAYS 1
#define BACKUP_AGE_MAX_DAYS (26.0 / 24)

/* Advice is about how the cluster is set up, and does not affect the exit code. */
enum severity { CRITICAL, WARNING, ADVICE, SEVERITIES };
static const char *const severity_names[SEVERITIES] = {"critical", "warning", "advice"};

/* X(kind, severity, action). Scripts match on the kinds. */
/* clang-format off */
#define KINDS(X) \
    X(unavailable, CRITICAL, "Bring back the nodes named below. If there are none, add nodes or lower the replication.") \
    X(node_down, CRITICAL, "Read its log and start it. If it is lost, replace it or run 'columbactl removenode'.") \
    X(link_down, CRITICAL, "Check TCP and UDP between the two, and look for greeting_refused in their logs.") \
    X(disk_full, CRITICAL, "Free space, for example with 'columbactl snapshot delete'. Writes then resume.") \
    X(clock_wrong, CRITICAL, "Correct its clock and check NTP. The node then resumes.") \
    X(corruption, CRITICAL, "Run 'columbactl verify' and check its disk.") \
    X(certificate_expired, CRITICAL, "Run 'columbactl keys rotate node NAME' and install the new file before you restart any node.") \
    X(no_response, WARNING, "Run this command again. If it persists, check the node's load and the route to it.") \
    X(drained, WARNING, "Restart it.") \
    X(rebuilding, WARNING, "Stop no other node until it is finished; see 'columbactl tasks list'.") \
    X(disk_low, WARNING, "Delete old snapshots, enlarge the disk or add nodes.") \
    X(slow_disk, WARNING, "Check the disk and what else uses it, or lower background_write_rate.") \
    X(clock_skew, WARNING, "Check NTP. At 5 s the node rejects client requests.") \
    X(certificate_expiry, WARNING, "Run 'columbactl keys rotate node NAME' and install the new file.") \
    X(hint_backlog, WARNING, "See for which nodes, and whether delivery is paused: 'columbactl hints list'.") \
    X(repair_overdue, WARNING, "Run 'columbactl repair', and check repair_rate.") \
    X(backup_old, WARNING, "Run 'columbactl backup', and check the job that should.") \
    X(ring_changing, WARNING, "Follow it with 'columbactl topology wait'.") \
    X(upgrade_pending, WARNING, "'columbactl upgrade status' names the next step.") \
    X(few_replicas, ADVICE, "With three nodes or more, raise the replication with 'columbactl alter' or 'keyspace alter'.") \
    X(no_backup, ADVICE, "Set backup_directory, and run 'columbactl backup' regularly.")
/* clang-format on */

enum kind {
#define X(kind, severity, action) KIND_##kind,
    KINDS(X)
#undef X
};

static const struct {
    const char *name;
    enum severity severity;
    const char *action;
} kinds[] = {
#define X(kind, severity, action) {#kind, severity, action},
    KINDS(X)
#undef X
};

struct doctor {
    const struct survey *survey;
    const char *node;        /* that is being examined; NULL: the cluster */
    json_t *findings;        /* the most severe first */
    size_t ends[SEVERITIES]; /* how many have each severity or a higher one */
};

__attribute__((format(printf, 3, 4))) static void report(struct doctor *doctor, enum kind kind,
                                                         const char *format, ...)
{
    const enum severity severity = kinds[kind].severity;
    va_list arguments;
    va_start(arguments, format);
    json_t *text = json_vsprintf(format, arguments);
    va_end(arguments);
    json_array_insert_new(doctor->findings, doctor->ends[severity],
                          json_pack("{s:s, s:s, s:s?, s:o, s:s}", "severity",
                                    severity_names[severity], "kind", kinds[kind].name, "node",
                                    doctor->node, "text", text, "action", kinds[kind].action));
    for (unsigned i = severity; i < SEVERITIES; i++) {
        doctor->ends[i]++;
    }
}

/* 0 if the node does not report it. */
static double number(const json_t *node, const char *path)
{
    return json_number_value(survey_field(node, path));
}

/* ---- one node ---- */

static void state_examine(struct doctor *doctor, const json_t *node)
{
    const char *other = survey_cut_off_from(doctor->survey, doctor->node, NULL);
    const bool responds = json_object_get(node, "info") != NULL;
    if (!responds && other != NULL) {
        report(doctor, KIND_node_down, "is down (%s)", show_text(node, "address"));
    } else if (!responds) {
        report(doctor, KIND_no_response, "does not respond here, but no node reports it down");
    } else if (!survey_is_serving(node)) {
        report(doctor, KIND_drained, "is drained and rejects requests");
    } else if (other != NULL) {
        report(doctor, KIND_link_down, "is running, but %s cannot reach it", other);
    }
    if (json_is_true(survey_field(node, "info.node.rebuilding"))) {
        report(doctor, KIND_rebuilding, "is rebuilding and excluded from quorums");
    }
}

static void disk_examine(struct doctor *doctor, const json_t *node)
{
    const json_t *free_bytes = survey_field(node, "info.engine.disk_free_bytes");
    const double commit_ms = number(node, "info.engine.commit_median_us") / 1000;
    const double pending_ms = number(node, "info.engine.commit_age_ms");
    char free_text[SHOW_BYTES];
    show_bytes(free_bytes, free_text);
    if (json_is_true(survey_field(node, "info.node.disk_full"))) {
        report(doctor, KIND_disk_full, "rejects writes: its disk has %s free", free_text);
    } else if (number(node, "info.engine.disk_writable_bytes") <
               DISK_FREE_MIN_SHARE * number(node, "info.engine.disk_total_bytes")) {
        report(doctor, KIND_disk_low, "has only %s of disk space left", free_text);
    }
    if (pending_ms >= STALLED_COMMIT_MS) {
        report(doctor, KIND_slow_disk, "has a stalled disk: a commit has waited %.0f ms",
               pending_ms);
    } else if (commit_ms > SLOW_COMMIT_MS) {
        report(doctor, KIND_slow_disk, "has a slow disk: commits take %.0f ms", commit_ms);
    }
    if (number(node, "info.shell.damage") > 0) {
        report(doctor, KIND_corruption, "has read corrupt data");
    }
}

static void clock_examine(struct doctor *doctor, const json_t *node)
{
    const double offset_s = number(node, "info.node.clock_offset_ms") / 1000;
    if (json_is_true(survey_field(node, "info.node.clock_wrong"))) {
        report(doctor, KIND_clock_wrong, "rejects clients: its clock is off by %+.1f s", offset_s);
    } else if (offset_s > CLOCK_OFFSET_MAX_S || offset_s < -CLOCK_OFFSET_MAX_S) {
        report(doctor, KIND_clock_skew, "has a clock that is off by %+.1f s", offset_s);
    }
}

static void upkeep_examine(struct doctor *doctor, const json_t *node)
{
    const double expiry_s = number(node, "info.shell.certificate_expiry");
    const double valid_days = (expiry_s - (double)time(NULL)) / DAY_S;
    const double hints = number(node, "info.counters.hints");
    const double repair_days = number(node, "info.risk.repair_age_ms") / 1000 / DAY_S;
    const double backup_days = number(node, "info.risk.backup_age_ms") / 1000 / DAY_S;
    if (survey_certificate_has_expired(node)) {
        report(doctor, KIND_certificate_expired, "has an expired certificate");
    } else if (expiry_s > 0 && valid_days < CERTIFICATE_MIN_DAYS) {
        report(doctor, KIND_certificate_expiry, "has a certificate that expires in %.1f days",
               valid_days);
    }
    if (hints > HINTS_MAX) {
        report(doctor, KIND_hint_backlog, "holds %.0f hints for other nodes", hints);
    }
    if (repair_days > REPAIR_AGE_MAX_DAYS) {
        report(doctor, KIND_repair_overdue, "has ranges unrepaired for %.1f days", repair_days);
    }
    if (backup_days > BACKUP_AGE_MAX_DAYS) {
        report(doctor, KIND_backup_old, "was last backed up %.1f days ago", backup_days);
    }
}

/* ---- the cluster ---- */

static void keyspace_examine(struct doctor *doctor, const json_t *keyspace, const json_t *usable)
{
    const char *name = show_text(keyspace, "name");
    const json_t *ranges = json_object_get(keyspace, "ranges");
    const size_t replicas = json_array_size(json_object_get(json_array_get(ranges, 0), "replicas"));
    const struct shortfall found = availability_check(doctor->survey, keyspace, usable);
    if (found.ranges > 0) {
        report(doctor, KIND_unavailable, "keyspace %s is unavailable at %s in %zu of %zu ranges",
               name, found.level, found.ranges, json_array_size(ranges));
    }
    if (replicas < 3) {
        report(doctor, KIND_few_replicas, "keyspace %s loses its quorum if one replica fails",
               name);
    }
}

/* One broken link, to this machine or between two nodes, does not make a range unavailable. */
static bool is_usable(const struct survey *survey, const char *name, const json_t *node)
{
    return json_object_get(node, "info") == NULL
               ? survey_cut_off_from(survey, name, NULL) == NULL && show_state(node)[0] == 'U'
               : survey_exclusion(survey, name, survey->nodes) == NULL;
}

static void ring_examine(struct doctor *doctor)
{
    const struct survey *survey = doctor->survey;
    if (json_is_true(json_object_get(survey->topology, "changing"))) {
        const char *awaited = json_string_value(json_object_get(survey->topology, "waits_for"));
        report(doctor, KIND_ring_changing, "the ring is changing%s%s", awaited != NULL ? ": " : "",
               awaited != NULL ? awaited : "");
        return;
    }
    json_t *usable = json_object();
    const char *name;
    json_t *node;
    json_object_foreach(survey->nodes, name, node)
    {
        if (is_usable(survey, name, node)) {
            json_object_set(usable, name, node);
        }
    }
    for (size_t i = 0; i < json_array_size(survey->keyspaces); i++) {
        keyspace_examine(doctor, json_array_get(survey->keyspaces, i), usable);
    }
    json_decref(usable);
}

static void nodes_examine(struct doctor *doctor)
{
    bool lacks_backup = false;
    bool is_upgrading = false;
    const json_t *node;
    json_object_foreach(doctor->survey->nodes, doctor->node, node)
    {
        state_examine(doctor, node);
        disk_examine(doctor, node);
        clock_examine(doctor, node);
        upkeep_examine(doctor, node);
        lacks_backup = lacks_backup || json_is_null(survey_field(node, "info.risk.backup_age_ms"));
        is_upgrading = is_upgrading || number(node, "info.risk.upgrade_pending") > 0;
    }
    doctor->node = NULL;
    if (is_upgrading) {
        report(doctor, KIND_upgrade_pending, "an upgrade is not finished");
    }
    if (lacks_backup) {
        report(doctor, KIND_no_backup, "there is no backup that covers every node");
    }
}

static void findings_show(const json_t *result)
{
    const json_t *findings = json_object_get(result, "findings");
    if (json_is_true(json_object_get(result, "healthy"))) {
        puts("No problems found.");
    }
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *finding = json_array_get(findings, i);
        const char *node = json_string_value(json_object_get(finding, "node"));
        printf("%-9s %s%s%s\n%-9s %s\n", show_text(finding, "severity"), node != NULL ? node : "",
               node != NULL ? " " : "", show_text(finding, "text"), "",
               show_text(finding, "action"));
    }
}

enum tool_exit doctor_command(struct tool *tool, int argc, const char **argv)
{
    struct survey survey;
    enum tool_exit result;
    if (!tool_parse(tool, argc, argv, NULL, 0, 0, &result)) {
        return result;
    }
    result = survey_take(tool, &survey);
    if (result == TOOL_DONE) {
        struct doctor doctor = {.survey = &survey, .findings = json_array()};
        ring_examine(&doctor);
        nodes_examine(&doctor);
        const bool is_healthy = doctor.ends[WARNING] == 0;
        json_t *shown = json_pack("{s:b, s:o}", "healthy", is_healthy, "findings", doctor.findings);
        result = show_result(tool, findings_show, shown) && is_healthy ? TOOL_DONE : TOOL_FAILED;
    }
    survey_clear(&survey);
    return result;
}
