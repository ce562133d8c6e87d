/* Of test_store_timed: a recovery, a merge or a new archive loses no message, and revives none. */
#include "store_timed_keys.h"

static struct columba_id bob_sends(const char *text)
{
    const struct columba_message_send send = {
        .to = "garden", .body = text, .body_bytes = strlen(text)};
    struct columba_future *sent = columba_secure_send(bob, &send, nullptr);
    settle();
    const struct columba_id message = columba_future_message(sent);
    ENDS(sent, OK);
    return message;
}

/* Her store is closed, so it never saves the change. */
static void alice_deletes_unsaved(struct columba_id message, bool only_for_me)
{
    const struct columba_message_delete deletion = {
        .conversation = "garden", .message = message, .only_for_me = only_for_me};
    const size_t event_count = group_event_count;
    device_closes();
    ENDS(columba_secure_delete(world.open.secure, &deletion, nullptr), OK);
    group_event_count = event_count;
}

static struct columba_id archived_message(bool is_own)
{
    alice_says(is_own ? "unwanted" : "first");
    if (!is_own) {
        bob_sends("unwanted");
    }
    const struct columba_id message = message_at(0)->message.id;
    bob_sends("wanted");
    archive_begins();
    ENDS(columba_archive_sync(store, nullptr), OK);
    return message;
}

static void recovery_lacks_the_unwanted(void)
{
    group_event_count = 0; /* a new session begins at the end */
    device_is_replaced();
    ENDS(columba_secure_reset(world.open.secure, nullptr), OK);
    ENDS(columba_archive_join(store, key, nullptr), OK);
    assert_int_equal(found("wanted"), 1);
    assert_int_equal(found("unwanted"), 0);
}

static void a_lost_phones_deletion_holds_in_a_recovery(void **state)
{
    (void)state;
    alice_deletes_unsaved(archived_message(true), false);
    recovery_lacks_the_unwanted();
}

static void an_admins_deletion_holds_in_a_recovery(void **state)
{
    (void)state;
    alice_deletes_unsaved(archived_message(false), false);
    recovery_lacks_the_unwanted();
}

static void a_hiding_holds_in_a_recovery(void **state)
{
    (void)state;
    alice_deletes_unsaved(archived_message(false), true);
    recovery_lacks_the_unwanted();
}

static void a_merge_brings_back_no_hidden_message(void **state)
{
    (void)state;
    char earlier[sizeof(key)];
    archived_message(false);
    memcpy(earlier, key, sizeof(key));
    archive_begins();
    OK(columba_store_delete(store, message_at(1)->number, true));
    settle();
    ENDS(columba_archive_sync(store, nullptr), OK);
    assert_int_equal(found("unwanted"), 0);
    ENDS(columba_archive_join(store, earlier, nullptr), OK);
    assert_int_equal(found("wanted"), 1);
    assert_int_equal(found("unwanted"), 0);
}

static void a_recovery_finds_a_message_behind_many_plain_ones(void **state)
{
    (void)state;
    alice_says("first"); /* bob's device is made */
    archive_begins();
    ENDS(columba_archive_sync(store, nullptr), OK);
    device_closes();
    listed("yard", (struct id){{0}}, 0);
    const struct columba_message_send send = {.to = "yard", .body = "buried", .body_bytes = 6};
    ENDS(columba_secure_send(bob, &send, nullptr), OK);
    for (unsigned i = 0; i < 450; i++) {
        written("yard", text_by("bob", "plain"));
    }
    group_event_count = 0;
    device_is_replaced();
    ENDS(columba_archive_join(store, key, nullptr), OK);
    assert_int_equal(found("buried"), 1);
}

static void a_new_archive_gets_what_the_store_has_trimmed(void **state)
{
    (void)state;
    archive_begins();
    for (unsigned i = 0; i < 40; i++) { /* more than a page */
        pass(1);
        alice_says("older");
    }
    pass(1);
    alice_says("newer");
    ENDS(columba_archive_sync(store, nullptr), OK);
    device_closes();
    world.open.keep_messages = 1;
    device_opens_unseen();
    pass(MINUTE);
    assert_int_equal(found("older"), 0);
    ENDS(columba_archive_create(store, nullptr), OK);
    OK(columba_archive_key(store, key));
    ENDS(columba_archive_sync(store, nullptr), OK);
    world.open.keep_messages = 0;
    group_event_count = 0;
    device_is_replaced();
    ENDS(columba_archive_join(store, key, nullptr), OK);
    assert_int_equal(archive_now().loaded, 41);
}

static struct content noise_by_bob(void)
{
    struct content noise = text_by("bob", "noise\xff");
    noise.type = COLUMBA_TYPE_SECURE;
    return noise;
}

static void assert_comes_once_it_is_saved(struct id message)
{
    pass(15 * SECOND);
    assert_int_equal(message_at(0)->message.problem, COLUMBA_ERROR_WRONG_KEY);
    struct fake_row *row = row_at_node(&message);
    row->content[CONTENT_TYPE_AT] = CONTENT_TYPE_TEXT;
    entry_saves("garden", message);
    row->content[CONTENT_TYPE_AT] = COLUMBA_TYPE_SECURE;
    pass(MINUTE);
    assert_string_equal(message_at(0)->message.body, "noise\xff");
}

/* It was encrypted before this device was linked, and arrives after the load. */
static void an_unreadable_message_is_taken_from_the_archive_once_it_is_saved(void **state)
{
    (void)state;
    archive_begins();
    ENDS(columba_archive_sync(store, nullptr), OK);
    assert_comes_once_it_is_saved(said_in("garden", noise_by_bob()));
}

/* After a gap, the user's other device fetches and saves it only when a list shows it. */
static void so_is_one_that_only_a_list_has_fetched(void **state)
{
    (void)state;
    archive_begins();
    ENDS(columba_archive_sync(store, nullptr), OK);
    const struct id message = written("garden", noise_by_bob());
    node->has_gap = true;
    assert_comes_once_it_is_saved(message);
}

static void a_message_that_no_device_has_saved_is_seldom_looked_for(void **state)
{
    (void)state;
    archive_begins();
    said_in("garden", noise_by_bob());
    pass(30 * MINUTE);
    asked(MESSAGE_WIDE_READ);
    pass(15 * MINUTE);
    assert_in_range(asked(MESSAGE_WIDE_READ), 1, 20);
}

/* ---- the recovery key's secret key ---- */

static struct archive_keys archive_keys_now(void)
{
    struct archive_keys keys;
    assert_true(recovery_key_from_text(key, &keys.recovery));
    archive_keys_derive(&keys);
    return keys;
}

static bool files_have_the_secret(void)
{
    static const char *const names[] = {"alice", "alice-wal", "alice.keys", "alice.keys-wal"};
    static uint8_t bytes[8 * MIB];
    const struct archive_keys keys = archive_keys_now();
    bool has = false;
    for (size_t i = 0; i < COUNT(names); i++) {
        char name[128];
        snprintf(name, sizeof(name), "%s/%s", folder, names[i]);
        FILE *file = fopen(name, "rb");
        assert_true(file != nullptr || strstr(names[i], "-wal") != nullptr);
        if (file != nullptr) {
            const size_t size = fread(bytes, 1, sizeof(bytes), file);
            assert_true(size < sizeof(bytes) && fclose(file) == 0);
            has |= memmem(bytes, size, keys.secret, sizeof(keys.secret)) != nullptr;
        }
    }
    return has;
}

static uint64_t store_number(const char *sql)
{
    database_begin(&store->database, DATABASE_READ);
    const uint64_t number = database_number(&store->database, sql);
    assert_int_equal(database_end(&store->database), COLUMBA_OK);
    return number;
}

/* Right after the archive was created, without a sync. */
static void phone_is_lost(void)
{
    alice_says("first");
    archive_begins();
    device_closes();
    bob_sends("unreceived");
    group_event_count = 0;
    device_is_replaced();
}

static void a_new_archive_recovers_what_is_sent_before_its_first_save(void **state)
{
    (void)state;
    phone_is_lost();
    ENDS(columba_archive_join(store, key, nullptr), OK);
    assert_int_equal(found("unreceived"), 1);
}

static void a_recovery_outlives_its_process_without_a_stored_key(void **state)
{
    (void)state;
    phone_is_lost();
    ENDS(columba_archive_join(store, key, nullptr), OK);
    assert_true(archive_now().is_recovering);
    device_closes();
    assert_false(files_have_the_secret());
    bob_sends("meanwhile");
    group_event_count = 0;
    ENDS(columba_secure_reset(world.open.secure, nullptr), OK);
    device_opens();
    ENDS(columba_archive_sync(store, nullptr), OK);
    assert_int_equal(found("meanwhile"), 1);
    pass(3 * MINUTE);
    assert_false(archive_now().is_recovering);
    assert_int_equal(store_number("SELECT count(*) FROM snapshot"), 0);
}

/* The store has adopted the archive, and has none of its snapshots. */
static void recovery_is_interrupted(void)
{
    phone_is_lost();
    database_begin(&store->database, DATABASE_WRITE);
    database_do_once(&store->database, "CREATE TEMP TRIGGER full BEFORE INSERT ON snapshot"
                                       " BEGIN SELECT raise(FAIL, 'full'); END");
    assert_int_equal(database_end(&store->database), COLUMBA_OK);
    assert_int_not_equal(end_of(columba_archive_join(store, key, nullptr)), COLUMBA_ERROR_OK);
    device_closes();
}

static void a_recovery_without_its_snapshots_asks_for_the_key_again(void **state)
{
    (void)state;
    recovery_is_interrupted();
    assert_false(files_have_the_secret());
    device_opens();
    assert_int_equal(archive_now().error.code, COLUMBA_ERROR_NOT_FOUND);
    ENDS(columba_archive_sync(store, nullptr), NOT_FOUND);
    assert_true(archive_now().is_recovering && !archive_now().is_current);
    ENDS(columba_archive_join(store, key, nullptr), OK);
    assert_int_equal(found("unreceived"), 1);
    assert_int_equal(archive_now().error.code, COLUMBA_ERROR_OK);
}

/* Release 0.6.0 has stored `value` in `column`. */
static void released_recovery_finishes(const char *column, const uint8_t *value)
{
    char hex[2 * BOX_KEY_BYTES + 1];
    char sql[200];
    sodium_bin2hex(hex, sizeof(hex), value, BOX_KEY_BYTES);
    snprintf(sql, sizeof(sql), "UPDATE archive SET %s = x'%s'", column, hex);
    file_do(sql);
    device_opens();
    ENDS(columba_archive_forget_key(store, nullptr), OK);
    device_closes();
    assert_true(files_have_the_secret());
    device_opens();
    ENDS(columba_archive_sync(store, nullptr), OK);
    assert_int_equal(found("unreceived"), 1);
    device_closes();
    assert_false(files_have_the_secret());
}

static void a_stored_secret_key_finishes_its_recovery_and_is_erased(void **state)
{
    (void)state;
    recovery_is_interrupted();
    const struct archive_keys keys = archive_keys_now();
    released_recovery_finishes("secret", keys.secret);
}

static void a_stored_recovery_key_finishes_its_recovery_and_is_erased(void **state)
{
    (void)state;
    recovery_is_interrupted();
    const struct archive_keys keys = archive_keys_now();
    released_recovery_finishes("key", keys.recovery.bytes);
}

static void a_recovery_ends_when_its_device_is_removed(void **state)
{
    (void)state;
    phone_is_lost();
    ENDS(columba_secure_reset(world.open.secure, nullptr), OK);
    ENDS(columba_archive_join(store, key, nullptr), OK);
    assert_true(store_number("SELECT count(*) FROM snapshot") > 0);
    struct columba_secure *laptop = laptop_link();
    ENDS(columba_secure_unlink(laptop, "phone", nullptr), OK);
    columba_secure_close(laptop);
    ENDS(columba_archive_sync(store, nullptr), OK);
    assert_false(archive_now().is_recovering);
    assert_int_equal(store_number("SELECT count(*) FROM snapshot"), 0);
}

/* As on a device that was just linked: the hiding comes before the message is loaded. */
static void a_hiding_holds_in_a_load_that_is_no_recovery(void **state)
{
    (void)state;
    alice_deletes_unsaved(archived_message(false), true);
    group_event_count = 0;
    device_is_replaced();
    const struct archive_keys keys = archive_keys_now();
    database_begin(&store->database, DATABASE_WRITE);
    archive_file_adopt(&store->database, &keys);
    archive_file_trust_raise(&store->database, TRUST_JOINED);
    archive_file_load_begin(&store->database);
    assert_int_equal(database_end(&store->database), COLUMBA_OK);
    ENDS(columba_archive_sync(store, nullptr), OK);
    assert_int_equal(found("wanted"), 1);
    assert_int_equal(found("unwanted"), 0);
}

int test_store_timed_recovery(void)
{
    const struct CMUnitTest tests[] = {
        ARCHIVE_TEST(a_lost_phones_deletion_holds_in_a_recovery),
        ARCHIVE_TEST(an_admins_deletion_holds_in_a_recovery),
        ARCHIVE_TEST(a_hiding_holds_in_a_recovery),
        ARCHIVE_TEST(a_merge_brings_back_no_hidden_message),
        ARCHIVE_TEST(a_recovery_finds_a_message_behind_many_plain_ones),
        ARCHIVE_TEST(a_new_archive_gets_what_the_store_has_trimmed),
        ARCHIVE_TEST(an_unreadable_message_is_taken_from_the_archive_once_it_is_saved),
        ARCHIVE_TEST(so_is_one_that_only_a_list_has_fetched),
        ARCHIVE_TEST(a_message_that_no_device_has_saved_is_seldom_looked_for),
        ARCHIVE_TEST(a_new_archive_recovers_what_is_sent_before_its_first_save),
        ARCHIVE_TEST(a_recovery_outlives_its_process_without_a_stored_key),
        ARCHIVE_TEST(a_recovery_without_its_snapshots_asks_for_the_key_again),
        ARCHIVE_TEST(a_stored_secret_key_finishes_its_recovery_and_is_erased),
        ARCHIVE_TEST(a_stored_recovery_key_finishes_its_recovery_and_is_erased),
        ARCHIVE_TEST(a_recovery_ends_when_its_device_is_removed),
        ARCHIVE_TEST(a_hiding_holds_in_a_load_that_is_no_recovery),
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
