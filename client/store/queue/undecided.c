#include "client/store/internal.h"
#include "proto/content.h"

/*
 * Messages that came without a body, as two were sent under their id and the nodes could not say
 * yet which one stays. An encrypted one is sealed anew for each attempt, so that happens where
 * replicas are away; and nothing tells of it again. So each is asked for, in turn, until it is
 * known.
 */

static void undecided_go(struct undecided *undecided);

/* `row` NULL: there is no such message any more. */
static bool row_keep(struct undecided *undecided, const struct message_history_row *row,
                     enum row_origin origin)
{
    struct columba_store *store = undecided->retry.store;
    database_begin(&store->database, DATABASE_MAKE_SURE);
    if (row != NULL) {
        post_put(store, &undecided->conversation, row, origin);
        conversation_touch(&store->database, &undecided->conversation);
    }
    database_do(&store->database, "UPDATE message SET is_undecided = 0 WHERE number = ?1",
                VALUES(of_number(undecided->number)));
    store_changed(store);
    return database_end(&store->database) == COLUMBA_OK;
}

static void ask_end(struct undecided *undecided, bool is_kept)
{
    columba_future_destroy(undecided->reading);
    columba_future_destroy(undecided->opening);
    undecided->reading = undecided->opening = NULL;
    if (is_kept) {
        undecided->retry.failures = 0;
        undecided_go(undecided);
    } else {
        retry_later(&undecided->retry);
    }
}

/* As it was sent: what was done to it since comes with events of its own. */
static void text_opened(struct columba_future *future, void *user)
{
    struct undecided *undecided = user;
    struct message_history_row *row = &undecided->row;
    if (future->client == NULL) {
        return;
    }
    bool is_opened = future->error.code == COLUMBA_ERROR_OK && undecided->text.size > 0;
    if (is_opened) {
        row->content = undecided->text;
        row->proof = future->proof;
        row->lifetime_s = future->retention_s;
    }
    ask_end(undecided, future->error.code == COLUMBA_ERROR_OK &&
                           row_keep(undecided, row, is_opened ? ROW_OPENED : ROW_OF_NODES));
}

/* Inside the answer: its rows go when this returns. */
static void row_read(struct part *part, const struct message *answer)
{
    struct columba_future *future = part->future;
    struct undecided *undecided = future->state;
    const struct columba_store *store = undecided->retry.store;
    struct content content;
    if (!call_part_ok(part)) {
        return;
    }
    const struct message_history_row *row =
        answer->history.row_count > 0 ? answer->history.rows : NULL;
    const struct race_change change = {.kind = RACE_HISTORY,
                                       .conversation = undecided->conversation,
                                       .message = undecided->row.message};
    if (undecided->race.is_lost || race_has(&undecided->race, &change, &change.message)) {
        future_refuse(future, ERR_UNAVAILABLE, "it has changed while it was read");
    } else if (row != NULL && row->is_undecided) {
        future_refuse(future, ERR_UNAVAILABLE, "its message id conflict is not resolved yet");
    } else if (row != NULL && store->secure != NULL &&
               content_decode(row->content, &content) == COLUMBA_OK &&
               content.type == COLUMBA_TYPE_SECURE) {
        undecided->row = (struct message_history_row){
            .message = row->message,
            .content = slice_of(call_copy(future, row->content), row->content.size),
            .lifetime_s = row->lifetime_s};
    } else if (!row_keep(undecided, row, ROW_OF_NODES)) {
        future_refuse(future, store->database.error, "%s", store->database.text);
    }
    if (!future->is_done) {
        future_done(future);
    }
}

static void row_came(struct columba_future *future, void *user)
{
    struct undecided *undecided = user;
    if (future->client == NULL) {
        return;
    }
    if (future->error.code != COLUMBA_ERROR_OK || undecided->row.content.size == 0) {
        ask_end(undecided, future->error.code == COLUMBA_ERROR_OK);
        return;
    }
    undecided->opening =
        secure_open_content(undecided->retry.store->secure, &undecided->conversation,
                            &undecided->row, &undecided->text);
    if (undecided->opening == NULL) {
        ask_end(undecided, false);
    } else {
        columba_future_set_callback(undecided->opening, text_opened, undecided);
    }
}

static void row_ask(struct undecided *undecided, const struct id *message)
{
    struct columba_store *store = undecided->retry.store;
    struct columba_future *future = call_begin(store->client, NULL, row_read);
    if (future == NULL) {
        retry_later(&undecided->retry);
        return;
    }
    future->state = undecided;
    future->first.request = (struct client_request){.node = CLIENT_NODE_ANY};
    future->first.request.message =
        (struct message){.type = MESSAGE_HISTORY_READ,
                         .history_read = {.conversation = undecided->conversation,
                                          .after = call_id_beside(*message, -1),
                                          .before = call_id_beside(*message, 1),
                                          .limit = 1,
                                          .reader = store->user_id,
                                          .consistency = COLUMBA_CONSISTENCY_QUORUM}};
    undecided->row = (struct message_history_row){.message = *message};
    race_begin(&undecided->race, &store->races, &undecided->conversation);
    call_route(&future->first, PARTITION_CONVERSATION, &undecided->conversation);
    call_submit(future, &future->first);
    undecided->reading = call_end(future);
    columba_future_set_callback(future, row_came, undecided);
}

/* Not before all has come: a later message's epoch would cost the keys of earlier ones. */
static void undecided_go(struct undecided *undecided)
{
    struct columba_store *store = undecided->retry.store;
    struct id message = {{0}};
    if (undecided->reading != NULL || !store->follower.is_complete) {
        return;
    }
    database_begin(&store->database, DATABASE_READ);
    sqlite3_stmt *next = database_ask(&store->database,
                                      "SELECT number, conversation, id FROM message"
                                      " WHERE is_undecided ORDER BY number <= ?1, number LIMIT 1",
                                      VALUES(of_number(undecided->number)));
    bool is_found = database_row(&store->database, next);
    if (is_found) {
        undecided->number = column_number(next, 0);
        undecided->conversation = column_id(next, 1);
        message = column_id(next, 2);
    }
    database_enough(next);
    if (database_end(&store->database) != COLUMBA_OK) {
        retry_later(&undecided->retry);
    } else if (is_found) {
        row_ask(undecided, &message);
    }
}

static void undecided_again(struct retry *retry)
{
    undecided_go(container_of(retry, struct undecided, retry));
}

void undecided_begin(struct columba_store *store)
{
    retry_init(&store->undecided.retry, store, undecided_again);
}

void undecided_wake(struct columba_store *store)
{
    if (list_is_empty(&store->undecided.retry.alarm.link)) {
        undecided_go(&store->undecided);
    }
}

void undecided_end(struct columba_store *store)
{
    columba_future_destroy(store->undecided.reading);
    columba_future_destroy(store->undecided.opening);
    alarm_clear(&store->undecided.retry.alarm);
    race_end(&store->undecided.race);
}
