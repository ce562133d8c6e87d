/*
 * Everything that follows a replica's writes: repair, caches, sessions and erasure. A write passes
 * three points, and an observer belongs to the one that knows what it needs:
 *
 *   request  A WRITE, FANOUT or BALLOT has arrived. It may still be rejected.
 *   row      A row of a WRITE has joined the open batch. The step can still take it back.
 *   effect   The shell takes a merge or a drop. Only a failed commit can undo it.
 *
 * The change stream, last_writes and the row watch are part of the batch itself (machine/batch.c),
 * so they cover every row, whoever writes it.
 */
#ifndef COLUMBA_NODE_CORE_WRITE_OBSERVERS_H
#define COLUMBA_NODE_CORE_WRITE_OBSERVERS_H

#include "node/core/core.h"

struct packed_row;

/* With every request from a node, this one included, before it is handled. */
void write_observe_request(struct core *core, uint16_t node, const struct message *message);
/* True: it is a message that some page would show. */
bool write_observe_row(struct core *core, const struct id *partition, const struct packed_row *row);
void write_observe_effect(struct core *core, const struct effect *effect);

#endif
