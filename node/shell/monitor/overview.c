#include "node/shell/monitor/overview.h"

#include <stdlib.h>
#include <string.h>

#include "node/shell/monitor/top.h"
#include "proto/health.h"

#define SLOW_ROWS 50U

static const char *const top_lists[] = {"conversations", "users", "tables", "partitions"};

static double number_at(const json_t *object, const char *key)
{
    return json_number_value(json_object_get(object, key));
}

static const char *text_at(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text == NULL ? "" : text;
}

/* Keeps `ranked` in descending order of the key, with at most `rows` rows. */
static void ranked_insert(json_t *ranked, json_t *row, const char *key, size_t rows)
{
    size_t at = json_array_size(ranked);
    while (at > 0 && number_at(json_array_get(ranked, at - 1), key) < number_at(row, key)) {
        at--;
    }
    json_array_insert(ranked, at, row);
    json_array_remove(ranked, rows);
}

/* Moves the rows of a list from each node's activity into one list, and labels them by node. */
static json_t *rows_collect(const json_t *nodes, const char *key)
{
    json_t *all = json_array();
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        json_t *activity = json_object_get(node, "activity");
        json_t *rows = json_object_get(activity, key);
        for (size_t k = 0; k < json_array_size(rows); k++) {
            json_object_set(json_array_get(rows, k), "node", json_object_get(node, "name"));
        }
        json_array_extend(all, rows);
        json_object_del(activity, key);
    }
    return all;
}

static json_t *slow_merge(const json_t *nodes)
{
    json_t *all = rows_collect(nodes, "slow");
    json_t *newest = json_array();
    for (size_t i = 0; i < json_array_size(all); i++) {
        ranked_insert(newest, json_array_get(all, i), "at_ms", SLOW_ROWS);
    }
    json_decref(all);
    return newest;
}

static void top_row_add(json_t *by_id, json_t *row)
{
    static const char *const rates[] = {"per_s", "bytes_per_s"};
    json_t *sum = json_object_get(by_id, text_at(row, "id"));
    if (sum == NULL) {
        json_object_set(by_id, text_at(row, "id"), row);
        return;
    }
    for (size_t i = 0; i < sizeof rates / sizeof *rates; i++) {
        json_object_set_new(sum, rates[i],
                            json_real(number_at(sum, rates[i]) + number_at(row, rates[i])));
    }
    if (*text_at(row, "name") != '\0') {
        json_object_set(sum, "name", json_object_get(row, "name"));
    }
}

static json_t *top_list_merge(const json_t *nodes, const char *list)
{
    json_t *by_id = json_object();
    double total_per_s = 0;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *top =
            json_object_get(json_object_get(json_array_get(nodes, i), "activity"), "top");
        const json_t *rows = json_object_get(top, list);
        total_per_s += number_at(top, "per_s");
        for (size_t k = 0; k < json_array_size(rows); k++) {
            top_row_add(by_id, json_array_get(rows, k));
        }
    }
    json_t *busiest = json_array();
    for (void *at = json_object_iter(by_id); at != NULL; at = json_object_iter_next(by_id, at)) {
        json_t *row = json_object_iter_value(at);
        json_object_set_new(row, "share",
                            json_real(total_per_s > 0 ? number_at(row, "per_s") / total_per_s : 0));
        ranked_insert(busiest, row, "per_s", TOP_ROWS);
    }
    json_decref(by_id);
    return busiest;
}

static json_t *top_merge(const json_t *nodes)
{
    json_t *top = json_object();
    for (size_t i = 0; i < sizeof top_lists / sizeof *top_lists; i++) {
        json_object_set_new(top, top_lists[i], top_list_merge(nodes, top_lists[i]));
    }
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_object_del(json_object_get(json_array_get(nodes, i), "activity"), "top");
    }
    return top;
}

void overview_problems_word(json_t *findings)
{
    /* /api/cluster has published other names for three kinds. */
    static const char *const names[][2] = {{"unavailable", "quorum_lost"},
                                           {"clock_wrong", "clock_skew"},
                                           {"certificate_expired", "certificate_expiry"}};
    for (size_t i = 0; i < json_array_size(findings); i++) {
        json_t *finding = json_array_get(findings, i);
        if (*text_at(finding, "node") != '\0') {
            json_object_set_new(
                finding, "text",
                json_sprintf("%s %s", text_at(finding, "node"), text_at(finding, "text")));
        }
        for (size_t k = 0; k < sizeof names / sizeof *names; k++) {
            if (strcmp(text_at(finding, "kind"), names[k][0]) == 0) {
                json_object_set_new(finding, "kind", json_string(names[k][1]));
            }
        }
    }
}

static void member_examine(json_t *findings, const json_t *member)
{
    const struct health health = {.findings = findings, .node = text_at(member, "name")};
    const char *state = text_at(member, "state");
    if (strcmp(state, "up") == 0 || strcmp(state, "suspect") == 0) {
        health_member_examine(&health, member, NULL);
    } else if (strcmp(state, "left") == 0 && json_is_true(json_object_get(member, "connected"))) {
        health_report(&health, HEALTH_drained, "is drained and rejects requests");
    } else {
        health_down_report(&health, member, NULL);
    }
}

static void cluster_examine(json_t *findings, const json_t *cluster)
{
    const struct health health = {.findings = findings};
    const json_t *ranges = json_object_get(cluster, "ranges");
    if (number_at(ranges, "unavailable") > 0) {
        health_report(&health, HEALTH_unavailable, "%.0f of %.0f ranges have no quorum",
                      number_at(ranges, "unavailable"), number_at(ranges, "total"));
    }
    if (json_is_true(json_object_get(cluster, "ring_changing"))) {
        health_report(&health, HEALTH_ring_changing, "the ring is changing");
    }
    if (json_is_true(json_object_get(cluster, "upgrade_pending"))) {
        health_report(&health, HEALTH_upgrade_pending, "an upgrade is not finished");
    }
}

static json_t *problems_merge(const json_t *cluster)
{
    const json_t *nodes = json_object_get(cluster, "nodes");
    json_t *problems = json_array();
    double uptime_ms = 0;
    json_t *verified = json_array();
    cluster_examine(problems, cluster);
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *member = json_array_get(nodes, i);
        member_examine(problems, member);
        const json_t *activity = json_object_get(member, "activity");
        json_array_append(verified, json_object_get(activity, "backup_verified_age_ms"));
        if (json_is_true(json_object_get(activity, "has_backup")) &&
            number_at(activity, "uptime_ms") > uptime_ms) {
            uptime_ms = number_at(activity, "uptime_ms");
        }
    }
    health_verifications_examine(problems, verified, uptime_ms);
    json_decref(verified);
    overview_problems_word(problems);
    json_t *reported = rows_collect(nodes, "problems");
    for (size_t i = 0; i < json_array_size(reported); i++) {
        health_insert(problems, json_array_get(reported, i));
    }
    json_decref(reported);
    return problems;
}

void overview_merge(json_t *cluster)
{
    const json_t *nodes = json_object_get(cluster, "nodes");
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_t *node = json_array_get(nodes, i);
        json_t *activity = json_loads(text_at(node, "activity"), 0, NULL);
        json_object_set(node, "activity", json_is_object(activity) ? activity : json_null());
        json_decref(activity);
    }
    json_object_set_new(cluster, "problems", problems_merge(cluster));
    json_object_del(cluster, "ring_changing");
    json_object_del(cluster, "upgrade_pending");
    json_object_set_new(cluster, "tasks", rows_collect(nodes, "tasks"));
    json_object_set_new(cluster, "top", top_merge(nodes));
    json_object_set_new(cluster, "slow", slow_merge(nodes));
}

/* An id is a hash of the name, so it would confirm a guess. */
static void subject_redact(json_t *subject)
{
    json_object_set_new(subject, "id", json_null());
    json_object_set_new(subject, "name", json_null());
}

void overview_redact(json_t *cluster)
{
    const json_t *slow = json_object_get(cluster, "slow");
    const json_t *tasks = json_object_get(cluster, "tasks");
    for (size_t i = 0; i < sizeof top_lists / sizeof *top_lists; i++) {
        const json_t *rows = json_object_get(json_object_get(cluster, "top"), top_lists[i]);
        for (size_t k = 0; k < json_array_size(rows); k++) {
            subject_redact(json_array_get(rows, k));
        }
    }
    for (size_t i = 0; i < json_array_size(slow); i++) {
        subject_redact(json_object_get(json_array_get(slow, i), "conversation"));
        subject_redact(json_object_get(json_array_get(slow, i), "user"));
    }
    for (size_t i = 0; i < json_array_size(tasks); i++) {
        json_object_set_new(json_array_get(tasks, i), "text", json_null());
    }
}
