/*
 * Threads. A message's column `reply_to` has the id of its parent, which need not be in the file.
 * Until a reply is sent, the column follows the parent's id, even a provisional one (post.c).
 *
 * Counts are read from the index and never stored, so no retry, deletion or expiry can skew them.
 */
#include "client/store/chat/chat.h"
#include "proto/content.h"

/* ?1: the conversation, ?2: the parent, ?3: the time, ?4: CHANGE_DELETION. */
#define REPLIES                                                                                    \
    " FROM message INDEXED BY message_thread WHERE conversation = ?1 AND reply_to = ?2"            \
    " AND is_hidden = 0 AND gone_ms NOT BETWEEN 1 AND ?3 AND NOT EXISTS"                           \
    " (SELECT 1 FROM change WHERE post = message.number AND kind = ?4 AND state != 6)"

struct value thread_parent(const struct message_history_row *row, struct id *out_parent)
{
    struct content content;
    /* Anybody could have written what stands outside a ciphertext. */
    if (row->is_deleted || content_decode(row->content, &content) != COLUMBA_OK ||
        content.type == COLUMBA_TYPE_SECURE || id_is_zero(&content.reply_to) ||
        post_is_waiting(&content.reply_to)) {
        return (struct value){.type = VALUE_NULL};
    }
    *out_parent = content.reply_to;
    return of_id(out_parent);
}

static void post_index(struct columba_store *store, const struct post *post)
{
    struct message_history_row row;
    struct id parent;
    arena_reset(&store->scratch);
    if (post_row(store, post, &store->scratch, &row) &&
        thread_parent(&row, &parent).type != VALUE_NULL) {
        database_do(&store->database, "UPDATE message SET reply_to = ?2 WHERE number = ?1",
                    VALUES(of_number(post->number), of_id(&parent)));
    }
}

void threads_index(struct columba_store *store)
{
    struct database *database = &store->database;
    if (database_do(database, "UPDATE owner SET has_threads = 1 WHERE NOT has_threads",
                    NO_VALUES) == 0) {
        return;
    }
    sqlite3_stmt *next =
        database_ask(database, "SELECT" POST_COLUMNS "FROM message ORDER BY number", NO_VALUES);
    while (database_row(database, next)) {
        const struct post post = post_read(next);
        post_index(store, &post);
    }
    database_enough(next);
}

static sqlite3_stmt *replies_query(struct columba_store *store, const char *sql,
                                   const struct id *conversation, const struct id *parent,
                                   const struct id *bound, uint64_t limit)
{
    return database_ask(&store->database, sql,
                        VALUES(of_id(conversation), of_id(parent),
                               of_number(client_unix_ms(store->client->core)),
                               of_number(CHANGE_DELETION), of_number(limit), of_id(bound)));
}

sqlite3_stmt *thread_select(struct columba_store *store, const struct id *conversation,
                            const struct id *parent, const struct id *top, uint64_t limit)
{
    return replies_query(store,
                         "SELECT" POST_COLUMNS REPLIES " AND id <= ?6 ORDER BY id DESC LIMIT ?5",
                         conversation, parent, top, limit);
}

sqlite3_stmt *thread_select_newer(struct columba_store *store, const struct id *conversation,
                                  const struct id *parent, const struct id *after, uint64_t limit)
{
    return replies_query(store, "SELECT" POST_COLUMNS REPLIES " AND id > ?6 ORDER BY id LIMIT ?5",
                         conversation, parent, after, limit);
}

void thread_count(struct columba_store *store, const struct post *parent,
                  struct columba_message *message)
{
    sqlite3_stmt *row =
        replies_query(store, "SELECT count(*) FROM (SELECT 1" REPLIES " AND id <= ?6 LIMIT ?5)",
                      &parent->conversation, &parent->id, &span_end, COLUMBA_REPLY_COUNT_MAX + 1);
    const uint64_t count = database_row(&store->database, row) ? column_number(row, 0) : 0;
    database_enough(row);
    message->reply_count_is_at_least = count > COLUMBA_REPLY_COUNT_MAX;
    message->reply_count = (uint32_t)count - message->reply_count_is_at_least;
}

bool thread_may_lack(struct database *database, const struct id *conversation,
                     const struct id *parent)
{
    const struct id complete_from = span_begin(database, conversation, &span_end);
    return !post_is_waiting(parent) && id_compare(&complete_from, parent) > 0;
}
