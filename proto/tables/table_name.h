/*
 * Names of an application's tables and partitions. A partition's name is
 *
 *   [table's name][0][partition's key]
 *
 * and its id is a hash of that (sharing.h). Only a stored name tells a node which table a
 * partition belongs to.
 */
#ifndef COLUMBA_PROTO_TABLE_NAME_H
#define COLUMBA_PROTO_TABLE_NAME_H

#include "base/cursor.h"
#include "base/id.h"
#include "base/limits.h"

/* In one response. With the longest names, they fit a frame. */
#define PARTITIONS_MAX 128U
/* The tables that one request may leave out. A replica compares each partition with all. */
#define TABLE_NAMES_MAX_BYTES ((size_t)32 * KIB)

#define TABLE_IS_RESERVED "this table belongs to Columba itself, and cannot be managed"

struct partition_name {
    struct slice table;
    struct slice key;
};

/* Whether the library or the nodes keep their own rows in it. */
bool table_is_reserved(struct slice table);
/* Views into `name`. False: it is malformed, or the table is reserved. */
bool partition_name_split(struct slice name, struct partition_name *out_name);
/* Whether the name splits, and has this id in the id's keyspace. */
bool partition_name_is_of(struct slice name, const struct id *partition);

/* What a step of a walk has seen of a partition:
 * [id 16][name sized][rows varint][bytes varint][is_complete u8] */
struct partition_entry {
    struct id id;      /* without its keyspace */
    struct slice name; /* empty: it has none */
    uint64_t rows;     /* 0: it is the remnant of a truncated table */
    uint64_t bytes;
    bool is_complete;    /* no later step visits it */
    bool has_later_rows; /* of a truncation: their timestamps are above its own, so they stay */
};

/* An upper bound of what is encoded besides the name. */
#define PARTITION_ENTRY_HEAD_BYTES 40U

void partition_entry_write(struct writer *writer, const struct partition_entry *entry);
/* A view. False at the end, and with reader->failed for malformed bytes. */
bool partition_entry_next(struct reader *reader, struct partition_entry *out_entry);

#endif
