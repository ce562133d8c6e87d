/*
 * An act: one change of who is in a conversation, or of a member's role, with one version, which
 * every send after it meets (coordinator/write.h).
 *
 *   members loaded -> rows of those it concerns read -> judged -> written, with its record and an
 *   outbox entry in one batch -> answered -> told to those it concerns, then to the other members
 *     |-> all of it is so already: OK, and nothing is written, but for a new version where others
 *         may not know it yet
 *
 * An act is made on the newest members: a replica that knows of a later version than that on which
 * it was judged takes nothing, and it is judged anew. So of two acts at the same time one comes
 * after the other, and one that was held up cannot undo what was done since. What a replica took of
 * an act that was refused may come through (its outcome is unknown); then the greater version wins,
 * whole, for everybody. No two acts have one version.
 *
 * That must not undo the act that refused it. So, as in Paxos, a client's act first writes only a
 * version, its promise, and takes the next one once a quorum has that. Whatever is acknowledged was
 * then either seen by the act, or has a later promise and a greater version.
 *
 * A late copy is recognised by the rows that it would change (call_order.h). An act that finds its
 * members as it wants them, or fails because one is absent, therefore still writes their state, as
 * a trace: an earlier, opposite call may be on its way, or lie on a minority.
 *
 * The acts of one conversation that a coordinator has to judge anew take turns: side by side all
 * but one would be refused again, each having read all members.
 *
 * An act that makes a conversation larger than what is fanned out to makes it a channel, for good:
 * the row says since which version, and every member's inbox is told so. Members who come later are
 * told in the same way. Messages that were sent to the group still reach those who were in it
 * (coordinator/fanout.h). In a channel an act is told to those whom it concerns.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ACT_H
#define COLUMBA_NODE_CORE_COORDINATOR_ACT_H

#include "node/core/coordinator/call_order.h"
#include "node/core/coordinator/members/creation.h"
#include "node/core/coordinator/members/member_row.h"
#include "node/core/machine/latch.h"
#include "proto/act.h"
#include "proto/encryption.h"

/* Somebody whom the act concerns. */
struct act_subject {
    struct id user;
    struct slice name;
    struct member_row was;  /* its slices lie in the operation's arena */
    bool is_willing;        /* to be added by the actor (invitation.h) */
    uint64_t blocked_stamp; /* of the actor's block, which a direct conversation copies; 0: none */
};

/* What is set for all; zero: it stays as it is. */
struct act_settings {
    bool has_avatar;
    bool has_fields;
    struct slice avatar;
    struct slice fields; /* base/details.h */
    bool has_title;
    struct slice title; /* empty: none any more */
    uint8_t history;    /* enum history_from */
    uint8_t may_send;   /* enum who_may */
    uint8_t may_add;
    uint8_t encryption;
    uint32_t retention_s; /* RETENTION_FOREVER: none any more */
};

struct act {
    struct id conversation;
    uint8_t kind;    /* enum act_kind */
    uint8_t role;    /* ADD, ROLE: enum member_role */
    uint8_t ban;     /* REMOVE: enum ban_change. Lifting one removes nobody */
    struct slice by; /* empty: an administrator of the cluster, who may do everything */
    struct id actor;
    bool is_users_own; /* the actor has asked for it, and no backend in the actor's name */
    struct call_time call;
    bool needs_promise;
    struct act_subject *subjects; /* ascending by user, each once */
    uint32_t subject_count;
    /* ADD may make the conversation, too. */
    bool creates;
    struct creation creation;
    struct slice name;
    uint32_t conversation_kind; /* 0: by the number of members */
    uint64_t created_at_ms;     /* 0: now */
    struct id owner;            /* of a conversation it makes or finds empty; zero: none */
    struct id erased_peer;      /* of a direct conversation that an import makes; zero: none */
    /* The member who is alone in a named direct conversation, and whom the user being added has
     * blocked with this timestamp; 0: there is no such block. */
    struct id blocked_member;
    uint64_t blocked_member_stamp;
    struct act_settings settings;
    bool needs_verdict; /* of the backend, if it brings a new text: act_check.h */
    /* Nothing but a new version, if the conversation exists: everybody reads the members anew. */
    bool only_confirms;
    /* Of a REMOVE: its one user's messages are erased. */
    bool is_erasure;

    /* Of the conversation as it was. */
    bool is_pair;     /* a direct conversation of two users, for good (proto/pair.h) */
    bool has_blocked; /* it is direct, and one user has blocked the other */
    uint8_t may_add;  /* enum who_may */
    uint8_t encryption;
    uint64_t reads_from;  /* of who is added */
    bool has_other_title; /* than the one in `settings` */
    bool is_empty;        /* it exists, and everybody has left */
    uint64_t last_sent;   /* the highest stamp of its newest messages; 0: not read */

    struct direct_blocks *direct;     /* NULL: it concerns no named direct conversation of two */
    const struct act_subject *absent; /* for whom it fails with NOT_A_MEMBER; NULL: nobody */
    bool is_prompt;                   /* the call has a time, and is no late copy */
    op_next *promised;                /* writes the act */
    op_next *written;                 /* after that, and after the copying of blocks */

    uint64_t version;
    bool is_told;
    bool is_stored;   /* after a later error, the replicas' outboxes finish the fan-out */
    bool was_channel; /* or is a new one: of it those are told whom the act brought in */
    uint8_t tries;
    struct latch_claim turn; /* among those that are judged anew */
    uint64_t waits_until_ms; /* for it */
    struct invitations *invitations;
    /* An owner goes (heir.h). */
    bool takes_owner; /* by this attempt, or by an earlier one that may have come through */
    bool has_owner;   /* somebody else is one */
    struct act_subject heir;
    op_next *look_done;
    op_next *owner_known; /* after the write: there is one, or nobody is left */
    struct member_row actor_was;
    struct id rows_after; /* the last row that was read */
};

struct message_member;
/* Who does it, into the operation's arena; empty: an administrator. False: no memory. */
bool act_actor_keep(struct op *op, struct act *act, struct slice by);
/* Takes the time of a client's call from its request. */
void act_call_keep(const struct core *core, struct act *act, const struct event *event);
/* Names into the operation's arena, ascending by user, each once. False: no memory. */
bool act_subjects_keep(struct op *op, struct act *act, const struct message_member *members,
                       uint32_t count);
/* Carries out op->act, answers the asker, and ends the operation. */
void act_begin(struct core *core, struct op *op);
/* For whoever takes over an act by which an owner went: if none is left, an heir is made one by an
 * act that is told from the outboxes. `next` is called with op->status. */
void act_owner_seek(struct core *core, struct op *op, const struct id *conversation, op_next *next);

#endif
