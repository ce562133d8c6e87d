#include "client/store/archive/opened.h"

#include <sodium.h>

#include "base/assert.h"
#include "client/store/row.h"
#include "proto/content.h"

/* Thousands of ordinary changes, which trimming the store does not remove. */
#define WRAPPED_MAX_BYTES MIB

bool opened_find(struct columba_store *store, const struct id *conversation,
                 const struct id *message, struct message_history_row *out_row)
{
    struct post post;
    if (!post_find(store, conversation, message, &post) ||
        !post_row(store, &post, &store->scratch, out_row)) {
        return false;
    }
    return post.is_sealed && row_is_opened(out_row);
}

struct slice opened_content(struct columba_store *store, struct slice content, struct arena *arena)
{
    struct content decoded;
    if (content_decode(content, &decoded) != COLUMBA_OK || decoded.type != CONTENT_TYPE_SYSTEM) {
        return content;
    }
    uint8_t *copy = arena_allocate(arena, content.size);
    if (copy == NULL) {
        database_fail(&store->database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return content;
    }
    memcpy(copy, content.data, content.size);
    copy[CONTENT_TYPE_AT] = CONTENT_TYPE_TEXT;
    return slice_of(copy, content.size);
}

void opened_copy_put(struct columba_store *store, const struct id *conversation,
                     const struct message_history_row *stored, struct message_history_row copy,
                     bool obeys_nodes)
{
    COLUMBA_ASSERT(!stored->is_deleted && id_equal(&stored->message, &copy.message));
    copy.pinned_by = stored->pinned_by;
    copy.reply_count = stored->reply_count;
    copy.reply_count_is_at_least = stored->reply_count_is_at_least;
    if (obeys_nodes && stored->lifetime_s > 0 &&
        (copy.lifetime_s == 0 || stored->lifetime_s < copy.lifetime_s)) {
        copy.lifetime_s = stored->lifetime_s;
    }
    post_put(store, conversation, &copy, ROW_OPENED);
    opened_changes_release(store, conversation, &copy.message);
}

/* `here`: the message's row. */
static void change_merge(struct columba_store *store, const struct wrapped_change *change,
                         uint64_t edit_number, const struct message_history_row *here,
                         struct arena *arena)
{
    const struct id user = id_of_name(ID_USER, change->sender);
    uint8_t room[MARK_HEAD_MAX_BYTES + ID_BYTES + COLUMBA_REACTION_MAX_BYTES];
    struct writer marks = writer_of(room, sizeof(room));
    struct message_history_row row = {.message = change->message, .pinned_by = here->pinned_by};
    struct content original;
    if (change->kind == TEXT_EDIT && content_decode(here->content, &original) == COLUMBA_OK &&
        slice_equal(original.sender, change->sender)) {
        row.edited = opened_content(store, change->body, arena);
        row.edit_proof = change->proof;
        row.edit_number = edit_number;
    } else if (change->kind == TEXT_REACTION && change->body.size <= COLUMBA_REACTION_MAX_BYTES) {
        mark_write(&(struct mark){.kind = MARK_REACTION,
                                  .key = slice_of(user.bytes, ID_BYTES),
                                  .value = change->body},
                   &marks);
        row.marks = writer_done(&marks);
    }
    post_put(store, &change->conversation, &row, ROW_OPENED);
    conversation_touch(&store->database, &change->conversation);
}

/* As opened_change_put, but it keeps no wrap. */
static bool change_apply(struct columba_store *store, struct wrapped_change change,
                         uint64_t edit_number)
{
    struct message_history_row here;
    uint8_t secret[WRAP_KEY_BYTES];
    const bool is_wrapped = wrap_is(change.kind, change.body);
    COLUMBA_ASSERT(change.kind != TEXT_MESSAGE);
    if (!opened_find(store, &change.conversation, &change.message, &here)) {
        return false;
    }
    if (here.is_deleted) {
        return true;
    }
    if (is_wrapped && !wrap_secret_derive(here.proof, secret)) {
        return false;
    }
    struct arena arena;
    arena_init(&arena, memory_wiped(), STORE_ARENA_MAX_BYTES);
    const enum columba_error error = is_wrapped ? wrap_open(&change, secret, &arena) : COLUMBA_OK;
    sodium_memzero(secret, sizeof(secret));
    if (error == COLUMBA_OK) {
        change_merge(store, &change, edit_number, &here, &arena);
    } else if (error == ERR_NO_MEMORY) {
        database_fail(&store->database, error, error_text(error));
    }
    arena_clear(&arena);
    return true;
}

void opened_reaction_forget(struct database *database, const struct wrapped_change *newer)
{
    database_do(database,
                "DELETE FROM wrapped WHERE conversation = ?1 AND id = ?2 AND sender = ?3"
                " AND kind = ?4",
                VALUES(of_id(&newer->conversation), of_id(&newer->message), of_bytes(newer->sender),
                       of_number(TEXT_REACTION)));
}

static void wrap_keep(struct database *database, const struct wrapped_change *change,
                      uint64_t edit_number)
{
    database_do(database, "REPLACE INTO wrapped VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
                VALUES(of_id(&change->conversation), of_id(&change->message),
                       of_bytes(change->sender), of_number(change->kind), of_number(edit_number),
                       of_bytes(change->body), of_bytes(change->proof)));
    int removed = 1;
    while (removed > 0) {
        removed = database_do(database,
                              "DELETE FROM wrapped WHERE rowid = (SELECT min(rowid) FROM wrapped)"
                              " AND (SELECT sum(length(body) + length(proof)) FROM wrapped) > ?1",
                              VALUES(of_number(WRAPPED_MAX_BYTES)));
    }
}

bool opened_change_put(struct columba_store *store, const struct wrapped_change *change,
                       uint64_t edit_number)
{
    if (change->kind == TEXT_REACTION) {
        opened_reaction_forget(&store->database, change);
    }
    const bool is_settled = change_apply(store, *change, edit_number);
    if (!is_settled && wrap_is(change->kind, change->body)) {
        wrap_keep(&store->database, change, edit_number);
    }
    return is_settled;
}

void opened_changes_release(struct columba_store *store, const struct id *conversation,
                            const struct id *message)
{
    struct database *database = &store->database;
    const struct value *place = VALUES(of_id(conversation), of_id(message));
    sqlite3_stmt *row = database_ask(database,
                                     "SELECT sender, kind, edit_number, body, proof FROM wrapped"
                                     " WHERE conversation = ?1 AND id = ?2",
                                     place);
    bool is_settled = false; /* it depends on the message, so it is the same for all */
    while (database_row(database, row)) {
        const struct wrapped_change change = {
            .kind = column_number(row, 1) == TEXT_EDIT ? TEXT_EDIT : TEXT_REACTION,
            .conversation = *conversation,
            .message = *message,
            .sender = column_bytes(row, 0),
            .body = column_bytes(row, 3),
            .proof = column_bytes(row, 4)};
        is_settled = change_apply(store, change, column_number(row, 2));
    }
    database_enough(row);
    if (is_settled) {
        database_do(database, "DELETE FROM wrapped WHERE conversation = ?1 AND id = ?2", place);
    }
}
