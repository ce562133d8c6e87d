#include "node/core/coordinator/members/act_rules.h"

#include "base/assert.h"
#include "node/core/machine/answer.h"

struct act_subject *act_subject_find(const struct act *act, const struct id *user)
{
    for (uint32_t low = 0, high = act->subject_count; low < high;) {
        uint32_t middle = low + (high - low) / 2;
        int order = id_compare(&act->subjects[middle].user, user);
        if (order == 0) {
            return &act->subjects[middle];
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return NULL;
}

/* An import says who was there at some time, and so undoes nobody's going. */
bool act_is_of_the_past(const struct act *act)
{
    return act->created_at_ms != 0 && act->by.size == 0;
}

bool act_changes(const struct act *act, const struct act_subject *subject)
{
    const struct member_row *was = &subject->was;
    if (act->absent != NULL || act->ban == BAN_LIFT || was->banned_name.size > 0) {
        return false;
    }
    switch ((enum act_kind)act->kind) {
    case ACT_ADD:
        return act_is_of_the_past(act) ? !was->is_known : !was->is_in;
    case ACT_REMOVE:
        return was->is_in;
    case ACT_ROLE:
        return was->is_in && was->role != act->role;
    case ACT_SET:
        break;
    }
    return false;
}

bool act_changes_ban(const struct act *act, const struct act_subject *subject)
{
    /* An act that bans an owner may go on as one that appoints the successor. */
    return act->kind == ACT_REMOVE && !subject->was.is_erased &&
           act->ban == (subject->was.banned_name.size > 0 ? BAN_LIFT : BAN_SET);
}

bool act_only_bans(const struct act *act)
{
    bool only_bans = act->ban != BAN_UNCHANGED;
    for (uint32_t i = 0; only_bans && i < act->subject_count; i++) {
        only_bans = !act_changes(act, &act->subjects[i]);
    }
    return only_bans;
}

/* Only members leave traces, so a stranger can neither add rows nor make the others reload their
 * members. Only those who could have removed an absent user keep that user out. */
bool act_leaves_trace(const struct act *act, const struct act_subject *subject)
{
    if (act->is_pair || act_is_of_the_past(act) || (act->by.size > 0 && !act->actor_was.is_in)) {
        return false;
    }
    if (act->absent != NULL &&
        (subject->was.is_in || (act->by.size > 0 && act->actor_was.role == MEMBER_PLAIN))) {
        return false;
    }
    return !subject->was.is_erased && !act_changes(act, subject) &&
           !act_changes_ban(act, subject) &&
           (act->is_prompt || subject->was.newest < act->call.stamp);
}

bool act_needs_trace(const struct act *act)
{
    for (uint32_t i = 0; i < act->subject_count; i++) {
        if (act_leaves_trace(act, &act->subjects[i])) {
            return true;
        }
    }
    return false;
}

static struct act_verdict verdict(enum columba_error error, const char *text,
                                  const struct act_subject *about)
{
    return (struct act_verdict){.error = error, .text = text, .about = about};
}

/* Whom the act names has to be there; whoever left may be removed again. */
static struct act_verdict subjects_judge(const struct act *act)
{
    struct act_verdict found = {.error = COLUMBA_OK, .changes = act->kind == ACT_SET};
    for (uint32_t i = 0; i < act->subject_count; i++) {
        const struct act_subject *subject = &act->subjects[i];
        if (act->kind == ACT_ADD && subject->was.is_erased) {
            return verdict(ERR_NOT_ALLOWED, "was erased and cannot rejoin this conversation",
                           subject);
        }
        if (act->kind == ACT_ADD && subject->was.banned_name.size > 0 && !act_is_of_the_past(act)) {
            return verdict(ERR_NOT_ALLOWED, "is banned from this conversation: lift the ban first",
                           subject);
        }
        if (act->ban != BAN_UNCHANGED) {
            found.changes |= act_changes_ban(act, subject);
            continue;
        }
        bool is_there = act->kind == ACT_ADD || act->kind == ACT_SET ||
                        (act->kind == ACT_REMOVE ? subject->was.is_known : subject->was.is_in);
        if (!is_there) {
            return verdict(ERR_NOT_A_MEMBER, "is not in the conversation", subject);
        }
        found.changes = found.changes || act_changes(act, subject);
    }
    return found;
}

static bool is_actor(const struct act *act, const struct act_subject *subject)
{
    return id_equal(&act->actor, &subject->user);
}

static bool may_remove(const struct act *act, const struct act_subject *subject)
{
    uint8_t role = act->actor_was.role;
    return is_actor(act, subject) || role == MEMBER_OWNER ||
           (role == MEMBER_ADMIN && subject->was.role == MEMBER_PLAIN);
}

static struct act_verdict actor_judge(const struct act *act)
{
    COLUMBA_ASSERT(act->by.size > 0 && act->actor_was.is_in);
    bool is_owner = act->actor_was.role == MEMBER_OWNER;
    bool is_admin = is_owner || act->actor_was.role == MEMBER_ADMIN;
    const bool only_leaves =
        act->kind == ACT_REMOVE && act->subject_count == 1 && is_actor(act, &act->subjects[0]);
    if (act->actor_was.is_blocked && (act->is_pair || act->has_blocked) && !only_leaves) {
        return verdict(ERR_NOT_ALLOWED, MEMBER_BLOCKED_TEXT, NULL);
    }
    switch ((enum act_kind)act->kind) {
    case ACT_ADD:
        if (act->role != MEMBER_PLAIN && !is_owner) {
            return verdict(ERR_NOT_ALLOWED, "only an owner may change roles", NULL);
        }
        if (act->may_add == ADMINS_MAY && !is_admin) {
            return verdict(ERR_NOT_ALLOWED,
                           "only admins and owners may add members to this conversation", NULL);
        }
        break;
    case ACT_REMOVE:
        for (uint32_t i = 0; i < act->subject_count; i++) {
            if (act_changes(act, &act->subjects[i]) && !may_remove(act, &act->subjects[i])) {
                return verdict(
                    ERR_NOT_ALLOWED,
                    "can be removed only by an owner; admins may remove ordinary members only",
                    &act->subjects[i]);
            }
        }
        break;
    case ACT_ROLE:
        if (!is_owner) {
            return verdict(ERR_NOT_ALLOWED, "only an owner may change roles", NULL);
        }
        break;
    case ACT_SET:
        if (!is_admin && !act->is_pair) {
            return verdict(ERR_NOT_ALLOWED,
                           "only admins and owners may change the conversation's settings", NULL);
        }
        if (act->is_pair && act->settings.may_send == ADMINS_MAY) {
            return verdict(ERR_NOT_ALLOWED,
                           "a direct conversation has no admins, so nobody could send: block the "
                           "other user instead",
                           NULL);
        }
        break;
    }
    return (struct act_verdict){.error = COLUMBA_OK, .changes = true};
}

/* It removes only such as had gone by the time the actor left: a call that is repeated. */
static bool repeats_leaving(const struct act *act)
{
    bool repeats = act->kind == ACT_REMOVE && act->actor_was.is_known;
    repeats = repeats && act->ban == BAN_UNCHANGED;
    for (uint32_t i = 0; repeats && i < act->subject_count; i++) {
        const struct member_row *was = &act->subjects[i].was;
        repeats = was->is_known && !was->is_in && was->newest <= act->actor_was.newest;
    }
    return repeats;
}

struct act_verdict act_judge(const struct act *act)
{
    /* First: every other verdict tells who is in the conversation, and with which role. */
    if (act->by.size > 0 && !act->actor_was.is_in && !repeats_leaving(act)) {
        return act->is_pair /* as in admission.h */
                   ? verdict(ERR_UNKNOWN_CONVERSATION, NULL, NULL)
                   : verdict(ERR_NOT_A_MEMBER, "the acting user is not in the conversation", NULL);
    }
    if (act->ban != BAN_UNCHANGED && act->by.size > 0 && act->actor_was.role == MEMBER_PLAIN) {
        return verdict(ERR_NOT_ALLOWED, "only admins and owners may ban and unban", NULL);
    }
    if (act->ban == BAN_SET && act_subject_find(act, &act->actor) != NULL) {
        return verdict(ERR_INVALID, "users cannot ban themselves: leave instead", NULL);
    }
    const uint8_t encryption = act->settings.encryption;
    if (encryption != ENCRYPTION_UNSET && encryption < act->encryption) {
        return verdict(
            ERR_NOT_ALLOWED,
            "the conversation is permanently encrypted: create another for plain messages", NULL);
    }
    /* Unlike a title it is not ignored, because the caller would rely on it. */
    if (act->creates && encryption > act->encryption) {
        return verdict(
            ERR_NOT_ALLOWED,
            "the conversation exists with another encryption setting: change that setting instead",
            NULL);
    }
    struct act_verdict found = subjects_judge(act);
    if (found.error != COLUMBA_OK || !found.changes) {
        return found;
    }
    if (act->is_pair && act->kind != ACT_SET) {
        return verdict(ERR_INVALID, "the members of a direct conversation cannot be changed", NULL);
    }
    if (act->by.size == 0) {
        return found;
    }
    return actor_judge(act);
}

void act_refuse(struct core *core, struct op *op, const struct act_verdict *verdict)
{
    COLUMBA_ASSERT(verdict->error != COLUMBA_OK);
    struct slice text = slice_of_text(verdict->text == NULL ? "" : verdict->text);
    if (verdict->about != NULL) {
        struct slice name = verdict->about->name;
        uint8_t *said = op_allocate(op, name.size + 1 + text.size);
        if (said != NULL) {
            memcpy(said, name.data, name.size);
            said[name.size] = ' ';
            memcpy(said + name.size + 1, text.data, text.size);
            text = slice_of(said, name.size + 1 + text.size);
        }
    }
    op->status = (struct message_status){.error = verdict->error, .text = text};
    op_finish(core, op);
}
