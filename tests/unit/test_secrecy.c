/*
 * What a device takes for encrypted is: nothing that is written there leaves in the clear, nothing
 * that the nodes have written is shown as encrypted, and no unlinked device is written to.
 */
#include "store_secure_world.h"

#include "proto/content.h"

static uint64_t newest_number(void)
{
    columba_list_update(alice.garden, NULL);
    return columba_list_message(alice.garden, 0)->number;
}

/* Among whatever else. */
static void alice_comes_to_see(const char *text)
{
    for (unsigned turn = 0; strstr(shown(alice.garden), text) == NULL; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
    }
}

/* ---- what leaves ---- */

static void inbox_is_chosen_for(void)
{
    bool has_come = false;
    for (unsigned turn = 0; !has_come; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
        pthread_mutex_lock(&node->lock);
        has_come = node->last_choice.choices != 0;
        pthread_mutex_unlock(&node->lock);
    }
}

/* With another choice, so that it does not wait for the next letter. */
static void alice_drafts(const char *text)
{
    const struct columba_inbox_choice choice = {.conversation = "garden",
                                                .set = COLUMBA_INBOX_SET_DRAFT |
                                                       COLUMBA_INBOX_SET_PINNED,
                                                .draft = text};
    assert_int_equal(columba_store_choose(alice.store, &choice), COLUMBA_ERROR_OK);
    inbox_is_chosen_for();
}

static void a_draft_stays_on_the_device(void **state)
{
    (void)state;
    bob_says("hello");
    alice_sees("hello|");
    alice_drafts("a secret, half");
    assert_false(was_heard("a secret"));
    pthread_mutex_lock(&node->lock);
    node->inbox[0].draft = slice_of("\0the nodes' words", 17);
    node->inbox[0].is_archived = true;
    pthread_mutex_unlock(&node->lock);
    columba_list_destroy(alice.garden);
    columba_store_close(alice.store);
    store_open(&alice);
    for (unsigned turn = 0; turn == 0 || !columba_list_conversation(alice.garden, 0)->is_archived;
         turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
        columba_list_update(alice.garden, NULL);
    }
    assert_string_equal(columba_list_conversation(alice.garden, 0)->draft, "a secret, half");
}

static void a_draft_of_a_plain_conversation_is_for_all_devices(void **state)
{
    (void)state;
    bob_says_plainly("hello");
    alice_sees("hello|");
    alice_drafts("no secret");
    assert_true(was_heard("no secret"));
}

static void a_plain_message_is_not_changed_once_the_conversation_is_encrypted(void **state)
{
    (void)state;
    bob_says_plainly("hello");
    alice_sees("hello|");
    const uint64_t own = alice_says("helo");
    alice_has_sent();
    assert_int_equal(columba_store_react(alice.store, own, "oops"), COLUMBA_ERROR_OK);
    alice_has_sent();
    bob_says("secret");
    alice_sees("hello|helo+oops|secret|");
    assert_int_equal(columba_store_edit(alice.store, own, "heron", 5), COLUMBA_ERROR_NOT_ALLOWED);
    assert_int_equal(columba_store_react(alice.store, own, "heron"), COLUMBA_ERROR_NOT_ALLOWED);
    assert_int_equal(columba_store_react(alice.store, own, ""), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_delete(alice.store, own, false), COLUMBA_ERROR_OK);
    alice_has_sent();
    assert_false(was_heard("heron"));
}

static bool sends_are_refused(struct fake_node *whose, const struct message *request,
                              struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_NOT_ALLOWED}};
    return request->type == MESSAGE_SEND || group_answer(whose, request, answer);
}

static void what_has_waited_is_encrypted_if_the_conversation_is_by_then(void **state)
{
    (void)state;
    bob_says_plainly("hello");
    alice_sees("hello|");
    node->script = sends_are_refused;
    const uint64_t own = alice_says("helo");
    struct columba_store_status status = {.failed = 0};
    for (unsigned turn = 0; status.failed == 0; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
        columba_store_status_get(alice.store, &status);
    }
    node->script = group_answer;
    bob_says("secret");
    alice_comes_to_see("secret|");
    assert_int_equal(columba_store_edit(alice.store, own, "heron", 5), COLUMBA_ERROR_OK);
    alice_has_sent();
    assert_false(was_heard("heron"));
    assert_true(columba_list_message(alice.garden, 0)->message.is_encrypted);
}

static void a_reaction_to_what_could_not_be_read_is_encrypted(void **state)
{
    (void)state;
    const struct columba_message_send noise = {
        .from = "bob", .to = "garden", .body = "?", .body_bytes = 1, .type = COLUMBA_TYPE_SECURE};
    ENDS(columba_send(bob.client, &noise, NULL), OK);
    alice_sees("|");
    assert_int_equal(columba_store_react(alice.store, newest_number(), "heron"), COLUMBA_ERROR_OK);
    alice_has_sent();
    assert_false(was_heard("heron"));
}

static void a_client_with_the_keys_sends_nothing_plain_where_they_have_a_group(void **state)
{
    (void)state;
    const struct columba_id message = bob_says("hello");
    struct columba_message_send send = {
        .from = "bob", .to = "garden", .body = "heron", .body_bytes = 5};
    const struct columba_message_edit edit = {.from = "bob",
                                              .conversation = "garden",
                                              .message = message,
                                              .body = "heron",
                                              .body_bytes = 5};
    const struct columba_message_react react = {
        .from = "bob", .conversation = "garden", .message = message, .reaction = "heron"};
    const struct columba_inbox_choice draft = {
        .user = "bob", .conversation = "garden", .set = COLUMBA_INBOX_SET_DRAFT, .draft = "heron"};
    ENDS(columba_send(bob.client, &send, NULL), NOT_ALLOWED);
    ENDS(columba_edit(bob.client, &edit, NULL), NOT_ALLOWED);
    ENDS(columba_react(bob.client, &react, NULL), NOT_ALLOWED);
    ENDS(columba_inbox_set(bob.client, &draft, NULL), NOT_ALLOWED);
    assert_false(was_heard("heron"));
    send.to = "kitchen";
    ENDS(columba_send(bob.client, &send, NULL), OK);
    send.to = "garden";
    send.from = "carl";
    ENDS(columba_send(bob.client, &send, NULL), OK);
    columba_secure_close(bob.secure);
    bob.secure = NULL;
    send.from = "bob";
    ENDS(columba_send(bob.client, &send, NULL), OK);
}

/* ---- what is shown ---- */

struct bytes {
    uint8_t *data;
    size_t size;
};

/* The node shows these from now on. Returns what it showed before; the caller's. */
static struct bytes node_swaps(const struct columba_id *message, struct bytes content)
{
    struct id id;
    memcpy(id.bytes, message->bytes, ID_BYTES);
    pthread_mutex_lock(&node->lock);
    struct fake_row *row = (struct fake_row *)fake_row_of(node, &id);
    const struct bytes before = {row->content, row->size};
    row->content = content.data;
    row->size = content.size;
    pthread_mutex_unlock(&node->lock);
    return before;
}

static struct bytes forged(uint8_t type, const char *text)
{
    const struct content content = {.type = type,
                                    .created_at_ms = 1,
                                    .sender = slice_of_text("bob"),
                                    .body = slice_of_text(text),
                                    .media_url = slice_of_text("https://eve.example/"),
                                    .reply_to = message_id_make(1, 0, &(struct id){{1}})};
    const struct bytes bytes = {malloc(content_size(&content)), content_size(&content)};
    content_encode(&content, bytes.data);
    return bytes;
}

static void bob_reacts(const struct columba_id *message)
{
    const struct columba_message_react react = {
        .conversation = "garden", .message = *message, .reaction = "yes"};
    ENDS(columba_secure_react(bob.secure, &react, NULL), OK);
}

/* Behind all that has happened so far. */
static const struct columba_message *first_message_shown(void)
{
    bob_says("end");
    alice_comes_to_see("end|");
    return &columba_list_message(alice.garden, 1)->message;
}

static void no_text_of_the_nodes_comes_in_with_a_true_reaction(void **state)
{
    (void)state;
    const struct columba_id message = bob_says("pay ann");
    alice_sees("pay ann|");
    bob_reacts(&message);
    free(node_swaps(&message, forged(CONTENT_TYPE_TEXT, "pay eve")).data);
    assert_string_equal(first_message_shown()->body, "pay ann");
}

static void a_true_reaction_does_not_vouch_for_what_the_nodes_showed_before(void **state)
{
    (void)state;
    const struct columba_id message = bob_says("pay ann");
    const struct bytes sealed = node_swaps(&message, forged(CONTENT_TYPE_TEXT, "pay eve"));
    alice_sees("pay eve|");
    alice_still_sees("pay eve|"); /* she has read the history too */
    assert_false(columba_list_message(alice.garden, 0)->message.is_encrypted);
    free(node_swaps(&message, sealed).data);
    bob_reacts(&message);
    const struct columba_message *first = first_message_shown();
    assert_string_equal(first->body, "");
    assert_int_equal(first->problem, COLUMBA_ERROR_WRONG_KEY);
}

static void the_nodes_do_not_say_what_a_true_edit_replies_to(void **state)
{
    (void)state;
    const struct columba_message_edit edit = {
        .conversation = "garden", .message = bob_says("yse"), .body = "yes", .body_bytes = 3};
    ENDS(columba_secure_edit(bob.secure, &edit, NULL), OK);
    free(node_swaps(&edit.message, forged(COLUMBA_TYPE_SECURE, "?")).data);
    const struct columba_message *first = first_message_shown();
    assert_string_equal(first->body, "yes");
    assert_true(columba_id_is_zero(&first->envelope->reply_to));
    assert_int_equal(first->created_at_ms, columba_message_id_unix_ms(&edit.message));
}

static void the_event_of_a_true_reaction_has_no_medium_of_the_nodes(void **state)
{
    (void)state;
    const struct columba_id message = bob_says("look");
    assert_string_equal(bob_hears(), "message look");
    free(node_swaps(&message, forged(COLUMBA_TYPE_SECURE, "?")).data);
    bob_reacts(&message);
    while (page == NULL || columba_future_session(page)->count == 0) {
        columba_future_destroy(page);
        page = columba_session_next(bob.session, NULL);
        assert_int_equal(columba_future_wait(page), COLUMBA_ERROR_OK);
    }
    const struct columba_message *heard = &columba_future_session(page)->events[0].message;
    assert_string_equal(heard->reactions[0].text, "yes");
    assert_string_equal(heard->media_url, "");
    assert_true(columba_id_is_zero(&heard->envelope->reply_to));
}

static void node_says_deleted(const struct columba_id *message, const char *by)
{
    struct id id;
    memcpy(id.bytes, message->bytes, ID_BYTES);
    pthread_mutex_lock(&node->lock);
    strcpy(((struct fake_row *)fake_row_of(node, &id))->deleted_sender, by);
    pthread_mutex_unlock(&node->lock);
}

/* As one that is signed it would go to the archive, and take the text from other devices. */
static void a_true_reaction_does_not_vouch_for_a_deletion(void **state)
{
    (void)state;
    const struct columba_id message = bob_says("pay ann");
    node_says_deleted(&message, "bob");
    alice_sees("(gone)|");
    node_says_deleted(&message, "");
    bob_reacts(&message);
    assert_false(first_message_shown()->is_encrypted);
}

/* ---- who reads ---- */

static size_t devices_that_bob_writes_to(void)
{
    bob_says("hello");
    struct columba_future *compared = columba_secure_compare(bob.secure, "garden", NULL);
    assert_int_equal(columba_future_wait(compared), COLUMBA_ERROR_OK);
    const size_t count = columba_future_secure_group(compared)->device_count;
    columba_future_destroy(compared);
    return count;
}

/* The laptop has read nothing, and so has not taken its place in the group. */
static void an_unlinked_device_is_out_of_groups_that_the_other_has_not_joined(void **state)
{
    (void)state;
    laptop = device_of("alice", "laptop");
    struct columba_future *own = columba_secure_person(laptop.secure, NULL, NULL);
    columba_future_wait(own);
    ENDS(columba_secure_link(alice.secure, "laptop", columba_future_secure_person(own)->digits,
                             NULL),
         OK);
    columba_future_destroy(own);
    assert_int_equal(devices_that_bob_writes_to(), 3);
    ENDS(columba_secure_unlink(laptop.secure, "phone", NULL), OK);
    assert_int_equal(devices_that_bob_writes_to(), 2);
    ENDS(columba_secure_unlink(laptop.secure, "phone", NULL), OK); /* as after a failure */
    ENDS(columba_secure_unlink(laptop.secure, "tablet", NULL), NOT_FOUND);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_both, end_both)
#define TEST_LEAVING_PLAIN(name)                                                                   \
    cmocka_unit_test_setup_teardown(name, begin_leaving_plain, end_both)
    const struct CMUnitTest tests[] = {
        TEST(a_draft_stays_on_the_device),
        TEST_LEAVING_PLAIN(a_draft_of_a_plain_conversation_is_for_all_devices),
        TEST_LEAVING_PLAIN(a_plain_message_is_not_changed_once_the_conversation_is_encrypted),
        TEST_LEAVING_PLAIN(what_has_waited_is_encrypted_if_the_conversation_is_by_then),
        TEST_LEAVING_PLAIN(a_reaction_to_what_could_not_be_read_is_encrypted),
        TEST(a_client_with_the_keys_sends_nothing_plain_where_they_have_a_group),
        TEST(no_text_of_the_nodes_comes_in_with_a_true_reaction),
        TEST(a_true_reaction_does_not_vouch_for_what_the_nodes_showed_before),
        TEST(the_nodes_do_not_say_what_a_true_edit_replies_to),
        TEST(the_event_of_a_true_reaction_has_no_medium_of_the_nodes),
        TEST(a_true_reaction_does_not_vouch_for_a_deletion),
        TEST(an_unlinked_device_is_out_of_groups_that_the_other_has_not_joined),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
