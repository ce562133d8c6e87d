#include "client/store/chat/reconcile.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/assert.h"
#include "client/secure/handover.h"
#include "client/secure/recovery/replay.h"
#include "client/store/resend/resender.h"
#include "proto/pair.h"

/* Stored messages that one request covers. Their page is one transaction. */
#define BATCH_MAX 200U

enum suspicion { SUSPECTS_NOTHING, SUSPECTS_DELETION, SUSPECTS_HIDING };

struct comparison {
    struct id conversation;
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    bool knows_joining;
    uint64_t joined_ms; /* the user may read everything from then on */
    /* Newest first, and fixed before the request: the page may lack what arrives later. */
    struct compared {
        struct id message;
        bool is_sealed;
        enum suspicion suspicion; /* that needs a signature */
    } batch[BATCH_MAX];
    uint32_t count;
    uint32_t checked; /* their signatures have been looked for */
    struct id next;   /* `unchecked`, once this batch is done */
    bool has_removed;
    bool is_outdated; /* by another gap */
    struct deletion_check deletion;
    struct race race;
};

static void batch_begin(struct reconcile *reconcile);
static void signature_next(struct reconcile *reconcile);

static void request_wait(struct reconcile *reconcile, struct columba_future *future,
                         columba_callback callback)
{
    COLUMBA_ASSERT(reconcile->asking == NULL);
    reconcile->asking = future;
    if (future == NULL) {
        retry_later(&reconcile->retry);
    } else {
        columba_future_set_callback(future, callback, reconcile);
    }
}

static void request_submit(struct reconcile *reconcile, const struct message *message,
                           void (*read)(struct part *part, const struct message *answer),
                           columba_callback callback)
{
    struct columba_future *future = call_begin(reconcile->retry.store->client, NULL, read);
    if (call_is_begun(future)) {
        future->state = reconcile;
        future->first.request =
            (struct client_request){.node = CLIENT_NODE_ANY, .message = *message};
        call_route(&future->first, PARTITION_CONVERSATION, &reconcile->comparison->conversation);
        call_submit(future, &future->first);
    }
    request_wait(reconcile, call_end(future), callback);
}

/* Destroys the future. False: the batch begins again later. Only the nodes' verdict on the
 * conversation ends a request without a result. */
static bool request_end(struct reconcile *reconcile, struct columba_future *future)
{
    const enum columba_error_code code = future->error.code;
    const bool is_gone = future->client == NULL;
    const bool is_final = code == COLUMBA_ERROR_OK || code == COLUMBA_ERROR_NOT_A_MEMBER ||
                          code == COLUMBA_ERROR_UNKNOWN_CONVERSATION;
    reconcile->asking = NULL;
    columba_future_destroy(future);
    if (!is_gone && !is_final) {
        retry_later(&reconcile->retry);
    }
    return !is_gone && is_final;
}

/* ---- the end of a batch ---- */

static void batch_finish(struct reconcile *reconcile)
{
    struct columba_store *store = reconcile->retry.store;
    const struct comparison *comparison = reconcile->comparison;
    const struct value next = id_is_zero(&comparison->next) ? (struct value){.type = VALUE_NULL}
                                                            : of_id(&comparison->next);
    database_begin(&store->database, DATABASE_WRITE);
    if (!comparison->is_outdated) {
        database_do(&store->database, "UPDATE conversation SET unchecked = ?2 WHERE id = ?1",
                    VALUES(of_id(&comparison->conversation), next));
    }
    if (comparison->has_removed) { /* the nodes' count of unread ones may lack them already */
        inbox_read_one(store, &comparison->conversation);
    }
    if (database_end(&store->database) != COLUMBA_OK) {
        retry_later(&reconcile->retry);
        return;
    }
    reconcile->retry.failures = 0;
    alarm_set(store->client, &reconcile->retry.alarm, 0);
}

/* ---- signatures ---- */

static bool removal_apply(struct reconcile *reconcile, const struct compared *compared)
{
    struct columba_store *store = reconcile->retry.store;
    struct comparison *comparison = reconcile->comparison;
    database_begin(&store->database, DATABASE_WRITE);
    if (compared->suspicion == SUSPECTS_HIDING) {
        post_hide(store, &comparison->conversation, &compared->message, true);
    } else {
        const struct message_history_row tombstone = {
            .message = compared->message,
            .is_deleted = true,
            .is_moderated = comparison->deletion.is_moderated,
            .deleted_sender = slice_of_text(comparison->deletion.sender)};
        post_put(store, &comparison->conversation, &tombstone, ROW_OPENED);
    }
    conversation_touch(&store->database, &comparison->conversation);
    comparison->has_removed = true;
    store_changed(store);
    return database_end(&store->database) == COLUMBA_OK;
}

static void signature_came(struct columba_future *future, void *user)
{
    struct reconcile *reconcile = user;
    struct comparison *comparison = reconcile->comparison;
    const struct compared *compared = &comparison->batch[comparison->checked++];
    const bool is_signed = compared->suspicion == SUSPECTS_HIDING
                               ? !columba_id_is_zero(&future->message)
                               : comparison->deletion.is_signed;
    if (!request_end(reconcile, future)) {
        return;
    }
    if (is_signed && !removal_apply(reconcile, compared)) {
        retry_later(&reconcile->retry);
    } else {
        signature_next(reconcile);
    }
}

/* The sender is the one that this device has verified. False: the text has gone meanwhile. */
static bool deletion_prepare(struct reconcile *reconcile, const struct id *message)
{
    struct database *database = &reconcile->retry.store->database;
    struct comparison *comparison = reconcile->comparison;
    struct deletion_check *check = &comparison->deletion;
    *check = (struct deletion_check){.conversation = comparison->conversation, .message = *message};
    memcpy(check->name, comparison->name, sizeof(check->name));
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database, "SELECT sender FROM message WHERE conversation = ?1 AND id = ?2",
                     VALUES(of_id(&check->conversation), of_id(message)));
    if (database_row(database, row)) {
        const struct slice sender = column_bytes(row, 0);
        snprintf(check->sender, sizeof(check->sender), "%.*s", (int)sender.size,
                 (const char *)sender.data);
    }
    database_enough(row);
    return database_end(database) == COLUMBA_OK && check->sender[0] != '\0';
}

static void signature_next(struct reconcile *reconcile)
{
    struct columba_store *store = reconcile->retry.store;
    struct comparison *comparison = reconcile->comparison;
    for (; store->secure != NULL && comparison->checked < comparison->count;
         comparison->checked++) {
        const struct compared *compared = &comparison->batch[comparison->checked];
        if (compared->suspicion == SUSPECTS_HIDING) {
            request_wait(
                reconcile,
                secure_hiding_check(store->secure, &comparison->conversation, &compared->message),
                signature_came);
            return;
        }
        if (compared->suspicion == SUSPECTS_NOTHING) {
            continue;
        }
        if (deletion_prepare(reconcile, &compared->message)) {
            request_wait(reconcile,
                         deletion_check_begin(store->secure, &comparison->deletion, NULL),
                         signature_came);
            return;
        }
        if (store->database.error != COLUMBA_OK) {
            retry_later(&reconcile->retry);
            return;
        }
    }
    batch_finish(reconcile);
}

/* ---- the nodes' page ---- */

static void shown_compare(struct reconcile *reconcile, struct compared *compared,
                          const struct message_history_row *row)
{
    struct columba_store *store = reconcile->retry.store;
    struct comparison *comparison = reconcile->comparison;
    const struct race_change change = {
        .kind = RACE_HISTORY, .conversation = comparison->conversation, .message = row->message};
    struct message_history_row stored;
    struct post post;
    if (!post_find(store, &comparison->conversation, &row->message, &post) ||
        (post_row(store, &post, &store->scratch, &stored) && stored.is_deleted) ||
        (!row->is_deleted && race_has(&comparison->race, &change, &row->message))) {
        return;
    }
    post_put(store, &comparison->conversation, row, ROW_OF_NODES);
    if (row->is_deleted) {
        comparison->has_removed = true;
        const bool needs_signature = post.is_sealed && !secure_allows_moderation(store->secure);
        compared->suspicion = needs_signature ? SUSPECTS_DELETION : SUSPECTS_NOTHING;
    }
}

/* A user who has left and come back keeps what the nodes no longer show of the time before. */
static void absent_compare(struct reconcile *reconcile, struct compared *compared, bool shows_older)
{
    struct columba_store *store = reconcile->retry.store;
    struct comparison *comparison = reconcile->comparison;
    if (compared->is_sealed) {
        compared->suspicion = SUSPECTS_HIDING;
    } else if (shows_older || message_id_unix_ms(&compared->message) >= comparison->joined_ms) {
        post_hide(store, &comparison->conversation, &compared->message, false);
        spans_forget(&store->database, &comparison->conversation); /* it may only be late */
        comparison->has_removed = true;
    }
}

/* Inside the answer: its rows go when this returns. Both lists are newest first. */
static void page_read(struct part *part, const struct message *answer)
{
    struct reconcile *reconcile = part->future->state;
    struct columba_store *store = reconcile->retry.store;
    struct comparison *comparison = reconcile->comparison;
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_history *page = &answer->history;
    if (comparison->race.is_lost) {
        future_refuse(part->future, ERR_UNAVAILABLE, "it has changed while it was read");
        return;
    }
    database_begin(&store->database, DATABASE_WRITE);
    for (uint32_t i = 0, at = 0; i < comparison->count; i++) {
        struct compared *compared = &comparison->batch[i];
        if (page->more && id_compare(&compared->message, &page->next) < 0) {
            break;
        }
        while (at < page->row_count &&
               id_compare(&page->rows[at].message, &compared->message) > 0) {
            at++;
        }
        if (at < page->row_count && id_equal(&page->rows[at].message, &compared->message)) {
            shown_compare(reconcile, compared, &page->rows[at]);
        } else {
            absent_compare(reconcile, compared, at < page->row_count);
        }
    }
    const struct id *newest = &comparison->batch[0].message;
    const struct id *oldest = &comparison->batch[comparison->count - 1].message;
    const struct id *covered = page->more ? &page->next : oldest;
    comparison->next = call_id_beside(id_compare(covered, newest) < 0 ? *covered : *newest, -1);
    conversation_touch(&store->database, &comparison->conversation);
    store_changed(store);
    if (database_end(&store->database) == COLUMBA_OK) {
        future_done(part->future);
    } else {
        future_refuse(part->future, store->database.error, "%s", store->database.text);
    }
}

static void page_came(struct columba_future *future, void *user)
{
    if (request_end(user, future)) {
        signature_next(user);
    }
}

static void page_ask(struct reconcile *reconcile)
{
    struct columba_store *store = reconcile->retry.store;
    struct comparison *comparison = reconcile->comparison;
    COLUMBA_ASSERT(comparison->count > 0);
    const struct message request = {
        .type = MESSAGE_HISTORY_READ,
        .history_read = {.conversation = comparison->conversation,
                         .before = call_id_beside(comparison->batch[0].message, 1),
                         .after =
                             call_id_beside(comparison->batch[comparison->count - 1].message, -1),
                         .limit = BATCH_MAX,
                         .reader = store->user_id,
                         .consistency = COLUMBA_CONSISTENCY_QUORUM}};
    race_begin(&comparison->race, &store->races, &comparison->conversation);
    request_submit(reconcile, &request, page_read, page_came);
}

/* ---- since when the user reads ---- */

static void member_read(struct part *part, const struct message *answer)
{
    const struct reconcile *reconcile = part->future->state;
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_members *page = &answer->members;
    if (page->row_count > 0 && id_equal(&page->rows[0].user, &reconcile->retry.store->user_id)) {
        reconcile->comparison->joined_ms = page->rows[0].joined_at_ms;
    }
    future_done(part->future);
}

static void member_came(struct columba_future *future, void *user)
{
    struct reconcile *reconcile = user;
    if (request_end(reconcile, future)) {
        reconcile->comparison->knows_joining = true;
        batch_begin(reconcile);
    }
}

static void member_ask(struct reconcile *reconcile)
{
    const struct id *user = &reconcile->retry.store->user_id;
    const struct message request = {
        .type = MESSAGE_MEMBERS_READ,
        .members_read = {.conversation = reconcile->comparison->conversation,
                         .after = call_id_beside(*user, -1),
                         .limit = 1,
                         .consistency = COLUMBA_CONSISTENCY_QUORUM,
                         .reader = *user,
                         .without_receipts = true}};
    request_submit(reconcile, &request, member_read, member_came);
}

/* ---- batches ---- */

/* Inside a transaction. False: none is left. */
static bool conversation_choose_next(struct database *database, struct comparison *comparison)
{
    sqlite3_stmt *row = database_ask(database,
                                     "SELECT id, name FROM conversation WHERE unchecked NOTNULL"
                                     " AND length(id) = 16 ORDER BY number LIMIT 1",
                                     NO_VALUES);
    if (!database_row(database, row)) {
        return false;
    }
    const struct id conversation = column_id(row, 0);
    const struct slice name = column_bytes(row, 1);
    if (comparison->is_outdated || !id_equal(&conversation, &comparison->conversation)) {
        /* A direct conversation's first message is older than its members. */
        comparison->knows_joining = pair_is_named(name);
        comparison->joined_ms = comparison->knows_joining ? 0 : UINT64_MAX;
    }
    comparison->conversation = conversation;
    snprintf(comparison->name, sizeof(comparison->name), "%.*s", (int)name.size,
             (const char *)name.data);
    database_enough(row);
    return true;
}

/* Inside a transaction. True: some message of the batch is not a decrypted one. */
static bool batch_load(struct database *database, struct comparison *comparison)
{
    bool has_plain = false;
    comparison->count = comparison->checked = 0;
    comparison->next = (struct id){{0}};
    comparison->has_removed = comparison->is_outdated = false;
    sqlite3_stmt *rows = database_ask(
        database,
        "SELECT m.id, m.is_sealed FROM conversation AS c JOIN message AS m ON m.conversation = c.id"
        " WHERE c.id = ?1 AND m.id <= c.unchecked AND m.id > c.cleared AND m.state IN (0, 3)"
        " ORDER BY m.id DESC LIMIT ?2",
        VALUES(of_id(&comparison->conversation), of_number(BATCH_MAX)));
    while (database_row(database, rows)) {
        COLUMBA_ASSERT(comparison->count < BATCH_MAX);
        const bool is_sealed = column_number(rows, 1) != 0;
        comparison->batch[comparison->count++] =
            (struct compared){.message = column_id(rows, 0), .is_sealed = is_sealed};
        has_plain = has_plain || !is_sealed;
    }
    return has_plain;
}

static void comparison_drop(struct reconcile *reconcile)
{
    if (reconcile->comparison != NULL) {
        race_end(&reconcile->comparison->race);
        free(reconcile->comparison);
        reconcile->comparison = NULL;
    }
}

static void batch_begin(struct reconcile *reconcile)
{
    struct database *database = &reconcile->retry.store->database;
    if (reconcile->comparison == NULL) {
        reconcile->comparison = calloc(1, sizeof(*reconcile->comparison));
    }
    struct comparison *comparison = reconcile->comparison;
    if (comparison == NULL) {
        retry_later(&reconcile->retry);
        return;
    }
    database_begin(database, DATABASE_READ);
    const bool is_found = conversation_choose_next(database, comparison);
    const bool has_plain = is_found && batch_load(database, comparison);
    if (database_end(database) != COLUMBA_OK) {
        retry_later(&reconcile->retry);
    } else if (!is_found) {
        reconcile->is_done = true;
        comparison_drop(reconcile);
        resender_resume(reconcile->retry.store);
    } else if (comparison->count == 0) {
        batch_finish(reconcile);
    } else if (has_plain && !comparison->knows_joining) {
        member_ask(reconcile);
    } else {
        page_ask(reconcile);
    }
}

static void reconcile_again(struct retry *retry)
{
    struct reconcile *reconcile = container_of(retry, struct reconcile, retry);
    const struct columba_store *store = retry->store;
    if (!reconcile->is_done && reconcile->asking == NULL && store->follower.is_complete &&
        !store->is_stopped) {
        batch_begin(reconcile);
    }
}

void reconcile_wake(struct columba_store *store)
{
    if (list_is_empty(&store->reconcile.retry.alarm.link)) {
        reconcile_again(&store->reconcile.retry);
    }
}

void reconcile_note_gap(struct columba_store *store)
{
    store->reconcile.is_done = false;
    if (store->reconcile.comparison != NULL) {
        store->reconcile.comparison->is_outdated = true;
    }
    database_do(&store->database,
                "UPDATE conversation SET unchecked = (SELECT id FROM message AS m"
                " WHERE m.conversation = conversation.id AND state IN (0, 3)"
                " ORDER BY id DESC LIMIT 1)",
                NO_VALUES);
}

void reconcile_begin(struct columba_store *store)
{
    retry_init(&store->reconcile.retry, store, reconcile_again);
}

void reconcile_end(struct columba_store *store)
{
    columba_future_destroy(store->reconcile.asking);
    alarm_clear(&store->reconcile.retry.alarm);
    comparison_drop(&store->reconcile);
}
