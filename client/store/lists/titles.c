#include <stdio.h>

#include "client/calls/direct_peer.h"
#include "client/calls/encrypted_titles.h"
#include "client/secure/groups/title.h"
#include "client/secure/job.h"
#include "client/store/chat/chat.h"
#include "client/store/internal.h"
#include "client/store/resend/backfill.h"
#include "proto/pair.h"

/*
 * What conversations are called, as their members have set it. It is asked for once, the latest
 * activity first, and again when a device is told that something of the conversation has changed.
 *
 * The keys exchange an encrypted title with the group (client/secure/groups/title.h). Until that
 * succeeds, the conversation keeps its earlier title, and is read again after growing pauses.
 */

/* The pauses double, up to about an hour. */
#define PAUSE_FIRST_MS 500U
#define PAUSE_DOUBLINGS_MAX 13U
/* Whoever adds a device has mostly passed the title on after so many. */
#define QUIET_PAUSES 2U
/* From then on, a read that ends in a signal is followed by one after this time. */
#define ANSWER_MS 3000U

static void titles_go(struct titles *titles);

/* Inside a transaction. Returns whether anything has changed. */
static bool part_keep(struct titles *titles, enum title_part part, struct slice text)
{
    struct columba_store *store = titles->retry.store;
    const struct value value = {.type = VALUE_TEXT, .bytes = text};
    const int changed = database_do(
        &store->database,
        part == TITLE_TEXT ? "UPDATE conversation SET title = ?2, version = version + 1"
                             " WHERE id = ?1 AND NOT recreation AND title != ?2"
                           : "UPDATE conversation SET avatar = ?2, version = version + 1"
                             " WHERE id = ?1 AND NOT recreation AND avatar != ?2",
        VALUES(of_id(&titles->conversation), value));
    return (part == TITLE_TEXT &&
            story_note_title(store, &titles->conversation, titles->version, text)) ||
           changed > 0;
}

/* The same for the encrypted parts that the keys know. Without keys, they are empty. */
static bool decrypted_keep(struct titles *titles, struct arena *arena)
{
    struct columba_secure *secure = titles->retry.store->secure;
    bool has_changed = false;
    for (enum title_part i = 0; i < TITLE_PARTS; i++) {
        const char *text = titles->digests.of[i][0] == '\0' ? NULL
                           : secure == NULL
                               ? ""
                               : secure->guard.title_find(&secure->guard, &titles->conversation,
                                                          &titles->digests, i, arena);
        has_changed |= text != NULL && part_keep(titles, i, slice_of_text(text));
    }
    return has_changed;
}

/* False: the file fails. */
static bool title_keep(struct titles *titles, const struct message_conversation *found,
                       struct arena *arena)
{
    struct columba_store *store = titles->retry.store;
    const struct value added_by = {.type = VALUE_TEXT, .bytes = found->added_by};
    /* In a channel, a member who inherits the ownership is not notified. */
    const uint32_t role = found->is_channel && found->role == COLUMBA_ROLE_MEMBER ? 0 : found->role;
    database_begin(&store->database, DATABASE_WRITE);
    encryption_note_setting(store, &titles->conversation, found->encryption);
    int changed =
        database_do(&store->database,
                    "UPDATE conversation SET added_by = ?2, role = ?3, fields = ?4,"
                    " members_version = ?5, version = version + 1 WHERE id = ?1 AND NOT recreation"
                    " AND (added_by, role, fields, members_version) != (?2, ?3, ?4, ?5)",
                    VALUES(of_id(&titles->conversation), added_by, of_number(role),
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
    titles->digests = call_title_digests(found);
    titles->version = found->membership_version;
    snprintf(titles->name, sizeof(titles->name), "%.*s", (int)found->name.size,
             (const char *)found->name.data);
    changed += found->title_digest.size == 0 && part_keep(titles, TITLE_TEXT, found->title);
    changed += found->avatar_digest.size == 0 && part_keep(titles, TITLE_AVATAR, found->avatar);
    changed += decrypted_keep(titles, arena);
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
                   : !title_keep(titles, &answer->conversation, &part->future->arena)) {
        future_refuse(part->future, ERR_UNAVAILABLE, "the store could not save it");
    } else if (!is_of_peer && pair_hides_users(answer->conversation.name)) {
        direct_peer_request(part->future, part, titles->conversation, titles->retry.store->user_id);
    } else {
        future_done(part->future);
    }
}

static void pause_begin(struct titles *titles)
{
    if (list_is_empty(&titles->pause.link)) {
        alarm_set(titles->retry.store->client, &titles->pause,
                  titles->signals ? ANSWER_MS : (uint64_t)PAUSE_FIRST_MS << titles->pauses);
    }
}

static void pauses_restart(struct titles *titles)
{
    if (titles->pauses > 0) {
        alarm_clear(&titles->pause);
        titles->pauses = 0;
        titles->signals = false;
    }
    pause_begin(titles);
}

/* False: the file fails, and what is asked for next would be the same one. */
static bool title_settle(struct titles *titles, struct arena *arena, bool awaits)
{
    struct columba_store *store = titles->retry.store;
    database_begin(&store->database, DATABASE_WRITE);
    const bool has_changed = titles->is_syncing && decrypted_keep(titles, arena);
    database_do(&store->database, "UPDATE conversation SET is_titled = 1 WHERE id = ?1 AND ?2",
                VALUES(of_id(&titles->conversation), of_number(!titles->is_old)));
    const bool is_newly_awaited =
        database_do(
            &store->database,
            "UPDATE conversation SET awaits_title = ?2 WHERE id = ?1 AND awaits_title != ?2",
            VALUES(of_id(&titles->conversation), of_number(awaits))) > 0;
    if (database_end(&store->database) != COLUMBA_OK) {
        return false;
    }
    if (has_changed) {
        store_changed(store);
    }
    if (awaits) {
        (is_newly_awaited ? pauses_restart : pause_begin)(titles);
    }
    return true;
}

static void signal_over(struct columba_future *future, void *user)
{
    (void)user;
    columba_future_destroy(future);
}

static void title_over(struct columba_future *future, void *user);

/* False: the keys have nothing to do. */
static bool title_sync(struct titles *titles)
{
    struct columba_secure *secure = titles->retry.store->secure;
    if (titles->is_syncing || secure == NULL || title_digests_are_empty(&titles->digests)) {
        return false;
    }
    titles->is_syncing = true;
    titles->reading = secure->guard.titles_sync(&secure->guard, titles->name, &titles->digests,
                                                TITLE_SYNC_KNOWN, NULL);
    columba_future_set_callback(titles->reading, title_over, titles);
    return titles->reading != NULL;
}

static void title_over(struct columba_future *future, void *user)
{
    struct titles *titles = user;
    struct columba_store *store = titles->retry.store;
    const bool is_ok = future->error.code == COLUMBA_ERROR_OK;
    titles->reading = NULL;
    if (future->client == NULL || (is_ok && title_sync(titles))) {
        columba_future_destroy(future);
        return;
    }
    const bool awaits = titles->is_syncing && (!is_ok || future->stamp != 0);
    /* Members who are online then add this device to the group (secure/groups/admission.c). */
    if (awaits && is_ok && titles->signals) {
        columba_future_set_callback(columba_typing(store->client, store->user, titles->name, NULL),
                                    signal_over, NULL);
    }
    /* What the nodes refuse for good they are not asked again. */
    const bool is_over = is_ok || titles->is_syncing || !failure_passes(&future->error);
    const bool is_settled = is_over && title_settle(titles, &future->arena, awaits);
    columba_future_destroy(future);
    if (is_settled) {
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
    titles->is_syncing = false;
    titles->reading = call_end(future);
    columba_future_set_callback(future, title_over, titles);
}

static void titles_go(struct titles *titles)
{
    struct columba_store *store = titles->retry.store;
    struct database *database = &store->database;
    for (struct id due; store->secure != NULL && titles_take_due(store->secure->device, &due);) {
        database_begin(database, DATABASE_WRITE);
        database_do(database, "UPDATE conversation SET is_titled = 0 WHERE id = ?1",
                    VALUES(of_id(&due)));
        (void)database_end(database); /* a device that lacks the title asks for it */
    }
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
    } else {
        backfill_wake(store); /* the inbox and the settings are in the file */
    }
}

static void titles_again(struct retry *retry)
{
    struct titles *titles = container_of(retry, struct titles, retry);
    if (titles->reading == NULL) {
        titles_go(titles);
    }
}

static void pause_over(struct alarm *alarm)
{
    struct titles *titles = container_of(alarm, struct titles, pause);
    struct columba_store *store = titles->retry.store;
    database_begin(&store->database, DATABASE_WRITE);
    const int count = database_do(
        &store->database,
        "UPDATE conversation SET is_titled = 0 WHERE awaits_title AND NOT has_left", NO_VALUES);
    const bool has_failed = database_end(&store->database) != COLUMBA_OK;
    if (count <= 0 && !has_failed) {
        titles->pauses = 0;
        titles->signals = false;
        return;
    }
    titles->signals = !titles->signals && titles->pauses >= QUIET_PAUSES;
    titles->pauses += !titles->signals && titles->pauses < PAUSE_DOUBLINGS_MAX;
    pause_begin(titles);
    titles_wake(store);
}

void title_note_message(struct columba_store *store, const struct id *conversation)
{
    if (store->titles.pauses <= QUIET_PAUSES) {
        return; /* the next try is soon, or no title is awaited */
    }
    sqlite3_stmt *row =
        database_ask(&store->database, "SELECT 1 FROM conversation WHERE id = ?1 AND awaits_title",
                     VALUES(of_id(conversation)));
    if (database_row(&store->database, row)) {
        pauses_restart(&store->titles);
    }
    database_enough(row);
}

static void keys_wake(struct text_policy *policy)
{
    titles_wake(container_of(policy, struct columba_store, text_policy));
}

void titles_begin(struct columba_store *store)
{
    retry_init(&store->titles.retry, store, titles_again);
    alarm_init(&store->titles.pause, pause_over);
    if (store->secure != NULL) {
        store->text_policy.titles_wake = keys_wake;
        pause_begin(&store->titles);
    }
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
    alarm_clear(&store->titles.pause);
}
