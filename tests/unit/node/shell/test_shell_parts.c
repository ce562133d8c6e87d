/* Small parts of a node's shell, each without a node that runs. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <sys/resource.h>

#include <cmocka.h>

#include "base/wall_clock.h"
#include "node/shell/os/log_stderr.h"
#include "node/shell/node.h"
#include "node/shell/ring/ownership.h"
#include "node/shell/report/report.h"
#include "node/shell/storage/ring_history.h"
#include "node/shell/backup/snapshots.h"
#include "node/shell/report/task_report.h"
#include "tests/unit/support/directory.h"
#include "node/shell/os/open_files.h"
#include "node/shell/storage/store_mark.h"
#include "node/store/engine/id_bound.h"

static void requests_have_so_many_places_and_each_a_name_of_its_own(void **state)
{
    (void)state;
    struct requests requests;
    struct list of_connection;
    uint32_t cursor = 0;
    list_init(&of_connection);
    assert_int_equal(requests_init(&requests, 2), COLUMBA_OK);
    struct request *send = requests_take(&requests, NULL, &of_connection, 1, MESSAGE_SEND, 10);
    assert_non_null(requests_take(&requests, NULL, &of_connection, 2, MESSAGE_ADMIN, 10));
    assert_null(requests_take(&requests, NULL, &of_connection, 3, MESSAGE_SEND, 10));
    const uint64_t id = requests_id(&requests, send);
    assert_ptr_equal(requests_find(&requests, id), send);
    assert_null(requests_find(&requests, id + 2));
    assert_null(requests_stale(&requests, &cursor, 10));
    cursor = 0;
    assert_ptr_equal(requests_stale(&requests, &cursor, 11), send);
    assert_null(requests_stale(&requests, &cursor, 11)); /* a command may take long */
    requests_release(&requests, send);
    assert_null(requests_find(&requests, id));
    assert_ptr_equal(requests_take(&requests, NULL, &of_connection, 4, MESSAGE_SEND, 10), send);
    assert_null(requests_find(&requests, id)); /* a late answer is not this one's */
    assert_int_equal(requests.count, 2);
    requests_release(&requests, send);
    cursor = 0;
    assert_null(requests_stale(&requests, &cursor, 11)); /* what is answered is not given up */
    requests_clear(&requests);
}

static void a_long_poll_is_not_abandoned_while_it_may_wait(void **state)
{
    (void)state;
    const uint64_t wait_ns = SYNC_WAIT_MAX_MS * UINT64_C(1000000);
    struct requests requests;
    struct list of_connection;
    list_init(&of_connection);
    assert_int_equal(requests_init(&requests, 1), COLUMBA_OK);
    struct request *poll = requests_take(&requests, NULL, &of_connection, 1, MESSAGE_SYNC, 0);
    assert_null(requests_stale(&requests, &(uint32_t){0}, wait_ns));
    assert_ptr_equal(requests_stale(&requests, &(uint32_t){0}, wait_ns + 1), poll);
    requests_clear(&requests);
}

static void every_place_of_a_request_comes_back_and_is_as_new(void **state)
{
    (void)state;
    struct requests requests;
    struct list of_connection;
    struct request *taken[3];
    list_init(&of_connection);
    assert_int_equal(requests_init(&requests, 3), COLUMBA_OK);
    for (uint64_t round = 0; round < 3; round++) {
        const uint64_t large = (round + 1) << 40;
        uint32_t cursor = 0, stale = 0;
        for (unsigned i = 0; i < 3; i++) {
            taken[i] =
                requests_take(&requests, NULL, &of_connection, large + i, MESSAGE_SEND, large);
            assert_true(taken[i]->act == NULL && taken[i]->asked_id == large + i);
            assert_ptr_equal(requests_find(&requests, requests_id(&requests, taken[i])), taken[i]);
            assert_null(requests_find(&requests, requests_id(&requests, taken[i]) ^ 1ull << 63));
            assert_null(requests_find(&requests, requests_id(&requests, taken[i]) ^ 1u << 31));
            taken[i]->act = "status";
        }
        assert_null(requests_find(&requests, RING_REQUEST_ID));
        assert_null(requests_stale(&requests, &cursor, large));
        for (cursor = 0; requests_stale(&requests, &cursor, large + 1) != NULL;) {
            assert_true(++stale <= 3);
        }
        assert_int_equal(stale, 3);
        for (unsigned i = 0; i < 3; i++) {
            requests_release(&requests, taken[i]);
        }
        assert_true(list_is_empty(&of_connection) && requests.count == 0);
    }
    requests_clear(&requests);
}

/* Takes it. Has ' for ". */
static void json_is(json_t *json, const char *expected)
{
    char text[1024] = "";
    (void)json_dumpb(json, text, sizeof text - 1, JSON_ENCODE_ANY | JSON_SORT_KEYS);
    json_decref(json);
    for (char *quote; (quote = strchr(text, '"')) != NULL;) {
        *quote = '\'';
    }
    assert_string_equal(text, expected);
}

static void member_is(const struct task *task, uint64_t unix_ms, const char *name,
                      const char *expected)
{
    json_t *report = task_report(task, unix_ms);
    json_t *member = json_incref(json_object_get(report, name));
    json_decref(report);
    json_is(member, expected);
}

static void a_task_is_told_with_its_pace_since_it_last_began(void **state)
{
    (void)state;
    struct task task = {.id = UINT64_C(12) << SEQUENCE_COUNT_BITS | 5000000000,
                        .kind = TASK_BACKUP,
                        .state = TASK_RUNNING,
                        .begun_ms = 1000,
                        .resumed_ms = 5000,
                        .passed = 100,
                        .done = 103,
                        .total = 133,
                        .found = 7,
                        .mended = 6};
    json_is(task_report(&task, 7000),
            "{'begun_ms': 1000, 'done': 103, 'ended_ms': null, 'error': null, 'found': 7,"
            " 'id': '12.5000000000', 'kind': 'backup', 'left_s': 20, 'mended': 6, 'per_s': 1.5,"
            " 'state': 'running', 'text': null, 'total': 133, 'unit': 'bytes', 'waits_for': null}");
    member_is(&task, 5000, "per_s", "0.0");
    member_is(&task, 4000, "per_s", "0.0"); /* the clock was set back */
    member_is(&task, 65000, "left_s", "600");
    task.awaited = slice_of("node1, and more", 5);
    member_is(&task, 7000, "waits_for", "'node1'");
    member_is(&task, 7000, "left_s", "null");
    task.awaited.size = task.total = 0;
    member_is(&task, 7000, "left_s", "null");

    task.total = 133;
    task.state = TASK_FAILED;
    task.error = ERR_IO;
    task.ended_ms = 6000;
    strcpy(task.text, "why");
    json_is(task_report(&task, 9000),
            "{'begun_ms': 1000, 'done': 103, 'ended_ms': 6000, 'error': 'IO', 'found': 7,"
            " 'id': '12.5000000000', 'kind': 'backup', 'left_s': null, 'mended': 6, 'per_s': 3.0,"
            " 'state': 'failed', 'text': 'why', 'total': 133, 'unit': 'bytes', 'waits_for': null}");
    task.resumed_ms = 8000; /* it had ended before the node's start */
    member_is(&task, 9000, "per_s", "0.0");
    strcpy(task.text, "/srv/gr\xc3\xbc\xc3"); /* it had no room for more */
    member_is(&task, 9000, "text", "'/srv/gr\xc3\xbc?'");
}

static void no_other_text_names_a_task(void **state)
{
    (void)state;
    static const char *const none[] = {
        "", "1", "1.", ".1", "1.1.", "16777217.1", "1.1099511627777"};
    for (size_t i = 0; i < sizeof none / sizeof *none; i++) {
        assert_int_equal(task_id_read(slice_of_text(none[i])), 0);
    }
    assert_int_equal(task_id_read(slice_of_text("16777215.1099511627775")), UINT64_MAX);
    assert_int_equal(task_id_read(slice_of("2.34", 3)), UINT64_C(2) << SEQUENCE_COUNT_BITS | 3);
}

static void a_record_of_the_ring_is_taken_as_it_was_written_or_not_at_all(void **state)
{
    (void)state;
    static const char *const damaged[] = {"[\"00\", -1, 0]", "[\"00\", 0, -1]", "[\"000\", 0, 0]",
                                          "[7, 0, 0]"};
    const struct ring_record written = {
        .document = slice_of("\0\xfe", 2), .refuses = 5000000000, .settled = 4999999999};
    struct ring_record record;
    json_t *file = json_pack("{s:o}", "ring", ring_record_describe(&written));
    assert_int_equal(ring_record_take(file, &record), COLUMBA_OK);
    assert_true(slice_equal(record.document, written.document) && !record.is_of_lost);
    assert_true(record.refuses == written.refuses && record.settled == written.settled);
    ring_record_clear(&record);
    json_is(file, "{'ring': {'document': '00fe', 'refuses': 5000000000, 'settled': 4999999999}}");
    for (size_t i = 0; i < sizeof damaged / sizeof *damaged; i++) {
        json_t *parts = json_loads(damaged[i], 0, NULL);
        file = json_pack("{s:{s:O, s:O, s:O}, s:o}", "ring", "document", json_array_get(parts, 0),
                         "refuses", json_array_get(parts, 1), "settled", json_array_get(parts, 2),
                         "beside", parts);
        assert_int_equal(ring_record_take(file, &record), ERR_CORRUPT);
        json_decref(file);
    }
}

static void the_history_has_whole_sentences_or_says_that_it_could_not_be_written(void **state)
{
    (void)state;
    char *directory = directory_create(), path[512], text[TOPOLOGY_PROBLEM_BYTES] = "";
    memset(text, '"', sizeof text - 1); /* twice as long in the file */
    assert_true(ring_history_add(directory, 2, UINT64_C(1800000000000), "one"));
    json_is(ring_history_tell(directory),
            "{'history': [{'text': 'one', 'unix_ms': 1800000000000, 'version': 2}]}");
    assert_true(ring_history_add(directory, 3, 7, text));
    json_t *told = ring_history_tell(directory);
    assert_int_equal(json_array_size(json_object_get(told, "history")), 2);
    json_decref(told);
    assert_false(ring_history_add(directory, 4, 7, "\xff"));
    snprintf(path, sizeof path, "%s/" RING_HISTORY_FILE, directory);
    char line[128];
    FILE *file = fopen(path, "r");
    assert_true(fgets(line, sizeof line, file) != NULL && fgetc(file) == '{'); /* a line each */
    fclose(file);
    assert_true(unlink(path) == 0 && symlink("/dev/full", path) == 0);
    assert_false(ring_history_add(directory, 4, 7, "one"));
    assert_int_equal(unlink(path), 0);
    directory_destroy(directory);
}

static void ownership_has_to_agree_but_for_what_a_running_cluster_changes(void **state)
{
    (void)state;
    static const char *const parts[] = {"cluster",     "node",       "host_id", "keyspace",
                                        "replication", "num_tokens", "nodes",   "tokens"};
    char text[OWNERSHIP_TEXT_BYTES];
    json_t *is = json_object();
    for (unsigned i = 0; i < 8; i++) {
        json_object_set_new(is, parts[i], json_integer(1));
    }
    for (unsigned i = 0; i < 8; i++) {
        json_t *was = json_copy(is);
        json_object_set_new(was, parts[i], json_integer(2));
        assert_int_equal(ownership_agrees(was, is, true, text), i >= 4);
        assert_false(ownership_agrees(was, is, false, text));
        assert_non_null(strstr(text, ": the stored value is 2, the configuration says 1. Use the"));
        json_object_del(was, parts[i]);
        assert_false(ownership_agrees(was, is, false, text));
        assert_non_null(strstr(text, ": the stored value is missing, the configuration says 1."));
        json_decref(was);
    }
    json_decref(is);
}

static void the_log_is_dated_by_the_wall_clock(void **state)
{
    (void)state;
    struct log log = log_stderr(&(struct config){.log_level = LOG_WARNING});
    const uint64_t before_ms = wall_clock_ms(), dated_ms = log.now_unix_ms(&log);
    assert_int_equal(log.level, LOG_WARNING);
    assert_in_range(dated_ms, before_ms, wall_clock_ms());
}

static void a_snapshot_that_cannot_be_made_says_where_and_why(void **state)
{
    (void)state;
    char text[ENGINE_TEXT_MAX_BYTES] = "";
    assert_int_equal(snapshot_make(NULL, "/dev/null", "first", text), ERR_IO);
    assert_string_equal(text, "cannot create /dev/null/snapshots: Not a directory");
}

static char said[CONFIG_PROBLEM_BYTES];

static void line_keep(struct log *log, const char *line, size_t size)
{
    (void)log;
    snprintf(said, sizeof said, "%.*s", (int)size, line);
}

static void open_files_are_raised_to_the_most_and_it_is_told_what_would_do(void **state)
{
    (void)state;
    struct rlimit limit;
    struct log log = log_stderr(&(struct config){0});
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){100, limit.rlim_max}), 0);
    assert_int_equal(open_files_raise(), limit.rlim_max);
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &limit), 0);
    assert_int_equal(limit.rlim_cur, limit.rlim_max);
    log.write = line_keep;
    open_files_warn(&log, 1024, 12000, 600);
    assert_non_null(
        strstr(said, "is 1024: too low for 12000 connections (limits.connections_max); only 424 "
                     "will be accepted. Raise it (ulimit -Hn, LimitNOFILE=) to 12600"));
    open_files_refuse(said, 512, 12000, 600);
    assert_non_null(strstr(said, "is 512, and 600 are needed"));
    assert_non_null(
        strstr(said, "to 12600 for 12000 connections (limits.connections_max), or to 608 "));
}

static void either_row_that_a_start_needs_is_found_to_have_rotted(void **state)
{
    (void)state;
    const struct key_bytes keys[] = {local_meta_key("directory"), id_bound_key()};
    uint8_t bound[ID_BOUND_BYTES];
    id_bound_encode(1, bound);
    for (size_t i = 0; i < 2; i++) {
        struct engine *engine = engine_memory_open(memory_system());
        struct engine_batch *batch = engine->table->batch_create(engine);
        assert_int_equal(mending_probe(engine), COLUMBA_OK); /* a new store has neither */
        engine->table->batch_put(batch, key_slice(&keys[1]), slice_of(bound, sizeof bound));
        assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
        assert_int_equal(store_mark_set(engine, &(struct store_mark){0}), COLUMBA_OK);
        assert_int_equal(mending_probe(engine), COLUMBA_OK);
        engine_memory_damage(engine, SPACE_LOCAL, key_slice(&keys[i]));
        assert_int_equal(mending_probe(engine), ERR_CORRUPT);
        engine->table->batch_destroy(batch);
        engine->table->close(engine);
    }
}

/* It gives up what cannot be read: somebody else has to have that, and to bring it back. */
static void a_store_is_written_anew_only_where_others_have_its_rows(void **state)
{
    (void)state;
    static struct node node;
    static struct config config = {.repair_bytes_per_s = 1};
    static struct topology_datacenter centres[] = {{.factor = 2}, {.factor = 2}};
    static struct topology topology = {
        .node_count = 2, .datacenters = centres, .datacenter_count = 2};
    static struct topology_variants variants = {.count = 1, .of = {&topology}};
    topology.variants = &variants;
    node.topology = &topology;
    node.config = &config;
    assert_true(mending_is_possible(&node));
    static struct topology_datacenter alone[] = {{.factor = 1}, {.factor = 2}};
    static struct topology thin = {.datacenters = alone}; /* of a further keyspace */
    variants.of[variants.count++] = &thin;
    assert_false(mending_is_possible(&node));
    variants.count--;
    node.directory.is_volatile = true;
    assert_false(mending_is_possible(&node));
    node.directory.is_volatile = false;
    centres[1].factor = 1;
    assert_false(mending_is_possible(&node));
    topology.datacenter_count = 1;
    topology.node_count = 1;
    assert_false(mending_is_possible(&node));
    topology.node_count = 2;
    config.repair_bytes_per_s = 0;
    assert_false(mending_is_possible(&node));
}

/* Whether the kernel was asked for huge pages there. */
static bool wants_huge_pages(const void *block)
{
    char line[512];
    bool is_there = false, wants = false;
    FILE *maps = fopen("/proc/self/smaps", "r");
    for (unsigned long begin, end; fgets(line, sizeof line, maps) != NULL;) {
        if (sscanf(line, "%lx-%lx ", &begin, &end) == 2) {
            is_there = begin <= (uintptr_t)block && (uintptr_t)block < end;
        }
        wants |= is_there && strncmp(line, "VmFlags:", 8) == 0 && strstr(line, " hg") != NULL;
    }
    fclose(maps);
    return wants;
}

static void only_the_large_tables_of_a_core_lie_on_huge_pages(void **state)
{
    (void)state;
    static const size_t sizes[] = {HUGE_PAGE_BYTES - 1, HUGE_PAGE_BYTES, 3 * HUGE_PAGE_BYTES,
                                   HUGE_PAGE_BYTES};
    const bool has_any = access("/sys/kernel/mm/transparent_hugepage", F_OK) == 0;
    struct core_memory core = {.has_tables = true};
    uint8_t *blocks[4];
    core_memory_init(&core);
    for (size_t i = 0; i < 4; i++) {
        const bool is_table = i == 1 || i == 2;
        blocks[i] = core.memory.allocate(&core.memory, sizes[i]);
        blocks[i][sizes[i] - 1] = 1;
        assert_true(!is_table || (uintptr_t)blocks[i] % HUGE_PAGE_BYTES == 0);
        assert_int_equal(wants_huge_pages(blocks[i] + sizes[i] - 1), is_table && has_any);
        core.has_tables = i == 2;
    }
    for (size_t i = 0; i < 4; i++) {
        core.memory.release(&core.memory, blocks[i]);
    }
}

static void a_load_is_not_measured_over_no_time(void **state)
{
    (void)state;
    struct pace pace = {.window_began_ns = 5, .load_permille = 700};
    pace_measure(&pace, 5, 9);
    assert_int_equal(pace.load_permille, 700);
}

static void text_is_reported_as_it_is_unless_json_cannot_hold_it(void **state)
{
    (void)state;
    json_is(report_text(slice_of(NULL, 0)), "''");
    json_is(report_text(slice_of("\xc3\xa4\tb", 3)), "'\xc3\xa4\\t'");
    json_is(report_text(slice_of("a\xc3\xa4", 2)), "'a?'");
    json_is(report_text(slice_of("ab\0", 3)), "'ab'");
}

static void the_numbers_of_a_long_task_are_told_in_full(void **state)
{
    (void)state;
    const uint64_t much = 5000000000;
    struct task task = {.id = 1,
                        .kind = TASK_BACKUP,
                        .state = TASK_RUNNING,
                        .begun_ms = much,
                        .resumed_ms = much,
                        .ended_ms = much + 1000 * much,
                        .done = much + 1,
                        .passed = 1,
                        .total = 3 * much + 1,
                        .found = much + 2,
                        .mended = much + 3};
    member_is(&task, task.ended_ms, "left_s", "10000000000");
    task.state = TASK_DONE;
    json_is(task_report(&task, 0),
            "{'begun_ms': 5000000000, 'done': 5000000001, 'ended_ms': 5005000000000, 'error': null,"
            " 'found': 5000000002, 'id': '0.1', 'kind': 'backup', 'left_s': null,"
            " 'mended': 5000000003, 'per_s': 1.0, 'state': 'done', 'text': null,"
            " 'total': 15000000001, 'unit': 'bytes', 'waits_for': null}");
}

static void the_last_of_very_many_requests_is_found_and_its_place_used_very_often(void **state)
{
    (void)state;
    struct requests requests;
    struct list of_connection;
    struct request *last = NULL;
    uint32_t cursor = 0;
    list_init(&of_connection);
    assert_int_equal(requests_init(&requests, 70000), COLUMBA_OK);
    for (unsigned i = 0; i < 70000; i++) {
        last = requests_take(&requests, NULL, &of_connection, i, MESSAGE_SEND, 10);
    }
    const uint64_t first_id = requests_id(&requests, last);
    for (unsigned i = 0; i < 70000; i++) {
        requests_release(&requests, last);
        assert_ptr_equal(requests_take(&requests, NULL, &of_connection, i, MESSAGE_SEND, 1), last);
        assert_null(requests_find(&requests, first_id));
    }
    assert_ptr_equal(requests_find(&requests, requests_id(&requests, last)), last);
    assert_ptr_equal(requests_stale(&requests, &cursor, 2), last);
    assert_null(requests_stale(&requests, &cursor, 2));
    requests_clear(&requests);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(requests_have_so_many_places_and_each_a_name_of_its_own),
        cmocka_unit_test(a_long_poll_is_not_abandoned_while_it_may_wait),
        cmocka_unit_test(every_place_of_a_request_comes_back_and_is_as_new),
        cmocka_unit_test(a_task_is_told_with_its_pace_since_it_last_began),
        cmocka_unit_test(no_other_text_names_a_task),
        cmocka_unit_test(a_record_of_the_ring_is_taken_as_it_was_written_or_not_at_all),
        cmocka_unit_test(the_history_has_whole_sentences_or_says_that_it_could_not_be_written),
        cmocka_unit_test(ownership_has_to_agree_but_for_what_a_running_cluster_changes),
        cmocka_unit_test(the_log_is_dated_by_the_wall_clock),
        cmocka_unit_test(a_snapshot_that_cannot_be_made_says_where_and_why),
        cmocka_unit_test(open_files_are_raised_to_the_most_and_it_is_told_what_would_do),
        cmocka_unit_test(either_row_that_a_start_needs_is_found_to_have_rotted),
        cmocka_unit_test(a_store_is_written_anew_only_where_others_have_its_rows),
        cmocka_unit_test(only_the_large_tables_of_a_core_lie_on_huge_pages),
        cmocka_unit_test(a_load_is_not_measured_over_no_time),
        cmocka_unit_test(text_is_reported_as_it_is_unless_json_cannot_hold_it),
        cmocka_unit_test(the_numbers_of_a_long_task_are_told_in_full),
        cmocka_unit_test(the_last_of_very_many_requests_is_found_and_its_place_used_very_often),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
