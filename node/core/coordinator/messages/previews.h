/*
 * The newest messages of an inbox's conversations, as a history shows them: with the newest edit,
 * or that they were deleted. Each is a coordinated read of its conversation's partition, by an
 * operation of its own, all side by side: what goes to one node leaves in one batch. So a preview
 * is as true as a page of the history at the same level, and a send pays nothing for it.
 *
 * One that cannot be read (its replicas are down, say) is left out: the inbox is worth more than
 * it. So is one whose time is over, or that the user has deleted for themselves. That one's row has
 * a zero id and `is_deleted`, and the library reads the message before it from the history.
 * Released clients reject a preview of any message but the newest, so the node cannot send it.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_PREVIEWS_H
#define COLUMBA_NODE_CORE_COORDINATOR_PREVIEWS_H

#include "node/core/coordinator/message_row.h"
#include "node/core/coordinator/read/read_batch.h"
#include "node/core/machine/parts.h"

struct preview_query {
    struct id conversation;
    struct id message; /* zero: none is read */
    bool is_channel;   /* nobody was told of it: whether the user may see it is looked up */
};

struct previews {
    uint32_t count;
    struct parts parts;
    struct read_batch batch;
    struct message_view view;          /* the user's */
    struct message_history_row rows[]; /* as they were asked for; a zero id: it was not read */
};

/* `done` is called once with op->status: OK and op->previews, or NO_MEMORY. */
void previews_load(struct core *core, struct op *op, const struct id *user,
                   const struct preview_query *queries, uint32_t count, enum consistency level,
                   op_next *done);

#endif
