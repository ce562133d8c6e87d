/* Logs that are only kept for backups: one that rots costs a journal, and nothing else. */
#include "engine_disk.h"
#include "node/store/files/file_header.h"
#include "node/store/files/log_frames.h"

#define LOGS 3u
#define LOG_COMMITS 2u
#define RECORD_BYTES 40 /* of such a commit, with its date */

static struct engine *store_make(void)
{
    engine_log_kept_s = 3600;
    struct engine *engine = opened();
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (unsigned i = 1; i <= LOGS * LOG_COMMITS; i++) {
        engine->table->batch_put(batch, slice_of_text("k"), slice_of_text("va"));
        assert_int_equal(engine->table->commit(engine, batch, false), COLUMBA_OK);
        engine->table->batch_clear(batch);
        if (i % LOG_COMMITS == 0) {
            assert_int_equal(engine->table->flush(engine), COLUMBA_OK);
        }
    }
    engine->table->batch_destroy(batch);
    engine->table->close(engine);
    return opened();
}

static enum columba_error commit_pass(void *context, const struct engine_commit *commit)
{
    (void)context;
    (void)commit;
    return COLUMBA_OK;
}

static enum columba_error journal_read(struct engine *engine, unsigned first_log)
{
    const struct engine_log_scan scan = {
        .after = first_log * LOG_COMMITS, .up_to = LOGS * LOG_COMMITS, .visit = commit_pass};
    return engine->table->log->read(engine, &scan);
}

/* In the second log. Returns how many logs were given up. */
static uint64_t rot_try(off_t at, int bits)
{
    char snapshot[4096];
    struct engine_damage damage;
    remove_directory(NULL);
    make_directory(NULL);
    snprintf(snapshot, sizeof snapshot, "%s/snapshot", directory);
    struct engine *engine = store_make();
    bits_flip(path_at("archive/*.log", 1), at, bits);
    assert_int_equal(engine->table->snapshot(engine, snapshot, text), COLUMBA_OK);
    assert_int_equal(journal_read(engine, 0), ERR_NOT_FOUND);
    assert_int_equal(journal_read(engine, 2), COLUMBA_OK);
    engine->table->damage(engine, &damage);
    assert_int_equal(damage.count, 0);
    engine->table->close(engine);
    return damage.kept_logs_lost;
}

static void rot_in_a_kept_log_prevents_no_snapshot_and_no_later_journal(void **state)
{
    (void)state;
    engine_keys = NULL;
    assert_int_equal(rot_try(0, 1), 2);
    for (off_t at = 4; at <= LOG_HEAD_BYTES; at++) {
        rot_try(at, 4);
        rot_try(RECORD_BYTES + at, 4);
    }
}

static void nor_does_rot_in_the_header_of_an_encrypted_one(void **state)
{
    (void)state;
    static const struct data_keys keys = {1, {{.id = {0xaa}, .secret = {1}}}};
    engine_keys = &keys;
    assert_int_equal(rot_try(FILE_HEADER_BYTES, 1), 2);
    for (off_t at = 0; at < 48; at += 12) {
        assert_int_equal(rot_try(at, 1), 2);
    }
}

static void kept_logs_are_given_up_by_their_numbers_when_those_get_a_digit_more(void **state)
{
    (void)state;
    char path[4096];
    engine_keys = NULL;
    struct engine *engine = store_make();
    bits_flip(path_at("archive/*.log", 0), 0, 1);
    for (unsigned number = 999999; number <= 1000000; number++) {
        snprintf(path, sizeof path, "%s/archive/%u.log", directory, number);
        assert_int_equal(rename(path_at("archive/0*.log", 0), path), 0);
    }
    snprintf(path, sizeof path, "%s/snapshot", directory);
    assert_int_equal(engine->table->snapshot(engine, path, text), COLUMBA_OK);
    engine->table->close(engine);
    snprintf(path, sizeof path, "%s/archive/1000000.log", directory);
    assert_int_equal(access(path, F_OK), 0);
}

/* What it has is in memory, and the snapshot writes that to a table. */
static void nor_does_rot_in_the_log_that_is_written(void **state)
{
    (void)state;
    char snapshot[4096];
    snprintf(snapshot, sizeof snapshot, "%s/snapshot", directory);
    engine_keys = NULL;
    struct engine *engine = store_make();
    struct engine_batch *batch = engine->table->batch_create(engine);
    engine->table->batch_put(batch, slice_of_text("k"), slice_of_text("v"));
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    bits_flip(path_of("*.log"), 0, 1);
    assert_int_equal(engine->table->snapshot(engine, snapshot, text), COLUMBA_OK);
    engine->table->close(engine);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(rot_in_a_kept_log_prevents_no_snapshot_and_no_later_journal),
        TEST(nor_does_rot_in_the_header_of_an_encrypted_one),
        TEST(kept_logs_are_given_up_by_their_numbers_when_those_get_a_digit_more),
        TEST(nor_does_rot_in_the_log_that_is_written),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
