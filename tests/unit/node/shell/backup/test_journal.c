/* A snapshot is rolled forward by the commits that followed it: to a moment, commit by commit, and
 * never across one that is missing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <time.h>

#include <cmocka.h>

#include "base/memory.h"
#include "tests/unit/support/directory.h"
#include "node/shell/backup/journal.h"
#include "node/store/row/key.h"

#define COMMITS 4u

static char *directory;
static struct engine *store, *snapshot;
static uint64_t ends[COMMITS + 1]; /* of the log: at the snapshot, and after each commit */
static struct journal journal;
static unsigned journaled;

static struct engine *store_open(const char *path, uint64_t log_kept_s)
{
    char text[ENGINE_TEXT_MAX_BYTES];
    struct engine *opened = NULL;
    const struct engine_rocksdb_options options = {.directory = path,
                                                   .memtable_bytes = MIB,
                                                   .block_cache_bytes = MIB,
                                                   .log_kept_s = log_kept_s,
                                                   .background_threads = 1,
                                                   .open_files_max = 100};
    if (engine_rocksdb_open(&options, &opened, text) != COLUMBA_OK) {
        fail_msg("%s", text);
    }
    return opened;
}

/* Two rows, so that commits and writes are not counted alike. */
static uint64_t commit(unsigned number)
{
    struct engine_batch *batch = store->table->batch_create(store);
    for (unsigned i = 0; i < 2; i++) {
        const struct key_bytes key = local_sequence_key(LOCAL_ARRIVAL, 2 * number + i);
        store->table->batch_put(batch, key_slice(&key), slice_of_text("a row"));
    }
    assert_int_equal(store->table->commit(store, batch, false), COLUMBA_OK);
    store->table->batch_destroy(batch);
    return store->table->log->end(store);
}

/* The state: the keys of the journal, or NULL. */
static int make(void **state)
{
    char path[4096], text[ENGINE_TEXT_MAX_BYTES];
    directory = directory_create();
    store = store_open(directory, 3600);
    ends[0] = commit(0);
    snprintf(path, sizeof path, "%s/snapshot", directory);
    assert_int_equal(store->table->snapshot(store, path, text), COLUMBA_OK);
    snapshot = store_open(path, 0);
    for (unsigned i = 1; i <= COMMITS; i++) {
        ends[i] = commit(i);
    }
    journal.file = tmpfile();
    journaled = 0;
    return journal.file == NULL || !journal_begin(&journal, *state);
}

static int destroy(void **state)
{
    (void)state;
    fclose(journal.file);
    snapshot->table->close(snapshot);
    store->table->close(store);
    directory_destroy(directory);
    return 0;
}

/* They are dated 1, 2, …: the real ones may share a millisecond. */
static enum columba_error journal_add(void *context, const struct engine_commit *commit)
{
    (void)context;
    const uint64_t now_s = (uint64_t)time(NULL);
    struct engine_commit dated = *commit;
    assert_in_range(commit->unix_ms / 1000, now_s - 3600, now_s + 3600);
    dated.unix_ms = ++journaled;
    return journal_append(&journal, &dated) ? COLUMBA_OK : ERR_IO;
}

static enum columba_error journal_write(uint64_t after, uint64_t up_to)
{
    const struct engine_log_scan scan = {.after = after, .up_to = up_to, .visit = journal_add};
    return store->table->log->read(store, &scan);
}

static bool count(void *context, struct slice key, struct slice value)
{
    (void)key;
    (void)value;
    ++*(unsigned *)context;
    return true;
}

static void rolls_to(uint64_t until_ms, enum columba_error error, unsigned commits)
{
    unsigned rows = 0;
    const struct key_bytes begin = local_sequence_key(LOCAL_ARRIVAL, 2);
    const struct key_bytes end = local_sequence_key(LOCAL_ARRIVAL, UINT64_MAX);
    const struct engine_scan scan = {.space = SPACE_LOCAL,
                                     .tier = TIER_ALL,
                                     .begin = key_slice(&begin),
                                     .end = key_slice(&end),
                                     .visit = count,
                                     .context = &rows};
    assert_int_equal(journal_replay(&journal, snapshot, until_ms), error);
    assert_int_equal(snapshot->table->scan(snapshot, &scan), COLUMBA_OK);
    assert_int_equal(rows, 2 * commits);
    assert_int_equal(snapshot->table->log->end(snapshot), ends[commits]);
}

static void a_snapshot_is_rolled_to_any_moment(void **state)
{
    (void)state;
    assert_int_equal(journal_write(ends[0], ends[COMMITS - 1]), COLUMBA_OK);
    for (unsigned moment = 0; moment < COMMITS; moment++) {
        rolls_to(moment, COLUMBA_OK, moment); /* what it has already is passed over */
    }
    rolls_to(UINT64_MAX, COLUMBA_OK, COMMITS - 1);
}

static void an_encrypted_journal_may_have_no_commits(void **state)
{
    char path[64], text[FILE_CIPHER_TEXT_BYTES];
    snprintf(path, sizeof path, "/proc/self/fd/%d", fileno(journal.file));
    assert_int_equal(fflush(journal.file), 0);
    assert_int_equal(file_cipher_open(&journal.cipher, *state, path, text), COLUMBA_OK);
    rolls_to(UINT64_MAX, COLUMBA_OK, 0);
}

static void nothing_is_applied_behind_a_gap(void **state)
{
    (void)state;
    assert_int_equal(journal_write(ends[0], ends[1]), COLUMBA_OK);
    assert_int_equal(journal_write(ends[2], ends[3]), COLUMBA_OK);
    rolls_to(UINT64_MAX, ERR_CORRUPT, 1);
}

static void a_journal_that_is_cut_anywhere_is_none(void **state)
{
    (void)state;
    assert_int_equal(journal_write(ends[0], ends[1]), COLUMBA_OK);
    const off_t first = ftello(journal.file);
    assert_int_equal(journal_write(ends[1], ends[2]), COLUMBA_OK);
    for (off_t size = ftello(journal.file) - 1; size >= first; size--) {
        assert_int_equal(fflush(journal.file), 0);
        assert_int_equal(ftruncate(fileno(journal.file), size), 0);
        rolls_to(UINT64_MAX, size == first ? COLUMBA_OK : ERR_CORRUPT, 1);
    }
}

static void commits_that_the_log_has_not_are_not_found(void **state)
{
    (void)state;
    assert_int_equal(journal_write(ends[1], ends[1]), COLUMBA_OK);
    assert_int_equal(journal_write(ends[2], ends[1]), ERR_NOT_FOUND);
    assert_int_equal(journal_write(ends[0] + 1, ends[2]), ERR_NOT_FOUND); /* half of one */
    assert_int_equal(journal_write(ends[COMMITS], ends[COMMITS] + 1), ERR_NOT_FOUND);
    assert_int_equal(journaled, 0);
    assert_int_equal(journal_write(ends[0], ends[COMMITS] + 1), ERR_NOT_FOUND);
}

static void commits_without_a_date_make_no_journal(void **state)
{
    (void)state;
    store->table->close(store);
    store = store_open(directory, 0);
    const uint64_t before = store->table->log->end(store);
    assert_int_equal(journal_write(before, commit(COMMITS + 1)), ERR_NOT_FOUND);
}

/* ---- its bytes, without a store ---- */

static uint8_t long_bytes[19 * 4096 + 1];
static unsigned applied;

static enum columba_error long_apply(struct engine *engine, const struct engine_commit *commit)
{
    (void)engine;
    assert_int_equal(commit->first, 0x0102030405060708);
    assert_true(slice_equal(commit->bytes, slice_of(long_bytes, sizeof long_bytes)));
    return ++applied == 1 ? COLUMBA_OK : ERR_DISK_FULL;
}

static void long_commits_come_back_as_they_were_until_one_fails(void **state)
{
    static const uint8_t head[] = {1, 2, 3, 4, 5, 6, 7, 8, 0, 0, 1, 0, 0, 0, 0, 9, 0, 1, 0x30, 1};
    static uint8_t written[4 * sizeof long_bytes];
    const struct engine_log_table log = {.apply = long_apply};
    struct engine engine = {.table = &(const struct engine_table){.log = &log}};
    const struct engine_commit commit = {0x0102030405060708, 0x10000000009,
                                         slice_of(long_bytes, sizeof long_bytes)};
    struct journal own = {.file = fmemopen(written, sizeof written, "w+")};
    for (size_t i = 0; i < sizeof long_bytes; i++) {
        long_bytes[i] = (uint8_t)(i % 251);
    }
    assert_true(journal_begin(&own, *state));
    for (unsigned i = 0; i < 3; i++) {
        assert_true(journal_append(&own, &commit));
    }
    applied = 0;
    assert_int_equal(journal_replay(&own, &engine, commit.unix_ms), ERR_DISK_FULL);
    assert_int_equal(applied, 2);
    assert_int_equal(memcmp(written, head, sizeof head) == 0, *state == NULL);
    assert_int_equal(memmem(written, sizeof written, long_bytes + 4096, 32) != NULL,
                     *state == NULL);
    fclose(own.file);
}

static void a_file_that_fails_or_has_an_empty_commit_is_told(void **state)
{
    static char bytes[32];
    const struct engine_commit commit = {1, 1, slice_of_text("more than there is room for")};
    struct journal own = {.file = fmemopen(bytes, 20, "r")};
    assert_false(journal_begin(&own, *state));
    assert_true(journal_begin(&own, NULL));
    assert_false(journal_append(&own, &commit));
    own.cipher.header.kind = FILE_PLAIN;
    assert_int_equal(journal_replay(&own, NULL, UINT64_MAX), ERR_CORRUPT);
    fclose(own.file);
    own.file = fmemopen(bytes, sizeof bytes, "w");
    setvbuf(own.file, NULL, _IONBF, 0);
    assert_false(journal_append(&own, &commit));
    assert_int_equal(journal_replay(&own, NULL, UINT64_MAX), ERR_IO); /* it cannot be read */
    fclose(own.file);
}

/* Of a file with one commit of one byte, at which the disk fails. */
static const char one_commit[21] = {[19] = 1};

static ssize_t head_give(void *place, char *out, size_t size)
{
    off64_t *at = place;
    if (size == 0 || (size_t)*at >= sizeof one_commit - 1) {
        *at = sizeof one_commit;
        return -1;
    }
    *out = one_commit[(*at)++];
    return 1;
}

static int place_set(void *place, off64_t *to, int from)
{
    off64_t *at = place;
    *to += from == SEEK_END ? (off64_t)sizeof one_commit : from == SEEK_CUR ? *at : 0;
    *at = *to;
    return 0;
}

static void a_commit_that_cannot_be_read_is_not_passed_over(void **state)
{
    (void)state;
    off64_t at = 0;
    const cookie_io_functions_t calls = {.read = head_give, .seek = place_set};
    const struct journal own = {.file = fopencookie(&at, "r", calls),
                                .cipher.header.kind = FILE_PLAIN};
    assert_int_equal(journal_replay(&own, NULL, UINT64_MAX), ERR_IO);
    assert_int_equal(at, sizeof one_commit);
    fclose(own.file);
}

int main(void)
{
    static struct data_keys keys = {.count = 1};
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_prestate_setup_teardown(an_encrypted_journal_may_have_no_commits, make,
                                                 destroy, &keys),
        cmocka_unit_test_prestate_setup_teardown(a_snapshot_is_rolled_to_any_moment, make, destroy,
                                                 &keys),
        cmocka_unit_test_prestate_setup_teardown(a_journal_that_is_cut_anywhere_is_none, make,
                                                 destroy, &keys),
        cmocka_unit_test_setup_teardown(a_snapshot_is_rolled_to_any_moment, make, destroy),
        cmocka_unit_test_setup_teardown(nothing_is_applied_behind_a_gap, make, destroy),
        cmocka_unit_test_setup_teardown(a_journal_that_is_cut_anywhere_is_none, make, destroy),
        cmocka_unit_test_setup_teardown(commits_that_the_log_has_not_are_not_found, make, destroy),
        cmocka_unit_test(long_commits_come_back_as_they_were_until_one_fails),
        cmocka_unit_test_prestate(long_commits_come_back_as_they_were_until_one_fails, &keys),
        cmocka_unit_test_prestate(a_file_that_fails_or_has_an_empty_commit_is_told, &keys),
        cmocka_unit_test(a_commit_that_cannot_be_read_is_not_passed_over),
        cmocka_unit_test_setup_teardown(commits_without_a_date_make_no_journal, make, destroy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
