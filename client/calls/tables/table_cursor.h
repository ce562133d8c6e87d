/*
 * The state of a walk over tables between two calls. It travels in the caller's cursor, so any
 * client of the keyspace can take the next step.
 */
#ifndef COLUMBA_CLIENT_CALLS_TABLE_CURSOR_H
#define COLUMBA_CLIENT_CALLS_TABLE_CURSOR_H

#include "client/runtime/library.h"

enum table_call {
    TABLE_CALL_TABLES = 1,
    TABLE_CALL_PARTITIONS,
    TABLE_CALL_STATS,
    TABLE_CALL_TRUNCATE,
    TABLE_CALL_DROP,
};

struct table_cursor {
    /* The text has only a checksum of these two, so it fits no other call and no other table. */
    enum table_call call;
    struct slice table;

    struct slice position; /* these two: as in the node's response */
    struct slice after;
    struct slice listed; /* [name sized]*: tables that earlier pages had */
    uint64_t stamp;      /* of a truncation */
    bool has_later_rows; /* that it has left */
    struct id counted;   /* the last partition in the totals, which may continue */
    struct columba_table_summary totals;
};

/* `cursor` has its call and table. NULL is the start. False: the future has failed. */
bool table_cursor_decode(struct columba_future *future, const char *text,
                         struct table_cursor *cursor);
/* In the future's arena. NULL: the future has failed. */
const char *table_cursor_encode(struct columba_future *future, const struct table_cursor *cursor);

#endif
