/* A suspended client gives up its files, another client uses them, and the first one goes on. */
#include "client/runtime/held_files.h"

#include <glob.h>

#include "tests/unit/client/support/store_secure_world.h"

static enum columba_error_code resume(const struct person *person)
{
    struct columba_error_info error;
    return held_files_take(person->client, &error) ? COLUMBA_ERROR_OK : error.code;
}

/* Those of alice's files. Without a descriptor a process holds no lock of any kind. */
static unsigned descriptors_count(void)
{
    glob_t found;
    unsigned count = 0;
    assert_int_equal(glob("/proc/self/fd/*", 0, NULL, &found), 0);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        char target[256] = "";
        count += readlink(found.gl_pathv[i], target, sizeof(target) - 1) > 0 &&
                 strstr(target, folder) != NULL && strstr(target, "/bob-") == NULL;
    }
    globfree(&found);
    return count;
}

static void what_an_extension_has_read_and_sent_is_there_after_resuming(void **state)
{
    (void)state;
    assert_true(alice_encrypts("one"));
    assert_string_equal(bob_hears(), "message one");
    assert_true(descriptors_count() >= 4);
    held_files_release(alice.client);
    assert_int_equal(descriptors_count(), 0);
    ENDS(columba_ping(alice.client, NULL, NULL), OK);

    const struct person application = alice;
    bob_says("two");
    alice = person_of("alice");
    store_open(&alice);
    alice_sees("one|two|");
    assert_true(alice_encrypts("three"));
    assert_int_equal(resume(&application), COLUMBA_ERROR_IN_USE);
    person_close(&alice);
    node_catches_up();

    alice = application;
    assert_int_equal(resume(&alice), COLUMBA_ERROR_OK);
    assert_string_equal(shown(alice.garden), "one|two|three|");
    /* Bob could not read these under a key that the extension has used. */
    assert_true(alice_encrypts("four"));
    assert_true(alice_encrypts("five"));
    assert_string_equal(bob_hears(), "message two");
    assert_string_equal(bob_hears(), "message three");
    assert_string_equal(bob_hears(), "message four");
    assert_string_equal(bob_hears(), "message five");
    bob_says("six");
    alice_sees("one|two|three|four|five|six|");
}

static void a_send_that_is_suspended_at_any_step_arrives_once(void **state)
{
    (void)state;
    char expected[200] = "";
    for (unsigned turns = 0; turns < 12; turns++) {
        char heard[32];
        snprintf(heard, sizeof(heard), "message %u", turns);
        const char *text = strchr(heard, ' ') + 1;
        alice_says(text);
        for (unsigned turn = 0; turn < turns; turn++) {
            columba_dispatch(alice.client, 5);
        }
        held_files_release(alice.client);
        assert_int_equal(resume(&alice), COLUMBA_ERROR_OK);
        alice_has_sent();
        assert_string_equal(bob_hears(), heard);
        const size_t size = strlen(expected);
        snprintf(expected + size, sizeof(expected) - size, "%s|", text);
    }
    alice_sees(expected);
}

static void calls_fail_while_suspended_and_lists_keep_their_rows(void **state)
{
    (void)state;
    const struct columba_message_send send = {.to = "garden", .body = "no", .body_bytes = 2};
    assert_true(alice_encrypts("one"));
    struct columba_future *in_flight = columba_secure_person(alice.secure, "bob", NULL);
    held_files_release(alice.client);
    held_files_release(alice.client);
    ENDS(in_flight, CANCELLED);
    ENDS(columba_secure_send(alice.secure, &send, NULL), IN_USE);
    ENDS(columba_archive_create(alice.store, NULL), IN_USE);
    assert_int_equal(columba_store_send(alice.store, &send, NULL), COLUMBA_ERROR_IN_USE);
    assert_null(columba_secure_next_notice(alice.secure));
    columba_list_set_limit(alice.garden, 10);
    assert_string_equal(shown(alice.garden), "one|");
    assert_non_null(strstr(columba_store_error(alice.store), "suspended"));
    struct columba_store_status status;
    columba_store_status_get(alice.store, &status);
    assert_int_equal(status.state, COLUMBA_STORE_OFFLINE);
    assert_int_equal(status.error.code, COLUMBA_ERROR_IN_USE);
}

static void a_device_without_a_store_keeps_its_session(void **state)
{
    (void)state;
    struct columba_future *waiting = columba_session_next(bob.session, NULL);
    held_files_release(bob.client);
    ENDS(waiting, CANCELLED);
    assert_true(alice_encrypts("one"));
    assert_int_equal(resume(&bob), COLUMBA_ERROR_OK);
    assert_string_equal(bob_hears(), "message one");
}

static void a_store_with_a_new_key_or_a_deleted_one_leaves_all_files_released(void **state)
{
    (void)state;
    char path[96];
    const uint8_t new_key[32] = {7};
    snprintf(path, sizeof(path), "%s/phone", folder);
    held_files_release(alice.client);
    const struct columba_file_reseal reseal = {
        .path = path, .store_key = key_one, .new_store_key = new_key};
    assert_int_equal(columba_reseal(&reseal, NULL), COLUMBA_ERROR_OK);
    assert_int_equal(resume(&alice), COLUMBA_ERROR_WRONG_KEY);
    assert_int_equal(descriptors_count(), 0);
    assert_int_equal(unlink(path), 0);
    assert_int_equal(resume(&alice), COLUMBA_ERROR_NOT_FOUND);
    assert_int_equal(access(path, F_OK), -1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_both, end_both)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(what_an_extension_has_read_and_sent_is_there_after_resuming),
        TEST(a_send_that_is_suspended_at_any_step_arrives_once),
        TEST(calls_fail_while_suspended_and_lists_keep_their_rows),
        TEST(a_device_without_a_store_keeps_its_session),
        TEST(a_store_with_a_new_key_or_a_deleted_one_leaves_all_files_released),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
