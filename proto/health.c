#include "proto/health.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define HOUR_S 3600.0
#define DAY_S 86400.0

enum severity { CRITICAL, WARNING, ADVICE };
static const char *const severity_names[] = {"critical", "warning", "advice"};

static const struct {
    const char *name;
    enum severity severity;
    const char *action;
} kinds[] = {
#define X(kind, severity, action) {#kind, severity, action},
    HEALTH_KINDS(X)
#undef X
};

/* ---- findings ---- */

static enum severity severity_of(const json_t *finding)
{
    const char *name = json_string_value(json_object_get(finding, "severity"));
    if (name == NULL || strcmp(name, severity_names[ADVICE]) == 0) {
        return ADVICE;
    }
    return strcmp(name, severity_names[CRITICAL]) == 0 ? CRITICAL : WARNING;
}

void health_insert(json_t *findings, json_t *finding)
{
    size_t at = json_array_size(findings);
    while (at > 0 && severity_of(json_array_get(findings, at - 1)) > severity_of(finding)) {
        at--;
    }
    json_array_insert(findings, at, finding);
}

/* Takes the text. */
static void finding_add(const struct health *health, enum health_kind kind, json_t *text,
                        const char *action)
{
    json_t *finding =
        json_pack("{s:s, s:s, s:s?, s:o, s:s}", "severity", severity_names[kinds[kind].severity],
                  "kind", kinds[kind].name, "node", health->node, "text", text, "action", action);
    health_insert(health->findings, finding);
    json_decref(finding);
}

void health_report(const struct health *health, enum health_kind kind, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    json_t *text = json_vsprintf(format, arguments);
    va_end(arguments);
    finding_add(health, kind, text, kinds[kind].action);
}

void health_down_report(const struct health *health, const json_t *member, const char *address)
{
    const char *action = kinds[HEALTH_node_down].action;
    if (json_is_true(json_object_get(member, "joining"))) {
        action = "Read its log and start it. If it is lost, end its join with 'columbactl topology "
                 "abort' and its name.";
    }
    json_t *text = address != NULL ? json_sprintf("is down (%s)", address) : json_string("is down");
    finding_add(health, HEALTH_node_down, text, action);
}

bool health_is_good(const json_t *findings)
{
    return severity_of(json_array_get(findings, 0)) == ADVICE;
}

/* ---- reports ---- */

static const json_t *field(const json_t *info, const char *object, const char *member)
{
    return json_object_get(json_object_get(info, object), member);
}

static double number(const json_t *info, const char *object, const char *member)
{
    return json_number_value(field(info, object, member));
}

struct size {
    char text[32];
};

static struct size size_of(double bytes)
{
    static const char *const units[] = {"bytes", "KiB", "MiB", "GiB", "TiB"};
    struct size size;
    size_t unit = 0;
    while (bytes >= 1024 && unit + 1 < sizeof units / sizeof *units) {
        bytes /= 1024;
        unit++;
    }
    snprintf(size.text, sizeof size.text, "%.*f %s", unit > 0, bytes, units[unit]);
    return size;
}

static const char *directory_of(const json_t *info)
{
    const char *path = json_string_value(field(info, "engine", "directory"));
    return path != NULL ? path : "its data directory";
}

/* ---- rules ---- */

void health_member_examine(const struct health *health, const json_t *member, const json_t *info)
{
    const double offset_s = json_number_value(json_object_get(member, "clock_offset_ms")) / 1000;
    if (json_is_true(json_object_get(member, "rebuilding"))) {
        health_report(health, HEALTH_rebuilding, "is rebuilding and excluded from quorums");
    }
    if (json_is_true(json_object_get(member, "disk_full"))) {
        health_report(health, HEALTH_disk_full, "rejects writes: the disk of %s is full",
                      directory_of(info));
    }
    if (json_is_true(json_object_get(member, "clock_wrong"))) {
        health_report(health, HEALTH_clock_wrong, "rejects clients: its clock is off by %+.1f s",
                      offset_s);
    } else if (offset_s > HEALTH_CLOCK_SKEW_S || offset_s < -HEALTH_CLOCK_SKEW_S) {
        health_report(health, HEALTH_clock_skew, "has a clock that is off by %+.1f s", offset_s);
    }
}

static void space_examine(const struct health *health, const json_t *info)
{
    const double writable = number(info, "engine", "disk_writable_bytes");
    if (!json_is_true(field(info, "node", "disk_full")) &&
        writable < HEALTH_DISK_LOW_SHARE * number(info, "engine", "disk_total_bytes")) {
        const struct size free_size = size_of(number(info, "engine", "disk_free_bytes"));
        const struct size writable_size = size_of(writable);
        health_report(health, HEALTH_disk_low,
                      "has a nearly full disk: %s has only %s free, and writes stop after %s more",
                      directory_of(info), free_size.text, writable_size.text);
    }
}

static void commits_examine(const struct health *health, const json_t *info)
{
    const double median_s = number(info, "engine", "commit_median_us") / 1e6;
    const double pending_s = number(info, "engine", "commit_age_ms") / 1000;
    const json_t *samples = field(info, "engine", "commit_samples");
    const bool are_few = samples != NULL && json_number_value(samples) < HEALTH_SLOW_COMMITS_MIN;
    /* The commit thread waits for the same CPUs. That case is reported as busy_core. */
    const bool is_doubtful = are_few || number(info, "risk", "core_wait") >= HEALTH_CORE_WAIT;
    if (number(info, "risk", "write_pressure") >= HEALTH_WRITE_STOP) {
        return;
    }
    if (pending_s >= HEALTH_STALLED_COMMIT_S) {
        health_report(health, HEALTH_slow_disk, "has a stalled disk: a commit has waited %.0f ms",
                      pending_s * 1000);
    } else if (median_s >= (is_doubtful ? HEALTH_STALLED_COMMIT_S : HEALTH_SLOW_COMMIT_S)) {
        health_report(health, HEALTH_slow_disk, "has a slow disk: commits take %.0f ms",
                      median_s * 1000);
    }
}

static void strain_examine(const struct health *health, const json_t *info)
{
    const double pressure = number(info, "risk", "write_pressure");
    const double load = number(info, "risk", "core_load");
    const double wait = number(info, "risk", "core_wait");
    if (pressure >= HEALTH_WRITE_PRESSURE) {
        health_report(
            health, HEALTH_compaction_backlog,
            "slows writes because flushes or compactions are behind: write pressure is %.0f%%",
            pressure * 100);
    }
    if (load + wait >= HEALTH_CORE_LOAD || wait >= HEALTH_CORE_WAIT) {
        health_report(health, HEALTH_busy_core,
                      "has a saturated core thread: it uses %.0f%% of a CPU, and waits for one "
                      "%.0f%% of the time",
                      load * 100, wait * 100);
    }
}

static void corruption_examine(const struct health *health, const json_t *info, double unix_s)
{
    const double found_s = number(info, "shell", "corruption_time");
    const double hours = unix_s > found_s ? (unix_s - found_s) / HOUR_S : 0;
    if (found_s > 0 && hours < HEALTH_CORRUPTION_HOURS) {
        health_report(health, HEALTH_corruption, "had corrupt data in %s %.1f hours ago",
                      directory_of(info), hours);
    }
}

static void certificate_examine(const struct health *health, const json_t *info, double unix_s)
{
    const double expiry_s = number(info, "shell", "certificate_expiry");
    const double days = (expiry_s - unix_s) / DAY_S;
    if (expiry_s > 0 && days <= 0) {
        health_report(health, HEALTH_certificate_expired, "has an expired certificate");
    } else if (expiry_s > 0 && days < HEALTH_CERTIFICATE_DAYS) {
        health_report(health, HEALTH_certificate_expiry,
                      "has a certificate that expires in %.1f days", days);
    }
}

static void backlogs_examine(const struct health *health, const json_t *info)
{
    const double hints = number(info, "counters", "hints");
    const double push_s = number(info, "risk", "push_backlog_ms") / 1000;
    const double repair_s = number(info, "risk", "repair_age_ms") / 1000;
    const double scrub_s = number(info, "risk", "scrub_age_ms") / 1000;
    const double backup_s = number(info, "risk", "backup_age_ms") / 1000;
    if (hints > HEALTH_HINTS_MAX) {
        health_report(health, HEALTH_hint_backlog, "holds %.0f hints for other nodes", hints);
    }
    if (push_s > HEALTH_PUSH_BACKLOG_S) {
        health_report(health, HEALTH_push_backlog,
                      "has been behind with push notifications for %.0f s", push_s);
    }
    if (repair_s > HEALTH_REPAIR_HOURS * HOUR_S) {
        health_report(health, HEALTH_repair_overdue, "has ranges unrepaired for %.1f days",
                      repair_s / DAY_S);
    }
    if (scrub_s > HEALTH_SCRUB_INTERVALS * number(info, "risk", "scrub_interval_ms") / 1000) {
        health_report(health, HEALTH_scrub_late, "has ranges unscrubbed for %.1f days",
                      scrub_s / DAY_S);
    }
    if (number(info, "risk", "backup_failed") > 0) {
        const char *text = json_string_value(field(info, "risk", "backup_failure"));
        health_report(health, HEALTH_backup_failed, "failed its last backup: %s",
                      text != NULL ? text : "see 'columbactl tasks list'");
    }
    if (backup_s > HEALTH_BACKUP_HOURS * HOUR_S) {
        health_report(health, HEALTH_backup_old, "was last backed up %.1f days ago",
                      backup_s / DAY_S);
    }
    if (number(info, "risk", "backup_warnings") > 0) {
        const char *text = json_string_value(field(info, "risk", "backup_warning"));
        health_report(health, HEALTH_backup_retention, "warns that backup %s",
                      text != NULL ? text : "retention has failed");
    }
    if (number(info, "risk", "erasure_failed") > 0) {
        const char *text = json_string_value(field(info, "risk", "erasure_failure"));
        health_report(health, HEALTH_erasure_failed, "cannot complete background erasures: %s",
                      text != NULL ? text : "see 'columbactl tasks list'");
    }
}

static void waits_examine(const struct health *health, const json_t *info)
{
    const double stalled_s = number(info, "risk", "task_stalled_ms") / 1000;
    if (number(info, "risk", "hints_held_back") > 0) {
        health_report(health, HEALTH_hints_paused, "holds hints, and their delivery is paused");
    }
    if (stalled_s > HEALTH_TASK_STALLED_S) {
        const char *text = json_string_value(field(info, "risk", "task_stall"));
        health_report(health, HEALTH_task_stalled, "has a task without progress for %.0f min: %s",
                      stalled_s / 60, text != NULL ? text : "see 'columbactl tasks list'");
    }
}

static void load_examine(const struct health *health, const json_t *info)
{
    const double missing_bytes = number(info, "risk", "memory_missing_bytes");
    const double per_s = number(info, "traffic", "top_conversation_per_s");
    const double share = number(info, "traffic", "top_conversation_share");
    if (missing_bytes > 0) {
        const struct size missing = size_of(missing_bytes);
        health_report(health, HEALTH_memory_low,
                      "may be killed: it needs %s more memory than its container allows",
                      missing.text);
    }
    if (per_s >= HEALTH_HOT_PER_S && share >= HEALTH_HOT_SHARE) {
        health_report(health, HEALTH_hot_conversation,
                      "has a hot conversation: %.0f requests per second, %.0f%% of its traffic",
                      per_s, share * 100);
    }
}

void health_verifications_examine(json_t *findings, const json_t *ages_ms, double uptime_ms)
{
    double newest_s = uptime_ms / 1000;
    for (size_t i = 0; i < json_array_size(ages_ms); i++) {
        const double age_s = json_number_value(json_array_get(ages_ms, i)) / 1000;
        newest_s = i == 0 || age_s < newest_s ? age_s : newest_s;
    }
    if (newest_s > HEALTH_BACKUP_HOURS * HOUR_S) {
        health_report(&(struct health){.findings = findings}, HEALTH_backup_unverified,
                      "the backups have not passed a verification for %.1f days", newest_s / DAY_S);
    }
}

void health_info_examine(const struct health *health, const json_t *info, double unix_s)
{
    space_examine(health, info);
    commits_examine(health, info);
    strain_examine(health, info);
    corruption_examine(health, info, unix_s);
    certificate_examine(health, info, unix_s);
    backlogs_examine(health, info);
    waits_examine(health, info);
    load_examine(health, info);
}
