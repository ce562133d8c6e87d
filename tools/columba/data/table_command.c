/*
 * table list|partitions|show|name|truncate|drop: the tables of `columba row`.
 *
 *   list            {"tables": [name, …], "has_unnamed_partitions"}
 *   partitions      {"table", "partitions": [{"partition", "id"}, …], "more", "next"}
 *   show            {"table", "partitions", "rows", "bytes", "is_estimate", "requests_per_s",
 *                    "bytes_per_s"}                            the last two are null if unknown
 *   name            {"table", "named": count}
 *   truncate, drop  {"table", "done", "rows", "has_unnamed_partitions"}
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "tools/columba/columba_commands.h"
#include "tools/columba/data/row_key.h"
#include "tools/columba/data/row_output.h"

#define PARTITIONS_DEFAULT 1000U

struct table_options {
    struct row_given given;
    char *limit;
    char *cursor;
    int is_unnamed;
    int is_confirmed;
};

typedef struct columba_future *summary_step(struct columba_client *client, const char *table,
                                            const char *cursor, const struct columba_call *call);

/* NULL with --unnamed. */
static const char *table_of(const struct tool *tool)
{
    return tool->argument_count > 1 ? tool->arguments[1] : NULL;
}

/* Takes all steps. `out_summary` has the totals so far also after a failure, which is reported. */
static bool summary_read(struct tool *tool, summary_step *step, const char *doing,
                         struct columba_table_summary *out_summary)
{
    struct columba_future *previous = NULL;
    bool is_good = true;
    *out_summary = (struct columba_table_summary){.next = NULL};
    do {
        struct columba_future *future = step(tool->client, table_of(tool), out_summary->next, NULL);
        columba_future_destroy(previous);
        previous = future;
        is_good = tool_wait(tool, future, "%s", doing);
        if (is_good) {
            *out_summary = *columba_future_table_summary(future);
        }
    } while (is_good && out_summary->next != NULL);
    out_summary->next = NULL;
    columba_future_destroy(previous);
    return is_good;
}

/* ---- listing ---- */

struct partition_listing {
    const char *table;
    uint64_t limit;
    json_t *partitions;
    json_t *next; /* the cursor, or null */
};

static json_t *partition_json(const struct columba_partition *partition)
{
    char id[COLUMBA_ID_TEXT_BYTES];
    json_t *object = json_object();
    if (partition->table != NULL) {
        row_key_add(object, "partition", partition->key, partition->key_bytes);
    }
    columba_id_to_text(&partition->id, id);
    json_object_set_new(object, "id", json_string(id));
    return object;
}

/* False: reported. */
static bool partitions_read(struct tool *tool, struct partition_listing *listing)
{
    bool is_good = true;
    do {
        const uint64_t left = listing->limit - json_array_size(listing->partitions);
        struct columba_future *future = columba_partitions(
            tool->client, listing->table, json_string_value(listing->next),
            left < COLUMBA_PARTITIONS_MAX ? (uint32_t)left : COLUMBA_PARTITIONS_MAX, NULL);
        is_good = tool_wait(tool, future, "listing partitions");
        const struct columba_partition_page *page = columba_future_partitions(future);
        for (size_t i = 0; is_good && i < page->count; i++) {
            json_array_append_new(listing->partitions, partition_json(&page->partitions[i]));
        }
        json_decref(listing->next);
        listing->next = is_good && page->next != NULL ? json_string(page->next) : json_null();
        columba_future_destroy(future);
    } while (json_is_string(listing->next) &&
             json_array_size(listing->partitions) < listing->limit);
    return is_good;
}

/* Warns with `consequence` if there are any. Returns true, false, or null after a failure. */
static json_t *unnamed_check(struct tool *tool, const char *consequence)
{
    struct partition_listing listing = {.limit = 1, .partitions = json_array()};
    const bool is_read = partitions_read(tool, &listing);
    const bool has_unnamed = json_array_size(listing.partitions) > 0;
    if (has_unnamed) {
        tool_warn(tool,
                  "the keyspace has unnamed partitions from an older release, %s: see 'columba "
                  "table partitions --unnamed' and 'columba table name'",
                  consequence);
    }
    json_decref(listing.partitions);
    json_decref(listing.next);
    return is_read ? json_boolean(has_unnamed) : json_null();
}

static void name_insert(json_t *sorted, const char *name)
{
    size_t at = json_array_size(sorted);
    while (at > 0 && strcmp(json_string_value(json_array_get(sorted, at - 1)), name) > 0) {
        at--;
    }
    if (at == 0 || strcmp(json_string_value(json_array_get(sorted, at - 1)), name) != 0) {
        json_array_insert_new(sorted, at, json_string(name));
    }
}

static enum tool_exit table_list(struct tool *tool, const struct table_options *options)
{
    (void)options;
    json_t *tables = json_array();
    struct columba_future *previous = NULL;
    const struct columba_table_page *page = NULL;
    do {
        struct columba_future *future =
            columba_tables(tool->client, page ? page->next : NULL, NULL);
        columba_future_destroy(previous);
        previous = future;
        page = tool_wait(tool, future, "listing tables") ? columba_future_tables(future) : NULL;
        for (size_t i = 0; page != NULL && i < page->count; i++) {
            name_insert(tables, page->tables[i]);
        }
    } while (page != NULL && page->next != NULL);
    const bool is_read = page != NULL;
    columba_future_destroy(previous);
    for (size_t i = 0; is_read && !tool->is_json && i < json_array_size(tables); i++) {
        (void)puts(json_string_value(json_array_get(tables, i)));
    }
    json_t *has_unnamed = is_read ? unnamed_check(tool, "whose tables are unknown") : NULL;
    if (is_read && tool->is_json) {
        tool_print_json(
            tool, json_pack("{s:O, s:o}", "tables", tables, "has_unnamed_partitions", has_unnamed));
    }
    json_decref(tables);
    return is_read && !json_is_null(has_unnamed) ? TOOL_DONE : TOOL_FAILED;
}

static void partitions_print(struct tool *tool, const struct partition_listing *listing)
{
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{s:s?, s:O, s:b, s:O}", "table", listing->table,
                                        "partitions", listing->partitions, "more",
                                        json_is_string(listing->next), "next", listing->next));
    }
    for (size_t i = 0; !tool->is_json && i < json_array_size(listing->partitions); i++) {
        const json_t *partition = json_array_get(listing->partitions, i);
        const char *hex = json_string_value(json_object_get(partition, "partition_hex"));
        const char *text =
            json_string_value(json_object_get(partition, listing->table ? "partition" : "id"));
        if (hex != NULL) {
            (void)printf("0x%s\n", hex);
        } else if (text != NULL) {
            (void)puts(text);
        }
    }
    if (json_is_string(listing->next) && (!tool->is_json || tool->is_csv)) {
        tool_warn(tool, "there may be more partitions: continue with --cursor %s",
                  json_string_value(listing->next));
    }
}

static enum tool_exit table_partitions(struct tool *tool, const struct table_options *options)
{
    struct partition_listing listing = {.table = table_of(tool), .limit = PARTITIONS_DEFAULT};
    if (options->limit &&
        !tool_number(tool, "--limit", options->limit, 1, INT64_MAX, &listing.limit)) {
        return TOOL_USAGE;
    }
    listing.partitions = json_array();
    listing.next = options->cursor ? tool_json_text(options->cursor) : json_null();
    const bool is_read = partitions_read(tool, &listing);
    if (is_read) {
        partitions_print(tool, &listing);
    }
    json_decref(listing.partitions);
    json_decref(listing.next);
    return is_read ? TOOL_DONE : TOOL_FAILED;
}

/* ---- showing ---- */

/* The table's row in `columbactl top`, which is empty if the table is not among the busiest. NULL:
 * this identity may not ask. */
static json_t *traffic_read(struct tool *tool, const char *table)
{
    struct columba_future *future = columba_admin(tool->client, NULL, "top", NULL, 0, NULL);
    const bool is_read = future != NULL && columba_future_wait(future) == COLUMBA_ERROR_OK;
    json_t *top = is_read ? json_loads(columba_future_json(future), 0, NULL) : NULL;
    const json_t *rows = json_object_get(top, "tables");
    json_t *traffic = rows == NULL ? NULL : json_object();
    const char *own = tool_keyspace(tool);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        const char *name = json_string_value(json_object_get(row, "name"));
        const char *keyspace = json_string_value(json_object_get(row, "keyspace"));
        const bool is_here = own != NULL && own[0] != '\0'
                                 ? keyspace != NULL && strcmp(keyspace, own) == 0
                                 : json_is_true(json_object_get(row, "is_default_keyspace"));
        if (is_here && name != NULL && strcmp(name, table) == 0) {
            json_object_update(traffic, row);
        }
    }
    json_decref(top);
    columba_future_destroy(future);
    return traffic;
}

static json_t *rate_json(const json_t *traffic, const char *key)
{
    return traffic == NULL ? json_null()
                           : json_real(json_number_value(json_object_get(traffic, key)));
}

static void summary_print(struct tool *tool, const struct columba_table_summary *summary,
                          const json_t *traffic)
{
    if (tool->is_json) {
        tool_print_json(tool,
                        json_pack("{s:s?, s:I, s:I, s:I, s:b, s:o, s:o}", "table", table_of(tool),
                                  "partitions", (json_int_t)summary->partitions, "rows",
                                  (json_int_t)summary->rows, "bytes", (json_int_t)summary->bytes,
                                  "is_estimate", summary->is_estimate, "requests_per_s",
                                  rate_json(traffic, "per_s"), "bytes_per_s",
                                  rate_json(traffic, "bytes_per_s")));
        return;
    }
    const char *about = summary->is_estimate ? "about " : "";
    (void)printf("Partitions: %s%" PRIu64 "\nRows: %s%" PRIu64 "\nBytes: %s%" PRIu64 "\n", about,
                 summary->partitions, about, summary->rows, about, summary->bytes);
    if (json_object_size(traffic) > 0) {
        (void)printf("Traffic: %.1f requests/s, %.0f bytes/s received\n",
                     json_number_value(json_object_get(traffic, "per_s")),
                     json_number_value(json_object_get(traffic, "bytes_per_s")));
    } else if (table_of(tool) != NULL) {
        (void)puts(traffic == NULL ? "Traffic: unknown; it needs an operator identity"
                                   : "Traffic: not among the busiest tables");
    }
}

static enum tool_exit absence_report(struct tool *tool)
{
    tool_say(tool, "there is no table %s: see 'columba table list'", table_of(tool));
    return TOOL_FAILED;
}

static enum tool_exit table_show(struct tool *tool, const struct table_options *options)
{
    struct columba_table_summary summary;
    if (!summary_read(tool, columba_table_stats, "counting rows", &summary)) {
        return TOOL_FAILED;
    }
    if (!summary.exists && !options->is_unnamed) {
        return absence_report(tool);
    }
    json_t *traffic = options->is_unnamed ? NULL : traffic_read(tool, table_of(tool));
    summary_print(tool, &summary, traffic);
    json_decref(traffic);
    return TOOL_DONE;
}

/* ---- changing ---- */

static enum tool_exit table_name(struct tool *tool, const struct table_options *options)
{
    size_t named = 0;
    for (size_t i = 2; i < tool->argument_count; i++) {
        struct row_bytes key = {0};
        if (!row_partition_take(&options->given, table_of(tool), tool->arguments[i], &key)) {
            return tool->was_misused ? TOOL_USAGE : TOOL_FAILED;
        }
        struct columba_future *future =
            columba_partition_name(tool->client, table_of(tool), key.data, key.size, NULL);
        named += tool_wait(tool, future, "naming %s %s", table_of(tool), tool->arguments[i]);
        columba_future_destroy(future);
        free(key.data);
    }
    if (named < tool->argument_count - 2) {
        return TOOL_FAILED;
    }
    if (tool->is_json) {
        tool_print_json(
            tool, json_pack("{s:s, s:I}", "table", table_of(tool), "named", (json_int_t)named));
    }
    return TOOL_DONE;
}

static enum tool_exit table_clear(struct tool *tool, const struct table_options *options)
{
    (void)options;
    const bool drops = strcmp(tool->arguments[0], "drop") == 0;
    struct columba_table_summary summary;
    if (!summary_read(tool, drops ? columba_table_drop : columba_table_truncate,
                      drops ? "dropping the table" : "truncating the table", &summary)) {
        if (summary.rows > 0) {
            tool_warn(tool, "%" PRIu64 " rows are deleted so far: repeat the command to finish",
                      summary.rows);
        }
        return TOOL_FAILED;
    }
    json_t *has_unnamed = unnamed_check(tool, "which stay even if they belong to this table");
    if (!summary.exists) {
        return absence_report(tool);
    }
    if (tool->is_json) {
        tool_print_json(tool, json_pack("{s:s, s:s, s:I, s:o}", "table", table_of(tool), "done",
                                        tool->arguments[0], "rows", (json_int_t)summary.rows,
                                        "has_unnamed_partitions", has_unnamed));
    } else {
        (void)printf("Rows deleted: %" PRIu64 "\n", summary.rows);
    }
    return TOOL_DONE;
}

/* ---- the command ---- */

static const struct table_action {
    const char *name;
    const char *usage;
    size_t arguments_min; /* after the sub-command */
    size_t arguments_max;
    enum tool_exit (*run)(struct tool *tool, const struct table_options *options);
} actions[] = {
    {"list", "", 0, 0, table_list},
    {"partitions", " TABLE|--unnamed", 1, 1, table_partitions},
    {"show", " TABLE|--unnamed", 1, 1, table_show},
    {"name", " TABLE PARTITION...", 2, SIZE_MAX, table_name},
    {"truncate", " TABLE --yes", 1, 1, table_clear},
    {"drop", " TABLE --yes", 1, 1, table_clear},
};

static const char *options_problem(const struct table_action *action,
                                   const struct table_options *options)
{
    if ((options->limit || options->cursor) && action->run != table_partitions) {
        return "--limit and --cursor apply only to partitions";
    }
    if (options->is_unnamed && action->run != table_partitions && action->run != table_show) {
        return "--unnamed applies only to partitions and show";
    }
    if (options->given.is_hex && action->run != table_name) {
        return "--hex applies only to name";
    }
    return options->is_confirmed && action->run != table_clear
               ? "--yes applies only to truncate and drop"
               : NULL;
}

static enum tool_exit run(struct tool *tool, const struct table_options *options)
{
    const struct table_action *action = NULL;
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
        action = strcmp(tool->arguments[0], actions[i].name) == 0 ? &actions[i] : action;
    }
    if (action == NULL) {
        return tool_wrong(
            tool,
            "table %s: unknown sub-command; use list, partitions, show, name, truncate or drop",
            tool->arguments[0]);
    }
    const char *problem = options_problem(action, options);
    if (problem != NULL) {
        return tool_wrong(tool, "%s", problem);
    }
    const size_t given = tool->argument_count - 1 + (options->is_unnamed ? 1 : 0);
    if (given < action->arguments_min || given > action->arguments_max) {
        return tool_wrong(tool, "expected: table %s%s", action->name, action->usage);
    }
    if (action->run == table_clear && !options->is_confirmed) {
        return tool_wrong(tool, "this deletes all rows of %s and cannot be undone: add --yes",
                          table_of(tool));
    }
    enum tool_exit result;
    return tool_connect(tool, &result) ? action->run(tool, options) : result;
}

enum tool_exit table_command(struct tool *tool, int argc, const char **argv)
{
    struct table_options options = {.given = {.tool = tool}};
    const struct poptOption table[] = {
        {"unnamed", 0, POPT_ARG_NONE, &options.is_unnamed, 0,
         "partitions, show: the partitions that only older releases have written", NULL},
        {"limit", 0, POPT_ARG_STRING, &options.limit, 0,
         "partitions: maximum number of partitions (default 1000)", "N"},
        {"cursor", 0, POPT_ARG_STRING, &options.cursor, 0,
         "partitions: continue a listing (\"next\" in the JSON output)", "CURSOR"},
        {"hex", 0, POPT_ARG_NONE, &options.given.is_hex, 0, "name: the keys are hexadecimal", NULL},
        {"yes", 0, POPT_ARG_NONE, &options.is_confirmed, 0,
         "truncate, drop: confirm; it cannot be undone", NULL},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, (size_t)argc, &result)) {
        result = run(tool, &options);
    }
    free(options.limit);
    free(options.cursor);
    return result;
}
