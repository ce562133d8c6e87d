/*
 * The decision for one member of a push (push.h): which devices to wake, and with what badge. Each
 * member is a part of the push's operation, and ends at the first step that finds nothing to send:
 *
 *   tokens -> confirmations -> suspension -> blocks -> muting and read position -> badge
 *
 * A member whose reads fail, or whose devices may still confirm, is left for the next try.
 */
#ifndef COLUMBA_NODE_CORE_TASK_PUSH_MEMBER_H
#define COLUMBA_NODE_CORE_TASK_PUSH_MEMBER_H

#include "node/core/machine/parts.h"
#include "node/core/task/delivery/push.h"

/* The request of a push's operation. Its members add their results to it. */
struct push {
    struct id conversation;
    struct id message;
    struct id sender;
    struct slice conversation_name;
    struct slice sender_name; /* read for the first member who is woken */
    struct parts parts;
    uint32_t next;          /* of the members */
    const struct id *among; /* whom an earlier time left over; none: it is for all members */
    uint32_t among_count;
    struct id *left; /* members whose devices cannot be read now: later again */
    uint32_t left_count;
    uint32_t target_count; /* devices that are being woken */
    bool is_delayed;       /* it may have been read or deleted since */
    bool may_wait;         /* for confirmations */
    bool has_failed;       /* no memory to say whom to wake */
    bool was_crowded;
    bool is_urgent;
    uint64_t arrived; /* seen.h */
    uint64_t begun_ms;
    push_ended *ended;
    struct push_recheck recheck; /* id 0: it is for an entry of the outbox */
    bool lacks_row;     /* of the conversation, the message, the member or the device's token */
    bool is_confirming; /* that lack, in every data centre */
};

static inline bool push_is_recheck(const struct push *push)
{
    return push->recheck.id != 0;
}

/* For the rows whose lack ends a push. */
enum consistency push_level(const struct core *core, const struct push *push);
/* Begins one of push->parts. False: no room among the operations. */
bool push_member_begin(struct core *core, struct op *op, const struct id *user);
/* Leaves the member for the next try. */
void push_member_leave(struct push *push, const struct id *user);

#endif
