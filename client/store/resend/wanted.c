#include "client/store/resend/wanted.h"

#include <sodium.h>
#include <stdio.h>

#include "base/assert.h"
#include "client/store/resend/resender.h"
#include "client/store/row.h"

/* A page of history may show a ciphertext just before the session brings it. */
#define FIRST_DELAY_MS ((uint64_t)1000)
/* A request is repeated, because its signal may be lost, and a restore may lose its row. The pauses
 * grow eightfold from this one, to three days. */
#define REPEAT_FIRST_MS ((uint64_t)8000)
#define REPEAT_GROWTHS_MAX ((uint64_t)5)

void wanted_add(struct columba_store *store, uint64_t number, uint64_t edit_number)
{
    if (store->secure == nullptr) {
        return;
    }
    uint8_t secret[RESEND_SECRET_BYTES];
    const uint64_t due_ms = client_unix_ms(store->client->core) + FIRST_DELAY_MS;
    randombytes_buf(secret, sizeof(secret));
    if (database_do(
            &store->database,
            "INSERT INTO wanted (number, edit_number, secret, due_ms, was_unread)"
            " VALUES (?1, ?2, ?3, ?4, EXISTS (SELECT 1 FROM message AS m JOIN conversation AS c"
            " ON c.id = m.conversation WHERE m.number = ?1 AND m.id > c.marker AND countable)) ON "
            "CONFLICT DO UPDATE SET edit_number = ?2,"
            " secret = ifnull(secret, ?3), due_ms = ?4, state = 0, asks = 0, asked_ms = NULL"
            " WHERE edit_number < ?2",
            VALUES(of_number(number), of_number(edit_number),
                   of_bytes(slice_of(secret, sizeof(secret))), of_number(due_ms))) > 0) {
        resender_wake(store);
    }
    sodium_memzero(secret, sizeof(secret));
}

void wanted_add_event(struct columba_store *store, const struct columba_session_event *event)
{
    const struct id conversation = id_in(&event->conversation);
    const struct id message = id_in(&event->message.id);
    struct message_history_row row;
    struct post post;
    if (event->message.problem == COLUMBA_ERROR_WRONG_KEY &&
        post_find(store, &conversation, &message, &post) &&
        post_row(store, &post, &store->scratch, &row) && !row.is_deleted &&
        secrecy_of(&row, post.is_sealed) == SECRECY_ENCRYPTED) {
        const bool has_text = post.is_sealed && (row_is_opened(&row) || row.edited.size > 0);
        if (!has_text || row.edit_number < event->message.edit_number) {
            wanted_add(store, post.number, event->message.edit_number);
        }
    }
}

void wanted_settle(struct database *database, uint64_t number,
                   const struct message_history_row *row)
{
    database_do(database, "DELETE FROM wanted WHERE number = ?1 AND (?2 OR edit_number <= ?3)",
                VALUES(of_number(number), of_number(row->is_deleted), of_number(row->edit_number)));
}

void wanted_give_up(struct database *database, uint64_t number, enum wanted_state state)
{
    COLUMBA_ASSERT(state != WANTED_WAITING);
    database_do(database, "UPDATE wanted SET state = ?2, secret = NULL WHERE number = ?1",
                VALUES(of_number(number), of_number(state)));
}

void wanted_show(struct database *database, struct columba_stored_message *out)
{
    sqlite3_stmt *row = database_ask(database, "SELECT state FROM wanted WHERE number = ?1",
                                     VALUES(of_number(out->number)));
    const uint64_t state = database_row(database, row) ? column_number(row, 0) : WANTED_NOT_OWED;
    database_enough(row);
    if (state == WANTED_NOT_OWED) {
        return;
    }
    out->resend = state == WANTED_WAITING ? COLUMBA_RESEND_WAITING : COLUMBA_RESEND_FAILED;
    if (out->message.problem == COLUMBA_ERROR_WRONG_KEY) {
        out->message.problem_text =
            state == WANTED_WAITING
                ? "encrypted: this device has no key for it, and asks its sender to send it again"
                : "encrypted: this device has no key for it, and its sender did not send it again";
    }
}

bool wanted_has_unasked(struct database *database)
{
    return database_number(
               database, "SELECT EXISTS (SELECT 1 FROM wanted WHERE state = 0 AND asks = 0)") != 0;
}

uint64_t wanted_next_due_ms(struct database *database)
{
    return database_number(database, "SELECT max(1, min(due_ms)) FROM wanted WHERE state = 0");
}

static void name_copy(struct slice name, char out[COLUMBA_NAME_MAX_BYTES + 1])
{
    (void)snprintf(out, COLUMBA_NAME_MAX_BYTES + 1, "%.*s", (int)name.size,
                   name.size > 0 ? (const char *)name.data : "");
}

static void want_fill(struct columba_store *store, sqlite3_stmt *row, struct resend_want *out_want)
{
    const struct post post = post_read(row);
    const struct slice secret = column_bytes(row, POST_COLUMN_COUNT);
    struct message_history_row stored;
    arena_reset(&store->scratch);
    *out_want = (struct resend_want){
        .message = post.id,
        .edit_number = column_number(row, POST_COLUMN_COUNT + 1),
        .was_delivered = column_number(row, POST_COLUMN_COUNT + 2) != 0,
        .has_text = post.is_sealed && post_row(store, &post, &store->scratch, &stored) &&
                    row_is_opened(&stored)};
    if (secret.size == RESEND_SECRET_BYTES) {
        crypto_scalarmult_base(out_want->fresh_key, secret.data);
    }
}

static void batch_load(struct columba_store *store, uint64_t now_ms, struct wanted_batch *batch)
{
    struct database *database = &store->database;
    sqlite3_stmt *row = database_ask(
        database,
        "WITH due AS (SELECT w.*, m.conversation, m.sender, ifnull(asked_ms <= ?1 - ?2, 0) AS over"
        " FROM wanted AS w JOIN message AS m USING (number) WHERE w.state = 0 AND due_ms <= ?1"
        " ORDER BY due_ms LIMIT 8 * ?3)"
        " SELECT" POST_COLUMNS ", secret, edit_number, incoming, over, due.sender, c.name"
        " FROM due JOIN message USING (number) LEFT JOIN conversation AS c"
        " ON c.id = due.conversation WHERE (due.conversation, due.sender, over) ="
        " (SELECT conversation, sender, over FROM due ORDER BY due_ms LIMIT 1) LIMIT ?3",
        VALUES(of_number(now_ms), of_number(RESEND_WINDOW_MS), of_number(RESEND_BATCH_MAX)));
    for (batch->count = 0; database_row(database, row); batch->count++) {
        COLUMBA_ASSERT(batch->count < RESEND_BATCH_MAX);
        batch->numbers[batch->count] = column_number(row, 0);
        want_fill(store, row, &batch->wants[batch->count]);
        batch->is_overdue = column_number(row, POST_COLUMN_COUNT + 3) != 0;
        name_copy(column_bytes(row, POST_COLUMN_COUNT + 4), batch->sender);
        name_copy(column_bytes(row, POST_COLUMN_COUNT + 5), batch->conversation);
    }
}

void wanted_take(struct columba_store *store, uint64_t now_ms, struct wanted_batch *out_batch)
{
    batch_load(store, now_ms, out_batch);
    for (size_t i = 0; i < out_batch->count; i++) {
        if (out_batch->is_overdue) {
            wanted_give_up(&store->database, out_batch->numbers[i], WANTED_FAILED);
            continue;
        }
        database_do(&store->database,
                    "UPDATE wanted SET asks = asks + 1, asked_ms = ifnull(asked_ms, ?2), due_ms ="
                    " min(?2 + (?3 << 3 * min(asks, ?4)), ifnull(asked_ms, ?2) + ?5)"
                    " WHERE number = ?1",
                    VALUES(of_number(out_batch->numbers[i]), of_number(now_ms),
                           of_number(REPEAT_FIRST_MS), of_number(REPEAT_GROWTHS_MAX),
                           of_number(RESEND_WINDOW_MS)));
    }
}

bool wanted_secret(struct database *database, uint64_t number,
                   uint8_t out_secret[RESEND_SECRET_BYTES])
{
    sqlite3_stmt *row = database_ask(
        database, "SELECT secret FROM wanted WHERE number = ?1 AND length(secret) = ?2",
        VALUES(of_number(number), of_number(RESEND_SECRET_BYTES)));
    const bool is_found = database_row(database, row);
    if (is_found) {
        memcpy(out_secret, column_bytes(row, 0).data, RESEND_SECRET_BYTES);
    }
    database_enough(row);
    return is_found;
}

void wanted_hasten(struct database *database, uint64_t number)
{
    database_do(database, "UPDATE wanted SET due_ms = 0, asks = 0 WHERE number = ?1",
                VALUES(of_number(number)));
}
