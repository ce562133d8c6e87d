/* A node and its disk: the threads that read from it, the room that is asked for, and when and how
 * a store that has rotted is written anew. */
#include <sys/resource.h>

#include "node/core/machine/tasks.h"
#include "node/shell/maintenance/job.h"
#include "node/shell/storage/storage.h"
#include "node/shell/storage/store_mark.h"
#include "node/shell/os/tree.h"
#include "node/store/engine/id_bound.h"
#include "tests/unit/node/shell/held_world.h"

/* ---- readers ---- */

#define READS 36u

static _Atomic unsigned reads_begun, reads_taken, reads_ahead_max;

/* One row of a little less than a MiB, under the first key that was asked for. */
static enum columba_error scan_large(struct engine *engine, const struct engine_scan *scan)
{
    static const uint8_t value[MIB - KIB];
    (void)engine;
    const unsigned ahead = ++reads_begun - reads_taken;
    reads_ahead_max = ahead > reads_ahead_max ? ahead : reads_ahead_max;
    if (reads_begun == READS) {
        fault_set("malloc", 1, ENOMEM); /* for its result */
    }
    (void)scan->visit(scan->context, scan->begin, slice_of(value, sizeof value));
    return scan->tier == TIER_ALL ? COLUMBA_OK : ERR_OVERLOADED;
}

static _Atomic int read_niceness;

static enum columba_error scan_niceness(struct engine *engine, const struct engine_scan *scan)
{
    (void)engine;
    (void)scan;
    read_niceness = getpriority(PRIO_PROCESS, 0);
    return COLUMBA_OK;
}

static void only_background_readers_yield_the_cpu(void **state)
{
    (void)state;
    static struct readers readers;
    struct engine engine = {.table = &(const struct engine_table){.scan = scan_niceness}};
    const struct read_query query = {.space = SPACE_LOCAL,
                                     .begin = slice_of_text("a"),
                                     .end = slice_of_text("z"),
                                     .limit_rows = 1,
                                     .limit_bytes = KIB};
    const int own = getpriority(PRIO_PROCESS, 0);
    if (own >= BACKGROUND_NICENESS) {
        skip();
    }
    struct wakeup done;
    assert_true(wakeup_open(&done));
    for (int is_background = 1; is_background >= 0; is_background--) {
        const struct readers_options options = {&engine, 1, &done, is_background};
        struct read_job *job;
        assert_int_equal(readers_start(&readers, &options), COLUMBA_OK);
        assert_int_equal(readers_submit(&readers, 1, &query, TIER_ALL), COLUMBA_OK);
        readers_wake(&readers);
        UNTIL((job = readers_take_done(&readers)) != NULL);
        read_job_free(job);
        readers_stop(&readers);
        assert_int_equal(read_niceness, is_background ? BACKGROUND_NICENESS : own);
    }
    wakeup_close(&done);
}

static void readers_answer_in_order_and_wait_while_much_is_not_taken(void **state)
{
    (void)state;
    static struct readers readers;
    struct engine engine = {.table = &(const struct engine_table){.scan = scan_large}};
    struct wakeup done;
    uint8_t key = 0;
    const struct read_query query = {.space = SPACE_LOCAL,
                                     .begin = slice_of(&key, 1),
                                     .end = slice_of_text("z"),
                                     .limit_rows = 1,
                                     .limit_bytes = MIB};
    assert_true(wakeup_open(&done));
    assert_int_equal(readers_start(&readers, &(struct readers_options){&engine, 1, &done, false}),
                     COLUMBA_OK);
    fault_set("malloc", 1, ENOMEM);
    assert_int_equal(readers_submit(&readers, 1, &query, TIER_ALL), ERR_NO_MEMORY);
    for (key = 1; key <= READS; key++) {
        assert_int_equal(readers_submit(&readers, UINT64_MAX - key, &query, TIER_ALL), COLUMBA_OK);
        readers_wake(&readers);
    }
    UNTIL(reads_begun > READERS_FINISHED_BYTES / MIB);
    usleep(5000); /* for one that would not wait */
    for (uint8_t i = 1; i <= READS; i++) {
        struct read_job *job;
        reads_taken++;
        UNTIL((job = readers_take_done(&readers)) != NULL);
        assert_true(job->read_id == UINT64_MAX - i);
        assert_int_equal(job->result.error, i < READS ? COLUMBA_OK : ERR_NO_MEMORY);
        assert_true(i == READS || memchr(job->result.packed.data, i, 8) != NULL);
        read_job_free(job);
    }
    assert_null(readers_take_done(&readers));
    assert_in_range(reads_ahead_max, 1, READERS_FINISHED_BYTES / MIB + 1);
    readers_stop(&readers);
    wakeup_close(&done);
}

static char scans_seen[16];

/* Only "b" is in memory. Notes each key, in capitals for a read that may wait for the disk. */
static enum columba_error scan_noted(struct engine *engine, const struct engine_scan *scan)
{
    (void)engine;
    const char key = (char)scan->begin.data[0];
    scans_seen[strlen(scans_seen)] = (char)(scan->tier == TIER_ALL ? key - 'a' + 'A' : key);
    return scan->tier == TIER_ALL || key == 'b' ? COLUMBA_OK : ERR_OVERLOADED;
}

static void reads_that_miss_in_the_pool_are_repeated_after_the_other_attempts(void **state)
{
    (void)state;
    static struct readers readers;
    struct engine engine = {.table = &(const struct engine_table){.scan = scan_noted}};
    struct wakeup done;
    assert_true(wakeup_open(&done));
    assert_int_equal(readers_start(&readers, &(struct readers_options){&engine, 1, &done, false}),
                     COLUMBA_OK);
    /* As if much were not taken, so that the thread waits until all three are there. */
    pthread_mutex_lock(&readers.mutex);
    readers.finished_bytes = READERS_FINISHED_BYTES + 1;
    pthread_mutex_unlock(&readers.mutex);
    for (uint8_t key = 'a'; key <= 'c'; key++) {
        const struct read_query query = {.space = SPACE_LOCAL,
                                         .begin = slice_of(&key, 1),
                                         .end = slice_of_text("z"),
                                         .limit_rows = 1,
                                         .limit_bytes = KIB};
        assert_int_equal(readers_submit(&readers, key, &query, TIER_MEMORY), COLUMBA_OK);
    }
    pthread_mutex_lock(&readers.mutex);
    readers.finished_bytes = 0;
    pthread_mutex_unlock(&readers.mutex);
    readers_wake(&readers);
    for (const char *key = "bac"; *key != '\0'; key++) {
        struct read_job *job;
        UNTIL((job = readers_take_done(&readers)) != NULL);
        assert_int_equal(job->read_id, *key);
        assert_int_equal(job->result.error, COLUMBA_OK);
        read_job_free(job);
    }
    readers_stop(&readers);
    assert_string_equal(scans_seen, "abcAC");
    wakeup_close(&done);
}

/* ---- room ---- */

static void room_is_asked_for_twice_what_is_on_its_way_and_may_come_before_the_next_look(
    void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, "");
    held.is_full = true;
    struct node *node = start(0);
    assert_int_equal(logged("disk_full: *"), 1); /* from its start on */
    held.is_full = false;
    held_leap(DISK_LOOK_MS);
    chat_begin();
    UNTIL(!node->committer.is_busy && node->intake.batch_bytes == 0);
    disk_written(node, DISK_LOOK_BYTES);
    assert_int_equal(held.coming_bytes, 2 * MIB);

    uint8_t content[256];
    const struct message send = shell_send_make("chat", "alice", "more", content);
    held.stops_commits = true;
    shell_client_send(connected(), &send, 1);
    UNTIL(node->committer.is_busy);
    node->intake.batch_bytes += 1000;
    disk_written(node, DISK_LOOK_BYTES);
    assert_int_equal(held.coming_bytes,
                     2 * (MIB + node->committer.handed_bytes + node->intake.batch_bytes));
    node->intake.batch_bytes -= 1000;
}

static void the_store_forgets_only_by_a_time_that_the_clock_has_proved(void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, "");
    struct node *node = start(0);
    const uint64_t begun_ms = wall_clock_ms(),
                   after_ms = core_config_of(node->core)->forget_after_ms;
    held_pass(DISK_LOOK_MS);
    assert_int_equal(held.forget_ms, 0);
    held_leap(after_ms + 60000);
    held_pass(2 * DISK_LOOK_MS);
    assert_in_range(held.forget_ms, begun_ms, wall_clock_ms() - after_ms);
}

static void a_drain_waits_for_a_commit_that_no_request_waits_for(void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, "");
    struct node *node = start(0);
    connected();
    threads_wait();
    held.stops_commits = true;
    turn_begin(node);
    assert_non_null(task_begin(core_tasks(node->core), TASK_SNAPSHOT, node->turn.unix_ms));
    UNTIL(node->committer.is_busy);
    node_stop(node);
    held_pass(10 * DRAIN_POLL_MS);
    assert_true(node->mode == NODE_DRAINING && !node->drain.is_flushing);
    assert_int_equal(shell_client_command(&client, "drain").status.error, ERR_INVALID);
}

/* ---- mending ---- */

static enum columba_error work_stand(struct job *job)
{
    job_pace(job, UINT64_C(1) << 40);
    return COLUMBA_OK;
}

static struct node *pair_start(void)
{
    configure(2, ENGINE_ROCKSDB, "num_tokens: 1");
    config_of(1)->engine = ENGINE_MEMORY;
    config_of(0)->probe_interval_ms = config_of(1)->probe_interval_ms = 500;
    start_both();
    return held.nodes[0];
}

static bool stops_now(struct node *node)
{
    turn_begin(node); /* else it goes by the time of its last turn */
    mending_look(node);
    return node_needs_mending(node);
}

static void what_a_check_has_found_is_mended_in_the_nodes_turn_and_not_beside_a_task(void **state)
{
    (void)state;
    struct node *node = pair_start();
    const uint64_t turn_ms = (node->self + 1u) * UINT64_C(5000);
    command("verify");
    UNTIL(node->verified != NULL);
    held_pass(NODE_SWEEP_MAX_MS); /* it has found nothing: no time counts yet */
    assert_int_equal(node->mending.found_ms, 0);
    node->verified->result.damaged = 1;
    assert_false(stops_now(node));
    held_pass(turn_ms - 1);
    assert_false(stops_now(node));

    held.stops_jobs = held.is_still = true;
    assert_non_null(job_start(node, TASK_NONE, work_stand, NULL, NULL, NULL));
    held_pass(1);
    assert_false(stops_now(node));
    fault_free_bytes = 0;
    held.stops_jobs = false;
    UNTIL(list_is_empty(&node->jobs));
    assert_false(stops_now(node));
    fault_free_bytes = -1;
    assert_true(stops_now(node));
    assert_true(stops_now(node));
    assert_int_equal(logged("mending: *"), 1);
}

static void no_node_stops_to_be_mended_while_another_is_rebuilt_or_it_is_drained(void **state)
{
    (void)state;
    struct node *node = pair_start();
    held.damage.count = 1;
    fault_free_bytes = 0;
    held_pass(2 * MENDING_TURN_MS + 2 * NODE_SWEEP_MAX_MS);
    assert_int_equal(logged("mending_waits: *"), 1); /* for nothing else */
    stop(1);
    held.stops_commits = true; /* so it does not get done */
    start_with(1, (struct node_options){.rebuilds = true});
    meet();
    UNTIL((held_leap(25), gossiper_is_rebuilding(node, held.nodes[1]->self)));
    fault_free_bytes = -1;
    assert_false(stops_now(node));
    fault_free_bytes = 0;
    held.stops_commits = false;
    UNTIL((held_leap(25), !gossiper_is_rebuilding(node, held.nodes[1]->self)));
    command("drain");
    fault_free_bytes = -1;
    const bool stops = stops_now(node);
    node_stop(node);
    assert_false(stops);
}

/* As much of a node as a start has when it finds that it has to mend. */
static struct node bare;

static void bare_open(struct data_keys *keys)
{
    configure(1, ENGINE_ROCKSDB, "");
    config_of(0)->data_keys = keys;
    start(0);
    stop(0);
    bare = (struct node){.config = config_of(0), .log = heard_log()};
    const struct directory_options options = {.config = bare.config, .cluster = &bare.cluster};
    assert_int_equal(cluster_init(&bare.cluster, bare.config, slice_of(NULL, 0), text), COLUMBA_OK);
    assert_int_equal(directory_open(&bare.directory, &options, text), COLUMBA_OK);
}

static void bare_close(void)
{
    directory_close(&bare.directory);
    cluster_clear(&bare.cluster);
}

static long long room_needed;

static void room_make_by_steps(void)
{
    assert_true(fault_free_bytes < room_needed);
    fault_free_bytes = fault_free_bytes == 0 ? room_needed - 1 : room_needed;
}

static void room_make(void)
{
    fault_free_bytes = -1;
}

static void mending_waits_for_room_for_a_second_store_and_its_logs_beside_the_reserve(void **state)
{
    (void)state;
    bare_open(NULL);
    config_of(0)->disk_reserve_bytes = 32 * MIB;
    held.slept = room_make_by_steps;
    const long long much = 4 * CONFIG_GIB + 10 * MIB;
    config_of(0)->block_cache_bytes = 8 * CONFIG_GIB;      /* it takes no room */
    for (long long more = 0; more <= much; more += much) { /* less than a memtable, and more */
        file_put("node0/store/more", "");
        assert_int_equal(truncate(at("node0/store/more"), more), 0);
        const long long store = (long long)tree_bytes(at("node0/store"));
        room_needed = 40 * MIB + store + (more == 0 ? store : 4 * MIB);
        fault_free_bytes = 0;
        log_forget();
        assert_int_equal(mending_run(&bare, text), COLUMBA_OK);
        assert_int_equal(fault_free_bytes, room_needed);
        assert_int_equal(logged("mending_waits: *"), 1);
        assert_int_equal(logged(more == 0 ? " needs 41 MiB *" : " needs 4151 MiB *"), 1);
    }
    assert_int_equal(mode_of("node0/store"), 0750);
    fault_free_bytes = -1;
    held.slept = room_make;
    held.fills_up = true; /* while it is written: then it waits too, and begins again */
    assert_int_equal(mending_run(&bare, text), COLUMBA_OK);
    assert_int_equal(logged("mending_waits: *"), 2);
    bare_close();
}

static void whichever_call_fails_a_new_store_is_never_taken_for_a_whole_one(void **state)
{
    (void)state;
    char identity[64];
    bare_open(keys_up_to(1));
    for (unsigned k = 1; fault_is_due("mkdir rename renameat2 fsync", k, EIO); k++) {
        snprintf(identity, sizeof identity, "%s", file_text("node0/store/IDENTITY"));
        const enum columba_error error = mending_run(&bare, text);
        assert_int_equal(error, fault_end() == NULL ? COLUMBA_OK : ERR_IO);
        assert_false(is_there("node0/mended"));
        assert_true(strcmp(file_text("node0/store/IDENTITY"), identity) == 0 ||
                    strstr(file_text("node0/node.json"), "\"is_rebuilding\": true") != NULL);
    }
    assert_like(fault_calls_made(), "* rename fsync renameat2 fsync ");
    assert_like(fault_synced(), "* node.json.new=* node0 node0 ");
    assert_true(tree_remove(at("node0/store")));
    strcpy(text, "what its opening said");
    assert_int_not_equal(mending_run(&bare, text), COLUMBA_OK);
    assert_string_equal(text, "what its opening said");
    bare_close();
}

static void a_new_store_is_the_directorys_and_gives_no_id_twice_although_that_was_lost(void **state)
{
    (void)state;
    struct engine *engine;
    struct store_mark mark;
    uint64_t bound_ms;
    bare_open(NULL);
    rot("node0/store/*.sst", 10);
    file_put("node0/mended/CURRENT", "of a process that died");
    held.was_synced = false;
    assert_int_equal(mending_run(&bare, text), COLUMBA_OK);
    assert_true(held.was_synced);
    assert_int_equal(storage_open_to_read(at("node0/store"), NULL, READING_TO_COPY, &engine, text),
                     COLUMBA_OK);
    assert_int_equal(store_mark_get(engine, &mark), COLUMBA_OK);
    assert_true(id_equal(&mark.directory_id, &bare.directory.identity.id));
    assert_int_equal(mark.start_count, 1);
    assert_int_equal(id_bound_get(engine, memory_system(), &bound_ms), COLUMBA_OK);
    assert_int_equal(bound_ms, wall_clock_ms() + 2 * CLOCK_AHEAD_MAX_MS);
    engine->table->close(engine);
    bare_close();
}

static void a_node_that_is_stopped_as_it_ends_to_be_mended_does_not_start_again(void **state)
{
    (void)state;
    struct node *node = pair_start();
    node->counters.damage = held.damage.count = 1;
    node->mending.found_ms = 1; /* its turn has come */
    assert_true(stops_now(node));
    node_stop(node);
    UNTIL(has_ended(0));
    assert_false(node_needs_mending(node) || node_goes_on(node));
}

static void readers_that_are_stopped_let_go_of_what_is_read_and_of_what_is_not(void **state)
{
    (void)state;
    static struct readers readers;
    struct engine engine = {.table = &(const struct engine_table){.scan = scan_large}};
    struct wakeup done;
    const struct read_query query = {.space = SPACE_LOCAL,
                                     .begin = slice_of_text("a"),
                                     .end = slice_of_text("z"),
                                     .limit_rows = 1,
                                     .limit_bytes = MIB};
    assert_true(wakeup_open(&done));
    reads_begun = 0;
    assert_int_equal(readers_start(&readers, &(struct readers_options){&engine, 1, &done, false}),
                     COLUMBA_OK);
    for (unsigned i = 0; i < READS; i++) {
        assert_int_equal(readers_submit(&readers, i, &query, TIER_ALL), COLUMBA_OK);
        readers_wake(&readers);
    }
    UNTIL(reads_begun >= 2);
    readers_stop(&readers);
    assert_true(reads_begun < READS && list_is_empty(&readers.waiting) &&
                list_is_empty(&readers.finished));
    wakeup_close(&done);
}

static void a_new_store_that_could_not_be_finished_takes_no_place(void **state)
{
    (void)state;
    char identity[64];
    bare_open(NULL);
    rot("node0/store/*.sst", 10);
    snprintf(identity, sizeof identity, "%s", file_text("node0/store/IDENTITY"));
    held.is_full = true; /* though the disk tells of room: to wait would not help */
    assert_int_equal(mending_run(&bare, text), ERR_DISK_FULL);
    held.is_full = false;
    for (unsigned k = 1; fault_is_due("batch_create commit get", k, EIO); k++) {
        assert_string_equal(file_text("node0/store/IDENTITY"), identity);
        assert_like(text, "*/node0/store is corrupt, and recovery failed: *");
        assert_true(logged("mended: *") == 0 && !bare.directory.is_rebuilding);
        text[0] = '\0';
        const enum columba_error error = mending_run(&bare, text);
        const char *call = fault_end();
        assert_int_equal(error, call == NULL                        ? COLUMBA_OK
                                : strcmp(call, "batch_create") == 0 ? ERR_NO_MEMORY
                                                                    : ERR_IO);
        failure_keep(error);
    }
    assert_int_equal(logged("mended: * new store; [1-9]* corrupt ranges *"), 1);
    bare_close();
    assert_like(
        failures,
        "NO_MEMORY: /node0/store is corrupt, and recovery failed: out of memory. Free disk space*\n"
        "IO: /node0/store is corrupt, and recovery failed: an input or output operation failed. "
        "Free disk space*\n");
}

static void a_store_whose_rows_nobody_else_has_is_left_as_it_is(void **state)
{
    (void)state;
    configure(1, ENGINE_ROCKSDB, "");
    start(0);
    stop(0);
    assert_int_equal(created(0, (struct node_options){.mends = true}), ERR_CORRUPT);
    assert_like(text, "*/node0/store is corrupt. If it cannot be recovered, *");
    held.commit_error = ERR_CORRUPT;
    assert_int_equal(created(0, (struct node_options){0}), ERR_CORRUPT);
    assert_like(text, "*: cannot write to the store: *");
    assert_int_equal(logged("mended: *"), 0);
}

static void a_drain_without_memory_for_its_flush_ends_all_the_same(void **state)
{
    (void)state;
    configure(1, ENGINE_MEMORY, "");
    struct node *node = start(0);
    threads_wait();
    fault_set("calloc", 1, ENOMEM);
    node_stop(node);
    UNTIL(has_ended(0));
    assert_non_null(fault_end());
    assert_int_equal(logged("drained: *"), 1);
}

static void a_store_is_written_anew_at_the_longest_path_and_never_into_what_was_left(void **state)
{
    (void)state;
    place_deepen();
    bare_open(NULL);
    file_put("node0/mended/left", "");
    fault_set("remove", 1, EIO);
    assert_int_equal(mending_run(&bare, text), ERR_IO);
    file_put("node0/mended/left", "");
    assert_int_equal(mending_run(&bare, text), COLUMBA_OK);
    assert_string_equal(names_in("node0"), "lock node.json store ");
    assert_false(is_there("node0/store/left"));
    bare_close();
}

static void a_store_that_cannot_be_opened_as_usual_is_written_anew_all_the_same(void **state)
{
    (void)state;
    bare_open(NULL);
    rot("node0/store/*.sst", -1);
    assert_int_equal(mending_run(&bare, text), COLUMBA_OK);
    assert_int_equal(logged("mended: *"), 1);
    bare_close();
}

int test_shell_node_disk(void);
int test_shell_node_disk(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_background_readers_yield_the_cpu),
        TEST(readers_answer_in_order_and_wait_while_much_is_not_taken),
        TEST(reads_that_miss_in_the_pool_are_repeated_after_the_other_attempts),
        TEST(room_is_asked_for_twice_what_is_on_its_way_and_may_come_before_the_next_look),
        TEST(the_store_forgets_only_by_a_time_that_the_clock_has_proved),
        TEST(a_drain_waits_for_a_commit_that_no_request_waits_for),
        TEST(what_a_check_has_found_is_mended_in_the_nodes_turn_and_not_beside_a_task),
        TEST(no_node_stops_to_be_mended_while_another_is_rebuilt_or_it_is_drained),
        TEST(mending_waits_for_room_for_a_second_store_and_its_logs_beside_the_reserve),
        TEST(whichever_call_fails_a_new_store_is_never_taken_for_a_whole_one),
        TEST(a_new_store_is_the_directorys_and_gives_no_id_twice_although_that_was_lost),
        TEST(a_node_that_is_stopped_as_it_ends_to_be_mended_does_not_start_again),
        TEST(readers_that_are_stopped_let_go_of_what_is_read_and_of_what_is_not),
        TEST(a_new_store_that_could_not_be_finished_takes_no_place),
        TEST(a_store_whose_rows_nobody_else_has_is_left_as_it_is),
        TEST(a_drain_without_memory_for_its_flush_ends_all_the_same),
        TEST(a_store_is_written_anew_at_the_longest_path_and_never_into_what_was_left),
        TEST(a_store_that_cannot_be_opened_as_usual_is_written_anew_all_the_same),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
