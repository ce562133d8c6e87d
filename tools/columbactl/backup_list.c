/* `columbactl backup list`: the backups in a directory, as one node sees it. */
#include <libsmartcols/libsmartcols.h>

#include "tools/columbactl/columbactl_tables.h"
#include "tools/columbactl/operations.h"

static void row_add(struct libscols_table *table, const json_t *backup)
{
    struct libscols_line *line = scols_table_new_line(table, NULL);
    const size_t present = json_array_size(json_object_get(backup, "nodes"));
    char taken[SHOW_TIME_BYTES];
    char size[SHOW_BYTES];
    char nodes[64];
    show_time(json_integer_value(json_object_get(backup, "taken_ms")), taken);
    show_bytes(json_object_get(backup, "bytes"), size);
    (void)snprintf(nodes, sizeof nodes, "%zu of %zu", present,
                   present + json_array_size(json_object_get(backup, "lacks")));
    scols_line_set_data(line, 0, show_text(backup, "label"));
    scols_line_set_data(line, 1, taken);
    scols_line_set_data(line, 2, size);
    scols_line_set_data(line, 3, nodes);
    scols_line_set_data(line, 4, show_text(backup, "state"));
}

static void table_show(const json_t *backups)
{
    struct libscols_table *table = scols_new_table();
    scols_table_new_column(table, "Label", 0, 0);
    scols_table_new_column(table, "Taken", 0, 0);
    scols_table_new_column(table, "Size", 0, SCOLS_FL_RIGHT);
    scols_table_new_column(table, "Nodes", 0, 0);
    scols_table_new_column(table, "State", 0, 0);
    for (size_t i = 0; i < json_array_size(backups); i++) {
        row_add(table, json_array_get(backups, i));
    }
    scols_print_table(table);
    scols_unref_table(table);
}

static void list_show(const json_t *list)
{
    const char *directory = show_text(list, "directory");
    const json_t *backups = json_object_get(list, "backups");
    const char *name;
    const json_t *node;
    if (json_array_size(backups) == 0) {
        printf("There are no backups in %s\n", directory);
        return;
    }
    table_show(backups);
    json_object_foreach(json_object_get(list, "departed"), name, node)
    {
        printf("%s has left the ring. %s %s/%s\n", name,
               json_is_true(json_object_get(node, "needed"))
                   ? "A restore may still need its part: keep"
                   : "No restore needs its part: run a backup with --keep, or delete",
               directory, name);
    }
}

enum tool_exit backup_list_command(struct tool *tool, const char *node)
{
    const char *const arguments[] = {"list", tool->argument_count > 1 ? tool->arguments[1] : ""};
    enum tool_exit result;
    if (!tool_connect(tool, &result)) {
        return result;
    }
    struct columba_future *future = columba_admin(tool->client, node, "backup", arguments, 2, NULL);
    result = TOOL_FAILED;
    if (tool_wait(tool, future, "backup list")) {
        json_t *list = json_loads(columba_future_json(future), 0, NULL);
        const char *problem = json_string_value(json_object_get(list, "problem"));
        if (problem != NULL) {
            tool_say(tool, "the list is incomplete: %s", problem);
        }
        if (show_result(tool, list_show, json_incref(list)) && problem == NULL) {
            result = TOOL_DONE;
        }
        json_decref(list);
    }
    columba_future_destroy(future);
    return result;
}
