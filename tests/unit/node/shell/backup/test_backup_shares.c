/* A node verifies and parses its own share of a destination, and resumes where it stopped. */
#include "node/shell/backup/backup_set.h"
#include "node/shell/maintenance/job_note.h"
#include "tests/unit/node/shell/backup/backup_world.h"

static void node_become(const char *name)
{
    order.node = name;
    file_put("data/node.json",
             printed("{\"cluster\": \"c\", \"node\": \"%s\", \"directory_id\": \"d\", \"nodes\": "
                     "[{\"name\": \"n1\"}, {\"name\": \"n2\"}]}",
                     name));
}

/* The backups, or the error. `node` is the one whose share it is, or NULL. */
static const char *checked(const char *run, const char *node, json_t *draft)
{
    json_t *backups = NULL;
    json_t *record = NULL;
    if (node != NULL) {
        node_become(node);
        record = json_load_file(at("data/node.json"), 0, NULL);
    }
    const struct check_order check = {
        .root = at("root"), .run = run, .share_of = record, .draft = draft};
    seen.bytes = 0;
    seen.reports = 0;
    *seen.wrong = '\0';
    const enum columba_error error = backup_check(&check, &watch, &result, &backups, text);
    const char *shown =
        printed("%s", error == COLUMBA_OK ? shown_at(backups, "") : error_name(error));
    seen.stop_at = 0;
    json_decref(backups);
    json_decref(record);
    return shown;
}

static void all_back_up(void)
{
    static const char *const names[] = {"n1", "n2", "departed"};
    for (size_t i = 0; i < LENGTH_OF(names); i++) {
        node_become(names[i]);
        make("x");
    }
}

static void the_shares_read_each_folder_once_and_the_collector_none(void **state)
{
    (void)state;
    all_back_up();
    file_put(printed("root/departed/files/%s", hash_of("now")), "won");
    checked("run", "n1", NULL);
    const uint64_t first = seen.bytes;
    assert_in_range(first, STORE_BYTES, 2 * STORE_BYTES);
    checked("run", "n2", NULL);
    assert_int_equal(first + seen.bytes, 3 * STORE_BYTES);
    assert_false(is_there("root/.verified"));
    make("later");
    const char *backups = checked("run", NULL, NULL);
    assert_like(backups, "({cluster:c,damaged:1,label:x,lacks:(),nodes:(departed,n1,n2),*})");
    assert_null(strstr(backups, "later"));
    assert_like(seen.wrong, "*/departed/files/* was altered;");
    assert_int_equal(seen.bytes, 0);
    assert_result(9, 3 * STORE_BYTES, 0, 0);
    assert_non_null(strstr(file_text("root/.verified"), hash_of("now")));
}

static void the_collector_reads_what_has_no_findings_of_its_run(void **state)
{
    (void)state;
    all_back_up();
    checked("earlier", "n1", NULL);
    checked("run", "n2", NULL);
    const uint64_t shared = seen.bytes;
    checked("run", NULL, NULL);
    assert_int_equal(shared + seen.bytes, 3 * STORE_BYTES);
    file_put("root/n2/.findings",
             "{\"format\": 1, \"run\": \"run\", \"findings\": {\"complete\": true}}");
    checked("run", NULL, NULL);
    assert_int_equal(shared + seen.bytes, 4 * STORE_BYTES);
}

static void a_resumed_check_repeats_one_file_at_most_and_forgets_no_damage(void **state)
{
    (void)state;
    all_back_up();
    file_put(copy_of("first table"), "first fable");
    assert_int_equal(unlink(at(copy_of("now"))), 0);
    const char *whole = strdupa(checked(NULL, NULL, NULL));
    const char *wrong = strdupa(seen.wrong);
    const uint64_t bytes = seen.bytes;
    for (unsigned stop = seen.reports; stop > 0; stop--) {
        seen.stop_at = stop;
        assert_string_equal(checked(NULL, NULL, NULL), "CANCELLED");
        const uint64_t before = seen.bytes;
        assert_string_equal(checked(NULL, NULL, seen.draft), whole);
        assert_string_equal(seen.wrong, wrong);
        assert_in_range(before + seen.bytes, bytes, bytes + strlen("second table"));
    }
}

static void a_resumed_check_does_not_vouch_for_a_later_backup(void **state)
{
    (void)state;
    make("first");
    seen.stop_at = 3;
    checked(NULL, NULL, NULL);
    json_t *draft = json_incref(seen.draft);
    make("later");
    const char *backups = checked(NULL, NULL, draft);
    assert_non_null(strstr(backups, "first"));
    assert_null(strstr(backups, "later"));
    json_decref(draft);
}

/* Keeps the file's size and time, so that only a reader notices. */
static void rot(const char *name)
{
    struct stat status;
    const int file = open(at(name), O_WRONLY | O_CLOEXEC);
    assert_int_equal(fstat(file, &status), 0);
    assert_int_equal(write(file, "?", 1), 1);
    assert_int_equal(futimens(file, (struct timespec[]){status.st_atim, status.st_mtim}), 0);
    close(file);
}

static size_t parts_count(void)
{
    json_t *parts = backup_parts_list(NULL, at("root"), text);
    const size_t count = json_array_size(parts);
    json_decref(parts);
    return count;
}

static void only_its_node_and_a_verification_read_an_unchanged_manifest(void **state)
{
    (void)state;
    all_back_up();
    rot("root/n1/x.json");
    assert_int_equal(parts_count(), 3);
    checked(NULL, NULL, NULL);
    assert_like(seen.wrong, "*/n1/x.json cannot be read*");
    file_put("root/n2/x.json", "changed");
    assert_int_equal(parts_count(), 2);
    node_become("n1");
    file_put("data/store/CURRENT", "later");
    make("y");
    assert_like(result.retention_problem, "a manifest cannot be read*");
    assert_true(is_there(copy_of("now")));
    assert_int_equal(parts_count(), 2);
}

static void the_cache_gives_what_the_manifests_do_or_is_ignored(void **state)
{
    (void)state;
    order.has_journal = true;
    make("x");
    node_become("n1");
    make("y");
    json_t *cached = backup_parts_list(NULL, at("root"), text);
    json_t *cache = json_load_file(at("root/n1/.summaries"), 0, NULL);
    assert_int_equal(json_integer_set(member_at(cache, "summaries/x.json/taken_ms"), 1), 0);
    assert_int_equal(json_dump_file(cache, at("root/n1/.summaries"), 0), 0);
    json_t *parsed = backup_parts_list(NULL, at("root"), text);
    assert_true(json_equal(cached, parsed));
    json_decref(json_pack("[o, o, o]", cached, cache, parsed));
}

static void *nothing_allocate(size_t size)
{
    (void)size;
    errno = ENOMEM;
    return NULL;
}

static void a_manifest_that_does_not_fit_into_memory_is_not_corrupt(void **state)
{
    (void)state;
    json_malloc_t allocate;
    json_free_t release;
    json_t *manifest;
    make("x");
    json_t *summaries = manifest_summaries(NULL, at("root/n1"), NULL, NULL, NULL);
    json_get_alloc_funcs(&allocate, &release);
    json_set_alloc_funcs(nothing_allocate, release);
    const enum columba_error error =
        manifest_reload(NULL, at("root/n1"), json_array_get(summaries, 0), &manifest, text);
    json_set_alloc_funcs(allocate, release);
    json_decref(summaries);
    assert_int_equal(error, ERR_NO_MEMORY);
}

static void a_large_draft_is_written_less_often(void **state)
{
    (void)state;
    struct job_note note = {.directory = place, .kind = "some"};
    job_note_set(&note, json_sprintf("%0640000d", 1), 0);
    assert_int_equal(unlink(at("some.task")), 0);
    job_note_set(&note, json_true(), 9000);
    assert_false(is_there("some.task"));
    job_note_set(&note, json_true(), 11000);
    assert_true(is_there("some.task"));
    job_note_close(&note, false);
}

int test_backup_shares(void);
int test_backup_shares(void)
{
    const struct CMUnitTest tests[] = {
        TEST(the_shares_read_each_folder_once_and_the_collector_none),
        TEST(the_collector_reads_what_has_no_findings_of_its_run),
        TEST(a_resumed_check_repeats_one_file_at_most_and_forgets_no_damage),
        TEST(a_resumed_check_does_not_vouch_for_a_later_backup),
        TEST(only_its_node_and_a_verification_read_an_unchanged_manifest),
        TEST(the_cache_gives_what_the_manifests_do_or_is_ignored),
        TEST(a_manifest_that_does_not_fit_into_memory_is_not_corrupt),
        TEST(a_large_draft_is_written_less_often),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
