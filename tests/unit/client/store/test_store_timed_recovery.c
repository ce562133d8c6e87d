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
    };
    return cmocka_run_group_tests(tests, nullptr, nullptr);
}
