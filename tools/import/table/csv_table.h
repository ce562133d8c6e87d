/*
 * A CSV or JSON Lines file as a messages table: finds the separator and the header, and which
 * column holds what.
 */
#ifndef COLUMBA_CLIENT_TOOLS_CSV_TABLE_H
#define COLUMBA_CLIENT_TOOLS_CSV_TABLE_H

#include "tools/import/chat_reading.h"
#include "tools/import/table/csv_reader.h"
#include "tools/import/table/json_rows.h"

/* In the order of the usual table. */
enum csv_field {
    FIELD_CONVERSATION,
    FIELD_ID,
    FIELD_SENDER,
    FIELD_RECIPIENT,
    FIELD_TYPE,
    FIELD_CONTENT,
    FIELD_MEDIA_URL,
    FIELD_IS_ENCRYPTED,
    FIELD_STATUS,
    FIELD_TIME,
    FIELD_REPLY_TO,
    FIELD_IS_DELETED,
    FIELD_DELETED_AT,
    FIELD_TIME_OF_DAY,
    FIELD_COUNT
};

#define CSV_NAMES_BYTES 200

struct csv_table {
    struct chat_reading *reading;
    size_t columns[FIELD_COUNT]; /* from 1; 0: the file has none */
    size_t width;
    uint64_t header_line;          /* 0: it has no header */
    size_t title_rows;             /* above the header */
    const char *assumed_header;    /* if the columns were recognised by their values */
    char unused[CSV_NAMES_BYTES];  /* names of the other columns */
    char names[CSV_NAMES_BYTES];   /* of all columns, or the first row if none is a header */
    char problem[CSV_NAMES_BYTES]; /* of the current row */
    bool is_conversation_given;    /* by --column */
    bool is_conversation_vague;    /* "channel" can also be the medium, such as SMS */
    struct json_rows json;
    struct csv_reader reader;
    /* For a table of anything but messages: whether the row is its header. If so, it sets `width`.
     */
    bool (*header_take)(struct csv_table *table, const struct csv_row *row);
};

/* Opens reading->file. False: its columns were not found. Call csv_table_close either way. */
bool csv_table_open(struct csv_table *table, enum csv_dialect dialect);
bool csv_table_open_json(struct csv_table *table);
/* False: the reading has failed (reported). */
bool csv_table_close(struct csv_table *table);
/* For a closed table whose columns were not found: fails the reading, with the options to pass. */
void csv_table_report_columns(struct csv_table *table, enum csv_dialect dialect);
/* Reads the next data row into reader.row. One of the wrong width gets a `problem`. */
bool csv_table_next(struct csv_table *table);
/* Of the current row; empty if there is no such column. Only the content keeps its spaces, and
 * the words for null unless they lack the quotes that the row's other texts have. */
struct slice csv_table_field(const struct csv_table *table, enum csv_field field);

/* Whether `text` is one of the space-separated `names`, ignoring case and punctuation. */
bool csv_name_is(struct slice text, const char *names);
/* Whether this value of a field says that its message was deleted. */
bool csv_field_marks_deleted(enum csv_field field, struct slice value);
/* The FIELD of a "FIELD=COLUMN" option; FIELD_COUNT if that is malformed. */
enum csv_field csv_mapping_field(const char *mapping);

/* csv_dialect.c: the dialect of all files of the input. False: it has no single one (reported). */
bool csv_dialect_detect(struct csv_table *table, enum csv_dialect *out_dialect);

#endif
