/* Long work of a node: as operators see and stop it, across the node's end; and that end itself. */
#include <sys/stat.h>

#include "base/wall_clock.h"
#include "node/core/machine/background.h"
#include "node/shell/maintenance/job.h"
#include "tests/unit/node/shell/stepped_cluster.h"

static enum columba_error outcome; /* of flushes and compactions */
static _Atomic unsigned flushes;

static enum columba_error flush_counted(struct engine *engine)
{
    (void)engine;
    flushes++;
    return outcome;
}

static enum columba_error flush_held(struct engine *engine)
{
    stepped_stand();
    return flush_counted(engine);
}

/* Stands at a quarter. */
static enum columba_error compact_held(struct engine *engine,
                                       const struct engine_compact_watch *watch)
{
    (void)engine;
    (void)watch->written(watch->context, 1000, 4000);
    stepped_stand();
    return watch->written(watch->context, 5000, 4000) ? outcome : ERR_CANCELLED;
}

static void node_begin(const char *options)
{
    outcome = COLUMBA_OK;
    flushes = 0;
    stepped.engines.flush = flush_counted;
    stepped.engines.compact = compact_held;
    stepped_cluster(1, 1, options);
}

static bool has_file(const char *name)
{
    char path[STEPPED_PATH_BYTES];
    return access(stepped_path(0, name, path), F_OK) == 0;
}

/* Its job ends when the node has told it to. */
static void stop_while_it_stands(void)
{
    node_stop(stepped.nodes[0].node);
    STEPPED_UNTIL(stepped.nodes[0].node->mode == NODE_STOPPING)
    stepped_release();
    assert_null(stepped.nodes[0].node);
}

static void a_task_shows_how_far_it_is_and_how_it_ended(void **state)
{
    (void)state;
    node_begin("");
    expect(0, "compact", "{'task': '1.1'}");
    stepped_pass(0);
    expect(0, "tasks show 1.1",
           "{'state': 'running', 'done': 1000, 'total': 4000, 'left_s': null}");
    stepped_pass(2000);
    expect(0, "compact", "{'task': '1.1'}");
    assert_ptr_equal(stepped.nodes[0].node->jobs.next, stepped.nodes[0].node->jobs.previous);
    expect(0, "tasks show 1.1",
           "{'kind': 'compact', 'per_s': 500.0, 'left_s': 6, 'ended_ms': null,"
           " 'waits_for': null, 'text': null}");
    expect(0, "netstats", "{'tasks': []}");
    stepped_pass(2000);
    stepped_release();
    stepped_pass(4000);
    expect(0, "tasks show 1.1", "{'state': 'done', 'done': 4000, 'total': 4000, 'per_s': 1000.0}");
    assert_false(has_file("compact.task"));

    expect(0, "compact", "{'task': '1.2'}");
    expect(0, "tasks abort 1.2", "{'state': 'aborting'}");
    stepped_pass(1000);
    stepped_release();
    expect(0, "tasks show 1.2", "{'state': 'aborted'}");

    outcome = ERR_DISK_FULL;
    expect(0, "compact", "{'task': '1.3'}");
    stepped_release();
    expect(0, "tasks show 1.3",
           "{'state': 'failed', 'error': 'DISK_FULL', 'text': '~not enough disk space to rewrite "
           "the tables'}");
    expect(0, "flush", "DISK_FULL: the storage engine failed; see the node's log");
    expect(0, "tasks list", "{'tasks': [{'id': '1.4', 'total': null}, {'id': '1.3'}, {}, {}]}");
    outcome = ERR_IO;
    expect(0, "compact", "{'task': '1.5'}");
    stepped_release();
    expect(0, "tasks show 1.5", text_of("{'error': 'IO', 'text': '%s'}", error_text(ERR_IO)));
    expect(0, "tasks show 1.4", "{'kind': 'flush', 'state': 'failed'}");
}

static enum columba_error counting_work(struct job *job)
{
    job->found = *(const unsigned *)job->context;
    job->mended = 2;
    job->passed = 600;
    (void)job_advance(job, 1000, 0);
    job_pace(job, 5000 * job->node->config->background_bytes_per_s);
    stepped_stand();
    return COLUMBA_OK;
}

static void work_is_paced_and_counted_and_one_of_a_kind_at_a_time(void **state)
{
    (void)state;
    node_begin(text_of("backup_directory: %s\nbackground_write_rate: 1GB", stepped.directory));
    static unsigned found = 3;
    turn_begin(stepped.nodes[0].node);
    static const enum task_kind kinds[] = {TASK_SNAPSHOT, TASK_BACKUP, TASK_BACKUP_CHECK};
    for (unsigned i = 0; i < 3; i++) {
        assert_non_null(
            job_start(stepped.nodes[0].node, kinds[i], counting_work, &found, NULL, NULL));
        stepped_pass(0);
        assert_int_equal(stepped.slept_ms, 5000000 * (i + 1));
    }
    stepped_pass(2000);
    expect(0, "tasks show 1.1", "{'found': 3, 'mended': 2, 'done': 1000, 'per_s': 200.0}");
    expect(0, "tasks show 1.3", "{'found': 3, 'done': 1000}");
    expect(0, "snapshot create a", "IN_USE: a snapshot is running");
    expect(0, text_of("backup make %s a 0", stepped.directory), "IN_USE: a backup is running");
    expect(0, text_of("backup snapshot %s a", stepped.directory), "IN_USE: a backup is running");
    expect(0, text_of("backup verify %s", stepped.directory), "IN_USE: a backup-verify is running");
}

static void a_snapshot_is_not_deleted_beside_a_backup_that_may_be_of_it(void **state)
{
    (void)state;
    static unsigned found;
    node_begin(text_of("backup_directory: %s", stepped.directory));
    expect(0, text_of("backup make %s ../a 0", stepped.directory), "INVALID: a name has");
    turn_begin(stepped.nodes[0].node);
    assert_non_null(
        job_start(stepped.nodes[0].node, TASK_BACKUP, counting_work, &found, NULL, NULL));
    expect(0, "snapshot delete a",
           "IN_USE: a backup is running on this node: wait for it, or abort it (tasks list)");
    expect(0, text_of("backup make %s a 0", stepped.directory), "IN_USE: a backup is running");
    expect(0, text_of("backup snapshot %s a", stepped.directory), "IN_USE: a backup is running");
    expect(0, "snapshot create a", "{'task': '1.2'}");
    expect(0, text_of("backup verify %s", stepped.directory), "{'task': '1.3'}");
    expect(0, "tasks abort 1.1", "{'state': 'aborting'}");
    expect(0, "tasks show 1.1", "{'state': 'aborting'}"); /* looking does not take that back */
}

static enum columba_error slow_work(struct job *job)
{
    job_remember(job, json_object());
    stepped_stand();
    job_pace(job, job->node->config->background_bytes_per_s / 4);
    job_pace(job, job->node->config->background_bytes_per_s / 4 * 9);
    return outcome;
}

static void slow_work_begin(void)
{
    turn_begin(stepped.nodes[0].node);
    assert_non_null(job_start(stepped.nodes[0].node, TASK_COMPACT, slow_work, NULL, NULL, NULL));
}

static void work_sleeps_for_what_is_left_and_leaves_no_note_when_it_fails_at_the_end(void **state)
{
    (void)state;
    node_begin("");
    slow_work_begin();
    stepped_pass(500);
    stepped_release();
    assert_int_equal(stepped.slept_ms, 2250 - 500);
    outcome = ERR_IO;
    slow_work_begin();
    stepped_pass(0);
    assert_true(has_file("compact.task"));
    stop_while_it_stands();
    assert_false(has_file("compact.task"));
    assert_int_equal(logged(0, "WARN  flush_failed: flushing failed ("), 1);
}

static void work_slows_down_while_clients_are_delayed(void **state)
{
    (void)state;
    node_begin("");
    outcome = COLUMBA_OK;
    slow_work_begin();
    background_slow_down(stepped.nodes[0].node->core);
    stepped_pass(500);
    stepped_release();
    assert_int_equal(stepped.slept_ms, 2 * 2250 - 500);
}

static void with_all_tasks_under_way_no_other_begins_but_a_drain(void **state)
{
    (void)state;
    node_begin("");
    struct node *node = stepped.nodes[0].node;
    while (task_begin(core_tasks(node->core), TASK_SNAPSHOT, node->turn.unix_ms) != NULL) {
    }
    assert_null(job_start(node, TASK_FLUSH, job_flush, NULL, NULL, NULL));
    expect(0, "drain", "{'done': true}");
    assert_int_equal(flushes, 1);
}

static void a_task_goes_on_after_the_nodes_end_unless_it_was_aborted(void **state)
{
    (void)state;
    node_begin("");
    expect(0, "compact", "{'task': '1.1'}");
    for (unsigned i = 0; i <= JOB_CRASHES_MAX; i++) { /* an end in order is no crash */
        stop_while_it_stands();
        assert_int_equal(stepped_start(0), COLUMBA_OK);
        expect(0, "tasks list", "{'tasks': [{'id': '1.1', 'state': 'running', 'done': 1000}]}");
    }
    expect(0, "tasks abort 1.1", "{'state': 'aborting'}");
    stop_while_it_stands();
    assert_false(has_file("compact.task"));
    char path[STEPPED_PATH_BYTES];
    assert_int_equal(mkdir(stepped_path(0, DIRECTORY_BACKUP, path), 0700), 0);
    stepped_file_write(stepped_path(0, DIRECTORY_BACKUP "/CURRENT", path), "");
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    expect(0, "tasks show 1.1",
           "{'error': 'CANCELLED', 'text': '~it cannot be resumed: run it again'}");
    assert_false(has_file(DIRECTORY_BACKUP));
    assert_int_equal(number_in(0, "tasks show 1.1", "ended_ms"),
                     wall_clock_ms()); /* of a backup that is not under way */
}

static json_int_t noted(void)
{
    struct job_note note = {.directory = stepped.directory, .kind = "some", .task = 7};
    const json_int_t state = job_note_read(&note) ? json_integer_value(note.state) : -1;
    json_decref(note.state);
    return state;
}

static void a_note_is_written_once_a_second_and_given_up_after_five_crashes(void **state)
{
    (void)state;
    const struct job_note fresh = {.directory = stepped.directory, .kind = "some", .task = 7};
    struct job_note note = fresh;
    job_note_set(&note, json_integer(1), 5);
    job_note_set(&note, json_integer(2), 1004);
    assert_int_equal(noted(), 1);
    job_note_set(&note, json_integer(3), 1005);
    assert_int_equal(noted(), 3);
    job_note_set(&note, json_integer(4), 1006);
    job_note_close(&note, true);
    assert_int_equal(noted(), 4);
    for (unsigned i = 0; i < JOB_CRASHES_MAX; i++) {
        note = fresh;
        assert_true(job_note_read(&note));
        job_note_set(&note, json_integer(5), 5);
        json_decref(note.state);
    }
    assert_int_equal(noted(), -1);
    for (int format = 0; format < 3; format++) {
        stepped_file_write(text_of("%s/some.task", stepped.directory),
                           text_of("{\"format\":%d,\"task\":7,\"crashes\":4,\"state\":6}", format));
        assert_int_equal(noted(), format == 1 ? 6 : -1);
    }
    note = fresh;
    note.task = 8;
    assert_false(job_note_read(&note));
    note = fresh;
    job_note_set(&note, json_integer(7), 5);
    job_note_set(&note, json_integer(8), 6);
    job_note_set(&note, NULL, 2000); /* there was no memory for it */
    job_note_close(&note, true);
    assert_int_equal(noted(), 8);
}

static enum columba_error noting_work(struct job *job)
{
    for (int i = 0; i < 3; i++) {
        job_remember(job, json_integer(i));
        stepped_stand();
    }
    return COLUMBA_OK;
}

static void work_notes_how_far_it_is_once_a_second(void **state)
{
    (void)state;
    char path[STEPPED_PATH_BYTES];
    node_begin("");
    turn_begin(stepped.nodes[0].node);
    assert_non_null(job_start(stepped.nodes[0].node, TASK_COMPACT, noting_work, NULL, NULL, NULL));
    for (int i = 0; i < 2; i++) {
        stepped_pass(i == 0 ? 999 : 1);
        stepped_release();
        json_t *note = json_load_file(stepped_path(0, "compact.task", path), 0, NULL);
        assert_int_equal(json_integer_value(json_object_get(note, "state")), 2 * i);
        json_decref(note);
    }
}

static void process_ends_with(int code)
{
    static jmp_buf exited;
    static uint64_t begun_ms;
    expect(0, "compact", "{'task': '1.1'}");
    begun_ms = stepped_now_ms();
    node_stop(stepped.nodes[0].node);
    stepped.on_exit = &exited;
    if (setjmp(exited) == 0) {
        stepped_pass(2 * JOBS_END_MS);
        fail_msg("it still waits");
    }
    stepped.on_exit = NULL;
    assert_int_equal(stepped.exit_code, code);
    assert_in_range(stepped_now_ms() - begun_ms, JOBS_END_MS, JOBS_END_MS + 1000);
    assert_int_equal(logged(0, "job_left"), 1);
}

static void a_node_does_not_wait_for_ever_for_a_task(void **state)
{
    (void)state;
    node_begin("");
    process_ends_with(EXIT_DONE);
}

static void nor_does_one_that_has_failed_and_its_exit_code_says_so(void **state)
{
    (void)state;
    node_begin("");
    stepped.nodes[0].node->has_failed = true;
    process_ends_with(EXIT_FAILED);
}

static void nor_one_that_was_to_be_mended(void **state)
{
    (void)state;
    node_begin("");
    stepped.nodes[0].node->mending.is_due = true;
    process_ends_with(EXIT_FAILED);
}

/* ---- draining ---- */

static void a_node_is_drained_once_and_says_how_long_that_took(void **state)
{
    (void)state;
    struct shell_client client;
    stepped.engines.flush = flush_held;
    flushes = 0;
    outcome = COLUMBA_OK;
    stepped_cluster(2, 2, "");
    stepped_order(&client, 0, "flush");
    stepped_pass(700);
    stepped_release();
    stepped_answer_is(&client, "{'done': true, 'elapsed_ms': 700}");

    stepped_order(&client, 0, "drain");
    stepped_pass(300);
    expect(0, "drain", "INVALID: the node is already draining");
    expect(0, "hints list", "{'paused': true}");
    expect(1, "status", "{'nodes': [{'state': 'left'}, {}]}");
    gossiper_status_set(stepped.nodes[0].node); /* as when its disk is full just then */
    expect(0, "gossipinfo", "{'nodes': ['among', {'values': {'status': 'DRAINING'}}]}");
    stepped_release();
    stepped_answer_is(&client, "{'done': true, 'elapsed_ms': 300, 'requests_left': 0}");
    expect(0, "drain", "{'done': true}");
    expect(0, "drain", "{'done': true}");
    assert_int_equal(flushes, 2);
    const int64_t turns = number_in(0, "info", "shell.turns");
    stepped_pass(100 * DRAIN_POLL_MS); /* it rests */
    assert_in_range(number_in(0, "info", "shell.turns") - turns, 0, 50);
    const uint64_t begun_ms = stepped_now_ms();
    stepped_stop(0); /* nobody is connected who does not close */
    assert_in_range(stepped_now_ms() - begun_ms, 0, DRAIN_OUTPUT_MS / 2);
}

static void a_drain_waits_for_requests_no_longer_than_it_may(void **state)
{
    (void)state;
    struct shell_client client;
    uint8_t buffer[256];
    stepped_cluster(2, 2, "drain_timeout: 330ms");
    shell_client_connect(&client, stepped.nodes[0].port);
    shell_conversation_create(&client, "chat", "alice", "bob");
    stepped.nodes[1].is_frozen = true;
    const struct message send = shell_send_make("chat", "alice", "hello", buffer);
    shell_client_send(&client, &send, 1);
    expect(0, "drain", "{'elapsed_ms': 330, 'requests_left': '+'}");
    shell_client_close(&client);
}

static void a_stopping_node_takes_no_order_to_drain_and_waits_a_while_for_callers(void **state)
{
    (void)state;
    struct shell_client client;
    node_begin(text_of("audit_log: %s/audit", stepped.directory));
    stepped.engines.flush = flush_held;
    outcome = ERR_IO;
    stepped_order(&client, 0, "flush"); /* and is not there to hear that it has failed */
    shell_client_close(&client);
    stepped_release();
    expect(0, "info", "{'shell': {'replies_dropped': 1}}");
    node_stop(stepped.nodes[0].node);
    expect(0, "drain", "INVALID: the node is already draining");
    assert_false(stepped.nodes[0].node->listener.is_open);
    stepped_pass(70);
    stepped_release();
    assert_int_equal(logged(0, "drained in 70 ms, 0 requests were unfinished"), 1);
    stepped_pass(DRAIN_OUTPUT_MS - 1);
    assert_non_null(stepped.nodes[0].node);
    stepped_pass(4 * DRAIN_POLL_MS);
    assert_null(stepped.nodes[0].node);
}

static void who_stops_a_node_twice_does_not_wait(void **state)
{
    (void)state;
    struct shell_client client;
    struct message answer;
    node_begin("");
    shell_client_connect(&client, stepped.nodes[0].port);
    expect(0, "version", "{}");
    node_stop(stepped.nodes[0].node);
    assert_false(shell_client_receive(&client, &answer, NULL));
    stepped_pass(DRAIN_OUTPUT_MS / 2);
    assert_non_null(stepped.nodes[0].node); /* the client is given time to close */
    node_stop(stepped.nodes[0].node);
    stepped_pass(0);
    assert_null(stepped.nodes[0].node);
    assert_int_equal(logged(0, "second stop request"), 1);
    assert_int_equal(flushes, 1);
    shell_client_close(&client);
}

static void a_node_that_only_starts_again_does_not_flush(void **state)
{
    (void)state;
    node_begin("");
    expect(0, "keyspace create other", "{'version': 2}");
    STEPPED_UNTIL(logged(0, "draining") == 1)
    stepped_pass(2 * DRAIN_OUTPUT_SHORT_MS); /* though the administrator has not closed */
    expect(0, "info", "{'start_count': 2}");
    assert_int_equal(flushes, 0);
    expect(0, "drain", "{'done': true}");
    assert_int_equal(flushes, 1);
}

static void unfolded_make(void)
{
    struct shell_client client;
    uint8_t buffer[256];
    shell_client_connect(&client, stepped.nodes[0].port);
    shell_conversation_create(&client, "chat", "alice", "bob");
    const struct message send = shell_send_make("chat", "alice", "hello", buffer);
    assert_int_equal(shell_client_ask(&client, &send).status.error, COLUMBA_OK);
    shell_client_close(&client);
    stepped_pass(100);
    assert_true(core_unfolded(stepped.nodes[0].node->core) > 0);
}

static void a_node_that_is_stopped_as_it_starts_again_ends_in_order_and_for_good(void **state)
{
    (void)state;
    struct shell_client client;
    node_begin("");
    unfolded_make();
    stepped_order(&client, 0, "keyspace create other");
    for (unsigned ms = 0; stepped.nodes[0].node->mode != NODE_DRAINING; ms += DRAIN_POLL_MS / 2) {
        assert_true(ms < 10000);
        stepped_pass(DRAIN_POLL_MS / 2);
    }
    shell_client_close(&client);
    stepped_stop(0);
    assert_int_equal(logged(0, "second stop request"), 0);
    assert_int_equal(flushes, 1);
}

static void a_node_folds_its_backlog_while_it_serves_and_only_then_reloads(void **state)
{
    (void)state;
    struct shell_client client;
    uint8_t buffer[256];
    node_begin("");
    shell_client_connect(&client, stepped.nodes[0].port);
    for (unsigned i = 0; core_unfolded(stepped.nodes[0].node->core) <= DRAIN_PREPARED_EVENTS; i++) {
        char name[16];
        assert_in_range(i, 0, DRAIN_PREPARED_EVENTS);
        snprintf(name, sizeof name, "%u", i);
        shell_conversation_create(&client, name, name, text_of("other %u", i));
        const struct message send = shell_send_make(name, name, "hello", buffer);
        assert_int_equal(shell_client_ask(&client, &send).status.error, COLUMBA_OK);
    }
    shell_client_close(&client);
    stepped_order(&client, 0, "keyspace create other");
    for (unsigned ms = 0; core_unfolded(stepped.nodes[0].node->core) > DRAIN_PREPARED_EVENTS;
         ms++) {
        assert_in_range(ms, 0, 10000);
        stepped_pass(1);
    }
    assert_int_equal(logged(0, "rejecting new requests"), 0);
    await_rest(0, 2);
    shell_client_close(&client);
}

static void what_came_for_users_is_folded_before_the_end(void **state)
{
    (void)state;
    node_begin("");
    unfolded_make();
    expect(0, "drain", "{'requests_left': 0}");
    assert_int_equal(core_unfolded(stepped.nodes[0].node->core), 0);
}

static void a_node_that_is_stopped_twice_while_it_flushes_is_not_said_to_be_drained(void **state)
{
    (void)state;
    node_begin("");
    stepped.engines.flush = flush_held;
    node_stop(stepped.nodes[0].node);
    STEPPED_UNTIL(stepped.nodes[0].node->drain.is_flushing)
    stop_while_it_stands();
    assert_int_equal(logged(0, "drained"), 0);
}

static void who_has_ordered_a_drain_is_answered_though_the_node_is_stopped_meanwhile(void **state)
{
    (void)state;
    struct shell_client client;
    node_begin("");
    stepped.engines.flush = flush_held;
    stepped_order(&client, 0, "drain");
    stepped_pass(100);
    expect(0, "info", "{'mode': 'draining'}");
    node_stop(stepped.nodes[0].node);
    stepped_pass(100);
    stepped_release();
    stepped_answer_is(&client, "{'done': true, 'elapsed_ms': 200}");
    STEPPED_UNTIL(stepped.nodes[0].node == NULL)
    assert_int_equal(flushes, 1);
}

static enum columba_error passing_work(struct job *job)
{
    job->passed = 7000000000;
    (void)job_advance(job, 5000000000, 9000000000);
    stepped_stand();
    return COLUMBA_OK;
}

static void work_that_has_passed_over_more_than_it_has_told_of_has_no_pace_yet(void **state)
{
    (void)state;
    node_begin("");
    turn_begin(stepped.nodes[0].node);
    assert_non_null(
        job_start(stepped.nodes[0].node, TASK_SNAPSHOT, passing_work, NULL, NULL, NULL));
    stepped_pass(1000);
    expect(0, "tasks show 1.1", "{'done': 5000000000, 'total': 9000000000, 'per_s': 0.0}");
}

static enum columba_error heeding_work(struct job *job)
{
    while (job_advance(job, 0, 0)) {
        usleep(200);
    }
    return ERR_CANCELLED;
}

static void the_end_of_one_task_does_not_make_a_node_wait_for_ever_for_another(void **state)
{
    (void)state;
    node_begin("");
    struct node *node = stepped.nodes[0].node;
    expect(0, "compact", "{'task': '1.1'}");
    stepped_pass(0);
    assert_non_null(job_start(node, TASK_NONE, heeding_work, NULL, NULL, NULL));
    node->end(node);
    stepped_pass(0);
    assert_true(uv_is_active((uv_handle_t *)&node->jobs_end));
}

static void work_that_gets_done_as_the_node_ends_is_not_told_as_failed_afterwards(void **state)
{
    (void)state;
    node_begin("");
    slow_work_begin();
    stop_while_it_stands();
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    stepped_release();
    expect(0, "tasks show 1.1", "{'state': 'done'}");
}

static void two_flushes_at_once_are_two_tasks_and_each_is_answered(void **state)
{
    (void)state;
    struct shell_client clients[2];
    node_begin("");
    stepped.engines.flush = flush_held;
    for (unsigned i = 0; i < 2; i++) {
        stepped_order(&clients[i], 0, "flush");
        stepped_pass(300);
    }
    expect(0, "tasks list", "{'tasks': [{'state': 'running'}, {'state': 'running'}]}");
    stepped_release();
    stepped_answer_is(&clients[0], "{'elapsed_ms': 600}");
    stepped_answer_is(&clients[1], "{'elapsed_ms': 300}");
}

static void the_note_of_one_task_makes_no_other_go_on(void **state)
{
    (void)state;
    char path[STEPPED_PATH_BYTES], aside[STEPPED_PATH_BYTES];
    node_begin("");
    expect(0, "compact", "{'task': '1.1'}");
    stepped_pass(0);
    assert_int_equal(link(stepped_path(0, "compact.task", path), stepped_path(0, "aside", aside)),
                     0);
    stepped_release();
    expect(0, "compact", "{'task': '1.2'}");
    stop_while_it_stands();
    assert_int_equal(rename(aside, path), 0);
    assert_int_equal(stepped_start(0), COLUMBA_OK);
    expect(0, "tasks show 1.2", "{'error': 'CANCELLED'}");
}

int test_stepped_jobs(void)
{
    const struct CMUnitTest tests[] = {
        STEPPED_TEST(a_task_shows_how_far_it_is_and_how_it_ended),
        STEPPED_TEST(work_is_paced_and_counted_and_one_of_a_kind_at_a_time),
        STEPPED_TEST(a_snapshot_is_not_deleted_beside_a_backup_that_may_be_of_it),
        STEPPED_TEST(work_sleeps_for_what_is_left_and_leaves_no_note_when_it_fails_at_the_end),
        STEPPED_TEST(work_slows_down_while_clients_are_delayed),
        STEPPED_TEST(with_all_tasks_under_way_no_other_begins_but_a_drain),
        STEPPED_TEST(a_task_goes_on_after_the_nodes_end_unless_it_was_aborted),
        STEPPED_TEST(a_note_is_written_once_a_second_and_given_up_after_five_crashes),
        STEPPED_TEST(work_notes_how_far_it_is_once_a_second),
        STEPPED_TEST(a_node_does_not_wait_for_ever_for_a_task),
        STEPPED_TEST(nor_does_one_that_has_failed_and_its_exit_code_says_so),
        STEPPED_TEST(nor_one_that_was_to_be_mended),
        STEPPED_TEST(a_node_is_drained_once_and_says_how_long_that_took),
        STEPPED_TEST(a_drain_waits_for_requests_no_longer_than_it_may),
        STEPPED_TEST(a_stopping_node_takes_no_order_to_drain_and_waits_a_while_for_callers),
        STEPPED_TEST(who_stops_a_node_twice_does_not_wait),
        STEPPED_TEST(a_node_that_only_starts_again_does_not_flush),
        STEPPED_TEST(a_node_that_is_stopped_as_it_starts_again_ends_in_order_and_for_good),
        STEPPED_TEST(a_node_folds_its_backlog_while_it_serves_and_only_then_reloads),
        STEPPED_TEST(what_came_for_users_is_folded_before_the_end),
        STEPPED_TEST(a_node_that_is_stopped_twice_while_it_flushes_is_not_said_to_be_drained),
        STEPPED_TEST(who_has_ordered_a_drain_is_answered_though_the_node_is_stopped_meanwhile),
        STEPPED_TEST(work_that_has_passed_over_more_than_it_has_told_of_has_no_pace_yet),
        STEPPED_TEST(the_end_of_one_task_does_not_make_a_node_wait_for_ever_for_another),
        STEPPED_TEST(work_that_gets_done_as_the_node_ends_is_not_told_as_failed_afterwards),
        STEPPED_TEST(two_flushes_at_once_are_two_tasks_and_each_is_answered),
        STEPPED_TEST(the_note_of_one_task_makes_no_other_go_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
