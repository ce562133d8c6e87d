/*
 * Requests that cover a whole keyspace (record.h), and the one with which their coordinator finds
 * the keys.
 */
#ifndef COLUMBA_PROTO_MESSAGE_RECORDS_H
#define COLUMBA_PROTO_MESSAGE_RECORDS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/cluster_format.h"
#include "base/error.h"
#include "base/slice.h"

#define RECORDS_MESSAGES(X)                                                                        \
    X(RECORDS_READ, 60, records_read, RecordsRead) /* -> RECORDS */                                \
    X(RECORDS, 61, records, Records)                                                               \
    X(RECORDS_MERGE, 62, records_merge, RecordsMerge) /* -> STATUS */                              \
    X(KEYS_READ, 88, keys_read, KeysRead)             /* -> KEYS */                                \
    X(KEYS, 89, keys, Keys)

struct message_records_read {
    struct slice position; /* empty: the start of a scan, or the present end of the stream */
    uint64_t types;        /* a bit for each, by its number; 0: all */
    uint32_t limit;
    uint32_t consistency;
    bool is_stream; /* records that changed, instead of all */
    uint64_t part;
    uint64_t parts;    /* of the stream (record_part_of); 0: it is read whole */
    bool with_names;   /* of the rows' partitions */
    bool with_unlinks; /* among all types: a client of 0.6.0 rejects a page that has one */
};
#define RECORDS_READ_FIELDS(F)                                                                     \
    F(BYTES, position)                                                                             \
    F(U64, types)                                                                                  \
    F(U32, limit)                                                                                  \
    F(U32, consistency)                                                                            \
    F(BOOL, is_stream) F(U64, part) F(U64, parts) F(BOOL, with_names) F(BOOL, with_unlinks)

struct message_records {
    struct slice packed;
    struct slice position;
    bool more;
    uint32_t nodes_unread; /* of the stream: nodes whose log could not be read */
    uint64_t reached_ms;   /* of the stream: the position's time */
    struct slice imports;  /* a varint for each record: when it was imported, or 0; may be empty */
    struct slice names;    /* [partition id 16][name sized]* */
};
#define RECORDS_FIELDS(F)                                                                          \
    F(BYTES, packed)                                                                               \
    F(BYTES, position)                                                                             \
    F(BOOL, more) F(U32, nodes_unread) F(U64, reached_ms) F(BYTES, imports) F(BYTES, names)

struct message_records_merge {
    struct slice packed;
    uint32_t consistency;
    struct slice names; /* [name sized]* of the rows' partitions */
};
#define RECORDS_MERGE_FIELDS(F) F(BYTES, packed) F(U32, consistency) F(BYTES, names)

enum keys_source {
    KEYS_OF_RANGE = 1,
    KEYS_OF_LOG = 2, /* from `sequence`, or from the very first if the log is another incarnation */
    KEYS_OF_LOG_RETAINED = 3,
    KEYS_OF_LOG_END = 4, /* no keys, only the position */
};

struct message_keys_read {
    uint32_t source; /* enum keys_source */
    uint64_t tables;
    uint32_t limit;
    uint64_t topology_version;
    struct slice begin;
    struct slice end;
    uint64_t incarnation;
    uint64_t sequence;
    /* Of a range: lists these partitions instead of `tables`, as a PARTITIONS_READ does. */
    uint32_t selection;
    struct slice table_names;
};
#define KEYS_READ_FIELDS(F)                                                                        \
    F(U32, source)                                                                                 \
    F(U64, tables)                                                                                 \
    F(U32, limit)                                                                                  \
    F(U64, topology_version)                                                                       \
    F(BYTES, begin)                                                                                \
    F(BYTES, end) F(U64, incarnation) F(U64, sequence) F(U32, selection) F(BYTES, table_names)

struct message_keys {
    enum columba_error error;
    struct slice packed; /* node/store/scan/key_scan.h, or node/store/engine/change_log.h */
    bool more;
    uint64_t incarnation;
    uint64_t end; /* the log's next sequence */
};
#define KEYS_FIELDS(F)                                                                             \
    F(ERROR, error) F(BYTES, packed) F(BOOL, more) F(U64, incarnation) F(U64, end)

#endif
