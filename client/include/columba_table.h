/*
 * libcolumba_table: list, measure, truncate and drop the tables of rows (columba_row.h).
 *
 * These calls need a service or operator identity (FORBIDDEN). They reject the tables that Columba
 * itself uses (INVALID).
 *
 * All but columba_partition_name take one bounded step through the keyspace. Pass NULL as the first
 * cursor, and then each result's `next`, until that is NULL. After an error, repeat the step.
 * columba.h includes this header.
 */
#ifndef COLUMBA_H
#include "columba.h" /* which includes this header at its end */
#elif !defined(COLUMBA_TABLE_H)
#define COLUMBA_TABLE_H

#ifdef __cplusplus
extern "C" {
#endif

/* --- table: tables of rows -------------------------------------------------------------------- */

/* Partitions in a page. */
#define COLUMBA_PARTITIONS_MAX 128u

struct columba_table_page {
    const char *const *tables;
    size_t count;     /* may be 0 although more follow */
    const char *next; /* ASCII; NULL: this is the last page */
};

/* A page of the keyspace's tables, in no useful order: those with a row, and truncated ones. */
COLUMBA_API struct columba_future *columba_tables(struct columba_client *client, const char *cursor,
                                                  const struct columba_call *call);
/* Its result, for as long as the future lives; otherwise NULL. */
COLUMBA_API const struct columba_table_page *columba_future_tables(
    const struct columba_future *future);

struct columba_partition {
    const char *table; /* NULL: the partition is unnamed, and has no key either */
    const void *key;   /* with a NUL behind it */
    size_t key_bytes;
    struct columba_id id; /* the `owner` of its records */
};

struct columba_partition_page {
    const struct columba_partition *partitions;
    size_t count;     /* may be 0 although more follow */
    const char *next; /* ASCII; NULL: this is the last page */
};

/* A page of a table's partitions that have a row, in no useful order. With NULL for `table`, it
 * lists the unnamed partitions, which only older releases have written. A `limit` of 0 stands for
 * COLUMBA_PARTITIONS_MAX. */
COLUMBA_API struct columba_future *columba_partitions(struct columba_client *client,
                                                      const char *table, const char *cursor,
                                                      uint32_t limit,
                                                      const struct columba_call *call);
/* Its result, for as long as the future lives; otherwise NULL. */
COLUMBA_API const struct columba_partition_page *columba_future_partitions(
    const struct columba_future *future);

/* Names an unnamed partition, as a write to it would. NOT_FOUND: it has no row. */
COLUMBA_API struct columba_future *columba_partition_name(struct columba_client *client,
                                                          const char *table, const void *key,
                                                          size_t key_bytes,
                                                          const struct columba_call *call);

/* The totals of all steps so far. */
struct columba_table_summary {
    uint64_t partitions;
    uint64_t rows;
    uint64_t bytes;   /* of one replica, before compression */
    bool exists;      /* the table has been found */
    bool is_estimate; /* the totals are extrapolated from a sample of partitions */
    const char *next; /* ASCII; NULL: the totals are final */
};

/* Counts a table, or with NULL the unnamed partitions. */
COLUMBA_API struct columba_future *columba_table_stats(struct columba_client *client,
                                                       const char *table, const char *cursor,
                                                       const struct columba_call *call);
/* Deletes the rows that a table had at the first step, with the columns of every rule. The totals
 * are of what it has deleted. It needs all replicas (UNAVAILABLE), whatever the call's consistency.
 * A put before the last step may be lost, wholly or in part. Unnamed partitions stay. */
COLUMBA_API struct columba_future *columba_table_truncate(struct columba_client *client,
                                                          const char *table, const char *cursor,
                                                          const struct columba_call *call);
/* The same, and the table is no longer listed. A later put creates it again. */
COLUMBA_API struct columba_future *columba_table_drop(struct columba_client *client,
                                                      const char *table, const char *cursor,
                                                      const struct columba_call *call);
/* The result of these three, for as long as the future lives; otherwise NULL. */
COLUMBA_API const struct columba_table_summary *columba_future_table_summary(
    const struct columba_future *future);

#ifdef __cplusplus
}
#endif

#endif
