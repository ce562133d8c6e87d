/*
 * erase conversation|user|user-and-messages ID [KEYSPACE]   {"task": "12.1"}
 * erase result                                              {"messages": n, …} of the last one
 *
 * It takes the id, so that the audit log does not keep the name. The core sweeps
 * (node/core/task/cleanup/erase.h); a job then records the erasure for restores and compacts.
 */
#ifndef COLUMBA_NODE_SHELL_ADMIN_ERASE_H
#define COLUMBA_NODE_SHELL_ADMIN_ERASE_H

#include "node/shell/report/admin_call.h"

void erase_run(const struct call *call);
/* Starts the job once the sweep is done. */
void erase_poll(struct node *node);

#endif
