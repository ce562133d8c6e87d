/* A database answers the same with Columba's memtable as with RocksDB's own. */
#include <pthread.h>

#include "base/random.h"
#include "engine_disk.h"
#include "node/store/rocksdb/hooks/rocksdb_memtable.h"

#define KEY_BYTES 41u

struct trial {
    rocksdb_t *database;
    rocksdb_readoptions_t *reads;
    rocksdb_writeoptions_t *writes;
    struct random dice;
    char key[KEY_BYTES];
    FILE *answers;
    char *error;
};

/* Its size. */
static size_t key_draw(struct trial *trial)
{
    static const size_t sizes[] = {9, 25, 26, KEY_BYTES};
    for (size_t i = 0; i < 4; i++) {
        trial->key[sizes[i] - 1] = (char)(random_below(&trial->dice, 4) - 2);
    }
    return sizes[random_below(&trial->dice, 4)];
}

static void one_write(struct trial *trial)
{
    const size_t size = key_draw(trial);
    const uint64_t value = random_next(&trial->dice);
    if (value % 4 == 0) {
        rocksdb_delete(trial->database, trial->writes, trial->key, size, &trial->error);
    } else {
        (value % 4 == 1 ? rocksdb_put : rocksdb_merge)(trial->database, trial->writes, trial->key,
                                                       size, (const char *)&value, 8,
                                                       &trial->error);
    }
}

static void one_get(struct trial *trial)
{
    size_t size = key_draw(trial);
    char *value =
        rocksdb_get(trial->database, trial->reads, trial->key, size, &size, &trial->error);
    fwrite(value != NULL ? value : "not here", 8, 1, trial->answers);
    rocksdb_free(value);
}

static void one_move(struct trial *trial, rocksdb_iterator_t *iterator)
{
    const uint32_t move = random_below(&trial->dice, rocksdb_iter_valid(iterator) ? 12 : 4);
    size_t size = key_draw(trial);
    if (move < 2) {
        (move % 2 ? rocksdb_iter_seek : rocksdb_iter_seek_for_prev)(iterator, trial->key, size);
    } else if (move < 4) {
        (move % 2 ? rocksdb_iter_seek_to_first : rocksdb_iter_seek_to_last)(iterator);
    } else {
        (move % 2 ? rocksdb_iter_next : rocksdb_iter_prev)(iterator);
    }
    if (rocksdb_iter_valid(iterator)) {
        const char *key = rocksdb_iter_key(iterator, &size);
        fwrite(key, size, 1, trial->answers);
        fwrite(rocksdb_iter_value(iterator, &size), 8, 1, trial->answers);
    }
    rocksdb_iter_get_error(iterator, &trial->error);
}

static void round_play(struct trial *trial)
{
    rocksdb_iterator_t *older = rocksdb_create_iterator(trial->database, trial->reads);
    for (unsigned step = 0; step < 30; step++) {
        one_write(trial);
        one_get(trial);
        rocksdb_iterator_t *newer = rocksdb_create_iterator(trial->database, trial->reads);
        one_move(trial, older);
        one_move(trial, newer);
        rocksdb_iter_destroy(newer);
    }
    rocksdb_iter_destroy(older);
    assert_null(trial->error);
}

static void database_open(struct trial *trial, const char *path, bool is_ours)
{
    rocksdb_options_t *options = rocksdb_options_create();
    rocksdb_options_set_create_if_missing(options, 1);
    rocksdb_options_set_allow_concurrent_memtable_write(options, 0);
    rocksdb_options_set_uint64add_merge_operator(options);
    if (is_ours) {
        rocksdb_memtable_use(options, NULL);
    }
    trial->database = rocksdb_open(options, path, &trial->error);
    assert_null(trial->error);
    rocksdb_options_destroy(options);
}

/* Of three lives, each with what the log of the last one held; `ours` has a bit for each. */
static char *answers_of(unsigned ours, size_t *out_size)
{
    char *answers;
    struct trial trial = {.reads = rocksdb_readoptions_create(),
                          .writes = rocksdb_writeoptions_create(),
                          .answers = open_memstream(&answers, out_size)};
    random_init(&trial.dice, 1);
    snprintf(text, sizeof text, "%s/%u", directory, ours);
    for (unsigned life = 0; life < 3; life++) {
        database_open(&trial, text, ours >> life & 1);
        for (unsigned round = 0; round < 30; round++) {
            round_play(&trial);
        }
        rocksdb_close(trial.database);
    }
    rocksdb_readoptions_destroy(trial.reads);
    rocksdb_writeoptions_destroy(trial.writes);
    fclose(trial.answers);
    return answers;
}

static void both_answer_alike_and_either_goes_on_with_the_others_files(void **state)
{
    (void)state;
    size_t expected_size;
    size_t size;
    char *expected = answers_of(0, &expected_size);
    char *answers = answers_of(1 | 4, &size);
    assert_true(size > 100 * KIB && size == expected_size);
    assert_true(memcmp(answers, expected, size) == 0);
    free(answers);
    free(expected);
}

/* The second table lies in the blocks of the first. An iterator keeps them from the third. */
static void large_tables_count_their_blocks_and_reuse_only_free_ones(void **state)
{
    (void)state;
    enum { ROWS = 500 };
    static char value[60000];
    struct trial trial = {.reads = rocksdb_readoptions_create(),
                          .writes = rocksdb_writeoptions_create()};
    rocksdb_flushoptions_t *flush = rocksdb_flushoptions_create();
    rocksdb_iterator_t *second = NULL;
    rocksdb_writeoptions_disable_WAL(trial.writes, 1);
    database_open(&trial, directory, true);
    for (int table = 1; table <= 3; table++) {
        memset(value, table, sizeof value);
        for (int row = 0; row < ROWS; row++) {
            rocksdb_put(trial.database, trial.writes, (char *)&row, sizeof row, value, sizeof value,
                        &trial.error);
        }
        uint64_t bytes = 0;
        rocksdb_property_int(trial.database, "rocksdb.cur-size-active-mem-table", &bytes);
        assert_in_range(bytes, ROWS * sizeof value, ROWS * sizeof value + 2 * MIB);
        second = table == 2 ? rocksdb_create_iterator(trial.database, trial.reads) : second;
        rocksdb_flush(trial.database, flush, &trial.error);
    }
    assert_null(trial.error);
    memset(value, 2, sizeof value);
    int count = 0;
    for (rocksdb_iter_seek_to_first(second); rocksdb_iter_valid(second);
         rocksdb_iter_next(second)) {
        size_t size;
        count += memcmp(rocksdb_iter_value(second, &size), value, sizeof value) == 0;
    }
    assert_int_equal(count, ROWS);
    rocksdb_iter_destroy(second);
    rocksdb_close(trial.database);
    rocksdb_flushoptions_destroy(flush);
    rocksdb_readoptions_destroy(trial.reads);
    rocksdb_writeoptions_destroy(trial.writes);
}

static pthread_key_t at_end;

static void iterator_end(void *iterator)
{
    rocksdb_iter_destroy(iterator);
}

static void *iterator_leave(void *context)
{
    struct trial *trial = context;
    pthread_setspecific(at_end, rocksdb_create_iterator(trial->database, trial->reads));
    iterator_end(rocksdb_create_iterator(trial->database, trial->reads));
    return NULL;
}

/* A sanitizer sees its room released twice, or never. */
static void an_iterator_may_end_with_its_thread(void **state)
{
    (void)state;
    struct trial trial = {.reads = rocksdb_readoptions_create()};
    pthread_t thread;
    database_open(&trial, directory, true);
    assert_int_equal(pthread_key_create(&at_end, iterator_end), 0);
    assert_int_equal(pthread_create(&thread, NULL, iterator_leave, &trial), 0);
    pthread_join(thread, NULL);
    rocksdb_close(trial.database);
    rocksdb_readoptions_destroy(trial.reads);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(both_answer_alike_and_either_goes_on_with_the_others_files,
                                        make_directory, remove_directory),
        cmocka_unit_test_setup_teardown(large_tables_count_their_blocks_and_reuse_only_free_ones,
                                        make_directory, remove_directory),
        cmocka_unit_test_setup_teardown(an_iterator_may_end_with_its_thread, make_directory,
                                        remove_directory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
