/*
 * Without --dialect, a table is read only if it has one reading: all dialects in which its rows are
 * well-formed must give the same text. Nothing is concluded from times, names or a sample.
 */
#include <inttypes.h>
#include <xxhash.h>

#include "tools/import/input.h"
#include "tools/import/table/csv_table.h"

/* What has a meaning after a backslash, in any dialect. */
#define ESCAPED "\\\"\r\n0Nbfnrtvx" CSV_SEPARATORS

struct marks {
    bool has_quote;
    size_t own_files; /* that start as `row scan` and `history` do under --format csv */
    const struct input_file *escape_file; /* the first one with an escape; NULL: none has */
    uint64_t escape_line;
};

/* All files, read in one dialect. */
struct trial {
    bool lacks_columns;
    bool is_well_formed;
    bool shows_quoting; /* in a way that nobody types */
    uint64_t text_hash;
    uint64_t rows;
};

static bool is_own(const uint8_t *start, size_t size)
{
    static const char rows[] = "\"ROW\",\"";
    static const char messages[] = "\"id\",\"sender\",\"ts_ms\",\"";
    return memmem(start, size, rows, strlen(rows)) == start ||
           memmem(start, size, messages, strlen(messages)) == start;
}

static bool marks_find(struct csv_table *table, struct marks *marks)
{
    struct csv_reader *reader = &table->reader;
    const char separator = table->reading->options->csv.separator;
    uint64_t line = 1;
    uint8_t previous = 0;
    bool is_start = true;
    ssize_t got;
    byte_source_open_file(&reader->source, table->reading->file);
    while ((got = byte_source_read(&reader->source, reader->input, sizeof(reader->input))) > 0) {
        marks->own_files += is_start && is_own(reader->input, (size_t)got);
        is_start = false;
        for (ssize_t i = 0; i < got; previous = reader->input[i++]) {
            const uint8_t byte = reader->input[i];
            if (previous == '\\' && !marks->escape_file &&
                (byte == (uint8_t)separator || strchr(ESCAPED, byte))) {
                marks->escape_file = table->reading->file;
                marks->escape_line = line;
            }
            marks->has_quote |= byte == '"';
            line += byte == '\r' || (byte == '\n' && previous != '\r');
        }
    }
    return csv_table_close(table);
}

static bool shows_quoting(const struct csv_table *table)
{
    const struct csv_row *row = &table->reader.row;
    bool is_shown = table->header.line > 0 && table->header.written.is_quoted[0];
    for (size_t field = 0; field < table->layout->count; field++) {
        const size_t column = table->header.columns[field];
        if (column > 0 && column <= row->count && row->is_quoted[column - 1]) {
            const struct slice value = row->fields[column - 1];
            is_shown |= table->layout->fields[field].kind == CSV_TEXT
                            ? memchr(value.data, '"', value.size) != NULL
                            : memchr(value.data, '\n', value.size) == NULL;
        }
    }
    return is_shown;
}

/* Only the standard's trial goes on after a malformed row: quotes_may_be_text counts its rows. */
static struct trial trial_run(struct csv_table *table, enum csv_dialect dialect)
{
    const struct input *input = table->reading->input;
    const bool reads_all = dialect == CSV_STANDARD;
    struct trial trial = {.is_well_formed = true};
    for (size_t i = 0; (trial.is_well_formed || reads_all) && i < input->count; i++) {
        table->reading->file = &input->files[i];
        const bool is_open = csv_table_open(table, dialect);
        trial.lacks_columns |= !is_open;
        trial.is_well_formed &= is_open;
        while (is_open && (trial.is_well_formed || reads_all) && csv_table_next(table)) {
            trial.is_well_formed &= !table->reader.row.problem;
            trial.shows_quoting |= shows_quoting(table);
            trial.text_hash =
                XXH3_64bits_withSeed(table->reader.text, table->reader.used, trial.text_hash);
            trial.rows++;
        }
        trial.is_well_formed &= csv_table_close(table);
    }
    table->reading->file = NULL;
    return trial;
}

/* False: no dialect fits, or two disagree. One without quotes never decides alone, because a broken
 * quote rules out all the others. */
static bool only_reading_find(struct csv_table *table, enum csv_dialect *out_dialect)
{
    struct trial first = {0};
    bool lacks_columns = true;
    for (enum csv_dialect dialect = 0; dialect <= CSV_PLAIN; dialect++) {
        const struct trial trial = trial_run(table, dialect);
        lacks_columns &= trial.lacks_columns;
        if (trial.is_well_formed && !first.is_well_formed) {
            first = trial;
            *out_dialect = dialect;
        } else if (trial.is_well_formed && trial.text_hash != first.text_hash) {
            return false;
        }
    }
    if (lacks_columns) {
        return true; /* the reading fails, and names the options for that */
    }
    return first.is_well_formed && *out_dialect != CSV_POSTGRES_TEXT && *out_dialect != CSV_PLAIN;
}

/* If the writer knows no quoting, a text that starts with a quote would swallow other people's rows
 * up to the next one. Such writers mostly separate with tabs or bars. */
static bool quotes_may_be_text(struct csv_table *table)
{
    const struct trial plain = trial_run(table, CSV_PLAIN);
    if (!plain.is_well_formed) {
        return false;
    }
    const struct trial quoted = trial_run(table, CSV_STANDARD);
    const bool is_usual = strchr(",;", table->reader.syntax.separator) != NULL;
    return !(quoted.is_well_formed && quoted.shows_quoting) &&
           plain.text_hash != quoted.text_hash && (plain.rows != quoted.rows || !is_usual);
}

bool csv_dialect_detect(struct csv_table *table)
{
    struct chat_reading *reading = table->reading;
    struct marks marks = {0};
    for (size_t i = 0; i < reading->input->count; i++) {
        reading->file = &reading->input->files[i];
        if (!marks_find(table, &marks)) {
            return false;
        }
    }
    reading->file = NULL;
    if (marks.own_files == reading->input->count) {
        table->dialect = CSV_COLUMBA;
        return true;
    }
    if (marks.escape_file && !only_reading_find(table, &table->dialect)) {
        reading->file = marks.escape_file;
        return chat_reading_fail(
            reading,
            "cannot tell what the backslashes mean, first in line %" PRIu64
            ": pass --dialect standard (they are text), cqlsh, cqlsh-old, dsbulk, "
            "postgres-text or mysql",
            marks.escape_line);
    }
    if (!marks.escape_file && marks.has_quote && quotes_may_be_text(table)) {
        chat_reading_fail(reading,
                          "cannot tell what the quotes mean: pass --dialect standard "
                          "(they enclose fields), or postgres-text or plain (they are text)");
    }
    return !reading->log->has_failed;
}
