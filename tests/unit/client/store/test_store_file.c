/* The device's store: whose a file is, and that one that cannot be opened says why. */
#include "store_world.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "columba_secure.h"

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

    static const char *const others[][2] = {{"alicf", "phone"},  {"alic", "phone"},
                                            {"alice2", "phone"}, {"alice", "phonf"},
                                            {"alice", "phon"},   {"alice", "phone2"}};
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        open = (struct columba_store_new){.path = path,
                                          .user = others[i][0],
                                          .device = others[i][1],
                                          .flags = COLUMBA_STORE_WITHOUT_KEYS |
                                                   COLUMBA_STORE_PLAIN_FILE};
        refused(&open, COLUMBA_ERROR_WRONG_STORE, "\"phone\" of \"alice\"");
    }
    open =
        (struct columba_store_new){.path = path,
                                   .user = "",
                                   .device = "tablet",
                                   .flags = COLUMBA_STORE_WITHOUT_KEYS | COLUMBA_STORE_PLAIN_FILE};
    refused(&open, COLUMBA_ERROR_INVALID, "user");
    open =
        (struct columba_store_new){.path = "/nowhere/at/all",
                                   .user = "a",
                                   .device = "b",
                                   .flags = COLUMBA_STORE_WITHOUT_KEYS | COLUMBA_STORE_PLAIN_FILE};
    refused(&open, COLUMBA_ERROR_NOT_FOUND, "/nowhere/at/all");
    store = opened(client);
    store_end();
}

/* As another process finds it. Without a lock that one would take itself for the last to have the
 * file open, and remove the log. */
static bool is_locked(void)
{
    int status;
    const pid_t child = fork();
    if (child == 0) {
        struct flock lock = {.l_type = F_WRLCK};
        _exit(fcntl(open(path, O_RDWR), F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    return status == 0;
}

static void closed_files_open_again_while_a_forked_child_lives(void **state)
{
    (void)state;
    begin(FAKE_WELL, NULL);
    for (unsigned has_keys = 0; has_keys < 2; has_keys++) {
        file_begin();
        const struct columba_secure_new keys = {
            .path = path, .user = "alice", .device = "phone", .flags = COLUMBA_SECURE_PLAIN_FILE};
        pid_t child = 0;
        int ends[2];
        assert_int_equal(pipe(ends), 0);
        for (unsigned i = 0; i < 2; i++) {
            struct columba_secure *secure =
                has_keys ? columba_secure_open(client, &keys, NULL) : NULL;
            store = has_keys ? NULL : opened(client);
            assert_true(secure != NULL || store != NULL);
            child = i == 0 ? fork() : child;
            if (child == 0) {
                close(ends[1]);
                _exit((int)read(ends[0], &i, 1));
            }
            columba_secure_close(secure);
            columba_store_close(store);
        }
        close(ends[0]);
        close(ends[1]);
        assert_int_equal(waitpid(child, NULL, 0), child);
        file_end();
    }
    end();
}

static void a_store_keeps_its_locks_when_its_process_opens_the_file_again(void **state)
{
    (void)state;
    static const uint8_t key[32] = {1};
    begin(FAKE_WELL, NULL);
    for (unsigned is_sealed = 0; is_sealed < 2; is_sealed++) {
        file_begin();
        struct columba_store_new open = alices();
        open.store_key = is_sealed ? key : NULL;
        store = columba_store_open(client, &open, NULL);
        assert_true(is_locked());
        refused(&open, COLUMBA_ERROR_IN_USE, "another process");
        assert_true(is_locked());
        open.is_read_only = true;
        struct columba_store *reader = columba_store_open(client, &open, NULL);
        assert_non_null(reader);
        columba_store_close(reader);
        assert_true(is_locked());
        columba_store_close(store);
        assert_false(is_locked());
        file_end();
    }
    end();
}

static void keys_keep_their_locks_when_their_process_opens_the_file_again(void **state)
{
    (void)state;
    struct columba_error_info error;
    file_begin();
    begin(FAKE_WELL, NULL);
    const struct columba_secure_new keys = {
        .path = path, .user = "alice", .device = "phone", .flags = COLUMBA_SECURE_PLAIN_FILE};
    struct columba_secure *first = columba_secure_open(client, &keys, NULL);
    assert_true(is_locked());
    assert_null(columba_secure_open(client, &keys, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_IN_USE);
    assert_true(is_locked());
    columba_secure_close(first);
    end();
    file_end();
}

static void a_folder_or_a_link_is_no_file_of_a_store(void **state)
{
    (void)state;
    file_begin();
    begin(FAKE_WELL, NULL);
    struct columba_store_new open = alices();
    assert_int_equal(symlink("elsewhere", path), 0);
    refused(&open, COLUMBA_ERROR_IO, strerror(ELOOP));
    open.path = folder;
    refused(&open, COLUMBA_ERROR_IO, strerror(EISDIR));
    end();
    file_end();
}

/* Of a cluster whose key is one digit, again and again. It reaches no node. */
static struct columba_client *client_of_cluster(char digit)
{
    char identity[80] = "cluster ";
    memset(identity + strlen(identity), digit, 64);
    struct columba_options *options = columba_options_create();
    assert_int_equal(columba_options_set_contacts(options, "127.0.0.1:1"), COLUMBA_ERROR_OK);
    assert_int_equal(columba_options_set_identity(options, identity), COLUMBA_ERROR_OK);
    struct columba_client *made = columba_client_create(options, NULL);
    columba_options_destroy(options);
    assert_non_null(made);
    return made;
}

static void a_file_is_for_one_cluster(void **state)
{
    (void)state;
    struct columba_client *old = client_of_cluster('1'), *anew = client_of_cluster('2');
    struct columba_error_info error;
    file_begin();
    struct columba_store_new open = alices();
    columba_store_close(opened(old));
    assert_null(columba_store_open(anew, &open, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_WRONG_CLUSTER);
    assert_non_null(strstr(error.text, "another cluster"));
    columba_store_close(opened(old));
    open.is_read_only = true;
    store = columba_store_open(anew, &open, &error);
    assert_non_null(store);
    columba_store_close(store);
    file_end();

    file_begin();
    const struct columba_secure_new keys = {
        .path = path, .user = "alice", .device = "phone", .flags = COLUMBA_SECURE_PLAIN_FILE};
    columba_secure_close(columba_secure_open(anew, &keys, NULL));
    assert_null(columba_secure_open(old, &keys, &error));
    assert_int_equal(error.code, COLUMBA_ERROR_WRONG_CLUSTER);
    file_end();
    columba_client_destroy(old);
    columba_client_destroy(anew);
}

static void after_a_fork_the_store_is_the_parents(void **state)
{
    (void)state;
    store_begin(FAKE_WELL);
    struct columba_list *garden = columba_store_messages(store, "garden", 0);
    pid_t child = fork();
    if (child == 0) {
        char key[COLUMBA_RECOVERY_KEY_TEXT_BYTES];
        struct columba_store_status untouched = {.queued = 7};
        struct columba_archive_status archive = {.loaded = 7};
        columba_store_status_get(store, &untouched);
        columba_archive_status_get(store, &archive);
        bool is_refused = untouched.queued == 7 && archive.loaded == 7 &&
                          columba_archive_key(store, key) == COLUMBA_ERROR_INVALID &&
                          queue("from the child", NULL) == COLUMBA_ERROR_INVALID &&
                          strstr(columba_store_error(store), "fork") != NULL &&
                          columba_store_messages(store, "garden", 0) == NULL &&
                          columba_list_update(garden, NULL) == 0 &&
                          columba_list_conversation(garden, 0) == NULL;
        const sqlite3_int64 open_bytes = sqlite3_memory_used(); /* the file is not closed */
        columba_list_destroy(garden);
        columba_store_close(store);
        columba_client_destroy(client);
        _exit(is_refused && sqlite3_memory_used() == open_bytes ? 0 : 1);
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
    file_do("PRAGMA user_version = 80");
    refused(&open, COLUMBA_ERROR_NEWER_FORMAT, "format 80");
    file_do("PRAGMA user_version = 6");
    refused(&open, COLUMBA_ERROR_OLDER_FORMAT, "an older version");
    file_do("PRAGMA user_version = 5; PRAGMA application_id = 7");
    refused(&open, COLUMBA_ERROR_WRONG_STORE, "another program");
    FILE *text = fopen(path, "w");
    for (unsigned i = 0; i < 1000; i++) {
        fputs("dear diary, ", text);
    }
    fclose(text);
    refused(&open, COLUMBA_ERROR_WRONG_STORE, "not a Columba store");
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
        "UPDATE owner SET cursor = 'x'",
        "UPDATE search_part SET last = -7",
        "UPDATE search_text SET text = x'22ff00'",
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

static void a_new_file_is_encrypted_unless_a_flag_says_otherwise(void **state)
{
    (void)state;
    static const uint8_t key[COLUMBA_KEY_BYTES] = {1};
    struct columba_error_info error;
    begin(FAKE_WELL, NULL);
    file_begin();
    struct columba_store_new open = {.path = path, .user = "alice", .store_key = key};
    refused(&open, COLUMBA_ERROR_INVALID, "COLUMBA_STORE_WITHOUT_KEYS");
    open.store_key = NULL;
    open.flags = COLUMBA_STORE_WITHOUT_KEYS;
    refused(&open, COLUMBA_ERROR_INVALID, "passphrase");
    assert_int_equal(access(path, F_OK), -1);
    assert_int_equal(fclose(fopen(path, "we")), 0); /* as a crash may leave it */
    refused(&open, COLUMBA_ERROR_INVALID, "passphrase");
    columba_store_close(opened(client));
    open.flags = 0;
    store = columba_store_open(client, &open, NULL);
    assert_non_null(store);
    columba_store_close(store);
    file_end();

    file_begin();
    struct columba_secure_new keys = {.path = path, .user = "alice"};
    assert_null(columba_secure_open(client, &keys, &error));
    assert_non_null(strstr(error.text, "passphrase"));
    assert_int_equal(access(path, F_OK), -1);
    keys.flags = COLUMBA_SECURE_PLAIN_FILE;
    columba_secure_close(columba_secure_open(client, &keys, NULL));
    keys.flags = 0;
    struct columba_secure *secure = columba_secure_open(client, &keys, NULL);
    assert_non_null(secure);
    columba_secure_close(secure);
    file_end();
    end();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_is_for_one_process_and_one_device),
        cmocka_unit_test(closed_files_open_again_while_a_forked_child_lives),
        cmocka_unit_test(a_store_keeps_its_locks_when_its_process_opens_the_file_again),
        cmocka_unit_test(keys_keep_their_locks_when_their_process_opens_the_file_again),
        cmocka_unit_test(a_folder_or_a_link_is_no_file_of_a_store),
        cmocka_unit_test(a_file_is_for_one_cluster),
        cmocka_unit_test(a_new_file_is_encrypted_unless_a_flag_says_otherwise),
        cmocka_unit_test(after_a_fork_the_store_is_the_parents),
        cmocka_unit_test(a_file_that_is_no_store_is_left_alone),
        cmocka_unit_test(a_damaged_file_says_so_and_is_not_written),
        cmocka_unit_test(any_path_is_that_of_a_file),
        cmocka_unit_test(values_that_no_store_writes_are_harmless),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
