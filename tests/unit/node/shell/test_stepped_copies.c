/* An older copy of a whole data directory is refused, and the true one never is. */
#include <sys/stat.h>

#include "tests/unit/node/shell/stepped_cluster.h"

/* The store and node.json of a whole copy agree with each other: this file is all that tells. */
static json_t *copy;

static int end(void **state)
{
    json_decref(copy);
    copy = NULL;
    return stepped_close(state);
}

static const char *path_of(const char *name)
{
    static char path[STEPPED_PATH_BYTES];
    return stepped_path(0, name, path);
}

static void cluster_copied(void)
{
    stepped_cluster(3, 3, "");
    stepped_pass(2 * NODE_SWEEP_MAX_MS);
    stepped.has_errors = true;
    copy = json_load_file(path_of(PROGRESS_FILE), 0, NULL);
}

static void copy_put_back(void)
{
    if (stepped.nodes[0].node != NULL) {
        stepped_kill(0);
    }
    assert_int_equal(json_dump_file(copy, path_of(PROGRESS_FILE), 0), 0);
}

static void restart(unsigned index)
{
    if (stepped.nodes[index].node != NULL) {
        stepped_kill(index);
    }
    assert_int_equal(stepped_start(index), COLUMBA_OK);
}

static uint16_t place_of(unsigned other, unsigned at)
{
    return topology_node_by_name(stepped.nodes[at].node->topology,
                                 slice_of_text(text_of("node%u", other)));
}

static bool is_counted_by(unsigned at)
{
    return stepped.nodes[0].node != NULL && peer_is_ready(stepped.nodes[at].node, place_of(0, at));
}

static void something_commit(void)
{
    expect(0, "compact", "{}"); /* the task is stored */
    stepped_pass(2 * NODE_SWEEP_MAX_MS);
}

static void a_copy_is_refused_and_stays_so_until_its_loss_is_accepted(void **state)
{
    (void)state;
    cluster_copied();
    restart(0);
    stepped_stop(1);
    stepped_stop(2);
    for (unsigned witness = 1; witness < 3; witness++) {
        copy_put_back();
        restart(witness);
        restart(0);
        assert_null(stepped.nodes[0].node);
        assert_int_equal(logged(0, "is an older copy of"), witness);
        expect(witness, "info", "{'shell': {'peers_wiped': 1}}");
        stepped_kill(witness);
    }
    assert_int_equal(stepped_start(0), ERR_OLDER_COPY); /* with nobody there */
    assert_non_null(strstr(stepped.nodes[0].problem, "is an older copy"));
    stepped.nodes[0].accepts_loss = true;
    restart(0);
    restart(0);
    restart(1);
    assert_true(is_counted_by(1));
}

static void a_copy_of_a_running_node_does_not_catch_up_while_its_witness_is_away(void **state)
{
    (void)state;
    cluster_copied();
    stepped_kill(2);
    something_commit();
    stepped_kill(1);
    copy_put_back();
    restart(2);
    for (unsigned i = 0; i < 4; i++) {
        restart(0);
        something_commit();
    }
    assert_true(is_counted_by(2));
    const unsigned connects = logged(1, "connected to node0");
    restart(1);
    assert_null(stepped.nodes[0].node);
    assert_int_equal(logged(1, "connected to node0"), connects);
    stepped_wipe(0);
    stepped.nodes[0].rebuilds = true;
    restart(0);
    STEPPED_UNTIL(is_counted_by(1) && is_counted_by(2))
}

static void a_copy_is_taken_by_who_was_told_to_forget(void **state)
{
    (void)state;
    cluster_copied();
    stepped_kill(2);
    something_commit();
    copy_put_back();
    expect(1, "forgetdirectory node0", "{}");
    restart(0);
    assert_true(is_counted_by(1));
}

static void nothing_is_told_in_quiet_nor_what_could_not_be_written(void **state)
{
    (void)state;
    cluster_copied();
    const uint64_t *heard = &stepped.nodes[1].node->progress.peers[place_of(0, 1)].heard;
    const uint64_t before = *heard;
    stepped_pass(2 * NODE_SWEEP_MAX_MS);
    assert_int_equal(mkdir(path_of(PROGRESS_FILE ".new"), 0700), 0);
    something_commit();
    assert_int_equal(logged(0, "cannot write progress.json"), 1);
    restart(0);
    stepped_pass(3 * NODE_SWEEP_MAX_MS);
    assert_true(is_counted_by(1));
    assert_int_equal(*heard, before);
    assert_int_equal(rmdir(path_of(PROGRESS_FILE ".new")), 0);
    stepped_pass(NODE_SWEEP_MAX_MS);
    assert_int_equal(*heard, before + 1);
}

static void a_damaged_file_locks_nobody_out_and_a_newer_one_is_not_read(void **state)
{
    (void)state;
    char host[ID_TEXT_BYTES];
    const struct message hello = shell_hello(ROLE_NODE, 1);
    id_to_text(&hello.hello.host_id, host);
    const char *texts[] = {"{", "{}", strdupa(text_of("{\"peers\": {\"%s\": {}}}", host))};
    stepped_cluster(2, 2, "");
    for (unsigned i = 0; i < 3; i++) {
        stepped_kill(0);
        stepped_pass(100);
        stepped_file_write(path_of(PROGRESS_FILE), texts[i]);
        restart(0);
        restart(0);
        assert_true(is_counted_by(1));
        assert_int_equal(logged(0, "progress.json is corrupt"), i + 1);
    }
    stepped_kill(0);
    stepped_file_write(path_of(PROGRESS_FILE), "{\"format\": 2}");
    assert_int_equal(stepped_start(0), ERR_NEWER_FORMAT);
    assert_non_null(strstr(stepped.nodes[0].problem, "by a newer version"));
}

static void a_format_that_has_rotted_is_no_newer_one(void **state)
{
    (void)state;
    cluster_copied();
    json_integer_set(json_object_get(copy, "format"), PROGRESS_FORMAT ^ 8);
    copy_put_back();
    restart(0);
    assert_true(is_counted_by(1));
    json_decref(copy);
    copy = json_load_file(path_of(PROGRESS_FILE), 0, NULL);
    assert_int_equal(json_integer_value(json_object_get(copy, "format")), PROGRESS_FORMAT);
}

static void a_number_that_has_rotted_accuses_nobody(void **state)
{
    (void)state;
    const char *host;
    json_t *entry;
    cluster_copied();
    json_object_foreach(json_object_get(copy, "peers"), host, entry)
    {
        json_t *heard = json_object_get(entry, "heard");
        json_integer_set(heard, json_integer_value(heard) + 8);
    }
    copy_put_back();
    restart(0);
    assert_int_equal(logged(0, "older copy, so acknowledged writes are missing"), 0);
    assert_int_equal(logged(0, "progress.json is corrupt"), 1);
    assert_true(is_counted_by(1) && is_counted_by(2));
}

static void a_count_that_is_late_or_another_directorys_is_not_heard(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    struct node *node = stepped.nodes[1].node;
    const uint16_t place = place_of(0, 1);
    const struct id own = stepped.nodes[0].node->directory.identity.id;
    const struct id other = shell_directory_id("node0", 0);
    progress_hear(node, place, &(struct message_ping){.directory_id = own, .progress = 50});
    progress_hear(node, place, &(struct message_ping){.directory_id = own, .progress = 49});
    progress_hear(node, place, &(struct message_ping){.directory_id = other, .progress = 51});
    assert_int_equal(node->progress.peers[place].heard, 50);
    progress_meet(node, place, &other, false); /* node.json was written, this file not */
    assert_int_equal(node->progress.peers[place].heard, 0);
}

/* ---- directories from the future ---- */

static void rebuild_begin(int64_t ahead_ms)
{
    stepped_kill(0);
    stepped_wipe(0);
    stepped.nodes[0].rebuilds = true;
    stepped.nodes[0].ahead_ms = ahead_ms;
    restart(0);
}

static void a_directory_made_by_a_clock_that_was_ahead_is_dated_anew_and_taken(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    stepped.has_errors = true;
    rebuild_begin(3600000);
    stepped_pass(3000);
    assert_int_equal(logged(0, "clock_wrong"), 1);
    stepped.nodes[0].ahead_ms = 0;
    STEPPED_UNTIL(logged(0, "rebuilt: ") == 1)
    restart(0);
    assert_true(is_counted_by(1));
    assert_int_equal(logged(0, "directory_dated"), 1);
    stepped_pass(10);
    rebuild_begin(0);
    STEPPED_UNTIL(is_counted_by(1))
}

static void clocks_that_are_behind_do_not_date_a_directory_that_was_taken(void **state)
{
    (void)state;
    stepped_cluster(2, 2, "");
    expect(1, "forgetdirectory node0", "{}");
    stepped.nodes[0].ahead_ms = stepped.nodes[1].ahead_ms = -3600000;
    stepped.has_errors = true; /* each is alone with its step for a moment */
    stepped_pass(5 * STEPPED_PROBE_MS);
    restart(0);
    assert_int_not_equal(logged(0, "dated in the future"), 0);
    assert_int_equal(logged(0, "directory_dated"), 0);
}

static void who_knew_a_directory_knows_it_by_its_new_date(void **state)
{
    (void)state;
    char text[CONFIG_PROBLEM_BYTES];
    stepped_cluster(2, 2, "");
    assert_int_equal(directory_date(&stepped.nodes[0].node->directory, 5, text), COLUMBA_OK);
    restart(0);
    assert_true(is_counted_by(1));
    assert_int_equal(message_id_unix_ms(&stepped.nodes[0].node->directory.identity.id), 5);
}

#define COPY_TEST(test) cmocka_unit_test_setup_teardown(test, stepped_open, end)

int test_stepped_copies(void)
{
    const struct CMUnitTest tests[] = {
        COPY_TEST(a_copy_is_refused_and_stays_so_until_its_loss_is_accepted),
        COPY_TEST(a_copy_of_a_running_node_does_not_catch_up_while_its_witness_is_away),
        COPY_TEST(a_copy_is_taken_by_who_was_told_to_forget),
        COPY_TEST(nothing_is_told_in_quiet_nor_what_could_not_be_written),
        COPY_TEST(a_damaged_file_locks_nobody_out_and_a_newer_one_is_not_read),
        COPY_TEST(a_format_that_has_rotted_is_no_newer_one),
        COPY_TEST(a_number_that_has_rotted_accuses_nobody),
        COPY_TEST(a_count_that_is_late_or_another_directorys_is_not_heard),
        COPY_TEST(a_directory_made_by_a_clock_that_was_ahead_is_dated_anew_and_taken),
        COPY_TEST(clocks_that_are_behind_do_not_date_a_directory_that_was_taken),
        COPY_TEST(who_knew_a_directory_knows_it_by_its_new_date),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
