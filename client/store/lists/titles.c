#include "client/calls/direct_peer.h"
#include "client/store/chat/chat.h"
#include "client/store/internal.h"
#include "proto/pair.h"

/*
 * What conversations are called, as their members have set it. It is asked for once, the latest
 * activity first, and again when a device is told that something of the conversation has changed.
 */

static void titles_go(struct titles *titles);

/* False: the file fails. */
static bool title_keep(struct titles *titles, const struct message_conversation *found)
{
    struct columba_store *store = titles->retry.store;
    const struct value title = {.type = VALUE_TEXT, .bytes = found->title};
    const struct value added_by = {.type = VALUE_TEXT, .bytes = found->added_by};
    const struct value avatar = {.type = VALUE_TEXT, .bytes = found->avatar};
    /* In a channel, a member who inherits the ownership is not notified. */
    const uint32_t role = found->is_channel && found->role == COLUMBA_ROLE_MEMBER ? 0 : found->role;
    database_begin(&store->database, DATABASE_WRITE);
    encryption_note_setting(store, &titles->conversation, found->encryption);
    int changed =
        database_do(&store->database,
                    "UPDATE conversation SET title = ?2, added_by = ?3, role = ?4,"
                    " avatar = ?5, fields = ?6, members_version = ?7, version = version + 1"
                    " WHERE id = ?1 AND NOT recreation AND (title, added_by, role, avatar, fields, "
                    "members_version)"
                    " != (?2, ?3, ?4, ?5, ?6, ?7)",
                    VALUES(of_id(&titles->conversation), title, added_by, of_number(role), avatar,
                           of_bytes(found->fields), of_number(found->membership_version)));
    /* A conversation that is being created again has none of its settings yet. */
    database_do(
        &store->database,
        "UPDATE conversation SET (history, may_send, may_add, retention_s) = (?2, ?3, ?4, ?5)"
        " WHERE id = ?1 AND NOT recreation"
        " AND (history, may_send, may_add, retention_s) != (?2, ?3, ?4, ?5)",
        VALUES(of_id(&titles->conversation), of_number(found->history), of_number(found->may_send),
               of_number(found->may_add), of_number(found->retention_s)));
    /* An erasure may have taken a user out of the name. A node cannot put another one there. */
    const struct id named = id_of_name(ID_CONVERSATION, found->name);
    if (pair_hides_users(found->name) && id_equal(&named, &titles->conversation)) {
        const struct value name = {.type = VALUE_TEXT, .bytes = found->name};
        changed += database_do(&store->database,
                               "UPDATE conversation SET name = ?2, other = '" ERASED_SENDER "',"
                               " version = version + 1 WHERE id = ?1 AND name GLOB 'direct:*,*'",
                               VALUES(of_id(&titles->conversation), name));
    }
    changed +=
        story_note_title(store, &titles->conversation, found->membership_version, found->title);
    bool is_kept = database_end(&store->database) == COLUMBA_OK;
    if (is_kept && (changed > 0 || found->encryption != ENCRYPTION_UNSET)) {
        store_changed(store);
    }
    return is_kept;
}

/* False: the file fails. */
static bool peer_keep(struct titles *titles, const struct message_members *members)
{
    struct columba_store *store = titles->retry.store;
    const struct value peer = {.type = VALUE_TEXT,
                               .bytes = direct_peer_of(members, slice_of_text(store->user))};
    database_begin(&store->database, DATABASE_WRITE);
    const int changed = database_do(&store->database,
                                    "UPDATE conversation SET other = ?2, version = version + 1"
                                    " WHERE id = ?1 AND other = ''",
                                    VALUES(of_id(&titles->conversation), peer));
    const bool is_kept = database_end(&store->database) == COLUMBA_OK;
    if (is_kept && changed > 0) {
        store_changed(store);
    }
    return is_kept;
}

/* Inside the answer: its bytes go when this returns. */
static void title_read(struct part *part, const struct message *answer)
{
    if (!call_part_ok(part)) {
        return;
    }
    struct titles *titles = part->future->state;
    const bool is_of_peer = answer->type == MESSAGE_MEMBERS;
    /* A failure of the file is temporary, so the request is repeated. */
    if (is_of_peer ? !peer_keep(titles, &answer->members)
                   : !title_keep(titles, &answer->conversation)) {
        future_refuse(part->future, ERR_UNAVAILABLE, "the store could not save it");
    } else if (!is_of_peer && pair_hides_users(answer->conversation.name)) {
        direct_peer_request(part->future, part, titles->conversation, titles->retry.store->user_id);
    } else {
        future_done(part->future);
    }
}

/* False: the file fails, and what is asked for next would be the same one. */
static bool title_settle(struct titles *titles)
{
    struct columba_store *store = titles->retry.store;
    database_begin(&store->database, DATABASE_WRITE);
    database_do(&store->database, "UPDATE conversation SET is_titled = 1 WHERE id = ?1",
                VALUES(of_id(&titles->conversation)));
    return database_end(&store->database) == COLUMBA_OK;
}

static void title_over(struct columba_future *future, void *user)
{
    struct titles *titles = user;
    struct columba_error_info error = future->error;
    bool is_gone = future->client == NULL;
    titles->reading = NULL;
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    /* What the nodes refuse for good they are not asked again. */
    bool is_over = error.code == COLUMBA_ERROR_OK || !failure_passes(&error);
    if (is_over && (titles->is_old || title_settle(titles))) {
        titles->retry.failures = 0;
        titles_go(titles);
    } else {
        retry_later(&titles->retry);
    }
}

static void title_ask(struct titles *titles)
{
    struct columba_future *future = call_begin(titles->retry.store->client, NULL, title_read);
    if (future == NULL) {
        retry_later(&titles->retry);
        return;
    }
    future->state = titles;
    future->first.request = (struct client_request){.node = CLIENT_NODE_ANY};
    future->first.request.message =
        (struct message){.type = MESSAGE_CONVERSATION_GET,
                         .conversation_get = {.conversation = titles->conversation,
                                              .consistency = COLUMBA_CONSISTENCY_QUORUM,
                                              .only_row = true,
                                              .member = titles->retry.store->user_id}};
    call_route(&future->first, PARTITION_CONVERSATION, &titles->conversation);
    call_submit(future, &future->first);
    titles->is_old = false;
    titles->reading = call_end(future);
    columba_future_set_callback(future, title_over, titles);
}

static void titles_go(struct titles *titles)
{
    struct database *database = &titles->retry.store->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *next = database_ask(database,
                                      "SELECT id FROM conversation WHERE is_titled = 0"
                                      " AND (last != x'' OR (?1 AND activity != x''))"
                                      " ORDER BY activity DESC LIMIT 1",
                                      VALUES(of_number(titles->retry.store->trusts_plain)));
    bool is_found = database_row(database, next);
    if (is_found) {
        titles->conversation = column_id(next, 0);
    }
    database_enough(next);
    if (database_end(database) != COLUMBA_OK) {
        retry_later(&titles->retry);
    } else if (is_found) {
        title_ask(titles);
    }
}

static void titles_again(struct retry *retry)
{
    struct titles *titles = container_of(retry, struct titles, retry);
    if (titles->reading == NULL) {
        titles_go(titles);
    }
}

void titles_begin(struct columba_store *store)
{
    retry_init(&store->titles.retry, store, titles_again);
}

void titles_wake(struct columba_store *store)
{
    struct titles *titles = &store->titles;
    if (titles->reading == NULL && list_is_empty(&titles->retry.alarm.link)) {
        alarm_set(store->client, &titles->retry.alarm, 0);
    }
}

void title_forget(struct columba_store *store, const struct id *conversation)
{
    struct titles *titles = &store->titles;
    titles->is_old = titles->is_old || id_equal(&titles->conversation, conversation);
    database_do(&store->database, "UPDATE conversation SET is_titled = 0 WHERE id = ?1",
                VALUES(of_id(conversation)));
    titles_wake(store);
}

void titles_forget(struct columba_store *store)
{
    store->titles.is_old = true;
    database_do(&store->database, "UPDATE conversation SET is_titled = 0", NO_VALUES);
    titles_wake(store);
}

void titles_end(struct columba_store *store)
{
    columba_future_destroy(store->titles.reading);
    alarm_clear(&store->titles.retry.alarm);
}
