/*
 * The pinned messages of a conversation. A message's row says whether it is pinned, and by whom; a
 * row of the same id in TABLE_PIN says it again, so that they are found without going through all
 * messages. Both are written in one batch, with one stamp.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_PINS_H
#define COLUMBA_NODE_CORE_COORDINATOR_PINS_H

#include "node/core/machine/op.h"
#include "proto/message.h"
#include "ring/consistency.h"

/* Of a conversation, at once. Two that are pinned at the same time may both be taken. */
#define PINS_MAX 50u

struct pins {
    struct id conversation;
    enum consistency level;
    op_next *done;
    /* The result. */
    uint32_t count; /* pinned; not all of their messages may have been read: op->read->more */
    bool more;      /* rows of pins were left */
    struct id next; /* the last one that was looked at */
};

/* Reads them newest first, from those of `query`'s range; its table, limits and flags are made
 * here. Then op->read has the messages' rows, and op->pins where it ended. */
void pins_load(struct core *core, struct op *op, const struct id *conversation,
               const struct message_read *query, enum consistency level, op_next *done);

#endif
