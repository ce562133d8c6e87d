/*
 * Whether a hint carries its write's outbox entry. The entry is a precaution: those who have the
 * message see to its fan-out, but give that up if its range moves before the hint arrives. It is
 * left out on three occasions, by what is known at each: as the hint is kept, sent and taken.
 */
#ifndef COLUMBA_NODE_CORE_REPLICA_HINT_ENTRY_H
#define COLUMBA_NODE_CORE_REPLICA_HINT_ENTRY_H

#include "node/core/replica/outbox.h"
#include "proto/message.h"

/* After a write that has succeeded the fan-out has happened. */
static inline bool hint_entry_is_kept(const struct message_write *write, bool has_failed)
{
    return write->has_outbox && has_failed;
}

/* While no range has moved, those who have the row still have their entries. */
static inline bool hint_entry_is_sent(const struct message_write *hint, uint64_t topology_version)
{
    return hint->has_outbox && hint->topology_version != topology_version;
}

/* It must neither take the room of clients' messages nor hold up the hints behind it, for which a
 * rebuild may wait. */
static inline bool hint_entry_is_crowded_out(const struct message_write *write,
                                             const struct outbox *outbox)
{
    return write->is_repair && write->has_outbox && outbox->count >= outbox->capacity / 2;
}

#endif
