/*
 * A user was erased with their messages. The nodes report that in each conversation, and one report
 * serves for all, because this device hears nothing more of those that its own user has left.
 */
#include "base/assert.h"
#include "base/hlc.h"
#include "client/store/chat/chat.h"

/* The nodes have only the id by now. False: the file has no message of the user's, and this
 * conversation's story no trace. Messages count in every conversation, because the event that one
 * was left can come after this report. */
static bool name_find(struct database *database, const struct id *conversation,
                      const struct id *user, char out_name[COLUMBA_NAME_MAX_BYTES + 1])
{
    bool is_found = false;
    sqlite3_stmt *next = database_ask(
        database,
        "SELECT DISTINCT sender FROM message"
        " UNION SELECT actor FROM story WHERE conversation = ?1"
        " UNION SELECT name FROM story JOIN story_user ON event = number WHERE conversation = ?1",
        VALUES(of_id(conversation)));
    while (!is_found && database_row(database, next)) {
        const struct slice name = column_bytes(next, 0);
        const struct id id = id_of_name(ID_USER, name);
        is_found = name.size > 0 && name.size <= COLUMBA_NAME_MAX_BYTES && id_equal(&id, user);
        if (is_found) {
            memcpy(out_name, name.data, name.size);
            out_name[name.size] = '\0';
        }
    }
    database_enough(next);
    return is_found;
}

/* Nobody has signed an erasure, so it takes encrypted messages only where a moderator could. */
static bool next_take(struct columba_store *store, const char *sender, struct post *post)
{
    arena_reset(&store->scratch);
    sqlite3_stmt *next = database_ask(
        &store->database,
        "SELECT" POST_COLUMNS "FROM message WHERE number > ?1 AND sender = ?2 AND state IN (0, 3)"
        " AND (?3 OR NOT is_sealed) ORDER BY number LIMIT 1",
        VALUES(of_number(post->number), of_text(sender),
               of_number(secure_allows_moderation(store->secure))));
    return post_take(&store->database, next, &store->scratch, post);
}

void erased_apply(struct columba_store *store, const struct id *conversation, const struct id *user,
                  uint64_t version)
{
    struct database *database = &store->database;
    char name[COLUMBA_NAME_MAX_BYTES + 1];
    COLUMBA_ASSERT(!store->is_read_only);
    races_lose_history(&store->races, NULL);
    if (!name_find(database, conversation, user, name)) {
        return;
    }
    for (struct post post = {.number = 0}; next_take(store, name, &post);) {
        if (message_id_unix_ms(&post.id) > hlc_unix_ms(version) + CLOCK_AHEAD_MAX_MS) {
            continue; /* somebody else has the name now */
        }
        if (post.is_countable) {
            conversation_uncount(database, &post.conversation, &post.id);
        }
        post_erase(store, &post);
        conversation_touch(database, &post.conversation);
    }
    database_do(database,
                "UPDATE story SET actor = iif(actor = ?1, '" ERASED_SENDER
                "', actor), version = version + 1"
                " WHERE actor = ?1 OR number IN (SELECT event FROM story_user WHERE name = ?1)",
                VALUES(of_text(name)));
    database_do(database, "DELETE FROM story_user WHERE name = ?1", VALUES(of_text(name)));
}
