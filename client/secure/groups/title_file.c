#include <sodium.h>

#include "base/assert.h"
#include "client/secure/groups/title.h"

/* Of each conversation: the title, the avatar, and changes that are on their way or were rejected.
 * One that is dropped too early is read from its row again. */
#define VALUES_MAX 8U
/* Of each group. A device that knows a title writes its row again once that has an older key. */
#define KEYS_MAX 64U

void title_digest_make(struct slice value, char *out_digest)
{
    uint8_t hash[TITLE_DIGEST_BYTES / 2];
    crypto_generichash(hash, sizeof(hash), value.data, value.size, NULL, 0);
    sodium_bin2hex(out_digest, TITLE_DIGEST_BYTES + 1, hash, sizeof(hash));
}

/* The salt keeps the nodes from testing guesses. It is derived, so that a repeated call stores the
 * same digest, and is no second renaming. */
enum columba_error title_create(struct device *device, const struct id *conversation,
                                struct slice text, char *out_digest)
{
    static const uint8_t purpose[crypto_generichash_blake2b_PERSONALBYTES] = "columba title";
    const struct slice seed = mls_identity_seed(device->identity);
    const size_t size = ((TITLE_SALT_BYTES + text.size) / TITLE_PAD_BYTES + 1) * TITLE_PAD_BYTES;
    uint8_t value[TITLE_VALUE_MAX_BYTES] = {0};
    COLUMBA_ASSERT(text.size > 0 && size <= sizeof(value));
    crypto_generichash_blake2b_salt_personal(
        value, TITLE_SALT_BYTES, text.data, text.size, seed.data, seed.size,
        conversation != NULL ? conversation->bytes : NULL, purpose);
    memcpy(value + TITLE_SALT_BYTES, text.data, text.size);
    title_digest_make(slice_of(value, size), out_digest);
    return conversation != NULL
               ? title_save(device, conversation, out_digest, slice_of(value, size))
               : COLUMBA_OK;
}

enum columba_error title_save(struct device *device, const struct id *conversation,
                              const char *digest, struct slice value)
{
    struct database *database = &device->database;
    database_begin(database, DATABASE_MAKE_SURE);
    database_do(database, "REPLACE INTO titles VALUES (?1, ?2, ?3, 0)",
                VALUES(of_id(conversation), of_text(digest), of_bytes(value)));
    database_do(database,
                "DELETE FROM titles WHERE rowid IN (SELECT rowid FROM titles"
                " WHERE conversation = ?1 ORDER BY rowid DESC LIMIT -1 OFFSET ?2)",
                VALUES(of_id(conversation), of_number(VALUES_MAX)));
    return database_end(database);
}

struct slice title_load(struct device *device, const struct id *conversation, const char *digest,
                        struct arena *arena)
{
    struct database *database = &device->database;
    struct slice value = {NULL, 0};
    database_begin(database, DATABASE_READ);
    sqlite3_stmt *row =
        database_ask(database, "SELECT value FROM titles WHERE conversation = ?1 AND digest = ?2",
                     VALUES(of_id(conversation), of_text(digest)));
    if (database_row(database, row)) {
        const struct slice stored = column_bytes(row, 0);
        uint8_t *copy = arena_allocate_zero(arena, stored.size + 1);
        if (copy != NULL && stored.size > TITLE_SALT_BYTES) {
            value = slice_of(memcpy(copy, stored.data, stored.size), stored.size);
        }
    }
    database_enough(row);
    (void)database_end(database); /* the title counts as unknown */
    return value;
}

static bool conversation_find(struct device *device, const char *sql, const struct value *values,
                              struct id *out_conversation)
{
    database_begin(&device->database, DATABASE_READ);
    sqlite3_stmt *row = database_ask(&device->database, sql, values);
    const bool is_found = database_row(&device->database, row);
    if (is_found) {
        *out_conversation = column_id(row, 0);
    }
    database_enough(row);
    return database_end(&device->database) == COLUMBA_OK && is_found;
}

bool titles_exist(struct device *device, const struct id *conversation)
{
    return conversation_find(device, "SELECT conversation FROM titles WHERE conversation = ?1",
                             VALUES(of_id(conversation)), &(struct id){{0}});
}

bool titles_take_due(struct device *device, struct id *out_conversation)
{
    if (!conversation_find(device, "SELECT conversation FROM titles WHERE is_due", NO_VALUES,
                           out_conversation)) {
        return false;
    }
    database_begin(&device->database, DATABASE_WRITE);
    database_do(&device->database, "UPDATE titles SET is_due = 0 WHERE conversation = ?1",
                VALUES(of_id(out_conversation)));
    return database_end(&device->database) == COLUMBA_OK;
}

bool title_key_export(struct device *device, uint8_t *out_key)
{
    return group_is_ours(device) &&
           mls_group_export(device->group->mls, "columba title", slice_of(NULL, 0), out_key,
                            TITLE_KEY_BYTES) == MLS_OK;
}

void titles_note_commit(struct device *device, bool adds_device)
{
    struct database *database = &device->database;
    const struct value conversation = of_id(&device->conversation);
    uint8_t key[TITLE_KEY_BYTES];
    if (title_key_export(device, key)) {
        database_do(database, "INSERT INTO title_keys VALUES (?1, ?2, 1)",
                    VALUES(conversation, of_bytes(slice_of(key, sizeof(key)))));
        sodium_memzero(key, sizeof(key));
    }
    const bool has_dropped_key =
        database_do(database,
                    "DELETE FROM title_keys WHERE rowid IN (SELECT rowid FROM title_keys"
                    " WHERE conversation = ?1 ORDER BY rowid DESC LIMIT -1 OFFSET ?2)",
                    VALUES(conversation, of_number(KEYS_MAX))) > 0;
    if (adds_device) {
        database_do(database,
                    "UPDATE title_keys SET is_fresh = 0 WHERE conversation = ?1 AND is_fresh",
                    VALUES(conversation));
    }
    if ((adds_device || has_dropped_key) &&
        database_do(database, "UPDATE titles SET is_due = 1 WHERE conversation = ?1",
                    VALUES(conversation)) > 0 &&
        device->policy != NULL && device->policy->titles_wake != NULL) {
        device->policy->titles_wake(device->policy);
    }
}
