/* `columbactl ok-to-stop`: whether every range stays available without the named nodes. */
#include <string.h>

#include "base/limits.h"
#include "tools/columbactl/availability.h"
#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/operations.h"

static const char *name_of(const struct survey *survey, const char *name_or_address)
{
    const char *name;
    const json_t *node;
    json_object_foreach(survey->nodes, name, node)
    {
        if (strcmp(name, name_or_address) == 0 ||
            strcmp(show_text(node, "address"), name_or_address) == 0) {
            return name;
        }
    }
    return NULL;
}

static enum tool_exit arguments_resolve(struct tool *tool, const struct survey *survey,
                                        json_t *stopping)
{
    for (size_t i = 0; i < tool->argument_count; i++) {
        const char *name = name_of(survey, tool->arguments[i]);
        if (name == NULL) {
            return tool_wrong(tool, "the cluster has no node %s: see 'columbactl status'",
                              tool->arguments[i]);
        }
        if (json_object_set(stopping, name, json_true()) != 0) {
            tool_say(tool, "out of memory");
            return TOOL_FAILED;
        }
    }
    return TOOL_DONE;
}

/* Adds a note for every other node that cannot be relied on. */
static json_t *usable_find(const struct survey *survey, const json_t *stopping, json_t *notes)
{
    json_t *usable = json_object();
    const char *name;
    json_t *node;
    json_object_foreach(survey->nodes, name, node)
    {
        if (json_object_get(stopping, name) != NULL) {
            continue;
        }
        const char *exclusion = survey_exclusion(survey, name, stopping);
        if (exclusion == NULL) {
            json_object_set(usable, name, node);
        } else {
            json_array_append_new(notes, json_sprintf("%s %s", name, exclusion));
        }
    }
    return usable;
}

static bool stays_available(const struct survey *survey, const json_t *usable, json_t *reasons)
{
    if (!json_is_false(json_object_get(survey->topology, "changing"))) {
        json_array_append_new(reasons,
                              json_string("the ring is changing: run 'columbactl topology wait'"));
        return false;
    }
    bool is_available = true;
    for (size_t i = 0; i < json_array_size(survey->keyspaces); i++) {
        const json_t *keyspace = json_array_get(survey->keyspaces, i);
        const struct shortfall found = availability_check(survey, keyspace, usable);
        if (found.ranges > 0) {
            is_available = false;
            json_array_append_new(
                reasons, json_sprintf("keyspace %s would be unavailable at %s in %zu of %zu ranges",
                                      show_text(keyspace, "name"), found.level, found.ranges,
                                      json_array_size(json_object_get(keyspace, "ranges"))));
        }
    }
    return is_available;
}

static bool can_reconnect(const struct survey *survey, json_t *reasons)
{
    bool are_valid = true;
    const char *name;
    const json_t *node;
    json_object_foreach(survey->nodes, name, node)
    {
        if (survey_certificate_has_expired(node)) {
            are_valid = false;
            json_array_append_new(
                reasons, json_sprintf("%s has an expired certificate and could not reconnect: "
                                      "rotate it first",
                                      name));
        }
    }
    return are_valid;
}

static void lines_show(const json_t *lines)
{
    for (size_t i = 0; i < json_array_size(lines); i++) {
        printf("  %s\n", json_string_value(json_array_get(lines, i)));
    }
}

static void verdict_show(const json_t *verdict)
{
    puts(json_is_true(json_object_get(verdict, "ok")) ? "OK to stop: every range stays available."
                                                      : "NOT OK to stop:");
    lines_show(json_object_get(verdict, "reasons"));
    lines_show(json_object_get(verdict, "notes"));
}

static enum tool_exit verdict_give(struct tool *tool, const struct survey *survey,
                                   const json_t *stopping)
{
    json_t *reasons = json_array();
    json_t *notes = json_array();
    json_t *usable = usable_find(survey, stopping, notes);
    const bool is_available = stays_available(survey, usable, reasons);
    const bool is_ok = can_reconnect(survey, reasons) && is_available;
    json_decref(usable);
    json_t *verdict = json_pack("{s:b, s:o, s:o}", "ok", is_ok, "reasons", reasons, "notes", notes);
    return show_result(tool, verdict_show, verdict) && is_ok ? TOOL_DONE : TOOL_FAILED;
}

enum tool_exit ok_to_stop_command(struct tool *tool, int argc, const char **argv)
{
    struct survey survey;
    enum tool_exit result;
    if (!tool_parse(tool, argc, argv, NULL, 1, NODES_MAX, &result)) {
        return result;
    }
    json_t *stopping = json_object();
    result = survey_take(tool, &survey);
    if (result == TOOL_DONE) {
        result = arguments_resolve(tool, &survey, stopping);
    }
    if (result == TOOL_DONE) {
        result = verdict_give(tool, &survey, stopping);
    }
    json_decref(stopping);
    survey_clear(&survey);
    return result;
}
