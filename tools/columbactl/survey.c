#include "tools/columbactl/survey.h"

#include <string.h>
#include <time.h>

#include "proto/health.h"
#include "tools/columbactl/columbactl_tables.h"

/* A node that is down costs this much time, unless --timeout is given. */
#define SURVEY_TIMEOUT_MS 5000u
#define NODES_AT_ONCE 64u

static const char *const commands[] = {"info", "status"};
#define COMMAND_COUNT (sizeof commands / sizeof *commands)

json_t *survey_field(const json_t *object, const char *path)
{
    for (const char *dot = strchr(path, '.'); dot != NULL; dot = strchr(path, '.')) {
        object = json_object_getn(object, path, (size_t)(dot - path));
        path = dot + 1;
    }
    return json_object_get(object, path);
}

/* A response with a non-empty array under `key`. NULL: the failure was reported. */
static json_t *request(struct tool *tool, const char *node, const char *command,
                       const char *argument, const char *key)
{
    json_t *response = NULL;
    struct columba_future *future = columba_admin(
        tool->client, node, command, argument != NULL ? &argument : NULL, argument != NULL, NULL);
    if (tool_wait(tool, future, "%s", command)) {
        response = json_loads(columba_future_json(future), 0, NULL);
        if (json_array_size(json_object_get(response, key)) == 0) {
            tool_say(tool, "the response to %s has no %s", command, key);
            json_decref(response);
            response = NULL;
        }
    }
    columba_future_destroy(future);
    return response;
}

static void batch_probe(struct tool *tool, const json_t *members, size_t first)
{
    struct columba_future *futures[NODES_AT_ONCE * COMMAND_COUNT];
    const size_t left = json_array_size(members) - first;
    const size_t count = (left < NODES_AT_ONCE ? left : NODES_AT_ONCE) * COMMAND_COUNT;
    for (size_t i = 0; i < count; i++) {
        const char *name = show_text(json_array_get(members, first + i / COMMAND_COUNT), "name");
        futures[i] = columba_admin(tool->client, name, commands[i % COMMAND_COUNT], NULL, 0, NULL);
    }
    for (size_t i = 0; i < count; i++) {
        if (futures[i] != NULL && columba_future_wait(futures[i]) == COLUMBA_ERROR_OK) {
            json_object_set_new(json_array_get(members, first + i / COMMAND_COUNT),
                                commands[i % COMMAND_COUNT],
                                json_loads(columba_future_json(futures[i]), 0, NULL));
        }
        columba_future_destroy(futures[i]);
    }
}

static bool rings_fetch(struct tool *tool, const char *node, struct survey *survey)
{
    json_t *cluster = request(tool, node, "describecluster", NULL, "keyspaces");
    survey->keyspaces = json_incref(json_object_get(cluster, "keyspaces"));
    json_decref(cluster);
    bool is_fetched = survey->keyspaces != NULL;
    for (size_t i = 0; is_fetched && i < json_array_size(survey->keyspaces); i++) {
        json_t *keyspace = json_array_get(survey->keyspaces, i);
        json_t *ring = request(tool, node, "ring", show_text(keyspace, "name"), "ranges");
        is_fetched = json_object_set(keyspace, "ranges", json_object_get(ring, "ranges")) == 0;
        json_decref(ring);
    }
    survey->topology = is_fetched ? request(tool, node, "topology", "show", "nodes") : NULL;
    return survey->topology != NULL;
}

/* The node with the newest ring. NULL: none is serving. */
static const char *best_informed(const struct survey *survey)
{
    const char *best = NULL;
    json_int_t newest = -1;
    const char *name;
    const json_t *node;
    json_object_foreach(survey->nodes, name, node)
    {
        const json_int_t version =
            json_integer_value(survey_field(node, "status.topology_version"));
        if (survey_is_serving(node) && version > newest) {
            newest = version;
            best = name;
        }
    }
    return best;
}

enum tool_exit survey_take(struct tool *tool, struct survey *survey)
{
    enum tool_exit result;
    *survey = (struct survey){.nodes = json_object()};
    tool->timeout_ms = tool->timeout_ms != 0 ? tool->timeout_ms : SURVEY_TIMEOUT_MS;
    if (!tool_connect(tool, &result)) {
        return result;
    }
    json_t *status = request(tool, NULL, "status", NULL, "nodes");
    const json_t *members = json_object_get(status, "nodes");
    bool is_listed = status != NULL;
    for (size_t i = 0; is_listed && i < json_array_size(members); i++) {
        json_t *member = json_array_get(members, i);
        if (i % NODES_AT_ONCE == 0) {
            batch_probe(tool, members, i);
        }
        is_listed = json_object_set(survey->nodes, show_text(member, "name"), member) == 0;
    }
    json_decref(status);
    return is_listed && rings_fetch(tool, best_informed(survey), survey) ? TOOL_DONE : TOOL_FAILED;
}

void survey_clear(struct survey *survey)
{
    json_decref(survey->nodes);
    json_decref(survey->topology);
    json_decref(survey->keyspaces);
}

bool survey_is_serving(const json_t *node)
{
    return strcmp(show_text(json_object_get(node, "info"), "mode"), "normal") == 0;
}

bool survey_certificate_has_expired(const json_t *node)
{
    const double expiry_s = json_number_value(survey_field(node, "info.shell.certificate_expiry"));
    return expiry_s > 0 && expiry_s <= (double)time(NULL);
}

static bool reaches(const json_t *node, const char *name)
{
    const json_t *peers = survey_field(node, "status.nodes");
    for (size_t i = 0; i < json_array_size(peers); i++) {
        const json_t *peer = json_array_get(peers, i);
        if (strcmp(show_text(peer, "name"), name) == 0) {
            return show_state(peer)[0] == 'U' && json_is_true(json_object_get(peer, "connected"));
        }
    }
    return false;
}

const char *survey_cut_off_from(const struct survey *survey, const char *name,
                                const json_t *ignored)
{
    const char *other;
    const json_t *node;
    json_object_foreach(survey->nodes, other, node)
    {
        if (survey_is_serving(node) && json_object_get(ignored, other) == NULL &&
            !reaches(node, name)) {
            return other;
        }
    }
    return NULL;
}

const char *survey_exclusion(const struct survey *survey, const char *name, const json_t *ignored)
{
    const json_t *node = json_object_get(survey->nodes, name);
    if (!survey_is_serving(node)) {
        return json_object_get(node, "info") == NULL ? "does not respond" : "is drained";
    }
    if (json_is_true(survey_field(node, "info.node.rebuilding"))) {
        return "is rebuilding";
    }
    if (json_is_true(survey_field(node, "info.node.disk_full"))) {
        return "has a full disk";
    }
    if (json_number_value(survey_field(node, "info.engine.commit_age_ms")) >=
        HEALTH_STALLED_COMMIT_S * 1000) {
        return "has a stalled disk or a write stop";
    }
    return survey_cut_off_from(survey, name, ignored) != NULL ? "is not connected to every node"
                                                              : NULL;
}
