/* Lists that are centered on a message: what they show, fetch and cost. */
#include "client/store/internal.h"
#include "proto/content.h"

#include "store_world.h"

static struct columba_id id_of_row(size_t row)
{
    return id_out(&node->rows[row].message);
}

static void settle(struct columba_list *list)
{
    const uint64_t patience_ms = fake_unix_ms() + 30000;
    columba_list_update(list, NULL);
    while (columba_list_is_loading(list) || status_now().state != COLUMBA_STORE_LIVE) {
        assert_true(fake_unix_ms() < patience_ms);
        columba_dispatch(client, 100);
        columba_list_update(list, NULL);
    }
}

static void move_to_row(struct columba_list *list, size_t row)
{
    assert_int_equal(columba_list_move_to(list, columba_list_message(list, row)->number),
                     COLUMBA_ERROR_OK);
    settle(list);
}

/* The nodes have `count` messages, and the file only the newest page. */
static struct columba_list *garden_begin(unsigned count)
{
    file_begin();
    begin(FAKE_WELL, NULL);
    bob_writes(count, false);
    store = opened(client);
    struct columba_list *list = columba_store_messages(store, "garden", 5);
    until(list, 5);
    settle(list);
    return list;
}

static void a_window_fetches_around_a_message_and_not_the_way_there(void **state)
{
    (void)state;
    struct columba_list *list = garden_begin(400);
    const struct columba_id center = id_of_row(20);
    assert_false(columba_list_has_newer(list));
    assert_int_equal(columba_list_move_to_id(list, &center), COLUMBA_ERROR_OK);
    columba_list_update(list, NULL);
    assert_true(columba_list_is_loading(list));
    settle(list);
    assert_string_equal(shown(list), "b18< b19< b20< b21< b22< ");
    assert_true(columba_list_has_newer(list) && columba_list_has_more(list));
    assert_int_equal(found("b200"), 0);

    assert_int_equal(columba_list_move_to_id(list, NULL), COLUMBA_ERROR_OK);
    assert_string_equal(shown(list), "b395< b396< b397< b398< b399< ");
    assert_false(columba_list_has_newer(list));
    columba_list_destroy(list);
    store_end();
}

static void scrolling_through_a_hole_skips_nothing_in_either_direction(void **state)
{
    (void)state;
    struct columba_list *list = garden_begin(200);
    const struct columba_id first = id_of_row(0);
    assert_int_equal(columba_list_move_to_id(list, &first), COLUMBA_ERROR_OK);
    settle(list);
    assert_false(columba_list_has_more(list));
    size_t newest = 2;
    for (; columba_list_has_newer(list); newest = newest + 2 < 199 ? newest + 2 : 199) {
        assert_memory_equal(&columba_list_message(list, 0)->message.id, &node->rows[newest].message,
                            ID_BYTES);
        move_to_row(list, 0);
    }
    assert_int_equal(newest, 199);
    while (columba_list_has_more(list)) {
        assert_int_equal(columba_list_count(list), 5);
        move_to_row(list, 4);
    }
    assert_memory_equal(&columba_list_message(list, columba_list_count(list) - 1)->message.id,
                        &first, ID_BYTES);
    columba_list_destroy(list);
    store_end();
}

static void a_window_stays_in_place_and_follows_its_center_out_of_the_queue(void **state)
{
    (void)state;
    struct columba_list *list = garden_begin(20);
    uint64_t number = 0;
    move_to_row(list, 4);
    assert_int_equal(queue("mine", &number), COLUMBA_ERROR_OK);
    assert_int_equal(columba_list_update(list, NULL), 0);
    assert_int_equal(columba_list_move_to(list, number), COLUMBA_ERROR_OK);
    assert_string_equal(shown(list), "b16< b17< b18< b19< mine? ");
    for (unsigned i = 0; i < 3; i++) {
        assert_int_equal(queue("more", NULL), COLUMBA_ERROR_OK);
    }
    send_all();
    assert_string_equal(shown(list), "b18< b19< minev morev morev ");
    assert_true(columba_list_has_newer(list));
    columba_list_destroy(list);
    store_end();
}

static void search_results_and_threads_are_windows_too(void **state)
{
    (void)state;
    struct columba_list *list = garden_begin(20);
    const uint64_t parent = columba_list_message(list, 0)->number;
    struct columba_list *hits = columba_store_search(store, "b1", NULL, 3);
    assert_string_equal(shown(hits), "b17< b18< b19< ");
    move_to_row(hits, 2);
    assert_string_equal(shown(hits), "b16< b17< b18< ");
    assert_true(columba_list_has_newer(hits));

    for (const char *text = "vwxyz"; *text != '\0'; text++) {
        const struct columba_message_send send = {.to = "garden", .body = text, .body_bytes = 1};
        assert_int_equal(columba_store_reply(store, parent, &send, NULL), COLUMBA_ERROR_OK);
    }
    struct columba_list *thread = columba_store_thread(store, parent, 3);
    assert_string_equal(shown(thread), "xq yq zq ");
    assert_int_equal(columba_list_move_to(thread, columba_list_message(thread, 2)->number),
                     COLUMBA_ERROR_OK);
    assert_string_equal(shown(thread), "wq xq yq ");
    assert_true(columba_list_has_newer(thread));
    columba_list_destroy(thread);
    columba_list_destroy(hits);
    columba_list_destroy(list);
    store_end();
}

static void a_move_that_is_refused_changes_nothing(void **state)
{
    (void)state;
    struct columba_list *list = garden_begin(6);
    struct columba_list *inbox = columba_store_conversations(store, 0);
    struct columba_list *other = columba_store_messages(store, "other", 0);
    const uint64_t number = columba_list_message(list, 0)->number;
    assert_int_equal(columba_list_move_to(NULL, number), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_list_move_to(inbox, number), COLUMBA_ERROR_INVALID);
    assert_int_equal(columba_list_move_to(other, number), COLUMBA_ERROR_UNKNOWN_MESSAGE);
    assert_int_equal(columba_list_move_to(list, 1000), COLUMBA_ERROR_UNKNOWN_MESSAGE);
    assert_string_equal(shown(list), "b1< b2< b3< b4< b5< ");
    columba_list_destroy(other);
    columba_list_destroy(inbox);
    columba_list_destroy(list);
    store_end();
}

static int window_steps(struct columba_list *list, const struct columba_id *center)
{
    int steps = 0;
    assert_int_equal(columba_store_mark_read(store, "garden", NULL), COLUMBA_ERROR_OK);
    assert_int_equal(columba_list_move_to_id(list, center), COLUMBA_ERROR_OK);
    for (unsigned round = 0; round < 2; round++) {
        steps = 0;
        for (unsigned i = 0; i < store->database.statement_count; i++) {
            steps += sqlite3_stmt_status(store->database.statements[i].prepared,
                                         SQLITE_STMTSTATUS_VM_STEP, 1);
        }
        columba_list_update(list, NULL);
    }
    return steps;
}

static void a_window_takes_the_same_steps_in_a_long_conversation(void **state)
{
    (void)state;
    struct columba_list *list = garden_begin(30);
    const struct columba_id center = id_of_row(10);
    (void)window_steps(list, &center);
    const int steps = window_steps(list, &center);
    /* A thousand beside each message that the window does not reach. */
    file_do("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)"
            " INSERT INTO message (conversation, id, state, countable, row)"
            " SELECT conversation, CAST(substr(id, 1, 6) || printf('%010d', i) AS BLOB), 0, 1, row"
            " FROM message, n WHERE number BETWEEN 3 AND 10 OR number > 26");
    assert_int_equal(window_steps(list, &center), steps);
    assert_string_equal(shown(list), "b8< b9< b10< b11< b12< ");
    columba_list_destroy(list);
    store_end();
}

static void a_send_scans_no_table(void **state)
{
    (void)state;
    struct columba_list *list = garden_begin(30);
    assert_int_equal(columba_store_mark_read(store, "garden", NULL), COLUMBA_ERROR_OK);
    file_do("WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)"
            " INSERT INTO message (conversation, id, state, countable, row)"
            " SELECT conversation, CAST(substr(id, 1, 6) || printf('%010d', i) AS BLOB), 0, 1, row"
            " FROM message, n WHERE number > 10");
    assert_int_equal(queue("mine", NULL), COLUMBA_ERROR_OK);
    send_all();
    assert_int_equal(columba_store_mark_read(store, "garden", NULL), COLUMBA_ERROR_OK);
    assert_string_equal(shown(list), "b26< b27< b28< b29< minev ");
    for (unsigned i = 0; i < store->database.statement_count; i++) {
        sqlite3_stmt *statement = store->database.statements[i].prepared;
        if (sqlite3_stmt_status(statement, SQLITE_STMTSTATUS_VM_STEP, 0) >= 20000) {
            fail_msg("this reads the whole conversation: %s", sqlite3_sql(statement));
        }
    }
    columba_list_destroy(list);
    store_end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_window_fetches_around_a_message_and_not_the_way_there),
        cmocka_unit_test(scrolling_through_a_hole_skips_nothing_in_either_direction),
        cmocka_unit_test(a_window_stays_in_place_and_follows_its_center_out_of_the_queue),
        cmocka_unit_test(search_results_and_threads_are_windows_too),
        cmocka_unit_test(a_move_that_is_refused_changes_nothing),
        cmocka_unit_test(a_window_takes_the_same_steps_in_a_long_conversation),
        cmocka_unit_test(a_send_scans_no_table),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
