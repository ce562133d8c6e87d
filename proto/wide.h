/*
 * Columns of an application's rows, as requests and pages carry them:
 *
 *   [kind u8][flags u8][stamp u64]([expiry u64])[name sized][value sized]
 *   flags: 1 has an expiry, 2 is removed; any other bit is refused
 *
 * one after the other in ascending order (wide_column_compare), each once. A column is its kind and
 * its name: what one writer writes as `score` by LAST and another by GREATEST are two columns.
 */
#ifndef COLUMBA_PROTO_WIDE_H
#define COLUMBA_PROTO_WIDE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/cursor.h"

/* How versions of a column merge. On the wire. */
enum wide_kind {
    WIDE_LAST = 1, /* the newest stays */
    WIDE_FIRST,    /* the oldest */
    WIDE_GREATEST, /* the greatest value, by its bytes */
    WIDE_ELEMENT,  /* of a set: the value is an element, and in the set or not */
};

struct wide_column {
    uint8_t kind;        /* enum wide_kind */
    bool is_removed;     /* LAST and ELEMENT, in a write */
    uint64_t stamp;      /* hybrid time; in a page */
    uint64_t expires_ms; /* in a page Unix time, in a write so long after its stamp; 0: never */
    struct slice name;
    struct slice value;
};

/* What else a write does. On the wire. */
enum wide_removal {
    WIDE_REMOVES_NOTHING = 0,
    WIDE_REMOVES_ROW,      /* all earlier columns; with columns, those by LAST and ELEMENT */
    WIDE_REMOVES_FOR_GOOD, /* the row, and whatever is written to it later */
};

/* What a condition asks of the row as a whole. On the wire. */
enum wide_presence { WIDE_IS_EITHER = 0, WIDE_IS_PRESENT, WIDE_IS_ABSENT };

int wide_column_compare(const struct wide_column *a, const struct wide_column *b);
size_t wide_column_size(const struct wide_column *column);
void wide_column_write(struct writer *writer, const struct wide_column *column);
/* A view into the bytes. False at the end and on damage (reader->failed): anything that no column
 * can be. Their order is the caller's to look at. */
bool wide_column_next(struct reader *reader, struct wide_column *out_column);

#endif
