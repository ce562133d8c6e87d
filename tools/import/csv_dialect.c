/*
 * Detects how a CSV file escapes text. The dialects differ in backslashes, so the rows up to a
 * sample of those are read in every dialect. The dialects with the fewest contradictions remain.
 * If they disagree about any text, the writer must show in the times or the file name; otherwise
 * the file is ambiguous and is rejected.
 */
#include <fnmatch.h>
#include <stdio.h>
#include <xxhash.h>

#include "tools/import/csv_table.h"
#include "tools/import/input.h"

#define SAMPLE_BACKSLASHES 20000u
#define SAMPLE_TRAILING_LINES 10000u

/* The sample is the input up to this line of this file. */
struct sample {
    size_t file;
    uint64_t line;
    uint64_t backslashes;
};

struct trial {
    uint64_t contradictions; /* UINT64_MAX: impossible */
    uint64_t text_hash;
    bool shows_writer;
};

static bool sample_extend(struct sample *sample, struct csv_table *table, size_t file)
{
    struct csv_reader *reader = &table->reader;
    uint64_t line = 1;
    uint8_t previous = 0;
    ssize_t got;
    table->reading->file = &table->reading->input->files[file];
    bool is_open = byte_source_open_file(&reader->source, table->reading->file);
    while (is_open && sample->backslashes < SAMPLE_BACKSLASHES &&
           (got = byte_source_read(&reader->source, reader->input, sizeof(reader->input))) > 0) {
        for (ssize_t i = 0; i < got; previous = reader->input[i++]) {
            line += reader->input[i] == '\r' || (reader->input[i] == '\n' && previous != '\r');
            if (reader->input[i] == '\\') {
                *sample = (struct sample){file, line, sample->backslashes + 1};
            }
        }
    }
    return csv_table_close(table);
}

static bool time_matches(const struct csv_table *table, const char *pattern)
{
    struct slice field = csv_table_field(table, FIELD_TIME);
    char time[64];
    snprintf(time, sizeof(time), "%.*s", (int)field.size, (const char *)field.data);
    return fnmatch(pattern, time, FNM_EXTMATCH) == 0;
}

static bool shows_writer(const struct csv_table *table)
{
    const struct csv_syntax *syntax = &table->reader.syntax;
    switch (syntax->dialect) {
    case CSV_STANDARD: /* PostgreSQL, whose text format has tabs */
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
        trial->shows_writer = trial->shows_writer || row->has_null_mark ||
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
    for (enum csv_dialect dialect = best; dialect < CSV_DIALECT_COUNT; dialect++) {
        if (trials[dialect].contradictions < trials[best].contradictions ||
            (trials[dialect].contradictions == trials[best].contradictions &&
             trials[dialect].shows_writer && !trials[best].shows_writer)) {
            best = dialect;
        }
    }
    for (enum csv_dialect rival = best; !trials[best].shows_writer && rival < CSV_DIALECT_COUNT;
         rival++) {
        if (trials[rival].contradictions == trials[best].contradictions &&
            trials[best].contradictions != UINT64_MAX &&
            trials[rival].text_hash != trials[best].text_hash) {
            return chat_reading_fail(
                reading, "cannot tell what the backslashes mean: pass --dialect standard "
                         "(they are text), cqlsh, dsbulk or postgres-text");
        }
    }
    *out_dialect = best;
    return true;
}

bool csv_dialect_detect(struct csv_table *table, enum csv_dialect *out_dialect)
{
    struct chat_reading *reading = table->reading;
    struct sample sample = {0};
    struct trial trials[CSV_DIALECT_COUNT] = {0};
    for (size_t i = 0; i < reading->input->count && sample.backslashes < SAMPLE_BACKSLASHES; i++) {
        if (!sample_extend(&sample, table, i)) {
            return false;
        }
    }
    /* Rows after the last backslash can still rule a dialect out. */
    sample.line += SAMPLE_TRAILING_LINES;
    for (enum csv_dialect dialect = 0; sample.backslashes > 0 && dialect < CSV_DIALECT_COUNT;
         dialect++) {
        trials[dialect] = trial_run(table, dialect, &sample);
    }
    reading->file = NULL;
    return !reading->log->has_failed && dialect_choose(reading, trials, out_dialect);
}
