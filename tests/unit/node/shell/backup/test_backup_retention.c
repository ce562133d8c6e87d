/* Whose a destination is, what retention spares, and which stored files are reused. */
#include "tests/unit/node/shell/backup/backup_world.h"

#define DAY_MS (UINT64_C(24) * 60 * 60 * 1000)

/* `source`: a directory of the cluster that this one was restored from just now, or NULL. */
static void node_become(const char *directory, const char *peer, const char *source)
{
    json_t *record = json_load_file(at("data/node.json"), 0, NULL);
    json_object_set_new(record, "directory_id", json_string(directory));
    json_object_set_new(record, "known", json_pack("{s:s}", "host", peer));
    json_object_del(record, "restored");
    if (source != NULL) {
        json_object_set_new(
            record, "restored",
            json_pack("{s:I, s:{s:b}}", "at_ms", (json_int_t)moment_pass(), "from", source, 1));
    }
    assert_int_equal(json_dump_file(record, at("data/node.json"), 0), 0);
    json_decref(record);
}

static void verify(void)
{
    json_t *backups = NULL;
    assert_int_equal(
        backup_check(&(struct check_order){.root = at("root")}, &watch, &result, &backups, text),
        COLUMBA_OK);
    json_decref(backups);
}

static void labelled_backups_and_the_last_verified_one_stay(void **state)
{
    (void)state;
    order.keep = 2;
    make("precious");
    make(timed(1));
    verify();
    for (unsigned i = 2; i <= 5; i++) {
        make(timed(i));
    }
    assert_string_equal(timed_kept(), "145");
    file_put("root/.verified", "{");
    make(timed(6));
    assert_string_equal(timed_kept(), "1456");
    assert_non_null(strstr(result.retention_problem, "verification cannot be read"));
    verify();
    make(timed(7));
    assert_string_equal(timed_kept(), "67");
    assert_string_equal(result.retention_problem, "");
    assert_whole("precious", 0);
}

static void a_backup_stays_if_its_age_or_its_rank_says_so(void **state)
{
    (void)state;
    for (unsigned i = 1; i <= 5; i++) {
        make(timed(i));
        json_t *manifest = json_load_file(at(printed("root/n1/%s.json", timed(i))), 0, NULL);
        json_integer_set(member_at(manifest, "taken_ms"),
                         (json_int_t)(wall_clock_ms() - (6 - i) * DAY_MS));
        assert_int_equal(manifest_write(NULL, at("root/n1"), manifest, text), COLUMBA_OK);
        /* The rewrite may fall into the same tick of the file system's clock. */
        assert_int_equal(unlink(at("root/n1/.summaries")), 0);
        json_decref(manifest);
    }
    order.keep_ms = 3 * DAY_MS;
    order.keep = 5;
    make(timed(6));
    assert_string_equal(timed_kept(), "23456");
    order.keep = 0;
    make(timed(7));
    assert_string_equal(timed_kept(), "4567");
}

static void rebuilt_nodes_keep_the_destination_and_an_emptied_cluster_does_not(void **state)
{
    (void)state;
    order.keep = 2;
    node_become("a1", "b1", NULL);
    make(timed(1));
    node_become("a2", "b1", NULL);
    make(timed(2));
    node_become("a2", "b2", NULL);
    make(timed(3));
    node_become("a3", "b3", NULL);
    assert_int_equal(made(timed(4)), ERR_WRONG_CLUSTER);
    order.node = "n2";
    assert_int_equal(made(timed(4)), ERR_WRONG_CLUSTER);
    assert_string_equal(timed_kept(), "23");
}

static void a_restored_cluster_may_take_over_unless_its_source_goes_on(void **state)
{
    (void)state;
    order.keep = 2;
    node_become("a1", "b1", NULL);
    make(timed(1));
    node_become("a2", "b2", "a1");
    assert_int_equal(made(timed(2)), ERR_WRONG_CLUSTER);
    assert_non_null(strstr(text, "--take-over"));
    order.takes_over = true;
    make(timed(2));
    node_become("a3", "b3", "a1");
    make(timed(3));
    assert_string_equal(timed_kept(), "23");
    node_become("a1", "b1", NULL);
    for (unsigned i = 4; i <= 6; i++) {
        make(timed(i));
    }
    assert_string_equal(timed_kept(), "2356");
    node_become("a3", "b3", NULL);
    assert_int_equal(made(timed(7)), ERR_WRONG_CLUSTER);
}

static void a_departed_nodes_backups_expire_with_the_others(void **state)
{
    (void)state;
    order.node = "gone";
    make(timed(1));
    make("precious");
    file_put("data/store/CURRENT", "later");
    make(timed(2));
    order.node = "gone too";
    make(timed(2));
    file_put("root/joining/files/first", "of a backup that has no manifest yet");
    order.node = "n1";
    make(timed(2));
    order.keep = 3;
    make(timed(3));
    make(timed(4));
    assert_string_equal(names_in("root/gone"),
                        printed(".summaries %s.json files lock precious.json ", timed(2)));
    make(timed(5));
    assert_string_equal(names_in("root"), "gone joining ledger n1 ");
    assert_false(is_there(printed("root/gone/files/%s", hash_of("later"))));
    assert_true(is_there(printed("root/gone/files/%s", hash_of("now"))));
    assert_true(is_there("root/joining/files/first"));
    assert_string_equal(result.retention_problem, "");
}

static void a_file_that_was_overwritten_or_found_corrupt_is_copied_again(void **state)
{
    (void)state;
    struct stat status;
    make("first");
    for (unsigned is_silent = 0; is_silent < 2; is_silent++) {
        assert_int_equal(stat(at(copy_of("first table")), &status), 0);
        file_put(copy_of("first table"), "first fable");
        status.st_mtim.tv_sec += !is_silent;
        const struct timespec times[] = {status.st_atim, status.st_mtim};
        assert_int_equal(utimensat(AT_FDCWD, at(copy_of("first table")), times, 0), 0);
        if (is_silent) {
            verify();
        }
        make(timed(is_silent));
        assert_string_equal(file_text(copy_of("first table")), "first table");
    }
}

static bool progress_prune(void *context, uint64_t done, uint64_t total, uint64_t bytes)
{
    unlink(at("root/n1/old.json"));
    unlink(at(copy_of("now")));
    return progress_see(context, done, total, bytes);
}

static void a_backup_that_is_pruned_during_a_verification_is_not_damage(void **state)
{
    (void)state;
    json_t *backups = NULL;
    const struct backup_watch pruning = {.progress = progress_prune, .wrong = wrong_see};
    make("old");
    file_put("data/store/CURRENT", "later");
    make("new");
    assert_int_equal(
        backup_check(&(struct check_order){.root = at("root")}, &pruning, &result, &backups, text),
        COLUMBA_OK);
    assert_string_equal(seen.wrong, "");
    assert_int_equal(json_array_size(backups), 1);
    json_decref(backups);
}

static void a_snapshot_keeps_its_time_when_it_is_copied(void **state)
{
    (void)state;
    const uint64_t before_ms = wall_clock_ms();
    const struct timespec later[2] = {{.tv_sec = 5000000000}, {.tv_sec = 5000000000}};
    assert_int_equal(snapshot_make(&engine, at("data"), "a", text), COLUMBA_OK);
    assert_int_equal(utimensat(AT_FDCWD, at("data/snapshots/a/node.json"), later, 0), 0);
    assert_in_range(snapshot_made_ms(at("data/snapshots/a")), before_ms, store.snapshot_ms);
}

int test_backup_retention(void);
int test_backup_retention(void)
{
    const struct CMUnitTest tests[] = {
        TEST(labelled_backups_and_the_last_verified_one_stay),
        TEST(a_backup_stays_if_its_age_or_its_rank_says_so),
        TEST(rebuilt_nodes_keep_the_destination_and_an_emptied_cluster_does_not),
        TEST(a_restored_cluster_may_take_over_unless_its_source_goes_on),
        TEST(a_departed_nodes_backups_expire_with_the_others),
        TEST(a_file_that_was_overwritten_or_found_corrupt_is_copied_again),
        TEST(a_backup_that_is_pruned_during_a_verification_is_not_damage),
        TEST(a_snapshot_keeps_its_time_when_it_is_copied),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
