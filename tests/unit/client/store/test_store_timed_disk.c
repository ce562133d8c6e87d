/* Part of test_store_timed: what of a store outlives a power failure, and what makes room. */
#include "store_timed_world.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "client/store/internal.h"
#include "client/database/replacement.h"

/* Nothing was written to the log since it was synced. It only grows, until it is emptied. */
static bool is_on_the_disk(void)
{
    char name[128];
    struct stat about;
    snprintf(name, sizeof(name), "%s-wal", path);
    return stat(name, &about) == 0 &&
           (about.st_size == 0 || about.st_size == ground.log_synced_bytes);
}

static void what_is_accepted_or_confirmed_is_on_the_disk(void **state)
{
    (void)state;
    ground.is_offline = true;
    store = columba_store_open(client, &world.open, NULL);
    assert_true(is_on_the_disk());
    assert_int_equal(fcntl(store->lock, F_GETFD), FD_CLOEXEC); /* else a child would hold it */
    OK(columba_store_set_draft(store, "garden", "may be lost"));
    assert_false(is_on_the_disk());
    OK(queue("sure", NULL));
    assert_true(is_on_the_disk());
    ground.sync_error = EIO;
    assert_int_equal(queue("unsure", NULL), COLUMBA_ERROR_IO);
    ground.sync_error = 0;
    device_closes();
    ground.is_offline = false;
    device_opens();
    pass(SECOND);
    const struct id late = says("bob", "late");
    const size_t bytes = row_at_node(&late)->size;
    row_at_node(&late)->size = 0;
    pass(SECOND);
    row_at_node(&late)->size = bytes;
    until_asked(MESSAGE_HISTORY_READ); /* nobody would tell of it again */
    assert_string_equal(message_at(0)->message.body, "late");
    assert_true(is_on_the_disk());

    /* The next question confirms also a page of which all had come before. */
    group_events[group_event_count] = group_events[group_event_count - 1];
    group_event_count++;
    ground.syncs = 0;
    settle();
    assert_true(ground.syncs == 1 && is_on_the_disk());

    /* The log goes when its pages are safe in the file, whatever was written last. */
    OK(columba_store_set_draft(store, "garden", ""));
    ground.syncs = 0;
    device_closes();
    assert_non_null(strstr(ground.synced, "LF"));
}

static void so_it_is_in_a_sealed_store(void **state)
{
    world.open.store_key = key_one;
    what_is_accepted_or_confirmed_is_on_the_disk(state);
}

static void a_file_that_takes_anothers_place_is_synced_and_then_its_folder(void **state)
{
    (void)state;
    struct replacement replacement;
    assert_true(replacement_init(&replacement, path) && replacement_commit(&replacement));
    assert_int_equal(fcntl(replacement.file, F_GETFD), FD_CLOEXEC);
    replacement_clear(&replacement);
    assert_string_equal(ground.synced, "FD");
}

static void the_newest_message_stays_however_old_it_is(void **state)
{
    (void)state;
    world.open.keep_days = 1;
    said_in("yard", text_by("alice", "older"));
    said_in("yard", text_by("bob", "old"));
    device_opens_unseen();
    device_closes();
    ground.now_ms += 2 * DAY;
    ground.is_offline = true;
    device_opens();
    assert_string_equal(shown(filed("yard")), "old< ");
}

static void where_the_file_is_too_large_the_oldest_conversation_gives_way(void **state)
{
    (void)state;
    static const char *const names[] = {"yard", "shed"};
    const struct id yard = conversation_named(names[0]), shed = conversation_named(names[1]);
    const unsigned older = id_compare(&yard, &shed) < 0; /* not the first by id */
    static char text[3900];
    struct stat about;
    memset(text, ' ', sizeof(text) - 1);
    for (unsigned i = 0; i < 20; i++) {
        said_in(names[i < 10 ? older : !older], text_by("bob", text));
    }
    device_opens_unseen();
    device_closes();
    assert_int_equal(stat(path, &about), 0);
    world.open.keep_bytes = (uint64_t)about.st_size - 4 * sizeof(text);
    ground.is_offline = true;
    device_opens();
    pass(SECOND);
    assert_int_equal(columba_list_count(filed(names[older])), 1);
    assert_int_equal(columba_list_count(filed(names[!older])), 10);
}

static int refuses_settings(void *user, int action, const char *a, const char *b, const char *c,
                            const char *d)
{
    (void)user, (void)a, (void)b, (void)c, (void)d;
    return action == SQLITE_PRAGMA ? SQLITE_DENY : SQLITE_OK;
}

static void a_message_waits_for_the_disk_also_after_one_that_could_not(void **state)
{
    (void)state;
    ground.is_offline = true;
    device_opens_unseen();
    sqlite3_set_authorizer(store->database.handle, refuses_settings, NULL);
    assert_int_equal(queue("refused", NULL), COLUMBA_ERROR_IO);
    sqlite3_set_authorizer(store->database.handle, NULL, NULL);
    OK(queue("sure", NULL));
    assert_true(is_on_the_disk());
}

static int refuses_reading(void *user, int action, const char *a, const char *b, const char *c,
                           const char *d)
{
    (void)user, (void)a, (void)b, (void)c, (void)d;
    return action == SQLITE_SELECT ? SQLITE_DENY : SQLITE_OK;
}

static void a_message_does_not_wait_for_a_sender_that_could_not_read_the_file(void **state)
{
    (void)state;
    const struct id conversation = conversation_named("garden");
    device_opens_unseen();
    OK(queue("first", NULL));
    settle();
    assert_int_equal(asked(MESSAGE_SEND), 1);
    sqlite3_set_authorizer(store->database.handle, refuses_reading, NULL);
    senders_wake(store, &conversation);
    sqlite3_set_authorizer(store->database.handle, NULL, NULL);
    OK(queue("second", NULL));
    run_dry();
    assert_int_equal(asked(MESSAGE_SEND), 1);
}

int test_store_timed_disk(void)
{
    const struct CMUnitTest tests[] = {
        TIMED_TEST(what_is_accepted_or_confirmed_is_on_the_disk),
        TIMED_TEST(so_it_is_in_a_sealed_store),
        TIMED_TEST(a_file_that_takes_anothers_place_is_synced_and_then_its_folder),
        TIMED_TEST(the_newest_message_stays_however_old_it_is),
        TIMED_TEST(where_the_file_is_too_large_the_oldest_conversation_gives_way),
        TIMED_TEST(a_message_waits_for_the_disk_also_after_one_that_could_not),
        TIMED_TEST(a_message_does_not_wait_for_a_sender_that_could_not_read_the_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
