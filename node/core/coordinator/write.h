/*
 * A coordinated write: a fragment of one partition goes to every replica that is alive; `done` is
 * called once, when the level is met or cannot be met any more, with op->status:
 *
 *   OK               at least the level's replicas have it, durably
 *   UNAVAILABLE      too few are alive; nothing was sent
 *   TIMEOUT          too few answered in time; some may have it (outcome_unknown)
 *   OUTCOME_UNKNOWN  some refused, others may have it
 *   NO_MEMORY        nothing was sent
 *   ID_CONFLICT      so many hold another body that this one can never be acknowledged; where some
 *                    took it the outcome is unknown until a read has settled it
 *   STALE_MEMBERS    a replica knows newer members than those by whom the sender was admitted;
 *                    where some took it the outcome is unknown
 *   TOO_LARGE        likewise: there is no room in the row
 *   TOO_LATE         the row was purged beyond the write's timestamp, and no replica took it
 *   any other        every replica refused, and this is what one of them said
 *
 * Replicas that have missed what others have (down, silent, or they refused) are given a hint when
 * the operation is over (hints.h).
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_WRITE_H
#define COLUMBA_NODE_CORE_COORDINATOR_WRITE_H

#include "node/core/machine/op.h"
#include "node/core/machine/partition.h"
#include "node/core/machine/tail.h"

/* Bit i of a bitmap stands for the partition's i-th replica. */
struct coordinated_write {
    struct partition partition;
    struct consistency_plan plan;
    uint16_t awaited; /* asked, and not answered yet */
    uint16_t acked;
    uint16_t failed;             /* down, or refused */
    uint16_t conflicts;          /* of them, hold another body under the id */
    uint64_t membership_version; /* the greatest that a replica told */
    uint64_t newer_stamp;        /* likewise, if the write has `reports_loss` */
    enum columba_error replica_error;
    bool has_failed;     /* its asker was not told that it is done, so nothing was fanned out */
    bool was_stored;     /* a replica that acknowledged had the message already */
    bool may_be_applied; /* a replica that failed does not know whether it stored it */
    /* What a replica said that decides it, whatever the others do: it knows newer members
     * (STALE_MEMBERS), or its row is full (TOO_LARGE) or purged (TOO_LATE). COLUMBA_OK: nothing
     * such. */
    enum columba_error verdict;
    op_next *done;
    const struct message *message; /* what they were asked, in the operation's arena */
    struct tail tail;
};

/* Where it goes is filled in; what `write` points to is copied. */
void write_start(struct core *core, struct op *op, const struct partition *partition,
                 const struct message_write *write, enum consistency level, op_next *done);

/* Of a write that met its level: the membership version with which it is fanned out. */
uint64_t write_membership_version(const struct core *core, const struct op *op);

/* The fragment as a message for a replica of the partition; it points to what `write` does. NULL:
 * no memory. */
struct message *write_message(struct core *core, const struct partition *partition,
                              const struct message_write *write);

#endif
