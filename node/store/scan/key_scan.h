/*
 * The keys of some tables in a range: [key sized]*, ascending. With `more`, the last key is the
 * first one that was not examined, and may be of any table. Long runs of other tables are skipped
 * with a seek, so listing conversations does not read their messages.
 */
#ifndef COLUMBA_NODE_STORE_KEY_SCAN_H
#define COLUMBA_NODE_STORE_KEY_SCAN_H

#include "node/store/scan/scan.h"

/* All but the first list the PARTITION key (partition_row.h) of some partitions of WIDE rows. */
enum key_listing {
    LISTING_ROWS = 0,
    LISTING_OF_TABLES = 1,
    LISTING_OF_OTHER_TABLES = 2,
    LISTING_UNNAMED = 3, /* the key that they lack */
};

size_t key_scan_bytes(const struct read_query *query);
struct scan_result key_scan_run(struct engine *engine, const struct read_query *query,
                                enum engine_tier tier, uint8_t *buffer);

#endif
