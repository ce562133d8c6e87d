#include "tools/import/table/csv_table.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>

#include "tools/dates/timestamp.h"
#include "tools/import/chat_format.h"
#include "tools/import/input.h"
#include "tools/import/table/table_value.h"

/* A spreadsheet can have a title and notes above its header. */
#define HEADER_ROWS_MAX 20
/* Fewer known names could be ordinary values, such as "text". */
#define HEADER_NAMES_MIN 3
#define USUAL_WIDTH 10

static const struct {
    const char *name;
    const char *synonyms;
} fields[] = {
    {"conversation_id", "conversation chat_id chat channel_id channel room_id room"},
    {"message_id", "id msg_id"},
    {"sender_id", "sender from from_id author author_id user user_id"},
    {"recipient_id", "recipient to to_id receiver receiver_id"},
    {"message_type", "type"},
    {"content", "text body message"},
    {"media_url", "attachment_url"},
    {"is_encrypted", "encrypted"},
    {"status", ""},
    {"created_at", "timestamp ts ts_ms sent_at datetime date time"},
    {"reply_to", "reply_to_id reply_to_message_id parent_id"},
    {"is_deleted",
     "deleted is_removed removed is_recalled recalled is_unsent del_flag delete_flag"},
    {"deleted_at", "delete_at deleted_on deleted_time date_deleted removed_at recalled_at"},
    {"time_of_day", ""},
};

/* Neither cqlsh nor PostgreSQL writes a header by default. Cassandra sorts non-key columns. */
static const struct {
    const char *header;
    size_t time;
    size_t is_encrypted;
} usual_orders[] = {
    {"conversation_id,message_id,sender_id,recipient_id,message_type,content,media_url,"
     "is_encrypted,status,created_at",
     9, 7},
    {"conversation_id,message_id,content,created_at,is_encrypted,media_url,message_type,"
     "recipient_id,sender_id,status",
     3, 4},
    {"conversation_id,created_at,message_id,content,is_encrypted,media_url,message_type,"
     "recipient_id,sender_id,status",
     1, 4},
};

/* The next letter or digit, in lower case; 0 at the end. */
static int letter_next(struct slice *text)
{
    while (text->size > 0) {
        uint8_t byte = text->data[0];
        *text = slice_of(text->data + 1, text->size - 1);
        if (byte >= 0x80 || isalnum(byte)) {
            return tolower(byte);
        }
    }
    return 0;
}

static bool names_equal(struct slice a, struct slice b)
{
    for (int letter; (letter = letter_next(&a)) == letter_next(&b);) {
        if (letter == 0) {
            return true;
        }
    }
    return false;
}

bool csv_name_is(struct slice text, const char *names)
{
    for (size_t size; (size = strcspn(names, " ")) > 0; names += size + (names[size] == ' ')) {
        if (names_equal(text, slice_of(names, size))) {
            return true;
        }
    }
    return false;
}

static enum csv_field field_named(struct slice name)
{
    enum csv_field field = 0;
    while (field < FIELD_COUNT && !csv_name_is(name, fields[field].name) &&
           !csv_name_is(name, fields[field].synonyms)) {
        field++;
    }
    return field;
}

bool csv_field_marks_deleted(enum csv_field field, struct slice value)
{
    if (field == FIELD_STATUS || field == FIELD_TYPE) {
        return csv_name_is(value, "deleted deleted_for_everyone recalled retracted revoked") ||
               (field == FIELD_STATUS && csv_name_is(value, "removed"));
    }
    return (field == FIELD_IS_DELETED || field == FIELD_DELETED_AT) && table_value_is_set(value);
}

bool chat_column_marks_deleted(struct slice name, struct slice value)
{
    return csv_field_marks_deleted(field_named(name), value) && !table_value_is_null(value, NULL);
}

enum csv_field csv_mapping_field(const char *mapping)
{
    const char *equals = strchr(mapping, '=');
    return equals ? field_named(slice_of(mapping, (size_t)(equals - mapping))) : FIELD_COUNT;
}

bool chat_csv_mapping_is_valid(const char *mapping)
{
    return csv_mapping_field(mapping) != FIELD_COUNT;
}

bool chat_csv_dialect_exists(const char *name)
{
    return csv_dialect_of_name(name) != CSV_DIALECT_COUNT;
}

static void names_split(const char *line, const char *separators, struct csv_row *out_row)
{
    out_row->count = 0;
    do {
        size_t size = strcspn(line, separators);
        out_row->fields[out_row->count++] = slice_of(line, size);
        line += size;
    } while (*line++ && out_row->count < CSV_FIELDS_MAX);
}

/* What --column gives for the field; NULL: nothing. */
static const char *mapping_of(char *const *mappings, enum csv_field field)
{
    for (; mappings && *mappings; mappings++) {
        if (csv_mapping_field(*mappings) == field) {
            return strchr(*mappings, '=') + 1;
        }
    }
    return NULL;
}

enum match { NO_MATCH, BY_SYNONYM, BY_NAME };

/* --column overrides the names, both of its field and of its column. */
static enum match column_match(char *const *mappings, struct slice name, enum csv_field field)
{
    const char *mapped = mapping_of(mappings, field);
    if (mapped) {
        return mapped[0] && names_equal(name, slice_of_text(mapped)) ? BY_NAME : NO_MATCH;
    }
    if (csv_name_is(name, fields[field].name)) {
        return BY_NAME;
    }
    for (; mappings && *mappings; mappings++) {
        if (names_equal(name, slice_of_text(strchr(*mappings, '=') + 1))) {
            return NO_MATCH;
        }
    }
    return csv_name_is(name, fields[field].synonyms) ? BY_SYNONYM : NO_MATCH;
}

static bool has_column(char *const *mappings, const struct csv_row *row, enum csv_field field)
{
    bool is_there = false;
    for (size_t i = 0; i < row->count && !is_there; i++) {
        is_there = column_match(mappings, row->fields[i], field) != NO_MATCH;
    }
    return is_there;
}

static size_t known_names_count(char *const *mappings, const struct csv_row *row)
{
    size_t count = 0;
    for (enum csv_field field = 0; field < FIELD_COUNT; field++) {
        count += has_column(mappings, row, field);
    }
    return count;
}

/* NULL: the first line that is not blank is no JSON object. */
static json_t *first_object(const char *text)
{
    text += strspn(text, " \t\r\n");
    return text[0] != '{' ? NULL : json_loadb(text, strcspn(text, "\r\n"), JSON_ALLOW_NUL, NULL);
}

bool chat_json_table_recognises(const char *line, const struct chat_log_options *options)
{
    char *const *mappings = options->csv.columns;
    struct csv_row keys;
    json_t *object = first_object(line);
    json_rows_keys(object, &keys);
    const bool is_log = json_object_get(object, "conversation") &&
                        json_object_get(object, "sender") && json_object_get(object, "ts_ms") &&
                        json_object_get(object, "text");
    const bool has_columns =
        has_column(mappings, &keys, FIELD_SENDER) && has_column(mappings, &keys, FIELD_CONTENT) &&
        has_column(mappings, &keys, FIELD_TIME) &&
        (has_column(mappings, &keys, FIELD_CONVERSATION) ||
         has_column(mappings, &keys, FIELD_RECIPIENT) || options->conversation);
    const bool is_table = mappings ? object != NULL : !is_log && has_columns;
    json_decref(object);
    return is_table;
}

bool chat_csv_recognises(const char *line)
{
    struct csv_row row;
    struct timestamp time;
    names_split(line, CSV_SEPARATORS, &row);
    return known_names_count(NULL, &row) >= HEADER_NAMES_MIN ||
           (row.count >= USUAL_WIDTH && timestamp_of_uuid(row.fields[1], &time));
}

/* "a, b, c", cut at a whole name. */
static void names_list(const struct csv_row *row, char out_names[CSV_NAMES_BYTES])
{
    static const char more[] = ", ...";
    size_t used = 0;
    out_names[0] = '\0';
    for (size_t i = 0; i < row->count; i++) {
        const struct slice name = csv_trim(row->fields[i]);
        if (used + strlen(", ") + name.size + sizeof(more) > CSV_NAMES_BYTES) {
            snprintf(out_names + used, CSV_NAMES_BYTES - used, "%s", used ? more : more + 2);
            return;
        }
        snprintf(out_names + used, CSV_NAMES_BYTES - used, "%s%.*s", i ? ", " : "", (int)name.size,
                 (const char *)name.data);
        used += strlen(out_names + used);
    }
}

static bool field_map(struct csv_table *table, const struct csv_row *header, enum csv_field field)
{
    char *const *mappings = table->reading->options->csv.columns;
    const char *mapped = mapping_of(mappings, field);
    size_t *column = &table->columns[field];
    for (enum match wanted = BY_NAME; wanted != NO_MATCH && *column == 0; wanted--) {
        for (size_t i = 0; i < header->count; i++) {
            if (column_match(mappings, header->fields[i], field) != wanted) {
                continue;
            }
            if (*column > 0) {
                return chat_reading_fail(table->reading,
                                         "columns %zu and %zu could both be %s: choose one with "
                                         "--column %s=NAME; the file's columns are %s",
                                         *column, i + 1, fields[field].name, fields[field].name,
                                         table->names);
            }
            *column = i + 1;
        }
    }
    return *column > 0 || !mapped || !mapped[0] ||
           chat_reading_fail(table->reading,
                             "--column: the file has no column '%s'; its columns are %s", mapped,
                             table->names);
}

static void unused_list(struct csv_table *table, const struct csv_row *header)
{
    bool is_used[CSV_FIELDS_MAX + 1] = {false};
    for (enum csv_field field = 0; field < FIELD_COUNT; field++) {
        is_used[table->columns[field]] = true;
    }
    for (size_t i = 0; i < header->count; i++) {
        struct slice name = csv_trim(header->fields[i]);
        size_t used = strlen(table->unused);
        if (!is_used[i + 1] && name.size > 0) {
            snprintf(table->unused + used, sizeof(table->unused) - used, "%s%.*s", used ? ", " : "",
                     (int)name.size, (const char *)name.data);
        }
    }
}

#define OPTIONS_BYTES 200

/* The options for the required fields that no column has. Empty: there are none. */
static void options_list(const struct chat_log_options *options, const struct csv_row *header,
                         char out_options[OPTIONS_BYTES])
{
    static const struct {
        enum csv_field field;
        enum csv_field substitute;
    } required[] = {{FIELD_SENDER, FIELD_SENDER},
                    {FIELD_CONTENT, FIELD_CONTENT},
                    {FIELD_TIME, FIELD_ID},
                    {FIELD_CONVERSATION, FIELD_RECIPIENT}};
    out_options[0] = '\0';
    for (size_t i = 0; i < sizeof(required) / sizeof(required[0]); i++) {
        const bool is_conversation = required[i].field == FIELD_CONVERSATION;
        const size_t used = strlen(out_options);
        if (!has_column(options->csv.columns, header, required[i].field) &&
            !has_column(options->csv.columns, header, required[i].substitute) &&
            !(is_conversation && options->conversation)) {
            snprintf(out_options + used, OPTIONS_BYTES - used, " --column %s=NAME%s",
                     fields[required[i].field].name, is_conversation ? " (or --conversation)" : "");
        }
    }
}

static bool required_check(struct csv_table *table, const struct csv_row *header)
{
    char options[OPTIONS_BYTES];
    options_list(table->reading->options, header, options);
    return !options[0] ||
           chat_reading_fail(table->reading,
                             "some columns are not recognised: pass%s; the file's columns are %s",
                             options, table->names);
}

void chat_json_table_advise(struct chat_reading *reading, const char *line)
{
    struct csv_row keys;
    char names[CSV_NAMES_BYTES];
    char options[OPTIONS_BYTES];
    json_t *object = first_object(line);
    json_rows_keys(object, &keys);
    names_list(&keys, names);
    options_list(reading->options, &keys, options);
    if (!options[0] && !has_column(reading->options->csv.columns, &keys, FIELD_TIME)) {
        snprintf(options, sizeof(options), " --column %s=NAME", fields[FIELD_TIME].name);
    }
    if (keys.count >= HEADER_NAMES_MIN && options[0] && !json_object_get(object, "conversation")) {
        chat_reading_note(reading, "to read it as a table, pass%s; the first line's keys are %s",
                          options, names);
    }
    json_decref(object);
}

/* From 1; 0: there is none. */
static size_t column_named(const struct csv_row *header, const char *names)
{
    size_t column = header->count;
    while (column > 0 && !csv_name_is(header->fields[column - 1], names)) {
        column--;
    }
    return column;
}

/* Spreadsheets often have the date in one column and the time in another. */
static void date_and_time_map(struct csv_table *table, const struct csv_row *header)
{
    char *const *mappings = table->reading->options->csv.columns;
    const char *mapped = mapping_of(mappings, FIELD_TIME);
    const size_t date = column_named(header, "date");
    const size_t time = column_named(header, "time");
    if (date > 0 && time > 0 && !mapping_of(mappings, FIELD_TIME_OF_DAY) &&
        (mapped ? csv_name_is(slice_of_text(mapped), "date")
                : column_named(header, "created_at timestamp ts ts_ms sent_at datetime") == 0)) {
        table->columns[FIELD_TIME] = date;
        table->columns[FIELD_TIME_OF_DAY] = time;
    }
}

static bool header_map(struct csv_table *table, const struct csv_row *header)
{
    table->width = header->count;
    names_list(header, table->names);
    while (table->header_line > 0 && csv_trim(header->fields[table->width - 1]).size == 0 &&
           table->width > 1) {
        table->width--;
    }
    date_and_time_map(table, header);
    for (enum csv_field field = 0; field < FIELD_COUNT; field++) {
        if (!field_map(table, header, field)) {
            return false;
        }
    }
    unused_list(table, header);
    const size_t conversation = table->columns[FIELD_CONVERSATION];
    table->is_conversation_given =
        mapping_of(table->reading->options->csv.columns, FIELD_CONVERSATION) != NULL;
    table->is_conversation_vague =
        conversation > 0 && csv_name_is(header->fields[conversation - 1], "channel channel_id");
    return required_check(table, header);
}

static const char *usual_header_of(const struct csv_row *row)
{
    for (size_t i = 0;
         row->count == USUAL_WIDTH && i < sizeof(usual_orders) / sizeof(*usual_orders); i++) {
        struct timestamp time;
        if (timestamp_parse(row->fields[usual_orders[i].time], NULL, &time) && time.has_date &&
            csv_name_is(row->fields[usual_orders[i].is_encrypted], "true false t f 1 0")) {
            return usual_orders[i].header;
        }
    }
    return NULL;
}

static bool is_padded(const struct csv_row *header)
{
    bool is_padded = true;
    for (size_t i = 1; i < header->count; i++) {
        is_padded &= header->fields[i].size > 0 && header->fields[i].data[0] == ' ';
    }
    return is_padded;
}

static void reopen(struct csv_table *table, struct csv_syntax syntax)
{
    csv_table_close(table);
    csv_reader_open(&table->reader, table->reading->file, syntax);
}

/* Values such as "user" and "text" look like names of columns, but no header has a time. */
static bool has_time(const struct csv_options *options, const struct csv_row *row)
{
    struct timestamp time;
    for (size_t i = 0; i < row->count; i++) {
        if (timestamp_parse(csv_trim(row->fields[i]), options->time_format, &time)) {
            return true;
        }
    }
    return false;
}

/* The separator under which most of the first rows have the width of --header. A text is least
 * likely to hold tabs, so they win a tie. */
static char separator_by_width(struct csv_table *table, enum csv_dialect dialect)
{
    struct csv_row given;
    size_t best_rows = 0;
    char best = '\0';
    names_split(table->reading->options->csv.header, ",", &given);
    for (const char *separator = "\t,;|"; *separator; separator++) {
        size_t rows = 0;
        reopen(table, (struct csv_syntax){.dialect = dialect, .separator = *separator});
        for (size_t i = 0; i < HEADER_ROWS_MAX && csv_reader_next(&table->reader); i++) {
            rows += table->reader.row.count == given.count;
        }
        if (rows > best_rows) {
            best = *separator;
            best_rows = rows;
        }
    }
    return best;
}

/* Whether the first rows show the columns under the reader's syntax. If so, maps them and leaves
 * the reader before the first data row. */
static bool header_find(struct csv_table *table)
{
    const struct csv_options *options = &table->reading->options->csv;
    const struct csv_row *row = &table->reader.row;
    struct csv_row given;
    names_split(options->header ? options->header : "", ",", &given);
    for (size_t i = 0; i < HEADER_ROWS_MAX && csv_reader_next(&table->reader); i++) {
        if (known_names_count(options->columns, row) >= HEADER_NAMES_MIN &&
            !has_time(options, row)) {
            table->header_line = row->line;
            table->title_rows = i;
            table->reader.syntax.is_padded = is_padded(row);
            return header_map(table, options->header ? &given : row);
        }
        table->assumed_header = options->header ? NULL : usual_header_of(row);
        if (table->assumed_header) {
            names_split(table->assumed_header, ",", &given);
        }
        if (given.count > 1 && row->count == given.count) {
            reopen(table, table->reader.syntax);
            return header_map(table, &given);
        }
    }
    return false;
}

/* The same for a table with header_take. */
static bool other_header_find(struct csv_table *table)
{
    const char *names = table->reading->options->csv.header;
    const struct csv_row *row = &table->reader.row;
    struct csv_row given;
    names_split(names ? names : "", ",", &given);
    for (size_t i = 0; i < HEADER_ROWS_MAX && csv_reader_next(&table->reader); i++) {
        if (!table->names[0]) {
            names_list(row, table->names);
        }
        if (table->header_take(table, row)) {
            table->header_line = row->line;
            table->reader.syntax.is_padded = row->count > 1 && is_padded(row);
            return !names || (row->count == given.count && table->header_take(table, &given));
        }
        if (names && row->count == given.count) {
            reopen(table, table->reader.syntax);
            return table->header_take(table, &given);
        }
    }
    return false;
}

/* cqlsh splits its output into m.csv, m.csv.1 and so on, with a header in the first only. */
static bool continues_previous_file(const struct csv_table *table)
{
    const struct input_file *file = table->reading->file;
    return file > table->reading->input->files && table->width > 0 &&
           input_file_matches(file, "*.csv.[0-9]*") &&
           strncmp(file[-1].path, file->path, (size_t)(strrchr(file->path, '.') - file->path)) == 0;
}

/* No row has enough known names. The likeliest header is the one with the most of those, and then
 * with the most fields. */
void csv_table_report_columns(struct csv_table *table, enum csv_dialect dialect)
{
    const struct chat_log_options *options = table->reading->options;
    const struct csv_row *row = &table->reader.row;
    const char given[] = {options->csv.separator, '\0'};
    char missing[OPTIONS_BYTES] = "";
    size_t best = 0;
    for (const char *separator = given[0] ? given : CSV_SEPARATORS; *separator; separator++) {
        csv_reader_open(&table->reader, table->reading->file,
                        (struct csv_syntax){.dialect = dialect, .separator = *separator});
        for (size_t i = 0; i < HEADER_ROWS_MAX && csv_reader_next(&table->reader); i++) {
            const size_t known =
                has_time(&options->csv, row) ? 0 : known_names_count(options->csv.columns, row);
            const size_t rank = known * (CSV_FIELDS_MAX + 1) + row->count;
            if (rank > best && (known > 0 || i == 0)) {
                best = rank;
                names_list(row, table->names);
                options_list(options, row, missing);
            }
        }
        csv_reader_close(&table->reader);
    }
    if (options->csv.header) {
        chat_reading_fail(table->reading,
                          "no row has as many fields as --header has names: list every column, or "
                          "pass --separator; the file's columns are %s",
                          table->names);
        return;
    }
    chat_reading_fail(table->reading,
                      "cannot find the columns: pass%s; the file's columns are %s. If those are "
                      "values, name all columns with --header; if they are split wrongly, pass "
                      "--separator",
                      missing[0] ? missing : " --column FIELD=NAME", table->names);
}

bool csv_table_open(struct csv_table *table, enum csv_dialect dialect)
{
    struct chat_reading *reading = table->reading;
    char given[] = {reading->options->csv.separator, '\0'};
    if (continues_previous_file(table)) {
        csv_reader_open(&table->reader, reading->file, table->reader.syntax);
        return true;
    }
    memset(table, 0, offsetof(struct csv_table, reader));
    table->reading = reading;
    csv_reader_open(&table->reader, reading->file, (struct csv_syntax){.separator = ','});
    if (!csv_reader_next(&table->reader)) {
        return true; /* an empty table */
    }
    if (!given[0] && reading->options->csv.header) {
        given[0] = separator_by_width(table, dialect);
    }
    for (const char *separator = given[0] ? given : CSV_SEPARATORS;
         *separator && !reading->log->has_failed; separator++) {
        reopen(table, (struct csv_syntax){.dialect = dialect, .separator = *separator});
        if (table->header_take ? other_header_find(table) : header_find(table)) {
            return true;
        }
    }
    return false;
}

bool csv_table_open_json(struct csv_table *table)
{
    struct chat_reading *reading = table->reading;
    struct csv_row header;
    memset(table, 0, offsetof(struct csv_table, reader));
    table->reading = reading;
    json_rows_open(&table->json, reading, &header);
    return header.count == 0 || header_map(table, &header);
}

static bool json_next(struct csv_table *table)
{
    const bool has_row = json_rows_next(&table->json, &table->reader.row);
    for (enum csv_field field = 0; field < FIELD_COUNT; field++) {
        if (table->columns[field] > 0 && table->json.is_nested[table->columns[field] - 1]) {
            snprintf(table->problem, sizeof(table->problem),
                     "a value is an object or a list: flatten \"%.60s\" with jq, or choose another "
                     "key with --column %s=KEY",
                     json_rows_key(&table->json, table->columns[field] - 1), fields[field].name);
            table->reader.row.problem = table->problem;
        }
    }
    return has_row;
}

bool csv_table_close(struct csv_table *table)
{
    if (table->json.reading) {
        json_rows_close(&table->json);
        return !table->reading->log->has_failed;
    }
    if (table->reader.source.problem[0]) {
        chat_reading_fail(table->reading, "%s", table->reader.source.problem);
    }
    csv_reader_close(&table->reader);
    return !table->reading->log->has_failed;
}

bool csv_table_next(struct csv_table *table)
{
    struct csv_row *row = &table->reader.row;
    if (table->json.reading) {
        return json_next(table);
    }
    if (!csv_reader_next(&table->reader)) {
        return false;
    }
    while (row->count > table->width && csv_trim(row->fields[row->count - 1]).size == 0) {
        row->count--;
    }
    if (row->count != table->width && !row->problem) {
        row->problem = row->count < table->width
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

struct slice csv_table_field(const struct csv_table *table, enum csv_field field)
{
    size_t column = table->columns[field];
    if (column == 0 || column > table->reader.row.count) {
        return slice_of("", 0);
    }
    struct slice value = table->reader.row.fields[column - 1];
    if (field == FIELD_CONTENT) {
        const bool is_null = !table->reader.row.is_quoted[column - 1] &&
                             table_value_is_null(value, table->reading->options->csv.nulls) &&
                             quotes_every_text(&table->reader.row);
        return slice_of(value.data, is_null ? 0 : value.size);
    }
    value = csv_trim(value);
    bool is_null = table_value_is_null(value, table->reading->options->csv.nulls);
    return slice_of(value.data, is_null ? 0 : value.size);
}
