/*
 * Another replica is given what stands in users' logs here (task/logs_take.h): all rows of a range
 * of tokens, page by page. What came before it asked is folded first (fold_for.h).
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_LOGS_READ_H
#define COLUMBA_NODE_CORE_REPLICA_LOGS_READ_H

#include "node/core/machine/op.h"

/* `node` asks. */
void replica_logs_read(struct core *core, const struct message_logs_read *query, uint16_t node,
                       const struct answer_to *to);

#endif
