/*
 * The device's file: its identity, its key packages, the records of its groups, and the texts that
 * the application has not confirmed yet. A ratchet step and the text that it opened are one
 * transaction.
 */
#include <errno.h>
#include <sodium.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/assert.h"
#include "base/name.h"
#include "client/runtime/library.h"
#include "client/secure/device.h"
#include "client/secure/messages/envelope.h"
#include "client/secure/file.h"
#include "client/secure/groups/trail.h"
#include "client/secure/messages/withheld.h"
#include "client/secure/messages/wrap.h"
#include "client/secure/reports/proof.h"
#include "client/database/migration.h"
#include "proto/content.h"

#define SUITE MLS_SUITE_X25519_CHACHA20POLY1305_SHA256_ED25519
/* Of a hash: by which a sealed text is known. */
#define SEAL_BYTES 16u

/* The tables of format 12, which never change: add a migration below. */
static const char schema[] =
    "CREATE TABLE owner (only_one INTEGER PRIMARY KEY CHECK (only_one = 1), user TEXT NOT NULL,"
    " device TEXT NOT NULL, seed BLOB NOT NULL, batches INTEGER NOT NULL DEFAULT 0,"
    " cluster_key BLOB,"
    /* rollback.c */
    " uses INTEGER NOT NULL DEFAULT 0, was_restored INTEGER NOT NULL DEFAULT 0);"
    "CREATE TABLE renewed (conversation BLOB PRIMARY KEY) WITHOUT ROWID;"
    "CREATE TABLE packages (reference BLOB PRIMARY KEY, package BLOB NOT NULL,"
    " is_last_resort INTEGER NOT NULL);"
    "CREATE TABLE groups (number INTEGER PRIMARY KEY AUTOINCREMENT,"
    /* read_epoch: what came since that epoch has not been read yet; NULL: all has. */
    " conversation BLOB NOT NULL UNIQUE, read_epoch INTEGER,"
    /* members_version: of the conversation, when the group was brought up to its members. */
    " members_version INTEGER NOT NULL DEFAULT 0,"
    /* setback.c: we have told the others that its last commit is missing. */
    " is_missed INTEGER NOT NULL DEFAULT 0,"
    " last_sent BLOB, last_retention_s INTEGER," /* withheld.c */
    /* Of our user's roster: how long it was when the group had its devices. */
    " roster_bytes INTEGER NOT NULL DEFAULT 0);"
    "CREATE TABLE records (owner INTEGER NOT NULL, key BLOB NOT NULL, value BLOB NOT NULL,"
    " PRIMARY KEY (owner, key)) WITHOUT ROWID;"
    /* trail.c */
    "CREATE TABLE commits (owner INTEGER NOT NULL, epoch INTEGER NOT NULL, key BLOB NOT NULL,"
    " body BLOB, PRIMARY KEY (owner, epoch));"
    "CREATE TABLE removed (conversation BLOB NOT NULL, key BLOB NOT NULL, user BLOB,"
    " credential BLOB, is_barred INTEGER NOT NULL DEFAULT 0, PRIMARY KEY (conversation, key)) "
    "WITHOUT ROWID;"
    "CREATE TABLE setbacks (conversation BLOB PRIMARY KEY, mark BLOB NOT NULL) WITHOUT ROWID;"
    "CREATE TABLE welcomed (epoch BLOB PRIMARY KEY) WITHOUT ROWID;"
    /* Of a message there are several: what was sent, edits, reactions. `seal` says which; `sender`
     * is the key of the device that wrote it, NULL: this one. `state`: 0 kept, 1 given to the
     * application, 2 confirmed by it: then the body is gone. `kind`: TEXT_MESSAGE …
     * `over_s`: when its time is over; 0: never. */
    "CREATE TABLE texts (conversation BLOB NOT NULL, message BLOB NOT NULL, seal BLOB NOT NULL,"
    " body BLOB NOT NULL, sender BLOB, state INTEGER NOT NULL DEFAULT 0,"
    " kind INTEGER NOT NULL, retention_s INTEGER NOT NULL, over_s INTEGER NOT NULL,"
    " PRIMARY KEY (conversation, message, seal)) WITHOUT ROWID;"
    "CREATE INDEX texts_given ON texts (state) WHERE state = 1;"
    /* roster: as it was seen last; problem: with what the nodes showed since, NULL: none. */
    "CREATE TABLE users (name BLOB PRIMARY KEY, roster BLOB NOT NULL, looked_s INTEGER NOT NULL,"
    " is_verified INTEGER NOT NULL DEFAULT 0, problem TEXT) WITHOUT ROWID;"
    "CREATE TABLE notices (number INTEGER PRIMARY KEY, user BLOB NOT NULL, text TEXT NOT NULL,"
    " is_problem INTEGER NOT NULL);"
    /* Files that are not yet all where they are put to. */
    "CREATE TABLE uploads (id BLOB PRIMARY KEY, hash BLOB NOT NULL, place TEXT NOT NULL,"
    " key BLOB NOT NULL) WITHOUT ROWID;"
    /* withheld.c: the first message that was opened of each device; what was named and has not
     * come; without a user what has, or need not. */
    "CREATE TABLE senders (owner INTEGER NOT NULL, key BLOB NOT NULL,"
    " first BLOB NOT NULL, PRIMARY KEY (owner, key)) WITHOUT ROWID;"
    "CREATE TABLE awaited (conversation BLOB NOT NULL, message BLOB NOT NULL, user BLOB,"
    " name TEXT, since_s INTEGER, PRIMARY KEY (conversation, message)) WITHOUT ROWID;"
    "CREATE INDEX awaited_open ON awaited (since_s) WHERE user NOTNULL;"
    "CREATE TRIGGER group_gone AFTER DELETE ON groups BEGIN"
    " DELETE FROM records WHERE owner = old.number; DELETE FROM commits WHERE owner = old.number;"
    " DELETE FROM senders WHERE owner = old.number; END;"
    /* refusal.c */
    "CREATE TABLE refusals (kind INTEGER NOT NULL, number INTEGER NOT NULL, mark BLOB NOT NULL,"
    " at_s INTEGER NOT NULL, PRIMARY KEY (kind, number), UNIQUE (kind, mark)) WITHOUT ROWID;";

/* One entry for each format; docs/reference/formats.md names the newest. */
static const char *const migrations[] = {
    /* moves.c */
    [13] = "CREATE TABLE moved (conversation BLOB NOT NULL, sender BLOB NOT NULL,"
           " origin BLOB NOT NULL, message BLOB NOT NULL,"
           " PRIMARY KEY (conversation, sender, origin)) WITHOUT ROWID;"
           "CREATE TABLE forgotten (conversation BLOB NOT NULL, sender BLOB NOT NULL,"
           " newest BLOB NOT NULL, PRIMARY KEY (conversation, sender)) WITHOUT ROWID",
    /* unvouched.c */
    [14] = "CREATE TABLE unvouched (conversation BLOB NOT NULL, key BLOB NOT NULL,"
           " PRIMARY KEY (conversation, key)) WITHOUT ROWID;"
           /* A proof goes with its body, of which it could confirm a guess. */
           "ALTER TABLE texts ADD COLUMN proof BLOB;"
           /* known.c: device lists that a reset has replaced. */
           "CREATE TABLE replaced (name BLOB NOT NULL, roster BLOB NOT NULL)",
    /* escrow.c. `snapshots` has each group's last renewal, and as owner 0 that of the packages. */
    [15] = "ALTER TABLE owner ADD COLUMN escrow BLOB;"
           "ALTER TABLE owner ADD COLUMN sequence INTEGER NOT NULL DEFAULT 0;"
           "ALTER TABLE packages ADD COLUMN is_escrowed INTEGER NOT NULL DEFAULT 0;"
           "CREATE TABLE snapshots (owner INTEGER PRIMARY KEY, sequence INTEGER NOT NULL,"
           " at_s INTEGER NOT NULL, newest BLOB)",
    /* audience.c. `owner` is a group's number. `at_s` is when this device applied the commit. */
    [16] = "ALTER TABLE texts ADD COLUMN owner INTEGER;"
           "ALTER TABLE texts ADD COLUMN epoch INTEGER;"
           /* wrap.c. It outlasts the body, until the message is deleted or expires. */
           "ALTER TABLE texts ADD COLUMN secret BLOB;"
           "CREATE TABLE arrivals (owner INTEGER NOT NULL, user BLOB NOT NULL,"
           " epoch INTEGER NOT NULL, at_s INTEGER NOT NULL, PRIMARY KEY (owner, user))"
           " WITHOUT ROWID;"
           "CREATE TRIGGER arrivals_gone AFTER DELETE ON groups BEGIN"
           " DELETE FROM arrivals WHERE owner = old.number; END",
    /* resend/readers.h. Each group lists its members again, unless it does so anyway. */
    [17] = "ALTER TABLE texts ADD COLUMN number INTEGER;"
           "CREATE TABLE readers (conversation BLOB NOT NULL, user BLOB NOT NULL,"
           " since INTEGER NOT NULL, PRIMARY KEY (conversation, user)) WITHOUT ROWID;"
           "CREATE TABLE former_keys (user BLOB NOT NULL, until INTEGER NOT NULL,"
           " keys BLOB NOT NULL, PRIMARY KEY (user, until)) WITHOUT ROWID;"
           /* unvouched.c. Earlier marks may be of keys that came back after their removal. */
           "ALTER TABLE unvouched ADD COLUMN has_returned INTEGER NOT NULL DEFAULT 1;"
           /* groups/title.h */
           "CREATE TABLE titles (conversation BLOB NOT NULL, digest TEXT NOT NULL,"
           " value BLOB NOT NULL, is_due INTEGER NOT NULL, UNIQUE (conversation, digest));"
           "CREATE INDEX titles_due ON titles (conversation) WHERE is_due;"
           "CREATE TABLE title_keys (conversation BLOB NOT NULL, key BLOB NOT NULL,"
           " is_fresh INTEGER NOT NULL, UNIQUE (conversation, key) ON CONFLICT IGNORE);"
           "UPDATE groups SET members_version = 0 WHERE members_version < 0x7fffffffffffffff",
};

static const struct file_format format = {
    .application_id = DATABASE_OF_KEYS,
    .oldest = 12,
    .newest = MIGRATIONS_NEWEST(migrations),
    .migrations = migrations,
    .if_too_old = "give the device a new file, and link it again from a linked device"};

/* ---- open ---- */

/* The lock is a file of its own: those that SQLite has end with any descriptor of its file. */
static bool file_take(struct device *device, bool *out_has_made_lock,
                      struct columba_error_info *out_error)
{
    if (!database_file_ready(device->path, !device->database.is_released)) {
        error_fill(out_error, ERR_IO, "%s: %s", device->path, strerror(errno));
        return false;
    }
    device->lock = database_lock_open(device->path, out_has_made_lock);
    if (device->lock < 0 || flock(device->lock, LOCK_EX | LOCK_NB) != 0) {
        bool is_taken = device->lock >= 0 && errno == EWOULDBLOCK;
        error_fill(out_error, is_taken ? ERR_IN_USE : ERR_IO,
                   is_taken ? "%s: another process has this device open" : "%s: cannot be locked",
                   device->path);
        return false;
    }
    return true;
}

static void owner_make(struct device *device)
{
    struct database *database = &device->database;
    database_do_once(database, schema);
    migration_mark_new(database, &format);
    if (mls_identity_create(&device->environment, SUITE,
                            slice_of(device->credential, device->credential_size),
                            &device->identity) != MLS_OK) {
        database_fail(database, ERR_NO_MEMORY, "cannot generate a key pair");
        return;
    }
    database_do(database, "INSERT INTO owner (only_one, user, device, seed) VALUES (1, ?1, ?2, ?3)",
                VALUES(of_text(device->user), of_text(device->name),
                       of_bytes(mls_identity_seed(device->identity))));
}

/* After a failure the device keeps the name that it had. */
static void name_adopt(struct device *device, struct slice stored)
{
    if (name_problem(stored) != NULL) {
        database_fail(&device->database, ERR_CORRUPT, "its device's name cannot be read");
        return;
    }
    char *name = strndup((const char *)stored.data, stored.size);
    if (name == NULL) {
        database_fail(&device->database, ERR_NO_MEMORY, "out of memory for its device's name");
        return;
    }
    free(device->name);
    device->name = name;
    device->credential_size =
        credential_make(slice_of_text(device->user), slice_of_text(name), device->credential);
}

static void owner_load(struct device *device)
{
    struct database *database = &device->database;
    sqlite3_stmt *statement =
        database_ask(database, "SELECT user, device, seed FROM owner", NO_VALUES);
    if (!database_row(database, statement)) {
        database_fail(database, ERR_CORRUPT, "it does not record its owner");
        return;
    }
    if (device->adopts_name) {
        name_adopt(device, column_bytes(statement, 1));
    }
    if (!slice_equal(column_bytes(statement, 0), slice_of_text(device->user)) ||
        !slice_equal(column_bytes(statement, 1), slice_of_text(device->name))) {
        database_fail(database, ERR_WRONG_STORE,
                      "it belongs to another user or device: give each a file of its own");
    } else if (column_bytes(statement, 2).size != crypto_sign_SEEDBYTES) {
        database_fail(database, ERR_CORRUPT, "its key pair cannot be read");
    } else if (mls_identity_load(&device->environment, SUITE,
                                 slice_of(device->credential, device->credential_size),
                                 column_bytes(statement, 2), &device->identity) != MLS_OK) {
        database_fail(database, ERR_NO_MEMORY, "out of memory for its key pair");
    }
    database_enough(statement);
}

static void texts_again(struct device *device)
{
    database_do(&device->database, "UPDATE texts SET state = 0 WHERE state = 1", NO_VALUES);
}

/* A program that ended had perhaps not confirmed what it was given. What is older than all that the
 * nodes keep for a device never comes again. */
static void texts_begin(struct device *device)
{
    struct id oldest = {{0}};
    uint64_t before_ms = (device->environment.now_s(NULL) - TEXTS_KEPT_S) * 1000;
    for (unsigned i = 0; i < 6; i++) {
        oldest.bytes[i] = (uint8_t)(before_ms >> (40 - 8 * i));
    }
    texts_again(device);
    moves_note_pruning(device, &oldest);
    database_do(&device->database, "DELETE FROM texts WHERE message < ?1", VALUES(of_id(&oldest)));
    database_do(
        &device->database,
        "UPDATE texts SET state = 2, body = x'', proof = NULL, secret = NULL"
        " WHERE (state != 2 OR length(secret) > 0)"
        " AND EXISTS (SELECT 1 FROM texts AS sent WHERE sent.conversation = texts.conversation"
        " AND sent.message = texts.message AND sent.over_s BETWEEN 1 AND ?1 - 1)",
        VALUES(of_number(device->environment.now_s(NULL))));
    database_do(&device->database, "DELETE FROM awaited WHERE message < ?1",
                VALUES(of_id(&oldest)));
    /* Only once no text is left that they were the readers of. */
    database_do(&device->database,
                "DELETE FROM former_keys WHERE until < (SELECT ifnull(min(number),"
                " 0x7fffffffffffffff) FROM texts)",
                NO_VALUES);
}

bool file_format_check(struct database *database)
{
    return migration_check(database, &format);
}

bool file_load(struct device *device, struct columba_error_info *out_error)
{
    struct database *database = &device->database;
    if (database->error == COLUMBA_OK) {
        database_begin(database, DATABASE_MAKE_SURE);
        if (database_number(database, "SELECT count(*) FROM sqlite_schema") == 0) {
            owner_make(device);
        } else if (migration_check(database, &format)) {
            owner_load(device);
        }
        migration_run(database, &format);
        texts_begin(device);
        database_end(database);
    }
    if (database->error != COLUMBA_OK) {
        error_fill(out_error, database->error, "%s", database->text);
        return false;
    }
    enum mls_error error = mls_identity_support_extension(device->identity, MOVES_EXTENSION);
    COLUMBA_ASSERT(error == MLS_OK);
    error = mls_identity_support_extension(device->identity, JOINS_EXTENSION);
    COLUMBA_ASSERT(error == MLS_OK);
    return true;
}

bool file_open(struct device *device, const struct file_secret *secret,
               struct columba_error_info *out_error)
{
    struct database *database = &device->database;
    bool has_made_lock = false;
    if (!file_take(device, &has_made_lock, out_error)) {
        return false;
    }
    if (database->is_released) {
        (void)database_reopen(database, false);
    } else {
        (void)database_open(database, device->path, false, secret);
    }
    if (!file_load(device, out_error)) {
        database_leave_untouched(database, has_made_lock);
        return false;
    }
    return true;
}

/* ---- records of a group ---- */

static struct database *database_of(struct mls_storage *storage)
{
    return &container_of(storage, struct member_group, storage)->device->database;
}

static struct value number_in(struct mls_storage *storage)
{
    return of_number((uint64_t)container_of(storage, struct member_group, storage)->number);
}

static bool records_begin(struct mls_storage *storage)
{
    const struct member_group *group = container_of(storage, struct member_group, storage);
    database_begin(database_of(storage),
                   group->device->can_wait ? DATABASE_WRITE : DATABASE_MAKE_SURE);
    return database_of(storage)->error == COLUMBA_OK;
}

static bool records_put(struct mls_storage *storage, struct slice key, struct slice value)
{
    database_do(database_of(storage),
                "INSERT INTO records (owner, key, value) VALUES (?1, ?2, ?3)"
                " ON CONFLICT DO UPDATE SET value = excluded.value",
                VALUES(number_in(storage), of_bytes(key), of_bytes(value)));
    return database_of(storage)->error == COLUMBA_OK;
}

static bool records_erase(struct mls_storage *storage, struct slice key)
{
    database_do(database_of(storage), "DELETE FROM records WHERE owner = ?1 AND key = ?2",
                VALUES(number_in(storage), of_bytes(key)));
    return database_of(storage)->error == COLUMBA_OK;
}

static bool records_erase_all(struct mls_storage *storage)
{
    database_do(database_of(storage), "DELETE FROM records WHERE owner = ?1",
                VALUES(number_in(storage)));
    return database_of(storage)->error == COLUMBA_OK;
}

static bool records_commit(struct mls_storage *storage)
{
    return database_end(database_of(storage)) == COLUMBA_OK;
}

static void records_abandon(struct mls_storage *storage)
{
    database_fail(database_of(storage), ERR_CANCELLED, "rolled back");
    database_end(database_of(storage));
}

static bool records_get(struct mls_storage *storage, struct slice key, uint8_t *out, size_t room,
                        size_t *out_size)
{
    struct database *database = database_of(storage);
    *out_size = 0;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *statement =
        database_ask(database, "SELECT value FROM records WHERE owner = ?1 AND key = ?2",
                     VALUES(number_in(storage), of_bytes(key)));
    if (database_row(database, statement)) {
        struct slice value = column_bytes(statement, 0);
        *out_size = value.size;
        if (value.size > room) {
            database_fail(database, ERR_CORRUPT, "a record is too long");
        } else if (value.size > 0) {
            memcpy(out, value.data, value.size);
        }
        database_enough(statement);
    }
    return database_end(database) == COLUMBA_OK;
}

static struct value seal_of(struct slice sealed, uint8_t *out)
{
    crypto_generichash(out, SEAL_BYTES, sealed.data, sealed.size, NULL, 0);
    return of_bytes(slice_of(out, SEAL_BYTES));
}

/* Another's is given to the application at once. */
static void text_keep(struct member_group *group, const struct task *task, struct slice sealed,
                      struct slice body, struct slice sender, uint32_t retention_s,
                      struct slice proof)
{
    struct device *device = group->device;
    struct mls_message_view view;
    const enum mls_error error = mls_peek(sealed, &view);
    COLUMBA_ASSERT(error == MLS_OK);
    const struct message_history_row row = {
        .message = id_in(&task->message), .content = body, .lifetime_s = retention_s};
    uint8_t seal[SEAL_BYTES];
    uint8_t secret[WRAP_KEY_BYTES] = {0};
    const bool has_secret = task->kind == TEXT_MESSAGE && wrap_secret_derive(proof, secret);
    database_do(&device->database,
                "INSERT INTO texts (conversation, message, seal, body, sender, state, kind,"
                " retention_s, over_s, proof, owner, epoch, secret, number)"
                " VALUES (?1, ?2, ?3, ?4, ?5, length(?5) > 0, ?6, ?7, ?8, ?9, ?10, ?11, ?12,"
                " (SELECT uses FROM owner WHERE length(?5) = 0))"
                " ON CONFLICT DO NOTHING",
                VALUES(of_id(&device->conversation),
                       of_bytes(slice_of(task->message.bytes, ID_BYTES)), seal_of(sealed, seal),
                       of_bytes(body), of_bytes(sender), of_number(task->kind),
                       of_number(retention_s),
                       of_number(task->kind == TEXT_MESSAGE ? call_expiry(&row) / 1000 : 0),
                       of_bytes(proof), of_number((uint64_t)group->number), of_number(view.epoch),
                       of_bytes(slice_of(secret, has_secret ? sizeof(secret) : 0))));
    sodium_memzero(secret, sizeof(secret));
    envelope_keep(device, task, body);
}

static struct slice proof_of(struct device *device, const struct mls_outcome *outcome)
{
    if (device->storing->kind == TEXT_REACTION) {
        return slice_of(NULL, 0);
    }
    const struct slice proof = proof_make(outcome, &device->arena);
    if (proof.size == 0) {
        database_fail(&device->database, ERR_NO_MEMORY, "out of memory for a signature");
    }
    return proof;
}

/* The store and the archive keep it, so that the user's devices can wrap the message's edits, and
 * this one can send the text again. */
static struct slice own_proof_of(struct device *device, const struct mls_outcome *outcome)
{
    const struct task *task = device->storing;
    if (task->kind == TEXT_REACTION || task->body.size <= CONTENT_TYPE_AT) {
        return slice_of(NULL, 0);
    }
    struct slice proof = proof_make_own(outcome, mls_identity_signature_key(device->identity),
                                        device->signed_body, &device->arena);
    if (proof.size > 0 && device->wrap_key != NULL) {
        proof = proof_add_key(proof, task->body.data[CONTENT_TYPE_AT], device->wrap_key,
                              &device->arena);
    }
    if (proof.size == 0) {
        database_fail(&device->database, ERR_NO_MEMORY, "out of memory for a signature");
    }
    return proof;
}

/* A last resort stays. */
static void package_used(struct device *device)
{
    database_do(&device->database,
                "DELETE FROM packages WHERE is_last_resort = 0 AND reference = ?1",
                VALUES(of_bytes(device->joined_by)));
}

static bool records_attend(struct mls_storage *storage, const struct mls_outcome *outcome)
{
    struct member_group *group = container_of(storage, struct member_group, storage);
    struct device *device = group->device;
    const struct task *task = device->storing;
    if (outcome->call == MLS_CALL_LOAD && device->joined_by.size > 0) {
        package_used(device);
    }
    if (outcome->call == MLS_CALL_MERGE_OWN || outcome->call == MLS_CALL_MERGE_RECEIVED) {
        if (!device->is_for_reading) {
            file_epoch_left(group, outcome->epoch - 1);
        }
        trail_keep(group);
    }
    if (outcome->call == MLS_CALL_LOAD) {
        trail_keep(group);
    }
    if (outcome->call == MLS_CALL_ENCRYPT && task != NULL) {
        database_do(&device->database, "UPDATE owner SET uses = uses + 1", NO_VALUES);
        text_keep(group, task, outcome->message, task->body, slice_of(NULL, 0), task->retention_s,
                  own_proof_of(device, outcome));
    }
    struct label label;
    if (outcome->call == MLS_CALL_PROCESS && task != NULL && message_fits(task, outcome->event) &&
        label_read(outcome->event->authenticated_data, &label)) {
        struct slice data = outcome->event->data;
        text_keep(group, task, task->body,
                  slice_of(data.data + TEXT_HEAD_BYTES, data.size - TEXT_HEAD_BYTES),
                  outcome->event->credential.signature_key, label.retention_s,
                  proof_of(device, outcome));
        withheld_note_read(group, task, outcome->event->credential.signature_key, &label);
    }
    return device->database.error == COLUMBA_OK;
}

/* ---- groups ---- */

struct member_group *member_group_new(struct device *device, int64_t number)
{
    struct member_group *group = calloc(1, sizeof(*group));
    if (group == NULL) {
        task_fail(device, ERR_NO_MEMORY, "%s", error_text(ERR_NO_MEMORY));
        return NULL;
    }
    group->storage = (struct mls_storage){.begin = records_begin,
                                          .put = records_put,
                                          .erase = records_erase,
                                          .commit = records_commit,
                                          .abandon = records_abandon,
                                          .erase_all = records_erase_all,
                                          .get = records_get,
                                          .attend = records_attend};
    group->device = device;
    group->number = number;
    group->conversation = device->conversation;
    list_append(&device->groups, &group->link);
    return group;
}

/* What there was of the conversation's group goes. The disk has that with the new one's records. */
static int64_t place_make(struct device *device)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_WRITE);
    database_do(database, "DELETE FROM groups WHERE conversation = ?1",
                VALUES(of_id(&device->conversation)));
    database_do(database, "INSERT INTO groups (conversation) VALUES (?1)",
                VALUES(of_id(&device->conversation)));
    int64_t number = sqlite3_last_insert_rowid(database->handle);
    return database_end(database) == COLUMBA_OK ? number : 0;
}

/* The conversation's, if it was read from the file. */
static struct member_group *group_loaded(struct device *device)
{
    list_for_each(link, &device->groups)
    {
        struct member_group *group = container_of(link, struct member_group, link);
        if (group != device->draft && id_equal(&group->conversation, &device->conversation)) {
            return group;
        }
    }
    return NULL;
}

bool file_group_adopt(struct device *device, struct mls_group **mls)
{
    struct member_group *before = group_loaded(device);
    if (before != NULL) {
        member_group_close(before);
    }
    device->group = NULL;
    int64_t number = place_make(device);
    if (number == 0) {
        task_fail(device, device->database.error, "%s", device->database.text);
        return false;
    }
    struct member_group *group = member_group_new(device, number);
    if (group == NULL) {
        return false;
    }
    group->mls = *mls;
    *mls = NULL;
    enum mls_error error = mls_group_set_past_epochs(group->mls, MLS_PAST_EPOCHS_MAX);
    if (error == MLS_OK) {
        error = mls_group_move_in(group->mls, &group->storage);
    }
    if (error != MLS_OK) {
        member_group_close(group);
        return task_is_well(device, error, "saving the group");
    }
    device->group = group;
    return true;
}

/* In the task's memory, which is wiped. False: the task has failed. */
static bool records_load(struct device *device, int64_t number, struct mls_record **out_records,
                         size_t *out_count)
{
    struct database *database = &device->database;
    struct value owner = of_number((uint64_t)number);
    size_t count = 0;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *statement = database_ask(
        database, "SELECT count(*) FROM records WHERE owner = ?1 AND key < x'5a'", VALUES(owner));
    size_t room = database_row(database, statement) ? column_number(statement, 0) : 0;
    database_enough(statement);
    struct mls_record *records = arena_allocate_array(&device->arena, room + 1, sizeof(records[0]));
    statement = database_ask(
        database, "SELECT key, value FROM records WHERE owner = ?1 AND key < x'5a'", VALUES(owner));
    while (records != NULL && count < room && database_row(database, statement)) {
        struct mls_record *record = &records[count++];
        if (arena_copy(&device->arena, column_bytes(statement, 0), &record->key) != 0 ||
            arena_copy(&device->arena, column_bytes(statement, 1), &record->value) != 0) {
            records = NULL;
        }
    }
    database_enough(statement);
    if (records == NULL) {
        database_fail(database, ERR_NO_MEMORY, "a group is too large to be read");
    }
    if (!task_file_end(device)) {
        return false;
    }
    *out_records = records;
    *out_count = count;
    return true;
}

/* The number of the group that we are in; 0: there is none. A program that ended while one was
 * adopted has left a place without records: the welcome is still to be taken. */
int64_t file_group_number(struct device *device, const struct id *conversation)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *statement =
        database_ask(database,
                     "SELECT number FROM groups WHERE conversation = ?1"
                     " AND EXISTS (SELECT 1 FROM records WHERE owner = number)",
                     VALUES(of_id(conversation)));
    int64_t number = database_row(database, statement) ? (int64_t)column_number(statement, 0) : 0;
    database_enough(statement);
    return database_end(database) == COLUMBA_OK ? number : GROUP_NOT_KNOWN;
}

bool file_group(struct device *device)
{
    device->group = group_loaded(device);
    if (device->group != NULL) {
        return true;
    }
    struct mls_record *records;
    size_t count;
    int64_t number = file_group_number(device, &device->conversation);
    if (number == GROUP_NOT_KNOWN) {
        task_fail(device, device->database.error, "%s", device->database.text);
        return false;
    }
    if (number == 0) {
        return true;
    }
    struct member_group *group =
        records_load(device, number, &records, &count) ? member_group_new(device, number) : NULL;
    if (group == NULL) {
        return false;
    }
    enum mls_error error =
        mls_group_restore(device->identity, records, count, &group->storage, &group->mls);
    if (error != MLS_OK) {
        member_group_close(group);
        return task_is_well(device, error, "reading the group from this device's file");
    }
    device->group = group;
    return true;
}

uint64_t file_members_version(struct device *device)
{
    database_begin(&device->database, DATABASE_READ);
    sqlite3_stmt *statement =
        database_ask(&device->database, "SELECT members_version FROM groups WHERE number = ?1",
                     VALUES(of_number((uint64_t)device->group->number)));
    uint64_t version = database_row(&device->database, statement) ? column_number(statement, 0) : 0;
    database_enough(statement);
    database_end(&device->database);
    return version;
}

enum columba_error file_members_version_set(struct device *device, uint64_t version)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database, "UPDATE groups SET members_version = ?2 WHERE number = ?1",
                VALUES(of_number((uint64_t)device->group->number), of_number(version)));
    return database_end(&device->database);
}

bool file_awaits_member(struct device *device, const struct id *conversation)
{
    struct database *database = &device->database;
    const struct value awaited = of_number(MEMBERS_AWAITED);
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *statement =
        conversation == NULL
            ? database_ask(database, "SELECT 1 FROM groups WHERE members_version = ?1",
                           VALUES(awaited))
            : database_ask(database,
                           "SELECT 1 FROM groups WHERE members_version = ?1 AND conversation = ?2",
                           VALUES(awaited, of_id(conversation)));
    const bool is_there = database_row(database, statement);
    database_enough(statement);
    return database_end(database) == COLUMBA_OK && is_there;
}

bool file_group_behind(struct device *device, size_t roster_bytes)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *statement =
        database_ask(database,
                     "SELECT number, conversation FROM groups"
                     " WHERE number > ?1 AND roster_bytes < ?2 ORDER BY number LIMIT 1",
                     VALUES(of_number(device->updated), of_number(roster_bytes)));
    bool is_there = database_row(database, statement);
    if (is_there) {
        device->updated = column_number(statement, 0);
        device->conversation = column_id(statement, 1);
        database_enough(statement);
    }
    return database_end(database) == COLUMBA_OK && is_there;
}

enum columba_error file_group_updated(struct device *device, size_t roster_bytes)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database, "UPDATE groups SET roster_bytes = ?2 WHERE conversation = ?1",
                VALUES(of_id(&device->conversation), of_number(roster_bytes)));
    return database_end(&device->database);
}

/* ---- texts ---- */

bool file_text(struct device *device, struct task *task)
{
    struct database *database = &device->database;
    uint8_t seal[SEAL_BYTES];
    bool is_there = false, is_kept = false;
    const struct value conversation = of_id(&device->conversation);
    const struct value message = of_bytes(slice_of(task->message.bytes, ID_BYTES));
    const struct value sealed = seal_of(task->body, seal);
    database_begin(database, DATABASE_WRITE);
    sqlite3_stmt *statement =
        database_ask(database,
                     "SELECT body, sender, state, retention_s, proof FROM texts WHERE"
                     " conversation = ?1 AND message = ?2 AND seal = ?3"
                     " AND kind = ?4",
                     VALUES(conversation, message, sealed, of_number(task->kind)));
    if (database_row(database, statement)) {
        is_there = true;
        if (arena_copy(&device->arena, column_bytes(statement, 0), &task->body) != 0 ||
            arena_copy(&device->arena, column_bytes(statement, 4), &task->proof) != 0 ||
            arena_copy(&device->arena, column_bytes(statement, 1), &device->sender) != 0) {
            database_fail(database, ERR_NO_MEMORY, "out of memory for a text");
        }
        task->was_taken = column_number(statement, 2) == 2;
        is_kept = column_number(statement, 2) == 0;
        task->retention_s = (uint32_t)column_number(statement, 3);
        database_enough(statement);
    }
    if (is_there && task->kind == TEXT_MESSAGE && !task->was_taken) {
        task->is_copy = !moves_accept(device, task);
    }
    if (is_kept) {
        database_do(database,
                    "UPDATE texts SET state = 1 WHERE conversation = ?1 AND message = ?2"
                    " AND seal = ?3",
                    VALUES(conversation, message, sealed));
    }
    return task_file_end(device) && is_there;
}

struct slice file_own_text(struct device *device, const struct id *conversation,
                           const struct id *message, uint8_t kind, struct slice sealed,
                           struct arena *arena, uint32_t *out_retention_s)
{
    struct database *database = &device->database;
    struct slice text = slice_of(NULL, 0);
    uint8_t seal[SEAL_BYTES];
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *statement = database_ask(
        database,
        "SELECT body, retention_s FROM texts WHERE conversation = ?1 AND message = ?2"
        " AND seal = ?3 AND length(sender) = 0 AND kind = ?4",
        VALUES(of_id(conversation), of_id(message), seal_of(sealed, seal), of_number(kind)));
    bool is_there = database_row(database, statement) &&
                    arena_copy(arena, column_bytes(statement, 0), &text) == 0;
    if (is_there && out_retention_s != NULL) {
        *out_retention_s = (uint32_t)column_number(statement, 1);
    }
    database_enough(statement);
    return database_end(database) == COLUMBA_OK && is_there ? text : slice_of(NULL, 0);
}

struct slice file_own_proof(struct device *device, const struct id *conversation,
                            const struct id *message, struct slice sealed, struct arena *arena)
{
    struct database *database = &device->database;
    struct slice proof = slice_of(NULL, 0);
    uint8_t seal[SEAL_BYTES];
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *statement = database_ask(
        database, "SELECT proof FROM texts WHERE conversation = ?1 AND message = ?2 AND seal = ?3",
        VALUES(of_id(conversation), of_id(message), seal_of(sealed, seal)));
    if (database_row(database, statement) &&
        arena_copy(arena, column_bytes(statement, 0), &proof) != 0) {
        database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
    }
    database_enough(statement);
    return database_end(database) == COLUMBA_OK ? proof : slice_of(NULL, 0);
}

bool file_unconfirmed_text(struct device *device, const struct id *message, uint8_t kind,
                           struct slice sealed, struct arena *arena,
                           struct unconfirmed_text *out_text)
{
    struct database *database = &device->database;
    uint8_t seal[SEAL_BYTES];
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(
        database,
        "SELECT body, sender, proof, retention_s FROM texts WHERE conversation = ?1"
        " AND message = ?2 AND seal = ?3 AND kind = ?4 AND state != 2 AND length(sender) > 0",
        VALUES(of_id(&device->conversation), of_id(message), seal_of(sealed, seal),
               of_number(kind)));
    const bool is_there = database_row(database, row);
    if (is_there) {
        struct slice *const parts[] = {&out_text->body, &out_text->sender_key, &out_text->proof};
        for (int i = 0; i < 3; i++) {
            if (arena_copy(arena, column_bytes(row, i), parts[i]) != 0) {
                database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
            }
        }
        out_text->retention_s = (uint32_t)column_number(row, 3);
    }
    database_enough(row);
    return task_file_end(device) && is_there;
}

bool file_has_read(struct device *device, const struct task *task)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *statement = database_ask(
        database, "SELECT 1 FROM texts WHERE conversation = ?1 AND message = ?2",
        VALUES(of_id(&device->conversation), of_bytes(slice_of(task->message.bytes, ID_BYTES))));
    bool is_there = database_row(database, statement);
    database_enough(statement);
    return task_file_end(device) && is_there;
}

/* That they were there stays: nodes tell some things twice. */
enum columba_error file_texts_given(struct device *device)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database,
                "UPDATE texts SET state = 2, body = x'', proof = NULL WHERE state = 1", NO_VALUES);
    return database_end(&device->database);
}

enum columba_error file_texts_forget(struct device *device, const struct task *task)
{
    database_begin(&device->database, DATABASE_WRITE);
    database_do(
        &device->database,
        "UPDATE texts SET state = 2, body = x'', proof = NULL, secret = NULL"
        " WHERE conversation = ?1 AND message = ?2",
        VALUES(of_id(&device->conversation), of_bytes(slice_of(task->message.bytes, ID_BYTES))));
    return database_end(&device->database);
}

enum columba_error file_texts_again(struct device *device)
{
    database_begin(&device->database, DATABASE_WRITE);
    texts_again(device);
    return database_end(&device->database);
}

enum columba_error file_make_sure(struct device *device)
{
    return database_make_sure(&device->database);
}

/* ---- key packages ---- */

/* That of the statement's first row, which ends it; NULL: there is none, or none that can be used.
 */
static struct mls_key_package *package_load(struct device *device, sqlite3_stmt *statement)
{
    struct mls_key_package *package = NULL;
    if (database_row(&device->database, statement) &&
        mls_key_package_load(&device->environment, column_bytes(statement, 0), &package) ==
            MLS_ERR_NO_MEMORY) {
        database_fail(&device->database, ERR_NO_MEMORY, "out of memory for a key package");
    }
    database_enough(statement);
    return package;
}

struct mls_key_package *file_package(struct device *device, struct slice welcome)
{
    struct database *database = &device->database;
    struct mls_key_package *package = NULL;
    struct slice reference;
    size_t index = 0;
    database_begin(database, DATABASE_READ);
    while (package == NULL && mls_peek_welcome(welcome, &index, &reference)) {
        sqlite3_stmt *statement =
            database_ask(database, "SELECT package FROM packages WHERE reference = ?1",
                         VALUES(of_bytes(reference)));
        package = package_load(device, statement);
    }
    if (!task_file_end(device)) {
        mls_key_package_destroy(package);
        return NULL;
    }
    return package;
}

struct mls_key_package *file_last_resort(struct device *device)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *statement = database_ask(
        database, "SELECT package FROM packages WHERE is_last_resort = 1 ORDER BY rowid DESC",
        NO_VALUES);
    struct mls_key_package *package = package_load(device, statement);
    database_end(database);
    return package;
}

enum columba_error file_packages_keep(struct device *device,
                                      struct mls_key_package *const *packages, size_t count)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_MAKE_SURE);
    for (size_t i = 0; i < count; i++) {
        struct mls_buffer blob;
        if (mls_key_package_save(packages[i], &blob) != MLS_OK) {
            database_fail(database, ERR_NO_MEMORY, error_text(ERR_NO_MEMORY));
        }
        database_do(database,
                    "INSERT INTO packages (reference, package, is_last_resort) VALUES (?1, ?2, ?3)",
                    VALUES(of_bytes(mls_key_package_reference(packages[i])),
                           of_bytes(mls_buffer_done(&blob)),
                           of_number(mls_key_package_is_last_resort(packages[i]))));
        mls_buffer_clear(&blob);
    }
    return database_end(database);
}

uint64_t file_batches(struct device *device)
{
    database_begin(&device->database, DATABASE_READ);
    uint64_t batches = database_number(&device->database, "SELECT batches FROM owner");
    database_end(&device->database);
    return batches;
}

enum columba_error file_batches_set(struct device *device, uint64_t batches)
{
    database_begin(&device->database, DATABASE_MAKE_SURE);
    database_do(&device->database, "UPDATE owner SET batches = ?1", VALUES(of_number(batches)));
    return database_end(&device->database);
}
