/*
 * libcolumba_row: rows and columns of the application's own.
 *
 * columba.h brings this part of it along.
 */
#ifndef COLUMBA_H
#include "columba.h" /* and, at its end, this one */
#elif !defined(COLUMBA_ROW_H)
#define COLUMBA_ROW_H

#ifdef __cplusplus
extern "C" {
#endif

/* --- row: rows and columns of the application's own ------------------------------------------- */

/* The store under the chat, as it is: tables of rows, which lie in partitions. All rows of one
 * partition are on the same replicas, in the order of their keys' bytes, and are read together; a
 * row has the columns that were put into it, and no others. Nothing is declared beforehand.
 *
 *     const struct columba_row_column columns[] = {
 *         {.name = "city", .value = "Lima", .value_bytes = 4},
 *         {.name = "tags", .value = "vip", .value_bytes = 3, .rule = COLUMBA_RULE_SET},
 *     };
 *     struct columba_future *put = columba_row_put(
 *         client, &(struct columba_row_write){.table = "profiles", .partition = "alice",
 *                                             .partition_bytes = 5, .row = "home", .row_bytes = 4,
 *                                             .columns = columns, .column_count = 2}, NULL);
 *
 * Whatever reaches the replicas, in whichever order, merges, column by column, by the column's
 * rule. What has to be decided between several writers is put on a condition (columba_row_put_if).
 * Values are stored as they are given: the client's key does not seal them.
 *
 * Keys are bytes; numbers that are to be sorted are written with the highest byte first. */

/* Names of tables are such as conversations have. */
#define COLUMBA_ROW_PARTITION_MAX_BYTES 4096
#define COLUMBA_ROW_KEY_MAX_BYTES 200
#define COLUMBA_ROW_COLUMN_NAME_MAX_BYTES 64
#define COLUMBA_ROW_VALUE_MAX_BYTES 65536
/* An element of a set. */
#define COLUMBA_ROW_ELEMENT_MAX_BYTES 128
/* All columns of a row, each with 16 bytes beside its name and value: more is refused (TOO_LARGE).
 * Where a row has more than four replicas, 716 KiB divided by one more than their number. */
#define COLUMBA_ROW_MAX_BYTES 131072
/* Columns that one read may name. */
#define COLUMBA_ROW_NAMES_MAX 64

/* Which version of a column stays. It is part of the column: `score` by one rule and `score` by
 * another are two columns. */
enum columba_rule {
    COLUMBA_RULE_LAST = 0, /* the one with the highest stamp; of one stamp a removal, else the
                              greater value */
    COLUMBA_RULE_FIRST,    /* the one with the lowest stamp: what was put first stays */
    COLUMBA_RULE_GREATEST, /* the greatest value, by its bytes, whenever it was put */
    COLUMBA_RULE_SET       /* the value is an element of the set: others stay beside it */
};

struct columba_row_column {
    const char *name;  /* text, as of a conversation */
    const void *value; /* of a set: one element. What comes back has a NUL behind it */
    size_t value_bytes;
    enum columba_rule rule;
    uint32_t lifetime_s; /* to put: it is gone after so many seconds; 0: it stays. LAST and SET */
    /* What comes back: when it was put (by GREATEST 0), and the Unix milliseconds from which on it
     * is gone (0: it stays). */
    uint64_t stamp;
    uint64_t expires_at_ms;
};

struct columba_row_write {
    size_t size; /* 0, or sizeof */
    const char *table;
    const void *partition; /* 1 byte at least, as the row's key */
    size_t partition_bytes;
    const void *row;
    size_t row_bytes;
    const struct columba_row_column *columns;
    size_t column_count;
    /* columba_row_put: the row is what is put now; what it had by LAST and SET is gone. */
    bool replaces;
    /* columba_row_delete: the whole row, permanently. Later puts fail with NOT_FOUND. */
    bool for_good;
    /* What LAST and FIRST decide by: Unix milliseconds in the upper 48 bits, a counter in the lower
     * ones. 0: now, by the nodes' clock, and above all that this client has put or read. Not more
     * than 10 seconds ahead (CLOCK_AHEAD), nor 30 days back (INVALID). If a later one in the row
     * hides some of the write: TOO_LATE, or with 0 the library chooses a higher one. */
    uint64_t stamp;
    bool allows_empty; /* `columns` with a count of 0 is like NULL */
};

/* Puts columns into a row; those that it does not name stay. All of them are there for readers at
 * once. A call whose outcome is not known may be repeated with its stamp (columba_future_stamp):
 * then what was put meanwhile stays. NOT_FOUND: the row was deleted permanently. TOO_LARGE,
 * INVALID, UNAVAILABLE, TIMEOUT. */
COLUMBA_API struct columba_future *columba_row_put(struct columba_client *client,
                                                   const struct columba_row_write *write,
                                                   const struct columba_call *call);
/* Removes these columns from the row (by LAST; of sets the elements that are the values), or
 * with NULL for `columns` the whole row. What was put by FIRST or GREATEST goes only together with
 * the row. To remove what is not there is no error. */
COLUMBA_API struct columba_future *columba_row_delete(struct columba_client *client,
                                                      const struct columba_row_write *write,
                                                      const struct columba_call *call);

/* The rows of one batch, and the bytes of their keys and columns. */
#define COLUMBA_ROW_BATCH_MAX_ROWS 100
#define COLUMBA_ROW_BATCH_MAX_BYTES 262144

enum columba_row_action {
    COLUMBA_ROW_ACTION_PUT = 0,
    COLUMBA_ROW_ACTION_REPLACE,        /* a put with `replaces` */
    COLUMBA_ROW_ACTION_DELETE_COLUMNS, /* these three need at least one column */
    COLUMBA_ROW_ACTION_DELETE,         /* the row, as columba_row_delete without columns */
    COLUMBA_ROW_ACTION_DELETE_FOR_GOOD /* these two take no columns */
};

struct columba_row_change {
    enum columba_row_action action;
    const void *row;
    size_t row_bytes;
    const struct columba_row_column *columns;
    size_t column_count;
};

struct columba_row_changes {
    size_t size; /* 0, or sizeof */
    const char *table;
    const void *partition;
    size_t partition_bytes;
    const struct columba_row_change *changes; /* in any order, each row once */
    size_t change_count;
    uint64_t stamp; /* of all of them, as in columba_row_write */
};

/* Puts and deletes several rows of one partition atomically: each replica stores all changes or
 * none. It may be repeated with its stamp, like columba_row_put. It needs a service identity
 * (FORBIDDEN). TOO_LARGE, INVALID, UNAVAILABLE, TIMEOUT. */
COLUMBA_API struct columba_future *columba_row_batch(struct columba_client *client,
                                                     const struct columba_row_changes *batch,
                                                     const struct columba_call *call);

enum columba_row_presence {
    COLUMBA_ROW_EITHER = 0,
    COLUMBA_ROW_PRESENT, /* it has a column */
    COLUMBA_ROW_ABSENT   /* it has none */
};

/* All of it has to hold, and it may not be empty (INVALID). Of the columns count rule, name and
 * value. */
struct columba_row_condition {
    size_t size; /* 0, or sizeof */
    enum columba_row_presence presence;
    const struct columba_row_column *has; /* the row has these, with these values */
    size_t has_count;
    /* It has none of these, whatever their values; of a set, not these elements. */
    const struct columba_row_column *lacks;
    size_t lacks_count;
    bool allows_empty; /* `has` or `lacks` with a count of 0 is like NULL, and nothing need hold */
};

/* Compare-and-set on a row: as columba_row_put, if the row meets the condition. That it does not is
 * no error: columba_future_rows tells `was_changed`, and the columns that the write or the
 * condition names, as they are afterwards. These calls
 * and reads with `is_serial` are linearizable among each other, as long as a quorum of all replicas
 * answers; and every read at QUORUM sees what they have answered. A put without a condition takes
 * no part in that: it merges by its stamp. The write has no stamp (INVALID), and the call's
 * consistency is of no concern.
 *
 * The library's retries are applied once. After an error with `outcome_unknown` read the row with
 * `is_serial`: the write is in that result, or is never applied.
 * NOT_FOUND: the row was removed for good. TOO_LARGE, UNAVAILABLE, TIMEOUT, OVERLOADED. */
COLUMBA_API struct columba_future *columba_row_put_if(struct columba_client *client,
                                                      const struct columba_row_write *write,
                                                      const struct columba_row_condition *condition,
                                                      const struct columba_call *call);
/* The same for columba_row_delete. */
COLUMBA_API struct columba_future *columba_row_delete_if(
    struct columba_client *client, const struct columba_row_write *write,
    const struct columba_row_condition *condition, const struct columba_call *call);

struct columba_row_range;
/* Removes the rows of a range, as columba_row_delete does without columns: all that were
 * acknowledged before. What is put meanwhile may stay. Of the range its table, partition and
 * bounds; NULL for both bounds are all rows of the partition.
 * Usually all at once (docs/reference/limits.md). After an error the call may be repeated. */
COLUMBA_API struct columba_future *columba_row_delete_range(struct columba_client *client,
                                                            const struct columba_row_range *range,
                                                            const struct columba_call *call);
/* The stamp of one of these, also if it failed; 0: it had none yet, so nothing was sent. */
COLUMBA_API uint64_t columba_future_stamp(const struct columba_future *future);

struct columba_row_read {
    size_t size; /* 0, or sizeof */
    const char *table;
    const void *partition;
    size_t partition_bytes;
    const void *row;
    size_t row_bytes;
    const char *const *columns; /* the names that are wanted; NULL: all */
    size_t column_count;
    /* At SERIAL, whatever the call's consistency: a change on a condition that was cut off is
     * finished first. */
    bool is_serial;
};

struct columba_row_range {
    size_t size; /* 0, or sizeof */
    const char *table;
    const void *partition;
    size_t partition_bytes;
    const void *from; /* the first key; NULL: from the start */
    size_t from_bytes;
    const void *to; /* the first key behind the range; NULL: to the end */
    size_t to_bytes;
    /* `next` of the page before, whose range and direction were the same (INVALID: it lies outside
     * of this one). NULL: the first page. */
    const void *cursor;
    size_t cursor_bytes;
    bool backwards; /* the greatest key first */
    uint32_t limit; /* 0: COLUMBA_PAGE_MAX_ROWS, which is the most */
    const char *const *columns;
    size_t column_count;
    bool allows_empty; /* empty bounds and `columns` are like NULL, except the `to` of a removal */
};

struct columba_row {
    const void *row; /* its key, with a NUL behind it */
    size_t row_bytes;
    /* By rule, then by name; one for each element of a set. At least one. */
    const struct columba_row_column *columns;
    size_t column_count;
};

struct columba_row_page {
    const struct columba_row *rows;
    size_t row_count;
    /* There may be rows behind this page, even if it has fewer than the limit, or none: it ends
     * where it gets large, or where many rows in a row were deleted. */
    bool more;
    const void *next; /* the next page's cursor; NULL: there is no more */
    size_t next_bytes;
    bool was_changed; /* by this call on a condition; else the row is what it met */
};

/* One row: a page of one, or of none if it has none of the columns. */
COLUMBA_API struct columba_future *columba_row_get(struct columba_client *client,
                                                   const struct columba_row_read *read,
                                                   const struct columba_call *call);
/* Rows of a partition in the order of their keys, a page at a time. */
COLUMBA_API struct columba_future *columba_row_scan(struct columba_client *client,
                                                    const struct columba_row_range *range,
                                                    const struct columba_call *call);
/* Of one of these two, or of a call on a condition, that is done; NULL otherwise. */
COLUMBA_API const struct columba_row_page *columba_future_rows(const struct columba_future *future);

#ifdef __cplusplus
}
#endif

#endif
