/* The device's store: what is queued goes out once and in order, what was there is shown again, and
 * a file that cannot be opened says why. */
#include "library_world.h"

#include <sqlite3.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "columba_store.h"

static char folder[64];
static char path[96];
static struct columba_store *store;

static struct columba_store_new alices(void)
{
    return (struct columba_store_new){.path = path, .user = "alice", .device = "phone"};
}

static struct columba_store *opened(struct columba_client *whose)
{
    struct columba_error_info error;
    const struct columba_store_new open = alices();
    struct columba_store *made = columba_store_open(whose, &open, &error);
    assert_string_equal(error.text, "");
    assert_non_null(made);
    return made;
}

static void file_begin(void)
{
    snprintf(folder, sizeof(folder), "/tmp/columba-store-XXXXXX");
    assert_non_null(mkdtemp(folder));
    snprintf(path, sizeof(path), "%s/alice", folder);
}

static void file_end(void)
{
    static const char *const more[] = {"", "-wal", "-shm", "-lock"};
    char name[128];
    for (unsigned i = 0; i < 4; i++) {
        snprintf(name, sizeof(name), "%s%s", path, more[i]);
        unlink(name);
    }
    assert_int_equal(rmdir(folder), 0);
}

static void file_do(const char *sql)
{
    sqlite3 *file;
    assert_int_equal(sqlite3_open(path, &file), SQLITE_OK);
    assert_int_equal(sqlite3_exec(file, sql, NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(file);
}

static void store_begin(enum fake_fault fault)
{
    file_begin();
    begin(fault, NULL);
    store = opened(client);
}

static void store_end(void)
{
    columba_store_close(store);
    end();
    file_end();
}

static enum columba_error_code queue(const char *text, uint64_t *out_number)
{
    const struct columba_message_send send = {
        .to = "garden", .body = text, .body_bytes = strlen(text)};
    return columba_store_send(store, &send, out_number);
}

static struct columba_store_status status_now(void)
{
    struct columba_store_status status;
    columba_store_status_get(store, &status);
    return status;
}

static void send_all(void)
{
    for (unsigned turn = 0; status_now().queued > 0; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(client, 1000);
    }
}

/* The texts and marks of the garden's messages, oldest first. */
static const char *shown(struct columba_list *list)
{
    static const char marks[] = "<q?vdr!";
    static char text[1000];
    size_t size = 0;
    text[0] = '\0';
    columba_list_update(list, NULL);
    for (size_t row = columba_list_count(list); row-- > 0;) {
        const struct columba_stored_message *message = columba_list_message(list, row);
        size += (size_t)snprintf(text + size, sizeof(text) - size, "%s%c ",
                                 (const char *)message->message.body, marks[message->state]);
    }
    return text;
}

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
    const struct columba_store_new open = {.path = "/tmp", .user = "ann", .device = "phone"};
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

static size_t found(const char *text)
{
    struct columba_list *list = columba_store_search(store, text, NULL, 0);
    columba_list_update(list, NULL);
    size_t count = columba_list_count(list);
    columba_list_destroy(list);
    return count;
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

/* ---- what comes ---- */

static void bob_writes(unsigned count, bool is_told)
{
    static uint64_t unix_ms = 5000;
    const struct id garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    const struct id bob = id_of_name(ID_USER, slice_of_text("bob"));
    for (unsigned i = 0; i < count; i++) {
        uint8_t bytes[64];
        char text[16];
        snprintf(text, sizeof(text), "b%u", i);
        const struct id message = message_id_make(++unix_ms, i, &bob);
        const struct content content = {.type = CONTENT_TYPE_TEXT,
                                        .created_at_ms = unix_ms,
                                        .sender = slice_of_text("bob"),
                                        .body = slice_of_text(text)};
        content_encode(&content, bytes);
        (is_told ? fake_tell : fake_store)(node, &garden, &message,
                                           slice_of(bytes, content_size(&content)));
    }
}

static void garden_is_known(uint32_t unread)
{
    node->inbox[0] = (struct message_inbox_row){
        .conversation = id_of_name(ID_CONVERSATION, slice_of_text("garden")),
        .last = node->rows[node->row_count - 1].message,
        .unread = unread,
        .has_unread = true};
    snprintf(node->inbox_names[0], sizeof(node->inbox_names[0]), "garden");
    node->inbox_count = 1;
}

static void until(struct columba_list *list, size_t count)
{
    uint64_t patience_ms = fake_unix_ms() + 30000;
    while (columba_list_count(list) != count) {
        assert_true(fake_unix_ms() < patience_ms);
        columba_dispatch(client, 1000);
        columba_list_update(list, NULL);
    }
}

static void what_a_list_lacks_is_fetched_and_holes_are_shown(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(120, false);
    garden_is_known(0);
    store = opened(client);
    struct columba_list *garden = columba_store_messages(store, "garden", 30);
    until(garden, 30);
    assert_true(columba_list_has_more(garden));
    assert_string_equal(columba_list_message(garden, 0)->message.body, "b119");
    assert_false(columba_list_message(garden, 29)->is_hole_before);
    columba_list_set_limit(garden, 500);
    until(garden, 120);
    while (columba_list_has_more(garden)) {
        columba_dispatch(client, 1000);
        columba_list_update(garden, NULL);
    }
    for (size_t row = 0; row < 120; row++) {
        assert_false(columba_list_message(garden, row)->is_hole_before);
    }
    columba_list_destroy(garden);
    columba_store_close(store);
    /* What says nothing of what lies between is no neighbour. */
    file_do("DELETE FROM span; DELETE FROM message WHERE number % 10 = 0");
    struct columba_store_new open = alices();
    open.is_read_only = true;
    store = columba_store_open(client, &open, NULL);
    garden = columba_store_messages(store, "garden", 5);
    columba_list_update(garden, NULL);
    assert_int_equal(columba_list_count(garden), 5);
    for (size_t row = 0; row < 5; row++) {
        assert_true(columba_list_message(garden, row)->is_hole_before);
    }
    columba_list_destroy(garden);
    store_end();
}

/* The connection on which it waits for news ends with any other request. */
static void device_asks_again(void)
{
    node->fault = FAKE_CLOSES_ONCE;
    assert_int_equal(finish(columba_ping(client, NULL, NULL)), COLUMBA_ERROR_OK);
}

static void what_the_nodes_cannot_tell_any_more_is_read_anew(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(3, false);
    garden_is_known(3);
    store = opened(client);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    until(garden, 3);
    pthread_mutex_lock(&node->lock);
    bob_writes(2, false);
    garden_is_known(5);
    node->has_gap = true;
    pthread_mutex_unlock(&node->lock);
    device_asks_again();
    until(garden, 5);
    columba_list_destroy(garden);
    store_end();
}

static void what_another_device_deletes_for_the_user_goes_here_too(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(3, false);
    garden_is_known(3);
    store = opened(client);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    until(garden, 3);
    pthread_mutex_lock(&node->lock);
    node->hides = node->rows[1].message;
    node->told[node->told_count++] = node->hides;
    pthread_mutex_unlock(&node->lock);
    device_asks_again();
    until(garden, 2);
    assert_string_equal(shown(garden), "b0< b2< ");
    columba_list_destroy(garden);
    store_end();
}

static unsigned called;

static void on_change(struct columba_store *whose, void *user)
{
    assert_ptr_equal(whose, store);
    assert_ptr_equal(user, &called);
    called++;
}

static void unread_messages_are_counted_as_the_nodes_count_them(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(7, false);
    garden_is_known(4);
    bob_writes(3, true); /* these come as news, and are in no inbox yet */
    store = opened(client);
    columba_store_set_callback(store, on_change, &called);
    struct columba_list *all = columba_store_conversations(store, 0);
    until(all, 1);
    while (columba_list_conversation(all, 0)->unread != 7) {
        columba_dispatch(client, 1000);
        columba_list_update(all, NULL);
    }
    assert_true(called > 0);
    assert_string_equal(columba_list_conversation(all, 0)->newest->message.body, "b2");
    assert_int_equal(columba_store_mark_read(store, "garden", NULL), COLUMBA_ERROR_OK);
    columba_list_update(all, NULL);
    assert_int_equal(columba_list_conversation(all, 0)->unread, 0);
    while (node->asked[MESSAGE_MARK_READ] == 0) {
        columba_dispatch(client, 1000);
    }
    assert_true(id_equal(&node->last_up_to, &node->rows[9].message));
    columba_list_destroy(all);
    store_end();
}

static void until_pinned(struct columba_list *all, bool is_pinned)
{
    for (unsigned turn = 0; columba_list_conversation(all, 0)->is_pinned != is_pinned; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(client, 1000);
        columba_list_update(all, NULL);
    }
}

static void a_marker_that_the_cluster_cannot_take_now_is_sent_again(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(2, false);
    garden_is_known(2);
    store = opened(client);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    until(garden, 2);
    node->refused_type = MESSAGE_MARK_READ;
    fake_refuse(node, (struct message_status){.error = ERR_UNAVAILABLE});
    assert_int_equal(columba_store_mark_read(store, "garden", NULL), COLUMBA_ERROR_OK);
    for (unsigned turn = 0; node->asked[MESSAGE_MARK_READ] < 2; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(client, 10);
    }
    columba_list_destroy(garden);
    store_end();
}

static void what_a_user_chooses_is_told_and_heard(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(1, false);
    garden_is_known(1);
    node->inbox[0].muted_until_ms = 77;
    store = opened(client);
    struct columba_list *all = columba_store_conversations(store, 0);
    until(all, 1);
    assert_int_equal(columba_list_conversation(all, 0)->muted_until_ms, 77);
    const struct columba_inbox_choice choice = {
        .conversation = "garden", .set = COLUMBA_INBOX_SET_PINNED, .is_pinned = true};
    assert_int_equal(columba_store_choose(store, &choice), COLUMBA_ERROR_OK);
    columba_list_update(all, NULL);
    assert_true(columba_list_conversation(all, 0)->is_pinned);
    while (node->asked[MESSAGE_INBOX_SET] == 0) {
        columba_dispatch(client, 1000);
    }
    pthread_mutex_lock(&node->lock);
    assert_true(node->last_choice.is_pinned);
    assert_int_equal(node->last_choice.choices, COLUMBA_INBOX_SET_PINNED);
    pthread_mutex_unlock(&node->lock);
    /* Another device pins it, then takes it down. */
    for (uint8_t i = 1; i <= 2; i++) {
        pthread_mutex_lock(&node->lock);
        node->inbox[0].is_pinned = i == 1;
        node->told[node->told_count++] = (struct id){{0, i}};
        pthread_mutex_unlock(&node->lock);
        device_asks_again();
        until_pinned(all, i == 1);
    }
    assert_int_equal(columba_store_choose(store, &(struct columba_inbox_choice){.set = 1}),
                     COLUMBA_ERROR_INVALID);
    columba_list_destroy(all);
    store_end();
}

static void a_request_stands_apart_until_it_is_accepted(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(1, false);
    garden_is_known(1);
    pthread_mutex_lock(&node->lock);
    node->inbox[0].is_request = true;
    pthread_mutex_unlock(&node->lock);
    store = opened(client);
    struct columba_list *all = columba_store_conversations(store, 0);
    struct columba_list *requests = columba_store_requests(store, 0);
    until(requests, 1);
    columba_list_update(all, NULL);
    assert_int_equal(columba_list_count(all), 0);
    assert_true(columba_list_conversation(requests, 0)->is_request);
    const struct columba_inbox_choice choice = {.conversation = "garden",
                                                .set = COLUMBA_INBOX_SET_ACCEPTED};
    assert_int_equal(columba_store_choose(store, &choice), COLUMBA_ERROR_OK);
    columba_list_update(all, NULL);
    columba_list_update(requests, NULL);
    assert_int_equal(columba_list_count(all), 1);
    assert_int_equal(columba_list_count(requests), 0);
    columba_list_destroy(requests);
    columba_list_destroy(all);
    store_end();
}

static uint64_t number_in_file(const char *sql);

static void until_exactly(struct columba_list *list, size_t count)
{
    for (unsigned turn = 0; columba_list_update(list, NULL), columba_list_count(list) != count;
         turn++) {
        assert_true(turn < 1000);
        columba_dispatch(client, 1000);
    }
}

static void what_a_blocked_user_writes_in_a_group_is_hidden_and_not_unread(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(3, false);
    garden_is_known(3);
    store = opened(client);
    struct columba_list *all = columba_store_conversations(store, 0);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    until(all, 1);
    until(garden, 3);
    assert_int_equal(columba_store_block(store, "alice", true), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_store_block(store, "bob", true), COLUMBA_ERROR_OK);
    assert_string_equal(shown(garden), "");
    assert_int_equal(columba_list_conversation(garden, 0)->unread, 0);
    assert_int_equal(found("b1"), 0);
    for (unsigned turn = 0; number_in_file("SELECT count(*) FROM blocked WHERE is_chosen") > 0;
         turn++) {
        assert_true(turn < 1000);
        columba_dispatch(client, 1000);
    }
    columba_list_destroy(garden);
    columba_list_destroy(all);
    columba_store_close(store);

    pthread_mutex_lock(&node->lock);
    assert_int_equal(node->contact.rule, COLUMBA_CONTACT_BLOCKED);
    node->contact.rule = COLUMBA_CONTACT_ALLOWED; /* on another device */
    pthread_mutex_unlock(&node->lock);
    store = opened(client);
    garden = columba_store_messages(store, "garden", 0);
    assert_string_equal(shown(garden), "");
    until_exactly(garden, 3);
    columba_list_destroy(garden);
    store_end();
}

static void whom_another_device_has_blocked_is_hidden_here_too(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(2, false);
    garden_is_known(2);
    store = opened(client);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    until(garden, 2);
    columba_list_destroy(garden);
    columba_store_close(store);
    pthread_mutex_lock(&node->lock);
    node->contact = (struct message_contact_row){slice_of_text("bob"), COLUMBA_CONTACT_BLOCKED};
    pthread_mutex_unlock(&node->lock);
    store = opened(client);
    garden = columba_store_messages(store, "garden", 0);
    until_exactly(garden, 0);
    columba_list_destroy(garden);
    store_end();
}

static void pin_choose(bool is_pinned)
{
    const struct columba_inbox_choice choice = {
        .conversation = "garden", .set = COLUMBA_INBOX_SET_PINNED, .is_pinned = is_pinned};
    assert_int_equal(columba_store_choose(store, &choice), COLUMBA_ERROR_OK);
}

static bool node_has_unpinned(void)
{
    pthread_mutex_lock(&node->lock);
    bool has = node->last_choice.choices != 0 && !node->last_choice.is_pinned;
    pthread_mutex_unlock(&node->lock);
    return has;
}

/* The answer is to the first choice, and no word about the second one. */
static void who_thinks_better_of_a_choice_that_is_on_its_way_is_heard(void **state)
{
    (void)state;
    store_begin(FAKE_REFUSES);
    node->refused_type = MESSAGE_INBOX_SET;
    fake_refuse(node, (struct message_status){.error = ERR_OVERLOADED});
    pin_choose(true);
    for (unsigned turn = 0; node->asked[MESSAGE_INBOX_SET] == 0; turn++) {
        assert_true(turn < 1000);
        columba_dispatch(client, 10);
    }
    pin_choose(false);
    node->fault = FAKE_WELL;
    for (unsigned turn = 0; !node_has_unpinned(); turn++) {
        assert_true(turn < 1000);
        columba_dispatch(client, 10);
    }
    store_end();
}

static void happens(uint8_t kind, const char *title)
{
    pthread_mutex_lock(&node->lock);
    snprintf(node->title, sizeof(node->title), "%s", title);
    node->told[node->told_count++] = fake_happening(kind);
    pthread_mutex_unlock(&node->lock);
    device_asks_again();
}

static void until_titled(struct columba_list *all, const char *title)
{
    uint64_t patience_ms = fake_unix_ms() + 30000;
    while (strcmp(columba_list_conversation(all, 0)->title, title) != 0) {
        assert_true(fake_unix_ms() < patience_ms);
        columba_dispatch(client, 1000);
        columba_list_update(all, NULL);
    }
}

static void a_conversation_is_called_as_its_members_call_it(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(1, false);
    garden_is_known(1);
    store = opened(client);
    struct columba_list *all = columba_store_conversations(store, 0);
    until(all, 1);
    assert_string_equal(columba_list_conversation(all, 0)->title, "garden");
    happens(HAPPENED_ACT, "Herbs and such");
    until_titled(all, "Herbs and such");
    assert_false(columba_list_conversation(all, 0)->has_left);
    happens(HAPPENED_LEFT, "Herbs only");
    until_titled(all, "Herbs only");
    assert_true(columba_list_conversation(all, 0)->has_left);
    columba_list_destroy(all);
    store_end();
}

/* ---- what the file cannot count by itself ---- */

static void until_unread(struct columba_list *all, uint32_t unread)
{
    uint64_t patience_ms = fake_unix_ms() + 30000;
    while (columba_list_conversation(all, 0)->unread != unread) {
        assert_true(fake_unix_ms() < patience_ms);
        columba_dispatch(client, 1000);
        columba_list_update(all, NULL);
    }
}

/* All that bob has written is unread; of more than a page, the oldest are not in the file. */
static struct columba_list *garden_unread(uint32_t count)
{
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(count, false);
    garden_is_known(count);
    snprintf(node->title, sizeof(node->title), "Herbs");
    store = opened(client);
    struct columba_list *all = columba_store_conversations(store, 0);
    until(all, 1);
    until_unread(all, count);
    until_titled(all, "Herbs");
    return all;
}

/* The program has slept for longer than the nodes keep events. */
static void after_a_gap_the_conversations_are_read_anew(void **state)
{
    (void)state;
    struct columba_list *all = garden_unread(3);
    pthread_mutex_lock(&node->lock);
    node->inbox[0].unread = 1;
    snprintf(node->title, sizeof(node->title), "Weeds");
    node->has_gap = true;
    pthread_mutex_unlock(&node->lock);
    device_asks_again();
    until_unread(all, 1);
    until_titled(all, "Weeds");
    columba_list_destroy(all);
    store_end();
}

/* Of bob's message of this number a device is told; the nodes count so many then. */
static void garden_tells(struct columba_list *all, size_t row, struct id *as, uint32_t unread)
{
    pthread_mutex_lock(&node->lock);
    node->told[node->told_count++] = node->rows[row].message;
    if (as != NULL) {
        *as = node->rows[row].message;
    }
    node->inbox[0].marker = node->marker;
    node->inbox[0].unread = unread;
    pthread_mutex_unlock(&node->lock);
    device_asks_again();
    until_unread(all, unread);
    columba_list_destroy(all);
}

static void a_message_that_comes_late_is_unread(void **state)
{
    (void)state;
    garden_tells(garden_unread(120), 10, NULL, 121);
    store_end();
}

static void what_is_unread_behind_a_marker_need_not_be_in_the_file(void **state)
{
    (void)state;
    struct columba_list *all = garden_unread(120);
    garden_tells(all, 9, &node->marker, 110);
    store_end();
}

static void what_another_device_hides_need_not_be_in_the_file(void **state)
{
    (void)state;
    struct columba_list *all = garden_unread(120);
    garden_tells(all, 9, &node->hides, 119);
    store_end();
}

/* The nodes would refuse a marker there, and never hear of what was read. */
static void the_marker_does_not_go_to_a_message_that_is_not_stored(void **state)
{
    (void)state;
    struct columba_list *all = garden_unread(2);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    until(garden, 2);
    node->refused_type = MESSAGE_SEND;
    fake_refuse(node, (struct message_status){.error = ERR_NOT_ALLOWED});
    assert_int_equal(queue("me too", NULL), COLUMBA_ERROR_OK);
    send_all();
    assert_int_equal(columba_store_mark_read(store, "garden", NULL), COLUMBA_ERROR_OK);
    columba_list_update(all, NULL);
    assert_memory_equal(&columba_list_conversation(all, 0)->marker, &node->rows[1].message, 16);
    columba_list_destroy(garden);
    columba_list_destroy(all);
    store_end();
}

static void whoever_has_just_spoken_is_not_writing(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(1, true);
    garden_is_known(1);
    node->inbox[0].is_pinned = true;
    node->told[node->told_count++] = fake_happening(HAPPENED_TYPING); /* overtaken by his message */
    node->told[node->told_count++] = (struct id){{0, 1}};
    store = opened(client);
    struct columba_list *all = columba_store_conversations(store, 0);
    until(all, 1);
    until_pinned(all, true);
    assert_string_equal(columba_list_conversation(all, 0)->newest->message.body, "b0");
    assert_string_equal(columba_list_conversation(all, 0)->typing, "");
    columba_list_destroy(all);
    store_end();
}

/* From when bob has read what was sent until it is shown. */
static uint64_t read_after_ms(struct columba_list *garden)
{
    unsigned asked = node->asked[MESSAGE_MEMBERS_READ];
    assert_int_equal(queue("hello", NULL), COLUMBA_ERROR_OK);
    for (uint64_t patience_ms = fake_unix_ms() + 30000;
         status_now().queued > 0 || node->asked[MESSAGE_MEMBERS_READ] == asked;) {
        assert_true(fake_unix_ms() < patience_ms);
        columba_dispatch(client, 10);
        columba_list_update(garden, NULL);
    }
    pthread_mutex_lock(&node->lock);
    node->bob_read = node->rows[node->row_count - 1].message;
    node->told[node->told_count++] = fake_happening(HAPPENED_READ);
    pthread_mutex_unlock(&node->lock);
    uint64_t since_ms = fake_unix_ms();
    device_asks_again();
    while (columba_list_message(garden, 0)->state != COLUMBA_MESSAGE_READ) {
        assert_true(fake_unix_ms() < since_ms + 30000);
        columba_dispatch(client, 10);
        columba_list_update(garden, NULL);
    }
    return fake_unix_ms() - since_ms;
}

static void what_another_one_has_read_is_shown_soon(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(1, false);
    garden_is_known(1);
    store = opened(client);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    /* Nearly at once, if the machine is not busy; unheard it would be asked for after five
     * seconds. */
    for (unsigned tries = 0; read_after_ms(garden) >= 3000; tries++) {
        assert_true(tries < 2);
    }
    columba_list_destroy(garden);
    store_end();
}

static void a_conversation_that_is_not_here_yet_has_its_texts(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    columba_list_update(garden, NULL);
    const struct columba_stored_conversation *shown = columba_list_conversation(garden, 0);
    assert_non_null(shown);
    assert_string_equal(shown->name, "garden");
    const char *const texts[] = {shown->name, shown->title, shown->draft, shown->typing};
    for (unsigned i = 0; i < 4; i++) {
        assert_non_null(texts[i]);
    }
    columba_list_destroy(garden);
    store_end();
}

static void a_draft_is_told_as_it_is(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    static const char *const drafts[] = {"dear", "dear bob", "d", "dear bob, where are you"};
    for (unsigned i = 0; i < 4; i++) {
        unsigned asked = node->asked[MESSAGE_INBOX_SET];
        assert_int_equal(queue("something else meanwhile", NULL), COLUMBA_ERROR_OK);
        send_all();
        assert_int_equal(
            finish(columba_inbox_set(client,
                                     &(struct columba_inbox_choice){.user = "alice",
                                                                    .conversation = "garden",
                                                                    .set = COLUMBA_INBOX_SET_DRAFT,
                                                                    .draft = drafts[i]},
                                     NULL)),
            COLUMBA_ERROR_OK);
        assert_int_equal(node->asked[MESSAGE_INBOX_SET], asked + 1);
        assert_int_equal(node->last_draft[0], 0); /* not sealed */
        assert_string_equal(node->last_draft + 1, drafts[i]);
    }
    store_end();
}

/* ---- what goes ---- */

/* In the file or its journal, anywhere. */
static bool file_has(const char *text)
{
    static const char *const parts[] = {"", "-wal"};
    static char bytes[4 * 1024 * 1024];
    bool has = false;
    for (unsigned i = 0; i < 2; i++) {
        char name[128];
        snprintf(name, sizeof(name), "%s%s", path, parts[i]);
        FILE *file = fopen(name, "r");
        size_t size = file != NULL ? fread(bytes, 1, sizeof(bytes), file) : 0;
        has = has || memmem(bytes, size, text, strlen(text)) != NULL;
        if (file != NULL) {
            fclose(file);
        }
    }
    return has;
}

static void a_message_goes_at_its_time(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    const struct columba_envelope envelope = {.lifetime_s = 1};
    const struct columba_message_send send = {
        .to = "garden", .body = "sesame", .body_bytes = 6, .envelope = &envelope};
    assert_int_equal(queue("stays", NULL), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_send(store, &send, NULL), COLUMBA_ERROR_OK);
    send_all();
    assert_string_equal(shown(garden), "staysv sesamev ");
    assert_true(file_has("sesame"));
    for (unsigned turn = 0; columba_list_count(garden) > 1 || file_has("sesame"); turn++) {
        assert_true(turn < 10000);
        columba_dispatch(client, 1000);
        columba_list_update(garden, NULL);
    }
    assert_string_equal(shown(garden), "staysv ");
    columba_list_destroy(garden);
    store_end();
}

static void what_is_deleted_leaves_the_file(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    uint64_t first, second;
    assert_int_equal(queue("sesame", &first), COLUMBA_ERROR_OK);
    assert_int_equal(queue("abracadabra", &second), COLUMBA_ERROR_OK);
    assert_int_equal(queue("hello", NULL), COLUMBA_ERROR_OK);
    send_all();
    assert_int_equal(columba_store_delete(store, first, false), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_delete(store, second, true), COLUMBA_ERROR_OK);
    send_all();
    for (unsigned turn = 0; file_has("sesame") || file_has("abracadabra"); turn++) {
        assert_true(turn < 10000);
        columba_dispatch(client, 1000);
    }
    assert_true(file_has("hello"));
    store_end();
}

static uint64_t number_in_file(const char *sql)
{
    sqlite3 *file;
    sqlite3_stmt *statement;
    assert_int_equal(sqlite3_open(path, &file), SQLITE_OK);
    assert_int_equal(sqlite3_prepare_v2(file, sql, -1, &statement, NULL), SQLITE_OK);
    assert_int_equal(sqlite3_step(statement), SQLITE_ROW);
    uint64_t number = (uint64_t)sqlite3_column_int64(statement, 0);
    sqlite3_finalize(statement);
    sqlite3_close(file);
    return number;
}

static void a_store_keeps_what_it_is_told_to(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(400, false);
    garden_is_known(400);
    store = opened(client);
    struct columba_list *garden = columba_store_messages(store, "garden", 500);
    until(garden, 400);
    columba_list_destroy(garden);
    columba_store_close(store);
    struct columba_store_new open = alices();
    open.keep_messages = 30;
    /* What a list shows stays. */
    store = columba_store_open(client, &open, NULL);
    garden = columba_store_messages(store, "garden", 500);
    for (unsigned turn = 0; turn < 20; turn++) {
        columba_dispatch(client, 5);
    }
    assert_int_equal(number_in_file("SELECT count(*) FROM message"), 400);
    columba_list_destroy(garden);
    columba_store_close(store);
    store = columba_store_open(client, &open, NULL);
    fake_refuse(node, (struct message_status){.error = ERR_OVERLOADED});
    assert_int_equal(queue("waits", NULL), COLUMBA_ERROR_OK);
    for (unsigned turn = 0; number_in_file("SELECT count(*) FROM message") > 31; turn++) {
        assert_true(turn < 10000);
        columba_dispatch(client, 1000);
    }
    node->fault = FAKE_WELL;
    send_all();
    assert_int_equal(node->row_count, 401);
    /* Shown again, it comes again, and stays as long as it is shown. */
    garden = columba_store_messages(store, "garden", 500);
    until(garden, 401);
    struct columba_list *all = columba_store_conversations(store, 0);
    columba_list_update(all, NULL);
    assert_int_equal(columba_list_conversation(all, 0)->unread, 400);
    columba_list_destroy(all);
    columba_list_destroy(garden);
    store_end();
}

/* ---- opening ---- */

static void refused(const struct columba_store_new *open, enum columba_error_code code,
                    const char *text)
{
    struct columba_error_info error;
    assert_null(columba_store_open(client, open, &error));
    assert_int_equal(error.code, code);
    assert_non_null(strstr(error.text, text));
}

static void a_file_is_for_one_process_and_one_device(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    struct columba_store_new open = alices();
    struct stat about;
    assert_int_equal(stat(path, &about), 0);
    assert_int_equal(about.st_mode & 0777, 0600);
    refused(&open, COLUMBA_ERROR_IN_USE, "another process");
    assert_int_equal(queue("hello", NULL), COLUMBA_ERROR_OK);
    open.is_read_only = true;
    struct columba_store *reader = columba_store_open(client, &open, NULL);
    assert_non_null(reader);
    struct columba_list *garden = columba_store_messages(reader, "garden", 0);
    columba_list_update(garden, NULL);
    assert_int_equal(columba_list_count(garden), 1);
    columba_list_destroy(garden);
    assert_int_equal(columba_store_set_draft(reader, "garden", "x"), COLUMBA_ERROR_INVALID);
    columba_store_close(reader);
    columba_store_close(store);

    open = (struct columba_store_new){.path = path, .user = "bob", .device = "phone"};
    refused(&open, COLUMBA_ERROR_WRONG_STORE, "\"alice\"");
    open = (struct columba_store_new){.path = path, .user = "alice", .device = "tablet"};
    refused(&open, COLUMBA_ERROR_WRONG_STORE, "\"phone\"");
    open = (struct columba_store_new){.path = path, .user = "", .device = "tablet"};
    refused(&open, COLUMBA_ERROR_INVALID, "user");
    open = (struct columba_store_new){.path = "/nowhere/at/all", .user = "a", .device = "b"};
    refused(&open, COLUMBA_ERROR_NOT_FOUND, "/nowhere/at/all");
    store = opened(client);
    store_end();
}

static void after_a_fork_the_store_is_the_parents(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    pid_t child = fork();
    if (child == 0) {
        bool is_refused = queue("from the child", NULL) == COLUMBA_ERROR_INVALID &&
                          columba_store_messages(store, "garden", 0) == NULL &&
                          columba_list_update(garden, NULL) == 0;
        columba_list_destroy(garden);
        columba_store_close(store);
        columba_client_destroy(client);
        _exit(is_refused ? 0 : 1);
    }
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    const struct columba_store_new open = alices();
    refused(&open, COLUMBA_ERROR_IN_USE, "another process");
    assert_int_equal(queue("from the parent", NULL), COLUMBA_ERROR_OK);
    send_all();
    assert_string_equal(shown(garden), "from the parentv ");
    columba_list_destroy(garden);
    store_end();
}

static void a_file_that_is_no_store_is_left_alone(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    columba_store_close(store);
    const struct columba_store_new open = alices();
    file_do("PRAGMA user_version = 99");
    refused(&open, COLUMBA_ERROR_NEWER_FORMAT, "99");
    file_do("PRAGMA user_version = 2");
    refused(&open, COLUMBA_ERROR_OLDER_FORMAT, "an older version");
    file_do("PRAGMA user_version = 5; PRAGMA application_id = 7");
    refused(&open, COLUMBA_ERROR_WRONG_STORE, "another program");
    FILE *text = fopen(path, "w");
    for (unsigned i = 0; i < 1000; i++) {
        fputs("dear diary, ", text);
    }
    fclose(text);
    refused(&open, COLUMBA_ERROR_WRONG_STORE, "no store");
    struct stat about;
    assert_int_equal(stat(path, &about), 0);
    assert_int_equal(about.st_size, 12000);
    unlink(path);
    store = opened(client);
    store_end();
}

/* Everything behind the first page, where the tables' names stand. */
static void file_damage(void)
{
    FILE *file = fopen(path, "r+");
    assert_int_equal(fseek(file, 0, SEEK_END), 0);
    long size = ftell(file);
    fseek(file, 4096, SEEK_SET);
    for (long at = 4096; at < size; at++) {
        fputc((int)(at * 7 % 251), file);
    }
    fclose(file);
}

static void a_damaged_file_says_so_and_is_not_written(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    assert_int_equal(queue("hello", NULL), COLUMBA_ERROR_OK);
    send_all();
    columba_store_close(store);
    file_damage();
    const struct columba_store_new open = alices();
    refused(&open, COLUMBA_ERROR_CORRUPT, ".recover");
    unlink(path);
    store = opened(client);
    store_end();
}

static void any_path_is_that_of_a_file(void **state)
{
    (void)state;
    file_begin();
    char *before = getcwd(NULL, 0);
    assert_int_equal(chdir(folder), 0);
    snprintf(path, sizeof(path), ":memory:");
    begin(FAKE_WELL, NULL);
    store = opened(client);
    assert_int_equal(queue("kept", NULL), COLUMBA_ERROR_OK);
    columba_store_close(store);
    store = opened(client);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    columba_list_update(garden, NULL);
    assert_int_equal(columba_list_count(garden), 1);
    columba_list_destroy(garden);
    store_end();
    assert_int_equal(chdir(before), 0);
    free(before);
}

/* Whatever stands in a row: what is shown has a state that there is, and nothing is deleted. */
static void values_that_no_store_writes_are_harmless(void **state)
{
    (void)state;
    static const char *const damages[] = {
        "UPDATE message SET state = 77",
        "UPDATE message SET state = -1",
        "UPDATE message SET state = 'x', failure = 4000000000, failure_text = x'ff00'",
        "UPDATE message SET conversation = x'00', id = 7",
        "UPDATE message SET conversation = zeroblob(17), state = 1",
        "UPDATE message SET id = x'', gone_ms = -1",
        "UPDATE message SET row = zeroblob(100000)",
        "UPDATE message SET row = ''",
        "UPDATE change SET kind = 99, state = 1",
        "UPDATE change SET kind = -1, state = 1",
        "UPDATE change SET conversation = zeroblob(17), state = 1",
        "UPDATE change SET state = 77",
        "UPDATE change SET value = zeroblob(100000), state = 1",
        "UPDATE change SET post = 99999, state = 1",
        "UPDATE conversation SET name = x'ff1b5b', activity = 7, last = 'x', marker = 1.5",
        "UPDATE conversation SET unread = -5, draft = x'00ff', seen = 'z', delivered = ''",
        "UPDATE span SET low = 7, high = x''",
        "UPDATE owner SET cursor = zeroblob(100000)",
        "UPDATE owner SET cursor = 'x', old_words = -7",
    };
    for (size_t i = 0; i < sizeof(damages) / sizeof(damages[0]); i++) {
        uint64_t number;
        store_begin(FAKE_WELL);
        assert_int_equal(queue("hello", &number), COLUMBA_ERROR_OK);
        send_all();
        assert_int_equal(columba_store_react(store, number, "!"), COLUMBA_ERROR_OK);
        columba_store_close(store);
        file_do(damages[i]);
        store = opened(client);
        struct columba_list *lists[] = {columba_store_conversations(store, 0),
                                        columba_store_messages(store, "garden", 0),
                                        columba_store_search(store, "hello", NULL, 0)};
        for (unsigned turn = 0; turn < 30; turn++) {
            columba_dispatch(client, 10);
            for (unsigned l = 0; l < 3; l++) {
                columba_list_update(lists[l], NULL);
                for (size_t row = 0; l > 0 && row < columba_list_count(lists[l]); row++) {
                    const struct columba_stored_message *message =
                        columba_list_message(lists[l], row);
                    assert_in_range(message->state, 0, COLUMBA_MESSAGE_FAILED);
                    assert_in_range(message->change, 0, COLUMBA_MESSAGE_FAILED);
                    assert_false(message->message.is_deleted);
                }
            }
        }
        for (unsigned l = 0; l < 3; l++) {
            columba_list_destroy(lists[l]);
        }
        store_end();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_was_queued_without_a_node_goes_out_in_order_and_once),
        cmocka_unit_test(a_message_may_change_its_text_or_go_before_it_leaves),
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
        cmocka_unit_test(what_a_list_lacks_is_fetched_and_holes_are_shown),
        cmocka_unit_test(what_the_nodes_cannot_tell_any_more_is_read_anew),
        cmocka_unit_test(what_another_device_deletes_for_the_user_goes_here_too),
        cmocka_unit_test(a_conversation_is_called_as_its_members_call_it),
        cmocka_unit_test(after_a_gap_the_conversations_are_read_anew),
        cmocka_unit_test(a_message_that_comes_late_is_unread),
        cmocka_unit_test(what_is_unread_behind_a_marker_need_not_be_in_the_file),
        cmocka_unit_test(what_another_device_hides_need_not_be_in_the_file),
        cmocka_unit_test(the_marker_does_not_go_to_a_message_that_is_not_stored),
        cmocka_unit_test(whoever_has_just_spoken_is_not_writing),
        cmocka_unit_test(unread_messages_are_counted_as_the_nodes_count_them),
        cmocka_unit_test(what_a_user_chooses_is_told_and_heard),
        cmocka_unit_test(a_request_stands_apart_until_it_is_accepted),
        cmocka_unit_test(what_a_blocked_user_writes_in_a_group_is_hidden_and_not_unread),
        cmocka_unit_test(whom_another_device_has_blocked_is_hidden_here_too),
        cmocka_unit_test(a_marker_that_the_cluster_cannot_take_now_is_sent_again),
        cmocka_unit_test(who_thinks_better_of_a_choice_that_is_on_its_way_is_heard),
        cmocka_unit_test(what_another_one_has_read_is_shown_soon),
        cmocka_unit_test(a_conversation_that_is_not_here_yet_has_its_texts),
        cmocka_unit_test(a_draft_is_told_as_it_is),
        cmocka_unit_test(a_message_goes_at_its_time),
        cmocka_unit_test(what_is_deleted_leaves_the_file),
        cmocka_unit_test(a_store_keeps_what_it_is_told_to),
        cmocka_unit_test(a_file_is_for_one_process_and_one_device),
        cmocka_unit_test(after_a_fork_the_store_is_the_parents),
        cmocka_unit_test(a_file_that_is_no_store_is_left_alone),
        cmocka_unit_test(a_damaged_file_says_so_and_is_not_written),
        cmocka_unit_test(any_path_is_that_of_a_file),
        cmocka_unit_test(values_that_no_store_writes_are_harmless),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
