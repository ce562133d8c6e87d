#include "client/store/internal.h"

#include "base/assert.h"
#include "client/calls/places.h"
#include "client/runtime/session_catch_up.h"
#include "client/store/archive/opened.h"
#include "client/store/chat/chat.h"
#include "client/store/chat/reconcile.h"
#include "client/store/follower.h"
#include "client/store/resend/resender.h"
#include "client/store/resend/wanted.h"

/*
 * What comes for the user, into the file: a node is found, a session goes on from where the file
 * is, and each page of it is one transaction, with the cursor behind it. Only then the next page is
 * asked for, which tells the nodes that this one was received. Whatever fails, it begins anew from
 * the file.
 */

/* What the file has of a channel that the session does not tell of counts as whole for so long. */
#define DOUBT_MS 30000u

static void page_ask(struct columba_store *store);

/* With a device's keys it is the device's own. */
static void session_end(struct columba_store *store)
{
    if (store->secure == NULL) {
        columba_session_destroy(store->follower.session);
    }
    store->follower.session = NULL;
    store->follower.doubt_due_ms = 0;
}

static void follower_stop(struct columba_store *store, const struct columba_error_info *error)
{
    session_end(store);
    store->is_stopped = true;
    store_trouble(store, error);
    store_changed(store);
}

/* Begins anew after a while. */
static void follower_fail(struct columba_store *store, const struct columba_error_info *error)
{
    session_end(store);
    store->follower.is_complete = false;
    store_trouble(store, error);
    store_changed(store);
    retry_later(&store->follower.retry);
}

static void file_failed(struct columba_store *store)
{
    struct columba_error_info error;
    error_fill(&error, store->database.error, "%s", store->database.text);
    if (store->database.error == ERR_CORRUPT) {
        follower_stop(store, &error);
    } else {
        follower_fail(store, &error);
    }
}

/* ---- pages ---- */

/* The nodes' count of what is unread reaches up to the newest message that they knew of. Where
 * something below that changes, of which the file may not have all, they are asked again. */
static void unread_doubt(struct columba_store *store, const struct columba_session_event *event)
{
    struct id conversation = id_in(&event->conversation), message = id_in(&event->message.id);
    if (store->follower.is_complete &&
        conversation_is_counted_at(&store->database, &conversation, &message)) {
        inbox_read_one(store, &conversation);
    }
}

static void event_report(struct columba_store *store, const struct columba_session_event *event,
                         enum race_kind kind)
{
    races_report(&store->races, &(struct race_change){.kind = kind,
                                                      .conversation = id_in(&event->conversation),
                                                      .message = id_in(&event->message.id)});
}

/* NULL: of every conversation. */
static void history_doubt(struct columba_store *store, const struct id *conversation)
{
    spans_forget(&store->database, conversation);
    races_lose_history(&store->races, conversation);
}

/* Messages, what is unread and chosen, and titles may all be others than the file has. */
static void gap_keep(struct columba_store *store)
{
    history_doubt(store, NULL);
    titles_forget(store);
    lists_doubt(store);
    reconcile_note_gap(store);
    inbox_read_all(store);
}

/* An admin deletes other members' messages, so who deleted it does not say who had sent it. */
static bool was_sent_by_user(const struct columba_store *store,
                             const struct columba_session_event *event,
                             const struct message_history_row *row)
{
    return row->deleted_sender.size == 0
               ? event->is_own
               : slice_equal(row->deleted_sender, slice_of_text(store->user));
}

/* Puts the event's row into the file. False: that has changed no message at once. */
static bool row_keep(struct columba_store *store, const struct columba_session_event *event,
                     const struct message_history_row *row, enum row_origin origin)
{
    const bool is_reaction = event->type == COLUMBA_SESSION_REACTION;
    const struct wrapped_change change = {
        .kind = is_reaction ? TEXT_REACTION : TEXT_EDIT,
        .conversation = id_in(&event->conversation),
        .message = row->message,
        .sender = slice_of_text(is_reaction ? event->by : event->message.from),
        .body = row->edited,
        .proof = row->edit_proof};
    if (origin == ROW_WRAPPED) {
        return opened_change_put(store, &change, row->edit_number);
    }
    if (origin == ROW_OPENED && is_reaction) {
        opened_reaction_forget(&store->database, &change);
    }
    return post_put(store, &change.conversation, row, origin);
}

static void message_keep(struct columba_store *store, const struct columba_future *future,
                         const struct columba_session_event *event)
{
    struct id conversation = id_in(&event->conversation);
    struct message_history_row row;
    struct id change = id_in(&event->change);
    if (event->is_own && !id_is_zero(&change)) {
        change_told(&store->database, &change);
    }
    const bool has_row = session_row(future, event, &row);
    bool is_news = has_row && row_keep(store, event, &row, session_row_origin(future, event));
    if (event->type == COLUMBA_SESSION_DELETED) {
        event_report(store, event, RACE_UNREAD);
    } else if (event->type != COLUMBA_SESSION_MESSAGE && has_row && !row.is_undecided) {
        event_report(store, event, RACE_HISTORY);
    }
    if (is_news && event->type == COLUMBA_SESSION_DELETED &&
        !was_sent_by_user(store, event, &row)) {
        /* The nodes' count may be newer than this event, and lack the message already. */
        if (conversation_uncount(&store->database, &conversation, &row.message)) {
            unread_doubt(store, event);
        }
    }
    if (event->type == COLUMBA_SESSION_MESSAGE || event->type == COLUMBA_SESSION_EDITED) {
        typing_heard(store, &conversation, event->message.from, false);
        wanted_add_event(store, event);
        title_note_message(store, &conversation);
    }
    if (event->type == COLUMBA_SESSION_MESSAGE && store->follower.doubt_due_ms != 0) {
        spans_forget_untold(&store->database, &conversation); /* it may be a mention there */
    }
    if (event->type == COLUMBA_SESSION_MESSAGE && !event->is_own) {
        const struct id message = id_in(&event->message.id);
        database_do(&store->database,
                    "UPDATE message SET incoming = 1"
                    " WHERE conversation = ?1 AND id = ?2 AND incoming = 0",
                    VALUES(of_id(&conversation), of_id(&message)));
        direct_heard(store, &conversation, event->name, event->message.from);
        /* One that comes in order is either in a page's count or behind its `last`. */
        if (conversation_is_past(&store->database, &conversation, &message)) {
            event_report(store, event, RACE_UNREAD);
        }
        unread_doubt(store, event);
    }
    if (event->type == COLUMBA_SESSION_MESSAGE && !event->is_own && store->follower.is_complete &&
        !conversation_is_listed(&store->database, &conversation)) {
        inbox_read_one(store, &conversation);
    }
}

/* What a device cannot know any more it asks for again: nothing is taken as whole. */
static void event_keep(struct columba_store *store, const struct columba_future *future,
                       const struct columba_session_event *event)
{
    struct database *database = &store->database;
    struct id conversation = id_in(&event->conversation), message = id_in(&event->message.id);
    switch (event->type) {
    case COLUMBA_SESSION_GAP:
        gap_keep(store);
        archive_note_gap(store->archive);
        return;
    case COLUMBA_SESSION_UNFOLLOWED: /* of some channels nothing is told: they are read anew */
        history_doubt(store, NULL);
        inbox_read_all(store);
        store->follower.doubt_due_ms = library_now(store->client) + DOUBT_MS;
        return;
    case COLUMBA_SESSION_ONLINE:
    case COLUMBA_SESSION_OFFLINE:
        return;
    case COLUMBA_SESSION_TYPING:
        if (id_equal(&message, &store->user_id)) { /* client/calls/mail_signal.h */
            resender_note_mail(store);
        } else if (!blocked_has(database, event->by)) {
            typing_heard(store, &conversation, event->by, true);
        }
        return;
    case COLUMBA_SESSION_DELIVERED:
    case COLUMBA_SESSION_READ:
        lists_heard(store, &conversation);
        return;
    default:
        break;
    }
    conversation_tell(database, &conversation, event->name);
    inbox_read_later(store, &conversation);
    if (event->membership != NULL) {
        story_keep(store, event);
    }
    if (event->membership != NULL && (event->membership->flags & COLUMBA_MEMBERSHIP_ERASES) != 0) {
        erased_apply(store, &conversation, &message, event->membership->version);
    }
    const bool is_signed = store->secure != NULL && event->message.is_encrypted;
    switch (event->type) {
    case COLUMBA_SESSION_MARKER:
        conversation_mark(database, &conversation, &message);
        event_report(store, event, RACE_UNREAD);
        unread_doubt(store, event);
        break;
    case COLUMBA_SESSION_CHOSEN:
        inbox_read_one(store, &conversation);
        break;
    case COLUMBA_SESSION_HIDDEN:
        races_lose_history(&store->races, &conversation);
        event_report(store, event, RACE_UNREAD);
        if (!post_hide(store, &conversation, &message, is_signed)) {
            unread_doubt(store, event);
        }
        break;
    case COLUMBA_SESSION_CLEARED:
        clear_apply(store, &conversation, &message, is_signed ? CLEAR_SIGNED : CLEAR_UNSIGNED);
        event_report(store, event, RACE_UNREAD);
        unread_doubt(store, event);
        break;
    case COLUMBA_SESSION_MEMBERS:
        title_forget(store, &conversation);
        break;
    case COLUMBA_SESSION_JOINED: /* what a member may read may be more now, or less */
    case COLUMBA_SESSION_LEFT:
        conversation_leave(database, &conversation, event->type == COLUMBA_SESSION_LEFT,
                           session_membership_version(future, event));
        races_report(&store->races,
                     &(struct race_change){.kind = RACE_MEMBERSHIP, .conversation = conversation});
        title_forget(store, &conversation);
        history_doubt(store, &conversation);
        if (event->type == COLUMBA_SESSION_JOINED && store->follower.is_complete) {
            inbox_read_one(store, &conversation);
        }
        break;
    case COLUMBA_SESSION_CHANNEL: /* what was sent before is in a log of its own */
    case COLUMBA_SESSION_OTHER:
        history_doubt(store, &conversation);
        break;
    case COLUMBA_SESSION_PINNED:
    case COLUMBA_SESSION_UNPINNED:
        message_keep(store, future, event);
        lists_pins_changed(store, &conversation);
        break;
    default:
        message_keep(store, future, event);
        break;
    }
    conversation_touch(database, &conversation);
}

/* Nodes answer now and then with nothing, and signals are not stored. */
static bool has_moved(const struct columba_store *store, const struct columba_session_page *page)
{
    const struct follower *follower = &store->follower;
    return !slice_equal(slice_of(page->cursor, page->cursor_bytes),
                        slice_of(follower->cursor, follower->cursor_bytes));
}

static enum columba_error page_keep(struct columba_store *store,
                                    const struct columba_future *future)
{
    const struct columba_session_page *page = columba_future_session(future);
    bool is_moved = has_moved(store, page);
    if (page->count == 0 && !is_moved) {
        return COLUMBA_OK;
    }
    database_begin(&store->database, is_moved ? DATABASE_MAKE_SURE : DATABASE_WRITE);
    for (size_t i = 0; i < page->count && store->database.error == COLUMBA_OK; i++) {
        event_keep(store, future, &page->events[i]);
    }
    if (is_moved) {
        database_do(&store->database, "UPDATE owner SET cursor = ?1",
                    VALUES(of_bytes(slice_of(page->cursor, page->cursor_bytes))));
    }
    return database_end(&store->database);
}

/* A session with unfollowed channels answers at least four times a minute. */
static enum columba_error untold_doubt(struct columba_store *store)
{
    struct follower *follower = &store->follower;
    uint64_t now_ms = library_now(store->client);
    if (follower->doubt_due_ms == 0 || now_ms < follower->doubt_due_ms) {
        return COLUMBA_OK;
    }
    follower->doubt_due_ms = now_ms + DOUBT_MS;
    database_begin(&store->database, DATABASE_WRITE);
    spans_forget_untold(&store->database, NULL);
    store_changed(store);
    return database_end(&store->database);
}

/* Which channels are too many only the inbox tells, and a session agrees with it as of its
 * beginning: where the user's channels change, another one has to begin. */
static bool is_outdated(const struct follower *follower, const struct columba_session_page *page)
{
    for (size_t i = 0; follower->is_complete && follower->doubt_due_ms != 0 && i < page->count;
         i++) {
        enum columba_session_event_type type = page->events[i].type;
        if (type == COLUMBA_SESSION_JOINED || type == COLUMBA_SESSION_LEFT ||
            type == COLUMBA_SESSION_CHANNEL || type == COLUMBA_SESSION_UNFOLLOWED) {
            return true;
        }
    }
    return false;
}

static void cursor_remember(struct follower *follower, struct slice cursor)
{
    follower->cursor_bytes = cursor.size <= sizeof(follower->cursor) ? cursor.size : 0;
    if (follower->cursor_bytes > 0) {
        memcpy(follower->cursor, cursor.data, cursor.size);
    }
}

/* What no later try changes. */
static bool is_for_good(enum columba_error_code code)
{
    return code == COLUMBA_ERROR_DISPLACED || code == COLUMBA_ERROR_UNLINKED ||
           code == COLUMBA_ERROR_FORBIDDEN;
}

static void page_came(struct columba_future *future, void *user)
{
    struct columba_store *store = user;
    struct follower *follower = &store->follower;
    const struct columba_session_page *page = columba_future_session(future);
    follower->asking = NULL;
    if (future->client == NULL) {
        columba_future_destroy(future);
        return;
    }
    if (page == NULL) {
        (is_for_good(future->error.code) ? follower_stop : follower_fail)(store, &future->error);
        columba_future_destroy(future);
        return;
    }
    if (page_keep(store, future) != COLUMBA_OK || untold_doubt(store) != COLUMBA_OK) {
        file_failed(store);
        columba_future_destroy(future);
        return;
    }
    store_file_well(store);
    memberships_keep(store, page);
    if (page->count > 0 || page->is_complete != follower->is_complete ||
        follower->cursor_bytes == 0) {
        store_changed(store);
    }
    cursor_remember(follower, slice_of(page->cursor, page->cursor_bytes));
    const bool has_caught_up = page->is_complete && !follower->is_complete;
    if (has_caught_up) {
        resender_note_mail(store);
    }
    if (page->count > 0) {
        markers_release(store);
    }
    bool begins_anew = is_outdated(follower, page);
    follower->is_complete = page->is_complete;
    columba_future_destroy(future);
    if (has_caught_up) {
        inbox_catch_up(store);
    }
    undecided_wake(store);
    reconcile_wake(store);
    resender_resume(store);
    if (begins_anew) {
        follower_fail(store, &(struct columba_error_info){.code = COLUMBA_ERROR_OK});
    } else {
        page_ask(store);
    }
}

static void page_ask(struct columba_store *store)
{
    struct follower *follower = &store->follower;
    follower->asking = columba_session_next(follower->session, NULL);
    if (follower->asking == NULL) {
        struct columba_error_info error;
        error_fill(&error, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        follower_fail(store, &error);
        return;
    }
    columba_future_set_callback(follower->asking, page_came, store);
}

void follower_catch_up(struct columba_store *store)
{
    struct follower *follower = &store->follower;
    if (follower->session == NULL) {
        return;
    }
    const bool has_page = follower->asking->is_done;
    columba_future_destroy(follower->asking);
    follower->asking = NULL;
    if (has_page) { /* asking for the next one would confirm it unsaved */
        follower_fail(store, &(struct columba_error_info){.code = COLUMBA_ERROR_OK});
        return;
    }
    session_catch_up(follower->session);
    follower->is_complete = false;
    store_changed(store);
    page_ask(store);
}

void follower_confirm(struct text_policy *policy)
{
    struct columba_store *store = container_of(policy, struct columba_store, text_policy);
    if (store->follower.is_complete) {
        follower_catch_up(store);
    }
}

/* ---- a node, and where the file is ---- */

#define PLACE_BYTES (NAME_MAX_BYTES + 1u + NODE_NAME_MAX_BYTES)

/* The cluster's name; for another keyspace than its default one that too, on a second line. */
static struct slice place_name(const struct client *client, uint8_t buffer[PLACE_BYTES])
{
    const struct slice keyspace = client_keyspace_name(client);
    struct writer writer = writer_of(buffer, PLACE_BYTES);
    writer_bytes(&writer, client_cluster_name(client));
    if (keyspace.size > 0) {
        writer_u8(&writer, '\n');
        writer_bytes(&writer, keyspace);
    }
    COLUMBA_ASSERT(!writer.failed);
    return writer_done(&writer);
}

/* The first cluster and keyspace that are met are the store's. False: this is another one. A
 * cluster that had a key is never one that lets clients in without an identity. */
static bool is_same_place(struct columba_store *store)
{
    uint8_t buffer[PLACE_BYTES];
    struct slice cluster = place_name(store->client->core, buffer);
    sqlite3_stmt *owner =
        database_ask(&store->database, "SELECT cluster, cluster_key NOTNULL FROM owner", NO_VALUES);
    struct slice known = {NULL, 0};
    bool is_same = true, is_new = false;
    if (database_row(&store->database, owner)) {
        known = column_bytes(owner, 0);
        const bool lacks_identity = column_number(owner, 1) != 0 && store->client->identity == NULL;
        is_new = known.size == 0 && !lacks_identity;
        is_same = is_new || (slice_equal(known, cluster) && !lacks_identity);
    }
    database_enough(owner);
    if (is_new) {
        const struct value name = {.type = VALUE_TEXT, .bytes = cluster};
        database_do(&store->database, "UPDATE owner SET cluster = ?1", VALUES(name));
    }
    return is_same;
}

bool follower_defers(struct retry *retry)
{
    struct columba_store *store = retry->store;
    if (store->follower.is_unconfirmed && client_is_connected(store->client->core)) {
        database_begin(&store->database, DATABASE_READ);
        const bool is_same = is_same_place(store);
        store->follower.is_unconfirmed = database_end(&store->database) != COLUMBA_OK || !is_same;
    }
    if (store->follower.is_unconfirmed) {
        retry_later(retry);
    }
    return store->follower.is_unconfirmed;
}

static bool cursor_is_damaged(const struct columba_store *store, struct slice cursor)
{
    const struct id device = id_of_name(ID_DEVICE, slice_of_text(store->device));
    struct places places;
    return cursor.size > 0 &&
           !places_decode(cursor, places_owner(&store->user_id, &device), &places);
}

/* Without a cursor the nodes say where the device is. Whether the file is that far nobody knows. */
static void cursor_load(struct columba_store *store)
{
    bool is_damaged = false;
    sqlite3_stmt *owner = database_ask(&store->database, "SELECT cursor FROM owner", NO_VALUES);
    if (database_row(&store->database, owner)) {
        struct slice cursor = column_bytes(owner, 0);
        is_damaged = cursor_is_damaged(store, cursor);
        cursor_remember(&store->follower, is_damaged ? slice_of(NULL, 0) : cursor);
    }
    database_enough(owner);
    if (is_damaged) {
        gap_keep(store);
    }
}

static bool session_begin(struct columba_store *store, struct columba_error_info *error)
{
    struct follower *follower = &store->follower;
    cursor_load(store);
    const struct columba_session_new open = {.user = store->user,
                                             .device = store->device,
                                             .cursor = follower->cursor_bytes > 0 ? follower->cursor
                                                                                  : NULL,
                                             .cursor_bytes = follower->cursor_bytes};
    follower->session =
        store->secure == NULL
            ? columba_session_open(store->client, &open, error)
            : secure_session_begin(store->secure,
                                   slice_of(follower->cursor, follower->cursor_bytes), error);
    if (follower->session != NULL) {
        session_ignore_loads(follower->session);
    }
    return follower->session != NULL;
}

static void node_reached(struct columba_future *future, void *user)
{
    struct columba_store *store = user;
    struct columba_error_info error = future->error;
    bool is_gone = future->client == NULL;
    store->follower.asking = NULL;
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    if (error.code != COLUMBA_ERROR_OK) {
        (is_for_good(error.code) ? follower_stop : follower_fail)(store, &error);
        return;
    }
    database_begin(&store->database, DATABASE_WRITE);
    bool is_same = is_same_place(store);
    bool is_begun = is_same && session_begin(store, &error);
    if (database_end(&store->database) != COLUMBA_OK) {
        file_failed(store);
    } else if (!is_same) {
        error_fill(&error, ERR_WRONG_CLUSTER,
                   "%s: the store belongs to a user of another cluster or keyspace", store->path);
        follower_stop(store, &error);
    } else if (!is_begun) {
        follower_fail(store, &error);
    } else {
        store_trouble(store, &(struct columba_error_info){.code = COLUMBA_ERROR_OK});
        store->follower.is_unconfirmed = false;
        retry_reached(&store->follower.retry);
        store_changed(store); /* lists may fetch now what they lack */
        page_ask(store);
    }
}

static void follower_again(struct retry *retry)
{
    struct columba_store *store = retry->store;
    store->follower.asking = columba_connect(store->client, NULL);
    if (store->follower.asking == NULL) {
        retry_later(retry);
        return;
    }
    columba_future_set_callback(store->follower.asking, node_reached, store);
}

void follower_begin(struct columba_store *store)
{
    database_begin(&store->database, DATABASE_READ);
    const bool is_new =
        database_number(&store->database, "SELECT cluster = '' AND cluster_key ISNULL FROM owner");
    store->follower.is_unconfirmed = database_end(&store->database) != COLUMBA_OK || !is_new;
    retry_init(&store->follower.retry, store, follower_again);
    follower_again(&store->follower.retry);
}

void follower_end(struct columba_store *store)
{
    columba_future_destroy(store->follower.asking);
    session_end(store);
    alarm_clear(&store->follower.retry.alarm);
}
