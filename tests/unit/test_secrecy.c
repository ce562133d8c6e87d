/*
 * What a device takes for encrypted is: nothing that is written there leaves in the clear, nothing
 * that the nodes have written is shown as encrypted, and no unlinked device is written to.
 */
#include "store_secure_world.h"

#include <sys/syscall.h>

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

static struct id id_of(const struct columba_id *message)
{
    struct id id;
    memcpy(id.bytes, message->bytes, ID_BYTES);
    return id;
}

/* The node shows these from now on. Returns what it showed before; the caller's. */
static struct bytes node_swaps(const struct columba_id *message, struct bytes content)
{
    const struct id id = id_of(message);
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

static const struct columba_session_event *bobs_next_event(void)
{
    while (page == NULL || columba_future_session(page)->count == 0) {
        columba_future_destroy(page);
        page = columba_session_next(bob.session, NULL);
        assert_int_equal(columba_future_wait(page), COLUMBA_ERROR_OK);
    }
    return &columba_future_session(page)->events[0];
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

static void node_says_deleted(const struct columba_id *message, const char *by)
{
    const struct id id = id_of(message);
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

static void bob_edits(const struct columba_id *message, const char *text)
{
    const struct columba_message_edit edit = {
        .conversation = "garden", .message = *message, .body = text, .body_bytes = strlen(text)};
    ENDS(columba_secure_edit(bob.secure, &edit, NULL), OK);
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

static bool alice_is_put_off(struct fake_node *whose, const struct message *request,
                             struct message *answer)
{
    const struct id user = id_of_name(ID_USER, slice_of_text("alice"));
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_OVERLOADED}};
    return (request->type == MESSAGE_SEND &&
            message_id_is_of_sender(&request->send.message, &user)) ||
           group_answer(whose, request, answer);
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

/* ---- what was begun while the conversation was plain ---- */

static void node_forgets_what_it_heard(void)
{
    pthread_mutex_lock(&node->lock);
    node->heard_bytes = 0;
    pthread_mutex_unlock(&node->lock);
}

static void alice_begins_anew(void)
{
    columba_list_destroy(alice.garden);
    columba_store_close(alice.store);
    leaves_plain = true;
    store_open(&alice);
    leaves_plain = false;
}

/* What alice has on her way stays there while bob encrypts. */
static void garden_becomes_encrypted(void)
{
    bob_says("secret");
    alice_comes_to_see("secret|");
    alice_still_sees(strcpy((char[1000]){""}, shown(alice.garden)));
    node_forgets_what_it_heard();
    node->script = group_answer;
    alice_begins_anew();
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

/* ---- what a store keeps ---- */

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
        TEST(a_true_edit_is_not_moved_to_another_message),
        TEST(a_true_deletion_does_not_vouch_for_a_text),
        TEST(the_nodes_do_not_say_who_has_edited_nor_that_nobody_has),
        TEST(a_text_of_our_own_does_not_vouch_for_a_deletion),
        TEST_LEAVING_PLAIN(the_nodes_do_not_rewrite_what_waits),
        TEST_LEAVING_PLAIN(what_was_on_its_way_in_the_clear_is_not_repeated_so),
        TEST_LEAVING_PLAIN(changes_that_have_waited_do_not_leave_in_the_clear),
        TEST_LEAVING_PLAIN(what_the_nodes_say_of_a_failed_message_is_never_sent),
        TEST_LEAVING_PLAIN(an_edit_of_a_plain_message_is_never_sealed),
        TEST(the_nodes_hide_no_encrypted_message),
        TEST(the_nodes_hide_nothing_in_the_archive),
        TEST(a_text_that_was_opened_stays_under_its_id),
        TEST(a_message_that_is_withheld_is_told_of),
        TEST(an_unlinked_device_is_out_of_groups_that_the_other_has_not_joined),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
