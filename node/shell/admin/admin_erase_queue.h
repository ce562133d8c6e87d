/* Passes a call to the core's erasure queue, records a submission in the ledger, and responds. */
#ifndef COLUMBA_NODE_SHELL_ADMIN_ERASE_QUEUE_H
#define COLUMBA_NODE_SHELL_ADMIN_ERASE_QUEUE_H

#include "node/core/task/cleanup/erase_request.h"
#include "node/shell/report/admin_call.h"

/* NULL: no memory. */
struct erase_batch *erase_queue_join(struct node *node);
/* As erase_request_start. NULL: the call has been rejected. */
struct erase_request *erase_queue_request(const struct call *call, enum erase_request_kind kind,
                                          const struct erasure *order);

#endif
