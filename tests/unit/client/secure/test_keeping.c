/*
 * What a device has opened stays until its sender or its user says otherwise, and what is kept from
 * it is noticed.
 */
#include "tests/unit/client/support/secrecy_world.h"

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

/* ---- lifetimes ---- */

/* Of the node's conversations. */
#define RETENTION_S 86400

static void row_lives_a_second(struct message_history_row *row)
{
    row->lifetime_s = 1;
}

static bool alice_finds_after(time_t seconds, const char *word)
{
    person_close(&alice);
    seconds_ahead = seconds;
    alice = person_of("alice");
    store_open(&alice);
    for (unsigned turn = 0; turn < 5; turn++) {
        columba_dispatch(alice.client, 10); /* what is over goes at once */
    }
    struct columba_list *found = columba_store_search(alice.store, word, NULL, 0);
    columba_list_update(found, NULL);
    const bool is_found = columba_list_count(found) > 0;
    columba_list_destroy(found);
    seconds_ahead = 0;
    return is_found;
}

static void the_nodes_shorten_the_life_of_no_text(void **state)
{
    (void)state;
    const struct columba_id before = bob_says("heron");
    alice_sees("heron|");
    row_lie = row_lives_a_second;
    node->script = rows_lie;
    bob_reacts(&before);
    bob_says("stork");
    alice_says("crane");
    alice_has_sent();
    bob_says("end");
    alice_comes_to_see("end|");
    assert_true(alice_finds_after(5, "heron"));
    assert_true(alice_finds_after(5, "stork"));
    assert_true(alice_finds_after(5, "crane"));
    const struct columba_message *heard = &bobs_next_event()->message;
    assert_int_equal(heard->expires_at_ms, heard->created_at_ms + RETENTION_S * 1000);
}

static void row_lives_an_hour(struct message_history_row *row)
{
    row->lifetime_s = 3600;
}

/* A sender could otherwise put a text beyond the moderators' reach. */
static void with_moderation_no_text_outlives_the_nodes_copy(void **state)
{
    (void)state;
    person_close(&alice);
    allows_moderation = true;
    alice = person_of("alice");
    allows_moderation = false;
    store_open(&alice);
    row_lie = row_lives_an_hour;
    node->script = rows_lie;
    bob_says("stork");
    alice_comes_to_see("stork|");
    assert_false(alice_finds_after(3601, "stork"));
}

static bool syncs_are_refused(struct fake_node *whose, const struct message *request,
                              struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_NOT_ALLOWED}};
    return request->type == MESSAGE_SYNC || group_answer(whose, request, answer);
}

/* The node puts none on its rows; and of her own message alice has only the acknowledgement. */
static void texts_go_by_the_retention_that_their_senders_knew(void **state)
{
    (void)state;
    bob_says("heron");
    alice_sees("heron|");
    node->script = syncs_are_refused;
    alice_says("crane");
    alice_has_sent();
    assert_true(alice_finds_after(RETENTION_S - 300, "crane"));
    assert_false(alice_finds_after(RETENTION_S + 1, "heron"));
    assert_false(alice_finds_after(RETENTION_S + 1, "crane"));
}

/* ---- deletions ---- */

static void a_deletion_that_nobody_has_signed_keeps_no_text_out(void **state)
{
    (void)state;
    const struct columba_id message = bob_says("pay ann");
    node_says_deleted(&message, "bob");
    pthread_mutex_lock(&node->lock);
    group_events[0].kind = HAPPENED_DELETION;
    pthread_mutex_unlock(&node->lock);
    alice_sees("(gone)|");
    node_says_deleted(&message, "");
    const struct id id = id_of(&message);
    pthread_mutex_lock(&node->lock);
    group_tell(HAPPENED_MESSAGE, &group_events[0].conversation, &id, &id);
    pthread_mutex_unlock(&node->lock);
    assert_string_equal(first_message_shown()->body, "pay ann");
}

static void a_device_without_a_group_heeds_a_deletion(void **state)
{
    (void)state;
    char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
    const struct columba_message_delete deletion = {.conversation = "garden",
                                                    .message = bob_says("pay ann")};
    alice_sees("pay ann|");
    ENDS(columba_archive_create(alice.store, NULL), OK);
    ENDS(columba_archive_sync(alice.store, NULL), OK);
    assert_int_equal(columba_archive_key(alice.store, key), COLUMBA_ERROR_OK);
    person_close(&alice);
    node_catches_up();
    pthread_mutex_lock(&node->lock);
    group_event_count = 0;
    memset(group_devices, 0, sizeof(group_devices));
    pthread_mutex_unlock(&node->lock);
    alice = device_of("alice", "laptop");
    store_open(&alice);
    ENDS(columba_archive_join(alice.store, key, NULL), OK);
    alice_sees("pay ann|");
    ENDS(columba_secure_delete(bob.secure, &deletion, NULL), OK);
    alice_sees("(gone)|");
}

static struct bytes beside_deletion;

static void deletion_has_a_text(struct message_history_row *row)
{
    if (row->is_deleted) {
        row->content = slice_of(beside_deletion.data, beside_deletion.size);
    }
}

static void who_deletes_is_not_accused_of_a_second_text(void **state)
{
    (void)state;
    const struct columba_message_delete deletion = {.conversation = "garden",
                                                    .message = bob_says("pay ann")};
    alice_sees("pay ann|");
    beside_deletion = forged(CONTENT_TYPE_TEXT, "pay eve");
    row_lie = deletion_has_a_text;
    node->script = rows_lie;
    ENDS(columba_secure_delete(bob.secure, &deletion, NULL), OK);
    alice_sees("(gone)|");
    pthread_mutex_lock(&node->lock);
    node->script = group_answer;
    free(beside_deletion.data);
    pthread_mutex_unlock(&node->lock);
    assert_null(columba_secure_next_notice(alice.secure));
}

static void a_true_reaction_has_nobody_accused(void **state)
{
    (void)state;
    const struct columba_id message = bob_says("pay ann");
    const struct content content = {
        .type = COLUMBA_TYPE_SECURE, .sender = slice_of_text("carl"), .body = slice_of_text("?")};
    const struct bytes carls = {malloc(content_size(&content)), content_size(&content)};
    content_encode(&content, carls.data);
    alice_sees("pay ann|");
    bob_reacts(&message);
    free(node_swaps(&message, carls).data);
    assert_string_equal(first_message_shown()->from, "bob");
    assert_null(columba_secure_next_notice(alice.secure));
}

/* An id has 32 bits of its sender, and this one is both bob's and his namesake's. */
#define NAMESAKE "eve924"
#define NAMESAKE_MS UINT64_C(1700004530333)

static bool conversations_keep_all(struct fake_node *whose, const struct message *request,
                                   struct message *answer)
{
    *answer =
        (struct message){.type = MESSAGE_CONVERSATION,
                         .conversation = {.conversation = request->conversation_get.conversation,
                                          .name = slice_of_text("garden"),
                                          .kind = 2,
                                          .membership_version = 9}};
    return request->type == MESSAGE_CONVERSATION_GET || group_answer(whose, request, answer);
}

static void nobody_deletes_a_text_whose_id_fits_them_too(void **state)
{
    (void)state;
    const struct columba_id id = columba_message_id_make(NAMESAKE_MS, 0, "bob");
    const struct columba_id twin = columba_message_id_make(NAMESAKE_MS, 0, NAMESAKE);
    const struct columba_message_send send = {
        .to = "garden", .body = "pay ann", .body_bytes = 7, .message = &id};
    const struct columba_message_delete deletion = {.conversation = "garden", .message = id};
    assert_memory_equal(&id, &twin, sizeof(id));
    node->script = conversations_keep_all;
    ENDS(columba_secure_send(bob.secure, &send, NULL), OK);
    alice_sees("pay ann|");
    laptop = person_of(NAMESAKE);
    node_says_deleted(&id, NAMESAKE);
    ENDS(columba_secure_delete(laptop.secure, &deletion, NULL), OK);
    pthread_mutex_lock(&node->lock);
    group_tell(HAPPENED_DELETION, &group_events[0].conversation, &group_events[0].message,
               &group_events[0].message);
    pthread_mutex_unlock(&node->lock);
    assert_string_equal(first_message_shown()->body, "pay ann");
    assert_int_equal(forgeries_of(&alice), 1);
}

/* ---- pages that fail ---- */

static bool rows_are_refused(struct fake_node *whose, const struct message *request,
                             struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_NOT_ALLOWED}};
    return request->type == MESSAGE_WIDE_READ || group_answer(whose, request, answer);
}

static void alice_tells_bob(const char *text)
{
    alice_says(text);
    alice_has_sent();
}

/* Bob opens her message in a page that fails behind it, and the node tells of it no more. */
static struct group_event page_fails_behind(const char *text)
{
    alice_tells_bob("one");
    assert_string_equal(bob_hears(), "message one");
    alice_tells_bob(text);
    pthread_mutex_lock(&node->lock);
    const struct group_event told = group_events[group_event_count - 1];
    group_tell(HAPPENED_HIDING, &told.conversation, &told.message, &told.message);
    pthread_mutex_unlock(&node->lock);
    node->script = rows_are_refused;
    ENDS(columba_session_next(bob.session, NULL), NOT_ALLOWED);
    pthread_mutex_lock(&node->lock);
    group_event_count -= 2;
    node->script = group_answer;
    pthread_mutex_unlock(&node->lock);
    return told;
}

static void bob_hears_nothing(void)
{
    struct columba_future *nothing = columba_session_next(bob.session, NULL);
    assert_int_equal(columba_future_wait(nothing), COLUMBA_ERROR_OK);
    columba_future_destroy(nothing);
}

static uint64_t bob_misses(void)
{
    struct columba_secure_refusals refused;
    seconds_ahead = 301;
    bob_hears_nothing();
    seconds_ahead = 0;
    assert_int_equal(columba_secure_refused(bob.secure, &refused), COLUMBA_ERROR_OK);
    return refused.withheld;
}

static void a_text_of_a_page_that_failed_comes_with_a_later_one(void **state)
{
    (void)state;
    const struct group_event late = page_fails_behind("two");
    alice_tells_bob("three");
    assert_string_equal(bob_hears(), "message three");
    pthread_mutex_lock(&node->lock);
    group_events[group_event_count++] = late;
    pthread_mutex_unlock(&node->lock);
    assert_string_equal(bob_hears(), "message two");
    assert_int_equal(bob_misses(), 0);
}

static void a_text_that_was_opened_and_never_given_is_missed(void **state)
{
    (void)state;
    page_fails_behind("two");
    alice_tells_bob("three");
    assert_string_equal(bob_hears(), "message three");
    assert_int_equal(bob_misses(), 1);
}

static void a_text_with_rubbish_in_its_place_is_missed(void **state)
{
    (void)state;
    const struct content rubbish = {
        .type = COLUMBA_TYPE_SECURE,
        .is_encrypted = true,
        .sender = slice_of_text("alice"),
        .body = slice_of_text("it only says of itself that it is encrypted")};
    alice_tells_bob("one");
    alice_tells_bob("two");
    alice_tells_bob("three");
    fake_alter(node, 1, &rubbish);
    assert_string_equal(bob_hears(), "message one");
    assert_int_equal(bob_gets(COLUMBA_SESSION_MESSAGE)->message.problem, COLUMBA_ERROR_WRONG_KEY);
    assert_string_equal(bob_hears(), "message three");
    assert_int_equal(bob_misses(), 1);
}

/* ---- what a sender takes for sent ---- */

static bool sends_are_taken_and_denied(struct fake_node *whose, const struct message *request,
                                       struct message *answer)
{
    const bool is_answered = group_answer(whose, request, answer);
    if (request->type == MESSAGE_SEND) {
        answer->status.error = ERR_NOT_ALLOWED;
    }
    return is_answered;
}

static void a_message_that_comes_back_to_its_sender_is_named(void **state)
{
    (void)state;
    alice_tells_bob("one");
    assert_string_equal(bob_hears(), "message one");
    node->script = sends_are_taken_and_denied;
    alice_says("two");
    alice_sees("one|two|");
    for (unsigned turn = 0; columba_list_message(alice.garden, 0)->state != COLUMBA_MESSAGE_STORED;
         turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
        columba_list_update(alice.garden, NULL);
    }
    node->script = group_answer;
    alice_tells_bob("three");
    pthread_mutex_lock(&node->lock);
    group_events[1] = group_events[0];
    pthread_mutex_unlock(&node->lock);
    assert_string_equal(bob_hears(), "message three");
    assert_int_equal(bob_misses(), 1);
}

static bool sends_come_back_as_noise(struct fake_node *whose, const struct message *request,
                                     struct message *answer)
{
    if (request->type != MESSAGE_SEND) {
        return group_answer(whose, request, answer);
    }
    struct message noise = *request;
    noise.send.content = slice_of("?", 1);
    return sends_are_taken_and_denied(whose, &noise, answer);
}

static void noise_under_its_id_makes_no_message_a_sent_one(void **state)
{
    (void)state;
    node->script = sends_come_back_as_noise;
    alice_says("one");
    alice_still_sees("one|");
    for (unsigned turn = 0;
         columba_list_message(alice.garden, 0)->state == COLUMBA_MESSAGE_QUEUED ||
         columba_list_message(alice.garden, 0)->state == COLUMBA_MESSAGE_SENDING;
         turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
        columba_list_update(alice.garden, NULL);
    }
    node->script = group_answer;
    bob_says("end");
    alice_sees("one|end|");
    assert_int_equal(columba_list_message(alice.garden, 1)->state, COLUMBA_MESSAGE_FAILED);
}

/* ---- texts beside the keys ---- */

static bool only_news_are_told(struct fake_node *whose, const struct message *request,
                               struct message *answer)
{
    const bool is_answered = group_answer(whose, request, answer);
    if (request->type == MESSAGE_SYNC && !request->sync.is_last &&
        answer->sync_events.event_count == 0) {
        *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_NOT_ALLOWED}};
    }
    return is_answered;
}

/* As a thief of her keys would, with the nodes' help. */
static const char *text_from_the_keys(void)
{
    alice_loses_her_store();
    person_close(&alice);
    node_catches_up();
    pthread_mutex_lock(&node->lock);
    memset(group_devices, 0, sizeof(group_devices));
    node->script = group_answer;
    pthread_mutex_unlock(&node->lock);
    alice = person_of("alice");
    store_open(&alice);
    return first_message_shown()->body;
}

static void a_text_leaves_the_keys_when_it_is_in_the_store(void **state)
{
    (void)state;
    bob_says("heron");
    node->script = only_news_are_told;
    alice_sees("heron|");
    assert_string_equal(text_from_the_keys(), "");
}

static void a_text_leaves_the_keys_when_a_session_is_closed(void **state)
{
    (void)state;
    alice_loses_her_store();
    person_close(&alice);
    alice = person_of("alice");
    bob_says("heron");
    ENDS(columba_session_next(columba_secure_session(alice.secure), NULL), OK);
    ENDS(columba_session_close(columba_secure_session(alice.secure), NULL), OK);
    assert_string_equal(text_from_the_keys(), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_nodes_hide_no_encrypted_message),
        TEST(the_nodes_hide_nothing_in_the_archive),
        TEST(a_text_that_was_opened_stays_under_its_id),
        TEST(a_message_that_is_withheld_is_told_of),
        TEST(the_nodes_shorten_the_life_of_no_text),
        TEST(with_moderation_no_text_outlives_the_nodes_copy),
        TEST(texts_go_by_the_retention_that_their_senders_knew),
        TEST(a_deletion_that_nobody_has_signed_keeps_no_text_out),
        TEST(a_device_without_a_group_heeds_a_deletion),
        TEST(who_deletes_is_not_accused_of_a_second_text),
        TEST(a_true_reaction_has_nobody_accused),
        TEST(nobody_deletes_a_text_whose_id_fits_them_too),
        TEST(a_text_of_a_page_that_failed_comes_with_a_later_one),
        TEST(a_text_that_was_opened_and_never_given_is_missed),
        TEST(a_text_with_rubbish_in_its_place_is_missed),
        TEST(a_message_that_comes_back_to_its_sender_is_named),
        TEST(noise_under_its_id_makes_no_message_a_sent_one),
        TEST(a_text_leaves_the_keys_when_it_is_in_the_store),
        TEST(a_text_leaves_the_keys_when_a_session_is_closed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
