/*
 * Converts between stored rows and records (proto/record.h). Records lack the keyspace's number
 * and the bit inversions by which the store sorts and merges.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_RECORD_ROW_H
#define COLUMBA_NODE_CORE_COORDINATOR_RECORD_ROW_H

#include "base/arena.h"
#include "node/store/row/key.h"
#include "proto/record.h"
#include "ring/token.h"

enum partition_kind record_partition_kind(uint8_t table);
/* The tables that hold these types, as bits. */
uint64_t record_tables_of(uint64_t types);
/* False for tables without records, and for other keyspaces and types. */
bool record_key_is_wanted(struct slice key, uint16_t keyspace, uint64_t types);

/* What has expired loses its value, as it does for readers. Without fields, the result is no
 * record. False: no memory. */
bool record_from_row(struct slice key, struct slice row, uint64_t unix_ms, struct arena *arena,
                     struct record *out_record);

/* The buffer that record_to_row needs. */
size_t record_row_bytes(const struct record *record);
/* Validates a client's record. Returns NULL, or what is wrong with it. */
const char *record_to_row(const struct record *record, uint16_t keyspace, uint64_t unix_ms,
                          uint8_t *buffer, struct key_bytes *out_key, struct slice *out_row);

#endif
