/*
 * Part of test_programs: the commands that have files on this device.
 */
#include "commands_world.h"

#include <columba_secure.h>
#include <sqlite3.h>
#include <sys/stat.h>

/* Requests of this type, or with 0 of any, from the first refused one on. */
static _Atomic unsigned asked, first_refused, refused_type;

static bool later_refuse(struct fake_node *fake, const struct message *request,
                         struct message *answer)
{
    const bool is_meant = refused_type == 0 || request->type == refused_type;
    if (is_meant && first_refused > 0 && ++asked >= first_refused) {
        return refuse(answer, ERR_FORBIDDEN);
    }
    return group_answer(fake, request, answer);
}

static void refusals_set(unsigned first, unsigned type)
{
    asked = 0;
    first_refused = first;
    refused_type = type;
    node->script = later_refuse;
}

static void what_a_device_is_refused_fails_its_command(void **state)
{
    (void)state;
    char id[COLUMBA_ID_TEXT_BYTES];
    ended(command("secure devices bob"), 0, "secure terminal  since ");
    ended(command("secure send alice garden x"), 0, "");
    snprintf(id, sizeof(id), "%.36s", inside.out);
    refusals_set(1, 0);
    for (int is_json = 0; is_json < 2; is_json++) {
        static const char *const rows[][3] = {
            {"devices alice bob", NULL, "the devices of bob: "},
            {"verify alice bob", NULL, "the devices of bob: "},
            {"reset alice", NULL, "resetting the devices of alice: "},
            {"send alice garden y", NULL, "sending to garden: "},
            {"remove alice garden bob", NULL, "changing the members of garden: "},
            {"edit alice garden", "y", "changing a message in garden: "},
            {"react alice garden", "y", "changing a message in garden: "},
            {"delete alice garden", "", "changing a message in garden: "},
            {"save alice nothing", NULL, "saving the file: "},
        };
        for (size_t i = 0; i < COUNT_OF(rows); i++) {
            ended(command("secure %s %s %s --format %s", rows[i][0], rows[i][1] ? id : "",
                          rows[i][1] ? rows[i][1] : "", is_json ? "json" : "text"),
                  2, rows[i][2]);
            assert_int_equal(times_in(inside.err, "\n"), 1);
            assert_true(is_json ? strncmp(inside.out, "{`error`", 8) == 0 : !inside.out[0]);
        }
    }
    refusals_set(0, 0);
    ended(command("secure verify alice bob %0200d %0199d", 0, 0), 2, "verifying bob: ");
    ended(command("secure verify alice bob %0200d %0200d", 0, 0), 2, "too many digits");
    fault_set("calloc", 1, ENOMEM);
    ended(command("secure talk alice garden"), 2, "out of memory");
}

static void a_device_that_is_out_but_keeps_its_session_is_a_failure(void **state)
{
    (void)state;
    char digits[64];
    ended(command("secure devices alice"), 0, "");
    ended(command("secure devices alice -d phone --format json"), 0, "`digits`");
    assert_int_equal(sscanf(strstr(inside.out, "`digits`"), "`digits`:`%63[^`]", digits), 1);
    ended(command("secure link alice phone %s", digits), 0, "\nphone  since ");
    ended(command("secure unlink alice nothing"), 2, "NOT_FOUND");
    assert_int_equal(node->asked[MESSAGE_DEVICE_UNLINK], 0);
    refusals_set(1, MESSAGE_DEVICE_UNLINK);
    ended(command("secure unlink alice phone"), 2,
          "the device gets no more keys, but keeps its session: unlink it again (");
    ended(command("secure devices alice 'odd\U000e0041'"), 0, "odd\\u{e0041} has no device");
    ended(command("secure refused alice"), 0, " 0 withheld ");
    assert_null(strstr(inside.out, "Most recent"));
}

static void a_message_with_a_file_is_of_the_files_kind(void **state)
{
    (void)state;
    static const char *const types[] = {"--type image/png", "--type audio/ogg", "--type video/mp4",
                                        "--type text/image/", ""};
    static const uint8_t kinds[] = {COLUMBA_TYPE_IMAGE, COLUMBA_TYPE_AUDIO, COLUMBA_TYPE_VIDEO,
                                    COLUMBA_TYPE_FILE, COLUMBA_TYPE_FILE};
    file_add("file", "x");
    ended(command("secure devices bob -d b --keys keys"), 0, "");
    for (size_t i = 0; i < COUNT_OF(types); i++) {
        ended(command("secure send alice garden x --attach file --directory . --reply-to " SOME_ID
                      " %s",
                      types[i]),
              0, "");
    }
    client = patient_client(NULL);
    struct columba_secure *bob = columba_secure_open(
        client,
        &(struct columba_secure_new){
            .path = "keys", .user = "bob", .device = "b", .flags = COLUMBA_SECURE_PLAIN_FILE},
        NULL);
    for (size_t count = 0; count < COUNT_OF(kinds);) {
        struct columba_future *next = columba_session_next(columba_secure_session(bob), NULL);
        assert_int_equal(columba_future_wait(next), COLUMBA_ERROR_OK);
        const struct columba_session_page *page = columba_future_session(next);
        for (size_t i = 0; i < page->count; i++) {
            assert_int_equal(page->events[i].message.type, kinds[count++]);
            assert_false(columba_id_is_zero(&page->events[i].message.envelope->reply_to));
        }
        columba_future_destroy(next);
    }
    columba_secure_close(bob);
    columba_client_destroy(client);
}

static bool large_rows_refuse(struct fake_node *fake, const struct message *request,
                              struct message *answer)
{
    return request->type == MESSAGE_WIDE_WRITE && request->wide_write.columns.size > 6000
               ? refuse(answer, ERR_FORBIDDEN)
               : group_answer(fake, request, answer);
}

static void no_key_is_shown_of_an_archive_that_is_not_made_and_filled(void **state)
{
    (void)state;
    ended(command("secure devices alice -d a"), 0, "");
    ended(command("secure send bob garden %06000d", 0), 0, "");
    refusals_set(1, MESSAGE_WIDE_WRITE);
    ended(command("archive create alice -d a"), 2, "creating the archive: FORBIDDEN");
    assert_true(times_in(inside.err, "\n") == 1 && !inside.out[0]);
    node->script = large_rows_refuse;
    ended(command("archive create alice -d a"), 2, "the archive was created: 'archive sync'");
    assert_int_equal(strlen(inside.out), 72); /* the key and a line break, despite the error */
    file_add("key", "%s", inside.out);
    refusals_set(0, 0);
    ended(command("archive sync alice -d a"), 0, "still to be saved: 0");
    ended(command("archive recover alice -d new --recovery-key-file key"), 0, "loaded: 1,");

    ended(command("archive delete alice -d a --recovery-key-file nothing"), 2,
          "nothing: No such file");
    ended(command("archive sync alice -d a"), 0, "");
}

static void a_secret_that_cannot_be_read_leaves_no_file_unsealed(void **state)
{
    (void)state;
    static const char *const commands[] = {
        "secure devices alice --keys new",  "sync alice --secure --keys new",
        "archive create alice --store new", "chat alice --store new",
        "search alice x --store new",       "seal alice --store old --new-store-key-file key"};
    inside.is_terminal = true;
    file_add("key", "%064d", 1);
    file_add("lines", "a\nb");
    ended(command("secure refused alice --keys old"), 0, "");
    for (size_t i = 0; i < COUNT_OF(commands); i++) {
        ended(command("%s --store-key-file lines", commands[i]), 2, "must be 64 hexadecimal");
        ended(command("%s --passphrase-file lines", commands[i]), 2, "one line of text");
        assert_true(times_in(inside.err, "\n") == 1 && !inside.out[0]);
        assert_true(access("new", F_OK) != 0 && access("new.keys", F_OK) != 0);
    }
    setenv("COLUMBA_STORE_KEY_FILE", "key", 1);
    fault_set("strdup", 1, ENOMEM);
    const int code = command("%s", commands[0]);
    unsetenv("COLUMBA_STORE_KEY_FILE");
    ended(code, 2, "out of memory");
    fault_set("open_memstream", 1, ENOMEM);
    ended(command("secure devices alice"), 2, "no folder for");
    for (unsigned k = 1; k <= 2; k++) {
        fault_set("mkdir", k, EACCES);
        ended(command("secure devices alice"), 2, "no folder for");
    }
}

static void nothing_is_sealed_with_a_passphrase_that_was_not_typed_twice(void **state)
{
    (void)state;
    char longest[1025];
    snprintf(longest, sizeof(longest), "%01024d", 0);
    const char *const rows[][4] = {{"differ", "sesame", NULL},
                                   {"differ", "sesame", "", NULL},
                                   {"differ", "sesame", "sesam", NULL},
                                   {"the new key is missing", longest, longest, NULL}};
    inside.is_terminal = true;
    inside.is_output_piped = true; /* it is asked for all the same */
    ended(command("seal alice --store old"), 2, "has no files yet");
    assert_null(strstr(inside.err, "New passphrase"));
    ended(command("secure refused alice --keys old"), 0, "");
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        inside.typed = rows[i] + 1;
        ended(command("seal alice --store old"), 2, rows[i][0]);
    }
    inside.typed = NULL;
    ended(command("secure refused alice --keys old"), 0, "");

    file_add("key", "%064d", 1);
    file_add("old.keys", "This is something else.");
    ended(command("seal alice --store old -d phone --new-store-key-file key"), 2, "WRONG_STORE");
    assert_string_equal(inside.out, "encrypted old\n");
    inside.is_terminal = false;
    ended(command("secure refused alice --keys old"), 2, "it is encrypted");
    assert_null(strstr(inside.err, "Passphrase"));
}

static void sql_run(const char *path, const char *sql)
{
    sqlite3 *database;
    assert_int_equal(sqlite3_open(path, &database), SQLITE_OK);
    assert_int_equal(sqlite3_exec(database, sql, NULL, NULL, NULL), SQLITE_OK);
    sqlite3_close(database);
}

static void a_damaged_file_is_not_taken_for_an_empty_one(void **state)
{
    (void)state;
    ended(command("archive key alice -d a --store store"), 2, "it has no archive");
    ended(command("search alice word --store store --format json"), 0, "`messages`:[]");
    sql_run("store", "INSERT INTO search_part VALUES (1, 1);"
                     "INSERT INTO search_term VALUES (1, 'word', x'ffffffffffff')");
    ended(command("search alice word --store store --format json"), 2, "`text`:`searching: ");
    sql_run("store", "PRAGMA writable_schema = 1; UPDATE sqlite_schema SET rootpage = 1 + (SELECT "
                     "rootpage FROM sqlite_schema WHERE name = 'message') WHERE name = 'change'; "
                     "DELETE FROM sqlite_schema WHERE tbl_name = 'change' AND type = 'index'");
    ended(command("search alice word --store store --format json"), 2, "`code`:`CORRUPT`");
    sql_run("store.keys", "DROP TABLE refusals");
    ended(command("secure refused alice -d a --keys store.keys"), 2,
          "cannot read this device's keys");
}

int commands_device_tests(void)
{
    const struct CMUnitTest tests[] = {
        COMMANDS_TEST(what_a_device_is_refused_fails_its_command),
        COMMANDS_TEST(a_device_that_is_out_but_keeps_its_session_is_a_failure),
        COMMANDS_TEST(a_message_with_a_file_is_of_the_files_kind),
        COMMANDS_TEST(no_key_is_shown_of_an_archive_that_is_not_made_and_filled),
        COMMANDS_TEST(a_secret_that_cannot_be_read_leaves_no_file_unsealed),
        COMMANDS_TEST(nothing_is_sealed_with_a_passphrase_that_was_not_typed_twice),
        COMMANDS_TEST(a_damaged_file_is_not_taken_for_an_empty_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
