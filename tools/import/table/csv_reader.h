/*
 * Splits a CSV file into rows and fields. Databases disagree about backslashes, and CSV libraries
 * do not know cqlsh's two layers of escapes.
 *
 *   dialect        say "hi", ok         line feed      backslash
 *   standard       "say ""hi"", ok"     in quotes      \                RFC 4180
 *   dsbulk         "say \"hi\", ok"     in quotes      \\ in quotes
 *   cqlsh          "say \"hi\", ok"     \\n            \\\\             under Python 3.10 or later
 *   cqlsh-old      "say \"hi\", ok"     \n             \\               under an older Python
 *   postgres-text  say "hi", ok         \n             \\               \N is null
 *   mysql          "say \"hi\", ok"     \ before it    \\               \N is null; tabs: no quotes
 *   plain          say "hi", ok         impossible     \                as SQLite's shell writes
 *   columba        as the standard, with the guards and escapes of cli/csv_text.h
 */
#ifndef COLUMBA_CLIENT_TOOLS_CSV_READER_H
#define COLUMBA_CLIENT_TOOLS_CSV_READER_H

#include "base/slice.h"
#include "tools/import/byte_source.h"

#define CSV_FIELDS_MAX 256u
/* The largest body with every byte escaped fits several times. */
#define CSV_ROW_MAX_BYTES (2u << 20)
#define CSV_SEPARATORS ",;\t|"

enum csv_dialect {
    CSV_STANDARD,
    CSV_DSBULK,
    CSV_CQLSH,
    CSV_CQLSH_OLD,
    CSV_POSTGRES_TEXT,
    CSV_MYSQL,
    CSV_PLAIN,
    CSV_COLUMBA,
    CSV_DIALECT_COUNT
};

struct csv_syntax {
    enum csv_dialect dialect;
    char separator;
    bool is_padded[CSV_FIELDS_MAX]; /* spaces outside quotes are no part of this column */
};

struct csv_row {
    struct slice fields[CSV_FIELDS_MAX];
    bool is_quoted[CSV_FIELDS_MAX];
    size_t count;
    uint64_t line;       /* where it starts */
    const char *problem; /* NULL, or why the fields cannot be trusted */
};

struct csv_reader {
    struct byte_source source; /* its `problem` is set if reading failed */
    struct csv_syntax syntax;
    struct csv_row row;
    uint64_t line;
    size_t begin;
    size_t end;
    size_t used;
    uint8_t input[64u << 10];
    uint8_t text[CSV_ROW_MAX_BYTES];
};

/* If this fails, so does csv_reader_next. */
void csv_reader_open(struct csv_reader *reader, const struct input_file *file,
                     struct csv_syntax syntax);
void csv_reader_close(struct csv_reader *reader);
/* Reads the next row that is not blank into `row`. False: the end, or failure. */
bool csv_reader_next(struct csv_reader *reader);

/* CSV_DIALECT_COUNT if there is none. */
enum csv_dialect csv_dialect_of_name(const char *name);
/* Without spaces, tabs and no-break spaces around it. */
struct slice csv_trim(struct slice field);

#endif
