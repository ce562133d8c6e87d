#include "tools/import/table/csv_table.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/assert.h"
#include "tools/import/chat_names.h"
#include "tools/import/input.h"
#include "tools/import/table/csv_header.h"
#include "tools/import/table/table_value.h"

/* The survey ends after this many rows, unless their dates depend on the order. */
constexpr uint64_t SURVEY_ROWS = 1000;
constexpr size_t VALUE_SHOWN_BYTES = 60;
/* September 2001. Today's times in other epochs look like earlier Unix times. */
constexpr int64_t UNIX_CERTAIN_MS = 1000000000000;

/* cqlsh splits its output into m.csv, m.csv.1 and so on, with a header in the first only. */
static bool continues_previous_file(const struct csv_table *table)
{
    const struct input_file *file = table->reading->file;
    return file > table->reading->input->files && table->header.names.count > 0 &&
           input_file_matches(file, "*.csv.[0-9]*") &&
           strncmp(file[-1].path, file->path, (size_t)(strrchr(file->path, '.') - file->path)) == 0;
}

bool csv_table_open(struct csv_table *table, enum csv_dialect dialect)
{
    struct csv_row keys;
    if (!table->is_json && continues_previous_file(table)) {
        table->header.line = table->header.title_rows = 0;
        csv_reader_open(&table->reader, table->reading->file, table->reader.syntax);
        return true;
    }
    table->header = (struct csv_header){0};
    if (table->is_json) {
        json_rows_open(&table->json, table->reading, &keys);
        return keys.count == 0 || csv_header_map(table, &keys);
    }
    csv_reader_open(&table->reader, table->reading->file, (struct csv_syntax){.separator = ','});
    return csv_header_find(table, dialect);
}

bool csv_table_close(struct csv_table *table)
{
    if (table->is_json) {
        json_rows_close(&table->json);
        return !table->reading->log->has_failed;
    }
    if (table->reader.source.problem[0]) {
        chat_reading_fail(table->reading, "%s", table->reader.source.problem);
    }
    csv_reader_close(&table->reader);
    return !table->reading->log->has_failed;
}

static bool json_next(struct csv_table *table)
{
    const bool has_row = json_rows_next(&table->json, &table->reader.row);
    for (size_t field = 0; field < table->layout->count; field++) {
        const size_t column = table->header.columns[field];
        if (column > 0 && table->json.is_nested[column - 1]) {
            snprintf(table->text, sizeof(table->text),
                     "a value is an object or a list: flatten \"%.60s\" with jq, or choose another "
                     "key with --column %s=KEY",
                     (const char *)table->header.names.fields[column - 1].data,
                     table->layout->fields[field].name);
            table->reader.row.problem = table->text;
        }
    }
    return has_row;
}

bool csv_table_next(struct csv_table *table)
{
    struct csv_row *row = &table->reader.row;
    const size_t width = table->header.names.count;
    if (table->is_json) {
        return json_next(table);
    }
    do {
        if (table->reading->log->has_failed || !csv_reader_next(&table->reader)) {
            return false;
        }
    } while (csv_header_recurs(table));
    while (row->count > width && csv_trim(row->fields[row->count - 1]).size == 0) {
        row->count--;
    }
    if (row->count != width && !row->problem) {
        row->problem = row->count < width
                           ? "the row has fewer fields than the table has columns"
                           : "the row has more fields than the table has columns; put quotes "
                             "around text that contains the separator";
    }
    return true;
}

/* Only a writer that quotes every text puts quotes around a plain word. */
static bool quotes_every_text(const struct csv_row *row)
{
    for (size_t i = 0; i < row->count; i++) {
        size_t plain = 0;
        while (row->is_quoted[i] && plain < row->fields[i].size &&
               (isalnum(row->fields[i].data[plain]) || row->fields[i].data[plain] == '-')) {
            plain++;
        }
        if (plain > 0 && plain == row->fields[i].size) {
            return true;
        }
    }
    return false;
}

struct slice csv_table_field(const struct csv_table *table, size_t field)
{
    const struct csv_row *row = &table->reader.row;
    const size_t column = table->header.columns[field];
    if (column == 0 || column > row->count) {
        return slice_of("", 0);
    }
    const bool is_text = table->layout->fields[field].kind == CSV_TEXT;
    const struct slice value =
        is_text ? row->fields[column - 1] : csv_trim(row->fields[column - 1]);
    const bool is_null = table_value_is_null(value, table->reading->options->csv.nulls) &&
                         (!is_text || (!row->is_quoted[column - 1] && quotes_every_text(row)));
    return slice_of(value.data, is_null ? 0 : value.size);
}

bool csv_table_reject(struct csv_table *table, size_t column, struct slice value,
                      const char *problem)
{
    const uint64_t line = table->reader.row.line;
    const int shown = (int)(value.size < VALUE_SHOWN_BYTES ? value.size : VALUE_SHOWN_BYTES);
    if (!table->layout->is_strict) {
        chat_reading_bad(table->reading, line, "'%.*s' %s", shown, (const char *)value.data,
                         problem);
        return false;
    }
    COLUMBA_ASSERT(column > 0 && column <= table->header.names.count);
    const struct slice name = table->header.names.fields[column - 1];
    return chat_reading_fail(table->reading, "line %" PRIu64 ": %.*s '%.*s' %s", line,
                             (int)name.size, (const char *)name.data, shown,
                             (const char *)value.data, problem);
}

bool csv_table_id(struct csv_table *table, size_t field, bool keeps_floats, struct slice *out_id)
{
    const struct slice id = csv_table_field(table, field);
    const bool is_exact = table->reading->options->csv.is_verbatim || table->dialect == CSV_COLUMBA;
    if (!is_exact &&
        (table_value_is_mangled(id) || (!table->has_names[field] && table_value_is_grouped(id)))) {
        return csv_table_reject(table, table->header.columns[field], id,
                                "looks like an id that a spreadsheet has rounded or reformatted: "
                                "export the column as text, or pass --verbatim if the id is right");
    }
    *out_id = is_exact || keeps_floats ? id : table_value_without_decimals(id);
    return true;
}

/* Joins the date and the time of day, if the table has them apart. */
static struct slice time_text(struct csv_table *table)
{
    struct slice date = csv_table_field(table, table->layout->time);
    const struct slice clock = csv_table_field(table, table->layout->clock);
    static const char midnight[] = "00:00:00";
    struct timestamp time;
    if (clock.size == 0) {
        return date;
    }
    const uint8_t *zeros = memmem(date.data, date.size, midnight, strlen(midnight));
    if (zeros && zeros > date.data && zeros + strlen(midnight) == date.data + date.size) {
        date.size = (size_t)(zeros - 1 - date.data);
    }
    if (memchr(date.data, ':', date.size) || (timestamp_parse(date, NULL, &time) && time.is_utc)) {
        return date;
    }
    snprintf(table->text, sizeof(table->text), "%.*s %.*s", (int)date.size, (const char *)date.data,
             (int)clock.size, (const char *)clock.data);
    return slice_of_text(table->text);
}

/* Names such as CST and IST stand for several zones, so --timezone must have the name at that time.
 * It then also decides an hour that occurs twice. */
static bool zone_apply(const char *name, int64_t *ms)
{
    const int64_t choices[] = {chat_local_time_ms(*ms / 1000, 0),
                               chat_local_time_ms(*ms / 1000, INT64_MAX)};
    for (size_t i = 0; i < 2; i++) {
        struct tm parts;
        if (!name[0] || (localtime_r(&(time_t){choices[i] / 1000}, &parts) &&
                         strcmp(parts.tm_zone, name) == 0)) {
            *ms = choices[i] + *ms % 1000;
            return true;
        }
    }
    return false;
}

bool csv_table_time(struct csv_table *table, int64_t *out_ms, int64_t *out_span_ms)
{
    static const int64_t spans_ms[] = {86400000, 0, 60000, 0}; /* by the clock's fields */
    const char *format = table->reading->options->csv.time_format;
    const struct slice text = time_text(table);
    const char *problem = NULL;
    struct timestamp time = {0};
    int64_t date_s = 0;
    if (!timestamp_parse(text, format, &time)) {
        problem = "is not a time in a known format; describe it with --time-format";
    } else if (time.has_date &&
               !date_resolve(&time.date, table->date_order, table->dates.now_s, &date_s)) {
        problem = "is not a valid date; check --date-order";
    } else if (time.is_epoch_assumed && time.ms < UNIX_CERTAIN_MS) {
        problem = "would be a Unix time before September 2001: pass --time-format unix, dotnet, "
                  "filetime, apple or a pattern";
    }
    int64_t ms = date_s * 1000 + time.ms;
    if (!problem && !time.is_utc && !zone_apply(time.zone, &ms)) {
        problem = "names a zone: pass the --timezone that had this name then, such as "
                  "America/New_York for EDT";
    }
    if (problem) {
        const size_t column = table->header.columns[table->layout->time];
        return csv_table_reject(table, column, text, problem);
    }
    table->reading->has_local_times |= !time.is_utc && !time.zone[0];
    *out_ms = ms;
    *out_span_ms = time.has_date && !format ? spans_ms[time.date.clock_fields] : 0;
    return true;
}

/* False: it has seen enough. */
static bool row_survey(struct csv_table *table)
{
    const struct chat_log_options *options = table->reading->options;
    const struct csv_layout *layout = table->layout;
    struct timestamp time;
    for (size_t field = 0; field < layout->count && !table->reader.row.problem; field++) {
        if (layout->fields[field].kind == CSV_ID && !table->has_names[field]) {
            const struct slice id = csv_table_field(table, field);
            table->has_names[field] = id.size > 0 && !table_value_is_number(id);
        }
    }
    if (!options->date_order &&
        timestamp_parse(time_text(table), options->csv.time_format, &time) && time.has_date &&
        !time.date.order) {
        table->needs_date_order = true;
        date_evidence_add(&table->dates, &time.date, false);
    }
    return ++table->surveyed_rows < SURVEY_ROWS || table->needs_date_order;
}

/* Visits the rows of all files until `visit` returns false. */
static bool rows_visit(struct csv_table *table, csv_visitor *visit)
{
    struct chat_reading *reading = table->reading;
    bool goes_on = true;
    for (size_t i = 0; goes_on && i < reading->input->count; i++) {
        reading->file = &reading->input->files[i];
        const bool has_columns = goes_on = csv_table_open(table, table->dialect);
        if (has_columns && table->is_taking) {
            csv_header_note(table);
        }
        while (goes_on && csv_table_next(table)) {
            goes_on = visit(table);
        }
        if (!csv_table_close(table) || !has_columns) {
            csv_header_report(table);
            return false;
        }
    }
    reading->file = NULL;
    return true;
}

bool csv_table_read(struct csv_table *table, csv_visitor *visit)
{
    const struct chat_log_options *options = table->reading->options;
    if (options->csv.dialect) {
        table->dialect = csv_dialect_of_name(options->csv.dialect);
    } else if (!table->is_json && !csv_dialect_detect(table)) {
        return false;
    }
    table->dates.now_s = (int64_t)(options->now_ms / 1000);
    table->date_order = options->date_order;
    table->is_taking = rows_visit(table, row_survey) &&
                       (!table->needs_date_order ||
                        chat_reading_date_order(table->reading, &table->dates, &table->date_order));
    return table->is_taking && rows_visit(table, visit);
}

static void other_files_drop(struct chat_reading *reading, struct input *input)
{
    size_t kept = 0;
    for (size_t i = 0; i < input->count; i++) {
        if (input_file_matches(&input->files[i], "*.@(csv|tsv|csv.[0-9]*)")) {
            input->files[kept++] = input->files[i];
        } else {
            chat_reading_note(reading, "%s is not named like a CSV file, and was skipped",
                              input_relative_path(input, input->files[i].path));
            free((void *)input->files[i].path);
        }
    }
    input->count = kept;
    if (kept == 0) {
        chat_reading_fail(reading, "found no CSV file here; export the table as CSV");
    }
}

bool csv_table_read_path(struct csv_table *table, csv_visitor *visit)
{
    struct chat_reading *reading = table->reading;
    struct input input;
    COLUMBA_ASSERT(reading->input == NULL);
    reading->input = &input;
    if (!input_open(&input, reading->options->path, reading->options->input)) {
        chat_reading_fail(reading, "%s", input.problem);
    } else if (input.is_collection) {
        other_files_drop(reading, &input);
    }
    const bool is_read = !reading->log->has_failed && csv_table_read(table, visit);
    reading->file = NULL;
    reading->input = NULL;
    input_close(&input);
    chat_reading_summarize(reading);
    return is_read;
}
