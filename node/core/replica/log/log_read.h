/*
 * A node as a replica: what came for a user behind a sequence. What is not folded yet is folded
 * first and durable before anything is read, so that one scan of the log sees all of it, and what
 * is handed out can never be taken back. `up_to` is taken as the fold is made: an event that comes
 * later is folded into a row behind it.
 *
 * Who wants a log from a time on, of which it knows nothing else, gets the rows that were folded
 * since. Where the first page has none of them they are looked for by halves: a channel's log may
 * have millions of rows.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_LOG_READ_H
#define COLUMBA_NODE_CORE_REPLICA_LOG_READ_H

#include "node/core/machine/op.h"

/* Answered with LOG. */
void replica_log_read(struct core *core, const struct message_log_read *query,
                      const struct answer_to *to);

#endif
