/*
 * erase conversation|user|user-and-messages ID [KEYSPACE]   {"task": "12.1"}
 * erase result                                              {"messages": n, …} of the last one
 * erase submit|status SCOPE ID [KEYSPACE]                   {"state": "none"|"pending"|"complete"}
 * erase progress                                            {"batches", "complete", "problem"}
 * erase sweep BATCHES                                       the same; those skip their delay
 *
 * It takes the id, so that the audit log does not keep the name. The core sweeps
 * (node/core/task/cleanup/erase.h, erase_batch.h); a job then records the erasure for restores
 * and compacts.
 */
#ifndef COLUMBA_NODE_SHELL_ADMIN_ERASE_H
#define COLUMBA_NODE_SHELL_ADMIN_ERASE_H

#include "node/shell/report/admin_call.h"

void erase_run(const struct call *call);
/* Starts the jobs once their sweeps are done. */
void erase_poll(struct node *node);

#endif
