#include "client/store/archive/archive_key.h"

#include <sodium.h>
#include <stdio.h>

#include "client/secure/job.h"

void key_read(struct archive *archive)
{
    bool has_key = archive_file_keys(run_file_begin(archive, DATABASE_READ), &archive->run.keys);
    if (!run_file_end(archive)) {
        return;
    }
    if (has_key) {
        run_next(archive);
    } else if (lost_store_had_archive(archive->store)) {
        run_fail(archive, ERR_NOT_FOUND, LOST_STORE_TEXT);
    } else {
        run_fail(archive, ERR_NOT_FOUND, "this device has no archive: create or join one");
    }
}

void key_parse(struct archive *archive, const char *text)
{
    if (recovery_key_from_text(text, &archive->run.keys.recovery)) {
        archive_keys_derive(&archive->run.keys);
        run_next(archive);
    } else {
        run_fail(archive, ERR_INVALID, "not a recovery key: expected 64 digits, 0-9 and a-f");
    }
}

static void key_made(struct archive *archive, const struct columba_future *answer)
{
    recovery_key_make(answer->stamp, &archive->run.keys.recovery);
    archive_keys_derive(&archive->run.keys);
    run_next(archive);
}

void key_make(struct archive *archive)
{
    run_ask(archive, handover_generation(archive->store->secure, &archive->run.call), key_made);
}

static void key_taken(struct archive *archive, const struct columba_future *answer)
{
    struct shared_keys *shared = &archive->run.keys.shared;
    const size_t digits = strlen(answer->secret);
    if (digits == 2 * sizeof(*shared) &&
        sodium_hex2bin((uint8_t *)shared, sizeof(*shared), answer->secret, digits, NULL, NULL,
                       NULL) == 0) {
        run_next(archive);
    } else {
        key_parse(archive, answer->secret);
    }
}

void key_take(struct archive *archive)
{
    run_ask(archive, handover_take(archive->store->secure, &archive->run.call), key_taken);
}

static void offer_told(struct archive *archive, const struct columba_future *answer)
{
    if (answer->secret != NULL) {
        key_taken(archive, answer);
    } else {
        archive->awaits_offer = answer->stamp != 0;
        lost_store_notify(archive); /* not earlier, because an offer continues the backup */
        run_done(archive);
    }
}

void key_offer_take(struct archive *archive)
{
    archive->run.is_quiet = true;
    run_ask(archive, handover_take_offer(archive->store->secure, &archive->run.call), offer_told);
}

void key_give(struct archive *archive)
{
    struct run *run = &archive->run;
    char text[2 * sizeof(run->keys.shared) + 1];
    _Static_assert(sizeof(text) <= HANDOVER_MAX_BYTES, "the keys are handed over whole");
    sodium_bin2hex(text, sizeof(text), (const uint8_t *)&run->keys.shared,
                   sizeof(run->keys.shared));
    run_ask(archive, handover_give(archive->store->secure, run->devices.name, text, &run->call),
            run_resume);
    sodium_memzero(text, sizeof(text));
}

/* Else the device would stop saving to the archive in use, and forget its key. */
static void key_weigh(struct archive *archive, bool takes_equal)
{
    const struct archive_keys *given = &archive->run.keys;
    struct archive_keys ours;
    bool is_refused = archive_file_keys(run_file_begin(archive, DATABASE_READ), &ours) &&
                      sodium_memcmp(&ours.shared, &given->shared, sizeof(ours.shared)) != 0 &&
                      (archive_keys_generation(&ours) == archive_keys_generation(given)
                           ? !takes_equal
                           : archive_keys_generation(&ours) > archive_keys_generation(given));
    sodium_memzero(&ours, sizeof(ours));
    if (!run_file_end(archive)) {
        return;
    }
    archive->run.is_foreign = is_refused;
    if (is_refused && takes_equal) {
        run_fail(
            archive, ERR_IN_USE,
            "this device has another archive, whose key it would lose: load this one on a device "
            "that has none, or delete this device's archive first");
    } else {
        run_next(archive);
    }
}

void key_compare(struct archive *archive)
{
    key_weigh(archive, false);
}

/* The nodes may show what was shared before a device was put out. */
void shared_compare(struct archive *archive)
{
    key_weigh(archive, true);
}

bool escrow_apply(struct archive *archive,
                  enum columba_error (*change)(struct device *, const struct escrow *))
{
    struct device *device = archive->store->secure->device;
    const enum columba_error error = change(device, &archive->run.keys.shared.escrow);
    if (error != COLUMBA_OK) {
        run_fail(archive, error, device->database.text);
    }
    return error == COLUMBA_OK;
}

/* Inside a transaction, before the user deletes or replaces the store's archive. */
static void archive_leave(struct database *database)
{
    struct archive_keys keys;
    successor_prepare(database);
    if (archive_file_keys(database, &keys) && !old_copy_needs(database, &keys)) {
        old_copy_settle(database);
    }
    sodium_memzero(&keys, sizeof(keys));
}

/* A new archive is loaded like any other, which finds nothing. False: the run has failed. */
static bool key_store(struct archive *archive, enum archive_trust trust, bool recovers)
{
    struct database *database = run_file_begin(archive, DATABASE_MAKE_SURE);
    const bool is_other = !archive_file_is_ours(database, &archive->run.keys);
    const bool had_news = archive_file_state(database).has_news;
    if (trust == TRUST_GRANTED) {
        archive_leave(database);
    } else if (is_other) {
        successor_cancel(database);
    }
    archive_file_adopt(database, &archive->run.keys);
    if (is_other && (recovers || had_news)) { /* the store may bring another history */
        database_do_once(database, "UPDATE archive SET has_news = EXISTS (SELECT 1 FROM unsaved)");
    }
    archive_file_trust_raise(database, trust);
    archive_file_load_begin(database);
    if (recovers) {
        archive_file_forget_key(database, &archive->run.keys); /* whoever enters it has read it */
        archive_file_recovery_begin(database);
    } else if (trust == TRUST_GRANTED) {
        archive_file_mark_key_unread(database);
    }
    if (!run_file_end(archive)) {
        return false;
    }
    if (trust == TRUST_GRANTED) {
        archive->unread_key = archive->run.keys.recovery;
    } else if (is_other || recovers) {
        sodium_memzero(&archive->unread_key, sizeof(archive->unread_key));
    }
    archive->run.is_quiet = false;
    archive->awaits_offer = false;
    memset(archive->published, 0, sizeof(archive->published));
    alarm_set(archive->store->client, &archive->alarm, LOOK_FIRST_MS);
    return escrow_apply(archive, trust == TRUST_GRANTED ? escrow_set : escrow_unset_other);
}

static void key_adopt(struct archive *archive, enum archive_trust trust, bool recovers)
{
    if (key_store(archive, trust, recovers)) {
        run_next(archive);
    }
}

static void successor_keep(struct archive *archive)
{
    if (key_store(archive, TRUST_JOINED, false)) {
        key_follow(archive);
    }
}

void key_follow(struct archive *archive)
{
    successor_find(archive, successor_keep);
}

void key_keep(struct archive *archive)
{
    key_adopt(archive, TRUST_JOINED, false);
}

void key_keep_new(struct archive *archive)
{
    key_adopt(archive, TRUST_GRANTED, false);
}

void key_keep_to_recover(struct archive *archive)
{
    key_adopt(archive, TRUST_JOINED, true);
}

void key_forget(struct archive *archive)
{
    struct database *database = run_file_begin(archive, DATABASE_MAKE_SURE);
    if (archive_file_is_ours(database, &archive->run.keys)) {
        archive_leave(database);
    }
    archive_file_forget(database, &archive->run.keys);
    if (run_file_end(archive)) {
        run_next(archive);
    }
}

void recovery_key_erase(struct archive *archive)
{
    archive_file_forget_key(run_file_begin(archive, DATABASE_MAKE_SURE), &archive->run.keys);
    if (run_file_end(archive)) {
        sodium_memzero(&archive->unread_key, sizeof(archive->unread_key));
        run_next(archive);
    }
}

/* Inside a transaction. Another process may have replaced the archive since this one made a key. */
static bool recovery_key_find(struct archive *archive, struct archive_keys *out_keys)
{
    struct database *database = &archive->store->database;
    if (!archive_file_state(database).is_key_unread) {
        return archive_file_keys(database, out_keys) && archive_keys_have_recovery(out_keys);
    }
    out_keys->recovery = archive->unread_key;
    archive_keys_derive(out_keys);
    return archive_file_is_ours(database, out_keys);
}

bool recovery_key_is_kept(struct archive *archive)
{
    struct archive_keys keys;
    const bool is_kept = recovery_key_find(archive, &keys);
    sodium_memzero(&keys, sizeof(keys));
    return is_kept;
}

enum columba_error_code columba_archive_key(struct columba_store *store, char *out_key)
{
    struct archive_keys key;
    if (store == NULL || out_key == NULL || !library_is_own(store->client)) {
        return COLUMBA_ERROR_INVALID;
    }
    struct database *database = run_file_begin(store->archive, DATABASE_MAKE_SURE);
    if (!archive_file_state(database).has_key) {
        database_fail(database, ERR_NOT_FOUND, "it has no archive: create or join one");
    } else if (recovery_key_find(store->archive, &key)) {
        archive_file_forget_key(database, &key);
    } else {
        database_fail(database, ERR_NOT_FOUND,
                      "it does not keep the recovery key: if that is lost, create a new archive");
    }
    enum columba_error error = database_end(database);
    if (error == COLUMBA_OK) {
        recovery_key_to_text(&key.recovery, out_key);
        sodium_memzero(&store->archive->unread_key, sizeof(store->archive->unread_key));
        store_changed(store);
    }
    snprintf(store->error, sizeof(store->error), "%.*s", (int)sizeof(store->error) - 1,
             database->text);
    sodium_memzero(&key, sizeof(key));
    return (enum columba_error_code)error;
}
