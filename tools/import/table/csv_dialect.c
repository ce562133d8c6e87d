/*
 * Detects how a CSV file escapes text. The dialects differ in backslashes, so the rows up to a
 * sample of those are read in every dialect. The dialects with the fewest contradictions remain.
 * If they disagree about any text, the writer must show in the times or the file name; otherwise
 * the file is ambiguous and is rejected. So is a file in which quotes could as well be text.
 */
#include <fnmatch.h>
#include <stdio.h>
#include <xxhash.h>

#include "tools/import/table/csv_table.h"
#include "tools/import/input.h"

#define SAMPLE_MARKS 20000u
#define SAMPLE_TRAILING_LINES 10000u

/* The sample is the input up to this line of this file. */
struct sample {
    size_t file;
    uint64_t line;
    uint64_t marks;
};

struct trial {
    uint64_t contradictions; /* UINT64_MAX: impossible */
    uint64_t text_hash;
    uint64_t rows;
    bool has_escaped_line_feed;
    bool shows_writer;
    bool shows_quoting; /* in a way that nobody types */
};

static bool sample_extend(struct sample *sample, struct csv_table *table, size_t file, uint8_t mark)
{
    struct csv_reader *reader = &table->reader;
    uint64_t line = 1;
    uint8_t previous = 0;
    ssize_t got;
    table->reading->file = &table->reading->input->files[file];
    bool is_open = byte_source_open_file(&reader->source, table->reading->file);
    while (is_open && sample->marks < SAMPLE_MARKS &&
           (got = byte_source_read(&reader->source, reader->input, sizeof(reader->input))) > 0) {
        for (ssize_t i = 0; i < got; previous = reader->input[i++]) {
            line += reader->input[i] == '\r' || (reader->input[i] == '\n' && previous != '\r');
            if (reader->input[i] == mark) {
                *sample = (struct sample){file, line, sample->marks + 1};
            }
        }
    }
    return csv_table_close(table);
}

static bool field_matches(struct slice field, const char *pattern)
{
    char time[64];
    snprintf(time, sizeof(time), "%.*s", (int)field.size, (const char *)field.data);
    return fnmatch(pattern, time, FNM_EXTMATCH) == 0;
}

/* In a table that is not one of messages, any column may be a time. */
static bool time_matches(const struct csv_table *table, const char *pattern)
{
    for (size_t i = 0; table->header_take && i < table->reader.row.count; i++) {
        if (field_matches(table->reader.row.fields[i], pattern)) {
            return true;
        }
    }
    return field_matches(csv_table_field(table, FIELD_TIME), pattern);
}

static bool is_quoted(const struct csv_table *table, enum csv_field field)
{
    const size_t column = table->columns[field];
    return column > 0 && column <= table->reader.row.count &&
           table->reader.row.is_quoted[column - 1];
}

static bool shows_quoting(const struct csv_table *table)
{
    const struct slice content = csv_table_field(table, FIELD_CONTENT);
    return !table->reader.row.problem &&
           (is_quoted(table, FIELD_SENDER) || is_quoted(table, FIELD_TIME) ||
            (is_quoted(table, FIELD_CONTENT) && memchr(content.data, '"', content.size)));
}

/* Other writers have \N too, but MySQL writes neither a header nor zones. */
static bool shows_mark(const struct csv_table *table)
{
    const struct csv_row *row = &table->reader.row;
    if (table->reader.syntax.dialect != CSV_MYSQL) {
        return row->has_null_mark;
    }
    return (row->has_escaped_line_feed || row->has_null_mark) && table->header_line == 0 &&
           time_matches(table, "?(* ??:??:[0-9]?)*([.0-9])");
}

static bool shows_writer(const struct csv_table *table)
{
    const struct csv_syntax *syntax = &table->reader.syntax;
    switch (syntax->dialect) {
    case CSV_STANDARD: /* PostgreSQL, whose text format has tabs */
        if (is_quoted(table, FIELD_TIME) && time_matches(table, "* ??:??:??*([.0-9])")) {
            return false; /* MySQL's are like this */
        }
        return syntax->separator != '\t' &&
               time_matches(table, "* ??:??:??*([.0-9])?([+-][0-9][0-9]?(:[0-5][0-9]))");
    case CSV_DSBULK:
        return input_file_matches(table->reading->file, "output-+([0-9]).csv");
    case CSV_CQLSH:
    case CSV_CQLSH_OLD:
        return time_matches(table, "* ??:??:??.+([0-9])[+-][0-9][0-9][0-9][0-9]");
    default:
        return false;
    }
}

static void trial_read(struct trial *trial, struct csv_table *table, uint64_t last_line)
{
    enum { WRITER_ROWS = 100 };
    const struct csv_row *row = &table->reader.row;
    while (csv_table_next(table) && row->line <= last_line) {
        trial->contradictions += row->problem || row->is_unusual;
        trial->text_hash =
            XXH3_64bits_withSeed(table->reader.text, table->reader.used, trial->text_hash);
        trial->rows++;
        trial->has_escaped_line_feed |= row->has_escaped_line_feed;
        trial->shows_quoting |= shows_quoting(table);
        trial->shows_writer = trial->shows_writer || shows_mark(table) ||
                              (row->line < WRITER_ROWS && shows_writer(table));
    }
}

static struct trial trial_run(struct csv_table *table, enum csv_dialect dialect,
                              const struct sample *sample)
{
    struct trial trial = {0};
    bool is_possible = true;
    for (size_t file = 0; is_possible && file <= sample->file; file++) {
        table->reading->file = &table->reading->input->files[file];
        is_possible =
            csv_table_open(table, dialect) && (dialect != CSV_POSTGRES_TEXT || table->width == 0 ||
                                               table->reader.syntax.separator == '\t');
        if (is_possible) {
            trial_read(&trial, table, file < sample->file ? UINT64_MAX : sample->line);
        }
        is_possible &= csv_table_close(table);
    }
    /* Without this, a "\n" in a code snippet would make any file ambiguous. */
    if (!is_possible || (dialect == CSV_CQLSH_OLD && !trial.shows_writer)) {
        trial.contradictions = UINT64_MAX;
    }
    return trial;
}

static bool dialect_choose(struct chat_reading *reading, const struct trial *trials,
                           enum csv_dialect *out_dialect)
{
    enum csv_dialect best = CSV_STANDARD;
    for (enum csv_dialect dialect = best; dialect <= CSV_MYSQL; dialect++) {
        if (trials[dialect].contradictions < trials[best].contradictions ||
            (trials[dialect].contradictions == trials[best].contradictions &&
             trials[dialect].shows_writer && !trials[best].shows_writer)) {
            best = dialect;
        }
    }
    for (enum csv_dialect rival = best; !trials[best].shows_writer && rival <= CSV_MYSQL; rival++) {
        if (trials[rival].contradictions == trials[best].contradictions &&
            trials[best].contradictions != UINT64_MAX &&
            (rival != CSV_MYSQL || trials[rival].has_escaped_line_feed) &&
            trials[rival].text_hash != trials[best].text_hash) {
            return chat_reading_fail(
                reading, "cannot tell what the backslashes mean: pass --dialect standard "
                         "(they are text), cqlsh, dsbulk, postgres-text or mysql");
        }
    }
    *out_dialect = best;
    return true;
}

static struct sample sample_take(struct csv_table *table, uint8_t mark)
{
    const struct chat_reading *reading = table->reading;
    struct sample sample = {0};
    for (size_t i = 0; i < reading->input->count && sample.marks < SAMPLE_MARKS; i++) {
        if (!sample_extend(&sample, table, i, mark)) {
            return (struct sample){0};
        }
    }
    /* Rows after the last mark can still rule a dialect out. */
    sample.line += SAMPLE_TRAILING_LINES;
    return sample;
}

/* If the writer knows no quoting, a text that starts with a quote would swallow other people's rows
 * up to the next one. Such writers mostly separate with tabs or bars. */
static bool quotes_may_be_text(struct csv_table *table)
{
    const struct sample sample = sample_take(table, '"');
    if (sample.marks == 0) {
        return false;
    }
    const struct trial quoted = trial_run(table, CSV_STANDARD, &sample);
    const bool is_usual = strchr(",;", table->reader.syntax.separator) != NULL;
    if (quoted.shows_quoting && quoted.contradictions == 0) {
        return false;
    }
    const struct trial plain = trial_run(table, CSV_PLAIN, &sample);
    return plain.contradictions == 0 && plain.text_hash != quoted.text_hash &&
           (plain.rows != quoted.rows || !is_usual);
}

bool csv_dialect_detect(struct csv_table *table, enum csv_dialect *out_dialect)
{
    struct chat_reading *reading = table->reading;
    const struct sample sample = sample_take(table, '\\');
    struct trial trials[CSV_DIALECT_COUNT] = {0};
    for (enum csv_dialect dialect = 0; sample.marks > 0 && dialect <= CSV_MYSQL; dialect++) {
        trials[dialect] = trial_run(table, dialect, &sample);
    }
    reading->file = NULL;
    if (reading->log->has_failed || !dialect_choose(reading, trials, out_dialect)) {
        return false;
    }
    const bool is_ambiguous = *out_dialect == CSV_STANDARD && quotes_may_be_text(table);
    reading->file = NULL;
    if (is_ambiguous) {
        chat_reading_fail(reading,
                          "cannot tell what the quotes mean: pass --dialect standard "
                          "(they enclose fields), or postgres-text or plain (they are text)");
    }
    return !reading->log->has_failed;
}
