#include "tools/import/table/plain_table.h"

#include <stdlib.h>
#include <strings.h>

#include "base/assert.h"
#include "tools/import/input.h"

#define CSV_FILES "*.@(csv|tsv|csv.[0-9]*)"

_Static_assert(offsetof(struct plain_table, csv) == 0, "header_take casts the one to the other");

struct slice plain_table_name_next(const char **names)
{
    const struct slice name = slice_of(*names, strcspn(*names, ","));
    *names += name.size + ((*names)[name.size] == ',');
    return csv_trim(name);
}

/* header->count: there is none. */
static size_t column_find(const struct csv_row *header, struct slice name)
{
    for (size_t i = 0; i < header->count; i++) {
        const struct slice field = csv_trim(header->fields[i]);
        if (field.size == name.size &&
            strncasecmp((const char *)field.data, (const char *)name.data, name.size) == 0) {
            return i;
        }
    }
    return header->count;
}

struct slice plain_table_field(const struct plain_table *table, struct slice name)
{
    const struct csv_row *row = &table->csv.reader.row;
    const size_t column = column_find(&table->header, name);
    COLUMBA_ASSERT(row->count == table->header.count);
    return column < row->count ? row->fields[column] : slice_of("", 0);
}

static bool header_take(struct csv_table *csv, const struct csv_row *row)
{
    struct plain_table *table = (struct plain_table *)csv;
    for (const char *names = table->needed; names[0] != '\0';) {
        if (column_find(row, plain_table_name_next(&names)) == row->count) {
            return false;
        }
    }
    /* A dialect that takes a lone CR for text can make one row of a whole file. */
    for (size_t i = 0; i < row->count; i++) {
        if (memchr(row->fields[i].data, '\r', row->fields[i].size) != NULL) {
            return false;
        }
    }
    table->header.count = 0;
    for (size_t i = 0; i < row->count; i++) {
        const struct slice name = csv_trim(row->fields[i]);
        char *copy = &table->header_text[i * (COLUMBA_NAME_MAX_BYTES + 1)];
        const size_t size = name.size < COLUMBA_NAME_MAX_BYTES ? name.size : COLUMBA_NAME_MAX_BYTES;
        memcpy(copy, name.data, size);
        copy[size] = '\0';
        table->header.fields[i] = slice_of(copy, size);
        /* A spreadsheet ends its rows with empty cells. */
        table->header.count = size > 0 ? i + 1 : table->header.count;
    }
    csv->width = table->header.count;
    return true;
}

static void other_files_drop(struct chat_reading *reading, struct input *input)
{
    size_t kept = 0;
    for (size_t i = 0; i < input->count; i++) {
        if (input_file_matches(&input->files[i], CSV_FILES)) {
            input->files[kept] = input->files[i];
            kept++;
        } else {
            chat_reading_note(reading, "%s is not named like a CSV file, and was skipped",
                              input_relative_path(input, input->files[i].path));
            free((void *)input->files[i].path);
        }
    }
    input->count = kept;
}

static bool file_visit(struct plain_table *table, enum csv_dialect dialect, const char *advice,
                       plain_table_visitor visit, void *user)
{
    const bool has_header = csv_table_open(&table->csv, dialect);
    bool goes_on = has_header;
    while (goes_on && csv_table_next(&table->csv)) {
        goes_on = visit(user, table);
    }
    const bool is_closed = csv_table_close(&table->csv);
    if (!has_header) {
        chat_reading_fail(table->csv.reading,
                          "no header has the columns %s: %s; the file begins with %s",
                          table->needed, advice, table->csv.names);
    }
    return goes_on && is_closed;
}

static bool files_visit(struct plain_table *table, const char *advice, plain_table_visitor visit,
                        void *user)
{
    struct chat_reading *reading = table->csv.reading;
    enum csv_dialect dialect = CSV_STANDARD;
    if (reading->input->count == 0) {
        return chat_reading_fail(reading, "found no CSV file here; export the table as CSV");
    }
    if (reading->options->csv.dialect != NULL) {
        dialect = csv_dialect_of_name(reading->options->csv.dialect);
    } else if (!csv_dialect_detect(&table->csv, &dialect)) {
        return false;
    }
    for (size_t i = 0; i < reading->input->count; i++) {
        reading->file = &reading->input->files[i];
        if (!file_visit(table, dialect, advice, visit, user)) {
            return false;
        }
    }
    return true;
}

bool plain_table_read(struct chat_reading *reading, const char *needed, const char *advice,
                      plain_table_visitor visit, void *user)
{
    COLUMBA_ASSERT(reading->input == NULL && needed[0] != '\0');
    struct plain_table *table = calloc(1, sizeof(*table));
    if (table == NULL) {
        return chat_reading_fail(reading, "out of memory");
    }
    table->csv.reading = reading;
    table->csv.header_take = header_take;
    table->needed = needed;
    struct input input;
    reading->input = &input;
    bool is_read = input_open(&input, reading->options->path, reading->options->input);
    if (!is_read) {
        chat_reading_fail(reading, "%s", input.problem);
    } else if (input.is_collection) {
        other_files_drop(reading, &input);
    }
    is_read = is_read && files_visit(table, advice, visit, user);
    reading->file = NULL;
    reading->input = NULL;
    input_close(&input);
    free(table);
    chat_reading_summarize(reading);
    return is_read;
}
