#include "client/store/archive/missed.h"

#include <stdio.h>

#include "base/assert.h"
#include "base/bytes.h"
#include "client/store/archive/archive_file.h"
#include "client/store/archive/opened.h"
#include "proto/content.h"

/* A ratchet skips at most MLS_FORWARD_MAX keys. So a replay also decrypts one in so many of the
 * messages that the store has, at random: a longer gap has a probability below 1e-13. */
#define STEPPING_STONE_EACH 64u

static bool is_stepping_stone(const struct missed_position *position)
{
    return position->kind == TEXT_MESSAGE && position->tag[0] % STEPPING_STONE_EACH == 0;
}

/* ---- noting ---- */

struct note {
    const struct id *conversation;
    struct missed_position position;
    uint64_t detail;
    bool is_wanted;
};

static void sealed_note(struct database *database, struct note *note, struct slice sealed)
{
    struct missed_position *position = &note->position;
    struct mls_message_view view;
    if (!sealed_is(sealed, MLS_IS_APPLICATION) || mls_peek(sealed, &view) != MLS_OK) {
        return;
    }
    COLUMBA_ASSERT(sealed.size >= sizeof(position->tag));
    bytes_put_u64_be(position->epoch, view.epoch);
    memcpy(position->tag, sealed.data + sealed.size - sizeof(position->tag), sizeof(position->tag));
    if (note->is_wanted || is_stepping_stone(position)) {
        database_do(database, "REPLACE INTO missed VALUES (?1, ?2, ?3, ?4, ?5)",
                    VALUES(of_id(note->conversation),
                           of_bytes(slice_of(position, sizeof(*position))), of_bytes(sealed),
                           of_number(note->detail), of_number(note->is_wanted)));
    }
}

static struct content content_of(struct slice bytes)
{
    struct content content;
    return content_decode(bytes, &content) == COLUMBA_OK ? content : (struct content){.type = 0};
}

void missed_note(struct columba_store *store, const struct id *conversation,
                 const struct message_history_row *row)
{
    struct database *database = &store->database;
    struct message_history_row here;
    struct mark_reader marks;
    struct mark mark;
    const bool has_text = opened_find(store, conversation, &row->message, &here);
    if (row->is_deleted) {
        database_do(database, "REPLACE INTO missed_deletion VALUES (?1, ?2, ?3)",
                    VALUES(of_id(conversation), of_id(&row->message), of_number(has_text)));
        if (has_text) {
            post_put(store, conversation, row, ROW_OF_NODES);
        }
        return;
    }
    struct note note = {.conversation = conversation,
                        .position = {.kind = TEXT_MESSAGE, .message = row->message},
                        .detail = row->lifetime_s,
                        .is_wanted = !has_text};
    sealed_note(database, &note, content_of(row->content).body);
    note.is_wanted = true;
    note.position.kind = TEXT_EDIT;
    note.detail = row->edit_number;
    sealed_note(database, &note, content_of(row->edited).body);
    note.position.kind = TEXT_REACTION;
    mark_reader_init(&marks, row->marks);
    while (mark_next(&marks, &mark)) {
        sealed_note(database, &note, mark.value);
    }
}

/* ---- deletions ---- */

bool missed_deletion_next(struct columba_store *store, struct missed_deletion *deletion)
{
    struct deletion_check *check = &deletion->check;
    struct message_history_row here;
    sqlite3_stmt *row =
        database_ask(&store->database,
                     "SELECT d.rowid, d.conversation, d.id, c.name FROM missed_deletion AS d"
                     " LEFT JOIN conversation AS c ON c.id = d.conversation"
                     " WHERE d.rowid > ?1 AND is_unchecked ORDER BY d.rowid",
                     VALUES(of_number(deletion->number)));
    while (database_row(&store->database, row)) {
        deletion->number = column_number(row, 0);
        *check = (struct deletion_check){.conversation = column_id(row, 1),
                                         .message = column_id(row, 2)};
        if (!opened_find(store, &check->conversation, &check->message, &here)) {
            continue;
        }
        const struct slice sender = content_of(here.content).sender;
        if (!here.is_deleted && sender.size > 0) {
            const char *name = (const char *)sqlite3_column_text(row, 3);
            snprintf(check->name, sizeof(check->name), "%s", name != NULL ? name : "");
            snprintf(check->sender, sizeof(check->sender), "%.*s", (int)sender.size,
                     (const char *)sender.data);
            database_enough(row);
            return true;
        }
    }
    return false;
}

void missed_deletion_apply(struct columba_store *store, const struct missed_deletion *deletion)
{
    const struct deletion_check *check = &deletion->check;
    COLUMBA_ASSERT(check->is_signed);
    const struct message_history_row row = {.message = check->message,
                                            .is_deleted = true,
                                            .is_moderated = check->is_moderated,
                                            .deleted_sender = slice_of_text(check->sender)};
    post_put(store, &check->conversation, &row, ROW_OPENED);
    conversation_touch(&store->database, &check->conversation);
}

static bool is_reported_deleted(const struct missed *missed)
{
    struct database *database = &missed->store->database;
    sqlite3_stmt *row =
        database_ask(database, "SELECT 1 FROM missed_deletion WHERE conversation = ?1 AND id = ?2",
                     VALUES(of_id(&missed->replay.conversation), of_id(&missed->replay.message)));
    const bool is_reported = database_row(database, row);
    database_enough(row);
    return is_reported;
}

/* ---- replaying ---- */

static bool missed_next(struct replay *replay, uint64_t first_epoch)
{
    struct missed *missed = container_of(replay, struct missed, replay);
    struct missed_position *position = &missed->position;
    struct database *database = &missed->store->database;
    if (missed->error != COLUMBA_OK) {
        return false;
    }
    if (bytes_get_u64_be(position->epoch) < first_epoch) {
        memset(position, 0, sizeof(*position));
        bytes_put_u64_be(position->epoch, first_epoch);
    }
    const struct missed_position after = *position;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(
        database,
        "SELECT position, sealed, detail, is_wanted FROM missed"
        " WHERE conversation = ?1 AND position > ?2 ORDER BY position LIMIT 1",
        VALUES(of_id(&replay->conversation), of_bytes(slice_of(&after, sizeof(after)))));
    if (database_row(database, row) && column_bytes(row, 0).size == sizeof(*position)) {
        memcpy(position, column_bytes(row, 0).data, sizeof(*position));
        missed->detail = column_number(row, 2);
        missed->is_wanted = column_number(row, 3) != 0;
        replay->epoch = bytes_get_u64_be(position->epoch);
        replay->kind = position->kind;
        replay->message = position->message;
        if (arena_copy(replay->arena, column_bytes(row, 1), &replay->sealed) != 0) {
            database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        }
    }
    database_enough(row);
    missed->error = database_end(database);
    return missed->error == COLUMBA_OK && replay->sealed.size > 0;
}

/* As for a message that a session brings: event.c has the reason. */
static uint32_t lifetime_of(const struct missed *missed)
{
    const uint32_t sealed_s = missed->replay.retention_s;
    const bool is_shorter = missed->detail > 0 && (sealed_s == 0 || missed->detail < sealed_s);
    return is_shorter && secure_allows_moderation(missed->store->secure) ? (uint32_t)missed->detail
                                                                         : sealed_s;
}

static void message_keep(struct missed *missed, const struct message_history_row *here)
{
    const struct replay *replay = &missed->replay;
    struct columba_store *store = missed->store;
    const struct message_history_row row = {.message = replay->message,
                                            .pinned_by = here->pinned_by,
                                            .content =
                                                opened_content(store, replay->text, replay->arena),
                                            .proof = replay->proof,
                                            .lifetime_s = lifetime_of(missed)};
    post_put(store, &replay->conversation, &row, ROW_OPENED);
    conversation_touch(&store->database, &replay->conversation);
    opened_changes_release(store, &replay->conversation, &replay->message);
    /* The user's other devices do not have the recovery key: revision.c. */
    database_do(&store->database, "UPDATE archive SET has_news = 1 WHERE recovery", NO_VALUES);
}

/* False: it is a change whose message the store lacks, so far. */
static bool text_keep(struct missed *missed)
{
    const struct replay *replay = &missed->replay;
    struct message_history_row here = {.is_deleted = false};
    const bool has_text =
        opened_find(missed->store, &replay->conversation, &replay->message, &here);
    /* This needs no signature: the nodes could as well have withheld the ciphertext. */
    if (here.is_deleted || is_reported_deleted(missed) ||
        archive_file_is_hidden(&missed->store->database, &replay->conversation, &replay->message)) {
        return true;
    }
    if (replay->kind != TEXT_MESSAGE) {
        const struct wrapped_change change = {.kind = replay->kind,
                                              .conversation = replay->conversation,
                                              .message = replay->message,
                                              .sender = slice_of_text(replay->sender),
                                              .body = replay->text,
                                              .proof = replay->proof};
        return opened_change_put(missed->store, &change, missed->detail);
    }
    if (!has_text) {
        message_keep(missed, &here);
    }
    return true;
}

static void missed_opened(struct replay *replay)
{
    struct missed *missed = container_of(replay, struct missed, replay);
    struct database *database = &missed->store->database;
    database_begin(database, DATABASE_WRITE);
    if (missed->is_wanted && text_keep(missed)) {
        database_do(
            database,
            is_stepping_stone(&missed->position)
                ? "UPDATE missed SET is_wanted = 0 WHERE conversation = ?1 AND position = ?2"
                : "DELETE FROM missed WHERE conversation = ?1 AND position = ?2",
            VALUES(of_id(&replay->conversation),
                   of_bytes(slice_of(&missed->position, sizeof(missed->position)))));
    }
    missed->error = database_end(database);
    store_changed(missed->store);
}

void missed_rewind(struct missed *missed, struct columba_store *store)
{
    missed->store = store;
    missed->replay.next = missed_next;
    missed->replay.opened = missed_opened;
    memset(&missed->position, 0, sizeof(missed->position));
}
