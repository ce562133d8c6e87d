/* Sealed files of a device: what they hide, what they refuse, and what a crash leaves of them. */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>
#include <sodium.h>

#include "tests/unit/support/directory.h"
#include "client/include/columba_store.h"
#include "client/database/database.h"
#include "client/database/replacement.h"
#include "client/database/vault.h"
#include "tests/unit/support/call_faults.h"

#define BLOCK_BYTES (FILE_PAGE_BYTES + FILE_SEAL_BYTES)

static const uint8_t one[32] = {1}, two[32] = {2};
static const struct file_secret key = {.key = one}, other_key = {.key = two};
static const struct file_secret phrase = {.passphrase = "a heron at dusk"};
static char folder[64], path[80];
static struct database database;

/* All that SQLite writes, also to files without a name, comes by here. */
static bool has_leaked;
static unsigned writes_left; /* the last one is torn, and the program ends */
static int acknowledged;

static ssize_t pwrite_watched(int file, const void *bytes, size_t size, off_t at)
{
    has_leaked |= memmem(bytes, size, "canary", 6) != NULL;
    if (writes_left > 0 && --writes_left == 0) {
        _exit(pwrite(file, bytes, size / 2, at) < 0 ? 99 : acknowledged);
    }
    return pwrite(file, bytes, size, at);
}

static int begin(void **state)
{
    (void)state;
    snprintf(folder, sizeof(folder), "%s/columba-vault-XXXXXX", directory_temporary_short());
    assert_non_null(mkdtemp(folder));
    snprintf(path, sizeof(path), "%s/file", folder);
    has_leaked = false;
    return close(creat(path, 0600));
}

static int on_folder(const char *program)
{
    char command[128];
    snprintf(command, sizeof(command), "%s %s", program, folder);
    return system(command);
}

static int end(void **state)
{
    (void)state;
    database_close(&database);
    return on_folder("rm -r");
}

static enum columba_error reopen(const struct file_secret *secret)
{
    database_close(&database);
    database_open(&database, path, false, secret);
    return database.error;
}

static void run(const char *sql)
{
    database_begin(&database, DATABASE_MAKE_SURE);
    database_do_once(&database, sql);
    database_end(&database);
    assert_string_equal(database.text, "");
}

static void row_add(void)
{
    run("PRAGMA application_id = 0x436f6c75; CREATE TABLE IF NOT EXISTS owner (text);"
        "INSERT INTO owner VALUES (hex(randomblob(3000)) || ' canary')");
}

/* Reads every page. */
static uint64_t rows_of(struct database *whose)
{
    database_begin(whose, DATABASE_READ);
    sqlite3_stmt *count =
        database_ask(whose, "SELECT count(*) FROM owner WHERE text LIKE '%canary'", NO_VALUES);
    uint64_t rows = database_row(whose, count) ? column_number(count, 0) : 0;
    database_enough(count);
    database_end(whose);
    return rows;
}

static void file_make(const struct file_secret *secret)
{
    assert_int_equal(reopen(secret), COLUMBA_OK);
    row_add();
    row_add();
    database_close(&database);
}

/* With a small cache, so that pages, sorts and statement journals want to go to the disk. */
static void nothing_is_written_in_the_clear(void **state)
{
    (void)state;
    file_make(&key);
    reopen(&key);
    run("PRAGMA cache_size = 5; CREATE VIRTUAL TABLE word USING fts5 (text);"
        "WITH n(i) AS (SELECT 1 UNION SELECT i + 1 FROM n LIMIT 600)"
        " INSERT INTO owner SELECT hex(randomblob(2000)) || ' canary' FROM n;"
        "CREATE UNIQUE INDEX sorted ON owner (text); UPDATE owner SET text = 'a' || text;"
        "INSERT INTO word VALUES ('canary'); CREATE TEMP TABLE copy AS SELECT * FROM owner");
    assert_int_not_equal(on_folder("grep -rqa canary"), 0);
    reopen(&key);
    assert_int_equal(rows_of(&database), 602);
    assert_false(has_leaked);
}

static void refused(const struct file_secret *secret, enum columba_error error, const char *text)
{
    assert_int_equal(reopen(secret), error);
    assert_non_null(strstr(database.text, text));
}

static void only_its_secret_opens_it(void **state)
{
    (void)state;
    refused(&(struct file_secret){.passphrase = ""}, ERR_INVALID, "not empty");
    file_make(&phrase);
    refused(NULL, ERR_WRONG_KEY, "give its passphrase");
    refused(&key, ERR_WRONG_KEY, "give its passphrase");
    refused(&(struct file_secret){.passphrase = "a heron"}, ERR_WRONG_KEY, "wrong passphrase");
    reopen(&phrase);
    assert_int_equal(rows_of(&database), 2);
}

static void damaged(const uint8_t *bytes, size_t size)
{
    int file = creat(path, 0600);
    assert_int_equal(write(file, bytes, size), size);
    close(file);
    if (reopen(&key) == COLUMBA_OK) {
        rows_of(&database);
        database_begin(&database, DATABASE_WRITE); /* nothing goes on behind it */
        database_end(&database);
    }
    assert_int_equal(database.error, ERR_CORRUPT);
    assert_non_null(strstr(database.text, "altered"));
    database_close(&database);
}

static void what_was_altered_moved_or_cut_is_noticed(void **state)
{
    static uint8_t bytes[16 * BLOCK_BYTES];
    (void)state;
    file_make(&key);
    int file = open(path, O_RDONLY);
    size_t size = (size_t)read(file, bytes, sizeof(bytes));
    close(file);
    for (size_t at = strlen("Columba sealed"); at < size; at += at < 100 ? 1 : 211) {
        bytes[at] ^= 1;
        damaged(bytes, size);
        bytes[at] ^= 1;
    }
    for (size_t cut = FILE_HEADER_BYTES; cut < size; cut += BLOCK_BYTES / 2) {
        damaged(bytes, cut);
    }
    memcpy(bytes + size - BLOCK_BYTES, bytes + size - 2 * BLOCK_BYTES, BLOCK_BYTES);
    damaged(bytes, size);
}

#define ROWS 3
#define NOT_TORN 50

static int writer_run(unsigned writes)
{
    int status;
    if (fork() == 0) {
        writes_left = writes;
        reopen(&key);
        for (; acknowledged < ROWS; acknowledged++) {
            row_add();
            database_do_once(&database, acknowledged == 1 ? "PRAGMA wal_checkpoint" : "");
        }
        database_close(&database);
        _exit(NOT_TORN);
    }
    assert_true(wait(&status) > 0 && WIFEXITED(status));
    return WEXITSTATUS(status);
}

static void a_write_torn_anywhere_loses_nothing_acknowledged(void **state)
{
    unsigned writes = 1;
    for (int rows; (rows = writer_run(writes)) != NOT_TORN; writes++) {
        assert_int_equal(reopen(&key), COLUMBA_OK);
        row_add();
        reopen(&key);
        assert_in_range(rows_of(&database), (unsigned)rows + 1, (unsigned)rows + 2);
        end(state);
        begin(state);
    }
    assert_true(writes > 30);
}

static enum columba_error_code reseal(const uint8_t *before, const uint8_t *after)
{
    return columba_reseal(
        &(struct columba_file_reseal){.path = path, .store_key = before, .new_store_key = after},
        NULL);
}

static void a_file_is_sealed_later_and_gets_another_key(void **state)
{
    (void)state;
    if (fork() == 0) { /* leaves its row in the log */
        reopen(NULL);
        row_add();
        _exit(0);
    }
    wait(NULL);
    assert_int_equal(on_folder("grep -rqa canary"), 0);
    refused(&key, ERR_WRONG_KEY, "it is not encrypted");
    assert_int_equal(reseal(NULL, one), COLUMBA_ERROR_OK);
    assert_int_not_equal(on_folder("grep -rqa canary"), 0);
    assert_int_equal(reseal(two, two), COLUMBA_ERROR_WRONG_KEY);
    assert_int_equal(reseal(one, two), COLUMBA_ERROR_OK);
    assert_int_equal(reseal(one, two), COLUMBA_ERROR_OK);
    refused(&key, ERR_WRONG_KEY, "wrong store key");
    reopen(&other_key);
    assert_int_equal(rows_of(&database), 1);
}

static void a_reader_reads_along_and_keeps_the_key_from_changing(void **state)
{
    struct database reader;
    (void)state;
    reopen(&key);
    assert_true(database_open(&reader, path, true, &key));
    row_add();
    assert_int_equal(rows_of(&reader), 1);
    database_close(&database);
    assert_int_equal(reseal(one, two), COLUMBA_ERROR_IN_USE);
    database_close(&reader);
}

static int slept_us;

static int sleep_count(sqlite3_vfs *vfs, int microseconds)
{
    (void)vfs;
    slept_us += microseconds;
    return microseconds;
}

static void a_second_writer_waits_for_seconds_and_is_not_let_in(void **state)
{
    (void)state;
    struct database other;
    file_make(&key);
    reopen(&key);
    assert_true(database_open(&other, path, false, &key));
    other.vault->vfs.xSleep = sleep_count;
    database_begin(&database, DATABASE_WRITE);
    database_begin(&other, DATABASE_WRITE);
    assert_int_equal(database_end(&other), ERR_IN_USE);
    assert_in_range(slept_us, 1000000, 5000000);
    assert_int_equal(database_end(&database), COLUMBA_OK);
    database_close(&other);
}

static void no_two_files_share_a_key_and_no_two_blocks_a_nonce(void **state)
{
    (void)state;
    struct file_key *keys[2];
    const char *text;
    uint8_t blocks[2][FILE_SEAL_BYTES] = {{0}}, nothing[1];
    for (unsigned i = 0; i < 2; i++) {
        assert_int_equal(file_key_create(&key, &keys[i], &text), COLUMBA_OK);
        file_block_seal(keys[0], FILE_PAGES, 0, slice_of("", 0), blocks[i]);
    }
    for (size_t at = 0; at < FILE_SEAL_BYTES; at += 8) {
        assert_memory_not_equal(blocks[0] + at, blocks[1] + at, 8);
    }
    assert_memory_not_equal(keys[0]->header + 24, keys[1]->header + 24, 8); /* the salt's end */
    assert_true(
        file_block_open(keys[0], FILE_PAGES, 0, slice_of(blocks[0], FILE_SEAL_BYTES), nothing));
    assert_false(
        file_block_open(keys[1], FILE_PAGES, 0, slice_of(blocks[0], FILE_SEAL_BYTES), nothing));
    sodium_free(keys[1]);
    const struct slice header = slice_of(keys[0]->header, FILE_HEADER_BYTES);
    assert_true(file_is_sealed(slice_of_text("Columba sealed")));
    assert_int_equal(file_key_derive(&phrase, header, &keys[1], &text), ERR_WRONG_KEY);
    assert_string_equal(text, "it is encrypted: give its store key");
    assert_int_equal(file_key_derive(&key, header, &keys[1], &text), COLUMBA_OK);
    sodium_free(keys[0]);
    sodium_free(keys[1]);
}

static void two_files_are_open_at_once_and_read_from_any_byte(void **state)
{
    (void)state;
    static uint8_t pages[2 * FILE_PAGE_BYTES], across[FILE_PAGE_BYTES];
    struct database other;
    sqlite3_file *file;
    char name[96];
    file_make(&key);
    snprintf(name, sizeof(name), "%s/other", folder);
    close(creat(name, 0600));
    assert_true(database_open(&other, name, false, &other_key));
    assert_int_equal(reopen(&key), COLUMBA_OK);
    assert_ptr_equal(sqlite3_vfs_find(other.vault->name), &other.vault->vfs);
    database_close(&other);
    sqlite3_file_control(database.handle, "main", SQLITE_FCNTL_FILE_POINTER, &file);
    assert_int_equal(file->pMethods->xRead(file, pages, sizeof(pages), 0), SQLITE_OK);
    assert_int_equal(file->pMethods->xRead(file, across, sizeof(across), 100), SQLITE_OK);
    assert_memory_equal(across, pages + 100, sizeof(across));

    /* What a crash has torn of the log is read as not written. */
    row_add();
    sqlite3_file_control(database.handle, "main", SQLITE_FCNTL_JOURNAL_POINTER, &file);
    snprintf(name, sizeof(name), "%s-wal", path);
    assert_int_equal(truncate(name, 10), 0);
    assert_int_equal(file->pMethods->xRead(file, pages, 32, 0), SQLITE_OK);
    assert_true(sodium_is_zero(pages, 32));
}

static void what_is_temporary_stays_in_memory_and_a_reader_writes_nothing(void **state)
{
    (void)state;
    file_make(&key);
    reopen(&key);
    run("CREATE TEMP TABLE copy (text); PRAGMA temp.cache_size = 1;"
        "INSERT INTO copy VALUES (zeroblob(200000))");
    database_close(&database);
    assert_true(database_open(&database, path, true, &key));
    database_begin(&database, DATABASE_READ);
    database_do_once(&database, "DELETE FROM owner");
    assert_int_not_equal(database_end(&database), COLUMBA_OK);
    assert_int_equal(rows_of(&database), 2);
    assert_string_equal(database.text, "");
}

static void reseal_fails(struct columba_file_reseal given, enum columba_error_code code,
                         const char *part)
{
    struct columba_error_info error = {.code = COLUMBA_ERROR_OK};
    assert_int_equal(columba_reseal(&given, NULL), code);
    assert_int_equal(columba_reseal(&given, &error), code);
    assert_string_equal(strstr(error.text, part) != NULL ? part : error.text, part);
}

static void a_file_that_is_not_sealed_anew_says_why(void **state)
{
    (void)state;
    char lock[96];
    struct columba_file_reseal given = {.size = 1, .path = path, .store_key = one};
    reseal_fails(given, COLUMBA_ERROR_INVALID, "a wrong `size`");
    given.size = 0;
    reseal_fails(given, COLUMBA_ERROR_INVALID, "a new store key or passphrase");
    reseal_fails((struct columba_file_reseal){.new_store_key = two}, COLUMBA_ERROR_INVALID,
                 "a path");
    reseal_fails((struct columba_file_reseal){.path = "/dev/null/x", .new_passphrase = "new"},
                 COLUMBA_ERROR_IO, "Not a directory");
    given.new_store_key = two;
    reopen(&key);
    database_close(&database);
    reseal_fails(given, COLUMBA_ERROR_WRONG_STORE, "not a device's store or key file");
    file_make(&key);
    given.new_passphrase = "both";
    reseal_fails(given, COLUMBA_ERROR_INVALID, "either a store key or a passphrase");
    given.new_passphrase = NULL;

    snprintf(lock, sizeof(lock), "%s-lock", path);
    int file = open(lock, O_RDWR);
    struct stat about;
    assert_true(fstat(file, &about) == 0 && (about.st_mode & 0777) == 0600);
    assert_int_equal(flock(file, LOCK_EX), 0);
    const int input = dup(0);
    close(0); /* whichever descriptor its lock gets */
    reseal_fails(given, COLUMBA_ERROR_IN_USE, "close it first");
    dup2(input, 0);
    close(input);
    close(file);
    assert_int_equal(unlink(lock) + mkdir(lock, 0700), 0);
    reseal_fails(given, COLUMBA_ERROR_IO, lock);
    assert_int_equal(rmdir(lock) + symlink(path, lock), 0);
    reseal_fails(given, COLUMBA_ERROR_IO, strerror(ELOOP));
    assert_int_equal(unlink(lock), 0);

    file = open(path, O_WRONLY);
    assert_int_equal(pwrite(file, "altered", 7, lseek(file, 0, SEEK_END) - 7), 7);
    close(file);
    reseal_fails(given, COLUMBA_ERROR_CORRUPT, "a page cannot be read");
    unlink(path);
    reseal_fails(given, COLUMBA_ERROR_NOT_FOUND, path);
}

static void a_file_is_sealed_anew_once_also_by_a_program_without_input(void **state)
{
    (void)state;
    struct columba_error_info error = {.code = COLUMBA_ERROR_IO};
    const struct columba_file_reseal given = {.path = path, .store_key = one, .new_store_key = two};
    file_make(&key);
    const int input = dup(0);
    close(0);
    for (unsigned i = 0; i < 2; i++, error.code = COLUMBA_ERROR_IO) {
        assert_int_equal(columba_reseal(&given, &error), COLUMBA_ERROR_OK);
    }
    assert_int_equal(reopen(&other_key), COLUMBA_OK);
    database_close(&database);

    /* Descriptor 0 as the new file, then as its folder. */
    for (unsigned is_folder = 0; is_folder < 2; is_folder++) {
        struct replacement replacement;
        close(0);
        const int taken = is_folder ? dup(input) : -1;
        assert_true(replacement_init(&replacement, path));
        close(taken);
        assert_true(replacement_commit(&replacement));
        replacement_clear(&replacement);
        assert_int_equal(fcntl(0, F_GETFD), -1);
    }
    dup2(input, 0);
    close(input);
}

static void a_name_that_is_too_long_is_not_cut_to_another_files(void **state)
{
    (void)state;
    static char name[PATH_MAX];
    struct replacement replacement = {.file = 0};
    memset(name, '/', PATH_MAX - strlen("-new") - strlen(path));
    strcat(name, path);
    errno = 0;
    assert_false(replacement_init(&replacement, name));
    assert_int_equal(errno, ENAMETOOLONG);
    assert_int_equal(replacement.file, -1);
    replacement_clear(&replacement);
}

/* A header, and block 258 of the log. */
static void files_that_were_sealed_once_open_for_ever(void **state)
{
    (void)state;
    static const char *const golden[] = {
        "436f6c756d6261207365616c65640102000102030405060708090a0b0c0d0e0f45f9970e"
        "6d0c7b55fc3a2ea227a9cde741f00247174a6437c8fd603855aef18a0001020304050607"
        "08090a0b0c0d0e0f101112131415161755790ff37fc68dac27d2feefa75e268a9f23debb",
        "436f6c756d6261207365616c65640101000102030405060708090a0b0c0d0e0f35143e7f"
        "3a0c476d489a33278d0715a6acb1f5cf31074d694077b2a9164ac1ea0001020304050607"
        "08090a0b0c0d0e0f10111213141516178650cd5e9d1739916b74c2b6a6fbda7186df0b16"};
    uint8_t bytes[FILE_HEADER_BYTES + FILE_SEAL_BYTES + 4] = {0}, plain[4];
    const struct slice header = slice_of(bytes, FILE_HEADER_BYTES);
    const struct slice block = slice_of(bytes + FILE_HEADER_BYTES, FILE_SEAL_BYTES + 4);
    struct file_key *opened;
    const char *text;
    for (unsigned i = 0; i < 2; i++) {
        sodium_hex2bin(bytes, sizeof(bytes), golden[i], strlen(golden[i]), NULL, NULL, NULL);
        assert_int_equal(file_key_derive(i == 0 ? &phrase : &key, header, &opened, &text),
                         COLUMBA_OK);
        assert_false(file_block_open(opened, FILE_PAGES, 258, block, plain));
        assert_true(file_block_open(opened, FILE_LOG, 258, block, plain));
        assert_memory_equal(plain, "page", 4);
        sodium_free(opened);
    }
    assert_int_equal(file_key_derive(&other_key, header, &opened, &text), ERR_WRONG_KEY);
    assert_non_null(strstr(text, "wrong store key"));
    assert_int_equal(file_key_derive(&key, slice_of(bytes, header.size - 1), &opened, &text),
                     ERR_CORRUPT);
    assert_non_null(strstr(text, "its header"));
    bytes[strlen("Columba sealed")]++;
    crypto_generichash(bytes + 48, 16, bytes, 48, NULL, 0);
    assert_int_equal(file_key_derive(&key, header, &opened, &text), ERR_NEWER_FORMAT);
    assert_non_null(strstr(text, "a newer version"));
    assert_false(file_is_sealed(slice_of_text("Columba sealeD")));
}

static void whichever_call_fails_the_file_is_the_old_or_the_new_one(void **state)
{
    (void)state;
    static const int faults[] = {EIO, ENOSPC, FAULT_SHORT};
    char left[96];
    struct stat about;
    snprintf(left, sizeof(left), "%s-new", path);
    for (unsigned i = 0; i < 6; i++) {
        const bool is_made = i < 3; /* else sealed anew */
        const int fault = faults[i % 3];
        const char *calls = fault == EIO ? DISK_CALLS : fault == ENOSPC ? "write fsync" : "write";
        for (unsigned k = 1; truncate(path, 0) == 0; k++) {
            if (!is_made) {
                file_make(&key);
            }
            fault_set(calls, k, fault);
            const int error = is_made ? (int)reopen(&other_key) : (int)reseal(one, two);
            const bool was_met = fault_end() != NULL;
            assert_true(was_met || fault != EIO ||
                        strstr(fault_calls_made(), "fsync rename fsync"));
            assert_int_equal(error, !was_met || fault == FAULT_SHORT ? COLUMBA_OK
                                    : fault == EIO                   ? ERR_IO
                                                                     : ERR_DISK_FULL);
            assert_int_equal(access(left, F_OK), -1);
            assert_true(is_made || reseal(one, two) == COLUMBA_ERROR_OK);
            assert_int_equal(reopen(&other_key), COLUMBA_OK);
            row_add();
            assert_int_equal(rows_of(&database), is_made ? 1 : 3);
            assert_true(stat(path, &about) == 0 && (about.st_mode & 0777) == 0600);
            database_close(&database);
            if (!was_met) {
                break;
            }
        }
    }
}

static unsigned reads_left; /* the one that counts it down to 0 fails */

static ssize_t pread_failing(int file, void *bytes, size_t size, off_t at)
{
    errno = ESTALE;
    return reads_left > 0 && --reads_left == 0 ? -1 : pread(file, bytes, size, at);
}

static void a_read_that_fails_is_no_damage_and_nothing_is_sealed_anew_without_it(void **state)
{
    (void)state;
    sqlite3_vfs *vfs = sqlite3_vfs_find("unix");
    file_make(&key);
    vfs->xSetSystemCall(vfs, "pread", (sqlite3_syscall_ptr)pread_failing);
    vfs->xSetSystemCall(vfs, "pread64", (sqlite3_syscall_ptr)pread_failing);
    unsigned nth = 0;
    while (reads_left == 0) {
        reads_left = ++nth;
        const enum columba_error_code code = reseal(one, two);
        assert_int_equal(code, reads_left == 0 ? COLUMBA_ERROR_IO : COLUMBA_ERROR_OK);
    }
    reads_left = 0;
    assert_true(nth > 5 && reopen(&other_key) == COLUMBA_OK && rows_of(&database) == 2);
}

static void a_file_of_many_pages_is_sealed_anew_whole_and_shrinks_by_whole_blocks(void **state)
{
    (void)state;
    struct stat about;
    file_make(NULL);
    reopen(NULL);
    run("INSERT INTO owner VALUES (hex(zeroblob(600000)) || ' canary')");
    database_close(&database);
    assert_int_equal(reseal(NULL, one), COLUMBA_ERROR_OK);
    assert_true(reopen(&key) == COLUMBA_OK && rows_of(&database) == 3);
    database_do_once(&database, "DELETE FROM owner; VACUUM");
    database_close(&database);
    assert_int_equal(stat(path, &about), 0);
    assert_int_equal(about.st_size, FILE_HEADER_BYTES + 2 * BLOCK_BYTES);
}

static void a_file_with_other_pages_is_not_sealed_and_one_that_is_gone_not_opened(void **state)
{
    (void)state;
    reopen(NULL);
    database_do_once(&database, "PRAGMA journal_mode = OFF; PRAGMA page_size = 8192; VACUUM");
    row_add();
    database_close(&database);
    assert_int_equal(reseal(NULL, one), COLUMBA_ERROR_WRONG_STORE);
    assert_int_equal(unlink(path), 0);
    refused(&key, ERR_IO, strerror(ENOENT));
    assert_int_equal(access(path, F_OK), -1);
}

static void a_new_file_that_was_left_half_done_is_in_nobodys_way(void **state)
{
    (void)state;
    char left[96];
    snprintf(left, sizeof(left), "%s-new", path);
    close(creat(left, 0644));
    assert_int_equal(reopen(&key), COLUMBA_OK);
    database_close(&database);
    assert_int_equal(truncate(path, FILE_HEADER_BYTES + BLOCK_BYTES - 1), 0);
    refused(&key, ERR_CORRUPT, "truncated");
    assert_false(file_is_sealed(slice_of_text("Columba sealeD")) ||
                 file_is_sealed(slice_of("Columba sealed", 13)));
}

static void a_block_opens_at_its_own_place_however_far_that_is(void **state)
{
    (void)state;
    const struct file_key its = {.bytes = {1}};
    uint8_t block[FILE_SEAL_BYTES], nothing[1];
    file_block_seal(&its, FILE_PAGES, UINT64_C(1) << 32, slice_of("", 0), block);
    assert_true(file_block_open(&its, FILE_PAGES, UINT64_C(1) << 32, slice_of(block, sizeof(block)),
                                nothing));
    assert_false(file_block_open(&its, FILE_PAGES, 0, slice_of(block, sizeof(block)), nothing));
    assert_false(file_block_open(&its, FILE_PAGES, 0, slice_of(block, 1), nothing));
}

static void the_first_step_that_fails_is_told_and_none_behind_it_is_taken(void **state)
{
    (void)state;
    static const char all[] = "SELECT text FROM owner";
    reopen(NULL);
    row_add();
    database_begin(&database, DATABASE_WRITE);
    assert_int_equal(
        database_do(&database, "INSERT INTO owner VALUES ('canary'), ('') RETURNING 1", NO_VALUES),
        2);
    sqlite3_stmt *broken_off = database_ask(&database, all, NO_VALUES);
    assert_true(database_row(&database, broken_off));
    assert_null(database_ask(&database, "SELECT ?1", VALUES(of_number(1), of_number(2))));
    assert_int_equal(database_do(&database, "COMMIT", NO_VALUES), 0);
    database_do_once(&database, "COMMIT");
    database_fail(&database, ERR_IO, "later");
    assert_int_equal(database_end(&database), ERR_INTERNAL);
    assert_true(strstr(database.text, "out of range") != NULL && !sqlite3_stmt_busy(broken_off));
    assert_int_equal(rows_of(&database), 1);
}

static void a_file_stays_its_first_clusters_by_the_whole_key(void **state)
{
    (void)state;
    static const char *const clusters[] = {"", "bb", "", "bb", "ba", "bc", "b"};
    reopen(&key);
    run("CREATE TABLE owner (cluster_key); INSERT INTO owner VALUES (NULL)");
    for (size_t i = 0; i < sizeof(clusters) / sizeof(clusters[0]); i++) {
        database_begin(&database, DATABASE_WRITE);
        database_bind(&database, slice_of_text(clusters[i]));
        assert_int_equal(database_end(&database), i < 4 ? COLUMBA_OK : ERR_WRONG_CLUSTER);
    }
    assert_non_null(strstr(database.text, "away to start afresh"));
}

/* Rows of mixed sizes come and go, so that SQLite moves them between pages. */
static void deleted_rows_leave_no_copy_in_the_gaps_of_pages(void **state)
{
    (void)state;
    static char bytes[4 * 1024 * 1024];
    char sql[200];
    uint32_t random = 1;
    assert_int_equal(reopen(NULL), COLUMBA_OK);
    row_add();
    database_begin(&database, DATABASE_WRITE);
    database_do_once(&database, "CREATE TABLE secret (key PRIMARY KEY, value) WITHOUT ROWID");
    for (unsigned i = 0; i < 30000; i++) {
        random = random * 1664525u + 1013904223u;
        snprintf(sql, sizeof(sql), "REPLACE INTO secret VALUES (%u, '%s' || hex(zeroblob(%u)))",
                 (random >> 8) % 2000, "used", 10u << (random >> 28) % 6);
        database_do_once(&database, sql);
    }
    database_do_once(&database, "UPDATE secret SET value = replace(value, 'used', 'live')");
    assert_int_equal(database_end(&database), COLUMBA_OK);
    assert_int_equal(reopen(NULL), COLUMBA_OK);
    assert_int_equal(
        database_number(&database, "SELECT integrity_check = 'ok' FROM pragma_integrity_check"), 1);
    database_close(&database);
    FILE *file = fopen(path, "rb");
    const size_t size = fread(bytes, 1, sizeof(bytes), file);
    assert_true(feof(file));
    fclose(file);
    assert_non_null(memmem(bytes, size, "live", 4));
    assert_null(memmem(bytes, size, "used", 4));
}

int main(void)
{
    sqlite3_vfs *files = sqlite3_vfs_find(NULL);
    files->xSetSystemCall(files, "pwrite", (sqlite3_syscall_ptr)pwrite_watched);
    files->xSetSystemCall(files, "pwrite64", (sqlite3_syscall_ptr)pwrite_watched);
    const struct CMUnitTest tests[] = {
#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)
        TEST(nothing_is_written_in_the_clear),
        TEST(deleted_rows_leave_no_copy_in_the_gaps_of_pages),
        TEST(only_its_secret_opens_it),
        TEST(what_was_altered_moved_or_cut_is_noticed),
        TEST(a_write_torn_anywhere_loses_nothing_acknowledged),
        TEST(a_file_is_sealed_later_and_gets_another_key),
        TEST(a_reader_reads_along_and_keeps_the_key_from_changing),
        TEST(a_second_writer_waits_for_seconds_and_is_not_let_in),
        TEST(no_two_files_share_a_key_and_no_two_blocks_a_nonce),
        TEST(two_files_are_open_at_once_and_read_from_any_byte),
        TEST(what_is_temporary_stays_in_memory_and_a_reader_writes_nothing),
        TEST(a_file_that_is_not_sealed_anew_says_why),
        TEST(a_file_is_sealed_anew_once_also_by_a_program_without_input),
        TEST(a_name_that_is_too_long_is_not_cut_to_another_files),
        TEST(files_that_were_sealed_once_open_for_ever),
        TEST(whichever_call_fails_the_file_is_the_old_or_the_new_one),

        TEST(a_read_that_fails_is_no_damage_and_nothing_is_sealed_anew_without_it),
        TEST(a_file_of_many_pages_is_sealed_anew_whole_and_shrinks_by_whole_blocks),
        TEST(a_file_with_other_pages_is_not_sealed_and_one_that_is_gone_not_opened),
        TEST(a_new_file_that_was_left_half_done_is_in_nobodys_way),
        TEST(a_block_opens_at_its_own_place_however_far_that_is),
        TEST(the_first_step_that_fails_is_told_and_none_behind_it_is_taken),
        TEST(a_file_stays_its_first_clusters_by_the_whole_key),
    };
    return sodium_init() < 0 ? 1 : cmocka_run_group_tests(tests, NULL, NULL);
}
