#include "client/store/internal.h"

/* Read markers that the cluster does not know yet: one after the other, each as often as it takes.
 * A marker only ever moves forward, there as here, so nothing is lost by sending the newest.
 *
 * The nodes show a marker to the senders as a receipt. So it is sent only as far as the newest
 * message that this device has read, and not past one that it has asked for. The rest is held back
 * until that is decrypted or given up. */

#define IN_UNSENT_RANGE                                                                            \
    " FROM message AS m WHERE m.conversation = c.id AND m.id > c.marker_sent AND m.id <= c.marker"
#define RECEIPT                                                                                    \
    "iif(EXISTS (SELECT 1" IN_UNSENT_RANGE " AND m.form = 1 AND m.state = 0),"                     \
    " (SELECT m.id" IN_UNSENT_RANGE                                                                \
    " AND m.form = 0 AND m.id < ifnull((SELECT min(m.id)" IN_UNSENT_RANGE                          \
    " AND m.form = 1 AND EXISTS (SELECT 1 FROM wanted AS w"                                        \
    " WHERE w.number = m.number AND w.state = 0)), x'ffffffffffffffffff') ORDER BY m.id DESC "     \
    "LIMIT 1), c.marker)"

static void markers_go(struct markers *markers);

static void marker_taken(struct columba_future *future, void *user)
{
    struct markers *markers = user;
    struct columba_store *store = markers->retry.store;
    struct columba_error_info error = future->error;
    bool is_gone = future->client == NULL;
    markers->sending = NULL;
    columba_future_destroy(future);
    if (is_gone) {
        return;
    }
    if (error.code != COLUMBA_ERROR_OK && (failure_passes(&error) || error.outcome_unknown)) {
        retry_later(&markers->retry);
        return;
    }
    /* What the cluster refuses for good it is not asked again. */
    database_begin(&store->database, DATABASE_WRITE);
    database_do(&store->database, "UPDATE conversation SET marker_sent = ?2 WHERE id = ?1",
                VALUES(of_id(&markers->conversation), of_id(&markers->marker)));
    if (database_end(&store->database) != COLUMBA_OK) {
        store_file_trouble(store);
        retry_later(&markers->retry);
        return;
    }
    markers->retry.failures = 0;
    markers_go(markers);
}

static void markers_go(struct markers *markers)
{
    if (follower_defers(&markers->retry)) {
        return;
    }
    struct columba_store *store = markers->retry.store;
    struct columba_future *sending = NULL;
    database_begin(&store->database, DATABASE_READ);
    sqlite3_stmt *next =
        database_ask(&store->database,
                     "SELECT id, name, " RECEIPT " AS receipt FROM conversation AS c"
                     " WHERE marker > marker_sent AND name != ''"
                     " ORDER BY receipt ISNULL LIMIT 1",
                     NO_VALUES);
    markers->is_behind = database_row(&store->database, next);
    const bool is_found = markers->is_behind && sqlite3_column_type(next, 2) != SQLITE_NULL;
    if (is_found) {
        markers->conversation = column_id(next, 0);
        markers->marker = column_id(next, 2);
        struct columba_id up_to = id_out(&markers->marker);
        sending = columba_mark_read(store->client, store->user,
                                    (const char *)sqlite3_column_text(next, 1), &up_to, NULL);
    }
    database_enough(next);
    const bool is_read = database_end(&store->database) == COLUMBA_OK;
    markers->sending = sending;
    if (sending != NULL) {
        columba_future_set_callback(sending, marker_taken, markers);
    } else if (is_found || !is_read) {
        retry_later(&markers->retry);
    }
}

static void markers_again(struct retry *retry)
{
    markers_wake(retry->store);
}

void markers_wake(struct columba_store *store)
{
    if (store->markers.sending == NULL) {
        markers_go(&store->markers);
    }
}

void markers_release(struct columba_store *store)
{
    if (store->markers.is_behind && list_is_empty(&store->markers.retry.alarm.link)) {
        markers_wake(store);
    }
}

void markers_begin(struct columba_store *store)
{
    retry_init(&store->markers.retry, store, markers_again);
    markers_go(&store->markers);
}

void markers_end(struct columba_store *store)
{
    columba_future_destroy(store->markers.sending);
    alarm_clear(&store->markers.retry.alarm);
}
