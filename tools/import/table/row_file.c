#include "tools/import/table/row_file.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "base/name.h"
#include "cli/csv_text.h"
#include "tools/import/chat_spool.h"
#include "tools/import/table/csv_header.h"
#include "tools/import/table/table_value.h"

#define ONLY_ROW_KEY '-'
#define KEY_SEPARATOR '|'
/* What COLUMBA_ROW_MAX_BYTES counts for a column beside its name and value. */
#define COLUMN_OVERHEAD_BYTES 16U
/* With the sizes before the keys and the line's number. */
#define RECORD_MAX_BYTES                                                                           \
    (COLUMBA_ROW_MAX_BYTES + COLUMBA_ROW_PARTITION_MAX_BYTES + COLUMBA_ROW_KEY_MAX_BYTES + 32U)

/* A record is the line's number, the partition key, the row key, and each column's name and value.
 * Its key in the sorted table is the two keys. */
struct row_reading {
    struct csv_table table; /* first, so that its visitor can find the rest */
    struct chat_reading reading;
    struct row_keys keys;
    struct csv_layout layout; /* the columns of the partition key, then those of the row key */
    struct csv_field fields[CSV_FIELDS_MAX];
    char names[CSV_FIELDS_MAX][COLUMBA_NAME_MAX_BYTES];
    size_t partition_fields;
    struct disk_table *rows;
    uint8_t key[COLUMBA_ROW_PARTITION_MAX_BYTES];
    uint8_t record[RECORD_MAX_BYTES];
};

/* Returns false. */
static bool reject(const struct csv_table *table, const char *problem)
{
    chat_reading_bad(table->reading, table->reader.row.line, "%s", problem);
    return false;
}

/* The escapes keep ("a|b", "c") and ("a", "b|c") apart. */
static void key_part_write(struct writer *key, struct slice part, bool is_composite)
{
    for (size_t i = 0; i < part.size; i++) {
        if (is_composite && (part.data[i] == KEY_SEPARATOR || part.data[i] == '\\')) {
            writer_u8(key, '\\');
        }
        writer_u8(key, part.data[i]);
    }
}

static bool key_write(struct row_reading *file, bool is_partition, struct writer *record)
{
    const struct csv_table *table = &file->table;
    const size_t max_bytes = is_partition ? sizeof(file->key) : COLUMBA_ROW_KEY_MAX_BYTES;
    const size_t first = is_partition ? 0 : file->partition_fields;
    const size_t end = is_partition ? file->partition_fields : file->layout.count;
    struct writer key = writer_of(file->key, max_bytes);
    for (size_t field = first; field < end; field++) {
        if (field > first) {
            writer_u8(&key, KEY_SEPARATOR);
        }
        key_part_write(&key, table->reader.row.fields[table->header.columns[field] - 1],
                       end - first > 1);
    }
    if (first == end) {
        writer_u8(&key, ONLY_ROW_KEY);
    }
    if (key.failed || writer_done(&key).size == 0) {
        chat_reading_bad(&file->reading, table->reader.row.line,
                         "the key in %s must have 1 to %zu bytes",
                         is_partition ? file->keys.partition : file->keys.row, max_bytes);
        return false;
    }
    writer_sized(record, writer_done(&key));
    return true;
}

/* DSBulk tells an empty text from null by its quotes. cqlsh writes both as nothing. */
static bool is_null(const struct csv_table *table, size_t column)
{
    const struct csv_row *row = &table->reader.row;
    const char *words = table->reading->options->csv.nulls;
    return !row->is_quoted[column] &&
           (row->fields[column].size == 0 ||
            (words != NULL && table_value_is_one_of(row->fields[column], words)));
}

/* The first column of `row scan --format csv` is the row's key, and none of its columns. */
static size_t first_column(const struct csv_table *table)
{
    bool is_key = false;
    for (size_t field = 0; field < table->layout->count; field++) {
        is_key |= table->header.columns[field] == 1;
    }
    return is_key && table->dialect == CSV_COLUMBA &&
           slice_equal(table->header.names.fields[0], slice_of_text("ROW"));
}

static bool columns_write(const struct csv_table *table, struct writer *record)
{
    char text[COLUMBA_ROW_COLUMN_NAME_MAX_BYTES + 1];
    size_t row_bytes = 0;
    for (size_t i = first_column(table); i < table->header.names.count; i++) {
        const struct slice name = table->header.names.fields[i];
        struct slice value = table->reader.row.fields[i];
        if (is_null(table, i) || name.size == 0) {
            continue;
        }
        row_bytes += name.size + value.size + COLUMN_OVERHEAD_BYTES;
        if (value.size > COLUMBA_ROW_VALUE_MAX_BYTES || row_bytes > COLUMBA_ROW_MAX_BYTES) {
            return reject(table, "a value may have 64 KiB, and a row 128 KiB: split the row");
        }
        snprintf(text, sizeof(text), "%.*s", (int)name.size, (const char *)name.data);
        writer_sized(record, slice_of(text, name.size + 1));
        writer_sized(record, value);
    }
    COLUMBA_ASSERT(!record->failed);
    return row_bytes > 0 || reject(table, "all values are null");
}

static const char *column_problem(const struct csv_table *table, size_t column)
{
    const struct slice name = table->header.names.fields[column];
    if (name.size == 0) {
        return is_null(table, column) ? NULL : "is empty";
    }
    if (name.size > COLUMBA_ROW_COLUMN_NAME_MAX_BYTES) {
        return "is longer than 64 bytes";
    }
    for (size_t i = first_column(table); i < column; i++) {
        if (slice_equal(table->header.names.fields[i], name)) {
            return "occurs twice";
        }
    }
    return name_problem(name);
}

static bool header_check(const struct csv_table *table)
{
    for (size_t i = 0; i < table->header.names.count; i++) {
        const char *problem = column_problem(table, i);
        if (problem != NULL) {
            return chat_reading_fail(
                table->reading, "the name of column %zu %s: correct the header", i + 1, problem);
        }
    }
    return true;
}

/* Rows keep their text, so a cell that may not be the application's own is not corrected. */
static bool cells_check(struct csv_table *table)
{
    const struct csv_row *row = &table->reader.row;
    bool is_key[CSV_FIELDS_MAX + 1] = {false};
    if (table->reading->options->csv.is_verbatim || table->dialect != CSV_STANDARD) {
        return true; /* no spreadsheet writes another dialect */
    }
    for (size_t field = 0; field < table->layout->count; field++) {
        const struct slice key = csv_table_field(table, field);
        struct slice id = key;
        is_key[table->header.columns[field]] = true;
        if (!csv_text_is_guarded(key) &&
            !csv_table_id(table, field, table->has_names[field], &id)) {
            return false;
        }
        if (id.size < key.size) {
            return csv_table_reject(table, table->header.columns[field], key,
                                    "may be an integer that was saved as a float: export the "
                                    "column as text, or pass --verbatim if the key is right");
        }
    }
    for (size_t i = 0; i < row->count; i++) {
        const struct slice cell = row->fields[i];
        if (csv_text_is_guarded(cell)) {
            return csv_table_reject(table, i + 1, cell,
                                    "has an apostrophe that may only keep a spreadsheet from "
                                    "running it: pass --dialect columba to remove such "
                                    "apostrophes, or --verbatim to keep them");
        }
        if ((is_key[i + 1] || !row->is_quoted[i]) && csv_trim(cell).size < cell.size) {
            return csv_table_reject(table, i + 1, cell,
                                    "has spaces around it: remove them, or pass --verbatim to "
                                    "store them");
        }
    }
    return true;
}

static bool row_take(struct csv_table *table)
{
    struct row_reading *file = (struct row_reading *)table;
    const struct csv_row *row = &table->reader.row;
    if (row->problem != NULL) {
        reject(table, row->problem);
        return true;
    }
    if (!header_check(table) || !cells_check(table)) {
        return false;
    }
    struct writer record = writer_of(file->record, sizeof(file->record));
    writer_u64(&record, row->line);
    const bool is_good = key_write(file, true, &record) && key_write(file, false, &record);
    const struct slice key =
        slice_of(file->record + sizeof(uint64_t), writer_done(&record).size - sizeof(uint64_t));
    if (is_good && columns_write(table, &record)) {
        disk_table_add(file->rows, key, writer_done(&record));
    }
    return chat_spool_check(&file->reading, file->rows) && !file->reading.log->has_failed;
}

void row_file_decode(struct slice record, struct file_row *out_row)
{
    struct reader reader = reader_of(record);
    out_row->line = reader_u64(&reader);
    out_row->partition = reader_sized(&reader);
    out_row->row = reader_sized(&reader);
    out_row->column_count = 0;
    while (!reader_is_done(&reader)) {
        const struct slice name = reader_sized(&reader);
        const struct slice value = reader_sized(&reader);
        COLUMBA_ASSERT(!reader.failed && out_row->column_count < CSV_FIELDS_MAX);
        out_row->columns[out_row->column_count] =
            (struct columba_row_column){.name = (const char *)name.data,
                                        .value = value.size > 0 ? value.data : NULL,
                                        .value_bytes = value.size};
        out_row->column_count++;
    }
}

bool row_file_next(struct disk_table *rows)
{
    COLUMBA_ASSERT(rows->has_row);
    const XXH128_hash_t key = XXH3_128bits(rows->key.data, rows->key.size);
    bool is_repeated = true;
    while (is_repeated && disk_table_next(rows)) {
        is_repeated = XXH128_isEqual(key, XXH3_128bits(rows->key.data, rows->key.size));
    }
    return rows->has_row;
}

/* An export tool that retries a token range writes its rows twice, which is no conflict. */
static bool keys_check(struct row_reading *file, uint64_t *out_count)
{
    struct disk_table *rows = file->rows;
    XXH128_hash_t last_key = {0};
    XXH128_hash_t last_content = {0};
    uint64_t last_line = 0;
    uint64_t count = 0;
    for (disk_table_sort(rows, TIES_AS_ADDED); rows->has_row; disk_table_next(rows)) {
        struct reader record = reader_of(rows->value);
        const uint64_t line = reader_u64(&record);
        const XXH128_hash_t key = XXH3_128bits(rows->key.data, rows->key.size);
        const XXH128_hash_t content =
            XXH3_128bits(rows->value.data + sizeof(line), rows->value.size - sizeof(line));
        if (!XXH128_isEqual(key, last_key)) {
            count++;
        } else if (!XXH128_isEqual(content, last_content)) {
            return chat_reading_fail(&file->reading,
                                     "the rows in lines %" PRIu64 " and %" PRIu64
                                     " differ but have the same key: list every column of the "
                                     "primary key in --partition-key and --row-key",
                                     last_line, line);
        }
        last_key = key;
        last_content = content;
        last_line = line;
    }
    if (rows->problem == NULL) {
        disk_table_rewind(rows);
    }
    if (count == 0 && file->reading.log->bad_lines == 0) {
        chat_reading_note(&file->reading, "it contains no rows");
    }
    *out_count = count;
    return chat_spool_check(&file->reading, rows);
}

static void fields_add(struct row_reading *file, const char *list)
{
    struct csv_row names;
    csv_names_split(list, ",", &names);
    for (size_t i = 0; i < names.count && file->layout.count < CSV_FIELDS_MAX; i++) {
        char *name = file->names[file->layout.count];
        snprintf(name, sizeof(*file->names), "%.*s", (int)names.fields[i].size,
                 (const char *)names.fields[i].data);
        file->fields[file->layout.count++] =
            (struct csv_field){name, "", CSV_ID, .is_required = true};
    }
    file->layout.names_min = file->layout.time = file->layout.clock = file->layout.count;
}

bool row_file_read(struct disk_table *rows, struct chat_log *log,
                   const struct chat_log_options *options, struct row_keys keys,
                   uint64_t *out_count)
{
    struct chat_reading reading = {.log = log, .options = options};
    struct row_reading *file = calloc(1, sizeof(*file));
    if (file == NULL) {
        return chat_reading_fail(&reading, "out of memory");
    }
    file->reading = reading;
    file->keys = keys;
    file->rows = rows;
    file->table.reading = &file->reading;
    file->table.layout = &file->layout;
    file->layout = (struct csv_layout){
        .fields = file->fields,
        .advice = "check --partition-key and --row-key, or pass --header if the file has none",
        .is_strict = true,
        .uses_all_columns = true};
    fields_add(file, keys.partition);
    file->partition_fields = file->layout.count;
    if (keys.row != NULL) {
        fields_add(file, keys.row);
    }
    const bool is_read = csv_table_read_path(&file->table, row_take) && keys_check(file, out_count);
    free(file);
    return is_read;
}
