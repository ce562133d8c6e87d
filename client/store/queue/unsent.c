/*
 * A message that the user deletes or edits while it is SENDING. Once it is deleted, its text never
 * leaves the device again.
 *
 * 1. The key file knows whether an encrypted message was ever encrypted. If not, as when it waits
 *    for the recipient's first device, it is removed or edited in place.
 * 2. Otherwise an earlier attempt may still be stored after a deletion that finds nothing. So the
 *    message is sent without its text: the nodes keep one of the two bodies, and the deletion that
 *    follows removes whichever it is.
 */
#include "base/assert.h"
#include "client/secure/handover.h"
#include "client/store/internal.h"
#include "client/store/row.h"
#include "proto/content.h"

/* False: the message has no queued edit. */
static bool edit_apply(struct columba_store *store, const struct post *post, struct arena *arena)
{
    struct database *database = &store->database;
    struct slice text = slice_of(NULL, 0);
    sqlite3_stmt *edit = database_ask(
        database, "SELECT value FROM change WHERE post = ?1 AND kind = ?2 AND state = 1",
        VALUES(of_number(post->number), of_number(CHANGE_EDIT)));
    const bool is_edited = database_row(database, edit);
    if (is_edited && arena_copy(arena, column_bytes(edit, 0), &text) != 0) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    database_enough(edit);
    if (is_edited) {
        changes_forget_edits(database, post->number);
        arena_reset(&store->scratch);
        queue_rewrite(store, post, &post->id, text);
    }
    return is_edited;
}

void unsent_apply(struct columba_store *store, const struct id *conversation, struct arena *arena)
{
    struct database *database = &store->database;
    struct post post;
    if (store->secure == NULL) {
        return;
    }
    sqlite3_stmt *changed = database_ask(
        database,
        "SELECT" POST_COLUMNS "FROM message WHERE conversation = ?1 AND state IN (1, 2)"
        " AND state = 2 AND is_sealed AND EXISTS (SELECT 1 FROM change WHERE post = message.number)"
        " ORDER BY number LIMIT 1",
        VALUES(of_id(conversation)));
    if (!post_take(database, changed, arena, &post) ||
        secure_may_have_sent(store->secure, conversation, &post.id)) {
        return;
    }
    if (changes_removal(database, post.number).is_wanted) {
        post_remove(store, &post);
    } else if (!edit_apply(store, &post, arena)) {
        return;
    }
    conversation_touch(database, conversation);
    store_changed(store);
}

struct slice unsent_content(struct columba_store *store, const struct post *post, struct slice sent,
                            struct arena *arena)
{
    struct database *database = &store->database;
    struct content content;
    COLUMBA_ASSERT(post->number != 0);
    if (!changes_removal(database, post->number).deletes ||
        content_decode(sent, &content) != COLUMBA_OK) {
        return sent;
    }
    /* The time stays: it tells readers that a moved message is a copy (secure/messages/moves.c). */
    const struct content empty = {.type = CONTENT_TYPE_TEXT,
                                  .created_at_ms = content.created_at_ms,
                                  .sender = content.sender,
                                  .lifetime_s = content.lifetime_s};
    uint8_t *bytes = arena_allocate(arena, content_size(&empty));
    if (bytes == NULL) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return slice_of(NULL, 0);
    }
    content_encode(&empty, bytes);
    /* From here on the deletion cannot be cancelled. */
    database_do(database, "UPDATE change SET state = 2 WHERE post = ?1 AND kind = ?2 AND state = 1",
                VALUES(of_number(post->number), of_number(CHANGE_DELETION)));
    return slice_of(bytes, content_size(&empty));
}
