/* `columbactl doctor`: what is wrong with a cluster now, and what to do about it. */
#include <string.h>
#include <time.h>

#include "base/limits.h"
#include "proto/health.h"
#include "tools/columbactl/availability.h"
#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/operations.h"

/* Enough to try a second node. */
#define WEBHOOK_READ_TIMEOUT_MS 3000U

struct doctor {
    const struct survey *survey;
    struct health health;
};

/* 0 if the node does not report it. */
static double number(const json_t *node, const char *path)
{
    return json_number_value(survey_field(node, path));
}

/* ---- one node ---- */

static void state_examine(struct doctor *doctor, const json_t *node)
{
    const char *other = survey_cut_off_from(doctor->survey, doctor->health.node, NULL);
    const bool responds = json_object_get(node, "info") != NULL;
    if (!responds && other != NULL) {
        health_down_report(&doctor->health, node, show_text(node, "address"));
    } else if (!responds) {
        health_report(&doctor->health, HEALTH_no_response,
                      "does not respond here, but no node reports it down");
    } else if (!survey_is_serving(node)) {
        health_report(&doctor->health, HEALTH_drained, "is drained and rejects requests");
    } else if (other != NULL) {
        health_report(&doctor->health, HEALTH_link_down, "is running, but %s cannot reach it",
                      other);
    }
}

/* A node that is frozen most of the time cannot notice that, so the others are asked. */
static void speed_examine(struct doctor *doctor)
{
    const char *name;
    const json_t *witness;
    json_object_foreach(doctor->survey->nodes, name, witness)
    {
        const json_t *slow = survey_field(witness, "info.risk.peers_slow");
        for (size_t i = 0; i < json_array_size(slow); i++) {
            const char *named = json_string_value(json_array_get(slow, i));
            if (named != NULL && strcmp(named, doctor->health.node) == 0) {
                health_report(&doctor->health, HEALTH_slow_node,
                              "answers the reads of %s late or not at all", name);
                return;
            }
        }
    }
}

/* ---- the cluster ---- */

/* False if the data centre has a single rack, which is the default of those who name none. */
static bool has_other_rack(const struct survey *survey, const char *datacenter, const char *rack)
{
    const char *name;
    const json_t *node;
    json_object_foreach(survey->nodes, name, node)
    {
        if (strcmp(show_text(node, "datacenter"), datacenter) == 0 &&
            strcmp(show_text(node, "rack"), rack) != 0) {
            return true;
        }
    }
    return false;
}

static void racks_examine(struct doctor *doctor, const json_t *keyspace)
{
    json_t *weak = availability_weak_points(doctor->survey, keyspace, FAILURE_OF_RACK);
    json_t *reported = json_object();
    const char *name;
    const json_t *level;
    json_object_foreach(weak, name, level)
    {
        const json_t *node = json_object_get(doctor->survey->nodes, name);
        const char *datacenter = show_text(node, "datacenter");
        const char *rack = show_text(node, "rack");
        char place[2 * NODE_NAME_MAX_BYTES + sizeof " of "];
        snprintf(place, sizeof place, "%s of %s", rack, datacenter);
        if (json_object_get(reported, place) == NULL &&
            has_other_rack(doctor->survey, datacenter, rack)) {
            json_object_set_new(reported, place, json_true());
            health_report(&doctor->health, HEALTH_few_racks,
                          "keyspace %s cannot meet %s if rack %s fails",
                          show_text(keyspace, "name"), json_string_value(level), place);
        }
    }
    json_decref(reported);
    json_decref(weak);
}

/* Where one node is too much to lose, more racks would not help. */
static void tolerance_examine(struct doctor *doctor, const json_t *keyspace)
{
    json_t *weak = availability_weak_points(doctor->survey, keyspace, FAILURE_OF_NODE);
    void *first = json_object_iter(weak);
    if (first != NULL) {
        health_report(&doctor->health, HEALTH_strict_consistency,
                      "keyspace %s cannot meet %s if one node fails, such as %s",
                      show_text(keyspace, "name"), json_string_value(json_object_iter_value(first)),
                      json_object_iter_key(first));
    } else {
        racks_examine(doctor, keyspace);
    }
    json_decref(weak);
}

static void keyspace_examine(struct doctor *doctor, const json_t *keyspace, const json_t *usable)
{
    const char *name = show_text(keyspace, "name");
    const json_t *ranges = json_object_get(keyspace, "ranges");
    const size_t replicas = json_array_size(json_object_get(json_array_get(ranges, 0), "replicas"));
    const struct shortfall found = availability_check(doctor->survey, keyspace, usable);
    if (found.ranges > 0) {
        health_report(&doctor->health, HEALTH_unavailable,
                      "keyspace %s is unavailable at %s in %zu of %zu ranges", name, found.level,
                      found.ranges, json_array_size(ranges));
    }
    if (replicas < 3) {
        health_report(&doctor->health, HEALTH_few_replicas,
                      "keyspace %s loses its quorum if one replica fails", name);
    } else {
        tolerance_examine(doctor, keyspace);
    }
}

/* An administrator's connection cannot read data. NULL: there is no other. */
static struct columba_client *keyspace_connect(const struct tool *tool, const char *keyspace)
{
    struct tool reader = *tool;
    enum tool_exit ignored;
    reader.is_administrator = false;
    reader.keyspace = (char *)keyspace;
    return tool_connect(&reader, &ignored) ? reader.client : NULL;
}

/* The progress is read from the cluster, so that this works when no gateway runs. False: it cannot
 * be read, for a reason that other findings give. */
static bool webhooks_examine(struct doctor *doctor, const struct tool *tool, const char *keyspace)
{
    const struct columba_call call = {.timeout_ms = WEBHOOK_READ_TIMEOUT_MS};
    struct columba_client *client = keyspace_connect(tool, keyspace);
    if (client == NULL) {
        return false;
    }
    struct columba_future *read = columba_cas_read(client, HEALTH_WEBHOOK_VALUE, &call);
    const bool is_read = columba_future_wait(read) == COLUMBA_ERROR_OK;
    const struct columba_cas_value *value = columba_future_cas(read);
    json_t *progress = is_read ? json_loadb(value->value, value->value_bytes, 0, NULL) : NULL;
    const double behind_s = (double)time(NULL) - number(progress, "caught_up_ms") / 1000;
    if (progress != NULL && behind_s > HEALTH_WEBHOOK_BACKLOG_S) {
        health_report(&doctor->health, HEALTH_webhook_backlog,
                      "the webhooks of keyspace %s are %.0f s behind", keyspace, behind_s);
    }
    json_decref(progress);
    columba_future_destroy(read);
    columba_client_destroy(client);
    return is_read;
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
        health_report(&doctor->health, HEALTH_ring_changing, "the ring is changing%s%s",
                      awaited != NULL ? ": " : "", awaited != NULL ? awaited : "");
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
    double uptime_ms = 0;
    json_t *verified = json_array();
    const json_t *node;
    json_object_foreach(doctor->survey->nodes, doctor->health.node, node)
    {
        state_examine(doctor, node);
        speed_examine(doctor);
        const json_t *info = json_object_get(node, "info");
        health_member_examine(&doctor->health, json_object_get(info, "node"), info);
        health_info_examine(&doctor->health, info, (double)time(NULL));
        json_array_append(verified, survey_field(info, "risk.backup_verified_age_ms"));
        if (json_is_number(survey_field(info, "risk.backup_age_ms")) &&
            number(info, "uptime_ms") > uptime_ms) {
            uptime_ms = number(info, "uptime_ms");
        }
        if (number(info, "risk.backup_failed") == 0) { /* a failure has its own advice */
            lacks_backup |= json_is_null(survey_field(info, "risk.backup_age_ms"));
        }
        is_upgrading = is_upgrading || number(node, "info.risk.upgrade_pending") > 0;
    }
    doctor->health.node = NULL;
    health_verifications_examine(doctor->health.findings, verified, uptime_ms);
    json_decref(verified);
    if (is_upgrading) {
        health_report(&doctor->health, HEALTH_upgrade_pending, "an upgrade is not finished");
    }
    if (lacks_backup) {
        health_report(&doctor->health, HEALTH_no_backup,
                      "there is no backup that covers every node");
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
        struct doctor doctor = {.survey = &survey, .health = {.findings = json_array()}};
        ring_examine(&doctor);
        nodes_examine(&doctor);
        bool is_readable = true;
        for (size_t i = 0; is_readable && i < json_array_size(survey.keyspaces); i++) {
            const char *keyspace = show_text(json_array_get(survey.keyspaces, i), "name");
            is_readable = webhooks_examine(&doctor, tool, keyspace);
        }
        const bool is_healthy = health_is_good(doctor.health.findings);
        json_t *shown =
            json_pack("{s:b, s:o}", "healthy", is_healthy, "findings", doctor.health.findings);
        result = show_result(tool, findings_show, shown) && is_healthy ? TOOL_DONE : TOOL_FAILED;
    }
    survey_clear(&survey);
    return result;
}
