/*
 * Any page of an inbox of any length. The user's index (inbox_index.h) names the rows to read.
 * Without an index, a scan of the whole inbox makes the page and builds the index:
 *
 *   LATCH --the index is complete--> CANDIDATES, by their keys --> done
 *      |                                |--all of them have moved meanwhile
 *      `------------------------------> ALL, in as many scans as it takes --> done
 *
 * A user's pages take turns. A burst of them therefore waits for one scan, and one user occupies
 * at most one reader thread. Beyond LATCH_WAITERS_MAX they fail with OVERLOADED.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_LONG_INBOX_H
#define COLUMBA_NODE_CORE_REPLICA_LONG_INBOX_H

#include "node/core/machine/latch.h"
#include "node/core/replica/page/inbox_index.h"
#include "node/store/row/key.h"

/* In the operation's arena. The caller sets the first three fields and zeroes the others. */
struct long_inbox {
    struct row_key inbox;       /* without a clustering */
    struct activity_page *page; /* empty */
    op_next *done;              /* is called with op->status */

    struct latch_claim claim;
    void *request;             /* the operation's, for which this stands in meanwhile */
    struct inbox_index *index; /* NULL: no memory */
    struct inbox_candidates candidates;
    uint32_t next;            /* of the candidates */
    uint64_t durable;         /* when the read in flight, or the first scan, began */
    struct row_key scan_from; /* of the next scan */
};

void long_inbox_read(struct core *core, struct op *op, struct long_inbox *read);

#endif
