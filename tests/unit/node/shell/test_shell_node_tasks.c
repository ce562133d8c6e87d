/* Snapshots, backups and checks as an operator has them done: what their tasks say, and that they
 * go on after the node's end. And the check of data that no node uses. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio_ext.h>
#include <sys/file.h>
#include <sys/resource.h>

#include "node/core/machine/tasks.h"
#include "node/shell/maintenance/check_data.h"
#include "node/shell/maintenance/copying.h"
#include "node/shell/storage/key_source.h"
#include "node/shell/storage/ring_history.h"
#include "node/shell/storage/storage.h"
#include "node/shell/report/task_report.h"
#include "node/shell/maintenance/verify.h"
#include "node/store/row/key.h"
#include "node/store/row/row.h"
#include "tests/unit/node/shell/held_world.h"
#include "tests/unit/support/wrap.h"

static char task[32];

static void node_begin(const char *options)
{
    configure(1, ENGINE_ROCKSDB, printed("backup_directory: %s\n%s", at("backups"), options));
    config_of(0)->background_bytes_per_s = 1000; /* every job has to pause */
    start(0);
    chat_begin();
    command("flush");
}

static void task_give(const char *words)
{
    snprintf(task, sizeof task, "%s", shown_at(command(words), "task"));
}

static const char *task_says(const char *way)
{
    return shown_at(command(printed("tasks show %s", task)), way);
}

/* Its state and its text. */
static const char *task_end_wait(void)
{
    UNTIL(list_is_empty(&held.nodes[0]->jobs));
    const char *state = printed("%s", task_says("state"));
    return printed("%s: %s", state, shown_at(report, "text"));
}

static const char *outcome_of(const char *words)
{
    task_give(words);
    return task_end_wait();
}

static void task_give_and_stop(const char *words)
{
    held.jobs_stopped = 0;
    held.stops_jobs = true;
    task_give(words);
    UNTIL(held.jobs_stopped > 0);
}

static const char *backup(const char *label)
{
    return printed("backup make %s %s 0", at("backups"), label);
}

static void a_snapshots_task_says_what_came_of_it(void **state)
{
    (void)state;
    node_begin("");
    assert_string_equal(outcome_of("snapshot create one"), "done: one");
    assert_string_equal(shown_at(report, "kind"), "snapshot");
    assert_string_equal(outcome_of("snapshot create one"), "failed: snapshot one already exists");
    assert_like(outcome_of(printed("backup snapshot %s one", at("backups/own"))),
                "failed: cannot *");
    assert_like(outcome_of(printed("backup snapshot %s one", at("backups"))), "done: one: *");
    assert_like(shown_at(command("datakeys"), "keys"), "{plain:{backups:(one),*snapshots:(one),*");
    assert_like(shown_at(command("snapshot list"), ""), "{snapshots:({bytes:*,name:one})}");
    assert_string_equal(outcome_of("snapshot delete one"), "done: null");
    assert_string_equal(shown_at(report, "kind"), "snapshot");
    assert_string_equal(outcome_of("snapshot delete one"),
                        "failed: there is no snapshot of that name");
}

static void a_backups_task_says_what_was_new_and_whether_a_journal_is_missing(void **state)
{
    (void)state;
    node_begin("backup_journal: 1h");
    assert_like(outcome_of(backup("a")), "done: a: * files, * bytes; * of them, * bytes, were new");
    assert_in_range(held.job_pause_ms, 1, number_at(report, "total"));
    assert_int_equal(number_at(report, "done"), number_at(report, "total"));
    assert_false(is_there("node0/" DIRECTORY_BACKUP));
    assert_int_equal(message_send("more"), COLUMBA_OK);
    held.is_still = true;
    unsigned long files, bytes, new_files, new_bytes, sum = 0;
    assert_int_equal(sscanf(outcome_of(backup("b")),
                            "done: b: %lu files, %lu bytes; %lu of them, %lu bytes", &files, &bytes,
                            &new_files, &new_bytes),
                     4);
    assert_like(shown_at(report, ""), "*kind:backup,* were new,*");
    json_t *manifest = json_load_file(at("backups/node0/b.json"), 0, NULL);
    assert_int_equal(json_array_size(member_at(manifest, "files")), files);
    for (unsigned long i = 0; i < files; i++) {
        sum += number_at(manifest, printed("files/%lu/bytes", i));
    }
    json_decref(manifest);
    assert_int_equal(bytes, sum);
    assert_in_range(new_files, 2, files - 1);
    assert_in_range(new_bytes, files, bytes - 1);
    const struct task *second =
        task_find(core_tasks(held.nodes[0]->core), task_id_read(slice_of_text(task)));
    assert_in_range(second->passed, 1, second->done - 1); /* what was there is no work */
    assert_int_equal(held.job_pause_ms, second->done - second->passed); /* a byte a millisecond */
    assert_like(outcome_of(backup("b")), "failed: backup b already exists in *");
    assert_int_equal(logged("backup_failed: backup b failed: backup b *"), 1);
    assert_int_equal(logged("backup_*"), 1);

    file_put("node0/store/IDENTITY", "0123-abcd"); /* as if it was written anew */
    assert_like(outcome_of(backup("c")), "done: c: * were new; no journal");
    assert_int_equal(logged("backup_gap: point-in-time restore is not possible between backup c "
                            "and the previous one: *"),
                     1);
}

static void a_backup_goes_on_after_the_nodes_end_but_not_after_an_abort(void **state)
{
    (void)state;
    node_begin("");
    task_give_and_stop(backup("a"));
    stop(0);
    assert_false(is_there("backups/node0/a.json"));
    assert_true(is_there("node0/" DIRECTORY_BACKUP));
    json_t *note = json_load_file(at("node0/backup.task"), 0, NULL);
    const uint64_t taken_ms = number_at(note, "state/draft/taken_ms");
    json_decref(note);
    start(0);
    assert_like(task_end_wait(), "done: a: *");
    assert_like(file_text("backups/node0/a.json"),
                printed("*\"taken_ms\": %" PRIu64 ",*", taken_ms));
    assert_int_equal(logged("backup_failed*"), 0);

    task_give_and_stop(backup("b"));
    command(printed("tasks abort %s", task));
    held_leap(NODE_SWEEP_MAX_MS);
    held.stops_jobs = false;
    assert_string_equal(task_end_wait(), printed("aborted: %s", error_text(ERR_CANCELLED)));
    assert_false(is_there("node0/" DIRECTORY_BACKUP));
    assert_false(is_there("backups/node0/b.json"));
}

static void a_backup_goes_on_with_all_that_was_ordered(void **state)
{
    (void)state;
    node_begin("backup_journal: 1h");
    stop(0);
    config_of(0)->data_keys = keys_up_to(1);
    start(0);
    assert_like(outcome_of("snapshot create then"), "done: *");
    const uint64_t then_ms = snapshot_made_ms(at("node0/snapshots/then"));
    static const char *const orders[][2] = {{"snapshot", "then"},
                                            {"make", "2001-01-01T00-00-00Z 0"},
                                            {"make", "2002-01-01T00-00-00Z 0"},
                                            {"make", "2003-01-01T00-00-00Z 0"},
                                            {"make", "b 2"}};
    for (size_t i = 0; i < LENGTH_OF(orders); i++) {
        task_give_and_stop(printed("backup %s %s %s", orders[i][0], at("backups"), orders[i][1]));
        stop(0);
        start(0);
        assert_like(task_end_wait(), "done: *");
        assert_true(i > 0 ||
                    strstr(file_text("backups/node0/then.json"), printed("%" PRIu64, then_ms)));
    }
    assert_string_equal(names_in("backups/node0"),
                        ".summaries 2002-01-01T00-00-00Z.json 2003-01-01T00-00-00Z.json b.json "
                        "files lock then.json ");
    json_t *manifest = json_load_file(at("backups/node0/b.json"), 0, NULL);
    assert_string_equal(shown_at(manifest, "files/0/name"), "JOURNAL");
    assert_like(file_text(printed("backups/node0/files/%s", shown_at(manifest, "files/0/hash"))),
                "?*"); /* a plain one begins with 0 */
    json_decref(manifest);
    assert_like(outcome_of("verify"), "done: * rows, 0 corrupt ranges");
}

static void a_note_that_does_not_fit_the_configuration_starts_nothing(void **state)
{
    (void)state;
    static const char *const notes[][2] = {
        {"/elsewhere", "a"}, {NULL, "../a"}, {NULL, ""}, {NULL, "without-draft"}};
    node_begin("");
    for (size_t i = 0; i < LENGTH_OF(notes); i++) {
        json_t *note =
            json_pack("{s:s, s:s, s:i, s:b, s:o*}", "root",
                      notes[i][0] != NULL ? notes[i][0] : at("backups"), "name", notes[i][1],
                      "keep", 0, "of_snapshot", 0, "draft", i < 3 ? json_object() : NULL);
        assert_false(copying_backup_resume(held.nodes[0], note));
        assert_true(i >= 2 || !copying_backup_check_resume(held.nodes[0], note));
        assert_true(list_is_empty(&held.nodes[0]->jobs));
        json_decref(note);
    }
}

static void a_check_of_backups_counts_all_that_is_wrong_and_tells_a_hundred(void **state)
{
    (void)state;
    node_begin("");
    assert_like(outcome_of(backup("a")), "done: *");
    unsigned long files, bytes;
    assert_int_equal(sscanf(shown_at(report, "text"), "a: %lu files, %lu", &files, &bytes), 2);
    for (unsigned i = 0; i < 101; i++) {
        file_put(printed("backups/other/%u.json", i), "{}");
    }
    assert_like(outcome_of(printed("backup verify %s", at("backups/none"))),
                "failed: cannot read *");
    task_give_and_stop(printed("backup verify %s", at("backups")));
    stop(0);
    start(0);
    assert_like(task_end_wait(), "done: *");
    assert_int_equal(number_at(report, "found"), 101);
    assert_like(shown_at(command("backup result"), ""),
                "{backups:({*label:a*}),*,problems:(*/other/0.json was altered*");
    assert_int_equal(json_array_size(member_at(report, "problems")), 100);
    assert_in_range(number_at(report, "files"), 2, files); /* empty ones are one */
    assert_int_equal(number_at(report, "bytes"), bytes);
    assert_string_equal(shown_at(report, "directory"), at("backups"));
}

static void a_check_of_the_store_goes_on_after_the_nodes_end(void **state)
{
    (void)state;
    node_begin("");
    const uint64_t before_ms = wall_clock_ms();
    task_give_and_stop("verify");
    assert_string_equal(shown_at(command("verify"), "task"), task);
    assert_ptr_equal(held.nodes[0]->jobs.next, held.nodes[0]->jobs.previous);
    stop(0);
    start(0);
    assert_like(task_end_wait(), "done: [1-9]* rows, 0 corrupt ranges");
    assert_false(is_there("node0/" DIRECTORY_VERIFIED));
    assert_like(shown_at(command("verify result"), ""), "{*damaged:0,*places:(),rows:[1-9]*");
    assert_in_range(number_at(report, "ended_ms"), before_ms, wall_clock_ms());
    assert_in_range(
        task_find(core_tasks(held.nodes[0]->core), task_id_read(slice_of_text(task)))->resumed_ms,
        before_ms, wall_clock_ms());
    file_put("node0/" DIRECTORY_VERIFIED "/CURRENT", "could not be removed then");
    held.is_still = true;
    assert_like(outcome_of("verify"), "done: *");
    assert_true(held.job_pause_ms > number_at(command("verify result"), "bytes")); /* files too */
}

/* The node ends while a check pauses. Returns the check's note. */
static json_t *check_interrupted(void)
{
    task_give_and_stop("verify");
    stop(0);
    return json_load_file(at("node0/verify.task"), 0, NULL);
}

static void start_by(json_t *note)
{
    assert_int_equal(json_dump_file(note, at("node0/verify.task"), 0), 0);
    json_decref(note);
    start(0);
}

static void a_check_goes_on_from_its_note_if_that_can_be_right(void **state)
{
    (void)state;
    static const int permilles[] = {500, 1000, -1};
    node_begin("");
    for (size_t i = 0; i < LENGTH_OF(permilles); i++) {
        json_t *note = check_interrupted();
        assert_int_equal(number_at(note, "state/permille"), 500); /* all rows are read */
        assert_in_range(number_at(note, "state/rows"), 1, number_at(note, "state/bytes") / 20);
        json_object_set_new(note, "state",
                            json_pack("{s:i, s:I, s:I}", "permille", permilles[i], "rows",
                                      7000000000LL, "bytes", 9000000000LL));
        start_by(note);
        assert_like(task_end_wait(), "done: *");
        assert_like(shown_at(report, ""), "*done:1000,*kind:verify,*total:1000*");
        assert_int_equal(
            task_find(core_tasks(held.nodes[0]->core), task_id_read(slice_of_text(task)))->passed,
            i == 0 ? 500 : 0);
        assert_int_equal(number_at(command("verify result"), "rows") / 1000000, i == 0 ? 7000 : 0);
        assert_int_equal(number_at(report, "bytes") / 1000000, i == 0 ? 9000 : 0);
        assert_in_range(held.job_pause_ms, 1, 1000000); /* a millisecond for each byte of now */
    }
    json_t *note = check_interrupted();
    json_object_del(note, "state");
    start_by(note);
    assert_like(task_end_wait(), "failed: the node stopped before the task finished*");
    assert_false(is_there("node0/verify.task"));

    file_put("node0/" DIRECTORY_VERIFIED "/somebody's", "");
    assert_like(outcome_of("verify"), "failed: */node0/verified*");
    assert_int_equal(shell_client_command(connected(), "verify result").status.error,
                     ERR_NOT_FOUND);
}

static void a_check_counts_all_damage_keeps_a_hundred_and_never_goes_on_behind_any(void **state)
{
    (void)state;
    struct engine *engine;
    node_begin("");
    stop(0);
    assert_int_equal(storage_open(config_of(0), at("node0/store"), &engine, text), COLUMBA_OK);
    struct engine_batch *batch = engine->table->batch_create(engine);
    for (uint8_t i = 0; i < 101; i++) { /* in front of all, under keys that are too short */
        struct key_bytes key = row_key_encode(
            &(struct row_key){.token = i, .table = TABLE_MESSAGE, .clustering_size = ID_BYTES});
        key.size--;
        engine->table->batch_merge(batch, key_slice(&key), slice_of((uint8_t[]){ROW_FORMAT}, 1));
    }
    assert_int_equal(engine->table->commit(engine, batch, true), COLUMBA_OK);
    engine->table->batch_destroy(batch);
    engine->table->close(engine);
    start(0);
    json_t *note = check_interrupted();
    assert_string_equal(shown_at(note, "state"), "{bytes:0,permille:0,rows:0}");
    start_by(note);
    assert_like(task_end_wait(), "done: * rows, 101 corrupt ranges");
    assert_int_equal(number_at(report, "found"), 101);
    assert_int_equal(json_array_size(member_at(command("verify result"), "places")), 100);
}

/* ---- without a node ---- */

/* Standard output goes to the file "out", standard error to `errors`. */
static enum columba_error checked(const char *name, int errors)
{
    const int out = open(at("out"), O_WRONLY | O_CREAT | O_TRUNC, 0600);
    const int saved[] = {dup(STDOUT_FILENO), dup(STDERR_FILENO)};

    fflush(NULL);
    dup2(out, STDOUT_FILENO);
    dup2(errors < 0 ? out : errors, STDERR_FILENO);
    const enum columba_error error = check_data(at(name), config_of(0)->data_keys);
    fflush(NULL);
    dup2(saved[0], STDOUT_FILENO);
    dup2(saved[1], STDERR_FILENO);

    close(saved[0]);
    close(saved[1]);
    close(out);
    return error;
}

static void rot_is_named_by_the_stores_own_files(void **state)
{
    (void)state;
    node_begin("");
    rot("node0/store/*.sst", 10);
    assert_like(outcome_of("verify"), "done: * rows, [1-9]* corrupt ranges");
    const uint64_t found = number_at(report, "found");
    assert_int_equal(number_at(command("verify result"), "damaged"), found);
    assert_int_equal(json_array_size(member_at(report, "places")), found);
    assert_like(shown_at(report, "places/0"), "*/node0/store/0*.sst*");
    const char *first = strdupa(shown_at(report, "places/0"));
    assert_int_equal(logged("damaged_data: found by verify: */node0/store/0*.sst*"), found);
    stop(0);
    assert_int_equal(checked("node0", -1), ERR_CORRUPT);
    assert_non_null(strstr(file_text("out"), printed("corrupt: %s\n", first)));
}

static void data_that_no_node_uses_are_checked_from_outside(void **state)
{
    (void)state;
    node_begin("");
    assert_int_equal(checked("node0", -1), ERR_IN_USE);
    assert_like(file_text("out"), "columbad: a node is running in */node0: *");
    fault_set("open", 2, FAULT_DESCRIPTOR_0);
    assert_int_equal(checked("node0", -1), ERR_IN_USE);
    fault_end();
    stop(0);
    fault_set("open", 2, FAULT_DESCRIPTOR_0);
    assert_int_equal(checked("node0", -1), COLUMBA_OK);
    fault_end();
    assert_like(file_text("out"), "[1-9]* rows, [1-9]* bytes, 0 corrupt ranges\n");
    assert_int_equal(checked("node0/store", -1), COLUMBA_OK);
    assert_false(is_there("node0/store/lock")); /* nothing is written */
    assert_int_not_equal(checked("no\033ne", -1), COLUMBA_OK);
    assert_like(file_text("out"), "*columbad: */no[?]ne*");

    rot("node0/store/*.sst", 10);
    const int lock = open(at("node0/lock"), O_RDONLY);
    assert_int_equal(flock(lock, LOCK_SH), 0); /* another check is no node */
    assert_int_equal(rename(at("node0"), at("a\033b")), 0);
    assert_int_equal(checked("a\033b", -1), ERR_CORRUPT);
    close(lock);
    assert_like(file_text("out"), "corrupt: */a[?]b/store/0*.sst* bytes, [1-9]* corrupt ranges\n");
}

static void what_keeps_a_store_from_opening_is_damage_like_any_other(void **state)
{
    (void)state;
    configure(1, ENGINE_ROCKSDB, "");
    config_of(0)->data_keys = keys_up_to(1);
    start(0);
    chat_begin();
    stop(0);
    rot("node0/store/*.sst", -1);
    assert_int_equal(checked("node0", -1), ERR_CORRUPT);
    unsigned told = 0;
    const char *said = file_text("out");
    for (const char *line = said; (line = strstr(line, "corrupt: ")) != NULL; line++) {
        told++;
    }
    assert_like(said, printed("corrupt: * bytes, %u corrupt ranges\n", told));
}

static void a_terminal_is_shown_how_far_the_check_is_and_is_left_clean(void **state)
{
    (void)state;
    static char shown[16 * KIB];
    const int terminal = posix_openpt(O_RDWR | O_NOCTTY);
    if (terminal < 0 || unlockpt(terminal) != 0) {
        skip();
    }
    const int screen = open(ptsname(terminal), O_WRONLY | O_NOCTTY | O_NONBLOCK);
    node_begin("");
    stop(0);
    assert_int_equal(checked("node0", screen), COLUMBA_OK);
    close(screen);
    for (ssize_t size = 0, used = 0;
         (size = read(terminal, shown + used, sizeof shown - 1 - (size_t)used)) > 0;) {
        used += size;
    }
    close(terminal);
    assert_like(shown, "\r*%, * rows\033\\[K\r100%, * rows\033\\[K\r\033\\[K");
    assert_ptr_equal(strstr(shown, "\r\033"), strrchr(shown, '\r'));
}

static _Thread_local bool is_list_wiped; /* the text of the two keys below */

WRAP(void, sodium_memzero, (void *bytes, size_t size))
{
    is_list_wiped |= size >= 2 * 65 && memcmp(bytes, "01000000", 8) == 0;
    __real_sodium_memzero(bytes, size);
}

WRAP(int, pclose, (FILE * output))
{
    assert_true(__fbufsize(output) <= 1); /* a buffer would be freed with the keys in it */
    return __real_pclose(output);
}

static void data_keys_come_from_a_file_or_a_command_that_ends_well(void **state)
{
    (void)state;
    static const struct {
        const char *file, *command;
        const char *problem; /* NULL: two keys */
    } cases[] = {{"keys", "", NULL},
                 {NULL, "cat", NULL},
                 {"none", "", "data_key_file */none: No such file or directory"},
                 {".", "", "data_key_file */.: Is a directory"},
                 {"wrong", "", "data_key_file */wrong: ?*"},
                 {"long", "", "data_key_file */long: it is too long for a list of keys"},
                 {NULL, "trap 'exit 3' EXIT; cat", "data_key_command: it failed (exit code 3)"},
                 {NULL, "kill -9 $$; cat", "data_key_command: it failed (signal 9)"},
                 {NULL, "echo", "data_key_command: ?*"}};
    struct config config = {.data_key_file = "", .data_key_command = ""};
    assert_true(key_source_read(&config, text));
    assert_null(config.data_keys);
    file_put("keys", printed("01%062d\n02%062d\n", 0, 0));
    file_put("wrong", "secret");
    file_put("long", printed("01%062d\n#", 0));
    assert_int_equal(truncate(at("long"), DATA_KEYS_TEXT_MAX_BYTES + 1), 0);
    for (size_t i = 0; i < LENGTH_OF(cases); i++) {
        config.data_key_file = cases[i].file == NULL ? "" : at(cases[i].file);
        config.data_key_command =
            cases[i].file == NULL ? printed("%s %s", cases[i].command, at("keys")) : "";
        is_list_wiped = false;
        assert_int_equal(key_source_read(&config, text), cases[i].problem == NULL);
        assert_true(is_list_wiped || cases[i].problem != NULL);
        if (cases[i].problem == NULL) {
            assert_memory_equal(config.data_keys, keys_up_to(2), 4 + 2 * sizeof(struct data_key));
        } else {
            assert_like(text, cases[i].problem);
        }
        key_source_forget(&config);
    }
    struct rlimit core;
    assert_null(config.data_keys);
    assert_int_equal(getrlimit(RLIMIT_CORE, &core), 0);
    assert_int_equal(core.rlim_max, 0); /* a core file would have the data in the plain */
}

static ssize_t lock_try(void *out_is_held, const char *said, size_t size)
{
    (void)said;
    const int lock = open(at("lock"), O_RDONLY);
    *(bool *)out_is_held = flock(lock, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    close(lock);
    return (ssize_t)size;
}

/* It is tried while the check says that there is no store. */
static void no_node_can_start_on_data_that_is_being_checked(void **state)
{
    (void)state;
    bool is_held = false;
    FILE *kept = stderr;
    file_put("lock", "");
    stderr = fopencookie(&is_held, "w", (cookie_io_functions_t){.write = lock_try});
    setvbuf(stderr, NULL, _IONBF, 0);
    const enum columba_error error = check_data(at("."), NULL);
    fclose(stderr);
    stderr = kept;
    assert_true(error != COLUMBA_OK && is_held);
}

static void a_check_of_backups_that_is_aborted_calls_none_of_them_whole(void **state)
{
    (void)state;
    node_begin("");
    assert_like(outcome_of(backup("a")), "done: *");
    assert_like(outcome_of(printed("backup verify %s", at("backups"))), "done: *");
    task_give_and_stop(printed("backup verify %s", at("backups")));
    command(printed("tasks abort %s", task));
    held_leap(NODE_SWEEP_MAX_MS);
    held.stops_jobs = false;
    assert_string_equal(task_end_wait(), printed("aborted: %s", error_text(ERR_CANCELLED)));
    assert_int_equal(shell_client_command(connected(), "backup result").type, MESSAGE_STATUS);
}

static void what_is_wrong_with_backups_is_told_in_whichever_bytes_it_is_said(void **state)
{
    (void)state;
    node_begin("");
    file_put("backups/node0/a.json", "{\"\\\xc3\xa4"); /* quoted up to the middle of a character */
    file_put("backups/node0/m\xe4rz.json", "{}");
    assert_like(outcome_of(printed("backup verify %s", at("backups"))), "done: *");
    assert_like(shown_at(command("backup result"), "problems"),
                "(*/a.json cannot be read: *,*/m[?]rz.json was altered *)");
}

static void tasks_of_several_kinds_all_go_on_after_the_nodes_end(void **state)
{
    (void)state;
    node_begin("");
    assert_like(outcome_of(backup("a")), "done: *");
    task_give_and_stop("verify");
    task_give_and_stop(printed("backup verify %s", at("backups")));
    task_give_and_stop(backup("b"));
    stop(0);
    assert_like(names_in("node0"), "*backup-verify.task backup.task *verify.task ");
    start(0);
    task_end_wait();
    assert_like(shown_at(command("tasks list"), "tasks"),
                "({*kind:backup,*state:done,*kind:backup-verify,*state:done,*kind:verify,*state:"
                "done,*kind:backup,*");
    assert_string_equal(names_in("node0"), "backed-up lock node.json store ");
}

static void a_backup_to_where_none_may_lie_any_more_fails_and_leaves_nothing(void **state)
{
    (void)state;
    node_begin("");
    task_give_and_stop(backup("a"));
    stop(0);
    config_of(0)->backup_directory = "";
    start(0);
    assert_like(task_end_wait(), "failed: the node stopped before the task finished*");
    assert_string_equal(names_in("node0"), "backed-up lock node.json store ");
}

static void without_memory_no_task_begins_or_goes_on(void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, printed("backup_directory: %s", place));
    struct node *node = start(0);
    json_t *note = json_pack("{s:s, s:s, s:i, s:b, s:{}}", "root", place, "name", "a", "keep", 0,
                             "of_snapshot", 0, "draft");
    bool (*const resumes[])(struct node *, json_t *) = {verify_resume, copying_backup_resume,
                                                        copying_backup_check_resume};
    for (unsigned i = 0; i < 2 * LENGTH_OF(resumes); i++) {
        fault_set(MEMORY_CALLS, 1 + i % 2, ENOMEM); /* its order, or its job */
        assert_false(resumes[i / 2](node, note));
    }
    json_object_del(note, "keep");
    assert_false(copying_backup_resume(node, note));
    json_decref(note);
    for (unsigned i = 0; i < 2; i++) {
        connected();
        fault_set("calloc", 1, ENOMEM);
        assert_int_equal(shell_client_command(&client, i == 0 ? "flush" : "datakeys").status.error,
                         ERR_NO_MEMORY);
    }
    assert_string_equal(shown_at(command("tasks list"), "tasks"), "()");
}

static void a_check_of_the_store_that_is_aborted_has_no_result(void **state)
{
    (void)state;
    node_begin("");
    task_give_and_stop("verify");
    command(printed("tasks abort %s", task));
    held_leap(NODE_SWEEP_MAX_MS);
    held.stops_jobs = false;
    assert_like(task_end_wait(),
                printed("aborted: */node0/verified could not be read completely: %s",
                        error_text(ERR_CANCELLED)));
    assert_int_equal(shell_client_command(connected(), "verify result").type, MESSAGE_STATUS);
    assert_string_equal(names_in("node0"), "lock node.json store ");
}

static void damage_is_told_in_whichever_bytes_it_is_said(void **state)
{
    (void)state;
    static struct verified verified = {
        .unix_ms = 5000000001,
        .result = {.rows = 5000000002, .bytes = 5000000003, .damaged = 5000000004},
        .places = {"gr\xc3\xbc\xc3", "two"},
        .place_count = 2};
    static struct node node = {.verified = &verified};
    report = verify_report(&node);
    assert_string_equal(
        shown_at(report, ""),
        "{bytes:5000000003,damaged:5000000004,ended_ms:5000000001,places:(gr\xc3\xbc?,two),"
        "rows:5000000002}");
}

static size_t lacking_bytes;

static void *allocate_but_one_size(size_t size)
{
    return size == lacking_bytes ? NULL : malloc(size);
}

static void a_check_of_backups_that_cannot_keep_what_is_wrong_fails(void **state)
{
    (void)state;
    json_malloc_t allocate;
    json_free_t release;
    const char *name = strdupa(printed("backups/node0/%0150d.json", 1));
    node_begin("");
    file_put(name, "{}");
    lacking_bytes =
        strlen(at(name)) + sizeof " was altered after it was written, or is not a manifest";
    json_get_alloc_funcs(&allocate, &release);
    json_set_alloc_funcs(allocate_but_one_size, release);
    task_give(printed("backup verify %s", at("backups")));
    UNTIL(list_is_empty(&held.nodes[0]->jobs));
    json_set_alloc_funcs(allocate, release);
    assert_string_equal(task_says("error"), "NO_MEMORY");
    assert_int_equal(shell_client_command(&client, "backup result").status.error, ERR_NOT_FOUND);
}

static bool check_goes_on(void *context, uint32_t permille, const struct check_result *so_far)
{
    (void)context;
    (void)so_far;
    return permille <= 1000;
}

static void every_task_works_at_the_longest_paths_and_with_the_longest_name(void **state)
{
    (void)state;
    const char *name = strdupa(printed("%064d", 7));
    unsigned long files, bytes;
    place_deepen();
    node_begin(printed("backup_journal: 0\naudit_log: %s", at("audit")));
    assert_string_equal(outcome_of(printed("snapshot create %s", name)), printed("done: %s", name));
    assert_string_equal(names_in(printed("node0/snapshots/%s", name)), "node.json store ");
    folder_put("backups");
    assert_int_equal(
        sscanf(outcome_of("backup make b first 0"), "done: first: %lu files, %lu", &files, &bytes),
        2);
    assert_like(shown_at(report, "text"),
                printed("*; %lu of them, %lu bytes, were new", files, bytes));
    task_give_and_stop(printed("backup make b %s 65537", name));
    stop(0);
    assert_like(file_text("node0/backup.task"), "*\"keep\": 65537,*");
    start(0);
    assert_like(task_end_wait(), "done: * were new"); /* no journal is missed where none is kept */
    assert_null(strstr(file_text(printed("backups/b/node0/%s.json", name)), "JOURNAL"));
    assert_like(outcome_of("backup verify b"), "done: *");
    assert_like(shown_at(command("backup result"), ""),
                printed("*label:first,*label:%s,*,problems:()}", name));
    assert_like(shown_at(command("datakeys"), "keys/plain"),
                printed("{backups:(first,%s),*snapshots:(%s),*", name, name));
    const char *said = strdupa(outcome_of("verify"));
    assert_string_equal(said, printed("done: %" PRIu64 " rows, 0 corrupt ranges",
                                      number_at(command("verify result"), "rows")));
    assert_string_equal(outcome_of(printed("snapshot delete %s", name)), "done: null");
    assert_true(ring_history_add(at("node0"), 2, 3, "so"));
    assert_int_equal(checked("node0", -1), ERR_IN_USE);
    stop(0);
    assert_string_equal(names_in("node0"), "lock node.json " RING_HISTORY_FILE " snapshots store ");
    struct check_result result;
    assert_int_equal(storage_check(at("node0/store"), NULL,
                                   &(struct check_watch){.progress = check_goes_on}, &result, text),
                     COLUMBA_OK);
    assert_int_equal(checked("node0", -1), COLUMBA_OK);
    assert_string_equal(file_text("out"),
                        printed("%" PRIu64 " rows, %" PRIu64 " bytes, 0 corrupt ranges\n",
                                result.rows, result.bytes));
}

int test_shell_node_tasks(void);
int test_shell_node_tasks(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_snapshots_task_says_what_came_of_it),
        TEST(a_backups_task_says_what_was_new_and_whether_a_journal_is_missing),
        TEST(a_backup_goes_on_after_the_nodes_end_but_not_after_an_abort),
        TEST(a_backup_goes_on_with_all_that_was_ordered),
        TEST(a_note_that_does_not_fit_the_configuration_starts_nothing),
        TEST(a_check_of_backups_counts_all_that_is_wrong_and_tells_a_hundred),
        TEST(a_check_of_the_store_goes_on_after_the_nodes_end),
        TEST(a_check_goes_on_from_its_note_if_that_can_be_right),
        TEST(a_check_counts_all_damage_keeps_a_hundred_and_never_goes_on_behind_any),
        TEST(rot_is_named_by_the_stores_own_files),
        TEST(data_that_no_node_uses_are_checked_from_outside),
        TEST(what_keeps_a_store_from_opening_is_damage_like_any_other),
        TEST(a_terminal_is_shown_how_far_the_check_is_and_is_left_clean),
        TEST(data_keys_come_from_a_file_or_a_command_that_ends_well),
        TEST(no_node_can_start_on_data_that_is_being_checked),
        TEST(a_check_of_backups_that_is_aborted_calls_none_of_them_whole),
        TEST(what_is_wrong_with_backups_is_told_in_whichever_bytes_it_is_said),
        TEST(tasks_of_several_kinds_all_go_on_after_the_nodes_end),
        TEST(a_backup_to_where_none_may_lie_any_more_fails_and_leaves_nothing),
        TEST(without_memory_no_task_begins_or_goes_on),
        TEST(a_check_of_the_store_that_is_aborted_has_no_result),
        TEST(damage_is_told_in_whichever_bytes_it_is_said),
        TEST(a_check_of_backups_that_cannot_keep_what_is_wrong_fails),
        TEST(every_task_works_at_the_longest_paths_and_with_the_longest_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
