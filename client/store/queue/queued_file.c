#include "client/store/queue/queued_file.h"

#include <stdio.h>

#include "client/files/attachment.h"
#include "client/store/row.h"
#include "proto/file_rows.h"

struct columba_future *queued_file_upload(struct sender *sender)
{
    struct columba_store *store = sender->store;
    char url[COLUMBA_MEDIA_URL_MAX_BYTES + 1] = "";
    struct message_history_row row;
    struct post post;
    if (store->secure == NULL) {
        return NULL;
    }
    arena_reset(&sender->arena);
    database_begin(&store->database, DATABASE_READ);
    sqlite3_stmt *next = database_ask(
        &store->database,
        "SELECT" POST_COLUMNS "FROM message WHERE conversation = ?1 AND state IN (1, 2)"
        " AND EXISTS (SELECT 1 FROM file WHERE file.conversation NOT NULL) ORDER BY number LIMIT 1",
        VALUES(of_id(&sender->conversation)));
    if (post_take(&store->database, next, &sender->arena, &post) &&
        post_row(store, &post, &sender->arena, &row)) {
        const struct slice given = file_url_of_content(row.content);
        snprintf(url, sizeof(url), "%.*s", (int)given.size,
                 given.size > 0 ? (const char *)given.data : "");
        sender->moves = sender->number == post.number ? sender->moves : 0;
        sender->number = post.number;
    }
    const bool is_read = database_end(&store->database) == COLUMBA_OK;
    struct columba_future *upload = is_read ? transfer_attach_deferred(store->secure, url) : NULL;
    sodium_memzero(url, sizeof(url));
    return upload;
}

bool queued_file_fail(struct sender *sender, const struct columba_error_info *error)
{
    struct columba_store *store = sender->store;
    struct post post;
    database_begin(&store->database, DATABASE_WRITE);
    if (post_of_number(store, sender->number, &post) &&
        (post.state == COLUMBA_MESSAGE_QUEUED || post.state == COLUMBA_MESSAGE_SENDING)) {
        post_state(store, post.number, COLUMBA_MESSAGE_FAILED, error);
        conversation_touch(&store->database, &sender->conversation);
    }
    const bool is_kept = database_end(&store->database) == COLUMBA_OK;
    store_changed(store);
    return is_kept;
}
