/* What the application asks of a store: what it is shown at once, what it is told, what leaves. */
#include "store_timed_world.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "client/store/internal.h"

#define REFUSED(call, code, part)                                                                  \
    do {                                                                                           \
        assert_int_equal(call, COLUMBA_ERROR_##code);                                              \
        assert_non_null(strstr(columba_store_error(store), part));                                 \
    } while (0)

static void goes_offline(void)
{
    ground.is_offline = true;
    settle();
}

static uint64_t sent(const struct columba_message_send *send)
{
    uint64_t number;
    OK(columba_store_send(store, send, &number));
    settle();
    return number;
}

static uint64_t alice_says(const char *text)
{
    return sent(
        &(struct columba_message_send){.to = "garden", .body = text, .body_bytes = strlen(text)});
}

/* ---- messages ---- */

static void what_waits_is_shown_with_the_time_at_which_it_was_accepted(void **state)
{
    (void)state;
    device_opens();
    goes_offline();
    pass(SECOND);
    const uint64_t number = alice_says("waits");
    assert_int_equal(message_at(0)->message.created_at_ms, ground.now_ms);
    assert_int_equal(garden()->active_ms, ground.now_ms);
    OK(columba_store_edit(store, number, "other", 5));
    settle();
    SHOWS("hello< otherq ");
    OK(columba_store_delete(store, number, false));
    settle();
    SHOWS("hello< ");
    assert_int_equal(status_now().queued, 0);
}

static void what_waits_has_all_its_lifetime_before_it(void **state)
{
    (void)state;
    const struct columba_envelope envelope = {.lifetime_s = 1};
    ground.is_offline = true;
    device_opens();
    sent(&(struct columba_message_send){
        .to = "garden", .body = "brief", .body_bytes = 5, .envelope = &envelope});
    pass(2 * SECOND);
    SHOWS("briefq ");
}

static void what_is_on_its_way_stays_beyond_its_lifetime(void **state)
{
    (void)state;
    const struct columba_envelope envelope = {.lifetime_s = 1};
    device_opens();
    world.refusals[MESSAGE_SEND] =
        (struct message_status){.error = ERR_TIMEOUT, .outcome_unknown = true};
    sent(&(struct columba_message_send){
        .to = "garden", .body = "brief", .body_bytes = 5, .envelope = &envelope});
    pass(2 * SECOND);
    says("bob", "anything");
    pass(SECOND);
    assert_int_equal(status_now().queued, 1);
}

static void what_is_being_hidden_stays_so_when_its_sender_is_unblocked(void **state)
{
    (void)state;
    device_opens();
    goes_offline();
    OK(columba_store_delete(store, message_at(0)->number, true));
    for (unsigned i = 0; i < 2; i++) {
        OK(columba_store_block(store, "bob", i == 0));
        settle();
        SHOWS("");
    }
}

static void only_what_was_accepted_or_leaves_waits_for_the_disk(void **state)
{
    (void)state;
    device_opens();
    goes_offline();
    for (unsigned i = 0; i < 2; i++) {
        ground.syncs = 0;
        OK(queue("sure", NULL));
        assert_int_equal(ground.syncs, 1);
        OK(columba_store_set_draft(store, "garden", i == 0 ? "a" : "ab"));
        assert_int_equal(ground.syncs, 1);
    }
}

static void what_may_have_arrived_is_repeated_under_its_id(void **state)
{
    (void)state;
    device_opens();
    world.is_mute = true;
    world.script = takes_it_and_times_out;
    const uint64_t number = alice_says("once");
    pass(SECOND);
    world.script = NULL;
    pass(2 * SECOND);
    assert_int_equal(node->row_count, 2);
    world.script = takes_it_and_times_out;
    OK(columba_store_react(store, number, "x"));
    pass(SECOND);
    assert_int_equal(message_at(0)->change, COLUMBA_MESSAGE_SENDING);
    assert_true(asked(MESSAGE_CHANGE) > 1);
    assert_int_equal(node->change_count, 1);
}

static void what_was_just_written_waits_for_no_other_conversation(void **state)
{
    (void)state;
    char name[16];
    device_opens_unseen();
    world.refusals[MESSAGE_SEND].error = ERR_UNAVAILABLE;
    for (unsigned i = 0; i < 2 * SENDERS_MAX; i++) {
        snprintf(name, sizeof(name), "stuck%u", i);
        OK(columba_store_send(
            store, &(struct columba_message_send){.to = name, .body = "x", .body_bytes = 1}, NULL));
    }
    pass(20);
    world.refusals[MESSAGE_SEND].error = COLUMBA_OK;
    world.held_type = MESSAGE_SEND;
    alice_says("now");
    assert_int_equal(node->row_count, 2);
    assert_memory_equal(&node->rows[1].conversation, &world.garden, ID_BYTES);
}

static void a_failed_message_that_was_sealed_leaves_with_its_new_text(void **state)
{
    (void)state;
    columba_client_destroy(client);
    client = hasty_client(key_one);
    device_opens();
    world.refusals[MESSAGE_SEND].error = ERR_NOT_A_MEMBER;
    const uint64_t number = alice_says("old");
    world.refusals[MESSAGE_SEND].error = COLUMBA_OK;
    goes_offline();
    OK(columba_store_edit(store, number, "new", 3));
    settle();
    assert_string_equal(message_at(0)->message.body, "new");
}

static void a_queued_message_that_is_damaged_is_said_to_be(void **state)
{
    (void)state;
    ground.is_offline = true;
    device_opens_unseen();
    const uint64_t number = alice_says("text");
    device_closes();
    file_do("UPDATE message SET row = x'ff'");
    ground.is_offline = false;
    device_opens_unseen();
    pass(2 * SECOND);
    assert_int_equal(status_now().error.code, COLUMBA_ERROR_CORRUPT);
    assert_int_equal(asked(MESSAGE_SEND), 0);
    REFUSED(columba_store_edit(store, number, "new", 3), CORRUPT, "does not parse");
}

static void a_message_that_is_sent_again_is_shown_on_its_way(void **state)
{
    (void)state;
    device_opens();
    world.refusals[MESSAGE_SEND].error = ERR_NOT_A_MEMBER;
    const uint64_t number = alice_says("again");
    goes_offline();
    OK(columba_store_retry(store, number));
    settle();
    ground.is_offline = false;
    world.held_type = MESSAGE_SEND;
    until_asked(MESSAGE_SEND);
    assert_int_equal(garden()->newest->state, COLUMBA_MESSAGE_SENDING);
}

/* ---- changes ---- */

static void a_change_is_shown_as_it_will_be(void **state)
{
    (void)state;
    const struct columba_envelope envelope = {.mentions_everybody = true, .lifetime_s = 1000};
    device_opens();
    const uint64_t number = sent(&(struct columba_message_send){.to = "garden",
                                                                .body = "old",
                                                                .body_bytes = 3,
                                                                .media_url = "https://a.example/",
                                                                .envelope = &envelope});
    OK(columba_store_edit(store, number, "newer", 5));
    settle();
    assert_int_equal(node->rows[1].edit_number, 1);
    goes_offline();
    pass(SECOND);
    OK(columba_store_edit(store, number, "the newest", 10));
    settle();
    const struct columba_message *message = &message_at(0)->message;
    assert_int_equal(message->body_bytes, 10);
    assert_int_equal(message->edit_number, 2);
    assert_int_equal(message->edited_at_ms, ground.now_ms);
    OK(columba_store_delete(store, number, false));
    OK(columba_store_delete(store, number, false));
    settle();
    message = &message_at(0)->message;
    assert_true(message->is_deleted);
    assert_string_equal(message->media_url, "");
    assert_false(message->envelope->mentions_everybody);
    assert_int_equal(message->edit_number, 0);
}

static void a_change_counts_once_whichever_way_it_comes_back(void **state)
{
    (void)state;
    device_opens();
    const uint64_t number = alice_says("old");
    world.held_type = MESSAGE_CHANGE; /* as news, before its answer */
    OK(columba_store_edit(store, number, "one", 3));
    settle();
    assert_int_equal(message_at(0)->message.edit_number, 1);
    arrive();
    world.is_mute = true; /* in a page of history */
    OK(columba_store_edit(store, number, "two", 3));
    settle();
    group_event_count--;
    world.is_mute = false;
    happens(HAPPENED_CHANNEL, "bob", NULL);
    settle();
    assert_int_equal(message_at(0)->message.edit_number, 2);
    world.refusals[MESSAGE_CHANGE] =
        (struct message_status){.error = ERR_NOT_ALLOWED, .text = slice_of_text("too late")};
    OK(columba_store_edit(store, number, "three", 5));
    settle();
    assert_non_null(strstr(message_at(0)->failure_text, "too late"));
}

static void the_users_reaction_stands_among_the_others_by_id(void **state)
{
    (void)state;
    const char *names[] = {"alice", "bob", "carol", "dan", "eve", "fay", "gus", "hal"};
    qsort(names, COUNT(names), sizeof(names[0]), by_user_id);
    for (size_t i = 0; i < COUNT(names); i++) {
        fake_mark(&node->rows[0], &(struct message_change){.kind = CHANGE_REACTION,
                                                           .actor = slice_of_text(names[i]),
                                                           .content = slice_of("\0x", 2)});
    }
    device_opens();
    goes_offline();
    for (size_t has_own = 2; has_own-- > 0;) {
        OK(columba_store_react(store, message_at(0)->number, has_own ? "mine" : NULL));
        settle();
        const struct columba_message *message = &message_at(0)->message;
        size_t own = 0;
        assert_int_equal(message->reaction_count, COUNT(names) - 1 + has_own);
        for (size_t i = 0; i < message->reaction_count; i++) {
            own += strcmp(message->reactions[i].text, "x") != 0;
            assert_true(i == 0 || memcmp(&message->reactions[i - 1].user,
                                         &message->reactions[i].user, ID_BYTES) < 0);
        }
        assert_int_equal(own, has_own);
    }
}

static void markers_of_several_conversations_leave_one_after_the_other(void **state)
{
    (void)state;
    device_opens();
    const struct id weeds = written("yard", text_by("bob", "weeds"));
    const struct columba_id up_to = id_out(&weeds);
    OK(columba_store_mark_read(store, "garden", NULL));
    OK(columba_store_mark_read(store, "yard", &up_to));
    settle();
    assert_int_equal(asked(MESSAGE_MARK_READ), 2);
}

static void a_long_message_is_read_as_often_as_it_is_shown(void **state)
{
    (void)state;
    static char text[60000];
    memset(text, ' ', sizeof(text) - 1);
    ground.is_offline = true;
    device_opens();
    alice_says(text);
    for (size_t read = 0; read < STORE_ARENA_MAX_BYTES; read += sizeof(text)) {
        settle();
    }
}

/* ---- refusals ---- */

static void a_call_that_is_refused_says_why(void **state)
{
    (void)state;
    char name[COLUMBA_NAME_MAX_BYTES + 2] = "";
    device_opens();
    const uint64_t his = message_at(0)->number, own = alice_says("mine");
    const unsigned commits = ground.commits;
    REFUSED(columba_store_cancel(store, own), NOT_QUEUED, "");
    assert_int_equal(ground.commits, commits);
    REFUSED(columba_store_edit(store, his, "x", 1), NOT_THE_SENDER, path);
    REFUSED(columba_store_delete(store, his, false), NOT_THE_SENDER, path);
    REFUSED(columba_store_edit(store, own, NULL, 1), TOO_LARGE, "there is none");
    memset(name, 'a', COLUMBA_NAME_MAX_BYTES + 1);
    REFUSED(columba_store_react(store, own, name), TOO_LARGE, "too long");
    REFUSED(columba_store_block(store, name, true), INVALID, "no other user's name");
    REFUSED(columba_store_block(store, "", true), INVALID, "no other user's name");
    OK(columba_store_block(store, name + 1, true));
    struct columba_inbox_choice all = {.conversation = "garden",
                                       .set = 2 * COLUMBA_INBOX_SET_ACCEPTED};
    REFUSED(columba_store_choose(store, &all), INVALID, "something that is known");
    all.set--;
    OK(columba_store_choose(store, &all));
    assert_null(columba_store_search(store, " \t\r", NULL, 0));
    assert_string_equal(columba_store_error(store), "there is no word to search for");
    assert_int_equal(columba_store_block(world.reader, "eve", true), COLUMBA_ERROR_INVALID);
    assert_string_equal(columba_store_error(world.reader), "the store was opened to read only");
    assert_false(columba_list_conversation(world.messages.in_file, 0)->is_encrypted);
}

static void open_fails(struct columba_store_new open, enum columba_error_code code,
                       const char *part)
{
    struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
    assert_null(columba_store_open(client, &open, &error));
    assert_int_equal(error.code, code);
    assert_non_null(strstr(error.text, part));
}

static void a_store_that_does_not_open_says_why(void **state)
{
    (void)state;
    char name[COLUMBA_NAME_MAX_BYTES + 2] = "", lock[128];
    const struct columba_store_new along = {.path = path, .user = "alice", .is_read_only = true};
    open_fails((struct columba_store_new){.user = "alice", .device = "phone"},
               COLUMBA_ERROR_INVALID, "needs a path");
    world.open.device = memset(name, 'a', COLUMBA_NAME_MAX_BYTES + 1);
    open_fails(world.open, COLUMBA_ERROR_INVALID, "the name of the device is too long");
    world.open.device++;
    snprintf(lock, sizeof(lock), "%s-lock", path);
    assert_int_equal(mkdir(lock, 0700), 0);
    open_fails(world.open, COLUMBA_ERROR_IO, lock);
    assert_int_equal(rmdir(lock), 0);
    struct columba_store_new with_key = along;
    with_key.store_key = key_one;
    open_fails(with_key, COLUMBA_ERROR_NOT_FOUND, "nothing in it");
    file_do("PRAGMA journal_mode = WAL");
    open_fails(along, COLUMBA_ERROR_NOT_FOUND, "nothing in it");
    device_opens_unseen();
    device_closes();
    file_do("DELETE FROM owner");
    open_fails(world.open, COLUMBA_ERROR_CORRUPT, "whose store it is");
}

/* A daemon has closed its input, and the next file that is opened gets that number. */
static void descriptor_0_is_one_like_any_other(void **state)
{
    (void)state;
    struct stat zero;
    const struct columba_store_new along = {.path = path, .user = "alice", .is_read_only = true};
    const int input = dup(0), nothing = open("/dev/null", O_RDONLY);
    close(0);
    device_opens_unseen();
    device_closes();
    assert_int_equal(fstat(0, &zero), -1);
    dup2(nothing, 0);
    device_opens_unseen();
    close(0);
    open_fails(world.open, COLUMBA_ERROR_IN_USE, "another process");
    struct columba_store *reader = columba_store_open(client, &along, NULL);
    assert_non_null(reader);
    assert_false(fstat(0, &zero) == 0 && S_ISREG(zero.st_mode));
    dup2(nothing, 0);
    columba_store_close(reader);
    assert_int_equal(fstat(0, &zero), 0);
    dup2(input, 0);
    close(input);
    close(nothing);
}

/* ---- without memory ---- */

/* Runs the block with its first allocation failing, then with the second, … until none does. */
#define WITH_EACH_ALLOCATION_FAILING                                                               \
    for (unsigned nth = 1; ground.allocations_left == 0 ? (ground.allocations_left = nth++)        \
                                                        : (ground.allocations_left = 0);)

static void a_store_opens_or_says_that_there_is_no_memory(void **state)
{
    (void)state;
    world.open.store_key = key_one;
    device_opens_unseen();
    device_closes();
    WITH_EACH_ALLOCATION_FAILING
    {
        struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
        store = columba_store_open(client, &world.open, &error);
        assert_int_equal(error.code, store != NULL ? COLUMBA_ERROR_OK : COLUMBA_ERROR_NO_MEMORY);
        if (store != NULL && ground.allocations_left == 0) {
            pass(SECOND);
            assert_int_equal(status_now().state, COLUMBA_STORE_LIVE);
        }
        device_closes();
    }
}

static void a_list_is_whole_or_as_it_was(void **state)
{
    (void)state;
    device_opens();
    goes_offline();
    OK(columba_store_react(store, message_at(0)->number, "x"));
    alice_says("hello again");
    for (unsigned kind = 0; kind < 3; kind++) {
        WITH_EACH_ALLOCATION_FAILING
        {
            store->error[0] = '\0';
            struct columba_list *list = kind == 0   ? columba_store_conversations(store, 0)
                                        : kind == 1 ? columba_store_messages(store, "garden", 0)
                                                    : columba_store_search(store, "hello", NULL, 0);
            const bool has_failed = list == NULL || columba_list_update(list, NULL) == 0;
            assert_true(list != NULL || store->error[0] != '\0');
            assert_true(!has_failed || ground.allocations_left == 0);
            if (has_failed && list != NULL) {
                columba_list_update(list, NULL);
            }
            assert_int_equal(columba_list_count(list), list == NULL ? 0 : kind == 0 ? 1 : 2);
            if (list != NULL && kind > 0) {
                assert_string_equal(columba_list_message(list, 1)->message.reactions[0].text, "x");
            }
            columba_list_destroy(list);
        }
    }
}

int test_store_timed_calls(void)
{
    const struct CMUnitTest tests[] = {
        TIMED_TEST(what_waits_is_shown_with_the_time_at_which_it_was_accepted),
        TIMED_TEST(what_waits_has_all_its_lifetime_before_it),
        TIMED_TEST(what_is_on_its_way_stays_beyond_its_lifetime),
        TIMED_TEST(what_is_being_hidden_stays_so_when_its_sender_is_unblocked),
        TIMED_TEST(only_what_was_accepted_or_leaves_waits_for_the_disk),
        TIMED_TEST(what_may_have_arrived_is_repeated_under_its_id),
        TIMED_TEST(what_was_just_written_waits_for_no_other_conversation),
        TIMED_TEST(a_failed_message_that_was_sealed_leaves_with_its_new_text),
        TIMED_TEST(a_queued_message_that_is_damaged_is_said_to_be),
        TIMED_TEST(a_message_that_is_sent_again_is_shown_on_its_way),
        TIMED_TEST(a_change_is_shown_as_it_will_be),
        TIMED_TEST(a_change_counts_once_whichever_way_it_comes_back),
        TIMED_TEST(the_users_reaction_stands_among_the_others_by_id),
        TIMED_TEST(markers_of_several_conversations_leave_one_after_the_other),
        TIMED_TEST(a_long_message_is_read_as_often_as_it_is_shown),
        TIMED_TEST(a_call_that_is_refused_says_why),
        TIMED_TEST(a_store_that_does_not_open_says_why),
        TIMED_TEST(descriptor_0_is_one_like_any_other),
        TIMED_TEST(a_store_opens_or_says_that_there_is_no_memory),
        TIMED_TEST(a_list_is_whole_or_as_it_was),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
