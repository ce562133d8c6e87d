/* What must not grow with the size of a store, counted in pages and requests. */
#include "store_timed_keys.h"

#include "base/random.h"
#include "client/store/lists/search_index.h"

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

int test_store_timed_costs(void)
{
    const struct CMUnitTest tests[] = {
        TIMED_TEST(a_text_leaves_a_large_store_for_less_than_a_megabyte),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
