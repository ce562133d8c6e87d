/*
 * Requests that walk over the partitions of an application's tables (table_name.h). Each takes one
 * bounded step, and its response says where the next one begins.
 */
#ifndef COLUMBA_PROTO_MESSAGE_TABLES_H
#define COLUMBA_PROTO_MESSAGE_TABLES_H

#include <stdbool.h>
#include <stdint.h>

#include "base/cluster_format.h"
#include "base/slice.h"

#define TABLES_MESSAGES(X)                                                                         \
    X(PARTITIONS, 47, partitions, Partitions)                                                      \
    X(PARTITIONS_READ, 56, partitions_read, PartitionsRead) /* -> PARTITIONS */                    \
    X(TABLE_CLEAR, 57, table_clear, TableClear)             /* -> PARTITIONS */

/* On the wire. */
enum partition_selection {
    PARTITIONS_OF_TABLE = 1,
    PARTITIONS_OF_OTHER_TABLES = 2,
    PARTITIONS_UNNAMED = 3,
};

struct message_partitions_read {
    uint32_t selection;    /* enum partition_selection */
    struct slice tables;   /* [name sized]*: the one table, or those that are left out */
    struct slice position; /* these two: of the previous response; empty: from the start */
    struct slice after;
    uint32_t limit; /* 0: PARTITIONS_MAX */
    bool counts;    /* all rows, instead of only finding one */
    uint32_t consistency;
};
#define PARTITIONS_READ_FIELDS(F)                                                                  \
    F(U32, selection)                                                                              \
    F(BYTES, tables)                                                                               \
    F(BYTES, position) F(BYTES, after) F(U32, limit) F(BOOL, counts) F(U32, consistency)

struct message_table_clear {
    struct slice table;
    struct slice position;
    struct slice after;
    uint64_t stamp; /* the same for each step */
    bool drops;     /* otherwise the empty table stays listed */
};
#define TABLE_CLEAR_FIELDS(F)                                                                      \
    F(BYTES, table) F(BYTES, position) F(BYTES, after) F(U64, stamp) F(BOOL, drops)

struct message_partitions {
    struct slice packed; /* struct partition_entry */
    struct slice position;
    struct slice after; /* the last row that was visited of the partition at `position`, if any */
    bool more;
    uint32_t covered; /* the share of the keyspace before `position`, in units of 2^-32 */
};
#define PARTITIONS_FIELDS(F)                                                                       \
    F(BYTES, packed) F(BYTES, position) F(BYTES, after) F(BOOL, more) F(U32, covered)

#endif
