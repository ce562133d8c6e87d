#include "tools/import/table/row_file.h"

#include <inttypes.h>
#include <stdlib.h>
#include <xxhash.h>

#include "base/assert.h"
#include "base/cursor.h"
#include "base/name.h"
#include "tools/import/chat_spool.h"
#include "tools/import/table/plain_table.h"
#include "tools/import/table/table_value.h"

#define ONLY_ROW_KEY "-"
#define KEY_SEPARATOR '|'
/* What COLUMBA_ROW_MAX_BYTES counts for a column beside its name and value. */
#define COLUMN_OVERHEAD_BYTES 16U
/* With the sizes before the keys and the line's number. */
#define RECORD_MAX_BYTES                                                                           \
    (COLUMBA_ROW_MAX_BYTES + COLUMBA_ROW_PARTITION_MAX_BYTES + COLUMBA_ROW_KEY_MAX_BYTES + 32U)

/* A record is the line's number, the partition key, the row key, and each column's name and value.
 * Its key in the sorted table is the two keys. */
struct row_reading {
    struct chat_reading reading;
    struct row_keys keys;
    struct disk_table *rows;
    uint8_t key[COLUMBA_ROW_PARTITION_MAX_BYTES];
    uint8_t record[RECORD_MAX_BYTES];
};

/* Returns false. */
static bool reject(const struct plain_table *table, const char *problem)
{
    chat_reading_bad(table->csv.reading, table->csv.reader.row.line, "%s", problem);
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

static bool key_write(struct row_reading *file, const struct plain_table *table, const char *names,
                      size_t max_bytes, struct writer *record)
{
    COLUMBA_ASSERT(max_bytes <= sizeof(file->key));
    const char *const all_names = names;
    const bool is_composite = strchr(names, ',') != NULL;
    struct writer key = writer_of(file->key, max_bytes);
    while (names[0] != '\0') {
        struct slice part = plain_table_field(table, plain_table_name_next(&names));
        key_part_write(&key, part, is_composite);
        if (names[0] != '\0') {
            writer_u8(&key, KEY_SEPARATOR);
        }
    }
    if (key.failed || writer_done(&key).size == 0) {
        chat_reading_bad(&file->reading, table->csv.reader.row.line,
                         "the key in %s must have 1 to %zu bytes", all_names, max_bytes);
        return false;
    }
    writer_sized(record, writer_done(&key));
    return true;
}

/* DSBulk tells an empty text from null by its quotes. cqlsh writes both as nothing. */
static bool is_null(const struct plain_table *table, size_t column)
{
    const struct csv_row *row = &table->csv.reader.row;
    const char *words = table->csv.reading->options->csv.nulls;
    return !row->is_quoted[column] &&
           (row->fields[column].size == 0 ||
            (words != NULL && table_value_is_one_of(row->fields[column], words)));
}

static bool columns_write(const struct plain_table *table, struct writer *record)
{
    size_t row_bytes = 0;
    for (size_t i = 0; i < table->header.count; i++) {
        const struct slice name = table->header.fields[i];
        struct slice value = table->csv.reader.row.fields[i];
        if (is_null(table, i) || name.size == 0) {
            continue;
        }
        row_bytes += name.size + value.size + COLUMN_OVERHEAD_BYTES;
        if (value.size > COLUMBA_ROW_VALUE_MAX_BYTES || row_bytes > COLUMBA_ROW_MAX_BYTES) {
            return reject(table, "a value may have 64 KiB, and a row 128 KiB: split the row");
        }
        writer_sized(record, slice_of(name.data, name.size + 1));
        writer_sized(record, value);
    }
    COLUMBA_ASSERT(!record->failed);
    return row_bytes > 0 || reject(table, "all values are null");
}

static const char *column_problem(const struct plain_table *table, size_t column)
{
    const struct slice name = table->header.fields[column];
    if (name.size == 0) {
        return is_null(table, column) ? NULL : "is empty";
    }
    if (name.size > COLUMBA_ROW_COLUMN_NAME_MAX_BYTES) {
        return "is longer than 64 bytes";
    }
    for (size_t i = 0; i < column; i++) {
        if (slice_equal(table->header.fields[i], name)) {
            return "occurs twice";
        }
    }
    return name_problem(name);
}

static bool header_check(const struct plain_table *table)
{
    for (size_t i = 0; i < table->header.count; i++) {
        const char *problem = column_problem(table, i);
        if (problem != NULL) {
            return chat_reading_fail(table->csv.reading,
                                     "the name of column %zu %s: correct the header", i + 1,
                                     problem);
        }
    }
    return true;
}

static bool row_take(void *user, const struct plain_table *table)
{
    struct row_reading *file = user;
    const struct csv_row *row = &table->csv.reader.row;
    if (row->problem != NULL) {
        reject(table, row->problem);
        return true;
    }
    if (!header_check(table)) {
        return false;
    }
    struct writer record = writer_of(file->record, sizeof(file->record));
    writer_u64(&record, row->line);
    bool is_good =
        key_write(file, table, file->keys.partition, COLUMBA_ROW_PARTITION_MAX_BYTES, &record);
    if (file->keys.row == NULL) {
        writer_sized(&record, slice_of_text(ONLY_ROW_KEY));
    } else if (is_good) {
        is_good = key_write(file, table, file->keys.row, COLUMBA_ROW_KEY_MAX_BYTES, &record);
    }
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

bool row_file_read(struct disk_table *rows, struct chat_log *log,
                   const struct chat_log_options *options, struct row_keys keys,
                   uint64_t *out_count)
{
    struct chat_reading reading = {.log = log, .options = options};
    struct text_buffer needed = {0};
    text_buffer_append(&needed, slice_of_text(keys.partition));
    if (keys.row != NULL) {
        text_buffer_append(&needed, slice_of_text(","));
        text_buffer_append(&needed, slice_of_text(keys.row));
    }
    struct row_reading *file = calloc(1, sizeof(*file));
    bool is_read = file != NULL && !needed.is_out_of_memory;
    if (is_read) {
        file->reading = reading;
        file->keys = keys;
        file->rows = rows;
        is_read = plain_table_read(&file->reading, needed.bytes,
                                   "check --partition-key and --row-key, or name all columns with "
                                   "--header",
                                   row_take, file) &&
                  keys_check(file, out_count);
    } else {
        chat_reading_fail(&reading, "out of memory");
    }
    free(file);
    free(needed.bytes);
    return is_read;
}
