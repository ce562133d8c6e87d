#include "client/runtime/library.h"
#include "client/secure/device.h"
#include "client/secure/messages/envelope.h"
#include "client/secure/file.h"
#include "client/secure/groups/audience.h"
#include "client/secure/device_lists/known.h"
#include "client/secure/refusal.h"
#include "client/secure/messages/withheld.h"
#include "client/secure/messages/wrap.h"
#include "proto/content.h"
#include "proto/file_rows.h"

/* ---- sending ---- */

/* The message is stored in any case. After a passing error, the next one tries again. */
static void setting_changed(struct device *device, const struct answer *answer)
{
    if (answer->error->code == COLUMBA_ERROR_NOT_ALLOWED) {
        device->group->denied_version = device->unset_version;
    }
    task_finish(device);
}

/* Devices show a conversation with a ciphertext as encrypted, so the nodes must reject plain text
 * there. A rejected message must change nothing, which is why the setting comes second. */
static void message_acknowledged(struct device *device)
{
    const struct task *task = device_task(device);
    withheld_note_sent(device, false);
    if (task->kind != TEXT_MESSAGE || device->unset_version == 0 ||
        device->unset_version == device->group->denied_version) {
        task_finish(device);
        return;
    }
    device_ask(device,
               &(struct ask){.type = ASK_ENCRYPT,
                             .may_fail = true,
                             .of.change = {.conversation = task->conversation, .by = device->user}},
               setting_changed);
}

static void message_sent(struct device *device, const struct answer *answer)
{
    (void)answer;
    message_acknowledged(device);
}

/* The outer media URL of the task's text. NULL: none, or the task has failed. */
static const char *file_declare(struct device *device)
{
    const struct task *task = device_task(device);
    const struct slice url = file_url_of_content(task->body);
    char *declaration = url.size > 0 ? task_allocate(device, url.size + 1) : NULL;
    if (declaration != NULL && file_declaration_make(url, declaration)) {
        return declaration;
    }
    return task->kind == TEXT_EDIT ? FILE_SCHEME : NULL;
}

/* What the nodes have to know of it: how long they keep it, and which file it needs. */
static struct ask sealed_ask(struct device *device)
{
    const struct slice sealed = device->sealed;
    const struct task *task = device_task(device);
    struct columba_envelope *open = task_allocate(device, sizeof(*open));
    struct ask ask = {.type = ASK_SEND};
    const char *file = open == NULL || task->kind == TEXT_REACTION ? NULL : file_declare(device);
    if (open == NULL || device->is_over) {
        return (struct ask){.type = ASK_NOTHING};
    }
    if (task->kind == TEXT_MESSAGE) {
        open->lifetime_s = content_lifetime(task->body);
        ask.of.send = (struct columba_message_send){.move_after_ms = task->move_after_ms,
                                                    .from = device->user,
                                                    .to = task->conversation,
                                                    .body = sealed.data,
                                                    .body_bytes = sealed.size,
                                                    .type = COLUMBA_TYPE_SECURE,
                                                    .media_url = file,
                                                    .message = &task->message,
                                                    .envelope = open};
    } else if (task->kind == TEXT_EDIT) {
        ask.type = ASK_EDIT;
        ask.of.edit = (struct columba_message_edit){.from = device->user,
                                                    .conversation = task->conversation,
                                                    .message = task->message,
                                                    .change = &task->change,
                                                    .body = sealed.data,
                                                    .body_bytes = sealed.size,
                                                    .media_url = file,
                                                    .type = COLUMBA_TYPE_SECURE};
    } else {
        ask.type = ASK_REACT;
        ask.of.react = (struct sealed_reaction){.react = {.from = device->user,
                                                          .conversation = task->conversation,
                                                          .message = task->message,
                                                          .change = &task->change},
                                                .sealed = sealed};
    }
    return ask;
}

static void sealed_send(struct device *device)
{
    const struct ask ask = sealed_ask(device);
    if (ask.type != ASK_NOTHING) {
        device_ask(device, &ask, message_sent);
    }
}

/* Where the count is lost the text is sent all the same, and the next one waits for its own. */
static struct ask pair_ask(struct device *device, size_t index)
{
    struct ask ask = index == 0 ? sealed_ask(device) : rollback_count_ask(device);
    ask.may_fail = index == 1;
    return ask;
}

static void pair_told(struct device *device, size_t index, const struct answer *answer)
{
    if (index == 1) {
        rollback_count_told(device, answer);
    }
}

/* One that was unlinked may not have heard of it yet, and no message lets it in. */
static void outsider_refuse(struct device *device)
{
    task_fail(device, ERR_NOT_ALLOWED, "%s", device->is_listed ? NOT_IN_TEXT : NOT_LISTED_TEXT);
}

/* A change lives as long as its message, and names none. */
static size_t label_make(struct device *device, uint8_t *out)
{
    struct task *task = device_task(device);
    struct label label = {.message = id_in(&task->message)};
    if (task->kind == TEXT_MESSAGE) {
        label.retention_s = task->retention_s = device->retention_s;
        withheld_name_previous(device, &label);
    }
    return label_write(&label, out);
}

/* Whether a device with a user's identity accepts this user's device list. False too where the
 * task has failed. */
static bool users_accept(struct device *device, const char *user)
{
    const struct roster_judge judge = {.cluster = device->judge.cluster};
    struct known known;
    struct roster read;
    return known_read(device, slice_of_text(user), &known) && known.roster.device_count > 0 &&
           roster_read(slice_of_text(user), known.roster.bytes, &judge, &read) == NULL;
}

/* Devices that a service or an operator vouches for are accepted only by their like
 * (device_speak_as). False: a member would reject the text, or the file fails; the task is over. */
static bool identity_check(struct device *device)
{
    struct member_group *group = device->group;
    const uint64_t epoch = mls_group_epoch(group->mls);
    struct names users = {.count = 0};
    if (device->judge.takes == CERTIFICATE_NONE || epoch < group->trusted_until) {
        return true;
    }
    if (!users_accept(device, device->user) && (device->is_over || !group_users(device, &users))) {
        return false;
    }
    for (size_t i = 0; i < users.count && !device->is_over; i++) {
        if (users_accept(device, users.names[i])) {
            task_fail(device, ERR_NOT_ALLOWED,
                      "%s's devices would reject this message, because this device was set up with "
                      "a service or operator identity: use %s's own user identity",
                      users.names[i], device->user);
        }
    }
    if (!device->is_over) {
        group->trusted_until = epoch + 1;
    }
    return !device->is_over;
}

static void text_seal(struct device *device, bool has_newcomer)
{
    struct task *task = device_task(device);
    if (!identity_check(device) || !envelope_restore(device) || !moves_prepare(device)) {
        return;
    }
    device->wrap_key = NULL;
    const struct slice body = has_newcomer ? wrap_task_seal(device) : task->body;
    device->signed_body = body;
    if (device->is_over) {
        return;
    }
    uint8_t *text = task_allocate(device, TEXT_HEAD_BYTES + body.size);
    bool is_covered;
    if (text == NULL || !rollback_prepare(device, &is_covered)) {
        return;
    }
    text[0] = TEXT_FORM;
    text[1] = task->kind;
    if (body.size > 0) {
        memcpy(text + TEXT_HEAD_BYTES, body.data, body.size);
    }
    uint8_t label[LABEL_MAX_BYTES];
    const size_t label_bytes = label_make(device, label);
    struct mls_buffer sealed;
    device->storing = task;
    enum mls_error error =
        mls_group_encrypt(device->group->mls, slice_of(text, TEXT_HEAD_BYTES + body.size),
                          slice_of(label, label_bytes), &sealed);
    device->storing = NULL;
    if (!task_is_well(device, error, "encrypting the message")) {
        return;
    }
    device->sealed = task_copy(device, mls_buffer_done(&sealed));
    mls_buffer_clear(&sealed);
    if (device->sealed.data != NULL && is_covered) {
        device_ask_each(device, 2, pair_ask, pair_told, message_acknowledged);
    } else if (device->sealed.data != NULL) {
        rollback_count(device, sealed_send);
    }
}

static bool group_has_other_user(const struct device *device)
{
    struct mls_credential_view member;
    for (uint32_t leaf = 0; mls_group_next_member(device->group->mls, &leaf, &member); leaf++) {
        if (!slice_equal(credential_user(member.identity), slice_of_text(device->user))) {
            return true;
        }
    }
    return false;
}

/* A note to oneself is fine. The error is retryable, so a store keeps the message queued. */
static void recipients_listed(struct device *device)
{
    for (size_t i = 0; i < device->members.count; i++) {
        if (strcmp(device->members.names[i], device->user) != 0) {
            if (device->absent != NULL) {
                device->group->compare_again_s = 0; /* the next attempt looks for devices at once */
            }
            task_fail(device, ERR_STALE_MEMBERS,
                      "nobody could read this message, because %.128s has no encrypting device "
                      "yet. Send again later; a device store does so by itself",
                      device->members.names[i]);
            return;
        }
    }
    text_seal(device, false);
}

static void message_seal(struct device *device)
{
    if (!group_is_ours(device)) {
        people_enter(device, outsider_refuse);
    } else if (device_task(device)->kind != TEXT_MESSAGE) {
        audience_check(device, text_seal);
    } else if (!group_has_other_user(device)) {
        members_list(device, recipients_listed);
    } else {
        text_seal(device, false);
    }
}

static void message_entered(struct device *device)
{
    members_settle(device, message_seal);
}

/* Mostly nothing has happened since the last text: the epoch has not ended, and the members are the
 * same. Both are asked at once; whatever else the answers say is left to the long way. */
static struct ask news_ask(struct device *device, size_t index)
{
    return index == 0 ? (struct ask){.type = ASK_REGISTER,
                                     .of.name = group_register(device,
                                                               mls_group_epoch(device->group->mls))}
                      : (struct ask){.type = ASK_CONVERSATION,
                                     .of.name = device_task(device)->conversation};
}

static void news_told(struct device *device, size_t index, const struct answer *answer)
{
    if (index == 0) {
        device->has_news |= answer->value->value != NULL;
    } else {
        device->has_news |= !members_are_settled(device, answer->conversation->membership_version);
        device->retention_s = answer->conversation->retention_s;
        device->unset_version =
            answer->lacks_setting ? answer->conversation->membership_version : 0;
    }
}

static void news_known(struct device *device)
{
    if (device->has_news || !setback_is_checked(device)) {
        group_enter(device, message_entered);
    } else {
        message_seal(device);
    }
}

static bool group_is_at_rest(struct device *device)
{
    uint64_t read;
    return setback_is_checked(device) &&
           !mls_group_has_staged(device->group->mls, MLS_STAGED_OWN) &&
           file_read_epoch(device, &read) &&
           mls_group_epoch(device->group->mls) < read + MLS_PAST_EPOCHS_MAX;
}

static void message_admitted(struct device *device)
{
    bool is_stale = rollback_is_stale(device);
    if (device->is_over || !file_group(device)) {
        return;
    }
    is_stale = is_stale || moves_are_unannounced(device);
    if (!is_stale && group_is_at_rest(device)) {
        device->has_news = false;
        device_ask_each(device, 2, news_ask, news_told, news_known);
    } else if (!device->is_over) {
        (is_stale ? group_enter_renewed : group_enter)(device, message_entered);
    }
}

static void message_checked(struct device *device)
{
    people_admit(device, message_admitted);
}

void message_send(struct device *device)
{
    if (device->rollback.is_checked) {
        message_checked(device);
    } else {
        rollback_check(device, message_checked);
    }
}

/* ---- reading ---- */

static void unreadable(struct device *device, enum columba_error problem, const char *text)
{
    struct task *task = device_task(device);
    task->problem = problem;
    task->problem_text = text;
    task->body = slice_of(NULL, 0);
    task_finish(device);
}

/* What this device has written is kept without a key. */
static bool sender_fits(struct device *device)
{
    const char *from = device_task(device)->from;
    return device->sender.size == 0 ? strcmp(from, device->user) == 0
                                    : known_had(device, slice_of_text(from), device->sender);
}

static void text_deliver(struct device *device)
{
    const struct task *task = device_task(device);
    if (!wrap_is(task->kind, task->body) || wrap_task_open(device)) {
        task_finish(device);
    }
}

static void sender_looked(struct device *device)
{
    if (sender_fits(device)) {
        text_deliver(device);
    } else if (!device->is_over) {
        refusal_count_message(device, REFUSED_FORGERY);
        unreadable(device, ERR_WRONG_KEY,
                   "it was written by a device that is not in its sender's device list");
    }
}

/* Whoever is in the group may have let in a device under another's name. */
static void text_judge(struct device *device)
{
    const struct task *task = device_task(device);
    if (task->was_taken) {
        unreadable(device, ERR_WRONG_KEY, "it was already delivered to the application");
    } else if (task->is_copy) {
        /* A store that was restored sends again, and its next message names the copy. */
        if (sender_fits(device)) {
            const struct id copy = id_in(&task->message);
            (void)withheld_settle(device, &device->conversation, &copy);
        } else if (device->is_over) {
            return;
        }
        refusal_count_message(device, REFUSED_REPLAY);
        unreadable(device, ERR_WRONG_KEY,
                   "it repeats a message that this device received under another id");
    } else if (sender_fits(device)) {
        if (device->sender.size == 0) {
            withheld_note_sent(device, true);
        }
        text_deliver(device);
    } else if (!device->is_over) {
        people_look(device, &task->from, 1, sender_looked);
    }
}

/* Takes it, and its text with it. */
static enum mls_error message_open(struct device *device)
{
    const struct task *task = device_task(device);
    struct mls_event event;
    if (!sealed_is(task->body, MLS_IS_APPLICATION)) {
        return MLS_ERR_MALFORMED;
    }
    device->storing = task;
    device->can_wait = true;
    enum mls_error error = mls_group_process(device->group->mls, task->body, &event);
    device->can_wait = false;
    device->storing = NULL;
    mls_event_clear(&event);
    return error;
}

/* We have taken all commits that the nodes show us. What does not open proves nothing about who
 * wrote it, so the user is told what it may mean, and no more. */
static const char *unopened_text(enum mls_error error)
{
    switch (error) {
    case MLS_ERR_BAD_CIPHERTEXT:
        return "it was altered, or the nodes showed its sender a different group change: if this "
               "continues, compare the member list with the sender outside Columba";
    case MLS_ERR_FUTURE_EPOCH:
        return "it was forged, or the nodes are withholding a group change that its sender saw: if "
               "this continues, compare the member list with the sender outside Columba";
    default:
        return mls_error_text(error);
    }
}

/* Not what was sent while this device was out, or by itself before its file was put back. */
static void unopened_count(struct device *device, enum mls_error error)
{
    if (error == MLS_ERR_REPLAYED) {
        refusal_count_message(device, REFUSED_REPLAY);
    } else if (error == MLS_ERR_BAD_SIGNATURE || error == MLS_ERR_MALFORMED) {
        refusal_count_message(device, REFUSED_FORGERY);
    } else if ((error == MLS_ERR_BAD_CIPHERTEXT || error == MLS_ERR_FUTURE_EPOCH) &&
               group_is_ours(device)) {
        refusal_count_message(device, REFUSED_SPLIT);
    }
}

static void message_opened(struct device *device, enum mls_error error)
{
    struct task *task = device_task(device);
    if (error == MLS_ERR_NO_MEMORY || error == MLS_ERR_STORAGE) {
        task_is_well(device, error, "reading a message");
    } else if (error != MLS_OK) {
        unopened_count(device, error);
        unreadable(device, ERR_WRONG_KEY, unopened_text(error));
    } else if (file_text(device, task)) {
        text_judge(device);
    } else if (!device->is_over) {
        refusal_count_message(device, REFUSED_FORGERY);
        unreadable(device, ERR_WRONG_KEY,
                   "its sender or message id differs from what the nodes report");
    }
}

static void message_returned(struct device *device)
{
    if (device->group == NULL) {
        unreadable(device, ERR_WRONG_KEY, NOT_THEN_TEXT);
    } else {
        message_opened(device, message_open(device));
    }
}

/* What was sent before this device came back stays unreadable, and it reads what follows. */
static void message_located(struct device *device)
{
    if (device->is_lost || device->setback.is_astray) {
        group_return(device, message_returned);
    } else if ((device->group == NULL && (device->setback.was_seen || device->lacks_package)) ||
               (!group_is_ours(device) && rollback_is_stale(device))) {
        device->may_be_invited = true; /* else the welcome is lost, or the keys of its package */
        group_return(device, message_returned);
    } else if (!device->is_over) {
        message_returned(device);
    }
}

static void message_shut_out(struct device *device)
{
    unreadable(device, ERR_WRONG_KEY,
               "this device has no key for it, and its user is no longer a member");
}

/* What does not open may be of a group that has gone on without the commits that we took. */
static void message_tried(struct device *device, enum mls_error error)
{
    if (error == MLS_OK || error == MLS_ERR_NO_MEMORY || error == MLS_ERR_STORAGE) {
        message_opened(device, error);
    } else {
        setback_check(device, message_located);
    }
}

static void message_followed(struct device *device)
{
    if (!group_is_ours(device) || device->is_lost) {
        setback_check(device, message_located);
        return;
    }
    const enum mls_error error = message_open(device);
    /* Its epoch may be made up, and does not show that the earlier ones are read. */
    if (error != MLS_OK && error != MLS_ERR_STORAGE) {
        database_begin(&device->database, DATABASE_WRITE);
        file_epoch_left(device->group, device->read_epoch);
        if (!task_file_end(device)) {
            return;
        }
    }
    message_tried(device, error);
}

/* No further than the message's epoch: others behind it may be of epochs in between, and only the
 * keys of a few past ones are kept. Anybody can name an epoch, so none of these goes on its word.
 */
static void message_found(struct device *device)
{
    struct mls_message_view view;
    if (device->group == NULL) {
        message_followed(device);
        return;
    }
    enum mls_error error = message_open(device);
    if (error != MLS_ERR_FUTURE_EPOCH || mls_peek(device_task(device)->body, &view) != MLS_OK) {
        message_tried(device, error);
    } else if (file_read_epoch(device, &device->read_epoch)) {
        const bool costs_keys =
            group_is_ours(device) && view.epoch > device->read_epoch + MLS_PAST_EPOCHS_MAX;
        (costs_keys ? group_follow_warily : group_follow)(device, view.epoch, message_followed);
    }
}

void message_read(struct device *device)
{
    device->is_for_reading = true;
    device_task(device)->shut_out = message_shut_out;
    if (file_text(device, device_task(device))) {
        text_judge(device);
    } else if (!device->is_over) {
        group_find(device, message_found);
    }
}
