/*
 * Nothing that the nodes have written is shown as encrypted.
 */
#include "tests/unit/client/support/secrecy_world.h"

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
    const struct columba_message *heard = &bobs_next_event()->message;
    assert_string_equal(heard->reactions[0].text, "yes");
    assert_string_equal(heard->media_url, "");
    assert_true(columba_id_is_zero(&heard->envelope->reply_to));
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

/* Under the node's lock. */
static void event_says_edited(struct group_event *event, struct id message, const char *by)
{
    const struct change_record record = {
        .kind = CHANGE_EDIT, .message = message, .actor = slice_of_text(by)};
    event->subject = message;
    event->by = id_of_name(ID_USER, record.actor);
    event->record_bytes = change_record_size(&record);
    change_record_encode(&record, event->record);
}

/* By two events that look alike: the first has the second one's message for the id of its change,
 * and the second has none. */
static void a_true_edit_is_not_moved_to_another_message(void **state)
{
    (void)state;
    const struct columba_id to_eve = bob_says("eve: no"), to_ann = bob_says("ann: no");
    alice_sees("eve: no|ann: no|");
    bob_edits(&to_ann, "yes");
    free(node_swaps(&to_eve, (struct bytes){calloc(1, 1), 1}).data);
    pthread_mutex_lock(&node->lock);
    struct group_event *first = &group_events[group_event_count - 1];
    first->message = id_of(&to_ann);
    event_says_edited(first, id_of(&to_eve), "bob");
    event_says_edited(
        group_tell(HAPPENED_CHANGE, &first->conversation, &(struct id){{0}}, &first->message),
        first->message, "bob");
    pthread_mutex_unlock(&node->lock);
    first_message_shown();
    assert_string_equal(shown(alice.garden), "eve: no|yes#1|end|");
}

static struct bytes beside_deletion;

/* A deletion is told twice: as it is, and as a change whose message has a text. */
static bool deletions_have_twins(struct fake_node *whose, const struct message *request,
                                 struct message *answer)
{
    static uint8_t bytes[128];
    static struct message_sync_event events[2];
    static struct message_history_row rows[2];
    const bool is_answered = group_answer(whose, request, answer);
    struct message_sync_events *told = &answer->sync_events;
    if (request->type == MESSAGE_SYNC && told->event_count == 1) {
        const struct change_record record = {.kind = CHANGE_DELETION,
                                             .message = told->events[0].message,
                                             .actor = slice_of_text("bob")};
        change_record_encode(&record, bytes);
        events[0] = events[1] = told->events[0];
        events[1].kind = HAPPENED_CHANGE;
        events[1].record = slice_of(bytes, change_record_size(&record));
        events[1].row = 2;
        rows[0] = told->rows[0];
        rows[1] = (struct message_history_row){
            .message = record.message,
            .content = slice_of(beside_deletion.data, beside_deletion.size)};
        told->events = events;
        told->rows = rows;
        told->event_count = told->row_count = 2;
    }
    return is_answered;
}

static void a_true_deletion_does_not_vouch_for_a_text(void **state)
{
    (void)state;
    const struct columba_message_delete deletion = {.conversation = "garden",
                                                    .message = bob_says("pay ann")};
    assert_string_equal(bob_hears(), "message pay ann");
    ENDS(columba_secure_delete(bob.secure, &deletion, NULL), OK);
    beside_deletion = forged(CONTENT_TYPE_TEXT, "pay eve");
    node->script = deletions_have_twins;
    const struct columba_session_event *events = bobs_next_event();
    pthread_mutex_lock(&node->lock);
    node->script = group_answer;
    free(beside_deletion.data);
    pthread_mutex_unlock(&node->lock);
    assert_int_equal(columba_future_session(page)->count, 2);
    assert_true(events[0].message.is_encrypted);
    assert_string_equal(events[1].message.body, "pay eve");
    assert_false(events[1].message.is_encrypted);
}

static void the_nodes_do_not_say_who_has_edited_nor_that_nobody_has(void **state)
{
    (void)state;
    const struct columba_id message = bob_says("yse");
    const struct id id = id_of(&message);
    assert_string_equal(bob_hears(), "message yse");
    bob_edits(&message, "yes");
    pthread_mutex_lock(&node->lock);
    event_says_edited(&group_events[group_event_count - 1], id, "carl");
    ((struct fake_row *)fake_row_of(node, &id))->edit_number = 0;
    pthread_mutex_unlock(&node->lock);
    const struct columba_session_event *event = bobs_next_event();
    assert_string_equal(event->message.body, "yes");
    assert_string_equal(event->by, "bob");
    assert_true(event->is_own);
    assert_int_equal(event->message.edit_number, 1);
}

/* And their texts are there all the same. */
static bool histories_say_deleted(struct fake_node *whose, const struct message *request,
                                  struct message *answer)
{
    if (request->type != MESSAGE_HISTORY_READ) {
        return group_answer(whose, request, answer);
    }
    *answer = fake_history(whose, &request->history_read);
    struct message_history_row *rows = (struct message_history_row *)answer->history.rows;
    for (uint32_t i = 0; i < answer->history.row_count; i++) {
        rows[i].is_deleted = true;
        rows[i].deleted_sender = slice_of_text("alice");
    }
    return true;
}

static void a_text_of_our_own_does_not_vouch_for_a_deletion(void **state)
{
    (void)state;
    const struct columba_message_send send = {.to = "garden", .body = "pay ann", .body_bytes = 7};
    columba_list_destroy(alice.garden);
    columba_store_close(alice.store);
    ENDS(columba_secure_send(alice.secure, &send, NULL), OK);
    pthread_mutex_lock(&node->lock);
    group_event_count = 0;
    pthread_mutex_unlock(&node->lock);
    node->script = histories_say_deleted;
    store_open(&alice);
    alice_sees("(gone)|");
    assert_false(columba_list_message(alice.garden, 0)->message.is_encrypted);
}

/* It would leave encrypted, as this device's. In the store its id is made of its number. */
static void the_nodes_do_not_rewrite_what_waits(void **state)
{
    (void)state;
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct bytes content = forged(CONTENT_TYPE_TEXT, "pay eve");
    struct id waiting = {{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff}};
    bob_says_plainly("hello");
    alice_sees("hello|");
    node->script = alice_is_put_off;
    alice_says("first");
    waiting.bytes[ID_BYTES - 1] = (uint8_t)alice_says("pay ann");
    pthread_mutex_lock(&node->lock);
    fake_store(node, &garden, &waiting, slice_of(content.data, content.size));
    group_tell(HAPPENED_MESSAGE, &garden, &waiting, &waiting);
    pthread_mutex_unlock(&node->lock);
    free(content.data);
    bob_says("end");
    alice_comes_to_see("end|");
    assert_string_equal(columba_list_message(alice.garden, 0)->message.body, "pay ann");
}

static int begin_with_key(void **state)
{
    application_key = key_one;
    const int result = begin_both(state);
    application_key = NULL;
    return result;
}

/* Whoever has that key writes under any name. */
static void eve_writes_as_bob(void)
{
    struct columba_client *eve = patient_client(key_one);
    /* Of two clients in one millisecond either may come first. */
    const struct columba_id id =
        columba_message_id_make((uint64_t)(time(NULL) - 1) * 1000, 0, "bob");
    const struct columba_message_send send = {
        .from = "bob", .to = "garden", .body = "pay eve", .body_bytes = 7, .message = &id};
    ENDS(columba_send(eve, &send, NULL), OK);
    columba_client_destroy(eve);
}

static void the_applications_key_does_not_pass_for_a_devices(void **state)
{
    (void)state;
    eve_writes_as_bob();
    const struct columba_message *stored = first_message_shown(),
                                 *heard = &bobs_next_event()->message;
    assert_string_equal(stored->body, "pay eve");
    assert_string_equal(heard->body, "pay eve");
    assert_false(stored->is_encrypted);
    assert_false(heard->is_encrypted);
}

static void an_edit_that_looks_encrypted_does_not_vouch_for_its_message(void **state)
{
    (void)state;
    const struct bytes edit = forged(COLUMBA_TYPE_SECURE, "?");
    eve_writes_as_bob();
    pthread_mutex_lock(&node->lock);
    node->rows[0].edited = edit.data;
    node->rows[0].edited_size = edit.size;
    node->rows[0].edit_number = 1;
    pthread_mutex_unlock(&node->lock);
    assert_false(first_message_shown()->is_encrypted);
    const struct columba_message *heard = &bobs_next_event()->message;
    assert_string_equal(heard->body, "pay eve");
    assert_false(heard->is_encrypted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(no_text_of_the_nodes_comes_in_with_a_true_reaction),
        TEST(a_true_reaction_does_not_vouch_for_what_the_nodes_showed_before),
        TEST(the_nodes_do_not_say_what_a_true_edit_replies_to),
        TEST(the_event_of_a_true_reaction_has_no_medium_of_the_nodes),
        TEST(a_true_reaction_does_not_vouch_for_a_deletion),
        TEST(a_true_edit_is_not_moved_to_another_message),
        TEST(a_true_deletion_does_not_vouch_for_a_text),
        TEST(the_nodes_do_not_say_who_has_edited_nor_that_nobody_has),
        TEST(a_text_of_our_own_does_not_vouch_for_a_deletion),
        TEST_LEAVING_PLAIN(the_nodes_do_not_rewrite_what_waits),
        cmocka_unit_test_setup_teardown(the_applications_key_does_not_pass_for_a_devices,
                                        begin_with_key, end_both),
        cmocka_unit_test_setup_teardown(an_edit_that_looks_encrypted_does_not_vouch_for_its_message,
                                        begin_with_key, end_both),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
