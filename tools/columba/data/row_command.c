/*
 * row put|get|scan|delete TABLE PARTITION …: rows and columns of the application's own.
 *
 *   put, delete   {"table", "partition", "row", "done": "put"|"delete"}
 *   … with --if   {"table", "partition", "row", "columns": […], "changed"}      unchanged: exit 2
 *   get           {"table", "partition", "row", "columns": […]}
 *   scan          {"table", "partition", "rows": […], "more", "next"}     next is --cursor's
 *
 * Rows are as in row_output.h. get without such a row: exit 2, and no columns.
 */
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tools/columba/columba_commands.h"
#include "tools/common/envelope.h"
#include "tools/columba/data/row_given.h"
#include "tools/columba/data/row_key.h"
#include "tools/columba/data/row_output.h"
#include "tools/columba/data/row_removal.h"

#define SCAN_ROWS_DEFAULT 100u

struct row_options {
    struct row_given given;
    char *expires;
    char *stamp;
    char *from;
    char *to;
    char *cursor;
    char *cursor_hex;
    char *limit;
    int is_backwards;
    int replaces;
    int for_good;
    int is_all;
    int if_present;
    int if_absent;
    int is_serial;
};

static bool has_condition(const struct row_options *options)
{
    return options->given.has || options->given.lacks || options->if_present || options->if_absent;
}

struct row_tool {
    struct tool *tool;
    const struct row_options *options;
    const char *table;
    const char *partition_text;
    struct row_bytes partition;
    struct row_bytes row;
};

static struct columba_row_range partition_range(const struct row_tool *row)
{
    return (struct columba_row_range){.table = row->table,
                                      .partition = row->partition.data,
                                      .partition_bytes = row->partition.size};
}

/* An option that was not given leaves the key empty. False: said. */
static bool key_take(const struct row_tool *row, const char *text, enum row_key_use use,
                     struct row_bytes *out_key)
{
    const struct columba_row_range partition = partition_range(row);
    return !text || row_key_take(&row->options->given, &partition, text, use, out_key);
}

static json_t *place_json(const struct row_tool *row)
{
    json_t *object = json_pack("{s:s}", "table", row->table);
    row_key_add(object, "partition", row->partition.data, row->partition.size);
    return object;
}

/* The row of a page of one; without columns if the page has none. */
static json_t *found_json(const struct row_tool *row, const struct columba_row_page *page)
{
    const struct columba_row none = {.row = row->row.data, .row_bytes = row->row.size};
    return row_json(page->row_count > 0 ? &page->rows[0] : &none);
}

/* Takes `found`. */
static void found_print(const struct row_tool *row, json_t *found)
{
    if (row->tool->is_json) {
        json_t *object = place_json(row);
        json_object_update(object, found);
        tool_print_json(row->tool, object);
    } else if (json_array_size(json_object_get(found, "columns")) > 0) {
        json_t *rows = json_pack("[O]", found);
        row_print_table(row->tool, rows);
        json_decref(rows);
    } else {
        tool_say(row->tool, "there is no such row");
    }
    json_decref(found);
}

/* ---- put and delete ----------------------------------------------------------------------------
 */

static bool expiry_take(const struct row_tool *row, struct row_columns *columns)
{
    uint32_t seconds = 0;
    const char *text = row->options->expires;
    if (text && !envelope_lifetime(text, &seconds)) {
        tool_wrong(row->tool,
                   "--expires: invalid duration '%s'; use 1 s to ten years (90s, 24h, 7d)", text);
        return false;
    }
    for (size_t i = 0; i < columns->count; i++) {
        columns->columns[i].lifetime_s = seconds;
    }
    return true;
}

static enum tool_exit row_written(const struct row_tool *row, struct columba_future *future,
                                  const char *done)
{
    bool is_done = tool_wait(row->tool, future, "%s of row %s in %s %s", done,
                             row->tool->arguments[3], row->table, row->partition_text);
    if (is_done && row->tool->is_json) {
        json_t *object = place_json(row);
        row_key_add(object, "row", row->row.data, row->row.size);
        json_object_set_new(object, "done", json_string(done));
        tool_print_json(row->tool, object);
    }
    const struct columba_error_info *error = is_done ? NULL : columba_future_error(future);
    if (error != NULL && error->outcome_unknown && error->code != COLUMBA_ERROR_TOO_LATE) {
        tool_say(row->tool,
                 "the write may have been applied; repeat the command with --stamp %" PRIu64
                 " to make sure without overwriting later writes",
                 columba_future_stamp(future));
    }
    columba_future_destroy(future);
    return is_done ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit row_changed(const struct row_tool *row, struct columba_future *future)
{
    const struct columba_row_page *page = NULL;
    if (tool_wait(row->tool, future, "changing row %s in %s %s", row->tool->arguments[3],
                  row->table, row->partition_text)) {
        page = columba_future_rows(future);
    } else if (columba_future_error(future)->outcome_unknown) {
        tool_say(row->tool,
                 "the write may have been applied, or may still be: check with row get --serial");
    }
    const bool was_changed = page && page->was_changed;
    if (page && !was_changed && !row->tool->is_json) {
        tool_say(row->tool, "nothing was changed: the condition does not hold");
    }
    if (page && ((!was_changed && page->row_count > 0) || row->tool->is_json)) {
        json_t *found = found_json(row, page);
        json_object_set_new(found, "changed", json_boolean(was_changed));
        found_print(row, found);
    }
    columba_future_destroy(future);
    return was_changed ? TOOL_DONE : TOOL_FAILED;
}

static enum tool_exit row_write_if(const struct row_tool *row,
                                   const struct columba_row_write *write, bool is_put)
{
    const struct row_options *options = row->options;
    struct row_columns has = {0}, lacks = {0};
    enum tool_exit result = TOOL_USAGE;
    if (row_conditions_take(&options->given, options->given.has, true, &has) &&
        row_conditions_take(&options->given, options->given.lacks, false, &lacks) &&
        (is_put || row_removal_check(row->tool, write, false))) {
        const struct columba_row_condition condition = {
            .presence = options->if_present  ? COLUMBA_ROW_PRESENT
                        : options->if_absent ? COLUMBA_ROW_ABSENT
                                             : COLUMBA_ROW_EITHER,
            .has = has.count > 0 ? has.columns : NULL,
            .has_count = has.count,
            .lacks = lacks.count > 0 ? lacks.columns : NULL,
            .lacks_count = lacks.count};
        result = row_changed(row, (is_put ? columba_row_put_if : columba_row_delete_if)(
                                      row->tool->client, write, &condition, NULL));
    }
    row_columns_clear(&has);
    row_columns_clear(&lacks);
    return result;
}

static enum tool_exit row_write_anyhow(const struct row_tool *row,
                                       const struct columba_row_write *write, bool is_put)
{
    return is_put ? row_written(row, columba_row_put(row->tool->client, write, NULL), "put")
                  : row_written(row, columba_row_delete(row->tool->client, write, NULL), "delete");
}

static enum tool_exit row_write(struct row_tool *row, bool is_put)
{
    struct row_columns columns = {0};
    uint64_t stamp = 0;
    enum tool_exit result = TOOL_USAGE;
    bool is_given = row_columns_take(&row->options->given, 4, is_put, &columns) &&
                    (!row->options->stamp ||
                     tool_number(row->tool, "--stamp", row->options->stamp, 1, UINT64_MAX, &stamp));
    if (is_given && !row_input_take(&row->options->given, &columns)) {
        result = TOOL_FAILED;
    } else if (is_given && expiry_take(row, &columns)) {
        const struct columba_row_write write = {.table = row->table,
                                                .partition = row->partition.data,
                                                .partition_bytes = row->partition.size,
                                                .row = row->row.data,
                                                .row_bytes = row->row.size,
                                                .columns =
                                                    columns.count > 0 ? columns.columns : NULL,
                                                .column_count = columns.count,
                                                .replaces = row->options->replaces != 0,
                                                .for_good = row->options->for_good != 0,
                                                .stamp = stamp};
        if (has_condition(row->options)) {
            result = row_write_if(row, &write, is_put);
        } else if (is_put || row_removal_check(row->tool, &write, true)) {
            result = row_write_anyhow(row, &write, is_put);
        }
    }
    row_columns_clear(&columns);
    return result;
}

static enum tool_exit row_put(struct row_tool *row)
{
    return row_write(row, true);
}

/* All rows of a partition have to be meant. */
static enum tool_exit range_delete(struct row_tool *row)
{
    const struct row_options *options = row->options;
    struct row_bytes from = {0}, to = {0};
    enum tool_exit result = TOOL_USAGE;
    const bool has_bound = options->from || options->to;
    if (!has_bound && !options->is_all) {
        return tool_wrong(row->tool,
                          "ROW is missing: name a row, or pass --all to delete all rows");
    }
    if (!has_bound || (key_take(row, options->from, ROW_KEY_BOUND, &from) &&
                       key_take(row, options->to, ROW_KEY_BOUND, &to))) {
        struct columba_row_range range = partition_range(row);
        range.from = from.data;
        range.from_bytes = from.size;
        range.to = to.data;
        range.to_bytes = to.size;
        struct columba_future *future = columba_row_delete_range(row->tool->client, &range, NULL);
        bool is_done =
            tool_wait(row->tool, future, "removing rows in %s %s", row->table, row->partition_text);
        if (is_done && row->tool->is_json) {
            json_t *object = place_json(row);
            json_object_set_new(object, "done", json_string("delete"));
            tool_print_json(row->tool, object);
        }
        columba_future_destroy(future);
        result = is_done ? TOOL_DONE : TOOL_FAILED;
    }
    free(from.data);
    free(to.data);
    return result;
}

static enum tool_exit row_delete(struct row_tool *row)
{
    return row->row.data ? row_write(row, false) : range_delete(row);
}

/* ---- get and scan ------------------------------------------------------------------------------
 */

static enum tool_exit row_get(struct row_tool *row)
{
    struct tool *tool = row->tool;
    const struct columba_row_read read = {.table = row->table,
                                          .partition = row->partition.data,
                                          .partition_bytes = row->partition.size,
                                          .row = row->row.data,
                                          .row_bytes = row->row.size,
                                          .columns =
                                              tool->argument_count > 4 ? tool->arguments + 4 : NULL,
                                          .column_count = tool->argument_count - 4,
                                          .is_serial = row->options->is_serial != 0};
    struct columba_future *future = columba_row_get(tool->client, &read, NULL);
    enum tool_exit result = TOOL_FAILED;
    if (tool_wait(tool, future, "reading row %s in %s %s", tool->arguments[3], row->table,
                  row->partition_text)) {
        const struct columba_row_page *page = columba_future_rows(future);
        result = page->row_count > 0 ? TOOL_DONE : TOOL_FAILED;
        found_print(row, found_json(row, page));
    }
    columba_future_destroy(future);
    return result;
}

struct scan {
    struct columba_row_range range;
    uint64_t limit;
    json_t *rows;
    bool more;
    struct row_bytes next; /* of the page before */
};

/* Takes the page. False: said. */
static bool page_take(struct tool *tool, struct scan *scan, const struct columba_row_page *page)
{
    for (size_t i = 0; i < page->row_count; i++) {
        json_array_append_new(scan->rows, row_json(&page->rows[i]));
    }
    free(scan->next.data);
    scan->more = page->more;
    scan->next = (struct row_bytes){malloc(page->next_bytes + 1), page->next_bytes};
    if (scan->next.data && page->next_bytes > 0) {
        memcpy(scan->next.data, page->next, page->next_bytes);
    }
    scan->range.cursor = scan->next.data;
    scan->range.cursor_bytes = scan->next.size;
    if (!scan->next.data) {
        tool_say(tool, "out of memory");
    }
    return scan->next.data != NULL;
}

/* Page by page, until so many were read. False: said. */
static bool scan_read(const struct row_tool *row, struct scan *scan)
{
    bool is_good = true;
    do {
        uint64_t left = scan->limit - json_array_size(scan->rows);
        scan->range.limit = left < COLUMBA_PAGE_MAX_ROWS ? (uint32_t)left : COLUMBA_PAGE_MAX_ROWS;
        struct columba_future *future = columba_row_scan(row->tool->client, &scan->range, NULL);
        is_good = tool_wait(row->tool, future, "reading rows in %s %s", row->table,
                            row->partition_text) &&
                  page_take(row->tool, scan, columba_future_rows(future));
        columba_future_destroy(future);
    } while (is_good && scan->more && json_array_size(scan->rows) < scan->limit);
    return is_good;
}

/* The cursor is not always the last row, and the advice has to work in a shell as it stands. */
static void continuation_say(const struct row_tool *row, const struct row_bytes *next)
{
    static const char unquoted[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:/@";
    char text[2 * COLUMBA_ROW_KEY_MAX_BYTES + 1] = "";
    const size_t size = next->size <= COLUMBA_ROW_KEY_MAX_BYTES ? next->size : 0;
    memcpy(text, next->data, size);
    const bool is_word = !row->options->given.is_hex && strspn(text, unquoted) == size &&
                         strncmp(text, "0x", 2) != 0;
    if (!is_word) {
        sodium_bin2hex(text, sizeof(text), (const uint8_t *)next->data, size);
    }
    tool_say(row->tool, "there may be more rows: continue with --cursor%s %s",
             is_word ? "" : "-hex", text);
}

static void scan_print(const struct row_tool *row, const struct scan *scan)
{
    json_t *object = place_json(row);
    json_object_set(object, "rows", scan->rows);
    json_object_set_new(object, "more", json_boolean(scan->more));
    if (scan->more) {
        row_key_add(object, "next", scan->next.data, scan->next.size);
    } else {
        json_object_set_new(object, "next", json_null());
    }
    if (row->tool->is_json && !row->tool->is_csv) {
        tool_print_json(row->tool, object);
        return;
    }
    (row->tool->is_csv ? row_print_csv : row_print_table)(row->tool, scan->rows);
    if (scan->more) {
        continuation_say(row, &scan->next);
    }
    json_decref(object);
}

static enum tool_exit row_scan(struct row_tool *row)
{
    const struct row_options *options = row->options;
    struct row_bytes from = {0}, to = {0}, cursor = {0};
    enum tool_exit result = TOOL_USAGE;
    struct scan scan = {.limit = SCAN_ROWS_DEFAULT, .rows = json_array()};
    const struct row_given in_hex = {.tool = row->tool, .is_hex = true};
    if (key_take(row, options->from, ROW_KEY_BOUND, &from) &&
        key_take(row, options->to, ROW_KEY_BOUND, &to) &&
        key_take(row, options->cursor, ROW_KEY_BOUND, &cursor) &&
        (!options->cursor_hex || row_bytes_take(&in_hex, options->cursor_hex, &cursor)) &&
        (!options->limit ||
         tool_number(row->tool, "--limit", options->limit, 1, INT64_MAX, &scan.limit))) {
        scan.range = (struct columba_row_range){
            .table = row->table,
            .partition = row->partition.data,
            .partition_bytes = row->partition.size,
            .from = from.data,
            .from_bytes = from.size,
            .to = to.data,
            .to_bytes = to.size,
            .cursor = cursor.data,
            .cursor_bytes = cursor.size,
            .backwards = options->is_backwards != 0,
            .columns = row->tool->argument_count > 3 ? row->tool->arguments + 3 : NULL,
            .column_count = row->tool->argument_count - 3};
        result = scan_read(row, &scan) ? TOOL_DONE : TOOL_FAILED;
        if (result == TOOL_DONE) {
            scan_print(row, &scan);
        }
    }
    free(from.data);
    free(to.data);
    free(cursor.data);
    free(scan.next.data);
    json_decref(scan.rows);
    return result;
}

/* ---- the command -------------------------------------------------------------------------------
 */

static const struct row_action {
    const char *name;
    size_t arguments; /* at least */
    bool has_row;     /* the fourth, if it is given */
    enum tool_exit (*run)(struct row_tool *row);
} actions[] = {{"put", 4, true, row_put},
               {"get", 4, true, row_get},
               {"scan", 3, false, row_scan},
               {"delete", 3, true, row_delete}};

/* NULL, or why the options do not fit. One that was passed over would write for sure where there
 * was a condition, or remove more than was meant. */
static const char *options_problem(const struct tool *tool, const struct row_action *action,
                                   const struct row_options *options)
{
    const struct row_given *given = &options->given;
    const bool is_put = action->run == row_put, scans = action->run == row_scan;
    const bool deletes = action->run == row_delete;
    const bool deletes_range = deletes && tool->argument_count < 4;
    const bool writes_one = is_put || (deletes && !deletes_range);
    if (has_condition(options) && !writes_one) {
        return "conditions apply only to put and delete of one row";
    }
    if ((given->set || options->stamp) && !writes_one) {
        return "--set and --stamp apply only to put and delete of one row";
    }
    if ((given->first || given->greatest || given->input || options->expires ||
         options->replaces) &&
        !is_put) {
        return "--first, --greatest, --stdin, --expires and --replace apply only to put";
    }
    if (options->cursor && options->cursor_hex) {
        return "pass --cursor or --cursor-hex, not both";
    }
    if ((options->limit || options->cursor || options->cursor_hex || options->is_backwards) &&
        !scans) {
        return "--limit, --cursor and --backwards apply only to scan";
    }
    if ((options->from || options->to || options->is_all) && !scans && !deletes_range) {
        return "--from, --to and --all apply only to scan, and to delete without a ROW";
    }
    if (options->for_good && (!deletes || deletes_range)) {
        return "--for-good applies only to delete of one named row";
    }
    if (options->if_present && options->if_absent) {
        return "pass --if-present or --if-absent, not both";
    }
    return options->is_serial && action->run != row_get ? "--serial applies only to get" : NULL;
}

static enum tool_exit run(struct tool *tool, const struct row_options *options)
{
    const struct row_action *action = NULL;
    for (size_t i = 0; i < sizeof(actions) / sizeof(actions[0]); i++) {
        action = strcmp(tool->arguments[0], actions[i].name) == 0 ? &actions[i] : action;
    }
    if (!action) {
        return tool_wrong(tool, "row %s: unknown sub-command; use put, get, scan or delete",
                          tool->arguments[0]);
    }
    if (tool->argument_count < action->arguments) {
        return tool_wrong(tool, "expected: row %s TABLE PARTITION%s", action->name,
                          action->arguments > 3 ? " ROW" : "");
    }
    const char *problem = options_problem(tool, action, options);
    if (problem) {
        return tool_wrong(tool, "%s", problem);
    }
    struct row_tool row = {.tool = tool,
                           .options = options,
                           .table = tool->arguments[1],
                           .partition_text = tool->arguments[2]};
    enum tool_exit result;
    if (!tool_connect(tool, &result)) {
        return result;
    }
    result = TOOL_USAGE;
    if (row_partition_take(&options->given, row.table, tool->arguments[2], &row.partition) &&
        key_take(&row, action->has_row ? tool->arguments[3] : NULL, ROW_KEY_ROW, &row.row)) {
        result = action->run(&row);
    }
    free(row.partition.data);
    free(row.row.data);
    /* Taking what was given also fails without memory, or without a node. */
    return result == TOOL_USAGE && !tool->was_misused ? TOOL_FAILED : result;
}

enum tool_exit row_command(struct tool *tool, int argc, const char **argv)
{
    struct row_options options = {.given = {.tool = tool}};
    const struct poptOption table[] = {
        {"first", 0, POPT_ARG_ARGV, &options.given.first, 0,
         "put: a column that keeps its first value; repeatable", "NAME=VALUE"},
        {"greatest", 0, POPT_ARG_ARGV, &options.given.greatest, 0,
         "put: a numeric column that keeps its greatest value; repeatable", "NAME=NUMBER"},
        {"set", 0, POPT_ARG_ARGV, &options.given.set, 0,
         "put, delete: one element of a set column; repeatable", "NAME=ELEMENT"},
        {"stdin", 0, POPT_ARG_STRING, &options.given.input, 0,
         "put: read this column's value from standard input, unchanged", "NAME"},
        {"expires", 0, POPT_ARG_STRING, &options.expires, 0,
         "put: TTL of the columns: 90s, 15m, 24h, 7d", "TIME"},
        {"stamp", 0, POPT_ARG_STRING, &options.stamp, 0,
         "put, delete: retry an earlier attempt with its write timestamp", "N"},
        {"replace", 0, POPT_ARG_NONE, &options.replaces, 0,
         "put: remove the row's other columns (except --first and --greatest columns)", NULL},
        {"for-good", 0, POPT_ARG_NONE, &options.for_good, 0,
         "delete: delete the row permanently, including later writes to it", NULL},
        {"if", 0, POPT_ARG_ARGV, &options.given.has, 0,
         "put, delete: only if this plain column has this value; repeatable", "NAME=VALUE"},
        {"if-no", 0, POPT_ARG_ARGV, &options.given.lacks, 0,
         "put, delete: only if the row has no such column (sets are ignored); repeatable", "NAME"},
        {"if-absent", 0, POPT_ARG_NONE, &options.if_absent, 0,
         "put, delete: only if the row does not exist", NULL},
        {"if-present", 0, POPT_ARG_NONE, &options.if_present, 0,
         "put, delete: only if the row exists", NULL},
        {"serial", 0, POPT_ARG_NONE, &options.is_serial, 0,
         "get: first complete any interrupted conditional write", NULL},
        {"all", 0, POPT_ARG_NONE, &options.is_all, 0, "delete: all rows of the partition", NULL},
        {"from", 0, POPT_ARG_STRING, &options.from, 0,
         "scan, delete: start of the range (inclusive)", "ROW"},
        {"to", 0, POPT_ARG_STRING, &options.to, 0, "scan, delete: end of the range (exclusive)",
         "ROW"},
        {"backwards", 0, POPT_ARG_NONE, &options.is_backwards, 0, "scan: in descending key order",
         NULL},
        {"limit", 0, POPT_ARG_STRING, &options.limit, 0,
         "scan: maximum number of rows (default 100)", "N"},
        {"cursor", 0, POPT_ARG_STRING, &options.cursor, 0,
         "scan: continue after this row (\"next\" in the JSON output)", "ROW"},
        {"cursor-hex", 0, POPT_ARG_STRING, &options.cursor_hex, 0,
         "scan: the same in hexadecimal (\"next_hex\")", "HEX"},
        {"hex", 0, POPT_ARG_NONE, &options.given.is_hex, 0,
         "partition, row and values are hexadecimal", NULL},
        POPT_TABLEEND,
    };
    enum tool_exit result;
    if (tool_parse(tool, argc, argv, table, 1, (size_t)argc, &result)) {
        result = run(tool, &options);
    }
    row_given_clear(&options.given);
    char *texts[] = {options.expires, options.stamp,      options.from, options.to,
                     options.cursor,  options.cursor_hex, options.limit};
    for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
        free(texts[i]);
    }
    return result;
}
