/* What must not grow with the size of a store, counted in pages and requests. */
#include "store_timed_keys.h"

#include "base/random.h"
#include "client/store/lists/search_index.h"
#include "columba_gateway.h"

#define STORED_TEXTS 100000U
#define TEXT_WORDS 15U
#define VOCABULARY 20000U

/* Each is written twice: to the log, and to the file. */
static uint64_t bytes_written(void)
{
    int pages = 0;
    int unused = 0;
    sqlite3_db_status(store->database.handle, SQLITE_DBSTATUS_CACHE_WRITE, &pages, &unused, true);
    return (uint64_t)pages * 2 * 4096;
}

static uint64_t number_of(const char *sql)
{
    database_begin(&store->database, DATABASE_READ);
    const uint64_t number = database_number(&store->database, sql);
    OK(database_end(&store->database));
    return number;
}

static bool file_has(const char *ending, const char *text)
{
    char command[256];
    snprintf(command, sizeof(command), "grep -qs %s %s%s", text, path, ending);
    return system(command) == 0; // NOLINT(cert-env33-c): this process may not open the file
}

/* With numbers on both sides of the conversation's few messages. */
static void texts_store(void)
{
    struct random random;
    const uint64_t middle = number_of("SELECT max(number) FROM message");
    random_init(&random, 1);
    database_begin(&store->database, DATABASE_WRITE);
    for (uint64_t i = 0; i < STORED_TEXTS; i++) {
        char text[TEXT_WORDS * 8];
        size_t size = 0;
        for (unsigned word = 0; word < TEXT_WORDS; word++) {
            size += (size_t)snprintf(text + size, sizeof(text) - size, "w%u ",
                                     (unsigned)(random_next(&random) % VOCABULARY));
        }
        search_index_put(&store->database, i % 2 == 0 ? middle + 10 + i : middle - 10 - i,
                         slice_of(text, size));
    }
    OK(database_end(&store->database));
    trim_look(store);
    pass(MINUTE);
}

static void assert_leaves_cheaply(const char *text)
{
    pass(3 * SECOND);
    assert_int_equal(found(text), 0);
    assert_false(file_has("", text) || file_has("-wal", text));
    pass(2 * MINUTE);
    assert_in_range(bytes_written(), 1, 1000000);
    assert_int_equal(number_of("SELECT count(*) FROM search_part WHERE NOT is_indexed"), 1);
}

static void a_text_leaves_a_large_store_for_less_than_a_megabyte(void **state)
{
    (void)state;
    device_opens();
    const struct id edited = says("bob", "Osprey");
    const struct id deleted = says("bob", "Kestrel");
    says("bob", "Merlin");
    settle();
    texts_store();
    /* Only the index has the texts in lower case. */
    assert_true(found("osprey") == 1 && file_has("", "osprey"));
    bytes_written();
    const struct id other = written("nowhere", text_by("bob", "heron"));
    bob_changes(&edited, CHANGE_EDIT,
                slice_of(row_at_node(&other)->content, row_at_node(&other)->size));
    assert_leaves_cheaply("osprey");
    bob_changes(&deleted, CHANGE_DELETION, slice_of(NULL, 0));
    assert_leaves_cheaply("kestrel");
    file_do("UPDATE message SET gone_ms = 1 WHERE number = (SELECT max(number) FROM message)");
    trim_look(store);
    assert_leaves_cheaply("merlin");
    assert_int_equal(found("heron"), 1);
}

/* ---- the inbox ---- */

#define CHATS 200U
#define NEWEST_CHATS 20U

static unsigned rows_sent;

static bool rows_count(struct fake_node *whose, const struct message *request,
                       struct message *answer)
{
    if (request->type == MESSAGE_INBOX_READ) {
        rows_sent += fake_answer(whose, request).inbox.row_count;
    }
    (void)answer;
    return false;
}

/* Behind the others, as an import adds it. */
static void chat_add(void)
{
    const struct id by = id_of_name(ID_USER, slice_of_text("bob"));
    char name[16];
    snprintf(name, sizeof(name), "chat%u", node->inbox_count);
    listed(name, message_id_make(DAY - node->inbox_count, 0, &by), 1);
}

/* Returns how many entries the nodes send. */
static unsigned restart(void)
{
    device_closes();
    rows_sent = 0;
    device_opens_unseen();
    pass(SECOND);
    return rows_sent;
}

static int chats_begin(void **state)
{
    world_begin(state);
    world.script = rows_count;
    while (node->inbox_count < CHATS) {
        chat_add();
    }
    assert_int_equal(restart(), CHATS);
    return 0;
}

/* On another device. */
static void chat_archive(unsigned chat)
{
    const struct id change = message_id_make(++ground.now_ms, 0, &node->inbox[chat].conversation);
    node->inbox[chat].is_archived = true;
    group_tell(HAPPENED_CHOICE, &node->inbox[chat].conversation, &change, &change);
}

static uint64_t archived_count(void)
{
    return number_of("SELECT count(*) FROM conversation WHERE is_archived");
}

static void a_start_without_news_reads_only_the_newest_entries(void **state)
{
    (void)state;
    assert_int_equal(restart(), NEWEST_CHATS);
    rows_sent = 0;
    columba_client_suspend(client);
    OK(columba_client_resume(client, NULL));
    pass(SECOND);
    assert_int_equal(rows_sent, NEWEST_CHATS);
}

static void changed_entries_are_read_singly_unless_they_are_many(void **state)
{
    (void)state;
    rows_sent = 0;
    for (unsigned chat = 100; chat < 103; chat++) {
        chat_archive(chat);
    }
    pass(SECOND);
    assert_true(rows_sent == 3 && archived_count() == 3);
    assert_int_equal(restart(), NEWEST_CHATS + 3);
    assert_int_equal(restart(), NEWEST_CHATS);
    device_closes();
    for (unsigned chat = 103; chat < CHATS; chat++) {
        chat_archive(chat);
    }
    assert_in_range(restart(), CHATS, 2 * CHATS);
    assert_int_equal(archived_count(), CHATS - 100);
    assert_int_equal(restart(), NEWEST_CHATS);
}

/* The events are confirmed, and never come again. */
static void what_was_still_to_be_read_outlasts_a_restart(void **state)
{
    (void)state;
    struct random random;
    random_init(&random, 1);
    for (unsigned turn = 1; turn <= 10; turn++) {
        const bool is_gap = turn % 3 == 0;
        const unsigned chat = NEWEST_CHATS + (turn * 15) + (unsigned)(random_next(&random) % 15);
        world.refusals[MESSAGE_INBOX_READ].error = ERR_UNAVAILABLE;
        if (is_gap) {
            node->has_gap = node->inbox[chat].is_archived = true;
        } else {
            chat_archive(chat);
        }
        pass(SECOND);
        for (uint64_t restarts = random_next(&random) % 3; restarts > 0; restarts--) {
            restart();
        }
        world.refusals[MESSAGE_INBOX_READ].error = COLUMBA_OK;
        assert_int_equal(restart(), is_gap ? CHATS : NEWEST_CHATS + 1);
        assert_int_equal(archived_count(), turn);
    }
}

static void a_change_that_overtakes_the_response_is_read_again(void **state)
{
    (void)state;
    world.held_type = MESSAGE_INBOX_READ;
    chat_archive(100);
    node->inbox[100].is_archived = false;
    settle();
    chat_archive(100);
    settle();
    arrive();
    assert_int_equal(archived_count(), 1);
}

static void what_no_event_reports_is_found(void **state)
{
    (void)state;
    const char *const known = "SELECT count(*) FROM conversation";
    chat_add();
    device_closes();
    ground.now_ms += DAY / 2;
    assert_int_equal(restart(), NEWEST_CHATS);
    device_closes();
    ground.now_ms += DAY / 2;
    assert_true(restart() == CHATS + 1 && number_of(known) == CHATS + 1);

    chat_add();
    node->inbox[NEWEST_CHATS - 1].conversation = conversation_named("recent");
    strcpy(node->inbox_names[NEWEST_CHATS - 1], "recent");
    assert_int_equal(restart(), NEWEST_CHATS + CHATS + 2);
    assert_int_equal(number_of(known), CHATS + 3);

    device_closes();
    char retention[128]; /* by which the unread message expires in half an hour */
    snprintf(retention, sizeof(retention),
             "UPDATE conversation SET retention_s = %u WHERE name = 'chat100'",
             (unsigned)((ground.now_ms - DAY) / SECOND) + 1800);
    file_do(retention);
    assert_int_equal(restart(), NEWEST_CHATS);
    device_closes();
    ground.now_ms += DAY / 24;
    node->inbox[100].unread = 0;
    assert_int_equal(restart(), NEWEST_CHATS + 1);
    assert_int_equal(number_of("SELECT unread FROM conversation WHERE name = 'chat100'"), 0);
}

#define CHATS_TEST(test) cmocka_unit_test_setup_teardown(test, chats_begin, world_end)

int test_store_timed_costs(void)
{
    const struct CMUnitTest tests[] = {
        TIMED_TEST(a_text_leaves_a_large_store_for_less_than_a_megabyte),
        CHATS_TEST(a_start_without_news_reads_only_the_newest_entries),
        CHATS_TEST(changed_entries_are_read_singly_unless_they_are_many),
        CHATS_TEST(what_was_still_to_be_read_outlasts_a_restart),
        CHATS_TEST(a_change_that_overtakes_the_response_is_read_again),
        CHATS_TEST(what_no_event_reports_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
