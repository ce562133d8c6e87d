#include <stdlib.h>
#include <string.h>

#include "client/store/internal.h"
#include "client/store/lists/words.h"

/*
 * What the user changes of messages that have left: edits, deletions, reactions. A change is queued
 * like a message, and shown at once; the message itself stays as the nodes gave it.
 *
 *   QUEUED, SENDING, FAILED   as messages (sender.c)
 *   STORED    a quorum has it. It is shown until the message comes from the nodes as it is now
 *
 * A change that has not left, or has failed, gives way to a later one of the same kind, and all
 * give way to a deletion.
 *
 * A hidden message leaves the file with all its changes. While its deletion for everyone is still
 * owed to the nodes it stays, with a STORED hiding: out of sight, unless that deletion has failed.
 */

#define COLUMNS " number, post, kind, id, value, at_ms, state, failure, failure_text "

static struct change change_read(sqlite3_stmt *statement)
{
    return (struct change){.number = column_number(statement, 0),
                           .post = column_number(statement, 1),
                           .kind = (enum change_kind)column_number(statement, 2),
                           .id = column_id(statement, 3),
                           .value = column_bytes(statement, 4),
                           .at_ms = column_number(statement, 5),
                           .state = column_state(statement, 6),
                           .failure = (enum columba_error_code)column_number(statement, 7),
                           .failure_text = column_bytes(statement, 8)};
}

/* The message's list row is drawn again, and hidden while it is being deleted for the user. */
static void post_touch(struct database *database, uint64_t post)
{
    database_do(database,
                "UPDATE message SET version = version + 1, is_hidden = (is_hidden & 2) |"
                " EXISTS (SELECT 1 FROM change"
                " WHERE post = ?1 AND kind = ?2 AND state != 6 AND NOT (state = 3 AND EXISTS"
                " (SELECT 1 FROM change WHERE post = ?1 AND kind = ?3 AND state = 6)))"
                " WHERE number = ?1",
                VALUES(of_number(post), of_number(CHANGE_HIDING), of_number(CHANGE_DELETION)));
}

static bool has_change(struct database *database, uint64_t post, enum change_kind kind,
                       bool is_stored)
{
    sqlite3_stmt *found = database_ask(
        database, "SELECT 1 FROM change WHERE post = ?1 AND kind = ?2 AND (state = 3) = ?3",
        VALUES(of_number(post), of_number(kind), of_number(is_stored)));
    const bool has = database_row(database, found);
    database_enough(found);
    return has;
}

static bool owes_deletion(struct database *database, uint64_t post)
{
    return has_change(database, post, CHANGE_DELETION, false);
}

bool changes_defer_hiding(struct database *database, const struct post *post)
{
    if (!owes_deletion(database, post->number)) {
        return false;
    }
    if (!has_change(database, post->number, CHANGE_HIDING, true)) {
        database_do(
            database,
            "INSERT INTO change (post, conversation, behind, kind, value, at_ms, state)"
            " VALUES (?1, ?2, 0, ?3, x'', 0, 3)",
            VALUES(of_number(post->number), of_id(&post->conversation), of_number(CHANGE_HIDING)));
    }
    post_touch(database, post->number);
    return true;
}

void changes_resume_hiding(struct columba_store *store, uint64_t post)
{
    if (has_change(&store->database, post, CHANGE_HIDING, true)) {
        post_forget(store, post);
    }
}

bool change_removes(enum change_kind kind)
{
    return kind == CHANGE_DELETION || kind == CHANGE_HIDING;
}

void change_queue(struct columba_store *store, const struct post *post, enum change_kind kind,
                  struct slice value)
{
    struct database *database = &store->database;
    database_do(database,
                "DELETE FROM change WHERE post = ?1 AND state IN (1, 6) AND (kind = ?2 OR ?3)",
                VALUES(of_number(post->number), of_number(kind), of_number(change_removes(kind))));
    database_do(database,
                "INSERT INTO change (post, conversation, behind, kind, value, at_ms, state)"
                " VALUES (?1, ?2, (SELECT max(number) FROM message), ?3, ?4, ?5, 1)",
                VALUES(of_number(post->number), of_id(&post->conversation), of_number(kind),
                       of_bytes(value), of_number(client_unix_ms(store->client->core))));
    post_touch(database, post->number);
}

void changes_forget_edits(struct database *database, uint64_t post)
{
    database_do(database, "DELETE FROM change WHERE post = ?1 AND kind = ?2",
                VALUES(of_number(post), of_number(CHANGE_EDIT)));
}

struct removal changes_removal(struct database *database, uint64_t post)
{
    struct removal removal = {.is_wanted = false};
    sqlite3_stmt *next =
        database_ask(database, "SELECT" COLUMNS "FROM change WHERE post = ?1 ORDER BY number",
                     VALUES(of_number(post)));
    while (database_row(database, next)) {
        const struct change change = change_read(next);
        if (change_removes(change.kind)) {
            removal.is_wanted = true;
            removal.is_refused = change.state == COLUMBA_MESSAGE_FAILED;
            removal.deletes |= change.kind == CHANGE_DELETION && !removal.is_refused;
        }
    }
    database_enough(next);
    return removal;
}

bool change_next(struct columba_store *store, const struct id *conversation, struct arena *arena,
                 struct change *out_change)
{
    struct database *database = &store->database;
    sqlite3_stmt *next = database_ask(
        database,
        "SELECT" COLUMNS "FROM change WHERE conversation = ?1 AND state IN (1, 2)"
        " AND NOT EXISTS (SELECT 1 FROM message WHERE conversation = ?1 AND state IN (1, 2)"
        " AND number <= change.behind) ORDER BY number LIMIT 1",
        VALUES(of_id(conversation)));
    if (!database_row(database, next)) {
        return false;
    }
    *out_change = change_read(next);
    out_change->failure_text = (struct slice){NULL, 0};
    if (arena_copy(arena, out_change->value, &out_change->value) != 0) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    database_enough(next);
    return true;
}

void change_leaves(struct database *database, const struct change *change)
{
    database_do(database, "UPDATE change SET state = 2, id = ?2 WHERE number = ?1",
                VALUES(of_number(change->number), of_id(&change->id)));
    post_touch(database, change->post);
}

/* The nodes were asked to remove a message that has failed, in case they had it, and will not tell
 * of it. */
static bool ends_failed_post(struct columba_store *store, const struct change *change,
                             enum columba_error_code code, struct post *out_post)
{
    const bool is_gone = code == COLUMBA_ERROR_OK || code == COLUMBA_ERROR_UNKNOWN_MESSAGE;
    return change_removes(change->kind) && is_gone &&
           post_of_number(store, change->post, out_post) &&
           out_post->state == COLUMBA_MESSAGE_FAILED;
}

void change_answered(struct columba_store *store, const struct change *change,
                     enum columba_message_state state, const struct columba_error_info *failure)
{
    struct database *database = &store->database;
    /* Nodes that have lost a message have nothing to hide. */
    if (change->kind == CHANGE_HIDING && failure->code == COLUMBA_ERROR_UNKNOWN_MESSAGE) {
        state = COLUMBA_MESSAGE_STORED;
    }
    bool is_stored = state == COLUMBA_MESSAGE_STORED;
    database_do(database,
                "UPDATE change SET state = ?2, failure = ?3, failure_text = ?4 WHERE number = ?1",
                VALUES(of_number(change->number), of_number(state), of_number(failure->code),
                       of_text(failure->text)));
    if (state == COLUMBA_MESSAGE_FAILED) { /* a retry would undo the one that waits behind it */
        database_do(database,
                    "DELETE FROM change AS c WHERE number = ?1 AND EXISTS (SELECT 1 FROM change"
                    " WHERE post = c.post AND kind = c.kind AND number > ?1)",
                    VALUES(of_number(change->number)));
    }
    post_touch(database, change->post);
    struct post failed;
    if (change->kind == CHANGE_HIDING && owes_deletion(database, change->post)) {
        return;
    }
    if (ends_failed_post(store, change, failure->code, &failed)) {
        post_remove(store, &failed);
    } else if (is_stored && change->kind == CHANGE_HIDING) {
        post_forget(store, change->post);
    } else if (is_stored && change->kind == CHANGE_DELETION) {
        post_delete(store, change->post);
        changes_resume_hiding(store, change->post);
    }
}

void change_told(struct database *database, const struct id *change)
{
    database_do(database, "DELETE FROM change WHERE id = ?1", VALUES(of_id(change)));
}

void changes_told(struct database *database, uint64_t post)
{
    database_do(database, "DELETE FROM change WHERE post = ?1 AND state = 3 AND kind != ?2",
                VALUES(of_number(post), of_number(CHANGE_HIDING)));
}

bool changes_cancel(struct database *database, uint64_t post)
{
    int count = database_do(database, "DELETE FROM change WHERE post = ?1 AND state IN (1, 6)",
                            VALUES(of_number(post)));
    post_touch(database, post);
    return count > 0;
}

bool changes_retry(struct database *database, uint64_t post)
{
    int count = database_do(database,
                            "UPDATE change SET state = 1, id = x'', failure = 0, failure_text = ''"
                            " WHERE post = ?1 AND state = 6",
                            VALUES(of_number(post)));
    post_touch(database, post);
    return count > 0;
}

/* ---- words, for the search ---- */

/* The newest text of each message whose edit is shown already. */
void changes_find(struct database *database, const char *query, sqlite3_str *numbers)
{
    sqlite3_stmt *next = database_ask(
        database,
        "SELECT post, value FROM change AS c WHERE kind = ?1 AND state != 6 AND NOT EXISTS"
        " (SELECT 1 FROM change WHERE post = c.post AND state != 6 AND (kind = ?2 OR"
        " (kind = ?1 AND number > c.number)))",
        VALUES(of_number(CHANGE_EDIT), of_number(CHANGE_DELETION)));
    while (database_row(database, next)) {
        char *words = words_of_text(column_bytes(next, 1));
        if (words == NULL) {
            database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        } else if (words_match(slice_of_text(words), query)) {
            sqlite3_str_appendf(numbers, "%lld,", sqlite3_column_int64(next, 0));
        }
        free(words);
    }
    database_enough(next);
}

/* ---- as it will be ---- */

static bool show_edit(struct columba_future *page, const struct change *change,
                      struct columba_message *message)
{
    message->body = call_copy(page, change->value);
    message->body_bytes = change->value.size;
    message->edit_number++;
    message->edited_at_ms = change->at_ms;
    return message->body != NULL;
}

static void show_deletion(struct columba_message *message)
{
    message->is_deleted = true;
    message->body = "";
    message->media_url = "";
    message->envelope = &call_no_envelope;
    message->body_bytes = message->reaction_count = message->column_count = 0;
    message->reaction_totals = NULL;
    message->edit_number = 0;
}

/* The user's is one among the others', by user id. */
static bool show_reaction(struct columba_store *store, struct columba_future *page,
                          const struct change *change, struct columba_message *message)
{
    const struct columba_reaction own = {.user = id_out(&store->user_id),
                                         .text = call_copy(page, change->value)};
    struct columba_reaction *reactions =
        call_allocate(page, message->reaction_count + 1, sizeof(reactions[0]));
    bool is_put = change->value.size == 0;
    size_t count = 0;
    if (own.text == NULL || reactions == NULL) {
        return false;
    }
    for (size_t i = 0; i < message->reaction_count; i++) {
        int order = memcmp(&message->reactions[i].user, &own.user, sizeof(own.user));
        if (order > 0 && !is_put) {
            reactions[count++] = own;
            is_put = true;
        }
        if (order != 0) {
            reactions[count++] = message->reactions[i];
        }
    }
    if (!is_put) {
        reactions[count++] = own;
    }
    message->reactions = reactions;
    message->reaction_count = count;
    return true;
}

static bool change_show(struct columba_store *store, struct columba_future *page,
                        const struct change *change, struct columba_stored_message *out)
{
    bool is_trouble = change->failure != COLUMBA_ERROR_OK;
    if (change->state != COLUMBA_MESSAGE_STORED) {
        out->change = change->state;
        out->failure = is_trouble ? change->failure : out->failure;
        out->failure_text = is_trouble ? call_copy(page, change->failure_text) : out->failure_text;
    }
    if (out->failure_text == NULL) {
        return false;
    }
    if (change->state == COLUMBA_MESSAGE_FAILED || out->message.is_deleted) {
        return true;
    }
    switch (change->kind) {
    case CHANGE_EDIT:
        return show_edit(page, change, &out->message);
    case CHANGE_REACTION:
        return show_reaction(store, page, change, &out->message);
    case CHANGE_DELETION:
        show_deletion(&out->message);
        return true;
    default:
        return true;
    }
}

bool changes_show(struct columba_store *store, struct columba_future *page,
                  struct columba_stored_message *out)
{
    struct database *database = &store->database;
    bool is_shown = true;
    sqlite3_stmt *next =
        database_ask(database, "SELECT" COLUMNS "FROM change WHERE post = ?1 ORDER BY number",
                     VALUES(of_number(out->number)));
    while (is_shown && database_row(database, next)) {
        struct change change = change_read(next);
        is_shown = change_show(store, page, &change, out);
    }
    database_enough(next);
    return is_shown;
}
