/*
 * What a device has opened stays until its sender or its user says otherwise, and what is kept from
 * it is noticed.
 */
#include "secrecy_world.h"

#include <sys/syscall.h>

static uint64_t forgeries_of(const struct person *person)
{
    struct columba_secure_refusals refused;
    assert_int_equal(columba_secure_refused(person->secure, &refused), COLUMBA_ERROR_OK);
    return refused.forgeries;
}

static void node_says_hidden(const struct columba_id *message)
{
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct id id = id_of(message);
    pthread_mutex_lock(&node->lock);
    group_tell(HAPPENED_HIDING, &garden, &id, &id);
    pthread_mutex_unlock(&node->lock);
}

static void the_nodes_hide_no_encrypted_message(void **state)
{
    (void)state;
    const struct columba_message_delete hiding = {.from = "alice",
                                                  .conversation = "garden",
                                                  .message = bob_says("pay ann"),
                                                  .only_for_me = true};
    alice_sees("pay ann|");
    ENDS(columba_archive_create(alice.store, NULL), OK);
    ENDS(columba_archive_sync(alice.store, NULL), OK);
    node_says_hidden(&hiding.message);
    ENDS(columba_delete(bob.client, &hiding, NULL), OK); /* told as a change */
    struct columba_message_delete bobs = hiding;
    bobs.from = "bob";
    ENDS(columba_secure_delete(bob.secure, &bobs, NULL), OK);
    bob_says("end");
    alice_comes_to_see("end|");
    assert_string_equal(shown(alice.garden), "pay ann|end|");
    assert_int_equal(forgeries_of(&alice), 1);
    ENDS(columba_secure_delete(alice.secure, &hiding, NULL), OK);
    alice_sees("end|");
}

/* Her store is opened once with room for one message. */
static void alice_has_no_room_for(const char *word)
{
    char path[96];
    snprintf(path, sizeof(path), "%s/phone", folder);
    const struct columba_store_new open = {.path = path,
                                           .user = "alice",
                                           .device = "phone",
                                           .secure = alice.secure,
                                           .store_key = key_one,
                                           .keep_messages = 1};
    columba_list_destroy(alice.garden);
    columba_store_close(alice.store);
    alice.store = columba_store_open(alice.client, &open, NULL);
    for (size_t turn = 0, count = 1; count > 0; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
        struct columba_list *found = columba_store_search(alice.store, word, NULL, 0);
        count = columba_list_update(found, NULL);
        columba_list_destroy(found);
    }
    columba_store_close(alice.store);
    store_open(&alice);
}

static void the_nodes_hide_nothing_in_the_archive(void **state)
{
    (void)state;
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    const struct columba_id message = bob_says("pay ann");
    bob_says("soon");
    alice_sees("pay ann|soon|");
    ENDS(columba_archive_create(alice.store, NULL), OK);
    ENDS(columba_archive_sync(alice.store, NULL), OK);
    assert_int_equal(columba_archive_key(alice.store, key), COLUMBA_ERROR_OK);
    alice_has_no_room_for("pay");
    node_says_hidden(&message);
    bob_says("end");
    alice_comes_to_see("end|");
    ENDS(columba_archive_sync(alice.store, NULL), OK);
    ENDS(columba_archive_join(alice.store, key, NULL), OK);
    assert_string_equal(shown(alice.garden), "pay ann|soon|end|");
}

static void a_text_that_was_opened_stays_under_its_id(void **state)
{
    (void)state;
    const struct columba_id message = bob_says("I owe you 100");
    alice_sees("I owe you 100|");
    pthread_mutex_lock(&node->lock);
    free(node->rows[--node->row_count].content);
    pthread_mutex_unlock(&node->lock);
    columba_list_destroy(alice.garden);
    columba_store_close(alice.store);
    const struct columba_message_send other = {
        .to = "garden", .body = "I owe you 1", .body_bytes = 11, .message = &message};
    ENDS(columba_secure_send(bob.secure, &other, NULL), OK);
    store_open(&alice);
    assert_string_equal(first_message_shown()->body, "I owe you 100");
    assert_int_equal(forgeries_of(&alice), 1);
    const struct columba_secure_notice *notice = columba_secure_next_notice(alice.secure);
    assert_non_null(notice);
    assert_string_equal(notice->user, "bob");
    assert_true(notice->is_problem);
    assert_null(columba_secure_next_notice(alice.secure));
}

static _Atomic time_t seconds_ahead;

/* In the place of the system's, for the library and the node alike. */
__attribute__((visibility("default"))) int clock_gettime(clockid_t clock, struct timespec *out)
{
    int result = (int)syscall(SYS_clock_gettime, clock, out);
    out->tv_sec += clock == CLOCK_REALTIME ? seconds_ahead : 0;
    return result;
}

static void a_message_that_is_withheld_is_told_of(void **state)
{
    (void)state;
    const struct columba_secure_notice *notice = NULL;
    struct columba_secure_refusals refused;
    bob_says("one");
    alice_sees("one|");
    alice_still_sees("one|"); /* she has read the history too */
    columba_list_destroy(alice.garden);
    columba_store_close(alice.store);
    bob_says("two");
    pthread_mutex_lock(&node->lock);
    group_event_count--;
    free(node->rows[--node->row_count].content);
    pthread_mutex_unlock(&node->lock);
    bob_says("three");
    store_open(&alice);
    alice_sees("one|three|");
    assert_null(columba_secure_next_notice(alice.secure));
    seconds_ahead = 301;
    for (unsigned turn = 0; notice == NULL; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
        notice = columba_secure_next_notice(alice.secure);
    }
    seconds_ahead = 0;
    assert_string_equal(notice->user, "bob");
    assert_non_null(strstr(notice->text, "in garden that has not reached"));
    assert_int_equal(columba_secure_refused(alice.secure, &refused), COLUMBA_ERROR_OK);
    assert_int_equal(refused.withheld, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_nodes_hide_no_encrypted_message),
        TEST(the_nodes_hide_nothing_in_the_archive),
        TEST(a_text_that_was_opened_stays_under_its_id),
        TEST(a_message_that_is_withheld_is_told_of),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
