/*
 * Lists a keyspace's keys for a record page, range by range. Each range is the union of what a
 * consistency level of its replicas has. The position is the next key, so it stays valid on every
 * node and across ring changes.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_KEYSPACE_SCAN_H
#define COLUMBA_NODE_CORE_COORDINATOR_KEYSPACE_SCAN_H

#include "node/core/coordinator/records/record_page.h"

void keyspace_scan_begin(struct core *core, struct op *op, struct slice position);

#endif
