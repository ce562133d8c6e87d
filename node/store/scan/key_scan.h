/*
 * The keys of some tables in a range: [key sized]*, ascending. With `more`, the last key is the
 * first one that was not examined, and may be of any table. Long runs of other tables are skipped
 * with a seek, so listing conversations does not read their messages.
 */
#ifndef COLUMBA_NODE_STORE_KEY_SCAN_H
#define COLUMBA_NODE_STORE_KEY_SCAN_H

#include "node/store/scan/scan.h"

size_t key_scan_bytes(const struct read_query *query);
struct scan_result key_scan_run(struct engine *engine, const struct read_query *query,
                                enum engine_tier tier, uint8_t *buffer);

#endif
