/*
 * Replies to messages that have no id yet. A reply records its parent's number, and gets the id in
 * the transaction that assigns it. A conversation's messages leave in order, so that is in time.
 */
#include "client/store/internal.h"
#include "client/store/row.h"
#include "proto/content.h"

static void reference_write(struct columba_store *store, uint64_t number, const struct id *parent)
{
    struct post post;
    struct message_history_row row;
    struct content content;
    /* One that has left must be repeated as the same bytes. */
    if (!post_of_number(store, number, &post) || !post_is_waiting(&post.id)) {
        return;
    }
    if (!post_row(store, &post, &store->scratch, &row) ||
        content_decode(row.content, &content) != COLUMBA_OK) {
        database_fail(&store->database, ERR_CORRUPT, "a queued message is malformed");
        return;
    }
    content.reply_to = *parent;
    const size_t size = content_size(&content);
    uint8_t *bytes = arena_allocate(&store->scratch, size);
    if (bytes == NULL) {
        database_fail(&store->database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return;
    }
    content_encode(&content, bytes);
    post_rewrite(store, &post, &post.id, slice_of(bytes, size));
}

void reply_link(struct columba_store *store, const struct id *conversation, uint64_t number,
                uint64_t parent_number)
{
    struct post parent;
    if (parent_number >= number || !post_of_number(store, parent_number, &parent) ||
        !id_equal(&parent.conversation, conversation)) {
        database_fail(&store->database, ERR_UNKNOWN_MESSAGE,
                      "the conversation has no message with this number to reply to");
        return;
    }
    database_do(&store->database, "UPDATE message SET parent = ?2, reply_to = ?3 WHERE number = ?1",
                VALUES(of_number(number), of_number(parent_number), of_id(&parent.id)));
    if (!post_is_waiting(&parent.id)) {
        reference_write(store, number, &parent.id);
    }
}

/* 0: there is no further reply. */
static uint64_t reply_after(struct database *database, uint64_t parent, uint64_t after)
{
    sqlite3_stmt *next = database_ask(
        database,
        "SELECT number FROM message WHERE parent = ?1 AND number > ?2 ORDER BY number LIMIT 1",
        VALUES(of_number(parent), of_number(after)));
    const uint64_t number = database_row(database, next) ? column_number(next, 0) : 0;
    database_enough(next);
    return number;
}

void replies_update(struct columba_store *store, const struct post *parent)
{
    for (uint64_t number = reply_after(&store->database, parent->number, 0); number != 0;
         number = reply_after(&store->database, parent->number, number)) {
        reference_write(store, number, &parent->id);
    }
}

/* Replaces the post by the next queued one of its conversation. */
static bool queued_next(struct columba_store *store, struct post *post)
{
    arena_reset(&store->scratch);
    return post_take(&store->database,
                     database_ask(&store->database,
                                  "SELECT" POST_COLUMNS "FROM message WHERE conversation = ?1"
                                  " AND state IN (1, 2) AND number > ?2 ORDER BY number LIMIT 1",
                                  VALUES(of_id(&post->conversation), of_number(post->number))),
                     &store->scratch, post);
}

void replies_redirect(struct columba_store *store, const struct post *parent, const struct id *old)
{
    for (struct post post = *parent; queued_next(store, &post);) {
        struct message_history_row row;
        struct content content;
        if (post_row(store, &post, &store->scratch, &row) &&
            content_decode(row.content, &content) == COLUMBA_OK &&
            id_equal(&content.reply_to, old)) {
            reference_write(store, post.number, &parent->id);
        }
    }
}
