/*
 * A node as a replica: reads of one partition, as whole rows or as their digest. With READ_FOLD the
 * user's log is folded first (fold.h). A read goes to the store as one bounded scan; one in
 * order of activity as several, over the whole inbox.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_READ_H
#define COLUMBA_NODE_CORE_REPLICA_READ_H

#include "node/core/machine/op.h"

/* The query must live as long as the step's effects. */
void replica_read(struct core *core, const struct message_read *query, const struct answer_to *to);

/* The rows' bytes live as long as the step's effects. */
typedef void read_respond(struct core *core, const struct answer_to *to,
                          const struct message_rows *rows);
/* As replica_read, but the result goes to `respond`, once, possibly before this returns. A
 * query by keys need not outlive the call. */
void replica_read_with(struct core *core, const struct message_read *query,
                       const struct answer_to *to, read_respond *respond);

#endif
