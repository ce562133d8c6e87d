/*
 * Whoever writes newest messages into a user's inbox rows writes their places into the same batch
 * (node/store/row/newest.h).
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_NEWEST_H
#define COLUMBA_NODE_CORE_REPLICA_NEWEST_H

#include "node/core/machine/batch.h"
#include "node/store/row/key.h"
#include "node/store/row/newest.h"

/* Into the open batch, if there are any. `key` names the user's partition. False: no memory. */
bool newest_gather(struct core *core, const struct newest *newest, const struct row_key *key);

#endif
