/*
 * Recounts crowded messages (coordinator/crowd/crowd.h) whose reactions their coordinator's own
 * recount may have missed: those that arrive from another data centre, or by a hint or a repair.
 *
 * A message is recounted once no such reaction has arrived for a while, so a busy one costs nothing
 * here. One tally is recounted at a time, and a failed one is retried.
 *
 * The list is bounded and in memory. If every replica loses an entry, its tally stays as it is
 * until the next reaction in it.
 */
#ifndef COLUMBA_NODE_CORE_TASK_RECOUNTS_H
#define COLUMBA_NODE_CORE_TASK_RECOUNTS_H

#include "node/core/machine/op.h"
#include "proto/message.h"

/* Each of these messages has over a thousand reactions. */
#define RECOUNT_MESSAGES_MAX 256U

struct recounts {
    struct recount_entry {
        struct id conversation;
        struct id message;
        uint64_t due_ms;
        uint64_t tallies[4]; /* a bit for each first byte of user ids */
    } entries[RECOUNT_MESSAGES_MAX];
    uint32_t count;
    bool is_running;
};

/* For every write that reaches this replica. `sender` is a handle. */
void recounts_note(struct core *core, const struct message_write *write, uint16_t sender);
void recounts_tick(struct core *core);

#endif
