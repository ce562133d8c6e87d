#include <stdio.h>

#include "base/name.h"
#include "client/store/chat/chat.h"
#include "client/store/internal.h"
#include "client/store/resend/resender.h"
#include "client/store/resend/sharing.h"
#include "client/store/names.h"
#include "client/store/row.h"
#include "proto/content.h"

/* What the application says of messages on their way out, and of what it has read. */

/* The end of a call that writes: OK, or what went wrong, also as a sentence. */
static enum columba_error_code call_over(struct columba_store *store, enum columba_error code,
                                         const char *text)
{
    snprintf(store->error, sizeof(store->error), "%s", code == COLUMBA_OK ? "" : text);
    if (code == COLUMBA_OK) {
        store_changed(store);
    }
    return (enum columba_error_code)code;
}

/* False: *out_code says why nothing can be written. */
static bool is_writable(struct columba_store *store, enum columba_error_code *out_code)
{
    *out_code = COLUMBA_ERROR_INVALID;
    if (store == NULL) {
        return false;
    }
    if (!library_is_own(store->client)) {
        call_over(store, ERR_INVALID, FORKED_TEXT);
        return false;
    }
    if (store->held.is_released) {
        *out_code = call_over(store, ERR_IN_USE, RELEASED_TEXT);
        return false;
    }
    if (store->is_read_only) {
        call_over(store, ERR_INVALID, "the store is open read-only");
        return false;
    }
    return true;
}

/* ---- send ---- */

static bool has_room(struct columba_store *store)
{
    sqlite3_stmt *count = database_ask(&store->database,
                                       "SELECT (SELECT count(*) FROM message WHERE state IN (1, 2))"
                                       " + (SELECT count(*) FROM change WHERE state IN (1, 2))",
                                       NO_VALUES);
    bool is_full =
        database_row(&store->database, count) && column_number(count, 0) >= COLUMBA_QUEUE_MAX;
    database_enough(count);
    if (is_full) {
        database_fail(&store->database, ERR_OVERLOADED,
                      "the send queue is full: wait until some messages have been sent");
    }
    return !is_full;
}

static enum columba_error_code queue_put(struct columba_store *store,
                                         const struct columba_message_send *send,
                                         struct slice content, const uint64_t *parent,
                                         enum sharing_act act, struct arena *arena,
                                         uint64_t *out_number)
{
    struct id conversation = id_of_name(ID_CONVERSATION, slice_of_text(send->to));
    uint64_t number = 0;
    database_begin(&store->database, DATABASE_MAKE_SURE);
    if (store->secure == NULL && encryption_is_required(store, &conversation)) {
        database_fail(&store->database, ERR_NOT_ALLOWED,
                      encryption_problem(ENCRYPTION_END_TO_END, ENCRYPTION_PLAIN));
    } else if (has_room(store)) {
        conversation_know(&store->database, &conversation, send->to);
        if (send->to_user != NULL) {
            direct_know(&store->database, &conversation, send->to_user);
        }
        number = sharing_queue(store, &conversation, act, content, arena);
        if (parent != NULL) {
            reply_link(store, &conversation, number, *parent);
        }
        conversation_touch(&store->database, &conversation);
    }
    enum columba_error error = database_end(&store->database);
    if (error == COLUMBA_OK && out_number != NULL) {
        *out_number = number;
    }
    return call_over(store, error, store->database.text);
}

static enum columba_error_code message_accept(struct columba_store *store,
                                              const struct columba_message_send *send,
                                              const uint64_t *parent, enum sharing_act act,
                                              uint64_t *out_number)
{
    enum columba_error_code code;
    struct columba_message_send own;
    struct slice content;
    char direct[COLUMBA_NAME_MAX_BYTES + 1];
    if (!is_writable(store, &code)) {
        return code;
    }
    struct columba_future *desk = future_create(store->client);
    if (desk == NULL) {
        return call_over(store, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    if (call_arguments(desk, send, &own, sizeof(own))) {
        bool is_other = own.from != NULL && strcmp(own.from, store->user) != 0;
        if (is_other || own.message != NULL || own.created_at_ms != 0 ||
            own.move_after_ms == COLUMBA_MOVE_NEVER) {
            future_refuse(desk, ERR_INVALID,
                          "a store sends only as its own user, and assigns ids and times itself");
        }
        own.from = store->user;
        own.created_at_ms = client_unix_ms(store->client->core);
    }
    if (!desk->is_done && own.to_user != NULL && send_direct_name(desk, &own, direct)) {
        store_direct_name(store, own.to_user, direct);
        own.to = direct;
    }
    if (!desk->is_done && send_plain(desk, &own, &content)) {
        code = queue_put(store, &own, content, parent, act, &desk->arena, out_number);
    } else {
        code = call_over(store, (enum columba_error)desk->error.code, desk->error.text);
    }
    if (code == COLUMBA_ERROR_OK) {
        const struct id conversation = id_of_name(ID_CONVERSATION, slice_of_text(own.to));
        senders_wake(store, &conversation);
    }
    columba_future_destroy(desk);
    return code;
}

enum columba_error_code columba_store_send(struct columba_store *store,
                                           const struct columba_message_send *send,
                                           uint64_t *out_number)
{
    return message_accept(store, send, NULL, SHARING_NO_ACT, out_number);
}

enum columba_error_code queue_sharing_act(struct columba_store *store,
                                          const struct columba_message_send *send,
                                          enum sharing_act act, uint64_t *out_number)
{
    return message_accept(store, send, NULL, act, out_number);
}

enum columba_error_code columba_store_reply(struct columba_store *store, uint64_t number,
                                            const struct columba_message_send *send,
                                            uint64_t *out_number)
{
    return message_accept(store, send, &number, SHARING_NO_ACT, out_number);
}

/* ---- take back, retry ---- */

static enum columba_error_code not_queued(struct columba_store *store)
{
    database_fail(&store->database, ERR_NOT_QUEUED, error_text(ERR_NOT_QUEUED));
    const enum columba_error error = database_end(&store->database); /* the file's comes first */
    return call_over(store, error,
                     error == ERR_NOT_QUEUED ? error_text(error) : store->database.text);
}

static enum columba_error_code post_changed(struct columba_store *store, const struct post *post)
{
    if (store->database.error == COLUMBA_OK) {
        conversation_touch(&store->database, &post->conversation);
    }
    enum columba_error error = database_end(&store->database);
    return call_over(store, error, store->database.text);
}

/* It has not left, or it has failed and is not known to be stored. */
static bool is_here_only(const struct post *post)
{
    return post->state == COLUMBA_MESSAGE_QUEUED || post->state == COLUMBA_MESSAGE_FAILED;
}

void queue_rewrite(struct columba_store *store, const struct post *post, const struct id *id,
                   struct slice body)
{
    struct message_history_row row;
    struct content content;
    if (!post_row(store, post, &store->scratch, &row) ||
        content_decode(row.content, &content) != COLUMBA_OK) {
        database_fail(&store->database, ERR_CORRUPT, "a queued message is malformed");
        return;
    }
    content.body = body;
    content.is_encrypted = false;
    size_t size = content_size(&content);
    uint8_t *bytes = arena_allocate(&store->scratch, size);
    if (bytes == NULL) {
        database_fail(&store->database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return;
    }
    content_encode(&content, bytes);
    post_rewrite(store, post, id, slice_of(bytes, size));
    post_state(store, post->number, COLUMBA_MESSAGE_QUEUED, NULL);
}

/* It goes out as if it had been written so. */
static void rewrite(struct columba_store *store, const struct post *post, struct slice body)
{
    const struct id waiting = post_waiting_id(post->number);
    queue_rewrite(store, post, &waiting, body);
}

/* Under the id that it has it is refused for ever: a lifetime counts from the time in that. */
static bool needs_new_id(struct columba_store *store, const struct post *post)
{
    return post->failure == COLUMBA_ERROR_MESSAGE_EXPIRED ||
           post->failure == COLUMBA_ERROR_TOO_LATE || way_of(store, post, NULL) == WAY_NONE;
}

void queue_renew(struct columba_store *store, const struct post *post)
{
    struct columba_stored_message opened;
    struct columba_future *desk = future_create(store->client);
    if (desk == NULL || !post_open(store, desk, post, &opened)) {
        database_fail(&store->database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else if (opened.message.problem != COLUMBA_ERROR_OK) {
        database_fail(&store->database, (enum columba_error)opened.message.problem,
                      opened.message.problem_text);
    } else {
        rewrite(store, post, slice_of(opened.message.body, opened.message.body_bytes));
    }
    columba_future_destroy(desk);
}

enum columba_error_code columba_store_cancel(struct columba_store *store, uint64_t number)
{
    enum columba_error_code code;
    struct post post;
    if (!is_writable(store, &code)) {
        return code;
    }
    database_begin(&store->database, DATABASE_MAKE_SURE);
    if (!post_of_number(store, number, &post)) {
        return not_queued(store);
    }
    if (is_here_only(&post)) {
        post_remove(store, &post);
    } else if (!changes_cancel(&store->database, number)) {
        return not_queued(store);
    }
    changes_resume_hiding(store, number);
    return post_changed(store, &post);
}

enum columba_error_code columba_store_retry(struct columba_store *store, uint64_t number)
{
    enum columba_error_code code;
    struct post post;
    if (!is_writable(store, &code)) {
        return code;
    }
    database_begin(&store->database, DATABASE_MAKE_SURE);
    bool is_found = post_of_number(store, number, &post);
    bool has_failed = is_found && post.state == COLUMBA_MESSAGE_FAILED &&
                      !changes_removal(&store->database, number).is_wanted;
    if (has_failed && needs_new_id(store, &post)) {
        queue_renew(store, &post);
    } else if (has_failed) {
        post_state(store, number, COLUMBA_MESSAGE_QUEUED, NULL);
    }
    if (!is_found || (!changes_retry(&store->database, number) && !has_failed)) {
        return not_queued(store);
    }
    code = post_changed(store, &post);
    if (code == COLUMBA_ERROR_OK) {
        senders_wake(store, &post.conversation);
    }
    return code;
}

/* ---- edit, delete, react ---- */

/* The nodes decide while the role is unknown or being read again. */
static bool may_moderate(struct database *database, const struct id *conversation)
{
    sqlite3_stmt *found = database_ask(
        database, "SELECT 1 FROM conversation WHERE id = ?1 AND role = ?2 AND is_titled",
        VALUES(of_id(conversation), of_number(COLUMBA_ROLE_MEMBER)));
    const bool is_plain = database_row(database, found);
    database_enough(found);
    return !is_plain;
}

/* What the nodes would refuse, as far as it is known here. */
static enum columba_error change_problem(struct columba_store *store, const struct post *post,
                                         enum change_kind kind)
{
    struct message_history_row row;
    bool is_own = post->state != COLUMBA_MESSAGE_RECEIVED;
    if (!is_own &&
        (kind == CHANGE_EDIT ||
         (kind == CHANGE_DELETION && !may_moderate(&store->database, &post->conversation)))) {
        return ERR_NOT_THE_SENDER;
    }
    const struct removal removal = changes_removal(&store->database, post->number);
    /* One that has failed is never sent anew once the user has removed it. */
    bool could_revive = post->state == COLUMBA_MESSAGE_FAILED && kind != CHANGE_HIDING;
    bool is_deleted = (post_row(store, post, &store->scratch, &row) && row.is_deleted) ||
                      removal.deletes || (could_revive && removal.is_wanted);
    return is_deleted && kind != CHANGE_DELETION ? ERR_MESSAGE_DELETED : COLUMBA_OK;
}

/* What could never leave is refused at once. What the user has written as encrypted stays so,
 * whatever the nodes show of the conversation until it leaves. */
static void change_admit(struct columba_store *store, const struct post *post,
                         const struct change *change)
{
    const enum way way = way_of(store, post, change);
    if (way == WAY_NONE) {
        database_fail(&store->database, ERR_NOT_ALLOWED, way_refusal(change));
    } else if (has_room(store)) {
        change_queue(store, post, change->kind, change->value);
    }
    if (way == WAY_SEALED) {
        conversation_heard(store, &post->conversation, SECRECY_ENCRYPTED);
    }
}

/* It was on its way in the clear when that was given up. The nodes' own NOT_ALLOWED looks the same,
 * which costs a request. */
static bool may_have_arrived(struct columba_store *store, const struct post *post)
{
    return post->failure == COLUMBA_ERROR_NOT_ALLOWED && !post->is_sealed &&
           way_of(store, post, NULL) == WAY_NONE;
}

/* Where the nodes have refused, the user can still be rid of it by hiding it. */
static bool is_removed_here(struct columba_store *store, const struct post *post,
                            enum change_kind kind)
{
    if (kind == CHANGE_HIDING && changes_removal(&store->database, post->number).is_refused) {
        return true;
    }
    return change_removes(kind) && !may_have_arrived(store, post);
}

static void change_accept(struct columba_store *store, const struct post *post,
                          enum change_kind kind, struct slice value)
{
    enum columba_error problem = change_problem(store, post, kind);
    if (problem != COLUMBA_OK) {
        database_fail(&store->database, problem, error_text(problem));
    } else if (is_here_only(post) && is_removed_here(store, post, kind)) {
        post_remove(store, post);
    } else if (is_here_only(post) && kind == CHANGE_EDIT) {
        changes_forget_edits(&store->database, post->number);
        rewrite(store, post, value);
    } else {
        change_admit(store, post, &(struct change){.kind = kind, .value = value});
    }
}

static enum columba_error_code change_make(struct columba_store *store, uint64_t number,
                                           enum change_kind kind, struct slice value,
                                           size_t most_bytes)
{
    enum columba_error_code code;
    struct post post;
    if (!is_writable(store, &code)) {
        return code;
    }
    if (value.size > most_bytes) {
        return call_over(store, ERR_TOO_LARGE, "it is too long");
    }
    database_begin(&store->database, DATABASE_MAKE_SURE);
    if (post_of_number(store, number, &post)) {
        change_accept(store, &post, kind, value);
    } else {
        database_fail(&store->database, ERR_UNKNOWN_MESSAGE,
                      "there is no message with this number");
    }
    code = post_changed(store, &post);
    if (code == COLUMBA_ERROR_OK) {
        senders_wake(store, &post.conversation);
    }
    return code;
}

enum columba_error_code columba_store_edit(struct columba_store *store, uint64_t number,
                                           const void *body, size_t body_bytes)
{
    enum columba_error_code code;
    const char *problem = value_problem(body, body_bytes);
    if (problem != NULL) {
        return is_writable(store, &code) ? call_over(store, ERR_INVALID, problem) : code;
    }
    return change_make(store, number, CHANGE_EDIT, slice_of(body, body_bytes),
                       COLUMBA_BODY_MAX_BYTES);
}

enum columba_error_code columba_store_delete(struct columba_store *store, uint64_t number,
                                             bool only_for_me)
{
    return change_make(store, number, only_for_me ? CHANGE_HIDING : CHANGE_DELETION,
                       (struct slice){NULL, 0}, 0);
}

enum columba_error_code columba_store_react(struct columba_store *store, uint64_t number,
                                            const char *reaction)
{
    return change_make(store, number, CHANGE_REACTION,
                       slice_of_text(reaction != NULL ? reaction : ""), COLUMBA_REACTION_MAX_BYTES);
}

/* ---- markers, and what the user chooses ---- */

/* False: it is no name, and *out_code says so. */
static bool conversation_id(struct columba_store *store, const char *conversation,
                            struct id *out_id, enum columba_error_code *out_code)
{
    struct columba_future *desk = future_create(store->client);
    bool is_name = desk != NULL && call_conversation(desk, conversation, out_id);
    if (desk == NULL) {
        *out_code = call_over(store, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else if (!is_name) {
        *out_code = call_over(store, (enum columba_error)desk->error.code, desk->error.text);
    }
    columba_future_destroy(desk);
    return is_name;
}

/* Of those that the nodes have: they take no marker ahead of that. Zero: there is none. */
static struct id newest_of(struct database *database, const struct id *conversation)
{
    struct id newest = {{0}};
    sqlite3_stmt *found = database_ask(database,
                                       "SELECT id FROM message WHERE conversation = ?1"
                                       " AND state IN (0, 3) ORDER BY id DESC LIMIT 1",
                                       VALUES(of_id(conversation)));
    if (database_row(database, found)) {
        newest = column_id(found, 0);
    }
    database_enough(found);
    return newest;
}

enum columba_error_code columba_store_mark_read(struct columba_store *store,
                                                const char *conversation,
                                                const struct columba_id *up_to)
{
    enum columba_error_code code;
    struct id id;
    if (!is_writable(store, &code) || !conversation_id(store, conversation, &id, &code)) {
        return code;
    }
    database_begin(&store->database, DATABASE_WRITE);
    struct id marker = up_to != NULL ? id_in(up_to) : newest_of(&store->database, &id);
    conversation_know(&store->database, &id, conversation);
    conversation_mark(&store->database, &id, &marker);
    enum columba_error error = database_end(&store->database);
    code = call_over(store, error, store->database.text);
    if (code == COLUMBA_ERROR_OK) {
        markers_wake(store);
    }
    return code;
}

enum columba_error_code columba_store_clear(struct columba_store *store, const char *conversation)
{
    enum columba_error_code code;
    struct id id;
    if (!is_writable(store, &code) || !conversation_id(store, conversation, &id, &code)) {
        return code;
    }
    database_begin(&store->database, DATABASE_MAKE_SURE);
    conversation_know(&store->database, &id, conversation);
    const struct id newest = clear_newest(&store->database, &id);
    clear_apply(store, &id, &newest, CLEAR_OWN);
    const enum columba_error error = database_end(&store->database);
    code = call_over(store, error, store->database.text);
    if (code == COLUMBA_ERROR_OK) {
        senders_wake(store, &id);
    }
    return code;
}

enum columba_error_code columba_store_allow_plain(struct columba_store *store,
                                                  const char *conversation, bool is_allowed)
{
    enum columba_error_code code;
    struct id id;
    if (!is_writable(store, &code) || !conversation_id(store, conversation, &id, &code)) {
        return code;
    }
    database_begin(&store->database, DATABASE_MAKE_SURE);
    conversation_know(&store->database, &id, conversation);
    conversation_allow_plain(store, &id, is_allowed);
    const enum columba_error error = database_end(&store->database);
    return call_over(store, error, store->database.text);
}

enum columba_error_code columba_store_allow_sharing(struct columba_store *store,
                                                    const char *conversation, bool is_allowed,
                                                    const char *text)
{
    enum columba_error_code code;
    struct id id;
    if (!is_writable(store, &code) || !conversation_id(store, conversation, &id, &code)) {
        return code;
    }
    if (text == NULL) {
        text = is_allowed ? "Messages from now on can be shared with new members."
                          : "Messages can no longer be shared with new members.";
    } else if (text[0] == '\0') {
        return call_over(store, ERR_INVALID, SHARING_EMPTY_TEXT);
    }
    const struct columba_message_send send = {
        .to = conversation, .body = text, .body_bytes = strlen(text)};
    return queue_sharing_act(store, &send, is_allowed ? SHARING_ALLOW : SHARING_FORBID, NULL);
}

enum columba_error_code columba_store_acknowledge(struct columba_store *store, uint64_t number)
{
    enum columba_error_code code;
    if (!is_writable(store, &code)) {
        return code;
    }
    database_begin(&store->database, DATABASE_WRITE);
    database_do(&store->database, "UPDATE message SET incoming = 2 WHERE number = ?1",
                VALUES(of_number(number)));
    const enum columba_error error = database_end(&store->database);
    return call_over(store, error, store->database.text);
}

enum columba_error_code columba_store_resend(struct columba_store *store, const char *user)
{
    enum columba_error_code code;
    if (!is_writable(store, &code)) {
        return code;
    }
    if (user == NULL || name_problem(slice_of_text(user)) != NULL) {
        return call_over(store, ERR_INVALID, "give the name of the user whose device has asked");
    }
    database_begin(&store->database, DATABASE_MAKE_SURE);
    if (!resender_approve(store, user)) {
        database_fail(&store->database, ERR_NOT_FOUND,
                      "no new device of that user has asked for earlier messages");
    }
    const enum columba_error error = database_end(&store->database);
    return call_over(store, error, store->database.text);
}

static bool choice_check(struct columba_store *store, const struct columba_inbox_choice *choice,
                         struct columba_inbox_choice *out_own, enum columba_error_code *out_code)
{
    struct columba_future *desk = future_create(store->client);
    bool is_valid = desk != NULL && call_arguments(desk, choice, out_own, sizeof(*out_own));
    bool is_own = is_valid && (out_own->user == NULL || strcmp(out_own->user, store->user) == 0);
    if (is_valid && (!is_own || out_own->set == 0 || out_own->set > INBOX_CHOICES_ALL)) {
        future_refuse(desk, ERR_INVALID, "a store can change only known settings of its own user");
    }
    if (desk == NULL) {
        *out_code = call_over(store, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else if (desk->is_done) {
        *out_code = call_over(store, (enum columba_error)desk->error.code, desk->error.text);
    }
    bool is_good = desk != NULL && !desk->is_done;
    columba_future_destroy(desk);
    return is_good;
}

/* Else the nodes would put off its choice, forge a plain message, and be told the draft. */
static void draft_admit(struct columba_store *store, const struct id *conversation,
                        const struct columba_inbox_choice *choice)
{
    const bool is_written = (choice->set & COLUMBA_INBOX_SET_DRAFT) != 0 && choice->draft != NULL &&
                            choice->draft[0] != '\0';
    if (is_written && conversation_encrypts(store, conversation)) {
        conversation_heard(store, conversation, SECRECY_ENCRYPTED);
    }
}

enum columba_error_code columba_store_choose(struct columba_store *store,
                                             const struct columba_inbox_choice *choice)
{
    enum columba_error_code code;
    struct columba_inbox_choice own;
    struct id id;
    if (!is_writable(store, &code) || !choice_check(store, choice, &own, &code) ||
        !conversation_id(store, own.conversation, &id, &code)) {
        return code;
    }
    database_begin(&store->database, DATABASE_WRITE);
    conversation_know(&store->database, &id, own.conversation);
    conversation_choose(&store->database, &id, &own);
    draft_admit(store, &id, &own);
    database_do(&store->database,
                "UPDATE conversation SET chosen = chosen | ?2, choice = choice + 1 WHERE id = ?1",
                VALUES(of_id(&id), of_number(own.set)));
    enum columba_error error = database_end(&store->database);
    code = call_over(store, error, store->database.text);
    if (code == COLUMBA_ERROR_OK) {
        choices_wake(store, own.set == COLUMBA_INBOX_SET_DRAFT);
    }
    return code;
}

enum columba_error_code columba_store_set_draft(struct columba_store *store,
                                                const char *conversation, const char *text)
{
    return columba_store_choose(
        store, &(struct columba_inbox_choice){
                   .conversation = conversation, .set = COLUMBA_INBOX_SET_DRAFT, .draft = text});
}

enum columba_error_code columba_store_block(struct columba_store *store, const char *user,
                                            bool is_blocked)
{
    enum columba_error_code code;
    if (!is_writable(store, &code)) {
        return code;
    }
    size_t size = user == NULL ? 0 : strnlen(user, COLUMBA_NAME_MAX_BYTES + 1);
    if (size > COLUMBA_NAME_MAX_BYTES || name_problem(slice_of(user, size)) != NULL ||
        strcmp(user, store->user) == 0) {
        return call_over(store, ERR_INVALID, "give the name of another user to block");
    }
    database_begin(&store->database, DATABASE_MAKE_SURE);
    blocked_choose(&store->database, user, is_blocked);
    enum columba_error error = database_end(&store->database);
    code = call_over(store, error, store->database.text);
    if (code == COLUMBA_ERROR_OK) {
        blocked_wake(store);
    }
    return code;
}
