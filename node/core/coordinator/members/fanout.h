/*
 * Fan-out: one event into the logs of all members, one request for each node that holds replicas
 * of some of them. Done when every member has it on a quorum of their replicas; then the
 * conversation's replicas are told, at the end of the turn, many messages in one.
 *
 * A signal (proto/happening.h: typing, a receipt) takes the same way to the members who are there
 * now, and nobody waits for it: it may be lost.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_FANOUT_H
#define COLUMBA_NODE_CORE_COORDINATOR_FANOUT_H

#include "node/core/coordinator/members/member_row.h"
#include "node/core/machine/op.h"

/*
 * What is fanned out. A message goes to its audience, and a change to the members as they are now;
 * a channel's to the channel's own log alone, which is kept like that of a user whose id is the
 * conversation's. If it has become a channel since the message was sent, those who were in it
 * before get it as well. HAPPENED_CHANNEL goes to the members of the act whose version it is, and
 * to all if that act made it a channel.
 */
struct fanout_order {
    uint8_t kind;    /* enum happening */
    bool is_channel; /* by an act that was known when the sender was admitted */
    uint64_t stamp;  /* when it was sent; 0: not known … */
    uint64_t latest; /* … but it was no later than this: an earlier attempt may be stored */
    struct audience audience; /* of a message */
    struct id conversation;
    struct id message;
    struct id outbox_message; /* under which the replicas' outboxes know it; zero: `message` */
    struct id sender;
    struct slice from; /* a signal's sender, by name; lives as long as the operation */
    /* Members that were loaded at an older version are read anew; MEMBERSHIP_VERSION_UNREAD: in any
     * case. */
    uint64_t membership_version;
    uint64_t newest_act; /* the version that it was judged by: for a channel's log */
    /* Of a message, what its members' inboxes have to know of it (fanout_order_of_message). */
    struct slice mentions;
    bool mentions_everybody;
    uint32_t lifetime_s;
    /* Of an act: to just these, and of them to those whom it concerns as another kind; both
     * ascending, in the operation's arena. */
    const struct id *users;
    uint32_t user_count;
    const struct id *subjects;
    uint32_t subject_count;
    uint8_t subject_kind; /* enum happening */
    bool has_more_parts;  /* more users follow, so the outboxes keep the entry */
};

/* Whom a message of the conversation mentions (proto/content.h), copied into the operation. */
bool fanout_mentions_keep(struct op *op, struct slice mentions, const struct id *conversation,
                          struct slice *out_mentions);
struct content;
/* Copies into the operation. `lifetime_s`: the message's (coordinator/message_row.h). False: no
 * memory. */
bool fanout_order_of_message(struct fanout_order *order, struct op *op,
                             const struct content *content, uint32_t lifetime_s);
struct change_record;
/* Of a change: its members are told of the change, or of the message that is deleted. Sets kind,
 * message and outbox_message. */
void fanout_order_of_change(struct fanout_order *order, const struct change_record *record,
                            const struct id *change);

typedef void fanout_done(struct core *core, struct op *op, bool reached_all);

/*
 * Delivers it; then says `done` to the conversation's replicas and ends the
 * operation. `at_end` (may be NULL) hears first whether it reached everybody; if it did not, the
 * outbox entries stay, and the operation's status says what the last one had against it.
 */
void fanout_begin(struct core *core, struct op *op, const struct fanout_order *order,
                  fanout_done *at_end);

#endif
