/* The device's store: what is queued goes out once and in order, and what was there is shown again.
 */
#include "store_world.h"

/* ---- the queue ---- */

static void what_was_queued_without_a_node_goes_out_in_order_and_once(void **state)
{
    (void)state;
    file_begin();
    struct columba_client *alone = client_to(1, NULL);
    store = opened(alone);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    for (unsigned i = 1; i <= 5; i++) {
        char text[2] = {(char)('0' + i), '\0'};
        assert_int_equal(queue(text, NULL), COLUMBA_ERROR_OK);
    }
    for (unsigned turn = 0; status_now().error.code == COLUMBA_ERROR_OK; turn++) {
        assert_true(turn < 1000);
        columba_dispatch(alone, 1000);
    }
    assert_int_equal(status_now().state, COLUMBA_STORE_OFFLINE);
    assert_int_equal(status_now().error.code, COLUMBA_ERROR_NO_NODE);
    assert_string_equal(shown(garden), "1q 2q 3q 4q 5q ");
    struct columba_id none = {{0}};
    assert_memory_equal(&columba_list_message(garden, 0)->message.id, &none, sizeof(none));
    columba_list_destroy(garden);
    columba_store_close(store);
    columba_client_destroy(alone);

    begin(FAKE_WELL, NULL);
    store = opened(client);
    garden = columba_store_messages(store, "garden", 0);
    columba_list_update(garden, NULL);
    assert_int_equal(columba_list_count(garden), 5);
    send_all();
    assert_string_equal(shown(garden), "1v 2v 3v 4v 5v ");
    assert_int_equal(node->row_count, 5);
    for (size_t row = 0; row < 5; row++) {
        const struct columba_message *message = &columba_list_message(garden, 4 - row)->message;
        assert_memory_equal(message->id.bytes, node->rows[row].message.bytes, 16);
    }
    columba_list_destroy(garden);
    store_end();
}

static void a_message_may_change_its_text_or_go_before_it_leaves(void **state)
{
    (void)state;
    store_begin(FAKE_REFUSES);
    fake_refuse(node, (struct message_status){.error = ERR_OVERLOADED});
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    uint64_t first, second, third;
    assert_int_equal(queue("first", &first), COLUMBA_ERROR_OK);
    assert_int_equal(queue("second", &second), COLUMBA_ERROR_OK);
    assert_int_equal(queue("third", &third), COLUMBA_ERROR_OK);
    for (unsigned turn = 0; node->asked[MESSAGE_SEND] == 0; turn++) {
        assert_true(turn < 1000);
        columba_dispatch(client, 1000);
    }
    assert_int_equal(columba_store_cancel(store, first), COLUMBA_ERROR_NOT_QUEUED);
    assert_int_equal(columba_store_retry(store, third), COLUMBA_ERROR_NOT_QUEUED);
    assert_int_equal(columba_store_cancel(store, 99), COLUMBA_ERROR_NOT_QUEUED);
    assert_int_equal(columba_store_cancel(store, second), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_edit(store, third, "last", 4), COLUMBA_ERROR_OK);
    assert_string_equal(shown(garden), "first? lastq ");
    node->fault = FAKE_WELL;
    send_all();
    assert_string_equal(shown(garden), "firstv lastv ");
    assert_int_equal(node->row_count, 2);
    assert_false(was_heard("third")); /* nor that it was corrected */
    assert_int_equal(node->asked[MESSAGE_CHANGE], 0);
    columba_list_destroy(garden);
    store_end();
}

static void what_the_nodes_refuse_fails_and_may_be_sent_again(void **state)
{
    (void)state;
    store_begin(FAKE_REFUSES);
    node->refused_type = MESSAGE_SEND;
    fake_refuse(node, (struct message_status){.error = ERR_NOT_A_MEMBER});
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    uint64_t number;
    assert_int_equal(queue("let me in", &number), COLUMBA_ERROR_OK);
    send_all();
    assert_string_equal(shown(garden), "let me in! ");
    assert_int_equal(columba_list_message(garden, 0)->failure, COLUMBA_ERROR_NOT_A_MEMBER);
    assert_int_equal(status_now().failed, 1);
    node->fault = FAKE_WELL;
    assert_int_equal(columba_store_retry(store, number), COLUMBA_ERROR_OK);
    send_all();
    assert_string_equal(shown(garden), "let me inv ");
    assert_int_equal(status_now().failed, 0);
    assert_int_equal(node->row_count, 1);
    columba_list_destroy(garden);
    store_end();
}

static bool only_the_garden_is_well(struct fake_node *its, const struct message *request,
                                    struct message *answer)
{
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    (void)its;
    bool is_elsewhere =
        request->type == MESSAGE_SEND && !id_equal(&request->send.conversation, &garden);
    if (!is_elsewhere && request->type != MESSAGE_SYNC) { /* which would not wait */
        return false;
    }
    *answer = (struct message){.type = MESSAGE_STATUS, .status = {.error = ERR_UNAVAILABLE}};
    return true;
}

static void until_queued(uint32_t count)
{
    for (uint64_t patience_ms = fake_unix_ms() + 30000; status_now().queued != count;) {
        assert_true(fake_unix_ms() < patience_ms);
        columba_dispatch(client, 100);
    }
}

/* More of them than are sent at once; the garden's are queued before the store runs, and after. */
static void conversations_that_keep_failing_hold_up_no_other(void **state)
{
    (void)state;
    enum { FAILING = 40 };
    file_begin();
    begin(FAKE_WELL, NULL);
    node->script = only_the_garden_is_well;
    store = opened(client);
    for (unsigned i = 0; i < FAILING; i++) {
        char name[16];
        snprintf(name, sizeof(name), "cellar %u", i);
        const struct columba_message_send send = {.to = name, .body = "?", .body_bytes = 1};
        assert_int_equal(columba_store_send(store, &send, NULL), COLUMBA_ERROR_OK);
    }
    assert_int_equal(queue("first", NULL), COLUMBA_ERROR_OK);
    columba_store_close(store);
    store = opened(client);
    until_queued(FAILING);
    assert_int_equal(queue("second", NULL), COLUMBA_ERROR_OK);
    until_queued(FAILING);
    node->script = NULL;
    send_all();
    assert_int_equal(status_now().failed, 0);
    assert_int_equal(node->row_count, FAILING + 2);
    store_end();
}

/* It had its id when the network went, for longer than the conversation keeps messages. */
static void what_was_over_when_it_arrived_is_sent_again_as_a_new_message(void **state)
{
    (void)state;
    store_begin(FAKE_REFUSES);
    node->refused_type = MESSAGE_SEND;
    fake_refuse(node, (struct message_status){.error = ERR_MESSAGE_EXPIRED});
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    uint64_t number;
    assert_int_equal(queue("too late", &number), COLUMBA_ERROR_OK);
    send_all();
    assert_string_equal(shown(garden), "too late! ");
    const struct columba_id old = columba_list_message(garden, 0)->message.id;
    node->fault = FAKE_WELL;
    assert_int_equal(columba_store_retry(store, number), COLUMBA_ERROR_OK);
    send_all();
    assert_string_equal(shown(garden), "too latev ");
    assert_memory_not_equal(&node->rows[0].message, &old, sizeof(old));
    columba_list_destroy(garden);
    store_end();
}

static void whose_identity_is_somebody_elses_is_told_so_and_asks_no_more(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_REFUSES, NULL);
    node->refused_type = MESSAGE_SYNC;
    fake_refuse(node, (struct message_status){.error = ERR_FORBIDDEN});
    store = opened(client);
    for (unsigned turn = 0; status_now().state != COLUMBA_STORE_STOPPED; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(client, 1000);
    }
    assert_int_equal(status_now().error.code, COLUMBA_ERROR_FORBIDDEN);
    assert_int_equal(node->asked[MESSAGE_SYNC], 1);
    store_end();
}

/* The second answer to a message says that its sender was removed; the first one never came. */
static void what_may_have_been_stored_is_not_given_up(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    node->refused_type = MESSAGE_SEND;
    fake_refuse(node, (struct message_status){.error = ERR_NOT_A_MEMBER, .outcome_unknown = true});
    assert_int_equal(queue("still here", NULL), COLUMBA_ERROR_OK);
    while (node->asked[MESSAGE_SEND] < 2) {
        columba_dispatch(client, 1000);
    }
    assert_string_equal(shown(garden), "still here? ");
    fake_refuse(node, (struct message_status){.error = ERR_NOT_A_MEMBER});
    send_all();
    assert_string_equal(shown(garden), "still here! ");
    columba_list_destroy(garden);
    store_end();
}

/* The conversation's name does not tell his: it has a comma. */
static void a_message_to_a_user_begins_their_conversation(void **state)
{
    (void)state;
    file_begin();
    struct columba_client *alone = client_to(1, NULL);
    store = opened(alone);
    struct columba_message_send send = {.to_user = "Stork, Bob", .body = "hi", .body_bytes = 2};
    assert_int_equal(columba_store_send(store, &send, NULL), COLUMBA_ERROR_OK);
    send.to = "garden";
    assert_int_equal(columba_store_send(store, &send, NULL), COLUMBA_ERROR_INVALID);
    send = (struct columba_message_send){.to_user = "alice"};
    assert_int_equal(columba_store_send(store, &send, NULL), COLUMBA_ERROR_INVALID);
    struct columba_list *all = columba_store_conversations(store, 0);
    assert_int_equal(columba_list_update(all, NULL), 1);
    assert_string_equal(columba_list_conversation(all, 0)->title, "Stork, Bob");
    columba_list_destroy(all);
    columba_store_close(store);
    columba_client_destroy(alone);

    begin(FAKE_WELL, NULL);
    node->script = for_alice_alone;
    store = opened(client);
    send_all();
    assert_int_equal(status_now().failed, 0);
    assert_int_equal(node->asked[MESSAGE_CONVERSATION_CREATE], 1);
    assert_int_equal(node->row_count, 1);
    store_end();
}

/* Two attempts fail for want of replicas: the time between them. */
static uint64_t repeated_after_ms(void)
{
    uint64_t first_ms = 0;
    unsigned before = node->asked[MESSAGE_SEND];
    node->refused_type = MESSAGE_SEND;
    fake_refuse(node, (struct message_status){.error = ERR_UNAVAILABLE});
    assert_int_equal(queue("hello", NULL), COLUMBA_ERROR_OK);
    while (node->asked[MESSAGE_SEND] < before + 2) {
        columba_dispatch(client, 10);
        first_ms = first_ms == 0 && node->asked[MESSAGE_SEND] > before ? fake_unix_ms() : first_ms;
    }
    uint64_t took_ms = fake_unix_ms() - first_ms;
    node->fault = FAKE_WELL;
    send_all();
    return took_ms;
}

static void after_a_success_the_next_failure_is_repeated_soon(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    repeated_after_ms();
    /* Within 200 ms, if the machine is not busy; behind two failures it would be 400 at least. */
    for (unsigned tries = 0; repeated_after_ms() >= 400; tries++) {
        assert_true(tries < 2);
    }
    store_end();
}

/* ---- changes ---- */

/* The numbers of the garden's messages, oldest first. */
static void numbers_of(struct columba_list *garden, uint64_t *out_numbers)
{
    columba_list_update(garden, NULL);
    for (size_t row = columba_list_count(garden), i = 0; row-- > 0; i++) {
        out_numbers[i] = columba_list_message(garden, row)->number;
    }
}

static void changes_are_shown_at_once_and_leave_in_line(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    uint64_t numbers[5];
    for (unsigned i = 0; i < 4; i++) {
        assert_int_equal(queue((const char *[]){"one", "two", "three", "four"}[i], NULL),
                         COLUMBA_ERROR_OK);
    }
    send_all();
    numbers_of(garden, numbers);
    node->refused_type = 0;
    fake_refuse(node, (struct message_status){.error = ERR_OVERLOADED});
    assert_int_equal(columba_store_react(store, numbers[1], "+"), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_edit(store, numbers[0], "1st", 3), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_edit(store, numbers[0], "first", 5), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_delete(store, numbers[2], false), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_delete(store, numbers[3], true), COLUMBA_ERROR_OK);
    assert_int_equal(queue("five", &numbers[4]), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_react(store, numbers[4], "!"), COLUMBA_ERROR_OK);
    assert_string_equal(shown(garden), "firstv twov v fiveq ");
    assert_true(columba_list_message(garden, 1)->message.is_deleted);
    assert_string_equal(columba_list_message(garden, 2)->message.reactions[0].text, "+");
    assert_int_not_equal(columba_list_message(garden, 3)->change, 0);
    assert_int_equal(status_now().queued, 6);
    node->fault = FAKE_WELL;
    send_all();
    assert_string_equal(shown(garden), "firstv twov v fivev ");
    assert_int_equal(columba_list_message(garden, 3)->change, 0);
    assert_int_equal(node->row_count, 5);
    assert_int_equal(node->rows[0].edit_number, 1);
    assert_true(node->rows[1].marks_size > 0);
    assert_string_equal(node->rows[2].deleted_sender, "alice");
    assert_true(id_equal(&node->hidden, &node->rows[3].message));
    assert_true(node->rows[4].marks_size > 0);
    columba_list_destroy(garden);
    store_end();
}

static void a_change_that_is_refused_is_not_shown_and_may_be_repeated(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    uint64_t number;
    assert_int_equal(queue("hello", &number), COLUMBA_ERROR_OK);
    send_all();
    node->refused_type = MESSAGE_CHANGE;
    fake_refuse(node, (struct message_status){.error = ERR_NOT_A_MEMBER});
    assert_int_equal(columba_store_edit(store, number, "bye", 3), COLUMBA_ERROR_OK);
    assert_string_equal(shown(garden), "byev ");
    send_all();
    assert_string_equal(shown(garden), "hellov ");
    assert_int_equal(columba_list_message(garden, 0)->change, COLUMBA_MESSAGE_FAILED);
    assert_int_equal(columba_list_message(garden, 0)->failure, COLUMBA_ERROR_NOT_A_MEMBER);
    assert_int_equal(status_now().failed, 1);
    node->fault = FAKE_WELL;
    assert_int_equal(columba_store_retry(store, number), COLUMBA_ERROR_OK);
    send_all();
    assert_string_equal(shown(garden), "byev ");
    assert_int_equal(status_now().failed, 0);
    assert_int_equal(columba_store_cancel(store, number), COLUMBA_ERROR_NOT_QUEUED);
    assert_int_equal(columba_store_retry(store, number), COLUMBA_ERROR_NOT_QUEUED);
    assert_int_equal(columba_store_edit(store, 99, "x", 1), COLUMBA_ERROR_UNKNOWN_MESSAGE);
    columba_list_destroy(garden);
    store_end();
}

static void what_is_being_deleted_is_not_changed_any_more(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    uint64_t number;
    assert_int_equal(queue("hello", &number), COLUMBA_ERROR_OK);
    send_all();
    node->refused_type = MESSAGE_CHANGE;
    fake_refuse(node, (struct message_status){.error = ERR_NOT_A_MEMBER});
    assert_int_equal(columba_store_delete(store, number, false), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_edit(store, number, "x", 1), COLUMBA_ERROR_MESSAGE_DELETED);
    assert_int_equal(columba_store_react(store, number, "+"), COLUMBA_ERROR_MESSAGE_DELETED);
    send_all(); /* the deletion is refused */
    assert_int_equal(columba_store_edit(store, number, "x", 1), COLUMBA_ERROR_OK);
    store_end();
}

static void what_cannot_be_sent_is_not_accepted(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    static char large[COLUMBA_BODY_MAX_BYTES + 1];
    struct columba_message_send send = {.to = "garden", .body = large, .body_bytes = sizeof(large)};
    assert_int_equal(columba_store_send(store, &send, NULL), COLUMBA_ERROR_TOO_LARGE);
    assert_true(strlen(columba_store_error(store)) > 0);
    send = (struct columba_message_send){.to = ""};
    assert_int_equal(columba_store_send(store, &send, NULL), COLUMBA_ERROR_INVALID);
    send = (struct columba_message_send){.to = "garden", .from = "bob"};
    assert_int_equal(columba_store_send(store, &send, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_store_send(store, NULL, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_store_send(NULL, &send, NULL), COLUMBA_ERROR_INVALID);
    assert_null(columba_store_messages(store, "", 0));
    assert_int_equal(status_now().queued, 0);
    store_end();
}

/* Of a store, or of none. */
static void null_is_refused_by(struct columba_store *whose)
{
    const struct columba_inbox_choice nameless = {.set = COLUMBA_INBOX_SET_PINNED};
    assert_int_equal(columba_store_send(whose, NULL, NULL), COLUMBA_ERROR_INVALID);
    assert_int_not_equal(columba_store_edit(whose, 1, NULL, 1), COLUMBA_ERROR_OK);
    assert_int_not_equal(columba_store_delete(whose, 1, false), COLUMBA_ERROR_OK);
    assert_int_not_equal(columba_store_react(whose, 1, NULL), COLUMBA_ERROR_OK);
    assert_int_not_equal(columba_store_cancel(whose, 1), COLUMBA_ERROR_OK);
    assert_int_not_equal(columba_store_retry(whose, 1), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_mark_read(whose, NULL, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_store_choose(whose, NULL), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_store_choose(whose, &nameless), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_store_set_draft(whose, NULL, NULL), COLUMBA_ERROR_INVALID);
    assert_null(columba_store_messages(whose, NULL, 0));
    assert_null(columba_store_search(whose, NULL, NULL, 0));
    assert_non_null(columba_store_error(whose));
    columba_store_status_get(whose, NULL);
    columba_store_set_callback(whose, NULL, NULL);
}

static void the_queue_takes_as_much_as_it_says(void **state)
{
    (void)state;
    char sql[300];
    file_begin();
    struct columba_client *alone = client_to(1, NULL);
    columba_store_close(opened(alone));
    snprintf(sql, sizeof(sql),
             "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < %d)"
             " INSERT INTO change (post, conversation, behind, kind, value, at_ms, state)"
             " SELECT i, zeroblob(16), 0, 1, x'', 0, 1 FROM n",
             COLUMBA_QUEUE_MAX - 1);
    file_do(sql);
    file_do("INSERT INTO message (conversation, id, state, countable, row)"
            " VALUES (zeroblob(16), zeroblob(16), 6, 0, x'')"); /* what has failed does not wait */
    store = opened(alone);
    assert_int_equal(queue("the last one", NULL), COLUMBA_ERROR_OK);
    assert_int_equal(queue("one too many", NULL), COLUMBA_ERROR_OVERLOADED);
    columba_store_close(store);
    columba_client_destroy(alone);
    file_end();
}

static void null_is_invalid_and_never_a_crash(void **state)
{
    (void)state;
    struct columba_error_info error;
    const struct columba_store_new open = {.path = "/tmp",
                                           .user = "ann",
                                           .device = "phone",
                                           .flags = COLUMBA_STORE_WITHOUT_KEYS |
                                                    COLUMBA_STORE_PLAIN_FILE};
    const struct columba_store_new hollow = {.size = 0};
    store_begin(FAKE_WELL);
    null_is_refused_by(store);
    null_is_refused_by(NULL);
    assert_null(columba_store_open(NULL, &open, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_INVALID);
    assert_null(columba_store_open(client, NULL, NULL));
    assert_null(columba_store_open(client, &hollow, NULL));
    assert_null(columba_store_conversations(NULL, 0));
    assert_int_equal(columba_list_update(NULL, NULL), 0);
    assert_int_equal(columba_list_count(NULL), 0);
    assert_null(columba_list_message(NULL, 0));
    assert_null(columba_list_conversation(NULL, 0));
    assert_false(columba_list_has_more(NULL));
    columba_list_set_limit(NULL, 1);
    columba_list_destroy(NULL);
    store_end();
    columba_store_close(NULL);
}

/* ---- lists ---- */

static void words_are_found_from_their_beginning(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    assert_int_equal(queue("The pigeons sit in the Café", NULL), COLUMBA_ERROR_OK);
    assert_int_equal(queue("no \"pigeon\" here", NULL), COLUMBA_ERROR_OK);
    static const struct {
        const char *text;
        size_t count;
    } searches[] = {{"pigeon", 2},   {"PIGEONS", 1},    {"cafe pig", 1}, {"pigeons the", 1},
                    {"here AND", 0}, {"\"pigeon\"", 2}, {"crow", 0},     {"pigeon* OR", 0}};
    for (size_t i = 0; i < sizeof(searches) / sizeof(searches[0]); i++) {
        struct columba_list *found = columba_store_search(store, searches[i].text, NULL, 0);
        columba_list_update(found, NULL);
        assert_int_equal(columba_list_count(found), searches[i].count);
        if (searches[i].count > 0) {
            assert_string_equal(columba_list_conversation(found, 0)->name, "garden");
        }
        columba_list_destroy(found);
    }
    assert_null(columba_store_search(store, " ", NULL, 0));
    assert_null(columba_store_search(store, NULL, NULL, 0));
    store_end();
}

static void what_is_being_changed_is_found_as_it_is_shown(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    uint64_t edited, deleted;
    assert_int_equal(queue("a crow sat there", &edited), COLUMBA_ERROR_OK);
    assert_int_equal(queue("another crow", &deleted), COLUMBA_ERROR_OK);
    send_all();
    assert_int_equal(found("crow"), 2);
    node->refused_type = MESSAGE_CHANGE;
    fake_refuse(node, (struct message_status){.error = ERR_NOT_A_MEMBER});
    assert_int_equal(columba_store_edit(store, edited, "a pigeon", 8), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_edit(store, edited, "a dove sat there", 16), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_delete(store, deleted, false), COLUMBA_ERROR_OK);
    assert_int_equal(found("crow"), 0);
    assert_int_equal(found("pigeon"), 0);
    assert_int_equal(found("dov"), 1);
    send_all(); /* they are refused */
    assert_int_equal(found("crow"), 2);
    assert_int_equal(found("dove"), 0);
    node->fault = FAKE_WELL;
    assert_int_equal(columba_store_retry(store, edited), COLUMBA_ERROR_OK);
    send_all();
    assert_int_equal(found("crow"), 1);
    assert_int_equal(found("dove"), 1);
    store_end();
}

static void conversations_have_their_newest_message_and_a_draft(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    struct columba_list *all = columba_store_conversations(store, 0);
    const struct columba_list_change *changes;
    assert_int_equal(columba_list_update(all, &changes), 0);
    assert_int_equal(columba_store_set_draft(store, "attic", "dear"), COLUMBA_ERROR_OK);
    assert_int_equal(queue("hello", NULL), COLUMBA_ERROR_OK);
    assert_int_equal(columba_list_update(all, &changes), 2);
    assert_int_equal(changes[0].type, COLUMBA_LIST_INSERT);
    assert_string_equal(columba_list_conversation(all, 0)->name, "garden");
    assert_string_equal(columba_list_conversation(all, 0)->newest->message.body, "hello");
    assert_string_equal(columba_list_conversation(all, 1)->draft, "dear");
    assert_null(columba_list_conversation(all, 1)->newest);
    const struct columba_message_send send = {.to = "attic", .body = "x", .body_bytes = 1};
    assert_int_equal(columba_store_send(store, &send, NULL), COLUMBA_ERROR_OK);
    size_t count = columba_list_update(all, &changes);
    assert_true(count >= 2);
    assert_int_equal(changes[0].type, COLUMBA_LIST_MOVE);
    assert_string_equal(columba_list_conversation(all, 0)->name, "attic");
    columba_list_destroy(all);
    store_end();
}

static void a_conversation_that_only_a_slip_has_named_is_not_listed(void **state)
{
    (void)state;
    store_begin(FAKE_REFUSES);
    node->refused_type = MESSAGE_SEND;
    fake_refuse(node, (struct message_status){.error = ERR_UNKNOWN_CONVERSATION});
    struct columba_list *all = columba_store_conversations(store, 0);
    uint64_t number;
    assert_int_equal(columba_store_mark_read(store, "gardne", NULL), COLUMBA_ERROR_OK);
    assert_int_equal(columba_list_update(all, NULL), 0);
    assert_int_equal(queue("hello", &number), COLUMBA_ERROR_OK);
    send_all();
    assert_int_equal(columba_list_update(all, NULL), 1);
    assert_int_equal(columba_store_cancel(store, number), COLUMBA_ERROR_OK);
    columba_list_update(all, NULL);
    assert_int_equal(columba_list_count(all), 0);
    columba_list_destroy(all);
    store_end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_queued_without_a_node_goes_out_in_order_and_once),
        cmocka_unit_test(a_message_may_change_its_text_or_go_before_it_leaves),
        cmocka_unit_test(conversations_that_keep_failing_hold_up_no_other),
        cmocka_unit_test(what_the_nodes_refuse_fails_and_may_be_sent_again),
        cmocka_unit_test(what_was_over_when_it_arrived_is_sent_again_as_a_new_message),
        cmocka_unit_test(whose_identity_is_somebody_elses_is_told_so_and_asks_no_more),
        cmocka_unit_test(what_may_have_been_stored_is_not_given_up),
        cmocka_unit_test(a_message_to_a_user_begins_their_conversation),
        cmocka_unit_test(after_a_success_the_next_failure_is_repeated_soon),
        cmocka_unit_test(changes_are_shown_at_once_and_leave_in_line),
        cmocka_unit_test(a_change_that_is_refused_is_not_shown_and_may_be_repeated),
        cmocka_unit_test(what_is_being_deleted_is_not_changed_any_more),
        cmocka_unit_test(what_cannot_be_sent_is_not_accepted),
        cmocka_unit_test(the_queue_takes_as_much_as_it_says),
        cmocka_unit_test(null_is_invalid_and_never_a_crash),
        cmocka_unit_test(words_are_found_from_their_beginning),
        cmocka_unit_test(what_is_being_changed_is_found_as_it_is_shown),
        cmocka_unit_test(conversations_have_their_newest_message_and_a_draft),
        cmocka_unit_test(a_conversation_that_only_a_slip_has_named_is_not_listed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
