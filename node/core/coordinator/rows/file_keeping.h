/*
 * Keeps a file for a report: writes its hold (file_hold.h), and extends the TTL of its chunks.
 *
 *   hold read -> it is complete
 *             -> it is not -> hold written -> chunks read and rewritten -> hold marked as complete
 *
 * The hold comes first, so that the owner cannot change a chunk that has been passed. A repeated
 * report is not rate limited, and the mark spares it from reading the file again.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_FILE_KEEPING_H
#define COLUMBA_NODE_CORE_COORDINATOR_FILE_KEEPING_H

#include "node/core/machine/parts.h"
#include "proto/file_rows.h"

struct file_keeping {
    const struct file_address *file; /* in the operation's arena */
    struct id report;
    uint16_t keyspace;
    op_next *done; /* called with op->status */

    struct parts parts;
    uint32_t next_chunk;
    bool is_at_end;
    enum columba_error error; /* of a chunk */
};

/* op->request begins with a file_keeping, whose first group of fields is set and whose others are
 * zero. */
void file_keeping_begin(struct core *core, struct op *op);

#endif
