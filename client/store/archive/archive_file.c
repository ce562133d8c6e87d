#include "client/store/archive/archive_file.h"

#include <sodium.h>
#include <stdio.h>

#include "client/store/chat/chat.h"

struct archive_state archive_file_state(struct database *database)
{
    struct archive_state state = {.has_key = false};
    sqlite3_stmt *row = database_ask(database,
                                     "SELECT is_loading, cursor, loaded, refused,"
                                     " (SELECT max(number) FROM unsaved), recovery, length(key),"
                                     " trust, is_exposed, has_skipped, has_news,"
                                     " length(secret), needs_hidings FROM archive",
                                     NO_VALUES);
    if (database_row(database, row)) {
        struct slice cursor = column_bytes(row, 1);
        state = (struct archive_state){.has_key = true,
                                       .has_recovery_key = column_number(row, 6) > 1,
                                       .is_key_unread = column_number(row, 6) == 1,
                                       .recovery = column_number(row, 5),
                                       .trust = (enum archive_trust)column_number(row, 7),
                                       .is_exposed = column_number(row, 8) != 0,
                                       .has_skipped = column_number(row, 9) != 0,
                                       .has_news = column_number(row, 10) != 0,
                                       .needs_snapshots = column_number(row, 11) > 0,
                                       .needs_key = column_number(row, 11) == 1 &&
                                                    column_number(row, 6) <= 1,
                                       .needs_hidings = column_number(row, 12) != 0,
                                       .is_loading = column_number(row, 0) != 0,
                                       .loaded = column_number(row, 2),
                                       .refused = column_number(row, 3),
                                       .last_unsaved = column_number(row, 4)};
        if (cursor.size > sizeof(state.cursor)) {
            database_fail(database, ERR_CORRUPT, "its key in the archive is too long");
        } else if (cursor.size > 0) {
            memcpy(state.cursor, cursor.data, cursor.size);
            state.cursor_bytes = cursor.size;
        }
    }
    database_enough(row);
    return state;
}

uint64_t archive_file_unsaved_count(struct database *database)
{
    sqlite3_stmt *row = database_ask(database, "SELECT count(*) FROM unsaved", NO_VALUES);
    uint64_t count = database_row(database, row) ? column_number(row, 0) : 0;
    database_enough(row);
    return count;
}

uint64_t archive_file_last_checkpoint(struct database *database)
{
    return database_number(database, "SELECT max(number) FROM checkpoint");
}

/* ---- the key ---- */

static bool column_copy(sqlite3_stmt *row, int column, void *out, size_t size)
{
    const struct slice bytes = column_bytes(row, column);
    if (bytes.size == size) {
        memcpy(out, bytes.data, size);
    }
    return bytes.size == size;
}

bool archive_file_keys(struct database *database, struct archive_keys *out_keys)
{
    sqlite3_stmt *row =
        database_ask(database, "SELECT key, shared, secret FROM archive", NO_VALUES);
    bool is_there = database_row(database, row);
    memset(out_keys, 0, sizeof(*out_keys));
    if (is_there && column_copy(row, 0, &out_keys->recovery, RECOVERY_KEY_BYTES)) {
        archive_keys_derive(out_keys);
    } else if (is_there) {
        is_there = column_copy(row, 1, &out_keys->shared, sizeof(out_keys->shared));
        column_copy(row, 2, out_keys->secret, sizeof(out_keys->secret));
    }
    database_enough(row);
    return is_there;
}

bool archive_file_is_ours(struct database *database, const struct archive_keys *keys)
{
    struct archive_keys ours;
    bool is = archive_file_keys(database, &ours) &&
              sodium_memcmp(&ours.shared, &keys->shared, sizeof(ours.shared)) == 0;
    sodium_memzero(&ours, sizeof(ours));
    return is;
}

static void archive_drop(struct database *database)
{
    database_do_once(database, "DELETE FROM archive; DELETE FROM entry_key");
    archive_file_recovery_set(database, RECOVERY_NONE);
}

void archive_file_adopt(struct database *database, const struct archive_keys *keys)
{
    if (!archive_file_is_ours(database, keys)) {
        archive_drop(database);
        database_do(database, "INSERT INTO archive (only, key, shared) VALUES (1, x'', ?1)",
                    VALUES(of_bytes(slice_of(&keys->shared, sizeof(keys->shared)))));
        database_do_once(database, "REPLACE INTO unsaved (conversation, id) SELECT conversation, id"
                                   " FROM message WHERE is_sealed AND state IN (0, 3)");
    }
}

void archive_file_mark_key_unread(struct database *database)
{
    database_do_once(database, "UPDATE archive SET key = x'00'");
}

void archive_file_trust_raise(struct database *database, enum archive_trust trust)
{
    database_do(database, "UPDATE archive SET trust = ?1 WHERE trust < ?1",
                VALUES(of_number(trust)));
}

void archive_file_forget(struct database *database, const struct archive_keys *keys)
{
    if (archive_file_is_ours(database, keys)) {
        archive_drop(database);
        database_do_once(database, "DELETE FROM unsaved");
    }
}

void archive_file_forget_key(struct database *database, const struct archive_keys *keys)
{
    database_do(database,
                "UPDATE archive SET key = x'', shared = ?1,"
                " secret = CASE WHEN secret NOTNULL AND length(key) > 1 THEN ?2 ELSE secret END",
                VALUES(of_bytes(slice_of(&keys->shared, sizeof(keys->shared))),
                       of_bytes(slice_of(keys->secret, sizeof(keys->secret)))));
}

/* ---- a recovery ---- */

void archive_file_recovery_begin(struct database *database)
{
    archive_file_recovery_set(database, RECOVERY_BEGUN);
    database_do_once(database, "UPDATE archive SET secret = x'00'");
}

void archive_file_recovery_set(struct database *database, uint64_t recovery)
{
    database_do(database, "UPDATE archive SET recovery = ?1", VALUES(of_number(recovery)));
    if (recovery == RECOVERY_NONE) {
        database_do_once(database, "UPDATE archive SET secret = NULL; DELETE FROM missed;"
                                   "DELETE FROM missed_deletion; DELETE FROM snapshot;"
                                   "UPDATE conversation SET gathered_ms = 0 WHERE gathered_ms");
    }
}

void archive_file_snapshot_put(struct database *database, struct slice row, struct slice content)
{
    database_do(database, "REPLACE INTO snapshot VALUES (?1, coalesce(?2, x''))",
                VALUES(of_bytes(row), of_bytes(content)));
}

bool archive_file_snapshot_get(struct database *database, struct slice row, struct mls_buffer *out)
{
    sqlite3_stmt *found = database_ask(database, "SELECT content FROM snapshot WHERE row = ?1",
                                       VALUES(of_bytes(row)));
    const bool is_found = database_row(database, found);
    if (is_found) {
        mls_write_bytes(out, column_bytes(found, 0));
    }
    database_enough(found);
    if (out->failed) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    return is_found;
}

void archive_file_snapshots_fetched(struct database *database)
{
    database_do_once(database, "UPDATE archive SET secret = NULL");
}

/* ---- entry keys ---- */

void archive_file_entry_key_add(struct database *database, const struct entry_key *key)
{
    database_do(database, "INSERT OR IGNORE INTO entry_key VALUES (?1, ?2)",
                VALUES(of_bytes(slice_of(key->id, sizeof(key->id))),
                       of_bytes(slice_of(key, sizeof(*key)))));
}

void archive_file_entry_key_find(struct database *database, struct slice entry,
                                 struct entry_key *out_key)
{
    if (entry.size < ENTRY_KEY_ID_BYTES) {
        return;
    }
    sqlite3_stmt *row = database_ask(database, "SELECT key FROM entry_key WHERE id = ?1",
                                     VALUES(of_bytes(slice_of(entry.data, ENTRY_KEY_ID_BYTES))));
    if (database_row(database, row)) {
        column_copy(row, 0, out_key, sizeof(*out_key));
    }
    database_enough(row);
}

bool archive_file_entry_key_next(struct database *database, uint64_t *number,
                                 struct entry_key *out_key)
{
    sqlite3_stmt *row = database_ask(
        database, "SELECT key, rowid FROM entry_key WHERE rowid > ?1 ORDER BY rowid LIMIT 1",
        VALUES(of_number(*number)));
    const bool is_there =
        database_row(database, row) && column_copy(row, 0, out_key, sizeof(*out_key));
    if (is_there) {
        *number = column_number(row, 1);
    }
    database_enough(row);
    return is_there;
}

/* ---- loading ---- */

void archive_file_load_begin(struct database *database)
{
    database_do_once(database, "UPDATE archive SET is_loading = 1, loaded = 0, refused = 0"
                               " WHERE NOT is_loading");
}

void archive_file_load_again(struct database *database)
{
    database_do_once(database,
                     "UPDATE archive SET is_loading = 1, cursor = x'', loaded = 0, refused = 0");
}

void archive_file_doubt(struct database *database)
{
    archive_file_load_again(database);
    database_do_once(database, "INSERT OR IGNORE INTO unsaved (conversation, id)"
                               " SELECT m.conversation, m.id FROM archive, message AS m"
                               " WHERE m.is_sealed AND m.state IN (0, 3);"
                               " UPDATE archive SET needs_hidings = 1");
}

bool archive_file_is_hidden(struct database *database, const struct id *conversation,
                            const struct id *message)
{
    sqlite3_stmt *row = database_ask(
        database, "SELECT 1 FROM unsaved WHERE conversation = ?1 AND id = ?2 AND is_hidden",
        VALUES(of_id(conversation), of_id(message)));
    bool is = database_row(database, row);
    database_enough(row);
    return is;
}

/* What this device has opened itself counts as the newer: the nodes may show an old entry. */
void archive_file_load(struct columba_store *store, const struct archive_entry *entry,
                       bool is_foreign, struct arena *arena)
{
    struct database *database = &store->database;
    struct message_history_row here, merged = entry->row;
    struct post post;
    if (post_is_waiting(&merged.message) ||
        archive_file_is_hidden(database, &entry->conversation, &merged.message)) {
        return;
    }
    if (clear_covers(database, &entry->conversation, &merged.message, true)) {
        post_unsave(database, &entry->conversation, &merged.message, true);
        return;
    }
    const bool is_here = post_find(store, &entry->conversation, &merged.message, &post) &&
                         post_row(store, &post, arena, &here);
    if (is_here && !post.is_sealed && here.is_deleted && !merged.is_deleted) {
        return; /* signed, for all that a new device knows; and the nodes could withhold the entry
                 */
    }
    if (is_here && post.is_sealed && !row_merge_opened(&entry->row, &here, true, arena, &merged)) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        return;
    }
    conversation_tell(database, &entry->conversation, entry->name);
    post_put(store, &entry->conversation, &merged, ROW_OPENED);
    conversation_touch(database, &entry->conversation);
    if (is_foreign) {
        return; /* the triggers have noted whatever it changed */
    }
    const struct slice ours = row_encode(&merged, arena), saved = row_encode(&entry->row, arena);
    if (ours.size == 0 || saved.size == 0) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    } else if (slice_equal(ours, saved)) {
        database_do(database, "DELETE FROM unsaved WHERE conversation = ?1 AND id = ?2",
                    VALUES(of_id(&entry->conversation), of_id(&merged.message)));
    } else {
        post_unsave(database, &entry->conversation, &merged.message, false);
    }
}

void archive_file_loaded(struct database *database, struct slice next, uint64_t loaded,
                         uint64_t refused)
{
    database_do(database,
                "UPDATE archive SET cursor = ?1, is_loading = ?1 != x'',"
                " loaded = loaded + ?2, refused = refused + ?3,"
                " needs_hidings = needs_hidings OR ?2",
                VALUES(of_bytes(next), of_number(loaded), of_number(refused)));
}

/* ---- saving ---- */

/* Of a message that it could not read a device may have a reaction: that must not take the place of
 * the text which another one has saved. */
static void message_take(struct columba_store *store, struct unsaved *unsaved)
{
    struct archive_entry *entry = &unsaved->entry;
    uint64_t now_ms = client_unix_ms(store->client->core);
    struct post post;
    if (post_find(store, &entry->conversation, &entry->row.message, &post) &&
        (post.gone_ms == 0 || post.gone_ms > now_ms) &&
        post_row(store, &post, &store->scratch, &entry->row) && row_is_opened(&entry->row)) {
        unsaved->action = UNSAVED_PUT;
        unsaved->lifetime_s =
            post.gone_ms == 0 ? 0 : (uint32_t)((post.gone_ms - now_ms + 999) / 1000);
    }
}

bool archive_file_unsaved(struct columba_store *store, uint64_t after, uint64_t last,
                          struct unsaved *out)
{
    sqlite3_stmt *row =
        database_ask(&store->database,
                     "SELECT u.number, u.conversation, u.id, u.is_hidden, c.name FROM unsaved AS u"
                     " LEFT JOIN conversation AS c ON c.id = u.conversation"
                     " WHERE u.number > ?1 AND u.number <= ?2 ORDER BY u.number LIMIT 1",
                     VALUES(of_number(after), of_number(last)));
    if (!database_row(&store->database, row)) {
        return false;
    }
    const char *name = (const char *)sqlite3_column_text(row, 4);
    *out = (struct unsaved){
        .number = column_number(row, 0),
        .action = column_number(row, 3) != 0 ? UNSAVED_DELETE : UNSAVED_NOTHING,
        .entry = {.conversation = column_id(row, 1), .row.message = column_id(row, 2)}};
    snprintf(out->entry.name, sizeof(out->entry.name), "%s", name != NULL ? name : "");
    database_enough(row);
    if (out->action != UNSAVED_DELETE) {
        message_take(store, out);
    }
    return true;
}

/* One that has changed meanwhile has a later number. */
void archive_file_saved(struct database *database, uint64_t last)
{
    database_do(database, "DELETE FROM unsaved WHERE number <= ?1", VALUES(of_number(last)));
}
