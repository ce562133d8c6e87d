/*
 * Deletes a range of rows with one write, of a cover (node/store/row/cover.h).
 *
 * As the deletion of one row does, it must report a row that outlives it, and must not drop the
 * FIRST and GREATEST cells of a later put. The first read usually shows that the partition has no
 * later row at all. Only otherwise is the range read before the cover is written.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ROWS_RANGE_COVER_H
#define COLUMBA_NODE_CORE_COORDINATOR_ROWS_RANGE_COVER_H

#include "node/core/machine/parts.h"
#include "node/store/row/cover.h"
#include "node/store/row/key.h"

enum cover_outcome : uint8_t {
    COVER_WHOLE,
    COVER_PARTIAL, /* up to `last`, because the time for reading was up */
    /* The caller must delete row by row: the partition has no room for another cover, or the
     * range has a later put with cells that only a generation could delete. */
    COVER_INSUFFICIENT,
};

/* In the operation's arena, as its slices are. */
struct range_cover {
    struct id partition;
    struct cover cover; /* its range and stamp */
    bool reports_loss;
    op_next *done; /* with op->status, and op->request as it was */

    enum cover_outcome outcome;
    struct slice last; /* of the rows that were read */

    void *request;
    struct parts parts;
    struct message_status status; /* of the last read */
    uint8_t place[KEY_CLUSTERING_MAX_BYTES];
    uint64_t due_ms;
    uint64_t newer_stamp;
    bool has_more;
    bool is_needless; /* a write would fail, or add nothing */
};

/* The first group of fields is set, and the others are zero. */
void range_cover_start(struct core *core, struct op *op, struct range_cover *range);

#endif
