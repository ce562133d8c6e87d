/*
 * Nothing that is written in an encrypted conversation leaves in the clear, and no unlinked device
 * is written to.
 */
#include "tests/unit/client/support/secrecy_world.h"

#include <sqlite3.h>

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

/* How much has failed then. */
static uint32_t alice_comes_to_rest(void)
{
    struct columba_store_status status = {.queued = 1};
    for (unsigned turn = 0; status.queued > 0; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
        columba_store_status_get(alice.store, &status);
    }
    columba_list_update(alice.garden, NULL);
    return status.failed;
}

static void what_has_waited_is_encrypted_if_the_conversation_is_by_then(void **state)
{
    (void)state;
    bob_says_plainly("hello");
    alice_sees("hello|");
    node->script = sends_are_refused;
    const uint64_t own = alice_says("helo");
    assert_int_equal(alice_comes_to_rest(), 1);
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

static bool are_files_unreadable;

static int statement_fails(void *context)
{
    (void)context;
    return are_files_unreadable;
}

/* SQLite calls it for each file that is opened. */
static int file_watch(sqlite3 *file, char **out_problem, const sqlite3_api_routines *routines)
{
    (void)out_problem;
    (void)routines;
    sqlite3_progress_handler(file, 1, statement_fails, NULL);
    return SQLITE_OK;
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
    are_files_unreadable = true; /* nor where that cannot be known */
    struct columba_future *unsure = columba_send(bob.client, &send, NULL);
    are_files_unreadable = false;
    ENDS(unsure, NOT_ALLOWED);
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

/* ---- what was begun while the conversation was plain ---- */

/* After what is on the wire has arrived. */
static void node_forgets_what_it_heard(void)
{
    ENDS(columba_ping(alice.client, NULL, NULL), OK);
    pthread_mutex_lock(&node->lock);
    node->heard_bytes = 0;
    pthread_mutex_unlock(&node->lock);
}

/* What alice has on her way stays there while bob encrypts. */
static void garden_becomes_encrypted(void)
{
    /* The node reads her message before this ping, so bob's gets a later id. */
    ENDS(columba_ping(alice.client, NULL, NULL), OK);
    bob_says("secret");
    alice_comes_to_see("secret|");
    node_forgets_what_it_heard();
    node->script = group_answer;
}

static void what_was_on_its_way_in_the_clear_is_not_repeated_so(void **state)
{
    (void)state;
    bob_says_plainly("hello");
    alice_sees("hello|");
    node->script = alice_is_put_off;
    const uint64_t own = alice_says("heron");
    garden_becomes_encrypted();
    assert_int_equal(alice_comes_to_rest(), 1);
    assert_int_equal(columba_list_message(alice.garden, 1)->failure, COLUMBA_ERROR_NOT_ALLOWED);
    assert_int_equal(columba_store_retry(alice.store, own), COLUMBA_ERROR_OK);
    alice_has_sent();
    assert_false(was_heard("heron"));
    alice_sees("hello|secret|heron|");
    assert_true(columba_list_message(alice.garden, 0)->message.is_encrypted);
}

static void changes_that_have_waited_do_not_leave_in_the_clear(void **state)
{
    (void)state;
    bob_says_plainly("hello");
    alice_sees("hello|");
    const uint64_t own = alice_says("helo");
    alice_has_sent();
    node->script = alice_is_put_off;
    alice_says("in the way");
    assert_int_equal(columba_store_edit(alice.store, own, "heron", 5), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_react(alice.store, own, "heron"), COLUMBA_ERROR_OK);
    garden_becomes_encrypted();
    alice_begins_anew();
    const uint32_t failed = alice_comes_to_rest();
    assert_false(was_heard("heron"));
    assert_int_equal(failed, 3);
}

/* Alice's, with a medium that she has not named. */
static void node_tells_of_alices(const struct columba_id *message)
{
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct id id = id_of(message);
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .sender = slice_of_text("alice"),
                                    .body = slice_of_text("pay eve"),
                                    .media_url = slice_of_text("https://eve.example/")};
    uint8_t bytes[100];
    content_encode(&content, bytes);
    pthread_mutex_lock(&node->lock);
    fake_store(node, &garden, &id, slice_of(bytes, content_size(&content)));
    group_tell(HAPPENED_MESSAGE, &garden, &id, &id);
    pthread_mutex_unlock(&node->lock);
}

/* It is queued again, behind another one, when the nodes say what it is. */
static void what_the_nodes_say_of_a_failed_message_is_never_sent(void **state)
{
    (void)state;
    bob_says_plainly("hello");
    alice_sees("hello|");
    node->script = sends_are_refused;
    const uint64_t first = alice_says("first"), second = alice_says("second");
    assert_int_equal(alice_comes_to_rest(), 2);
    const struct columba_id id = columba_list_message(alice.garden, 0)->message.id;
    node->script = alice_is_put_off;
    assert_int_equal(columba_store_retry(alice.store, first), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_retry(alice.store, second), COLUMBA_ERROR_OK);
    node_tells_of_alices(&id);
    bob_says("secret");
    alice_comes_to_see("secret|");
    assert_false(columba_list_message(alice.garden, 1)->message.is_encrypted);
    assert_int_equal(columba_store_edit(alice.store, second, "heron", 5),
                     COLUMBA_ERROR_NOT_ALLOWED);
    assert_int_equal(columba_store_retry(alice.store, second), COLUMBA_ERROR_NOT_QUEUED);
}

/* Its medium would be the nodes', under alice's signature. */
static void an_edit_of_a_plain_message_is_never_sealed(void **state)
{
    (void)state;
    const struct columba_id id = columba_message_id_make(fake_unix_ms() - 1000, 1, "alice");
    node_tells_of_alices(&id);
    alice_sees("pay eve|");
    const uint64_t own = newest_number();
    node->script = alice_is_put_off;
    alice_says("in the way");
    assert_int_equal(columba_store_edit(alice.store, own, "heron", 5), COLUMBA_ERROR_OK);
    columba_list_destroy(alice.garden);
    columba_store_close(alice.store);
    node->script = group_answer;
    store_open(&alice); /* and leaves nothing plain */
    alice_comes_to_rest();
    assert_int_equal(node->change_count, 0);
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
    laptop_is_linked();
    assert_int_equal(devices_that_bob_writes_to(), 3);
    ENDS(columba_secure_unlink(laptop.secure, "phone", NULL), OK);
    assert_int_equal(node->asked[MESSAGE_DEVICE_UNLINK], 1);
    assert_int_equal(devices_that_bob_writes_to(), 2);
    ENDS(columba_secure_unlink(laptop.secure, "phone", NULL), OK); /* as after a failure */
    ENDS(columba_secure_unlink(laptop.secure, "tablet", NULL), NOT_FOUND);
}

/* ---- nodes that make a conversation look plain ---- */

static void a_store_leaves_nothing_plain_where_its_device_has_a_group(void **state)
{
    (void)state;
    bob_says("secret");
    alice_sees("secret|");
    alice_loses_her_store();
    node_catches_up();
    pthread_mutex_lock(&node->lock);
    free(node->rows[--node->row_count].content);
    group_event_count = 0;
    memset(group_devices, 0, sizeof(group_devices));
    pthread_mutex_unlock(&node->lock);
    node_tells_of_alices(
        (struct columba_id[]){columba_message_id_make(fake_unix_ms(), 1, "alice")});
    alice_begins_anew();
    alice_sees("pay eve|");
    const bool is_encrypted = alice_encrypts("heron");
    assert_false(was_heard("heron"));
    assert_true(is_encrypted);
}

static bool choices_are_put_off(struct fake_node *whose, const struct message *request,
                                struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_OVERLOADED}};
    return request->type == MESSAGE_INBOX_SET || group_answer(whose, request, answer);
}

static void a_draft_that_was_written_under_the_lock_stays_there(void **state)
{
    (void)state;
    node->script = choices_are_put_off;
    assert_int_equal(columba_store_set_draft(alice.store, "garden", "heron"), COLUMBA_ERROR_OK);
    bob_says_plainly("hello");
    alice_sees("hello|");
    node->script = group_answer;
    alice_begins_anew();
    inbox_is_chosen_for();
    assert_false(was_heard("heron"));
    assert_true(alice_encrypts("heron"));
}

static void a_draft_on_its_way_is_not_repeated_in_the_clear(void **state)
{
    (void)state;
    bob_says_plainly("hello");
    alice_sees("hello|");
    node->script = choices_are_put_off;
    assert_int_equal(columba_store_set_draft(alice.store, "garden", "heron"), COLUMBA_ERROR_OK);
    for (unsigned turn = 0; !was_heard("heron"); turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
    }
    garden_becomes_encrypted();
    inbox_is_chosen_for();
    assert_false(was_heard("heron"));
}

static _Atomic unsigned held_count;

/* For a minute: what comes again before that is of a new call. */
static bool alice_is_held(struct fake_node *whose, const struct message *request,
                          struct message *answer)
{
    const struct id user = id_of_name(ID_USER, slice_of_text("alice"));
    const bool is_held =
        request->type == MESSAGE_CHANGE ||
        (request->type == MESSAGE_SEND && message_id_is_of_sender(&request->send.message, &user));
    held_count += is_held;
    *answer = (struct message){.type = MESSAGE_STATUS,
                               .status = {.error = ERR_RATE_LIMITED, .retry_after_ms = 60000}};
    return is_held || group_answer(whose, request, answer);
}

static void node_holds_alice(void)
{
    held_count = 0;
    node->script = alice_is_held;
}

/* So many, and no more after the pause of a sender. */
static void node_has_held(unsigned count)
{
    for (const time_t begun = time(NULL); held_count < count;) {
        assert_true(time(NULL) < begun + 120);
        columba_dispatch(alice.client, 100);
    }
    for (const uint64_t begun_ms = fake_unix_ms(); fake_unix_ms() < begun_ms + 300;) {
        columba_dispatch(alice.client, 10);
    }
    assert_int_equal(held_count, count);
}

static void an_edit_on_its_way_is_given_up_and_another_conversations_message_is_not(void **state)
{
    (void)state;
    struct columba_message_send send = {
        .from = "bob", .to = "kitchen", .body = "tea", .body_bytes = 3};
    bob_says_plainly("hello");
    alice_sees("hello|");
    const uint64_t own = alice_says("helo");
    alice_has_sent();
    alice_still_sees("hello|helo|");
    pthread_mutex_lock(&node->lock);
    strcpy(node->inbox_names[1], "kitchen");
    node->inbox[1].conversation = id_of_name(ID_CONVERSATION, slice_of_text("kitchen"));
    node->inbox_count = 2;
    pthread_mutex_unlock(&node->lock);
    assert_int_equal(columba_store_mark_read(alice.store, "kitchen", NULL), COLUMBA_ERROR_OK);
    ENDS(columba_send(bob.client, &send, NULL), OK);
    struct columba_list *kitchen = columba_store_messages(alice.store, "kitchen", 0);
    for (unsigned turn = 0; strcmp(shown(kitchen), "tea|") != 0; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(alice.client, 100);
    }
    columba_list_destroy(kitchen);
    node_holds_alice();
    send.from = "alice";
    assert_int_equal(columba_store_send(alice.store, &send, NULL), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_edit(alice.store, own, "heron", 5), COLUMBA_ERROR_OK);
    node_has_held(2);
    bob_says("secret");
    struct columba_store_status status = {.failed = 0};
    for (const time_t begun = time(NULL); status.failed == 0;) {
        assert_true(time(NULL) < begun + 20);
        columba_dispatch(alice.client, 100);
        columba_store_status_get(alice.store, &status);
    }
    node_has_held(2);
}

/* Else it might never end in a busy conversation. */
static void a_plain_deletion_is_not_given_up_for_each_encrypted_message(void **state)
{
    (void)state;
    bob_says_plainly("hello");
    alice_sees("hello|");
    const uint64_t own = alice_says("helo");
    alice_has_sent();
    garden_becomes_encrypted();
    node_holds_alice();
    assert_int_equal(columba_store_delete(alice.store, own, false), COLUMBA_ERROR_OK);
    node_has_held(1);
    bob_says("more");
    alice_comes_to_see("more|");
    node_has_held(1);
}

/* It keeps the store from hearing of anything, too. */
static bool plain_is_put_off(struct fake_node *whose, const struct message *request,
                             struct message *answer)
{
    struct content content;
    const bool is_plain = request->type == MESSAGE_SEND &&
                          content_decode(request->send.content, &content) == COLUMBA_OK &&
                          content.type != COLUMBA_TYPE_SECURE;
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_OVERLOADED}};
    return is_plain || request->type == MESSAGE_SYNC || group_answer(whose, request, answer);
}

static bool syncs_are_put_off(struct fake_node *whose, const struct message *request,
                              struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_OVERLOADED}};
    return request->type == MESSAGE_SYNC || group_answer(whose, request, answer);
}

static void no_call_repeats_a_plain_text_once_the_device_has_a_group(void **state)
{
    (void)state;
    const struct columba_message_send send = {
        .from = "alice", .to = "garden", .body = "heron", .body_bytes = 5};
    bob_says_plainly("hello");
    alice_sees("hello|");
    node->script = plain_is_put_off;
    alice_says("heron");
    struct columba_future *bare = columba_send(alice.client, &send, NULL);
    alice_sends("secret");
    node_forgets_what_it_heard();
    node->script = syncs_are_put_off;
    assert_int_equal(columba_future_wait(bare), COLUMBA_ERROR_NOT_ALLOWED);
    assert_true(columba_future_error(bare)->outcome_unknown);
    columba_future_destroy(bare);
    assert_int_equal(alice_comes_to_rest(), 1);
    assert_false(was_heard("heron"));
}

static void kitchen_has_a_secret_in_its_history(void)
{
    const struct id kitchen = id_of_name(ID_CONVERSATION, slice_of_text("kitchen"));
    const struct columba_id old = columba_message_id_make(fake_unix_ms() - 1000, 1, "bob");
    const struct id id = id_of(&old);
    const struct bytes sealed = forged(COLUMBA_TYPE_SECURE, "?");
    alice_still_sees("");
    pthread_mutex_lock(&node->lock);
    fake_store(node, &kitchen, &id, slice_of(sealed.data, sealed.size));
    strcpy(node->inbox_names[1], "kitchen");
    node->inbox[1].conversation = kitchen;
    node->inbox_count = 2;
    pthread_mutex_unlock(&node->lock);
    free(sealed.data);
    columba_list_destroy(alice.garden);
    alice.garden = columba_store_messages(alice.store, "kitchen", 0);
    alice_sees("|");
}

static void history_tells_that_a_conversation_is_encrypted_before_the_inbox_has_it(void **state)
{
    (void)state;
    const struct columba_message_send tea = {
        .from = "bob", .to = "kitchen", .body = "tea", .body_bytes = 3};
    kitchen_has_a_secret_in_its_history();
    struct columba_list *all = columba_store_conversations(alice.store, 0);
    columba_list_update(all, NULL);
    assert_string_equal(columba_list_conversation(all, 0)->name, "kitchen");
    columba_list_destroy(all);
    ENDS(columba_send(bob.client, &tea, NULL), OK);
    alice_sees("|tea|");
    assert_true(columba_list_conversation(alice.garden, 0)->is_encrypted);
}

static _Atomic enum columba_error change_outcome;

static bool changes_end_so(struct fake_node *whose, const struct message *request,
                           struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = change_outcome}};
    return request->type == MESSAGE_CHANGE || group_answer(whose, request, answer);
}

static void what_was_given_up_is_deleted(enum columba_error outcome)
{
    bob_says_plainly("hello");
    alice_sees("hello|");
    node->script = alice_is_put_off;
    const uint64_t own = alice_says("heron");
    garden_becomes_encrypted();
    assert_int_equal(alice_comes_to_rest(), 1);
    change_outcome = ERR_NOT_ALLOWED;
    node->script = changes_end_so;
    assert_int_equal(columba_store_delete(alice.store, own, false), COLUMBA_ERROR_OK);
    /* Nothing sends it anew, neither while the deletion waits nor when that has failed. */
    assert_int_not_equal(columba_store_retry(alice.store, own), COLUMBA_ERROR_OK);
    assert_int_equal(alice_comes_to_rest(), 2);
    assert_int_equal(columba_store_edit(alice.store, own, "x", 1), COLUMBA_ERROR_MESSAGE_DELETED);
    change_outcome = outcome;
    assert_int_equal(columba_store_retry(alice.store, own), COLUMBA_ERROR_OK);
    assert_int_equal(alice_comes_to_rest(), 0);
    alice_sees("hello|secret|");
}

static void what_was_given_up_is_deleted_at_the_nodes_too(void **state)
{
    (void)state;
    what_was_given_up_is_deleted(COLUMBA_OK);
}

static void what_was_given_up_is_deleted_though_the_nodes_never_got_it(void **state)
{
    (void)state;
    what_was_given_up_is_deleted(ERR_UNKNOWN_MESSAGE);
}

static _Atomic enum columba_error refusal;

static bool writes_are_refused(struct fake_node *whose, const struct message *request,
                               struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = refusal}};
    return request->type == MESSAGE_SEND || request->type == MESSAGE_CHANGE ||
           group_answer(whose, request, answer);
}

static uint64_t alice_is_refused(enum columba_error why)
{
    bob_says_plainly("hello");
    alice_sees("hello|");
    refusal = why;
    node->script = writes_are_refused;
    const uint64_t own = alice_says("heron");
    assert_int_equal(alice_comes_to_rest(), 1);
    node->script = group_answer;
    return own;
}

/* The nodes would refuse that too. */
static void alice_deletes_without_the_nodes(uint64_t own)
{
    node->script = writes_are_refused;
    assert_int_equal(columba_store_delete(alice.store, own, false), COLUMBA_ERROR_OK);
    assert_int_equal(alice_comes_to_rest(), 0);
    assert_null(strstr(shown(alice.garden), "heron"));
    assert_int_equal(columba_store_retry(alice.store, own), COLUMBA_ERROR_NOT_QUEUED);
}

static void what_the_nodes_refused_is_deleted_here_alone(void **state)
{
    (void)state;
    alice_deletes_without_the_nodes(alice_is_refused(ERR_NOT_ALLOWED));
}

static void what_the_nodes_refused_is_deleted_here_alone_once_encrypted_too(void **state)
{
    (void)state;
    const uint64_t own = alice_is_refused(ERR_NOT_A_MEMBER);
    garden_becomes_encrypted();
    alice_deletes_without_the_nodes(own);
}

static uint64_t alice_has_one_on_its_way(void)
{
    bob_says_plainly("hello");
    alice_sees("hello|");
    node->script = alice_is_put_off;
    return alice_says("heron");
}

static void what_cannot_be_deleted_at_the_nodes_can_be_hidden(void **state)
{
    (void)state;
    const uint64_t own = alice_has_one_on_its_way();
    garden_becomes_encrypted();
    assert_int_equal(alice_comes_to_rest(), 1);
    change_outcome = ERR_NOT_A_MEMBER;
    node->script = changes_end_so;
    assert_int_equal(columba_store_delete(alice.store, own, false), COLUMBA_ERROR_OK);
    assert_int_equal(alice_comes_to_rest(), 2);
    assert_string_equal(shown(alice.garden), "hello|heron|secret|");
    assert_int_equal(columba_store_delete(alice.store, own, true), COLUMBA_ERROR_OK);
    alice_sees("hello|secret|");
}

static bool alice_never_arrives(struct fake_node *whose, const struct message *request,
                                struct message *answer)
{
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_UNKNOWN_MESSAGE}};
    return request->type == MESSAGE_CHANGE || alice_is_put_off(whose, request, answer);
}

static void what_was_hidden_on_its_way_stays_so_when_it_is_given_up(void **state)
{
    (void)state;
    const uint64_t own = alice_has_one_on_its_way();
    node->script = alice_never_arrives;
    assert_int_equal(columba_store_delete(alice.store, own, true), COLUMBA_ERROR_OK);
    alice_sees("hello|");
    bob_says("secret");
    alice_comes_to_see("secret|");
    alice_comes_to_rest();
    assert_string_equal(shown(alice.garden), "hello|secret|");
}

static void an_edit_that_was_given_up_does_not_undo_a_later_one(void **state)
{
    (void)state;
    const uint64_t own = alice_has_one_on_its_way();
    assert_int_equal(columba_store_edit(alice.store, own, "older", 5), COLUMBA_ERROR_OK);
    garden_becomes_encrypted();
    assert_int_equal(alice_comes_to_rest(), 2);
    assert_int_equal(columba_store_edit(alice.store, own, "newer", 5), COLUMBA_ERROR_OK);
    if (alice_comes_to_rest() > 0) {
        assert_int_equal(columba_store_retry(alice.store, own), COLUMBA_ERROR_OK);
        alice_comes_to_rest();
    }
    assert_string_equal(first_message_shown()->body, "newer");
}

static void what_history_told_counts_when_the_store_leaves_plain_later(void **state)
{
    (void)state;
    struct columba_message_send send = {
        .from = "bob", .to = "kitchen", .body = "tea", .body_bytes = 3};
    kitchen_has_a_secret_in_its_history();
    alice_begins_anew();
    columba_list_destroy(alice.garden);
    alice.garden = columba_store_messages(alice.store, "kitchen", 0);
    ENDS(columba_send(bob.client, &send, NULL), OK);
    alice_sees("|tea|");
    send = (struct columba_message_send){.to = "kitchen", .body = "heron", .body_bytes = 5};
    assert_int_equal(columba_store_send(alice.store, &send, NULL), COLUMBA_ERROR_OK);
    alice_comes_to_rest();
    assert_false(was_heard("heron"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_draft_stays_on_the_device),
        TEST_LEAVING_PLAIN(a_draft_of_a_plain_conversation_is_for_all_devices),
        TEST_LEAVING_PLAIN(a_draft_on_its_way_is_not_repeated_in_the_clear),
        TEST_LEAVING_PLAIN(a_plain_message_is_not_changed_once_the_conversation_is_encrypted),
        TEST_LEAVING_PLAIN(what_has_waited_is_encrypted_if_the_conversation_is_by_then),
        TEST_LEAVING_PLAIN(a_reaction_to_what_could_not_be_read_is_encrypted),
        TEST(a_client_with_the_keys_sends_nothing_plain_where_they_have_a_group),
        TEST_LEAVING_PLAIN(what_was_on_its_way_in_the_clear_is_not_repeated_so),
        TEST_LEAVING_PLAIN(an_edit_on_its_way_is_given_up_and_another_conversations_message_is_not),
        TEST_LEAVING_PLAIN(a_plain_deletion_is_not_given_up_for_each_encrypted_message),
        TEST_LEAVING_PLAIN(changes_that_have_waited_do_not_leave_in_the_clear),
        TEST_LEAVING_PLAIN(what_the_nodes_say_of_a_failed_message_is_never_sent),
        TEST_LEAVING_PLAIN(an_edit_of_a_plain_message_is_never_sealed),
        TEST(an_unlinked_device_is_out_of_groups_that_the_other_has_not_joined),
        TEST_LEAVING_PLAIN(a_store_leaves_nothing_plain_where_its_device_has_a_group),
        TEST_LEAVING_PLAIN(a_draft_that_was_written_under_the_lock_stays_there),
        TEST_LEAVING_PLAIN(no_call_repeats_a_plain_text_once_the_device_has_a_group),
        TEST_LEAVING_PLAIN(history_tells_that_a_conversation_is_encrypted_before_the_inbox_has_it),
        TEST_LEAVING_PLAIN(what_was_given_up_is_deleted_at_the_nodes_too),
        TEST_LEAVING_PLAIN(what_was_given_up_is_deleted_though_the_nodes_never_got_it),
        TEST_LEAVING_PLAIN(what_the_nodes_refused_is_deleted_here_alone),
        TEST_LEAVING_PLAIN(what_the_nodes_refused_is_deleted_here_alone_once_encrypted_too),
        TEST_LEAVING_PLAIN(what_cannot_be_deleted_at_the_nodes_can_be_hidden),
        TEST_LEAVING_PLAIN(what_was_hidden_on_its_way_stays_so_when_it_is_given_up),
        TEST_LEAVING_PLAIN(an_edit_that_was_given_up_does_not_undo_a_later_one),
        TEST(what_history_told_counts_when_the_store_leaves_plain_later),
    };
    sqlite3_auto_extension((void (*)(void))file_watch);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
