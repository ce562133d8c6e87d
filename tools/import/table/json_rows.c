#include "tools/import/table/json_rows.h"

#include <stdio.h>

#include "base/assert.h"

/* Sets rows->object from the next line that is not blank; NULL if that is not JSON. */
static bool object_next(struct json_rows *rows)
{
    char *line = NULL;
    size_t size = 0;
    enum line_result result = LINE_FAILED;
    json_decref(rows->object);
    rows->object = NULL;
    while (!rows->lines.source.problem[0]) {
        result = line_reader_next(&rows->lines, &line, &size);
        if (result != LINE_OK || strspn(line, " \t\r") < size) {
            break;
        }
    }
    if (result == LINE_FAILED) {
        return chat_reading_fail(rows->reading, "%s", rows->lines.source.problem);
    }
    json_error_t error = {.text = "the line is longer than 2 MiB"};
    if (result == LINE_OK) {
        rows->object = json_loadb(line, size, JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
    }
    if (!json_is_object(rows->object)) {
        snprintf(rows->problem, sizeof(rows->problem), "not a JSON object%s%s",
                 rows->object ? "" : ": ", rows->object ? "" : error.text);
    }
    return result != LINE_END && !rows->reading->log->has_failed;
}

static void columns_add(struct json_rows *rows)
{
    const char *key;
    const json_t *value;
    json_object_foreach(rows->object, key, value)
    {
        const size_t count = json_object_size(rows->columns);
        if (json_object_get(rows->columns, key)) {
            continue;
        }
        if (count == CSV_FIELDS_MAX) {
            chat_reading_fail(rows->reading, "the lines have more than %u different keys",
                              CSV_FIELDS_MAX);
        } else if (json_object_set_new(rows->columns, key, json_integer((json_int_t)count)) != 0) {
            chat_reading_fail(rows->reading, "out of memory");
        }
    }
}

void json_rows_keys(json_t *object, struct csv_row *out_header)
{
    const char *key;
    const json_t *value;
    out_header->count = 0;
    json_object_foreach(object, key, value)
    {
        if (out_header->count < CSV_FIELDS_MAX) {
            out_header->fields[out_header->count] = slice_of_text(key);
            out_header->count++;
        }
    }
}

void json_rows_open(struct json_rows *rows, struct chat_reading *reading,
                    struct csv_row *out_header)
{
    *rows = (struct json_rows){.reading = reading, .columns = json_object()};
    line_reader_open_file(&rows->lines, reading->file);
    while (object_next(rows)) {
        columns_add(rows);
    }
    json_rows_keys(rows->columns, out_header);
    line_reader_close(&rows->lines);
    line_reader_open_file(&rows->lines, reading->file);
}

void json_rows_close(struct json_rows *rows)
{
    COLUMBA_ASSERT(rows->reading != NULL);
    line_reader_close(&rows->lines);
    json_decref(rows->columns);
    json_decref(rows->object);
    rows->reading = NULL;
}

/* As a CSV writer would spell a number or a truth value. NULL: no memory. */
static json_t *scalar_spell(const json_t *value)
{
    char text[64];
    const size_t size = json_dumpb(value, text, sizeof(text), JSON_ENCODE_ANY);
    COLUMBA_ASSERT(size < sizeof(text));
    return size > 0 ? json_stringn(text, size) : NULL;
}

/* mongoexport writes MongoDB Extended JSON, such as {"$date": {"$numberLong": "1710515040000"}}. */
static json_t *mongo_unwrap(json_t *value)
{
    static const char *const wrappers[] = {
        "$date", "$oid", "$uuid", "$numberInt", "$numberLong", "$numberDouble", "$numberDecimal"};
    for (size_t i = 0; i < sizeof(wrappers) / sizeof(wrappers[0]); i++) {
        if (json_object_size(value) == 1 && json_object_get(value, wrappers[i])) {
            value = json_object_get(value, wrappers[i]);
        }
    }
    return value;
}

bool json_rows_next(struct json_rows *rows, struct csv_row *out_row)
{
    const char *key;
    const json_t *index;
    if (!object_next(rows)) {
        return false;
    }
    out_row->line = rows->lines.number;
    out_row->count = json_object_size(rows->columns);
    out_row->problem = json_is_object(rows->object) ? NULL : rows->problem;
    json_object_foreach(rows->columns, key, index)
    {
        json_t *value = mongo_unwrap(json_object_get(rows->object, key));
        if (json_is_number(value) || json_is_boolean(value)) {
            value = scalar_spell(value);
            if (json_object_set_new(rows->object, key, value) != 0) {
                return chat_reading_fail(rows->reading, "out of memory");
            }
        }
        rows->is_nested[json_integer_value(index)] = json_is_object(value) || json_is_array(value);
        out_row->fields[json_integer_value(index)] = slice_of(
            json_is_string(value) ? json_string_value(value) : "", json_string_length(value));
    }
    return true;
}
