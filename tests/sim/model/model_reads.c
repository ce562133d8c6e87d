/* Every answer to a read, held against the model. */
#include <string.h>

#include "base/bytes.h"
#include "tests/sim/model/model.h"

static const char *id_short(const struct id *id)
{
    static char text[4][ID_TEXT_BYTES];
    static unsigned next;
    char *out = text[next++ % 4];
    id_to_text(id, out);
    return out;
}

/* History. */

static bool is_between(const struct id *id, const struct message_history_read *asked)
{
    return (id_is_zero(&asked->before) || id_compare(id, &asked->before) < 0) &&
           (id_is_zero(&asked->after) || id_compare(id, &asked->after) > 0);
}

/* Did the answer cover the place of this id? */
static bool is_covered(const struct id *id, const struct message_history_read *asked,
                       const struct message_history *answer)
{
    if (!is_between(id, asked)) {
        return false;
    }
    if (!answer->more) {
        return true;
    }
    int order = id_compare(id, &answer->next);
    return asked->oldest_first ? order <= 0 : order >= 0;
}

static bool is_returned(const struct id *id, bool oldest_first,
                        const struct message_history *answer)
{
    uint32_t low = 0;
    uint32_t high = answer->row_count;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        int order = id_compare(&answer->rows[middle].message, id);
        if (order == 0) {
            return true;
        }
        if (oldest_first ? order < 0 : order > 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return false;
}

/* What stays cannot be known: only of two bodies, and nothing of either is shown. */
static void check_undecided(struct model *model, const struct model_read *read,
                            const struct model_conversation *conversation,
                            const struct model_message *message,
                            const struct message_history_row *row)
{
    if (message->other == NULL && !message->has_rival) {
        findings_add(model->findings, "%s read %s in %s as undecided, of which there is one body",
                     read->who, id_short(&row->message), conversation->name);
    }
    if (row->content.size > 0 || row->edited.size > 0 || row->is_deleted) {
        findings_add(model->findings, "%s read %s in %s as undecided, and with a content",
                     read->who, id_short(&row->message), conversation->name);
    }
}

static void check_row(struct model *model, const struct model_read *read,
                      const struct model_conversation *conversation, const struct id *reader,
                      const struct message_history_row *row)
{
    struct model_message *message = model_message(conversation, &row->message);
    if (message == NULL) {
        findings_add(model->findings, "%s read %s in %s, which nobody sent there", read->who,
                     id_short(&row->message), conversation->name);
        return;
    }
    if (row->is_undecided) {
        check_undecided(model, read, conversation, message, row);
        return;
    }
    model_row_changes(model, read, message, row);
    if (row->is_deleted) {
        return;
    }
    model_puts_seen(model, read, reader, message, row);
    const struct model_message *body = model_body(message, row->content);
    bool may_be_rival = message->has_rival && !read->is_quorum;
    if (body == NULL && may_be_rival) {
        return; /* with a lifetime of its own */
    }
    if (model_must_be_over(model, message, read->start_us)) {
        findings_add(model->findings, "%s read %s in %s, whose lifetime is over", read->who,
                     id_short(&row->message), conversation->name);
    }
    if (body == NULL) {
        findings_add(model->findings, "%s read %s in %s with other content than was sent",
                     read->who, id_short(&row->message), conversation->name);
    } else if (model_body_is_refused(body)) {
        findings_add(model->findings, "%s read %s in %s, whose send was refused", read->who,
                     id_short(&row->message), conversation->name);
    }
}

static void check_order(struct model *model, const struct model_read *read,
                        const struct message_history_read *asked,
                        const struct message_history *answer)
{
    for (uint32_t i = 0; i < answer->row_count; i++) {
        if (!is_between(&answer->rows[i].message, asked)) {
            findings_add(model->findings, "%s read a row outside of its bounds", read->who);
            return;
        }
        if (i > 0) {
            int order = id_compare(&answer->rows[i - 1].message, &answer->rows[i].message);
            if (asked->oldest_first ? order >= 0 : order <= 0) {
                findings_add(model->findings, "%s read rows out of order, or one twice", read->who);
                return;
            }
        }
    }
    if (asked->limit != 0 && answer->row_count > asked->limit) {
        findings_add(model->findings, "%s got %u rows, asked for %u", read->who, answer->row_count,
                     asked->limit);
    }
    if (answer->more && !is_between(&answer->next, asked)) {
        findings_add(model->findings, "%s got a page that leads nowhere", read->who);
    }
}

static bool is_known_before(const struct model_message *message, uint64_t at_us)
{
    return message->known_at_us < at_us ||
           (message->other != NULL && message->other->known_at_us < at_us);
}

static void check_missing(struct model *model, const struct model_read *read,
                          const struct model_conversation *conversation,
                          const struct message_history_read *asked,
                          const struct message_history *answer, uint64_t now_us)
{
    uint32_t end = id_is_zero(&asked->before) ? conversation->message_count
                                              : model_message_place(conversation, &asked->before);
    uint32_t first = model_message_place(conversation, &asked->after);
    if (answer->more) {
        uint32_t place = model_message_place(conversation, &answer->next);
        first = !asked->oldest_first && place > first ? place : first;
        end = asked->oldest_first && place < end ? place : end;
    }
    for (uint32_t i = first; i < end; i++) {
        const struct model_message *message = conversation->messages[i];
        if ((asked->without_deleted && !model_change_is_refused(&message->deletion)) ||
            model_may_be_over(model, message, now_us) ||
            model_may_be_hidden(model, message, &asked->reader)) {
            continue;
        }
        if (is_known_before(message, read->start_us) && is_covered(&message->id, asked, answer) &&
            !is_returned(&message->id, asked->oldest_first, answer)) {
            findings_add(model->findings,
                         "%s did not read %s in %s, known since %.6f s, reading since %.6f s",
                         read->who, id_short(&message->id), conversation->name,
                         (double)message->known_at_us / 1e6, (double)read->start_us / 1e6);
        }
    }
}

static void note_known(struct model *model, struct model_conversation *conversation,
                       const struct message_history *answer, uint64_t now_us)
{
    for (uint32_t i = 0; i < answer->row_count; i++) {
        struct model_message *message = model_message(conversation, &answer->rows[i].message);
        struct model_message *body =
            message == NULL ? NULL : model_body(message, answer->rows[i].content);
        if (body != NULL) {
            model_message_known(model, body, now_us);
        }
        if (message != NULL) {
            model_changes_known(message, &answer->rows[i], now_us);
        }
    }
}

static void check_pinned(struct model *model, const struct model_read *read,
                         const struct message_history *answer)
{
    for (uint32_t i = 0; i < answer->row_count; i++) {
        if (id_is_zero(&answer->rows[i].pinned_by) || answer->rows[i].is_deleted) {
            findings_add(model->findings, "%s read %s among the pinned ones, and it is not",
                         read->who, id_short(&answer->rows[i].message));
        }
    }
}

void model_history_seen(struct model *model, const struct model_read *read,
                        const struct message_history_read *asked,
                        const struct message_history *answer, uint64_t now_us)
{
    uint32_t index = model_conversation_by_id(model, &asked->conversation);
    struct model_conversation *conversation = &model->conversations[index];
    for (uint32_t i = 0; i < answer->row_count; i++) {
        if (asked->without_deleted && answer->rows[i].is_deleted) {
            findings_add(model->findings, "%s read a deleted message, and wanted none", read->who);
        }
        check_row(model, read, conversation, &asked->reader, &answer->rows[i]);
    }
    check_order(model, read, asked, answer);
    if (asked->only_pinned) {
        check_pinned(model, read, answer);
    } else if (read->is_quorum) {
        check_missing(model, read, conversation, asked, answer, now_us);
        note_known(model, conversation, answer, now_us);
    }
}

/* Marks. */

static void check_mark(struct model *model, const struct model_read *read, const char *what,
                       struct model_mark *mark, const struct id *value, uint64_t now_us)
{
    if (!read->is_quorum) {
        return;
    }
    struct id floor = model_mark_floor(mark, read->start_us);
    if (id_compare(value, &floor) < 0) {
        findings_add(model->findings, "%s: %s went back from %s to %s", read->who, what,
                     id_short(&floor), id_short(value));
    }
    model_mark_known(mark, value, now_us);
}

static void check_asked(struct model *model, const struct model_read *read, const char *what,
                        const struct model_mark *mark, const struct id *value)
{
    if (!model_mark_was_asked(mark, value)) {
        findings_add(model->findings, "%s: %s is %s, which nobody asked for, or was refused",
                     read->who, what, id_short(value));
    }
}

/* Inboxes. */

static void check_last(struct model *model, const struct model_read *read,
                       const struct model_conversation *conversation, const struct id *last)
{
    if (id_is_zero(last)) {
        return;
    }
    const struct model_message *message = model_message(conversation, last);
    if (message == NULL || model_message_is_refused(message)) {
        findings_add(model->findings, "%s: the newest message of %s is %s, which was not sent",
                     read->who, conversation->name, id_short(last));
    }
}

/* Was it set anew by somebody who had waited for it, before it was read? */
static bool is_replaced(const struct model_read *read, const struct model_member *member,
                        uint64_t known_at_us)
{
    for (uint32_t i = 0; read->is_quorum && i < member->choice_count; i++) {
        const struct model_choice *later = &member->choices[i];
        if (later->known_at_us < read->start_us && later->asked_at_us > known_at_us) {
            return true;
        }
    }
    return false;
}

/* Of a flag it is known by which choices it may have been set or not: those whose number has the
 * bit, or has not. */
static void check_flag(struct model *model, const struct model_read *read,
                       const struct model_member *member, const char *what, bool is_set,
                       uint64_t bit)
{
    bool may_be = !is_set && !is_replaced(read, member, 0);
    for (uint32_t i = 0; i < member->choice_count && !may_be; i++) {
        const struct model_choice *choice = &member->choices[i];
        may_be = !choice->is_refused && ((choice->value & bit) != 0) == is_set &&
                 !is_replaced(read, member, choice->known_at_us);
    }
    if (!may_be) {
        findings_add(model->findings, "%s: a conversation is %s%s, which was set anew", read->who,
                     is_set ? "" : "not ", what);
    }
}

/* What was set was not set anew by somebody who had waited for it. */
static void check_choice(struct model *model, const struct model_read *read,
                         const struct model_member *member, const char *what, uint64_t value)
{
    uint64_t replaced_at_us = 0; /* by 0, at the beginning */
    bool is_asked = value == 0;
    for (uint32_t i = 0; i < member->choice_count; i++) {
        const struct model_choice *choice = &member->choices[i];
        if (choice->value == value && !choice->is_refused) {
            is_asked = true;
            replaced_at_us = choice->known_at_us;
        }
    }
    for (uint32_t i = 0; read->is_quorum && i < member->choice_count; i++) {
        const struct model_choice *later = &member->choices[i];
        if (later->known_at_us < read->start_us && later->asked_at_us > replaced_at_us) {
            findings_add(model->findings, "%s: %s is %llu, which was set anew to %llu", read->who,
                         what, (unsigned long long)value, (unsigned long long)later->value);
        }
    }
    if (!is_asked) {
        findings_add(model->findings, "%s: %s is %llu, which nobody asked for", read->who, what,
                     (unsigned long long)value);
    }
}

/* Newest messages, as a history shows them. */
static void check_previews(struct model *model, const struct model_read *read,
                           const struct message_inbox_read *asked,
                           const struct message_inbox *answer)
{
    for (uint32_t i = 0; i < answer->preview_count; i++) {
        const struct message_history_row *row = &answer->previews[i];
        uint32_t index = model_conversation_by_id(model, &answer->rows[i].conversation);
        if (!id_is_zero(&row->message) && index != UINT32_MAX) {
            struct model_read preview = *read;
            preview.is_preview = true;
            check_row(model, &preview, &model->conversations[index], &asked->user, row);
        }
    }
}

static void check_inbox_row(struct model *model, const struct model_read *read, uint32_t user,
                            const struct message_inbox_row *row, uint64_t now_us)
{
    uint32_t index = model_conversation_by_id(model, &row->conversation);
    struct model_member *member = index == UINT32_MAX ? NULL : model_member(model, index, user);
    if (member == NULL || member->asked_at_us == NEVER) {
        findings_add(model->findings, "%s has a conversation in the inbox that is not theirs",
                     read->who);
        return;
    }
    check_last(model, read, &model->conversations[index], &row->last);
    check_asked(model, read, "the read marker", &member->marker, &row->marker);
    check_mark(model, read, "the read marker", &member->marker, &row->marker, now_us);
    /* A channel that cannot be read now is listed without what is new in it. */
    if (row->has_unread) {
        check_mark(model, read, "the newest message", &member->last, &row->last, now_us);
    }
    check_choice(model, read, member, "the end of silence", row->muted_until_ms);
    check_choice(model, read, member, "the draft",
                 row->draft.size == 9 ? bytes_get_u64_be(row->draft.data + 1) : 0);
    check_flag(model, read, member, "archived", row->is_archived, 1);
    check_flag(model, read, member, "pinned", row->is_pinned, 2);
}

/* Newest first; of one newest message, the highest conversation first. */
static bool inbox_is_ahead(const struct id *last, const struct id *conversation,
                           const struct id *other_last, const struct id *other_conversation)
{
    int order = id_compare(last, other_last);
    return order > 0 || (order == 0 && id_compare(conversation, other_conversation) > 0);
}

static void check_inbox_order(struct model *model, const struct model_read *read,
                              const struct message_inbox_read *asked,
                              const struct message_inbox *answer)
{
    const struct id *last = &asked->after_last;
    const struct id *conversation = &asked->after;
    for (uint32_t i = 0; i < answer->row_count; i++) {
        const struct message_inbox_row *row = &answer->rows[i];
        bool has_before = i > 0 || !id_is_zero(&asked->after);
        if (has_before && !inbox_is_ahead(last, conversation, &row->last, &row->conversation)) {
            findings_add(model->findings, "%s got an inbox out of order, or a row twice",
                         read->who);
        }
        last = &row->last;
        conversation = &row->conversation;
    }
    if (asked->limit != 0 && answer->row_count > asked->limit) {
        findings_add(model->findings, "%s got %u rows of an inbox, asked for %u", read->who,
                     answer->row_count, asked->limit);
    }
    if (answer->row_count == 0 && answer->more) {
        findings_add(model->findings, "%s got an empty page of an inbox with more to come",
                     read->who);
    }
}

static bool inbox_has(const struct message_inbox *answer, const struct id *conversation)
{
    for (uint32_t i = 0; i < answer->row_count; i++) {
        if (id_equal(&answer->rows[i].conversation, conversation)) {
            return true;
        }
    }
    return false;
}

/* A first page holds all that was known to come before its last row; of channels only such as could
 * be read, which the audit looks after. */
static void check_inbox_missing(struct model *model, const struct model_read *read, uint32_t user,
                                const struct message_inbox *answer)
{
    for (uint32_t i = 0; i < model->conversation_count; i++) {
        const struct id *conversation = &model->conversations[i].id;
        struct model_member *member = model_member(model, i, user);
        if (member == NULL || inbox_has(answer, conversation) ||
            model->conversations[i].member_count > model->group_max) {
            continue;
        }
        struct id floor = model_mark_floor(&member->last, read->start_us);
        const struct message_inbox_row *end =
            answer->more && answer->row_count > 0 ? &answer->rows[answer->row_count - 1] : NULL;
        if (!id_is_zero(&floor) &&
            (end == NULL || inbox_is_ahead(&floor, conversation, &end->last, &end->conversation))) {
            findings_add(model->findings, "%s: %s is missing in the inbox of user %u", read->who,
                         model->conversations[i].name, user);
        }
    }
}

void model_inbox_seen(struct model *model, const struct model_read *read,
                      const struct message_inbox_read *asked, const struct message_inbox *answer,
                      uint64_t now_us)
{
    uint32_t user = model_user_by_id(model, &asked->user);
    check_inbox_order(model, read, asked, answer);
    check_previews(model, read, asked, answer);
    if (read->is_quorum && id_is_zero(&asked->after) && asked->list == 0) {
        check_inbox_missing(model, read, user, answer);
    }
    for (uint32_t i = 0; i < answer->row_count; i++) {
        check_inbox_row(model, read, user, &answer->rows[i], now_us);
    }
}

/* Members. */

static const struct message_member_row *row_of_user(const struct message_members *answer,
                                                    const struct id *user)
{
    for (uint32_t i = 0; i < answer->row_count; i++) {
        if (id_equal(&answer->rows[i].user, user)) {
            return &answer->rows[i];
        }
    }
    return NULL;
}

static void check_member_row(struct model *model, const struct model_read *read, uint32_t index,
                             const struct message_member_row *row, uint64_t now_us)
{
    uint32_t user = model_user_by_id(model, &row->user);
    struct model_member *member = user == UINT32_MAX ? NULL : model_member(model, index, user);
    if (member == NULL || member->asked_at_us == NEVER) {
        findings_add(model->findings, "%s: %s has a member nobody added", read->who,
                     model->conversations[index].name);
        return;
    }
    if (!slice_equal(row->name, slice_of_text(model->users[user].name))) {
        findings_add(model->findings, "%s: user %u has another name", read->who, user);
    }
    check_asked(model, read, "a member's read mark", &member->marker, &row->read_up_to);
    check_mark(model, read, "a member's read mark", &member->read_up_to, &row->read_up_to, now_us);
    check_mark(model, read, "a member's delivered mark", &member->delivered, &row->delivered_up_to,
               now_us);
    if (!model_mark_was_asked(&member->marker, &row->delivered_up_to)) {
        check_asked(model, read, "a member's delivered mark", &member->delivered,
                    &row->delivered_up_to);
    }
    if (id_compare(&row->delivered_up_to, &row->read_up_to) < 0) {
        findings_add(model->findings, "%s: user %u has read what was not delivered", read->who,
                     user);
    }
}

void model_members_seen(struct model *model, const struct model_read *read,
                        const struct message_members_read *asked,
                        const struct message_members *answer, uint64_t now_us)
{
    uint32_t index = model_conversation_by_id(model, &asked->conversation);
    struct model_conversation *conversation = &model->conversations[index];
    for (uint32_t i = 0; i < answer->row_count; i++) {
        check_member_row(model, read, index, &answer->rows[i], now_us);
    }
    for (uint32_t i = 0; i < conversation->member_count && !answer->more; i++) {
        const struct model_member *member = &conversation->members[i];
        const struct id *user = &model->users[member->user].id;
        if (read->is_quorum && member->known_at_us < read->start_us &&
            id_compare(user, &asked->after) > 0 && row_of_user(answer, user) == NULL) {
            findings_add(model->findings, "%s: user %u is missing among the members of %s",
                         read->who, member->user, conversation->name);
        }
    }
}
