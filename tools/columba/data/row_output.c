#include "tools/columba/data/row_output.h"

#include <inttypes.h>
#include <libsmartcols/libsmartcols.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "cli/printable.h"
#include "tools/columba/columba_commands.h"
#include "tools/common/printed_key.h"

/* What a terminal shows of names in front of a table; further columns are in --format json. */
#define TABLE_COLUMNS_MAX 64u

const char *row_rule_name(enum columba_rule rule)
{
    static const char *const names[] = {[COLUMBA_RULE_LAST] = "last",
                                        [COLUMBA_RULE_FIRST] = "first",
                                        [COLUMBA_RULE_GREATEST] = "greatest",
                                        [COLUMBA_RULE_SET] = "set"};
    return (size_t)rule < sizeof(names) / sizeof(names[0]) ? names[rule] : "other";
}

static json_t *column_json(const struct columba_row_column *column)
{
    json_t *object =
        json_pack("{s:s, s:s}", "name", column->name, "rule", row_rule_name(column->rule));
    if (column->rule == COLUMBA_RULE_GREATEST && column->value_bytes == sizeof(uint64_t)) {
        json_object_set_new(object, "number", command_time_json(bytes_get_u64_be(column->value)));
    }
    command_add_bytes(object, column->value, column->value_bytes);
    if (column->stamp > 0) {
        json_object_set_new(object, "put_ts_ms", command_time_json(column->stamp >> 16));
    }
    if (column->expires_at_ms > 0) {
        json_object_set_new(object, "expires_at_ms", command_time_json(column->expires_at_ms));
    }
    return object;
}

void row_key_add(json_t *object, const char *name, const void *key, size_t size)
{
    command_add_named_bytes(object, name, key, size);
    if (!printed_key_is_text(key, size) && size <= COLUMBA_ROW_PARTITION_MAX_BYTES) {
        char hex_name[sizeof("partition_hex")];
        char hex[2 * COLUMBA_ROW_PARTITION_MAX_BYTES + 1];
        snprintf(hex_name, sizeof(hex_name), "%s_hex", name);
        sodium_bin2hex(hex, sizeof(hex), key, size);
        json_object_set_new(object, hex_name, json_string(hex));
    }
}

json_t *row_json(const struct columba_row *row)
{
    json_t *columns = json_array();
    for (size_t i = 0; i < row->column_count; i++) {
        json_array_append_new(columns, column_json(&row->columns[i]));
    }
    json_t *object = json_object();
    row_key_add(object, "row", row->row, row->row_bytes);
    json_object_set_new(object, "columns", columns);
    return object;
}

/* ---- table ------------------------------------------------------------------------------------
 */

/* Its hexadecimal digits if it has them, else its text; the caller's. */
static char *text_of(const json_t *object, const char *name, const char *hex_name)
{
    const json_t *text = json_object_get(object, name);
    const json_t *hex = json_object_get(object, hex_name);
    char *copy = NULL;
    size_t size = 0;
    FILE *out = open_memstream(&copy, &size);
    if (!out) {
        return NULL;
    }
    if (json_is_string(hex)) {
        fprintf(out, "0x%s", json_string_value(hex));
    } else if (json_is_string(text)) {
        printable_write(out, json_string_value(text), json_string_length(text), NULL);
    }
    fclose(out);
    return copy;
}

static char *value_text(const json_t *column)
{
    const json_t *number = json_object_get(column, "number");
    char *text = NULL;
    if (!json_is_integer(number)) {
        return text_of(column, "text", "text_hex");
    }
    return asprintf(&text, "%" JSON_INTEGER_FORMAT, json_integer_value(number)) < 0 ? NULL : text;
}

/* The names of all rows, in the order in which they are met. */
static json_t *names_of(const json_t *rows)
{
    json_t *names = json_object();
    size_t i, k;
    const json_t *row, *column;
    json_array_foreach(rows, i, row)
    {
        json_array_foreach(json_object_get(row, "columns"), k, column)
        {
            const char *name = json_string_value(json_object_get(column, "name"));
            if (!json_object_get(names, name)) {
                json_object_set_new(names, name,
                                    json_integer((json_int_t)json_object_size(names) + 1));
            }
        }
    }
    return names;
}

/* What is there already stays in front: the elements of a set, or one name by two rules. */
static void line_add(struct libscols_line *line, size_t at, const char *value)
{
    const char *before = scols_cell_get_data(scols_line_get_cell(line, at));
    char *both = NULL;
    if (!before) {
        scols_line_set_data(line, at, value);
    } else if (asprintf(&both, "%s, %s", before, value) >= 0) {
        scols_line_set_data(line, at, both);
        free(both);
    }
}

static void row_print(struct libscols_table *table, const json_t *names, const json_t *row)
{
    struct libscols_line *line = scols_table_new_line(table, NULL);
    char *key = text_of(row, "row", "row_hex");
    size_t i;
    const json_t *column;
    scols_line_set_data(line, 0, key ? key : "?");
    free(key);
    json_array_foreach(json_object_get(row, "columns"), i, column)
    {
        const json_t *at =
            json_object_get(names, json_string_value(json_object_get(column, "name")));
        char *value = value_text(column);
        if (json_integer_value(at) <= TABLE_COLUMNS_MAX) {
            line_add(line, (size_t)json_integer_value(at), value ? value : "?");
        }
        free(value);
    }
}

void row_print_table(struct tool *tool, const json_t *rows)
{
    struct libscols_table *table = scols_new_table();
    scols_table_enable_noencoding(table, 1); /* all of it is printable */
    json_t *names = names_of(rows);
    const char *name;
    json_t *at;
    size_t i;
    const json_t *row;
    scols_table_new_column(table, "ROW", 0, 0);
    json_object_foreach(names, name, at)
    {
        if (json_integer_value(at) > TABLE_COLUMNS_MAX) {
            break;
        }
        char *printable = printable_copy(name);
        scols_table_new_column(table, printable ? printable : "?", 0, 0);
        free(printable);
    }
    json_array_foreach(rows, i, row)
    {
        row_print(table, names, row);
    }
    scols_print_table(table);
    scols_unref_table(table);
    if (json_object_size(names) > TABLE_COLUMNS_MAX) {
        tool_say(tool,
                 "showing %u of %zu columns: name the others, or use --format json to see all",
                 TABLE_COLUMNS_MAX, json_object_size(names));
    }
    json_decref(names);
}

/* ---- CSV ---- */

static json_t *cell_of(const json_t *object, const char *name, const char *hex_name)
{
    const char *hex = json_string_value(json_object_get(object, hex_name));
    return hex ? json_sprintf("0x%s", hex) : json_incref(json_object_get(object, name));
}

/* False: no memory. */
static bool cell_add(json_t *line, const json_t *column)
{
    const char *name = json_string_value(json_object_get(column, "name"));
    const char *rule = json_string_value(json_object_get(column, "rule"));
    json_t *number = json_object_get(column, "number");
    json_t *value = number ? json_incref(number) : cell_of(column, "text", "text_hex");
    json_t *before = json_object_get(line, name);
    if (json_is_array(before)) {
        return json_array_append_new(before, value) == 0;
    }
    if (before) {
        value = json_pack("[O, o]", before, value);
    } else if (rule && strcmp(rule, row_rule_name(COLUMBA_RULE_SET)) == 0) {
        value = json_pack("[o]", value);
    }
    return json_object_set_new(line, name, value) == 0;
}

/* Outside a set, bytes that are no text are escaped like control characters, because an import
 * could not tell them from a text that starts with 0x. False: no memory. */
static bool bytes_restore(json_t *line, const char *name, const json_t *hex)
{
    if (!hex || !json_is_string(json_object_get(line, name))) {
        return true;
    }
    const size_t size = json_string_length(hex) / 2;
    uint8_t *bytes = malloc(size + 1);
    const bool is_set =
        bytes &&
        sodium_hex2bin(bytes, size, json_string_value(hex), 2 * size, NULL, NULL, NULL) == 0 &&
        json_object_set_new(line, name, json_stringn_nocheck((const char *)bytes, size)) == 0;
    free(bytes);
    return is_set;
}

/* The key is the member "", which no column can be. NULL: no memory. */
static json_t *line_of(const json_t *row)
{
    const json_t *columns = json_object_get(row, "columns");
    json_t *line = json_pack("{s:o}", "", cell_of(row, "row", "row_hex"));
    bool is_whole = line && bytes_restore(line, "", json_object_get(row, "row_hex"));
    for (size_t i = 0; is_whole && i < json_array_size(columns); i++) {
        is_whole = cell_add(line, json_array_get(columns, i));
    }
    for (size_t i = 0; is_whole && i < json_array_size(columns); i++) {
        const json_t *column = json_array_get(columns, i);
        is_whole = bytes_restore(line, json_string_value(json_object_get(column, "name")),
                                 json_object_get(column, "text_hex"));
    }
    if (!is_whole) {
        json_decref(line);
    }
    return is_whole ? line : NULL;
}

void row_print_csv(struct tool *tool, const json_t *rows)
{
    json_t *lines = json_array();
    for (size_t i = 0; i < json_array_size(rows); i++) {
        if (json_array_append_new(lines, line_of(json_array_get(rows, i))) != 0) {
            tool->is_output_cut = true;
        }
    }
    tool_csv_print(tool, lines, "ROW");
    json_decref(lines);
}
