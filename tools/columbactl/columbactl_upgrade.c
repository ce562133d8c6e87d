#include "tools/columbactl/columbactl_upgrade.h"

#include <jansson.h>
#include <libsmartcols/libsmartcols.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "tools/columbactl/columbactl_tables.h"

#define FINALIZE_TIMEOUT_MS 60000u
#define ASK_INTERVAL_MS 200

/* ---- showing ---- */

static void number_set(struct libscols_line *line, size_t column, const json_t *value)
{
    char text[24] = "?";
    if (json_is_integer(value)) {
        snprintf(text, sizeof text, "%" JSON_INTEGER_FORMAT, json_integer_value(value));
    }
    scols_line_set_data(line, column, text);
}

static void upgrade_show(const json_t *answer)
{
    const json_t *nodes = json_object_get(answer, "nodes");
    struct libscols_table *table = scols_new_table();
    struct libscols_column *names = scols_table_new_column(table, "Node", 0, 0);
    scols_column_set_cmpfunc(names, scols_cmpstr_cells, NULL);
    scols_table_new_column(table, "State", 0, 0);
    scols_table_new_column(table, "Release", 0, 0);
    scols_table_new_column(table, "Supports", 0, SCOLS_FL_RIGHT);
    scols_table_new_column(table, "Stored", 0, SCOLS_FL_RIGHT);
    scols_table_new_column(table, "Active", 0, SCOLS_FL_RIGHT);
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        struct libscols_line *line = scols_table_new_line(table, NULL);
        scols_line_set_data(line, 0, show_text(node, "name"));
        scols_line_set_data(line, 1, json_is_true(json_object_get(node, "up")) ? "up" : "down");
        scols_line_set_data(line, 2, show_text(node, "release"));
        number_set(line, 3, json_object_get(node, "supported_format"));
        number_set(line, 4, json_object_get(node, "stored_format"));
        number_set(line, 5, json_object_get(node, "active_format"));
    }
    printf("Cluster format: %" JSON_INTEGER_FORMAT "\nUpgrade: %s\n",
           json_integer_value(json_object_get(answer, "active_format")),
           show_text(answer, "state"));
    scols_sort_table(table, names);
    scols_print_table(table);
    scols_unref_table(table);
    printf("To do: %s\n", show_text(answer, "next"));
}

/* ---- asking ---- */

/* NULL: it has failed, which is reported unless the caller takes the code. */
static json_t *ask(struct tool *tool, const char *word, enum columba_error_code *out_code)
{
    struct columba_future *asked = columba_admin(tool->client, NULL, "upgrade", &word, 1, NULL);
    if (out_code != NULL) {
        *out_code = asked == NULL ? COLUMBA_ERROR_NO_MEMORY : columba_future_wait(asked);
    }
    const bool is_answered =
        out_code != NULL ? *out_code == COLUMBA_ERROR_OK : tool_wait(tool, asked, "upgrade");
    /* The node's own advice is to run this command. */
    if (out_code == NULL && asked != NULL &&
        columba_future_wait(asked) == COLUMBA_ERROR_PROTOCOL_VERSION) {
        tool_say(tool, "this columbactl cannot talk to those nodes: use the one of their release");
    }
    json_t *answer = is_answered ? json_loads(columba_future_json(asked), 0, NULL) : NULL;
    columba_future_destroy(asked);
    return answer;
}

static bool is_done(const json_t *report)
{
    return strcmp(show_text(report, "state"), "done") == 0;
}

/* Takes the report, and gives the last one. */
static json_t *finalize_follow(struct tool *tool, json_t *report)
{
    const struct timespec pause = {.tv_nsec = ASK_INTERVAL_MS * 1000000L};
    const time_t until = time(NULL) + (time_t)((tool->timeout_ms + 999) / 1000);
    if (!is_done(report)) {
        tool_say(tool, "waiting for all nodes to activate the new format");
    }
    while (!is_done(report) && time(NULL) < until) {
        nanosleep(&pause, NULL);
        enum columba_error_code ignored; /* the node may be restarting */
        json_t *newer = ask(tool, "status", &ignored);
        if (newer != NULL) {
            json_decref(report);
            report = newer;
        }
    }
    if (!is_done(report)) {
        tool_say(tool, "not all nodes have the new format yet. They continue by themselves; "
                       "`columbactl upgrade status` shows how far they are");
    }
    return report;
}

/* The nodes compare only formats, which several releases can share. */
static void older_release_note(json_t *report)
{
    if (strcmp(show_text(report, "next"), "nothing") != 0) {
        return;
    }
    const json_t *nodes = json_object_get(report, "nodes");
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *node = json_array_get(nodes, i);
        const json_t *release = json_object_get(node, "release");
        if (json_string_length(release) > 0 &&
            strverscmp(json_string_value(release), COLUMBA_VERSION) < 0) {
            json_t *next = json_sprintf("%s runs an older release: restart it with columba %s",
                                        show_text(node, "name"), COLUMBA_VERSION);
            json_object_set_new(report, "next", next);
            return;
        }
    }
}

enum tool_exit upgrade_command(struct tool *tool, int argc, const char **argv)
{
    const struct poptOption options[] = {POPT_TABLEEND};
    enum tool_exit result;
    if (!tool_parse(tool, argc, argv, options, 1, 1, &result)) {
        return result;
    }
    const bool finalizes = strcmp(tool->arguments[0], "finalize") == 0;
    if (!finalizes && strcmp(tool->arguments[0], "status") != 0) {
        result = tool_wrong(tool, "use upgrade status, or upgrade finalize");
        tool_suggest_subcommand(tool);
        return result;
    }
    if (finalizes && tool->timeout_ms == 0) {
        tool->timeout_ms = FINALIZE_TIMEOUT_MS;
    }
    if (!tool_connect(tool, &result)) {
        return result;
    }
    json_t *report = ask(tool, tool->arguments[0], NULL);
    if (report != NULL && finalizes) {
        report = finalize_follow(tool, report);
    }
    if (report != NULL) {
        older_release_note(report);
    }
    bool is_good = report != NULL && (!finalizes || is_done(report));
    if (report != NULL && tool->is_json) {
        tool_print_json(tool, json_incref(report));
    } else if (report != NULL) {
        is_good = show_answer(tool, upgrade_show, report) && is_good;
    }
    json_decref(report);
    return is_good ? TOOL_DONE : TOOL_FAILED;
}
