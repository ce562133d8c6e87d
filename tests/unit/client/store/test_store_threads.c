/* The device store's index of threads: its cost, its count, and how an old file gets it. */
#include "client/store/chat/chat.h"
#include "proto/content.h"

#include "store_world.h"

#define PAGE_ROWS 50U

static struct id garden;
static struct id parent;

static struct id message_put(uint64_t serial, struct id reply_to, uint32_t ttl_s)
{
    const struct id bob = id_of_name(ID_USER, slice_of_text("bob"));
    const struct content content = {.type = CONTENT_TYPE_TEXT,
                                    .created_at_ms = UINT64_C(1700000000000) + serial,
                                    .sender = slice_of_text("bob"),
                                    .body = slice_of_text("word"),
                                    .reply_to = reply_to,
                                    .lifetime_s = ttl_s};
    uint8_t bytes[256];
    content_encode(&content, bytes);
    const struct message_history_row row = {.message =
                                                message_id_make(content.created_at_ms, 0, &bob),
                                            .content = slice_of(bytes, content_size(&content))};
    database_begin(&store->database, DATABASE_WRITE);
    conversation_tell(&store->database, &garden, "garden");
    post_put(store, &garden, &row, ROW_OF_NODES);
    assert_int_equal(database_end(&store->database), COLUMBA_OK);
    store_changed(store);
    return row.message;
}

static struct columba_list *thread_begin(void)
{
    store_begin(FAKE_WELL);
    garden = id_of_name(ID_CONVERSATION, slice_of_text("garden"));
    parent = message_put(0, (struct id){{0}}, 0);
    return columba_store_thread(store, 1, PAGE_ROWS);
}

static struct columba_message parent_counted(void)
{
    struct columba_list *list = columba_store_messages(store, "garden", COLUMBA_LIST_MAX_ROWS);
    columba_list_update(list, NULL);
    const struct columba_message message =
        columba_list_message(list, columba_list_count(list) - 1)->message;
    columba_list_destroy(list);
    return message;
}

static void repeated_expired_and_blocked_replies_do_not_count(void **state)
{
    (void)state;
    struct columba_list *thread = thread_begin();
    assert_null(columba_store_thread(store, 2, 0));
    const struct id reply = message_put(1, parent, 0);
    message_put(1, parent, 0);
    message_put(2, parent, 1);
    message_put(3, reply, 0);
    assert_string_equal(shown(thread), "word< ");
    assert_int_equal(parent_counted().reply_count, 1);
    assert_int_equal(columba_store_block(store, "bob", true), COLUMBA_ERROR_OK);
    assert_string_equal(shown(thread), "");
    columba_list_destroy(thread);
    store_end();
}

static void a_reply_redraws_its_parent_and_the_count_is_bounded(void **state)
{
    (void)state;
    const struct columba_list_change *changes = NULL;
    columba_list_destroy(thread_begin());
    struct columba_list *list = columba_store_messages(store, "garden", 0);
    columba_list_update(list, NULL);
    message_put(1, parent, 0);
    assert_int_equal(columba_list_update(list, &changes), 2);
    assert_int_equal(changes[1].type, COLUMBA_LIST_UPDATE);
    for (uint64_t serial = 2; serial <= COLUMBA_REPLY_COUNT_MAX; serial++) {
        message_put(serial, parent, 0);
    }
    assert_false(parent_counted().reply_count_is_at_least);
    message_put(COLUMBA_REPLY_COUNT_MAX + 1, parent, 0);
    assert_true(parent_counted().reply_count_is_at_least);
    assert_int_equal(parent_counted().reply_count, COLUMBA_REPLY_COUNT_MAX);
    columba_list_destroy(list);
    store_end();
}

static int steps_take(void)
{
    int steps = 0;
    for (unsigned i = 0; i < store->database.statement_count; i++) {
        steps += sqlite3_stmt_status(store->database.statements[i].prepared,
                                     SQLITE_STMTSTATUS_VM_STEP, 1);
    }
    return steps;
}

static int page_steps(struct columba_list *thread, const struct id *newest)
{
    const struct columba_id read = id_out(newest);
    assert_int_equal(columba_store_mark_read(store, "garden", &read), COLUMBA_ERROR_OK);
    (void)steps_take();
    columba_list_update(thread, NULL);
    assert_int_equal(columba_list_count(thread), PAGE_ROWS);
    return steps_take();
}

static void a_page_takes_the_same_steps_in_a_long_conversation(void **state)
{
    (void)state;
    struct columba_list *thread = thread_begin();
    struct id newest;
    for (uint64_t serial = 1; serial <= PAGE_ROWS + 2; serial++) {
        newest = message_put(serial * 1000, parent, 0);
    }
    const int steps = page_steps(thread, &newest);
    /* A thousand before every reply: older replies of this thread, and replies to others. */
    file_do("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)"
            " INSERT INTO message (conversation, id, state, countable, row, reply_to)"
            " SELECT conversation, CAST(substr(id, 1, 6) || printf('%010d', i) AS BLOB), 0, 1, row,"
            " iif(number = 2, reply_to, x'01') FROM message, n");
    assert_int_equal(page_steps(thread, &newest), steps);
    columba_list_destroy(thread);
    store_end();
}

static void a_migrated_file_gets_its_threads(void **state)
{
    (void)state;
    columba_list_destroy(thread_begin());
    message_put(1, parent, 0);
    columba_store_close(store);
    file_do("UPDATE message SET reply_to = NULL; UPDATE owner SET has_threads = 0");
    store = opened(client);
    assert_int_equal(parent_counted().reply_count, 1);
    store_end();
}

static void cleared_messages_do_not_return_and_queued_ones_stay(void **state)
{
    (void)state;
    columba_list_destroy(thread_begin());
    message_put(2, parent, 0);
    assert_int_equal(queue("mine", NULL), COLUMBA_ERROR_OK);
    assert_int_equal(columba_store_clear(store, "garden"), COLUMBA_ERROR_OK);
    assert_int_equal(status_now().queued, 2);
    for (uint64_t serial = 1; serial <= 3; serial++) {
        message_put(serial, parent, 0);
    }
    assert_int_equal(found("word"), 1);
    assert_int_equal(found("mine"), 1);
    store_end();
}

static void only_the_newest_membership_events_wait(void **state)
{
    (void)state;
    struct columba_membership change = {.users = (const char *[]){"bob"}, .user_count = 1};
    const struct columba_session_event event = {.name = "garden", .by = "", .membership = &change};
    store_begin(FAKE_WELL);
    for (change.total = 1; change.total <= MEMBERSHIPS_MAX + 2; change.total++) {
        memberships_keep(store, &(struct columba_session_page){.events = &event, .count = 1});
    }
    assert_int_equal(columba_store_next_membership(store)->membership->total, 3);
    assert_string_equal(columba_store_next_membership(store)->membership->users[0], "bob");
    store_end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(repeated_expired_and_blocked_replies_do_not_count),
        cmocka_unit_test(a_reply_redraws_its_parent_and_the_count_is_bounded),
        cmocka_unit_test(a_page_takes_the_same_steps_in_a_long_conversation),
        cmocka_unit_test(a_migrated_file_gets_its_threads),
        cmocka_unit_test(cleared_messages_do_not_return_and_queued_ones_stay),
        cmocka_unit_test(only_the_newest_membership_events_wait),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
