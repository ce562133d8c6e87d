#include "client/store/schema.h"

#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/name.h"

/* What this device has opened, or sent, is to be saved to its archive: archive_file.h. */
#define THEN_UNSAVED                                                                               \
    " ON message WHEN new.is_sealed AND new.state IN (0, 3) BEGIN"                                 \
    " REPLACE INTO unsaved (conversation, id) SELECT new.conversation, new.id FROM archive; END"

/* A cached file goes with its last message. That of an unsent one may be sent again. */
#define THEN_FILE_GOES                                                                             \
    " old.file NOTNULL AND old.state IN (0, 3) BEGIN DELETE FROM file WHERE id = old.file"         \
    " AND conversation ISNULL AND NOT EXISTS (SELECT 1 FROM message WHERE file = old.file); END;"

#define THEN_REDRAWN                                                                               \
    " BEGIN UPDATE message SET version = version + 1 WHERE number = new.number; END;"

#define UNINDEX_PART_OF                                                                            \
    " UPDATE search_part SET is_indexed = 0 WHERE is_indexed AND last ="                           \
    " (SELECT min(last) FROM search_part WHERE last >="

/* An id that waits (post.c) is one of a message that has not left. `countable` is 1 for what can be
 * unread. `version` counts changes: by it a list knows what to draw again. `gone_ms` is when a
 * message's time is over; 0: never. `is_sealed`: it is encrypted for devices, and what its row has
 * of text this one has opened, or written. `chosen` has the user's choices that the nodes do not
 * know yet, `choice` counts them. A change of a message (change.c) leaves before the messages of
 * its conversation with a number above `behind`. `is_secure`: with a device, by which all that is
 * sent is encrypted. `title` is what the nodes said (titles.c), unless it has to be asked for: then
 * `is_titled` is 0. `other` is the other user of a direct conversation, where its name does not
 * tell. `secrecy`: enum secrecy. `is_hidden`: 1 where the user is deleting it, and 2 where its
 * `sender` is blocked. Of `blocked`, `is_chosen` is what the nodes do not know yet, and `is_met`
 * what their list has had (blocked.c).
 *
 * These are the tables of format 7, and never change: add a migration below.
 */
static const char *const tables[] = {
    "CREATE TABLE owner (only INTEGER PRIMARY KEY CHECK (only = 1), user TEXT NOT NULL,"
    " device TEXT NOT NULL, cluster TEXT NOT NULL DEFAULT '', cursor BLOB,"
    " is_searchable INTEGER NOT NULL, old_words INTEGER NOT NULL DEFAULT 0,"
    " is_secure INTEGER NOT NULL DEFAULT 0, cluster_key BLOB)",
    "CREATE TABLE conversation (number INTEGER PRIMARY KEY AUTOINCREMENT,"
    " id BLOB NOT NULL UNIQUE, name TEXT NOT NULL DEFAULT '',"
    " activity BLOB NOT NULL DEFAULT x'', last BLOB NOT NULL DEFAULT x'',"
    " marker BLOB NOT NULL DEFAULT x'', marker_sent BLOB NOT NULL DEFAULT x'',"
    " unread INTEGER NOT NULL DEFAULT 0, is_at_least INTEGER NOT NULL DEFAULT 0,"
    " is_channel INTEGER NOT NULL DEFAULT 0, delivered BLOB NOT NULL DEFAULT x'',"
    " seen BLOB NOT NULL DEFAULT x'', draft TEXT NOT NULL DEFAULT '',"
    " version INTEGER NOT NULL DEFAULT 0, muted_until INTEGER NOT NULL DEFAULT 0,"
    " is_archived INTEGER NOT NULL DEFAULT 0, is_pinned INTEGER NOT NULL DEFAULT 0,"
    " is_marked_unread INTEGER NOT NULL DEFAULT 0, chosen INTEGER NOT NULL DEFAULT 0,"
    " choice INTEGER NOT NULL DEFAULT 0, title TEXT NOT NULL DEFAULT '',"
    " is_titled INTEGER NOT NULL DEFAULT 0, other TEXT NOT NULL DEFAULT '',"
    " has_left INTEGER NOT NULL DEFAULT 0, is_request INTEGER NOT NULL DEFAULT 0,"
    " secrecy INTEGER NOT NULL DEFAULT 0)",
    "CREATE TABLE blocked (name TEXT PRIMARY KEY, is_blocked INTEGER NOT NULL DEFAULT 1,"
    " is_chosen INTEGER NOT NULL DEFAULT 0, is_met INTEGER NOT NULL DEFAULT 0) WITHOUT ROWID",
    "CREATE INDEX conversation_activity ON conversation (activity)",
    "CREATE INDEX conversation_untitled ON conversation (activity) WHERE is_titled = 0",
    "CREATE TABLE message (number INTEGER PRIMARY KEY AUTOINCREMENT, conversation BLOB NOT NULL,"
    " id BLOB NOT NULL, state INTEGER NOT NULL, version INTEGER NOT NULL DEFAULT 0,"
    " countable INTEGER NOT NULL, row BLOB NOT NULL, failure INTEGER NOT NULL DEFAULT 0,"
    " failure_text TEXT NOT NULL DEFAULT '', gone_ms INTEGER NOT NULL DEFAULT 0,"
    " is_hidden INTEGER NOT NULL DEFAULT 0, is_sealed INTEGER NOT NULL DEFAULT 0,"
    " sender TEXT NOT NULL DEFAULT '', is_undecided INTEGER NOT NULL DEFAULT 0)",
    "CREATE INDEX message_undecided ON message (number) WHERE is_undecided",
    "CREATE INDEX message_blocked ON message (conversation, id) WHERE is_hidden > 1",
    "CREATE UNIQUE INDEX message_place ON message (conversation, id)",
    "CREATE INDEX message_waiting ON message (conversation, number) WHERE state IN (1, 2)",
    "CREATE INDEX message_failed ON message (number) WHERE state = 6",
    "CREATE INDEX message_gone ON message (gone_ms) WHERE gone_ms > 0",
    "CREATE TABLE span (conversation BLOB NOT NULL, low BLOB NOT NULL, high BLOB NOT NULL,"
    " PRIMARY KEY (conversation, low)) WITHOUT ROWID",
    "CREATE TABLE change (number INTEGER PRIMARY KEY AUTOINCREMENT, post INTEGER NOT NULL,"
    " conversation BLOB NOT NULL, behind INTEGER NOT NULL, kind INTEGER NOT NULL,"
    " id BLOB NOT NULL DEFAULT x'', value BLOB NOT NULL, at_ms INTEGER NOT NULL,"
    " state INTEGER NOT NULL, failure INTEGER NOT NULL DEFAULT 0,"
    " failure_text TEXT NOT NULL DEFAULT '')",
    "CREATE INDEX change_post ON change (post, number)",
    "CREATE INDEX change_waiting ON change (conversation, number) WHERE state IN (1, 2)",
    "CREATE TABLE archive (only INTEGER PRIMARY KEY CHECK (only = 1), key BLOB NOT NULL,"
    " is_loading INTEGER NOT NULL DEFAULT 0, cursor BLOB NOT NULL DEFAULT x'',"
    " loaded INTEGER NOT NULL DEFAULT 0, refused INTEGER NOT NULL DEFAULT 0)",
    "CREATE TABLE unsaved (number INTEGER PRIMARY KEY AUTOINCREMENT, conversation BLOB NOT NULL,"
    " id BLOB NOT NULL, is_hidden INTEGER NOT NULL DEFAULT 0, UNIQUE (conversation, id))",
    "CREATE TRIGGER message_came AFTER INSERT" THEN_UNSAVED,
    "CREATE TRIGGER message_changed AFTER UPDATE OF row, state" THEN_UNSAVED,
};

/* One entry for each format; docs/reference/formats.md names the newest. */
static const char *const migrations[] = {
    /* `word_content` is all that migration 14 reads of FTS5's index. `unindexed`: messages that
     * have still to enter the index. */
    [8] = "DROP TABLE IF EXISTS word; CREATE TABLE word_content (id, c0);"
          "CREATE TABLE unindexed (number INTEGER PRIMARY KEY);"
          "INSERT INTO unindexed SELECT number FROM message, owner WHERE is_searchable",
    /* `incoming`: 1 once the session has delivered another user's message, 2 once the application
     * has acknowledged it. A repeated event therefore does not bring it back. */
    [9] = "ALTER TABLE message ADD COLUMN incoming INTEGER NOT NULL DEFAULT 0;"
          "CREATE INDEX message_incoming ON message (id) WHERE incoming = 1",
    /* `parent`: the number of the message that this one replies to (reply.c). `added_by` and
     * `role` come with the title, as do the details. chat/thread.c and chat/clear.c explain their
     * columns. */
    [10] = "ALTER TABLE message ADD COLUMN parent INTEGER;"
           "ALTER TABLE conversation ADD COLUMN added_by TEXT NOT NULL DEFAULT '';"
           "ALTER TABLE conversation ADD COLUMN role INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE conversation ADD COLUMN avatar TEXT NOT NULL DEFAULT '';"
           "ALTER TABLE conversation ADD COLUMN fields BLOB NOT NULL DEFAULT x'';"
           "ALTER TABLE conversation ADD COLUMN members_version INTEGER NOT NULL DEFAULT 0;"
           "UPDATE conversation SET is_titled = 0;"
           "ALTER TABLE conversation ADD COLUMN cleared BLOB NOT NULL DEFAULT x'';"
           "ALTER TABLE conversation ADD COLUMN cleared_trusted BLOB NOT NULL DEFAULT x'';"
           "ALTER TABLE conversation ADD COLUMN clear_work INTEGER NOT NULL DEFAULT 0;"
           "CREATE INDEX conversation_clearing ON conversation (id) WHERE clear_work > 0;"
           "ALTER TABLE owner ADD COLUMN has_threads INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE message ADD COLUMN reply_to BLOB;"
           "CREATE INDEX message_thread ON message (conversation, reply_to, id, gone_ms)"
           " WHERE reply_to IS NOT NULL AND is_hidden = 0;"
           "CREATE TRIGGER message_moved AFTER UPDATE OF id ON message WHEN new.id != old.id BEGIN"
           " UPDATE message SET reply_to = new.id WHERE parent = new.number"
           " AND id > x'ffffffffffffffff'; END;"
           "CREATE INDEX message_parent ON message (parent) WHERE parent IS NOT NULL",
    /* `allows_plain`: columba_store_allow_plain. The index finds the user's own messages for
     * receipts.c, among any number of other users'. */
    [11] = "ALTER TABLE owner ADD COLUMN seed BLOB;" /* schema_seed */
           "ALTER TABLE conversation ADD COLUMN allows_plain INTEGER NOT NULL DEFAULT 0;"
           "CREATE INDEX message_stored ON message (conversation, id) WHERE state = 3;"
           // The files that open offline. One with a conversation is still to be uploaded.
           "CREATE TABLE file (id BLOB PRIMARY KEY, bytes INTEGER NOT NULL, used INTEGER NOT NULL,"
           " conversation TEXT, lifetime_s INTEGER NOT NULL DEFAULT 0) WITHOUT ROWID;"
           "CREATE TABLE chunk (file BLOB NOT NULL, number INTEGER NOT NULL, sealed BLOB NOT NULL,"
           " PRIMARY KEY (file, number));"
           "CREATE TRIGGER file_evicted AFTER DELETE ON file"
           " BEGIN DELETE FROM chunk WHERE file = old.id; END",
    /* chat/encryption.c and chat/story.c explain their columns. A message's `file` and `form`
     * follow from its row (post.c). */
    [12] = "ALTER TABLE conversation ADD COLUMN encryption INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE conversation ADD COLUMN evidence INTEGER NOT NULL DEFAULT 0;"
           "UPDATE conversation SET is_titled = 0;"
           "ALTER TABLE owner ADD COLUMN has_forms INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE message ADD COLUMN form INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE message ADD COLUMN file BLOB;"
           "CREATE INDEX message_file ON message (file) WHERE file NOTNULL;"
           "CREATE TRIGGER message_left AFTER DELETE ON message WHEN" THEN_FILE_GOES
           "CREATE TRIGGER message_lost_file AFTER UPDATE OF file ON message WHEN" THEN_FILE_GOES
           "CREATE TABLE story (number INTEGER PRIMARY KEY AUTOINCREMENT,"
           " conversation BLOB NOT NULL, id BLOB NOT NULL, kind INTEGER NOT NULL,"
           " actor TEXT NOT NULL, total INTEGER NOT NULL, title TEXT NOT NULL DEFAULT '',"
           " version INTEGER NOT NULL DEFAULT 0, UNIQUE (conversation, id));"
           "CREATE TABLE story_user (event INTEGER NOT NULL, name TEXT NOT NULL,"
           " PRIMARY KEY (event, name)) WITHOUT ROWID;"
           "CREATE TRIGGER story_trimmed AFTER DELETE ON story"
           " BEGIN DELETE FROM story_user WHERE event = old.number; END;"
           /* archive_file.h and missed.h. `key` is empty, or x'00' while it is unread. */
           "ALTER TABLE archive ADD COLUMN shared BLOB;"
           "ALTER TABLE archive ADD COLUMN secret BLOB;"
           "ALTER TABLE archive ADD COLUMN recovery INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE conversation ADD COLUMN gathered_ms INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE archive ADD COLUMN trust INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE archive ADD COLUMN is_exposed INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE archive ADD COLUMN has_skipped INTEGER NOT NULL DEFAULT 0;"
           "CREATE TABLE missed_deletion (conversation BLOB NOT NULL, id BLOB NOT NULL,"
           " is_unchecked INTEGER NOT NULL, PRIMARY KEY (conversation, id));"
           "CREATE TABLE entry_key (id BLOB PRIMARY KEY, key BLOB NOT NULL);"
           "CREATE TABLE missed (conversation BLOB NOT NULL, position BLOB NOT NULL,"
           " sealed BLOB NOT NULL, detail INTEGER NOT NULL, is_wanted INTEGER NOT NULL,"
           " PRIMARY KEY (conversation, position))",
    /* `left_version`: the membership version that decided `has_left`; 0: not known. */
    [13] = "ALTER TABLE conversation ADD COLUMN left_version INTEGER NOT NULL DEFAULT 0;"
           /* checkpoint.h */
           "CREATE TABLE checkpoint (number INTEGER PRIMARY KEY AUTOINCREMENT,"
           " conversation BLOB NOT NULL, epoch INTEGER NOT NULL, state BLOB NOT NULL,"
           " UNIQUE (conversation, epoch));"
           /* successor.c */
           "ALTER TABLE owner ADD COLUMN predecessor BLOB;"
           /* opened.h */
           "CREATE TABLE wrapped (conversation BLOB NOT NULL, id BLOB NOT NULL,"
           " sender BLOB NOT NULL, kind INTEGER NOT NULL, edit_number INTEGER NOT NULL,"
           " body BLOB NOT NULL, proof BLOB NOT NULL,"
           " UNIQUE (conversation, id, sender, kind, edit_number));"
           /* revision.c */
           "ALTER TABLE archive ADD COLUMN has_news INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE archive ADD COLUMN revision INTEGER NOT NULL DEFAULT 0;"
           /* old_copy.c */
           "ALTER TABLE owner ADD COLUMN unrecovered BLOB;"
           "ALTER TABLE owner ADD COLUMN has_unfilled_gap INTEGER NOT NULL DEFAULT 0;"
           "CREATE INDEX message_unopened ON message (number) WHERE form = 1 AND incoming;"
           /* In format 12, a ciphertext with an opened reaction has the form of a text. */
           "UPDATE owner SET has_forms = 0",
    /* queue/forgotten.c. The settings come with the title. */
    [14] = "ALTER TABLE conversation ADD COLUMN recreation INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE conversation ADD COLUMN history INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE conversation ADD COLUMN may_send INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE conversation ADD COLUMN may_add INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE conversation ADD COLUMN retention_s INTEGER NOT NULL DEFAULT 0;"
           /* archive_file.h and hidings.c. `secret` is x'00' until the snapshots are fetched. */
           "CREATE TABLE snapshot (row BLOB PRIMARY KEY, content BLOB NOT NULL);"
           "UPDATE archive SET secret = x'00' WHERE recovery AND secret ISNULL;"
           "ALTER TABLE archive ADD COLUMN needs_hidings INTEGER NOT NULL DEFAULT 0;"
           /* lists/titles.c */
           "ALTER TABLE conversation ADD COLUMN awaits_title INTEGER NOT NULL DEFAULT 0;"
           /* chat/reconcile.h */
           "ALTER TABLE conversation ADD COLUMN unchecked BLOB;"
           "CREATE INDEX conversation_unchecked ON conversation (number) WHERE unchecked NOTNULL;"
           /* archive/lookup.c */
           "DROP INDEX message_unopened;"
           "CREATE INDEX message_unopened ON message (number) WHERE form = 1;"
           /* resend/wanted.h. `number` is the message's. */
           "CREATE TABLE wanted (number INTEGER PRIMARY KEY, edit_number INTEGER NOT NULL,"
           " secret BLOB, state INTEGER NOT NULL DEFAULT 0, due_ms INTEGER NOT NULL,"
           " asked_ms INTEGER, asks INTEGER NOT NULL DEFAULT 0, was_unread INTEGER NOT NULL "
           "DEFAULT 0);"
           "CREATE INDEX wanted_due ON wanted (due_ms) WHERE state = 0;"
           "CREATE TRIGGER wanted_came AFTER INSERT ON wanted" THEN_REDRAWN
           "CREATE TRIGGER wanted_changed AFTER UPDATE OF state ON wanted" THEN_REDRAWN
           "CREATE TRIGGER wanted_gone AFTER DELETE ON message"
           " BEGIN DELETE FROM wanted WHERE number = old.number;"
           " DELETE FROM bundle WHERE number = old.number; END;"
           /* A member has asked for the text and has no copy, whatever its receipts say. */
           "ALTER TABLE message ADD COLUMN is_owed INTEGER NOT NULL DEFAULT 0;"
           /* resend/resender.c. The key was not a reader of messages up to `held_ms`. */
           "CREATE TABLE approval (key BLOB NOT NULL, user TEXT NOT NULL, held_ms INTEGER NOT NULL,"
           " is_given INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (user, key)) WITHOUT ROWID;"
           /* resend/sharing.h. `allowing`: the queued message that allows sharing. A bundle has
            * the number of its announcement, and `until_ms` 0 once it is over. */
           "ALTER TABLE conversation ADD COLUMN allowing INTEGER NOT NULL DEFAULT 0;"
           "CREATE TABLE choice (conversation BLOB NOT NULL, value INTEGER NOT NULL,"
           " PRIMARY KEY (conversation, value)) WITHOUT ROWID;"
           "CREATE TABLE bundle (number INTEGER PRIMARY KEY, part INTEGER NOT NULL DEFAULT 0,"
           " until_ms INTEGER NOT NULL);"
           /* lists/inbox.c. `listed_ms`: when it last read all entries; 0: that is due. */
           "ALTER TABLE owner ADD COLUMN listed_ms INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE conversation ADD COLUMN staleness INTEGER NOT NULL DEFAULT 0;"
           "CREATE INDEX conversation_stale ON conversation (number) WHERE staleness > 1;"
           /* lists/search_index.h. An offset is the part's `last` minus a text's number. */
           "CREATE TABLE search_text (number INTEGER PRIMARY KEY, text TEXT NOT NULL);"
           "INSERT INTO search_text SELECT id, c0 FROM word_content;"
           /* Dropping `word` would need FTS5, which the module for browsers leaves out. */
           "PRAGMA writable_schema = ON; DELETE FROM sqlite_schema WHERE name = 'word';"
           "PRAGMA writable_schema = RESET; DROP TABLE word_content;"
           "DROP TABLE IF EXISTS word_data; DROP TABLE IF EXISTS word_idx;"
           "DROP TABLE IF EXISTS word_config; ALTER TABLE owner DROP COLUMN old_words;"
           "CREATE TABLE search_part (last INTEGER PRIMARY KEY, is_indexed INTEGER NOT NULL);"
           "INSERT INTO search_part VALUES (0x7fffffffffffffff, 0);"
           "CREATE TABLE search_term (part INTEGER NOT NULL, term TEXT NOT NULL,"
           " offsets TEXT NOT NULL, PRIMARY KEY (part, term)) WITHOUT ROWID;"
           "CREATE TRIGGER search_part_changed AFTER UPDATE ON search_part"
           " BEGIN DELETE FROM search_term WHERE part = old.last; END;"
           "CREATE TRIGGER search_text_came AFTER INSERT ON search_text"
           " BEGIN" UNINDEX_PART_OF " new.number); END;"
           "CREATE TRIGGER search_text_changed AFTER UPDATE ON search_text"
           " BEGIN" UNINDEX_PART_OF " old.number); END;"
           "CREATE TRIGGER search_text_left AFTER DELETE ON search_text"
           " BEGIN" UNINDEX_PART_OF " old.number); END;"
           "CREATE TRIGGER search_message_left AFTER DELETE ON message"
           " BEGIN DELETE FROM search_text WHERE number = old.number;"
           " DELETE FROM unindexed WHERE number = old.number; END;"
           "UPDATE conversation SET is_titled = 0",
};

const struct file_format schema_format = {
    .application_id = DATABASE_OF_STORE,
    .oldest = 7,
    .newest = MIGRATIONS_NEWEST(migrations),
    .migrations = migrations,
    .if_too_old = "use a new file, which reloads messages from the nodes"};

static void tables_make(struct database *database, const struct schema_owner *owner)
{
    for (size_t i = 0; i < sizeof(tables) / sizeof(tables[0]); i++) {
        database_do_once(database, tables[i]);
    }
    database_do(database,
                "INSERT INTO owner (only, user, device, is_searchable) VALUES (1, ?, ?, ?)",
                VALUES(of_text(owner->user), of_text(owner->device),
                       of_number(owner->is_searchable ? 1 : 0)));
    migration_mark_new(database, &schema_format);
}

static void owner_check(struct database *database, bool is_read_only, struct schema_owner *owner)
{
    sqlite3_stmt *statement = database_ask(
        database, "SELECT user, device, is_searchable, is_secure FROM owner", NO_VALUES);
    if (!database_row(database, statement)) {
        database_fail(database, ERR_CORRUPT, "it does not record its owner");
        return;
    }
    struct slice user = column_bytes(statement, 0), device = column_bytes(statement, 1);
    if (!slice_equal(user, slice_of_text(owner->user)) ||
        (owner->device[0] != '\0' && !slice_equal(device, slice_of_text(owner->device)))) {
        char text[300];
        snprintf(text, sizeof(text),
                 "the store belongs to device \"%.*s\" of \"%.*s\": give each device a file of its "
                 "own",
                 (int)(device.size < 80 ? device.size : 80), (const char *)device.data,
                 (int)(user.size < 80 ? user.size : 80), (const char *)user.data);
        database_fail(database, ERR_WRONG_STORE, text);
    }
    owner->is_searchable = column_number(statement, 2) != 0;
    bool was_secure = column_number(statement, 3) != 0;
    database_enough(statement);
    if (was_secure && !owner->is_secure && !is_read_only) {
        database_fail(
            database, ERR_INVALID,
            "the store sends encrypted messages, but was opened without its device's keys");
    }
    owner->is_secure = owner->is_secure || was_secure;
}

void schema_adopt_name(struct database *database, char **device)
{
    if (database_number(database, "SELECT count(*) FROM pragma_table_info('owner')"
                                  " WHERE name = 'device'") == 0) {
        return;
    }
    sqlite3_stmt *owner = database_ask(database, "SELECT device FROM owner", NO_VALUES);
    if (database_row(database, owner) && name_problem(column_bytes(owner, 0)) == NULL) {
        const struct slice stored = column_bytes(owner, 0);
        char *name = strndup((const char *)stored.data, stored.size);
        if (name == NULL) {
            database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        } else {
            free(*device);
            *device = name;
        }
    }
    database_enough(owner);
}

bool schema_open(struct database *database, bool is_read_only, struct schema_owner *owner)
{
    bool is_empty = database_number(database, "SELECT count(*) FROM sqlite_schema") == 0;
    if (is_empty && database->error == COLUMBA_OK && !is_read_only) {
        tables_make(database, owner);
    }
    if (is_empty && is_read_only) {
        database_fail(database, ERR_NOT_FOUND, "it is still empty");
        return false;
    }
    if (migration_check(database, &schema_format)) {
        owner_check(database, is_read_only, owner);
        migration_run(database, &schema_format);
    }
    if (owner->is_secure && !is_read_only) {
        database_do(database, "UPDATE owner SET is_secure = 1", NO_VALUES);
    }
    return database->error == COLUMBA_OK;
}

void schema_seed(struct database *database, uint8_t out_seed[SCHEMA_SEED_BYTES])
{
    randombytes_buf(out_seed, SCHEMA_SEED_BYTES);
    database_do(database, "UPDATE owner SET seed = ?1 WHERE seed IS NULL",
                VALUES(of_bytes(slice_of(out_seed, SCHEMA_SEED_BYTES))));
    sqlite3_stmt *statement = database_ask(database, "SELECT seed FROM owner", NO_VALUES);
    if (!database_row(database, statement)) {
        return;
    }
    const struct slice seed = column_bytes(statement, 0);
    if (seed.size == SCHEMA_SEED_BYTES) {
        memcpy(out_seed, seed.data, seed.size);
    } else {
        database_fail(database, ERR_CORRUPT, "its login secret cannot be read");
    }
    database_enough(statement);
}
