/*
 * The one reader of tables: of messages, of inboxes and of rows. A layout names the fields that the
 * caller wants. The reader finds the dialect, the separator and the header, surveys ids and dates,
 * and then hands over each row. What has two readings is an error, never a guess.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CSV_TABLE_H
#define COLUMBA_CLIENT_TOOLS_CSV_TABLE_H

#include "tools/dates/timestamp.h"
#include "tools/import/table/json_rows.h"

/* Two such lists and the advice fit into one remark. */
constexpr size_t CSV_NAMES_BYTES = 280;

enum csv_kind : uint8_t { CSV_WORD, CSV_ID, CSV_TEXT };

struct csv_field {
    const char *name;
    const char *synonyms; /* separated by spaces */
    enum csv_kind kind;
    bool is_required;
    bool has_option;                    /* --conversation can replace it */
    const struct csv_field *substitute; /* that does as well */
};

struct csv_table;

struct csv_layout {
    const struct csv_field *fields;
    size_t count;
    size_t names_min;   /* a header has this many of the fields */
    size_t time;        /* the field with the time; `count`: none */
    size_t clock;       /* with the time of day, where a file has that apart; `count`: none */
    const char *advice; /* for a missing column; NULL: pass --column */
    bool is_strict;     /* a rejected value fails the reading, and not only its row */
    bool uses_all_columns;
    /* These may be NULL. The names of a row's columns, if its values show them; else NULL. */
    const char *(*header_assume)(const struct csv_row *row);
    /* Maps the columns that depend on each other. */
    void (*header_premap)(struct csv_table *table);
};

/* What the current file's first rows show. */
struct csv_header {
    struct csv_row names;               /* without spaces around them */
    struct csv_row written;             /* as the file has them, which --header can override */
    size_t columns[CSV_FIELDS_MAX + 1]; /* of each field, from 1; 0: the file has none */
    uint64_t line;                      /* 0: the file has no header */
    size_t title_rows;                  /* above it */
    const char *assumed;                /* by header_assume */
    char list[CSV_NAMES_BYTES];         /* of the names, or of the likeliest row */
    char missing[CSV_NAMES_BYTES];      /* the required fields that the list lacks */
};

/* Starts as zero, except for its first three members. */
struct csv_table {
    struct chat_reading *reading;
    const struct csv_layout *layout;
    bool is_json;
    enum csv_dialect dialect;
    enum date_order date_order;
    struct date_evidence dates;
    bool needs_date_order;
    uint64_t surveyed_rows;
    bool has_names[CSV_FIELDS_MAX]; /* among this field's ids, so "2.0" is a name and no float */
    bool is_taking;                 /* the last pass, which reports */
    char unused[CSV_NAMES_BYTES];   /* the columns that were last reported as not imported */
    char text[2 * DATE_TEXT_MAX_BYTES]; /* a time or a problem of the current row */
    struct csv_header header;
    char header_text[CSV_FIELDS_MAX][COLUMBA_NAME_MAX_BYTES];
    struct json_rows json;
    struct csv_reader reader; /* reader.row is the current row */
};

/* False ends the reading, and must have been reported. The row may have a `problem`. */
typedef bool csv_visitor(struct csv_table *table);

/* Visits each row of all files of reading->input. False: failed (reported). */
bool csv_table_read(struct csv_table *table, csv_visitor *visit);
/* The same for a reading that has only its log and options: it opens options->path. */
bool csv_table_read_path(struct csv_table *table, csv_visitor *visit);

/* Of the current row; empty for null or a missing column. Only CSV_TEXT keeps its spaces, and the
 * words for null unless they lack the quotes that the row's other texts have. */
struct slice csv_table_field(const struct csv_table *table, size_t field);
/* These two return false after csv_table_reject. An id loses the ".0" of a float unless
 * `keeps_floats`. The time must not be empty. Its span is the minute or day that it leaves open. */
bool csv_table_id(struct csv_table *table, size_t field, bool keeps_floats, struct slice *out_id);
bool csv_table_time(struct csv_table *table, int64_t *out_ms, int64_t *out_span_ms);
/* Reports a value of the current row, in a column that is counted from 1. Returns false. */
bool csv_table_reject(struct csv_table *table, size_t column, struct slice value,
                      const char *problem);

/* Opens reading->file. False: its columns were not found. Call csv_table_close either way. */
bool csv_table_open(struct csv_table *table, enum csv_dialect dialect);
/* Reads the next data row. One of the wrong width gets a `problem`. */
bool csv_table_next(struct csv_table *table);
/* False: the reading has failed (reported). */
bool csv_table_close(struct csv_table *table);

/* csv_dialect.c: sets the dialect of all files. False: they have no single one (reported). */
bool csv_dialect_detect(struct csv_table *table);

#endif
