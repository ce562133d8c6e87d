/*
 * Who may do what in a conversation, and what an act would change. Decided by the rows of those
 * whom the act concerns, and of the actor.
 *
 *   add     any member, or as it is set admins and owners; with another role than a plain member's:
 *           owners
 *   remove  oneself: everybody; a plain member: admins and owners; others: owners
 *   ban     as remove, but only admins and owners; a banned user cannot be added by anybody
 *   role    owners
 *   set     admins and owners; in a direct conversation of two users both, but neither may
 *           restrict sending
 *
 * A direct conversation of two users keeps its members.
 *
 * An administrator of the cluster (an act without an actor) may do all of it.
 */
#ifndef COLUMBA_NODE_CORE_COORDINATOR_ACT_RULES_H
#define COLUMBA_NODE_CORE_COORDINATOR_ACT_RULES_H

#include "node/core/coordinator/members/act.h"

struct act_verdict {
    enum columba_error error;        /* OK: it may be done */
    const char *text;                /* may be NULL */
    const struct act_subject *about; /* whom the text is about; NULL: nobody */
    bool changes;                    /* false: all of it is so already */
};

/* Whether it imports members. */
bool act_is_of_the_past(const struct act *act);
struct act_verdict act_judge(const struct act *act);
/* Tells the asker why not, and ends the operation. */
void act_refuse(struct core *core, struct op *op, const struct act_verdict *verdict);
/* NULL: the act does not concern this user. */
struct act_subject *act_subject_find(const struct act *act, const struct id *user);
/* Does the act change this member? */
bool act_changes(const struct act *act, const struct act_subject *subject);
bool act_changes_ban(const struct act *act, const struct act_subject *subject);
/* Does it set or lift bans without removing anybody? Members are not notified of that. */
bool act_only_bans(const struct act *act);

/* Does the act leave this subject as it is, while an earlier call could still change it? */
bool act_leaves_trace(const struct act *act, const struct act_subject *subject);
bool act_needs_trace(const struct act *act);

#endif
