#include <stdio.h>

#include "client/secure/device.h"
#include "client/store/chat/chat.h"
#include "client/store/follower.h"
#include "client/store/internal.h"
#include "client/store/resend/sharing.h"
#include "client/store/queue/forgotten.h"
#include "client/store/queue/queued_file.h"
#include "client/store/queue/waiting.h"
#include "client/store/row.h"

/*
 * What is queued, out of the file. A conversation's messages leave one after the other; each
 *
 *   QUEUED    has no id, and its text is not sealed
 *   SENDING   was given both when a node was in reach, and they are on the disk before the first
 *             byte leaves: the same bytes are sent again, unless the user deletes it (unsent.c)
 *   STORED    a quorum has it
 *   FAILED    the nodes do not take it, or it has no way to leave (way.c); the next one's turn
 *
 * The id changes only when the nodes have ruled out that the message is stored under it: after
 * TOO_LATE, or when it goes to the successor of an erased direct conversation.
 *
 * What passes is tried again for ever, and what comes behind it in its conversation waits. Changes
 * of messages (change.c) stand in the same line: one leaves when the messages that were accepted
 * before it have, and is repeated under the id that it was given then.
 *
 * Where more conversations have something than there are senders, they take turns: a sender that
 * has failed goes on with the next one, so that those which keep failing hold up no others.
 */

static void sender_go(struct sender *sender);
static void senders_fill(struct columba_store *store);

/* The oldest message of the sender's conversation that is still to be sent. */
static bool next_find(struct sender *sender, struct post *out_post)
{
    struct database *database = &sender->store->database;
    arena_reset(&sender->arena);
    return post_take(database,
                     database_ask(database,
                                  "SELECT" POST_COLUMNS "FROM message WHERE conversation = ?1"
                                  " AND state IN (1, 2) ORDER BY number LIMIT 1",
                                  VALUES(of_id(&sender->conversation))),
                     &sender->arena, out_post);
}

/* As if the nodes had refused it. */
static struct columba_future *way_refuse(struct columba_store *store, const char *reason)
{
    struct columba_future *future = call_begin(store->client, NULL, call_done_plain);
    if (call_is_begun(future)) {
        future_refuse(future, ERR_NOT_ALLOWED, "%s", reason);
    }
    return call_end(future);
}

/* A message that is about to leave. */
struct leaving {
    struct post post;
    struct slice content;
    enum way way;
    uint32_t move_after_ms;
};

/* Gives it its id, and seals it. */
static void post_seal(struct sender *sender, struct post *post, enum way way,
                      struct message_history_row *row)
{
    struct columba_store *store = sender->store;
    struct columba_future *desk = future_create(store->client);
    const struct id reply_to = content_parent(row->content);
    struct id id =
        client_message_id_in(store->client->core, &store->user_id, &post->conversation, &reply_to);
    struct slice content;
    if (desk == NULL) {
        database_fail(&store->database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return;
    }
    post->is_sealed = way == WAY_SEALED;
    bool is_ready = post->is_sealed /* it is sealed anew each time that it leaves */
                        ? send_time(desk, &id, row->content, &content)
                        : send_seal(desk, &post->conversation, &id, row->content, &content);
    if (is_ready && arena_copy(&sender->arena, content, &row->content) == 0) {
        arena_reset(&store->scratch);
        post_rewrite(store, post, &id, row->content);
        post->id = id;
        replies_update(store, post);
    } else {
        database_fail(&store->database, ERR_NO_MEMORY, desk->error.text);
    }
    columba_future_destroy(desk);
}

/* False: there is nothing to be sent, or the file fails. */
static bool message_take(struct sender *sender, struct leaving *out)
{
    struct columba_store *store = sender->store;
    struct post *post = &out->post;
    struct message_history_row row;
    database_begin(&store->database, DATABASE_MAKE_SURE);
    bool is_found = next_find(sender, post);
    if (is_found && !post_row(store, post, &sender->arena, &row)) {
        database_fail(&store->database, ERR_CORRUPT, "a queued message is malformed");
    }
    if (is_found && store->database.error == COLUMBA_OK) {
        out->way = way_of(store, post, NULL);
        if (post_is_waiting(&post->id) && out->way != WAY_NONE) {
            post_seal(sender, post, out->way, &row);
        }
        if (post->state != COLUMBA_MESSAGE_SENDING) {
            post_state(store, post->number, COLUMBA_MESSAGE_SENDING, NULL);
            conversation_touch(&store->database, &post->conversation);
            store_changed(store);
        }
        out->content = unsent_content(store, post, row.content, &sender->arena);
    }
    return database_end(&store->database) == COLUMBA_OK && is_found;
}

/* Inside a transaction. False: it is not known yet. */
static bool name_find(struct columba_store *store, const struct id *conversation,
                      char out_name[COLUMBA_NAME_MAX_BYTES + 1])
{
    sqlite3_stmt *named =
        database_ask(&store->database, "SELECT name FROM conversation WHERE id = ?1",
                     VALUES(of_id(conversation)));
    out_name[0] = '\0';
    if (database_row(&store->database, named)) {
        struct slice name = column_bytes(named, 0);
        snprintf(out_name, COLUMBA_NAME_MAX_BYTES + 1, "%.*s", (int)name.size,
                 (const char *)name.data);
    }
    database_enough(named);
    return out_name[0] != '\0';
}

/* NULL: it cannot be sent now; the sender tries again. */
static struct columba_future *message_give(struct columba_store *store,
                                           const struct leaving *leaving)
{
    const struct post *post = &leaving->post;
    const struct slice content = leaving->content;
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    if (leaving->way == WAY_NONE) {
        return way_refuse(store, way_refusal(NULL));
    }
    if (leaving->way == WAY_PLAIN) {
        struct columba_future *sending = send_sealed(store->client, &post->conversation, &post->id,
                                                     content, leaving->move_after_ms);
        if (sending != NULL && store->secure != NULL) {
            sending->plain = (struct plain_text){slice_of_text(store->user), post->conversation};
        }
        return sending;
    }
    database_begin(&store->database, DATABASE_READ);
    bool is_known = name_find(store, &post->conversation, name);
    const bool is_rejected = encryption_is_rejected(store, &post->conversation);
    if (database_end(&store->database) != COLUMBA_OK || !is_known) {
        return NULL;
    }
    if (is_rejected) { /* before it uses up a key package of every member's device */
        return way_refuse(store, encryption_problem(ENCRYPTION_PLAIN, ENCRYPTION_END_TO_END));
    }
    return secure_send_content(store->secure, name, &post->id, content, leaving->move_after_ms);
}

/* ---- changes ---- */

/* What a change is asked for with. */
struct change_target {
    struct columba_id message;
    struct columba_id change;
    enum way way;
    uint64_t mark;
    char conversation[COLUMBA_NAME_MAX_BYTES + 1];
    struct columba_stored_message shown;
};

/* False: it cannot leave now, or never. */
static bool target_find(struct sender *sender, struct columba_future *desk,
                        struct change_target *out_target)
{
    struct columba_store *store = sender->store;
    struct post post;
    if (desk == NULL || !post_of_number(store, sender->change.post, &post) ||
        !post_open(store, desk, &post, &out_target->shown)) {
        return false;
    }
    out_target->message = id_out(&post.id);
    out_target->change = id_out(&sender->change.id);
    out_target->way = way_of(store, &post, &sender->change);
    out_target->mark = sharing_edit_mark(&store->database, &post.conversation);
    return name_find(store, &post.conversation, out_target->conversation);
}

static struct columba_future *edit_send(struct sender *sender, const struct change_target *target)
{
    const struct columba_message *shown = &target->shown.message;
    struct columba_envelope envelope = *shown->envelope;
    envelope.reply_to = (struct columba_id){{0}};
    envelope.lifetime_s = 0;
    const struct columba_message_edit edit = {
        .from = sender->store->user,
        .conversation = target->conversation,
        .message = target->message,
        .change = &target->change,
        .type = shown->type,
        .media_url = shown->media_url,
        .envelope = &envelope,
        .body = sender->change.value.size > 0 ? sender->change.value.data : NULL,
        .body_bytes = sender->change.value.size};
    return target->way == WAY_SEALED ? secure_edit(sender->store->secure, &edit, target->mark, NULL)
                                     : columba_edit(sender->store->client, &edit, NULL);
}

static struct columba_future *react_send(struct sender *sender, const struct change_target *target)
{
    char reaction[COLUMBA_REACTION_MAX_BYTES + 1];
    struct slice value = sender->change.value;
    snprintf(reaction, sizeof(reaction), "%.*s", (int)value.size, (const char *)value.data);
    const struct columba_message_react react = {.from = sender->store->user,
                                                .conversation = target->conversation,
                                                .message = target->message,
                                                .change = &target->change,
                                                .reaction = reaction};
    return target->way == WAY_SEALED ? columba_secure_react(sender->store->secure, &react, NULL)
                                     : columba_react(sender->store->client, &react, NULL);
}

static struct columba_future *delete_send(struct sender *sender, const struct change_target *target)
{
    const struct columba_message_delete deletion = {.from = sender->store->user,
                                                    .conversation = target->conversation,
                                                    .message = target->message,
                                                    .change = &target->change,
                                                    .only_for_me =
                                                        sender->change.kind == CHANGE_HIDING};
    return target->way == WAY_SEALED ? columba_secure_delete(sender->store->secure, &deletion, NULL)
                                     : columba_delete(sender->store->client, &deletion, NULL);
}

static struct columba_future *change_of_kind(struct sender *sender,
                                             const struct change_target *target)
{
    if (target->way == WAY_NONE) {
        return way_refuse(sender->store, way_refusal(&sender->change));
    }
    switch (sender->change.kind) {
    case CHANGE_EDIT:
        return edit_send(sender, target);
    case CHANGE_REACTION:
        return react_send(sender, target);
    case CHANGE_DELETION:
    case CHANGE_HIDING:
        return delete_send(sender, target);
    default:
        return NULL; /* the store makes no others: the file is damaged */
    }
}

/* NULL: it cannot be asked for now; the sender tries again. */
static struct columba_future *change_send(struct sender *sender)
{
    struct columba_store *store = sender->store;
    struct columba_future *desk = future_create(store->client), *sending = NULL;
    struct change_target target = {.conversation = ""};
    database_begin(&store->database, DATABASE_READ);
    bool is_found = target_find(sender, desk, &target);
    if (database_end(&store->database) == COLUMBA_OK && is_found) {
        sender->is_plain = target.way == WAY_PLAIN;
        sending = change_of_kind(sender, &target);
    }
    columba_future_destroy(desk);
    return sending;
}

/* The id is on the disk before the change leaves. False: none is next, or the file fails. */
static bool change_take(struct sender *sender)
{
    struct columba_store *store = sender->store;
    struct change *change = &sender->change;
    arena_reset(&sender->arena);
    *change = (struct change){.number = 0};
    database_begin(&store->database, DATABASE_MAKE_SURE);
    unsent_apply(store, &sender->conversation, &sender->arena);
    bool is_found = change_next(store, &sender->conversation, &sender->arena, change);
    if (is_found && id_is_zero(&change->id)) {
        change->id = client_message_id(store->client->core, &store->user_id);
        change_leaves(&store->database, change);
        conversation_touch(&store->database, &sender->conversation);
        store_changed(store);
    }
    return database_end(&store->database) == COLUMBA_OK && is_found;
}

/* ---- messages that are late ---- */

/* `offered`: the new id for an encrypted message; zero if that must stay (secure/moves.c). */
static bool may_move(const struct sender *sender, const struct id *offered)
{
    return (sender->is_plain || !id_is_zero(offered)) && sender->moves < SEND_MOVES_MAX;
}

/* Inside a transaction: gives the sender's message a new id, which queued replies to it follow.
 * False: it cannot have one. */
static bool message_move(struct sender *sender, const struct id *offered)
{
    struct columba_store *store = sender->store;
    struct post post;
    struct message_history_row row;
    if (!next_find(sender, &post) || post.number != sender->number ||
        way_of(store, &post, NULL) == WAY_NONE) {
        return false;
    }
    if (changes_removal(&store->database, post.number).is_wanted) {
        post_remove(store, &post); /* the nodes have ruled out that they store it */
        return true;
    }
    const struct id old = post.id;
    if (sender->is_plain) {
        queue_renew(store, &post);
    }
    if (!next_find(sender, &post) || !post_row(store, &post, &sender->arena, &row)) {
        return false;
    }
    if (sender->is_plain) {
        post_seal(sender, &post, way_of(store, &post, NULL), &row);
    } else {
        arena_reset(&store->scratch);
        post_rewrite(store, &post, offered, row.content);
        post.id = *offered;
    }
    post_state(store, post.number, COLUMBA_MESSAGE_SENDING, NULL);
    sender->moves++;
    replies_redirect(store, &post, &old);
    return true;
}

/* ---- answers ---- */

enum columba_message_state sender_state_after(const struct columba_error_info *error)
{
    if (error->code == COLUMBA_ERROR_OK) {
        return COLUMBA_MESSAGE_STORED;
    }
    if (error->code == COLUMBA_ERROR_TOO_LATE) {
        return COLUMBA_MESSAGE_FAILED; /* whatever became of earlier attempts */
    }
    /* The file of the device's keys is waited for as the store's own is. */
    bool is_of_file = error->code == COLUMBA_ERROR_IO || error->code == COLUMBA_ERROR_IN_USE;
    return failure_passes(error) || error->outcome_unknown || is_of_file ? COLUMBA_MESSAGE_SENDING
                                                                         : COLUMBA_MESSAGE_FAILED;
}

static void sending_answered(struct columba_future *future, void *user)
{
    struct sender *sender = user;
    struct columba_store *store = sender->store;
    struct columba_error_info error = future->error;
    const uint32_t retention_s = error.code == COLUMBA_ERROR_OK ? future->retention_s : 0;
    const struct id offered = id_in(&future->message);
    bool is_gone = future->client == NULL;
    sender->sending = NULL;
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    if (error.code == COLUMBA_ERROR_NOT_FOUND && sender->change.number == 0 &&
        queued_file_restore(sender)) {
        sender_go(sender);
        return;
    }
    sender->reuploaded = 0;
    waiting_note(sender, error.code);
    /* An idle session would take many seconds to confirm that nothing is unread. */
    if (strcmp(error.text, READ_FIRST_TEXT) == 0) {
        follower_confirm(&store->text_policy);
    }
    if (forgotten_note(sender, &error)) {
        sender_go(sender);
        return;
    }
    enum columba_message_state state = sender_state_after(&error);
    const bool moves = error.code == COLUMBA_ERROR_TOO_LATE && may_move(sender, &offered);
    /* The refusal of a change does not tell whether a message in flight was stored and erased. */
    const bool is_outside = error.code == COLUMBA_ERROR_NOT_A_MEMBER && sender->change.number == 0;
    /* Lost in a power failure, it is sent again as the same message; but a new id must last. */
    database_begin(&store->database, moves || is_outside ? DATABASE_MAKE_SURE : DATABASE_WRITE);
    const bool is_transferred = is_outside && direct_erased(store, &sender->conversation);
    if (sender->change.number != 0) {
        change_answered(store, &sender->change, state, &error);
        if (state == COLUMBA_MESSAGE_STORED) { /* an older page would undo it until its event */
            races_lose_history(&store->races, &sender->conversation);
        }
    } else if (error.code == COLUMBA_ERROR_ID_CONFLICT &&
               changes_removal(&store->database, sender->number).deletes) {
        /* The attempt with the text was stored first. */
        post_state(store, sender->number, COLUMBA_MESSAGE_STORED, NULL);
    } else if (!is_transferred && (!moves || !message_move(sender, &offered))) {
        post_state(store, sender->number, state, error.code != COLUMBA_ERROR_OK ? &error : NULL);
        post_retain(store, sender->number, retention_s);
        if (!sender->is_plain && state == COLUMBA_MESSAGE_STORED) {
            encryption_note_evidence(&store->database, &sender->conversation, EVIDENCE_DECRYPTED);
        } else if (!sender->is_plain && state == COLUMBA_MESSAGE_FAILED) {
            encryption_note_rejection(store, &sender->conversation);
        }
    }
    conversation_touch(&store->database, &sender->conversation);
    bool is_kept = database_end(&store->database) == COLUMBA_OK;
    store_changed(store);
    (is_kept ? store_file_well : store_file_trouble)(store);
    if (!is_kept || state == COLUMBA_MESSAGE_SENDING) {
        retry_later(&sender->retry);
        return;
    }
    sender->retry.failures = 0;
    sender_go(sender);
}

static void node_reached(struct columba_future *future, void *user)
{
    struct sender *sender = user;
    enum columba_error_code code = future->error.code;
    bool is_gone = future->client == NULL;
    sender->sending = NULL;
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    if (code != COLUMBA_ERROR_OK) {
        retry_later(&sender->retry);
        return;
    }
    sender_go(sender);
}

static void sender_wait(struct sender *sender, struct columba_future *future,
                        columba_callback callback)
{
    sender->sending = future;
    if (future == NULL) {
        retry_later(&sender->retry);
        return;
    }
    columba_future_set_callback(future, callback, sender);
}

/* A direct conversation was made. Where it was refused for good its messages will be, too. */
static void conversation_made(struct columba_future *future, void *user)
{
    struct sender *sender = user;
    struct database *database = &sender->store->database;
    bool is_gone = future->client == NULL, passes = failure_passes(&future->error);
    sender->sending = NULL;
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    if (!passes) {
        database_begin(database, DATABASE_WRITE);
        conversation_tell(database, &sender->conversation, "");
        passes = database_end(database) != COLUMBA_OK;
    }
    if (passes) {
        retry_later(&sender->retry);
    } else {
        sender_go(sender);
    }
}

static void clear_answered(struct columba_future *future, void *user)
{
    struct sender *sender = user;
    const bool is_gone = future->client == NULL;
    const bool is_over = !is_gone &&
                         sender_state_after(&future->error) != COLUMBA_MESSAGE_SENDING &&
                         clear_finish(sender, future);
    sender->sending = NULL;
    columba_future_destroy(future);
    if (is_over) {
        sender->retry.failures = 0;
        sender_go(sender);
    } else if (!is_gone) {
        retry_later(&sender->retry);
    }
}

static void forgotten_answered(struct columba_future *future, void *user)
{
    struct sender *sender = user;
    struct columba_future *next = NULL;
    const bool is_gone = future->client == NULL;
    const bool is_over = !is_gone &&
                         sender_state_after(&future->error) != COLUMBA_MESSAGE_SENDING &&
                         forgotten_finish(sender, future, &next);
    sender->sending = NULL;
    columba_future_destroy(future);
    if (next != NULL) {
        sender_wait(sender, next, forgotten_answered);
    } else if (is_over) {
        sender_go(sender);
    } else if (!is_gone) {
        retry_later(&sender->retry);
    }
}

/* False: the error stands. */
static bool upload_transfer(struct sender *sender, const struct columba_error_info *error)
{
    struct columba_store *store = sender->store;
    if (error->code != COLUMBA_ERROR_NOT_A_MEMBER) {
        return false;
    }
    database_begin(&store->database, DATABASE_MAKE_SURE);
    const bool has_successor = direct_erased(store, &sender->conversation);
    const bool is_kept = database_end(&store->database) == COLUMBA_OK;
    store_changed(store);
    return has_successor && is_kept;
}

static void file_uploaded(struct columba_future *future, void *user)
{
    struct sender *sender = user;
    const bool is_gone = future->client == NULL;
    const enum columba_message_state state = sender_state_after(&future->error);
    const bool is_over =
        !is_gone && (state == COLUMBA_MESSAGE_STORED || upload_transfer(sender, &future->error) ||
                     (state == COLUMBA_MESSAGE_FAILED && queued_file_fail(sender, &future->error)));
    sender->sending = NULL;
    columba_future_destroy(future);
    if (is_over) {
        sender->retry.failures = 0;
        sender_go(sender);
    } else if (!is_gone) {
        retry_later(&sender->retry);
    }
}

/* ---- who sends what ---- */

static bool is_taken(const struct columba_store *store, const struct id *conversation)
{
    for (unsigned i = 0; i < SENDERS_MAX; i++) {
        if (store->senders[i].is_busy && id_equal(&store->senders[i].conversation, conversation)) {
            return true;
        }
    }
    return false;
}

/* Inside a transaction: from `*at` on, the first conversation with something to be sent that no
 * sender has. In a damaged file there may be one without an id, for which nothing would be found.
 */
static bool conversation_from(struct columba_store *store, struct id *at)
{
    for (;;) {
        sqlite3_stmt *next = database_ask(
            &store->database,
            "SELECT min(conversation) FROM (SELECT * FROM (SELECT conversation FROM message"
            " WHERE state IN (1, 2) AND conversation >= ?1 AND length(conversation) = 16"
            " ORDER BY conversation LIMIT 1)"
            " UNION ALL SELECT * FROM (SELECT id FROM conversation INDEXED BY conversation_clearing"
            " WHERE clear_work > 0 AND id >= ?1 AND length(id) = 16 ORDER BY id LIMIT 1)"
            " UNION ALL SELECT * FROM (SELECT conversation FROM change"
            " WHERE state IN (1, 2) AND conversation >= ?1 AND length(conversation) = 16"
            " ORDER BY conversation LIMIT 1))",
            VALUES(of_id(at)));
        bool is_found =
            database_row(&store->database, next) && sqlite3_column_type(next, 0) != SQLITE_NULL;
        if (is_found) {
            *at = column_id(next, 0);
        }
        database_enough(next);
        if (!is_found || !is_taken(store, at)) {
            return is_found;
        }
        if (id_equal(at, &span_end)) {
            return false;
        }
        *at = call_id_beside(*at, 1);
    }
}

/* The one whose turn it is. False: none waits. */
static bool conversation_find(struct columba_store *store, struct id *out_conversation)
{
    struct id at = store->senders_turn;
    database_begin(&store->database, DATABASE_READ);
    bool is_found = conversation_from(store, &at);
    if (!is_found) {
        at = (struct id){{0}};
        is_found = conversation_from(store, &at);
    }
    database_end(&store->database);
    if (is_found) {
        *out_conversation = at;
        store->senders_turn = call_id_beside(at, 1);
    }
    return is_found;
}

static void sender_go(struct sender *sender)
{
    struct columba_store *store = sender->store;
    struct leaving leaving;
    sender->is_plain = false;
    if (!client_is_connected(store->client->core) || !client_time_is_known(store->client->core)) {
        sender_wait(sender, columba_connect(store->client, NULL), node_reached);
        return;
    }
    if (follower_defers(&sender->retry)) {
        return;
    }
    struct columba_future *recreating = NULL;
    if (forgotten_request(sender, &recreating)) {
        sender_wait(sender, recreating, forgotten_answered);
        return;
    }
    struct direct direct;
    if (store->database.error == COLUMBA_OK &&
        direct_is_new(store, &sender->conversation, &direct)) {
        sender_wait(sender, direct_make(store, &direct), conversation_made);
        return;
    }
    if (store->database.error == COLUMBA_OK &&
        encryption_is_awaited(store, &sender->conversation)) {
        titles_wake(store);
        retry_later(&sender->retry);
        return;
    }
    struct columba_future *clearing = NULL;
    if (store->database.error == COLUMBA_OK && clear_request(sender, &clearing)) {
        sender_wait(sender, clearing, clear_answered);
        return;
    }
    if (store->database.error == COLUMBA_OK && change_take(sender)) {
        sender_wait(sender, change_send(sender), sending_answered);
        return;
    }
    struct columba_future *upload =
        store->database.error == COLUMBA_OK ? queued_file_upload(sender) : NULL;
    if (upload != NULL) {
        sender_wait(sender, upload, file_uploaded);
        return;
    }
    if (store->database.error == COLUMBA_OK && message_take(sender, &leaving)) {
        sender->moves = sender->number == leaving.post.number ? sender->moves : 0;
        sender->number = leaving.post.number;
        sender->is_plain = leaving.way == WAY_PLAIN;
        leaving.move_after_ms = send_move_after_ms(COLUMBA_MOVE_AFTER_MS, sender->moves);
        sender_wait(sender, message_give(store, &leaving), sending_answered);
        return;
    }
    if (store->database.error != COLUMBA_OK) {
        store_file_trouble(store);
        retry_later(&sender->retry);
        return;
    }
    sender->is_busy = false;
    senders_fill(store);
}

static void sender_again(struct retry *retry)
{
    struct sender *sender = container_of(retry, struct sender, retry);
    (void)conversation_find(sender->store, &sender->conversation); /* else its own again */
    sender_go(sender);
}

static void senders_fill(struct columba_store *store)
{
    struct id conversation;
    for (unsigned i = 0; i < SENDERS_MAX; i++) {
        struct sender *sender = &store->senders[i];
        if (sender->is_busy) {
            continue;
        }
        if (!conversation_find(store, &conversation)) {
            if (store->database.error != COLUMBA_OK) { /* this one looks again */
                sender->is_busy = true;
                sender->conversation = (struct id){{0}};
                retry_later(&sender->retry);
            }
            return;
        }
        sender->is_busy = true;
        sender->conversation = conversation;
        sender_go(sender);
    }
}

/* What the user has just written comes next, and waits for nobody's pause. */
void senders_wake(struct columba_store *store, const struct id *conversation)
{
    senders_fill(store);
    if (is_taken(store, conversation)) {
        return;
    }
    store->senders_turn = *conversation;
    for (unsigned i = 0; i < SENDERS_MAX; i++) {
        struct alarm *pause = &store->senders[i].retry.alarm;
        if (!list_is_empty(&pause->link)) {
            alarm_set(store->client, pause, 0);
            return;
        }
    }
}

void senders_begin(struct columba_store *store)
{
    for (unsigned i = 0; i < SENDERS_MAX; i++) {
        struct sender *sender = &store->senders[i];
        sender->store = store;
        arena_init(&sender->arena, memory_system(), STORE_ARENA_MAX_BYTES);
        retry_init(&sender->retry, store, sender_again);
    }
    uploader_begin(store);
    senders_fill(store);
}

void senders_end(struct columba_store *store)
{
    for (unsigned i = 0; i < SENDERS_MAX; i++) {
        columba_future_destroy(store->senders[i].sending);
        alarm_clear(&store->senders[i].retry.alarm);
        arena_clear(&store->senders[i].arena);
    }
    uploader_end(store);
    waiting_clear(store);
}
