/*
 * The table index: a local entry for each PARTITION name that a replica stores.
 *
 *   [LOCAL_PARTITIONS][hash of the table's name 16][token 8][partition 16] -> [1]
 *
 * An entry only says where to look, so a stale one costs a read. Each keyspace has tokens of its
 * own, which keeps tables of the same name apart.
 */
#ifndef COLUMBA_NODE_STORE_SCAN_TABLE_INDEX_H
#define COLUMBA_NODE_STORE_SCAN_TABLE_INDEX_H

#include "node/store/row/key.h"
#include "node/store/scan/scan.h"

/* The entry for a stored row or a mutation. False: it is no PARTITION row, or has no name. */
bool table_index_key(struct slice key, struct slice row, struct key_bytes *out_entry);
/* False: the key is no entry. */
bool table_index_token(struct slice entry, uint64_t *out_token);

/* As key_scan_run for a listing of named partitions, without reading any row. ERR_TOO_LARGE: there
 * are so many tables that a scan of the rows is the shorter step. */
struct scan_result table_index_scan(struct engine *engine, const struct read_query *query,
                                    enum engine_tier tier, uint8_t *buffer);

#endif
