/*
 * The thread index: a THREAD row for each reply, keyed by parent and reply, newest first.
 *
 * A replica derives the row whenever it stores a reply's content, in the same batch. So sends,
 * imports, hints and repairs all index, and a replica that has a reply has its entry. An entry only
 * says where to look: readers check it against the message (coordinator/messages/thread_read.h).
 *
 * Stored replies that have no entry are indexed by task/thread_backfill.h.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_THREAD_INDEX_H
#define COLUMBA_NODE_CORE_REPLICA_THREAD_INDEX_H

#include "node/store/row/key.h"

struct core;

/* Of a message's row; zero: it has no content, or is not a reply. */
struct id thread_parent_of(struct slice row);
/* Adds the entry for a stored row, if it is a reply, to the open batch. False: no memory. */
bool thread_index_add(struct core *core, struct slice key, struct slice row);

#endif
